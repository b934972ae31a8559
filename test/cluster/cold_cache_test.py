"""A node after a start that has read no segment, with an empty page cache."""
import os
import pathlib
import time

import pytest
from support import transactional
from support.api import api_node
from support.node import Node
from support.records import Client, batch, keyed, sealed
from support.share_groups import ACCEPT, Worker
from support.tiered import send, settings
from support.transactional import Producer, committed_offset, visible
from support.wire import eventually

# A read with RWF_NOWAIT does not wait for its missing page, but counts it.
UNAWAITED_BYTES = 16 << 10


def evict(node):
    for path in node.data.glob("*-[0-9]*/*"):
        with path.open() as file:
            os.fdatasync(file)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def bytes_read(node):
    """By the event loops, and by the other threads."""
    read = [0, 0]
    for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        is_loop = task.name == str(node.process.pid) or (task / "comm").read_text().startswith("mq-shard")
        read[not is_loop] += int((task / "io").read_text().partition("read_bytes:")[2].split()[0])
    return read


def test_no_event_loop_reads_from_the_disk():
    internal = {f"{name}_num_partitions": 1 for name in ("offsets_topic", "transaction_state_log")}
    with api_node(*settings(log_scrub_bytes_per_second=0, **internal)) as node:
        node.mq("topic", "create", "jobs", "-p", "1", "-c", "segment.bytes=1048576", "-c", "compression.type=producer")
        producer = Producer(node, "writer")
        producer.init()
        for number in range(100):
            assert producer.add("jobs", [0]) == producer.write("jobs", 0, [b"%d" % number + b"." * 30_000]) == 0
            assert producer.commit("readers", "jobs", number) == producer.end(commits=number % 2 == 1) == 0

        def share():
            with Worker(node, group=f"workers{time.time_ns()}", start=100) as worker:
                return worker.records(records=1) == [(100, 100, 1)] and worker.fetch((100, ACCEPT), records=1)

        def ask(question):
            with Client(node.port) as client:
                return question(client)

        uses = {
            "committed records": lambda: len(visible(node, "jobs", 0)) == 50,
            "the middle": lambda: node.mq("consume", "jobs", "-o", "110", "-n", "1").stdout.startswith("55."),
            "a time": lambda: ask(lambda client: client.offset("jobs", 0, 1)) == (0, 0),
            "a search": lambda: node.api.get("/topics/jobs/search", grep="^77"),
            "a share group": share,
            "an append": lambda: send(node, "jobs", batch([b"new"], int(time.time() * 1000))) >= 200,
        }

        def read_by_loops(use):
            assert node.stop() == 0
            evict(node)
            node.start()
            assert eventually(lambda: committed_offset(node, "readers", "jobs") == 99, 60)
            evict(node)
            assert use()
            if bytes_read(node) == [0, 0]:
                pytest.skip("the temporary directory is not on a disk")
            return bytes_read(node)[0]

        # Pages of the program and of directories count too, if the kernel has just dropped them.
        assert [name for name, use in uses.items() if all(read_by_loops(use) > UNAWAITED_BYTES for _ in range(4))] == []


@pytest.mark.parametrize("is_damaged", [False, True])
def test_unchecked_transaction_indexes_do_not_hold_up_compaction(monkeypatch, is_damaged):
    now = int(time.time() * 1000)
    monkeypatch.setattr(transactional, "transactional", lambda values, *who: sealed(keyed([(b"k", *values)], now)[61:], 1, 0x10, now, now, *who))
    backoff = 100 if is_damaged else 3_600_000
    with Node(*settings(shards=1, log_scrub_bytes_per_second=0, log_cleaner_backoff_ms=backoff, log_cleaner_threads=0)) as node:
        producer = Producer(node, "writer").init()
        for topic in "abc":
            node.mq("topic", "create", topic, "-p", "1", "-c", "segment.bytes=1048576", "-c", "compression.type=producer", "-c", "cleanup.policy=compact")
            for number in range(14):
                assert producer.add(topic, [0]) == producer.write(topic, 0, [bytes(100_000)]) == producer.end(commits=number % 2 == 1) == 0
        assert node.stop() == 0
        for path in (node.data / f"a-0/{0:020}.{suffix}" for suffix in ("log", "txnindex") if is_damaged):
            before = path.stat()
            path.write_bytes(bytes(before.st_size))
            os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
        node.start()
        assert eventually(lambda: len(visible(node, "c", 0)) == 7)
        node.mq("config", "set", "log.cleaner.threads=1")
        assert eventually(lambda: node.log().count('"event":"compacted"') == 3 - is_damaged, 60)
        assert not is_damaged or eventually(lambda: "compaction of a-0 has stopped" in node.log())
