"""`mq consume` and `mq produce` at odd ends of logs, under signals, and with brokers that fail."""
import contextlib
import json
import select
import signal
import socket
import socketserver
import subprocess
import threading
import time
import unittest

from support.compacted import COMPACTED, QUICK, put
from support.disk_troubles import SmallDisk
from support.node import MQ, Node
from support.pipes import lines, running, summary
from support.quorum import Quorum
from support.records import Client
from support.transactional import Producer, settled
from support.wire import Raw, eventually


def test_the_end_is_reached_behind_markers_aborted_open_and_compacted_records():
    with Node(*QUICK, "--set", "group.initial.rebalance.delay.ms=0") as node:
        def all_readers_see(topic, text, *more):
            for flags in ("", "--tail 5", "-X client.id=library", "-g a --no-commit", "-g b --no-commit --protocol consumer"):
                assert node.mq("consume", topic, "-e", *more, *flags.split()).stdout == text, flags
            for kcat in () if more else (["kcat"], [MQ, "kcat"]):
                assert subprocess.check_output([*kcat, "-b", node.address, "-Ceqt", topic, "-X", "fetch.wait.max.ms=10"], text=True, timeout=60) == text

        node.mq("topic", "create", "t")
        producer = Producer(node, "x")
        producer.init()
        for value, commits, seen in ((b"a", True, "a\n"), (b"b", False, "a\n"), (b"c", True, "a\nc\n"), (b"d", None, "a\nc\n")):
            producer.add("t", [0])
            producer.write("t", 0, [value])
            if commits is not None:
                producer.end(commits)
                assert eventually(lambda: settled(node, [("t", 0)]))
            all_readers_see("t", seen)
        shown = map(json.loads, node.mq("consume", "t", "-e", "-J", "--control", "--isolation", "uncommitted").stdout.splitlines())
        assert [r.get("value") or r["control"] for r in shown] == ["a", "commit", "b", "abort", "c", "commit", "d"]

        with Client(node.port) as client:
            assert client.create_topic("c", 1, **COMPACTED, segment_ms=100, delete_retention_ms=1, max_compaction_lag_ms=100) == 0
            put(client, "c", [(b"stays", b"1"), (b"goes", b"2")])
            put(client, "c", [(b"goes", None)])
            # The cleaner comes back for the tombstone only when there is news.
            assert eventually(lambda: put(client, "c", [(b"later", b"3")]) and node.mq("topic", "count", "c", "-o", ":3").stdout == "1\n", 60)
        all_readers_see("c", "1\n", "-o", ":3")


