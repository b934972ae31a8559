#include "monitor/rules/shares.h"

#include <algorithm>

#include "base/escape.h"

namespace mq::monitor {
namespace {

constexpr int64_t kShareFailureRecentMs = 300'000, kShareLossRecentMs = 3'600'000;
constexpr Duration kSharePatience = 10s;  // a busy queue has all its locks taken for moments
constexpr size_t kShareEvidenceMax = 6;

class ShareRules {
 public:
  ShareRules(const ShareEvidence& share, std::vector<Finding>& into)
      : share_(share), view_(share.view), into_(into), locksCommand_("mq share locks " + operandWords({share.group})) {}

  void apply() {
    for (const share::PartitionView& partition : view_.partitions) {
      explainFaults(partition);
      explainLockLimit(partition);
      explainIdleMembers(partition);
      explainRetries(partition);
    }
    for (const share::FailedRecords& failed : newestFirst(view_.history.archived)) explainArchived(failed);
    explainTotal();
    for (const share::FailedRecords& failed : newestFirst(view_.history.expired)) explainExpired(failed);
    for (const share::FailedRecords& failed : newestFirst(view_.history.lost)) explainLost(failed);
    for (const auto& [partition, offsets] : view_.history.beforeStart) explainStart(partition, offsets);
  }

 private:
  static std::vector<share::FailedRecords> newestFirst(std::vector<share::FailedRecords> list) {
    std::ranges::sort(list, std::greater(), &share::FailedRecords::time);
    return list;
  }

  std::string nameOf(const TopicIdPartition& id) const {
    return fmt::format("{}:{}", share_.topics.at(id.topic), id.partition);
  }

  std::string nameOf(const TopicIdPartition& id, OffsetRange offsets) const {
    if (share::sizeOf(offsets) == 1) return fmt::format("offset {} of {}", offsets.first, nameOf(id));
    return fmt::format("offsets {} to {} of {}", offsets.first, offsets.end - 1, nameOf(id));
  }

  std::string readCommand(const TopicIdPartition& id, Offset offset) const {
    return fmt::format("mq consume -p {} -o {}:{} -J {}", id.partition, offset, offset + 1,
                       operandWords({share_.topics.at(id.topic)}));
  }

  int64_t ageOf(const share::FailedRecords& failed) const { return share_.now - failed.time; }

  void explainFaults(const share::PartitionView& partition) {
    if (!partition.stateProblem.empty())
      into_.push_back({.cause = "share-state-unavailable",
                       .summary = "A leader cannot load or store which records the group has finished.",
                       .evidence = {fmt::format("{}: {}", nameOf(partition.id), partition.stateProblem)},
                       .next = "mq cluster health"});
    if (!partition.deadLetterProblem.empty())
      into_.push_back({.cause = "share-dead-letters-failing",
                       .summary = fmt::format("Dead letters cannot be written to {}, so their records stay open.",
                                              quoteShort(view_.deadLetterTopic)),
                       .evidence = {fmt::format("{}: {}", nameOf(partition.id), partition.deadLetterProblem)},
                       .next = locksCommand_});
  }

  void explainLockLimit(const share::PartitionView& partition) {
    const int64_t waiting = partition.lag - (partition.open - partition.unstored);
    if (partition.open < view_.rules.locksMax || waiting <= 0) return;
    const bool isStuck = std::ranges::all_of(
        partition.sessions, [](const share::SessionView& one) { return one.sinceAcquired >= kSharePatience; });
    into_.push_back({.cause = "share-locks-exhausted",
                     .severity = isStuck ? Severity::problem : Severity::info,
                     .summary = fmt::format("All locks of a partition are taken, so it delivers no new record. "
                                            "share.partition.max.record.locks is {}.",
                                            view_.rules.locksMax),
                     .evidence = {fmt::format("{} has {} open records, and {} more to deliver.", nameOf(partition.id),
                                              partition.open, waiting)},
                     .next = locksCommand_,
                     .weight = waiting});
  }

