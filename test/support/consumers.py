"""Runs `mq consume` as a member of a group, and reads the group's state."""
import json
import signal
import subprocess
import threading

from support.endings import judge
from support.node import MQ

QUICK = ("--set", "group.initial.rebalance.delay.ms=0", "--set", "group.min.session.timeout.ms=500")


def lines(first, end):
    return "".join(f"{i}\n" for i in range(first, end))


def numbers(text):
    return sorted(map(int, text.split()))


def member(node, *arguments, stdout=subprocess.PIPE, **options):
    """A consumer that goes on."""
    return subprocess.Popen([MQ, "consume", *arguments, "-b", node.address], stdin=subprocess.DEVNULL, stdout=stdout,
                            stderr=subprocess.PIPE, text=True, **options)


def end(process, number=signal.SIGTERM, wait=20):
    if process.poll() is None:
        process.send_signal(number)
    watchdog = threading.Timer(wait, process.kill)
    watchdog.start()
    out, err = process.stdout and process.stdout.read(), process.stderr.read()  # not communicate(): it forgets what readline() has buffered
    process.wait(wait)
    watchdog.cancel()
    judge("mq consume", process.returncode, err, has_hung=process.returncode == -signal.SIGKILL != -number)
    if process.stdout:
        process.stdout.close()
    process.stderr.close()
    return out, err


def lags(node, group):
    """Rows of `mq group lag` by (topic, partition)."""
    rows = [json.loads(line) for line in node.mq("group", "lag", group, "-J").stdout.splitlines()]
    return {(row["topic"], row["partition"]): row for row in rows}


def committed(node, group):
    return sum(row["committed"] or 0 for row in lags(node, group).values())


def exists(node, group):
    return node.mq("group", "lag", group, check=False).returncode == 0


def described(node, group):
    return json.loads(node.mq("group", "describe", group, "-J").stdout)
