"""A replica whose disk cannot append gives way, with one directory as with several."""
import itertools
import shutil
import threading

from support.disk_clusters import SMALL, create_on, health, is_acknowledged, two_brokers
from support.disks import SYNCS, disk_cluster
from support.records import Client, batch, produce
from support.tiered import WITHIN, settings
from support.traffic import place
from support.wire import eventually


def fill_up(disk):
    """Leaves less than the floor, and enough for the metadata."""
    (disk.files / ".ballast").write_bytes(bytes(shutil.disk_usage(disk.files).free - 1_000_000))


def check_that_replicas_give_way(directories):
    with two_brokers(directories, *settings(node_stall_timeout_ms=4500)) as cluster:
        node = cluster[2]
        for topic in "t", "beside":
            create_on(cluster, topic, 2, 3)
            assert eventually(lambda name=topic: is_acknowledged(cluster, name), WITHIN)
        disk = node.disks.holding("t-0")
        node.mq("config", "set", "--broker", "2", "cordoned.log.dirs=*")  # so that no move frees the full disk

        def in_sync():
            return cluster.describe("t", cluster[3])[0]["isr"]  # a stalled broker serves no metadata

        def has_given_way():
            return is_acknowledged(cluster, "t") and in_sync() == [3]

        for name, strike in ("full", lambda: fill_up(disk)), ("slow", lambda: disk.slow(2)), ("hung", lambda: disk.hang(SYNCS)):
            strike()
            assert eventually(has_given_way, WITHIN, 0.2), (name, cluster.logs())
            if directories > 1:
                assert cluster.describe("beside")[0]["leader"] == 2 and is_acknowledged(cluster, "beside"), name
                assert name == "full" or "disk-slow" in health(cluster[3])
            disk.repair()
            (disk.files / ".ballast").unlink(missing_ok=True)
            assert eventually(lambda: sorted(in_sync()) == [2, 3], WITHIN, 0.2), (name, cluster.logs())
            if name == "full":  # it meets the other faults as a leader and as a follower
                cluster[3].mq("leader", "elect", "t", check=False)
        assert node.running()


def test_a_full_slow_or_hung_directory_gives_way():
    check_that_replicas_give_way(1)


def test_a_full_slow_or_hung_disk_of_three_gives_way():
    check_that_replicas_give_way(3)


def test_a_broker_without_a_disk_gives_way_and_gets_no_new_partitions():
    with disk_cluster(1, *SMALL, *settings(node_stall_timeout_ms=3000), nodes=1, brokers=2) as cluster:
        node = cluster[2]
        assert node.stop() == 0
        node.disks[0].unmount()
        node.disks[0].mount()
        node.start()
        place(node, "t", [2, 3])
        assert eventually(lambda: is_acknowledged(cluster, "t"), WITHIN, 0.2), cluster.logs()
        names = (f"single{number}" for number in itertools.count())

        def brokers_of_a_new_topic():
            cluster.create(name := next(names), partitions=4, replicas=1)
            return {row["replicas"][0] for row in cluster.describe(name).values()}

        # The controller learns of the missing disk from a heartbeat.
        assert eventually(lambda: brokers_of_a_new_topic() == {3}, 10, 0.5)
        assert brokers_of_a_new_topic() == {3}
        node.mq("disk", "forget", "2", node.disks[0].path, "--yes")
        cluster.wait_in_sync("t", WITHIN, replicas=2)


def test_a_replica_with_slower_syncs_enters_the_isr_beside_a_steady_producer():
    with two_brokers(1) as cluster, Client(cluster[3].port, timeout=60) as client:
        create_on(cluster, "t", 3)
        cluster[2].disks[0].slow(0.1)
        is_over = threading.Event()

        def write():
            while not is_over.wait(0.005):
                client.send(produce("t", 0, batch([b"x"], 1000), 1, 1))
                client.receive()
        writer = threading.Thread(target=write)
        writer.start()
        try:
            cluster.mq("reassign", "apply", input='{"partitions": [{"topic": "t", "partition": 0, "replicas": [3, 2]}]}')
            cluster.wait_in_sync("t", WITHIN, replicas=2)
        finally:
            is_over.set()
            writer.join()
