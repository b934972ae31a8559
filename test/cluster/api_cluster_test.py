"""The API's routes for the cluster, its brokers, reassignments, leaders, health, tiers and plugins."""
import contextlib
import json

from support.api import Api, api_cluster, with_api
from support.api_data import STEADY, TWO_OFFSETS_PARTITIONS, WITHIN, complete
from support.health import frozen
from support.logins import SaslNode
from support.quorum import Quorum
from support.records import batch
from support.tiered import TIERED, DirectoryStore, fill, rows, send, wait_tiered
from support.wire import eventually

ORDERS = [{"topic": "orders"}]


def wait_for(check, explain):
    value = eventually(check, WITHIN)
    assert value, explain()
    return value


def wait_for_health(api, check):
    return wait_for(lambda: check(health := api.get("/health")) and health, lambda: api.get("/health"))


def layout(api, topic, name):
    return [row[name] for row in api.items(f"/topics/{topic}/partitions")]


def wait_for_layout(api, topic, name, expected):
    wait_for(lambda: layout(api, topic, name) == expected, lambda: api.get(f"/topics/{topic}/partitions"))


def wait_for_doctor(node, *expected):
    """Until the API and the CLI report the same checks, among them the expected ones."""
    def checks():
        told = node.mq("doctor", "-J", check=False).stdout.splitlines()
        return {row["check"] for row in node.api.get("/doctor")["findings"]}, {json.loads(line)["check"] for line in told}

    wait_for(lambda: set(expected) <= (both := checks())[0] == both[1], checks)


def check_description(cluster):
    node, api = cluster[2], cluster[2].api
    wait_for_health(api, lambda health: health["healthy"] and not health["unavailable_brokers"])
    api.post("/topics", {"name": "orders", "partitions": 3, "replication_factor": 3})
    [info] = rows(node, "cluster", "info")
    about = wait_for(lambda: (about := api.get("/cluster"))["controller"] and about, cluster.logs)
    assert (about["id"], about["broker"], about["brokers"], about["topics"], about["partitions"]) == (info["cluster"], 2, 3, 1, 3), about
    members = api.get("/cluster/quorum")["members"]
    assert {row["node"]: row["directory"] for row in members} == {row["node"]: row["directory"] for row in rows(node, "cluster", "quorum")}
    assert sorted(row["role"] for row in members) == ["leader", "voter", "voter"]

    brokers = api.items("/brokers", limit=2)
    assert [(row["id"], row["leads"], row["replicas"]) for row in brokers] == [
        (row["id"], row["leads"], row["replicas"]) for row in rows(node, "broker", "list")]
    third = wait_for(lambda: (third := api.get("/brokers/3"))["disk"] and third, cluster.logs)
    assert (third["state"], third["voter"], third["drained"], third["listeners"][0]["port"]) == ("online", True, False, cluster[3].port)
    assert third["disk"]["directory"].startswith(str(cluster[3].data)) and third["disk"]["total"] >= third["disk"]["free"] > 0, third
    api.get("/brokers/9", status=404)
    assert api.get("/tiers") == {"items": [], "next": None, "total": 0, "url": None, "unavailable_brokers": []}


def check_features(api):
    def level():
        return next(row for row in api.get("/cluster/features")["features"] if row["feature"] == "transaction.version")

    wait_for(lambda: level()["supported"] == [{"broker": broker, "min": 0, "max": 2} for broker in (1, 2, 3)], level)
    lower = {"levels": {"transaction.version": 1}}
    api.patch("/cluster/features", lower, status=400)
    api.patch("/cluster/features", {"levels": {"transaction.version": 3}}, status=400, dry_run=True)
    assert api.patch("/cluster/features", lower | {"downgrade": "safe"}, dry_run=True)["levels"]["transaction.version"] == 1
    assert level()["level"] == 2
    api.patch("/cluster/features", lower | {"downgrade": "safe"})
    assert level()["level"] == 1
    api.patch("/cluster/features", {"levels": {"transaction.version": 2}})


