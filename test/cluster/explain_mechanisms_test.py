"""The general mechanisms of `mq explain`: the resource table, last runs, links, a group's own past, and silences."""
import contextlib
import json
import os
import re
import signal
import socket
import threading
import time
from pathlib import Path

from support.api import api_cluster, api_node, with_api
from support.explanations import expect, explain
from support.group_members import PATIENT, ClassicMember, Outsider, append
from support.logins import Client, flags
from support.node import Node, free_port
from support.quorum import Quorum
from support.traffic import place, send
from support.wire import eventually


def concerns(node: Node, subject: str) -> list[str]:
    return [one["cause"] for one in explain(node, subject) if one["severity"] != "info"]


def resource(node: Node, name: str) -> dict:
    return next(row for row in node.api.get("/cluster/resources")["items"] if row["resource"] == name)


def test_a_connection_leak_is_named_before_the_real_limit():
    with with_api(1, Node("--set", "shards=2", start=False)) as node, contextlib.ExitStack() as held:
        node.prefix = ["sh", "-c", 'ulimit -n 512 && exec "$@"', "sh"]
        node.start()

        def leak():
            assert held.enter_context(Client(node.port, "leaky")).call("Metadata", 3, topics=None)
        assert eventually(lambda: node.api.get("/cluster/resources")["items"], 60)
        limit = resource(node, "connections")["limit"]
        opened = limit * 85 // 100
        for _ in range(opened):
            leak()
        for subject in "", "broker 1", "client leaky":
            finding = expect(node, subject, "connections-low", f"client 'leaky' from 127.0.0.1 holds {opened}")
            assert finding["culprit"] == {"kind": "client", "name": "leaky"}, finding
        assert concerns(node, "client other") == []
        assert re.search(rb'(?m)^mq_resource_severity\{resource="connections"\} [12]$', node.api.request("GET", "/metrics").body)

        with contextlib.suppress(OSError, AssertionError):
            while opened < 512:
                leak()
                opened += 1
        assert abs(opened - limit) <= 10, (opened, limit)


def test_a_disk_that_another_program_fills():
    with with_api(1, Node(start=False)) as node:
        node.data.mkdir()
        node.prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount -t tmpfs -o size=96m none "$0" && exec "$@"', node.data]
        with Path(f"/proc/{node.start().process.pid}/root{node.data}/.other").open("ab", buffering=0) as other:
            began = time.monotonic()

            def fill():
                other.write(bytes(max(0, int((time.monotonic() - began) * 600_000) - other.tell())))
            finding = expect(node, "broker 1", "disk-filling", "data outside its logs grows fastest", "no logs of this broker", meanwhile=fill)
        assert finding["severity"] == "problem" and 10_000 < finding["harm_in_ms"] < 300_000, finding


def test_small_segments_use_up_the_inodes():
    with with_api(1, Node("--set", "shards=1", start=False)) as node:
        node.data.mkdir()
        node.prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount -t tmpfs -o size=96m,nr_inodes=300 none "$0" && exec "$@"', node.data]
        node.start().mq("topic", "create", "tiny", "-c", "segment.ms=1")
        assert eventually(lambda: send(node, "tiny") and os.statvfs(f"/proc/{node.process.pid}/root{node.data}").f_favail < 22, 90, 0.005)
        expect(node, "topic tiny", "limit-near", "inodes", "topic 'tiny'")


def test_a_broker_that_stands_still_again_and_again():
    with api_node() as node:
        for _ in range(3):
            node.api.get("/cluster/resources")
            node.process.send_signal(signal.SIGSTOP)
            time.sleep(3.2)
            node.process.send_signal(signal.SIGCONT)
        expect(node, "", "resource-unusual", "Broker 1 had", "pauses of 2 s")


