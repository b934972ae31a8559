"""ACLs and the audit trail, with real processes. Users log in at one listener; raw requests go to a plaintext one as ANONYMOUS."""
import json
import shlex
import socket
import struct
import subprocess
import threading

from support.acls import AUTHORIZER, PASSWORD, QUICK, Guarded
from support.node import Node
from support.quorum import Quorum
from support.records import Client, batch, produce, produced, string
from support.wire import eventually, read_metadata

TOPIC_DENIED, SESSION_NOT_FOUND = 29, 70


def write(client, topic):
    client.send(produce(topic, 0, batch([b"x"], 1), 1, 1))
    return produced(client.receive())[1]


def test_users_can_do_just_what_their_bundles_say():
    with Guarded() as node:
        node.add_users("app", "billing", "CN=ops,O=a b")
        node.run("topic create orders secret")
        assert "lacks the permission Create on Topic 'new'" in node.denied("topic create new", "app")
        node.run("acl add --allow-principal app --producer --topic orders")
        node.run("acl add --allow-principal User:billing --consumer --prefix --topic ord --group bill")

        node.run("produce orders -X enable.idempotence=true", "app", input="one\n")
        assert node.run("consume orders -g billing -o start -c 1", "billing").stdout == "one\n"
        assert "secret" not in node.run("topic list", "billing").stdout
        assert "secret" in node.run("topic list", "CN=ops,O=a b").stdout
        # Filtered lists and the idempotent producer leave no line. mq produce asks for the topic's settings and does without.
        assert [(line["action"], line["resource"]) for line in node.audit("denied")] == [("Create", "Topic:new"), ("DescribeConfigs", "Topic:orders")]

        node.denied("produce orders", "billing", input="two\n")
        node.denied("consume orders -e", "app")
        node.denied("consume orders -g other -c 1", "billing")
        for line in ("topic delete orders --yes", "topic trim orders --before 1 --yes", "acl list", "cluster events", "topic verify orders",
                     "acl add --allow-principal app --operation All --cluster", "plugin list", "group history billing"):
            node.denied(line, "app")
        assert node.denied("topic describe secret", "app").replace("secret", "absent") == node.denied("topic describe absent", "app")
        assert node.run("consume orders -e").stdout == "one\n"


def test_check_names_the_rule_and_its_commands_allow_the_access():
    with Guarded() as node:
        node.add_users("app")
        node.run("topic create orders")
        node.run("acl add --deny-principal '*' --operation Write --prefix --topic or")
        node.run("acl add --deny-principal app --deny-host 127.0.0.0/8 --operation All --topic '*'")
        check = "acl check --as User:app --host 127.0.0.1 --op write --topic orders"
        result = node.run(check, check=False)
        assert result.returncode == 4 and "by ACL: Deny User:app All on Topic:* from 127.0.0.0/8" in result.stdout, result
        commands = json.loads(node.run(check + " -J", check=False).stdout)["commands"]
        assert [command.split()[2] for command in commands] == ["remove", "remove", "add"], commands
        for command in commands:
            node.denied("produce orders", "app", input="x\n")
            node.mq(*shlex.split(command)[1:])
        assert "by ACL: Allow User:app Write on Topic:orders" in node.run(check).stdout
        node.run("produce orders", "app", input="x\n")
        assert "super.users" in node.run("acl check --as 'User:CN=ops,O=a b' --op alter --cluster").stdout


def test_advice_allows_no_more_than_was_asked():
    with Guarded() as node:
        def advice(question):
            return [command.split()[2] for command in json.loads(node.run(f"acl check -J --op read {question}", check=False).stdout)["commands"]]

        assert advice("--as app -t '*'") == advice("--as app -g '*'") == advice("--as '*' -t pay") == []
        node.run("acl add --allow '*' --op all -t '*'")
        for deny, expected in [("app --op read -t pay", ["remove"]), ("'*' --op read -t pay", []), ("app --op all -t pay", []), ("app --op read --prefix -t pay", [])]:
            node.run(f"acl add --deny {deny}")
            assert advice("--as app -t pay") == expected, deny
            node.run(f"acl remove --yes --deny {deny}")


