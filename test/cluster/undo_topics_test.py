"""Deleted topics: their groups' offsets, their producers and readers after a restore, and what keeping them costs."""
import os
import shutil
import signal
import threading
import time

import pytest

from support.api_users import cluster_with_users, connect
from support.backups import cold_backup, restore
from support.disk_clusters import SMALL, two_brokers
from support.disks import Disks, disk_node
from support.moved_clock import MovedClock
from support.node import Node
from support.quorum import Quorum
from support.records import batch
from support.tiered import WITHIN, DirectoryStore, Reader, rows, send, settings, wait_tiered
from support.traffic import place
from support.transactional import Producer, committed_offset, settled, visible
from support.wire import eventually

FAST = settings(offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1, shards=2, log_retention_check_interval_ms=100,
                log_segment_delete_delay_ms=0)
CONFLICT, LOAD_IN_PROGRESS, UNKNOWN_PRODUCER_ID = 6, 14, 59


def create(client, topic, partitions=1):
    [row] = client.call("CreateTopics", 2, topics=[dict(name=topic, numPartitions=partitions, replicationFactor=1)], timeoutMs=30_000).topics
    assert row.errorCode == 0


def commit(client, group, topic, offset, partitions=1, metadata=""):
    wanted = [dict(partitionIndex=index, committedOffset=offset, committedMetadata=metadata) for index in range(partitions)]
    response = client.call("OffsetCommit", 7, groupId=group, generationIdOrMemberEpoch=-1, memberId="", topics=[dict(name=topic, partitions=wanted)])
    return not any(row.errorCode for row in response.topics[0].partitions)


def refusal(node, *words):
    result = node.mq("topic", "restore", *words, check=False)
    assert result.returncode == CONFLICT, result
    return result.stderr


def write_at(leader, producer, value):
    coordinator, producer.node = producer.node, leader
    producer.lost()
    is_written = eventually(lambda: producer.write("t", 0, [value]) == 0, WITHIN)
    producer.lost()
    producer.node = coordinator
    return is_written


def events(node, kind, *flags):
    return rows(node, "cluster", "events", "--kind", kind, *flags, check=False)


def test_offsets_are_kept_once_the_coordinator_has_heard_of_the_deletion():
    with Quorum(1, *FAST, *settings(offsets_topic_replication_factor=1), brokers=1) as cluster:
        node = cluster[2]
        node.mq("produce", "t", "--create", input="a\nb\n")
        node.mq("group", "seek", "g", "t=1")
        node.mq("topic", "delete", "t", "--yes")
        assert eventually(lambda: "offsets-expired" in node.log(), WITHIN)
        node.mq("topic", "create", "t")
        node.mq("group", "seek", "g", "t=0")
        node.mq("topic", "restore", "t", "--as", "back")
        assert eventually(lambda: committed_offset(node, "g", "back") == 1, WITHIN)


def test_a_coordinator_without_its_controller_does_not_rule_out_a_restore():
    with Quorum(1, *FAST, *settings(offsets_topic_replication_factor=1), brokers=1) as cluster:
        node = cluster[2]
        node.mq("topic", "create", "t")
        node.mq("group", "seek", "g", "t=0")
        node.mq("topic", "delete", "t", "--yes")
        with Reader(node) as client:
            def error(group):
                return client.call("OffsetFetch", 5, groupId=group, topics=[dict(name="t", partitionIndexes=[0])]).errorCode
            assert eventually(lambda: error("g") == 0, WITHIN)
            cluster[1].kill()
            assert (error("other"), error("g")) == (0, LOAD_IN_PROGRESS)


def test_kept_offsets_give_way_to_live_ones_and_the_restore_says_so():
    with Node(*FAST, *settings(client_state_max_bytes=1 << 20, durability="page-cache")) as node, Reader(node) as client:
        create(client, "first")
        node.mq("group", "seek", "g", "first=0")
        for run in range(12):
            create(client, f"ci-{run}", 20)
            for group in range(10):
                assert eventually(lambda: commit(client, f"g{group}", f"ci-{run}", 0, 20, "m" * 200), WITHIN)
            assert client.delete_topic(f"ci-{run}") == 0
        assert eventually(lambda: events(node, "kept-offsets-lost"), WITHIN)
        topic = next(f"ci-{run}" for run in range(12) if events(node, "kept-offsets-lost", "-t", f"ci-{run}"))
        assert "were not kept" in refusal(node, topic)
        assert "kept-offsets-lost" in node.mq("topic", "restore", topic, "--partial").stderr