class SlowLink(socketserver.BaseRequestHandler):
    """To the server's node: 8 KiB every 10 ms."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.node.port)) as far:
            other = {self.request: far, far: self.request}
            while ready := select.select(other, [], [], 60)[0]:
                time.sleep(0.01)
                for end in ready:
                    if not (data := end.recv(8192)):
                        return
                    other[end].sendall(data)


def test_over_a_slow_network_every_record_arrives_before_the_producer_ends():
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), SlowLink) as link, contextlib.ExitStack() as stack:
        slow = f"127.0.0.1:{link.server_address[1]}"
        node = link.node = stack.enter_context(Node("--advertise", slow))
        threading.Thread(target=link.serve_forever).start()
        stack.callback(link.shutdown)
        for partitions in "1", "200":
            node.mq("topic", "create", f"t{partitions}", "-p", partitions)
            node.mq("produce", f"t{partitions}", "--partitioner", "rr", "--timeout", "55s", "-b", slow, input=lines(10000))
            assert sorted(node.mq("consume", f"t{partitions}", "-e", "-b", slow).stdout.split()) == sorted(lines(10000).split())


def test_a_command_goes_on_when_its_first_broker_dies_during_a_request():
    def forward_until(fatal_key, listener, node):
        with listener, listener.accept()[0] as near, Raw(node.port) as far:
            while head := near.recv(4, socket.MSG_WAITALL):
                request = near.recv(int.from_bytes(head, "big"), socket.MSG_WAITALL)
                if int.from_bytes(request[:2], "big") == fatal_key:
                    listener.close()
                    return died.append(fatal_key)
                far.send(head + request)
                response = far.receive()
                near.sendall(len(response).to_bytes(4, "big") + response)

    died = []
    with Node() as node:
        node.mq("topic", "create", "t")
        for key, *words in (3, "produce", "t"), (32, "produce", "t"), (55, "cluster", "quorum"):  # Metadata, DescribeConfigs, DescribeQuorum
            listener = socket.create_server(("127.0.0.1", 0))
            brokers = f"127.0.0.1:{listener.getsockname()[1]},{node.address}"
            threading.Thread(target=forward_until, args=(key, listener, node), daemon=True).start()
            subprocess.run([MQ, *words, "-b", brokers], input=b"x\n", stdout=subprocess.DEVNULL, check=True, timeout=60)
        assert died == [3, 32, 55] and node.mq("consume", "t", "-e").stdout == "x\nx\n"


def test_a_full_queue_keeps_the_order_of_small_and_large_records():
    text = "".join(f"{i:0{2000 if i % 301 == 0 else 1}}\n" for i in range(2000))
    with Node() as node:
        for topic, *command in ("a", "produce"), ("b", "kcat", "-P"):
            node.mq("topic", "create", topic)
            node.mq(*command, "-b", node.address, "-t", topic, "-X", "queue.buffering.max.messages=70", input=text)
            assert node.mq("consume", topic, "-e").stdout == text


def test_a_json_line_inherits_nothing_from_the_one_before():
    with Node() as node:
        node.mq("produce", "t", "--create", "-J", input='{"key":"k","ts":5,"headers":[["a","b"]],"value":"v"}\n{"value":""}')
        last = json.loads(node.mq("consume", "t", "-o", "1", "-e", "-J").stdout)
        assert (last["key"], last["value"], last.get("headers")) == (None, "", None) and last["ts"] > 5, last


def test_numbers_beyond_64_bits_are_json():
    value = json.dumps({"n": 10**30, "name": "x"})
    with Node() as node:
        node.mq("produce", "t", "--create", "-J", input=json.dumps({"id": -10**30, "value": value}))
        assert node.mq("consume", "t", "-e", "--jq-lite", ".name=x").stdout == value + "\n"
        for field in "ts", "key":
            refused = node.mq("produce", "t", "-J", input=json.dumps({field: 10**30, "value": ""}), check=False)
            assert refused.returncode == 1 and f'"{field}": must be' in refused.stderr, refused


def test_merging_by_time_over_many_fetches():
    with Node() as node:
        node.mq("topic", "create", "t", "-p", "5", "-c", "retention.ms=-1", "-c", "compression.type=producer")
        node.mq("produce", "t", "-f", "%p %d %k %v\\n", input="".join(f"{i * i % 7} {i + 1} {'k' * 1000} {i}\n" for i in range(20000)))
        assert node.mq("consume", "t", "-e", "--order", "time").stdout == lines(20000)
        assert node.mq("consume", "t", "--tail", "3", "--grep", "^..$").stdout == "97\n98\n99\n"


def test_a_reader_follows_a_new_leader_and_too_few_replicas_fail_a_writer():
    with Quorum(3) as cluster:
        cluster.create("t")
        cluster.create("strict", min_insync_replicas=3)
        cluster.mq("produce", "t", input="before\n")
        leader = cluster.leader("t")
        with running(leader.address, "consume", "t", "-n", "2", "--timeout", "60s") as reader:
            assert reader.stdout.readline() == "before\n"
            leader.kill()
            cluster.mq("produce", "t", "--timeout", "50s", input="after\n")
            assert (reader.stdout.read(), reader.wait(60)) == ("after\n", 0)
        result = cluster.mq("produce", "strict", "--timeout", "1s", input="a\n", check=False)
        assert result.returncode == 1 and summary(result) == (1, 0, 1), result


def test_members_of_the_consumer_protocol_hand_over_without_loss_or_repeat():
    with Node() as node:
        node.mq("topic", "create", "t", "-p", "4")
        paths = [node.base / "a", node.base / "b"]
        sent = 0

        def feed_until(path):
            def has_grown():
                nonlocal sent
                node.mq("produce", "t", "--partitioner", "rr", input="".join(f"{sent + i}\n" for i in range(8)))
                sent += 8
                return path.read_text()
            assert eventually(has_grown, 60)

        def seen():
            return sorted(int(line) for path in paths for line in path.read_text().split())

        member = (node.address, "consume", "t", "-g", "g", "--protocol", "consumer")
        with paths[0].open("w") as a, paths[1].open("w") as b, running(*member, stdout=a) as first:
            feed_until(paths[0])
            with running(*member, stdout=b):
                feed_until(paths[1])
                first.terminate()
                assert first.wait(30) == 143
                feed_until(paths[1])
                assert eventually(lambda: seen() == list(range(sent)), 60), (sent, seen())


def test_a_frozen_broker_and_a_stuck_reader_hold_nobody_for_ever():
    with Node() as node:
        node.mq("topic", "create", "t", "-c", "compression.type=producer")
        node.mq("produce", "t", "--repeat", "10000", input="x" * 999)
        with running(node.address, "consume", "t") as stuck:
            stuck.stdout.readline()
            stuck.send_signal(signal.SIGINT)
            assert (stuck.wait(30), stuck.stderr.read()) == (130, "")
        with running(node.address, "consume", "t", "-e", "--request-timeout", "1000") as reader, open("/dev/zero") as endless:
            reader.stdout.readline()
            with running(node.address, "produce", "t", "-0", "--timeout", "1s", "--progress", "json", stdin=endless) as writer:
                writer.stderr.readline()
                node.process.send_signal(signal.SIGSTOP)
                try:
                    said = reader.communicate(timeout=60)[1]
                    assert reader.returncode == 1 and said.count("\n") == 1 and "no response" in said, said
                    said = writer.communicate(timeout=60)[1]
                    assert writer.returncode == 1 and "TIMED_OUT" in said, said
                finally:
                    node.process.send_signal(signal.SIGCONT)


def test_a_member_that_has_an_end_gives_up_a_dead_cluster():
    with Node("--set", "group.initial.rebalance.delay.ms=0") as node:
        node.mq("produce", "t", "--create", input="a\n")
        node.mq("group", "seek", "other", "t=0")  # creates __consumer_offsets, which may take longer than the member waits
        with running(node.address, "consume", "t", "-g", "g", "-o", ":2", "--no-commit", "--request-timeout", "1000") as member:
            assert member.stdout.readline() == "a\n"
            node.kill()
            assert member.wait(60) == 1 and f"cannot connect to {node.address}" in member.stderr.read()


def test_a_signal_at_any_moment_leaves_exactly_what_was_claimed():
    with Node() as node:
        for turn in range(10):
            node.mq("topic", "create", f"t{turn}")
            with subprocess.Popen(["seq", "0", "9999999"], stdout=subprocess.PIPE) as numbers:
                with running(node.address, "produce", f"t{turn}", stdin=numbers.stdout) as writer:
                    time.sleep(0.002 * turn * turn)
                    writer.terminate()
                    said = writer.communicate(timeout=60)[1]
            assert writer.returncode in (143, -signal.SIGTERM), said
            read, acknowledged, _ = summary(subprocess.CompletedProcess([], 0, "", said)) if said else (0, 0, 0)
            assert read == acknowledged and node.mq("consume", f"t{turn}", "-e").stdout == lines(read), said


def test_a_broker_with_a_full_disk_fails_the_writer():
    with SmallDisk(64) as disk:
        if not disk:
            raise unittest.SkipTest("a small tmpfs may not be mounted here")
        with Node(directory=f"{disk}/data") as node:
            node.mq("topic", "create", "t")
            result = node.mq("produce", "t", "/dev/urandom", "--chunk", "512K", "-c", "200", "--timeout", "2s", check=False)
            read, acknowledged, failed = summary(result)
            assert result.returncode == 1 and failed > 0 and result.stderr.count("\n") == 1, result
            assert acknowledged <= int(node.mq("topic", "count", "t").stdout) < read
