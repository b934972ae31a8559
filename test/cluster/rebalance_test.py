"""Members that hold records while they wait or lose partitions: each record is handed over once."""
import contextlib
import select
import subprocess

from support.consumers import QUICK, committed, described, exists, lines, numbers
from support.node import Node
from support.pipes import running
from support.wire import eventually

PROTOCOLS = {"eager": ("-X", "heartbeat.interval.ms=100"),
             "cooperative": ("-X", "heartbeat.interval.ms=100", "-X", "partition.assignment.strategy=cooperative-sticky"),
             "consumer": ("--protocol", "consumer")}


@contextlib.contextmanager
def filled(records):
    with Node(*QUICK) as node:
        node.mq("topic", "create", "t", "-p", "4")
        node.mq("produce", "t", "--partitioner", "rr", input=lines(0, records))
        yield node


def await_owners(node, group, count):
    def is_settled():
        now = described(node, group)
        return now["state"] == "Stable" and [len(m["assigned"].get("t", ())) for m in now["members"]] == [4 // count] * count
    assert eventually(lambda: exists(node, group) and is_settled(), 60), described(node, group)


def assert_once(text, records, what):
    got = numbers(text)
    assert got == list(range(records)), f"{what}: {records - len(set(got))} lost, {len(got) - len(set(got))} repeated"


def test_partitions_that_were_not_begun_before_a_long_wait_lose_nothing():
    with filled(40) as node:
        slow_once = f"cat; if mkdir {node.base}/once 2>/dev/null; then sleep 1.5; fi"
        assert_once(node.mq("consume", "t", "-g", "g", "-e", "--exec", slow_once).stdout, 40, "--exec")


def test_a_member_with_a_full_pipe_hands_over_what_it_has_not_written():
    records = 100_000
    with filled(records) as node:
        for group, flags in PROTOCOLS.items():
            member, path = (node.address, "consume", "t", "-g", group, *flags), node.base / group
            with running(*member) as stuck, path.open("w") as file:
                assert select.select([stuck.stdout], [], [], 60)[0]
                with running(*member, stdout=file):
                    await_owners(node, group, 2)
                    with (node.base / "drained").open("w+") as drained, subprocess.Popen(["cat"], stdin=stuck.stdout, stdout=drained):
                        eventually(lambda: committed(node, group) == records, 30)
                        stuck.terminate()
            # What was in the pipe at the rebalance was not committed, so only that may also go to the new owner.
            taken_over, drained = path.read_text().split(), (node.base / "drained").read_text()
            repeated = set(drained[:65536].split("\n")[:-1]) & set(taken_over)
            assert_once(drained + "\n".join(line for line in taken_over if line not in repeated), records, group)


def test_where_a_member_was_told_to_begin_outlasts_a_rebalance():
    with filled(40) as node:
        for group in "eager", "consumer":
            member = (node.address, "consume", "t", "-g", group, "-n", "2", *PROTOCOLS[group])
            with running(*member, "-o", "end", "-v") as first:
                assert any("assigned t-" in line for line in first.stderr)
                with running(*member) as second:
                    await_owners(node, group, 2)
                    node.mq("produce", "t", "--partitioner", "rr", input=f"{group}\n" * 4)
                    assert first.communicate(timeout=60)[0] + second.communicate(timeout=60)[0] == f"{group}\n" * 4


def test_a_batch_that_is_read_again_is_neither_counted_nor_filtered_as_seen():
    with filled(0) as node:
        node.mq("produce", "u", "--create", "-k", "key", input="only\n")
        member = (node.address, "consume", "-g", "g", *PROTOCOLS["eager"])
        with running(*member, "u", "-v", "-n", "1", "--uniq-keys", "--exec", f"test -e {node.base}/go || exit 75; cat") as first:
            assert any("retrying in" in line for line in first.stderr)
            with running(*member, "t"):
                assert any("revoked u-0" in line for line in first.stderr)
                (node.base / "go").touch()
                assert first.communicate(timeout=60)[0] == "only\n"


def test_a_group_that_was_past_the_end_commits_again():
    with filled(0) as node:
        node.mq("produce", "u", "--create", input=lines(0, 3))
        assert node.mq("consume", "u", "-g", "g", "-o", "100", "-n", "2", "--timeout", "20s").stdout == "0\n1\n"
        assert committed(node, "g") == 2
