"""The errors of clients, the sweep of the cluster, and what `mq explain` says when it cannot know."""
import json
import os
import re
import struct

from support.api import api_node
from support.explanations import expect, explain
from support.group_members import LONG_MS, PATIENT, ClassicMember, Outsider, append
from support.logins import flags
from support.node import Node, free_port
from support.quorum import Quorum
from support.records import Client
from support.traffic import place, send
from support.transactional import Producer, text
from support.wire import eventually, fetch_request


def test_every_view_shows_the_errors_of_clients():
    with api_node(*flags(PATIENT)) as node, Client(node.port, timeout=60) as client:
        node.mq("topic", "create", "small", "twin", "-c", "max.message.bytes=1000")
        append(node, "twin", 0, 30, 0)
        for subject in "topic small", "broker 1", "client 127.0.0.1", "":
            expect(node, subject, "request-refused", "Topic:small", "MESSAGE_TOO_LARGE", meanwhile=lambda: send(node, "small", value=os.urandom(2000)))
        assert "request-refused" in node.log() and "MESSAGE_TOO_LARGE" not in json.dumps(explain(node, "topic twin"))
        assert node.api.request("POST", "/topics/twin/records", {"value": os.urandom(2000).hex()}).status >= 400
        expect(node, "topic twin", "request-refused", "mq-api", "MESSAGE_TOO_LARGE")
        expect(node, "", "request-refused", "topics.create", "TOPIC", meanwhile=lambda: node.api.request("POST", "/topics", {"name": ".."}))

        # The responses of these two name neither the group nor the transactional id.
        with ClassicMember(node, "unborn", "twin") as member:
            expect(node, "group unborn", "request-refused", "JoinGroup", "INVALID_SESSION_TIMEOUT",
                   meanwhile=lambda: (member.begin_join(session_ms=1), member.receive()))
        expect(node, "", "request-refused", "TransactionalId:patient", "INVALID_TRANSACTION_TIMEOUT",
               meanwhile=lambda: (client.ask(10, 1, text("patient") + b"\1"), client.ask(22, 1, text("patient") + struct.pack(">i", 2**30))))
        expect(node, "", "request-refused", "Topic:mistyped", "UNKNOWN_TOPIC_OR_PARTITION", meanwhile=lambda: send(node, "mistyped"))

        for group, offset in ("near", 25), ("far", 5):
            with Outsider(node, group, "twin") as outsider:
                outsider.commit({0: offset})
        assert eventually(lambda: [one["subject"]["name"] for one in node.api.get("/explain")["findings"]
                                   if one["cause"] == "consumer-absent"] == ["far", "near"], 60)
        assert eventually(lambda: "group far" in node.mq("doctor", check=False).stdout, 60)
        assert eventually(lambda: "consumer-absent" in [one["check"] for one in node.api.get("/doctor")["findings"]], 60)
        assert eventually(lambda: re.search(rb"(?ms)^mq_findings_problems [1-9].*^mq_findings_warnings [1-9]", node.api.request("GET", "/metrics").body), 60)

        node.mq("topic", "trim", "twin", "--before", "20", "--yes")
        assert eventually(lambda: b'{group="far",topic="twin"} 10\n' in node.api.request("GET", "/metrics").body, 60)
        node.mq("group", "seek", "far", "twin=end")
        expect(node, "group far", "records-skipped", "15 records", "from 5 to 30", meanwhile=lambda: node.api.request("GET", "/metrics"))
        with Outsider(node, "far", "twin") as outsider:
            outsider.commit({0: 10})
        assert eventually(lambda: "records-skipped" in [one.get("symptom_of") for one in node.api.get("/explain/group/far")["findings"]], 60)


def test_a_single_error_is_shown_without_a_warning():
    with api_node(*flags(PATIENT)) as node, Client(node.port, timeout=60) as client:
        node.mq("topic", "create", "short")
        append(node, "short", 0, 3, 0)
        client.send(fetch_request(b"short", offset=99))
        client.receive()
        assert eventually(lambda: "request-refused" in node.api.causes("topic/short"), 60)
        finding = node.api.causes("topic/short")["request-refused"]
        assert finding["severity"] == "info" and "OFFSET_OUT_OF_RANGE" in finding["summary"], finding

        with ClassicMember(node, "absent", "short") as stranger:
            stranger.id = "stranger"
            # UNKNOWN_MEMBER_ID. A coordinator that is still loading accepts every heartbeat.
            assert eventually(lambda: stranger.call("Heartbeat", 1, **stranger.identity()).errorCode == 25, 60)
        node.api.get("/explain/group/absent", status=404)


