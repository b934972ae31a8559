"""What clients see while leaders and coordinators move on purpose, or because a broker cannot serve."""
import concurrent.futures
import contextlib
import http.client
import json
import signal
import socket
import struct
import time

from support.disks import disk_cluster
from support.group_members import until_ready
from support.many_shards import Consumer, append
from support.node import Node, free_port
from support.quorum import Quorum
from support.records import Client, batch, produce, produced, string
from support.traffic import place, send
from support.wire import eventually, frame, read_metadata

NOT_LEADER, NOT_COORDINATOR, STORAGE_ERROR = 6, 16, 56
PATIENT = ["--set=broker.session.timeout.ms=120000", "--set=replica.lag.time.max.ms=120000", "--set=shutdown.timeout.ms=120000"]


def reassign(node, replicas):
    plan = node.base / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": replicas}]}))
    node.mq("reassign", "apply", str(plan))


def test_no_planned_hand_over_loses_what_a_slow_successor_lacks():
    operations = {"stop": lambda node: node.stop(), "drain": lambda node: node.mq("config", "set", "--broker", "2", "broker.drained=true"),
                  "election": lambda node: (reassign(node, [3, 2]), node.mq("leader", "balance")), "reassignment": lambda node: reassign(node, [3])}
    for name, operate in operations.items():
        with Quorum(1, *PATIENT, brokers=2) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
            place(cluster[2], "t", [2, 3], min_insync_replicas=1)
            assert eventually(lambda: send(cluster[2], "t", batches=1), 60)
            cluster[3].process.send_signal(signal.SIGSTOP)
            try:
                assert all(send(cluster[2], "t", batches=1, acks=1) for _ in range(20))
                operation = pool.submit(operate, cluster[2])
                time.sleep(1.5)  # enough for a hand-over that does not wait
            finally:
                cluster[3].process.send_signal(signal.SIGCONT)
            operation.result()
            with Client(cluster[3].port, 60) as client:
                assert eventually(lambda: client.offset("t", 0, -1)[0] == 0, 60), name
                assert client.offset("t", 0, -1) == (0, 21), name


def test_a_hand_over_passes_over_a_successor_that_hangs():
    for operate in (lambda node: node.stop(), lambda node: node.mq("config", "set", "--broker", "2", "broker.drained=true")):
        with Quorum(1, *PATIENT, brokers=3) as cluster:
            place(cluster[2], "t", [2, 3, 4])
            assert eventually(lambda: send(cluster[2], "t", batches=1), 60)
            cluster[3].process.send_signal(signal.SIGSTOP)
            try:
                assert all(send(cluster[2], "t", batches=1, acks=1) for _ in range(20))
                operate(cluster[2])
                with Client(cluster[4].port, 60) as client:
                    assert eventually(lambda: client.offset("t", 0, -1) == (0, 21), 60)
            finally:
                cluster[3].process.send_signal(signal.SIGCONT)


def test_a_successor_that_hangs_holds_back_only_its_own_partition():
    with Quorum(1, *PATIENT, brokers=3) as cluster:
        for topic, follower in ("t", 3), ("u", 4):
            place(cluster[2], topic, [2, follower], min_insync_replicas=1)
            assert eventually(lambda topic=topic: send(cluster[2], topic, batches=1), 60)
        cluster[3].process.send_signal(signal.SIGSTOP)
        try:
            assert all(send(cluster[2], topic, batches=1, acks=1) for topic in "tu" * 20)
            said = cluster[2].mq("broker", "drain", "2", "--wait", "2", check=False).stderr
            assert "(t-0) until broker 3 has copied" in said, said
            with Client(cluster[4].port, 60) as client:
                assert eventually(lambda: client.offset("u", 0, -1) == (0, 21), 60)
        finally:
            cluster[3].process.send_signal(signal.SIGCONT)
        with Client(cluster[3].port, 60) as client:
            assert eventually(lambda: client.offset("t", 0, -1) == (0, 21), 60)


def test_a_drain_ends_although_the_successor_is_always_behind():
    with disk_cluster(1, *PATIENT) as cluster:
        place(cluster[2], "t", [2, 3], min_insync_replicas=1)
        assert eventually(lambda: send(cluster[2], "t", batches=1), 60)
        cluster[3].disks.holding("t-0").slow(1.2)

        def writes_and_has_moved():
            with Client(cluster[2].port, 60) as client:
                client.send(produce("t", 0, batch([b"x"], int(time.time() * 1000)), 1, 1))
            return cluster.describe("t", cluster[2])[0]["leader"] == 3

        assert not eventually(writes_and_has_moved, 2)
        cluster[2].mq("config", "set", "--broker", "2", "broker.drained=true")
        assert eventually(writes_and_has_moved, 60)
        cluster[3].disks[0].repair()  # for a quick stop


