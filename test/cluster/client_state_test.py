"""What clients can grow (mq-sizing(7)): an application with a leak is refused, and the largest ordinary ones are not."""
import contextlib
import itertools
import json
import random
import struct
import sys
import time
import uuid

from support import storms
from support.codec import encode_request
from support.group_members import ClassicMember, ConsumerMember, Outsider, ShareAdmin, until_ready
from support.many_shards import Consumer, append, create_with_records
from support.moved_clock import MovedClock, show_memory_limit
from support.node import Node
from support.quorum import Quorum
from support.records import Client, batch, string
from support.traffic import place
from support.transactional import Producer, committed_offset, transactional, visible
from support.wire import eventually, frame

QUICK = ["--set=durability=page-cache", "--set=shards=2", "--set=group.initial.rebalance.delay.ms=0", "--set=connections.max.idle.ms=-1",
         "--set=offsets.topic.num.partitions=2", "--set=transaction.state.log.num.partitions=2"]
SMALL = ["--set=client.state.max.bytes=1048576", *QUICK]
LOADING, NO_COORDINATOR, NOT_ENOUGH_REPLICAS, INVALID_PRODUCER_EPOCH = 14, 15, 19, 47  # the first three are the refusals, which clients retry


def answer(client, request):
    client.send(request)
    return client.receive()


def error_of(client, request, at):
    """Only a leader that is not there yet is asked again."""
    errors = []
    assert eventually(lambda: errors.append(struct.unpack_from(">h", answer(client, request), at)[0]) or errors[-1] not in (3, 5, 6), 60)
    return errors[-1]


def first_refusal(client, requests, at):
    """How many were served, and the error of the next."""
    for count, request in enumerate(itertools.islice(requests, 20_000)):
        if error := error_of(client, request, at):
            return count, error
    raise AssertionError("nothing was refused")


def loaded(node):
    """Waits for both partitions of each coordinator, so that LOADING means a refusal."""
    with Outsider(node, "a", "t") as client:
        for name in "ab":
            Producer(node, name).init().lost()
            assert until_ready(lambda name=name: int.from_bytes(client.ask(9, 2, string(name) + bytes(4))[-2:])) == 0
    return node


@contextlib.contextmanager
def small_node():
    with Node(*SMALL) as node:
        yield loaded(node)


def warning(node):
    conditions = json.loads(node.mq("cluster", "health", "-J", check=False).stdout)["conditions"]
    return "".join(str(each) for each in conditions if each["name"] == "client-state-filling")


def test_similar_groups_that_all_grow_leave_room_to_others():
    with small_node() as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t", "-p", "2")
        assert {error_of(client, storms.commit(f"run-{number}", "t", 2), -2) for number in range(150)} == {0}
        assert {error_of(client, storms.commit(f"run-{number}", "t", 2, "x" * 3000), -2) for number in range(150)} == {0, LOADING}
        assert error_of(client, storms.commit("run-149", "t", 2), -2) == 0
        client.commit({0: 1})


def test_similar_groups_with_members_grow_only_to_the_setting_and_go_on_working():
    with small_node() as node, ClassicMember(node, "", "t") as member:
        node.mq("topic", "create", "t", "-p", "10")
        commits, partitions = [], [dict(partitionIndex=index, committedMetadata="x" * 4000) for index in range(10)]
        for member.group, member.id in [*((f"run-{number}", "") for number in range(60)), ("billing", "")]:
            member.join()
            commits.append(encode_request("OffsetCommit", 2, groupId=member.group, generationIdOrMemberEpoch=member.generation,
                                          memberId=member.id, topics=[dict(name="t", partitions=partitions)]))
        count, error = first_refusal(member, commits, -2)
        assert error == LOADING and 12 < count < 18
        assert error_of(member, commits[0], -2) == error_of(member, commits[-1], -2) == 0


def test_transactions_of_existing_groups_go_on_beside_a_leak():
    transactions_beside_a_leak(lambda node: node)
    transactions_beside_a_leak(lambda node: node.stop() == 0 and loaded(node.start()))


