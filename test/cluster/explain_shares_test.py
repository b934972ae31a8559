"""`mq share locks`, and what `mq explain` finds in share groups."""
import json
import struct

from support.api import api_node
from support.explanations import expect, explain
from support.share_groups import ACCEPT, RELEASE, Worker, configure
from support.wire import Raw, eventually, frame

SETTINGS = ("--set", "offsets.topic.num.partitions=1", "--set", "offsets.commit.timeout.ms=50000", "--set", "shards=2",
            "--set", "group.share.min.record.lock.duration.ms=1000", "--set", "group.share.max.record.lock.duration.ms=600000",
            "--set", "group.share.record.lock.duration.ms=600000")


def fill(node, count, partitions=1):
    node.mq("topic", "create", "jobs", "-p", str(partitions))
    for partition in range(partitions):
        node.mq("produce", "jobs", "-p", str(partition), input="".join(f"job-{n}\n" for n in range(count)))


def expect_in_both(node, cause, *words, **options):
    expect(node, "", cause, "workers", *words, **options)
    return expect(node, "group workers", cause, *words, **options)


def share_causes(node, subject):
    return [one["cause"] for one in explain(node, subject) if one["cause"].startswith("share-")]


def locks(node):
    rows = map(json.loads, node.mq("share", "locks", "workers", "-J").stdout.splitlines())
    return sorted((row["first_offset"], row["last_offset"], row["state"], row["delivery_count"], row["member"]) for row in rows)


def test_a_record_that_keeps_failing():
    with api_node(*SETTINGS) as node:
        fill(node, 2)
        configure(node, "share.delivery.count.limit=3", "errors.deadletterqueue.topic.name=dlq.jobs")
        with Worker(node) as worker:
            assert worker.records(records=1) == [(0, 0, 1)]
            assert eventually(lambda: locks(node) == [(0, 0, "acquired", 1, "member")], 60), locks(node)
            assert "acquired" in node.mq("share", "locks", "workers").stdout
            assert node.api.get("/groups/workers/locks")["locks"][0]["due_ms"] > 0
            assert share_causes(node, "group workers") == []
            assert worker.fetch((0, ACCEPT), records=0) == []
            for attempt in (1, 2):
                assert worker.records() == [(1, 1, attempt)]
                assert worker.fetch((1, RELEASE), records=0) == []
            assert locks(node) == [(1, 1, "available", 2, "")]
            poison = expect_in_both(node, "share-poison-record", "2 of 3 attempts", "offset 1 of jobs:0")
            assert "job-1" in node.mq(*poison["next"].split()[1:]).stdout
            configure(node, "share.record.lock.duration.ms=1000")
            assert worker.records() == [(1, 1, 3)]
            expect_in_both(node, "share-locks-expire", "offset 1 of jobs:0")
            expect_in_both(node, "share-poison-record", "the delivery limit")
            expect_in_both(node, "share-dead-letters-failing", "dlq.jobs")
            assert locks(node) == [(1, 1, "archiving", 3, "")]
        node.mq("group", "delete", "workers", "--yes")
        assert eventually(lambda: not share_causes(node, ""), 60)
        node.api.get("/groups/workers/locks", status=404)
        node.mq("consume", "jobs", "-g", "readers", "--protocol", "consumer", "-e")
        assert "not a share group" in node.mq("share", "locks", "readers", check=False).stderr


def test_one_member_takes_all_locks():
    with api_node(*SETTINGS) as node:
        fill(node, 150)
        configure(node, "share.partition.max.record.locks=100")
        with Worker(node, member="greedy") as greedy, Worker(node, member="idle") as idle:
            assert eventually(lambda: any(last == 99 for _, last, _ in greedy.fetch()), 60)
            expect_in_both(node, "share-members-idle", "greedy", "100 records", meanwhile=idle.fetch)
            expect_in_both(node, "share-locks-exhausted", "50 more")
            with Raw(node.port, timeout=60) as raw:
                raw.send(frame(21, 0, struct.pack(">ih4siiqi", 1, 4, b"jobs", 1, 0, -1, 30_000)))  # DeleteRecords
                raw.receive()
            expect_in_both(node, "share-records-lost", "149 of jobs:0", meanwhile=idle.fetch)


def test_a_start_behind_the_records():
    with api_node(*SETTINGS) as node:
        fill(node, 3, partitions=2)
        with Worker(node, partitions=2, start=-1) as worker:
            expect_in_both(node, "share-started-late", "0 to 2 of jobs:0", "0 to 2 of jobs:1", meanwhile=worker.fetch)
            configure(node, "share.auto.offset.reset=latest")
            assert eventually(lambda: not share_causes(node, ""), 60)


def test_workers_may_come_and_go():
    with api_node(*SETTINGS, "--set", "group.share.assignment.interval.ms=0") as node:
        fill(node, 0)
        for _ in range(4):
            node.mq("produce", "jobs", input="job\n")
            node.mq("consume", "jobs", "--share", "workers", "-e")
        assert eventually(lambda: [one["cause"] for one in explain(node, "group workers")] == ["group-keeps-up"], 30), \
            explain(node, "group workers")
