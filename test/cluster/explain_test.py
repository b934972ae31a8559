"""`mq explain` and /explain: the command, and why a client was denied or throttled. The other rules have tests with their routes."""
import json
import re
import shlex

from support.api import quoted
from support.api_users import api_of, can_log_in, cluster_with_users, connect, login_of
from support.logins import Client, flags
from support.manual import REFERENCE
from support.node import ROOT, Node
from support.shell import Shell
from support.wire import eventually, frame


def concerns(api, subject):
    """The findings that are not info, by cause. It waits until all brokers answer."""
    answer = eventually(lambda: (found := api.get(f"/explain/{subject}")) and not found["unavailable_brokers"] and found, 60)
    assert answer, api.get(f"/explain/{subject}")
    return {finding["cause"]: finding for finding in answer["findings"] if finding["severity"] != "info"}


def printed(sh, words, code):
    """What mq explain prints once all brokers answer."""
    def attempt():
        process = sh.start(f"mq explain {words}")
        text = process.communicate(timeout=90)[0]
        return "evidence-missing" not in text and (process.returncode, text)
    answer = eventually(attempt, 60)
    assert answer and answer[0] == code, answer
    return answer[1]


def next_command(text):
    return re.search(r"^  next +(.*)", text, re.M)[1]


def kcat_produces(sh, node, user, client_id):
    line = f"echo x | mq kcat -P -t orders -X client.id={client_id} -X message.timeout.ms=30000 {shlex.join(login_of(node, user))}"
    process = sh.start(line)
    process.communicate(timeout=90)
    return process.returncode == 0


def test_a_denial_is_explained_at_any_broker_and_after_a_restart():
    with cluster_with_users(3, "app", "twin") as cluster, Shell() as sh:
        at = f"-b {cluster[1].address}"
        cluster.create("orders", replicas=1)
        cluster.wait_in_sync("orders", replicas=1)
        sh(f"mq reassign move orders --to 3 --wait 60 {at}")
        sh(f"mq acl add --allow-principal twin --producer --topic orders {at} && mq acl add --allow-principal app --op Describe --topic orders {at}")
        sh(f"mq acl add --deny-principal app --op Write --prefix --topic ord {at}")
        for node in cluster.nodes.values():
            assert eventually(lambda: len(node.api.items("/acls")) == 5, 30)
        assert kcat_produces(sh, cluster[1], "twin", "twin-1") and not kcat_produces(sh, cluster[1], "app", "app-1")

        assert concerns(cluster[1].api, "client/twin-1") == concerns(cluster[1].api, "client/User:twin") == {}
        assert printed(sh, f"client twin-1 {at}", 0).startswith("client twin-1: the checks raised no warning\n\ninfo ")
        for name in "app-1", "User:app", "app", "127.0.0.1":
            finding = concerns(cluster[2].api, f"client/{name}")["access-denied"]
            assert finding["summary"] == "User:app was denied Write on Topic:orders." and finding["severity"] == "problem", finding
            assert all(fact in " ".join(finding["evidence"]) for fact in ("Deny User:app Write on Topic prefix ord", "on broker 3", "'app-1'")), finding

        # A principal sees its own denials but not the ACL, and nothing of others.
        own = concerns(api_of(cluster[1], "app"), "client/app-1")["access-denied"]
        assert "Deny" not in json.dumps(own) and "deny" not in own["next"], own
        assert "Deny User:app" in sh(f"{own['next']} {at}", 4)
        for name in "app-1", "User:app", "never-seen":
            assert eventually(lambda: api_of(cluster[1], "twin").request("GET", f"/explain/client/{name}").status == 403, 60)
        assert "access-denied" in printed(sh, f"client app-1 {shlex.join(login_of(cluster[2], 'app'))}", 10)

        # The broker with the evidence is away, so the answer must not be that nothing is wrong.
        cluster[3].stop()
        answer = json.loads(sh(f"mq explain client app-1 -J {at}", 10))
        assert 3 in answer["unavailable_brokers"] and answer["findings"][0]["cause"] == "evidence-missing", answer
        cluster[3].start()
        assert "access-denied" in concerns(cluster[1].api, "client/app-1")

        sh(next_command(printed(sh, f"client app-1 {at}", 10)))
        assert eventually(lambda: concerns(cluster[1].api, "client/app-1") == {}, 30)
        assert eventually(lambda: "access-restored" in cluster[3].api.causes("client/app-1"), 30)
        assert kcat_produces(sh, cluster[3], "app", "app-1")


