// Values of flags that are more than a whole number. What is wrong ends the command with a usage error that names the
// flag; nullopt: the flag was not given.
#pragma once
#include <charconv>
#include <chrono>
#include <initializer_list>

#include "cli/command.h"

namespace mq::cli {

// "250ms", "5s", "1h30m"; a bare number is milliseconds. At most a day.
std::optional<std::chrono::milliseconds> timeFlag(const Arguments& arguments, std::string_view flag, int64_t msMin = 1);
// Per second: "500", "0.5", "20k", "1M/s". k is `kilo`, M its square.
std::optional<double> rateFlag(const Arguments& arguments, std::string_view flag, double kilo);
// Bytes: "100", "64K", "1M". At most 1024M.
std::optional<size_t> sizeFlag(const Arguments& arguments, std::string_view flag);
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

}  // namespace mq::cli
