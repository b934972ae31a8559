"""The console's message browser gives all records, or says which it lacks."""
import base64
import contextlib
import json
import re

from support.api import api_cluster, api_node
from support.browser import chromium, expect, open_console
from support.schemas import decoder_settings, framed, store as store_records
from support.shell import Shell
from support.tier_topics import Store, create, fill, value, wait_local_base
from support.transactional import Producer
from support.wire import eventually

NOON = 1767268800000


def write(api, topic, records):
    body = {"records": list(records)}
    assert eventually(lambda: api.request("POST", f"/topics/{topic}/records/batch", body).status == 200, 60), api.node.log()


def new_topic(api, topic, records=(), partitions=1, **fields):
    api.post("/topics", {"name": topic, "partitions": partitions, "settings": {"retention.ms": "-1"}, **fields})
    assert eventually(lambda: api.get(f"/topics/{topic}")["records"] == 0, 60)
    if records := list(records):
        write(api, topic, records)


def numbered(first, end, partitions=1, word="hit"):
    return [{"value": f"{word} {number}", "partition": number % partitions} for number in range(first, end)]


def listed(console):
    return console.records().locator("td:nth-child(5) .brief:not(.match) code").all_text_contents()


def expect_listed(console, records):
    expect(console.records()).to_have_count(len(records))
    assert sorted(listed(console)) == sorted(record["value"] for record in records)


def summary(console, name="Search"):
    return console.main.get_by_role("group", name=name, exact=True)


def exported(console, button="Export"):
    return console.download(console.main.get_by_role("button", name=button, exact=True)).decode().splitlines()


def printed(console):
    with Shell() as sh:
        return sh(console.command()).splitlines()


def set_hidden(console, is_hidden):
    console.page.evaluate("(value) => Object.defineProperty(document, 'hidden', {value, configurable: true})", is_hidden)


@contextlib.contextmanager
def broken_connections(console):
    yield
    console.faults[:] = [fault for fault in console.faults if "net::ERR_" not in fault]


def search_to_the_end(console, total):
    """Returns the values of each page."""
    pages = []
    for found in range(100, total, 100):
        expect(summary(console)).to_contain_text(re.compile(f"Paused.*{found} hits so far", re.S))
        pages.append(listed(console))
        console.click("Search on")
    expect(summary(console)).to_contain_text(re.compile(f"Searched to the end\\s*{total} hits"))
    return [*pages, listed(console)]


def check_a_search_has_a_total_a_way_back_and_exports_all_hits(console, start):
    hits = numbered(0, 275, 3)
    new_topic(console.api, start, hits + numbered(0, 25, 3, "other"), 3)
    console.go("topics", start, "messages", to=start, grep="hit")
    expect(summary(console)).to_contain_text("100 hits so far")
    lines = exported(console)
    expect(console.card("Export")).to_contain_text(re.compile(r"Exported\s*275 records"))
    assert len(lines) == 275 and sorted(lines) == sorted(printed(console))

    write(console.api, start, numbered(275, 280, 3))  # after the search's end
    pages = search_to_the_end(console, 275)
    assert sorted(text for page in pages for text in page) == sorted(hit["value"] for hit in hits)
    if start == "earliest":
        expect(summary(console)).to_contain_text("Scanned 300 records")
    for button, page, rows in ("Back", 1, "101–200"), ("Back", 0, "1–100"), ("Next", 1, "101–200"):
        console.click(button)
        expect(summary(console)).to_contain_text(f"Showing {rows}")
        assert listed(console) == pages[page]
    console.photograph("search")


def check_a_search_with_exactly_one_page_of_hits_keeps_them(console):
    new_topic(console.api, "hundred", numbered(0, 100) + numbered(0, 5, word="other"))
    console.go("topics", "hundred", "messages", to="earliest", grep="hit")
    console.click("Search on")
    expect(summary(console)).to_contain_text(re.compile(r"Searched to the end\s*100 hits"))
    expect(console.records()).to_have_count(100)
    expect(console.main).not_to_contain_text("No record matches")


