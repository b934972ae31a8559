"""Each test stages a trouble, follows the advice of mq or of mq-recovery(7), and counts the acknowledged records."""
import contextlib
import os
import re
import shutil

from support import records, tiered, transactional
from support.backups import (QUICK, SMALL_SEGMENTS, assert_has, cold_backup, get_back, kept, kill_all, produce, restore, stop_all)
from support.node import Node
from support.quorum import Quorum
from support.wire import eventually


def refusal(node):
    """What a start that fails prints."""
    assert node.spawn().process.wait(90) > 0, node.log()
    return node.log_path.read_bytes()[node.began:].decode()


def keep_running(cluster, condition):
    """Restarts the nodes that exit, as a service manager does, until the condition holds."""
    def holds():
        for node in cluster.nodes.values():
            if not node.running():
                node.spawn()
        with contextlib.suppress(AssertionError, OSError):
            return all(node.is_ready() for node in cluster.nodes.values()) and condition()
    assert eventually(holds, 90), cluster.logs()


def fill_segments(cluster):
    """Ten records in each of three segments."""
    for first in (0, 10, 20):
        lines = "".join(f"{n:0150}\n" for n in range(first, first + 10))
        cluster.mq("produce", "t", "-X", "linger.ms=1000", input=lines)


def numbers(cluster, topic="t"):
    return list(map(int, cluster.mq("consume", topic, "-e").stdout.split()))


def test_metadata_from_before_a_reassignment_is_refused_and_deletes_nothing():
    with Quorum(1, *QUICK, brokers=2) as cluster:
        cluster.create("t", replicas=1)
        cluster.mq("reassign", "move", "t", "--to", "2", "--wait", "60")
        backup = cold_backup(cluster, 1)
        cluster.mq("reassign", "move", "t", "--to", "3", "--wait", "60")
        produce(cluster, 0, 50)
        stop_all(cluster)
        restore(cluster[1], backup)
        cluster[1].start()
        shutil.rmtree(cluster[3].data / "metadata")
        assert "metadata was rolled back" in refusal(cluster[3])
        stop_all(cluster)
        cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes")
        cluster.start().wait_in_sync("t", replicas=1)
        produce(cluster, 50, 60)
        get_back(cluster, cluster[3], "unassigned", 50)
        assert_has(cluster, 60)


def test_a_partition_that_is_added_again_is_not_taken_for_the_lost_one():
    """Broker 4 and the share group still know the former partition."""
    def add_and_work(jobs):
        cluster.mq("topic", "alter", "t", "-p", "2")
        brokers = [cluster[number] for number in cluster.serving if cluster[number].running()]
        assert eventually(lambda: all(len(cluster.describe("t", node)) == 2 for node in brokers), 60)
        cluster.mq("produce", "t", "-p", "1", input="".join(f"{n}\n" for n in jobs))
        assert set(map(int, cluster.mq("consume", "t", "--share", "g", "-e").stdout.split())) == set(jobs)

    with Quorum(1, "--set", "offsets.topic.num.partitions=1", brokers=3) as cluster:
        cluster.create("t")
        cluster.wait_in_sync("t")
        cluster.mq("consume", "t", "--share", "g", "-e")
        cluster.wait_in_sync("__consumer_offsets")
        backup = cold_backup(cluster, 1)
        add_and_work(range(20))
        stop_all(cluster)
        restore(cluster[1], backup)
        cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes")
        for number in (1, 2, 3):
            cluster[number].start()
        cluster.wait_in_sync("t", replicas=2)
        later = range(20, 50)
        add_and_work(later)
        cluster.start().wait_in_sync("t")
        cluster.wait_equal("t")
        assert numbers(cluster) == list(later)


def test_a_first_upload_that_the_rebuilt_metadata_lacks_is_kept():
    """Partition 1 is lost with the metadata, and is added again."""
    def failing():
        return len(re.findall(r"t-[01]: \S+ in .* Nothing is uploaded or deleted", cluster.mq("cluster", "health", check=False).stdout))

    with tiered.DirectoryStore(object_bytes=100_000) as store:
        with Quorum(1, *store.arguments, brokers=1) as cluster:
            tiered.create(cluster[2], "t", **tiered.TIERED)
            backup = cold_backup(cluster, 1)
            cluster.mq("topic", "alter", "t", "-p", "2")
            for partition in (0, 1):
                tiered.fill(cluster[2], "t", 0, 100, partition)
            ends = [row["tieredEnd"] for row in tiered.wait_tiered(cluster[2], "t")]
            stop_all(cluster)
            restore(cluster[1], backup)
            cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes")
            cluster.start().mq("topic", "alter", "t", "-p", "2")
            assert eventually(lambda: failing() == 2, 60, 0.2), cluster.logs()
        with Node(*store.arguments) as node, tiered.Reader(node) as reader:
            node.mq("tier", "restore", "t", "--yes")
            for partition, end in enumerate(ends):
                assert reader.values("t", 0, end, partition) == tiered.expected(0, end)


