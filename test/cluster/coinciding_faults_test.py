"""Self-repair, kept deletions and checked reads meet in one cluster under load."""
import os

from support.balancing import holders, notes, set_all, status
from support.damage import BAD, GOOD, damage, fetched, holding
from support.quorum import Quorum
from support.replication import Load
from support.retention import wait_for_starts
from support.tiered import rows, settings
from support.traffic import place, send
from support.wire import eventually

WITHIN = 90
SETTINGS = settings(balance_mode="repair", shards=1, offsets_topic_num_partitions=1, log_retention_check_interval_ms=100,
                    log_segment_delete_delay_ms=0, log_scrub_bytes_per_second=0, log_restore_disk_percent=100)
TOPICS = "steady", "trimmed", "deleted"
LAYOUT = [2, 3, 4], [4, 3, 2]  # broker 4 dies as a follower and as a leader, and broker 5 replaces it
SURVIVORS = {2, 3, 5}
# Each partition begins with these records. They are large, so that a throttled repair cannot end, and two fill a segment.
BALLAST = [os.urandom(250_000).hex() for _ in range(10)]
TRIMMED, FLIPPED = 5, 6  # offsets; the second is in a closed segment, which the throttled repair has yet to copy
BALLAST[FLIPPED] += GOOD.decode()


def create(cluster, topic):
    place(cluster.any(), topic, *LAYOUT, min_insync_replicas=2, segment_bytes=1 << 20, compression_type="producer")
    cluster.wait_in_sync(topic, WITHIN)
    for partition in range(len(LAYOUT)):
        for value in BALLAST:
            assert send(cluster.leader(topic, partition), topic, partition, batches=1, value=value.encode())


def ends(cluster, topic):
    return [row["end"] for row in rows(cluster, "topic", "offsets", topic)]


def wait_for_writes(cluster, *topics):
    before = {topic: ends(cluster, topic) for topic in topics}
    assert eventually(lambda: all(new > old for topic in topics for new, old in zip(ends(cluster, topic), before[topic])), WITHIN, 0.2)


def moving(cluster):
    return {move["topic"] for move in status(cluster)["moves"] if move["running"]}


def wait_repaired(cluster, *topics):
    for topic in topics:
        assert eventually(lambda topic=topic: holders(cluster, topic) == SURVIVORS, WITHIN), (topic, notes(cluster))
        cluster.wait_in_sync(topic, WITHIN)


def serves_the_good_record(node):
    data = fetched(node, "trimmed", FLIPPED)
    assert BAD not in data
    return GOOD in data


def assert_read_once_in_order(cluster, topic, count):
    numbers = []
    for partition in range(len(LAYOUT)):
        values = cluster.mq("consume", topic, "-p", str(partition), "-e").stdout.split()
        head, tail = values[:len(BALLAST)], values[len(BALLAST):]
        assert [value == wanted for value, wanted in zip(head, BALLAST)] == [True] * len(BALLAST), (topic, partition)
        assert tail == sorted(tail), (topic, partition)
        numbers += map(int, tail)
    assert sorted(numbers) == list(range(count)), topic


def is_equal_on_disk(cluster, topic, partition):
    folders = [cluster[broker].data / f"{topic}-{partition}" for broker in SURVIVORS]
    copies = {b"".join(path.read_bytes() for path in sorted(folder.glob("*.log"))) for folder in folders}
    return len(copies) == 1 and GOOD in copies.pop()


def wait_equal_on_disk(cluster, topic):
    assert eventually(lambda: all(is_equal_on_disk(cluster, topic, partition) for partition in range(len(LAYOUT))), WITHIN, 0.5), topic


def test_a_repair_meets_a_trim_a_deletion_and_a_flipped_bit():
    with Quorum(1, *SETTINGS, brokers=4) as cluster:
        for topic in TOPICS:
            create(cluster, topic)
        loads = {topic: Load(cluster, topic, 50, ("--partitioner", "rr", "--timeout", f"{WITHIN}s")) for topic in TOPICS}
        wait_for_writes(cluster, *TOPICS)

        cluster[4].kill()
        set_all(cluster, "balance.bytes.per.second=1000", "balance.repair.after.ms=3s")
        assert eventually(lambda: moving(cluster) == set(TOPICS), WITHIN, 0.2), notes(cluster)
        set_all(cluster, "balance.repair.after.ms=10m")  # also how long the controller bears a move that gains no ground
        wait_for_writes(cluster, *TOPICS)

        cluster.mq("topic", "trim", "trimmed", "--before", str(TRIMMED), "--yes")
        wait_for_starts(cluster, "trimmed", [TRIMMED] * len(LAYOUT))
        acknowledged = {"deleted": loads.pop("deleted").end()}
        assert moving(cluster) == set(TOPICS)
        cluster.mq("topic", "delete", "deleted", "--yes")

        damaged = cluster.leader("trimmed")
        damage(damaged.data / "trimmed-0")
        assert eventually(lambda: serves_the_good_record(damaged), WITHIN)
        assert eventually(lambda: "batch-mended" in damaged.log_path.read_text(), WITHIN)
        assert not holding(damaged.data / "trimmed-0", BAD)
        assert moving(cluster) == set(loads)

        set_all(cluster, "balance.bytes.per.second=50M", "balance.repair.after.ms=3s")
        wait_repaired(cluster, *loads)
        cluster.mq("topic", "restore", "trimmed", "--since", "-1h")
        cluster.mq("topic", "restore", "deleted")
        wait_repaired(cluster, *TOPICS)
        wait_for_writes(cluster, *loads)
        acknowledged |= {topic: load.end() for topic, load in loads.items()}

        for topic in TOPICS:
            assert_read_once_in_order(cluster, topic, acknowledged[topic])
            cluster.wait_equal(topic, WITHIN)
            wait_equal_on_disk(cluster, topic)
            cluster.wait_in_sync(topic, WITHIN)
