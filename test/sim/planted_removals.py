#!/usr/bin/env python3
"""Takes out the rules by which replicas remove records, one at a time; `mq_sim --removals` must notice.

    test/sim/planted_removals.py [--list] [--seeds 500] [--build build] [NAME...]        in a tree without changes
"""
import pathlib
import re
import sys

import planting

PARTITION, FOLLOWER, TIER = (f"src/replica/{name}.cc" for name in ("partition", "partition_follower", "partition_tier"))

FAULTS = {
    "a compaction outlives its settings": (PARTITION, "if (log_) log_->cancelCompaction();", ""),
    "a compaction of the store outlives its settings": (PARTITION, "removals_.notify();", ""),
    "a follower applies retention": (PARTITION, "    limits.ms = limits.bytes = -1;\n", ""),
    "a follower compacts further than its leader": (PARTITION, "decides ? storage::CompactionLimit{} : leaderCompacted_", "{}"),
    "a follower's tombstones expire first": ("src/storage/log_clean.cc", "std::min(plan.expiresBelow, limit_.tombstonesFrom)", "plan.expiresBelow"),
    "retention waits for full followers": ("src/storage/log_start.cc", "stall_->lasts = now - stall_->since >= kStalledAfter;", "stall_->lasts = false && now - stall_->since >= kStalledAfter;"),
    "a full follower's uncommitted records pin its segment": (FOLLOWER, "rollsAt = std::max(rollsAt, news.highWatermark);", "(void)0;"),
    "a new leader ends the compaction": (PARTITION, "if (isCutOff_) log_->cancel", "if (!decides) log_->cancel"),
    "recalled records pass for compacted": ("src/storage/log_prepend.cc", "log_.cleaning.truncateTo(older.start);", ""),
    "aborted records return with a recall": ("src/tier/recall.cc", "std::ranges::none_of(leftOut, contains)", "(void)contains, !leftOut.empty() || true"),
    "a truncated replica trusts its compaction": (FOLLOWER, "log().mayBeCompactedAbove(replica_.tierHead()->end)", "end < Offset(0)"),
    "a copy trusts its first leader's compaction": (PARTITION, "leader_ != leader && log_->lastStable", "false && log_->lastStable"),
    "a new leader ends a transaction that began before the log start": (TIER, "known->second.transactionFirst < Offset(0)) continue;", "true) (void)0;"),
    "a late marker is written": ("src/coordinator/marker_writer.cc", "leaderEpoch < partition->leaderEpoch()", "leaderEpoch < kNoLeaderEpoch"),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    ran = planting.run([str(pathlib.Path(directory).resolve() / TARGETS[0]), "--removals", "--runs", str(seeds)], timeout=3600)
    if broken := re.search(r"seed (\d+): BROKEN: (.*)", ran.stdout):
        return [f"seed {broken[1]} ({broken[2][:110]})"]
    return [f"a failed check in a run ({ran.stderr[:100]!r})"] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 500, hunt))
