"""Brokers without a vote connect to each other only on demand, and must still know each other's address."""
import shutil

from health_test import frozen
from node import MQ, Node, free_port
from quorum import Quorum
from wire import eventually


def check_replication(cluster):
    cluster.create("t", partitions=2, replicas=2, min_insync_replicas=2)
    cluster.wait_in_sync("t", replicas=2)
    for partition in "01":
        cluster.mq("produce", "t", "-p", partition, input="copied\n")


def test_a_copy_of_a_broker_does_not_take_over_its_address():
    with Quorum(1, "--set", "metadata.log.max.record.bytes.between.snapshots=1", brokers=2) as cluster:
        cluster.create("for-a-snapshot", partitions=20, replicas=1)  # the copy finds the other broker in it
        assert eventually(lambda: list((cluster[2].data / "metadata").glob("*.snapshot")), 30)
        with Node(*cluster[2].arguments, start=False) as copy:
            with frozen(cluster[2]):
                shutil.copytree(cluster[2].data, copy.data)
            cluster[2].mq("topic", "create", "sign-of-life", "-r", "1")
            copy.peer_host = "localhost"  # a broker with a host name has a reason to greet the others
            copy.spawn()
            assert eventually(lambda: "quorum-awaited" in copy.log(), 30), copy.log()
        check_replication(cluster)


def move_a_broker(binary):
    """The cluster runs `binary`. One broker returns at another address, with the binary under test."""
    with Quorum(1, brokers=2, prepare=lambda _, node: setattr(node, "binary", binary)) as cluster:
        cluster.create("earlier", replicas=2)
        cluster.wait_in_sync("earlier", replicas=2)
        cluster[2].stop()
        cluster[2].binary, cluster[2].peer_port = MQ, free_port()
        cluster[2].start()
        check_replication(cluster)


def test_a_broker_is_found_at_its_new_address():
    move_a_broker(MQ)