def check_leaders(cluster):
    api = cluster[1].api
    preferred = layout(api, "orders", "leader")
    api.post("/brokers/2/drain", dry_run=True)
    assert api.get("/brokers/2")["drained"] is False
    api.post("/brokers/2/drain")
    wait_for(lambda: api.get("/brokers/2")["leads"] == 0, cluster.logs)
    wait_for_doctor(cluster[1], "broker-drained", "leaders-not-preferred")
    for dry_run in (True, False):
        result = api.post("/leaders/elect", {"all": True}, dry_run=dry_run)
        assert not result["elected"] and [row["error"] for row in result["failed"]] == ["PREFERRED_LEADER_NOT_AVAILABLE"], result
        api.post("/leaders/transfer", {"partitions": ORDERS, "to": 2}, status=400, dry_run=dry_run)
    api.post("/brokers/2/resume")
    due = [{"topic": "orders", "partition": preferred.index(2)}]
    assert api.post("/leaders/elect", {"partitions": ORDERS}, dry_run=True)["elected"] == due and layout(api, "orders", "leader") != preferred
    assert api.post("/leaders/elect", {"partitions": ORDERS})["elected"] == due and layout(api, "orders", "leader") == preferred
    api.post("/leaders/elect", {}, status=400)
    api.post("/leaders/elect", {"partitions": [{"topic": "orders", "partition": 3}]}, status=404)

    transfer = {"partitions": ORDERS, "to": 3}
    assert len(api.post("/leaders/transfer", transfer, dry_run=True)["elected"]) == 2 and layout(api, "orders", "leader") == preferred
    assert len(api.post("/leaders/transfer", transfer)["elected"]) == 2 and layout(api, "orders", "leader") == [3, 3, 3]
    assert api.post("/reassignments/balance", dry_run=True)["summary"]["reordered"] == 2

    def busiest():
        send(cluster[3], "orders", batch([b"v" * 100], 1000), 1)
        return [(row["topic"], row["partition"], row["broker"]) for row in api.get("/leaders/hot", top=1)["partitions"]]
    wait_for(lambda: busiest() == [("orders", 1, 3)], busiest)


def check_reassignments(cluster):
    node, api = cluster[1], cluster[1].api
    api.post("/topics", {"name": "thin", "partitions": 3, "replication_factor": 1})
    before = layout(api, "thin", "replicas")
    plan = api.get("/reassignments/plan", topics=["thin"], away=[3])
    assert plan["partitions"] == json.loads(node.mq("reassign", "plan", "thin", "--away", "3").stdout)["partitions"] != []
    assert plan["summary"]["copied"] == plan["summary"]["removed"] == len(plan["partitions"])
    assert api.get("/reassignments/plan", replicas=4, status=400)["error"] == "INVALID_REPLICATION_FACTOR"
    api.get("/reassignments/plan", to=[9], status=400)

    good = plan["partitions"][0]
    for bad, status in [({"topic": "none", "partition": 0, "replicas": [1]}, 404), (good, 400),
                        ({"topic": "orders", "partition": 0, "replicas": [1, 9]}, 400)]:
        api.post("/reassignments", {"partitions": [good, bad], "throttle": 1000}, status=status)
    api.post("/reassignments", {"partitions": plan["partitions"], "throttle": 1000}, dry_run=True)
    assert layout(api, "thin", "replicas") == before and not api.items("/cluster/settings")
    api.post("/reassignments", {"partitions": plan["partitions"], "throttle": 10_000_000})
    assert [row["value"] for row in api.items("/cluster/settings")] == ["10000000"] * 2
    wait_for(lambda: not api.items("/reassignments"), cluster.logs)
    assert [3] not in layout(api, "thin", "replicas")
    assert api.post("/reassignments", {"partitions": plan["partitions"], "throttle": None})["summary"]["changed"] == 0
    assert not api.items("/cluster/settings")
    assert api.post("/reassignments/balance")["summary"]["copied"] == 1
    wait_for(lambda: [row["replicas"] for row in api.items("/brokers")] == [4, 4, 4], cluster.logs)


def check_a_stuck_reassignment(cluster):
    """Broker 3 freezes, but the controller does not fence it, so a move to it begins and cannot end."""
    api = cluster[1].api
    api.post("/topics", {"name": "stuck", "replication_factor": 1})
    cluster.mq("reassign", "move", "stuck", "--to", "2", "--wait", "60")
    send(cluster[2], "stuck", batch([b"v"], 1000))
    with frozen(cluster[3]):
        wait_for(lambda: api.get("/cluster")["controller"] in (1, 2), cluster.logs)
        api.post("/reassignments", {"partitions": [{"topic": "stuck", "partition": 0, "replicas": [3]}]})
        page = wait_for(lambda: (page := api.get("/reassignments"))["unavailable_brokers"] == [3] and page, cluster.logs)
        [move] = page["items"]
        assert (move["topic"], move["adding"], move["removing"], move["copied_bytes"]) == ("stuck", [3], [2], None) and move["bytes"], move
        assert api.post("/reassignments/cancel", {"all": True}, dry_run=True)["cancelled"] == 1
        assert api.post("/reassignments/cancel", {"partitions": [{"topic": "stuck"}, *ORDERS]})["cancelled"] == 1
    assert layout(api, "stuck", "replicas") == [[2]] and not api.items("/reassignments")


