#include "racks.h"

#include <list>

#include "fleet.h"
#include "keyed_writer.h"
#include "monitor/rules/racks.h"
#include "run_to_end.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"

namespace mq::sim {
namespace {

class RackRun {
 public:
  explicit RackRun(const RunOptions& options) : world({.seed = options.seed}), random_(~options.seed) {
    if (options.trace) world.trace().setSink(options.trace);
    const bool isEven = random_.chance(2, 3);
    for (uint32_t id = 1; id <= kNodes; ++id) {
      Broker& broker = *fleet_.brokers.emplace_back(std::make_unique<Broker>(Broker{.node = world.addNode()}));
      racks_.push_back(kRacks[isEven ? id % 3 : random_.below(3)]);
      metadata::Configs settings = {
          {"node.id", std::to_string(id)},
          {"roles", id <= kVoters ? "controller" : "broker"},
          {"broker.rack", racks_.back()},
          {"controllers", fmt::format("1@{}:9093,2@{}:9093,3@{}:9093", SimNetwork::hostName(1), SimNetwork::hostName(2),
                                      SimNetwork::hostName(3))},
          {"offsets.topic.num.partitions", "1"},
          {"transaction.state.log.num.partitions", "1"},
          {"log.journal.bytes", "65536"},
          {"disk.reserve.bytes", "0"}};
      if (id > kVoters) settings["listeners"] = broker.node.host() + ":9092";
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
  static constexpr uint32_t kVoters = 3, kNodes = 9;
  static constexpr const char* kRacks[] = {"a", "b", "c"};

  Co<void> settle() {
    if (!co_await fleet_.settle()) violated("in-sync-again: all nodes run, and a replica is out of sync");
  }

  admin::Facts facts() const {
    admin::Facts facts;
    facts.quorum.emplace();
    for (const auto& broker : fleet_.brokers) {
      admin::NodeFacts& node = (broker->node.id() <= kVoters ? facts.controllers : facts.nodes).emplace_back();
      node.id = broker->id().value();
      node.rack = racks_[broker->node.id() - 1];
    }
    for (const metadata::Voter& voter : fleet_.metadata.latest().voters())
      facts.quorum->voters.push_back({.id = voter.id.value()});
    for (const auto& [name, topic] : fleet_.metadata.latest().topics()) {
      admin::TopicFacts& known = facts.topics.emplace_back();
      known.name = name;
      admin::PartitionFacts& partition = known.partitions.emplace_back();
      for (const NodeId replica : topic->partition(0)->replicas) partition.replicas.push_back(replica.value());
    }
    return facts;
  }

  // mq places most topics. The others are on brokers that an operator has drawn.
  Co<void> create(std::string name) {
    const auto replicas = static_cast<int16_t>(random_.between(2, 4));
    wire::CreateTopicsRequest request;
    request.topics = {{.name = std::move(name), .numPartitions = 1, .replicationFactor = replicas}};
    if (random_.chance(1, 3)) {
      request.topics[0].numPartitions = request.topics[0].replicationFactor = -1;
      auto& ids = request.topics[0].assignments.emplace_back().brokerIds;
      for (const Broker* broker : fleet_.shuffled())
        if (broker->node.id() > kVoters && std::ssize(ids) < replicas) ids.push_back(broker->id().value());
    }
    co_await insist(*shard_, *client_, request, 7);
  }

  Co<void> work(KeyedWriter& writer, bool transacts, bool commits) {
    co_await writer.pad(2);
    if (transacts) {
      co_await writer.transact(fmt::format("key{}", ++marks["rack-transaction"]));
      co_await writer.endTransaction(random_.chance(3, 4));
    }
    if (!commits) co_return;
    wire::OffsetCommitRequest request{.groupId = "group"};
    request.topics = {{.name = writer.topic(), .partitions = {{.partitionIndex = 0, .committedOffset = writer.end()}}}};
    co_await insist(*shard_, *client_, request, 8);
  }

  void strike(const std::string& rack) {
    const bool losesPower = random_.chance(1, 2);
    for (const auto& broker : fleet_.brokers) {
      if (racks_[broker->node.id() - 1] != rack) continue;
      if (losesPower)
        fleet_.takeDown(*broker, true);
      else
        world.network().isolate(broker->node.id());
    }
  }

  Co<void> failRack(std::string rack, std::list<KeyedWriter>& writers) {
    const monitor::RackLoss loss = monitor::lossesByRack(facts())[rack];
    const auto stops = [&](std::string topic) {
      const TopicPartition partition{std::move(topic), 0};
      return std::ranges::count(loss.offline, partition) + std::ranges::count(loss.refusing, partition) > 0;
    };
    world.tell("the rack {} fails", rack);
    strike(rack);
    // Each request on a silent connection would take half of the clients' patience.
    client_->close("a rack has failed");
    for (ClusterClient& client : clients_) client.close("a rack has failed");
    ++marks[loss.losesQuorum ? "rack-with-quorum" : "rack-failed"];
    std::vector<kj::Promise<void>> stopped;
    for (KeyedWriter& writer : writers) {
      if (stops(writer.topic())) {
        ++marks["rack-stopped-topic"];
        stopped.push_back(kj::Promise<void>(writer.pad(1))
                              .then([this, &writer] {
                                if (isRackDown_) violated("rack-stops: {} has taken a write", writer.topic());
                              })
                              .eagerlyEvaluate(nullptr));
      }
    }
    isRackDown_ = true;
    for (KeyedWriter& writer : writers) {
      if (loss.losesQuorum || stops(writer.topic())) continue;
      world.tell("rack-survived: {} must go on", writer.topic());
      co_await work(writer, !stops("__transaction_state"), !stops("__consumer_offsets"));
    }
    co_await fleet_.sleepMs(0, 15'000);
    isRackDown_ = false;
    co_await settle();
    for (auto& write : stopped) co_await write;
  }

  Co<void> live(Shard& shard) {
    std::vector<Address> brokers;
    for (uint32_t id = kVoters + 1; id <= kNodes; ++id) brokers.push_back({SimNetwork::hostName(id), 9092});
    ClusterClient client(shard, brokers);
    shard_ = &shard;
    client_ = &client;
    KJ_DEFER(clients_.clear());
    co_await settle();
    std::list<KeyedWriter> writers;
    for (int number = 0; number < 5; ++number) {
      KeyedWriter& writer = writers.emplace_back(shard, clients_.emplace_back(shard, brokers), random_.fork(),
                                                 fmt::format("topic{}", number));
      co_await create(writer.topic());
      co_await work(writer, true, true);
    }
    co_await settle();
    for (const char* rack : kRacks) co_await failRack(rack, writers);
    TwinTables reader(shard, client, random_.fork());
    for (KeyedWriter& writer : writers) {
      co_await work(writer, true, true);
      co_await world.sleep(1s);  // for the marker
      if (co_await reader.read(writer.topic()) != writer.valuesFrom(0))
        violated("rack-kept: {} differs", writer.topic());
    }
  }

  Prng random_;
  Fleet fleet_{world, random_, marks};
  std::vector<std::string> racks_;  // by node
  bool isRackDown_ = false;
  Shard* shard_ = nullptr;
  ClusterClient* client_ = nullptr;
  std::list<ClusterClient> clients_;  // of the writers, so that one that waits holds up no other
};

}  // namespace

RunResult runRacks(const RunOptions& options) { return runToEnd<RackRun>(options); }

}  // namespace mq::sim
