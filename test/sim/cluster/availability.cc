#include "availability.h"

#include "fleet.h"
#include "half_done.h"
#include "monitor.h"

namespace mq::sim {
namespace {

constexpr uint32_t kListedVoters = 3;
constexpr uint16_t kProbePort = 9644;
constexpr Duration kWritesResumeWithin = 45s;
constexpr Duration kHealthNoticesWithin = 12s;

enum class Trouble : uint8_t { hungDisk, stuckShard, fullDisk, killed, isolated, vanishedLogs, none };
constexpr const char* kTroubleNames[] = {"hung-disk", "stuck-shard",   "full-disk", "killed",
                                         "isolated",  "vanished-logs", "no-trouble"};

std::unique_ptr<FileSystem> filesOn(Broker& broker) {
  return broker.node.disk().mount(std::make_shared<bool>(false), 0);
}

void cloneDirectory(FileSystem& from, FileSystem& to, const std::string& directory) {
  to.makeDirectory(directory);
  for (const DirectoryEntry& entry : from.list(directory)) {
    const std::string path = directory + "/" + entry.name;
    entry.isDirectory ? cloneDirectory(from, to, path) : to.replaceFile(path, from.readFile(path, 1_GiB));
  }
}

class AvailabilityRun {
 public:
  // Nodes 1 to 3 are voters, with or without the role broker. The last node is only a broker.
  explicit AvailabilityRun(const RunOptions& options)
      : seed_(options.seed), random_(options.seed), world_({.seed = options.seed}), fleet_(world_, random_, marks_) {
    if (options.trace) world_.trace().setSink(options.trace);
    world_.watchLog([this](uint32_t node, std::string_view event, std::string_view) {
      if (event == "controller-leads") controller_ = node;
      if (event == "controller-resigns" || event == "voter-returned") ++marks_[std::string(event)];
    });
    fleet_.shardsMin = 2;
    const bool areDedicated = random_.chance(1, 2);
    for (uint32_t id = 1; id <= (areDedicated ? 6 : 4); ++id) {
      const bool isBroker = id > kListedVoters || !areDedicated;
      fleet_.brokers.push_back(newMachine(id, id > kListedVoters ? "broker"
                                              : isBroker         ? "broker,controller"
                                                                 : "controller"));
      if (isBroker) addresses_.push_back(addressOf(*fleet_.brokers.back()));
    }
    spare_ = newMachine(fleet_.brokers.back()->node.id(), "broker");
  }

  RunResult run() {
    RunResult result;
    try {
      SimNode& client = world_.addNode();
      client.start(1, [this](Shard& shard) -> kj::Promise<void> { return drive(shard); });
      world_.run([&] { return client.ended(); });
      result.violation = fleet_.metadata.violation;
    } catch (...) {
      result.violation = describe(caughtException());
    }
    result.traceHash = world_.traceHash();
    result.marks = marks_;
    return result;
  }

 private:
  static Address addressOf(const Broker& broker) { return {broker.node.host(), 9092}; }
  const metadata::Image& image() const { return fleet_.metadata.latest(); }
  bool hasVote(NodeId node) const { return std::ranges::count(image().voters(), node, &metadata::Voter::id) > 0; }
  Broker& anyVoter() { return *fleet_.brokers[random_.below(kListedVoters)]; }
  Broker& anyVictim() { return random_.chance(1, 2) ? *fleet_.brokers[controller_ - 1] : fleet_.anyBroker(); }
  Trouble anyOf(std::initializer_list<Trouble> troubles) { return troubles.begin()[random_.below(troubles.size())]; }

  std::unique_ptr<Broker> newMachine(uint32_t id, std::string roles) {
    auto broker = std::make_unique<Broker>(Broker{.node = world_.addNode()});
    auto set = [&](std::string name, std::string value) {
      broker->input.flags.push_back({std::move(name), std::move(value), "sim"});
    };
    set("node.id", std::to_string(id));
    set("roles", std::move(roles));
    set("listeners", addressOf(*broker).toString());
    set("controllers", fmt::format("1@{}:9093,2@{}:9093,3@{}:9093", SimNetwork::hostName(1), SimNetwork::hostName(2),
                                   SimNetwork::hostName(3)));
    set("http.listen", Address{broker->node.host(), kProbePort}.toString());
    set("disk.reserve.bytes", "0");
    set("log.journal.bytes", "262144");
    set("log.tail.bytes", "65536");
    set("auto.leader.rebalance.enable", "false");
    return broker;
  }

  Co<void> require(const char* check, Instant by, std::function<kj::Promise<bool>()> attempt) {
    while (!co_await attempt()) {
      if (world_.now() > by)
        violated("{}: not in time after the trouble {}", check, kTroubleNames[std::to_underlying(trouble_)]);
      co_await world_.sleep(300ms);
    }
  }

  Co<void> requireWrites(const char* check, Duration within) {
    const Instant by = world_.now() + within;
    co_await require(check, by, [this] { return monitor_->produceToAll(); });
    co_await require(check, by, [this] { return monitor_->changeMetadata(); });
  }

