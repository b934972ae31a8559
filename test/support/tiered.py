"""For tests that read tiered topics: a directory store, and raw requests whose answers can be compared between topics."""
import json
import os
import pathlib
import shutil
import tempfile

from support.records import Client, batch, keyed_records, produce, produced
from support.wire import eventually

WITHIN = 60
OUT_OF_RANGE, NOT_LEADER, TIMED_OUT, STORAGE_ERROR = 1, 6, 7, 56
LOCAL = dict(internal_segment_bytes=8192, compression_type="producer", retention_ms=-1)
TIERED = dict(LOCAL, remote_storage_enable="true", local_retention_bytes=1, file_delete_delay_ms=0)


def settings(**values):
    return [item for name, value in values.items() for item in ("--set", f"{name.replace('_', '.')}={value}")]


def new_store_base():
    """In memory: a put syncs six times, and on a busy disk a stopping node would give up on its last copies."""
    return pathlib.Path(tempfile.mkdtemp(prefix="mq-store-", dir="/dev/shm" if os.access("/dev/shm", os.W_OK) else None))


def stored_files(folder, pattern):
    """Without the temporary files of puts."""
    while True:
        try:
            return [path for path in folder.rglob(pattern) if path.is_file() and not path.name.startswith(".tmp-")]
        except FileNotFoundError:  # a folder was removed during the walk
            pass


class DirectoryStore:
    def __init__(self, chunk_bytes=1500, object_bytes=6000):
        self.base = new_store_base()
        self.path = self.base / "store"
        self.path.mkdir()
        self.arguments = settings(
            remote_log_storage_url=f"file://{self.path}", remote_log_manager_task_interval_ms=50, remote_log_chunk_bytes=chunk_bytes,
            remote_log_object_bytes=object_bytes, internal_remote_log_page_objects=4, remote_log_metadata_backup_interval_ms=100,
            offsets_topic_num_partitions=2, transaction_state_log_num_partitions=1, group_initial_rebalance_delay_ms=0, shards=2)

    def files(self, pattern="*"):
        """Sorted by name, which for data objects is their first offset."""
        return sorted(stored_files(self.path, pattern), key=lambda path: (path.name, path))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.base, ignore_errors=True)


def rows(node, *arguments, **options):
    return [json.loads(line) for line in node.mq(*arguments, "-J", **options).stdout.splitlines()]


def metric(node, name):
    lines = node.mq("debug", "metrics").stdout.splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith((name + " ", name + "{")))


def create(node, topic, partitions=1, **configs):
    with Client(node.port, timeout=30) as client:
        assert client.create_topic(topic, partitions, **configs) == 0, node.log()


def erase(node, *topics):
    """Makes the deletions of these topics, or from them, final."""
    for topic in topics:
        node.mq("topic", "erase-deleted", topic, "--yes")


def erase_partly(node, topic):
    """Makes the deletions final, although copies have to remain. Returns what the command says of them."""
    result = node.mq("topic", "erase-deleted", topic, "--yes", check=False)
    assert result.returncode != 0 and "Nothing of it can be restored any more" in result.stderr, result
    return result.stderr


def send(node, topic, data, partition=0):
    """Repeats what a client would repeat. Returns the base offset."""
    def attempt():
        with Client(node.port, timeout=30) as client:
            client.send(produce(topic, partition, data, -1, 1))
            _, error, base = produced(client.receive())
        assert error in (0, 3, 6, 19), error
        return None if error else [base]
    bases = eventually(attempt, WITHIN)
    assert bases, node.log()
    return bases[0]


def value(offset, size=100):
    return (b"%08d" % offset).ljust(size, b".")


def fill(node, topic, first, end, partition=0, size=100):
    for offset in range(first, end, 5):
        assert send(node, topic, batch([value(n, size) for n in range(offset, offset + 5)], 1000 + offset), partition) == offset


def wait_tiered(node, topic):
    """Until every sealed segment is only in the store. Returns the rows of mq tier status."""
    def settled():
        status = rows(node, "tier", "status", topic)
        return all(row["lagBytes"] == 0 and row["localStart"] == row["tieredEnd"] > 0 for row in status) and status
    status = eventually(settled, WITHIN)
    assert status, (rows(node, "tier", "status", topic), node.log())
    return status


class Reader(Client):
    def __init__(self, node):
        super().__init__(node.port, timeout=WITHIN)

    def wait_fetch(self, topic, offset, bytes_max=1 << 20, committed=False, partition=0, wait_ms=WITHIN * 500):
        """Fetch v6: (error, high watermark, last stable offset, log start, [(producer, first offset)], bytes)"""
        wanted = dict(topic=topic, partitions=[dict(partition=partition, fetchOffset=offset, partitionMaxBytes=bytes_max)])
        response = self.call("Fetch", 6, maxWaitMs=wait_ms, minBytes=1, maxBytes=bytes_max, isolationLevel=committed, topics=[wanted])
        [row] = response.responses[0].partitions
        aborted = [(each.producerId, each.firstOffset) for each in row.abortedTransactions or []]
        return row.errorCode, row.highWatermark, row.lastStableOffset, row.logStartOffset, aborted, row.records or b""

    def values(self, topic, first, end, partition=0, bytes_max=1 << 20):
        """{offset: value} of uncompressed records."""
        found = {}
        while first < end:
            error, *_, data = self.wait_fetch(topic, first, bytes_max, partition=partition)
            assert error == 0 and data, (topic, first, error)
            for last, records in keyed_records(data):
                found |= {offset: item for offset, _, item in records if first <= offset < end}
                first = last + 1
        return found

    def position(self, topic, timestamp, timeout_ms=0):
        """ListOffsets v11 of partition 0: (error, timestamp, offset, leader epoch)"""
        wanted = dict(name=topic, partitions=[dict(timestamp=timestamp)])
        [row] = self.call("ListOffsets", 11, replicaId=-1, topics=[wanted], timeoutMs=timeout_ms).topics[0].partitions
        return row.errorCode, row.timestamp, row.offset, row.leaderEpoch

    def epoch_end(self, topic, epoch):
        """OffsetForLeaderEpoch v2 of partition 0: (error, epoch, end offset)"""
        [row] = self.call("OffsetForLeaderEpoch", 2, topics=[dict(topic=topic, partitions=[dict(leaderEpoch=epoch)])]).topics[0].partitions
        return row.errorCode, row.leaderEpoch, row.endOffset


def expected(first, end, size=100):
    return {offset: value(offset, size) for offset in range(first, end)}
