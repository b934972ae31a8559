"""Models of cloud volumes: a real file system on a loop device, whose file is served by capped_disk/."""
import contextlib
import dataclasses
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent / "kafka"))
from brokers import BenchError
from helpers import ROOT

CAPPED_DISK = ROOT / "build/perf/capped_disk/capped_disk"
SECTOR_BYTES = 512
DIRTY_SECONDS = 8  # the page cache holds what the disk writes in this time; the usual limit would hide the disk from a short run
# Without these, ext4 would initialize its tables during the load.
FORMAT_OPTIONS: dict[str, list[str]] = {"xfs": [], "ext4": ["-E", "lazy_itable_init=0,lazy_journal_init=0"]}


@dataclasses.dataclass(frozen=True)
class Model:
    bytes_per_second: float
    iops: float
    latency_us: int
    file_system: str


@dataclasses.dataclass(frozen=True)
class Traffic:
    operations: int
    read_bytes: int
    written_bytes: int


def require_support(file_system: str) -> None:
    missing = [] if os.geteuid() == 0 else ["root, to mount file systems"]
    devices = {"/dev/fuse": "FUSE", "/dev/loop-control": "loop devices"}
    missing += [f"{name} ({path} does not exist)" for path, name in devices.items() if not os.path.exists(path)]
    programs = ("unshare", "losetup", "fstrim", f"mkfs.{file_system}")
    missing += [f"the program {program}" for program in programs if not shutil.which(program, path=f"{os.environ['PATH']}:/usr/sbin")]
    if missing:
        raise BenchError("the capped disks need " + "; ".join(missing))


def system(*command: object) -> str:
    """The command has its own session, so that Ctrl-C does not leave a step half done."""
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, start_new_session=True)
    if done.returncode != 0:
        raise BenchError(f"{' '.join(words)} failed: {done.stderr.strip()}")
    return done.stdout.strip()


class Volume:
    """Mounted at `path` until the stack closes."""

    def __init__(self, model: Model, stack: contextlib.ExitStack) -> None:
        self.model = model
        directory = pathlib.Path(tempfile.mkdtemp(prefix="mq-volume-"))
        stack.callback(directory.rmdir)
        image, self.path = directory / "image", directory / "mounted"
        image.touch()
        stack.callback(image.unlink)
        self.path.mkdir()
        stack.callback(self.path.rmdir)

        # It must outlive Ctrl-C, because unmounting writes to it. It ends when its stdin closes.
        self.server = stack.enter_context(subprocess.Popen([CAPPED_DISK, image, f"--latency-us={model.latency_us}"], text=True,
                                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True))
        if not (self.server.stdout and self.server.stdout.readline()):
            raise BenchError("cannot mount a file through FUSE; a container needs /dev/fuse and CAP_SYS_ADMIN")
        device = system("losetup", "--find", "--show", "--direct-io=on", image)
        self.sysfs = pathlib.Path("/sys/block", os.path.basename(device))
        with contextlib.ExitStack() as attached:
            # Once the device is mounted, this only tells the kernel to detach it after the unmount, even if the script is killed.
            attached.callback(system, "losetup", "--detach", device)
            self.tune(stack)
            system(f"mkfs.{model.file_system}", "-q", *FORMAT_OPTIONS[model.file_system], device)
            system("mount", "-o", "noatime", device, self.path)
            stack.callback(system, "umount", self.path)
        self.scale_caps(1)
        stack.callback(self.scale_caps, 1000)  # for a quick unmount

    def tune(self, stack: contextlib.ExitStack) -> None:
        """Gives the device the queue of a cloud volume. A loop device keeps its settings for the next user, so they are put back."""
        if not (self.sysfs / "bdi/max_bytes").exists():
            raise BenchError("the capped disks need Linux 6.2 or later, to limit the dirty pages of one device")
        settings = {"queue/max_sectors_kb": 256, "queue/nr_requests": 64, "queue/read_ahead_kb": 128, "queue/write_cache": "write through",
                    "bdi/strict_limit": 1, "bdi/max_bytes": int(DIRTY_SECONDS * self.model.bytes_per_second)}
        for name, value in settings.items():
            stored = self.sysfs / ("bdi/max_ratio" if name == "bdi/max_bytes" else name)  # the kernel keeps the bytes as a ratio
            stack.callback(stored.write_text, stored.read_text())
            (self.sysfs / name).write_text(str(value))

    def scale_caps(self, share: float) -> None:
        print(share * self.model.bytes_per_second, share * self.model.iops, file=self.server.stdin, flush=True)

    def traffic(self) -> Traffic:
        reads, _, read_sectors, _, writes, _, written_sectors, *_ = map(int, (self.sysfs / "stat").read_text().split())
        return Traffic(reads + writes, read_sectors * SECTOR_BYTES, written_sectors * SECTOR_BYTES)

    def sync(self) -> None:
        system("sync", "--file-system", self.path)

    def trim(self) -> None:
        """Frees the memory of deleted files."""
        system("fstrim", self.path)
