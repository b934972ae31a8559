"""One bad application does not hurt the others."""
import contextlib
import itertools
import os
import socket
import ssl
import struct
import time

from support import storms
from support.certificates import Authority
from support.disks import SYNCS, disk_node
from support.group_members import Outsider, until_ready
from support.many_shards import Consumer, append, create_with_records
from support.node import Node, free_port
from support.records import Client, batch, produce, string
from support.transactional import Producer
from support.wire import eventually, frame



def answer(client, request):
    client.send(request)
    return client.receive()


def error_of(client, request, at):
    return until_ready(lambda: struct.unpack_from(">h", answer(client, request), at)[0])


def test_a_burst_of_metadata_requests_takes_little_memory():
    with Node("--set=shards=2", "--set=queued.max.request.bytes=16777216") as node:
        node.mq("topic", "create", "t", "-p", "4000")
        before = node.rss_kb(peak=True)
        assert storms.crowd(node.port, 500, lambda _: [frame(18, 0), storms.ALL_METADATA], 300) == 500
        assert node.rss_kb(peak=True) - before < 40_000


def test_a_burst_of_requests_for_named_offsets_and_fetches_of_a_huge_name_take_little_memory():
    with Node("--set=shards=2", "--set=queued.max.request.bytes=16777216") as node, Outsider(node, "g", "t") as client:
        node.mq("topic", "create", "t", "-p", "200")
        assert error_of(client, storms.commit("g", "t", 200, "x" * 4000), -2) == 0
        before = node.rss_kb(peak=True)
        for count in 200, 100:
            requests = [frame(18, 0), frame(9, 5, string("g") + storms.each_partition("t", count, b""))]
            assert storms.crowd(node.port, 300, lambda _, requests=requests: requests, 300) == 300
        assert answer(client, storms.new_session("x" * 30_000, 3000))
        assert node.rss_kb(peak=True) - before < 40_000


def test_a_burst_of_large_requests_waits_in_its_sockets():
    with Node("--set=shards=2", "--set=queued.max.request.bytes=16777216") as node, Outsider(node, "g", "t") as client:
        node.mq("topic", "create", "t")
        client.commit({0: 1})
        before = node.rss_kb(peak=True)
        topics = b"".join(string(f"orders.tenant-{number:06}") + struct.pack(">ii", 1, 0) for number in range(3000))
        offsets = frame(9, 5, string("g") + struct.pack(">i", 3000) + topics)
        assert storms.crowd(node.port, 300, lambda _: [frame(18, 0), offsets], 300) == 300
        assert node.rss_kb(peak=True) - before < 50_000


def test_new_producers_on_a_hung_disk_leave_memory_to_a_producer_on_another():
    settings = ["--set=shards=1", "--set=queued.max.request.bytes=16777216", "--set=log.dir.failure.timeout.ms=600000"]
    with disk_node(2, *settings) as node, Client(node.port, 60) as client, contextlib.ExitStack() as stack:
        requests = {topic: produce(topic, 0, batch([os.urandom(150_000)], int(time.time() * 1000)), -1, 1) for topic in "ab"}
        for topic, request in requests.items():
            node.mq("topic", "create", topic, "-p", "1")
            assert eventually(lambda request=request: error_of(client, request, 19) == 0, 60)
        assert node.disks.holding("a-0") is not node.disks.holding("b-0")
        node.disks.holding("a-0").hang(SYNCS)
        stack.callback(node.kill)
        for _ in range(100):
            stack.enter_context(Client(node.port, 60)).send(requests["a"])
        time.sleep(1)  # for the broker to read what it will
        assert all(error_of(client, requests["b"], 19) == 0 for _ in range(5))


def test_established_producers_on_a_disk_that_hangs_leave_memory_to_a_producer_on_another():
    settings = ["--set=shards=1", "--set=queued.max.request.bytes=16777216", "--set=log.dir.failure.timeout.ms=600000"]
    with disk_node(2, *settings, size=None) as node, Client(node.port, 60) as client, contextlib.ExitStack() as stack:
        requests = {topic: produce(topic, 0, batch([os.urandom(400_000)], int(time.time() * 1000)), -1, 1) for topic in "ab"}
        for topic, request in requests.items():
            node.mq("topic", "create", topic, "-p", "1")
            assert eventually(lambda request=request: error_of(client, request, 19) == 0, 60)
        assert node.disks.holding("a-0") is not node.disks.holding("b-0")
        producers = [stack.enter_context(Client(node.port, 60)) for _ in range(300)]
        assert all(error_of(producer, requests["a"], 19) == 0 for producer in producers)
        node.disks.holding("a-0").hang(SYNCS)
        stack.callback(node.kill)
        for producer in producers:
            producer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
            producer.send(requests["a"])
            assert error_of(client, requests["b"], 19) == 0


def test_first_batches_of_transactions_on_a_disk_that_hangs_leave_memory_to_a_producer_on_another():
    settings = ["--set=shards=1", "--set=queued.max.request.bytes=16777216", "--set=log.dir.failure.timeout.ms=600000",
                "--set=transaction.state.log.num.partitions=1"]
    with disk_node(2, *settings, size=None) as node, Client(node.port, 60) as client, contextlib.ExitStack() as stack:
        producers = [Producer(node, f"job-{number}", 600_000).init() for number in range(100)]
        topics = {}
        for topic in "abc":
            node.mq("topic", "create", topic, "-p", "1")
            assert eventually(lambda topic=topic: append(client, 0, batch([b"x"], int(time.time() * 1000)), topic) == 0, 60)
            topics[node.disks.holding(f"{topic}-0") is node.disks.holding("__transaction_state-0")] = topic
        sound, hung, value = topics[True], topics[False], os.urandom(400_000)
        request = produce(sound, 0, batch([value], int(time.time() * 1000)), -1, 1)
        assert error_of(client, request, 19) == 0
        for producer in producers:
            stack.callback(producer.lost)
            assert (producer.add(hung, [0]), producer.write(hung, 0, [b"x"]), producer.end(True), producer.add(hung, [0])) == (0, 0, 0, 0)
        node.disks.holding(f"{hung}-0").hang(SYNCS)
        stack.callback(node.kill)
        for producer in producers:
            producer.raw.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
            producer.raw.send(frame(0, 7, producer.write_request(hung, 0, [value])))
            assert error_of(client, request, 19) == 0


