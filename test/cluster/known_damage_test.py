"""Each reader meets a wrong checksum, with the scrubber off. mq remembers the damage, repairs it if it can, and shows it if not."""
import contextlib
import itertools
import shutil
import time

from support.api import with_api
from support.compacted import put
from support.damage import BAD, GOOD, damage, fetched, holding
from support.disks import disk_node
from support.health import assert_reported, by_name, health, with_http
from support.node import Node
from support.quorum import Quorum
from support.records import Client, batch, keyed
from support.share_groups import Worker
from support.tiered import DirectoryStore, create, send, settings
from support.traffic import place
from support.transactional import Producer, committed_offset
from support.wire import eventually

WITHIN = 60
SETTINGS = settings(shards=1, log_scrub_bytes_per_second=0, log_cleaner_backoff_ms=100, offsets_topic_num_partitions=1,
                    transaction_state_log_num_partitions=1)
SMALL = dict(internal_segment_bytes=2000, compression_type="producer", min_cleanable_dirty_ratio=0, retention_ms=-1)
AT = 1_700_000_000_000


def fill(node, topic, first=0, end=20):
    """Offset 2 has GOOD. Five records fill a segment."""
    for offset in range(first, end):
        send(node, topic, keyed([(b"%d" % offset, (GOOD if offset == 2 else b"%d" % offset).ljust(300, b"."))], AT + offset))


def has_found(node, topic):
    return any("batch-damaged" in line and f"/{topic}-0/" in line for line in node.log_path.read_text().splitlines())


def damaged_partitions(node):
    return by_name(health(node)["conditions"]).get("records-damaged", [])


def fetch_once(node, topic):
    assert BAD not in fetched(node, topic, 2)


def search_by_time(node, topic):
    with Client(node.port, WITHIN) as client:
        client.offset(topic, 0, AT + 2)


def share(node, _):
    with Worker(node) as worker:
        for _ in range(5):
            worker.fetch()


def load_offsets(node, _):
    node.stop()
    node.start()
    committed_offset(node, "group2", "fetch")


def scrub(node, _):
    node.mq("config", "set", "--all-brokers", "log.scrub.bytes.per.second=10000000")


# The topic, and what makes a reader meet its damage. The scrubber comes last, since it would find the damage of the others.
READERS = {
    "fetch": fetch_once,
    "time": search_by_time,
    "search": lambda node, topic: node.api.request("GET", f"/topics/{topic}/search", grep="amount"),
    "compaction": lambda node, topic: node.mq("config", "set", "-t", topic, "cleanup.policy=compact", "--yes"),
    "upload": lambda node, topic: node.mq("config", "set", "-t", topic, "remote.storage.enable=true"),
    "jobs": share,
    "__consumer_offsets": load_offsets,
    "scrubber": scrub,
}


def prepare(node, topic, replicas):
    if topic != "__consumer_offsets":
        place(node, topic, replicas, **SMALL)
        return fill(node, topic)
    with Client(node.port, WITHIN) as client:
        def commits(group, text):
            topics = [dict(name="fetch", partitions=[dict(partitionIndex=0, committedOffset=1, committedMetadata=text.ljust(300))])]
            return client.call("OffsetCommit", 2, groupId=group, topics=topics).topics[0].partitions[0].errorCode == 0
        for number in range(20):
            assert eventually(lambda number=number: commits(f"group{number}", GOOD.decode() if number == 2 else ""), WITHIN)


def lead(node, topic):
    with Client(node.port, WITHIN) as client:
        assert eventually(lambda: client.call("ElectLeaders", 2, topicPartitions=None) and client.offset(topic, 0, -1)[0] == 0, WITHIN)


@contextlib.contextmanager
def cluster_with_records(count):
    with DirectoryStore() as store, Quorum(count, *store.arguments, *SETTINGS, prepare=with_api) as cluster:
        replicas = sorted(cluster.nodes)
        place(cluster[1], "__consumer_offsets", replicas, **SMALL, cleanup_policy="compact", min_compaction_lag_ms=1 << 40)
        for topic in READERS:
            prepare(cluster[1], topic, replicas)
            cluster.wait_in_sync(topic, WITHIN, count)
        yield cluster


