"""A rebuilt quorum has lost a change of the metadata. The operator repeats it, and each test counts the records."""
from support import tiered
from support.backups import SMALL_SEGMENTS, assert_has, cold_backup, get_back, kept, produce, restore, stop_all
from support.node import Node
from support.quorum import Quorum
from support.retention import QUICK, starts, wait_for_more_calls, wait_for_starts
from support.wire import eventually


def roll_back(cluster, backup, down=()):
    stop_all(cluster)
    restore(cluster[1], backup)
    told = cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes").stdout
    for number, node in cluster.nodes.items():
        if number not in down:
            node.start()
    return told


def is_paused(cluster):
    return "cleanup-paused" in cluster.mq("cluster", "health", "-J", check=False).stdout


def resume_cleanup(cluster):
    cluster.mq("config", "unset", "--all-brokers", "log.cleanup.paused")
    assert eventually(lambda: not is_paused(cluster), 60)


def add_partition(cluster, records):
    cluster.mq("topic", "alter", "t", "-p", "2")
    brokers = [cluster[number] for number in cluster.serving if cluster[number].running()]
    assert eventually(lambda: all(len(cluster.describe("t", node)) == 2 for node in brokers), 60)
    cluster.mq("produce", "t", "-p", "1", input="".join(f"{n}\n" for n in records))


def test_former_settings_delete_nothing_until_the_operator_has_checked_them():
    with Quorum(1, *QUICK, "--set", "log.cleaner.backoff.ms=50", brokers=1) as cluster:
        changes = {"aged": ("retention.ms", "1", "-1"), "sized": ("retention.bytes", "1", "-1"), "keyed": ("cleanup.policy", "compact", "delete")}

        def fill(topic):
            cluster.mq("produce", topic, "-K", ":", "-X", "batch.num.messages=10", input="".join(f"k:{n:0150}\n" for n in range(30)))

        for topic, (name, former, _) in changes.items():
            cluster.mq("topic", "create", topic, "-p", "1", *SMALL_SEGMENTS, "-c", f"{name}={former}")
        backup = cold_backup(cluster, 1)
        for topic, (name, _, raised) in changes.items():
            cluster.mq("config", "set", "--topic", topic, f"{name}={raised}")
        cluster[2].stop()  # it starts with the raised settings
        cluster.start()
        for topic in changes:
            fill(topic)
        assert "unset log.cleanup.paused" in roll_back(cluster, backup)
        cluster.mq("cluster", "health", "--wait", "60")
        assert is_paused(cluster)
        cluster.mq("topic", "create", "new", "-p", "1", *SMALL_SEGMENTS, "-c", "retention.ms=1")
        fill("new")
        for topic, (name, _, raised) in changes.items():
            assert_has(cluster, 30, topic)
            cluster.mq("config", "set", "--topic", topic, f"{name}={raised}")
        resume_cleanup(cluster)
        wait_for_starts(cluster, "new", [30])
        for topic in changes:
            assert_has(cluster, 30, topic)


def test_a_replica_of_a_partition_that_is_added_again_keeps_the_former_records():
    with Quorum(1, brokers=3) as cluster:
        cluster.create("t")
        backup = cold_backup(cluster, 1)
        add_partition(cluster, range(20))
        cluster.wait_in_sync("t")
        cluster.wait_equal("t")
        roll_back(cluster, backup, down=[4])
        cluster.wait_in_sync("t", replicas=2)
        add_partition(cluster, range(100, 130))
        cluster.mq("topic", "trim", "t:1", "--before", "30", "--yes")
        cluster.start().wait_in_sync("t")
        [path] = kept(cluster[4], "truncated")
        cluster.mq("quarantine", "restore", path)
        assert_has(cluster, 20)


def test_a_move_that_is_repeated_keeps_the_only_copy():
    with Quorum(1, brokers=2) as cluster:
        cluster.create("t", replicas=1)
        cluster.mq("reassign", "move", "t", "--to", "2", "--wait", "60")
        backup = cold_backup(cluster, 1)
        cluster.mq("reassign", "move", "t", "--to", "3", "--wait", "60")
        produce(cluster, 0, 20)
        roll_back(cluster, backup, down=[3])
        produce(cluster, 100, 130)
        cluster.mq("topic", "trim", "t:0", "--before", "30", "--yes")
        assert "not online" in cluster.mq("reassign", "move", "t", "--to", "3", check=False).stderr
        cluster.start()
        assert eventually(lambda: cluster.mq("reassign", "move", "t", "--to", "3", "--wait", "60", check=False).returncode == 0, 90)
        get_back(cluster, cluster[3], "unassigned", 20)
        assert_has(cluster, 20)


def test_a_topic_that_is_replaced_again_keeps_the_records_of_the_lost_one():
    def replace():
        cluster.mq("topic", "delete", "t", "--yes")
        cluster.create("t", replicas=1)

    with Quorum(1, brokers=1) as cluster:
        cluster.create("t", replicas=1)
        backup = cold_backup(cluster, 1)
        replace()
        produce(cluster, 0, 20)
        roll_back(cluster, backup)
        replace()
        produce(cluster, 20, 30)
        get_back(cluster, cluster[2], "unassigned", 20)
        assert_has(cluster, 30)


def test_an_offset_in_the_lost_partition_releases_nothing_of_the_new_one():
    with Quorum(1, *QUICK, brokers=1) as cluster:
        cluster.create("t", replicas=1)
        cluster.mq("group", "seek", "g", "t:0=0")
        backup = cold_backup(cluster, 1)
        add_partition(cluster, range(20))
        assert len(cluster.mq("consume", "t", "-g", "g", "-e").stdout.split()) == 20
        roll_back(cluster, backup)
        assert eventually(lambda: "offsets-expired" in cluster[2].log_path.read_text(), 60)
        resume_cleanup(cluster)
        add_partition(cluster, range(30))
        cluster.mq("config", "set", "--topic", "t", "retention.policy=consumed:g")
        wait_for_more_calls(cluster, "retention-consumed")
        assert starts(cluster, "t") == [0, 0], starts(cluster, "t")
        assert len(cluster.mq("consume", "t", "-g", "g", "-e").stdout.split()) == 30


def test_a_full_disk_trims_nothing_while_cleanup_is_paused():
    with Node("--set", "retention.disk.trim=true") as node:
        tiered.create(node, "t", **tiered.LOCAL)
        tiered.fill(node, "t", 0, 200)
        node.mq("config", "set", "--all-brokers", "log.cleanup.paused=true")
        node.stop()
        node.start()
        node.mq("config", "set", "--all-brokers", f"disk.free.min.bytes={1 << 60}", "disk.free.min.percent=99")
        assert eventually(lambda: "disk-full" in node.log(), 60), node.log()
        with tiered.Reader(node) as reader:
            assert reader.values("t", 0, 200) == tiered.expected(0, 200)
        assert "disk-trim" not in node.log()
        node.mq("config", "unset", "--all-brokers", "log.cleanup.paused")
        assert eventually(lambda: "disk-trim" in node.log(), 60), node.log()
