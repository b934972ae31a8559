#include "base/text_file.h"

#include <iconv.h>

#include <algorithm>
#include <cerrno>

#include "base/escape.h"

namespace mq {
namespace {

// `low` is the position of the low byte in each pair.
bool looksLikeUtf16(std::string_view start, size_t low) {
  size_t units = start.size() / 2;
  size_t ascii = 0;
  for (size_t i = 0; i < units; ++i) {
    if (start[2 * i + 1 - low] != 0) continue;
    auto c = static_cast<unsigned char>(start[2 * i + low]);
    if (c < ' ' && c != '\n' && c != '\r' && c != '\t') return false;
    if (c < 0x7f) ++ascii;
  }
  return units >= 2 && 2 * ascii > units;
}

size_t lineNumberAt(std::string_view text, size_t position) {
  return 1 + static_cast<size_t>(std::ranges::count(text.substr(0, position), '\n'));
}

std::string withUnixLineEnds(std::string_view text) {
  bool crOnly = text.find('\n') == std::string_view::npos;
  std::string lines;
  lines.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i).starts_with("\r\n")) continue;
    lines += crOnly && text[i] == '\r' ? '\n' : text[i];
  }
  return lines;
}

}  // namespace

const char* encodingName(TextEncoding encoding) {
  constexpr const char* kEncodingNames[] = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"};
  return kEncodingNames[static_cast<size_t>(encoding)];
}

DetectedEncoding detectEncoding(std::string_view start) {
  start = start.substr(0, 256);
  if (start.starts_with("\xef\xbb\xbf")) return {TextEncoding::utf8, 3};
  if (start.starts_with(std::string_view("\xff\xfe\0\0", 4))) return {TextEncoding::utf32le, 4};
  if (start.starts_with(std::string_view("\0\0\xfe\xff", 4))) return {TextEncoding::utf32be, 4};
  if (start.starts_with("\xff\xfe")) return {TextEncoding::utf16le, 2};
  if (start.starts_with("\xfe\xff")) return {TextEncoding::utf16be, 2};
  if (looksLikeUtf16(start, 0)) return {TextEncoding::utf16le, 0};
  if (looksLikeUtf16(start, 1)) return {TextEncoding::utf16be, 0};
  return {};
}

Result<std::string> convertToUtf8(std::string_view bytes, const char* encoding) {
  std::string input(bytes);  // iconv takes a pointer to mutable bytes
  std::string text(2 * bytes.size(), '\0');
  iconv_t converter = iconv_open("UTF-8", encoding);
  if (reinterpret_cast<intptr_t>(converter) == -1) {
    return failure(Error::invalidConfig, "is {}, which this system cannot convert; save it as UTF-8", encoding);
  }
  char* in = input.data();
  char* out = text.data();
  size_t inLeft = input.size();
  size_t outLeft = text.size();
  bool failed = iconv(converter, &in, &inLeft, &out, &outLeft) == static_cast<size_t>(-1);
  bool cutOff = failed && errno == EINVAL;
  iconv_close(converter);
  text.resize(text.size() - outLeft);
  if (!failed) return text;
  return failure(Error::invalidConfig, "is {} but has {} character in line {}; save it as UTF-8", encoding,
                 cutOff ? "an incomplete" : "an invalid", lineNumberAt(text, text.size()));
}

Result<std::string> decodeTextFile(std::string_view bytes, InvalidUtf8 invalid) {
  DetectedEncoding detected = detectEncoding(bytes);
  bytes.remove_prefix(detected.bomBytes);
  bool wide = detected.encoding != TextEncoding::utf8;
  bool broken = !wide && validUtf8Length(bytes) < bytes.size();
  Result<std::string> converted = std::string(bytes);
  if (wide) converted = convertToUtf8(bytes, encodingName(detected.encoding));
  if (broken && invalid == InvalidUtf8::latin1) converted = convertToUtf8(bytes, "ISO-8859-1");
  if (!converted) return converted;
  std::string text = withUnixLineEnds(*converted);
  if (size_t nul = text.find('\0'); nul != std::string::npos) {
    return failure(Error::invalidConfig, "is not a text file: line {} contains a NUL byte", lineNumberAt(text, nul));
  }
  if (broken && invalid == InvalidUtf8::refuse) {
    return failure(Error::invalidConfig, "is not valid UTF-8 in line {}; convert it, for example with {}",
                   lineNumberAt(text, validUtf8Length(text)), "`iconv -f latin1 -t UTF-8`");
  }
  return text;
}

std::string_view trimBlanks(std::string_view text) {
  constexpr std::string_view kBlankCharacters = " \t\f\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlankCharacters), text.size()));
  return text.substr(0, text.find_last_not_of(kBlankCharacters) + 1);
}

}  // namespace mq
