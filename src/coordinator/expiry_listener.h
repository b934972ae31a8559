// ExpiryListener: hears what a coordinator ends by itself, for the history of events. It decides nothing.
#pragma once
#include <functional>
#include <string_view>

#include "controller/changes.h"

namespace mq::coordinator {

inline constexpr std::string_view kTransactionExpired = "transaction-expired", kOffsetsExpired = "offsets-expired";

using ExpiryListener = std::function<void(std::string_view kind, controller::Changes changes)>;

}  // namespace mq::coordinator