def transactions_beside_a_leak(meanwhile):
    with small_node() as node:
        node.mq("topic", "create", "t", "-p", "40")
        with Outsider(node, "billing", "t") as client:
            assert {error_of(client, storms.commit(f"app-{number}", "t", 40), -2) for number in range(30)} == {0}
            first_refusal(client, (storms.commit(f"run-{number}", "t") for number in itertools.count()), -2)
        producer = Producer(meanwhile(node), "job")
        producer.init()
        with Client(node.port, 60) as client:
            for number in range(30):
                who, group = struct.pack(">qh", producer.id, producer.epoch), string(f"app-{number}")
                assert eventually(lambda: error_of(client, frame(25, 1, string("job") + who + group), 8) == 0, 60)
                assert error_of(client, frame(28, 1, string("job") + group + who + storms.each_partition("t", 40, bytes(10))), -2) == 0
                producer.end(True)


def test_resets_of_share_groups_cannot_fill_the_table():
    with small_node() as node, ShareAdmin(node, "", "t") as client:
        node.mq("topic", "create", "t")
        errors = set()
        for number in range(400):
            client.group = f"run-{number}"
            errors.add(client.reset(0))
        assert errors == {0, LOADING}
        assert error_of(client, storms.commit("billing", "t"), -2) == 0


def test_resets_of_one_share_group_cannot_fill_the_table():
    with small_node() as node, ShareAdmin(node, "greedy", "") as client:
        topics = [f"t{number}" for number in range(20)]
        node.mq("topic", "create", *topics, "-p", "200")
        errors = []
        for client.topic in topics:
            errors.append(client.reset(0))
        assert errors[0] == 0 and errors[-1] == LOADING, errors
        client.topic = topics[0]
        assert client.reset(0) == 0
        assert error_of(client, storms.commit("billing", "t0"), -2) == 0


def test_a_member_that_comes_and_goes_is_not_refused_beside_a_leak():
    with small_node() as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t")
        client.commit({0: 1})
        first_refusal(client, (storms.commit(f"run-{number}", "t") for number in itertools.count()), -2)
        for _ in range(300):
            with ClassicMember(node, "billing", "t") as member:
                member.join().leave()


def test_leaked_producer_ids_are_refused_and_those_of_others_are_not():
    with small_node() as node, Client(node.port, 60) as client:
        node.mq("topic", "create", "t")
        count, error = first_refusal(client, (storms.first_batches("t", 1, number) for number in itertools.count()), 19)
        assert error == NOT_ENOUGH_REPLICAS and count > 1000
        assert b"client.state.max.bytes" in answer(client, storms.first_batches("t", 1, 100_000))
        assert error_of(client, storms.first_batches("t", 1, 0), 19) == 0  # a retry
        assert all(error_of(client, storms.first_batches("t", 1, 100_001 + number, b"orders"), 19) == 0 for number in range(200))
        assert client.offset("t", 0, -1) == (0, count + 200)
        assert eventually(lambda: "has run out of producer ids" in node.mq("explain", check=False).stdout, 60, 0.5)
        node.mq("config", "set", "--broker", "1", "producer.id.expiration.ms=1")
        assert eventually(lambda: error_of(client, storms.first_batches("t", 1, 100_000), 19) == 0, 60)


def test_assignments_and_the_metadata_of_offsets_count_as_the_memory_of_groups():
    with small_node() as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t", "-p", "100")
        assert all(error_of(client, storms.commit(f"run-{number}", "t", 100), -2) == 0 for number in range(10))
        assert first_refusal(client, (storms.commit(f"run-{number}", "t", 100, "x" * 4000) for number in range(10)), -2)[1] == LOADING
    with small_node() as node:
        node.mq("topic", "create", "t")
        with ClassicMember(node, "run-1", "t") as first, ClassicMember(node, "run-2", "t") as second:
            first.join(range(150_000))
            second.join(range(150_000))
            assert error_of(first, storms.commit("run-3", "t"), -2) == LOADING


