#include "elections/partition_invariants.h"

#include <algorithm>
#include <atomic>

#include "base/check.h"

namespace mq::elections {
namespace {

std::atomic<const InvariantLog*> invariantLog = nullptr;

auto occursIn(const std::vector<NodeId>& nodes) {
  return [&nodes](NodeId node) { return std::ranges::count(nodes, node) > 0; };
}

Failure refuseChange(const metadata::Topic& topic, int32_t index, std::string_view broken) {
  const InvariantLog* log = invariantLog;
  MQ_CHECK(log != nullptr, topic.name, index, broken);
  const Failure refusal = failure(Error::unknownServerError,
                                  "a change of {}-{} is refused, because after it {}. This is a bug; please report it",
                                  topic.name, index, broken);
  (*log)(refusal.message);
  return refusal;
}

}  // namespace

std::string_view brokenInvariantOf(const metadata::Partition& partition) {
  using std::ranges::all_of, std::ranges::any_of;
  if (partition.replicas.size() <= partition.adding.size()) return "no replica is assigned";
  for (const std::vector<NodeId>* nodes : {&partition.replicas, &partition.isr, &partition.eligibleLeaders,
                                           &partition.adding, &partition.removing, &partition.away}) {
    if (!all_of(*nodes, occursIn(partition.replicas))) return "a list names a broker that has no replica";
    if (any_of(*nodes, [&](NodeId node) { return std::ranges::count(*nodes, node) > 1; }))
      return "a list names a broker twice";
  }
  const auto isInSync = occursIn(partition.isr), isEligible = occursIn(partition.eligibleLeaders);
  const std::vector<NodeId>& unverified = partition.unverified.stored();
  if (any_of(partition.adding, occursIn(partition.removing))) return "a replica is both added and removed";
  if (partition.moveGoal != metadata::MoveGoal::none && partition.adding.empty()) return "a goal has no reassignment";
  if (any_of(partition.isr, isEligible)) return "a replica is both in sync and eligible";
  if (!all_of(unverified, [&](NodeId node) { return isInSync(node) || isEligible(node); }))
    return "an unverified replica is no candidate";
  if (partition.leader == kNoNode) return {};

  // So a sole candidate in doubt never leads, nor does one that is back after a crash (replica_trust.h).
  if (!isInSync(partition.leader)) return "the leader is not in sync";
  if (any_of(unverified, isInSync)) return "the ISR of a leader has an unverified replica";
  if (any_of(partition.diverged, isInSync)) return "the ISR of a leader has a diverged replica";
  if (partition.isAway(partition.leader)) return "the leader's disk is away";
  if (!partition.absentDirectories.empty()) return "an absent directory counts although a replica leads";
  return {};
}

std::string_view brokenInvariantOf(const metadata::Hidden& hidden) {
  if (hidden.removedBelow > hidden.removeBelow) return "records are removed that nothing has ordered removed";
  if (hidden.removeBelow > hidden.start) return "visible records are to be removed";
  for (size_t step = 0; step < hidden.steps.size(); ++step) {
    if (hidden.steps[step].from >= hidden.endOf(step)) return "a step of the start does not move it";
    if (hidden.steps[step].first > hidden.steps[step].last) return "a step of the start ends before it begins";
  }
  return {};
}

Result<void> checkChange(const metadata::Topic& topic, int32_t index, const metadata::Partition& next) {
  const std::string_view broken = brokenInvariantOf(next);
  if (broken.empty() || !brokenInvariantOf(*topic.partition(index)).empty()) return {};
  return refuseChange(topic, index, broken);
}

Result<void> checkChange(const metadata::Image& image, const TopicIdPartition& id, const metadata::Hidden& next) {
  const std::string_view broken = brokenInvariantOf(next);
  const metadata::HiddenRef present = image.hidden(id);
  if (broken.empty() || (present && !brokenInvariantOf(*present).empty())) return {};
  return refuseChange(*image.topic(id.topic), id.partition, broken);
}

void logBrokenInvariants(const InvariantLog* log) { invariantLog = log; }

}  // namespace mq::elections