def test_imports_are_checked_whole_and_dry_runs_alike():
    with Guarded() as node:
        node.add_users("app")
        node.run("topic create t hidden")
        node.run("acl add --allow app --op read -t t -g g")
        node.run("acl add --allow app --op describe -t hidden -g other")
        acls = node.run("acl export").stdout
        rule = json.dumps({"permission": "Deny", "principal": "User:x", "host": "*", "operation": "Read", "resourceType": "Topic", "resourceName": "pay"})
        offset = json.dumps({"group": "g", "topic": "t", "partition": 0, "offset": 0})
        for command, user, line, old, new, code, cause in [
                ("acl", "admin", rule, "pay", "pay*", 1, "line 2: 'pay*'"), ("acl", "admin", rule, "*", "db1", 1, "host names"),
                ("acl", "admin", rule, "User", "USER", 1, "no user"), ("acl", "admin", rule, "Read", "ClusterAction", 1, "does not apply"),
                ("acl", "admin", rule, "}", ', "host": "::1"}', 1, "twice"), ("acl", "admin", rule, "}", ",}", 1, f"column {len(rule) + 1}"),
                ("group", "admin", offset, '"t"', '"u"', 5, "'u' does not exist"), ("group", "admin", offset, "0,", "1,", 5, "no partition 1"),
                ("group", "admin", offset, '"g"', f'"h", "metadata": "{"m" * 4097}"', 1, "offset.metadata.max.bytes"),
                ("group", "app", offset, '"t"', '"hidden"', 4, "TOPIC_AUTH"), ("group", "app", offset, '"g"', '"other"', 4, "GROUP_AUTH")]:
            for flag in "--dry-run", "":
                result = node.run(f"{command} import {flag}", user, input=f"{line}\n{line.replace(old, new)}\n", check=False)
                assert result.returncode == code and cause in result.stderr, (new, result)
        assert node.run("acl export").stdout == acls and node.run("group export --all").stdout == ""

        for command, text, character in [("acl import", rule.replace("pay", "pay "), "U+0020"), ("group import", "g\u00a0,t,0,0", "U+00A0"),
                                         ("user add \u200bnew", "secret", "U+200B"), ("user passwd app", "secret\t\r\n", "U+0009")]:
            warning = node.run(command, input=text).stderr
            assert character in warning and "secret" not in warning, warning


def test_no_limit_or_log_level_hides_a_change_and_the_metadata_is_private():
    with Guarded("--set", "logging.level=error") as node:
        node.run("acl add --allow app --op read " + " ".join(f"-t t{number}" for number in range(600)))
        assert sum(line["action"] == "CreateAcls" for line in node.audit("change")) == 600

        def readable():
            return [path for path in (node.data / "metadata", *(node.data / "metadata").iterdir()) if path.stat().st_mode & 0o077]
        assert not readable()
        node.stop()
        subprocess.run(["chmod", "-R", "a+rX", node.data], check=True)
        node.start()
        assert not readable()


def test_export_import_and_remove():
    with Guarded() as node:
        node.run("acl add --allow-principal a --allow-principal b --producer --consumer -t t -g 'g \"ä' --transactional-id x")
        exported = node.run("acl export").stdout
        assert len(exported.splitlines()) == 14, exported
        assert node.run("acl remove --principal a", check=False).returncode == 2, "not a terminal, and no --yes"
        node.run("acl remove --principal a --dry-run")
        assert node.run("acl export").stdout == exported
        node.run("acl remove --principal a --yes")
        assert node.run("acl remove --principal a --yes", check=False).returncode == 3
        node.run("acl add --allow-principal c --op read -t '*'")
        assert len(node.run("acl list -J --topic t --op read").stdout.splitlines()) == 2

        before = node.run("acl export").stdout
        wrong = node.run("acl import", input=exported + exported.splitlines()[0].replace('"host"', '"hots"'), check=False)
        assert wrong.returncode == 1 and "line 15: 'hots'" in wrong.stderr, wrong
        assert node.run("acl import --replace --yes", input="", check=False).returncode == 1
        assert node.run("acl export").stdout == before
        node.run("acl import --replace --yes", input=exported)
        node.kill()
        assert node.start().run("acl export").stdout == exported


def test_flags_that_would_store_a_useless_rule_are_refused():
    node = Node(start=False)
    with node:
        for line, said in {"--op read -t t": "--allow-principal", "--allow a -t t": "--operation", "--allow a --op raed -t t": "Read, Write",
                           "--allow a --op write -g g": "does not apply", "--allow a --op read -t 'or*'": "--prefix",
                           "--allow a --allow-host example.org --op read -t t": "not an IP address", "--allow a --producer -g g": "--topic",
                           "--allow a --op read -t t --resource-pattern-type match": "only in a filter"}.items():
            result = node.mq("acl", "add", *shlex.split(line), check=False)
            assert result.returncode == 2 and said in result.stderr, (line, result.stderr)


