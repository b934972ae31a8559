#!/usr/bin/env python3
"""Cuts the power of a node's disk under load, below a real file system. After each cut it makes the checks of crash.py.

    power_cuts.py --cuts 200                      half of them on ext4, and half on XFS
    power_cuts.py --set durability=page-cache     must find a loss

It needs root, FUSE and loop devices. The seed decides the choices of the test, but not the timing of the node.
"""
import argparse
import collections
import contextlib
import ctypes
import os
import pathlib
import random
import re
import sys
import threading
import time
import unittest
import urllib.request

import crash
from power_loads import SHAPES, WAIT_SECONDS, Consumer, Producer
from support import openmetrics
from support.bench import volumes
from support.node import Node, free_port
from support.records import Client
from support.wire import eventually

# The topics that each load writes. Most run alone, because the flushes of one load would hide a missing flush of another.
LOADS = {name: [name] for name in SHAPES} | {"mixed": ["lone", "keyed", "busy"]}
CUTS_PER_VOLUME = 10  # each check reads all records, so their number must stay small
SMALL_JOURNAL = 1 << 20


def kernel_offers_io_uring():
    """With the count of a ring's completions, which old kernels do not show."""
    io_uring_setup = 425
    ring = ctypes.CDLL(None).syscall(io_uring_setup, 1, ctypes.create_string_buffer(120))
    if ring < 0:
        return False
    details = pathlib.Path(f"/proc/self/fdinfo/{ring}").read_text()
    os.close(ring)
    return "CqTail:" in details


def has_used_io_uring(pid):
    """Whether the kernel has completed a request on one of mq's rings. libuv may have rings too, with 64 entries or more."""
    for path in pathlib.Path(f"/proc/{pid}/fdinfo").iterdir():
        with contextlib.suppress(OSError):  # closed meanwhile
            ring = re.search(r"^SqMask:\s*(\w+).*^CqTail:\s*(\d+)", path.read_text(), re.M | re.S)
            if ring and int(ring[1], 16) + 1 < 64 and int(ring[2]) > 0:
                return True
    return False


class Machine:
    """A node on its own disk, and all that it has told its clients."""

    def __init__(self, node, volume, chance):
        self.node, self.volume, self.random = node, volume, chance
        self.http_port = free_port()
        self.arguments = [*node.arguments, "--http-listen", f"127.0.0.1:{self.http_port}"]
        self.counts = collections.Counter()
        self.start(SMALL_JOURNAL)
        with Client(node.port, WAIT_SECONDS) as client:
            for topic, shape in SHAPES.items():
                assert client.create_topic(topic, shape.partitions, internal_segment_bytes=shape.segment_bytes) == 0
            assert client.create_topic("idempotent", 1, internal_segment_bytes=1 << 18) == 0
        trimmed = {("idempotent", 0): crash.Partition()}
        self.idempotent = crash.Producer("idempotent", "idempotent", trimmed["idempotent", 0], 0, True, self.new_random())
        self.churn = crash.Churn(trimmed, self.new_random())
        self.partitions = trimmed | {(topic, index): crash.Partition() for topic, shape in SHAPES.items() for index in range(shape.partitions)}

    def new_random(self):
        return random.Random(self.random.random())

    def start(self, journal_bytes):
        self.node.arguments = [*self.arguments, "--set", f"log.journal.bytes={journal_bytes}"]
        self.node.start(WAIT_SECONDS)

    def metric(self, name):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self.http_port}/metrics", timeout=WAIT_SECONDS) as page:
            return openmetrics.total(openmetrics.parse(page.read().decode()), name)

    def milestones(self, load):
        """What the load must reach on a new volume, or it does not test what it is meant to."""
        wanted = {"a roll": lambda: len(list(self.node.data.glob(f"{LOADS[load][0]}-0/*.log"))) > 1}
        if load in ("lone", "keyed"):
            wanted["a checkpoint of the journal"] = lambda: self.metric("mq_journal_checkpoints") > 0
        if load == "lone" and kernel_offers_io_uring():
            wanted["a write through io_uring"] = lambda: has_used_io_uring(self.node.process.pid)
        return wanted

    def cut_under(self, load, milestones):
        """Counts of responses end the load, so that a slow machine does the same work as a fast one."""
        producers = [Producer(topic, self.partitions, self.new_random()) for topic in LOADS[load] for _ in range(SHAPES[topic].producers)]
        workers = producers + [Consumer(topic, self.partitions, None) for topic in LOADS[load]]
        workers += [self.idempotent, self.churn] if load == "mixed" else []
        stop = threading.Event()
        threads = [threading.Thread(target=worker.run, args=(self.node.port, stop)) for worker in workers]

        def progress():
            return max(producer.responses / producer.shape.requests for producer in producers)

        def wait(what, is_reached, every):
            is_over = eventually(lambda: not self.node.running() or any(worker.failure for worker in workers) or is_reached(), WAIT_SECONDS, every)
            assert self.node.running(), "the node has ended"
            assert is_over, f"the load {load} ran without {what}"

        for thread in threads:
            thread.start()
        try:
            for what, is_reached in milestones.items():
                wait(what, is_reached, 0.05)
            goal = progress() + self.random.random()
            wait("enough responses", lambda: progress() > goal, 0.005)
        finally:
            with self.volume.failing():
                time.sleep(self.random.choice([0, 0.02, 0.02]))  # a node that does not wait for its flush goes on acknowledging
                self.node.process.kill()
            self.node.process.wait(WAIT_SECONDS)
            stop.set()
            for thread in threads:
                thread.join()
        for worker in workers:
            assert worker.failure is None, worker.failure

    def recover(self, survival, journal_bytes=SMALL_JOURNAL):
        """Raises crash.Loss if the node breaks its word."""
        self.counts["records acknowledged"] += sum(len(partition.acked) for partition in self.partitions.values())
        self.counts["unflushed bytes dropped"] += self.volume.restore_power(survival, self.random.getrandbits(32))
        self.start(journal_bytes)
        crash.check(self.node, self.partitions, self.churn, whole=True)
        for line in self.node.log_path.read_text(errors="replace").splitlines():
            assert '"directory-offline"' not in line and '"log-damaged"' not in line, line
        self.counts["cuts"] += 1