  void explainIdleMembers(const share::PartitionView& partition) {
    const auto idle = std::ranges::count_if(partition.sessions, [&](const share::SessionView& one) {
      return (one.isWaiting || one.sinceFetch < kSharePatience) && !busyMembers_.contains(one.client.member);
    });
    if (idle == 0) return;
    const auto busiest = std::ranges::max_element(partition.sessions, {}, &share::SessionView::held);
    if (busiest->held < 2 || busiest->sinceAcquired < kSharePatience) return;
    // The member may run all its records at once, and then nothing is wrong.
    into_.push_back({.cause = "share-members-idle",
                     .severity = busiest->held >= kHoardedMin ? Severity::warning : Severity::info,
                     .summary = "Some members get no records while another holds several.",
                     .evidence = {fmt::format("Member {} of client {} has held {} records of {} for {}, and {}.",
                                              quoteShort(busiest->client.member), quoteShort(busiest->client.clientId),
                                              busiest->held, nameOf(partition.id), spanText(busiest->sinceAcquired),
                                              counted(static_cast<uint64_t>(idle), "member waits", "members wait"))},
                     .next = locksCommand_,
                     .weight = busiest->held});
  }

  std::set<std::string> findBusyMembers() const {
    std::set<std::string> busy;
    for (const share::PartitionView& partition : view_.partitions)
      for (const share::SessionView& session : partition.sessions)
        if (session.held > 0 || session.sinceAcquired < kSharePatience) busy.insert(session.client.member);
    return busy;
  }

  void explainRetries(const share::PartitionView& partition) {
    for (const share::OpenRecords& records : partition.records) {
      const bool isHeld = records.state == share::State::acquired;
      const int32_t failures = records.deliveries - (isHeld ? 1 : 0);
      if (!isHeld && records.state != share::State::available) continue;
      if (!share::isSuspect(failures, view_.rules.deliveryLimit, share::Suspects::inHalves)) continue;
      return addPoison(partition.id, records.offsets, Severity::warning,
                       fmt::format("{} of {} attempts have failed for {}.", failures, view_.rules.deliveryLimit,
                                   nameOf(partition.id, records.offsets)));
    }
  }

  // A rejection is the application's own decision.
  void explainArchived(const share::FailedRecords& failed) {
    const bool isRejected = failed.event.outcome == share::Outcome::reject;
    addPoison(failed.partition, failed.event.offsets,
              !isRejected && ageOf(failed) < kShareFailureRecentMs ? Severity::warning : Severity::info,
              fmt::format("{} ago, {} {} at attempt {}.", spanText(ageOf(failed)),
                          isRejected ? "a member rejected" : "the delivery limit stopped",
                          nameOf(failed.partition, failed.event.offsets), failed.event.deliveries));
  }

  std::string deadLetterText() const {
    return view_.deadLetterTopic.empty() ? "The group has no dead-letter topic"
                                         : "The group's dead-letter topic is " + quoteShort(view_.deadLetterTopic);
  }

  void explainTotal() {
    if (view_.history.archived.empty()) return;
    const uint64_t rejected = view_.history.counters.rejected.value, exhausted = view_.history.counters.exhausted.value;
    into_.push_back(
        {.cause = "share-records-given-up",
         .summary = fmt::format("Records were given up. {}.", deadLetterText()),
         .evidence = {fmt::format("Broker {} has counted {} in total: {} rejected, {} at the delivery limit.",
                                  share_.broker, counted(rejected + exhausted, "record"), rejected, exhausted)},
         .next = view_.deadLetterTopic.empty() ? "mq help queues"
                                               : "mq share redrive --dry-run " + operandWords({share_.group}),
         .weight = static_cast<int64_t>(rejected + exhausted)});
  }

  void addPoison(const TopicIdPartition& id, OffsetRange offsets, Severity severity, std::string evidence) {
    into_.push_back(
        {.cause = "share-poison-record",
         .severity = severity,
         .summary = fmt::format("The members could not process {}. {}.", nameOf(id, offsets), deadLetterText()),
         .evidence = {std::move(evidence)},
         .next = readCommand(id, offsets.first),
         .weight = share::sizeOf(offsets)});
  }

