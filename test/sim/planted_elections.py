#!/usr/bin/env python3
"""Takes out the rules that keep an election from losing records, one at a time.

    test/sim/planted_elections.py [--list] [--seeds 100] [--build build] [NAME...]        in a tree without changes

A name begins with the search of test/model that must notice, or with "cascades" for `mq_sim --cascades`.
"""
import pathlib
import re
import sys

import planting

BROKERS = "src/controller/planner_brokers.cc"
LEADER_COMMITS = ("src/replica/followers.cc", " && eligible_.empty()", "")
CONTROLLER_DROPS = ("src/controller/older_leaders.cc", "rules.clusterVersion < metadata::kClusterVersionEligibility", "true")

FAULTS = {
    "level-4-min-1: a leader commits beside an eligible replica": LEADER_COMMITS,
    "cascades: a leader commits beside an eligible replica": (*LEADER_COMMITS[:2], " && true"),
    "page-cache-outage: the controller ends an eligibility": CONTROLLER_DROPS,
    "cascades: the controller ends an eligibility": (*CONTROLLER_DROPS[:2], "!false"),
    "backup-after-new-disk: a directory that returns is trusted": (BROKERS, "at[1] == stoppedIncarnation_", "true"),
    "backup-and-move: the target of a move verifies a backup": ("src/controller/older_copies.h", "!std::ranges::all_of(nodes, isAdded)", "false"),
    "stops: a stop begins unprepared": (BROKERS, "!beat.prepared ||", "true ||"),
    "page-cache-to-fsync: two logs suffice at once": ("src/controller/elections.cc", "if (isUnsynced(", "if (false && isUnsynced("),
    "deletions: an older copy beats an emptied log": ("src/controller/log_comparison.cc", "&& log.start >= other.end", "&& false"),
    "unclean: the losers are not marked": ("src/controller/log_comparison.cc", "  Elections::markDiverged(partition);\n", ""),
}

TARGETS = ["test/sim/cluster/mq_sim", "test/model/mq_model"]


def hunt(directory: str, seeds: int) -> list[str]:
    simulator, verifier = (pathlib.Path(directory).resolve() / target for target in TARGETS)
    search = planting.planted_name(FAULTS).partition(":")[0]
    if search == "cascades":
        return re.findall(r"seed \d+: BROKEN: .{0,90}", planting.run([simulator, "--cascades", "--runs", str(seeds)], timeout=3600).stdout)[:1]
    return re.findall(r"^FAILED +(.*: breaks .*)", planting.run([sys.executable, "test/model/run.py", "--verifier", verifier, search]).stdout, re.M)


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 100, hunt))