def test_a_running_cluster():
    with api_cluster(*TWO_OFFSETS_PARTITIONS, *STEADY) as cluster:
        check_description(cluster)
        check_features(cluster[3].api)
        check_leaders(cluster)
        check_reassignments(cluster)
        check_a_stuck_reassignment(cluster)


def check_a_broker_down(cluster):
    node, api = cluster[1], cluster[1].api
    api.post("/topics", {"name": "orders", "partitions": 3, "replication_factor": 3})
    api.post("/topics", {"name": "thin", "partitions": 2, "replication_factor": 1})
    api.post("/reassignments", {"partitions": [{"topic": "thin", "partition": 0, "replicas": [1]},
                                               {"topic": "thin", "partition": 1, "replicas": [3]}]})
    wait_for_layout(api, "thin", "replicas", [[1], [3]])
    wait_for_health(api, lambda health: health["healthy"])
    cluster[3].kill()

    health = wait_for_health(api, lambda health: (health["brokers_down"], health["offline"], health["under_replicated"],
                                                  health["unavailable_brokers"]) == ([3], 1, 3, [3]))
    told = json.loads(node.mq("cluster", "health", "-J", check=False).stdout)
    assert (health["healthy"], told["healthy"], told["brokersAway"]) == (False, False, [3]), (health, told)
    assert [row["name"] for row in health["offline_partitions"]] == told["offlinePartitions"] == ["thin-1"]
    assert [row["name"] for row in health["under_replicated_partitions"]] == told["underReplicatedPartitions"]
    wait_for_doctor(node, "broker-fenced", "partitions-offline", "partitions-under-replicated")

    down = api.get("/brokers/3")
    assert (down["state"], down["leads"], down["disk"]) == ("down", 0, None) and down["why_fenced"], down
    for path in ("/brokers", "/plugins", "/cluster/features", "/leaders/hot"):
        assert 3 in api.get(path)["unavailable_brokers"], path
    api.get("/brokers/3/settings", status=503)
    assert complete(api, "/topics/orders")["under_replicated_partitions"] == 3
    thin = api.get("/topics/thin")
    assert (thin["offline_partitions"], thin["records"], thin["bytes"]) == (1, None, None), thin
    assert layout(api, "thin", "leader") == [1, None] and layout(api, "thin", "end") == [0, None]
    assert [bool(row["problem"]) for row in api.items("/topics/thin/offsets", time_ms=0)] == [False, True]
    assert "thin:1" in api.post("/topics/thin/trim", {"keep_records": 0}, status=503)["detail"]
    assert [row["error"] for row in api.post("/leaders/elect", {"all": True, "unclean": True})["failed"]] == ["ELIGIBLE_LEADERS_NOT_AVAILABLE"]
    assert "Add a broker first" in api.post("/brokers/3/decommission", status=400)["detail"]
    assert "still has 4 replicas" in api.delete("/brokers/3", status=400, dry_run=True)["detail"]


def test_a_broker_down_and_a_lost_quorum():
    with api_cluster(*TWO_OFFSETS_PARTITIONS, *STEADY) as cluster:
        check_a_broker_down(cluster)
        cluster[2].kill()
        api = cluster[1].api
        wait_for_health(api, lambda health: "no-quorum" in [row["name"] for row in health["conditions"]])
        assert "quorum-lost" in [row["check"] for row in api.get("/doctor")["findings"]]
        assert api.get("/cluster")["controller"] is None
        assert [row["name"] for row in api.items("/topics")] == ["orders", "thin"]