def test_subscriptions_open_transactions_and_slowly_growing_metadata_count_too():
    with small_node() as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t")
        join = dict(memberId="member", rebalanceTimeoutMs=600_000, subscribedTopicNames=[f"{n:0100}" for n in range(100)], topicPartitions=[])
        joins = (encode_request("ConsumerGroupHeartbeat", 0, groupId=f"run-{n}", **join) for n in itertools.count())
        count, error = first_refusal(client, joins, 9)
        assert error == LOADING and 5 < count < 30
        client.commit({0: 1})
    with small_node() as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t", "-p", "100")
        growing = (storms.commit(f"run-{n}", "t", 100, "x" * size) for size in range(1, 4000, 50) for n in range(5))
        assert first_refusal(client, growing, -2)[1] == LOADING
    with small_node() as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t", "-p", "20")
        assert error_of(client, storms.commit("g", "t", 20, "x" * 4000), -2) == 0
        Producer(node, "first").init()

        def open_transaction(name):
            assert error_of(client, storms.init_transactions(name), 8) == 0
            producer = answer(client, storms.init_transactions(name))[10:20]
            assert error_of(client, frame(25, 1, string(name) + producer + string("g")), 8) == 0
            return frame(28, 1, string(name) + string("g") + producer + storms.each_partition("t", 20, bytes(8) + string("x" * 4000)))
        assert first_refusal(client, (open_transaction(f"job-{n}") for n in range(20)), -2)[1] == LOADING
        client.commit({0: 1})


def test_a_full_budget_refuses_large_assignments_except_those_of_a_working_group():
    with small_node() as node, ClassicMember(node, "", "t") as member:
        node.mq("topic", "create", "t")
        assert error_of(member, storms.commit("run-9", "t"), -2) == 0
        syncs = [encode_request("SyncGroup", 1, **member.join_only().identity(), assignments=[dict(memberId=member.id, assignment=bytes(200_000))])
                 for member.group, member.id in ((f"run-{number}", "") for number in range(10))]
        assert first_refusal(member, syncs, 8) == (3, NO_COORDINATOR)
        assert error_of(member, syncs[0], 8) == error_of(member, syncs[9], 8) == 0


def test_a_start_loads_no_expired_producers():
    for stop in Node.stop, Node.kill:
        with Node() as node:
            node.mq("topic", "create", "t")
            for expected in 1, 2:
                with Client(node.port, 60) as client:
                    assert error_of(client, storms.first_batches("t", 1, 7), 19) == 0
                    assert client.offset("t", 0, -1) == (0, expected)
                stop(node)
                node.arguments = ["--set=producer.id.expiration.ms=1"]
                node.start()


def test_leaked_groups_are_refused_and_all_stored_ones_load_under_a_lower_limit():
    with small_node() as node:
        node.mq("topic", "create", "t")
        with Outsider(node, "billing", "t") as client:
            count, error = first_refusal(client, (storms.commit(f"run-{number}", "t") for number in itertools.count()), -2)
            assert error == LOADING and count > 100 and "client.state.max.bytes" in node.log()
            client.commit({0: 1})
        assert node.stop() == 0
        node.arguments[0] = "--set=client.state.max.bytes=500000"
        loaded(node.start())
        assert all(eventually(lambda: committed_offset(node, f"run-{number}", "t") == 0, 60) for number in range(count))
        with ClassicMember(node, "billing", "t") as member:
            member.join().commit({0: 2})
            assert error_of(member, storms.commit("run-9999", "t"), -2) == LOADING
            node.mq("group", "delete", *(f"run-{number}" for number in range(count)), "--yes")
            assert error_of(member, storms.commit("run-9999", "t"), -2) == 0


def test_a_group_whose_metadata_varies_in_length_goes_on_beside_a_leak():
    with small_node() as node, Outsider(node, "billing", "t") as client:
        node.mq("topic", "create", "t")
        first_refusal(client, (storms.commit(f"run-{number}", "t") for number in itertools.count()), -2)
        assert all(error_of(client, storms.commit("billing", "t", 1, "x" * size), -2) == 0 for size in [10, 4000] * 200)


def test_leaked_transactional_ids_are_refused_and_those_of_others_are_not():
    with small_node() as node, Client(node.port, 60) as client:
        Producer(node, "job-0").init()
        count, error = first_refusal(client, (storms.init_transactions(f"job-{number}") for number in itertools.count()), 8)
        assert error == LOADING and count > 100 and "client.state.max.bytes" in node.log()
        Producer(node, "job-0").init()
        Producer(node, "billing").init()
        assert eventually(lambda: "the id 'job-*'" in node.mq("explain", check=False).stdout, 60, 0.5)


