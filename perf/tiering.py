#!/usr/bin/env python3
"""Figures of tiered storage, as ratios within one run. `./dev bench tools` builds what it needs.

    tiering.py read       a cold read from S3, 30 ms away, beside a parallel download; then GETs and memory with 30 readers
    tiering.py produce    produce p99 of a tiered topic beside a local one, also while the store is away
    tiering.py replace    the bytes that an erased replica reads until it is in sync again (directory store)

The S3 service is moto, which is slow and keeps its objects in memory. MQ_WEED=/path/to/weed uses SeaweedFS instead.
"""
import argparse
import concurrent.futures
import json
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "test/cluster"))
from node import MQ, Node
from quorum import Quorum
from s3 import CUT, Bucket
from tier_s3_test import EARLIEST_LOCAL, LATEST, offset
from wire import eventually

LOADGEN = pathlib.Path(MQ).parent / "perf/kafka/loadgen/loadgen"
MB = 1_000_000
CHUNK_BYTES = 4 << 20
DOWNLOAD_THREADS = 16  # as many as a broker has
RECORD_BYTES = 1000
READERS = 30


def loadgen(brokers: str, topic: str, arguments: str) -> dict[str, float]:
    done = subprocess.run([str(LOADGEN), *arguments.split(), "--brokers", brokers, "--topic", topic], stdout=subprocess.PIPE, check=True)
    return json.loads(done.stdout)


def create(node: Node, topic: str, segment_mb: int, local_mb: int | None, replicas: int = 1) -> None:
    """`local_mb` is None for a topic that is not tiered."""
    settings = ["compression.type=producer", f"segment.bytes={max(segment_mb * MB, 1 << 20)}"]
    if local_mb is not None:
        settings += ["remote.storage.enable=true", f"local.retention.bytes={local_mb * MB}"]
    node.mq("topic", "create", topic, "-p", "1", "-r", str(replicas), *(word for setting in settings for word in ("-c", setting)))


def fill(brokers: str, leader: Node, topic: str, megabytes: int, local_mb: int) -> None:
    """Returns when at most `local_mb` are left on the leader's disk."""
    loadgen(brokers, topic, f"rawproduce --size {RECORD_BYTES} --connections 1 --seconds 3600 --max-mb {megabytes}")
    records_max = local_mb * MB // RECORD_BYTES
    assert eventually(lambda: offset(leader, topic, LATEST) - offset(leader, topic, EARLIEST_LOCAL) <= records_max, 3600, 0.5), leader.log()


def store_flags(url: str) -> list[str]:
    return [f"--set=remote.log.storage.url={url}", "--set=log.retention.check.interval.ms=1000"]


def download_speed(bucket: Bucket) -> float:
    """MB/s of curl, which fetches all .log objects in chunks."""
    transfers = []
    objects = {f"/{bucket.name}/tier/{key}": size for key, size in bucket.keys().items() if key.endswith(".log")}
    for path, size in objects.items():
        headers = "".join(f'header = "{name}: {value}"\n' for name, value in bucket.service.signed_headers("GET", path).items())
        transfers += [f'url = "{bucket.endpoint}{path}"\n{headers}range = {first}-{first + CHUNK_BYTES - 1}\nfail\noutput = /dev/null\n'
                      for first in range(0, size, CHUNK_BYTES)]
    began = time.monotonic()
    subprocess.run(["curl", "--no-progress-meter", "--fail-early", "--parallel", "--parallel-immediate", "--parallel-max", str(DOWNLOAD_THREADS),
                    "--config", "-"], input="next\n".join(transfers), text=True, check=True, env={"PATH": "/usr/bin:/bin"})
    return sum(objects.values()) / MB / (time.monotonic() - began)


def restart(node: Node, bucket: Bucket) -> None:
    """A start empties the cache."""
    node.stop()
    node.start()
    bucket.requests.clear()


