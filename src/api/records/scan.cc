#include "api/records/scan.h"

#include <algorithm>
#include <map>

#include "admin/lookup.h"
#include "admin/partitions.h"
#include "api/quota_charge.h"
#include "api/records/leaders.h"
#include "api/records/partition_reader.h"
#include "api/records/record_form.h"
#include "api/routes/tables.h"
#include "base/wording.h"
#include "plugin/record_decoder.h"

namespace mq::api {
namespace {

// --- bounds

constexpr Duration kBoundsWait = 2s;
constexpr Duration kFailedBoundsWait = 200ms;  // nothing announces that a partition is served again

// `end` is where the readable records end.
struct PartitionBounds {
  Offset start;
  TopicIdPartition id;
  Offset end;
  Offset highWatermark;
};
using BoundsList = std::vector<Result<PartitionBounds>>;

replica::Isolation isolationOf(const Call& call) {
  return call.flag("committed") ? replica::Isolation::readCommitted : replica::Isolation::readUncommitted;
}

Result<PartitionBounds> boundsOnShard(replica::Partitions& partitions, const TopicIdPartition& id,
                                      replica::Isolation isolation) {
  const replica::Partition* partition = partitions.find(id);
  if (partition == nullptr) return partitions.whyMissing(id);
  const Result<replica::ReadableOffsets> offsets = partition->readableOffsets();
  if (!offsets) return offsets.failure();
  const Offset end = isolation == replica::Isolation::readCommitted ? offsets->lastStable : offsets->highWatermark;
  return PartitionBounds{offsets->start, id, end, offsets->highWatermark};
}

Co<BoundsList> readBounds(Call& call, TopicId topic) {
  std::vector<kj::Promise<Result<PartitionBounds>>> pending;
  for (const Json& item : call.at("partitions")) {
    const TopicIdPartition id{topic, item.at("partition").get<int32_t>()};
    pending.push_back(admin::atOwner(
        call.context, id,
        [id, isolation = isolationOf(call)](replica::Partitions& partitions) -> kj::Promise<Result<PartitionBounds>> {
          return boundsOnShard(partitions, id, isolation);
        }));
  }
  BoundsList bounds;
  bounds.reserve(pending.size());
  for (auto& promise : pending) bounds.push_back(co_await promise);
  co_return std::move(bounds);
}

Co<void> whenBeyondPositions(Call& call, const BoundsList& bounds) {
  admin::Context& context = call.context;
  replica::Subscription subscription(context.shard());
  std::vector<replica::SubscribedRef> subscribed;
  Duration atMost = kBoundsWait;
  std::vector<kj::Promise<bool>> haveMoved;
  for (size_t i = 0; i < bounds.size(); ++i) {
    if (!bounds[i]) {
      atMost = kFailedBoundsWait;
      continue;
    }
    if (bounds[i]->end.value() > call.at("partitions").at(i).value("position", int64_t{-1})) co_return;
    const uint32_t owner = context.shardOf(bounds[i]->id);
    auto subscribe = [&partitions = context.partitionsOf(owner), isolation = isolationOf(call), end = bounds[i]->end,
                      partition = subscribed.emplace_back(subscription.add(bounds[i]->id, owner, i))] {
      partitions.subscribers().subscribe(partition);
      const Result<PartitionBounds> now = boundsOnShard(partitions, partition->id, isolation);
      return !now || now->end != end;
    };
    haveMoved.push_back(context.shard().call(owner, std::move(subscribe)));
  }
  for (kj::Promise<bool>& hasMoved : haveMoved)
    if (co_await hasMoved) co_return;
  co_await subscription.wait(1, 0).ignoreResult().exclusiveJoin(context.shard().after(atMost));
}

Json boundsJson(const Result<PartitionBounds>& bounds, const Result<replica::FoundOffset>* atTime) {
  if (!bounds) return failureJson(bounds.failure());
  if (atTime != nullptr && !*atTime) return failureJson(atTime->failure());
  const int64_t end = bounds->end.value();
  Json item = {{"start", bounds->start.value()}, {"end", end}, {"unstable", bounds->highWatermark.value() - end}};
  if (atTime != nullptr) item["at"] = (*atTime)->offset.value() < 0 ? end : (*atTime)->offset.value();
  return item;
}

Reply answerBounds(Call& call) {
  const Result<metadata::TopicRef> topic = topicAtLeader(call, admin::Operation::describe);
  if (!topic) co_return topic.failure();
  BoundsList bounds = co_await readBounds(call, (*topic)->id);
  if (call.flag("wait")) {
    co_await whenBeyondPositions(call, bounds);
    bounds = co_await readBounds(call, (*topic)->id);
  }
  // After the ends, so that a record which arrives meanwhile is not before the offset of "no record is that young".
  std::vector<Result<replica::FoundOffset>> times;
  if (call.has("time_ms")) {
    std::vector<admin::OffsetQuery> queries;
    for (const Json& item : call.at("partitions"))
      queries.push_back({item.at("partition").get<int32_t>(), call.integer("time_ms"), isolationOf(call)});
    times = co_await admin::findOffsets(call.context, call.principal, (*topic)->name, std::move(queries));
  }
  Json result;
  for (size_t i = 0; i < bounds.size(); ++i)
    result["partitions"].push_back(boundsJson(bounds[i], times.empty() ? nullptr : &times[i]));
  co_return std::move(result);
}

// --- scan

constexpr int64_t kScanBytesMax = 8_MiB;
constexpr Duration kScanTimeMax = 500ms;
constexpr size_t kScanResultBytesMax = 4_MiB;  // the last record may pass it
constexpr size_t kScanResultRecordsMax = 2000;
constexpr size_t kFilteredJsonBytesMax = 4_MiB;  // the parser takes up to 15 times as much memory
constexpr int kFilterProgramSizeMax = 10'000;
// Nothing interrupts a match. At worst, RE2 runs every instruction of a pattern for every byte.
constexpr uint64_t kMatchStepsMax = uint64_t{1} << 28;
constexpr uint64_t kSmallPatternInstructionsMax = 64;  // such a pattern may test a record of any size

Result<RecordFilter> filterOf(const Json& filter) {
  RecordFilter compiled;
  RecordMatcher patterns;
  const auto invalid = [](std::string_view name, const Result<void>& added) {
    return failure(Error::invalidRegularExpression, "The field '{}' is not a valid pattern: {}.", name,
                   added.failure().message);
  };
  if (filter.contains("key"))
    if (auto added = patterns.addKey(filter.at("key").get<std::string>()); !added) return invalid("key", added);
  compiled.keyInstructions = patterns.programSize();
  for (const Json& header : filter.value("header", Json::array()))
    if (auto added = patterns.addHeader(header.get<std::string>()); !added) return invalid("header", added);
  compiled.headerInstructions = patterns.programSize() - compiled.keyInstructions;
  if (filter.contains("grep"))
    if (auto added = patterns.addValue(filter.at("grep").get<std::string>()); !added) return invalid("grep", added);
  compiled.valueInstructions = patterns.programSize() - compiled.keyInstructions - compiled.headerInstructions;
  const bool isInverted = filter.value("not", false);
  const auto fields = filter.value("field", std::vector<std::string>());
  for (const std::string& wanted : fields) {
    if (patterns.showField(wanted)) continue;
    if (auto added = patterns.addField(wanted); !added)
      return failure(Error::invalidRequest, "The field 'field' is invalid: {}.", added.failure().message);
    if (Result<FieldFilter> parsed = parseFieldFilter(wanted); parsed && parsed->comparesWithNumber && !isInverted)
      compiled.numberComparisons.push_back(std::move(*parsed));
  }
  compiled.parsesJson = !fields.empty();
  if (patterns.programSize() > kFilterProgramSizeMax)
    return failure(Error::invalidRegularExpression,
                   "The patterns have {} instructions, and the limit is {}. Simplify them.", patterns.programSize(),
                   kFilterProgramSizeMax);
  if (isInverted && patterns.isEmpty())
    return Failure(Error::invalidRequest, "The field 'not' needs a filter: key, header, grep or field.");

  if (!isInverted) compiled.shown = patterns;
  RecordMatcher& matcher = compiled.matcher;
  if (filter.contains("time_ms"))
    matcher.add([from = filter.at("time_ms").get<int64_t>()](const auto& record) { return record.timestamp >= from; });
  if (filter.contains("until_ms"))
    matcher.add([end = filter.at("until_ms").get<int64_t>()](const auto& record) { return record.timestamp < end; });
  matcher.add([patterns, isInverted](const PrintedRecord& record) { return patterns.matches(record) != isInverted; });
  return compiled;
}

PrintedRecord withStoredBytes(PrintedRecord record, const record::RecordView& stored) {
  record.key = stored.key;
  record.value = stored.value;
  record.decoded = {};
  return record;
}

// Keeps the matching records of one partition at a time.
class RecordCollector final : public RecordVisitor {
 public:
  RecordCollector(RecordFilter filter, std::optional<size_t> cutBytes, bool showsStored)
      : filter_(std::move(filter)), cutBytes_(cutBytes), showsStored_(showsStored) {}

