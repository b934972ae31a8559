"""Brokers without a vote connect to each other only on demand, and must still know each other's address."""
import shutil

from support.health import frozen
from support.node import MQ, Node
from support.quorum import Quorum
from support.replication import check_replication, move_a_broker
from support.wire import eventually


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


def test_a_broker_is_found_at_its_new_address():
    move_a_broker(MQ)