  void explainExpired(const share::FailedRecords& failed) {
    if (ageOf(failed) >= kShareFailureRecentMs) return;
    into_.push_back(
        {.cause = "share-locks-expire",
         .summary = fmt::format("Locks expire after {} (share.record.lock.duration.ms), so work is repeated.",
                                spanText(view_.rules.lock)),
         .evidence = {fmt::format("{} ago, member {} lost {}.", spanText(ageOf(failed)), quoteShort(failed.member),
                                  nameOf(failed.partition, failed.event.offsets))},
         .next = locksCommand_,
         .weight = share::sizeOf(failed.event.offsets)});
  }

  void explainLost(const share::FailedRecords& failed) {
    into_.push_back({.cause = "share-records-lost",
                     .severity = ageOf(failed) < kShareLossRecentMs ? Severity::warning : Severity::info,
                     .summary = "Retention or a trim deleted records before the group had finished them.",
                     .evidence = {fmt::format("{} ago, the group skipped {}.", spanText(ageOf(failed)),
                                              nameOf(failed.partition, failed.event.offsets))},
                     .next = "mq explain partition " + operandWords({nameOf(failed.partition)}),
                     .weight = share::sizeOf(failed.event.offsets),
                     .involves = {{Subject::Kind::topic, share_.topics.at(failed.partition.topic)}}});
  }

  // It is a surprise only if nobody chose the start, and members wait in vain or have read a topic of that name before.
  void explainStart(const TopicIdPartition& id, OffsetRange offsets) {
    const bool isCreatedAgain = std::ranges::any_of(view_.history.topics, [&](const auto& entry) {
      return entry.first != id.topic && entry.second == share_.topics.at(id.topic);
    });
    const bool isInVain = !view_.partitions.empty() && view_.history.counters.acquired.value == 0;
    const bool isSurprise = !share_.hasOwnOffsetReset && (isInVain || isCreatedAgain);
    into_.push_back({.cause = "share-started-late",
                     .severity = isSurprise ? Severity::warning : Severity::info,
                     .summary = "share.auto.offset.reset made the group start after existing records. Only a reset "
                                "delivers them, and it repeats the finished records too.",
                     .evidence = {fmt::format("The first fetch left out {}.", nameOf(id, offsets))},
                     .next = readCommand(id, offsets.end - 1),
                     .weight = share::sizeOf(offsets)});
  }

  static constexpr int64_t kHoardedMin = 50;

  const ShareEvidence& share_;
  const share::GroupView& view_;
  std::vector<Finding>& into_;
  const std::string locksCommand_;
  const std::set<std::string> busyMembers_ = findBusyMembers();
};

}  // namespace

std::vector<Finding> shareFindingsOf(const ShareEvidence& share) {
  std::vector<Finding> findings;
  ShareRules(share, findings).apply();
  for (Finding& finding : findings) {
    finding.subject = {Subject::Kind::group, share.group};
    finding.summary = fmt::format("Group {}: {}", quoteShort(share.group), finding.summary);
  }
  mergeShareFindings(findings);
  return findings;
}

void mergeShareFindings(std::vector<Finding>& findings) {
  std::map<std::pair<std::string, std::string>, size_t> places;
  std::vector<Finding> merged;
  for (Finding& finding : findings) {
    size_t place = merged.size();
    if (finding.cause.starts_with("share-") && finding.subject)
      place = places.try_emplace({finding.subject->name, finding.cause}, place).first->second;
    if (place == merged.size()) {
      merged.push_back(std::move(finding));
      continue;
    }
    Finding& kept = merged[place];
    if (finding.severity < kept.severity) std::swap(kept, finding);
    kept.weight += finding.weight;
    for (std::string& line : finding.evidence)
      if (kept.evidence.size() < kShareEvidenceMax) kept.evidence.push_back(std::move(line));
  }
  findings = std::move(merged);
}

}  // namespace mq::monitor
