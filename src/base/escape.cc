#include "base/escape.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

namespace mq {
namespace {

// `character` is one valid UTF-8 character.
char32_t codePointOf(std::string_view character) {
  auto lead = static_cast<unsigned char>(character[0]);
  char32_t point = character.size() == 1 ? lead : lead & (0x7fU >> character.size());
  for (char c : character.substr(1)) point = point << 6 | (static_cast<unsigned char>(c) & 0x3fU);
  return point;
}

bool controlsDisplay(char32_t point) {
  return point < 0x20 || (point >= 0x7f && point <= 0x9f) || point == 0x61c || point == 0x200e || point == 0x200f ||
         (point >= 0x2028 && point <= 0x202e) || (point >= 0x2066 && point <= 0x2069);
}

bool isInvisible(char32_t point) {
  constexpr std::u32string_view kOthers = U" \u00a0\u00ad\u034f\u1680\u180e\u202f\u2800\u3000\u3164\ufeff";
  return controlsDisplay(point) || kOthers.contains(point) || (point >= 0x2000 && point <= 0x200d) ||
         (point >= 0x205f && point <= 0x2064);
}

}  // namespace

size_t utf8CharacterLength(std::string_view text) {
  if (text.empty()) return 0;
  auto lead = static_cast<unsigned char>(text[0]);
  if (lead < 0x80) return 1;
  size_t length = lead < 0xc2 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : lead < 0xf5 ? 4 : 0;
  if (length == 0 || text.size() < length) return 0;
  for (char c : text.substr(1, length - 1)) {
    if ((static_cast<unsigned char>(c) & 0xc0) != 0x80) return 0;
  }
  char32_t point = codePointOf(text.substr(0, length));
  bool overlong = (length == 3 && point < 0x800) || (length == 4 && point < 0x10000);
  return overlong || (point >= 0xd800 && point <= 0xdfff) || point > 0x10ffff ? 0 : length;
}

size_t validUtf8Length(std::string_view text) {
  size_t valid = 0;
  while (size_t length = utf8CharacterLength(text.substr(valid))) valid += length;
  return valid;
}

std::string escapeText(std::string_view text, LineBreaks lineBreaks) {
  std::string shown;
  shown.reserve(text.size());
  while (!text.empty()) {
    size_t length = utf8CharacterLength(text);
    std::string_view character = text.substr(0, std::max<size_t>(length, 1));
    text.remove_prefix(character.size());
    char first = character[0];
    bool kept = lineBreaks == LineBreaks::keep && (first == '\n' || first == '\t');
    if (kept || (length > 0 && !controlsDisplay(codePointOf(character)))) {
      shown += character;
    } else if (first == '\n' || first == '\r' || first == '\t') {
      shown += first == '\n' ? "\\n" : first == '\r' ? "\\r" : "\\t";
    } else {
      for (char c : character) fmt::format_to(std::back_inserter(shown), "\\x{:02x}", static_cast<unsigned char>(c));
    }
  }
  return shown;
}

std::string escapeJsonForTerminal(std::string_view json) {
  std::string shown;
  shown.reserve(json.size());
  while (!json.empty()) {
    const std::string_view character = json.substr(0, std::max<size_t>(utf8CharacterLength(json), 1));
    json.remove_prefix(character.size());
    if (const char32_t point = codePointOf(character); point >= ' ' && controlsDisplay(point))
      fmt::format_to(std::back_inserter(shown), "\\u{:04x}", static_cast<unsigned>(point));
    else
      shown += character;
  }
  return shown;
}

std::string distinctUtf8(std::string_view text) {
  std::string shown;
  for (size_t valid = validUtf8Length(text); valid < text.size(); valid = validUtf8Length(text)) {
    shown += fmt::format("{}\uFFFD{:02x}", text.substr(0, valid), static_cast<unsigned char>(text[valid]));
    text.remove_prefix(valid + 1);
  }
  return shown.append(text);
}

std::string invisibleEdge(std::string_view text) {
  for (size_t at = 0, length = 0; at < text.size(); at += length) {
    length = std::max<size_t>(utf8CharacterLength(text.substr(at)), 1);  // an invalid byte counts as Latin-1
    const char32_t point = codePointOf(text.substr(at, length));
    if ((at == 0 || at + length == text.size()) && isInvisible(point))
      return fmt::format("{} with a space or an invisible character (U+{:04X})", at == 0 ? "begins" : "ends",
                         static_cast<unsigned>(point));
  }
  return {};
}

std::string quoteShort(std::string_view text, size_t bytesMax) {
  if (text.size() <= bytesMax) return fmt::format("'{}'", escapeText(text));
  size_t cut = 0;
  while (true) {
    size_t next = cut + std::max<size_t>(utf8CharacterLength(text.substr(cut)), 1);
    if (next > bytesMax) break;
    cut = next;
  }
  return fmt::format("'{}...' ({} bytes)", escapeText(text.substr(0, cut)), text.size());
}

}  // namespace mq
