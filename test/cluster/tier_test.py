"""The write side of tiered storage with the directory store: uploads, retention, new replicas, elections, the way back."""
import json
import shutil
import time

from support.metrics import Watched
from support.node import Node
from support.quorum import Quorum
from support.records import Client, batch, keyed
from support.tier_topics import (TIERED, WITHIN, Store, assert_has, conditions, configure, create, fill, local_base, read, send, value,
                                 wait_local_base)
from support.tiered import rows, wait_tiered
from support.transactional import Producer, fetch
from support.wire import Raw, eventually

OUT_OF_RANGE, INVALID_CONFIG, STORAGE_ERROR = 1, 40, 56


def log_start(node, topic="t"):
    with Client(node.port) as client:
        return client.offset(topic, 0, -2)[1]


def test_records_move_to_the_store_and_stay_readable_after_a_crash():
    with Store() as store, Node(*store.arguments) as node:
        create(node)
        fill(node, 0, 400)
        wait_local_base(node, 350)
        assert eventually(store.is_tidy, WITHIN), store.objects()
        assert store.records()[:350] == [(offset, None, value(offset)) for offset in range(350)]
        assert max(path.stat().st_size for path in store.objects("*.log")) <= 3000
        node.kill()
        node.start()
        assert_has(node, 0, 400)
        configure(node, "local.retention.ms=100")  # also seals and uploads the quiet active segment
        wait_local_base(node, 400)
        fill(node, 400, 410)
        assert_has(node, 0, 410)


def test_nothing_local_is_deleted_while_the_store_is_away():
    with Store() as store, Watched(*store.arguments) as node:
        create(node)
        fill(node, 0, 100)
        wait_local_base(node, 50)
        away = store.path.rename(store.base / "away")
        fill(node, 100, 300)
        assert eventually(lambda: "tier-failing" in conditions(node), WITHIN), node.log()
        assert str(store.path) in json.dumps(conditions(node)["tier-failing"])
        assert node.total("mq_tier_upload_lag_bytes") > 15000 and local_base(node) <= 100
        with Client(node.port) as client:
            assert client.delete_records("t", 0, 12) == (0, 12)  # needs no store
        away.rename(store.path)
        wait_local_base(node, 250)
        assert eventually(lambda: not conditions(node) and node.total("mq_tier_upload_lag_bytes") == 0, WITHIN)
        assert_has(node, 12, 300)


def test_retention_and_deletions_leave_no_objects():
    with Store() as store, Node(*store.arguments, "--set", "log.restore.window.ms=0") as node:
        create(node)
        fill(node, 0, 400)
        wait_local_base(node, 350)
        with Client(node.port) as client:
            assert client.delete_records("t", 0, 103) == (0, 103)
            assert client.fetch("t", 0, 102)[0] == OUT_OF_RANGE
        assert eventually(lambda: 75 < store.bases()[0] <= 103, WITHIN), store.bases()
        assert_has(node, 103, 400)

        configure(node, "retention.bytes=15000")
        assert eventually(lambda: log_start(node) > 200, WITHIN)
        start = log_start(node)
        assert 15000 <= (400 - start) // 5 * len(batch([value(0)] * 5, 0)) < 15000 + 4096, start
        assert eventually(lambda: store.bases()[0] == start and store.is_tidy(), WITHIN), store.objects()
        assert_has(node, start, 400)

        configure(node, "retention.ms=100")
        assert eventually(lambda: log_start(node) == 400 and len(store.objects()) == 1, WITHIN), store.objects()
        configure(node, "retention.ms=-1", "retention.bytes=-1")
        fill(node, 400, 500)
        wait_local_base(node, 450)
        assert_has(node, 400, 500)

        foreign = store.objects("*.log")[0].with_name("notes.txt")
        foreign.write_text("not an object of mq")
        with Client(node.port) as client:
            assert client.delete_topic("t") == 0
        node.kill()
        node.start()
        assert eventually(lambda: {path.name for path in store.objects()} == {"deleted", "notes.txt"}, WITHIN), store.objects()


