// What retention deletes next, when, and by which rule.
#include <algorithm>
#include <tuple>

#include "base/wording.h"
#include "monitor/rules/topics.h"

namespace mq::monitor {
namespace {

using Retentions = std::vector<PartitionRetention>;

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

Finding compactionFinding(const std::string& topic, const Retentions& partitions,
                          const config::TopicSettings& settings) {
  const auto compacted = std::ranges::count_if(partitions, [](const auto& one) { return one.compactedEnd > 0; });
  return {.cause = "retention-compaction",
          .severity = Severity::info,
          .summary = fmt::format("Compaction removes a record of {} when a later one has the same key.", topic),
          .evidence = {fmt::format("It has run in {} of {}.", compacted, counted(partitions.size(), "partition")),
                       fmt::format("It runs when {:.0f}% of the sealed segments are new (min.cleanable.dirty.ratio).",
                                   100 * settings.minCleanableDirtyRatio),
                       "It never touches the active segment.",
                       fmt::format("A tombstone stays for {} after that (delete.retention.ms).",
                                   humanDuration(settings.deleteRetentionMs))},
          .next = fmt::format("mq topic describe {}", shellWord(topic))};
}

}  // namespace

std::vector<Finding> judgeRetention(const std::string& topic, const Retentions& partitions,
                                    const config::TopicSettings& settings) {
  const PartitionRetention* first = mostUrgent(partitions, &PartitionRetention::total);
  if (first == nullptr) return {};
  std::vector<Finding> findings;
  if (first->total->rule != "compaction") findings.push_back(totalFinding(topic, *first->total, settings));
  if (const auto* local = mostUrgent(partitions, &PartitionRetention::local))
    findings.push_back(localFinding(topic, *local));
  if (settings.cleanup.compacts) findings.push_back(compactionFinding(topic, partitions, settings));
  return findings;
}

}  // namespace mq::monitor