def read(options: argparse.Namespace) -> None:
    megabytes = options.megabytes or 500
    segment_mb = megabytes // 20
    with Bucket() as bucket, Node(*store_flags(bucket.url), environment=bucket.environment) as node:
        create(node, "t", segment_mb, 0)
        fill(node.address, node, "t", megabytes, segment_mb + 2)
        bucket.fault = lambda _: bucket.delay(0.03)
        for _ in range(options.rounds):
            plain = download_speed(bucket)
            restart(node, bucket)
            speed = loadgen(node.address, "t", "rawconsume --seconds 3600")["mb_s"]
            print(f"cold read {speed:.0f} MB/s, parallel download {plain:.0f} MB/s: {speed / plain:.2f}x (target: at least 0.5x)")

        restart(node, bucket)
        idle_mib, end = node.rss_kb() / 1024, offset(node, "t", LATEST)

        def read_from(number: int) -> None:
            command = [MQ, "consume", "t", "-b", node.address, "-e", "-o", str(number * end // READERS)]
            subprocess.run(command, stdout=subprocess.DEVNULL, check=True)

        with concurrent.futures.ThreadPoolExecutor(READERS) as pool:
            list(pool.map(read_from, range(READERS)))
        gets = [(request.path, request.headers["range"]) for request in bucket.requests if request.path.endswith(".log")]
        print(f"{READERS} cold readers at different offsets: {len(gets)} GETs for {len(set(gets))} chunks (target: one each); "
              f"memory {idle_mib:.0f} MiB idle, {node.rss_kb(peak=True) / 1024:.0f} MiB at the peak")


def produce(options: argparse.Namespace) -> None:
    """Each round has new topics, so that no upload of an earlier round runs beside the local topic."""
    load = f"latency --rate 2000 --size {RECORD_BYTES} --warmup 1 --seconds {options.seconds}"
    p99: dict[str, list[float]] = {"local": [], "tiered": [], "tiered, store away": []}
    with Bucket() as bucket, Node(*store_flags(bucket.url), environment=bucket.environment) as node:
        for _ in range(options.rounds):
            for name, results in p99.items():
                create(node, "t", 8, None if name == "local" else 0)
                bucket.fault = (lambda _: CUT) if name.endswith("away") else (lambda _: bucket.delay(0.03))
                results.append(loadgen(node.address, "t", load)["ack_p99_us"] / 1000)
                bucket.fault = None
                node.mq("topic", "delete", "t", "--yes")
                assert eventually(lambda: not any("/data/" in key for key in bucket.keys()), 120, 0.5)
    for name, results in p99.items():
        ratio = statistics.median(results) / statistics.median(p99["local"])
        print(f"{name}: p99 of {', '.join(f'{one:.1f}' for one in results)} ms; median {ratio:.2f}x of local (target: at most 1.25x)")


def bytes_read(pid: int) -> int:
    """From files, and from the TCP connections that are still open."""
    sockets = subprocess.run(["ss", "-HOtinp"], capture_output=True, text=True, check=True).stdout
    counts = re.findall(rf"pid={pid},.*bytes_received:(\d+)", sockets) + re.findall(r"rchar: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text())
    return sum(map(int, counts))


def replace(options: argparse.Namespace) -> None:
    megabytes = options.megabytes or 5000
    tail_mb = max(megabytes // 50, 2)
    with tempfile.TemporaryDirectory(prefix="mq-store-") as store, Quorum(3, *store_flags(f"file://{store}")) as cluster:
        create(cluster[1], "t", tail_mb // 5, tail_mb, replicas=3)
        leader = cluster.leader("t")
        fill(cluster.brokers, leader, "t", megabytes, tail_mb * 6 // 5 + 2)
        erased = next(node for node in cluster.nodes.values() if node is not leader)
        erased.kill()
        shutil.rmtree(erased.data)
        cluster.wait_in_sync("t", 120, replicas=2)
        erased.start()
        cluster.wait_in_sync("t", 600)
        on_disk = sum(path.stat().st_size for path in erased.data.glob("t-0/*.log"))
        print(f"partition of {megabytes} MB with a local tail of {tail_mb} MB: the new replica read {bytes_read(erased.process.pid) / MB:.1f} MB "
              f"from sockets and files, and holds {on_disk / MB:.1f} MB (target: under twice the tail)")


def main() -> None:
    scenarios = {"read": read, "produce": produce, "replace": replace}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scenario", nargs="?", choices=scenarios, help="default: all")
    parser.add_argument("--megabytes", type=int, help="the size of the partition (default: 500 for read, 5000 for replace)")
    parser.add_argument("--seconds", type=int, default=20, help="of each produce round")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    for name in [options.scenario] if options.scenario else scenarios:
        scenarios[name](options)


if __name__ == "__main__":
    main()
