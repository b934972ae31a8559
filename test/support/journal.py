"""Leaves acknowledged records in the journal that are not yet in their segments."""
import os
import subprocess
import time
import urllib.request

from support import openmetrics
from support.records import Client, batch, batches, produce, produced
from support.wire import eventually

SEGMENT = "00000000000000000000.log"


def is_in_memory(path):
    return subprocess.run(["stat", "-f", "-c", "%T", path], capture_output=True, text=True, check=False).stdout.strip() == "tmpfs"


def metric(port, name):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{port}/metrics", timeout=10) as page:
        return openmetrics.total(openmetrics.parse(page.read().decode()), name)


def send(node, values, partitions=1):
    with Client(node.port) as client:
        for value in values:
            for partition in range(partitions):
                client.send(produce("t", partition, batch([value.encode()], 1), -1, 1))
            assert all(produced(client.receive())[1] == 0 for _ in range(partitions))


def crash_with_records_only_in_the_journal(node, values=("a", "b", "c"), before_the_kill=lambda: None):
    """The segment loses everything after its last sync, as it may in a power cut."""
    node.mq("topic", "create", "t")
    send(node, ["synced"])
    listed = node.data / "partitions"  # a partition is listed after its first sync
    assert eventually(lambda: listed.exists() and "\nt 0 " in listed.read_text(), 60)
    segment = node.data / "t-0" / SEGMENT
    synced = segment.stat().st_size
    send(node, values)
    before_the_kill()
    node.kill()
    os.truncate(segment, synced)


def defer_records(node, http_port):
    """Creates the topic t, and produces until its last record is not in the segment yet. Returns the values."""
    values = []
    with Client(node.port) as client:
        assert client.create_topic("t", 1, **{"compression.type": "producer"}) == 0

        def is_deferred():
            values.append(os.urandom(4500).hex().encode())
            client.send(produce("t", 0, batch(values[-1:], int(time.time() * 1000)), -1, 1))
            assert produced(client.receive())[1] == 0
            return not (node.data / "t-0" / SEGMENT).read_bytes()[-10_000:].count(values[-1][-100:])

        assert eventually(lambda: is_deferred() and metric(http_port, "mq_segment_tail_bytes") > 0, 60, 0)
        assert [found for _, found in batches(client.fetch("t", 0, len(values) - 1)[2])] == [values[-1:]]
    return values
