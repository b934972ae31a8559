"""One Fetch decompresses many large partitions for a client that does not decode lz4."""
import random
import struct
import time

from support.node import Node
from support.records import Client, batch, batches, produce, produced, string
from support.wire import eventually, fetch_request

PARTITIONS = 10
KB = 1000


def fill(client):
    """Returns the values of each partition, one for each batch. Large partitions lie between small ones."""
    rng = random.Random(1)
    shapes = [[150] * 6, [700, 90, 90], [90] * 8, [3] * 4, [90, 500, 1, 200]]
    logs = [[rng.randbytes(size * KB // 2) + bytes(size * KB // 2) for size in shapes[index % len(shapes)]] for index in range(PARTITIONS)]
    assert client.create_topic("t", PARTITIONS) == 0
    for index, values in enumerate(logs):
        for value in values:
            client.send(produce("t", index, batch([value], int(time.time() * 1000)), -1, 1))
            assert produced(client.receive())[1] == 0
    return logs


def fetch(client, session, epoch, offsets, total_max, partition_max):
    """Fetch v7. Returns the session id and the bytes of the partitions that have any."""
    body = struct.pack(">iiiibiii", -1, 0, 0, total_max, 0, session, epoch, 1) + string("t") + struct.pack(">i", len(offsets))
    body += b"".join(struct.pack(">iqqi", index, offset, -1, partition_max) for index, offset in offsets.items())
    answer = client.ask(1, 7, body + struct.pack(">i", 0))
    error, session, topics = struct.unpack_from(">4xhii", answer)
    assert error == 0 and topics <= 1, (error, topics)
    found, at = {}, 21
    while at < len(answer):
        index, error, length = struct.unpack_from(">ih28xi", answer, at)
        assert error == 0, error
        at += 38 + max(length, 0)
        if length > 0:
            found[index] = answer[at - length:at]
    return session, found


def read_all(client, logs, in_session, total_max, partition_max):
    """Checks the limits and the records. Returns the partitions of each response."""
    offsets = dict.fromkeys(range(PARTITIONS), 0)
    session, named, responses = 0, offsets, []
    while any(offsets[index] < len(log) for index, log in enumerate(logs)):
        assert len(responses) < 200, offsets
        session, found = fetch(client, session, len(responses) if in_session else -1, named, total_max, partition_max)
        assert (session != 0) == in_session
        last_sizes = [0]
        for index, data in found.items():
            for base, values in batches(data):
                assert base == offsets[index] and values == [logs[index][base]], (index, base)
                offsets[index] += 1
            # A limit is passed by one batch at most.
            last_sizes.append(len(batch([logs[index][offsets[index] - 1]], 0)))
            assert len(data) - last_sizes[-1] < partition_max, (index, len(data), partition_max)
        assert sum(map(len, found.values())) - max(last_sizes) < total_max, (total_max, partition_max)
        named = {index: offsets[index] for index in found} if in_session else offsets
        responses.append(set(found))
    return responses


def test_the_limits_hold_and_every_partition_is_read_to_its_end():
    limits = [(1, 1), (1, 1000 * KB), (300 * KB, 100 * KB), (1000 * KB, 200 * KB), (1500 * KB, 400 * KB), (1000 * KB, 2**31 - 1),
              (2**31 - 1, 200 * KB), (50_000 * KB, 1000 * KB)]
    with Node("--set", "shards=2") as node, Client(node.port, 60) as client:
        logs = fill(client)
        assert next((node.data / "t-0").glob("*.log")).read_bytes()[22] & 7 == 3  # lz4
        for in_session in False, True:
            for total_max, partition_max in limits:
                responses = read_all(client, logs, in_session, total_max, partition_max)
                if in_session:  # the partitions take turns
                    assert len(set().union(*responses[:2 * PARTITIONS])) == PARTITIONS, (total_max, partition_max, responses)
            assert len(responses[0]) > 1


def test_the_minimum_counts_decompressed_bytes_and_a_client_can_be_taken_off_lz4():
    with Node("--set", "fetch.lz4.clients=raw") as node, Client(node.port, 20) as client:
        assert client.create_topic("t", 1) == 0
        client.send(produce("t", 0, batch([bytes(40 * KB)], int(time.time() * 1000)), -1, 1))
        assert produced(client.receive())[1] == 0

        def received(bytes_min):
            client.send(fetch_request(b"t", wait_ms=600_000, bytes_min=bytes_min))
            return len(client.receive())

        assert received(1) < KB
        node.mq("config", "set", "--all-brokers", "fetch.plain.clients=*")
        assert eventually(lambda: received(1) > 40 * KB)
        assert received(10 * KB) > 40 * KB
