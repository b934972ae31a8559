"""The API's routes for topics, partitions and settings, asked at brokers that do not lead and compared with the CLI."""
from support.api import Api, api_cluster, api_node, quoted, with_api
from support.api_data import STEADY, TWO_OFFSETS_PARTITIONS, WITHIN, complete
from support.certificates import self_signed
from support.logins import ADMIN, SaslNode
from support.records import batch
from support.tiered import rows, send
from support.wire import eventually


def setting(api, path, key):
    return next(row for row in api.items(f"{path}/settings", contains=key) if row["key"] == key)


def check_creation(cluster):
    api = cluster[1].api
    wanted = {"name": "orders", "partitions": 3, "replication_factor": 3, "retention_ms": -1, "min_insync_replicas": 2,
              "cleanup_policy": "delete", "settings": {"segment.bytes": "64MiB"}}
    assert api.post("/topics", wanted | {"dry_run": True}, status=200)["id"] is None
    assert api.get("/topics/orders", status=404)["detail"] == "The topic 'orders' does not exist."
    created = api.post("/topics", wanted, status=201)
    topic = api.get("/topics/orders")
    assert (topic["id"], topic["partitions"], topic["replication_factor"]) == (created["id"], 3, 3), topic
    assert (topic["retention_ms"], topic["min_insync_replicas"], topic["cleanup_policy"]) == (-1, 2, "delete"), topic
    assert cluster[1].mq("config", "get", "-t", "orders", "segment.bytes").stdout == f"{64 << 20}\n"
    for dry_run in (True, False):
        assert cluster[2].api.post("/topics", wanted, status=409, dry_run=dry_run)["error"] == "TOPIC_ALREADY_EXISTS"
        for body, error in [({"name": "a/b"}, "INVALID_TOPIC_EXCEPTION"),
                            ({"name": "x", "replication_factor": 4}, "INVALID_REPLICATION_FACTOR"),
                            ({"name": "x", "partitions": 2**31 - 1}, None),
                            ({"name": "x", "settings": {"retension.ms": "1"}}, "INVALID_CONFIG"),
                            ({"name": "x", "retention_ms": 1, "settings": {"retention.ms": "2"}}, "INVALID_REQUEST")]:
            response = api.request("POST", "/topics", body, dry_run=dry_run)
            assert response.status in (400, 409) and error in (None, response.json["error"]), (body, response.body)
    api.get("/topics/x", status=404)


def check_offsets(cluster):
    for partition in range(3):
        for first in range(0, 10 * (partition + 1), 5):
            send(cluster.leader("orders", partition), "orders", batch([b"v"] * 5, 1000 + 100 * first), partition)
    described = rows(cluster[1], "topic", "describe", "orders")
    assert len({row["leader"] for row in described}) == 3, described
    for node in cluster.nodes.values():
        partitions = complete(node.api, "/topics/orders/partitions")["items"]
        for row, expected in zip(partitions, described, strict=True):
            assert all(row[name] == expected[name] for name in ("partition", "leader", "epoch", "start", "end", "records")), row
        assert [row["end"] for row in partitions] == [10, 20, 30]
        topic = complete(node.api, "/topics/orders")
        assert topic["records"] == 60 and topic["bytes"] == sum(row["bytes"] for row in partitions) > 0, topic
    api = cluster[1].api
    assert [row["partition"] for row in api.items("/topics/orders/partitions", limit=2)] == [0, 1, 2]
    assert complete(api, "/topics/orders/partitions/2")["end"] == 30
    assert "Its last partition is 2" in api.get("/topics/orders/partitions/3", status=404)["detail"]
    found = complete(api, "/topics/orders/offsets", time_ms=2500)["items"]
    assert [(row["offset"], row["timestamp_ms"]) for row in found] == [(10, None), (15, 2500), (15, 2500)], found


