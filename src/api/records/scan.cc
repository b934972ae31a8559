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

// One call to each shard.
Co<BoundsList> readBounds(Call& call, TopicId topic) {
  std::vector<uint32_t> owners;
  std::map<uint32_t, std::vector<TopicIdPartition>> byOwner;
  for (const Json& item : call.at("partitions")) {
    const TopicIdPartition id{topic, item.at("partition").get<int32_t>()};
    byOwner[owners.emplace_back(call.context.shardOf(id))].push_back(id);
  }
  BoundsList bounds(owners.size());
  for (auto& [owner, owned] : byOwner) {
    auto read = [&partitions = call.context.partitionsOf(owner), ids = std::move(owned),
                 isolation = isolationOf(call)] {
      BoundsList found;
      found.reserve(ids.size());
      for (const TopicIdPartition& id : ids) found.push_back(boundsOnShard(partitions, id, isolation));
      return found;
    };
    BoundsList part = co_await call.context.shard().call(owner, std::move(read));
    for (size_t i = 0, taken = 0; taken < part.size(); ++i)
      if (owners[i] == owner) bounds[i] = std::move(part[taken++]);
  }
  co_return std::move(bounds);
}

Co<void> whenBeyondPositions(Call& call, const BoundsList& bounds) {
  admin::Context& context = call.context;
  replica::Subscription subscription(context.shard());
  std::map<uint32_t, std::vector<std::pair<replica::SubscribedRef, Offset>>> endsByOwner;
  Duration atMost = kBoundsWait;
  const Json& items = call.at("partitions");
  for (size_t i = 0; i < bounds.size(); ++i) {
    if (!bounds[i]) {
      atMost = kFailedBoundsWait;
      continue;
    }
    if (bounds[i]->end.value() > items.at(i).value("position", int64_t{-1})) co_return;
    const uint32_t owner = context.shardOf(bounds[i]->id);
    endsByOwner[owner].emplace_back(subscription.add(bounds[i]->id, owner, i), bounds[i]->end);
  }
  for (const auto& [owner, owned] : endsByOwner) {
    auto subscribe = [&partitions = context.partitionsOf(owner), isolation = isolationOf(call), ends = owned] {
      return std::ranges::any_of(ends, [&](const auto& end) {
        partitions.subscribers().subscribe(end.first);
        const Result<PartitionBounds> now = boundsOnShard(partitions, end.first->id, isolation);
        return !now || now->end != end.second;
      });
    };
    const bool hasMoved = co_await context.shard().call(owner, std::move(subscribe));
    if (hasMoved) co_return;
  }
  co_await subscription.wait(1, 0).ignoreResult().exclusiveJoin(context.shard().after(atMost));
}

Json boundsJson(const Result<PartitionBounds>& bounds, const Result<replica::FoundOffset>* atTime) {
  if (!bounds) return failureJson(bounds.failure());
  if (atTime != nullptr && !*atTime) return failureJson(atTime->failure());
  const int64_t end = bounds->end.value();
  Json item;
  item["start"] = bounds->start.value();
  item["end"] = end;
  if (bounds->highWatermark != bounds->end) item["unstable"] = bounds->highWatermark.value() - end;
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
  Json& items = result["partitions"];
  for (size_t i = 0; i < bounds.size(); ++i)
    items.push_back(boundsJson(bounds[i], times.empty() ? nullptr : &times[i]));
  co_return std::move(result);
}

// --- scan

constexpr int64_t kScanBytesMax = 8_MiB;
constexpr Duration kScanTimeMax = 500ms;
constexpr size_t kScanResultBytesMax = 4_MiB;    // the last record may pass it
constexpr size_t kScanResultRecords = 2000;      // without records_max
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

// What the partitions of one scan share.
struct ScanState {
  RecordFilter filter;
  std::optional<size_t> cutBytes;
  bool showsStored = false;
  RecordJson writer;
  size_t bytes = 0, records = 0, recordsMax = 0;  // of the result
};

// The fields `matches` and `not_numbers`, or null.
Json matchFields(const RecordFilter& filter, Bytes value) {
  Json fields;
  for (const auto& [before, text, after] : filter.shown.matchesIn(value))
    fields["matches"].push_back({{"before", before}, {"text", text}, {"after", after}});
  for (const FieldFilter& comparison : filter.numberComparisons)
    if (!comparison.findsNumber(asText(value))) fields["not_numbers"].push_back(comparison.name);
  return fields;
}

