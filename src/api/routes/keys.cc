// The most frequent keys. They come from a sample of the newest records, taken on request, so appends count nothing.
#include <algorithm>
#include <cmath>
#include <map>

#include "api/common_fields.h"
#include "api/json_text.h"
#include "api/records/partition_reader.h"
#include "api/records/record_form.h"
#include "api/records/topic_reader.h"
#include "api/routes/tables.h"
#include "formats/json_tree.h"

namespace mq::api {
namespace {

// Follows leaders.h. Items: from, to, and bytes_max.
constexpr std::string_view kSampleKeysRoute = "records.sample-keys";
constexpr uint64_t kSampleBytesMax = 64_MiB;  // of all partitions, decompressed
constexpr Duration kSampleTimeMax = 5s;
constexpr size_t kShownKeyBytesMax = 1024;

class KeyCounter final : public RecordVisitor {
 public:
  explicit KeyCounter(uint64_t bytesMax) : bytesMax_(bytesMax) {}

  bool isFull() const override { return bytes_ > bytesMax_; }
  Result<void> visit(const PrintedRecord& record, const record::RecordView& stored) override {
    ++records_;
    bytes_ += stored.sizeBytes;
    if (!record.key) {
      ++keyless_;
      return {};
    }
    Use& use = uses_[std::string(asText(*record.key))];
    ++use.records;
    use.bytes += record.value.value_or(Bytes()).size();
    return {};
  }

  // Frees the counts, so it is called in the pool too.
  Json finish(int32_t partition, size_t limit) {
    const std::map<std::string, Use> uses = std::move(uses_);
    std::vector<const std::pair<const std::string, Use>*> top;
    top.reserve(uses.size());
    for (const auto& entry : uses) top.push_back(&entry);
    std::ranges::stable_sort(top, std::greater(), [](const auto* entry) { return entry->second.records; });
    top.resize(std::min(top.size(), limit));
    Json result = {{"records", records_}, {"keyless", keyless_}, {"keys", Json::array()}};
    for (const auto* entry : top) {
      result["keys"].push_back({{"key", jsonOfBytes(cutAtCharacter(asBytes(entry->first), kShownKeyBytesMax))},
                                {"key_bytes", entry->first.size()},
                                {"partition", partition},
                                {"records", entry->second.records},
                                {"bytes", entry->second.bytes}});
    }
    return result;
  }

