"""Loses a cluster with tiered topics, and restores it from its store."""
import contextlib

from support.node import Node
from support.tiered import TIERED, create, fill, wait_tiered


@contextlib.contextmanager
def lost_cluster(store, *arguments):
    """A node with the tiered topic t. At the end it stops, which writes its last copies, and its disk is erased."""
    with Node(*store.arguments, *arguments) as node:
        create(node, "t", **TIERED)
        fill(node, "t", 0, 300)
        node.tiered_end = wait_tiered(node, "t")[0]["tieredEnd"]
        yield node
        assert node.stop() == 0


def restore(node, *words, code=0):
    result = node.mq("tier", "restore", *words, "--yes", check=False)
    assert result.returncode == code, (result.returncode, result.stderr, node.log())
    return result.stderr
