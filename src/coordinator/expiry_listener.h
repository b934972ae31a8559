// ExpiryListener: hears what a coordinator ends by itself, for the history of events. It decides nothing.
#pragma once
#include <functional>
#include <string_view>

#include "planner/changes.h"

namespace mq::coordinator {

inline constexpr std::string_view kTransactionExpired = "transaction-expired", kOffsetsExpired = "offsets-expired";
// A restore of the topic will not bring the group's offsets back. The only value of its change has the topic's id as
// its name, and the time of the deletion as `from`.
inline constexpr std::string_view kKeptOffsetsLost = "kept-offsets-lost";

using ExpiryListener = std::function<void(std::string_view kind, planner::Changes changes)>;

}  // namespace mq::coordinator
