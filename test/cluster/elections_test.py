"""The counterexamples of test/model on real processes. Node 1 is the only controller, and sees the brokers die one by one."""
import contextlib
import functools
import os
import shutil
import signal
import time

import pytest
from support.backups import cold_backup, kill_all, restore
from support.quorum import Quorum
from support.records import Client
from support.traffic import place, send
from support.wire import Raw, eventually

RARE_HEARTBEATS = ["--set=broker.heartbeat.interval.ms=25000", "--set=broker.session.timeout.ms=120000"]


def create(cluster, replicas, topic="t", **configs):
    """With one record."""
    place(cluster[replicas[0]], topic, replicas, **configs)
    assert eventually(lambda: send(cluster[replicas[0]], topic, batches=1), 60)
    cluster.wait_in_sync(topic, 60, len(replicas))


def count_records(cluster):
    assert eventually(lambda: (leader := cluster.leader("t")) and leader.running(), 60)
    return len(cluster.mq("consume", "t", "-e").stdout.split())


def await_fence(cluster, text):
    """Until the fence or the end of the session, the controller refuses the broker's id to another directory."""
    assert eventually(lambda: text in cluster[1].log(), 60), cluster[1].log()


def start_once_without_volume(cluster, node, then=lambda: None):
    volume = node.data.rename(node.base / "volume")
    assert cluster.start().describe("t", node)[0]["leader"] == -1
    node.stop()
    then()
    shutil.rmtree(node.data)
    volume.rename(node.data)
    node.start()


@contextlib.contextmanager
def paused(*nodes):
    for node in nodes:
        node.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)


def test_the_only_intact_log_counts_although_its_broker_was_fenced_first():
    with Quorum(1, *RARE_HEARTBEATS, brokers=4) as cluster:
        create(cluster, [2, 3, 4], durability="page-cache")
        segments = [next((cluster[number].data / "t-0").glob("*.log")) for number in (2, 3)]
        first_batch = segments[0].stat().st_size
        assert send(cluster[2], "t")
        with paused(cluster[2], cluster[3]):
            cluster[4].kill()
            assert eventually(lambda: 4 not in cluster.describe("t", cluster[5])[0]["isr"], 60)
            cluster[2].kill()
            cluster[3].kill()
        for segment in segments:
            os.truncate(segment, first_batch)
        assert count_records(cluster.start()) == 11


def test_a_follower_that_missed_commits_does_not_replace_an_unmounted_volume():
    with Quorum(1, *RARE_HEARTBEATS, brokers=2) as cluster:
        leader, follower = cluster[2], cluster[3]
        create(cluster, [2, 3])
        follower.kill()
        assert send(leader, "t")
        leader.kill()
        await_fence(cluster, "broker 2: its process has ended")
        start_once_without_volume(cluster, leader, then=functools.partial(await_fence, cluster, "broker 2: it has shut down"))
        assert count_records(cluster) == 11


def test_a_returning_volume_beats_uncommitted_records_of_a_later_epoch():
    with Quorum(1, "--set=log.flush.offset.checkpoint.interval.ms=600000", brokers=2) as cluster:
        complete, stale = cluster[2], cluster[3]
        create(cluster, [2, 3], min_insync_replicas=2)
        stale.stop()
        assert send(complete, "t", batches=1, value=b"kept", acks=1)
        complete.stop()
        stale.start()
        assert eventually(lambda: send(stale, "t", batches=2, value=b"uncommitted", acks=1), 60)
        stale.kill()
        complete.start().mq("config", "set", "--topic", "t", "min.insync.replicas=1")
        assert eventually(lambda: count_records(cluster) == 2, 60)
        complete.kill()
        start_once_without_volume(cluster, complete)
        assert count_records(cluster) == 2 and cluster.mq("consume", "t", "-e").stdout.split() == ["x", "kept"]


def test_a_volume_that_returns_with_its_clean_stop_needs_no_second_replica():
    with Quorum(1, brokers=2) as cluster:
        create(cluster, [2, 3])
        cluster[3].stop()
        assert send(cluster[2], "t")
        cluster[2].stop()
        start_once_without_volume(cluster, cluster[2], then=cluster[3].stop)
        assert count_records(cluster) == 11


def test_a_volume_may_be_absent_twice():
    with Quorum(1, brokers=2) as cluster:
        create(cluster, [2, 3])
        cluster[3].stop()
        assert send(cluster[2], "t")
        for _ in range(2):
            cluster[2].kill()
            start_once_without_volume(cluster, cluster[2], then=cluster[3].stop)
        assert count_records(cluster.start()) == 11


