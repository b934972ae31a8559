#!/usr/bin/env python3
"""Takes out the protections against stale replicas and differing settings, one at a time; the simulation must notice.

    test/sim/planted_safety.py [--list] [--seeds 200] [--build build] [NAME...]        in a tree without changes

A name begins with the kind of fault (mq_sim --fault) that needs the protection. Only runs of that kind are tried.
"""
import pathlib
import re
import sys

import planting

COMEBACK, COMPARISON, ELECTIONS, LEADERLESS, SAFETY = (
    f"src/elections/{name}.cc" for name in ("comeback", "log_comparison", "elections", "leaderless", "safety_settings"))

FAULTS = {
    "rollback: every restart is trusted": (COMEBACK, "? older : unproven;", "? older : current;"),
    "rollback: any clean stop proves a directory current": (
        COMEBACK, "before != nullptr && before->incarnation == now.stoppedIncarnation", "!now.mayLack"),
    "rollback: an unverified replica may lead": (ELECTIONS, "return !hasOneCandidate &&", "return false && !hasOneCandidate &&"),
    "rollback: one log is enough for a comparison": (LEADERLESS, "readable.size() >= 2", "readable.size() >= 1"),
    "rollback: the first log wins a comparison": (COMPARISON, "if (isMoreComplete(", "if (false && isMoreComplete("),
    "rollback: a voter that has forgotten entries counts": (
        "src/raft/rollback.cc", "if (known == memory_.voters.end() || lastIndex", "if (true || known == memory_.voters.end() || lastIndex"),
    "crash-all: two logs are enough under page-cache": (LEADERLESS, "isSynced && readable", "readable"),
    "skew: the controller follows its own file": (
        ELECTIONS, "defaults_(enforcedTopicDefaults(settings.topicDefaults, image))", "defaults_(settings.topicDefaults)"),
    "skew: a leader follows its own file": (
        "src/replica/partitions.cc",
        "elections::enforcedTopicDefaults(config_.settings().topicDefaults, *image)", "config_.settings().topicDefaults"),
    "skew: one node's page-cache wins": (SAFETY, "safest.isSynced || safety.isSynced", "safest.isSynced && safety.isSynced"),
    "skew: one node allows unclean elections": (
        SAFETY, "safest.isUncleanAllowed && safety.isUncleanAllowed", "safest.isUncleanAllowed || safety.isUncleanAllowed"),
    "skew: the lowest min.insync.replicas wins": (SAFETY, "std::ranges::max(safest.minInSync", "std::ranges::min(safest.minInSync"),
    "old: a segment takes a gap of any size": ("src/storage/log_append.cc", "isFar = batch", "isFar = false && batch"),
    "limits: a loaded abort without partitions ends at once": ("src/coordinator/marker_writer.cc", "if (ended.partitions.empty())", "if (false)"),
    "expiry: tombstones expire whatever other replicas hold": (
        "src/storage/log_clean.cc", "if (log_.offsets.limitsExpiry()) plan.", "if (false) plan."),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    program = str(pathlib.Path(directory).resolve() / TARGETS[0])
    ran = planting.run([program, "--runs", str(seeds), "--fault", planting.planted_name(FAULTS).partition(":")[0]], timeout=3600)
    if broken := re.search(r"seed (\d+): BROKEN: (.*)", ran.stdout):
        return [f"seed {broken[1]} ({broken[2][:110]})"]
    return [f"a failed check in a run ({ran.stderr[:100]!r})"] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 200, hunt))
