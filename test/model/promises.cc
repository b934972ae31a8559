#include "promises.h"

#include "hidden.h"
#include "replicas.h"

namespace mq::model {
namespace {

bool areTooMany(const Losses& losses) { return losses.brokers.size() > losses.tolerated; }

// Too many brokers have lost data, one of them without a trace, and no replica that counts has the records.
bool isExcused(const State& before, const State& state, Set complete) {
  const Losses& losses = state.losses;
  const Metadata& was = before.metadata();
  const Set counted = options.anyHolderCounts ? was.replicas : was.candidates() | losses.isrAtOutage;
  return losses.isUndetectable && areTooMany(losses) && (complete & counted).isEmpty();
}

bool showsOtherRecord(State& state, Node node) {
  const Log& log = state.disks[node].log;
  for (int offset = log.start; offset < (options.followersShowAll ? log.end : log.highWatermark); ++offset) {
    const Record earlier = std::exchange(state.clients.seen[offset], log.records[offset]);
    if (earlier != Record() && earlier != log.records[offset]) return true;
  }
  return false;
}

bool listsLowerOffset(State& state, Node leader) {
  const Broker& broker = state.brokers[leader];
  const uint8_t latest = state.disks[leader].log.highWatermark;
  if (latest < broker.leadership.epochStart && !options.leadersListAtOnce) return false;
  state.clients.latestOffset = std::max(state.clients.latestOffset, latest);
  return latest < state.clients.latestOffset && broker.view.epoch == state.leaderEpoch;
}

// Every running replica has reported its log, and another heartbeat changes nothing.
bool hasHeardEverything(const State& state) {
  const Metadata& now = state.metadata();
  if (!state.delayed.isEmpty() || now.alive != state.running || now.withSession != state.running) return false;
  const auto hasNews = [&](Node node) {
    return state.controller.reports[node].kind == Report::Kind::none ||
           decide(state.controller, {.kind = Request::Kind::heartbeat, .node = node}).image != state.controller.image;
  };
  return ((state.running & now.replicas) - now.away).where(hasNews).isEmpty();
}

// As mq-failures(7) says under "Unverified replicas".
bool isLeaderPromised(const State& state, Set serving) {
  const Metadata& now = state.metadata();
  const Set ready = serving & now.candidates();
  const bool twoSuffice = now.isSynced && (now.unsynced & now.replicas).isEmpty();
  return !(ready - now.unverified).isEmpty() || (ready.size() >= 2 && (twoSuffice || ready == now.candidates())) ||
         (now.candidates().size() == 1 && !(ready - now.diverged).isEmpty()) ||
         (serving == now.replicas && !areTooMany(state.losses)) || (options.isUncleanEnabled && !serving.isEmpty());
}

// The leader has to end an eligibility before it commits, and its proposal would not do that.
bool waitsForEver(const State& state) {
  const Metadata& now = state.metadata();
  if (!state.leads(now.leader) || !state.isInformed(now.leader) || !now.alive.has(now.leader)) return false;
  const LeaderRules rules = rulesOfLeader(state, now.leader);
  if (!rules.hasEligibleToDrop || rules.wantedIsr.size() < now.minInSync) return false;
  const Request proposal{.kind = Request::Kind::proposal,
                         .node = now.leader,
                         .set = rules.wantedIsr,
                         .flag = options.proposalsAreStale,
                         .prepared = options.brokers};
  const Metadata& next = metadataOf(decide(state.controller, proposal).image);
  return next.leader == now.leader && !next.eligible.isEmpty();
}

Set namesOnDisks(const State& state) {
  Set names = state.losses.setAside;
  if (state.spare == State::Spare::volume) names = names | state.spareDisk.log.namesFrom(0);
  for (const Disk& disk : state.disks) names = names | disk.log.namesFrom(0);
  return names;
}

bool hasDiscardedLastCopy(const State& before, const State& state) {
  const bool isFault = state.left.losses != before.left.losses || state.spare != before.spare;
  const Set gone = namesOnDisks(before) - namesOnDisks(state) - state.clients.deletedNames - state.clients.trimmedNames;
  return !isFault && !(gone & state.clients.promisedNames).isEmpty();
}

bool showsHiddenRecord(const State& state, Set serving) {
  const auto shows = [&](Node node) {
    const Log& log = state.disks[node].log;
    const Set visible = log.namesBelow(log.highWatermark) & log.namesFrom(visibleStart(state, node));
    return !(visible & state.clients.hiddenNames).isEmpty();
  };
  return !state.clients.hiddenNames.isEmpty() && !(serving & state.metadata().isr).where(shows).isEmpty();
}

bool hidesOtherRecord(const State& state) {
  const Node leader = state.metadata().leader;
  if (state.metadata().hiding == 0 || !state.leads(leader) || !state.isInformed(leader)) return false;
  const Set hidden = state.disks[leader].log.namesBelow(visibleStart(state, leader));
  return !(hidden - state.clients.trimmedNames - state.clients.deletedNames).isEmpty();
}

}  // namespace

Set completeReplicas(const State& state) {
  return options.brokers.where([&](Node node) {
    const Disk& disk = state.disks[node];
    for (size_t offset = disk.log.start; offset < disk.log.records.size(); ++offset) {
      const Record promised = state.clients.promised[offset];
      if (promised != Record() && promised != disk.log.records[offset]) return false;
    }
    return disk.fault != Disk::Fault::damaged && (!options.deletionsLast || disk.log.start >= state.clients.logStart);
  });
}

const char* brokenPromise(const State& before, State& state) {
  const Metadata& now = state.metadata();
  const Set serving = state.running.where([&](Node node) { return state.serves(node); });
  if (now.leader == kNobody && isLeaderPromised(state, serving) && hasHeardEverything(state)) return "leader";
  if (waitsForEver(state)) return "commits";
  if (showsHiddenRecord(state, serving)) return "hidden";
  if (hidesOtherRecord(state)) return "visible";
  if (state.losses.isAccepted) return hasDiscardedLastCopy(before, state) ? "set-aside" : nullptr;

  const Set complete = completeReplicas(state);
  if ((serving - complete).has(now.leader)) {
    state.isOver = isExcused(before, state, complete);
    return state.isOver ? nullptr : "records";
  }
  Losses& losses = state.losses;
  losses.brokers = (losses.brokers & now.replicas) - ((complete & serving & now.isr) - now.unverified);
  if (losses.brokers.isEmpty()) losses.isUndetectable = false;
  if (serving.has(now.leader)) losses.isrAtOutage = {};

  for (const Node node : options.ignoresConsumers ? Set() : serving) {
    const View& view = state.brokers[node].view;
    if (!view.isr.has(node) || view.leader == kNobody) continue;
    if (showsOtherRecord(state, node)) return "same-record";
    if (view.leader == node && listsLowerOffset(state, node)) return "latest-offset";
  }
  return nullptr;
}

}  // namespace mq::model
