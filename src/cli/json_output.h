// The JSON that commands print. Records have a faster writer in formats/.
#pragma once
#include <optional>
#include <string>

#include <nlohmann/json.hpp>

namespace mq::cli {

using OutputJson = nlohmann::ordered_json;

// One line, with its newline. A string that is not UTF-8 becomes {"base64":"..."}, which bytesOfJson() reads back.
std::string jsonLine(OutputJson value);
std::optional<std::string> bytesOfJson(const nlohmann::json& value);

template <class T>
OutputJson jsonOrNull(const std::optional<T>& value) {
  return value ? OutputJson(*value) : OutputJson();
}
inline OutputJson nullIfEmpty(const std::string& text) { return text.empty() ? OutputJson() : OutputJson(text); }
inline OutputJson nullIfNegative(int64_t number) { return number < 0 ? OutputJson() : OutputJson(number); }

}  // namespace mq::cli
