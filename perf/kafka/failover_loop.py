#!/usr/bin/env python3
"""Repeats a failover, for faults that show once in many rounds.

Each round starts three new nodes, runs an idempotent librdkafka producer and kills a leader. A round fails if a record is
not delivered, is lost or is duplicated, or if a partition never acknowledges again. The logs of a failed round are kept.
"""
import argparse
import pathlib
import shutil
import signal
import statistics
import sys
import tempfile
import time

from scenarios import FAILOVER_FAULTS, kill_leader
from support.bench import topics
from support.bench.brokers import BenchError, Cluster, Target


def recovery_ms(cluster: Cluster, idle_partitions: int) -> float:
    cluster.start()
    if idle_partitions:
        topics.create(cluster, idle_partitions)
        time.sleep(5)  # the followers name their positions
    figures = kill_leader(cluster, f"--seconds {6 if idle_partitions else 1.6} --kill-after 0.8 -X message.timeout.ms=8000 -X debug=eos,topic,metadata")
    if faults := [f"{name}={figures[name]:.0f}" for name in FAILOVER_FAULTS if figures[name]]:
        raise BenchError(" ".join(faults))
    return figures["recovery_ms"]


def keep_logs(cluster: Cluster) -> pathlib.Path:
    kept = pathlib.Path(tempfile.mkdtemp(prefix="mq-failover-"))
    for log in cluster.directory.glob("*.log"):
        shutil.copy(log, kept)
    return kept


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench failover", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=100)
    parser.add_argument("--target", default="mq", help="mq[:SETTING=VALUE...]; binary=PATH names another build")
    parser.add_argument("--idle-partitions", type=int, default=0, help="so many more partitions fail over at the same time")
    parser.add_argument("--dir", help="an existing directory for the data")
    given = parser.parse_args()
    if given.rounds < 1:
        parser.error("--rounds must be positive")
    target, times = Target.parse(given.target), []
    for number in range(1, given.rounds + 1):
        with target.cluster(3, given.dir) as cluster:
            try:
                times.append(recovery_ms(cluster, given.idle_partitions))
                print(f"round {number}: recovered in {times[-1]:.0f} ms", file=sys.stderr, flush=True)
            except BenchError as error:
                print(f"round {number} FAILED: {error}; the logs are in {keep_logs(cluster)}", flush=True)
    if times:
        print(f"recovery: median {statistics.median(times):.0f} ms, longest {max(times):.0f} ms")
    print(f"{len(times)} passed, {given.rounds - len(times)} failed, 0 skipped")
    return 0 if len(times) == given.rounds else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # unwinds, which stops the brokers
    try:
        sys.exit(main())
    except (BenchError, OSError) as problem:
        sys.exit(f"bench: {problem}")
