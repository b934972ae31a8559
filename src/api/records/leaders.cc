#include "api/records/leaders.h"

#include <map>
#include <numeric>

#include "admin/lookup.h"
#include "api/placement.h"
#include "api/topic_lookup.h"
#include "base/escape.h"
#include "base/wording.h"

namespace mq::api {
namespace {

constexpr Duration kLeaderRetryPause = 100ms;

struct LeaderCall {
  std::vector<size_t> places;  // in the request
  kj::Promise<Result<Json>> reply;
};

// Fails the partitions that have no leader.
std::vector<LeaderCall> callLeaders(Call& call, const metadata::Topic& asked, const LeaderRequest& request,
                                    const std::vector<size_t>& places, std::vector<Result<Json>>& results) {
  const metadata::TopicRef topic = call.context.image().topic(asked.id);
  std::map<NodeId, std::vector<size_t>> byLeader;
  for (const size_t place : places) {
    const auto index = request.partitions[place].at("partition").get<int32_t>();
    const metadata::Partition* partition = topic ? topic->partition(index) : nullptr;
    if (partition == nullptr)
      results[place] = topicWasDeleted(asked);
    else if (partition->leader == kNoNode)
      results[place] = failure(Error::leaderNotAvailable, "The partition {}:{} has no leader.", asked.name, index);
    else
      byLeader[partition->leader].push_back(place);
  }
  std::vector<LeaderCall> calls;
  for (auto& [leader, led] : byLeader) {
    Json arguments = request.arguments;
    arguments["topic"] = asked.name;
    arguments["topic_id"] = asked.id.toString();
    Json& items = arguments["partitions"];
    for (const size_t place : led) items.push_back(request.partitions[place]);
    calls.push_back({std::move(led), call.askBroker(leader, request.route, std::move(arguments), request.limit)});
  }
  return calls;
}

Result<Json> partOfReply(Result<Json>& reply, size_t index) {
  if (!reply) return reply.failure();
  Json& item = reply->at("partitions").at(index);
  if (!item.contains("error")) return Result<Json>(std::in_place, std::move(item));
  return Failure(static_cast<Error>(item.at("error").get<int16_t>()), item.at("message").get<std::string>());
}

}  // namespace

Co<std::vector<Result<Json>>> askLeaders(Call& call, metadata::TopicRef topic, LeaderRequest request) {
  Shard& shard = call.context.shard();
  const Instant giveUpAt = shard.now() + request.patience;
  std::vector<Result<Json>> results(request.partitions.size());
  std::vector<size_t> open(results.size());
  std::iota(open.begin(), open.end(), size_t{0});
  while (true) {
    std::vector<LeaderCall> calls = callLeaders(call, *topic, request, open, results);
    for (LeaderCall& asked : calls) {
      Result<Json> reply = co_await asked.reply;
      for (size_t i = 0; i < asked.places.size(); ++i) results[asked.places[i]] = partOfReply(reply, i);
    }
    std::erase_if(open, [&](size_t place) {
      const Error error = results[place].errorCode();
      if (error == Error::requestTimedOut) return !request.repeatsUnanswered;
      return !isMisplaced(RunsAt::leader, error) && error != Error::offsetNotAvailable;
    });
    if (open.empty() || shard.now() >= giveUpAt) co_return std::move(results);
    co_await shard.after(kLeaderRetryPause);
  }
}

Result<metadata::TopicRef> findTopicOf(Call& call, admin::Operation operation, const std::string& name,
                                       std::optional<int32_t> partition) {
  auto topic = admin::findTopic(call.context, call.principal, operation, name);
  if (topic.errorCode() == Error::unknownTopicOrPartition) return unknownTopic(name);
  if (topic && partition && (*topic)->partition(*partition) == nullptr) return unknownPartition(**topic, *partition);
  return topic;
}

std::optional<int32_t> partitionArgument(const Call& call) {
  return call.has("partition") ? std::optional(call.integer32("partition")) : std::nullopt;
}

Failure topicWasDeleted(const metadata::Topic& topic) {
  return failure(Error::unknownTopicOrPartition, "The topic {} was deleted.", quoteShort(topic.name));
}

Failure fetchQuotaFailure(const Call& call, Duration pause) {
  return failure(Error::throttlingQuotaExceeded, "{} has exceeded its consumer_byte_rate. Try again in {}.",
                 escapeText(call.principal.name), humanDuration(static_cast<uint64_t>(pause / 1ms)));
}

Result<metadata::TopicRef> topicAtLeader(Call& call, admin::Operation operation) {
  auto topic = admin::findTopic(call.context, call.principal, operation, call.text("topic"));
  if (topic ? (*topic)->id.toString() == call.text("topic_id") : topic.errorCode() != Error::unknownTopicOrPartition)
    return topic;
  return failure(Error::notLeaderOrFollower, "Broker {} does not know the topic {}.", call.context.node(),
                 quoteShort(call.text("topic")));
}

Json failureJson(const Failure& failure) {
  // The asking broker knows the partition, so the metadata of this one is behind or ahead.
  const Error error = failure.error == Error::unknownTopicOrPartition ? Error::notLeaderOrFollower : failure.error;
  return {{"error", static_cast<int16_t>(error)}, {"message", failure.message}};
}

std::string messageOf(const Failure& failure) {
  return failure.message.empty() ? std::string(meaningOf(failure.error)) : failure.message;
}

Json partitionErrorJson(int32_t partition, const Failure& failure) {
  return {{"partition", partition}, {"error", kafkaName(failure.error)}, {"message", messageOf(failure)}};
}

}  // namespace mq::api
