"""The clients that run during power cuts. They note what the node told them in a crash.Partition, for crash.check()."""
import collections
import dataclasses
import itertools
import struct
import time

import crash
from support.records import Client, batches, keyed, string
from support.wire import frame

WAIT_SECONDS = 120
NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT = 6, 7  # a node that gets too little CPU time may answer with these
_numbers = itertools.count()


@dataclasses.dataclass(frozen=True)
class Shape:
    """A topic, and the requests that its producers send."""
    partitions: int
    segment_bytes: int
    producers: int
    in_flight: int
    batches: int  # in a request
    records: int  # in a batch, at most
    value_bytes: int
    requests: int  # the cut comes within so many of one producer


SHAPES = {
    "lone": Shape(partitions=1, segment_bytes=32 << 10, producers=1, in_flight=1, batches=1, records=1, value_bytes=300, requests=200),
    "keyed": Shape(partitions=48, segment_bytes=32 << 10, producers=3, in_flight=2, batches=16, records=3, value_bytes=300, requests=40),
    "busy": Shape(partitions=1, segment_bytes=1 << 20, producers=1, in_flight=2, batches=1, records=4, value_bytes=8000, requests=100),
    "large": Shape(partitions=2, segment_bytes=2 << 20, producers=1, in_flight=3, batches=1, records=9, value_bytes=100_000, requests=20),
}


def note(partition, base, values):
    for offset, value in enumerate(values, base):
        crash.expect(partition.acked.setdefault(offset, value) == value, "two records have the offset", offset)


class Worker:
    """Like the workers of crash.py, it runs until the node is gone."""

    def __init__(self, topic, partitions, chance):
        self.topic, self.shape, self.random = topic, SHAPES[topic], chance
        self.partitions = [partitions[topic, index] for index in range(self.shape.partitions)]
        self.failure = None

    def run(self, port, stop):
        try:
            with Client(port, WAIT_SECONDS) as client:
                while not stop.is_set():
                    self.step(client)
        except ConnectionError:
            pass
        except Exception as problem:
            self.failure = f"{self.topic}: {problem!r}"


class Producer(Worker):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.unanswered = collections.deque()
        self.responses = 0

    def value(self):
        """lz4 shrinks it by a quarter."""
        size = self.shape.value_bytes
        return (b"%d/" % next(_numbers) + self.random.randbytes(size * 3 // 4)).ljust(size)

    def request(self):
        body = struct.pack(">hhii", -1, self.random.choice([-1, 1]), WAIT_SECONDS * 1000, 1)
        body += string(self.topic) + struct.pack(">i", self.shape.batches)
        sent = {}
        for index in self.random.sample(range(self.shape.partitions), self.shape.batches):
            values = sent[index] = [self.value() for _ in range(self.random.randint(1, self.shape.records))]
            self.partitions[index].sent.update(dict.fromkeys(values))
            data = keyed([(value[:8], value) for value in values], int(time.time() * 1000))
            body += struct.pack(">ii", index, len(data)) + data
        self.unanswered.append(sent)
        return frame(0, 7, body)

    def step(self, client):
        if self.responses > 20 * self.shape.requests:
            time.sleep(10 / self.shape.requests)  # the cut is late, and the disk must not fill up
        while len(self.unanswered) < self.shape.in_flight:
            client.send(self.request())
        if (response := client.receive()) is None:
            raise ConnectionError("closed")
        sent = self.unanswered.popleft()
        for index, error, base, _, _ in struct.iter_unpack(">ihqqq", response[14 + len(self.topic):-4]):
            assert error in (0, NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT), f"Produce got the error {error}"
            if error == 0:
                note(self.partitions[index], base, sent[index])
        self.responses += 1


class Consumer(Worker):
    """Follows partition 0. A record that it gets must survive like an acknowledged one."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.offset = self.partitions[0].seen_start + len(self.partitions[0].seen)

    def step(self, client):
        error, _, data = client.fetch(self.topic, 0, self.offset)
        assert error in (0, NOT_LEADER_OR_FOLLOWER), f"Fetch got the error {error}"
        for base, values in batches(data):
            note(self.partitions[0], base, values)
            self.offset = base + len(values)
        time.sleep(0.01)
