"""Every transaction ends, at its coordinator and on every replica."""
import os
import signal
import time

from support.quorum import Quorum
from support.records import keyed, sealed
from support.tiered import send
from support.traffic import place
from support.transactional import Producer, fetch
from support.wire import Raw, eventually


def test_an_abort_without_partitions_ends_after_a_restart():
    with Quorum(1, "--set=transaction.state.log.num.partitions=1", "--set=broker.session.timeout.ms=60000") as cluster:
        coordinator, follower = cluster[1], cluster.add(2)
        place(coordinator, "__transaction_state", [1, 2], cleanup_policy="compact", min_insync_replicas=2)
        producer = Producer(coordinator, "empty").init()
        follower.process.send_signal(signal.SIGSTOP)
        segment = next((coordinator.data / "__transaction_state-0").glob("*.log"))
        size = segment.stat().st_size
        with Raw(coordinator.port) as client:
            client.send_request("EndTxn", 5, transactionalId="empty", producerId=producer.id, producerEpoch=producer.epoch, committed=False)
            assert eventually(lambda: segment.stat().st_size > size, 60)
            coordinator.kill()
        follower.kill()
        cluster.start().wait_in_sync("__transaction_state", 60, 2)
        assert Producer(cluster.leader("__transaction_state"), "empty").init().epoch == producer.epoch + 2


def test_a_replica_whose_copy_stopped_inside_a_transaction_gets_its_marker():
    settings = ["log.cleaner.backoff.ms=100", "producer.id.expiration.ms=500", "producer.id.expiration.check.interval.ms=200",
                "transaction.state.log.num.partitions=1"]
    with Quorum(1, *(f"--set={each}" for each in settings)) as cluster, Raw(cluster[1].port, 60) as client:
        def now():
            return int(time.time() * 1000)

        def compact(rounds):
            for _ in range(rounds):
                send(cluster[1], "t", keyed([(b"filler", b"v")], now()))
                time.sleep(0.25)

        place(cluster[1], "t", [1], cleanup_policy="compact", delete_retention_ms=100, segment_ms=100, min_cleanable_dirty_ratio=0)
        producer, keys = Producer(cluster[1], "long").init(), [b"%d" % number for number in range(30)]
        assert producer.add("t", [0]) == 0
        for sequence, key in enumerate(keys):
            batch = sealed(keyed([(key, os.urandom(100_000))], 0)[61:], 1, 0x10, now(), now(), producer.id, producer.epoch, sequence)
            response = client.call("Produce", 7, transactionalId="long", acks=-1, timeoutMs=60_000,
                                   topicData=[{"name": "t", "partitionData": [{"index": 0, "records": batch}]}])
            assert response.responses[0].partitionResponses[0].errorCode == 0
        assert producer.end(True) == 0
        compact(6)
        copy = cluster.add(2)
        cluster.mq("config", "set", "--all-brokers", "leader.replication.throttled.rate=100000")
        client.call("AlterPartitionReassignments", 0, topics=[{"name": "t", "partitions": [{"partitionIndex": 0, "replicas": [2, 1]}]}])
        assert eventually(lambda: any(file.stat().st_size for file in copy.data.glob("t-0/*.log")), 60)
        copy.stop()
        send(cluster[1], "t", keyed([(key, b"new") for key in keys], now()))
        compact(16)
        cluster[1].mq("config", "unset", "--all-brokers", "leader.replication.throttled.rate")
        cluster.start().wait_in_sync("t", 60, 2)
        assert eventually(lambda: cluster.mq("leader", "balance", check=False) and cluster.describe("t", copy)[0]["leader"] == 2, 60)
        with Raw(copy.port, 60) as reader:
            high_watermark, last_stable, *_ = fetch(reader, "t", 0, 0)
        assert last_stable == high_watermark > len(keys)
