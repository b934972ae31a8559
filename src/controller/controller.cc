#include "controller/controller.h"

#include <algorithm>
#include <deque>
#include <map>
#include <tuple>
#include <utility>

#include <kj/debug.h>

#include "base/check.h"
#include "controller/address_book.h"
#include "controller/broker_sessions.h"
#include "controller/discovery.h"
#include "controller/live_majority.h"
#include "controller/members.h"
#include "controller/planner.h"
#include "controller/publisher.h"
#include "controller/quorum.h"
#include "controller/quorum_recovery.h"
#include "controller/raft_driver.h"
#include "controller/raft_log.h"
#include "controller/safety_settings.h"
#include "controller/stale_leaders.h"
#include "controller/voter_watch.h"
#include "metadata/record.h"
#include "raft/membership.h"
#include "runtime/tasks.h"

namespace mq::controller {

using metadata::Applied;
using metadata::ImageRef;
using metadata::Record;

namespace {

constexpr Duration kWatchEvery = 100ms;
constexpr Duration kRetryEvery = 50ms;
constexpr Duration kHoldStep = 2ms;           // of a Metadata response
constexpr Duration kRatesSettleWithin = 30s;  // at a new leader, which counts from nothing
constexpr Duration kJoinEvery = 1s;
constexpr Duration kJoinWithin = 1s;
constexpr Duration kHandOverWithin = 1s;
constexpr Duration kAnswerWithin = 1s;  // before a stop
constexpr Duration kShardsWithin = 1s;  // for an image to reach every shard

template <class... Args>
kj::Exception broken(kj::Exception::Type type, fmt::format_string<Args...> format, Args&&... args) {
  return kj::Exception(type, __FILE__, __LINE__,
                       kj::heapString(fmt::format(format, std::forward<Args>(args)...).c_str()));
}

// A decision's response as an answer: what was refused as a whole is a failure.
template <class T>
Result<Answered> answerWith(int64_t offset, Result<T> result) {
  if (!result) return result.failure();
  if constexpr (std::is_void_v<T>)
    return Answered{offset, std::monostate()};
  else
    return Answered{offset, std::move(*result)};
}
template <class T>
Result<Answered> answerWith(int64_t offset, T response) {
  return Answered{offset, std::move(response)};
}

}  // namespace

class Controller::Impl final : public StateMachine, private Members::Office {
 public:
  Impl(Shard& shard, ControllerOptions options, std::vector<MetadataFeed*> feeds, Peers* peers)
      : shard_(shard),
        options_(std::move(options)),
        settings_(options_.config.settings()),
        peers_(peers),
        planner_({options_.node, options_.config, options_.producerIdBlock}),
        sessions_(options_.node, peers, std::chrono::milliseconds(settings_.brokerSessionTimeoutMs)),
        members_(shard, *this),
        voters_(options_.node, peers, std::chrono::milliseconds(settings_.quorumElectionTimeoutMs)),
        addresses_(options_.node, settings_.controllers),
        publisher_(shard, std::move(feeds)),
        committed_(metadata::emptyImage()),
        decided_(committed_),
        failed_(kj::newPromiseAndFulfiller<kj::Exception>()),
        tasks_(shard.log(), "controller") {
    loadLog(newId(shard.random()));
    tellPeers();
    if (isLogEmpty() && !peers_) bootstrap({{{self(), true}}});
    if (!isLogEmpty() && !(peers_ && isRecoveryTerm(log_->hardState().term))) begin();
    if (!peers_) checkAlone();
  }

  // --- life

  Co<void> start() {
    if (peers_) tasks_.add(watchVoters());
    while (true) {
      if (!driver_) co_await enterQuorum();
      kj::Promise<void> joining = peers_ ? kj::Promise<void>(stayMember()).eagerlyEvaluate(nullptr) : kj::READY_NOW;
      co_await catchUp();
      if (!isSuperseded()) {
        tasks_.add(kj::mv(joining));
        break;
      }
      joining = nullptr;
      co_await quarantineLog();
      while (performing_->count > 0 || leadsIn_ != 0) co_await shard_.after(kRetryEvery);
      co_await shard_.after(2 * kWatchEvery);  // a former leader's watch() ends
      driver_ = nullptr;
      committed_ = decided_ = metadata::emptyImage();
      loadLog(self().directory);
    }
    isStarted_ = true;
    checkCluster();
    if (peers_) tasks_.add(keepSettingsRecorded());
    if (peers_ && raft::generationOf(committed_->epoch()) > 0) tasks_.add(endOtherGenerations());
  }

  kj::Promise<void> publish() {
    isPublishing_ = true;
    publisher_.publish(
        {{committed_, std::make_shared<metadata::Delta>(metadata::difference(*metadata::emptyImage(), *committed_))}});
    return publisher_.published();
  }

  Co<void> stop() {
    if (!driver_ || failure_) co_return;
    if (isLeading_ && peers_) co_await handOver();
    isStopping_ = true;
    wake();
    if (performing_->count > 0) {  // who is being answered
      auto paf = kj::newPromiseAndFulfiller<void>();
      performing_->idle = kj::mv(paf.fulfiller);
      co_await paf.promise.exclusiveJoin(shard_.after(kAnswerWithin));
    }
    co_await driver_->stop();
    wake();
    if (!failure_) co_await shard_.run(Pool::sync, [log = log_] { log->close(); });
  }

  kj::Promise<kj::Exception> failed() { return kj::mv(failed_.promise); }

