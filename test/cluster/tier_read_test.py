"""Reading tiered records from the directory store, and mq tier status, list, verify, gc and recall."""
import concurrent.futures
import contextlib
import random
import shutil

from support.cold_reads import damage_on_disk
from support.node import Node, free_port
from support.previews import agree
from support.records import batch
from support.tiered import (LOCAL, NOT_LEADER, OUT_OF_RANGE, STORAGE_ERROR, TIERED, TIMED_OUT, WITHIN, DirectoryStore, Reader, create, erase,
                            expected, fill, metric, rows, send, settings, wait_tiered)
from support.transactional import Producer
from support.wire import eventually

TWINS = ("tiered", "local")


def write_twins(node, chance):
    """The same plain, compressed and transactional batches to both topics. The times are not in order."""
    producers = [Producer(node, name).init() for name in ("a", "b")]
    is_open = set()
    for step in range(70):
        values = [chance.randbytes(chance.choice([10, 150, 400])) for _ in range(chance.randint(1, 4))]
        times = [step * 10 + chance.randrange(300) for _ in values]
        producer, kind = chance.choice(producers), chance.random()
        if kind < 0.1 and producer in is_open:
            assert producer.end(chance.random() < 0.5) == 0
            is_open.remove(producer)
            assert producer.init()  # waits for the markers, so that they get the same offsets in both topics
            continue
        data = batch(values, times, compress=kind > 0.8)
        for topic in TWINS:
            if kind < 0.4:
                is_open.add(producer)
                assert producer.add(topic, [0]) == 0 and producer.write(topic, 0, values) == 0
            else:
                send(node, topic, data)
    for producer in is_open:
        assert producer.end(False) == 0 and producer.init()


def comparable(answer):
    """Without the CRC and the times of a transaction's batch, which come from clocks."""
    *head, data = answer
    return *head, len(data), data[:17], data[43:] if data and not data[22] & 0x10 else None


def assert_twins(node):
    with Reader(node) as reader:
        start, end = reader.position("local", -2)[2], reader.position("local", -1)[2]
        for offset in range(max(start - 2, 0), end):
            for committed in (False, True):
                tiered, local = (comparable(reader.wait_fetch(topic, offset, 1, committed)) for topic in TWINS)
                assert tiered == local, (offset, tiered, local)
        for timestamp in (-2, -1, *range(0, 1100, 37), 1 << 62):
            tiered, local = (reader.position(topic, timestamp) for topic in TWINS)
            assert tiered[2:] == local[2:] and tiered[0] == 0, (timestamp, tiered, local)
        for epoch in range(-1, reader.position("local", -1)[3] + 2):
            assert reader.epoch_end("tiered", epoch) == reader.epoch_end("local", epoch), epoch
    for flags in ([], ["--isolation", "uncommitted"]):
        tiered, local = (node.mq("consume", topic, "-o", "start", "-e", "-f", "%o %S\\n", *flags).stdout for topic in TWINS)
        assert tiered == local != ""


