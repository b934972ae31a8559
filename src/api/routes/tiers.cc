// Tiered storage: the state of partitions, their objects, verification, garbage collection and recall.
#include <utility>

#include "admin/plans/recall.h"
#include "admin/tier.h"
#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/list_cache.h"
#include "api/metadata_change.h"
#include "api/routes/tables.h"
#include "api/sorted_page.h"
#include "api/topic_lookup.h"
#include "api/typed_json.h"
#include "tier/actions.h"

namespace mq::api {

using TierRow = wire::TierResponse::TierPartition;
template <>
inline constexpr auto kMembers<TierRow> = std::array{
    member<&TierRow::topic>(kTopicArgument),
    member<&TierRow::partition>(kPartitionArgument),
    member<&TierRow::leader>("leader", integer(0).orNull(), "The broker that leads."),
    member<&TierRow::start>("start", integer(), "The first offset in the store."),
    member<&TierRow::tieredEnd>("tiered_end", integer(), "The offset after the last one in the store."),
    member<&TierRow::localStart>("local_start", integer().orNull(),
                                 "The first offset on the leader's disk; null if no leader answered."),
    member<&TierRow::end>("end", integer().orNull(), "The end of the leader's log."),
    member<&TierRow::tieredBytes>("tiered_bytes", integer(), "The bytes in the store."),
    member<&TierRow::localBytes>("local_bytes", integer().orNull(), "The bytes on the leader's disk."),
    member<&TierRow::lagBytes>("lag_bytes", integer().orNull(),
                               "The bytes of sealed segments that wait for their upload."),
    member<&TierRow::state>("state", text(),
                            "What the leader does, such as failing or recalled; offline without a leader."),
    member<&TierRow::problem>("problem", text().orNull(), "Why uploads or reads fail."),
};

namespace {

using TierObject = wire::TierResponse::TierObject;

constexpr std::string_view kLedTiersRoute = "tiers.leader-status";
constexpr int32_t kStoreListedWithinMs = 20'000;
constexpr size_t kGarbageShownMax = 1000;

Co<Result<wire::TierResponse>> tierAction(Call& call, tier::Action action, wire::TierRequest request) {
  request.action = std::to_underlying(action);
  request.timeoutMs = kStoreListedWithinMs;
  return admin::performTierAction(call.context, call.principal, std::move(request));
}

// --- status

// A blank sorts before every character of a topic's name.
std::string tierKey(const TierRow& row) { return row.topic + ' ' + numberKey(row.partition); }

// Every broker lists the tiered partitions, of the argument `topic` if there is one. It has the details of those it
// leads.
Co<Result<wire::TierResponse>> ownTierStatus(Call& call) {
  return tierAction(call, tier::Action::status, {.topic = call.has("topic") ? call.text("topic") : ""});
}

// The details of the led partitions with keys from `first` to `last`, by key.
Reply answerLedTiers(Call& call) {
  const auto status = co_await ownTierStatus(call);
  if (!status) co_return status.failure();
  Json result = Json::object();
  for (const TierRow& row : status->partitions) {
    if (row.end < 0) continue;
    const std::string key = tierKey(row);
    if (key >= call.text("first") && key <= call.text("last"))
      result[key] = Json::array({row.localStart, row.end, row.localBytes, row.lagBytes, row.state, row.problem});
  }
  co_return std::move(result);
}

// Returns the brokers that did not answer.
Co<Json> addLeaderDetails(Call& call, std::vector<TierRow>& rows) {
  if (rows.empty()) co_return Json::array();
  Json arguments = Json::object();
  arguments["first"] = tierKey(rows.front());
  arguments["last"] = tierKey(rows.back());
  if (call.has("topic")) arguments["topic"] = call.text("topic");
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kLedTiersRoute, std::move(arguments));
  for (TierRow& row : rows) {
    const auto reply = std::ranges::find(replies, NodeId(row.leader), &BrokerReply::broker);
    if (reply == replies.end()) continue;
    if (!reply->result) {
      row.problem = reply->result.failure().message;
    } else if (const auto details = reply->result->find(tierKey(row)); details != reply->result->end()) {
      details->at(0).get_to(row.localStart);
      details->at(1).get_to(row.end);
      details->at(2).get_to(row.localBytes);
      details->at(3).get_to(row.lagBytes);
      details->at(4).get_to(row.state);
      details->at(5).get_to(row.problem);
    }
  }
  co_return failedBrokers(replies);
}

Reply getTiers(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  if (call.has("topic")) {
    if (const auto topic = describableTopic(call, call.text("topic")); !topic) co_return topic.failure();
  }
  Result<wire::TierResponse> status;  // a broker without a store has no tiered partitions to show
  if (call.context.tieringOf(0) != nullptr) status = co_await ownTierStatus(call);
  if (!status) co_return status.failure();
  Json result = Json::object();
  const auto page = pageOf(call, status->partitions, tierKey, result);
  std::vector<TierRow> rows(page.begin(), page.end());
  Json unavailable = co_await addLeaderDetails(call, rows);
  for (const TierRow& row : rows) result["items"].push_back(encoded(row));
  result["url"] = nullIfEmpty(status->url);
  result["unavailable_brokers"] = std::move(unavailable);
  co_return std::move(result);
}

// --- objects

Json tierObjectRow(const TierObject& object) {
  Json row = Json::object();
  row["key"] = object.key;
  row["start"] = nullIfNegative(object.firstOffset);
  row["end"] = nullIfNegative(object.endOffset);
  row["bytes"] = object.bytes;
  row["max_time_ms"] = nullIfNegative(object.maxTimestamp);
  return row;
}

Co<Result<wire::TierResponse>> inspectPartition(Call& call, tier::Action action, int64_t offset) {
  return tierAction(call, action,
                    {.topic = call.text("topic"), .partition = call.integer32("partition"), .offset = offset});
}

Reply getTierObjects(Call& call) {
  CachedList<std::vector<TierObject>> objects(call, "tier objects");
  if (!objects) {
    auto listed = co_await inspectPartition(call, tier::Action::list, 0);
    if (!listed) co_return listed.failure();
    objects.set(std::move(listed->objects));
  }
  Json result = Json::object();
  const auto keyOf = [](const TierObject& object) { return numberKey(object.endOffset); };
  for (const TierObject& object : pageOf(call, *objects, keyOf, result))
    result["items"].push_back(tierObjectRow(object));
  co_return std::move(result);
}

Reply getTierVerification(Call& call) {
  const auto step = co_await inspectPartition(call, tier::Action::verify, call.has("from") ? call.integer("from") : -1);
  if (!step) co_return step.failure();
  Json result = Json::object();
  Json& rows = result["objects"] = Json::array();
  for (const TierObject& object : step->objects) {
    Json& row = rows.emplace_back(tierObjectRow(object));
    row["state"] = object.state;
    row["problem"] = nullIfEmpty(object.problem);
  }
  result["next_from"] = nullIfNegative(step->nextOffset);
  co_return std::move(result);
}

Reply postTierGc(Call& call) {
  wire::TierRequest request{.validateOnly = call.isDryRun()};
  const auto garbage = co_await tierAction(call, tier::Action::collectGarbage, std::move(request));
  if (!garbage) co_return garbage.failure();
  Json result = Json::object();
  Json& rows = result["objects"] = Json::array();
  int64_t bytes = 0;
  for (const TierObject& object : garbage->objects) {
    bytes += object.bytes;
    if (rows.size() == kGarbageShownMax) continue;
    rows.push_back({{"key", object.key}, {"bytes", object.bytes}, {"reason", object.state}});
  }
  result["total"] = garbage->objects.size();
  result["bytes"] = bytes;
  result["notes"] = garbage->notes;
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

Reply postTierClaim(Call& call) {
  wire::TierRequest request{.validateOnly = true};
  const auto found = co_await tierAction(call, tier::Action::claim, request);
  if (!found) co_return found.failure();
  if (!found->notes.empty() && !call.isDryRun()) {
    request.validateOnly = false;
    if (const auto done = co_await tierAction(call, tier::Action::claim, request); !done) co_return done.failure();
  }
  co_return Json{{"url", found->url}, {"notes", found->notes}, {"dry_run", call.isDryRun()}};
}

// --- recall

// Keeps no state: each call starts the recall, or ends it once all partitions are recalled.
Reply postRecall(Call& call) {
  const security::Access access = security::onTopic(admin::Operation::alterConfigs, call.text("topic"));
  if (auto allowed = call.context.authorize(call.principal, access); !allowed) co_return allowed.failure();
  const auto topic = describableTopic(call, call.text("topic"));
  if (!topic) co_return topic.failure();
  auto status = co_await ownTierStatus(call);
  if (!status) co_return status.failure();
  std::vector<TierRow>& rows = status->partitions;
  co_await addLeaderDetails(call, rows);
  const admin::Recall plan = admin::planRecall(rows);
  std::vector<config::Alteration> changes;
  changes.reserve(plan.settings.size());
  for (const auto& [name, value] : plan.settings) changes.push_back(alterationOf(name, value));
  if (!changes.empty()) {
    const metadata::ConfigResource resource{metadata::ResourceType::topic, (*topic)->name};
    if (const auto changed = co_await changeSettings(call, resource, changes); !changed) co_return changed.failure();
  }
  co_return Json{{"complete", plan.progress.empty()},
                 {"progress", nullIfEmpty(plan.progress)},
                 {"tiered_bytes", plan.tieredBytes},
                 {"dry_run", call.isDryRun()}};
}

// --- the table

constexpr Field kTierListArguments[] = {optional("topic", text(1, 249), "List only the partitions of this topic."),
                                        sortArgument("topic|leader|state|tiered_bytes|local_bytes|lag_bytes"),
                                        kDescendingArgument, kLimitArgument, kAfterArgument};
constexpr Field kTierListResult[] = {
    field("items", listOf(object("TieredPartition", kFieldsOf<TierRow>)),
          "The tiered partitions, by topic and number."),
    field("url", text().orNull(), "The URL of the store; null if this broker has none."), kTotalResult, kNextResult,
    kUnavailableResult};

constexpr Field kObjectKey = field("key", text(), "The key, relative to the URL of the store.");
// A listing has the first five fields.
constexpr Field kVerifiedObjectRow[] = {
    kObjectKey,
    field("start", integer().orNull(), "The first offset in the object."),
    field("end", integer().orNull(), "The offset after its last one."),
    field("bytes", integer(), "Its size, or the bytes that this request verified."),
    field("max_time_ms", integer().orNull(), "The timestamp of its newest record."),
    field("state", oneOf("ok|missing|damaged"), "What the verification found."),
    field("problem", text().orNull(), "What is wrong with the object."),
};
constexpr Field kTierObjectArguments[] = {kTopicArgument, kPartitionArgument, kLimitArgument, kAfterArgument};
constexpr Field kTierObjectResult[] = {
    field("items", listOf(object("TierObject", std::span(kVerifiedObjectRow).first(5))), "The objects, by offset."),
    kTotalResult, kNextResult};
constexpr Field kVerifyArguments[] = {kTopicArgument, kPartitionArgument,
                                      optional("from", integer(0), "The value of `next_from` from the previous step.")};
constexpr Field kVerifyResult[] = {
    field("objects", listOf(object(kVerifiedObjectRow)), "The checked objects. A large one takes several steps."),
    field("next_from", integer().orNull(), "Pass it as `from` for the next step; null after the last step.")};

constexpr Field kGarbageRow[] = {kObjectKey, field("bytes", integer(), "The size of the object."),
                                 field("reason", text(), "Why no partition needs it.")};
constexpr Field kGcArguments[] = {kDryRunArgument};
constexpr Field kGcResult[] = {
    field("objects", listOf(object(kGarbageRow)), "The deleted objects; in a dry run, the first 1,000."),
    field("total", integer(0), "The number of deleted objects; in a dry run, that of all garbage."),
    field("bytes", integer(), "Their size."),
    field("notes", listOf(text()), "What was found and left alone, such as the objects of other clusters."),
    kDryRunResult,
};

constexpr Field kClaimResult[] = {
    field("url", text(), "The URL of the store."),
    field("notes", listOf(text()), "What the claim overrules; empty if this cluster already owns its objects."),
    kDryRunResult,
};

constexpr Field kRecallArguments[] = {kTopicArgument, kDryRunArgument};
constexpr Field kRecallResult[] = {
    field("complete", boolean(), "Whether the topic is no longer tiered. Repeat the request until it is."),
    field("progress", text().orNull(), "What the recall has achieved and what it waits for."),
    field("tiered_bytes", integer(), "The bytes of the topic in the store."),
    kDryRunResult,
};

constexpr Route kTierRoutes[] = {
    {.name = "tiers.list",
     .path = "/tiers",
     .summary = "Show which records of the tiered partitions are in the store, and which are local.",
     .needs = "Describe on the cluster and on each listed topic",
     .arguments = kTierListArguments,
     .result = kTierListResult,
     .handle = getTiers},
    {.name = "tiers.objects",
     .path = "/tiers/{topic}/partitions/{partition}/objects",
     .summary = "List the objects that hold a partition's records.",
     .needs = "Describe on the cluster and on the topic",
     .arguments = kTierObjectArguments,
     .result = kTierObjectResult,
     .handle = getTierObjects},
    {.name = "tiers.verify",
     .path = "/tiers/{topic}/partitions/{partition}/verify",
     .summary = "Download and check a partition's objects, for about a second in each step.",
     .needs = "Alter on the cluster, and Describe on the topic",
     .arguments = kVerifyArguments,
     .result = kVerifyResult,
     .handle = getTierVerification},
    {.name = "tiers.recall",
     .method = Method::post,
     .path = "/tiers/{topic}/recall",
     .summary = "Start to copy a topic's records back to the brokers, or stop tiering the topic once they are back.",
     .needs = "Describe on the cluster; Describe and AlterConfigs on the topic",
     .admit = needsAccess<Operation::describe>,
     .arguments = kRecallArguments,
     .result = kRecallResult,
     .handle = postRecall},
    {.name = "tiers.gc",
     .method = Method::post,
     .path = "/tiers/gc",
     .summary = "Delete up to 1,000 objects that no partition uses.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kGcArguments,
     .result = kGcResult,
     .handle = postTierGc},
    {.name = "tiers.claim",
     .method = Method::post,
     .path = "/tiers/claim",
     .summary =
         "Make this cluster the only owner of its objects, so that it may delete those that another cluster needs.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kGcArguments,
     .result = kClaimResult,
     .handle = postTierClaim},
    {.name = kLedTiersRoute, .handle = answerLedTiers},
};

}  // namespace

std::span<const Route> tierRoutes() { return kTierRoutes; }

}  // namespace mq::api