def test_throttling_failed_logins_and_floods():
    with cluster_with_users(1, "app", "twin", "flood") as cluster, Shell(cluster.brokers) as sh:
        node, api = cluster[1], cluster[1].api
        sh("""set -e; mq topic create orders calm; mq quota set --default-user --default-client-id producer_byte_rate=1000
            mq acl add --allow-principal app --allow-principal twin --producer --topic '*'""")
        odd = "it's \x1b[31m && <b>"
        with connect(node, "app", odd) as app, connect(node, "twin", "twin-1") as twin:
            assert app.produce("orders", 19_000) > 0 and twin.produce("calm", 100) == 0
            finding = concerns(api, f"client/{quoted(odd)}")["throttled"]
            assert "producer_byte_rate" in finding["summary"] and "1000 for user=(default), client-id=(default)" in finding["evidence"][0], finding
            assert re.fullmatch(r"The longest delay was [\d.]+ s.*", finding["evidence"][1]), finding
            assert concerns(api, "client/twin-1") == {} and "1 open connection" in api.causes("client/twin-1")["client-seen"]["summary"]
            for subject in "topic/orders", "partition/orders/0", "broker/1":
                assert "throttled" in concerns(api, subject), subject
            assert "throttled" not in concerns(api, "topic/calm") and "throttled" not in concerns(api_of(node, "twin"), "topic/orders")
            assert all("\x1b" not in sh(f"mq explain client {shlex.quote(odd)} {form}", 10) for form in ("", "-J"))
            assert "producer_byte_rate" in sh(finding["next"])
            sh(f"mq quota set --user app --client-id {shlex.quote(odd)} producer_byte_rate=1M")
            assert eventually(lambda: "quota-changed" in api.causes("client/User:app")) and concerns(api, "client/User:app") == {}
            assert app.produce("orders", 19_000) == 0
            assert [row["value"] for row in api.get("/quotas/check", user="twin", client_id="twin-1")["quotas"]] == [1000]

        assert not can_log_in(node, "twin", "wrong")
        mistyped = concerns(api, "client/User:twin")["login-failed"]
        assert "the password is wrong" in mistyped["evidence"][0] and mistyped["severity"] == "warning", mistyped
        assert concerns(api_of(node, "twin"), "client/User:twin") == {}
        with connect(node, "twin", "raw"):
            assert "login-restored" in api.causes("client/User:twin")

        # One client with ever new ids neither grows the history nor pushes out the incidents of others.
        with connect(node, "flood", "flood") as flood:
            for first in range(0, 3000, 100):
                flood.send(b"".join(frame(15, 0, b"\0\0\0\1\0\1g", client=b"flood-%d" % number) for number in range(first, first + 100)))
                assert all(flood.receive() for _ in range(100))
                causes = api.causes("client/User:flood")
        assert "incidents-dropped" in causes and "and 45 more" in causes["access-denied"]["evidence"][-1], causes
        assert eventually(lambda: b"client-denied" in (node.data / "events.jsonl").read_bytes())
        node.kill()
        node.start()
        assert "quota-changed" in api.causes("client/User:app") and "login-failed" in api.causes("client/User:twin")


