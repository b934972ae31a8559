// Turns the bytes of a text file into UTF-8, whichever editor or system wrote it. Every parser of files starts here.
// A failure's message is a predicate that follows the file's name: "mq.toml " + "is not valid UTF-8 in line 3; ...".
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace mq {

enum class TextEncoding : uint8_t { utf8, utf16le, utf16be, utf32le, utf32be };
const char* encodingName(TextEncoding encoding);  // as iconv spells it: "UTF-16LE"

struct DetectedEncoding {
  TextEncoding encoding = TextEncoding::utf8;  // also for binary data
  size_t bomBytes = 0;
};
// Looks at up to 256 leading bytes, so the start of a stream is enough. Without a byte order mark, UTF-16 is recognized
// if most characters are printable ASCII and none is a control character.
DetectedEncoding detectEncoding(std::string_view start);

// What to do with a file that is neither UTF-8, UTF-16 nor UTF-32.
enum class InvalidUtf8 : uint8_t {
  refuse,
  latin1,  // read it as ISO 8859-1, as Java reads properties
  keep,    // pass the bytes on, for passwords
};

// Converts to UTF-8, drops the byte order mark and turns CRLF into LF. A file without any LF has its CRs turned into
// LF. Refuses a file that contains a NUL character.
Result<std::string> decodeTextFile(std::string_view bytes, InvalidUtf8 invalid = InvalidUtf8::refuse);

// Fails if `bytes` are not valid in `encoding`, which is a name that iconv knows.
Result<std::string> convertToUtf8(std::string_view bytes, const char* encoding);

// Without leading and trailing spaces, tabs, form feeds and line ends.
std::string_view trimBlanks(std::string_view text);

}  // namespace mq