 private:
  struct Use {
    uint64_t records = 0, bytes = 0;
  };
  const uint64_t bytesMax_;
  uint64_t records_ = 0, keyless_ = 0, bytes_ = 0;
  std::map<std::string, Use> uses_;
};

Reply sampleKeys(Call& call) {
  const Result<metadata::TopicRef> topic = topicAtLeader(call, admin::Operation::read);
  if (!topic) co_return topic.failure();
  PartitionReader reader(
      call, *topic,
      {.isCommittedOnly = false, .pool = Pool::search, .bytesMax = UINT64_MAX, .timeMax = kSampleTimeMax});
  if (reader.throttle() > 0s) co_return fetchQuotaFailure(call, reader.throttle());
  Json result;
  for (const Json& item : call.at("partitions")) {
    const auto partition = item.at("partition").get<int32_t>();
    const OffsetRange range{Offset(item.at("from").get<int64_t>()), Offset(item.at("to").get<int64_t>())};
    auto counter = std::make_shared<KeyCounter>(item.at("bytes_max").get<uint64_t>());
    PartitionRead read{partition, range, counter};
    co_await reader.read(std::span(&read, 1));
    ReadProgress& progress = read.progress;
    if (progress.isPending && progress.records == 0) progress.failure = notReadyFailure((*topic)->name, partition);
    auto finish = [counter, partition, limit = call.integer("limit")] { return counter->finish(partition, limit); };
    Json counted = co_await call.context.shard().run(Pool::search, std::move(finish));
    result["partitions"].push_back(progress.failure ? failureJson(*progress.failure) : std::move(counted));
  }
  co_return std::move(result);
}

// Each partition contributes as much as it had of the recent records, so a key's share of the sample is its share of
// the traffic. Without recent records, all retained ones count.
std::vector<Json> samplesOf(std::vector<InputPartition>& inputs, int64_t records) {
  if (std::ranges::none_of(inputs, &InputPartition::unread))
    for (InputPartition& input : inputs) input.position = input.start;
  double total = 0;
  for (const InputPartition& input : inputs) total += static_cast<double>(input.unread());
  std::vector<Json> samples;
  for (const InputPartition& input : inputs) {
    if (input.unread() == 0) continue;
    const double share = static_cast<double>(input.unread()) / total;
    const auto count = std::min(input.unread(), static_cast<int64_t>(std::ceil(share * static_cast<double>(records))));
    samples.push_back({{"partition", input.partition},
                       {"from", input.end - count},
                       {"to", input.end},
                       {"bytes_max", static_cast<uint64_t>(share * kSampleBytesMax)}});
  }
  return samples;
}

Json joinSamples(std::vector<Result<Json>> answers, size_t limit) {
  int64_t records = 0, keyless = 0;
  std::vector<std::pair<int64_t, Json*>> top;
  for (Result<Json>& answer : answers) {
    if (!answer) continue;
    records += answer->at("records").get<int64_t>();
    keyless += answer->at("keyless").get<int64_t>();
    for (Json& key : answer->at("keys")) top.emplace_back(key.at("records").get<int64_t>(), &key);
  }
  std::ranges::stable_sort(top, std::greater(), [](const auto& entry) { return entry.first; });
  top.resize(std::min(top.size(), limit));
  Json result = {{"items", Json::array()}, {"sampled_records", records}, {"keyless_records", keyless}};
  for (const auto& [count, key] : top) {
    (*key)["share"] = static_cast<double>(count) / static_cast<double>(records);
    result["items"].push_back(std::move(*key));
  }
  return result;
}

Reply listKeys(Call& call) {
  const std::optional<int32_t> partition = partitionArgument(call);
  const Result<metadata::TopicRef> topic = findTopicOf(call, admin::Operation::read, call.text("topic"), partition);
  if (!topic) co_return topic.failure();
  TopicReader reader = readerOfRecent(call, *topic, partition);
  co_await reader.locate();
  const std::vector<Json> samples = samplesOf(reader.inputs(), call.integer("sample"));
  LeaderRequest request{.route = kSampleKeysRoute, .partitions = samples};
  request.arguments["limit"] = call.integer("limit");
  std::vector<Result<Json>> answers = co_await askLeaders(call, *topic, std::move(request));
  for (size_t i = 0; i < answers.size(); ++i) {
    const size_t input = partition ? 0 : samples[i].at("partition").get<size_t>();
    if (!answers[i]) reader.inputs()[input].failure = answers[i].failure();
  }
  if (const std::optional<Failure> failed = reader.overallFailure()) co_return *failed;
  auto join = [answers = std::move(answers), limit = call.integer("limit")]() mutable {
    return joinSamples(std::move(answers), limit);
  };
  Json result = co_await call.context.shard().run(Pool::browse, std::move(join));
  result["errors"] = reader.errors();
  co_return std::move(result);
}

constexpr Field kKeysArguments[] = {
    kTopicArgument,
    kReadPartitionArgument,
    optional("sample", integer(1, 100'000), "About how many of the newest records to read.", "10000"),
    optional("limit", integer(1, 100), "The number of keys to show.", "10"),
};
constexpr Field kKeyUseFields[] = {
    field("key", anything(), "In the form of a record's key. It is cut after 1024 bytes."),
    field("key_bytes", integer(0), "The size of the whole key."),
    field("partition", integer(0), "The partition. A key that is in several partitions is listed for each."),
    field("records", integer(1), "Its records in the sample."),
    field("bytes", integer(0), "The size of their values."),
    field("share", number(), "Its part of the sample, from 0 to 1."),
};
constexpr Field kKeysResult[] = {
    field("items", listOf(object("KeyUse", kKeyUseFields)), "The keys with the most records first."),
    field("sampled_records", integer(0),
          "The size of the sample. It has only the last 15 minutes, unless those are empty."),
    field("keyless_records", integer(0), "The records of the sample that have no key."),
    kPartitionErrorsResult,
};

constexpr Route kKeyRoutes[] = {
    {.name = "records.keys",
     .path = "/topics/{topic}/keys",
     .summary = "Show the keys that have the most of the newest records.",
     .needs = "Read on the topic",
     .arguments = kKeysArguments,
     .result = kKeysResult,
     .handle = listKeys},
    {.name = kSampleKeysRoute, .handle = sampleKeys},
};

}  // namespace

std::span<const Route> keyRoutes() { return kKeyRoutes; }

}  // namespace mq::api
