// The frame that Kafka's checkpoint files share:  "0\n" COUNT "\n" then COUNT lines. Internal to storage/.
#pragma once
#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include <kj/exception.h>

#include "base/crc32c.h"
#include "base/error.h"

namespace mq::storage {

// Throws the one line with which mq refuses to start on a data directory.
template <class... Args>
[[noreturn]] void refuseDirectory(fmt::format_string<Args...> format, Args&&... args) {
  throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__,
                      kj::str(fmt::format(format, std::forward<Args>(args)...).c_str()));
}

// The next line, without its end; nullopt when there is none.
inline std::optional<std::string_view> takeLine(std::string_view& text) {
  if (text.empty()) return std::nullopt;
  size_t end = text.find('\n');
  std::string_view line = text.substr(0, end);
  text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  return line;
}

inline std::string_view takeWord(std::string_view& line) {
  const size_t end = std::min(line.find(' '), line.size());
  const std::string_view word = line.substr(0, end);
  line.remove_prefix(std::min(end + 1, line.size()));
  return word;
}

inline std::string crcLine(std::string_view text) { return fmt::format("crc {:08x}\n", crc32c(asBytes(text))); }

// Calls take(line) for the lines of blocks that each end with their crcLine(). Bad blocks at the end are a torn write.
// Returns where the text is damaged: take() has returned false, or a good block follows a bad one.
template <class Take>
std::optional<size_t> forEachCheckedLine(std::string_view text, Take take) {
  bool isTorn = false;
  std::string_view rest = text;
  size_t blockAt = 0;
  while (auto line = takeLine(rest)) {
    if (!line->starts_with("crc ")) continue;
    const auto lineAt = static_cast<size_t>(line->data() - text.data());
    std::string_view block = text.substr(blockAt, lineAt - blockAt);
    blockAt = text.size() - rest.size();
    if (text.substr(lineAt, blockAt - lineAt) != crcLine(block)) {
      isTorn = true;
      continue;
    }
    while (auto inside = takeLine(block))
      if (isTorn || !take(*inside)) return lineAt;
  }
  return std::nullopt;
}

// Digits only, at most `max`.
inline std::optional<int64_t> parseNumber(std::string_view text, int64_t max) {
  int64_t value = 0;
  if (text.empty() || text.front() == '-') return std::nullopt;
  auto parsed = std::from_chars(text.data(), text.data() + text.size(), value);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size() || value > max) return std::nullopt;
  return value;
}

// Calls take(line) for each of the COUNT lines; it answers what is wrong with one, empty for nothing. An empty text has
// no lines. Errors: corruptMessage with the number of the line.
template <class Take>
Result<void> forEachLine(std::string_view text, Take take) {
  size_t number = 0;
  auto nextLine = [&]() -> std::optional<std::string_view> {
    number += text.empty() ? 0 : 1;
    return takeLine(text);
  };
  auto bad = [&](std::string_view what) { return failure(Error::corruptMessage, "line {}: {}", number, what); };

  if (text.empty()) return {};
  if (auto version = nextLine(); version != "0") return bad("not version 0");
  auto countLine = nextLine();
  auto count = countLine ? parseNumber(*countLine, INT32_MAX) : std::nullopt;
  if (!count) return bad("not a count");
  for (int64_t i = 0; i < *count; ++i) {
    auto line = nextLine();
    if (!line) return failure(Error::corruptMessage, "expected {} lines, found {}", *count, i);
    if (std::string problem = take(*line); !problem.empty()) return bad(problem);
  }
  if (nextLine()) return bad("more lines than the header announces");
  return {};
}

}  // namespace mq::storage
