"""The API's routes for records: produce, read, tail, search, keys and segments. The CLI and kcat are the reference."""
import base64
import concurrent.futures
import contextlib
import os
import signal
import subprocess

from support import openmetrics
from support.api import Api, api_cluster, api_node, with_api
from support.api_data import SMALL, STEADY, WITHIN, create, post_all, served
from support.logins import ADMIN, SaslNode
from support.tiered import DirectoryStore, fill, rows, settings, value, wait_tiered
from support.transactional import Producer
from support.wire import eventually


def binary(data):
    return {"base64": base64.b64encode(data).decode()}


def read_all(api, path, **query):
    page = api.get(path, **query)
    records = page["records"]
    while not page["at_end"]:
        page = api.get(path, **query, cursor=page["cursor"])
        records += page["records"]
    return records


def read_all_backward(api, path, last, **query):
    page = api.get(path, last=last, **query)
    records = page["records"]
    while page["previous"] is not None:
        page = api.get(path, last=last, **query, before=page["previous"])
        records = page["records"] + records
    return records


def search_all(api, topic, **query):
    """The hits in the order of their partitions and offsets, and why each request stopped."""
    hits, stops, start = [], [], {}
    while "end" not in stops:
        result = api.get(f"/topics/{topic}/search", **query, **start)
        assert result["errors"] == [] and result["hits"] == len(result["records"]), result
        hits += result["records"]
        stops.append(result["stopped"])
        start = {"cursor": result["cursor"]}
    return in_order(hits), stops


def in_order(records):
    return sorted(records, key=lambda record: (record["partition"], record["offset"]))


def values(records):
    return [record["value"] for record in records]


def next_event(stream, wanted):
    name, data = next((name, data) for name, data in stream if name in (wanted, "error", "end"))
    assert name == wanted, (name, data)
    return data


def total(api, name):
    return openmetrics.total(openmetrics.parse(api.request("GET", "/metrics").body.decode()), name)


def check_keys_go_where_java_sends_them(cluster):
    api = cluster[1].api
    path = create(api, "keyed", 7, 3)
    create(api, "reference", 7, 3)
    keys = ["", "a", "ab", "abc", "abcd", "ключ", *(f"user-{n}" for n in range(60))]
    subprocess.run(["kcat", "-b", cluster.brokers, "-P", "-t", "reference", "-K:", "-X", "partitioner=murmur2"],
                   input="".join(f"{key}:v\n" for key in keys).encode(), check=True, timeout=WITHIN)
    expected = {record["key"]: record["partition"] for record in rows(cluster, "consume", "reference", "-e")}
    placed = post_all(api, path, [{"key": key, "value": "v"} for key in keys])
    assert {key: record["partition"] for key, record in zip(keys, placed)} == expected
    # Java's murmur2 of "foobar" is -790332482.
    one = api.post(path, {"key": "foobar", "value": "v", "acks": "all"})
    assert one["partition"] == (-790332482 & 0x7FFFFFFF) % 7
    [stored] = api.get(path, partition=one["partition"], offset=one["offset"])["records"]
    assert (stored["key"], stored["ts"]) == ("foobar", one["timestamp"])


def check_round_trips(cluster):
    create(cluster[1].api, "odd", 1, 3)
    api = cluster.any(but=[cluster.leader_id("odd")]).api
    path, copy = served(api, "odd"), create(api, "copy", 1, 3)
    records = [{"key": "k", "value": "v"}, {"key": None, "value": None}, {"key": "", "value": ""},
               {"key": binary(b"\xff\0"), "value": binary(bytes(range(256)))},
               {"key": "<script>", "value": "\0\x1b[2J\x7f 9007199254740993"},
               {"key": "deep", "value": "[" * 10000 + "]" * 10000},
               {"key": "h", "value": "v", "headers": [["a", "1"], ["a", None], ["", ""], [binary(b"\xfe"), binary(b"\xff")]]}]
    for offset, (record, acks) in enumerate(zip(records, ["all", -1, 1, "1", 0, "0", "all"])):
        assert api.post(path, {**record, "acks": acks})["offset"] == offset
    read = api.get(path)["records"]
    assert [{name: got[name] for name in sent} for sent, got in zip(records, read, strict=True)] == records
    assert read == rows(cluster, "consume", "odd", "-e")
    for record in read[:3]:
        api.post(copy, record)
    post_all(api, copy, read[3:])
    cluster.mq("topic", "diff", "odd", "copy")


