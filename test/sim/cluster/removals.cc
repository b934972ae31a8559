#include "removals.h"

#include <fmt/ranges.h>

#include "fleet.h"
#include "keyed_writer.h"
#include "record/builder.h"
#include "record/records.h"
#include "run_to_end.h"
#include "sim_store.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

// Node 1 is the controller, and node 4 the coordinator. Each episode has a topic of its own, on the nodes 2 and 3 at
// first.
class RemovalRun {
 public:
  explicit RemovalRun(const RunOptions& options)
      : world({.seed = options.seed}), seed_(options.seed), random_(~seed_), store_(world, random_.fork(), marks) {
    if (options.trace) world.trace().setSink(options.trace);
    fleet_.pluginsOf = [this](const Broker& broker) { return store_.pluginsFor(broker.node.id()); };
    for (uint32_t id = 1; id <= 4; ++id) {
      Broker& broker = *fleet_.brokers.emplace_back(std::make_unique<Broker>(Broker{.node = world.addNode()}));
      broker.node.options().store.max = random_.chance(1, 2) ? 30ms : 200ms;
      const metadata::Configs settings = {
          {"node.id", std::to_string(id)},
          {"roles", id == 1 ? "broker,controller" : "broker"},
          {"controllers", fmt::format("1@{}:9093", SimNetwork::hostName(1))},
          {"listeners", broker.node.host() + ":9092"},
          {"auto.leader.rebalance.enable", "false"},
          {"remote.log.storage.url", SimStore::kUrl},
          {"remote.log.manager.task.interval.ms", "200"},
          {"log.retention.check.interval.ms", random_.chance(1, 2) ? "200" : "4000"},
          {"log.cleaner.backoff.ms", std::to_string(random_.between(100, 600))},
          {"log.cleaner.io.max.bytes.per.second", random_.chance(1, 2) ? "20000" : "10000000"},
          {"log.cleaner.dedupe.buffer.size", "1048576"},
          {"producer.id.expiration.ms", seed_ % 3 == 0 ? kDay : "5000"},
          {"producer.id.expiration.check.interval.ms", "1000"},
          {"log.journal.bytes", "65536"},
          {"disk.reserve.bytes", "65536"}};
      for (const auto& [name, value] : settings) broker.input.flags.push_back({name, value, "sim"});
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
  using Offsets = std::set<int64_t>;
  static constexpr const char* kDay = "86400000";
  static constexpr int64_t kSegmentRecordsMax = 30;  // of the smallest ones, in 2,000 bytes

  const metadata::Image& image() const { return fleet_.metadata.latest(); }
  const std::string& topic() const { return writer_->topic(); }
  TopicIdPartition id() const { return {image().topic(topic())->id, 0}; }
  const metadata::Partition& partition() const { return *image().partition(id()); }
  const metadata::TierHead& head() const { return *image().tierHead(id()); }
  Broker& broker(int32_t node) { return *fleet_.brokers.at(static_cast<size_t>(node) - 1); }
  int32_t leader() const { return partition().leader.value(); }
  int32_t follower() const { return leader() == 2 ? 3 : 2; }

  // --- the operator

  Co<void> expect(const char* what, std::function<bool()> holds) {
    for (const Instant limit = world.now() + kAnsweredWithin; !holds(); co_await world.sleep(20ms))
      if (world.now() > limit) violated("removals-progress: expected {}", what);
  }

  Co<void> settle() {
    if (!co_await fleet_.settle()) violated("in-sync-again: all brokers run, and a replica is out of sync");
  }

  Co<void> create(std::string name, std::vector<int32_t> replicas, const char* policy) {
    wire::CreateTopicsRequest request;
    request.topics = {{.name = std::move(name), .numPartitions = -1, .replicationFactor = -1}};
    request.topics[0].assignments = {{.partitionIndex = 0, .brokerIds = std::move(replicas)}};
    request.topics[0].configs = {{"cleanup.policy", policy},
                                 {"internal.segment.bytes", "2000"},
                                 {"min.cleanable.dirty.ratio", "0"},
                                 {"compression.type", "producer"},
                                 {"min.insync.replicas", "1"}};
    co_await insist(*shard_, *client_, request, 7);
    co_await settle();
  }

  Co<void> alter(metadata::ResourceType type, std::string resource, std::string name, std::string value) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources = {{.resourceType = static_cast<int8_t>(type),
                          .resourceName = std::move(resource),
                          .configs = {{.name = std::move(name), .value = std::move(value)}}}};
    const auto reply = co_await insist(*shard_, *client_, request, 1);
    if (const auto& result = reply.message.responses.at(0); result.errorCode != Error::none)
      unexpected("IncrementalAlterConfigs", result.errorCode, result.errorMessage.value_or(""));
  }
  Co<void> set(std::string name, std::string value) {
    return alter(metadata::ResourceType::topic, topic(), std::move(name), std::move(value));
  }
  Co<void> setCleaner(int32_t node, bool isOn) {
    return alter(metadata::ResourceType::broker, std::to_string(node), "log.cleaner.threads", isOn ? "1" : "0");
  }
  Co<void> setPaused(bool isPaused) {
    return alter(metadata::ResourceType::broker, "", "log.cleanup.paused", isPaused ? "true" : "false");
  }

  Co<void> reassign(std::vector<int32_t> replicas) {
    wire::AlterPartitionReassignmentsRequest request;
    request.topics = {{.name = topic(), .partitions = {{.partitionIndex = 0, .replicas = std::move(replicas)}}}};
    co_await insist(*shard_, *client_, request, 0);
  }

  Co<void> elect(int32_t node, bool isUnclean = false) {
    std::vector<int32_t> order{node};
    for (const NodeId replica : partition().replicas)
      if (replica.value() != node) order.push_back(replica.value());
    if (!isUnclean) co_await reassign(order);
    wire::ElectLeadersRequest request{.electionType = static_cast<int8_t>(isUnclean), .timeoutMs = 5000};
    request.topicPartitions.emplace().push_back({.topic = topic(), .partitions = {0}});
    for (int tries = 0; leader() != node; ++tries) {
      if (tries > 300) violated("removals-progress: expected that node {} leads", node);
      co_await insist(*shard_, *client_, request, 2);
      co_await world.sleep(200ms);
    }
  }

  Co<void> trim(int64_t offset) {
    wire::DeleteRecordsRequest request{.timeoutMs = 20'000};
    request.topics = {{.name = topic(), .partitions = {{.partitionIndex = 0, .offset = offset}}}};
    co_await insist(*shard_, *client_, request, 2);
  }

  // One attempt, always with the same key. True: the record was acknowledged.
  Co<bool> offer(int16_t acks, size_t bytes) {
    const std::string value(bytes, 'x');
    record::BatchBuilder builder({});
    builder.add({.timestamp = shard_->wallNow(), .key = asBytes(topic()), .value = asBytes(value)});
    record::Workspace workspace;
    const Buffer batch = builder.build(workspace);
    wire::ProduceRequest request{.acks = acks, .timeoutMs = 2000};
    request.topicData = {{.name = topic(), .partitionData = {{.records = wire::Blob(batch)}}}};
    bool isAcknowledged = false;
    co_await attempted(client_->call(std::move(request), 9).then([&](Answer<wire::ProduceResponse>&& reply) {
      isAcknowledged = errorOf(reply.message) == Error::none;
    }));
    co_await world.sleep(200ms);
    co_return isAcknowledged;
  }

  // Each pass needs new segments.
  Co<void> cleanSeveralTimes() {
    for (int round = 0; round < 4; ++round) {
      co_await writer_->pad(9);
      co_await world.sleep(4s);
    }
  }

  // --- the checks

  // Of the records that this replica serves.
  Co<Offsets> offsetsOf(int32_t node) {
    KafkaClient client(*shard_, {broker(node).node.host(), 9092});
    Offsets offsets;
    record::Workspace workspace;
    const Instant limit = world.now() + kAnsweredWithin;
    for (int64_t next = 0; next < writer_->end();) {
      if (world.now() > limit) violated("removals-progress: node {} does not serve offset {}", node, next);
      wire::FetchRequest request{.replicaId = -2, .maxWaitMs = 500, .minBytes = 1, .maxBytes = 100'000};
      request.topics = {{.topic = topic(), .partitions = {{.fetchOffset = next, .partitionMaxBytes = 100'000}}}};
      const auto reply = co_await client.call(std::move(request), 12);
      const auto& part = reply.message.responses.at(0).partitions.at(0);
      next += part.errorCode == Error::offsetOutOfRange;
      if (part.errorCode != Error::none && part.errorCode != Error::offsetOutOfRange) co_await world.sleep(50ms);
      Bytes left = part.records ? part.records->view() : Bytes();
      for (record::NextBatch found; (found = record::nextBatch(left)).kind == record::NextBatch::Kind::whole;) {
        left = left.subspan(found.sizeBytes);
        const record::BatchView batch(found.batch);
        next = batch.nextOffset().value();
        if (!batch.isControl() && batch.recordCount() > 0) offsets.insert(batch.baseOffset().value());
      }
    }
    co_return offsets;
  }

  // The follower is read first, so the leader cannot have removed less.
  Co<void> checkFollower() {
    const Offsets copied = co_await offsetsOf(follower());
    for (const int64_t offset : co_await offsetsOf(leader()))
      if (!copied.contains(offset))
        violated("leader-removes: node {} lacks offset {}, which its leader has", follower(), offset);
  }

  Co<void> checkValues(const char* after) {
    co_await settle();
    TwinTables reader(*shard_, *client_, random_.fork());
    for (const NodeId node : std::vector(partition().replicas)) {
      co_await elect(node.value());
      const TwinTables::Values found = co_await reader.read(topic());
      const TwinTables::Values expected = writer_->valuesFrom(co_await reader.offsetAt(topic(), -2));
      std::vector<std::pair<std::string, std::string>> differing;
      std::ranges::set_symmetric_difference(found, expected, std::back_inserter(differing));
      if (!differing.empty()) violated("values-kept: after {}, node {} differs in {}", after, node, differing);
    }
  }

  // --- episodes

  struct Mistake {
    const char *policy, *name, *wrong, *right;
  };
  static constexpr Mistake kMistakes[] = {{"delete", "cleanup.policy", "compact", "delete"},
                                          {"delete", "retention.ms", "1", kDay},
                                          {"delete", "retention.bytes", "4000", "-1"},
                                          {"compact", "min.compaction.lag.ms", "0", kDay},
                                          {"compact", "log.cleanup.paused", "false", "true"}};

  Co<void> takeBack() {
    const Mistake& mistake = kMistakes[random_.below(std::size(kMistakes))];
    const bool isPause = std::string_view(mistake.name) == "log.cleanup.paused", isTiered = random_.chance(1, 3);
    co_await (isPause ? setPaused(true) : set(mistake.name, mistake.right));
    co_await set("cleanup.policy", mistake.policy);
    if (isTiered) co_await set("remote.storage.enable", "true");
    co_await writer_->churn(100);
    if (isTiered)
      co_await expect("the uploads", [&] { return head().end.value() + kSegmentRecordsMax > writer_->end(); });
    co_await settle();
    co_await (isPause ? setPaused(false) : set(mistake.name, mistake.wrong));
    co_await fleet_.sleepMs(100, 2500);
    co_await (isPause ? setPaused(true) : set(mistake.name, mistake.right));
    co_await settle();
    co_await world.sleep(200ms);  // for a commit that has begun
    const auto committed = [this] { return std::pair(head().start, head().compactedEnd); };
    const auto headBefore = committed();
    const Offsets before = isTiered ? Offsets() : co_await offsetsOf(leader());
    co_await world.sleep(20s);
    if (committed() != headBefore || !std::ranges::includes(co_await offsetsOf(leader()), before))
      violated("removal-ended: records went after {} was {} again", mistake.name, mistake.right);
    if (!isTiered) co_await checkFollower();
    co_await checkValues(mistake.name);
    co_await setPaused(false);
  }

  // The follower gives its tombstones another expiry than the leader.
  Co<void> shortenTombstones() {
    co_await setCleaner(follower(), false);
    co_await set("cleanup.policy", "compact");
    co_await writer_->churn(40);
    co_await cleanSeveralTimes();
    co_await set("delete.retention.ms", "0");
    co_await setCleaner(follower(), true);
    co_await world.sleep(4s);
    co_await set("delete.retention.ms", kDay);
    co_await cleanSeveralTimes();
    co_await checkFollower();
  }

  Co<void> followRemovals() {
    const int32_t idle = leader();
    co_await setCleaner(idle, false);
    co_await set("cleanup.policy", "compact,delete");
    co_await set("min.cleanable.dirty.ratio", random_.chance(1, 2) ? "0.5" : "0");
    co_await writer_->churn(60);
    co_await world.sleep(4s);
    co_await checkFollower();
    co_await setCleaner(idle, true);
    co_await writer_->churn(60);
    co_await world.sleep(60s);
    co_await checkFollower();
    const size_t led = (co_await offsetsOf(leader())).size(), copied = (co_await offsetsOf(follower())).size();
    if (copied != led) violated("removal-followed: the follower has {} records of {}", copied, led);
    co_await alter(metadata::ResourceType::broker, "", "log.restore.window.ms", random_.chance(1, 2) ? "0" : "5000");
    co_await set("retention.ms", "1");
    co_await expect("an expired partition without records in its files", [&] { return bytesOf(2) + bytesOf(3) == 0; });
    co_await alter(metadata::ResourceType::broker, "", "log.restore.window.ms", kDay);
  }

  uint64_t bytesOf(int32_t node) {
    const auto files = broker(node).node.disk().mount(std::make_shared<bool>(false), 0);
    const std::string directory = fmt::format("/data/{}-0", topic());
    uint64_t bytes = 0;
    for (const DirectoryEntry& entry :
         files->exists(directory) ? files->list(directory) : std::vector<DirectoryEntry>())
      if (entry.name.ends_with(".log")) bytes += files->open(directory + "/" + entry.name, OpenMode::read)->size();
    return bytes;
  }

  // The replica that uploads has compacted less than the other one.
  Co<void> recall() {
    const int32_t slow = follower();
    co_await setCleaner(slow, false);
    co_await set("cleanup.policy", "compact");
    co_await writer_->put("deleted");
    for (uint64_t left = random_.between(10, 30); left > 0; --left) {
      co_await writer_->transact(fmt::format("aborted{}", left));
      co_await writer_->pad(1);
    }
    co_await writer_->endTransaction(false);
    co_await writer_->put("deleted", true);
    co_await cleanSeveralTimes();
    co_await set("min.compaction.lag.ms", kDay);
    co_await elect(slow);
    co_await set("remote.storage.enable", "true");
    // Mostly the other replica's local log then starts inside the aborted transaction.
    const uint64_t compacted = bytesOf(follower());
    co_await set("local.retention.bytes",
                 std::to_string(random_.between(random_.chance(1, 4) ? 0 : compacted * 2 / 3, compacted)));
    co_await expect("the uploads", [&] { return head().end.value() + kSegmentRecordsMax > writer_->end(); });
    co_await world.sleep(5s);
    co_await set("remote.log.recall", "true");
    co_await expect("the recall", [&] { return head().isEmpty(); });
    co_await set("remote.storage.enable", "false");
    co_await set("remote.log.recall", "false");
    co_await checkValues("a recall");
    co_await setCleaner(slow, true);
    co_await set("delete.retention.ms", "0");
    co_await set("min.compaction.lag.ms", "0");
    co_await cleanSeveralTimes();
    co_await checkValues("a recall and a compaction");
  }

  Co<void> electUncleanly() {
    const int32_t loser = leader(), winner = follower();
    co_await set("cleanup.policy", "compact");
    for (int key = 0; key < 8; ++key) co_await writer_->put(fmt::format("key{}", key));
    co_await fleet_.stop(broker(winner));
    const int64_t common = writer_->end();
    co_await writer_->churn(random_.between(3, 20));
    co_await cleanSeveralTimes();
    co_await fleet_.stop(broker(loser));
    fleet_.start(broker(winner));
    co_await elect(winner, true);
    writer_->loseFrom(common);
    co_await writer_->pad(random_.between(1, 5));
    co_await checkValues("an unclean election");
  }

  // One replica has dropped a transaction and its marker. A new replica begins its copy at the other one.
  Co<void> copyFromTwoLeaders() {
    const int32_t slow = follower();
    co_await set("cleanup.policy", "compact");
    co_await set("delete.retention.ms", "0");
    for (int key = 0; key < 40; ++key) co_await writer_->transact(fmt::format("key{}", key));
    co_await writer_->endTransaction(true);
    co_await cleanSeveralTimes();
    co_await setCleaner(slow, false);
    for (int key = 0; key < 40; ++key) co_await writer_->put(fmt::format("key{}", key));
    co_await cleanSeveralTimes();
    co_await elect(slow);
    world.network().slow(broker(slow).node.id(), 4, 200ms);
    co_await reassign({slow, follower(), 4});
    co_await expect("the copy begins", [&] { return bytesOf(4) > 0; });
    co_await fleet_.sleepMs(0, 1000);
    world.network().cut(broker(slow).node.id(), 4);
    co_await fleet_.stop(broker(slow));
    world.network().slow(broker(slow).node.id(), 4, 0ms);
    co_await expect("the new replica", [&] { return partition().adding.empty(); });
    co_await checkValues("a copy from two leaders");
    co_await setCleaner(slow, true);
  }

  Co<void> trimOpenTransaction() {
    const int32_t first = leader(), second = follower();
    co_await set("remote.storage.enable", "true");
    co_await fleet_.stop(broker(second));
    co_await writer_->transact("first");
    co_await writer_->pad(random_.between(1, 10));
    co_await trim(writer_->end());
    co_await writer_->pad(random_.between(1, 30));
    co_await writer_->transact("second");
    co_await settle();
    co_await elect(second);
    co_await fleet_.sleepMs(0, 5000);
    co_await elect(first);
    co_await writer_->pad(1);
    co_await writer_->endTransaction(random_.chance(1, 4));
    co_await checkValues("a trim of an open transaction");
  }

  // The coordinator reaches the first leader only after the next transaction has begun.
  Co<void> delayMarker() {
    const int32_t first = leader(), second = follower();
    const bool commits = random_.chance(1, 2);
    co_await writer_->transact("earlier");
    co_await writer_->endTransaction(true);
    co_await writer_->transact("first");
    world.network().cutOneWay(4, broker(first).node.id());
    co_await writer_->endTransaction(commits);
    co_await elect(second);
    co_await writer_->transact("second");
    co_await elect(first);
    world.network().heal();
    co_await world.sleep(1s);
    co_await writer_->endTransaction(!commits);
    co_await checkValues("a late marker");
  }

  Co<void> setCleanerRate(const char* bytesPerSecond) {
    for (const char* node : {"2", "3", "4"})
      co_await alter(metadata::ResourceType::broker, node, "log.cleaner.io.max.bytes.per.second", bytesPerSecond);
  }

  // One pass takes much longer than the time between two disturbances.
  Co<void> disturbCompaction() {
    const bool movesLeader = seed_ % 2 == 0;
    co_await setCleanerRate("1000");
    for (int left = 60; left > 0; --left) co_await writer_->put("key");
    const uint64_t before = bytesOf(2);
    co_await set("cleanup.policy", "compact");
    for (int round = 0; std::max(bytesOf(2), bytesOf(3)) > before / 3; ++round) {
      if (round == 100) violated("compaction-ends: {} and {} of {} bytes are left", bytesOf(2), bytesOf(3), before);
      co_await (movesLeader ? elect(follower()) : set("retention.bytes", std::to_string(1'000'000 + round)));
      co_await world.sleep(2s);
    }
    co_await setCleanerRate("10000000");
    co_await checkValues("a disturbed compaction");
  }

  struct Remedy {
    bool isTiered;
    std::string_view name, value;  // of a setting; empty: a trim
  };
  static constexpr Remedy kRemedies[] = {{false, "retention.ms", "3000"},      {false, "", ""},
                                         {false, "cleanup.policy", "compact"}, {true, "local.retention.ms", "3000"},
                                         {true, "retention.ms", "3000"},       {false, "retention.bytes", "0"},
                                         {true, "retention.bytes", "0"}};

  // The high watermark stops inside the only segment, and the leader goes on taking records with acks=1.
  Co<void> fillFollowers() {
    constexpr size_t kRecordBytes = 20'000;
    const Remedy& remedy = kRemedies[seed_ % std::size(kRemedies)];
    const bool compacts = remedy.name == "cleanup.policy";
    const int32_t large = leader();
    std::vector small{follower()};
    if (random_.chance(2, 3)) {
      small.push_back(4);
      co_await reassign({large, follower(), 4});
    }
    co_await setCleanerRate("10000000");
    co_await set("internal.segment.bytes", "50000000");
    co_await set("min.insync.replicas", "2");
    co_await set("file.delete.delay.ms", "1000");
    if (remedy.isTiered) co_await set("remote.storage.enable", "true");
    if (remedy.isTiered && remedy.name.starts_with("retention.")) co_await set("remote.log.copy.disable", "true");
    co_await settle();
    for (const int32_t node : small) {
      SimDisk& disk = broker(node).node.disk();
      disk.mount(std::make_shared<bool>(false), 0)->open("/other", OpenMode::create)->truncate(8'000'000);
      disk.setCapacity(disk.used() + random_.between(1'400'000, 1'800'000));
    }
    while (co_await offer(-1, kRecordBytes) || bytesOf(large) < 500'000) continue;
    // Compaction needs some space for its result.
    for (uint64_t left = random_.between(1, compacts ? 3 : 20); left > 0; --left) co_await offer(1, kRecordBytes);
    if (random_.chance(1, 3)) co_await world.sleep(45s);  // longer than a follower may lag
    // In a new leader epoch, a follower needs the uncommitted records too before it is in sync again.
    if (random_.chance(1, 2)) {
      for (const int32_t node : small) co_await fleet_.stop(broker(node));
      co_await fleet_.stop(broker(large));
      fleet_.start(broker(large));
      co_await expect("a leader", [&] { return broker(large).isServing() && leader() == large; });
      co_await fleet_.ensureServing();
    }
    // Small records may still get through, and then the high watermark does not stand still.
    if (compacts) co_await set("max.compaction.lag.ms", "30000");
    auto left = [&] { return std::max(bytesOf(small.front()), bytesOf(small.back())); };
    const uint64_t full = left();
    kj::Promise<void> freeing =
        remedy.name.empty() ? trim(-1) : set(std::string(remedy.name), std::string(remedy.value));
    for (const Instant limit = world.now() + 100s; left() > full / 2 || !co_await offer(-1, 100);) {
      if (world.now() > limit) violated("writes-resume: a follower has {} of its {} bytes left", left(), full);
      // A follower that keeps up with small records holds nothing back, and the segment stays open until it is full.
      co_await offer(1, !compacts && limit - world.now() < 50s ? kRecordBytes : 10);
    }
    co_await freeing;
    co_await settle();
  }

  struct Episode {
    const char* name;
    Co<void> (RemovalRun::*play)();
  };
  static constexpr Episode kEpisodes[] = {{"taken-back", &RemovalRun::takeBack},
                                          {"short-tombstones", &RemovalRun::shortenTombstones},
                                          {"followed", &RemovalRun::followRemovals},
                                          {"recall", &RemovalRun::recall},
                                          {"unclean", &RemovalRun::electUncleanly},
                                          {"two-leaders", &RemovalRun::copyFromTwoLeaders},
                                          {"open-trimmed", &RemovalRun::trimOpenTransaction},
                                          {"late-marker", &RemovalRun::delayMarker},
                                          {"disturbed", &RemovalRun::disturbCompaction}};
  static constexpr Episode kLastEpisode = {"full-followers", &RemovalRun::fillFollowers};

  Co<void> live(Shard& shard) {
    ClusterClient client(shard, {{broker(1).node.host(), 9092}});
    shard_ = &shard;
    client_ = &client;
    co_await settle();
    co_await create("__transaction_state", {4}, "compact");
    for (const Episode* episode : {&kEpisodes[seed_ % std::size(kEpisodes)], &kEpisodes[0], &kLastEpisode}) {
      KeyedWriter writer(shard, client, random_.fork(), fmt::format("{}-{}", episode->name, ++marks[episode->name]));
      writer_ = &writer;
      world.tell("episode {}", episode->name);
      co_await create(topic(), random_.chance(1, 2) ? std::vector{2, 3} : std::vector{3, 2}, "delete");
      co_await (this->*episode->play)();
      const wire::DeleteTopicsRequest deletion{.topicNames = {topic()}, .timeoutMs = 20'000};
      co_await insist(shard, client, deletion, 5);
    }
    if (!store_.violation.empty()) violated("{}", store_.violation);
  }

  const uint64_t seed_;
  Prng random_;
  SimStore store_;
  Fleet fleet_{world, random_, marks};
  Shard* shard_ = nullptr;
  ClusterClient* client_ = nullptr;
  KeyedWriter* writer_ = nullptr;
};

}  // namespace

RunResult runRemovals(const RunOptions& options) { return runToEnd<RemovalRun>(options); }

}  // namespace mq::sim
