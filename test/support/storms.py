"""Applications that misbehave, as raw requests: for the tests of limits, the soak and perf/neighbours.py.
They pack their own bytes, because the codec is too slow for a storm."""
import asyncio
import contextlib
import resource
import struct
import time

from support.records import batch, string
from support.wire import frame

resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
CULPRIT = b"culprit"
ALL_METADATA = frame(3, 1, struct.pack(">i", -1), client=CULPRIT)


def each_partition(topic, count, rest):
    return struct.pack(">i", 1) + string(topic) + struct.pack(">i", count) + b"".join(struct.pack(">i", index) + rest for index in range(count))


def new_session(topic, partitions, wait_ms=0):
    """Fetch v7 with epoch 0."""
    head = struct.pack(">4ib2i", -1, wait_ms, 1, 1 << 20, 0, 0, 0)
    return frame(1, 7, head + each_partition(topic, partitions, struct.pack(">qqi", 0, -1, 1 << 20)) + bytes(4), client=CULPRIT)


def first_batches(topic, partitions, producer, client=CULPRIT):
    """Produce v8. The first error is at 18 + len(topic) of its response."""
    data = batch([b"x"], int(time.time() * 1000), producer, 0, 0)
    return frame(0, 8, struct.pack(">hhi", -1, -1, 30000) + each_partition(topic, partitions, struct.pack(">i", len(data)) + data), client=client)


def commit(group, topic, partitions=1, metadata=""):
    """OffsetCommit v2. Its response ends with an error."""
    head = string(group) + struct.pack(">ihq", -1, 0, -1)
    return frame(8, 2, head + each_partition(topic, partitions, bytes(8) + string(metadata)), client=CULPRIT)


def init_transactions(name):
    """InitProducerId v1. The error is at 8 of its response."""
    return frame(22, 1, string(name) + struct.pack(">i", 60000), client=CULPRIT)


def crowd(port, clients, requests, within, tls=None, stays=True):
    """So many clients connect at once, and each sends requests(its number). A client that is cut off begins again.
    Returns how many have got all their responses in time. With `stays`, they keep their connections until then."""
    writers = []

    async def client(number):
        while True:
            try:
                reader, writer = await asyncio.open_connection("127.0.0.1", port, ssl=tls)
                writers.append(writer)
                for request in requests(number):
                    writer.write(request)
                    await reader.readexactly(int.from_bytes(await reader.readexactly(4)))
                if not stays:
                    writer.close()
                return
            except (OSError, EOFError):
                await asyncio.sleep(0.2)

    async def run():
        done, pending = await asyncio.wait([asyncio.create_task(client(number)) for number in range(clients)], timeout=within)
        for task in pending:
            task.cancel()
        for writer in writers:
            with contextlib.suppress(AttributeError):  # a TLS transport that is closed already
                writer.transport.abort()
        return len([task.result() for task in done])

    return asyncio.run(run())
