#!/usr/bin/env python3
"""A paced producer and its consumer beside one misbehaving application at a time, on one node at default settings.

mq runs in a control group of 512 MiB, which needs root. Kafka has its default heap of 1 GiB, and no limit."""
import argparse
import contextlib
import itertools
import multiprocessing
import os
import pathlib
import ssl
import struct
import sys
import threading
import time
from collections.abc import Callable, Iterator

from support import storms
from support.bench import brokers
from support.certificates import Authority
from support.records import Client, batch, produce, produced, string
from support.wire import fetch_request, frame

LIMIT_BYTES, RECORDS_PER_SECOND, RECOVERY_SECONDS = 512 << 20, 100, 10
Requests = Callable[[int], Iterator[bytes]]
# For each culprit: its clients, and the requests of the client with a number.
CULPRITS: dict[str, tuple[int, Requests]] = {
    "none": (1, lambda _: iter(())),
    "metadata": (800, lambda _: itertools.repeat(storms.ALL_METADATA)),
    "tls": (1500, lambda _: iter([frame(18, 0)])),
    "producers": (10, lambda client: (storms.first_batches("wide-0", 50, (client + 1 << 32) + n) for n in itertools.count())),
    "sessions": (900, lambda _: iter([storms.new_session("wide-1", 1000, 500)])),
    "groups": (10, lambda client: (storms.commit(f"run-{client}-{n}", "wide-0", 10) for n in itertools.count())),
    "polling": (100, lambda _: itertools.repeat(storms.new_session("wide-1", 10))),
}


@contextlib.contextmanager
def memory_limit() -> Iterator[Callable[[], object]]:
    """This process, and what it starts, is in a limited control group until it calls the result."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    is_v1 = "memory" in paths
    home = pathlib.Path(f"/sys/fs/cgroup/memory{paths['memory']}" if is_v1 else f"/sys/fs/cgroup{paths['']}")
    group = (home if is_v1 else home.parent) / f"mq-bench-{os.getpid()}"  # version 2 limits no child of a group with processes

    def leave() -> object:
        return (home / "cgroup.procs").write_text(str(os.getpid()))

    group.mkdir()
    try:
        (group / ("memory.limit_in_bytes" if is_v1 else "memory.max")).write_text(str(LIMIT_BYTES))
        (group / "cgroup.procs").write_text(str(os.getpid()))
        yield leave
    finally:
        leave()
        group.rmdir()


class Pair:
    """A record's delay counts from the time at which it was due until the consumer has it."""

    def __init__(self, port: int) -> None:
        self.producer, self.consumer = Client(port, 30), Client(port, 30)
        self.began, self.errors, self.arrivals, self.is_over = time.monotonic(), 0, list[float](), False
        for step in self.write, self.acknowledge, self.read:
            threading.Thread(target=self.repeat, args=(step,), daemon=True).start()

    def repeat(self, step: Callable[[int], None]) -> None:
        try:
            for number in itertools.takewhile(lambda _: not self.is_over, itertools.count()):
                step(number)
        except (OSError, TypeError):  # a timeout, or a closed connection
            self.errors += 1

    def due(self, number: int) -> float:
        return self.began + number / RECORDS_PER_SECOND

    def write(self, number: int) -> None:
        time.sleep(max(0, self.due(number) - time.monotonic()))
        self.producer.send(produce("pair", 0, batch([b"x" * 100], int(time.time() * 1000)), -1, number))

    def acknowledge(self, _: int) -> None:
        error = produced(self.producer.receive())[1]
        self.errors += error != 0

    def read(self, _: int) -> None:
        self.consumer.send(fetch_request(b"pair", offset=len(self.arrivals)))
        error, end = struct.unpack_from(">hq", self.consumer.receive(), 26)
        self.errors += error != 0
        self.arrivals += [time.monotonic()] * (end - len(self.arrivals))

    def p99_ms(self, since: float, until: float) -> float:
        numbers = range(*(int((moment - self.began) * RECORDS_PER_SECOND) for moment in (since, until)))
        delays = sorted((self.arrivals[n] if n < len(self.arrivals) else time.monotonic()) - self.due(n) for n in numbers)
        return 1000 * delays[len(delays) * 99 // 100]


def misbehave(cluster: brokers.Cluster, name: str, scale: int, seconds: int) -> None:
    os.nice(10)  # a real culprit has its own machine
    clients, requests = CULPRITS[name]
    tls = ssl.create_default_context(cafile=cluster.truststore) if name == "tls" else None
    end = time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        storms.crowd((cluster.tls_ports if tls else cluster.ports)[1], clients * scale, requests, left, tls)
        time.sleep(0.1)


def measure(target: brokers.Target, name: str, scale: int, seconds: int) -> str:
    if "tls" in target.settings:
        raise brokers.BenchError("the culprits choose TLS themselves; remove tls from --targets")
    with contextlib.ExitStack() as stack:
        leave = stack.enter_context(memory_limit()) if target.kind == "mq" else None
        cluster = stack.enter_context(brokers.KINDS[target.kind](target.settings | {"tls": str(name == "tls").lower()}, 1, None))
        if name == "tls":
            authority = Authority(cluster.directory)
            cluster.truststore, cluster.keystore = authority.path, authority.issue(key=["-newkey", "rsa:4096", "-nodes"])
        cluster.start()
        if leave:
            leave()
        topics = {"pair": 1} | {f"wide-{number}": 1000 for number in range({"metadata": 10, "tls": 0, "none": 0}.get(name, 2))}
        with Client(cluster.ports[1], 120) as client:
            client.ask(10, 0, string("group"))
            for topic, count in topics.items():
                client.create_topic(topic, count)
                cluster.wait(f"the leaders of {topic}", lambda: client.offset(topic, count - 1, -1)[0] == 0)
        pair = Pair(cluster.ports[1])
        time.sleep(3)
        began = time.monotonic()
        culprit = multiprocessing.get_context("fork").Process(target=misbehave, args=(cluster, name, scale, seconds))
        culprit.start()
        culprit.join(seconds + 5)
        culprit.kill()
        ended = time.monotonic()
        time.sleep(RECOVERY_SECONDS + 0.5)
        pair.is_over = True
        if cluster.processes[0].poll() is not None:
            return "the broker ended"
        peak = int(pathlib.Path(f"/proc/{cluster.pids[0]}/status").read_text().partition("VmHWM:")[2].split()[0]) // 1024
        fenced = (cluster.directory / "1.log").read_text().count("broker-fenced") if target.kind == "mq" else "-"
        after = pair.p99_ms(ended + RECOVERY_SECONDS - 3, ended + RECOVERY_SECONDS)
        row = f"{pair.p99_ms(began, ended):.0f} | {after:.0f} | {pair.errors} | {fenced} | {peak}"
    return row


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--targets", default="mq,kafka", help="as for ./dev bench kafka")
    parser.add_argument("--only", nargs="+", choices=CULPRITS, default=CULPRITS)
    parser.add_argument("--scale", type=int, default=1, help="multiplies the culprit's clients")
    parser.add_argument("--seconds", type=int, default=15, help="of each storm")
    options = parser.parse_args()
    print("| culprit | broker | p99 ms | p99 ms 7 to 10 s later | errors | fenced | peak MiB |\n" + "|---" * 7 + "|")
    try:
        for name, target in itertools.product(options.only, map(brokers.Target.parse, options.targets.split(","))):
            print(f"| {name} | {target.label} | {measure(target, name, options.scale, options.seconds)} |", flush=True)
    except (brokers.BenchError, OSError) as error:
        sys.exit(f"neighbours: {error}")


if __name__ == "__main__":
    main()