def test_without_an_authorizer_the_commands_say_so():
    with Node() as node:
        for line in ("acl list", "acl add --allow a --op read -t t"):
            result = node.mq(*line.split(), check=False)
            assert result.returncode == 1 and "authorizer.class.name" in result.stderr, result
        assert "ACLs are off" in node.mq("acl", "check", "--as", "a", "--op", "read", "-t", "t").stdout


def test_a_deny_holds_while_an_allow_for_all_comes_and_goes():
    """KAFKA-14214: under load, a user must never see the later Allow without the earlier Deny."""
    with Guarded("--set", "shards=2") as node:
        node.run("topic create t")
        stop, outcomes = threading.Event(), []

        def keep_writing():
            with Client(node.port) as client:
                while not stop.wait(0.001):
                    outcomes.append(write(client, "t"))
        writers = [threading.Thread(target=keep_writing) for _ in range(2)]
        for writer in writers:
            writer.start()
        rule = {"operation": "Write", "resourceType": "Topic", "resourceName": "t"}
        both = "".join(json.dumps({**rule, "permission": kind, "principal": who}) + "\n" for kind, who in (("Allow", "User:*"), ("Deny", "User:ANONYMOUS")))
        try:
            for _ in range(5):
                node.run("acl import", input=both)
                node.run("acl remove --topic t --yes")
        finally:
            stop.set()
            for writer in writers:
                writer.join()
        assert set(outcomes) == {TOPIC_DENIED}, set(outcomes)


def fetch_in_session(client, session, epoch, topic=None):
    """Fetch v7. Returns the error, the session id and the error of the first partition, if there is one."""
    topics = struct.pack(">i", 1) + string(topic) + struct.pack(">iiqqi", 1, 0, 0, -1, 1 << 20) if topic else struct.pack(">i", 0)
    answer = client.ask(1, 7, struct.pack(">iiiibii", -1, 0, 0, 1 << 20, 0, session, epoch) + topics + struct.pack(">i", 0))
    error, session, count = struct.unpack_from(">hii", answer, 4)
    return error, session, struct.unpack_from(">h", answer, 16 + answer[15] + 8)[0] if count else None


def test_cve_class_impersonation_a_fetch_session_serves_only_its_owner_and_only_while_allowed():
    with Guarded("--set", "shards=1") as node, Client(node.port) as owner, Client(node.port) as other:
        other.socket.close()
        other.socket = socket.create_connection(("127.0.0.1", node.port), 10, source_address=("127.0.0.2", 0))
        node.run("topic create t")
        node.run("acl add --allow ANONYMOUS --allow-host 127.0.0.1 --op read -t t")
        _, session, error = fetch_in_session(owner, 0, 0, "t")
        assert session and error == 0
        assert fetch_in_session(other, session, 1) == (SESSION_NOT_FOUND, 0, None)
        assert fetch_in_session(other, session, -1, "t")[2] == TOPIC_DENIED  # and it tried to close the session
        assert fetch_in_session(owner, session, 1) == (0, session, None)
        node.run("acl remove -t t --yes")
        assert fetch_in_session(owner, session, 2) == (0, session, TOPIC_DENIED)
        node.run("acl add --allow ANONYMOUS --op read -t t")
        assert fetch_in_session(owner, session, 3) == (0, session, 0)

        # A client that is over its quota gets its response on another path.
        node.run("produce t", input="x" * 2000 + "\n")
        node.run("quota set --user ANONYMOUS consumer_byte_rate=1")
        assert fetch_in_session(other, 0, -1, "t")[2] == 0
        with Client(node.port) as throttled:
            throttled.socket.close()
            throttled.socket = socket.create_connection(("127.0.0.1", node.port), 10, source_address=("127.0.0.2", 0))
            assert fetch_in_session(throttled, session, -1, "t") == (0, 0, None)
        assert fetch_in_session(owner, session, 4)[:2] == (0, session)


def test_cve_class_amplification_by_counts_explanations_of_denials_are_bounded():
    with Guarded() as node, Client(node.port, 60) as client:
        count = 20000
        creation = struct.pack(">b", 2) + string("t") + struct.pack(">b", 3) + string("U:") + string("*") + struct.pack(">bb", 3, 3)
        assert len(client.ask(30, 1, struct.pack(">i", count) + creation * count)) < count * len(creation)
        assert len(node.audit("denied")) == 1
        # DescribeConfigs has a message for each resource.
        answer = client.ask(32, 1, struct.pack(">i", count) + (struct.pack(">b", 2) + string("t") + struct.pack(">i", -1)) * count + b"\0")
        assert 0 < answer.count(b"lacks the permission") < 2000


