"""The web console, as a person uses it in a browser."""
import base64
import gzip
import json
import re
import shlex

from support.api import api_node
from support.api_users import cluster_with_users, connect, password_of
from support.browser import MARKUP, answering, chromium, expect, expect_to_fit, open_console
from support.logins import password_flags
from support.reporter import Reporter, metric
from support.schemas import ID, Serializers, decoder_settings, framed, registry, store as store_records
from support.share_groups import ACCEPT, Worker
from support.shell import Shell
from support.tier_topics import Store, create, fill, wait_local_base
from support.transactional import Producer
from support.wire import eventually

LONG_TOPIC = "web.clickstream.page-views.enriched.by-session.v2"


def produce(api, topic, values, **fields):
    """It tries again while a new partition has no leader."""
    body = {"records": [{"value": value, **fields} for value in values]}
    assert eventually(lambda: api.request("POST", f"/topics/{topic}/records/batch", body).status == 200, 60), api.node.log()


def commit(api, group, topic, offset):
    """It tries again while the first coordinator loads."""
    body = {"offsets": [{"topic": topic, "partition": 0, "offset": offset}]}
    assert eventually(lambda: api.request("PATCH", "/groups/-/offsets", body, group=group).status == 200, 60), api.node.log()


def paste(console, *options):
    """Runs the command that the console shows, as the admin."""
    with Shell() as sh:
        sh(f"export MQ_PASSWORD={shlex.quote(password_of('admin'))}; {console.command()} {shlex.join(options)}")


def create_a_topic_and_produce(console):
    console.follow("#/topics")
    expect(console.main).to_contain_text("No topics")
    console.open_dialog("Create topic")
    console.fill({"Name": "orders", "Partitions": "2", "Replication factor": "3", "Retention": "3"})
    expect(console.dialog).to_contain_text("retention.ms needs a unit")
    expect(console.dialog.get_by_role("button", name="Create")).to_be_disabled()
    console.fill({"Retention": "3d"})
    assert console.command().startswith("mq topic create orders -p 2 -r 3 -c retention.ms=3d -b 127.0.0.1:"), console.command()
    console.confirm("Create")
    expect(console.figure("Retention")).to_have_text("3 d")
    expect(console.card("Partitions").locator("tbody tr")).to_have_count(2)

    console.follow("#/topics/orders/messages")
    console.click("Live tail")
    expect(console.main).to_contain_text("Waiting for records")
    console.open_dialog("Produce")
    console.fill({"Key": "ann", "Partition": "0", "Value": '{"item": "needle"}', "Headers": "source=console"})
    console.confirm("Produce")
    expect(console.records()).to_have_text([re.compile("ann.*needle", re.S)])


def search(console, api):
    produce(api, "orders", [f"hay {number}" for number in range(299)], partition=0, key="bob")
    expect(console.records().first).to_contain_text("hay 298")
    console.click("Stop the tail")
    console.choose("From", "Oldest")
    console.fill({"Value contains": "re:ne+dle", "Header": "source=con*"})
    console.click("Search")
    expect(console.main).to_contain_text("Searched to the end")
    expect(console.main).to_contain_text("Scanned 300 records")
    expect(console.records()).to_have_text([re.compile("needle")])

    console.fill({"Value contains": "hay", "Header": ""})
    console.click("Search")
    expect(console.main).to_contain_text("Paused at the limit of hits")
    console.click("Search on")
    expect(console.records().first).to_contain_text("hay 100")
    console.fill({"Value contains": "h.y ("})
    console.click("Search")
    expect(console.main).to_contain_text("Searched to the end")
    expect(console.records()).to_have_count(0)
    console.fill({"Value contains": "re:("})
    console.click("Search")
    expect(console.main.get_by_role("alert")).to_contain_text("INVALID_")

    with console.page.route("**/search?*", lambda route: None):  # a search that never answers
        console.fill({"Value contains": "slow"})
        console.click("Search")
        console.click("Stop")
        expect(console.main).to_contain_text("Stopped")


def watch_lag_grow(console, api):
    commit(api, "billing", "orders", 290)
    console.follow("#/groups")
    console.page.get_by_role("link", name="billing").click()
    expect(console.figure("Lag")).to_have_text("10")
    produce(api, "orders", ["more"] * 90, partition=0, key="bob")
    expect(console.figure("Lag")).to_have_text("100")
    expect(console.card("Lag in records").locator(".legend b")).to_have_text("100")


def reset_the_group(console, api):
    console.open_dialog("Reset offsets")
    expect(console.dialog).to_contain_text("will read 290 offsets again")
    assert api.items("/groups/billing/offsets")[0]["offset"] == 290
    console.confirm("Reset")
    expect(console.figure("Lag")).to_have_text("390")

    console.open_dialog("Reset offsets")
    console.choose("Topic", "orders")
    console.choose("Move to", "Skip or go back")
    console.fill({"Partition": "0"})
    expect(console.dialog).to_contain_text("will skip 1 offset.")
    assert "--topic orders:0 --to stored+1 " in console.command()
    console.choose("Topic", "All")
    console.choose("Move to", "The end")
    expect(console.dialog).to_contain_text("will skip 390 offsets")
    paste(console)
    console.confirm("Cancel")
    expect(console.figure("Lag")).to_have_text("0")


def find_the_hot_key(console):
    console.follow("#/heat")
    console.main.get_by_role("button", name="orders:0").click()
    console.card("Top keys of orders:0").get_by_role("link").filter(has_text="bob").click()
    expect(console.records().first).to_contain_text("hay 0")