def check_refusals(cluster):
    api = cluster[2].api
    path = create(api, "strict", 2, 3, cleanup_policy="compact", max_message_bytes=1000)
    good = {"key": "k", "value": "v"}
    for body, status, error in [({"value": "no key"}, 400, "INVALID_RECORD"), ({"key": "k"}, 400, "INVALID_REQUEST"),
                                ({**good, "value": "x" * 1000}, 413, "MESSAGE_TOO_LARGE"),
                                ({**good, "value": 1}, 400, "INVALID_RECORD"),
                                ({**good, "value": {"base64": "!"}}, 400, "INVALID_RECORD"),
                                ({**good, "headers": [[None, "v"]]}, 400, "INVALID_RECORD"),
                                ({**good, "ts": 2**63 - 1}, 400, "INVALID_TIMESTAMP"), ({**good, "acks": 2}, 400, "INVALID_REQUEST"),
                                ({**good, "partition": 2}, 404, "UNKNOWN_TOPIC_OR_PARTITION")]:
        for dry_run in (True, False):
            assert api.post(path, body, status=status, dry_run=dry_run)["error"] == error, body
    assert "index 1" in api.post(f"{path}/batch", {"records": [good, {"value": 1}]}, status=400)["detail"]
    assert api.post(path, good, dry_run=True)["offset"] is None
    assert api.get(path)["records"] == []

    partly = api.post(f"{path}/batch", {"records": [{**good, "partition": 0}, {"value": "no key", "partition": 1}]})
    assert partly["records"][1] is None and [row["partition"] for row in partly["errors"]] == [1], partly
    api.post("/topics/none/records", good, status=404)
    cursor = api.get(path)["cursor"]
    for query in ({"cursor": "x"}, {"cursor": cursor + ".0"}, {"cursor": cursor, "partition": 0}, {"before": cursor},
                  {"offset": 0, "time_ms": 0}):
        api.get(path, status=400, **query)
    api.delete("/topics/strict")
    api.get(create(api, "strict", 2), status=400, cursor=cursor)


def check_pages(cluster):
    api = cluster[3].api
    path = create(api, "paged", 5, 3)
    # Partition 0 has a long run of its own, and partition 4 is empty.
    post_all(api, path, [{"value": str(n), "ts": 1000 + n, "partition": 0 if 100 <= n < 200 else n % 4} for n in range(300)])
    everything = [str(n) for n in range(300)]
    for size in (7, 1000):
        assert values(read_all(api, path, limit=size)) == everything
        assert values(read_all_backward(api, path, size)) == everything
    assert values(api.get(path, time_ms=1150, limit=3)["records"]) == ["150", "151", "152"]
    assert values(api.get(path, time_ms=1150, last=2)["records"]) == ["148", "149"]
    assert values(api.get(path, partition=1, offset=2, limit=2)["records"]) == ["9", "13"]
    assert api.get(path, partition=1, offset=2**63 - 1)["records"] == api.get(path, time_ms=5000)["records"] == []
    newest = api.get(path, last=2)
    assert values(newest["records"]) == ["298", "299"] and newest["at_end"]
    api.post(path, {"value": "new"})
    assert values(api.get(path, cursor=newest["cursor"])["records"]) == ["new"]
    assert api.post("/topics/paged/trim", {"keep_records": 1})
    assert len(api.get(path, partition=1, offset=0)["records"]) == 1


