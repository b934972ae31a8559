#include "api/kept_survey.h"

#include <algorithm>
#include <functional>

#include <fmt/ranges.h>

#include "admin/lookup.h"
#include "api/records/leaders.h"
#include "api/routes/tables.h"
#include "api/typed_json.h"
#include "storage/disks.h"

namespace mq::api {

template <>
inline constexpr auto kMembers<KeptBytes> = std::array{
    member<&KeptBytes::topicId>("id"), member<&KeptBytes::local>("local"), member<&KeptBytes::tiered>("tiered")};
template <>
inline constexpr auto kMembers<LeaderStarts> =
    std::array{member<&LeaderStarts::stored>("stored"), member<&LeaderStarts::visible>("visible"),
               member<&LeaderStarts::retained>("retained"), member<&LeaderStarts::hasUnreported>("has_unreported")};

namespace {

constexpr std::string_view kKeptBytesRoute = "deleted.own-bytes";
constexpr std::string_view kErasureRoute = "deleted.own-erasure";
constexpr std::string_view kLeaderStartsRoute = "deleted.leader-starts";
constexpr Duration kKeptSurveyTimeout = 5s;
constexpr Duration kErasureWithin = 15s;
constexpr Duration kErasurePollPause = 100ms;

using ErasedEnds = std::map<int32_t, int64_t>;  // by partition

struct HiddenReplica {
  TopicIdPartition id;
  bool isLeader = false;
  std::optional<replica::HiddenStatus> status = std::nullopt;  // nullopt: its log is offline
  Offset erasedBelow{0};
  bool isErased = false;
};

// The replicas on this broker of the given partitions. `visit` runs on the shard of each one that is online.
Co<std::vector<HiddenReplica>> readHiddenReplicas(
    admin::Context& context, std::vector<TopicIdPartition> ids,
    std::function<void(replica::HiddenRecords&, HiddenReplica&)> visit = {}) {
  const auto shared = std::make_shared<const std::vector<TopicIdPartition>>(std::move(ids));
  auto pending =
      admin::onEachShard(context, &admin::Context::partitionsOf, [shared, visit](replica::Partitions& partitions) {
        std::vector<HiddenReplica> found;
        for (const TopicIdPartition& id : *shared) {
          replica::Partition* partition = partitions.find(id);
          if (partition == nullptr) continue;
          found.push_back({id, partition->isLeader()});
          if (partition->offlineReason()) continue;
          found.back().status = partition->hidden().status();
          if (visit) visit(partition->hidden(), found.back());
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

// The internal routes get the offset of the asking broker's metadata, which may show a change that it has just made.
Co<void> reachAskingBroker(Call& call) {
  co_await call.context.feed().reached(call.integer("offset"));
  co_await call.context.whenOpened();
}

TopicId topicIdArgument(const Call& call) { return Uuid::parse(call.text("topic_id")).value_or(TopicId()); }

Reply answerKeptBytes(Call& call) {
  std::vector<TopicIdPartition> ids;
  for (const auto& [id, hidden] : call.context.image().allHidden())
    if (hidden->isKept()) ids.push_back(id);
  const std::vector<HiddenReplica> replicas = co_await readHiddenReplicas(call.context, std::move(ids));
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

// `is_busy`: files that are erased still exist. `unknown` names what this broker cannot look at. `ends` tells how far
// the partitions that it leads are erased. Later requests carry those, so that nobody waits for later deletions.
Reply answerErasure(Call& call) {
  co_await reachAskingBroker(call);
  const metadata::ImageRef image = call.context.feed().image();
  const metadata::TopicRef live = image->topic(topicIdArgument(call));
  std::vector<TopicIdPartition> ids;
  for (int32_t index = 0; live != nullptr && index < live->partitionCount(); ++index) ids.push_back({live->id, index});
  auto erase = [image, ends = call.at("ends").get<ErasedEnds>()](replica::HiddenRecords& records, HiddenReplica& one) {
    const metadata::HiddenRef hidden = image->hidden(one.id);
    const Offset ordered = hidden ? std::min(hidden->removeBelow, one.status->visibleStart) : Offset(0);
    const auto given = ends.find(one.id.partition);
    one.erasedBelow = given != ends.end() ? Offset(given->second) : std::max(ordered, one.status->storedStart);
    one.isErased = records.eraseBelow(one.erasedBelow);
  };
  const std::vector<HiddenReplica> replicas =
      co_await readHiddenReplicas(call.context, std::move(ids), std::move(erase));

  bool isBusy = std::ranges::any_of(call.context.disks().keptLogs(), [&](const storage::KeptLogInfo& log) {
    return !image->keptTopic(log.id.topic) && !image->topic(log.id.topic);
  });
  std::vector<std::string> unknown;
  ErasedEnds led;
  for (const HiddenReplica& one : replicas) {
    if (!one.status) {
      unknown.push_back(
          fmt::format("the replica {}:{} on broker {} is offline", live->name, one.id.partition, call.context.node()));
      continue;
    }
    isBusy |= !one.isErased;
    if (one.isLeader) led[one.id.partition] = one.erasedBelow.value();
  }
  for (const storage::DiskStatus& disk : call.context.disks().status())
    if (disk.state != storage::DiskState::online && disk.state != storage::DiskState::forgotten)
      unknown.push_back(fmt::format("the disk {} of broker {} is not online", disk.path, call.context.node()));
  co_return Json{{"is_busy", isBusy}, {"unknown", unknown}, {"ends", led}};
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
      led[one.id.partition] = {one.status->storedStart, one.status->visibleStart, one.status->retainedFrom,
                               one.status->hasUnreported};
  const Json notLed =
      failureJson(failure(Error::notLeaderOrFollower, "Broker {} does not serve it.", call.context.node()));
  Json rows = Json::array();
  for (const TopicIdPartition& id : ids)
    rows.push_back(led.contains(id.partition) ? encoded(led[id.partition]) : notLed);
  co_return Json{{"partitions", std::move(rows)}};
}

constexpr Route kKeptSurveyRoutes[] = {{.name = kKeptBytesRoute, .handle = answerKeptBytes},
                                       {.name = kErasureRoute, .handle = answerErasure},
                                       {.name = kLeaderStartsRoute, .handle = answerLeaderStarts}};

}  // namespace

Co<Result<void>> readCurrentMetadata(Call& call) {
  const auto quorum = co_await call.context.controller().ask(controller::DescribeQuorumRequest());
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

Co<Result<void>> awaitErasure(Call& call, metadata::TopicRef live) {
  Shard& shard = call.context.shard();
  const Instant giveUpAt = shard.now() + kErasureWithin;
  Json arguments = {
      {"offset", call.context.image().offset()}, {"topic_id", live ? live->id.toString() : ""}, {"ends", ErasedEnds()}};
  if (live) {
    const std::vector<BrokerReply> replies = co_await call.askBrokers(kErasureRoute, arguments, kKeptSurveyTimeout);
    ErasedEnds ends;
    for (const BrokerReply& reply : replies)
      if (reply.result) ends.merge(reply.result->at("ends").get<ErasedEnds>());
    arguments["ends"] = ends;
  }
  while (true) {
    const std::vector<BrokerReply> replies = co_await call.askBrokers(kErasureRoute, arguments, kKeptSurveyTimeout);
    std::vector<std::string> gaps;
    bool isBusy = false;
    for (const auto& [broker, result] : replies) {
      if (!result) {
        gaps.push_back(fmt::format("broker {} does not answer", broker));
        continue;
      }
      decodeInto(result->at("unknown"), gaps);
      if (result->at("is_busy") == false) continue;
      isBusy = true;
      gaps.push_back(fmt::format("broker {} has not removed its files yet", broker));
    }
    if (gaps.empty()) co_return Result<void>();
    if (!isBusy || shard.now() >= giveUpAt)
      co_return failure(isBusy ? Error::requestTimedOut : Error::brokerNotAvailable,
                        "Nothing of it can be restored any more, but copies may remain: {}. Each broker removes its "
                        "copies as soon as it can. Repeat the request to check that.",
                        fmt::join(gaps, "; "));
    co_await shard.after(kErasurePollPause);
  }
}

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