  void begin(size_t limit) {
    limit_ = limit;
    records_ = Json::array();
    sizes_ = Json::array();
  }
  bool isFull() const override {
    return records_.size() >= limit_ || allBytes_ >= kScanResultBytesMax || allRecords_ >= kScanResultRecordsMax;
  }
  Result<void> visit(const PrintedRecord& record, const record::RecordView& stored) override {
    if (filter_.mayTakeTooLong(record))
      return failure(Error::invalidRegularExpression,
                     "the patterns are too complex for a record of {}; simplify them, or filter with mq consume",
                     humanBytes(stored.sizeBytes));
    if (!filter_.matcher.matches(record)) return {};
    Result<ShownRecord> shown = showsStored_ ? showRecord(writer_, withStoredBytes(record, stored), stored, cutBytes_)
                                             : showRecord(writer_, record, stored, cutBytes_);
    if (!shown) return shown.failure();
    if (cutBytes_ && record.value) {
      for (const auto& [before, text, after] : filter_.shown.matchesIn(*record.value)) {
        shown->json["matches"].push_back({{"before", before}, {"text", text}, {"after", after}});
        shown->bytes += before.size() + text.size() + after.size();
      }
      for (const FieldFilter& comparison : filter_.numberComparisons) {
        if (comparison.findsNumber(asText(*record.value))) continue;
        shown->json["not_numbers"].push_back(comparison.name);
        shown->bytes += comparison.name.size();
      }
    }
    records_.push_back(std::move(shown->json));
    sizes_.push_back(shown->bytes);
    allBytes_ += shown->bytes;
    ++allRecords_;
    return {};
  }
  Json finish(const ReadProgress& progress, Duration throttle) {
    Json item = {{"next", progress.next.value()},       {"scanned_bytes", progress.bytes},
                 {"scanned_records", progress.records}, {"undecoded_records", progress.undecoded},
                 {"deleted_offsets", progress.deleted}, {"throttle_ms", throttle / 1ms}};
    if (progress.isPending) item["pending"] = true;
    item["records"] = std::move(records_);
    item["sizes"] = std::move(sizes_);
    return item;
  }

