"""A link copies from real releases of Apache Kafka, which Maven fetches. Part of `./dev test long`."""
import contextlib
import os
import random
import struct
import subprocess
import time

from support.certificates import Authority
from support.links import (JAVA, WITHIN, KafkaNode, create_link, kafka_jars, linked_topic, target_cluster, target_node, wait_copied,
                           wait_topic)
from support.node import free_port
from support.records import Client, batch, produce, produced
from support.transactional import Producer
from support.wire import eventually

OLDEST = "2.8.2"
SMALL = ["--set=shards=1", "--set=offsets.topic.num.partitions=1", "--set=group.initial.rebalance.delay.ms=0"]
PASSWORD = "link-secret"
LOGIN_MS = 3000
TOPICS = ["codecs", "txn", "trimmed", "empty", "large", "overtaken", "remade", "lost", "ahead"]


def write(kafka, topic, values):
    """As one batch."""
    with Client(kafka.port, WITHIN) as client:
        def is_written():
            client.send(produce(topic, 0, batch(values, int(time.time() * 1000)), -1, 1))
            return produced(client.receive())[1] == 0
        assert eventually(is_written, WITHIN, 0.2), kafka.log()


def numbers(first, end):
    return [b"%d" % number for number in range(first, end)]


def trim(kafka, topic, start):
    with Client(kafka.port, WITHIN) as client:
        assert client.delete_records(topic, 0, start) == (0, start)


def stored(node, topic):
    return b"".join(file.read_bytes() for file in sorted(node.data.glob(f"**/{topic}-0/*.log")))


def assert_same(kafka, target, *topics):
    wait_copied(kafka, target, *topics)
    for topic in topics:
        for isolation in "committed", "uncommitted":
            read = ["consume", topic, "-e", "-J", "--isolation", isolation]
            expected = kafka.mq(*read).stdout
            assert eventually(lambda: target.mq(*read).stdout == expected, WITHIN, 0.5), (topic, isolation)


