// Produce. The broker that gets the request builds one batch for each partition, and the leaders append them.
#include <algorithm>
#include <array>
#include <map>

#include "admin/lookup.h"
#include "api/body_access.h"
#include "api/common_fields.h"
#include "api/json_text.h"
#include "api/quota_charge.h"
#include "api/records/leaders.h"
#include "api/records/partitioner.h"
#include "api/records/posted_record.h"
#include "api/records/record_form.h"
#include "api/routes/tables.h"
#include "base/escape.h"
#include "base/wording.h"
#include "formats/base64.h"
#include "record/builder.h"
#include "security/refusal.h"
#include "security/usage.h"

namespace mq::api {
namespace {

constexpr std::string_view kAppendRoute = "records.append";
constexpr Duration kReplicationTimeout = 20s;
constexpr Duration kProduceThrottleMax = 5s;  // a longer delay is a refusal

// --- at the leader

struct Append {
  TopicIdPartition id;
  Buffer batch;
  replica::Acks acks = replica::Acks::all;
  Instant received;
  bool isDryRun = false;
};

// Runs on the shard of the partition, to its end even if nobody waits, because the log reads the batch in place.
Co<Result<replica::Produced>> appendOnShard(Shard& shard, replica::Partitions& partitions, Append append) {
  replica::Partition* partition = partitions.find(append.id);
  if (partition == nullptr) co_return partitions.whyMissing(append.id);
  if (const Result<void> admitted = partition->admitsAppend(append.acks); !admitted) co_return admitted.failure();
  if (append.isDryRun) {
    auto check = [batch = std::move(append.batch), settings = partition->settings(), now = shard.wallNow()]() mutable {
      return storage::checkClientBatch(batch, settings, now);
    };
    const Result<void> checked = co_await shard.run(Pool::compute, std::move(check));
    co_return checked ? Result<replica::Produced>() : checked.failure();
  }
  const replica::AppendOptions options{.timeout = kReplicationTimeout, .received = append.received};
  const auto kept = partition->shared_from_this();
  Result<replica::Produced> produced = co_await partition->append(append.batch, append.acks, options);
  if (produced.errorCode() == Error::notLeaderOrFollower && !kept->isStopped() && kept->isLeader() &&
      kept->isWithdrawing())
    co_return Failure(Error::kafkaStorageError, produced.failure().message);
  // The service would send the call again, and the next leader may have the batch already.
  if (produced.errorCode() == Error::notLeaderOrFollower)
    co_return Failure(Error::requestTimedOut, "The leader changed during the append. The write may still take effect.");
  co_return std::move(produced);
}

// Kafka's port delays the request after the one that exceeds the quota. So does this.
Co<Result<void>> awaitProduceQuota(Call& call, size_t bytes) {
  const Duration debt = chargeQuota(call, security::QuotaKind::produce, 0, call.text("topic"));
  if (debt > kProduceThrottleMax)
    co_return failure(Error::throttlingQuotaExceeded, "{} has exceeded its producer_byte_rate. Try again in {}.",
                      escapeText(call.principal.name), humanDuration(static_cast<uint64_t>(debt / 1ms)));
  if (call.isDryRun()) co_return Result<void>();
  chargeQuota(call, security::QuotaKind::produce, bytes, call.text("topic"));
  if (debt > 0s) co_await call.context.shard().after(debt);
  co_return Result<void>();
}

Reply appendBatch(Call& call) {
  const Result<metadata::TopicRef> topic = topicAtLeader(call, admin::Operation::write);
  if (!topic) co_return topic.failure();
  Shard& shard = call.context.shard();
  Append append{.id = {(*topic)->id, call.integer32("partition")},
                .acks = static_cast<replica::Acks>(call.integer("acks")),
                .isDryRun = call.isDryRun()};
  if (Json& batch = call.arguments.at("batch"); batch.is_binary()) {
    append.batch = std::move(batch.get_binary());
  } else {  // from another broker
    auto decode = [text = std::move(batch.get_ref<std::string&>())] { return decodeBase64(text).value_or(Buffer()); };
    append.batch = co_await shard.run(Pool::compute, std::move(decode));
  }
  if (const Result<void> allowed = co_await awaitProduceQuota(call, append.batch.size()); !allowed)
    co_return allowed.failure();
  if (!append.isDryRun) call.context.usage().countIn(call.principal, append.id.topic, append.batch.size());
  append.received = shard.now();
  const uint32_t owner = call.context.shardOf(append.id);
  auto onOwner = [&partitions = call.context.partitionsOf(owner),
                  append = std::move(append)](Shard& there) mutable -> kj::Promise<Result<replica::Produced>> {
    return appendOnShard(there, partitions, std::move(append));
  };
  const Result<replica::Produced> produced = co_await shard.call(owner, std::move(onOwner));
  if (!produced) co_return produced.failure();
  Json result;
  result["offset"] = produced->baseOffset.value();
  result["append_time_ms"] = produced->logAppendTime.value();
  co_return std::move(result);
}

// --- at the broker that the client has asked

struct BatchDefaults {
  int32_t partitionCount = 0;
  int32_t keylessPartition = 0;
  WallMs now;
};

struct PlacedRecord {
  int32_t partition = 0;
  int32_t index = 0;  // in its batch
  WallMs timestamp;
};

struct BuiltBatches {
  std::vector<PlacedRecord> records;
  std::map<int32_t, Buffer> batches;  // by partition
};

std::optional<Bytes> viewOf(const MaybeBytes& bytes) { return bytes ? std::optional<Bytes>(*bytes) : std::nullopt; }

Result<PlacedRecord> addToBatch(const JsonRecord& parsed, const BatchDefaults& defaults,
                                std::map<int32_t, record::BatchBuilder>& builders) {
  const int32_t partition = parsed.partition.value_or(parsed.key ? partitionOfKey(*parsed.key, defaults.partitionCount)
                                                                 : defaults.keylessPartition);
  if (partition >= defaults.partitionCount)
    return failure(Error::unknownTopicOrPartition, "The topic has no partition {}. Its last partition is {}.",
                   partition, defaults.partitionCount - 1);
  std::vector<record::HeaderView> headers;
  headers.reserve(parsed.headers.size());
  for (const auto& [name, value] : parsed.headers) headers.push_back({name, viewOf(value)});
  record::BatchBuilder& builder = builders.try_emplace(partition).first->second;
  const PlacedRecord placed{partition, builder.recordCount(), WallMs(parsed.timestamp.value_or(defaults.now.value()))};
  builder.add({placed.timestamp, viewOf(parsed.key), viewOf(parsed.value), headers});
  return placed;
}

Result<BuiltBatches> buildBatches(const Json& records, const BatchDefaults& defaults) {
  RecordJson form;
  std::map<int32_t, record::BatchBuilder> builders;
  BuiltBatches built;
  JsonRecord parsed;
  std::string line;
  for (const Json& given : records) {
    line.clear();
    appendJson(form, line, given);
    if (const Result<void> valid = form.parse(line, parsed); !valid)
      return failure(Error::invalidRecord, "The record{} is not valid: {}.",
                     records.size() > 1 ? fmt::format(" at index {}", built.records.size()) : "",
                     valid.failure().message);
    const Result<PlacedRecord> placed = addToBatch(parsed, defaults, builders);
    if (!placed) return placed.failure();
    built.records.push_back(*placed);
  }
  record::Workspace workspace;
  for (auto& [partition, builder] : builders) built.batches[partition] = builder.build(workspace);
  return built;
}

Result<replica::Acks> acksOf(const Json& acks) {
  if (acks == "all" || acks == -1 || acks == "-1") return replica::Acks::all;
  if (acks == 1 || acks == "1") return replica::Acks::leader;
  if (acks == 0 || acks == "0") return replica::Acks::none;
  return Failure(Error::invalidRequest, R"(The field 'acks' must be "all", 1 or 0.)");
}

int32_t randomLedPartition(Prng& random, const metadata::Topic& topic) {
  const auto first = static_cast<int32_t>(random.below(topic.partitions.size()));
  for (int32_t step = 0; step < topic.partitionCount(); ++step) {
    const int32_t index = (first + step) % topic.partitionCount();
    if (topic.partition(index)->leader != kNoNode) return index;
  }
  return first;
}

Json producedJson(const PlacedRecord& record, const Json& appended, bool isDryRun) {
  const auto appendTime = appended.at("append_time_ms").get<int64_t>();
  Json json;
  json["partition"] = record.partition;
  json["offset"] = isDryRun ? Json() : Json(appended.at("offset").get<int64_t>() + record.index);
  json["timestamp"] = appendTime >= 0 ? appendTime : record.timestamp.value();
  return json;
}

struct ProduceOutcome {
  std::vector<PlacedRecord> records;
  std::map<int32_t, Result<Json>> appended;  // by partition
};

// Appends nothing unless every record is well formed.
Co<Result<ProduceOutcome>> produceRecords(Call& call, Json records) {
  const Result<metadata::TopicRef> topic = findTopicOf(call, admin::Operation::write, call.text("topic"), {});
  if (!topic) co_return topic.failure();
  if (admin::isInternal((*topic)->name))
    co_return Failure(Error::invalidTopicException, "Clients cannot produce to an internal topic.");
  const Result<replica::Acks> acks = acksOf(call.at("acks"));
  if (!acks) co_return acks.failure();
  Shard& shard = call.context.shard();
  const BatchDefaults defaults{(*topic)->partitionCount(), randomLedPartition(shard.random(), **topic),
                               shard.wallNow()};
  // The job also frees the records.
  auto build = [records = std::move(records), defaults]() mutable {
    return buildBatches(std::exchange(records, {}), defaults);
  };
  const RequestTime account(call.context, call.principal);
  Result<BuiltBatches> built = co_await account.run(Pool::compute, std::move(build));
  if (!built) co_return built.failure();

  std::vector<std::pair<int32_t, kj::Promise<Result<Json>>>> pending;
  for (auto& batch : built->batches) {
    Json arguments;
    arguments["topic"] = (*topic)->name;
    arguments["topic_id"] = (*topic)->id.toString();
    arguments["partition"] = batch.first;
    arguments["batch"] = Json::binary(std::move(batch.second));
    arguments["acks"] = static_cast<int16_t>(*acks);
    arguments["dry_run"] = call.isDryRun();
    pending.emplace_back(batch.first, call.ask(kAppendRoute, std::move(arguments)));
  }
  ProduceOutcome outcome{.records = std::move(built->records)};
  for (auto& sent : pending) {
    Result<Json> appended = co_await sent.second;
    if (!appended && !call.isDryRun())
      security::recordRefusal(call.context.audit().incidents(), call.principal, "Produce", "Topic:" + (*topic)->name,
                              appended.failure(), shard.wallNow());
    outcome.appended.emplace(sent.first, std::move(appended));
  }
  co_return std::move(outcome);
}

Reply produceOne(Call& call) {
  Json records = Json::array();
  records.push_back(call.arguments);
  const Result<ProduceOutcome> outcome = co_await produceRecords(call, std::move(records));
  if (!outcome) co_return outcome.failure();
  const Result<Json>& appended = outcome->appended.begin()->second;
  if (!appended) co_return appended.failure();
  Json result = producedJson(outcome->records.front(), *appended, call.isDryRun());
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

Reply produceMany(Call& call) {
  const Result<ProduceOutcome> outcome = co_await produceRecords(call, std::move(call.arguments.at("records")));
  if (!outcome) co_return outcome.failure();
  Json result;
  Json& errors = result["errors"] = Json::array();
  for (const auto& batch : outcome->appended)
    if (!batch.second) errors.push_back(partitionErrorJson(batch.first, batch.second.failure()));
  if (errors.size() == outcome->appended.size()) co_return outcome->appended.begin()->second.failure();
  for (const PlacedRecord& record : outcome->records) {
    const Result<Json>& appended = outcome->appended.at(record.partition);
    result["records"].push_back(appended ? producedJson(record, *appended, call.isDryRun()) : Json());
  }
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

constexpr Field kAcksArgument = optional(
    "acks", anything(), R"(Whose write to wait for: "all" in-sync replicas, 1 for the leader, or 0.)", R"("all")");
constexpr std::string_view kIgnored = "Ignored. A record that was read has it.";
constexpr std::array kNewRecordFields = {
    optional("topic", text(), kIgnored),
    optional("key", anything(), kRecordKeyField.description),
    kRecordValueField,
    kRecordHeadersField,
    optional("partition", integer(0, INT32_MAX).orNull(),
             "The partition. By default the murmur2 hash of the key selects it, as in Java's producer."),
    optional("ts", integer(-1).orNull(), "The timestamp in milliseconds since the epoch. The default is now."),
    optional("timestamp", integer(-1).orNull(), "Another name for ts."),
    optional("offset", integer(), kIgnored),
    optional("tstype", text(), kIgnored),
    optional("leaderEpoch", integer(), kIgnored),
};
// Those of a record, with the topic of the path in place of its own.
constexpr auto kProduceArguments = [] {
  std::array<Field, kNewRecordFields.size() + 2> fields;
  std::ranges::copy(kNewRecordFields, fields.begin());
  fields.front() = kTopicArgument;
  fields[kNewRecordFields.size()] = kAcksArgument;
  fields.back() = kDryRunArgument;
  return fields;
}();
constexpr Field kProduceBatchArguments[] = {
    kTopicArgument,
    field("records", listOf(object("NewRecord", kNewRecordFields), 1, 10'000),
          "Those of one partition are appended as one batch, which max.message.bytes limits."),
    kAcksArgument,
    kDryRunArgument,
};
constexpr Field kProduceResult[] = {
    field("partition", integer(0), "The partition of the record."),
    field("offset", integer(0).orNull(), "Its offset; null in a dry run."),
    field("timestamp", integer(), "Its timestamp in milliseconds since the epoch."),
    kDryRunResult,
};
constexpr Field kProduceBatchResult[] = {
    field("records", listOf(object("ProducedRecord", std::span(kProduceResult).first(3)).orNull()),
          "In the order of the request. The records of a partition that failed are null."),
    field("errors", kPartitionErrorsResult.type, "The partitions that failed. If all fail, the request fails."),
    kDryRunResult,
};

constexpr Route kProduceRoutes[] = {
    {.name = "records.produce",
     .method = Method::post,
     .path = "/topics/{topic}/records",
     .summary = "Append a record, given in any input form of mq-json(7).",
     .needs = "Write on the topic",
     .admit = needsAccess<Operation::write, ResourceType::topic>,
     .rewriteBody = rewriteRecord,
     .arguments = kProduceArguments,
     .result = kProduceResult,
     .awaitsTransfers = true,
     .handle = produceOne},
    {.name = "records.produce-batch",
     .method = Method::post,
     .path = "/topics/{topic}/records/batch",
     .summary = "Append several records.",
     .needs = "Write on the topic",
     .admit = needsAccess<Operation::write, ResourceType::topic>,
     .rewriteBody = rewriteRecords,
     .arguments = kProduceBatchArguments,
     .result = kProduceBatchResult,
     .awaitsTransfers = true,
     .handle = produceMany},
    {.name = kAppendRoute,
     .method = Method::post,
     .place = RunsAt::leader,
     .awaitsTransfers = true,
     .handle = appendBatch},
};

}  // namespace

std::span<const Route> produceRoutes() { return kProduceRoutes; }

}  // namespace mq::api
