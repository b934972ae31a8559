#!/usr/bin/env python3
"""Measures the costs of one GB that mq-sizing(7) uses: three brokers, three replicas, records of 1 KB, default settings.

The binary is MQ_BIN or build/mq. Each figure is the sum over the brokers, for one GB as the producer sent it.
"""
import pathlib
import random

from support.bench.processes import cpu_seconds, pid_of
from support.quorum import Quorum

RECORDS, RECORD_BYTES = 200_000, 1000
GIGABYTES = RECORDS * RECORD_BYTES / 1e9


def usage(cluster: Quorum) -> list[float]:
    """CPU seconds, GB written to the disks, and GB in segments."""
    cpu = written = stored = 0.0
    for node in cluster.nodes.values():
        counters = dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid_of(node)}/io").read_text().splitlines())
        cpu += cpu_seconds(node)
        written += int(counters["write_bytes"])
        stored += sum(path.stat().st_size for path in node.data.glob("**/sized*/*.log"))
    return [cpu, written / 1e9, stored / 1e9]


def measure(cluster: Quorum, name: str, *words: str, records: str | None = None) -> None:
    before = usage(cluster)
    cluster.mq(*words, input=records, timeout=600)
    cpu, written, stored = ((now - then) / GIGABYTES for now, then in zip(usage(cluster), before, strict=True))
    peak = max(node.rss_kb(peak=True) for node in cluster.nodes.values()) * 1024 / 1e6
    print(f"{name}: {cpu:.1f} CPU s, {written:.2f} GB written, {stored:.2f} GB stored; largest broker {peak:.0f} MB", flush=True)


def main() -> None:
    # Half of each record is random, so lz4 roughly halves it.
    lines = "".join(random.randbytes(RECORD_BYTES // 4).hex().ljust(RECORD_BYTES, ".") + "\n" for _ in range(1000))
    with Quorum(3) as cluster:
        for kib in (256, 16):
            topic = f"sized{kib}"
            cluster.create(topic, partitions=24)
            cluster.wait_in_sync(topic)
            measure(cluster, f"produce, {kib} KiB in a request", "produce", topic, "-z", "none",
                    "-X", f"batch.size={kib * 1024}", "-X", "linger.ms=100", records=lines * (RECORDS // 1000))
            measure(cluster, "consume", "bench", "consume", topic, "-n", str(RECORDS))


if __name__ == "__main__":
    main()
