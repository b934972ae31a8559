#include "api/explain/shares.h"

#include <set>

#include "admin/context.h"
#include "api/common_fields.h"
#include "base/escape.h"
#include "base/group_kinds.h"
#include "monitor/rules/shares.h"
#include "share/service.h"

namespace mq::api {
namespace {

// The callers of these two routes check Describe on the group.
constexpr std::string_view kOwnLocksRoute = "groups.own-locks", kOwnShareFindingsRoute = "groups.own-share-findings";
constexpr size_t kLocksShownMax = 1000;
constexpr size_t kRunsJudgedMax = 32;  // of a partition; the records that have failed most are its first

Co<monitor::ShareEvidence> gatherShareEvidence(admin::Context& context, const security::Principal* principal,
                                               std::string group, size_t runsMax) {
  monitor::ShareEvidence all{.group = group, .broker = context.node(), .now = context.shard().wallNow()};
  all.hasOwnOffsetReset =
      context.image().configs({metadata::ResourceType::group, group})->contains("share.auto.offset.reset");
  const auto addVisible = [&](auto& from, auto& into, auto partitionOf) {
    for (auto& item : from) {
      const metadata::TopicRef topic = context.image().topic(std::invoke(partitionOf, item).topic);
      if (topic == nullptr) continue;
      if (principal && !context.allows(*principal, security::onTopic(admin::Operation::describe, topic->name)))
        continue;
      all.topics.try_emplace(topic->id, topic->name);
      into.insert(into.end(), std::move(item));
    }
  };
  for (uint32_t index = 0; index < context.shard().count(); ++index) {
    auto look = [&service = context.sharesOf(index), group, runsMax] { return service.view(group, runsMax); };
    std::optional<share::GroupView> part = co_await context.shard().call(index, std::move(look));
    if (!part) continue;
    all.view.rules = part->rules;
    all.view.deadLetterTopic = part->deadLetterTopic;
    share::GroupHistory& history = all.view.history;
    history.counters.acquired += part->history.counters.acquired;
    history.counters.rejected += part->history.counters.rejected;
    history.counters.exhausted += part->history.counters.exhausted;
    history.topics.merge(part->history.topics);
    addVisible(part->partitions, all.view.partitions, &share::PartitionView::id);
    addVisible(part->history.archived, history.archived, &share::FailedRecords::partition);
    addVisible(part->history.expired, history.expired, &share::FailedRecords::partition);
    addVisible(part->history.lost, history.lost, &share::FailedRecords::partition);
    addVisible(part->history.beforeStart, history.beforeStart, [](const auto& entry) { return entry.first; });
  }
  co_return std::move(all);
}

// A broker that is fenced leads nothing.
Co<std::vector<BrokerReply>> askShareLeaders(Call& call, std::string_view route, std::string group) {
  const Json arguments = {{"group", group}};
  std::vector<BrokerReply> replies = co_await call.askBrokers(route, arguments);
  std::erase_if(replies, [&](const BrokerReply& reply) {
    const auto broker = call.context.image().broker(reply.broker);
    return !reply.result && (!broker || broker->fenced);
  });
  co_return std::move(replies);
}

kj::Promise<Result<Json>> askGroupType(Call& call, const std::string& group, Duration limit) {
  const Json arguments = {{"group", group}};
  kj::Promise<Result<Json>> asked = call.ask("groups.status", arguments);
  kj::Promise<void> timer = call.context.shard().after(limit);
  return asked.exclusiveJoin(timer.then([]() -> Result<Json> { return Error::requestTimedOut; }));
}

Reply judgeOwnShares(Call& call) {
  const auto evidence = co_await gatherShareEvidence(call.context, &call.principal, call.text("group"), kRunsJudgedMax);
  co_return Json{{"findings", monitor::jsonOf(shareFindingsOf(evidence))}};
}

Json lockJson(const std::string& topic, const share::PartitionView& partition, const share::OpenRecords& records) {
  const auto holder = std::ranges::find_if(
      partition.sessions, [&](const share::SessionView& one) { return one.client.member == records.member; });
  const share::Client client = holder == partition.sessions.end() ? share::Client() : holder->client;
  const bool isArchiving = share::Run{.state = records.state}.isArchiving();
  return {{"topic", topic},
          {"partition", partition.id.partition},
          {"first_offset", records.offsets.first.value()},
          {"last_offset", records.offsets.end.value() - 1},
          {"state", records.state == share::State::acquired    ? "acquired"
                    : records.state == share::State::available ? "available"
                                                               : "archiving"},
          {"delivery_count", records.deliveries},
          {"member", distinctUtf8(client.member)},
          {"client_id", distinctUtf8(client.clientId.substr(0, security::kIncidentNameBytesMax))},
          {"host", client.host},
          {"held_ms", records.heldFor / 1ms},
          {"open_ms", records.openFor / 1ms},
          {"due_ms", records.dueIn ? Json(*records.dueIn / 1ms) : Json()},
          {"dead_letter_problem", isArchiving ? distinctUtf8(partition.deadLetterProblem) : ""}};
}

Reply listOwnLocks(Call& call) {
  const auto evidence = co_await gatherShareEvidence(call.context, &call.principal, call.text("group"), kLocksShownMax);
  std::vector<std::pair<const share::PartitionView*, const share::OpenRecords*>> rows;
  size_t total = 0;
  for (const share::PartitionView& partition : evidence.view.partitions) {
    total += partition.records.size() + partition.runsOmitted;
    for (const share::OpenRecords& records : partition.records) rows.emplace_back(&partition, &records);
  }
  std::ranges::stable_sort(rows, std::greater(), [](const auto& row) { return row.second->openFor; });
  rows.resize(std::min(rows.size(), kLocksShownMax));
  Json result = {{"locks", Json::array()}, {"total", total}};
  for (const auto& [partition, records] : rows)
    result["locks"].push_back(lockJson(evidence.topics.at(partition->id.topic), *partition, *records));
  co_return std::move(result);
}

Reply listLocks(Call& call) {
  const std::string& group = call.text("group");
  const auto allowed = call.context.authorize(call.principal, security::onGroup(admin::Operation::describe, group));
  if (!allowed) co_return allowed.failure();
  // The leaders can answer while the coordinator is down.
  const Result<Json> status = co_await askGroupType(call, group, kBrokerTimeout);
  if (status.errorCode() == Error::groupIdNotFound) co_return status.failure();
  if (status && status->value("type", "") != kafkaName(GroupType::share))
    co_return failure(Error::groupIdNotFound, "The group {} is not a share group.", quoteShort(group));
  std::vector<BrokerReply> replies = co_await askShareLeaders(call, kOwnLocksRoute, group);
  std::multimap<int64_t, Json*, std::greater<>> oldestFirst;
  size_t total = 0;
  for (BrokerReply& reply : replies) {
    if (!reply.result) continue;
    total += reply.result->at("total").get<size_t>();
    for (Json& lock : reply.result->at("locks")) oldestFirst.emplace(lock.at("open_ms").get<int64_t>(), &lock);
  }
  Json locks = Json::array();
  for (const auto& [openMs, lock] : oldestFirst)
    if (locks.size() < kLocksShownMax) locks.push_back(std::move(*lock));
  const size_t omitted = total - locks.size();
  co_return Json{{"locks", std::move(locks)}, {"omitted", omitted}, {"unavailable_brokers", failedBrokers(replies)}};
}

constexpr Field kShareLock[] = {
    field("topic", text(), "The topic."),
    field("partition", integer(), "The partition."),
    field("first_offset", integer(), "The first record of the range."),
    field("last_offset", integer(), "Its last record."),
    field("state", oneOf("acquired|available|archiving"),
          "Held by a member, waiting for the next attempt, or waiting for its dead letter."),
    field("delivery_count", integer(), "The attempts so far, with the running one."),
    field("member", text(), "The member that holds the lock, or empty."),
    field("client_id", text(), "Its client id."),
    field("host", text(), "Its address."),
    field("held_ms", integer(), "For how long it has held the lock, with renewals."),
    field("open_ms", integer(), "The time since this leader first delivered or loaded the records."),
    field("due_ms", integer().orNull(), "The time until the lock or the back-off ends."),
    optional("dead_letter_problem", text(), "Why the last attempt to write the dead letters failed, or empty."),
};
constexpr Field kShareLocksArguments[] = {kGroupArgument};
constexpr Field kShareLocksResult[] = {
    field("locks", listOf(object("ShareLock", kShareLock)), "At most 1,000 ranges, the oldest first."),
    field("omitted", integer(0), "How many further ranges there are."),
    kUnavailableResult,
};

constexpr Route kShareRoutes[] = {
    {.name = "groups.locks",
     .path = "/groups/{group}/locks",
     .summary = "List the records that the members of a share group have received and not finished.",
     .needs = "Describe on the group; topics without Describe are left out",
     .arguments = kShareLocksArguments,
     .result = kShareLocksResult,
     .handle = listLocks},
    {.name = kOwnLocksRoute, .handle = listOwnLocks},
    {.name = kOwnShareFindingsRoute, .handle = judgeOwnShares},
};

}  // namespace

Co<void> explainShares(Call& call, std::string group, Explanation& into) {
  const std::vector<BrokerReply> replies = co_await askShareLeaders(call, kOwnShareFindingsRoute, std::move(group));
  for (const auto& [broker, result] : replies) {
    if (result)
      into.add(monitor::findingsIn(*result));
    else
      into.unavailableBrokers.push_back(broker);
  }
  monitor::mergeShareFindings(into.findings);
}

Co<std::vector<Finding>> ownShareConcerns(Call& call, const security::Principal* principal) {
  admin::Context& context = call.context;
  std::set<std::string> groups;
  for (uint32_t index = 0; index < context.shard().count(); ++index) {
    auto list = [&service = context.sharesOf(index)] { return service.groups(); };
    const std::vector<std::string> names = co_await context.shard().call(index, list);
    groups.insert(names.begin(), names.end());
  }
  std::vector<Finding> concerns;
  const Instant askUntil = context.shard().now() + kBrokerTimeout;
  for (const std::string& group : groups) {
    if (principal && !context.allows(*principal, security::onGroup(admin::Operation::describe, group))) continue;
    const auto evidence = co_await gatherShareEvidence(context, principal, group, kRunsJudgedMax);
    std::vector<Finding> findings = shareFindingsOf(evidence);
    std::erase_if(findings, [](const Finding& one) { return !one.isConcern(); });
    // A leader's history outlives a deleted group.
    if (principal && !findings.empty() && context.shard().now() < askUntil) {
      const Result<Json> status = co_await askGroupType(call, group, askUntil - context.shard().now());
      if (status.errorCode() == Error::groupIdNotFound) continue;
    }
    std::ranges::move(findings, std::back_inserter(concerns));
  }
  co_return std::move(concerns);
}

std::span<const Route> shareRoutes() { return kShareRoutes; }

}  // namespace mq::api
