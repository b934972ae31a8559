"""Replicas of real processes: damaged, throttled, paused, read by rack; and what the cluster tells of it."""
import contextlib
import os
import pathlib
import random
import shutil
import signal
import struct
import subprocess
import time
import unittest
import urllib.request

from support import openmetrics, records
from support.cold_reads import damage_on_disk
from support.node import Node
from support.quorum import Quorum
from support.replication import Load, busiest, check, quorum_rows, read_all, send, watched
from support.wire import eventually, frame

NOT_ENOUGH_REPLICAS = 19


def metric(node, name):
    with urllib.request.urlopen(f"http://{node.http}/metrics", timeout=10) as answer:
        return openmetrics.total(openmetrics.parse(answer.read().decode()), name)


def segment(node):
    return min((node.data / "t-0").glob("*.log"))


def flip(path, at):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, at)[0] ^ 1]), at)


class Watcher:
    """A reader that is there all along: it must be shown each record once, and those of a partition in order."""

    def __init__(self, cluster, topic, *options):
        self.path = cluster[1].base / "seen"
        with open(self.path, "w") as seen:
            self.process = subprocess.Popen(["kcat", "-C", "-uqE", "-b", cluster.brokers, "-t", topic, "-o", "beginning", "-f", "%p %s\n", *options],
                                            stdout=seen, stderr=subprocess.DEVNULL)

    def wait_for_a_record(self):
        """kcat gives up if a broker dies during its first request."""
        assert eventually(lambda: self.path.stat().st_size > 0, 60)

    def check(self, count):
        eventually(lambda: self.path.read_text().count("\n") >= count, 60)
        seen = [tuple(map(int, line.split())) for line in self.path.read_text().splitlines()]
        assert sorted(value for _, value in seen) == list(range(count)), f"{len(seen)} of {count}"
        assert sorted(seen, key=lambda row: row[0]) == sorted(seen), "out of order"

    def close(self):
        self.process.kill()
        self.process.wait(10)


def test_the_tour():
    """The producer is an idempotent one, and ends with an error at the first that is not retriable."""
    with Quorum(3, prepare=watched) as cluster:
        cluster.create("t", partitions=6)
        cluster.wait_in_sync("t")  # kcat gives up if the broker that it asks does not know the topic yet
        load = Load(cluster, "t", 500)

        def settle():
            cluster.start()
            cluster.wait_in_sync("t")
            time.sleep(0.5)

        with contextlib.closing(Watcher(cluster, "t")) as watcher:
            watcher.wait_for_a_record()
            settle()
            leader = cluster.leader_id("t")
            cluster[leader].kill()
            assert eventually(lambda: f"broker {leader} was fenced: its process has ended" in cluster.events("fenced")), cluster.logs()
            settle()
            cluster[2].kill()
            shutil.rmtree(cluster[2].data)
            settle()
            assert "broker 2 restarted with a new or empty data directory" in cluster.events("broker")
            cluster.mq("cluster", "join", "2")
            cluster.add(4)
            assert eventually(lambda: "broker 4" in cluster.events("broker-ready"))
            cluster.mq("reassign", "apply", "--wait", "40", input=cluster.mq("reassign", "plan").stdout)
            assert any(4 in row["isr"] for row in cluster.describe("t").values())
            cluster.mq("broker", "drain", "1")
            for node in cluster.nodes.values():
                assert node.stop() == 0
                settle()
            for node in cluster.nodes.values():
                node.kill()
            settle()
            watcher.check(load.end())
        check(cluster, "t", load.sent)
        cluster.wait_equal("t")


def test_nothing_is_written_twice_while_leaders_and_replicas_move():  # B49
    with Quorum(3) as cluster:
        cluster.add(4)
        cluster.create("t", partitions=6)
        cluster.wait_in_sync("t")
        load = Load(cluster, "t", 2000)
        with contextlib.closing(Watcher(cluster, "t")) as watcher:
            watcher.wait_for_a_record()
            end = time.monotonic() + int(os.environ.get("MQ_SECONDS", 1))
            while time.monotonic() < end:
                for stop in (Node.kill, Node.stop):
                    stop(cluster[random.randint(1, 4)])
                    cluster.start().wait_in_sync("t")
                    cluster.mq("leader", "balance", check=False)
                    time.sleep(0.5)
                cluster.mq("reassign", "move", "t", "--to", ",".join(random.sample("1234", 3)), "--wait", "25")
            watcher.check(load.end())
        cluster.wait_equal("t")


