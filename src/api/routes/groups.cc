// The routes that show consumer groups. group_changes.cc has those that change them.
#include "admin/changes.h"
#include "admin/group_status.h"
#include "admin/lookup.h"
#include "api/common_fields.h"
#include "api/event_search.h"
#include "api/group_survey.h"
#include "api/joined_page.h"
#include "api/lag_memory.h"
#include "api/list_cache.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "api/sorted_page.h"
#include "base/escape.h"
#include "coordinator/group_coordinator.h"
#include "monitor/groups/group_history.h"
#include "monitor/groups/group_view.h"
#include "monitor/groups/group_watch.h"
#include "monitor/history/event_store.h"
#include "monitor/rules/recent_changes.h"
#include "runtime/pace.h"

namespace mq::api {
namespace {

using coordinator::GroupSize, coordinator::GroupSummary;
using coordinator::MemberStatus;

constexpr std::string_view kCoordinatedGroupsRoute = "groups.coordinated";
constexpr std::string_view kDescribeGroupNeeds = "Describe on the group; topics without Describe are left out";
constexpr size_t kDeparturesShown = 100;

Json secondsOrNull(std::optional<int64_t> ms) { return ms ? Json(static_cast<double>(*ms) / 1000) : Json(); }

// --- a group in a list

constexpr Field kGroupId = field("group", text(), "The id of the group.");
constexpr Field kGroupState = field(
    "state", text(), "Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, NotReady or Stable.");
constexpr Field kGroupType = field("type", oneOf("classic|consumer|streams|share"), "The group protocol.");
constexpr Field kGroupProtocolType =
    field("protocol_type", text(), "Such as consumer or connect. It is empty if the group only has offsets.");
constexpr Field kGroupCoordinator = field("coordinator", integer(), "The broker that coordinates the group.");
constexpr Field kGroupTopics = field("topics", listOf(text()), "The topics that the group has offsets for.");
constexpr Field kGroupLag =
    field("lag", integer().orNull(), "The records that are not committed yet, in the partitions whose lag is known.");
constexpr Field kGroupLagSeconds =
    field("lag_seconds", number().orNull(), "The age of the oldest record that is not committed yet, or 0.");
constexpr Field kGroupUnknown = field("unknown_partitions", integer(), "The partitions whose lag is not known.");

constexpr Field kListedGroup[] = {
    kGroupId,
    kGroupState,
    kGroupType,
    kGroupProtocolType,
    kGroupCoordinator,
    field("member_count", integer().orNull(), "The number of members; null without Describe on the group."),
    kGroupTopics,
    kGroupLag,
    kGroupLagSeconds,
    kGroupUnknown,
    optional("lag_complete", boolean(),
             "False if `lag` or `lag_seconds` leaves out a partition that is unknown or lacks Describe."),
};

Json groupHeadJson(const GroupSummary& group, const admin::Lags& lags, NodeId coordinator) {
  const admin::TotalLag total = admin::totalOf(lags);
  Json json = Json::object();
  json["group"] = distinctUtf8(group.id);
  json["state"] = kafkaName(group.state);
  json["type"] = kafkaName(group.type);
  json["protocol_type"] = group.protocolType;
  json["coordinator"] = coordinator.value();
  json["member_count"] = group.memberCount;
  Json& topics = json["topics"] = Json::array();
  for (const auto& topic : group.offsets) topics.push_back(topic.first);
  json["lag"] = total.unknown < lags.size() ? Json(total.records) : Json();
  json["lag_seconds"] = secondsOrNull(total.ms);
  json["unknown_partitions"] = total.unknown;
  return json;
}

bool mayDescribeGroup(Call& call, const std::string& group) {
  return call.context.allows(call.principal, security::onGroup(admin::Operation::describe, group));
}

bool hasAskedState(const Call& call, GroupState state) {
  return !call.has("state") || kafkaName(state) == call.text("state");
}

bool readsAskedTopic(Call& call, const GroupSize& group) {
  if (!call.has("topic")) return true;
  const std::string& topic = call.text("topic");
  return std::ranges::count(group.topics, topic) > 0 && mayDescribeGroup(call, group.id) &&
         call.context.allows(call.principal, security::onTopic(admin::Operation::describe, topic));
}

bool subscribesToMissingTopic(const coordinator::GroupStatus& group, const metadata::Image& image) {
  const auto isMissing = [&image](const std::string& topic) { return image.topic(topic) == nullptr; };
  return std::ranges::any_of(group.members,
                             [&](const auto& member) { return std::ranges::any_of(member.subscribed, isMissing); });
}

Co<void> addListedGroups(Call& call, std::vector<coordinator::GroupStatus> groups, Json& items) {
  std::vector<monitor::GroupLag> lags;
  std::vector<bool> isPartlyHidden;
  Pace pace(call.context.shard());
  for (GroupSummary& group : groups) {
    if (!mayDescribeGroup(call, group.id)) {
      group.offsets.clear();
      group.partitions.clear();
    }
    isPartlyHidden.push_back(admin::hideDeniedTopics(call.context, call.principal, group));
    lags.push_back(monitor::committedOf(group));
    if (pace.isDue()) co_await pace.pause();
  }
  const monitor::LagReading reading = co_await call.service.groups().measure(std::move(lags));
  for (size_t i = 0; i < groups.size(); ++i) {
    items.push_back(groupHeadJson(groups[i], reading.groups[i].lags, call.context.node()));
    const bool isHidden = !mayDescribeGroup(call, groups[i].id);
    if (isHidden) items.back()["member_count"] = nullptr;
    const auto hasAge = [](const auto& partition) { return partition.second.ms.has_value(); };
    items.back()["lag_complete"] = !isHidden && !isPartlyHidden[i] &&
                                   std::ranges::all_of(reading.groups[i].lags, hasAge) &&
                                   !subscribesToMissingTopic(groups[i], call.context.image());
    if (pace.isDue()) co_await pace.pause();
  }
}

Co<size_t> countCoordinatedGroups(admin::Context& context) {
  size_t count = 0;
  auto shards = admin::onEachShard(context, &admin::Context::coordinatorOf,
                                   [](coordinator::GroupCoordinator& there) { return there.figures().groups; });
  for (kj::Promise<size_t>& groups : shards) count += co_await groups;
  co_return count;
}

// This broker's part of the list.
Reply listCoordinatedGroups(Call& call) {
  const auto idOf = [](const GroupSize& group) { return std::string_view(group.id); };
  const size_t count = co_await countCoordinatedGroups(call.context);
  CachedList<std::vector<GroupSize>> groups(call, "groups", count);
  bool isComplete = true;
  if (!groups) {
    admin::GroupSizes all = co_await admin::groupSizes(call.context);
    const bool seesAll = call.context.allows(call.principal, security::onCluster(admin::Operation::describe));
    std::erase_if(all.groups, [&](const GroupSize& group) {
      return !isListed(call, group.id) || !hasAskedState(call, group.state) || !readsAskedTopic(call, group) ||
             !(seesAll || mayDescribeGroup(call, group.id));
    });
    isComplete = all.isComplete;
    groups.set(inKeyOrder(std::move(all.groups), idOf), isComplete);
  }
  Json result = Json::object();
  const std::vector<monitor::GroupBatch> batches = monitor::batchesOf(pageByName(call, *groups, idOf, result));
  co_await reserveLagMemory(call, batches);
  for (const monitor::GroupBatch batch : batches) {
    auto statuses = co_await monitor::statusesOf(call.context, batch, nullptr, isComplete);
    // The state may have changed since the list was made.
    std::erase_if(statuses, [&](const GroupSummary& group) { return !hasAskedState(call, group.state); });
    co_await addListedGroups(call, std::move(statuses), result["items"]);
  }
  result["complete"] = isComplete;
  co_return std::move(result);
}

Reply listAllGroups(Call& call) { return joinedPage(call, kCoordinatedGroupsRoute, "group"); }

constexpr Field kListGroupsArguments[] = {
    kContainsArgument,
    optional("state", oneOf("Empty|PreparingRebalance|CompletingRebalance|Assigning|Reconciling|NotReady|Stable"),
             "List only the groups in this state."),
    optional("topic", text(1, 249), "List only the groups that have offsets for this topic."),
    sortArgument("group|state|coordinator|member_count|lag|lag_seconds"),
    kDescendingArgument,
    kLimitArgument,
    kAfterArgument,
};
constexpr Field kListGroupsResult[] = {
    field("items", listOf(object("ListedGroup", kListedGroup)), "The groups, by id."),
    kTotalResult,
    kNextResult,
    kUnavailableResult,
};

// --- one group

constexpr Field kAssignedTopic[] = {
    field("topic", text(), "The name of the topic."),
    field("partitions", listOf(integer()), "Its partitions."),
};
constexpr Field kGroupMember[] = {
    field("id", text(), "The member id."),
    field("instance", text().orNull(), "The group.instance.id of a static member."),
    field("client_id", text(), "The client id."),
    field("host", text(), "The address of the client."),
    field("subscribed", listOf(text()), "The topics that it subscribes to."),
    field("assigned", listOf(object("AssignedTopic", kAssignedTopic)), "The partitions that it owns."),
    field("session_timeout_ms", integer(), "It is removed after this long without a heartbeat."),
    field("rebalance_timeout_ms", integer(), "For a consumer, its max.poll.interval.ms."),
    field("joined_ms", integer().orNull(), "When it joined; null if that was before this coordinator took over."),
    field("heartbeat_ms", integer(), "When the coordinator last heard from it."),
    field("awaited", oneOf("join|sync|revocation|heartbeat|restart").orNull(), "What the group waits for it to do."),
};

Json awaitedJson(MemberStatus::Awaited awaited) {
  switch (awaited) {
    case MemberStatus::Awaited::nothing: break;
    case MemberStatus::Awaited::join: return "join";
    case MemberStatus::Awaited::sync: return "sync";
    case MemberStatus::Awaited::revocation: return "revocation";
    case MemberStatus::Awaited::heartbeat: return "heartbeat";
    case MemberStatus::Awaited::restart: return "restart";
  }
  return nullptr;
}

Json groupMemberJson(const MemberStatus& member, WallMs now) {
  Json json = Json::object();
  json["id"] = member.id;
  json["instance"] = orNull(member.instance);
  json["client_id"] = member.clientId;
  json["host"] = member.host;
  json["subscribed"] = member.subscribed;
  Json& assigned = json["assigned"] = Json::array();
  for (const auto& [topic, partitions] : member.assigned) {
    Json& item = assigned.emplace_back(Json::object());
    item["topic"] = topic;
    item["partitions"] = partitions;
  }
  json["session_timeout_ms"] = member.sessionTimeout / 1ms;
  json["rebalance_timeout_ms"] = member.rebalanceTimeout / 1ms;
  json["joined_ms"] = nullIfNegative(member.activity.joined.value());
  json["heartbeat_ms"] = now.value() - member.silentFor / 1ms;
  json["awaited"] = awaitedJson(member.awaited);
  return json;
}

// The records that a reset skips were not consumed. A program that commits its progress without being a member makes
// the same events, but does so again and again.
monitor::LagCurve curveSinceReset(Call& call, const std::string& group, WallMs now) {
  constexpr int64_t kLookBackMs = 300'000;
  constexpr size_t kCommitsOfProgram = 3;
  monitor::LagCurve whole = call.service.groups().curveOf(group);
  const std::vector<Event> resets = call.service.events().find({.kinds = {std::string(admin::kOffsetsChanged)},
                                                                .subject = "group:" + group,
                                                                .since = now - kLookBackMs,
                                                                .limit = kCommitsOfProgram});
  if (resets.empty() || (resets.size() == kCommitsOfProgram && std::ranges::all_of(resets, monitor::isRoutine)))
    return whole;
  monitor::LagCurve later;
  for (const monitor::LagPoint& point : whole.points())
    if (point.timeMs > resets.front().time.value()) later.add(point, SIZE_MAX);
  return later;
}

Reply describeOneGroup(Call& call) {
  const auto view = co_await call.service.groups().view(call.principal, call.text("group"));
  if (!view) co_return view.failure();
  const coordinator::GroupStatus& status = view->status;
  Json result = groupHeadJson(status, view->lags(), call.context.node());
  result["protocol"] = nullIfEmpty(status.protocol);
  result["generation"] = status.generation;
  Json members = Json::array();
  for (const MemberStatus& member : status.members) members.push_back(groupMemberJson(member, status.now));
  result["members"] = std::move(members);

  const monitor::LagPoint present = monitor::LagPoint::of(view->lags(), view->reading.time);
  const std::optional<monitor::LagRates> rates = curveSinceReset(call, status.id, view->reading.time).rates(present);
  result["produce_rate"] = rates ? Json(rates->produced) : Json();
  result["consume_rate"] = rates ? Json(rates->consumed) : Json();
  result["catch_up_seconds"] = secondsOrNull(rates ? rates->catchUpMs(present.records) : std::nullopt);
  result["unavailable_brokers"] = nodeList(view->reading.unavailableBrokers);
  co_return std::move(result);
}

// For the routes that only need to know that the group exists.
Reply checkGroupExists(Call& call) {
  if (auto allowed =
          call.context.authorize(call.principal, security::onGroup(admin::Operation::describe, call.text("group")));
      !allowed)
    co_return allowed.failure();
  const auto status = co_await admin::uncheckedGroupStatus(call.context, call.text("group"));
  if (!status) co_return status.failure();
  co_return Json{{"type", kafkaName(status->type)}};
}

constexpr Field kOneGroupArguments[] = {kGroupArgument};
constexpr Field kDescribeGroupResult[] = {
    kGroupId,
    kGroupState,
    kGroupType,
    kGroupProtocolType,
    field("protocol", text().orNull(), "The assignor in use."),
    field("generation", integer(), "The generation, or the group epoch."),
    kGroupCoordinator,
    field("member_count", integer(), "The number of members."),
    field("members", listOf(object("GroupMember", kGroupMember)), "The members, by id."),
    kGroupTopics,
    kGroupLag,
    kGroupLagSeconds,
    kGroupUnknown,
    field("produce_rate", number().orNull(),
          "Records per second that its partitions got in the last 30 s, or longer if the group commits rarely."),
    field("consume_rate", number().orNull(), "Records per second that it committed in that time."),
    field("catch_up_seconds", number().orNull(), "When the lag is gone at these rates; null if it does not shrink."),
    kUnavailableResult,
};

// --- its lag

constexpr Field kGroupPartition[] = {
    field("topic", text(), "The name of the topic."),
    field("partition", integer(), "The number of the partition."),
    field("committed", integer().orNull(), "The committed offset."),
    field("committed_ms", integer().orNull(), "The time of the last commit."),
    field("start", integer().orNull(), "The first offset of the partition."),
    field("end", integer().orNull(), "The high watermark."),
    field("lag", integer().orNull(), "The records from the committed offset to the end, with transaction markers."),
    field("lag_seconds", number().orNull(), "The age of the first record that is not committed, or 0."),
    field("member", text().orNull(), "The instance id or member id of the partition's owner."),
    field("problem", text().orNull(), "Why the lag is not known."),
};

Reply listGroupLag(Call& call) {
  const auto view = co_await call.service.groups().view(call.principal, call.text("group"));
  if (!view) co_return view.failure();
  std::vector<const TopicPartition*> listed;
  for (const auto& entry : view->lags())
    if (!call.has("topic") || entry.first.topic == call.text("topic")) listed.push_back(&entry.first);
  const auto owners = view->owners();
  const auto positions = view->positions();
  Json result = Json::object();
  for (const TopicPartition* partition : pageOf(
           call, listed, [](const TopicPartition* one) { return partitionKey(one->topic, one->partition); }, result)) {
    const admin::PartitionLag& lag = view->lags().at(*partition);
    const std::optional<monitor::PartitionOffsets>& offsets = view->reading.offsets.at(*partition);
    const auto owner = owners.find(*partition);
    const auto position = positions.find(*partition);
    Json& item = result["items"].emplace_back(Json::object());
    item["topic"] = partition->topic;
    item["partition"] = partition->partition;
    item["committed"] = orNull(lag.committed);
    item["committed_ms"] = position == positions.end() ? Json() : nullIfNegative(position->second->committed.value());
    item["start"] = offsets ? Json(offsets->start) : Json();
    item["end"] = orNull(lag.end);
    item["lag"] = orNull(lag.records);
    item["lag_seconds"] = secondsOrNull(lag.ms);
    item["member"] = owner == owners.end() ? Json() : Json(owner->second->instance.value_or(owner->second->id));
    item["problem"] = nullIfEmpty(lag.problem);
  }
  result["unavailable_brokers"] = nodeList(view->reading.unavailableBrokers);
  co_return std::move(result);
}

constexpr Field kGroupLagArguments[] = {
    kGroupArgument,
    optional("topic", text(1, 249), "List only the partitions of this topic."),
    sortArgument("committed|end|lag|lag_seconds|member"),
    kDescendingArgument,
    kLimitArgument,
    kAfterArgument,
};
constexpr Field kGroupLagResult[] = {
    field("items", listOf(object("GroupPartition", kGroupPartition)), "The committed and the assigned partitions."),
    kTotalResult,
    kNextResult,
    kUnavailableResult,
};

Reply showLagCurve(Call& call) {
  const auto view = co_await call.service.groups().view(call.principal, call.text("group"));
  if (!view) co_return view.failure();
  auto whole = co_await admin::uncheckedGroupStatus(call.context, call.text("group"));
  if (!whole) co_return whole.failure();
  if (admin::hideDeniedTopics(call.context, call.principal, *whole))
    co_return failure(Error::topicAuthorizationFailed,
                      "The curve includes a topic on which the permission Describe is missing.");
  const monitor::LagPoint present = monitor::LagPoint::of(view->lags(), view->reading.time);
  std::vector<monitor::LagPoint> points = call.service.groups().curveOf(call.text("group")).points();
  std::erase_if(points, [&](const monitor::LagPoint& point) { return point.timeMs >= present.timeMs; });
  points.push_back(present);
  Json result = Json::object();
  Json& items = result["points"] = Json::array();
  for (const monitor::LagPoint& point : points) {
    Json& item = items.emplace_back(Json::object());
    item["time_ms"] = point.timeMs;
    item["lag"] = point.partitions > 0 ? Json(point.records) : Json();
    item["lag_seconds"] = point.lagMs >= 0 ? secondsOrNull(point.lagMs) : Json();
  }
  co_return std::move(result);
}

constexpr Field kLagCurvePoint[] = {field("time_ms", integer(), "The time of the sample."), kGroupLag,
                                    kGroupLagSeconds};
constexpr Field kLagCurveResult[] = {
    field("points", listOf(object("LagPoint", kLagCurvePoint)),
          "Oldest first, at uneven intervals; the last is the present. They begin when this coordinator took over."),
};

// --- its history

Reply showGroupHistory(Call& call) {
  const auto status = co_await admin::groupStatus(call.context, call.principal, call.text("group"));
  if (!status) co_return status.failure();
  monitor::GroupHistory history = co_await findGroupHistory(call, *status);
  std::ranges::reverse(history.rebalances);
  std::ranges::reverse(history.departures);
  const auto newestFirst = [](const coordinator::Rebalance& rebalance) {
    return numberKey(INT64_MAX - std::max<int64_t>(rebalance.began.value(), 0)) +
           numberKey(INT32_MAX - std::max(rebalance.generation, 0));
  };
  Json result = Json::object();
  for (const coordinator::Rebalance& rebalance : pageOf(call, history.rebalances, newestFirst, result))
    result["items"].push_back(monitor::jsonOf(rebalance));
  Json& departures = result["departures"] = Json::array();
  for (size_t i = 0; i < history.departures.size() && i < kDeparturesShown; ++i)
    departures.push_back(monitor::jsonOf(history.departures[i]));
  result["unavailable_brokers"] = nodeList(history.unavailableBrokers);
  co_return std::move(result);
}

constexpr Field kRebalanceFields[] = {
    field("began_ms", integer(), "When it began."),
    field("ended_ms", integer().orNull(), "When it ended; null while it is in progress."),
    field("generation", integer(), "The generation or group epoch that it led to."),
    field("members", integer().orNull(), "The number of members afterwards."),
    field("reason", text(), "Why it began."),
};
constexpr Field kDepartureFields[] = {
    field("time_ms", integer(), "When the member left."),
    field("member", text(), "The member id."),
    field("instance", text().orNull(), "The group.instance.id of a static member."),
    field("client_id", text(), "The client id."),
    field("host", text(), "The address of the client."),
    field("cause", oneOf(monitor::kDepartureCauses), "Whether it left by a request, or which timeout removed it."),
    field("reason", text().orNull(), "The reason in its request."),
    field("session_timeout_ms", integer(), "Its session timeout."),
    field("rebalance_timeout_ms", integer(), "For a consumer, its max.poll.interval.ms."),
    field("joined_ms", integer().orNull(), "When it had joined."),
    field("committed_ms", integer().orNull(), "When it had last committed."),
};
constexpr Field kGroupHistoryArguments[] = {kGroupArgument, kLimitArgument, kAfterArgument};
constexpr Field kGroupHistoryResult[] = {
    field("items", listOf(object("Rebalance", kRebalanceFields)), "The rebalances, newest first."),
    kTotalResult,
    kNextResult,
    field("departures", listOf(object("Departure", kDepartureFields)), "The last 100 members that left, newest first."),
    kUnavailableResult,
};

constexpr Route kGroupRoutes[] = {
    {.name = "groups.list",
     .path = "/groups",
     .summary = "List the consumer groups with their state, members and lag.",
     .needs = "Describe on a group or on the cluster; topics without Describe are left out",
     .arguments = kListGroupsArguments,
     .result = kListGroupsResult,
     .isOnKafkaPort = true,
     .handle = listAllGroups},
    {.name = kCoordinatedGroupsRoute, .handle = listCoordinatedGroups},
    {.name = "groups.describe",
     .path = "/groups/{group}",
     .summary = "Show a group with its members, their partitions, its lag and its rates.",
     .needs = kDescribeGroupNeeds,
     .arguments = kOneGroupArguments,
     .result = kDescribeGroupResult,
     .place = RunsAt::group,
     .handle = describeOneGroup},
    {.name = kCountGroupsRoute, .handle = countGroupsHere},
    {.name = "groups.status", .place = RunsAt::group, .handle = checkGroupExists},
    {.name = "groups.lag",
     .path = "/groups/{group}/lag",
     .summary = "Show the lag of a group by partition, in records and in seconds.",
     .needs = kDescribeGroupNeeds,
     .arguments = kGroupLagArguments,
     .result = kGroupLagResult,
     .place = RunsAt::group,
     .handle = listGroupLag},
    {.name = "groups.curve",
     .path = "/groups/{group}/curve",
     .summary = "Show the total lag of a group over the last hour.",
     .needs = "Describe on the group and on all its topics",
     .arguments = kOneGroupArguments,
     .result = kLagCurveResult,
     .place = RunsAt::group,
     .handle = showLagCurve},
    {.name = "groups.history",
     .path = "/groups/{group}/history",
     .summary = "Show the recent rebalances of a group, and the members that left it.",
     .needs = "Describe on the group",
     .arguments = kGroupHistoryArguments,
     .result = kGroupHistoryResult,
     .place = RunsAt::group,
     .handle = showGroupHistory},
};

}  // namespace

std::span<const Route> groupRoutes() { return kGroupRoutes; }

}  // namespace mq::api
