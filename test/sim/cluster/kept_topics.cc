#include "kept_topics.h"

#include <fmt/ranges.h>

#include <ranges>

#include "base/crc32c.h"
#include "fleet.h"
#include "keyed_writer.h"
#include "record/builder.h"
#include "record/records.h"
#include "remains.h"
#include "run_to_end.h"
#include "running_clients.h"
#include "sim_store.h"
#include "storage/disks.h"
#include "tier/keys.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

// Node 1 coordinates. A cluster has the topics on the nodes 2 to 4, and node 1 or the nodes 1 to 3 as its voters.
// Partition 1 of each topic stays empty.
class KeptTopicRun {
 public:
  explicit KeptTopicRun(const RunOptions& options)
      : world({.seed = options.seed}), random_(~options.seed), store_(world, random_.fork(), marks) {
    if (options.trace) world.trace().setSink(options.trace);
    fleet_.pluginsOf = [this](const Broker& broker) { return store_.pluginsFor(broker.node.id()); };
    fleet_.isSynced = random_.chance(2, 3);
    const uint32_t nodes = random_.chance(1, 4) ? 1 : 4;
    voters_ = nodes > 1 && random_.chance(1, 2) ? 3 : 1;
    std::vector<std::string> controllers;
    for (uint32_t id = 1; id <= voters_; ++id)
      controllers.push_back(fmt::format("{}@{}:9093", id, SimNetwork::hostName(id)));
    for (uint32_t id = 1; id <= nodes; ++id) {
      Broker& broker = *fleet_.brokers.emplace_back(std::make_unique<Broker>(Broker{.node = world.addNode()}));
      metadata::Configs settings = {{"node.id", std::to_string(id)},
                                    {"listeners", broker.node.host() + ":9092"},
                                    {"advertised.listeners", broker.node.host() + ":9092"},
                                    {"durability", fleet_.isSynced ? "fsync" : "page-cache"},
                                    {"auto.leader.rebalance.enable", "false"},
                                    {"remote.log.storage.url", SimStore::kUrl},
                                    {"remote.log.manager.task.interval.ms", "200"},
                                    {"log.retention.check.interval.ms", "500"},
                                    {"log.cleaner.backoff.ms", "500"},
                                    {"log.cleaner.dedupe.buffer.size", "1048576"},
                                    {"log.journal.bytes", "65536"},
                                    {"disk.reserve.bytes", "0"}};
      if (nodes > 1) settings["controllers"] = fmt::to_string(fmt::join(controllers, ","));
      if (id > voters_) settings["roles"] = "broker";
      for (const auto& [name, value] : settings) broker.input.flags.push_back({name, value, "sim"});
      if (random_.chance(1, 3)) broker.logDirs = {"/disk1", "/disk2"};
      for (const std::string& path : broker.logDirs) broker.node.disk().attach(path, broker.node.disk().addDisk());
    }
  }

  kj::Promise<void> run() {
    SimNode& clients = world.addNode();
    clients.start(1, [this](Shard& shard) -> kj::Promise<void> { return live(shard); });
    return clients.ended();
  }

  SimWorld world;
  Marks marks;

 private:
  using Batches = std::map<int64_t, uint32_t>;  // the checksums of those with records, by offset

  // The topic of an episode, as it was deleted.
  struct Doomed {
    std::string name;
    TopicId id = {};
    bool isTiered = false;
    bool isCompacted = false;
    metadata::Configs configs = {};
    Instant deletedAfter = {};
    int64_t start = 0;
    int64_t groupOffset = 0;
    Batches batches = {};
    bool isInTransaction = false;
    bool maySetAside = false;
    bool wasMoved = false;  // a copy that the move has replaced is set aside if the partition has no leader
    bool mayGetNamesakesOffset = false;  // the coordinator may hear of the deletion only after that commit
  };
  static constexpr int64_t kNamesakesOffset = 2000;
  static constexpr const char* kReplace = R"(,"replace":true)";

  const metadata::Image& image() const { return fleet_.metadata.latest(); }
  const metadata::Partition& partition() const { return *image().partition({doomed_.id, 0}); }
  Broker& broker(NodeId node) { return *fleet_.brokers.at(static_cast<size_t>(node.value()) - 1); }
  Broker& anyHolder() { return broker(NodeId(fleet_.isAlone() ? 1 : static_cast<int32_t>(random_.between(2, 4)))); }

  Co<void> expect(const char* what, std::function<bool()> holds) {
    for (const Instant limit = world.now() + kAnsweredWithin; !holds(); co_await world.sleep(20ms))
      if (world.now() > limit) violated("{}", what);
  }

