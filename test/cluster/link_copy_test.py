"""A link copies the records of another mq through the faults of both clusters, and stops where it would have to guess."""
import contextlib
import shutil
import struct
import subprocess

from support.link_copies import SMALL, contents, leader_of, now_ms, trim, wait_equal
from support.links import JAVA, WITHIN, create_link, kafka_jars, linked_topic, target_cluster, target_node, wait_copied, wait_topic
from support.many_shards import Consumer
from support.node import Node
from support.previews import agree
from support.quorum import Quorum
from support.records import Client, batch, keyed, produce, produced
from support.tiered import DirectoryStore, Reader, create, expected, fill, send, value, wait_tiered
from support.transactional import Producer, committed_offset, settled, visible
from support.wire import eventually, frame

NOT_LEADER, NOT_ENOUGH_REPLICAS, POLICY_VIOLATION, OFFSET_NOT_AVAILABLE = 6, 19, 44, 78


@contextlib.contextmanager
def linked_nodes(*arguments):
    with Node(*SMALL) as source, target_node(source, *SMALL, *arguments) as target:
        yield source, target


def set_aside(node):
    return b"".join(path.read_bytes() for path in (node.data / "quarantine").rglob("*.log"))


def test_replicas_equal_the_source_through_kills_and_a_reassignment():
    with Node(*SMALL) as source, target_cluster(source, *SMALL) as target:
        create(source, "t", 2)
        fill(source, "t", 0, 100)
        create_link(target, rate=20_000)
        for number, node in target.nodes.items():  # the leader, the followers and the controller are among them
            fill(source, "t", number * 100, number * 100 + 100)
            fill(source, "t", number * 50 - 50, number * 50, partition=1)
            wait_topic(target, "t", state="following")
            node.kill()
            node.start(WITHIN)
            target.wait_in_sync("t", WITHIN)
        for replicas in ("2,3", "1,3,2"):
            target.mq("reassign", "move", "t", "--to", replicas, "--wait", "50")
        assert wait_equal(source, target, "t") == (0, 400)
        assert wait_equal(source, target, "t", 1) == (0, 150)
        target.wait_equal("t", WITHIN)

        assert trim(source, "t", 203) == 0  # inside a batch; no write follows
        leader_of(target, "t").kill()
        assert wait_equal(source, target, "t") == (203, 400)


def test_a_copy_refuses_other_writers_and_lets_a_reader_wait():
    with linked_nodes() as (source, target):
        create(source, "t")
        fill(source, "t", 0, 10)
        send(source, "t", batch([b"x" * 500_000], now_ms()))
        source.mq("topic", "alter", "t", "-c", "max.message.bytes=1000")
        create_link(target)
        assert wait_equal(source, target, "t") == (0, 11)

        with Reader(target) as client:
            client.send(produce("t", 0, batch([b"no"], now_ms()), -1, 1))
            assert produced(client.receive())[1] == NOT_ENOUGH_REPLICAS
            assert client.fetch("t", 0, 16)[0] == NOT_LEADER  # Fetch has the other code from version 11
            assert client.epoch_end("t", 0)[2] > 16
        with Consumer(target, [0], has_session=False) as consumer:
            consumer.offsets[0] = 16
            consumer.send_fetch(0)
            assert struct.unpack_from(">h", consumer.receive(), 29)[0] == OFFSET_NOT_AVAILABLE
        early = Producer(target, "early").init()
        assert early.add("t", [0]) == early.end(False) == early.add("t", [0]) == 0
        assert trim(target, "t", 5) == POLICY_VIOLATION
        assert "read-only" in target.mq("topic", "alter", "t", "--partitions", "2", check=False).stderr

        ahead = ["kcat", "-C", "-b", target.address, "-t", "t", "-p", "0", "-o", "16", "-c", "1", "-f", "%o", "-d", "fetch",
                 "-X", "auto.offset.reset=earliest"]
        log = target.base / "kcat"
        with log.open("w") as errors, subprocess.Popen(ahead, stdout=subprocess.PIPE, stderr=errors, text=True) as reader:
            try:
                assert eventually(lambda: log.read_text().count("at offset 16") > 2, WITHIN), log.read_text()
                fill(source, "t", 11, 21)
                assert reader.communicate(timeout=WITHIN)[0] == "16"
            finally:
                reader.kill()


def test_deleting_a_link_aborts_the_copied_transactions():
    with linked_nodes() as (source, target):
        create(source, "t")
        fill(source, "t", 0, 5)
        producer = Producer(source, "open", 600_000).init()
        assert producer.add("t", [0]) == producer.write("t", 0, [b"never"]) == 0
        create_link(target)
        wait_equal(source, target, "t")
        assert not settled(target, [("t", 0)])
        assert agree(target, "mq link delete old") == 0
        send(target, "t", batch([b"own"], now_ms()))
        assert eventually(lambda: visible(target, "t", 0) == [*expected(0, 5).values(), b"own"], WITHIN)


