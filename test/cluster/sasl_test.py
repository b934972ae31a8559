"""Logins with passwords: SCRAM and PLAIN, the first admin, `mq user`, and what a connection may do before its login."""
import base64
import contextlib
import json
import resource
import select
import struct
import subprocess
import time

from support.logins import (ADMIN, ILLEGAL_SASL_STATE, MECHANISMS, SASL_AUTHENTICATION_FAILED, UNSUPPORTED_SASL_MECHANISM, SaslNode,
                            password_flags)
from support.plugins import compiled
from support.wire import eventually, frame, metadata_request


def outcome(node, login):
    """The error code of login(client), and whether the connection is served afterwards."""
    with node.client() as client:
        return login(client), client.is_served()


ACCEPTED, REFUSED = (0, True), (SASL_AUTHENTICATION_FAILED, False)


def test_kcat_and_mq_log_in_by_every_mechanism():
    with SaslNode() as node:
        node.mq("topic", "create", "t")
        alice = node.add_user("CN=alice,O=ä")
        for mechanism in MECHANISMS:
            login = password_flags(*alice, mechanism)
            subprocess.run(["kcat", "-P", "-b", node.address, "-t", "t", *login], input=b"kcat\n", check=True, timeout=30)
            node.mq("produce", "t", input="mq\n", login=login)
            wrong = node.mq("topic", "list", login=password_flags(alice[0], "guess", mechanism), check=False)
            assert wrong.returncode == 4 and "invalid user name or password" in wrong.stderr, wrong.stderr
        assert node.mq("consume", "t", "-e", login=password_flags(*alice, "SCRAM-SHA-512")).stdout == "kcat\nmq\n" * 3
        log = node.whole_log()
        assert node.lines_with("the password is wrong") == 3 and "-secret" not in log and "guess" not in log, log


def test_handshake_version_0_and_unknown_mechanisms():
    with SaslNode() as node:
        assert outcome(node, lambda client: client.scram(*ADMIN, version=0)) == ACCEPTED
        assert outcome(node, lambda client: client.plain(*ADMIN, version=0)) == ACCEPTED
        assert outcome(node, lambda client: client.plain("a", "b", version=0)) == (None, False)
        assert outcome(node, lambda client: client.handshake("GSSAPI")) == (UNSUPPORTED_SASL_MECHANISM, False)
        with node.client(*ADMIN) as client:  # this login does not expire, so there is no second one
            assert client.handshake("PLAIN") == ILLEGAL_SASL_STATE and client.is_served()


def test_a_wrong_scram_nonce_is_refused_but_that_of_old_librdkafka_is_not():
    with SaslNode() as node:
        for nonce, expected in [(lambda mine, whole: mine + whole, ACCEPTED), (lambda mine, whole: "x" + whole, REFUSED),
                                (lambda mine, whole: mine, REFUSED), (lambda mine, whole: mine + mine + whole, REFUSED)]:
            assert outcome(node, lambda client, nonce=nonce: client.scram(*ADMIN, nonce=nonce)) == expected


def test_cve_class_timing_and_enumeration_an_unknown_user_looks_like_a_wrong_password():
    def attempt(node, user):
        with node.client() as client:
            assert client.scram(user, "guess") == SASL_AUTHENTICATION_FAILED
            return client.message, client.challenge["i"], base64.b64decode(client.challenge["s"])

    with SaslNode() as node:
        for name in ("alice", "bob"):
            node.add_user(name, "--iterations", "8192")
        known, unknown = attempt(node, "alice"), attempt(node, "nobody")
        assert known[:2] == unknown[:2] and known[1] == "8192" and len(known[2]) == len(unknown[2]) and unknown[2].isalnum()
        assert attempt(node, "somebody") != unknown
        node.stop()
        node.start()
        assert attempt(node, "nobody") == unknown
        messages = set()
        for user in ("alice", "nobody"):
            with node.client() as client:
                messages.add((client.plain(user, "guess"), client.message))
        assert len(messages) == 1, messages


def test_cve_class_impersonation_no_login_acts_as_another_user():
    with SaslNode({"connections.max.reauth.ms": 600000}) as node:
        alice = node.add_user("alice")
        assert outcome(node, lambda client: client.plain(*alice, act_as="alice")) == ACCEPTED
        assert outcome(node, lambda client: client.plain(*alice, act_as="admin")) == REFUSED
        assert outcome(node, lambda client: client.scram(*alice, act_as="admin")) == REFUSED
        assert outcome(node, lambda client: client.scram(*alice) or client.scram(*ADMIN)) == REFUSED


