"""Topics at known places and traffic of known size, for the tests of metrics, samples and explanations."""
import time

from support.records import Client, batch, produce, produced
from support.wire import eventually, read_metadata


def place(node, topic, *replica_lists, **configs):
    """Creates a topic with one partition for each list of replicas, as soon as those brokers are online."""
    wanted = dict(name=topic, numPartitions=-1, replicationFactor=-1,
                  assignments=[dict(partitionIndex=index, brokerIds=replicas) for index, replicas in enumerate(replica_lists)],
                  configs=[dict(name=key.replace("_", "."), value=str(value)) for key, value in configs.items()])
    assert eventually(lambda: all(broker in read_metadata(node.port, [])[0] for replicas in replica_lists for broker in replicas), 60), node.log()
    with Client(node.port, timeout=60) as client:
        [result] = client.call("CreateTopics", 2, topics=[wanted], timeoutMs=30000).topics
    assert result.errorCode == 0, result


def send(node, topic, partition=0, batches=10, value=b"x", acks=-1):
    """Sends the batches without waiting in between, each with one record. Returns the bytes that were acknowledged."""
    data = batch([value], int(time.time() * 1000))
    with Client(node.port, timeout=60) as client:
        client.send(b"".join(produce(topic, partition, data, acks, number) for number in range(batches)))
        return sum(len(data) for _ in range(batches) if produced(client.receive())[1] == 0)