def check_voters(api):
    def roles():
        return {row["node"]: row["role"] for row in api.get("/cluster/quorum")["members"]}

    wait_for(lambda: roles() == {1: "leader", 2: "observer", 3: "observer"}, roles)
    api.post("/cluster/quorum/voters", {"node": 9}, status=404)
    for dry_run in (True, False):
        api.post("/cluster/quorum/voters", {"node": 1}, status=409, dry_run=dry_run)
        api.delete("/cluster/quorum/voters/3", status=404, dry_run=dry_run)
        assert "last voter" in api.delete("/cluster/quorum/voters/1", status=400, dry_run=dry_run)["detail"]
    assert api.post("/cluster/quorum/voters", {"node": 3}, dry_run=True)["voters"] == 2 and roles()[3] == "observer"
    # An observer that has not caught up is refused.
    wait_for(lambda: api.request("POST", "/cluster/quorum/voters", {"node": 3}).status in (200, 409), roles)
    assert roles()[3] != "observer"
    api.delete("/cluster/quorum/voters/3")
    assert roles()[3] == "observer"


def check_decommission(cluster):
    api = cluster[2].api
    api.post("/topics", {"name": "orders", "partitions": 4, "replication_factor": 1})
    step = api.post("/brokers/3/decommission", dry_run=True)
    assert (step["state"], step["replicas"], step["summary"]["copied"]) == ("moving", 2, 2), step
    assert api.get("/brokers/3")["drained"] is False and not api.items("/reassignments")
    wait_for(lambda: api.post("/brokers/3/decommission")["state"] == "empty", cluster.logs)
    assert layout(api, "orders", "replicas") == [[2]] * 4
    assert "stop it first" in api.delete("/brokers/3", status=400)["detail"] and api.get("/brokers/3")["drained"]
    cluster[3].stop()
    wait_for(lambda: api.get("/brokers/3")["state"] == "down", cluster.logs)
    api.delete("/brokers/3", dry_run=True)
    assert api.post("/brokers/3/decommission")["state"] == "removed"
    api.delete("/brokers/3", status=404)
    assert "only broker" in api.post("/brokers/2/decommission", status=400)["detail"]
    cluster[3].start()
    wait_for(lambda: api.request("GET", "/brokers/3").json.get("drained") is False, cluster.logs)


def test_a_dedicated_controller():
    with Quorum(1, *TWO_OFFSETS_PARTITIONS, *STEADY, brokers=2, prepare=lambda number, node: number > 1 and with_api(number, node)) as cluster:
        api = cluster[2].api
        wait_for_health(api, lambda health: health["healthy"] and not health["unavailable_brokers"])
        wait_for(lambda: [(row["id"], row["state"], row["voter"]) for row in api.items("/brokers")] == [
            (2, "online", False), (3, "online", False)], cluster.logs)
        wait_for(lambda: api.get("/cluster")["controller"] == 1, cluster.logs)
        check_voters(api)
        check_decommission(cluster)


def check_plugins(cluster, api):
    def listed():
        return [(row["broker"], row["name"], row["version"]) for row in api.items("/plugins", limit=2)]

    wait_for(lambda: {broker for broker, _, _ in listed()} == {1, 2}, listed)
    told = sorted((row["broker"], row["name"], str(row["version"])) for row in rows(cluster[1], "plugin", "list"))
    wait_for(lambda: listed() == told, listed)
    told = rows(cluster[1], "plugin", "info", "retention-consumed", "--cluster")
    wait_for(lambda: api.items("/plugins", contains="retention-consumed") == told, lambda: told)


def check_tier_status(cluster, api):
    [told] = wait_tiered(cluster[2], "t")
    [row] = wait_for(lambda: [row for row in api.items("/tiers") if row["end"] is not None], lambda: api.get("/tiers"))
    assert (row["leader"], row["start"], row["end"]) == (2, 0, 200), row
    assert all(row[ours] == told[theirs] for ours, theirs in [("tiered_end", "tieredEnd"), ("local_start", "localStart")]), row
    objects = api.items("/tiers/t/partitions/0/objects", limit=2)
    assert len(objects) > 2 and [row["key"] for row in objects] == [row["key"] for row in rows(cluster[1], "tier", "list", "t")]
    api.get("/tiers/t/partitions/1/objects", status=404)
    api.get("/tiers", topic="none", status=404)
    return objects


def verified_states(api):
    states, query = {}, {}
    while True:
        step = api.get("/tiers/t/partitions/0/verify", **query)
        states |= {row["key"]: row["state"] for row in step["objects"]}
        if step["next_from"] is None:
            return states
        query = {"from": step["next_from"]}


