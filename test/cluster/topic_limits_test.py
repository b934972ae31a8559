"""Limits by topic prefix, through mq's commands and Kafka's requests. unit/controller/topic_limits_test.cc has the rules."""
import json
import tempfile

from support.acls import Guarded
from support.declarations import DRIFT, apply, topic
from support.manual import code_blocks, guide
from support.node import Node
from support.proxy import Proxy, Session, patched
from support.records import Client
from support.session import Cue, page_steps, run_session, steps_in
from support.shell import Shell
from support.tier_restores import lost_cluster, restore
from support.tiered import DirectoryStore
from support.wire import eventually

UNSUPPORTED_VERSION, POLICY_VIOLATION = 35, 44
LIMIT_RESOURCE = 48


def limit(prefix, *lines):
    return "\n".join(["[[limit]]", f"prefix = '{prefix}'", *lines, ""])


SHOP = limit("shop.", "partitions = '1..4'", "total_partitions = 10", "config = { retention.ms = '1h..30d', retention.bytes = '..50G' }")


def test_the_manual():
    shop = code_blocks(guide("teams"), "toml")[0]
    run_session([*steps_in(guide("security", "A new cluster")), *page_steps("teams")],
                Cue("mq apply", before=f"echo '{shop}' > shop.toml; (umask 077; echo a-long-password > shop.password)"),
                Cue("mq topic create shop.big", code=1), Cue("mq config set", code=1))


def test_apply_export_and_prune():
    with Node() as node:
        assert apply(node, SHOP, "--dry-run", DRIFT).stdout.startswith("would create limit shop. (partitions=1..4, retention.bytes=..50GiB")
        apply(node, SHOP + limit("*", "config = { compression.type = ['auto', 'zstd'] }"))
        assert apply(node, SHOP.replace("1h..", "3600000 .. "), "--dry-run").stdout == ""
        exported = node.mq("export").stdout
        assert '[[limit]]\nprefix = "shop."\npartitions = "1..4"\ntotal_partitions = 10\n' in exported and '"auto|zstd"' in exported
        apply(node, exported, "--dry-run --prune limits=*")

        smaller = limit("shop.", "partitions = '1..2'")
        assert apply(node, smaller).stdout == "changed limit shop. (partitions: 1..4 -> 1..2)\n"
        assert "--yes" in apply(node, smaller, "--prune limits=*", 2).stderr
        assert apply(node, smaller, "--prune limits=* --yes").stdout.splitlines() == [
            "changed limit shop. (retention.bytes: ..50GiB -> none, retention.ms: 1h..30d -> none, total_partitions: 10 -> none)",
            "deleted limit * (compression.type: auto|zstd -> none)"]
        assert "no limit is declared" in apply(node, topic("t"), "--prune limits=* --yes", 2).stderr
        assert "cluster has limits" in node.mq("cluster", "finalize", "cluster.version=5", "--downgrade", check=False).stderr
        apply(node, topic("t"), "--prune limits=shop. --yes")
        assert "[[limit]]" not in node.mq("export").stdout


def test_a_malformed_limit_is_refused_with_its_line():
    with Node() as node:
        for text, saying in [(limit("a", "partitions = '1-48'"), "stdin:3: partitions: '1-48' is not a whole number"),
                             (limit("a", "[limit.config]", "retention.ms = '30d..1h'"), "stdin:4: retention.ms: '30d..1h' allows nothing"),
                             (limit("a", "config = { retension.ms = '1h..' }"), "did you mean retention.ms?"),
                             (limit("a", "config = { partitions = 3 }"), "stdin:3: partitions is not a topic setting"),
                             (limit("a", "config = { durability = [] }"), "stdin:3: durability: an empty list"),
                             (limit("a", "max_partitions = 3"), "stdin:3: limit.max_partitions is unknown"),
                             (limit("a.*", "replicas = 3"), "stdin:1: no topic name begins with the prefix 'a.*'"),
                             (limit("a"), "stdin:1: a limit needs a rule"),
                             (limit("", "replicas = 3"), "stdin:2: limit.prefix is empty"),
                             (2 * limit("a", "replicas = 3"), 'stdin:4: the limit "a" is already declared at stdin:1')]:
            assert saying in apply(node, text, code=2).stderr


def test_topics_and_their_limit_in_one_file():
    with Node() as node:
        refused = apply(node, SHOP + topic("shop.a", "partitions = 5"), code=1).stderr
        assert 'stdin:6: topic shop.a: the limit "shop." allows 1..4 partitions, not 5' in refused
        assert "[[" not in node.mq("export").stdout
        apply(node, SHOP + topic("shop.a"), "--prune settings=*")  # the stored bound is no undeclared setting
        assert "POLICY_VIOLATION" in apply(node, SHOP + topic("shop.b", "partitions = 5"), "--dry-run", 1).stderr
        apply(node, SHOP.replace("1..4", "1..5") + topic("shop.b", "partitions = 5"))
        apply(node, limit("three.", "replicas = 3") + topic("three.a", "replicas = 3"), "--max-replicas 1")


