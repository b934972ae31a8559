#!/usr/bin/env python3
"""Takes out the rules that keep an election from losing records, one at a time.

    test/sim/planted_elections.py [--list] [--seeds 100] [--build build] [NAME...]        in a tree without changes

A name begins with the search of test/model that must notice, with "cascades" for `mq_sim --cascades`, or with "scenarios".
"""
import pathlib
import re
import sys

import planting

BROKERS = "src/planner/planner_brokers.cc"
LEADERLESS = "src/elections/leaderless.cc"
LEADER_COMMITS = ("src/replica/followers.cc", " && eligible_.empty()", "")
ELECTED = "  const bool hasLeader = findLeader(partition, judge);\n"
DROP = "  if (hasLeader && partition.isr.size() >= rules.minInSync) partition.eligibleLeaders.clear();\n"
CONTROLLER_DROPS = ("src/elections/elections.cc", ELECTED, ELECTED + DROP)

FAULTS = {
    "crashes-min-1: a leader commits beside an eligible replica": LEADER_COMMITS,
    "cascades: a leader commits beside an eligible replica": (*LEADER_COMMITS[:2], " && true"),
    "page-cache-outage: the controller ends an eligibility": CONTROLLER_DROPS,
    "cascades: the controller ends an eligibility": (*CONTROLLER_DROPS[:2], ELECTED + DROP.replace("hasLeader", "!!hasLeader")),
    "backup-after-new-disk: a directory that returns is trusted": ("src/elections/comeback.cc", "directory.lastIncarnation == stoppedIncarnation", "true"),
    "backup-and-move: the target of a move verifies a backup": (LEADERLESS, "assigned.empty() ? nodes : assigned", "nodes"),
    "stops: a stop begins unprepared": (BROKERS, "!beat.prepared ||", "true ||"),
    "page-cache-to-fsync: two logs suffice at once": ("src/elections/elections.cc", "if (isUnsynced(", "if (false && isUnsynced("),
    "deletions: an older copy beats an emptied log": ("src/elections/log_comparison.cc", "&& log.start >= other.end", "&& false"),
    "unclean: the losers are not marked": ("src/elections/log_comparison.cc", "  markDiverged(partition);\n", ""),
    "volume: without the case noCandidate": (LEADERLESS, "return {Case::noCandidate}", "return {Case::soleInDoubt}"),
    "restore-of-two: without the case tooFewLogs": (LEADERLESS, "!unknown.empty() && !areTwoEnough", "readable.empty() && !unknown.empty()"),
    "scenarios: without the case allDamaged": (LEADERLESS, "return {Case::allDamaged}", "return {Case::noCandidate}"),
    "backup-after-new-disk: without the case soleInDoubt": (LEADERLESS, "if (isSoleCandidateInDoubt(partition))", "if (false)"),
    "scenarios: without the case onlyOlderCopies": (LEADERLESS, "if (areAllOlder && !others.empty())", "if (false)"),
    "power: without the case bestCandidate": (LEADERLESS, "return {Case::bestCandidate}", "return {Case::noCandidate}"),
}

TARGETS = ["test/sim/cluster/mq_sim", "test/model/mq_model", "test/scenario/controller_scenario"]


def hunt(directory: str, seeds: int) -> list[str]:
    simulator, verifier = (pathlib.Path(directory).resolve() / target for target in TARGETS[:2])
    search = planting.planted_name(FAULTS).partition(":")[0]
    if search == "scenarios":
        return planting.broken_scenarios(directory, "controller")
    if search == "cascades":
        return re.findall(r"seed \d+: BROKEN: .{0,90}", planting.run([simulator, "--cascades", "--runs", str(seeds)], timeout=3600).stdout)[:1]
    return re.findall(r"^FAILED +(.*: breaks .*)", planting.run([sys.executable, "test/model/run.py", "--verifier", verifier, search]).stdout, re.M)


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 100, hunt))