  Co<void> cause(Trouble trouble, Broker& victim) {
    trouble_ = trouble;
    world_.tell("trouble {} at node {}", kTroubleNames[std::to_underlying(trouble)], victim.node.id());
    ++marks_[kTroubleNames[std::to_underlying(trouble)]];
    switch (trouble) {
      case Trouble::hungDisk: victim.node.hangDisk(true); break;
      case Trouble::stuckShard: victim.node.hangShard(1); break;
      case Trouble::killed: victim.node.kill(); break;
      case Trouble::isolated: world_.network().isolate(victim.node.id()); break;
      case Trouble::vanishedLogs: removeLogs(*filesOn(victim)); break;
      case Trouble::none: break;
      case Trouble::fullDisk:
        victim.node.disk().setCapacity(0);
        for (int i = 0; i < 20; ++i)  // more than the metadata log has reserved
          co_await require("writes-resume", world_.now() + kWritesResumeWithin,
                           [this] { return monitor_->changeMetadata(30'000); });
    }
  }

  static void removeLogs(FileSystem& files) {
    for (const DirectoryEntry& log : files.list("/data")) {
      if (!log.name.starts_with(Monitor::kTopic)) continue;
      const std::string directory = "/data/" + log.name;
      for (const DirectoryEntry& file : files.list(directory)) files.remove(directory + "/" + file.name);
      files.removeDirectory(directory);
    }
  }

  Co<void> heal() {
    world_.tell("all is healed");
    world_.network().heal();
    for (auto& broker : fleet_.brokers) {
      broker->node.hangDisk(false);
      broker->node.hangShard(std::nullopt);
      broker->node.disk().setCapacity(UINT64_MAX);
    }
    if (!co_await fleet_.settle()) violated("green-again: the replicas do not return to the ISR");
    co_await require("green-again", world_.now() + 60s, [this] { return monitor_->isGreen(); });
    co_await requireWrites("green-survives", 5s);
  }

  Co<Error> changeVote(NodeId node, bool becomesVoter) {
    const auto& members = hasVote(node) ? image().voters() : image().observers();
    const auto member = std::ranges::find(members, node, &metadata::Voter::id);
    if (member == members.end()) co_return Error::voterNotFound;
    const Error error = co_await monitor_->changeVoter(*member, becomesVoter);
    world_.tell("{} {}: {}", becomesVoter ? "join" : "leave", node, error);
    ++marks_[error == Error::none                ? "vote-changed"
             : error == Error::ineligibleReplica ? "vote-change-refused"
                                                 : "vote-unchanged"];
    co_return error;
  }

  Co<void> setVote(NodeId node, bool votes) {
    return require("quorum-kept", world_.now() + 30s, [=, this] {
      return changeVote(node, votes).then([=, this](Error) { return hasVote(node) == votes; });
    });
  }

  // --- the episodes

  Co<void> stallOneNode() {
    Broker& victim = anyVictim();
    co_await cause(anyOf({Trouble::hungDisk, Trouble::stuckShard, Trouble::fullDisk}), victim);
    const Instant by = world_.now() + kWritesResumeWithin;
    co_await requireWrites("writes-resume", kWritesResumeWithin);
    co_await require("livez", by, [&] {
      return monitor_->isLive({victim.node.host(), kProbePort}).then([this](bool isLive) {
        return isLive != (trouble_ == Trouble::stuckShard);
      });
    });
    co_await require("no-stale-view", by, [&] {
      return monitor_->metadataAt(addressOf(victim)).then([&](auto&& view) {
        auto isOwn = [&](const auto& partition) { return partition.leaderId == victim.id().value(); };
        return !view || std::ranges::none_of(view->topics.at(0).partitions, isOwn);
      });
    });
  }

  Co<void> stallAllNodes() {
    auto epochs = [this] {
      std::vector<int64_t> all{image().epoch()};
      for (const auto& partition : image().topic(Monitor::kTopic)->partitions)
        all.push_back(partition->leaderEpoch.value());
      return all;
    };
    const auto before = epochs();
    for (Broker* broker : fleet_.shuffled()) co_await cause(Trouble::hungDisk, *broker);
    co_await monitor_->produceToAll();
    co_await fleet_.sleepMs(20'000, 30'000);
    co_await heal();
    if (epochs() != before) violated("no-flapping: a leader has changed although all disks were equally slow");
  }

  Co<void> changeVotesCarelessly() {
    co_await cause(anyOf({Trouble::killed, Trouble::isolated, Trouble::hungDisk}), anyVictim());
    co_await fleet_.sleepMs(0, random_.chance(1, 2) ? 10 : 7000);
    for (int i = 0; i < 4; ++i) {
      const NodeId node = (random_.chance(2, 3) ? anyVoter() : fleet_.anyBroker()).id();
      const NodeId other = random_.chance(1, 2) ? node : anyVoter().id();
      auto first = changeVote(node, !hasVote(node));
      if (random_.chance(1, 2)) co_await changeVote(other, !hasVote(other));
      co_await first;
      co_await require("quorum-kept", world_.now() + kWritesResumeWithin,
                       [this] { return monitor_->changeMetadata(); });
    }
    co_await heal();
    co_await world_.sleep(15s);  // a node that was cut off may still be trying a command
    for (auto& broker : fleet_.brokers) co_await setVote(broker->id(), broker->node.id() <= kListedVoters);
  }

  Co<void> replaceDisk() {
    Broker& voter = anyVoter();
    const bool hasLeft = random_.chance(1, 3);
    if (hasLeft) co_await setVote(voter.id(), false);
    co_await cause(Trouble::killed, voter);
    voter.node.disk().wipe();
    co_await fleet_.ensureServing();
    if (random_.chance(1, 3)) fleet_.brokers[controller_ - 1]->node.kill();
    co_await heal();
    if (hasLeft) co_await world_.sleep(5s);
    if (hasVote(voter.id()) == hasLeft)
      violated("vote-returns: health is green, and node {} {}", voter.id(), hasLeft ? "votes" : "does not vote");
    co_await setVote(voter.id(), true);
  }

  Co<void> trustHealth() {
    Broker& victim = anyVoter();
    co_await cause(anyOf({Trouble::killed, Trouble::isolated, Trouble::hungDisk, Trouble::vanishedLogs, Trouble::none}),
                   victim);
    co_await world_.sleep(kHealthNoticesWithin);
    const bool isGreen = co_await monitor_->isGreen();
    ++marks_[isGreen ? "health-green" : "health-red"];
    if (!isGreen) co_return;
    for (int32_t i = 0; i < Monitor::kPartitions; ++i) {
      const bool isReplica = std::ranges::count(image().topic(Monitor::kTopic)->partition(i)->isr, victim.id()) > 0;
      if (isReplica && !filesOn(victim)->exists(fmt::format("/data/{}-{}", Monitor::kTopic, i)))
        violated("green-survives: node {} is in sync for partition {} without its files", victim.id(), i);
    }
    co_await requireWrites("green-survives", 5s);
    fleet_.brokers[victim.node.id() % kListedVoters]->node.kill();
    co_await requireWrites("green-survives", 20s);
  }

  Co<void> wakeReplacedBroker() {
    Broker& original = *fleet_.brokers.back();
    co_await cause(Trouble::isolated, original);
    spare_->node.disk().wipe();
    cloneDirectory(*filesOn(original), *filesOn(*spare_), "/data");
    fleet_.start(*spare_);
    co_await require("writes-resume", world_.now() + kWritesResumeWithin, [this] { return spare_->isServing(); });
    co_await requireWrites("writes-resume", kWritesResumeWithin);
    if (random_.chance(1, 2)) spare_->node.kill();
    world_.network().heal();
    co_await require("one-process", world_.now() + 30s, [&] { return !original.node.running(); });
    ++marks_["replaced-broker-ended"];
    spare_->node.kill();
  }

  Co<void> stopWhileStarting() {
    Broker& broker = fleet_.anyBroker();
    co_await fleet_.stop(broker);
    for (int i = 0; i < 20; ++i) {
      fleet_.start(broker);
      auto ended = broker.node.ended();
      co_await world_.sleep(random_.below(uint64_t{200} << random_.below(12)) * 1us);
      broker.stop->fulfill();
      co_await ended.catch_([](kj::Exception&& why) { violated("clean-stop: {}", describe(why)); });
    }
  }

  // Consecutive seeds go through all episodes. A random one follows, to meet what the first has left behind.
  Co<void> drive(Shard& shard) {
    using Run = AvailabilityRun;
    constexpr std::array kEpisodes{&Run::stallOneNode,     &Run::stallAllNodes, &Run::changeVotesCarelessly,
                                   &Run::replaceDisk,      &Run::trustHealth,   &Run::wakeReplacedBroker,
                                   &Run::stopWhileStarting};
    monitor_ = std::make_unique<Monitor>(shard, addresses_);
    co_await fleet_.ensureServing();
    co_await require("writes-resume", world_.now() + 10s, [this] { return monitor_->createTopic(); });
    co_await heal();
    const std::array numbers{seed_, random_.next()};
    for (const uint64_t number : numbers) {
      co_await (this->*kEpisodes[number % kEpisodes.size()])();
      co_await heal();
    }
    co_await checkNothingHalfDone(shard, fleet_);
  }

  const uint64_t seed_;
  Prng random_;
  Marks marks_;
  uint32_t controller_ = 1;
  SimWorld world_;
  Fleet fleet_;
  std::unique_ptr<Broker> spare_;  // another machine with the id of the last broker
  std::vector<Address> addresses_;
  std::unique_ptr<Monitor> monitor_;
  Trouble trouble_ = Trouble::none;  // the latest
};

}  // namespace

RunResult runAvailability(const RunOptions& options) { return AvailabilityRun(options).run(); }

}  // namespace mq::sim
