#include "elections/leaderless.h"

#include <fmt/ranges.h>

#include "elections/safety_settings.h"
#include "elections/unsynced_brokers.h"

namespace mq::elections {
namespace {

using metadata::Partition;
using Case = NextElection::Case;

std::vector<NodeId> thoseThat(std::vector<NodeId> nodes, const auto& isMeant) {
  std::erase_if(nodes, std::not_fn(isMeant));
  return nodes;
}

auto isNotIn(const std::vector<NodeId>& nodes) {
  return [&nodes](NodeId node) { return std::ranges::count(nodes, node) == 0; };
}

auto isOlderCopyIn(const Partition& partition) {
  return [&partition](NodeId node) { return partition.unverified.trustOf(node) == metadata::Trust::olderCopy; };
}

// A replica that a move adds may never have been in sync, so an older copy waits for it only without others.
std::vector<NodeId> worthAwaiting(const Partition& partition, const std::vector<NodeId>& nodes) {
  const std::vector<NodeId> assigned = thoseThat(nodes, isNotIn(partition.adding));
  return assigned.empty() ? nodes : assigned;
}

// One log of `others` is enough. The new directory of a broker whose better one is absent proves nothing.
NextElection afterOneOf(Case kind, const std::vector<NodeId>& others, const Partition& partition,
                        const KnownLogs& logOf) {
  const KnownLog needed = missesBetterDirectory(partition) ? KnownLog::written : KnownLog::damaged;
  const auto isEnough = [&](NodeId node) { return logOf(node) >= needed; };
  return {kind, std::ranges::any_of(others, isEnough) ? std::vector<NodeId>() : others};
}

// Only the active controller has the reports. A partition that still waits has probably heard from its live candidates,
// and from no other replica. If it has an older copy, its other live candidates are damaged, or one of them would lead.
// `started` is a broker that the operator may start.
NextElection probableElection(const metadata::Image& image, const Partition& partition, bool isSynced,
                              NodeId started = kNoNode) {
  const std::vector<NodeId> candidates = candidatesOf(partition);
  const auto isOlder = isOlderCopyIn(partition);
  return nextElection(partition, isSynced, [&](NodeId node) {
    if (node == started) return KnownLog::written;
    if (isNotIn(candidates)(node) || partition.isAway(node) || mayLead(image, node) == MayLead::no)
      return KnownLog::unknown;
    return std::ranges::any_of(candidates, isOlder) && !isOlder(node) ? KnownLog::damaged : KnownLog::written;
  });
}

}  // namespace

NextElection nextElection(const Partition& partition, bool isSynced, const KnownLogs& logOf) {
  const std::vector<NodeId> candidates = candidatesOf(partition);
  const auto unknown = thoseThat(candidates, [&](NodeId node) { return logOf(node) == KnownLog::unknown; });
  const auto readable = thoseThat(candidates, [&](NodeId node) { return logOf(node) > KnownLog::damaged; });
  const auto others = thoseThat(partition.replicas, isNotIn(candidates));
  const bool areAllOlder = std::ranges::all_of(readable, isOlderCopyIn(partition));
  // With fsync at most one of two logs is stale, unless both are known to be.
  const bool areTwoEnough = isSynced && readable.size() >= 2 && !areAllOlder;

  if (candidates.empty()) return {Case::noCandidate};
  if (!unknown.empty() && !areTwoEnough) return {Case::tooFewLogs, unknown};
  if (readable.empty()) return {Case::allDamaged};
  if (isSoleCandidateInDoubt(partition))
    return afterOneOf(Case::soleInDoubt, areAllOlder ? worthAwaiting(partition, others) : others, partition, logOf);
  // A replica that left the ISR earlier may be newer. A diverged one may have what an unclean election has given up.
  if (areAllOlder && !others.empty())
    return afterOneOf(Case::onlyOlderCopies, worthAwaiting(partition, thoseThat(others, isNotIn(partition.diverged))),
                      partition, logOf);
  return {Case::bestCandidate};
}

// Every node of a cluster has recorded its default, so the image knows what the controller enforces.
bool WhyLeaderless::isSynced(const metadata::Topic& topic, const Partition& partition) {
  const auto [known, isNew] = hasFsync_.try_emplace(topic.id);
  if (isNew)
    known->second =
        config::resolveTopic(enforcedTopicDefaults({}, image_), *image_.topicConfigs(topic.name)).durability ==
        config::Durability::fsync;
  return known->second && !isUnsynced(image_, topic.id, partition);
}

std::string WhyLeaderless::operator()(const metadata::Topic& topic, const Partition& partition) {
  // This lists every log that can help. With fsync, the end of this function looks whether fewer are enough.
  const auto [kind, awaited] = probableElection(image_, partition, false);
  const auto away = thoseThat(awaited, [&](NodeId node) { return partition.isAway(node); });
  const auto down =
      thoseThat(awaited, [&](NodeId node) { return !partition.isAway(node) && mayLead(image_, node) == MayLead::no; });
  if (!away.empty())
    return fmt::format(
        "its replica on broker {} is on a disk that has failed or is missing; {}repair the disk and restart "
        "its broker, or give that copy up (mq help disk forget)",
        fmt::join(away, " and "), down.empty() ? "" : fmt::format("start broker {}, or ", fmt::join(down, " or ")));
  if ((kind == Case::noCandidate && !partition.absentDirectories.empty()) ||
      (kind == Case::soleInDoubt && missesBetterDirectory(partition)))
    return "the broker that held all committed records has started with another data directory; start it with the "
           "former one. If that is lost or its journal was damaged, an unclean election accepts the loss (mq help "
           "leader elect)";
  if (kind == Case::noCandidate)
    return "no replica is known to hold all committed records; an unclean election accepts the loss (mq help leader "
           "elect)";
  if (awaited.empty()) return "the logs of its replicas are being compared";
  if (kind == Case::soleInDoubt)
    return fmt::format(
        "its only in-sync replica may hold an older copy, and waits for the log of broker {}; start that broker if it "
        "is down, or run an unclean election (mq help leader elect)",
        fmt::join(awaited, " or "));
  if (kind == Case::onlyOlderCopies)
    return fmt::format(
        "its in-sync replicas may hold older copies, and wait for the log of broker {}; start that broker with its "
        "data, or run an unclean election (mq help leader elect)",
        fmt::join(awaited, " or "));
  if (awaited == candidatesOf(partition))
    return fmt::format("every replica that holds all committed records is down; start broker {}",
                       fmt::join(awaited, " or "));
  if (isSynced(topic, partition)) {
    const auto isEnough = [&](NodeId node) { return probableElection(image_, partition, true, node).awaited.empty(); };
    if (isEnough(kNoNode))
      return fmt::format("the logs of its replicas are being compared; if one is damaged, start broker {}",
                         fmt::join(awaited, " or "));
    if (const std::vector<NodeId> enough = thoseThat(awaited, isEnough); !enough.empty())
      return fmt::format(
          "its live replicas have restarted and may hold an older copy; start broker {} so that the logs can be "
          "compared",
          fmt::join(enough, " or "));
  }
  return fmt::format(
      "its live replicas have restarted and may hold an older copy; start broker {} so that the logs can be "
      "compared, or accept the risk of an unclean election (mq help leader elect)",
      fmt::join(awaited, ", "));
}

}  // namespace mq::elections
