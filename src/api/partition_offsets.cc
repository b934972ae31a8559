#include "api/partition_offsets.h"

#include <algorithm>
#include <map>
#include <span>

#include "admin/context.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "api/typed_json.h"
#include "runtime/pace.h"

namespace mq::api {
namespace {

// The arguments are {"topics": [{"id": ID, "partitions": [N, ...]}, ...]}. The result is {"offsets": [...]}, with four
// numbers for each partition in that order. One flat list costs far less to build and parse than an object for each.
constexpr std::string_view kOffsetsRoute = "partitions.leader-offsets";
constexpr size_t kNumbersPerPartition = 4;
constexpr PartitionOffsets kUnknownOffsets{.start = -1};
constexpr size_t kPartitionsPerTurn = 250;

std::vector<PartitionOffsets> readOnShard(replica::Partitions& partitions, const std::vector<TopicIdPartition>& ids) {
  std::vector<PartitionOffsets> found(ids.size(), kUnknownOffsets);
  for (size_t i = 0; i < ids.size(); ++i) {
    const replica::Partition* partition = partitions.find(ids[i]);
    if (partition == nullptr) continue;
    if (const auto offsets = partition->readableOffsets()) {
      found[i] = {offsets->start.value(), offsets->lastStable.value(), offsets->highWatermark.value(),
                  static_cast<int64_t>(partition->sizeBytes())};
    }
  }
  return found;
}

Co<void> appendLocalOffsets(admin::Context& context, std::span<const TopicIdPartition> ids, Json& numbers) {
  std::map<uint32_t, std::vector<TopicIdPartition>> byShard;
  for (const TopicIdPartition& id : ids) byShard[context.shardOf(id)].push_back(id);
  std::vector<std::pair<uint32_t, kj::Promise<std::vector<PartitionOffsets>>>> pending;
  pending.reserve(byShard.size());
  for (auto& owned : byShard) {
    auto read = [&partitions = context.partitionsOf(owned.first), own = std::move(owned.second)] {
      return readOnShard(partitions, own);
    };
    pending.emplace_back(owned.first, context.shard().call(owned.first, std::move(read)));
  }
  std::vector<std::vector<PartitionOffsets>> found(context.shard().count());
  for (auto& reading : pending) found[reading.first] = co_await reading.second;

  std::vector<size_t> taken(found.size());
  for (const TopicIdPartition& id : ids) {
    const uint32_t shard = context.shardOf(id);
    const PartitionOffsets& offsets = found[shard][taken[shard]++];
    for (const int64_t value : {offsets.start, offsets.lastStable, offsets.highWatermark, offsets.bytes})
      numbers.push_back(value);
  }
}

// Leaves the access check to its callers.
Reply answerOffsets(Call& call) {
  std::vector<TopicIdPartition> ids;
  Pace pace(call.context.shard());
  for (const Json& topic : call.at("topics")) {
    const TopicId id = Uuid::parse(topic.at("id").get_ref<const std::string&>()).value_or(TopicId());
    for (const Json& index : topic.at("partitions")) ids.push_back({id, index.get<int32_t>()});
    if (pace.isDue()) co_await pace.pause();
  }
  Json result = Json::object();
  Json& numbers = result["offsets"] = Json::array();
  for (std::span<const TopicIdPartition> left(ids); !left.empty();) {
    const size_t count = std::min(left.size(), kPartitionsPerTurn);
    co_await appendLocalOffsets(call.context, left.first(count), numbers);
    left = left.subspan(count);
    if (pace.isDue()) co_await pace.pause();
  }
  co_return std::move(result);
}

struct LeaderQuestion {
  Json topics = Json::array();
  const metadata::Topic* lastTopic = nullptr;  // of `topics`; only compared
  std::vector<size_t> positions;               // in the caller's list
};

Co<std::map<NodeId, LeaderQuestion>> questionsByLeader(admin::Context& context,
                                                       const std::vector<TopicPartition>& partitions) {
  const metadata::ImageRef image = context.feed().image();
  Pace pace(context.shard());
  std::map<NodeId, LeaderQuestion> questions;
  metadata::TopicRef topic;
  for (size_t position = 0; position < partitions.size(); ++position) {
    const TopicPartition& name = partitions[position];
    if (topic == nullptr || topic->name != name.topic) {
      if (pace.isDue()) co_await pace.pause();
      topic = image->topic(name.topic);
    }
    const metadata::Partition* partition = topic ? topic->partition(name.partition) : nullptr;
    if (partition == nullptr || partition->leader == kNoNode) continue;
    LeaderQuestion& question = questions[partition->leader];
    if (std::exchange(question.lastTopic, topic.get()) != topic.get())
      question.topics.emplace_back(Json::object())["id"] = topic->id.toString();
    question.topics.back()["partitions"].push_back(name.partition);
    question.positions.push_back(position);
  }
  co_return std::move(questions);
}

void takeAnswer(std::span<const int64_t> numbers, const std::vector<size_t>& positions, GatheredOffsets& into,
                std::vector<size_t>& refused) {
  for (size_t i = 0; i < positions.size(); ++i) {
    const auto row = numbers.subspan(i * kNumbersPerPartition);
    if (row[0] >= 0)
      into.partitions[positions[i]] = PartitionOffsets{row[0], row[1], row[2], row[3]};
    else
      refused.push_back(positions[i]);
  }
}

// `refused` gets the positions of the partitions whose leader answers without offsets.
Co<GatheredOffsets> askLeaders(Service& service, const std::vector<TopicPartition>& partitions, Duration limit,
                               std::vector<size_t>& refused) {
  std::map<NodeId, LeaderQuestion> questions = co_await questionsByLeader(service.context(), partitions);
  std::vector<kj::Promise<Result<Json>>> pending;
  pending.reserve(questions.size());
  for (auto& asked : questions) {
    Json arguments = Json::object();
    arguments["topics"] = std::move(asked.second.topics);
    pending.push_back(service.callBroker(asked.first, kOffsetsRoute, {}, std::move(arguments), limit));
  }
  GatheredOffsets gathered;
  gathered.partitions.resize(partitions.size());
  auto reply = pending.begin();
  for (const auto& asked : questions) {
    const auto numbers = decoded<std::vector<int64_t>>(co_await *reply++, "offsets");
    if (numbers && numbers->size() == asked.second.positions.size() * kNumbersPerPartition)
      takeAnswer(*numbers, asked.second.positions, gathered, refused);
    else
      gathered.unavailableBrokers.push_back(asked.first);
  }
  co_return std::move(gathered);
}

constexpr Route kPartitionOffsetRoutes[] = {{.name = kOffsetsRoute, .handle = answerOffsets}};

}  // namespace

// During a hand-over, neither the former leader nor the new one tells its offsets for a moment.
Co<GatheredOffsets> gatherOffsets(Service& service, std::vector<TopicPartition> partitions, Duration limit) {
  constexpr Duration kHandOverWithin = 300ms;
  std::vector<size_t> refused, refusedAgain;
  GatheredOffsets gathered = co_await askLeaders(service, partitions, limit, refused);
  if (refused.empty() || !gathered.unavailableBrokers.empty()) co_return std::move(gathered);
  co_await service.context().shard().after(kHandOverWithin);
  std::vector<TopicPartition> moving;
  moving.reserve(refused.size());
  for (const size_t position : refused) moving.push_back(partitions[position]);
  GatheredOffsets again = co_await askLeaders(service, moving, limit, refusedAgain);
  for (size_t i = 0; i < refused.size(); ++i) gathered.partitions[refused[i]] = again.partitions[i];
  gathered.unavailableBrokers = std::move(again.unavailableBrokers);
  co_return std::move(gathered);
}

std::span<const Route> partitionOffsetRoutes() { return kPartitionOffsetRoutes; }

}  // namespace mq::api
