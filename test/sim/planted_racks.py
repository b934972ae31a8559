#!/usr/bin/env python3
"""Makes the answer to "what stops if this rack fails?" wrong, in one way at a time; `mq_sim --racks` must notice.

    test/sim/planted_racks.py [--list] [--seeds 40] [--build build] [NAME...]        in a tree without changes
"""
import sys

import planting

RACKS = "src/monitor/rules/racks.cc"

FAULTS = {
    "a partition needs no in-sync replicas": (RACKS, "replicas - failed < topic.inSyncNeeded(replicas)", "topic.inSyncNeeded(replicas) == 0"),
    "a partition needs one more replica": (RACKS, "replicas - failed < topic.inSyncNeeded(replicas)", "replicas - failed <= topic.inSyncNeeded(replicas)"),
    "the quorum survives any rack": (RACKS, "losses[rack].losesQuorum = true;", "losses[rack].losesQuorum = false;"),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    return planting.broken_seeds(directory, "--racks", seeds)


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 40, hunt))
