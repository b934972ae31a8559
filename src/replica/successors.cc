#include "replica/successors.h"

#include <algorithm>

namespace mq::replica {

Offset Successors::add(NodeId node, Offset logEnd, Instant now) {
  Expected& expected = expected_.try_emplace(node, Expected{.firstEnd = logEnd}).first->second;
  expected.until = now + kExpectedFor;
  return expected.firstEnd;
}

kj::Promise<void> Successors::whenCopied(Offset end, NodeId by) {
  auto wait = kj::newPromiseAndFulfiller<void>();
  waits_.push_back({end, by, kj::mv(wait.fulfiller)});
  return kj::mv(wait.promise);
}

// Only a replica with all committed records is ever elected, so the high watermark ends every wait.
void Successors::release(Offset highWatermark, Instant now) {
  std::erase_if(expected_, [now](const auto& successor) { return successor.second.until <= now; });
  std::erase_if(waits_, [&](Wait& wait) {
    const auto lacks = [&](const auto& successor) {
      return (wait.by == kNoNode || wait.by == successor.first) && followers_.durableOf(successor.first) < wait.end;
    };
    if (wait.end <= highWatermark || std::ranges::none_of(expected_, lacks)) wait.copied->fulfill();
    return !wait.copied->isWaiting();
  });
}

void Successors::clear() {
  expected_.clear();
  for (Wait& wait : std::exchange(waits_, {})) wait.copied->fulfill();
}

}  // namespace mq::replica
