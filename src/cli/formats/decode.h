// Bytes of a key or value as text: for --decode, the braces of a format, and kcat's -s.
#pragma once
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/error.h"

namespace mq::cli {

struct Decoder {
  enum class Kind { plain, hex, base64, base64raw, json, pack } kind = Kind::plain;
  // pack: < > byte order (big at first); b h i q signed and B H I Q unsigned numbers of 1, 2, 4 and 8 bytes; c or . a
  // character; x a byte that is skipped; s the rest; $ nothing may be left; a space is printed.
  std::string layout;

  // string, hex, base64, base64raw, json, [u]int8, [u]int{16,32,64}{be,le}, pack:LAYOUT
  static Result<Decoder> named(std::string_view name);
  // Fails where the bytes are no JSON or do not fit the layout; what came before that place is appended.
  Result<void> append(std::string& into, Bytes bytes) const;
};

std::optional<Buffer> decodeHex(std::string_view text);
uint64_t loadUnsigned(Bytes bytes, bool isLittleEndian);  // at most 8 bytes

}  // namespace mq::cli
