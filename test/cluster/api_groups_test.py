"""The routes for groups and transactions, and the lag metrics."""
import json
import signal
import time

from support import openmetrics
from support.api import Api, api_cluster, api_node, quoted, with_api
from support.group_members import PATIENT, ClassicMember, ConsumerMember, Outsider, append
from support.logins import ADMIN, SaslNode, flags
from support.transactional import Producer, forget_transactions, settled, visible
from support.wire import eventually

WITHIN = 60
HOUR_MS = 3_600_000
ODD_NAME = 'a/b "c"\\\n<i>é'


def now_ms():
    return int(time.time() * 1000)


def becomes(read, expected):
    assert eventually(lambda: read() == expected, WITHIN), (read(), expected)


def lag_series(node, family="records", **query):
    page = openmetrics.parse(node.api.request("GET", "/metrics", **query).body.decode())
    samples = page.get(f"mq_group_lag_{family}", {"samples": []})["samples"]
    return {tuple(labels.values()): value for _, labels, value in samples}


def moves(response):
    return [(row["topic"], row["partition"], row["from"], row["to"]) for row in response["offsets"]]


def committed(api, group):
    return {(row["topic"], row["partition"]): row["offset"] for row in api.items(f"/groups/{quoted(group)}/offsets", limit=1)}


def set_offsets(api, group, topic, offsets, **options):
    rows = [{"topic": topic, "partition": partition, "offset": offset} for partition, offset in offsets.items()]
    return api.patch(f"/groups/{quoted(group)}/offsets", {"offsets": rows}, **options)


def check_lag(node, began):
    api = node.api
    Outsider(node, "g", "t").commit({0: 10, 1: 5}).close()

    def partitions():
        return [(row["partition"], row["committed"], row["end"], row["lag"]) for row in api.items("/groups/g/lag", limit=1)]
    becomes(partitions, [(0, 10, 20, 10), (1, 5, 5, 0)])
    group = eventually(lambda: (shown := api.get("/groups/g"))["lag_seconds"] and shown, WITHIN)
    assert (group["state"], group["lag"], group["topics"], group["members"]) == ("Empty", 10, ["t"], []), group
    # The first unread record is in the batch of an hour ago, not in that of two hours ago.
    assert 3600 <= group["lag_seconds"] <= 3601 + (now_ms() - began) / 1000, group
    assert json.loads(node.mq("group", "describe", "g", "-J").stdout)["lag"] == 10

    becomes(lambda: lag_series(node), {("g", "t"): 10})
    assert lag_series(node, detail="partition") == {("g", "t", "0"): 10, ("g", "t", "1"): 0}
    assert eventually(lambda: 3600 <= lag_series(node, "seconds").get(("g", "t"), 0) < 7200, WITHIN)
    append(node, "t", 1, 3, now_ms())
    becomes(lambda: lag_series(node), {("g", "t"): 13})
    curve = [point["lag"] for point in api.get("/groups/g/curve")["points"]]
    assert 10 in curve and curve[-1] == 13, curve


def check_resets(node, began):
    api = node.api

    def reset(status=200, **body):
        response = api.post("/groups/g/reset", body, status=status)
        return [move[3] for move in moves(response)] if status == 200 else response
    for body, expected in (({"to": "earliest"}, [0, 0]), ({"to": "latest"}, [20, 8]), ({"to": "offset", "offset": 9}, [9, 8]),
                           ({"to": "shift", "shift": -7}, [3, 0]), ({"to": "shift", "shift": 2**63 - 1}, [20, 8]),
                           ({"to": "time", "time_ms": began - HOUR_MS}, [10, 5]), ({"to": "time", "time_ms": 2**62}, [20, 8]),
                           ({"to": "latest", "topic": "t", "partitions": [1]}, [8])):
        assert reset(**body, dry_run=True) == expected, body
    assert committed(api, "g") == {("t", 0): 10, ("t", 1): 5}
    for body in ({"to": "offset"}, {"to": "latest", "shift": 1}, {"to": "latest", "partitions": [0]}, {"to": "shift", "shift": 1, "topic": "u"}):
        reset(400, **body)
    for body in ({"topic": "none"}, {"topic": "t", "partitions": [2]}):
        reset(404, to="latest", **body)
    assert api.post("/groups/g/reset", {"to": "latest", "dry_run": True})["warnings"] == ["group 'g' will skip 13 offsets"]
    assert set_offsets(api, "g", "t", {0: 8})["warnings"] == ["group 'g' will read 2 offsets again"]
    assert "warnings" not in set_offsets(api, "g", "t", {0: 10})
    api.post("/groups/none/reset", {"to": "latest", "topic": "t"}, status=404)
    assert moves(api.post("/groups/g/reset", {"to": "earliest"})) == [("t", 0, 10, 0), ("t", 1, 5, 0)]
    assert committed(api, "g") == {("t", 0): 0, ("t", 1): 0}
    assert eventually(lambda: lag_series(node, "seconds").get(("g", "t"), 0) >= 7200, WITHIN)

    set_offsets(api, "g", "t", {0: 1, 7: 1}, status=404)
    set_offsets(api, "g", "t", {0: -1}, status=400)
    set_offsets(api, "g", "t", {0: 99})
    assert "beyond the end" in api.get("/groups/g/lag")["items"][0]["problem"]
    assert moves(api.delete("/groups/g/offsets", topic="t", partition=0, dry_run=True)) == [("t", 0, 99, None)]
    api.delete("/groups/g/offsets", topic="t", partition=0)
    api.delete("/groups/g/offsets", topic="t", partition=0, status=404)
    assert committed(api, "g") == {("t", 1): 0}


