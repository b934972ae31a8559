"""The console in Debian's headless Chromium, driven by Playwright.

    with chromium() as browser, open_console(browser, node) as console:
        console.go("topics")
        console.click("Create topic")

A test fails if the page throws, logs an error, violates its content security policy, or asks another host.
With MQ_SCREENSHOTS=DIRECTORY, it leaves pictures of its main steps there.
"""
import contextlib
import os
import re
import shutil
import urllib.parse

from support.pypi import environment_with, import_from

playwright = import_from(environment_with("playwright", ["playwright==1.66.1"]), "playwright.sync_api")
expect = playwright.expect

PATIENCE_MS = 120_000
expect.set_options(timeout=PATIENCE_MS)

MARKUP = "<img src=x onerror=alert(1)><script>alert(2)</script>"
# Chromium itself would look up its maker's hosts.
CHROMIUM_FLAGS = ["--disable-gpu", "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
# Chromium logs each 4xx and 5xx of the API. The page shows those, and the tests assert what it shows.
API_FAILURE = "Failed to load resource: the server responded with a status of"


class Console:
    def __init__(self, page, node, scheme="http"):
        self.page, self.api = page, node.api
        self.origin = f"{scheme}://{node.http}"
        self.main, self.dialog = page.locator("main"), page.locator("dialog")
        self.faults = []
        page.set_default_timeout(PATIENCE_MS)
        page.on("pageerror", lambda error: self.faults.append(f"exception: {error.stack}"))
        page.on("dialog", lambda dialog: (self.faults.append(f"a script ran: {dialog.message}"), dialog.dismiss()))
        page.on("console", self.check_message)
        page.on("request", self.check_request)

    def check_message(self, message):
        is_of_api = message.text.startswith(API_FAILURE) and "/console/" not in message.location["url"]
        if message.type == "error" and not is_of_api:
            self.faults.append(f"logged: {message.text} at {message.location['url']}")

    def check_request(self, request):
        if not request.url.removeprefix("blob:").startswith(f"{self.origin}/"):
            self.faults.append(f"foreign request: {request.url}")

    def go(self, *path, **query):
        """Loads a deep link in a fresh page."""
        fragment = "/".join(urllib.parse.quote(str(part), safe="") for part in path)
        self.page.goto("about:blank")
        self.page.goto(f"{self.origin}/console/#/{fragment}?{urllib.parse.urlencode(query)}")

    def follow(self, href):
        """Changes the screen as a link does, and waits until all of it has loaded."""
        self.page.evaluate("""(href) => location.hash === href || new Promise((resolve) => {
            addEventListener("hashchange", () => requestAnimationFrame(resolve), {once: true});
            location.hash = href;
        })""", href)
        expect(self.main.locator("h1")).to_be_visible()
        expect(self.page.locator(".loading")).to_have_count(0)

    def scope(self):
        return self.dialog if self.dialog.count() else self.page

    def click(self, name):
        self.scope().get_by_role("button", name=name, exact=True).click()

    def open_dialog(self, name):
        self.click(name)
        expect(self.dialog).to_be_visible()

    def confirm(self, name):
        self.click(name)
        expect(self.dialog).to_have_count(0)

    def fill(self, values):
        for label, value in values.items():
            self.scope().get_by_label(label, exact=True).fill(value)

    def choose(self, label, option):
        self.scope().get_by_label(label, exact=True).select_option(label=option)

    def log_in(self, user, password):
        self.fill({"User": user, "Password": password})
        self.click("Log in")

    def card(self, title):
        return self.page.get_by_role("region", name=title, exact=True)

    def figure(self, label):
        return self.main.locator(".stat").filter(has=self.page.get_by_text(label, exact=True)).locator(".figure")

    def records(self):
        return self.page.locator(".records tbody tr")

    def command(self):
        """The mq command that the dialog or the screen shows."""
        return self.scope().locator(".command code").last.text_content()

    def photograph(self, name):
        if directory := os.environ.get("MQ_SCREENSHOTS"):
            self.page.screenshot(path=f"{directory}/{name}.png")

    def photograph_all(self, name):
        """On a laptop, in the dark theme, and on a phone."""
        if not os.environ.get("MQ_SCREENSHOTS"):
            return
        size = self.page.viewport_size
        for suffix, width, theme in ("dark", 1280, "dark"), ("phone", 390, "light"), ("laptop", 1280, "light"):
            self.page.set_viewport_size({"width": width, "height": 800})
            self.page.evaluate("(theme) => document.documentElement.dataset.theme = theme", theme)
            self.photograph(f"{name}-{suffix}")
        self.page.set_viewport_size(size)

    def download(self, button):
        with self.page.expect_download() as started:
            button.click()
        return started.value.path().read_bytes()


@contextlib.contextmanager
def chromium(caches_pages=False):
    """Playwright turns the back/forward cache off, because it cannot follow a page that returns from there."""
    with playwright.sync_playwright() as driver:
        program = shutil.which("chromium-headless-shell")
        assert program, "chromium-headless-shell is not on the PATH; ./dev test all installs it"
        cache = {"args": [*CHROMIUM_FLAGS, "--enable-bfcache"], "ignore_default_args": ["--disable-back-forward-cache"]}
        with contextlib.closing(driver.chromium.launch(executable_path=program, **(cache if caches_pages else {"args": CHROMIUM_FLAGS}))) as browser:
            yield browser


@contextlib.contextmanager
def open_console(browser, node, scheme="http", **options):
    """The options are those of a Playwright context, such as timezone_id and locale."""
    with contextlib.closing(browser.new_context(**{"viewport": {"width": 1440, "height": 900}, **options})) as context:
        console = Console(context.new_page(), node, scheme)
        try:
            yield console
        except Exception as error:
            error.add_note(f"{console.page.url} shows:\n{console.page.inner_text('body')[:3000]}\nfaults: {console.faults}")
            raise
        assert not console.faults, console.faults


def answering(console, path, changes):
    """The broker's results for this path get these fields, as they are at the time of each request."""
    def answer(route):
        route.fulfill(json=console.api.get(route.request.url.removeprefix(console.origin)) | changes)

    return console.page.route(re.compile(re.escape(console.origin + path) + r"(\?|$)"), answer)


def expect_to_fit(card, heading):
    expect(card.get_by_role("columnheader", name=heading)).to_be_visible()
    assert card.locator(".scroller").evaluate("(box) => box.scrollWidth <= box.clientWidth"), heading