def check_trimming(cluster):
    api = cluster[2].api

    def starts():
        return [row["start"] for row in complete(api, "/topics/orders/partitions")["items"]]

    def trim(**body):
        return [row["new_start"] for row in api.post("/topics/orders/trim", body)["partitions"]]

    assert api.post("/topics/orders/trim", {"keep_records": 0, "dry_run": True})["records"] == 60
    api.post("/topics/orders/trim", {}, status=400)
    api.post("/topics/orders/trim", {"keep_records": 1, "before_offset": 1}, status=400)
    api.post("/topics/orders/trim", {"keep_records": 1, "partitions": [0, 3]}, status=404)
    assert api.post("/topics/orders/trim", {"before_offset": 11}, status=400)["error"] == "OFFSET_OUT_OF_RANGE"
    assert starts() == [0, 0, 0]
    assert trim(before_offset=3, partitions=[2, 0, 2]) == [3, 3] and starts() == [3, 0, 3]
    assert trim(keep_records=15) == starts() == [3, 5, 15]
    assert trim(before_ms=2000) == starts() == [10, 10, 15]
    assert trim(keep_records=0) == starts() == [10, 20, 30]
    assert [row["start"] for row in rows(cluster[3], "topic", "offsets", "orders")] == [10, 20, 30]
    api.post("/topics", {"name": "table", "cleanup_policy": "compact"})
    assert api.post("/topics/table/trim", {"keep_records": 0, "dry_run": True}, status=409)["error"] == "POLICY_VIOLATION"


def check_lists(cluster):
    api = cluster[3].api
    for name in ("Z", "_own", "a.b"):
        api.post("/topics", {"name": name, "replication_factor": 1})
    cluster.mq("group", "seek", "g", "orders=start")
    assert eventually(lambda: api.request("GET", "/topics/__consumer_offsets").status == 200, WITHIN)
    own = ["Z", "_own", "a.b", "orders", "table"]
    listed = api.items("/topics", limit=2)
    assert [row["name"] for row in listed] == own
    assert [(row["name"], row["id"], row["partitions"], row["replication_factor"]) for row in listed] == [
        (row["name"], row["id"], row["partitions"], row["replicas"]) for row in rows(cluster[3], "topic", "list")]
    assert [row["name"] for row in api.items("/topics", internal=True, limit=1)] == [*own, "__consumer_offsets"]
    page = api.get("/topics", contains="r", limit=1)
    assert (page["total"], page["next"], page["items"][0]["name"]) == (1, None, "orders"), page
    api.post("/topics/__consumer_offsets/trim", {"keep_records": 0}, status=400)
    api.post("/topics/__consumer_offsets/partitions", {"partitions": 9}, status=400)


