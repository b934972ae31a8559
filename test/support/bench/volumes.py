"""Models of disks: a real file system on a loop device, whose file is served by capped_disk/."""
import argparse
import contextlib
import ctypes
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator

from support.bench.brokers import BenchError
from support.node import ROOT

CAPPED_DISK = os.environ.get("MQ_CAPPED_DISK") or ROOT / "build/perf/capped_disk/capped_disk"
CLONE_NEWNS = 0x20000
SECTOR_BYTES = 512
DIRTY_SECONDS = 8  # the page cache holds what the disk writes in this time; the usual limit would hide the disk from a short run
# Without these, ext4 would initialize its tables during the load.
FORMAT_OPTIONS: dict[str, list[str]] = {"xfs": [], "ext4": ["-E", "lazy_itable_init=0,lazy_journal_init=0"]}


class Unsupported(BenchError):
    """This machine cannot have such a disk."""


@dataclasses.dataclass(frozen=True)
class Model:
    bytes_per_second: float
    iops: float
    latency_us: int
    file_system: str
    is_spinning: bool = False  # then `iops` counts seeks

    @staticmethod
    def add_options(parser: argparse.ArgumentParser, mb_s: float) -> None:
        group = parser.add_argument_group("the model of a cloud volume")
        group.add_argument("--mb-s", type=float, default=mb_s, help=f"cap of reads and writes together, in 10^6 bytes per second (default {mb_s})")
        group.add_argument("--iops", type=float, default=3000, help="cap of operations per second, each up to 256 KiB (default 3000)")
        group.add_argument("--latency-us", type=int, default=1000, help="of each operation (default 1000)")
        group.add_argument("--spinning", action="store_true", help="in place of those three: 150 seeks or 200 MB a second, and no write cache")
        group.add_argument("--fs", choices=FORMAT_OPTIONS, default="xfs", help="the file system (default xfs)")

    @staticmethod
    def from_options(given: argparse.Namespace) -> "Model":
        if min(given.mb_s, given.iops) <= 0 or given.latency_us < 0:
            raise BenchError("--mb-s and --iops must be positive, and --latency-us must not be negative")
        if given.spinning:
            return Model(200e6, 150, 0, given.fs, is_spinning=True)
        return Model(given.mb_s * 1e6, given.iops, given.latency_us, given.fs)


@dataclasses.dataclass(frozen=True)
class Traffic:
    operations: int
    read_bytes: int
    written_bytes: int


def kernel_has(file_system: str) -> bool:
    if file_system in pathlib.Path("/proc/filesystems").read_text().split():
        return True
    return bool(shutil.which("modprobe")) and subprocess.run(["modprobe", "--dry-run", "--quiet", file_system]).returncode == 0


def prepare_process(file_system: str) -> None:
    """Moves the calling thread into a new mount namespace, whose mounts end with its last process. Raises Unsupported."""
    os.environ["PATH"] += ":/usr/sbin"
    missing = [] if os.geteuid() == 0 else ["root, to mount file systems"]
    paths = {"/dev/fuse": "FUSE", "/dev/loop-control": "loop devices", "/sys/block": "the settings of block devices"}
    missing += [f"{name} ({path} is missing or not writable)" for path, name in paths.items() if not os.access(path, os.W_OK)]
    programs = ("mount", "losetup", "blockdev", "fstrim", f"mkfs.{file_system}")
    missing += [f"the program {program}" for program in programs if not shutil.which(program)]
    missing += [] if kernel_has(file_system) else [f"a kernel with {file_system}"]
    if not missing and ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        missing.append("CAP_SYS_ADMIN, for a mount namespace")
    if missing:
        raise Unsupported("the modelled disks need " + "; ".join(missing))
    with needing("a private mount namespace"):
        system("mount", "--make-rprivate", "/")


@contextlib.contextmanager
def needing(what: str) -> Iterator[None]:
    try:
        yield
    except BenchError as error:
        raise Unsupported(f"the modelled disks need {what}: {error}") from error


def system(*command: object) -> str:
    """The command has its own session, so that Ctrl-C does not leave a step half done."""
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, start_new_session=True)
    if done.returncode != 0:
        raise BenchError(f"{' '.join(words)} failed: {done.stderr.strip()}")
    return done.stdout.strip()