def check_members(node):
    api = node.api
    for name in ("classic", "consumer"):
        path = f"/groups/{name}"
        member = ClassicMember(node, name, "t").join((0, 1)) if name == "classic" else ConsumerMember(node, name, "t").join()
        member.commit({0: 4})
        group = api.get(path)
        assert (group["state"], group["type"], group["lag"], group["unknown_partitions"]) == ("Stable", name, 24, 0), group
        assert [(one["id"], one["assigned"]) for one in group["members"]] == [(member.id, [{"topic": "t", "partitions": [0, 1]}])]
        assert [row["member"] for row in api.items(f"{path}/lag")] == [member.id] * 2
        assert [row["group"] for row in api.items("/groups", state="Stable")] == [name]
        for dry_run in (True, False):
            assert member.id in api.post(f"{path}/reset", {"to": "latest", "dry_run": dry_run}, status=409)["detail"]
            assert api.delete(path, status=409, dry_run=dry_run)["error"] == "NON_EMPTY_GROUP"
            assert api.delete(f"{path}/offsets", topic="t", status=409, dry_run=dry_run)["error"] == "GROUP_SUBSCRIBED_TO_TOPIC"
            api.delete(f"{path}/members/nobody", status=404, dry_run=dry_run)
            api.delete(f"{path}/members/{quoted(member.id)}", dry_run=dry_run)
            assert api.get(path)["member_count"] == (1 if dry_run else 0)
        becomes(lambda: [row["reason"] for row in api.get(f"{path}/history")["departures"]], ["mq group kick"])
        assert [row["members"] for row in api.items(f"{path}/history", limit=1)] == [0, 1]
        assert api.delete(path, dry_run=True)["offset_count"] == 1
        api.delete(path)
        api.get(path, status=404)
        # A new group of that name does not inherit the history.
        set_offsets(api, name, "t", {0: 1})
        history = api.get(f"{path}/history")
        assert history["items"] == history["departures"] == [], history
        api.delete(path)
        member.close()


def check_series_vanish(node):
    api = node.api
    set_offsets(api, ODD_NAME, "u", {0: 0})
    assert api.get(f"/groups/{quoted(ODD_NAME)}")["group"] == ODD_NAME
    assert [row["group"] for row in api.items("/groups", topic="u")] == [ODD_NAME]
    becomes(lambda: lag_series(node), {("g", "t"): 8, ('a/b \\"c\\"\\\\\\n<i>é', "u"): 0})
    node.mq("topic", "delete", "u", "--yes")
    becomes(lambda: lag_series(node), {("g", "t"): 8})
    api.delete("/groups/g")
    becomes(lambda: lag_series(node), {})


def open_transaction(node, name, partition):
    producer = Producer(node, name, 600_000).init()
    assert producer.add("paid", [partition]) == 0 and producer.write("paid", partition, [name.encode()]) == 0
    return producer


