"""Disks with capped throughput or IOPS (disk_model.c), and file systems that lack what ext4 and XFS have."""
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import threading
import time
import unittest

from support import openmetrics
from support.api import with_api
from support.disks import disk_node
from support.log_dirs import alter_log_dir
from support.node import Node
from support.records import Client, batch, batches, keyed, produce, produced
from support.tiered import WITHIN, DirectoryStore, create, rows, send, settings
from support.wire import eventually

EXT4, BTRFS = 0xEF53, 0x9123683E  # as statfs reports them
UNCAPPED = 10**9


@contextlib.contextmanager
def modelled_node(*arguments, bytes_per_second=UNCAPPED, operations=UNCAPPED, file_system=EXT4):
    """Everything that the node stores is on the model, also its metadata log. Its segments are full while node.full exists."""
    with with_api(1, Node(*arguments, start=False)) as node:
        node.full, library = node.base / "full", node.base / "model.so"
        subprocess.run(["cc", "-shared", "-fPIC", pathlib.Path(__file__).with_name("disk_model.c"), "-o", library, "-ldl"], check=True)
        node.prefix = ["env", f"LD_PRELOAD={library}", "ASAN_OPTIONS=verify_asan_link_order=0", f"MODEL_PATH={node.base.resolve()}/",
                       f"MODEL_BYTES={bytes_per_second}", f"MODEL_OPERATIONS={operations}", f"MODEL_FILE_SYSTEM={file_system}",
                       f"MODEL_FULL={node.full}"]
        yield node


def metric(node, name):
    return openmetrics.total(openmetrics.parse(node.api.request("GET", "/metrics").body.decode()), name)


def wait_above_zero(node, *names, meanwhile=lambda: None):
    unseen = set(names)

    def are_all_seen():
        meanwhile()
        unseen.difference_update([name for name in unseen if metric(node, name) > 0])
        return not unseen
    assert eventually(are_all_seen, WITHIN, 0.2), f"{unseen} stayed at 0\n{node.log()}"


