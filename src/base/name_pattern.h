// The clients, groups or ids of one application often have names that differ only in numbers or UUIDs.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace mq {

std::string namePattern(std::string_view name);  // "worker-17" gives "worker-*"

// A hash of the pattern of a name's beginning. It continues from an earlier result.
uint32_t patternHash(std::string_view name, uint32_t previous = 0);

}  // namespace mq