def test_random_names_do_not_keep_other_applications_out():
    choices = random.Random(1).choices
    names = ["".join(choices("ghijklmnopqrstuvwxyz", k=12 + number % 12)) for number in range(6000)]
    with small_node() as node, Outsider(node, "billing", "t") as client:
        for topic in "tu":
            node.mq("topic", "create", topic)
        Producer(node, "first").init()
        assert {error_of(client, storms.commit(name, "t"), -2) for name in names} == {0, LOADING}
        assert {error_of(client, storms.init_transactions(name), 8) for name in names} == {0, LOADING}
        assert {error_of(client, storms.first_batches("t", 1, i, name.encode()), 19) for i, name in enumerate(names)} == {0, NOT_ENOUGH_REPLICAS}
        client.commit({0: 1})
        Producer(node, "billing").init()
        assert error_of(client, storms.first_batches("u", 1, 1, b"billing"), 19) == 0


def test_random_endings_do_not_keep_out_a_name_of_the_same_length():
    choices = random.Random(1).choices
    with small_node() as node, Client(node.port, 60) as client:
        node.mq("topic", "create", "t")
        first_refusal(client, (storms.commit("tmp-" + "".join(choices("ghijklmnop", k=8)), "t") for _ in itertools.count()), -2)
        assert error_of(client, storms.commit("billing-prod", "t"), -2) == 0
        assert eventually(lambda: "tmp-????????" in warning(node), 60)


def test_at_the_limit_of_connections_a_member_between_heartbeats_is_not_idle():
    with Node("--set=max.connections=2", *QUICK) as node, ClassicMember(node, "g", "t") as member:
        member.join()
        with Client(node.port, 60) as idle:
            idle.ask(18, 0, b"")
            time.sleep(6)
            with Client(node.port, 60) as new:
                new.ask(18, 0, b"")
                member.heartbeat()


def test_a_fetch_session_ends_with_its_connection_and_a_list_without_memory_is_still_served():
    def session_of(partitions):
        with Consumer(node, range(partitions)) as consumer:
            assert sum(map(len, consumer.fetch_all().values())) == partitions
            return consumer.session

    with Node(*SMALL, "--set=max.incremental.fetch.session.cache.slots=1") as node:
        create_with_records(node, 200, batch([b"x"], 1000))
        assert session_of(100) == 0
        for _ in range(5):
            assert eventually(lambda: session_of(50) != 0, 30)


def test_health_warns_first_and_the_limit_and_the_expiry_change_without_a_restart():
    with small_node() as node, Client(node.port, 60) as client:
        ids = (storms.init_transactions(f"job-{number}") for number in itertools.count())
        assert not warning(node)
        assert not any(error_of(client, request, 8) for request in itertools.islice(ids, 1600))
        assert "transactional ids named 'job-*'" in warning(node)
        for change in "client.state.max.bytes=1500000", "transactional.id.expiration.ms=1":
            assert first_refusal(client, ids, 8)[0] > 500
            node.mq("config", "set", "--broker", "1", change)
            assert eventually(lambda: error_of(client, next(ids), 8) == 0, 60)
        assert eventually(lambda: not warning(node), 60)


def test_a_group_without_members_and_offsets_goes_at_the_next_check_and_offsets_only_when_they_expire():
    with Node(*SMALL, start=False) as node:
        clock = MovedClock(node)
        loaded(node.start()).mq("topic", "create", "t")
        with ClassicMember(node, "query-1", "t") as classic, ConsumerMember(node, "query-2", "t") as consumer, \
                Outsider(node, "billing", "t") as client:
            classic.join().leave()
            consumer.join().leave()
            client.commit({0: 1})
            assert client.ask(16, 0, b"").count(b"query") == 2
            clock.advance(11)
            assert eventually(lambda: b"query" not in client.ask(16, 0, b""), 60)
            assert committed_offset(node, "billing", "t") == 1
            node.mq("config", "set", "--all-brokers", "offsets.retention.minutes=10")
            assert eventually(lambda: committed_offset(node, "billing", "t") == -1, 60)