  Co<void> whenLeadersAreCurrent() {
    co_await kj::evalLater([] {});  // a connection that broke in this turn is noticed first
    const Instant arrived = shard_.now();
    const int64_t awaited = driver_ ? driver_->core().log().lastIndex() : 0;
    while (peers_ && !isStopping_ && staleLeaders_.arePossible(*committed_, *peers_, awaited, arrived, shard_.now()))
      co_await shard_.after(kHoldStep);
    co_await isPublishedWithin(kShardsWithin);
  }

  ControllerHealth health() const {
    ControllerHealth health{.settingsDisagree = safetyDisagreements(*committed_)};
    health.isOutOfSpace = isOutOfSpace();
    health.voterProblems = voterProblems();
    if (peers_)
      health.noQuorum =
          driver_ ? whyNoQuorum(driver_->core(), options_.node, *peers_) : "this node has not found its quorum yet";
    return health;
  }

  kj::Promise<void> refreshHealth() {
    if (!peers_) return kj::READY_NOW;
    return voters_.fetchStatus(leader());
  }

  ControllerWaits waits() const {
    if (!driver_) return {};
    const bool isStale =
        isPublishing_ && publisher_.offset() < std::max(answeredOffset_, driver_->core().commitIndex());
    return {driver_->runningJob(), isStale ? std::optional(publisher_.offset()) : std::nullopt};
  }

  void probeDisk() {
    if (driver_) driver_->probeDisk();
  }
  void setVitals(Vitals vitals) { vitals_ = std::move(vitals); }
  const Vitals& vitals() const { return vitals_; }

  void failAsReplaced(std::string_view evidence) {
    fail(broken(kj::Exception::Type::FAILED,
                "node id {} is in use by another process ({}), so this one stops. Its data directory is kept; see: mq "
                "help cluster",
                options_.node, evidence),
         "node-replaced");
  }

  // --- requests

  Co<Result<Answered>> ask(Request request, Duration limit) {
    const Instant end = shard_.now() + limit;
    Result<Answered> answer = co_await askWithoutApplying(std::move(request), limit);
    if (answer && !co_await isReached(answer->offset, end))
      co_return failure(Error::requestTimedOut, "the change is committed, but this node has not applied it yet");
    co_return answer;
  }

  Co<Result<Answered>> askWithoutApplying(Request request, Duration limit) {
    const Instant end = shard_.now() + limit;
    while (true) {
      checkOpen();
      Result<Answered> answer = isLeading_ ? co_await performBy(request, end) : co_await askLeader(request, end);
      if (answer) answeredOffset_ = answer->offset;
      // Nothing was done in these two cases. The second one means that the office is being handed over.
      if (answer.errorCode() != Error::notController && answer.errorCode() != Error::leaderNotAvailable)
        co_return answer;
      if (shard_.now() >= end || isSuperseded())
        co_return failure(Error::requestTimedOut, "no controller has answered: {}", answer.failure().message);
      co_await changed().exclusiveJoin(shard_.after(kRetryEvery));
    }
  }

  Co<Result<Answered>> askHere(Request request) {
    checkOpen();
    if (!isLeading_) co_return failure(Error::notController, "node {} is not the active controller", options_.node);
    co_return co_await perform(request);
  }

  // --- peers

  NodeStatus status() const {
    NodeStatus status;
    status.replica = self();
    if (!committed_->clusterId().isZero()) status.cluster = committed_->clusterId();
    status.isEmpty = !driver_ && log_->hardState().term == 0 && !options_.mustExist;
    if (driver_) {
      status.members = driver_->core().membership();
      status.leader = driver_->core().leader();
      status.term = driver_->core().term();
    }
    for (const config::Voter& voter : settings_.controllers)
      status.controllers.emplace_back(NodeId(voter.id), voter.address);
    status.addresses.assign(addresses_.all().begin(), addresses_.all().end());
    status.clusterVersionMax = metadata::kClusterVersionMax;
    status.settings = ownSettings();
    status.vitals = vitals_;
    status.isOutOfSpace = isOutOfSpace();
    if (leader() == options_.node) status.voterProblems = voterProblems();
    return status;
  }

  void greeted(NodeId node, const Address& address) {
    addresses_.said(node, address);
    tellPeers();
  }

  NodeStatus join(const JoinRequest& request) {
    if (peers_ && request.replica.id != options_.node && !request.address.host.empty()) {
      greeted(request.replica.id, request.address);
      members_.admit(request.replica, *peers_);
    }
    return status();
  }

  void receive(raft::Message message) {
    if (!driver_ || isStopping_) return;
    NodeId before = leader();
    driver_->receive(std::move(message));
    if (leader() != before) wake();
  }

  void peerDied() {
    if (isLeading_) tasks_.add(fenceGone());
    if (driver_ && !isStopping_ && peers_->refusedAt(leader())) driver_->leaderGone();
  }

  // If nobody has led or campaigned since our start, perhaps all were down.
  void peerReached() {
    if (driver_ && !isStopping_ && !isPublishing_ && leader() == kNoNode && driver_->core().term() == startTerm_)
      driver_->leaderGone();
  }

  NodeId leader() const { return driver_ ? driver_->core().leader() : kNoNode; }
  const ImageRef& committed() const { return committed_; }
  const Publisher& publisher() const { return publisher_; }
  Publisher& publisher() { return publisher_; }
  bool isActive() const { return isLeading_; }
  std::optional<int64_t> termAt(int64_t index) const { return driver_->core().log().termAt(index); }
  const RaftLog& log() const { return *log_; }

  // --- StateMachine

  void apply(std::span<const raft::Entry> entries) override {
    if (failure_) return;
    try {
      Updates updates;
      for (const raft::Entry& entry : entries) {
        updates.push_back(appliedOf(entry));
        if (isPublishing_) publisher_.remember(eventsOf(*committed_, updates.back(), shard_.wallNow()));
        addresses_.follow(*committed_, *updates.back().image, *updates.back().delta);
        committed_ = updates.back().image;
      }
      tellPeers();
      if (isPublishing_) publisher_.publish(std::move(updates));
      wakeReached();
    } catch (...) {
      fail(caughtException());
    }
  }

