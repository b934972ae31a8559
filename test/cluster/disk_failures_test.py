"""What a cluster does when one of a node's disks fails, and what Kafka's requests show of disks."""
import os
import shutil

from support.disk_failures import SMALL, fail_leader_disk, read
from support.disks import SYNCS, disk_cluster, disk_node
from support.log_dirs import alter_log_dir, describe_log_dirs, leader_and_offline
from support.records import batch
from support.replication import Load, check
from support.tiered import STORAGE_ERROR, TIERED, WITHIN, DirectoryStore, create, fill, send, settings, wait_tiered
from support.wire import eventually

NO_DELAY = settings(log_dir_refill_delay_ms=0)


def write(node, topic, text):
    node.mq("produce", topic, input=text + "\n")


def wait_state(node, topic, leader, offline):
    assert eventually(lambda: leader_and_offline(node, topic) == (leader, offline), WITHIN), (leader_and_offline(node, topic), node.log())


def forget(node, number, disk):
    node.mq("disk", "forget", str(number), disk.path, "--accept-loss", "--yes")


def test_a_failed_sync_moves_the_leaders_and_the_replicas_are_refilled():
    with disk_cluster(3, *SMALL) as cluster:
        cluster.create("t")
        cluster.create("many", partitions=30)
        cluster.wait_in_sync("many", WITHIN)
        for index, row in cluster.describe("many").items():
            send(cluster[row["leader"]], "many", batch([b"%08d" % index], 1000), index)
        load = Load(cluster, "t", 50)
        cluster.mq("consume", "t", "-n", "1")
        number = cluster.leader_id("t")
        node = cluster[number]
        disk = node.disks.holding("t-0")
        lost = set(disk.replicas()) - {"t-0"}
        disk.fail(SYNCS)

        def out_of_sync():
            return {f"many-{index}" for index, row in cluster.describe("many").items() if number not in row["isr"]}
        assert lost and eventually(lambda: out_of_sync() == lost, WITHIN), cluster.logs()
        assert eventually(lambda: leader_and_offline(node, "t")[1] == [number], WITHIN)
        assert leader_and_offline(node, "t")[0] not in (number, -1)
        assert [path for path, row in describe_log_dirs(node).items() if row == STORAGE_ERROR] == [disk.path]

        cluster.mq("config", "set", "--broker", str(number), "cordoned.log.dirs=*", "log.dir.refill.delay.ms=0")
        assert eventually(lambda: "no disk has room" in node.log(), WITHIN) and out_of_sync() == lost
        cluster.create("elsewhere", partitions=3, replicas=2)
        cluster.wait_in_sync("elsewhere", WITHIN, replicas=2)
        assert all(number not in row["replicas"] for row in cluster.describe("elsewhere").values())
        cluster.mq("config", "unset", "--broker", str(number), "cordoned.log.dirs")
        for topic, count in ("t", load.end()), ("many", 30):
            cluster.wait_in_sync(topic, WITHIN)
            cluster.wait_equal(topic)
            check(cluster, topic, count)
        assert leader_and_offline(node, "t")[1] == []


def test_the_refills_of_all_shards_stop_at_80_percent_until_the_disk_is_replaced():
    with disk_cluster(2, *settings(shards=4, disk_free_min_bytes=0, disk_reserve_bytes=0), *NO_DELAY, size="9m") as cluster:
        cluster.create("t", partitions=16)
        for index, row in cluster.describe("t").items():
            send(cluster[row["leader"]], "t", batch([os.urandom(510_000)], 1000), index)
        cluster.wait_in_sync("t", WITHIN)
        node = cluster[1]
        failed, other = node.disks
        assert node.stop() == 0  # the start measures the free space
        node.start()
        cluster.wait_in_sync("t", WITHIN)
        failed.fail()
        assert eventually(lambda: "no disk has room" in node.log_path.read_text() and len(other.replicas()) == 14, WITHIN), other.replicas()
        assert not eventually(lambda: len(other.replicas()) > 14, 4)
        forget(node, 1, failed)
        assert not eventually(lambda: len(other.replicas()) > 14, 4)
        failed.unmount()
        failed.repair()
        failed.mount(size="9m")
        cluster.wait_in_sync("t", WITHIN)
        assert (len(other.replicas()), len(failed.replicas())) == (14, 2)


