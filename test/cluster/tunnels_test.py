"""A command acts only on the cluster that it was given, wherever the advertised addresses lead from its machine."""
import contextlib

import pytest

from support.node import Node, free_port
from support.pipes import lines
from support.proxy import Proxy, Session, with_versions
from support.queues import SETTINGS
from support.quorum import Quorum
from support.relay import Relay
from support.shell import Shell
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
