#include "controller/controller.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <kj/debug.h>

#include "controller/lowered_level.h"
#include "controller/request_router.h"
#include "controller/stale_leaders.h"
#include "elections/safety_settings.h"
#include "metadata/record.h"
#include "planner/planner.h"
#include "quorum/address_book.h"
#include "quorum/discovery.h"
#include "quorum/quorum.h"
#include "quorum/quorum_recovery.h"
#include "quorum/raft_driver.h"
#include "quorum/raft_log.h"
#include "quorum/voter_watch.h"
#include "raft/membership.h"
#include "runtime/tasks.h"
#include "runtime/ticks.h"

namespace mq::controller {

using metadata::Applied;
using metadata::ImageRef;
using metadata::Record;

namespace {

constexpr Duration kHoldStep = 2ms;  // of a Metadata response
constexpr Duration kJoinEvery = 1s;
constexpr Duration kJoinWithin = 1s;
constexpr Duration kAnswerWithin = 1s;  // before a stop

}  // namespace

// Opens the log, finds the quorum, keeps this node a member of it, and connects the other parts.
class Controller::Impl final : public quorum::StateMachine {
 public:
  Impl(Shard& shard, ControllerOptions options, std::vector<MetadataFeed*> feeds, Peers* peers)
      : shard_(shard),
        options_(std::move(options)),
        settings_(options_.config.settings()),
        peers_(peers),
        voters_(options_.node, peers, std::chrono::milliseconds(settings_.quorumElectionTimeoutMs)),
        addresses_(options_.node, settings_.controllers),
        local_(shard, options_, std::move(feeds)),
        active_(shard, options_, local_, voters_, peers),
        router_(shard, options_.node, local_, active_, peers),
        tasks_(shard.log(), "controller") {
    loadLog(planner::newId(shard.random()));
    tellPeers();
    if (isLogEmpty() && !peers_) bootstrap({{{self(), true}}});
    if (!isLogEmpty() && !(peers_ && quorum::isRecoveryTerm(log_->hardState().term))) begin();
    if (!peers_) checkAlone();
  }

  // --- life

  Co<void> start() {
    if (peers_) tasks_.add(watchVoters());
    while (true) {
      if (!local_.driver()) co_await enterQuorum();
      kj::Promise<void> joining = peers_ ? kj::Promise<void>(stayMember()).eagerlyEvaluate(nullptr) : kj::READY_NOW;
      co_await catchUp();
      if (!local_.isSuperseded()) {
        tasks_.add(kj::mv(joining));
        break;
      }
      joining = nullptr;
      co_await quarantineLog();
      co_await active_.whenRetired();
      local_.reset();
      loadLog(self().directory);
    }
    isStarted_ = true;
    checkCluster();
    if (peers_) tasks_.add(keepSettingsRecorded());
    if (peers_ && raft::generationOf(local_.image()->epoch()) > 0) tasks_.add(endOtherGenerations());
  }

  Co<void> stop() {
    if (!local_.driver() || local_.hasFailed()) co_return;
    if (active_.isLeading() && peers_) co_await active_.handOver();
    local_.beginStop();
    co_await active_.whenAnswered().exclusiveJoin(shard_.after(kAnswerWithin));
    co_await local_.driver()->stop();
    local_.wake();
    if (!local_.hasFailed()) co_await shard_.run(Pool::metadata, [log = log_] { log->close(); });
  }

  Co<void> whenLeadersAreCurrent() {
    co_await kj::evalLater([] {});  // a connection that broke in this turn is noticed first
    const Instant arrived = shard_.now();
    const int64_t awaited = local_.driver() ? local_.core().log().lastIndex() : 0;
    while (peers_ && !local_.isStopping() &&
           staleLeaders_.arePossible(*local_.image(), *peers_, awaited, arrived, shard_.now()))
      co_await shard_.after(kHoldStep);
    co_await local_.isPublishedWithin(kShardsWithin);
  }

  ControllerHealth health() const {
    ControllerHealth health{.settingsDisagree = elections::safetyDisagreements(*local_.image())};
    health.isOutOfSpace = isOutOfSpace();
    health.voterProblems = voterProblems();
    health.blockedMoves = active_.isLeading() ? active_.blockedMoves() : voters_.blockedMovesOf(local_.leader());
    if (peers_)
      health.noQuorum = local_.driver() ? quorum::whyNoQuorum(local_.core(), options_.node, *peers_)
                                        : "this node has not found its quorum yet";
    return health;
  }

