"""The end of a login ends everything of it in the console, whichever way it ends."""
import re
import tempfile
import time

from support.api import with_api
from support.api_users import cluster_with_users, password_of
from support.browser import Console, chromium, expect, open_console
from support.certificates import Authority, replace
from support.logins import Issuer, SaslNode, flags
from support.node import Node
from support.wire import eventually


def log_in(console, user):
    console.log_in(user, password_of(user))
    expect(console.page.locator(".who")).to_contain_text(f"User:{user}")


def expect_login_form(console, reason=None):
    expect(console.main.locator("h1")).to_have_text("Log in")
    expect(console.page.locator("dialog, .toast")).to_have_count(0)
    expect(console.page).to_have_title("mq")
    expect(console.main.locator(".notice")).to_have_text([re.compile(reason)] if reason else [])
    assert not re.search("Basic|Bearer", console.page.evaluate("JSON.stringify([sessionStorage, localStorage])"))


def check_the_back_button(console):
    """Playwright's locators do not follow a page that returns from the cache, so this asks the page itself."""
    def shown():
        found = tools.send("Runtime.evaluate", {"expression": "`${window.mark} ${document.title} ${document.querySelector('h1')?.innerText}`"})
        return found["result"].get("value")

    console.go("users")
    log_in(console, "admin")
    console.page.evaluate("window.mark = 'cached'")
    console.page.goto(f"{console.origin}/console/licenses.txt")
    console.page.goto(f"{console.origin}/console/#/")
    console.click("Log out")
    expect_login_form(console)
    tools = console.page.context.new_cdp_session(console.page)
    first = next(entry for entry in tools.send("Page.getNavigationHistory")["entries"] if "#/users" in entry["url"])
    tools.send("Page.navigateToHistoryEntry", {"entryId": first["id"]})
    assert eventually(lambda: shown() == "cached mq Log in", 60), shown()


def check_other_tabs(console, node):
    console.go("users")
    log_in(console, "admin")
    with console.page.expect_popup() as opened:  # it copies the session storage, as the duplicate of a tab does
        console.page.evaluate("void window.open(location.href)")
    twin, other = Console(opened.value, node), Console(console.page.context.new_page(), node)
    twin.open_dialog("Add user")
    other.go()
    log_in(other, "team:app")
    console.click("Log out")
    expect_login_form(console)
    assert "users" not in console.page.url
    expect_login_form(twin, "ended in another tab")
    twin.page.reload()
    expect_login_form(twin)
    other.page.reload()
    expect(other.page.locator(".who")).to_contain_text("User:team:app")
    assert not twin.faults + other.faults


def check_a_user_that_is_deleted_at_another_broker(console, api):
    api.post("/topics", {"name": "salaries", "partitions": 1})
    api.post("/acls", {"principal": "clerk", "topics": ["salaries"], "operations": ["All"]})
    assert eventually(lambda: api.request("POST", "/topics/salaries/records", {"value": "top secret"}).status < 300, 60)
    console.go("topics", "salaries", "messages")
    log_in(console, "clerk")
    console.open_dialog("Open offset 0 of partition 0")
    console.click("Send again")
    expect(console.dialog.get_by_label("Topic")).to_have_value("salaries")
    api.delete("/users/clerk")
    expect_login_form(console, "Your login has ended.*login failed")
    console.photograph_all("login-ended")
    log_in(console, "team:app")
    expect(console.main.get_by_role("alert").first).to_contain_text("Not allowed")
    expect(console.page.locator("dialog, .toast")).to_have_count(0)
    assert "top secret" not in console.page.content()
    console.click("Log out")


def check_the_last_administrator(console):
    console.go("users")
    log_in(console, "admin")
    console.open_dialog("Delete team:app")
    expect(console.dialog).to_contain_text("Clients that are connected go on")
    console.confirm("Delete")
    expect(console.page.locator(".toast")).to_contain_text("team:app")
    console.open_dialog("Delete admin")
    expect(console.dialog.locator(".notice")).to_contain_text("locks everybody out")
    expect(console.dialog.get_by_role("button", name="Delete")).to_be_disabled()
    console.photograph_all("last-admin")
    console.fill({"Type its name to confirm": "admin"})
    console.click("Delete")
    expect_login_form(console, "Your login has ended")


def test_passwords():
    with cluster_with_users(2, "clerk", "team:app") as cluster:
        with chromium(caches_pages=True) as browser, open_console(browser, cluster[2]) as console:
            check_the_back_button(console)
        with chromium() as browser, open_console(browser, cluster[2]) as console:
            check_other_tabs(console, cluster[2])
            check_a_user_that_is_deleted_at_another_broker(console, cluster[1].api)
            check_the_last_administrator(console)


def test_a_token_that_expires():
    exact = {"clock.skew.seconds": 0}
    with Issuer() as issuer, with_api(1, SaslNode(issuer.settings(**exact), start=False)).start() as node, chromium() as browser:
        with open_console(browser, node) as console:
            for seconds in 3, 10, 60:  # on a slow machine, the first token expires before the login
                console.go("topics")
                console.click("Token")
                console.fill({"Token": issuer.token(exp=time.time() + seconds)})
                console.click("Log in")
                console.page.locator(".who, .notice").wait_for()
                if console.page.locator(".who").count():
                    break
            expect_login_form(console, "Your login has ended.*expired")
            console.click("Token")
            console.fill({"Token": issuer.token()})
            console.click("Log in")
            expect(console.main.locator("h1")).to_have_text("Topics")
            assert "sasl.mechanism=OAUTHBEARER" in console.command()


def test_a_certificate_that_is_no_longer_trusted():
    with tempfile.TemporaryDirectory() as directory, chromium() as browser:
        authority, other = Authority(directory), Authority(directory, "other")
        trusted, bob = replace(authority.path.with_name("trusted.pem"), authority.path, other.path), other.issue("/CN=bob")
        settings = {"ssl.keystore.location": authority.issue(), "ssl.truststore.location": trusted, "ssl.client.auth": "required",
                    "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/", "listener.security.protocol.map": "PLAINTEXT:SSL",
                    "http.tls": "true", "http.ssl.client.auth": "requested"}
        with with_api(1, Node(*flags(settings), start=False)).start() as node:
            with open_console(browser, node, "https", ignore_https_errors=True) as console:
                console.go()
                expect(console.main).to_contain_text("takes only client certificates")
            certificate = {"origin": f"https://{node.http}", "certPath": bob, "keyPath": bob}
            with open_console(browser, node, "https", ignore_https_errors=True, client_certificates=[certificate]) as console:
                console.go("topics")
                expect(console.page.locator(".who")).to_contain_text("User:bob")
                expect(console.page.get_by_role("button", name="Log out")).to_have_count(0)
                console.open_dialog("Create topic")
                replace(trusted, authority.path)
                expect(console.page.get_by_role("alert")).to_contain_text("The login failed")
                expect(console.page.locator("dialog, .who")).to_have_count(0)
                expect(console.page).to_have_title("mq")
