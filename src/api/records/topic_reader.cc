#include "api/records/topic_reader.h"

#include <algorithm>
#include <charconv>
#include <numeric>
#include <ranges>

#include <fmt/format.h>

#include "api/json_text.h"
#include "api/records/partition_reader.h"
#include "api/records/scan.h"
#include "base/escape.h"
#include "base/saturating.h"

namespace mq::api {
namespace {

constexpr Duration kScanCallLimit = 20s;  // one record may be very large

// See kScanRoute for the two forms.
std::vector<FoundRecord> foundRecords(size_t input, Json::array_t& values) {
  std::vector<FoundRecord> records;
  for (size_t at = 0; at < values.size();) {
    if (const Json& first = values[at++]; first.is_object()) {
      records.push_back({input, first.at("offset").get<int64_t>(), first.at("ts").get<int64_t>(), printedJson(first)});
    } else {
      const auto timestamp = values.at(at++).get<int64_t>();
      records.push_back({input, first.get<int64_t>(), timestamp, std::move(values.at(at++).get_ref<std::string&>())});
    }
  }
  return records;
}

}  // namespace

size_t bytesOf(const std::vector<FoundRecord>& records) {
  size_t bytes = 0;
  for (const FoundRecord& record : records) bytes += record.text.size();
  return bytes;
}

TopicReader::TopicReader(Call& call, metadata::TopicRef topic, std::optional<int32_t> partition, bool isCommittedOnly,
                         ReadStart start)
    : call_(call),
      topic_(std::move(topic)),
      partition_(partition),
      isCommittedOnly_(isCommittedOnly),
      cursorPrefix_(fmt::format("{}.{}.", topic_->id, partition ? std::to_string(*partition) : "all")),
      start_(start) {
  if (partition) inputs_.push_back({.partition = *partition});
  for (int32_t index = 0; !partition && index < topic_->partitionCount(); ++index)
    inputs_.push_back({.partition = index});
}

void TopicReader::addNewPartitions(const metadata::Topic& current) {
  for (auto index = static_cast<int32_t>(inputs_.size()); !partition_ && index < current.partitionCount(); ++index)
    inputs_.push_back({.partition = index, .position = 0});
}

void TopicReader::fixEndAt(WallMs time) {
  if (start_.kind == ReadStart::Kind::end) start_ = {ReadStart::Kind::time, time.value()};
}

int64_t TopicReader::unstableOffsets() const {
  int64_t sum = 0;
  for (const InputPartition& input : inputs_) sum = saturatingAdd(sum, input.unstable);
  return sum;
}

std::vector<int64_t> TopicReader::positions() const {
  std::vector<int64_t> all;
  all.reserve(inputs_.size());
  for (const InputPartition& input : inputs_) all.push_back(input.position);
  return all;
}

// A cursor is TOPIC-ID.PARTITION.POSITION or TOPIC-ID.all.POSITION.POSITION...
std::string TopicReader::cursorAt(const std::vector<int64_t>& positions) const {
  std::string cursor = cursorPrefix_;
  for (const int64_t position : positions) cursor.append(fmt::format_int(position).c_str()) += '.';
  cursor.pop_back();
  return cursor;
}

Result<std::vector<int64_t>> TopicReader::positionsIn(std::string_view cursor) const {
  const Failure foreign =
      failure(Error::invalidRequest,
              "The cursor {} is not from a read of these partitions of {}. The topic may have been created again.",
              quoteShort(cursor), quoteShort(topic_->name));
  const std::string& prefix = cursorPrefix_;
  if (!cursor.starts_with(prefix) || cursor.size() == prefix.size()) return foreign;
  std::vector<int64_t> all(inputs_.size(), 0);  // 0 stays for the partitions that were added since
  auto position = all.begin();
  for (const auto part : std::views::split(cursor.substr(prefix.size()), '.')) {
    if (position == all.end()) return foreign;
    const std::string_view number(part.begin(), part.end());
    const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), *position);
    if (error != std::errc() || end != number.data() + number.size() || *position < kNoPosition) return foreign;
    ++position;
  }
  return all;
}

Result<void> TopicReader::resume(std::string_view cursor) {
  const Result<std::vector<int64_t>> all = positionsIn(cursor);
  if (!all) return all.failure();
  for (size_t index = 0; index < inputs_.size(); ++index) inputs_[index].position = (*all)[index];
  return {};
}

