"""Every port gives a credential the same principal: before and after a live change, and right after a restart."""
import contextlib
import dataclasses
import http.client
import re
import socket
import ssl

from support.api import Api, TlsApi, with_api
from support.certificates import Authority
from support.logins import ADMIN, Client, Issuer, SaslNode, flags
from support.node import free_port
from support.quorum import Quorum
from support.shell import Shell
from support.tls import certificate_flags
from support.wire import eventually

NODE = "a node"


@dataclasses.dataclass
class Credential:
    certificate: object = None
    account: tuple = ()
    token: str = ""


@contextlib.contextmanager
def guarded_cluster(count, home, server, peers, settings):
    """Each node has a plaintext listener for the set-up, CERTS (SSL), LOGINS (SASL_SSL) and the API."""
    def prepare(number, node):
        node.certs_port, node.logins_port, node.authority = free_port(), free_port(), server.path
        with_api(number, node).arguments += ["--listen", f"CERTS=127.0.0.1:{node.certs_port}", "--listen", f"LOGINS=127.0.0.1:{node.logins_port}"]

    common = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CERTS:SSL,LOGINS:SASL_SSL", "ssl.keystore.location": server.issue("/"),
              "ssl.truststore.location": server.path, "ssl.client.auth": "required", "http.tls": "true", "http.ssl.client.auth": "required",
              "peer.tls": "require", "peer.ssl.keystore.location": peers.issue("/"), "peer.ssl.truststore.location": peers.path,
              "authorizer.class.name": "StandardAuthorizer", "super.users": "User:ANONYMOUS", "bootstrap.admin.file": home / "admin",
              "connection.failed.authentication.delay.ms": 0, "ssl.reload.interval.ms": 3_600_000}
    with Quorum(count, *flags(common | settings), prepare=prepare) as cluster:
        yield cluster


def secured_client(node, port, credential):
    client = Client(port)
    client.socket = TlsApi(node, node.authority, credential.certificate).context.wrap_socket(client.socket, server_hostname="127.0.0.1")
    return client


def at_kafka(node, credential):
    """The principal, as the denial of a DescribeConfigs request names it; None if the credential is refused."""
    port = node.logins_port if credential.account or credential.token else node.certs_port
    with contextlib.suppress(OSError), secured_client(node, port, credential) as client:
        if not client.call("ApiVersions", 0) or (credential.account and client.scram(*credential.account) != 0):
            return None
        if credential.token and client.bearer(credential.token) != 0:
            return None
        [denial] = client.call("DescribeConfigs", 1, resources=[dict(resourceType=2, resourceName="t", configurationKeys=None)]).results
        return re.search(r"(User:.*) lacks", denial.errorMessage)[1]
    return None


def at_http(node, credential):
    api = TlsApi(node, node.authority, credential.certificate, *credential.account)
    if credential.token:
        api.headers["Authorization"] = f"Bearer {credential.token}"
    with contextlib.suppress(OSError, http.client.HTTPException):
        return api.request("GET", "/session").json.get("principal")
    return None


def at_peer_port(node, credential):
    context = TlsApi(node, node.authority, credential.certificate).context
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = ssl.TLSVersion.TLSv1_2  # its handshake includes the verdict on the client
    with contextlib.suppress(OSError), context.wrap_socket(socket.create_connection(("127.0.0.1", node.peer_port), 30)):
        return NODE
    return None


def test_each_credential_at_each_port():
    with Shell() as sh, Issuer() as issuer:
        server, old, root = (Authority(sh.home, name) for name in ("server", "old", "root"))
        # The peers trust the root, and no file of the node has the authority between the two.
        new = Authority(sh.home, "new", Authority(sh.home, "between", root))
        ann, bob, device = old.issue("/CN=ann"), new.issue("/CN=bob"), server.issue("/")
        table = {  # the credential, and whom it stands for before and after the change
            "nothing": (Credential(), None, None),
            "a removed authority": (Credential(ann), "User:ann", None),
            "an added authority": (Credential(bob), NODE, "User:bob"),
            "an authority of another listener": (Credential(server.issue("/CN=ann")), None, None),
            "an expired certificate": (Credential(old.issue("/CN=ann", days=-1)), None, None),
            "a server's certificate": (Credential(old.issue("/CN=ann", extension="extendedKeyUsage=serverAuth")), None, None),
            "a subject without a rule": (Credential(old.issue("/O=ann")), None, None),
            "no subject": (Credential(old.issue("/")), None, None),
            "a peer's certificate": (Credential(root.issue("/")), NODE, NODE),
            "the old password": (Credential(device, ("eve", "first")), "User:eve", None),
            "the new password": (Credential(device, ("eve", "second")), None, "User:eve"),
            "a password with a refused certificate": (Credential(ann, ("eve", "first")), None, None),
            "a token": (Credential(device, token=issuer.token()), "User:alice", "User:alice"),
            "a token for another service": (Credential(device, token=issuer.token(aud="other")), None, None),
        }
        settings = {**issuer.settings(), "listener.name.certs.ssl.truststore.location": old.path, "listener.name.logins.ssl.client.auth": "required",
                    "listener.name.certs.ssl.principal.mapping.rules": "RULE:CN=(.*)/$1/"}
        with guarded_cluster(1, sh.home, server, root, settings) as cluster:
            node = cluster[1]

            def mistakes(column):
                seen = {name: [port(node, row[0]) for port in (at_kafka, at_http, at_peer_port)] for name, row in table.items()}
                return {name: seen[name] for name, row in table.items()
                        if seen[name] != ([None, None, NODE] if row[column] == NODE else [row[column], row[column], None])}

            node.mq("user", "add", "eve", input="first")
            assert not (wrong := mistakes(1)), wrong

            api = TlsApi(node, server.path, ann)
            with contextlib.closing(api.connect()) as kept:
                assert b"User:ann" in api.send(kept, "GET", "/session", None, None, {}).read()
                node.mq("config", "set", "--broker", "1", f"listener.name.certs.ssl.truststore.location={new.path}")
                assert eventually(lambda: not at_peer_port(node, Credential(bob)), 30)
                with contextlib.suppress(ConnectionError):  # the node may have closed the idle connection
                    assert api.send(kept, "GET", "/topics", None, None, {}).status == 401
            node.mq("user", "passwd", "eve", input="second")
            assert not (wrong := mistakes(2)), wrong

            def restart():
                node.kill()
                node.spawn()

                def has_started():
                    is_ready = node.is_ready()
                    assert not at_kafka(node, Credential(ann)) and not at_http(node, Credential(ann))
                    return is_ready
                assert eventually(has_started, 60, 0.005)

            restart()
            assert not (wrong := mistakes(2)), wrong
            new.path.unlink()
            restart()
            assert "every client certificate is refused" in node.mq("cluster", "health", check=False).stdout


