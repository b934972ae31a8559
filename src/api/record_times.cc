#include "api/record_times.h"

#include <array>
#include <map>

#include "admin/context.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "api/topic_lookup.h"
#include "api/typed_json.h"
#include "record/batch.h"
#include "runtime/pace.h"
#include "storage/cold_range.h"

namespace mq::api {
namespace {

// The arguments are {"budget_ms": N, "places": [TOPIC_ID, PARTITION, OFFSET, ...]}. The result is {"times": [...]}.
constexpr std::string_view kTimesRoute = "partitions.record-times";
constexpr size_t kValuesPerPlace = 3;
constexpr int64_t kTimeUnknown = -1, kOnlyMarkersLeft = -2, kTimeNotReady = -3;
constexpr int kMarkersSkippedMax = 64;
constexpr Duration kNotReadyPause = 10ms;

// A fetch would count as a consumer's traffic, so it is used only where the local log cannot help.
Result<storage::LogSlice> firstBatchAt(replica::Partition& partition, Offset from, Offset end) {
  storage::Log* log = partition.tieredLog();
  if (log != nullptr && from >= std::max(partition.localStart(), partition.logStart()))
    return log->read(from, 1, end, true, storage::Disk::avoid);
  replica::Fetched fetched =
      partition.fetch({.from = from, .bytesMax = 1, .firstBatchWhole = true, .disk = storage::Disk::avoid});
  if (fetched.error != Error::none) return fetched.error;
  return storage::LogSlice{.file = std::move(fetched.file), .position = fetched.position};
}

// Never waits for the disk. What the page cache lacks is added to `cold`.
int64_t lookUpTime(replica::Partition& partition, Offset from, std::vector<storage::ColdRange>& cold) {
  const auto offsets = partition.readableOffsets();
  if (!offsets) return kTimeUnknown;
  const Offset end = offsets->highWatermark;
  if (from >= end) return kTimeUnknown;
  for (int skipped = 0; skipped < kMarkersSkippedMax; ++skipped) {
    auto slice = firstBatchAt(partition, from, end);
    if (!slice) return kTimeUnknown;
    if (slice->cold.file) cold.push_back(std::move(slice->cold));
    if (!slice->file) return kTimeNotReady;
    std::array<uint8_t, record::Layout::kHeaderBytes> header{};
    if (slice->file->read(slice->position, header) != header.size()) return kTimeUnknown;
    const admin::FirstTime first = admin::timeOfFirst(header, from.value(), end.value());
    if (first.nothingLeft) return kOnlyMarkersLeft;
    const record::BatchView batch(header);
    // Compaction keeps a producer's last batch even without records.
    if (!batch.isControl() && batch.recordCount() > 0) return first.ms.value_or(kTimeUnknown);
    from = batch.nextOffset();
  }
  return kTimeUnknown;
}

Co<std::vector<int64_t>> timesOnShard(Shard& shard, replica::Partitions& partitions, std::vector<RecordPlace> places,
                                      Duration budget) {
  const Instant deadline = shard.now() + budget;
  std::vector<int64_t> times(places.size(), kTimeNotReady);
  for (int pass = 0; pass <= storage::kLoadsMax && std::ranges::count(times, kTimeNotReady) > 0; ++pass) {
    std::vector<storage::ColdRange> cold;
    size_t lookups = 0;
    Pace pace(shard);
    for (size_t i = 0; i < places.size() && (lookups == 0 || shard.now() < deadline); ++i) {
      if (times[i] != kTimeNotReady) continue;
      replica::Partition* partition = partitions.find(places[i].partition);
      times[i] = partition ? lookUpTime(*partition, Offset(places[i].offset), cold) : kTimeUnknown;
      ++lookups;
      if (pace.isDue()) co_await pace.pause();
    }
    if (shard.now() >= deadline) break;
    // Without a cold range, a lookup waits for an index or for a download from tiered storage.
    if (!cold.empty())
      co_await storage::load(shard, std::move(cold));
    else if (std::ranges::count(times, kTimeNotReady) > 0)
      co_await shard.after(kNotReadyPause);
  }
  co_return times;
}

// The places that one shard or broker is asked about, and where they are in the whole list.
struct PlaceGroup {
  std::vector<RecordPlace> places;
  std::vector<size_t> positions;
};

// Leaves the access check to its callers.
Reply answerTimes(Call& call) {
  const Json& values = call.at("places");
  const size_t count = values.size() / kValuesPerPlace;
  std::map<uint32_t, PlaceGroup> byShard;
  TopicIdPartition id;
  for (size_t i = 0; i < count; ++i) {
    const auto value = [&](size_t column) -> const Json& { return values.at(i * kValuesPerPlace + column); };
    if (i == 0 || value(0) != values.at((i - 1) * kValuesPerPlace))
      id.topic = Uuid::parse(value(0).get_ref<const std::string&>()).value_or(TopicId());
    id.partition = value(1).get<int32_t>();
    PlaceGroup& group = byShard[call.context.shardOf(id)];
    group.places.push_back({id, value(2).get<int64_t>()});
    group.positions.push_back(i);
  }
  const Duration budget = std::chrono::milliseconds(call.integer("budget_ms"));
  std::vector<kj::Promise<std::vector<int64_t>>> pending;
  pending.reserve(byShard.size());
  for (auto& owned : byShard) {
    auto lookUp = [&partitions = call.context.partitionsOf(owned.first), places = std::move(owned.second.places),
                   budget](Shard& there) mutable { return timesOnShard(there, partitions, std::move(places), budget); };
    pending.push_back(call.context.shard().call(owned.first, std::move(lookUp)));
  }
  std::vector<int64_t> times(count);
  auto reply = pending.begin();
  for (const auto& owned : byShard) {
    const std::vector<int64_t> found = co_await *reply++;
    for (size_t i = 0; i < found.size(); ++i) times[owned.second.positions[i]] = found[i];
  }
  co_return Json{{"times", times}};
}

Json timesQuestion(const std::vector<RecordPlace>& places, Duration budget) {
  Json arguments = Json::object();
  arguments["budget_ms"] = budget / 1ms;
  Json& values = arguments["places"] = Json::array();
  std::map<TopicId, std::string> texts;
  for (const RecordPlace& place : places) {
    std::string& topic = texts[place.partition.topic];
    if (topic.empty()) topic = place.partition.topic.toString();
    values.push_back(topic);
    values.push_back(place.partition.partition);
    values.push_back(place.offset);
  }
  return arguments;
}

// The lists have one item for each place.
constexpr size_t kClientPlacesMax = 3000;
constexpr Field kClientTimesArguments[] = {
    field("topics", listOf(text(1, 249), 0, kClientPlacesMax), ""),
    field("partitions", listOf(integer(0, INT32_MAX), 0, kClientPlacesMax), ""),
    field("offsets", listOf(integer(0), 0, kClientPlacesMax), ""),
};

// For the lag that commands show. Each item of the result's `times` is a timestamp, "end" if only markers are left, or
// null if the time is unknown or the principal may not describe the topic.
Reply answerClientTimes(Call& call) {
  if (auto checked = checkFields(kClientTimesArguments, call.arguments); !checked) co_return checked.failure();
  const Json &topics = call.at("topics"), &partitions = call.at("partitions"), &offsets = call.at("offsets");
  if (partitions.size() != topics.size() || offsets.size() != topics.size())
    co_return failure(Error::invalidRequest, "The lists of topics, partitions and offsets differ in length.");
  std::vector<RecordPlace> places;
  TopicId id;
  for (size_t i = 0; i < topics.size(); ++i) {
    if (i == 0 || topics[i] != topics[i - 1]) {
      const auto topic = describableTopic(call, topics[i].get_ref<const std::string&>());
      id = topic ? (*topic)->id : TopicId();
    }
    places.push_back({{id, partitions[i].get<int32_t>()}, offsets[i].get<int64_t>()});
  }
  const auto times = co_await gatherRecordTimes(call.service, std::move(places), kBrokerTimeout / 2);
  Json result = Json::object();
  Json& items = result["times"] = Json::array();
  for (const admin::FirstTime& time : times) items.push_back(time.nothingLeft ? Json("end") : orNull(time.ms));
  co_return std::move(result);
}

constexpr Route kRecordTimeRoutes[] = {
    {.name = kTimesRoute, .handle = answerTimes},
    {.name = "partitions.times", .isOnKafkaPort = true, .handle = answerClientTimes},
};

}  // namespace

Co<std::vector<admin::FirstTime>> gatherRecordTimes(Service& service, std::vector<RecordPlace> places,
                                                    Duration budget) {
  std::map<NodeId, PlaceGroup> byLeader;
  for (size_t i = 0; i < places.size(); ++i) {
    const metadata::TopicRef topic = service.context().image().topic(places[i].partition.topic);
    const metadata::Partition* partition = topic ? topic->partition(places[i].partition.partition) : nullptr;
    if (partition == nullptr || partition->leader == kNoNode) continue;
    byLeader[partition->leader].places.push_back(places[i]);
    byLeader[partition->leader].positions.push_back(i);
  }
  std::vector<kj::Promise<Result<Json>>> pending;
  pending.reserve(byLeader.size());
  for (const auto& [leader, group] : byLeader)
    pending.push_back(service.callBroker(leader, kTimesRoute, {}, timesQuestion(group.places, budget), kBrokerTimeout));

  std::vector<admin::FirstTime> times(places.size());
  auto reply = pending.begin();
  for (const auto& asked : byLeader) {
    const auto found = decoded<std::vector<int64_t>>(co_await *reply++, "times");
    const std::vector<size_t>& positions = asked.second.positions;
    if (!found || found->size() != positions.size()) continue;
    for (size_t i = 0; i < positions.size(); ++i) {
      const int64_t time = (*found)[i];
      times[positions[i]].nothingLeft = time == kOnlyMarkersLeft;
      if (time >= 0) times[positions[i]].ms = time;
    }
  }
  co_return times;
}

std::span<const Route> recordTimeRoutes() { return kRecordTimeRoutes; }

}  // namespace mq::api