def test_a_new_leader_sweeps_leftovers_and_stops_at_another_writer():
    with Store() as store, Node(*store.arguments) as node:
        create(node)
        fill(node, 0, 100)
        wait_tiered(node, "t")  # the store is also tidy between two uploads
        assert eventually(store.is_tidy, WITHIN)

        node.stop()
        leftovers = [store.plant(0), store.plant(1)]
        node.start()
        assert eventually(lambda: not any(path.exists() for path in leftovers) and store.is_tidy(), WITHIN), store.objects()

        node.stop()
        foreign = store.plant(2)
        before = store.objects()
        node.start()
        fill(node, 100, 200)
        assert eventually(lambda: "A copy of this cluster" in json.dumps(conditions(node)), WITHIN), node.log()
        assert store.objects() == before
        foreign.unlink()
        wait_local_base(node, 150)
        assert_has(node, 0, 200)


def test_the_upload_of_a_later_leader_stays_until_its_sequence_is_taken():
    with Store() as store, Node(*store.arguments, "--set", "remote.log.sweep.interval.ms=1000") as node:
        create(node)
        fill(node, 0, 100)
        wait_tiered(node, "t")
        assert eventually(store.is_tidy, WITHIN)
        node.stop()
        upload = store.plant(1, epochs_ahead=100)
        node.start()
        assert eventually(lambda: not upload.exists(), WITHIN), store.objects()
        assert store.manifests()[-1].name.partition("-")[0] >= upload.parent.name.partition("-")[0], store.objects()


def test_a_damaged_segment_is_neither_uploaded_nor_deleted():
    with Store() as store, Node(*store.arguments) as node:
        create(node, remote_log_copy_disable="true", local_retention_bytes=-2)
        fill(node, 0, 100)
        with open(node.data / "t-0" / f"{0:020}.log", "r+b") as segment:
            segment.seek(700)
            segment.write(b"!")
        assert not store.objects()
        configure(node, "remote.log.copy.disable=false", "local.retention.bytes=1")
        assert eventually(lambda: "damaged" in json.dumps(conditions(node).get("tier-failing")), WITHIN), node.log()
        assert not store.objects("*.log") and local_base(node) == 0


def test_settings_that_would_lose_records_are_refused():
    with Node() as plain, Client(plain.port) as client:
        assert client.create_topic("t", 1, **TIERED) == INVALID_CONFIG
    with Store() as store, Node(*store.arguments) as node:
        create(node)
        fill(node, 0, 200)
        wait_local_base(node, 150)
        wait_tiered(node, "t")  # so that the local base no longer moves
        assert "mq tier recall t" in configure(node, "remote.storage.enable=false", check=False).stderr
        assert_has(node, 0, 200)

        node.stop()
        node.arguments = []
        node.start()
        assert "remote.log.storage.url is not set" in json.dumps(conditions(node))
        with Client(node.port) as client:
            assert log_start(node) == 0 and client.fetch("t", 0, 0)[0] == STORAGE_ERROR
        node.stop()
        node.arguments = store.arguments
        node.start()

        configure(node, "remote.storage.enable=false", "remote.log.delete.on.disable=true")
        assert eventually(lambda: not store.objects(), WITHIN), store.objects()
        assert_has(node, local_base(node), 200)


def test_a_broker_without_a_store_reports_a_deleted_topic_that_is_kept_in_one():
    with Store() as store, Node(*store.arguments) as node:
        create(node)
        fill(node, 0, 200)
        wait_tiered(node, "t")
        node.mq("topic", "delete", "t", "--yes")
        node.stop()
        node.arguments = []
        assert "the deleted topic t is tiered" in json.dumps(conditions(node.start()))


def test_a_wiped_replica_copies_only_the_tail_and_knows_the_producers():
    with Store() as store, Quorum(1, *store.arguments, brokers=2) as cluster:
        cluster.create("t", replicas=2, **{**TIERED, "local_retention_bytes": -1})
        leader = cluster.leader("t")
        follower, = (cluster[number] for number in (2, 3) if cluster[number] is not leader)
        with Client(leader.port) as client:
            producer, epoch = client.producer_id()
        first = batch([value(n) for n in range(5)], int(time.time() * 1000), producer, epoch, 0)
        assert send(leader, first) == 0
        fill(leader, 5, 300)
        assert eventually(lambda: rows(leader, "tier", "status", "t")[0]["tieredEnd"] >= 250 and store.is_tidy(), WITHIN)

        follower.kill()
        shutil.rmtree(follower.data)
        follower.start()
        wait_local_base(follower, 250)
        assert local_base(leader) == 0
        cluster.wait_in_sync("t", replicas=2)
        leader.stop()
        assert send(follower, first) == 0, "a repeated batch is recognized"
        fill(follower, 300, 400)
        assert_has(follower, 0, 400)

        # The old leader returns to a leader that has deleted the offsets that it lacks.
        configure(follower, "local.retention.bytes=1")
        wait_local_base(follower, 350)
        leader.start()
        cluster.wait_in_sync("t", replicas=2)
        follower.kill()
        assert_has(leader, 0, 400)
        assert "committed-records-lost" not in leader.log_path.read_text()
        assert eventually(store.is_tidy, WITHIN), store.objects()


