#!/usr/bin/env python3
"""Faults of replication and elections, planted one at a time: whether anything finds them.

    test/sim/planted_replica.py [--list] [--seeds 40] [--build build] [NAME...]        in a tree without changes

Each breaks one rule of src/replica/README.md or elections/elections.h. Hunted by random runs of four nodes, by the directed
runs of test/unit/replica/ in the same simulated world, by the controller's scenarios, and by the processes of
test/cluster/members_test.py; the quickest come first.
"""
import pathlib
import re
import sys

import planting

FOLLOWERS, PARTITION, LEADER, FOLLOWER, HEALER = (
    f"src/replica/{name}.cc" for name in ("followers", "partition", "partition_leader", "partition_follower", "healer"))
ELECTIONS = "src/elections/elections.cc"

FAULTS = {
    "union: a proposed member is not waited for": (FOLLOWERS, "  for (NodeId node : proposed_) count(node);\n", ""),
    "union: an unknown outcome counts as a refusal": (FOLLOWERS, "outcome != Outcome::refused", "outcome == Outcome::taken"),
    "position: an earlier session is heard": (FOLLOWERS, " || who.session < found->second.session", ""),
    "position: a member of another incarnation is taken": (
        "src/planner/planner_partitions.cc", " || broker->epoch != member.brokerEpoch", ""),
    "election: two logs are enough right after a change to fsync": (
        "src/elections/elections.cc", "if (isUnsynced(", "if (false && isUnsynced("),
    "high watermark: followers are not waited for": (FOLLOWERS, "  for (NodeId node : isr_) count(node);\n", ""),
    "high watermark: written counts as durable": (FOLLOWERS, "std::min(durable.end, position);", "position;"),
    "high watermark: it moves below min.insync.replicas": (LEADER, "  if (!followers_.mayCommit(replica_.inSyncNeeded())) return;\n", ""),
    "ISR: who has not caught up comes in": (LEADER, "std::max(replica_.highWatermark_, epochStart_)", "log().start()"),
    "ISR: a candidate that has to wait is forgotten": (LEADER, "followers_.someoneMayEnter(wantedOfFollowers()));", "false);"),
    "ISR: a leader that comes back watches nobody": (
        "src/replica/in_sync.cc", "(partition == nullptr) {", "(partition == nullptr || !partition->isLeader()) {"),
    "ISR: what an unrecognised session reports is lost": (
        "src/replica/served_follower.cc", "nullptr) return;\n  for (const DurableReport", "nullptr || !wasRecognised_) return;\n  for (const DurableReport"),
    "cold: a backlog stays in memory": (FOLLOWER, ".isCold = isCold", ".isCold = isCold && false"),
    "ISR: a fenced leader proposes": ("src/replica/in_sync.cc", " || self->fenced", ""),
    "ISR: a refusal that is explained is waited out": ("src/replica/in_sync.cc", "isOvertaken_ = true;", ""),
    "cold: the middle of a slice is not looked at": ("src/storage/segment.cc", "if (disk == Disk::avoid) cached.probe(", "if (false) cached.probe("),
    "ISR: a wiped replica stays": ("src/elections/comeback.cc", " leaveFormerDirectory(partition);", ""),
    "ISR: an unverified replica stays without catching up": (
        "src/elections/comeback.cc", "Elections::leave(partition, broker.id);", "partition.unverified.erase(broker.id);"),
    "election: any replica may lead": ("src/planner/planner_brokers.cc", " || !rules.unclean", ""),
    "election: a removed replica stays eligible": (ELECTIONS, " || !has(partition.replicas, node)", ""),
    "epochs: a follower's last epoch is not looked at": (LEADER, "place.lastEpoch != kNoLeaderEpoch", "false"),
    "epochs: an empty log keeps an epoch that its leader has not": (FOLLOWER, "if (cut >= log().end() && log().start()", "if (false && log().start()"),
    "epochs: deleted records are taken on trust": (LEADER, "isForeign = !isKnown &&", "isForeign = false && !isKnown &&"),
    "epochs: a client's later epoch is not refused": (
        PARTITION, "  if (currentLeaderEpoch > leaderEpoch_) return Error::unknownLeaderEpoch;\n", ""),
    "order: a new leader judges a gap at once": ("src/replica/leader_appends.cc", ".hadOtherLeader = ", ".hadOtherLeader = false && "),
    "order: a gap behind a refused batch breaks the sequence": ("src/storage/log_append.cc", "(isUnknown || leavesGap)", "isUnknown"),
    "healing: records that the others have deleted are waited for": (HEALER, "outcome.errorCode() == Error::offsetOutOfRange", "false"),
    "healing: a suspicion in a gap stays in its segment": ("src/storage/log_read.cc", "place = std::max(from, segment.base());", "place = from;"),
    "start: a replica that was moved away is kept": ("src/broker/module_storage.cc", "id, guard_->isContinued(), isListed)", "id, false, isListed)"),
    "peers: a greeting tells no address": ("src/peer/server.cc", "if (handlers_.greeted)", "if (false)"),
    "peers: nobody tells where the voters are": ("src/controller/controller.cc", "addresses_.heard(id, address);", "std::ignore = address;"),
    "a deposed leader acknowledges what waited": (PARTITION, "    if (wasLeader) asLeader_.resign();\n", ""),
    "a new leader tells a latest offset at once": (PARTITION, "if (highWatermark_ < asLeader_.epochStart()) return Result", "if (false) return Result"),
    "racks: a follower serves what is not committed": (FOLLOWER, "std::min(leaderHighWatermark_, log().end())", "log().end()"),
    "throttles: replicas in sync are held back": (
        PARTITION, "if (mayBeAwaited(replica) || isBalancingTo(replica))", "if (isBalancingTo(replica))"),
    "healing: damage is not mended": (HEALER, "if (!isEarly && !ailing.needsRefill", "if (false && !ailing.needsRefill"),
    "healing: a withdrawal for space allows a refill": (HEALER, "if (askedRefill[each.id] == found->second.needsRefill) ", ""),
    "reads: an unreadable list of aborted transactions is empty": (PARTITION, "if (!found) return found.failure();\n  if (found->empty()", "if (!found || found->empty()"),
    "reads: a header that overhangs is waited for": ("src/storage/log_read.cc", "skips || overhangs", "skips || (overhangs && false)"),
    "reads: records that are not ready count as none": (PARTITION, "if (!slice.isReady()) fetched", "if (false) fetched"),
    "reads: any gap is believed": ("src/storage/log_read.cc", " && from >= log_.segments.gapsEnd()", " && false"),
    "reads: a gap behind a damaged batch is believed": ("src/storage/segment.cc", "passedBytes > 0 &&", "false &&"),
    "reads: an unreadable replica stays": (HEALER, " || partition.isUnreadable()", ""),
    "healing: an offline leader drops its followers": (LEADER, "replica_.offlineReason() || ", ""),
    "full disk: a copy goes on behind a write that failed": ("src/storage/log_append.cc", "compaction's.\n  if (next_ != before)", "\n  if (false)"),
}

TARGETS = ["test/sim/cluster/mq_sim", "test/unit/replica/replica_test", "test/scenario/controller_scenario", "mq"]


def hunt(directory, seeds):
    sim, directed = (str(pathlib.Path(directory).resolve() / target) for target in TARGETS[:2])
    if found := planting.broken_scenarios(directory, "controller"):
        return found
    if (ran := planting.run([directed, "--abort-after=1"], timeout=600, errors="replace")).returncode != 0:
        return re.findall(r"TEST CASE: +(.*)", ran.stdout)[:1] or [f"a failed check in a directed run ({ran.stderr[:100]!r})"]
    if found := planting.broken_processes(directory, "test/cluster/members_test.py"):
        return found
    if (ran := planting.run([sim, "--runs", str(seeds), "--nodes", "4"], timeout=3600)).returncode != 0:
        broken = re.search(r"seed (\d+): BROKEN: (.*)", ran.stdout)
        return [f"seed {broken[1]} ({broken[2][:70]})" if broken else f"a failed check in a run ({ran.stderr[:100]!r})"]
    return []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 40, hunt))