def test_a_bound_is_no_setting_of_the_topic_until_somebody_sets_it():
    with Node() as node, Client(node.port) as client:
        def own():
            [result] = client.call("DescribeConfigs", 1, resources=[dict(resourceType=2, resourceName="shop.a", configurationKeys=None)]).results
            assert {entry.name: entry.value for entry in result.configs}["retention.bytes"] == str(50 << 30)
            return {entry.name for entry in result.configs if entry.configSource == 1}

        apply(node, SHOP + topic("shop.a", "config = { retention.ms = '1d' }"))
        replacement = dict(resourceType=2, resourceName="shop.a", configs=[dict(name="retention.ms", value="7200000")])
        assert client.call("AlterConfigs", 0, resources=[replacement]).responses[0].errorCode == 0
        assert own() == {"retention.ms"} and node.mq("export").stdout.count("retention.bytes") == 1
        node.mq("topic", "delete", "shop.a", "--yes")
        node.mq("topic", "restore", "shop.a")
        assert own() == {"retention.ms"}

        node.mq("topic", "clone", "shop.a", "unlimited")
        assert node.mq("config", "get", "-t", "unlimited", "retention.bytes").stdout == f"{50 << 30}\n"
        node.mq("config", "set", "-t", "shop.a", "retention.bytes=1M", "--yes")
        assert client.call("AlterConfigs", 0, resources=[replacement]).responses[0].errorCode == 0 and own() == {"retention.ms"}

        declared = SHOP + topic("shop.a", "config = { retention.ms = '2h', retention.bytes = '50G' }")
        apply(node, declared)
        assert own() == {"retention.ms", "retention.bytes"} and apply(node, declared, "--dry-run").stdout == ""
        node.mq("config", "unset", "-t", "shop.a", "retention.bytes", "--yes")
        assert own() == {"retention.ms"}


def test_a_bound_outlasts_a_lower_limit_and_does_not_become_a_setting_of_a_clone():
    with Node() as node, Client(node.port) as client:
        apply(node, limit("shop.", "config = { max.message.bytes = '..500K' }") + topic("shop.a"))
        node.mq("topic", "clone", "shop.a", "shop.b")
        apply(node, limit("shop.", "config = { max.message.bytes = '..100K' }"), "--yes")
        node.mq("topic", "clone", "shop.a", "shop.c", "--no-records")
        replacement = dict(resourceType=2, resourceName="shop.a", configs=[dict(name="retention.ms", value="999999999")])
        assert client.call("AlterConfigs", 0, resources=[replacement]).responses[0].errorCode == 0
        assert [int(node.mq("config", "get", "-t", f"shop.{name}", "max.message.bytes").stdout) >> 10 for name in "abc"] == [500, 500, 100]
        assert node.mq("export").stdout.count("max.message.bytes") == 1


def test_explain_names_a_refusal_and_lint_names_the_balancer(tmp_path):
    with Node() as node, Client(node.port) as client:
        apply(node, SHOP)
        assert client.create_topic("shop.big", 100) == POLICY_VIOLATION
        assert eventually(lambda: "POLICY_VIOLATION" in node.mq("explain", check=False).stdout, 60, 0.5)
        file = tmp_path / "server.properties"
        file.write_text("confluent.balancer.enable=false\n")
        linted = node.mq("config", "lint", str(file), check=False)
        assert "balance.mode" in linted.stdout + linted.stderr


def test_a_starting_node_creates_limits_first_and_its_defaults_yield():
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        file.write(SHOP + topic("shop.a"))
        file.flush()
        with Node("--set", f"apply.files={file.name}", "--set", "num.partitions=8", "--set", "auto.create.topics.enable=true") as node, \
                Client(node.port) as client:
            def auto_create(name):
                return client.call("Metadata", 4, topics=[dict(name=name)], allowAutoTopicCreation=True).topics[0]
            assert [len(auto_create(name).partitions) for name in ("shop.a", "shop.b", "other")] == [4, 4, 8]
            assert auto_create("shop.c").errorCode == POLICY_VIOLATION
            assert eventually(lambda: "allows a total of 10 partitions, not 12" in node.log(), 30)


def test_a_topic_from_before_its_limit_stops_no_start_and_loses_no_records_in_a_clone():
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        file.write(topic("shop.old", "partitions = 8") + topic("shop.small"))
        file.flush()
        with Node("--set", f"apply.files={file.name}") as node:
            assert eventually(lambda: "shop.small" in node.mq("topic", "list").stdout)
            node.stop()
            file.write(SHOP.replace("= 10", "= 20"))
            file.flush()
            node.start()
            assert eventually(lambda: "[[limit]]" in node.mq("export").stdout)
            refused = node.mq("topic", "clone", "shop.small", "shop.copy", check=False)
            assert "retention.bytes=53687091200 in place of -1" in refused.stderr
            node.mq("topic", "clone", "shop.small", "shop.copy", "--no-records")