Co<void> TopicReader::locate() {
  std::vector<size_t> all(inputs_.size());
  std::iota(all.begin(), all.end(), size_t{0});
  return askBounds(std::move(all), false);
}

Co<Result<void>> TopicReader::applyEnd() {
  std::vector<int64_t> lowest(inputs_.size(), call_.has("end_offset") ? call_.integer("end_offset") : INT64_MAX);
  const auto lowerTo = [&lowest](const std::vector<int64_t>& ends) {
    for (size_t index = 0; index < ends.size(); ++index)
      if (ends[index] != kNoPosition) lowest[index] = std::min(lowest[index], ends[index]);
  };
  if (call_.has("end_ms")) lowerTo(co_await offsetsAt(call_.integer("end_ms")));
  if (call_.has("end")) {
    const Result<std::vector<int64_t>> ends = positionsIn(call_.text("end"));
    if (!ends) co_return ends.failure();
    lowerTo(*ends);
  }
  for (size_t index = 0; index < inputs_.size(); ++index) {
    InputPartition& input = inputs_[index];
    if (input.failure || lowest[index] == INT64_MAX) continue;
    deletedOffsets_ -= std::clamp<int64_t>(input.start - lowest[index], 0, input.deleted);
    if (lowest[index] < input.end) input.unstable = 0;
    input.end = std::min(input.end, std::max(lowest[index], input.start));
    if (start_.kind == ReadStart::Kind::end) input.position = std::min(input.position, input.end);
  }
  co_return Result<void>();
}

// An input whose offset cannot be found fails.
Co<std::vector<int64_t>> TopicReader::offsetsAt(int64_t timeMs) {
  TopicReader finder(call_, topic_, partition_, isCommittedOnly_, {ReadStart::Kind::time, timeMs});
  co_await finder.locate();
  for (size_t index = 0; index < inputs_.size(); ++index)
    if (!inputs_[index].failure) inputs_[index].failure = finder.inputs_[index].failure;
  co_return finder.positions();
}

Co<void> TopicReader::awaitRecords(std::vector<size_t> inputs) { return askBounds(std::move(inputs), true); }

Co<void> TopicReader::askBounds(std::vector<size_t> inputs, bool waits) {
  LeaderRequest request{.route = kBoundsRoute, .patience = patience};
  request.arguments["committed"] = isCommittedOnly_;
  request.arguments["wait"] = waits;
  for (const size_t index : inputs) {
    Json& item = request.partitions.emplace_back();
    item["partition"] = inputs_[index].partition;
    if (waits) item["position"] = inputs_[index].position;
    if (inputs_[index].position == kNoPosition && start_.kind == ReadStart::Kind::time)
      request.arguments["time_ms"] = start_.value;
  }
  const std::vector<Result<Json>> answers = co_await askLeaders(call_, topic_, std::move(request));
  for (size_t i = 0; i < inputs.size(); ++i) {
    InputPartition& input = inputs_[inputs[i]];
    const Result<Json>& answer = answers[i];
    input.failure = answer ? std::nullopt : std::optional(answer.failure());
    if (!answer) continue;
    input.start = answer->at("start").get<int64_t>();
    input.end = answer->at("end").get<int64_t>();
    input.unstable = answer->value("unstable", int64_t{0});
    const bool isNamed = input.position != kNoPosition || call_.has("offset");
    if (input.position == kNoPosition)
      input.position = start_.kind == ReadStart::Kind::offset ? start_.value : answer->value("at", input.end);
    input.deleted = isNamed ? std::max<int64_t>(input.start - input.position, 0) : 0;
    deletedOffsets_ += input.deleted;
    if (input.position < input.start) input.pendingSince.reset();
    input.position = std::max(input.position, input.start);
  }
}

Co<std::vector<Scanned>> TopicReader::scan(std::vector<ScanRange> ranges) {
  LeaderRequest request{.route = kScanRoute, .arguments = scanArguments, .limit = kScanCallLimit, .patience = patience};
  request.arguments["committed"] = isCommittedOnly_;
  request.arguments["as_text"] = true;  // without it, a leader of 0.10.0 sends objects
  for (const ScanRange& range : ranges) {
    Json& item = request.partitions.emplace_back();
    item["partition"] = inputs_[range.input].partition;
    item["from"] = range.from;
    item["to"] = range.to;
    item["limit"] = range.limit;
  }
  std::vector<Result<Json>> answers = co_await askLeaders(call_, topic_, std::move(request));
  throttle_ = 0s;
  std::vector<Scanned> scanned;
  scanned.reserve(ranges.size());
  for (size_t i = 0; i < ranges.size(); ++i) scanned.push_back(takeScanned(ranges[i], answers[i]));
  co_return std::move(scanned);
}

