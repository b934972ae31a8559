#include "formats/json_path.h"

#include <simdjson.h>

#include <utility>

#include "formats/record_json.h"
#include "formats/simdjson_errors.h"

namespace mq {

struct JsonPath::Parser : simdjson::dom::parser {};

JsonPath::JsonPath(std::string_view path) : parser_(std::make_shared<Parser>()) {
  bool isBetween = true;
  for (char c : path) {
    if (c == '.' || c == '[' || c == ']') {
      isBetween = true;
      continue;
    }
    if (std::exchange(isBetween, false)) pointer_ += '/';
    pointer_ += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
  }
}

std::optional<std::string> JsonPath::in(std::string_view json) const {
  if (json.empty()) return std::nullopt;
  auto parsed = parser_->parse(json.data(), json.size());
  if (isNumberError(parsed.error())) parsed = parser_->parse(withHugeNumbersRounded(json));
  simdjson::dom::element found;
  if (parsed.at_pointer(pointer_).get(found)) return std::nullopt;
  if (std::string_view text; !found.get(text)) return std::string(text);
  return simdjson::to_string(found);
}

}  // namespace mq
