#include "replicas.h"

#include "base/check.h"
#include "hidden.h"
#include "memo.h"
#include "replica/followers.h"

namespace mq::model {
namespace {

struct LeaderFacts {
  View view;
  Leadership leadership;
  Set proposed, echoes;
  uint8_t highWatermark, end;
};

LeaderRules askFollowers(const LeaderFacts& facts) {
  constexpr Offset kLogStart{1};  // only whether a follower has reached it matters
  const Leadership& known = facts.leadership;
  replica::Followers followers{NodeId(facts.view.leader)};
  followers.begin(facts.view.replicas.nodes(), facts.view.isr.nodes(), 0, Offset(facts.end), Instant());
  followers.setEligible(facts.view.eligible.nodes());
  for (const Node node : facts.view.replicas) {
    const Offset end(known.durable[node]);
    followers.placed({NodeId(node)}, end, {known.atLogStart.has(node) ? kLogStart : Offset(0), end}, Instant());
    followers.setHiddenVersion(NodeId(node), facts.echoes.has(node));
    if (!known.connected.has(node)) followers.gone({NodeId(node)}, Instant());
  }
  const auto wanted =
      followers.wanted(Instant(), 1s, {kLogStart, Offset(std::max(facts.highWatermark, known.epochStart))},
                       [&](NodeId node, const Uuid&) { return facts.view.alive.has(node.value()); });
  followers.propose(facts.proposed.nodes(), Instant());
  return {.mayCommit = followers.mayCommit(facts.view.minInSync),
          .hasEligibleToDrop = followers.hasEligibleToDrop(facts.view.minInSync),
          .areAllAtLogStart = followers.beginAt(kLogStart),
          .haveAllEchoed = followers.beginAt(Offset(0), 1),
          .durableEnd = static_cast<int>(followers.durableEnd(Offset(facts.end)).value()),
          .wantedIsr = Set::of(wanted)};
}

void setAside(State& state, Node node, uint8_t from) {
  if (state.losses.isAccepted) state.losses.setAside = state.losses.setAside | state.disks[node].log.namesFrom(from);
}

// FollowerRole::fateOf()
bool keepsRecords(const State& state, Node node, uint8_t from, uint8_t leaderStart) {
  const Log& log = state.disks[node].log;
  const bool isDiverged = state.brokers[node].view.diverged.has(node);
  from = isDiverged && from <= leaderStart ? log.start : std::max({from, leaderStart, log.start});
  from = std::max(from, deletedEnd(state, node));
  return from < (isDiverged ? log.end : log.highWatermark);
}

void restartLog(State& state, Node node, uint8_t start, uint8_t leaderStart) {
  if (keepsRecords(state, node, start, leaderStart)) setAside(state, node, deletedEnd(state, node));
  state.disks[node].log = Log::emptyAt(start);
}

void truncateLog(State& state, Node node, Log::EpochEnd diverging, uint8_t leaderStart) {
  Log& log = state.disks[node].log;
  const Log::EpochEnd own = log.endOf(diverging.epoch);
  const uint8_t end = own.epoch == 0 ? diverging.end : std::min(diverging.end, own.end);
  if (end < log.start) return restartLog(state, node, std::max(end, leaderStart), leaderStart);
  MQ_CHECK(end < log.end || log.isEmpty());  // or the follower would ask for ever
  if (keepsRecords(state, node, end, leaderStart)) {
    if (end < deletedEnd(state, node)) return restartLog(state, node, leaderStart, leaderStart);
    setAside(state, node, end);
  }
  log.truncateTo(std::min(end, log.end));
}

// Partition::boundaryOf()
Log::EpochEnd boundaryOf(const Log& log, uint8_t leaderEpoch, uint8_t epoch) {
  if (epoch == leaderEpoch) return {epoch, log.end};
  return epoch > log.lastEpoch() ? Log::EpochEnd{log.lastEpoch(), log.end} : log.endOf(epoch);
}

// An epoch that has left no trace is used again, which keeps the number of states finite.
void beginLeaderEpoch(State& state) {
  const Set traces = options.brokers.where([&](Node node) {
    return state.disks[node].log.lastEpoch() == state.leaderEpoch ||
           (state.delayed.has(node) && state.brokers[node].view.epoch == state.leaderEpoch);
  });
  if (!traces.isEmpty() || state.spareDisk.log.lastEpoch() == state.leaderEpoch ||
      state.hidingEpoch == state.leaderEpoch)
    ++state.leaderEpoch;
  for (const Node node : options.brokers - state.delayed) state.brokers[node].view.epoch = 0;
  state.controller.reports = {};
}

}  // namespace

LeaderRules rulesOfLeader(const State& state, Node leader) {
  const Broker& broker = state.brokers[leader];
  const Log& log = state.disks[leader].log;
  return memoized<askFollowers>(LeaderFacts{broker.view, broker.leadership, broker.proposal.isr, broker.waits.echoes,
                                            log.highWatermark, log.end});
}

void applyMetadata(State& state, Node node) {
  const Metadata& now = state.metadata();
  Broker& broker = state.brokers[node];
  const Set restarted = std::exchange(broker.unknownRestarts, {});
  if (std::exchange(broker.lacksPartitionEpoch, false)) broker.proposal = {};
  if (!state.running.has(node)) return;
  const bool leads = now.leader == node;
  const uint8_t hiddenBefore = committedEnd(state, node);
  if (broker.view.epoch != state.leaderEpoch) {
    broker.leadership = {leads ? state.disks[node].log.end : uint8_t{0}};
    broker.waits.echoes = {};
    broker.leadersHiddenEnd = 0;
  }
  if (!leads) broker.waits = {};
  broker.leadership.connected = broker.leadership.connected - restarted;
  broker.leadership.atLogStart = broker.leadership.atLogStart & (broker.leadership.connected | now.isr);
  broker.view = {.leader = now.leader,
                 .epoch = state.leaderEpoch,
                 .replicas = now.replicas,
                 .isr = now.isr,
                 .eligible = leads && !options.leadersIgnoreEligible ? now.eligible : Set(),
                 .diverged = options.divergedDiscard ? Set() : now.diverged,
                 .alive = leads ? now.alive : Set(),
                 .minInSync = leads ? now.minInSync : uint8_t{0},
                 .isSynced = now.isSynced,
                 .hidingEpoch = state.hidingEpoch,
                 .hiding = now.hiding};
  if (committedEnd(state, node) != hiddenBefore) broker.waits.echoes = {};
  if (now.replicas.has(node)) return;
  if (broker.view.diverged.has(node)) setAside(state, node, 0);
  state.disks[node].log = {};
  state.disks[node].fault = Disk::Fault::none;
}

void acknowledge(State& state, Node leader) {
  Broker& broker = state.brokers[leader];
  Log& log = state.disks[leader].log;
  const LeaderRules rules = rulesOfLeader(state, leader);
  if (rules.mayCommit && rules.durableEnd > log.highWatermark) {
    log.highWatermark = static_cast<uint8_t>(rules.durableEnd);
    if (broker.view.isSynced) log.synced = std::max(log.synced, log.highWatermark);
  }
  if (rules.mayCommit && rules.areAllAtLogStart)
    state.clients.logStart = std::max(state.clients.logStart, std::exchange(broker.waits.deletion, 0));
  if (broker.waits.trim > 0 && visibleStart(state, leader) >= broker.waits.trim && rules.mayCommit &&
      (rules.haveAllEchoed || options.trimsAwaitNoEcho)) {
    state.clients.hiddenNames = state.clients.hiddenNames | log.namesBelow(std::exchange(broker.waits.trim, 0));
    broker.waits.echoes = {};
  }
  int leaderOnlyEnd = options.acksOne && !broker.isStopping ? log.end : 0;
  for (const Node node : broker.waits.successors)
    leaderOnlyEnd = std::min<int>(leaderOnlyEnd, broker.leadership.durable[node]);
  for (int offset = log.start; offset < std::max<int>(leaderOnlyEnd, log.highWatermark); ++offset) {
    const bool isReadable = offset < log.highWatermark && !options.ignoresConsumers;
    if (offset < broker.leadership.epochStart && !isReadable) continue;
    state.clients.promised[offset] = log.records[offset];
    state.clients.promisedNames.put(log.records[offset].name);
  }
}

bool mayFetch(const State& state, Node follower) {
  const View& view = state.brokers[follower].view;
  if (!state.serves(follower) || view.leader == follower || !state.leads(view.leader)) return false;
  const Broker& leader = state.brokers[view.leader];
  return leader.view.epoch == view.epoch && (leader.view.replicas - leader.unknownRestarts).has(follower);
}

void fetch(State& state, Node follower) {
  const View& view = state.brokers[follower].view;
  Broker& leader = state.brokers[view.leader];
  const Log& source = state.disks[view.leader].log;
  Log& log = state.disks[follower].log;
  bool isForeign = false;
  if (const uint8_t last = log.lastEpoch(); last != 0) {
    const Log::EpochEnd boundary = boundaryOf(source, view.epoch, last);
    if (boundary.epoch != 0 && (boundary.epoch < last || boundary.end < log.end))
      return truncateLog(state, follower, boundary, source.start);
    const bool isKnown = (boundary.epoch != 0 && boundary.end > source.start) || last == source.lastEpoch();
    isForeign = !isKnown && log.end == source.start && !leader.view.isr.has(follower);
  } else {
    isForeign = log.end > source.start && (leader.view.diverged - leader.view.isr).has(follower);
  }
  if (isForeign || log.end < source.start || log.end > source.end)
    return restartLog(state, follower, source.start, source.start);
  if (view.isSynced) log.synced = log.end;
  leader.leadership.durable[follower] = static_cast<int8_t>(log.end);
  leader.leadership.connected.put(follower);
  leader.leadership.atLogStart.put(follower, log.start >= source.start);
  state.brokers[follower].leadersHiddenEnd = committedEnd(state, view.leader);
  if (leader.waits.trim > 0) leader.waits.echoes.put(follower);
  if (log.end < source.end) log.append(source.records[log.end]);
  log.highWatermark = std::max(log.highWatermark, std::min(source.highWatermark, log.end));
  if (const uint8_t start = std::min(source.start, log.highWatermark); start > log.start) log.deleteTo(start);
}

void propose(State& state, Node leader, Set lagging) {
  Broker& broker = state.brokers[leader];
  const Set isr = rulesOfLeader(state, leader).wantedIsr - lagging;
  broker.proposal = {.isr = isr, .restarted = broker.unknownRestarts & isr, .isInFlight = true};
}

void prepare(State& state, Node leader, Set successors) {
  Waits& waits = state.brokers[leader].waits;
  waits.successors = waits.successors | successors;
  waits.handOverEnd = state.disks[leader].log.end;
}

Set readySuccessors(const State& state, Node leader) {
  const Broker& broker = state.brokers[leader];
  return broker.waits.successors.where([&](Node node) {
    return std::max<int>(broker.leadership.durable[node], state.disks[leader].log.highWatermark) >=
           broker.waits.handOverEnd;
  });
}

void refill(State& state, Node node) {
  setAside(state, node, 0);
  state.disks[node].log = {};
  state.disks[node].fault = Disk::Fault::none;
}

const Decision& send(State& state, Request request) {
  const Node leader = state.metadata().leader;
  request.prepared = options.acksOne && leader != kNobody ? readySuccessors(state, leader) : options.brokers;
  const Decision& decision = decide(state.controller, request);
  state.controller.image = decision.image;
  if (decision.hasNewLeaderEpoch) beginLeaderEpoch(state);
  const Hiding& hiding = hidingOf(state.metadata().hiding);
  if (!hiding.record || hiding.isOfThisEpoch) state.hidingEpoch = hiding.record ? state.leaderEpoch : 0;
  for (const Node node : options.brokers) state.brokers[node].lacksPartitionEpoch |= decision.hasNewPartitionEpoch;
  return decision;
}

}  // namespace mq::model
