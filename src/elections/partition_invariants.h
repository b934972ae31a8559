// What holds for the lists and the hidden offsets of every partition that the controller writes.
#pragma once
#include <functional>
#include <string_view>

#include "base/error.h"
#include "metadata/image.h"

namespace mq::elections {

// Says which invariant the partition breaks. Empty: it breaks none.
std::string_view brokenInvariantOf(const metadata::Partition& partition);
std::string_view brokenInvariantOf(const metadata::Hidden& hidden);

// A change that breaks an invariant ends the process, so that no test can miss it. A partition that an earlier release
// has left broken may change freely, because it could otherwise never get a leader again.
Result<void> checkChange(const metadata::Topic& topic, int32_t index, const metadata::Partition& next);
Result<void> checkChange(const metadata::Image& image, const TopicIdPartition& id, const metadata::Hidden& next);

// While this has a log, checkChange() reports there and fails instead. A controller that crashed would leave the same
// decision to its successor.
using InvariantLog = std::function<void(std::string_view)>;
void logBrokenInvariants(const InvariantLog* log);

}  // namespace mq::elections
