"""What a start finds at the paths of log.dirs, and disks that hang."""
import os
import shutil
import subprocess

from support.disks import ALL_CALLS, SYNCS, WRITES, disk_cluster, disk_node
from support.node import MQ, Node
from support.wire import eventually

RECORDS = "".join(f"{number}\n" for number in range(50))


def fill(node, topic="t", partitions=3):
    node.mq("topic", "create", topic, "-p", str(partitions))
    for partition in range(partitions):
        node.mq("produce", topic, "-p", str(partition), input=RECORDS)


def read(node, partition, topic="t"):
    return node.mq("consume", topic, "-p", str(partition), "-e").stdout


def contents(*directories):
    return {path: path.is_file() and path.read_bytes() for directory in directories for path in directory.rglob("*")}


def segments(node):
    return {(disk.device, path.parent.name): path.stat().st_ino for disk in node.disks for path in disk.files.glob("t-*/*.log")}


def assert_refused(node, words):
    directories = [node.data, *(disk.files for disk in node.disks)]
    before = contents(*directories)
    result = subprocess.run(node.command(), capture_output=True, text=True, timeout=60)
    assert result.returncode != 0 and words in result.stderr, result.stderr
    assert contents(*directories) == before


def test_added_reordered_and_swapped_disks_copy_nothing():
    with disk_node(3) as node:
        fill(node)
        first, second, third = node.disks
        assert [len(disk.replicas()) for disk in node.disks] == [1, 1, 1]
        assert node.stop() == 0
        before = segments(node)
        devices = first.unmount(), second.unmount()
        first.mount(devices[1])
        second.mount(devices[0])
        added = node.disks.add()
        node.disks.configure(added, third, first, second)
        node.start()
        assert [read(node, partition) for partition in range(3)] == [RECORDS] * 3
        assert segments(node) == before and "directory-altered" not in node.log()
        fill(node, "u", 4)
        assert len(added.replicas()) == 1


def test_an_absent_mount_is_not_written_to():
    with disk_node(2) as node:
        fill(node, partitions=2)
        gone, other = node.disks.holding("t-0"), node.disks.holding("t-1")
        assert node.stop() == 0
        device = gone.unmount()
        for empty in gone, other:  # the second time, the other disk has taken the path of the absent one
            if empty is other:
                gone.mount(other.unmount())
            node.start()
            node.disks.wait(empty, state="missing")
            assert node.mq("produce", "t", "-p", "0", "--timeout", "1s", input="x\n", check=False).returncode != 0
            fill(node, f"new{empty.index}", 2)
            assert node.stop() == 0 and not list(empty.files.iterdir())
        other.mount(device)
        node.start()
        assert read(node, 0) == read(node, 1) == RECORDS


def test_a_disk_that_is_unmounted_under_the_node_fails():
    with disk_node(2) as node:
        fill(node, partitions=2)
        node.disks.run("umount", "--lazy", node.disks[0].path)
        node.disks.wait(node.disks[0], state="failed")
        fill(node, "u", 2)
        assert not list(node.disks[0].files.iterdir())


def test_a_node_whose_only_disk_was_replaced_starts_to_forget_it():
    with disk_node(1) as node:
        fill(node, partitions=1)
        disk = node.disks[0]
        assert node.stop() == 0
        disk.unmount()
        assert node.spawn().process.wait(60) == 1 and "no disk of log.dirs works" in node.log()
        disk.mount()
        node.start().mq("disk", "forget", "1", disk.path, "--accept-loss", "--yes")
        node.mq("produce", "t", input="new\n")
        assert read(node, 0) == "new\n" and disk.replicas() == ["t-0"]