def test_a_full_group_whose_member_commits_old_offsets():
    with api_node(*flags(PATIENT | {"group.max.size": 1})) as node:
        node.mq("topic", "create", "t", "-p", "2")
        append(node, "t", 0, 10, int(time.time() * 1000))
        for point in ("end", "start") * 5:
            node.mq("group", "seek", "g", f"t={point}")
        assert node.api.causes("group/g")["offsets-rewound"]["severity"] == "info"
        with ClassicMember(node, "g", "t").join() as member:
            for offset in (10, 3) * 5:
                member.commit({0: offset})
            assert "offsets-rewound" not in concerns(node, "group g")
            expect(node, "", "offsets-rewound", member.id[:20], "t:1", "from 10 to 3", meanwhile=lambda: member.commit({1: 10}).commit({1: 3}))
            assert eventually(lambda: [resource(node, "group-members")[key] for key in ("used", "limit")] == [1, 1], 60)


def test_groups_that_pile_up():
    with api_node(*flags(PATIENT)) as node:
        node.mq("topic", "create", "t")
        with Outsider(node, "first", "t") as consumer:
            consumer.commit({0: 0})
            for number in range(1100):
                consumer.group = f"report-{number}"
                consumer.commit({0: 0})
        expect(node, "broker 1", "resource-growing", "the empty group 'report-*' holds 1100")
        node.stop()
        node.start()
        assert eventually(lambda: node.api.get("/cluster/resources")["items"] and resource(node, "groups")["used"] == 1101, 60)
        assert "resource-growing" not in concerns(node, "broker 1")


def test_what_retention_and_compaction_last_did():
    with api_node(*flags({"log.retention.check.interval.ms": 200, "log.cleaner.backoff.ms": 100})) as node:
        node.mq("topic", "create", "seconds", "trimmed")
        append(node, "seconds", 0, 10, int(time.time()))
        for subject in "topic seconds", "":
            expect(node, subject, "records-deleted", "offsets 0 to 9", "their timestamps were")
        append(node, "trimmed", 0, 10, int(time.time() * 1000))
        node.mq("topic", "trim", "trimmed", "--before", "4", "--yes")
        finding = node.api.causes("topic/trimmed")["records-deleted"]
        assert finding["severity"] == "info" and "offsets 0 to 3" in finding["summary"] and "DeleteRecords" in finding["summary"], finding

        node.mq("topic", "create", "unique", "same", "-c", "cleanup.policy=compact", "-c", "segment.ms=100", "-c", "min.cleanable.dirty.ratio=0.01")

        def after_more(topic, key):
            node.api.post(f"/topics/{topic}/records", {"key": key, "value": "v"})
            return json.dumps(node.api.causes(f"topic/{topic}")["retention-compaction"])
        assert eventually(lambda: "its keys do not repeat" in after_more("unique", os.urandom(8).hex()), 60, 0.2)
        assert eventually(lambda: re.search(r"removed [1-9]", told := after_more("same", "k")) and "do not repeat" not in told, 60, 0.2)


class OneWayCut(contextlib.ExitStack):
    """Relays to a peer port. Once `sender` is set, it drops all that this node sends."""

    def __init__(self, target: int):
        super().__init__()
        self.target, self.port = target, free_port()
        self.sender: Node | None = None
        threading.Thread(target=self.accept, args=(self.enter_context(socket.create_server(("127.0.0.1", self.port))),), daemon=True).start()

    def is_of_sender(self, source: int) -> bool:
        if (sender := self.sender) is None:
            return False
        rows = map(str.split, Path("/proc/net/tcp").read_text().splitlines())
        sockets = {f"socket:[{row[9]}]" for row in rows if row[1].endswith(f":{source:04X}") and row[2].endswith(f":{self.port:04X}")}
        for descriptor in Path(f"/proc/{sender.process.pid}/fd").iterdir():
            with contextlib.suppress(OSError):
                if str(descriptor.readlink()) in sockets:
                    return True
        return False

    def pump(self, source: socket.socket, sink: socket.socket, port: int):
        with contextlib.suppress(OSError), source:
            while data := source.recv(65536):
                if not self.is_of_sender(port):
                    sink.sendall(data)
            sink.shutdown(socket.SHUT_RDWR)

    def accept(self, server: socket.socket):
        while server.fileno() >= 0:
            with contextlib.suppress(OSError):
                near, (_, port) = server.accept()
                far = socket.create_connection(("127.0.0.1", self.target))
                for pair in (near, far), (far, near):
                    threading.Thread(target=self.pump, args=(*pair, port), daemon=True).start()


