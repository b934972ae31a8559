"""mq apply and mq export."""
import base64
import json
import re
import subprocess

from support.acls import PASSWORD, Guarded
from support.certificates import Authority
from support.declarations import DRIFT, PRUNE_ALL, SAMPLES, SHOP, apply, topic
from support.manual import code_blocks, guide
from support.node import MQ, Node, free_port
from support.session import Cue, Step, page_steps, run_session
from support.shell import Shell


def test_the_manual():
    shop = code_blocks(guide("declarations"), "toml")[0]
    run_session([Step("mq serve --data-dir data"), *page_steps("declarations")],
                Cue("mq apply", before=f"echo '{shop}' > shop.toml"), Cue("mq apply shop.toml --dry-run", code=DRIFT))


def test_a_second_run_another_spelling_and_the_export_change_nothing():
    with Guarded() as node, Guarded() as copy:
        planned = apply(node, SHOP, "--dry-run -J", DRIFT).stdout
        assert [json.loads(line)["kind"] for line in planned.splitlines()] == 2 * ["topic"] + 2 * ["quota"] + 4 * ["acl"] + ["user"]
        assert apply(node, SHOP, "-J").stdout == planned
        assert "retention.ms=172800000" in node.run("topic describe shop.orders", "billing").stdout
        respelt = SHOP
        for old, new in [('"2d"', "172_800_000"), ("0.25", '"0.250"'), ('["compact", "delete"]', '"delete, compact"'), ("= 3", "= 3.0"),
                         ('"10M"', "10485760"), ('"billing"', '"User:billing"'), ("DescribeConfigs", "describe-configs"), ("\n", "\r\n")]:
            respelt = respelt.replace(old, new)
        assert apply(node, SHOP).stdout == apply(node, "\ufeff" + respelt, "--dry-run").stdout == ""

        exported = node.run("export")
        assert "not exported: the password of user 'billing'" in exported.stderr
        apply(node, exported.stdout, f"--dry-run {PRUNE_ALL}")
        assert "user 'billing' is not created" in apply(copy, exported.stdout).stderr
        assert apply(copy, SHOP).stdout == "created user billing (SCRAM-SHA-256, SCRAM-SHA-512)\n"
        assert re.findall(r"^\[\[.*\n.*", node.run("export --topics shop.o*").stdout, re.M) == ['[[topic]]\nname = "shop.orders"']

        changed = SHOP.replace("= 3", "= 4").replace("= 20", "= 30").replace('segment.bytes = "16M"', "min.insync.replicas = 0")
        assert apply(node, changed).stdout.splitlines() == ["changed topic shop.orders (partitions: 3 -> 4)",
                                                            "changed topic shop.prices (min.insync.replicas: default -> 0)",
                                                            "changed quota ip=10.0.0.7 (connection_creation_rate: 20 -> 30)"]


def test_one_refusal_prevents_all_changes():
    with Node("--set", "max.partitions=3000", "--set", "delete.topic.enable=false") as node:
        apply(node, topic("old", "partitions = 2"))
        before = node.mq("export").stdout
        for text, flags, cause in [
                (topic("old", "partitions = 1"), "", "stdin:3: topic old has 2 partitions"),
                (topic("old", "replicas = 2"), "--dry-run", "stdin:3: topic old has 1 replica"),
                (topic("old", "config.retension.ms = 1"), "", "stdin:5: .*did you mean retention.ms"),
                (topic("wide", "replicas = 2"), "", "stdin:3: topic wide: .*only 1 broker"),
                (topic("x", "partitions = 1600") + topic("y", "partitions = 1600"), "", "stdin:6: .*max.partitions"),
                ("[[acl]]\nprincipal = 'u'\ngroup = 'g'\noperations = 'Read'", "", "stdin:3: ACLs need an authorizer"),
                ("", "--prune topics=old --yes", "delete.topic.enable")]:
            errors = apply(node, topic("a") + text, flags, 1).stderr
            assert re.search(cause, errors) and node.mq("export").stdout == before, errors


