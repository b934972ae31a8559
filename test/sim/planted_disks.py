#!/usr/bin/env python3
"""Plants faults in the placement of a log and in the commit of a move, one at a time, and checks that the unit tests find each."""
import pathlib
import re
import sys

import planting

MOVES = "src/storage/disks/moves.cc"
COPY = "src/storage/disks/log_move.cc"
FAULTS = {
    "appends go on before the commit is durable": (MOVES, "source.id});\n  co_await storedOrFailed();\n", "source.id});\n"),
    "the commit does not name the old copy": (MOVES, "{.disk = target.id, .spare = source.id}", "{.disk = target.id}"),
    "a cancelled move commits": (MOVES, "if (table.replica(id).target != target.id) co_return", "if (false) co_return"),
    "the log start is left behind": (MOVES, "source.directory->catalog", "directory.catalog"),
    "the high watermark is left behind": (MOVES, "id.topic, *offsets}", "id.topic, {offsets->mark, Offset(0), offsets->compactedEverywhere}}"),
    "the files of the copy are not synced": (COPY, "    file->sync();\n", ""),
    "the directory of the copy is not synced": (COPY, "files.syncDirectory(path); });\n}", "files.exists(path); });\n}"),
    "the last records are not copied": (COPY, "  co_await copySegments(0);\n", ""),
    "the last snapshots are not copied": (COPY, "const bool isLast = static_cast<bool>(switching_);", "const bool isLast = false;"),
    "journal entries are not released": (COPY, "kMoveDrainLimit; !isQuiet();", "kMoveDrainLimit; !switching_.mayRun();"),
    "a truncation goes unnoticed": (COPY, "!switching_ && moving_.isCancelled()", "false"),
    "a first write does not wait for its entry": (
        "src/storage/disks/placement.cc", "co_await directory.failureSignal.unlessRaised<void>(stored());", "tasks.add(stored());"),
}
TARGETS = ["test/unit/disks/disks_test"]


def hunt(directory, _seeds):
    ran = planting.run([str(pathlib.Path(directory).resolve() / TARGETS[0]), "--abort-after=1"], timeout=600, errors="replace")
    return re.findall(r"TEST CASE: +(.*)", ran.stdout)[:1] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 1, hunt))
