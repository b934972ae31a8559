"""What an operator sees of a link: the API, metrics, health, explanations and the console."""
import json
import random
import struct
import time

from support import openmetrics
from support.browser import chromium, expect, expect_to_fit, open_console
from support.group_members import ClassicMember, append, until_ready
from support.links import WITHIN, create_link, linked_topic, target_cluster, target_node, wait_copied, wait_topic
from support.node import Node
from support.records import Client, batch, produce, produced
from support.wire import eventually

SMALL = ["--set=shards=2", "--set=offsets.topic.num.partitions=1", "--set=group.initial.rebalance.delay.ms=0", "--set=durability=page-cache"]
GROUP = "<b>billing"


def fill(source, topic, partitions=1):
    source.mq("topic", "create", topic, "-p", str(partitions))
    for partition in range(partitions):
        append(source, topic, partition, 10, int(time.time() * 1000))


def samples(node, family, **query):
    page = node.api.request("GET", "/metrics", headers={"Accept": "application/openmetrics-text"}, **query)
    return [value for _, _, value in openmetrics.parse(page.body.decode())[family]["samples"]]


def conditions(node):
    return {row["name"]: " ".join(row["items"]) for row in node.api.get("/health")["conditions"]}


def test_create_and_delete_with_dry_runs_and_audit():
    with Node(*SMALL) as source, target_node(source, *SMALL) as target:
        api = target.api
        for topic in "orders", "scratch", "taken":
            fill(source, topic)
        source.mq("config", "set", "-t", "orders", "retention.ms=999999999")
        source.mq("user", "add", "ann", input="ann-secret\n")
        source.mq("quota", "set", "--user", "ann", "producer_byte_rate=1000")
        target.mq("topic", "create", "taken")
        assert "[link.new]" in api.post("/links", {"link": "new", "topics": [".*"]}, status=404)["detail"]
        assert api.post("/links", {"link": "old", "topics": ["*"]}, status=400)["error"] == "INVALID_REGULAR_EXPRESSION"

        plan = create_link(target, excluded_topics=["scr.*"], dry_run=True)
        [orders] = plan["topics"]
        assert (orders["topic"], orders["new"], orders["settings"]["retention.ms"]) == ("orders", True, "999999999")
        assert plan["missing_users"] == ["ann"] and plan["quotas"] == ["user=ann: producer_byte_rate=1000"], plan
        assert "taken" in [row["name"] for row in plan["not_copied"]]
        assert api.get("/links")["configured"] == ["old"] and not api.items("/links")
        api.get("/links/old", status=404)

        assert not create_link(target, excluded_topics=["scr.*"])["existed"]
        wait_topic(target, "orders", lag_records=0, time_left_ms=0, problem=None)
        assert eventually(lambda: api.get("/links/old")["missing_users"] == ["ann"], WITHIN)
        assert "the topic taken is not copied" in conditions(target)["link-incomplete"]
        assert "link        old (following)" in target.mq("topic", "describe", "orders").stdout
        assert api.post("/links/old/pause", {"topics": ["taken"]}, status=400)
        assert api.delete("/links/old", dry_run=True)["topics"] == ["orders"]
        assert api.get("/topics/orders/link") == {"link": "old", "state": "following"}
        api.delete("/links/old")
        assert "link " not in target.mq("topic", "describe", "orders").stdout
        target.mq("produce", "orders", input="own\n")
        audit = [json.loads(line) for line in target.log_path.read_text().splitlines() if "audit-change" in line]
        actions = [row["action"] for row in audit if row["resource"] == "Link:old"]
        assert actions == ["CreateLink", "CreateLink", "PauseLinkedTopics", "DeleteLink"], audit


def test_any_broker_gathers_the_lag_and_unknown_is_never_zero():
    with Node(*SMALL) as source, target_cluster(source, *SMALL, "--set=default.replication.factor=1") as target:
        fill(source, "t", 6)
        fill(source, "t-2")
        create_link(target)
        for node in target.nodes.values():
            for topic in "t", "t-2":
                wait_topic(node, topic, lag_records=0)
        node = target[1]
        rows = node.api.items("/links/old/partitions", limit=4)
        assert [(row["partition"], row["end"], row["source_end"]) for row in rows] == [(index % 6, 10, 10) for index in range(7)]
        assert {row["leader"] for row in rows} == {1, 2, 3}
        led = sum(row["leader"] == 1 for row in rows)
        assert eventually(lambda: samples(node, "mq_link_lag_seconds", detail="partition") == [0] * led, WITHIN)
        assert samples(node, "mq_link_copied_bytes")[0] > 0

        source.kill()
        assert eventually(lambda: samples(node, "mq_link_unknown_lag_partitions") == [led], WITHIN)
        assert not samples(node, "mq_link_lag_records") and samples(node, "mq_link_since_contact_seconds")
        assert eventually(lambda: source.address in conditions(node).get("link-failing", ""), WITHIN), conditions(node)
        [link] = node.api.items("/links")
        assert (link["lag_records"], link["lag_ms"], link["time_left_ms"]) == (None, None, None) and link["problems"], link
        assert node.api.causes("topic/t")["link-failing"]["next"] == "mq link status old"
        source.start()
        wait_topic(node, "t", lag_records=0)
        assert eventually(lambda: "link-failing" not in conditions(node), WITHIN, 0.3), conditions(node)

        target[3].kill()
        link = node.api.get("/links/old")
        assert link["lag_records"] is None and 3 in link["unavailable_brokers"] and link["problems"], link
        leaderless = sum(row["leader"] == 3 for row in rows)
        assert eventually(lambda: samples(node, "mq_link_unknown_lag_partitions") == [leaderless], WITHIN, 0.3)


