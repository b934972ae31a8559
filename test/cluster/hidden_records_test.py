"""Hidden records of live topics, where they meet a lack of space, damage, crashes and the loss of a cluster."""
import os
import time

import pytest

from support.disk_clusters import SMALL, create_on, two_brokers
from support.disks import disk_node
from support.node import Node
from support.quorum import Quorum
from support.records import batch
from support.retention import starts, wait_for_starts
from support.tier_restores import lost_cluster, restore
from support.tiered import LOCAL, OUT_OF_RANGE, TIERED, WITHIN, DirectoryStore, Reader, create, fill, rows, send, settings, value, wait_tiered
from support.traffic import place
from support.wire import eventually

CONFLICT = 6
BLOCK = batch([os.urandom(500_000)], 1000)


def trim(node, topic, before):
    node.mq("topic", "trim", topic, "--before", str(before), "--yes")


def offsets(node, topic, *flags):
    return [int(line) for line in node.mq("consume", topic, "-e", "-f", r"%o\n", *flags).stdout.split()]


def refused_restore(node, topic):
    result = node.mq("topic", "restore", topic, "--since", "-10m", check=False)
    assert result.returncode == CONFLICT, result
    return result.stderr


def write_blocks(node, topic, count):
    create(node, topic, segment_bytes=2 << 20, compression_type="producer", retention_ms=-1)
    for _ in range(count):
        send(node, topic, BLOCK)


def keep(node, topic, how):
    node.mq("topic", how, topic, "--yes")
    assert [row["topic"] for row in rows(node, "topic", "list", "--deleted")] == [topic]


@pytest.mark.parametrize("how", ["empty", "delete"])
def test_no_write_is_refused_while_bytes_are_kept(how):
    with disk_node(1, *SMALL, *settings(log_restore_disk_percent=100), size="48m") as node:
        write_blocks(node, "old", 60)
        keep(node, "old", how)
        write_blocks(node, "new", 70)
        assert "disk-full" not in node.log_path.read_text()


def test_the_forecast_counts_a_deleted_topic_as_free_space():
    with disk_node(1, *SMALL, *settings(log_restore_disk_percent=100), size="48m") as node:
        def free():
            return node.api.get("/cluster/disk-forecast")["items"][0]["free_bytes"]

        write_blocks(node, "old", 60)
        assert eventually(lambda: free() < 20 << 20, WITHIN)
        keep(node, "old", "delete")
        assert eventually(lambda: free() > 40 << 20, WITHIN)
        node.mq("topic", "restore", "old")
        assert len(offsets(node, "old")) == 60


def test_a_follower_gives_up_hidden_records_without_a_controller():
    with two_brokers(1, size="256m") as cluster:
        leader = cluster[2]
        cluster[3].disks[0].resize("48m")
        for topic in "old", "new":
            create_on(cluster, topic, 2, 3)
        for _ in range(60):
            send(leader, "old", BLOCK)
        keep(leader, "old", "empty")
        cluster[1].kill()
        for _ in range(60):
            send(leader, "new", BLOCK)
        cluster[1].start()
        assert eventually(lambda: "are gone" in leader.mq("topic", "restore", "old", "--since", "-10m", check=False).stderr, WITHIN)


@pytest.mark.parametrize("kept_at", ["source", "target"])
def test_a_move_between_disks_gets_the_space_of_hidden_records(kept_at):
    with disk_node(2, *SMALL, size="48m") as node:
        write_blocks(node, "moved", 50)
        write_blocks(node, "other", 50)
        target = node.disks.holding("other-0")
        assert target is not node.disks.holding("moved-0")
        emptied = "moved" if kept_at == "source" else "other"
        keep(node, emptied, "empty")
        assert eventually(lambda: node.disks.row(target)["free"] < 30_000_000, WITHIN)
        node.mq("disk", "drain", "1", str(node.disks.holding("moved-0").path), "--wait", str(WITHIN))
        assert node.disks.holding("moved-0") is target
        assert "needed their disk space" in refused_restore(node, emptied)


