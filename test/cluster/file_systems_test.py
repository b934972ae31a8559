"""A node of an ordinary user on file systems that refuse optimizations, and on one without a free block."""
import contextlib
import errno
import os
import shutil
import subprocess
import threading
import time
import unittest

from support.compacted import put
from support.disks import Disks
from support.node import MQ, Node
from support.records import Client
from support.wire import eventually
from syscall_filter import ALLOW, ERRNO, FilteredNode

LINES = "".join(f"{number:01000}\n" for number in range(3000))
SMALL = ["--set=shards=2", "--set=offsets.topic.num.partitions=1", "--set=group.initial.rebalance.delay.ms=0", "--set=log.retention.check.interval.ms=200"]


def fill(node, topic):
    node.mq("topic", "create", topic, "-p", "1", "-c", "segment.bytes=1048576", "-c", "compression.type=producer")
    node.mq("produce", topic, input=LINES)


def produce_roll_and_crash(node):
    fill(node.start(), "t")
    node.mq("produce", "t", input="last\n")
    node.kill()
    assert node.start().mq("consume", "t", "-e", "-g", "g").stdout == LINES + "last\n"
    node.mq("produce", "t", input=LINES)
    node.mq("cluster", "health", "--wait", "30")


def check_as_ordinary_user(mount):
    if os.geteuid() != 0:
        raise unittest.SkipTest("it needs root, to mount and to change the user")
    with Node(*SMALL, start=False) as node:
        node.base.chmod(0o755)
        script = f"mkdir -m 777 lower upper work volume && touch mq && mount --bind \"$0\" mq && {mount} && echo && cat; umount -l volume"
        with subprocess.Popen(["unshare", "--mount", "sh", "-c", script, os.path.abspath(MQ)], cwd=node.base, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            if not holder.stdout.readline():
                raise unittest.SkipTest(f"this machine refuses: {mount}")
            node.prefix = ["nsenter", f"--target={holder.pid}", "--mount", "--setuid=4000", "--setgid=4000"]
            node.binary, node.data = node.base / "mq", node.base / "volume/data"
            disks = [f"{node.base}/volume/{name}" for name in ("a", "b")]
            subprocess.run([*node.prefix, "mkdir", *disks], check=True)
            node.arguments.append(f"--set=log.dirs={','.join(disks)}")
            produce_roll_and_crash(node)
            used = next(disk for disk in disks if os.path.exists(f"/proc/{holder.pid}/root{disk}/t-0"))
            node.mq("disk", "drain", "1", used, "--wait", "50s")
            assert node.mq("consume", "t", "-e", "-g", "g").stdout == LINES
            node.mq("topic", "delete", "t", "--yes")
            assert node.stop() == 0 and '"level":"error"' not in node.log_path.read_text(), node.log()


def test_bindfs_with_a_forced_owner():
    check_as_ordinary_user("bindfs --force-user=4001 --perms=a+rwX lower volume")


def test_overlayfs():
    check_as_ordinary_user("mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work none volume")


def test_tmpfs():
    check_as_ordinary_user("mount -t tmpfs -o size=256m none volume")


def test_every_optional_call_is_refused():
    calls = "fallocate", "fadvise64", "sync_file_range", "preadv2", "sendfile", "mincore", "statx", "io_uring_setup", "linkat"
    for error in errno.EPERM, errno.EINVAL, errno.EOPNOTSUPP, errno.ENOSYS:
        with FilteredNode(ALLOW, dict.fromkeys(calls, ERRNO + error), *SMALL) as node:
            store = node.base / "store"
            store.mkdir()
            node.arguments.append(f"--set=remote.log.storage.url=file://{store}")
            produce_roll_and_crash(node)
            node.mq("config", "set", "-t", "t", "remote.storage.enable=true")
            assert eventually(lambda store=store: any(path.is_file() for path in store.rglob("[!.]*")), 60), node.log()


@contextlib.contextmanager
def node_on_a_small_disk(*arguments):
    with Node(*SMALL, *arguments, start=False) as node, Disks(node, 1, size="64m", faults=False) as disks:
        disks.configure()
        node.data = f"{disks[0].path}/data"
        node.start()
        yield node, disks[0].files


def take_all_space(files):
    with open(files / "other", "ab", buffering=0) as other, contextlib.suppress(OSError):
        while other.write(bytes(1 << 16)):
            pass


def test_trims_and_retention_free_space_each_time_that_the_disk_is_full():
    with node_on_a_small_disk() as (node, files):
        fill(node, "t")
        assert eventually((files / "data/reserve").exists, 30) and node.stop() == 0
        take_all_space(files)
        node.start()
        for offset in range(1, 6):
            take_all_space(files)
            node.mq("topic", "trim", "t", "--before", str(offset), "--yes")
        take_all_space(files)
        assert eventually(lambda: "writes are refused" in node.log(), 30)
        node.mq("config", "set", "-t", "t", "retention.ms=1", "--yes")
        assert eventually(lambda: shutil.disk_usage(files).free > 1 << 20, 60), node.log()


def test_a_topic_is_deleted_while_another_program_takes_every_free_block():
    with node_on_a_small_disk("--set=disk.reserve.bytes=0") as (node, files):
        fill(node, "kept")
        fill(node, "t")
        is_over = threading.Event()

        def keep_taking():
            while not is_over.wait(0.0001):
                take_all_space(files)

        take_all_space(files)
        taken = (files / "other").stat().st_size
        other = threading.Thread(target=keep_taking)
        other.start()
        try:
            # Until the node notices the full disk, a trim only hides records, which needs no block.
            assert any(node.mq("topic", "trim", "t", "--before", str(offset), "--yes", check=False).returncode == 1 or time.sleep(0.5)
                       for offset in range(1, 20))
            assert eventually(lambda: "retention and trims cannot delete" in node.log(), 30), node.log()
            node.mq("topic", "delete", "t", "--yes")
            assert eventually(lambda: (files / "other").stat().st_size > taken + (2 << 20), 60), node.log()
            node.kill()
        finally:
            is_over.set()
            other.join()
        (files / "other").unlink()
        assert node.start().mq("consume", "kept", "-e").stdout == LINES
        node.mq("cluster", "health", "--wait", "30")


def test_a_topic_that_came_with_an_image_can_be_deleted():
    if subprocess.run(["unshare", "-rm", "true"], check=False).returncode != 0:
        raise unittest.SkipTest("it needs a user namespace")
    with Node(*SMALL) as node:
        fill(node, "old")
        fill(node, "kept")
        assert node.stop() == 0
        node.data.rename(node.base / "lower")
        for directory in node.data, node.base / "upper", node.base / "work":
            directory.mkdir()
        mount = f"cd {node.base} && mount -t overlay -o userxattr,lowerdir=lower,upperdir=upper,workdir=work none {node.data} && cd -"
        if subprocess.run(["unshare", "-rm", "sh", "-c", mount], check=False, capture_output=True).returncode != 0:
            raise unittest.SkipTest("this machine refuses overlayfs")
        node.prefix = ["unshare", "-rm", "sh", "-c", f'{mount} >/dev/null && exec "$@"', "sh"]
        node.start().mq("topic", "delete", "old", "--yes")
        assert eventually(lambda: not os.path.exists(f"/proc/{node.process.pid}/root{node.data}/old-0"), 60), node.log()
        assert node.stop() == 0
        assert node.start().mq("consume", "kept", "-e").stdout == LINES and '"level":"error"' not in node.log_path.read_text()


def test_a_topic_leaves_the_directory_of_another_one_alone():
    """A volume that ignores case shows the directory of orders under the name of Orders. A copy stands in for that."""
    with Node(*SMALL) as node:
        fill(node, "orders")
        twin = shutil.copytree(node.data / "orders-0", node.data / "Orders-0")
        files = {path: path.read_bytes() for path in twin.iterdir()}
        node.mq("topic", "create", "Orders", "-p", "1")
        with Client(node.port, 60) as client:
            assert eventually(lambda: put(client, "Orders", [(b"k", b"v")])[0] != 0 and "another topic" in node.log_path.read_text(), 60)
        node.mq("topic", "delete", "Orders", "--yes")
        node.mq("produce", "orders", input="last\n")
        node.mq("cluster", "health", "--wait", "60")
        assert node.stop() == 0 and {path: path.read_bytes() for path in twin.iterdir()} == files
