// The host of an ACL: *, an address, or a range in CIDR notation. Host names are never resolved, so they match nothing.
#pragma once
#include <string_view>

namespace mq::security {

// Addresses are compared as numbers, so ::1 matches 0:0:0:0:0:0:0:1, which is how Java prints it.
bool hostMatches(std::string_view pattern, std::string_view address);

bool isAddressOrRange(std::string_view text);

}  // namespace mq::security
