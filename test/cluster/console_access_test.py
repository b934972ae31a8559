"""The console's screens of ACLs, users and quotas, what a user with few rights sees, and the first screen."""
import re
import signal

from support.api_users import api_of, cluster_with_users, password_of
from support.browser import chromium, expect, open_console
from support.group_members import ClassicMember
from support.shell import Shell
from support.transactional import Producer
from support.wire import eventually

LAPTOP, PHONE = {"width": 1280, "height": 800}, {"width": 390, "height": 800}


def log_in(console, user):
    console.go()
    console.log_in(user, password_of(user))
    expect(console.page.locator(".who")).to_contain_text(f"User:{user}")


def take_back(console, summary):
    change = console.card("Recent changes").locator("tr").filter(has_text=summary).first
    change.get_by_role("button", name="Take back").click()
    expect(console.dialog).to_be_visible()


def check_warnings(console):
    console.follow("#/acls")
    console.open_dialog("Add ACL")
    console.fill({"Principal": "reader ", "Name": "orders"})
    console.choose("Permission", "Deny")
    expect(console.dialog.locator(".notice")).to_contain_text("ends with a space")
    console.photograph_all("acl-warning")
    console.confirm("Add")
    expect(console.card("Rules")).to_contain_text("'User:reader '")
    take_back(console, "ACL added: Deny User:reader ")
    console.confirm("Take back")
    expect(console.card("Rules")).to_contain_text("No ACLs")
    console.follow("#/users")
    console.open_dialog("Add user")
    console.fill({"Name": "ann", "Password": "secret "})
    expect(console.dialog.locator(".notice")).to_contain_text("The password ends with a space")
    console.fill({"Password": "x" * 5000})
    expect(console.dialog.get_by_role("alert")).to_contain_text("“password” has 5000 bytes")
    expect(console.dialog.get_by_role("alert")).not_to_contain_text(re.compile("field|openapi|GET /"))
    console.confirm("Cancel")


def check_a_permission(console, api):
    console.follow("#/acls")
    console.fill({"Principal": "app", "Name": "orders"})
    console.click("Check")
    check = console.card("Check a permission")
    expect(check).to_contain_text("User:app may not Read")
    api.post("/acls", {"principal": "app", "topics": ["orders"], "consumer": True, "groups": ["billing"]})
    api.post("/acls", {"principal": "app", "permission": "Deny", "host": "10.0.0.7", "topics": ["orders"], "operations": ["Read"]})
    console.click("Check")
    expect(check).to_contain_text("User:app may Read")
    expect(check.locator(".notice")).to_contain_text("Deny User:app Read on Topic:orders from 10.0.0.7")
    console.photograph_all("acls")


def check_filters_and_the_way_back(console, api):
    api.post("/acls", {"principal": "*", "topics": ["ord"], "prefix": True, "operations": ["Describe"]})
    console.follow("#/users")
    console.main.locator("tr").filter(has_text="reader").get_by_role("link", name="Show ACLs").click()
    principals = console.card("Rules").locator("tbody .name")
    expect(principals).to_have_text(["User:*"])
    console.fill({"Rules for a principal": "app", "Rules for a topic or group": "orders"})
    expect(principals).to_have_text(["User:app"] * 3 + ["User:*"])
    with Shell() as sh:
        assert len(sh(f"MQ_PASSWORD={password_of('admin')} {console.command()} --json").splitlines()) == 4

    before = api.items("/acls")
    api.delete("/acls", principal="app")
    take_back(console, "ACL removed: Allow User:app")
    expect(console.card("Preview").locator("tbody tr")).to_have_count(4)
    console.photograph_all("acl-undo")
    console.confirm("Take back")
    assert api.items("/acls") == before
    take_back(console, "ACL removed: Allow User:app")
    expect(console.dialog).to_contain_text("taken back already")
    expect(console.dialog.get_by_role("button", name="Take back")).to_be_disabled()
    console.confirm("Cancel")