def test_silent_producers_make_room_for_groups_and_may_return_unless_they_are_fenced():
    # With two shards, that of t could make enough room before that of u has forgotten anything.
    with Node(*SMALL, "--set=shards=1", "--set=transaction.max.timeout.ms=9000000", start=False) as node:
        clock = MovedClock(node)
        loaded(node.start()).mq("topic", "create", "t", "u", "few")
        fenced, returns, stays_open = (Producer(node, name, 9_000_000).init() for name in ("fenced", "returns", "open"))
        for producer in fenced, returns, stays_open:
            assert producer.add("u", [0]) == producer.write("u", 0, [producer.name.encode()]) == 0
        assert returns.end(True) == 0
        Producer(node, "fenced").init()
        with Client(node.port, 60) as client:
            for topic, number in [("few", 1 << 34), *(("u", (1 << 33) + number) for number in range(100))]:
                client.send(storms.first_batches(topic, 1, number))
                client.receive()
            first_refusal(client, (storms.first_batches("t", 1, number) for number in itertools.count(1 << 32)), 19)
            clock.advance(16)
            assert eventually(lambda: len(node.mq("txn", "producers", "u", "-J").stdout.splitlines()) == 1, 60)
            assert node.mq("txn", "producers", "few", "-J").stdout  # forgetting it would free next to nothing
            assert eventually(lambda: not warning(node), 60)
            assert not any(error_of(client, storms.commit(f"app-{number}", "t"), -2) for number in range(250))
            assert append(client, 0, batch([b"x"], int(time.time() * 1000), 1 << 32, 0, 1)) == 0
        assert fenced.write("u", 0, [b"zombie"]) == INVALID_PRODUCER_EPOCH
        assert returns.add("u", [0]) == returns.write("u", 0, [b"again"]) == returns.end(True) == stays_open.end(True) == 0
        assert eventually(lambda: visible(node, "u", 0) == [b"returns", b"open", *[b"x"] * 100, b"again"], 60)


def test_a_small_application_starts_after_a_failover_has_doubled_the_state():
    replicas = ["--set=transaction.state.log.replication.factor=2", "--set=min.insync.replicas=1"]
    with Quorum(1, *SMALL, *replicas, brokers=2) as cluster, Client(cluster[2].port, 60) as stays, Client(cluster[3].port, 60) as goes:
        def is_given(name, *clients):
            return eventually(lambda: any(error_of(client, storms.init_transactions(name), 8) == 0 for client in clients), 60)

        assert until_ready(lambda: int.from_bytes(stays.ask(10, 1, string("a") + b"\1")[4:6])) == 0
        assert all(is_given(f"sink-{number}", stays, goes) for number in range(4200))
        goes.close()
        assert cluster[3].stop() == 0
        assert all(is_given(f"{name}-{number}", stays) for name in ("sink", "billing") for number in range(48))
        assert error_of(stays, storms.init_transactions("sink-9999"), 8) == LOADING


def test_the_producers_of_old_records_cause_no_refusal_after_a_copy_or_a_crash():
    def deploys(node, first, hours_ago):
        with Client(node.port, 60) as client:
            data = [batch([b"x"], int(time.time() - 3600 * hours_ago) * 1000, first + number, 0, 0) for number in range(2000)]
            return not any(until_ready(lambda each=each: append(client, 0, each)) for each in data)

    with Quorum(1, *SMALL, brokers=2) as cluster:
        place(cluster[2], "t", [2], min_insync_replicas=1)
        assert deploys(cluster[2], 10_000, 2)
        plan = cluster[2].base / "plan.json"
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [3]}]}))
        cluster[2].mq("reassign", "apply", str(plan))
        assert deploys(cluster[3], 20_000, 0)
    with small_node() as node:
        node.mq("topic", "create", "t")
        assert deploys(node, 10_000, 2)
        node.kill()
        assert deploys(node.start(), 20_000, 0)


def test_one_application_may_fill_the_budget_with_groups_and_they_go_on_working():
    with small_node() as node, Client(node.port, 60) as client:
        node.mq("topic", "create", "t", "-p", "101")
        count, _ = first_refusal(client, (storms.commit(f"tenant-{number}", "t", 100) for number in itertools.count()), -2)
        assert count > 90
        for number in range(count):
            with ClassicMember(node, f"tenant-{number}", "t") as member:
                member.join().commit({100: 1}).leave()


def test_consumers_may_use_every_fetch_session_and_the_memory_of_their_lists():
    with Node(*SMALL, "--set=max.incremental.fetch.session.cache.slots=31") as node, contextlib.ExitStack() as stack:
        create_with_records(node, 5, batch([b"x"], 1000))
        consumers = [stack.enter_context(Consumer(node, range(5))) for _ in range(32)]
        assert all(len(consumer.fetch_all()) == 5 for consumer in consumers)
        assert [consumer.session != 0 for consumer in consumers] == [True] * 31 + [False]