  kj::Promise<void> refreshHealth() {
    if (!peers_) return kj::READY_NOW;
    return voters_.fetchStatus(local_.leader());
  }

  ControllerWaits waits() const {
    if (!local_.driver()) return {};
    const bool isStale = local_.isPublishing() &&
                         local_.publisher().offset() < std::max(router_.answeredOffset(), local_.core().commitIndex());
    return {local_.driver()->runningJob(), isStale ? std::optional(local_.publisher().offset()) : std::nullopt};
  }

  void probeDisk() {
    if (local_.driver()) local_.driver()->probeDisk();
  }
  void setVitals(elections::Vitals vitals) { vitals_ = std::move(vitals); }
  const elections::Vitals& vitals() const { return vitals_; }

  void failAsReplaced(std::string_view evidence) {
    fail(broken(kj::Exception::Type::FAILED,
                "node id {} is in use by another process ({}), so this one stops. Its data directory is kept; see: mq "
                "help cluster",
                options_.node, evidence),
         "node-replaced");
  }

  // --- peers

  quorum::NodeStatus status() const {
    quorum::NodeStatus status = quorum::statusOutsideQuorum(settings_, log_->directoryId(), *local_.image());
    status.isEmpty = !local_.driver() && log_->hardState().term == 0 && !options_.mustExist;
    if (local_.driver()) {
      status.members = local_.core().membership();
      status.leader = local_.core().leader();
      status.term = local_.core().term();
    }
    status.addresses.assign(addresses_.all().begin(), addresses_.all().end());
    status.vitals = {vitals_.pace, vitals_.cause, vitals_.hasSlowDisk, vitals_.shortage};
    status.isOutOfSpace = isOutOfSpace();
    if (local_.leader() == options_.node) status.voterProblems = voterProblems();
    if (active_.isLeading()) status.blockedMoves = active_.blockedMoves();
    return status;
  }

  void greeted(NodeId node, const Address& address) {
    addresses_.greeted(node, address);
    if (local_.driver()) local_.driver()->reconnected(node);
    tellPeers();
  }

  quorum::NodeStatus join(const quorum::JoinRequest& request) {
    if (peers_ && request.replica.id != options_.node && !request.address.host.empty()) {
      addresses_.said(request.replica.id, request.address);
      greeted(request.replica.id, request.address);
      active_.admit(request.replica);
    }
    return status();
  }

  void receive(raft::Message message) {
    if (!local_.driver() || local_.isStopping()) return;
    NodeId before = local_.leader();
    if (message.from.id == before) active_.followed(before);
    const bool hasEntries = std::holds_alternative<raft::Append>(message.body);
    local_.driver()->receive(std::move(message));
    if (hasEntries || local_.leader() != before) tellPeers();
    if (local_.leader() != before) local_.wake();
  }

  void peerDied() {
    if (active_.isLeading()) tasks_.add(active_.fenceGone());
    if (local_.driver() && !local_.isStopping() && peers_->refusedAt(local_.leader())) local_.driver()->leaderGone();
  }

  // If nobody has led or campaigned since our start, perhaps all were down.
  void peerReached() {
    if (local_.driver() && !local_.isStopping() && !local_.isPublishing() && local_.leader() == kNoNode &&
        local_.core().term() == startTerm_)
      local_.driver()->leaderGone();
  }

  std::optional<int64_t> termAt(int64_t index) const { return local_.core().log().termAt(index); }
  LocalReplica& local() { return local_; }
  const LocalReplica& local() const { return local_; }
  RequestRouter& router() { return router_; }
  bool isActive() const { return active_.isLeading(); }
  Co<Result<Answered>> askHere(Request request, SignedTicket ticket) {
    co_return co_await active_.perform(request, ticket);
  }
  const quorum::RaftLog& log() const { return *log_; }

  // --- StateMachine

  void apply(std::span<const raft::Entry> entries) override {
    if (local_.hasFailed()) return;
    try {
      tellPeers();
      std::vector<Applied> updates;
      for (const raft::Entry& entry : entries) {
        router_.applying(entry);
        std::optional<Applied> decided = active_.takeDecided(entry);
        const std::vector<metadata::Record> records = local_.recordsOf(entry);
        updates.push_back(decided ? std::move(*decided)
                                  : metadata::apply(local_.image(), records, entry.index, entry.term));
        if (local_.isPublishing())
          local_.publisher().remember(
              planner::eventsOf(*local_.image(), updates.back(), planner::authorOf(records), shard_.wallNow()));
        addresses_.follow(*local_.image(), *updates.back().image, *updates.back().delta);
        if (updates.back().delta->features &&
            updates.back().image->level(metadata::kClusterVersion) < local_.image()->level(metadata::kClusterVersion))
          loweredAt_ = entry.index;
        local_.setImage(updates.back().image);
      }
      tellPeers();
      local_.announce(std::move(updates));
      active_.wakeCommitted();
    } catch (...) {
      fail(caughtException());
    }
  }

