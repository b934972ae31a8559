"""What pages, streams, lists and batches of the API cost, in bytes read and in allocations."""
import contextlib
import heapq
import itertools
import json
import random
import statistics
import time

from support import openmetrics
from support.allocation_counter import AllocationCounter
from support.api import Api, api_node, with_api
from support.api_data import SMALL, WITHIN, create, post_all
from support.logins import ADMIN, SaslNode
from support.node import Node
from support.records import Client
from support.wire import eventually

LONG_LIST = 1500


@contextlib.contextmanager
def counted_node():
    with with_api(1, Node(*SMALL, start=False)) as node:
        counter = AllocationCounter(node)
        yield node.start().api, counter


def fetched_bytes(api):
    return openmetrics.total(openmetrics.parse(api.request("GET", "/metrics").body.decode()), "mq_log_fetch_bytes")


def places(records):
    return [(record["ts"], record["partition"], record["offset"]) for record in records]


def pages(api, path, argument, result, **query):
    """Follows a result's cursor until it ends."""
    page = api.get(path, **query)
    yield page
    while page[result] is not None and not (result == "cursor" and page["at_end"]):
        page = api.get(path, **query, **{argument: page[result]})
        yield page


def test_a_later_page_reads_only_the_partitions_that_may_reach_it():
    with api_node(*SMALL) as node:
        api, chance = node.api, random.Random(1)
        path = create(api, "wide", 200)
        # Timestamps repeat, and are out of order within a partition.
        records = [{"partition": n % 200, "ts": n // 3 + chance.randrange(100), "value": chance.choice("ab")} for n in range(1200)]
        for record, placed in zip(records, post_all(api, path, records), strict=True):
            record["offset"] = placed["offset"]

        for argument, result, query in ("cursor", "cursor", {"limit": 10}), ("before", "previous", {"last": 10}):
            read = [fetched_bytes(api)]
            read += [fetched_bytes(api) for _ in itertools.islice(pages(api, path, argument, result, **query), 11)]
            assert read[-1] - read[1] < read[1] - read[0], read

        for grep in ".", "a", "b", ".":
            logs = [places(record for record in records[partition::200] if grep in (".", record["value"])) for partition in range(200)]
            forward = [page["records"] for page in pages(api, path, "cursor", "cursor", limit=37, grep=grep)]
            assert places(itertools.chain(*forward)) == list(heapq.merge(*logs))
            backward = [page["records"][::-1] for page in pages(api, path, "before", "previous", last=37, grep=grep)]
            assert places(itertools.chain(*backward)) == list(heapq.merge(*(log[::-1] for log in logs), reverse=True))


def test_a_record_takes_few_allocations_on_its_way_in_and_out():
    count = 20_000
    with counted_node() as (api, counter):
        path = create(api, "long", 2)
        records = [{"key": str(n), "value": json.dumps({"id": n, "note": "x" * 100})} for n in range(count)]
        before = counter.read()
        for first in range(0, count, 5000):
            post_all(api, path, records[first:first + 5000])
        assert (counter.read() - before) / count < 25

        before, streamed, cursors = counter.read(), [], []
        with api.events(path, offset=0) as stream:
            while len(streamed) < count:
                name, data = next(stream)
                if name == "record":
                    streamed.append(data)
                else:
                    cursors.append((len(streamed), data["cursor"]))
        assert (counter.read() - before) / count < 12
        assert sorted((int(record["key"]), record["value"]) for record in streamed) == list(enumerate(r["value"] for r in records))
        assert [sent for sent, _ in cursors] == list(range(0, count, 500))
        for sent, cursor in cursors:
            assert api.get(path, cursor=cursor, limit=1)["records"] == [streamed[sent]]


def test_tails_that_are_not_read_leave_memory_for_other_reads():
    with api_node(*SMALL) as node, contextlib.ExitStack() as tails:
        path = create(node.api, "long", 2)
        for _ in range(11):
            post_all(node.api, path, [{"value": "x" * 800}] * 1000)
        streams = []
        for _ in range(6):
            streams.append(tails.enter_context(node.api.events(path, offset=0)))
            time.sleep(0.2)  # a slow page would keep the tail's pages small
        node.api.get(path, limit=1)
        # If that read had waited for memory, the broker would have closed a tail.
        for stream in streams:
            assert len(list(itertools.islice(stream, 11_000))) == 11_000


def test_both_parsers_of_a_body_agree():
    """A number beyond 64 bits sends a body to the second parser."""
    with api_node(*SMALL) as node:
        path = create(node.api, "t")
        for member in [rb'"value":"\ud83d\ude00\u0000\u007f"', rb'"value":"\ud83d"', rb'"value":"\ude00"', rb'"value":"\ud83d\u0041"',
                       b'"value":"\xff"', b'"value":"\n"', b'"value":"a","value":"b"', b'"value":"v","ts":3.0', b'"value":"v","ts":-0',
                       b'"value":"v","ts":1e999', b'"value":"v","ts":9223372036854775808', b'"value":"v","ts":01', b'"value":tru',
                       b'"value":' + b"[" * 29 + b"]" * 29, b'"value":' + b"[" * 30 + b"]" * 30,
                       b'"value":[' + b"0," * 200_000 + b"0]"]:
            outcomes = []
            for number in b"1.00000000000000000000", b"1000000000000000000000":
                body = b'{"records":[{"value":[%s]},{"ts":1,%s}]}' % (number, member)
                response = node.api.request("POST", f"{path}/batch", body.replace(b'"ts":1,', b"") if b'"ts"' in member else body,
                                            dry_run=True)
                outcomes.append(response.json["records"][1] if response.status == 200 else response.json)
            assert outcomes[0] == outcomes[1], member[:50]


def commit(client, group):
    topics = [{"name": "t0", "partitions": [{"partitionIndex": 0, "committedOffset": 0}]}]
    assert eventually(lambda: client.call("OffsetCommit", 7, groupId=group, generationIdOrMemberEpoch=-1,
                                          topics=topics).topics[0].partitions[0].errorCode == 0, WITHIN)


def set_quotas(client, users):
    entries = [{"entity": [{"entityType": "user", "entityName": user}], "ops": [{"key": "producer_byte_rate", "value": 1e6}]}
               for user in users]
    assert not any(entry.errorCode for entry in client.call("AlterClientQuotas", 0, entries=entries).entries)


def test_a_later_page_of_a_long_list_does_not_visit_all_items():
    with counted_node() as (api, counter), Client(api.node.port) as client:
        create(api, "t0")
        api.node.mq("group", "seek", "g", "t0=0")
        names = [f"a-name-that-is-too-long-for-a-short-string-{n:04}" for n in range(LONG_LIST)]
        for name in names:
            commit(client, name)
        set_quotas(client, names)

        for path, query in [("/groups", {}), ("/groups", {"state": "Empty", "contains": "name"}), ("/groups", {"sort": "lag"}),
                            ("/quotas", {})]:
            counts = [counter.read() for _ in itertools.islice(pages(api, path, "after", "next", limit=2, **query), 20)]
            assert statistics.median(b - a for a, b in itertools.pairwise(counts)) < LONG_LIST, (path, query, counts)
        assert [item["group"] for item in api.items("/groups", sort="group", descending=True)] == ["g", *names[::-1]]

        for path, add in ("/groups", lambda: commit(client, "z")), ("/quotas", lambda: set_quotas(client, ["z"])):
            listed = pages(api, path, "after", "next")
            total = [next(listed)["total"] for _ in range(3)][-1]
            add()
            assert {page["total"] for page in listed} == {total + 1}


def test_a_later_page_shows_only_transactions_that_match_its_filters():
    with api_node(*SMALL) as node, Client(node.port) as client:
        create(node.api, "t0")
        client.call("FindCoordinator", 1, key="x", keyType=1)

        def initialize(name):
            answer = client.call("InitProducerId", 1, transactionalId=name, transactionTimeoutMs=60_000)
            return answer.errorCode == 0 and answer

        producers = [eventually(lambda n=n: initialize(f"x{n:03}"), WITHIN) for n in range(600)]
        after = node.api.get("/transactions", state="Empty", limit=590)["next"]
        client.call("AddPartitionsToTxn", 1, v3AndBelowTransactionalId="x599", v3AndBelowProducerId=producers[-1].producerId,
                    v3AndBelowProducerEpoch=producers[-1].producerEpoch, v3AndBelowTopics=[{"name": "t0", "partitions": [0]}])
        items = node.api.get("/transactions", state="Empty", after=after)["items"]
        assert [item["state"] for item in items] == ["Empty"] * 9


def test_a_cached_list_serves_only_its_user_and_only_while_that_is_allowed():
    secured = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin"}
    with with_api(1, SaslNode(secured, start=False)).start() as node:
        admin, eve = Api(node, *ADMIN), Api(node, *node.add_user("eve"))
        node.mq("acl", "add", "--allow", "bob", "--op", "read", *itertools.chain(*(("-t", f"t{n}") for n in range(600))))
        after = admin.get("/acls")["next"]
        assert admin.get("/acls", after=after)["total"] == 600
        eve.get("/acls", status=403, after=after)
        node.mq("acl", "add", "--allow", "eve", "--op", "describe", "--cluster")
        assert eventually(lambda: eve.request("GET", "/acls", after=after).status == 200, WITHIN)
        node.mq("acl", "add", "--deny", "eve", "--op", "describe", "--cluster")
        eve.get("/acls", status=403, after=after)
