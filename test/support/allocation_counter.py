"""Counts the heap allocations of a node."""
import pathlib
import subprocess
import sys

from support.node import Node


class AllocationCounter:
    """For a node that has not started."""

    def __init__(self, node: Node) -> None:
        self.path, library = node.base / "allocations", node.base / "allocation_counter.so"
        subprocess.run(["cc", "-O", "-shared", "-fPIC", pathlib.Path(__file__).with_suffix(".c"), "-o", library], check=True)
        self.path.write_bytes(bytes(8))
        node.prefix += ["env", f"LD_PRELOAD={library}", f"ALLOCATION_COUNT={self.path}"]

    def read(self) -> int:
        return int.from_bytes(self.path.read_bytes(), sys.byteorder)
