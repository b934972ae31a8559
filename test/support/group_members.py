"""Members of consumer groups by hand. They send only what a test tells them to, so they can misbehave on purpose."""
import struct
import uuid

from support.records import Client, batch, produce, produced
from support.transactional import text
from support.wire import eventually, frame

NOT_READY = (3, 5, 6, 14, 15, 16)  # a leader or coordinator is not there yet
LONG_MS = 600_000
# Sessions that no pause of a test outlasts, and rebalances without a delay.
PATIENT = {"group.initial.rebalance.delay.ms": 0, "group.min.session.timeout.ms": 100, "offsets.topic.num.partitions": 3,
           "group.consumer.session.timeout.ms": LONG_MS, "group.consumer.max.session.timeout.ms": LONG_MS,
           "transaction.state.log.num.partitions": 2, "durability": "page-cache", "shards": 2}


def compact(value):
    assert value is None or len(value) < 127
    return b"\0" if value is None else bytes([len(value) + 1]) + value.encode()


def blob(data):
    return struct.pack(">i", len(data)) + data


def until_ready(attempt):
    """attempt() returns an error code."""
    errors = []
    assert eventually(lambda: errors.append(attempt()) or errors[-1] not in NOT_READY, 60), errors[-1]
    return errors[-1]


def append(node, topic, partition, count, time_ms):
    """One batch, to the partition's leader."""
    with Client(node.port, timeout=60) as client:
        def attempt():
            client.send(produce(topic, partition, batch([b"x"] * count, time_ms), -1, 1))
            return produced(client.receive())[1]
        assert until_ready(attempt) == 0


class Outsider(Client):
    """Commits without joining. `node` is the group's coordinator."""

    def __init__(self, node, group, topic):
        super().__init__(node.port, timeout=120)
        self.group, self.topic, self.id, self.generation = group, topic, "", -1
        self.ask(10, 0, text(group))  # FindCoordinator creates __consumer_offsets

    def commit(self, offsets, retention_ms=-1):
        """By partition."""
        body = text(self.group) + struct.pack(">i", self.generation) + text(self.id) + struct.pack(">qi", retention_ms, 1) + text(self.topic)
        body += struct.pack(">i", len(offsets)) + b"".join(struct.pack(">iq", *item) + text("") for item in offsets.items())
        assert until_ready(lambda: struct.unpack(">h", self.ask(8, 2, body)[-2:])[0]) == 0
        return self

    def ask_flexible(self, api, version, body):
        self.send(frame(api, version, body + b"\0", flexible=True))
        return self.receive()[5:]

    def ask_past_throttle(self, api, version, body):
        return self.ask_flexible(api, version, body)[4:]


class ClassicMember(Outsider):
    def begin_join(self, poll_ms=LONG_MS, session_ms=LONG_MS):
        subscription = struct.pack(">hi", 0, 1) + text(self.topic) + struct.pack(">i", -1)
        body = text(self.group) + struct.pack(">ii", session_ms, poll_ms) + text(self.id) + text("consumer")
        self.send(frame(11, 2, body + struct.pack(">i", 1) + text("range") + blob(subscription)))

    def join_only(self, **timeouts):
        def attempt():
            self.begin_join(**timeouts)
            answer, at = self.receive(), 14
            error, self.generation = struct.unpack_from(">hi", answer, 8)
            for _ in ("protocol", "leader", "member"):
                length = max(struct.unpack_from(">h", answer, at)[0], 0)
                self.id, at = answer[at + 2:at + 2 + length].decode(), at + 2 + length
            return error
        assert until_ready(attempt) == 0
        return self

    def join(self, partitions=(0,), **timeouts):
        """As the only member, which assigns itself these partitions."""
        self.join_only(**timeouts)
        assignment = struct.pack(">hi", 0, 1) + text(self.topic) + struct.pack(f">i{len(partitions)}ii", len(partitions), *partitions, -1)
        self.ask(14, 1, self.identity() + struct.pack(">i", 1) + text(self.id) + blob(assignment))
        return self

    def identity(self):
        return text(self.group) + struct.pack(">i", self.generation) + text(self.id)

    def heartbeat(self):
        self.ask(12, 1, self.identity())

    def leave(self, reason=None):
        self.ask_flexible(13, 5, compact(self.group) + b"\2" + compact(self.id) + compact(None) + compact(reason) + b"\0")
        self.id = ""


