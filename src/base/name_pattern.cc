#include "base/name_pattern.h"

#include <algorithm>
#include <cctype>

#include "base/crc32c.h"

namespace mq {
namespace {

constexpr std::string_view kDecimalDigits = "0123456789", kHexDigits = "0123456789abcdefABCDEF";

void appendWildcard(std::string& pattern) {
  if (pattern.ends_with("*-")) pattern.pop_back();
  if (!pattern.ends_with('*')) pattern += '*';
}

}  // namespace

std::string namePattern(std::string_view name) {
  std::string pattern;
  while (!name.empty()) {
    const auto* const end = std::ranges::find_if_not(name, [](unsigned char c) { return std::isalnum(c) != 0; });
    const std::string_view word = name.substr(0, std::max<size_t>(end - name.begin(), 1));
    name.remove_prefix(word.size());
    // A part of a UUID may have no digit.
    const bool isId = word.find_first_not_of(kHexDigits) == word.npos &&
                      (word.find_first_of(kDecimalDigits) != word.npos || word.size() == 8 || pattern.ends_with("*-"));
    for (const char c : word) {
      if (isId || kDecimalDigits.contains(c))
        appendWildcard(pattern);
      else
        pattern += c;
    }
  }
  return pattern;
}

uint32_t patternHash(std::string_view name, uint32_t previous) {
  constexpr size_t kHashedBytesMax = 255;
  return crc32c(asBytes(namePattern(name.substr(0, kHashedBytesMax))), previous);
}

}  // namespace mq