  Encode snapshot(const raft::Membership& members) override {
    return [image = committed_, members] {
      auto records = metadata::recordsOf(*image);
      std::erase_if(records,
                    [](const Record& record) { return std::holds_alternative<metadata::ClusterRecord>(record); });
      records.insert(records.begin(), clusterRecord(image->clusterId(), members));
      return metadata::encodeRecords(records);
    };
  }

  raft::Membership membersIn(Bytes snapshot) override {
    auto records = decode(snapshot, "its snapshot");
    const metadata::ClusterRecord* cluster = findCluster(records);
    if (!cluster || cluster->voters.empty())
      throw broken(kj::Exception::Type::FAILED, "the snapshot of the metadata in {} does not say who votes",
                   options_.directory);
    return membershipOf(*cluster);
  }

  void install(raft::SnapshotId id, Bytes snapshot) override {
    ImageRef before = committed_;
    committed_ = metadata::apply(metadata::emptyImage(), decode(snapshot, "its snapshot"), id.index, id.term).image;
    auto delta = std::make_shared<metadata::Delta>(metadata::difference(*before, *committed_));
    addresses_.follow(*before, *committed_, *delta);
    tellPeers();
    if (isPublishing_) publisher_.publish({{committed_, std::move(delta)}});
    wakeReached();
  }

  void leads(int64_t term) override {
    leadsIn_ = term;
    // Not from within the driver.
    tasks_.add(kj::evalLater([this, term] {
      if (leadsIn_ == term) beginLeading(term);
    }));
  }

  void follows() override {
    leadsIn_ = 0;
    isLeading_ = false;
    decided_ = committed_;
    queue_.clear();
    for (auto& [offset, waiting] : std::exchange(undecided_, {})) waiting->fulfill(false);
    wake();
  }

 private:
  struct Decided {
    raft::Position position;
    Applied applied;
  };
  using Updates = std::vector<Applied>;

  // Whole segments go once a snapshot has what is in them: so some for each snapshot.
  uint64_t segmentBytes() const {
    return std::clamp<uint64_t>(static_cast<uint64_t>(settings_.metadataSnapshotBytes) / 4, 4_KiB, 4_MiB);
  }

  raft::Replica self() const { return {options_.node, log_->directoryId()}; }
  bool isLogEmpty() const { return log_->lastIndex() == 0 && log_->snapshot().index == 0; }

  bool isSuperseded() const { return driver_ && driver_->core().isSuperseded(); }
  bool isOutOfSpace() const { return driver_ && driver_->lastSpace() != Space::plenty; }
  std::vector<std::string> voterProblems() const {
    if (!peers_ || !driver_) return {};
    return voters_.problems(driver_->core(), *committed_, shard_.now());
  }
  NodeSettings ownSettings() const { return {options_.node, safetyOf(settings_.topicDefaults)}; }

  void loadLog(Uuid newDirectoryId) {
    log_ = RaftLog::load(shard_.files(), shard_.log(),
                         {.directory = options_.directory,
                          .node = options_.node,
                          .newDirectoryId = newDirectoryId,
                          .mustExist = options_.mustExist && !peers_,
                          .segmentBytes = segmentBytes()});
  }

  // With the log out of the way, this node can never again form a quorum with the other former voters.
  Co<void> quarantineLog() {
    co_await driver_->stop();
    const std::string path = quarantineMetadata(shard_.files(), options_.directory, driver_->core().term());
    shard_.log().warning("metadata-superseded",
                         "{}. This node's metadata log was moved to {}; the node joins as an observer",
                         driver_->core().stopReason().value_or(""), path);
  }

  // A node that serves cannot exchange its image, so it ends. During the start, start() begins anew.
  Co<void> driverFailed(kj::Exception reason) {
    if (!isSuperseded()) co_return fail(kj::mv(reason));
    if (!isStarted_) co_return wake();
    try {
      co_await quarantineLog();
      fail(broken(kj::Exception::Type::FAILED, "{}: start this node again to join it", describe(reason)));
    } catch (...) {
      fail(caughtException());
    }
  }

  void checkOpen() const {
    if (failure_) throw kj::Exception(*failure_);
    if (isStopping_) throw broken(kj::Exception::Type::DISCONNECTED, "the controller is stopping");
  }

  // --- the beginning

  // The log is empty, or `mq cluster recover` has just written it.
  Co<void> enterQuorum() {
    if (!isLogEmpty()) {
      const int64_t term = log_->hardState().term;
      co_await shard_.after(kJoinEvery);  // the connections to the other nodes come up
      contact_ = co_await findRivalQuorum(*peers_, addresses_.all(), term);
      if (contact_ == kNoNode) co_return begin();
      const std::string path = quarantineMetadata(shard_.files(), options_.directory, term);
      shard_.log().warning("metadata-superseded",
                           "node {} already belongs to another rebuilt quorum. This node's metadata log was moved to "
                           "{}; the node joins as an observer",
                           contact_, path);
      loadLog(self().directory);
      co_return begin();
    }
    const FoundQuorum found = co_await findQuorum(shard_, *peers_, self(), settings_.controllers);
    if (found.isNew && options_.mustExist) {
      contact_ = co_await awaitRebuiltQuorum(shard_, *peers_, addresses_.all());
      if (contact_ == kNoNode)
        throw broken(kj::Exception::Type::FAILED,
                     "{} is missing or empty, and no active controller of this node's cluster was found. Rebuild the "
                     "quorum from another node or from a backup; see: mq help recovery",
                     options_.directory);
    } else if (found.isNew) {
      bootstrap(found.members);
    }
    begin();
  }

