"""Fails the disk of a partition's leader."""
from support.records import Client, batch, produce, produced
from support.tiered import WITHIN, settings

SMALL = settings(shards=2, offsets_topic_num_partitions=1, group_initial_rebalance_delay_ms=0)


def read(node, topic, *flags):
    return node.mq("consume", topic, "-e", *flags).stdout.split()


def fail_leader_disk(node, topic):
    disk = node.disks.holding(f"{topic}-0")
    disk.fail()
    with Client(node.port, timeout=WITHIN) as client:
        client.send(produce(topic, 0, batch([b"refused"], 1000), -1, 1))
        assert produced(client.receive())[1] != 0
    return disk