def test_a_partition_that_was_added_after_the_promotion_returns():
    with linked_nodes() as (source, target):
        create(source, "t")
        create_link(target)
        wait_equal(source, target, "t")
        target.mq("link", "promote", "t", "--unfenced", "--yes")
        for node in (source, target):
            node.mq("topic", "alter", "t", "--partitions", "2")
        fill(target, "t", 0, 5, partition=1)
        target.mq("link", "return", "t", "--as-producer")
        assert source.mq("consume", "t", "-e").stdout.encode().split() == list(expected(0, 5).values())


def elect(client, replicas):
    """Makes the first replica the leader of t-0: AlterPartitionReassignments v0, then ElectLeaders v1."""
    client.send(frame(45, 0, struct.pack(">iBBcBiB2i3x", 60_000, 2, 2, b"t", 2, 0, 3, *replicas), flexible=True))
    client.receive()
    client.ask(43, 1, struct.pack(">bihciii", 0, 1, 1, b"t", 1, 0, 60_000))


def two_thousand_elections_at_the_source():
    with Quorum(1, *SMALL, brokers=2) as source, target_cluster(source, *SMALL) as target:
        source.create("t", replicas=2)
        create_link(target)
        wait_equal(source, target, "t")
        with Client(source.any().port, timeout=WITHIN) as client:
            for step in range(21):
                for _ in range(50):
                    elect(client, (2, 3))
                    elect(client, (3, 2))
                fill(source[3], "t", step * 5, step * 5 + 5)
        with Reader(source[3]) as reader:
            newest = reader.position("t", -1)[3]
            assert newest >= 2000
            commit = struct.pack(">hcihihciiqih", 1, b"g", -1, 0, 1, 1, b"t", 1, 0, 102, newest, 0)  # OffsetCommit v6
        source.mq("consume", "t", "-g", "g", "-n", "1")
        for number in (2, 3):
            with Client(source[number].port) as client:
                client.ask(8, 6, commit)
        assert wait_equal(source, target, "t") == (0, 105)
        target.wait_in_sync("t", WITHIN)
        target.wait_equal("t", WITHIN)
        java = [*JAVA, "-cp", f"{kafka_jars()}/*", "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", target.brokers,
                "--topic", "t", "--group", "g", "--max-messages", "1"]
        assert value(102) in subprocess.run(java, capture_output=True, timeout=WITHIN, check=True).stdout
        group = ["kcat", "-b", target.brokers, "-G", "g", "-c", "2", "-f", "%o ", "t"]
        assert subprocess.run(group, capture_output=True, text=True, timeout=WITHIN, check=True).stdout == "103 104 "


def test_a_source_that_loses_its_tail_stops_the_topic_until_a_rewind():
    with Quorum(1, *SMALL, brokers=2) as source, target_node(source, *SMALL) as target:
        source.create("t", partitions=2, replicas=2, min_insync_replicas=1, unclean_leader_election_enable="true")
        for partition in (0, 1):
            fill(leader_of(source, "t", partition), "t", 0, 10, partition)
        source.wait_in_sync("t", WITHIN, replicas=2)
        create_link(target)
        source[3].stop()
        for partition in (0, 1):
            assert send(source[2], "t", batch([b"only-copy-%d" % partition] * 5, now_ms()), partition) == 10
            wait_equal(source, target, "t", partition)
        copied = contents(target, "t")

        target.kill()
        source[2].kill()
        source[3].start(WITHIN)
        fill(source[3], "t", 10, 30)  # past the copy's end; partition 1 stays shorter
        target.start(WITHIN)
        assert "[10, 15)" in wait_topic(target, "t", state="stopped", reason="diverged")["problem"]
        assert contents(target, "t") == copied
        def planned():
            return [(row["first"], row["end"]) for row in target.api.post("/links/old/rewind", {"topics": ["t"], "dry_run": True})["partitions"]]
        assert eventually(lambda: planned() == [(10, 15)] * 2, WITHIN), planned()

        assert agree(target, "mq link rewind t") == 0
        assert wait_equal(source, target, "t") == (0, 30)
        assert wait_equal(source, target, "t", 1) == (0, 10)
        assert set_aside(target).count(b"only-copy") == 10