@pytest.mark.parametrize(("stops", "starts"), [((2, 3), (2, 3)), ((3, 2), (2, 3)), ((3, 2), (3, 2))])
def test_a_backup_waits_for_the_absent_volume_of_the_other_replica(stops, starts):
    with Quorum(1, brokers=2) as cluster:
        complete, lost = cluster[2], cluster[3]
        create(cluster, [2, 3], min_insync_replicas=2)
        lost.stop()
        backup = shutil.copytree(lost.data, lost.base / "backup")
        cluster.start().wait_in_sync("t", 60, 2)
        assert send(complete, "t")
        for node in stops:
            cluster[node].stop()
        shutil.rmtree(lost.data)
        backup.rename(lost.data)
        volume = complete.data.rename(complete.base / "volume")
        for node in starts:
            cluster[node].start()
        assert not eventually(lambda: cluster.leader("t"), 2)
        for end in lost.stop, lost.kill:
            end()
            start_once_without_volume(cluster, lost)
            assert not eventually(lambda: cluster.start().leader("t"), 2)
        complete.stop()
        shutil.rmtree(complete.data)
        volume.rename(complete.data)
        assert count_records(cluster.start()) == 11


def test_two_backups_do_not_verify_each_other():
    with Quorum(1, brokers=3) as cluster:
        create(cluster, [2, 3, 4])
        backups = {number: cold_backup(cluster, number) for number in (3, 4)}
        cluster.wait_in_sync("t", 60)
        assert send(cluster.leader("t"), "t")
        kill_all(cluster)
        cluster[1].start()
        for number, backup in backups.items():
            restore(cluster[number], backup)
            cluster[number].start()
        assert eventually(lambda: cluster.leader_id("t") != 2, 60)
        assert not eventually(lambda: cluster.leader("t"), 3)
        assert count_records(cluster.start()) == 11


def reassign(node, replicas):
    with Client(node.port, timeout=30) as client:
        partitions = [{"partitionIndex": 0, "replicas": replicas}]
        client.call("AlterPartitionReassignments", 0, timeoutMs=30000, topics=[{"name": "t", "partitions": partitions}])


def restore_all_but_the_first_to_stop(cluster, replicas=(2, 3, 4), after_backups=lambda: None):
    """Broker 2 has 11 records, and brokers 3 and 4 have one. All three are down."""
    create(cluster, list(replicas), min_insync_replicas=2)
    backups = {number: cold_backup(cluster, number) for number in (3, 4)}
    after_backups()
    cluster.wait_in_sync("t", 60)
    assert send(cluster.leader("t"), "t")
    for number in 2, 3, 4:
        cluster[number].stop()
    for number, backup in backups.items():
        restore(cluster[number], backup)


@pytest.mark.parametrize("starts", [(2, 3, 4), (4, 3, 2)])
def test_two_backups_are_compared_with_the_replica_that_stopped_first(starts):
    with Quorum(1, brokers=3) as cluster:
        restore_all_but_the_first_to_stop(cluster)
        for number in starts:
            cluster[number].start()
        assert count_records(cluster) == 11


def test_two_backups_are_compared_with_a_replica_of_an_unfinished_move():
    def begin_move():
        with paused(cluster[5]):
            reassign(cluster[3], [3, 4, 2, 5])
            cluster[5].kill()

    with Quorum(1, brokers=4) as cluster:
        restore_all_but_the_first_to_stop(cluster, [3, 4], begin_move)
        for number in 4, 3, 2:
            cluster[number].start()
        assert count_records(cluster) == 11


@pytest.mark.parametrize("replicas", ["2,4", "2,3,4"])
def test_a_move_that_has_the_second_copy_can_be_replaced_but_not_canceled(replicas):
    with Quorum(1, "--set=broker.session.timeout.ms=120000", brokers=3) as cluster:
        leader, behind, target = cluster[2], cluster[3], cluster[4]
        create(cluster, [2, 3], min_insync_replicas=2)
        behind.stop()
        reassign(leader, [3, 4])
        cluster.wait_in_sync("t", 60, 2)
        with paused(leader):
            snapshot = shutil.copytree(leader.data, leader.base / "snapshot")
        assert eventually(lambda: send(leader, "t"), 60)
        assert "Reassign the partition to 2,4 instead" in leader.mq("reassign", "cancel", "t", check=False).stderr
        leader.mq("reassign", "move", "t:0", "--to", replicas)
        assert (target.data / "t-0").exists()
        leader.kill()
        restore(leader, snapshot)
        assert count_records(cluster.start()) == 11


