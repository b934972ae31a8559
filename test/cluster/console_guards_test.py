"""Changes whose subject has moved on since their preview, and what a login or a client id must not leave behind or hide."""
import os
import re

import pytest

from support.api import api_node
from support.api_users import cluster_with_users, connect, password_of
from support.browser import answering, chromium, expect, open_console
from support.disks import disk_node
from support.previews import agree, commit, create, create_again
from support.quorum import Quorum
from support.traffic import place, send
from support.wire import eventually


@pytest.fixture(scope="module")
def browser():
    with chromium() as browser:
        yield browser


def expect_refusal(console, verb, text):
    console.click(verb)
    expect(console.dialog.get_by_role("alert")).to_contain_text(text)
    console.confirm("Cancel")


def test_the_setting_of_a_deleted_topic_does_not_reach_its_successor(browser):
    with api_node() as node, open_console(browser, node) as console:
        api = node.api
        create(api, "t", retention_ms=60_000)
        api.patch("/topics/t/settings", {"settings": {"retention.ms": None}})
        console.go("topics", "t", "settings")
        console.open_dialog("Take back")
        expect(console.card("Preview")).to_contain_text("60000")

        def replace_first(route):
            if not route.request.post_data_json.get("dry_run"):
                create_again(api, "t")
            route.continue_()

        with console.page.route("**/topics/t/settings", replace_first):
            console.click("Take back")
            expect(console.dialog.get_by_role("alert")).to_contain_text("created again")
        console.confirm("Cancel")
        console.open_dialog("Take back")
        expect(console.dialog).to_contain_text("The topic was deleted after this change")
        expect(console.dialog.get_by_role("button", name="Take back")).to_be_disabled()
        assert api.items("/topics/t/settings", changed=True) == []

        console.confirm("Cancel")
        [first] = api.items("/deleted")
        node.mq("topic", "delete", "t", "--yes")
        api.post("/deleted/t/restore", {"id": first["id"]})
        console.open_dialog("Take back")
        expect(console.card("Preview")).to_contain_text("60000")
        console.confirm("Take back")
        assert [row["key"] for row in api.items("/topics/t/settings", changed=True)] == ["retention.ms"]


def test_disks_get_only_the_previewed_moves(browser):
    small = ("--set", "disk.reserve.bytes=0", "--set", "log.journal.bytes=262144", "--set", "shards=2")
    with disk_node(2, *small, size="32m") as node, open_console(browser, node) as console:
        api, first, second = node.api, node.disks[0].path, node.disks[1].path
        on_second = lambda: [row["topic"] for row in api.items("/brokers/1/disks/replicas") if row["path"] == second]
        planned = lambda: [move["topic"] for move in api.post("/brokers/1/disks/balance", {"dry_run": True})["moves"]]

        def fill(topic, batches, avoided):
            api.patch("/brokers/1/settings", {"settings": {"cordoned.log.dirs": avoided}})
            create(api, topic)
            assert send(node, topic, 0, batches, os.urandom(500_000))
            api.post("/brokers/1/disks/resume", {"path": avoided})

        fill("a", 4, second)
        fill("b", 8, second)
        assert eventually(lambda: all(disk["total"] - disk["free"] >= disk["size"] for disk in api.get("/disks")["items"]) and planned(), 60, 0.3)
        console.go("brokers", "1", "disks")
        console.open_dialog("Balance")
        expect(console.card("Preview")).to_contain_text("1 replica will move")
        shown = console.card("Preview").locator("tbody td").first.inner_text().removesuffix("-0")
        fill("c", 12, second)
        assert eventually(lambda: "c" in planned(), 60, 0.3)
        console.confirm("Balance")
        assert eventually(lambda: api.items("/brokers/1/disks/replicas", moving=True) == [], 60) and on_second() == [shown]
        api.post("/brokers/1/disks/balance", {"previewed": [{"topic": shown, "partition": 0, "path": first, "to": second}]}, status=409)

        def preview_drain():
            console.card("Disks").locator("tbody tr").filter(has_text=second).get_by_role("button", name="Drain").click()
            expect(console.card("Preview").locator("tbody")).to_be_visible()

        preview_drain()
        fill("d", 1, first)
        expect_refusal(console, "Drain", "Nothing was changed")
        assert on_second() == [shown, "d"] and not any(disk["cordoned"] for disk in api.get("/disks")["items"])
        preview_drain()
        console.confirm("Drain")
        assert eventually(lambda: on_second() == [], 60)


def test_an_unclean_election_spares_a_partition_that_fails_during_its_question():
    with Quorum(1) as cluster:
        leader, stale = cluster.add(2), cluster.add(3)
        place(cluster[1], "t", [2, 3])
        stale.stop()
        cluster.wait_in_sync("t", replicas=1)

        def lose_the_leader():
            leader.stop()
            stale.start()
            assert eventually(lambda: cluster.leader_id("t") == -1, 60)

        assert agree(cluster[1], "mq leader elect --all --unclean", lose_the_leader) == 6 and cluster.leader_id("t") == -1
        assert agree(cluster[1], "mq leader elect --all --unclean") == 0