def test_verify_names_the_damaged_batch_and_a_consumer_gets_those_before_it():
    with Node(*SETTINGS) as node:
        for topic in "verified", "consumed":
            create(node, topic, **SMALL)
            fill(node, topic)
            damage(node.data / f"{topic}-0")
        found = node.mq("topic", "verify", "verified", check=False)
        assert found.returncode == 10 and "at offset 2:" in found.stdout, found
        read = node.mq("consume", "consumed", "-e", "-f", "%o ", check=False)
        assert (read.returncode, read.stdout) == (1, "0 1 ") and "CORRUPT_MESSAGE" in read.stderr, read


def test_with_one_replica_the_damage_is_shown_and_not_served_after_a_restart():
    with cluster_with_records(1) as cluster:
        node = cluster[1]
        for topic, read in READERS.items():
            damage(node.data / f"{topic}-0")
            read(node, topic)
            assert eventually(lambda topic=topic: has_found(node, topic), WITHIN), (topic, node.log())
        node.mq("config", "unset", "--all-brokers", "log.scrub.bytes.per.second")
        for end in node.kill, node.stop:
            assert eventually(lambda: all("damaged " in (node.data / f"{topic}-0/checksums").read_text() for topic in READERS), WITHIN)
            end()
            node.start()
            for topic in READERS:
                assert BAD not in fetched(node, topic), topic
            items = assert_reported(node, "records-damaged", "mq_partitions_damaged")
            assert any("[2, 3)" in str(item) for item in items), items
        assert b"3...." in fetched(node, "fetch", 3)

        node.mq("topic", "delete", *(set(READERS) - {"fetch", "__consumer_offsets"}), "--yes")
        for start, code in ("2", 10), ("3", 0):
            node.mq("topic", "trim", "fetch:0", "--before", start, "--yes")
            assert node.mq("log", "verify", str(node.data / "fetch-0"), check=False).returncode == code
        assert eventually(lambda: len(damaged_partitions(node)) == 1, WITHIN), damaged_partitions(node)


def test_with_three_replicas_the_damage_is_repaired():
    with cluster_with_records(3) as cluster:
        node = cluster[1]
        for topic, read in READERS.items():
            cluster.wait_in_sync(topic, WITHIN)
            lead(node, topic)
            damage(node.data / f"{topic}-0")
            read(node, topic)
            cluster.wait_in_sync(topic, WITHIN)
            lead(node, topic)
            assert eventually(lambda topic=topic: has_found(node, topic) and not holding(node.data / f"{topic}-0", BAD), WITHIN), (topic, node.log())
        node.stop()
        node.start().mq("cluster", "health", "--wait", str(WITHIN))
        for topic in READERS:
            lead(node, topic)
            assert eventually(lambda topic=topic: GOOD in fetched(node, topic), WITHIN), topic


def test_a_move_to_another_disk_reports_damage():
    with disk_node(2, *SETTINGS) as node:
        create(node, "t", **SMALL)
        fill(node, "t")
        source = node.disks.holding("t-0")
        damage(source.files / "t-0")
        node.mq("disk", "drain", "1", source.path, "--wait", f"{WITHIN}s")
        assert eventually(lambda: damaged_partitions(node), WITHIN), node.log()
        node.stop()
        assert BAD not in fetched(node.start(), "t")


@contextlib.contextmanager
def node_with_known_damage():
    with with_http(1, Node(*SETTINGS, start=False)) as node:
        create(node.start(), "t", **SMALL)
        fill(node, "t")
        assert node.stop() == 0
        shutil.copytree(node.data / "t-0", node.base / "backup")
        damage(node.data / "t-0")
        search_by_time(node.start(), "t")
        assert_reported(node, "records-damaged", "mq_partitions_damaged")
        yield node


def keys(node):
    return [int(key) for key in node.mq("consume", "t", "-e", "-f", "%k\\n").stdout.split()]


def test_an_accepted_loss_keeps_the_other_records():
    with node_with_known_damage() as node:
        refused = node.mq("log", "verify", "--accept-loss", node.data / "t-0", check=False)
        assert refused.returncode == 1 and holding(node.data / "t-0", BAD), refused
        assert node.stop() == 0
        found = node.mq("log", "verify", node.data, check=False)
        assert found.returncode == 10 and "[2, 3)" in found.stdout + found.stderr, found
        assert "gave up the offsets [2, 3)" in node.mq("log", "verify", "--accept-loss", node.data / "t-0").stderr
        assert any(BAD in path.read_bytes() for path in (node.data / "t-0").glob("*.cut"))
        assert keys(node.start()) == [0, 1, *range(3, 20)]
        scrub(node, "t")
        fill(node, "t", 20, 21)
        node.mq("cluster", "health", "--wait", str(WITHIN))


