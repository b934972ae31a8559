#include "balancing.h"

#include <fmt/ranges.h>

#include "controller/elections.h"
#include "fleet.h"
#include "record/builder.h"
#include "run_to_end.h"
#include "storage/disks.h"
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
        hasRacks_(random_.chance(1, 2)) {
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
                                    {"balance.bytes.per.second", "40000"},
                                    {"broker.session.timeout.ms", "2000"},
                                    {"replica.lag.time.max.ms", "3000"},
                                    {"disk.free.min.bytes", std::to_string(kFloorBytes)},
                                    {"log.journal.bytes", "65536"},
                                    {"disk.reserve.bytes", "0"}};
      if (id > voters_) settings["listeners"] = broker.node.host() + ":9092";
      if (hasRacks_) settings["broker.rack"] = std::to_string(id % 3);
      for (const auto& [name, value] : settings) broker.input.flags.push_back({name, value, "sim"});
    }
    fleet_.shardsMax = 2;
    fleet_.metadata.advanced = [this](const metadata::Image& was, const metadata::Image& is) { watch(was, is); };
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
  static constexpr uint64_t kFloorBytes = 1'000'000;
  static constexpr Duration kDelay = 9s, kSlack = 1s;

  struct Absence {
    bool isDown = false;
    Instant since;
    Duration earlier{0};
  };

  const metadata::Image& image() const { return fleet_.metadata.latest(); }
  static std::string topicAt(uint64_t index) { return fmt::format("t{}", index); }
  const metadata::Partition& partitionOf(const std::string& topic) const { return *image().topic(topic)->partition(0); }
  Broker& nodeOf(NodeId id) { return *fleet_.brokers.at(static_cast<size_t>(id.value()) - 1); }
  bool isMoving() const {
    return fleet_.anyPartition(
        [](const metadata::Partition& one) { return !one.adding.empty() || !one.removing.empty(); });
  }
  static size_t racksOf(const metadata::Image& image, const metadata::Partition& partition) {
    std::set<std::optional<std::string>> racks;
    for (const NodeId node : partition.replicas)
      if (std::ranges::count(partition.removing, node) == 0) racks.insert(image.broker(node)->rack);
    return racks.size();
  }

  // --- checks of each change

  void complain(std::string text) {
    if (violation_.empty()) violation_ = std::move(text);
  }

  static bool isOutage(const metadata::Image& image) {
    size_t down = 0, all = 0;
    for (const auto& [id, broker] : image.brokers()) {
      down += !broker->mayHold() && image.replicaCount(id) > 0;
      all += broker->mayHold() || image.replicaCount(id) > 0;
    }
    return down > 1 && 3 * down >= all;
  }
  static bool isOff(const metadata::Image& image) {
    const metadata::ConfigsRef configs = image.configs({metadata::ResourceType::broker, ""});
    return configs->contains("balance.mode") && configs->at("balance.mode") == "off";
  }

  // Several entries may lie between the two images, so a rule is broken only if both show it.
  void checkBeginning(const metadata::Image& before, const metadata::Image& after, const std::string& name) {
    const metadata::Partition &was = *before.topic(name)->partition(0), &is = *after.topic(name)->partition(0);
    const NodeId from = is.removing.front(), to = is.adding.front();
    ++marks[fmt::format("moved-for-{}", nameOf(is.moveGoal))];
    world.tell("{} moves from node {} to node {} for {}", name, from, to, nameOf(is.moveGoal));
    const auto always = [&](const auto& holds) { return holds(before) && holds(after); };
    if (always(isOff) || (was.leader == kNoNode && is.leader == kNoNode) || always([&](const auto& at) {
          return at.broker(to) == nullptr || !at.broker(to)->mayHold() || controller::isDrained(at, to);
        }))
      complain(fmt::format("sound-move: {} moves to node {}", name, to));
    if (name == foreign_) complain(fmt::format("foreign-untouched: {} moves to node {}", name, to));
    if (always(isOutage) && (is.moveGoal != metadata::MoveGoal::repair ||
                             std::min(was.isr.size(), is.isr.size()) >= (is.replicationFactor() > 2 ? 2 : 1)))
      complain(fmt::format("outage-waits: {} moves to node {}", name, to));
    if (is.moveGoal != metadata::MoveGoal::repair) {
      if (was.adding.empty() && racksOf(after, is) < racksOf(before, was))
        complain(fmt::format("racks-kept: {} loses one", name));
      return;
    }
    const Absence& absence = absences_[from];
    const Duration total = absence.earlier + (absence.isDown ? world.now() - absence.since : 0s);
    if (total + kSlack < kDelay)
      complain(fmt::format("not-early: {} leaves node {} after {} ms", name, from, total / 1ms));
  }

  void watch(const metadata::Image& before, const metadata::Image& after) {
    for (const auto& [id, broker] : after.brokers()) {
      Absence& absence = absences_[id];
      if (absence.isDown != broker->mayHold()) continue;
      if (absence.isDown) absence.earlier += world.now() - absence.since;
      // A controller that was down has not seen all of the time in between.
      else if (world.now() - std::max(absence.since, controllerFailedAt_) > 3 * kDelay)
        absence.earlier = 0s;
      absence = {!absence.isDown, world.now(), absence.earlier};
    }
    for (const auto& [name, topic] : after.topics()) {
      if (!before.topic(name)) continue;
      const metadata::Partition &was = *before.topic(name)->partition(0), &is = *topic->partition(0);
      if (was.replicas != is.replicas) lastMoveAt_ = world.now();
      if (is.moveGoal != metadata::MoveGoal::none && was.adding != is.adding) checkBeginning(before, after, name);
      if (was.moveGoal != metadata::MoveGoal::none && std::ranges::count(is.replicas, was.adding.front()) == 0)
        ++marks["move-cancelled"];
    }
  }

  // --- the operator and the clients

  Co<void> expect(std::string what, std::function<bool()> holds, int delays = 20) {
    for (const Instant limit = world.now() + delays * kDelay; violation_.empty() && !holds();
         co_await world.sleep(50ms))
      if (world.now() > limit) violated("{}", what);
    if (!violation_.empty()) violated("{}", violation_);
  }

  Co<void> configure(std::string broker, std::string name, std::string value) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources = {{.resourceType = std::to_underlying(metadata::ResourceType::broker),
                          .resourceName = std::move(broker),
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

  Co<void> writeOne(ClusterClient& client, std::string topic) {
    const std::string key = std::to_string(++written_), value(3000, 'v');
    record::BatchBuilder builder{record::BatchOptions()};
    builder.add({.timestamp = shard_->wallNow(), .key = asBytes(key), .value = asBytes(value)});
    record::Workspace workspace;
    const Buffer batch = builder.build(workspace);
    wire::ProduceRequest request{.acks = -1, .timeoutMs = 2000};
    request.topicData = {{.name = topic, .partitionData = {{.index = 0, .records = wire::Blob(batch)}}}};
    co_await attempted(client.call(request, 9, 3s).then([&](auto&& reply) {
      if (errorOf(reply.message) == Error::none) acknowledged_[topic].push_back(key);
    }));
  }

  Co<void> keepWriting(std::vector<Address> addresses) {
    ClusterClient client(*shard_, std::move(addresses));
    for (Prng random = random_.fork();; co_await world.sleep(400ms))
      if (isWriting_) co_await writeOne(client, topicAt(random.below(kTopics)));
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
    controllerFailedAt_ = world.now();
    ++marks["controller-restarted"];
  }

  Co<void> heal() {
    co_await fleet_.ensureServing();
    co_await expect("at-rest: a replica stays out of sync", [&] {
      return !fleet_.anyPartition(
          [](const metadata::Partition& one) { return one.leader == kNoNode || one.isr.size() < one.replicas.size(); });
    });
  }

  Co<void> emptied(Broker& dead) {
    return expect(fmt::format("repaired: node {} keeps its replicas", dead.id()),
                  [this, &dead] { return image().replicaCount(dead.id()) == 0; });
  }
  Co<void> untilRepairBegins() {
    return expect("repaired: no move begins", [this] { return isMoving(); });
  }
  std::optional<NodeId> anyTarget() const {
    for (const auto& [name, topic] : image().topics())
      if (topic->partition(0)->moveGoal != metadata::MoveGoal::none) return topic->partition(0)->adding.front();
    return std::nullopt;
  }

  Co<void> die() {
    Broker& dead = anyHolder();
    fleet_.takeDown(dead, random_.chance(1, 2));
    co_await untilRepairBegins();
    if (random_.chance(1, 2)) co_await failOver();
    if (random_.chance(1, 4)) co_return;  // it returns during the repair
    co_await emptied(dead);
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
      if (other->node.id() > voters_ && std::ranges::count(before.replicas, other->id()) == 0)
        replicas.back() = other->id().value();
    co_await configure("", "follower.replication.throttled.rate", "1");
    co_await reassign(topic, replicas);
    const auto isOurs = [&] {
      return partitionOf(topic).moveGoal == metadata::MoveGoal::none && !partitionOf(topic).adding.empty();
    };
    co_await world.sleep(200ms);
    if (isOurs()) {
      foreign_ = topic;
      const uint64_t victim = random_.below(before.replicas.size());
      fleet_.takeDown(nodeOf(before.replicas[victim]), false);
      for (const Instant end = world.now() + 2 * kDelay; world.now() < end && isOurs();) co_await world.sleep(10ms);
      foreign_.clear();
      if (random_.chance(1, 2)) co_await reassign(topic, std::nullopt);
    }
    co_await configure("", "follower.replication.throttled.rate", "100000000");
  }

  Co<void> switchOff() {
    co_await configure("", "balance.bytes.per.second", "1");
    fleet_.takeDown(anyHolder(), false);
    co_await untilRepairBegins();
    co_await configure("", "balance.mode", "off");
    co_await expect("sound-move: a move goes on although the mode is off", [this] { return !anyTarget(); }, 1);
    co_await world.sleep(kDelay);
    co_await configure("", "balance.bytes.per.second", "40000");
    co_await configure("", "balance.mode", "on");
  }

  uint64_t logBytesOf(Broker& broker) const {
    uint64_t bytes = 0;
    const auto files = broker.node.disk().mount(std::make_shared<bool>(false), 0);
    for (const auto& [name, topic] : image().topics()) {
      const std::string folder = fmt::format("/data/{}-0", name);
      if (std::ranges::count(topic->partition(0)->replicas, broker.id()) == 0 || !files->exists(folder)) continue;
      for (const DirectoryEntry& entry : files->list(folder)) bytes += entry.name.ends_with(".log") ? entry.size : 0;
    }
    return bytes;
  }

  // Its replicas take nine tenths of what they can use. Then another broker dies.
  Co<void> fillUp() {
    isWriting_ = false;
    co_await rest();
    Broker& full = anyHolder();
    SimDisk& disk = full.node.disk();
    const uint64_t before = logBytesOf(full), capacity = before / 9 * 10;
    disk.mount(std::make_shared<bool>(false), 0)->open("/other", OpenMode::create)->truncate(20'000'000);
    const uint64_t usable = disk.used() + capacity - before;
    disk.setCapacity(usable + kFloorBytes);
    co_await expect("repaired: a full broker keeps its replicas", [&] { return logBytesOf(full) < before; });
    co_await rest();
    Broker& dead = anyHolder(&full);
    fleet_.takeDown(dead, false);
    co_await expect("repaired: a dead broker keeps its replicas", [&] {
      if (disk.used() > usable)
        complain(fmt::format("survivor-not-full: node {} uses {} bytes of {}", full.id(), disk.used(), usable));
      return image().replicaCount(dead.id()) == 0;
    });
    disk.setCapacity(UINT64_MAX);
    isWriting_ = true;
  }

  Co<void> rest() {
    return expect(
        "at-rest: moves go on",
        [this, since = world.now()] { return !isMoving() && world.now() - std::max(lastMoveAt_, since) > 3 * kDelay; },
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
                                          {"fill", &BalancingRun::fillUp}};

  Co<void> createTopics() {
    wire::CreateTopicsRequest request;
    for (uint32_t index = 0; index < kTopics; ++index)
      request.topics.push_back({.name = topicAt(index),
                                .numPartitions = 1,
                                .replicationFactor = static_cast<int16_t>(random_.between(2, 3)),
                                .configs = {{"internal.segment.bytes", "8000"}, {"compression.type", "producer"}}});
    co_await insist(*shard_, *client_, request, 7);
    co_await expect("the topics have no leaders", [this] { return image().topics().size() == kTopics; });
    for (uint32_t count = 0; count < 10 * kTopics; ++count) co_await writeOne(*client_, topicAt(count % kTopics));
  }

  Co<void> live(Shard& shard) {
    std::vector<Address> addresses;
    for (const auto& each : fleet_.brokers)
      if (each->node.id() > voters_) addresses.push_back({each->node.host(), 9092});
    ClusterClient client(shard, addresses);
    shard_ = &shard;
    client_ = &client;
    co_await fleet_.ensureServing();
    Broker& late = *fleet_.brokers.back();
    co_await fleet_.stop(late);
    co_await createTopics();
    const kj::Promise<void> writing = kj::Promise<void>(keepWriting(addresses)).eagerlyEvaluate(nullptr);
    fleet_.start(late);
    if (random_.chance(1, 2))
      co_await expect("repaired: a new broker stays empty", [&] { return image().replicaCount(late.id()) > 0; });
    for (int count = 0; count < 3; ++count) {
      co_await heal();
      const Episode& episode = kEpisodes[random_.below(std::size(kEpisodes))];
      world.tell("episode {}", episode.name);
      ++marks[episode.name];
      co_await (this->*episode.play)();
    }
    co_await heal();
    isWriting_ = false;
    co_await rest();
    co_await heal();
    TwinTables reader(shard, client, random_.fork());
    for (const auto& [topic, keys] : std::map(acknowledged_)) {
      const TwinTables::Values values = co_await reader.read(topic);
      for (const std::string& key : keys)
        if (!values.contains(key)) violated("records-kept: {} lacks the record {}", topic, key);
    }
    if (!fleet_.metadata.violation.empty()) violated("{}", fleet_.metadata.violation);
  }

  Prng random_;
  const uint32_t voters_;
  const bool hasRacks_;
  Fleet fleet_{world, random_, marks};
  Shard* shard_ = nullptr;
  ClusterClient* client_ = nullptr;

  bool isWriting_ = true;
  uint64_t written_ = 0;
  std::map<std::string, std::vector<std::string>> acknowledged_;  // keys, by topic
  std::map<NodeId, Absence> absences_;
  std::string foreign_;  // the topic that the operator moves
  Instant lastMoveAt_, controllerFailedAt_;
  std::string violation_;
};

}  // namespace

RunResult runBalancing(const RunOptions& options) { return runToEnd<BalancingRun>(options); }

}  // namespace mq::sim
