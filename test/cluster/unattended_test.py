"""The table of forms and events: each test is one event, and runs all forms of support/pipelines.py through it.

A form either carries every record, or ends with the cause.
"""
import signal
import tempfile
import time

import pytest

from support.certificates import Authority, replace
from support.logins import Issuer
from support.pipelines import CONSUMERS, WITHIN, Pipelines, Running, values_in
from support.traffic import place
from support.wire import eventually

SASL_HANDSHAKE, SASL_AUTHENTICATE = 17, 36


def with_tokens(issuer):
    return Pipelines("SASL_PLAINTEXT", issuer.settings(**{"clock.skew.seconds": 0}), {
        "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": issuer.url + "/token",
        "sasl.oauthbearer.client.id": "app", "sasl.oauthbearer.client.secret": "app-secret"})


def restart(site, meanwhile=lambda: None):
    for number in 2, 1:
        site.cluster[number].stop()
    meanwhile()
    site.cluster.start()


def test_a_restart():
    with Pipelines() as site:
        site.start_all()
        restart(site, lambda: site.feed("meanwhile"))
        site.write("meanwhile")
        site.expect("meanwhile")


@pytest.mark.parametrize("event", ["silent", "offline"])
def test_a_silent_broker_or_an_offline_partition(event):
    with Pipelines() as site:
        site.start_all()
        if event == "silent":
            site.relays[2].is_silent = True
        else:
            site.cluster[2].stop()
        site.feed("held", [1])
        site.start_consumers("-late")
        site.expect("first", [0])
        site.carry("meanwhile", [0])
        site.expect_notice("no leader", "LEADER_NOT_AVAILABLE", site.relays[2].address)

        bounded = site.start_consumers("-bounded", "-e")
        assert eventually(lambda: all("meanwhile0" in each.printed() for each in bounded), WITHIN), [each.said() for each in bounded]
        for name in CONSUMERS:
            del site.commands[name + "-bounded"]
        site.relays[2].is_silent = False
        site.relays[2].cut()
        site.cluster.start()
        for each in bounded:
            assert each.process.wait(WITHIN) == 0 and "first1" in each.printed(), each.said()
        site.write("held", [1])
        site.expect("held", [1])
        site.expect("first", [1])


def test_a_partition_that_is_offline_at_the_start():
    with Pipelines() as site:
        def consume(name, words, *more):
            return site.start(name, "consume", "-u", *words.split(), *more)

        place(site.node, "solo", [2])
        site.node.mq("group", "seek", "solo", "solo=0")
        site.write("old")
        site.cluster[2].stop()
        gate = site.node.base / "gate"
        busy = consume("busy", "in -g busy -e --request-timeout 2s --exec", f"cat; until [ -e {gate} ] || [ ! -d {gate.parent} ]; do sleep 0.1; done")
        solo = consume("solo", "solo -g solo -X auto.offset.reset=latest --request-timeout 2s")
        ends = [consume(f"end{number}", f"in --request-timeout 2s {words}") for number, words in enumerate(["-o end", "-g a -o end", "-g b -X auto.offset.reset=latest"])]
        assert eventually(busy.printed, WITHIN), busy.said()

        idle = [consume(f"idle{number}", f"in --idle-timeout 500 --request-timeout 2s {words}")
                for number, words in enumerate(["", "-g c --protocol consumer", "-g d --protocol consumer -o end"])]
        for each in idle:
            assert each.process.wait(WITHIN) == 1 and "in-1 has no leader" in each.said() and "in-1 was not read" in each.said(), each.said()
        assert "--offset has not moved the group there" in idle[2].said()
        short = consume("short", "in -n 1")
        assert short.process.wait(WITHIN) == 0 and "in-1 was not read" in short.said(), short.said()

        for each in ends:
            assert eventually(lambda: "still trying" in each.said(), WITHIN), each.said()
            each.process.send_signal(signal.SIGSTOP)  # so that the record is there before it asks for the end
        site.cluster.start()
        site.write("new", [1])
        site.node.mq("produce", "solo", input="job\n")
        gate.touch()
        assert busy.process.wait(WITHIN) == 0 and "old1" in busy.printed(), busy.said()
        assert eventually(solo.printed, WITHIN), solo.said()
        for each in ends:
            each.process.send_signal(signal.SIGCONT)
            assert eventually(each.printed, WITHIN) and each.printed() == ["new1"], (each.printed(), each.said())


def test_a_short_outage_at_the_start_does_not_move_the_start():
    with Pipelines() as site:
        site.node.mq("group", "seek", "warm", "in=0")
        site.node.mq("produce", "in", "-p", "1", "-J", input='{"value": "ahead", "timestamp": %d}\n{"value": "last"}\n' % (time.time() * 1000 + 600_000))
        site.cluster[2].stop()
        last = site.start("last", "consume", "in", "-o", "-1", "-e", "--request-timeout", "60s")
        assert eventually(lambda: "still trying" in last.said(), WITHIN), last.said()
        site.cluster.start()
        assert last.process.wait(WITHIN) == 0 and last.printed() == ["last"], (last.printed(), last.said())


