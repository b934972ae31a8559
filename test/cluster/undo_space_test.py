"""The copies of a deleted topic when disks fill up, are slow, or leave the cluster."""
import os
import shutil
import time

from support.disk_clusters import SMALL, two_brokers
from support.disks import disk_node
from support.quorum import Quorum
from support.records import batch
from support.tiered import WITHIN, create, rows, send, settings
from support.traffic import place
from support.wire import eventually

CONFLICT = 6
BLOCK = batch([os.urandom(500_000)], int(time.time() * 1000))


def test_brokers_that_are_equally_full_give_up_different_partitions():
    with two_brokers(1, size="64m") as cluster:
        node = cluster[2]
        place(node, "t", *[[2, 3], [3, 2]] * 3, compression_type="producer")
        for partition in list(range(6)) * 6:
            send(cluster[2 + partition % 2], "t", BLOCK, partition)
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        disks = [cluster[number].disks[0].files for number in (2, 3)]
        for disk in disks:
            usage = shutil.disk_usage(disk)
            (disk / "foreign").write_bytes(bytes(int(usage.total * 0.8) - usage.used))
        node.mq("topic", "delete", "t", "--yes")
        assert eventually(lambda: all(shutil.disk_usage(disk).used < 0.75 * (64 << 20) for disk in disks), WITHIN)
        assert [row["end"] for row in rows(node, "topic", "restore", "t")] == [6] * 6


def test_the_copy_of_a_broker_that_has_left_makes_no_other_one_a_spare():
    with two_brokers(1, size="64m") as cluster:
        node, disk = cluster[3], cluster[3].disks[0].files
        for topic, replicas in ("older", [3]), ("orders", [2, 3]):
            place(node, topic, replicas, compression_type="producer")
            for _ in range(16):
                send(cluster[replicas[0]], topic, BLOCK)
            node.mq("topic", "delete", topic, "--yes")
        node.mq("broker", "decommission", "2", "--yes")
        usage = shutil.disk_usage(disk)
        (disk / "foreign").write_bytes(bytes(int(usage.total * 0.8) - usage.used))
        assert eventually(lambda: rows(node, "cluster", "events", "--kind", "kept-evicted", "-t", "older", check=False), WITHIN)
        assert not rows(node, "cluster", "events", "--kind", "kept-evicted", "-t", "orders", check=False)


def test_a_quota_evicts_as_much_as_the_writes_need():
    with disk_node(1, *SMALL, size="48m") as node:
        node.disks[0].use_quota()
        for topic, blocks in ("a", 20), ("b", 20), ("c", 20):
            create(node, topic, compression_type="producer")
            for _ in range(blocks):
                send(node, topic, BLOCK)
            node.mq("topic", "delete", topic, "--yes")
        node.mq("topic", "create", "new", "-c", "compression.type=producer")
        node.mq("produce", "new", input=f"{'x' * 500_000}\n" * 44)
        assert eventually(lambda: rows(node, "cluster", "events", "--kind", "kept-evicted", "-t", "a", check=False), WITHIN)
        assert [row["end"] for row in rows(node, "topic", "restore", "c")] == [20]


def test_a_restore_waits_for_a_broker_that_reads_slowly():
    with disk_node(1, *SMALL, size="48m") as node:
        create(node, "t", 4, compression_type="producer")
        for partition in list(range(4)) * 10:
            send(node, "t", BLOCK, partition)
        node.mq("topic", "delete", "t", "--yes")
        node.disks[0].slow_reads(0.6)
        assert [row["end"] for row in rows(node, "topic", "restore", "t", "--partial", timeout=300)] == [10] * 4


def test_a_broker_does_not_leave_with_the_last_copy():
    with Quorum(1, *settings(shards=1), brokers=2) as cluster:
        node = cluster[2]
        place(node, "orders", [2, 3])
        node.mq("produce", "orders", input="precious\n")
        node.mq("topic", "delete", "orders", "--yes")
        assert "(orders) stay on broker 3" in node.mq("broker", "decommission", "3", "--yes").stderr
        node.mq("broker", "check-empty", "3")
        node.mq("broker", "drain", "2")
        for words in ("check-empty", "2", "3"), ("decommission", "2", "--yes"):
            refused = node.mq("broker", *words, check=False)
            assert refused.returncode == CONFLICT and "last copies of 1 deleted topic (orders)" in refused.stderr, refused
        node.mq("topic", "erase-deleted", "orders", "--yes")
        node.mq("broker", "decommission", "2", "--yes")


def test_a_disk_is_not_drained_with_the_last_copy():
    with two_brokers(2) as cluster:
        node = cluster[2]
        place(node, "orders", [2, 3])
        node.mq("produce", "orders", input="precious\n")
        cluster.wait_in_sync("orders", WITHIN, replicas=2)
        first, last = (cluster[number].disks.holding("orders-0").path for number in (2, 3))
        node.mq("topic", "delete", "orders", "--yes")
        assert eventually(lambda: all(row["kept"] for row in rows(node, "disk", "list") if row["path"] in (first, last)), WITHIN)
        assert "(orders) stay on" in node.mq("disk", "drain", "2", first).stderr
        refused = node.mq("disk", "drain", "3", last, check=False)
        assert refused.returncode == CONFLICT and "(orders)" in refused.stderr, refused
        node.mq("topic", "restore", "orders")
        node.mq("disk", "drain", "3", last, "--wait", "60")
