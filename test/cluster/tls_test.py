"""TLS on the ports of a node: real clients, refused certificates, renewal, bad input and incomplete settings."""
import contextlib
import itertools
import os
import re
import socket
import ssl
import statistics
import struct
import time

import pytest

from support.certificates import Authority, openssl, pkcs12, self_signed
from support.node import Node
from support.quorum import Quorum
from support.shell import Shell
from support.tls import Site, as_flags, certificate_flags, expect_log
from support.wire import Raw, eventually, frame, metadata_request

VERSIONS = frame(18, 0)
ACLS_ON = {"authorizer.class.name": "StandardAuthorizer"}


def test_records_pass_unchanged():
    with Site() as site:
        site.start()
        sh, flags = site.sh, site.flags
        (site.sh.home / "data").write_bytes(os.urandom(5_000_001))
        sh(f"mq topic create t -p 1 {flags} && mq produce t --chunk 700K {flags} < data")
        sh(f"mq consume t -e --raw {flags} | cmp - data")
        for kcat in "kcat", "mq kcat":
            sh(f"{kcat} -C -t t -e -q -D '' {flags} | cmp - data")
        assert site.metric("mq_tls_handshakes_total") >= 5
        assert "mq_tls_certificate_expiry_seconds" in sh(f"mq debug metrics {flags}")
        assert not site.findings().keys() & {"certificate-expiring", "security-incomplete"}


def test_versions_and_cipher_suites():
    def negotiated(site, highest):
        context = site.context()
        context.maximum_version = highest
        with contextlib.suppress(ssl.SSLError), site.connect(context) as raw:
            raw.send(VERSIONS)
            assert raw.receive()
            return raw.socket.cipher()[0]
        return None

    tls12, tls13 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
    for settings, wanted in [
        ({}, ["ECDHE-ECDSA-AES128-GCM-SHA256", "TLS_AES_128_GCM_SHA256"]),
        ({"ssl.enabled.protocols": "TLSv1.3"}, [None, "TLS_AES_128_GCM_SHA256"]),
        ({"listener.name.plaintext.ssl.cipher.suites": "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"}, ["ECDHE-ECDSA-AES256-GCM-SHA384"] * 2),
    ]:
        with Site() as site:
            site.start(settings)
            assert [negotiated(site, tls12), negotiated(site, tls13)] == wanted, settings


def test_two_requests_in_one_record_are_both_answered():
    with Site() as site:
        site.start()
        with site.connect() as raw:
            # The first request is larger than one read of the connection, so the second one waits inside of OpenSSL.
            raw.send(metadata_request([b"x" * 200] * 60, correlation=1) + frame(18, 0, correlation=2))
            assert [struct.unpack(">i", raw.receive()[:4])[0] for _ in range(2)] == [1, 2]


def test_both_sides_name_the_fault_of_a_server_certificate():
    for make, on_client, on_broker in [
        (lambda site: site.authority.issue(days=-1), "it expired at", "refused our certificate as expired"),
        (lambda site: self_signed(site.sh.home), "self-signed", "does not trust the CA"),
        (lambda site: site.authority.issue(hosts="DNS:elsewhere"), "not for the host 127.0.0.1", "check its host names"),
    ]:
        with Site() as site:
            site.keystore = make(site)
            site.start()
            site.sh.refuses(f"mq topic list {site.flags}", 4, on_client)
            expect_log(site.node, on_broker)
            site.sh(f"mq topic list {site.flags} -X enable.ssl.certificate.verification=false")


def test_client_certificates_become_users():
    with Site() as site:
        site.start({**ACLS_ON, "ssl.client.auth": "required", "ssl.truststore.location": site.authority.path,
                    "super.users": "User:ann;User:CN=Jörg Doe,OU=ops",
                    "ssl.principal.mapping.rules": "RULE:^CN=([^,]+),OU=apps$/$1/L,RULE:(.*,OU=ops)/$1/"})
        issue, sh = site.authority.issue, site.sh

        def create(topic, certificate):
            return f"mq topic create {topic} {site.flags} {certificate_flags(certificate) if certificate else ''}"

        ann = issue("/OU=apps/CN=Ann")
        sh(create("a", ann))
        sh(create("b", issue("/OU=ops/CN=Jörg Doe")))
        openssl("pkcs12", "-export", "-in", ann, "-out", sh.home / "ann.p12", "-passout", "pass:hunter2")
        sh(create("c", None) + " -X ssl.keystore.location=ann.p12 -X ssl.keystore.password=hunter2")
        for impostor in "/OU=apps/CN=bob", "/OU=apps/CN=ann2", "/OU=ops/CN=Jörg Doe/CN=x", "/CN=ann,OU=apps":
            sh.refuses(create("d", issue(impostor)), 4, "AUTHORIZATION_FAILED")
        for certificate, on_client, on_broker in [
            (None, "requires a client certificate", "presented no certificate"),
            (issue("/OU=apps/CN=ann", days=-1), "as expired", "it expired at"),
            (self_signed(sh.home, "/OU=apps/CN=ann"), "does not trust the CA", "self-signed"),
            (issue("/OU=other/CN=ann"), "refused our certificate", "no rule of ssl.principal.mapping.rules"),
        ]:
            sh.refuses(create("d", certificate), 4, on_client)
            expect_log(site.node, on_broker)


