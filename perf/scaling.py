#!/usr/bin/env python3
"""Server CPU per operation in a small case and at ten times its size. Exits 1 if a ratio is above 2.

    perf/scaling.py [topics] [segments] [regex] [--scale 1.0]          MQ_BIN or build/mq

topics     create, first record, delete and idle, with 2,000 and 20,000 topics that hold data
segments   read_committed fetch, idle and compacted segment, with 1,000 and 10,000 segments in one partition
regex      the join of a consumer with a regular expression, as member 20 and 200, with 5,000 topics
"""
import argparse
import functools
import pathlib
import struct
import sys
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "test" / "cluster"))
from node import Node  # noqa: E402
from records import Client, batch, keyed, produce, produced, string  # noqa: E402
from wire import frame  # noqa: E402

Costs = dict[str, float]  # milliseconds of CPU, by operation
RATIO_MAX = 2.0
IDLE_NOISE_MS = 1.0  # per second; a smaller idle cost counts as this much
SAMPLES = 300
TOPICS_PER_REQUEST = 250


def cpu_ms(node: Node) -> float:
    assert node.process is not None
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task")
    return sum(int(path.read_text().split()[0]) for path in tasks.glob("*/schedstat")) / 1e6


def cost(node: Node, count: int, operation: Callable[[int], object]) -> float:
    before = cpu_ms(node)
    for i in range(count):
        operation(i)
    return (cpu_ms(node) - before) / count


def idle(node: Node) -> float:
    time.sleep(45)  # the last checkpoints end, and the partitions stop counting as active
    return cost(node, 15, lambda _: time.sleep(1))


def require(error: int, what: str) -> None:
    if error != 0:
        raise RuntimeError(f"{what} failed with error {error}")


def append(client: Client, topic: str, data: bytes) -> None:
    client.send(produce(topic, 0, data, -1, 1))
    require(produced(client.receive())[1], f"producing to {topic}")


def create_topics(client: Client, names: list[str], data: bytes | None) -> None:
    for at in range(0, len(names), TOPICS_PER_REQUEST):
        some = names[at:at + TOPICS_PER_REQUEST]
        count = struct.pack(">i", len(some))
        topics = b"".join(string(name) + struct.pack(">ihii", 1, 1, 0, 0) for name in some)
        client.ask(19, 2, count + topics + struct.pack(">ib", 60000, 0))
        if data:
            parts = b"".join(string(name) + struct.pack(">iii", 1, 0, len(data)) + data for name in some)
            client.ask(0, 3, struct.pack(">hhi", -1, -1, 60000) + count + parts)


def topics(count: int) -> Costs:
    record = batch([b"x"], int(time.time() * 1000))
    with Node() as node, Client(node.port, 120) as client:
        create_topics(client, [f"t{i}" for i in range(count)], record)
        require(int(client.offset(f"t{count - 1}", 0, -1) != (0, 1)), "filling the topics")
        return {
            "idle second, by topics": idle(node),
            "create": cost(node, SAMPLES, lambda i: require(client.create_topic(f"u{i}", 1), "CreateTopics")),
            "first record": cost(node, SAMPLES, lambda i: append(client, f"u{i}", record)),
            "delete": cost(node, SAMPLES, lambda i: require(client.delete_topic(f"u{i}"), "DeleteTopics")),
        }


def fetch_committed(client: Client, _: int) -> None:
    body = struct.pack(">iiiibi", -1, 0, 0, 1024, 1, 1) + string("t") + struct.pack(">iiqi", 1, 0, 0, 1024)
    require(struct.unpack_from(">h", client.ask(1, 4, body), 19)[0], "Fetch")


def segments(count: int) -> Costs:
    record = keyed([(b"key", b"x" * 600)], int(time.time() * 1000))
    with Node("--set", "log.cleaner.backoff.ms=200") as node:
        with Client(node.port, 120) as client:
            settings = {"internal_segment_bytes": 1024, "compression_type": "producer", "durability": "page-cache"}
            require(client.create_topic("t", 1, **settings), "CreateTopics")
            for _ in range(count):
                append(client, "t", record)
        node.stop(600)  # so that the syncs of all those segments are not measured
        node.start(600)
        return measure_segments(node, count)


def measure_segments(node: Node, count: int) -> Costs:
    with Client(node.port, 120) as client:
        costs = {"idle second, by segments": idle(node),
                 "read_committed fetch": cost(node, 10 * SAMPLES, functools.partial(fetch_committed, client))}
        before, deadline = cpu_ms(node), time.monotonic() + 900
        node.mq("config", "set", "-t", "t", "cleanup.policy=compact")
        while "compacted offsets" not in node.log():
            require(int(time.monotonic() > deadline), "waiting for the compaction")
            time.sleep(0.2)
        return costs | {"compacted segment": (cpu_ms(node) - before) / count}


def join(client: Client, member: int) -> None:
    """ConsumerGroupHeartbeat v1 with epoch 0; repeated while the coordinator loads."""
    def compact(text: str) -> bytes:
        return bytes([len(text) + 1]) + text.encode()

    body = compact("g") + compact(f"m{member}") + struct.pack(">ibbib", 0, 0, 0, 60000, 1) + compact(".*orders.*") + b"\0\1\0"
    error = 0
    for _ in range(300):
        client.send(frame(68, 1, body, flexible=True))
        error = struct.unpack_from(">h", client.receive(), 9)[0]
        if error not in (14, 15, 16):
            break
        time.sleep(0.1)
    require(error, "ConsumerGroupHeartbeat")


def regex(members: int) -> Costs:
    with Node("--set", "offsets.topic.num.partitions=1") as node, Client(node.port, 120) as client:
        create_topics(client, [f"{'orders' if i < 10 else 'other'}-{i}" for i in range(5000)], None)
        client.ask(10, 0, string("g"))  # FindCoordinator creates the offsets topic
        for member in range(members):
            join(client, member)
        return {"regex join": cost(node, 10, lambda i: join(client, members + i))}


PARTS: dict[str, tuple[Callable[[int], Costs], int]] = {
    "topics": (topics, 2000), "segments": (segments, 1000), "regex": (regex, 20)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", help="default: all")
    parser.add_argument("--scale", type=float, default=1.0, help="multiplies every size")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"unknown part {unknown.pop()}; choose from {', '.join(PARTS)}")
    print(f"{'ms of CPU per':28}{'small':>10}{'10 times':>10}{'ratio':>8}")
    worst = 0.0
    for part in options.parts or PARTS:
        measure, size = PARTS[part]
        size = max(int(size * options.scale), 2)
        small, large = measure(size), measure(10 * size)
        for name, base in small.items():
            ratio = large[name] / (max(base, IDLE_NOISE_MS) if name.startswith("idle") else base)
            worst = max(worst, ratio)
            print(f"{name:28}{base:10.3f}{large[name]:10.3f}{ratio:8.2f}", flush=True)
    return int(worst > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
