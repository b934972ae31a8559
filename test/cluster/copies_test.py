"""Whatever a topic holds can be copied, and its size is shown."""
import json
import random
import time
from concurrent.futures import ThreadPoolExecutor

from support.logins import SaslNode, password_flags
from support.node import Node
from support.pipes import lines
from support.quorum import Quorum
from support.records import Client, batch, produce, produced
from support.transactional import Producer
from support.wire import eventually

LARGE = "".join(f"row {number}," for number in range(300_000))


def append(node, topic, data):
    with Client(node.port) as client:
        client.send(produce(topic, 0, data, -1, 1))
        assert produced(client.receive())[1] == 0


def sizes(node, *words, **options):
    return [json.loads(line)["bytes"] for line in node.mq("topic", *words, "-J", **options).stdout.splitlines()]


def test_the_size_limit_applies_after_compression():
    with Node() as node:
        node.mq("topic", "create", "t", "piped")
        text = f"before\n{LARGE}\nafter\n"
        assert "-z" in node.mq("produce", "t", "--dry-run", input=text, check=False).stderr
        node.mq("produce", "t", "-z", "gzip", input=text)
        assert node.mq("topic", "clone", "t", "clone").stderr == ""
        node.mq("produce", "piped", "-J", "-X", "compression.type=zstd", input=node.mq("consume", "t", "-e", "-J").stdout)
        for copy in "clone", "piped":
            node.mq("topic", "diff", "t", copy)

        noise = random.Random(1).randbytes(1_500_000).hex()
        for words in "-z gzip", "-z zstd:3", "-z snappy", "-X compression.type=lz4":
            for dry in ["--dry-run"], []:
                run = node.mq("produce", "t", *words.split(), *dry, input=f"{'x' * 3_000_000}\n{noise}\n", check=False)
                assert run.returncode == 1 and "failed 1; first error: line 2" in run.stderr and "too large" in run.stderr, run.stderr
        refused = node.mq("produce", "piped", "-z", "gzip", input=f"1\n{noise}\n2\n", check=False)
        assert refused.returncode == 1 and "acknowledged 2, failed 1; first error: line 2" in refused.stderr, refused.stderr
        assert node.mq("consume", "piped", "-e", "-o", "3").stdout == "1\n2\n"
        stopped = node.mq("produce", "piped", "-z", "gzip", "--on-error", "stop", input=f"3\n{noise}\n4\n", check=False)
        assert stopped.returncode == 1 and node.mq("consume", "piped", "-e", "-o", "5").stdout == "3\n", stopped.stderr


def test_a_clone_takes_records_that_its_settings_would_refuse():
    with Node() as node:
        node.mq("topic", "create", "t", "-c", "retention.ms=-1", "-c", "message.timestamp.after.max.ms=9000000000000")
        node.mq("produce", "t", input="first\n")
        now = int(time.time() * 1000)
        for value, timestamp in (b"old", 1000), (b"zero", 0), (b"none", -1), (b"future", 2 * now), (random.Random(1).randbytes(50_000), now):
            append(node, "t", batch([value], timestamp))
        node.mq("topic", "alter", "t", "-c", "message.timestamp.before.max.ms=3600000", "-d", "message.timestamp.after.max.ms",
                "-c", "max.message.bytes=2000", "-c", "cleanup.policy=compact", "-c", f"min.compaction.lag.ms={4 * now}")
        cloned = node.mq("topic", "clone", "t", "copy")
        assert "6 records" in cloned.stdout and cloned.stderr.count("until the copy ends") == 3, cloned
        node.mq("topic", "diff", "t", "copy")
        assert node.mq("config", "export", "-t", "copy").stdout == node.mq("config", "export", "-t", "t").stdout


def test_a_clone_says_what_an_open_transaction_hides():
    with Node("--set", "transaction.state.log.num.partitions=1") as node:
        node.mq("produce", "t", "--create", input="before\n")
        producer = Producer(node, "x")
        producer.init()
        assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"open"]) == 0
        node.mq("produce", "t", input="after\n")
        assert "hides t-0 from offset 1 to its end at 3" in node.mq("topic", "clone", "t", "copy").stderr


def test_a_clone_outlives_the_death_of_a_leader():
    with Quorum(3) as cluster:
        node = cluster[1]
        node.mq("topic", "create", "t", "-p", "3", "-r", "3", "-c", "max.message.bytes=1000")
        node.mq("produce", "t", "--partitioner", "rr", input=lines(30_000))
        with ThreadPoolExecutor() as pool:
            cloning = pool.submit(node.mq, "topic", "clone", "t", "copy", timeout=120)
            assert eventually(lambda: node.mq("consume", "copy", "-n", "1", check=False).stdout, 60)
            cluster[3].kill()
            assert "30000 records" in cloning.result().stdout
        node.mq("topic", "diff", "t", "copy")


def test_what_a_user_may_not_see_is_not_taken_for_a_default():
    with SaslNode({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:admin"}) as node:
        node.mq("topic", "create", "t", "-c", "max.message.bytes=8000000")
        user = password_flags(*node.add_user("u"))
        node.mq("acl", "add", "--allow", "u", "--op", "write", "-t", "t")
        node.mq("produce", "t", input=LARGE, login=user)
        assert sizes(node, "list", login=user) == sizes(node, "describe", "t", login=user) == [None] and sizes(node, "list")[0] > 0
        assert node.lines_with("action=Describe resource=Cluster") == 0

        node.mq("acl", "add", "--allow", "u", "--op", "read,write,create,describeconfigs", "-t", "t", "-t", "copy")
        node.mq("topic", "alter", "t", "-c", "cleanup.policy=compact")
        refused = node.mq("topic", "clone", "t", "copy", login=user, check=False)
        assert refused.returncode == 4 and "incomplete" in refused.stderr and "cleanup.policy" in refused.stderr, refused


def test_sizes_are_those_of_the_leaders():
    with Quorum(3) as cluster:
        node = cluster[1]
        node.mq("topic", "create", "a", "b", "-p", "3", "-r", "3")
        for partition in range(3):
            node.mq("produce", "b", "-p", str(partition), input=random.Random(1).randbytes(10_000 << partition).hex())
        each = sizes(node, "describe", "b")
        assert [size // 20_000 for size in each] == [1, 2, 4], each
        assert sizes(node, "list") == [0, sum(each)] and sizes(node, "list", "--sort", "bytes") == [sum(each), 0]
        assert node.mq("topic", "list").stdout.split()[-1] == "kB"

        node.mq("topic", "create", "lost", "-p", "3", "-r", "1")
        cluster[3].kill()
        assert eventually(lambda: sizes(node, "list") == [0, sum(each), None], 60)
