"""Builds releases from the git history, upgrades their clusters, and goes back."""
import re
import subprocess
import sys

import pytest

from support.disks import Disks
from support.journal import SEGMENT, defer_records
from support.links import JAVA, kafka_jars
from support.node import MQ, ROOT, Node, free_port
from support.quorum import Quorum
from support.releases import LAST, TOO_OLD, built
from support.replication import Load, check, move_a_broker
from support.tiered import TIERED, DirectoryStore, create, fill, rows, wait_tiered
from support.wire import eventually


def test_a_cluster_of_the_last_release_upgrades():
    old = built(LAST)
    move_a_broker(str(old))
    for flags in [], ["--kill"]:
        subprocess.run([sys.executable, ROOT / "test/cluster/upgrade.py", old, *flags], check=True, timeout=1800)


def test_the_plugins_of_the_last_release_load():
    """They are in C++, and were built with another compiler and an older library."""
    with DirectoryStore() as store, Node(*store.arguments, f"--set=plugin.dir={built(LAST).parent}/plugins") as node:
        create(node, "stored", **TIERED)
        fill(node, "stored", 0, 300)
        wait_tiered(node, "stored")
        assert len(node.mq("consume", "stored", "-e", "-f", r"%o\n").stdout.split()) == 300


def cluster_of(release, *arguments):
    binary = str(built(release))
    return Quorum(3, *arguments, prepare=lambda _, node: setattr(node, "binary", binary))


def lower_level(cluster, level):
    cluster.mq("cluster", "finalize", f"cluster.version={level}", "--downgrade", "--yes")
    stop_all(cluster)
    cluster.start()


def stop_all(cluster):
    for node in cluster.nodes.values():
        node.terminate()
    assert [node.stop() for node in cluster.nodes.values()] == [0, 0, 0]


def level_of(cluster):
    return int(re.search(r"cluster.version +(\d+)", cluster.mq("cluster", "features").stdout)[1])


def roll(cluster, binary):
    for node in cluster.nodes.values():
        assert node.stop() == 0
        node.binary = binary
        cluster.start().wait_in_sync("t", 60)
        cluster.mq("leader", "balance")


def await_line(node, pattern):
    found = eventually(lambda: re.search(pattern, node.log_path.read_bytes()[node.began:].decode()), 60)
    assert found and not node.is_ready(), node.log()
    return found


@pytest.mark.parametrize("level", [5, 6])
def test_a_rolling_upgrade_and_the_way_back(level):
    with cluster_of(LAST, "--set=shards=3") as cluster:
        if level < level_of(cluster):
            lower_level(cluster, level)
        cluster.create("t", partitions=12)
        load = Load(cluster, "t")
        roll(cluster, MQ)
        roll(cluster, str(built(LAST)))
        check(cluster, "t", load.end())
        assert level_of(cluster) == level


def test_the_last_release_restores_what_this_build_has_kept():
    with DirectoryStore() as store, cluster_of(LAST, *store.arguments) as cluster:
        cluster.create("t", partitions=3)
        cluster.create("gone", partitions=1)
        cluster.mq("produce", "gone", input="a\n")
        create(cluster[1], "stored", **TIERED)
        fill(cluster.leader("stored"), "stored", 0, 300)
        wait_tiered(cluster, "stored")
        load = Load(cluster, "t")
        roll(cluster, MQ)
        cluster.mq("topic", "delete", "gone", "--yes")
        cluster.mq("topic", "trim", "stored", "--before", "55", "--yes")
        roll(cluster, str(built(LAST)))
        check(cluster, "t", load.end())
        for topic in "gone", "stored":
            subprocess.run([built(LAST), "topic", "restore", topic, "--yes", "-b", cluster[1].address], check=True, timeout=120)
        assert cluster.mq("consume", "gone", "-e").stdout == "a\n"
        assert cluster.mq("consume", "stored", "-e", "-f", r"%o\n").stdout.split() == [str(offset) for offset in range(300)]


