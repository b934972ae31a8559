"""What Kafka's tools are told about followers and dedicated controllers."""
import struct

from support.quorum import Quorum
from support.share_groups import structs, text
from support.transactional import Producer
from support.wire import Raw, eventually, frame

DESCRIBE_QUORUM, DESCRIBE_PRODUCERS = 55, 61
PARTITION = struct.pack(">i", 0)


def describe(node, api, version, topic):
    with Raw(node.port) as raw:
        raw.send(frame(api, version, structs([topic]) + b"\0", flexible=True))
        return raw.receive()


def test_a_follower_describes_its_producers():
    """kafka-transactions find-hanging --broker-id asks about every replica of the broker."""
    with Quorum(1) as cluster:
        producer = Producer(cluster[1], "writer").init()
        cluster.add(2)
        cluster.create("t", partitions=2, replicas=2)
        cluster.wait_in_sync("t", replicas=2)
        index = next(index for index, row in cluster.describe("t").items() if row["leader"] == 1)
        assert producer.add("t", [index]) == 0 and producer.write("t", index, [b"a", b"b", b"c"]) == 0
        expected = struct.pack(">qii", producer.id, producer.epoch, 2)
        for node in cluster.nodes.values():
            assert eventually(lambda: expected in describe(node, DESCRIBE_PRODUCERS, 0, text("t") + struct.pack(">bi", 2, index)), 30)


def test_the_quorum_has_the_address_of_a_dedicated_controller():
    with Quorum(1, brokers=1) as cluster:
        response = describe(cluster[2], DESCRIBE_QUORUM, 2, text("__cluster_metadata") + structs([PARTITION]))
        assert text(cluster[1].host) + struct.pack(">H", cluster[1].peer_port) in response, response