def test_a_source_from_a_backup_has_diverged_although_its_epochs_agree():
    with linked_nodes() as (source, target):
        create(source, "t")
        fill(source, "t", 0, 10)
        source.stop()
        shutil.copytree(source.data, source.base / "backup")
        source.start(WITHIN)
        send(source, "t", batch([b"only-copy"] * 5, now_ms()))
        create_link(target)
        wait_equal(source, target, "t")

        target.stop()
        source.stop()
        source.data = source.base / "backup"
        source.start(WITHIN)
        fill(source, "t", 10, 30)
        target.start(WITHIN)
        assert "another record at offset 14" in wait_topic(target, "t", state="stopped", reason="diverged")["problem"]
        target.mq("link", "rewind", "t", "--yes")
        assert wait_equal(source, target, "t") == (0, 30)
        assert set_aside(target).count(b"only-copy") == 5


def test_a_recreated_topic_and_another_cluster_change_nothing():
    with linked_nodes() as (source, target):
        for topic in ("remade", "t"):
            create(source, topic)
            fill(source, topic, 0, 10)
        create_link(target)
        for topic in ("remade", "t"):
            wait_equal(source, target, topic)
        copied = contents(target, "t")

        source.mq("topic", "delete", "remade", "--yes")
        create(source, "remade")
        fill(source, "remade", 0, 30)
        wait_topic(target, "remade", state="stopped", reason="topic-recreated")

        source.stop()
        own, source.data = source.data, source.base / "other"
        source.start(WITHIN)
        create(source, "t")
        fill(source, "t", 0, 30)
        wait_topic(target, "t", state="stopped", reason="other-cluster", lag_records=None)
        assert contents(target, "t") == contents(target, "remade") == copied

        source.stop()
        source.data = own
        source.start(WITHIN)
        fill(source, "t", 10, 15)
        target.mq("link", "resume", "t")
        target.mq("topic", "delete", "remade", "--yes")
        assert wait_equal(source, target, "t") == (0, 15)
        assert wait_equal(source, target, "remade") == (0, 30)


def test_a_damaged_batch_missing_offsets_and_a_deleted_topic_are_named():
    with linked_nodes() as (source, target):
        for topic in ("gone", "t"):
            create(source, topic, internal_segment_bytes=4096)
            fill(source, topic, 0, 100)
        create(source, "holes", internal_segment_bytes=1024, cleanup_policy="compact", min_cleanable_dirty_ratio=0.01)
        for key in (b"first", b"a", b"a", b"a", b"a"):
            send(source, "holes", keyed([(key, b"x" * 600)], now_ms()))
        assert eventually(lambda: len(contents(source, "holes")[2]) < 2400, WITHIN)
        source.mq("topic", "alter", "holes", "-c", "cleanup.policy=delete")
        source.stop()
        segment = min((source.data / "t-0").glob("*.log"))
        segment.write_bytes(segment.read_bytes().replace(value(12), value(99)))
        source.start(WITHIN)
        create_link(target)
        wait_equal(source, target, "gone")
        source.mq("topic", "delete", "gone", "--yes")
        assert "offset 10" in wait_topic(target, "t", state="stopped", reason="corrupt-batch")["problem"]
        wait_topic(target, "gone", state="stopped", reason="topic-deleted")
        assert (contents(target, "t")[:2], contents(target, "gone")[:2]) == ((0, 10), (0, 100))
        assert "[1, 3)" in wait_topic(target, "holes", state="stopped", reason="missing-offsets")["problem"]
        target.mq("link", "resume", "holes")
        assert wait_equal(source, target, "holes") == (0, 5)


def test_the_copy_starts_where_the_source_does_and_stops_only_for_a_group():
    with linked_nodes() as (source, target):
        create(source, "t", 2)
        for partition, start in enumerate((200, 103)):
            fill(source, "t", 0, 200, partition)
            assert trim(source, "t", start, partition) == 0
        create_link(target)
        assert wait_equal(source, target, "t") == (200, 200)
        assert wait_equal(source, target, "t", 1) == (103, 200)

        def overtake(end):
            target.kill()
            fill(source, "t", end, end + 50)
            assert trim(source, "t", end + 30) == 0
            target.start(WITHIN)
        source.mq("group", "seek", "at-source", "t=end")
        assert eventually(lambda: committed_offset(target, "at-source", "t") == 200, WITHIN)
        overtake(200)
        assert wait_equal(source, target, "t") == (230, 250) and "[200, 230)" in target.log_path.read_text()

        target.mq("group", "seek", "here", "t=end")
        overtake(250)
        problem = wait_topic(target, "t", state="stopped", reason="gap")["problem"]
        assert "[250, 280)" in problem and "'here'" in problem, problem
        target.mq("link", "copy-anew", "t", "--yes")
        assert wait_equal(source, target, "t") == (280, 300) and not set_aside(target)


