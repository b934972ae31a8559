#include "runtime/logger.h"

#include "base/escape.h"

namespace mq {

std::string printFields(std::span<const LogField> fields) {
  std::string line;
  for (const LogField& field : fields) {
    if (!line.empty()) line += ' ';
    std::string value;
    for (const char c : field.value) {
      if (c == '"' || c == '\\') value += '\\';
      value += c;
    }
    value = escapeText(value);
    const bool isBare = !value.empty() && value.find_first_of(" =\\") == std::string::npos;
    line += isBare ? fmt::format("{}={}", field.name, value) : fmt::format("{}=\"{}\"", field.name, value);
  }
  return line;
}

}  // namespace mq