def test_rights_are_checked_first_and_a_dry_run_only_reads():
    with Guarded() as node:
        apply(node, SHOP)
        assert "1 difference was not checked" in apply(node, topic("shop.new"), "--dry-run", DRIFT, user="billing").stderr
        assert "stdin:1: topic hidden" in apply(node, topic("hidden"), "--dry-run", 4, user="billing").stderr
        node.denied("export", "billing")
        node.run("acl add --allow-principal billing --cluster --operation Create --operation Describe")
        apply(node, topic("shop.new") + "[[user]]\nname = 'u'\npassword_env = 'MQ_PASSWORD'", code=4, user="billing")
        apply(node, topic("shop.new"), "--prune topics=shop.* --yes", 4, user="billing")
        assert "shop.new" not in node.run("topic list").stdout
        assert "would match no topic" in apply(node, SHOP.replace('"shop."', '"shop.*"\npermission = "deny"'), code=1).stderr
        node.run("acl add --allow-principal billing --cluster --operation All")
        assert "your own right" in apply(node, SHOP, "--prune acls=* --yes", 1, user="billing").stderr


def test_the_first_acl_on_an_open_cluster_must_keep_the_caller_in():
    with Guarded("--set", "allow.everyone.if.no.acl.found=true") as node:
        apply(node, "[[user]]\nname = 'ci'\npassword_env = 'MQ_PASSWORD'")
        acl = "[[acl]]\nprincipal = '{}'\ncluster = true\noperations = 'All'\n".format
        assert "stdin:1: the first ACL on the cluster" in apply(node, acl("app"), code=1, user="ci").stderr
        apply(node, acl("app") + acl("ci"), user="ci")


def test_changes_that_can_delete_records_need_confirmation():
    cases = [("", "retention.ms = '6d'", True), ("", "retention.ms = '8d'", False), ("", "retention.ms = -1", False),
             ("", "retention.bytes = '1T'", True), ("", "cleanup.policy = 'compact'", True), ("retention.ms = -1", "", True),
             ("cleanup.policy = 'compact'", "cleanup.policy = 'compact,delete'", True), ("segment.ms = 9000", "", False),
             ("cleanup.policy = 'compact,delete'", "cleanup.policy = 'compact', retention.ms = 1", False)]
    before, after = ("".join(topic(f"t{n}", f"config = {{{case[side]}}}") for n, case in enumerate(cases)) for side in (0, 1))
    with Node() as node:
        apply(node, before)
        assert "pass --yes" in apply(node, after, code=2).stderr
        planned = apply(node, after, "--prune settings=* --dry-run -J", DRIFT).stdout.splitlines()
        assert [json.loads(line)["deletesRecords"] for line in planned] == [case[2] for case in cases], planned
        assert len(apply(node, after, "--prune settings=* --yes").stdout.splitlines()) == len(cases)


def test_pruning_stays_in_its_scope():
    with Guarded() as node:
        apply(node, SHOP + topic("_schemas") + topic("other", "config.leader.replication.throttled.replicas = '*'"))
        node.run("group seek readers other=start")
        kept = topic("shop.orders")
        assert apply(node, kept, "--yes").stdout == ""
        for text, flags in [(kept, "--prune"), (kept, "--yes --prune topics"), (kept, "--yes --prune topics=*s"),
                            ("", "--yes --prune topics=*"), (kept, "--prune topics=*"), (kept, "--prune acls=*")]:
            apply(node, text, flags, 2)
        assert "your own login" in apply(node, kept, "--yes --prune users=*", 1).stderr
        narrowed = apply(node, "[[user]]\nname = 'billing'\nmechanisms = ['scram-sha-512']", "--yes --prune users=billing")
        assert narrowed.stdout == "changed user billing (without SCRAM-SHA-256)\n"
        apply(node, kept, "--yes --prune topics=shop.* --prune users=bill* --prune acls=billing --prune quotas=billing")
        left = node.run("export").stdout
        assert "billing" not in left and "shop.prices" not in left, left
        assert all(word in left for word in ('"other"', "retention.ms", "deny", "connection_creation_rate")), left
        assert apply(node, topic("other"), "--yes --prune topics=* --prune settings=*").stdout == "deleted topic shop.orders\n"


