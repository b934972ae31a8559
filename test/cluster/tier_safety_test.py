"""A store that holds the only copy: wrong stores, lost objects, copies of the cluster, adopters, and the way out of each."""
import shutil
import time

from support.node import Node
from support.quorum import Quorum
from support.records import Client, keyed
from support.tier_topics import (TIERED, WITHIN, Store, assert_has, conditions, configure, create, fill, local_base, read, send,
                                 tiered_topic, wait_local_base, wait_reported)
from support.tiered import STORAGE_ERROR, Reader, erase_partly, rows, wait_tiered
from support.wire import eventually

POLICY_VIOLATION = 44


def wait_healthy(node):
    assert eventually(lambda: "tier-failing" not in conditions(node), WITHIN, 0.1), conditions(node)


def test_an_empty_store_is_reported_and_is_used_once_the_records_are_given_up():
    with Store() as store, Node(*store.arguments) as node:
        end = tiered_topic(node, store)
        node.stop()
        shutil.rmtree(next(store.path.iterdir()))
        node.start()
        fill(node, 100, 200)
        wait_reported(node, "is not this cluster's store")
        assert not list(store.path.iterdir()) and local_base(node) <= end, (list(store.path.rglob("*")), local_base(node), end)
        assert "becomes the store" in node.mq("tier", "claim", "--dry-run").stderr
        node.mq("topic", "trim", "t", "--before", str(end), "--yes")
        wait_local_base(node, 150)
        wait_healthy(node)
        assert_has(node, end, 200)


def test_a_local_copy_outlives_its_lost_object_and_a_recall_keeps_it():
    with Store() as store, Node(*store.arguments) as node:
        create(node, local_retention_bytes=-2)
        fill(node, 0, 100)
        assert eventually(lambda: rows(node, "tier", "status")[0]["lagBytes"] == 0 and store.is_tidy(), WITHIN)
        lost = store.objects("*.log")[0]
        lost.unlink()
        configure(node, "local.retention.bytes=1")
        wait_reported(node, lost.name)
        node.mq("tier", "recall", "t")
        wait_healthy(node)
        assert_has(node, 0, 100)


def test_a_leader_rewrites_its_lost_manifest_and_reports_a_lost_old_object():
    with Store() as store, Node(*store.arguments) as node:
        tiered_topic(node, store)
        for path in store.objects():
            if {"manifest", "page"} & set(path.parts):
                path.unlink()
        assert eventually(lambda: node.mq("tier", "verify", check=False).returncode == 0, WITHIN, 0.1), node.log()
        node.stop()
        oldest = store.objects("*.log")[0]
        oldest.unlink()
        wait_reported(node.start(), oldest.name)


def test_a_compacted_topic_can_be_trimmed_only_past_a_lost_object():
    with Store() as store, Node(*store.arguments) as node, Client(node.port, timeout=WITHIN) as client:
        create(node, cleanup_policy="compact", min_compaction_lag_ms=3_600_000)
        for number in range(12):
            send(node, keyed([(b"%d" % number, b"." * 1000)], int(time.time() * 1000)))
        wait_tiered(node, "t")
        lost = rows(node, "tier", "list", "t")[1]
        assert client.delete_records("t", 0, lost["end"])[0] == POLICY_VIOLATION
        (store.path / lost["key"]).unlink()
        node.mq("topic", "trim", "t", "--before", str(lost["end"]), "--yes")
        assert [offset for offset, _, _ in read(node)] == list(range(lost["end"], 12))


def test_a_copy_that_ran_first_leaves_the_original_readable_and_stops_deleting():
    with Store() as store, Node(*store.arguments) as original, Node(*store.arguments, start=False) as copy:
        tiered_topic(original, store)
        original.stop()
        shutil.copytree(original.data, copy.data)
        fill(copy.start(), 100, 200)
        wait_tiered(copy, "t")
        assert eventually(store.is_tidy, WITHIN)
        original.start()
        for node in (original, copy):
            wait_reported(node, "mq tier claim")
            assert node.mq("tier", "gc", "--yes", check=False).returncode == 1
        copy.mq("topic", "delete", "t", "--yes")
        erase_partly(copy, "t")
        wait_reported(copy, "deleted topic t")
        assert_has(original, 0, 100)

        original.stop()
        assert copy.mq("tier", "claim", check=False).returncode == 2
        copy.mq("tier", "claim", "--yes")
        assert eventually(lambda: not store.objects("*.log"), WITHIN), copy.log()


def test_an_adopter_deletes_nothing_until_it_overrules_a_predecessor_that_has_returned():
    with Store() as store, Node(*store.arguments) as old, Node(*store.arguments) as new:
        tiered_topic(old, store)
        old.stop()
        new.mq("tier", "restore", "t", "--adopt", "--yes")
        wait_reported(old.start(), "has adopted objects")
        wait_reported(new, "has run after")
        fill(old, 100, 200)
        wait_tiered(old, "t")
        new.mq("topic", "trim", "t", "--before", "end", "--yes")
        erase_partly(new, "t")
        assert "skipped t-0" in new.mq("tier", "gc", "--yes").stderr
        assert_has(old, 0, 200)

        old.stop()
        new.mq("tier", "claim", "--yes")
        assert eventually(lambda: not store.objects("*.log"), WITHIN), new.log()
        wait_healthy(new)
        new.mq("tier", "gc", "--yes")
        assert len({path.parent for path in store.path.glob("*/cluster/*")}) == 2, "only one topic was restored"


