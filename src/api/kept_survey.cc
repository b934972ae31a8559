#include "api/kept_survey.h"

#include <algorithm>
#include <set>

#include "admin/coordinators.h"
#include "admin/lookup.h"
#include "api/records/leaders.h"
#include "api/routes/tables.h"
#include "api/typed_json.h"
#include "base/escape.h"
#include "storage/disks.h"

namespace mq::api {

template <>
inline constexpr auto kMembers<KeptBytes> = std::array{
    member<&KeptBytes::topicId>("id"), member<&KeptBytes::local>("local"), member<&KeptBytes::tiered>("tiered")};
template <>
inline constexpr auto kMembers<LeaderStarts> =
    std::array{member<&LeaderStarts::stored>("stored"),
               member<&LeaderStarts::visible>("visible"),
               member<&LeaderStarts::retained>("retained"),
               member<&LeaderStarts::hasUnreported>("has_unreported"),
               member<&LeaderStarts::isStartByRetention>("is_start_by_retention"),
               member<&LeaderStarts::isRetentionLowered>("is_retention_lowered")};

namespace {

constexpr std::string_view kKeptBytesRoute = "deleted.own-bytes";
constexpr std::string_view kKeptGroupsRoute = "deleted.own-groups";
constexpr std::string_view kKeptCommitsRoute = "deleted.own-commits";
constexpr std::string_view kLeaderStartsRoute = "deleted.leader-starts";
constexpr Duration kKeptSurveyTimeout = 5s;
constexpr Duration kCommitsAwaited = 2s;

struct HiddenReplica {
  TopicIdPartition id;
  bool isLeader = false;
  std::optional<replica::HiddenStatus> status = std::nullopt;  // nullopt: its log is offline
};

// The replicas on this broker of the given partitions.
Co<std::vector<HiddenReplica>> readHiddenReplicas(admin::Context& context, std::vector<TopicIdPartition> ids) {
  const auto shared = std::make_shared<const std::vector<TopicIdPartition>>(std::move(ids));
  auto pending = admin::onEachShard(context, &admin::Context::partitionsOf, [shared](replica::Partitions& partitions) {
    std::vector<HiddenReplica> found;
    for (const TopicIdPartition& id : *shared) {
      replica::Partition* partition = partitions.find(id);
      if (partition == nullptr) continue;
      found.push_back({id, partition->isLeader()});
      if (!partition->offlineReason()) found.back().status = partition->hidden().status();
    }
    return found;
  });
  std::vector<HiddenReplica> all;
  for (auto& reading : pending) {
    const std::vector<HiddenReplica> part = co_await reading;
    all.insert(all.end(), part.begin(), part.end());
  }
  co_return all;
}

Co<std::vector<HiddenReplica>> readKeptReplicas(admin::Context& context) {
  std::vector<TopicIdPartition> ids;
  for (const auto& [id, hidden] : context.image().allHidden())
    if (hidden->isKept()) ids.push_back(id);
  return readHiddenReplicas(context, std::move(ids));
}

Reply answerKeptBytes(Call& call) {
  const std::vector<HiddenReplica> replicas = co_await readKeptReplicas(call.context);
  std::map<TopicId, KeptBytes> byTopic;
  for (const HiddenReplica& one : replicas) {
    if (!one.status) continue;
    byTopic[one.id.topic].local += one.status->localBytes;
    if (one.isLeader) byTopic[one.id.topic].tiered += one.status->tieredBytes;
  }
  for (const storage::KeptLogInfo& log : call.context.disks().keptLogs()) byTopic[log.id.topic].local += log.bytes;
  Json items = Json::array();
  for (auto& [id, bytes] : byTopic) {
    bytes.topicId = id.toString();
    items.push_back(encoded(bytes));
  }
  co_return Json{{"items", std::move(items)}};
}

Reply answerKeptGroups(Call& call) {
  auto pending = admin::onEachShard(call.context, &admin::Context::coordinatorOf,
                                    [topic = topicIdArgument(call)](coordinator::GroupCoordinator& groups) {
                                      return groups.groupsWithKeptOffsets(topic);
                                    });
  Json items = Json::array();
  for (auto& reading : pending) {
    const std::vector<std::string> ids = co_await reading;
    for (const std::string& id : ids) items.push_back(escapeText(id));
  }
  co_return Json{{"items", std::move(items)}};
}

// It waits a little, because a commit takes milliseconds. A coordinator that loads may have one too.
Reply answerKeptCommits(Call& call) {
  using Ids = std::vector<std::string>;
  co_await reachAskingBroker(call);
  const auto list = [topic = topicIdArgument(call)](auto& transactions, const auto&, auto answer, auto& effects) {
    effects.answer(std::move(answer), transactions.committingIn(topic));
  };
  Shard& shard = call.context.shard();
  for (const Instant end = shard.now() + kCommitsAwaited;; co_await shard.after(50ms)) {
    auto pending = admin::onEachShard(call.context, &admin::Context::transactionsOf,
                                      [list](auto& there) { return admin::listLed<Ids>(there, list); });
    bool isDone = true;
    for (auto& reading : pending) {
      const Result<Ids> ids = co_await reading;
      isDone = isDone && ids && ids->empty();
    }
    if (isDone || shard.now() >= end) co_return Json{{"is_done", isDone}};
  }
}

Reply answerLeaderStarts(Call& call) {
  co_await reachAskingBroker(call);
  const TopicId topic = topicIdArgument(call);
  std::vector<TopicIdPartition> ids;
  for (const Json& asked : call.at("partitions")) ids.push_back({topic, asked.at("partition").get<int32_t>()});
  const std::vector<HiddenReplica> replicas = co_await readHiddenReplicas(call.context, ids);
  std::map<int32_t, LeaderStarts> led;
  for (const HiddenReplica& one : replicas)
    if (one.isLeader && one.status)
      led[one.id.partition] = {one.status->storedStart,        one.status->visibleStart,
                               one.status->retainedFrom,       one.status->hasUnreported,
                               one.status->isStartByRetention, one.status->isRetentionLowered};
  const Json notLed =
      failureJson(failure(Error::notLeaderOrFollower, "Broker {} does not serve it.", call.context.node()));
  Json rows = Json::array();
  for (const TopicIdPartition& id : ids)
    rows.push_back(led.contains(id.partition) ? encoded(led[id.partition]) : notLed);
  co_return Json{{"partitions", std::move(rows)}};
}

constexpr Route kKeptSurveyRoutes[] = {{.name = kKeptBytesRoute, .handle = answerKeptBytes},
                                       {.name = kKeptGroupsRoute, .handle = answerKeptGroups},
                                       {.name = kKeptCommitsRoute, .handle = answerKeptCommits},
                                       {.name = kLeaderStartsRoute, .handle = answerLeaderStarts}};

}  // namespace

Co<Result<void>> readCurrentMetadata(Call& call) {
  const auto quorum = co_await call.context.controller().ask(quorum::DescribeQuorumRequest());
  if (!quorum) co_return quorum.failure();
  co_return Result<void>();
}

Co<KeptSurvey> surveyKept(Call& call) {
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kKeptBytesRoute, {}, kKeptSurveyTimeout);
  KeptSurvey survey;
  for (const KeptBytes& part : joinedRows<KeptBytes>(replies, "items", survey.unavailableBrokers)) {
    KeptBytes& sum = survey.byTopicId[part.topicId];
    sum.local += part.local;
    sum.tiered += part.tiered;
  }
  co_return std::move(survey);
}