def test_a_transaction_that_a_restore_has_aborted_gets_no_second_half():
    with Node(*FAST) as node:
        node.mq("topic", "create", "t")
        producer = Producer(node, "x").init()
        assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"debit"]) == 0
        node.mq("topic", "delete", "t", "--yes")
        node.mq("topic", "restore", "t")
        assert eventually(lambda: settled(node, [("t", 0)]), WITHIN)
        assert producer.write("t", 0, [b"credit"]) != 0 and producer.end(False) == 0
        producer.init()
        assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"again"]) == 0 and producer.end(True) == 0
        assert eventually(lambda: settled(node, [("t", 0)]), WITHIN) and visible(node, "t", 0) == [b"again"]


def test_a_transaction_that_has_written_to_a_replaced_topic_cannot_commit():
    with Node(*FAST) as node:
        node.mq("topic", "create", "t")
        node.mq("topic", "delete", "t", "--yes")
        node.mq("topic", "create", "t")
        producer = Producer(node, "x").init()
        assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"debit"]) == 0
        node.mq("topic", "restore", "t", "--replace")
        assert producer.end(True) == UNKNOWN_PRODUCER_ID and producer.end(False) == 0


def test_a_restore_commits_the_transactions_that_have_committed_since_the_deletion():
    with Node(*FAST) as node:
        for topic in "t", "other":
            node.mq("topic", "create", topic)
        paid, undone = Producer(node, "paid").init(), Producer(node, "undone").init()
        for producer in paid, undone:
            for topic in "t", "other":
                assert producer.add(topic, [0]) == 0 and producer.write(topic, 0, [producer.name.encode()]) == 0
        node.mq("topic", "delete", "t", "--yes")
        original = rows(node, "topic", "list", "--deleted")[0]["id"]
        assert paid.end(True) == 0 and undone.end(False) == 0
        # This commit has the epoch of the aborted transaction, and a topic of the same name.
        node.mq("topic", "create", "t")
        undone.sequences.clear()
        assert undone.add("t", [0]) == 0 and undone.write("t", 0, [b"later"]) == 0 and undone.end(True) == 0
        node.stop()
        warnings = node.start().mq("topic", "restore", "t", "--replace").stderr
        assert f"producer {undone.id}," in warnings and f"producer {paid.id}," not in warnings
        assert eventually(lambda: settled(node, [("t", 0), ("other", 0)]), WITHIN)
        assert visible(node, "t", 0) == visible(node, "other", 0) == [b"paid"]

        # The next deletion does not remember that commit.
        paid.lost()
        assert paid.add("t", [0]) == 0 and paid.write("t", 0, [b"open"]) == 0
        node.mq("topic", "delete", "t", "--yes")
        node.mq("topic", "restore", "t", f"--id={original}")
        assert eventually(lambda: settled(node, [("t", 0)]), WITHIN) and visible(node, "t", 0) == [b"paid"]


def test_a_restore_waits_for_a_commit_that_is_under_way():
    with Quorum(1, *FAST, *settings(transaction_state_log_replication_factor=1), brokers=1) as cluster:
        coordinator = cluster[2]
        producer = Producer(coordinator, "x").init()
        node, other = cluster.add(3), cluster.add(4)
        place(node, "t", [3])
        place(node, "far", [4])
        assert eventually(lambda: producer.add("t", [0]) == producer.add("far", [0]) == 0, WITHIN)
        assert write_at(node, producer, b"debit")
        other.stop()
        node.mq("topic", "delete", "t", "--yes")
        assert producer.end(True) == 0
        assert "still committing" in node.mq("topic", "restore", "t", "--dry-run").stderr
        assert "still committing" in refusal(node, "t")
        coordinator.process.send_signal(signal.SIGSTOP)
        try:
            assert "still committing" in refusal(node, "t")
        finally:
            coordinator.process.send_signal(signal.SIGCONT)
        other.start()
        assert eventually(lambda: node.mq("topic", "restore", "t", check=False).returncode == 0, WITHIN)
        assert eventually(lambda: settled(node, [("t", 0)]), WITHIN) and visible(node, "t", 0) == [b"debit"]


