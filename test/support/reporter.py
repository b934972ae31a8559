"""The requests of a client that pushes its metrics (KIP-714)."""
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

    def subscribe(self):
        """Begins as a new instance. Returns the interval and the prefixes."""
        response = self.client.call("GetTelemetrySubscriptions", 0)
        assert response.errorCode == 0
        self.instance, self.subscription = response.clientInstanceId, response.subscriptionId
        return response.pushIntervalMs, response.requestedMetrics

    def push(self, metrics, is_last=False):
        return self.client.call("PushTelemetry", 0, clientInstanceId=self.instance, subscriptionId=self.subscription, terminating=is_last,
                                metrics=metrics).errorCode
