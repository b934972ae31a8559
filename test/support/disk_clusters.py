"""Two brokers with several disks, and partitions at known places on them."""
import contextlib

from support.disks import disk_cluster
from support.records import Client, batch, produce, produced
from support.tiered import WITHIN, settings
from support.traffic import place

SMALL = settings(shards=1, disk_reserve_bytes=0, min_insync_replicas=1)


@contextlib.contextmanager
def two_brokers(directories, *arguments, size="32m"):
    """The brokers are the nodes 2 and 3. A single directory is data.dir."""
    with disk_cluster(directories, *SMALL, *arguments, nodes=1, brokers=2, size=size, start=False) as cluster:
        for node in cluster.nodes.values():
            if directories == 1:
                node.data = node.disks[0].path
                node.disks.configure()
        yield cluster.start()


def is_acknowledged(cluster, topic, partition=0):
    """Tries one write at the leader."""
    leader = cluster.describe(topic, cluster[3])[partition]["leader"]
    with contextlib.suppress(OSError, KeyError, TypeError), Client(cluster[leader].port, timeout=1) as client:
        client.send(produce(topic, partition, batch([b"x"], 1000), -1, 1))
        return produced(client.receive())[1] == 0
    return False


def create_on(cluster, topic, *replicas):
    place(cluster.any(), topic, replicas, retention_ms=-1, compression_type="producer")
    cluster.wait_in_sync(topic, WITHIN, replicas=len(replicas))


def health(node):
    return node.mq("cluster", "health", "-J", check=False).stdout
