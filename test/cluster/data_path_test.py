"""Kafka's semantics of Produce and Fetch at their boundaries, and what a node tells scrapers, systemd and its log."""
import os
import signal
import socket
import struct
import time
import urllib.request

from support.node import Node, free_port
from support.quorum import Quorum
from support.records import Client, batch, batches, produce, produced, string
from support.wire import eventually, frame


def text_batch(size=10):
    return batch([b"a" * size], int(time.time() * 1000))


def test_fetch_lz4_clients_names_the_consumers_that_get_compressed_batches():
    plain, lz4 = 0, 3
    with Node() as node, Client(node.port) as client:  # its client id is "raw"
        assert client.create_topic("t", 1) == 0
        node.mq("produce", "t", input="a" * 5000 + "\n")

        def codec():
            return client.fetch("t", 0, 0)[2][22] & 7

        assert codec() == plain
        for names, expected in ("other, ra", lz4), ("rawer,aw,", plain), ("*", lz4), ("", plain):
            node.mq("config", "set", "--all-brokers", f"fetch.lz4.clients={names}")
            assert eventually(lambda expected=expected: codec() == expected), names


def test_a_follower_lists_its_own_offsets_only_for_the_debugging_replica_id():
    with Quorum(2) as cluster:
        cluster.create("t", replicas=2)
        cluster.mq("produce", "t", input="a\nb\n")
        with Client(cluster[3 - cluster.leader_id("t")].port) as follower:
            def answer(replica, timestamp):
                follower.send(frame(2, 1, struct.pack(">ii", replica, 1) + string("t") + struct.pack(">iiq", 1, 0, timestamp)))
                return struct.unpack(">h8xq", follower.receive()[-18:])
            assert eventually(lambda: answer(-2, -1) == (0, 2), 60)
            assert answer(-2, -2) == answer(-2, 1) == (0, 0) and answer(-1, -1) == (6, -1)


def test_a_request_sees_the_effect_of_the_produce_requests_sent_before_it():
    with Node() as node, Client(node.port) as client:
        assert client.create_topic("t", 1) == 0
        end = frame(2, 1, struct.pack(">ii", -1, 1) + string("t") + struct.pack(">iiq", 1, 0, -1))
        client.send((produce("t", 0, text_batch(), -1, 1) * 2 + end) * 5)
        for expected in range(2, 12, 2):
            assert [produced(client.receive())[1] for _ in range(2)] == [0, 0]
            assert struct.unpack(">q", client.receive()[-8:])[0] == expected


def test_a_timeout_of_zero_or_below_does_not_cut_the_leaders_own_write_short():
    with Node() as node, Client(node.port) as client:
        assert client.create_topic("t", 1) == 0
        data = text_batch()
        for timeout in (0, -1, -2**31, 2**31 - 1):
            client.send(frame(0, 7, struct.pack(">hhii", -1, -1, timeout, 1) + string("t") + struct.pack(">iii", 1, 0, len(data)) + data))
            assert produced(client.receive())[1] == 0, timeout
            deleted = client.ask(21, 1, struct.pack(">i", 1) + string("t") + struct.pack(">iiqi", 1, 0, -1, timeout))
            assert deleted[-2:] == b"\0\0", timeout


def test_min_bytes_counts_what_is_available_and_a_partition_named_twice_is_served_once():
    with Node() as node, Client(node.port, 20) as client:
        assert client.create_topic("t", 1, compression_type="producer") == 0
        for _ in range(10):
            client.send(produce("t", 0, text_batch(3000), -1, 1))
            assert produced(client.receive())[1] == 0
        head = struct.pack(">iiiibi", -1, 600_000, 10_000, 10_000, 0, 1) + string("t")
        answer = client.ask(1, 4, head + struct.pack(">i", 2) + struct.pack(">iqi", 0, 0, 10_000) * 2)
        assert struct.unpack_from(">i", answer, 8 + len(string("t")))[0] == 1
        assert 9000 < len(answer) < 10_000


