#!/usr/bin/env python3
"""Takes out the protections of tiered storage, one at a time; the simulation must notice.

    test/sim/planted_tier.py [--list] [--seeds 100] [--build build] [NAME...]        in a tree without changes
"""
import pathlib
import re
import sys

import planting

PARTITION, SWEEP, UPLOAD, OBJECTS = (f"src/tier/{name}.cc" for name in ("tiered_partition", "sweep", "upload", "objects"))

FAULTS = {
    "local retention does not wait for the upload": (PARTITION, "std::min({partition_->tieredEnd(), ", "std::min({"),
    "a failed put is committed": (UPLOAD, "if (!stored) co_return stored.failure();", "if (false && !stored) co_return stored.failure();"),
    "the sweep deletes attempts that may still be committed": (
        SWEEP, "return key.parsed.attempt.sequence > sequence; }", "return key.parsed.attempt.sequence > sequence + 1; }"),
    "the sweep leaves the objects of failed attempts": (
        SWEEP, "return key.parsed.attempt.sequence > sequence; }", "return key.parsed.attempt.sequence >= 0; }"),
    "objects lack their aborted transactions": (UPLOAD, "meta.aborted = overlapping(pinned.aborted, meta.offsets);", ""),
    "a download is not checked": (OBJECTS, "return crc32c(bytes) == crc ?", "return crc32c(bytes) == crc || true ?"),
    "a recall does not wait for the followers": (PARTITION, " && partition_->followers().notRecalled().empty();", ";"),
    "the head has the time of the newest object": (
        PARTITION, "maxTimestamp = std::max(maxTimestamp, object.maxTimestamp);", "maxTimestamp = object.maxTimestamp;"),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    program = str(pathlib.Path(directory).resolve() / TARGETS[0])
    ran = planting.run([program, "--runs", str(seeds), "--fault", "tiered"], timeout=3600)
    if broken := re.search(r"seed (\d+): BROKEN: (.*)", ran.stdout):
        return [f"seed {broken[1]} ({broken[2][:110]})"]
    return [f"a failed check in a run ({ran.stderr[:100]!r})"] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 100, hunt))