def test_a_compacted_topic_that_may_have_missed_tombstones_is_copied_anew():
    with linked_nodes() as (source, target):
        create(source, "t", internal_segment_bytes=1024, delete_retention_ms=200, min_cleanable_dirty_ratio=0.01)
        send(source, "t", keyed([(b"deleted", b"old"), (b"kept", b"value")], now_ms()))
        producer = Producer(source, "aborts", 600_000).init()
        assert producer.add("t", [0]) == producer.write("t", 0, [b"aborted"]) == 0
        source.mq("topic", "alter", "t", "-c", "cleanup.policy=compact")
        create_link(target)
        wait_equal(source, target, "t")

        target.mq("link", "pause", "t")
        assert producer.end(False) == 0
        send(source, "t", keyed([(b"deleted", None)], now_ms()))
        def is_compacted():
            send(source, "t", keyed([(b"filler", b"x" * 600)], now_ms()))
            return b"deleted" not in contents(source, "t")[2]
        assert eventually(is_compacted, WITHIN, 0.2)

        target.mq("link", "resume", "t")
        wait_topic(target, "t", state="following", lag_records=0)
        _, end, held = contents(target, "t")
        assert end == contents(source, "t")[1] and settled(target, [("t", 0)])
        assert b"kept" in held and b"deleted" not in held and b"aborted" not in held


def test_a_copy_that_loses_compact_stops_and_a_paused_one_does_not_compact():
    with linked_nodes() as (source, target):
        def set_policy(policy):
            source.mq("topic", "alter", "t", "-c", f"cleanup.policy={policy}", "--yes")
            assert eventually(lambda: policy in target.mq("config", "get", "-t", "t", "cleanup.policy").stdout, WITHIN)

        source.mq("config", "set", "--broker", "1", "log.cleanup.paused=true")
        create(source, "t", partitions=2, min_cleanable_dirty_ratio=0.01)
        create_link(target)
        wait_topic(target, "t", state="following")
        target.mq("topic", "alter", "t", "-c", "internal.segment.bytes=1024")
        for _ in range(10):
            send(source, "t", keyed([(b"same", b"x" * 600)], now_ms()))
        wait_equal(source, target, "t")
        target.mq("link", "pause", "t")
        set_policy("compact")
        assert not eventually(lambda: "compacted" in target.log_path.read_text(), 2)
        target.mq("link", "resume", "t")
        assert eventually(lambda: "t-0: compacted" in target.log_path.read_text(), WITHIN)
        set_policy("delete")
        wait_topic(target, "t", state="stopped", reason="policy-changed")
        assert b"same" in contents(target, "t")[2] and target.mq("link", "promote", "t", "--unfenced", check=False).returncode != 0
        target.mq("link", "copy-anew", "t", "--yes")
        wait_equal(source, target, "t")
        wait_topic(target, "t", state="following", lag_records=0)


def test_the_first_copy_of_a_busy_compacted_topic_outlasts_a_tiny_delete_retention():
    with linked_nodes() as (source, target):
        create(source, "t", internal_segment_bytes=4096, delete_retention_ms=100, min_cleanable_dirty_ratio=0.01, cleanup_policy="compact")
        for number in range(100):
            send(source, "t", keyed([(b"%d" % number, b"x" * 1000)], now_ms()))
        create_link(target, rate=20_000)
        assert eventually(lambda: linked_topic(target, "t").get("lag_records"), WITHIN, 0.1)
        for number in range(100, 160):  # the source compacts the last ones before the copy reaches them
            send(source, "t", keyed([(b"%d" % min(number, 130), b"x" * 1000)], now_ms()))
        wait_copied(source, target, "t")
        assert "link-copies-anew" not in target.log_path.read_text()


def test_a_tiered_copy_follows_the_start_is_copied_anew_and_can_be_restored():
    with DirectoryStore() as store, linked_nodes(*store.arguments) as (source, target):
        create(source, "t", internal_segment_bytes=4096)
        create_link(target)
        wait_equal(source, target, "t")
        target.mq("topic", "alter", "t", "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1", "-c", "internal.segment.bytes=4096")
        fill(source, "t", 0, 200)
        wait_equal(source, target, "t")
        wait_tiered(target, "t")
        assert trim(source, "t", 42) == 0
        assert wait_equal(source, target, "t") == (42, 200)

        target.mq("link", "pause", "t")
        fill(source, "t", 200, 400)
        assert trim(source, "t", 250) == 0
        target.mq("link", "resume", "t")
        assert wait_equal(source, target, "t") == (250, 400)
        end = wait_tiered(target, "t")[0]["tieredEnd"]

        target.stop()
        with Node(*store.arguments) as restored:
            restored.mq("tier", "restore", "t", "--yes")
            assert send(restored, "t", batch([b"own"], now_ms())) == end
            with Reader(restored) as reader:
                assert reader.values("t", 250, end) == expected(250, end)