def kill_a_broker_and_read_why(console, cluster):
    cluster[3].kill()
    console.follow("#/overview")
    expect(console.figure("Brokers online")).to_have_text("2 of 3")
    finding = console.card("Findings").locator("details").filter(has_text="See broker 3").first
    expect(finding.locator(".command")).to_contain_text(f"mq explain broker 3 -b 127.0.0.1:{cluster[1].sasl_port}")
    console.photograph("sweep")
    finding.get_by_role("link", name="broker 3").click()
    expect(console.main.locator("h1")).to_have_text("Broker 3")
    expect(console.card("Findings")).to_contain_text(re.compile("broker-(dead|unresponsive)"))
    console.follow("#/topics/orders")
    expect(console.card("Leaders and ISRs").locator(".track .bad").first).to_be_visible()
    expect(console.card("Leaders and ISRs").locator("tbody")).to_contain_text(re.compile("broker 3", re.I))


def lose_the_quorum(console, cluster):
    """Broker 2 stays online in the metadata, because no controller can fence it."""
    cluster[2].kill()
    console.click("Close")
    console.click("Log out")
    console.go()
    console.log_in("admin", password_of("admin"))
    expect(console.figure("Brokers online")).to_have_text("Unknown")
    expect(console.card("Findings")).to_contain_text("quorum")
    console.photograph("no-quorum")
    console.go("brokers")
    expect(console.main.locator("tbody .status")).to_have_text(["unknown"] * 3)
    console.photograph("no-quorum-brokers")
    console.go("topics", "orders")
    expect(console.main.locator(".titles .status")).to_have_text("Unknown")
    expect(console.card("Partitions").locator(".chip.unknown")).to_have_count(6)
    console.photograph("no-quorum-topic")
    console.go("groups", filter="elsewhere")
    expect(console.main.locator(".empty strong")).to_have_text("Unknown")


def sort_by_lag(console, api):
    commit(api, "audit", "orders", 385)
    commit(api, "reports", "orders", 370)
    console.follow("#/groups")
    console.click("Lag")
    expect(console.main.locator("tbody .name")).to_have_text(["billing", "reports", "audit"])
    console.page.set_viewport_size({"width": 390, "height": 800})
    expect(console.main.get_by_role("button", name="Behind by")).to_be_in_viewport(ratio=1)
    console.photograph("narrow")
    console.follow("#/topics")
    lag = console.main.get_by_title("The group billing is furthest behind")
    expect(lag).to_have_text("100")
    expect(lag).to_be_in_viewport(ratio=1)
    console.page.set_viewport_size({"width": 1440, "height": 900})
    lag.click()


def reassign_and_watch(console, cluster):
    api = cluster[1].api
    api.post("/topics", {"name": "moving", "partitions": 1, "replication_factor": 1, "settings": {"compression.type": "uncompressed"}})
    for _ in range(8):
        produce(api, "moving", ["x" * 800_000])
    target = cluster.leader_id("moving") % 2 + 1
    console.follow("#/topics/moving")
    console.open_dialog("Reassign")
    console.fill({"Only to brokers": "9"})
    expect(console.dialog.get_by_role("alert")).to_contain_text("9")
    console.fill({"Only to brokers": str(target), "Throttle": "10000"})
    expect(console.card("Preview")).to_contain_text("1 partition would change: 1 replica to copy and 1 to remove")
    console.photograph("reassign")
    paste(console, "--dry-run")
    console.confirm("Start")
    expect(console.card("In progress").locator("tbody")).to_contain_text(re.compile("moving:0.* of 6.4 MB", re.S))
    console.photograph("reassigning")
    api.post("/reassignments", {"partitions": [{"topic": "moving", "partition": 0, "replicas": [target]}], "throttle": None})
    expect(console.card("In progress")).to_contain_text("No replica is moving")
    console.follow("#/topics/moving")
    expect(console.card("Leaders and ISRs")).to_contain_text(f"Broker {target} joined the ISR with a new replica")
    expect(console.card("Leaders and ISRs").locator(".track .bad")).to_have_count(0)
    console.photograph("reassigned")


def read_a_clients_metrics(console, node):
    console.follow("#/clients")
    console.open_dialog("Subscribe")
    console.fill({"Name": "shops", "Clients": "client_id=shop-.*"})
    paste(console, "--dry-run")
    console.confirm("Save")
    with connect(node, "admin", "shop-1") as client:
        reporter = Reporter(client)
        assert eventually(lambda: reporter.subscribe() == (30_000, ["*"]), 60)
        assert reporter.push(metric("request.latency.max", 1250) + metric("<b>sent</b>", 7, is_counter=True)) == 0
        console.photograph("subscriptions")
        console.follow("#/clients/shop-1")
        expect(console.card("Metrics").locator("tbody tr")).to_have_text([re.compile("<b>sent</b>.*7"), re.compile("latency.*1,250")])
        console.photograph("client")
    console.follow("#/clients")
    console.open_dialog("Delete the subscription")
    paste(console, "--dry-run")
    console.confirm("Delete")
    expect(console.card("Subscriptions")).to_contain_text("No subscriptions")


def open_every_screen(console):
    """It follows the side bar and each screen's tabs, so a new screen is covered too."""
    def links(selector):
        return console.page.locator(selector).evaluate_all("(links) => links.map((link) => link.hash)")

    seen = set()
    items = ["#/topics/orders", "#/topics/orders/partitions/0", "#/groups/billing", "#/brokers/1", "#/clients/User%3Aadmin"]
    for screen in links(".side nav a") + items:
        console.follow(screen)
        for href in links(".tabs a") or [screen]:
            console.follow(href)
            expect(console.main.locator(".empty").filter(has_text="Try again")).to_have_count(0)
            seen.add(href)
    assert len(seen) >= 25, seen


