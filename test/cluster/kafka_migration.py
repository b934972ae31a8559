"""A real Kafka under load moves to three nodes, loses a leader on the way, and returns. It needs Java and Maven Central."""
import collections
import pathlib
import random
import subprocess
import time

from support.link_cutover import DENIED, SMALL, content, link, refused, rows, transaction, write
from support.links import JAVA, WITHIN, KafkaNode, artifact_jars, linked_topic, target_cluster, target_node, wait_copied, wait_topic
from support.transactional import Producer, committed_offset, visible
from support.wire import eventually

PRODUCERS = ("producer1", "producer2")
GROUPS = ("orders-classic", "orders-consumer", "counts-classic")
EVERYONE = (*PRODUCERS, "streams", *GROUPS)
PROMOTE = ("link", "promote", "--all", "--allow-everyone", "true")


def with_authorizer(name="org.apache.kafka.metadata.authorizer.StandardAuthorizer"):
    return {"authorizer.class.name": name, "allow.everyone.if.no.acl.found": "true"}


def by_key(pairs):
    values = collections.defaultdict(list)
    for key, value in pairs:
        values[key].append(int(value))
    return values


class Clients(subprocess.Popen):
    """MigratingClients.java. It ends with its input."""

    def __init__(self, directory):
        self.output, self.starts = directory / "clients", collections.Counter()
        program = pathlib.Path(__file__).with_name("MigratingClients.java")
        with self.output.open("w") as output:
            super().__init__([*JAVA, "-cp", f"{artifact_jars('kafka-streams')}/*", program, directory],
                             stdin=subprocess.PIPE, stdout=output, text=True, bufsize=1)

    def events(self, name, kind="record"):
        assert self.poll() is None, "a client has failed"
        return [words[2:] for words in map(str.split, self.output.read_text().split("\n")[:-1]) if words[:2] == [name, kind]]

    def wait_for(self, kind, counts):
        def missing():
            return [name for name, count in counts.items() if len(self.events(name, kind)) < count]
        assert eventually(lambda: not missing(), 3 * WITHIN, 0.5), (kind, missing())

    def start(self, address, *names):
        self.starts.update(names)
        self.stdin.writelines(f"start {name} {address}\n" for name in names)

    def wait_stopped(self, *names):
        self.wait_for("stopped", {name: self.starts[name] for name in names})

    def stop(self, *names):
        self.stdin.writelines(f"stop {name}\n" for name in names)
        self.wait_stopped(*names)

    def advance(self):
        """Until every group has read records that are not written yet."""
        written = sum(len(self.events(name)) for name in PRODUCERS)
        self.wait_for("record", dict.fromkeys(GROUPS, written + 100))


def overtake_the_first_copy(kafka, cluster):
    """Kafka's retention deletes most of the topic clicks while a slow link copies its beginning."""
    kafka.mq("topic", "create", "clicks", "-p", "1", "-c", "segment.bytes=1048576")
    assert all(eventually(lambda: write(kafka, random.randbytes(100_000), "clicks") == 0, WITHIN) for _ in range(200))
    cluster.mq("link", "create", "old", "--topics", "clicks", "--rate", "100k")
    assert eventually(lambda: 0 < (linked_topic(cluster, "clicks").get("lag_records") or 0) < 200, WITHIN, 0.2)
    kafka.mq("config", "set", "-t", "clicks", "retention.bytes=2000000")
    assert eventually(lambda: any("link-gap" in node.log_path.read_text() for node in cluster.nodes.values()), WITHIN, 0.5)


def test_a_loaded_kafka_moves_to_three_nodes_and_returns():
    retention = {"log.retention.check.interval.ms": 500, "log.initial.task.delay.ms": 0}
    with KafkaNode(with_authorizer() | retention) as kafka, target_cluster(kafka, *SMALL) as cluster, Clients(kafka.base) as clients:
        kafka.mq("topic", "create", "orders", "counts", "-p", "3")
        refused(kafka, "status", 1, "has no links")
        overtake_the_first_copy(kafka, cluster)
        clients.start(kafka.address, *EVERYONE)
        clients.advance()
        cluster.mq("link", "create", "old", "--topics", ".*")
        wait_copied(kafka, cluster, "clicks")
        for topic in ("orders", "counts"):
            wait_topic(cluster, topic, state="following")
            cluster.wait_in_sync(topic, WITHIN)
        for group in GROUPS:
            clients.stop(group)
            clients.start(cluster.brokers, group)
        clients.advance()
        leader = cluster.leader("orders")
        leader.kill()
        clients.advance()
        leader.start(WITHIN)
        assert len(rows(cluster, "link", "verify")) == 13  # with the changelog and the repartition topic

        clients.stop("streams")
        refused(cluster, "promote --all", 1, "--allow-everyone")
        began = time.monotonic()
        topics = {row["topic"] for row in rows(cluster, *PROMOTE)}
        print(f"the promotion took {time.monotonic() - began:.1f} s")
        clients.wait_stopped(*PRODUCERS)
        for topic in topics:
            assert "repartition" in topic or content(cluster, topic) == content(kafka, topic), topic
        clients.start(cluster.brokers, *PRODUCERS, "streams")
        clients.advance()
        rows(cluster, "link", "status")  # no late writes

        clients.stop("streams", *GROUPS)  # first, so that they return with a lag
        clients.wait_for("record", {name: len(clients.events(name)) + 20 for name in PRODUCERS})
        clients.stop(*PRODUCERS)
        assert {row["state"] for row in rows(cluster, "link", "return", "--all")} == {"returned"}
        clients.start(kafka.address, *EVERYONE)
        clients.advance()
        clients.stop(*PRODUCERS)
        written = [event for name in PRODUCERS for event in clients.events(name)]
        clients.wait_for("record", dict.fromkeys(GROUPS, len(written)))
        clients.stop("streams", *GROUPS)
        # A key's values are 1, 2, 3 and so on, and so are its counts.
        for group in GROUPS:
            assert by_key(clients.events(group)) == by_key(written), group
        for topic in ("orders", "counts"):
            assert by_key((row["key"], row["value"]) for row in rows(kafka, "consume", topic, "-e")) == by_key(written), topic
        print(f"{len(written)} committed records")


def test_kafka_2_8_is_fenced_and_takes_its_topic_back():
    with KafkaNode(with_authorizer("kafka.security.authorizer.AclAuthorizer"), "2.8.2") as kafka, target_node(kafka, *SMALL) as target:
        kafka.mq("topic", "create", "t", "-p", "1")
        kafka.mq("produce", "t", input="a\n")
        link(kafka, target, "t")
        rows(target, *PROMOTE)
        assert write(kafka) == DENIED and visible(kafka, "t", 0) == [b"a"]
        producer = Producer(target, "new").init()
        for value in (b"b", b"aborted", b"c"):
            transaction(producer, [value], commits=value != b"aborted")
        target.mq("group", "seek", "g", "t=5")
        rows(target, "link", "return", "t")
        assert visible(kafka, "t", 0) == [b"a", b"b", b"c"] and committed_offset(kafka, "g", "t") == 2
