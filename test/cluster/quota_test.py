"""Quotas as clients meet them, and `mq quota`. A slow machine only shortens throttle times, so most bounds are upper ones."""
import json
import time

from support.logins import Client, SaslNode, flags
from support.node import Node
from support.wire import read_metadata

THROTTLING_QUOTA_EXCEEDED = 89
SHORT_WINDOW = {"quota.window.num": 2}  # a client may use one second's worth at once


def test_produce_bytes_count_per_user_across_connections_and_shards():
    with SaslNode({"shards": 2}) as node:
        node.mq("topic", "create", "t")
        alice, bob = node.add_user("alice"), node.add_user("bob")
        node.mq("quota", "set", "--default-user", "producer_byte_rate=1000")
        with node.client(*alice) as one, node.client(*alice, client_id="other") as two, node.client(*bob) as other:
            assert two.produce("t", 1) == 0  # the first Produce of a connection would wait for the debt
            assert 499_000 < one.produce("t", 510_000) < 501_000
            assert two.produce("t", 1) > 400_000 and other.produce("t", 1) == 0
            assert node.mq("consume", "t", "-e", "-f", "%o ").stdout == "0 1 2 3 "

            two.socket.settimeout(1)
            try:
                raise AssertionError(f"a throttled connection was read: {two.is_served()}")
            except TimeoutError:
                two.socket.settimeout(30)
            node.mq("quota", "delete", "--default-user")
            assert two.receive() is not None and one.produce("t", 500_000) == 0


def test_a_client_that_waits_as_told_is_not_delayed_again():
    with Node() as node, Client(node.port) as client:
        node.mq("topic", "create", "t")
        node.mq("quota", "set", "--client-id", "raw", "producer_byte_rate=50000")
        throttle = client.produce("t", 550_000)
        assert 1000 <= throttle < 1100
        time.sleep(throttle / 1000)
        assert client.produce("t", 100) == 0


def test_a_fetch_is_cut_to_the_quota_and_a_larger_batch_arrives_in_the_end():
    with Node(*flags(SHORT_WINDOW)) as node, Client(node.port) as client:
        node.mq("topic", "create", "t")
        sizes = [30_000] * 5 + [250_000, 10]
        for size in sizes:
            client.produce("t", size)
        node.mq("quota", "set", "--user", "ANONYMOUS", "--default-client-id", "consumer_byte_rate=100000")
        throttle, got, session = client.fetch("t", 0, (0, 0))
        assert throttle == 0 and len(got) == 3 and session != 0
        for epoch in range(1, 20):
            throttle, values, same = client.fetch("t", len(got), (session, epoch))
            assert same == session and (not throttle or [len(value) for value in values] in ([], [250_000]))
            got += values
            if throttle and values:
                with Client(node.port) as second:
                    throttle, values, new_session = second.fetch("t", 0, (0, 0))
                    assert throttle > 0 and not values and new_session == 0
            if len(got) == len(sizes):
                break
        assert [len(value) for value in got] == sizes

        # The throttle time is longer than the timeout.
        node.mq("quota", "set", "--user", "ANONYMOUS", "--client-id", "mq", "consumer_byte_rate=60000")
        assert node.mq("consume", "t", "-e", "-o", "5", "-f", "%S ", "--request-timeout", "2s").stdout == "250000 10 "


def test_request_time_delays_a_client_by_one_sample_at_most():
    with Node() as node, Client(node.port) as client:
        node.mq("quota", "set", "--client-id", "raw", "request_percentage=0.001")
        for _ in range(1000):
            if throttle := client.call("Metadata", 3, topics=None).throttleTimeMs:
                break
        assert 0 < throttle <= 1000


def test_controller_mutations_are_refused_in_debt_and_old_versions_are_delayed():
    def create(name, partitions, version=6):
        """(error code, whether it was throttled)"""
        with Client(node.port) as client:
            response = client.call("CreateTopics", version, topics=[dict(name=name, numPartitions=partitions, replicationFactor=1)], timeoutMs=30000)
            return response.topics[0].errorCode, response.throttleTimeMs != 0

    with Node() as node:
        node.mq("quota", "set", "--client-id", "raw", "controller_mutation_rate=0.01")
        assert create("not valid", 1000) == (17, False)  # a request that fails costs nothing
        assert create("a", 3) == (0, False)
        assert create("b", 1) == (THROTTLING_QUOTA_EXCEEDED, True)
        assert create("c", 1, version=4) == (0, True)
        assert sorted(read_metadata(node.port)[2]) == ["a", "c"]


def test_connections_beyond_the_rate_of_an_address_are_closed():
    with Node(*flags(SHORT_WINDOW)) as node, Client(node.port) as established:
        node.mq("quota", "set", "--ip", "::ffff:127.0.0.1", "connection_creation_rate=1")
        clients = [Client(node.port) for _ in range(30)]
        served = [client.is_served() for client in clients]
        assert served[0] and 2 <= sum(served) < 20 and established.is_served(), served
        assert "connection_creation_rate" in node.log()
        for client in clients:
            client.close()


def test_the_broker_s_connection_rate_delays_and_refuses_nobody():
    with Node(*flags({**SHORT_WINDOW, "max.connection.creation.rate": 10})) as node:
        began = time.monotonic()
        for _ in range(25):
            with Client(node.port) as client:
                assert client.is_served()
        assert time.monotonic() - began > 1  # a lower bound, which no slow machine breaks


def test_mq_quota():
    with Node() as node:
        def rows(*words):
            return [tuple(json.loads(line).values()) for line in node.mq("quota", *words, "-J").stdout.splitlines()]

        node.mq("quota", "set", "--user", "alice", "producer_byte_rate=1M", "request-percentage=2.5")
        node.mq("quota", "set", "--default-user", "--client-id", "app", "producer_byte_rate=5", "consumer_byte_rate=7")
        node.mq("quota", "set", "--default-ip", "connection_creation_rate=500")
        node.mq("quota", "set", "--user", "bob", "producer_byte_rate=1", "--dry-run")
        node.stop()
        node.start()
        assert len(rows("list")) == 5 and len(rows("list", "--user", "alice")) == 2
        assert rows("check", "--user", "alice", "--client-id", "app") == [
            ({"user": "alice"}, "producer_byte_rate", 1 << 20), ({"user": None, "client-id": "app"}, "consumer_byte_rate", 7),
            ({"user": "alice"}, "request_percentage", 2.5)]

        for words, code in [("set producer_byte_rate=1", 2), ("set --user a speed=1", 2), ("set --user a producer_byte_rate=0", 2),
                            ("set --user a producer_byte_rate=nan", 2), ("set --ip host connection_creation_rate=1", 2),
                            ("set --ip ::1 producer_byte_rate=1", 2), ("delete --user bob", 5),
                            ("delete --user alice consumer_byte_rate", 5), ("delete --user alice request_percentage", 0)]:
            assert node.mq("quota", *words.split(), check=False).returncode == code, words
        assert rows("list", "--user", "alice") == [({"user": "alice"}, "producer_byte_rate", 1 << 20)]