def add_a_user_with_one_right(console):
    console.follow("#/users")
    console.open_dialog("Add user")
    console.fill({"Name": "guest", "Password": "guest-secret"})
    assert "guest-secret" not in console.command()
    console.confirm("Add")
    console.follow("#/acls")
    console.open_dialog("Add ACL")
    console.fill({"Principal": "guest", "Name": "orders"})
    console.choose("Operation", "Describe")
    console.confirm("Add")
    expect(console.card("Rules")).to_contain_text("User:guest")
    console.fill({"Principal": "guest", "Name": "orders"})
    console.click("Check")
    expect(console.card("Check a permission")).to_contain_text("User:guest may not Read Topic:orders")


def make_the_other_changes(console, api):
    """The command of each dialog passes a dry run, and its button does the change."""
    def change(button, verb, values=None):
        console.open_dialog(button)
        console.fill(values or {})
        paste(console, "--dry-run")
        console.confirm(verb)

    console.follow("#/quotas")
    change("Set quota", "Set", {"User": "<default>", "Limit on each broker": "5000000000"})
    expect(console.main.locator("tbody").first).to_contain_text("5 GB/s")
    change("Delete the quota", "Delete")
    expect(console.main).to_contain_text("No quotas")

    console.follow("#/acls?filter=nobody")
    change("Add ACL", "Add", {"Principal": "nobody", "Name": "scratch"})
    expect(console.card("Rules")).to_contain_text("User:nobody")
    change("Remove the ACL", "Remove")
    expect(console.card("Rules")).to_contain_text("No ACL names this principal")

    api.post("/topics", {"name": "scratch", "partitions": 1})
    produce(api, "scratch", ["a", "b", "c"])
    console.follow("#/topics/scratch")
    change("Trim", "Delete records", {"Time (UTC)": "2200-01-01T00:00", "Type its name to confirm": "scratch"})
    expect(console.figure("Offsets")).to_have_text("0")
    change("Add partitions", "Add", {"New total": "3"})
    expect(console.figure("Partitions")).to_have_text("3")
    change("Delete", "Delete", {"Type its name to confirm": "scratch"})
    expect(console.main.locator("tbody .name")).to_have_text(["orders"])

    console.follow("#/brokers/2")
    change("Drain", "Drain")
    change("Resume", "Resume")
    expect(console.main.get_by_role("button", name="Drain")).to_be_visible()


def be_refused(console, api):
    console.click("Log out")
    console.go("topics", "orders", "messages")
    console.log_in("guest", "wrong")
    expect(console.page.get_by_role("alert")).to_contain_text("SASL_AUTHENTICATION_FAILED")
    console.log_in("guest", "guest-secret")
    expect(console.main.get_by_role("alert")).to_contain_text("Not allowed")
    expect(console.records()).to_have_count(0)
    console.open_dialog("Delete")
    console.fill({"Type its name to confirm": "orders"})
    expect(console.dialog.get_by_role("alert")).to_contain_text("TOPIC_AUTHORIZATION_FAILED")
    expect(console.dialog.get_by_role("button", name="Delete")).to_be_disabled()
    assert api.get("/topics/orders")["partitions"] == 2


def test_a_day_on_three_nodes():
    with cluster_with_users(3) as cluster, chromium() as browser, open_console(browser, cluster[1]) as console:
        api = cluster[1].api
        console.go()
        console.log_in("admin", password_of("admin"))
        console.click("UTC")
        expect(console.figure("Brokers online")).to_have_text("3 of 3")
        create_a_topic_and_produce(console)
        search(console, api)
        watch_lag_grow(console, api)
        sort_by_lag(console, api)
        reset_the_group(console, api)
        find_the_hot_key(console)
        make_the_other_changes(console, api)
        reassign_and_watch(console, cluster)
        read_a_clients_metrics(console, cluster[1])
        add_a_user_with_one_right(console)
        open_every_screen(console)
        kill_a_broker_and_read_why(console, cluster)
        be_refused(console, api)
        lose_the_quorum(console, cluster)


def check_size(api):
    def fetch(name):
        response = api.request("GET", f"/console/{name}", headers={"Accept-Encoding": "gzip"})
        assert response.status == 200 and response.headers["Content-Encoding"] == "gzip", (name, response.status)
        return response.body

    page = gzip.decompress(fetch("")).decode()
    fonts = re.findall(r"url\(\"?\./([\w.-]+)", gzip.decompress(fetch("console.css")).decode())
    names = ["", "licenses.txt", *re.findall(r'(?:href|src)="([^"]+)"', page), *fonts]
    assert fonts and "console.js" in names and sum(len(fetch(name)) for name in names) < 300_000, names
    assert b"preact" in gzip.decompress(fetch("licenses.txt"))


