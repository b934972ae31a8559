// Read a page of records, or follow a topic.
#include <algorithm>

#include "api/common_fields.h"
#include "api/json_text.h"
#include "api/records/filter_arguments.h"
#include "api/records/page.h"
#include "api/records/record_form.h"
#include "api/records/tail.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "base/saturating.h"

namespace mq::api {
namespace {

Result<TopicReader> openPageReader(Call& call) {
  const bool isFromEnd = call.has("last") || call.events != nullptr;
  Result<TopicReader> reader = openReader(call, {isFromEnd ? ReadStart::Kind::end : ReadStart::Kind::offset});
  if (!reader) return reader;
  if (call.events != nullptr && (call.has("end_offset") || call.has("end_ms")))
    return Failure(Error::invalidRequest, "A stream has no end, so it takes neither 'end_offset' nor 'end_ms'.");
  if (call.has("since") && !call.has("last"))
    return Failure(Error::invalidRequest, "The field 'since' needs the field 'last'.");
  if (call.has("cursor") || !call.has("before")) return reader;
  if (!call.has("last")) return Failure(Error::invalidRequest, "The field 'before' needs the field 'last'.");
  if (const Result<void> resumed = reader->resume(call.text("before")); !resumed) return resumed.failure();
  return reader;
}

// The reader's positions are after the records.
struct RecordPage {
  std::vector<int64_t> first;  // the positions before the records
  std::vector<FoundRecord> records = {};
  int64_t skipped = 0;  // the offsets between `since` and `first`
};

// The records that precede the reader's positions. `since` has a floor for each input, or kNoPosition.
Co<RecordPage> readNewest(TopicReader& reader, std::vector<int64_t> since) {
  std::vector<InputPartition>& inputs = reader.inputs();
  for (size_t index = 0; index < inputs.size(); ++index)
    inputs[index].start = std::max(inputs[index].start, since[index]);
  RecordPage page{.first = reader.positions()};
  page.records = co_await readPage(reader, Direction::backward, reader.call().integer("last"));
  for (size_t index = 0; index < inputs.size(); ++index) {
    InputPartition& input = inputs[index];
    std::swap(page.first[index], input.position);
    if (since[index] == kNoPosition) continue;
    if (input.failure || input.position < since[index]) {  // it goes on at its floor, and so skips nothing
      std::erase_if(page.records, [index](const FoundRecord& record) { return record.input == index; });
      page.first[index] = input.position = since[index];
    }
    page.skipped = saturatingAdd(page.skipped, page.first[index] - since[index]);
  }
  co_return std::move(page);
}

Json recordPageJson(TopicReader& reader, RecordPage page) {
  const std::vector<int64_t>& first = page.first;
  bool hasPrevious = false;
  for (size_t input = 0; input < first.size(); ++input) hasPrevious |= first[input] > reader.inputs()[input].start;
  const auto isAtEnd = [](const InputPartition& input) { return !input.failure && input.unread() == 0; };
  Json result = {{"records", Json::array()},
                 {"cursor", reader.cursorAt(reader.positions())},
                 {"previous", hasPrevious ? Json(reader.cursorAt(first)) : Json()},
                 {"at_end", std::ranges::all_of(reader.inputs(), isAtEnd)},
                 {"undecoded_records", reader.undecodedRecords()},
                 {"deleted_offsets", reader.deletedOffsets()},
                 {"unstable_offsets", reader.unstableOffsets()},
                 {"errors", reader.errors()}};
  for (FoundRecord& record : page.records) result["records"].push_back(finishedJson(std::exchange(record.text, {})));
  if (reader.call().has("since")) result["skipped_offsets"] = page.skipped;
  addFilterWarnings(reader.call(), result);
  return result;
}

Reply readRecords(Call& call) {
  Result<TopicReader> opened = openPageReader(call);
  if (!opened) co_return opened.failure();
  TopicReader& reader = *opened;
  Budget::Share searchSlot(call.service.budgets().searches, call.principal);
  if (hasFilter(call)) {
    if (const Result<void> taken = searchSlot.take(1); !taken) co_return taken.failure();
    if (const Result<void> valid = co_await applyFilter(reader, Json::object()); !valid) co_return valid.failure();
  }
  Result<std::vector<int64_t>> since = std::vector<int64_t>(reader.inputs().size(), kNoPosition);
  if (call.has("since")) since = reader.positionsIn(call.text("since"));
  if (!since) co_return since.failure();
  const WallMs began = call.context.shard().wallNow();
  co_await reader.locate();
  if (const Result<void> ended = co_await reader.applyEnd(); !ended) co_return ended.failure();
  if (const std::optional<Failure> failed = reader.overallFailure()) co_return *failed;

  RecordPage page{.first = reader.positions()};
  if (call.has("last") && !call.has("cursor"))
    page = co_await readNewest(reader, std::move(*since));
  else if (call.events == nullptr)
    page.records = co_await readPage(reader, Direction::forward, call.integer("limit"));
  if (const std::optional<Failure> failed = reader.overallFailure(); failed && page.records.empty()) co_return *failed;
  if (call.events == nullptr) co_return recordPageJson(reader, std::move(page));
  searchSlot.resize(0);  // a tail counts as a stream
  reader.fixEndAt(began);
  Json opening = {{"start", reader.cursorAt(page.first)}};
  if (call.has("since")) opening["skipped_offsets"] = page.skipped;
  Failure ended = co_await tailRecords(reader, *call.events, std::move(page.records), std::move(opening));
  co_return std::move(ended);
}

constexpr Field kReadArguments[] = {
    kTopicArgument,
    kReadPartitionArgument,
    kReadOffsetArgument,
    optional("time_ms", integer(0), "Begin at the first record of each partition that is not older than this time."),
    optional("last", integer(1, 1000), "Read this many of the newest records, or of those before the given start."),
    kReadCursorArgument,
    optional("before", text(), "With last: the value of `previous` from an earlier result."),
    optional("since", text(), "With last: a cursor. Only records that follow it are read."),
    kEndOffsetArgument,
    kEndTimeArgument,
    optional("limit", integer(1, 1000),
             "The most records on a page. Large records make a page shorter, and so does a filter after 8 s or 1 GiB.",
             "100"),
    kKeyFilterArgument,
    kHeaderFilterArgument,
    kGrepFilterArgument,
    kFieldFilterArgument,
    kNotFilterArgument,
    kIsolationArgument,
    kCutBytesArgument,
    kDecodeArgument,
};
constexpr Field kReadCursorResult = field("cursor", text(), "Pass it as `cursor` for the records that follow.");
constexpr Field kSkippedResult =
    optional("skipped_offsets", integer(0), "With since: how many offsets lie between it and the last records.");
constexpr Field kReadResult[] = {
    field("records", listOf(kRecordType), "Merged by timestamp, oldest first. Each partition keeps its order."),
    kReadCursorResult,
    field("previous", text().orNull(), "Pass it as `before` for the records that precede the page, if any."),
    field("at_end", boolean(), "Whether no record follows at present."),
    kUndecodedResult,
    kDeletedResult,
    kUnstableResult,
    kSkippedResult,
    kPartitionErrorsResult,
    kFilterWarningsResult,
};
constexpr Field kTailPosition[] = {
    kReadCursorResult,     optional("start", text(), "In the first event: the cursor before the stream's records."),
    kSkippedResult,        kUndecodedResult,
    kDeletedResult,        kPartitionErrorsResult,
    kFilterWarningsResult,
};
constexpr Field kTailEvents[] = {
    field("record", kRecordType, "A record. Without a start, the stream begins at the end of each partition."),
    field("position", object(kTailPosition),
          "Sent at the beginning, after each group of records, and when a partition fails, returns or loses unread "
          "records."),
};

constexpr Route kRecordRoutes[] = {
    {.name = "records.read",
     .path = "/topics/{topic}/records",
     .summary = "Read a page of records in the form of mq-json(7), or follow the topic as a stream of events.",
     .needs = "Read on the topic",
     .arguments = kReadArguments,
     .result = kReadResult,
     .events = kTailEvents,
     .awaitsTransfers = true,
     .handle = readRecords},
};

}  // namespace

std::span<const Route> recordRoutes() { return kRecordRoutes; }

}  // namespace mq::api
