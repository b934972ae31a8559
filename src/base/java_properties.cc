#include "base/java_properties.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>

#include "base/text_file.h"

namespace mq {
namespace {

constexpr std::string_view kPropertyBlanks = " \t\f";

void skipPropertyBlanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(kPropertyBlanks), text.size()));
}

// Removes one line from `text` and returns it without leading blanks.
std::string_view takePropertyLine(std::string_view& text) {
  size_t end = std::min(text.find_first_of("\r\n"), text.size());
  std::string_view line = text.substr(0, end);
  text.remove_prefix(end);
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<size_t>(1, text.size()));
  skipPropertyBlanks(line);
  return line;
}

bool endsWithOddBackslashes(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

// Removes a run of \uXXXX from `text`. It takes the whole run because a surrogate pair is two of them.
std::optional<std::string> takeUnicodeEscapes(std::string_view& text) {
  std::string utf16;
  while (text.starts_with("\\u")) {
    uint16_t unit = 0;
    if (text.size() < 6 || std::from_chars(text.data() + 2, text.data() + 6, unit, 16).ptr != text.data() + 6) {
      return std::nullopt;
    }
    utf16 += static_cast<char>(unit >> 8);
    utf16 += static_cast<char>(unit & 0xff);
    text.remove_prefix(6);
  }
  Result<std::string> converted = convertToUtf8(utf16, "UTF-16BE");
  if (!converted) return std::nullopt;
  return *converted;
}

// Removes text up to the first unescaped character of `stops` and unescapes it. Nullopt: an invalid \u escape.
std::optional<std::string> takePropertyText(std::string_view& text, std::string_view stops) {
  std::string result;
  size_t significant = 0;
  while (!text.empty() && stops.find(text.front()) == std::string_view::npos) {
    bool blank = kPropertyBlanks.find(text.front()) != std::string_view::npos;
    if (text.starts_with("\\u")) {
      std::optional<std::string> characters = takeUnicodeEscapes(text);
      if (!characters) return std::nullopt;
      result += *characters;
    } else if (text.front() == '\\' && text.size() > 1) {
      char c = text[1];
      result += c == 'n' ? '\n' : c == 't' ? '\t' : c == 'r' ? '\r' : c == 'f' ? '\f' : c;
      text.remove_prefix(2);
    } else {
      result += text.front();
      text.remove_prefix(1);
    }
    if (!blank) significant = result.size();
  }
  result.resize(significant);
  return result;
}

}  // namespace

Result<std::vector<JavaProperty>> parseJavaProperties(std::string_view text) {
  std::vector<JavaProperty> properties;
  size_t lineNumber = 0;
  while (!text.empty()) {
    std::string_view line = takePropertyLine(text);
    size_t firstLine = ++lineNumber;
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    std::string entry;
    for (; endsWithOddBackslashes(line); ++lineNumber) {
      entry += line.substr(0, line.size() - 1);
      line = takePropertyLine(text);
    }
    entry += line;
    if (entry.empty()) continue;

    std::string_view rest = entry;
    std::optional<std::string> key = takePropertyText(rest, "=: \t\f");
    skipPropertyBlanks(rest);
    bool hasSeparator = !rest.empty();
    if (rest.starts_with('=') || rest.starts_with(':')) rest.remove_prefix(1);
    skipPropertyBlanks(rest);
    std::optional<std::string> value = takePropertyText(rest, "");
    if (!key || !value) {
      return failure(Error::invalidConfig, "has an invalid \\uXXXX escape in line {}; write a backslash as \\\\",
                     firstLine);
    }
    properties.push_back({std::move(*key), std::move(*value), firstLine, hasSeparator});
  }
  return properties;
}

}  // namespace mq