def check_settings(cluster):
    api = cluster[1].api
    told = {row["key"]: (row["value"], row["source"]) for row in api.items("/topics/orders/settings", limit=7)}
    assert told == {row["key"]: (str(row["value"]), row["from"]) for row in rows(cluster[1], "config", "list", "-t", "orders")}
    row = setting(api, "/topics/orders", "retention.ms")
    assert (row["value"], row["default"], row["type"], row["overridden"]) == ("-1", "604800000", "integer", True), row
    assert row["documentation"] and row["allowed"] and [layer["source"] for layer in row["layers"]] == ["dynamic topic", "default"]

    change = {"settings": {"retention.ms": None, "retention.bytes": "1GiB", "flush.ms": None}}
    planned = api.patch("/topics/orders/settings", change, dry_run=True)
    assert planned.pop("seen") and planned.pop("before") == {"flush.ms": None, "retention.bytes": None, "retention.ms": "-1"}
    assert len(planned.pop("warnings")) == 2 and planned == {"set": ["retention.bytes"], "unset": ["retention.ms"], "dry_run": True}
    api.patch("/topics/orders/settings", {"settings": {"retention.ms": "5", "segment.ms": "soon"}}, status=400)
    assert setting(api, "/topics/orders", "retention.ms") == row
    api.patch("/cluster/settings", {"settings": {"log.retention.ms": "2d"}})
    api.patch("/topics/orders/settings", change)
    row = setting(api, "/topics/orders", "retention.ms")
    assert (row["value"], row["source"], row["overridden"]) == ("172800000", "dynamic default broker", False), row
    assert [(row["key"], row["overridden"]) for row in api.items("/cluster/settings")] == [("log.retention.ms", True)]

    api.patch("/brokers/3/settings", {"settings": {"log.retention.ms": "3d"}})
    assert eventually(lambda: setting(api, "/brokers/3", "log.retention.ms")["value"] == "259200000", WITHIN)
    assert eventually(lambda: setting(api, "/brokers/2", "log.retention.ms")["source"] == "dynamic default broker", WITHIN)
    row = setting(api, "/brokers/3", "node.id")
    assert (row["value"], row["read_only"], row["source"]) == ("3", True, "static broker") and row["layers"][0]["where"], row
    changed = api.items("/brokers/3/settings", changed=True)
    assert changed and all(row["source"] != "default" for row in changed)
    api.patch("/brokers/3/settings", {"settings": {"node.id": "4"}}, status=400)
    api.get("/brokers/9/settings", status=404)
    api.patch("/brokers/9/settings", change, status=404)
    api.get("/topics/none/settings", status=404)
    api.patch("/topics/none/settings", change, status=404)

    group = "/groups/" + quoted("<a>/b")
    api.patch(f"{group}/settings", {"settings": {"consumer.session.timeout.ms": "50000"}})
    row = setting(api, group, "consumer.session.timeout.ms")
    assert (row["value"], row["source"], row["default"]) == ("50000", "dynamic group", "45000"), row


def check_growth_and_deletion(cluster):
    api = cluster[2].api
    api.post("/topics/orders/partitions", {"partitions": 5, "dry_run": True})
    assert api.post("/topics/orders/partitions", {"partitions": 3}, status=400)["error"] == "INVALID_PARTITIONS"
    api.post("/topics/none/partitions", {"partitions": 3}, status=404)
    api.post("/topics/orders/partitions", {"partitions": 5})
    old = api.get("/topics/orders")
    assert old["partitions"] == 5
    assert api.delete("/topics/orders", dry_run=True)["dry_run"] and api.get("/topics/orders")["id"] == old["id"]
    api.delete("/topics/orders")
    for dry_run in (True, False):
        api.delete("/topics/orders", status=404, dry_run=dry_run)
    assert api.post("/topics", {"name": "orders", "partitions": 3})["id"] != old["id"]
    # The new topic takes records at once, also where another broker leads.
    assert [api.post("/topics/orders/records", {"value": "v", "partition": index})["offset"] for index in range(3)] == [0, 0, 0]


def test_topics_at_any_broker():
    with api_cluster(*TWO_OFFSETS_PARTITIONS, *STEADY) as cluster:
        check_creation(cluster)
        check_offsets(cluster)
        check_trimming(cluster)
        check_lists(cluster)
        check_settings(cluster)
        check_growth_and_deletion(cluster)


def test_a_secret_is_never_shown():
    node = SaslNode({"listener.security.protocol.map": "CLIENT:SASL_SSL", "ssl.key.password": "hunter2"}, start=False)
    node.settings["ssl.keystore.location"] = self_signed(node.base)
    with with_api(1, node).start():
        admin = Api(node, *ADMIN)
        row = setting(admin, "/brokers/1", "ssl.key.password")
        assert (row["secret"], row["value"], row["source"], row["layers"][0]["value"]) == (True, None, "static broker", None), row
        assert "hunter2" not in str(admin.items("/brokers/1/settings"))


