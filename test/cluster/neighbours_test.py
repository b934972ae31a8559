"""One bad application does not hurt the others."""
import contextlib
import itertools
import os
import random
import socket
import ssl
import struct
import time

from support import storms
from support.certificates import Authority
from support.disks import SYNCS, disk_node
from support.group_members import ClassicMember, Outsider, ShareAdmin, compact, until_ready
from support.many_shards import Consumer, append, create_with_records
from support.node import Node, free_port
from support.records import Client, batch, produce, string
from support.transactional import Producer, committed_offset
from support.wire import eventually, frame

SMALL = ["--set=client.state.max.bytes=2097152", "--set=durability=page-cache", "--set=shards=2", "--set=group.initial.rebalance.delay.ms=0",
         "--set=offsets.topic.num.partitions=2", "--set=transaction.state.log.num.partitions=2"]
INVALID_COMMIT_SIZE, POLICY_VIOLATION, GROUP_MAX_SIZE = 28, 44, 81


def answer(client, request):
    client.send(request)
    return client.receive()


def error_of(client, request, at):
    return until_ready(lambda: struct.unpack_from(">h", answer(client, request), at)[0])


def first_refusal(client, requests, at):
    """How many were served, and the error of the next."""
    for count, request in enumerate(itertools.islice(requests, 20_000)):
        if error := error_of(client, request, at):
            return count, error
    raise AssertionError("nothing was refused")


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


def test_similar_groups_that_all_grow_leave_room_to_others():
    with Node(*SMALL) as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t", "-p", "2")
        assert {error_of(client, storms.commit(f"run-{number}", "t", 2), -2) for number in range(150)} == {0}
        assert {error_of(client, storms.commit(f"run-{number}", "t", 2, "x" * 3000), -2) for number in range(150)} == {0, INVALID_COMMIT_SIZE}
        assert error_of(client, storms.commit("run-149", "t", 2), -2) == 0
        client.commit({0: 1})


def test_transactions_of_existing_groups_go_on_beside_a_leak():
    transactions_beside_a_leak(lambda node: node)
    transactions_beside_a_leak(lambda node: node.stop() == 0 and node.start())


def transactions_beside_a_leak(meanwhile):
    with Node(*SMALL) as node:
        node.mq("topic", "create", "t", "-p", "40")
        with Outsider(node, "billing", "t") as client:
            assert {error_of(client, storms.commit(f"app-{number}", "t", 40), -2) for number in range(30)} == {0}
            first_refusal(client, (storms.commit(f"run-{number}", "t") for number in itertools.count()), -2)
        producer = Producer(meanwhile(node), "job")
        producer.init()
        with Client(node.port, 60) as client:
            for number in range(30):
                who, group = struct.pack(">qh", producer.id, producer.epoch), string(f"app-{number}")
                assert eventually(lambda: error_of(client, frame(25, 1, string("job") + who + group), 8) == 0, 60)
                assert error_of(client, frame(28, 1, string("job") + group + who + storms.each_partition("t", 40, bytes(10))), -2) == 0
                producer.end(True)


def test_resets_of_share_groups_cannot_fill_the_table():
    with Node(*SMALL) as node, ShareAdmin(node, "", "t") as client:
        node.mq("topic", "create", "t")
        errors = set()
        for number in range(400):
            client.group = f"run-{number}"
            errors.add(until_ready(lambda: client.reset(0)))
        assert errors == {0, GROUP_MAX_SIZE}
        assert error_of(client, storms.commit("billing", "t"), -2) == 0


def test_resets_of_one_share_group_cannot_fill_the_table():
    with Node(*SMALL) as node, ShareAdmin(node, "greedy", "") as client:
        topics = [f"t{number}" for number in range(20)]
        node.mq("topic", "create", *topics, "-p", "200")
        errors = []
        for client.topic in topics:
            errors.append(until_ready(lambda: client.reset(0)))
        assert errors[0] == 0 and errors[-1] == GROUP_MAX_SIZE, errors
        client.topic = topics[0]
        assert client.reset(0) == 0
        assert error_of(client, storms.commit("billing", "t0"), -2) == 0


