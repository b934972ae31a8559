"""Deleted topics and records: what clients see, what `mq topic restore` brings back, and what ends the keeping."""
import os
import time

import pytest

from support.api import api_cluster, api_node
from support.api_users import api_of, cluster_with_users, login_of
from support.disk_clusters import create_on, two_brokers
from support.erasure import has_bytes
from support.links import create_link, target_node, wait_copied
from support.moved_clock import MovedClock
from support.node import Node
from support.previews import agree
from support.quorum import Quorum
from support.records import batch
from support.retention import starts, wait_for_starts
from support.share_groups import Worker
from support.shell import Shell, Terminal
from support.tier_restores import lost_cluster, restore as restore_from_store
from support.tiered import OUT_OF_RANGE, WITHIN, DirectoryStore, Reader, expected, metric, rows, send, settings, value, wait_tiered
from support.traffic import place
from support.transactional import Producer, committed_offset, settled, visible
from support.wire import eventually

FAST = settings(log_retention_check_interval_ms=100, log_segment_delete_delay_ms=0, offsets_topic_num_partitions=1, shards=2,
                transaction_state_log_num_partitions=1, group_initial_rebalance_delay_ms=0)
SMALL = ("internal.segment.bytes=2048", "compression.type=producer")
IN_STORE = ("remote.storage.enable=true", "local.retention.bytes=1")
NOTHING, DENIED, NOT_FOUND, CONFLICT = 3, 4, 5, 6
HOUR_MS = 3_600_000
COUNT = 100


def now_ms():
    return int(time.time() * 1000)


def filled(node, topic, *configs, replicas=1, leader=None):
    """A topic whose records are an hour old."""
    node.mq("topic", "create", topic, "-r", str(replicas), *(word for config in (*SMALL, *configs) for word in ("-c", config)))
    append(leader(topic) if leader else node, topic, 0, COUNT)


def append(node, topic, first, end):
    for offset in range(first, end, 10):
        assert send(node, topic, batch([value(n) for n in range(offset, offset + 10)], now_ms() - HOUR_MS)) == offset


def assert_reads(node, topic, first=0, end=COUNT):
    assert node.mq("consume", topic, "-e", "-f", r"%o %s\n").stdout.splitlines() == [
        f"{offset} {text.decode()}" for offset, text in expected(first, end).items()]


def kept(node):
    return [(row["topic"], row["kind"]) for row in rows(node, "topic", "list", "--deleted")]


def trim(node, topic, before):
    node.mq("topic", "trim", topic, "--before", str(before), "--yes")


def restore(node, topic, *flags):
    return node.mq("topic", "restore", topic, *flags)


def refusal(node, code, *words):
    result = node.mq(*words, check=False)
    assert result.returncode == code, result
    return result.stderr


def last_undo(node, topic, kind):
    return rows(node, "cluster", "events", "-t", topic, "--kind", kind)[-1]["undo"]


@pytest.mark.parametrize("is_tiered", [False, True])
def test_the_undo_of_each_event_takes_its_accident_back(is_tiered):
    with DirectoryStore() as store, Node(*store.arguments, *FAST) as node, Shell(node.address) as sh:
        filled(node, "t", "retention.ms=30d", *(IN_STORE if is_tiered else ()))
        if is_tiered:
            wait_tiered(node, "t")
        node.mq("group", "seek", "g", "t=70")
        described = node.mq("config", "list", "-t", "t").stdout
        for accident, kind in (("topic trim t --before 55 --yes", "records-deleted"), ("topic empty t --yes", "records-deleted"),
                               ("topic alter t -c retention.ms=604800", "config-changed"), ("topic alter t -c retention.bytes=1", "config-changed")):
            sh(f"mq {accident}")
            assert eventually(lambda: starts(node, "t")[0] > 0, WITHIN), accident
            assert kept(node) == [("t", "records")] and "mq topic restore --since" in sh("mq explain topic t || true")
            sh(last_undo(node, "t", kind))
            assert_reads(node, "t")
            assert kept(node) == []

        sh("mq topic delete t --yes")
        assert node.stop() == 0 and kept(node.start()) == [("t", "topic")]
        undo = last_undo(node, "t", "topic-deleted")
        assert undo.partition(" -b ")[0] in refusal(node, NOT_FOUND, "explain", "topic", "t")
        sh(undo)
        assert_reads(node, "t")
        assert node.mq("config", "list", "-t", "t").stdout == described
        assert eventually(lambda: committed_offset(node, "g", "t") == 70, WITHIN)
        append(node, "t", COUNT, COUNT + 10)
        assert_reads(node, "t", end=COUNT + 10)