  Co<void> settle() {
    if (!co_await fleet_.settle()) violated("in-sync-again: all brokers run, and a replica is out of sync");
  }

  Co<void> awaitMetadata() {
    return expect("kept-progress: a broker's metadata stays behind", [this, offset = image().offset()] {
      return std::ranges::all_of(fleet_.brokers,
                                 [&](const auto& each) { return fleet_.metadata.appliedBy(each->id()) >= offset; });
    });
  }

  Co<void> stopLeader() {
    if (fleet_.isAlone()) co_return;
    co_await fleet_.stop(broker(partition().leader));
    co_await settle();
  }

  // --- the operator

  Co<void> create(std::string name, metadata::Configs configs) {
    const bool isInternal = metadata::isInternal(name);
    const std::vector<int32_t> replicas = isInternal || fleet_.isAlone() ? std::vector{1} : std::vector{2, 3, 4};
    wire::CreateTopicsRequest request;
    request.topics = {{.name = std::move(name), .numPartitions = -1, .replicationFactor = -1}};
    for (int32_t index = 0; index < (isInternal ? 1 : 2); ++index)
      request.topics[0].assignments.push_back({.partitionIndex = index, .brokerIds = replicas});
    configs.try_emplace("min.insync.replicas", "1");
    configs.insert({{"internal.segment.bytes", isInternal ? "100000" : "2000"}, {"compression.type", "producer"}});
    if (isInternal) configs["durability"] = "fsync";
    for (const auto& [key, value] : configs) request.topics[0].configs.push_back({.name = key, .value = value});
    co_await insist(*shard_, *client_, request, 7);
  }

  Co<void> deleteTopic(TopicId id) {
    wire::DeleteTopicsRequest request{.timeoutMs = 5000};
    request.topics = {{.name = std::nullopt, .topicId = id}};
    for (const Instant limit = world.now() + 2 * kAnsweredWithin; image().topic(id); co_await world.sleep(1ms)) {
      if (world.now() > limit) violated("kept-progress: the topic cannot be deleted");
      if (!co_await attempted(client_->call(request, 6).ignoreResult()) || image().topic(id))
        co_await world.sleep(100ms);
    }
  }