def test_cve_class_memory_before_login_three_apis_64_kib_and_a_deadline():
    with SaslNode({"connection.authentication.timeout.ms": 3000}) as node:
        with node.client() as client:
            assert client.call("ApiVersions", 0).errorCode == 0 and not client.is_served()
        assert outcome(node, lambda client: client.handshake("PLAIN")) == (0, False)
        with node.client() as client:  # ApiVersions ends a login with ILLEGAL_SASL_STATE
            client.handshake("PLAIN")
            assert client.call("ApiVersions", 0).errorCode == 34 and client.closed()
        for version in (0, 1):
            with node.client() as client:
                client.handshake("PLAIN", version)
                client.send(struct.pack(">i", 65537))
                assert client.closed()
        assert node.whole_log().count("between") == 2 and "did not finish" not in node.whole_log()

        with node.client() as client:  # a request right behind a refused login
            client.handshake("PLAIN")
            client.send(frame(36, 1, struct.pack(">i", 8) + b"\0admin\0x") + metadata_request())
            assert client.receive()[4:6] == struct.pack(">h", SASL_AUTHENTICATION_FAILED) and client.receive() is None

        with node.client() as silent, node.client() as slow, node.client(*ADMIN) as admin:
            slow.handshake("SCRAM-SHA-256")
            assert silent.closed() and slow.closed() and admin.is_served()
            node.mq("topic", "create", "t")
            admin.produce("t", 200000)
        assert "did not finish within 3000 ms" in node.whole_log()


def test_a_login_expires_unless_the_client_logs_in_again():
    with SaslNode({"connections.max.reauth.ms": 2000}) as node, node.client(*ADMIN) as stays, node.client(*ADMIN) as renews:
        assert stays.lifetime_ms == 2000
        node.mq("topic", "create", "t")
        command = [node.binary, "consume", "t", "-b", node.address, "-n", "1", "-v", *password_flags(*ADMIN)]
        requests = node.base / "requests"

        def has_logged_in_again():
            text = requests.read_text()
            return text.count("SaslHandshake") > text.count("ApiVersions")

        with requests.open("w") as errors, subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=errors) as consumer:
            time.sleep(2.1)  # until the logins of both clients have expired
            eventually(has_logged_in_again, 30)
            assert renews.scram(*ADMIN) == 0
            renews.produce("t", 0)
            assert consumer.wait(30) == 0 and has_logged_in_again(), requests.read_text()
        assert not stays.is_served() and "the login has expired" in node.whole_log()
        assert renews.plain(*ADMIN) == ILLEGAL_SASL_STATE and not renews.is_served()


def has_response(client):
    poll = select.poll()
    poll.register(client.socket, select.POLLIN)
    return bool(poll.poll(0))


def test_a_refused_password_works_once_it_is_set():
    with SaslNode() as node:
        for _ in range(2):
            assert outcome(node, lambda client: client.plain("alice", "alice-secret")) == REFUSED
        assert node.add_user("alice") == ("alice", "alice-secret")
        assert outcome(node, lambda client: client.plain("alice", "alice-secret")) == ACCEPTED
        assert outcome(node, lambda client: client.plain("bob", "alice-secret")) == REFUSED


def test_a_storm_of_logins_is_answered_and_established_clients_are_served_meanwhile():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with SaslNode({"connection.authentication.timeout.ms": 120000}) as node, node.client(*ADMIN) as established, \
            contextlib.ExitStack() as stack:
        node.mq("topic", "create", "t")
        other = node.add_user("other")
        node.add_user("stale", "--iterations", "8192")
        storm = [stack.enter_context(node.client(timeout=120)) for _ in range(1000)]
        for client in storm:
            client.handshake("PLAIN")
        for number, client in enumerate(storm):
            client.send(frame(36, 1, struct.pack(">i", 11) + b"\0stale\0%04d" % number))
        established.produce("t", 100)
        assert outcome(node, lambda client: client.plain(*other)) == ACCEPTED
        assert sum(map(has_response, storm)) < len(storm) - 100  # the other user did not wait behind them
        assert {client.receive()[4:6] for client in storm} == {struct.pack(">h", SASL_AUTHENTICATION_FAILED)}
        assert outcome(node, lambda client: client.plain(*ADMIN)) == ACCEPTED


def test_the_first_admin_is_generated_once():
    with SaslNode(admin=None) as node:
        admin = node.admin_file.read_text().strip().split(":")
        assert node.admin_file.stat().st_mode & 0o777 == 0o600
        assert str(node.admin_file) in node.whole_log() and admin[1] not in node.whole_log()
        node.mq("user", "delete", "admin", "--yes", login=password_flags(*admin))
        node.stop()
        node.start()
        assert outcome(node, lambda client: client.scram(*admin)) == REFUSED


def test_the_admin_file_may_come_from_windows():
    for encoding in "utf-8-sig", "utf-16":
        with SaslNode(start=False) as node:
            node.admin_file.write_bytes("admin:admin-secret\r\n".encode(encoding))
            node.start().mq("topic", "list")