  Co<void> endOtherGenerations() {
    while (!isStopping_ && !failure_) {
      const JoinRequest own{self(), options_.address};
      if (isLeading_)
        co_await meetOtherGenerations(*peers_, addresses_.all(), driver_->core().membership(), own, leadsIn_);
      co_await shard_.after(kJoinEvery);
    }
  }

  // The first entry, the same at each voter of a new cluster.
  void bootstrap(const raft::Membership& members) {
    raft::Entry entry = raft::bootstrapEntry(members);
    log_->saveHardState({entry.term, kNoNode});
    if (log_->append(std::span(&entry, 1)) == Space::none)
      throw broken(kj::Exception::Type::FAILED, "no space for the metadata log in {}: free some", options_.directory);
  }

  // With an empty log it is no member yet, whatever others have told: it votes for who has the first entry, and must
  // not campaign without, or it would make another one.
  void begin() {
    RaftDriverOptions options;
    options.raft.electionTimeout = std::chrono::milliseconds(settings_.quorumElectionTimeoutMs);
    options.raft.heartbeat = options.raft.electionTimeout / 5;
    if (!isLogEmpty()) options.members = firstMembers();
    options.snapshotBytes = static_cast<uint64_t>(settings_.metadataSnapshotBytes);
    if (peers_) options.memoryDirectory = options_.directory;
    driver_ = kj::heap<RaftDriver>(
        shard_, log_, *this,
        [this](const raft::Message& message) {
          if (peers_) peers_->send(message);
        },
        std::move(options));
    startTerm_ = driver_->core().term();
    tasks_.add(driver_->failed().then(
        [this](kj::Exception&& reason) -> kj::Promise<void> { return driverFailed(kj::mv(reason)); }));
  }

  // Logs that were begun before there were quorums name their voter in the first entry's records.
  raft::Membership firstMembers() const {
    if (log_->firstIndex() != 1) return {};
    auto first = log_->read(1, 2, 1);
    if (first.front().type != raft::EntryType::records) return {};
    auto records = decode(first.front().data, "its first entry");
    const metadata::ClusterRecord* cluster = findCluster(records);
    return cluster ? membershipOf(*cluster) : raft::Membership();
  }

  void checkAlone() const {
    const raft::Membership& members = driver_->core().membership();
    if (!members.isVoter(self()))
      throw broken(kj::Exception::Type::FAILED, "node {} with metadata directory {} ({}) is not a voter of its cluster",
                   options_.node, log_->directoryId(), options_.directory);
    if (members.voterCount() > 1)
      throw broken(kj::Exception::Type::FAILED,
                   "node {} is one of {} voters of its cluster: name them all with --controllers", options_.node,
                   members.voterCount());
  }

  void checkCluster() const {
    const Uuid& cluster = committed_->clusterId();
    if (cluster.isZero())
      throw broken(kj::Exception::Type::FAILED,
                   "the metadata log in {} does not say which cluster it belongs to; see: mq help recovery",
                   options_.directory);
    if (!options_.clusterId.isZero() && cluster != options_.clusterId)
      throw broken(kj::Exception::Type::FAILED, "the metadata log in {} belongs to cluster {}, not {}",
                   options_.directory, cluster, options_.clusterId);
  }

  // Until everything that was committed when we came is applied here.
  Co<void> catchUp() {
    while (!isSuperseded()) {
      auto answer = co_await ask(DescribeQuorumRequest(), 5s);
      if (answer && lacksOwnSettings()) {
        // On a full disk the node starts all the same; keepSettingsRecorded() tries again.
        std::ignore = co_await ask(ownSettings(), 5s);
      }
      if (answer || isSuperseded()) break;
      shard_.log().warning("quorum-awaited", "node {} waits for a controller: {}", options_.node,
                           answer.failure().message);
    }
  }

  // A node without peers records nothing, unless it once had some.
  bool lacksOwnSettings() const {
    if (committed_->level(metadata::kClusterVersion) < 1) return false;
    if (!peers_ && nodesWithRecordedSettings(*committed_).empty()) return false;
    return *committed_->configs(nodeFileOf(options_.node)) != configsOf(ownSettings().safety);
  }

  Co<void> keepSettingsRecorded() {
    while (!isStopping_ && !failure_) {
      if (lacksOwnSettings()) std::ignore = co_await ask(ownSettings(), 5s);
      co_await shard_.after(kJoinEvery);
    }
  }

  // A node that has no place in the quorum, or is out of touch with its leader, makes itself known, and learns where
  // the voters are: they need not be those that it was given.
  Co<void> stayMember() {
    NodeId named = contact_;  // as leader, by another node
    while (!isStopping_) {
      const raft::Core& core = driver_->core();
      if (const NodeId witness = replacedAt(core, named, *peers_); witness != kNoNode && isStarted_)
        co_return failAsReplaced(fmt::format("node {} is connected to it", witness));
      const bool isInTouch = core.leader() == options_.node || peers_->directoryOf(core.leader()).has_value();
      if (isInTouch) named = kNoNode;
      if (!core.membership().has(self()) || !isInTouch) {
        for (NodeId node : whomToJoin(core, named, settings_.controllers)) {
          if (node == options_.node) continue;
          try {
            const NodeStatus status = co_await peers_->join(node, {self(), options_.address}, kJoinWithin);
            if (status.leader != kNoNode) named = status.leader;
            for (const auto& [id, address] : status.addresses)
              if (id == status.leader || votes(status.members, id) || votes(core.membership(), id))
                addresses_.heard(id, address);
            tellPeers();
            if (status.leader == node) break;
          } catch (...) {
            shard_.log().debug("join-unheard", "node {}: {}", node, describe(caughtException()));
          }
        }
      }
      co_await shard_.after(kJoinEvery);
    }
  }

