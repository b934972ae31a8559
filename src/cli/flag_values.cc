#include "cli/flag_values.h"

#include <algorithm>

#include "cli/client/offset_range.h"
#include "cli/formats/decode.h"

namespace mq::cli {

std::optional<std::chrono::milliseconds> timeFlag(const Arguments& arguments, std::string_view flag, int64_t msMin) {
  auto text = arguments.text(flag);
  if (!text) return std::nullopt;
  auto ms = integerOf(*text);
  if (!ms) ms = parseDurationMs(*text);
  if (!ms || *ms < msMin || *ms > 86'400'000)
    fail(exitUsage, "--{} takes a time from {}ms to 24h, such as 250ms or 5s, not '{}'", flag, msMin, *text);
  return std::chrono::milliseconds(*ms);
}

std::optional<double> rateFlag(const Arguments& arguments, std::string_view flag, double kilo) {
  auto text = arguments.text(flag);
  if (!text) return std::nullopt;
  char* end = nullptr;
  double rate = std::strtod(text->c_str(), &end);
  std::string_view unit = end;
  if (unit.ends_with("/s")) unit.remove_suffix(2);
  rate *= unit.empty() ? 1 : unit == "k" || unit == "K" ? kilo : unit == "M" ? kilo * kilo : 0;
  if (!(rate >= 0.001 && rate <= 1e12))
    fail(exitUsage, "--{} takes an amount per second such as 0.5, 500, 20k or 1M, not '{}'", flag, *text);
  return rate;
}

std::optional<size_t> sizeFlag(const Arguments& arguments, std::string_view flag) {
  auto text = arguments.text(flag);
  if (!text) return std::nullopt;
  size_t digits = std::min(text->find_first_not_of("0123456789"), text->size());
  int64_t value = integerOf(text->substr(0, digits)).value_or(0);
  std::string unit = text->substr(digits);
  int shift = unit.empty() || unit == "B"    ? 0
              : unit == "K" || unit == "KiB" ? 10
              : unit == "M" || unit == "MiB" ? 20
                                             : -1;
  if (shift < 0 || value == 0 || value > (1 << 30) >> shift)
    fail(exitUsage, "--{} takes a size such as 64K or 1M, at most 1024M, not '{}'", flag, *text);
  return static_cast<size_t>(value) << shift;
}

std::string_view choiceFlag(const Arguments& arguments, std::string_view flag,
                            std::initializer_list<std::string_view> words) {
  std::string given = arguments.text(flag, *words.begin());
  if (auto found = std::ranges::find(words, given); found != words.end()) return *found;
  fail(exitUsage, "--{} takes {} or {}, not '{}'", flag, fmt::join(words.begin(), words.end() - 1, ", "),
       words.end()[-1], given);
}

std::optional<std::string> delimiterFlag(const Arguments& arguments, std::string_view flag) {
  auto text = arguments.text(flag);
  if (!text) return std::nullopt;
  if (text->empty()) fail(exitUsage, "--{} cannot be empty", flag);
  std::string bytes;
  for (std::string_view left = *text; !left.empty();) {
    char first = left[0];
    left.remove_prefix(1);
    bytes += first == '\\' ? takeEscape(left, flag) : first;
  }
  return bytes;
}

void atMostOneOf(const Arguments& arguments, std::initializer_list<std::string_view> flags) {
  std::string_view first;
  for (std::string_view flag : flags) {
    if (!arguments.has(flag)) continue;
    if (!first.empty()) fail(exitUsage, "--{} contradicts --{}: give only one of them", flag, first);
    first = flag;
  }
}

char takeEscape(std::string_view& text, std::string_view flag) {
  if (text.empty()) return '\\';
  char letter = text[0];
  text.remove_prefix(1);
  if (size_t at = std::string_view("ntr\\0").find(letter); at != std::string_view::npos) return "\n\t\r\\\0"[at];
  if (letter != 'x') fail(exitUsage, "--{}: \\{} is no escape (\\n \\t \\r \\0 \\\\ \\xHH are)", flag, letter);
  auto byte = decodeHex(text.substr(0, 2));
  if (!byte || byte->empty()) fail(exitUsage, "--{}: \\x takes two hex digits", flag);
  text.remove_prefix(2);
  return static_cast<char>(byte->front());
}

std::string kcatUnescaped(std::string_view text) {
  std::string bytes;
  while (!text.empty()) {
    char first = text[0];
    text.remove_prefix(1);
    if (first == '\\' && text.starts_with('x')) {
      uint64_t value = 0;
      auto [end, error] = std::from_chars(text.begin() + 1, text.end(), value, 16);
      if (error != std::errc()) fail(exitUsage, "\\x takes hex digits");
      text = {end, text.end()};
      first = static_cast<char>(value);
    } else if (first == '\\' && text.find_first_of("ntr0") == 0) {
      first = takeEscape(text, "");
    } else if (first == '\\' && !text.empty()) {
      first = text[0];
      text.remove_prefix(1);
    }
    bytes += first;
  }
  return bytes;
}

std::vector<std::string> splitAt(std::string_view text, char separator) {
  std::vector<std::string> items(1);
  for (char c : text) c == separator ? void(items.emplace_back()) : items.back().push_back(c);
  return items;
}

}  // namespace mq::cli