Scanned TopicReader::takeScanned(const ScanRange& range, Result<Json>& answer) {
  if (!answer) {
    inputs_[range.input].failure = answer.failure();
    return {.next = range.from};
  }
  Scanned scanned{.next = answer->at("next").get<int64_t>()};
  std::optional<Instant>& pendingSince = inputs_[range.input].pendingSince;
  if (scanned.next != range.from || !answer->value("pending", false))
    pendingSince.reset();
  else if (!pendingSince)
    pendingSince = call_.context.shard().now();
  scannedBytes_ += answer->at("scanned_bytes").get<uint64_t>();
  scannedRecords_ += answer->at("scanned_records").get<uint64_t>();
  deletedOffsets_ += answer->value("deleted_offsets", int64_t{0});
  undecodedRecords_ += answer->value("undecoded_records", uint64_t{0});
  scanned.records = foundRecords(range.input, answer->at("records").get_ref<Json::array_t&>());
  if (const auto pause = answer->at("throttle_ms").get<int64_t>(); pause > 0 && scanned.next == range.from) {
    throttle_ = std::max(throttle_, durationOfMs(pause));
    inputs_[range.input].failure = fetchQuotaFailure(call_, durationOfMs(pause));
  }
  return scanned;
}

void TopicReader::addUnavailableLeaders(std::vector<NodeId>& brokers) const {
  for (const InputPartition& input : inputs_) {
    const metadata::Partition* partition = call_.context.image().partition({topic_->id, input.partition});
    const bool isSilent = input.failure && input.failure->error != Error::offsetNotAvailable;
    if (isSilent && partition != nullptr && partition->leader != kNoNode) brokers.push_back(partition->leader);
  }
}

Json TopicReader::errors() const {
  Json list = Json::array();
  for (const InputPartition& input : inputs_) {
    if (input.failure || input.pendingSince)
      list.push_back(
          partitionErrorJson(input.partition, input.failure.value_or(notReadyFailure(topic_->name, input.partition))));
  }
  return list;
}

std::optional<Failure> TopicReader::overallFailure() const {
  for (const InputPartition& input : inputs_)
    if (input.failure && input.failure->error == Error::throttlingQuotaExceeded) return input.failure;
  const bool haveAllFailed =
      std::ranges::all_of(inputs_, [](const InputPartition& input) { return input.failure.has_value(); });
  return haveAllFailed ? inputs_.front().failure : std::nullopt;
}

Result<TopicReader> openReader(Call& call, ReadStart defaultStart) {
  const std::optional<int32_t> partition = partitionArgument(call);
  const Result<metadata::TopicRef> topic = findTopicOf(call, admin::Operation::read, call.text("topic"), partition);
  if (!topic) return topic.failure();
  if (call.has("offset") && call.has("time_ms"))
    return Failure(Error::invalidRequest, "The fields 'offset' and 'time_ms' exclude each other.");
  ReadStart start = defaultStart;
  if (call.has("offset")) start = {ReadStart::Kind::offset, call.integer("offset")};
  if (call.has("time_ms")) start = {ReadStart::Kind::time, call.integer("time_ms")};
  TopicReader reader(call, *topic, partition, call.text("isolation") == "read_committed", start);
  if (call.has("cut_bytes")) reader.scanArguments["cut_bytes"] = call.integer("cut_bytes");
  if (call.flag("decode")) reader.scanArguments["decode"] = true;
  if (call.has("cursor"))
    if (const Result<void> resumed = reader.resume(call.text("cursor")); !resumed) return resumed.failure();
  return reader;
}

TopicReader readerOfRecent(Call& call, metadata::TopicRef topic, std::optional<int32_t> partition) {
  const WallMs since = call.context.shard().wallNow() - kRecentTime / 1ms;
  return {call, std::move(topic), partition, false, {ReadStart::Kind::time, std::max<int64_t>(since.value(), 0)}};
}

}  // namespace mq::api