  void tellPeers() {
    if (peers_ && !isStopping_ && addresses_.takeChanged()) peers_->setPeers(addresses_.all());
  }

  // --- leading

  void beginLeading(int64_t term) {
    decided_ = committed_;
    queue_.clear();
    isLeading_ = true;
    sessions_.begin(*committed_, shard_.now());
    if (committed_->clusterId().isZero()) {
      Uuid cluster = options_.clusterId.isZero() ? newId(shard_.random()) : options_.clusterId;
      tasks_.add(propose(planner_.bootstrap(cluster, *committed_)).ignoreResult());
      shard_.log().info("cluster-created", "new cluster {} with voters {}", cluster,
                        raft::show(driver_->core().membership()));
    }
    if (peers_)
      shard_.log().info("controller-leads", "node {} is the active controller in term {}", options_.node, term);
    tasks_.add(watch(term));
    wake();
  }

  Co<void> watch(int64_t term) {
    Instant balanceAt = shard_.now() + balanceEvery();
    while (leadsIn_ == term && !isStopping_) {
      co_await fenceGone();
      members_.dismissSilent(shard_.now() - std::chrono::milliseconds(settings_.brokerSessionTimeoutMs));
      if (sessions_.reviewLogs(*decided_, shard_.now())) reviewedAt_ = -1;
      if (isLeading_ && std::exchange(reviewedAt_, decided_->offset()) != decided_->offset()) {
        std::ignore = co_await decide([&](Now now) { return planner_.electUnclean(now); });
        std::ignore = co_await decide([&](Now now) { return planner_.forgetSettings(now); });
        // Who is drained by now, or was and leads again since nobody else could.
        if (planner_.hasDrained(*decided_)) std::ignore = co_await decide([&](Now now) { return planner_.drain(now); });
      }
      if (settings_.leaderRebalance && shard_.now() >= balanceAt) {
        balanceAt = shard_.now() + balanceEvery();
        std::ignore = co_await decide([&](Now now) {
          auto plan = planner_.balance(now, sessions_.loads());
          if (!plan.records.empty()) balanceAt = std::max(balanceAt, shard_.now() + kRatesSettleWithin);
          return plan;
        });
      }
      const Instant due = shard_.now() + kWatchEvery;
      co_await shard_.after(kWatchEvery);
      sessions_.excuse(shard_.now() - due, shard_.now());
    }
  }
  Duration balanceEvery() const { return std::chrono::seconds(settings_.leaderImbalanceCheckSeconds); }

  Co<void> fenceGone() {
    if (!isLeading_) co_return;
    const auto gone = sessions_.gone(*decided_, shard_.now());
    for (const auto& [id, why] : gone) shard_.log().warning("broker-fenced", "broker {}: {}", id, why);
    if (!gone.empty()) std::ignore = co_await decide([&](Now now) { return planner_.fence(now, gone); });
  }

  // So that nobody has to wait for an election.
  Co<void> handOver() {
    const auto best = voters_.successor(driver_->core(), shard_.now());
    if (!best || !driver_->transfer(best->id)) co_return;
    Instant end = shard_.now() + kHandOverWithin;
    while (isLeading_ && shard_.now() < end) co_await changed().exclusiveJoin(shard_.after(end - shard_.now()));
  }

  // Apart from watch(), which waits for this node's disk.
  Co<void> watchVoters() {
    while (!isStopping_ && !failure_) {
      voters_.setOwnStatus(status());
      if (driver_) co_await voters_.poll(driver_->core(), *committed_);
      if (leader() == options_.node) resignIfUnfit();
      members_.forgetReturnedVotes();
      const auto due = isLeading_ ? voters_.dueForVote(driver_->core(), *decided_, shard_.now()) : std::nullopt;
      if (due) co_await members_.returnVote(*due).exclusiveJoin(shard_.after(kLiveWithin));
      co_await shard_.after(VoterWatch::kPollEvery);
    }
  }

  void resignIfUnfit() {
    if (vitals_.pace != Pace::stalled && !isOutOfSpace()) return;
    const auto next = voters_.successor(driver_->core(), shard_.now());
    if (next && voters_.isFit(driver_->core(), *next, shard_.now()) && driver_->transfer(next->id))
      shard_.log().warning("controller-resigns", "node {} asks node {} to become the active controller: {}",
                           options_.node, next->id, isOutOfSpace() ? "its disk is full" : vitals_.cause);
  }

  RaftDriver* activeDriver() override {
    return isLeading_ && driver_->core().log().lastIndex() == decided_->offset() ? driver_.get() : nullptr;
  }
  const metadata::Image& decided() const override { return *decided_; }

  Co<Result<Answered>> changeVoter(const ChangeVoterRequest& request) {
    const Result<raft::Position> position = co_await members_.changeVoter(request);
    if (!position) co_return position.failure();
    co_await committedUpTo(position->index);
    // A leader that removes itself steps down before that is applied, and a last voter may take over even sooner.
    if (!co_await isReached(position->index, shard_.now() + kHandOverWithin) ||
        (std::ranges::count(committed_->voters(), request.id, &metadata::Voter::id) > 0) != request.isVoter)
      co_return failure(Error::requestTimedOut, "the active controller changed; the request may still take effect");
    co_return Answered{position->index, std::monostate()};
  }

