// Creates and deletes links, stops and restarts the copy of their topics, and releases their groups.
#include "api/body_access.h"
#include "api/common_fields.h"
#include "api/link_survey.h"
#include "api/metadata_change.h"
#include "api/previewed.h"
#include "api/routes/tables.h"
#include "link/cutover/jobs.h"
#include "link/operations.h"
#include "link/selection.h"

namespace mq::api {
namespace {

using LinkChange = planner::AlterLinkRequest::Kind;

Json linkPlanResult(const link::Plan& plan) {
  Json result = encoded(omissionsOf(plan));
  result["source_cluster"] = plan.sourceCluster;
  result["groups"] = plan.groups;
  result["refusals"] = plan.refusals;
  result["limits"] = plan.limits;
  for (const char* list : {"topics", "acls", "removed_acls", "quotas"}) result[list] = Json::array();
  for (const link::PlannedTopic& topic : plan.topics)
    result["topics"].push_back({{"topic", topic.name},
                                {"partitions", topic.sourceEpochs.size()},
                                {"bytes", orNull(topic.bytes)},
                                {"new", topic.partitionsHere == 0},
                                {"settings", topic.settings}});
  for (const metadata::Acl& acl : plan.acls) result["acls"].push_back(acl.toString());
  for (const metadata::Acl& acl : plan.removedAcls) result["removed_acls"].push_back(acl.toString());
  for (const auto& quota : plan.quotas) result["quotas"].push_back(link::toString(quota));
  return result;
}

Reply postLink(Call& call) {
  metadata::Link wanted{
      .name = call.text("link"), .bytesPerSecond = call.integer("rate"), .copiesAcls = call.flag("acls")};
  call.at("topics").get_to(wanted.topics);
  call.at("excluded_topics").get_to(wanted.excludedTopics);
  call.at("groups").get_to(wanted.groups);
  const bool existed = call.context.image().links().byName.find(wanted.name) != nullptr;
  const auto plan = co_await link::createLink(call.context, call.principal, wanted, call.isDryRun());
  if (!plan) co_return plan.failure();
  co_await whenBrokersCaughtUp(call);
  Json result = linkPlanResult(*plan);
  result["link"] = wanted.name;
  result["existed"] = existed;
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

// Returns `result` once all brokers have the change.
Reply commitLinkChange(Call& call, std::string_view action, planner::AlterLinkRequest request, Json result) {
  request.link.name = call.text("link");
  request.validateOnly = call.isDryRun();
  const auto changed = co_await link::changeLink(call.context, call.principal, action, std::move(request));
  if (!changed) co_return changed.failure();
  co_await whenBrokersCaughtUp(call);
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

Reply deleteLink(Call& call) {
  const auto found = findLink(call, Operation::alter);
  if (!found) return Result<Json>(found.failure());
  Json result = {{"link", found->name}, {"topics", Json::array()}};
  std::string state = found->sourceCluster;
  size_t unpromoted = 0;
  for (const LinkedTopicView& view : topicsOfLink(call.context.image(), found->name)) {
    result["topics"].push_back(view.topic->name);
    const bool isPromoted = view.linked->state == metadata::LinkedState::promoted;
    unpromoted += isPromoted ? 0 : 1;
    state += fmt::format(" {} {}", view.topic->id, isPromoted);
  }
  result["unpromoted_topics"] = unpromoted;
  if (auto same = checkSeen(call, state, "The topics of the link have changed", result); !same)
    return Result<Json>(same.failure());
  return commitLinkChange(call, "DeleteLink", {.kind = LinkChange::remove, .isForced = call.flag("force")},
                          std::move(result));
}

void addStoppedLinkedPartitions(Call& call, LinkChange kind, const std::string& name,
                                const metadata::LinkedTopic& linked, Json& rows) {
  const bool rewinds = kind == LinkChange::rewind;
  const bool losesAll = rewinds && link::effectiveSettings(call.context, name).cleanup.compacts;
  for (size_t index = 0; index < linked.partitions.size(); ++index) {
    const metadata::LinkedPartition& partition = linked.partitions[index];
    if (partition.reason == metadata::StopReason::none) continue;
    if (rewinds && partition.reason != metadata::StopReason::diverged) continue;
    rows.push_back({{"topic", name},
                    {"partition", index},
                    {"first", nullIfNegative(losesAll ? -1 : partition.stopOffsets.first.value())},
                    {"end", nullIfNegative(partition.stopOffsets.end.value())}});
  }
}

Reply changeLinkedTopics(Call& call, LinkChange kind, std::string_view action) {
  const auto found = findLink(call, Operation::alter);
  if (!found) return Result<Json>(found.failure());
  const auto names = call.at("topics").get<std::set<std::string>>();
  planner::AlterLinkRequest request{.kind = kind};
  Json result = {{"topics", names}, {"partitions", Json::array()}};
  for (const std::string& name : names) {
    request.topics.push_back({.name = name});
    const metadata::LinkedTopicRef linked = link::topicOfLink(call.context.image(), found->name, name);
    if (!linked) continue;  // the controller refuses it
    // The controller's `resume` would cancel a return, although the source may take writes again.
    if (!linked->isCopy())
      return Result<Json>(failure(Error::policyViolation, "The topic {} is {}, so it is no longer copied.",
                                  quoteShort(name), metadata::toString(linked->state)));
    addStoppedLinkedPartitions(call, kind, name, *linked, result["partitions"]);
  }
  return commitLinkChange(call, action, std::move(request), std::move(result));
}

Reply postLinkRelease(Call& call) {
  planner::AlterLinkRequest request{.kind = LinkChange::releaseGroups};
  call.at("groups").get_to(request.groups);
  for (const std::string& group : request.groups)
    request.items.push_back({{metadata::LinkItem::Kind::group, group}, metadata::LinkItemState{.isOwn = true}});
  return commitLinkChange(call, "ReleaseLinkedGroups", std::move(request), {{"groups", call.at("groups")}});
}

// --- the table

constexpr Type kLinkPatterns = listOf(text(1, 4096), 0, 1000);
constexpr Field kLinkCreateArguments[] = {
    kLinkArgument,
    field("topics", listOf(kLinkPatterns, 1, kLinkPatterns.itemsMax),
          "Regular expressions that match the whole names of the topics to copy."),
    optional("excluded_topics", kLinkPatterns, "Likewise, the topics to leave out.", "[]"),
    optional("groups", kLinkPatterns, "Likewise, the groups whose offsets are copied.", R"([".*"])"),
    optional("rate", integer(0), "The bytes that each broker may copy in a second; 0 for no limit.", "0"),
    optional("acls", boolean(), "Copy the ACLs.", "true"),
    kDryRunArgument,
};
constexpr Field kLinkPlannedTopic[] = {
    kTopicArgument,
    field("partitions", integer(0), "The number of partitions at the source."),
    field("bytes", integer(0).orNull(), "The size of one replica on the source's disks; null if unknown."),
    field("new", boolean(), "Whether the link creates it."),
    field("settings", mapOf(text()), "The settings that the link sets."),
};
constexpr Field kLinkCreateResult[] = {
    kLinkArgument,
    field("source_cluster", text(), "The cluster id of the source."),
    field("existed", boolean(), "Whether the link existed before."),
    field("topics", listOf(object(kLinkPlannedTopic)), "The topics that the link will create or change."),
    field("acls", listOf(text()), "The ACLs that it will add."),
    field("removed_acls", listOf(text()), "The ACLs that it has added, and will remove."),
    field("quotas", listOf(text()), "The quotas that it will set or remove."),
    field("groups", listOf(text()), "The groups whose offsets it will copy."),
    kFieldsOf<LinkOmissions>[0],
    kFieldsOf<LinkOmissions>[1],
    kFieldsOf<LinkOmissions>[2],
    kFieldsOf<LinkOmissions>[3],
    field("limits", listOf(text()), "What will not work with this source, or needs care."),
    field("refusals", listOf(text()), "In a dry run: why the link would be refused."),
    kDryRunResult,
};

constexpr Field kLinkDeleteArguments[] = {
    kLinkArgument, optional("force", boolean(), "Delete it during a promotion or a return too.", "false"),
    kSeenArgument, kDryRunArgument};
constexpr Field kLinkDeleteResult[] = {
    kLinkArgument,
    field("topics", listOf(text()), "The topics that it had."),
    field("unpromoted_topics", integer(0), "The number of those that were not promoted."),
    kSeenResult,
    kDryRunResult,
};

constexpr Field kLinkedTopicNames = field("topics", listOf(text(1, 249), 1), "The names of the topics.");
constexpr Field kLinkedChangeArguments[] = {kLinkArgument, kLinkedTopicNames, kDryRunArgument};
constexpr Field kLinkStoppedPartition[] = {
    kTopicArgument, kPartitionArgument,
    field("first", integer().orNull(), "The first offset that the source has lost, or that the copy lacks."),
    field("end", integer().orNull(), "The offset after the last such one.")};
constexpr Field kLinkedChangeResult[] = {kLinkedTopicNames,
                                         field("partitions", listOf(object("StoppedPartition", kLinkStoppedPartition)),
                                               "The partitions that had stopped their topics."),
                                         kDryRunResult};

constexpr Field kLinkedGroupNames = field("groups", listOf(text(1, kNameBytesMax), 1, 1000), "The ids of the groups.");
constexpr Field kLinkReleaseArguments[] = {kLinkArgument, kLinkedGroupNames, kDryRunArgument};
constexpr Field kLinkReleaseResult[] = {kLinkedGroupNames, kDryRunResult};

constexpr Route linkedTopicsRoute(std::string_view name, std::string_view path, std::string_view summary,
                                  Reply (*handle)(Call&)) {
  return {.name = name,
          .method = Method::post,
          .path = path,
          .summary = summary,
          .needs = "Alter on the cluster",
          .admit = needsAccess<Operation::alter>,
          .arguments = kLinkedChangeArguments,
          .result = kLinkedChangeResult,
          .isOnKafkaPort = true,
          .handle = handle};
}

constexpr Route kLinkChangeRoutes[] = {
    {.name = "links.create",
     .method = Method::post,
     .path = "/links",
     .summary =
         "Start to copy the cluster that the brokers' table [link.NAME] names, or replace a link's patterns and rate.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kLinkCreateArguments,
     .result = kLinkCreateResult,
     .isOnKafkaPort = true,
     .handle = postLink},
    {.name = "links.delete",
     .method = Method::remove,
     .path = "/links/{link}",
     .summary = "Delete a link. Its topics keep their records and become writable.",
     .needs = "Alter on the cluster",
     .arguments = kLinkDeleteArguments,
     .result = kLinkDeleteResult,
     .isOnKafkaPort = true,
     .handle = deleteLink},
    linkedTopicsRoute("links.pause", "/links/{link}/pause", "Stop copying topics.",
                      [](Call& call) { return changeLinkedTopics(call, LinkChange::pause, "PauseLinkedTopics"); }),
    linkedTopicsRoute("links.resume", "/links/{link}/resume", "Continue to copy stopped topics.",
                      [](Call& call) { return changeLinkedTopics(call, LinkChange::resume, "ResumeLinkedTopics"); }),
    linkedTopicsRoute("links.rewind", "/links/{link}/rewind",
                      "Set aside the records that the source has lost, and continue to copy.",
                      [](Call& call) { return changeLinkedTopics(call, LinkChange::rewind, "RewindLinkedTopics"); }),
    linkedTopicsRoute(
        "links.copy-anew", "/links/{link}/copy-anew",
        "Empty the partitions that have stopped a topic, or all if none has, and copy them again.",
        [](Call& call) { return changeLinkedTopics(call, LinkChange::copyAnew, "CopyLinkedTopicsAnew"); }),
    {.name = "links.release",
     .method = Method::post,
     .path = "/links/{link}/release",
     .summary = "Let groups run in this cluster without waiting for the source, and stop copying their offsets.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kLinkReleaseArguments,
     .result = kLinkReleaseResult,
     .isOnKafkaPort = true,
     .handle = postLinkRelease},
};

}  // namespace

std::span<const Route> linkChangeRoutes() { return kLinkChangeRoutes; }

}  // namespace mq::api