def test_a_changed_password_is_found_and_set():
    with Guarded("--set", "allow.everyone.if.no.acl.found=true") as node:
        secret, file = node.base / "logins/app", node.base / "user.yaml"
        file.write_text("apiVersion: kafka.strimzi.io/v1\nkind: KafkaUser\nmetadata: {name: web}\nspec:\n  authentication:\n"
                        "    type: scram-sha-512\n    password: {valueFrom: {secretKeyRef: {name: logins, key: app}}}\n")
        assert f"user.yaml:5: user 'web': cannot read {secret}" in node.mq("apply", file, check=False).stderr
        secret.parent.mkdir()
        secret.write_text("first\n")
        assert node.mq("apply", file).stdout == "created user web (SCRAM-SHA-512)\n"
        unknown = node.mq("apply", file)
        assert unknown.stdout == "" and "1 password was not compared" in unknown.stderr
        assert "changed user web" in node.mq("apply", file, "--set-passwords").stdout

        user = f"[[user]]\nname = 'app'\npassword_file = '{secret}'"
        apply(node, user)
        secret.write_text(PASSWORD + "\r\n")
        apply(node, user, "--dry-run", DRIFT)
        node.denied("topic list", "app")
        apply(node, user)
        node.run("topic list", "app")


def test_strimzi_and_topicctl():
    with Guarded() as node:
        result = node.run(f"apply {SAMPLES}/strimzi.yaml {SAMPLES}/topicctl.yaml")
        assert result.stdout.splitlines() == [
            "created topic Page_Views (2 partitions, 1 replica, retention.ms=604800000)",
            "created topic sessions (2 partitions, 1 replica, cleanup.policy=compact, retention.ms=5400000)",
            "created quota user=CN=tracker (producer_byte_rate=4096)",
            "created acl Allow User:CN=tracker Write on Topic prefix Page",
            "created acl Deny User:CN=tracker Write on TransactionalId:audit"], result
        assert re.findall(r"(\w+\.yaml:\d+: \S+) has no effect", result.stderr) == [
            "topicctl.yaml:3: meta.cluster", "strimzi.yaml:5: metadata.labels", "topicctl.yaml:8: spec.placement"], result
        item = {"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic", "metadata": {"name": "listed"}}
        listed = apply(node, json.dumps({"kind": "List", "items": [item, {"kind": "Secret", "stringData": {"key": PASSWORD}}]}))
        assert listed.stdout == "created topic listed\n" and "the kind 'Secret' has no effect" in listed.stderr
        item["metadata"]["annotations"] = {"strimzi.io/managed": "false"}
        apply(node, json.dumps(item | {"spec": {"partitions": 9}}), "--dry-run --prune topics=listed")