def check_transactions(node):
    api = node.api
    node.mq("topic", "create", "paid", "-p", "2")
    done, fenced, lost = (open_transaction(node, *place) for place in (("done", 0), ("fenced", 0), ("lost", 1)))
    assert done.end(True) == 0
    becomes(lambda: [(row["id"], row["state"]) for row in api.items("/transactions", limit=1)],
            [("done", "CompleteCommit"), ("fenced", "Ongoing"), ("lost", "Ongoing")])
    assert [row["id"] for row in api.items("/transactions", state="Ongoing", contains="os")] == ["lost"]
    assert api.items("/transactions", older_than_ms=HOUR_MS) == api.items("/hanging-transactions") == []
    assert api.get("/transactions/lost")["partitions"] == [{"topic": "paid", "partition": 1}]
    api.get("/transactions/none", status=404)
    producers = api.items("/topics/paid/partitions/0/producers", limit=1)
    assert {row["producer"]: row["open_from"] for row in producers} == {done.id: None, fenced.id: 1}

    abort_lost = f"/topics/paid/partitions/1/producers/{lost.id}/abort"
    for dry_run in (True, False):
        api.post("/transactions/done/abort", {"dry_run": dry_run}, status=409)
        assert "'lost'" in api.post(abort_lost, {"dry_run": dry_run}, status=409)["detail"]
        api.post("/transactions/fenced/abort", {"dry_run": dry_run})
        assert (api.get("/transactions/fenced")["state"] == "Ongoing") == dry_run
    assert fenced.end(True) != 0
    assert eventually(lambda: settled(node, [("paid", 0)]), WITHIN) and visible(node, "paid", 0) == [b"done"]

    # A transaction marker counts as a record of lag, but has no age.
    set_offsets(api, "payer", "paid", {0: 2})
    becomes(lambda: [api.get("/groups/payer")[name] for name in ("lag", "lag_seconds")], [2, 0])

    forget_transactions(node)
    becomes(lambda: [(row["partition"], row["producer"], row["id"]) for row in api.items("/hanging-transactions")], [(1, lost.id, None)])
    assert api.items("/hanging-transactions", older_than_ms=HOUR_MS) == []
    for dry_run in (True, False):
        api.post(abort_lost, {"dry_run": dry_run})
        assert settled(node, [("paid", 1)]) != dry_run
    api.post(abort_lost, {}, status=404)


def test_one_node():
    with api_node(*flags(PATIENT)) as node:
        assert node.api.items("/groups") == node.api.items("/transactions") == []
        node.api.get("/groups/g", status=404)
        node.mq("topic", "create", "t", "-p", "2")
        node.mq("topic", "create", "u")
        began = now_ms()
        for partition, count, hours in ((0, 10, 2), (0, 10, 1), (1, 5, 2)):
            append(node, "t", partition, count, began - hours * HOUR_MS)
        check_lag(node, began)
        check_resets(node, began)
        check_members(node)
        check_series_vanish(node)
        check_transactions(node)


def test_the_metrics_need_no_api_and_keep_their_limit():
    node = with_api(1, SaslNode({**PATIENT, "http.api.enable": "false"}, start=False))
    with node.start():
        node.mq("topic", "create", "t", "-p", "150")
        for group in ("a", "b"):
            node.mq("group", "seek", group, "t=start")
        becomes(lambda: lag_series(node), {("a", "t"): 0, ("b", "t"): 0})
        assert node.api.request("GET", "/groups").status == 404
        assert len(lag_series(node, detail="partition")) == 300
        node.stop()
        node.settings["metrics.series.max"] = 400
        node.start()
        assert eventually(lambda: len(lag_series(node)) == 2, WITHIN)
        assert 0 < len(lag_series(node, detail="partition")) < 250