  Co<Result<Answered>> describeQuorum() {
    auto read = co_await driver_->read();
    if (!read) co_return read.failure();
    // Also what the leader itself has begun: in a new cluster, its name.
    if (!co_await committedUpTo(decided_->offset()))
      co_return failure(Error::notController, "node {} is no longer the active controller", options_.node);
    co_return Answered{committed_->offset(), voters_.describe(driver_->core(), shard_.now(), shard_.wallNow())};
  }

  // A level of cluster.version comes into force only when every node has said that it supports it.
  Co<Result<Answered>> updateFeatures(UpdateFeaturesRequest request) {
    auto wish = std::ranges::find(request.features, metadata::kClusterVersion, &UpdateFeaturesRequest::Feature::name);
    std::vector<NodeSettings> nodes;
    if (peers_ && wish != request.features.end() && wish->level > decided_->level(metadata::kClusterVersion) &&
        wish->level <= metadata::kClusterVersionMax) {
      auto others = co_await settingsOfOthers(*peers_, decided_, options_.node, wish->level);
      if (!others) co_return others.failure();
      nodes = std::move(*others);
      nodes.push_back(ownSettings());
    }
    co_return co_await decide([&](Now now) { return planner_.updateFeatures(now, request, nodes); });
  }

  // An unclean election waits until the live replicas have reported their logs, or are overdue.
  Co<Result<Answered>> electLeaders(ElectLeadersRequest request) {
    auto lacksReport = [&] {
      const auto made =
          planner_.electLeaders({.image = *decided_, .random = shard_.random(), .logs = &sessions_.logs()}, request);
      return std::ranges::any_of(made.response.partitions,
                                 [](const auto& one) { return one.result.errorCode() == Error::leaderNotAvailable; });
    };
    const Instant end = shard_.now() + 2 * LogReports::kDueWithin;
    while (request.unclean && isLeading_ && !isStopping_ && shard_.now() < end && lacksReport())
      co_await shard_.after(kWatchEvery);
    co_return co_await plan(&Planner::electLeaders, request);
  }

  // --- decisions

  Co<Result<Answered>> perform(const Request& request) {
    const std::shared_ptr<Performing> performing = performing_;
    ++performing->count;
    KJ_DEFER(if (--performing->count == 0 && performing->idle) performing->idle->fulfill());
    co_return co_await std::visit([this](const auto& one) { return performOne(one); }, request);
  }

  // A leader whose disk stands still stays one until it has found a successor.
  kj::Promise<Result<Answered>> performBy(const Request& request, Instant end) {
    auto late = shard_.after(std::max<Duration>(end - shard_.now(), kRetryEvery)).then([]() -> Result<Answered> {
      return failure(Error::requestTimedOut, "the change was not committed in time; it may still take effect");
    });
    return perform(request).exclusiveJoin(kj::mv(late));
  }

  kj::Promise<Result<Answered>> performOne(const CreateTopicsRequest& r) { return plan(&Planner::createTopics, r); }
  kj::Promise<Result<Answered>> performOne(const DeleteTopicsRequest& r) { return plan(&Planner::deleteTopics, r); }
  kj::Promise<Result<Answered>> performOne(const CreatePartitionsRequest& r) {
    return plan(&Planner::createPartitions, r);
  }
  kj::Promise<Result<Answered>> performOne(const AlterConfigsRequest& r) { return plan(&Planner::alterConfigs, r); }
  kj::Promise<Result<Answered>> performOne(const UpdateFeaturesRequest& r) { return updateFeatures(r); }
  kj::Promise<Result<Answered>> performOne(const NodeSettings& r) { return plan(&Planner::recordSettings, r); }
  kj::Promise<Result<Answered>> performOne(const EnsureTopicsRequest& r) { return plan(&Planner::ensureTopics, r); }
  kj::Promise<Result<Answered>> performOne(const AllocateProducerIdsRequest&) {
    return decide([this](Now now) { return planner_.allocateProducerIds(now); });
  }
  kj::Promise<Result<Answered>> performOne(const BrokerRegistration& r) {
    if (auto ok = sessions_.open(*decided_, r, shard_.now()); !ok) return Result<Answered>(ok.failure());
    return plan(&Planner::registerBroker, r);
  }
  kj::Promise<Result<Answered>> performOne(const BrokerHeartbeat& r) {
    sessions_.renew(*decided_, r, shard_.now());
    return plan(&Planner::heartbeat, r);
  }
  kj::Promise<Result<Answered>> performOne(const AlterPartitionsRequest& r) {
    return plan(&Planner::alterPartitions, r);
  }
  kj::Promise<Result<Answered>> performOne(const WithdrawReplicasRequest& r) {
    return plan(&Planner::withdrawReplicas, r);
  }
  kj::Promise<Result<Answered>> performOne(const AlterSecurityRequest& r) { return plan(&Planner::alterSecurity, r); }
  kj::Promise<Result<Answered>> performOne(const AlterTierRequest& r) { return plan(&Planner::alterTier, r); }
  kj::Promise<Result<Answered>> performOne(const RestoreTopicRequest& r) { return plan(&Planner::restoreTopic, r); }
  kj::Promise<Result<Answered>> performOne(const ElectLeadersRequest& r) { return electLeaders(r); }
  kj::Promise<Result<Answered>> performOne(const AlterReassignmentsRequest& r) {
    return plan(&Planner::alterReassignments, r);
  }
  kj::Promise<Result<Answered>> performOne(const UnregisterBrokerRequest& r) {
    return plan(&Planner::unregisterBroker, r);
  }
  kj::Promise<Result<Answered>> performOne(const ChangeVoterRequest& r) { return changeVoter(r); }
  kj::Promise<Result<Answered>> performOne(const DescribeQuorumRequest&) { return describeQuorum(); }