def test_another_broker_answers_a_transactional_commit_with_not_coordinator():
    with Quorum(1, "--set=offsets.topic.replication.factor=2", "--set=offsets.topic.num.partitions=1", brokers=3) as cluster:
        cluster.create("t")
        with Client(cluster[2].port, 60) as client:
            assert until_ready(lambda: struct.unpack_from(">h", client.ask(10, 0, string("g")))[0]) == 0
        cluster.wait_in_sync("t")
        for number in cluster.serving - {cluster.leader_id("__consumer_offsets")}:  # a follower, and one without a replica
            with Client(cluster[number].port, 60) as client:
                body = string("id") + string("g") + struct.pack(">qhi", 1, 0, 1) + string("t") + struct.pack(">iiqh", 1, 0, 5, -1)
                assert client.ask(28, 0, body)[-2:] == struct.pack(">h", NOT_COORDINATOR)


def test_a_full_broker_sends_its_clients_away_unless_all_are_full():
    full, data = [f"disk.free.min.bytes={1 << 60}", "disk.free.min.percent=99"], batch([b"x"], int(time.time() * 1000))

    def write():
        with Client(cluster.leader("t").port, 60) as client:
            return append(client, 0, data)

    with Quorum(3) as cluster:
        place(cluster[1], "t", [1, 2, 3])
        cluster.mq("config", "set", "--broker", "1", *full)
        errors = set()
        assert eventually(lambda: errors.add(write()) or cluster.leader_id("t") != 1, 60)
        assert errors - {0} == {NOT_LEADER}, errors
        with Consumer(cluster[1], [0], has_session=False) as consumer:
            assert eventually(lambda: (write(), consumer.send_fetch(0)) and struct.unpack_from(">h", consumer.receive(), 29)[0] == NOT_LEADER, 60)
        cluster.mq("config", "set", "--all-brokers", *full)
        assert eventually(lambda: write() == STORAGE_ERROR, 60)


def test_leadership_returns_after_a_restart_without_a_command():
    with Quorum(3, leaders_return=True) as cluster:
        place(cluster[1], "t", *[[2, 3, 1]] * 250)
        assert cluster[2].stop() == 0
        assert eventually(lambda: cluster.leader_id("t") == 3, 60)
        cluster.start()
        assert eventually(lambda: {row["leader"] for row in cluster.describe("t").values()} == {2}, 120, 0.5)


def test_a_client_that_does_not_read_can_tell_that_its_broker_has_stopped():
    with Node() as node, Client(node.port, 60) as client:
        client.send(frame(18, 0))
        assert client.socket.recv(1, socket.MSG_PEEK)
        time.sleep(1)  # the connection becomes idle
        assert node.stop() == 0
        assert client.receive() and client.socket.recv(1) == b""
        assert client.socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) != 0


def test_a_broker_without_replicas_leaves_the_metadata_while_it_still_answers():
    with Quorum(3) as cluster, Client(cluster[3].port, 60) as client:
        assert eventually(lambda: len(read_metadata(cluster[3].port, [])[0]) == 3, 60)
        client.ask(18, 0, b"")
        cluster[3].process.send_signal(signal.SIGTERM)
        assert eventually(lambda: client.ask(3, 1, bytes(4))[:4] == struct.pack(">i", 2), 60)
        assert client.ask(60, 0, bytes(3)).count(b"127.0.0.1") == 2  # DescribeCluster
        cluster[3].process.wait(60)


def test_a_stopping_broker_attracts_neither_admin_clients_nor_load_balancers():
    port = free_port()
    with Quorum(3, prepare=lambda number, node: number == 1 and node.arguments.extend(["--http-listen", f"127.0.0.1:{port}"])) as cluster:
        cluster.create("t")
        cluster.wait_in_sync("t")
        with Client(cluster[1].port, 60) as client, contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as probe:
            client.ask(18, 0, b"")
            cluster[1].process.send_signal(signal.SIGTERM)
            assert eventually(lambda: client.ask(3, 1, bytes(4))[-8:-4] == struct.pack(">i", 2), 60)  # the controller's id
            probe.request("GET", "/readyz")
            assert probe.getresponse().status == 503
        cluster[1].process.wait(60)


def error_after_a_pause(sent_before):
    with Quorum(3) as cluster:
        paused = cluster[3]
        place(cluster[1], "t", [3, 1, 2])
        assert eventually(lambda: send(paused, "t"), 60)
        with Client(paused.port, 60) as client:
            request = produce("t", 0, batch([b"x"], int(time.time() * 1000)), 1, 1)
            client.send(frame(18, 0) + request[:sent_before])
            client.receive()
            paused.process.send_signal(signal.SIGSTOP)
            try:
                assert eventually(lambda: cluster.describe("t", cluster[1])[0]["leader"] == 1, 90)
                client.send(request[sent_before:])
            finally:
                paused.process.send_signal(signal.SIGCONT)
            return produced(client.receive())[1]


def test_a_broker_that_was_paused_sends_the_producers_of_its_lost_partitions_away():
    assert error_after_a_pause(30) == NOT_LEADER
    assert any(error_after_a_pause(0) == NOT_LEADER for _ in range(3))  # on an overloaded machine, it may learn too late