def overwrite(path, at, data):
    with path.open("r+b") as file:
        file.seek(at)
        file.write(data)


def test_an_accepted_loss_of_a_marker_keeps_the_outcomes_of_all_transactions():
    for outcomes in itertools.product((True, False), repeat=2):
        for lost in 0, 1:
            with Node(*SETTINGS) as node:
                create(node, "t", **SMALL)
                producer = Producer(node, "writer").init()
                for number, commits in enumerate(outcomes):
                    assert producer.add("t", [0]) == producer.write("t", 0, [b"%d" % number]) == producer.end(commits) == 0
                producer.init()
                send(node, "t", batch([b"plain"], AT))
                assert node.stop() == 0
                [segment] = (node.data / "t-0").glob("*.log")
                overwrite(segment, segment.stat().st_size - len(batch([b"plain"], AT)) - 1 - (0 if lost else 78 + 69), b"\xff")
                offset = 2 * lost + 1
                assert f"[{offset}, {offset + 1})" in node.mq("log", "verify", "--accept-loss", segment.parent).stderr
                segment.with_suffix(".txnindex").unlink(missing_ok=True)  # as in a copy, only the batches tell
                for snapshot in segment.parent.glob("*.snapshot"):
                    snapshot.unlink()
                committed = [str(number) for number, commits in enumerate(outcomes) if commits]
                assert node.start().mq("consume", "t", "-e").stdout.split() == [*committed, "plain"], (outcomes, lost)


def test_a_loss_is_not_accepted_without_a_known_end_or_for_a_whole_directory():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        fill(node, "t", 0, 3)
        assert node.stop() == 0
        damage(node.data / "t-0")
        (node.data / "t-0/checksums").unlink()
        for path, code, saying in (node.data, 2, "one partition"), (node.data / "t-0", 1, "from offset 2 on"):
            refused = node.mq("log", "verify", "--accept-loss", path, check=False)
            assert refused.returncode == code and saying in refused.stderr and holding(node.data / "t-0", BAD), refused


def test_an_accepted_loss_of_a_sector_ends_at_the_next_index_entry():
    with Node(*SETTINGS) as node:
        create(node, "t", compression_type="producer", retention_ms=-1)
        fill(node, "t", 0, 100)
        assert node.stop() == 0
        [segment] = (node.data / "t-0").glob("*.log")
        overwrite(segment, 512, bytes(512))
        node.mq("log", "verify", "--accept-loss", segment.parent)
        kept = keys(node.start())
        assert kept[0] == 0 and kept[1:] == list(range(kept[1], 100)) and kept[1] < 15, kept


def test_damage_in_the_active_segment_stays_narrow_and_ends_with_a_trim():
    with Node(*SETTINGS) as node:
        create(node, "t", compression_type="producer", retention_ms=-1)
        fill(node, "t", 0, 100)
        assert node.stop() == 0
        [segment] = (node.start().data / "t-0").glob("*.log")
        overwrite(segment, 512, bytes(512))
        assert eventually(lambda: (fetched(node, "t", 2), damaged_partitions(node))[1], WITHIN)
        fill(node, "t", 100, 110)
        assert fetched(node, "t", 50)
        node.mq("topic", "trim", "t", "--before", "100", "--yes")
        assert eventually(lambda: not segment.exists(), WITHIN)
        node.kill()
        assert keys(node.start()) == list(range(100, 110)) and not damaged_partitions(node)


def test_verify_reports_trimmed_damage_that_a_start_would_meet():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        fill(node, "t", 0, 5)
        node.mq("topic", "trim", "t", "--before", "4", "--yes")
        assert node.stop() == 0
        damage(node.data / "t-0")
        assert node.mq("log", "verify", str(node.data), check=False).returncode == 10


