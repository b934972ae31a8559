#include "controller/balancer.h"

#include <ranges>

#include <fmt/ranges.h>

#include "balance/placement.h"
#include "base/wording.h"
#include "elections/elections.h"
#include "elections/safety_settings.h"
#include "planner/cut_off_brokers.h"

namespace mq::controller {
namespace {

constexpr Duration kBalancerTick = 1s;
constexpr Duration kAskedRoundsEvery = 200ms;
constexpr Duration kStatusWithin = 12s;
constexpr size_t kPreviewedMovesMax = 1000;

balance::BalanceTimes timesOf(const config::BrokerSettings& settings) { return {settings.balanceRepairAfterMs * 1ms}; }

balance::Replicas numbersOf(const std::vector<NodeId>& nodes) {
  balance::Replicas numbers(nodes.size());
  std::ranges::transform(nodes, numbers.begin(), &NodeId::value);
  return numbers;
}

// With its default, so that it leaves the decision to the brokers' value.
// A new replica of a tiered partition copies only what the store lacks. If the store has lost objects, the old replica
// may have their last copy, so only a repair moves it.
config::BalanceMode ownModeOf(const metadata::Image& image, std::string_view topic) {
  const metadata::ConfigsRef configs = image.topicConfigs(topic);
  if (!configs->contains("balance.mode") && !configs->contains("remote.storage.enable")) return config::BalanceMode::on;
  const config::TopicSettings own = config::resolveTopic({}, *configs);
  return own.remoteStorage ? std::min(own.balanceMode, config::BalanceMode::repair) : own.balanceMode;
}

std::vector<TopicIdPartition> ownMovesIn(const metadata::Image& image) {
  std::vector<TopicIdPartition> ids;
  for (const auto& [name, topic] : image.topics())
    for (int32_t index = 0; index < topic->partitionCount(); ++index)
      if (topic->partition(index)->moveGoal != metadata::MoveGoal::none) ids.push_back({topic->id, index});
  return ids;
}

std::map<TopicIdPartition, int64_t> largestReplicas(const std::vector<balance::SpaceReport>& reports) {
  std::map<TopicIdPartition, int64_t> sizes;
  for (const balance::SpaceReport& report : reports)
    for (const auto& [id, bytes] : report.replicas) sizes[id] = std::max(sizes[id], bytes);
  return sizes;
}

}  // namespace

Co<std::vector<balance::SpaceReport>> measureBrokers(Peers& peers, metadata::ImageRef image) {
  std::vector<kj::Promise<Result<balance::SpaceReport>>> calls;
  for (const auto& [id, broker] : image->brokers())
    if (broker->mayHold()) calls.push_back(peers.measure(id).eagerlyEvaluate(nullptr));
  std::vector<balance::SpaceReport> reports;
  for (auto& call : calls)
    if (Result<balance::SpaceReport> report = co_await call) reports.push_back(std::move(*report));
  co_return reports;
}

balance::Sizes sizesOf(const metadata::Image& image, const std::vector<balance::SpaceReport>& reports,
                       int32_t highPercent) {
  balance::Sizes sizes{.highPercent = highPercent};
  for (const balance::SpaceReport& report : reports) {
    balance::Sizes::Broker& broker = sizes.brokers[report.broker.value()];
    broker = {report.logBytes, report.freeBytes, report.diskFreeBytes, report.spareBytes};
    for (const auto& [id, bytes] : report.replicas)
      if (const metadata::TopicRef topic = image.topic(id.topic)) broker.replicas[{topic->name, id.partition}] = bytes;
  }
  return sizes;
}

// Shard 0 fills in what it knows, and a pool makes the rest.
struct Balancer::Round {
  metadata::ImageRef image;
  config::BrokerSettings settings;
  Instant now;
  std::vector<balance::SpaceReport> reports;
  std::map<TopicIdPartition, Memo> memos;
  std::map<TopicIdPartition, balance::PartitionGrowth> growth;
  bool wantsPreview = false;
  balance::RoundInput input;

  balance::RoundPlan plan;
  std::optional<balance::RoundPlan> preview;  // of what balance.mode=on would do
  bool hasForeignMove = false;

  std::vector<size_t> accepted;  // of the changes
  std::string refusal;           // of any other

