"""Compacted logs after years of updates: offsets and gaps beyond 2^31 and 2^32, and timestamps years apart."""
import json
import struct

from support.link_copies import SMALL, now_ms, wait_equal
from support.links import create_link, target_node
from support.log_dirs import alter_log_dir, describe_log_dirs
from support.node import Node
from support.quorum import Quorum
from support.records import Client, keyed, string
from support.tier_restores import restore
from support.tier_topics import WITHIN, Store, configure, read
from support.tiered import rows, send, settings, wait_tiered
from support.traffic import place
from support.wire import eventually

BASES = [2**31 + 5, 2**32 + 100, 2**33 + 200, 2**33 + 300, 2**34]  # of the batches; the log starts at 0
END = BASES[-1] + 2
TIMES = [now_ms() - years * 365 * 86_400_000 for years in (20, 12, 5, 1, 0)]
RECORDS = [(base + delta, b"key%d.%d" % (index, delta), b"value") for index, base in enumerate(BASES) for delta in range(2)]
CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR = 2, 56
OFFSETS = "__consumer_offsets"
ARGUMENTS = SMALL + settings(min_insync_replicas=1, broker_session_timeout_ms=3000)


def age(folder):
    """Moves the batches of a stopped node's log to BASES, each into its own segment. The first segment stays, empty."""
    data = b"".join(path.read_bytes() for path in sorted(folder.glob("*.log")))
    for path in folder.glob("0*"):
        path.unlink()
    (folder / f"{0:020}.log").touch()
    for base in BASES:
        size = 12 + struct.unpack_from(">i", data, 8)[0]
        (folder / f"{base:020}.log").write_bytes(struct.pack(">q", base) + data[8:size])
        data = data[size:]
    assert not data
    (folder / "compacted").write_text(f"{BASES[-1]}\n")


def create_old_topic(node):
    place(node, "t", [1], cleanup_policy="compact", compression_type="producer", file_delete_delay_ms=0)
    for index, time in enumerate(TIMES):
        send(node, "t", keyed([record[1:] for record in RECORDS[2 * index:2 * index + 2]], time))
    assert node.stop() == 0
    age(next(node.base.glob("*/t-0")))
    assert_serves(node.start())


def assert_serves(node, records=RECORDS):
    with Client(node.port, timeout=WITHIN) as client:
        assert eventually(lambda: client.offset("t", 0, -1) == (0, records[-1][0] + 1), WITHIN), node.log()
        assert [client.offset("t", 0, time) for time in TIMES] == [(0, base) for base in BASES]
    assert read(node) == records


def append(node, key=b"other"):
    """Returns the record."""
    assert send(node, "t", keyed([(key, b"newer")], now_ms())) == END
    return END, key, b"newer"


def commit(node, group, offset):
    body = string(group) + struct.pack(">ihqi", -1, 0, -1, 1) + string("t") + struct.pack(">iiqh", 1, 0, offset, 0)
    with Client(node.port, timeout=WITHIN) as client:
        client.ask(10, 0, string(group))  # FindCoordinator creates the topic
        assert eventually(lambda: client.ask(8, 2, body)[-2:] == bytes(2), WITHIN), node.log()


def verify_files(node, disk=None):
    assert node.stop() == 0
    node.mq("log", "verify", str(disk or node.data))


def copy_kill_and_lead(cluster, topic):
    """Node 2 copies the topic from node 1."""
    plan = {"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": [1, 2]}]}
    cluster.add(2)
    cluster.mq("reassign", "apply", input=json.dumps(plan))
    cluster.wait_in_sync(topic, replicas=2)
    cluster[2].kill()
    cluster[2].start()
    assert eventually(lambda: cluster.mq("leader", "transfer", topic, "--to", "2", check=False).returncode == 0, WITHIN, 0.2), cluster.logs()
    cluster.wait_equal(topic)


def test_a_new_replica_copies_an_old_log_and_leads():
    with Quorum(1, *ARGUMENTS) as cluster:
        create_old_topic(cluster[1])
        copy_kill_and_lead(cluster, "t")
        assert_serves(cluster[2], [*RECORDS, append(cluster[2])])
        verify_files(cluster[2])
        verify_files(cluster[1])


def test_a_new_replica_of_an_old_offsets_topic_coordinates_its_groups():
    with Quorum(1, *ARGUMENTS) as cluster:
        create_old_topic(cluster[1])
        for base in BASES:
            commit(cluster[1], f"g{base}", base)
        assert cluster[1].stop() == 0
        age(cluster[1].data / f"{OFFSETS}-0")
        cluster[1].start()
        copy_kill_and_lead(cluster, OFFSETS)
        commit(cluster[2], "g0", 0)
        for base in 0, *BASES:
            assert [(row["committed"], row["lag"]) for row in rows(cluster, "group", "lag", f"g{base}")] == [(base, END - base)]
        verify_files(cluster[2])


def test_a_coordinator_does_not_take_a_damaged_base_offset_for_a_gap():
    with Node(*ARGUMENTS, *settings(log_cleaner_enable="false")) as node:
        place(node, "t", [1])
        for offset in range(100):  # a start reads only what follows the last index entry
            commit(node, "g", offset)
        assert node.stop() == 0
        segment, = (node.data / f"{OFFSETS}-0").glob("*.log")
        data = bytearray(segment.read_bytes())
        second = 12 + struct.unpack_from(">i", data, 8)[0]
        data[second + 5] ^= 1
        segment.write_bytes(data)
        node.start()
        assert eventually(lambda: "wrong base offset" in node.log() or "cannot read at offset" in node.log(), WITHIN), node.log()


