#include "security/acl/host_range.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

namespace mq::security {
namespace {

struct HostRange {
  int family = AF_INET;
  std::array<uint8_t, 16> bytes{};
  unsigned bits = 0;  // how many leading bits of an address must be equal
};

std::optional<HostRange> parseHostRange(std::string_view text) {
  const size_t slash = text.find('/');
  std::string address(text.substr(0, slash));
  HostRange range{.family = address.contains(':') ? AF_INET6 : AF_INET};
  if (range.family == AF_INET6) address = address.substr(0, address.find('%'));  // the zone of a link-local address
  if (address.contains('\0') || ::inet_pton(range.family, address.c_str(), range.bytes.data()) != 1)
    return std::nullopt;
  const unsigned bitsMax = range.family == AF_INET ? 32 : 128;
  range.bits = bitsMax;
  if (slash == std::string_view::npos) return range;
  const std::string_view length = text.substr(slash + 1);
  const auto [end, error] = std::from_chars(length.begin(), length.end(), range.bits);
  if (error != std::errc() || end != length.end() || range.bits > bitsMax) return std::nullopt;
  return range;
}

}  // namespace

bool hostMatches(std::string_view pattern, std::string_view address) {
  if (pattern == "*" || pattern == address) return true;
  const std::optional<HostRange> range = parseHostRange(pattern);
  const std::optional<HostRange> client = parseHostRange(address);
  if (!range || !client || range->family != client->family) return false;
  for (unsigned bit = 0; bit < range->bits; ++bit)
    if (((range->bytes[bit / 8] ^ client->bytes[bit / 8]) & (0x80U >> (bit % 8))) != 0) return false;
  return true;
}

bool isAddressOrRange(std::string_view text) { return parseHostRange(text).has_value(); }

}  // namespace mq::security