  void makePlans() {
    input.sizes = sizesOf(*image, reports, settings.balanceDiskPercent);
    input.replicasMax = settings.partitionsMax;
    for (const NodeId node : planner::cutOffBrokers(*image)) input.brokers.at(node.value()).isCutOff = true;
    std::erase_if(growth, [&](const auto& entry) { return image->partition(entry.first) == nullptr; });
    const std::map<TopicIdPartition, int64_t> sizes = largestReplicas(reports);
    const elections::Elections elections(*image, settings);
    for (const auto& [name, topic] : image->topics()) {
      const config::BalanceMode mode = ownModeOf(*image, name);
      const int64_t segmentBytes =
          config::resolveTopic(settings.topicDefaults, *image->topicConfigs(name)).segmentBytes;
      std::map<size_t, size_t> minInSync;  // by the number of replicas
      for (int32_t index = 0; index < topic->partitionCount(); ++index) {
        const TopicIdPartition id{topic->id, index};
        const metadata::Partition& stored = *topic->partition(index);
        balance::RoundInput::Partition& partition = input.partitions[{name, index}] = partitionOf(stored);
        partition.mode = mode;
        const size_t replicas = stored.replicationFactor();
        if (!minInSync.contains(replicas)) minInSync[replicas] = elections.rulesOf(*topic, replicas).minInSync;
        partition.minInSync = minInSync[replicas];
        balance::PartitionGrowth& measured = growth[id];
        const auto size = sizes.find(id);
        // The round that first sees a refusal counts too, because the writes before it may have filled the disk.
        if (size != sizes.end()) measured.observe(size->second, segmentBytes, timesOf(settings), now);
        if (size == sizes.end() || balance::mayRefuseWrites(partition, input.sizes)) measured.pause();
        partition.growth = measured.perDay();
        if (partition.isMoving && partition.goal == metadata::MoveGoal::none) hasForeignMove = true;
        if (memos.contains(id) || !stored.away.empty() || partition.goal != metadata::MoveGoal::none)
          recall(memos[id], stored, {name, index}, partition);
      }
    }
    if (hasForeignMove) input.whyResting = "an operator's reassignment is under way";
    plan = balance::planRound(input);
    if (!wantsPreview || input.mode == config::BalanceMode::on) return;
    balance::RoundInput all = input;
    all.mode = config::BalanceMode::on;
    all.isPreview = true;
    all.whyResting.clear();
    for (auto& [id, broker] : all.brokers) broker.isSettled = true;
    for (auto& [name, partition] : all.partitions) partition.growth = partition.growth.value_or(0);
    preview = balance::planRound(all);
  }

 private:
  static balance::RoundInput::Partition partitionOf(const metadata::Partition& stored) {
    balance::RoundInput::Partition partition{.replicas = numbersOf(stored.replicas),
                                             .leaving = numbersOf(stored.removing),
                                             .inSync = numbersOf(stored.isr),
                                             .eligible = numbersOf(stored.eligibleLeaders),
                                             .substitutes = numbersOf(stored.substitutes),
                                             .leader = stored.leader.value(),
                                             .isMoving = !stored.adding.empty() || !stored.removing.empty()};
    for (const NodeId node : stored.removing) std::erase(partition.replicas, node.value());
    if (stored.moveGoal == metadata::MoveGoal::none || stored.adding.size() != 1 || stored.removing.size() != 1)
      return partition;
    partition.goal = stored.moveGoal;
    partition.from = stored.removing.front().value();
    partition.to = stored.adding.front().value();
    return partition;
  }

  std::optional<int64_t> bytesOn(int32_t node, const TopicPartition& name) const {
    const auto broker = input.sizes.brokers.find(node);
    if (broker == input.sizes.brokers.end() || !broker->second.replicas.contains(name)) return std::nullopt;
    return broker->second.replicas.at(name);
  }

