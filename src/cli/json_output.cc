#include "cli/json_output.h"

#include "base/escape.h"
#include "formats/base64.h"
#include "formats/record_json.h"

namespace mq::cli {

static void encodeBinaryStrings(OutputJson& value) {
  if (value.is_structured()) std::for_each(value.begin(), value.end(), encodeBinaryStrings);
  const auto* text = value.get_ptr<const std::string*>();
  if (text != nullptr && !isUtf8(asBytes(*text))) value = {{"base64", toBase64(*text)}};
}

std::string jsonLine(OutputJson value) {
  encodeBinaryStrings(value);
  return escapeJsonForTerminal(value.dump(-1, ' ', false, OutputJson::error_handler_t::replace)) + '\n';
}

std::optional<std::string> bytesOfJson(const nlohmann::json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (value.size() != 1 || !value.contains("base64") || !value["base64"].is_string()) return std::nullopt;
  return fromBase64(value["base64"].get<std::string>());
}

}  // namespace mq::cli
