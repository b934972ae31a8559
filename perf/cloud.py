#!/usr/bin/env python3
"""Measures mq and Apache Kafka on a model of a cloud volume, one for each node. It needs root, FUSE and loop devices.

The default is a gp3 volume at a third of its throughput, so that the disk is the limit even with few cores. The volumes
are in memory, and take up to 3 GB each at that rate.

  ./dev bench cloud --targets mq,old=mq:binary=PATH --only paced       two builds of mq
  ./dev bench cloud --targets kafka:log.flush.interval.messages=1      a Kafka that syncs
  ./dev bench cloud --mb-s 125 --drop-to 0.3                           burst credits end during each load

The loads go to 100 partitions, and their records do not compress, unless they say otherwise:
  max-packed   batches of 16 KiB, as fast as the broker takes them
  max-plain    the same, but lz4 shrinks the records to 0.58
  max-large    batches of 256 KiB, as fast as the broker takes them
  paced-30     records of 8 KiB at 30 % of the disk's throughput, with a consumer
  paced-60     the same at 60 %
  quiet        500 records of 1 KiB per second to 1,000 partitions, with a consumer
  backlog      paced-30, while a second consumer reads a topic that is not in the page cache
  late-reader  one consumer, which starts after 400 MB were written to 16 partitions

The columns:
  mb_s                    payload per second, counted until the disks have written everything
  disk_per_byte           bytes that the disk of node 1 wrote for each byte of payload
  iops, read_mb_s         operations and reads of that disk
  p50_ms, p99_ms, max_ms  from when a record was due until it was consumed
  reader_mb_s             the second consumer of backlog
  errors                  records or requests that failed or are missing"""
import argparse
import concurrent.futures
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

from support.bench import topics
from support.bench.brokers import LOADGEN, BenchError, Target, kafka_jars
from support.bench.formatting import number
from support.bench.load import Figures
from support.bench.volumes import CloudVolume, Model, prepare_process

