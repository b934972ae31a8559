"""Runs loadgen, and measures what the brokers' processes use meanwhile."""
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Callable

from support.bench.brokers import LOADGEN, BenchError, Cluster

WARM_JIT_SHARE = 0.05
Figures = dict[str, float]


@dataclasses.dataclass
class Usage:
    """Sums over the nodes of a cluster."""
    time: float
    cpu_seconds: float = 0
    compiler_seconds: float = 0  # the part of a JVM's just-in-time compilers
    written_bytes: int = 0
    rss_mb: float = 0
    peak_rss_mb: float = 0


def cpu_seconds_in(stat: str) -> float:
    return sum(map(int, stat.rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def compiler_seconds_of(process: pathlib.Path) -> float:
    seconds = 0.0
    for thread in (process / "task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            stat = (thread / "stat").read_text()
            if "CompilerThre" in stat:
                seconds += cpu_seconds_in(stat)
    return seconds


def usage(cluster: Cluster) -> Usage:
    total = Usage(time.monotonic())
    for pid in cluster.pids:
        process = pathlib.Path(f"/proc/{pid}")
        lines = ((process / "status").read_text() + (process / "io").read_text()).splitlines()
        fields = {words[0]: words[1] for words in map(str.split, lines) if len(words) > 1}
        if "VmRSS:" not in fields:
            raise BenchError(f"the node with pid {pid} has ended")
        total.cpu_seconds += cpu_seconds_in((process / "stat").read_text())
        total.compiler_seconds += compiler_seconds_of(process)
        total.written_bytes += int(fields["write_bytes:"])
        total.rss_mb += int(fields["VmRSS:"]) / 1024
        total.peak_rss_mb += int(fields["VmHWM:"]) / 1024
    return total


def run(cluster: Cluster, topic: str, arguments: str) -> Figures:
    """loadgen's figures. Its log is kept as loadgen.log beside the nodes' logs."""
    flags = ["--brokers", cluster.brokers] if arguments.startswith("raw") else cluster.load_flags
    done = subprocess.run([LOADGEN, *arguments.split(), *flags, "--topic", topic], capture_output=True, text=True)
    (cluster.directory / "loadgen.log").write_text(done.stderr)
    if done.returncode != 0:
        raise BenchError(f"loadgen {arguments} ended with {done.returncode}: {done.stderr.strip()[-400:]}")
    return json.loads(done.stdout)


def measure(cluster: Cluster, topic: str, arguments: str) -> Figures:
    if cluster.tls_ports and arguments.startswith("raw"):
        raise BenchError("loadgen's raw modes do not speak TLS; choose librdkafka's scenarios with --only")
    return measure_work(cluster, lambda: run(cluster, topic, arguments))


def measure_work(cluster: Cluster, work: Callable[[], Figures]) -> Figures:
    """The figures of `work`, which must include "bytes", and what the brokers used for it."""
    os.sync()  # write-back of an earlier run must not count against this one
    for pid in cluster.pids:
        pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets the peak memory
    before = usage(cluster)
    figures = work()
    after = usage(cluster)
    if not figures["bytes"]:
        raise BenchError("the load moved no data")
    cpu_seconds = after.cpu_seconds - before.cpu_seconds
    return figures | {"server_cpu_s_per_gb": cpu_seconds / figures["bytes"] * 1e9,
                      "server_cpu_cores": cpu_seconds / (after.time - before.time),
                      "server_jit_share": (after.compiler_seconds - before.compiler_seconds) / cpu_seconds if cpu_seconds else 0,
                      "server_rss_peak_mb": after.peak_rss_mb,
                      "server_write_per_byte": (after.written_bytes - before.written_bytes) / figures["bytes"]}
