// Base64: RFC 4648 section 4, with padding.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace mq {

void appendBase64(std::string& into, Bytes bytes);
std::optional<Buffer> decodeBase64(std::string_view text);  // nullopt: not exactly base64
std::string toBase64(std::string_view bytes);
std::optional<std::string> fromBase64(std::string_view text);
std::optional<std::string> fromBase64Url(std::string_view text);  // section 5; the padding is optional

}  // namespace mq
