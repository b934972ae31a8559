"""apply.files and apply.topics: a broker creates what is missing before it is ready."""
import json
import subprocess

from support.declarations import SHOP, topic
from support.node import Node, free_port
from support.quorum import Quorum
from support.secure_cluster import SecureCluster
from support.wire import eventually


def test_a_single_node_creates_only_what_is_missing():
    with Node("--kafka-env", environment={"KAFKA_CREATE_TOPICS": "a:2:1,\nb:1:1:compact,delete, c:1:1"}) as node:
        exported = node.mq("export").stdout
        assert exported.count("[[topic]]") == 3 and "partitions = 2" in exported and '"delete,compact"' in exported, exported
        node.mq("produce", "a", input="kept\n")
        node.mq("topic", "delete", "c", "--yes")
        node.stop()
        node.environment["KAFKA_CREATE_TOPICS"] = "a:5:1:compact,c:1:1,wide:1:3"
        node.start()
        assert node.mq("export").stdout == exported and node.mq("consume", "a", "-e").stdout == "kept\n"
        assert "topic a differs" in node.log() and "cannot create topic wide" in node.log()


def test_what_cannot_be_created_ends_the_start():
    with Node(start=False, environment={"MQ_PASSWORD": "secret"}) as node:
        (node.base / "shop.toml").write_text(SHOP)
        (node.base / "typo.toml").write_text(topic("t", "config.retension.ms = 1"))
        for setting, code, cause in [("topics=a:1", 2, "expected NAME:PARTITIONS:REPLICAS"), ("files=absent.toml", 2, "cannot read"),
                                     ("files=shop.toml", 2, "need an authorizer"), ("files=typo.toml", 2, "typo.toml:3: Unknown"),
                                     ("topics=a:1:3", 1, "'a:1:3': cannot create topic a")]:
            result = subprocess.run([*node.command(), f"--set=apply.{setting}"], cwd=node.base, env=node.environment,
                                    capture_output=True, text=True, timeout=60)
            assert result.returncode == code and cause in result.stderr and node.data.exists() == (code == 1), result


def test_a_broker_is_not_ready_while_a_topic_lacks_its_brokers():
    with Quorum(1, "--set=apply.topics=t:1:2", start=False) as cluster:
        first, http = cluster[1], f"127.0.0.1:{free_port()}"
        first.arguments += ["--http-listen", http]
        first.spawn()
        assert eventually(lambda: "cannot create topic t" in first.mq("ready", http, check=False).stderr, 60, 0.2), first.log()
        assert not first.is_ready() and first.stop() == 0
        cluster.add(2, start=False)
        cluster.start(90)
        assert sorted(cluster.describe("t")[0]["replicas"]) == [1, 2]


def test_a_secure_cluster_starts_together_and_restarts_node_by_node():
    with SecureCluster([(free_port(), free_port()) for _ in range(3)]) as cluster:
        sh, file = cluster.sh, cluster.sh.home / "shop.toml"
        shop = SHOP.replace('password_env = "MQ_PASSWORD"', 'password_file = "password"')
        file.write_text(shop)
        sh("echo billing-secret > password")
        for node in cluster.nodes.values():
            node.arguments.append(f"--set=apply.files={file}")
        cluster.start()
        for node in cluster.nodes.values():
            assert sh(f"mq apply shop.toml --dry-run --profile secure -b {node.address}") == ""

        file.write_text(shop.replace("= 20", "= 30") + topic("shop.added"))
        sh("echo another > password")
        for node in cluster.nodes.values():
            assert node.stop() == 0
            cluster.start()
        listed = map(json.loads, sh(f"mq topic list -J {cluster.login_flags('billing')}").splitlines())
        assert {row["name"]: row["replicas"] for row in listed} == {"shop.added": 3, "shop.orders": 3, "shop.prices": 3}
        assert "connection_creation_rate = 20" in sh("mq export")
