// Shows untrusted text (ids, names, keys, values from files) on a terminal or in a log without letting it act there.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace mq {

// The length of the UTF-8 character that starts `text`, or 0 if no valid one does (RFC 3629).
size_t utf8CharacterLength(std::string_view text);
// The number of leading bytes that are valid UTF-8.
size_t validUtf8Length(std::string_view text);

enum class LineBreaks : bool { escape, keep };  // keep: newline and tab pass, for text that has several lines

// Writes \n, \r and \t for those characters. Writes \xHH for each byte of any other C0 or C1 control, DEL, a
// bidirectional control, a line or paragraph separator, and invalid UTF-8. Backslashes are not doubled, so escaping
// twice changes nothing.
std::string escapeText(std::string_view text, LineBreaks lineBreaks = LineBreaks::escape);

// JSON allows most of those characters in a string. This writes them as \uHHHH, which keeps the value.
std::string escapeJsonForTerminal(std::string_view json);

// For JSON and metrics: each byte that is not UTF-8 becomes U+FFFD and its two hex digits, so different names stay
// apart.
std::string distinctUtf8(std::string_view text);

// A predicate for a warning, such as "ends with a space or an invisible character (U+00A0)". Empty if both ends of the
// text are visible.
std::string invisibleEdge(std::string_view text);

// Escaped and in single quotes, for messages. Longer text is cut at a character: 'abc...' (70000 bytes).
std::string quoteShort(std::string_view text, size_t bytesMax = 100);

}  // namespace mq