def check_odd_records(console, node):
    large = json.dumps({"numbers": list(range(2_500_000))}).encode()
    assert len(large) > 20 << 20
    values = [large, b"[" * 10_000 + b"]" * 10_000, b"\xff\xfe\x00bytes", b"a\x00b\x1b[31m", MARKUP.encode(),
              b'{"n":9007199254740993,"x":1.10}', None, b""]
    lines = [{"value": None if value is None else {"base64": base64.b64encode(value).decode()}} for value in values]
    lines.append({"key": MARKUP, "value": "many", "headers": [[MARKUP, MARKUP]] * 5000})
    node.api.post("/topics", {"name": "odd", "partitions": 1, "settings": {"max.message.bytes": "30000000"}})
    node.mq("produce", "odd", "-J", "-X", "message.max.bytes=30000000", input="".join(json.dumps(line) + "\n" for line in lines))
    producer = Producer(node, MARKUP).init()
    assert [producer.add("odd", [0]), producer.write("odd", 0, [b"aborted"]), producer.end(False)] == [0, 0, 0]

    console.go("topics", "odd", "messages", to="earliest")
    shown = [f"{len(large) / 1e6:.1f} MB", "[[[[", "ff fe 00 62", "a␀b␛[31m", MARKUP, "9007199254740993", "null", "empty", "5,000"]
    expect(console.records()).to_contain_text(shown)
    expect(console.records()).to_have_count(len(shown))

    def value_of(offset):
        console.records().nth(offset).get_by_role("button").click()
        return console.card("Value")

    for offset in (0, 2):
        assert console.download(value_of(offset).get_by_role("button", name="Download")) == values[offset]
        expect(console.dialog).to_contain_text("cut after" if offset == 0 else "not UTF-8")
        console.confirm("Close")
    for offset, text in {1: "[" * 10_000, 4: MARKUP, 5: '"n": 9007199254740993, "x": 1.10'}.items():
        expect(value_of(offset).locator("pre")).to_contain_text(text)
        console.confirm("Close")
    value_of(8)
    expect(console.card("Headers").locator("td").first).to_have_text(MARKUP)
    assert len(json.loads(console.download(console.dialog.get_by_role("button", name="Download as JSON")))["headers"]) == 5000
    console.confirm("Close")

    console.page.get_by_label("Include open and aborted transactions").check()
    console.click("Show")
    expect(console.records().last).to_contain_text("aborted")


def check_names_stay_text(console, node):
    """Each name also goes through a link, the API's paths, and a shell."""
    with Shell() as sh:
        for group in (f"{MARKUP} it's $(touch ran) 100%/?#", "-x", "..", "two\nlines\x1b[0m"):
            commit(node.api, group, "odd", 1)
            console.go("groups")
            console.main.locator("a.name").click()
            console.open_dialog("Delete")
            assert console.main.locator("h1").text_content() == group
            expect(console.card("Preview")).to_contain_text("1 committed offset")
            sh(console.command())
            assert eventually(lambda: node.api.items("/groups") == [])
        assert not (sh.home / "ran").exists()

        console.go("topics", "odd", "settings", filter="segment.ms")
        console.open_dialog("Change segment.ms")
        console.fill({"Value": MARKUP})
        expect(console.dialog.get_by_role("alert")).to_contain_text(MARKUP[:20])
        console.fill({"Value": "2h"})
        sh(console.command())
        console.confirm("Cancel")
        expect(console.card("Settings").locator("tbody")).to_contain_text(re.compile("7200000 .2 h.*dynamic topic", re.S))

        console.follow("#/topics/odd/messages")
        console.open_dialog("Produce")
        console.fill({"Key": "-k", "Value": "it's \\n \"$HOME\"\n\u202eé", "Headers": "a=b=c"})
        sh(console.command())
        console.confirm("Produce")
        pasted, clicked = ({field: record[field] for field in ("key", "value", "headers")}
                           for record in node.api.get("/topics/odd/records", last=2)["records"])
        assert pasted == clicked == {"key": "-k", "value": "it's \\n \"$HOME\"\n\u202eé", "headers": [["a", "b=c"]]}, (pasted, clicked)
        console.fill({"Key": "-k"})
        console.click("Search")
        expect(console.records()).to_have_count(2)
        assert len(sh(console.command()).splitlines()) == 2

    console.follow("#/transactions")
    expect(console.main.locator("tbody .name")).to_have_text(MARKUP)
    assert console.main.locator("img, script").count() == 0


def check_keyboard_and_theme(console):
    keyboard = console.page.keyboard
    console.go("topics")
    expect(console.main.locator("tbody")).to_contain_text("odd")
    keyboard.press("/")
    keyboard.type("no such")
    expect(console.main).to_contain_text("Nothing matches")
    keyboard.press("Control+k")
    expect(console.dialog.get_by_role("combobox")).to_be_focused()
    keyboard.type("odd")
    expect(console.dialog.get_by_role("option")).to_have_count(1)
    keyboard.press("Enter")
    expect(console.main.locator("h1")).to_have_text("odd")
    trim = console.page.get_by_role("button", name="Trim")
    trim.press("Enter")
    expect(console.dialog.get_by_label("Delete", exact=True)).to_be_focused()
    keyboard.press("Escape")
    expect(trim).to_be_focused()
    expect(console.dialog).to_have_count(0)

    console.click("Use the dark theme")
    console.page.reload()
    expect(console.page.locator("html")).to_have_css("color-scheme", "dark")


def check_paging(console, node):
    node.mq("topic", "create", *(f"many-{number:02}" for number in range(60)), "-p", "1")
    console.go("topics", filter="many")
    expect(console.main.locator("tbody tr")).to_have_count(50)
    console.click("Next page")
    expect(console.main).to_contain_text("51–60 of 60")
    expect(console.main.locator("tbody tr").first).to_contain_text("many-50")

    produce(node.api, "many-58", ["a"] * 10)
    produce(node.api, "many-55", ["a"] * 9)
    names = ["many-58", "many-55", *(f"many-{number:02}" for number in range(60) if number not in (55, 58))]
    console.click("Offsets")
    expect(console.main.locator("tbody .name")).to_have_text(names[:50])
    console.click("Next page")
    expect(console.main.locator("tbody .name")).to_have_text(names[50:])
    console.click("Offsets")
    console.page.reload()
    expect(console.main.locator("tbody .name")).to_have_text(names[2:52])
    node.api.get("/topics", sort="records", after="many-10", status=400)


