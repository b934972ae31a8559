#!/usr/bin/env python3
"""Makes mq believe an unchecked byte or leave damage unrepaired, in one way at a time; `mq_sim --bad-bytes` must notice.

    test/sim/planted_checks.py [--list] [--seeds 300] [--build build] [NAME...]        in a tree without changes
"""
import sys

import planting

CHECK = "src/storage/log_check.cc"
READER = "src/storage/batch_reader.cc"

FAULTS = {
    "a fetch checks nothing": (CHECK, "if (!first) return true;", "if (!first || slice.length > 0) return true;"),
    "an eviction goes unnoticed": (CHECK, "checked_.forget({segment.version(),", "checked_.forget({0 * segment.version(),"),
    "a damaged journal stops the start": ("src/storage/journal/log_directory_journal.cc", "if (!hasOtherNodes ||", "if (hasOtherNodes ||"),
    "any epoch is believed": (READER, "if (!hasExpectedEpoch(batch, options_.epochs)) {", "if (false) {"),
    "a start tests no checksum": (READER, "return crc == BatchView(header_).crc() ?", "return crc == BatchView(header_).crc() || options_.untilOffset != Offset(INT64_MAX) ?"),
    "a last batch is not compared": ("src/replica/partition_follower.cc", "news.error != Error::none || !differs", "news.error != Error::none || !differs || theirs"),
    "a transaction index is believed": ("src/storage/segment.cc", "transactionIndex_.sum(*source) != abortedSum_", "!transactionIndex_.sum(*source)"),
    "an unreadable replica stays": ("src/replica/healer.cc", " || partition.isUnreadable()", ".has_value()"),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    return planting.broken_seeds(directory, "--bad-bytes", seeds)


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 300, hunt))
