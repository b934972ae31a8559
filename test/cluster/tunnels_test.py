"""A command acts only on the cluster that it was given, wherever the advertised addresses lead from its machine."""
import asyncio
import contextlib
import itertools
import socket
import ssl
import subprocess
import time

import pytest

from support.node import Node, free_port
from support.pipelines import Running
from support.pipes import lines
from support.proxy import Proxy, Session, with_versions
from support.queues import SETTINGS
from support.quorum import Quorum
from support.relay import Relay
from support.shell import Shell
from support.tls import Site
from support.traffic import place
from support.wire import eventually

QUICK = (*SETTINGS, "--set=group.initial.rebalance.delay.ms=0", "--set=transaction.state.log.num.partitions=1", "--set=shards=1")
FORMS = ["", "-g classic", "-g modern --protocol consumer", "--share workers"]
API_VERSIONS = 18


class WithoutNodeCheck(Session):
    """As Kafka before KIP-1242."""

    def answer(self, api, version, request):
        answer = super().answer(api, version, request)
        return with_versions(answer, {API_VERSIONS: (0, 4)}) if api == API_VERSIONS else answer


@contextlib.contextmanager
def other_cluster():
    """Another cluster, whose broker has the id 2. It must end as it began."""
    with Node("--node-id", "2", *QUICK) as node:
        node.mq("produce", "t", "--create", input="own\n")
        node.mq("group", "seek", "kept", "t=start")

        def state():
            return [node.mq(*words.split()).stdout for words in ("consume t -e", "group list", "txn list", "topic list -J")]
        before = state()
        yield node
        assert state() == before


def test_the_only_broker_is_used_at_the_given_address():
    with other_cluster() as stranger, Node("--node-id", "2", "--advertise", stranger.address, *QUICK) as node, Shell(node.address) as sh:
        sh("mq topic create t new -p 1 && echo 0 | mq produce t && echo 1 | mq produce t --txn x")
        sh(f"echo 2 | mq kcat -P -t t -b {node.address}")
        for form in FORMS:
            assert sh(f"mq consume t -e {form}") == lines(3), form
        assert sh(f"mq kcat -C -t t -e -q -b {node.address}") == lines(3)
        sh("mq group seek kept t=end && mq group delete kept --yes && mq topic empty t --yes")
        assert sh("mq consume t -e") == ""
        assert "leads to another broker" in sh("mq doctor", 10)


def test_a_remapped_port_works():
    with Node("--advertise", f"127.0.0.1:{free_port()}", *QUICK) as node, Shell(node.address) as sh:
        assert sh("echo a | mq produce t --create && mq consume t -e -g g") == "a\n"


@pytest.mark.parametrize("session", [Session, WithoutNodeCheck])
def test_an_advertised_address_of_another_cluster_is_not_used(session):
    with (other_cluster() as stranger, Quorum(1, *QUICK, start=False) as cluster, Proxy(cluster[1], session) as proxy,
          Shell(proxy.address) as sh):
        cluster.start().add(2, "--advertise", stranger.address)
        for topic in "t", "__consumer_offsets":
            place(cluster[1], topic, [2], cleanup_policy="delete" if topic == "t" else "compact")
        commands = ["topic empty t --yes", "group delete kept --yes", "group seek new t=start", "produce t --timeout 3s",
                    *(f"consume t -e {form}" for form in FORMS)]
        started = [sh.start(f"echo x | mq {words} --request-timeout 2s") for words in commands]
        started.append(sh.start(f"echo x | mq kcat -P -t t -X message.timeout.ms=3000 -b {proxy.address}"))
        member = sh.start("exec mq consume t -g follower")
        for process in started:
            out, err = process.communicate(timeout=90)
            assert process.returncode == 1 and not out and "the address leads to another" in err, (process.args, out, err)
        assert "the address leads to another" in member.stderr.readline()


def test_a_producer_keeps_to_the_cluster_of_its_first_bootstrap_broker():
    with other_cluster() as stranger, Node(*QUICK) as node, Shell(f"{node.address},{stranger.address}") as sh:
        sh("for n in {0..9}; do echo $n | mq produce t --create --request-timeout 60s; done")
        assert node.mq("consume", "t", "-e").stdout == lines(10)


def test_swapped_ports_are_noticed():
    with Quorum(2, *QUICK, start=False) as cluster:
        for own, other in (1, 2), (2, 1):
            cluster[own].arguments += ["--advertise", cluster[other].address]
        cluster.start()
        with Shell(cluster[1].address) as sh:
            assert eventually(lambda: sh("mq broker list").count("127.0.0.1") == 2, 60)
            for broker in 1, 2:  # the second advertises the bootstrap address, which is already open
                assert "leads to another broker" in sh.run(f"mq config get num.partitions --broker {broker} --request-timeout 1s", 1)[1]


@pytest.mark.parametrize("is_advertised", [True, False])
def test_a_consumer_says_that_its_address_now_leads_to_another_cluster(is_advertised):
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Node(*QUICK, start=False)) for _ in range(2)]
        balancer = stack.enter_context(Relay(nodes[0].port))
        for node in nodes:
            node.arguments += ["--advertise", balancer.address if is_advertised else f"127.0.0.1:{free_port()}"]
            node.start().mq("produce", "t", "--create", input="a\n")
        sh = stack.enter_context(Shell(balancer.address))
        consumers = [sh.start(f"exec mq consume t -u {form} --request-timeout 3s") for form in FORMS]
        assert [consumer.stdout.readline() for consumer in consumers] == ["a\n"] * len(FORMS)
        balancer.behind = "127.0.0.1", nodes[1].port
        balancer.cut()
        for consumer in consumers:
            out, err = consumer.communicate(timeout=90)
            assert (consumer.returncode, out) == (1, "") and "now leads to another cluster" in err, (consumer.args, err)