def check_share_group(console, node):
    node.api.post("/topics", {"name": "jobs", "partitions": 1})
    produce(node.api, "jobs", ["job"] * 5)
    with Worker(node) as worker:
        assert worker.records() == [(0, 4, 1)] and worker.fetch((0, ACCEPT), (3, ACCEPT), records=0) == []
        console.go("groups", "workers")
        # The locks may expire meanwhile, but their records stay unfinished.
        expect(console.card("Locks").get_by_title("Show these records")).to_have_count(2)
        expect(console.card("Locks")).to_contain_text("1–2")
        console.card("Locks").scroll_into_view_if_needed()
        console.photograph("locks")
    expect(console.main.locator(".titles")).to_contain_text("share")
    expect(console.figure("Lag")).to_have_text("3")
    expect(console.card("Partitions")).to_contain_text("First unfinished")
    console.photograph("share-group")


def check_tiered_size_and_name(console, node):
    create(node)
    fill(node, 0, 100)
    wait_local_base(node, 50)
    console.go("topics")
    console.click("Tiered size")
    expect(console.main.locator("tbody .name").first).to_have_text("t")
    expect(console.main.locator("tbody td:nth-child(7)").first).to_contain_text("kB")
    expect(console.page.locator(".side .cluster")).to_have_text("staging")
    expect(console.page).to_have_title("Topics · staging")
    console.photograph("topics")


def test_several_filters_their_matches_and_the_command_with_a_profile():
    with cluster_with_users(1) as cluster, chromium() as browser, open_console(browser, cluster[1]) as console, Shell() as sh:
        orders = [{"note": "é" * 400 + "<b>needle</b>", "total": total, "state": state} for total in (5, 50) for state in ("open", "paid")]
        cluster[1].mq("produce", "shop", "--create", input="".join(json.dumps(order, ensure_ascii=False) + "\n" for order in orders))
        console.go("topics", "shop", "messages")
        console.log_in("admin", password_of("admin"))
        console.fill({"JSON field": ".total > 10", "Value contains": "<b>need"})
        console.click("Add a filter: JSON field")
        console.fill({"JSON field 2": ".state=paid"})
        console.click("Search")
        expect(console.records().locator("mark")).to_have_text(["<b>need", "50", '"paid"'])
        console.photograph("matches")
        console.page.reload()
        expect(console.main.get_by_label("JSON field 2")).to_have_value(".state=paid")
        login = shlex.join(password_flags("admin", password_of("admin")))
        sh(f"mq profile add other -b {cluster[1].address} {login} && mq profile use other")
        sh.refuses(console.command(), 2, "password is missing")  # a password goes only to the brokers of its profile
        sh(f"mq profile add same -b 127.0.0.1:{cluster[1].sasl_port} {login} && mq profile use same")
        assert json.loads(json.loads(sh(console.command()))["value"]) == orders[-1]
        with_both_mechanisms = console.command()
        assert "SCRAM-SHA-512" in with_both_mechanisms
        cluster[1].mq("user", "delete", "admin", "--mechanism", "SCRAM-SHA-512", "--yes")
        sh(with_both_mechanisms)  # the profile's mechanism counts
        console.page.reload()
        expect(console.main.locator(".command code").last).to_contain_text("SCRAM-SHA-256")
        paste(console)


def check_filter_export_and_resend(console, node):
    def order(user, note):
        return json.dumps({"user": {"id": user}, "note": note})

    wanted = 2**53 + 1  # a double cannot tell it from the number before it
    node.api.post("/topics", {"name": "shop", "partitions": 1})
    produce(node.api, "shop", [order(wanted, "long " * 20_000), order(wanted - 1, "other"), "no JSON", None],
            key={"base64": "/wA="}, headers=[["h", "1"], ["h", None]])
    console.go("topics", "shop", "messages")
    console.fill({"JSON field": ".user.id"})
    console.click("Search")
    expect(console.main).to_contain_text(f".user.id: {wanted}")
    assert "--jq-lite" not in console.command()
    console.fill({"JSON field": ".user.id | length"})
    console.click("Search")
    expect(console.main.get_by_role("alert")).to_contain_text("PATH=VALUE")
    console.fill({"JSON field": f".user.id={wanted}"})
    console.click("Live tail")
    expect(console.records()).to_have_count(1)
    produce(node.api, "shop", [order(1, "other"), order(wanted, "fresh")])
    expect(console.records()).to_have_text([re.compile("fresh"), re.compile("long")])
    console.photograph("tail")
    console.click("Stop the tail")
    expect(console.main).to_contain_text("2 records, the newest first")
    with Shell() as sh:
        assert console.download(console.main.get_by_role("button", name="Export")).decode().splitlines() == sh(console.command()).splitlines()
        console.open_dialog("Open offset 0 of partition 0")
        console.click("Send again")
        expect(console.dialog.get_by_label("Topic")).to_have_value("shop")
        console.photograph("send-again")
        sh(console.command())
    console.confirm("Produce")
    records = [(each["key"], each["value"], each.get("headers")) for each in node.api.get("/topics/shop/records")["records"]]
    assert records[6:] == [records[0]] * 2

    console.go("topics", "times", "messages")
    lines = console.download(console.main.get_by_role("button", name="Export")).splitlines()
    assert json.loads(lines[-1])["ts"] == 2**63 - 2


