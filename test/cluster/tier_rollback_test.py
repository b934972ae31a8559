"""The metadata loses uploads whose local copies are gone. No later step may delete them without the operator's word."""
import json
import os
import shutil
import signal

from support import tiered
from support.backups import cold_backup, restore, stop_all
from support.node import Node
from support.quorum import Quorum
from support.tier_topics import conditions
from support.wire import eventually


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
        with Node(*store.arguments) as node:
            for topic in ends:
                node.mq("tier", "restore", topic, "--yes")
            node.mq("tier", "recall", "once")
            cluster.mq("topic", "delete", "deleted", "--yes")
            tiered.erase_partly(cluster, "deleted")
            assert eventually(lambda: collect_garbage(broker) or "tier-purged" in broker.log(), 60, 0.5), broker.log()
            assert set(objects) <= set(store.files("*.log"))
            for topic, end in ends.items():
                assert_reads(node, topic, end)


def wait_problem(node, topic, words):
    def problems():
        return " ".join(row["problem"] or "" for row in tiered.rows(node, "tier", "status", topic, check=False))
    assert eventually(lambda: words in problems(), 60, 0.2), (problems(), node.log())


def wait_end(node, topic, end):
    def reached():
        return [row for row in tiered.rows(node, "tier", "status", topic, check=False) if row["tieredEnd"] >= end and row["state"] == "ok"]
    assert eventually(reached, 60, 0.2), (node.mq("tier", "status", check=False).stdout, node.log())


def test_consumers_wait_for_lost_uploads_until_a_claim_takes_them_back():
    with tiered.DirectoryStore(object_bytes=100_000) as store, Quorum(1, *store.arguments, brokers=1) as cluster:
        broker = cluster[2]
        for topic in ("first", "later"):
            tiered.create(broker, topic, **tiered.TIERED)
        tiered.create(broker, "off", **dict(tiered.TIERED, remote_storage_enable="false"))
        upload(broker, "later")
        backup = cold_backup(cluster, 1)
        cluster.mq("config", "set", "-t", "off", "remote.storage.enable=true")
        tiered.fill(broker, "later", 80, 300)
        ends = {"later": tiered.wait_tiered(broker, "later")[0]["tieredEnd"], "first": upload(broker, "first"), "off": upload(broker, "off")}
        roll_back(cluster, backup)
        for topic in ends:
            assert eventually(lambda topic=topic: f"{topic}-0: " in "".join(line for line in broker.log().splitlines() if "only copy" in line), 30)
            with tiered.Reader(broker) as reader:
                assert reader.wait_fetch(topic, ends[topic] - 1)[0] == tiered.STORAGE_ERROR
                assert reader.position(topic, -2)[2] == 0
        collect_garbage(broker)
        assert eventually(lambda: "off-0: the store has uploads" in json.dumps(conditions(broker)), 60, 0.2), conditions(broker)
        cluster.mq("config", "set", "-t", "off", "remote.storage.enable=true")
        for topic, end in ends.items():
            wait_end(broker, topic, end)
            assert_reads(broker, topic, 300 if topic == "later" else 80)


def test_a_first_upload_outlasts_a_restored_snapshot_and_a_claim():
    with tiered.DirectoryStore(object_bytes=100_000) as store, Quorum(1, *store.arguments) as cluster:
        node = cluster[1]
        tiered.create(node, "t", **tiered.TIERED)
        tiered.fill(node, "t", 0, 10)
        collect_garbage(node)
        node.process.send_signal(signal.SIGSTOP)
        os.waitpid(node.process.pid, os.WUNTRACED)
        backup = shutil.copytree(node.data, node.base / "backup")
        node.process.send_signal(signal.SIGCONT)
        tiered.fill(node, "t", 10, 80)
        end = tiered.wait_tiered(node, "t")[0]["tieredEnd"]
        objects = store.files("*.log")
        stop_all(cluster)
        restore(node, backup)
        cluster.start()
        collect_garbage(node)
        assert eventually(lambda: "until its quorum" in json.dumps(conditions(node)) or store.files("*.log") != objects, 60, 0.2)
        assert store.files("*.log") == objects
        stop_all(cluster)
        node.mq("cluster", "recover", str(node.data), "--yes")
        cluster.start()
        wait_end(node, "t", end)
        tiered.fill(node, "t", end, 200)
        tiered.wait_tiered(node, "t")
        assert_reads(node, "t", 200)


