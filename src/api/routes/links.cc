// The state of the links to other clusters, and of their topics, partitions and groups.
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/link_survey.h"
#include "api/routes/tables.h"
#include "api/topic_lookup.h"

namespace mq::api {
namespace {

constexpr size_t kLinkProblemsMax = 10;

Json linkProgressRow(const link::Progress& progress) {
  return {{"lag_records", orNull(progress.lagRecords)},
          {"lag_ms", orNull(progress.lagMs)},
          {"time_left_ms", orNull(progress.timeLeftMs())},
          {"since_contact_ms", orNull(progress.sinceContactMs)},
          {"bytes_per_second", progress.bytesPerSecond}};
}

// Those that the principal may describe; with the argument `topic`, only that one.
std::vector<LinkedTopicView> listedLinkedTopics(Call& call, const std::string& name) {
  std::vector<LinkedTopicView> topics = topicsOfLink(call.context.image(), name);
  std::erase_if(topics, [&](const LinkedTopicView& view) {
    return (call.has("topic") && view.topic->name != call.text("topic")) ||
           !call.context.allows(call.principal, security::onTopic(admin::Operation::describe, view.topic->name));
  });
  return topics;
}

// Topics with the same problem share a line.
Json linkProblems(const std::vector<LinkedTopicView>& topics, const LinkSyncView& sync) {
  std::map<link::Concern, std::vector<std::string>> affected;
  for (const link::Concern& concern : sync.concerns) affected.try_emplace(concern);
  for (const LinkedTopicView& view : topics)
    if (const auto concern = view.concern()) affected[*concern].push_back(view.topic->name);
  Json lines = Json::array();
  for (const auto& [concern, names] : affected) {
    const std::string more = names.size() > 1 ? fmt::format(" and {} more", names.size() - 1) : "";
    const std::string topic = names.empty() ? "" : fmt::format("{}{}: ", names.front(), more);
    lines.push_back({{"problem", topic + concern.reason}, {"next", nullIfEmpty(concern.next)}});
    if (lines.size() == kLinkProblemsMax) break;
  }
  return lines;
}

// Covers all topics, as health does: a sum that lacks some would mislead.
Co<Json> surveyedLinkRow(Call& call, metadata::Link shown, std::set<NodeId>& unavailable) {
  std::vector<LinkedTopicView> topics = topicsOfLink(call.context.image(), shown.name);
  Co<LinkSyncView> pending = surveyLinkSync(call, shown.name, unavailable);
  co_await surveyLinkedTopics(call, topics, unavailable);
  const LinkSyncView sync = co_await pending;
  link::Progress sum;
  std::map<std::string, int64_t> states;
  for (const LinkedTopicView& view : topics) {
    ++states[std::string(metadata::toString(view.linked->state))];
    if (view.linked->isCopy()) sum.add(view.progress());
  }
  Json row = linkProgressRow(sum);
  row["name"] = shown.name;
  row["source_cluster"] = shown.sourceCluster;
  row["topics"] = shown.topics;
  row["excluded_topics"] = shown.excludedTopics;
  row["groups"] = shown.groups;
  row["rate"] = shown.bytesPerSecond;
  row["acls"] = shown.copiesAcls;
  row["states"] = states;
  row["problems"] = linkProblems(topics, sync);
  for (const Field& omission : kFieldsOf<LinkOmissions>) row[omission.name] = nullptr;
  if (sync.omissions) row.update(encoded(*sync.omissions));
  co_return std::move(row);
}

Json withUnavailableOfLink(Json result, const std::set<NodeId>& unavailable) {
  result["unavailable_brokers"] = nodeList({unavailable.begin(), unavailable.end()});
  return result;
}

Reply getLinks(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  std::vector<metadata::Link> links;
  for (const auto& entry : call.context.image().links().byName) links.push_back(entry.second);
  Json result = {{"configured", Json::array()}};
  for (const auto& table : call.context.startConfig().linkTables()) result["configured"].push_back(table.first);
  std::set<NodeId> unavailable;
  const auto page = pageOf(call, links, std::mem_fn(&metadata::Link::name), result);
  for (const metadata::Link& shown : page) {
    Json row = co_await surveyedLinkRow(call, shown, unavailable);
    result["items"].push_back(std::move(row));
  }
  co_return withUnavailableOfLink(std::move(result), unavailable);
}

Reply getLink(Call& call) {
  const auto found = findLink(call, admin::Operation::describe);
  if (!found) co_return found.failure();
  std::set<NodeId> unavailable;
  Json row = co_await surveyedLinkRow(call, *found, unavailable);
  co_return withUnavailableOfLink(std::move(row), unavailable);
}

Json linkedTopicRow(const LinkedTopicView& view) {
  const metadata::LinkedTopic& linked = *view.linked;
  const link::Concern concern = view.concern().value_or(link::Concern());
  Json row = linkProgressRow(view.progress());
  row["topic"] = view.topic->name;
  row["state"] = metadata::toString(linked.state);
  row["reason"] = linked.state == metadata::LinkedState::stopped ? Json(metadata::toString(linked.reason)) : Json();
  row["partitions"] = view.topic->partitionCount();
  row["fenced"] = linked.fence != metadata::SourceFence::none;
  row["forced"] = linked.wasForced;
  row["promoted_at_ms"] = nullIfNegative(linked.promotedAt.value());
  row["problem"] = nullIfEmpty(concern.reason);
  row["next"] = nullIfEmpty(concern.next);
  return row;
}

Reply getLinkedTopics(Call& call) {
  const auto found = findLink(call, admin::Operation::describe);
  if (!found) co_return found.failure();
  const std::vector<LinkedTopicView> all = listedLinkedTopics(call, found->name);
  Json result = Json::object();
  const auto page = pageOf(call, all, [](const LinkedTopicView& view) { return view.topic->name; }, result);
  std::vector<LinkedTopicView> topics(page.begin(), page.end());
  std::set<NodeId> unavailable;
  co_await surveyLinkedTopics(call, topics, unavailable);
  for (const LinkedTopicView& view : topics) result["items"].push_back(linkedTopicRow(view));
  co_return withUnavailableOfLink(std::move(result), unavailable);
}

Json linkedPartitionRow(const LinkedTopicView& view, int32_t index) {
  const LinkedPartitionView& partition = view.partitions.at(static_cast<size_t>(index));
  const metadata::LinkedPartition* stored = view.linked->partition(index);
  Json row = linkProgressRow(partition.progress);
  row["topic"] = view.topic->name;
  row["partition"] = index;
  row["state"] = metadata::toString(view.linked->state);
  row["leader"] = nodeOrNull(view.topic->partition(index)->leader);
  row["end"] = encoded(partition.end);
  row["source_end"] = encoded(partition.sourceEnd);
  row["verified_end"] = nullIfNegative(stored != nullptr ? stored->verifiedEnd.value() : -1);
  row["promoted_end"] = nullIfNegative(stored != nullptr ? stored->promotedEnd.value() : -1);
  row["problem"] = partition.concern ? Json(partition.concern->reason) : Json();
  if (stored != nullptr && stored->reason != metadata::StopReason::none)
    row["problem"] = metadata::toString(stored->reason);
  return row;
}

Reply getLinkedPartitions(Call& call) {
  const auto found = findLink(call, admin::Operation::describe);
  if (!found) co_return found.failure();
  std::vector<LinkedTopicView> topics = listedLinkedTopics(call, found->name);
  std::vector<std::pair<LinkedTopicView*, int32_t>> all;
  for (LinkedTopicView& view : topics)
    for (int32_t index = 0; index < view.topic->partitionCount(); ++index) all.emplace_back(&view, index);
  Json result = Json::object();
  const auto keyOf = [](const auto& item) { return partitionKey(item.first->topic->name, item.second); };
  const auto page = pageOf(call, all, keyOf, result);
  std::set<NodeId> unavailable;
  if (!page.empty())
    co_await surveyLinkedTopics(call, std::span(page.front().first, page.back().first + 1), unavailable);
  for (const auto& [view, index] : page) result["items"].push_back(linkedPartitionRow(*view, index));
  co_return withUnavailableOfLink(std::move(result), unavailable);
}

Reply getLinkedGroups(Call& call) {
  const auto found = findLink(call, admin::Operation::describe);
  if (!found) co_return found.failure();
  std::set<NodeId> unavailable;
  const LinkSyncView sync = co_await surveyLinkSync(call, found->name, unavailable);
  std::map<std::string, LinkedGroupView> byName;
  for (const LinkedGroupView& view : sync.groups) byName[view.group] = view;
  for (const auto& [moved, nothing] : call.context.image().links().movedGroups)
    if (moved.first == found->name) byName[moved.second] = {moved.second, "moved", "", ""};
  std::vector<LinkedGroupView> groups;
  for (const auto& [name, view] : byName)
    if (call.context.allows(call.principal, security::onGroup(admin::Operation::describe, name)))
      groups.push_back(view);
  Json result = Json::object();
  const auto keyOf = [](const LinkedGroupView& view) { return bytesKey(view.group); };
  for (const LinkedGroupView& view : pageOf(call, groups, keyOf, result)) result["items"].push_back(encoded(view));
  co_return withUnavailableOfLink(std::move(result), unavailable);
}

Reply getLinkOfTopic(Call& call) {
  const auto topic = describableTopic(call, call.text("topic"));
  if (!topic) co_return topic.failure();
  const metadata::LinkedTopicRef linked = call.context.image().links().topic((*topic)->id);
  if (!linked || linked->link.empty()) co_return Json{{"link", nullptr}, {"state", nullptr}};
  co_return Json{{"link", linked->link}, {"state", metadata::toString(linked->state)}};
}

// --- the table

constexpr Type kLinkedStates = oneOf("following|stopped|promoted|returning|returned");
constexpr Field kLinkedState = field("state", kLinkedStates, "The topic's state. Only a promoted topic takes writes.");
constexpr Field kLinkLag =
    field("lag_records", integer().orNull(), "The offsets still to copy; null if unknown, or after the promotion.");
constexpr Field kLinkLagTime = field("lag_ms", integer().orNull(), "How far the slowest partition is behind.");
constexpr Field kLinkTimeLeft =
    field("time_left_ms", integer().orNull(), "The time to catch up; null if the lag is unknown or not shrinking.");
constexpr Field kLinkContact =
    field("since_contact_ms", integer().orNull(), "The longest time since a leader heard from the source.");
constexpr Field kLinkRate = field("bytes_per_second", integer(), "The recent rate of the copy.");
constexpr Field kLinkProblem = field("problem", text().orNull(), "What is wrong.");
constexpr Field kLinkNext = field("next", text().orNull(), "The command that helps.");
constexpr Field kLinkProblemFields[] = {kLinkProblem, kLinkNext};

// An item of the list lacks the last field.
constexpr Field kLinkResult[] = {
    field("name", text(), "The name of the link."),
    field("source_cluster", text(), "The cluster id of the source."),
    field("topics", listOf(text()), "The patterns of the topics to copy."),
    field("excluded_topics", listOf(text()), "The patterns of the topics to leave out."),
    field("groups", listOf(text()), "The patterns of the groups whose offsets are copied."),
    field("rate", integer(0), "The bytes that each broker may copy in a second; 0 for no limit."),
    field("acls", boolean(), "Whether ACLs are copied."),
    field("states", mapOf(integer(1)), "The number of topics in each state."),
    kLinkLag,
    kLinkLagTime,
    kLinkTimeLeft,
    kLinkContact,
    kLinkRate,
    field("problems", listOf(object("LinkProblem", kLinkProblemFields)), "The ten most serious problems and warnings."),
    kFieldsOf<LinkOmissions>[0],
    kFieldsOf<LinkOmissions>[1],
    kFieldsOf<LinkOmissions>[2],
    kFieldsOf<LinkOmissions>[3],
    kUnavailableResult,
};
constexpr Field kLinksResult[] = {
    field("items", listOf(object("Link", std::span(kLinkResult).first(std::size(kLinkResult) - 1))),
          "The links, by name."),
    field("configured", listOf(text()), "The names of the tables [link.NAME] of the answering broker."), kTotalResult,
    kNextResult, kUnavailableResult};

constexpr Field kLinkedTopicRow[] = {
    kTopicArgument,
    kLinkedState,
    field("reason", text().orNull(), "Why the topic is stopped, such as diverged or gap."),
    field("partitions", integer(1), "The number of partitions."),
    field("fenced", boolean(), "Whether a promotion has denied writes at the source."),
    field("forced", boolean(), "Whether it was promoted without the source."),
    field("promoted_at_ms", integer().orNull(), "When it was promoted."),
    kLinkLag,
    kLinkLagTime,
    kLinkTimeLeft,
    kLinkContact,
    kLinkRate,
    kLinkProblem,
    kLinkNext,
};
constexpr Field kLinkedPartitionRow[] = {
    kTopicArgument,
    kPartitionArgument,
    kLinkedState,
    field("leader", integer(0).orNull(), "The broker that leads, and copies."),
    field("end", integer().orNull(), "The high watermark in this cluster."),
    field("source_end", integer().orNull(), "The source's high watermark at the last contact."),
    field("verified_end", integer().orNull(), "The offset up to which the copy was verified."),
    field("promoted_end", integer().orNull(), "The end at the promotion."),
    kLinkLag,
    kLinkLagTime,
    kLinkTimeLeft,
    kLinkContact,
    kLinkRate,
    kLinkProblem,
};
constexpr Field kLinkedTopicsResult[] = {
    field("items", listOf(object("LinkedTopic", kLinkedTopicRow)), "The topics, by name."), kTotalResult, kNextResult,
    kUnavailableResult};
constexpr Field kLinkedPartitionsResult[] = {
    field("items", listOf(object("LinkedPartition", kLinkedPartitionRow)), "The partitions, by topic and number."),
    kTotalResult, kNextResult, kUnavailableResult};
constexpr Field kLinkedGroupsResult[] = {
    field("items", listOf(object("LinkedGroup", kFieldsOf<LinkedGroupView>)), "The groups, by id."), kTotalResult,
    kNextResult, kUnavailableResult};
constexpr Field kLinkOfTopicResult[] = {field("link", text().orNull(), "The name of the link; null if there is none."),
                                        field("state", kLinkedStates.orNull(), kLinkedState.description)};

constexpr Field kLinksArguments[] = {kLimitArgument, kAfterArgument};
constexpr Field kLinkedGroupsArguments[] = {kLinkArgument, kLimitArgument, kAfterArgument};
constexpr Field kLinkedTopicsArguments[] = {kLinkArgument, optional("topic", text(1, 249), "List only this topic."),
                                            kLimitArgument, kAfterArgument};

constexpr Route kLinkStatusRoutes[] = {
    {.name = "links.list",
     .path = "/links",
     .summary = "List the links that copy other clusters, with their lag.",
     .needs = "Describe on the cluster",
     .arguments = kLinksArguments,
     .result = kLinksResult,
     .isOnKafkaPort = true,
     .handle = getLinks},
    {.name = "links.get",
     .path = "/links/{link}",
     .summary = "Show a link's lag, its problems and what it does not copy.",
     .needs = "Describe on the cluster",
     .arguments = std::span(&kLinkArgument, 1),
     .result = kLinkResult,
     .isOnKafkaPort = true,
     .handle = getLink},
    {.name = "links.topics",
     .path = "/links/{link}/topics",
     .summary = "Show the state and lag of a link's topics.",
     .needs = "Describe on the cluster and on each listed topic",
     .arguments = kLinkedTopicsArguments,
     .result = kLinkedTopicsResult,
     .isOnKafkaPort = true,
     .handle = getLinkedTopics},
    {.name = "links.partitions",
     .path = "/links/{link}/partitions",
     .summary = "Show the offsets and lag of a link's partitions.",
     .needs = "Describe on the cluster and on each listed topic",
     .arguments = kLinkedTopicsArguments,
     .result = kLinkedPartitionsResult,
     .isOnKafkaPort = true,
     .handle = getLinkedPartitions},
    {.name = "links.groups",
     .path = "/links/{link}/groups",
     .summary = "Show which of the source's groups have moved to this cluster.",
     .needs = "Describe on the cluster and on each listed group",
     .arguments = kLinkedGroupsArguments,
     .result = kLinkedGroupsResult,
     .isOnKafkaPort = true,
     .handle = getLinkedGroups},
    {.name = "links.of-topic",
     .path = "/topics/{topic}/link",
     .summary = "Show whether a topic belongs to a link.",
     .needs = "Describe on the topic",
     .arguments = std::span(&kTopicArgument, 1),
     .result = kLinkOfTopicResult,
     .isOnKafkaPort = true,
     .handle = getLinkOfTopic},
};

}  // namespace

std::span<const Route> linkStatusRoutes() { return kLinkStatusRoutes; }

}  // namespace mq::api