  Encode snapshot(const raft::Membership& members) override {
    return [image = local_.image(), members] {
      auto records = metadata::recordsOf(*image);
      std::erase_if(records,
                    [](const Record& record) { return std::holds_alternative<metadata::ClusterRecord>(record); });
      records.insert(records.begin(), quorum::clusterRecord(image->clusterId(), members));
      return metadata::encodeRecords(records);
    };
  }

  // The release of a lower level cannot read the earlier entries.
  int64_t snapshotWantedAt() const override { return loweredAt_; }

  raft::Membership membersIn(Bytes snapshot) override {
    auto records = local_.decode(snapshot, "its snapshot");
    const metadata::ClusterRecord* cluster = quorum::findCluster(records);
    if (!cluster || cluster->voters.empty())
      throw broken(kj::Exception::Type::FAILED, "the snapshot of the metadata in {} does not say who votes",
                   options_.directory);
    return quorum::membershipOf(*cluster);
  }

  void install(raft::SnapshotId id, Bytes snapshot) override {
    ImageRef before = local_.image();
    router_.skippedEntries();
    tellPeers();
    local_.setImage(
        metadata::apply(metadata::emptyImage(), local_.decode(snapshot, "its snapshot"), id.index, id.term).image);
    auto delta = std::make_shared<metadata::Delta>(metadata::difference(*before, *local_.image()));
    addresses_.follow(*before, *local_.image(), *delta);
    tellPeers();
    local_.announce({{local_.image(), std::move(delta)}});
  }

  void leads(int64_t term) override { active_.leads(term); }
  void follows() override { active_.follows(); }

 private:
  // Whole segments go once a snapshot has what is in them: so some for each snapshot.
  uint64_t segmentBytes() const {
    return std::clamp<uint64_t>(static_cast<uint64_t>(settings_.metadataSnapshotBytes) / 4, 4_KiB, 4_MiB);
  }

  raft::Replica self() const { return {options_.node, log_->directoryId()}; }
  bool isLogEmpty() const { return log_->lastIndex() == 0 && log_->snapshot().index == 0; }

  bool isOutOfSpace() const { return local_.driver() && local_.driver()->lastSpace() != planner::Space::plenty; }
  std::vector<std::string> voterProblems() const {
    if (!peers_ || !local_.driver()) return {};
    return voters_.problems(local_.core(), *local_.image(), shard_.now());
  }

  void loadLog(Uuid newDirectoryId) {
    quorum::RaftLogOptions options{.directory = options_.directory,
                                   .node = options_.node,
                                   .newDirectoryId = newDirectoryId,
                                   .mustExist = options_.mustExist && !peers_,
                                   .segmentBytes = segmentBytes()};
    // The new log has another directory id, so the votes and acknowledgements that it has lost are not its own.
    const auto isOther = [&](const auto& listed) { return NodeId(listed.id) != options_.node; };
    if (peers_ && 2 * std::ranges::count_if(settings_.controllers, isOther) > std::ssize(settings_.controllers)) {
      options.setAside = [this](const std::string& damage) {
        shard_.log().error("checkpoint-damaged",
                           "{}. The metadata log was moved to {}, and is copied from the quorum. If there is none, "
                           "see: mq help recovery",
                           damage, quorum::quarantineMetadata(shard_.files(), options_.directory, "damaged"));
      };
    }
    log_ = quorum::RaftLog::load(shard_.files(), shard_.log(), options);
    loweredAt_ = coveredLowering(*log_);  // a crash or a full disk may have kept the driver from dropping it
  }

  // With the log out of the way, this node can never again form a quorum with the other former voters.
  Co<void> quarantineLog() {
    co_await local_.driver()->stop();
    const std::string path =
        quorum::quarantineMetadata(shard_.files(), options_.directory, fmt::format("term{}", local_.core().term()));
    shard_.log().warning("metadata-superseded",
                         "{}. This node's metadata log was moved to {}; the node joins as an observer",
                         local_.core().stopReason().value_or(""), path);
  }