def test_wrong_disks_stop_the_start_and_nothing_changes():
    with disk_node(2) as node, Node() as stranger:
        fill(node, partitions=2)
        assert node.stop() == stranger.stop() == 0
        first, second, third = *node.disks, node.disks.add()
        (third.files / "meta.properties").write_text("version=1\n")
        assert_refused(node, "Apache Kafka")
        (third.files / "meta.properties").unlink()
        shutil.copy(stranger.data / "mq-directory", third.files)
        assert_refused(node, "belongs to cluster")
        shutil.copy(first.files / "mq-directory", third.files)
        assert_refused(node, "the same disk")
        node.disks.configure(first, second, f"{first.path}/")
        assert_refused(node, "twice")
        node.disks.configure(first, second, node.data / "disk-3")
        assert_refused(node, "is inside")
        node.disks.configure(first, second)
        table = node.data / "disks"
        table.write_text(table.read_text().replace("disk ", "dusk ", 1))
        node.start()  # which rebuilds it
        assert read(node, 0) == read(node, 1) == RECORDS


def test_replicas_that_were_moved_or_copied_by_hand():
    with disk_node(2) as node:
        fill(node, partitions=2)
        node.mq("topic", "trim", "t:0", "--before", "10", "--yes")
        first, second = node.disks.holding("t-0"), node.disks.holding("t-1")
        shutil.copytree(second.files / "t-1", node.base / "old")
        node.mq("produce", "t", "-p", "1", input="new\n")
        assert node.stop() == 0
        shutil.move(first.files / "t-0", second.files / "t-0")
        shutil.move(node.base / "old", first.files / "t-1")
        for _ in range(2):
            node.start()
            assert read(node, 0).split() == RECORDS.split()[10:] and read(node, 1) == RECORDS + "new\n"
            assert first.replicas() == [] and (first.files / "quarantine/t-1").is_dir()
            node.kill()


def test_a_server_properties_grows_from_one_directory_and_is_reordered():
    with Node(start=False) as node:
        properties = node.base / "server.properties"
        node.command = lambda: [MQ, "serve", "--config", str(properties), "--listen", node.address]
        for topic, names in ("a", "a"), ("b", "ab"), ("c", "cba"):
            paths = ",".join(str(node.base / name) for name in names)
            properties.write_text(f"log.dirs={paths}\n")
            node.start()
            fill(node, topic, len(names))
            assert read(node, 0, "a") == RECORDS and node.mq("config", "get", "log.dirs").stdout.strip() == paths
            assert node.stop() == 0
            assert all(list((node.base / name).glob(f"{topic}-*")) for name in names)
            assert f"\nformat={1 if names == 'a' else 3}\n" in (node.base / "a/mq-directory").read_text()
        assert [path.parent.name for path in node.base.glob("*/metadata")] == ["a"]


def test_a_drained_node_is_as_one_that_never_had_several_disks():
    with disk_node(1, start=False) as node:
        node.disks.configure(node.data, node.disks[0])
        fill(node.start(), partitions=2)
        for path in node.disks[0].files.glob("t-*/*.log"):
            os.utime(path, (1_000_000, 1_000_000))
        node.mq("disk", "drain", "1", node.disks[0].path, "--wait", "50s")
        assert 1_000_000 in [path.stat().st_mtime for path in node.data.glob("t-*/*.log")]  # retention counts from it
        assert node.stop() == 0
        node.disks.configure()
        node.start()
        assert read(node, 0) == read(node, 1) == RECORDS and not (node.data / "disks").exists()
        assert node.stop() == 0 and "\nformat=1\n" in (node.data / "mq-directory").read_text()


def test_a_disk_from_a_snapshot_truncates_no_other_replica():
    with disk_cluster(2) as cluster:
        cluster.create("t")
        cluster.mq("produce", "t", input=RECORDS)
        node = cluster.leader("t")
        disk = node.disks.holding("t-0")
        assert node.stop() == 0
        shutil.copytree(disk.files, node.base / "snapshot")
        node.start()
        cluster.wait_in_sync("t", 60)
        cluster.mq("produce", "t", input=RECORDS)
        for each in sorted(cluster.nodes.values(), key=lambda each: each is node):
            each.stop(60)
        disk.unmount()
        disk.mount()
        shutil.copytree(node.base / "snapshot", disk.files, dirs_exist_ok=True)
        cluster.start(60)
        cluster.wait_in_sync("t", 60)
        cluster.wait_equal("t")
        assert read(cluster, 0) == RECORDS * 2 and "has missed a run" in node.log_path.read_text()


