"""`mq topic erase-deleted`: after a success no file has an erased record, and a failure names the files that do."""
import concurrent.futures
import itertools
import re
import time

import pytest

from support.erasure import has_bytes
from support.node import Node
from support.quorum import Quorum
from support.records import batch, keyed
from support.shell import Shell
from support.tiered import WITHIN, DirectoryStore, Reader, create, erase, fill, send, settings, value, wait_tiered
from support.traffic import place
from support.wire import eventually

CONFLICT = 6
SECRET = b"a secret"
PLAIN = dict(compression_type="producer", retention_ms=-1)


def now_ms():
    return int(time.time() * 1000)


def failed_erasure(node, topic):
    result = node.mq("topic", "erase-deleted", topic, "--yes", check=False)
    assert result.returncode == CONFLICT and "erased" not in result.stdout, result
    return result.stderr


def test_a_trim_into_a_segment_fails_the_erasure_until_the_printed_trim_has_run():
    with Quorum(3) as cluster, Shell(cluster[1].address) as sh:
        place(cluster[1], "t", [1, 2, 3], **PLAIN)
        for text in SECRET, b"later":
            send(cluster[1], "t", batch([text], now_ms()))
        cluster.mq("topic", "trim", "t", "--before", "1", "--yes")
        [trim] = re.findall(r"\((mq topic trim .*?)\)", failed_erasure(cluster, "t"))
        assert cluster.mq("consume", "t", "-e").stdout == "later\n"
        sh(trim + " --yes")
        send(cluster[1], "t", batch([b"newest"], now_ms()))
        erase(cluster, "t")
        assert not any(has_bytes(node.data, SECRET) for node in cluster.nodes.values())
        assert cluster.mq("consume", "t", "-e").stdout == "newest\n"


def test_compaction_joins_no_deleted_record_with_later_ones():
    with Node(*settings(log_cleaner_backoff_ms=100)) as node:
        create(node, "t", cleanup_policy="compact,delete", min_cleanable_dirty_ratio=0.01, segment_ms=100, **PLAIN)
        send(node, "t", keyed([(b"ann", SECRET)], now_ms()))
        node.mq("topic", "empty", "t", "--yes")

        def is_compacted():
            end = send(node, "t", keyed([(b"bob", b"later")], now_ms()))
            return len(node.mq("consume", "t", "-e").stdout.split()) < end - 2

        assert eventually(is_compacted, WITHIN, 0.2) and has_bytes(node.data, SECRET, but="journal")
        assert "max.compaction.lag.ms" in node.mq("topic", "erase-deleted", "t", "--yes").stderr
        assert not has_bytes(node.data, SECRET)


def test_an_upload_joins_no_deleted_record_with_later_ones_and_the_cache_forgets_them():
    with DirectoryStore() as store, Node(*store.arguments, *settings(log_retention_check_interval_ms=100)) as node:
        create(node, "t", remote_storage_enable="true", local_retention_bytes=1, internal_segment_bytes=2048, **PLAIN)
        fill(node, "t", 0, 10)
        node.mq("topic", "trim", "t", "--before", "5", "--yes")
        fill(node, "t", 10, 60)
        wait_tiered(node, "t")
        assert any(value(0) in file.read_bytes() for file in store.files("*.log"))
        node.mq("topic", "restore", "t", "--since", "-10m")
        assert len(node.mq("consume", "t", "-e").stdout.split()) == 60 and has_bytes(node.data / "tier-cache", value(0))
        node.mq("topic", "trim", "t", "--before", "5", "--yes")
        erase(node, "t")
        assert not any(value(4) in file.read_bytes() for file in store.files("*.log")) and not has_bytes(node.data, value(4))
        assert len(node.mq("consume", "t", "-e").stdout.split()) == 55

        node.mq("topic", "trim", "t", "--before", "6", "--yes")
        assert "the offsets 5 to 5 share a file" in failed_erasure(node, "t")


def test_an_erasure_empties_the_journal_and_a_crash_then_loses_nothing():
    with Node() as node:
        for topic in "secret", "other":
            create(node, topic, 8, **PLAIN)
        written = 0

        def is_in_journal():
            nonlocal written
            for topic, text in ("secret", SECRET), ("other", b"stays"):
                node.mq("produce", topic, "-K", "=", input="".join(f"{key}={text.decode()}\n" for key in range(50)))
            written += 50
            return has_bytes(node.data / "journal", SECRET)

        assert eventually(is_in_journal, WITHIN)
        node.mq("topic", "delete", "secret", "--yes")
        erase(node, "secret")
        assert not has_bytes(node.data, SECRET)
        node.mq("produce", "other", input="stays\n")
        node.kill()
        assert node.start().mq("consume", "other", "-e").stdout == "stays\n" * (written + 1)