def test_transactions_of_producers_that_are_gone():
    with api_node(*flags(PATIENT)) as node:
        node.mq("topic", "create", "held", "--partitions", "12")
        for partition in range(12):
            producer = Producer(node, f"gone-{partition}", LONG_MS)
            producer.init()
            producer.add("held", [partition])
            producer.write("held", partition, [b"x"])
            producer.lost()
        assert eventually(lambda: node.api.get("/explain")["omitted"] == 2, 60, 0.5), node.api.get("/explain")
        assert eventually(lambda: "transaction-open" in node.mq("doctor", check=False).stdout, 60)


def test_a_closed_advertised_port():
    with api_node("--advertise", f"127.0.0.1:{free_port()}") as node:
        for subject in "", "broker 1":
            expect(node, subject, "broker-unreachable", "Connection refused")
        assert eventually(lambda: not node.api.get("/health")["healthy"], 60)
        assert eventually(lambda: "address-closed" in [one["check"] for one in node.api.get("/doctor")["findings"]], 60)


def test_an_advertised_address_of_a_broker_in_another_cluster():
    with Quorum(1, "--set", "shards=1") as cluster, Node("--node-id", "2") as stranger:
        one = cluster[1]
        cluster.add(2, "--advertise", stranger.address)
        expect(one, "broker 2", "broker-unreachable", "leads to another broker")
        for command in ("cluster", "health"), ("doctor",):
            result = one.mq(*command, check=False)
            assert result.returncode == 10 and "leads to another broker" in result.stdout, result


def test_a_leader_whose_listener_has_another_name():
    with Quorum(1, "--set", "shards=1") as cluster:
        one, two = cluster[1], cluster.add(2)
        place(one, "far", [2])
        two.stop()
        renamed = [f"OTHER={word}" if word == two.address else word for word in two.command()]
        two.command = lambda: renamed
        two.start()
        for subject in "", "topic far", "broker 2":
            expect(one, subject, "broker-missing", "Broker 2")
        assert eventually(lambda: "broker-missing" in one.mq("doctor", "-J", check=False).stdout, 60)


def test_the_advice_of_the_sweep_can_be_pasted():
    with Node() as node:
        node.mq("cluster", "finalize", "share.version=1", "--downgrade")
        command = f"mq cluster finalize share.version=2 -b {node.address}\n"
        assert eventually(lambda: command in node.mq("explain", check=False).stdout, 60)


def test_replicas_that_cannot_copy_and_a_lost_quorum():
    with Quorum(1, "--set", "shards=1") as cluster:
        one, two = cluster[1], cluster.add(2)
        place(one, "moved", [1])
        place(one, "pair", [1, 2])
        assert eventually(lambda: send(one, "moved", value=os.urandom(500_000)), 60)
        one.mq("reassign", "move", "moved", "--to", "2", "--throttle", "2000")
        expect(one, "topic moved", "reassignment-slow", "2.0 kB/s")
        two.stop()
        expect(one, "", "reassignment-stuck", "moved:0", "down")

        plain = list(two.arguments)
        two.arguments += flags({"disk.free.min.bytes": 2**50, "disk.free.min.percent": 99, "advertised.listeners": one.address})
        two.start()
        expect(one, "topic pair", "follower-cannot-write", "disk is full", meanwhile=lambda: send(one, "pair", acks=1))
        expect(one, "", "address-shared", "brokers 1, 2")
        expect(one, "topic pair", "broker-condition", "address-shared")
        assert eventually(lambda: "address-shared" in one.mq("cluster", "health", check=False).stdout, 60)

        two.stop()
        two.arguments = plain
        two.start()
        assert eventually(lambda: "broker-online" in json.dumps(explain(two, "broker 1")), 60)
        one.kill()
        expect(two, "topic pair", "metadata-stale")
        expect(two, "broker 1", "broker-unknown")
        expect(two, "", "broker-unreachable", "Broker 1 does not answer broker 2")
        assert not [one for one in explain(two, "topic pair") if one["cause"].startswith("leader-")]