def check_search(cluster):
    api = cluster[1].api
    path = create(api, "found", 4, 3, compression_type="zstd")
    for first in range(0, 2000, 200):
        post_all(api, path, [{"key": f"user-{n % 50}", "value": f'{{"n":{n}}}', "ts": 1000 + n, "headers": [["source", f"s{n % 3}"]]}
                             for n in range(first, first + 200)])
    for query, flags in [({"key": "user-4?"}, ["--key", "user-4?"]), ({"grep": r'"n":1\d7\}'}, ["--grep", r'"n":1\d7\}']),
                         ({"key": "re:-7$", "header": ["source", "source=s[01]"]}, ["--key", "re:-7$", "--header", "source=s[01]"]),
                         ({"grep": "[0-8]", "not": True}, ["--grep", "[0-8]", "--not"])]:
        expected = in_order(rows(cluster, "consume", "found", "-e", *flags))
        assert expected and search_all(api, "found", **query)[0] == expected, query
    assert sorted(hit["ts"] for hit in search_all(api, "found", time_ms=1500, until_ms=1503)[0]) == [1500, 1501, 1502]

    expected = search_all(api, "found", key="user-1*", limit=1000)[0]
    for limit, stop in (({"limit": 37}, "hits"), ({"max_bytes": 1, "limit": 1000}, "bytes")):
        hits, stops = search_all(api, "found", key="user-1*", **limit)
        assert hits == expected and stops[0] == stop, stops
    with api.events("/topics/found/search", key="user-1*", limit=1000) as stream:
        events = list(stream)
    assert in_order(data for name, data in events if name == "record") == expected
    assert [name for name, _ in events[-2:]] == ["progress", "end"]
    cost = events[-1][1]
    assert (cost["scanned_records"], cost["remaining_offsets"], cost["stopped"]) == (2000, 0, "end") and cost["scanned_bytes"] > 0
    assert sum(total(node.api, "mq_search_scanned_bytes") for node in cluster.nodes.values()) >= cost["scanned_bytes"]
    assert "'grep'" in api.get("/topics/found/search", status=400, grep="(")["detail"]
    assert "instructions" in api.get("/topics/found/search", status=400, grep=r"\pL{100}")["detail"]

    post_all(api, path, [{"key": binary(b"\xff"), "value": "12345"}] * 30 + [{"key": "b", "value": ""}] * 20 + [{"value": ""}] * 10)
    recent = api.get("/topics/found/keys")
    assert (recent["sampled_records"], recent["keyless_records"]) == (60, 10), recent
    assert [(row["key"], row["records"], row["bytes"]) for row in recent["items"]] == [(binary(b"\xff"), 30, 150), ("b", 20, 0)]
    assert recent["items"][0]["share"] == 0.5


def check_a_leader_change_does_not_repeat_an_append(cluster):
    """One follower is stopped, so the append waits. Then the other is made the leader."""
    controller = eventually(lambda: cluster[1].api.get("/cluster")["controller"], WITHIN)
    follower, asked = sorted(set(cluster.nodes) - {controller})
    api = cluster[asked].api
    path = create(api, "once", 1, 3)
    cluster.mq("reassign", "move", "once:0", "--to", f"{controller},{follower},{asked}", "--wait", "60")
    cluster.mq("leader", "transfer", "once:0", "--to", str(controller))
    segments = "/topics/once/partitions/0/segments"
    assert eventually(lambda: api.request("GET", segments).json.get("leader") == controller, WITHIN)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        cluster[follower].process.send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, cluster[follower].process.pid, os.WSTOPPED)  # its threads run on until each has seen the signal
            answer = pool.submit(api.post, path, {"value": "v"}, status=504)
            assert eventually(lambda: api.get(segments)["end_offset"] == 1, WITHIN)
            moved = pool.submit(cluster[controller].api.post, "/leaders/transfer", {"partitions": [{"topic": "once"}], "to": asked})
            detail = answer.result()["detail"]
            assert "leader changed" in detail or "not replicated" in detail, detail  # the second if the move took 20 s
        finally:
            cluster[follower].process.send_signal(signal.SIGCONT)
        moved.result()
    assert eventually(lambda: api.request("POST", path, {"value": "next"}).status == 200, WITHIN)
    assert values(api.get(path)["records"]).count("v") == 1


