#include "cli/flag_values.h"

#include <algorithm>
#include <utility>

#include "base/escape.h"
#include "base/units.h"
#include "cli/formats/decode.h"

namespace mq::cli {

std::optional<std::chrono::milliseconds> timeFlag(const Arguments& arguments, std::string_view flag,
                                                  TimeLimits limits) {
  auto text = arguments.text(flag);
  if (!text) return std::nullopt;
  auto ms = parseMilliseconds(*text, static_cast<TimeUnit>(limits.bareUnit.count()));
  if (!ms) fail(exitUsage, "--{}: {} {}", flag, quoteShort(*text), ms.failure().message);
  if (*ms < limits.min.count() || *ms > limits.max.count()) {
    fail(exitUsage, "--{} takes a duration from {} to {}, but {} is {}", flag, formatMilliseconds(limits.min.count()),
         formatMilliseconds(limits.max.count()), quoteShort(*text), formatMilliseconds(*ms));
  }
  return std::chrono::milliseconds(*ms);
}

std::optional<size_t> sizeFlag(const Arguments& arguments, std::string_view flag, size_t min, size_t max) {
  auto text = arguments.text(flag);
  if (!text) return std::nullopt;
  auto bytes = parseByteSize(*text);
  if (!bytes) fail(exitUsage, "--{}: {} {}", flag, quoteShort(*text), bytes.failure().message);
  if (std::cmp_less(*bytes, min) || std::cmp_greater(*bytes, max)) {
    fail(exitUsage, "--{} takes a size from {} to {}, but {} is {}", flag, formatByteSize(static_cast<int64_t>(min)),
         formatByteSize(static_cast<int64_t>(std::min<size_t>(max, INT64_MAX))), quoteShort(*text),
         formatByteSize(*bytes));
  }
  return static_cast<size_t>(*bytes);
}

namespace {
// `withUnit` gets the amount, the number at its start and the unit after that; it returns 0 for an unknown unit.
std::optional<double> perSecondFlag(const Arguments& arguments, std::string_view flag, std::string_view expected,
                                    double (*withUnit)(std::string_view amount, double number, std::string_view unit)) {
  auto text = arguments.text(flag);
  if (!text) return std::nullopt;
  const std::string amount = text->substr(0, text->size() - (text->ends_with("/s") ? 2 : 0));
  char* unit = nullptr;
  double rate = std::strtod(amount.c_str(), &unit);
  if (*unit) rate = withUnit(amount, rate, unit);
  if (!(rate >= 0.001 && rate <= 1e12)) fail(exitUsage, "--{} takes {}, not {}", flag, expected, quoteShort(*text));
  return rate;
}
}  // namespace

std::optional<double> rateFlag(const Arguments& arguments, std::string_view flag) {
  return perSecondFlag(arguments, flag, "records per second, such as 0.5, 500, 20k or 1M",
                       [](std::string_view, double number, std::string_view unit) {
                         return number * (unit == "k" || unit == "K" ? 1e3 : unit == "M" ? 1e6 : 0);
                       });
}

std::optional<double> byteRateFlag(const Arguments& arguments, std::string_view flag) {
  return perSecondFlag(arguments, flag, "bytes per second, such as 500, 512k or 50MB",
                       [](std::string_view amount, double, std::string_view) {
                         return static_cast<double>(parseByteSize(amount).value_or(0));
                       });
}

std::string_view choiceFlag(const Arguments& arguments, std::string_view flag,
                            std::initializer_list<std::string_view> words) {
  std::string given = arguments.text(flag, *words.begin());
  if (auto found = std::ranges::find(words, given); found != words.end()) return *found;
  fail(exitUsage, "--{} takes {} or {}, not {}", flag, fmt::join(words.begin(), words.end() - 1, ", "), words.end()[-1],
       quoteShort(given));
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
    if (!first.empty()) fail(exitUsage, "--{} cannot be combined with --{}", flag, first);
    first = flag;
  }
}

char takeEscape(std::string_view& text, std::string_view flag) {
  if (text.empty()) return '\\';
  char letter = text[0];
  text.remove_prefix(1);
  if (size_t at = std::string_view("ntr\\0").find(letter); at != std::string_view::npos) return "\n\t\r\\\0"[at];
  if (letter != 'x') fail(exitUsage, "--{}: unknown escape \\{} (use \\n \\t \\r \\0 \\\\ or \\xHH)", flag, letter);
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
