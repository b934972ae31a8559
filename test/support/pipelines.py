"""Every long-running form of a pipeline, on one cluster of two brokers.

Partition 0 of the topics `in` and `out` is on broker 1, and partition 1 on broker 2. The forms reach the brokers through
relays, at the listener APP. The test itself uses the plaintext listener, as a super user.
"""
import contextlib
import json
import subprocess
import tempfile

from support.acls import AUTHORIZER
from support.certificates import Authority
from support.endings import judge
from support.links import create_link, linked_topic, target_node
from support.logins import flags, property_flags
from support.node import MQ, free_port
from support.quorum import Quorum
from support.relay import Relay
from support.traffic import place
from support.wire import eventually

WITHIN = 90
SETTINGS = {"offsets.topic.num.partitions": 1, "offsets.topic.replication.factor": 1, "group.initial.rebalance.delay.ms": 0,
            "group.share.assignment.interval.ms": 0, "super.users": "User:ANONYMOUS", "allow.everyone.if.no.acl.found": "true",
            "durability": "page-cache", "shards": 1}
CONSUMERS = {"alone": "", "classic": "-g classic{}", "consumer": "-g consumer{} --protocol consumer", "share": "--share share{}"}


def values_in(node, topic, partition):
    return node.mq("consume", topic, "-p", str(partition), "-e", "-q", check=False).stdout.split()


class Running:
    """A command whose stdout and stderr go to files."""

    def __init__(self, path, *words):
        self.out, self.err = path.with_suffix(".out"), path.with_suffix(".err")
        with self.out.open("w") as out, self.err.open("w") as err:
            self.process = subprocess.Popen([MQ, *words], stdin=subprocess.PIPE, stdout=out, stderr=err, bufsize=0)

    def printed(self):
        return self.out.read_text().split()

    def said(self):
        return self.err.read_text()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.stdin.close()
        judge(" ".join(self.process.args[:2]), self.process.wait(60), self.said())


class Pipelines(contextlib.ExitStack):
    def __init__(self, protocol="PLAINTEXT", settings=None, login=None):
        super().__init__()
        self.login = {"security.protocol": protocol.lower(), **(login or {})}
        self.settings = {**SETTINGS, "listener.security.protocol.map": f"PLAINTEXT:PLAINTEXT,APP:{protocol}", **(settings or {})}
        self.relays, self.commands, self.target = {}, {}, None

    def __enter__(self):
        try:
            peers = Authority(self.enter_context(tempfile.TemporaryDirectory(prefix="mq-peers-")), "peers")
            self.settings |= {"peer.tls": "require", "peer.ssl.keystore.location": peers.issue(), "peer.ssl.truststore.location": peers.path}
            self.cluster = self.enter_context(Quorum(1, *AUTHORIZER, *flags(self.settings), prepare=self.add_listener))
            self.node = self.cluster[1]
            place(self.node, "__consumer_offsets", [1], cleanup_policy="compact")
            self.cluster.add(2)
            for topic in "in", "out":
                place(self.node, topic, [1], [2])
        except BaseException:
            self.close()
            raise
        return self

    def add_listener(self, number, node):
        port = free_port()
        relay = self.relays[number] = self.enter_context(Relay(port))
        node.arguments += ["--listen", f"APP=127.0.0.1:{port}", "--advertise", f"APP={relay.address}"]

    def start(self, name, *words):
        # Broker 2 comes first, so a command that starts while it fails has to go on to the next address.
        connection = ["-b", f"{self.relays[2].address},{self.relays[1].address}", *property_flags(self.login)]
        self.commands[name] = self.enter_context(Running(self.node.base / name, *words, *connection))
        return self.commands[name]

    def start_consumers(self, suffix="", *words):
        return [self.start(name + suffix, "consume", "in", "-u", *form.format(suffix).split(), *words) for name, form in CONSUMERS.items()]

    def start_all(self):
        self.start_consumers()
        self.producer = self.start("produce", "produce", "out", "-J", "--keep-partition", "--timeout", "5m")
        self.target = self.enter_context(target_node(self.node, table={**self.login, "bootstrap.servers": self.relays[1].address}))
        create_link(self.target, topics=["in"])
        self.carry("first")

    def cut(self):
        for relay in self.relays.values():
            relay.cut()

    def write(self, word, partitions=(0, 1)):
        """For the consumers and the link."""
        for partition in partitions:
            self.node.mq("produce", "in", "-p", str(partition), input=f"{word}{partition}\n")

    def feed(self, word, partitions=(0, 1)):
        """For the producer."""
        for partition in partitions:
            self.producer.process.stdin.write(json.dumps({"value": f"{word}{partition}", "partition": partition}).encode() + b"\n")

    def expect(self, word, partitions=(0, 1)):
        """Every form carries these records, and still runs."""
        for partition in partitions:
            for name, command in self.commands.items():
                def has_arrived():
                    assert command.process.poll() is None, (name, command.said())
                    return f"{word}{partition}" in (values_in(self.node, "out", partition) if name == "produce" else command.printed())
                assert eventually(has_arrived, WITHIN, 0.2), (name, word, partition, command.said())
            assert eventually(lambda: f"{word}{partition}" in values_in(self.target, "in", partition), WITHIN, 0.2), self.link_problem()

    def carry(self, word, partitions=(0, 1)):
        self.write(word, partitions)
        self.feed(word, partitions)
        self.expect(word, partitions)

    def link_problem(self):
        return linked_topic(self.target, "in").get("problem") or ""

    def expect_notice(self, *causes):
        """Every command runs on, and names one of the causes."""
        for name, command in self.commands.items():
            def has_said():
                assert command.process.poll() is None, (name, command.said())
                return any("still trying" in line and cause in line for line in command.said().splitlines() for cause in causes)
            assert eventually(has_said, WITHIN, 0.2), (name, command.said())

    def expect_refusal(self, cause, link_cause):
        """Every command ends with exit code 4 and the cause. The link stays, and shows its problem."""
        for name, command in self.commands.items():
            assert eventually(lambda: command.process.poll() is not None, WITHIN), (name, command.said())
            assert command.process.returncode == 4 and cause in command.said(), (name, command.said())
        assert eventually(lambda: link_cause in self.link_problem(), WITHIN, 0.2), self.link_problem()
