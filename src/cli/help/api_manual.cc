// The generated part of mq-api(7): every route, and the types that the routes share.
#include <map>

#include "api/route.h"
#include "cli/help/manual.h"
#include "http/problem.h"
#include "http/routing.h"

namespace mq::cli {
namespace {

using api::Field;
using api::Type;

constexpr std::string_view kRoutesHeading = "# ROUTES\n";

std::string itemTypeText(const Type& type) {
  switch (type.kind) {
    case Type::Kind::boolean: return "boolean";
    case Type::Kind::number: return "number";
    case Type::Kind::text: return std::string(type.choices.empty() ? "string" : type.choices);
    case Type::Kind::object: return std::string(type.name.empty() ? "object" : type.name);
    case Type::Kind::any: return "any value";
    case Type::Kind::integer: break;
  }
  const bool hasRange = type.min > INT32_MIN && type.max < INT32_MAX;
  return hasRange ? fmt::format("{} to {}", type.min, type.max) : "integer";
}

std::string fieldTypeText(const Field& field) {
  const Type& type = field.type;
  std::string text = type.shape == Type::Shape::list ? "list of " : type.shape == Type::Shape::map ? "map of " : "";
  text += itemTypeText(type);
  if (type.isNullable && type.kind != Type::Kind::any) text += " or null";
  if (!field.fallback.empty()) return fmt::format("{}, default {}", text, field.fallback);
  return field.isRequired ? text : text + ", optional";
}

class RouteManual {
 public:
  std::string write() && {
    std::string_view section;
    for (const api::Route* route : api::routes()) {
      if (route->isInternal()) continue;
      const std::string_view subject = route->name.substr(0, route->name.find('.'));
      if (std::exchange(section, subject) != subject) text_ += fmt::format("\n## {}\n", subject);
      addRoute(*route);
    }
    text_ += "\n# TYPES\n";
    noteType(api::object("Problem", http::problemFields()));
    for (const auto& [name, fields] : types_) {
      text_ += fmt::format("\n*{}*\n", scdocText(name));
      addFields(fields, "");
    }
    return std::move(text_) + "\n# SEE ALSO\n\n*mq*(1), *mq-security*(7), *mq.toml*(5)\n";
  }

 private:
  void addRoute(const api::Route& route) {
    text_ += fmt::format("\n*{} {}*\n\t{} Needs: {}.\n", http::methodName(route.method), scdocText(route.path),
                         scdocText(route.summary), scdocText(route.needs));
    addPart("Arguments", route.arguments);
    addPart(route.status == 200 ? "Result" : fmt::format("Result, with status {}", route.status), route.result);
    addPart("Events", route.events);
  }

  void addPart(std::string_view title, std::span<const Field> fields) {
    if (fields.empty()) return;
    text_ += fmt::format("\n\t{}:\n", title);
    addFields(fields, "");
  }

  // The fields of an object without a name follow it, as in items.name.
  void addFields(std::span<const Field> fields, const std::string& prefix) {
    for (const Field& field : fields) {
      const std::string name = prefix + std::string(field.name);
      text_ += fmt::format("\t- *{}* ({}): {}\n", scdocText(name), scdocText(fieldTypeText(field)),
                           scdocText(field.description));
      noteType(field.type);
      if (field.type.name.empty()) addFields(field.type.fields(), name + ".");
    }
  }

  void noteType(const Type& type) {
    if (!type.name.empty() && !types_.emplace(type.name, type.fields()).second) return;
    for (const Field& field : type.fields()) noteType(field.type);
  }

  std::string text_;
  std::map<std::string_view, std::span<const Field>> types_;
};

}  // namespace

std::string withApiRoutes(std::string_view page) {
  return fmt::format("{}{}\nThis part is generated from the table that also gives /openapi.json.\n{}",
                     page.substr(0, page.find(kRoutesHeading)), kRoutesHeading, RouteManual().write());
}

}  // namespace mq::cli
