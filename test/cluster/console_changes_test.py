"""The console's dialogs do what they have shown, say what has happened, and take changes back."""
import re

import pytest

from support.api import api_cluster, api_node
from support.browser import chromium, expect, open_console
from support.previews import append, commit, committed, create, create_again, starts
from support.transactional import Producer, forget_transactions, settled
from support.wire import eventually

NAME = "Type its name to confirm"


@pytest.fixture(scope="module")
def browser():
    with chromium() as browser:
        yield browser


@pytest.fixture
def node():
    with api_node() as node:
        yield node


@pytest.fixture
def console(browser, node):
    with open_console(browser, node, viewport={"width": 1280, "height": 800}) as console:
        yield console


def expect_refusal(console, verb, text):
    console.click(verb)
    expect(console.dialog.get_by_role("alert")).to_contain_text(text)


def expect_toast(console, text):
    expect(console.page.locator(".toast")).to_contain_text(text)


def take_back(console, card):
    console.card(card).get_by_role("button", name="Take back").first.click()
    expect(console.card("Preview").locator("tbody")).to_be_visible()


def test_a_deletion_counts_the_present_records_and_names_the_groups(console):
    api = console.api
    create(api, "busy")
    commit(api, "reader", "busy", 0)
    console.go("topics", "busy")
    console.open_dialog("Delete")
    expect(console.card("Preview")).to_contain_text(re.compile("with 0 records.*lose their offsets: reader", re.S))
    console.fill({NAME: "busy"})

    def write_first(route):
        if "dry_run" not in route.request.url:
            append(api, "busy", 40)
        route.continue_()

    with console.page.route(re.compile(r"/topics/busy\?.*topic_id"), write_first):
        expect_refusal(console, "Delete", "Nothing was changed")
        expect(console.card("Preview")).to_contain_text("with up to 40 records")
        console.photograph("delete-topic")
        expect(console.dialog.get_by_role("button", name="Delete")).to_be_disabled()
        console.dialog.get_by_label("Also delete the new records").check()
        console.confirm("Delete")
    api.get("/topics/busy", status=404)


def test_deleted_topics_and_records_are_restored(console):
    api = console.api
    for topic in "gone", "cut":
        create(api, topic)
        append(api, topic, 12)
    api.delete("/topics/gone")
    api.post("/topics/cut/trim", {"before_offset": 7})
    console.go("deleted")
    for topic, shown in ("gone", "1 partition"), ("cut", "7 offsets"):
        console.main.get_by_role("row").filter(has_text=topic).get_by_role("button", name="Restore").click()
        expect(console.card("Preview")).to_contain_text(shown)
        console.confirm("Restore")
        assert api.get(f"/topics/{topic}")["records"] == 12
    expect(console.main).to_contain_text("Nothing is kept")


def test_a_trim_deletes_the_previewed_offsets(console):
    api = console.api
    create(api, "cut", 2)
    for partition in (0, 1):
        append(api, "cut", 12, partition)
    console.go("topics", "cut")
    console.open_dialog("Trim")
    console.choose("Delete", "Before an offset")
    console.fill({"Offset": "3", NAME: "cut"})
    expect(console.dialog).to_contain_text("name the partition")
    console.fill({"Partitions": "1"})
    expect(console.card("Preview")).to_contain_text("3 records")
    assert console.command().startswith("mq topic trim cut:1 --before 3 ")
    console.photograph("trim")
    console.confirm("Delete records")
    assert starts(api, "cut") == [0, 3]

    for meanwhile in (lambda: append(api, "cut", 50), lambda: (create_again(api, "cut"), append(api, "cut", 70))):
        console.open_dialog("Trim")
        console.choose("Delete", "All records")
        console.fill({NAME: "cut"})
        expect(console.card("Preview")).to_contain_text(re.compile("up to (21|50) records"))
        meanwhile()
        console.click("Delete records")
        if len(starts(api, "cut")) == 2:
            expect_toast(console, "Deleted up to 21 records")
            assert starts(api, "cut") == [12, 12]
    expect(console.dialog.get_by_role("alert")).to_contain_text("created again")
    assert starts(api, "cut") == [0]