def test_uploads_whose_offsets_have_other_records_stay_until_they_are_discarded():
    """The restored node uses the same leader epoch again."""
    with tiered.DirectoryStore(object_bytes=100_000) as store, Quorum(1, *store.arguments) as cluster:
        node = cluster[1]
        starts = {"first": 0, "trimmed": 0, "later": 80}
        for topic in starts:
            tiered.create(node, topic, **tiered.TIERED)
        upload(node, "later")
        manifests = store.files("manifest/*")
        node.mq("topic", "trim", "later", "--before", "5", "--yes")  # the head's manifest then has no object of its own
        tiered.erase_partly(node, "later")
        assert eventually(lambda: not any(path.exists() for path in manifests), 60)
        known = set(store.files("*.log"))
        backup = cold_backup(cluster, 1)
        for topic, start in starts.items():
            tiered.fill(node, topic, start, start + 80, size=101)
            tiered.wait_tiered(node, topic)
        collect_garbage(node)
        lost = set(store.files("*.log")) - known
        stop_all(cluster)
        restore(node, backup)
        cluster.start()
        for topic, start in starts.items():
            tiered.fill(node, topic, start, 200)
        node.mq("topic", "trim", "trimmed", "--before", "100", "--yes")
        tiered.erase_partly(node, "trimmed")
        wait_problem(node, "first", "A copy of this cluster")
        assert node.mq("tier", "discard", "first", "--yes", check=False).returncode == 1
        collect_garbage(node)
        for topic in starts:
            wait_problem(node, topic, "cannot be taken back")
            node.mq("tier", "discard", topic, "--dry-run")
        assert lost <= set(store.files("*.log"))
        for topic in starts:
            node.mq("tier", "discard", topic, "--yes")
        for topic in starts:
            wait_end(node, topic, 140)
        assert not lost & set(store.files("*.log"))
        for topic in ("first", "later"):
            tiered.wait_tiered(node, topic)
            with tiered.Reader(node) as reader:
                assert reader.values(topic, 5, 200) == tiered.expected(5, 200)


def test_three_restored_replicas_continue_after_the_uploads():
    with tiered.DirectoryStore(object_bytes=100_000) as store, Quorum(1, *store.arguments, brokers=3) as cluster:
        def write(first, end):
            for at in range(first, end, 50):
                cluster[2].mq("produce", "t", "-z", "none", input="".join(f"{n:0100}\n" for n in range(at, at + 50)))
            return tiered.wait_tiered(cluster[2], "t")[0]["tieredEnd"]

        configs = [word for name, value in tiered.TIERED.items() for word in ("-c", f"{name.replace('_', '.')}={value}")]
        cluster.mq("topic", "create", "t", "-p", "1", "-r", "3", "-c", "min.insync.replicas=3", *configs)
        write(0, 100)
        stop_all(cluster)
        backups = {node: shutil.copytree(node.data, node.base / "backup") for node in cluster.nodes.values()}
        cluster.start()
        end = write(100, 300)
        stop_all(cluster)
        for node, backup in backups.items():
            restore(node, backup)
        cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes")
        cluster.start()
        collect_garbage(cluster[2])
        wait_end(cluster[2], "t", end)
        write(end, end + 100)
        assert [int(line) for line in cluster[2].mq("consume", "t", "-e").stdout.split()] == list(range(end + 100))