def test_the_only_controller_loses_its_metadata_and_joins_the_quorum_of_a_broker():
    with Quorum(1, brokers=1) as cluster:
        cluster.create("t", replicas=1)
        produce(cluster, 0, 50)
        stop_all(cluster)
        shutil.rmtree(cluster[1].data)
        assert "Add it to the setting controllers" in cluster[2].mq("cluster", "recover", str(cluster[2].data), "--yes").stdout
        listed = cluster[1].arguments.index("--controllers") + 1
        cluster[1].arguments[listed] += f",2@{cluster[2].host}:{cluster[2].peer_port}"
        keep_running(cluster, lambda: cluster.mq("cluster", "join", "1"))
        cluster.mq("cluster", "leave", "2", "--yes")
        produce(cluster, 50, 60)
        assert_has(cluster, 60)


def test_a_second_recovery_gives_way_to_the_one_that_serves():
    with Quorum(3, *QUICK) as cluster:
        cluster.create("t")
        produce(cluster, 0, 50)
        kill_all(cluster)
        for node in [*cluster.nodes.values(), cluster[3]]:
            node.mq("cluster", "recover", str(node.data), "--yes")
        cluster[1].arguments += ["--set", "min.insync.replicas=1"]
        cluster[1].start()
        produce(cluster, 50, 60)
        cluster.start().wait_in_sync("t")
        assert_has(cluster, 60)


def test_an_unclean_election_names_its_loss_and_a_killed_replica_keeps_it():
    with Quorum(1, *QUICK, brokers=3) as cluster:
        cluster.create("t", min_insync_replicas=1)
        cluster.wait_in_sync("t")
        first, second, last = cluster.describe("t")[0]["replicas"]
        cluster[first].stop()
        produce(cluster, 0, 20)
        cluster[second].stop()
        produce(cluster, 20, 50)
        cluster[last].kill()
        cluster[first].start()
        cluster[second].start()
        assert eventually(lambda: cluster.leader_id("t") < 0, 60)
        told = cluster.mq("leader", "elect", "t", "--unclean", "--dry-run").stderr
        assert f"broker {second} leads with offsets 0 to 19" in told and cluster.leader_id("t") < 0, told
        cluster.mq("leader", "elect", "t", "--unclean", "--yes")
        cluster.start().wait_in_sync("t")
        get_back(cluster, cluster[last], "truncated", 30)
        assert_has(cluster, 50)


def test_one_node_is_refilled_after_its_files_were_moved_away():
    with Quorum(3, *QUICK) as cluster:
        cluster.create("t")
        produce(cluster, 0, 50)
        for names in (["t-0"], ["t-0", "partitions"], ["metadata"]):
            node = cluster.leader("t")
            node.stop()
            if names == ["metadata"]:  # by mistake
                node.mq("cluster", "recover", str(node.data), "--yes")
            for name in names:
                (node.data / name).rename(node.base / f"{name}.{len(names)}")
            cluster.start().wait_in_sync("t")
            cluster.wait_equal("t")
            assert_has(cluster, 50)


def test_a_damaged_list_or_checkpoint_is_removed():
    with Node() as node:
        node.mq("topic", "create", "t")
        produce(node, 0, 50)
        for name in ("partitions", "log-start-offset-checkpoint", "partitions.journal"):
            node.stop()
            (node.data / name).write_text("damaged\ncrc 00000000\n")
            if name == "log-start-offset-checkpoint":  # or the start would rebuild it
                (node.data / "offsets").unlink()
            if name == "partitions.journal":  # after a clean stop it is a leftover, whatever it says
                line = b"1 t 0 40\n"
                (node.data / name).write_bytes(line + b"crc %08x\n" % records.crc32c(line))
            elif name != "partitions":  # which the start rebuilds
                assert re.search(f"{name}.*Remove only this file", refusal(node))
                (node.data / name).unlink()
            assert_has(node.start(), 50)
        assert (node.data / "quarantine" / "partitions").read_text().startswith("damaged")
        assert node.mq("cluster", "health").returncode == 0


def test_a_damaged_last_replica_is_trimmed():
    with Node() as node:
        node.mq("topic", "create", "t", *SMALL_SEGMENTS)
        fill_segments(node)
        node.stop()
        segments = sorted(node.data.glob("t-0/*.log"))
        segments[0].unlink()
        start = int(re.search(r"trim the partition before offset (\d+)", node.start().log())[1])
        node.mq("topic", "trim", "t:0", "--before", str(start), "--yes")
        assert start == int(segments[1].stem) and numbers(node) == list(range(start, 30))

        node.stop()
        os.truncate(segments[-1], 100)
        (node.data / "partitions").unlink()  # the damage must not pass for a torn tail then
        node.start().mq("topic", "empty", "t:0", "--yes")
        assert node.mq("quarantine", "restore", *kept(node, "truncated"), check=False).returncode == 10
        assert numbers(node) == list(range(start, int(segments[-1].stem)))


