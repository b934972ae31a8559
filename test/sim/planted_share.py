#!/usr/bin/env python3
"""Breaks the rules of share groups, one at a time; the simulation must notice.

    test/sim/planted_share.py [--list] [--seeds 60] [--build build] [NAME...]        in a tree without changes

Faults named `random:` are for `mq_sim --fault share`, and the others for `mq_sim --queues`.
"""
import pathlib
import sys

import planting

STATES, PARTITION, STORE, WALK, SERVICE = (
    f"src/share/{name}.cc" for name in ("record_states", "share_partition", "share_partition_store", "log_walk", "service"))

FAULTS = {
    "random: a held record is stored as finished": (STATES, "isHeld ? State::available :", "isHeld ? State::finished :"),
    "random: accepts above the start are not stored": (
        STATES, "writeUpTo(run.offsets.first, State::finished, 0);", "writeUpTo(run.offsets.first, State::available, 0);"),
    "random: the end of a session releases all locks": (STATES, "if (run.holder == holder) conclude", "if (run.holder != 0) conclude"),
    "random: a failed dead letter is dropped": (
        STORE, "if (!end) co_return end.failure();", "if (!end) { states_->finishArchiving(runs); co_return end.failure(); }"),
    "an accept is confirmed before it is stored": (PARTITION, "if (!applied || std::ranges", "if (true || std::ranges"),
    "a held record uses up an attempt in a failover": (STATES, "(isHeld ? 1 : 0)", "(isHeld ? 0 : 0)"),
    "records that are not stored free their locks": (STATES, "if (run.deliveries > 0) closed_", "if (false) closed_"),
    "a new session does not check the generation": (PARTITION, "neededCall = call_.number + 1;", "neededCall = 1;"),
    "the first start is not stored": (STORE, "states->requireStore();", ";"),
    "the state outlives an unclean election": (STORE, "if (*common < states->end()) {", "if (false) {"),
    "the state outlives a return to the first log": (STORE, "call.state.lineage = lineage_;", ";"),
    "a damaged batch is sent": (WALK, "identity != verified &&", "false &&"),
    "aborted records are delivered": (WALK, "if (*isAborted ||", "if (false ||"),
    "a waiter that takes nothing wakes nobody": (SERVICE, "found->second.partition.wakeLongestWaiter();", "return;"),
    "records that were not sent keep their attempt": (STATES, "--run.deliveries;", ";"),
    "coordinators stop at the disk's floor": (
        "src/storage/log_directory_space.cc", "now = space.available < severeBelow ? DiskShortage::severe : DiskShortage::belowFloor", "now = DiskShortage::exhausted"),
    "a transaction takes a partition that its coordinator does not know": (
        "src/coordinator/transaction_coordinator.cc", "const bool isSame = topic", "if (true) return {};\n  const bool isSame = topic"),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    kind = ["--fault", "share"] if planting.planted_name(FAULTS).startswith("random:") else ["--queues"]
    ran = planting.in_time([pathlib.Path(directory).resolve() / TARGETS[0], *kind, "--runs", str(seeds)], 3600)
    if ran is None:
        return ["a run that did not end"]
    return [(ran.stdout or ran.stderr).partition("\n")[0][:120]] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 60, hunt))
