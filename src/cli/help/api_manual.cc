// mq-api-routes(7): every route, and the types that the routes share.
#include <map>

#include "api/route.h"
#include "cli/help/manual.h"
#include "config/reference.h"
#include "http/problem.h"
#include "http/routing.h"

namespace mq::cli {
namespace {

using api::Field;
using api::Type;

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
    text_ += "\n## Types\n";
    noteType(api::object("Problem", http::problemFields()));
    for (const auto& [name, fields] : types_) {
      text_ += fmt::format("\n### {}\n\n", name);
      addFields(fields, "");
    }
    return std::move(text_) + "\n## See also\n\n[mq-api(7)](../mq-api.7.md), [mq-security(7)](../mq-security.7.md)\n";
  }

 private:
  void addRoute(const api::Route& route) {
    text_ += fmt::format("\n### `{} {}`\n\n", http::methodName(route.method), route.path);
    text_ += config::markdownLines("", fmt::format("{} Needs: {}.", route.summary, route.needs));
    addPart("Arguments", route.arguments);
    addPart(route.status == 200 ? "Result" : fmt::format("Result, with status {}", route.status), route.result);
    addPart("Events", route.events);
  }

  void addPart(std::string_view title, std::span<const Field> fields) {
    if (fields.empty()) return;
    text_ += fmt::format("\n{}:\n\n", title);
    addFields(fields, "");
  }

  // The fields of an object without a name follow it, as in items.name.
  void addFields(std::span<const Field> fields, const std::string& prefix) {
    for (const Field& field : fields) {
      const std::string name = prefix + std::string(field.name);
      text_ += config::markdownLines(fmt::format("- `{}`", name),
                                     fmt::format("({}): {}", fieldTypeText(field), field.description));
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

std::string apiRoutesPage() {
  return "# mq-api-routes(7)\n\nEvery route of the JSON API.\n\n"
         "This page is generated from the table that also gives /openapi.json. [mq-api(7)](../mq-api.7.md) is the "
         "guide.\n" +
         RouteManual().write();
}

}  // namespace mq::cli