def test_a_damaged_leader_gives_way_once_unclean_elections_are_allowed():
    with Quorum(1, *QUICK, brokers=2) as cluster:
        cluster.mq("topic", "create", "t", "-r", "2", *SMALL_SEGMENTS)
        cluster.wait_in_sync("t", replicas=2)
        fill_segments(cluster)
        cluster[2].stop()
        produce(cluster, 30, 40)
        cluster[3].stop()
        min(cluster[3].data.glob("t-0/*.log")).unlink()
        cluster.start().mq("config", "set", "-t", "t", "unclean.leader.election.enable=true")
        cluster.wait_in_sync("t", replicas=2)
        cluster.mq("quarantine", "restore", *kept(cluster[3], "unassigned"), "--from", "30")
        assert_has(cluster, 40)


def test_a_disk_that_returns_after_its_partition_was_given_up_and_moved():
    with Quorum(1, *QUICK, brokers=2) as cluster:
        cluster.create("t", replicas=1)
        produce(cluster, 0, 50)
        cluster.mq("topic", "trim", "t", "--before", "10", "--yes")
        tiered.erase_partly(cluster, "t")
        node, other = cluster.leader("t"), 5 - cluster.leader_id("t")
        node.stop()
        disk = node.data.rename(node.base / "disk")
        node.start().mq("leader", "elect", "t", "--unclean", "--yes")
        cluster.mq("reassign", "move", "t", "--to", str(other), "--wait", "60")
        node.stop()
        restore(node, disk)
        get_back(cluster, node.start(), "unassigned", 40)
        assert numbers(cluster) == list(range(10, 50))


def test_the_copy_of_a_deleted_topic_stays_and_gives_back_its_committed_records():
    with Node() as node:
        node.mq("topic", "create", "t")
        producer = transactional.Producer(node, "drill")
        producer.init()
        for value, commits in ((b"0", False), (b"1", True), (b"2", None)):
            producer.add("t", [0])
            producer.write("t", 0, [value])
            if commits is not None:
                producer.end(commits)
        shutil.copytree(node.data / "t-0", node.data / "copy-0")
        node.mq("topic", "delete", "t", "--yes")
        node.stop()
        node.start().mq("topic", "create", "rescued")
        restored = node.mq("quarantine", "restore", *kept(node, "unassigned"), "--to", "rescued", check=False)
        assert restored.returncode == 10 and "left out 1 record" in restored.stderr, restored
        assert numbers(node, "rescued") == [1]


def test_a_broker_with_newer_metadata_is_chosen_over_the_restored_controller():
    with Quorum(1, brokers=1) as cluster:
        backup = cold_backup(cluster, 1)
        cluster.create("t", replicas=1)
        produce(cluster, 0, 50)
        stop_all(cluster)
        restore(cluster[1], backup)
        cluster[1].start()
        assert "mq help recovery" in refusal(cluster[2])
        stop_all(cluster)
        cluster[2].mq("cluster", "recover", str(cluster[2].data), "--yes")
        cluster[2].start()
        keep_running(cluster, lambda: cluster.mq("cluster", "join", "1"))
        assert_has(cluster, 50)


def test_links_and_foreign_files_survive():
    with Node() as node:
        for topic in ("linked", "annotated"):
            node.mq("produce", topic, "--create", input="1\n")
        node.stop()
        elsewhere = (node.data / "linked-0").rename(node.base / "elsewhere")
        (node.data / "linked-0").symlink_to(elsewhere)
        (node.data / "journal").symlink_to(elsewhere)
        (node.data / "do-not-delete").mkdir()
        foreign = [elsewhere / "0", node.data / "do-not-delete/notes", node.data / "annotated-0/notes.deleted"]
        for path in foreign:
            path.write_text("foreign")
        assert "Remove the link" in refusal(node)
        (node.data / "journal").unlink()
        node.start().mq("topic", "delete", "annotated", "--yes")
        node.mq("topic", "erase-deleted", "annotated", "--yes")
        node.mq("topic", "delete", "linked", "--yes")
        assert "quarantine" in tiered.erase_partly(node, "linked")
        assert eventually(lambda: len(kept(node, "other")) == 2, 30), node.log()
        for path in kept(node, "other"):
            assert node.mq("quarantine", "delete", path, "--yes", check=False).returncode == 6
        assert node.mq("quarantine", "delete", str(node.data / "metadata"), "--yes", check=False).returncode == 2
        assert foreign[0].exists() and foreign[1].exists() and list(elsewhere.glob("*.log"))
        assert list(node.data.glob("quarantine/*/notes.deleted"))