def test_a_leader_whose_seed_the_lost_uploads_have_replaced_takes_them_back():
    with tiered.DirectoryStore(object_bytes=100_000) as store, Quorum(1, *store.arguments, brokers=1) as cluster:
        broker = cluster[2]
        tiered.create(broker, "t", **tiered.TIERED)
        tiered.fill(broker, "t", 0, 10)
        older = cold_backup(cluster, 2)
        tiered.fill(broker, "t", 10, 80)
        tiered.wait_tiered(broker, "t")
        backup = cold_backup(cluster, 1)
        tiered.fill(broker, "t", 80, 200)
        end = tiered.wait_tiered(broker, "t")[0]["tieredEnd"]
        collect_garbage(broker)
        stop_all(cluster)
        restore(broker, older)
        roll_back(cluster, backup)
        collect_garbage(broker)
        wait_end(broker, "t", end)
        assert_reads(broker, "t", end)


def test_a_trim_of_a_partition_that_was_added_again_keeps_the_lost_one():
    with tiered.DirectoryStore(object_bytes=100_000) as store:
        with Quorum(1, *store.arguments) as cluster:
            node = cluster[1]
            tiered.create(node, "t", **tiered.TIERED)
            upload(node, "t")
            backup = cold_backup(cluster, 1)
            node.mq("topic", "alter", "t", "--partitions", "2")
            tiered.fill(node, "t", 0, 80, partition=1)
            end = tiered.wait_tiered(node, "t")[1]["tieredEnd"]
            roll_back(cluster, backup)
            node.mq("topic", "alter", "t", "--partitions", "2")
            tiered.fill(node, "t", 0, 100, partition=1, size=10)
            node.mq("topic", "trim", "t:1", "--before", "100", "--yes")
            tiered.erase_partly(node, "t")
            collect_garbage(node)
            wait_problem(node, "t", "start has moved")
        with Node(*store.arguments) as node:
            node.mq("tier", "restore", "t", "--yes")
            with tiered.Reader(node) as reader:
                assert eventually(lambda: reader.wait_fetch("t", 0, partition=1)[0] == 0, 30)
                assert reader.values("t", 0, end, partition=1) == tiered.expected(0, end)


def test_a_lost_adoption_and_a_lost_compaction_are_taken_back():
    with tiered.DirectoryStore(object_bytes=100_000) as store:
        with Node(*store.arguments) as old:
            tiered.create(old, "adopted", **tiered.TIERED)
            end = upload(old, "adopted")
        with Quorum(1, *store.arguments) as cluster:
            node = cluster[1]
            node.mq("tier", "restore", "adopted", "--yes")
            tiered.create(node, "keyed", **tiered.TIERED)
            for first in range(0, 200, 50):
                node.mq("produce", "keyed", "-K", ":", "-z", "none", input="".join(f"{n % 70}:{n:0100}\n" for n in range(first, first + 50)))
            tiered.wait_tiered(node, "keyed")
            backup = cold_backup(cluster, 1)
            replaced = set(store.files("manifest/*"))
            node.mq("tier", "restore", "adopted", "--adopt", "--yes")
            node.mq("config", "set", "-t", "keyed", "cleanup.policy=compact")
            assert eventually(lambda: "tier-compacted" in node.log(), 60), node.log()
            collect_garbage(node)
            assert eventually(lambda: len(replaced & set(store.files("manifest/*"))) <= 1, 60)
            compacted = node.mq("consume", "keyed", "-e").stdout
            assert 70 <= len(compacted.splitlines()) < 200
            stop_all(cluster)
            restore(node, backup)
            cluster.start()
            collect_garbage(node)
            for topic in ("adopted", "keyed"):
                wait_end(node, topic, 1)
            assert_reads(node, "adopted", end)
            assert node.mq("consume", "keyed", "-e").stdout == compacted


def test_a_topic_whose_deletion_was_lost_can_be_restored():
    with tiered.DirectoryStore(object_bytes=100_000) as store:
        with Quorum(1, *store.arguments) as cluster:
            tiered.create(cluster[1], "t", **tiered.TIERED)
            backup = cold_backup(cluster, 1)
            cluster.mq("topic", "delete", "t", "--yes")
            tiered.erase(cluster, "t")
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