def test_any_broker_names_a_broken_link():
    with Quorum(1, "--set", "shards=1", "--set", "replica.lag.time.max.ms=3000", prepare=with_api) as cluster:
        one, two, three = cluster[1], cluster.add(2), cluster.add(3, start=False)
        with OneWayCut(three.peer_port) as cut:
            three.arguments += ["--set", f"peer.advertise=127.0.0.1:{cut.port}"]
            three.start()
            place(one, "t", [3, 2, 1])
            cluster.wait_in_sync("t")
            cut.sender = two
            for node, subject in (one, ""), (one, "topic t"), (two, "broker 3"), (three, "broker 2"):
                expect(node, subject, "link-broken", "Broker 2 cannot reach the peer port of broker 3", meanwhile=lambda: send(three, "t", acks=1))
            text = one.mq("explain", check=False).stdout
            assert re.search(r"(?s)cause +link-broken\n.*  explains  partitions-under-replicated: ", text) and text.count("cause     link-broken") == 1, text
            cut.sender = None
            assert eventually(lambda: "link-broken" not in concerns(one, ""), 60)
            three.kill()
            expect(one, "", "broker-fenced")
            assert "link-broken" not in concerns(one, "")


def test_a_job_is_healthy_until_it_stops_or_dies_at_one_record():
    with api_node(*flags(PATIENT)) as node:
        node.mq("topic", "create", "t")
        written = 0

        def run(group, commits):
            with ClassicMember(node, group, "t") as member:
                member.join()
                if commits:
                    member.commit({0: written})
                member.leave()
        for round_number in range(4):
            time.sleep(6 if round_number else 0)
            run("job", True)
            run("dying", round_number == 0)
            append(node, "t", 0, 5, int(time.time() * 1000))
            written += 5
        assert "is between two runs" in node.api.causes("group/job")["consumer-absent"]["summary"] and concerns(node, "group job") == []
        finding = expect(node, "group dying", "consumer-crash-loop", "offset 0 of t:0", "3 members")
        assert "mq group seek" not in str(finding), finding
        assert json.loads(node.mq(*finding["next"].split()[1:]).stdout)["offset"] == 0
        expect(node, "group job", "consumer-absent", "usually pauses for up to", "has not run for")


def test_a_silence_holds_at_every_broker_until_its_time():
    with api_cluster("--set", "shards=1", "--set", "offsets.topic.num.partitions=1") as cluster:
        one, two = cluster[1], cluster[2]
        cluster.create("t", partitions=1)
        cluster.wait_in_sync("t")
        assert eventually(lambda: send(cluster.leader("t", 0), "t"), 30)
        for group in "paused", "other":
            one.mq("group", "seek", group, "t=start")
            expect(one, f"group {group}", "consumer-absent")
        silence = ("explain", "silence", "consumer-absent", "group", "paused")
        assert one.mq(*silence, "--for", "1h").stdout.startswith("silenced consumer-absent of group paused until 2")
        two.stop()
        two.start()
        assert eventually(lambda: concerns(two, "group paused") == [], 60, 0.2), explain(two, "group paused")
        assert "(1 silenced)" in two.mq("explain", "group", "paused", check=False).stdout
        assert [found["subject"]["name"] for found in explain(two, "") if found["cause"] == "consumer-absent"] == ["other"]
        assert "consumer-absent of group paused" in two.mq("explain", "silence").stdout and "SilenceFinding" in one.log()

        two.mq(*silence, "--end")
        assert "consumer-absent" in concerns(one, "group paused") and one.api.get("/explain/silences")["items"] == []
        one.api.post("/explain/silences", {"cause": "consumer-absent", "kind": "group", "name": "paused", "for_ms": 1000})
        expect(two, "group paused", "consumer-absent")
        for words, code in (("evidence-missing", "--for", "1h"), 1), (("x",), 2), (("x", "group", "--end"), 2), (("x", "--for", "31d"), 2):
            assert one.mq("explain", "silence", *words, check=False).returncode == code, words