def check_hidden_tab(browser, node):
    """The page's clock is the test's, so a minute passes at once."""
    def set_hidden(is_hidden):
        console.page.evaluate("""(value) => {
            Object.defineProperty(document, "hidden", {value, configurable: true});
            document.dispatchEvent(new Event("visibilitychange"));
        }""", is_hidden)

    with open_console(browser, node) as console:
        console.page.clock.install()
        console.go("quotas")
        expect(console.main).to_contain_text("No quotas")
        set_hidden(True)
        console.page.evaluate("() => { window.calls = 0; const real = fetch; window.fetch = (...given) => (calls++, real(...given)); }")
        console.page.clock.run_for(60_000)
        assert console.page.evaluate("calls") == 0
        set_hidden(False)
        assert console.page.evaluate("calls") > 0


# In UTC: midnight, the end of that day, both sides of the change to summer time in Los Angeles, and the year 2262.
TIMES = [1767225600000, 1767311999999, 1772963999999, 1772964000000, 9223372036854]
SHOWN_TIMES = {
    ("America/Los_Angeles", "en-US"): ["2025-12-31 16:00:00.000-08:00", "2026-01-01 15:59:59.999-08:00", "2026-03-08 01:59:59.999-08:00",
                                       "2026-03-08 03:00:00.000-07:00", "2262-04-11 16:47:16.854-07:00"],
    ("Asia/Kolkata", "de"): ["2026-01-01 05:30:00.000+05:30", "2026-01-02 05:29:59.999+05:30", "2026-03-08 15:29:59.999+05:30",
                             "2026-03-08 15:30:00.000+05:30", "2262-04-12 05:17:16.854+05:30"],
}
UTC_TIMES = ["2026-01-01 00:00:00.000Z", "2026-01-01 23:59:59.999Z", "2026-03-08 09:59:59.999Z", "2026-03-08 10:00:00.000Z",
             "2262-04-11 23:47:16.854Z"]


def check_times(browser, node):
    settings = {"retention.ms": "-1", "message.timestamp.after.max.ms": str(2**63 - 1)}
    node.api.post("/topics", {"name": "times", "partitions": 1, "settings": settings})
    for time in [-1, *TIMES, 2**63 - 2]:
        produce(node.api, "times", [f"at {time}"], ts=time)
    for (zone, locale), local_times in SHOWN_TIMES.items():
        with open_console(browser, node, timezone_id=zone, locale=locale) as console:
            times, picker = console.records().locator("td:first-child"), console.page.locator("[type=datetime-local]")
            console.go("topics", "times", "messages", to="earliest")
            expect(times).to_have_text(["none", *local_times, str(2**63 - 2)])
            expect(times.nth(1).locator("time")).to_have_attribute("title", re.compile(f"{TIMES[0]}$"))
            console.choose("From", "Time")
            for index in (1, 2):
                picker.fill(local_times[index][:23].replace(" ", "T"))
                console.click("Show")
                expect(console.records().first).to_contain_text(f"at {TIMES[index]}")
                assert f"time={TIMES[index]}" in console.page.url and f"@{TIMES[index]}" in console.command()

            console.click("UTC")
            expect(times).to_have_text([*UTC_TIMES[2:], str(2**63 - 2)])
            expect(console.page.get_by_label("Time (UTC)")).to_have_value("2026-03-08T09:59:59.999")
            picker.fill("2026-01-01T00:00")
            console.click("Show")
            expect(times).to_have_text([*UTC_TIMES, str(2**63 - 2)])


def test_odd_data_on_one_node():
    with Store() as store, api_node(*store.arguments, "--set", "cluster.name=staging") as node, chromium() as browser:
        check_size(node.api)
        check_times(browser, node)
        check_hidden_tab(browser, node)
        with open_console(browser, node) as console:
            check_odd_records(console, node)
            check_names_stay_text(console, node)
            check_keyboard_and_theme(console)
            check_filter_export_and_resend(console, node)
            check_tiered_size_and_name(console, node)
            check_share_group(console, node)
            check_paging(console, node)
            node.stop()
            expect(console.main.get_by_role("alert")).to_contain_text("does not answer")
            console.faults = [fault for fault in console.faults if "net::ERR_" not in fault]


def finding(cause, severity, group, summary="It is behind.", evidence=()):
    return {"cause": cause, "severity": severity, "summary": summary, "evidence": list(evidence), "next": f"mq group lag {group}",
            "subject": {"kind": "group", "name": group}, "weight": 0}


def read_again(console):
    console.page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")


def check_overview(console):
    uuid = "244fe10b-62cd-4442-804d-de3a7e283c28"
    evidence = [f"Member 'app-{uuid}' left 1496 records at offset 1234567.", f"Broker 1001 has port 9092 and 'a 5000 records' {MARKUP}.",
                "It uses 900 of 2000."]
    sweep = {"findings": [finding("first", "problem", "audit"), finding("second", "warning", "billing", evidence=evidence)]}
    with answering(console, "/explain", sweep):
        console.go("overview")
        findings = console.card("Findings")
        expect(findings.locator(".badge")).to_have_text(["first", "second"])
        expect(findings.locator("details[open]")).to_have_count(0)
        assert console.main.locator(".stats").bounding_box()["y"] < findings.bounding_box()["y"]
        cluster = console.api.get("/cluster")
        notes = [f"and {cluster['internal_topics']} internal", f"{cluster['partitions']} partitions in all"]
        expect(console.main.locator(".stat .muted > div")).to_have_text(notes)

        findings.get_by_text("second").click()
        sweep["findings"].reverse()
        read_again(console)
        expect(findings.locator(".badge")).to_have_text(["second", "first"])
        opened = findings.locator("details[open]")
        expect(opened.locator(".evidence li")).to_have_text(evidence)
        expect(opened.locator(".digits > span")).to_have_text(["1", "496", "1", "234", "567", "2", "000"])
        assert opened.get_by_title(uuid).bounding_box()["width"] < 100
        console.photograph("evidence")
        assert console.main.locator("img, script").count() == 0


