#include "cascades.h"

#include "answers.h"
#include "fleet.h"
#include "half_done.h"
#include "operator.h"
#include "run_to_end.h"

namespace mq::sim {
namespace {

class CascadeRun {
 public:
  explicit CascadeRun(const RunOptions& options) : world({.seed = options.seed}), random_(options.seed) {
    if (options.trace) world.trace().setSink(options.trace);
    fleet_.isSynced = random_.chance(3, 4);
    for (uint64_t count = random_.between(3, 4); count > 0; --count) {
      Broker& broker = *fleet_.brokers.emplace_back(std::make_unique<Broker>(Broker{.node = world.addNode()}));
      const auto set = [&](const char* name, std::string value) {
        broker.input.flags.push_back({name, std::move(value), "sim"});
      };
      set("node.id", std::to_string(broker.node.id()));
      set("roles", isVoter(&broker) ? "broker,controller" : "broker");
      set("listeners", broker.node.host() + ":9092");
      set("controllers", fmt::format("1@{}:9093", SimNetwork::hostName(1)));
      set("disk.reserve.bytes", "0");
      set("log.journal.bytes", "262144");
      set("broker.session.timeout.ms", "3000");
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
  static bool isVoter(const Broker* broker) { return broker->node.id() == 1; }
  std::vector<Broker*> holders() {
    std::vector<Broker*> all = fleet_.shuffled();
    std::erase_if(all, isVoter);
    return all;
  }

  Co<void> live(Shard& shard) {
    Workload w{.shard = shard, .history = history_, .random = random_.fork()};
    for (const auto& broker : fleet_.brokers) w.brokers.push_back({broker->node.host(), 9092});
    co_await settle();
    co_await createFirstTopic(w);
    kj::Promise<void> producer = produceUntilStopped(w, true), reader = readUntilStopped(w);
    for (int round = 0; round < 3; ++round) {
      co_await fleet_.sleepMs(200, 1000);
      co_await (fleet_.isSynced ? dieInARow() : losePowerTogether());
      co_await settle();
    }
    w.stopping = true;
    co_await producer;
    co_await reader;
    history_.check(co_await readAll(w));
    if (!fleet_.metadata.violation.empty()) violated("{}", fleet_.metadata.violation);
    co_await checkNothingHalfDone(shard, fleet_);
    marks["acknowledged"] = history_.ackedRecords();
  }

  Co<void> createFirstTopic(Workload& w) {
    wire::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic = {.name = "first", .numPartitions = -1, .replicationFactor = -1};
    topic.configs = {{"durability", fleet_.isSynced ? "fsync" : "page-cache"},
                     {"min.insync.replicas", random_.chance(2, 3) ? "1" : "2"}};
    for (int32_t index = 0; index < w.partitions; ++index) {
      topic.assignments.push_back({.partitionIndex = index});
      for (const Broker* broker : holders()) topic.assignments.back().brokerIds.push_back(broker->id().value());
    }
    history_.creating(topic.name);
    co_await createTopics(w, request);
    history_.created(topic.name);
  }

  Co<void> settle() {
    if (!co_await fleet_.settle()) violated("in-sync-again: all brokers run, and a replica is out of sync");
  }

  Co<void> dieInARow() {
    for (Broker* broker : holders()) {
      fleet_.takeDown(*broker, random_.chance(1, 4));
      while (!fleet_.metadata.latest().broker(broker->id())->fenced) co_await world.sleep(1ms);
      co_await fleet_.sleepMs(0, random_.chance(1, 4) ? 10 : 500);
    }
    if (random_.chance(1, 4)) co_return co_await startInAnyOrder();
    Broker& unmounted = *holders().front();
    world.tell("node {} starts without its volume", unmounted.node.id());
    ++marks["volume-unmounted"];
    SimDisk& disk = unmounted.node.disk();
    disk.attach("/data", disk.addDisk());
    co_await startInAnyOrder();
    co_await fleet_.sleepMs(2000, 3000);
    if (!co_await fleet_.stop(unmounted)) fleet_.takeDown(unmounted, false);
    while (disk.diskAt("/data").isBusy()) co_await world.sleep(10ms);
    disk.detach("/data");
  }

  Co<void> losePowerTogether() {
    const std::vector<Broker*> order = holders();
    for (Broker* broker : order) fleet_.takeDown(*broker, broker != order.front());
    co_await startInAnyOrder();
  }

  Co<void> startInAnyOrder() {
    for (Broker* broker : holders()) {
      co_await fleet_.sleepMs(0, 1500);
      fleet_.start(*broker);
    }
    co_await fleet_.ensureServing();
  }

  Prng random_;
  Fleet fleet_{world, random_, marks};
  History history_;
};

}  // namespace

RunResult runCascades(const RunOptions& options) { return runToEnd<CascadeRun>(options); }

}  // namespace mq::sim
