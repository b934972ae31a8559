#include "balancing.h"

#include <fmt/ranges.h>

#include "balance_copies.h"
#include "balance_disks.h"
#include "balance_moves.h"
#include "fleet.h"
#include "record/batch.h"
#include "record/builder.h"
#include "run_to_end.h"
#include "twin_tables.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

// The first nodes are dedicated controllers. The last broker starts late.
class BalancingRun {
 public:
  explicit BalancingRun(const RunOptions& options)
      : world({.seed = options.seed}),
        random_(~options.seed),
        voters_(random_.chance(1, 2) ? 1 : 3),
        racks_(kRackLayouts[random_.below(std::size(kRackLayouts))]),
        hasRetention_(random_.chance(1, 3)) {
    rules_.isRepairOnly = random_.chance(1, 3);
    // The strictest mode of all nodes applies.
    const uint64_t strictNode = rules_.isRepairOnly ? random_.between(voters_ + 1, voters_ + kBrokers) : 0;
    if (options.trace) world.trace().setSink(options.trace);
    std::vector<std::string> controllers;
    for (uint32_t id = 1; id <= voters_; ++id)
      controllers.push_back(fmt::format("{}@{}:9093", id, SimNetwork::hostName(id)));
    for (uint32_t id = 1; id <= voters_ + kBrokers; ++id) {
      Broker& broker = *fleet_.brokers.emplace_back(std::make_unique<Broker>(Broker{.node = world.addNode()}));
      metadata::Configs settings = {{"node.id", std::to_string(id)},
                                    {"roles", id <= voters_ ? "controller" : "broker"},
                                    {"controllers", fmt::to_string(fmt::join(controllers, ","))},
                                    {"balance.repair.after.ms", std::to_string(kDelay / 1ms)},
                                    {"balance.bytes.per.second", pace_},
                                    {"broker.session.timeout.ms", "2000"},
                                    {"replica.lag.time.max.ms", "3000"},
                                    {"disk.free.min.bytes", std::to_string(UnequalDisks::kFloorBytes)},
                                    {"disk.free.min.percent", "99"},
                                    {"log.retention.check.interval.ms", "2000"},
                                    {"log.segment.delete.delay.ms", "0"},
                                    {"log.restore.window.ms", "0"},
                                    {"log.journal.bytes", "65536"},
                                    {"disk.reserve.bytes", "131072"}};
      if (id == strictNode) settings["balance.mode"] = "repair";
      if (id > voters_) {
        settings["listeners"] = broker.node.host() + ":9092";
        if (!racks_.empty()) settings["broker.rack"] = racks_.substr(id - voters_ - 1, 1);
        disks_.draw(broker);
        audit_.watch(broker);
      }
      for (const auto& [name, value] : settings) broker.input.flags.push_back({name, value, "sim"});
    }
    fleet_.shardsMax = 2;
    fleet_.metadata.advanced = [this](const metadata::Image& was, const metadata::Image& is) { rules_.watch(was, is); };
    rules_.began = std::bind_front(&UnequalDisks::noteMove, &disks_);
  }

  kj::Promise<void> run() {
    SimNode& clients = world.addNode();
    clients.start(1, [this](Shard& shard) -> kj::Promise<void> { return live(shard); });
    return clients.ended();
  }

  SimWorld world;
  Marks marks;

 private:
  static constexpr uint32_t kBrokers = 6, kTopics = 12;
  static constexpr Duration kDelay = kRepairDelay;
  static constexpr std::string_view kRackLayouts[] = {"", "abcabc", "cababa"};  // a letter for each broker
  static constexpr const char* kRunaway = "t0";

  struct Written {
    std::string key;
    QuarantineAudit::Batch batch;
  };

  const metadata::Image& image() const { return fleet_.metadata.latest(); }
  static std::string topicAt(uint64_t index) { return fmt::format("t{}", index); }
  const metadata::Partition& partitionOf(const std::string& topic) const { return *image().topic(topic)->partition(0); }
  Broker& nodeOf(NodeId id) { return *fleet_.brokers.at(static_cast<size_t>(id.value()) - 1); }
  bool isMoving() const {
    return fleet_.anyPartition(
        [](const metadata::Partition& one) { return !one.adding.empty() || !one.removing.empty(); });
  }
  bool isBroker(const Broker& node) const { return node.node.id() > voters_; }
  Broker* loneInRack() { return racks_ == kRackLayouts[2] ? fleet_.brokers[voters_].get() : nullptr; }

