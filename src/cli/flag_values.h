// Values of flags that are more than a whole number. What is wrong ends the command with a usage error that names the
// flag; nullopt: the flag was not given.
#pragma once
#include <charconv>
#include <chrono>
#include <initializer_list>
#include <utility>

#include "cli/command.h"

namespace mq::cli {

struct TimeLimits {
  std::chrono::milliseconds bareUnit{1};  // of a number without a unit: 1 ms, 1 s, 1 min or 1 h
  std::chrono::milliseconds min{1};
  std::chrono::milliseconds max = std::chrono::days(24);  // the default fits into 32 bits, as timeouts must
};
// "250ms", "1.5s", "1h30m", "7d": base/units.h has the grammar.
std::optional<std::chrono::milliseconds> timeFlag(const Arguments& arguments, std::string_view flag,
                                                  TimeLimits limits = {});
// Bytes: "100", "512k", "1.5G".
std::optional<size_t> sizeFlag(const Arguments& arguments, std::string_view flag, size_t min = 1, size_t max = 1 << 30);
// Records per second: "500", "0.5", "20k", "1M/s". k is 1000.
std::optional<double> rateFlag(const Arguments& arguments, std::string_view flag);
// Bytes per second: a size, or a fraction such as "0.5"; "/s" may follow.
std::optional<double> byteRateFlag(const Arguments& arguments, std::string_view flag);
// One of the words; the first is the default.
std::string_view choiceFlag(const Arguments& arguments, std::string_view flag,
                            std::initializer_list<std::string_view> words);
// Not empty, with the escapes of takeEscape().
std::optional<std::string> delimiterFlag(const Arguments& arguments, std::string_view flag);
void atMostOneOf(const Arguments& arguments, std::initializer_list<std::string_view> flags);

// Takes what follows a backslash off the text: n t r 0 \ xHH.
char takeEscape(std::string_view& text, std::string_view flag);
std::string kcatUnescaped(std::string_view text);  // the same, but \x takes all digits and \q is q
std::vector<std::string> splitAt(std::string_view text, char separator);  // empty items are kept

inline std::optional<int64_t> integerOf(std::string_view text) {
  int64_t value = 0;
  auto [end, error] = std::from_chars(text.begin(), text.end(), value);
  return error == std::errc() && end == text.end() ? std::optional(value) : std::nullopt;
}

// From 0 to the largest T.
template <class T>
std::optional<T> naturalOf(std::string_view text) {
  const int64_t value = integerOf(text).value_or(-1);
  return value >= 0 && std::in_range<T>(value) ? std::optional(static_cast<T>(value)) : std::nullopt;
}

}  // namespace mq::cli
