#!/usr/bin/env python3
"""Measures a link from Apache Kafka: a backlog beside MirrorMaker 2, idle partitions, and the producers' pause in a promotion.

Each cluster has one node. MirrorMaker writes to a second Kafka. The clock starts at the first copied record, but the JVMs
are still cold then, so a small backlog favours the link. For a run of about two minutes:

    ./dev bench link --megabytes 1000 --rounds 1 --idle-seconds 10
"""
import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import random
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

from support import links
from support.api import api_node
from support.bench.processes import pid_of
from support.links import KafkaNode, create_link
from support.node import Node
from support.records import Client, batch, produce, produced
from support.wire import eventually

MIRROR_MAKER = "4.1.1"
PARTITIONS = 6
BATCH_RECORDS, RECORD_BYTES = 16, 1000  # the Java producer's default batch.size holds that much
WITHIN = 300


def wait(what: str, condition: Callable[[], object], every: float = 0.02) -> None:
    if not eventually(condition, WITHIN, every):
        sys.exit(f"gave up waiting for {what}")


def cpu_seconds(*pids: int) -> float:
    fields = (pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in pids)
    return sum(int(row[11]) + int(row[12]) for row in fields) / os.sysconf("SC_CLK_TCK")


def target_of(source: Node) -> contextlib.AbstractContextManager[Node]:
    return api_node(f"--set=link.{links.LINK}.bootstrap.servers={source.address}")


def send(client: Client, topic: str, partition: int, data: bytes) -> bool:
    client.send(produce(topic, partition, data, -1, 1))
    return produced(client.receive())[1] == 0


def fill(source: Node, topic: str, megabytes: int) -> int:
    """Returns the number of records."""
    source.mq("topic", "create", topic, "-p", str(PARTITIONS))
    data = batch([random.randbytes(RECORD_BYTES) for _ in range(BATCH_RECORDS)], int(time.time() * 1000))
    batches = megabytes * 10**6 // len(data)
    with Client(source.port, WITHIN) as client:
        for number in range(batches):
            wait("the source to take a batch", lambda: send(client, topic, number % PARTITIONS, data))
    os.sync()
    return batches * BATCH_RECORDS


def time_copy(name: str, target: Node, records: int, *other_pids: int) -> tuple[float, float]:
    """The seconds and CPU seconds from the last poll that finds the target empty until it has all records."""
    pids = (pid_of(target), *other_pids)
    began = (time.monotonic(), cpu_seconds(*pids))
    with Client(target.port, WITHIN) as client:
        def is_complete() -> bool:
            nonlocal began
            now = (time.monotonic(), cpu_seconds(*pids))
            copied = sum(max(client.offset("backlog", partition, -1)[1], 0) for partition in range(PARTITIONS))
            if copied == 0:
                began = now
            return copied >= records
        wait(name, is_complete, 0.05)
    seconds, cpu = time.monotonic() - began[0], cpu_seconds(*pids) - began[1]
    print(f"backlog, {name}: {seconds:.2f} s, {records * RECORD_BYTES / 1e6 / seconds:.0f} MB/s, {cpu:.2f} s of CPU", flush=True)
    return seconds, cpu


@contextlib.contextmanager
def mirror_maker(source: Node, target: Node) -> Iterator[int]:
    internal = ["", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "offset.storage.", "status.storage.", "config.storage."]
    properties = {"clusters": "a,b", "a.bootstrap.servers": source.address, "b.bootstrap.servers": target.address,
                  "a->b.enabled": "true", "a->b.topics": "backlog", "tasks.max": min(PARTITIONS, len(os.sched_getaffinity(0))),
                  "emit.heartbeats.enabled": "false", "sync.topic.acls.enabled": "false",
                  "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
                  **{f"{prefix}replication.factor": 1 for prefix in internal}}
    file = target.base / "mm2.properties"
    file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
    command = [*links.SERVER_JAVA, "-cp", f"{links.artifact_jars('connect-mirror', MIRROR_MAKER)}/*",
               "org.apache.kafka.connect.mirror.MirrorMaker", str(file)]
    with (target.base / "mm2.log").open("wb") as log, subprocess.Popen(command, stdout=log) as process:
        try:
            yield process.pid
        finally:
            process.kill()


