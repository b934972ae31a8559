"""One broker or cluster on modelled disks, for the loads of cloud.py."""
import argparse
import concurrent.futures
import contextlib
import json
import os
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

from support.bench import topics
from support.bench.brokers import LOADGEN, BenchError, Target
from support.bench.load import Figures
from support.bench.volumes import CacheLimit, CloudVolume, Model

PIPELINED = "-X max.in.flight.requests.per.connection=1000"  # librdkafka sends one partition in each request


class Bench:
    """One target, running on its volumes until the stack closes."""

    def __init__(self, target: Target, given: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.seconds: float = given.seconds
        self.drop_to: float = given.drop_to
        self.produced_mb_s: float = given.produced_mb_s
        self.replicas: int = given.replicas
        self.caches = [CacheLimit(given.cache_mb << 20, stack) for _ in range(given.nodes if given.cache_mb else 0)]
        self.model = Model.from_options(given)
        self.volumes = [CloudVolume(self.model, stack) for _ in range(given.nodes)]
        self.cluster = stack.enter_context(target.cluster(given.nodes, None))
        if self.caches:  # so that Kafka has its heap before the limit begins
            os.environ["JAVA_TOOL_OPTIONS"] = "-XX:+AlwaysPreTouch"
        self.cluster.data = {node: volume.path / "data" for node, volume in enumerate(self.volumes, 1)}
        self.cluster.start()
        self.limit_caches()

    def limit_caches(self) -> None:
        for cache, pid in zip(self.caches, self.cluster.pids):
            cache.add(pid)

    @contextlib.contextmanager
    def uncapped(self) -> Iterator[None]:
        self.scale_caps(1000)
        try:
            yield
        finally:
            self.scale_caps(1)

    def restart_cold(self, *names: str, kills: bool = False) -> Figures:
        """Empties the caches as a reboot would. Returns what it has taken until the topics are served."""
        with self.uncapped():
            for process in self.cluster.processes if kills else []:
                process.kill()
            self.cluster.stop()
            for volume in self.volumes:
                volume.unmount()
                volume.mount()
        before, began = self.volumes[0].traffic(), time.monotonic()
        self.cluster.start()
        for name in names:
            topics.wait_until_served(self.cluster, name)
        after, seconds = self.volumes[0].traffic(), time.monotonic() - began
        self.limit_caches()
        return {"seconds": seconds, "iops": (after.operations - before.operations) / seconds,
                "read_mb_s": (after.read_bytes - before.read_bytes) / 1e6 / seconds}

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

    @contextlib.contextmanager
    def dropping_caps(self) -> Iterator[None]:
        """Applies --drop-to halfway through a load."""
        drop = threading.Timer(self.seconds / 2, self.scale_caps, [self.drop_to])
        drop.start()
        try:
            yield
        finally:
            drop.cancel()
            drop.join()
            self.scale_caps(1)

    def measure(self, topic: str, arguments: str) -> Figures:
        before, began = self.volumes[0].traffic(), time.monotonic()
        with self.dropping_caps():
            load = self.run(topic, arguments)
            after, seconds = self.volumes[0].traffic(), time.monotonic() - began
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