def test_a_follower_does_not_take_a_damaged_last_base_offset_for_a_gap():
    with Quorum(3, *ARGUMENTS) as cluster:
        place(cluster[1], "t", [1, 2, 3], internal_segment_bytes=2000, compression_type="producer")
        cluster.wait_in_sync("t")
        cluster[3].stop()
        for _ in range(8):
            send(cluster[1], "t", keyed([(b"key", bytes(500))], now_ms()))
        with min((cluster[1].data / "t-0").glob("*.log")).open("r+b") as segment:
            segment.seek(len(segment.read()) // 3 * 2 + 3)  # the third batch, and bit 32 of its base offset
            segment.write(b"\1")
        cluster[3].start()
        cluster.wait_in_sync("t")
        assert max(int(path.stem) for path in (cluster[3].data / "t-0").glob("*.log")) < 8
        assert cluster.mq("consume", "t", "-e", "-f", "%o ").stdout.split() == list("01234567")


def test_a_raised_base_offset_in_a_compacted_log_is_not_served():
    with Node(*ARGUMENTS, *settings(log_scrub_bytes_per_second=0)) as node:
        place(node, "t", [1], cleanup_policy="compact", compression_type="producer")
        for _ in range(8):
            send(node, "t", keyed([(b"key", bytes(5000))], now_ms()))
        assert node.stop() == 0
        (node.data / "t-0/compacted").write_text("8\n")
        send(node.start(), "t", keyed([(b"key", bytes(5000))], now_ms()))
        with min((node.data / "t-0").glob("*.log")).open("r+b") as segment:
            segment.seek(2 * (12 + struct.unpack(">qi", segment.read(12))[1]))
            segment.write(struct.pack(">q", 6))
        with Client(node.port) as client:
            assert client.fetch("t", 0, 2, bytes_max=1)[0] == KAFKA_STORAGE_ERROR  # until the scrubber has located it
            assert eventually(lambda: client.fetch("t", 0, 2, bytes_max=1)[0] == CORRUPT_MESSAGE, WITHIN)


def test_an_old_log_moves_between_disks():
    with Node(*ARGUMENTS, start=False) as node:
        disks = [str(node.base / name) for name in "ab"]
        node.arguments += settings(log_dirs=",".join(disks))
        create_old_topic(node.start())
        source, target = sorted(disks, key=lambda disk: "t-0" not in describe_log_dirs(node)[disk])
        assert alter_log_dir(node, target, "t") == 0
        assert eventually(lambda: "t-0" not in describe_log_dirs(node)[source], WITHIN), node.log()
        records = [*RECORDS, append(node)]
        node.kill()
        assert_serves(node.start(), records)
        node.mq("topic", "verify", "t")
        verify_files(node, target)


def test_an_old_log_is_tiered_compacted_in_the_store_and_recalled():
    with Store() as store, Node(*store.arguments) as node:
        create_old_topic(node)
        configure(node, "remote.storage.enable=true", "local.retention.bytes=1", "segment.ms=200", "min.cleanable.dirty.ratio=0")
        wait_tiered(node, "t")
        assert_serves(node)
        records = [RECORDS[0], *RECORDS[2:], append(node, RECORDS[1][1])]
        assert eventually(lambda: store.records() == records, WITHIN), (store.records(), node.log())
        assert_serves(node, records)
        node.mq("tier", "verify", "t")
        node.mq("tier", "recall", "t")
        node.kill()
        assert_serves(node.start(), records)
        verify_files(node)


def test_an_old_log_is_restored_from_the_store():
    with Store() as store:
        with Node(*store.arguments) as lost:
            create_old_topic(lost)
            configure(lost, "remote.storage.enable=true", "local.retention.bytes=1", "segment.ms=200")
            assert eventually(lambda: wait_tiered(lost, "t")[0]["tieredEnd"] == END, WITHIN)
        with Node(*store.arguments) as node:
            restore(node, "t")
            assert_serves(node)
            assert_serves(node, [*RECORDS, append(node)])
            verify_files(node)


def test_an_old_log_crosses_a_link():
    with Node(*ARGUMENTS) as source, target_node(source, *ARGUMENTS) as target:
        create_old_topic(source)
        create_link(target)
        assert wait_equal(source, target, "t") == (0, END)
        target.kill()
        records = [*RECORDS, append(source)]
        assert_serves(target.start(), records)
        verify_files(target)


def test_consumers_and_a_share_group_read_an_old_log():
    def consume(*flags):
        return [row["offset"] for row in rows(node, "consume", "t", *flags)]

    with Node(*ARGUMENTS, *settings(group_share_assignment_interval_ms=0)) as node:
        create_old_topic(node)
        offsets = [offset for offset, _, _ in RECORDS]
        assert consume("-e") == offsets
        node.mq("config", "set", "--group", "workers", "share.auto.offset.reset=earliest")
        assert consume("--share", "workers", "-c", "3") == offsets[:3]
        node.kill()
        node.start()
        assert consume("--share", "workers", "-e") == offsets[3:]
