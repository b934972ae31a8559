"""A member of a share group that sends raw requests."""
import io
import struct

from support.wire import Raw, eventually, frame

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)


def text(value):
    return bytes([len(value) + 1]) + value.encode()


def structs(items):
    """A compact array of fewer than 127 structures without tags."""
    return bytes([len(items) + 1]) + b"".join(item + b"\0" for item in items)


class Reply(io.BytesIO):
    def take(self, form):
        return struct.unpack(">" + form, self.read(struct.calcsize(">" + form)))

    def length(self):
        value, shift = 0, 0
        while (byte := self.read(1)[0]) & 0x80:
            value, shift = value | (byte & 0x7F) << shift, shift + 7
        return max((value | byte << shift) - 1, 0)

    def skip_bytes(self):
        self.read(self.length())

    def structs(self):
        for _ in range(self.length()):
            yield
            self.read(1)


class Worker(Raw):
    """Resets the group to `start` in the topic `jobs`, and then keeps one share session."""

    def __init__(self, node, group="workers", partitions=1, member="member", start=0):
        super().__init__(node.port, timeout=60)
        self.member, self.start = member, start
        self.group, self.partitions, self.epoch, self.throttle_ms = group, partitions, 0, 0
        self.topic = eventually(self.reset, within=60)
        assert self.topic

    def call(self, api, version, body):
        self.send(frame(api, version, text(self.group) + body + b"\0", flexible=True))
        reply = Reply(self.receive()[5:])
        self.throttle_ms, error = reply.take("ih")
        reply.skip_bytes()
        return error, reply

    def reset(self):
        self.call(10, 3, b"\0")
        error, reply = self.call(91, 0, structs([text("jobs") + structs([struct.pack(">iq", p, self.start) for p in range(self.partitions)])]))
        if error:
            return None
        reply.length()
        reply.skip_bytes()
        return reply.read(16)

    def fetch(self, *acks, records=500):
        """The errors, and the acquired (first, last, deliveries). An acknowledgement is (offset, type)."""
        batches = structs([struct.pack(">qqbb", offset, offset, 2, kind) for offset, kind in acks])
        named = [struct.pack(">i", p) + batches for p in range(self.partitions) if acks or self.epoch == 0]
        limits = struct.pack(">6ib?", self.epoch, 0, 0, records << 12, records, 0, 1, records == 0)
        error, reply = self.call(78, 2, text(self.member) + limits + structs([self.topic + structs(named)]) + structs([]))
        if error:
            return [error]
        self.epoch += 1
        found = []
        reply.take("i")
        for _topic in reply.structs():
            reply.read(16)
            for _partition in reply.structs():
                for form in ("4xh", "h"):
                    found += filter(None, reply.take(form))
                    reply.skip_bytes()
                reply.take("iix")
                reply.skip_bytes()
                found += [reply.take("qqh") for _range in reply.structs()]
        return found

    def records(self, **limits):
        return eventually(lambda: self.fetch(**limits), within=60)


def configure(node, *settings):
    node.mq("config", "set", "--group", "workers", *settings)
