// Why the offsets of a group stand still although it has consumers.
#include "monitor/rules/clients.h"
#include "monitor/rules/group_backlog.h"

namespace mq::monitor {
namespace {

void explainBlocked(const Backlog& backlog, std::vector<Finding>& into) {
  if (backlog.blocked.empty()) return;
  LaggingList stalled = backlog.blocked;
  std::erase_if(stalled,
                [&](const Lagging& one) { return !backlog.group.stalledTransactions.contains(*one.partition); });
  const LaggingList& shown = stalled.empty() ? backlog.blocked : stalled;
  std::vector<std::string> evidence;
  addPartitions(shown, evidence);
  into.push_back(
      {.cause = "blocked-by-transaction",
       .severity = stalled.empty() ? Severity::info : Severity::problem,
       .summary = fmt::format("Group {} has reached the last stable offset of {}, where a transaction is open.",
                              backlog.group.name(), partitionName(*shown.front().partition)),
       .evidence = std::move(evidence),
       .next = partitionCommand(*shown.front().partition)});
}

// Several members read each partition, so none of them can be blamed.
void explainStalledShares(const Backlog& backlog, std::vector<Finding>& into) {
  LaggingList stalled = backlog.lagging;
  std::erase_if(stalled, [&](const Lagging& one) { return one.stalledMs < backlog.patienceMsOf(one.owner); });
  if (stalled.empty()) return;
  into.push_back(
      {.cause = "commits-overdue",
       .summary = fmt::format("Group {} has not acknowledged the oldest record of {} for {}.", backlog.group.name(),
                              partitionName(*stalled.front().partition), spanText(stalled.front().stalledMs)),
       .evidence = backlog.evidenceFor(stalled),
       .next = "mq share locks " + operandWords({backlog.status.id})});
}

void explainUnassigned(const Backlog& backlog, const LaggingList& partitions, std::vector<Finding>& into) {
  Finding finding{.cause = "partitions-unassigned",
                  .summary = fmt::format("No member of group {} reads {} where records wait.", backlog.group.name(),
                                         counted(partitions.size(), "partition")),
                  .evidence = backlog.evidenceFor(partitions),
                  .next = backlog.group.command("mq group describe")};
  std::set<std::string> topics;
  for (const auto& member : backlog.status.members) topics.insert(member.subscribed.begin(), member.subscribed.end());
  if (!topics.empty() && !topics.contains(partitions.front().partition->topic))
    finding.summary += fmt::format(" Its members subscribe to other topics: {}.", someNames(topics));
  std::map<std::string, std::vector<int32_t>> added;  // also the empty ones, which may get records meanwhile
  for (const auto& [partition, lag] : backlog.group.view.lags())
    if (!lag.committed && backlog.isPassedOver(partition)) added[partition.topic].push_back(partition.partition);
  if (!added.empty()) {
    finding.evidence.emplace_back(
        "Consumers notice an added partition when they refresh their metadata, by default within 5 minutes.");
    finding.evidence.emplace_back(
        "With auto.offset.reset=latest they then skip its records. To prevent that, stop the consumers, move "
        "these partitions to their start, and start them again.");
    finding.next = backlog.seekToStart(added);
    finding.basis = {"partitions-added"};
  }
  into.push_back(std::move(finding));
}

std::string heartbeatText(const MemberStatus& member) {
  if (member.silentFor / 1ms < kPatienceMinMs)
    return fmt::format("Its last heartbeat came {} ago.", spanText(member.silentFor));
  return fmt::format("It has sent no heartbeat for {}. Its session ends in {}.", spanText(member.silentFor),
                     spanText(member.sessionTimeout - member.silentFor));
}

Finding stallFinding(const Backlog& backlog, const LaggingList& partitions) {
  const MemberStatus& member = *partitions.front().owner;
  const Reader& reader = backlog.readers.at(&member);
  Finding finding{
      .cause = "commits-overdue",
      .summary = fmt::format("In group {}, member {} has {} no progress on {} for {}, although records wait.",
                             backlog.group.name(), shortNameOf(member), reader.isFetching ? "committed" : "made",
                             counted(partitions.size(), "partition"), spanText(partitions.front().stalledMs)),
      .evidence = backlog.evidenceFor(partitions),
      .next = backlog.group.command("mq group describe")};
  std::vector<std::string>& evidence = finding.evidence;
  evidence.insert(evidence.begin(), heartbeatText(member));
  if (reader.isFetching) {
    if (reader.commitIntervalMs)
      evidence.push_back(fmt::format("It used to commit at least every {}.", spanText(*reader.commitIntervalMs)));
    evidence.emplace_back(backlog.group.activity.isComplete
                              ? "Its client id still fetches."
                              : "Whether it fetches is unknown, because a broker did not answer.");
    return finding;
  }
  finding.cause = "consumer-hung";
  evidence.insert(evidence.begin() + 1, "It does not fetch.");
  if (partitions.front().stalledMs >= member.rebalanceTimeout / 1ms)
    finding.next = kickCommand(backlog.group, member);
  else if (member.silentFor / 1ms < kPatienceMinMs)
    evidence.push_back(fmt::format("Its max.poll.interval.ms allows {}.", spanText(member.rebalanceTimeout)));
  return finding;
}

void explainStalled(const Backlog& backlog, std::vector<Finding>& into) {
  LaggingList unowned;
  std::map<std::string, LaggingList> byMember;
  // A member that works through the backlog of one partition may leave its other partitions waiting. It is slow.
  std::set<const MemberStatus*> busy;
  for (const Lagging& one : backlog.lagging)
    if (one.movedAgoMs < backlog.patienceMsOf(one.owner) && one.waitingMs >= backlog.patienceMsOf(one.owner))
      busy.insert(one.owner);
  for (const Lagging& one : backlog.lagging) {
    if (one.stalledMs < backlog.patienceMsOf(one.owner)) continue;
    // A member without any commit, and one that has not reached this partition yet, have other findings.
    const bool isLeftOut = one.owner == nullptr && !backlog.status.members.empty();
    if (!one.lag->committed && !isLeftOut &&
        backlog.readers.at(one.owner).movedAgoMs.value_or(0) < backlog.patienceMsOf(one.owner))
      continue;
    if (one.owner == nullptr)
      unowned.push_back(one);
    else if (!busy.contains(one.owner))
      byMember[one.owner->id].push_back(one);
  }
  for (const auto& [id, partitions] : byMember | std::views::take(kLaggingShown))
    into.push_back(stallFinding(backlog, partitions));
  // During a rebalance, a partition may be on its way to a member.
  if (!backlog.status.isSettled()) return;
  if (!unowned.empty()) explainUnassigned(backlog, unowned, into);
}

// A member may hang before its first commit.
void explainUncommitted(const Backlog& backlog, std::vector<Finding>& into) {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, lag] : backlog.group.view.lags())
    if (!lag.committed && lag.records > 0 && backlog.ownerOf(partition) != nullptr) partitions.push_back(partition);
  if (partitions.empty()) return;
  std::set<const MemberStatus*> stalled;
  for (const Lagging& one : backlog.lagging)
    if (one.stalledMs >= backlog.patienceMsOf(one.owner)) stalled.insert(one.owner);
  const auto late = std::ranges::find_if(partitions, [&](const TopicPartition& one) {
    const Reader& reader = backlog.readers.at(backlog.ownerOf(one));
    return !reader.movedAgoMs &&
           (reader.isFetching ? stalled.contains(backlog.ownerOf(one)) : backlog.assignedMs >= backlog.patienceMs);
  });
  const bool isLate = late != partitions.end();
  const TopicPartition& shown = isLate ? *late : partitions.front();
  const MemberStatus& member = *backlog.owners.at(shown);
  std::vector<std::string> evidence = {fmt::format("The lag counts all records of {} without a commit, such as {}.",
                                                   counted(partitions.size(), "partition"), partitionName(shown)),
                                       heartbeatText(member)};
  into.push_back({.cause = "no-commits",
                  .severity = isLate ? Severity::warning : Severity::info,
                  .summary = isLate
                                 ? fmt::format("In group {}, member {} has committed nothing in {}.",
                                               backlog.group.name(), shortNameOf(member), spanText(backlog.assignedMs))
                                 : fmt::format("In group {}, member {} has not committed an offset for {} yet.",
                                               backlog.group.name(), shortNameOf(member), partitionName(shown)),
                  .evidence = std::move(evidence)});
}

}  // namespace

void explainStalls(const Backlog& backlog, std::vector<Finding>& into) {
  explainBlocked(backlog, into);
  if (backlog.isShare()) return explainStalledShares(backlog, into);
  explainStalled(backlog, into);
  explainUncommitted(backlog, into);
}

}  // namespace mq::monitor