@contextlib.contextmanager
def java_consumer(address, topic, count, *arguments):
    """Gives a function that waits for its values."""
    command = [*JAVA, "-cp", f"{kafka_jars()}/*", "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", address,
               "--topic", topic, "--max-messages", str(count), *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        try:
            yield lambda: [line for line in process.communicate(timeout=2 * WITHIN)[0].splitlines() if line.isdigit()]
        finally:
            process.kill()


def start_with_login(kafka, authorizer):
    """Adds a listener with TLS and short SCRAM sessions, and returns the link's table for it."""
    authority, address = Authority(kafka.base), f"127.0.0.1:{free_port()}"
    kafka.properties |= {
        "listeners": f"{kafka.properties['listeners']},SASL_SSL://{address}",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL",
        "ssl.keystore.type": "PEM", "sasl.enabled.mechanisms": "SCRAM-SHA-512", "connections.max.reauth.ms": LOGIN_MS,
        **dict.fromkeys(["ssl.keystore.key", "ssl.keystore.certificate.chain"], authority.issue().read_text().replace("\n", " ")),
        "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
        "authorizer.class.name": authorizer, "super.users": "User:ANONYMOUS"}
    kafka.start()
    kafka.mq("user", "add", "link", input=PASSWORD)
    kafka.mq("acl", "add", "--allow", "link", "--op", "Read,DescribeConfigs", "--topic", "*")
    kafka.mq("acl", "add", "--allow", "link", "--op", "Describe", "--group", "*")
    kafka.mq("acl", "add", "--allow", "link", "--op", "Describe,DescribeConfigs", "--cluster")
    return {"bootstrap.servers": address, "security.protocol": "SASL_SSL", "ssl.ca.location": authority.path,
            "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "link", "sasl.password": PASSWORD}


def fill(kafka):
    kafka.mq("topic", "create", *TOPICS, "-p", "1")
    for topic in TOPICS:
        write(kafka, topic, numbers(0, 200))
    for codec in "gzip", "snappy", "lz4", "zstd":
        kafka.mq("produce", "codecs", "-z", codec, "-k", codec, "-H", "h=1", input="a line that repeats\n" * 50)
    producer = Producer(kafka, "payments", 900_000).init()
    for commits in True, False, True, None:
        assert producer.add("txn", [0]) == 0 and producer.write("txn", 0, numbers(0, 5)) == 0
        assert commits is None or producer.end(commits) == 0
    trim(kafka, "empty", 200)
    write(kafka, "large", [random.randbytes(3_000_000)])
    kafka.mq("config", "set", "-t", "large", "max.message.bytes=100000")
    kafka.mq("quota", "set", "--user", "ann", "producer_byte_rate=1000")
    kafka.mq("consume", "codecs", "-g", "billing", "-n", "7")
    return producer


def check_first_copy(kafka, target, producer):
    plan = create_link(target)
    assert len(plan["topics"]) == len(TOPICS) and plan["groups"] == ["billing"] and plan["missing_users"] == ["link"], plan
    assert [right.split()[0] for right in plan["missing_rights"]] == ["Alter"], plan
    assert_same(kafka, target, "codecs", "txn", "empty", "large")
    assert producer.end(False) == 0
    wait_copied(kafka, target, *TOPICS)
    trim(kafka, "trimmed", 87)
    assert_same(kafka, target, "txn", "trimmed")
    for topic in "codecs", "txn", "large":
        assert eventually(lambda: stored(target, topic) == stored(kafka, topic) != b"", WITHIN), topic
    assert target.api.get("/topics/codecs")["retention_ms"] == 720 * 3600_000
    for command in ["acl", "export"], ["quota", "list"], ["group", "export", "billing"]:
        expected = kafka.mq(*command).stdout
        assert eventually(lambda: target.mq(*command, check=False).stdout == expected, WITHIN, 0.5), (expected, target.mq(*command))
    target.mq("link", "verify")


def check_lost_access(kafka, target):
    right = ["--allow", "link", "--op", "Read", "--topic", "*"]
    kafka.mq("acl", "add", "--allow", "link", "--op", "Describe", "--topic", "*")
    for lose, regain, word in [(["acl", "remove", *right], ["acl", "add", *right], "auth"), (["user", "delete", "link"], ["user", "add", "link"], "login")]:
        kafka.mq(*lose, "--yes")
        assert eventually(lambda: word in str(linked_topic(target, "codecs")["problem"]).lower(), WITHIN, 0.3), linked_topic(target, "codecs")
        wait_topic(target, "codecs", state="following", lag_records=None)
        write(kafka, "codecs", [b"meanwhile"])
        kafka.mq(*regain, input=PASSWORD)
        wait_copied(kafka, target, "codecs")


def check_java_waits_beyond_the_copy(kafka, target):
    target.api.post("/links/old/pause", {"topics": ["ahead"]})
    write(kafka, "ahead", numbers(200, 300))
    with java_consumer(target.address, "ahead", 3, "--partition", "0", "--offset", "250") as values:
        assert eventually(lambda: "console-consumer" in str(target.api.items("/clients")), WITHIN, 0.3)
        time.sleep(5)  # a reset would move it to offset 200
        target.api.post("/links/old/resume", {"topics": ["ahead"]})
        assert values() == numbers(250, 253)


def lose_tail(kafka, topic, size):
    kafka.stop(WITHIN)
    for file in (kafka.data / f"{topic}-0").glob("0*"):
        if file.suffix == ".log":
            os.truncate(file, size)
        else:
            file.unlink()
    (kafka.data / ".kafka_cleanshutdown").unlink()
    kafka.start()


def check_faults_while_mq_is_down(kafka, target):
    size = len(stored(kafka, "lost"))
    write(kafka, "lost", [b"only in mq"] * 10)
    wait_copied(kafka, target, "lost")
    target.mq("group", "seek", "reader", "overtaken=end")
    target.stop()
    kafka.mq("topic", "delete", "remade", "--yes")
    assert eventually(lambda: kafka.mq("topic", "create", "remade", "-p", "1", check=False).returncode == 0, WITHIN, 0.5)
    lose_tail(kafka, "lost", size)
    for topic in "lost", "remade", "overtaken":
        write(kafka, topic, numbers(1000, 1300))
    trim(kafka, "overtaken", 260)
    target.start()
    for topic, reason, end in ("lost", "diverged", 210), ("remade", "topic-recreated", 200), ("overtaken", "gap", 200):
        wait_topic(target, topic, state="stopped", reason=reason)
        assert target.api.get(f"/topics/{topic}")["records"] == end
    assert "260" in linked_topic(target, "overtaken")["problem"]
    [aside] = target.api.post("/links/old/rewind", {"topics": ["lost"]})["partitions"]
    # With ZooKeeper, the restart of the only broker keeps the leader epoch, so Kafka cannot name the offset.
    has_new_epoch = struct.unpack_from(">i", stored(kafka, "lost"), size + 12)[0] > 0
    assert (aside["first"], aside["end"]) == (200 if has_new_epoch else None, 210), aside
    assert_same(kafka, target, "lost", "trimmed", "empty")
    assert any(b"only in mq" in file.read_bytes() for file in target.data.glob("**/quarantine/**/*") if file.is_file())


def copy_from(version, authorizer):
    with KafkaNode({"log.retention.hours": 720, "message.max.bytes": 4_000_000}, version, start=False) as kafka:
        table = start_with_login(kafka, authorizer)
        producer = fill(kafka)
        with target_node(kafka, *SMALL, "--set=authorizer.class.name=StandardAuthorizer", "--set=super.users=User:ANONYMOUS", table=table) as target:
            check_first_copy(kafka, target, producer)
            check_lost_access(kafka, target)
            check_java_waits_beyond_the_copy(kafka, target)
            check_faults_while_mq_is_down(kafka, target)


def test_the_current_release():
    copy_from(None, "org.apache.kafka.metadata.authorizer.StandardAuthorizer")


def test_the_oldest_release():
    copy_from(OLDEST, "kafka.security.authorizer.AclAuthorizer")


def elect(client, topic, replicas):
    client.call("AlterPartitionReassignments", 0, topics=[dict(name=topic, partitions=[dict(partitionIndex=0, replicas=replicas)])])
    client.call("ElectLeaders", 0, topicPartitions=[dict(topic=topic, partitions=[0])], timeoutMs=60_000)


def test_groups_read_on_after_2000_elections():
    with KafkaNode() as kafka, KafkaNode(start=False) as second, target_cluster(kafka, *SMALL) as target:
        second.properties |= {"node.id": 2, "process.roles": "broker", "listeners": f"PLAINTEXT://{second.address}",
                              "controller.quorum.voters": kafka.properties["controller.quorum.voters"]}
        second.start()
        kafka.mq("topic", "create", "t", "-p", "1", "-r", "2")
        kafka.mq("produce", "t", input="0\n")
        create_link(target)
        wait_copied(kafka, target, "t")
        with Client(kafka.port, WITHIN) as client:
            def has_enough_elections():
                for replicas in [(2, 1), (1, 2)] * 101:
                    elect(client, "t", replicas)
                return int(kafka.mq("topic", "describe", "t", "--no-headers").stdout.split()[2]) >= 2000
            assert eventually(has_enough_elections, 900)
        kafka.mq("produce", "t", input="1\n2\n")
        with java_consumer(kafka.address, "t", 3, "--group", "java", "--from-beginning") as values:
            assert values() == numbers(0, 3)
        kafka.mq("consume", "t", "-g", "librdkafka", "-n", "3")
        kafka.mq("produce", "t", input="3\n4\n5\n")
        wait_copied(kafka, target, "t")
        target.wait_in_sync("t")
        assert eventually(lambda: {stored(node, "t") for node in target.nodes.values()} == {stored(kafka, "t")}, WITHIN)
        with java_consumer(target.brokers, "t", 3, "--group", "java") as values:
            assert values() == numbers(3, 6)
        assert target.mq("consume", "t", "-g", "librdkafka", "-n", "3").stdout == "3\n4\n5\n"
