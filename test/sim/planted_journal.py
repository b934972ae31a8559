#!/usr/bin/env python3
"""Plants faults in the journal and the tails, one at a time, and checks that the storage unit tests find each."""
import pathlib
import re
import sys

import planting

FILES = "src/storage/journal/files.cc"
LOG = "src/storage/journal/log_journal.cc"
TAIL = "src/storage/tail_file.cc"
FAULTS = {
    "a frame is not synced": (FILES, "  file_->sync();\n", ""),
    "a failed write of a shard counts": ("src/storage/journal/journal.cc", "  if (!failure) {", "  if (true) {"),
    "a checkpoint syncs no log": ("src/storage/journal/shard_journal.cc", "owed.emplace_back(key, log->entries())", "owed.emplace_back(key, 0)"),
    "an entry counts behind a write that bypassed": (LOG, " || entry->offsets.first > end", ""),
    "a failed sync releases entries": (LOG, "  if (hasFailed()) return;\n", ""),
    "a truncation does not wait for the release": ("src/storage/log_truncate.cc", "  co_await log_.journal.releaseAll();\n", ""),
    "a removal does not wait for the release": ("src/storage/log_parts.cc", "  co_await journal.releaseAll();\n", ""),
    "retention does not wait for the release": ("src/storage/log_start.cc", "std::min(storedStart_, log_.journal.voidEnd())", "storedStart_"),
    "compaction does not wait for the release": ("src/storage/log_clean.cc", "  bound = std::min(bound, log_.journal.voidEnd());\n", ""),
    "a replay syncs no segment": ("src/storage/journal/replay.cc", "std::exchange(unsynced_, {})) file->sync();", "std::exchange(unsynced_, {})) file->size();"),
    "an erased log start counts as gone": ("src/storage/catalog.cc", " || erasedStarts_.contains(name)", ""),
    "recovery does not sync a truncation": ("src/storage/recovery.cc", "    if (!log_.wasClean) syncLastChanges();\n", ""),
    "a partial write is not synced": (
        "src/storage/log_durability.cc", "segment) {\n  log_.journal.bypassUntilSynced();\n", "segment) {\n"),
    "a missing frame is not noticed": ("src/storage/journal/scan.cc", "if (header.number > next_) noteMissing();", ""),
    "a sync leaves the tail unwritten": (TAIL, "  writeOut();\n  file_->sync();", "  file_->sync();"),
    "a tail outgrows its reserved space": ("src/storage/segment.cc", "  if (!reserve(capacity)) return false;\n", ""),
    "an append that waits for nothing is deferred": ("src/storage/log_tail.cc", " && awaitsDurability", ""),
    "a log without files forgets where it began anew": (
        "src/storage/log_truncate.cc", "if (!failed) failed = co_await log_.start.store",
        "if (log_.durability.isListed()) failed = co_await log_.start.store"),
}
TARGETS = ["test/unit/storage/storage_test"]


def hunt(directory, _seeds):
    program = str(pathlib.Path(directory).resolve() / TARGETS[0])
    ran = planting.run([program, "-tc=journal*,tail*,*begins anew*", "--abort-after=1"], timeout=600, errors="replace")
    return re.findall(r"TEST CASE: +(.*)", ran.stdout)[:1] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 1, hunt))
