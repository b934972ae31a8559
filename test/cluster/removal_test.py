"""Only a leader removes records, and only while the settings still say so. `mq_sim --removals` has the rarer histories."""
import time

from support.compacted import QUICK, put
from support.link_copies import SMALL, contents, now_ms, wait_equal
from support.link_cutover import rows
from support.links import WITHIN, create_link, target_node, wait_topic
from support.node import Node
from support.quorum import Quorum
from support.records import Client, keyed
from support.tiered import create, send, settings
from support.traffic import place
from support.transactional import Producer, committed_offset
from support.wire import eventually

TABLE = dict(internal_segment_bytes=2000, compression_type="producer", min_cleanable_dirty_ratio=0)
MIB = 1 << 20


def write(node, count, key=b"key", size=300):
    with Client(node.port, WITHIN) as client:
        for _ in range(count):
            assert eventually(lambda: put(client, "t", [(key, bytes(size))])[0] == 0, WITHIN)


def configure(node, *values):
    node.mq("config", "set", "-t", "t", *values, "--yes")


def count(node):
    return len(node.mq("consume", "t", "-e", "-f", "%o\\n").stdout.split())


def stored_bytes(node):
    while True:
        try:
            return sum(path.stat().st_size for path in (node.data / "t-0").glob("*.log"))
        except FileNotFoundError:
            pass


def test_a_tool_that_keeps_applying_the_same_settings_starves_no_compaction():
    with Node(*QUICK, *settings(log_cleaner_io_max_bytes_per_second=20_000)) as node:
        create(node, "t", **TABLE)
        write(node, 100)
        assert eventually(lambda: configure(node, "cleanup.policy=compact", f"max.message.bytes={now_ms() % MIB + MIB}") or count(node) < 10, WITHIN)