def test_rights_and_the_mutation_quota():
    secured = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin", "log.retention.hours": 100}
    with with_api(1, SaslNode(secured, start=False)).start() as node:
        admin, eve, reader = Api(node, *ADMIN), Api(node, *node.add_user("eve")), Api(node, *node.add_user("reader"))
        for name in ("secret", "shared"):
            admin.post("/topics", {"name": name})
        change = {"settings": {"retention.ms": "1"}}
        # A refusal does not show whether the topic exists.
        for topic in ("/topics/secret", "/topics/none"):
            for path in ("", "/partitions", "/partitions/0", "/offsets?time_ms=0", "/settings"):
                assert eve.get(topic + path, status=403)["error"] == "TOPIC_AUTHORIZATION_FAILED"
            for dry_run in (True, False):
                eve.post("/topics", {"name": topic.split("/")[-1]}, status=403, dry_run=dry_run)
                eve.delete(topic, status=403, dry_run=dry_run)
                eve.post(f"{topic}/partitions", {"partitions": 2}, status=403, dry_run=dry_run)
                eve.post(f"{topic}/trim", {"keep_records": 0}, status=403, dry_run=dry_run)
                eve.patch(f"{topic}/settings", change, status=403, dry_run=dry_run)
        for owner in ("/cluster", "/brokers/1", "/groups/g"):
            eve.get(f"{owner}/settings", status=403)
            eve.patch(f"{owner}/settings", change, status=403)
        assert eve.get("/topics", internal=True)["total"] == 0

        node.mq("acl", "add", "--allow", "reader", "--op", "read", "-t", "shared")
        [topic] = complete(reader, "/topics")["items"]
        assert (topic["name"], topic["records"], topic["bytes"], topic["retention_ms"]) == ("shared", 0, None, None), topic
        assert complete(reader, "/topics/shared/partitions/0")["bytes"] is None
        reader.post("/topics/shared/trim", {"keep_records": 0, "dry_run": True}, status=403)

        # The path of the broker's file is not a setting of the topic.
        node.mq("acl", "add", "--allow", "reader", "--op", "describe-configs", "-t", "shared")
        for api, sees_path in ((admin, True), (reader, False)):
            layers = [layer for row in api.items("/topics/shared/settings", changed=True) for layer in row["layers"]]
            assert layers and any(layer["where"] for layer in layers) == sees_path, layers

        # The first request may go into debt, which takes far longer to repay than the test runs.
        node.mq("quota", "set", "--user", "admin", "controller_mutation_rate=0.001")
        admin.post("/topics", {"name": "big", "partitions": 5, "dry_run": True})
        admin.post("/topics", {"name": "big", "partitions": 5}, status=201)
        assert admin.post("/topics", {"name": "more"}, status=429)["error"] == "THROTTLING_QUOTA_EXCEEDED"
        admin.post("/topics/big/partitions", {"partitions": 6}, status=429)
        admin.delete("/topics/big", status=429)
        assert [row["name"] for row in admin.items("/topics")] == ["big", "secret", "shared"]


def test_a_new_topic_takes_the_field_names_of_declarations():
    with api_node() as node:
        wanted = {"name": "t", "replicas": 1, "config": {"retention.ms": "1h"}}
        for twice in {"replication_factor": 1}, {"settings": {"segment.ms": "1h"}}, {"retention_ms": 5}:
            assert "Give only one" in node.api.post("/topics", wanted | twice, status=400)["detail"]
        assert b"INVALID_REPLICATION_FACTOR" in node.api.request("POST", "/topics", wanted | {"replicas": 2}).body
        node.api.post("/topics", wanted, status=201)
        assert node.api.get("/topics/t")["retention_ms"] == 3600000


def test_listing_topics_without_a_store_counts_no_error():
    with api_node() as node:
        node.mq("topic", "create", "t")
        node.mq("topic", "list")
        assert node.mq("tier", "status", check=False).returncode != 0  # the only error
        lines = node.api.request("GET", "/metrics").body.decode().splitlines()
        assert [line.split()[-1] for line in lines if "errors" in line and '"Tier"' in line] == ["1"]