def test_a_sole_backup_waits_for_the_former_member_and_not_for_the_target_of_a_move():
    with Quorum(1, brokers=3) as cluster:
        lost, complete, target = cluster[2], cluster[3], cluster[4]
        create(cluster, [2, 3])
        backup = cold_backup(cluster, 2)
        cluster.wait_in_sync("t", 60, 2)
        assert send(cluster.leader("t"), "t")
        complete.stop()
        with paused(target):
            reassign(lost, [2, 3, 4])
            target.kill()
        assert eventually(lambda: send(lost, "t", batches=1), 60)  # now broker 3 is no longer eligible
        lost.stop()
        restore(lost, backup)
        target.start()
        lost.start()
        assert eventually(lambda: "waits for the log of broker 3;" in cluster.mq("cluster", "health", check=False).stdout, 30)
        assert not eventually(lambda: cluster.leader("t"), 2)
        assert count_records(cluster.start()) == 11


def test_two_backups_are_compared_with_a_volume_that_has_returned():
    with Quorum(1, brokers=3) as cluster:
        restore_all_but_the_first_to_stop(cluster)
        volume = cluster[2].data.rename(cluster[2].base / "volume")
        cluster[2].start().stop()
        restore(cluster[2], volume)
        for number in 2, 3, 4:
            cluster[number].start()
        assert count_records(cluster) == 11


def test_two_backups_wait_for_a_dead_replica_that_is_not_fenced_yet():
    with Quorum(1, "--set=broker.session.timeout.ms=18000", brokers=3) as cluster:
        restore_all_but_the_first_to_stop(cluster)
        cluster[2].start()
        cluster[1].kill()
        cluster[2].kill()
        for number in 1, 3, 4:
            cluster[number].start()
        assert not eventually(lambda: cluster.leader("t"), 8)
        assert count_records(cluster.start()) == 11


def test_a_reassignment_ends_when_its_only_replica_is_elected():
    with Quorum(1, brokers=2) as cluster:
        create(cluster, [2, 3], min_insync_replicas=2)
        cluster[3].stop()
        reassign(cluster[2], [3])
        cluster[2].stop()
        cluster[3].start()
        assert eventually(lambda: cluster.describe("t")[0]["replicas"] == [3], 30)
        assert eventually(lambda: send(cluster[3], "t"), 30)


def test_two_backups_do_not_wait_for_the_loser_of_an_unclean_election():
    with Quorum(1, brokers=3) as cluster:
        loser = cluster[2]
        create(cluster, [2, 3, 4], min_insync_replicas=1)
        for number in 3, 4:
            cluster[number].stop()
        assert send(loser, "t", batches=100)
        loser.stop()
        for number in 3, 4:
            cluster[number].start()
        assert eventually(lambda: cluster[3].mq("leader", "elect", "t", "--unclean", "--yes", check=False).returncode == 0, 60, 0.5)
        cluster[3].mq("config", "set", "--topic", "t", "min.insync.replicas=2")
        assert eventually(lambda: send(cluster.leader("t"), "t"), 60)
        backups = {}
        for number in 3, 4:
            cluster[number].stop()
            backups[number] = shutil.copytree(cluster[number].data, cluster[number].base / "backup")
            cluster[number].start()
            assert eventually(lambda: len(cluster.describe("t", cluster[3])[0]["isr"]) == 2, 60)
        for number, backup in backups.items():
            cluster[number].stop()
            restore(cluster[number], backup)
        assert count_records(cluster.start()) == 11


def test_backups_from_before_an_unclean_election_do_not_help_its_loser():
    with Quorum(1, brokers=4) as cluster:
        create(cluster, [2, 3, 4, 5], min_insync_replicas=1)
        for number in 3, 4, 5:
            cluster[number].stop()
        backups = {number: shutil.copytree(cluster[number].data, cluster[number].base / "backup") for number in (4, 5)}
        assert send(cluster[2], "t", batches=100)
        cluster[2].stop()
        for number in 3, 4, 5:
            cluster[number].start()
        assert eventually(lambda: cluster[3].mq("leader", "elect", "t", "--unclean", "--yes", check=False).returncode == 0, 60, 0.5)
        cluster.wait_in_sync("t", 60, 3)
        cluster[3].mq("config", "set", "--topic", "t", "min.insync.replicas=2")
        assert send(cluster.leader("t"), "t")
        for number in 3, 4, 5:
            cluster[number].stop()
        for number, backup in backups.items():
            restore(cluster[number], backup)
        assert count_records(cluster.start()) == 11