Co<std::map<DiskIndex, uint64_t>> keptBytesByDisk(admin::Context& context) {
  auto pending = admin::onEachShard(context, &admin::Context::partitionsOf,
                                    [](replica::Partitions& partitions) { return partitions.hiddenBytes(); });
  std::map<DiskIndex, uint64_t> all;
  for (const storage::KeptLogInfo& log : context.disks().keptLogs()) all[log.disk] += log.bytes;
  for (auto& reading : pending) {
    const std::map<DiskIndex, uint64_t> part = co_await reading;
    for (const auto& [disk, bytes] : part) all[disk] += bytes;
  }
  co_return all;
}

Co<std::map<TopicIdPartition, uint64_t>> hiddenBytesByReplica(admin::Context& context) {
  const std::vector<HiddenReplica> replicas = co_await readKeptReplicas(context);
  std::map<TopicIdPartition, uint64_t> bytes;
  for (const HiddenReplica& one : replicas)
    if (one.status) bytes[one.id] = one.status->localBytes;
  co_return bytes;
}

Co<std::vector<std::string>> findGroupsWithKeptOffsets(Call& call, TopicId topic) {
  const Json arguments = {{"topic_id", topic.toString()}};
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kKeptGroupsRoute, arguments);
  std::vector<NodeId> unavailable;
  std::vector<std::string> groups = joinedRows<std::string>(replies, "items", unavailable);
  std::ranges::sort(groups);
  co_return groups;
}

Co<AwaitedCommits> awaitCommits(Call& call, TopicId topic) {
  const metadata::ImageRef image = call.context.feed().image();
  const metadata::TopicRef states = image->topic(coordinator::kTransactionsTopic);
  if (!states) co_return AwaitedCommits();
  const Json arguments = {{"topic_id", topic.toString()}, {"offset", image->offset()}};
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kKeptCommitsRoute, arguments, kKeptSurveyTimeout);
  AwaitedCommits awaited;
  std::set<NodeId> done;
  for (const auto& [broker, answer] : replies) {
    const bool isOlder = answer.errorCode() == Error::unsupportedVersion;
    if (isOlder) awaited.older.push_back(broker);
    if (isOlder || (answer && answer->value("is_done", false))) done.insert(broker);
  }
  const metadata::TopicRef later = call.context.image().topic(states->id);
  for (int32_t index = 0; index < states->partitionCount(); ++index) {
    const metadata::Partition& asked = *states->partition(index);
    if (!done.contains(asked.leader) || !later || later->partition(index)->leaderEpoch != asked.leaderEpoch)
      awaited.areDone = false;
  }
  co_return awaited;
}

Co<void> reachAskingBroker(Call& call) {
  co_await call.context.feed().reached(call.integer("offset"));
  co_await call.context.whenOpened();
}

TopicId topicIdArgument(const Call& call) { return Uuid::parse(call.text("topic_id")).value_or(TopicId()); }

Co<std::vector<Result<LeaderStarts>>> askLeaderStarts(Call& call, metadata::TopicRef topic,
                                                      std::vector<int32_t> indexes) {
  LeaderRequest request{.route = kLeaderStartsRoute, .limit = 3s, .patience = 8s, .repeatsUnanswered = true};
  request.arguments["offset"] = call.context.image().offset();
  for (const int32_t index : indexes) request.partitions.emplace_back()["partition"] = index;
  const std::vector<Result<Json>> answers = co_await askLeaders(call, std::move(topic), std::move(request));
  std::vector<Result<LeaderStarts>> starts;
  starts.reserve(answers.size());
  for (const Result<Json>& answer : answers) starts.push_back(decoded<LeaderStarts>(answer));
  co_return starts;
}

std::span<const Route> keptSurveyRoutes() { return kKeptSurveyRoutes; }

}  // namespace mq::api
