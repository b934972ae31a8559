#include "recoveries.h"

#include <fmt/ranges.h>

#include "answers.h"
#include "elections/elections.h"
#include "half_done.h"
#include "ledger.h"
#include "quorum/metadata_position.h"
#include "quorum/quorum_recovery.h"
#include "runtime/tasks.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"

namespace mq::sim {
namespace {

constexpr char kMetadataDirectory[] = "/data/metadata";

// Nodes 1 to 3 are brokers. They are the voters too, or node 4 is the only one.
class RecoveryRun {
 public:
  explicit RecoveryRun(const RunOptions& options)
      : random_(options.seed), world_({.seed = options.seed}), fleet_(world_, random_, result_.marks) {
    if (options.trace) world_.trace().setSink(options.trace);
    world_.watchLog([this](uint32_t, std::string_view event, std::string_view) {
      if (event == "metadata-superseded" || event == "unclean-election") ++fleet_.marks[std::string(event)];
    });
    const bool hasController = random_.chance(1, 2);
    std::vector<std::string> voters;
    for (uint32_t id = 1; id <= (hasController ? 4 : 3); ++id) {
      fleet_.brokers.push_back(std::make_unique<Broker>(Broker{.node = world_.addNode()}));
      if (id < 4) addresses_.push_back({SimNetwork::hostName(id), 9092});
      if (id == 4 || !hasController) voters.push_back(fmt::format("{}@{}:9093", id, SimNetwork::hostName(id)));
    }
    for (auto& broker : fleet_.brokers) {
      const std::map<std::string, std::string> settings = {{"node.id", std::to_string(broker->node.id())},
                                                           {"roles", !hasController      ? "broker,controller"
                                                                     : isBroker(*broker) ? "broker"
                                                                                         : "controller"},
                                                           {"listeners", broker->node.host() + ":9092"},
                                                           {"controllers", fmt::format("{}", fmt::join(voters, ","))},
                                                           {"disk.reserve.bytes", "0"},
                                                           {"log.journal.bytes", "262144"},
                                                           {"log.flush.offset.checkpoint.interval.ms", "60000"},
                                                           {"log.retention.check.interval.ms", "1000"},
                                                           {"broker.session.timeout.ms", "3000"},
                                                           {"replica.lag.time.max.ms", "3000"}};
      for (const auto& [name, value] : settings) broker->input.flags.push_back({name, value, "sim"});
    }
  }

  RunResult run() {
    SimNode& laptop = world_.addNode();
    try {
      world_.run([&] {
        laptop.start(1, [this](Shard& shard) {
          shard_ = &shard;
          ledger_ = std::make_unique<Ledger>(shard, fleet_, addresses_);
          return episodes().exclusiveJoin(ledger_->produceForever());
        });
        return laptop.ended();
      });
    } catch (...) {
      result_.violation = describe(caughtException());
    }
    result_.acknowledged = ledger_->acknowledged();
    result_.traceHash = world_.traceHash();
    return result_;
  }

 private:
  static bool isBroker(const Broker& broker) { return broker.node.id() < 4; }
  bool isVoter(const Broker& broker) const {
    return std::ranges::count(fleet_.metadata.latest().voters(), broker.id(), &metadata::Voter::id) > 0;
  }
  void note(const char* step, const Broker& broker) {
    world_.tell("operator: {} on node {}", step, broker.node.id());
    ++fleet_.marks[step];
  }

  Co<void> episodes() {
    co_await fleet_.ensureServing();
    co_await ledger_->createTopics();
    constexpr std::array kEpisodes = {&RecoveryRun::loseQuorum, &RecoveryRun::recoverTwoNodes,
                                      &RecoveryRun::restoreMetadata, &RecoveryRun::loseInSyncReplicas,
                                      &RecoveryRun::stepClock};
    for (uint64_t left = random_.between(1, 3); left > 0; --left) {
      co_await fleet_.sleepMs(1000, 3000);
      co_await (this->*kEpisodes[random_.below(kEpisodes.size())])();
      co_await bringBack();
      co_await attempted(resumeCleanup());
      co_await ledger_->check();
    }
    co_await checkNothingHalfDone(*shard_, fleet_);
  }

  // --- episodes

