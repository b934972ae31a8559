"""Share sessions on a real node: metrics, ACLs, quotas, long scans and memory. `mq_sim --queues` has the faults."""
import contextlib
import os
import struct

from support import openmetrics
from support.acls import AUTHORIZER
from support.held_store import node_with_held_store
from support.metrics import Watched, catalog, produce
from support.share_groups import ACCEPT, GAP, REJECT, RELEASE, RENEW, Worker, configure
from support.transactional import Producer
from support.wire import Raw, eventually, frame

TOPIC_DENIED, GROUP_DENIED, STORAGE_ERROR, SESSION_LIMIT = 29, 30, 56, 133
SMALL = ("--set", "offsets.topic.num.partitions=1", "--set", "transaction.state.log.num.partitions=1",
         "--set", "offsets.commit.timeout.ms=50000", "--set", "shards=1")


def transaction(node, values):
    producer = Producer(node, "writer", timeout_ms=600_000).init()
    assert producer.add("jobs", [0]) == 0 and producer.write("jobs", 0, values) == 0
    return producer


def test_every_outcome_is_counted():
    with Watched(*SMALL, "--set", "group.share.min.record.lock.duration.ms=1000") as node:
        def reach(**wanted):
            def seen():
                families = node.metrics()
                return {name: openmetrics.total(families, f"mq_share_{name}") for name in wanted}
            assert eventually(lambda: seen() == wanted, within=60), seen()

        node.mq("topic", "create", "jobs", "-p", "1")
        configure(node, "share.delivery.count.limit=2", "errors.deadletterqueue.topic.name=dlq.jobs")
        assert transaction(node, [b"job"] * 6).end(True) == 0
        with Worker(node) as worker:
            assert worker.records() == [(0, 5, 1)]
            assert worker.fetch((0, ACCEPT), (1, GAP), (2, REJECT), (3, RELEASE), (4, RENEW), records=0) == []
            reach(sessions=1, partitions=1, acquired_records=6, accepted_records=1, gap_offsets=1, rejected_records=1,
                  released_records=1, renewed_records=1, open_records=4, archiving_records=1)
            for name in ("dead_letter_failures", "oldest_open_seconds", "sent_bytes", "store_seconds"):
                assert eventually(lambda name=name: node.total(f"mq_share_{name}") > 0), name
            configure(node, "share.record.lock.duration.ms=1000")
            assert worker.records() == [(3, 3, 2)]
            reach(expired_records=1, exhausted_records=1)
            assert eventually(lambda: not worker.fetch() and node.total("mq_share_skipped_offsets") == 1)
        reach(sessions=0, abandoned_records=2)
        with Raw(node.port) as raw:
            raw.send(frame(21, 0, struct.pack(">ih4siiqi", 1, 4, b"jobs", 1, 0, -1, 30_000)))  # DeleteRecords
            raw.receive()
        reach(lost_records=2)
        node.mq("topic", "create", "dlq.jobs", "-c", "errors.deadletterqueue.group.enable=true")
        reach(dead_letters=2, open_records=0, partitions=0)
        assert {name for name in catalog() if name.startswith("mq_share_")} <= set(node.metrics())


def test_acls_and_quotas_apply_to_the_next_request_of_a_session():
    with Watched(*SMALL, *AUTHORIZER, "--set", "allow.everyone.if.no.acl.found=true") as node:
        node.mq("topic", "create", "jobs", "-p", "1")
        produce(node, "jobs", [os.urandom(2000).hex() for _ in range(20)])
        with Worker(node) as worker:
            assert worker.records(records=1) == [(0, 0, 1)]
            node.mq("acl", "add", "--allow", "other", "--op", "read", "-t", "jobs")
            assert worker.fetch() == [TOPIC_DENIED]
            assert worker.fetch((0, ACCEPT)) == [TOPIC_DENIED, TOPIC_DENIED]
            node.mq("acl", "add", "--allow", "other", "--op", "read", "--group", "workers")
            assert worker.fetch() == [GROUP_DENIED]
            node.mq("acl", "remove", "--principal", "other", "--yes")
            assert worker.fetch((0, RELEASE), records=1) == [(0, 0, 2)]
            node.mq("quota", "set", "--client-id", "raw", "consumer_byte_rate=100")
            worker.fetch()
            assert worker.throttle_ms > 0