def test_a_requested_certificate_is_optional():
    with Site() as site:
        site.keystore.write_text(site.keystore.read_text(), "utf-16", newline="\r\n")  # as PowerShell redirects it
        site.start({**ACLS_ON, "ssl.client.auth": "requested", "ssl.truststore.location": site.authority.path, "super.users": "User:CN=ann"})
        site.sh(f"mq topic create a {site.flags} {certificate_flags(site.authority.issue('/CN=ann'))}")
        site.sh.refuses(f"mq topic create b {site.flags}", 4, "AUTHORIZATION_FAILED")
        expect_log(site.node, "User:ANONYMOUS")


def test_renewed_certificates_are_used_and_broken_ones_are_not():
    with Site() as site:
        first, issue = site.keystore, site.authority.issue
        site.keystore = site.sh.home / "link.pem"
        site.keystore.symlink_to(first)
        site.start()

        def point_to(path):
            (site.sh.home / "next").symlink_to(path)
            (site.sh.home / "next").rename(site.keystore)

        with site.connect() as established:
            second = issue("/CN=second", days=10)
            point_to(second)
            assert eventually(lambda: site.served_name() == "second")
            assert abs(site.metric("mq_tls_certificate_expiry_seconds") - time.time() - 10 * 86400) < 600
            assert "CN=second" in site.findings()["certificate-expiring"]["items"][0]

            whole = second.read_text()
            key = whole.partition("-----BEGIN CERT")[0]
            for text, reason in [(key + openssl("x509", "-in", first), "does not match"), ("garbage", "contains no certificate"),
                                 (whole[:-200], "is incomplete"), (issue(days=-1).read_text(), "expired at")]:
                second.write_text(text)
                expect_log(site.node, reason)
                assert site.served_name() == "second"
            assert site.metric("mq_tls_reload_failing") == 1 and "certificate-reload-failed" in site.findings()

            third = issue("/CN=third")
            site.sh(f"mq config set --broker 1 listener.name.plaintext.ssl.keystore.location={third} {site.flags}")
            assert eventually(lambda: site.served_name() == "third") and site.metric("mq_tls_reload_failing") == 0
            established.send(VERSIONS)
            assert established.receive()


def test_plaintext_and_tls_on_the_wrong_port():
    with Site() as site, Node() as plain:
        site.start({"connection.authentication.timeout.ms": 1500})
        huge_hello = b"\x16\x03\x01\x40\x00\x01\x01\xff\xff"
        for data, reason in [(VERSIONS, "sent plaintext"), (b"GET / HTTP/1.1\r\n\r\n", "plaintext HTTP"), (huge_hello, "too large"),
                             (b"PROXY UNKNOWN\r\n", "PROXY protocol"), (b"\x16" + bytes(600), "TLS error"), (b"\x16\x03", "took more than 1500 ms")]:
            with Raw(site.node.port) as raw:
                raw.send(data)
                assert raw.closed()
            expect_log(site.node, reason)
        site.sh.refuses(f"mq topic list -b {site.node.address}", 4, "requires TLS")
        site.sh.refuses(f"mq topic list {site.flags} -b {plain.address}", 1, "check that this listener uses TLS")
        expect_log(plain, "a TLS handshake, but this listener is plaintext")
        with site.connect() as raw:  # a record that was not encrypted with the session's key
            os.write(raw.socket.fileno(), b"\x17\x03\x03\x00\x20" + bytes(32))
            with contextlib.suppress(ssl.SSLError):
                assert raw.receive() is None
        site.sh(f"mq topic list {site.flags}")
        assert eventually(lambda: site.metric("mq_listener_connections") == 0)


