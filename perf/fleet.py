#!/usr/bin/env python3
"""Runs a large cluster of real processes on this machine, and prints what each stage of its life costs.

The cluster has three dedicated controllers, and every node has one shard. The binary is MQ_BIN or build/mq. The default
size needs about 5 GB of memory. The exit status is 1 if a request fails or the controller changes without a cause.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import functools
import json
import os
import re
import signal
import struct
import sys
import time
from collections.abc import Callable, Iterator

from support.bench.processes import cpu_seconds, pid_of
from support.node import Node
from support.quorum import Quorum
from support.records import Client, string
from support.wire import eventually, read_metadata

PATIENCE_SECONDS = 600
TOPICS_PER_REQUEST = 10
OFFSETS_PER_GROUP = 10_000
COMMITS_AT_ONCE = 6
OFFSET_COMMIT, FIND_COORDINATOR, CREATE_TOPICS = 8, 10, 19
COORDINATOR_NOT_READY = {14, 15, 16}


def array(items: list[bytes]) -> bytes:
    return struct.pack(">i", len(items)) + b"".join(items)


def wait_for(what: str, condition: Callable[[], bool], every: float = 1) -> None:
    if not eventually(condition, PATIENCE_SECONDS, every):
        sys.exit(f"gave up waiting for {what} after {PATIENCE_SECONDS} s")


class Fleet:
    def __init__(self, cluster: Quorum, topics: int, partitions: int) -> None:
        self.cluster = cluster
        self.topics = [f"topic-{number}" for number in range(topics)]
        self.partitions = partitions
        self.failures: list[str] = []

    def running(self) -> list[Node]:
        return [node for node in self.cluster.nodes.values() if node.running()]

    def memory(self) -> list[int]:
        return [node.rss_kb() * 1024 for node in self.running()]

    def logged(self, pattern: str) -> list[str]:
        return [found for node in self.cluster.nodes.values() for found in re.findall(pattern, node.log_path.read_text())]

    @contextlib.contextmanager
    def stage(self, name: str) -> Iterator[None]:
        before = {pid_of(node): cpu_seconds(node) for node in self.running()}
        began = time.monotonic()
        yield
        seconds = time.monotonic() - began
        used = sum(cpu_seconds(node) - before.get(pid_of(node), 0) for node in self.running())
        memory = self.memory()
        print(f"{name:42}{seconds:9.1f}{used / seconds:7.2f}{sum(memory) / 1e6:10.0f}{max(memory) / 1e6:12.0f}", flush=True)

    def idle(self, name: str, settle_seconds: float) -> None:
        time.sleep(settle_seconds)
        with self.stage(name):
            time.sleep(16)  # two idle fetches of every follower

    def start(self) -> None:
        self.cluster.start(PATIENCE_SECONDS)
        self.wait_until_healthy()

    def wait_until_healthy(self) -> None:
        wait_for("a healthy cluster", lambda: self.cluster.any().mq("cluster", "health", check=False).returncode == 0)

    def command(self, *words: str, records: str | None = None) -> None:
        result = self.cluster.any().mq(*words, input=records, check=False, timeout=PATIENCE_SECONDS)
        if result.returncode != 0:
            self.failures.append(f"mq {' '.join(words)}: exit {result.returncode}: {result.stderr.strip()}")

    def create_topics(self) -> None:
        """Sends each request once, because the retries of a client would hide failures."""
        with Client(self.cluster.any().port, PATIENCE_SECONDS) as client:
            for first in range(0, len(self.topics), TOPICS_PER_REQUEST):
                names = [string(topic) for topic in self.topics[first:first + TOPICS_PER_REQUEST]]
                wanted = array([name + struct.pack(">ihii", self.partitions, 3, 0, 0) for name in names])
                response = client.ask(CREATE_TOPICS, 2, wanted + struct.pack(">i?", 60_000, False))
                if not all(name + b"\0\0" in response for name in names):
                    self.failures.append(f"CreateTopics: {response!r}")
        self.wait_until_healthy()

    def fail_over(self) -> None:
        """One entry of the metadata log moves all leaderships, so one topic of the killed broker shows when that is."""
        def leaders(topics: list[str]) -> set[int]:
            found = read_metadata(witness.port, topics, PATIENCE_SECONDS)[2]
            return {row["leader"] for rows in found.values() for row in rows.values()}

        victim = self.cluster.leader_id(self.topics[0])
        witness = self.cluster.any(but=[victim])
        with self.stage("kill -9 of a broker, to new leaders"):
            self.cluster[victim].kill()
            wait_for("new leaders", lambda: not leaders(self.topics[:1]) & {victim, -1}, 0.02)
        if leaders(self.topics) & {victim, -1}:
            self.failures.append(f"some partitions of broker {victim} have no new leader")

    def repair(self, delay_seconds: int = 30) -> None:
        def layout() -> list[list[int]]:
            found = read_metadata(witness.port, self.topics, PATIENCE_SECONDS)[2]
            return [row["replicas"] for rows in found.values() for row in rows.values()]

        def is_empty() -> bool:
            return witness.mq("broker", "check-empty", str(victim), check=False).returncode == 0

        victim = max(self.cluster.serving)
        witness = self.cluster.any(but=[victim])
        self.command("config", "set", "--all-brokers", f"balance.repair.after.ms={delay_seconds}s")
        time.sleep(2 * delay_seconds)  # until its absence in the last stage no longer counts toward the delay
        self.cluster[victim].kill()
        time.sleep(delay_seconds)
        with self.stage("a dead broker, from its delay to its repair"):
            wait_for("the repair", is_empty, 2)
        repaired = layout()
        if any(len(replicas) != 3 or len({broker % 3 for broker in replicas}) != 3 for replicas in repaired):
            self.failures.append("after the repair, a partition lacks three replicas in three racks")
        time.sleep(2 * delay_seconds)
        if layout() != repaired:
            self.failures.append("replicas move after the repair")

    def commit(self, group: str, offsets: bytes) -> bool:
        """False if the group's coordinator is not ready yet."""
        with Client(self.cluster.any().port, PATIENCE_SECONDS) as client:
            error, coordinator = struct.unpack_from(">hi", client.ask(FIND_COORDINATOR, 0, string(group)))
        if error == 0:
            with Client(self.cluster[coordinator].port, PATIENCE_SECONDS) as client:
                response = client.ask(OFFSET_COMMIT, 2, string(group) + struct.pack(">ihq", -1, 0, -1) + offsets)
            error, = struct.unpack(">h", response[-2:])
        if error in COORDINATOR_NOT_READY:
            return False
        if error != 0:
            self.failures.append(f"OffsetCommit of {group}: error {error}")
        return True

    def commit_offsets(self, count: int) -> None:
        topics = self.topics[:max(OFFSETS_PER_GROUP // self.partitions, 1)]
        positions = array([struct.pack(">iqh", partition, 0, 0) for partition in range(self.partitions)])
        offsets = array([string(topic) + positions for topic in topics])
        groups = max(count // (len(topics) * self.partitions), 1)
        count = groups * len(topics) * self.partitions
        before = sum(self.memory())
        commits = [functools.partial(self.commit, f"group-{number}", offsets) for number in range(groups)]
        with self.stage(f"commit {count:,} offsets"), concurrent.futures.ThreadPoolExecutor(COMMITS_AT_ONCE) as pool:
            list(pool.map(lambda commit: wait_for("a coordinator", commit, 0.1), commits))
        self.idle("idle with offsets", 20)
        print(f"  {(sum(self.memory()) - before) / count:.0f} bytes of memory for each offset")

    def run(self, offsets: int, repairs: bool) -> None:
        print(f"{'stage':42}{'seconds':>9}{'cores':>7}{'total MB':>10}{'largest MB':>12}")
        with self.stage(f"form a cluster of {len(self.cluster.serving)} brokers"):
            self.start()
        self.idle("idle without topics", 2)
        with self.stage(f"create {len(self.topics) * self.partitions:,} partitions"):
            self.create_topics()
        self.idle("idle with partitions", 5)
        with self.stage("write to a sample of the topics"):
            for topic in self.topics[::max(len(self.topics) // 10, 1)]:
                self.command("produce", topic, "-K", "=", records="".join(f"key-{number}=value\n" for number in range(1000)))
        with self.stage("mq cluster health"):
            self.command("cluster", "health")
        self.fail_over()
        with self.stage("its restart, to a healthy cluster"):
            self.start()
        if offsets > 0:
            self.commit_offsets(offsets)
        for node in self.running():
            os.kill(pid_of(node), signal.SIGSTOP)  # the last nodes must not react to the end of the first
        for node in self.running():
            node.kill()
        with self.stage("restart after kill -9 of all nodes"):
            self.start()
        if (elections := len(self.logged('"event":"controller-leads"'))) > 2:
            self.failures.append(f"two starts of the cluster took {elections} elections of a controller")
        if repairs:
            self.repair()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--brokers", type=int, default=60)
    parser.add_argument("--topics", type=int, default=300)
    parser.add_argument("--partitions", type=int, default=100, help="of each topic, with three replicas")
    parser.add_argument("--offsets", type=int, default=10_000_000, help="committed offsets, in groups of 10,000")
    parser.add_argument("--no-repair", action="store_true", help="leave out the last stage, for a release that repairs nothing")
    options = parser.parse_args()
    if options.brokers < 3 or min(options.topics, options.partitions) < 1:
        parser.error("the cluster needs at least three brokers, one topic and one partition")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with Quorum(3, "--set", "shards=1", brokers=options.brokers, start=False) as cluster:
        for number in cluster.serving:
            cluster[number].arguments += ["--set", f"broker.rack=zone-{number % 3}"]
        fleet = Fleet(cluster, options.topics, options.partitions)
        try:
            fleet.run(options.offsets, not options.no_repair and options.brokers >= 6)
        finally:
            warnings = collections.Counter(fleet.logged(r'"level":"(?:warning|error)","event":"([\w-]+)"'))
            for node in fleet.running():
                node.kill()
            print("logged warnings:", json.dumps(warnings, sort_keys=True))
    sys.exit("\n".join(fleet.failures) or None)


if __name__ == "__main__":
    main()
