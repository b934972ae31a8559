// Lists, describes, creates and deletes topics, and adds partitions to them.
#include "admin/topics.h"

#include "admin/enforced_configs.h"
#include "admin/plans/effects.h"
#include "api/body_access.h"
#include "api/change_effects.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/list_cache.h"
#include "api/metadata_change.h"
#include "api/partition_offsets.h"
#include "api/previewed.h"
#include "api/quota_charge.h"
#include "api/routes/deleted.h"
#include "api/routes/tables.h"
#include "api/sorted_page.h"
#include "api/topic_lag.h"
#include "api/topic_lookup.h"
#include "metadata/image.h"
#include "runtime/pace.h"
#include "security/quota/client_quotas.h"

namespace mq::api {
namespace {

// --- reading

// Adds what the metadata says about the topic.
void addTopicState(Call& call, const metadata::Topic& topic, const config::TopicSettings& defaults, Json& row) {
  const config::TopicSettings settings = config::resolveTopic(defaults, *call.context.image().topicConfigs(topic.name));
  int64_t offline = 0, underReplicated = 0, underMinInSync = 0;
  for (const metadata::PartitionRef& partition : topic.partitions) {
    const bool isLed = partition->leader != kNoNode;
    offline += !isLed;
    underReplicated += isLed && partition->isr.size() < partition->replicationFactor();
    underMinInSync += isLed && partition->isr.size() < config::inSyncNeeded(settings, partition->replicationFactor());
  }
  const size_t factor = topic.partitions.front()->replicationFactor();
  row["name"] = topic.name;
  row["id"] = topic.id.toString();
  row["internal"] = admin::isInternal(topic.name);
  row["partitions"] = topic.partitionCount();
  row["replication_factor"] = factor;
  row["offline_partitions"] = offline;
  row["under_replicated_partitions"] = underReplicated;
  row["under_min_isr_partitions"] = underMinInSync;

  const bool mayShow =
      call.context.allows(call.principal, security::onTopic(admin::Operation::describeConfigs, topic.name));
  const char* compacting = settings.cleanup.deletes ? "compact,delete" : "compact";
  const char* policy = settings.cleanup.compacts ? compacting : settings.cleanup.deletes ? "delete" : "";
  row["cleanup_policy"] = mayShow ? Json(policy) : Json();
  row["retention_ms"] = mayShow ? Json(settings.retentionMs) : Json();
  row["min_insync_replicas"] = mayShow ? Json(config::inSyncNeeded(settings, factor)) : Json();
  if (mayShow && !settings.retentionPolicy.empty()) row["retention_policy"] = settings.retentionPolicy;
  row["tiered"] = mayShow ? Json(settings.remoteStorage) : Json();
}

// A sum that lacks a partition would mislead, so it is null.
void addTopicSize(std::span<const std::optional<PartitionOffsets>> partitions, bool mayShowBytes, Json& row) {
  int64_t records = 0, bytes = 0;
  bool isKnown = true;
  for (const std::optional<PartitionOffsets>& offsets : partitions) {
    isKnown = isKnown && offsets;
    if (!isKnown) break;
    records += offsets->highWatermark - offsets->start;
    bytes += offsets->bytes;
  }
  row["records"] = isKnown ? Json(records) : Json();
  row["bytes"] = isKnown && mayShowBytes ? Json(bytes) : Json();
}

int64_t tieredBytesOf(const metadata::Image& image, const metadata::Topic& topic) {
  int64_t bytes = 0;
  for (int32_t index = 0; index < topic.partitionCount(); ++index) bytes += image.tierHead({topic.id, index})->bytes;
  return bytes;
}

// Fills `items` and `unavailable_brokers`.
Co<void> addTopicRows(Call& call, std::span<const metadata::TopicRef> topics, Json& result) {
  std::vector<TopicPartition> partitions;
  for (const metadata::TopicRef& topic : topics)
    for (int32_t index = 0; index < topic->partitionCount(); ++index) partitions.push_back({topic->name, index});
  std::vector<std::string> withLag;
  if (call.flag("lag") || call.arguments.value("sorted_by", "") == "lag")
    for (const metadata::TopicRef& topic : topics) withLag.push_back(topic->name);
  kj::Promise<std::map<std::string, TopicLag>> pendingLags = gatherTopicLags(call, std::move(withLag));
  const GatheredOffsets gathered = co_await gatherOffsets(call.service, std::move(partitions));
  const std::map<std::string, TopicLag> lags = co_await pendingLags;
  result["unavailable_brokers"] = nodeList(gathered.unavailableBrokers);

  const config::TopicSettings defaults = admin::describedTopicDefaults(call.context);
  const bool mayShowBytes = isAllowedOnCluster(call, admin::Operation::describe);
  Pace pace(call.context.shard());
  Json& rows = result["items"];
  std::span<const std::optional<PartitionOffsets>> offsets(gathered.partitions);
  for (const metadata::TopicRef& topic : topics) {
    Json& row = rows.emplace_back(Json::object());
    addTopicState(call, *topic, defaults, row);
    addTopicSize(offsets.first(topic->partitions.size()), mayShowBytes, row);
    row["tiered_bytes"] = mayShowBytes ? Json(tieredBytesOf(call.context.image(), *topic)) : Json();
    if (const auto lag = lags.find(topic->name); lag != lags.end()) {
      row["lag"] = orNull(lag->second.records);
      row["lag_group"] = orNull(lag->second.group);
    }
    offsets = offsets.subspan(topic->partitions.size());
    if (pace.isDue()) co_await pace.pause();
  }
}

// No topic name has a character above '~'.
std::string usersFirstKey(const metadata::TopicRef& topic) {
  return admin::isInternal(topic->name) ? "~" + topic->name : topic->name;
}

Reply getTopics(Call& call) {
  CachedList<std::vector<metadata::TopicRef>> topics(call, "topics");
  if (!topics) {
    std::vector<metadata::TopicRef> all = describableTopics(call);
    std::erase_if(all, [&](const metadata::TopicRef& topic) {
      return !isListed(call, topic->name) || (admin::isInternal(topic->name) && !call.flag("internal"));
    });
    topics.set(std::move(all));
  }
  Json result = Json::object();
  const auto page = pageOf(call, *topics, usersFirstKey, result);
  co_await addTopicRows(call, page, result);
  co_return std::move(result);
}

Reply getTopic(Call& call) {
  const auto topic = describableTopic(call, call.text("topic"));
  if (!topic) co_return topic.failure();
  Json list = Json::object();
  co_await addTopicRows(call, std::span(&*topic, 1), list);
  Json result = std::move(list["items"][0]);
  result["unavailable_brokers"] = std::move(list["unavailable_brokers"]);
  co_return std::move(result);
}

// --- changing

// Applies controller_mutation_rate to the change of one topic.
class TopicMutation {
 public:
  explicit TopicMutation(Call& call) : call_(call), budget_(meterOf(call), /*isStrict=*/true, now()) {}

