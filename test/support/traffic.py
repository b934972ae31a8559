"""Topics at known places and traffic of known size, for the tests of metrics, samples and explanations."""
import struct
import time

from support.records import Client, batch, produce, produced, string
from support.wire import eventually, read_metadata


def place(node, topic, *replica_lists, **configs):
    """Creates a topic with one partition for each list of replicas, as soon as those brokers are online."""
    body = struct.pack(">i", 1) + string(topic) + struct.pack(">ihi", -1, -1, len(replica_lists))
    for partition, replicas in enumerate(replica_lists):
        body += struct.pack(f">ii{len(replicas)}i", partition, len(replicas), *replicas)
    body += struct.pack(">i", len(configs)) + b"".join(string(key.replace("_", ".")) + string(str(value)) for key, value in configs.items())
    assert eventually(lambda: all(broker in read_metadata(node.port, [])[0] for replicas in replica_lists for broker in replicas), 60), node.log()
    with Client(node.port, timeout=60) as client:
        answer = client.ask(19, 2, body + struct.pack(">ib", 30000, 0))
    assert struct.unpack_from(">h", answer, 10 + len(topic))[0] == 0, answer


def send(node, topic, partition=0, batches=10, value=b"x", acks=-1):
    """Sends the batches without waiting in between, each with one record. Returns the bytes that were acknowledged."""
    data = batch([value], int(time.time() * 1000))
    with Client(node.port, timeout=60) as client:
        client.send(b"".join(produce(topic, partition, data, acks, number) for number in range(batches)))
        return sum(len(data) for _ in range(batches) if produced(client.receive())[1] == 0)