def test_a_tiered_topic_answers_like_its_local_twin():
    chance = random.Random(1)
    with DirectoryStore() as store, Node(*store.arguments) as node:
        create(node, "tiered", **TIERED)
        create(node, "local", **LOCAL)
        for _ in range(3):  # each start begins a leader epoch
            write_twins(node, chance)
            node.kill()
            node.start()
        status = wait_tiered(node, "tiered")[0]
        assert_twins(node)
        with Reader(node) as reader:
            assert len({reader.epoch_end("tiered", epoch)[2] for epoch in range(10)} & set(range(status["localStart"]))) >= 2
            assert any(reader.wait_fetch("tiered", offset, committed=True)[4] for offset in range(status["localStart"]))
            positions = [reader.position("tiered", special)[2] for special in (-4, -5, -6)]
            assert positions == [status["localStart"], status["tieredEnd"] - 1, status["tieredEnd"]]
            inside = next(offset for offset in range(status["localStart"] // 2, status["localStart"])
                          if int.from_bytes(reader.wait_fetch("local", offset)[-1][:8]) < offset)
            assert [reader.delete_records(topic, 0, inside) for topic in TWINS] == [(0, inside)] * 2
            assert reader.wait_fetch("tiered", inside - 1)[0] == OUT_OF_RANGE
        assert_twins(node)
        with Reader(node) as reader:
            assert all(reader.delete_records(topic, 0, status["localStart"] + 1)[0] == 0 for topic in TWINS)
        assert_twins(node)


def test_the_largest_timestamp_is_found_in_the_store_and_follows_deletions():
    with DirectoryStore() as store, Node(*store.arguments) as node, Reader(node) as reader:
        create(node, "t", **TIERED)
        send(node, "t", batch([b"x"] * 5, [1, 9000, 2, 8000, 8000]))
        fill(node, "t", 5, 300)
        wait_tiered(node, "t")
        for start, largest in ((0, (9000, 1)), (2, (8000, 3)), (5, (1295, 295))):
            assert reader.delete_records("t", 0, start)[0] == 0
            assert reader.position("t", -3)[1:3] == largest


def test_readers_share_downloads_and_take_turns_in_a_small_cache():
    chunk, count, size = 100_000, 300, 10_000
    with DirectoryStore(chunk, 4 * chunk) as store, Node(*store.arguments, *settings(shards=1, http_listen=f"127.0.0.1:{free_port()}")) as node:
        create(node, "t", **dict(TIERED, internal_segment_bytes=8 * chunk))
        fill(node, "t", 0, count, size=size)
        tiered = wait_tiered(node, "t")[0]["tieredEnd"]

        def read_from(first):
            with Reader(node) as reader:
                assert reader.values("t", first, count, bytes_max=60_000) == expected(first, count, size)

        with concurrent.futures.ThreadPoolExecutor(30) as pool:
            list(pool.map(read_from, [0] * 5))
            assert metric(node, "mq_tier_chunk_downloads_total") == tiered // 5  # a chunk holds one batch

            node.stop()
            (node.data / "tier-cache" / "7-0.chunk").write_text("of a run with more shards")
            node.arguments += settings(remote_log_cache_bytes=1 << 20)
            node.start()
            readers = [pool.submit(read_from, count - 10 * n) for n in range(1, 31)]
            while not all(reader.done() for reader in readers):
                assert metric(node, "mq_tier_cache_bytes") <= 1 << 20
            for reader in readers:
                reader.result()
        cache = node.data / "tier-cache"

        def is_within_budget():
            with contextlib.suppress(FileNotFoundError):  # evicted files are removed in the background
                return 0 < sum(path.stat().st_size for path in cache.iterdir()) <= 1 << 20

        assert eventually(is_within_budget, WITHIN)
        assert not (cache / "7-0.chunk").exists()

        for path in cache.iterdir():
            path.unlink(missing_ok=True)
        read_from(0)


def test_a_cached_chunk_that_the_disk_has_damaged_is_downloaded_again():
    with DirectoryStore() as store, Node(*store.arguments) as node:
        create(node, "t", **TIERED)
        fill(node, "t", 0, 200)
        wait_tiered(node, "t")
        with Reader(node) as reader:
            assert reader.values("t", 0, 200) == expected(0, 200)
            for path in (node.data / "tier-cache").iterdir():
                damage_on_disk(path, path.stat().st_size - 5, b"#")
            assert reader.values("t", 0, 200) == expected(0, 200)
        assert "is damaged or cannot be read" in node.log_path.read_text()


def test_a_broken_object_is_never_served_and_resets_no_reader():
    def flip(path):
        data = bytearray(path.read_bytes())
        data[15 if path.suffix == ".log" else -1] ^= 1  # in a .log the leader epoch, which no batch checksum covers
        path.write_bytes(data)

    with DirectoryStore() as store, Node(*store.arguments) as node:
        create(node, "t", **TIERED)
        fill(node, "t", 0, 600)
        wait_tiered(node, "t")
        listed = rows(node, "tier", "list", "t")
        assert [store.path / row["key"] for row in listed] == store.files("*.log")
        assert [row["start"] for row in listed[1:]] == [row["end"] for row in listed[:-1]]
        assert rows(node, "tier", "verify")[0]["bytes"] == sum(row["bytes"] for row in listed)

        logs, metas = store.files("*.log"), store.files("*.meta")
        broken = {path: path.read_bytes() for path in (logs[1], logs[3], logs[4], metas[6], metas[7], logs[9])}
        flip(logs[1])
        logs[3].write_bytes(broken[logs[3]][:100])
        logs[4].unlink()
        flip(metas[6])
        shutil.copy(metas[8], metas[7])
        shutil.copy(logs[8], logs[9])
        with Reader(node) as reader:
            for path in broken:
                error, *_, data = reader.wait_fetch("t", int(path.stem))
                assert (error, data) == (STORAGE_ERROR, b""), path
            assert reader.position("t", 1000 + int(logs[1].stem))[0] == STORAGE_ERROR
            key = str(logs[1].relative_to(store.path))
            assert key in node.log_path.read_text() and key in rows(node, "tier", "status")[0]["problem"]
            assert key in node.mq("cluster", "health", check=False).stdout
            assert reader.values("t", listed[2]["start"], listed[2]["end"]) == expected(listed[2]["start"], listed[2]["end"])

            verified = node.mq("tier", "verify", "t", check=False)
            assert verified.returncode == 10 and all(str(path.relative_to(store.path)) in verified.stderr for path in broken)
            assert verified.stdout.split()[-2:] == ["1", "5"]

            for path, data in broken.items():
                path.write_bytes(data)
            # A failed download is remembered for a moment, for each chunk.
            assert eventually(lambda: all(reader.wait_fetch("t", offset)[0] == 0 for offset in range(0, 600, 5)), WITHIN)
            assert reader.values("t", 0, 600) == expected(0, 600)
        node.mq("tier", "verify")


def test_verify_and_list_need_only_two_connections():
    with DirectoryStore() as store, Node(*store.arguments) as node:
        create(node, "t", 12, **TIERED)
        for partition in range(12):
            fill(node, "t", 0, 100, partition)
        wait_tiered(node, "t")
        unlimited = {command: rows(node, "tier", command) for command in ("list", "verify")}
        for limit in (settings(max_connections_per_ip=2), settings(max_connections_per_ip=100, max_connections=2)):
            node.stop()
            node.arguments += limit
            node.start()
            for command, expected_rows in unlimited.items():  # the node may still count the last command's connections
                assert eventually(lambda: rows(node, "tier", command, check=False, timeout=20) == expected_rows, 20), limit


def test_without_the_store_only_reads_of_tiered_records_fail():
    with DirectoryStore() as store, Node(*store.arguments, "--set", "remote.log.request.timeout.ms=1000") as node:
        create(node, "t", **TIERED)
        fill(node, "t", 0, 300)
        local = wait_tiered(node, "t")[0]["localStart"]
        node.stop()
        store.path.rename(store.base / "away")
        store.path.write_text("not a directory")
        node.start()
        with Reader(node) as reader:
            assert reader.values("t", local, 300) == expected(local, 300)
            assert reader.position("t", -2)[::2] == (0, 0)
            assert reader.position("t", 1295)[::2] == (0, 295)
            assert reader.wait_fetch("t", 0)[0] == STORAGE_ERROR
            assert node.mq("tier", "verify", check=False).returncode in (1, 10)
            store.path.unlink()
            (store.base / "away").rename(store.path)
            assert eventually(lambda: reader.wait_fetch("t", 0)[0] == 0, WITHIN)


def test_the_download_rate_is_limited_and_a_search_by_time_heeds_its_timeout():
    with DirectoryStore() as store, Node(*store.arguments) as node, Reader(node) as reader:
        create(node, "t", **TIERED)
        fill(node, "t", 0, 300)
        wait_tiered(node, "t")
        node.mq("config", "set", "--broker", "1", "remote.log.manager.fetch.max.bytes.per.second=1")
        assert reader.position("t", 1100)[::2] == (0, 100)  # the first chunk is paid for afterwards
        assert reader.position("t", 1000, timeout_ms=200)[0] == TIMED_OUT
        assert reader.wait_fetch("t", 0, wait_ms=100)[::5] == (NOT_LEADER, b"")
        node.mq("config", "set", "--broker", "1", "remote.log.manager.fetch.max.bytes.per.second=1000000000")
        assert reader.position("t", 1000)[::2] == (0, 0)


def test_gc_deletes_only_the_garbage_of_this_cluster():
    with DirectoryStore() as store, Node(*store.arguments) as node:
        create(node, "gone", **TIERED)
        fill(node, "gone", 0, 100)
        wait_tiered(node, "gone")
        late = store.files("*.log")[0]
        node.mq("topic", "delete", "gone", "--yes")
        erase(node, "gone")
        assert eventually(lambda: "tier-purged" in node.log(), WITHIN)
        create(node, "t", **TIERED)
        fill(node, "t", 0, 300)
        wait_tiered(node, "t")
        assert eventually(lambda: not rows(node, "tier", "gc", "--dry-run"), WITHIN)  # the leader deletes its previous manifest
        cluster, topic, _, _, attempt, name = store.files("*.log")[0].relative_to(store.path).parts
        folder = store.path / cluster / topic / "0/data"
        garbage = {late, folder / (attempt[:-16] + "0" * 16) / name}
        kept = {folder / f"{999:020}{attempt[20:]}" / name,  # may yet be committed
                store.path / ("e" * 32) / topic / "0/data" / attempt / name,
                store.path / cluster / ("e" * 32) / "0/data" / attempt / name,
                folder / "notes.txt"}
        for path in garbage | kept:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("x")
        found = {store.path / row["key"] for row in rows(node, "tier", "gc", "--dry-run")}
        assert found == garbage, found ^ garbage
        assert node.mq("tier", "gc", check=False).returncode == 2 and all(path.exists() for path in garbage)
        late.unlink()
        assert agree(node, "mq tier gc", lambda: late.write_text("x")) == 6 and all(path.exists() for path in garbage)
        assert node.mq("tier", "gc", "--yes").stderr.count("left alone") == 3
        assert {path for path in garbage | kept if path.exists()} == kept
        node.mq("tier", "verify")


def test_recall_makes_a_topic_local_and_the_commands_name_bad_input():
    with DirectoryStore() as store, Node(*store.arguments) as node, Reader(node) as reader:
        create(node, "t", 2, **TIERED)
        for partition in (0, 1):
            fill(node, "t", 0, 200, partition)
        wait_tiered(node, "t")
        assert [row["partition"] for row in rows(node, "tier", "status", "t:1")] == [1]
        for words in (["status", "t:2"], ["list", "absent"], ["recall", "absent"]):
            assert node.mq("tier", *words, check=False).returncode == 5, words
        assert "no longer tiered" in node.mq("tier", "recall", "t").stdout
        assert eventually(lambda: not store.files("*.log"), WITHIN)
        assert all(reader.values("t", 0, 200, partition) == expected(0, 200) for partition in (0, 1))
        assert rows(node, "tier", "status") == []
        assert "is not tiered" in node.mq("tier", "verify", "t", check=False).stderr
    with Node() as node:
        assert "has no remote.log.storage.url" in node.mq("tier", "status", check=False).stderr
