"""`mq consume` skips nothing: not what is left in its pipe, and not what a changed log has at offsets that it has read."""
import os
import select
import signal
import socket
import time

import pytest

from support.node import Node
from support.pipes import lines, running
from support.queues import SETTINGS
from support.quorum import Quorum
from support.shell import Shell
from support.traffic import place
from support.wire import eventually

GROUPS = ["-g classic", "-g modern --protocol consumer"]
FORMS = [*GROUPS, "--share workers"]
KCAT = "mq kcat -q -b $MQ_BROKERS -X auto.offset.reset=earliest"


@pytest.fixture
def node():
    with Node(*SETTINGS, "--set=group.initial.rebalance.delay.ms=0") as started:
        started.mq("produce", "t", "--create", input=lines(300))
        yield started


def read_lines(process, count):
    """Takes no byte beyond them."""
    data = b""
    while data.count(b"\n") < count:
        data += (byte := os.read(process.stdout.fileno(), 1))
        assert byte, process.stderr.read()
    return data.decode()


def rest(node, form):
    return sorted(map(int, node.mq("consume", "t", "-e", *form.split()).stdout.split()))


@pytest.mark.parametrize("form", FORMS)
def test_what_the_reader_has_left_comes_again(node, form):
    with running(node.address, "consume", "t", *form.split()) as consumer:
        assert read_lines(consumer, 10) == lines(10)
        time.sleep(1.5)  # for a periodic commit
        consumer.send_signal(signal.SIGTERM)
        consumer.wait(60)
    with Shell(node.address) as sh:
        assert sh(f"(mq consume t -e {form} || true) | {{ read one; echo $one; }}") == "10\n"
    assert rest(node, form) == list(range(11, 300))
    assert rest(node, form) == []


def test_a_parent_that_reads_after_the_exit_gets_its_records_again(node):
    ours, theirs = socket.socketpair()
    with ours, theirs, Shell(node.address) as sh:
        consumers = {form: sh.start(f"mq consume t -e {form}") for form in FORMS}
        consumers["-g socket"] = sh.start("mq consume t -e -g socket", stdout=theirs)
        consumers["-g kcat"] = sh.start(f"{KCAT} -e -G kcat t")
        consumers["-g stopped"] = stopped = sh.start("exec mq consume t -g stopped")
        node.mq("produce", "big", "--create", input=("x" * 1000 + "\n") * 300)
        blocked = [sh.start(f"exec mq consume big -e {form.replace(' ', ' big-', 1)}") for form in FORMS[1:]]
        blocked.append(sh.start(f"exec {KCAT} -e -G big-kcat big"))
        slow = [sh.start(line) for line in ("mq consume big -e -g late | sleep 90", "exec mq consume big -e -g loop")]
        read_lines(slow[1], 1)
        assert select.select([stopped.stdout], [], [], 60)[0]
        stopped.terminate()
        for form, consumer in consumers.items():
            assert consumer.wait(90) == (143 if consumer is stopped else 0)
            assert consumer.stderr.read().count("will be delivered again; read the pipe before the exit") == 1
            assert rest(node, form) == list(range(300))
        for consumer in blocked:
            assert any("while the pipe is full; read the pipe before the exit" in line for line in consumer.stderr), consumer.args
        for consumer in slow:
            os.killpg(consumer.pid, signal.SIGKILL)
            assert "warning" not in consumer.stderr.read()


@pytest.mark.parametrize("form", ["-G g t", "-C -t t -o stored -X group.id=g"])
def test_kcat_commits_what_the_reader_has_taken(node, form):
    with Shell(node.address) as sh:
        assert sh(f"{KCAT} -e {form} | {{ read one; sleep 1; read two; echo $one $two; }}") == "0 1\n"
        assert sh(f"{KCAT} -e {form} | cat").split() == lines(300).split()[2:]
    assert rest(node, "-g g") == []


