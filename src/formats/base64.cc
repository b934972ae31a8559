#include "formats/base64.h"

#include <kj/encoding.h>

namespace mq {

void appendBase64(std::string& into, Bytes bytes) {
  if (bytes.empty()) return;
  const kj::String text = kj::encodeBase64(kj::arrayPtr(bytes.data(), bytes.size()));
  into.append(text.begin(), text.size());
}

std::optional<Buffer> decodeBase64(std::string_view text) {
  if (text.empty()) return Buffer();
  const auto bytes = kj::decodeBase64(kj::arrayPtr(text.data(), text.size()));
  if (bytes.hadErrors || text.size() != (bytes.size() + 2) / 3 * 4) return std::nullopt;
  // KJ also accepts blanks, missing padding and stray bits. The length and the last group rule those out.
  std::string lastGroup;
  appendBase64(lastGroup, Bytes(bytes.begin(), bytes.size()).subspan((bytes.size() - 1) / 3 * 3));
  if (!text.ends_with(lastGroup)) return std::nullopt;
  return Buffer(bytes.begin(), bytes.end());
}

std::string toBase64(std::string_view bytes) {
  std::string text;
  appendBase64(text, asBytes(bytes));
  return text;
}

std::optional<std::string> fromBase64(std::string_view text) {
  return decodeBase64(text).transform([](const Buffer& bytes) { return std::string(asText(bytes)); });
}

std::optional<std::string> fromBase64Url(std::string_view text) {
  if (text.find_first_of("+/ \t\n\f\r") != std::string_view::npos) return std::nullopt;
  std::string standard(text);
  for (char& c : standard) c = c == '-' ? '+' : c == '_' ? '/' : c;
  const auto bytes = kj::decodeBase64(kj::arrayPtr(standard.c_str(), standard.size()));
  return bytes.hadErrors ? std::nullopt : std::optional(std::string(bytes.begin(), bytes.end()));
}

}  // namespace mq