def test_a_changed_limit_lets_settings_be_pruned_and_an_empty_policy_is_endless():
    with Node() as node:
        apply(node, SHOP + topic("shop.a"))
        apply(node, SHOP.replace("50G", "100G") + topic("shop.a"), "--prune settings=shop.* --yes")
        assert "53687091200" in node.mq("config", "list", "--topic", "shop.a", "-J").stdout
        assert "an empty cleanup.policy" in node.mq("topic", "create", "shop.e", "-c", "cleanup.policy=", check=False).stderr


def test_kafkas_requests():
    with Node() as node, Client(node.port) as client:
        apply(node, SHOP + topic("shop.a"))
        endless = [dict(resourceType=2, resourceName="shop.a", configs=[dict(name="retention.ms", value="-1")])]
        answers = [client.call("CreateTopics", 5, topics=[dict(name="shop.b", numPartitions=5, replicationFactor=-1)], timeoutMs=9000).topics,
                   client.call("CreatePartitions", 2, topics=[dict(name="shop.a", count=5, assignments=None)], timeoutMs=9000).results,
                   client.call("AlterConfigs", 1, resources=endless).responses,
                   client.call("IncrementalAlterConfigs", 1, resources=endless).responses]
        assert [(each.errorCode, each.errorMessage[:24]) for each, in answers] == 4 * [(POLICY_VIOLATION, 'the limit "shop." allows')]

        def listed(*types):
            return {each.resourceType for each in client.call("ListConfigResources", 1, resourceTypes=list(types)).configResources}
        assert LIMIT_RESOURCE not in listed() and listed(LIMIT_RESOURCE) == {LIMIT_RESOURCE}


class WithoutLimits(Session):
    """Answers ListConfigResources as Kafka and older releases do for a type that they lack."""

    def answer(self, api, version, request):
        answer = super().answer(api, version, request)
        return patched(answer, 9, ">h", UNSUPPORTED_VERSION) if api == 74 else answer


def test_a_cluster_without_limits():
    with Node(start=False) as node, Proxy(node, WithoutLimits) as proxy, Shell(proxy.address) as sh:
        node.start()
        (sh.home / "shop.toml").write_text(topic("t") + SHOP)
        assert "shop.toml:3: this cluster has no limits" in sh.run("mq apply shop.toml", 1)[1]
        assert "[[" not in sh("mq export")


def test_rights_records_and_the_doctor():
    with Guarded() as node:
        node.add_users("shop")
        node.run("acl add --allow-principal shop --operation All --prefix --topic shop.")
        node.run("topic create shop.old -p 11")
        apply(node, SHOP, code=4, user="shop")
        node.run("acl add --allow-principal shop --operation DescribeConfigs --cluster")
        apply(node, SHOP, code=4, user="shop")
        assert "limit-exceeded" not in node.run("doctor -J", check=False).stdout
        apply(node, SHOP)

        assert eventually(lambda: any('limit "shop.": partitions' in line.get("detail", "") for line in node.audit("change")), 30)
        assert eventually(lambda: 'limit "shop.": partitions from unset to 1..4' in node.run("cluster events").stdout, 30)
        findings = map(json.loads, node.run("doctor -J", check=False).stdout.splitlines())
        found, = (finding for finding in findings if finding["check"] == "limit-exceeded")
        assert found["level"] == "warning" and sorted(found["items"]) == [
            'cluster: The limit "shop." allows a total of 10 partitions, not 11.',
            'topic shop.old: The limit "shop." allows 1..4 partitions, not 11; the limit "shop." allows retention.bytes=..50GiB, not -1, '
            'which is the default.']


def test_a_restored_cluster_has_its_limits_and_the_topics_beyond_them():
    with DirectoryStore() as store:
        with lost_cluster(store) as old:
            apply(old, limit("t", "partitions = '7..'", "config = { retention.bytes = '..1G' }"))
        with Node(*store.arguments) as node:
            restore(node, "--cluster", "--adopt")
            exported = node.mq("export").stdout
            assert 'name = "t"\npartitions = 1\n' in exported and 'partitions = "7.."' in exported and "1073741824" not in exported


def test_a_java_policy_points_to_limits():
    with Shell() as sh:
        for key in "create.topic.policy.class.name", "alter.config.policy.class.name":
            (sh.home / "server.properties").write_text(f"{key}=com.example.Policy\n")
            sh.refuses("mq serve --config server.properties --check-config", 2, "as limits and remove the setting; see: mq help teams")