def check_a_range_has_the_records_of_its_command_also_the_late_ones(console):
    minutes = [0, 10, 1, 20, 30, 2]
    records = [{"value": f"at {minute}", "ts": NOON + minute * 60_000} for minute in minutes]
    new_topic(console.api, "late", records)
    console.go("topics", "late", "messages", to="time", time=NOON + 300_000, grep="at")
    expect_listed(console, records[1:])
    console.choose("Until", "Time")
    console.fill({"Before (UTC)": "2026-01-01T12:25"})
    console.click("Search")
    expect_listed(console, records[1:4])
    console.photograph("range")
    assert exported(console) == printed(console)
    ends = [{"until": "time", "end_time": NOON + 1_500_000}, {"until": "offset", "end_offset": 4}]
    for choice in [{"to": to, "grep": grep, **end} for end in ends for to, grep in (("latest", ""), ("latest", "at"), ("earliest", ""))]:
        console.go("topics", "late", "messages", **choice)
        expect_listed(console, records[:4])
        assert [json.loads(line)["offset"] for line in printed(console)] == [0, 1, 2, 3], choice
    console.go("topics", "late", "messages", until="offset", end_offset=0, grep="at")
    expect(console.main).to_contain_text("No record matches")
    assert console.api.get("/topics/late/search", time_ms=NOON + 300_000)["hits"] == 3  # without keep_late
    assert console.api.request("GET", "/topics/late/records", headers={"Accept": "text/event-stream"}, end_offset=4).status == 400


def check_an_export_goes_on_after_a_broken_stream(console):
    def cut_short(route):
        """The first response ends among the hits that follow its first cursor."""
        events = route.fetch().text().split("\n\n")
        first = next(at for at, event in enumerate(events) if "event: progress" in event)
        route.fulfill(content_type="text/event-stream", body="\n\n".join([*events[:first + 10], ""]))

    new_topic(console.api, "broken", numbered(0, 2500))
    console.go("topics", "broken", "messages")
    console.page.route("**/search?*", cut_short, times=1)
    console.click("Export")
    expect(console.card("Export")).to_contain_text("Not saved yet")
    console.photograph("export")
    assert [json.loads(line)["offset"] for line in exported(console, "Continue")] == list(range(2500))


def check_a_tail_continues_at_its_cursor_or_counts_what_it_skips(console):
    def add(end):
        write(console.api, "tail", numbered(len(records), end, 2))
        records[:] = numbered(0, end, 2)

    records = numbered(0, 10, 2)
    new_topic(console.api, "tail", records, 2)
    console.go("topics", "tail", "messages", live="true")
    expect_listed(console, records)
    add(70)
    expect_listed(console, records)
    console.click("Stop the tail")
    expect(summary(console, "Tail")).to_contain_text("Stopped")
    add(130)
    expect_listed(console, records[:70])
    console.click("Live tail")
    expect_listed(console, records)

    set_hidden(console, True)
    add(131)  # the tail leaves at its next record
    expect_listed(console, records)
    add(190)
    set_hidden(console, False)
    expect_listed(console, records)
    console.page.reload()
    expect_listed(console, records)
    expect(console.main).not_to_contain_text("skipped")

    console.click("Stop the tail")
    expect(summary(console, "Tail")).to_contain_text("Stopped")
    add(690)
    console.click("Live tail")
    expect(console.main).to_contain_text("skipped up to 300 records")
    expect(summary(console, "Tail")).to_contain_text("390 records")
    console.photograph("tail")


def check_a_comparison_with_a_number_names_hits_of_other_types(console):
    values = [{"total": 995}, {"total": 5}, {"total": "12"}, {"total": "abc"}, {}]
    new_topic(console.api, "totals", ({"value": json.dumps(one)} for one in values))
    for choice, hits, odd in (({"field": ".total == 995"}, 1, 0), ({"field": '.total > "1"'}, 2, 0), ({"field": ".total<9", "live": "true"}, 2, 1),
                              ({"field": ".total >= 990"}, 3, 2), ({"field": ".total >= 990", "to": "earliest"}, 3, 2)):
        console.go("topics", "totals", "messages", **choice)
        expect(console.records()).to_have_count(hits)
        expect(console.records().get_by_text(".total is not a number")).to_have_count(odd)
        expect(console.main.locator(".notice")).to_have_text([re.compile(f"In {odd} hits?, .total is not a number")] if odd else [])
    console.photograph("not-numbers")