def test_what_the_broker_compressed_goes_plain_to_a_nameless_client_under_any_later_setting():
    with Node() as node, Client(node.port) as client:
        assert client.create_topic("t", 1) == 0
        data = text_batch(5000)
        client.send(produce("t", 0, data, -1, 1))
        assert produced(client.receive())[1] == 0
        for value in ("auto", "producer", "uncompressed", "gzip"):
            body = struct.pack(">ib", 1, 2) + string("t") + struct.pack(">i", 1) + string("compression.type") + b"\0" + string(value)
            assert struct.unpack_from(">h", client.ask(44, 0, body + b"\0"), 8)[0] == 0
            for bytes_max in (0, 1 << 20):
                assert client.fetch("t", 0, 0, bytes_max)[2][61:] == data[61:], (value, bytes_max)


def test_a_compressed_batch_behind_many_plain_ones_goes_plain_to_a_nameless_client():
    """The loop reads the headers of a few batches. A pool reads those of many."""
    with Node() as node, Client(node.port) as client:
        for count, size in ((3, 10), (3, 5000), (100, 5000), (2000, 100)):
            topic, values = f"t-{count}-{size}", [os.urandom(size) for _ in range(count)] + [b"text " * 2000]
            assert client.create_topic(topic, 1, durability="page-cache") == 0
            for value in values:
                client.send(produce(topic, 0, batch([value], 1), -1, 1))
                assert produced(client.receive())[1] == 0
            assert (node.data / f"{topic}-0" / f"{0:020}.log").read_bytes().count(b"text ") < 100, "the last batch is not compressed"
            assert [value for _, found in batches(client.fetch(topic, 0, 0)[2]) for value in found] == values


def test_idle_connections_stay_when_the_limit_is_never_or_huge():
    with Node("--set", "connections.max.idle.ms=-1") as never, Node("--set", f"connections.max.idle.ms={2**63 - 1}") as huge:
        with Client(never.port) as first, Client(huge.port) as second:
            assert not first.closed(2.2) and not second.closed(0.1)


def test_metrics_come_in_the_format_that_the_scraper_prefers():
    port = free_port()
    with Node("--http-listen", f"127.0.0.1:{port}"):
        def page(accept):
            request = urllib.request.Request(f"http://127.0.0.1:{port}/metrics", headers={"Accept": accept})
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=10) as response:
                return response.headers["Content-Type"], response.read().decode()
        for accept in ("text/plain;version=0.0.4", "application/openmetrics-text;q=0.2,text/plain;q=0.9"):
            kind, text = page(accept)
            assert kind.startswith("text/plain; version=0.0.4")
            assert "# TYPE mq_requests_total counter" in text and "# EOF" not in text and " info\n" not in text
        for accept in ("*/*", "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3"):
            kind, text = page(accept)
            assert kind.startswith("application/openmetrics-text") and text.endswith("# EOF\n")


def test_sighup_stops_cleanly_and_a_client_id_cannot_forge_a_log_line():
    with Node("--set", "logging.format=text", start=False) as node:
        node.prefix = ["env", "--default-signal=HUP"]
        node.spawn()
        assert eventually(lambda: "ready in" in node.log(), 30), node.log()
        with Client(node.port) as client:
            client.send(frame(3, 1, b"\x7f", client=b"x\x1b[2J\nforged"))
            assert client.closed()
        node.process.send_signal(signal.SIGHUP)
        assert node.process.wait(30) == 0
        log = node.log()
        assert "stopped: clean" in log and "forged" in log and "\nforged" not in log and "\x1b[2J" not in log, log


def test_a_node_without_a_quorum_asks_systemd_for_more_time():
    with Quorum(3, start=False) as cluster, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        node = cluster[1]
        node.environment["NOTIFY_SOCKET"] = str(node.base / "notify")
        systemd.bind(node.environment["NOTIFY_SOCKET"])
        systemd.settimeout(20)
        node.spawn()
        assert any(b"EXTEND_TIMEOUT_USEC" in systemd.recv(4096) for _ in range(3))
