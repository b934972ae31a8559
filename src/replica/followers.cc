#include "replica/followers.h"

#include <algorithm>

#include "base/check.h"

namespace mq::replica {
namespace {

// The controller may refuse the replica, and producers must not wait for it all the time.
constexpr Duration kAwaitedEvery = 10s;

}  // namespace

void Followers::begin(const std::vector<NodeId>& replicas, const std::vector<NodeId>& isr, int32_t partitionEpoch,
                      Offset end, Instant now) {
  others_.clear();
  end_ = end;
  partitionEpoch_ = -1;
  setReplicas(replicas, now);
  isr_.clear();
  commit(replicas, isr, partitionEpoch, now);
}

void Followers::commit(const std::vector<NodeId>& replicas, const std::vector<NodeId>& isr, int32_t partitionEpoch,
                       Instant now) {
  if (replicas != replicas_) setReplicas(replicas, now);
  for (NodeId node : isr) {  // who comes in may have been behind for long
    if (auto found = others_.find(node); found != others_.end() && !isInSync(node)) found->second.caughtUp = now;
  }
  for (auto& [node, other] : others_)  // who leaves has withdrawn, or lags
    if (isInSync(node)) other.isAwaited = other.isCaughtUp = false;
  isr_ = isr;
  if (partitionEpoch <= partitionEpoch_) return;
  partitionEpoch_ = partitionEpoch;
  inFlight_ = false;
  proposed_.clear();
  maybe_.clear();
}

void Followers::setReplicas(const std::vector<NodeId>& replicas, Instant now) {
  replicas_ = replicas;
  std::erase_if(others_, [&](const auto& entry) { return std::ranges::find(replicas, entry.first) == replicas.end(); });
  for (NodeId node : replicas) {
    if (node != self_) others_.try_emplace(node, Other{.goneAt = now, .caughtUp = now, .nextEnd = end_, .nextAt = now});
  }
}

bool Followers::isInSync(NodeId node) const { return std::ranges::find(isr_, node) != isr_.end(); }

bool Followers::mayCommit(size_t minInSync) const { return isr_.size() >= minInSync && eligible_.empty(); }

bool Followers::hasEligibleToDrop(size_t minInSync) const { return isr_.size() >= minInSync && !mayCommit(minInSync); }

bool Followers::counts(NodeId node) const {
  return isInSync(node) || std::ranges::count(proposed_, node) > 0 || maybe_.contains(node);
}

bool Followers::isCaughtUp(NodeId node) const {
  const auto found = others_.find(node);
  return found != others_.end() && found->second.isCaughtUp;
}

bool Followers::wasConnectedSince(NodeId node, Instant time) const {
  const auto found = others_.find(node);
  return found != others_.end() && (found->second.isLive || found->second.goneAt >= time);
}

bool Followers::serves(NodeId node, Offset from) const {
  auto found = others_.find(node);
  return found != others_.end() && found->second.isLive && found->second.start <= from &&
         from <= found->second.position;
}

bool Followers::placed(const FollowerId& who, Offset position, OffsetRange durable, Instant now) {
  auto found = others_.find(who.node);
  if (found == others_.end() || who.session < found->second.session) return false;
  Other& other = found->second;
  other.session = who.session;
  other.incarnation = who.incarnation;
  other.isLive = true;
  other.position = position;
  other.durable = std::min(durable.end, position);
  other.start = durable.first;
  noteProgress(other, now);
  return true;
}

bool Followers::reported(const FollowerId& who, OffsetRange durable, Instant now) {
  auto found = others_.find(who.node);
  if (found == others_.end() || who.session != found->second.session || !found->second.isLive) return false;
  Other& other = found->second;
  other.durable = std::max(other.durable, std::min(durable.end, other.position));
  other.start = std::max(other.start, durable.first);
  noteProgress(other, now);
  return true;
}

void Followers::noteProgress(Other& other, Instant now) {
  MQ_CHECK(other.isLive && other.durable <= other.position, other.durable, other.position);
  if (other.durable >= end_) {
    other.caughtUp = other.nextAt = now;
    other.nextEnd = end_;
  } else if (other.durable >= other.nextEnd) {
    other.caughtUp = std::max(other.caughtUp, other.nextAt);
    other.hasKeptUp = true;
    other.nextEnd = end_;
    other.nextAt = now;
  }
}

void Followers::gone(const FollowerId& who, Instant now) {
  auto found = others_.find(who.node);
  if (found == others_.end() || who.session != found->second.session) return;
  if (isCurrent(found->second)) found->second.caughtUp = now;
  found->second.isLive = false;
  found->second.goneAt = now;
  found->second.isRecalled = found->second.isCaughtUp = false;
}

void Followers::grown(Offset end, Instant now) {
  for (auto& [node, other] : others_) {
    if (!isCurrent(other)) continue;
    other.caughtUp = other.nextAt = now;
    other.nextEnd = end;
  }
  end_ = end;
}

template <class Look>
void Followers::forThoseThatCount(Look look) const {
  auto count = [&](NodeId node) {
    if (node == self_) return;
    auto found = others_.find(node);
    look(found == others_.end() ? Other() : found->second);
  };
  for (NodeId node : isr_) count(node);
  for (NodeId node : proposed_) count(node);
  for (NodeId node : maybe_) count(node);
}

Offset Followers::durableEnd(Offset own) const {
  Offset least = own;
  forThoseThatCount([&](const Other& other) { least = std::min(least, other.durable); });
  for (const auto& [node, other] : others_)
    if (other.isAwaited && other.isCaughtUp) least = std::min(least, other.durable);
  return least;
}

NodeId Followers::slowest() const {
  NodeId found = kNoNode;
  for (const auto& [node, other] : others_)
    if (counts(node) && (found == kNoNode || other.durable < others_.at(found).durable)) found = node;
  return found;
}

void Followers::setCompacted(NodeId node, Offset end) {
  if (auto found = others_.find(node); found != others_.end()) found->second.compacted = end;
}

Offset Followers::compactedEnd(Offset own) const {
  for (const auto& [node, other] : others_) own = std::min(own, other.compacted);
  return own;
}

void Followers::setHiddenVersion(NodeId node, int64_t version) {
  if (auto found = others_.find(node); found != others_.end()) found->second.hiddenVersion = version;
}

void Followers::setRecalled(NodeId node, bool is) {
  if (auto found = others_.find(node); found != others_.end()) found->second.isRecalled = is;
}

std::vector<NodeId> Followers::notRecalled() const {
  std::vector<NodeId> nodes;
  for (const auto& [node, other] : others_)
    if (!other.isRecalled) nodes.push_back(node);
  return nodes;
}

Offset Followers::startOf(NodeId node) const {
  const auto found = others_.find(node);
  return found == others_.end() ? Offset(-1) : found->second.start;
}

Offset Followers::durableOf(NodeId node) const {
  const auto found = others_.find(node);
  return found == others_.end() ? Offset(-1) : found->second.durable;
}

bool Followers::beginAt(Offset start, int64_t hiddenVersion) const {
  bool all = true;
  forThoseThatCount(
      [&](const Other& other) { all = all && other.start >= start && other.hiddenVersion >= hiddenVersion; });
  return all;
}

bool Followers::someoneMayEnter(OffsetRange log) const {
  return std::ranges::any_of(others_, [&](const auto& entry) { return enters(entry.first, entry.second, log); });
}

bool Followers::beginsAwaiting(NodeId node, Offset highWatermark, Instant now) {
  Other& other = others_.at(node);
  if (other.durable >= highWatermark || !other.isCaughtUp || !other.hasKeptUp || now - other.caughtUp > kAwaitedFor ||
      counts(node) || (other.awaitedAt && now - *other.awaitedAt < kAwaitedEvery))
    return false;
  other.isAwaited = true;
  other.awaitedAt = now;
  return true;
}

void Followers::stopAwaiting(Instant now) {
  for (auto& [node, other] : others_) other.isAwaited = other.isAwaited && now - *other.awaitedAt < kAwaitedFor;
}

bool Followers::someoneLags() const {
  return std::ranges::any_of(isr_, [&](NodeId node) {
    auto found = others_.find(node);
    return node != self_ && (found == others_.end() || !isCurrent(found->second));
  });
}

bool Followers::isProposedAndLags(NodeId node, Instant now, Duration lagMax) const {
  return counts(node) && lags(others_.at(node), now, lagMax);
}

void Followers::propose(const std::vector<NodeId>& isr, Instant now) {
  MQ_CHECK(!inFlight_, partitionEpoch_);  // a second proposal would hide the members of the first
  for (auto& [node, other] : others_)     // a new member gets as much time as one of the ISR
    if (!counts(node) && std::ranges::count(isr, node) > 0) other.caughtUp = now;
  inFlight_ = true;
  proposed_ = isr;
}

void Followers::answered(int32_t partitionEpoch, Outcome outcome) {
  if (!inFlight_ || partitionEpoch != partitionEpoch_) return;  // it was settled by the metadata
  inFlight_ = false;
  if (outcome != Outcome::refused) maybe_.insert(proposed_.begin(), proposed_.end());
  proposed_.clear();
}

std::vector<Followers::Row> Followers::rows() const {
  std::vector<Row> rows;
  for (const auto& [node, other] : others_) {
    rows.push_back({node, other.position, other.durable, isInSync(node), other.isLive,
                    isCurrent(other) ? std::nullopt : std::optional(other.caughtUp)});
  }
  return rows;
}

}  // namespace mq::replica