def check_keys_get_the_room_that_values_leave_and_a_number_is_no_schema(console):
    def is_whole(code):
        return code.evaluate("(code) => code.scrollWidth <= code.clientWidth")

    uuid = "244fe10b-62cd-4442-804d-de3a7e283c28"
    for topic, key, text in ("long-keys", f"customer/{uuid}/orders", "1"), ("long-values", uuid, "x" * 200):
        new_topic(console.api, topic, [{"key": key, "value": text}])
        console.go("topics", topic, "messages")
        assert is_whole(console.records().get_by_text(key)), topic
    write(console.api, "long-values", [{"key": {"base64": base64.b64encode(NOON.to_bytes(8)).decode()}, "value": "n"}])
    console.page.reload()
    expect(console.records()).to_have_count(2)
    expect(console.main).not_to_contain_text("schema")
    console.photograph("keys")


def check_offsets_are_not_called_records(console):
    new_topic(console.api, "paid")
    producer = Producer(console.api.node, "till").init()
    assert [producer.add("paid", [0]), producer.write("paid", 0, [b"one"]), producer.end(True)] == [0, 0, 0]
    console.go("topics", "paid")
    expect(console.figure("Offsets")).to_have_text("2")
    expect(console.main.get_by_text("Records", exact=True)).to_have_count(0)
    console.go("topics", filter="paid")
    expect(console.main.get_by_role("columnheader", name="Offsets")).to_be_visible()


def check_an_open_transaction_is_named(console):
    new_topic(console.api, "held", numbered(0, 3))
    producer = Producer(console.api.node, "slow", 600_000).init()
    assert [producer.add("held", [0]), producer.write("held", 0, [b"open"])] == [0, 0]
    write(console.api, "held", numbered(3, 9))
    notice = "An open transaction holds back 7 offsets"
    for choice in {}, {"grep": "hit"}, {"grep": "hit", "to": "earliest"}:
        console.go("topics", "held", "messages", **choice)
        expect(console.main).to_contain_text(notice)
    assert len(exported(console)) == 3
    expect(console.card("Export")).to_contain_text(notice)
    for query in {"end_offset": 2}, {"isolation": "read_uncommitted"}:
        assert console.api.get("/topics/held/search", **query)["unstable_offsets"] == 0, query
    console.go("transactions")
    expect(console.main.get_by_role("button", name="Abort")).to_be_visible()
    covered = console.main.locator(".scroller").evaluate("(box) => box.scrollWidth - box.clientWidth")
    assert covered < 12, covered  # Abort may cover the padding of the last column, but not its text
    console.photograph("transactions")


def check_deleted_offsets_are_counted_within_the_range(console):
    new_topic(console.api, "cut", numbered(0, 150))
    console.go("topics", "cut", "messages", grep="hit")
    expect(summary(console)).to_contain_text("100 hits so far")
    console.api.node.mq("topic", "trim", "cut", "--before", "120", "--yes")
    console.click("Search on")
    expect(console.main.locator(".notice")).to_have_text(["Older records were deleted during the search."])
    for choice, deleted in ({}, 115), ({"grep": "hit", "until": "offset", "end_offset": 15}, 10):
        console.go("topics", "cut", "messages", to="offset", offset=5, **choice)
        expect(console.main).to_contain_text(f"{deleted} offsets of this range had been deleted")


def check_a_tail_begins_again_with_a_topic_that_is_created_again(console):
    new_topic(console.api, "again", numbered(0, 5))
    console.go("topics", "again", "messages", live="stopped")
    expect_listed(console, numbered(0, 5))
    console.api.delete("/topics/again")
    new_topic(console.api, "again", numbered(5, 8))
    console.page.reload()
    expect(console.main).to_contain_text("The tail has lost its place")
    expect_listed(console, numbered(5, 8))