def test_the_command_without_the_http_port():
    with Node(*flags({"offsets.topic.num.partitions": 1})) as node, Shell(node.address) as sh:
        sh("mq topic create orders -p 2 && echo k=v | mq produce orders -K = && mq group seek g orders=end")
        for subject in "group g", "topic orders", "partition orders:1", "broker 1", "client nobody":
            result = node.mq("explain", *subject.split(), "-J", check=False)
            answer = json.loads(result.stdout)
            severities = [finding["severity"] for finding in answer["findings"]]
            assert answer["subject"] == subject and severities == sorted(severities, key=["problem", "warning", "info"].index), answer
            assert result.returncode == (0 if set(severities) <= {"info"} else 10), answer
        assert "raised no warning" in sh("mq explain topic orders --key k")
        for subject in "group absent", "topic absent", "partition orders:2", "broker 7":
            sh.refuses(f"mq explain {subject}", 5)
        for subject in "partition orders", "partition orders:-1", "broker one", "client ''", "topic orders --key k --offset 0":
            sh.refuses(f"mq explain {subject}", 2)
        sh.refuses("mq explain topic orders --offset 0", 1, "has 2 partitions")
        assert eventually(lambda: sh("mq completion words -- explain partition or") == "orders\n", 30)

        # The request reaches only explanations, and the routes that are on the Kafka port.
        with Client(node.port) as client:
            for subject in "../users.list", "", "status", "users.list", "monitoring.timeline", "disks.own", "links.own-sync":
                assert "cannot explain" in client.call("Explain", 0, subject=subject, name="x", arguments=b"{}").errorMessage
            for subject in "disks.list", "links.list", "monitoring.events", "controllers.survey":
                assert "items" in json.loads(client.call("Explain", 0, subject=subject, arguments=b"{}").json), subject


def test_each_kind_of_quota_is_named():
    with Node(*flags({"quota.window.num": 2})) as node, Shell(node.address) as sh:
        def throttled(client, quota):
            findings = json.loads(node.mq("explain", "client", client, "-J", check=False).stdout or '{"findings": []}')["findings"]
            return next((row["next"] for row in findings if row["cause"] == "throttled" and quota in row["summary"]), None)

        sh("""set -e; mq topic create t; mq quota set --client-id reader consumer_byte_rate=1000
            mq quota set --client-id busy request_percentage=0.001; mq quota set --client-id maker controller_mutation_rate=0.01""")
        with Client(node.port) as writer, Client(node.port, "reader") as reader, Client(node.port, "busy") as busy, Client(node.port, "maker") as maker:
            writer.produce("t", 100_000)
            assert reader.fetch("t", 0)[0] > 0
            assert eventually(lambda: busy.call("Metadata", 3, topics=None).throttleTimeMs, 30, 0)
            maker.call("CreateTopics", 4, topics=[dict(name="new", numPartitions=3, replicationFactor=1)], timeoutMs=30000)
        assert throttled("reader", "consumer_byte_rate") == throttled("busy", "request_percentage") == "mq quota list"
        assert throttled("maker", "controller_mutation_rate") and not throttled("raw", "")

        sh("mq quota set --default-ip connection_creation_rate=2")

        def burst():
            for client in [Client(node.port) for _ in range(5)]:
                client.close()
            return eventually(lambda: throttled("127.0.0.1", "connection_creation_rate"), 5, 1)
        assert eventually(burst, 60) == "mq quota list"


def test_the_reference_lists_every_cause_and_resource():
    def found(pattern, *files):
        return {name for file in files for path in (ROOT / "src").glob(file) for name in re.findall(pattern, path.read_text(), re.M)}
    causes = found(r'(?:\.cause|Cause) = "([a-z-]+)"', "**/*.cc", "**/*.h")
    causes |= found(r'\b(?:add|addPartitions)\(\s*(?:[^";]*,\s*)?"([a-z]+(?:-[a-z]+)+)",', "monitor/rules/diagnosis.cc")
    causes |= found(r'\.name = "([a-z-]+)"', "admin/conditions.cc")
    assert {"consumer-hung", "disk-filling", "single-replica", "voters-even", "address-closed", "tier-failing"} <= causes

    page = (REFERENCE / "mq-causes.7.md").read_text()
    listed = {name for names in re.findall(r"^- `([a-z`, -]+)` \(", page, re.M) for name in names.split("`, `")}
    assert causes == listed, causes ^ listed
    assert set(re.findall(r"`([a-z-]+)`", " ".join(re.findall("It can explain .*", page)))) <= causes
    resources = found(r'\.name = "([a-z-]+)"', "monitor/resources/resource_table.cc")
    assert len(resources) > 10 and not [name for name in resources if f"`{name}`" not in page.split("## Resources")[1]]