def test_tiers_and_plugins():
    with DirectoryStore() as store, Quorum(1, *store.arguments, *STEADY, prepare=with_api) as cluster:
        api = cluster[1].api
        cluster.add(2)
        check_plugins(cluster, api)

        api.post("/topics", {"name": "t", "replication_factor": 1, "settings": {key.replace("_", "."): str(value) for key, value in TIERED.items()}})
        cluster.mq("reassign", "move", "t", "--to", "2", "--wait", "60")
        fill(cluster[2], "t", 0, 200)
        objects = check_tier_status(cluster, api)
        assert verified_states(api) == {row["key"]: "ok" for row in objects}
        first = store.path / objects[0]["key"]
        data = first.read_bytes()
        first.unlink()
        assert verified_states(api)[objects[0]["key"]] == "missing"
        first.write_bytes(data)

        assert api.post("/tiers/t/recall", dry_run=True)["complete"] is False
        assert not api.items("/topics/t/settings", contains="recall", changed=True)
        wait_for(lambda: api.post("/tiers/t/recall")["complete"], cluster.logs)
        assert api.get("/topics/t")["tiered"] is False and not api.items("/tiers")
        assert complete(api, "/topics/t")["records"] == 200

        # An upload that arrives after its topic was deleted is garbage.
        api.delete("/topics/t")
        api.delete("/deleted/t")

        def collectable():
            with contextlib.suppress(FileNotFoundError):  # the deletion may still remove the folder
                first.parent.mkdir(parents=True, exist_ok=True)
                first.write_bytes(data)
            return objects[0]["key"] in [row["key"] for row in api.post("/tiers/gc", dry_run=True)["objects"]] and first.exists()
        wait_for(collectable, lambda: api.post("/tiers/gc", dry_run=True))
        api.post("/tiers/gc")
        assert not first.exists()


def test_a_user_without_rights():
    secured = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin"}
    with with_api(1, SaslNode(secured, start=False)).start() as node:
        eve = Api(node, *node.add_user("eve"))
        node.mq("topic", "create", "orders")
        for path in ("/cluster/quorum", "/doctor", "/reassignments", "/reassignments/plan", "/leaders/hot", "/plugins", "/tiers",
                     "/tiers/orders/partitions/0/objects", "/tiers/orders/partitions/0/verify", "/disks", "/brokers/1/disks/replicas"):
            assert eve.get(path, status=403)["error"] == "CLUSTER_AUTHORIZATION_FAILED"
        for dry_run in (True, False):
            for path, body in [("/cluster/quorum/voters", {"node": 1}), ("/brokers/1/drain", {}), ("/brokers/1/resume", {}),
                               ("/brokers/1/decommission", {}), ("/reassignments", {"partitions": []}), ("/reassignments/balance", {}),
                               ("/reassignments/cancel", {"all": True}), ("/leaders/elect", {"all": True}),
                               ("/leaders/transfer", {"partitions": ORDERS, "to": 1}), ("/tiers/gc", {}), ("/tiers/claim", {}),
                               ("/tiers/orders/recall", {})]:
                eve.post(path, body, status=403, dry_run=dry_run)
            for verb in "drain", "resume", "forget", "balance", "cancel":
                eve.post(f"/brokers/1/disks/{verb}", {} if verb in ("balance", "cancel") else {"path": "/a"}, status=403, dry_run=dry_run)
            eve.patch("/cluster/features", {"levels": {"group.version": 1}}, status=403, dry_run=dry_run)
            eve.delete("/cluster/quorum/voters/1", status=403, dry_run=dry_run)
            eve.delete("/brokers/1", status=403, dry_run=dry_run)

        # These show what the Kafka port shows to everyone.
        about, [broker], health = eve.get("/cluster"), eve.items("/brokers"), eve.get("/health")
        assert (about["brokers"], about["topics"], about["partitions"], about["controller"]) == (1, 0, 0, None), about
        assert (broker["state"], broker["replicas"]) == ("online", 0) and broker == eve.get("/brokers/1"), broker
        assert all(broker[name] is None for name in ("disk", "listeners", "drained", "version", "voter")), broker
        assert health["healthy"] and [row["name"] for row in health["conditions"]] == ["conditions-denied"], health
        assert eve.get("/cluster/features")["features"]
