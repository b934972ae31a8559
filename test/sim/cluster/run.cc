#include "run.h"

#include <kj/debug.h>

#include <cerrno>
#include <cstdlib>
#include <memory>

#include "answers.h"
#include "disk_caps.h"
#include "disk_faults.h"
#include "disk_operator.h"
#include "fleet.h"
#include "group_members.h"
#include "half_done.h"
#include "last_epoch.h"
#include "old_age.h"
#include "operator.h"
#include "outages.h"
#include "peer_tls.h"
#include "record/batch.h"
#include "replicas.h"
#include "reused_name.h"
#include "rollback.h"
#include "runtime/tasks.h"
#include "safety_settings.h"
#include "scarcity.h"
#include "sim_world.h"
#include "storage/partition_metadata.h"
#include "table.h"
#include "tiering.h"
#include "transactions.h"
#include "twins.h"
#include "work_queue.h"
#include "workload.h"

namespace mq::sim {
namespace {

constexpr uint32_t kSizes[] = {1, 1, 1, 2, 3, 3, 3, 3, 4, 4, 5};
constexpr int32_t kPartitionsPerBroker = 500;  // of a large cluster
constexpr Duration kDrainWithin = 120s;        // requests under way, after the last fault
constexpr Duration kInSyncWithin = 120s;

// A forced kind gets the nodes that it needs; a drawn one is left out where they are too few.
uint32_t nodesFor(const FaultKinds& forced, uint32_t drawn) {
  for (const FaultKindInfo& info : kFaultKinds)
    if (forced.contains(info.kind)) drawn = std::max(drawn, info.nodesMin);
  return drawn;
}

FaultKinds kindsOf(const RunOptions& options, uint32_t nodes) {
  Prng random(options.seed ^ 0x94D049BB133111EBu);
  FaultKinds kinds;
  for (const FaultKindInfo& info : kFaultKinds) {
    const bool isDrawn = random.chance(1, info.oneIn) && nodes <= 5;
    if (nodes >= info.nodesMin && (options.kinds ? options.kinds->contains(info.kind) : isDrawn))
      kinds.insert(info.kind);
  }
  // These look for logs in the home alone.
  for (const FaultKind kind : {FaultKind::rollback, FaultKind::limits, FaultKind::skew, FaultKind::old})
    if (kinds.contains(kind)) kinds.erase(FaultKind::disks);
  return kinds;
}

// kj::joinPromises waits for all, also when one has failed: a trace would end long after its violation.
kj::Promise<void> allOrFirstFailure(std::vector<kj::Promise<void>> promises) {
  auto failed = kj::newPromiseAndFulfiller<void>();
  auto all = kj::heapArrayBuilder<kj::Promise<void>>(promises.size());
  for (auto& promise : promises) {
    all.add(promise.catch_([&to = *failed.fulfiller](kj::Exception&& why) -> kj::Promise<void> {
      to.reject(kj::mv(why));
      return kj::NEVER_DONE;
    }));
  }
  return kj::joinPromises(all.finish()).exclusiveJoin(kj::mv(failed.promise)).attach(kj::mv(failed.fulfiller));
}

class Cluster {
 public:
  explicit Cluster(const RunOptions& options)
      : random_(options.seed ^ 0x9E3779B97F4A7C15u), world_({.seed = options.seed}), fleet_(world_, random_, marks) {
    Prng shape(options.seed ^ 0xD1B54A32D192ED03u);  // of its own: a forced number of nodes changes nothing else
    uint64_t size = shape.below(std::size(kSizes));
    uint32_t count = options.nodes.value_or(nodesFor(options.kinds.value_or(FaultKinds()), kSizes[size]));
    kinds_ = kindsOf(options, count);
    for (uint32_t i = 0; i < count; ++i)
      fleet_.brokers.push_back(std::make_unique<Broker>(Broker{.node = world_.addNode()}));
    for (auto& broker : fleet_.brokers) {
      if (has(FaultKind::caps)) broker->node.options().diskSizes = {.ownSyncBytesMin = 1, .largeOperationBytes = 1};
      if (options.seed % 2 == 1) broker->node.options().diskSizes.snapshotBytes = 2_KiB;
    }
    clients_ = &world_.addNode();
    if (has(FaultKind::lines)) {  // for the whole run, so the cluster must also heal under the cap
      const auto far = fleet_.brokers[shape.below(count)]->node.id();
      const uint64_t rate = shape.between(60'000, 500'000);
      for (const auto& broker : fleet_.brokers)
        if (broker->node.id() != far) world_.network().cap(far, broker->node.id(), rate);
      ++marks["line-capped"];
    }
    if (options.trace) world_.trace().setSink(options.trace);
    world_.watchLog(
        [this](uint32_t node, std::string_view event, std::string_view text) { logged(node, event, text); });
    for (const FaultKindInfo& info : kFaultKinds)
      if (has(info.kind)) world_.tell("fault kind {}", info.name);
    fleet_.isSynced = has(FaultKind::crashAll) ? random_.chance(1, 3) : random_.chance(4, 5);
    if (has(FaultKind::disks)) fleet_.isSynced = true;
    fleet_.shardsMax = has(FaultKind::shards) ? 32 : isLarge() ? 1 : has(FaultKind::scarcity) ? 6 : 3;
    world_.network().options().delayMax = std::chrono::microseconds(random_.between(100, 3000));
    world_.network().options().resetOneIn = !isLarge() && random_.chance(1, 3) ? random_.between(300, 3000) : 0;
    config::StartInput input;
    auto set = [&](std::string name, std::string value) {
      world_.tell("setting {}={}", name, value);
      input.flags.push_back({std::move(name), std::move(value), "sim"});
    };
    auto draw = [&](std::string name, uint64_t low, uint64_t high) {
      set(std::move(name), std::to_string(random_.between(low, high)));
    };
    // Records that are only in the page cache survive a killed process, and no power cut.
    if (has(FaultKind::skew)) {
      safety_.emplace(random_.fork(), count,
                      SafetySettings::Needs{.fsync = fleet_.isSynced, .twoCopies = has(FaultKind::rollback)}, marks);
      fleet_.configure = [this](const Broker& broker, config::StartInput& own) {
        const size_t given = own.flags.size();
        safety_->configure(broker.node.id() - 1, own);
        for (size_t i = given; i < own.flags.size(); ++i)
          world_.tell("node {} setting {}={}", broker.node.id(), own.flags[i].name, own.flags[i].value);
      };
    } else {
      set("durability", fleet_.isSynced && !options.lyingDisk ? "fsync" : "page-cache");
    }
    if (random_.chance(2, 3)) draw("log.restore.window.ms", 0, 20'000);  // so that what is kept expires in the run
    if (has(FaultKind::hang)) draw("node.stall.timeout.ms", 1000, 4000);
    if (has(FaultKind::disks)) {
      disks_.emplace(fleet_);
      draw("log.dir.failure.timeout.ms", 3000, 10'000);
      draw("log.dir.refill.delay.ms", 0, 5000);
      if (!has(FaultKind::hang)) draw("node.stall.timeout.ms", 3000, 8000);
    }
    if (has(FaultKind::tls)) peerTls_.emplace(shape.fork(), fleet_);
    if (has(FaultKind::scarcity)) {
      set("socket.request.max.bytes", std::to_string(kScarceRequestBytes));
      set("queued.max.request.bytes", std::to_string(kScarceRequestBytes));
      draw("fetch.max.bytes", 1024, 100'000);
    }
    set("disk.free.min.bytes", shape.chance(2, 3) ? "200000" : "0");  // a full disk is foreseen, or met
    set("disk.free.min.percent", "50");
    set("disk.reserve.bytes", std::to_string(random_.chance(1, 2) ? 0 : random_.between(0, 1'000'000)));
    draw("log.flush.offset.checkpoint.interval.ms", 200, 60'000);
    set("log.journal.bytes", std::to_string(random_.chance(1, 10) ? 0 : uint64_t{64_KiB} << random_.below(9)));
    set("log.tail.bytes", std::to_string(random_.chance(1, 10) ? 0 : uint64_t{64_KiB} << random_.below(5)));
    draw("log.open.files.max", 16, has(FaultKind::scarcity) ? 16 : 200);
    draw("metadata.log.max.record.bytes.between.snapshots", 1000, isLarge() ? 2'000'000 : isAlone() ? 100'000 : 4000);
    draw("offsets.topic.num.partitions", 1, 4);
    set("group.share.min.record.lock.duration.ms", "1000");
    set("group.min.session.timeout.ms", "1000");
    set("group.consumer.min.session.timeout.ms", "1000");
    set("group.consumer.session.timeout.ms", "4000");
    set("group.consumer.min.heartbeat.interval.ms", "100");
    set("group.consumer.heartbeat.interval.ms", "1000");
    set("group.initial.rebalance.delay.ms", std::to_string(random_.chance(1, 2) ? 0 : random_.between(1, 2000)));
    draw("transaction.state.log.num.partitions", 1, 3);
    set("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500");
    draw("log.scrub.bytes.per.second", 0, 1'000'000);
    draw("log.cleaner.backoff.ms", 100, has(FaultKind::expiry) ? 500 : 5000);
    set("log.cleaner.dedupe.buffer.size", "1048576");
    set("log.cleaner.min.cleanable.ratio", random_.chance(1, 2) ? "0.01" : "0.5");
    if (random_.chance(1, 2)) draw("log.roll.ms", 500, 8000);  // so that the coordinators' logs are compacted, too
    if (!isAlone()) {
      set("offsets.topic.replication.factor", std::to_string(replicas()));
      set("transaction.state.log.replication.factor", std::to_string(replicas()));
      draw("controller.quorum.election.timeout.ms", 200, 1000);
      draw("controller.quorum.fetch.timeout.ms", 200, 2000);
      draw("broker.session.timeout.ms", 1000, 4000);
      draw("broker.heartbeat.interval.ms", 100, 500);
      draw("replica.lag.time.max.ms", 1000, 5000);
      draw("replica.fetch.wait.max.ms", isLarge() ? 500 : 10, 1000);
      draw("replica.fetch.backoff.ms", 10, 1000);
      if (random_.chance(1, 2)) draw("replica.fetch.response.max.bytes", 1024, 100'000);
      if (random_.chance(1, 2)) set("auto.leader.rebalance.enable", "false");  // a new epoch hides what is stuck
      if (random_.chance(1, 2)) draw("leader.imbalance.check.interval.seconds", 1, 60);
      draw("shutdown.timeout.ms", 3000, 30'000);
      if (random_.chance(1, 2)) draw("leader.hot.bytes.per.second", 1, 10'000);
      // A wiped disk and a rolled-back one could have been the two holders of a record.
      isHarming_ = count >= 3 && (random_.chance(1, 2) || has(FaultKind::damage)) && !has(FaultKind::rollback);
    }
    if (has(FaultKind::tiered)) tiering_.emplace(fleet_, history_).configure(set);
    std::string controllers;
    const uint32_t voters = count < 3 ? 1 : count < 5 || shape.chance(1, 2) ? 3 : 5;
    for (uint32_t i = 0; i < voters; ++i)
      controllers += fmt::format("{}{}@{}:9093", i == 0 ? "" : ",", i + 1, fleet_.brokers[i]->node.host());
    for (uint32_t i = 0; i < count; ++i) {
      config::StartInput own = input;
      auto setOwn = [&](std::string name, std::string value) {
        own.flags.push_back({std::move(name), std::move(value), "sim"});
      };
      setOwn("listeners", fleet_.brokers[i]->node.host() + ":9092");
      if (!isAlone()) setOwn("advertised.listeners", fleet_.brokers[i]->node.host() + ":9092");
      if (!isAlone()) {
        setOwn("node.id", std::to_string(i + 1));
        setOwn("broker.rack", fmt::format("rack{}", i % 3));
        // A controller that came later, of which the lists of the others know nothing.
        const bool isLater = i >= voters && !isLarge() && shape.chance(1, 2);
        if (i >= voters && !isLater) setOwn("roles", "broker");
        setOwn("controllers",
               controllers + (isLater ? fmt::format(",{}@{}:9093", i + 1, fleet_.brokers[i]->node.host()) : ""));
        fleet_.brokers[i]->mayMove = i >= voters && !isLater && shape.chance(1, 2);
      }
      fleet_.brokers[i]->input = std::move(own);
    }
  }

  kj::Promise<void> run(std::optional<Duration> until) {
    if (!until) return live();
    return live().exclusiveJoin(world_.sleep(*until));
  }

  SimWorld& world() { return world_; }
  const History& history() const { return history_; }
  Marks marks;

 private:
  bool isAlone() const { return fleet_.isAlone(); }
  bool isLarge() const { return fleet_.isLarge(); }
  bool has(FaultKind kind) const { return kinds_.contains(kind); }
  size_t replicas() const { return std::min<size_t>(fleet_.brokers.size(), 3); }

  // What only the nodes themselves can tell of.
  void logged(uint32_t node, std::string_view event, std::string_view text) {
    for (const char* mark : {"truncated", "broker-fenced", "log-begins-anew", "unclean-election", "incarnation-fenced",
                             "batch-mended", "replica-refilled", "replica-withdrawn", "read-stalled",
                             "directory-offline", "compacted", "journal-replayed", "journal-suspended"})
      if (event == mark) ++marks[mark];
    if (event == "controller-leads" && ++leaderships_ > 1) ++marks["controller-change"];
    if (event == "leader-cut-off" && node <= fleet_.brokers.size()) fleet_.brokers[node - 1]->toggleCutOff();
    if (event == "raft-snapshot") ++marks["snapshot-installed"];
    // A disk that returns cannot be told from an older copy, and deleted records cannot be compared.
    if (disks_ && event == "directory-altered") noteAltered(NodeId(static_cast<int32_t>(node)));
    const auto isAltered = [&] { return altered_.contains(std::string(text.substr(0, text.find(':')))); };
    const bool explains = event == "offsets-deleted" && isAltered();
    // Nor can the other replicas tell whether that disk has lost records that lie above their high watermarks.
    const bool isUnknown = event == "committed-records-lost" && text.contains("possibly committed") && isAltered();
    // Nothing tells an empty home whether its other disks missed an unclean election.
    const bool isExplained = std::exchange(explainsNextLine_, explains) || isUnknown || wipedHomes_.contains(node);
    if (event == "committed-records-lost" && lost_.empty() && !isExplained && !text.starts_with(kLooseTopic))
      lost_ = text;
  }

  void noteAltered(NodeId node) {
    if (fleet_.metadata.isEmpty()) return;
    for (const auto& [name, topic] : fleet_.metadata.latest().topics())
      for (int32_t index = 0; index < topic->partitionCount(); ++index)
        if (std::ranges::count(topic->partition(index)->replicas, node) > 0)
          altered_.insert(fmt::format("{}-{}", name, index));
  }

  // --- the faults

  // Under page-cache a partition whose replicas were all killed waits for all of them. Only crash-all runs go there.
  bool mayKillAll() const { return isAlone() || fleet_.isSynced || has(FaultKind::crashAll); }

  Co<void> down(Broker& broker, bool power) {
    if (!mayKillAll()) {
      const InSyncState state = co_await lookAtReplicas(*workload_);
      if (!state.problem.empty()) co_return;
    }
    fleet_.takeDown(broker, power);
    co_await world_.sleep(fleet_.downTime());
    fleet_.start(broker);
    // Perhaps again before it is up.
    if (random_.chance(1, 4)) {
      co_await world_.sleep(Duration(std::chrono::microseconds(random_.between(0, 100'000))));
      if (broker.node.running()) power ? broker.node.crash() : broker.node.kill();
      ++marks["down-while-starting"];
    }
  }

  Co<void> strike(Broker& broker) {
    auto hold = Duration(std::chrono::milliseconds(random_.between(10, 4000)));
    switch (random_.below(9)) {
      case 0:
      case 1:
      case 2: co_await down(broker, fleet_.isSynced); break;
      case 3: co_await down(broker, false); break;
      case 4:
        co_await fleet_.stop(broker);
        fleet_.start(broker);
        break;
      case 5: {
        ++marks["cut"];
        world_.network().cut(broker.node.id(), clients_->id());
        co_await world_.sleep(hold);
        world_.network().heal();
        break;
      }
      case 6: {
        ++marks["slow-disk"];
        const NodeOptions usual = broker.node.options();
        broker.node.options().sync = {50ms, 800ms};
        if (random_.chance(1, 2)) {
          broker.node.options().read = {1s, 8s};
          broker.node.disk().dropCache();
        }
        co_await world_.sleep(hold);
        broker.node.options() = usual;
        break;
      }
      case 7: {
        ++marks["full-disk"];
        broker.node.disk().setCapacity(broker.node.disk().used() + random_.between(0, 100'000));
        co_await world_.sleep(hold);
        if (random_.chance(1, 2)) co_await down(broker, fleet_.isSynced);
        broker.node.disk().setCapacity(UINT64_MAX);
        break;
      }
      case 8: {
        if (!isAlone() && !fleet_.isSynced) break;  // it would have to be taken down, whoever is in sync
        ++marks["io-error"];
        const uint64_t offline = marks["directory-offline"];
        uint64_t left = random_.between(1, 30);
        static constexpr std::pair<DiskOperation, const char*> kFailures[] = {{DiskOperation::sync, "sync-failed"},
                                                                              {DiskOperation::write, "write-failed"},
                                                                              {DiskOperation::read, "read-failed"}};
        const auto failing = kFailures[random_.below(std::size(kFailures))];
        const bool goesOn = failing.first == DiskOperation::read && broker.isServing();  // a start needs all its reads
        broker.node.disk().setFault([this, left, failing](DiskOperation operation, const std::string&) mutable {
          if (operation != failing.first || left == 0 || --left > 0) return 0;
          ++marks[failing.second];
          return EIO;
        });
        co_await world_.sleep(hold);
        broker.node.disk().setFault(nullptr);
        if (goesOn && marks["directory-offline"] == offline) break;  // as it is when the read was part of an append
        // What a disk may have lost is known only after a new start.
        if (random_.chance(1, 2)) {  // which may find the page cache as it was left
          co_await down(broker, false);
          co_await world_.sleep(hold);
        }
        co_await down(broker, fleet_.isSynced);
        break;
      }
    }
    if (random_.chance(1, 5)) {
      ++marks["clock-jump"];
      // Less than what message.timestamp.after.max.ms allows the clients to be ahead.
      Duration offset = std::chrono::seconds(random_.between(0, 6000)) - 3000s;
      broker.node.jumpWallClock(offset - broker.clockOffset);
      broker.clockOffset = offset;
    }
  }

  // What only several nodes can suffer.
  Co<void> strikeCluster() {
    Broker& broker = fleet_.anyBroker();
    Broker* other = &fleet_.anyBroker();
    while (other == &broker) other = &fleet_.anyBroker();
    SimNetwork& network = world_.network();
    const auto a = broker.node.id(), b = other->node.id();
    switch (random_.below(9)) {
      case 8:  // the one goes just as the other comes back, behind
        if (!mayKillAll()) co_return;
        co_await down(broker, fleet_.isSynced);
        co_await down(*other, fleet_.isSynced);
        co_return;
      case 0:
        if (mayKillAll()) co_await downTogether();
        co_return;
      case 1:
      case 7: co_await harm(broker); co_return;
      case 2:
        ++marks["peer-cut"];
        network.cut(a, b);
        break;
      case 3:
        ++marks["one-way-cut"];
        network.cutOneWay(a, b);
        break;
      case 4:  // clients still reach it
        ++marks["isolated"];
        for (auto& peer : fleet_.brokers)
          if (peer.get() != &broker) network.cut(a, peer->node.id());
        break;
      case 5:
        ++marks["slow-link"];
        network.slow(a, b, std::chrono::milliseconds(random_.between(5, 400)));
        break;
      case 6:
        ++marks["reset"];
        network.reset(a, b);
        co_return;
    }
    co_await world_.sleep(Duration(std::chrono::milliseconds(random_.between(10, 8000))));
    network.slow(a, b, 0ms);
    if (random_.chance(2, 3)) network.heal();  // else it lasts into what comes next
  }

  // Several at once, or all.
  Co<void> downTogether() {
    ++marks["down-together"];
    const bool all = random_.chance(1, 2), power = fleet_.isSynced && random_.chance(3, 4);
    std::vector<Broker*> struck;
    for (auto& broker : fleet_.brokers)
      if (all || random_.chance(1, 2)) struck.push_back(broker.get());
    for (Broker* broker : struck) fleet_.takeDown(*broker, power);
    for (Broker* broker : struck) {
      co_await world_.sleep(fleet_.downTime());
      fleet_.start(*broker);
    }
  }

  // Once in a run: a wiped voter has no vote any more, and of the others as many as before have to agree. Only while
  // all others have all, and nothing else happens until it has all again.
  Co<void> harm(Broker& broker) {
    // Somebody may wait for all replicas here, so nothing else may keep them away.
    const uint64_t resets = std::exchange(world_.network().options().resetOneIn, 0);
    KJ_DEFER(world_.network().options().resetOneIn = resets);
    if (!isHarming_) co_return;
    world_.network().heal();
    if (disks_) co_await disks_->heal();
    co_await fleet_.ensureServing();
    const Instant limit = world_.now() + 30s;
    InSyncState state = co_await lookAtReplicas(*workload_);
    while (!state.problem.empty() && world_.now() < limit) {
      co_await world_.sleep(200ms);
      state = co_await lookAtReplicas(*workload_);
    }
    if (!state.problem.empty() || state.replicasMin < 2) co_return;
    isHarming_ = false;
    const uint64_t kind = random_.below(disks_ && !has(FaultKind::damage) ? 12 : 3);
    if (kind >= 3) {
      co_await disks_->destroyOne(broker);
    } else if (kind == 0) {
      fleet_.takeDown(broker, false);
      broker.node.disk().wipe();
      if (disks_) wipedHomes_.insert(broker.node.id());
    } else if (co_await fleet_.stop(broker)) {  // else damage cannot be told from a torn write
      damageSegment(broker, kind == 1);
    }
    co_await world_.sleep(fleet_.downTime());
    co_await fleet_.ensureServing();
    // A replica that has fallen behind the local log must read every page of the manifest without damage.
    if (tiering_) tiering_->endDamagedReads();
    kj::Promise<void> inSync = awaitInSync(*workload_, kInSyncWithin);
    if (has(FaultKind::caps)) inSync = inSync.exclusiveJoin(liftCapsAfterProgress(fleet_, broker));
    co_await inSync;
    if (kind == 0) ++marks["wiped-refilled"];
  }

  // Logs without a record have nothing but their start to tell where they are.
  Co<void> strikeEmptyLogs() {
    ++marks["emptied"];
    world_.network().heal();
    fleet_.startAll();
    workload_->isQuiet = workload_->isExpiring = true;
    co_await world_.sleep(4s);
    co_await harm(fleet_.anyBroker());
    co_await downTogether();
    workload_->isQuiet = random_.chance(1, 2);
  }

  void damageSegment(Broker& broker, bool isLost) {
    SimDisk& disk = broker.node.disk();
    auto files = disk.mount(std::make_shared<bool>(false), 0);
    std::vector<std::string> segments;
    for (const std::string& topic :
         random_.chance(1, 3) ? std::vector{std::string(kTableTopic)} : history_.livingTopics()) {
      for (const std::string& root : broker.directories()) {
        const std::string directory = fmt::format("{}/{}-0", root, topic);
        if (!files->exists(directory)) continue;
        for (const DirectoryEntry& entry : files->list(directory))
          if (entry.name.ends_with(".log") && entry.size > 0) segments.push_back(directory + "/" + entry.name);
      }
    }
    if (segments.empty()) return;
    const std::string path = segments[random_.below(segments.size())];
    world_.tell("{} {}", path, isLost ? "is lost" : "gets a flipped bit");
    ++marks[isLost ? "segment-lost" : "bit-flipped"];
    if (isLost) return files->remove(path);
    const std::string bytes = files->readFile(path, 1_GiB);
    const size_t somewhere = random_.below(bytes.size());
    size_t batch = 0;
    for (size_t at = 0; at <= somewhere; at += record::nextBatch(asBytes(bytes).subspan(at)).sizeBytes) batch = at;
    // A base offset that moves within a gap of compaction cannot be detected.
    const bool hasGaps = files->exists(path.substr(0, path.rfind('/')) + "/compacted");
    disk.flipBit(path, std::max(somewhere, batch + (hasGaps ? 8 : 0)), static_cast<unsigned>(random_.below(8)));
  }

  // --- the whole

  Co<void> strikeAtRandom() {
    if (random_.chance(1, 2)) fleet_.anyBroker().node.disk().dropCache();
    if (!isAlone()) {
      // Who was struck while it started, or gave up.
      for (auto& broker : fleet_.brokers)
        if (random_.chance(3, 4)) fleet_.start(*broker);
      if (random_.chance(1, 2)) co_return co_await strikeCluster();
    }
    co_await strike(fleet_.anyBroker());
  }

  // Random faults, and between them those of the run's kinds, which take the place of some.
  std::vector<std::function<Co<void>()>> drawFaults() {
    std::vector<std::function<Co<void>()>> faults(random_.between(1, kinds_.empty() ? 8
                                                                     : disks_       ? 2
                                                                                    : 5),
                                                  [this] { return strikeAtRandom(); });
    auto insert = [&](size_t earliest, std::function<Co<void>()> fault) {
      const size_t at = random_.between(earliest, faults.size());
      faults.insert(faults.begin() + static_cast<ptrdiff_t>(at), std::move(fault));
      return at;
    };
    if (has(FaultKind::skew)) insert(0, [this] { return loseStrandedLeaders(fleet_); });
    if (has(FaultKind::crashAll)) insert(0, [this] { return crashAll(fleet_); });
    if (has(FaultKind::expiry) && !isAlone()) insert(0, [this] { return stayAway(fleet_); });
    if (has(FaultKind::hang)) insert(0, [this] { return hangOnePart(fleet_); });
    if (has(FaultKind::scarcity)) insert(0, [this] { return exhaustDescriptors(fleet_); });
    for (int count = disks_ ? 4 : 0; count > 0; --count) insert(0, [this] { return disks_->strike(*workload_); });
    if (has(FaultKind::damage) || (disks_ && isHarming_)) insert(0, [this] { return harm(fleet_.anyBroker()); });
    for (int count = tiering_ ? 2 : 0; count > 0; --count) insert(0, [this] { return tiering_->strike(); });
    if (has(FaultKind::rollback)) {
      const size_t copiedAt = insert(0, [this] { return rollback_.takeCopy(); });
      insert(copiedAt + 1, [this] { return rollback_.restore(); });
    }
    return faults;
  }

  Co<void> faults() {
    const auto drawn = drawFaults();
    for (size_t i = 0; i < drawn.size(); ++i) {
      co_await fleet_.sleepMs(100, disks_ ? 1500 : 4000);
      // Most kinds need records to lose, so their producers fall silent later.
      if (!isAlone() && drawn.size() - i <= (kinds_.empty() ? 2 : 1) && random_.chance(1, 3)) {
        ++marks["quiet"];
        workload_->isQuiet = true;
      }
      co_await drawn[i]();
    }
    if (isHarming_ && fleet_.isSynced && random_.chance(1, 2)) co_await strikeEmptyLogs();
    co_await fleet_.sleepMs(0, 2000);
  }

  Co<void> live() {
    fleet_.startAll();
    co_await fleet_.ensureServing();

    auto paf = kj::newPromiseAndFulfiller<void>();
    clients_->start(1, [this, &paf](Shard& shard) -> kj::Promise<void> { return clients(shard, *paf.fulfiller); });
    auto clientsEnded = (tiering_ ? clients_->ended().exclusiveJoin(tiering_->watch()) : clients_->ended()).fork();
    auto ready = paf.promise.fork();
    co_await ready.addBranch().exclusiveJoin(clientsEnded.addBranch());

    // A violation that a client meets ends the run at once.
    kj::Promise<void> troubles = faults();
    if (has(FaultKind::caps)) troubles = troubles.exclusiveJoin(changeDiskCaps(fleet_));
    co_await troubles.exclusiveJoin(clientsEnded.addBranch());

    world_.tell("all is healed");
    world_.network().heal();
    world_.network().options().resetOneIn = 0;
    for (auto& broker : fleet_.brokers) {
      broker->node.disk().setFault(nullptr);
      broker->node.disk().setCapacity(UINT64_MAX);
    }
    if (tiering_) tiering_->heal();
    if (disks_) co_await disks_->heal();
    workload_->stopping = true;
    co_await fleet_.ensureServing();
    co_await clientsEnded.addBranch().exclusiveJoin(watch());
    if (disks_) co_await disks_->checkAtRest();
    for (auto& broker : fleet_.brokers) {
      marks["cold-pages"] += broker->node.disk().pagesRead();
      KJ_REQUIRE(broker->node.disk().changesAfterCrash() == 0, "a process changed the disk after it had died",
                 broker->node.disk().changesAfterCrash());
    }
    // A disk that returns may have an old copy, and an empty home does not know which of two copies a move has left.
    const bool mayHaveOldCopy =
        disks_ && marks["directory-offline"] + marks["disk-rolled-back"] + marks["wiped-refilled"] > 0;
    if (marks["replica-refilled"] == 0 && !mayHaveOldCopy) checkNothingSetAside();
    KJ_REQUIRE(fleet_.metadata.violation.empty(), fleet_.metadata.violation.c_str());
    // The clients have found every record by now, so this is about the report, not about a loss.
    KJ_REQUIRE(lost_.empty(), "no-false-alarm: a node reported a loss that no client saw", lost_.c_str());
    if (workload_.get() != nullptr) {
      marks["retries"] += workload_->retries;
      marks["topics-deleted"] += workload_->deletedTopics;
      marks["sent-to-rack"] += workload_->referrals;
      marks["batch-overtook"] += workload_->overtakings;
      marks["sequence-wrapped"] += workload_->wrappedSequences;
      marks["epoch-exhausted"] += workload_->changedProducerIds;
      marks["tombstone-expired"] += workload_->expiredTombstones;
      marks["marker-expired"] += workload_->expiredMarkers;
      marks["trims"] += workload_->trims;
      marks["below-min-in-sync"] += workload_->belowMinInSync;
    }
  }

  // A log that was deleted or moved away goes, also when its node was down then, unless it is damaged or may be the
  // last copy. A directory whose making was cut short does not say whose it is.
  void checkNothingSetAside() {
    for (auto& broker : fleet_.brokers) {
      auto files = broker->node.disk().mount(std::make_shared<bool>(false), 0);
      for (const std::string& root : broker->directories()) {
        if (!files->exists(root + "/quarantine")) continue;
        for (const DirectoryEntry& entry : files->list(root + "/quarantine")) {
          if (entry.name.starts_with(kLooseTopic)) continue;  // these lose committed records, which are then kept aside
          if (fleet_.metadata.mayHaveHadLastCopy(broker->id(), entry.name.substr(0, entry.name.find('.')))) continue;
          const std::string metadata = root + "/quarantine/" + entry.name + "/partition.metadata";
          if (files->exists(metadata) && storage::decodePartitionMetadata(files->readFile(metadata, 64_KiB)))
            violated("nothing-set-aside: node {} keeps {}", broker->node.id(), entry.name);
        }
      }
    }
  }

  // Until all is answered: the nodes have to stay, and the clients have to end.
  Co<void> watch() {
    Instant limit = world_.now() + kDrainWithin + (isAlone() ? 0s : kInSyncWithin);
    for (;;) {
      co_await world_.sleep(200ms);
      co_await fleet_.ensureServing();
      if (world_.now() < limit) continue;
      InSyncState state = co_await lookAtReplicas(*workload_);
      KJ_FAIL_REQUIRE("drain: clients still wait for answers although all is healed", state.problem.c_str());
    }
  }

  Co<void> clients(Shard& shard, kj::PromiseFulfiller<void>& started) {
    std::vector<Address> addresses;
    for (auto& broker : fleet_.brokers) addresses.push_back({broker->node.host(), 9092});
    workload_ = kj::heap<Workload>(
        Workload{.shard = shard, .brokers = std::move(addresses), .history = history_, .random = random_.fork()});
    Workload& w = *workload_;
    w.coordinatorOf = [this, &w](std::string_view group) {
      const NodeId node = fleet_.metadata.coordinatorOf(group);
      return node == kNoNode ? std::string() : w.brokers.at(static_cast<size_t>(node.value()) - 1).toString();
    };
    w.partitions = static_cast<int>(random_.between(1, 4));
    w.replicas = static_cast<int16_t>(replicas());
    w.singles = !isAlone() && !isHarming_ && !has(FaultKind::rollback);  // these need a second copy of each record
    w.isNearLimits = has(FaultKind::limits);
    w.hasExpiry = has(FaultKind::expiry);
    w.isTiered = has(FaultKind::tiered);
    {
      ClusterClient admin(shard, w.brokers);
      co_await createTopic(w, admin, "first");
    }
    w.replicasMin = w.singles && fleet_.isSynced ? 1 : 3;
    if (!isAlone()) co_await createLooseTopic(w);
    if (isLarge()) co_await createWideTopics(w, kPartitionsPerBroker * static_cast<int32_t>(fleet_.brokers.size()));
    Table table(w);
    co_await table.create(has(FaultKind::old) ? int16_t{1} : w.replicas);
    if (has(FaultKind::old)) co_await ageCluster(fleet_, w, table);
    const bool hasCachedTopic = has(FaultKind::crashAll) && fleet_.isSynced;
    if (hasCachedTopic) co_await createCachedTopic(w);
    if (has(FaultKind::scarcity)) co_await createBulkTopic(w);
    std::vector<std::string> transactionalIds;
    for (uint64_t count = random_.between(w.isNearLimits || w.hasExpiry ? 1 : 0, 2); count > 0; --count)
      transactionalIds.push_back(fmt::format("transactional{}", count));
    if (w.isNearLimits) co_await startNearLastEpoch(fleet_, w, transactionalIds);
    co_await prepareGroups(w);
    if (!transactionalIds.empty()) co_await prepareTransactions(w);
    ReusedName reused(w, marks);
    std::optional<Twins> twins;
    if (tiering_) co_await twins.emplace(w, marks).create();
    std::optional<WorkQueue> queue;
    if (has(FaultKind::share)) co_await queue.emplace(w, fleet_, has(FaultKind::hang)).create();
    started.fulfill();
    std::vector<kj::Promise<void>> actors;
    if (queue) queue->startActors(actors);
    if (disks_) actors.push_back(moveReplicasUntilStopped(w, marks));
    if (tiering_) actors.push_back(twins->runUntilStopped());
    if (tiering_) actors.push_back(Tiering::reconfigureUntilStopped(w));
    if (hasCachedTopic) actors.push_back(produceLooselyUntilStopped(w, kCachedTopic));
    if (has(FaultKind::reuse)) actors.push_back(reused.runUntilStopped());
    for (int count = has(FaultKind::scarcity) ? 3 : 0; count > 0; --count)
      actors.push_back(sendLargeUntilStopped(w, marks));
    actors.push_back(table.produceUntilStopped());
    actors.push_back(table.readUntilStopped());
    // Runs with several disks last longer, so they have fewer clients.
    for (uint64_t count = disks_ ? 1 : random_.between(1, 3); count > 0; --count)
      actors.push_back(produceUntilStopped(w, true));
    for (uint64_t count = random_.between(0, disks_ ? 1 : 2); count > 0; --count)
      actors.push_back(produceUntilStopped(w, false));
    for (uint64_t count = disks_ ? 1 : random_.between(1, 2); count > 0; --count)
      actors.push_back(readUntilStopped(w, count == 1));
    actors.push_back(administerUntilStopped(w, 6));
    if (!isAlone()) {
      actors.push_back(watchReplicasUntilStopped(w, marks));
      actors.push_back(readNearbyUntilStopped(w));
      actors.push_back(produceLooselyUntilStopped(w, kLooseTopic));
      if (random_.chance(2, 3)) actors.push_back(operateUntilStopped(w, marks));
      // Where a voter may be wiped, the others must stay a majority.
      if (!isLarge() && random_.chance(1, 2)) actors.push_back(changeVotersUntilStopped(w, w.singles, marks));
    }
    groups_.mayBeDeposed(!isAlone());
    if (!disks_ || random_.chance(1, 3)) startGroups(w, actors);
    for (const std::string& id : transactionalIds) actors.push_back(transactUntilStopped(w, transactions_, id));
    if (!transactionalIds.empty()) actors.push_back(readCommittedUntilStopped(w, transactions_));
    co_await allOrFirstFailure(std::move(actors));
    if (!isAlone()) {
      world_.tell("the clients are done; waiting until all is in sync");
      co_await awaitInSync(w, kInSyncWithin);
    }
    world_.tell("the clients are done; reading everything");
    auto partitions = co_await readAll(w);
    history_.check(partitions);
    if (!isAlone()) co_await compareReplicas(w, std::move(partitions));
    co_await table.checkReplicas();
    co_await reused.check();
    if (queue) co_await queue->check();
    groups_.mayBeDeposed(false);
    co_await checkCommits(w, groups_, groupNames_);
    if (!transactions_.producers().empty()) co_await checkTransactions(w, transactions_);
    if (safety_) co_await safety_->check(w);
    if (tiering_) co_await tiering_->checkAtRest();
    if (tiering_) co_await twins->check();
    co_await checkNothingHalfDone(shard, fleet_);
    using Outcome = TransactionHistory::Outcome;
    marks["txn-committed"] += transactions_.count(Outcome::committed);
    marks["txn-aborted"] += transactions_.count(Outcome::aborted);
    marks["txn-unknown"] += transactions_.count(Outcome::unknown);
    marks["commits"] += groups_.commits();
    marks["assignments"] += groups_.assignments();
  }

  void startGroups(Workload& w, std::vector<kj::Promise<void>>& actors) {
    for (uint64_t group = random_.between(0, 2); group > 0; --group) {
      groupNames_.push_back(fmt::format("group{}", group));
      for (uint64_t member = random_.between(1, 4); member > 0; --member) {
        std::optional<std::string> instance;
        if (random_.chance(1, 4)) instance = fmt::format("instance{}", member);
        actors.push_back(memberUntilStopped(w, groups_, groupNames_.back(), std::move(instance)));
      }
    }
    for (uint64_t group = random_.between(0, 1); group > 0; --group) {
      groupNames_.push_back(fmt::format("consumers{}", group));
      for (uint64_t member = random_.between(1, 4); member > 0; --member) {
        std::optional<std::string> instance;
        if (random_.chance(1, 4)) instance = fmt::format("instance{}", member);
        actors.push_back(consumerUntilStopped(w, groups_, groupNames_.back(), std::move(instance)));
      }
    }
    for (uint64_t group = random_.between(0, 1); group > 0; --group) {  // it changes its protocol as they come and go
      groupNames_.push_back(fmt::format("mixed{}", group));
      for (uint64_t member = random_.between(2, 4); member > 0; --member) {
        std::optional<std::string> instance;
        if (random_.chance(1, 4)) instance = fmt::format("instance{}", member);
        const std::string& name = groupNames_.back();
        if (member % 2 == 0)
          actors.push_back(memberUntilStopped(w, groups_, name, std::move(instance), true));
        else
          actors.push_back(consumerUntilStopped(w, groups_, name, std::move(instance)));
      }
    }
    for (uint64_t simple = random_.between(0, 2); simple > 0; --simple) {
      groupNames_.push_back(fmt::format("simple{}", simple));
      actors.push_back(commitUntilStopped(w, groups_, groupNames_.back()));
    }
  }

  Prng random_;
  SimWorld world_;
  Fleet fleet_;
  FaultKinds kinds_;
  Rollback rollback_{fleet_};
  std::optional<SafetySettings> safety_;
  std::optional<PeerTlsSteps> peerTls_;
  std::optional<DiskFaults> disks_;
  SimNode* clients_ = nullptr;
  History history_;
  std::optional<Tiering> tiering_;
  GroupHistory groups_;
  TransactionHistory transactions_;
  std::vector<std::string> groupNames_;
  bool isHarming_ = false;    // a disk will be wiped or damaged, and was not yet
  uint64_t leaderships_ = 0;  // of the quorum
  bool explainsNextLine_ = false;
  std::set<std::string> altered_;  // partitions with a replica on a node that found its directory altered
  std::set<uint32_t> wipedHomes_;  // of nodes that kept other disks
  std::string lost_;               // what a node said that it lost
  kj::Own<Workload> workload_;
};

}  // namespace

RunResult runCluster(const RunOptions& options) {
  Cluster cluster(options);
  RunResult result;
  try {
    cluster.world().run([&] { return cluster.run(options.until); });
  } catch (...) {
    result.violation = describe(caughtException());
  }
  result.traceHash = cluster.world().traceHash();
  result.acknowledged = cluster.history().ackedRecords();
  result.marks = std::move(cluster.marks);
  result.marks["seen"] = cluster.history().seenRecords();
  return result;
}

}  // namespace mq::sim
