"""Keystores and truststores in the forms that issuers produce, and the trial of new ones."""
import re

from support.api import with_api
from support.certificates import Authority, openssl, pkcs12, replace
from support.logins import flags
from support.node import free_port
from support.quorum import Quorum
from support.shell import Shell
from support.tls import Site, certificate_flags, expect_log
from support.wire import eventually


def written(path, text):
    path.write_text(text)
    return path


def test_every_command_takes_the_same_stores():
    with Site() as site:
        sh, root = site.sh, site.authority
        issuing = Authority(sh.home, "issuing", root)
        site.keystore, client = pkcs12(issuing.issue("/"), "-legacy"), issuing.issue("/CN=app")
        site.start({"ssl.keystore.type": "JKS", "ssl.keystore.password": "hunter2", "ssl.client.auth": "required",
                    "ssl.truststore.location": pkcs12(root.path, "-nokeys"), "ssl.truststore.password": "hunter2",
                    "group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1})
        assert re.search("CA names\nCN ?= ?test authority", sh(f"openssl s_client -connect {site.node.address} || true"))
        blocks = re.findall("-----BEGIN.*?END.*?\n", client.read_text(), re.S)
        key, leaf, issuer = (block.replace("\n", " ") for block in blocks)
        openssl("x509", "-in", root.path, "-outform", "DER", "-out", sh.home / "root.cer")
        for lines in [
            [f"keystore.location={pkcs12(client)}", f"truststore.location={pkcs12(root.path, '-nokeys', '-legacy')}", "enabled.protocols=TLSv1.3"],
            [f"keystore.key={key}", f"keystore.certificate.chain={leaf}{issuer}", f"truststore.location={issuing.path}",
             "enabled.protocols=TLSv1.2,TLSv1.1", "protocol=TLSv1.2"],
            [f"keystore.location={written(sh.home / 'reversed', ''.join(blocks[::-1]))}", "truststore.location=root.cer",
             "cipher.suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"],
        ]:
            written(sh.home / "p", f"bootstrap.servers={site.node.address}\nsecurity.protocol=SSL\n"
                    + "".join(f"ssl.{line}\n" for line in [*lines, "keystore.password=hunter2", "truststore.password=hunter2"]))
            sh("echo x | mq produce t --create --command-config p && mq kcat -L -m 60 -F p")
            assert sh("mq consume t -e -g g --command-config p") == "x\n", lines


def test_librdkafka_keeps_to_the_versions_and_authorities_of_the_command():
    with Site() as site:
        site.start({"ssl.enabled.protocols": "TLSv1.2"})
        site.sh(f"mq kcat -L -m 60 {site.flags} -X ssl.enabled.protocols=TLSv1.2,TLSv1.3")
        for option in "ssl.enabled.protocols=TLSv1.3", f"ssl.ca.location={Authority(site.sh.home).path}":
            site.sh(f"! mq kcat -L -m 1 {site.flags} -X {option}")


def test_an_unusable_store_is_refused_with_its_cause():
    with Shell() as sh:
        root = Authority(sh.home, "root")
        issuing = Authority(sh.home, "issuing", Authority(sh.home, "between", root))
        own = issuing.issue()
        (sh.home / "java.p12").write_bytes(bytes.fromhex("cececece00000002"))
        (sh.home / "half.p12").write_bytes(pkcs12(own).read_bytes()[:500])
        serve = "mq serve --check-config --set listener.security.protocol.map=PLAINTEXT:SSL"
        for path, password, cause in [("java.p12", "hunter2", "keytool -importkeystore -srckeystore java.p12"), ("half.p12", "hunter2", "is incomplete"),
                                      (pkcs12(own), "other", "ssl.keystore.password"), (pkcs12(own), "", "ssl.keystore.password"),
                                      (pkcs12(own, "-nokeys"), "hunter2", "no private key")]:
            for command, flag in (serve, "--set"), (f"mq topic list -b 127.0.0.1:{free_port()} -X security.protocol=ssl", "-X"):
                sh.refuses(f"{command} {flag} ssl.keystore.location={path} {flag} ssl.keystore.password={password}", 2, cause)
        shared = {"ssl.keystore.location": own, "ssl.client.auth": "required", "ssl.truststore.location": issuing.path,
                  "controllers": "1@127.0.0.1:9093", "peer.tls": "require", "peer.ssl.truststore.location": root.path}
        for roles in "broker,controller", "controller":
            assert "a CA of their own" in sh.run(f"{serve} --roles {roles} {' '.join(flags(shared))}", 2)[1]


def test_a_key_in_its_own_file_and_a_truststore_that_changes_beside_a_broken_key():
    with Site() as site:
        sh, clients = site.sh, Authority(site.sh.home, "clients")

        def install(pem):
            openssl("pkey", "-in", pem, "-out", sh.home / "tls.key")
            return written(sh.home / "tls.crt", openssl("x509", "-in", pem))

        site.keystore, truststore = install(site.keystore), replace(sh.home / "trust", site.authority.path)
        site.start({"ssl.key.location": sh.home / "tls.key", "ssl.client.auth": "requested", "ssl.truststore.location": truststore})
        install(site.authority.issue("/CN=second"))
        assert eventually(lambda: site.served_name() == "second", 30)
        (sh.home / "tls.key").unlink()
        replace(truststore, clients.path)
        login = certificate_flags(clients.issue())
        assert eventually(lambda: "tls.key" in sh(f"mq cluster health {site.flags} {login} || true"), 30)
        expect_log(site.node, "no longer trusts the CA 'CN=test authority'")


def test_a_live_change_is_tried_by_the_broker_that_it_concerns():
    with Shell() as sh:
        issuing, peers = Authority(sh.home, "issuing", Authority(sh.home, "root")), Authority(sh.home, "peers")
        good = issuing.issue()

        def prepare(number, node):
            with_api(number, node)
            if number == 2:
                node.arguments += ["--listen", f"SSL=127.0.0.1:{free_port()}", *flags({
                    "ssl.keystore.location": issuing.issue(), "ssl.client.auth": "requested", "ssl.truststore.location": issuing.path,
                    "listener.name.ssl.ssl.cipher.suites": "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"})]

        between_nodes = {"peer.tls": "require", "peer.ssl.keystore.location": peers.issue(), "peer.ssl.truststore.location": peers.path}
        with Quorum(2, *flags(between_nodes), prepare=prepare) as cluster:
            node = cluster[1]
            assert eventually(lambda: node.api.request("GET", "/brokers/2/settings").status == 200, 60)
            for store, path, cause in [
                ("key", sh.home / "absent", "absent"),
                ("key", issuing.issue(days=-1), "expired at"),
                ("key", issuing.issue(hosts="DNS:elsewhere"), "not for the host 127.0.0.1"),
                ("key", issuing.issue(extension="extendedKeyUsage=clientAuth"), "serverAuth"),
                ("key", issuing.issue(key=["-newkey", "rsa:2048", "-nodes"]), "ssl.cipher.suites"),
                ("key", written(sh.home / "leaf", good.read_text().removesuffix(issuing.intermediates)), "lacks the intermediate"),
                ("key", Authority(sh.home).issue(), "from a new CA"),
                ("trust", written(sh.home / "empty", ""), "no certificate"),
                ("trust", Authority(sh.home).issue(days=-1), "every CA"),
                ("trust", peers.path, "a CA of their own"),
            ]:
                key = f"listener.name.ssl.ssl.{store}store.location"
                assert cause in node.mq("config", "set", "--broker", "2", f"{key}={path}", check=False).stderr, cause
                assert cause in node.api.request("PATCH", "/cluster/settings", {"settings": {key: str(path)}}).json["detail"]
            assert not node.api.items("/brokers/2/settings", contains="listener.name.ssl.ssl.keystore") + node.api.items("/cluster/settings")
            node.mq("config", "set", "--broker", "2", f"listener.name.ssl.ssl.keystore.location={good}")
            expect_log(cluster[2], "tls-reloaded")


def test_peers_replace_their_authority_only_in_an_order_that_keeps_them_connected():
    with Shell() as sh:
        old, new = Authority(sh.home, "old"), Authority(sh.home, "new")

        def prepare(number, node):
            node.keystore, node.truststore = replace(node.base / "keys", old.issue("/")), replace(node.base / "trust", old.path)
            node.arguments += flags({"peer.tls": "require", "peer.ssl.keystore.location": node.keystore,
                                     "peer.ssl.truststore.location": node.truststore, "ssl.reload.interval.ms": 200})

        with Quorum(2, prepare=prepare) as cluster:
            first, second = cluster[1], cluster[2]

            def health():
                return first.mq("cluster", "health", check=False).stdout

            asked = f"the node at 127.0.0.1:{second.peer_port}"
            for path, sources, objection in [
                (first.keystore, [old.issue(extension="extendedKeyUsage=serverAuth")], "clientAuth"),
                (first.keystore, [old.issue(hosts="DNS:elsewhere")], "not for the host"),
                (first.keystore, [new.issue()], "between two nodes"),
                (first.truststore, [old.path, new.path], asked),
                (second.truststore, [old.path, new.path], None),
                (first.truststore, [new.path], asked),
                (second.keystore, [new.issue()], None),
            ]:
                replace(path, *sources)
                assert eventually(lambda: objection in health() if objection else "certificate" not in health(), 60, 0.2), (objection, health())
            replace(second.truststore, new.path)
            second.kill()
            cluster.start(60).mq("cluster", "health", "--wait", "50")


def test_security_lines_of_a_kafka_broker_that_ask_for_no_more_than_mq_does():
    harmless = ["ssl.protocol=TLSv1.2", "ssl.enabled.protocols=TLSv1.2,TLSv1.1,TLSv1", "ssl.secure.random.implementation=SHA1PRNG",
                "sasl.enabled.mechanisms=GSSAPI,PLAIN", "sasl.oauthbearer.scope.claim.name=scp",
                "listener.name.sasl_ssl.oauthbearer.sasl.login.callback.handler.class=example.Handler"]
    with Shell() as sh:
        start = f"listeners=SASL_SSL://127.0.0.1:9092\nssl.keystore.location={Authority(sh.home).issue()}\n"
        for line in [*harmless, "sasl.enabled.mechanisms=GSSAPI", "ssl.provider=BCFIPS", "sasl.oauthbearer.jwt.validator.class=example.Validator",
                     "listener.name.sasl_ssl.plain.sasl.server.callback.handler.class=example.Handler"]:
            written(sh.home / "server.properties", start + line)
            said = sh.run("mq serve --config server.properties --check-config", 0 if line in harmless else 2)[1]
            assert line.partition("=")[0] in said, said