def test_a_shard_refills_four_replicas_at_a_time():
    with disk_cluster(2, *settings(shards=1), *NO_DELAY) as cluster:
        cluster.create("t", partitions=16, follower_replication_throttled_replicas="*")
        for index, row in cluster.describe("t").items():
            for _ in range(6):
                send(cluster[row["leader"]], "t", batch([os.urandom(510_000)], 1000), index)
        cluster.wait_in_sync("t", WITHIN)
        node = cluster[1]
        node.mq("config", "set", "--broker", "1", "follower.replication.throttled.rate=1000")
        node.disks[0].fail()

        def waiting():
            return node.disks.row(node.disks[0])["replicas"]
        assert eventually(lambda: waiting() <= 4, WITHIN), node.log()
        assert not eventually(lambda: waiting() < 4, 5), node.log()
        node.mq("config", "unset", "--broker", "1", "follower.replication.throttled.rate")
        cluster.wait_in_sync("t", WITHIN)


def test_an_only_copy_waits_for_its_disk_until_that_is_forgotten():
    with disk_node(2, *SMALL, *NO_DELAY, *settings(unclean_leader_election_enable="true")) as node:
        create(node, "t")
        write(node, "t", "kept")
        disk = fail_leader_disk(node, "t")
        wait_state(node, "t", -1, [1])
        assert node.mq("leader", "elect", "t", "--unclean", "--yes", check=False).returncode != 0
        assert "on a disk that has failed" in node.mq("cluster", "health", check=False).stdout
        node.stop()
        assert leader_and_offline(node.start(), "t") == (-1, [1])
        node.stop()
        disk.repair()
        assert read(node.start(), "t") == ["kept"]

        fail_leader_disk(node, "t")
        wait_state(node, "t", -1, [1])
        forget(node, 1, disk)
        wait_state(node, "t", 1, [])
        write(node, "t", "new")
        assert read(node, "t") == ["new"]


def fail_last_copy(cluster):
    """Of the new topic t, whose other replica lacks a record. Returns its broker's id and its disk."""
    cluster.create("t", replicas=2, min_insync_replicas=1)
    cluster.wait_in_sync("t", WITHIN, replicas=2)
    first, second = cluster.describe("t")[0]["replicas"]
    write(cluster, "t", "both")
    cluster[second].stop()
    write(cluster[first], "t", "one")
    disk = fail_leader_disk(cluster[first], "t")
    wait_state(cluster[second].start(), "t", -1, [first])
    return first, disk


def test_a_forgotten_last_copy_gives_way_to_an_older_one():
    with disk_cluster(2, *SMALL, *NO_DELAY) as cluster:
        number, disk = fail_last_copy(cluster)
        forget(cluster[number], number, disk)
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        assert read(cluster, "t") == ["both"]


def test_a_last_copy_is_not_refilled_after_an_unclean_election():
    with disk_cluster(2, *SMALL, *NO_DELAY) as cluster:
        number, disk = fail_last_copy(cluster)
        cluster.mq("leader", "elect", "t", "--unclean", "--yes")
        write(cluster, "t", "new")
        assert not eventually(lambda: "replica-refilled" in cluster[number].log(), 2)
        cluster[number].stop()
        disk.repair()
        cluster.start().wait_in_sync("t", WITHIN, replicas=2)
        assert read(cluster, "t") == ["both", "new"]
        assert any(disk.files.glob("quarantine/truncated/t-0/*"))


def test_groups_and_share_groups_follow_their_coordinator():
    with disk_cluster(2, *SMALL) as cluster:
        cluster.create("t")
        write(cluster, "t", "a")
        assert read(cluster, "t", "-g", "g") == read(cluster, "t", "--share", "s") == ["a"]
        number = cluster.leader_id("__consumer_offsets")
        cluster[number].disks.holding("__consumer_offsets-0").fail()
        write(cluster, "t", "b")
        assert read(cluster, "t", "-g", "g") == read(cluster, "t", "--share", "s") == ["b"]
        assert eventually(lambda: cluster.leader_id("__consumer_offsets") not in (number, -1), WITHIN)


def test_a_forgotten_tiered_partition_continues_from_the_store():
    with DirectoryStore() as store, disk_node(2, *store.arguments) as node:
        create(node, "t", **TIERED)
        fill(node, "t", 0, 200)
        end = wait_tiered(node, "t")[0]["tieredEnd"]
        before = read(node, "t")
        disk = fail_leader_disk(node, "t")
        wait_state(node, "t", -1, [1])
        forget(node, 1, disk)
        write(node, "t", "new")
        assert read(node, "t") == [*before[:end], "new"]


