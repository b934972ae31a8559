#include "monitor/rules/records.h"

#include <fmt/ranges.h>

#include "base/escape.h"
#include "base/saturating.h"
#include "base/wording.h"
#include "formats/record_matcher.h"
#include "metadata/image.h"

namespace mq::monitor {
namespace {

std::vector<std::string> locationOf(const AskedRecord& place, const LogAtOffset& log) {
  std::vector<std::string> evidence{fmt::format(
      "The partition has the offsets from {} up to {}. Its high watermark is {}, and its last stable offset is {}.",
      log.start, log.end, log.highWatermark, log.lastStable)};
  if (!log.segment || log.start > place.offset) return evidence;
  if (log.segment->file) {
    const metadata::Partition& partition = *place.topic->partition(place.partition);
    evidence.push_back(
        fmt::format("The leader, broker {}, has the offset in the file {}.", log.leader, *log.segment->file));
    evidence.push_back(fmt::format("The replicas are on the brokers {}, of which {} are in sync.",
                                   fmt::join(partition.replicas, ", "), fmt::join(partition.isr, ", ")));
  }
  if (log.segment->place != "local")
    evidence.push_back(
        fmt::format("Tiered storage has it in the segment that begins at offset {}.", log.segment->start));
  return evidence;
}

}  // namespace

Finding judgeRecord(const AskedRecord& place, const LogAtOffset& log, const std::optional<StoredRecord>& stored) {
  const std::string topic = shellWord(place.topic->name), offsets = "mq topic offsets " + topic;
  const std::string read = fmt::format("mq consume {} -p {} -o {}:{} -J", topic, place.partition, place.offset,
                                       saturatingAdd(place.offset, 1));
  const std::string readUncommitted = read + " --read-uncommitted";
  const auto with = [&](Finding finding, std::string_view what) {
    finding.summary = fmt::format("The offset {} of {}:{} {}.", place.offset, place.topic->name, place.partition, what);
    finding.evidence = locationOf(place, log);
    return finding;
  };
  if (log.start > place.offset)
    return with({.cause = "record-deleted", .next = offsets},
                "is below the log start. Retention or a DeleteRecords request has deleted it");
  if (log.end <= place.offset) return with({.cause = "record-not-written", .next = offsets}, "is not written yet");
  if (log.highWatermark <= place.offset)
    return with({.cause = "record-not-replicated", .next = "mq topic describe " + topic},
                "is not on enough replicas yet, so it is not committed and nobody can read it");
  if (!stored)
    return with({.cause = "record-located", .next = offsets},
                "is in the log. Only Read on the topic shows whether it was aborted or compacted");
  if (!stored->exists)
    return with({.cause = "record-compacted", .next = offsets},
                "has no record any more, because compaction has removed it");
  if (!stored->marker.empty())
    return with({.cause = "record-marker", .next = read + " --control --read-uncommitted"},
                fmt::format("is the {} marker of a transaction. Consumers do not show it", stored->marker));
  if (log.lastStable <= place.offset)
    return with({.cause = "record-not-stable", .next = readUncommitted},
                "is in or after an open transaction, so read_committed consumers wait for it");
  if (!stored->isShown)
    return with({.cause = "record-aborted", .next = readUncommitted},
                "belongs to an aborted transaction, so read_committed consumers skip it");
  Finding found = with({.cause = "record-found", .next = read}, "is committed and readable");
  if (stored->isTombstone) found.evidence.emplace_back("It is a tombstone: its value is null.");
  return found;
}

Finding keyNotFound(const TopicScope& scope, const std::string& key, const KeySearch& search) {
  const std::string where = scope.partition ? fmt::format("{}:{}", scope.topic, *scope.partition) : scope.topic;
  return {.cause = "key-not-found",
          .summary = fmt::format("No {}record of {} has the key {}.", search.isComplete ? "" : "recent ", where,
                                 quoteShort(key)),
          .evidence = {fmt::format("{} searched.", counted(search.scannedRecords, "record was", "records were")),
                       search.isComplete ? "The search has reached the log start."
                                         : "The search has spent its budget before it reached the log start."},
          .next = search.isComplete ? fmt::format("mq topic keys {} -o -10000", shellWord(scope.topic))
                                    : fmt::format("mq consume {} -e -J --key {}", shellWord(scope.topic),
                                                  shellWord(globOfLiteral(key)))};
}

}  // namespace mq::monitor
