"""The versions of requests that Kafka 3.9 serves and Kafka 4 does not."""
import struct

from support.group_members import Outsider, until_ready
from support.node import Node
from support.records import Client, string
from support.transactional import committed_offset
from support.wire import eventually, frame

ONE = struct.pack(">i", 1)
PARTITION = ONE + string("t") + ONE + bytes(4)


def test_a_topic_is_created_described_read_and_deleted_in_version_0():
    with Node() as node, Outsider(node, "g", "t") as client:
        assert client.ask(19, 0, ONE + string("t") + struct.pack(">ihiii", 1, 1, 0, 0, 30000)) == ONE + string("t") + bytes(2)
        assert client.ask(32, 0, ONE + b"\2" + string("t") + ONE + string("cleanup.policy")).endswith(string("delete") + b"\0\1\0")
        node.mq("produce", "t", input="a\nb\nc\n")
        for position, offset in (-2, 0), (-1, 3), (0, 0):
            assert client.ask(2, 0, b"\xff" * 4 + PARTITION + struct.pack(">qi", position, 1)) == PARTITION + struct.pack(">hiq", 0, 1, offset)
        commits = [string("g") + PARTITION + struct.pack(">qh", 1, 0), string("g") + struct.pack(">ih", -1, 0) + PARTITION + struct.pack(">qqh", 2, -1, 0)]
        for version, body in enumerate(commits):
            assert until_ready(lambda: int.from_bytes(client.ask(8, version, body)[-2:])) == 0
            assert committed_offset(node, "g", "t") == version + 1
        assert client.ask(9, 0, string("g") + PARTITION) == PARTITION + struct.pack(">qhh", 2, 0, 0)
        assert client.ask(20, 0, ONE + string("t") + struct.pack(">i", 30000)) == ONE + string("t") + bytes(2)


def test_the_refusal_of_an_old_record_format_names_the_request_the_client_and_the_remedy():
    with Node() as node, Client(node.port) as client:
        client.send(frame(1, 3, bytes(20), client=b"billing"))
        assert client.closed()
        assert eventually(lambda: all(part in node.log() for part in ("Fetch version 3", "billing", "Upgrade the client"))), node.log()