def test_an_idle_connection_costs_less_than_30_kb():
    with Site() as site, contextlib.ExitStack() as stack:
        site.start()
        context = site.context()

        def open_some(count):
            for _ in range(count):
                raw = stack.enter_context(site.connect(context))
                raw.send(metadata_request([b"x" * 200] * 100))
                assert raw.receive()
            return site.node.rss_kb()

        # The median, because the node's background work may grow the heap during any one step.
        sizes = [open_some(100) for _ in range(8)]
        each = statistics.median(after - before for before, after in itertools.pairwise(sizes)) * 1024 / 100
        print(f"{each:.0f} bytes for each idle connection")
        # OpenSSL 3.5 itself keeps 15 kB more than 3.0: two record layers and the client's ML-KEM key.
        version = tuple(map(int, openssl("version").split()[1].split(".")[:2]))
        assert each < 30_000 + (16_000 if version >= (3, 5) else 0)


def test_secrets_are_never_shown():
    with Site() as site:
        key = openssl("pkey", "-in", site.keystore, "-aes256", "-passout", "pass:hunter2")
        chain = openssl("x509", "-in", site.keystore)
        site.start({"ssl.keystore.location": "", "ssl.keystore.key": key.replace("\n", " "), "ssl.keystore.certificate.chain": chain,
                    "ssl.key.password": "hunter2", "listener.name.plaintext.ssl.key.password": "hunter2"})
        shown = site.sh(f"mq config export --broker 1 --all {site.flags}")
        assert "listener.name.plaintext.ssl.key.password" in shown
        shown += site.sh(f"mq debug bundle {site.flags} -o - | tar xzO") + site.node.log_path.read_text()
        (site.sh.home / "typo.toml").write_text("ssl.key.password = hunter2\n")
        shown += site.sh.run("mq serve --config typo.toml --check-config", 2)[1]
        assert "hunter2" not in shown and key.splitlines()[1] not in shown


def test_incomplete_security_refuses_to_start():
    with Shell() as sh:
        authority = Authority(sh.home)
        keystore = authority.issue()
        tls = {"listener.security.protocol.map": "PLAINTEXT:SSL", "ssl.keystore.location": keystore}
        sasl = {"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT"}
        cluster = {"controllers": "1@127.0.0.1:9093"}

        def check(settings):
            return "mq serve --check-config " + " ".join(f"--set '{name}={value}'" for name, value in settings.items())

        for settings, saying in [
            ({"listener.security.protocol.map": "PLAINTEXT:SSL"}, "has no certificate"),
            ({"listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT"}, "listener PLAINTEXT has no security protocol"),
            ({**tls, "bootstrap.admin.file": "admin"}, "no listener uses SASL"),
            ({"listeners": "SASL_SSL=127.0.0.1:9092", "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512"}, "has no certificate"),
            ({"ssl.keystore.location": keystore}, "no listener uses SSL"),
            ({"sasl.enabled.mechanisms": "PLAIN"}, "no listener uses SASL"),
            ({"bootstrap.admin.file": "admin"}, "no listener uses SASL"),
            ({"peer.tls": "require"}, "has no certificate"),
            ({"super.users": "User:ann"}, "ACLs are off"),
            ({"authorizer.class.name": "com.example.Other"}, "use StandardAuthorizer"),
            ({**tls, "listeners": "A=127.0.0.1:9092"}, "listener A has no security protocol"),
            ({**tls, "listener.name.typo.ssl.client.auth": "required"}, "no listener with the name typo"),
            ({**tls, "ssl.keystore.location": "absent.pem"}, "absent.pem"),
            ({**tls, "ssl.keystore.location": authority.path}, "contains no private key"),
            ({**tls, "ssl.keystore.type": "PKCS11"}, "PEM"),
            ({**tls, "ssl.client.auth": "required"}, "trusts no CA"),
            ({**tls, "ssl.cipher.suites": "TLS_RSA_WITH_NULL_SHA"}, "unknown or insecure"),
            ({**tls, "ssl.enabled.protocols": "TLSv1.1"}, "does not support"),
            ({**tls, "ssl.principal.mapping.rules": "RULE:(/x/"}, "is not valid"),
            ({**sasl, "sasl.enabled.mechanisms": "AWS_MSK_IAM"}, "does not support"),
            ({**sasl, "sasl.enabled.mechanisms": "OAUTHBEARER"}, "jwks.endpoint.url"),
            ({**sasl, **cluster}, "peer.tls is off"),
            ({**tls, **cluster, "peer.tls": "require"}, "peer.ssl.truststore.location"),
            ({**tls, **cluster, "peer.tls": "require", "ssl.client.auth": "required", "ssl.truststore.location": authority.path},
             "a CA of their own"),
        ]:
            said = sh.run(check(settings), 2)[1]
            assert saying in said, (settings, said)
        assert "PLAINTEXT despite its name" in sh.run(check({"listeners": "SSL=127.0.0.1:9092"}))[1]
        sh(f"MQ_CFG_LISTENER_NAME_MY_TLS_SSL_KEYSTORE_LOCATION={keystore} "
           + check({"listeners": "MY_TLS=127.0.0.1:9092", "listener.security.protocol.map": "MY_TLS:SSL"}))
        (sh.home / "server.properties").write_text(
            "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:9093\ncontroller.listener.names=CONTROLLER\n"
            "listeners=SASL_SSL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093\nlistener.security.protocol.map=CONTROLLER:SSL,SASL_SSL:SASL_SSL\n"
            f"ssl.keystore.type=PEM\nssl.keystore.location={keystore}\nlistener.name.controller.ssl.truststore.location={authority.path}\n"
            "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;\n")
        printed = sh("mq serve --config server.properties --print-config && mq serve --config server.properties --check-config")
        assert re.search(r"peer\.tls +require", printed) and "SASL_SSL:SASL_SSL" in printed and "peer.ssl.truststore.location" in printed