def test_a_restore_stops_at_a_trim_that_no_controller_saw_although_the_leader_crashed():
    with Quorum(1, *settings(shards=1), brokers=1) as cluster:
        node = cluster[2]
        create_on(cluster, "t", 2)
        fill(node, "t", 0, 100)
        cluster[1].kill()
        with Reader(node) as client:
            client.delete_records("t", 0, 50)
        node.kill()
        cluster.start()
        wait_for_starts(node, "t", [50])
        trim(node, "t", 80)
        assert [row["new_start"] for row in rows(node, "topic", "restore", "t", "--since", "-10m")] == [50]
        assert offsets(node, "t") == list(range(50, 100))


@pytest.mark.parametrize("ending", ["follows", "leads", "leads after a restore"])
def test_hidden_records_that_an_unclean_election_cuts_off_stay_deleted(ending):
    with Quorum(1, *settings(shards=1), brokers=2) as cluster:
        first, second = cluster[2], cluster[3]
        place(first, "t", [2, 3], min_insync_replicas=1, unclean_leader_election_enable="true", **dict(LOCAL, internal_segment_bytes=2048))
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        fill(first, "t", 0, 10)
        assert second.stop() == 0
        fill(first, "t", 10, 100)
        trim(first, "t", 80)
        assert first.stop() == 0
        fill(second.start(), "t", 10, 15)
        trim(second, "t", 11)  # by then the controller knows where the log was cut
        assert "cut off the deleted records from offset 10 on" in refused_restore(second, "t")
        if ending == "leads after a restore":
            second.mq("topic", "delete", "t", "--yes")
            second.mq("topic", "restore", "t")
        if ending != "follows":
            assert second.stop() == 0
            wait_for_starts(first.start(), "t", [80])
            assert offsets(first, "t") == list(range(80, 100))
        else:
            first.start()
            cluster.wait_in_sync("t", WITHIN, replicas=2)
            aside = b"".join(path.read_bytes() for path in (first.data / "quarantine").rglob("*.log"))
            assert value(99) in aside and value(30) not in aside


@pytest.mark.parametrize("ending", ["follows", "leads", "leads before a correction", "leads with its own trim"])
def test_a_trim_deletes_no_other_records_that_have_its_offsets(ending):
    with Quorum(1, *settings(shards=1), brokers=3) as cluster:
        first, second, third = cluster[2], cluster[3], cluster[4]
        place(first, "t", [2, 3, 4], min_insync_replicas=1, unclean_leader_election_enable="true", **dict(LOCAL, internal_segment_bytes=2048))
        cluster.wait_in_sync("t", WITHIN, replicas=3)
        fill(first, "t", 0, 10)
        assert second.stop() == 0 and third.stop() == 0
        fill(first, "t", 10, 100)
        if ending == "leads with its own trim":
            trim(first, "t", 80)
        assert first.stop() == 0
        fill(second.start(), "t", 10, 50)
        assert second.stop() == 0
        fill(second.start(), "t", 50, 55)  # the trim ends in an earlier epoch, which the first replica lacks too
        trim(second, "t", 40)
        assert second.stop() == 0
        if ending != "leads before a correction":
            fill(third.start(), "t", 10, 15)
            trim(third, "t", 11)  # by then the controller knows where the log was cut
        if ending == "follows":
            first.start()
            assert eventually(lambda: 2 in cluster.describe("t", third)[0]["isr"], WITHIN)
            aside = b"".join(path.read_bytes() for path in (first.data / "quarantine").rglob("*.log"))
            assert all(value(offset) in aside for offset in range(10, 100))
            return
        if ending != "leads before a correction":
            assert third.stop() == 0
        start = 80 if ending == "leads with its own trim" else 10
        wait_for_starts(first.start(), "t", [start])
        assert offsets(first, "t") == list(range(start, 100))


def test_hidden_records_stay_when_other_programs_use_many_inodes():
    with disk_node(1, *SMALL, size="256m,nr_inodes=2000", faults=False) as node:
        for topic in "real", "ci":
            write_blocks(node, topic, 6)
        keep(node, "real", "empty")
        node.mq("topic", "delete", "ci", "--yes")
        files = node.disks[0].files
        (files / "other").mkdir()
        for index in range(os.statvfs(files).f_ffree - 400):
            (files / "other" / str(index)).touch()
        assert eventually(lambda: "kept-evicted" in node.log_path.read_text(), WITHIN)
        time.sleep(4)  # for the next round of evictions
        node.mq("topic", "restore", "real", "--since", "-10m")