def check_produce_reads_headers_as_the_command_and_admits_a_lost_response(console):
    def lose(route):
        route.fetch()
        route.abort()

    lines = ["a: b", "url=http://x", "c:d=e", " f =", "a:"]
    new_topic(console.api, "sent")
    console.api.node.mq("produce", "sent", *(f"--header={line}" for line in lines), input="v\n")
    console.go("topics", "sent", "messages")
    console.open_dialog("Produce")
    for wrong in "alone", "=b":
        console.fill({"Value": "v", "Headers": wrong})
        expect(console.dialog).to_contain_text(f"not “{wrong}”")
        expect(console.dialog.get_by_role("button", name="Produce")).to_be_disabled()
    console.fill({"Headers": "\n".join(lines)})
    with broken_connections(console), console.page.route("**/topics/sent/records", lose):
        console.click("Produce")
        expect(console.dialog).to_contain_text("The record may have been written")
    console.photograph("produce")
    by_command, by_form = console.api.get("/topics/sent/records")["records"]
    assert by_form["headers"] == by_command["headers"]


def check_a_search_and_a_tail_read_tiered_records(console):
    node = console.api.node
    create(node)
    console.go("topics", "t", "messages", live="true")
    expect(console.main).to_contain_text("Waiting for records")
    console.click("Stop the tail")
    expect(summary(console, "Tail")).to_contain_text("Stopped")
    fill(node, 0, 150)
    wait_local_base(node, 75)
    records = [{"value": value(offset).decode()} for offset in range(150)]
    console.click("Live tail")
    expect_listed(console, records)
    console.go("topics", "t", "messages", to="earliest", grep="000")
    assert [text for page in search_to_the_end(console, 150) for text in page] == [record["value"] for record in records]
    assert exported(console) == printed(console)


def test_records_on_one_node():
    with Store() as store, api_node(*store.arguments) as node, chromium() as browser:
        with open_console(browser, node, timezone_id="UTC", viewport={"width": 1280, "height": 800}) as console:
            for start in "earliest", "latest":
                check_a_search_has_a_total_a_way_back_and_exports_all_hits(console, start)
            check_a_search_with_exactly_one_page_of_hits_keeps_them(console)
            check_a_range_has_the_records_of_its_command_also_the_late_ones(console)
            check_an_export_goes_on_after_a_broken_stream(console)
            check_a_tail_continues_at_its_cursor_or_counts_what_it_skips(console)
            check_a_comparison_with_a_number_names_hits_of_other_types(console)
            check_keys_get_the_room_that_values_leave_and_a_number_is_no_schema(console)
            check_offsets_are_not_called_records(console)
            check_an_open_transaction_is_named(console)
            check_deleted_offsets_are_counted_within_the_range(console)
            check_a_tail_begins_again_with_a_topic_that_is_created_again(console)
            check_produce_reads_headers_as_the_command_and_admits_a_lost_response(console)
            check_a_search_and_a_tail_read_tiered_records(console)


def check_an_export_filters_the_json_and_saves_the_bytes(console):
    store_records(console.api.node, "avro", [framed(1, b"\2"), framed(1, b"\4")])
    console.go("topics", "avro", "messages", field=". > 1")
    expect_listed(console, [{"value": "2"}])
    assert [json.loads(line)["value"].encode() for line in exported(console)] == [framed(1, b"\4")]


def check_only_a_key_of_eight_bytes_passes_as_a_number(api):
    for key in NOON.to_bytes(8), framed(7, b"\2"):
        store_records(api.node, "numbers", [b"v"], key)
    page = api.get("/topics/numbers/records", decode=True)
    assert ["decoded" in record for record in page["records"]] == [False, True] and page["undecoded_records"] == 1