def test_topics_may_use_every_replica():
    with Node("--set=max.partitions=500") as node:
        node.mq("topic", "create", "t", "-p", "500")
        assert "max.partitions" in node.mq("topic", "create", "u", check=False).stderr


def responses(clients, requests):
    for index, client in enumerate(clients):
        client.send(b"".join(requests[index::len(clients)]))
    return [clients[index % len(clients)].receive() for index in range(len(requests))]


def served(clients, requests, error_at):
    answers = responses(clients, requests)
    errors = {int.from_bytes(each[error_at:error_at + 2]) for each in answers}
    assert errors == {0}, errors
    return answers


def commit_a_record_each(clients, names):
    """To the topic u, in new transactions. Produce v12 adds the partition itself."""
    producers = [each[10:20] for each in served(clients, list(map(storms.init_transactions, names)), 8)]
    writes, ends = [], []
    for name, producer in zip(names, producers, strict=True):
        number, epoch = struct.unpack(">qh", producer)
        topic = dict(name="u", partitionData=[dict(index=0, records=transactional([b"x"], number, epoch, 0))])
        writes.append(encode_request("Produce", 12, transactionalId=name, acks=-1, timeoutMs=120_000, topicData=[topic]))
        ends.append(encode_request("EndTxn", 5, transactionalId=name, producerId=number, producerEpoch=epoch, committed=True))
    served(clients, writes, 13)
    served(clients, ends, 9)


def join_and_leave(clients, count):
    groups, one = [string(f"query-{uuid.uuid4()}") for _ in range(count)], struct.pack(">i", 1)
    join = struct.pack(">iih", 600_000, 600_000, 0) + string("consumer") + one + string("range") + struct.pack(">ih", 13, 0) + one + string("t") + bytes(4)
    joined = served(clients, [frame(11, 2, group + join) for group in groups], 8)
    leaders = [(group, each[21:23 + int.from_bytes(each[21:23])]) for group, each in zip(groups, joined, strict=True)]
    served(clients, [frame(14, 1, group + one + leader + one + leader + bytes(4)) for group, leader in leaders], 8)
    served(clients, [frame(13, 1, group + leader) for group, leader in leaders], 8)


def carry(producers, ids_an_hour, groups_an_hour, *settings, days=14):
    """Hourly deployments on as many partitions as producers, a sink with a new id for each transaction, and throwaway groups."""
    with Node(*QUICK, *settings, start=False) as node, contextlib.ExitStack() as stack:
        clock, numbers = MovedClock(node), itertools.count(1 << 32)
        show_memory_limit(node, 1 << 30)
        loaded(node.start()).mq("topic", "create", "u", "-p", "1")
        node.mq("topic", "create", "t", "-p", str(producers))
        clients = [stack.enter_context(Client(node.port, 120)) for _ in range(min(ids_an_hour, 64))]
        assert all(eventually(lambda index=index: clients[0].offset("t", index, -1)[0] == 0, 60) for index in range(producers))
        for hour in range(24 * days):
            for response in responses(clients, [storms.first_batches("t", producers, next(numbers)) for _ in range(producers)]):
                assert len(response) == 19 + 36 * producers and not any(response[20:-4:36]), hour
            commit_a_record_each(clients, [f"orders-sink-{next(numbers)}" for _ in range(ids_an_hour)])
            join_and_leave(clients, groups_an_hour)
            clock.advance(60)
            if hour % 24 == 23:
                print(f"day {hour // 24 + 1}: {node.rss_kb() >> 10} MiB", file=sys.stderr)
        assert eventually(lambda: clients[0].offset("u", 0, -1) == (0, 2 * ids_an_hour * 24 * days), 60)  # records and markers
        assert "client-state-full" not in node.log_path.read_text() and not warning(node)
        assert node.rss_kb(peak=True) < 1 << 20


def test_a_node_carries_deployments_checkpoints_and_throwaway_groups():
    carry(12, 7, 2, "--set=client.state.max.bytes=1048576")


def two_weeks_at_full_size():
    carry(200, 64 * 60, 600)