def test_an_unclean_leader_continues_after_the_tiered_records():
    with Store() as store, Quorum(1, *store.arguments, brokers=2) as cluster:
        cluster.create("t", replicas=2, unclean_leader_election_enable="true", **TIERED)
        leader = cluster.leader("t")
        behind, = (cluster[number] for number in (2, 3) if cluster[number] is not leader)
        fill(leader, 0, 10)
        behind.stop()
        aborting, committing = (Producer(leader, name).init() for name in ("aborting", "committing"))
        for producer in (aborting, committing):
            assert producer.add("t", [0]) == 0 and producer.write("t", 0, [producer.name.encode()]) == 0
        fill(leader, 12, 102)
        assert not store.objects("*.log"), "open transactions hold the upload back"
        assert aborting.end(False) == 0 and committing.end(True) == 0
        with Client(leader.port) as client:
            assert eventually(lambda: client.offset("t", 0, -1) == (0, 104), WITHIN)
        end = wait_tiered(leader, "t")[0]["tieredEnd"]  # the markers lie after it, and are lost with this node
        assert end > 60 and eventually(store.is_tidy, WITHIN), leader.log()
        leader.kill()

        behind.start()
        assert send(behind, batch([b"new"], int(time.time() * 1000))) == end + 2
        with Raw(behind.port) as raw:
            assert eventually(lambda: fetch(raw, "t", 0, 10)[3], WITHIN)
            high, stable, aborted, _ = fetch(raw, "t", 0, 10)
            assert (high, stable, aborted) == (end + 3, end + 3, [(aborting.id, 10)])
            assert fetch(raw, "t", 0, end)[2] == [(aborting.id, 10)]
        kept = {offset: data for offset, _, data in read(behind)}
        assert all(kept[offset] == value(offset) for offset in range(12, end))


def test_recall_gives_every_replica_all_records():
    with Store() as store, Quorum(1, *store.arguments, brokers=2) as cluster:
        cluster.create("t", replicas=2, **TIERED)
        leader = cluster.leader("t")
        follower, = (cluster[number] for number in (2, 3) if cluster[number] is not leader)
        fill(leader, 0, 10)
        follower.stop()  # so that the leader is the transaction coordinator too
        producer = Producer(leader, "aborting").init()
        assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"aborted"]) == 0 and producer.end(False) == 0
        with Client(leader.port) as client:
            assert eventually(lambda: client.offset("t", 0, -1) == (0, 12), WITHIN)
            assert client.delete_records("t", 0, 3) == (0, 3)
        follower.start()
        fill(leader, 12, 302)
        for node in (leader, follower):
            wait_local_base(node, 250)
        before = read(leader)

        follower.stop()
        configure(leader, "remote.log.recall=true")
        assert eventually(lambda: local_base(leader) == 0, WITHIN), leader.log()
        time.sleep(0.5)
        assert store.objects("*.log"), "the absent replica still needs the store"
        follower.start()
        assert eventually(lambda: not store.objects(), WITHIN), cluster.logs()
        configure(leader, "remote.storage.enable=false")
        cluster.wait_in_sync("t", replicas=2)
        assert read(leader) == before

        follower.kill()
        follower.start()
        transfer = ("leader", "transfer", "t:0", "--to", "2" if follower is cluster[2] else "3")
        assert eventually(lambda: cluster.mq(*transfer, check=False).returncode == 0, WITHIN)
        assert read(follower) == before and before[0][0] == 3
        with Raw(follower.port) as raw:
            assert fetch(raw, "t", 0, 10)[2] == [(producer.id, 10)]