@contextlib.contextmanager
def flooded(node, topic, partitions, batch_bytes, connections=4, in_flight=16):
    """Producers send to a new topic as fast as the node acknowledges, for five minutes at most. None of them may get an error."""
    create(node, topic, partitions, compression_type="producer")
    data, stop, deadline = batch([os.urandom(batch_bytes)], int(time.time() * 1000)), threading.Event(), time.monotonic() + 300
    for partition in range(partitions):
        send(node, topic, data, partition)

    def flood(first):
        with Client(node.port, timeout=WITHIN) as client:
            for number in itertools.count():
                client.send(produce(topic, (first + number) % partitions, data, -1, number))
                assert number < in_flight or produced(client.receive())[1] == 0
                if stop.is_set() or time.monotonic() > deadline:
                    return
    with concurrent.futures.ThreadPoolExecutor(connections) as pool:
        producers = [pool.submit(flood, number * partitions // connections) for number in range(connections)]
        try:
            yield
        finally:
            stop.set()
        for producer in producers:
            producer.result()


def wait_for_explanation(node, *words):
    seen = []

    def is_explained():
        seen[:] = rows(node, "explain", "broker", "1", check=False)[0]["findings"]
        return any(row["cause"] == "produce-slow-disk" and all(word in json.dumps(row) for word in words) for row in seen)
    assert eventually(is_explained, WITHIN, 0.5), (words, seen)


def test_a_cap_of_throughput_is_explained_and_other_work_goes_on():
    with modelled_node(*settings(shards=2, offsets_topic_num_partitions=2), bytes_per_second=8_000_000) as node:
        with flooded(node.start(), "flood", partitions=4, batch_bytes=65536):
            wait_for_explanation(node, "limit of throughput", "Its users: ", "stores most for topic 'flood'")
            wait_above_zero(node, "mq_disk_throughput_limited", "mq_disk_throughput_max_bytes", "mq_disk_backlog_bytes",
                            "mq_disk_busy_seconds", "mq_disk_operations", "mq_disk_write_back_bytes")

            node.mq("topic", "create", "meanwhile")
            node.mq("group", "import", "-g", "readers", input=json.dumps({"topic": "flood", "partition": 0, "offset": 1}))
            assert [row["committed"] for row in rows(node, "group", "lag", "readers") if row["partition"] == 0] == [1]
            assert eventually(lambda: metric(node, "mq_disk_throughput_limited") == 1, WITHIN, 0.2)
        node.kill()


def test_a_cap_of_operations_is_explained():
    with modelled_node(*settings(shards=2, log_journal_bytes=0), operations=400) as node:
        with flooded(node.start(), "flood", partitions=32, batch_bytes=500):
            wait_for_explanation(node, "limit of operations per second", "Its users: syncs of segments")
            wait_above_zero(node, "mq_disk_iops_limited", "mq_disk_sync_bytes")
        node.kill()


def test_each_kind_of_background_work_is_counted():
    with DirectoryStore(chunk_bytes=1 << 18, object_bytes=1 << 20) as store, \
            modelled_node(*store.arguments, *settings(log_cleaner_backoff_ms=100), bytes_per_second=20_000_000) as node:
        directories = [node.base / "first", node.base / "second"]
        for directory in directories:
            directory.mkdir()
        node.arguments += settings(log_dirs=",".join(map(str, directories)))
        node.start()
        kinds = {"plain": {}, "compacted": {"cleanup_policy": "compact"}, "tiered": {"remote_storage_enable": "true"}}
        for topic, configs in kinds.items():
            create(node, topic, segment_bytes=1 << 20, **configs)
            for _ in range(3):
                send(node, topic, keyed([(b"key", os.urandom(600_000))], int(time.time() * 1000)))
        target = next(directory for directory in directories if not (directory / "plain-0").exists())
        assert alter_log_dir(node, str(target), "plain") == 0
        wait_above_zero(node, "mq_disk_copy_bytes", "mq_disk_compaction_bytes", "mq_disk_upload_bytes", "mq_disk_scrub_bytes")


def test_a_file_system_that_may_break_a_reservation_gets_no_tails():
    """A write from a tail must not fail, because its records are acknowledged. On btrfs it can, in spite of fallocate."""
    with modelled_node(*settings(shards=1)) as twin, modelled_node(*settings(shards=1), file_system=BTRFS) as node:
        acknowledged = {twin: {}, node: {}}

        def write(target):
            """Returns the errors."""
            errors = set()
            with Client(target.port, timeout=WITHIN) as client:
                for _ in range(50):
                    value = os.urandom(16_000)
                    client.send(produce("t", 0, batch([value], int(time.time() * 1000)), -1, 1))
                    _, error, offset = produced(client.receive())
                    errors.add(error)
                    if error == 0:
                        acknowledged[target][offset] = value
            return errors - {0}

        def write_to_both():
            write(node)
            assert metric(node, "mq_segment_tail_bytes") == 0
            write(twin)

        for each in (twin, node):
            create(each.start(), "t", compression_type="producer")
        for _ in range(3):  # the twin on ext4 shows that this load is enough for a tail
            wait_above_zero(twin, "mq_segment_tail_bytes", meanwhile=write_to_both)

        node.full.touch()
        assert write(node)
        node.full.unlink()
        assert eventually(lambda: not write(node), WITHIN, 0.2), node.log()
        assert "directory-offline" not in node.log_path.read_text()
        assert acknowledged[node].items() <= read_all(node, "t").items()


def read_all(node, topic):
    """{offset: value}, for batches of one record."""
    found = {}
    with Client(node.port, timeout=WITHIN) as client:
        deadline = time.monotonic() + WITHIN
        while len(found) < client.offset(topic, 0, -1)[1]:
            error, _, data = client.fetch(topic, 0, len(found))
            assert error == 0 and time.monotonic() < deadline, (error, len(found))
            found |= {offset: value for offset, (value,) in batches(data)}
    return found


def bytes_from_disk(node):
    """That the process has made the kernel read, and the part of its first thread, which is the event loop of shard 0."""
    pid = node.process.pid
    counters = (pathlib.Path(f"/proc/{folder}/io").read_text().split() for folder in (pid, f"{pid}/task/{pid}"))
    return [int(words[words.index("read_bytes:") + 1]) for words in counters]


def test_a_cold_read_on_overlayfs_is_left_to_a_pool():
    """Overlayfs refuses RWF_NOWAIT, with which an event loop learns elsewhere that a read would block."""
    if not os.path.exists("/proc/self/io"):
        raise unittest.SkipTest("the kernel does not count the reads of a thread")
    with disk_node(1, *settings(shards=1, log_scrub_bytes_per_second=0), start=False, size=None, faults=False) as node:
        layers = {name: node.base / name for name in ("lowerdir", "upperdir", "workdir")}
        for layer in layers.values():
            layer.mkdir()
        options = ",".join(["userxattr", *(f"{name}={layer}" for name, layer in layers.items())])
        mounted = node.disks.run("mount", "-t", "overlay", "-o", options, "none", node.disks[0].path, check=False)
        if mounted.returncode != 0:
            raise unittest.SkipTest(f"cannot mount overlayfs: {mounted.stderr.strip()}")

        create(node.start(), "t", compression_type="producer")
        values = [os.urandom(200_000) for _ in range(40)]
        for value in values:
            send(node, "t", batch([value], int(time.time() * 1000)))

        def read_cold():
            with open(layers["upperdir"] / "t-0" / f"{0:020}.log", "rb") as segment:
                os.fdatasync(segment.fileno())
                os.posix_fadvise(segment.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            before = bytes_from_disk(node)
            assert list(read_all(node, "t").values()) == values
            in_all, by_loop = (now - then for now, then in zip(bytes_from_disk(node), before))
            assert by_loop < in_all / 2, (by_loop, in_all)  # a loop's reads of cached pages may start the kernel's read-ahead
            send(node, "other", batch([b"x"], int(time.time() * 1000)))  # measures the latency again

        # The metric takes a read for cached if it needs under half of the disk's latency, which other processes can raise.
        create(node, "other")
        wait_above_zero(node, "mq_disk_cold_read_bytes", meanwhile=read_cold)
