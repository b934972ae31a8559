"""The console shows who uses a resource up, and silences the finding."""
import contextlib
import re

from support.api import api_cluster, api_node
from support.browser import MARKUP, answering, chromium, expect, expect_to_fit, open_console
from support.logins import Client
from support.shell import Shell
from support.traffic import place


def silence_the_leak(console):
    console.follow("#/overview")
    findings = console.card("Findings")
    badge = findings.get_by_text("connections-low", exact=True)
    badge.click()
    console.open_dialog("Silence")
    console.choose("For", "12 hours")
    console.confirm("Silence")
    expect(console.main.locator(".page-head")).to_contain_text("1 silenced")
    expect(badge).to_have_count(0)
    expect(findings).not_to_contain_text("found no problem")
    [silence] = console.api.get("/explain/silences")["items"]
    assert silence["until_ms"] - silence["set_ms"] == 12 * 3600_000, silence
    findings.get_by_text("1 silenced finding").click()
    console.open_dialog("End the silence of connections-low of broker 1")
    console.confirm("End")
    expect(badge).to_be_visible()


def silence_in_advance(console):
    def run_the_command():
        with Shell() as sh:
            sh(console.command())
        console.confirm("Cancel")

    console.follow("#/silences")
    console.open_dialog("Add silence")
    console.fill({"Cause": "evidence-missing", "Name or id": MARKUP})
    console.click("Silence")
    expect(console.dialog.get_by_role("alert")).to_contain_text("cannot be silenced")
    console.fill({"Cause": "consumer-absent"})
    run_the_command()
    expect_to_fit(console.main, "Until")
    console.open_dialog(f"End the silence of consumer-absent of group {MARKUP}")
    run_the_command()
    expect(console.main).to_contain_text("No silences")

    console.open_dialog("Add silence")
    console.fill({"Cause": "voter-alone", "Name or id": "unused"})
    console.choose("Subject", "cluster")
    console.confirm("Silence")
    expect(console.main.locator("tbody tr")).to_contain_text(["voter-alone of cluster"])


def test_a_leak_is_shown_with_its_holder_and_silenced():
    with (api_node("--set", "max.connections=100") as node, chromium() as browser, open_console(browser, node) as console,
          contextlib.ExitStack() as held):
        for _ in range(85):
            assert held.enter_context(Client(node.port, "<b>leaky")).call("Metadata", 3, topics=None)
        console.go("resources")
        row = console.main.locator("tbody tr").filter(has=console.page.get_by_text("connections", exact=True))
        for width in 1440, 390:
            console.page.set_viewport_size({"width": width, "height": 800})
            for text in "client '<b>leaky' from 127.0.0.1 holds 85", "85 of 100", re.compile("warning|problem"):
                expect(row).to_contain_text(text, use_inner_text=True)
            expect_to_fit(console.main, "Use")
        silence_the_leak(console)
        silence_in_advance(console)


def test_the_last_replica_of_an_offline_partition_is_not_drawn_as_in_sync():
    with api_cluster() as cluster, chromium() as browser, open_console(browser, cluster[1]) as console:
        place(cluster[1], "t", [3])
        cluster[3].kill()
        console.go("topics", "t")
        expect(console.card("Leaders and ISRs").locator(".track .bad").first).to_be_visible()


def test_a_doubtful_filter_has_a_warning_in_a_search_and_in_the_tail():
    with api_node() as node, chromium() as browser, open_console(browser, node) as console:
        node.mq("produce", "t", "--create", input="x\n")
        for button, result in ("Search", "No record matches"), ("Live tail", "Waiting for records"):
            console.go("topics", "t", "messages")
            console.fill({"Header": "type==paid"})
            console.click(button)
            expect(console.main).to_contain_text(result)
            expect(console.main).to_contain_text("The header filter")


def test_samples_that_a_restart_has_lost_are_drawn_as_unknown():
    with api_node() as node, chromium() as browser, open_console(browser, node) as console:
        node.mq("topic", "create", "t", "-c", "retention.policy=consumed:g")
        node.mq("produce", "t", input="x\n" * 100)
        for group in "g", "job-1", "job-2", "job-3":
            node.mq("group", "seek", group, "t=0")
        console.go("heat")
        expect(console.main.locator(".cells rect").first).to_have_class("level-unknown")
        console.photograph("heat-unknown")
        console.go("topics")
        expect(console.main).to_contain_text("by policy")
        console.go("overview")
        expect(console.card("Findings")).to_contain_text("Likewise 2 more: group job-*")
        console.photograph("alike")

        curve = {"points": []}
        with answering(console, "/groups/g/curve", curve):
            console.go("groups", "g")
            chart = console.card("Lag in records")
            expect(chart).to_contain_text("after two samples")
            expect(chart.locator("canvas")).to_have_count(0)
            for lags in (11, 12, 13), (17,):  # the second is that of a new coordinator
                curve["points"] = [{"time_ms": 5000 * lag, "lag": lag, "lag_seconds": None} for lag in lags]
                expect(chart.locator(".legend")).to_contain_text(str(lags[-1]))
                expect(chart.locator("canvas")).to_have_count(1)
            console.photograph("curve-gap")