 private:
  const RecordFilter filter_;
  const std::optional<size_t> cutBytes_;
  const bool showsStored_;
  RecordJson writer_;
  size_t limit_ = 0, allBytes_ = 0, allRecords_ = 0;
  Json records_, sizes_;
};

// The shipped decoder counts only if it has a source of schemas, because its framing also fits many binary numbers.
bool hasUsableDecoder(admin::Context& context) {
  const auto& tables = context.startConfig().pluginTables();
  const auto table = tables.find("schema-decoder");
  const bool hasSchemas =
      table != tables.end() && (table->second.contains("registry.url") || table->second.contains("schema.dir"));
  return std::ranges::any_of(context.plugins().recordDecoders(),
                             [&](const auto& decoder) { return hasSchemas || decoder->name() != "schema"; });
}

Reply answerScan(Call& call) {
  const Result<metadata::TopicRef> topic = topicAtLeader(call, admin::Operation::read);
  if (!topic) co_return topic.failure();
  co_await RequestTime(call.context, call.principal).pause();
  Result<RecordFilter> filter;
  if (call.has("filter")) filter = co_await compileFilter(call.context.shard(), call.at("filter"));
  if (!filter) co_return filter.failure();
  const auto collector = std::make_shared<RecordCollector>(
      std::move(*filter), call.has("cut_bytes") ? std::optional<size_t>(call.integer("cut_bytes")) : std::nullopt,
      call.flag("as_stored"));
  PartitionReader reader(
      call, *topic,
      {.isCommittedOnly = call.flag("committed"),
       .withMarkers = call.flag("markers"),
       .decodes = call.flag("decode") && hasUsableDecoder(call.context),
       .pool = call.has("filter") ? Pool::search : Pool::browse,
       .bytesMax = static_cast<uint64_t>(std::min(call.arguments.value("bytes_max", kScanBytesMax), kScanBytesMax)),
       .timeMax = kScanTimeMax});
  Json result;
  for (const Json& item : call.at("partitions")) {
    const OffsetRange range{Offset(item.at("from").get<int64_t>()), Offset(item.at("to").get<int64_t>())};
    collector->begin(item.at("limit").get<size_t>());
    const ReadProgress progress = co_await reader.read(item.at("partition").get<int32_t>(), range, collector);
    // The records before a failure are returned. The next scan meets the failure again.
    const bool hasFailed = progress.failure && progress.next == range.first;
    result["partitions"].push_back(hasFailed ? failureJson(*progress.failure)
                                             : collector->finish(progress, reader.throttle()));
  }
  co_return std::move(result);
}

constexpr Route kScanRoutes[] = {
    {.name = kBoundsRoute, .awaitsTransfers = true, .handle = answerBounds},
    {.name = kScanRoute, .awaitsTransfers = true, .handle = answerScan},
    {.name = kFieldScanRoute, .awaitsTransfers = true, .handle = answerScan},
};

}  // namespace

bool RecordFilter::mayTakeTooLong(const PrintedRecord& record) const {
  if (parsesJson && record.value && record.value->size() > kFilteredJsonBytesMax) return true;
  if (keyInstructions + headerInstructions + valueInstructions <= kSmallPatternInstructionsMax) return false;
  const auto sizeOf = [](const std::optional<Bytes>& part) { return part ? part->size() : 0; };
  uint64_t steps = keyInstructions * sizeOf(record.key) + valueInstructions * sizeOf(record.value);
  for (const auto& header : record.headers) steps += headerInstructions * sizeOf(header.second);
  return steps > kMatchStepsMax;
}

kj::Promise<Result<RecordFilter>> compileFilter(Shard& shard, Json filter) {
  return shard.run(Pool::search, [filter = std::move(filter)] { return filterOf(filter); });
}

std::span<const Route> scanRoutes() { return kScanRoutes; }

}  // namespace mq::api