def test_half_configured_logins_stop_the_start():
    for settings, admin, expected in [({}, ("no password",), "USER:PASSWORD"), ({}, ("admin ", " pw"), "no spaces around USER"),
                                      ({"sasl.authenticator.plugin": "ldap"}, ADMIN, "no loaded plugin of that name")]:
        with SaslNode(settings, start=False, admin=admin) as node:
            assert node.spawn().process.wait(30) != 0 and expected in node.log() and not node.is_ready(), node.log()


def test_credentials_in_a_url_are_not_described():
    url = "https://ann:hunter2@127.0.0.1/keys?key=hunter2"
    with SaslNode({"sasl.oauthbearer.jwks.endpoint.url": url, "listener.name.client.sasl.oauthbearer.jwks.endpoint.url": url}) as node:
        shown = node.mq("config", "export", "--broker", "1", "--all").stdout
        assert "hunter2" not in shown and shown.count("https://(secret)@127.0.0.1/keys?(secret)") >= 2, shown


DIRECTORY_PLUGIN = r"""
#include <mq/plugin.h>
#include <string.h>
#include <unistd.h>
static mq_status check(void* state, mq_call* call, const mq_login* login, mq_identity* identity) {
  if (!strcmp(login->user, "admin")) return MQ_NOT_FOUND;
  if (!strcmp(login->secret, "hang")) sleep(5);
  if (!strcmp(login->secret, "outage")) return MQ_TRY_AGAIN;
  if (!strcmp(login->secret, "odd")) return 99;
  if (strcmp(login->secret, "right") || strcmp(login->client_address, "127.0.0.1")) return MQ_REFUSED;
  strcpy(identity->user, "carol");
  return MQ_OK;
}
static const mq_authenticator authenticator = {sizeof authenticator, check, check};
static const mq_plugin plugin = {.size = sizeof plugin, .name = "directory", .version = "1", .authenticator = &authenticator};
MQ_PLUGIN(plugin);
"""


def test_a_plugin_checks_passwords_and_tokens_and_names_the_user():
    with SaslNode({"plugin.dir": compiled(DIRECTORY_PLUGIN).parent, "sasl.authenticator.plugin": "directory", "plugin.call.timeout.ms": 1000,
                   "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,OAUTHBEARER"}) as node:
        node.mq("topic", "create", "t", login=password_flags("c.smith", "right", "PLAIN"))
        assert "principal=User:carol" in node.whole_log()
        for login, expected in [(lambda client: client.bearer("right"), ACCEPTED), (lambda client: client.bearer("wrong"), REFUSED),
                                (lambda client: client.plain("c.smith", "wrong"), REFUSED), (lambda client: client.plain(*ADMIN), ACCEPTED),
                                (lambda client: client.plain("admin", "right"), REFUSED)]:
            assert outcome(node, login) == expected
        for secret in "outage", "odd", "hang":  # the connection closes without a verdict
            assert outcome(node, lambda client, secret=secret: client.plain("x", secret)) == (None, False), secret


def test_mq_user():
    with SaslNode() as node:
        def users():
            return [tuple(json.loads(line).values()) for line in node.mq("user", "list", "-J").stdout.splitlines()][2:]

        def code(*words, text=""):
            return node.mq("user", *words, input=text, check=False).returncode

        old = node.mq("user", "add", "bob", "--generate", "--mechanism", "scram-sha-512", "--iterations", "5000").stdout.strip()
        assert users() == [("bob", "SCRAM-SHA-512", 5000)]
        assert outcome(node, lambda client: client.plain("bob", old)) == ACCEPTED
        assert outcome(node, lambda client: client.scram("bob", old)) == REFUSED

        (node.base / "password").write_bytes(b" new one \r\n\r\n")
        node.mq("user", "passwd", "bob", "--password-file", str(node.base / "password"), "--mechanism", "SCRAM-SHA-256")
        assert users() == [("bob", "SCRAM-SHA-256", 4096), ("bob", "SCRAM-SHA-512", 5000)]
        assert outcome(node, lambda client: client.plain("bob", old)) == REFUSED
        assert outcome(node, lambda client: client.scram("bob", " new one ", "SCRAM-SHA-512")) == ACCEPTED

        assert [code("add", "bob", text="x"), code("add", "bob", "--if-not-exists", text="x"), code("passwd", "eve", text="x")] == [6, 0, 5]
        assert [code("add", "eve"), code("add", "eve", text="a\nb\n"), code("add", "eve", "--password", "x")] == [2, 2, 2]
        assert [code("delete", "bob"), code("delete", "bob", "eve", "-y"), code("delete", "bob", "-y")] == [2, 5, 0]
        assert users() == [] and outcome(node, lambda client: client.plain("bob", " new one ")) == REFUSED
        assert eventually(lambda: node.lines_with("AlterUserScramCredentials") == 5), node.whole_log()