def check_tail_and_a_stopped_broker(cluster):
    api = cluster[1].api
    path = create(api, "live", 3, 3)
    picky = create(api, "picky", 1, 3, min_insync_replicas=3)
    single = create(api, "single", 3, 1)
    post_all(api, single, [{"value": str(n), "partition": n} for n in range(3)])
    post_all(api, path, [{"value": f"old {n}", "partition": n, "ts": n} for n in range(3)])

    def passes(stream, partition):
        text = f"to {partition}"
        assert eventually(lambda: api.request("POST", path, {"value": text, "partition": partition}).status == 200, WITHIN)
        while (record := next_event(stream, "record"))["partition"] != partition:
            pass  # an append that timed out may have been repeated
        assert record["value"] == text, record

    with api.events(path) as stream:
        before = next_event(stream, "position")["cursor"]
        for partition in range(3):
            passes(stream, partition)
    with api.events(path, last=1, cursor=before) as stream:
        assert sorted(next_event(stream, "record")["value"] for _ in range(3)) == ["to 0", "to 1", "to 2"]
    with api.events(path, last=4) as stream:
        assert [next_event(stream, "record")["value"] for _ in range(4)][0] == "old 2"
        api.post("/topics/live/partitions", {"partitions": 4})
        passes(stream, 3)
        stopped = next(row["leader"] for row in cluster.describe("live").values() if row["leader"] != 1)
        lost = [index for index, row in cluster.describe("single").items() if row["leader"] == stopped]
        assert cluster[stopped].stop() == 0
        for partition in range(4):
            passes(stream, partition)

        page = api.get(single)
        assert [row["partition"] for row in page["errors"]] == lost and len(page["records"]) == 3 - len(lost), page
        assert eventually(lambda: api.request("POST", picky, {"value": "v"}, dry_run=True).status == 503, WITHIN)
        assert eventually(lambda: api.request("POST", picky, {"value": "v"}).json["error"] == "NOT_ENOUGH_REPLICAS", WITHIN)
        api.post(picky, {"value": "v", "acks": 1})

        api.delete("/topics/live")
        assert next_event(stream, "error")["error"] == "UNKNOWN_TOPIC_OR_PARTITION"


def test_three_nodes():
    with api_cluster(*SMALL, *STEADY) as cluster:
        check_keys_go_where_java_sends_them(cluster)
        check_round_trips(cluster)
        check_refusals(cluster)
        check_pages(cluster)
        check_search(cluster)
        check_a_leader_change_does_not_repeat_an_append(cluster)
        check_tail_and_a_stopped_broker(cluster)