def start_producers(sh, node, timeout_ms):
    """Each has written one record to the topic t."""
    producers = [sh.start(f"exec mq {words}", stdin=subprocess.PIPE) for words in (
        f"produce t --timeout {timeout_ms}ms", f"kcat -P -E -t t -X message.timeout.ms={timeout_ms} -b $MQ_BROKERS")]
    for producer in producers:
        print("first", file=producer.stdin, flush=True)
    assert eventually(lambda: node.mq("consume", "t", "-e").stdout == "first\n" * len(producers), 60)
    return producers


@pytest.mark.parametrize("is_advertised", [True, False])
def test_a_running_producer_does_not_follow_its_tunnel_to_another_cluster(is_advertised):
    with Node(*QUICK, start=False) as own, Node(*QUICK, start=False) as other, Relay(own.port) as tunnel, Shell(tunnel.address) as sh:
        advertised = tunnel.address if is_advertised else f"127.0.0.1:{free_port()}"
        for node in own, other:
            node.arguments += ["--advertise", advertised]
            node.start().mq("topic", "create", "t", "-p", "1")
        producers = start_producers(sh, own, 5000)
        tunnel.behind = "127.0.0.1", other.port
        tunnel.cut()
        time.sleep(0.5)  # until the relay has closed them
        for producer in producers:
            print("second", file=producer.stdin, flush=True)
        for producer in producers:
            err = producer.communicate(timeout=90)[1]
            assert producer.returncode == 1 and "the address leads to another" in err, err
        assert other.mq("consume", "t", "-e").stdout == ""


@pytest.mark.parametrize("change", ["grows", "balancer fails"])
def test_a_producer_does_not_depend_on_the_balancer_before_the_only_broker(change):
    with Quorum(1, *QUICK) as cluster, Relay(cluster[1].port) as balancer, Shell(balancer.address) as sh:
        cluster.create("t", 1, 1)
        producers = start_producers(sh, cluster[1], 30_000)
        balancer.behind = "127.0.0.1", cluster.add(2).port if change == "grows" else free_port()
        balancer.cut()
        for producer in producers:
            err = producer.communicate("second\n", timeout=90)[1]
            assert producer.returncode == 0 and "still trying" not in err, err


def test_a_silent_advertised_address_gives_way_to_the_given_one():
    with socket.create_server(("127.0.0.1", free_port())) as silent:
        with Node("--advertise", "%s:%d" % silent.getsockname(), *QUICK) as node, Shell(node.address) as sh:
            assert sh("echo a | mq produce t --create --timeout 20s && mq kcat -C -t t -e -q -m 20 -b $MQ_BROKERS") == "a\n"


def test_a_balancer_may_end_tls_with_a_certificate_for_its_own_name():
    async def copy(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                writer.write(data)

    async def relay(reader, writer):
        behind = await asyncio.open_connection("127.0.0.1", site.node.port, ssl=site.context())
        await asyncio.gather(copy(reader, behind[1]), copy(behind[0], writer))

    async def run(line):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(site.authority.issue("/CN=balancer", hosts="DNS:localhost"))
        async with await asyncio.start_server(relay, "127.0.0.1", port, ssl=context):
            return await asyncio.to_thread(site.sh, line)

    with Site() as site:
        site.start({"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1})
        port = free_port()
        flags = f"{site.flags} -b localhost:{port} -X ssl.endpoint.identification.algorithm=https"
        assert asyncio.run(run(f"echo a | mq produce t --create --timeout 20s {flags} && mq consume t -e -g g {flags}")) == "a\n"


def test_a_reopened_address_is_checked_before_a_request_is_believed():
    class Redirected(Relay):
        def finish_request(self, *request):
            self.behind = "127.0.0.1", next(ports)
            super().finish_request(*request)

    with other_cluster() as stranger, Node(*QUICK) as node, Redirected(node.port) as tunnel, Shell(tunnel.address) as sh:
        ports = itertools.chain([node.port], itertools.repeat(stranger.port))
        assert "now leads to another cluster" in sh("mq cluster health", 10)


def test_kcat_refuses_numbers_as_brokers():
    with Shell() as sh:
        for mode in "-L", "-C -t t":
            sh.refuses(f"mq kcat {mode} -b 1,2,3", 1, "is a number, not a host")


def test_a_failed_check_is_a_failed_connection_to_the_library():
    """After a failed look-up, librdkafka would not repeat its waiting requests, and a group's member would end."""
    with Node(*QUICK) as node:
        node.mq("topic", "create", "t")
        node.mq("produce", "t", input="first\n")
        with Running(node.base / "kcat", "kcat", "-C", "-E", "-u", "-t", "t", "-b", node.address) as kcat:
            assert eventually(kcat.printed, 60), kcat.said()
            node.kill()
            assert eventually(lambda: f"cannot connect to {node.address}" in kcat.said(), 60), kcat.said()
            assert "_RESOLVE" not in kcat.said(), kcat.said()