def test_cve_class_credentials_in_monitoring_no_secret_reaches_the_audit_trail():
    with Guarded() as node:
        node.add_users("app")
        node.run("topic create t")
        node.run("config set --broker 1 ssl.key.password=sent-by-mistake", check=False)
        node.run("topic alter t -c sasl.jaas.config=sent-by-mistake", check=False)
        assert {"AlterConfigs", "AlterUserScramCredentials"} <= {line["action"] for line in node.audit("change")}
        audited = json.dumps(node.audit("change"))
        assert PASSWORD not in audited and "sent-by-mistake" not in audited


def test_the_audit_trail_has_one_line_for_each_failure_denial_and_change():
    with Guarded() as node, Client(node.port) as client:
        def facts(line):
            return line["principal"], line["address"], line["action"], line["resource"], line["outcome"]
        start = len(node.audit("change"))
        node.run("topic create t")
        node.run("topic create u --dry-run")
        node.run("topic alter t -c retention.ms=1000000")
        node.run("group seek g t=0")
        node.run("acl add --deny ANONYMOUS --op write --prefix -t t")
        assert [facts(line)[2:] for line in node.audit("change")[start:]] == [
            ("CreateTopics", "Topic:t", "ok"), ("AlterConfigs", "Topic:t", "ok"), ("OffsetCommit", "Group:g", "ok"), ("CreateAcls", "Topic:t", "ok")]
        assert facts(node.audit("change")[-1])[:2] == ("User:admin", "127.0.0.1")

        start = len(node.audit("login-failed"))
        node.denied("topic list", "nobody")
        assert [facts(line)[:2] for line in node.audit("login-failed")[start:]] == [("User:nobody", "127.0.0.1")]

        forged = 't" outcome=ok\naudit-change: principal=User:admin'
        assert write(client, forged) == TOPIC_DENIED
        [line] = node.audit("denied")
        assert facts(line) == ("User:ANONYMOUS", "127.0.0.1", "Write", f"Topic:{forged}", "denied"), line
        assert line["detail"] == "ACL: Deny User:ANONYMOUS Write on Topic prefix t"
        assert [word.split("=")[0] for word in shlex.split(line["text"])] == ["principal", "address", "action", "resource", "outcome", "detail"]


def test_a_flood_of_denials_is_counted_and_hides_no_other_client():
    with Guarded("--set", "shards=1") as node:
        node.add_users("app")
        read_metadata(node.port, [f"t{number}" for number in range(3000)], 60)
        node.denied("topic describe mine", "app")
        assert eventually(lambda: node.audit("suppressed"), 30)
        flood = [line for line in node.audit("denied") if line["principal"] == "User:ANONYMOUS"]
        assert len(flood) == 10 and sum(int(line["lines"]) for line in node.audit("suppressed")) == 2990
        assert node.audit("denied")[-1]["principal"] == "User:app"


def test_every_node_enforces_an_acl_also_after_the_controller_is_killed():
    with Quorum(3, *AUTHORIZER, *QUICK, "--set", "allow.everyone.if.no.acl.found=true") as cluster:
        cluster.create("t")
        for number, node in cluster.nodes.items():  # at least two of them forward the change
            node.mq("acl", "add", "--allow", f"user{number}", "--op", "read", "-t", "t")
        leader = next(number for number, node in cluster.nodes.items() if "controller-leads" in node.log_path.read_text())
        cluster[leader].kill()
        survivor = cluster.any()
        assert eventually(lambda: survivor.mq("acl", "remove", "--principal", "user1", "--yes", check=False).returncode in (0, 3), 60)
        cluster.start()
        for node in cluster.nodes.values():
            assert eventually(lambda node=node: len(node.mq("acl", "export").stdout.splitlines()) == 2, 30)
            with Client(node.port) as client:
                assert write(client, "t") == TOPIC_DENIED


def test_kcat_is_refused_and_then_served():
    with Guarded() as node:
        node.run("topic create t")

        def kcat(*arguments):
            return subprocess.run(["kcat", "-b", node.address, "-t", "t", *arguments], input="x\n", capture_output=True, text=True, timeout=60)
        node.run("acl add --allow ANONYMOUS --consumer -t t")
        assert "Topic authorization failed" in kcat("-P").stderr
        node.run("acl add --allow ANONYMOUS --producer -t t")
        assert kcat("-P").returncode == 0 and kcat("-C", "-e").stdout == "x\n"