def test_acls_hold_in_both_spellings_of_a_subject_at_every_broker():
    spellings = [  # as issued, as OpenSSL writes it, and as Java's X500Principal does
        ("/serialNumber=7/street=Elm Road/CN=till", "CN=till,street=Elm Road,serialNumber=7", "CN=till,STREET=Elm Road,2.5.4.5=#130137"),
        ("/emailAddress=a@b/CN=x=y#z", "CN=x=y#z,emailAddress=a@b", r"CN=x\=y\#z,1.2.840.113549.1.9.1=#1603614062"),
        ("/DC=org/OU=a+OU=b/GN=Jö", "GN=Jö,OU=b+OU=a,DC=org", "2.5.4.42=#0c034ac3b6,OU=a+OU=b,DC=org"),
    ]
    with Shell() as sh:
        server = Authority(sh.home)
        settings = {"super.users": "User:ANONYMOUS;User:STREET=top", "offsets.topic.num.partitions": 1}
        with guarded_cluster(2, sh.home, server, Authority(sh.home, "peers"), settings) as cluster:
            node = cluster[1]
            admin = TlsApi(node, server.path, server.issue("/street=top"))
            for topic in "abcd":
                admin.post("/topics", {"name": topic})
            assert eventually(lambda: admin.request("GET", "/brokers/2/settings").status == 200, 30)  # broker 2 checks the access
            for subject, ours, java in spellings:
                for topic, allowed, denied in ("a", ours, "nobody"), ("b", java, "nobody"), ("c", ours, java), ("d", java, ours):
                    node.mq("acl", "add", "--allow-principal", allowed, "--deny-principal", denied, "--operation", "All", "--topic", topic)
                pem = server.issue(subject)
                api = TlsApi(node, server.path, pem)
                assert api.get("/session")["principal"] == f"User:{ours}"
                assert eventually(lambda: [row["name"] for row in api.items("/topics")] == ["a", "b"], 30), subject
                login = f"-b 127.0.0.1:{node.certs_port} -X security.protocol=ssl -X ssl.ca.location={server.path} {certificate_flags(pem)}"
                assert sh(f"mq topic list --no-headers {login} | cut -c1").split() == ["a", "b"], subject
            # The group's coordinator decides which topics an expression matches.
            node.mq("acl", "add", "--allow-principal", java, "--operation", "Read", "--group", "g")
            node.mq("produce", "b", input="x\n")
            assert eventually(lambda: cluster[2].mq("acl", "export").stdout == node.mq("acl", "export").stdout, 30)
            assert sh(f"mq consume -r '[b-d]' -g g --protocol consumer -n 1 {login}") == "x\n"
            node.mq("quota", "set", "--user", "STREET=top", "controller_mutation_rate=0.001")
            assert 429 in [admin.request("POST", "/topics", {"name": topic}).status for topic in "efg"]


def test_a_tail_ends_with_its_password():
    with with_api(1, SaslNode(start=False)).start() as node:
        node.mq("produce", "t", "--create", input="x\n")
        for name in "ANONYMOUS", "*":
            assert "choose another" in node.mq("user", "add", name, input="secret", check=False).stderr
        with Api(node, *ADMIN).events("/topics/t/records") as unaffected:
            for user, change in ("ann", ["passwd"]), ("bob", ["delete", "--yes"]):
                with Api(node, *node.add_user(user)).events("/topics/t/records") as events:
                    node.mq("user", *change, user, input="another")
                    node.mq("produce", "t", input=f"after-{user}\n")
                    last = next(event for event in events if event[0] == "error" or f"after-{user}" in str(event))
                    assert "deleted or has a new password" in str(last), last
            assert any("after-bob" in str(event) for event in unaffected)