  Co<void> loseQuorum() {
    Broker& survivor = fleet_.anyBroker();
    if (random_.chance(2, 3)) co_await halt(survivor);
    co_await moveSingles();
    co_await haltAll();
    for (auto& broker : fleet_.brokers)
      if (broker.get() != &survivor && isBroker(*broker) && random_.chance(1, 3)) wipe(*broker);
    for (uint64_t times = random_.between(1, 2); times > 0; --times) recover(survivor);
    co_await startInAnyOrder();
  }

  // Both quorums may serve for a while, if they cannot reach each other.
  Co<void> recoverTwoNodes() {
    co_await haltAll();
    const std::vector<Broker*> order = fleet_.shuffled();
    recover(*order[0]);
    recover(*order[1]);
    const bool areApart = random_.chance(1, 2);
    if (areApart) note("rival-quorum", *order[0]);
    for (size_t i = 1; i < order.size() && areApart; ++i)
      world_.network().cut(order[0]->node.id(), order[i]->node.id());
    co_await startInAnyOrder();
    co_await fleet_.sleepMs(3000, 8000);
  }

  // The voters get a backup of their metadata, and the other nodes lose theirs. The operator rebuilds the quorum only
  // if the brokers refuse to start.
  Co<void> restoreMetadata() {
    co_await haltAll();
    std::map<NodeId, std::map<std::string, std::string>> backups;
    for (auto& broker : fleet_.brokers)
      if (isVoter(*broker)) backups[broker->id()] = readTree(*mountDiskOf(*broker), kMetadataDirectory);
    Broker& voter = *fleet_.brokers[static_cast<size_t>(backups.begin()->first.value()) - 1];
    co_await bringBack();
    co_await moveSingles();
    co_await haltAll();
    for (auto& broker : fleet_.brokers) {
      note("metadata-restored", *broker);
      const auto files = mountDiskOf(*broker);
      for (const auto& [path, content] : readTree(*files, kMetadataDirectory)) files->remove(path);
      for (const auto& [path, content] : backups[broker->id()]) files->replaceFile(path, content);
      files->syncDirectory(kMetadataDirectory);
    }
    fleet_.startAll();
    co_await world_.sleep(8s);
    if (std::ranges::all_of(fleet_.brokers, [](const auto& broker) { return broker->isServing(); })) co_return;
    note("rollback-refused", voter);
    co_await haltAll();
    recover(voter);
  }

  // The replica that fell behind first is the only one that is sure to keep its disk.
  Co<void> loseInSyncReplicas() {
    std::vector<Broker*> order = fleet_.shuffled();
    std::erase_if(order, [](const Broker* broker) { return !isBroker(*broker); });
    for (Broker* broker : order) {
      co_await halt(*broker);
      co_await fleet_.sleepMs(1500, 5000);
    }
    for (Broker* broker : order) {
      const bool isWiped = broker != order[0] && !isVoter(*broker) && random_.chance(1, 2);
      if (isWiped) wipe(*broker);
      if (isWiped || broker == order[0]) fleet_.start(*broker);
    }
    co_await fleet_.sleepMs(4000, 6000);
    co_await attempted(electUnclean());
    co_await fleet_.sleepMs(0, 2000);
  }

  // By more than retention.ms. A node may also start with a slow clock, which is corrected later.
  Co<void> stepClock() {
    Broker& broker = *fleet_.brokers[random_.below(3)];
    const Duration step = random_.chance(1, 2) ? 3h : -3h;
    note("clock-step", broker);
    broker.node.jumpWallClock(step);
    if (step < 0h && random_.chance(1, 2)) co_await halt(broker);
    fleet_.start(broker);
    co_await fleet_.sleepMs(3000, 6000);
    broker.node.jumpWallClock(-step);
    if (random_.chance(1, 2)) co_await halt(broker);
  }

  // --- steps

  Co<void> halt(Broker& broker) {
    if (random_.chance(1, 3)) co_await fleet_.stop(broker);
    fleet_.takeDown(broker, random_.chance(1, 2));
  }

  Co<void> haltAll() {
    for (Broker* broker : fleet_.shuffled()) co_await halt(*broker);
    co_await world_.sleep(1s);  // the last acknowledgements arrive
  }