class Volume:
    """Mounted at `path` until the stack closes."""

    def __init__(self, file_system: str, stack: contextlib.ExitStack, latency_us: int = 0, size: str = "64GiB") -> None:
        self.file_system, self.stack = file_system, stack
        directory = pathlib.Path(tempfile.mkdtemp(prefix="mq-volume-"))
        stack.callback(directory.rmdir)
        image, self.path = directory / "image", directory / "mounted"
        image.touch()
        stack.callback(image.unlink)
        self.path.mkdir()
        stack.callback(self.path.rmdir)

        # It must outlive Ctrl-C, because unmounting writes to it. It ends when its stdin closes.
        self.server = stack.enter_context(subprocess.Popen([CAPPED_DISK, image, f"--latency-us={latency_us}"], text=True,
                                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True))
        if not (self.server.stdout and self.server.stdout.readline()):
            raise Unsupported("cannot mount a file through FUSE; a container needs /dev/fuse and CAP_SYS_ADMIN")
        with needing("a loop device"):
            self.device = system("losetup", "--find", "--show", "--direct-io=on", "--sizelimit", size, image)
        try:
            stack.callback(os.close, os.open(self.device, os.O_RDONLY))
        finally:
            # The kernel detaches an open device only after its last use, and does so even if the script is killed.
            system("losetup", "--detach", self.device)
        self.sysfs = pathlib.Path("/sys/block", os.path.basename(self.device))
        system(f"mkfs.{file_system}", "-q", *FORMAT_OPTIONS[file_system], self.device)
        self.mount()
        stack.callback(self.unmount)

    def mount(self) -> None:
        system("mount", "-t", self.file_system, "-o", "noatime", self.device, self.path)

    def unmount(self) -> None:
        """The kernel may release the files of a process's io_uring some time after its end."""
        deadline = time.monotonic() + 60
        while str(self.path.resolve()) in pathlib.Path("/proc/thread-self/mounts").read_text():
            try:
                system("umount", self.path)
            except BenchError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.05)

    def command(self, *words: object) -> str:
        print(*words, file=self.server.stdin, flush=True)
        if not (self.server.stdout and (answer := self.server.stdout.readline())):
            raise BenchError(f"capped_disk ended at the command {words[0]}")
        return answer

    def tune(self, name: str, value: object) -> None:
        """A loop device keeps its settings for the next user, so they are put back."""
        stored = self.sysfs / ("bdi/max_ratio" if name == "bdi/max_bytes" else name)  # the kernel keeps the bytes as a ratio
        self.stack.callback(stored.write_text, stored.read_text())
        (self.sysfs / name).write_text(str(value))

    def sync(self) -> None:
        system("sync", "--file-system", self.path)


class CachingVolume(Volume):
    """A disk without caps, whose write cache does not survive a power cut."""

    def __init__(self, file_system: str, stack: contextlib.ExitStack) -> None:
        super().__init__(file_system, stack, size="4GiB")
        self.tune("queue/write_cache", "write back")
        self.command("cache")

    @contextlib.contextmanager
    def failing(self) -> Iterator[None]:
        """No flush completes in the block, and the power fails at its end. The block must send SIGKILL to the users of the
        disk, because later writes and flushes seem to succeed. It must not wait for their end."""
        self.command("stall")
        try:
            yield
        finally:
            self.command("cut")

    def restore_power(self, survival: float, seed: int) -> int:
        """Mounts what the cut has left: each unflushed block with the probability `survival`. Returns the bytes of the others."""
        self.unmount()
        dropped = int(self.command("restore", survival, seed))
        system("blockdev", "--flushbufs", self.device)  # empties the kernel's cache of the device
        self.mount()
        return dropped


class CloudVolume(Volume):
    """A disk with the caps and the queue of a cloud volume. A completed write is durable."""

    def __init__(self, model: Model, stack: contextlib.ExitStack) -> None:
        super().__init__(model.file_system, stack, model.latency_us)
        self.model = model
        if not (self.sysfs / "bdi/max_bytes").exists():
            raise Unsupported("the capped disks need Linux 6.2 or later, to limit the dirty pages of one device")
        settings = {"queue/max_sectors_kb": 256, "queue/nr_requests": 64, "queue/read_ahead_kb": 128, "queue/write_cache": "write through",
                    "bdi/strict_limit": 1, "bdi/max_bytes": int(DIRTY_SECONDS * model.bytes_per_second)}
        if model.is_spinning:
            settings["queue/max_sectors_kb"] = 1024
            self.command("spin")
        for name, value in settings.items():
            self.tune(name, value)
        self.scale_caps(1)
        stack.callback(self.scale_caps, 1000)  # for a quick unmount

    def scale_caps(self, share: float) -> None:
        self.command("caps", share * self.model.bytes_per_second, share * self.model.iops)

    def traffic(self) -> Traffic:
        reads, _, read_sectors, _, writes, _, written_sectors, *_ = map(int, (self.sysfs / "stat").read_text().split())
        return Traffic(reads + writes, read_sectors * SECTOR_BYTES, written_sectors * SECTOR_BYTES)

    def trim(self) -> None:
        """Frees the memory of deleted files."""
        system("fstrim", self.path)


class CacheLimit:
    """A cgroup that limits the memory which its processes take from now on, and so their page cache."""

    def __init__(self, size: int, stack: contextlib.ExitStack) -> None:
        own = re.search(r":memory:(.*)", pathlib.Path("/proc/self/cgroup").read_text())  # only in version 1
        try:
            self.path = pathlib.Path(tempfile.mkdtemp(prefix="mq-bench-", dir=f"/sys/fs/cgroup/memory{own[1]}" if own else "/sys/fs/cgroup"))
            stack.callback(self.path.rmdir)
            (self.path / ("memory.limit_in_bytes" if own else "memory.max")).write_text(str(size))
        except OSError as error:
            raise Unsupported(f"a limit on the page cache needs the memory controller of cgroups: {error}") from error

    def add(self, pid: int) -> None:
        (self.path / "cgroup.procs").write_text(str(pid))