def test_a_lowered_default_and_an_added_delete_policy():
    with Node(*FAST) as node:
        filled(node, "plain")
        node.mq("topic", "create", "table", "-c", "cleanup.policy=compact", "-c", "retention.ms=1s")
        node.mq("produce", "table", "-K", "=", input="a=1\nb=2\n")
        assert "can undo that" in node.mq("config", "set", "--all-brokers", "log.retention.ms=1000").stderr
        assert "can undo that" in node.mq("topic", "alter", "table", "-c", "cleanup.policy=compact,delete").stderr
        wait_for_starts(node, "plain", [COUNT])
        wait_for_starts(node, "table", [2])
        assert "raise its retention" in refusal(node, CONFLICT, "topic", "restore", "plain", "--since", "-10m")

        node.mq("config", "unset", "--all-brokers", "log.retention.ms")
        node.mq("topic", "alter", "table", "-c", "cleanup.policy=compact")
        assert starts(node, "plain") == [COUNT], "a purge stays a purge when the setting returns"
        for topic in "plain", "table":
            restore(node, topic, "--since", "-10m")
        assert_reads(node, "plain")
        assert node.mq("consume", "table", "-e").stdout == "1\n2\n"
        assert "cannot be undone" in node.mq("topic", "alter", "plain", "-c", "cleanup.policy=compact", "--dry-run").stderr


def answers_after_deletions(node):
    """What readers of each kind get from a trimmed topic, an expired one and a deleted one."""
    for topic in "jobs", "expired", "gone":
        filled(node, topic)
    producer = Producer(node, "x")
    producer.init()
    assert producer.add("expired", [0]) == 0 and producer.write("expired", 0, [b"aborted"]) == 0 and producer.end(False) == 0
    assert eventually(lambda: settled(node, [("expired", 0)]), WITHIN)
    node.mq("group", "seek", "g", "jobs=10", "gone=10")
    with Worker(node) as worker, Reader(node) as reader:
        seen = [reader.delete_records("jobs", 0, 55), reader.delete_records("jobs", 0, 20), reader.delete_topic("gone")]
        node.mq("topic", "alter", "expired", "-c", "retention.ms=1")
        wait_for_starts(node, "expired", [COUNT + 2])
        for topic in "jobs", "expired", "gone":
            fetches = [reader.wait_fetch(topic, offset, committed=committed, wait_ms=0) for offset in (0, 54, 55, 60) for committed in (False, True)]
            seen += [(*fetch[:-1], len(fetch[-1])) for fetch in fetches]
            seen += [reader.position(topic, time_ms)[::2] for time_ms in (-1, -2, -4, 0)]
            seen.append(node.api.request("GET", f"/topics/{topic}").json.get("records"))
            seen.append(node.mq("consume", topic, "-e", "-o", "@1970-01-02", "-f", r"%o\n", check=False).stdout)
        seen += [worker.records(), [row["offset"] for row in node.api.get("/topics/jobs/records", partition=0, limit=1000)["records"]],
                 [(row["topic"], row["lag"]) for row in rows(node, "group", "lag", "g")], reader.create_topic("gone", 1), starts(node, "gone")]
        assert eventually(lambda: committed_offset(node, "g", "gone") == -1, WITHIN)
    return seen


def test_clients_get_the_same_answers_with_and_without_keeping():
    with api_node(*FAST) as keeping, api_node(*FAST, *settings(log_restore_window_ms=0)) as twin:
        assert answers_after_deletions(keeping) == answers_after_deletions(twin)
        assert kept(keeping) == [("expired", "records"), ("gone", "topic"), ("jobs", "records")] and kept(twin) == []
        assert "log.restore.window.ms is 0" in refusal(twin, NOTHING, "topic", "restore", "jobs", "--since", "-1m")


def test_a_link_and_a_restore_from_the_store_get_no_hidden_record():
    with DirectoryStore() as store:
        with lost_cluster(store) as source:
            trim(source, "t", 55)
            with target_node(source) as target:
                create_link(target)
                wait_copied(source, target, "t")
                assert_reads(target, "t", 55, 300)
            assert kept(source) == [("t", "records")]
        with Node(*store.arguments) as node:
            restore_from_store(node, "t")
            assert starts(node, "t") == [55]


