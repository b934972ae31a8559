"""What pytest does for every Python test: it closes the test's nodes, reads the sanitizers' reports, and keeps the logs of a failure."""
import contextlib
import os
import pathlib
import shutil
import tempfile
import unittest

import pytest

pytest.register_assert_rewrite("support")

from support.endings import LOGS_VARIABLE, endings_in_threads, judge
from support.journal import is_in_memory
from support.node import Node, close_all
from support.sanitizers import reason_to_skip

SHOWN_LOGS, SHOWN_LINES = 10, 15


def pytest_configure(config):
    for argument in config.args:
        if name := argument.partition("::")[2]:  # FILE::NAME also selects a long test, whose name does not begin with test_
            config.addinivalue_line("python_functions", name)
    if is_in_memory(tempfile.gettempdir()):  # as in Debian 13; there mq has no journal, and no page can leave the cache
        tempfile.tempdir = os.environ["TMPDIR"] = "/var/tmp"
    logs = os.environ[LOGS_VARIABLE] = tempfile.mkdtemp(prefix="mq-logs-")
    os.chmod(logs, 0o1733)  # some nodes run as another user
    config.add_cleanup(lambda: shutil.rmtree(logs))
    # A report in a file is found even if the test ignores the output and the exit code of its process.
    for variable in "ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS":
        os.environ[variable] = f"{os.environ.get(variable, '')}:log_path={logs}/sanitizer"


def pytest_runtest_setup(item):
    if reason := reason_to_skip(item.path, item.name):
        pytest.skip(reason)
    item.obj = judged(item, pathlib.Path(os.environ[LOGS_VARIABLE]))(item.obj)


@contextlib.contextmanager
def judged(item, logs):
    """It wraps the test itself. After a fixture's failure, pytest would count the test as passed and add an error."""
    try:
        try:
            yield
        finally:
            close_all(Node.unclosed)
            for report in logs.glob("sanitizer.*"):
                judge(f"process {report.suffix[1:]}", None, report.read_bytes())
            if endings_in_threads:
                raise endings_in_threads[0]
    except (unittest.SkipTest, pytest.skip.Exception):
        raise
    except BaseException:
        show_logs(item, sorted(logs.iterdir(), key=os.path.getmtime))
        raise
    finally:
        endings_in_threads.clear()
        for path in logs.iterdir():
            path.unlink()


def show_logs(item, paths):
    if paths:
        folder = tempfile.mkdtemp(prefix="mq-failed-")
        kept = [pathlib.Path(shutil.copy(path, folder)) for path in paths]
        ends = [line[:500] for path in kept[-SHOWN_LOGS:]
                for line in (f"--- {path.name}", *path.read_text(errors="replace").splitlines()[-SHOWN_LINES:])]
        item.add_report_section("call", "log", "\n".join([*ends, f"The logs are kept in {folder}"]))
