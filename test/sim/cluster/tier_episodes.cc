#include "tier_episodes.h"

#include "fleet.h"
#include "half_done.h"
#include "runtime/tasks.h"
#include "sim_store.h"
#include "tier/actions.h"
#include "tier/keys.h"
#include "twin_tables.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"
#include "wire/tier_request.h"
#include "wire/tier_response.h"
#include "workload.h"

namespace mq::sim {
namespace {

void cloneDirectory(FileSystem& from, FileSystem& to, const std::string& directory) {
  to.makeDirectory(directory);
  for (const DirectoryEntry& entry : from.list(directory)) {
    const std::string path = directory + "/" + entry.name;
    entry.isDirectory ? cloneDirectory(from, to, path) : to.replaceFile(path, from.readFile(path, 1_GiB));
  }
}

// With three nodes, the first is the controller and has the local twin, and the others have the tiered one.
class TierEpisodes {
 public:
  explicit TierEpisodes(const RunOptions& options)
      : world({.seed = options.seed}), seed_(options.seed), random_(~seed_), store_(world, random_.fork(), marks) {
    if (options.trace) world.trace().setSink(options.trace);
    store_.faults = {.failOneIn = random_.between(20, 200), .loseResponseOneIn = random_.between(20, 200)};
  }

  kj::Promise<void> run() {
    const Episode& first = kEpisodes[seed_ % std::size(kEpisodes)];
    addFleet(first.nodes > 0 ? first.nodes : random_.chance(1, 2) ? 1 : 3);
    SimNode& clients = world.addNode();
    clients.start(1, [this, &first](Shard& shard) -> kj::Promise<void> { return live(shard, &first); });
    return clients.ended();
  }

  Marks marks;
  SimWorld world;

 private:
  static constexpr const char* kTopic = TwinTables::kTiered;

  Fleet& fleet() { return *fleets_.front(); }
  const metadata::Image& image() { return fleet().metadata.latest(); }
  TopicIdPartition id() { return {image().topic(kTopic)->id, 0}; }
  metadata::TierHead head() { return *image().tierHead(id()); }
  Broker& leader() { return *fleet().brokers.at(static_cast<size_t>(image().partition(id())->leader.value()) - 1); }
  Broker& follower() { return *fleet().brokers.at(leader().id() == NodeId(2) ? 2 : 1); }
  static std::vector<Address> addressOf(const Fleet& cluster) { return {{cluster.brokers[0]->node.host(), 9092}}; }

  Fleet& addFleet(size_t nodes) {
    Fleet& added = *fleets_.emplace_back(std::make_unique<Fleet>(world, random_, marks));
    added.pluginsOf = [this](const Broker& broker) { return store_.pluginsFor(broker.node.id()); };
    while (added.brokers.size() < nodes) {
      Broker& broker = *added.brokers.emplace_back(std::make_unique<Broker>(Broker{.node = world.addNode()}));
      metadata::Configs settings = {{"node.id", std::to_string(added.brokers.size())},
                                    {"listeners", broker.node.host() + ":9092"},
                                    {"advertised.listeners", broker.node.host() + ":9092"},
                                    {"remote.log.storage.url", SimStore::kUrl},
                                    {"remote.log.manager.task.interval.ms", "200"},
                                    {"remote.log.manager.task.retry.backoff.max.ms", "1000"},
                                    {"internal.remote.log.page.objects", std::to_string(random_.between(1, 8))},
                                    {"transaction.state.log.num.partitions", "1"},
                                    {"auto.leader.rebalance.enable", "false"},
                                    {"log.cleaner.backoff.ms", "300"},
                                    {"log.cleaner.dedupe.buffer.size", "1048576"},
                                    {"log.restore.window.ms", "2000"},
                                    {"log.journal.bytes", "65536"},
                                    {"disk.reserve.bytes", "0"}};
      if (nodes > 1) settings["controllers"] = fmt::format("1@{}:9093", added.brokers[0]->node.host());
      if (added.brokers.size() > 1) settings["roles"] = "broker";
      for (const auto& [name, value] : settings) broker.input.flags.push_back({name, value, "sim"});
    }
    return added;
  }

