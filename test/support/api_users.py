"""Clusters with ACLs, users and the API. ANONYMOUS is a super user at the plain listener; users log in at a second one."""
import contextlib
import tempfile

from support.api import Api, with_api
from support.certificates import Authority
from support.logins import Client, flags, password_flags
from support.node import free_port
from support.quorum import Quorum
from support.wire import eventually

SETTINGS = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:ANONYMOUS;User:admin", "shards": 2,
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "connection.failed.authentication.delay.ms": 0,
            "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1, "group.initial.rebalance.delay.ms": 0,
            "durability": "page-cache"}


def password_of(user):
    return f"{user}-secret"


def with_logins(number, node):
    with_api(number, node)
    node.sasl_port = free_port()
    admin = node.base / "admin"
    admin.touch(0o600)
    admin.write_text(f"admin:{password_of('admin')}\n")
    node.arguments += ["--listen", f"SASL_PLAINTEXT=127.0.0.1:{node.sasl_port}", "--set", f"bootstrap.admin.file={admin}"]
    node.api = api_of(node, "admin")


def api_of(node, user):
    return Api(node, user, password_of(user))


def login_of(node, user, password=None):
    """The flags of mq or kcat for this user."""
    return ["-b", f"127.0.0.1:{node.sasl_port}", *password_flags(user, password or password_of(user))]


def connect(node, user, client_id):
    client = Client(node.sasl_port, client_id)
    assert client.scram(user, password_of(user)) == 0, node.log()
    return client


def can_log_in(node, user, password, mechanism="SCRAM-SHA-256"):
    with Client(node.sasl_port) as client:
        return client.scram(user, password, mechanism) == 0


@contextlib.contextmanager
def peer_tls():
    """The flags without which the nodes of a cluster refuse ACLs and logins."""
    with tempfile.TemporaryDirectory(prefix="mq-peers-") as directory:
        authority = Authority(directory)
        yield flags({"peer.tls": "require", "peer.ssl.keystore.location": authority.issue(), "peer.ssl.truststore.location": authority.path})


@contextlib.contextmanager
def cluster_with_users(count, *users):
    """node.api is logged in as the super user admin. Every node knows the users when it is returned."""
    with peer_tls() as peers, Quorum(count, *flags(SETTINGS), *peers, prepare=with_logins) as cluster:
        for user in users:
            cluster.mq("user", "add", user, input=password_of(user))
        for node in cluster.nodes.values():
            assert eventually(lambda: node.mq("user", "list", "admin", *users, check=False).returncode == 0, 30), node.log()
        yield cluster
