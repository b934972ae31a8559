#!/usr/bin/env python3
"""Takes out the rules for deleted topics, one at a time; `mq_sim --kept` must notice.

    test/sim/planted_kept.py [--list] [--seeds 200] [--build build] [NAME...]        in a tree without changes
"""
import pathlib
import re
import sys

import planting

PLAN, FOLDERS, GROUPS = "src/planner/kept_topics.cc", "src/storage/log_directory_kept.cc", "src/coordinator/groups_kept.cc"
PRODUCERS, LEFTOVERS = "src/storage/producer_state.cc", "src/storage/disks/erasure.cc"

FAULTS = {
    "a replica that was not in sync counts as complete": (PLAN, " && std::ranges::count(candidates_, node) > 0;", ";"),
    "a restore ignores missing records": (PLAN, "if (count == 0) return {};", "if (count < 1000) return {};"),
    "an erasure leaves the objects": (PLAN, "std::ranges::move(tierRecordsForErasure(kept), std::back_inserter(records));", ""),
    "a lost end goes unnoticed": (FOLDERS, ".formerEnd = std::max(folder.highWatermark, folder.acknowledged)", ".formerEnd = folder.mark"),
    "open transactions stay open": ("src/replica/partition_restored.cc", "restoredEpoch_ == LeaderEpoch(0)", "restoredEpoch_ >= LeaderEpoch(0)"),
    "a group's offsets are not kept": (GROUPS, "if (!hasRoomToKeep(topic.id, now.image)) {", "if (hasRoomToKeep(topic.id, now.image)) {"),
    "members keep their positions": ("src/coordinator/groups.cc", "if (restored) removeMembers(", "if (false) removeMembers("),
    "a producer's sequence cannot jump": (PRODUCERS, "if (isFromBefore && isAhead) return", "if (false) return"),
    "a producer's sequence can jump again": (PRODUCERS, "if (isFromBefore && isAhead) return", "if (isAhead) return"),
    "the aborted transaction's producer is fenced for good": (PRODUCERS, "endsWithMarker && batch.epoch + 1 == producer.epoch", "false"),
    "the leader epoch stays below the namesake's": (PLAN, "raiseEpochs(plan.partitions, *other->topic);", "{}"),
    "a renamed topic takes writes by its id": (PLAN, "kept->deleted + kClientMetadataAgeMs;", "kept->deleted;"),
    "a renamed topic refuses them for an hour": (PLAN, "kClientMetadataAgeMs = 300'000", "kClientMetadataAgeMs = 3'600'000"),
    "a restore turns the retention off": (PLAN, "request.keepsAll ? withoutRetention", "true ? withoutRetention"),
    "an erasure leaves the journal": (LEFTOVERS, "if (journal) journal->eraseAtNextCheckpoint();", ""),
    "an erasure conceals the quarantine": (LEFTOVERS, "found.push_back({Leftover::Kind::quarantine, path});", "{}"),
    "an erasure does not wait for the objects": ("src/api/erasure.cc", "row.second.name == deletedTopic;", "false;"),
    "processes: a broker that was down misses the new name": (
        "src/storage/disks/kept.cc", "!name.empty() && name != log.name.topic", "name == \"\\n\""),
    "erased folders stay": ("src/broker/kept_logs.cc", ": image.keptTopic(id.topic) != nullptr;", ": true;"),
}

TARGETS = ["test/sim/cluster/mq_sim", "mq"]


def hunt(directory: str, seeds: int) -> list[str]:
    if planting.planted_name(FAULTS).startswith("processes"):  # the replica would be copied anew, which breaks no promise
        return planting.broken_processes(directory, "test/cluster/undo_topics_test.py",
                                         "test_a_broker_that_has_missed_a_deletion_and_a_new_name_keeps_its_files")
    ran = planting.run([str(pathlib.Path(directory).resolve() / TARGETS[0]), "--kept", "--runs", str(seeds)], timeout=3600)
    if broken := re.search(r"seed (\d+): BROKEN: (.*)", ran.stdout):
        return [f"seed {broken[1]} ({broken[2][:110]})"]
    return [f"a failed check in a run ({ran.stderr[:100]!r})"] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 200, hunt))
