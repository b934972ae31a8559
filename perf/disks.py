#!/usr/bin/env python3
"""What several disks cost and give. Uses MQ_BIN or build/mq.

    perf/disks.py [memory] [recovery] [throughput] [latency] [segments]

A slowed disk is a tmpfs that makes one sync at a time. Each sync takes a fixed time, plus that of the written bytes.
`memory` and `segments` use ordinary directories; `segments` needs 16 kB of real space for each sparse segment of 1 GiB.
"""
import argparse
import concurrent.futures
import importlib
import json
import pathlib
import struct
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "test" / "cluster"))
from node import Node  # noqa: E402
from traffic import send  # noqa: E402

disk_node = importlib.import_module("disks").disk_node  # mypy would take that name for this script

MANY_DISKS = 12
SEGMENT_BYTES = 2**30
SEGMENTS_PER_PARTITION = 100
NO_RESERVE = "--set=disk.reserve.bytes=0"


def node_with_directories(count: int, *arguments: str) -> Node:
    node = Node(*arguments, start=False)
    paths = [node.data, *(node.base / f"disk{index}" for index in range(1, count))]
    for path in paths:
        path.mkdir()
    node.arguments.append("--set=log.dirs=" + ",".join(map(str, paths)))
    return node


def fill(node: Node, topic: str, partitions: int, batches: int = 1) -> None:
    node.mq("topic", "create", topic, "-p", str(partitions), "-c", "compression.type=producer")
    for partition in range(partitions):
        assert send(node, topic, partition, batches), node.log()


def timed_start(node: Node) -> float:
    began = time.monotonic()
    node.start(wait=600)
    return time.monotonic() - began


def megabytes(node: Node, peak: bool = False) -> float:
    return float(node.rss_kb(peak)) * 1024 / 1e6


def bench(node: Node, topic: str, seconds: float, *flags: str) -> dict[str, float]:
    printed = node.mq("bench", "produce", topic, "-J", "--seconds", f"{seconds}s", *flags, timeout=600).stdout
    return dict(json.loads(printed.splitlines()[-1]))


def memory(options: argparse.Namespace) -> None:
    for count in 1, MANY_DISKS:
        with node_with_directories(count) as node:
            node.start()
            time.sleep(options.seconds / 2)
            empty = megabytes(node)
            fill(node, "t", MANY_DISKS)
            time.sleep(options.seconds / 2)
            print(f"memory: {count:2} disks: {empty:.1f} MB empty, {megabytes(node):.1f} MB idle after a write to each disk")


def recovery(options: argparse.Namespace) -> None:
    for count in 1, MANY_DISKS:
        with disk_node(count, NO_RESERVE) as node:
            fill(node, "t", options.partitions * count)
            node.kill()
            for disk in node.disks:
                disk.slow(0.02)
            seconds = timed_start(node)
            print(f"recovery: {count:2} disks with {options.partitions} partitions each and syncs of 20 ms: ready {seconds:.2f} s after kill -9")
            node.kill()


def throughput(options: argparse.Namespace) -> None:
    rates = []
    for count in 1, 4:
        with disk_node(count, NO_RESERVE, size="1g") as node, concurrent.futures.ThreadPoolExecutor(4) as pool:
            topics = topic_on_each_disk(node, 4)
            for disk in node.disks:
                disk.slow(0.002, megabytes_per_second=20)
            flags = "--size", "10000", "-X", "queue.buffering.max.kbytes=4096"
            rates.append(sum(row["records_per_s"] for row in pool.map(lambda topic: bench(node, topic, options.seconds, *flags), topics)) / 100)
    print(f"throughput: disks of 20 MB/s, 4 producers: {rates[0]:.1f} MB/s on one, {rates[1]:.1f} MB/s on four ({rates[1] / rates[0]:.2f} times)")


def topic_on_each_disk(node: Node, count: int) -> list[str]:
    """With fewer disks than topics, they share disks."""
    topics = [f"t{index}" for index in range(count)]
    for topic in topics:
        fill(node, topic, 1)
    assert all(json.loads(row)["replicas"] > 0 for row in node.mq("disk", "list", "-J").stdout.splitlines())
    return topics


def latency(options: argparse.Namespace) -> None:
    worst = []
    with disk_node(4, NO_RESERVE) as node, concurrent.futures.ThreadPoolExecutor(4) as pool:
        topics = topic_on_each_disk(node, 4)
        for disk in node.disks:
            disk.slow(0.002)
        flags = "--rate", "200", "-X", "linger.ms=0"
        for delay in 0.002, 0.2:
            node.disks.holding(f"{topics[0]}-0").slow(delay)
            slowed, *others = (row["p99_us"] / 1000 for row in pool.map(lambda topic: bench(node, topic, options.seconds, *flags), topics))
            worst.append(max(others))
            print(f"latency: one of four disks syncs in {delay * 1000:.0f} ms: its p99 is {slowed:.1f} ms, the worst of the others {worst[-1]:.1f} ms")
    print(f"latency: the slow disk changes the p99 of the others by {worst[1] / worst[0] - 1:+.0%}")


def spread_over_sparse_segments(partition: pathlib.Path) -> None:
    """The log has batches of one record and one size. Each segment gets two, with a hole between them unless it is the last."""
    log = (partition / f"{0:020}.log").read_bytes()
    size = 12 + struct.unpack_from(">i", log, 8)[0]
    for base in range(0, 2 * SEGMENTS_PER_PARTITION, 2):
        name = partition / f"{base:020}"
        position = SEGMENT_BYTES - size if base + 2 < 2 * SEGMENTS_PER_PARTITION else size
        with open(name.with_suffix(".log"), "wb") as segment:
            segment.write(log[base * size:][:size])
            segment.seek(position)
            segment.write(log[(base + 1) * size:][:size])
        name.with_suffix(".index").write_bytes(struct.pack(">ii", 1, position))
        name.with_suffix(".timeindex").write_bytes(log[35:43] + struct.pack(">i", 1))
        name.with_suffix(".txnindex").touch()


def segments(options: argparse.Namespace) -> None:
    partitions = max(options.segments // SEGMENTS_PER_PARTITION, 1)
    with node_with_directories(MANY_DISKS, "--set=log.scrub.bytes.per.second=0") as node:
        fill(node.start(), "t", partitions, 2 * SEGMENTS_PER_PARTITION)
        assert node.stop(wait=600) == 0, node.log()
        for partition in node.base.glob("*/t-*"):
            spread_over_sparse_segments(partition)
        for stop in "a clean stop", "kill -9":
            seconds = timed_start(node)
            assert send(node, "t"), node.log()
            node.mq("cluster", "health")
            size = sum(json.loads(row)["size"] for row in node.mq("disk", "list", "-J").stdout.splitlines())
            print(f"segments: {partitions * SEGMENTS_PER_PARTITION} with {size / 1e12:.1f} TB on {MANY_DISKS} disks, in the page cache: "
                  f"ready {seconds:.2f} s after {stop}, {megabytes(node):.0f} MB, peak {megabytes(node, peak=True):.0f} MB")
            node.kill()


def main() -> None:
    parts = {part.__name__: part for part in (memory, recovery, throughput, latency, segments)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--seconds", type=float, default=8, help="of each measurement")
    parser.add_argument("--partitions", type=int, default=20, help="on each disk, for recovery")
    parser.add_argument("--segments", type=int, default=60_000)
    options = parser.parse_args()
    if unknown := set(options.parts) - set(parts):
        parser.error(f"no such part: {', '.join(unknown)}")
    for name in options.parts:
        parts[name](options)


if __name__ == "__main__":
    main()
