// Every parser of files starts here. A text file is UTF-8, or what its byte order mark says.
// A failure's message is a predicate that follows the file's name: "mq.toml " + "is not valid UTF-8 in line 3; ...".
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace mq {

// "UTF-16" or "UTF-32" if `start` begins with the byte order mark of that encoding, and otherwise null.
const char* markedWideEncoding(std::string_view start);

// What to do with a file that is not UTF-8 and has no such mark.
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
