// Lists and erases the deleted topics and records that are kept, and tells whether a deletion would be kept.
#include "api/routes/deleted.h"

#include <algorithm>
#include <set>

#include "admin/deleted_topics.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/erasure.h"
#include "api/event_search.h"
#include "api/kept_copies.h"
#include "api/kept_survey.h"
#include "api/list_cache.h"
#include "api/previewed.h"
#include "api/routes/tables.h"
#include "api/topic_lookup.h"

namespace mq::api {
namespace {

// --- listing

Json keptRow(const Kept& kept) {
  return {{"topic", kept.name},
          {"id", kept.id.toString()},
          {"kind", kept.isTopic ? "topic" : "records"},
          {"partitions", kept.partitions},
          {"deleted_ms", kept.last.value()},
          {"since_ms", kept.first.value()},
          {"expires_ms", kept.expiry.value()}};
}

std::string keptSortKey(const Kept& kept) {
  return fmt::format("{} {} {}", kept.name, kept.isTopic ? numberKey(kept.last.value()) : "~", kept.id);
}

uint64_t tieredBytesOfKeptTopic(const metadata::Image& image, const TopicId& id) {
  uint64_t bytes = 0;
  for (const auto& [index, head] : image.keptTopic(id)->tierHeads) bytes += static_cast<uint64_t>(head->bytes);
  return bytes;
}

using KeptRows = std::vector<std::pair<std::string, Json>>;  // with their sort keys

Reply getDeleted(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::alter); !allowed) co_return allowed.failure();
  CachedList<KeptRows> rows(call, "deleted");
  KeptSurvey survey;
  if (!rows) {
    const metadata::ImageRef image = call.context.feed().image();
    std::vector<Kept> all = allKept(*image, call.context.settings().restoreWindowMs);
    std::erase_if(all, [&](const Kept& kept) { return !isListed(call, kept.name); });
    if (!all.empty()) survey = co_await surveyKept(call);
    KeptRows found;
    for (const Kept& kept : all) {
      const KeptBytes& bytes = survey.byTopicId[kept.id.toString()];
      Json& row = found.emplace_back(keptSortKey(kept), keptRow(kept)).second;
      row["bytes"] = bytes.local;
      row["tiered_bytes"] = kept.isTopic ? tieredBytesOfKeptTopic(*image, kept.id) : bytes.tiered;
    }
    std::ranges::sort(found, {}, &KeptRows::value_type::first);
    rows.set(std::move(found), survey.unavailableBrokers.empty());
  }
  Json result = {{"unavailable_brokers", nodeList(survey.unavailableBrokers)}};
  for (const auto& [key, row] : pageOf(call, *rows, [](const auto& one) { return one.first; }, result))
    result["items"].push_back(row);
  co_return std::move(result);
}

// --- before a deletion

Reply getRestoreWindow(Call& call) {
  admin::RestoreWindow window = restoreWindowOf(call.context, nullptr);
  int64_t partitions = planner::keptPartitionCount(call.context.image());
  for (const Json& name : call.at("topic")) {
    const auto topic = describableTopic(call, name.get_ref<const std::string&>());
    if (!topic) co_return topic.failure();
    admin::RestoreWindow own = restoreWindowOf(call.context, topic->get());
    partitions += (*topic)->partitionCount();
    if (own.ms < window.ms) window = std::move(own);
  }
  if (call.at("topic").empty())
    if (auto allowed = authorizeOnCluster(call, admin::Operation::describeConfigs); !allowed)
      co_return allowed.failure();
  Json result = {{"restorable_ms", window.ms}, {"reason", nullIfEmpty(window.whyNone)}};
  if (call.flag("trim")) {
    result["caveat"] = fmt::format("a partition keeps only its last {} trims", metadata::kTrimsKept);
  } else if (partitions > planner::kKeptPartitionsMax) {
    result["caveat"] = fmt::format("only {} deleted partitions are kept, so the youngest topics are erased at once",
                                   planner::kKeptPartitionsMax);
  }
  co_return std::move(result);
}

// --- before brokers leave

Reply getKeptCopies(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  std::set<NodeId> leaving;
  for (const Json& id : call.at("broker")) leaving.insert(NodeId(id.get<int32_t>()));
  const LostCopies lost = co_await findLostCopies(call, std::move(leaving));
  co_return Json{{"warnings", lost.warnings}, {"refusal", nullIfEmpty(lost.refusal)}};
}

// --- erasing