  Co<void> startInAnyOrder() {
    for (Broker* broker : fleet_.shuffled()) {
      fleet_.start(*broker);
      co_await fleet_.sleepMs(0, 2500);
    }
  }

  void wipe(Broker& broker) {
    note("disk-lost", broker);
    ledger_->writeOff(broker);
    broker.node.disk().wipe();
  }

  // What `mq cluster recover` does.
  void recover(Broker& broker) {
    note("recover", broker);
    const auto files = mountDiskOf(broker);
    const auto log = quorum::RaftLog::load(*files, shard_->log(),
                                           {.directory = kMetadataDirectory, .node = broker.id(), .mustExist = true});
    const auto seen = quorum::readMetadataPosition(*files, shard_->log(), "/data");
    quorum::applyQuorumRecovery(*log, quorum::planQuorumRecovery(*log, seen ? seen->term : 0, random_));
  }

  // The manual's last step after a recovery.
  Co<void> resumeCleanup() {
    ClusterClient client(*shard_, addresses_);
    wire::IncrementalAlterConfigsRequest request;
    request.resources = {{.resourceType = 4, .configs = {{.name = "log.cleanup.paused", .configOperation = 1}}}};
    const auto reply = co_await client.call(std::move(request), 1, kPatience);
    if (reply.message.responses.at(0).errorCode == Error::none) ++fleet_.marks["cleanup-resumed"];
  }

  Co<void> moveSingles() {
    for (int32_t index = 0; index < Ledger::kPartitions; ++index) {
      ClusterClient client(*shard_, addresses_);
      const std::vector<int32_t> to = {static_cast<int32_t>(random_.between(1, 3))};
      wire::AlterPartitionReassignmentsRequest request;
      request.topics = {{.name = Ledger::kSingle, .partitions = {{.partitionIndex = index, .replicas = to}}}};
      co_await attempted(client.call(std::move(request), 0, 2s).ignoreResult());
      co_await fleet_.sleepMs(0, random_.chance(1, 4) ? 20 : 3000);
    }
  }

  // Runs the election after its dry run.
  Co<void> electUnclean() {
    std::vector<Address> serving;
    std::set<TopicPartition> withRecords;
    for (auto& broker : fleet_.brokers) {
      if (!broker->isServing() || elections::mayLead(fleet_.metadata.latest(), broker->id()) == elections::MayLead::no)
        continue;
      serving.push_back(addresses_[broker->node.id() - 1]);
      for (int32_t index = 0; index < Ledger::kPartitions; ++index)
        if (ledger_->holdsRecords(*broker, {Ledger::kReplicated, index}))
          withRecords.insert({Ledger::kReplicated, index});
    }
    if (serving.empty()) co_return;
    ClusterClient client(*shard_, serving);
    wire::ElectLeadersRequest request{.electionType = 101, .topicPartitions = std::nullopt};
    const auto preview = co_await client.call(request, 2, kPatience);
    for (const auto& topic : preview.message.replicaElectionResults) {
      for (const auto& row : topic.partitionResult) {
        if (row.errorMessage.value_or("").contains("an empty log") &&
            withRecords.contains({topic.topic, row.partitionId}))
          violated("best-log: {}-{}: {}", topic.topic, row.partitionId, row.errorMessage.value_or(""));
      }
    }
    request.electionType = 1;
    co_await client.call(request, 2, kPatience);
  }

  Co<void> bringBack() {
    world_.network().heal();
    for (int attempt = 0; attempt < 3; ++attempt) {
      co_await fleet_.ensureServing();
      co_await world_.sleep(3s);  // the nodes of an earlier generation exit
      co_await fleet_.ensureServing();
      co_await attempted(electUnclean());
      if (co_await fleet_.settle()) co_return;
    }
    violated("one-quorum: the nodes do not come together");
  }

  RunResult result_;
  Prng random_;
  SimWorld world_;
  Fleet fleet_;
  std::vector<Address> addresses_;  // of the brokers
  Shard* shard_ = nullptr;          // of the operator and the producer
  std::unique_ptr<Ledger> ledger_;
};

}  // namespace

RunResult runRecoveries(const RunOptions& options) { return RecoveryRun(options).run(); }

}  // namespace mq::sim