  Co<void> configure(metadata::ConfigResource resource, std::string name, std::string value) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources = {{.resourceType = static_cast<int8_t>(resource.type),
                          .resourceName = resource.name,
                          .configs = {{.name = std::move(name), .value = std::move(value)}}}};
    co_await insist(*shard_, *client_, request, 1);
  }

  Co<void> setWindow(std::string ms) {
    return configure({metadata::ResourceType::broker, ""}, "log.restore.window.ms", std::move(ms));
  }

  Co<Result<void>> callRoute(std::string route, std::string arguments) {
    wire::ExplainRequest request{.subject = "deleted." + route};
    const std::string json = fmt::format(R"({{"topic":"{}","id":"{}"{}}})", doomed_.name, doomed_.id, arguments);
    request.arguments = wire::Blob::copyOf(std::string_view(json));
    Result<void> result = Error::networkException;
    co_await attempted(client_->call(std::move(request), 0, 70s).then([&result](auto&& reply) {
      const wire::ExplainResponse& response = reply.message;
      result = {};
      if (response.errorCode != Error::none) result = Failure(response.errorCode, response.errorMessage.value_or(""));
    }));
    world.tell("{} {}: {}", route, json, result ? "done" : result.failure().message);
    co_return result;
  }

  // Returns the controller's verdict, or else succeeds. A broker's image may be behind.
  Co<Result<void>> restore(std::string arguments) {
    for (const Instant limit = world.now() + 3 * kAnsweredWithin; !image().topic(doomed_.id);) {
      const Result<void> result = co_await callRoute("restore", arguments);
      if (result.errorCode() == Error::policyViolation) co_return result;
      if (world.now() > limit) violated("kept-restorable: {}", result ? "it has no effect" : result.failure().message);
      if (!result) co_await world.sleep(200ms);
    }
    co_return Result<void>();
  }

  Co<void> commit(std::string topic, int64_t offset) {
    wire::OffsetCommitRequest request{.groupId = doomed_.name};
    request.topics = {{.name = std::move(topic), .partitions = {{.committedOffset = offset, .committedMetadata = ""}}}};
    co_await insist(*shard_, *client_, request, 7);
  }

  Co<void> reassign(std::vector<int32_t> replicas) {
    wire::AlterPartitionReassignmentsRequest request;
    request.topics = {{.name = image().topic(doomed_.id)->name,
                       .partitions = {{.partitionIndex = 0, .replicas = std::move(replicas)}}}};
    co_await insist(*shard_, *client_, request, 0);
  }

  // --- the faults

  Co<void> takeDown(Broker& victim) {
    if (random_.chance(1, 3) && victim.isServing()) co_await fleet_.stop(victim);
    if (victim.node.running()) fleet_.takeDown(victim, fleet_.isSynced && random_.chance(1, 2));
  }

  // It begins about when the operator's request does.
  Co<void> trouble() {
    if (random_.chance(1, 3)) co_return;
    co_await world.sleep(random_.below(random_.chance(1, 2) ? 20'000 : 200'000) * 1us);
    std::vector<Broker*> victims = fleet_.shuffled();
    if (!random_.chance(1, 4)) victims.resize(1);
    if (victims.size() == 1 && !fleet_.isAlone() && random_.chance(1, 3)) {
      wasCut_ = true;
      for (const auto& other : fleet_.brokers)
        if (other.get() != victims[0]) world.network().cut(victims[0]->node.id(), other->node.id());
    } else {
      for (Broker* victim : victims) co_await takeDown(*victim);
    }
    co_await world.sleep(fleet_.downTime());
    world.network().heal();
    for (Broker* victim : victims) fleet_.start(*victim);
  }

  // The leader keeps records that the next one lacks, and stays down until after the deletion.
  Co<void> electUncleanly(KeyedWriter& writer) {
    Broker& leader = broker(partition().leader);
    std::vector<Broker*> followers;
    for (const NodeId node : partition().replicas)
      if (node != leader.id()) followers.push_back(&broker(node));
    const int64_t end = co_await reader_->offsetAt(doomed_.name, -1);
    for (Broker* follower : followers) co_await fleet_.stop(*follower);
    co_await writer.pad(random_.between(1, 40));
    co_await fleet_.stop(leader);
    for (Broker* follower : followers) fleet_.start(*follower);
    co_await expect("kept-progress: no unclean election", [&] {
      return partition().leader != kNoNode && partition().leader != leader.id() && partition().isr.size() == 2;
    });
    // Otherwise a crash after the restore could elect the former leader.
    co_await configure({metadata::ResourceType::topic, doomed_.name}, "unclean.leader.election.enable", "false");
    writer.loseFrom(end);
    co_await writer.pad(random_.between(0, 10));
    doomed_.maySetAside = true;
    ++marks["kept-unclean"];
  }

  // --- the checks

  Co<Batches> readBatches(std::string topic) {
    Batches batches;
    const int64_t end = co_await reader_->offsetAt(topic, -1);
    const Instant limit = world.now() + kAnsweredWithin;
    for (int64_t next = co_await reader_->offsetAt(topic, -2); next < end;) {
      if (world.now() > limit) violated("kept-returns: a consumer of {} stays at offset {} of {}", topic, next, end);
      wire::FetchRequest request{.maxWaitMs = 500, .minBytes = 1, .maxBytes = 100'000};
      request.topics = {{.topic = topic, .partitions = {{.fetchOffset = next, .partitionMaxBytes = 100'000}}}};
      const auto reply = co_await insist(*shard_, *client_, request, 12);
      const auto& part = reply.message.responses.at(0).partitions.at(0);
      Bytes left = part.records ? part.records->view() : Bytes();
      for (record::NextBatch found; (found = record::nextBatch(left)).kind == record::NextBatch::Kind::whole;) {
        left = left.subspan(found.sizeBytes);
        const record::BatchView batch(found.batch);
        next = batch.nextOffset().value();
        if (!batch.isControl()) batches[batch.baseOffset().value()] = crc32c(found.batch);
      }
    }
    co_return batches;
  }

  Co<void> checkRecords(const KeyedWriter& writer) {
    const std::string name = image().topic(doomed_.id)->name;
    if (const Batches found = co_await readBatches(name); found != doomed_.batches)
      violated("kept-returns: {} has {} batches in place of its {}", name, found.size(), doomed_.batches.size());
    if (co_await reader_->read(name) != writer.valuesFrom(doomed_.start))
      violated("kept-returns: a read_committed consumer of {} gets other values", name);
  }

  Co<void> checkGroup() {
    wire::OffsetFetchRequest request{.groupId = doomed_.name};
    request.topics.emplace().push_back({.name = image().topic(doomed_.id)->name, .partitionIndexes = {0}});
    const auto reply = co_await insist(*shard_, *client_, request, 5);
    const int64_t offset = reply.message.topics.at(0).partitions.at(0).committedOffset;
    if (offset == kNamesakesOffset && doomed_.mayGetNamesakesOffset)
      ++marks["kept-offset-doubted"];
    else if (offset != doomed_.groupOffset)
      violated("kept-offsets: {} in place of {}", offset, doomed_.groupOffset);
  }

  void checkSettings() const {
    if (*image().topicConfigs(image().topic(doomed_.id)->name) != doomed_.configs)
      violated("kept-settings: {} has other settings than before", doomed_.name);
  }

  // As a producer that has not looked the name up since the deletion.
  Co<void> checkRenamedRefusesId() {
    const std::string name = image().topic(doomed_.id)->name;
    if (name == doomed_.name || world.now() > doomed_.deletedAfter + 4min) co_return;
    record::BatchBuilder builder({});
    builder.add({.timestamp = shard_->wallNow(), .key = asBytes(name)});
    record::Workspace workspace;
    const Buffer batch = builder.build(workspace);
    wire::ProduceRequest request{.acks = -1, .timeoutMs = 5000};
    request.topicData = {{.name = name, .topicId = doomed_.id, .partitionData = {{.records = wire::Blob(batch)}}}};
    KafkaClient client(*shard_, {broker(partition().leader).node.host(), 9092});
    if (const Error error = errorOf((co_await client.call(request, 13)).message); error != Error::unknownTopicId)
      violated("kept-renamed: a write by the id of {} gets {}", name, error);
    if (!random_.chance(1, 6)) co_return;
    co_await world.sleep(5min);
    co_await insist(*shard_, *client_, request, 13);
    ++marks["kept-id-accepted"];
  }

  // Under its own name only, because the coordinator refuses a partition that is not in the transaction.
  Co<void> checkTransactionFenced(KeyedWriter& writer) {
    if (!doomed_.isInTransaction || image().topic(doomed_.id)->name != doomed_.name) co_return;
    if (const Error error = co_await writer.offerInTransaction(); error != Error::unknownProducerId)
      violated("kept-fenced: a write in the aborted transaction gets {}", error);
    ++marks["kept-fenced"];
  }

  bool hasEntry(const char* folder, const std::string& prefix) {
    for (const auto& each : fleet_.brokers) {
      const auto files = each->node.disk().mount(std::make_shared<bool>(false), 0);
      for (const std::string& root : each->directories()) {
        if (!files->exists(root + folder)) continue;
        for (const DirectoryEntry& entry : files->list(root + folder))
          if (entry.name.starts_with(prefix)) return true;
      }
    }
    return false;
  }
  bool hasKeptFolder() { return hasEntry("/kept", doomed_.id.toString()); }

  // --- the episodes

  Co<void> prepare(KeyedWriter& writer) {
    const bool isUnclean = !fleet_.isAlone() && voters_ == 1 && random_.chance(1, 3);
    doomed_.isTiered = !isUnclean && random_.chance(1, 3);
    metadata::Configs configs;
    if (doomed_.isTiered) configs = {{"remote.storage.enable", "true"}, {"local.retention.bytes", "1"}};
    if (isUnclean) configs = {{"unclean.leader.election.enable", "true"}};
    if (!isUnclean && !fleet_.isAlone() && random_.chance(1, 2)) configs["min.insync.replicas"] = "2";
    if (doomed_.isCompacted) configs.insert({{"cleanup.policy", "compact,delete"}, {"min.cleanable.dirty.ratio", "0"}});
    co_await create(doomed_.name, configs);
    co_await settle();
    doomed_.id = image().topic(doomed_.name)->id;
    co_await writer.churn(random_.between(5, 60));
    co_await world.sleep(doomed_.isTiered || doomed_.isCompacted ? 3s : 300ms);
    marks["kept-tiered"] += !image().tierHead({doomed_.id, 0})->isEmpty();
    if (random_.chance(1, 3)) {
      doomed_.start = static_cast<int64_t>(random_.below(static_cast<uint64_t>(writer.end())));
      wire::DeleteRecordsRequest request{.timeoutMs = 20'000};
      request.topics = {{.name = doomed_.name, .partitions = {{.partitionIndex = 0, .offset = doomed_.start}}}};
      co_await insist(*shard_, *client_, request, 2);
    }
    if (random_.chance(1, 3))
      co_await configure({metadata::ResourceType::topic, doomed_.name}, "retention.ms", "86400000");
    if (isUnclean) {
      co_await electUncleanly(writer);
    } else if (!fleet_.isAlone() && random_.chance(1, 2)) {
      co_await fleet_.stop(anyHolder());
      ++marks["kept-stale-replica"];
    }
    doomed_.isInTransaction = random_.chance(1, 3);
    if (doomed_.isInTransaction) co_await writer.transact("key0");
    co_await writer.pad(random_.between(1, 20));
    doomed_.groupOffset = static_cast<int64_t>(random_.between(1, 1000));
    co_await commit(doomed_.name, doomed_.groupOffset);
    doomed_.batches = co_await readBatches(doomed_.name);
    if (!fleet_.isAlone() && random_.chance(1, 4)) {
      doomed_.wasMoved = true;
      co_await reassign({1, 2, 3});
    }
  }

  // Returns the argument that gives the restored topic a free name, or frees its own.
  Co<std::string> reuseName() {
    const int64_t deletedAt = image().offset();
    if (random_.chance(1, 3)) {
      co_await fleet_.ensureServing();
      co_await create(doomed_.name, {});
      ClusterClient other(*shard_, {{anyHolder().node.host(), 9092}});  // ours knows later epochs under this name
      doomed_.mayGetNamesakesOffset = fleet_.metadata.appliedBy(NodeId(1)) < deletedAt;
      co_await commit(doomed_.name, kNamesakesOffset);
      // A limit: a leader that has not heard of the deletion appends a write by name to the old topic.
      co_await awaitMetadata();
      co_await KeyedWriter(*shard_, other, random_.fork(), doomed_.name).pad(3);
      ++marks["kept-namesake"];
      if (random_.chance(1, 2)) co_await deleteTopic(image().topic(doomed_.name)->id);
    }
    if (image().topic(doomed_.name) && random_.chance(1, 2)) co_return kReplace;
    const bool isRenamed = image().topic(doomed_.name) || random_.chance(1, 4);
    marks["kept-renamed"] += isRenamed;
    co_return isRenamed ? fmt::format(R"(,"as":"{}-back")", doomed_.name) : "";
  }

  // A broker that was down at the deletion, or has lost power since, cannot prove that a partition was empty.
  Co<void> restoreOrFail(std::string arguments) {
    const Result<void> result = co_await restore(arguments);
    if (result) co_return;
    if (result.failure().message.contains("-0: ")) violated("kept-restorable: {}", result.failure().message);
    ++marks["kept-empty-unproven"];
    std::ignore = co_await restore(arguments + R"(,"partial":true)");
  }

  Co<void> restoreWhole(KeyedWriter& writer) {
    const std::string arguments = co_await reuseName();
    if (wasCalm_ && !fleet_.isAlone() && random_.chance(1, 2)) {
      if (voters_ > 1) co_await fleet_.ensureServing();
      const std::vector<NodeId> isr = image().keptTopic(doomed_.id)->topic->partition(0)->isr;
      co_await world.sleep(1s);
      if (const NodeId victim = isr[random_.below(isr.size())]; victim != NodeId(1)) co_await takeDown(broker(victim));
      co_await restoreOrFail(arguments);
      ++marks["kept-broker-down"];
    } else {
      if (voters_ > 1) co_await fleet_.ensureServing();
      kj::Promise<void> fault = trouble();
      const Result<void> result = co_await restore(arguments);
      co_await fault;
      if (!result) co_await settle();
      if (!result) co_await restoreOrFail(arguments);
    }
    co_await fleet_.ensureServing();
    co_await checkGroup();
    co_await settle();
    checkSettings();
    for (int round = 0; round < (fleet_.isAlone() ? 1 : 3); ++round) {
      if (round > 0) co_await stopLeader();
      co_await checkTransactionFenced(writer);
      co_await checkRecords(writer);
    }
    co_await checkRenamedRefusesId();
    co_await KeyedWriter(*shard_, *client_, random_.fork(), image().topic(doomed_.id)->name).pad(2);
    co_await expect("kept-tidy: a folder is left in kept/", [&] { return !hasKeptFolder(); });
    if (!doomed_.maySetAside && !doomed_.wasMoved && hasEntry("/quarantine", doomed_.name))
      violated("kept-tidy: a replica is set aside");
    ++marks["kept-restored"];
  }

  // The replicas that were in sync lose their copies, or under page-cache what they have not synced.
  Co<void> restorePart() {
    co_await settle();
    co_await world.sleep(1s);
    const metadata::PartitionRef former = image().keptTopic(doomed_.id)->topic->partitions[0];
    const bool cutsPower = !fleet_.isSynced && wasCalm_;
    for (const NodeId node : candidatesOf(*former)) {
      Broker& holder = broker(node);
      if (cutsPower) fleet_.takeDown(holder, true);
      if (cutsPower) continue;
      for (const storage::KeptLogInfo& log : holder.disks()->keptLogs())
        if (log.id.topic == doomed_.id) holder.node.shard(0).spawn(holder.disks()->discardKept(log.disk, log.id));
    }
    co_await world.sleep(1s);
    co_await settle();
    const Result<void> result = co_await restore("");
    if (result && !cutsPower) violated("kept-loss-named: the copies are gone, and the restore succeeds");
    if (!result) std::ignore = co_await restore(R"(,"partial":true)");
    co_await settle();
    const Batches found = co_await readBatches(doomed_.name);
    if (result ? found != doomed_.batches : !doomed_.maySetAside && !std::ranges::includes(doomed_.batches, found))
      violated("kept-loss-named: {} of {} batches are back, or others", found.size(), doomed_.batches.size());
    marks["kept-refused"] += !result;
    marks["kept-power-lost"] += !result && cutsPower;
  }

  Co<Result<void>> askErasure(const KeyedWriter& writer) {
    const Result<void> result = co_await callRoute("erase", "");
    if (!result) co_return result;
    if (const auto places = placesWith(writer.tagsOf(0, INT64_MAX), fleet_, store_); !places.empty())
      violated("kept-erased: the erasure succeeds, but {}", fmt::join(places, "; "));
    ++marks["kept-bytes-gone"];
    co_return result;
  }

  Co<void> finishErasure(const KeyedWriter& writer) {
    for (const Instant limit = world.now() + kAnsweredWithin;; co_await world.sleep(1s)) {
      const Result<void> result = co_await askErasure(writer);
      if (result) co_return;
      if (world.now() > limit) violated("kept-erased: all brokers run, but: {}", result.failure().message);
      deleteNamedFiles(result.failure().message, fleet_);
    }
  }

  // As a damaged replica leaves its files.
  void copyToQuarantine(Broker& holder) {
    const auto files = holder.node.disk().mount(std::make_shared<bool>(false), 0);
    for (const std::string& root : holder.directories()) {
      if (!files->exists(root + "/kept")) continue;
      for (const DirectoryEntry& folder : files->list(root + "/kept")) {
        if (!folder.name.starts_with(fmt::format("{}-0.", doomed_.id))) continue;
        const std::string from = root + "/kept/" + folder.name,
                          to = fmt::format("{}/quarantine/{}-0", root, doomed_.name);
        files->makeDirectory(to);
        for (const DirectoryEntry& file : files->list(from))
          files->replaceFile(to + "/" + file.name, files->readFile(from + "/" + file.name, 1_GiB));
        ++marks["kept-copy-set-aside"];
      }
    }
  }

  Co<void> erase(const KeyedWriter& writer) {
    if (voters_ > 1) co_await fleet_.ensureServing();
    if (wasCalm_ && random_.chance(1, 2)) {
      co_await world.sleep(1s);
      copyToQuarantine(*fleet_.shuffled().front());
    }
    const bool expires = random_.chance(1, 3);
    if (expires) co_await setWindow("1000");
    kj::Promise<void> fault = trouble();
    for (int tries = 0; image().keptTopic(doomed_.id); co_await world.sleep(500ms)) {
      if (++tries > 200) violated("kept-erased: the topic stays kept");
      if (!expires) std::ignore = co_await askErasure(writer);
    }
    co_await fault;
    co_await settle();
    if (expires) co_await setWindow("86400000");
    const std::string id = doomed_.id.toString();
    co_await expect("kept-erased: files are left", [&] { return !hasKeptFolder() && !hasEntry("", id); });
    co_await expect("kept-erased: objects are left", [&] {
      const std::string folder = tier::topicPrefix(image().clusterId(), doomed_.id);
      return std::ranges::none_of(store_.objects(), [&](const auto& object) {
        return object.first.starts_with(folder) && object.first.ends_with(".log");
      });
    });
    co_await finishErasure(writer);
    if (co_await callRoute("restore", "")) violated("kept-erased: the topic is restored");
    ++marks[expires ? "kept-expired" : "kept-erased"];
  }

  // --- the episode with running clients

  struct Running {
    RunningProducer producer;
    RunningMember member;
    std::map<TopicId, int64_t> highestCommits = {};  // no restored offset of the group can be higher
    std::set<std::pair<TopicId, int64_t>> excused = {};
  };

  Co<void> expectOf(Running& running, const char* what, std::function<bool()> holds) {
    return expect(what, [&running, holds = std::move(holds)] {
      for (const std::string& violation : {running.producer.violation, running.member.violation})
        if (!violation.empty()) violated("{}", violation);
      return holds();
    });
  }

  Co<void> awaitBatches(Running& running, uint64_t count) {
    const size_t goal = running.producer.offsets().size() + count;
    return expectOf(running, "kept-producer: no batch is acknowledged",
                    [&running, goal] { return running.producer.offsets().size() >= goal; });
  }

  // Once every broker knows that the topic has lost its name, no further commit can be stored for it.
  Co<void> noteEndOf(TopicId topic, Running& running) {
    co_await settle();
    running.highestCommits[topic] = std::max(running.highestCommits[topic], running.member.takeHighestCommit());
  }

  // A tool creates the topic again, and the member gets further in it than it was in the first one.
  Co<TopicId> runOnNamesake(Running& running) {
    co_await create(doomed_.name, {});
    co_await settle();
    const TopicId id = image().topic(doomed_.name)->id;
    const int64_t goal = std::exchange(running.member.limit, INT64_MAX) + 3;
    co_await expectOf(running, "kept-member: the group does not read the namesake",
                      [&] { return running.member.hasRead(id, goal) && running.member.committed() > goal; });
    for (uint64_t left = fleet_.isAlone() ? 0 : random_.below(3); left > 0; --left) {
      co_await fleet_.stop(broker(image().partition({id, 0})->leader));
      co_await settle();
    }
    co_return id;
  }

  Co<void> restoreWhileRunning(TopicId id, Running& running) {
    const metadata::TopicRef replaced = image().topic(doomed_.name);
    doomed_.id = id;
    running.producer.isPaused = random_.chance(1, 3);
    const std::string arguments = replaced ? kReplace : "";
    running.member.noteRestore();
    wasCut_ = false;
    kj::Promise<void> fault = trouble();
    const Result<void> result = co_await restore(arguments);
    co_await fault;
    co_await settle();
    if (!result) co_await restoreOrFail(arguments);
    if (replaced) {
      co_await noteEndOf(replaced->id, running);
      const metadata::KeptTopicRef kept = image().keptTopic(replaced->id);
      if (!kept) violated("kept-replaced: the namesake is not kept");
      if (kept->topic->partition(0)->leaderEpoch >= partition().restoredEpoch)
        violated("kept-replaced: the leader epoch goes back to {}", partition().restoredEpoch);
      ++marks["kept-replaced"];
    }
    if (running.producer.isPaused) co_await stopLeader();
    running.producer.isPaused = false;
    running.member.limit = INT64_MAX;
    co_await awaitBatches(running, 3);
    const int64_t last = running.producer.offsets().back();
    co_await expectOf(running, "kept-member: the group does not reach the end",
                      [&] { return running.member.hasRead(id, last); });
    co_await expectOf(running, "kept-member: the group has skipped restored records", [&] {
      const auto offsets = std::views::iota(std::min(running.highestCommits[id], last), last);
      return std::ranges::all_of(offsets, [&](int64_t offset) {
        // A broker that is cut off goes on serving the namesake, from the restored offset on.
        if (wasCut_ && replaced && running.member.hasReadAfterRestore(offset)) running.excused.emplace(id, offset);
        return running.member.hasRead(id, offset) || running.excused.contains({id, offset});
      });
    });
  }

  Co<void> checkNoSecondJump(Running& running) {
    running.producer.isPaused = true;
    co_await expectOf(running, "kept-producer: no batch is acknowledged", [&] { return running.producer.isIdle(); });
    if (random_.chance(1, 2)) co_await stopLeader();
    ClusterClient client(*shard_, addresses());
    const Error error = co_await running.producer.offer(client, std::ssize(running.producer.offsets()) + 1);
    if (error != Error::outOfOrderSequenceNumber)
      violated("kept-producer: a second gap in the sequence gets {}", error);
  }

  Co<void> checkLedger(const RunningProducer& producer, std::vector<TopicId> topics) {
    std::set<std::pair<int64_t, int32_t>> stored;
    for (const TopicId& id : topics) {
      doomed_.id = id;
      co_await restoreOrFail(R"(,"as":"other")");
      co_await settle();
      int32_t last = -1;
      for (const auto& [offset, sequence] : co_await readSequences(*shard_, addresses(), image().topic(id)->name)) {
        if (std::exchange(last, sequence) >= sequence) violated("kept-producer: sequence {} is stored twice", sequence);
        stored.emplace(offset, sequence);
      }
    }
    for (int32_t sequence = 0; const int64_t offset : producer.offsets())
      if (!stored.contains({offset, sequence++}))
        violated("kept-producer: neither topic has sequence {} at offset {}", sequence - 1, offset);
  }

  Co<void> runThroughRestores() {
    doomed_ = {.name = "running"};
    co_await create(doomed_.name, {});
    co_await settle();
    std::vector<TopicId> topics{image().topic(doomed_.name)->id};
    Running running{{*shard_, addresses(), random_.fork(), doomed_.name},
                    {*shard_, addresses(), random_.fork(), doomed_.name}};
    running.member.limit = static_cast<int64_t>(random_.between(1, 10));
    const kj::Promise<void> producing = running.producer.run(), reading = running.member.run();
    co_await awaitBatches(running, random_.between(20, 80));
    co_await expectOf(running, "kept-member: the group commits nothing",
                      [&] { return running.member.committed() == running.member.limit; });
    kj::Promise<void> fault = trouble();
    co_await deleteTopic(topics[0]);
    co_await fault;
    co_await noteEndOf(topics[0], running);
    if (!random_.chance(1, 5)) topics.push_back(co_await runOnNamesake(running));
    if (topics.size() > 1 && random_.chance(1, 4)) {
      co_await deleteTopic(topics[1]);
      co_await noteEndOf(topics[1], running);
    }
    const uint64_t restores = topics.size() > 1 ? random_.between(1, 3) : 1;
    for (uint64_t count = 0; count < restores; ++count) co_await restoreWhileRunning(topics[count % 2], running);
    marks["kept-reversed"] += restores > 1;
    ++marks[running.member.isClassic ? "kept-classic-member" : "kept-consumer-member"];
    co_await checkNoSecondJump(running);
    co_await checkLedger(running.producer, topics);
  }

  std::vector<Address> addresses() const {
    std::vector<Address> all;
    all.reserve(fleet_.brokers.size());
    for (const auto& each : fleet_.brokers) all.push_back({each->node.host(), 9092});
    return all;
  }

  Co<void> live(Shard& shard) {
    ClusterClient client(shard, addresses());
    TwinTables reader(shard, client, random_.fork());
    shard_ = &shard;
    client_ = &client;
    reader_ = &reader;
    co_await settle();
    for (const char* name : {"__transaction_state", "__consumer_offsets"}) co_await create(name, {});
    for (int episode = 0; episode < 3; ++episode) {
      const uint64_t fate = random_.below(5);
      doomed_ = {.name = fmt::format("topic{}", episode), .isCompacted = fate == 0 && random_.chance(1, 2)};
      world.tell("episode {}", episode);
      KeyedWriter writer(shard, client, random_.fork(), doomed_.name);
      co_await prepare(writer);
      wasCalm_ = random_.chance(1, 2);
      if (!wasCalm_ && voters_ > 1) fleet_.startAll();
      kj::Promise<void> fault = wasCalm_ ? kj::Promise<void>(kj::READY_NOW) : trouble();
      doomed_.deletedAfter = world.now();
      co_await deleteTopic(doomed_.id);
      doomed_.configs = *image().keptTopic(doomed_.id)->configs;
      co_await fault;
      marks["kept-transaction"] += doomed_.isInTransaction;
      if (doomed_.isInTransaction && random_.chance(1, 2)) {
        co_await writer.endTransaction(false);
        doomed_.isInTransaction = false;
      }
      co_await (fate == 0 ? erase(writer) : fate == 1 ? restorePart() : restoreWhole(writer));
      if (!fleet_.isSynced) co_await world.sleep(35s);  // a later power cut must not take this topic's records
    }
    world.tell("the episode with running clients");
    co_await runThroughRestores();
    for (const std::string& violation : {store_.violation, fleet_.metadata.violation})
      if (!violation.empty()) violated("{}", violation);
  }

  Prng random_;
  SimStore store_;
  Fleet fleet_{world, random_, marks};
  uint32_t voters_ = 1;
  Shard* shard_ = nullptr;
  ClusterClient* client_ = nullptr;
  TwinTables* reader_ = nullptr;
  Doomed doomed_;
  bool wasCut_ = false;   // a broker was cut off during the last restore under running clients
  bool wasCalm_ = false;  // no fault has met the deletion
};

}  // namespace

RunResult runKeptTopics(const RunOptions& options) { return runToEnd<KeptTopicRun>(options); }

}  // namespace mq::sim
