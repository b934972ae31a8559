#!/usr/bin/env python3
"""Takes out the protections of tiered storage, one at a time; the simulation or a process test must notice.

    test/sim/planted_tier.py [--list] [--seeds 100] [--build build] [NAME...]        in a tree without changes
"""
import pathlib
import re
import sys

import planting

PARTITION, SWEEP, UPLOAD, OBJECTS, LOCAL, GUARD = (
    f"src/tier/{name}.cc" for name in ("tiered_partition", "sweep", "upload", "objects", "local_retention", "store_guard"))

FAULTS = {
    "a replica deletes what it has not read back": (LOCAL, "if (seen) seen = co_await readBack(context_.store, std::move(*objects));", ""),
    "an upload is committed without a read-back": (PARTITION, "readBack(store, std::move(added))", "readBack(store, {})"),
    "the store's identity is not checked": (GUARD, "if (identity.id.isZero()) co_return", "if (image) co_return"),
    "a clone's claim is ignored": (GUARD, "mark.number >= own.generation &&", "mark.number < 0 &&"),
    "an adopter ignores its predecessor": ("src/tier/ownership.cc", "if (*runs || newest > adoptedAt)", "if (adoptedAt < 0)"),
    "a lost marker identifies its transaction": (
        "src/tier/compaction.cc", "byStart[{aborted.first, aborted.producer}] = aborted", "byStart.insert({{aborted.last, {}}, aborted})"),
    "the local cleaner drops tombstones of tiered keys": (
        "src/storage/log_clean.cc", "  plan.deleteRetentionMs =", "  plan.isTail = false;\n  plan.expiresBelow = range.uncleanable;\n  plan.deleteRetentionMs ="),
    "replicas start apart when tiering is off": ("src/planner/planner_tier.cc", "head.isEmpty() ? head.discardedEnd : head.end", "head.start"),
    "freeing space needs a write": (PARTITION, "isTrimFailing_ = !changed;", ""),
    "the sweep deletes attempts that may still be committed": (SWEEP, "attempt.epoch >= rules.epoch &&", "attempt.epoch < LeaderEpoch(0) &&"),
    "the sweep leaves the objects of failed attempts": (SWEEP, "return attempt.sequence > rules.head.sequence &&", "return attempt.sequence > 0 &&"),
    "objects lack their aborted transactions": (UPLOAD, "meta.aborted = overlapping(pinned.aborted, meta.offsets);", ""),
    "a download is not checked": (OBJECTS, "return crc32c(bytes) == crc ?", "return crc32c(bytes) == crc || true ?"),
    "a recall does not wait for the followers": (PARTITION, " && partition_->followers().notRecalled().empty();", ";"),
    "the head has the time of the newest object": (
        PARTITION, "maxTimestamp = std::max(maxTimestamp, object.maxTimestamp);", "maxTimestamp = object.maxTimestamp;"),
}

TARGETS = ["test/sim/cluster/mq_sim", "mq"]
# Random runs hardly ever let a deposed leader sweep while its successor uploads.
DIRECTED = ["test/cluster/tier_test.py", "test_the_upload_of_a_later_leader_stays_until_its_sequence_is_taken"]


def hunt(directory, seeds):
    if found := planting.broken_processes(directory, *DIRECTED):
        return found
    program = str(pathlib.Path(directory).resolve() / TARGETS[0])
    for kind in (["--tiers"], ["--fault", "tiered"]):
        ran = planting.run([program, "--runs", str(seeds), *kind], timeout=3600)
        if broken := re.search(r"seed (\d+): BROKEN: (.*)", ran.stdout):
            return [f"seed {broken[1]} with {' '.join(kind)} ({broken[2][:110]})"]
        if ran.returncode != 0:
            return [f"a failed check in a run ({ran.stderr[:100]!r})"]
    return []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 100, hunt))
