"""Memory, descriptors and CPUs: a node keeps serving within whatever it is given."""
import contextlib
import os
import signal
import socket
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support.node import Node
from support.quorum import Quorum
from support.records import Client, batch, produce, produced, string
from support.wire import eventually, frame


def noise(size):
    return batch([os.urandom(size)], int(time.time() * 1000))


def append(port, topic, data, acks=1):
    """The error code."""
    with Client(port, 30) as client:
        client.send(produce(topic, 0, data, acks, 1))
        return produced(client.receive())[1]


def test_requests_far_above_a_shards_share_are_answered_side_by_side():
    for shards in (1, 128):
        with Node("--set", f"shards={shards}", "--set", "queued.max.request.bytes=16777216",
                  "--set", "socket.request.max.bytes=16777216", "--set", "durability=page-cache") as node:
            node.mq("topic", "create", "t", "-c", "max.message.bytes=16777216")
            sizes = [16_000_000, 70_000, 5_000_000, 900_000, 12_000_000, 2_000]
            with ThreadPoolExecutor(len(sizes)) as pool:
                errors = list(pool.map(lambda size, port=node.port: append(port, "t", noise(size)), sizes))
            assert errors == [0] * len(sizes), (shards, errors)


def test_half_sent_requests_neither_deadlock_nor_keep_their_memory():
    with Node("--set", "shards=1", "--set", "queued.max.request.bytes=4194304",
              "--set", "socket.request.max.bytes=2097152") as node:
        node.mq("topic", "create", "t")
        request = produce("t", 0, noise(900_000), 1, 1)

        def trickle(number):
            with Client(node.port, 30) as client:
                for at in range(0, len(request), 100_000):
                    if number % 3 == 0 and at > 500_000:
                        return 0
                    client.send(request[at:at + 100_000])
                    time.sleep(0.01)
                return produced(client.receive())[1]
        with ThreadPoolExecutor(18) as pool:
            assert list(pool.map(trickle, range(18))) == [0] * 18
        assert append(node.port, "t", noise(900_000)) == 0


def test_a_large_batch_is_replicated_and_frozen_followers_block_no_other_topic():
    with Quorum(1, "--set", "shards=1", "--set", "durability=page-cache", "--set", "queued.max.request.bytes=33554432",
                "--set", "socket.request.max.bytes=33554432", brokers=2) as cluster:
        cluster.create("sick", replicas=2, max_message_bytes=30 << 20, min_insync_replicas=2)
        cluster.create("well", partitions=2, replicas=1)
        cluster.wait_in_sync("sick", replicas=2)
        number = cluster.leader_id("sick")
        leader, follower = cluster[number], cluster[5 - number]
        assert eventually(lambda: append(leader.port, "sick", noise(10), -1) == 0)
        assert append(leader.port, "sick", noise(26 << 20), -1) == 0
        well = next(index for index, row in cluster.describe("well").items() if row["leader"] == number)
        follower.process.send_signal(signal.SIGSTOP)
        try:
            with Client(leader.port, 8) as stuck, Client(leader.port, 8) as other:
                data = noise(900_000)
                stuck.send(produce("sick", 0, data, -1, 1) * 60)
                other.send(produce("well", well, data, -1, 1))
                assert produced(other.receive())[1] == 0
        finally:
            follower.process.send_signal(signal.SIGCONT)


def test_members_that_wait_for_a_rebalance_hold_no_request_memory():
    with Node("--set", "shards=1", "--set", "queued.max.request.bytes=2097152", "--set", "socket.request.max.bytes=2097152",
              "--set", "group.initial.rebalance.delay.ms=120000") as node, contextlib.ExitStack() as members:
        node.mq("topic", "create", "t")
        with Client(node.port) as client:
            assert eventually(lambda: client.ask(10, 0, string("g"))[:2] == b"\0\0")
            heartbeat = string("g") + struct.pack(">i", 1) + string("nobody")
            assert eventually(lambda: client.ask(12, 0, heartbeat) == struct.pack(">h", 25))  # UNKNOWN_MEMBER_ID: loaded
        join = string("g") + struct.pack(">ii", 120_000, 120_000) + string("") + string("other") + struct.pack(">i", 1)
        for size in [100_000] * 20 + [40_000] * 40:
            member = members.enter_context(Client(node.port))
            member.send(frame(11, 1, join + string("p") + struct.pack(">i", size) + bytes(size)))
        assert append(node.port, "t", noise(500_000)) == 0
        assert "t" in node.mq("topic", "list").stdout


def test_clients_cannot_take_the_descriptors_of_the_logs():
    with Node(start=False) as node, contextlib.ExitStack() as idle:
        node.prefix = ["prlimit", "--nofile=64:256"]
        node.start()
        with open(f"/proc/{node.process.pid}/limits") as limits:
            assert next(line for line in limits if "open files" in line).split()[3] == "256"
        with Client(node.port) as client:
            assert client.create_topic("t", 20) == 0
            for _ in range(300):
                idle.enter_context(socket.create_connection(("127.0.0.1", node.port)))
            assert eventually(lambda: "reserved for logs" in node.log()), node.log()
            for partition in range(20):
                client.send(produce("t", partition, noise(10), -1, 1))
                assert produced(client.receive())[1] == 0, node.log()


def test_the_default_number_of_shards_follows_cpu_affinity():
    with mock.patch.dict(os.environ, MQ_TEST_SHARDS=""), Node(start=False) as node:
        node.prefix = ["taskset", "-c", str(min(os.sched_getaffinity(0)))]
        node.start()
        for task in os.listdir(f"/proc/{node.process.pid}/task"):
            with open(f"/proc/{node.process.pid}/task/{task}/comm") as name:
                assert not name.read().startswith("mq-shard")


def test_connection_limits_change_while_the_node_runs():
    with Node() as node, Client(node.port) as first:
        key, value = b"max.connections.per.ip", b"1"
        body = struct.pack(">ibhih", 1, 4, 0, 1, len(key)) + key + struct.pack(">bh", 0, len(value)) + value + b"\0"
        assert struct.unpack_from(">h", first.ask(44, 0, body), 8)[0] == 0

        def is_refused():
            with Client(node.port) as second:
                return second.closed(0.5)
        assert eventually(is_refused)
        assert first.create_topic("t", 1) == 0


def test_writers_that_never_wait_do_not_starve_one_that_does():
    writers = 64
    requests = produce("flooded", 0, noise(10), 0, 1) * 1000
    started, done = threading.Barrier(writers + 1), threading.Event()
    with Node("--set", "shards=1") as node, ThreadPoolExecutor(writers) as pool:
        def flood():
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", node.port), 60) as connection:
                started.wait(60)
                while not done.is_set():
                    connection.sendall(requests)

        for topic in ("flooded", "t"):
            node.mq("topic", "create", topic, "-p", "1")
        try:
            floods = [pool.submit(flood) for _ in range(writers)]
            started.wait(60)
            assert [append(node.port, "t", noise(10), -1) for _ in range(5)] == [0] * 5
            assert not any(one.done() for one in floods)
        finally:
            done.set()
            node.kill()