def backlog(source: Node, options: argparse.Namespace) -> None:
    records = fill(source, "backlog", options.megabytes)
    for _ in range(options.rounds):
        with KafkaNode(java=links.SERVER_JAVA) as kafka, mirror_maker(source, kafka) as pid:
            theirs = time_copy(f"MirrorMaker {MIRROR_MAKER} and its target", kafka, records, pid)
        with target_of(source) as target, concurrent.futures.ThreadPoolExecutor() as pool:
            timing = pool.submit(time_copy, "the link", target, records)
            create_link(target, topics=["backlog"], acls=False)
            ours = timing.result()
        print(f"backlog: the link is {theirs[0] / ours[0]:.1f} times as fast, at {ours[1] / theirs[1]:.0%} of the CPU time", flush=True)


def pause_of_producer(source: Node, target: Node, topic: str, command: concurrent.futures.Future[object]) -> float:
    """Writes to the source until that refuses, and then to the target. Returns the time between the two acknowledgements."""
    def write(client: Client) -> bool:
        return send(client, topic, 0, batch([bytes(RECORD_BYTES)] * BATCH_RECORDS, int(time.time() * 1000)))
    with Client(source.port, WITHIN) as old, Client(target.port, WITHIN) as new:
        acknowledged = time.monotonic()
        while not command.done() and write(old):
            acknowledged = time.monotonic()
            time.sleep(0.005)
        wait("the promotion", lambda: (not command.done() or command.result()) and write(new))
    return time.monotonic() - acknowledged


def promotion(source: Node, options: argparse.Namespace) -> None:
    for number in range(options.rounds):
        topic = f"live-{number}"
        source.mq("acl", "add", "--allow", "*", "--op", "All", "--topic", topic)
        fill(source, topic, 1 + options.megabytes // 20)
        with concurrent.futures.ThreadPoolExecutor() as pool, target_of(source) as target:
            create_link(target, topics=[topic], acls=False)
            links.wait_copied(source, target, topic)
            command = pool.submit(target.mq, "link", "promote", topic, "--yes", timeout=WITHIN)
            print(f"promotion: the producer paused for {pause_of_producer(source, target, topic, command):.2f} s", flush=True)
            command.result()


def idle(source: Node, options: argparse.Namespace) -> None:
    topics = [f"idle-{number}" for number in range(max(options.idle_partitions // 50, 1))]
    source.mq("topic", "create", *topics, "-p", "50", "--request-timeout", f"{WITHIN}s", timeout=WITHIN)
    with target_of(source) as target:
        def is_following() -> bool:
            link = links.link_status(target)
            return link["lag_records"] == 0 and link["states"] == {"following": len(topics)}
        empty_kb = target.rss_kb()
        create_link(target, topics=["idle-.*"], acls=False)
        wait("the idle partitions", is_following, 1)
        time.sleep(3)
        before = cpu_seconds(pid_of(target))
        time.sleep(options.idle_seconds)
        cores = (cpu_seconds(pid_of(target)) - before) / options.idle_seconds
        print(f"idle, {50 * len(topics)} partitions: {cores:.3f} cores, {target.rss_kb() * 1024 / 1e6:.0f} MB "
              f"({empty_kb * 1024 / 1e6:.0f} MB without topics)", flush=True)


def main() -> None:
    parts = {"backlog": backlog, "promotion": promotion, "idle": idle}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=parts, help="run only this part (may be repeated)")
    parser.add_argument("--megabytes", type=int, default=3000, help="of the backlog (default %(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="of the backlog and the promotion (default %(default)s)")
    parser.add_argument("--idle-partitions", type=int, default=5000, help="default %(default)s")
    parser.add_argument("--idle-seconds", type=int, default=60, help="default %(default)s")
    options = parser.parse_args()
    fenceable = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true"}
    with KafkaNode(fenceable, java=links.SERVER_JAVA) as source:
        for name in options.only or parts:
            parts[name](source, options)


if __name__ == "__main__":
    main()
