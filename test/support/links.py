"""The two clusters of a link. The source is a Node, a Quorum or a real Kafka.

    with Node() as source, target_node(source) as target:
        source.mq("topic", "create", "t")
        create_link(target)
        wait_copied(source, target, "t")
"""
import contextlib
import subprocess

from support.api import api_cluster, api_node
from support.bench.brokers import Kafka, artifact_jars as artifact_jars, kafka_jars
from support.node import Node
from support.quorum import Quorum
from support.wire import eventually, read_metadata

LINK = "old"
WITHIN = 90
JAVA = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]  # starts with the least CPU time
SERVER_JAVA = ["java", *Kafka.JVM]


def link_settings(source, link=LINK, table=None):
    """The arguments of `mq serve` for [link.NAME]. `table` has further keys, such as the login."""
    keys = {"bootstrap.servers": source.brokers if isinstance(source, Quorum) else source.address, **(table or {})}
    return ["--set=link.sync.interval.ms=1000", "--set=link.offsets.interval.ms=500",
            *(f"--set=link.{link}.{key}={value}" for key, value in keys.items())]


def target_node(source, *arguments, table=None, **options):
    return api_node(*link_settings(source, table=table), *arguments, **options)


def target_cluster(source, *arguments, table=None, **options):
    return api_cluster(*link_settings(source, table=table), *arguments, **options)


def any_node(cluster):
    return cluster.any() if isinstance(cluster, Quorum) else cluster


def create_link(target, link=LINK, topics=(".*",), **fields):
    return any_node(target).api.post("/links", {"link": link, "topics": topics, **fields})


def link_status(target, link=LINK):
    return any_node(target).api.get(f"/links/{link}")


def linked_topic(target, topic, link=LINK):
    """Its row in the link's status, or {} if it is not linked."""
    return next(iter(any_node(target).api.items(f"/links/{link}/topics", topic=topic)), {})


def wait_topic(target, topic, link=LINK, **fields):
    """Waits until the topic's row has these values, and returns the row."""
    def matching():
        row = linked_topic(target, topic, link)
        return row if fields.items() <= row.items() else None
    row = eventually(matching, WITHIN, 0.2)
    assert row, (fields, linked_topic(target, topic, link), any_node(target).log())
    return row


def wait_copied(source, target, *topics):
    """Waits until each partition has the same start and end in both clusters."""
    def offsets(cluster, topic):
        result = cluster.mq("topic", "offsets", topic, "--format", "csv", "--no-headers", check=False)
        return result.stdout if result.returncode == 0 else (cluster, result.stderr)
    for topic in topics:
        assert eventually(lambda topic=topic: offsets(source, topic) == offsets(target, topic), WITHIN, 0.3), (
            offsets(source, topic), offsets(target, topic), any_node(target).log())


class KafkaNode(Node):
    """One node of Apache Kafka from Maven Central, with the methods of a Node. Without a version it is that of perf/kafka/pom.xml.
    Releases before 3 run with ZooKeeper. A change of `properties` applies at the next start."""

    def __init__(self, properties=None, version=None, start=True, java=JAVA, **options):
        self.java = [*java, "-Dlog4j2.level=WARN", "-cp", f"{artifact_jars('kafka_2.13', version) if version else kafka_jars()}/*"]
        super().__init__(start=False, **options)
        self.zookeeper = None
        peer = f"{self.host}:{self.peer_port}"
        if version and version.startswith("2."):
            mode = {"broker.id": 1, "zookeeper.connect": peer, "zookeeper.connection.timeout.ms": WITHIN * 1000,
                    "listeners": f"PLAINTEXT://{self.address}"}
        else:
            mode = {"node.id": 1, "process.roles": "broker,controller", "controller.quorum.voters": f"1@{peer}",
                    "controller.listener.names": "CONTROLLER", "listeners": f"PLAINTEXT://{self.address},CONTROLLER://{peer}"}
        self.properties = {
            **mode, "log.dirs": self.data, "auto.create.topics.enable": "false", "group.initial.rebalance.delay.ms": 0,
            "offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
            "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1,
            "log.cleaner.dedupe.buffer.size": 4 << 20, **(properties or {})}
        if start:
            try:
                self.start()
            except BaseException:
                self.close()
                raise

    def command(self):
        return [*self.java, "kafka.Kafka", self.base / "server.properties"]

    def start(self, wait=2 * WITHIN):
        file = self.base / "server.properties"
        file.write_text("".join(f"{name}={value}\n" for name, value in self.properties.items()))
        if "zookeeper.connect" in self.properties:
            self.zookeeper = self.zookeeper or self.start_zookeeper()
        elif not self.data.exists():
            subprocess.run([*self.java, "kafka.tools.StorageTool", "format", "-t", Kafka.CLUSTER_ID, "-c", file],
                           check=True, stdout=subprocess.DEVNULL, timeout=wait)
        return super().start(wait)

    def start_zookeeper(self):
        file = self.base / "zookeeper.properties"
        file.write_text(f"dataDir={self.base}/zookeeper\nclientPortAddress={self.host}\nclientPort={self.peer_port}\nadmin.enableServer=false\n")
        with self.log_path.open("ab") as log:
            return subprocess.Popen([*self.java, "-Dzookeeper.jmx.log4j.disable=true", "org.apache.zookeeper.server.ZooKeeperServerMain", file],
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def is_ready(self):
        with contextlib.suppress(OSError, TypeError):  # refused, or closed before the response
            return bool(read_metadata(self.port, [], host=self.host)[0])
        return False

    def close(self):
        for process in (self.process, self.zookeeper):
            if process:
                process.kill()
                process.wait(30)
        super().close()
