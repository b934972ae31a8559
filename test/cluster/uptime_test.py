"""What a cluster meets in its first months: a full disk, restarts, a slow disk, and a log that nobody reads."""
import signal
import subprocess
import time

from support.disk_troubles import with_gated_syncs
from support.journal import metric
from support.node import Node, free_port
from support.quorum import Quorum
from support.records import Client
from support.wire import eventually

FULL = [f"disk.free.min.bytes={1 << 60}", "disk.free.min.percent=99"]


def is_refused(node, topic):
    return node.mq("produce", topic, "--timeout", "1s", input="more\n", check=False).returncode != 0


def test_groups_and_deletions_work_below_the_floor():
    with Node("--set", "group.initial.rebalance.delay.ms=0") as node:
        node.mq("produce", "t", "--create", input="a\nb\nc\n")
        assert node.mq("consume", "t", "-g", "g", "-n", "1").stdout == "a\n"
        node.mq("config", "set", "--broker", "1", *FULL)
        assert eventually(lambda: "disk-full" in node.log(), 30) and is_refused(node, "t")
        for expected in "b\n", "c\n":
            assert node.mq("consume", "t", "-g", "g", "-n", "1").stdout == expected
        node.mq("topic", "empty", "t", "--yes")
        assert node.mq("consume", "t", "-e").stdout == ""


def test_a_full_leader_hands_over_and_nothing_moves_when_all_are_full():
    with Quorum(3) as cluster:
        cluster.create("t")
        cluster.wait_in_sync("t")
        cluster.mq("produce", "t", input="a\n")
        full = cluster.leader_id("t")
        cluster.mq("config", "set", "--broker", str(full), *FULL)
        assert eventually(lambda: "disk-full" in cluster[full].log(), 30)
        cluster.mq("produce", "t", input="b\n")
        leader = cluster.leader_id("t")
        assert leader != full
        cluster.mq("config", "set", "--all-brokers", *FULL)
        assert eventually(lambda: is_refused(cluster[leader], "t"), 30)
        assert cluster.mq("consume", "t", "-n", "2").stdout == "a\nb\n"


def test_a_restart_does_not_make_a_segment_younger():
    with Node() as node:
        node.mq("topic", "create", "t", "-p", "1", "-c", "segment.ms=2000")
        node.mq("produce", "t", input="a\n")
        node.stop()
        time.sleep(2.1)
        node.start()
        node.mq("produce", "t", input="b\n")
        assert len(list((node.data / "t-0").glob("*.log"))) == 2


def test_a_follower_with_a_slow_disk_stays_out_of_the_isr_until_it_is_fast():
    with Quorum(3, "--set", "node.stall.timeout.ms=4000", prepare=with_gated_syncs) as cluster:
        cluster.create("t")
        cluster.wait_in_sync("t")
        leader = cluster.leader("t")
        slow = cluster.leader_id("t") % 3 + 1
        marker = cluster[slow].base / "slow"

        def is_out():
            leader.mq("produce", "t", input="a\n")
            return slow not in cluster.describe("t", leader)[0]["isr"]

        marker.touch()
        assert eventually(is_out, 90), cluster.logs()
        for _ in range(16):
            time.sleep(0.5)
            assert is_out(), cluster.logs()
        marker.unlink()
        cluster.wait_in_sync("t", 90)


def test_a_node_serves_and_stops_while_nobody_reads_its_log():
    with Node(start=False) as node:
        node.process = subprocess.Popen(node.command(), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        assert any(b'"event":"ready"' in line for line in node.process.stderr)
        with Client(node.port, 30) as client:
            for number in range(200):  # the audit lines are many times what a pipe holds
                name = f"{number:0200}"
                assert client.create_topic(name, 1) == 0
                client.delete_topic(name)
        node.process.send_signal(signal.SIGTERM)
        assert node.process.wait(60) == 0


def test_lines_that_cannot_be_written_are_counted():
    port = free_port()
    with Node("--http-listen", f"127.0.0.1:{port}", start=False) as node, open("/dev/full", "wb") as full:
        node.process = subprocess.Popen(node.command(), stdin=subprocess.DEVNULL, stdout=full, stderr=full)
        assert eventually(lambda: node.mq("topic", "list", check=False).returncode == 0, 30)
        before = metric(port, "mq_dropped_log_lines")
        node.mq("topic", "create", "t")
        assert metric(port, "mq_dropped_log_lines") > before