def check_quotas(console, api):
    def stored():
        return [(row["entity"], row["quota"], row["value"]) for row in api.items("/quotas")]

    entity = {"user": "a&b=c", "client_id": None}
    console.follow("#/quotas")
    console.open_dialog("Set quota")
    console.fill({"User": "a&b=c", "Client id": "<default>", "Limit on each broker": "10 lots"})
    expect(console.dialog.locator(".notice")).to_contain_text("takes a size")
    console.fill({"Limit on each broker": "10M"})
    expect(console.card("Preview")).to_contain_text("10 MiB/s")
    console.confirm("Set")
    assert stored() == [(entity, "producer_byte_rate", 10 << 20)]
    console.open_dialog("Change the quota")
    console.choose("Quota", "consumer_byte_rate")
    expect(console.card("Preview").locator("tbody tr")).to_have_text([re.compile("producer.*10 MiB/s.*no limit"), re.compile("consumer.*no limit.*10 MiB/s")])
    console.photograph_all("quota-change")
    console.confirm("Set")
    assert stored() == [(entity, "consumer_byte_rate", 10 << 20)]
    take_back(console, "consumer_byte_rate")
    console.confirm("Take back")
    assert stored() == [(entity, "producer_byte_rate", 10 << 20)]
    console.photograph_all("quotas")


def check_sizes_of_the_window(console):
    console.follow("#/acls")
    expect(console.page.locator(".side footer")).to_be_in_viewport(ratio=1)
    expect(console.page.locator(".side nav a").last).to_be_in_viewport(ratio=1)
    console.page.set_viewport_size(PHONE)
    for screen, name in {"acls": "Remove the ACL", "quotas": "Delete the quota", "users": "Delete admin", "transactions": "Abort"}.items():
        console.follow(f"#/{screen}")
        console.photograph(f"phone-{screen}")
        box = console.main.get_by_role("button", name=name).first.bounding_box()
        assert box["x"] + box["width"] <= PHONE["width"], (name, box)
    console.page.set_viewport_size(LAPTOP)


def check_the_last_row_of_a_page(console, api):
    api.post("/acls", {"principal": "many", "topics": [f"t{number:02}" for number in range(51)], "operations": ["Read"]})
    console.follow("#/acls?filter=many")
    api.delete("/acls", principal="*")
    expect(console.card("Rules")).to_contain_text("1–50 of 51")
    console.card("Rules").get_by_role("button", name="Next page").click()
    expect(console.card("Rules").locator("tbody tr")).to_have_count(1)
    console.open_dialog("Remove the ACL")
    console.confirm("Remove")
    expect(console.card("Rules").locator("tbody tr")).to_have_count(50)


def check_the_jump_box(console, node):
    node.mq("topic", "create", "orders", *(f"all-orders-{number}" for number in range(9)), "-p", "1")
    node.api.patch("/groups/ORDERS-audit/offsets", {"offsets": [{"topic": "orders", "partition": 0, "offset": 0}]})
    console.page.keyboard.press("Control+k")
    console.dialog.get_by_role("combobox").fill("Orders")
    choices = console.dialog.get_by_role("option")
    expect(choices.last).to_contain_text("ORDERS-audit")
    expect(choices.first).to_have_text("ordersTopics")
    console.photograph_all("jump")
    console.page.keyboard.press("Enter")
    expect(console.main.locator("h1")).to_have_text("orders")


def check_a_lock_out(console, api):
    api.post("/acls", {"principal": "keeper", "cluster": True, "operations": ["Alter"]})
    log_in(console, "keeper")
    console.follow("#/acls?filter=keeper")
    console.open_dialog("Remove the ACL")
    expect(console.dialog.locator(".notice")).to_contain_text("You lose your own right")
    expect(console.dialog.get_by_role("button", name="Remove")).to_be_disabled()
    console.fill({"Type “lock me out” to confirm": "lock me out"})
    console.confirm("Remove")
    assert api.items("/acls", principal="keeper") == []
    console.click("Log out")