  template <class Response, class Asked>
  kj::Promise<Result<Answered>> plan(Plan<Response> (Planner::*method)(Now, const Asked&) const, const Asked& request) {
    return decide([this, method, request](Now now) { return (planner_.*method)(now, request); });
  }

  template <class Decide>
  Co<Result<Answered>> decide(Decide decision) {
    // The disk was full a moment ago; it may not be any more.
    Space space = driver_->lastSpace();
    if (space != Space::plenty) space = co_await driver_->space();
    if (!isLeading_) co_return failure(Error::notController, "node {} is not the active controller", options_.node);
    auto made = decision(Now{.image = *decided_,
                             .random = shard_.random(),
                             .space = space,
                             .logs = &sessions_.logs(),
                             .paces = &sessions_.paces()});
    int64_t offset = decided_->offset();
    if (!made.records.empty()) {
      auto committing = propose(std::move(made.records));
      offset = decided_->offset();
      Result<raft::Position> done = co_await committing;
      if (!done && done.errorCode() == Error::kafkaStorageError && !isStopping_) {
        auto again = decision(Now{*committed_, shard_.random(), Space::none});  // to say so
        if (again.records.empty()) co_return answerWith(committed_->offset(), std::move(again.response));
      }
      if (auto& reason = driver_->core().stopReason()) throw broken(kj::Exception::Type::FAILED, "{}", *reason);
      if (!done) co_return done.failure();
    } else if (!co_await committedUpTo(offset)) {
      co_return failure(Error::notController, "node {} is no longer the active controller", options_.node);
    }
    co_await isPublishedWithin(kShardsWithin);
    co_return answerWith(offset, std::move(made.response));
  }

  kj::Promise<Result<raft::Position>> propose(std::vector<Record> records) override {
    int64_t before = driver_->core().log().lastIndex();
    if (before != decided_->offset())
      return Result<raft::Position>(
          failure(Error::notController, "node {} is no longer the active controller", options_.node));
    auto promise = driver_->propose(metadata::encodeRecords(records));
    if (driver_->core().log().lastIndex() > before) note(records, {before + 1, driver_->core().term()});
    return promise;
  }

  void note(const std::vector<Record>& records, raft::Position position) override {
    Applied applied = metadata::apply(decided_, records, position.index, position.term);
    decided_ = applied.image;
    queue_.push_back({position, std::move(applied)});
  }

  // False: leadership was lost before.
  kj::Promise<bool> committedUpTo(int64_t offset) {
    if (committed_->offset() >= offset) return true;
    auto paf = kj::newPromiseAndFulfiller<bool>();
    undecided_.emplace(offset, kj::mv(paf.fulfiller));
    return kj::mv(paf.promise);
  }

  Co<Result<Answered>> askLeader(const Request& request, Instant end) {
    NodeId leading = leader();
    if (!peers_ || leading == kNoNode || leading == options_.node)
      co_return failure(Error::notController, "no active controller is known");
    auto answer = co_await peers_->ask(leading, request, std::max<Duration>(end - shard_.now(), kRetryEvery));
    // A request that only reads may go to the next controller. Any other one may have taken effect.
    if (answer.errorCode() == Error::requestTimedOut && std::holds_alternative<DescribeQuorumRequest>(request))
      co_return Failure(Error::notController, answer.failure().message);
    co_return answer;
  }

  // --- the image

  std::vector<Record> decode(Bytes data, std::string_view where) const {
    auto records = metadata::decodeRecords(data);
    if (!records)
      throw broken(kj::Exception::Type::FAILED, "the metadata log in {} ({}) cannot be read: {}", options_.directory,
                   where, records.failure().message);
    return std::move(*records);
  }

  Applied appliedOf(const raft::Entry& entry) {
    if (!queue_.empty() && queue_.front().position == raft::Position{entry.index, entry.term}) {
      Applied applied = std::move(queue_.front().applied);
      queue_.pop_front();
      return applied;
    }
    std::vector<Record> records;
    switch (entry.type) {
      case raft::EntryType::noop: break;
      case raft::EntryType::records: records = decode(entry.data, fmt::format("entry {}", entry.index)); break;
      case raft::EntryType::membership: {
        auto members = raft::decodeMembership(entry.data);
        MQ_CHECK(members.has_value(), entry.index);  // the core has read it
        records.push_back(clusterRecord(committed_->clusterId(), *members));
        break;
      }
      default:
        throw broken(kj::Exception::Type::FAILED, "entry {} of the metadata log in {} has type {}: start a newer mq",
                     entry.index, options_.directory, static_cast<int>(entry.type));
    }
    return metadata::apply(committed_, records, entry.index, entry.term);
  }

  void wakeReached() {
    int64_t offset = committed_->offset();
    for (auto at = undecided_.begin(); at != undecided_.end() && at->first <= offset; at = undecided_.erase(at))
      at->second->fulfill(true);
    for (auto at = awaited_.begin(); at != awaited_.end() && at->first <= offset; at = awaited_.erase(at))
      at->second->fulfill();
  }

  // Every shard has the image of that entry. False: not by then.
  Co<bool> isReached(int64_t offset, Instant end) {
    if (failure_) throw kj::Exception(*failure_);
    if (committed_->offset() < offset) {
      auto paf = kj::newPromiseAndFulfiller<void>();
      awaited_.emplace(offset, kj::mv(paf.fulfiller));
      co_await paf.promise.exclusiveJoin(shard_.after(std::max<Duration>(end - shard_.now(), kRetryEvery)));
      if (committed_->offset() < offset) co_return false;
    }
    co_return co_await isPublishedWithin(std::max(end - shard_.now(), kShardsWithin));
  }

