#include "steps.h"

#include <fmt/ranges.h>

#include "hidden.h"
#include "promises.h"
#include "replicas.h"

namespace mq::model {
namespace {

using Kind = Request::Kind;
using Fault = Disk::Fault;
using Spare = State::Spare;

struct StepList {
  std::vector<Step> steps;

  // One step for each broker. `bound` counts how often it is taken.
  void add(std::string_view text, auto isAllowed, auto change, uint8_t Bounds::* bound = nullptr) {
    for (const Node n : options.brokers)
      addOnce(
          fmt::format(fmt::runtime(text), n), [=](const State& s) { return isAllowed(s, n); },
          [=](State& s) { change(s, n); }, bound);
  }
  void addOnce(std::string text, auto isAllowed, auto change, uint8_t Bounds::* bound) {
    if (bound != nullptr && options.bounds.*bound == 0) return;
    const auto isLeft = [=](const State& s) { return (bound == nullptr || s.left.*bound > 0) && isAllowed(s); };
    const auto count = [=](State& s) {
      if (bound != nullptr) --(s.left.*bound);
      change(s);
    };
    steps.push_back({std::move(text), isLeft, count});
  }
};

bool isUp(const State& s, Node n) { return s.running.has(n); }
bool isDown(const State& s, Node n) { return !s.running.has(n); }
bool mayPropose(const State& s, Node n) { return s.leads(n) && s.brokers[n].proposal.isr.isEmpty(); }
void sendHeartbeat(State& s, Node n) { send(s, {Kind::heartbeat, n}); }

void syncLog(Disk& disk) {
  if (disk.isOnline()) disk.log.synced = disk.log.end;
}

void goDown(State& s, Node n, LastStop how) {
  s.running.erase(n);
  s.delayed.erase(n);
  s.brokers[n] = {.lacksPartitionEpoch = s.brokers[n].lacksPartitionEpoch, .proposal = s.brokers[n].proposal};
  s.disks[n].lastStop = how;
  s.disks[n].log.deletedEpoch = 0;
  if (how == LastStop::clean) syncLog(s.disks[n]);
}

void startUp(State& s, Node n) {
  Disk& disk = s.disks[n];
  syncLog(disk);
  s.running.put(n);
  s.controller.reports[n] = {};
  s.brokers[n].proposal = {};
  if (s.spareOwner == n && s.spareDisk.directory == disk.directory && s.spareDisk.lastStop == LastStop::clean)
    s.spareDisk.lastStop = LastStop::outdated;
  for (const Node other : options.brokers) {
    Broker& broker = s.brokers[other];
    broker.unknownRestarts.put(n);
    broker.proposal.restarted.put(n, broker.proposal.isr.has(n));
  }
  const LastStop lastStop = std::exchange(disk.lastStop, LastStop::crashed);
  send(s,
       {.kind = Kind::registration, .node = n, .number = disk.directory, .flag = disk.isAway(), .lastStop = lastStop});
}

void startEmpty(State& s, Node n) {
  s.disks[n] = {.directory = static_cast<uint8_t>(s.left.losses + 1), .lastStop = LastStop::none};
  s.losses.brokers.put(n);
  startUp(s, n);
}

void loseUndetectably(State& s, Node n) {
  --s.left.losses;
  s.losses.brokers.put(n);
  s.losses.isUndetectable = true;
}

void copyToSpare(State& s, Node n, Spare kind) {
  s.spare = kind;
  s.spareOwner = n;
  s.spareDisk = s.disks[n];
  s.spareDisk.log.deletedEpoch = 0;
  syncLog(s.spareDisk);
}

void startOnSpare(State& s, Node n) {
  s.disks[n] = std::exchange(s.spareDisk, {});
  s.spare = Spare::used;
  s.spareOwner = kNobody;
  s.losses.brokers.put(n);
  startUp(s, n);
}

void addReplication(StepList& list) {
  list.add(
      "{} appends",
      [](const State& s, Node n) {
        return s.leads(n) && (options.acksOne || s.brokers[n].view.isr.size() >= s.brokers[n].view.minInSync);
      },
      [](State& s, Node n) {
        s.disks[n].log.append(
            {static_cast<uint8_t>(options.bounds.writes - s.left.writes - 1), s.brokers[n].view.epoch});
      },
      &Bounds::writes);
  list.add("{} fetches", mayFetch, fetch);
  list.add(
      "{} proposes an ISR",
      [](const State& s, Node n) {
        if (!mayPropose(s, n)) return false;
        const LeaderRules rules = rulesOfLeader(s, n);
        return rules.hasEligibleToDrop || rules.wantedIsr != s.brokers[n].view.isr;
      },
      [](State& s, Node n) { propose(s, n, {}); });
  list.add(
      "the proposal of {} arrives", [](const State& s, Node n) { return s.brokers[n].proposal.isInFlight; },
      [](State& s, Node n) {
        Proposal& proposal = s.brokers[n].proposal;
        proposal.isInFlight = false;
        const Request request{Kind::proposal, n, proposal.isr, proposal.restarted, 0, s.brokers[n].lacksPartitionEpoch};
        if (!send(s, request).isGranted) proposal = {};
      });
}

void addSessions(StepList& list) {
  list.add(
      "{} sends a heartbeat",
      [](const State& s, Node n) {
        const Metadata& now = s.metadata();
        return isUp(s, n) && (!now.alive.has(n) || (now.leader == n && !now.unverified.isEmpty()) ||
                              s.controller.troubles[n] != Trouble::none);
      },
      sendHeartbeat);
  list.add(
      "{} reports its log",
      [](const State& s, Node n) {
        const View& view = s.brokers[n].view;
        return view.leader == kNobody && view.epoch == s.leaderEpoch && view.replicas.has(n) && !s.disks[n].isAway();
      },
      [](State& s, Node n) {
        const Log& log = s.disks[n].log;
        const auto kind = s.disks[n].isOnline() ? Report::Kind::readable : Report::Kind::damaged;
        s.controller.reports[n] = {kind, log.lastEpoch(), log.lastEpochStart(), log.start, log.highWatermark, log.end};
        sendHeartbeat(s, n);
      });
  list.add(
      "{} is fenced", [](const State& s, Node n) { return !s.isInformed(n) && s.metadata().withSession.has(n); },
      [](State& s, Node n) { send(s, {.kind = Kind::fence, .set = Set::of(n)}); });
  list.addOnce(
      "all dead brokers are fenced", [](const State& s) { return (s.metadata().withSession - s.running).size() > 1; },
      [](State& s) { send(s, {.kind = Kind::fence, .set = s.metadata().withSession - s.running}); }, nullptr);
}

void addDelays(StepList& list) {
  if (options.bounds.delays == 0) return;
  list.add(
      "{} stops hearing of the metadata", [](const State& s, Node n) { return s.isInformed(n) && !options.acksOne; },
      [](State& s, Node n) { s.delayed.put(n); }, &Bounds::delays);
  list.add(
      "{} hears of the metadata again", [](const State& s, Node n) { return s.delayed.has(n); },
      [](State& s, Node n) { s.delayed.erase(n); });
  list.add(
      "the leader proposes an ISR without {}",
      [](const State& s, Node n) {
        const Node leader = s.metadata().leader;
        return leader != n && mayPropose(s, leader) && s.brokers[leader].view.isr.has(n);
      },
      [](State& s, Node n) { propose(s, s.metadata().leader, Set::of(n)); }, &Bounds::delays);
}

// A broker in trouble may go on doing anything, or nothing. So only what the controller hears of it is modelled.
void addTroubles(StepList& list) {
  const auto addTrouble = [&](const char* word, std::string_view text, Trouble trouble) {
    if (!options.has(word)) return;
    list.add(
        text, [](const State& s, Node n) { return isUp(s, n) && s.controller.troubles[n] == Trouble::none; },
        [trouble](State& s, Node n) {
          s.controller.troubles[n] = trouble;
          sendHeartbeat(s, n);
        },
        &Bounds::troubles);
  };
  addTrouble("stall", "{} stalls", Trouble::stalled);
  addTrouble("slow", "the only disk of {} becomes slow", Trouble::slowNode);
  addTrouble("slow", "one of the disks of {} becomes slow", Trouble::slowDisk);
  addTrouble("full", "the disk of {} fills", Trouble::fullDisk);
  if (options.bounds.troubles == 0) return;
  list.add(
      "{} withdraws for lack of space",
      [](const State& s, Node n) { return s.serves(n) && s.controller.troubles[n] == Trouble::fullDisk; },
      [](State& s, Node n) { send(s, {Kind::withdrawFull, n}); });
  list.add(
      "{} is well again",
      [](const State& s, Node n) { return isUp(s, n) && s.controller.troubles[n] != Trouble::none; },
      [](State& s, Node n) {
        s.controller.troubles[n] = Trouble::none;
        sendHeartbeat(s, n);
      });
}

void addCrashes(StepList& list) {
  if (options.has("crash"))
    list.add("{} dies", isUp, [](State& s, Node n) { goDown(s, n, LastStop::crashed); }, &Bounds::downs);
  if (options.has("outage"))
    list.addOnce(
        "all die at once",
        [](const State& s) {
          const Node leader = s.metadata().leader;
          return !s.running.isEmpty() && leader != kNobody && !s.brokers[leader].proposal.isInFlight;
        },
        [](State& s) {
          s.losses.isrAtOutage = s.metadata().isr;
          for (const Node n : s.running) goDown(s, n, LastStop::crashed);
        },
        &Bounds::downs);
  list.add("{} starts", isDown, startUp);
  list.add(
      "{} had not stored its high watermark",
      [](const State& s, Node n) {
        const Disk& disk = s.disks[n];
        return isDown(s, n) && disk.lastStop == LastStop::crashed && disk.log.highWatermark > disk.log.start;
      },
      [](State& s, Node n) { s.disks[n].log.highWatermark = s.disks[n].log.start; });
  if (options.has("power"))
    list.add(
        "{} starts after a power loss",
        [](const State& s, Node n) {
          return isDown(s, n) && s.disks[n].log.synced < s.disks[n].log.end &&
                 (s.left.losses > 0 || !s.losses.wasPageCache);
        },
        [](State& s, Node n) {
          s.disks[n].log.truncateTo(s.disks[n].log.synced);
          if (s.losses.wasPageCache) loseUndetectably(s, n);
          startUp(s, n);
        });
}

void addStops(StepList& list) {
  list.add(
      "{} stops, and reaches no controller", isUp, [](State& s, Node n) { goDown(s, n, LastStop::clean); },
      &Bounds::downs);
  list.add(
      "{} stops", isUp,
      [](State& s, Node n) {
        goDown(s, n, LastStop::clean);
        send(s, {Kind::stop, n});
      },
      &Bounds::downs);
}

// broker/hand_over.cc, which matters only for acks=1.
void addPreparedStops(StepList& list) {
  const auto listSuccessors = [](State& s, Node n) {
    s.brokers[n].isStopping = true;
    if (!s.leads(n)) return;
    const Set successors = (s.metadata().candidates() & s.metadata().alive) - Set::of(n);
    s.brokers[n].leadership.listedAtStop = successors;
    prepare(s, n, successors);
  };
  list.add(
      "{} prepares its stop", [](const State& s, Node n) { return isUp(s, n) && !s.brokers[n].isStopping; },
      listSuccessors, &Bounds::downs);
  list.add(
      "{} asks to stop",
      [](const State& s, Node n) {
        return s.brokers[n].isStopping && (s.brokers[n].leadership.listedAtStop - readySuccessors(s, n)).isEmpty();
      },
      [=](State& s, Node n) {
        const Request request{.kind = Kind::stop,
                              .node = n,
                              .set = s.brokers[n].leadership.listedAtStop,
                              .flag = !options.stopsUnchecked};
        if (!send(s, request).isGranted) return listSuccessors(s, n);
        goDown(s, n, LastStop::clean);
        s.isOver = s.metadata().leader == n;  // mq-failures(7): "The last running replica stops"
      });
}

void addOtherDirectories(StepList& list) {
  const auto mayCopy = [](const State& s, Node n) {
    return s.spare == Spare::none && s.left.losses > 0 && s.disks[n].isOnline();
  };
  if (options.has("wipe")) list.add("{} starts on a new disk", isDown, startEmpty, &Bounds::losses);
  if (options.has("unmount")) {
    list.add(
        "{} starts without its volume", [=](const State& s, Node n) { return isDown(s, n) && mayCopy(s, n); },
        [](State& s, Node n) {
          copyToSpare(s, n, Spare::volume);
          startEmpty(s, n);
        },
        &Bounds::losses);
    list.add(
        "{} starts on its former volume",
        [](const State& s, Node n) { return isDown(s, n) && s.spareOwner == n && s.spare == Spare::volume; },
        startOnSpare);
  }
  if (!options.has("restore")) return;
  list.add(
      "{} is backed up",
      [=](const State& s, Node n) { return mayCopy(s, n) && (isDown(s, n) || !options.backsUpCold); },
      [](State& s, Node n) { copyToSpare(s, n, Spare::backup); });
  list.add(
      "{} starts on its backup",
      [](const State& s, Node n) {
        return isDown(s, n) && s.spareOwner == n && s.spare == Spare::backup &&
               (!options.backsUpCold || s.spareDisk.lastStop == LastStop::outdated);
      },
      [](State& s, Node n) {
        loseUndetectably(s, n);
        startOnSpare(s, n);
      });
}

void addDamage(StepList& list) {
  list.add(
      "{} starts with a damaged log", [](const State& s, Node n) { return isDown(s, n) && !s.disks[n].log.isEmpty(); },
      [](State& s, Node n) {
        s.disks[n].log = {};
        s.disks[n].fault = Fault::damaged;
        s.losses.brokers.put(n);
        startUp(s, n);
      },
      &Bounds::losses);
  list.add(
      "{} gives up its damaged log",
      [](const State& s, Node n) { return s.isInformed(n) && s.disks[n].fault == Fault::damaged; },
      [](State& s, Node n) {
        if (send(s, {Kind::withdrawDamaged, n}).isGranted) refill(s, n);
      });
}

// replica/away_replicas.cc
void addFailedDisks(StepList& list) {
  list.add(
      "the disk of {} fails", [](const State& s, Node n) { return s.serves(n); },
      [](State& s, Node n) {
        s.disks[n].fault = Fault::away;
        s.brokers[n].waits = {};
        s.losses.brokers.put(n);
      },
      &Bounds::losses);
  list.add(
      "{} reports its failed disk",
      [](const State& s, Node n) { return s.isInformed(n) && s.disks[n].isAway() && !s.metadata().away.has(n); },
      [](State& s, Node n) { send(s, {Kind::withdrawAway, n}); });
  list.add(
      "{} asks for a refill",
      [](const State& s, Node n) {
        const Metadata& now = s.metadata();
        return s.isInformed(n) && s.disks[n].fault == Fault::away && (now.away - now.diverged).has(n) &&
               now.leader != kNobody;
      },
      [](State& s, Node n) {
        if (send(s, {Kind::withdrawDamaged, n}).isGranted) refill(s, n);
      });
  list.add(
      "{} starts with its disk repaired",
      [](const State& s, Node n) { return isDown(s, n) && s.disks[n].fault == Fault::away; },
      [](State& s, Node n) {
        s.disks[n].fault = Fault::none;
        s.disks[n].lastStop = LastStop::outdated;
        startUp(s, n);
      });
  if (!options.has("forget")) return;
  list.add(
      "the failed disk of {} is forgotten",
      [](const State& s, Node n) { return isUp(s, n) && s.disks[n].fault == Fault::away; },
      [](State& s, Node n) { s.disks[n].fault = Fault::forgotten; });
  list.add(
      "{} gives up the replica of that disk",
      [](const State& s, Node n) {
        return s.isInformed(n) && s.disks[n].fault == Fault::forgotten && s.metadata().away.has(n);
      },
      [](State& s, Node n) {
        s.losses.isAccepted |= (completeReplicas(s) & s.metadata().candidates()) == Set::of(n);
        if (send(s, {Kind::withdrawForgotten, n}).isGranted) refill(s, n);
      });
}

// A request that changes nothing does not count against the bound.
void addRequest(StepList& list, std::string text, Request request, auto isAllowed) {
  list.addOnce(
      std::move(text), isAllowed,
      [=](State& s) {
        const uint32_t image = s.controller.image;
        if (send(s, request).image == image)
          ++s.left.changes;
        else if (request.kind == Kind::uncleanElection)
          s.losses.isAccepted = true;
      },
      &Bounds::changes);
}

void addLeaderChanges(StepList& list) {
  const auto always = [](const State&) { return true; };
  if (options.has("move")) {
    addRequest(list, "the reassignment is cancelled", {Kind::reassignment}, always);
    for (const Set target : {Set{0b1}, Set{0b11}, Set{0b101}, Set{0b110}, Set{0b111}, Set{0b1011}, Set{0b1110}})
      if ((target - options.brokers).isEmpty())
        addRequest(list, fmt::format("a reassignment to {}", target.nodes()), {Kind::reassignment, 0, target}, always);
  }
  if (options.has("handover")) {
    addRequest(list, "a preferred election", {Kind::preferredElection}, always);
    for (const Node n : options.brokers)
      addRequest(list, fmt::format("{} is drained", n), {Kind::drain, n},
                 [n](const State& s) { return s.metadata().leader == n; });
  }
  if (options.has("unclean"))
    addRequest(list, "an unclean election", {Kind::uncleanElection},
               [](const State& s) { return s.metadata().leader == kNobody; });
  if (options.acksOne && options.bounds.changes > 0)
    list.add(
        "the leader prepares a hand-over to {}",
        [](const State& s, Node n) {
          const Metadata& now = s.metadata();
          return now.leader != n && s.leads(now.leader) &&
                 (now.replicas - s.brokers[now.leader].waits.successors).has(n);
        },
        [](State& s, Node n) { prepare(s, s.metadata().leader, Set::of(n)); });
}

void addSettings(StepList& list) {
  for (uint8_t count = 1; count <= 3 && options.has("minimum"); ++count)
    addRequest(list, fmt::format("min.insync.replicas={}", count), {.kind = Kind::setMinimum, .number = count},
               [count](const State& s) { return s.metadata().minInSync != count; });
  if (!options.has("durability")) return;
  for (const bool syncs : {true, false})
    addRequest(list, syncs ? "durability=fsync" : "durability=page-cache", {.kind = Kind::setFsync, .flag = syncs},
               [syncs](const State& s) { return s.metadata().isSynced != syncs; });
  list.add(
      "{} has run well for a minute",
      [](const State& s, Node n) { return s.isInformed(n) && (s.metadata().unsynced & s.metadata().alive).has(n); },
      [](State& s, Node n) {
        if (s.metadata().isSynced) syncLog(s.disks[n]);
        send(s, {Kind::goodMinute, n});
      });
}

// A trim that is not kept, or retention.
void addRemovals(StepList& list) {
  list.add(
      "{} removes a record",
      [](const State& s, Node n) { return s.leads(n) && s.disks[n].log.start < s.disks[n].log.highWatermark; },
      [](State& s, Node n) {
        Log& log = s.disks[n].log;
        s.clients.deletedNames.put(log.records[log.start].name);
        log.deleteTo(log.start + 1);
        s.brokers[n].waits.deletion = log.start;
        s.brokers[n].leadership.atLogStart = {};
      },
      &Bounds::changes);
}

bool leadsNow(const State& s, Node n) { return s.leads(n) && s.brokers[n].view.epoch == s.leaderEpoch; }

// replica/hidden_records.cc
void addTrims(StepList& list) {
  list.add(
      "{} trims a record",
      [](const State& s, Node n) { return leadsNow(s, n) && visibleStart(s, n) < s.disks[n].log.highWatermark; },
      [](State& s, Node n) {
        Log& log = s.disks[n].log;
        const auto to = static_cast<uint8_t>(visibleStart(s, n) + 1);
        log.synced = std::max(log.synced, to);
        if (!send(s, hidingProposal(s, n, to)).isGranted) return;
        s.clients.trimmedNames = s.clients.trimmedNames | log.namesBelow(to);
        s.brokers[n].waits.trim = to;
      },
      &Bounds::changes);
  list.add(
      "{} limits the hidden offsets to its log",
      [](const State& s, Node n) { return leadsNow(s, n) && mustCorrectHidden(s, n); },
      [](State& s, Node n) { send(s, hidingProposal(s, n, 0)); });
  list.add(
      "{} removes hidden records",
      [](const State& s, Node n) { return s.leads(n) && removalGoal(s, n) > s.disks[n].log.start; },
      [](State& s, Node n) {
        const uint8_t goal = removalGoal(s, n);
        s.clients.deletedNames = s.clients.deletedNames | s.disks[n].log.namesBelow(goal);
        s.disks[n].log.deleteTo(goal);
        s.brokers[n].leadership.atLogStart = {};
      });
  if (options.has("erase"))
    addRequest(list, "the hidden records are erased", {Kind::eraseHidden},
               [](const State& s) { return s.metadata().hiding != 0; });
}

// api/routes/restore.cc, with `partial` and the earliest time.
void addUntrims(StepList& list) {
  const auto firstKept = [](const State& s, Node n) {
    const metadata::HiddenRef& record = hidingOf(s.metadata().hiding).record;
    return record ? std::max(static_cast<uint8_t>(record->removeBelow.value()), s.disks[n].log.start) : UINT8_MAX;
  };
  list.add(
      "the records that {} hides are restored",
      [=](const State& s, Node n) { return leadsNow(s, n) && s.isInformed(n) && firstKept(s, n) < visibleStart(s, n); },
      [=](State& s, Node n) {
        const auto start = static_cast<uint8_t>(firstKept(s, n));
        if (!send(s, {.kind = Kind::restoreHidden, .number = start}).isGranted) return;
        s.clients.trimmedNames = s.clients.trimmedNames - s.disks[n].log.namesFrom(start);
        s.clients.hiddenNames = {};
        for (Broker& broker : s.brokers) {  // a trim that is acknowledged later has come first
          broker.waits.trim = 0;
          broker.waits.echoes = {};
        }
      },
      &Bounds::changes);
}

// What the brokers do at once after any step.
void react(State& s) {
  const Metadata& now = s.metadata();
  s.losses.tolerated = std::min<uint8_t>(s.losses.tolerated, now.minInSync - 1);
  s.losses.wasPageCache |= !now.isSynced;
  for (const Node n : options.brokers) {
    if (!s.delayed.has(n)) applyMetadata(s, n);
    if (s.leads(n)) acknowledge(s, n);
  }
}

}  // namespace

std::vector<Step> stepsOfSearch() {
  StepList list;
  for (const auto add : {addReplication, addSessions, addDelays, addTroubles, addCrashes, addOtherDirectories,
                         addLeaderChanges, addSettings})
    add(list);
  if (options.has("stop")) options.acksOne ? addPreparedStops(list) : addStops(list);
  if (options.has("damage")) addDamage(list);
  if (options.has("disk")) addFailedDisks(list);
  if (options.has("remove")) addRemovals(list);
  if (options.has("trim")) addTrims(list);
  if (options.has("untrim")) addUntrims(list);
  return std::move(list.steps);
}

State firstState() {
  State state{.controller = {firstImage()}, .running = options.brokers, .left = options.bounds};
  state.losses.isAccepted = options.isUncleanEnabled;
  react(state);
  return state;
}

void take(const Step& step, State& state) {
  step.change(state);
  react(state);
  // If the backup can no longer be restored, the search covers the same steps without it.
  if (state.spare == Spare::backup &&
      (state.left.losses == 0 || (state.left.downs == 0 && isUp(state, state.spareOwner))))
    state.isOver = true;
}

}  // namespace mq::model
