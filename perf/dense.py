"""The loads of cloud.py for a broker whose data is far larger than its page cache."""
import contextlib
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from disk_bench import Bench
from support.bench import topics
from support.bench.brokers import BenchError
from support.bench.load import Figures
from support.node import MQ
from support.wire import Raw, read_metadata

BATCHES = "--batch-size 65536"


def fill_old(bench: Bench, stack: contextlib.ExitStack, partitions: int, megabytes: float, **settings: str) -> str:
    with bench.uncapped():
        name = stack.enter_context(topics.temporary(bench.cluster, partitions, {key.replace("_", "."): value for key, value in settings.items()}))
        bench.fill(name, megabytes, BATCHES)
    return name


def replay(bench: Bench, partitions: int, consumers: int = 1) -> Figures:
    with contextlib.ExitStack() as stack:
        names = [fill_old(bench, stack, partitions, 1600 / consumers) for _ in range(consumers)]
        bench.restart_cold(*names)
        before, began = bench.volumes[0].traffic(), time.monotonic()
        readers = [stack.enter_context(bench.running(name, f"rawconsume --seconds {bench.seconds}")) for name in names]
        served = sum(reader()["bytes"] for reader in readers)
        read, seconds = bench.volumes[0].traffic().read_bytes - before.read_bytes, time.monotonic() - began
    return {"mb_s": served / 1e6 / seconds, "read_mb_s": read / 1e6 / seconds, "disk_per_byte": read / max(served, 1)}


def spread(bench: Bench, with_replay: bool) -> Figures:
    with contextlib.ExitStack() as stack:
        old, name = fill_old(bench, stack, 16, 3000 if with_replay else 1), fill_old(bench, stack, 200, 20)
        bench.restart_cold(old, name)
        bench.fill(name, 20, BATCHES)  # the load `start` measures the first appends
        with bench.running(old, f"rawconsume --seconds {bench.seconds}") as reader:
            figures = bench.measure(name, bench.steady(16_000, bench.produced_mb_s * 1e6 / 16_000))
            figures |= {"reader_mb_s": reader()["mb_s"]} if with_replay else {}
    return figures


def start(bench: Bench, kills: bool) -> Figures:
    with contextlib.ExitStack() as stack, ThreadPoolExecutor() as pool:
        name = fill_old(bench, stack, bench.replicas, 1600, segment_bytes=str(1 << (30 if kills else 20)))
        time.sleep(40 if kills else 0)  # the logs become idle
        figures = bench.restart_cold(name, kills=kills)
        appended, longest = pool.submit(bench.fill, name, bench.replicas / 15, "--batch-size 16384"), 0.0
        with Raw(bench.cluster.ports[1], 120) as first, Raw(bench.cluster.ports[1], 120) as second:
            while not appended.done():
                began = time.monotonic()
                first.call("ApiVersions", 0)
                second.call("ApiVersions", 0)
                longest = max(longest, time.monotonic() - began)
                time.sleep(0.02)
        appended.result()
    return figures | {"max_ms": longest * 1000}


def replace_node(bench: Bench, *names: str) -> float:
    """Gives the last node an empty disk. Returns the seconds until its replicas are in sync."""
    node = len(bench.volumes)
    if node < 3:
        raise BenchError("this load needs --nodes 3")
    bench.cluster.processes[-1].terminate()
    bench.cluster.processes.pop().wait()
    shutil.rmtree(bench.cluster.data[node])
    bench.cluster.launch(node)
    bench.cluster.wait("the first copy", lambda: any(path.stat().st_size for path in bench.cluster.data[node].glob("bench-*/*.log")))
    bench.limit_caches()  # only now has Kafka its heap
    began = time.monotonic()
    while not all(node in row["isr"] for name in names for row in read_metadata(bench.cluster.ports[1])[2][name].values()):
        if time.monotonic() - began > 1800:
            raise BenchError("the new node is not in sync after 30 minutes")
        time.sleep(0.2)
    return time.monotonic() - began


def new_replica(bench: Bench) -> Figures:
    with contextlib.ExitStack() as stack:
        name = fill_old(bench, stack, 16, 1000)
        bench.restart_cold(name)
        bench.volumes[-1].scale_caps(1000)
        seconds = replace_node(bench, name)
    return {"mb_s": 1000 / seconds / (len(bench.volumes) - 1), "seconds": seconds}


@contextlib.contextmanager
def group_at_the_end(bench: Bench, topic: str, group: str) -> Iterator[Callable[[], bool]]:
    """The function tells whether the consumer has read records, and still runs."""
    command = [MQ, "consume", topic, "-g", group, "-o", "end", "-f", ".", "-b", bench.cluster.brokers]
    with tempfile.TemporaryFile() as dots, subprocess.Popen(command, stdout=dots) as consumer:
        try:
            yield lambda: dots.tell() > 0 and consumer.poll() is None
        finally:
            consumer.kill()


def everything(bench: Bench) -> Figures:
    with contextlib.ExitStack() as stack, ThreadPoolExecutor() as pool:
        old = fill_old(bench, stack, 16, 3000)
        name = fill_old(bench, stack, 48, 200, segment_bytes=str(4 << 20), retention_bytes=str(8 << 20))
        bench.restart_cold(old, name)
        replayed = stack.enter_context(bench.running(old, "consume --group --seconds 1800"))
        groups = [stack.enter_context(group_at_the_end(bench, name, group)) for group in ("first", "second")]
        replaced = pool.submit(replace_node, bench, old, name)
        figures = bench.measure(name, bench.steady(16_000, bench.produced_mb_s * 1e6 / 16_000))
        read = replayed()
        figures |= {"reader_mb_s": read["mb_s"], "seconds": replaced.result()}
        failed = figures["errors"] + read["errors"] + sum(not is_sound() for is_sound in groups)
        log = "".join(path.read_text(errors="replace") for path in bench.cluster.directory.glob("*.log"))
    fenced = re.findall(r"broker-fenced.*broker [12]:(?! it has shut down)", log)  # of mq
    if failed or fenced:
        raise BenchError(f"clients got {failed:.0f} errors, and sound brokers were fenced {len(fenced)} times")
    return figures


DENSE_LOADS: dict[str, Callable[[Bench], Figures]] = {
    "replay-1": lambda bench: replay(bench, 1),
    "replay-16": lambda bench: replay(bench, 16),
    "replays": lambda bench: replay(bench, 100, consumers=8),
    "spread": lambda bench: spread(bench, with_replay=False),
    "beside": lambda bench: spread(bench, with_replay=True),
    "start": lambda bench: start(bench, kills=False),
    "crash": lambda bench: start(bench, kills=True),
    "new-replica": new_replica,
    "everything": everything,
}