// Keeps the matching records of one partition.
class RecordCollector final : public RecordVisitor {
 public:
  RecordCollector(std::shared_ptr<ScanState> scan, size_t limit) : scan_(std::move(scan)), limit_(limit) {}

  bool isFull() const override {
    return count_ >= limit_ || scan_->bytes >= kScanResultBytesMax || scan_->records >= scan_->recordsMax;
  }
  Result<void> visit(const PrintedRecord& record, const record::RecordView& stored) override {
    ScanState& scan = *scan_;
    if (scan.filter.mayTakeTooLong(record))
      return failure(Error::invalidRegularExpression,
                     "the patterns are too complex for a record of {}; simplify them, or filter with mq consume",
                     humanBytes(stored.sizeBytes));
    if (!scan.filter.matcher.matches(record)) return {};
    Json further = scan.cutBytes && record.value ? matchFields(scan.filter, *record.value) : Json();
    Result<std::string> text = showRecord(scan.writer, scan.showsStored ? withStoredBytes(record, stored) : record,
                                          stored, scan.cutBytes, std::move(further));
    if (!text) return text.failure();
    ++count_;
    ++scan.records;
    scan.bytes += text->size();
    records_.emplace_back(record.offset);
    records_.emplace_back(stored.timestamp.value());
    records_.emplace_back(std::move(*text));
    return {};
  }
  Json finish(const ReadProgress& progress, Duration throttle) {
    Json item;
    item["next"] = progress.next.value();
    item["scanned_bytes"] = progress.bytes;
    item["scanned_records"] = progress.records;
    item["throttle_ms"] = throttle / 1ms;
    item["undecoded_records"] = progress.undecoded;
    if (progress.deleted > 0) item["deleted_offsets"] = progress.deleted;
    if (progress.isPending) item["pending"] = true;
    item["records"] = std::move(records_);
    return item;
  }

 private:
  const std::shared_ptr<ScanState> scan_;
  const size_t limit_;
  size_t count_ = 0;
  Json::array_t records_;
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
  const auto scan = std::make_shared<ScanState>();
  scan->filter = std::move(*filter);
  if (call.has("cut_bytes")) scan->cutBytes = call.integer("cut_bytes");
  scan->recordsMax = call.arguments.value("records_max", kScanResultRecords);
  scan->showsStored = call.flag("as_stored");
  PartitionReader reader(
      call, *topic,
      {.isCommittedOnly = call.flag("committed"),
       .withMarkers = call.flag("markers"),
       .decodes = call.flag("decode") && hasUsableDecoder(call.context),
       .pool = call.has("filter") ? Pool::search : Pool::browse,
       .bytesMax = static_cast<uint64_t>(std::min(call.arguments.value("bytes_max", kScanBytesMax), kScanBytesMax)),
       .timeMax = kScanTimeMax});
  std::vector<std::shared_ptr<RecordCollector>> collectors;
  std::vector<PartitionRead> reads;
  for (const Json& item : call.at("partitions")) {
    reads.push_back({item.at("partition").get<int32_t>(),
                     {Offset(item.at("from").get<int64_t>()), Offset(item.at("to").get<int64_t>())},
                     collectors.emplace_back(std::make_shared<RecordCollector>(scan, item.at("limit").get<size_t>()))});
  }
  co_await reader.read(reads);
  Json result;
  Json& items = result["partitions"];
  for (size_t i = 0; i < reads.size(); ++i) {
    const ReadProgress& progress = reads[i].progress;
    // The records before a failure are returned. The next scan meets the failure again.
    const bool hasFailed = progress.failure && progress.next == reads[i].range.first;
    items.push_back(hasFailed ? failureJson(*progress.failure) : collectors[i]->finish(progress, reader.throttle()));
  }
  co_return std::move(result);
}

constexpr Route kScanRoutes[] = {
    {.name = kBoundsRoute, .awaitsTransfers = true, .handle = answerBounds},
    {.name = kScanRoute, .awaitsTransfers = true, .handle = answerScan},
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
