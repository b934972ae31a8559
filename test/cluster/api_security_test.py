"""The API's routes of users, ACLs, quotas and clients; and every route as a user without rights."""
import json
import re

from support.api import quoted
from support.api_users import api_of, can_log_in, cluster_with_users, connect, login_of
from support.shell import Shell
from support.transactional import Producer
from support.wire import eventually


def test_users():
    with cluster_with_users(1) as cluster:
        node, api = cluster[1], cluster[1].api
        odd = "<b>a/ü?</b>"
        answers = [api.post("/users", {"user": odd, "password": "hunter-1", "dry_run": True}, status=200)]
        assert not can_log_in(node, odd, "hunter-1")
        answers.append(api.post("/users", {"user": f"User:{odd}", "password": "hunter-1", "iterations": 5000}, status=201))
        assert eventually(lambda: can_log_in(node, odd, "hunter-1", "SCRAM-SHA-512"))
        for dry_run in True, False:
            answers.append(api.post("/users", {"user": odd, "password": "hunter-2", "dry_run": dry_run}, status=409))
            answers.append(api.put("/users/nobody/password", {"password": "hunter-2", "dry_run": dry_run}, status=404))
            api.delete("/users/nobody", status=404, dry_run=dry_run)
        for password in "hunter\n3", "hunter-4" * 1000, ["hunter-5"], "":
            answers.append(api.post("/users", {"user": "bad", "password": password}, status=400))
        answers.append(api.post("/users", b'{"user": "bad", "password": "hunter-6', status=400))

        # The old password must not stay valid for a mechanism that the request leaves out.
        answers.append(api.put(f"/users/{quoted(odd)}/password", {"password": "hunter-7", "mechanisms": ["SCRAM-SHA-256"]}))
        for mechanism in "SCRAM-SHA-256", "SCRAM-SHA-512":
            assert eventually(lambda: can_log_in(node, odd, "hunter-7", mechanism)) and not can_log_in(node, odd, "hunter-1", mechanism)
        api.post("/users", {"user": "one", "password": "hunter-8", "mechanisms": ["SCRAM-SHA-512"]})
        users = api.items("/users", limit=1)
        assert [(user["user"], [row["iterations"] for row in user["credentials"]]) for user in users] == [
            (odd, [5000, 5000]), ("admin", [4096, 4096]), ("one", [4096])]
        assert [user["user"] for user in api.items("/users", contains="dm")] == ["admin"]

        api.delete(f"/users/{quoted(odd)}", dry_run=True)
        assert can_log_in(node, odd, "hunter-7")
        api.delete(f"/users/{quoted(odd)}")
        assert eventually(lambda: not can_log_in(node, odd, "hunter-7")) and api.get("/users")["total"] == 2
        assert eventually(lambda: "delete SCRAM-SHA-512" in node.log())
        assert "hunter" not in json.dumps([answers, users]) + node.log_path.read_text()


def test_acls():
    with cluster_with_users(1, "app", "viewer") as cluster, Shell(cluster.brokers) as sh:
        node, api = cluster[1], cluster[1].api

        def stored(**query):
            return [tuple(acl.values()) for acl in api.items("/acls", limit=2, **query)]

        # The bundles mean the same as the flags of mq acl.
        bundle = {"principal": "app", "topics": ["ord"], "groups": ["g"], "prefix": True, "producer": True, "consumer": True}
        planned = api.post("/acls", {**bundle, "dry_run": True}, status=200)["acls"]
        assert stored() == []
        sh("mq acl add --allow-principal app --topic ord --group g --prefix --producer --consumer")
        assert api.items("/acls") == planned and len(planned) == 5
        assert api.delete("/acls", principal="app", dry_run=True)["acls"] == planned and len(stored()) == 5
        api.delete("/acls", principal="User:app")
        api.delete("/acls", principal="app", status=404)
        api.delete("/acls", operation="Read", status=400)
        assert api.post("/acls", bundle, status=201)["acls"] == planned
        sh("mq topic create orders")
        node.mq("produce", "orders", *login_of(node, "app"), input="x\n")
        for wrong in ({"topics": ["a*"], "operations": ["Read"]}, {"topics": ["a"]}, {"operations": ["Read"]},
                      {"groups": ["g"], "operations": ["Write"]}, {"cluster": True, "operations": ["Alter"], "host": "example.org"}):
            api.post("/acls", {"principal": "app", **wrong}, status=400)

        api.post("/acls", {"principal": "*", "permission": "Deny", "host": "10.0.0.0/8", "topics": ["orders"], "operations": ["Write"]})
        assert len(set(stored())) == 6 and len(stored(resource_type="Topic", resource_name="orders")) == 5
        assert len(stored(resource_name="orders", pattern_type="Literal")) == len(stored(permission="Deny")) == 1
        assert api.get("/acls/check", principal="app", topics="orders", producer=True)["allowed"]
        question = {"principal": "app", "host": "10.1.2.3", "topics": ["orders", "it's"], "operations": "Write"}
        answer = api.get("/acls/check", **question)
        denied, unknown = answer["decisions"]
        assert not answer["allowed"] and denied["acl"]["host"] == "10.0.0.0/8" and unknown["acl"] is None, answer
        sh(" && ".join(denied["commands"] + unknown["commands"]))
        assert api.get("/acls/check", **question)["allowed"]

        api.post("/acls", {"principal": "viewer", "cluster": True, "operations": ["Describe"]})
        viewer = api_of(node, "viewer")
        question = {"principal": "admin", "cluster": True, "operations": "Alter"}
        assert [(answer["allowed"], answer["acls_only"]) for answer in (api.get("/acls/check", **question), viewer.get("/acls/check", **question))] == [
            (True, False), (False, True)]
        assert viewer.items("/acls") and viewer.items("/users")
        viewer.post("/acls", {"principal": "viewer", "cluster": True, "operations": ["All"]}, status=403)
        viewer.put("/users/admin/password", {"password": "mine"}, status=403)
        viewer.get("/quotas", status=403)

        before = api.items("/acls")
        fresh = before[0] | {"principal": "User:fresh", "resource_name": "fresh"}
        viewer.patch("/acls", {"add": [fresh]}, status=403)
        api.patch("/acls", {"add": [fresh, fresh | {"principal": "no type"}], "remove": before}, status=400)
        change = {"add": [fresh, fresh, before[1]], "remove": [before[0], fresh | {"host": "10.0.0.1"}]}
        for dry_run in True, False:
            assert api.items("/acls") == before
            assert api.patch("/acls", change, dry_run=dry_run) == {"added": [fresh], "removed": before[:1], "locks_out": False, "dry_run": dry_run}
        assert len(api.items("/acls")) == len(before) and api.items("/acls", principal="fresh") == [fresh]


