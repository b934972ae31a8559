#!/usr/bin/env python3
"""Takes out the rules that keep a recovery from destroying records, one at a time; `mq_sim --recovery` must notice.

    test/sim/planted_recovery.py [--list] [--seeds 200] [--build build] [NAME...]        in a tree without changes
"""
import pathlib
import sys

import planting

FAULTS = {
    "proof: a partition that the metadata does not assign is deleted": (
        "src/storage/log_directory_partitions.cc", "if (how > Removal::moved)",
        "if (how == Removal::damaged)"),
    "proof: a stored high watermark shows what was not acknowledged": (
        "src/replica/partition_follower.cc", "isDiverged ? log().end() : ", ""),
    "proof: retention follows the wall clock": ("src/storage/log_start.cc", "log_.home->wall.now()", "log_.home->shard.wallNow()"),
    "time: a broker accepts older metadata": ("src/broker/rollback_guard.cc", "if (lineage == quorum::Lineage::rolledBack)", "if (false)"),
    "time: all recoveries skip to the same producer id": (
        "src/quorum/quorum_recovery.cc", "generations * kSkippedProducerIds", "kSkippedProducerIds"),
    "time: two rebuilt quorums never meet": ("src/quorum/discovery.cc", "return member != nullptr &&", "return member == nullptr ||"),
    "election: the first live replica wins": ("src/elections/log_comparison.cc", "if (isBetterLog(", "if (false && isBetterLog("),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    ran = planting.run([pathlib.Path(directory).resolve() / TARGETS[0], "--recovery", "--runs", str(seeds)], timeout=3600)
    return [(ran.stdout or ran.stderr).partition("\n")[0][:120]] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 200, hunt))