  Co<void> create(std::string name) {
    wire::CreateTopicsRequest request;
    request.topics = {{.name = name, .numPartitions = -1, .replicationFactor = -1}};
    auto& topic = request.topics[0];
    topic.assignments = {{.partitionIndex = 0, .brokerIds = {1}}};
    topic.configs = {{"cleanup.policy", name.starts_with("__") ? "compact" : "compact,delete"},
                     {"internal.segment.bytes", "2000"},
                     {"min.cleanable.dirty.ratio", "0.01"},
                     {"compression.type", "producer"},
                     {"min.insync.replicas", "1"}};
    if (name == kTopic && !fleet().isAlone()) topic.assignments[0].brokerIds = {2, 3};
    co_await insist(*shard_, *client_, request, 7);
  }

  Co<void> set(std::string name, std::string value) {
    const auto isSet = [&] {
      const metadata::ConfigsRef configs = image().topicConfigs(kTopic);
      return configs->contains(name) && configs->at(name) == value;
    };
    while (!isSet()) {
      co_await attempted(alterTopic(*client_, kTopic, name, value));
      co_await shard_->after(20ms);
    }
  }
  Co<void> setCompaction(bool isOn) { return set("min.compaction.lag.ms", isOn ? "0" : "86400000"); }

  Co<void> expect(const char* what, std::function<bool()> holds) {
    for (int polls = 0; !holds(); ++polls) {
      if (polls * 100ms > kAnsweredWithin) violated("tiers-progress: expected {}", what);
      co_await shard_->after(100ms);
    }
  }

  Co<void> writeAndUpload() {
    const Offset end(co_await tables_->offsetAt(kTopic, -1));
    co_await tables_->write();
    co_await expect("an upload", [&] { return head().end > end; });
  }

  Co<void> expectEmptyStore(std::set<std::string> but = {}) {
    const auto holdsRecords = [own = tier::clusterPrefix(image().clusterId()),
                               but = std::move(but)](const auto& object) {
      return object.first.starts_with(own) && object.first.ends_with(".log") && !but.contains(object.first);
    };
    return expect("a store without records",
                  [=, this] { return std::ranges::none_of(store_.objects(), holdsRecords); });
  }

  Co<void> restart(Broker& broker) {
    co_await fleet().stop(broker);
    co_await fleet().settle();
  }

  // --- episodes

  Co<void> fillStore() {
    store_.faults.isFull = true;
    co_await tables_->write();
    // A leader that restarts within its epoch cannot know whether it has proposed its last upload. That upload stays
    // until the next commit.
    std::set<std::string> undecided;
    if (random_.chance(1, 2)) {
      co_await restart(leader());
      for (const auto& object : store_.objects()) {
        const auto key = tier::parseKey(object.first);
        if (key && key->attempt.sequence > head().sequence &&
            key->attempt.epoch == image().partition(id())->leaderEpoch)
          undecided.insert(object.first);
      }
    }
    co_await tables_->clear();
    co_await expectEmptyStore(std::move(undecided));
    store_.faults.isFull = false;
  }

  Co<void> dropObjects() {
    store_.faults.dropsRecords = true;
    co_await tables_->write();
    co_await shard_->after(2s);
    store_.faults.dropsRecords = false;
  }

  Co<void> misleadLeader() {
    store_.faults.strayNodes = {leader().node.id()};
    co_await tables_->write();
    if (random_.chance(1, 2)) co_await restart(leader());
    co_await tables_->write();
    store_.faults.strayNodes.clear();
  }

  // A follower that cannot read the objects keeps its records, and serves them when it leads.
  Co<void> misleadFollower() {
    std::set<uint32_t>& misled = random_.chance(1, 3) ? store_.faults.strayNodes : store_.faults.deniedNodes;
    misled = {follower().node.id()};
    const int64_t from = co_await tables_->offsetAt(kTopic, -1);
    co_await writeAndUpload();
    co_await shard_->after(2s);
    co_await restart(leader());
    co_await tables_->read(kTopic, from);
    misled.clear();
  }

