"""What mq drops, refuses or cannot rely on, it names: in the log, on stderr or in its health."""
import json
import struct

from support.node import Node
from support.quorum import Quorum
from support.records import Client
from support.transactional import text
from support.wire import eventually


def test_the_log_names_a_topic_that_is_not_created_once():
    with Node() as node, Client(node.port) as client:
        for topic, may_create in ("looked-up", False), ("events", True), ("events", True), ("last", True):
            client.ask(3, 4, struct.pack(">i", 1) + text(topic) + bytes([may_create]))
        assert eventually(lambda: "'last'" in node.log(), 30), node.log()
        first, _ = (line for line in node.log().splitlines() if "topic-missing" in line)
        assert all(word in first for word in ("'events'", "client '", "127.0.0.1", "auto.create.topics.enable")), first


def test_produce_names_each_ignored_field_once():
    with Node() as node:
        lines = '{"id": 1, "kind": "a", "payload": {}}\n' * 3 + '{"id": 2, "value": "v", "payload": "p"}\n'
        said = node.mq("produce", "t", "--create", "-J", input=lines).stderr
        assert [said.count(name) for name in ("'id'", "'kind'", "'payload'")] == [1, 1, 1], said
        assert "ignored" not in node.mq("produce", "t", "-J", input=node.mq("consume", "t", "-e", "-J").stdout).stderr
        many = "".join(f'{{"value": "v", "field{number}": 1}}\n' for number in range(1000))
        assert node.mq("produce", "t", "-J", input=many).stderr.count("ignored") < 50
        assert "'broker'" in node.mq("produce", "t", "-J", input='{"value": "v", "broker": "acme"}\n').stderr
        assert "CR" in node.mq("produce", "t", "--format", "%k,%s\\n", input="a,b\r\n").stderr
        assert "leave out -J" in node.mq("produce", "t", "-J", input='{"kind": "a"}\n', check=False).stderr


def test_health_warns_of_a_lone_voter_among_three_controllers():
    def conditions():
        return {row["name"]: row["level"] for row in json.loads(first.mq("cluster", "health", "-J", check=False).stdout)["conditions"]}

    with Quorum(3, start=False) as cluster:
        first = cluster[1]
        arguments, first.arguments = first.arguments, ["--node-id", "1"]
        first.start()
        assert "voter-alone" not in conditions() and first.stop() == 0
        first.arguments = arguments
        cluster.start()
        assert conditions().get("voter-alone") == "warning"
        assert first.mq("doctor", "-J", check=False).stdout.count("voter-alone") == 1
        for number in "2", "3":
            first.mq("cluster", "join", number)
        assert eventually(lambda: "voter-alone" not in conditions(), 30)
