#include "planner/linked_topic_change.h"

#include <algorithm>
#include <set>

#include "metadata/link_records.h"

namespace mq::planner {

using metadata::LinkedState;
using metadata::StopReason;

LinkedTopicChange::LinkedTopicChange(const metadata::Image& image, const config::TopicSettings& defaults,
                                     const AlterLinkRequest& request, const AlterLinkRequest::Topic& asked)
    : image_(image),
      defaults_(defaults),
      request_(request),
      asked_(asked),
      topic_(image.topic(asked.name)),
      before_(image.links().topic(topic_->id)),
      next_(before_ ? *before_ : metadata::LinkedTopic{.link = request.link.name, .sourceId = asked.sourceId}) {}

Result<std::vector<metadata::Record>> LinkedTopicChange::decide() && {
  if (Result<void> changed = change(); !changed) return changed.failure();
  if (!before_ || next_ != *before_) records_.push_back(metadata::recordOf(topic_->id, next_));
  for (const auto& [index, partition] : partitions_)
    records_.emplace_back(metadata::PartitionsRecord{topic_->id, index, {metadata::recordOf(partition)}, {}});
  return std::move(records_);
}

Result<void> LinkedTopicChange::change() {
  using Kind = AlterLinkRequest::Kind;
  if (request_.kind == Kind::addTopics) return addPartitions();
  if (request_.kind == Kind::follow) return follow();
  if (before_ && request_.kind == Kind::detach && next_.state == LinkedState::detached) return {};
  if (!before_ || next_.link != request_.link.name)
    return failure(Error::invalidRequest, "the topic {} is not part of the link {}", asked_.name, request_.link.name);
  for (const auto& partition : asked_.partitions) {
    if (next_.partition(partition.index) == nullptr)
      return failure(Error::unknownTopicOrPartition, "{}-{} is not linked", asked_.name, partition.index);
  }
  switch (request_.kind) {
    case Kind::pause:
      if (next_.state == LinkedState::following) next_.reason = StopReason::paused;
      return move(LinkedState::following, LinkedState::stopped);
    case Kind::resume: return resume();
    case Kind::rewind: return rewind();
    case Kind::copyAnew: return copyAnew();
    case Kind::promote: return promote();
    case Kind::beginReturn:
      next_.partitions.resize(topic_->partitions.size(), {.promotedEnd = Offset(0)});
      return move(LinkedState::promoted, LinkedState::returning);
    case Kind::finishReturn: return move(LinkedState::returning, LinkedState::returned);
    case Kind::remove:
    case Kind::detach: return detach();
    case Kind::setFence:
      if (next_.isTakenOver() && asked_.fence != next_.fence) return wrongState("following");
      next_.fence = asked_.fence;
      return {};
    case Kind::setVerified:
      for (const auto& partition : asked_.partitions)
        if (!isStale(partition)) linked(partition.index).verifiedEnd = partition.offset;
      return {};
    case Kind::truncated:
      for (const auto& partition : asked_.partitions) takeFromReplica(partition);
      return {};
    default: break;
  }
  for (const auto& partition : asked_.partitions)
    if (Result<void> taken = takeFromLeader(partition); !taken) return taken;
  return {};
}

// --- operators and the copying of topics

// The topic has these partitions already.
Result<void> LinkedTopicChange::addPartitions() {
  const auto known = std::ssize(next_.partitions);
  if (known == topic_->partitionCount()) return {};
  if (Result<void> named = checkNamesAllPartitions(); !named) return named;
  next_.partitions.resize(topic_->partitions.size());
  for (const auto& partition : asked_.partitions) {
    if (partition.index < known) continue;
    if (Result<void> raised = raiseAbove(partition.index, partition.sourceEpoch); !raised) return raised;
  }
  return {};
}

Result<void> LinkedTopicChange::follow() {
  if (before_ && before_->isCopy()) return addPartitions();
  if (Result<void> named = checkNamesAllPartitions(); !named) return named;
  next_ = {.link = request_.link.name, .sourceId = asked_.sourceId, .partitions = next_.partitions};
  next_.partitions.resize(topic_->partitions.size());
  for (const auto& partition : asked_.partitions) {
    linked(partition.index) = {.truncations = linked(partition.index).truncations};
    countAsComplete(partition.index);  // the return has checked the tombstones
    beginEpoch(partition.index);
    Result<void> done = raiseAbove(partition.index, partition.sourceEpoch);
    if (done && partition.offset >= Offset(0)) done = truncate(partition.index, partition.offset, true);
    if (!done) return done;
  }
  return {};
}

Result<void> LinkedTopicChange::resume() {
  if (!next_.isCopy()) return move(LinkedState::returning, LinkedState::promoted);
  if (next_.reason == StopReason::missingOffsets) next_.acceptsGaps = true;
  const bool keepsCompacted = next_.reason == StopReason::policyChanged && !settings().cleanup.compacts;
  for (int32_t index = 0; index < std::ssize(next_.partitions); ++index) {
    // The operator accepts that records may be missing.
    if (linked(index).reason == StopReason::tooFarBehind || keepsCompacted) countAsComplete(index);
  }
  enter(LinkedState::following);
  return {};
}

Result<void> LinkedTopicChange::rewind() {
  if (next_.state == LinkedState::following) return {};
  if (std::ranges::count(next_.partitions, StopReason::diverged, &metadata::LinkedPartition::reason) == 0)
    return wrongState("stopped because it has diverged");
  for (int32_t index = 0; index < std::ssize(next_.partitions); ++index) {
    if (linked(index).reason != StopReason::diverged) continue;
    linked(index).rewoundEnd = linked(index).stopOffsets.first;
    if (Result<void> done = truncate(index, std::max(linked(index).stopOffsets.first, Offset(0)), true); !done)
      return done;
  }
  enter(LinkedState::following);
  return {};
}

Result<void> LinkedTopicChange::copyAnew() {
  if (!next_.isCopy()) return wrongState("following or stopped");
  const StopReason why = next_.reason;
  if (why == StopReason::topicRecreated || why == StopReason::topicDeleted || why == StopReason::otherCluster) {
    return failure(Error::invalidRequest,
                   "the source no longer has the topic that {} is a copy of. To give the copy up, delete it",
                   asked_.name);
  }
  const bool isAll = why == StopReason::none || why == StopReason::paused || why == StopReason::policyChanged;
  for (int32_t index = 0; index < std::ssize(next_.partitions); ++index) {
    const StopReason reason = linked(index).reason;
    if (!isAll && reason == StopReason::none) continue;
    const bool isObsolete = reason == StopReason::gap || reason == StopReason::tooFarBehind;
    if (Result<void> done = truncate(index, Offset(0), !isObsolete); !done) return done;
  }
  enter(LinkedState::following);
  return {};
}

Result<void> LinkedTopicChange::promote() {
  if (next_.state == LinkedState::promoted) return {};
  const bool hasFault = next_.reason != StopReason::none && next_.reason != StopReason::paused;
  if (!next_.isCopy() || (hasFault && !request_.isForced)) return wrongState("following");
  if (asked_.fence != next_.fence)
    return failure(Error::leaderNotAvailable, "the fence of {} has changed; try again", asked_.name);
  if (Result<void> named = checkNamesAllPartitions(); !named) return named;
  const int64_t deleteRetentionMs = settings().deleteRetentionMs;
  for (const auto& asked : asked_.partitions) {
    const metadata::Partition& partition = *topic_->partition(asked.index);
    const bool isTruncating = std::ranges::any_of(linked(asked.index).truncations, [&](const auto& truncation) {
      return std::ranges::count(partition.isr, truncation.node) > 0;
    });
    if (isTruncating || isStale(asked) || asked.offset < Offset(0))
      return failure(Error::leaderNotAvailable, "the end of {}-{} is not known yet; try again", asked_.name,
                     asked.index);
    linked(asked.index).promotedEnd = asked.offset;
    linked(asked.index).deleteRetentionMs = deleteRetentionMs;
  }
  next_.wasForced = request_.isForced;
  next_.promotedAt = request_.time;
  enter(LinkedState::promoted);
  return {};
}

Result<void> LinkedTopicChange::detach() {
  const bool isFenced = next_.isCopy() && next_.fence != metadata::SourceFence::none;
  if (!request_.isForced && (isFenced || next_.state == LinkedState::returning)) {
    return failure(Error::invalidRequest, "the {} of {} has not finished. Return the topic first",
                   isFenced ? "promotion" : "return", asked_.name);
  }
  next_.link.clear();
  enter(LinkedState::detached);
  return {};
}

Result<void> LinkedTopicChange::move(LinkedState from, LinkedState to) {
  if (next_.state != from && next_.state != to) return wrongState(metadata::toString(from));
  enter(to);
  return {};
}

// --- replicas

Result<void> LinkedTopicChange::takeFromLeader(const AlterLinkRequest::Partition& asked) {
  using Kind = AlterLinkRequest::Kind;
  if (!next_.isCopy() || isStale(asked)) return {};
  if (request_.kind == Kind::raiseEpoch) return raiseAbove(asked.index, asked.sourceEpoch);
  if (request_.kind == Kind::restart) return truncate(asked.index, Offset(0), false);
  if (request_.kind == Kind::setComplete) {
    linked(asked.index).completeUpTo = asked.time;
    linked(asked.index).deleteRetentionMs = settings().deleteRetentionMs;
    return {};
  }
  linked(asked.index).reason = asked_.reason;
  linked(asked.index).stopOffsets = {asked.offset, asked.end};
  if (next_.state == LinkedState::stopped) return {};
  next_.reason = asked_.reason;
  next_.detail = asked_.detail;
  next_.acceptsGaps |= asked_.reason == StopReason::policyChanged;  // the source may have compacted too
  enter(LinkedState::stopped);
  return {};
}

// The new partition epoch makes the replica look at its assignment again.
void LinkedTopicChange::takeFromReplica(const AlterLinkRequest::Partition& asked) {
  auto isDone = [&](const metadata::Truncation& truncation) {
    return truncation.node == request_.broker && truncation.leaderEpoch == asked.leaderEpoch;
  };
  if (std::erase_if(linked(asked.index).truncations, isDone) > 0) edit(asked.index);
}

// --- steps

void LinkedTopicChange::enter(LinkedState state) {
  const bool wasCopy = next_.isCopy();
  if (std::exchange(next_.state, state) == state) return;
  for (int32_t index = 0; index < topic_->partitionCount(); ++index) {
    const LeaderEpoch epoch = beginEpoch(index);
    if (wasCopy && !next_.isCopy()) linked(index).firstOwnEpoch = epoch;
  }
  if (state == LinkedState::stopped) return;
  next_.reason = StopReason::none;
  next_.detail.clear();
  for (metadata::LinkedPartition& partition : next_.partitions) {
    partition.reason = StopReason::none;
    partition.stopOffsets = {Offset(-1), Offset(-1)};
  }
}

void LinkedTopicChange::countAsComplete(int32_t index) {
  const config::TopicSettings now = settings();
  linked(index).completeUpTo = now.cleanup.compacts ? request_.time : kNoTimestamp;
  if (now.cleanup.compacts) linked(index).deleteRetentionMs = now.deleteRetentionMs;
}

Result<void> LinkedTopicChange::truncate(int32_t index, Offset end, bool setsAside) {
  const TopicIdPartition id{topic_->id, index};
  // The records after `end` may have superseded earlier ones, which only the source still has.
  if (settings().cleanup.compacts) end = Offset(0);
  if (const metadata::TierHead& head = *image_.tierHead(id); end < std::max(head.start, head.end)) {
    if (setsAside && !head.isEmpty()) {
      return failure(
          Error::invalidRequest,
          "the offsets [{}, {}) of {}-{} are in tiered storage, where they cannot be set aside. Recall them first",
          std::max(end, head.start), head.end, asked_.name, index);
    }
    records_.push_back(metadata::recordOf(id, {.sequence = head.sequence + 1, .manifest = {}}));
  }
  metadata::LinkedPartition& partition = linked(index);
  if (end == Offset(0)) partition.completeUpTo = kNoTimestamp;
  partition.verifiedEnd = std::min(partition.verifiedEnd, end);
  const LeaderEpoch epoch = beginEpoch(index);
  for (const NodeId node : topic_->partition(index)->replicas) {
    const auto earlier = std::ranges::find(partition.truncations, node, &metadata::Truncation::node);
    if (earlier == partition.truncations.end())
      partition.truncations.push_back({node, end, epoch, setsAside});
    else
      *earlier = {node, std::min(end, earlier->end), epoch, setsAside || earlier->setsAside};
  }
  return {};
}

Result<void> LinkedTopicChange::raiseAbove(int32_t index, LeaderEpoch sourceEpoch) {
  constexpr LeaderEpoch kSourceEpochMax{INT32_MAX / 4 * 3};  // leaves room for elections and quorum recoveries
  if (sourceEpoch > kSourceEpochMax)
    return failure(Error::invalidRequest, "the leader epoch {} of {}-{} is too high", sourceEpoch, asked_.name, index);
  const LeaderEpoch wanted = std::max(sourceEpoch, LeaderEpoch(0)) + metadata::kLinkEpochLead;
  if (wanted > topic_->partition(index)->leaderEpoch) edit(index).leaderEpoch = wanted;
  return {};
}

LeaderEpoch LinkedTopicChange::beginEpoch(int32_t index) {
  metadata::Partition& partition = edit(index);
  partition.leaderEpoch = std::max(partition.leaderEpoch, topic_->partition(index)->leaderEpoch + 1);
  return partition.leaderEpoch;
}

metadata::Partition& LinkedTopicChange::edit(int32_t index) {
  const auto [entry, isNew] = partitions_.try_emplace(index, *topic_->partition(index));
  if (isNew) ++entry->second.partitionEpoch;
  return entry->second;
}

config::TopicSettings LinkedTopicChange::settings() const {
  return config::resolveTopic(defaults_, *image_.topicConfigs(topic_->name));
}

bool LinkedTopicChange::isStale(const AlterLinkRequest::Partition& asked) const {
  return asked.leaderEpoch != kNoLeaderEpoch && asked.leaderEpoch != topic_->partition(asked.index)->leaderEpoch;
}

Result<void> LinkedTopicChange::checkNamesAllPartitions() const {
  std::set<int32_t> named;
  for (const auto& partition : asked_.partitions)
    if (topic_->partition(partition.index) != nullptr) named.insert(partition.index);
  if (named.size() == topic_->partitions.size() && named.size() == asked_.partitions.size()) return {};
  return failure(Error::invalidPartitions, "the request must name each of the {} partitions of {} once",
                 topic_->partitionCount(), asked_.name);
}

Failure LinkedTopicChange::wrongState(std::string_view needed) const {
  const std::string why =
      next_.reason == StopReason::none ? "" : fmt::format(" ({})", metadata::toString(next_.reason));
  return failure(Error::invalidRequest, "the topic {} is {}{}, and must be {}", asked_.name,
                 metadata::toString(next_.state), why, needed);
}

}  // namespace mq::planner
