"""The requests and bytes of commands must not grow with groups times partitions, or with the size of batches."""
import collections
import contextlib
import json
import re
import time

from support.acls import Guarded
from support.codec import decode_response
from support.consumers import QUICK
from support.group_members import PATIENT, ClassicMember, ConsumerMember, Outsider, ShareAdmin, append
from support.logins import flags
from support.metrics import Watched
from support.node import Node
from support.proxy import Proxy, Session, with_versions
from support.records import Client
from support.wire import eventually

FETCH, OFFSET_FETCH, FIND_COORDINATOR, DESCRIBE_GROUPS, API_VERSIONS, EXPLAIN = 1, 9, 10, 15, 18, 23001
INVALID_REQUEST = 42
HOUR_MS = 3_600_000


def run(node, line, **options):
    """Returns the command's result, and the number of its requests by name."""
    result = node.mq(*line.split(), "-v", **options)
    return result, collections.Counter(re.findall(r": (\w+) v\d+, \d+ bytes?$", result.stderr, re.M))


def rows(result):
    return [json.loads(line) for line in result.stdout.splitlines()]


def offset_lines(groups, partitions, offset_of, **fields):
    return "".join(json.dumps({"group": f"g{group}", "topic": "t", "partition": partition, "offset": offset_of(group), **fields}) + "\n"
                   for group in range(groups) for partition in range(partitions))


def fill_by_the_hour(node, partitions, hours):
    """Each partition of t gets one batch of 10 records for each hour, the oldest first."""
    node.mq("topic", "create", "t", "-p", str(partitions))
    now = int(time.time() * 1000)
    for hour in range(hours):
        for partition in range(partitions):
            append(node, "t", partition, 10, now - (hours - hour) * HOUR_MS)