class ConsumerMember(Outsider):
    """Of the consumer protocol. It never reports its partitions, so it never revokes one."""

    def beat(self, epoch, wishes=b"\xff\xff\xff\xff\0\0\0"):
        answer = self.ask_flexible(68, 0, compact(self.group) + compact(self.id) + struct.pack(">i", epoch) + b"\0\0" + wishes)
        error, = struct.unpack_from(">h", answer, 4)
        if error == 0:
            self.generation, = struct.unpack_from(">i", answer, 8 + len(self.id))
        return error

    def join(self, poll_ms=LONG_MS):
        self.id = f"-{uuid.uuid4()}"  # as a member id of Java may begin
        wishes = struct.pack(">i", poll_ms) + b"\2" + compact(self.topic) + b"\0\1"
        assert until_ready(lambda: self.beat(0, wishes)) == 0
        return self

    def heartbeat(self):
        self.beat(self.generation)

    def leave(self):
        assert self.beat(-1) == 0


def only_topic(topic, *partitions):
    """A list of one topic, whose partitions are already encoded."""
    return b"\2" + compact(topic) + bytes([len(partitions) + 1]) + b"".join(partitions) + b"\0"


class ShareAdmin(Outsider):
    """Each call returns the first error of the response, which is 0 on success."""

    def reset(self, start, partition=0):
        topics = only_topic(self.topic, struct.pack(">iqb", partition, start, 0))
        answer = self.ask_past_throttle(91, 0, compact(self.group) + topics)
        return struct.unpack_from(">h", answer)[0] or struct.unpack_from(">h", answer, 26 + len(self.topic))[0]

    def forget(self):
        answer = self.ask_past_throttle(92, 0, compact(self.group) + b"\2" + compact(self.topic) + b"\0")
        return struct.unpack_from(">h", answer)[0] or struct.unpack_from(">h", answer, 21 + len(self.topic))[0]

    def join(self):
        body = compact(self.group) + compact("member") + bytes(5) + b"\2" + compact(self.topic)
        return struct.unpack_from(">h", self.ask_past_throttle(76, 1, body))[0]

    def describe(self):
        return struct.unpack_from(">h", self.ask_past_throttle(77, 1, b"\2" + compact(self.group) + b"\0"), 1)[0]

    def progress(self):
        """Not an error, but (start, lag) of each partition of the group's only topic. Empty if none is shown."""
        answer = self.ask_past_throttle(90, 1, b"\2" + compact(self.group) + b"\0\0")[2 + len(self.group):]
        at = 18 + len(self.topic)
        return [struct.unpack_from(">4xq4xq", answer, at + 1 + 28 * i) for i in range(answer[at] - 1)] if answer[0] > 1 else []


class StreamsMember(Outsider):
    def join(self, changelog, topology_epoch=0):
        """Joins, or joins again, with one stateful subtopology. Returns the error and the whole response."""
        part = compact("0") + b"\2" + compact(self.topic) + b"\1\2" + compact(changelog) + bytes(6) + b"\1\0" + b"\1\1\1\0"
        body = compact(self.group) + compact("member") + bytes(10) + struct.pack(">ibi", LONG_MS, 1, topology_epoch) + b"\2" + part + b"\0"
        answer = self.ask_past_throttle(88, 1, body + b"\1\1\1" + compact("process") + b"\xff\0\0\0\0")
        return struct.unpack_from(">h", answer)[0], answer