def check_findings_of_groups(console):
    findings = [finding("minor", "warning", "billing"), finding("major", "problem", "billing", MARKUP),
                finding("other", "problem", "audit") | {"subject": {"kind": "client", "name": "audit"}}]
    with answering(console, "/explain", {"findings": findings, "omitted": 3}):
        console.go("groups")
        audit, billing = (console.main.locator("tbody tr").filter(has_text=name) for name in ("audit", "billing"))
        expect(billing.locator(".remark")).to_have_text(f"{MARKUP} And 1 more finding.")
        expect(billing.locator(".badge")).to_have_text("problem")
        expect(billing.locator(".status.bad")).to_have_text("Empty")
        expect(audit.locator(".status.plain")).to_have_text("Empty")
        expect(console.main).to_contain_text("Without 3 findings")
    with console.page.route("**/explain", lambda route: route.fulfill(status=503)):
        read_again(console)
        expect(console.main).to_contain_text("The findings about these groups are unknown")
        expect(billing.locator(".status.plain")).to_have_text("Empty")
    with answering(console, "/explain/group/billing", {"findings": findings[:2]}):
        console.go("groups", "billing", "members")
        expect(console.main.locator(".titles .status.bad")).to_have_text("Empty")


def check_progress(console):
    names = ["lag", "lag_seconds", "produce_rate", "consume_rate", "catch_up_seconds"]
    cases = [((156, 2, 100, 101, 156), "Keeps up"), ((90_000, 900, 100, 200, 900), "15 min"), ((400, 4, 100, 85, None), "Keeps up"),
             ((400, 4, 100, 0, None), "Stays behind"), ((4000, 40, 100, 98, None), "Keeps up"), ((4000, 20, 200, 40, None), "Stays behind"),
             ((0, 0, 0, 0, 0), "Caught up"), ((156, 600, 100, 100, None), "Stays behind"), ((5, 1, None, None, None), "–")]
    group = {}
    with answering(console, "/groups/billing", group):
        console.go("groups", "billing")
        for values, text in cases:
            group.update(zip(names, values, strict=True))
            read_again(console)
            expect(console.figure("Progress")).to_have_text(text)


def check_heat(console):
    heat = {"times_ms": [1767225600000, 1767225610000], "step_ms": 10_000}
    with answering(console, "/cluster/heat-map", heat):
        for rates, levels in (([2000, 2100, 1900], [2, 2, 2]), ([50e6, 55e6, 45e6], [2, 2, 2]), ([2000, 20, 20], [2, 1, 1]),
                              ([5e6, 1e5, 1e5], [8, 2, 2])):
            fields = ["bytes_in_per_second", "bytes_out_per_second", "records_in_per_second"]
            heat["items"] = [{"topic": LONG_TOPIC, "partition": number, **dict.fromkeys(fields, [rate] * 2)}
                             for number, rate in enumerate(rates, 9)]
            console.go("heat")
            expect(console.main.locator(".cells rect:first-child")).to_have_class([f"level-{level}" for level in levels])
        expect(console.main.locator(".heat").get_by_text(":10", exact=True)).to_be_in_viewport(ratio=1)


def check_segments(console):
    path = f"/topics/{LONG_TOPIC}/partitions/0/segments"
    console.go("topics", LONG_TOPIC, "partitions", 0)
    blocks, legend = console.card("Segments").locator(".blocks i"), console.card("Segments").locator(".legend li")
    expect(blocks).to_have_class(["local"])
    expect(legend).to_have_text(["Local"])
    real = console.api.get(path)
    [active] = real["items"]
    assert active["deleted_next"] == "records", real
    for state, look, entry in (("scheduled", "local next", "Deleted next"), ("held", "records-due", "Due for deletion")):
        items = [active | {"active": False}, active | {"deleted_next": None}]
        with answering(console, path, {"items": items, "retention": real["retention"] | {"state": state}}):
            read_again(console)
            expect(blocks).to_have_class([look, "local"])
            expect(legend).to_have_text(["Local", entry])


def check_settings_and_delete(console):
    console.go("topics", LONG_TOPIC, "settings")
    for key, value in {"flush.ms": "9223372036854775807 (no limit)", "local.retention.ms": "-2 (the value of retention.ms)",
                       "retention.bytes": "-1 (no size limit)", "compression.gzip.level": "-1 (zlib's default)",
                       "retention.ms": "604800000 (7 d)", "min.compaction.lag.ms": "0"}.items():
        row = console.main.locator("tbody tr").filter(has=console.page.get_by_text(key, exact=True))
        expect(row.locator("td").nth(1)).to_have_text(value)
    console.open_dialog("Change retention.ms")
    expect(console.dialog.get_by_label("Value", exact=True)).to_have_value("7d")
    for value, notice in {"7": "needs a unit", "7h": "will delete the records that are older than 7 h"}.items():
        console.fill({"Value": value})
        expect(console.dialog.locator(".notice")).to_contain_text(notice)
    console.confirm("Cancel")
    expect(console.main.locator(".page-head .apart .risky")).to_have_text(["Trim", "Delete"])


