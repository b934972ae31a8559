#!/usr/bin/env python3
"""Measures mq and Apache Kafka on a model of a cloud volume, one for each node. It needs root, FUSE and loop devices.

The default is a gp3 volume at a third of its throughput, so that the disk is the limit even with few cores. The volumes
are in memory, and take up to 3 GB each at that rate.

  ./dev bench cloud --targets mq,old=mq:binary=PATH --only paced       two builds of mq
  ./dev bench cloud --targets kafka:log.flush.interval.messages=1      a Kafka that syncs
  ./dev bench cloud --mb-s 125 --drop-to 0.3                           burst credits end during each load
  ./dev bench cloud --spinning --cache-mb 300 --only replay-           a spinning disk, and little memory

The loads go to 100 partitions, and their records do not compress, unless they say otherwise:
  max-packed   batches of 16 KiB, as fast as the broker takes them
  max-plain    the same, but lz4 shrinks the records to 0.58
  max-large    batches of 256 KiB, as fast as the broker takes them
  java-lz4     Java's producer compresses JSON records of 1 KiB; mb_s counts them before that
  paced-30     records of 8 KiB at 30 % of the disk's throughput, with a consumer
  paced-60     the same at 60 %
  quiet        500 records of 1 KiB per second to 1,000 partitions, with a consumer
  backlog      paced-30, while a second consumer reads a topic that is not in the page cache
  late-reader  one consumer, which starts after 400 MB were written to 16 partitions

These run only with --only, after a restart with an empty page cache:
  replay-1     one consumer reads 1,600 MB from one partition
  replay-16    the same from 16 partitions
  replays      eight consumers read 200 MB from 100 partitions each
  spread       records of 16 kB to 200 partitions, at --produced-mb-s, with a consumer
  beside       the same, beside a replay
  start        a start with 1,600 segments or more; max_ms is the longest silence during the first appends
  crash        the same after a kill, with 1,600 MB in the active segments of idle logs
  new-replica  a node with an empty, uncapped disk copies 16 partitions; mb_s is for each source (needs --nodes 3)
  everything   producers, groups, a replay of 3,000 MB and retention, while a node gets an empty disk (needs --nodes 3)

The columns:
  mb_s                    payload per second, counted until the disks have written everything
  disk_per_byte           bytes that the disk of node 1 wrote for each byte of payload; in a replay, that it read
  iops, read_mb_s         operations and reads of that disk
  p50_ms, p99_ms, max_ms  from when a record was due until it was consumed
  reader_mb_s             the second consumer of backlog, or the replay
  seconds                 of a start or a copy
  errors                  records or requests that failed or are missing"""
import argparse
import contextlib
import os
import re
import signal
import sys
import time
from collections.abc import Callable

from dense import DENSE_LOADS
from disk_bench import Bench
from kafka import java_tools
from support.bench import stored
from support.bench.brokers import BenchError, Target, kafka_jars
from support.bench.formatting import number
from support.bench.load import Figures
from support.bench.volumes import Model, prepare_process

COLUMNS = ("mb_s", "disk_per_byte", "iops", "read_mb_s", "p50_ms", "p99_ms", "max_ms", "reader_mb_s", "seconds", "errors")
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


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


def java_lz4(bench: Bench) -> Figures:
    java_tools.known_properties(True)  # starts a JVM, which the measurement must not include
    with bench.topic(100) as topic:
        began = time.monotonic()
        with bench.dropping_caps():
            sent = java_tools.produce(bench.cluster, topic, round(bench.seconds * 100_000), -1, codec="lz4")["bytes"]
            for volume in bench.volumes:
                volume.sync()
            seconds = time.monotonic() - began
        stored.check_codec(bench.cluster, topic, "lz4")
        return {"mb_s": sent / 1e6 / seconds}


LOADS: dict[str, Callable[[Bench], Figures]] = {
    "max-packed": lambda bench: bench.on_new_topic(100, bench.flood("--batch-size 16384 --random")),
    "max-plain": lambda bench: bench.on_new_topic(100, bench.flood("--batch-size 16384")),
    "max-large": lambda bench: bench.on_new_topic(100, bench.flood("--batch-size 262144 --random")),
    "java-lz4": java_lz4,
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
    Model.add_options(parser, mb_s=125)
    parser.add_argument("--drop-to", type=float, default=1, metavar="SHARE", help="halfway through each load, both caps fall to this share")
    parser.add_argument("--cache-mb", type=int, default=0, help="limit the memory that each node takes after its start, with its page cache")
    parser.add_argument("--produced-mb-s", type=float, default=8, help="the rate of spread, beside and everything (default 8)")
    parser.add_argument("--replicas", type=int, default=150, help="of each node in start and crash (default 150)")
    given = parser.parse_args()
    if min(given.nodes, given.seconds, given.replicas) <= 0:
        parser.error("--nodes, --replicas and --seconds must be positive")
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
    loads = {name: load for name, load in (LOADS | (DENSE_LOADS if given.only else {})).items() if re.search(given.only, name)}
    if not loads:
        raise BenchError(f"no load matches '{given.only}'; --help names them")
    if given.drop_to < 1 and (steady := loads.keys() & DENSE_LOADS.keys() - {"spread", "beside", "everything"}):
        raise BenchError(f"--drop-to does not apply to {', '.join(sorted(steady))}")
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
                cells = {column: f"{value:.0f}" if column == "errors" else number(value) for column, value in figures.items()}
                print_row(name, target.label, *(cells.get(column, "-") for column in COLUMNS))
    return 1 if failures else 0


if __name__ == "__main__":
    for stop_signal in STOP_SIGNALS:
        signal.signal(stop_signal, stop)
    try:
        sys.exit(main())
    except (BenchError, OSError, re.error) as problem:
        sys.exit(f"bench: {problem}")