def test_a_search_and_a_tail_while_leaders_move(tmp_path):
    def move_leaders(to):
        for partition in range(3):
            if cluster.leader_id("moving", partition) != to:
                cluster.mq("leader", "transfer", f"moving:{partition}", "--to", str(to))

    (tmp_path / "1.avsc").write_text('"int"')
    with (api_cluster(*decoder_settings(f"schema.dir={tmp_path}")) as cluster, chromium() as browser,
          open_console(browser, cluster[1]) as console, open_console(browser, cluster[2]) as tail):
        api = cluster[1].api
        check_an_export_filters_the_json_and_saves_the_bytes(console)
        check_only_a_key_of_eight_bytes_passes_as_a_number(api)
        new_topic(api, "moving", partitions=3, replication_factor=3)
        cluster.wait_in_sync("moving")
        tail.go("topics", "moving", "messages", live="true")
        expect(tail.main).to_contain_text("Waiting for records")
        for first, leader in (0, 2), (60, 3):
            write(api, "moving", numbered(first, first + 60, 3))
            move_leaders(leader)
        expect_listed(tail, numbered(0, 120, 3))
        console.go("topics", "moving", "messages", to="earliest", grep="hit")
        expect(summary(console)).to_contain_text("100 hits so far")
        first_page = listed(console)
        move_leaders(1)
        console.click("Search on")
        expect(summary(console)).to_contain_text(re.compile(r"Searched to the end\s*120 hits"))
        assert sorted(first_page + listed(console)) == sorted(listed(tail))

        with broken_connections(tail):
            cluster[2].stop()
            expect(summary(tail, "Tail")).to_contain_text("Connecting again")
            write(api, "moving", numbered(120, 190, 3))
            cluster[2].start()
            expect_listed(tail, numbered(0, 190, 3))

        # A partition without a leader is not a partition without hits.
        cluster.wait_in_sync("moving")
        new_topic(api, "single", numbered(0, 30, 3), 3, replication_factor=1)
        tail.go("topics", "single", "messages", live="stopped")
        expect(tail.records()).to_have_count(30)
        cluster[3].stop()
        write(api, "single", [{"value": "new", "partition": next(index for index in range(3) if cluster.leader_id("single", index) == 1)}])
        tail.click("Live tail")
        console.go("topics", "single", "messages", to="earliest", grep="hit")
        expect(summary(console)).to_contain_text(re.compile(r"not searched\s*20 hits so far"))
        console.click("Export")
        expect(console.card("Export")).to_contain_text("Not saved yet")
        expect(tail.records()).to_have_count(31)
        expect(tail.main).to_contain_text("are missing")
        cluster[3].start()
        expect(tail.main).not_to_contain_text("are missing")
        assert eventually(lambda: api.get("/topics/single")["records"] == 31, 60)
        console.click("Search on")
        expect(summary(console)).to_contain_text(re.compile(r"Searched to the end\s*30 hits"))
        assert len(exported(console, "Continue")) == 30
        write(api, "single", numbered(30, 33, 3))
        expect_listed(tail, [*numbered(0, 33, 3), {"value": "new"}])


def test_a_search_follows_a_leader_that_moves_within_its_page():
    """The hits exceed one scan and the sockets' buffers, so the search cannot end while its stream is not read."""
    with api_cluster() as cluster:
        api = cluster[1].api
        new_topic(api, "moving", replication_factor=3)
        for _ in range(40):
            write(api, "moving", [{"value": "hit".ljust(250_000)}] * 2)
        cluster.wait_in_sync("moving")
        with api.events("/topics/moving/search", grep="hit", timeout_ms=600_000) as stream:
            events = [next(stream)]
            cluster.mq("leader", "transfer", "moving:0", "--to", str(cluster.leader_id("moving") % 3 + 1))
            events += stream
        assert [data["offset"] for event, data in events if event == "record"] == list(range(80))
        event, result = events[-1]
        assert (event, result["stopped"], result["errors"]) == ("end", "end", [])


def test_a_quiet_tail_names_a_lost_partition_and_has_its_first_new_record():
    def failed(stream):
        event, position = next(stream)
        assert event == "position", position
        return [row["partition"] for row in position["errors"]]

    with api_cluster() as cluster:
        api = cluster[1].api
        new_topic(api, "single", numbered(0, 3, 3), 3, replication_factor=1)
        lost = next(index for index in range(3) if cluster.leader_id("single", index) == 3)
        with api.events("/topics/single/records") as early:
            assert failed(early) == []
            cluster[3].stop()
            assert any(failed(early) == [lost] for _ in range(10))
        with api.events("/topics/single/records") as late:
            assert failed(late) == [lost]
            cluster[3].spawn()
            first = {"value": "first", "partition": lost}
            assert eventually(lambda: api.request("POST", "/topics/single/records", first).status == 200, 60, every=0.01)
            write(api, "single", [{"value": "second", "partition": lost}])
            assert next(data["value"] for event, data in late if event == "record") == "first"
