// Search. The broker that gets the request asks the leaders for one short scan after another, so nothing goes on for
// long after the client has left.
#include <algorithm>

#include "api/common_fields.h"
#include "api/json_text.h"
#include "api/records/filter_arguments.h"
#include "api/records/page.h"
#include "api/records/record_form.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "base/saturating.h"

namespace mq::api {
namespace {

constexpr Duration kDocumentTimeMax = 20s;
constexpr int64_t kDocumentHitsMax = 1000;
constexpr size_t kSearchInputsPerScan = 256;

class Search {
 public:
  Search(Call& call, TopicReader& reader);
  Reply run();

 private:
  std::string_view stopReason() const;  // empty: it goes on
  std::vector<ScanRange> nextRanges();
  Co<std::vector<Scanned>> scan(std::vector<ScanRange> ranges);
  Co<void> takeHits(ScanRange range, Scanned scanned);
  void forgiveThrottling();
  Json cost() const;

  Call& call_;
  TopicReader& reader_;
  Shard& shard_;
  const Instant began_;
  Instant deadline_;
  size_t scans_ = 0;
  int64_t hits_ = 0, hitsMax_;
  int64_t passed_ = 0;         // offsets
  std::string end_;            // a cursor
  Json kept_ = Json::array();  // the hits, if there is no stream
  size_t keptBytes_ = 0;
};

Search::Search(Call& call, TopicReader& reader)
    : call_(call),
      reader_(reader),
      shard_(call.context.shard()),
      began_(shard_.now()),
      hitsMax_(call.integer("limit")) {
  const Duration timeout = durationOfMs(call.integer("timeout_ms"));
  deadline_ = began_ + (call.events != nullptr ? timeout : std::min(timeout, kDocumentTimeMax));
  if (call.events == nullptr) hitsMax_ = std::min(hitsMax_, kDocumentHitsMax);
  std::vector<int64_t> ends;
  for (const InputPartition& input : reader.inputs()) ends.push_back(input.failure ? kNoPosition : input.end);
  end_ = call.has("end") ? call.text("end") : reader.cursorAt(ends);
}

Reply Search::run() {
  if (call_.events != nullptr) co_await call_.events->open();
  while (stopReason().empty()) {
    reader_.scanArguments["bytes_max"] = call_.integer("max_bytes") - static_cast<int64_t>(reader_.scannedBytes());
    const std::vector<ScanRange> ranges = nextRanges();
    std::vector<Scanned> scanned = co_await scan(ranges);
    for (size_t i = 0; i < ranges.size(); ++i) co_await takeHits(ranges[i], std::move(scanned[i]));
    call_.memory.resize(keptBytes_);
    forgiveThrottling();
    if (call_.events != nullptr) co_await call_.events->send("progress", cost(), reader_.cursorAt(reader_.positions()));
    if (reader_.throttle() > 0s) co_await shard_.after(std::min(reader_.throttle(), deadline_ - shard_.now()));
  }
  if (const std::optional<Failure> failed = reader_.overallFailure(); failed && reader_.scannedBytes() == 0)
    co_return *failed;
  Json result = cost();
  result["stopped"] = stopReason();
  result["records"] = std::move(kept_);
  result["errors"] = reader_.errors();
  addFilterWarnings(call_, result);
  co_return std::move(result);
}

std::string_view Search::stopReason() const {
  if (std::ranges::none_of(reader_.inputs(), &InputPartition::unread)) return "end";
  if (hits_ >= hitsMax_ || keptBytes_ >= kPageBytesMax) return "hits";
  if (std::cmp_greater_equal(reader_.scannedBytes(), call_.integer("max_bytes"))) return "bytes";
  return scans_ > 0 && shard_.now() >= deadline_ ? "time" : "";
}

// A leader spends its budget on the first partitions that it is asked for, so each scan begins with another one.
std::vector<ScanRange> Search::nextRanges() {
  std::vector<ScanRange> ranges;
  for (size_t index = 0; index < reader_.inputs().size(); ++index) {
    const InputPartition& input = reader_.inputs()[index];
    if (input.unread() > 0) ranges.push_back({index, input.position, input.end, static_cast<size_t>(hitsMax_ - hits_)});
  }
  std::rotate(ranges.begin(), ranges.begin() + static_cast<ptrdiff_t>(scans_++ % ranges.size()), ranges.end());
  ranges.resize(std::min(ranges.size(), kSearchInputsPerScan));
  return ranges;
}

Co<std::vector<Scanned>> Search::scan(std::vector<ScanRange> ranges) {
  // Searches that hold hits do not wait, because they could wait for each other.
  if (keptBytes_ == 0) co_await call_.memory.reserve(kPageBytesMax);
  std::vector<Scanned> scanned = co_await reader_.scan(std::move(ranges));
  size_t bytes = keptBytes_;
  for (const Scanned& part : scanned) bytes += bytesOf(part.records);
  call_.memory.resize(bytes);
  co_return std::move(scanned);
}

Co<void> Search::takeHits(ScanRange range, Scanned scanned) {
  InputPartition& input = reader_.inputs()[range.input];
  for (FoundRecord& hit : scanned.records) {
    if (hits_ >= hitsMax_ || keptBytes_ >= kPageBytesMax) {
      scanned.next = hit.offset;
      break;
    }
    ++hits_;
    if (call_.events != nullptr) {
      co_await call_.events->queue("record", std::move(hit.text));
    } else {
      keptBytes_ += hit.text.size();
      kept_.push_back(finishedJson(std::exchange(hit.text, {})));
    }
  }
  passed_ = saturatingAdd(passed_, scanned.next - input.position);
  input.position = scanned.next;
}

// A search waits for its quota instead of failing.
void Search::forgiveThrottling() {
  for (InputPartition& input : reader_.inputs())
    if (input.failure && input.failure->error == Error::throttlingQuotaExceeded) input.failure.reset();
}

Json Search::cost() const {
  int64_t remaining = 0;
  for (const InputPartition& input : reader_.inputs()) remaining = saturatingAdd(remaining, input.unread());
  // A scan may go beyond the last hit. The search that continues at the cursor counts those records.
  const auto passed = static_cast<uint64_t>(passed_);
  return {{"hits", hits_},
          {"scanned_bytes", reader_.scannedBytes()},
          {"scanned_records", std::min(reader_.scannedRecords(), passed)},
          {"undecoded_records", std::min(reader_.undecodedRecords(), passed)},
          {"deleted_offsets", reader_.deletedOffsets()},
          {"unstable_offsets", reader_.unstableOffsets()},
          {"remaining_offsets", remaining},
          {"elapsed_ms", (shard_.now() - began_) / 1ms},
          {"cursor", reader_.cursorAt(reader_.positions())},
          {"end", end_}};
}

Reply searchRecords(Call& call) {
  Result<TopicReader> reader = openReader(call, {});
  if (!reader) co_return reader.failure();
  Budget::Share slot(call.service.budgets().searches, call.principal);
  if (const Result<void> taken = slot.take(1); !taken) co_return taken.failure();
  metrics::Gauge& running = call.service.options().registries.at(0)->shard.searchesRunning;
  running.add();
  KJ_DEFER(running.subtract());

  Json times = Json::object();
  if (call.has("time_ms") && !call.flag("keep_late")) times["time_ms"] = call.at("time_ms");
  if (call.has("until_ms")) times["until_ms"] = call.at("until_ms");
  if (call.flag("as_stored")) reader->scanArguments["as_stored"] = true;
  if (const Result<void> valid = co_await applyFilter(*reader, std::move(times)); !valid) co_return valid.failure();
  co_await reader->locate();
  if (const Result<void> ended = co_await reader->applyEnd(); !ended) co_return ended.failure();
  if (const std::optional<Failure> failed = reader->overallFailure()) co_return *failed;
  Search search(call, *reader);
  co_return co_await search.run();
}

constexpr Field kSearchArguments[] = {
    kTopicArgument,
    kKeyFilterArgument,
    kHeaderFilterArgument,
    kGrepFilterArgument,
    kFieldFilterArgument,
    kNotFilterArgument,
    optional("time_ms", integer(0), "The timestamp is not before this time. The search begins there."),
    optional("keep_late", boolean(), "With time_ms: also find the records after that start whose timestamp is older.",
             "false"),
    optional("until_ms", integer(0), "The timestamp is before this time."),
    kReadPartitionArgument,
    kReadOffsetArgument,
    kReadCursorArgument,
    kEndOffsetArgument,
    kEndTimeArgument,
    optional("end", text(), "The value of `end` from an earlier result. Without it, a continued search has a new end."),
    optional("limit", integer(1, 1'000'000), "Stop after this many hits. Without a stream, 1000 is the most.", "100"),
    optional("max_bytes", integer(1, 1024_GiB), "Stop after reading about this many bytes, as stored.", "1073741824"),
    optional("timeout_ms", integer(1, 600'000), "Stop after this time. Without a stream, 20 s is the most.", "10000"),
    kIsolationArgument,
    kCutBytesArgument,
    kDecodeArgument,
    optional("as_stored", boolean(), "With decode: only the filters see the decoded form. The hits are as stored.",
             "false"),
};
// The first ten are also those of the event `progress`.
constexpr Field kSearchResult[] = {
    field("hits", integer(0), "The number of records found."),
    field("scanned_bytes", integer(0), "The bytes read, as stored."),
    field("scanned_records", integer(0), "The records tested."),
    kUndecodedResult,
    kDeletedResult,
    kUnstableResult,
    field("remaining_offsets", integer(0), "The offsets left until the end that the topic had at the beginning."),
    field("elapsed_ms", integer(0), "The time spent."),
    field("cursor", text(), "Pass it as `cursor`, with the same filters, to continue the search."),
    field("end", text(), "Pass it as `end` with the cursor, to leave out the records that are written meanwhile."),
    field("stopped", oneOf("end|hits|bytes|time"), "Whether the search reached the end, or which limit stopped it."),
    field("records", listOf(kRecordType), "The hits, in order within each partition. Empty in a stream."),
    kPartitionErrorsResult,
    kFilterWarningsResult,
};
constexpr Field kSearchEvents[] = {
    field("record", kRecordType, "A hit."),
    field("progress", object(std::span(kSearchResult).first(10)), "The cost so far. Its id continues the search."),
};

constexpr Route kSearchRoutes[] = {
    {.name = "records.search",
     .path = "/topics/{topic}/search",
     .summary = "Find records by key, header, value and time, within a budget and at a low priority.",
     .needs = "Read on the topic",
     .arguments = kSearchArguments,
     .result = kSearchResult,
     .events = kSearchEvents,
     .awaitsTransfers = true,
     .handle = searchRecords},
};

}  // namespace

std::span<const Route> searchRoutes() { return kSearchRoutes; }

}  // namespace mq::api