def test_a_follower_tells_a_producer_where_the_leader_listens():  # KIP-951
    with Quorum(3) as cluster:
        cluster.create("t")
        number, batch = cluster.leader_id("t"), records.batch([b"x"], int(time.time() * 1000))
        body = struct.pack(">bhi", 0, -1, 1000) + b"\2\2t\2" + struct.pack(">ib", 0, len(batch) + 1) + batch + b"\0\0\0"
        host = cluster[number].host.encode()
        endpoint = struct.pack(">ib", number, len(host) + 1) + host + struct.pack(">i", cluster[number].port)

        def tells(node):
            with records.Client(node.port) as client:
                client.send(frame(0, 10, body, flexible=True))
                return endpoint in client.receive()
        assert eventually(lambda: tells(cluster.any(but=[number])) and not tells(cluster[number]))


def test_replicas_that_are_compacted_at_different_times_agree():
    def cleans(number, node):
        node.arguments += ["--set", "log.cleaner.backoff.ms=50"] if number == 1 else ["--set", "log.cleaner.enable=false"]

    with Quorum(3, prepare=cleans) as cluster:
        cluster.create("t", cleanup_policy="compact", max_compaction_lag_ms=2000, compression_type="uncompressed")
        for number in range(10):
            cluster.mq("produce", "t", "-K", ":", input=f"same:{number}\nkey{number % 7}:value{number}\n")

        def is_cleaned():
            with contextlib.suppress(OSError, ValueError):  # files are being swapped
                return b"value0" not in segment(cluster[1]).read_bytes()
        assert eventually(is_cleaned, 20) and b"value0" in segment(cluster[2]).read_bytes()
        cluster.wait_equal("t")
        flip(segment(cluster[2]), 14)
        assert "differs" in cluster.mq("topic", "verify", "t", check=False).stdout


def test_damage_is_found_and_healed():
    with Quorum(3, prepare=watched) as cluster:
        cluster.create("t")
        for number in range(20):
            assert eventually(lambda: send(cluster.leader("t"), "t", b"%08d" % number) == 0)
        good = segment(cluster[1]).read_bytes()
        size = len(good) // 20
        places = {number: size * 5 * number - 3 for number in cluster.nodes}
        for number, node in cluster.nodes.items():
            flip(segment(node), places[number])  # in the page cache, whose new bytes a broker does not check
        found = cluster.mq("topic", "verify", "t", check=False)
        assert found.returncode == 10 and all(f"at offset {5 * n - 1}" in found.stdout for n in cluster.nodes), found
        for number, node in cluster.nodes.items():
            damage_on_disk(segment(node), places[number], bytes([good[places[number]] ^ 1]))
        cluster.wait_equal("t", 120)  # if Linux keeps the pages, the broker checks them again only after a minute
        for node in cluster.nodes.values():
            assert segment(node).read_bytes() == good
            assert eventually(lambda node=node: metric(node, "mq_replica_mended_batches") == 1, 30), node.log()  # counted after a sync

        # No checksum covers the leader epoch.
        number = cluster.leader_id("t") % 3 + 1
        flip(segment(cluster[number]), size * 7 + 15)
        assert f"broker {number} differs from broker {cluster.leader_id('t')} at offset 7" in cluster.mq("topic", "verify", "t", check=False).stdout
        for lose in (lambda path: shutil.rmtree(path.parent), os.unlink):
            cluster[number].stop()
            lose(segment(cluster[number]))
            cluster.start()
            cluster.wait_equal("t")
        assert metric(cluster[number], "mq_replica_refills") == 1
        check(cluster, "t", 20)