def check_large_records(api):
    path = create(api, "large", max_message_bytes=64 << 20)
    large = "é" + "0123456789abcdé" * (20 * 2**20 // 16)
    headers = [[f"h{n}", "v"] for n in range(5000)]
    records = [{"key": "large", "value": large}, {"key": "headers", "value": "", "headers": headers},
               {"key": binary(b"\xff" * 50), "value": None, "headers": [["long", "x" * 300]]}, {"key": "small", "value": "v"}]
    for record in records:
        api.post(path, record)
    cut = api.get(path, cut_bytes=17)["records"]
    assert cut == api.get(path, cut_bytes=17, last=4)["records"] == search_all(api, "large", cut_bytes=17)[0]
    assert "too complex" in api.get("/topics/large/search", status=400, grep="a[ab]{1000}c")["detail"]
    assert [hit["key"] for hit in search_all(api, "large", key="re:small|a[ab]{1000}c")[0]] == ["small"]
    nothing = dict.fromkeys(("key_bytes", "value_bytes", "header_count", "header_bytes"))
    assert [record.get("cut") for record in cut] == [
        {**nothing, "value_bytes": len(large.encode())},
        {**nothing, "header_count": 5000, "header_bytes": sum(len(name) + 1 for name, _ in headers)},
        {**nothing, "key_bytes": 50, "header_count": 1, "header_bytes": 304}, None]
    assert (cut[0]["value"], cut[1]["headers"], cut[2]["key"]) == ("é0123456789abcd", headers[:100], binary(b"\xff" * 17))
    assert "'cut'" in api.post(path, cut[0], status=400)["detail"]
    first = api.get(path)
    assert values(first["records"]) == [large] and not first["at_end"]
    assert api.get(path, cursor=first["cursor"])["records"][0]["headers"] == headers


def check_times(node):
    api = node.api
    path = create(api, "times", message_timestamp_after_max_ms=2**63 - 1, retention_ms=-1)
    midnight, year_2262 = 1711843200000, 9223372036855
    times = [-1, 0, midnight - 1, midnight, year_2262, midnight + 3600000]
    assert [api.post(path, {"value": "v", "ts": time})["timestamp"] for time in times] == times
    assert [record["ts"] for record in api.get(path)["records"]] == times
    assert api.get(path)["records"] == rows(node, "consume", "times", "-e")
    for time in times[1:]:
        assert [hit["ts"] for hit in search_all(api, "times", time_ms=time, until_ms=time + 1)[0]] == [time]
    assert api.get(path, time_ms=midnight, limit=1)["records"][0]["offset"] == 3

    path = create(api, "stamped", message_timestamp_type="LogAppendTime")
    stamp = api.post(path, {"value": "v", "timestamp": 5})["timestamp"]
    assert stamp > midnight and [(row["ts"], row["tstype"]) for row in api.get(path)["records"]] == [(stamp, "append")]


def check_transactions(node):
    path = create(node.api, "paid")
    producer = Producer(node, "payer").init()
    for text, commits in ((b"kept", True), (b"aborted", False), (b"kept too", True), (b"open", None)):
        assert producer.add("paid", [0]) == producer.write("paid", 0, [text] * 20) == 0
        assert commits is None or producer.end(commits) == 0
    producer.lost()
    for read in (read_all(node.api, path, limit=7), read_all_backward(node.api, path, 7), search_all(node.api, "paid")[0]):
        assert values(read) == ["kept"] * 20 + ["kept too"] * 20
    assert len(node.api.get(path, isolation="read_uncommitted")["records"]) == 80
    refusal = node.api.post("/topics/__transaction_state/records", {"key": "k", "value": "v"}, status=400)
    assert refusal["error"] == "INVALID_TOPIC_EXCEPTION"


def check_compaction(node):
    api = node.api
    path = create(api, "compacted", cleanup_policy="compact", internal_segment_bytes=1000, min_cleanable_dirty_ratio=0.001,
                  compression_type="producer")
    for first in range(0, 400, 50):
        post_all(api, path, [{"key": "rare" if n == 3 else f"k{n % 2}", "value": str(n)} for n in range(first, first + 50)])
    expected = [str(n) for n in (3, *range(348, 400))]
    assert eventually(lambda: values(read_all(api, path, limit=20)) == expected, WITHIN), values(read_all(api, path))
    assert values(read_all_backward(api, path, 5)) == expected
    assert values(api.get(path, offset=4, limit=1)["records"]) == ["348"]
    segments = api.get("/topics/compacted/partitions/0/segments")
    assert segments["retention"]["rule"] == "compaction" and not segments["items"][-1]["compacted"], segments


def check_tiers(node):
    api = node.api
    path = create(api, "tiered", remote_storage_enable="true", internal_segment_bytes=4096, local_retention_bytes=5000,
                  local_retention_ms=-1, retention_ms=-1, compression_type="producer")
    fill(node, "tiered", 0, 300)

    def places():
        segments = api.items("/topics/tiered/partitions/0/segments")
        return [segment["place"] for segment in segments][-4:] == ["remote", "remote", "both", "local"] and segments
    segments = eventually(places, WITHIN)
    assert segments == api.items("/topics/tiered/partitions/0/segments", limit=3), segments
    assert [segment["start_offset"] for segment in segments] + [300] == [0] + [segment["end_offset"] for segment in segments]
    assert [segment["active"] for segment in segments[-2:]] == [False, True]
    assert segments[-2]["deleted_next"] == "local_copy" and segments[0]["file"] is None
    assert (node.data / segments[-2]["file"]).stat().st_size == segments[-2]["bytes"]

    node.mq("topic", "alter", "tiered", "-c", "local.retention.bytes=1")
    wait_tiered(node, "tiered")
    expected = [value(offset).decode() for offset in range(300)]
    assert values(read_all(api, path)) == values(read_all_backward(api, path, 100)) == expected
    assert values(search_all(api, "tiered", grep="^00000007")[0]) == [expected[7]]
    assert values(api.get(path, time_ms=1010, limit=1)["records"]) == [expected[10]]


def test_odd_records_and_logs():
    limits = settings(http_api_request_max_bytes=64 << 20, log_cleaner_backoff_ms=50)
    with DirectoryStore() as store, api_node(*store.arguments, *limits, *settings(durability="page-cache")) as node:
        check_large_records(node.api)
        check_times(node)
        check_transactions(node)
        check_compaction(node)
        check_tiers(node)


def check_rights(node, admin):
    eve = Api(node, *node.add_user("eve"))
    path = create(admin, "secret")
    admin.post(path, {"key": "k", "value": "v"})
    reads = ("records", "search", "keys")

    def assert_refused(topic):
        for route in (*reads, "partitions/0/segments"):
            assert eve.get(f"/topics/{topic}/{route}", status=403)["error"] == "TOPIC_AUTHORIZATION_FAILED"
        for dry_run in (True, False):
            eve.post(f"/topics/{topic}/records", {"value": "v"}, status=403, dry_run=dry_run)
            eve.post(f"/topics/{topic}/records/batch", {"records": [{"value": "v"}]}, status=403, dry_run=dry_run)
    assert_refused("none")
    node.mq("acl", "add", "--allow", "eve", "--op", "describe", "-t", "secret")
    assert_refused("secret")

    node.mq("acl", "add", "--allow", "eve", "--op", "read", "-t", "secret")
    assert eventually(lambda: all(eve.request("GET", f"/topics/secret/{route}").status == 200 for route in reads), WITHIN)
    eve.post(path, {"value": "v"}, status=403)
    with eve.events(path, offset=0) as stream:
        assert next_event(stream, "record")["value"] == "v"
        node.mq("acl", "add", "--deny", "eve", "--op", "read", "-t", "secret")
        assert next_event(stream, "error")["error"] == "TOPIC_AUTHORIZATION_FAILED"


def check_quotas_and_the_limit_of_searches(node, admin):
    """A debt of 200 kB at 1 byte per second outlasts the test. It keeps a search running for as long as its client stays."""
    path = create(admin, "slow", compression_type="producer")
    for _ in range(3):
        admin.post(path, {"value": "x" * 200000})
    fetched = total(admin, "mq_log_fetch_bytes")
    admin.get(path, limit=1)
    assert total(admin, "mq_log_fetch_bytes") > fetched + 200000

    node.mq("quota", "set", "--user", "admin", "consumer_byte_rate=1", "producer_byte_rate=1")
    assert eventually(lambda: admin.request("POST", path, {"value": "x" * 200000}).status == 429, WITHIN)
    assert len(admin.get(path)["records"]) == 1
    for route in ("records", "keys"):
        assert "consumer_byte_rate" in admin.get(f"/topics/slow/{route}", status=429)["detail"]
    with contextlib.ExitStack() as streams:
        for _ in range(4):
            stream = streams.enter_context(admin.events("/topics/slow/search", timeout_ms=600000))
            assert next_event(stream, "progress")["scanned_bytes"] == 0
        assert total(admin, "mq_searches_running") == 4
        assert "4 searches" in admin.get("/topics/slow/search", status=429)["detail"]
    assert eventually(lambda: total(admin, "mq_searches_running") == 0, WITHIN)
    assert admin.get("/topics/slow/search", timeout_ms=1)["stopped"] == "time"


def test_rights_and_quotas():
    secured = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin"}
    with with_api(1, SaslNode(secured, start=False)).start() as node:
        check_rights(node, Api(node, *ADMIN))
        check_quotas_and_the_limit_of_searches(node, Api(node, *ADMIN))
