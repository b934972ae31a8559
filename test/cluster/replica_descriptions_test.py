"""What Kafka's tools are told about followers and dedicated controllers."""
from support.quorum import Quorum
from support.transactional import Producer
from support.wire import Raw, eventually


def producers(node, partition):
    with Raw(node.port) as client:
        [topic] = client.call("DescribeProducers", 0, topics=[dict(name="t", partitionIndexes=[partition])]).topics
    return [(each.producerId, each.producerEpoch, each.lastSequence) for each in topic.partitions[0].activeProducers]


def test_a_follower_describes_its_producers():
    """kafka-transactions find-hanging --broker-id asks about every replica of the broker."""
    with Quorum(1) as cluster:
        producer = Producer(cluster[1], "writer").init()
        cluster.add(2)
        cluster.create("t", partitions=2, replicas=2)
        cluster.wait_in_sync("t", replicas=2)
        index = next(index for index, row in cluster.describe("t").items() if row["leader"] == 1)
        assert producer.add("t", [index]) == 0 and producer.write("t", index, [b"a", b"b", b"c"]) == 0
        for node in cluster.nodes.values():
            assert eventually(lambda: (producer.id, producer.epoch, 2) in producers(node, index), 30)


def test_the_quorum_has_the_address_of_a_dedicated_controller():
    with Quorum(1, brokers=1) as cluster, Raw(cluster[2].port) as client:
        response = client.call("DescribeQuorum", 2, topics=[dict(topicName="__cluster_metadata", partitions=[dict(partitionIndex=0)])])
        assert (cluster[1].host, cluster[1].peer_port) in [(each.host, each.port) for node in response.nodes for each in node.listeners]