def test_damage_gets_no_new_checksum_for_a_client_without_lz4():
    with Node() as node, records.Client(node.port) as client:
        node.mq("produce", "t", "--create", "-p", "0", "-z", "none", input="word" + "x" * 5000)
        assert len(client.fetch("t", 0, 0)[2]) > 5000 > segment(node).stat().st_size
        flip(segment(node), segment(node).read_bytes().index(b"word"))
        assert client.fetch("t", 0, 0)[2] in (b"", segment(node).read_bytes())


def test_a_throttled_move_is_replaced_cancelled_and_outlives_its_controller():  # B67
    with Quorum(3, brokers=3, prepare=watched) as cluster:
        cluster.create("t", replicas=1)
        cluster.mq("reassign", "move", "t", "--to", "4", "--wait", "20")
        for _ in range(20):
            assert eventually(lambda: send(cluster[4], "t", os.urandom(500_000)) == 0)
        cluster.mq("reassign", "move", "t", "--to", "5,6", "--throttle", "1K")
        assert eventually(lambda: metric(cluster[4], "mq_replica_throttled_sent_bytes") > 0)
        assert send(cluster[4], "t", b"x") == 0
        cluster[quorum_rows(cluster)[0]].kill()
        cluster.mq("reassign", "move", "t", "--to", "6")
        assert eventually(lambda: cluster.describe("t")[0]["replicas"] == [6, 4])
        cluster[6].kill()
        cluster.mq("reassign", "cancel", "--all")
        assert eventually(lambda: cluster.describe("t")[0]["replicas"] == [4])
        assert cluster.mq("reassign", "move", "t", "--to", "5", "--wait", "1", check=False).returncode == 3
        cluster.mq("reassign", "move", "t", "--to", "5", "--throttle", "off", "--wait", "30")
        assert metric(cluster[5], "mq_replica_throttled_fetched_bytes") > 10_000_000


def test_a_stale_replica_leads_only_when_somebody_says_so():  # B50
    with Quorum(1, brokers=3, prepare=watched) as cluster:
        cluster.create("t")
        cluster.mq("produce", "t", input="all\n")
        leader, second, stale = (cluster[number] for number in cluster.describe("t")[0]["replicas"])
        stale.kill()
        assert send(leader, "t", b"two") == 0
        second.stop()  # after a kill it would lead only once its log had been compared with the leader's
        assert eventually(lambda: metric(leader, "mq_partitions_under_min_isr") == 1)
        assert metric(leader, "mq_partitions_under_replicated") == 1
        assert eventually(lambda: metric(leader, "mq_cluster_fenced_brokers") == 2, 20)  # later than it left the ISR
        assert send(leader, "t", b"refused") == NOT_ENOUGH_REPLICAS and send(leader, "t", b"one", acks=1) == 0
        assert read_all(cluster, "t") == ["all", "two"]
        leader.kill()
        stale.start()
        assert eventually(lambda: metric(stale, "mq_cluster_leaderless_partitions") == 1)
        assert cluster.mq("leader", "elect", "--all", "--unclean", "--dry-run").stdout == "t-0\n"
        second.start()  # out of the ISR, and eligible
        cluster.wait_in_sync("t", replicas=2)
        assert read_all(cluster, "t") == ["all", "two"] and cluster.events("unclean") == ""
        cluster.mq("produce", "t", input="lost\n")
        second.kill()
        stale.kill()
        leader.start()
        assert eventually(lambda: cluster.leader_id("t") == -1)
        cluster.mq("leader", "elect", "t", "--unclean", "--yes")
        assert "t-0" in cluster.events("unclean") and metric(leader, "mq_cluster_unclean_elections") == 1
        cluster.start()
        cluster.wait_in_sync("t")
        assert read_all(cluster, "t") == ["all", "two", "one"]
        cluster.wait_equal("t")