def check_phone(console):
    console.page.set_viewport_size({"width": 390, "height": 800})
    console.go("topics", LONG_TOPIC, "messages")
    expect(console.records().first).to_be_visible()
    assert console.page.locator(".side").bounding_box()["height"] < 60 and console.records().first.bounding_box()["y"] < 450
    console.photograph("phone-messages")
    console.click("Filters")
    console.fill({"Value contains": "view 3"})
    console.click("Search")
    expect(console.records()).to_have_count(1)
    console.click("Filters (1)")
    expect(console.page.get_by_label("Value contains")).to_be_hidden()

    menu = console.page.get_by_role("navigation", name="Screens")
    console.click("Menu")
    console.photograph("phone-menu")
    producer = Producer(console.api.node, "checkout").init()
    menu.get_by_role("link", name="Clients").click()
    expect(menu).to_be_hidden()
    expect_to_fit(console.card("Connected"), "Connections")
    console.photograph("phone-clients")
    producer.lost()
    console.follow("#/overview")
    expect_to_fit(console.card("Disks"), "Full in")
    console.follow("#/brokers")
    expect_to_fit(console.card("Controller quorum"), "Last contact")
    console.photograph("phone-brokers")
    console.follow(f"#/topics/{LONG_TOPIC}/settings")
    expect_to_fit(console.card("Settings"), "Value")
    expect(console.main.locator(".tabs [aria-current]")).to_be_in_viewport(ratio=0.9)
    console.photograph("phone-settings")


def check_symptoms(console):
    symptoms = [finding("churn", "warning", group) | {"symptom_of": "crash"} for group in ("audit", "billing")]
    with answering(console, "/explain", {"findings": [finding("crash", "problem", "audit"), *symptoms]}):
        console.go("overview")
        expect(console.card("Findings").locator(".badge")).to_have_text(["crash", "churn"])
        expect(console.card("Findings").locator("details:not(.change)").first).to_contain_text("It explains churn")
        expect(console.main.locator(".page-head .badge")).to_have_text(["1 problem", "1 warning"])


def check_resources_of_several_brokers(console):
    def row(broker, resource, used, limit, **rest):
        return {"broker": broker, "resource": resource, "unit": "bytes", "used": used, "limit": limit, "growth_per_second": None,
                "left_ms": None, "severity": "info", "holders": [], **rest}
    items = [row(1, "disk", 500, 5000), row(1, "memory", 91, 100, severity="warning"), row(2, "disk", 400, 800),
             row(2, "memory", 7e6, 9e6, severity="problem", growth_per_second=5000, left_ms=360_000)]
    with answering(console, "/cluster/resources", {"items": items, "unavailable_brokers": [3]}):
        console.go("resources")
        uses = console.main.locator("td:nth-child(3)")
        expect(uses).to_have_text(["7 MB of 9 MB", "91 B of 100 B", "400 B of 800 B"], use_inner_text=True)
        expect(console.main.locator("td:nth-child(4)").first).to_have_text("+300 kB/min Full in 6 min", use_inner_text=True)
        expect(console.main).to_contain_text("broker 3, which did not answer")
        console.follow("#/brokers/1/resources")
        expect(uses).to_have_text(["91 B of 100 B", "500 B of 5 kB"], use_inner_text=True)


def test_screens_show_what_matters_first():
    with api_node() as node, chromium() as browser, open_console(browser, node) as console:
        node.api.post("/topics", {"name": LONG_TOPIC, "partitions": 12})
        produce(node.api, LONG_TOPIC, [f"view {number}" for number in range(5)], partition=0)
        for group in ("audit", "billing"):
            commit(node.api, group, LONG_TOPIC, 1)
        check_overview(console)
        check_findings_of_groups(console)
        check_progress(console)
        check_heat(console)
        check_segments(console)
        check_settings_and_delete(console)
        check_symptoms(console)
        check_resources_of_several_brokers(console)
        check_phone(console)


def test_an_avro_record_is_found_by_a_field():
    with registry() as server, api_node(*decoder_settings(f"registry.url={server.url}")) as node, chromium() as browser:
        writers = Serializers(server.url)
        store_records(node, "orders", [writers.avro("Ann"), writers.avro("Bob"), framed(99, b"\xff")])
        with open_console(browser, node) as console:
            console.go("topics", "orders", "messages")
            expect(console.records().first).to_contain_text("schema 99")
            expect(console.main).to_contain_text("the registry does not have /schemas/ids/99")
            console.fill({"JSON field": ".customer.name=Bob"})
            console.click("Search")
            expect(console.records()).to_have_text([re.compile('"name":"Bob"')])
            expect(console.main).to_contain_text("1 scanned record could not be decoded")
            expect(console.main).to_contain_text("--decode v=schema")
            console.open_dialog("Open offset 1 of partition 0")
            expect(console.card("Value")).to_contain_text(f'"id": {ID}')
            assert console.download(console.card("Value").get_by_label("Download the exact bytes")) == writers.avro("Bob")
            console.go("topics", "orders", "messages", stored="true")
            expect(console.records()).to_have_text([re.compile("binary")] * 3)


def test_a_change_shows_its_author_and_the_way_back():
    with api_node() as node, chromium() as browser, open_console(browser, node) as console, Shell() as sh:
        node.api.post("/topics", {"name": "orders", "retention_ms": 3_888_000_000})
        node.api.patch("/topics/orders/settings", {"settings": {"retention.ms": "5000000000"}})
        console.go("topics", "orders", "explain")
        console.main.get_by_text("2 recent changes").click()
        expect(console.main.locator(".change-line").filter(has_text="from 3888000000")).to_contain_text("by User:ANONYMOUS")
        expect(console.main.locator(".undo")).to_have_count(0)
        console.go("events")
        change = console.main.locator("details.change").filter(has_text="from 3888000000")
        expect(change).to_contain_text("by User:ANONYMOUS")
        change.locator("summary").click()
        expect(change.locator("code")).to_be_visible()
        sh(change.locator("code").inner_text())
        assert node.mq("config", "get", "-t", "orders", "retention.ms").stdout.strip() == "3888000000"
