"""The events that brokers keep, and the samples behind the console's charts."""
import json
import os
import time

from support.api import api_cluster, api_node
from support.api_users import api_of, cluster_with_users
from support.records import Client
from support.traffic import place, send
from support.wire import eventually


def created(api):
    return [topic["topic"] for event in api.items("/events", kind="topic-created", limit=1000) for topic in event["topics"]]


def stored(node):
    path = node.data / "events.jsonl"
    return path.read_text(errors="replace") if path.is_file() else ""


def line_of(kind, number, summary="x"):
    return json.dumps({"time_ms": 1000 + number, "kind": kind, "subject": "group:g", "summary": summary, "details": {}, "topics": {},
                       "recorded_by": 1, "entry": None, "number": number}) + "\n"


def test_events_survive_restarts_and_a_damaged_file():
    with api_node() as node:
        path = node.data / "events.jsonl"
        node.mq("topic", "create", "killed")
        assert eventually(lambda: "killed" in stored(node), 30)
        node.kill()
        node.start().mq("topic", "create", "stopped")
        assert node.stop() == 0
        with path.open("ab") as file:
            file.write(b'[1]\n{"kind": 7}\n' + b"[" * 100_000 + b"\n\0\0\xff\n" + line_of("group-rebalanced", 1).encode()[:50])
        node.start().mq("topic", "create", "torn")
        assert node.stop() == 0
        assert all(json.loads(line)["kind"] for line in stored(node).splitlines())
        assert created(node.start().api) == ["torn", "stopped", "killed"]
        assert "killed" in node.mq("cluster", "events").stdout

        # Reading, producing and waiting write nothing.
        before = path.stat().st_mtime_ns
        assert send(node, "torn") and node.api.get("/explain/topic/torn") and node.stop() == 0
        assert path.stat().st_mtime_ns == before

        # A file that cannot be used harms nothing else, and is written once it can be.
        path.unlink()
        path.mkdir()
        node.start().mq("topic", "create", "unsaved")
        assert eventually(lambda: "events-not-saved" in node.log(), 30), node.log()
        assert created(node.api) == ["unsaved"] and eventually(lambda: send(node, "unsaved"), 30)
        node.mq("cluster", "health")
        path.rmdir()
        assert node.stop() == 0 and "unsaved" in stored(node)


def test_a_flood_of_one_kind_is_bounded_and_spares_the_others():
    with api_node() as node:
        node.mq("topic", "create", "early")
        assert node.stop() == 0
        with (node.data / "events.jsonl").open("a") as file:
            file.writelines(line_of("group-rebalanced", number) for number in range(10_000))
            file.writelines(line_of("group-member-left", 10_000 + number, "x" * 10_000) for number in range(500))
        node.start().mq("topic", "create", "late")
        assert eventually(lambda: "late" in stored(node), 30) and len(stored(node)) < 2 << 20
        assert created(node.api) == ["late", "early"]
        times = [event["time_ms"] for event in node.api.items("/events", kind="group-rebalanced", limit=1000)]
        assert times == list(range(10_999, 8_999, -1))
        assert 90 < len(node.api.items("/events", kind="group-member-left")) < 105
        between = node.api.items("/events", subject="group:g", since_ms=10_000, until_ms=10_004, limit=2)
        assert [event["time_ms"] for event in between] == [10_004, 10_003, 10_002, 10_001, 10_000]
        for query in ({"after": "x"}, {"after": "1.2.3."}, {"partition": 0}, {"kind": "client-denied"}):
            node.api.get("/events", status=400, **query)


def total_of(answer, row, name):
    """Of a row of the heat map, whose last column must be empty."""
    return sum(row[name]) * answer["step_ms"] / 1000


