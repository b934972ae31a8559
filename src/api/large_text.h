// Strings for large records and responses.
#pragma once
#include <algorithm>
#include <string>

#include "base/types.h"

namespace mq::api {

inline constexpr size_t kLargeTextBytes = 2_MiB;

// An empty string with room for `bytes`. Allocators keep freed blocks of up to 32 MiB, outside of every budget.
// So a large text gets a larger block, which goes back to the system. Its unused pages cost no memory.
template <class Text = std::string>
Text textWithRoom(size_t bytes) {
  Text text;
  text.reserve(bytes < kLargeTextBytes ? bytes : std::max<size_t>(bytes, 33_MiB));
  return text;
}

}  // namespace mq::api
