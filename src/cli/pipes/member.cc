#include "cli/pipes/member.h"

#include <kj/common.h>

#include "base/escape.h"
#include "cli/output.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"

namespace mq::cli {
namespace {

constexpr std::chrono::seconds kCommitInterval{1};

Error firstErrorOf(const wire::OffsetCommitResponse& response) {
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      if (partition.errorCode != Error::none) return partition.errorCode;
  return Error::none;
}

// librdkafka joins the group that a property names.
std::string groupOf(const Arguments& arguments) {
  constexpr std::string_view kProperty = "group.id=";
  std::string group = arguments.text("group", "");
  for (const std::string& given : arguments.all("property"))
    if (given.starts_with(kProperty) && arguments.text("protocol") != "consumer")
      group = given.substr(kProperty.size());
  return group;
}

}  // namespace

Member::Member(const Arguments& arguments, const Subscription& subscription)
    : arguments_(arguments),
      group_(groupOf(arguments)),
      isBounded_(arguments.has("exit") || subscription.range.to),
      client_(clientOptions(arguments)),
      fetcher_(fetchOptions(arguments, subscription.read), {}),
      isCommitting_(!arguments.has("no-commit")),
      spans_(subscription.spans) {
  if (subscription.range.from.kind != OffsetPoint::Kind::stored)
    for (const auto& [at, bounds] : spans_) beginnings_[at] = PartitionProgress(bounds.from, bounds.logEnd, bounds.to);
  // Other records have these offsets now, so nothing that was handed out may be committed.
  fetcher_.onRewind([this](const TopicPartition& at, int64_t position) {
    Owned& state = owned_.at(at);
    settle(state);
    std::erase_if(state.inPipe, [position](const Written& record) { return record.next > position; });
    state.serial = ++serials_;
    state.progress = PartitionProgress(std::min(position, state.progress.committable()));
    if (!state.inPipe.empty()) state.progress.await(state.inPipe.back().next);
    state.committed = -1;
    return state.progress.position() >= 0 ? state.progress.position() : position;
  });
}

void Member::tell(const std::string& text) const { complain(fmt::format("group {}: {}", quoteShort(group_), text)); }

bool Member::tryClient(const std::function<void(Client&)>& call) try {
  call(client_);
  hasFailed_ = false;
  return true;
} catch (const CommandError& error) {
  if (error.exitCode == exitDenied) throw;
  trouble_ = error.message;
  client_.disconnect();
  if (!std::exchange(hasFailed_, true)) client_.prefer(fetcher_.lastHeard());
  return false;
}

const Record* Member::nextRecord(std::chrono::milliseconds wait) {
  const Record* record = fetcher_.next(wait);
  if (record != nullptr) owned_.at({std::string(record->topic), record->partition}).progress.handOut(record->offset);
  return record;
}

uint64_t Member::serialOf(const TopicPartition& at) const {
  const auto found = owned_.find(at);
  return found == owned_.end() ? 0 : found->second.serial;
}

std::set<TopicPartition> Member::owned() const {
  std::set<TopicPartition> all;
  for (const auto& [at, state] : owned_) all.insert(all.end(), at);
  return all;
}

void Member::delivered(const TopicPartition& at, int64_t next, uint64_t outputEnd) {
  constexpr size_t kSettledEvery = 4096;
  const auto found = owned_.find(at);
  if (found == owned_.end()) return;
  std::deque<Written>& inPipe = found->second.inPipe;
  if (!inPipe.empty() && inPipe.back().outputEnd >= outputEnd)
    inPipe.back().next = next;  // a record without bytes goes with the one before it
  else
    inPipe.push_back({next, outputEnd});
  if (++deliveries_ % kSettledEvery == 0 || reader_ == nullptr) settle(found->second);
}

void Member::settle(Owned& state) {
  const uint64_t taken = reader_ != nullptr && !state.inPipe.empty() ? reader_->taken() : UINT64_MAX;
  for (; !state.inPipe.empty() && state.inPipe.front().outputEnd <= taken; state.inPipe.pop_front())
    state.progress.deliver(state.inPipe.front().next);
}

std::optional<std::vector<TopicPartition>> Member::take(const std::set<TopicPartition>& added) {
  StoredOffsets stored;
  const auto ask = [&](Client& client) {
    client.brokers();  // the broker of -b may fail later
    stored = storedOffsets(client, group_, /*awaitsTransactions=*/true);
  };
  if (!tryClient(ask)) return std::nullopt;
  std::vector<TopicPartition> fresh;
  for (const TopicPartition& at : added) {
    // A partition that was made after the command began lies behind its end.
    PartitionBounds bounds = spans_.contains(at) ? spans_.at(at)
                             : isBounded_        ? PartitionBounds{0, 0}
                                                 : PartitionBounds{Fetcher::kLogStart};
    const StoredOffset committed = stored.contains(at) ? stored.at(at) : StoredOffset{-1};
    Owned state{.committed = committed.offset};
    const auto earlier = givenUp_.extract(at);
    if (const auto own = beginnings_.extract(at)) {
      state.progress = own.mapped();
    } else if (earlier && (!isCommitting_ || earlier.mapped().committed == committed.offset)) {
      state = earlier.mapped();  // nobody else has read on, and the pipe may still have its records
    } else if (committed.offset >= 0) {
      state.progress = PartitionProgress(committed.offset);
      state.epochs.assume(committed.leaderEpoch, committed.offset);
    } else {
      state.progress = PartitionProgress(bounds.from);
      fresh.push_back(at);
    }
    state.serial = ++serials_;
    bounds.from = state.progress.position();
    fetcher_.add(at, bounds, std::exchange(state.epochs, {}));
    owned_[at] = std::move(state);
  }
  if (arguments_.has("quiet")) fresh.clear();
  return fresh;
}

void Member::giveUp(const std::set<TopicPartition>& revoked) {
  for (const TopicPartition& at : revoked) {
    const auto node = owned_.extract(at);
    if (!node) continue;
    Owned& state = node.mapped();
    state.progress.reach(fetcher_.positionOf(at));
    state.progress = PartitionProgress(state.progress.committable());
    if (!state.inPipe.empty()) state.progress.await(state.inPipe.back().next);
    state.epochs = fetcher_.epochsOf(at);
    fetcher_.drop(at);
    if (state.progress.position() >= 0) givenUp_[at] = std::move(state);
  }
}

void Member::commitSometimes() {
  constexpr int kQuietFailures = 5;  // a rebalance or a failover ends sooner
  if (Clock::now() < commitDue_) return;
  failedCommits_ = commitOnce() == Error::none ? 0 : failedCommits_ + 1;
  if (failedCommits_ == kQuietFailures) tell("commits keep failing: " + trouble_);
}

Error Member::commitOnce() {
  constexpr int16_t kLastCommitByName = 9;
  KJ_DEFER(commitDue_ = Clock::now() + kCommitInterval);  // a slow failure must leave time for records
  wire::OffsetCommitRequest request{.groupId = group_};
  bool hasIds = true;  // then a topic that was created again gets no offset of the old one
  for (auto& [at, state] : owned_) {
    settle(state);
    state.progress.reach(fetcher_.positionOf(at));
    const int64_t offset = state.progress.committable();
    const std::optional<Uuid> id = fetcher_.idOf(at.topic);
    const int32_t epoch = fetcher_.epochsOf(at).before(offset);
    if (offset < 0 || (offset == state.committed && !(state.lacksEpoch && epoch >= 0)) || !id) continue;
    state.lacksEpoch = epoch < 0;
    auto& topic = topicEntry(request.topics, at.topic);
    topic.topicId = *id;
    hasIds = hasIds && !id->isZero();
    topic.partitions.push_back(
        {.partitionIndex = at.partition, .committedOffset = offset, .committedLeaderEpoch = epoch});
  }
  if (!isCommitting_ || request.topics.empty()) return Error::none;
  const Identity self = identity();
  std::tie(request.memberId, request.generationIdOrMemberEpoch, request.groupInstanceId) =
      std::tie(self.id, self.generation, self.instance);
  Error error = Error::networkException;
  tryClient([&](Client& client) {
    error = self.generation < 0 ? Error::unknownMemberId
                                : firstErrorOf(client.callCoordinator(group_, request, firstErrorOf,
                                                                      hasIds ? INT16_MAX : kLastCommitByName));
    failOnError(client.where(), error);
    for (auto& [at, state] : owned_) state.committed = state.progress.committable();
  });
  return error;
}

void Member::failIfUncommitted(const std::optional<std::string>& problem) const {
  if (problem)
    fail(exitFailed, "group {}: the last records could not be committed and will be delivered again: {}",
         quoteShort(group_), *problem);
}

}  // namespace mq::cli
