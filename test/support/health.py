"""Reads a node's health from its commands and its HTTP port, and freezes nodes."""
import contextlib
import json
import os
import signal
import urllib.request

from support import openmetrics
from support.node import free_port
from support.wire import eventually


def with_http(_, node):
    node.http = f"127.0.0.1:{free_port()}"
    node.arguments += ["--http-listen", node.http, "--set", "shards=2"]
    return node


def get(node, path):
    with urllib.request.urlopen(f"http://{node.http}{path}", timeout=30) as response:
        return response.read().decode()


def metric(node, name):
    return openmetrics.total(openmetrics.parse(get(node, "/metrics")), name)


def health(node, *flags):
    result = node.mq("cluster", "health", "-J", *flags, check=False)
    verdict = json.loads(result.stdout)
    assert result.returncode == (0 if verdict["healthy"] else 10), result
    return verdict


def by_name(conditions):
    return {condition["name"]: condition["items"] for condition in conditions}


def doctor(node):
    result = node.mq("doctor", "-J", check=False)
    return result.returncode, {finding["check"]: finding for finding in map(json.loads, result.stdout.splitlines())}


def assert_reported(node, name, gauge, check=None):
    """Returns the items of the condition. urlopen() raises unless /readyz has status 200."""
    assert eventually(lambda: name in by_name(json.loads(get(node, "/readyz?verbose"))["conditions"]), 60, 0.2), node.log()
    assert metric(node, gauge) > 0 and metric(node, "mq_health_problems") > 0
    code, findings = doctor(node)
    assert code == 10 and findings[check or name]["level"] == "problem", findings
    verdict = health(node)
    assert not verdict["healthy"], verdict
    return by_name(verdict["conditions"])[name]


def freeze(node):
    """Returns when all threads have stopped. On a busy machine some of them run on for a while after the signal."""
    node.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


@contextlib.contextmanager
def frozen(*nodes):
    for node in nodes:
        freeze(node)
    try:
        yield
    finally:
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)
