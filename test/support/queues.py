"""A node with a queue of jobs, and a shell for its workers."""
import contextlib

from support.node import Node
from support.shell import Shell

SETTINGS = ("--set", "offsets.topic.num.partitions=1", "--set", "group.share.min.record.lock.duration.ms=1000",
            "--set", "group.share.assignment.interval.ms=0")
# Notes its start, and runs until the file `go` exists.
GATED = """--exec 'echo $MQ_OFFSET:$MQ_DELIVERY_COUNT >> started; until test -e go; do sleep 0.1; done; cat >> done'"""


@contextlib.contextmanager
def queue():
    """A shell with the topic $T, the group $G, and the worker's command $W."""
    with Node(*SETTINGS) as node, Shell(node.address) as sh:
        sh.environment.update(T="jobs", G="workers", W="mq consume jobs --share workers")
        sh("mq topic create $T -p 1")
        yield sh


def lines(sh, name):
    return sorted((sh.home / name).read_text().split()) if (sh.home / name).exists() else []