  // A node that serves cannot exchange its image, so it ends. During the start, start() begins anew.
  Co<void> driverFailed(kj::Exception reason) {
    if (!local_.isSuperseded()) co_return fail(kj::mv(reason));
    if (!isStarted_) co_return local_.wake();
    try {
      co_await quarantineLog();
      fail(broken(kj::Exception::Type::FAILED, "{}: start this node again to join it", describe(reason)));
    } catch (...) {
      fail(caughtException());
    }
  }

  // --- the beginning

  // The log is empty, or `mq cluster recover` has just written it.
  Co<void> enterQuorum() {
    if (!isLogEmpty()) {
      const int64_t term = log_->hardState().term;
      co_await shard_.after(kJoinEvery);  // the connections to the other nodes come up
      contact_ = co_await quorum::findRivalQuorum(*peers_, addresses_.all(), term);
      if (contact_ == kNoNode) co_return begin();
      const std::string path =
          quorum::quarantineMetadata(shard_.files(), options_.directory, fmt::format("term{}", term));
      shard_.log().warning("metadata-superseded",
                           "node {} already belongs to another rebuilt quorum. This node's metadata log was moved to "
                           "{}; the node joins as an observer",
                           contact_, path);
      loadLog(self().directory);
      co_return begin();
    }
    const quorum::FoundQuorum found = co_await quorum::findQuorum(shard_, *peers_, self(), settings_.controllers);
    if (found.isNew && options_.mustExist) {
      contact_ = co_await quorum::awaitRebuiltQuorum(shard_, *peers_, addresses_.all());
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
    while (!local_.isStopping() && !local_.hasFailed()) {
      const quorum::JoinRequest own{self(), options_.address};
      if (active_.isLeading())
        co_await quorum::meetOtherGenerations(*peers_, addresses_.all(), local_.core().membership(), own,
                                              local_.core().term());
      co_await shard_.after(kJoinEvery);
    }
  }

  // The first entry, the same at each voter of a new cluster.
  void bootstrap(const raft::Membership& members) {
    raft::Entry entry = raft::bootstrapEntry(members);
    log_->saveHardState({entry.term, kNoNode});
    if (log_->append(std::span(&entry, 1)) == planner::Space::none)
      throw broken(kj::Exception::Type::FAILED, "no space for the metadata log in {}: free some", options_.directory);
  }

  // With an empty log it is no member yet, whatever others have told: it votes for who has the first entry, and must
  // not campaign without, or it would make another one.
  void begin() {
    quorum::RaftDriverOptions options;
    options.raft.electionTimeout = std::chrono::milliseconds(settings_.quorumElectionTimeoutMs);
    options.raft.leaderTimeout = std::chrono::milliseconds(settings_.quorumFetchTimeoutMs);
    options.raft.heartbeat = options.raft.electionTimeout / 5;
    if (!isLogEmpty()) options.members = firstMembers();
    options.snapshotBytes = static_cast<uint64_t>(settings_.metadataSnapshotBytes);
    if (peers_) options.memoryDirectory = options_.directory;
    if (peers_) options.stillReceiving = [this] { return peers_->stillReceiving(); };
    local_.attach(kj::heap<quorum::RaftDriver>(
        shard_, log_, *this,
        [this](const raft::Message& message) {
          if (peers_) peers_->send(message);
        },
        std::move(options)));
    tellPeers();
    startTerm_ = local_.core().term();
    tasks_.add(local_.driver()->failed().then(
        [this](kj::Exception&& reason) -> kj::Promise<void> { return driverFailed(kj::mv(reason)); }));
  }

  // Logs that were begun before there were quorums name their voter in the first entry's records.
  raft::Membership firstMembers() const {
    if (log_->firstIndex() != 1) return {};
    auto first = log_->read(1, 2, 1);
    if (first.front().type != raft::EntryType::records) return {};
    auto records = local_.decode(first.front().data, "its first entry");
    const metadata::ClusterRecord* cluster = quorum::findCluster(records);
    return cluster ? quorum::membershipOf(*cluster) : raft::Membership();
  }

  void checkAlone() const {
    const raft::Membership& members = local_.core().membership();
    if (!members.isVoter(self()))
      throw broken(kj::Exception::Type::FAILED, "node {} with metadata directory {} ({}) is not a voter of its cluster",
                   options_.node, log_->directoryId(), options_.directory);
    if (members.voterCount() > 1)
      throw broken(kj::Exception::Type::FAILED,
                   "node {} is one of {} voters of its cluster: name them all with --controllers", options_.node,
                   members.voterCount());
  }

  void checkCluster() const {
    const Uuid& cluster = local_.image()->clusterId();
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
    while (!local_.isSuperseded()) {
      auto answer = co_await router_.ask(quorum::DescribeQuorumRequest(), 5s * shard_.timeoutFactor());
      if (answer && lacksOwnSettings()) {
        // On a full disk the node starts all the same; keepSettingsRecorded() tries again.
        std::ignore = co_await router_.ask(local_.ownSettings(), 5s);
      }
      if (answer || local_.isSuperseded()) break;
      shard_.log().warning("quorum-awaited", "node {} waits for a controller: {}", options_.node,
                           answer.failure().message);
    }
  }

  // A node without peers records nothing, unless it once had some.
  bool lacksOwnSettings() const {
    if (!peers_ && elections::nodesWithRecordedSettings(*local_.image()).empty()) return false;
    return *local_.image()->configs(elections::nodeFileOf(options_.node)) !=
           elections::configsOf(local_.ownSettings().safety);
  }

  Co<void> keepSettingsRecorded() {
    while (!local_.isStopping() && !local_.hasFailed()) {
      if (lacksOwnSettings()) std::ignore = co_await router_.ask(local_.ownSettings(), 5s);
      co_await nextTick(shard_, kJoinEvery);
    }
  }

  // A node that has no place in the quorum, or is out of touch with its leader, makes itself known, and learns where
  // the voters are: they need not be those that it was given.
  Co<void> stayMember() {
    NodeId named = contact_;  // as leader, by another node
    for (bool isFirst = true; !local_.isStopping(); isFirst = false) {
      const raft::Core& core = local_.core();
      if (const NodeId witness = quorum::replacedAt(core, named, *peers_); witness != kNoNode && isStarted_)
        co_return failAsReplaced(fmt::format("node {} is connected to it", witness));
      const bool isInTouch = core.leader() == options_.node || peers_->directoryOf(core.leader()).has_value();
      if (isInTouch) named = kNoNode;
      // The rebuilt quorum that this node found may give way to a rival before it has sent its log.
      if (!isFirst && contact_ != kNoNode && core.membership().voterCount() == 0) {
        const NodeId leader = co_await quorum::awaitRebuiltQuorum(shard_, *peers_, addresses_.all());
        if (leader != kNoNode) named = leader;
      }
      if (!core.membership().has(self()) || !isInTouch) {
        for (NodeId node : quorum::whomToJoin(core, named, settings_.controllers)) {
          if (node == options_.node) continue;
          try {
            const quorum::NodeStatus status = co_await peers_->join(node, {self(), options_.address}, kJoinWithin);
            if (status.leader != kNoNode) named = status.leader;
            for (const auto& [id, address] : status.addresses)
              if (id == status.leader || quorum::votes(status.members, id) || quorum::votes(core.membership(), id))
                addresses_.heard(id, address);
            tellPeers();
            if (status.leader == node) break;
          } catch (...) {
            shard_.log().debug("join-unheard", "node {}: {}", node, describe(caughtException()));
          }
        }
      }
      // The leader admits one node at a time, so new nodes must not all try at the same moment.
      if (core.membership().has(self()))
        co_await nextTick(shard_, kJoinEvery);
      else
        co_await shard_.after(kJoinEvery / 10 * static_cast<int64_t>(1 + shard_.random().below(10)));
    }
  }

  void tellPeers() {
    if (!peers_ || local_.isStopping()) return;
    std::set<NodeId> voters;
    if (local_.leader() != kNoNode) voters.insert(local_.leader());
    if (local_.driver()) {
      for (const raft::Member& member : local_.core().membership().members)
        if (member.isVoter) voters.insert(member.replica.id);
    }
    addresses_.setVoters(voters);
    if (!addresses_.takeChanged()) return;
    for (const config::Voter& listed : settings_.controllers) voters.emplace(listed.id);
    peers_->setVoters(std::move(voters));
    peers_->setPeers(addresses_.all());
  }

  // --- the voters

  // Apart from the duties of the active controller, which wait for this node's disk.
  Co<void> watchVoters() {
    while (!local_.isStopping() && !local_.hasFailed()) {
      if (local_.driver() && local_.core().mayCampaign()) voters_.setOwnStatus(status());
      if (local_.driver()) co_await voters_.poll(local_.core(), *local_.image());
      if (local_.leader() == options_.node) resignIfUnfit();
      co_await active_.returnVotes();
      co_await nextTick(shard_, quorum::VoterWatch::kPollEvery);
    }
  }

  void resignIfUnfit() {
    if (vitals_.pace != elections::Pace::stalled && !isOutOfSpace()) return;
    const auto next = voters_.successor(local_.core(), shard_.now());
    if (next && voters_.isFit(local_.core(), *next, shard_.now()) && local_.driver()->transfer(next->id))
      shard_.log().warning("controller-resigns", "node {} asks node {} to become the active controller: {}",
                           options_.node, next->id, isOutOfSpace() ? "its disk is full" : vitals_.cause);
  }

  void fail(kj::Exception reason, std::string_view event = "metadata-log-failed") {
    if (local_.hasFailed()) return;
    shard_.log().error(event, "{}", describe(reason));
    active_.fail(reason);
    local_.fail(kj::mv(reason));
  }

  Shard& shard_;
  ControllerOptions options_;
  const config::BrokerSettings& settings_;
  Peers* peers_;  // null: alone
  quorum::VoterWatch voters_;
  elections::Vitals vitals_;
  quorum::AddressBook addresses_;
  std::shared_ptr<quorum::RaftLog> log_;
  int64_t startTerm_ = 0;
  int64_t loweredAt_ = 0;     // the entry that last lowered cluster.version
  NodeId contact_ = kNoNode;  // a node of the quorum that the settings may not list
  StaleLeaders staleLeaders_;
  bool isStarted_ = false;
  LocalReplica local_;
  ActiveController active_;
  RequestRouter router_;
  Tasks tasks_;
};

Controller::Controller(Shard& shard, ControllerOptions options, std::vector<MetadataFeed*> feeds, Peers* peers)
    : hasPeers_(peers != nullptr), impl_(kj::heap<Impl>(shard, std::move(options), std::move(feeds), peers)) {}
Controller::~Controller() noexcept(false) {}

kj::Promise<void> Controller::start() { return impl_->start(); }
kj::Promise<void> Controller::publish() { return impl_->local().publish(); }
kj::Promise<void> Controller::stop() { return impl_->stop(); }
kj::Promise<kj::Exception> Controller::failed() { return impl_->local().failed(); }
kj::Promise<Result<Answered>> Controller::ask(Request request, Duration limit, planner::Author author) {
  return impl_->router().ask(std::move(request), limit, std::move(author));
}
kj::Promise<Result<Answered>> Controller::askHere(Request request, SignedTicket ticket) {
  return impl_->askHere(std::move(request), ticket);
}
kj::Promise<void> Controller::whenLeadersAreCurrent() { return impl_->whenLeadersAreCurrent(); }
ControllerHealth Controller::health() const { return impl_->health(); }
kj::Promise<void> Controller::refreshHealth() { return impl_->refreshHealth(); }
kj::Promise<Result<Answered>> Controller::askWithoutApplying(Request request, Duration limit) {
  return impl_->router().askWithoutApplying(std::move(request), limit);
}
ControllerWaits Controller::waits() const { return impl_->waits(); }
void Controller::probeDisk() { impl_->probeDisk(); }
void Controller::setVitals(elections::Vitals vitals) { impl_->setVitals(std::move(vitals)); }
const elections::Vitals& Controller::vitals() const { return impl_->vitals(); }
void Controller::failAsReplaced(std::string_view evidence) { impl_->failAsReplaced(evidence); }
quorum::NodeStatus Controller::status() const { return impl_->status(); }
quorum::NodeStatus Controller::join(const quorum::JoinRequest& request) { return impl_->join(request); }
void Controller::greeted(NodeId node, const Address& address) { impl_->greeted(node, address); }
void Controller::receive(raft::Message message) { impl_->receive(std::move(message)); }
void Controller::peerReached() { impl_->peerReached(); }
void Controller::peerDied() { impl_->peerDied(); }
NodeId Controller::leader() const { return impl_->local().leader(); }
const ImageRef& Controller::image() const { return impl_->local().image(); }
void Controller::setEventLog(planner::EventLog* log) { impl_->local().publisher().setEventLog(log); }
uint64_t Controller::eventCount(std::string_view kind) const { return impl_->local().publisher().eventCount(kind); }
std::optional<int64_t> Controller::termAt(int64_t index) const { return impl_->termAt(index); }
bool Controller::isActive() const { return impl_->isActive(); }
const Uuid& Controller::directoryId() const { return impl_->log().directoryId(); }

}  // namespace mq::controller