  Co<void> stopUploads() {
    co_await setCompaction(false);
    co_await tables_->transact(false, 10);  // its records are uploaded, and its marker is not
    co_await shard_->after(2s);
    co_await set("local.retention.bytes", "-2");
    co_await set("remote.log.copy.disable", "true");
    co_await set("delete.retention.ms", "0");
    co_await setCompaction(true);
    for (int round = 0; round < 3; ++round) {
      co_await tables_->write();
      co_await shard_->after(2s);
    }
    co_await set("delete.retention.ms", "86400000");
    co_await tables_->compare("local compaction");
    if (random_.chance(1, 2)) {
      co_await set("remote.log.recall", "true");
      co_await expectEmptyStore();
      co_await set("remote.storage.enable", "false");
      co_await set("remote.log.recall", "false");
      co_await tables_->write();
      co_await tables_->compare("a recall");
    }
    co_await set("remote.log.copy.disable", "false");
  }

  Co<void> discardTier() {
    co_await setCompaction(false);
    co_await set("local.retention.bytes", "-2");
    co_await tables_->transact(true, 1);
    co_await writeAndUpload();
    Broker& seeded = follower();
    co_await fleet().stop(seeded);
    seeded.node.disk().wipe();
    co_await fleet().settle();
    co_await set("remote.log.delete.on.disable", "true");
    co_await set("remote.storage.enable", "false");
    co_await expectEmptyStore();
    co_await shard_->after(1s);
    const TwinTables::Values before = co_await tables_->read(kTopic);
    co_await restart(leader());
    const TwinTables::Values after = co_await tables_->read(kTopic);
    if (before != after) violated("tiers-stable: {} keys became {}", before.size(), after.size());
    co_await tables_->clear();
  }

  // Only the end of an aborted transaction is lost, so the twins stay equal.
  Co<void> electUncleanly() {
    co_await setCompaction(false);
    Broker& lost = leader();
    Broker& behind = follower();
    co_await fleet().stop(behind);
    co_await tables_->transact(false, random_.between(8, 15));
    co_await shard_->after(2s);
    const int64_t lostEnd = co_await tables_->offsetAt(kTopic, -1);
    co_await fleet().stop(lost);
    fleet().start(behind);
    wire::ElectLeadersRequest request{.electionType = 1, .timeoutMs = 5000};
    request.topicPartitions.emplace().push_back({.topic = kTopic, .partitions = {0}});
    for (int tries = 0; image().partition(id())->leader != behind.id(); ++tries) {
      if (tries > 120) violated("tiers-progress: expected an unclean election");
      co_await shard_->after(1s);
      co_await insist(*shard_, *client_, request, 2);
    }
    const int64_t gap = lostEnd - co_await tables_->offsetAt(kTopic, -1);
    if (gap > 1 && random_.chance(2, 3)) co_await tables_->transact(false, gap - 1);  // ends where the lost one did
    for (int count = 0; count < 3; ++count) co_await tables_->transact(random_.chance(1, 2), 1);
    co_await fleet().settle();
    co_await writeAndUpload();
    co_await setCompaction(true);
    co_await expect("a compaction", [&] { return head().compactedEnd == head().end; });
  }

  Co<void> startClone() {
    Fleet& clone = addFleet(1);
    Broker& original = leader();
    if (random_.chance(1, 2)) co_await fleet().stop(original);
    const auto mount = [](Broker& broker) { return broker.node.disk().mount(std::make_shared<bool>(false), 0); };
    cloneDirectory(*mount(original), *mount(*clone.brokers[0]), "/data");
    co_await fleet().settle();
    co_await shard_->after(4s);
    if (random_.chance(1, 2)) co_await writeAndUpload();
    co_await clone.ensureServing();
    co_await outlive(clone);
  }

  Co<void> startAdopter() {
    co_await shard_->after(4s);  // a restore fails if the objects change under it
    Fleet& adopter = addFleet(1);
    co_await adopter.ensureServing();
    ClusterClient client(*shard_, addressOf(adopter));
    const wire::TierRequest request{.action = std::to_underlying(tier::Action::restoreTopic),
                                    .topic = kTopic,
                                    .sourceCluster = image().clusterId(),
                                    .sourceTopic = id().topic,
                                    .adopt = true,
                                    .skipMissing = true};
    co_await insist(*shard_, client, request, 0);
    if (random_.chance(1, 2)) co_await writeAndUpload();
    co_await outlive(adopter);
  }

