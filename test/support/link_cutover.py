"""Writes to the clusters of a link, runs `mq link`, and intercepts its requests."""
import json
import threading
import time

from support.links import WITHIN, any_node, wait_copied
from support.proxy import Proxy, Session
from support.records import Client, batch, produce, produced

SMALL = ("--set=offsets.topic.num.partitions=1", "--set=transaction.state.log.num.partitions=1", "--set=group.initial.rebalance.delay.ms=0")
AUTHORIZER = "--set=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
FENCEABLE = (*SMALL, AUTHORIZER, "--set=allow.everyone.if.no.acl.found=true")
NOT_ENOUGH_REPLICAS, DENIED = 19, 29


class Interceptor(Proxy):
    """Stands before a source. It can hold the requests of one API back, and change responses."""

    class Intercepted(Session):
        def answer(self, api, version, request):
            hold = self.server.holds.get(api)
            if hold and hold["containing"] not in request:
                hold = None
            if hold:
                hold["reached"].set()
                hold["released"].wait(WITHIN)
            response = self.server.change(api, super().answer(api, version, request))
            if hold:
                hold["answered"].set()
            return response

    def __init__(self, node):
        super().__init__(node, self.Intercepted)
        self.holds, self.change = {}, lambda api, response: response
        node.start()

    def hold(self, api, containing=b""):
        hold = self.holds[api] = {"containing": containing, **{name: threading.Event() for name in ("reached", "released", "answered")}}
        return hold


def rows(cluster, *words, code=0):
    result = cluster.mq(*words, "-J", check=False, timeout=3 * WITHIN)
    assert result.returncode == code, (words, result, any_node(cluster).log())
    return [json.loads(line) for line in result.stdout.splitlines()]


def refused(cluster, line, code, saying):
    result = cluster.mq("link", *line.split(), check=False)
    assert result.returncode == code and saying in result.stderr, result


def link(source, target, *topics):
    target.mq("link", "create", "old", "--topics", ".*")
    wait_copied(source, target, *topics)


def send(node, data, topic="t"):
    """The error code."""
    with Client(node.port, timeout=WITHIN) as client:
        client.send(produce(topic, 0, data, -1, 1))
        return produced(client.receive())[1]


def write(node, value=b"x", topic="t", **producer):
    return send(node, batch([value], int(time.time() * 1000), **producer), topic)


def transaction(producer, values, commits=None):
    assert producer.add("t", [0]) == 0 and producer.write("t", 0, values) == 0
    assert commits is None or producer.end(commits) == 0


def content(cluster, topic="t"):
    return sorted(cluster.mq("consume", topic, "-e", "-J").stdout.splitlines())