def test_only_a_peer_certificate_makes_a_node():
    with Shell() as sh:
        peers, clients = Authority(sh.home, "peers"), Authority(sh.home, "clients")
        trusted = {"peer.tls": "require", "peer.ssl.keystore.location": peers.issue(), "peer.ssl.truststore.location": peers.path}
        with Quorum(1, *as_flags(trusted)) as cluster:
            for number, (settings, on_caller, on_node) in enumerate([
                ({"peer.ssl.keystore.location": clients.issue("/CN=mallory")}, "does not trust the CA", "CN=mallory"),
                ({"peer.ssl.keystore.location": peers.issue(days=-1)}, "refused our certificate as expired", "it expired at"),
                ({"peer.tls": "accept"}, "this port requires TLS", "this port requires TLS"),
            ], 2):
                stranger = cluster.add(number, *as_flags(settings), start=False).spawn()
                expect_log(stranger, on_caller)
                expect_log(cluster[1], on_node)
                assert not stranger.is_ready()
                stranger.kill()
            cluster.add(9)
            assert cluster[1].mq("broker", "list", "--no-headers").stdout.count("\n") == 2
        with Quorum(1, *as_flags({**trusted, "peer.ssl.keystore.location": peers.issue(hosts="DNS:elsewhere")})) as cluster:
            expect_log(cluster.add(2, start=False).spawn(), "not for the host 127.0.0.1")
            expect_log(cluster[1], "check its host names")


def test_the_expiry_metric_counts_the_last_ca():
    with Site() as site:
        retired, last = (site.authority.issue("/CN=clients", days=days, extension="basicConstraints=CA:true") for days in (2, 5))
        truststore = site.sh.home / "clients.pem"
        truststore.write_text("".join(openssl("x509", "-in", path) for path in (retired, last)))
        site.start({"listener.name.plaintext.ssl.truststore.location": truststore, "listener.name.plaintext.ssl.client.auth": "required"})
        assert abs(site.metric("mq_tls_certificate_expiry_seconds") - time.time() - 5 * 86400) < 600


def test_librdkafka_checks_the_certificate_of_an_ipv6_address():
    with Site() as site:
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            pytest.skip("there is no ::1")
        site.node.host, site.node.peer_host = "[::1]", "127.0.0.1"
        connection = site.flags.replace("127.0.0.1", "[::1]")
        site.start({"ssl.keystore.location": site.authority.issue(hosts="IP:::1")})
        site.sh(f"echo one | mq produce t --create {connection}")
        assert site.sh(f"mq consume t -g g -e {connection}") == "one\n"
        site.node.stop()
        site.start({"ssl.keystore.location": site.authority.issue(hosts="IP:::2")})
        assert "certificate verify failed" in site.sh.run(f"mq kcat -L -m 2 {connection}", 1)[1]


def test_a_pkcs12_store_whose_mac_cannot_be_computed_blames_no_password():
    with Shell() as sh:
        store = pkcs12(Authority(sh.home).issue(), "-macalg", "md4", "-provider", "legacy", "-provider", "default")
        sh.refuses("mq serve --check-config --set listener.security.protocol.map=PLAINTEXT:SSL "
                   f"--set ssl.keystore.location={store} --set ssl.keystore.password=hunter2", 2, "password cannot be checked")