def test_the_other_disks_serve_beside_one_that_hangs_until_it_returns():
    for calls in SYNCS, ALL_CALLS:
        with disk_node(2, "--set=log.dir.failure.timeout.ms=5000") as node:
            fill(node, partitions=2)
            disk = node.disks.holding("t-0")
            disk.hang(calls)
            assert node.mq("produce", "t", "-p", "0", "--timeout", "3s", input="x\n", check=False).returncode != 0
            if calls == SYNCS:
                node.disks.wait(disk, state="hung")
                fill(node, "while", 2)
                node.process.terminate()
            assert node.process.wait(60) == 1
            node.start(60)
            node.disks.wait(disk, state="hung")
            fill(node, "after", 2)
            assert read(node, 1) == RECORDS
            disk.repair()
            assert node.process.wait(60) == 1 and "responds again" in node.log()
            assert read(node.start(), 0).startswith(RECORDS)


def test_a_hung_disk_whose_call_fails_stays_out():
    with disk_node(2, "--set=log.dir.failure.timeout.ms=3000") as node:
        fill(node, partitions=2)
        disk = node.disks.holding("t-0")
        disk.hang(SYNCS)
        node.mq("produce", "t", "-p", "0", "--timeout", "1s", input="x\n", check=False)
        node.disks.wait(disk, state="hung")
        disk.fail(SYNCS)
        node.disks.wait(disk, state="failed")
        disk.repair()
        assert not eventually(lambda: not node.running(), 4)


def hang_for_a_while(node, partition):
    disk = node.disks.holding(f"t-{partition}")
    disk.hang(SYNCS)
    node.mq("produce", "t", "-p", str(partition), "--timeout", "1s", input="x\n", check=False)
    node.disks.wait(disk, state="hung")
    disk.repair()


def test_a_hung_disk_does_not_bring_a_failed_one_back():
    with disk_node(3, "--set=log.dir.failure.timeout.ms=3000") as node:
        fill(node)
        failed = node.disks.holding("t-0")
        failed.fail(SYNCS)
        node.mq("produce", "t", "-p", "0", "--timeout", "1s", input="x\n", check=False)
        node.disks.wait(failed, state="failed")
        failed.repair()
        hang_for_a_while(node, 1)
        assert not eventually(lambda: not node.running(), 6), node.log()


def test_a_disk_that_hangs_again_and_again_stops_its_node_ever_more_seldom():
    with disk_node(2, "--set=log.dir.failure.timeout.ms=3000") as node:
        fill(node, partitions=2)
        for _ in range(2):
            hang_for_a_while(node, 0)
            assert node.process.wait(60) == 1
            node.start()
        hang_for_a_while(node, 0)
        assert not eventually(lambda: not node.running(), 6), node.log()


def test_a_node_whose_disks_have_all_hung_can_start_again():
    with disk_node(1, "--set=log.dir.failure.timeout.ms=3000") as node:
        fill(node, partitions=1)
        node.disks[0].hang()
        assert node.process.wait(60) == 1
        node.disks[0].repair()
        assert read(node.start(), 0) == RECORDS


def test_a_cordon_is_checked_at_the_start_and_a_directory_on_the_home_s_disk_is_reported():
    with disk_node(2, start=False) as node:
        mounted, absent = node.disks
        absent.unmount()
        arguments = node.arguments
        node.arguments = [*arguments, f"--set=cordoned.log.dirs={mounted.path}x"]
        assert "is not a log directory" in node.start().log() and node.stop() == 0, node.log()
        node.arguments = [*arguments, f"--set=cordoned.log.dirs={os.path.relpath(absent.path)}/"]
        fill(node.start(), partitions=2)
        assert absent.replicas() == [] and f"{absent.path} and data.dir" in node.log_path.read_text()
        health = node.mq("cluster", "health", "-J").stdout
        assert "disk-shared" in health and absent.path in health and mounted.path not in health