def test_a_member_that_comes_and_goes_is_not_refused_beside_a_leak():
    with Node(*SMALL) as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t")
        client.commit({0: 1})
        first_refusal(client, (storms.commit(f"run-{number}", "t") for number in itertools.count()), -2)
        for _ in range(300):
            with ClassicMember(node, "billing", "t") as member:
                member.join().leave()


def test_leaked_producer_ids_are_refused_and_those_of_others_are_not():
    with Node(*SMALL) as node, Client(node.port, 60) as client:
        node.mq("topic", "create", "t")
        count, error = first_refusal(client, (storms.first_batches("t", 1, number) for number in itertools.count()), 19)
        assert error == POLICY_VIOLATION and count > 1000
        assert b"client.state.max.bytes" in answer(client, storms.first_batches("t", 1, 100_000))
        assert error_of(client, storms.first_batches("t", 1, 0), 19) == 0  # a retry
        assert all(error_of(client, storms.first_batches("t", 1, 100_001 + number, b"orders"), 19) == 0 for number in range(200))
        assert client.offset("t", 0, -1) == (0, count + 200)
        assert eventually(lambda: "has run out of producer ids" in node.mq("explain", check=False).stdout, 60, 0.5)
        node.mq("config", "set", "--broker", "1", "producer.id.expiration.ms=1")
        assert eventually(lambda: error_of(client, storms.first_batches("t", 1, 100_000), 19) == 0, 60)


def test_assignments_and_the_metadata_of_offsets_count_as_the_memory_of_groups():
    with Node(*SMALL) as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t", "-p", "100")
        assert all(error_of(client, storms.commit(f"run-{number}", "t", 100), -2) == 0 for number in range(10))
        assert first_refusal(client, (storms.commit(f"run-{number}", "t", 100, "x" * 4000) for number in range(10)), -2)[1] == INVALID_COMMIT_SIZE
    with Node(*SMALL) as node:
        node.mq("topic", "create", "t")
        with ClassicMember(node, "first", "t") as first, ClassicMember(node, "second", "t") as second:
            first.join(range(150_000))
            second.join(range(150_000))
            assert error_of(first, storms.commit("another", "t"), -2) == INVALID_COMMIT_SIZE


def test_subscriptions_open_transactions_and_slowly_growing_metadata_count_too():
    with Node(*SMALL) as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t")
        topics = b"\x65" + b"".join(compact(f"{number:0100}") for number in range(100))
        rest = compact("member") + struct.pack(">ihi", 0, 0, 600_000) + topics + b"\0\1\0"
        count, error = first_refusal(client, (frame(68, 0, compact(f"run-{n}") + rest, flexible=True) for n in itertools.count()), 9)
        assert error == GROUP_MAX_SIZE and 5 < count < 30
        client.commit({0: 1})
    with Node(*SMALL) as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t", "-p", "100")
        growing = (storms.commit(f"run-{n}", "t", 100, "x" * size) for size in range(1, 4000, 50) for n in range(5))
        assert first_refusal(client, growing, -2)[1] == INVALID_COMMIT_SIZE
    with Node(*SMALL) as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t", "-p", "20")
        assert error_of(client, storms.commit("g", "t", 20, "x" * 4000), -2) == 0
        Producer(node, "first").init()

        def open_transaction(name):
            assert error_of(client, storms.init_transactions(name), 8) == 0
            producer = answer(client, storms.init_transactions(name))[10:20]
            assert error_of(client, frame(25, 1, string(name) + producer + string("g")), 8) == 0
            return frame(28, 1, string(name) + string("g") + producer + storms.each_partition("t", 20, bytes(8) + string("x" * 4000)))
        assert first_refusal(client, (open_transaction(f"job-{n}") for n in range(20)), -2)[1] == INVALID_COMMIT_SIZE
        client.commit({0: 1})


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