def test_quotas():
    with cluster_with_users(1, "app") as cluster:
        node, api = cluster[1], cluster[1].api

        def rows(quotas):
            return [(row["entity"], row["quota"], row["value"]) for row in quotas]

        api.patch("/quotas", {"user": "app", "values": {"producer_byte_rate": 1}, "dry_run": True})
        assert api.items("/quotas") == []
        api.patch("/quotas", {"user": "User:app", "values": {"producer_byte_rate": 1000, "request_percentage": 250.5}})
        api.patch("/quotas", {"default_user": True, "client_id": "c", "values": {"producer_byte_rate": 5, "consumer_byte_rate": 7}})
        api.patch("/quotas", {"client_id": "c", "values": {"consumer_byte_rate": 9}})
        api.patch("/quotas", {"default_ip": True, "values": {"connection_creation_rate": 5000}})
        by_command = [json.loads(line.replace("client-id", "client_id")) for line in node.mq("quota", "list", "-J").stdout.splitlines()]
        assert api.items("/quotas", limit=1) == by_command and len(by_command) == 6
        assert len(api.items("/quotas", client_id="c")) == 3 and len(api.items("/quotas", default_user=True)) == 2
        assert rows(api.get("/quotas/check", user="app", client_id="c")["quotas"]) == [
            ({"user": "app"}, "producer_byte_rate", 1000), ({"user": None, "client_id": "c"}, "consumer_byte_rate", 7),
            ({"user": "app"}, "request_percentage", 250.5)]
        assert rows(api.get("/quotas/check", ip="::1")["quotas"]) == [({"ip": None}, "connection_creation_rate", 5000)]
        for wrong in ({"values": {"producer_byte_rate": 1}}, {"user": "a", "values": {}}, {"user": "a", "values": {"producer_byte_rate": 0}},
                      {"user": "a", "default_user": True, "values": {"producer_byte_rate": 1}}, {"ip": "::1", "values": {"producer_byte_rate": 1}},
                      {"ip": "host", "values": {"connection_creation_rate": 1}}):
            api.patch("/quotas", {**wrong, "dry_run": True}, status=400)

        api.delete("/quotas", user="app", quotas="consumer_byte_rate", status=404)
        assert len(api.delete("/quotas", user="app", dry_run=True)["quotas"]) == 2
        assert rows(api.delete("/quotas", user="app", quotas="request_percentage")["quotas"]) == [({"user": "app"}, "request_percentage", 250.5)]
        api.delete("/quotas", user="app")
        api.delete("/quotas", user="app", status=404)
        assert api.get("/quotas")["total"] == 4


def test_clients_of_all_brokers():
    with cluster_with_users(3, "app", "other") as cluster:
        def listed(api, **query):
            return [(row["client_id"], row["principal"], row["connections"], row["brokers"]) for row in api.items("/clients", limit=1, **query)]

        with connect(cluster[1], "app", "x-1"), connect(cluster[1], "app", "x-1"), connect(cluster[3], "app", "x-1"), \
                connect(cluster[3], "other", "x-1"), connect(cluster[2], "app", "x-<2>"):
            own = [("x-1", "User:app", 3, [1, 3]), ("x-<2>", "User:app", 1, [2])]
            everyone = [own[0], ("x-1", "User:other", 1, [3]), own[1]]
            assert eventually(lambda: listed(cluster[2].api, contains="x-") == everyone, 30), listed(cluster[2].api)
            assert eventually(lambda: listed(cluster[1].api, principal="app") == own, 30)
            assert eventually(lambda: listed(api_of(cluster[3], "app")) == own, 30)
            cluster[3].kill()
            assert eventually(lambda: cluster[1].api.get("/clients")["unavailable_brokers"] == [3], 30)
        assert eventually(lambda: listed(cluster[1].api, contains="x-") == [], 30)


