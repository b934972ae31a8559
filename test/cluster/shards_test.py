"""More shards cost neither work nor memory, and divide no limit. Two cores cannot time many shards, so these tests count."""
import os
import pathlib
import random
import socket
import struct
import time

from support import tiered
from support.many_shards import Consumer, append, create_with_records, serves_consumers, wake_ups, wake_ups_per_record
from support.node import Node, free_port
from support.quorum import Quorum
from support.records import Client, batch, produce, produced, string
from support.share_groups import Worker, configure
from support.tiered import metric, settings
from support.transactional import Producer
from support.wire import eventually, frame

SMALL = batch([b"x"], 1000)


def watched(*arguments, **values):
    return Node(*arguments, *settings(http_listen=f"127.0.0.1:{free_port()}", **values))


def test_a_fetch_wakes_no_shard_without_news():
    for has_session in True, False:
        with Node(*settings(shards=32, durability="page-cache")) as node:
            assert wake_ups_per_record(node, has_session) < 32


def test_a_share_fetch_wakes_no_shard_without_news():
    with Node(*settings(shards=32, durability="page-cache", offsets_topic_num_partitions=1)) as node, Client(node.port) as producer:
        assert producer.create_topic("jobs", 64) == 0
        with Worker(node, partitions=64) as worker:
            for index in range(64):
                assert eventually(lambda index=index: append(producer, index, SMALL, "jobs") == 0, 60)
                assert worker.records() == [(0, 0, 1)]
            assert worker.fetch() == []
            before = wake_ups(node)
            for index in range(64):
                assert append(producer, index, SMALL, "jobs") == 0
                assert worker.fetch() == [(1, 1, 1)]
            assert wake_ups(node) - before < 64 * 32


def test_a_share_fetch_that_does_not_wait_finds_an_acknowledged_record():
    """The fetch must overtake an event of the partition's shard, so it takes many rounds to go wrong."""
    options = settings(shards=32, durability="page-cache", offsets_topic_num_partitions=1, group_share_max_record_lock_duration_ms=3600000)
    with Node(*options) as node, Client(node.port) as producer:
        assert producer.create_topic("jobs", 64) == 0
        configure(node, "share.record.lock.duration.ms=3600000")
        with Worker(node, partitions=64) as worker:
            for index in range(64):
                assert eventually(lambda index=index: append(producer, index, SMALL, "jobs") == 0, 60)
                assert worker.records() == [(0, 0, 1)]
            for offset in range(1, 150):
                for index in range(64):
                    assert append(producer, index, SMALL, "jobs") == 0
                    assert worker.fetch() == [(offset, offset, 1)], (index, offset)


def test_any_limits_give_every_record_once_and_no_empty_response():
    chance, partitions = random.Random(1), range(24)
    kinds = [batch([bytes(size)], 1000) for size in (10, 900, 20_000)]
    with Node(*settings(shards=8, durability="page-cache")) as node, Client(node.port) as producer:
        create_with_records(node, len(partitions), SMALL)
        ends = dict.fromkeys(partitions, 1)
        for has_session in True, False:
            with Consumer(node, partitions, has_session) as consumer:
                left_out = set()
                for turn in range(5000):
                    for index in chance.choices(partitions, k=chance.choice([0, 0, 1, 6]) if turn < 300 else 0):
                        assert append(producer, index, chance.choice(kinds)) == 0
                        ends[index] += 1
                    unread = [index for index, offset in consumer.offsets.items() if offset < ends[index]]
                    if turn >= 300 and not unread:
                        break
                    total, each = chance.choice([0, 1500, 30_000, 1 << 20]), chance.choice([1, 1000, 1 << 20])
                    found = consumer.fetch_all(wait_ms=0, bytes_max=total, partition_bytes_max=each)
                    served = {index: sizes for index, sizes in found.items() if sizes}
                    sizes = [size for batches in served.values() for size in batches]
                    assert bool(sizes) == bool(unread) and (sum(sizes) <= total or len(sizes) == 1), (turn, found)
                    assert sum(sum(batches) > each for batches in served.values()) <= 1, (turn, found)
                    if not has_session:  # the order of the request counts, unless the last response has left partitions out
                        assert list(found) == list(consumer.offsets) and (left_out or list(served)[:1] == unread[:1]), (turn, found)
                        left_out = set(unread) - set(served)
                        consumer.offsets = dict(chance.sample(list(consumer.offsets.items()), len(partitions)))
                assert consumer.offsets == ends


def test_a_commit_ends_a_fetch_that_waits_for_the_bytes_of_its_transaction():
    with Node(*settings(shards=4, transaction_state_log_num_partitions=1)) as node, Client(node.port, 60) as client:
        assert client.create_topic("t", 1, compression_type="producer") == 0
        producer = Producer(node, "x").init()
        assert producer.add("t", [0]) == 0 and producer.write("t", 0, [os.urandom(200_000)]) == 0
        client.send(frame(1, 4, struct.pack(">iiiibi", -1, 600_000, 100_000, 1 << 20, 1, 1) + string("t") + struct.pack(">iiqi", 1, 0, 0, 1 << 20)))
        time.sleep(0.3)  # so that the fetch waits already
        assert producer.end(True) == 0
        assert len(client.receive()) > 200_000


