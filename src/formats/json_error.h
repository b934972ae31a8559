// Says where and why a text is not JSON. It reads the text again, so a parser calls it only after it has failed.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace mq {

struct JsonError {
  size_t byte = 0, line = 0, column = 0;  // from 1; the column counts characters
  std::string cause;                      // it quotes no value, which may be secret
};
std::optional<JsonError> findJsonError(std::string_view text);

// For one line of a file: "not valid JSON at column 14: unexpected '}'; expected string literal".
std::string whyNotJsonLine(std::string_view line);
// "not valid JSON at line 2, column 14: ...".
std::string whyNotJson(std::string_view text);

}  // namespace mq