# Values that pass a route's own checks, so that only the access check can refuse the request.
NAMES = {"topic": "classified-topic", "name": "classified-topic", "group": "classified-group", "transaction": "classified-txn",
         "user": "classified-user", "principal": "User:classified-user", "client": "classified-client", "broker": 1, "node": 1,
         "topics": ["classified-topic"], "operations": ["Read"], "values": {"producer_byte_rate": 1},
         "settings": {"retention.ms": "1"}, "levels": {"cluster.version": 1}}
OPTIONAL_BUT_NEEDED = {"acls.add": ("topics", "operations"), "acls.remove": ("principal",), "acls.check": ("topics", "operations")}


def sample(name, schema, document):
    if "$ref" in schema:
        return sample(name, document["components"]["schemas"][schema["$ref"].rpartition("/")[2]], document)
    kind = schema.get("type", "string")
    kind = kind[0] if isinstance(kind, list) else kind
    if "anyOf" in schema or "oneOf" in schema:
        return sample(name, (schema.get("anyOf") or schema["oneOf"])[0], document)
    if name in NAMES and isinstance(NAMES[name], {"string": str, "integer": int, "array": list}.get(kind, dict)):
        return NAMES[name]
    if kind == "object":
        return {key: sample(key, value, document) for key, value in schema.get("properties", {}).items() if key in schema.get("required", ())}
    if kind == "array":
        return [sample(name, schema["items"], document)]
    return schema["enum"][0] if "enum" in schema else {"string": "1", "boolean": True}.get(kind, max(schema.get("minimum", 0), 0))


def requests_of(document):
    """(method, path, body, query) for each route."""
    for template, operations in document["paths"].items():
        for method, operation in operations.items():
            extra = OPTIONAL_BUT_NEEDED.get(operation["operationId"], ())
            parameters = [row for row in operation.get("parameters", ()) if row.get("required") or row["name"] in extra]
            query = {row["name"]: sample(row["name"], row["schema"], document) for row in parameters}
            path = re.sub(r"\{(\w+)\}", lambda found: str(query.pop(found[1])), template)
            schema = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema")
            body = schema and sample("", schema, document) | {name: NAMES[name] for name in extra}
            yield method.upper(), path, body, query


def test_no_route_serves_a_user_without_rights():
    with cluster_with_users(1, "nobody", "viewer", "classified-user") as cluster, Shell(cluster.brokers) as sh:
        node = cluster[1]
        sh("""set -e
            mq topic create classified-topic -p 2
            echo classified-key=classified-value | mq produce classified-topic -p 0 -K = -H classified-header=1
            mq group seek classified-group classified-topic=start
            mq acl add --allow-principal classified-user --operation Describe --topic classified-topic
            mq acl add --allow-principal viewer --operation Describe --topic '*' --group '*' --transactional-id '*' --cluster
            mq quota set --user classified-user consumer_byte_rate=1M""")
        producer = Producer(node, "classified-txn", 600_000).init()
        assert producer.add("classified-topic", [1]) == 0 and producer.write("classified-topic", 1, [b"classified-value"]) == 0
        node.mq("topic", "delete", "classified-topic", "--yes", *login_of(node, "classified-user"), check=False)

        def state():
            return sh("""set -e; mq topic describe classified-topic -J; mq topic list; mq topic offsets classified-topic; mq acl export; mq quota list
                mq group export classified-group; mq user list; mq txn list; mq config list -t classified-topic; mq cluster features""")

        before = state()
        nobody, viewer = api_of(node, "nobody"), api_of(node, "viewer")
        requests = list(requests_of(nobody.get("/openapi.json")))
        assert len(requests) > 40
        wrong = []
        with connect(node, "classified-user", "classified-client"):
            for method, path, body, query in requests:
                response = nobody.request(method, path, body, **query)
                sent = json.dumps([path, body, query])
                shown = {name for name in re.findall(r"classified-\w+", response.body.decode()) if response.status == 200 or name not in sent}
                if shown or response.status not in ((200, 403) if method == "GET" else (403,)):
                    wrong.append((method, path, body, query, response.status, response.body[:300]))
                # Describe shows names, but it neither shows records nor changes anything.
                response = viewer.request(method, path, body, **query)
                if re.search(rb"classified-(key|value|header)", response.body) or (method != "GET" and response.status != 403):
                    wrong.append(("viewer", method, path, body, query, response.status, response.body[:300]))
        assert not wrong, "\n".join(map(str, wrong))
        assert state() == before
        changes = [json.loads(line) for line in node.log_path.read_text().splitlines() if "audit-change" in line]
        assert changes and all(line["principal"] not in ("User:nobody", "User:viewer") for line in changes)