def test_a_response_that_is_cut_short_serves_its_partitions_in_turn():
    with Node() as node:
        create_with_records(node, 3, batch([b"x" * 1000], 1000), times=10)
        with Consumer(node, range(3), has_session=False) as consumer:
            for _ in range(9):
                consumer.fetch_all(bytes_max=1500)
            assert consumer.offsets == {0: 3, 1: 3, 2: 3}


def test_the_limits_of_a_fetch_count_about_the_produced_size():
    data = batch([os.urandom(8).hex().encode() + b" GET /index.html" * 20 for _ in range(30)], int(time.time() * 1000))
    with Node("--set=fetch.lz4.clients=raw") as node, Client(node.port, 60) as producer:
        node.mq("topic", "create", "t", "-p", "4")
        for partition in list(range(4)) * 100:
            assert until_ready(lambda: append(producer, partition, data)) == 0
        for limits in {"bytes_max": 200_000}, {"partition_bytes_max": 50_000}:
            with Consumer(node, range(4)) as consumer:
                for _ in range(5):
                    sizes = list(itertools.chain(*consumer.fetch_all(**limits).values()))
                    assert max(sizes) < len(data) / 4 and 100_000 < len(sizes) * len(data) <= 400_000, (limits, len(sizes))


def test_a_new_producer_is_served_while_others_have_used_up_its_quota():
    request = produce("t", 0, batch([os.urandom(50_000)], int(time.time() * 1000)), -1, 1)
    with Node() as node:
        node.mq("topic", "create", "t")
        node.mq("quota", "set", "--client-id", "raw", "producer_byte_rate=10")
        with Client(node.port, 60) as first:
            assert answer(first, request)
            for count, greeting in enumerate([[], [frame(18, 0)], []], 2):
                with Client(node.port, 60) as client:
                    response = [answer(client, each) for each in [*greeting, request]][-1]
                    assert struct.unpack_from(">hq", response, 19) == (0, count - 1)
                    assert int.from_bytes(response[-4:]) > count * 4_000_000  # the delay of all that they have sent


def test_an_operator_gets_in_beside_a_leak_of_connections():
    for source, prefix, arguments in ("127.0.0.9", ["prlimit", "--nofile=256"], []), ("127.0.0.1", [], ["--set=max.connections=50"]):
        with Node("--set=shards=2", *arguments, start=False) as node, contextlib.ExitStack() as leaked:
            node.prefix = prefix
            with Client(node.start().port, 60) as innocent:
                node.mq("topic", "create", "t")
                innocent.send(storms.new_session("t", 1, 600_000))
                for _ in range(300):
                    with contextlib.suppress(OSError):
                        connection = leaked.enter_context(socket.create_connection(("127.0.0.1", node.port), 60, (source, 0)))
                        connection.sendall(frame(18, 0, client=storms.CULPRIT))
                        connection.recv(4096)
                assert eventually(lambda: node.mq("topic", "list", check=False).returncode == 0, 60, 0.5)
                assert eventually(lambda: node.mq("produce", "t", input="news\n", check=False).returncode == 0, 60, 0.5)
                assert b"news" in innocent.receive()
                assert "'culprit' has been idle for longest" in node.log_path.read_text()


def test_working_clients_of_one_address_may_use_nearly_all_connections_beside_a_leak():
    with Node("--set=client.state.max.bytes=2097152", "--set=shards=2") as node, Client(node.port, 60) as producer, contextlib.ExitStack() as stack:  # for 128 connections
        node.mq("topic", "create", "t")
        consumers = [stack.enter_context(Client(node.port, 60)) for _ in range(120)]
        for consumer in consumers:
            consumer.send(storms.new_session("t", 1, 600_000))
        sources = itertools.cycle(range(10, 30))

        def leaks_until_one_gives_way():
            assert answer(producer, frame(18, 0))
            stack.enter_context(socket.create_connection(("127.0.0.1", node.port), 60, (f"127.0.0.{next(sources)}", 0)))
            return "at its limit of connections" in node.log()

        assert eventually(leaks_until_one_gives_way, 60, 0.1)
        assert append(producer, 0, batch([b"news"], int(time.time() * 1000))) == 0
        assert all(b"news" in consumer.receive() for consumer in consumers)


def test_a_storm_of_tls_clients_gets_in_beside_silent_ones():
    with Node(start=False) as node, contextlib.ExitStack() as silent:
        authority, port = Authority(node.base), free_port()
        node.arguments = ["--listen", f"SSL=127.0.0.1:{port}", "--set=connection.authentication.timeout.ms=600000",
                          f"--set=ssl.keystore.location={authority.issue(key=['-newkey', 'rsa:4096', '-nodes'])}"]
        node.start()
        for _ in range(50):
            silent.enter_context(socket.create_connection(("127.0.0.1", port))).sendall(b"\x16")
        assert storms.crowd(port, 300, lambda _: [frame(18, 0)], 180, ssl.create_default_context(cafile=authority.path)) == 300