def test_a_member_says_that_its_topic_is_deleted():
    with Pipelines() as site:
        site.write("first")
        member = site.start("member", "consume", "in", "-g", "g", "--protocol", "consumer", "-u")
        assert eventually(lambda: len(member.printed()) == 2, WITHIN), member.said()
        site.node.mq("topic", "delete", "in", "--yes")
        assert eventually(lambda: "was deleted" in member.said(), WITHIN), member.said()
        member.process.terminate()
        assert member.process.wait(WITHIN) == 143 and member.said().count("was deleted") == 1, member.said()


def test_a_member_needs_no_right_to_the_topics_of_other_members():
    with Issuer() as issuer, with_tokens(issuer) as site:
        site.node.mq("acl", "add", "--deny-principal", "app", "--operation", "All", "--topic", "out")
        site.node.mq("produce", "out", input="secret\n")
        site.write("first")
        words = "-g", "mixed", "--protocol", "consumer", "-u"
        with Running(site.node.base / "other", "consume", "out", *words, "-b", site.node.address) as other:
            assert eventually(other.printed, WITHIN), other.said()
            member = site.start("member", "consume", "in", "-o", "beginning", "-e", *words)
            assert member.process.wait(WITHIN) == 0 and sorted(member.printed()) == ["first0", "first1"], member.said()


def test_a_producer_outlasts_a_wrong_certificate_of_the_broker():
    with tempfile.TemporaryDirectory(prefix="mq-wrong-") as directory:
        authority = Authority(directory)
        server = authority.issue()
        with Pipelines("SSL", {"ssl.keystore.location": server}, {"ssl.ca.location": authority.path}) as site:
            site.producer = site.start("produce", "produce", "out", "-J", "--keep-partition", "--timeout", "5m")
            site.feed("first", [0])
            assert eventually(lambda: values_in(site.node, "out", 0), WITHIN, 0.2), site.producer.said()
            restart(site, lambda: replace(server, authority.issue(hosts="DNS:wrong.invalid")))
            site.feed("meanwhile", [0])
            site.expect_notice("TLS handshake failed")
            restart(site, lambda: replace(server, authority.issue()))
            assert eventually(lambda: "meanwhile0" in values_in(site.node, "out", 0), WITHIN, 0.2), site.producer.said()


def test_a_cut_login():
    with Issuer() as issuer, with_tokens(issuer) as site:
        site.start_all()
        for api in SASL_HANDSHAKE, SASL_AUTHENTICATE:
            for relay in site.relays.values():
                relay.closing_api, relay.closed_at_api = api, 0
            site.cut()
            site.feed(f"cut{api}-")
            assert eventually(lambda: site.relays[1].closed_at_api > 100, WITHIN)
            for relay in site.relays.values():
                relay.closing_api = None
            site.write(f"cut{api}-")
            site.expect(f"cut{api}-")


def test_a_valid_token_outlasts_an_outage_of_its_endpoint_but_not_its_key():
    with Issuer() as issuer, with_tokens(issuer) as site:
        site.start_all()
        issuer.status = 503
        site.cut()
        site.carry("meanwhile")
        mistaken = site.start("mistaken", "consume", "in")  # it has never had a token, so the address may be wrong
        assert mistaken.process.wait(WITHIN) == 4 and "status 503" in mistaken.said()
        del site.commands["mistaken"]

        issuer.status = 200
        restart(site, lambda: issuer.add_key("rsa", "RS256"))
        site.carry("new-key")


def test_an_outage_of_the_token_endpoint_passes_and_its_refusal_is_final():
    with Issuer() as issuer:
        issuer.lifetime = 5
        with with_tokens(issuer) as site:
            site.start_all()
            issuer.status = 503
            assert eventually(lambda: "status 503" in site.link_problem(), WITHIN, 0.2), site.link_problem()
            assert eventually(issuer.have_tokens_expired, WITHIN)
            site.feed("meanwhile")
            site.write("meanwhile")
            site.expect_notice("status 503")
            issuer.status = 200
            site.expect("meanwhile")
            issuer.status = 401
            site.expect_refusal("status 401", "status 401")


def test_a_renewed_certificate_is_used_and_a_refused_one_is_final():
    with tempfile.TemporaryDirectory(prefix="mq-renewal-") as directory:
        first = Authority(directory)
        ca, server, client = first.path, first.issue(), first.issue("/CN=app")

        def renew():
            second = Authority(directory, "second authority")
            replace(ca, second.path)
            replace(server, second.issue())
            replace(client, second.issue("/CN=app"))

        with Pipelines("SSL", {"ssl.keystore.location": server, "ssl.truststore.location": ca, "ssl.client.auth": "required"},
                       {"ssl.ca.location": ca, "ssl.certificate.location": client, "ssl.key.location": client}) as site:
            site.start_all()
            restart(site, renew)
            site.carry("renewed")
            replace(client, first.issue("/CN=app"))
            site.cut()
            site.feed("refused")
            site.expect_refusal("TLS handshake failed", "certificate")


def test_revoked_rights():
    with Issuer() as issuer, with_tokens(issuer) as site:
        site.start_all()
        for topic in "in", "out":
            site.node.mq("acl", "add", "--deny-principal", "app", "--operation", "All", "--topic", topic)
        site.write("secret")
        site.feed("refused")
        site.expect_refusal("AUTHORIZATION_FAILED", "")
        assert eventually(site.link_problem, WITHIN, 0.2)