  admin::TopicChangeOptions options() {
    return {.admit = [this](std::string_view topic, int32_t partitions) { return budget_.admit(topic, partitions); }};
  }

  void settle(std::string_view topic, Error outcome) {
    if (outcome != Error::none) budget_.cancel(topic);
    const Duration delay = budget_.settle(now());
    if (delay == Duration(0)) return;
    const auto quota = security::quotaOfClient(
        *call_.context.image().security().quotas, kKind,
        security::quotaUserOf(*call_.context.image().security().quotas, call_.principal), kApiClientId);
    call_.context.audit().throttled(call_.principal, keyOf(kKind),
                                    {.reason = quota ? quota->toString() : "", .longestDelay = delay});
  }

 private:
  static constexpr security::QuotaKind kKind = security::QuotaKind::mutations;

  static std::shared_ptr<security::QuotaMeter> meterOf(Call& call) {
    admin::Context& context = call.context;
    if (context.quotas() == nullptr) return nullptr;
    return context.quotas()->meterOfClient(*context.image().security().quotas, kKind,
                                           security::quotaUserOf(*context.image().security().quotas, call.principal),
                                           kApiClientId, context.shard().now());
  }
  Instant now() const { return call_.context.shard().now(); }

  Call& call_;
  security::MutationBudget budget_;
};

Result<planner::NewTopic> wantedTopic(const Call& call) {
  constexpr std::pair<const char*, const char*> kShortcuts[] = {{"retention_ms", "retention.ms"},
                                                                {"min_insync_replicas", "min.insync.replicas"},
                                                                {"cleanup_policy", "cleanup.policy"}};
  planner::NewTopic topic{.name = call.text("name")};
  if (call.has("partitions")) topic.partitions = call.integer32("partitions");
  if (call.has("replicas") && call.has("replication_factor"))
    return failure(Error::invalidRequest,
                   "The fields 'replicas' and 'replication_factor' are the same. Give only one.");
  if (call.has("config") && !call.at("settings").empty())
    return failure(Error::invalidRequest, "The fields 'config' and 'settings' are the same. Give only one.");
  for (const char* name : {"replication_factor", "replicas"})
    if (call.has(name)) topic.replicationFactor = static_cast<int16_t>(call.integer(name));
  const char* settingsField = call.has("config") ? "config" : "settings";
  const Json& settings = call.at(settingsField);
  for (const auto& [key, value] : settings.get_ref<const Json::object_t&>())
    topic.configs.push_back({key, config::withoutUnit(key, value.get_ref<const std::string&>())});
  for (const auto& [argument, key] : kShortcuts) {
    if (!call.has(argument)) continue;
    if (settings.contains(key))
      return failure(Error::invalidRequest, "The field '{}' and '{}' in '{}' are the same setting. Give only one.",
                     argument, key, settingsField);
    const bool isText = call.at(argument).is_string();
    topic.configs.push_back({key, isText ? call.text(argument) : std::to_string(call.integer(argument))});
  }
  return topic;
}

Reply postTopic(Call& call) {
  auto wanted = wantedTopic(call);
  if (!wanted) co_return wanted.failure();
  planner::CreateTopicsRequest request{.validateOnly = call.isDryRun()};
  request.topics.push_back(std::move(*wanted));
  TopicMutation mutation(call);
  const auto response =
      co_await admin::createTopics(call.context, call.principal, std::move(request), mutation.options());
  const Result<planner::CreatedTopic>& created = response.topics.at(0).result;
  mutation.settle(call.text("name"), created.errorCode());
  if (!created) co_return created.failure();
  co_await whenBrokersCaughtUp(call);

  // As in Kafka, the defaults that the topic got are settings.
  const bool mayShow =
      call.context.allows(call.principal, security::onTopic(admin::Operation::describeConfigs, call.text("name")));
  Json result = Json::object();
  result["name"] = call.text("name");
  result["id"] = call.isDryRun() ? Json() : Json(created->id.toString());
  result["partitions"] = mayShow || call.has("partitions") ? Json(created->partitions) : Json();
  result["replication_factor"] =
      mayShow || call.has("replication_factor") || call.has("replicas") ? Json(created->replicationFactor) : Json();
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

// Adds the size of the topic to the result of a dry run. Retention may lower it meanwhile, but nothing may be written.
Co<Result<void>> checkRecordsToDelete(Call& call, metadata::TopicRef topic, Json& result) {
  if (!call.context.allows(call.principal, security::onTopic(admin::Operation::describe, topic->name)))
    co_return Result<void>();
  std::vector<TopicPartition> partitions;
  partitions.reserve(topic->partitions.size());
  for (int32_t index = 0; index < topic->partitionCount(); ++index) partitions.push_back({topic->name, index});
  const GatheredOffsets gathered = co_await gatherOffsets(call.service, std::move(partitions));
  std::string state = topic->id.toString();
  for (const auto& offsets : gathered.partitions) state += fmt::format(" {}", offsets ? offsets->highWatermark : -1);
  if (call.isDryRun()) {
    addTopicSize(gathered.partitions, isAllowedOnCluster(call, admin::Operation::describe), result);
    result["partitions"] = topic->partitionCount();
  }
  co_return checkSeen(call, state, "The topic's partitions or their end offsets have changed", result);
}

Co<Result<void>> deleteNamedTopic(Call& call, std::string name, Json& result) {
  planner::TopicSelector selector{.name = name};
  if (call.isDryRun() || call.has("topic_id") || call.has("seen")) {
    if (auto allowed = admin::previewTopicDeletion(call.context, call.principal, name); !allowed) co_return allowed;
    if (auto same = checkTopicId(call); !same) co_return same;
    const metadata::TopicRef topic = call.context.image().topic(name);
    selector = {.id = topic->id};
    if (call.isDryRun() || call.has("seen")) {
      if (auto same = co_await checkRecordsToDelete(call, topic, result); !same || call.isDryRun()) co_return same;
    }
  }
  planner::DeleteTopicsRequest request;
  request.topics.push_back(std::move(selector));
  TopicMutation mutation(call);
  const auto response =
      co_await admin::deleteTopics(call.context, call.principal, std::move(request), mutation.options());
  mutation.settle(name, response.topics.at(0).result.errorCode());
  co_return response.topics.at(0).result;
}

Reply deleteTopic(Call& call) {
  const std::string& name = call.text("topic");
  const metadata::TopicRef topic = call.context.image().topic(name);
  const int64_t restorableMs = restoreWindowOf(call.context, topic.get()).ms;
  Json result = Json::object();
  const Result<void> deleted = co_await deleteNamedTopic(call, name, result);
  if (deleted.errorCode() == Error::unknownTopicOrPartition) co_return unknownTopic(name);
  if (!deleted) co_return deleted.failure();
  co_await whenBrokersCaughtUp(call);
  result["name"] = name;
  result["restorable_ms"] = restorableMs;
  if (const auto effects = admin::effectsOfDeletion(name); !effects.empty())
    result["warnings"] = admin::textsOf(effects);
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

Reply postPartitions(Call& call) {
  const std::string& name = call.text("topic");
  if (auto same = checkTopicId(call); !same) co_return same.failure();
  const metadata::TopicRef before = call.context.image().topic(name);
  planner::CreatePartitionsRequest request{.validateOnly = call.isDryRun()};
  request.topics.push_back({.topic = name, .count = call.integer32("partitions")});
  TopicMutation mutation(call);
  const auto response =
      co_await admin::createPartitions(call.context, call.principal, std::move(request), mutation.options());
  const Result<void>& grown = response.topics.at(0).result;
  mutation.settle(name, grown.errorCode());
  if (grown.errorCode() == Error::unknownTopicOrPartition) co_return unknownTopic(name);
  if (!grown) co_return grown.failure();
  co_await whenBrokersCaughtUp(call);
  Json result = Json::object();
  result["name"] = name;
  result["partitions"] = call.integer("partitions");
  const auto effects = admin::effectsOf({.topic = name,
                                         .partitionsBefore = before ? before->partitionCount() : 0,
                                         .partitions = call.integer("partitions")});
  if (!effects.empty()) result["warnings"] = admin::textsOf(effects);
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

// --- the table

constexpr Field kTopicNameResult = field("name", text(), "The name of the topic.");

// The last field belongs to the description of one topic only.
constexpr Field kTopicDescription[] = {
    kTopicNameResult,
    field("id", text(), "The id. A topic that is created again gets another one."),
    field("internal", boolean(), "Whether the topic holds the state of groups or transactions."),
    field("partitions", integer(1), "The number of partitions."),
    field("replication_factor", integer(0), "The number of replicas of the first partition."),
    field("offline_partitions", integer(0), "The partitions without a leader."),
    field("under_replicated_partitions", integer(0), "The partitions that have a leader and a replica out of sync."),
    field("under_min_isr_partitions", integer(0), "Those of them that reject acks=all."),
    field("records", integer().orNull(),
          "The end offsets minus the start offsets, so compacted records and transaction markers count. Null if a "
          "leader did not report its offsets."),
    field("bytes", integer(0).orNull(), "The size of the leaders' local logs. Needs Describe on the cluster."),
    field("tiered_bytes", integer(0).orNull(), "The size in tiered storage. Needs Describe on the cluster."),
    optional(
        "lag", integer().orNull(),
        "On request: the largest lag of a group on this topic, in records. Null if the lag of any group is unknown."),
    optional("lag_group", text().orNull(), "The group with that lag. Only groups with Describe count."),
    field("cleanup_policy", text().orNull(), "The setting cleanup.policy. It and the next three need DescribeConfigs."),
    field("retention_ms", integer().orNull(), "The setting retention.ms; -1 is forever."),
    field("min_insync_replicas", integer(1).orNull(), "How many replicas must be in sync for acks=all."),
    field("tiered", boolean().orNull(), "The setting remote.storage.enable."),
    optional("retention_policy", text(), "The setting retention.policy, if it is set. It needs DescribeConfigs too."),
    kUnavailableResult,
};
constexpr auto kTopicRow = std::span<const Field>(kTopicDescription).first(std::size(kTopicDescription) - 1);

constexpr Field kTopicLagArgument = optional("lag", boolean(), "Also measure the lag of the groups.", "false");
constexpr Field kTopicListArguments[] = {
    kContainsArgument,   optional("internal", boolean(), "Also list the internal topics, after all others.", "false"),
    kTopicLagArgument,   sortArgument("name|partitions|replication_factor|records|bytes|tiered_bytes|lag"),
    kDescendingArgument, kLimitArgument,
    kAfterArgument};
constexpr Field kTopicListResult[] = {field("items", listOf(object("Topic", kTopicRow)), "The topics, by name."),
                                      kTotalResult, kNextResult, kUnavailableResult};
constexpr Field kTopicOnly[] = {kTopicArgument, kTopicLagArgument};

constexpr Field kTopicCreateArguments[] = {
    field("name", text(1, 249), "The name: letters, digits, '.', '_' and '-'."),
    optional("partitions", integer(1, INT32_MAX), "The number of partitions. The default is num.partitions."),
    optional("replication_factor", integer(1, INT16_MAX),
             "The number of replicas of each partition. The default is default.replication.factor."),
    optional("retention_ms", integer(-1), "The setting retention.ms: how long records are kept; -1 is forever."),
    optional("min_insync_replicas", integer(1, INT32_MAX), "The setting min.insync.replicas."),
    optional("cleanup_policy", oneOf("delete|compact|compact,delete|delete,compact"), "The setting cleanup.policy."),
    optional("settings", mapOf(text(0, kNameBytesMax), 0, 200),
             "Other topic settings, by their Kafka names. Times and sizes may have a unit, as in 7d or 1GiB.", "{}"),
    optional("replicas", integer(1, INT16_MAX), "Another name for `replication_factor`, as in declarations."),
    optional("config", mapOf(text(0, kNameBytesMax), 0, 200), "Another name for `settings`. The values are strings."),
    kDryRunArgument,
};
constexpr Field kTopicCreateResult[] = {
    kTopicNameResult,
    field("id", text().orNull(), "The id of the new topic; null in a dry run."),
    field("partitions", integer(1).orNull(), "The number of partitions. A default needs DescribeConfigs to be shown."),
    field("replication_factor", integer(1).orNull(), "The number of replicas. The same holds for its default."),
    kDryRunResult,
};

constexpr Field kTopicDeleteArguments[] = {kTopicArgument, kTopicIdArgument, kSeenArgument, kDryRunArgument};
constexpr Field kTopicDeleteResult[] = {
    kTopicNameResult,
    optional("partitions", integer(1), "In a dry run with Describe on the topic: the number of its partitions."),
    optional("records", integer().orNull(), "In such a dry run: as in the description of the topic."),
    optional("bytes", integer(0).orNull(), "In such a dry run: as in the description of the topic."),
    kSeenResult,
    kRestorableResult,
    kEffectsResult,
    kDryRunResult,
};

constexpr Field kTotalPartitions = field("partitions", integer(1, INT32_MAX), "The new total number of partitions.");
constexpr Field kTopicGrowArguments[] = {kTopicArgument, kTotalPartitions, kTopicIdArgument, kDryRunArgument};
constexpr Field kTopicGrowResult[] = {kTopicNameResult, kTotalPartitions, kEffectsResult, kDryRunResult};

constexpr Route kTopicRoutes[] = {
    {.name = "topics.list",
     .path = "/topics",
     .summary = "List the topics with their health and size.",
     .needs = "Describe on each listed topic",
     .arguments = kTopicListArguments,
     .result = kTopicListResult,
     .handle = getTopics},
    {.name = kTopicLagsRoute, .handle = answerTopicLags},
    {.name = "topics.create",
     .method = Method::post,
     .path = "/topics",
     .summary = "Create a topic.",
     .needs = "Create on the topic or the cluster",
     .admit = needsTopicCreation,
     .arguments = kTopicCreateArguments,
     .result = kTopicCreateResult,
     .status = 201,
     .handle = postTopic},
    {.name = "topics.describe",
     .path = "/topics/{topic}",
     .summary = "Show the health and size of a topic.",
     .needs = "Describe on the topic",
     .arguments = kTopicOnly,
     .result = kTopicDescription,
     .handle = getTopic},
    {.name = "topics.delete",
     .method = Method::remove,
     .path = "/topics/{topic}",
     .summary = "Delete a topic and its records.",
     .needs = "Delete on the topic or the cluster",
     .arguments = kTopicDeleteArguments,
     .result = kTopicDeleteResult,
     .handle = deleteTopic},
    {.name = "topics.add-partitions",
     .method = Method::post,
     .path = "/topics/{topic}/partitions",
     .summary = "Raise the number of partitions, after which most keys map to another partition.",
     .needs = "Alter on the topic",
     .admit = needsAccess<Operation::alter, ResourceType::topic>,
     .arguments = kTopicGrowArguments,
     .result = kTopicGrowResult,
     .handle = postPartitions},
};

}  // namespace

std::span<const Route> topicRoutes() { return kTopicRoutes; }

}  // namespace mq::api