def test_a_reset_and_a_deletion_of_a_group_are_taken_back(console):
    api = console.api
    create(api, "wide", 210)
    append(api, "wide", 10)
    commit(api, "billing", "wide", 4)
    console.go("groups", "billing")
    console.open_dialog("Reset offsets")
    console.choose("Topic", "wide")
    console.choose("Move to", "The end")
    expect(console.dialog).to_contain_text("will skip 6 offsets")
    expect(console.card("Preview")).to_contain_text("200 of 210 rows")
    console.photograph("reset")
    console.click("Show all")
    expect(console.card("Preview").locator("tbody tr")).to_have_count(210)
    append(api, "wide", 5)
    console.confirm("Reset")
    assert committed(api, "billing") == [10] + [0] * 209

    take_back(console, "Resets and deletions")
    console.photograph("restore")
    console.confirm("Take back")
    assert committed(api, "billing") == [4]

    console.open_dialog("Delete")
    expect(console.card("Preview")).to_contain_text("1 committed offset")
    commit(api, "billing", "wide", 6)
    expect_refusal(console, "Delete", "offsets or their topics have changed")
    console.confirm("Cancel")
    console.open_dialog("Delete")
    console.confirm("Delete")
    expect(console.card("Deleted groups")).to_be_visible()
    console.photograph("deleted-groups")
    take_back(console, "Deleted groups")
    console.confirm("Take back")
    assert committed(api, "billing") == [6]


def test_a_setting_is_taken_back(console):
    api = console.api
    own = lambda: {row["key"]: row["value"] for row in api.items("/topics/kept/settings") if row["overridden"]}
    create(api, "kept", retention_ms=60_000)
    api.patch("/topics/kept/settings", {"settings": {"retention.ms": "90000", "retention.bytes": "10GB"}})
    console.go("topics", "kept", "settings", show="changed")
    expect(console.card("Settings")).to_contain_text("(10 GiB)")
    expect(console.card("Recent changes")).to_be_visible()
    console.photograph("settings")
    take_back(console, "Recent changes")
    expect(console.card("Preview").locator("tbody tr")).to_have_text([re.compile("10737418240.*not set"), re.compile("90000.*60000")])
    expect(console.dialog).to_contain_text("will delete the records that are older than")
    console.photograph("undo-setting")
    console.confirm("Take back")
    assert own() == {"retention.ms": "60000"}


def test_a_lost_response_and_a_late_refusal_are_reported(console):
    api = console.api
    create(api, "grown")
    console.go("topics", "grown")
    is_change = lambda route: route.request.method == "POST" and not route.request.post_data_json.get("dry_run")

    def lose_response(route):
        if not is_change(route):
            return route.continue_()
        api.post("/topics/grown/partitions", route.request.post_data_json)
        route.fulfill(status=504, body="Gateway Timeout")

    with console.page.route("**/grown/partitions", lose_response):
        console.open_dialog("Add partitions")
        expect_refusal(console, "Add", "The outcome is unknown")
        console.confirm("Cancel")
    expect(console.figure("Partitions")).to_have_text("2")

    held = []
    with console.page.route("**/grown/partitions", lambda route: held.append(route) if is_change(route) else route.continue_()):
        for _ in range(2):
            console.open_dialog("Add partitions")
            console.click("Add")
            console.confirm("Do not wait")
        assert eventually(lambda: console.page.title() and len(held) == 2, 60)  # Playwright runs its handlers only during a call
        api.post("/topics/grown/partitions", {"partitions": 9})
        held[0].continue_()
        expect(console.page.locator(".outcome")).to_contain_text("INVALID_PARTITIONS")
        held[1].fulfill(status=502, body="Bad Gateway")
    expect(console.page.locator(".outcome").last).to_contain_text(re.compile("Add partitions to grown.*The outcome is unknown", re.S))
    console.photograph("outcomes")
    console.page.get_by_role("button", name="Dismiss").first.click()
    expect(console.page.locator(".outcome")).to_have_count(1)


def test_a_subscription_is_not_overwritten_and_a_silence_needs_a_real_cause(console):
    console.api.put("/telemetry/subscriptions/shops", {"settings": {"metrics": "a."}})
    console.go("clients")
    console.open_dialog("Subscribe")
    console.fill({"Name": "shops"})
    expect_refusal(console, "Save", "exists")
    assert console.api.items("/telemetry/subscriptions")[0]["settings"]["metrics"] == "a."
    console.go("silences")
    console.open_dialog("Add silence")
    console.fill({"Cause": "consumer-absnet", "Name or id": "g"})
    expect_refusal(console, "Silence", "is not the id of a cause")


