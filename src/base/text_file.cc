#include "base/text_file.h"

#include <iconv.h>

#include <algorithm>
#include <cerrno>

#include "base/escape.h"

namespace mq {
namespace {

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

const char* markedWideEncoding(std::string_view start) {
  using namespace std::string_view_literals;
  if (start.starts_with("\xff\xfe\0\0"sv) || start.starts_with("\0\0\xfe\xff"sv)) return "UTF-32";
  return start.starts_with("\xff\xfe") || start.starts_with("\xfe\xff") ? "UTF-16" : nullptr;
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
  const char* encoding = markedWideEncoding(bytes);  // iconv reads the mark, and drops it
  if (bytes.starts_with("\xef\xbb\xbf")) bytes.remove_prefix(3);
  const bool broken = encoding == nullptr && validUtf8Length(bytes) < bytes.size();
  if (broken && invalid == InvalidUtf8::latin1) encoding = "ISO-8859-1";
  Result<std::string> converted = encoding != nullptr ? convertToUtf8(bytes, encoding) : std::string(bytes);
  if (!converted) return converted;
  std::string text = withUnixLineEnds(*converted);
  if (size_t nul = text.find('\0'); nul != std::string::npos) {
    return failure(Error::invalidConfig,
                   "contains a NUL byte in line {}: it is not a text file, or is UTF-16 without a byte order mark; "
                   "save it as UTF-8",
                   lineNumberAt(text, nul));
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