def look_with_few_rights(console, cluster):
    """Broker 1 forwards the requests about broker 2."""
    api = cluster[1].api
    api.post("/acls", {"principal": "reader", "topics": ["orders"], "groups": ["ORDERS-audit"], "operations": ["Describe"]})
    assert eventually(lambda: api.request("PATCH", "/groups/hidden/offsets", {"offsets": [{"topic": "orders", "partition": 0, "offset": 0}]}).status == 200)
    log_in(console, "reader")
    console.follow("#/groups")
    expect(console.main.locator("tbody .name")).to_have_text(["ORDERS-audit"])
    assert api_of(cluster[1], "reader").get("/cluster/names", contains="D") | {"unavailable_brokers": None} == {
        "topics": ["orders"], "groups": ["ORDERS-audit"], "unavailable_brokers": None}
    console.follow("#/brokers")
    expect(console.main.locator("tbody .status")).to_have_text(["online"] * 2)
    console.photograph_all("few-rights-brokers")

    def links(selector):
        return console.page.locator(selector).evaluate_all("(links) => links.map((link) => link.hash)")

    items = ["#/topics/orders", "#/topics/orders/partitions/0", "#/groups/ORDERS-audit", "#/groups/hidden", "#/brokers/1", "#/brokers/2"]
    for screen in links(".side nav a") + items:
        console.follow(screen)
        for href in links(".tabs a"):
            console.follow(href)
            expect(console.main).not_to_contain_text(re.compile("The request failed|GET /"))
    console.follow("#/overview")
    expect(console.main.locator(".page-head .badge")).to_have_text(["Health partly unknown"])
    console.photograph_all("few-rights-overview")
    for node in cluster.nodes.values():
        assert re.search("audit-denied.*User:reader", node.log_path.read_text()), node.log()
    assert "access-denied" not in api.causes("client/reader")
    api_of(cluster[1], "reader").get("/topics/orders/records", status=403)  # a program is another matter
    assert eventually(lambda: "access-denied" in api.causes("client/reader"), 30)
    console.click("Log out")


def stage_a_stalled_transaction(node):
    """It becomes a concern ten seconds after its producer has left, so the other steps run meanwhile."""
    node.mq("topic", "create", "debits", "credits", "-p", "1")
    producer = Producer(node, "transfer", 600_000).init()
    for topic in "credits", "debits":
        assert producer.add(topic, [0]) == 0 and producer.write(topic, 0, [b"a"]) == 0
    producer.lost()


def check_a_blocked_group(console, node):
    with ClassicMember(node, "ledger", "debits") as member:
        member.join().commit({0: 0})
        console.follow("#/groups")
        expect(console.main.locator("tr").filter(has_text="ledger").locator(".remark")).to_contain_text("'transfer'")
        console.photograph_all("groups")
        assert "'transfer'" in " ".join(node.api.causes("group/ledger")["blocked-by-transaction"]["evidence"])


def check_a_frozen_broker(console, node):
    """The page's clock is the test's, so the wait passes at once."""
    console.page.clock.install()
    console.go("users")
    who = console.page.locator(".who")
    expect(who).to_contain_text("Connected")
    node.process.send_signal(signal.SIGSTOP)
    try:
        assert eventually(lambda: console.page.clock.run_for(10_000) or "does not answer" in who.inner_text(), 60)
        expect(console.main.get_by_role("alert").first).to_contain_text("What you see may be out of date")
        console.photograph_all("frozen")
    finally:
        node.process.send_signal(signal.SIGCONT)
    expect(who).to_contain_text("Connected")


def check_an_offline_partition(console, cluster):
    cluster[1].api.post("/topics", {"name": "lonely", "partitions": 2, "replication_factor": 1})
    cluster[2].kill()
    assert eventually(lambda: any(found["cause"] == "partitions-offline" for found in cluster[1].api.get("/explain")["findings"]), 60)
    console.go("overview")
    expect(console.card("Findings").locator("summary").get_by_text("no leader and cannot be read")).to_be_visible()
    console.photograph_all("offline")


def test_access_and_the_first_screen():
    with cluster_with_users(1, "reader", "keeper") as cluster, chromium() as browser, open_console(browser, cluster[1], viewport=LAPTOP) as console:
        node, api = cluster[1], cluster[1].api
        stage_a_stalled_transaction(node)
        cluster.add(2)
        check_a_lock_out(console, api)
        log_in(console, "admin")
        check_warnings(console)
        check_a_permission(console, api)
        check_filters_and_the_way_back(console, api)
        check_quotas(console, api)
        check_sizes_of_the_window(console)
        check_the_last_row_of_a_page(console, api)
        check_the_jump_box(console, node)
        check_a_blocked_group(console, node)
        console.click("Log out")
        look_with_few_rights(console, cluster)
        log_in(console, "admin")
        check_an_offline_partition(console, cluster)
        check_a_frozen_broker(console, node)