def test_the_end_of_a_login_takes_its_filters_along(browser):
    with cluster_with_users(1, "clerk") as cluster, open_console(browser, cluster[1]) as console:
        console.go()
        console.go("topics", filter="layoffs")
        console.log_in("clerk", password_of("clerk"))
        expect(console.page.get_by_role("searchbox")).to_have_value("layoffs")
        cluster[1].api.delete("/users/clerk")
        expect(console.main.locator("h1")).to_have_text("Log in")
        assert console.page.url.partition("#")[2] == "/topics"


def test_a_kafka_client_with_the_name_of_the_console_is_no_onlooker():
    with cluster_with_users(1, "app") as cluster:
        create(cluster[1].api, "closed")
        with connect(cluster[1], "app", "mq-console") as client:
            client.call("Metadata", 1, topics=[{"name": "closed"}])
        assert eventually(lambda: "access-denied" in cluster[1].api.causes("client/app"), 30)


def change_during_preview(console, screen, button, verb, store):
    store(111)
    console.go(*screen)
    console.open_dialog(button)
    expect(console.card("Preview")).to_contain_text("111")
    store(222)
    console.click(verb)
    expect(console.dialog.get_by_role("alert")).to_contain_text("changed since the preview")
    expect(console.card("Preview")).to_contain_text("222")
    console.photograph_all(button.replace(" ", "-"))
    console.confirm(verb)


def test_a_quota_a_subscription_and_a_setting_are_changed_only_as_shown(browser):
    with api_node() as node, open_console(browser, node) as console:
        api = node.api
        create(api, "t")
        cases = [
            (["quotas"], "Delete the quota", "Delete", lambda n: api.patch("/quotas", {"user": "u", "values": {"request_percentage": n}})),
            (["clients"], "Delete the subscription", "Delete", lambda n: api.put("/telemetry/subscriptions/s", {"settings": {"metrics": f"m{n}"}})),
            (["topics", "t", "settings"], "Take back", "Take back", lambda n: api.patch("/topics/t/settings", {"settings": {"retention.bytes": str(n)}}))]
        for case in cases:
            change_during_preview(console, *case)
        assert api.items("/quotas") == api.items("/telemetry/subscriptions") == api.items("/topics/t/settings", changed=True) == []


def test_a_form_shows_the_value_that_it_replaces(browser):
    with api_node() as node, open_console(browser, node) as console:
        api = node.api
        create(api, "t")
        retain = lambda n: api.patch("/topics/t/settings", {"settings": {"retention.bytes": str(n)}})
        cases = [
            (["topics", "t", "settings"], "Change retention.bytes", "Change", retain),
            (["topics", "t", "settings"], "Unset retention.bytes", "Unset", retain),
            (["clients"], "Change the subscription", "Save", lambda n: api.put("/telemetry/subscriptions/s", {"settings": {"metrics": f"m{n}"}})),
            (["brokers", "reassignments"], "Change the throttle", "Change",
             lambda n: api.patch("/cluster/settings", {"settings": {"leader.replication.throttled.rate": str(n)}}))]
        for case in cases:
            change_during_preview(console, *case)
        assert api.items("/topics/t/settings", changed=True) == []


def test_dry_runs_that_fail_and_brokers_that_do_not_answer(browser):
    with api_node() as node, open_console(browser, node) as console:
        create(node.api, "t")
        node.api.patch("/topics/t/settings", {"settings": {"retention.bytes": "1"}})
        console.go("topics", "t", "settings")
        with answering(console, "/events", {"unavailable_brokers": [2]}):
            console.open_dialog("Take back")
            expect(console.dialog).to_contain_text("unknown whether this is still the same topic")
            console.photograph_all("silent-broker")
            console.confirm("Take back")
        assert node.api.items("/topics/t/settings", changed=True) == []

        console.open_dialog("Delete")
        console.fill({"Type its name to confirm": "t"})
        button = console.dialog.get_by_role("button", name="Delete")
        expect(button).to_be_enabled()
        with console.page.route(re.compile("dry_run=true"), lambda route: route.fulfill(status=503, body="")):
            expect(console.dialog.get_by_role("alert")).to_contain_text("503")
            expect(button).to_be_disabled()
        expect(button).to_be_enabled()
        console.confirm("Cancel")

        commit(node.api, "g", "t", 0)
        console.go("groups", "g")
        console.open_dialog("Reset offsets")
        console.choose("Topic", "t")
        console.fill({"Partition": "9999999999"})
        expect(console.dialog.get_by_role("alert")).to_contain_text("The value for “partitions” must be an integer")
        expect(console.dialog).not_to_contain_text("openapi")
        console.confirm("Cancel")
        with answering(console, "/cluster/names", {"unavailable_brokers": [2]}):
            console.page.keyboard.press("Control+k")
            console.dialog.get_by_role("combobox").fill("g")
            expect(console.dialog).to_contain_text("Without the groups of broker 2")