def test_kcat_prints_nothing_twice_after_a_rebalance(node):
    with Shell(node.address) as sh:
        kcat = sh.start("exec mq kcat -b $MQ_BROKERS -X auto.offset.reset=earliest -X heartbeat.interval.ms=100 -G g t")
        assert any("Reached end" in line for line in kcat.stderr)
        sh("echo a | mq produce other --create && mq consume other -e -g g")
        assert any("Reached end" in line for line in kcat.stderr)
        node.mq("produce", "t", input="last\n")
        assert read_lines(kcat, 301) == lines(300) + "last\n"


@pytest.mark.parametrize("count", [1, 300])
def test_a_socket_counts_as_a_pipe(node, count):
    ours, theirs = socket.socketpair()
    with ours, theirs, running(node.address, "consume", "t", "-e", "-g", "g", stdout=theirs) as consumer:
        assert ours.recv(len(lines(count)), socket.MSG_WAITALL).decode() == lines(count)
        time.sleep(1.5)  # for a periodic commit
        ours.close()
        consumer.wait(60)
    assert rest(node, "-g g") == list(range(count, 300))


def test_a_worker_whose_reader_pauses_is_not_idle(node):
    node.mq("produce", "t", input=lines(3000))
    with Shell(node.address) as sh:
        assert sh("mq consume t --share workers --idle-timeout 3s | { read; sleep 6; wc -l; }") == "3299\n"


def test_a_job_in_the_pipe_keeps_its_lock(node):
    node.mq("config", "set", "--group", "workers", "share.record.lock.duration.ms=3000")
    with Shell(node.address) as sh:
        assert sh("mq consume t -e --share workers | { read one; echo $one; sleep 7; cat; }") == lines(300)
    assert rest(node, "--share workers") == []


def test_a_topic_that_is_created_again_ends_the_command(node):
    with Shell(node.address) as sh:
        consumers = [sh.start(f"exec mq consume t {form}") for form in [*GROUPS, "--rack a", "-X fetch.wait.max.ms=50"]]
        for consumer in consumers:
            read_lines(consumer, 300)
            consumer.send_signal(signal.SIGSTOP)
        sh("mq topic delete t --yes && seq 0 399 | mq produce t --create")
        for consumer in consumers:
            consumer.send_signal(signal.SIGCONT)
            out, err = consumer.communicate(timeout=60)
            assert (consumer.returncode, out) == (1, "") and "recreated" in err
    for form in GROUPS:
        assert rest(node, form) == list(range(400))


def test_all_new_records_come_after_an_unclean_election():
    with Quorum(1, brokers=3) as cluster, Shell(cluster[2].address) as sh:
        place(cluster[2], "__consumer_offsets", [2], cleanup_policy="compact")
        place(cluster[2], "t", [3, 4], min_insync_replicas=1, unclean_leader_election_enable="true")
        sh("seq 0 24 | mq produce t")
        cluster[4].stop()
        sh("seq 25 29 | mq produce t")
        for form in GROUPS:
            assert rest(cluster[2], form) == list(range(30))
        sh("mq consume t -e -g late -o end")
        batched = sh.start("mq consume t -g batched -n 55 --batch 20 --exec 'cat; until test -e go; do sleep 0.1; done'")
        read_lines(batched, 20)
        paused = sh.start("exec mq consume t -n 60")
        read_lines(paused, 30)
        paused.send_signal(signal.SIGSTOP)
        cluster[3].kill()
        cluster[4].start()
        assert eventually(lambda: cluster.leader_id("t") == 4, 60)
        new = sh("seq 100 129 | mq produce t; seq 100 129")
        paused.send_signal(signal.SIGCONT)
        for out, err in [paused.communicate(timeout=60), *(sh.run(f"mq consume t -e {form}") for form in [*GROUPS, "-g late"])]:
            assert out == new and "lost the offsets 25 to 29" in err
        sh("touch go")
        assert batched.communicate(timeout=60)[0] == "20\n21\n22\n23\n24\n" + new
