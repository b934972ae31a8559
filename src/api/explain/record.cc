// Where a record is, and whether consumers can read it.
#include <fmt/ranges.h>

#include "api/explain/rules.h"
#include "api/records/page.h"
#include "api/records/partitioner.h"
#include "api/records/segment_map.h"
#include "base/escape.h"
#include "base/wording.h"
#include "formats/record_matcher.h"
#include "metadata/reported_isr.h"

namespace mq::api {
namespace {

struct RecordPlace {
  metadata::TopicRef topic;
  int32_t partition = 0;
  int64_t offset = 0;

  std::string name() const { return fmt::format("The offset {} of {}:{}", offset, topic->name, partition); }
  std::string readCommand(std::string_view flags) const {
    return fmt::format("mq consume {} -p {} -o {}:{} -J{}", shellWord(topic->name), partition, offset, offset + 1,
                       flags);
  }
};

Finding undecided(const std::string& topic, const Failure& why) {
  return {.cause = "record-unknown",
          .severity = Severity::warning,
          .summary = "The record could not be looked up.",
          .evidence = {messageOf(why)},
          .next = fmt::format("mq topic describe {}", shellWord(topic))};
}

// The record or marker at the offset, without its contents. Null: there is none.
Reply readAt(Call& call, RecordPlace place, bool isCommittedOnly) {
  TopicReader reader(call, place.topic, place.partition, isCommittedOnly);
  reader.scanArguments["markers"] = true;
  reader.scanArguments["cut_bytes"] = 0;
  const std::vector<ScanRange> range{{0, place.offset, place.offset + 1, 1}};
  const Instant deadline = call.context.shard().now() + 5s;
  while (call.context.shard().now() < deadline) {
    std::vector<Scanned> scanned = co_await reader.scan(range);
    if (const std::optional<Failure> failed = reader.overallFailure()) co_return *failed;
    if (!scanned.front().records.empty()) co_return std::move(scanned.front().records.front().json);
    if (scanned.front().next > place.offset) co_return Json();
  }
  co_return Failure(Error::requestTimedOut, "The leader did not read the record within 5 s.");
}

std::vector<std::string> locationOf(const RecordPlace& place, const Json& log) {
  std::vector<std::string> evidence{fmt::format(
      "The partition has the offsets from {} up to {}. Its high watermark is {}, and its last stable offset is {}.",
      log.at("start_offset").get<int64_t>(), log.at("end_offset").get<int64_t>(),
      log.at("high_watermark").get<int64_t>(), log.at("last_stable_offset").get<int64_t>())};
  const Json& segment = log.at("segment");
  if (segment.is_null() || log.at("start_offset") > place.offset) return evidence;
  if (!segment.at("file").is_null()) {
    const metadata::Partition& partition = *place.topic->partition(place.partition);
    evidence.push_back(fmt::format("The leader, broker {}, has the offset in the file {}.", log.at("leader").get<int>(),
                                   segment.at("file").get<std::string>()));
    evidence.push_back(fmt::format("The replicas are on the brokers {}, of which {} are in sync.",
                                   fmt::join(partition.replicas, ", "), fmt::join(reportedIsr(partition), ", ")));
  }
  if (segment.at("place") != "local")
    evidence.push_back(fmt::format("Tiered storage has it in the segment that begins at offset {}.",
                                   segment.at("start_offset").get<int64_t>()));
  return evidence;
}

// Fills the finding if the offsets of the partition tell the record's fate.
bool judgeByOffsets(const RecordPlace& place, const Json& log, Finding& finding) {
  finding.next = fmt::format("mq topic offsets {}", shellWord(place.topic->name));
  if (log.at("start_offset") > place.offset) {
    finding.cause = "record-deleted";
    finding.summary = place.name() + " is below the log start. Retention or a DeleteRecords request has deleted it.";
  } else if (log.at("end_offset") <= place.offset) {
    finding.cause = "record-not-written";
    finding.summary = place.name() + " is not written yet.";
  } else if (log.at("high_watermark") <= place.offset) {
    finding.cause = "record-not-replicated";
    finding.severity = Severity::warning;
    finding.summary = place.name() + " is not on enough replicas yet, so it is not committed and nobody can read it.";
    finding.next = fmt::format("mq topic describe {}", shellWord(place.topic->name));
  }
  return !finding.cause.empty();
}

// `stored` is what read_uncommitted sees, and `isShown` tells whether read_committed sees it too.
void judgeByRecord(const RecordPlace& place, const Json& log, const Json& stored, bool isShown, Finding& finding) {
  if (stored.is_null()) {
    finding.cause = "record-compacted";
    finding.summary = place.name() + " has no record any more, because compaction has removed it.";
  } else if (stored.contains("control")) {
    finding.cause = "record-marker";
    finding.summary = fmt::format("{} is the {} marker of a transaction. Consumers do not show it.", place.name(),
                                  stored.at("control").get<std::string>());
    finding.next = place.readCommand(" --control --read-uncommitted");
  } else if (log.at("last_stable_offset") <= place.offset) {
    finding.cause = "record-not-stable";
    finding.severity = Severity::warning;
    finding.summary = place.name() + " is in or after an open transaction, so read_committed consumers wait for it.";
    finding.next = place.readCommand(" --read-uncommitted");
  } else if (!isShown) {
    finding.cause = "record-aborted";
    finding.summary = place.name() + " belongs to an aborted transaction, so read_committed consumers skip it.";
    finding.next = place.readCommand(" --read-uncommitted");
  } else {
    finding.cause = "record-found";
    finding.summary = place.name() + " is committed and readable.";
    finding.next = place.readCommand("");
    if (stored.at("value").is_null()) finding.evidence.emplace_back("It is a tombstone: its value is null.");
  }
}

Co<Finding> explainOffset(Call& call, RecordPlace place) {
  const std::string& topic = place.topic->name;
  Json arguments;
  arguments["topic"] = topic;
  arguments["partition"] = place.partition;
  arguments["offset"] = place.offset;
  const Result<Json> log = co_await call.ask(kFindSegmentRoute, std::move(arguments));
  if (!log) co_return undecided(topic, log.failure());
  Finding finding{.severity = Severity::info, .evidence = locationOf(place, *log)};
  if (judgeByOffsets(place, *log, finding)) co_return std::move(finding);
  if (!call.context.allows(call.principal, security::onTopic(admin::Operation::read, topic))) {
    finding.cause = "record-located";
    finding.summary =
        place.name() + " is in the log. Only Read on the topic shows whether it was aborted or compacted.";
    co_return std::move(finding);
  }
  const Result<Json> stored = co_await readAt(call, place, false);
  if (!stored) co_return undecided(topic, stored.failure());
  Result<Json> shown;
  if (log->at("last_stable_offset") > place.offset) shown = co_await readAt(call, place, true);
  if (!shown) co_return undecided(topic, shown.failure());
  judgeByRecord(place, *log, *stored, !shown->is_null(), finding);
  co_return std::move(finding);
}

struct KeySearch {
  std::optional<RecordPlace> newest;
  bool isComplete = true;  // it has read back to the log start
  uint64_t scannedRecords = 0;
};

Co<Result<KeySearch>> findNewestOfKey(Call& call, metadata::TopicRef topic, std::optional<int32_t> partition,
                                      std::string key) {
  TopicReader reader(call, topic, partition, false, {ReadStart::Kind::end});
  reader.scanArguments["filter"]["key"] = globOfLiteral(key);
  reader.scanArguments["cut_bytes"] = 0;
  co_await reader.locate();
  const std::vector<FoundRecord> found = co_await readPage(reader, Direction::backward, 1);
  KeySearch search{.scannedRecords = reader.scannedRecords()};
  if (!found.empty()) search.newest = {topic, reader.lanes()[found.front().lane].partition, found.front().offset};
  for (const Lane& lane : reader.lanes()) {
    if (lane.failure && found.empty()) co_return *lane.failure;
    search.isComplete &= lane.position <= lane.start;
  }
  co_return std::move(search);
}

Finding keyNotFound(const TopicScope& scope, const std::string& key, const KeySearch& search) {
  const std::string where = scope.partition ? fmt::format("{}:{}", scope.topic, *scope.partition) : scope.topic;
  return {.cause = "key-not-found",
          .severity = Severity::info,
          .summary = fmt::format("No {}record of {} has the key {}.", search.isComplete ? "" : "recent ", where,
                                 quoteShort(key)),
          .evidence = {fmt::format("{} searched.", counted(search.scannedRecords, "record was", "records were")),
                       search.isComplete ? "The key was never written, or retention or compaction has removed it."
                                         : "The search has spent its budget before it reached the log start."},
          .next = search.isComplete ? fmt::format("mq topic keys {} -o -10000", shellWord(scope.topic))
                                    : fmt::format("mq consume {} -e -J --key {}", shellWord(scope.topic),
                                                  shellWord(globOfLiteral(key)))};
}

Co<Finding> explainKey(Call& call, metadata::TopicRef topic, TopicScope scope, std::string key) {
  const auto allowed = call.context.authorize(call.principal, security::onTopic(admin::Operation::read, scope.topic));
  if (!allowed) co_return undecided(scope.topic, allowed.failure());
  const int32_t usual = partitionOfKey(asBytes(key), topic->partitionCount());
  Result<KeySearch> search = co_await findNewestOfKey(call, topic, scope.partition.value_or(usual), key);
  // Other clients hash differently, and the topic may have had fewer partitions.
  if (search && !search->newest && !scope.partition && topic->partitionCount() > 1)
    search = co_await findNewestOfKey(call, topic, std::nullopt, key);
  if (!search) co_return undecided(scope.topic, search.failure());
  Finding finding;
  if (search->newest) {
    finding = co_await explainOffset(call, *search->newest);
    finding.evidence.insert(finding.evidence.begin(),
                            fmt::format("It is the newest record with the key {} in the partition.", quoteShort(key)));
  } else {
    finding = keyNotFound(scope, key, *search);
  }
  finding.evidence.push_back(fmt::format("Java's partitioner sends this key to the partition {}.", usual));
  co_return std::move(finding);
}

}  // namespace

Co<void> explainRecord(Call& call, TopicScope scope, RecordQuery query, Explanation& into) {
  const metadata::TopicRef topic = call.context.image().topic(scope.topic);
  if (topic == nullptr || topic->partition(scope.partition.value_or(0)) == nullptr) co_return;
  Finding finding;
  if (query.key)
    finding = co_await explainKey(call, topic, scope, *query.key);
  else
    finding = co_await explainOffset(call, {topic, scope.partition.value_or(0), query.offset.value_or(0)});
  into.findings.push_back(std::move(finding));
}

}  // namespace mq::api