def test_a_compacted_topic_is_compacted_in_the_store_and_can_be_recalled():
    with Store() as store, Node(*store.arguments) as node:
        create(node, cleanup_policy="compact", min_cleanable_dirty_ratio="0.0", delete_retention_ms=0,
               local_retention_bytes=-2, segment_ms=200)
        latest = {}

        def put(pairs):
            base = send(node, keyed(pairs, int(time.time() * 1000)))
            latest.update({key: (base + index, key, data) for index, (key, data) in enumerate(pairs)})

        def is_compacted():
            return eventually(lambda: store.is_tidy() and store.records() == sorted(latest.values()), WITHIN)

        put([(b"once", b"stays"), (b"deleted", b"goes")])
        for turn in range(40):
            put([(b"key%d" % key, value(turn)) for key in range(turn % 3, 8)])
        put([(b"deleted", None)])
        assert is_compacted(), store.records()
        put([(b"key0", b"last")])  # the next compaction removes the expired tombstone
        del latest[b"deleted"]
        assert is_compacted(), store.records()
        wait_local_base(node, latest[b"key0"][0] + 1)
        assert read(node) == sorted(latest.values())

        configure(node, "remote.log.recall=true")
        assert eventually(lambda: not store.objects(), WITHIN), node.log()
        configure(node, "remote.storage.enable=false")
        node.kill()
        node.start()
        assert read(node) == sorted(latest.values())


def read_after_transfer(cluster, node):
    cluster.wait_in_sync("t", replicas=2)
    transfer = ("leader", "transfer", "t:0", "--to", "2" if node is cluster[2] else "3")
    assert eventually(lambda: cluster.mq(*transfer, check=False).returncode == 0, WITHIN)
    return read(node)


def test_a_disk_from_before_a_recall_gets_the_recalled_records():
    with Store() as store, Quorum(1, *store.arguments, brokers=2) as cluster:
        cluster.create("t", replicas=2, **TIERED)
        leader = cluster.leader("t")
        follower, = (cluster[number] for number in (2, 3) if cluster[number] is not leader)
        fill(leader, 0, 150)
        wait_local_base(follower, 100)
        follower.stop()
        copy = shutil.copytree(follower.data, follower.base / "copy")
        follower.start()
        cluster.mq("tier", "recall", "t")
        follower.stop()
        shutil.rmtree(follower.data)
        shutil.copytree(copy, follower.data)
        follower.start()
        fill(leader, 150, 160)
        assert read_after_transfer(cluster, follower) == [(offset, None, value(offset)) for offset in range(160)]
        assert "committed-records-lost" not in follower.log_path.read_text()


def test_a_replica_that_missed_a_tombstone_keeps_no_deleted_key_after_a_recall():
    with Store() as store, Quorum(1, *store.arguments, brokers=2) as cluster:
        cluster.create("t", replicas=2, cleanup_policy="compact", min_cleanable_dirty_ratio="0.0", delete_retention_ms=0,
                       segment_ms=200, remote_storage_enable="true", remote_log_copy_disable="true", file_delete_delay_ms=0)
        leader = cluster.leader("t")
        follower, = (cluster[number] for number in (2, 3) if cluster[number] is not leader)

        def put(key, data):
            return send(leader, keyed([(key, data)], int(time.time() * 1000)))

        put(b"deleted", b"goes")
        follower.stop()
        configure(leader, "remote.log.copy.disable=false")
        put(b"deleted", None)
        assert eventually(lambda: put(b"other", b"stays") and {key for _, key, _ in read(leader)} == {b"other"}, WITHIN, 0.3)
        configure(leader, "remote.log.recall=true")
        assert eventually(lambda: local_base(leader) == 0, WITHIN), leader.log()
        follower.start()
        assert eventually(lambda: not store.objects(), WITHIN), cluster.logs()
        assert {key for _, key, _ in read_after_transfer(cluster, follower)} == {b"other"}


def test_list_and_describe_show_the_tiered_bytes():
    with Store() as store, Node(*store.arguments) as node:
        node.mq("topic", "create", "local")
        assert "TIERED" not in node.mq("topic", "list").stdout
        node.mq("topic", "create", "t", "-c", "remote.storage.enable=true", "-c", "internal.segment.bytes=4096")
        fill(node, 0, 100)
        assert eventually(lambda: 0 < rows(node, "topic", "list")[1].get("tieredBytes", 0) == rows(node, "tier", "status")[0]["tieredBytes"], WITHIN)
        head, local, tiered = node.mq("topic", "list").stdout.splitlines()
        assert head.endswith("TIERED BYTES") and local.endswith("-") and not tiered.endswith("-")
        assert "\ntiered " in node.mq("topic", "describe", "t").stdout
        assert [line.count(",") for line in node.mq("topic", "list", "--format", "csv").stdout.splitlines()] == [3, 3, 3]
