"""What a member of `mq consume` reads when partitions come to it: at its start, in a takeover, and at the end of -e."""
import struct

import pytest

from support.consumers import committed, described, exists, lines
from support.logins import flags
from support.node import Node
from support.pipelines import WITHIN, Running
from support.records import Client
from support.shell import Shell
from support.transactional import Producer
from support.wire import eventually

COOPERATIVE = "-X partition.assignment.strategy=cooperative-sticky"
FORMS = ["--protocol classic", COOPERATIVE, "--protocol consumer"]


@pytest.fixture
def node():
    with Node(*flags({"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1,
                      "transaction.state.log.num.partitions": 1})) as started:
        started.mq("topic", "create", "t", "-p", "2")
        yield started


def worker(node, name, words):
    return Running(node.base / name, "consume", "t", "-g", "g", "-u", *words.split(), "-b", node.address)


def write(node, first, end):
    node.mq("produce", "t", "--partitioner", "rr", input=lines(first, end))


@pytest.mark.parametrize("start", ["end", "beginning"])
@pytest.mark.parametrize("form", FORMS)
def test_a_takeover_continues_at_the_committed_offset(node, form, start):
    write(node, 0, 10)
    with worker(node, "first", f"{form} -o {start}") as first:
        assert eventually(lambda: exists(node, "g") and committed(node, "g") == 10, WITHIN), first.said()
        with worker(node, "second", f"{form} -o {start} -v") as second:
            assert eventually(lambda: "assigned t-" in second.said(), WITHIN), second.said()
            if start == "end":
                write(node, 10, 20)
            total = 20 if start == "end" else 10
            assert eventually(lambda: len(second.printed()) == 5 and committed(node, "g") == total, WITHIN), second.printed()
            assert eventually(lambda: described(node, "g")["state"] == "Stable", WITHIN)
            first.process.terminate()
            first.process.wait(WITHIN)
            write(node, 100, 102)
            assert eventually(lambda: {"100", "101"} <= set(second.printed()), WITHIN), second.said()
            assert len(second.printed()) == 7, second.printed()


@pytest.mark.parametrize("form", FORMS)
def test_members_with_an_end_together_read_everything(node, form):
    write(node, 0, 12)
    with Shell(node.address) as sh:
        consume = f"mq consume t -g g -e {form} --exec 'cat; sleep 0.5'"
        first = sh.start(consume)
        read = first.stdout.readline() + sh(consume) + first.stdout.read()
        assert first.wait(WITHIN) == 0 and sorted(map(int, read.split())) == list(range(12)), read


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_only_the_command_line_chooses_the_start_of_a_new_group(node, protocol):
    write(node, 0, 4)
    with Shell(node.address) as sh:
        consume = f"mq consume t -e --protocol {protocol}"
        out, said = sh.run(f"{consume} -g latest -X auto.offset.reset=latest")
        assert out == "" and "starting at the end" in said, said
        sh.refuses(f"{consume} -g strict -X auto.offset.reset=error", 1, "no committed offset")
        write(node, 4, 6)
        assert sh(f"{consume} -g latest -X auto.offset.reset=latest | sort") == "4\n5\n"
        sh("echo auto.offset.reset=latest > app.properties; mq profile add app -b $MQ_BROKERS -X auto.offset.reset=latest")
        for number, words in enumerate(["--command-config app.properties", "--profile app", "--from-beginning -X auto.offset.reset=latest"]):
            assert sh(f"{consume} -g g{number} {words} | sort") == lines(0, 6), words


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_pending_offset_holds_up_only_its_partition(node, protocol):
    node.mq("produce", "t", "-p", "0", input="held\n")
    node.mq("produce", "t", "-p", "1", input="free\n")
    node.mq("group", "seek", "g", "t=0")
    producer = Producer(node, "x")
    producer.init()
    assert producer.commit("g", "t", 0) == 0
    with worker(node, "worker", f"--protocol {protocol}") as member:
        assert eventually(lambda: "t-0: an open transaction" in member.said(), WITHIN) and member.printed() == ["free"], member.said()
        assert producer.end(False) == 0
        assert eventually(lambda: "held" in member.printed(), WITHIN), member.said()


def test_a_member_refuses_a_topic_to_which_it_does_not_subscribe(node):
    node.mq("produce", "other", "--create", input="foreign\n")
    node.mq("group", "seek", "g", "other=0")  # also loads the coordinator
    topics, no_data = struct.pack(">hih", 0, 1, 5) + b"other", struct.pack(">i", -1)
    with Client(node.port, timeout=WITHIN) as leader:
        def join(member_id):
            return leader.call("JoinGroup", 2, groupId="g", sessionTimeoutMs=60000, rebalanceTimeoutMs=60000, memberId=member_id,
                               protocolType="consumer", protocols=[dict(name="range", metadata=topics + no_data)])

        own = join("").memberId
        with worker(node, "worker", "") as member:
            assert eventually(lambda: len(described(node, "g")["members"]) == 2, WITHIN)
            joined = join(own)
            leader.call("SyncGroup", 1, groupId="g", memberId=own, generationId=joined.generationId, assignments=[
                dict(memberId=each.memberId, assignment=topics + struct.pack(">ii", 1, 0) + no_data)
                for each in joined.members if each.memberId != own])
            assert member.process.wait(WITHIN) == 6 and "'other'" in member.said() and member.printed() == [], member.said()