def strimzi_object(kind, name, **spec):
    return json.dumps({"apiVersion": "kafka.strimzi.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}) + "\n---\n"


def test_what_a_strimzi_object_no_longer_declares_is_drift():
    def rights(name, operation):
        return {"acls": [{"resource": {"type": "topic", "name": name}, "operation": operation}]}

    secret = {"kind": "Secret", "metadata": {"name": "shop"}, "data": {"password": base64.b64encode(PASSWORD.encode()).decode()}}
    with Guarded() as node:
        files = node.base / "files"
        (files / "users/..data").mkdir(parents=True)
        (files / "users/..data/shop.yaml").write_text("not read")
        (files / "secret.json").write_text(json.dumps(secret))
        (files / "users/shop.yaml").write_text(
            strimzi_object("KafkaUser", "shop", authentication={"type": "scram-sha-512"}, authorization=rights("*", "Write"), quotas={"producerByteRate": 9})
            + strimzi_object("KafkaTopic", "t", replicas=3, config={"segment.ms": 9000}))
        assert "--max-replicas 1" in node.run(f"apply {files}", check=False).stderr
        assert "created user shop" in node.run(f"apply {files} --max-replicas 1").stdout
        node.mq("topic", "list", "-b", f"127.0.0.1:{node.sasl_port}", "-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=SCRAM-SHA-512",
                "-X", "sasl.username=shop")

        narrowed = strimzi_object("KafkaUser", "shop", authentication={"type": "tls-external"}, authorization=rights("t", "Read")) + strimzi_object("KafkaTopic", "t")
        assert apply(node, narrowed).stderr.count("to delete it, add --prune") == 4 and "Write" in node.run("acl list").stdout
        drift = [json.loads(line) for line in apply(node, narrowed, "--dry-run -J", DRIFT).stdout.splitlines()]
        assert sorted(line["prune"] for line in drift) == ["acls=shop", "quotas=shop", "settings=t", "users=shop"], drift
        apply(node, narrowed, "--yes " + " ".join(f"--prune {line['prune']}" for line in drift))
        apply(node, narrowed, "--dry-run")
        assert "give it one in a Secret" in apply(node, strimzi_object("KafkaUser", "web", authentication={"type": "scram-sha-512"})).stderr

        (node.base / "login").mkdir()
        (node.base / "login/password").write_text(PASSWORD)
        reference = {"valueFrom": {"secretKeyRef": {"name": "login", "key": "password"}}}
        (node.base / "pay.yaml").write_text(strimzi_object("KafkaUser", "pay", authentication={"type": "scram-sha-512", "password": reference})
                                            + json.dumps({"kind": "Secret", "metadata": {"name": "login"}, "stringData": {"password": "CHANGE_ME"}}))
        assert "not that of the Secret" in node.run(f"apply {node.base}/pay.yaml").stderr
        node.mq("topic", "list", "-b", f"127.0.0.1:{node.sasl_port}", "-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=SCRAM-SHA-512",
                "-X", "sasl.username=pay")
        (node.base / "pay.yaml").write_text((node.base / "pay.yaml").read_text().replace("stringData", "data").replace("CHANGE_ME", "ENC[a]"))
        assert "it is not used" in node.run(f"apply {node.base}/pay.yaml").stderr
        (node.base / "login/password").unlink()
        refused = node.run(f"apply {node.base}/pay.yaml", check=False)
        assert refused.returncode == 2 and "needs the key" in refused.stderr, refused

        node.add_users("ci")
        node.run("acl add --allow-principal ci --operation Describe --topic t")
        assert "may not read them" in apply(node, strimzi_object("KafkaTopic", "t"), "--dry-run", user="ci").stderr


def acl_table(principal, resource="topic = 't'", operation="Read", more=""):
    return f"[[acl]]\nprincipal = '{principal}'\n{resource}\noperations = '{operation}'\n{more}\n"


def test_pruning_guards_access():
    with Guarded("--set", "allow.everyone.if.no.acl.found=true") as node:
        apply(node, SHOP + acl_table("a") + acl_table("*", "topic = 'news'") + acl_table("*", "cluster = true", "All"))
        before = node.run("export").stdout
        for scope in "acls=*", "quotas=*", "quotas=User:*":
            apply(node, topic("t"), f"--yes --prune {scope}", 2)
        apply(node, SHOP, "--dry-run --prune quotas=User:*")
        for principal in "Group:x", "temp-*":
            apply(node, acl_table(principal, more="permission = 'deny'"), code=1)
        assert "your own right" in apply(node, acl_table("a"), "--yes --prune acls=User:*", 1, user="billing").stderr
        assert "your own right" in node.mq("apply", "-", "--yes", "--prune", "acls=*", input=acl_table("a"), check=False).stderr  # ANONYMOUS
        assert "your own right" in apply(node, acl_table("billing", "cluster = true", "Alter", "permission = 'deny'"), code=1, user="billing").stderr
        assert node.run("export").stdout == before
        pruned = apply(node, acl_table("b"), "--yes --prune acls=User:*")
        assert "Topic:news loses its last ACL" in pruned.stderr and all("User:* " in line for line in pruned.stdout.splitlines()[1:]), pruned


def test_a_certificate_cannot_prune_its_own_right():
    with Shell() as sh:
        authority, port = Authority(sh.home), free_port()
        with Guarded("--listen", f"SSL=127.0.0.1:{port}", "--set", f"ssl.keystore.location={authority.issue()}", "--set", "ssl.client.auth=required",
                     "--set", f"ssl.truststore.location={authority.path}", "--set", "ssl.principal.mapping.rules=RULE:CN=(.*)/$1/") as node:
            apply(node, acl_table("ops", "cluster = true", "All") + acl_table("gone", "cluster = true", "All"))
            pair = authority.issue("/CN=ops")
            prune = (f'echo "{acl_table("a")}" | mq apply - --yes -b 127.0.0.1:{port} -X security.protocol=ssl -X ssl.ca.location={authority.path} '
                     f"-X ssl.certificate.location={pair} -X ssl.key.location={pair} --prune acls=")
            assert "is your own right" in sh.run(prune + "ops", 1)[1] and "deleted acl" in sh(prune + "gone")


def test_bad_files_are_refused_in_bounded_memory():
    strimzi, topicctl = ((SAMPLES / name).read_text() for name in ("strimzi.yaml", "topicctl.yaml"))
    aliases = "a0: &a0 [x]\n" + "".join(f"a{n + 1}: &a{n + 1} [{f'*a{n},' * 9}]\n" for n in range(20))
    with Node() as node:
        for text, cause in [
                (topic("t", "partitons = 1"), ":3: topic.partitons is unknown"), (topic("t", "partitions = 1.5"), ":3: partitions must"),
                (2 * topic("t"), ":3: topic t is already declared at stdin:1"), (topic("a b"), ":1: Topic name is invalid"),
                (topic("t", "config.retention.ms = 'soon'"), ":3: Invalid value soon"), ("[[topic]\n", ":1: invalid TOML"),
                (f"[[user]]\nname = 'u'\npassword = '{PASSWORD}'", ":3: user.password is unknown"),
                ("[[user]]\nname = 'u'\npassword_env = '" + PASSWORD + "'", ":1: user 'u': the password is empty"),
                ("[[acl]]\nprincipal = 'u'\noperations = 'All'", ":1: an ACL needs exactly one"),
                (strimzi.replace("type: deny", "typ: deny"), ":29: spec.authorization.acls.typ is unknown"),
                (strimzi.replace("---", ""), ":14: 'apiVersion' is given twice"), ("a: b\n\tc: d", ":2: invalid YAML"),
                (topicctl + "    retention.ms: 1", "'retention.ms' is given twice"), ("topics: [a]", "must be a KafkaTopic"),
                (strimzi.replace("KafkaTopic", "kafkaTopic"), "did you mean"), (strimzi.replace("topicName", "topicname"), ":8: spec.topicname"),
                (strimzi.replace("KafkaTopic", "KAFKATOPIC"), "did you mean"), (topic("t", "config.retention.ms = '6M'"), "or months"),
                (aliases, "aliases"), (f"a: &a {'x' * 10**6}\nb: [{'*a,' * 10**4}]", "aliases"), ("a: &a [*a]", "no complete anchor"),
                ("a: " + "[" * 10**6, "nested too deeply"), ("a = " + "[" * 10**6, "nested"), ("a." * 10**6 + "a = 1", "dots"),
                ("a = [\n" + ("{" + "a." * 100 + "a = [\n") * 127 + "]}" * 127 + "]", "nested too deeply"),
                ("a = [" + "1," * 10**7 + "]", "too many values"), ("#" * (65 << 20), "larger than the limit of 64MiB")]:
            result = subprocess.run(["prlimit", f"--data={512 << 20}", MQ, "apply", "-", "-b", node.address],
                                    input=text, capture_output=True, text=True, timeout=120)
            assert result.returncode == 2 and cause in result.stderr and PASSWORD not in result.stderr, (text[:80], result)