def test_a_follower_with_a_larger_segment_size_keeps_no_more_than_its_leader():
    def prepare(number, node):
        node.arguments += settings(log_segment_bytes=(4 + number) * MIB // 4, log_retention_check_interval_ms=100, log_segment_delete_delay_ms=0)

    with Quorum(3, *QUICK, *settings(log_restore_window_ms=0), prepare=prepare) as cluster:
        place(cluster[1], "t", [1, 2, 3], compression_type="producer", min_cleanable_dirty_ratio=0)
        for setting, kept in (f"retention.bytes={3 * MIB}", 5 * MIB), ("cleanup.policy=compact", 2 * MIB):
            write(cluster[1], 100, size=100_000)
            configure(cluster[1], setting)
            assert eventually(lambda kept=kept: stored_bytes(cluster[1]) < kept, WITHIN)
            for number in 2, 3:
                assert eventually(lambda n=number: stored_bytes(cluster[n]) == stored_bytes(cluster[1]), WITHIN)
            print(setting, [stored_bytes(node) for node in cluster.nodes.values()])
        configure(cluster[1], "cleanup.policy=delete", "retention.ms=1")
        assert eventually(lambda: not any(map(stored_bytes, cluster.nodes.values())), WITHIN)


def test_a_follower_ignores_its_own_default_for_retention():
    def prepare(number, node):
        node.arguments += settings(log_retention_check_interval_ms=50, log_retention_ms=1 if number == 2 else -1)

    with Quorum(3, prepare=prepare) as cluster:
        place(cluster[1], "t", [1, 2, 3], **TABLE)
        place(cluster[1], "witness", [2], **TABLE)
        write(cluster[1], 20)
        send(cluster[2], "witness", keyed([(b"key", b"value")], now_ms()))
        with Client(cluster[2].port, WITHIN) as client:
            assert eventually(lambda: client.offset("witness", 0, -2) == (0, 1), WITHIN)
        assert stored_bytes(cluster[2]) == stored_bytes(cluster[1]) > 6000


def test_a_long_kept_tombstone_does_not_hold_back_the_later_ones_of_a_follower():
    with Quorum(3, *QUICK) as cluster:
        leader = cluster[1]
        place(leader, "t", [1, 2, 3], **TABLE, cleanup_policy="compact")
        send(leader, "t", keyed([(b"long", None)], now_ms()))
        assert eventually(lambda: write(leader, 6) or "t-0: compacted" in leader.log_path.read_text(), WITHIN, 0.2)
        configure(leader, "delete.retention.ms=0")
        send(leader, "t", keyed([(b"short", None)], now_ms()))
        cluster.wait_in_sync("t", WITHIN)

        def has(node, key):
            return key in node.mq("log", "dump", "-r", node.data / "t-0", check=False).stdout
        assert eventually(lambda: write(leader, 6) or not any(has(node, "short") for node in cluster.nodes.values()), WITHIN, 0.2)
        assert eventually(lambda: all(has(node, "long") for node in cluster.nodes.values()), WITHIN)


def test_an_emptied_partition_knows_the_end_of_its_epochs():
    with Node() as node, Client(node.port, WITHIN) as client:
        create(node, "t")
        write(node, 3)
        assert client.delete_records("t", 0, 3)[0] == 0
        node.kill()
        with Client(node.start().port, WITHIN) as client:
            def end():
                asked = [dict(topic="t", partitions=[dict(partition=0, leaderEpoch=0)])]
                return client.call("OffsetForLeaderEpoch", 2, topics=asked).topics[0].partitions[0].endOffset
            assert eventually(lambda: end() == 3, WITHIN), end()


def test_a_late_marker_keeps_the_offsets_of_a_topic_that_was_created_again():
    with Node(*SMALL) as node, Client(node.port, WITHIN) as client:
        create(node, "t", 2)
        producer = Producer(node, "writer").init()
        client.call("FindCoordinator", 1, key="group")
        assert producer.commit("group", "t", 5) == 0
        assert client.delete_topic("t") == 0
        create(node, "t", 2)
        offsets = [dict(name="t", partitions=[dict(partitionIndex=1, committedOffset=7)])]
        assert client.call("OffsetCommit", 2, groupId="group", topics=offsets).topics[0].partitions[0].errorCode == 0
        assert producer.end(True) == 0
        producer.init()
        [topic] = client.call("OffsetFetch", 1, groupId="group", topics=[dict(name="t", partitionIndexes=[1])]).topics
        assert topic.partitions[0].committedOffset == 7 and committed_offset(node, "group", "t") == -1


def test_a_link_can_copy_again_what_it_has_compacted_by_a_policy_that_the_source_took_back():
    with Node(*SMALL, *settings(log_cleaner_threads=0)) as source, target_node(source, *SMALL, *QUICK) as target:
        create(source, "t", **TABLE, cleanup_policy="compact")
        create_link(target)
        wait_topic(target, "t", state="following")
        configure(target, "internal.segment.bytes=2000")
        assert eventually(lambda: write(source, 6) or 0 < count(target) < count(source) - 12, WITHIN)
        configure(source, "cleanup.policy=delete")
        wait_topic(target, "t", state="stopped", reason="policy-changed")
        target.mq("link", "copy-anew", "t", "--yes")
        wait_equal(source, target, "t")
        target.mq("link", "promote", "t", "--unfenced")
        assert count(target) == count(source)


def test_a_promotion_takes_the_last_settings_of_the_source():
    with Node(*SMALL) as source, target_node(source, *SMALL, *settings(link_sync_interval_ms=3_600_000)) as target:
        create(source, "t", retention_ms=3_600_000)
        write(source, 3)
        create_link(target)
        wait_equal(source, target, "t")
        configure(source, "retention.ms=-1")
        assert [row["state"] for row in rows(target, "link", "promote", "t", "--unfenced")] == ["promoted"]
        assert "-1" in target.mq("config", "get", "-t", "t", "retention.ms").stdout.split()


def test_a_link_does_not_trust_a_raised_retention_of_older_tombstones():
    with Node(*SMALL, *QUICK) as source, target_node(source, *SMALL) as target:
        create(source, "t", **TABLE, cleanup_policy="compact", delete_retention_ms=1000)
        send(source, "t", keyed([(b"erased", b"old")], now_ms()))
        create_link(target)
        wait_equal(source, target, "t")
        target.mq("link", "pause", "t")
        send(source, "t", keyed([(b"erased", None)], now_ms()))
        assert eventually(lambda: write(source, 6) or b"erased" not in contents(source, "t")[2], WITHIN, 0.2)
        configure(source, "delete.retention.ms=86400000")
        assert eventually(lambda: "86400000" in target.mq("config", "get", "-t", "t", "delete.retention.ms").stdout, WITHIN)
        target.mq("link", "resume", "t")
        wait_equal(source, target, "t")


def test_a_paused_cleanup_keeps_the_start_of_a_copy():
    with Node(*SMALL) as source, target_node(source, *SMALL) as target:
        create(source, "t")
        write(source, 3)
        create_link(target)
        wait_equal(source, target, "t")
        target.mq("config", "set", "--all-brokers", "log.cleanup.paused=true")
        source.mq("topic", "trim", "t:0", "--before", "2", "--yes")
        write(source, 1)
        assert eventually(lambda: contents(target, "t")[1] == 4, WITHIN)
        time.sleep(2)
        assert count(target) == 4
        target.mq("config", "unset", "--all-brokers", "log.cleanup.paused", "--yes")
        assert wait_equal(source, target, "t") == (2, 4)


def test_a_replaced_replica_is_set_aside_while_its_partition_has_no_leader():
    with Quorum(1, brokers=2) as cluster:
        first, second = cluster[2], cluster[3]
        place(first, "t", [2, 3])
        first.mq("produce", "t", input="a\n")
        assert second.stop() == 0
        first.mq("reassign", "move", "t:0", "--to", "2", "--wait", "30")
        assert first.stop() == 0
        second.start()
        assert eventually(lambda: any(second.data.glob("quarantine/t-0/*.log")), WITHIN)