  void recall(Memo& memo, const metadata::Partition& stored, const TopicPartition& name,
              balance::RoundInput::Partition& partition) const {
    const balance::BalanceTimes times = timesOf(settings);
    if (now < memo.heldUntil) partition.whyHeld = memo.whyHeld;
    partition.avoided = memo.avoided;
    partition.isCancelled = now < memo.movesFrom;
    partition.isJustCancelled = now < memo.repairsFrom;
    // The broker first gets its time to copy the replicas of a failed disk to its other ones.
    memo.awaySince = stored.away.empty() ? std::nullopt : std::optional(memo.awaySince.value_or(now));
    if (memo.awaySince && (now - *memo.awaySince - times.delay) / 1ms >= settings.logDirRefillDelayMs)
      partition.lostDisks = numbersOf(stored.away);
    if (partition.goal == metadata::MoveGoal::none || partition.leader < 0) return memo.leastLag.reset();
    const std::optional<int64_t> whole = bytesOn(partition.leader, name), copied = bytesOn(partition.to, name);
    const int64_t lag = whole && copied ? *whole - *copied : INT64_MAX;
    if (!memo.leastLag || lag < memo.leastLag->first) memo.leastLag = {lag, now};
    partition.isStuck = now - memo.leastLag->second >= times.patience();
  }
};

Balancer::Balancer(Shard& shard, const planner::Planner& planner, const metadata::ImageRef& committed, Peers* peers)
    : shard_(shard), planner_(planner), committed_(committed), peers_(peers) {}

void Balancer::observe() {
  if (peers_ != nullptr && clocks_.hasNews(*committed_))
    clocks_.observe(*committed_, timesOf(planner_.effective(*committed_).settings()), shard_.now());
}

config::BalanceMode Balancer::modeOf(const metadata::Image& image, const config::BrokerSettings& settings) const {
  const bool isSupported = image.level(metadata::kClusterVersion) >= metadata::kClusterVersionBalance;
  return isSupported ? elections::enforcedTopicDefaults(settings.topicDefaults, image).balanceMode
                     : config::BalanceMode::off;
}

// A change of these begins a round at once.
std::vector<int64_t> Balancer::triggers(const config::BrokerSettings& settings) const {
  std::vector<int64_t> values = {std::to_underlying(modeOf(*committed_, settings)), settings.balanceRepairAfterMs,
                                 settings.balanceDiskPercent};
  for (const auto& [id, broker] : clocks_.brokers(*committed_, timesOf(settings), shard_.now()))
    if (broker.isOverdue() && committed_->replicaCount(NodeId(id)) > 0) values.push_back(id);
  if (!clocks_.outage(timesOf(settings), shard_.now()).empty()) values.push_back(kNoNode.value());
  return values;
}

Co<void> Balancer::run(Office office) {
  const auto term = term_ = std::make_shared<Term>();
  KJ_DEFER(if (term_ == term) term_ = nullptr);
  term->running = ownMovesIn(*committed_);
  config::BrokerSettings settings = planner_.effective(*committed_).settings();
  std::vector<int64_t> seen = triggers(settings);
  seen.resize(3);  // a broker that is overdue already does not wait for the first regular round
  Instant lastRound = shard_.now();
  for (int64_t offset = committed_->offset();;) {
    if (!term->isAsked)
      co_await asked_.wait().exclusiveJoin(shard_.after(std::min(kBalancerTick, timesOf(settings).busyRound())));
    if (term->isAsked && shard_.now() < lastRound + kAskedRoundsEvery) co_await shard_.after(kAskedRoundsEvery);
    if (!office.lasts()) co_return;
    if (std::exchange(offset, committed_->offset()) != committed_->offset()) {
      settings = planner_.effective(*committed_).settings();
      clocks_.observe(*committed_, timesOf(settings), shard_.now());
    }
    const auto hasEnded = [&](const TopicIdPartition& id) {
      const metadata::Partition* partition = committed_->partition(id);
      return partition == nullptr || partition->moveGoal == metadata::MoveGoal::none;
    };
    const bool isBusy = !term->running.empty();
    const bool hasCapacity = isBusy && 2 * std::ranges::count_if(term->running, hasEnded) >= std::ssize(term->running);
    const Duration pause = isBusy || term->hasChanged ? timesOf(settings).busyRound() : timesOf(settings).round();
    const std::vector<int64_t> present = triggers(settings);
    const bool isDue = std::exchange(seen, present) != present || hasCapacity || shard_.now() - lastRound >= pause;
    const bool isOff = modeOf(*committed_, settings) == config::BalanceMode::off && !isBusy;
    if (isOff && !term->isAsked) term->status.notes.clear();
    if (!term->isAsked && (isOff || !isDue)) continue;
    co_await runRound(office, *term);
    lastRound = shard_.now();
  }
}

Co<void> Balancer::runRound(Office& office, Term& term) {
  const auto round = std::make_shared<Round>();
  const Instant began = shard_.now();
  round->wantsPreview = std::exchange(term.isAsked, false);
  round->reports = co_await measureBrokers(*peers_, committed_);
  if (!office.lasts()) co_return;

  const Instant now = round->now = shard_.now();
  round->image = committed_;
  round->settings = planner_.effective(*committed_).settings();
  const balance::BalanceTimes times = timesOf(round->settings);
  std::erase_if(term.memos, [&](const auto& entry) {
    const Memo& memo = entry.second;
    const bool isOver = now >= std::max(memo.heldUntil + (memo.avoided >= 0 ? times.day() : 0s), memo.movesFrom);
    return committed_->partition(entry.first) == nullptr || (isOver && !memo.awaySince && !memo.leastLag);
  });
  round->memos = term.memos;
  round->growth = std::move(term.growth);
  clocks_.observe(*committed_, times, now);
  round->input = {.mode = modeOf(*committed_, round->settings),
                  .brokers = clocks_.brokers(*committed_, times, now),
                  .outage = clocks_.outage(times, now),
                  .whyResting = clocks_.recentAbsence(*committed_, times, now)};
  if (term.foreignMoveAt && now - *term.foreignMoveAt < times.hour())
    round->input.whyResting = "an operator has moved replicas lately";

  co_await shard_.run(Pool::background, [round] { round->makePlans(); });
  if (!office.lasts()) co_return;
  term.growth = std::move(round->growth);
  if (round->hasForeignMove) term.foreignMoveAt = now;
  for (const auto& [id, memo] : round->memos) {
    term.memos[id].awaySince = memo.awaySince;
    term.memos[id].leastLag = memo.leastLag;
  }

  term.hasChanged = !round->plan.changes.empty();
  if (term.hasChanged) {
    const bool isCommitted = co_await office.commit([&](planner::Now at) { return decide(at, *round); });
    if (!isCommitted) round->accepted.clear();
  }
  std::set<TopicIdPartition> running;
  for (const size_t index : round->accepted) {
    const balance::RoundPlan::Change& change = round->plan.changes[index];
    remember(term, *round, change);
    running.insert({round->image->topic(change.move.partition.topic)->id, change.move.partition.partition});
  }
  for (const TopicIdPartition& id : ownMovesIn(*committed_)) running.insert(id);
  term.running.assign(running.begin(), running.end());
  term.status = statusOf(*round);
  if (round->wantsPreview) term.described = {began, term.status};
}

balance::BalanceStatus Balancer::statusOf(const Round& round) const {
  balance::BalanceStatus status{std::string(config::nameOf(round.input.mode)), round.plan.notes, round.plan.running};
  if (!round.refusal.empty()) status.notes.push_back({.text = round.refusal, .isBlocked = true});
  if (const auto nodes = elections::stricterBalanceModes(*round.image, round.settings.topicDefaults.balanceMode);
      !nodes.empty())
    status.notes.push_back({.text = fmt::format("the strictest balance.mode applies; see the settings of node {}",
                                                fmt::join(nodes, ", "))});
  for (const NodeId node : elections::nodesWithRecordedSettings(*round.image)) {
    const metadata::ConfigsRef file = round.image->configs(elections::nodeFileOf(node));
    if (round.input.mode == config::BalanceMode::off || !file->contains("balance.mode") ||
        file->at("balance.mode") != "off")
      continue;
    status.notes.push_back(
        {.text = fmt::format("a dynamic balance.mode overrules off in the file of node {}; unset it to stop the moves",
                             node)});
    break;
  }
  std::erase_if(status.moves, [&](const balance::BalanceStatus::Move& move) {
    const metadata::TopicRef topic = committed_->topic(move.partition.topic);
    const metadata::Partition* partition = topic ? topic->partition(move.partition.partition) : nullptr;
    return partition == nullptr || partition->moveGoal == metadata::MoveGoal::none;
  });
  if (!round.preview) return status;
  uint64_t count = 0, bytes = 0;
  for (const balance::RoundPlan::Change& change : round.preview->changes) {
    if (change.replicas.empty() || balance::allows(round.input.mode, change.move.goal)) continue;
    bytes += static_cast<uint64_t>(change.move.bytes);
    if (count++ < kPreviewedMovesMax) status.moves.push_back(change.move);
  }
  const bool isSupported = round.image->level(metadata::kClusterVersion) >= metadata::kClusterVersionBalance;
  const bool isOff = round.input.mode == config::BalanceMode::off;
  status.notes.push_back(
      {.text = fmt::format("with {}balance.mode=on, the controller would move {} ({})",
                           isSupported ? "" : "cluster.version 6 and ",
                           counted(count, isOff ? "replica" : "further replica"), humanBytes(bytes))});
  return status;
}

// The plan is some moments old. A partition that has changed meanwhile waits for the next round, and so do all if a
// broker has come or gone.
planner::Plan<std::monostate> Balancer::decide(planner::Now now, Round& round) const {
  round.accepted.clear();
  const config::BalanceMode mode = modeOf(now.image, planner_.effective(now.image).settings());
  const bool areBrokersAlike =
      std::ranges::equal(now.image.brokers(), round.image->brokers(), [](const auto& is, const auto& was) {
        return is.first == was.first && is.second->mayHold() == was.second->mayHold();
      });
  if (!areBrokersAlike) return {};
  planner::AlterReassignmentsRequest request;
  std::vector<size_t> asked;
  for (size_t index = 0; index < round.plan.changes.size(); ++index) {
    const auto& [move, replicas, why] = round.plan.changes[index];
    const metadata::TopicRef was = round.image->topic(move.partition.topic);
    const TopicIdPartition id{was->id, move.partition.partition};
    const metadata::TopicRef is = now.image.topic(was->name);
    if (!is || is->id != was->id ||
        is->partition(id.partition)->partitionEpoch != was->partition(id.partition)->partitionEpoch)
      continue;
    planner::AlterReassignmentsRequest::Partition change{move.partition, std::nullopt, move.goal};
    if (!replicas.empty()) {
      const metadata::Broker* target = now.image.broker(move.to);
      const bool isNew = was->partition(id.partition)->adding.empty();
      if (isNew && (elections::isDrained(now.image, move.to) || balance::isCordoned(now.image, *target))) continue;
      if (!balance::allows(std::min(mode, ownModeOf(now.image, was->name)), move.goal)) continue;
      change.replicas.emplace(replicas.begin(), replicas.end());
    }
    request.partitions.push_back(std::move(change));
    asked.push_back(index);
  }
  planner::Plan<planner::AlterReassignmentsResponse> plan = planner_.alterReassignments(now, request);
  for (size_t i = 0; i < asked.size(); ++i) {
    const auto& [name, result] = plan.response.partitions[i];
    if (result)
      round.accepted.push_back(asked[i]);
    else
      round.refusal = fmt::format("a change of {} was refused: {}", name, result.failure().message);
  }
  return {{}, std::move(plan.records)};
}

void Balancer::remember(Term& term, const Round& round, const balance::RoundPlan::Change& change) {
  const balance::BalanceTimes times = timesOf(round.settings);
  const balance::BalanceStatus::Move& move = change.move;
  Memo& memo = term.memos[{round.image->topic(move.partition.topic)->id, move.partition.partition}];
  memo.leastLag.reset();
  if (change.why.empty()) return;
  shard_.log().warning("move-cancelled", "the move of {} from broker {} to broker {} is cancelled: {}", move.partition,
                       move.from, move.to, change.why);
  memo.pause = std::clamp(2 * memo.pause, times.settling(), times.day());
  memo.heldUntil = shard_.now() + memo.pause;
  memo.whyHeld = fmt::format("the last move was cancelled, because {}; another one follows after a pause", change.why);
  memo.avoided = move.to.value();
}

void Balancer::noteRequest(const planner::AlterReassignmentsResponse& response,
                           const planner::AlterReassignmentsRequest& request) {
  if (!term_) return;
  const balance::BalanceTimes times = timesOf(planner_.effective(*committed_).settings());
  for (size_t i = 0; i < response.partitions.size(); ++i) {
    const metadata::TopicRef topic = committed_->topic(request.partitions[i].partition.topic);
    if (!response.partitions[i].result || !topic) continue;
    term_->foreignMoveAt = shard_.now();
    if (request.partitions[i].replicas) continue;
    Memo& memo = term_->memos[{topic->id, request.partitions[i].partition.partition}];
    memo.repairsFrom = shard_.now() + times.round();
    memo.movesFrom = shard_.now() + times.hour();
  }
}

Co<Result<balance::BalanceStatus>> Balancer::describe() {
  if (peers_ == nullptr) co_return balance::BalanceStatus{"off", {{.text = "a single node has nothing to balance"}}};
  const Instant began = shard_.now();
  const std::shared_ptr<Term> term = term_;
  if (term) term->isAsked = true;
  asked_.notify();
  while (term && term == term_) {
    if (term->described && term->described->first >= began) co_return term->described->second;
    if (shard_.now() - began >= kStatusWithin)
      co_return failure(Error::requestTimedOut, "the controller has not finished its plan in time");
    co_await shard_.after(20ms);
  }
  co_return failure(Error::notController, "this node is not the active controller");
}

std::vector<std::string> Balancer::blocked() const {
  std::vector<std::string> lines;
  if (term_)
    for (const balance::BalanceStatus::Note& note : term_->status.notes)
      if (note.isBlocked) lines.push_back(fmt::format("{}: {}", nameOf(note.goal), note.text));
  return lines;
}

}  // namespace mq::controller
