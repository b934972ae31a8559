"""The requests of a client that pushes its metrics (KIP-714). Every list and text in them must be shorter than 127 bytes."""
import struct


def nested(field, content):
    assert len(content) < 128
    return bytes([field << 3 | 2, len(content)]) + content


def metric(name, value, is_counter=False):
    """An OTLP message with one integer. A counter is a delta."""
    points = nested(1, b"\x31" + struct.pack("<q", value))
    data = nested(7, points + b"\x10\x01\x18\x01") if is_counter else nested(5, points)
    return nested(1, nested(2, nested(2, nested(1, name.encode()) + data)))


class Reporter:
    def __init__(self, client):
        self.client, self.instance, self.subscription = client, bytes(16), 0

    def call(self, key, body):
        """Returns the error code and the rest of the response."""
        response = self.client.call(key, 0, b"\0" + body + b"\0")
        return struct.unpack_from(">h", response, 5)[0], response[7:]

    def subscribe(self):
        """Begins as a new instance. Returns the interval and the prefixes."""
        error, rest = self.call(71, bytes(16))
        assert error == 0, error
        self.instance, self.subscription, interval, count = struct.unpack_from(">16si5xi5xB", rest)
        rest, prefixes = rest[35:], []
        for _ in range(count - 1):
            prefixes.append(rest[1:rest[0]].decode())
            rest = rest[rest[0]:]
        return interval, prefixes

    def push(self, metrics, is_last=False):
        return self.call(72, self.instance + struct.pack(">i?bb", self.subscription, is_last, 0, len(metrics) + 1) + metrics)[0]
