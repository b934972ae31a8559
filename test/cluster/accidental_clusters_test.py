"""Kafka's settings that must not create a new cluster by accident: zookeeper.connect and metadata.log.dir."""
import json

from support.node import MQ, Node, free_port
from support.shell import Shell

ZOOKEEPER = "zookeeper.connect=zookeeper:2181"


def configured(node, *lines):
    """The node runs in its own directory, with only a server.properties."""
    (node.base / "server.properties").write_text("\n".join([f"listeners=PLAINTEXT://{node.address}", *lines]))
    node.command = lambda: ["env", "-C", node.base, MQ, "serve", "--config", "server.properties"]
    return node


def test_only_a_broker_that_is_one_of_several_is_refused():
    with Shell() as sh:
        check = "KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181 mq serve --kafka-env --check-config"
        for variable in ("BROKER_ID=2", "CFG_BROKER_ID=103", "BROKER_ID=1002", "OFFSETS_TOPIC_REPLICATION_FACTOR=3", "MIN_INSYNC_REPLICAS=2",
                         "BROKER_ID=20", "DEFAULT_REPLICATION_FACTOR=2", "ADVERTISED_LISTENERS=PLAINTEXT://kafka-2:9092"):
            sh.refuses(f"KAFKA_{variable} {check}", 2, "KAFKA_CONTROLLER_QUORUM_VOTERS=")
        for number in -1, 0, 1, 42, 100, 101, 999, 1001:
            sh(f"KAFKA_BROKER_ID={number} KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 {check}")
        sh("KAFKA_BROKER_ID=2 mq serve --kafka-env --check-config")


def test_addresses_tell_a_single_broker_from_one_of_several():
    with Shell() as sh:
        for number, address, zookeeper, sign in [
            (2, "kafka:29092", "zk:2181", ""), (2, "localhost:9092", "zk:2181", ""), (2, "", "localhost:2181", ""),
            (5, "kafka1:9092", "zk:2181", ""), (1, "kafka2:9092", "zookeeper2:2181", ""), (1, "kafka-1:9092", "zk:2181", ""),
            (2, "localhost:9093", "localhost:2181", "id 2"), (2, "", "zk:2181", "id 2"), (3, "192.0.2.1:9092", "zk:2181", "id 3"),
            (2, "192.0.2.2:9092", "localhost:2181", "id 2"), (2, "kafka:9093", "zk:2181", "id 2"),
            (2, "kafka:9092", "zk1:2181,zk2:2181", "id 2"), (5, "kafka5:9092", "zk:2181", "host name"),
            (1, "kafka-b:9092", "zk:2181", "host name"), (1, "kafka2:9092", "zk2:2181,zk1:2181", "host name"),
        ]:
            (sh.home / "server.properties").write_text(f"broker.id={number}\nzookeeper.connect={zookeeper}\noffsets.topic.replication.factor=1\n"
                                       + (address and f"advertised.listeners=PLAINTEXT://{address}\n"))
            assert sign in sh.run(f"mq serve --check-config --config server.properties # {number} {address}", 2 if sign else 0)[1]
        sh.refuses("KAFKA_ZOOKEEPER_CONNECT=zk KAFKA_BROKER_ID=2 KAFKA_ADVERTISED_LISTENERS=A://kafka:29092,B://localhost:9093 "
                   "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:PLAINTEXT,B:PLAINTEXT mq serve --kafka-env --check-config", 2, "id 2")
        sh.refuses("KAFKA_ZOOKEEPER_CONNECT=zk KAFKA_ADVERTISED_HOST_NAME=kafka3 mq serve --kafka-env --check-config", 2, "host name")


def test_log_dirs_names_the_data_that_it_leaves_behind():
    with Shell() as sh:
        sh("mkdir -p mq-data/metadata used/metadata")
        for lines, warns in ("a", True), ("a,b", True), ("a\nmetadata.log.dir=m", True), ("a,mq-data", False), ("used", False):
            (sh.home / "server.properties").write_text(f"log.dirs={lines}\n")
            assert ("mq-data' is not used" in sh.run("mq serve --check-config --config server.properties")[1]) == warns, lines
        assert "is not used" not in sh.run("mq serve --check-config --data-dir a")[1]


def test_voters_are_the_remedy():
    with Node(start=False) as first, Node(start=False) as second:
        assert configured(second, "broker.id=2", ZOOKEEPER).spawn().process.wait(30) == 2 and "controller.quorum.voters=" in second.log()
        voters = f"controller.quorum.voters=1@127.0.0.1:{first.peer_port},2@127.0.0.1:{second.peer_port}"
        for number, node in enumerate([first, second], 1):
            configured(node, f"broker.id={number}", ZOOKEEPER, voters).spawn()
        assert first.ready().mq("cluster", "id").stdout == second.ready().mq("cluster", "id").stdout
        assert "clusters-differ" not in first.mq("doctor", "-J", "-b", f"{first.address},{second.address}", check=False).stdout


def test_a_node_with_data_starts_and_the_doctor_names_both_clusters():
    with Node() as first, Node(start=False) as second:
        configured(second, "broker.id=2").start().stop()
        configured(second, "broker.id=2", ZOOKEEPER).start()
        result = first.mq("doctor", "-J", "-b", f"{first.address},127.0.0.1:{free_port()},{second.address}", check=False)
        assert result.returncode == 10
        assert json.loads(result.stdout.splitlines()[0])["items"] == sorted(
            f"cluster {node.mq('cluster', 'id').stdout.strip()}: {node.address}" for node in (first, second))


def test_a_new_node_uses_metadata_log_dir():
    for lines, logs in ([], "meta"), (["log.dirs=logs"], "logs"):
        with configured(Node(start=False), "metadata.log.dir=meta", *lines) as node:
            node.start().mq("produce", "t", "--create", input="x\n")
            node.stop()
            assert node.start().mq("consume", "t", "-e").stdout == "x\n" and "is not used" not in node.log()
            assert (node.base / "meta/metadata").exists() and (node.base / logs / "t-0").exists() and not (node.base / "mq-data").exists()


def test_existing_metadata_stays_with_a_warning():
    for lines in [], ["log.dirs=logs"], ["log.dirs=a,b"]:
        with configured(Node(start=False), *lines) as node:
            node.start().mq("produce", "t", "--create", input="x\n")
            node.stop()
            assert configured(node, "metadata.log.dir=meta", *lines).start().mq("consume", "t", "-e").stdout == "x\n"
            assert "metadata.log.dir is not used" in node.log() and not (node.base / "meta").exists()


def test_log_directories_inside_the_metadata_do_not_start_an_empty_node():
    with configured(Node(start=False), "metadata.log.dir=meta") as node:
        node.start().stop()
        assert configured(node, "metadata.log.dir=meta", "log.dirs=meta/logs").spawn().process.wait(60) == 2
        assert "has this node's data" in node.log()
