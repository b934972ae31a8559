"""The journal with real processes and files. `crash.py --power DIR --partitions 100 --rounds 200` is the long version."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import crash
from support.journal import SEGMENT, crash_with_records_only_in_the_journal, defer_records, is_in_memory, metric, send
from support.moved_clock import MovedClock
from support.node import Node, free_port
from support.quorum import Quorum
from support.records import Client, batch, produce, produced
from support.traffic import place
from support.wire import eventually


def format_of(node):
    return dict(line.split("=") for line in (node.data / "mq-directory").read_text().splitlines()[1:])["format"]


def test_power_cuts_with_100_partitions_lose_nothing():
    counts = crash.run(rounds=4, power=os.environ["MQ_POWERLOSS"], width=100, settings=["log.journal.bytes=1048576"], seed=3)
    assert counts["acknowledged"] > 0 and counts["lost_bytes"] > 0, counts


def test_power_cuts_lose_records_without_the_sync_of_the_journal():
    try:
        crash.run(rounds=10, power=os.environ["MQ_POWERLOSS"], mode="strict", width=100, environment={"POWERLOSS_SKIP_DIRECT_SYNCS": "1"})
    except crash.Loss as loss:
        assert "acknowledged was" in str(loss) or "a reader was shown" in str(loss), loss
    except RuntimeError as refusal:  # the node was idle before the cut, so it knows which frames it has lost
        assert "the journal is damaged" in str(refusal), refusal
    else:
        raise AssertionError("nothing was lost")


def test_acknowledgements_share_the_syncs_of_the_journal():
    http = free_port()
    with Node("--http-listen", f"127.0.0.1:{http}") as node:
        assert not (node.data / "journal").exists()
        node.mq("topic", "create", "t", "-p", "100")
        send(node, ["first"], 100)
        assert eventually(lambda: metric(http, "mq_log_syncs") >= 200, 60)  # each segment and its partition.metadata
        send(node, map(str, range(10)), 100)
        assert metric(http, "mq_log_syncs") < 500 and metric(http, "mq_journal_bypassed_bytes") == 0
        assert eventually(lambda: metric(http, "mq_journal_syncs") > 10) and format_of(node) == "2"
        assert node.stop() == 0
        assert format_of(node) == "1" and not (node.data / "journal").exists()


def test_deleted_records_leave_the_journal_within_a_day():
    with Node("--set", "shards=1", start=False) as node:
        clock = MovedClock(node)
        node.start().mq("topic", "create", "t", "-p", "100", "-c", "compression.type=producer")

        def is_in_journal():
            with contextlib.suppress(FileNotFoundError):
                return any(b"personal" in path.read_bytes() for path in (node.data / "journal").glob("*"))
            return is_in_journal()
        assert eventually(lambda: send(node, ["personal"], 100) or is_in_journal(), 60)
        node.mq("topic", "delete", "t", "--yes")
        clock.advance(12 * 60)
        assert eventually(lambda: clock.advance(1) or not is_in_journal(), 60)
        node.mq("topic", "create", "t", "-p", "100")
        send(node, ["one", "two", "three"], 100)
        node.kill()
        assert len(node.start().mq("consume", "t", "-e").stdout.split()) == 300


def test_there_is_no_journal_when_it_is_off_or_on_tmpfs():
    with Node("--set", "log.journal.bytes=0") as node:
        node.mq("produce", "t", "--create", input="x\n")
        assert format_of(node) == "1" and not (node.data / "journal").exists()
    if is_in_memory("/dev/shm"):
        with tempfile.TemporaryDirectory(dir="/dev/shm") as directory, Node(directory=directory) as node:
            node.mq("produce", "t", "--create", input="x\n")
            assert not (pathlib.Path(directory) / "journal").exists()


def test_the_tools_warn_until_the_journal_is_replayed():
    with Node() as node:
        crash_with_records_only_in_the_journal(node)
        for command in (["dump", "-r", node.data / "t-0"], ["verify", node.data]):
            assert f"mq log replay {node.data}" in node.mq("log", *map(str, command)).stderr
        assert "1 partition" in node.mq("log", "replay", str(node.data)).stderr
        assert format_of(node) == "1" and not (node.data / "journal").exists()
        dump = node.mq("log", "dump", "-r", "-J", str(node.data))
        assert len(dump.stdout.splitlines()) == 4 and dump.stderr == "", dump
        node.start()
        send(node, ["d"])
        assert node.mq("consume", "t", "-e").stdout.split() == ["synced", "a", "b", "c", "d"]
        assert "replay" not in node.mq("log", "verify", str(node.data)).stderr
        refused = node.mq("log", "replay", str(node.data), check=False)
        assert refused.returncode == 1 and "is in use by process" in refused.stderr, refused
        refused = node.mq("log", "replay", str(node.data / "t-0"), check=False)
        assert refused.returncode == 1 and "not a data directory" in refused.stderr and not (node.data / "t-0" / ".lock").exists()


def test_what_the_journal_completes_is_not_called_damage():
    with Node() as node:
        segment, whole = node.data / "t-0" / SEGMENT, []
        crash_with_records_only_in_the_journal(node, before_the_kill=lambda: whole.append(segment.read_bytes()))
        synced = segment.stat().st_size
        segment.write_bytes(whole[0].ljust(synced + 30, b"\0")[:synced + 30])  # it ends inside a batch
        for command in "verify", "dump", "stat":
            assert "mq log replay" in node.mq("log", command, str(node.data)).stderr
        shutil.rmtree(node.data / "journal")
        assert node.mq("log", "verify", str(node.data), check=False).returncode == 10


def test_the_journal_is_replayed_although_the_list_of_partitions_is_lost():
    with Node() as node:
        node.mq("produce", "t", "--create", input="synced\n")
        assert node.stop() == 0  # only the first entries of a new partition carry its name
        segment = node.data / "t-0" / SEGMENT
        synced = segment.stat().st_size
        node.start().mq("produce", "t", input="a\n")
        node.kill()
        os.truncate(segment, synced)
        (node.data / "partitions").unlink()
        assert node.start().mq("consume", "t", "-e").stdout.split() == ["synced", "a"]


def test_the_first_records_of_a_partition_are_visible_as_soon_as_the_node_is_ready_again():
    with Node() as node:
        for number in range(8):
            with Client(node.port) as client:
                assert client.create_topic(f"t{number}", 1) == 0
                client.send(produce(f"t{number}", 0, batch([b"first"], 1000), -1, 1))
                assert produced(client.receive())[1] == 0
            node.kill()
            with Client(node.start().port) as client:
                assert client.offset(f"t{number}", 0, -1) == (0, 1)


def test_a_damaged_journal_stops_the_start_until_the_loss_is_accepted():
    with Node() as node:
        crash_with_records_only_in_the_journal(node)
        with (node.data / "journal" / "0").open("r+b") as journal:
            journal.seek(journal.read(1 << 20).index(b"\x02b\x00"))  # the value "b", between its length and its headers
            journal.write(b"\x02B")
        assert node.spawn().process.wait(30) == 1
        assert f"mq log replay --accept-loss {node.data}" in node.log(), node.log()
        assert node.mq("log", "replay", str(node.data), check=False).returncode == 1
        assert "may be lost" in node.mq("log", "replay", "--accept-loss", str(node.data)).stderr
        assert (node.data / "quarantine" / "journal" / "head").exists()
        node.start()
        assert node.mq("consume", "t", "-e").stdout.split() == ["synced", "a"]


def test_other_replicas_make_up_for_a_damaged_journal_and_a_last_one_waits_for_the_operator():
    with Quorum(3) as cluster:
        def crash_with_damage(*numbers):
            def have_journals():
                node.mq("produce", "t", input="more\n")
                return all("journal.id" in (cluster[number].data / "mq-directory").read_text() for number in numbers)

            assert eventually(have_journals, 60)
            for number in numbers:
                cluster[number].kill()
                (cluster[number].data / "journal" / "head").write_text("damaged")

        def awaits_operator(partition):
            lines = node.mq("cluster", "health", check=False).stdout.splitlines()
            return any(partition in line and "unclean election accepts the loss" in line for line in lines)

        node = cluster[1]
        for topic, replicas in ("t", [1, 2, 3]), ("sole", [1]):
            place(node, topic, replicas)
            node.mq("produce", topic, input="first\n")
        crash_with_damage(1)
        cluster.start().wait_in_sync("t")
        assert (node.data / "quarantine" / "journal").exists() and eventually(lambda: awaits_operator("sole-0"), 60)
        node.mq("leader", "elect", "--all", "--unclean", "--yes")
        assert eventually(lambda: node.mq("cluster", "health", check=False).returncode == 0, 60)

        crash_with_damage(1, 2, 3)
        cluster.start()
        assert eventually(lambda: awaits_operator("t-0"), 60)


def rings_of(node):
    rings = 0
    for descriptor in pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            rings += "io_uring" in os.readlink(descriptor)
    return rings


def test_both_ways_of_writing_frames_keep_what_was_acknowledged():
    rings = []
    for uses_ring in False, True:
        with Node("--set", f"io.uring.enable={str(uses_ring).lower()}") as node:
            values = [str(number) for number in range(100)]
            crash_with_records_only_in_the_journal(node, values, lambda node=node: rings.append(rings_of(node)))
            if uses_ring and "io-uring-off" in node.log():
                raise unittest.SkipTest("this system refuses io_uring")
            assert not uses_ring or rings[1] > rings[0], rings  # libuv 1.45 and later has rings of its own
            assert node.start().mq("consume", "t", "-e").stdout.split() == ["synced", *values]


# Runs its arguments as a container does whose seccomp profile does not list the call.
WITHOUT_SYNC_FILE_RANGE = """
import ctypes, errno, os, sys
ALLOW, FAIL = 0x7FFF0000, 0x50000
seccomp = ctypes.CDLL("libseccomp.so.2")
seccomp.seccomp_init.restype = ctypes.c_void_p
rules = ctypes.c_void_p(seccomp.seccomp_init(ALLOW))
assert seccomp.seccomp_rule_add(rules, FAIL | errno.EPERM, seccomp.seccomp_syscall_resolve_name(b"sync_file_range"), 0) == 0
assert seccomp.seccomp_load(rules) == 0
os.execvp(sys.argv[1], sys.argv[1:])
"""


def test_checkpoints_work_where_a_sandbox_forbids_sync_file_range():
    sandbox = [sys.executable, "-c", WITHOUT_SYNC_FILE_RANGE]
    if subprocess.run([*sandbox, "true"], capture_output=True, check=False).returncode != 0:
        raise unittest.SkipTest("this system has no seccomp filters")
    with Node("--set", "log.journal.bytes=8388608", start=False) as node:
        node.prefix = sandbox
        node.start()
        with Client(node.port) as client:
            assert client.create_topic("t", 1, compression_type="producer") == 0
        send(node, ["first"])
        listed = node.data / "partitions"
        assert eventually(lambda: listed.exists() and "\nt 0 " in listed.read_text(), 60)
        send(node, ["x" * 50_000] * 200)
        assert node.stop() == 0, node.log()


def test_records_in_the_tail_of_a_segment_are_served_and_survive_a_kill():
    port = free_port()
    with Node("--http-listen", f"127.0.0.1:{port}") as node:
        values = defer_records(node, port)
        node.kill()
        node.start()
        assert node.mq("consume", "t", "-e", text=False).stdout.split() == values
        assert node.stop() == 0
        node.mq("log", "verify", str(node.data))