def test_a_backlog_has_a_time_left_and_a_gap_names_its_cure():
    with Node(*SMALL) as source, target_node(source, *SMALL) as target:
        source.mq("topic", "create", "t", "-p", "1")
        hour_old = batch([random.randbytes(50_000)], int(time.time() - 3600) * 1000)
        with Client(source.port, WITHIN) as client:
            def send():
                client.send(produce("t", 0, hour_old, -1, 1))
                return produced(client.receive())[1]
            for _ in range(400):
                until_ready(send)
        create_link(target, rate=100_000)
        assert eventually(lambda: (row := linked_topic(target, "t")).get("time_left_ms") and (row["lag_ms"] or 0) >= 3600_000, WITHIN)
        assert eventually(lambda: any(samples(target, "mq_link_time_left_seconds")), WITHIN)

        target.mq("group", "seek", "reader", "t=0")
        target.api.post("/links/old/pause", {"topics": ["t"]})
        wait_topic(target, "t", reason="paused", lag_records=None, next="mq link resume t")
        assert "paused" in conditions(target)["link-incomplete"]
        source.mq("topic", "trim", "t", "--before", "399", "--yes")
        target.api.post("/links/old/resume", {"topics": ["t"]})
        wait_topic(target, "t", reason="gap")
        doctor = target.mq("doctor", check=False)
        assert doctor.returncode != 0 and "mq link copy-anew t" in " ".join(doctor.stdout.split()), doctor.stdout
        assert target.api.post("/links/old/copy-anew", {"topics": ["t"]}, dry_run=True)["partitions"][0]["end"] == 399
        target.mq(*target.api.causes("topic/t")["link-stopped"]["next"].split()[1:], "--yes")
        wait_copied(source, target, "t")
        assert "link-stopped" not in conditions(target)


def join_error(member):
    member.begin_join()
    return struct.unpack_from(">h", member.receive(), 8)[0]


def test_the_console_follows_a_link_and_releases_a_group():
    with Node(*SMALL) as source, target_node(source, *SMALL) as target, chromium() as browser, open_console(browser, target) as console:
        fill(source, "orders", 2)
        source.mq("user", "add", "ann", input="ann-secret\n")
        with ClassicMember(source, GROUP, "orders") as running:
            running.join()
            running.commit({0: 3})
        create_link(target)
        wait_topic(target, "orders", lag_records=0)
        console.go("links")
        console.main.get_by_role("link", name="old").click()
        expect(console.figure("Lag")).to_have_text("0")
        for tab, text in {"topics": "following", "partitions": "orders:1", "omitted": "ann", "groups": GROUP}.items():
            console.follow(f"#/links/old/{tab}")
            expect(console.main.locator("tbody")).to_contain_text(text)

        with ClassicMember(target, GROUP, "orders") as member:
            def causes():
                return [finding["cause"] for finding in target.api.get("/explain")["findings"]]
            assert eventually(lambda: join_error(member) and "group-waits-for-source" in causes(), WITHIN, 0.3), causes()
            assert eventually(lambda: join_error(member) and "group-waits-for-source" in target.api.causes("group/-", group=GROUP), WITHIN)
            console.open_dialog("Release")
            console.confirm("Release")
            expect(console.main.locator("tbody")).to_contain_text("moved")
            member.join()

        source.kill()
        console.follow("#/links/old")
        expect(console.figure("Lag")).to_have_text("unknown")
        expect(console.main.locator(".notice")).to_contain_text(source.address)
        console.photograph("link")
        console.follow("#/links")
        expect(console.main.locator("tbody td").last).to_contain_text(source.address)
        console.photograph_all("links")
        console.follow("#/links/old")
        console.page.set_viewport_size({"width": 390, "height": 800})
        expect_to_fit(console.main, "Lag")
        console.open_dialog("Delete")
        expect(console.card("Preview")).to_contain_text("Both clusters will take writes")
        console.photograph_all("delete-link")
        console.fill({"Type its name to confirm": "old"})
        console.confirm("Delete")
        expect(console.main).to_contain_text("No links")
