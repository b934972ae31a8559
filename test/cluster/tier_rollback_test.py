"""The metadata loses uploads whose local copies are gone. No later step may delete them without the operator's word."""
import tiered
from drills_test import stop_all
from node import Node
from quorum import Quorum
from restore_test import cold_backup, restore
from wire import eventually


def upload(node, topic, count=1):
    """Returns the tiered end after that many uploads."""
    for first in range(0, 70 * count, 70):
        tiered.fill(node, topic, first + (10 if first else 0), first + 80)
        [row] = tiered.wait_tiered(node, topic)
    return row["tieredEnd"]


def roll_back(cluster, backup):
    stop_all(cluster)
    restore(cluster[1], backup)
    cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes")
    cluster.start()


def collect_garbage(node):
    """Succeeds once the broker may delete."""
    def collected():
        node.mq("tier", "claim", "--yes", check=False)
        return node.mq("tier", "gc", "--yes", check=False).returncode == 0
    assert eventually(collected, 60, 0.5), node.log()


def assert_reads(node, topic, end):
    with tiered.Reader(node) as reader:
        assert reader.values(topic, 0, end) == tiered.expected(0, end)


def test_lost_uploads_outlast_the_end_of_tiering_and_the_deletion_of_their_topic():
    uploads = {"once": 1, "twice": 2, "deleted": 1}
    with tiered.DirectoryStore(object_bytes=100_000) as store, Quorum(1, *store.arguments, brokers=1) as cluster:
        broker = cluster[2]
        for topic in uploads:
            tiered.create(broker, topic, **tiered.TIERED)
        backup = cold_backup(cluster, 1)
        ends = {topic: upload(broker, topic, count) for topic, count in uploads.items()}
        roll_back(cluster, backup)
        objects = store.files("*.log")
        for topic in ("once", "twice"):
            cluster.mq("config", "set", "-t", topic, "remote.storage.enable=false")
        collect_garbage(broker)
        assert store.files("*.log") == objects
        with Node(*store.arguments) as node:
            for topic in ends:
                node.mq("tier", "restore", topic, "--yes")
            node.mq("tier", "recall", "once")
            cluster.mq("topic", "delete", "deleted", "--yes")
            assert eventually(lambda: collect_garbage(broker) or "tier-purged" in broker.log(), 60, 0.5), broker.log()
            for topic, end in ends.items():
                assert_reads(node, topic, end)


def test_a_lost_upload_beyond_the_end_of_a_restored_log_is_kept():
    with tiered.DirectoryStore(object_bytes=100_000) as store:
        with Quorum(1, *store.arguments) as cluster:
            node = cluster[1]
            tiered.create(node, "t", **tiered.TIERED)
            tiered.fill(node, "t", 0, 10)
            backup = cold_backup(cluster, 1)
            tiered.fill(node, "t", 10, 80)
            [row] = tiered.wait_tiered(node, "t")
            roll_back(cluster, backup)
            collect_garbage(node)
            assert eventually(lambda: "may have the only copy" in node.log(), 30), store.files("*.log")
        with Node(*store.arguments) as node:
            node.mq("tier", "restore", "t", "--yes")
            assert_reads(node, "t", row["tieredEnd"])


def test_a_topic_whose_deletion_was_lost_can_be_restored():
    with tiered.DirectoryStore(object_bytes=100_000) as store:
        with Quorum(1, *store.arguments) as cluster:
            tiered.create(cluster[1], "t", **tiered.TIERED)
            backup = cold_backup(cluster, 1)
            cluster.mq("topic", "delete", "t", "--yes")
            assert eventually(lambda: store.files("deleted"), 60), cluster.logs()
            roll_back(cluster, backup)
            collect_garbage(cluster[1])
            end = upload(cluster[1], "t")
            assert eventually(lambda: not store.files("deleted"), 60), cluster.logs()
            copies = set(store.files("cluster/*"))
            cluster.create("other", replicas=1)  # a restore also needs a copy of the metadata without the deletion
            assert eventually(lambda: set(store.files("cluster/*")) - copies, 60), cluster.logs()
        with Node(*store.arguments) as node:
            node.mq("tier", "restore", "t", "--yes")
            assert_reads(node, "t", end)
