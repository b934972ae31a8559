"""How often a request allocates, which allocator serves it, and that free memory returns to the system."""
import contextlib
import json
import os
import pathlib
import re
import struct
import subprocess
import time
import unittest

from support.allocation_counter import AllocationCounter
from support.node import MQ, Node
from support.quorum import Quorum
from support.records import Client, batch, string
from support.settings import flags
from support.storms import each_partition
from support.wire import eventually

ONE_SHARD = flags({"shards": 1, "offsets.topic.num.partitions": 1})
BOUNDS = {"Produce": 25, "Produce to ten partitions": 60, "Fetch": 20, "OffsetCommit": 45}
FOLLOWER_BOUND = 32
SAMPLES = 100


def produce(client, partitions=1):
    data = batch([b"x" * 300], int(time.time() * 1000))
    response = client.ask(0, 7, struct.pack(">hhi", -1, -1, 30000) + each_partition("t", partitions, struct.pack(">i", len(data)) + data))
    return [error for _, error in struct.iter_unpack(">ih24x", response[11:-4])] == [0] * partitions


def fetch(client):
    error, _, data = client.fetch("t", 0, 0)
    return error == 0 and len(data) > 0


def commit(client):
    head = string("g") + struct.pack(">ihh", -1, 0, -1)
    return client.ask(8, 7, head + each_partition("t", 1, struct.pack(">qih", time.monotonic_ns(), -1, 0))).endswith(bytes(2))


def allocations_of(request, counter):
    """The lower quartile, because timers and slow syncs only add allocations."""
    assert eventually(request, 30)
    counts, before = [], counter.read()
    for _ in range(SAMPLES):
        assert request()
        time.sleep(0.001)  # for the work that follows the response
        after = counter.read()
        counts.append(after - before)
        before = after
    return sorted(counts)[SAMPLES // 4]


def test_a_request_allocates_little():
    with Node(*ONE_SHARD, start=False) as node:
        counter = AllocationCounter(node)
        with Client(node.start().port, 60) as client:
            assert client.create_topic("t", 10) == 0
            assert eventually(lambda: produce(client, 10), 30)
            client.ask(10, 0, string("g"))  # FindCoordinator creates the topic of offsets
            requests = {"Fetch": lambda: fetch(client), "Produce": lambda: produce(client),
                        "Produce to ten partitions": lambda: produce(client, 10), "OffsetCommit": lambda: commit(client)}
            counts = {name: allocations_of(request, counter) for name, request in requests.items()}
    print(counts)
    assert all(0 < counts[name] <= bound for name, bound in BOUNDS.items()), f"the bounds are {BOUNDS}"


def test_an_append_of_a_follower_allocates_little():
    # Without syncs, because a follower reports a slow one in a call of its own.
    with Quorum(2, *ONE_SHARD, "--set=durability=page-cache", start=False) as cluster:
        counters = {number: AllocationCounter(node) for number, node in cluster.nodes.items()}
        cluster.start().create("t", replicas=2, min_insync_replicas=2)
        cluster.wait_in_sync("t", replicas=2)
        leader = cluster.leader_id("t")
        follower, = counters.keys() - {leader}
        with Client(cluster[leader].port, 60) as client:
            count = allocations_of(lambda: produce(client), counters[follower])
    print(count)
    assert 0 < count <= FOLLOWER_BOUND


def require_mimalloc():
    path = pathlib.Path(MQ).parent / "meson-info/intro-buildoptions.json"
    options = {option["name"]: option["value"] for option in json.loads(path.read_text())} if path.exists() else {}
    if options.get("allocator") == "system":
        raise unittest.SkipTest("this build does not link mimalloc")


def test_operator_new_calls_the_malloc_of_mimalloc():
    require_mimalloc()
    bindings = subprocess.run([MQ, "--version"], env=os.environ | {"LD_DEBUG": "bindings"}, capture_output=True, text=True, check=True).stderr
    for symbol, library in {"malloc": "libmimalloc", "free": "libmimalloc", "_Znwm": "libstdc++"}.items():
        assert set(re.findall(rf"/([^/]+)\.so\S* \[0\]: normal symbol `{symbol}'", bindings)) == {library}, symbol


def test_memory_returns_after_a_storm_of_connections():
    require_mimalloc()
    with Node("--set=shards=2") as node:
        def status(field):
            return int(pathlib.Path(f"/proc/{node.process.pid}/status").read_text().partition(f"{field}:")[2].split()[0])

        assert status("THP_enabled") == 0
        idle = status("RssAnon")
        with contextlib.ExitStack() as stack:
            for _ in range(3000):
                stack.enter_context(Client(node.port, 60)).ask(18, 0, b"")
            added = status("RssAnon") - idle
        assert eventually(lambda: status("RssAnon") - idle < added / 3, 40), (idle, added, status("RssAnon"))
