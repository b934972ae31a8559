"""The two ends of a pipeline: the keys of its input, the signals that stop it, and the commands that it runs."""
import os
import pathlib
import re
import signal
import subprocess
import time

import pytest

from support.health import frozen
from support.node import Node
from support.pipelines import WITHIN, Running
from support.pipes import lines, running
from support.queues import SETTINGS
from support.shell import Shell, Terminal
from support.wire import eventually


@pytest.fixture
def node():
    with Node(*SETTINGS, "--set=group.initial.rebalance.delay.ms=0") as started:
        started.mq("topic", "create", "t")
        yield started


def test_the_key_comes_from_a_field_of_the_value(node):
    good = ['{"user":{"id":"ann"}}', '{"user":{"id":7}}', '{"user":{"id":"null"}}', '{"user":{"id":"1e+30"},"n":12345678901234567890123}']
    bad = ['{"user":{}}', '{"user":{"id":null}}', "no JSON"]
    rejects = node.base / "rejects"
    result = node.mq("produce", "t", "--key-field", ".user.id", "--on-error", f"file={rejects}", input="\n".join(bad + good) + "\n", check=False)
    assert result.returncode == 1 and "failed 3; first error: line 1: the field of --key-field is missing" in result.stderr, result.stderr
    assert rejects.read_text().splitlines() == bad
    node.mq("produce", "t", "-J", "--key-field", ".id", input='{"key":"old","value":"{\\"id\\":\\"new\\"}"}\n{"key":"gone","value":null}\n')
    node.mq("produce", "t", "--key", ".id", input='{"id":1}\n')
    assert node.mq("consume", "t", "-e", "-f", "%k\n").stdout.split() == ["ann", "7", "null", "1e+30", "new", "gone", ".id"]
    for number in "18446744073709551616", "-9223372036854775809", "[12345678901234567890123]":
        result = node.mq("produce", "t", "--key-field", ".id", input='{"id":%s}\n' % number, check=False)
        assert result.returncode == 1 and "quote the number" in result.stderr, result.stderr
    assert node.mq("produce", "t", "--key", "a", "--key-field", ".id", input="", check=False).returncode == 2


@pytest.mark.parametrize("policy", ["compact", "compact,delete"])
def test_a_missing_key_on_a_compacted_topic_is_named(node, policy):
    node.mq("topic", "create", "prices", "-c", f"cleanup.policy={policy}")
    for words in ["--dry-run"], []:
        result = node.mq("produce", "prices", "-K", ":", *words, input="a:1\nnone\nb:2\n", check=False)
        assert result.returncode == 1 and "line 2: the record has no key, but topic 'prices' is compacted" in result.stderr, result.stderr
    assert node.mq("consume", "prices", "-e").stdout == "1\n2\n"


def test_a_producer_that_runs_on_reports_its_failed_records(node):
    with Running(node.base / "producer", "produce", "t", "-J", "-b", node.address) as producer:
        producer.process.stdin.write(b'{"value":"a"}\n{"value":"b","partition":"x"}\n')
        assert eventually(lambda: "1 record has failed so far; first error: line 2" in producer.said(), WITHIN), producer.said()


def send_twice(process, number):
    """As timeout(1) does. The second follows when the first is no longer pending, or the kernel would merge them."""
    process.send_signal(number)
    assert eventually(lambda: re.search(r"ShdPnd:\s*0+\n", pathlib.Path(f"/proc/{process.pid}/status").read_text()), WITHIN, 0.001)
    process.send_signal(number)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_signal_that_arrives_twice_is_one_stop(node, number):
    with running(node.address, "produce", "t", "-T", stdin=subprocess.PIPE) as producer:
        print("one", file=producer.stdin, flush=True)
        assert producer.stdout.readline() == "one\n"
        with frozen(node):
            print("two", file=producer.stdin, flush=True)
            assert producer.stdout.readline() == "two\n"
            send_twice(producer, number)
        assert producer.wait(WITHIN) == 128 + number and "read 2, acknowledged 2" in producer.stderr.read()
    send_twice(node.process, number)
    assert node.process.wait(WITHIN) == 0, node.log()


def test_a_second_ctrl_c_or_a_later_signal_ends_the_command(node):
    node.mq("produce", "t", input="job\n")
    job = "--exec 'trap \"\" INT HUP; echo started; until [ -e over ] || [ ! -d $HOME ]; do sleep 0.1; done'"
    with Shell(node.address) as sh:
        terminal = Terminal(sh, f"exec mq consume t --share typed {job}")
        assert terminal.shows("started")
        terminal.type("\x03")
        assert terminal.shows("waiting for 1 running job")
        terminal.type("\x03")
        assert terminal.process.wait(WITHIN) == 130

        worker = sh.start(f"exec mq consume t --share sent {job}")
        assert worker.stdout.readline() == "started\n"
        worker.terminate()
        assert any("waiting for 1 running job" in line for line in worker.stderr)
        time.sleep(1)
        worker.terminate()
        assert worker.wait(WITHIN) == 143
        (sh.home / "over").touch()


def test_exec_needs_no_pidfd(node, tmp_path):
    source = """#include <dlfcn.h>
#include <errno.h>
#include <sys/syscall.h>
long syscall(long number, long a, long b, long c, long d, long e, long f) {
  if (number == SYS_pidfd_open) return errno = ENOSYS, -1;
  return ((long (*)(long, ...))dlsym(RTLD_NEXT, "syscall"))(number, a, b, c, d, e, f);
}"""
    subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-xc", "-", "-o", tmp_path / "old.so"], input=source, text=True, check=True)
    node.mq("produce", "t", input=lines(3))
    with Shell(node.address) as sh:
        sh.environment["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        for form in "-g g", "--share s":
            assert sh(f"for run in 1 2; do LD_PRELOAD={tmp_path}/old.so mq consume t -e {form} --exec cat; done") == lines(3)
