"""Input and output of `mq produce` and `mq consume` in pipelines."""
import contextlib
import re
import subprocess

from support.endings import judge
from support.node import MQ


@contextlib.contextmanager
def running(address, *words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE):
    with subprocess.Popen([MQ, *words, "-b", address], stdin=stdin, stdout=stdout, stderr=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()
            judge(f"mq {words[0]}", process.wait(60))


def summary(result):
    """Counts of the line on stderr: read, acknowledged, failed."""
    found = re.search(r"read (\d+), acknowledged (\d+), failed (\d+)", result.stderr)
    assert found, result.stderr
    return tuple(map(int, found.groups()))


def lines(count):
    return "".join(f"{i}\n" for i in range(count))
