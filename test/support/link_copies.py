"""Compares the partitions of a link's source and target."""
import contextlib
import struct
import time

from support.links import WITHIN, linked_topic
from support.quorum import Quorum
from support.records import Client
from support.tiered import Reader, settings
from support.wire import eventually

SMALL = settings(shards=2, offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1, group_initial_rebalance_delay_ms=0,
                 log_retention_ms=-1, compression_type="producer", log_cleaner_backoff_ms=100)


def leader_of(cluster, topic, partition=0):
    if not isinstance(cluster, Quorum):
        return cluster
    def running():
        with contextlib.suppress(AssertionError):  # the topic is not there yet
            leader = cluster.leader(topic, partition)
            return leader if leader and leader.running() else None
    return eventually(running, WITHIN)


def contents(cluster, topic, partition=0):
    """The log start, the high watermark and all bytes between them; or the error."""
    with Reader(leader_of(cluster, topic, partition)) as reader:
        error, start = reader.offset(topic, partition, -2)
        offset, held = start, b""
        while not error:
            error, high, *_, data = reader.wait_fetch(topic, offset, 1 << 24, partition=partition, wait_ms=50)
            held += data
            while data:
                base, length, last_delta = struct.unpack_from(">qi11xi", data)
                offset, data = base + last_delta + 1, data[12 + length:]
            if not error and offset >= high:
                return start, high, held
        return error


def wait_equal(source, target, topic, partition=0):
    """Returns the log start and the high watermark."""
    def equal():
        wanted = contents(source, topic, partition)
        return isinstance(wanted, tuple) and contents(target, topic, partition) == wanted and wanted[:2]
    offsets = eventually(equal, WITHIN, 0.2)
    assert offsets, (topic, partition, linked_topic(target, topic), leader_of(target, topic, partition).log())
    return offsets


def trim(node, topic, offset, partition=0):
    with Client(node.port, timeout=WITHIN) as client:
        return client.delete_records(topic, partition, offset)[0]


def now_ms():
    return int(time.time() * 1000)