def test_a_restart_drops_the_entries_that_a_lowering_has_left():
    with Quorum(1) as cluster:
        node = cluster[1]
        first = node.data / "metadata/0000000001.log"
        (node.base / "first").hardlink_to(first)
        node.mq("cluster", "finalize", "cluster.version=5", "--downgrade", "--yes")
        assert eventually(lambda: not first.exists(), 30) and node.stop() == 0
        first.hardlink_to(node.base / "first")  # as a crash after the snapshot leaves it
        node.start()
        assert eventually(lambda: not first.exists(), 30)
        newcomer = cluster.add(2, start=False)
        newcomer.binary = str(built(LAST))
        assert len(rows(newcomer.start(), "broker", "list")) == 2


def test_a_restart_after_a_raise_keeps_both_snapshots():
    with Node("--set=metadata.log.max.record.bytes.between.snapshots=1", start=False) as node:
        node.binary = str(built(TOO_OLD))
        node.start().mq("cluster", "finalize", "cluster.version=4", "--downgrade", "--yes")
        for number in range(5):
            node.mq("topic", "create", f"t{number}")
        node.binary = MQ
        assert node.stop() == 0 and level_of(node.start()) == 5 and node.stop() == 0
        node.arguments = []
        assert node.start().stop() == 0
        assert len(list(node.data.glob("metadata/*.snapshot"))) == 2


@pytest.mark.parametrize("level", [0, 4])
@pytest.mark.parametrize("is_killed", [False, True])
def test_a_stopped_cluster_raises_its_level(level, is_killed):
    with cluster_of(TOO_OLD) as cluster:
        lower_level(cluster, level)
        cluster.create("t", partitions=3)
        cluster.mq("produce", "t", input="".join(f"{number:08d}\n" for number in range(500)))
        if not is_killed:
            stop_all(cluster)
        for node in cluster.nodes.values():
            if is_killed:
                node.kill()
            node.binary = MQ
        cluster.start().wait_in_sync("t", 60)
        check(cluster, "t", 500)
        assert level_of(cluster) == 5


def test_a_release_that_is_too_old_is_refused_until_all_nodes_stop():
    with cluster_of(TOO_OLD) as cluster:
        cluster.create("t", partitions=3)
        load = Load(cluster, "t")
        assert cluster[3].stop() == 0
        cluster[3].binary = MQ
        await_line(cluster[3].spawn(), "runs release 0.9.0.* 0.10.0 first")
        cluster[3].stop()
        cluster[3].binary = cluster[1].binary
        cluster.start().wait_in_sync("t", 60)
        count = load.end()
        stop_all(cluster)
        cluster[1].binary = cluster[2].binary = MQ
        for node in [cluster[1].spawn(), cluster[2].spawn()]:
            node.ready()
        await_line(cluster[3].spawn(), "refused: node 3 runs release 0.9.0")
        cluster[3].stop()
        cluster[3].binary = MQ
        cluster.start().wait_in_sync("t", 60)
        check(cluster, "t", count)


def test_a_node_of_this_build_goes_back():
    old = str(built(LAST))
    with Node() as single:
        single.mq("cluster", "finalize", "cluster.version=5", "--downgrade", "--yes")
        single.mq("topic", "create", "t")

        def assert_old_release_reads():
            assert single.stop() == 0
            single.binary = old
            assert single.start().mq("consume", "t", "-e").stdout == "a\n"
            assert single.stop() == 0
            single.binary = MQ

        single.mq("produce", "t", input="a\n")
        assert_old_release_reads()
        with Disks(single, 1, faults=False) as disks:
            disks.configure(single.data, *disks)
            single.start().mq("disk", "drain", "1", str(single.data), "--wait", "60")
            single.mq("config", "unset", "--broker", "1", "cordoned.log.dirs")
            assert_old_release_reads()


def test_kafka_and_the_last_release_read_deferred_records_after_a_clean_stop():
    port = free_port()
    with Node("--http-listen", f"127.0.0.1:{port}") as node:
        node.mq("cluster", "finalize", "cluster.version=5", "--downgrade", "--yes")
        values = defer_records(node, port)
        assert node.stop() == 0
        command = [*JAVA, "-cp", f"{kafka_jars()}/*", "org.apache.kafka.tools.DumpLogSegments", "--files", node.data / "t-0" / SEGMENT]
        dump = subprocess.run(command, capture_output=True, text=True, check=True, timeout=120).stdout
        assert dump.count("isvalid: true") == len(values) and "invalid bytes" not in dump, dump[-1000:]
        node.binary = str(built(LAST))
        assert node.start().mq("consume", "t", "-e", text=False).stdout.split() == values