def test_a_cordon_is_checked_with_one_directory_too():
    with Node() as node:
        refused = node.mq("config", "set", "--broker", "1", f"cordoned.log.dirs={node.data}x", check=False)
        assert refused.returncode != 0 and "is not a log directory" in refused.stderr, refused.stderr
        node.mq("config", "set", "--broker", "1", f"cordoned.log.dirs={node.data}/")
        assert node.stop() == 0
        node.arguments = [*node.arguments, f"--set=cordoned.log.dirs={node.data}x"]
        assert "is not a log directory" in node.start().log() and node.stop() == 0, node.log()


def test_a_refused_or_interrupted_start_keeps_the_stop_clean():
    def start_clean():
        node.start()
        assert '"clean":true' in node.log_path.read_text()[node.began:] and "directory-altered" not in node.log(), node.log()
        assert node.stop() == 0

    with disk_node(2) as node:
        fill(node, partitions=2)
        assert node.stop() == 0
        _, unwritable = node.disks.add(), node.disks.add()
        unwritable.fail(WRITES)
        assert node.spawn().process.wait(60) == 1 and f"{unwritable.path} cannot be opened" in node.log()
        unwritable.repair()
        start_clean()

        node.disks[0].hang(SYNCS)
        node.spawn()
        assert eventually(lambda: not (node.disks[0].files / "clean-shutdown").exists(), 60)
        node.process.terminate()
        assert not eventually(lambda: not node.running(), 0.5)
        node.disks[0].repair()
        assert node.process.wait(60) == 0
        start_clean()


def test_the_wait_for_a_new_disk_uses_up_no_threads():
    def attempts():
        return node.log_path.read_text().count('"directory-offline"')

    with disk_node(2, "--set=log.dir.failure.timeout.ms=2000") as node:
        disk = node.disks[0]
        disk.fail()
        node.disks.wait(disk, state="failed")
        disk.unmount()
        disk.mount()
        disk.hang()
        node.mq("disk", "forget", "1", disk.path, "--yes")
        assert eventually(lambda: attempts() == 2, 60) and not eventually(lambda: attempts() > 2, 6)
        node.disks.run("mount", "--options-mode", "ignore", "-o", "remount,bind,ro", disk.path)
        disk.repair()
        assert eventually(lambda: "is not used yet" in node.log(), 60) and attempts() == 2
        node.disks.run("mount", "--options-mode", "ignore", "-o", "remount,bind,rw", disk.path)
        node.disks.wait(disk, state="online")


def test_the_last_disk_of_a_server_properties_is_not_made_anew():
    with Node(start=False) as node:
        properties, disk = node.base / "server.properties", node.base / "a"
        node.command = lambda: [MQ, "serve", "--config", str(properties), "--listen", node.address]
        properties.write_text(f"metadata.log.dir={node.data}\nlog.dirs={disk},{node.base}/b\n")
        fill(node.start(), partitions=2)
        node.mq("disk", "drain", "1", f"{node.base}/b", "--wait", "50s")
        assert node.stop() == 0
        properties.write_text(f"metadata.log.dir={node.data}\nlog.dirs={disk}\n")
        disk.rename(node.base / "unmounted")
        assert node.spawn().process.wait(10) == 1 and not disk.exists()
        (node.base / "unmounted").rename(disk)
        assert read(node.start(), 0) == read(node, 1) == RECORDS


def test_the_log_tools_name_the_disks_that_they_leave_out():
    with Node(start=False) as node:
        home, disk = str(node.data), str(node.base / "disk")
        node.arguments = [*node.arguments, f"--set=log.dirs={home},{disk}"]
        fill(node.start(), partitions=2)
        node.kill()
        for command in "replay", "verify":
            assert f"on each of them: {disk}\n" in node.mq("log", command, home).stderr
            assert "other disks" not in node.mq("log", command, disk).stderr
        assert "other disks" not in node.mq("log", "verify", home, f"{disk}/").stderr
        node.start().mq("disk", "drain", "1", disk, "--wait", "60")
        assert f"on each of them: {disk}\n" in node.mq("quarantine", "list", home, check=False).stderr
