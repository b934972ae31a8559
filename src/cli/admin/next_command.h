// Completes a shell line that a broker suggests. The broker does not know how its administrator reaches it.
#pragma once
#include <string>
#include <string_view>

namespace mq::cli {

// Adds `flags` to each command of the line that is one of mq's and talks to a broker.
std::string withConnectionFlags(std::string_view line, std::string_view flags);

}  // namespace mq::cli
