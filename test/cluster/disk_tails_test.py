"""Moves and disk faults while a log has a journal and a tail in memory, which it never has on tmpfs."""
import contextlib
import os
import struct
import threading
import time
import urllib.request

from support import openmetrics
from support.disks import WRITES, disk_cluster, disk_node
from support.log_dirs import alter_log_dir
from support.node import Node
from support.records import Client, batch, produce, produced
from support.storms import each_partition
from support.tiered import WITHIN, settings
from support.wire import eventually

ONE_SHARD = settings(shards=1, log_dir_failure_timeout_ms=8000)


class BusyWriter:
    """Writes to t-0 fast enough for a tail, for two minutes at most."""

    def __init__(self, node):
        self.node, self.acknowledged, self.deadline = node, {}, time.monotonic() + 120
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while time.monotonic() < self.deadline:
            with contextlib.suppress(OSError, TypeError, EOFError), Client(self.node.port, timeout=5) as client:
                while time.monotonic() < self.deadline:
                    value = os.urandom(8000).hex().encode()
                    client.send(produce("t", 0, batch([value], int(time.time() * 1000)), -1, 1))
                    _, error, offset = produced(client.receive())
                    if error == 0:
                        self.acknowledged[offset] = value
                    time.sleep(0.005)
            time.sleep(0.1)

    def wait_for_tail(self):
        def has_tail():
            with urllib.request.urlopen(f"http://{self.node.http}/metrics", timeout=WITHIN) as page:
                return any(value for *_, value in openmetrics.parse(page.read().decode())["mq_segment_tail_bytes"]["samples"])
        before = len(self.acknowledged)
        assert eventually(lambda: len(self.acknowledged) > before + 100 and has_tail(), WITHIN), self.node.log()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.deadline = 0
        self.thread.join()


def test_a_busy_log_survives_moves_a_kill_and_failed_writes():
    with disk_node(2, *ONE_SHARD, size=None) as node:
        node.mq("topic", "create", "t", "-p", "1", "-c", "segment.bytes=1048576")
        with BusyWriter(node) as writer:
            for _ in range(2):
                writer.wait_for_tail()
                source = node.disks.holding("t-0")
                assert alter_log_dir(node, node.disks[1 - source.index].path, "t") == 0
                assert eventually(lambda disk=source: not disk.replicas(), WITHIN), node.log()
            node.kill()
            node.start()
            writer.wait_for_tail()
            disk = node.disks.holding("t-0")
            disk.fail(WRITES)
            node.disks.wait(disk, state="failed")
        node.stop()
        disk.repair()
        values = node.start().mq("consume", "t", "-e", text=False).stdout.split()
        assert all(values[offset] == value for offset, value in writer.acknowledged.items())


def test_a_repair_beside_a_hung_write_does_not_wait_for_ever():
    with disk_cluster(2, *ONE_SHARD, size=None) as cluster:
        cluster.create("t", compression_type="producer")
        cluster.wait_in_sync("t", WITHIN)
        node = cluster.leader("t")
        with BusyWriter(node) as writer:
            writer.wait_for_tail()
            writer.wait_for_tail()
            disk = node.disks.holding("t-0")
            with open(disk.files / "t-0" / f"{0:020}.log", "r+b") as segment:
                os.pwrite(segment.fileno(), b"XXXX", 500)
            disk.hang(WRITES)
            time.sleep(1.2)  # until the tail is due
            with contextlib.suppress(OSError), Client(node.port, timeout=3) as client:
                for _ in range(12):  # a reader that repeats an offset has the batch checked
                    client.fetch("t", 0, 0, 100)
                    time.sleep(0.05)
        assert eventually(lambda: "directory-offline" in node.log() or not node.running(), WITHIN), node.log()
        node.kill()


def check_descriptors_beside_many_busy_logs(node):
    node.prefix = ["prlimit", "--nofile=512:512", *node.prefix]
    node.start()
    data = batch([b"x"], int(time.time() * 1000))
    topics = "abcdefghijklmnop"
    for topic in topics:
        node.mq("topic", "create", topic, "-p", "25")
    with Client(node.port, 60) as client:
        for _ in range(60):
            for topic in topics:
                client.ask(0, 7, struct.pack(">hhi", -1, -1, 60_000) + each_partition(topic, 25, struct.pack(">i", len(data)) + data))
            assert node.descriptors() < 350


def test_the_tails_of_many_busy_logs_leave_descriptors_to_the_others():
    with Node("--set=shards=2", start=False) as node:
        check_descriptors_beside_many_busy_logs(node)


def test_several_disks_share_the_descriptors_of_tails():
    with disk_node(6, "--set=shards=2", start=False, size=None) as node:
        check_descriptors_beside_many_busy_logs(node)