def test_a_link_is_not_promoted_without_the_records_that_its_source_has_restored():
    with Node(*FAST) as source, target_node(source) as target:
        filled(source, "t")
        create_link(target)
        wait_copied(source, target, "t")
        trim(source, "t", 90)
        wait_copied(source, target, "t")
        restore(source, "t", "--since", "-10m")
        append(source, "t", COUNT, COUNT + 10)
        assert target.stop() == 0
        target.start()
        assert eventually(lambda: "mq link copy-anew t" in target.mq("link", "status", "old", check=False).stderr, WITHIN)
        for words in ("verify", "t"), ("promote", "t", "--unfenced", "--yes"):
            result = target.mq("link", *words, check=False)
            assert result.returncode != 0 and "offsets 0 to 89" in result.stdout + result.stderr, result
        target.mq("link", "copy-anew", "t", "--yes")
        wait_copied(source, target, "t")
        target.mq("link", "promote", "t", "--unfenced", "--yes")
        assert_reads(target, "t", end=COUNT + 10)


def test_a_topic_returns_with_its_lowered_retention_and_the_records_that_this_hid():
    with Node(*FAST) as node:
        filled(node, "t")
        node.mq("topic", "alter", "t", "-c", "retention.ms=1s")
        wait_for_starts(node, "t", [COUNT])
        described = node.mq("config", "list", "-t", "t").stdout
        node.mq("topic", "delete", "t", "--yes")
        assert "shorter than it was" in restore(node, "t").stderr and node.mq("config", "list", "-t", "t").stdout == described
        time.sleep(1)
        node.mq("topic", "alter", "t", "-c", "retention.ms=7d")
        restore(node, "t", "--since", "-10m")
        assert_reads(node, "t")


@pytest.mark.parametrize("limit", ["size", "time"])
def test_what_ordinary_retention_takes_is_not_missing(limit):
    with Node(*FAST, start=False) as node:
        clock = MovedClock(node)
        node.start().mq("topic", "create", "t", "-c", "retention.bytes=15000" if limit == "size" else "retention.ms=2h", "-c", SMALL[0], "-c", SMALL[1])
        append(node, "t", 0, 50)
        for offset in range(50, COUNT + 80, 10):
            if offset == COUNT:
                trim(node, "t", COUNT)
            send(node, "t", batch([value(n) for n in range(offset, offset + 10)], now_ms()))
        clock.advance(90)
        assert eventually(lambda: not has_bytes(node.data, value(0), but="journal"), WITHIN)
        assert "retention has meanwhile passed" in restore(node, "t", "--since", "-10m").stderr
        [start] = starts(node, "t")
        assert 0 < start < COUNT
        assert_reads(node, "t", start, COUNT + 80)


def test_records_that_went_with_the_tiered_store_do_not_pass_for_expired():
    with DirectoryStore() as store, Node(*store.arguments, *FAST) as node:
        filled(node, "t", *IN_STORE)
        wait_tiered(node, "t")
        trim(node, "t", COUNT)
        node.mq("topic", "alter", "t", "-c", "remote.storage.enable=false", "-c", "remote.log.delete.on.disable=true", "--yes")
        assert eventually(lambda: not store.files("*.log"), WITHIN)
        assert "are gone" in refusal(node, CONFLICT, "topic", "restore", "t", "--since", "-10m")


def test_restores_after_a_move_and_with_a_broker_down():
    with api_cluster(*FAST) as cluster:
        place(cluster[1], "moved", [1, 2], compression_type="producer")
        append(cluster[1], "moved", 0, COUNT)
        for topic in "trimmed", "deleted":
            filled(cluster, topic, replicas=3, leader=cluster.leader)
            cluster.wait_in_sync(topic)
        for topic in "moved", "trimmed":
            trim(cluster, topic, 55)
        for node in cluster.nodes.values():
            with Reader(node) as reader:
                wanted = dict(topic="trimmed", partitions=[dict(partition=0, currentLeaderEpoch=-1, fetchOffset=0, partitionMaxBytes=1 << 20)])
                [row] = reader.call("Fetch", 11, replicaId=-1, maxBytes=1 << 20, topics=[wanted]).responses[0].partitions
                assert row.errorCode == OUT_OF_RANGE and not row.records
        cluster.mq("reassign", "move", "moved:0", "--to", "3,2")
        assert eventually(lambda: not cluster[1].api.items("/reassignments"), WITHIN)
        cluster.mq("topic", "delete", "deleted", "--yes")

        down = cluster[2]
        down.kill()
        assert eventually(lambda: 2 not in cluster.describe("trimmed")[0]["isr"] and cluster.leader_id("moved") == 3, WITHIN)
        for topic in "moved", "trimmed", "deleted":
            restore(cluster[1], topic, "--since", "-10m")
            assert_reads(cluster[1], topic)
        down.start()
        for topic in "trimmed", "deleted":
            cluster.wait_in_sync(topic, WITHIN)
            cluster.wait_equal(topic)