def test_abort_ends_only_the_transaction_that_it_shows(console, node):
    create(node.api, "paid")
    producer = Producer(node, "payer").init()
    begin = lambda: (producer.add("paid", [0]), producer.write("paid", 0, [b"x"]))
    assert begin() == (0, 0)
    console.go("transactions")
    console.open_dialog("Abort")
    assert producer.end(True) == 0 and begin() == (0, 0)
    expect_refusal(console, "Abort", "another one has begun")
    console.photograph("abort")
    assert node.api.get("/transactions/payer")["state"] == "Ongoing"

    console.page.goto("about:blank")
    forget_transactions(node)
    assert eventually(lambda: node.api.request("GET", "/hanging-transactions").json.get("items"), 60)
    # The screen lists a transaction only a minute after its last write.
    console.page.route("**/hanging-transactions?*", lambda route: route.continue_(url=route.request.url.split("?")[0]))
    console.page.set_viewport_size({"width": 390, "height": 800})
    console.go("transactions")
    expect(console.card("Hanging transactions").get_by_role("button", name="Abort")).to_be_in_viewport(ratio=1)
    console.open_dialog("Abort")
    console.confirm("Abort")
    assert settled(node, [("paid", 0)])


def start_slow_moves(console, target):
    console.open_dialog("Reassign")
    console.fill({"Topics": "slow", "Only to brokers": str(target), "Throttle": "2K"})
    console.confirm("Start")
    expect(console.figure("Partitions left")).to_have_text("2")


def test_reassignments_warn_show_their_progress_and_are_cancelled(browser):
    with api_cluster() as cluster, open_console(browser, cluster[1], viewport={"width": 1280, "height": 800}) as console:
        api = console.api
        create(api, "safe", replication_factor=3)
        create(api, "slow", 2, replication_factor=1, settings={"compression.type": "uncompressed"})
        cluster.mq("reassign", "move", "slow", "--to", "1", "--wait", "60")
        for partition in (0, 1) * 4:
            append(api, "slow", 1, partition, "x" * 800_000)
        console.go("brokers", "reassignments")
        console.open_dialog("Reassign")
        console.fill({"Replication factor": "1"})
        expect(console.card("Preview")).to_contain_text("the loss of one disk then loses records")
        expect(console.dialog.get_by_role("button", name="Start")).to_be_disabled()
        console.photograph("fewer-replicas")
        console.fill({"Type “remove replicas” to confirm": "remove replicas"})
        console.confirm("Start")
        assert eventually(lambda: api.get("/topics/safe")["replication_factor"] == 1, 60)

        start_slow_moves(console, 2)
        expect(console.figure("Throttle")).to_have_text("2 KiB/s")
        expect(console.figure("Left to copy")).to_contain_text("MB")
        console.photograph("progress")
        console.open_dialog("Cancel all")
        expect(console.card("Preview")).to_contain_text("2 reassignments would be cancelled")
        console.photograph("cancel-all")
        console.confirm("Cancel the reassignments")
        expect(console.card("History").locator("tbody tr").first).to_contain_text("the reassignment of topic slow was cancelled")
        assert [row["replicas"] for row in api.items("/topics/slow/partitions")] == [[1], [1]]

        console.open_dialog("Reassign")
        expect(console.dialog.get_by_label("Throttle")).to_have_value("2048")
        console.confirm("Cancel")
        start_slow_moves(console, 3)
        cancel_first = console.card("In progress").get_by_role("button", name="Cancel the reassignment").first
        cancel_first.click()
        api.post("/reassignments", {"partitions": [{"topic": "slow", "partition": 0, "replicas": [2]}]})
        console.confirm("Cancel the reassignment")
        expect_toast(console, "had already ended")
        assert api.get("/reassignments")["total"] == 2

        console.open_dialog("Change the throttle")
        console.fill({"Throttle": ""})
        console.confirm("Change")
        expect(console.figure("Throttle")).to_have_text("None")
        expect(console.card("In progress")).to_contain_text("No replica is moving")