@pytest.mark.parametrize("leads", ["in the restore", "after an unclean election"])
def test_a_shorter_copy_does_not_take_an_aborted_transaction_for_the_committed_one(leads):
    with Quorum(1, *FAST) as cluster:
        node = cluster[1]
        producer = Producer(node, "x").init()
        leader, follower = cluster.add(2), cluster.add(3)
        place(node, "t", [2, 3], min_insync_replicas=1)
        assert producer.add("t", [0]) == 0 and write_at(leader, producer, b"aborted")
        follower.stop()
        assert producer.end(False) == 0
        assert producer.add("t", [0]) == 0 and write_at(leader, producer, b"committed")
        node.mq("topic", "delete", "t", "--yes")
        assert producer.end(True) == 0
        if leads == "after an unclean election":
            node.mq("topic", "restore", "t")
            assert eventually(lambda: settled(leader, [("t", 0)]), WITHIN) and visible(leader, "t", 0) == [b"committed"]
        leader.stop()
        follower.start()
        if leads == "in the restore":
            assert f"producer {producer.id}," in node.mq("topic", "restore", "t", "--partial", "--yes").stderr
        else:
            node.mq("leader", "elect", "t", "--unclean", "--yes")
        assert eventually(lambda: follower.mq("consume", "t", "-e", check=False).returncode == 0, WITHIN)
        assert eventually(lambda: settled(follower, [("t", 0)]), WITHIN) and visible(follower, "t", 0) == []


def test_a_backup_of_a_sole_replica_does_not_take_an_aborted_transaction_for_the_committed_one():
    with Quorum(1, *FAST) as cluster:
        node = cluster[1]
        producer = Producer(node, "x", 600_000).init()
        broker = cluster.add(2)
        place(node, "t", [2])
        assert producer.add("t", [0]) == 0 and write_at(broker, producer, b"aborted")
        backup = cold_backup(cluster, 2)
        assert producer.end(False) == 0
        assert producer.add("t", [0]) == 0 and write_at(broker, producer, b"committed")
        node.mq("topic", "delete", "t", "--yes")
        assert producer.end(True) == 0
        node.mq("topic", "restore", "t")
        broker.stop()
        restore(broker, backup)
        broker.start()
        assert eventually(lambda: broker.mq("consume", "t", "-e", check=False).returncode == 0 and settled(broker, [("t", 0)]), WITHIN)
        assert visible(broker, "t", 0) == []


def test_a_commit_that_a_backup_has_lost_does_not_count_for_the_next_transaction_at_its_offset():
    with Quorum(1, *FAST) as cluster:
        node = cluster[1]
        producer = Producer(node, "x", 600_000).init()
        broker = cluster.add(2)
        place(node, "t", [2])
        node.mq("produce", "t", input="plain\n")
        backup = cold_backup(cluster, 2)
        for commits in True, False:
            assert producer.add("t", [0]) == 0 and write_at(broker, producer, b"in a transaction")
            node.mq("topic", "delete", "t", "--yes")
            assert producer.end(commits) == 0
            node.mq("topic", "restore", "t")
            if commits:
                broker.stop()
                restore(broker, backup)
                broker.start()
                producer.init()
        assert eventually(lambda: settled(broker, [("t", 0)]), WITHIN)
        assert visible(broker, "t", 0) == [b"plain"]