def test_a_silent_broker_stops_a_restore_and_fails_an_erasure():
    with Quorum(1, *FAST, brokers=2) as cluster:
        node, silent = cluster[2], cluster[3]
        for topic in "half", "secret":
            place(node, topic, [2], [3], compression_type="producer")
            for partition in 0, 1:
                send(cluster[2 + partition], topic, batch([f"in {topic}".encode()], now_ms()), partition)
        node.mq("topic", "delete", "half", "secret", "--yes")
        assert silent.stop() == 0
        assert "broker 3" in refusal(node, CONFLICT, "topic", "restore", "half")
        assert "broker 3" in refusal(node, 1, "topic", "erase-deleted", "secret", "--yes")
        assert not has_bytes(node.data, b"in secret") and kept(node) == [("half", "topic")]
        assert "half:1" in restore(node, "half", "--partial").stderr
        assert node.mq("consume", "half", "-e").stdout == "in half\n"
        silent.start().mq("topic", "erase-deleted", "secret", "--yes")
        assert not has_bytes(silent.data, b"in secret")


def test_a_copy_that_a_partial_restore_lacked_outlives_a_move():
    with Quorum(1, *FAST, brokers=2) as cluster:
        node, silent = cluster[2], cluster[3]
        place(node, "t", [3], compression_type="producer")
        send(silent, "t", batch([b"the only copy"], now_ms()))
        node.mq("topic", "delete", "t", "--yes")
        assert eventually(lambda: any(silent.data.glob("kept/*-0.*")), WITHIN)
        assert silent.stop() == 0
        restore(node, "t", "--partial")
        assert cluster.describe("t")[0]["replicas"] == [2]
        silent.start()
        assert eventually(lambda: has_bytes(silent.data / "quarantine" / "t-0", b"the only copy"), WITHIN)
        assert not any(silent.data.glob("kept/*-0.*"))


def test_namesakes_and_transactions():
    with Node(*FAST) as node:
        filled(node, "t")
        node.mq("group", "seek", "g", "t=70")
        node.mq("topic", "delete", "t", "--yes")
        node.mq("topic", "create", "t")
        producer = Producer(node, "x")
        producer.init()
        for text, commits in (b"aborted", False), (b"committed", True), (b"open", None):
            assert producer.add("t", [0]) == 0 and producer.write("t", 0, [text]) == 0
            assert commits is None or producer.end(commits) == 0
        node.mq("topic", "delete", "t", "--yes")
        node.mq("topic", "create", "t")
        node.mq("group", "seek", "g", "t=0")
        first, second = (row["id"] for row in rows(node, "topic", "list", "--deleted"))

        assert first in refusal(node, CONFLICT, "topic", "restore", "t")
        assert "--as" in refusal(node, CONFLICT, "topic", "restore", "t", f"--id={first}")
        restore(node, "t", f"--id={first}", "--as", "first", "--keep-all")
        assert_reads(node, "first")
        assert "retention.ms=-1" in node.mq("topic", "describe", "first").stdout
        assert eventually(lambda: (committed_offset(node, "g", "first"), committed_offset(node, "g", "t")) == (70, 0), WITHIN)
        assert f"producer {producer.id}" in restore(node, "t", f"--id={second}", "--as", "second").stderr
        assert eventually(lambda: settled(node, [("second", 0)]), WITHIN) and visible(node, "second", 0) == [b"committed"]


