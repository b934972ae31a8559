"""Restores after a topic was created again, and of several topics."""
import time

from support.api_users import cluster_with_users, login_of
from support.node import Node
from support.records import batch
from support.shell import Shell, Terminal
from support.tiered import WITHIN, Reader, rows, settings
from support.transactional import committed_offset
from support.wire import eventually

FAST = settings(offsets_topic_num_partitions=1, shards=2)
USAGE, NOTHING, DENIED, NOT_FOUND, CONFLICT, UNKNOWN_TOPIC_ID = 2, 3, 4, 5, 6, 100


def write(node, topic, text):
    node.mq("produce", topic, "--create", input=text + "\n")


def recreate(node, topic, text):
    node.mq("topic", "delete", topic, "--yes")
    write(node, topic, text)


def read(node, *topics):
    return [node.mq("consume", topic, "-e").stdout.strip() for topic in topics]


def restore(node, *words):
    return node.mq("topic", "restore", *words, check=False)


def test_a_replacement_returns_records_settings_and_offsets_and_its_undo_takes_it_back():
    with Node(*FAST) as node, Shell(node.address) as sh:
        node.mq("topic", "create", "t", "-c", "retention.ms=30d")
        write(node, "t", "a\nb")
        node.mq("group", "seek", "g", "t=2")
        described = node.mq("config", "list", "-t", "t").stdout
        recreate(node, "t", "newer")
        node.mq("group", "seek", "g", "t=1")
        assert "--replace" in restore(node, "t").stderr
        assert restore(node, "t", "--replace", "--dry-run").returncode == 0 and read(node, "t") == ["newer"]

        assert "in place of the newer one" in restore(node, "t", "--replace").stdout
        assert read(node, "t") == ["a\nb"] and node.mq("config", "list", "-t", "t").stdout == described
        assert eventually(lambda: committed_offset(node, "g", "t") == 2, WITHIN)
        sh(rows(node, "cluster", "events", "-t", "t", "--kind", "topic-deleted")[-1]["undo"])
        assert read(node, "t") == ["newer"] and eventually(lambda: committed_offset(node, "g", "t") == 1, WITHIN)


def test_all_topics_since_a_time_return_to_their_first_owner_however_often_that_is_asked():
    with Node(*FAST) as node, Shell(node.address) as sh:
        for topic in "earlier", "gone", "again", "twice", "trimmed":
            write(node, topic, "first")
        node.mq("topic", "delete", "earlier", "--yes")
        time.sleep(0.01)
        since = ("--all", "--since", str(int(time.time() * 1000)))
        node.mq("topic", "delete", "gone", "--yes")
        for topic in "again", "twice", "twice":
            recreate(node, topic, "newer")

        partly = restore(node, *since)
        assert partly.returncode == CONFLICT and "again is not restored" in partly.stderr and "--replace" in partly.stderr
        assert read(node, "gone", "again") == ["first", "newer"]
        asked = Terminal(sh, f"mq topic restore {' '.join(since)} --replace")
        assert asked.agree() == 0 and "restore these 2 topics?" in asked.text, asked.text
        assert restore(node, *since, "--replace").returncode == NOTHING
        assert restore(node, *since, "--replace", "--if-deleted").returncode == 0
        assert read(node, "again", "twice") == ["first"] * 2 and "earlier" not in node.mq("topic", "list").stdout


def test_a_time_takes_back_a_mistaken_replacement():
    with Node(*FAST) as node:
        write(node, "t", "obsolete")
        recreate(node, "t", "good")
        time.sleep(0.01)
        since = ("--all", "--since", str(int(time.time() * 1000)), "--replace")
        assert restore(node, "t", "--replace").returncode == 0
        assert [restore(node, *since).returncode for _ in range(2)] == [0, NOTHING] and read(node, "t") == ["good"]


def test_one_refusal_does_not_hold_up_the_other_topics():
    with Node(*FAST) as node:
        for topic in "a", "z":
            write(node, topic, "first")
        node.mq("topic", "delete", "a", "z", "--yes")
        for words in (), ("--all",), ("a", "--all", "--since", "-1m"), ("a", "z", "--as", "b"):
            assert restore(node, *words).returncode == USAGE
        assert [row["topic"] for row in rows(node, "topic", "restore", "a", "z", "--dry-run")] == ["a", "z"]
        assert restore(node, "a", "mistyped", "z").returncode == NOT_FOUND
        assert read(node, "a", "z") == ["first"] * 2


def test_a_replacement_needs_the_right_to_delete():
    with cluster_with_users(1, "app") as cluster:
        node = cluster[1]
        node.mq("acl", "add", "--allow-principal", "app", "--operation", "Alter", "--cluster")
        write(node, "t", "first")
        recreate(node, "t", "newer")
        assert restore(node, "t", "--replace", *login_of(node, "app")).returncode == DENIED and read(node, "t") == ["newer"]


def test_a_renamed_topic_refuses_a_producer_that_may_mean_its_former_name():
    with Node(*FAST) as node, Reader(node) as client:
        write(node, "t", "first")
        known = client.call("Metadata", 12, topics=[dict(name="t")]).topics[0].topicId
        recreate(node, "t", "newer")
        assert "refuses producers" in restore(node, "t", "--as", "back").stderr
        data = [dict(topicId=known, partitionData=[dict(index=0, records=batch([b"for t"], int(time.time() * 1000)))])]
        for _ in range(2):
            with Reader(node) as producer:
                assert producer.call("Produce", 13, acks=-1, timeoutMs=9000, topicData=data).responses[0].partitionResponses[0].errorCode == UNKNOWN_TOPIC_ID
            assert node.stop() == 0
            node.start()
        write(node, "back", "by name")
        assert read(node, "back") == ["first\nby name"]