def test_any_broker_answers_and_the_series_follow_the_coordinator():
    with api_cluster(*flags({**PATIENT, "auto.leader.rebalance.enable": "false", "broker.session.timeout.ms": 120_000})) as cluster:
        cluster.create("t", partitions=3)
        cluster.wait_in_sync("t", WITHIN)
        nodes, names = list(cluster.nodes.values()), [f"g{number}" for number in range(7)]
        for partition in range(3):
            append(cluster.leader("t", partition), "t", partition, 10, now_ms() - HOUR_MS)
        for number, name in enumerate(names):
            assert eventually(lambda: nodes[0].api.request("PATCH", f"/groups/{name}/offsets", {"offsets": [
                {"topic": "t", "partition": partition, "offset": number} for partition in range(3)]}).status == 200, WITHIN)
        lags = {name: 30 - 3 * number for number, name in enumerate(names)}
        for node in nodes:
            becomes(lambda: [(row["group"], row["lag"], (row["lag_seconds"] or 0) >= 3600) for row in node.api.items("/groups", limit=2)],
                    [(name, lag, True) for name, lag in lags.items()])
            assert node.api.get("/groups", limit=2)["total"] == 7

        def coordinators(node):
            return {row["group"]: row["coordinator"] for row in node.api.items("/groups")}

        def check_series():
            for number, node in cluster.nodes.items():
                owned = [name for name, coordinator in coordinators(node).items() if coordinator == number]
                becomes(lambda: lag_series(node), {(name, "t"): lags[name] for name in owned})
        check_series()
        first = coordinators(nodes[0])["g0"]
        other = cluster.any(but=[first])
        with ClassicMember(cluster[first], "g0", "t") as member:
            member.join().leave("the end")
        becomes(lambda: len(other.api.get("/groups/g0/history")["departures"]), 1)

        # The leader of some of its partitions is silent, and the coordinator still serves its page and its groups.
        other.process.send_signal(signal.SIGSTOP)
        try:
            assert ("g0", "t") in lag_series(cluster[first])
            assert cluster[first].api.get("/groups/g0")["state"] == "Empty"
        finally:
            other.process.send_signal(signal.SIGCONT)

        cluster.wait_in_sync("__consumer_offsets", WITHIN)
        cluster[first].stop()
        assert eventually(lambda: coordinators(other).get("g0", first) != first, WITHIN)
        assert first in other.api.get("/groups")["unavailable_brokers"]
        cluster[first].start()
        becomes(lambda: [row["reason"] for row in other.api.get("/groups/g0/history")["departures"]], ["the end"])
        assert [row["members"] for row in other.api.items("/groups/g0/history")] == [0, 1]
        for node in nodes:
            becomes(lambda: sorted(coordinators(node)), names)
        check_series()


def test_rights():
    secured = {**PATIENT, "authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin"}
    with with_api(1, SaslNode(secured, start=False)).start() as node:
        admin, eve, viewer = Api(node, *ADMIN), Api(node, *node.add_user("eve")), Api(node, *node.add_user("viewer"))
        for topic in ("open", "secret"):
            node.mq("topic", "create", topic)
            node.mq("produce", topic, "--txn", "tx", input="1\n")
            assert eventually(lambda: admin.request("PATCH", "/groups/g/offsets", {"offsets": [
                {"topic": topic, "partition": 0, "offset": 0}]}).status == 200, WITHIN)
        for resource in (("-t", "open"), ("-g", "g"), ("--transactional-id", "tx")):
            node.mq("acl", "add", "--allow", "viewer", "--op", "describe", *resource)

        assert eve.items("/groups") == eve.items("/transactions") == eve.items("/hanging-transactions") == []
        for path in ("/groups/g", "/groups/none", "/groups/g/lag", "/groups/g/curve", "/groups/g/history", "/groups/g/offsets", "/explain/group/g",
                     "/groups/g/locks", "/transactions/tx", "/topics/open/partitions/0/producers", "/hanging-transactions?topic=open"):
            eve.get(path, status=403)
        assert eventually(lambda: viewer.items("/transactions"), WITHIN)
        for user in (eve, viewer):
            for dry_run in (True, False):
                user.post("/groups/g/reset", {"to": "latest", "dry_run": dry_run}, status=403)
                user.patch("/groups/g/offsets", {"offsets": [{"topic": "open", "partition": 0, "offset": 1}], "dry_run": dry_run}, status=403)
                for path in ("/groups/g?", "/groups/g/offsets?topic=open&", "/groups/g/members/m?"):
                    user.delete(f"{path}dry_run={json.dumps(dry_run)}", status=403)
                user.post("/transactions/tx/abort", {"dry_run": dry_run}, status=403)
                user.post("/topics/open/partitions/0/producers/0/abort", {"dry_run": dry_run}, status=403)

        becomes(lambda: [(row["topics"], row["lag"]) for row in viewer.items("/groups")], [(["open"], 2)])
        for path in ("/groups/g", "/groups/g/lag", "/groups/g/offsets", "/explain/group/g"):
            assert "secret" not in json.dumps(viewer.get(path)) and "secret" in json.dumps(admin.get(path)), path
        assert viewer.items("/groups", topic="secret") == []
        viewer.get("/groups/g/curve", status=403)
        assert committed(admin, "g") == {("open", 0): 0, ("secret", 0): 0}
