"""A broker whose data.dir fails keeps its logs, so the cluster must not count them as damaged."""
import os
import shutil
import signal
import struct
import time

from support.disks import SYNCS, disk_cluster
from support.records import Client, batch, produce, produced, string
from support.traffic import place, send
from support.wire import eventually, frame


def start_on_own_disks(cluster):
    """Returns the leader and the follower of the topic t."""
    for node in cluster.nodes.values():
        node.data = node.disks[0].path
        node.disks.configure()
    cluster.start()
    place(cluster[2], "t", [2, 3], min_insync_replicas=2)
    assert eventually(lambda: send(cluster[2], "t", batches=1), 60)
    return cluster[2], cluster[3]


def test_an_unmounted_data_directory_is_no_damage_to_its_logs():
    with disk_cluster(1, "--set=shards=1", nodes=1, brokers=2, start=False) as cluster:
        _, follower = start_on_own_disks(cluster)
        time.sleep(3)  # the new log is synced and listed by then
        follower.disks.run("umount", "-l", follower.data)
        assert follower.process.wait(90) == 1
        assert "log-damaged" not in follower.log(), follower.log()


def test_a_log_in_a_failed_data_directory_does_not_lose_against_an_older_copy():
    with disk_cluster(1, "--set=shards=1", nodes=1, brokers=2, size="256m", start=False) as cluster:
        restored, failing = start_on_own_disks(cluster)
        place(failing, "large", [3])
        assert eventually(lambda: send(failing, "large", batches=1), 60)
        large = produce("large", 0, batch([os.urandom(900_000)], int(time.time() * 1000)), -1, 1)
        with Client(failing.port, 60) as client:
            for _ in range(25):
                client.send(large)
                assert produced(client.receive())[1] == 0
        files, snapshot = restored.disks[0].files, restored.base / "snapshot"
        restored.kill()
        shutil.copytree(files, snapshot)
        cluster.start().wait_in_sync("t", 60, replicas=2)
        assert eventually(lambda: send(cluster.leader("t"), "t", batches=1), 60)

        def end():
            if leader := cluster.leader("t"):
                with Client(leader.port, 60) as client:
                    return max(client.offset("t", 0, -1)[1], 0)
            return 0
        acknowledged = eventually(end, 60)
        restored.process.send_signal(signal.SIGSTOP)
        failing.kill()
        restored.kill()
        for entry in files.iterdir():
            (shutil.rmtree if entry.is_dir() else os.unlink)(entry)
        shutil.copytree(snapshot, files, dirs_exist_ok=True)
        failing.start()
        assert eventually(lambda: cluster.leader_id("t") == -1 and send(failing, "large", batches=1), 60)

        # A response that nobody reads keeps the stopping broker, and its heartbeats, alive for a while.
        with Client(failing.port, 60) as reader, Client(failing.port, 60) as writer:
            wanted = string("large") + struct.pack(">iiqqi", 1, 0, 0, -1, 30 << 20)
            reader.send(frame(1, 6, struct.pack(">iiiibi", -1, 0, 0, 30 << 20, 0, 1) + wanted, 1))
            time.sleep(0.3)
            failing.disks[0].fail(SYNCS)
            writer.send(large)
            time.sleep(0.7)
            restored.start()
            assert failing.process.wait(90) == 1
        failing.disks[0].repair()
        cluster.start().wait_in_sync("t", 60, replicas=2)
        assert eventually(end, 60) == acknowledged > 1, cluster.logs()