def test_leaders_that_are_paused_and_come_back_do_not_diverge():  # B73
    with Quorum(3, "--set", "broker.session.timeout.ms=500", "--set", "broker.heartbeat.interval.ms=100") as cluster:
        cluster.create("t", min_insync_replicas=1)
        load = Load(cluster, "t", 1000)
        for _ in range(int(os.environ.get("MQ_ROUNDS", 5))):
            cluster.wait_in_sync("t")
            cluster.mq("leader", "balance", check=False)
            number = cluster.describe("t")[0]["replicas"][0]
            written = lambda: cluster.mq("topic", "count", "t", check=False).stdout
            before = int(eventually(written))
            assert eventually(lambda: int(written() or 0) > before + 1, 25)  # else the producer only ever meets a paused leader
            with records.Client(cluster[number].port) as client:
                cluster[number].process.send_signal(signal.SIGSTOP)
                client.send(records.produce("t", 0, records.batch([b"maybe"], int(time.time() * 1000)), 1, 1))  # it wakes up to this
                moved = eventually(lambda: cluster.describe("t", cluster.any(but=[number]))[0]["leader"] != number, 20)
                cluster[number].process.send_signal(signal.SIGCONT)
                assert moved, cluster.logs()
                client.receive()
        count = load.end()
        cluster.wait_equal("t")
        assert [int(line) for line in read_all(cluster, "t") if line != "maybe"] == list(range(count))


def test_a_controller_that_was_paused_blames_nobody():
    with Quorum(1, "--set", "broker.session.timeout.ms=2000", brokers=2) as cluster:
        cluster[1].process.send_signal(signal.SIGSTOP)
        time.sleep(3)
        cluster[1].process.send_signal(signal.SIGCONT)
        cluster.create("t", replicas=2)
        assert cluster.events("fenced") == ""


def test_a_consumer_reads_in_its_rack_and_nobody_is_sent_to_a_dead_replica():  # B77
    with Quorum(3, prepare=watched) as cluster:
        cluster.create("t")
        cluster.wait_in_sync("t")
        near = cluster.leader_id("t") % 3 + 1
        load = Load(cluster, "t")
        with contextlib.closing(Watcher(cluster, "t", "-X", f"client.rack=rack{near}")) as watcher:
            assert eventually(lambda: any(row["broker"] == near and row["out"] > 0 for row in busiest(cluster)), 20), busiest(cluster)
            cluster[near].kill()
            count = load.end()
            assert len(cluster.mq("consume", "t", "-e", "-X", f"client.rack=rack{near}").stdout.split()) == count
            cluster.start()  # librdkafka 2.0 stays with a dead follower, whatever the metadata says
            watcher.check(count)


def test_leaders_leave_a_hot_broker():
    with Quorum(3, "--set", "leader.imbalance.check.interval.seconds=1", "--set", "leader.hot.bytes.per.second=1000") as cluster:
        cluster.create("t", partitions=12)
        hot = [partition for partition, row in cluster.describe("t").items() if row["leader"] == 1]

        def spread():
            for partition in hot:
                send(cluster[1], "t", b"x" * 10_000, partition=partition)
            return {cluster.leader_id("t", partition) for partition in hot} != {1}
        assert eventually(spread, 20), busiest(cluster)
        assert {row["partition"] for row in busiest(cluster)} == {f"t-{partition}" for partition in hot}


def test_power_cuts_of_all_at_once():
    if not (tools := os.environ.get("MQ_POWERLOSS")):
        raise unittest.SkipTest("MQ_POWERLOSS names no directory with powerloss.so and powerloss")

    def unpluggable(_, node):
        node.data.mkdir()
        node.prefix = ["env", f"POWERLOSS_DIR={node.data}", f"POWERLOSS_STATE={node.base}/power", f"LD_PRELOAD={tools}/powerloss.so"]

    with Quorum(3, prepare=unpluggable) as cluster:
        cluster.create("t", partitions=6)
        load = Load(cluster, "t", 1000)
        for mode in ("strict", "random", "torn"):
            time.sleep(2)
            for node in cluster.nodes.values():
                node.kill()
            for node in cluster.nodes.values():
                subprocess.run([pathlib.Path(tools) / "powerloss", "apply", node.data, node.base / "power", "--mode", mode], check=True, capture_output=True)
            cluster.start()
        check(cluster, "t", load.end())
        cluster.wait_equal("t")