@pytest.mark.parametrize("place_name", [f"t-0/{0:020}.log.cut", f"quarantine/t-0/{0:020}.log"])
def test_files_that_were_set_aside_fail_the_erasure_until_they_are_deleted(place_name):
    with Node() as node:
        create(node, "t", **PLAIN)
        send(node, "t", batch([SECRET], now_ms()))
        node.stop()
        copy = node.data / place_name
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes((node.data / "t-0" / f"{0:020}.log").read_bytes())
        node.start().mq("topic", "empty", "t", "--yes")
        assert str(copy.parent) in failed_erasure(node, "t")
        copy.unlink()
        if "quarantine" in place_name:
            copy.parent.rmdir()
        erase(node, "t")


def test_quarantine_counts_under_a_former_name_and_only_below_the_erased_offsets():
    with Node() as node:
        create(node, "t", **PLAIN)
        send(node, "t", batch([SECRET], now_ms()))
        aside = node.data / "quarantine/truncated/t-0/0-1"
        aside.mkdir(parents=True)
        (aside / f"{0:020}.log").write_bytes(SECRET)
        erase(node, "t")
        for name, other in "tu", "uv":
            node.mq("topic", "delete", name, "--yes")
            node.mq("topic", "restore", name, "--as", other)
        for deletion in "empty", "delete":
            node.mq("topic", deletion, "v", "--yes")
            assert all(str(aside) in failed_erasure(node, "v") for _ in range(2))


def test_an_erasure_is_checked_while_nothing_is_kept():
    with Node() as node:
        node.mq("cluster", "finalize", "cluster.version=5", "--downgrade", "--yes")
        create(node, "t", **PLAIN)
        send(node, "t", batch([SECRET], now_ms()))
        node.mq("topic", "empty", "t", "--yes")
        erase(node, "t")
        assert not has_bytes(node.data, SECRET)


@pytest.mark.parametrize("topic, trims, is_tiered", [("queue", 20, False), ("queue", 20, True), ("app-repartition", 1, False)])
def test_an_erasure_removes_the_files_of_trims_that_were_not_kept(topic, trims, is_tiered):
    with DirectoryStore() as store, Node(*store.arguments) as node, Reader(node) as client:
        node.mq("topic", "create", topic, "-c", "compression.type=producer", "-c", f"remote.storage.enable={str(is_tiered).lower()}")
        for offset in range(trims):
            send(node, topic, batch([SECRET], now_ms()))
            assert client.delete_records(topic, 0, offset + 1)[0] == 0
        node.mq("topic", "erase-deleted", topic, "--yes")
        assert not has_bytes(node.data, SECRET)


def test_an_erasure_does_not_wait_for_later_trims():
    with Node() as node, Reader(node) as client:
        node.mq("topic", "create", "queue", "-p", "4")

        def pass_through(offset):
            for partition in range(4):
                send(node, "queue", batch([b"a job"], now_ms()), partition)
                assert client.delete_records("queue", partition, offset + 1)[0] == 0

        for offset in range(20):
            pass_through(offset)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            erasure = pool.submit(node.mq, "topic", "erase-deleted", "queue", "--yes", check=False)
            for offset in itertools.takewhile(lambda _: not erasure.done(), range(20, 100_000)):
                pass_through(offset)
            # A job that has arrived just before the erasure shares its file with deleted ones.
            assert erasure.result().returncode == 0 or "share a file" in erasure.result().stderr, erasure.result()
        assert min(file.name for file in node.data.glob("queue-0/*.log*")) >= f"{15:020}"


def test_an_erasure_ends_when_the_start_lies_in_a_gap_of_compaction():
    with Node(*settings(log_cleaner_backoff_ms=200)) as node:
        node.mq("topic", "create", "c", "-c", "compression.type=producer", "-c", "cleanup.policy=compact,delete",
                "-c", "min.cleanable.dirty.ratio=0.01", "-c", "segment.bytes=1M")
        large = "x" * 700_000
        for key, text in [("a", large), *[("b", "old")] * 3, ("c", large), ("b", "new"), ("d", large)]:
            node.mq("produce", "c", "-k", key, "-X", "enable.idempotence=false", input=text + "\n")

        def offsets():
            return node.mq("consume", "c", "-e", "-f", "%o").stdout

        assert eventually(lambda: offsets() == "0456", WITHIN)
        node.mq("topic", "trim", "c", "--before", "2", "--yes")
        assert "mq topic trim --before 4 c:0" in failed_erasure(node, "c")
        node.mq("topic", "trim", "c", "--before", "4", "--yes")
        erase(node, "c")
        assert offsets() == "456"
