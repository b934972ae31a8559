#include "formats/json_path.h"

#include <simdjson.h>

#include <utility>

#include "formats/record_json.h"
#include "formats/simdjson_errors.h"

namespace mq {

namespace {

std::vector<std::string> stepsOfPath(std::string_view path) {
  std::vector<std::string> steps;
  bool isBetween = true;
  for (const char c : path) {
    if (c == '.' || c == '[' || c == ']') {
      isBetween = true;
      continue;
    }
    if (std::exchange(isBetween, false)) steps.emplace_back();
    steps.back() += c;
  }
  return steps;
}

}  // namespace

struct JsonPath::Parser : simdjson::dom::parser {
  simdjson::error_code find(std::string_view json, const std::vector<std::string>& pointers,
                            simdjson::dom::element& found) {
    if (json.empty()) return simdjson::EMPTY;
    simdjson::error_code error = parse(json.data(), json.size()).get(found);
    if (isNumberError(error)) error = parse(withHugeNumbersRounded(json)).get(found);
    for (const std::string& pointer : pointers) {
      if (error) break;
      if (found.is_null()) return simdjson::NO_SUCH_FIELD;
      error = found.is_object() || found.is_array() ? found.at_pointer(pointer).get(found) : simdjson::INCORRECT_TYPE;
    }
    return error;
  }
};

JsonPath::JsonPath(std::string_view path) : JsonPath(stepsOfPath(path)) {}

JsonPath::JsonPath(const std::vector<std::string>& steps) : parser_(std::make_shared<Parser>()) {
  for (const std::string& step : steps) {
    std::string& pointer = pointers_.emplace_back("/");
    for (const char c : step) pointer += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
  }
}

std::optional<std::string> JsonPath::in(std::string_view json) const {
  simdjson::dom::element found;
  if (parser_->find(json, pointers_, found)) return std::nullopt;
  if (std::string_view text; !found.get(text)) return std::string(text);
  return simdjson::to_string(found);
}

std::optional<std::string> JsonPath::jsonIn(std::string_view json) const {
  simdjson::dom::element found;
  const simdjson::error_code error = parser_->find(json, pointers_, found);
  if (error == simdjson::NO_SUCH_FIELD || error == simdjson::INDEX_OUT_OF_BOUNDS) return "null";
  if (error) return std::nullopt;
  return simdjson::to_string(found);
}

}  // namespace mq
