"""A link copies into nodes with several disks and with tiered storage, while replicas move and disks fill, hang and fail."""
import contextlib
import os

from support.disks import SYNCS, disk_cluster, disk_node
from support.link_copies import SMALL, leader_of, now_ms, trim, wait_equal
from support.links import WITHIN, create_link, link_settings, linked_topic, wait_topic
from support.log_dirs import alter_log_dir
from support.node import Node
from support.records import batch
from support.tiered import DirectoryStore, Reader, create, expected, fill, send, settings, wait_tiered
from support.wire import eventually


@contextlib.contextmanager
def linked_disks(*arguments, **options):
    """The topics t and u have 100 records, and are copied by one shard to two disks."""
    with Node(*SMALL) as source, disk_node(2, *link_settings(source), *SMALL, *settings(shards=1), *arguments, **options) as target:
        for topic in "tu":
            create(source, topic)
            fill(source, topic, 0, 100)
        create_link(target)
        for topic in "tu":
            wait_equal(source, target, topic)
        assert target.disks.holding("t-0") is not target.disks.holding("u-0")
        yield source, target


def test_a_hung_disk_holds_back_no_other_and_its_copy_returns_from_the_source():
    with linked_disks(*settings(log_dir_failure_timeout_ms=5000)) as (source, target):
        hung = target.disks.holding("t-0")
        hung.hang(SYNCS)
        try:
            fill(source, "t", 100, 110)
            target.disks.wait(hung, state="hung")
            fill(source, "u", 100, 110)
            assert wait_equal(source, target, "u") == (0, 110)
            wait_topic(target, "t", lag_records=None)
            target.mq("disk", "forget", "1", hung.path, "--accept-loss", "--yes")
        finally:
            hung.repair()
        assert wait_equal(source, target, "t") == (0, 110)


def test_a_full_disk_is_reported_and_the_source_s_retention_frees_it():
    with linked_disks(*settings(disk_free_min_bytes=2 << 20, disk_reserve_bytes=0), size="12m") as (source, target):
        source.mq("topic", "alter", "t", "-c", "segment.bytes=1048576", "-c", "file.delete.delay.ms=0")
        assert eventually(lambda: target.mq("config", "get", "-t", "t", "segment.bytes").stdout.strip() == "1048576", WITHIN)
        for _ in range(28):
            send(source, "t", batch([os.urandom(500_000)], now_ms()))
        assert eventually(lambda: "space" in (linked_topic(target, "t")["problem"] or ""), WITHIN, 0.2), linked_topic(target, "t")
        fill(source, "u", 100, 110)
        assert wait_equal(source, target, "u") == (0, 110)
        with Reader(target) as reader:
            end = reader.offset("t", 0, -1)[1]
        assert trim(source, "t", end) == 0
        assert wait_equal(source, target, "t") == (end, 128)


def test_a_tiered_copy_moves_between_disks_and_brokers_and_is_restored():
    with DirectoryStore() as store, Node(*SMALL) as source:
        with disk_cluster(2, *link_settings(source), *SMALL, *store.arguments) as target:
            create(source, "t")
            fill(source, "t", 0, 200)
            assert trim(source, "t", 103) == 0  # inside a batch
            create_link(target, rate=20_000)
            wait_topic(target, "t", state="following")
            target.mq("topic", "alter", "t", "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1", "-c", "internal.segment.bytes=4096")
            assert wait_equal(source, target, "t") == (103, 200)
            target.wait_in_sync("t", WITHIN)

            fill(source, "t", 200, 600)
            leader = leader_of(target, "t")
            other = next(disk for disk in leader.disks if "t-0" not in disk.replicas())
            assert alter_log_dir(leader, other.path, "t") == 0
            assert eventually(lambda: "t-0" in other.replicas(), WITHIN)
            assert wait_equal(source, target, "t") == (103, 600)
            wait_tiered(leader, "t")

            for end, replicas in (700, "2"), (800, "3,1"):
                fill(source, "t", end - 100, end)
                target.mq("reassign", "move", "t", "--to", replicas, "--wait", "50")
                assert wait_equal(source, target, "t") == (103, end)
            leader_of(target, "t").disks.holding("t-0").fail()
            fill(source, "t", 800, 900)
            assert wait_equal(source, target, "t") == (103, 900)
            end = wait_tiered(leader_of(target, "t"), "t")[0]["tieredEnd"]
            target.mq("link", "verify")
        with Node(*store.arguments) as restored:
            restored.mq("tier", "restore", "t", "--yes")
            with Reader(restored) as reader:
                assert reader.values("t", 105, end) == expected(105, end)
