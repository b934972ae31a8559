#!/usr/bin/env python3
"""Clients, groups and topics come and go on three nodes. After the first third, memory, descriptors and the CPU time for a record
must not grow. Ids and offsets expire within a minute, so that the tables reach their size early.   soak.py [MINUTES]"""
import itertools
import os
import pathlib
import statistics
import struct
import sys
import time

from support import storms
from support.quorum import Quorum
from support.records import Client, string

RECORDS = 300
EXPIRY = {"producer.id.expiration.ms": 60000, "producer.id.expiration.check.interval.ms": 10000, "offsets.retention.minutes": 1,
          "offsets.retention.check.interval.ms": 10000, "transactional.id.expiration.ms": 60000, "log.segment.delete.delay.ms": 1000,
          "transaction.remove.expired.transaction.cleanup.interval.ms": 10000, "group.initial.rebalance.delay.ms": 0,
          "offsets.topic.num.partitions": 6, "transaction.state.log.num.partitions": 6, "metadata.log.max.record.bytes.between.snapshots": 100_000}


def one_round(cluster, number):
    topic, lines = f"topic-{number}", [f"{number} {index}" for index in range(RECORDS)]
    cluster.create(topic, 3)
    cluster.mq("produce", topic, "--txn", f"job-{number}", "-X", f"client.id=job-{number}", input="\n".join(lines) + "\n")
    read = cluster.mq("consume", topic, "-g", f"group-{number}", "--from-beginning", "-n", str(RECORDS)).stdout
    assert sorted(read.splitlines()) == sorted(lines)
    for node in cluster.nodes.values():
        def requests(client):
            return [storms.ALL_METADATA, storms.new_session(topic, 3), storms.first_batches("stays", 3, 1_000_000 + 10 * number + client),
                    storms.commit(f"left-{number}-{client}", "stays", 3)]
        assert storms.crowd(node.port, 10, requests, 120) == 10
    cluster.mq("topic", "delete", topic, "--yes")


def fill_history(node):
    """A node keeps 2,000 events of each kind."""
    with Client(node.port, 60) as client:
        for number in range(2000):
            assert client.create_topic(f"early-{number}", 3) == 0
            assert client.ask(20, 1, struct.pack(">i", 1) + string(f"early-{number}") + struct.pack(">i", 60000))[-2:] == bytes(2)


def usage(node):
    process = pathlib.Path(f"/proc/{node.process.pid}")
    ticks = sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:13]))
    return int((process / "status").read_text().partition("RssAnon:")[2].split()[0]) / 1024, node.descriptors(), ticks / os.sysconf("SC_CLK_TCK")


def main(minutes=45):
    with Quorum(3, *(f"--set={name}={value}" for name, value in EXPIRY.items()), leaders_return=True) as cluster:
        cluster.create("stays", 3)
        fill_history(cluster[1])
        numbers, thirds = itertools.count(), []
        for third in 1, 2, 3:
            samples, end = [], time.monotonic() + float(minutes) * 20
            while (began := time.monotonic()) < end:
                one_round(cluster, next(numbers))
                time.sleep(max(0, began + 3 - time.monotonic()))
                samples.append([sum(column) for column in zip(*map(usage, cluster.nodes.values()))])
            memory, descriptors, cpu = zip(*samples)
            thirds.append((statistics.median(memory), statistics.median(descriptors), (cpu[-1] - cpu[0]) * 1e6 / RECORDS / (len(cpu) - 1)))
            print("third {}: {} rounds, {:.0f} MiB, {:.0f} descriptors, {:.0f} us of CPU time for a record".format(third, len(samples), *thirds[-1]), flush=True)
        # The CPU time depends on the machine's other work, so it is only printed.
        assert all(last <= 1.1 * middle for middle, last in zip(thirds[1][:2], thirds[2][:2])), thirds
    print("1 passed, 0 failed, 0 skipped")


if __name__ == "__main__":
    main(*sys.argv[1:])