COLUMNS = ("mb_s", "disk_per_byte", "iops", "read_mb_s", "p50_ms", "p99_ms", "max_ms", "reader_mb_s", "errors")
PIPELINED = "-X max.in.flight.requests.per.connection=1000"  # librdkafka sends one partition in each request
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Bench:
    """One target, running on its volumes until the stack closes."""

    def __init__(self, target: Target, given: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.seconds: float = given.seconds
        self.drop_to: float = given.drop_to
        self.model = Model.from_options(given)
        self.volumes = [CloudVolume(self.model, stack) for _ in range(given.nodes)]
        self.cluster = stack.enter_context(target.cluster(given.nodes, None))
        self.cluster.data = {node: volume.path / "data" for node, volume in enumerate(self.volumes, 1)}
        self.cluster.start()

    @contextlib.contextmanager
    def running(self, topic: str, arguments: str) -> Iterator[Callable[[], Figures]]:
        """Starts loadgen. The function waits for its figures, which count failed records: an overloaded broker is a result too."""
        command = [str(LOADGEN), *arguments.split(), "--brokers", self.cluster.brokers, "--topic", topic]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            def figures() -> Figures:
                output, complaints = process.communicate()
                if not output:
                    raise BenchError(f"loadgen {arguments} ended with {process.returncode}: {complaints.strip()[-400:]}")
                return json.loads(output)
            try:
                yield figures
            finally:
                process.kill()

    def run(self, topic: str, arguments: str) -> Figures:
        """Returns when the disks have written everything."""
        with self.running(topic, arguments) as wait:
            figures = wait()
        with concurrent.futures.ThreadPoolExecutor(len(self.volumes)) as pool:
            list(pool.map(CloudVolume.sync, self.volumes))
        return figures

    def fill(self, topic: str, megabytes: float, options: str = "") -> None:
        if self.run(topic, f"rawproduce --random --seconds 3600 --max-mb {max(1, round(megabytes))} {options}")["errors"]:
            raise BenchError("the broker refused records while the topic was filled")

    @contextlib.contextmanager
    def topic(self, partitions: int) -> Iterator[str]:
        """Every partition has a few records, so that no load measures the creation of files."""
        with topics.temporary(self.cluster, partitions) as name:
            self.run(name, f"latency --rate 500 --seconds {partitions / 250} {PIPELINED}")
            yield name
        time.sleep(2)  # deleting is slow on these disks
        for volume in self.volumes:
            volume.trim()

    def scale_caps(self, share: float) -> None:
        for volume in self.volumes:
            volume.scale_caps(share)

    def measure(self, topic: str, arguments: str) -> Figures:
        drop = threading.Timer(self.seconds / 2, self.scale_caps, [self.drop_to])
        before, began = self.volumes[0].traffic(), time.monotonic()
        drop.start()
        try:
            load = self.run(topic, arguments)
            after, seconds = self.volumes[0].traffic(), time.monotonic() - began
        finally:
            drop.cancel()
            drop.join()
            self.scale_caps(1)
        if not load["bytes"]:
            raise BenchError("the load moved no data")
        latencies = {f"{name}_ms": load[key] / 1000 for name in ("p50", "p99", "max") if (key := f"e2e_{name}_us") in load}
        return latencies | {"mb_s": load["bytes"] / 1e6 / seconds, "errors": load["errors"],
                            "disk_per_byte": (after.written_bytes - before.written_bytes) / load["bytes"],
                            "iops": (after.operations - before.operations) / seconds,
                            "read_mb_s": (after.read_bytes - before.read_bytes) / 1e6 / seconds}

    def steady(self, record_bytes: int, rate: float) -> str:
        return f"latency --random --size {record_bytes} --rate {round(rate)} --linger-ms 1 --seconds {self.seconds} {PIPELINED}"

    def share_of_disk(self, share: float) -> str:
        return self.steady(8192, share * self.model.bytes_per_second / 8192)

    def flood(self, options: str) -> str:
        return f"rawproduce --connections 8 --seconds {self.seconds} --max-mb 20000 {options}"

    def on_new_topic(self, partitions: int, arguments: str) -> Figures:
        with self.topic(partitions) as topic:
            return self.measure(topic, arguments)


def backlog(bench: Bench) -> Figures:
    with bench.topic(16) as old, bench.topic(100) as topic:
        bench.fill(old, 0.4 * bench.seconds * bench.model.bytes_per_second / 1e6)
        time.sleep(2)  # mq writes the tails of idle logs
        for volume in bench.volumes:
            volume.sync()
            for segment in volume.path.glob(f"data/{old}-*/*.log"):
                with segment.open("rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        with bench.running(old, f"rawconsume --seconds {bench.seconds}") as reader:
            return bench.measure(topic, bench.share_of_disk(0.3)) | {"reader_mb_s": reader()["mb_s"]}


def late_reader(bench: Bench) -> Figures:
    with bench.topic(16) as topic:
        bench.fill(topic, 400, "--batch-size 16384 --connections 8")
        return bench.measure(topic, "rawconsume --seconds 60")


LOADS: dict[str, Callable[[Bench], Figures]] = {
    "max-packed": lambda bench: bench.on_new_topic(100, bench.flood("--batch-size 16384 --random")),
    "max-plain": lambda bench: bench.on_new_topic(100, bench.flood("--batch-size 16384")),
    "max-large": lambda bench: bench.on_new_topic(100, bench.flood("--batch-size 262144 --random")),
    "paced-30": lambda bench: bench.on_new_topic(100, bench.share_of_disk(0.3)),
    "paced-60": lambda bench: bench.on_new_topic(100, bench.share_of_disk(0.6)),
    "quiet": lambda bench: bench.on_new_topic(1000, bench.steady(1024, 500)),
    "backlog": backlog,
    "late-reader": late_reader,
}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench cloud", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--targets", default="mq,kafka", help="[LABEL=]mq|kafka[:SETTING=VALUE...],... (default mq,kafka)")
    parser.add_argument("--only", default="", metavar="REGEX", help="run the loads whose name matches")
    parser.add_argument("--nodes", type=int, default=1, help="each has a replica of every partition (default 1)")
    parser.add_argument("--seconds", type=float, default=40, help="duration of a load (default 40)")
    Model.add_options(parser, mb_s=40)
    parser.add_argument("--drop-to", type=float, default=1, metavar="SHARE", help="halfway through each load, both caps fall to this share")
    given = parser.parse_args()
    if min(given.nodes, given.seconds) <= 0:
        parser.error("--nodes and --seconds must be positive")
    if not 0 < given.drop_to <= 1:
        parser.error("--drop-to must be above 0 and at most 1")
    return given


def stop(signal_number: int, _: object) -> None:
    for each in STOP_SIGNALS:
        signal.signal(each, signal.SIG_IGN)  # a second Ctrl-C must not interrupt the cleanup
    sys.exit(128 + signal_number)


def print_row(load: str, label: str, *cells: str) -> None:
    print(f"{load:11} {label:8}", *(cell.rjust(max(len(name), 7)) for name, cell in zip(COLUMNS, cells)), flush=True)


def main() -> int:
    given = parse_arguments()
    loads = {name: load for name, load in LOADS.items() if re.search(given.only, name)}
    if not loads:
        raise BenchError(f"no load matches '{given.only}'; --help names them")
    targets = [Target.parse(text) for text in given.targets.split(",")]
    if any("tls" in target.settings for target in targets):
        raise BenchError("these loads do not speak TLS; remove tls from --targets")
    prepare_process(given.fs)
    if any(target.kind == "kafka" for target in targets):
        kafka_jars()
    print_row("load", "target", *COLUMNS)
    failures = 0
    for target in targets:
        with contextlib.ExitStack() as stack:
            bench = Bench(target, given, stack)
            for name, load in loads.items():
                try:
                    figures = load(bench)
                except (BenchError, OSError) as error:
                    failures += 1
                    print(f"{name} {target.label} FAILED: {error}", file=sys.stderr)
                    continue
                cells = {column: number(value) for column, value in figures.items()} | {"errors": f"{figures['errors']:.0f}"}
                print_row(name, target.label, *(cells.get(column, "-") for column in COLUMNS))
    return 1 if failures else 0


if __name__ == "__main__":
    for stop_signal in STOP_SIGNALS:
        signal.signal(stop_signal, stop)
    try:
        sys.exit(main())
    except (BenchError, OSError, re.error) as problem:
        sys.exit(f"bench: {problem}")