// The names of the deleted topics that the events know under this one. They tell a repeated erasure from a mistyped
// name.
Co<std::set<std::string>> recordedNames(Call& call) {
  const EventQuery query{.kinds = {"topic-deleted", "kept-erased"}, .topic = call.text("topic")};
  const FoundEvents found = co_await findEvents(call, query);
  std::set<std::string> names;
  for (const Event& event : found.events) {
    if (event.kind == "topic-deleted" || !call.context.image().topic(call.text("topic")))
      names.insert(call.text("topic"));
    if (event.kind != "kept-erased") continue;
    for (const auto& change : event.changes)
      for (const auto& value : change.values)
        if (change.topic == call.text("topic") && value.from) names.insert(*value.from);
  }
  co_return names;
}

Co<Result<void>> eraseHiddenRecords(Call& call, metadata::TopicRef topic) {
  const auto erased =
      co_await call.context.controllerFor(call.principal).ask(planner::EraseRecordsRequest{.topic = topic->id});
  call.context.audit().changed(call.principal, "EraseDeletedRecords", security::Resource::topic(topic->name).toString(),
                               erased.errorCode());
  if (!erased) co_return erased.failure();
  co_return Result<void>();
}

// What no erasure reaches, and what therefore does not fail one.
std::vector<std::string> copiesBeyondErasure(Call& call, const KeptSelection& selected) {
  const metadata::Image& image = call.context.image();
  std::vector<std::string> warnings;
  if (selected.live &&
      config::resolveTopic(call.context.settings().topicDefaults, *image.topicConfigs(selected.live->name))
          .cleanup.compacts) {
    warnings.push_back(fmt::format(
        "{} is compacted, so the earlier values of a key stay after its tombstone until compaction removes them. "
        "max.compaction.lag.ms limits that time.",
        selected.live->name));
  }
  std::set<NodeId> departed;
  for (const Kept& kept : selected.topics)
    for (const metadata::PartitionRef& partition : image.keptTopic(kept.id)->topic->partitions)
      for (const NodeId node : partition->replicas)
        if (image.broker(node) == nullptr) departed.insert(node);
  for (const NodeId node : departed)
    warnings.push_back(fmt::format("Broker {} has left the cluster, and its disks may still have a copy.", node));
  return warnings;
}

Reply deleteKept(Call& call) {
  const Result<KeptSelection> selected = co_await selectKept(call);
  if (!selected) co_return selected.failure();
  const metadata::ImageRef image = call.context.feed().image();
  const metadata::TopicRef live = selected->live;
  std::set<std::string> deletedNames = co_await recordedNames(call);
  if (!live && selected->topics.empty()) {
    const auto id = Uuid::parse(call.has("id") ? call.text("id") : "");
    if (call.has("id") ? !id || !image->wasDeleted(*id) : deletedNames.empty()) co_return nothingIsKept(call);
    deletedNames.insert(call.text("topic"));
  }
  Json result = {{"items", Json::array()}, {"dry_run", call.isDryRun()}};
  std::vector<TopicId> ids;
  for (const Kept& kept : selected->topics) {
    ids.push_back(kept.id);
    const std::vector<std::string>& former = image->keptTopic(kept.id)->topic->formerNames;
    deletedNames.insert(former.begin(), former.end());
    deletedNames.insert(kept.name);
    result["items"].push_back(keptRow(kept));
  }
  const int64_t windowMs = call.context.settings().restoreWindowMs;
  const std::optional<Kept> records = live ? keptRecordsOf(*image, *live, windowMs) : std::nullopt;
  if (records) result["items"].push_back(keptRow(*records));
  if (auto same = checkSeen(call, jsonText(result["items"]), "What is kept has changed", result); !same)
    co_return same.failure();
  if (const auto warnings = copiesBeyondErasure(call, *selected); !warnings.empty()) result["warnings"] = warnings;
  if (call.isDryRun()) co_return std::move(result);

  Result<void> done;
  if (!ids.empty()) done = co_await admin::eraseDeletedTopics(call.context, call.principal, std::move(ids));
  // With a former retention, the records that the present one has yet to delete would be kept.
  if (done && live && (records || image->formerRetention(live->id) != nullptr))
    done = co_await eraseHiddenRecords(call, live);
  if (done) done = co_await awaitErasure(call, {call.text("topic"), live, std::move(deletedNames)});
  if (!done) co_return done.failure();
  co_return std::move(result);
}

// --- the table