def test_the_next_commit_does_not_count_for_a_transaction_that_a_restore_has_yet_to_abort():
    partitions = list(range(20))
    with Node(*FAST) as node:
        node.mq("topic", "create", "t", "-p", "20")
        producer = Producer(node, "x").init()
        assert producer.add("t", partitions) == 0 and all(producer.write("t", index, [b"aborted"]) == 0 for index in partitions)
        node.mq("topic", "delete", "t", "--yes")
        assert producer.end(False) == 0

        def begin_and_delete():
            with Reader(node) as client:
                end = time.monotonic() + WITHIN
                while producer.add("t", [0]) != 0 and time.monotonic() < end:
                    pass
                client.delete_topic("t")

        deleting = threading.Thread(target=begin_and_delete)
        deleting.start()
        node.mq("topic", "restore", "t", check=False)
        deleting.join()
        assert producer.end(True) == 0
        node.mq("topic", "restore", "t")
        assert eventually(lambda: settled(node, [("t", index) for index in partitions]), WITHIN)
        assert [visible(node, "t", index) for index in partitions] == [[]] * 20


def test_a_commit_outlives_a_second_deletion_before_its_markers():
    partitions = list(range(20))
    with Node(*FAST) as node:
        node.mq("topic", "create", "t", "-p", "20")
        producer = Producer(node, "x").init()
        assert producer.add("t", partitions) == 0 and all(producer.write("t", index, [b"paid"]) == 0 for index in partitions)
        node.mq("topic", "delete", "t", "--yes")
        assert producer.end(True) == 0

        def delete_at_once():
            with Reader(node) as client:
                end = time.monotonic() + WITHIN
                while client.delete_topic("t") != 0 and time.monotonic() < end:
                    pass

        deleting = threading.Thread(target=delete_at_once)
        deleting.start()
        node.mq("topic", "restore", "t", check=False)
        deleting.join()
        node.mq("topic", "restore", "t")
        assert eventually(lambda: settled(node, [("t", index) for index in partitions]), WITHIN)
        assert [visible(node, "t", index) for index in partitions] == [[b"paid"]] * 20


def test_a_transaction_in_an_erased_topic_and_its_kept_namesake_cannot_commit():
    with Node(*FAST) as node:
        node.mq("topic", "create", "t")
        producer = Producer(node, "x").init()
        assert producer.add("t", [0]) == 0
        node.mq("topic", "delete", "t", "--yes")
        node.mq("topic", "erase-deleted", "t", "--yes")
        node.mq("topic", "create", "t")
        assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"debit"]) == 0
        node.mq("topic", "delete", "t", "--yes")
        assert producer.end(True) != 0 and producer.end(False) == 0


def test_a_transaction_in_two_deleted_topics_of_one_name_cannot_commit():
    with Node(*FAST) as node:
        producer = Producer(node, "x").init()
        for _ in range(2):
            node.mq("topic", "create", "t")
            producer.sequences.clear()
            assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"half"]) == 0
            node.mq("topic", "delete", "t", "--yes")
        assert producer.end(True) == UNKNOWN_PRODUCER_ID


def test_a_fetch_session_does_not_follow_its_topic_to_another_name():
    with cluster_with_users(1, "app") as cluster:
        node = cluster[1]
        node.mq("acl", "add", "--allow-principal", "app", "--operation", "All", "--topic", "t")
        node.mq("topic", "create", "t")
        with connect(node, "app", "reader") as reader:
            wanted = dict(topic="t", partitions=[dict(partition=0, currentLeaderEpoch=-1, fetchOffset=0, partitionMaxBytes=1 << 20)])
            session = reader.call("Fetch", 11, replicaId=-1, maxBytes=1 << 20, sessionId=0, sessionEpoch=0, topics=[wanted]).sessionId
            node.mq("topic", "delete", "t", "--yes")
            node.mq("topic", "create", "t")
            node.mq("topic", "restore", "t", "--as", "private")
            node.mq("produce", "private", input="secret\n")
            for epoch in 1, 2:
                response = reader.call("Fetch", 11, replicaId=-1, maxBytes=1 << 20, sessionId=session, sessionEpoch=epoch, topics=[])
                assert response.errorCode == 0 and not any(row.records for topic in response.responses for row in topic.partitions)


