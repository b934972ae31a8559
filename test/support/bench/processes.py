"""The process of a node, and its CPU time."""
import time

from support.node import Node


def pid_of(node: Node) -> int:
    assert node.process is not None
    return node.process.pid


def cpu_seconds(node: Node) -> float:
    """Of all threads, in a finer unit than that of /proc/PID/stat. The number is what clock_getcpuclockid(3) returns."""
    return time.clock_gettime(~pid_of(node) << 3 | 2)
