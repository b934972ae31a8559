#include "base/wording.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "base/escape.h"

namespace mq {

std::string counted(uint64_t count, std::string_view singular, std::string_view plural) {
  if (count != 1 && plural.empty()) return fmt::format("{} {}s", count, singular);
  return fmt::format("{} {}", count, count == 1 ? singular : plural);
}

std::string rawShellWord(std::string_view text) {
  auto isPlain = [](unsigned char c) { return std::isalnum(c) || std::string_view("._-/:,@+").contains(c); };
  if (!text.empty() && std::ranges::all_of(text, isPlain)) return std::string(text);
  std::string word = "'";
  for (char c : text) word += c == '\'' ? "'\\''" : std::string_view(&c, 1);
  return word + "'";
}

std::string shellWord(std::string_view text) {
  const std::string quoted = rawShellWord(text);
  std::string word;
  for (std::string_view left = quoted; !left.empty();) {
    const std::string_view character = left.substr(0, std::max<size_t>(utf8CharacterLength(left), 1));
    left.remove_prefix(character.size());
    const std::string shown = escapeText(character);
    word += shown == character ? shown : fmt::format("'$'{}''", shown);
  }
  return word;
}

std::string humanBytes(uint64_t bytes) {
  constexpr const char* units[] = {"B", "kB", "MB", "GB", "TB", "PB"};
  double value = static_cast<double>(bytes);
  size_t unit = 0;
  while (value >= 1000 && unit < 5) value /= 1000, ++unit;
  return unit == 0 ? fmt::format("{} B", bytes) : fmt::format("{:.{}f} {}", value, value < 10 ? 1 : 0, units[unit]);
}

std::string humanDuration(uint64_t ms) {
  if (ms < 1000) return fmt::format("{} ms", ms);
  if (ms < 60'000) return fmt::format("{:.1f} s", static_cast<double>(ms) / 1000);
  uint64_t minutes = ms / 60'000;
  if (minutes < 60) return fmt::format("{} min {} s", minutes, ms / 1000 % 60);
  if (minutes < 48 * 60) return fmt::format("{} h {} min", minutes / 60, minutes % 60);
  return fmt::format("{} d {} h", minutes / 1440, minutes / 60 % 24);
}

}  // namespace mq
