// What retention and compaction last did, and what retention deletes next.
#include <algorithm>
#include <tuple>

#include "base/wording.h"
#include "monitor/rules/topics.h"

namespace mq::monitor {
namespace {

using Retentions = std::vector<PartitionRetention>;
using Reason = storage::DeletionRun::Reason;

constexpr int64_t kRecentDeletionMs = 86'400'000;
constexpr int64_t kEarlyByMs = 60'000;  // less is the ordinary delay between a producer and the log
constexpr uint32_t kFruitlessRunsMin = 2;
constexpr size_t kRunsShown = 3;

// The least is deleted first. A partition without records comes last.
std::tuple<int, int64_t, int64_t> urgencyOf(const Deletion& deletion) {
  const std::string& state = deletion.state;
  if (state == "never") return {deletion.rule == "none" ? 4 : 3, 0, 0};
  return {state == "due"    ? 0
          : state == "held" ? 1
                            : 2,
          deletion.atMs.value_or(INT64_MAX), deletion.bytesUntil.value_or(INT64_MAX)};
}

// Of the partitions that have this part. Null: none has it.
const PartitionRetention* mostUrgent(const Retentions& partitions, std::optional<Deletion> PartitionRetention::* part) {
  const PartitionRetention* first = nullptr;
  for (const PartitionRetention& partition : partitions)
    if (partition.*part && (!first || urgencyOf(*(partition.*part)) < urgencyOf(*(first->*part)))) first = &partition;
  return first;
}

Finding deletionFinding(const std::string& topic, const Deletion& deletion, std::string_view prefix) {
  const std::optional<int64_t> ms = deletion.limitMs, bytes = deletion.limitBytes;
  return {.severity = Severity::info,
          .summary = deletion.summary,
          .evidence = {fmt::format("{}retention.ms allows {}.", prefix,
                                   !ms ? "any age" : "an age of " + humanDuration(*ms)),
                       fmt::format("{}retention.bytes allows {}.", prefix,
                                   !bytes ? "any size" : humanBytes(*bytes) + " per partition")},
          .next = fmt::format("mq topic describe {}", shellWord(topic))};
}

Finding totalFinding(const std::string& topic, const Deletion& deletion, const config::TopicSettings& settings) {
  Finding finding = deletionFinding(topic, deletion, "");
  if (!settings.cleanup.deletes)
    finding.evidence = {"cleanup.policy does not include delete, so retention.ms and retention.bytes do not apply."};
  const std::string& rule = deletion.rule;
  if (rule == "policy" || deletion.heldBy == "policy") {
    finding.cause = "retention-policy";
  } else if (rule == "time") {
    finding.cause = "retention-time";
    finding.evidence.emplace_back("A segment is deleted as a whole, when its newest record is too old.");
  } else if (rule == "size") {
    finding.cause = "retention-size";
    finding.evidence.emplace_back("A segment is deleted as a whole, when the later ones alone reach the limit.");
  } else {
    finding.cause = "retention-none";
  }
  if (!settings.retentionPolicy.empty() && finding.cause != "retention-policy")
    finding.evidence.emplace_back("The retention.policy of the topic may delete records earlier, or keep them longer.");
  return finding;
}

Finding localFinding(const std::string& topic, const PartitionRetention& partition) {
  Finding finding = deletionFinding(topic, *partition.local, "local.");
  finding.cause = "retention-local";
  finding.next = fmt::format("mq tier status {}", shellWord(topic));
  const auto& problem = partition.tierProblem;
  if (!problem.empty() && partition.local->state == "held") {
    finding.cause = "retention-awaits-upload";
    finding.severity = Severity::warning;
    finding.evidence.push_back(fmt::format("Nothing is uploaded, so the local log grows: {}.", problem));
  }
  return finding;
}

// Replaces what compaction should do by what it did, if the two differ.
void addLastCompactions(const std::string& topic, const Retentions& partitions, const config::TopicSettings& settings,
                        Finding& finding) {
  std::vector<std::string> lines, failures;
  uint64_t read = 0, removed = 0;
  uint32_t fruitlessRuns = UINT32_MAX;
  for (const PartitionRetention& partition : partitions) {
    const PartitionRuns& runs = partition.lastRuns;
    if (!runs.compactionFailure.empty())
      failures.push_back(fmt::format("It does not run in {}:{}: {}.", topic, runs.partition, runs.compactionFailure));
    if (!runs.compaction) continue;
    read += runs.compaction->read;
    removed += runs.compaction->removed;
    fruitlessRuns = std::min(fruitlessRuns, runs.compaction->fruitlessRuns);
    lines.push_back(fmt::format("Its last run in {}:{}, {} ago, removed {} of {}.", topic, runs.partition,
                                spanText(runs.compaction->agoMs), runs.compaction->removed,
                                counted(runs.compaction->read, "record")));
  }
  if (!failures.empty()) {
    finding.cause = "compaction-stopped";
    finding.severity = Severity::warning;
    finding.summary = fmt::format("Compaction has stopped in the topic {}.", topic);
    lines = std::move(failures);
  } else if (!lines.empty() && fruitlessRuns >= kFruitlessRunsMin) {
    finding.summary =
        fmt::format("Compaction removed {} of the {} of {}: its keys do not repeat{}.", removed,
                    counted(read, "record"), topic, settings.cleanup.deletes ? "" : ", so it grows without limit");
  }
  cutEvidence(lines, kRunsShown);
  finding.evidence.insert(finding.evidence.begin(), lines.begin(), lines.end());
}

Finding compactionFinding(const std::string& topic, const Retentions& partitions,
                          const config::TopicSettings& settings) {
  const auto compacted = std::ranges::count_if(partitions, [](const auto& one) { return one.compactedEnd > 0; });
  Finding finding{
      .cause = "retention-compaction",
      .summary = fmt::format("Compaction removes a record of {} when a later one has the same key.", topic),
      .evidence = {fmt::format("It has run in {} of {}.", compacted, counted(partitions.size(), "partition")),
                   fmt::format("It runs when {:.0f}% of the sealed segments are new (min.cleanable.dirty.ratio).",
                               100 * settings.minCleanableDirtyRatio),
                   "It never touches the active segment.",
                   fmt::format("A tombstone stays for {} after that (delete.retention.ms).",
                               humanDuration(settings.deleteRetentionMs))},
      .next = fmt::format("mq topic describe {}", shellWord(topic))};
  addLastCompactions(topic, partitions, settings, finding);
  return finding;
}

// Whether the records were gone much sooner after their write than the settings suggest.
bool isEarly(const LastDeletion& run, const config::TopicSettings& settings) {
  if (run.reason != Reason::time || !run.storedMs || !run.ageMs) return run.reason == Reason::fullDisk;
  return *run.storedMs < settings.retentionMs / 2 && *run.ageMs - *run.storedMs > std::max(kEarlyByMs, *run.storedMs);
}

std::string reasonText(const LastDeletion& run, bool early) {
  switch (run.reason) {
    case Reason::time:
      return early ? fmt::format("their timestamps were {} old", spanText(run.ageMs.value_or(0)))
                   : "they were older than retention.ms";
    case Reason::size: return "the partition was larger than retention.bytes";
    case Reason::fullDisk: return "the disk was nearly full (retention.disk.trim)";
    case Reason::request: return "a DeleteRecords request or the retention.policy asked for it";
  }
  return "of a rule that this version does not know";
}

void addLastDeletion(const std::string& topic, const Retentions& partitions, const config::TopicSettings& settings,
                     std::vector<Finding>& into) {
  const auto isConcern = [&](const LastDeletion& run) {
    return run.agoMs < kRecentDeletionMs && isEarly(run, settings);
  };
  const auto rankOf = [&](const LastDeletion& run) { return std::pair(!isConcern(run), run.agoMs); };
  std::optional<LastDeletion> run;
  int32_t partition = 0;
  for (const PartitionRetention& one : partitions) {
    if (!one.lastRuns.deletion || (run && rankOf(*run) <= rankOf(*one.lastRuns.deletion))) continue;
    run = one.lastRuns.deletion;
    partition = one.lastRuns.partition;
  }
  if (!run) return;
  const bool early = isEarly(*run, settings);
  Finding finding{.cause = "records-deleted",
                  .severity = isConcern(*run) ? Severity::warning : Severity::info,
                  .summary = fmt::format("The offsets {} to {} of {}:{} were deleted {} ago, because {}.", run->first,
                                         run->end - 1, topic, partition, spanText(run->agoMs), reasonText(*run, early)),
                  .next = fmt::format("mq topic describe {}", shellWord(topic)),
                  .weight = run->end - run->first};
  if (run->storedMs)
    finding.evidence.push_back(
        fmt::format("The newest of them had been written {} before its deletion.", spanText(*run->storedMs)));
  if (run->reason == Reason::time && run->ageMs && (settings.retentionMs < 0 || *run->ageMs < settings.retentionMs)) {
    finding.evidence.emplace_back("The present retention.ms would have kept them.");
  } else if (early && run->timestampMs) {
    finding.evidence.push_back(
        fmt::format("Its timestamp was {}. Retention counts from that, in milliseconds since 1970, and allows {}.",
                    *run->timestampMs, spanText(settings.retentionMs)));
  }
  if (run->reason == Reason::request) finding.basis = {"records-deleted"};
  if (run->reason == Reason::time) finding.basis = {"retention.ms", "cleanup.policy"};
  if (run->reason == Reason::size) finding.basis = {"retention.bytes", "cleanup.policy"};
  into.push_back(std::move(finding));
}

}  // namespace

std::string_view whyCleanerIsOff(const config::BrokerSettings& settings) {
  if (!settings.cleanerEnable) return "its leader has log.cleaner.enable=false";
  return settings.cleanerThreads == 0 ? "its leader has log.cleaner.threads=0" : "";
}

PartitionRuns runsOf(int32_t partition, const storage::LastRuns& runs, std::string_view cleanerOff, WallMs now) {
  PartitionRuns result{.partition = partition, .compactionFailure = runs.compactionFailure};
  if (!cleanerOff.empty()) result.compactionFailure = cleanerOff;
  if (const auto& run = runs.deletion) {
    result.deletion = LastDeletion{now - run->at, run->reason, run->first.value(), run->end.value()};
    if (run->lastAppend != kNoTimestamp) result.deletion->storedMs = run->at - run->lastAppend;
    if (run->maxTimestamp >= WallMs(0)) {
      result.deletion->timestampMs = run->maxTimestamp.value();
      result.deletion->ageMs = run->at - run->maxTimestamp;
    }
  }
  if (const auto& run = runs.compaction)
    result.compaction =
        LastCompaction{now - run->at, run->recordsRead, run->recordsRead - run->recordsKept, run->fruitlessRuns};
  return result;
}

std::vector<Finding> lastRunConcerns(const std::string& topic, const PartitionRuns& runs,
                                     const config::TopicSettings& settings) {
  std::vector<Finding> findings;
  if (!runs.compactionFailure.empty() && settings.cleanup.compacts) {
    findings.push_back({.next = Subject{Subject::Kind::topic, topic}.explainCommand()});
    addLastCompactions(topic, {{.lastRuns = runs}}, settings, findings.back());
  }
  if (runs.deletion && isEarly(*runs.deletion, settings) && !settings.remoteStorage)
    addLastDeletion(topic, {{.lastRuns = runs}}, settings, findings);
  std::erase_if(findings, [](const Finding& finding) { return !finding.isConcern(); });
  for (Finding& finding : findings) finding.subject = Subject{Subject::Kind::topic, topic};
  return findings;
}

std::vector<Finding> judgeRetention(const std::string& topic, const Retentions& partitions,
                                    const config::TopicSettings& settings) {
  const PartitionRetention* first = mostUrgent(partitions, &PartitionRetention::total);
  if (first == nullptr) return {};
  std::vector<Finding> findings;
  if (first->total->rule != "compaction") findings.push_back(totalFinding(topic, *first->total, settings));
  if (const auto* local = mostUrgent(partitions, &PartitionRetention::local))
    findings.push_back(localFinding(topic, *local));
  if (settings.cleanup.compacts) findings.push_back(compactionFinding(topic, partitions, settings));
  // The local log of a tiered partition deletes only copies.
  if (!settings.remoteStorage) addLastDeletion(topic, partitions, settings, findings);
  return findings;
}

}  // namespace mq::monitor