def test_a_start_loads_no_expired_producers():
    for stop in Node.stop, Node.kill:
        with Node() as node:
            node.mq("topic", "create", "t")
            for expected in 1, 2:
                with Client(node.port, 60) as client:
                    assert error_of(client, storms.first_batches("t", 1, 7), 19) == 0
                    assert client.offset("t", 0, -1) == (0, expected)
                stop(node)
                node.arguments = ["--set=producer.id.expiration.ms=1"]
                node.start()


def test_leaked_groups_are_refused_and_all_stored_ones_load_under_a_lower_limit():
    with Node(*SMALL) as node:
        node.mq("topic", "create", "t")
        with Outsider(node, "billing", "t") as client:
            count, error = first_refusal(client, (storms.commit(f"run-{number}", "t") for number in itertools.count()), -2)
            assert error == INVALID_COMMIT_SIZE and count > 100 and "client.state.max.bytes" in node.log()
            client.commit({0: 1})
        assert node.stop() == 0
        node.arguments[0] = "--set=client.state.max.bytes=1000000"
        node.start()
        assert all(eventually(lambda: committed_offset(node, f"run-{number}", "t") == 0, 60) for number in range(count))
        with ClassicMember(node, "billing", "t") as member:
            member.join().commit({0: 2})
            assert error_of(member, storms.commit("another", "t"), -2) == INVALID_COMMIT_SIZE
            node.mq("group", "delete", *(f"run-{number}" for number in range(count)), "--yes")
            assert error_of(member, storms.commit("another", "t"), -2) == 0


def test_a_group_whose_metadata_varies_in_length_goes_on_beside_a_leak():
    with Node(*SMALL) as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t")
        first_refusal(client, (storms.commit(f"run-{number}", "t") for number in itertools.count()), -2)
        assert all(error_of(client, storms.commit("billing", "t", 1, "x" * size), -2) == 0 for size in [10, 4000] * 200)


def test_leaked_transactional_ids_are_refused_and_those_of_others_are_not():
    with Node(*SMALL) as node, Client(node.port, 60) as client:
        Producer(node, "job-0").init()
        count, error = first_refusal(client, (storms.init_transactions(f"job-{number}") for number in itertools.count()), 8)
        assert error == POLICY_VIOLATION and count > 100 and "client.state.max.bytes" in node.log()
        Producer(node, "job-0").init()
        Producer(node, "billing").init()


def test_random_names_do_not_keep_other_applications_out():
    choices = random.Random(1).choices
    names = ["".join(choices("ghijklmnopqrstuvwxyz", k=12 + number % 12)) for number in range(6000)]
    with Node(*SMALL) as node, Outsider(node, "billing", "t") as client:
        for topic in "tu":
            node.mq("topic", "create", topic)
        Producer(node, "first").init()
        assert {error_of(client, storms.commit(name, "t"), -2) for name in names} == {0, INVALID_COMMIT_SIZE}
        assert {error_of(client, storms.init_transactions(name), 8) for name in names} == {0, POLICY_VIOLATION}
        assert {error_of(client, storms.first_batches("t", 1, i, name.encode()), 19) for i, name in enumerate(names)} == {0, POLICY_VIOLATION}
        client.commit({0: 1})
        Producer(node, "billing").init()
        assert error_of(client, storms.first_batches("u", 1, 1, b"billing"), 19) == 0


def test_a_fetch_session_ends_with_its_connection_and_a_list_without_memory_is_still_served():
    def session_of(partitions):
        with Consumer(node, range(partitions)) as consumer:
            assert sum(map(len, consumer.fetch_all().values())) == partitions
            return consumer.session

    with Node(*SMALL, "--set=max.incremental.fetch.session.cache.slots=1") as node:
        create_with_records(node, 200, batch([b"x"], 1000))
        assert session_of(200) == 0
        for _ in range(5):
            assert eventually(lambda: session_of(100) != 0, 30)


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
    with Node(*SMALL) as node, Client(node.port, 60) as producer, contextlib.ExitStack() as stack:  # for 128 connections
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
