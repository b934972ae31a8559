"""No copy of a replica fills a disk, with one directory as with several."""
import base64
import os
import shutil
import signal

from support.disk_clusters import create_on, health, is_acknowledged, two_brokers
from support.records import batch
from support.tiered import WITHIN, send, settings
from support.traffic import place
from support.wire import eventually

BLOCK = batch([os.urandom(500_000)], 1000)
FLOOR = settings(disk_free_min_bytes=4_000_000, disk_free_min_percent=50)


def assert_paused(cluster):
    node = cluster[2]
    assert eventually(lambda: "disk-copy-paused" in health(node), WITHIN, 0.2), node.log()
    assert is_acknowledged(cluster, "own") and "writes are refused" not in node.log_path.read_text(), node.log()


def test_a_reassignment_to_a_single_directory_waits_for_room():
    with two_brokers(1, *FLOOR, size="64m") as cluster:
        create_on(cluster, "own", 2)
        create_on(cluster, "large", 3)
        for _ in range(70):
            send(cluster[3], "large", BLOCK)
        disk = cluster[2].disks[0]
        disk.resize("32m")
        cluster[2].disks.wait(disk, total=32 << 20)
        cluster.mq("reassign", "apply", input='{"partitions": [{"topic": "large", "partition": 0, "replicas": [3, 2]}]}')
        assert_paused(cluster)
        disk.resize("64m")
        cluster.wait_in_sync("large", WITHIN, replicas=2)


def check_that_a_follower_that_is_far_behind_waits_for_room(directories):
    with two_brokers(directories, *FLOOR, *settings(replica_lag_time_max_ms=2000)) as cluster:
        node = cluster[2]
        for disk in cluster[3].disks:
            disk.resize("128m")
        if directories > 1:
            node.mq("config", "set", "--broker", "2", f"cordoned.log.dirs={node.disks[1].path}")
            node.disks.wait(node.disks[1], cordoned=True)
        for topic, replicas in ("t", (3, 2)), ("own", (2,)):
            create_on(cluster, topic, *replicas)
            send(cluster[replicas[0]], topic, BLOCK)
        node.process.send_signal(signal.SIGSTOP)
        try:
            for _ in range(70):
                send(cluster[3], "t", BLOCK)
        finally:
            node.process.send_signal(signal.SIGCONT)
        assert eventually(lambda: is_acknowledged(cluster, "own"), WITHIN, 0.2)
        assert_paused(cluster)
        node.disks[0].resize("128m")
        cluster.wait_in_sync("t", WITHIN, replicas=2)


def test_a_follower_that_is_far_behind_waits_for_room_in_its_directory():
    check_that_a_follower_that_is_far_behind_waits_for_room(1)


def test_a_follower_that_is_far_behind_waits_for_room_on_its_disk():
    check_that_a_follower_that_is_far_behind_waits_for_room(2)


def test_a_follower_that_lacks_room_goes_on_if_it_is_needed_or_the_broker_may_trim():
    with two_brokers(1, *settings(disk_free_min_bytes=24_000_000, disk_free_min_percent=50), size="64m") as cluster:
        node, disk = cluster[2], cluster[2].disks[0]
        for topic in "needed", "trimming":
            create_on(cluster, topic, 3, 2)
        place(node, "own", [2], segment_bytes=1 << 20, retention_ms=-1, compression_type="producer", file_delete_delay_ms=0)
        for _ in range(40):
            send(node, "own", BLOCK)
        assert node.stop() == 0
        for topic in ["needed", "trimming"] * 6:
            send(cluster[3], topic, BLOCK)
        (disk.files / ".ballast").write_bytes(bytes(shutil.disk_usage(disk.files).free - 26_000_000))
        node.start()
        assert_paused(cluster)
        cluster[3].mq("topic", "alter", "needed", "-c", "min.insync.replicas=2")
        cluster.wait_in_sync("needed", WITHIN, replicas=2)
        node.mq("config", "set", "--broker", "2", "retention.disk.trim=true")
        cluster.wait_in_sync("trimming", WITHIN, replicas=2)


def test_a_copy_needs_no_room_for_deleted_records():
    with two_brokers(2, *FLOOR) as cluster:
        for disk in cluster[3].disks:
            disk.resize("128m")
        create_on(cluster, "t", 3)
        for _ in range(70):
            send(cluster[3], "t", BLOCK)
        cluster[3].mq("topic", "trim", "t", "--before", "68", "--yes")
        cluster.mq("reassign", "apply", input='{"partitions": [{"topic": "t", "partition": 0, "replicas": [3, 2]}]}')
        cluster.wait_in_sync("t", WITHIN, replicas=2)


def test_a_compacted_follower_needs_room_only_for_what_it_lacks():
    with two_brokers(1, *FLOOR, *settings(log_cleaner_backoff_ms=100, log_segment_delete_delay_ms=0), size="64m") as cluster:
        node, disk = cluster[2], cluster[2].disks[0]
        place(node, "t", [3, 2], cleanup_policy="compact", segment_bytes=1 << 20, compression_type="uncompressed", min_cleanable_dirty_ratio=0)
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        line = f"key:{base64.b64encode(os.urandom(300_000)).decode()}\n"
        cluster[3].mq("produce", "t", "-K", ":", input=line * 80)
        assert eventually(lambda: shutil.disk_usage(disk.files).used < 8_000_000, WITHIN, 0.2), node.log()
        assert node.stop() == 0
        disk.resize("24m")
        cluster[3].mq("config", "set", "--broker", "3", "log.cleaner.threads=0")
        cluster[3].mq("produce", "t", "-K", ":", input=line * 20)
        node.start()
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        assert "stops copying" not in node.log_path.read_text()


def test_a_copy_that_does_not_fit_waits_for_a_disk():
    with two_brokers(2, *settings(log_dir_refill_delay_ms=0), size="16m") as cluster:
        node = cluster[2]
        for disk in cluster[3].disks:
            disk.resize("64m")
        for topic, replicas, blocks in ("lost", (3, 2), 16), ("own", (2,), 16), ("large", (3,), 20):
            create_on(cluster, topic, *replicas)
            for _ in range(blocks):
                send(cluster[replicas[0]], topic, BLOCK)
        lost, good = node.disks.holding("lost-0"), node.disks.holding("own-0")
        assert node.stop() == 0
        lost.unmount()
        node.start()
        assert eventually(lambda: "no disk has room" in node.log_path.read_text(), WITHIN)

        plan = '{"partitions": [{"topic": "large", "partition": 0, "replicas": [3, 2]}]}'
        cluster.mq("reassign", "apply", input=plan)
        assert eventually(lambda: "disk-copy-paused" in health(node), WITHIN, 0.2), node.log()
        assert good.replicas() == ["own-0"] and is_acknowledged(cluster, "own")

        lost.mount(size="32m")
        node.mq("disk", "forget", "2", lost.path, "--yes")
        for topic in "lost", "large":
            cluster.wait_in_sync(topic, WITHIN, replicas=2)
        assert lost.replicas() == ["large-0", "lost-0"]