def test_a_node_exits_if_no_controller_hears_of_its_failed_disk():
    with disk_cluster(2, *SMALL, *settings(log_dir_failure_timeout_ms=5000), nodes=2) as cluster:
        cluster.create("t", replicas=1)
        write(cluster, "t", "a")
        number = cluster.leader_id("t")
        cluster[3 - number].kill()
        fail_leader_disk(cluster[number], "t")
        assert cluster[number].process.wait(WITHIN) == 1
        assert "no controller has recorded that" in cluster[number].log()


def test_an_empty_home_beside_full_disks_loses_nothing():
    with disk_cluster(2, *SMALL) as cluster:
        for topic, replicas in ("single", 1), ("t", 3):
            cluster.create(topic, replicas=replicas)
            write(cluster, topic, "kept")
        node = cluster.leader("single")
        node.stop()
        shutil.rmtree(node.data)
        node.start(WITHIN)
        cluster.wait_in_sync("t", WITHIN)
        assert cluster.leader_id("single") == -1
        cluster.mq("leader", "elect", "single", "--unclean", "--yes")
        assert read(cluster, "single") == read(cluster, "t") == ["kept"]


def test_kafkas_requests_show_and_move_replicas():
    rate = "replica.alter.log.dirs.io.max.bytes.per.second"
    with disk_node(2, *SMALL, f"--set={rate}=1000") as node:
        create(node, "t", compression_type="producer", retention_ms=-1)
        fill(node, "t", 0, 40, size=100_000)
        source = node.disks.holding("t-0").path
        target = next(disk.path for disk in node.disks if disk.path != source)
        before = describe_log_dirs(node)
        assert before[target] == {} and before[source]["t-0"][0] > 4_000_000
        assert (alter_log_dir(node, "/elsewhere", "t"), alter_log_dir(node, target, "t", 1)) == (57, 3)

        assert alter_log_dir(node, target, "t") == 0
        moving = describe_log_dirs(node)
        _, lag, is_future = moving[target]["t-0"]
        assert is_future and lag > 0 and moving[source] == before[source]
        assert alter_log_dir(node, source, "t") == 0 and describe_log_dirs(node) == before

        node.mq("config", "set", "--broker", "1", f"{rate}=1000000000", f"cordoned.log.dirs={source}")
        assert alter_log_dir(node, target, "t") == 0
        assert eventually(lambda: describe_log_dirs(node) == {source: {}, target: before[source]}, WITHIN), describe_log_dirs(node)
        assert alter_log_dir(node, source, "t") == 39
        fail_leader_disk(node, "t")
        assert eventually(lambda: alter_log_dir(node, target, "t") == STORAGE_ERROR, WITHIN)


def test_a_mistyped_cordon_is_refused_through_every_broker():
    with disk_cluster(2, *SMALL) as cluster:
        for node in cluster.nodes.values():
            refused = node.mq("config", "set", "--broker", "1", f"cordoned.log.dirs={cluster[1].disks[0].path},/typo", check=False)
            assert refused.returncode != 0 and "'/typo' is not a log directory" in refused.stderr, refused.stderr


def test_a_move_goes_on_while_the_leader_changes():
    rate = "replica.alter.log.dirs.io.max.bytes.per.second"
    with disk_cluster(2, *SMALL, f"--set={rate}=1") as cluster:
        cluster.create("t")
        load = Load(cluster, "t")
        cluster.mq("consume", "t", "-n", "100")
        number = cluster.leader_id("t")
        node, source = cluster[number], cluster[number].disks.holding("t-0")
        target = node.disks[1 - source.index]
        cluster.mq("produce", "t", input="".join(os.urandom(400_000).hex() + "\n" for _ in range(4)))
        assert alter_log_dir(node, target.path, "t") == 0
        cluster.mq("broker", "drain", str(number))
        assert eventually(lambda: cluster.leader_id("t") != number, WITHIN) and describe_log_dirs(node)[target.path]["t-0"][2]
        cluster.mq("config", "set", "--broker", str(number), f"{rate}=1000000000")
        assert eventually(lambda: (source.replicas(), target.replicas()) == ([], ["t-0"]), WITHIN), node.log()
        count = load.end()
        cluster.wait_in_sync("t", WITHIN)
        cluster.wait_equal("t")
        assert [line for line in read(cluster, "t") if len(line) == 8] == [f"{index:08d}" for index in range(count)]
