// Asks the leaders of a topic's partitions, with one call for each broker.
//
// The internal route gets `topic`, `topic_id` and the list `partitions`, whose items have a `partition`. It returns the
// list `partitions` in the same order. An item of that list is an answer, or failureJson().
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "admin/context.h"
#include "api/route.h"

namespace mq::api {

inline constexpr Duration kLeaderPatience = 3s;

struct LeaderRequest {
  std::string_view route;
  Json arguments = Json::object();  // the same for all brokers
  std::vector<Json> partitions = {};
  Duration limit = 10s;                 // of each call
  Duration patience = kLeaderPatience;  // how long a partition may be between two leaders
  bool repeatsUnanswered = false;       // the first call after a restart of the leader may use a dead connection
};
// One result for each of request.partitions.
Co<std::vector<Result<Json>>> askLeaders(Call& call, metadata::TopicRef topic, LeaderRequest request);

// The topic, if the principal may perform the operation on it, and if it has the partition.
Result<metadata::TopicRef> findTopicOf(Call& call, admin::Operation operation, const std::string& name,
                                       std::optional<int32_t> partition);
std::optional<int32_t> partitionArgument(const Call& call);
Failure topicWasDeleted(const metadata::Topic& topic);
Failure fetchQuotaFailure(const Call& call, Duration pause);

// For the internal routes. A broker that does not know the topic id yet returns NOT_LEADER_OR_FOLLOWER.
Result<metadata::TopicRef> topicAtLeader(Call& call, admin::Operation operation);
Json failureJson(const Failure& failure);

// A result that several partitions contribute to is incomplete without some of them, and says so.
inline constexpr Field kPartitionErrorFields[] = {
    field("partition", integer(0), "The number of the partition."),
    field("error", text(), "Kafka's name of the error."),
    field("message", text(), "What went wrong."),
};
inline constexpr Field kPartitionErrorsResult = field("errors", listOf(object("PartitionError", kPartitionErrorFields)),
                                                      "The partitions that could not be read. Their part is missing.");
Json partitionErrorJson(int32_t partition, const Failure& failure);
std::string messageOf(const Failure& failure);  // never empty

}  // namespace mq::api
