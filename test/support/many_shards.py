"""For tests and benchmarks of nodes with many shards: a raw consumer of many partitions, and counts of a node's work."""
import pathlib
import re
import struct

from support.records import Client, batch, produce, produced
from support.wire import eventually


class Consumer(Client):
    """Reads topic t with Fetch v11. `offsets` has the next offset of each partition, in the order of its requests."""

    def __init__(self, node, partitions, has_session=True, rack=""):
        super().__init__(node.port, timeout=60, host=node.host)
        self.offsets, self.named, self.rack = dict.fromkeys(partitions, 0), {}, rack
        self.session, self.epoch = 0, 0 if has_session else -1

    def send_fetch(self, wait_ms=30_000, bytes_min=1, bytes_max=50 << 20, partition_bytes_max=1 << 20):
        wanted = [dict(partition=index, fetchOffset=offset, partitionMaxBytes=partition_bytes_max) for index, offset in self.offsets.items()
                  if not self.session or self.named.get(index) != (offset, partition_bytes_max)]
        self.named = {index: (offset, partition_bytes_max) for index, offset in self.offsets.items()}
        self.send_request("Fetch", 11, maxWaitMs=wait_ms, minBytes=bytes_min, maxBytes=bytes_max, sessionId=self.session,
                          sessionEpoch=self.epoch, topics=[dict(topic="t", partitions=wanted)], rackId=self.rack)

    def receive_fetch(self):
        """{partition: the sizes of its batches}, for each partition of the response."""
        response = self.receive_response("Fetch", 11)
        self.session = response.sessionId
        assert response.errorCode == 0
        self.epoch += self.session != 0
        found = {}
        for row in (row for topic in response.responses for row in topic.partitions):
            index, at = row.partitionIndex, 0
            assert row.errorCode == 0, (index, row.errorCode)
            found[index] = []
            while at < len(row.records or b""):
                base, size, last = struct.unpack_from(">qi11xi", row.records, at)
                assert base == self.offsets[index], (index, base, self.offsets[index])
                self.offsets[index] = base + last + 1
                found[index].append(size + 12)
                at += size + 12
        return found

    def fetch_all(self, **limits):
        self.send_fetch(**limits)
        return self.receive_fetch()


def append(client, partition, data, topic="t"):
    client.send(produce(topic, partition, data, -1, 1))
    return produced(client.receive())[1]


def create_with_records(node, partitions, data, times=1, topic="t"):
    with Client(node.port, timeout=60) as client:
        assert client.create_topic(topic, partitions, compression_type="producer", retention_ms=-1) == 0
        for index in list(range(partitions)) * times:
            assert eventually(lambda index=index: append(client, index, data, topic) == 0, 60)


def wake_ups(node):
    """How often the threads of the shards have slept."""
    total = 0
    for thread in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        status = (thread / "status").read_text()
        if thread.name == str(node.process.pid) or status.startswith("Name:\tmq-shard"):
            total += int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)", status, re.MULTILINE)[1])
    return total


def wake_ups_per_record(node, has_session, records=256):
    """To produce and deliver one record. The node must be new."""
    data = batch([b"x" * 100], 1000)
    create_with_records(node, 64, data)
    with Client(node.port, timeout=60) as producer, Consumer(node, range(64), has_session) as consumer:
        consumer.fetch_all()
        before = wake_ups(node)
        for number in range(records):
            consumer.send_fetch()
            assert append(producer, number % 64, data) == 0
            assert [index for index, sizes in consumer.receive_fetch().items() if sizes] == [number % 64]
        return (wake_ups(node) - before) / records


def serves_consumers(node, partition):
    with Consumer(node, [partition], has_session=False) as consumer:
        consumer.send_fetch(0)
        return consumer.receive_response("Fetch", 11).responses[0].partitions[0].errorCode == 0
