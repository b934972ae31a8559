#!/usr/bin/env python3
"""Measures a repair by the controller on a model of a cloud volume. It needs root, FUSE and loop devices.

Of four nodes, the fourth is killed. The third then gets its replicas of an old topic, which is not in the page cache.
That happens twice: with idle producers, and while they write to the other three at a share of the disk's throughput.

  mb_s            the rate of the repair; balance.bytes.per.second is 52.4 MB by default
  p50_ms, p99_ms  from when a record was due until it was consumed"""
import argparse
import contextlib
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable

from cloud import STOP_SIGNALS, stop
from disk_bench import PIPELINED, Bench
from support.bench.brokers import BenchError, Target
from support.bench.formatting import number
from support.bench.volumes import Model, prepare_process
from support.node import MQ
from support.records import Client
from support.wire import read_metadata

DEAD, RECEIVER = 4, 3


def create(bench: Bench, name: str, partitions: int, replicas: list[int]) -> None:
    """The first two replicas take turns as the leader."""
    lists = [replicas if index % 2 else [replicas[1], replicas[0], *replicas[2:]] for index in range(partitions)]
    topic = dict(name=name, numPartitions=-1, replicationFactor=-1, configs=[dict(name="balance.mode", value="off")],
                 assignments=[dict(partitionIndex=index, brokerIds=ids) for index, ids in enumerate(lists)])
    with Client(bench.cluster.ports[1], 130) as client:
        if error := client.call("CreateTopics", 2, topics=[topic], timeoutMs=120_000).topics[0].errorCode:
            raise BenchError(f"creating {name} failed with error code {error}")


def evict(bench: Bench, name: str) -> None:
    for volume in bench.volumes:
        volume.sync()
        for segment in volume.path.glob(f"data/{name}-*/*.log"):
            with segment.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def replicas_of(bench: Bench, name: str) -> set[int]:
    return {node for row in read_metadata(bench.cluster.ports[1])[2][name].values() for node in row["replicas"]}


def begin_repair(bench: Bench, name: str) -> float:
    subprocess.run([MQ, "topic", "alter", name, "-c", "balance.mode=repair", "-b", f"127.0.0.1:{bench.cluster.ports[1]}"], check=True, capture_output=True)
    wait(bench, name, lambda nodes: RECEIVER in nodes)
    return time.monotonic()


def wait(bench: Bench, name: str, holds: Callable[[set[int]], bool]) -> None:
    deadline = time.monotonic() + 600
    while not holds(replicas_of(bench, name)):
        if time.monotonic() > deadline:
            raise BenchError(f"the repair of {name} has not gone on for ten minutes")
        time.sleep(0.1)


def rate_of_repair(bench: Bench, name: str, began: float) -> float:
    wait(bench, name, lambda nodes: DEAD not in nodes)
    copied = sum(segment.stat().st_size for segment in bench.volumes[RECEIVER - 1].path.glob(f"data/{name}-*/*.log"))
    return copied / 1e6 / (time.monotonic() - began)


def print_row(stage: str, **figures: float) -> None:
    print(f"{stage:32}", *(f"{number(figures[name]) if name in figures else '-':>8}" for name in ("mb_s", "p50_ms", "p99_ms")), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench repair", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--target", default="mq", help="mq[:SETTING=VALUE...]")
    parser.add_argument("--mb", type=int, default=800, help="of each old topic (default 800)")
    parser.add_argument("--share", type=float, default=0.15, help="of the disk's throughput for the producers (default 0.15)")
    Model.add_options(parser, mb_s=125)
    parser.set_defaults(nodes=4, seconds=12, drop_to=1, produced_mb_s=0, replicas=0, cache_mb=0)
    given = parser.parse_args()
    prepare_process(given.fs)
    with contextlib.ExitStack() as stack:
        bench = Bench(Target.parse(given.target + ":balance.repair.after.ms=6000"), given, stack)
        with bench.uncapped():
            for name in "alone", "beside":
                create(bench, name, 8, [1, 2, DEAD])
                bench.fill(name, given.mb)
            create(bench, "live", 24, [1, 2, RECEIVER])
            bench.run("live", f"latency --rate 500 --seconds 1 {PIPELINED}")
            bench.cluster.processes[DEAD - 1].kill()
            time.sleep(10)
            evict(bench, "alone")
            evict(bench, "beside")
        print(f"{'stage':32}", *(f"{name:>8}" for name in ("mb_s", "p50_ms", "p99_ms")))
        print_row("a repair with idle producers", mb_s=rate_of_repair(bench, "alone", begin_repair(bench, "alone")))
        load = bench.share_of_disk(given.share)
        before = bench.measure("live", load)
        print_row("producers without a repair", p50_ms=before["p50_ms"], p99_ms=before["p99_ms"])
        began = begin_repair(bench, "beside")
        during = bench.measure("live", load)
        if DEAD not in replicas_of(bench, "beside"):
            raise BenchError("the repair has ended before the producers; raise --mb")
        copied = sum(segment.stat().st_size for segment in bench.volumes[RECEIVER - 1].path.glob("data/beside-*/*.log"))
        print_row("producers and a repair", mb_s=copied / 1e6 / (time.monotonic() - began), p50_ms=during["p50_ms"], p99_ms=during["p99_ms"])


if __name__ == "__main__":
    for stop_signal in STOP_SIGNALS:
        signal.signal(stop_signal, stop)
    try:
        main()
    except (BenchError, OSError) as problem:
        sys.exit(f"bench: {problem}")