  kj::Promise<bool> isPublishedWithin(Duration limit) {
    return publisher_.published().then([] { return true; }).exclusiveJoin(shard_.after(limit).then([] {
      return false;
    }));
  }

  // Somebody else leads, or nobody does.
  kj::Promise<void> changed() {
    auto paf = kj::newPromiseAndFulfiller<void>();
    changed_.push_back(kj::mv(paf.fulfiller));
    return kj::mv(paf.promise);
  }
  void wake() {
    for (auto& waiting : std::exchange(changed_, {})) waiting->fulfill();
  }

  void fail(kj::Exception reason, std::string_view event = "metadata-log-failed") {
    if (failure_) return;
    shard_.log().error(event, "{}", describe(reason));
    failure_.emplace(reason);
    isLeading_ = false;
    for (auto& [offset, waiting] : std::exchange(undecided_, {})) waiting->reject(kj::Exception(reason));
    for (auto& [offset, waiting] : std::exchange(awaited_, {})) waiting->reject(kj::Exception(reason));
    wake();
    failed_.fulfiller->fulfill(kj::mv(reason));
  }

  Shard& shard_;
  ControllerOptions options_;
  const config::BrokerSettings& settings_;
  Peers* peers_;  // null: alone
  Planner planner_;
  BrokerSessions sessions_;  // leading
  Members members_;
  VoterWatch voters_;
  Vitals vitals_;
  int64_t answeredOffset_ = 0;  // in the last response of an active controller
  AddressBook addresses_;
  Publisher publisher_;
  std::shared_ptr<RaftLog> log_;
  ImageRef committed_;         // and applied
  ImageRef decided_;           // leading: with what is on its way
  std::deque<Decided> queue_;  // leading: that, by index
  int64_t startTerm_ = 0;
  NodeId contact_ = kNoNode;  // a node of the quorum that the settings may not list
  StaleLeaders staleLeaders_;
  bool isStarted_ = false, isPublishing_ = false, isStopping_ = false;
  bool isLeading_ = false;   // and has taken up its office
  int64_t leadsIn_ = 0;      // term; 0: does not lead
  int64_t reviewedAt_ = -1;  // leading: the image in which leaders were last held against the settings
  // Shared with the requests under way: a caller may drop its promise after the controller is destroyed.
  struct Performing {
    size_t count = 0;
    kj::Own<kj::PromiseFulfiller<void>> idle;  // stop() waits for them
  };
  const std::shared_ptr<Performing> performing_ = std::make_shared<Performing>();
  std::multimap<int64_t, kj::Own<kj::PromiseFulfiller<bool>>> undecided_;
  std::multimap<int64_t, kj::Own<kj::PromiseFulfiller<void>>> awaited_;
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> changed_;
  std::optional<kj::Exception> failure_;
  kj::PromiseFulfillerPair<kj::Exception> failed_;
  kj::Own<RaftDriver> driver_;  // null until the quorum is known
  Tasks tasks_;
};

Controller::Controller(Shard& shard, ControllerOptions options, std::vector<MetadataFeed*> feeds, Peers* peers)
    : hasPeers_(peers != nullptr), impl_(kj::heap<Impl>(shard, std::move(options), std::move(feeds), peers)) {}
Controller::~Controller() noexcept(false) {}

kj::Promise<void> Controller::start() { return impl_->start(); }
kj::Promise<void> Controller::publish() { return impl_->publish(); }
kj::Promise<void> Controller::stop() { return impl_->stop(); }
kj::Promise<kj::Exception> Controller::failed() { return impl_->failed(); }
kj::Promise<Result<Answered>> Controller::ask(Request request, Duration limit) {
  return impl_->ask(std::move(request), limit);
}
kj::Promise<Result<Answered>> Controller::askHere(Request request) { return impl_->askHere(std::move(request)); }
kj::Promise<void> Controller::whenLeadersAreCurrent() { return impl_->whenLeadersAreCurrent(); }
ControllerHealth Controller::health() const { return impl_->health(); }
kj::Promise<void> Controller::refreshHealth() { return impl_->refreshHealth(); }
kj::Promise<Result<Answered>> Controller::askWithoutApplying(Request request, Duration limit) {
  return impl_->askWithoutApplying(std::move(request), limit);
}
ControllerWaits Controller::waits() const { return impl_->waits(); }
void Controller::probeDisk() { impl_->probeDisk(); }
void Controller::setVitals(Vitals vitals) { impl_->setVitals(std::move(vitals)); }
const Vitals& Controller::vitals() const { return impl_->vitals(); }
void Controller::failAsReplaced(std::string_view evidence) { impl_->failAsReplaced(evidence); }
NodeStatus Controller::status() const { return impl_->status(); }
NodeStatus Controller::join(const JoinRequest& request) { return impl_->join(request); }
void Controller::greeted(NodeId node, const Address& address) { impl_->greeted(node, address); }
void Controller::receive(raft::Message message) { impl_->receive(std::move(message)); }
void Controller::peerReached() { impl_->peerReached(); }
void Controller::peerDied() { impl_->peerDied(); }
NodeId Controller::leader() const { return impl_->leader(); }
const ImageRef& Controller::image() const { return impl_->committed(); }
std::vector<Event> Controller::events() const { return impl_->publisher().events(); }
void Controller::setEventLog(EventLog* log) { impl_->publisher().setEventLog(log); }
uint64_t Controller::eventCount(std::string_view kind) const { return impl_->publisher().eventCount(kind); }
std::optional<int64_t> Controller::termAt(int64_t index) const { return impl_->termAt(index); }
bool Controller::isActive() const { return impl_->isActive(); }
const Uuid& Controller::directoryId() const { return impl_->log().directoryId(); }

}  // namespace mq::controller