def test_a_restore_names_lost_objects_and_records_that_stay_hidden():
    with DirectoryStore() as store, Node(*store.arguments, *FAST) as node:
        node.mq("topic", "create", "t", "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1", "-c", "internal.segment.bytes=2048",
                "-c", "compression.type=producer")
        for _ in range(6):
            send(node, "t", batch([b"x" * 1500], int(time.time() * 1000)))
        wait_tiered(node, "t")
        node.mq("topic", "trim", "t", "--before", "1", "--yes")
        node.mq("topic", "delete", "t", "--yes")
        node.mq("topic", "restore", "t", "--dry-run")
        for file in store.files("*.log"):
            file.unlink()
        assert "the tiered store lacks" in refusal(node, "t")
        assert "mq topic restore --since" in node.mq("topic", "restore", "t", "--partial").stderr


def test_kept_topics_leave_inodes_for_live_ones():
    with Node(*FAST, start=False) as node, Disks(node, 1, size="256m,nr_inodes=400", faults=False) as disks:
        node.data = disks[0].path
        disks.configure()
        with Reader(node.start()) as client:
            for run in range(40):
                create(client, f"ci-{run}", 4)
                node.mq("produce", f"ci-{run}", "-K", "=", input="".join(f"{n}=v\n" for n in range(20)))
                assert client.delete_topic(f"ci-{run}") == 0
        assert eventually(lambda: events(node, "kept-evicted"), WITHIN)


def test_emptied_test_topics_go_before_an_accident():
    with disk_node(1, *SMALL, size="48m", faults=False, start=False) as node:
        clock = MovedClock(node)

        def write(topic, blocks):
            node.mq("topic", "create", topic, "-c", "segment.bytes=2M", "-c", "compression.type=producer")
            for _ in range(blocks):
                send(node, topic, batch([os.urandom(500_000)], int(time.time() * 1000)))

        node.start()
        write("real", 12)
        clock.advance(120)
        node.mq("topic", "delete", "real", "--yes")
        for run in range(8):
            write(f"ci-{run}", 10)
            node.mq("topic", "empty", f"ci-{run}", "--yes")
            assert eventually(lambda: shutil.disk_usage(node.disks[0].files).free > 12_000_000, WITHIN)
        assert events(node, "kept-evicted")
        node.mq("topic", "restore", "real")


def test_an_earlier_namesake_and_a_deleted_group_cost_no_offset():
    with Quorum(1, *FAST, *settings(offsets_topic_replication_factor=1), brokers=2) as cluster:
        place(cluster[2], "other", [2])
        cluster[2].mq("group", "seek", "g", "other=0")
        coordinator = cluster.leader("__consumer_offsets")
        node_id = 3 if coordinator is cluster[2] else 2
        node = cluster[node_id]
        place(node, "t", [node_id])
        node.mq("topic", "delete", "t", "--yes")
        place(node, "t", [node_id])
        node.mq("produce", "t", input="a\nb\n")
        node.mq("group", "seek", "g", "t=1")
        assert coordinator.stop() == 0
        node.mq("topic", "delete", "t", "--yes")
        coordinator.start()
        assert eventually(lambda: "offsets-expired" in coordinator.log(), WITHIN)
        node.mq("group", "delete", "g", "--yes")
        node.mq("topic", "restore", "t", "--id=" + rows(node, "topic", "list", "--deleted")[-1]["id"])
        assert eventually(lambda: committed_offset(coordinator, "g", "t") == 1, WITHIN)


def test_a_copy_from_before_a_damaged_journal_does_not_pass_for_complete():
    with Quorum(1, *FAST, brokers=2) as cluster:
        holder, node = cluster[2], cluster[3]
        place(holder, "t", [2])

        def has_journal():
            holder.mq("produce", "t", input="more\n")
            return "journal.id" in (holder.data / "mq-directory").read_text()

        assert eventually(has_journal, WITHIN)
        holder.kill()
        (holder.data / "journal" / "head").write_text("damaged")
        node.mq("topic", "delete", "t", "--yes")
        with Reader(node) as client:
            wanted = dict(name="t", numPartitions=-1, replicationFactor=-1, assignments=[dict(partitionIndex=0, brokerIds=[3, 2])])
            assert client.call("CreateTopics", 2, topics=[wanted], timeoutMs=30_000).topics[0].errorCode == 0
        holder.start()
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        assert "broker 2 has no copy, unless in quarantine/" in refusal(node, "t", "--as", "back")


