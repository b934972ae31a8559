"""The API's logins are those of the Kafka port: passwords, tokens and client certificates."""
import re
import time

from support.api import Api, TlsApi, with_api
from support.certificates import Authority
from support.logins import ADMIN, Issuer, SaslNode, flags
from support.node import Node, free_port
from support.quorum import Quorum
from support.secure_cluster import SecureCluster
from support.shell import Shell
from support.wire import eventually

ACLS = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin"}


def with_header(node, authorization):
    api = Api(node)
    api.headers["Authorization"] = authorization
    return api


def logs_in(api):
    return eventually(lambda: api.request("GET", "/session").status == 200, 60)


def test_passwords():
    with with_api(1, SaslNode({**ACLS, "connection.failed.authentication.delay.ms": 200}, start=False)).start() as node:
        nobody, admin = node.api, Api(node, *ADMIN)
        assert logs_in(admin)
        for path, methods in nobody.get("/openapi.json")["paths"].items():
            for method in methods:
                assert nobody.request(method.upper(), path).status == (200 if path == "/session" else 401), (method, path)
        assert [nobody.request("GET", path).status for path in ("/livez", "/readyz", "/metrics", "/console/")] == [200] * 4
        assert nobody.request("GET", "/topics").headers["WWW-Authenticate"].startswith("Basic ")
        assert "Basic" not in nobody.request("GET", "/topics", headers={"X-Requested-With": "console"}).headers["WWW-Authenticate"]
        session = nobody.get("/session")
        assert (session["principal"], session["listener"], session["login_required"], session["logins"]) == (None, None, True, ["password"])

        began = time.monotonic()
        wrong, unknown = Api(node, "admin", "guess").get("/topics", status=401), Api(node, "stranger", "guess").get("/topics", status=401)
        assert wrong == unknown and wrong["error"] == "SASL_AUTHENTICATION_FAILED" and time.monotonic() - began > 0.39
        assert eventually(lambda: re.search(r"User:admin.*http\.listen", node.whole_log()), 30) and "guess" not in node.whole_log()
        for header in "Basic", "Basic !", "Basic YWRtaW4=", "Basic YWRtaW46", "Bearer token", "Digest x":  # admin, and admin:
            with_header(node, header).get("/session", status=401)

        node.mq("user", "add", "bob", input="a:b ä\n")
        bob = Api(node, "bob", "a:b ä")
        assert logs_in(bob) and bob.get("/session")["principal"] == "User:bob"
        assert bob.post("/topics", {"name": "t"}, status=403)["error"] == "TOPIC_AUTHORIZATION_FAILED"
        admin.post("/topics", {"name": "t"}, status=201)
        node.mq("user", "delete", "bob", "--yes")
        assert eventually(lambda: bob.request("GET", "/session").status == 401, 30)


def test_one_listener_with_logins_is_enough():
    with with_api(1, SaslNode({"listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT,OPEN:PLAINTEXT"}, start=False)) as node:
        node.settings["listeners"] = f"OPEN=127.0.0.1:{free_port()},CLIENT={node.address}"
        node.start()
        node.api.get("/topics", status=401)
        admin = Api(node, *ADMIN)
        assert logs_in(admin) and admin.get("/session")["listener"]["name"] == "CLIENT"


def test_tokens_and_a_stream_that_outlives_its_token():
    with Issuer() as issuer, Issuer(start=False) as stranger, with_api(1, SaslNode(issuer.settings(), start=False)).start() as node:
        alice = with_header(node, f"bearer {issuer.token()}")
        assert logs_in(alice) and alice.get("/session")["principal"] == "User:alice"
        for token, cause in (stranger.token(), "signature"), (issuer.token(aud="other"), "(aud)"), (issuer.token(exp=time.time() - 60), "expired"):
            assert cause in with_header(node, f"Bearer {token}").get("/topics", status=401)["detail"]
        alice.post("/topics", {"name": "t"})
        brief = with_header(node, f"Bearer {issuer.token(exp=time.time() + 2)}")
        # On a slow machine the token expires before the stream opens, and the response is a 401.
        assert b"The login has expired." in brief.request("GET", "/topics/t/records", headers={"Accept": "text/event-stream"}).body


def test_client_certificates():
    with Shell() as sh:
        authority = Authority(sh.home)
        admin, bob = authority.issue("/CN=admin"), authority.issue("/CN=bob")
        tls = {"ssl.keystore.location": authority.issue(), "ssl.truststore.location": authority.path, **ACLS,
               "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/"}
        mutual = {**tls, "listener.security.protocol.map": "PLAINTEXT:SSL", "ssl.client.auth": "required"}
        https = {"http.tls": "true", "http.ssl.client.auth": "requested"}
        with with_api(1, Node(*flags(mutual), start=False)) as node:
            assert node.spawn().process.wait(60) == 2 and "needs a client certificate" in node.log()
            node.arguments += flags(https)
            node.start()
            assert "certificate" in TlsApi(node, authority.path).get("/topics", status=401)["hint"]
            assert "User:bob" in TlsApi(node, authority.path, bob).post("/topics", {"name": "t"}, status=403)["detail"]
            TlsApi(node, authority.path, admin).post("/topics", {"name": "t"}, status=201)

        # Where the Kafka port takes only passwords, a certificate is no login.
        with with_api(1, SaslNode({**tls, **https, "listener.security.protocol.map": "CLIENT:SASL_SSL"}, start=False)).start() as node:
            TlsApi(node, authority.path, admin).get("/topics", status=401)
            assert logs_in(TlsApi(node, authority.path, None, *ADMIN))


def test_the_settings_of_security_init():
    with SecureCluster([(free_port(), free_port())]) as cluster:
        node = cluster.nodes[1]
        node.http = f"127.0.0.1:{free_port()}"
        node.config.write_text(node.config.read_text().replace("# http.", "http.").replace("127.0.0.1:9644", node.http))
        cluster.start()
        TlsApi(node, cluster.authority).get("/topics", status=401)
        admin = TlsApi(node, cluster.authority, None, *(cluster.files / "node-1/first-admin").read_text().strip().split(":"))
        assert logs_in(admin) and admin.get("/session")["listener"]["security_protocol"] == "SASL_SSL"


def test_a_broker_without_logins_does_not_open_one_that_has_them():
    with Shell() as sh:
        authority = Authority(sh.home)
        peers = flags({"peer.tls": "require", "peer.ssl.keystore.location": authority.issue(), "peer.ssl.truststore.location": authority.path})

        def prepare(number, node):
            if number == 3:
                node.arguments += flags({"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT"})
            return with_api(number, node)

        with Quorum(3, *peers, prepare=prepare) as cluster:
            api = cluster.nodes[1].api
            assert eventually(lambda: api.request("GET", "/brokers/2/settings").status == 200, 60)
            assert eventually(lambda: b"needs a login on every listener" in api.request("GET", "/brokers/3/settings").body, 60)