def check_lags(node, broker, groups):
    """Group n is at offset n of 3 partitions with 4 hours of records. Returns the requests of both commands."""
    expected = {f"g{group}": (3 * (40 - group), 4 - group // 10) for group in range(groups)}
    listed, listing = run(node, f"group lag --all -J -b {broker}")
    described, describing = run(node, f"group describe -J -b {broker} {' '.join(expected)}")
    for result in listed, described:
        assert {row["group"]: (row["lag"], round(float(row["lagSeconds"]) / 3600)) for row in rows(result)} == expected
    return listing, describing


def test_the_lag_of_many_groups_takes_few_requests_and_no_records():
    with Node(*QUICK) as node:
        fill_by_the_hour(node, 3, 4)
        node.mq("group", "import", input=offset_lines(40, 3, lambda group: group))
        listing, describing = check_lags(node, node.address, 40)
        assert listing["Fetch"] == listing["OffsetFetch"] == 0 and listing.total() < 10, listing
        assert describing["Fetch"] == 0 and describing.total() < 15, describing
        result, requests = run(node, "group list -t t --no-headers")
        assert len(result.stdout.splitlines()) == 40 and requests.total() < 15, requests


class WithoutRoutes(Session):
    """A broker that serves only Kafka's requests. Counts how often each partition is in a fetch."""

    def answer(self, api, version, request):
        response = super().answer(api, version, request)
        if api == FETCH:
            for topic in decode_response("Fetch", version, response).responses:
                self.server.fetched.update(partition.partitionIndex for partition in topic.partitions)
        if api == API_VERSIONS and version == 3:
            return with_versions(response, {EXPLAIN: (99, 99), **self.server.versions})
        return response


@contextlib.contextmanager
def older_broker(versions):
    with Node(*QUICK, start=False) as node, Proxy(node, WithoutRoutes) as proxy:
        proxy.versions, proxy.fetched = versions, collections.Counter()
        yield node.start(), proxy


def test_without_routes_an_offset_is_fetched_once_for_all_groups():
    with older_broker({}) as (node, proxy):
        fill_by_the_hour(node, 3, 4)
        node.mq("group", "import", input=offset_lines(40, 3, lambda group: group))
        for requests in check_lags(node, proxy.address, 40):
            assert requests["Explain"] == 0 and requests.total() < 25, requests
        assert proxy.fetched == {0: 2, 1: 2, 2: 2}  # the first fetch of each command brings all four batches


def test_a_broker_that_takes_one_group_in_a_request():
    with older_broker({FIND_COORDINATOR: (0, 3), OFFSET_FETCH: (1, 7), DESCRIBE_GROUPS: (0, 5)}) as (node, proxy):
        fill_by_the_hour(node, 3, 4)
        node.mq("group", "import", "-b", proxy.address, input=offset_lines(12, 3, lambda group: group))
        check_lags(node, proxy.address, 12)


def test_without_routes_large_batches_give_their_times_too():
    with older_broker({}) as (node, proxy):
        node.mq("topic", "create", "t", "-p", "3", "-c", "compression.type=uncompressed")
        now = int(time.time() * 1000)
        for hours in 2, 1:
            for partition in "012":
                node.mq("produce", "t", "-J", "-p", partition, input=json.dumps({"value": "x" * 100_000, "ts": now - hours * HOUR_MS}))
        node.mq("group", "import", input=offset_lines(20, 3, lambda group: group % 2))
        result, _ = run(node, f"group describe -J -b {proxy.address} " + " ".join(f"g{group}" for group in range(20)))
        assert [[round(row["lagSeconds"] / 3600) for row in group["partitions"]] for group in rows(result)] == [[2] * 3, [1] * 3] * 10
        assert max(proxy.fetched.values()) <= 4, proxy.fetched  # each offset with the other partitions, and then alone


def test_the_brokers_totals_equal_those_of_the_command():
    with Node(*flags(PATIENT), start=False) as node, Proxy(node, WithoutRoutes) as proxy:
        proxy.versions, proxy.fetched = {}, collections.Counter()
        fill_by_the_hour(node.start(), 2, 2)
        node.mq("topic", "create", "markers")
        node.mq("produce", "markers", "--txn", "x", input="a\n")
        node.mq("topic", "create", "gone")
        with ClassicMember(node, "classic", "t").join().commit({0: 12}), ConsumerMember(node, "consumer", "t").join(), \
                Outsider(node, "beyond", "t").commit({0: 99, 1: 10}), Outsider(node, "marker", "markers").commit({0: 1}), \
                Outsider(node, "done", "t").commit({1: 20}), ShareAdmin(node, "share", "t") as share, \
                ClassicMember(node, "orphan", "gone").join():
            assert share.reset(15) == 0
            node.mq("topic", "delete", "gone", "--yes")

            def totals(broker):
                result, _ = run(node, f"group lag --all -J -b {broker}")
                return [row | {"lagSeconds": row["lagSeconds"] and round(float(row["lagSeconds"]) / 3600)} for row in rows(result)]
            assert totals(node.address) == totals(proxy.address)
            assert [(row["group"], row["members"], row["lagSeconds"], row["unknown"]) for row in totals(node.address)] == [
                ("beyond", 0, 1, 1), ("classic", 1, 2, 0), ("consumer", 1, 2, 0), ("done", 0, 0, 0), ("marker", 0, 0, 0),
                ("orphan", 1, None, 1), ("share", 0, 1, 0)]


def check_age_after_compaction(*producer_flags):
    with Watched(*QUICK, "--set", "log.cleaner.backoff.ms=50", start=False) as node, Proxy(node, WithoutRoutes) as proxy:
        proxy.versions, proxy.fetched = {}, collections.Counter()
        node.start().mq(*"topic create t -c cleanup.policy=compact -c segment.ms=100 -c min.cleanable.dirty.ratio=0".split())

        def put(hours):
            record = {"key": "k", "value": str(hours), "ts": int(time.time() * 1000) - hours * HOUR_MS}
            node.mq("produce", "t", "-J", *producer_flags, input=json.dumps(record))

        def is_compacted():
            put(1)
            return "5" not in node.mq("consume", "t", "-e", "-o", "start").stdout.split()
        put(5)
        node.mq("group", "import", input=offset_lines(1, 1, lambda _: 0))
        assert eventually(lambda: re.search(r'lag_seconds\{.*"g0".*\} 18\d{3}\b', node.get("/metrics")[2]), 30)
        assert eventually(is_compacted, 30, 0.2)
        for broker in node.address, proxy.address:
            for subject in "--all", "g0":
                row, = rows(node.mq("group", "lag", subject, "-J", "-b", broker))
                assert round(float(row["lagSeconds"]) / 3600) == 1, (broker, subject, row)


def test_a_record_that_compaction_has_removed_has_no_age():
    check_age_after_compaction("--no-idempotent")


def test_a_batch_that_compaction_has_emptied_has_no_age():
    check_age_after_compaction()


def test_the_lag_needs_only_describe_and_a_hidden_topic_stays_unknown():
    with Guarded() as node:
        node.run("acl add --allow ANONYMOUS --op All -t * -g *")
        node.add_users("viewer")
        fill_by_the_hour(node, 1, 1)
        node.run("topic create hidden")
        node.run("acl add --allow viewer --op describe -t t -g shown -g partial")
        node.run("acl add --allow viewer --op describe --cluster")
        with Outsider(node, "shown", "t").commit({0: 4}), Outsider(node, "denied", "t").commit({0: 4}), \
                ClassicMember(node, "partial", "hidden").join():
            result = node.run("group lag --all -J", "viewer", check=False)
            assert result.returncode == 4 and "group 'denied'" in result.stderr, result
            assert [(row["group"], row["lag"], row["unknown"]) for row in rows(result)] == [
                ("denied", None, None), ("partial", 0, 1), ("shown", 6, 0)]
            assert round(rows(node.run("group lag shown -J", "viewer"))[0]["lagSeconds"] / 3600) == 1


def test_the_route_for_times_needs_describe_on_the_topic():
    with Guarded() as node, Client(node.port) as client:
        node.run("topic create shown hidden")
        node.run("acl add --allow ANONYMOUS --op describe -t shown")
        for topic in "shown", "hidden":
            node.run(f"produce {topic}", input="a\n")
        arguments = json.dumps({"topics": ["shown", "hidden"], "partitions": [0, 0], "offsets": [0, 0]}).encode()
        shown, hidden = json.loads(client.call("Explain", 0, subject="partitions.times", arguments=arguments).json)["times"]
        assert shown > 0 and hidden is None


def test_the_route_for_times_checks_its_arguments():
    with Node(*QUICK) as node, Client(node.port) as client:
        fill_by_the_hour(node, 1, 1)

        def call(**arguments):
            return client.call("Explain", 0, subject="partitions.times", arguments=json.dumps(arguments).encode())
        times = json.loads(call(topics=["t", "t", "t", "absent"], partitions=[0, 0, 1, 0], offsets=[9, 2**63 - 1, 0, 0]).json)["times"]
        assert times[0] > 0 and times[1:] == [None] * 3, times
        valid = {"topics": ["t"], "partitions": [0], "offsets": [0]}
        for wrong in {}, valid | {"offsets": []}, valid | {"offsets": [-1]}, valid | {"topics": [1]}, {name: items * 3001 for name, items in valid.items()}:
            assert call(**wrong).errorCode == INVALID_REQUEST, wrong


def test_an_import_sends_only_a_commit_for_each_group():
    with Node(*QUICK) as node:
        fill_by_the_hour(node, 2, 1)
        groups = 1100  # more than are read ahead at once
        lines = offset_lines(groups, 2, lambda group: group % 10, leaderEpoch=0) + offset_lines(1, 1, lambda _: 3, leaderEpoch=7)
        _, requests = run(node, "group import", input=lines)
        assert requests.pop("OffsetCommit") == groups + 1 and requests.total() < 120, requests
        result, requests = run(node, "group export --all")
        assert requests.total() < 30, requests
        expected = {(f"g{group}", partition): (group % 10, 0) for group in range(groups) for partition in range(2)} | {("g0", 0): (3, None)}
        assert {(row["group"], row["partition"]): (row["offset"], row.get("leaderEpoch")) for row in rows(result)} == expected
        with ConsumerMember(node, "g1050", "t").join():
            assert node.mq("group", "import", input=offset_lines(groups, 1, lambda _: 0), check=False).returncode == 6
        assert run(node, "group export --all")[0].stdout == result.stdout


def test_an_import_checks_the_rights_of_all_groups_before_it_commits():
    with Guarded() as node:
        node.add_users("app")
        node.run("topic create t u")
        node.run("acl add --allow app --op read -t t -g g0 -g g1 -g g2")
        node.run("acl add --allow app --op describe -t u -g g3")
        allowed = offset_lines(3, 1, lambda _: 0)
        for group, topic, cause in ("g3", "t", "GROUP_AUTH"), ("g4", "t", "GROUP_AUTH"), ("g2", "u", "TOPIC_AUTH"):
            line = json.dumps({"group": group, "topic": topic, "partition": 0, "offset": 0})
            assert cause in node.denied("group import", "app", input=allowed + line)
        assert node.run("group export --all").stdout == ""
        assert node.run("group import", "app", input=allowed).stdout.count("imported") == 3


def test_a_clone_and_a_diff_take_many_partitions_in_a_request():
    with Node(*QUICK) as node:
        node.mq("topic", "create", "t", "-p", "300")
        node.mq("produce", "t", "-K:", input="".join(f"{key}:v\n" for key in range(3000)))
        result, requests = run(node, "topic clone t copy")
        _, comparing = run(node, "topic diff t copy")
        assert comparing.total() < 40, comparing
        assert "3000 records" in result.stdout and requests["Produce"] < 10, requests
        for topic, partition, value in ("t", 0, "a"), ("copy", 1, "b"), ("t", 2, "c"), ("copy", 2, "d"), ("copy", 299, "e"):
            node.mq("produce", topic, "-p", str(partition), input=f"{value}\n" * 2)
        result, _ = run(node, "topic diff t copy -J", check=False)
        assert [(row["what"], row["first"] == "end", row["second"] == "end") for row in rows(result)] == [
            ("partition 0: length", False, True), ("partition 1: length", True, False), ("partition 2: value", False, False),
            ("partition 299: length", True, False)]
