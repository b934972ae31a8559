#include "tier/head_proposer.h"

#include <set>

namespace mq::tier {
namespace {

constexpr size_t kChangesPerRequest = 1000;

Failure outcomeUnknown(std::string_view why) {
  return failure(Error::requestTimedOut, "the controller has not confirmed the change: {}", why);
}

}  // namespace

HeadProposer::HeadProposer(Shard& shard, NodeId self, AlterTier alter)
    : self_(self), alter_(std::move(alter)), tasks_(shard.log(), "tier-proposal-failed") {}

kj::Promise<Result<void>> HeadProposer::propose(Change change) {
  if (!alter_) return Result<void>(failure(Error::notLeaderOrFollower, "the broker is stopping"));
  auto outcome = kj::newPromiseAndFulfiller<Result<void>>();
  waiting_.push_back({std::move(change), kj::mv(outcome.fulfiller)});
  if (!std::exchange(isSending_, true)) tasks_.add(sendAll());
  return kj::mv(outcome.promise);
}

Co<void> HeadProposer::sendAll() {
  co_await kj::evalLater([] {});  // collects the changes of this turn
  for (;;) {
    std::erase_if(waiting_, [](Waiting& waiting) { return !waiting.outcome->isWaiting(); });
    if (waiting_.empty()) break;
    planner::AlterTierRequest request{.broker = self_, .partitions = {}, .purged = {}};
    std::set<TopicIdPartition> named;
    while (!waiting_.empty() && named.size() < kChangesPerRequest && named.insert(waiting_.front().change.id).second) {
      request.partitions.push_back(waiting_.front().change);
      sent_.push_back(std::move(waiting_.front()));
      waiting_.pop_front();
    }
    Result<planner::AlterPartitionsResponse> response = Error::unknownServerError;
    try {
      response = co_await alter_(std::move(request));
    } catch (...) {
      response = Failure(Error::unknownServerError, describe(caughtException()));
    }
    for (size_t i = 0; i < sent_.size(); ++i) {
      if (response && i < response->partitions.size()) {
        sent_[i].outcome->fulfill(std::move(response->partitions[i].result));
      } else {
        sent_[i].outcome->fulfill(outcomeUnknown(response ? "its response is incomplete" : response.failure().message));
      }
    }
    sent_.clear();
  }
  isSending_ = false;
}

Co<Result<void>> HeadProposer::reportPurged(TopicId topic) {
  return send({.broker = self_, .partitions = {}, .purged = {topic}});
}

Co<Result<void>> HeadProposer::proposeClaim(metadata::StoreClaim claim) {
  return send({.broker = self_, .partitions = {}, .purged = {}, .claim = claim});
}

Co<Result<void>> HeadProposer::send(planner::AlterTierRequest request) {
  if (!alter_) co_return outcomeUnknown("the broker is stopping");
  const auto response = co_await alter_(std::move(request));
  if (!response) co_return outcomeUnknown(response.failure().message);
  co_return Result<void>();
}

void HeadProposer::close() {
  tasks_.cancelAll();
  alter_ = nullptr;
  for (Waiting& waiting : waiting_) sent_.push_back(std::move(waiting));
  waiting_.clear();
  for (Waiting& waiting : std::exchange(sent_, {})) waiting.outcome->fulfill(outcomeUnknown("the broker is stopping"));
}

}  // namespace mq::tier