def test_a_small_fetch_of_a_backlog_asks_few_shards_and_starves_none():
    with Node(*settings(shards=32, durability="page-cache")) as node:
        create_with_records(node, 64, batch([bytes(1000)], 1000), times=8)
        with Consumer(node, range(64)) as consumer:
            consumer.fetch_all(bytes_max=2500, partition_bytes_max=1500)
            before = wake_ups(node)
            for _ in range(127):
                consumer.fetch_all(bytes_max=2500, partition_bytes_max=1500)
            assert wake_ups(node) - before < 127 * 24
            assert set(consumer.offsets.values()) == {4}, consumer.offsets


def test_a_session_keeps_no_file_of_a_fetch_whose_client_has_gone():
    with watched(shards=2, log_segment_delete_delay_ms=0) as node:
        def open_segments():
            links = [os.path.realpath(fd) for fd in pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir()]
            return [link for link in links if "/t-" in link and ".log" in link]

        create_with_records(node, 4, SMALL)
        with Consumer(node, range(4)) as consumer:
            consumer.send_fetch(bytes_min=1 << 20)
            assert eventually(lambda: metric(node, "mq_fetches_waiting") == 1) and open_segments()
            consumer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        node.mq("topic", "delete", "t", "--yes")
        assert eventually(lambda: not open_segments(), 30), open_segments()


def test_one_client_may_use_the_request_memory_of_the_node():
    with watched(shards=64, durability="page-cache") as node, Client(node.port, 60) as producer:
        data = batch([bytes(900_000)], 1000)
        create_with_records(node, 1, data)
        producer.send(produce("t", 0, data, -1, 1) * 20)
        assert [produced(producer.receive())[1] for _ in range(20)] == [0] * 20
        assert metric(node, "mq_request_memory_pauses_total") == 0
        assert metric(node, "mq_request_memory_limit_bytes") == 256 << 20


def test_the_partition_that_is_read_gets_the_tier_cache_of_the_node():
    chunk, count, size = 100_000, 240, 10_000
    with tiered.DirectoryStore(chunk, 4 * chunk) as store, watched(*store.arguments, shards=16, remote_log_cache_bytes=4 << 20) as node:
        tiered.create(node, "t", 3, **dict(tiered.TIERED, internal_segment_bytes=8 * chunk))
        for index in range(3):
            tiered.fill(node, "t", 0, count, index, size)
        tiered.wait_tiered(node, "t")

        def downloads_to_read(index):
            before = metric(node, "mq_tier_chunk_downloads_total")
            with tiered.Reader(node) as reader:
                assert reader.values("t", 0, count, index) == tiered.expected(0, count, size)
            assert metric(node, "mq_tier_cache_bytes") <= (4 << 20) + 3 * chunk
            return metric(node, "mq_tier_chunk_downloads_total") - before

        for index in range(3):  # two partitions do not fit, so the other shards must make room
            assert downloads_to_read(index) > 0
            assert eventually(lambda index=index: downloads_to_read(index) == 0, 60)


def test_a_new_leader_tells_a_follower_with_consumers_of_each_high_watermark():
    with Quorum(3, *settings(replica_fetch_wait_max_ms=30_000, replica_lag_time_max_ms=120_000, auto_leader_rebalance_enable="false")) as cluster:
        cluster.create("t", retention_ms=-1)
        cluster.wait_in_sync("t")
        first, second, follower = cluster.describe("t")[0]["replicas"]
        assert eventually(lambda: serves_consumers(cluster[follower], 0), 60)  # it may still be opening its log
        with Consumer(cluster[follower], [0]) as consumer:
            consumer.fetch_all(wait_ms=0)
            for leader in first, second:
                if leader == second:
                    cluster.mq("leader", "transfer", "t:0", "--to", str(second))
                    cluster.wait_in_sync("t")
                with Client(cluster[leader].port, 60) as producer:
                    assert eventually(lambda producer=producer: append(producer, 0, SMALL) == 0, 60)
                assert any(consumer.fetch_all(wait_ms=4000).get(0) for _ in range(2))


def test_brokers_with_different_numbers_of_shards_replicate():
    def prepare(number, node):
        node.arguments += settings(shards=min(1 + number, 3))

    with Quorum(3, *settings(replica_lag_time_max_ms=60_000), prepare=prepare) as cluster:
        cluster.create("t", partitions=30, retention_ms=-1, min_insync_replicas=3)
        cluster.wait_in_sync("t", 60)
        cluster.mq("leader", "balance")
        for index in range(30):
            def is_acknowledged(index=index):
                with Client(cluster.leader("t", index).port, 60) as producer:
                    return append(producer, index, batch([os.urandom(10)], 1000)) == 0
            assert eventually(is_acknowledged, 60)
        assert 3 in {row["leader"] for row in cluster.describe("t").values()}
