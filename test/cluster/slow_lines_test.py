"""A transfer may outlast a timeout, and a command's round trips do not grow with its groups. perf/network.py has the rates."""
import contextlib
import select
import socket
import time

from support.links import create_link, target_node
from support.node import Node
from support.pipes import lines
from support.proxy import Proxy, Session
from support.shell import Shell
from support.wire import Raw, eventually

PRODUCE, FETCH = 0, 1


class Trickling(Session):
    """A response with records takes 35 seconds, which is more than every default timeout."""

    def handle(self):
        with contextlib.suppress(OSError, TypeError), Raw(self.server.node.port, 60) as node:
            while length := self.rfile.read(4):
                node.send(length + (request := self.rfile.read(int.from_bytes(length))))
                response = node.receive()
                self.wfile.write(len(response).to_bytes(4))
                slow = 70 if int.from_bytes(request[:2]) == FETCH and len(response) > 1000 else 0
                for at in range(slow):
                    self.wfile.write(response[at:at + 1])
                    time.sleep(0.5)
                self.wfile.write(response[slow:])


def test_consumers_and_links_wait_for_bytes_that_are_arriving():
    with Node(start=False) as node, Proxy(node, Trickling) as proxy, Shell(proxy.address) as sh:
        node.start().mq("produce", "t", "--create", input=lines(1000))
        with target_node(proxy) as target:
            create_link(target)
            consumers = [sh.start(f"mq consume t -e {form}") for form in ("", "-g a", "-g b --protocol consumer")]
            assert "no response within 2000 ms" in sh.run("mq consume t -e --request-timeout 2s", 1)[1]
            for consumer in consumers:
                assert consumer.communicate(timeout=150)[0] == lines(1000)
            assert eventually(lambda: target.mq("consume", "t", "-e", check=False).stdout == lines(1000), 90, 0.5)


class SlowUplink(Session):
    """A request for the topic `slow` takes five seconds, and one for the topic `stuck` gets no response."""

    def answer(self, api, version, request):
        if api == PRODUCE and b"stuck" in request:
            return None
        time.sleep(5 if api == PRODUCE else 0)
        return super().answer(api, version, request)


def test_a_producer_waits_while_its_older_records_are_acknowledged():
    with Node(start=False) as node, Proxy(node, SlowUplink) as proxy, Shell(proxy.address) as sh:
        node.start().mq("topic", "create", "slow", "stuck")
        one_by_one = "--max-inflight 1 -X batch.num.messages=1"
        slow, *failing = (sh.start(f"seq 8 | mq produce {words} {one_by_one}")
                          for words in ("slow", "slow --timeout 30s", "slow -X message.timeout.ms=30000", "stuck"))
        assert slow.communicate(timeout=150)[1] == "read 8, acknowledged 8, failed 0\n"
        for producer in failing:
            assert "timed out after 30000 ms" in producer.communicate(timeout=150)[1] and producer.returncode == 1


class Counting(Session):
    """Holds the responses until the client sends no more, and counts how often that happens."""

    def handle(self):
        with contextlib.suppress(OSError), Raw(self.server.node.port, 60) as node:
            responses = []
            while length := self.request.recv(4, socket.MSG_WAITALL):
                node.send(length + self.request.recv(int.from_bytes(length), socket.MSG_WAITALL))
                responses.append(node.receive())
                if not select.select([self.request], [], [], self.server.patience)[0]:
                    self.server.round_trips += 1
                    self.wfile.write(b"".join(len(each).to_bytes(4) + each for each in responses))
                    responses.clear()


def test_commands_ask_about_all_groups_and_topics_at_once():
    with Node(start=False) as node, Proxy(node, Counting) as proxy, Shell(proxy.address) as sh:
        proxy.patience = proxy.round_trips = 0
        node.start()
        sh("mq topic create t{1..40} -p 1 && for n in {1..40}; do mq group seek g$n t$n=start --yes; done")
        sh("for n in {1..40}; do echo a | mq produce t$n --txn x$n; done")
        for command in ("group lag", "topic describe t{1..40}", "topic verify t{1..40}", "txn describe x{1..40}", "consume -e t{1..40}",
                        "consume -e t{1..40} --share workers", "group delete --yes g{1..40}"):
            proxy.patience, proxy.round_trips = 0.1, 0
            sh(f"mq {command}")
            assert proxy.round_trips < 40, command
