#include "formats/field_filter.h"

#include <re2/re2.h>

#include <compare>

#include <nlohmann/json.hpp>

#include "base/escape.h"
#include "formats/json_path.h"

namespace mq {
namespace {

using FieldTest = decltype(FieldFilter::test);

// In jq's order.
enum class JsonRank : uint8_t { null, no, yes, number, string, array, object };

JsonRank rankOfJson(std::string_view compact) {
  switch (compact.front()) {
    case 'n': return JsonRank::null;
    case 'f': return JsonRank::no;
    case 't': return JsonRank::yes;
    case '"': return JsonRank::string;
    case '[': return JsonRank::array;
    case '{': return JsonRank::object;
    default: return JsonRank::number;
  }
}

bool isJsonNumber(const std::optional<std::string>& compact) {
  return compact && rankOfJson(*compact) == JsonRank::number;
}

std::partial_ordering compareJson(const std::string& compact, JsonRank rank, const nlohmann::json& wanted) {
  if (rankOfJson(compact) != rank) return rankOfJson(compact) <=> rank;
  const auto found = nlohmann::json::parse(compact, nullptr, false);
  // A long double holds every integer of 64 bits.
  if (found.is_number() && wanted.is_number()) return found.get<long double>() <=> wanted.get<long double>();
  if (found.is_string() && wanted.is_string())
    return found.get_ref<const std::string&>() <=> wanted.get_ref<const std::string&>();
  return found == wanted ? std::partial_ordering::equivalent : std::partial_ordering::unordered;
}

// Before "=", a bare name may have blanks and signs, and the first one needs no dot.
std::optional<JsonPath> parseFilterPath(const std::string& path, bool isJq) {
  static const RE2 quotedName(R"re(\.("(?:[^"\\]|\\.)*")|\.?\[("(?:[^"\\]|\\.)*")\])re");
  static const RE2 index(R"(\.?\[(0|[1-9]\d*)\])");
  static const RE2 jqName(R"(\.((?:[\w@$]|[^[:ascii:]]|-[A-Za-z])+))");
  static const RE2 looseName(R"(\.?([^.\[\]|"]*[^.\[\]|"(])|\.?\[(\w[\w -]*)\])");
  if (path.empty() || (isJq && path.front() != '.')) return std::nullopt;
  std::vector<std::string> steps;
  for (re2::StringPiece left(path); !left.empty() && path != ".";) {
    std::string name, inBrackets;
    if (RE2::Consume(&left, quotedName, &name, &inBrackets)) {
      const std::optional<std::string> decoded = JsonPath(".").in(name + inBrackets);
      if (!decoded) return std::nullopt;
      steps.push_back(*decoded);
    } else if (RE2::Consume(&left, index, &name) ||
               (isJq ? RE2::Consume(&left, jqName, &name) : RE2::Consume(&left, looseName, &name, &inBrackets))) {
      steps.push_back(name + inBrackets);
    } else {
      return std::nullopt;
    }
  }
  return JsonPath(steps);
}

Failure notOneValue(const std::string& value) {
  return failure(
      Error::invalidRequest,
      "{} is not one JSON value; put a string in double quotes, and give each comparison a filter of its own",
      quoteShort(value));
}

Result<FieldTest> textFilter(const JsonPath& path, const std::string& wanted) {
  // A second comparison, or a pipe.
  static const RE2 expression(R"((\sand\s|\sor\s|&&|\|\||,)[\s(]*\.\w\S*\s*!?[=<>]|\|\s*not$)");
  static const RE2 singleQuoted("'([^']*)'");
  std::optional<std::string> plain = JsonPath(".").in(wanted);  // 1.50 is 1.5, "a" is a
  if (std::string inner; RE2::FullMatch(wanted, singleQuoted, &inner)) plain = inner;
  if (!plain && RE2::PartialMatch(wanted, expression)) return notOneValue(wanted);
  return FieldTest([path, wanted, plain](std::string_view json) {
    const std::optional<std::string> found = path.in(json);
    return found && (found == wanted || found == plain);
  });
}

Result<FieldTest> comparisonFilter(const JsonPath& path, const std::string& sign, const std::string& value) {
  const std::optional<std::string> compact = JsonPath(".").jsonIn(value);
  if (!compact) return notOneValue(value);
  const JsonRank rank = rankOfJson(*compact);
  if (rank >= JsonRank::array && sign != "==" && sign != "!=")
    return failure(Error::invalidRequest, "{} takes no array or object; compare one of its fields", sign);
  const auto wanted = std::make_shared<const nlohmann::json>(nlohmann::json::parse(*compact, nullptr, false));
  return FieldTest([path, sign, rank, wanted](std::string_view json) {
    const std::optional<std::string> found = path.jsonIn(json);
    if (!found) return false;
    const std::partial_ordering order = compareJson(*found, rank, *wanted);
    if (sign == "!=") return !std::is_eq(order);
    return sign.contains(std::is_eq(order) ? '=' : std::is_lt(order) ? '<' : '>');
  });
}

}  // namespace

bool FieldFilter::findsNumber(std::string_view json) const { return isJsonNumber(path.jsonIn(json)); }

Result<FieldFilter> parseFieldFilter(const std::string& text) {
  static const RE2 comparison(R"re((?s)\s*((?:"(?:[^"\\]|\\.)*"|[^"=<>])+?)(\s*)([=!<>]=|[=<>])(.*))re");
  std::string pathText, blanks, sign, value;
  if (!RE2::FullMatch(text, comparison, &pathText, &blanks, &sign, &value))
    return failure(Error::invalidRequest, "expected PATH=VALUE, or a comparison with == != < <= > or >=, found {}",
                   quoteShort(text));
  const std::optional<JsonPath> path = parseFilterPath(pathText, sign != "=");
  if (!path)
    return failure(
        Error::invalidRequest,
        R"({} is not a path such as .items[0].id or ."first name"; functions, pipes and [] are not supported)",
        quoteShort(pathText));
  if (!blanks.empty()) value.erase(0, value.find_first_not_of(' '));
  const auto test = sign == "=" ? textFilter(*path, value) : comparisonFilter(*path, sign, value);
  if (!test) return test.failure();
  return FieldFilter{pathText, *path, *test, sign != "=" && isJsonNumber(JsonPath(".").jsonIn(value))};
}

std::optional<JsonPath> parseBarePath(const std::string& text) { return parseFilterPath(text, /*isJq=*/true); }

bool resemblesExpression(const std::string& filter) {
  // JSONPath's root, arithmetic, a sign next to the only "=", a path as the value, a stray quote, or a conjunction.
  static const RE2 signs(
      R"((?i)^\s*\$\.|^[^=<>!"]*(\s[-+*/%]\s|([?+*/~^$-]|%\d+)\s*=|=\s*([~<>]|\.[a-z_]|"[^"]*$|".*"\s*(or|and|[|,&])|)"
      R"([^="]*(\sand\s|\sor\s|&&|\|\|))))");
  return RE2::PartialMatch(filter, signs);
}

}  // namespace mq