@contextlib.contextmanager
def new_machine(file_system, settings=(), seed=None):
    seed = random.getrandbits(32) if seed is None else seed
    with contextlib.ExitStack() as stack:
        try:
            volumes.prepare_process(file_system)
            volume = volumes.CachingVolume(file_system, stack)
        except volumes.Unsupported as lack:
            raise unittest.SkipTest(str(lack)) from lack
        node = stack.enter_context(Node(*(f"--set={setting}" for setting in settings), directory=volume.path / "data", start=False))
        node.prefix = ["setpriv", "--pdeathsig", "KILL"]  # a node that outlived the test would keep the loop device
        try:
            yield Machine(node, volume, random.Random(seed))
        except Exception as problem:
            problem.add_note(f"--fs {file_system} --seed {seed}\n{node.log()[-3000:]}")
            raise


def run(file_system, cuts, settings=(), seed=None, needs_milestones=True):
    """The loads take turns on one new volume. Without milestones, the cuts also meet first writes and a journal of any size."""
    with new_machine(file_system, settings, seed) as machine:
        for load in (list(LOADS) * cuts)[:cuts]:
            machine.cut_under(load, machine.milestones(load) if needs_milestones else {})
            journal_bytes = SMALL_JOURNAL if needs_milestones else machine.random.choice([1 << 18, SMALL_JOURNAL, 1 << 27])
            survival = machine.random.choice([0, 0.5, 0.9]) if machine.counts["cuts"] else 0  # 0 shows a missing flush best
            machine.recover(survival, journal_bytes)
        assert machine.node.stop(WAIT_SECONDS) == 0
        return machine.counts


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cuts", type=int, default=20)
    parser.add_argument("--fs", choices=volumes.FORMAT_OPTIONS, help="only this file system")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="a setting of the node")
    parser.add_argument("--seed", type=int, help="of each volume")
    given = parser.parse_args()
    if given.cuts < 1:
        parser.error("--cuts must be positive")
    total = collections.Counter()
    for number, done in enumerate(range(0, given.cuts, CUTS_PER_VOLUME)):
        file_system = given.fs or ("ext4", "xfs")[number % 2]
        try:
            total.update(run(file_system, min(CUTS_PER_VOLUME, given.cuts - done), given.set, given.seed, needs_milestones=False))
        except unittest.SkipTest as why:
            print(f"skipped power cuts: {why}")
            return 77
        print(f"after {file_system}:", ", ".join(f"{count} {name}" for name, count in total.items()), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