@contextlib.contextmanager
def stopped_node_with_an_abort(records_before):
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        producer = Producer(node, "writer").init()
        assert producer.add("t", [0]) == producer.write("t", 0, [b"aborted"]) == 0
        fill(node, "t", 0, records_before)
        assert producer.end(False) == 0
        producer.init()
        fill(node, "t", records_before, 20)
        assert node.stop() == 0
        yield node, sorted((node.data / "t-0").glob("*.log"))


def test_no_index_is_rebuilt_from_a_damaged_marker():
    with stopped_node_with_an_abort(0) as (node, segments):
        overwrite(segments[0], segments[0].read_bytes().index(b"aborted") + len(b"aborted") + 1 + 69, b"\1")  # now a commit
        segments[0].with_suffix(".txnindex").unlink()
        assert "the batch at offset 1" in node.start().log_path.read_text() and not fetched(node, "t")


def test_a_loss_is_not_accepted_if_the_marker_was_in_a_missing_segment():
    with stopped_node_with_an_abort(7) as (node, segments):
        segments[1].unlink()
        refused = node.mq("log", "verify", "--accept-loss", node.data / "t-0", check=False)
        assert refused.returncode == 1 and "its outcome is unknown" in refused.stderr, refused


def test_compaction_refuses_a_wrong_base_offset_and_goes_on_after_a_trim():
    for at, data in (7, b"\x0a"), (100, b"?"):
        with Node(*SETTINGS) as node:
            create(node, "t", **SMALL)
            fill(node, "t")
            fill(node, "t")
            overwrite(min((node.data / "t-0").glob("*.log")), 2 * 371 + at, data)
            node.mq("config", "set", "-t", "t", "cleanup.policy=compact,delete", "--yes")
            assert eventually(lambda node=node: damaged_partitions(node), WITHIN) and "t-0: compacted" not in node.log_path.read_text()
            node.mq("topic", "trim", "t:0", "--before", "3" if at == 100 else "5", "--yes")
            assert eventually(lambda node=node: "t-0: compacted" in node.log_path.read_text(), WITHIN), node.log()


def test_a_segment_from_a_backup_ends_the_damage():
    with node_with_known_damage() as node:
        node.kill()
        shutil.copy(*holding(node.base / "backup", GOOD), node.data / "t-0")
        assert keys(node.start()) == list(range(20))
        node.mq("cluster", "health", "--wait", str(WITHIN))


def test_a_transaction_index_is_rebuilt_after_compaction_has_removed_its_records():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        producer = Producer(node, "writer").init()
        assert producer.add("t", [0]) == producer.write("t", 0, [b"aborted"]) == producer.end(False) == 0
        producer.init()
        fill(node, "t")
        node.mq("config", "set", "-t", "t", "cleanup.policy=compact", "--yes")
        assert eventually(lambda: not holding(node.data / "t-0", b"aborted"), WITHIN)
        assert node.stop() == 0
        [index] = (path for path in (node.data / "t-0").glob("*.txnindex") if path.stat().st_size)
        index.write_bytes(bytes(byte ^ (at == 9) for at, byte in enumerate(index.read_bytes())))
        assert keys(node.start()) == list(range(20))


def test_compaction_goes_on_after_a_passing_read_error():
    with Node(*SETTINGS) as node, Client(node.port, WITHIN) as client:
        create(node, "t", **SMALL)
        for _ in range(20):
            put(client, "t", [(b"key", bytes(300))])
        first = min((node.data / "t-0").glob("*.log"))
        first.rename(node.base / "away")
        node.mq("config", "set", "-t", "t", "cleanup.policy=compact", "--yes")
        assert eventually(lambda: "uncleanable" in node.log_path.read_text(), WITHIN), node.log()
        (node.base / "away").rename(first)
        assert eventually(lambda: len(node.mq("consume", "t", "-e", "-f", "%o\\n").stdout.split()) < 10, WITHIN, 0.5), node.log()
        node.mq("cluster", "health", "--wait", str(WITHIN))


def test_segments_of_two_copies_are_named_as_an_overlap():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        for _ in range(20):
            send(node, "t", batch([bytes(300)], int(time.time() * 1000)))
        assert node.stop() == 0
        first, second, *_ = sorted((node.data / "t-0").glob("*.log"))
        first.write_bytes(first.read_bytes() + second.read_bytes())
        node.start()
        assert eventually(lambda: "rsync --delete" in node.log_path.read_text(), WITHIN), node.log()
