"""`mq doctor` and `mq cluster features|finalize` against real nodes: what they find, and that what they say to do helps."""
import json
import re
import shlex
import subprocess

from support.api_users import peer_tls
from support.node import MQ, Node, free_port
from support.quorum import Quorum
from support.wire import eventually


def doctor(cluster, *arguments):
    """Exit code and findings by check."""
    result = cluster.mq("doctor", "-J", *arguments, check=False)
    assert result.returncode in (0, 10), result
    findings = [json.loads(line) for line in result.stdout.splitlines()]
    assert (result.returncode == 10) == any(f["level"] == "problem" for f in findings), result
    return {finding["check"]: finding for finding in findings}


def run_advice(finding):
    """The command that it says to paste."""
    command = re.search(r"(mq [a-z].*)$", finding["todo"]).group(1)
    return subprocess.run([MQ, *shlex.split(command)[1:]], capture_output=True, text=True, timeout=60)


def test_a_healthy_cluster_has_nothing_wrong():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        cluster.mq("produce", "t", input="x\n")
        result = cluster.mq("doctor")
        assert "no problems found" in result.stdout and result.stdout.count(": responds") == 3, result.stdout
    with Node() as node:  # nor has one that is alone
        node.mq("topic", "create", "t")
        assert "no problems found" in node.mq("doctor").stdout


def test_a_dead_node_is_named_with_all_that_it_took_along():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        cluster.create("strict", partitions=3, min_insync_replicas=3)
        cluster.create("one", partitions=3, replicas=1)
        assert set(doctor(cluster)) == {"single-replica", "min-isr-is-all"}
        cluster[3].kill()
        def found():
            checks = doctor(cluster)
            return {"broker-fenced", "voters-away", "partitions-offline", "partitions-under-min-isr",
                    "partitions-under-replicated", "leaders-not-preferred"} <= set(checks)
        assert eventually(found, 20), (doctor(cluster), cluster.logs())
        checks = doctor(cluster)
        assert "broker 3" in checks["broker-fenced"]["what"] and "node 3" in checks["voters-away"]["items"][0], checks
        assert "one-" in checks["partitions-offline"]["items"][0] and "start broker 3;" in checks["partitions-offline"]["todo"]
        assert len(checks["partitions-under-min-isr"]["items"]) == 3
        cluster.start()
        cluster.wait_in_sync("strict")
        cluster.wait_in_sync("t")
        checks = doctor(cluster)
        assert set(checks) == {"leaders-not-preferred", "single-replica", "min-isr-is-all"}, checks
        assert "by itself" in checks["leaders-not-preferred"]["todo"]
        cluster.mq("leader", "balance")
        assert eventually(lambda: "leaders-not-preferred" not in doctor(cluster), 10)


def test_without_a_majority_it_still_speaks():
    with Quorum(3, "--set", "broker.session.timeout.ms=60000") as cluster:
        cluster.create("t", partitions=1, replicas=3)
        cluster[2].kill()
        cluster[3].kill()
        result = cluster[1].mq("doctor", "-J", "--request-timeout", "3000", check=False, timeout=120)
        checks = {json.loads(line)["check"] for line in result.stdout.splitlines()}
        assert result.returncode == 10 and "quorum-lost" in checks and "broker-unreachable" in checks, result


def test_an_address_that_clients_cannot_follow():
    with Node("--advertise", f"127.0.0.1:{free_port()}") as node:
        result = node.mq("doctor", check=False)
        assert result.returncode == 10 and "advertised.listeners" in result.stdout, result
        assert "cannot be reached from here: Connection refused\n" in result.stdout, result.stdout
    result = subprocess.run([MQ, "doctor", "-b", f"127.0.0.1:{free_port()}"], capture_output=True, text=True, timeout=30)
    assert result.returncode == 1 and "Connection refused" in result.stderr, result


def test_features_are_shown_and_changed():
    with Quorum(3) as cluster:
        def levels():
            lines = cluster.mq("cluster", "features").stdout.splitlines()[1:]
            return {line.split()[0]: (int(line.split()[1]), line.split()[2]) for line in lines}
        assert levels()["transaction.version"] == (2, "0-2") and levels()["group.version"] == (1, "0-1")
        refused = cluster.mq("cluster", "finalize", "transaction.version=1", check=False)
        assert refused.returncode == 1 and "downgrade" in refused.stderr, refused
        refused = cluster.mq("cluster", "finalize", "cluster.version=4", "--downgrade", check=False)
        assert refused.returncode == 1 and "supports versions 5-" in refused.stderr, refused
        cluster.mq("cluster", "finalize", "transaction.version=1", "--downgrade", "--dry-run")
        assert levels()["transaction.version"][0] == 2
        cluster.mq("cluster", "finalize", "transaction.version=1", "group.version=0", "--downgrade")
        # The command shows the highest level that any broker reports.
        assert eventually(lambda: levels()["transaction.version"][0] == 1 and levels()["group.version"][0] == 0), levels()
        cluster.mq("cluster", "finalize", "transaction.version=2", "group.version=1")
        assert levels()["transaction.version"][0] == 2
        for wish, code in (("transaction.version=9", 1), ("no.such=1", 1), ("group.version=x", 2), ("group.version", 2)):
            assert cluster.mq("cluster", "finalize", wish, check=False).returncode == code, wish


def test_brokers_that_differ_in_access_settings_are_named():
    def prepare(number, node):
        users = ("User:ANONYMOUS;User:a", "User:a; User:ANONYMOUS", "User:ANONYMOUS")[number - 1]
        package = "org.apache.kafka.metadata.authorizer." if number == 1 else ""
        node.arguments += ["--set", f"super.users={users}", "--set", f"authorizer.class.name={package}StandardAuthorizer"]

    with peer_tls() as peers, Quorum(3, *peers, prepare=prepare) as cluster:
        items = ["super.users is 'User:ANONYMOUS' on broker 3", "super.users is 'User:ANONYMOUS;User:a' on broker 1,2"]
        assert eventually(lambda: doctor(cluster).get("settings-differ", {}).get("items") == items, 30), doctor(cluster)