def test_a_new_broker_with_a_short_retention_only_hides_records():
    with Quorum(1, *settings(shards=1, log_retention_check_interval_ms=100, log_retention_ms=-1)) as cluster:
        place(cluster[1], "t", [1], compression_type="producer")
        fill(cluster[1], "t", 0, 10)
        cluster.add(2, *settings(log_retention_ms=1000))
        cluster.mq("reassign", "move", "t:0", "--to", "2")
        wait_for_starts(cluster[1], "t", [10])
        assert [row["topic"] for row in rows(cluster, "topic", "list", "--deleted")] == ["t"]


def test_a_restore_names_a_retention_policy_and_a_lost_object_and_a_recall_keeps_nothing():
    with DirectoryStore() as store, Node(*store.arguments) as node:
        create(node, "t", **TIERED)
        fill(node, "t", 0, 300)
        wait_tiered(node, "t")
        trim(node, "t", 150)
        node.mq("topic", "alter", "t", "-c", "retention.policy=consumed:g")
        assert "retention.policy" in refused_restore(node, "t")
        node.mq("config", "unset", "-t", "t", "retention.policy")
        store.files("*.log")[0].unlink()
        assert "the tiered store lacks 1 object" in refused_restore(node, "t")
        node.mq("topic", "alter", "t", "-c", "remote.log.recall=true")
        assert eventually(lambda: not store.files("*.log"), WITHIN), node.log()
        assert offsets(node, "t") == list(range(150, 300)) and "are gone" in refused_restore(node, "t")


def test_damage_in_hidden_records_of_a_sole_replica_ends_their_keeping():
    with Node(*settings(shards=1)) as node:
        create(node, "t", **dict(LOCAL, internal_segment_bytes=2048))
        fill(node, "t", 0, 100)
        trim(node, "t", 80)
        assert node.stop() == 0
        damaged = sorted((node.data / "t-0").glob("*.log"))[1]
        with open(damaged, "r+b") as file:
            file.seek(300)
            file.write(b"ZZZZ")
        node.start()
        assert eventually(lambda: "because of damage" in node.log_path.read_text(), WITHIN), node.log()
        assert eventually(lambda: node.mq("cluster", "health", check=False).returncode == 0, WITHIN)
        assert offsets(node, "t") == list(range(80, 100)) and "are gone" in refused_restore(node, "t")


@pytest.mark.parametrize("has_metadata_copy", [True, False])
def test_a_restore_from_the_store_serves_no_hidden_record(has_metadata_copy):
    with DirectoryStore() as store:
        with lost_cluster(store) as source:
            manifests = set(store.files("manifest/*"))
            trim(source, "t", 57)
            assert eventually(lambda: set(store.files("manifest/*")) - manifests, WITHIN)
            assert rows(source, "topic", "list", "--deleted")[0]["tiered_bytes"] > 0
        if not has_metadata_copy:
            copies = store.files("cluster/*")
            assert copies
            for path in copies:
                path.unlink()
        with Node(*store.arguments) as node:
            restore(node, "t")
            assert starts(node, "t") == [57]
            for flags in (), ("-o", "@1970-01-01"):
                assert offsets(node, "t", *flags) == list(range(57, source.tiered_end))
            with Reader(node) as reader:
                assert reader.wait_fetch("t", 56, wait_ms=0)[0] == OUT_OF_RANGE


def test_an_erasure_fails_while_a_file_cannot_be_removed():
    with Node() as node:
        write_blocks(node, "app-repartition", 6)
        node.mq("topic", "empty", "app-repartition", "--yes")
        renamed = node.data / "app-repartition-0" / f"{0:020}.log.deleted"
        assert eventually(renamed.exists, WITHIN)
        renamed.unlink()
        (renamed / "obstacle").mkdir(parents=True)
        assert "has not removed its files" in node.mq("topic", "erase-deleted", "app-repartition", "--yes", check=False).stderr
        assert "unlink-failed" in node.log_path.read_text()