def test_an_erasure_is_final_and_a_restore_names_the_loss():
    with DirectoryStore() as store, api_node(*store.arguments, *FAST) as node:
        filled(node, "t")
        trim(node, "t", 50)
        [row], [disk] = rows(node, "topic", "list", "--deleted"), rows(node, "disk", "list")
        assert row["bytes"] == disk["kept"] == metric(node, "mq_log_directory_kept_bytes") > 0
        assert "--yes" in refusal(node, 2, "topic", "erase-deleted", "t")
        node.mq("topic", "erase-deleted", "t", "--dry-run")
        assert has_bytes(node.data, value(0))
        assert [row["kind"] for row in rows(node, "topic", "erase-deleted", "t", "--yes")] == ["records"]
        assert not has_bytes(node.data, value(0)) and kept(node) == []
        assert "were erased" in refusal(node, CONFLICT, "topic", "restore", "t", "--since", "-10m", "--partial")

        trim(node, "t", 80)
        for flags in (), ("--dry-run",):
            assert "offsets 0 to 49 are gone" in refusal(node, CONFLICT, "topic", "restore", "t", "--since", "-10m", *flags)
        assert starts(node, "t") == [80]
        [row] = rows(node, "topic", "restore", "t", "--since", "-10m", "--partial")
        assert (row["old_start"], row["new_start"]) == (80, 50) and row["missing"]
        assert_reads(node, "t", 50)

        filled(node, "stored", *IN_STORE)
        wait_tiered(node, "stored")
        node.mq("topic", "delete", "stored", "--yes")
        assert store.files("*.log") and rows(node, "topic", "list", "--deleted")[0]["tiered_bytes"] > 0
        node.mq("topic", "erase-deleted", "stored", "--yes")
        assert not store.files("*.log")
        refusal(node, NOT_FOUND, "topic", "restore", "stored")
        refusal(node, NOT_FOUND, "topic", "erase-deleted", "mistyped", "--yes")


def test_a_restore_and_an_erasure_act_on_what_they_have_shown():
    with Node(*FAST) as node:
        filled(node, "t")
        trim(node, "t", 20)
        assert agree(node, "mq topic erase-deleted t", lambda: trim(node, "t", 40)) == CONFLICT

        def lose_some():
            node.mq("topic", "erase-deleted", "t", "--yes")
            trim(node, "t", 60)
        assert agree(node, "mq topic restore t --since -10m --partial", lose_some) == CONFLICT
        assert starts(node, "t") == [60]


def test_what_is_never_kept_and_what_expires():
    with Node(*FAST) as node:
        filled(node, "ordinary", "retention.ms=1s")
        filled(node, "app-repartition")
        wait_for_starts(node, "ordinary", [COUNT])
        assert "log.restore.exclude" in node.mq("topic", "empty", "app-repartition", "--dry-run").stderr
        trim(node, "app-repartition", 55)
        assert last_undo(node, "app-repartition", "records-deleted") is None
        node.mq("topic", "delete", "app-repartition", "--yes")
        assert kept(node) == [] and eventually(lambda: not has_bytes(node.data, value(0), but="journal"), WITHIN)
        refusal(node, NOTHING, "topic", "restore", "ordinary", "--since", "-10m")

        for topic in "trimmed", "deleted":
            filled(node, topic)
        trim(node, "trimmed", 50)
        node.mq("topic", "delete", "deleted", "--yes")
        assert "erase-deleted" in refusal(node, 1, "cluster", "finalize", "cluster.version=5", "--downgrade", "--yes")
        node.mq("config", "set", "--all-brokers", "log.restore.window.ms=500")
        assert eventually(lambda: kept(node) == [] and not has_bytes(node.data, value(0), but="journal"), WITHIN)
        assert node.mq("topic", "restore", "trimmed", "--since", "-10m", "--if-deleted", check=False).returncode in (NOTHING, CONFLICT)
        assert eventually(lambda: node.mq("cluster", "finalize", "cluster.version=5", "--downgrade", "--yes", check=False).returncode == 0, WITHIN)
        assert "cluster.version" in node.mq("topic", "delete", "trimmed", "--dry-run").stderr
        assert_reads(node, "trimmed", 50)


