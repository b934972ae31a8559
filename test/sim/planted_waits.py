#!/usr/bin/env python3
"""Plants a fault in each wait of a request and in the way of a batch, and checks that the simulation finds it."""
import pathlib
import re
import sys

import planting

CONNECTION = "src/kafka/connection.cc"
BATCHES = "src/kafka/produce_batches.cc"
APPENDS = "src/replica/leader_appends.cc"
FAULTS = {
    "login: a frame is read during a step": (CONNECTION, ".isLoggingIn = isLoggingIn_,", ".isLoggingIn = false,"),
    "earlier requests: a request overtakes": (CONNECTION, ".unanswered = unanswered_,", ".unanswered = isLoggingIn_ ? unanswered_ : 0,"),
    "unread responses: they pile up": (CONNECTION, ".unsentBytes = unsentBytes_,", ".unsentBytes = 0,"),
    "resuming: a paused broker serves at once": (CONNECTION, ".isResuming = server_.isResuming(),", ".isResuming = false,"),
    "quota: a throttled client is read": (CONNECTION, ".isThrottled = throttledUntil_.has_value(),", ".isThrottled = false,"),
    "disk: unwritten frames are not counted": (CONNECTION, "permit.countAmong(unwritten_);", "permit.leaveQueue(0);"),
    "large request: it takes no place": (CONNECTION, "  head.key = *key;", "  head.key = *key, head.hasPlace = true;"),
    "listing: it takes no place": (CONNECTION, "request.connection.wait(Wait::listing, request.permit);", "kj::Promise<void>(kj::READY_NOW);"),
    "turn: it never ends": ("src/kafka/admission.cc", "turnLength() < kTurnMax;", "turnLength() < 1h;"),
    "memory: a frame is never refused": ("src/kafka/buffer_pool.cc", "claim).tryBorrow(capacity);", "claim).overdraw(capacity);"),
    "batch: a request outlasts its deadline": (BATCHES, "deadline <= now)", "deadline <= now - 1h)"),
    "batch: one that ends unwritten keeps its frame": (BATCHES, "  written(here);\n", "  if (result) written(here);\n"),
    "batch: a timeout counts as a commit": (APPENDS, "  if (isLate)\n", "  if (false)\n"),
    "batch: a partition that goes leaves it waiting": (APPENDS, "{&syncing_, &committing_}", "{&syncing_}"),
}
TARGETS = ["test/sim/requests/waits_test"]


def hunt(directory, _seeds):
    ran = planting.run([pathlib.Path(directory).resolve() / TARGETS[0], "--abort-after=1"], timeout=600, errors="replace")
    return re.findall(r"TEST CASE: +(\w+)", ran.stdout)[:1] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 1, hunt))