def test_a_kept_copy_that_may_be_the_last_one_is_set_aside():
    with Quorum(1, *FAST, brokers=2) as cluster:
        leader, holder = cluster[2], cluster[3]
        place(leader, "t", [2, 3])
        leader.mq("produce", "t", input="precious\n")
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        leader.mq("topic", "delete", "t", "--yes")
        assert eventually(lambda: any(holder.data.glob("kept/*-0.*")), WITHIN)
        holder.stop()
        leader.mq("topic", "restore", "t")
        leader.mq("reassign", "move", "t:0", "--to", "2", "--wait", "60")
        leader.stop()
        holder.start()
        assert eventually(lambda: any(b"precious" in path.read_bytes() for path in holder.data.glob("quarantine/*/*.log")), WITHIN)


def test_a_leader_whose_disk_fails_during_the_restore_does_not_lead_with_an_empty_log():
    with two_brokers(2, "--set=balance.mode=off") as cluster:
        leader, follower = cluster[3], cluster[2]
        for topic in "tuv":
            place(follower, topic, [3, 2])
            follower.mq("produce", topic, input="a\n")
            cluster.wait_in_sync(topic, WITHIN, replicas=2)
            if (disk := leader.disks.holding(f"{topic}-0")).index == 1:
                break
        slow = follower.disks.holding(f"{topic}-0")
        follower.mq("topic", "delete", topic, "--yes")
        assert eventually(lambda: all(list(each.files.glob("kept/*-0.*")) for each in (disk, slow)), WITHIN)
        time.sleep(0.5)  # for the syncs of the renames
        slow.hang()  # the restore waits for the follower's report
        try:
            restoring = threading.Thread(target=lambda: follower.mq("topic", "restore", topic, check=False))
            restoring.start()
            time.sleep(1.2)
            disk.fail()
            assert eventually(lambda: leader.disks.row(disk).get("state") == "failed", WITHIN)
        finally:
            slow.repair()
        restoring.join()
        assert eventually(lambda: cluster.describe(topic, follower)[0]["leader"] != 3, WITHIN)
        disk.repair()
        leader.stop()
        leader.start()
        assert eventually(lambda: follower.mq("consume", topic, "-e", check=False).stdout == "a\n", WITHIN), leader.log()


def test_a_broker_that_has_missed_a_deletion_and_a_new_name_keeps_its_files():
    with Quorum(1, *FAST, brokers=2) as cluster:
        place(cluster[2], "t", [2, 3], min_insync_replicas=1)
        cluster.mq("produce", "t", input="a\n")
        assert cluster[3].stop() == 0
        [segment] = cluster[3].data.glob("t-0/*.log")
        (cluster[3].base / "segment").hardlink_to(segment)
        cluster.mq("topic", "delete", "t", "--yes")
        cluster.mq("topic", "restore", "t", "--as", "back")
        cluster[3].start()
        cluster.wait_in_sync("back", WITHIN, replicas=2)
        assert (cluster[3].data / "back-0" / segment.name).samefile(cluster[3].base / "segment")


def test_a_single_node_keeps_a_topic_whose_name_was_taken_before_its_files_had_moved():
    with Node(*FAST) as node:
        node.mq("topic", "create", "t")
        node.mq("produce", "t", input="precious\n")
        node.stop()
        before = shutil.copytree(node.data, node.base / "before")
        node.start()
        node.mq("topic", "delete", "t", "--yes")
        node.mq("topic", "create", "t")
        node.stop()
        # The metadata is ahead of the partitions, as after a crash.
        shutil.rmtree(node.data / "kept")
        shutil.copytree(before / "t-0", node.data / "t-0")
        shutil.copy(before / "partitions", node.data)
        node.start()
        node.mq("topic", "restore", "t", "--as", "back")
        assert node.mq("consume", "back", "-e").stdout == "precious\n"
