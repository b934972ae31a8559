"""Judges the processes that a test has started, and keeps the logs of nodes for a test that fails."""
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile
import threading

CRASH, FAILED_STOP = "a crash", "a stop that failed or hung"
CRASH_SIGNALS = {signal.SIGABRT, signal.SIGALRM, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGSYS, signal.SIGTRAP}
SIGNS = {
    # The second form is how bash reports the end of a job.
    CRASH: rb"MQ_CHECK failed|line \d+: +\d+ (Aborted|Segmentation fault|Bus error|Illegal instruction|Floating point exception)",
    FAILED_STOP: rb"stop-failed",
    "a sanitizer's report": rb"(ERROR|WARNING|SUMMARY): \w+Sanitizer|:\d+: runtime error: ",
    "an error code outside its API's list": rb"unlisted-error",
    "a broken invariant of a partition": rb"partition-invariant-broken",
    "a fault of the JSON API": rb"api-result-mismatch|api-failed",
}
LOGS_VARIABLE = "MQ_TEST_LOGS"  # conftest.py sets it, and deletes the files in that folder after a test that passes
endings_in_threads = []  # conftest.py raises them again


class BadEnding(Exception):
    """It is not an AssertionError, because loops that wait for a cluster suppress those."""


def judge(name, code, output=b"", expected=(), has_hung=False):
    """Raises BadEnding if the exit code or the output of a process shows a fault that is not in `expected`.
    SIGKILL and mq's own exit codes are no faults, because tests cause them on purpose."""
    output = output.encode(errors="replace") if isinstance(output, str) else output
    evidence = {}
    if code and {-code, code - 128} & CRASH_SIGNALS:  # a shell adds 128
        evidence[CRASH] = output[-2000:]
    if has_hung:
        evidence[FAILED_STOP] = output[-2000:]
    for fault, sign in SIGNS.items():
        if found := re.search(sign, output):
            evidence[fault] = output[output.rfind(b"\n", 0, found.start()) + 1:found.end() + 4000]
    for fault, lines in evidence.items():
        if fault not in expected:
            ending = BadEnding(f"{name}: {fault}" + (f" (exit {code})" if code else "") + f"\n{lines.decode(errors='replace')}")
            if threading.current_thread() is not threading.main_thread():
                endings_in_threads.append(ending)
            raise ending


def keep_log(path, name):
    """Outside pytest, the log is kept only while an exception is raised."""
    if folder := os.environ.get(LOGS_VARIABLE):
        shutil.copy(path, pathlib.Path(folder, name))
    elif sys.exception():
        print("The log is kept in", shutil.copy(path, pathlib.Path(tempfile.mkdtemp(prefix="mq-failed-"), name)), file=sys.stderr)
