#include "api/topic_lag.h"

#include <set>

#include "admin/group_status.h"
#include "api/lag_memory.h"
#include "api/service.h"
#include "base/escape.h"
#include "monitor/groups/group_watch.h"
#include "runtime/pace.h"

namespace mq::api {
namespace {

void keepLargerLag(TopicLag& largest, const TopicLag& other) {
  if (!largest.records || !other.records)
    largest = {std::nullopt, std::nullopt};
  else if (!largest.group || *other.records > *largest.records)
    largest = other;
}

std::set<NodeId> groupCoordinatorsOf(const metadata::Image& image) {
  std::set<NodeId> brokers;
  if (const metadata::TopicRef offsets = image.topic("__consumer_offsets"))
    for (const metadata::PartitionRef& partition : offsets->partitions) brokers.insert(partition->leader);
  return brokers;
}

}  // namespace

// The result has [records, group] for each topic that a group reads, or null if that is unknown.
Reply answerTopicLags(Call& call) {
  const auto topics = call.at("topics").get<std::set<std::string>>();
  admin::GroupSizes all = co_await admin::groupSizes(call.context);
  std::map<std::string, TopicLag> largest;
  const std::vector<monitor::GroupBatch> batches = monitor::batchesOf(all.groups);
  co_await reserveLagMemory(call, batches);
  for (const monitor::GroupBatch batch : batches) {
    const auto statuses = co_await monitor::statusesOf(call.context, batch, nullptr, all.isComplete);
    std::vector<monitor::GroupLag> groups;
    Pace pace(call.context.shard());
    for (const coordinator::GroupSummary& group : statuses) {
      if (!call.context.allows(call.principal, security::onGroup(admin::Operation::describe, group.id))) continue;
      monitor::GroupLag lag = monitor::committedOf(group);
      std::erase_if(lag.lags, [&](const auto& entry) { return !topics.contains(entry.first.topic); });
      if (!lag.lags.empty()) groups.push_back(std::move(lag));
      if (pace.isDue()) co_await pace.pause();
    }
    const monitor::LagReading reading = co_await call.service.groups().measure(std::move(groups));
    for (const monitor::GroupLag& group : reading.groups) {
      std::map<std::string, TopicLag> own;
      for (const auto& [partition, lag] : group.lags) {
        std::optional<int64_t>& sum = own[partition.topic].records;
        sum = sum && lag.records ? std::optional(*sum + *lag.records) : std::nullopt;
      }
      for (const auto& [topic, lag] : own) keepLargerLag(largest[topic], {lag.records, distinctUtf8(group.group)});
      if (pace.isDue()) co_await pace.pause();
    }
  }
  if (!all.isComplete) co_return Error::coordinatorLoadInProgress;
  Json result = Json::object();
  for (const auto& [topic, lag] : largest)
    result[topic] = lag.records ? Json::array({*lag.records, *lag.group}) : Json();
  co_return std::move(result);
}

Co<std::map<std::string, TopicLag>> gatherTopicLags(Call& call, std::vector<std::string> topics) {
  std::map<std::string, TopicLag> lags;
  if (topics.empty()) co_return lags;
  std::set<NodeId> awaited = groupCoordinatorsOf(call.context.image());
  const Json arguments = {{"topics", topics}};
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kTopicLagsRoute, arguments, 2 * kBrokerTimeout);
  for (const auto& [broker, result] : replies) {
    if (!result) continue;
    awaited.erase(broker);
    for (const auto& [topic, lag] : result->get_ref<const Json::object_t&>())
      keepLargerLag(lags[topic], lag.is_null() ? TopicLag{std::nullopt, std::nullopt}
                                               : TopicLag{lag.at(0).get<int64_t>(), lag.at(1).get<std::string>()});
  }
  for (const std::string& topic : topics) {
    TopicLag& lag = lags[topic];
    if (!awaited.empty()) lag = {std::nullopt, std::nullopt};
  }
  co_return lags;
}

}  // namespace mq::api
