"""Records that are not ready are never answered as no records. The simulation has slow disks and compaction."""
import concurrent.futures
import os
import struct

from support import tiered
from support.api import with_api
from support.held_store import node_with_held_store
from support.node import Node
from support.records import Client, batch, keyed, string
from support.tiered import NOT_LEADER
from support.wire import eventually

NO_SESSION, NEW_SESSION = -1, 0
CORRUPT = 2


def fetch(node, offsets, epoch=NO_SESSION, bytes_max=1 << 20, software=None):
    """Fetch v7 of topic t without a wait, as {partition: (error, whether it has records)}."""
    body = struct.pack(">iiiibiii", -1, 0, 0, bytes_max, 0, 0, epoch, 1) + string("t") + struct.pack(">i", len(offsets))
    body += b"".join(struct.pack(">iqqi", partition, offset, -1, bytes_max) for partition, offset in offsets.items())
    with Client(node.port, timeout=60) as client:
        if software:  # ApiVersions v3: the header's tags, two compact strings, and the body's tags
            client.ask(18, 3, bytes([0, len(software) + 1]) + software.encode() + b"\x021\x00")
        answer = client.ask(1, 7, body + struct.pack(">i", 0))
    found, at = {}, 4 + 2 + 4 + 4 + 3 + 4
    for _ in offsets:
        partition, error, *_, length = struct.unpack_from(">ihqqqii", answer, at)
        found[partition] = error, length > 0
        at += 38 + max(length, 0)
    return found


def test_the_first_fetch_after_a_restart_waits_for_the_check_of_a_large_segment():
    with Node() as node:
        tiered.create(node, "t", segment_bytes=66 << 20, compression_type="producer", retention_ms=-1)
        large = batch([os.urandom(900_000)], 1000)
        for _ in range(80):
            tiered.send(node, "t", large)
        for epoch in NO_SESSION, NEW_SESSION:
            assert node.stop() == 0
            node.start()
            with tiered.Reader(node) as reader:
                assert eventually(lambda: reader.position("t", -1)[2] == 80, 60)
            assert fetch(node, {0: 0}, epoch) == {0: (0, True)}


def test_readers_of_a_slow_store_get_an_error_or_the_records_of_other_partitions():
    with node_with_held_store("t") as node, concurrent.futures.ThreadPoolExecutor(8) as pool:
        tiered.fill(node, "t", 0, 5, partition=1)
        alone = [pool.submit(fetch, node, {0: 0, 1: 5}, epoch) for epoch in (NO_SESSION, NEW_SESSION)]
        page = pool.submit(node.api.request, "GET", "/topics/t/records", partition=0)
        for epoch in NO_SESSION, NEW_SESSION:
            assert fetch(node, {0: 0, 1: 0}, epoch, bytes_max=1) == {0: (0, False), 1: (0, True)}
            assert fetch(node, {0: 0, 9: 0}, epoch) == {0: (NOT_LEADER, False), 9: (3, False)}
        mixed = node.api.get("/topics/t/records")
        assert [record["partition"] for record in mixed["records"]] == [1] * 5, mixed
        assert [error["partition"] for error in mixed["errors"]] == [0], mixed
        searched = node.api.get("/topics/t/search", grep="absent", timeout_ms=1500)
        assert [error["partition"] for error in searched["errors"]] == [0], searched
        assert fetch(node, {0: 0}, software="mq") == {0: (0, False)}
        assert [each.result() for each in alone] == [{0: (NOT_LEADER, False), 1: (0, False)}] * 2
        assert page.result().status >= 500 and b"still being loaded" in page.result().body, page.result()

        node.store_answers.set()
        assert fetch(node, {0: 0}) == {0: (0, True)}
        assert node.api.get("/topics/t/records", partition=0)["records"][0]["offset"] == 0


def test_a_gap_that_ends_at_a_damaged_batch_is_not_taken_for_the_end():
    with with_api(1, Node("--set", "log.cleaner.backoff.ms=100", start=False)).start() as node:
        def offsets():
            return [record["offset"] for record in node.api.get("/topics/t/records", offset=0)["records"]]

        tiered.create(node, "t", 1, **tiered.LOCAL, cleanup_policy="compact", min_cleanable_dirty_ratio=0.01)
        for i in range(36):  # offset 6 is the last of its segment
            tiered.send(node, "t", keyed([(b"twice" if i in (6, 20) else b"k%02d" % i, b"v" * 1000)], 1000 + i))
        assert eventually(lambda: 6 not in offsets(), 60)
        assert node.stop() == 0
        with open(next(node.data.rglob("t-0/00000000000000000007.log")), "r+b") as segment:
            segment.seek(500)
            segment.write(b"XX")
        node.start()
        assert eventually(lambda: fetch(node, {0: 7})[0][0] == CORRUPT, 60)  # repeated reads make the broker check it
        assert fetch(node, {0: 6}) == {0: (CORRUPT, False)}
        page = node.api.get("/topics/t/records", offset=0)
        assert not page["at_end"] and [error["partition"] for error in page["errors"]] == [0], page
