"""The harness fails a test whose processes end badly. The functions without the prefix test_ are such tests."""
import fcntl
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

from support.disk_troubles import with_gated_syncs
from support.endings import CRASH, FAILED_STOP
from support.node import Node
from support.quorum import Quorum
from support.sanitizers import LEFT_OUT, matches
from support.session import Step, run_session
from support.shell import Shell
from support.wire import eventually

NO_CORE = ["prlimit", "--core=0"]


def outcome(test):
    """The exit code of run.py, its output, and the logs that it has kept."""
    with tempfile.TemporaryDirectory() as scratch:
        run = [*NO_CORE, "env", f"TMPDIR={scratch}", sys.executable, pathlib.Path(__file__).with_name("run.py"), __file__, test.__name__]
        result = subprocess.run(run, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
        return result.returncode, result.stdout, [path.read_text() for path in pathlib.Path(scratch).glob("*/*")]


def assert_fails(test, reason):
    code, output, logs = outcome(test)
    assert code == 1 and f"FAILED  {test.__name__}" in output and output.endswith("\n0 passed, 1 failed, 0 skipped\n"), output
    assert re.search(f"^E .*{re.escape(reason)}", output, re.MULTILINE), output
    return output, logs


def abort(node):
    node.process.send_signal(signal.SIGABRT)
    node.process.wait(60)


def at_exit(node, statement):
    """The node and its commands run the C statement just before they end."""
    library = node.environment["LD_PRELOAD"] = str(node.base / "exit.so")
    source = f"#include <stdlib.h>\n#include <unistd.h>\n__attribute__((destructor)) static void planted(void) {{ {statement}; }}"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], input=source, text=True, check=True)
    return node


def a_follower_aborts():
    with Quorum(3) as cluster:
        cluster.create("t")
        cluster.wait_in_sync("t")
        abort(cluster.any(but=[cluster.leader_id("t")]))


def a_node_aborts_and_starts_again():
    with Node() as node:
        abort(node)
        node.start()


def a_node_aborts_and_is_never_closed():
    abort(Node())


def a_node_of_a_session_aborts():
    run_session([Step("mq serve --data-dir data"), Step("kill -ABRT $!"), Step("while kill -0 $!; do sleep 0.1; done")])


def test_an_abort_of_a_node_fails_the_test():
    for test in a_follower_aborts, a_node_aborts_and_starts_again, a_node_aborts_and_is_never_closed, a_node_of_a_session_aborts:
        assert_fails(test, CRASH)


def the_stop_aborts():
    with Node(start=False) as node:
        at_exit(node, "abort()").start()


def a_command_aborts():
    with Node(start=False) as node:
        at_exit(node, "abort()").mq("version", check=False)


def test_an_abort_at_the_exit_fails_the_test():
    assert_fails(the_stop_aborts, CRASH)
    assert_fails(a_command_aborts, CRASH)


def the_stop_never_ends():
    with Node(start=False) as node:
        node.stop_seconds = 1
        at_exit(node, "sleep(300)").start()


def the_stop_exceeds_its_timeout():
    with Node("--set=shutdown.timeout.ms=200", start=False) as node:
        with_gated_syncs(1, node)
        node.start().mq("produce", "t", "--create", input="a\n")
        with open(node.base / "gate", "w") as gate:
            fcntl.flock(gate, fcntl.LOCK_EX)
            node.terminate()
            eventually(lambda: "stop-failed" in node.log(), 60)


def test_a_stop_that_hangs_fails_the_test():
    assert_fails(the_stop_never_ends, FAILED_STOP)
    assert_fails(the_stop_exceeds_its_timeout, FAILED_STOP)


def an_ignored_process_overflows():
    with Shell() as sh:
        sh("echo 'int main(int count, char** words) { return count + 0x7fffffff; }' | cc -fsanitize=undefined -xc -")
        sh("./a.out 2>/dev/null || true")


def test_a_report_of_a_sanitizer_fails_the_test():
    assert_fails(an_ignored_process_overflows, "signed integer overflow")


def two_values_differ():
    with Quorum(3) as cluster:
        cluster[3].process.send_signal(signal.SIGSTOP)
        found, wanted = len(cluster.nodes), 47
    assert found == wanted


def test_a_failed_assertion_shows_both_values_and_the_log_of_each_node():
    output, logs = assert_fails(two_values_differ, "assert 3 == 47")
    assert len(logs) == 3
    for log in logs:
        assert '"event":"stopped"' in log and log.splitlines()[-1] in output


def an_abort_is_expected():
    with Node() as node:
        node.expected = {CRASH}
        abort(node)


def nothing_can_run():
    with Node():
        raise unittest.SkipTest("the reason")


def test_an_expected_crash_and_a_skip_are_no_failures_and_leave_no_files():
    code, output, logs = outcome(an_abort_is_expected)
    assert (code, output.splitlines()[-1], logs) == (0, "1 passed, 0 failed, 0 skipped", [])
    code, output, logs = outcome(nothing_can_run)
    assert (code, output.splitlines()[-1], logs) == (77, "0 passed, 0 failed, 1 skipped", [])
    assert "skipped nothing_can_run: the reason" in output.splitlines()


def test_each_name_that_sanitizers_leave_out_is_a_test():
    tests = [(path, name) for path in pathlib.Path(__file__).parent.glob("*.py") for name in re.findall(r"def (test_\w+)", path.read_text())]
    assert [pattern for patterns in LEFT_OUT.values() for pattern in patterns if not any(matches(pattern, *test) for test in tests)] == []
