#include "api/group_survey.h"

#include <algorithm>

#include "admin/group_status.h"
#include "api/partition_offsets.h"
#include "api/service.h"
#include "api/typed_json.h"

namespace mq::api {

template <>
inline constexpr auto kMembers<link::GroupReader> =
    std::array{member<&link::GroupReader::group>("group"),
               member<&link::GroupReader::name, &TopicPartition::topic>(Field{.name = "topic"}),
               member<&link::GroupReader::name, &TopicPartition::partition>(Field{.name = "partition"}),
               member<&link::GroupReader::offset>("offset")};

namespace {

// The number of partitions of __consumer_offsets that each node leads.
std::map<NodeId, int64_t> coordinatorCounts(const metadata::Image& image) {
  std::map<NodeId, int64_t> counts;
  if (const metadata::TopicRef topic = image.topic("__consumer_offsets"))
    for (const metadata::PartitionRef& partition : topic->partitions) ++counts[partition->leader];
  return counts;
}

}  // namespace

Co<std::vector<int64_t>> highWatermarksOf(Service& service, std::vector<TopicPartition> partitions) {
  const auto gathered = co_await gatherOffsets(service, std::move(partitions));
  std::vector<int64_t> ends;
  ends.reserve(gathered.partitions.size());
  for (const auto& offsets : gathered.partitions) ends.push_back(offsets ? offsets->highWatermark : -1);
  co_return ends;
}

Reply countGroupsHere(Call& call) {
  const int64_t led = coordinatorCounts(call.context.image())[call.context.node()];
  const admin::GroupSizes all = co_await admin::groupSizes(call.context);
  if (!all.isComplete) co_return Error::coordinatorLoadInProgress;
  Json result = Json::object();
  result["partitions"] = led;
  result["groups"] = std::ranges::count(all.groups, call.text("type"),
                                        [](const coordinator::GroupSize& group) { return kafkaName(group.type); });
  co_return result;
}

Co<Result<void>> checkNoGroups(Service& service, security::Principal principal, std::string type) {
  const std::map<NodeId, int64_t> coordinators = coordinatorCounts(service.context().image());
  Json arguments = Json::object();
  arguments["type"] = type;
  for (const auto& coordinator : coordinators) {
    Result<Json> counts = Error::coordinatorNotAvailable;
    if (coordinator.first != kNoNode)
      counts = co_await service.callBroker(coordinator.first, kCountGroupsRoute, principal, arguments, kBrokerTimeout);
    if (!counts || counts->at("partitions") != coordinator.second) {
      co_return failure(Error::coordinatorNotAvailable,
                        "A coordinator cannot confirm that it has no {} group. Try again when all brokers are up.",
                        type);
    }
    if (counts->at("groups") != 0)
      co_return failure(Error::nonEmptyGroup, "A {} group exists. Deleting it also deletes its offsets.", type);
  }
  co_return {};
}

Reply findReadersHere(Call& call) {
  const int64_t led = coordinatorCounts(call.context.image())[call.context.node()];
  const auto readers = co_await link::readersOfBroker(call.context, call.at("topics").get<std::vector<std::string>>());
  if (!readers) co_return readers.failure();
  Json result = Json::object();
  result["partitions"] = led;
  result["readers"] = encoded(*readers);
  co_return result;
}

Co<Result<link::GroupReaders>> findReaders(Service& service, std::vector<std::string> topics) {
  const std::map<NodeId, int64_t> coordinators = coordinatorCounts(service.context().image());
  Json arguments = Json::object();
  arguments["topics"] = topics;
  link::GroupReaders all;
  for (const auto& coordinator : coordinators) {
    Result<Json> response = Error::coordinatorNotAvailable;
    if (coordinator.first != kNoNode)
      response = co_await service.callBroker(coordinator.first, kGroupReadersRoute, {}, arguments, kBrokerTimeout);
    auto readers = decoded<link::GroupReaders>(response, "readers");
    if (!readers || decoded<int64_t>(response, "partitions").value_or(-1) != coordinator.second)
      co_return Failure(Error::coordinatorNotAvailable, "a coordinator is down or loads");
    std::ranges::move(*readers, std::back_inserter(all));
  }
  co_return std::move(all);
}

}  // namespace mq::api