  // --- the operator and the clients

  Co<void> expect(std::string what, std::function<bool()> holds, int delays = 20) {
    for (const Instant limit = world.now() + delays * kDelay; violation_.empty() && !holds();
         co_await world.sleep(50ms))
      if (world.now() > limit) violated("{}", what);
    if (!violation_.empty()) violated("{}", violation_);
  }

  Co<void> configure(std::string resource, std::string name, std::string value,
                     metadata::ResourceType type = metadata::ResourceType::broker) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources = {{.resourceType = std::to_underlying(type),
                          .resourceName = std::move(resource),
                          .configs = {{.name = std::move(name), .value = std::move(value)}}}};
    const auto reply = co_await insist(*shard_, *client_, request, 1);
    if (const auto& result = reply.message.responses.at(0); result.errorCode != Error::none)
      unexpected("IncrementalAlterConfigs", result.errorCode, result.errorMessage.value_or(""));
  }

  Co<void> reassign(std::string topic, std::optional<std::vector<int32_t>> replicas) {
    wire::AlterPartitionReassignmentsRequest request;
    request.topics = {
        {.name = std::move(topic), .partitions = {{.partitionIndex = 0, .replicas = std::move(replicas)}}}};
    co_await attempted(client_->call(request, 0).ignoreResult());
  }

  // It cancels the first few moves that it sees.
  Co<void> keepCancelling(uint64_t times) {
    for (; times > 0; co_await world.sleep(700ms)) {
      const std::optional<std::string> topic = anyMoving();
      if (!topic) continue;
      co_await reassign(*topic, std::nullopt);
      ++marks["operator-cancelled"];
      --times;
    }
  }

  Co<bool> writeOne(ClusterClient& client, std::string topic, size_t bytes = 3000) {
    const std::string key = std::to_string(++written_), value(bytes, 'v');
    record::BatchBuilder builder{record::BatchOptions()};
    builder.add({.timestamp = shard_->wallNow(), .key = asBytes(key), .value = asBytes(value)});
    record::Workspace workspace;
    const Buffer batch = builder.build(workspace);
    wire::ProduceRequest request{.acks = -1, .timeoutMs = 2000};
    request.topicData = {{.name = topic, .partitionData = {{.index = 0, .records = wire::Blob(batch)}}}};
    bool isAcknowledged = false;
    co_await attempted(client.call(request, 9, 3s).then([&](auto&& reply) {
      isAcknowledged = errorOf(reply.message) == Error::none;
      if (!isAcknowledged) return;
      const QuarantineAudit::Batch written(reply.message.responses.at(0).partitionResponses.at(0).baseOffset,
                                           record::BatchView(Bytes(batch)).crc());
      acknowledged_[topic].push_back({key, written});
      audit_.acknowledged(topic, written);
    }));
    co_return isAcknowledged;
  }

  // A move may change the leader, so it repeats the write as a producer does.
  Co<void> mustWrite(ClusterClient& client, std::string topic) {
    const auto wasFull = [this](NodeId node) { return disks_.wasFullWithin(node, kDelay); };
    const Instant began = world.now();
    while (!co_await writeOne(client, topic)) {
      if (!calmSince_ || *calmSince_ > began || std::ranges::any_of(partitionOf(topic).replicas, wasFull)) co_return;
      if (world.now() - began > 4s) {
        const metadata::Partition& state = partitionOf(topic);
        co_return complain_(fmt::format("writes-go-on: {} refuses them (leader {}, replicas {}, ISR {}, eligible {})",
                                        topic, state.leader, state.replicas, state.isr, state.eligibleLeaders));
      }
      co_await world.sleep(100ms);
    }
  }

  Co<void> keepWriting() {
    ClusterClient client(*shard_, addresses());
    for (Prng random = random_.fork();; co_await world.sleep(400ms)) {
      const std::string topic = topicAt(random.below(kTopics));
      if (load_ == Load::growing || (load_ == Load::bounded && audit_.withRetention.contains(topic)))
        co_await mustWrite(client, topic);
    }
  }

  Co<void> keepFlooding() {
    ClusterClient client(*shard_, addresses());
    for (;; co_await world.sleep(200ms)) co_await writeOne(client, kRunaway, 60'000);
  }

  std::vector<Address> addresses() const {
    std::vector<Address> all;
    for (const auto& each : fleet_.brokers)
      if (isBroker(*each)) all.push_back({each->node.host(), 9092});
    return all;
  }

  // --- faults

  Broker& anyHolder(const Broker* but = nullptr) {
    for (Broker* broker : fleet_.shuffled())
      if (broker != but && broker->isServing() && image().replicaCount(broker->id()) > 0) return *broker;
    violated("no broker holds a replica");
  }

  Co<void> failOver() {
    Broker& voter = *fleet_.brokers[random_.below(voters_)];
    fleet_.takeDown(voter, random_.chance(1, 2));
    co_await fleet_.sleepMs(100, 3000);
    fleet_.start(voter);
    rules_.controllerFailedAt = world.now();
    ++marks["controller-restarted"];
  }

  Co<void> heal() {
    world.network().heal();
    co_await fleet_.ensureServing();
    co_await expect("at-rest: a replica stays out of sync", [&] {
      return !fleet_.anyPartition(
          [](const metadata::Partition& one) { return one.leader == kNoNode || one.isr.size() < one.replicas.size(); });
    });
    calmSince_ = world.now();
  }

  Co<void> emptied(Broker& dead) {
    return expect(fmt::format("repaired: node {} keeps its replicas", dead.id()),
                  [this, &dead] { return image().replicaCount(dead.id()) == 0; });
  }
  Co<void> untilRepairBegins() {
    return expect("repaired: no move begins",
                  [this, since = world.now()] { return isMoving() || rules_.lastMoveAt() > since; });
  }
  std::optional<std::string> anyMoving() const {
    for (const auto& [name, topic] : image().topics())
      if (topic->partition(0)->moveGoal != metadata::MoveGoal::none) return name;
    return std::nullopt;
  }
  std::optional<NodeId> anyTarget() const {
    return anyMoving().transform([this](const std::string& topic) { return partitionOf(topic).adding.front(); });
  }

  Co<void> die() {
    Broker* lone = loneInRack();
    Broker& dead = lone != nullptr && image().replicaCount(lone->id()) > 0 ? *lone : anyHolder();
    fleet_.takeDown(dead, random_.chance(1, 2));
    co_await untilRepairBegins();
    if (random_.chance(1, 2)) co_await failOver();
    if (random_.chance(1, 4)) co_return;  // it returns during the repair
    co_await emptied(dead);
    if (random_.chance(1, 2)) co_return;
    // It loses power again while it deletes the copies that were replaced, or soon afterwards.
    const uint64_t deleted = marks["quarantined-segment-deleted"];
    co_await fleet_.ensureServing();
    for (const Instant end = world.now() + kDelay;
         marks["quarantined-segment-deleted"] == deleted && world.now() < end;)
      co_await world.sleep(10ms);
    if (random_.chance(1, 2)) co_await fleet_.sleepMs(0, 10'000);
    fleet_.takeDown(dead, true);
  }

  Co<void> loseTarget() {
    Broker& dead = anyHolder();
    fleet_.takeDown(dead, true);
    co_await untilRepairBegins();
    const std::optional<NodeId> target = anyTarget();
    if (!target) co_return;
    if (random_.chance(1, 2)) {
      fleet_.takeDown(nodeOf(*target), random_.chance(1, 2));
      co_await fleet_.sleepMs(1000, 30'000);
      fleet_.start(nodeOf(*target));
      co_return co_await emptied(dead);
    }
    co_await configure(fmt::to_string(*target), "broker.drained", "true");
    co_await emptied(dead);
    co_await configure(fmt::to_string(*target), "broker.drained", "false");
  }

  Co<void> restartBriefly() {
    Broker& victim = anyHolder();
    co_await fleet_.stop(victim);
    co_await fleet_.sleepMs(2000, 6000);
  }

  Co<void> flap() {
    Broker& victim = anyHolder();
    const uint64_t repairs = marks["moved-for-repair"];
    for (int times = 0; marks["moved-for-repair"] == repairs && image().replicaCount(victim.id()) > 0; ++times) {
      if (times == 12) violated("repaired: node {} flaps, and keeps its replicas", victim.id());
      co_await fleet_.stop(victim);
      co_await world.sleep(kDelay / 2);
      co_await fleet_.ensureServing();
      co_await fleet_.sleepMs(500, 2000);
    }
  }

  Co<void> outage() {
    Broker& first = anyHolder();
    Broker& second = anyHolder(&first);
    fleet_.takeDown(first, true);
    fleet_.takeDown(second, true);
    co_await world.sleep(2 * kDelay + 2s);
  }

  // The operator's move is so slow that the delay of its dead source ends first.
  Co<void> moveByHand() {
    co_await expect("at-rest: moves go on", [this] { return !isMoving(); });
    const std::string topic = topicAt(random_.below(kTopics));
    const metadata::Partition before = partitionOf(topic);
    std::vector<int32_t> replicas;
    replicas.reserve(before.replicas.size());
    for (const NodeId node : before.replicas) replicas.push_back(node.value());
    for (Broker* other : fleet_.shuffled())
      if (isBroker(*other) && std::ranges::count(before.replicas, other->id()) == 0)
        replicas.back() = other->id().value();
    co_await configure("", "follower.replication.throttled.rate", "1");
    co_await reassign(topic, replicas);
    const auto isOurs = [&] {
      return partitionOf(topic).moveGoal == metadata::MoveGoal::none && !partitionOf(topic).adding.empty();
    };
    co_await world.sleep(200ms);
    if (isOurs()) {
      rules_.foreign = topic;
      const uint64_t victim = random_.below(before.replicas.size());
      fleet_.takeDown(nodeOf(before.replicas[victim]), false);
      for (const Instant end = world.now() + 2 * kDelay; world.now() < end && isOurs();) co_await world.sleep(10ms);
      rules_.foreign.clear();
      if (random_.chance(1, 2)) co_await reassign(topic, std::nullopt);
    }
    co_await configure("", "follower.replication.throttled.rate", "100000000");
  }

  Co<void> switchOff() {
    co_await configure("", "balance.bytes.per.second", "1");
    fleet_.takeDown(anyHolder(), false);
    co_await untilRepairBegins();
    co_await configure("", "balance.mode", "off");
    // A move stays while its partition has no leader, or its new replica counts.
    const auto mustEnd = [](const metadata::Partition& one) {
      return one.moveGoal != metadata::MoveGoal::none && one.leader != kNoNode &&
             std::ranges::count(one.isr, one.adding.front()) +
                     std::ranges::count(one.eligibleLeaders, one.adding.front()) ==
                 0;
    };
    co_await expect(
        "sound-move: a move goes on although the mode is off", [&] { return !fleet_.anyPartition(mustEnd); }, 1);
    co_await world.sleep(kDelay);
    co_await configure("", "balance.bytes.per.second", pace_);
    co_await configure("", "balance.mode", rules_.isRepairOnly ? "repair" : "on");
  }

  // Its replicas take nine tenths of what they can use. Then another broker dies.
  Co<void> fillUp() {
    load_ = Load::none;
    co_await rest();
    Broker& full = anyHolder(loneInRack());
    SimDisk& disk = full.node.disk();
    const uint64_t before = disks_.logBytesOf(full), usable = disks_.shrink(full, 90);
    if (!rules_.isRepairOnly) {
      co_await expect("repaired: a full broker keeps its replicas", [&] { return disks_.logBytesOf(full) < before; });
      co_await rest();
    }
    Broker& dead = anyHolder(&full);
    fleet_.takeDown(dead, false);
    co_await expect("repaired: a dead broker keeps its replicas", [&] {
      if (disk.used() > usable && disks_.logBytesOf(full) > before)  // its copy of the metadata grows anyway
        complain_(fmt::format("survivor-not-full: node {} uses {} bytes of {}", full.id(), disk.used(), usable));
      return image().replicaCount(dead.id()) == 0;
    });
    disks_.makeRoom();
    load_ = Load::growing;
  }

  // All disks are near the marks, and the logs grow and shrink by segments.
  Co<void> squeeze() {
    load_ = Load::bounded;
    co_await world.sleep(kDelay);
    for (const auto& broker : fleet_.brokers)
      if (isBroker(*broker) && disks_.logBytesOf(*broker) > 0) disks_.shrink(*broker, random_.between(30, 90));
    co_await rest();
    disks_.makeRoom();
    load_ = Load::growing;
  }

  // A day of it fits only on a large disk. In the end the operator lowers its retention, or adds space.
  Co<void> runAway() {
    calmSince_ = world.now();
    pace_ = "2000000";
    co_await configure("", "balance.bytes.per.second", pace_);
    {
      const kj::Promise<void> flooding = kj::Promise<void>(keepFlooding()).eagerlyEvaluate(nullptr);
      co_await world.sleep(kDelay / 2);
      disks_.forgetMoves();
      co_await fleet_.sleepMs(15'000, 40'000);
      if (random_.chance(1, 3)) {
        calmSince_.reset();
        co_await failOver();
      }
      co_await fleet_.sleepMs(5000, 20'000);
    }
    if (random_.chance(1, 2)) co_return disks_.makeRoom();
    audit_.withRetention.insert(kRunaway);
    co_await configure(kRunaway, "retention.bytes", "200000", metadata::ResourceType::topic);
  }

  // It still reaches the controller and the clients. Then another broker may die, so that the controller needs targets.
  Co<void> cutOff() {
    Broker& victim = anyHolder();
    const auto follows = [&](const metadata::Partition& one) {
      return one.leader != victim.id() &&
             std::ranges::count(one.replicas, victim.id()) > std::ranges::count(one.adding, victim.id());
    };
    const bool isFromAll = random_.chance(3, 4);
    for (const auto& other : fleet_.brokers)
      if (isBroker(*other) && other.get() != &victim && (isFromAll || random_.chance(1, 2)))
        world.network().cut(victim.node.id(), other->node.id());
    co_await world.sleep(kDelay + 3s);
    // Only a partition that it follows shows who is cut off.
    if (isFromAll && fleet_.anyPartition(follows)) {
      rules_.cutOff = victim.id();
      calmSince_ = world.now();
      for (uint32_t index = 0; index < kTopics; ++index) co_await mustWrite(*client_, topicAt(index));
      calmSince_.reset();
    }
    if (random_.chance(1, 2)) {
      fleet_.takeDown(anyHolder(&victim), false);
      co_await world.sleep(2 * kDelay);
    }
    rules_.cutOff = kNoNode;
  }

  // One of two replicas is down, and the other returns from a snapshot, so a repair may copy too few records.
  Co<void> repairFromSnapshot() {
    co_await expect("at-rest: moves go on", [this] { return !isMoving(); });
    const std::string topic = topicAt(1);
    const std::vector<NodeId> pair = partitionOf(topic).replicas;
    if (std::exchange(hasRolledBack_, true)) co_return;
    const uint64_t which = random_.below(2);
    Broker &stale = nodeOf(pair[which]), &complete = nodeOf(pair[1 - which]);
    load_ = Load::none;  // a record that only the stale one has taken would be lost for good
    co_await world.sleep(1s);
    const DataSnapshot snapshot = snapshotOf(stale);
    for (int count = 0; count < 3; ++count) co_await writeOne(*client_, topic);
    co_await heal();
    calmSince_.reset();
    co_await fleet_.stop(complete);
    fleet_.takeDown(stale, true);
    restoreSnapshot(stale, snapshot);
    fleet_.start(stale);
    load_ = Load::growing;
    co_await world.sleep(kDelay);
    for (int count = 0; count < 5; ++count) co_await writeOne(*client_, topic);  // its log is the longer one again
    co_await world.sleep(2 * kDelay);
    marks["repaired-from-snapshot"] += std::ranges::count(partitionOf(topic).replicas, complete.id()) == 0;
  }

  Co<void> rest() {
    return expect(
        "at-rest: moves go on",
        [this, since = world.now()] {
          return !isMoving() && world.now() - std::max(rules_.lastMoveAt(), since) > 3 * kDelay;
        },
        40);
  }

  struct Episode {
    const char* name;
    Co<void> (BalancingRun::*play)();
  };
  static constexpr Episode kEpisodes[] = {{"die", &BalancingRun::die},
                                          {"lose-target", &BalancingRun::loseTarget},
                                          {"brief", &BalancingRun::restartBriefly},
                                          {"flap", &BalancingRun::flap},
                                          {"outage", &BalancingRun::outage},
                                          {"by-hand", &BalancingRun::moveByHand},
                                          {"off", &BalancingRun::switchOff},
                                          {"fill", &BalancingRun::fillUp},
                                          {"die", &BalancingRun::die},
                                          {"squeeze", &BalancingRun::squeeze},
                                          {"runaway", &BalancingRun::runAway},
                                          {"runaway", &BalancingRun::runAway},
                                          {"cut-off", &BalancingRun::cutOff},
                                          {"snapshot", &BalancingRun::repairFromSnapshot}};

  Co<void> createTopics() {
    wire::CreateTopicsRequest request;
    for (uint32_t index = 0; index < kTopics; ++index) {
      const std::string name = topicAt(index);
      const bool isBounded = hasRetention_ && name != kRunaway;
      if (isBounded) audit_.withRetention.insert(name);
      request.topics.push_back({.name = name,
                                .numPartitions = 1,
                                .replicationFactor = static_cast<int16_t>(index == 1 ? 2 : random_.between(2, 3)),
                                .configs = {{"internal.segment.bytes", name == kRunaway ? "200000" : "8000"},
                                            {"retention.bytes", isBounded ? "30000" : "-1"},
                                            {"compression.type", "producer"}}});
    }
    co_await insist(*shard_, *client_, request, 7);
    co_await expect("the topics have no leaders", [this] { return image().topics().size() == kTopics; });
    for (uint32_t count = 0; count < 10 * kTopics; ++count) co_await writeOne(*client_, topicAt(count % kTopics));
  }

  Co<void> checkHealth() {
    const auto trouble = [this] {
      const std::string racks = rules_.lackOfRacks();
      return racks.empty() ? audit_.needlessCopy() : racks;
    };
    // The comparison of a copy is repeated after a minute at most.
    for (const Instant limit = world.now() + 10 * kDelay; !trouble().empty(); co_await world.sleep(1s))
      if (world.now() > limit) violated("healthy: {}", trouble());
  }

  Co<void> checkRecords() {
    TwinTables reader(*shard_, *client_, random_.fork());
    for (const auto& [topic, records] : std::map(acknowledged_)) {
      const TwinTables::Values values = co_await reader.read(topic);
      const int64_t start = co_await reader.offsetAt(topic, -2);
      for (const auto& [key, batch] : records) {
        if (values.contains(key) || (batch.first < start && audit_.withRetention.contains(topic))) continue;
        if (!hasRolledBack_ || !audit_.isSetAside(topic, batch))
          violated("records-kept: {} lacks the record {} at offset {}", topic, key, batch.first);
        ++marks["record-only-in-quarantine"];
      }
    }
  }

  Co<void> live(Shard& shard) {
    ClusterClient client(shard, addresses());
    shard_ = &shard;
    client_ = &client;
    co_await fleet_.ensureServing();
    Broker& late = *fleet_.brokers.back();
    co_await fleet_.stop(late);
    co_await createTopics();
    const auto inBackground = [this](kj::Promise<void> work) {
      return work.eagerlyEvaluate([this](kj::Exception&& reason) { complain_(describe(reason)); });
    };
    const auto writing = inBackground(keepWriting()), watching = inBackground(disks_.keepWatching());
    const auto cancelling = inBackground(keepCancelling(random_.chance(1, 3) ? random_.between(1, 12) : 0));
    fleet_.start(late);
    if (random_.chance(1, 2) && !rules_.isRepairOnly)
      co_await expect("repaired: a new broker stays empty", [&] { return image().replicaCount(late.id()) > 0; });
    for (int count = 0; count < 3; ++count) {
      co_await heal();
      const Episode& episode = kEpisodes[random_.below(std::size(kEpisodes))];
      world.tell("episode {}", episode.name);
      ++marks[episode.name];
      calmSince_.reset();
      disks_.forgetMoves();
      co_await (this->*episode.play)();
    }
    co_await heal();
    load_ = Load::bounded;
    co_await rest();
    load_ = Load::none;
    co_await world.sleep(5s);  // retention must not overtake the reader
    co_await checkHealth();
    co_await heal();
    co_await checkRecords();
    if (!violation_.empty()) violated("{}", violation_);
    if (!fleet_.metadata.violation.empty()) violated("{}", fleet_.metadata.violation);
  }

  Prng random_;
  const uint32_t voters_;
  const std::string_view racks_;
  const bool hasRetention_;
  std::string violation_;  // the first one that could not be thrown
  const Complain complain_ = [this](std::string text) {
    if (violation_.empty()) violation_ = std::move(text);
  };
  Fleet fleet_{world, random_, marks};
  MoveRules rules_{fleet_, complain_};
  UnequalDisks disks_{fleet_, complain_};
  QuarantineAudit audit_{fleet_, complain_};
  Shard* shard_ = nullptr;
  ClusterClient* client_ = nullptr;

  enum class Load : uint8_t { none, bounded, growing };  // bounded: only topics with a retention get records
  Load load_ = Load::growing;
  std::string pace_ = "40000";        // balance.bytes.per.second
  std::optional<Instant> calmSince_;  // nullopt: a fault may stop writes
  bool hasRolledBack_ = false;
  uint64_t written_ = 0;
  std::map<std::string, std::vector<Written>> acknowledged_;  // by topic
};

}  // namespace

RunResult runBalancing(const RunOptions& options) { return runToEnd<BalancingRun>(options); }

}  // namespace mq::sim
