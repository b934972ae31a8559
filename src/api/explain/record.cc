// Reads what the rules about one record need.
#include "api/explain/rules.h"
#include "api/records/page.h"
#include "api/records/partitioner.h"
#include "api/records/segment_map.h"
#include "base/escape.h"
#include "base/wording.h"
#include "formats/record_matcher.h"
#include "monitor/rules/records.h"

namespace mq::api {

using monitor::AskedRecord, monitor::KeySearch, monitor::LogAtOffset, monitor::SegmentAtOffset;

template <>
inline constexpr auto kMembers<SegmentAtOffset> =
    std::array{member<&SegmentAtOffset::start>("start_offset"), member<&SegmentAtOffset::place>("place"),
               member<&SegmentAtOffset::file>("file")};
template <>
inline constexpr auto kMembers<LogAtOffset> = std::array{member<&LogAtOffset::leader>("leader"),
                                                         member<&LogAtOffset::start>("start_offset"),
                                                         member<&LogAtOffset::lastStable>("last_stable_offset"),
                                                         member<&LogAtOffset::highWatermark>("high_watermark"),
                                                         member<&LogAtOffset::end>("end_offset"),
                                                         member<&LogAtOffset::segment>("segment")};

namespace {

constexpr size_t kKeyPartitionsMax = 20;
constexpr Duration kKeySearchTime = 5s;  // no further page begins after it

Finding undecided(const std::string& topic, const Failure& why) {
  return {.cause = "record-unknown",
          .summary = "The record could not be looked up.",
          .evidence = {messageOf(why)},
          .next = fmt::format("mq topic describe {}", shellWord(topic))};
}

// The record or marker at the offset, without its contents. Null: there is none.
Reply readAt(Call& call, AskedRecord place, bool isCommittedOnly) {
  TopicReader reader(call, place.topic, place.partition, isCommittedOnly);
  reader.scanArguments["markers"] = true;
  reader.scanArguments["cut_bytes"] = 0;
  const std::vector<ScanRange> range{{0, place.offset, place.offset + 1, 1}};
  const Instant deadline = call.context.shard().now() + 5s;
  while (call.context.shard().now() < deadline) {
    std::vector<Scanned> scanned = co_await reader.scan(range);
    if (const std::optional<Failure> failed = reader.overallFailure()) co_return *failed;
    if (!scanned.front().records.empty()) co_return parseJson(scanned.front().records.front().text);
    if (scanned.front().next > place.offset) co_return Json();
  }
  co_return Failure(Error::requestTimedOut, "The leader did not read the record within 5 s.");
}

Co<Finding> explainOffset(Call& call, AskedRecord place) {
  const std::string& topic = place.topic->name;
  Json arguments = {{"topic", topic}, {"partition", place.partition}, {"offset", place.offset}};
  const auto log = decoded<LogAtOffset>(co_await call.ask(kFindSegmentRoute, std::move(arguments)));
  if (!log) co_return undecided(topic, log.failure());
  const bool mayRead = call.context.allows(call.principal, security::onTopic(admin::Operation::read, topic));
  if (!mayRead || place.offset < log->start || place.offset >= log->highWatermark)
    co_return judgeRecord(place, *log, std::nullopt);
  const Result<Json> stored = co_await readAt(call, place, false);
  if (!stored) co_return undecided(topic, stored.failure());
  Result<Json> shown;
  if (log->lastStable > place.offset) shown = co_await readAt(call, place, true);
  if (!shown) co_return undecided(topic, shown.failure());
  monitor::StoredRecord record{.exists = !stored->is_null(), .isShown = !shown->is_null()};
  if (record.exists) record.marker = stored->value("control", "");
  record.isTombstone = stored->contains("value") && stored->at("value").is_null();
  co_return judgeRecord(place, *log, record);
}

Co<Result<KeySearch>> findNewestOfKey(Call& call, metadata::TopicRef topic, std::optional<int32_t> partition,
                                      std::string key) {
  TopicReader reader(call, topic, partition, false, {ReadStart::Kind::end});
  reader.scanArguments["filter"]["key"] = globOfLiteral(key);
  reader.scanArguments["cut_bytes"] = 0;
  co_await reader.locate();
  const Instant deadline = call.context.shard().now() + kKeySearchTime;
  KeySearch search;
  while (search.newest.size() < kKeyPartitionsMax && call.context.shard().now() < deadline) {
    const std::vector<FoundRecord> found = co_await readPage(reader, Direction::backward, 1);
    if (found.empty()) break;
    InputPartition& input = reader.inputs()[found.front().input];
    search.newest.push_back({topic, input.partition, found.front().offset});
    input.position = input.start;
  }
  search.scannedRecords = reader.scannedRecords();
  for (const InputPartition& input : reader.inputs()) {
    if (input.failure && search.newest.empty()) co_return *input.failure;
    search.isComplete &= !input.failure && input.position <= input.start;
  }
  co_return std::move(search);
}

Co<Finding> explainKey(Call& call, metadata::TopicRef topic, TopicScope scope, std::string key) {
  const auto allowed = call.context.authorize(call.principal, security::onTopic(admin::Operation::read, scope.topic));
  if (!allowed) co_return undecided(scope.topic, allowed.failure());
  const int32_t usual = partitionOfKey(asBytes(key), topic->partitionCount());
  // Clients hash differently, and the topic may have had fewer partitions.
  Result<KeySearch> search = co_await findNewestOfKey(call, topic, scope.partition, key);
  // The same time reaches further back in one partition.
  if (search && std::ranges::count(search->newest, usual, &AskedRecord::partition) == 0 && !search->isComplete &&
      !scope.partition && topic->partitionCount() > 1)
    if (const Result<KeySearch> deeper = co_await findNewestOfKey(call, topic, usual, key))
      search->newest.insert(search->newest.begin(), deeper->newest.begin(), deeper->newest.end());
  if (!search) co_return undecided(scope.topic, search.failure());
  Finding finding;
  if (!search->newest.empty()) {
    finding = co_await explainOffset(call, search->newest.front());
    finding.evidence.insert(finding.evidence.begin(),
                            fmt::format("It is the newest record with the key {} in the partition.", quoteShort(key)));
    for (const AskedRecord& other : std::span(search->newest).subspan(1))
      finding.evidence.push_back(
          fmt::format("The key is also in {}:{}, last at offset {}.", scope.topic, other.partition, other.offset));
    if (!search->isComplete) finding.evidence.emplace_back("Not all records of the other partitions were searched.");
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
