#include "cli/pipes/member.h"

#include <algorithm>
#include <ranges>

#include <kj/common.h>

#include "base/escape.h"
#include "base/group_kinds.h"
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

ClientOptions withBrokers(ClientOptions options, const Subscription& subscription) {
  options.brokers = subscription.brokers;
  return options;
}

FetchOptions withBrokers(FetchOptions options, const Subscription& subscription) {
  options.client.brokers = subscription.brokers;
  return options;
}

}  // namespace

// librdkafka joins the group that a property names.
std::string groupOf(const Arguments& arguments) {
  constexpr std::string_view kProperty = "group.id=";
  std::string group = arguments.text("group", "");
  for (const std::string& given : arguments.all("property"))
    if (given.starts_with(kProperty) && arguments.text("protocol") != "consumer")
      group = given.substr(kProperty.size());
  return group;
}

Member::Member(const Arguments& arguments, const Subscription& subscription, LateSpans& late)
    : arguments_(arguments),
      group_(groupOf(arguments)),
      isBounded_(arguments.has("exit") || subscription.range.to),
      client_(withBrokers(clientOptions(arguments), subscription)),
      fetcher_(withBrokers(fetchOptions(arguments, subscription.read), subscription), {}),
      isCommitting_(!arguments.has("no-commit")),
      reset_(subscription.reset),
      hasOwnStart_(subscription.range.from.kind != OffsetPoint::Kind::stored),
      hasTimeout_(hasRecordTimeout(arguments)),
      storedAtStart_(subscription.stored),
      spans_(subscription.spans),
      late_(late) {
  if (hasOwnStart_) {
    starting_ = late.missing();
    for (const auto& entry : spans_) starting_.insert(entry.first);
  }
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

bool Member::awaitsLeader() const {
  return std::ranges::any_of(untaken_, [&](const TopicPartition& at) { return late_.missing().contains(at); });
}

void Member::warnOfUnread() const {
  std::set<TopicPartition> unread = fetcher_.unread(), unmoved;
  for (const TopicPartition& at : untaken_)
    if (startTrouble_.isPresent() || late_.missing().contains(at))
      (isCommitting_ && starting_.contains(at) ? unmoved : unread).insert(at);
  cli::warnOfUnread(unread);
  cli::warnOfUnread(unmoved, ", and --offset has not moved the group there");
}

bool Member::tryClient(const std::function<void(Client&)>& call) {
  const Clock::time_point began = Clock::now();
  try {
    gate_.pass(client_, group_, [&] { call(client_); });
    hasFailed_ = false;
  } catch (const CommandError& error) {
    if (isFinal(error)) throw;
    trouble_ = error.message;
    failedAfter_ = Clock::now() - began;
    client_.disconnect();
    if (!std::exchange(hasFailed_, true)) client_.prefer(fetcher_.lastHeard());
  }
  return !hasFailed_;
}

// While the group rebalances, a partition may still be on its way from another member. So only a settled group ends
// the member's start, and its reading.
void Member::followGroup() {
  std::string problem = untaken_.empty() ? "" : startUntaken();
  const bool isAtEnd = isBounded_ && untaken_.empty() && fetcher_.isDone();
  const auto isOthers = [&](const TopicPartition& at) { return !untaken_.contains(at); };
  bool isWaiting = assignment() == Assignment::awaited;
  if (!isWaiting && (isAtEnd || std::ranges::any_of(starting_, isOthers))) {
    bool isSettled = assignment() == Assignment::whole;
    if (!isSettled && !tryClient([&](Client& client) { isSettled = isGroupSettled(client); })) problem = trouble_;
    if (isSettled) std::erase_if(starting_, isOthers);
    isDone_ = isSettled && isAtEnd;
    isWaiting = !isSettled && isAtEnd && problem.empty();
  }
  if (hasWorked_) fetcher_.noteProgress();
  if (std::exchange(hasWorked_, false) || (isBounded_ && !fetcher_.isDone())) startTrouble_.noteProgress();
  problem.empty() ? startTrouble_.clear() : startTrouble_.note(problem, std::exchange(failedAfter_, {}));
  startTrouble_.report(isBounded_ || (hasTimeout_ && awaitsLeader()));
  if (!isWaiting) return rebalance_.clear();
  const std::string why = whyUnassigned();
  rebalance_.note(fmt::format("group {} has not assigned its partitions: {}", quoteShort(group_),
                              why.empty() ? "it may be waiting for another member" : why));
  rebalance_.report(false);
}

// Between two cooperative rebalances the group is stable, but a partition that moves has no owner.
bool Member::isGroupSettled(Client& client) {
  GroupView view;
  try {
    if (!hiddenSince_) view = describeGroup(client, group_);
  } catch (const CommandError& error) {
    if (error.exitCode != exitDenied) throw;
    hiddenSince_ = Clock::now();  // another member may read a topic that this user may not describe
  }
  // The first assignment is empty until other members have given up partitions, and it may stay so.
  if (hiddenSince_) return !owned().empty() || Clock::now() - *hiddenSince_ >= client.timeout();
  const std::string self = identity().id;
  std::set<TopicPartition> all, own;
  for (const GroupMember& member : view.members)
    for (const auto& [topic, partitions] : member.assigned)
      for (const int32_t index : partitions) {
        all.insert({topic, index});
        if (member.id == self) own.insert({topic, index});
      }
  return view.state == kafkaName(GroupState::stable) && std::ranges::count(view.members, self, &GroupMember::id) > 0 &&
         std::ranges::includes(owned(), own) &&
         (assignment() != Assignment::cooperative ||
          (std::ranges::includes(all, std::views::keys(spans_)) && std::ranges::includes(all, late_.missing())));
}

const Record* Member::nextRecord(std::chrono::milliseconds wait) {
  if (wait != kNoWait) followGroup();
  const Record* record = fetcher_.next(wait);
  hasWorked_ |= record != nullptr;
  if (record != nullptr) owned_.at({std::string(record->topic), record->partition}).progress.handOut(record->offset);
  return record;
}

uint64_t Member::serialOf(const TopicPartition& at) const {
  const auto found = owned_.find(at);
  return found == owned_.end() ? 0 : found->second.serial;
}

std::set<TopicPartition> Member::owned() const {
  std::set<TopicPartition> all = untaken_;
  for (const auto& [at, state] : owned_) all.insert(all.end(), at);
  return all;
}

void Member::delivered(const TopicPartition& at, int64_t next, uint64_t outputEnd) {
  constexpr size_t kSettledEvery = 4096;
  hasWorked_ = true;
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

void Member::take(const std::set<TopicPartition>& added) {
  isDone_ = false;
  untaken_.insert(added.begin(), added.end());
  if (!added.empty()) startUntaken();
}

std::string Member::startUntaken() {
  spans_.merge(late_.takeResolved());
  std::set<TopicPartition> ready = untaken_;
  const auto needsSpan = [&](const TopicPartition& at) {
    return late_.missing().contains(at) && (isBounded_ || starting_.contains(at));
  };
  std::string problem = std::erase_if(ready, needsSpan) > 0 ? late_.problem() : "";
  StoredOffsets stored;
  if (!ready.empty() && !tryClient([&](Client& client) { stored = storedOffsets(client, group_, ready); }))
    return trouble_;
  std::vector<TopicPartition> fresh;
  for (const TopicPartition& at : ready) {
    const StoredOffset committed = stored.contains(at) ? stored.at(at) : StoredOffset{-1};
    if (committed.offset == kPendingOffset && arguments_.text("protocol") == "consumer")
      startTrouble_.noteProgress();  // released scripts wait for the transaction, whose timeout ends that
    if (committed.offset == kPendingOffset)
      problem = fmt::format("group {}, {}: {}", quoteShort(group_), at,
                            describeError(Error::unstableOffsetCommit, "an open transaction commits its offset"));
    else if (committed.offset < 0 && late_.missing().contains(at))
      problem = late_.problem();
    else if (!startReading(at, committed))
      fresh.push_back(at);
  }
  if (fresh.empty() || arguments_.has("quiet")) return problem;
  const bool hasStart = spans_.contains(fresh.front()) && (hasOwnStart_ || reset_ == OffsetReset::latest);
  printNote("group {} has no committed offset for {}; starting at {}", quoteShort(group_), fmt::join(fresh, ", "),
            !hasStart      ? "the beginning"
            : hasOwnStart_ ? "--offset"
                           : "the end");
  return problem;
}

// False: the group has no position there.
bool Member::startReading(const TopicPartition& at, const StoredOffset& committed) {
  // A partition that was made after the command began lies behind its end.
  PartitionBounds bounds = spans_.contains(at) ? spans_.at(at)
                           : isBounded_        ? PartitionBounds{0, 0}
                                               : PartitionBounds{Fetcher::kLogStart};
  Owned state{.progress = PartitionProgress(bounds.from, bounds.logEnd, bounds.to), .committed = committed.offset};
  const auto earlier = givenUp_.extract(at);
  const bool hasMoved =
      storedAtStart_ && committed.offset != (storedAtStart_->contains(at) ? storedAtStart_->at(at).offset : -1);
  bool hasPosition = starting_.erase(at) > 0 && !hasMoved;
  if (!hasPosition && earlier && (!isCommitting_ || earlier.mapped().committed == committed.offset)) {
    state = earlier.mapped();  // nobody else has read on, and the pipe may still have its records
    hasPosition = true;
  } else if (!hasPosition && committed.offset >= 0) {
    state.progress = PartitionProgress(committed.offset);
    state.epochs.assume(committed.leaderEpoch, committed.offset);
    hasPosition = true;
  }
  if (!hasPosition && reset_ == OffsetReset::error)
    fail(exitFailed,
         "group {} has no committed offset for {}, and auto.offset.reset is error; use -o to choose a start",
         quoteShort(group_), at);
  state.serial = ++serials_;
  bounds.from = state.progress.position();
  fetcher_.add(at, bounds, std::exchange(state.epochs, {}));
  owned_[at] = std::move(state);
  untaken_.erase(at);
  return hasPosition;
}

void Member::giveUp(const std::set<TopicPartition>& revoked) {
  isDone_ = false;
  for (const TopicPartition& at : revoked) {
    untaken_.erase(at);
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
  if (Clock::now() < commitDue_) return;
  if (commitOnce() == Error::none) return commitTrouble_.clear();
  commitTrouble_.note(fmt::format("group {}: commits keep failing: {}", quoteShort(group_), trouble_), failedAfter_);
  commitTrouble_.report(false);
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