def test_a_damaged_leader_does_not_hand_over_to_a_backup():
    with Quorum(1, brokers=3) as cluster:
        create(cluster, [2, 3, 4], internal_segment_bytes=1024)
        backup = cold_backup(cluster, 3)
        cluster.wait_in_sync("t", 60)
        for _ in range(10):
            assert send(cluster.leader("t"), "t", batches=1, value=b"x" * 600)
        for number in 2, 3, 4:
            cluster[number].stop()
        restore(cluster[3], backup)
        sorted((cluster[4].data / "t-0").glob("*.log"))[2].unlink()
        cluster.start()
        assert eventually(lambda: "replica-not-healed" in cluster[4].log(), 60)
        assert cluster.leader_id("t") == 4
        cluster.mq("config", "set", "--topic", "t", "unclean.leader.election.enable=true", "--yes")
        assert eventually(lambda: cluster.leader_id("t") == 2, 60)
        assert count_records(cluster) == 11


def test_a_backup_after_a_start_on_an_empty_disk_is_compared():
    with Quorum(1, brokers=2) as cluster:
        lost, complete = cluster[2], cluster[3]
        create(cluster, [2, 3])
        lost.stop()
        backup = shutil.copytree(lost.data, lost.base / "backup")
        cluster.start().wait_in_sync("t", 60, 2)
        assert send(complete, "t")
        complete.stop()
        lost.stop()
        shutil.rmtree(lost.data)
        cluster.start()
        lost.stop()
        shutil.rmtree(lost.data)
        backup.rename(lost.data)
        assert count_records(cluster.start()) == 11


@pytest.mark.parametrize("window_ms, records", [(0, 21), (86_400_000, 20)])
def test_an_emptied_log_does_not_delete_what_was_written_after_an_unclean_election(window_ms, records):
    """The new leader has the first record, which stays deleted only if the metadata has the trim."""
    with Quorum(1, f"--set=log.restore.window.ms={window_ms}", brokers=2) as cluster:
        emptied, elected = cluster[2], cluster[3]
        create(cluster, [2, 3], unclean_leader_election_enable="true")
        elected.stop()
        assert send(emptied, "t")
        emptied.mq("topic", "trim", "t:0", "--before", "11", "--yes")
        emptied.stop()
        elected.start()
        assert eventually(lambda: send(elected, "t", batches=1), 60) and send(elected, "t", batches=19)
        cluster.start().wait_in_sync("t", 60, 2)
        elected.stop()
        assert count_records(cluster) == records


def test_a_broker_that_is_elected_during_its_stop_prepares_that_partition_too():
    patient = [*RARE_HEARTBEATS, "--set=replica.lag.time.max.ms=120000", "--set=shutdown.timeout.ms=120000"]
    with Quorum(1, *patient, brokers=4) as cluster, Raw(cluster[2].port, 60) as admin:
        stopping, lagging, slow = cluster[3], cluster[4], cluster[5]
        create(cluster, [2, 3, 4])
        create(cluster, [3, 5], "other")
        admin.call("AlterPartitionReassignments", 0, topics=[{"name": "t", "partitions": [{"partitionIndex": 0, "replicas": [3, 4, 2]}]}])
        with paused(lagging):
            with paused(slow):
                assert send(stopping, "other", acks=1) and all(send(cluster[2], "t", batches=1, acks=1) for _ in range(10))
                stopping.terminate()
                time.sleep(0.15)
                admin.call("ElectLeaders", 2, topicPartitions=[{"topic": "t", "partitions": [0]}])
            time.sleep(1)  # enough for a hand-over that does not wait
        assert stopping.stop(120) == 0
        assert count_records(cluster) == 11


def test_commits_go_on_after_the_only_voter_has_stopped():
    with Quorum(1, "--set=shutdown.timeout.ms=120000") as cluster:
        other = cluster.add(2)
        create(cluster, [1, 2])
        assert cluster[1].stop(120) == 0
        assert send(other, "t")


def test_a_voter_that_starts_alone_can_lower_its_minimum():
    with Quorum(1) as cluster:
        alone, other = cluster[1], cluster.add(2)
        create(cluster, [1, 2], min_insync_replicas=2)
        other.stop()
        alone.stop()
        alone.arguments = ["--node-id", "1"]
        alone.start().mq("config", "set", "--topic", "t", "min.insync.replicas=1")
        assert eventually(lambda: send(alone, "t"), 60)
