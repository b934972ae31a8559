#!/usr/bin/env python3
"""System calls and server CPU for each replicated record: three nodes of two shards, one producer and one consumer.

    perf/small_requests.py [BINARY...]          default: MQ_BIN or build/mq; needs strace and build/perf/kafka/loadgen
"""
import argparse
import collections
import json
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "test" / "cluster"))
from node import MQ  # noqa: E402
from quorum import Quorum  # noqa: E402
from scaling import cpu_ms  # noqa: E402

SECONDS = 5


def load(cluster: Quorum, rate: int) -> "subprocess.Popen[str]":
    """Starts a load that outlasts a measurement, and returns when it is steady."""
    command = [str(ROOT / "build/perf/kafka/loadgen/loadgen"), "latency", "--brokers", cluster.brokers, "--topic", "t",
               "--rate", str(rate), "--seconds", str(SECONDS + 3), "--warmup", "1"]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
    time.sleep(2.5)
    return process


def system_calls(cluster: Quorum) -> "collections.Counter[str]":
    with tempfile.NamedTemporaryFile("r") as summary, load(cluster, 200):
        pids = [f"--attach={node.process.pid}" for node in cluster.nodes.values() if node.process]
        with subprocess.Popen(["strace", "-qq", "-f", "-c", "-U", "calls,name", "-o", summary.name, *pids]) as tracer:
            time.sleep(SECONDS)
            tracer.send_signal(signal.SIGINT)
        rows = [line.split() for line in summary]
    return collections.Counter({row[1]: round(int(row[0]) / (200 * SECONDS)) for row in rows if row and row[0].isdigit()})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", nargs="*", default=[MQ])
    for binary in parser.parse_args().binaries:
        with Quorum(3, "--set", "shards=2", prepare=lambda _, node, path=binary: setattr(node, "binary", path)) as cluster:
            cluster.create("t", partitions=6)
            calls = system_calls(cluster)
            with load(cluster, 1000) as process:
                before = sum(map(cpu_ms, cluster.nodes.values()))
                time.sleep(SECONDS)
                cores = (sum(map(cpu_ms, cluster.nodes.values())) - before) / (1000 * SECONDS)
                figures = json.loads(process.communicate()[0])
        print(f"{binary}: {cores:.2f} cores at 1,000 records/s; acknowledgement p50 {figures['ack_p50_us']:.0f} us")
        print("  system calls for each record at 200/s:", ", ".join(f"{name} {n}" for name, n in calls.most_common() if n))


if __name__ == "__main__":
    main()
