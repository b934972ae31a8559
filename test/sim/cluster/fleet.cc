#include "fleet.h"

#include <kj/debug.h>

#include "broker/node.h"
#include "controller/controller.h"

namespace mq::sim {
namespace {

constexpr Duration kReadyWithin = 120s;  // a node whose world is healed
constexpr Duration kSettledWithin = 30s;

}  // namespace

std::set<std::string> Broker::directories() const {
  std::set<std::string> all(logDirs.begin(), logDirs.end());
  all.insert("/data");
  return all;
}

std::vector<Broker*> Fleet::shuffled() {
  std::vector<Broker*> order;
  for (auto& broker : brokers) {
    order.push_back(broker.get());
    std::swap(order.back(), order[random.below(order.size())]);
  }
  return order;
}

kj::Promise<void> Fleet::sleepMs(uint64_t shortest, uint64_t longest) {
  return world.sleep(std::chrono::milliseconds(random.between(shortest, longest)));
}

Duration Fleet::downTime() {
  const uint64_t longest = !isAlone() && random.chance(1, 3) ? 10'000 : 1500;
  return std::chrono::milliseconds(random.between(0, longest));
}

void Fleet::start(Broker& broker) {
  if (broker.node.running()) return;
  broker.ready = broker.hasOpenedLog = false;
  broker.startedAtEntry = metadata.isEmpty() ? -1 : metadata.latest().offset();
  auto paf = kj::newPromiseAndFulfiller<void>();
  broker.stop = kj::mv(paf.fulfiller);
  ++broker.starts;
  const auto shards = static_cast<uint32_t>(random.between(shardsMin, shardsMax));
  broker.node.options().hasSyncedWriter = (broker.node.id() + broker.starts) % 2 == 0;
  broker.node.options().turn = {0ms, 1200us * ((broker.node.id() + broker.starts) % 3)};
  marks["many-shards"] += shards > 8;
  broker.node.start(shards, [this, &broker, stopped = kj::mv(paf.promise)](Shard& first) mutable {
    return process(broker, first, kj::mv(stopped), broker.starts);
  });
}

void Fleet::startAll() {
  for (auto& broker : brokers) start(*broker);
}

Co<void> Fleet::process(Broker& broker, Shard& first, kj::Promise<void> stopped, uint64_t number) {
  config::StartInput input = broker.input;
  const Address peer{broker.node.host(), static_cast<uint16_t>(9093 + (broker.mayMove ? number : 0))};
  if (!isAlone()) input.flags.push_back({"peer.listen", peer.toString(), "sim"});
  if (!broker.logDirs.empty())
    input.flags.push_back({"log.dirs", fmt::to_string(fmt::join(broker.logDirs, ",")), "sim"});
  if (configure) configure(broker, input);
  auto config = config::BrokerConfig::load(input);
  if (!config) kj::throwFatalException(KJ_EXCEPTION(FAILED, config.error().front().toString().c_str()));
  if (broker.mayMove && number > 1) ++marks["broker-moved"];
  broker::NodeOptions options{.config = std::move(*config), .dataDirectory = "/data"};
  if (pluginsOf) options.plugins = pluginsOf(broker);
  broker::Node node(first, std::move(options));
  auto signalled = stopped.fork();
  broker::Serving serving;
  const auto onProgress = [&broker](broker::RecoveryProgress now) { broker.hasOpenedLog |= now.opened > 0; };
  auto starting = node.start(onProgress).then([&](broker::Serving&& started) {
    serving = std::move(started);
    return true;
  });
  const bool hasStarted = co_await starting.exclusiveJoin(signalled.addBranch().then([] { return false; }));
  if (!hasStarted) {
    ++marks["stopped-while-starting"];
    co_await node.stop();
    co_return;
  }
  auto watched = node.watchMetadata(
      [this, id = serving.node](const auto& image, const auto& delta) { metadata.published(id, image, delta); });
  metadata.beganToServe(*node.quorumMember().image());
  if (number == broker.starts) broker.ready = true;
  if (!serving.wasClean && !serving.newDirectory) ++marks["recovery"];
  if (serving.wasClean && !serving.newDirectory) ++marks["clean-start"];
  if (serving.offlinePartitions > 0) ++marks["offline-partition"];
  auto failed = node.failed().then([this](std::string&& why) {
    world.tell("the node gives up: {}", why);
    ++marks["node-gave-up"];
  });
  broker.lastDisks = &node.disks();
  broker.hasPendingMetadata = [&member = node.quorumMember()] {
    return member.termAt(member.image()->offset() + 1).has_value();
  };
  co_await signalled.addBranch().exclusiveJoin(kj::mv(failed));
  broker.lastDisks = nullptr;
  co_await node.stop();
}

// A broker stays fenced while its disk or the quorum's is slower than the load. But the election and its registration
// must succeed under the caps.
void Fleet::liftCapsForLateStart(const Broker& broker) {
  const metadata::Broker* registered = metadata.isEmpty() ? nullptr : metadata.latest().broker(broker.id());
  if (broker.hasOpenedLog || (registered != nullptr && registered->epoch > broker.startedAtEntry))
    for (auto& each : brokers) each->node.disk().setCaps(std::nullopt);
}

Co<void> Fleet::ensureServing() {
  const Instant limit = world.now() + kReadyWithin;
  for (auto& broker : brokers) {
    while (!broker->isServing()) {
      KJ_REQUIRE(world.now() < limit, "ready: a node does not start although no fault is left", broker->node.id());
      if (limit - world.now() < kReadyWithin / 2) liftCapsForLateStart(*broker);
      startAll();
      co_await world.sleep(50ms);
    }
  }
}

Co<bool> Fleet::stop(Broker& broker) {
  if (!broker.isServing()) co_return false;
  auto ended = broker.node.ended();
  broker.stop->fulfill();
  bool clean = true;
  co_await ended.catch_([&clean](kj::Exception&&) { clean = false; });
  ++marks[clean ? "clean-stop" : "unclean-stop"];
  co_return clean;
}

void Fleet::takeDown(Broker& broker, bool power) {
  if (broker.node.running()) power ? broker.node.crash() : broker.node.kill();
  ++marks[power ? "power-cut" : "kill"];
}

bool Fleet::anyPartition(const std::function<bool(const metadata::Partition&)>& matches) const {
  for (const auto& [name, topic] : metadata.latest().topics())
    for (const metadata::PartitionRef& partition : topic->partitions)
      if (matches(*partition)) return true;
  return false;
}

bool Fleet::isSettled() const {
  for (const auto& broker : brokers)
    if (broker->disks() == nullptr || broker->hasPendingMetadata() ||
        metadata.appliedBy(broker->id()) != metadata.latest().offset())
      return false;
  return !anyPartition([](const metadata::Partition& partition) {
    return partition.leader == kNoNode || partition.isr.size() < partition.replicas.size();
  });
}

Co<bool> Fleet::settle() {
  const uint64_t resets = std::exchange(world.network().options().resetOneIn, 0);
  KJ_DEFER(world.network().options().resetOneIn = resets);
  world.network().heal();
  co_await ensureServing();
  const Instant limit = world.now() + kSettledWithin;
  while (!isSettled() && world.now() < limit) co_await world.sleep(20ms);
  marks["not-settled"] += !isSettled();
  co_return isSettled();
}

}  // namespace mq::sim