// The last two fields belong to the list only.
constexpr Field kKeptListRow[] = {
    kTopicArgument,
    field("id", text(), "The id of the topic."),
    kKeptKindResult,
    field("partitions", integer(0), "The number of partitions of which something is kept."),
    field("deleted_ms", integer(), "The time of the latest deletion."),
    field("since_ms", integer(), "The time of the earliest deletion that is kept."),
    field("expires_ms", integer(), "When that deletion becomes final. Retention or a full disk can end it sooner."),
    field("bytes", integer(0), "The disk space that it takes, on all replicas."),
    field("tiered_bytes", integer(0), "Its size in tiered storage."),
};
constexpr auto kErasedRow = std::span<const Field>(kKeptListRow).first(std::size(kKeptListRow) - 2);
constexpr Field kKeptListArguments[] = {kContainsArgument, kLimitArgument, kAfterArgument};
constexpr Field kKeptListResult[] = {
    field("items", listOf(object("Deleted", kKeptListRow)), "By name, and then by the time of the deletion."),
    kTotalResult, kNextResult, kUnavailableResult};

constexpr Field kRestoreWindowArguments[] = {
    optional("topic", listOf(text(1, 249)), "The topics. Without any, those that use the brokers' defaults.", "[]"),
    optional("trim", boolean(), "Whether records are trimmed. Otherwise the topics are deleted.", "false")};
constexpr Field kRestoreWindowResult[] = {
    kRestorableResult, field("reason", text().orNull(), "Why it cannot."),
    optional("caveat", text(), "What can end that time sooner, besides a lack of space.")};

constexpr Field kKeptCopiesArguments[] = {
    optional("broker", listOf(integer(0, INT32_MAX)), "The node ids of the brokers that are to leave.", "[]")};
constexpr Field kKeptCopiesResult[] = {
    field("warnings", listOf(text()), "The deleted topics that would lose a copy, and keep another."),
    field("refusal", text().orNull(), "The deleted topics that would lose the last copy of a partition.")};

constexpr Field kEraseArguments[] = {kTopicArgument, kKeptIdArgument, kSeenArgument, kDryRunArgument};
constexpr Field kEraseResult[] = {
    field("items", listOf(object("Erased", kErasedRow)), "What was kept until now."),
    optional("warnings", listOf(text()), "Present if copies may remain that no erasure reaches, apart from backups."),
    kSeenResult, kDryRunResult};

constexpr Route kDeletedRoutes[] = {
    {.name = "deleted.list",
     .path = "/deleted",
     .summary = "List the deleted topics and records that can be restored.",
     .needs = "Alter on the cluster",
     .arguments = kKeptListArguments,
     .result = kKeptListResult,
     .isOnKafkaPort = true,
     .handle = getDeleted},
    {.name = "deleted.window",
     .path = "/restore-window",
     .summary = "Show whether a deletion could be taken back, and for how long.",
     .needs = "Describe on each topic; without topics, DescribeConfigs on the cluster",
     .arguments = kRestoreWindowArguments,
     .result = kRestoreWindowResult,
     .isOnKafkaPort = true,
     .handle = getRestoreWindow},
    {.name = "deleted.copies",
     .path = "/kept-copies",
     .summary = "Show which deleted topics would lose copies if brokers left the cluster.",
     .needs = "Describe on the cluster; Alter for the names of the topics",
     .arguments = kKeptCopiesArguments,
     .result = kKeptCopiesResult,
     .isOnKafkaPort = true,
     .handle = getKeptCopies},
    {.name = "deleted.erase",
     .method = Method::remove,
     .path = "/deleted/{topic}",
     .summary = "Erase the deleted topics of a name, and the deleted records of the topic that has it now.",
     .needs = "Alter on the cluster",
     .arguments = kEraseArguments,
     .result = kEraseResult,
     .awaitsTransfers = true,
     .isOnKafkaPort = true,
     .handle = deleteKept},
};

}  // namespace

Co<Result<KeptSelection>> selectKept(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::alter); !allowed) co_return allowed.failure();
  if (const Result<void> current = co_await readCurrentMetadata(call); !current) co_return current.failure();
  const metadata::Image& image = call.context.image();
  KeptSelection selected{image.topic(call.text("topic")),
                         keptTopicsNamed(image, call.text("topic"), call.context.settings().restoreWindowMs)};
  if (!call.has("id")) co_return std::move(selected);
  if (selected.live && selected.live->id.toString() != call.text("id")) selected.live = nullptr;
  std::erase_if(selected.topics, [&](const Kept& kept) { return kept.id.toString() != call.text("id"); });
  co_return std::move(selected);
}

Failure nothingIsKept(const Call& call) {
  return failure(Error::unknownTopicOrPartition, "No topic {}{} exists, and no deleted one is kept.",
                 quoteShort(call.text("topic")), call.has("id") ? " with the id " + quoteShort(call.text("id")) : "");
}

std::span<const Route> deletedRoutes() { return kDeletedRoutes; }

}  // namespace mq::api