def test_the_epoch_before_the_local_start_is_known_without_the_store():
    with Store() as store, Node(*store.arguments) as node:
        create(node, local_retention_bytes=-2, segment_ms=100)
        epochs = []
        for first in (0, 5):
            fill(node, first, first + 5)
            with Reader(node) as reader:
                epochs.append(reader.position("t", -1)[3])
                assert eventually(lambda: reader.position("t", -6)[2] == first + 5, WITHIN)
            node.kill()
            node.start()
        configure(node, "local.retention.bytes=1")
        wait_local_base(node, 5)
        store.path.rename(store.base / "away")
        with Reader(node) as reader:
            assert reader.epoch_end("t", epochs[0]) == (0, epochs[0], 5)


def test_a_search_by_time_among_local_records_needs_no_store():
    with Store() as store, Node(*store.arguments) as node:
        create(node, retention_ms=-1, local_retention_bytes=-2, local_retention_ms=3_600_000, segment_ms=100)
        now = int(time.time() * 1000)
        with Reader(node) as reader:
            for offset, timestamp in enumerate((1000, now)):
                send(node, keyed([(b"k", b"v")], timestamp))
                assert eventually(lambda: reader.position("t", -6)[2] == offset + 1, WITHIN)
            wait_local_base(node, 1)
            store.path.rename(store.base / "away")
            assert eventually(lambda: reader.position("t", now)[:3] == (0, now, 1), WITHIN)
            assert reader.position("t", -2)[3] >= 0, "the leader also knows the epochs of the tiered records"


def test_a_trim_brings_back_an_unclean_leader_whose_manifest_is_lost():
    with Store() as store, Quorum(1, *store.arguments, brokers=2) as cluster:
        cluster.create("t", replicas=2, unclean_leader_election_enable="true", **TIERED)
        leader = cluster.leader("t")
        behind, = (cluster[number] for number in (2, 3) if cluster[number] is not leader)
        behind.stop()
        fill(leader, 0, 100)
        end = wait_tiered(leader, "t")[0]["tieredEnd"]
        leader.kill()
        shutil.rmtree(next(store.path.glob("*/*/0/manifest")))
        folder = next(store.path.glob("*/store")).parent
        folder.rename(store.base / "away")
        behind.start()
        assert eventually(lambda: f"t-0: file://{store.path} is not this cluster's store" in str(conditions(behind)), WITHIN, 0.1), behind.log()
        with Reader(behind) as reader:
            assert reader.delete_records("t", 0, end)[0] != 0, "a wrong store proves no loss"
            (store.base / "away").rename(folder)
            assert eventually(lambda: reader.position("t", -1)[0] == STORAGE_ERROR, WITHIN), behind.log()
        assert "OFFSET_OUT_OF_RANGE" in behind.mq("topic", "trim", "t:0", "--before", "5", "--yes", check=False).stderr
        behind.mq("topic", "trim", "t:0", "--before", str(end), "--yes")
        fill(behind, end, end + 100)
        wait_local_base(behind, end + 50)
        assert_has(behind, end, end + 100)


def test_compaction_goes_on_without_uploads_and_keeps_the_tombstones_of_tiered_keys():
    with Store() as store, Node(*store.arguments, "--set", "log.cleaner.backoff.ms=50") as node:
        create(node, cleanup_policy="compact", local_retention_bytes=-2, segment_ms=50, min_cleanable_dirty_ratio="0.0", delete_retention_ms=0)

        def put(key, data):
            return send(node, keyed([(key, data)], int(time.time() * 1000)))

        put(b"gone", b"tiered")
        wait_local_base(node, 1)
        configure(node, "remote.log.copy.disable=true")
        put(b"gone", None)
        for _ in range(3):
            old = put(b"busy", b"old")
            assert eventually(lambda: put(b"busy", b"new") and (old, b"busy", b"old") not in read(node), WITHIN, 0.1)
        assert {key: data for _, key, data in read(node)} == {b"gone": None, b"busy": b"new"}


def test_compaction_does_not_merge_what_retention_deletes_separately():
    with Store() as store, Node(*store.arguments, "--set", "remote.log.object.bytes=1000000") as node:
        create(node, cleanup_policy="compact,delete", local_retention_bytes=-2, min_cleanable_dirty_ratio="0.0")
        for number in range(4):
            send(node, keyed([(b"%d" % number, b"." * 3000)], int(time.time() * 1000)))
        wait_local_base(node, 3)
        assert [row["start"] for row in rows(node, "tier", "list", "t")] == [0, 1, 2]


def test_a_segment_whose_first_base_offset_was_lowered_is_not_uploaded():
    with Store() as store, Node(*store.arguments) as node:
        create(node, remote_log_copy_disable="true", local_retention_bytes=-2)
        fill(node, 0, 150)
        second = sorted((node.data / "t-0").glob("*.log"))[1]
        with second.open("r+b") as file:
            file.write((int(second.stem) - 1).to_bytes(8, "big"))
        configure(node, "remote.log.copy.disable=false")
        assert eventually(lambda: "tier-failed" in node.log(), WITHIN), node.log()
        assert all(base < int(second.stem) - 1 for base in store.bases())
        fill(node, 150, 155)