def test_any_broker_has_the_history_of_the_cluster():
    with api_cluster("--set", "shards=2", "--set", "auto.leader.rebalance.enable=false") as cluster:
        api = cluster[1].api
        place(cluster[1], "t", [2, 1, 3], [3, 1, 2], [1, 2, 3])
        cluster.create("idle", partitions=20)
        cluster.wait_in_sync("t")
        # A leader that is still opening its log would take only some of the 20 batches.
        assert eventually(lambda: [row["end"] for row in api.items("/topics/t/partitions")] == [0, 0, 0], 30), cluster.logs()
        hot = eventually(lambda: send(cluster.leader("t", 0), "t", 0, batches=20, value=os.urandom(5000)), 30)
        warm = eventually(lambda: send(cluster.leader("t", 1), "t", 1), 30)
        with Client(cluster.leader("t", 0).port) as client:
            fetched = len(client.fetch("t", 0, 0)[2])
        assert eventually(lambda: len(api.get("/cluster/heat-map")["items"]) == 2, 30), api.get("/cluster/heat-map")
        assert [(row["topic"], row["partition"]) for row in api.get("/cluster/heat-map", window_ms=3_600_000, limit=1)["items"]] == [("t", 0)]
        assert api.get("/cluster/heat-map", topic="idle")["items"] == []

        sent_at = time.time() * 1000
        heat = eventually(lambda: (answer := api.get("/cluster/heat-map"))["times_ms"][-1] > sent_at and not answer["unavailable_brokers"] and answer, 30, 0.3)
        first, second = heat["items"]
        assert len(heat["times_ms"]) == len(first["bytes_in_per_second"]) == 60
        for row, name, expected in ((first, "bytes_in_per_second", hot), (second, "bytes_in_per_second", warm),
                                    (first, "bytes_out_per_second", fetched), (first, "records_in_per_second", 20)):
            assert abs(total_of(heat, row, name) - expected) < 1, (name, expected, row)
        points = api.get("/cluster/samples")["points"]
        assert any(point["bytes_in_per_second"] > 0 and point["records_in_per_second"] > 0 for point in points), points
        assert any(point["produces_per_second"] > 0 and 0 < point["produce_p50_ms"] <= point["produce_p99_ms"] for point in points), points
        assert any(point["fetch_p99_ms"] for point in points) and all(point["free_bytes"] > 0 for point in points), points
        assert all(point["produce_p50_ms"] is None for point in api.get("/cluster/samples", broker=1)["points"])
        assert api.get("/cluster/samples", window_ms=3_600_000)["step_ms"] == 20_000
        api.get("/cluster/samples", broker=9, status=404)

        assert cluster[3].stop() == 0
        assert eventually(lambda: cluster.leader_id("t", 1) == 1, 30)
        assert api.get("/cluster/disk-forecast")["unavailable_brokers"] == [3]
        cluster[3].start()
        cluster.wait_in_sync("t")

        # Broker 3 was down for some of these, and the others have a copy each.
        def timeline():
            changes = cluster[3].api.items("/cluster/timeline", topic="t", partition=1, limit=1)
            assert all(change["topics"] == [{"topic": "t", "partitions": [1]}] for change in changes), changes
            return sorted((change["kind"], change["broker"], change["previous_leader"], change["reason"]) for change in changes)
        expected = [("isr-expanded", 3, None, None), ("isr-shrunk", 3, None, "stopped"), ("leader-moved", 1, 3, "stopped")]
        assert eventually(lambda: timeline() == expected, 30), timeline()

        def pages_agree():
            whole = api.get("/events", limit=1000)["items"]
            return len({json.dumps(event) for event in whole}) == len(whole) > 6 and api.items("/events", limit=3) == whole
        assert eventually(pages_agree, 30)


def test_a_user_sees_only_what_it_may_describe():
    with cluster_with_users(1, "app") as cluster:
        node = cluster[1]
        node.mq("topic", "create", "open", "secret")
        node.mq("acl", "add", "--allow", "app", "--topic", "open", "--operation", "describe")
        assert eventually(lambda: send(node, "open"), 30) and eventually(lambda: send(node, "secret", batches=50), 30)
        app = api_of(node, "app")
        assert eventually(lambda: len(node.api.get("/cluster/heat-map")["items"]) == 2, 30)
        assert eventually(lambda: [row["topic"] for row in app.get("/cluster/heat-map", limit=1)["items"]] == ["open"], 30)
        assert app.get("/cluster/timeline", topic="open")["items"] == []
        for path in ("/events", "/cluster/timeline", "/cluster/samples", "/cluster/disk-forecast"):
            app.get(path, status=403)
        for path in ("/cluster/timeline", "/cluster/heat-map"):
            app.get(path, topic="secret", status=403)

        node.mq("consume", "open", "-e", "-g", "private")
        node.mq("acl", "add", "--allow", "app", "--cluster", "--operation", "describe")
        assert eventually(lambda: node.api.get("/events", subject="group:private")["items"], 30)
        assert eventually(lambda: app.request("GET", "/events").status == 200, 30)
        assert app.get("/events", subject="group:private")["items"] == []