def test_a_million_aborted_records_are_skipped():
    with Watched(*SMALL) as node:
        node.mq("topic", "create", "jobs", "-p", "1", "-c", "compression.type=producer")
        configure(node, "share.isolation.level=read_committed")
        producer = transaction(node, [b""] * 10_000)
        for _ in range(99):
            assert producer.write("jobs", 0, [b""] * 10_000) == 0
        produce(node, "jobs", ["job"])
        assert producer.end(False) == 0
        with Worker(node) as worker:
            assert worker.records(records=1) == [(1_000_000, 1_000_000, 1)]


def test_a_producers_commits_between_its_aborts_are_delivered():
    with Watched(*SMALL) as node:
        node.mq("topic", "create", "jobs", "-p", "1", "-c", "compression.type=producer")
        configure(node, "share.isolation.level=read_committed")
        producer = Producer(node, "writer").init()
        # The abort markers fall on both sides of the end of a 4 KiB read.
        for size in range(3980, 4100, 10):
            for values, commits in ([b"x" * size], False), ([b"job"], True):
                assert producer.add("jobs", [0]) == 0 and producer.write("jobs", 0, values) == 0 and producer.end(commits) == 0
        delivered = []
        with Worker(node) as worker:
            while len(delivered) < 12:
                delivered += worker.records()
        assert delivered == [(offset, offset, 1) for offset in range(2, 48, 4)]


def test_ten_thousand_idle_share_partitions_take_little_memory():
    with Watched(*SMALL) as node:
        node.mq("topic", "create", "jobs", "-p", "100")
        workers = [Worker(node, f"group{number}", 100) for number in range(100)]
        before = node.rss_kb()
        assert not any(worker.fetch() for worker in workers)
        assert eventually(lambda: node.total("mq_share_partitions") == 10_000, 60)
        # The allocator needs some seconds to return the temporary memory of the loads.
        assert eventually(lambda: node.rss_kb() - before < 17_000, 60), node.rss_kb() - before
        for worker in workers:
            worker.close()
        assert eventually(lambda: node.total("mq_share_partitions") == 0, within=60)


@contextlib.contextmanager
def waiting_at_the_limit():
    """A node, and a worker whose fetch has waited for the only session. That session is now free."""
    with Watched(*SMALL, "--set", "group.share.max.share.sessions=1") as node:
        node.mq("topic", "create", "jobs")
        with Worker(node) as first, Worker(node, member="second") as second:
            assert first.fetch() == [] and second.fetch() == [SESSION_LIMIT]
            second.send_request("ShareFetch", 2, groupId="workers", memberId="second", shareSessionEpoch=0, maxWaitMs=3000)
            first.call("ApiVersions", 0)  # the one shard has now read that fetch
            first.close()
            yield node, second


def test_a_fetch_that_waits_at_the_limit_gets_a_session_that_has_become_free():
    with waiting_at_the_limit() as (_, waiting):
        assert waiting.receive_response("ShareFetch", 2).errorCode == 0


def test_a_fetch_that_waits_at_the_limit_leaves_a_newer_session_of_its_member_alone():
    with waiting_at_the_limit() as (node, waiting), Worker(node, member=waiting.member) as again:
        assert eventually(lambda: again.fetch() == [], 60) and again.fetch() == []
        waiting.receive_response("ShareFetch", 2)
        assert again.fetch() == []


def test_a_fetch_of_records_in_a_slow_store_waits_and_then_gets_an_error():
    with node_with_held_store("jobs", *SMALL) as node, Worker(node) as worker:
        assert worker.records() == [STORAGE_ERROR]
        node.store_answers.set()
        assert worker.fetch(records=5) == [(0, 4, 1)]