  Co<void> expectReport(Broker& broker) {
    ClusterClient client(*shard_, {{broker.node.host(), 9092}});
    const wire::TierRequest request{.action = std::to_underlying(tier::Action::status), .topic = kTopic};
    const auto reply = co_await insist(*shard_, client, request, 0);
    const auto& status = reply.message.partitions.at(0);
    if (status.state != "failing") violated("tiers-reported: node {} says {}", broker.node.id(), status.state);
  }

  // The other cluster deletes the topic, and then disappears.
  Co<void> outlive(Fleet& other) {
    if (random_.chance(1, 2)) {
      co_await shard_->after(10s);
      co_await expectReport(*other.brokers[0]);
      co_await expectReport(leader());
    }
    ClusterClient client(*shard_, addressOf(other));
    const wire::DeleteTopicsRequest deletion{.topicNames = {kTopic}, .timeoutMs = 20'000};
    co_await insist(*shard_, client, deletion, 5);
    co_await shard_->after(10s);
    other.takeDown(*other.brokers[0], true);
    const wire::TierRequest claim{.action = std::to_underlying(tier::Action::claim)};
    co_await insist(*shard_, *client_, claim, 0);
    co_await restart(leader());  // empties its cache
  }

  struct Episode {
    const char* name;
    size_t nodes;  // 0: any number
    Co<void> (TierEpisodes::*play)();
  };
  static constexpr Episode kEpisodes[] = {
      {"full-store", 0, &TierEpisodes::fillStore},        {"dropped-objects", 0, &TierEpisodes::dropObjects},
      {"misled-leader", 0, &TierEpisodes::misleadLeader}, {"misled-follower", 3, &TierEpisodes::misleadFollower},
      {"no-uploads", 0, &TierEpisodes::stopUploads},      {"tiering-off", 3, &TierEpisodes::discardTier},
      {"unclean", 3, &TierEpisodes::electUncleanly},      {"clone", 1, &TierEpisodes::startClone},
      {"adopter", 0, &TierEpisodes::startAdopter}};

  Co<void> live(Shard& shard, const Episode* episode) {
    ClusterClient client(shard, addressOf(fleet()));
    TwinTables tables(shard, client, random_.fork());
    shard_ = &shard;
    client_ = &client;
    tables_ = &tables;
    co_await fleet().settle();
    co_await create("__transaction_state");
    co_await create(TwinTables::kLocal);
    co_await create(kTopic);
    for (int left = 2;; --left) {
      co_await set("remote.storage.enable", "true");
      co_await set("local.retention.bytes", "0");
      co_await setCompaction(random_.chance(1, 2));
      co_await writeAndUpload();
      co_await fleet().settle();
      if (left == 0) break;
      world.tell("episode {}", episode->name);
      ++marks[episode->name];
      co_await (this->*episode->play)();
      co_await tables.compare(episode->name);
      do episode = &kEpisodes[random_.below(std::size(kEpisodes))];
      while (episode->nodes > 0 && episode->nodes != fleet().brokers.size());
    }
    co_await tables.compare("all episodes");
    co_await checkNothingHalfDone(shard, fleet());
    co_await tables.clear();
    co_await expectEmptyStore();
    if (!store_.violation.empty()) violated("{}", store_.violation);
  }

  const uint64_t seed_;
  Prng random_;
  SimStore store_;
  std::vector<std::unique_ptr<Fleet>> fleets_;  // the first has the twins
  Shard* shard_ = nullptr;
  ClusterClient* client_ = nullptr;
  TwinTables* tables_ = nullptr;
};

}  // namespace

RunResult runTierEpisodes(const RunOptions& options) {
  TierEpisodes episodes(options);
  std::string violation;
  try {
    episodes.world.run([&] { return episodes.run(); });
  } catch (...) {
    violation = describe(caughtException());
  }
  return {.violation = violation, .traceHash = episodes.world.traceHash(), .marks = episodes.marks};
}

}  // namespace mq::sim
