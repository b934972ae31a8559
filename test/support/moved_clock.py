"""Weeks of a node's life in seconds. Both helpers are for a node that has not started."""
import os
import pathlib
import struct
import subprocess

from support.records import Client


class MovedClock:
    def __init__(self, node):
        self.node, self.minutes, self.path = node, 0, node.base / "clock"
        library = node.base / "moved_clock.so"
        subprocess.run(["cc", "-O", "-shared", "-fPIC", pathlib.Path(__file__).with_suffix(".c"), "-o", library], check=True)
        self.path.write_bytes(bytes(8))
        node.prefix += ["env", f"LD_PRELOAD={library}", f"MOVED_CLOCK={self.path}"]

    def advance(self, minutes):
        self.minutes += minutes
        with self.path.open("r+b") as file:
            os.pwrite(file.fileno(), struct.pack("q", 60 * self.minutes), 0)
        for _ in range(4):  # connections go to the shards in turn, and wake them up
            with Client(self.node.port, 120) as client:
                client.ask(18, 0, b"")


def show_memory_limit(node, limit):
    """The node reads this limit from its control group. Nothing enforces it."""
    mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
    point = next(path for _, path, kind, options, *_ in mounts if kind == "cgroup2" or (kind == "cgroup" and "memory" in options))
    script = f'mount -t tmpfs none "$0" && echo {limit} >"$0/memory.max" && exec "$@"'
    node.prefix = ["unshare", "-rm", "sh", "-c", script, point, *node.prefix]
