#include "base/uuid.h"

#include <algorithm>

#include <kj/encoding.h>

namespace mq {

Uuid Uuid::fromHalves(uint64_t high, uint64_t low) {
  Uuid id;
  for (int i = 0; i < 8; ++i) {
    id.bytes[i] = static_cast<uint8_t>(high >> (56 - 8 * i));
    id.bytes[8 + i] = static_cast<uint8_t>(low >> (56 - 8 * i));
  }
  return id;
}

Uuid Uuid::random(uint64_t high, uint64_t low) {
  Uuid id = fromHalves(high, low);
  id.bytes[6] = static_cast<uint8_t>((id.bytes[6] & 0x0F) | 0x40);
  id.bytes[8] = static_cast<uint8_t>((id.bytes[8] & 0x3F) | 0x80);
  return id;
}

std::string Uuid::toString() const { return kj::encodeBase64Url(kj::arrayPtr(bytes.data(), bytes.size())).cStr(); }

std::optional<Uuid> Uuid::parse(std::string_view text) {
  if (text.size() != 22) return std::nullopt;
  std::string standard(text);  // KJ decodes only the standard alphabet
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  auto decoded = kj::decodeBase64(kj::ArrayPtr<const char>(standard.data(), standard.size()));
  Uuid id;
  if (decoded.size() != id.bytes.size()) return std::nullopt;
  std::copy(decoded.begin(), decoded.end(), id.bytes.begin());
  // The decoder tolerates foreign characters and stray trailing bits. An id has exactly one spelling.
  if (id.toString() != text) return std::nullopt;
  return id;
}

}  // namespace mq
