#!/usr/bin/env python3
"""Takes out what keeps a cluster available, one piece at a time; `mq_sim --availability` must notice.

    test/sim/planted_availability.py [--list] [--seeds 200] [--build build] [NAME...]        in a tree without changes
"""
import pathlib
import sys

import planting

BROKERS, CONTROLLER, MAJORITY, MEMBERS, VOTERS = (
    f"src/{name}.cc" for name in ("planner/planner_brokers", "controller/controller", "quorum/live_majority", "quorum/members",
                                  "quorum/voter_watch"))


def forced(path, condition, value):
    return (path, condition, f"(true || ({condition}))" if value else f"(false && ({condition}))")


FAULTS = {
    "quorum: a change needs no live majority": forced(MAJORITY, "silent.size() * 2 < voters.size()", True),
    "quorum: a new disk never votes": forced(MEMBERS, "live && hasLostVote(office_.decided(), replica.id)", False),
    "quorum: a node that has left votes again": forced(MEMBERS, "present != nullptr && present->isVoter", True),
    "stall: the controller stays in office": forced(CONTROLLER, "vitals_.pace != elections::Pace::stalled && !isOutOfSpace()", True),
    "stall: a broker keeps its partitions": forced(BROKERS, "isHung || (vitals.hasSlowDisk && dependants() == Dependants::none)", False),
    "stall: a slow voter takes the office": forced(CONTROLLER, "voters_.isFit(local_.core(), *next, shard_.now())", True),
    "stall: slow brokers take partitions": forced(BROKERS, "now.vitalsOf(id)->pace == elections::Pace::normal", True),
    "stall: old metadata is served": forced("src/broker/cluster_contact.cc", "node_.controller->waits().staleOffset", False),
    "stall: /livez hears only shard 0": forced("src/broker/watchdog.cc", "shards_[i].response >= kStalledTicks", False),
    "clone: a refused process goes on": forced(CONTROLLER, "witness != kNoNode", False),
    "clone: a later registration is ignored": forced("src/broker/registration.cc", "latest->epoch <= epoch_", True),
    "health: voters are not reported": forced(VOTERS, "!problem.empty()", False),
    "health: an idle disk is not tested": forced("src/broker/watchdog.cc", "tick % kProbeTicks == 0", False),
    "health: vanished logs stay online": forced("src/storage/log_watch.cc", "before.contains(name)", False),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    ran = planting.run([pathlib.Path(directory).resolve() / TARGETS[0], "--availability", "--runs", str(seeds)], timeout=3600)
    return [(ran.stdout or ran.stderr).partition("\n")[0][:130]] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 200, hunt))