def test_kept_bytes_give_way_on_a_small_follower():
    with two_brokers(1, *settings(log_retention_check_interval_ms=100, log_segment_delete_delay_ms=0), size="256m") as cluster:
        leader, follower = cluster[2], cluster[3]
        follower.disks[0].resize("48m")
        chunk = os.urandom(500_000)

        def write(topic):
            create_on(cluster, topic, 2, 3)
            leader.mq("topic", "alter", topic, "-c", "segment.bytes=2M")
            for _ in range(40):
                send(leader, topic, batch([chunk], now_ms()))
            assert cluster.describe(topic, leader)[0]["isr"] == [2, 3]
        write("deleted")
        leader.mq("topic", "delete", "deleted", "--yes")
        write("emptied")
        leader.mq("topic", "empty", "emptied", "--yes")
        write("a")
        write("b")
        assert "needed their disk space" in refusal(leader, CONFLICT, "topic", "restore", "emptied", "--since", "-10m")
        assert eventually(lambda: len(rows(leader, "cluster", "events", "--kind", "kept-evicted")) >= 2, WITHIN)


def test_only_a_user_with_alter_on_the_cluster_sees_what_is_kept():
    with cluster_with_users(1, "app") as cluster, Shell(cluster[1].address) as sh:
        node, app = cluster[1], api_of(cluster[1], "app")
        node.mq("acl", "add", "--allow-principal", "app", "--operation", "All", "--topic", "t")
        node.mq("acl", "add", "--allow-principal", "app", "--operation", "Describe", "--cluster")
        filled(node, "t")
        assert app.post("/topics/t/trim", {"before_offset": 5})["restorable_ms"] == 24 * HOUR_MS
        assert "records-restorable" in node.api.causes("topic/t") and "records-restorable" not in app.causes("topic/t")
        asked = Terminal(sh, "mq topic delete t")
        assert asked.agree() == 0 and "'mq topic restore' can undo that for up to 24 h" in asked.text, asked.text
        for words in ("list", "--deleted"), ("restore", "t"), ("restore", "absent"), ("erase-deleted", "t", "--yes"):
            refusal(node, DENIED, "topic", *words, *login_of(node, "app"))
        for method, path, body in ("GET", "/deleted", None), ("POST", "/deleted/t/restore", {}), ("DELETE", "/deleted/t", None):
            app.expect(method, path, body, 403, {})

        assert node.api.post("/deleted/t/restore", {"dry_run": True, "as": "other"})["readers"] == []
        asked = Terminal(sh, "mq topic restore t")
        assert asked.agree() == 0 and "ACLs allow User:app to read it" in asked.text, asked.text
        assert_reads(node, "t", 5)


def test_thousands_of_deleted_topics_do_not_displace_an_old_one():
    with api_node(*FAST, *settings(durability="page-cache")) as node:
        filled(node, "old")
        time.sleep(2)
        node.mq("topic", "delete", "old", "--yes")
        for run in range(11):
            names = [f"ci-{run}-{number}" for number in range(100)]
            with Reader(node) as client:
                topics = [dict(name=name, numPartitions=10, replicationFactor=1) for name in names]
                assert not any(row.errorCode for row in client.call("CreateTopics", 2, topics=topics, timeoutMs=30_000).topics)
                assert not any(row.errorCode for row in client.call("DeleteTopics", 1, topicNames=names, timeoutMs=30_000).responses)
        assert eventually(lambda: sum(row["partitions"] for row in node.api.items("/deleted", limit=400)) <= 10_000, WITHIN)
        assert rows(node, "cluster", "events", "--kind", "kept-evicted")
        node.mq("topic", "create", "wide", "-p", "20")
        assert "10000 deleted partitions" in node.mq("topic", "delete", "wide", "--dry-run").stderr
        restore(node, "old")
        assert_reads(node, "old")


def test_prompts_name_a_short_retention_a_shorter_window_and_older_namesakes():
    with api_node(*FAST) as node:
        node.mq("topic", "create", "short", "-c", "retention.ms=10m")
        assert node.api.get("/restore-window", topic="short")["restorable_ms"] == 600_000
        for _ in range(3):
            node.mq("topic", "create", "t")
            node.mq("topic", "delete", "t", "--yes")
        oldest = node.api.items("/deleted")[0]["id"]
        assert f"the oldest has the id {oldest}" in node.mq("explain", "topic", "t", check=False).stderr
        window = lambda value: node.mq("config", "set", "--all-brokers", f"log.restore.window.ms={value}", "--dry-run").stderr
        assert "erase all deleted" in window(0) and "more than 1 h" in window("1h") and "erase" not in window("48h")
