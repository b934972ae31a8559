"""Nodes with several disks. Each disk is a mount in a mount namespace that belongs to the node and outlives its restarts.

    with disk_node(3) as node:             # or disk_cluster(3), with three such nodes
        disk = node.disks.holding("t-0")   # or node.disks[0]
        disk.fail(SYNCS)
        node.disks.wait(disk, state="failed")

The home, node.data, is an ordinary directory without logs.
"""
import contextlib
import functools
import json
import os
import pathlib
import struct
import subprocess
import tempfile

from support.api import with_api
from support.endings import FAILED_STOP
from support.node import Node
from support.quorum import Quorum
from support.wire import eventually

SYNCS, WRITES, ALL_CALLS = 1, 2, 7  # as in disk_faults.c
FAULT = struct.Struct("6i")
DISKS_MAX = 64


@functools.cache
def fault_library():
    with tempfile.TemporaryDirectory() as directory:
        built = pathlib.Path(directory, "faults.so")
        subprocess.run(["cc", "-shared", "-fPIC", pathlib.Path(__file__).with_name("disk_faults.c"), "-o", built, "-ldl"], check=True)
        return built.read_bytes()


class Disk:
    """A mount point. `path` is its name for the node, and `files` is the same directory for the test."""

    def __init__(self, disks, index):
        self.disks, self.index = disks, index
        self.path = f"{disks.prefix}{index}"
        self.files = pathlib.Path(f"/proc/{disks.holder.pid}/root{self.path}")
        self.device = None
        os.mkdir(self.path)

    def mount(self, device=None, size="128m"):
        """Mounts what unmount() has returned, or a new tmpfs. Without a size it mounts a plain directory, which gets a journal."""
        if device is None:
            device = tempfile.mkdtemp(prefix="device-", dir=self.disks.node.base)
            if size is not None:
                self.disks.run("mount", "-t", "tmpfs", "-o", f"size={size},mode=700", "none", device)
        self.disks.run("mount", "--bind", device, self.path)
        self.device = device

    def unmount(self):
        """Waits until the node has closed the files. Returns the file system, with its data."""
        assert eventually(lambda: self.disks.run("umount", self.path, check=False).returncode == 0, 60, 0.2), f"{self.path} is busy"
        return self.device

    def resize(self, size):
        self.disks.run("mount", "--options-mode", "ignore", "-o", f"remount,size={size}", self.device)

    def replicas(self):
        """The names of the partition directories, such as t-0."""
        return sorted(entry.name for entry in self.files.iterdir() if entry.name.rpartition("-")[2].isdigit())

    def fail(self, calls=ALL_CALLS):
        self._set(calls, 0, 0, 0)

    def hang(self, calls=ALL_CALLS):
        self.disks.node.expected |= {FAILED_STOP}
        self._set(0, calls, 0, 0)

    def slow(self, seconds, megabytes_per_second=None):
        """Syncs run one at a time. Each takes the seconds, and the time of what was written before it."""
        self._set(0, 0, int(seconds * 1e6), int(1e6 / megabytes_per_second) if megabytes_per_second else 0)

    def slow_reads(self, megabytes_per_second):
        self._set(0, 0, 0, 0, reading=int(1000 / megabytes_per_second))

    def use_quota(self):
        """The disk looks far larger than it is."""
        self._set(0, 0, 0, 0, foreign=100_000)

    def repair(self):
        self._set(0, 0, 0, 0)

    def _set(self, *fault, reading=0, foreign=0):
        with open(self.disks.faults, "r+b") as faults:
            os.pwrite(faults.fileno(), FAULT.pack(*fault, reading, foreign), self.index * FAULT.size)


class Disks(list):
    """The disks of a node that has not started yet. Without `faults` they cannot fail, and the node may use io_uring."""

    def __init__(self, node, count, size="128m", faults=True):
        self.node = node
        self.prefix, self.faults = f"{node.base.resolve()}/disk", node.base / "faults"
        self.holder = subprocess.Popen(["unshare", "--map-root-user", "--mount", "sh", "-c", "echo && exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.holder.stdout.readline(), "unshare cannot make a mount namespace"
        self.enter = ["nsenter", f"--target={self.holder.pid}", "--user", "--mount", "--preserve-credentials", "--wd"]
        node.disks, node.prefix = self, list(self.enter)
        if faults:
            self.faults.write_bytes(bytes(DISKS_MAX * FAULT.size))
            (node.base / "faults.so").write_bytes(fault_library())
            node.prefix += ["env", f"LD_PRELOAD={node.base}/faults.so", f"DISK_PREFIX={self.prefix}", f"DISK_FAULTS={self.faults}",
                            "ASAN_OPTIONS=verify_asan_link_order=0"]
        for _ in range(count):
            self.add(size)

    def run(self, *command, check=True):
        """Runs a command where the disks are mounted."""
        result = subprocess.run([*self.enter, *command], capture_output=True, text=True, timeout=120)
        assert not check or result.returncode == 0, (command, result.stdout, result.stderr)
        return result

    def add(self, size="128m"):
        """The node uses the new disk from its next start."""
        self.append(Disk(self, len(self)))
        self[-1].mount(size=size)
        self.configure(*self)
        return self[-1]

    def configure(self, *disks):
        """Sets log.dirs for the next start. Each is a Disk or a path, such as node.data."""
        others = [word for word in self.node.arguments if not str(word).startswith("--set=log.dirs=")]
        paths = ",".join(str(getattr(disk, "path", disk)) for disk in disks)
        self.node.arguments = others + ([f"--set=log.dirs={paths}"] if disks else [])

    def holding(self, replica):
        found = [disk for disk in self if replica in disk.replicas()]
        assert len(found) == 1, f"{replica} is on {[disk.path for disk in found]}"
        return found[0]

    def row(self, disk):
        """Of mq disk list; empty if the disk is not listed."""
        rows = map(json.loads, self.node.mq("disk", "list", "-J", check=False).stdout.splitlines())
        return next((row for row in rows if row["path"] == disk.path), {})

    def wait(self, disk, within=60, **fields):
        assert eventually(lambda: fields.items() <= self.row(disk).items(), within, 0.2), f"{self.row(disk)}\n{self.node.log()}"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.holder.communicate()


@contextlib.contextmanager
def disk_node(count, *arguments, start=True, **options):
    with Node(*arguments, start=False) as node, Disks(node, count, **options):
        with_api(1, node)
        yield node.start() if start else node


@contextlib.contextmanager
def disk_cluster(count, *arguments, nodes=3, brokers=0, start=True, **options):
    with contextlib.ExitStack() as stack:
        def prepare(number, node):
            with_api(number, node)
            stack.enter_context(Disks(node, count, **options))
        yield stack.enter_context(Quorum(nodes, *arguments, brokers=brokers, start=start, prepare=prepare))
