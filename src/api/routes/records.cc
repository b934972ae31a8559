// Read a page of records, or follow a topic.
#include <algorithm>

#include "api/common_fields.h"
#include "api/records/filter_arguments.h"
#include "api/records/page.h"
#include "api/records/record_form.h"
#include "api/records/tail.h"
#include "api/routes/tables.h"
#include "api/service.h"

namespace mq::api {
namespace {

Result<TopicReader> openPageReader(Call& call) {
  const bool isFromEnd = call.has("last") || call.events != nullptr;
  Result<TopicReader> reader = openReader(call, {isFromEnd ? ReadStart::Kind::end : ReadStart::Kind::offset});
  if (!reader || call.has("cursor") || !call.has("before")) return reader;
  if (!call.has("last")) return Failure(Error::invalidRequest, "The field 'before' needs the field 'last'.");
  if (const Result<void> resumed = reader->resume(call.text("before")); !resumed) return resumed.failure();
  return reader;
}

// `first` are the positions before the records, and the reader's are after them.
Json recordPageJson(TopicReader& reader, std::vector<FoundRecord> records, const std::vector<int64_t>& first) {
  bool hasPrevious = false;
  for (size_t input = 0; input < first.size(); ++input) hasPrevious |= first[input] > reader.inputs()[input].start;
  const auto isAtEnd = [](const InputPartition& input) { return !input.failure && input.unread() == 0; };
  Json result = {{"records", Json::array()},
                 {"cursor", reader.cursorAt(reader.positions())},
                 {"previous", hasPrevious ? Json(reader.cursorAt(first)) : Json()},
                 {"at_end", std::ranges::all_of(reader.inputs(), isAtEnd)},
                 {"undecoded_records", reader.undecodedRecords()},
                 {"deleted_offsets", reader.deletedOffsets()},
                 {"errors", reader.errors()}};
  for (FoundRecord& record : records) result["records"].push_back(std::move(record.json));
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
  co_await reader.locate();
  if (const std::optional<Failure> failed = reader.overallFailure()) co_return *failed;

  std::vector<int64_t> first = reader.positions();
  std::vector<FoundRecord> records;
  if (call.has("last") && !call.has("cursor")) {
    records = co_await readPage(reader, Direction::backward, call.integer("last"));
    for (size_t input = 0; input < first.size(); ++input) std::swap(first[input], reader.inputs()[input].position);
  } else if (call.events == nullptr) {
    records = co_await readPage(reader, Direction::forward, call.integer("limit"));
  }
  if (const std::optional<Failure> failed = reader.overallFailure(); failed && records.empty()) co_return *failed;
  if (call.events == nullptr) co_return recordPageJson(reader, std::move(records), first);
  searchSlot.resize(0);  // a tail counts as a stream
  Failure ended = co_await tailRecords(reader, *call.events, std::move(records));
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
constexpr Field kReadResult[] = {
    field("records", listOf(kRecordType), "Merged by timestamp, oldest first. Each partition keeps its order."),
    kReadCursorResult,
    field("previous", text().orNull(), "Pass it as `before` for the records that precede the page, if any."),
    field("at_end", boolean(), "Whether no record follows at present."),
    kUndecodedResult,
    kDeletedResult,
    kPartitionErrorsResult,
    kFilterWarningsResult,
};
constexpr Field kTailPosition[] = {kReadCursorResult, kUndecodedResult, kDeletedResult, kPartitionErrorsResult,
                                   kFilterWarningsResult};
constexpr Field kTailEvents[] = {
    field("record", kRecordType, "A record. Without a start, the stream begins at the end of each partition."),
    field("position", object(kTailPosition), "Sent at the beginning and after each group of records."),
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
