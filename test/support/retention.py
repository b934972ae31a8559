"""Fills topics, and waits for the decisions of a retention policy."""
import json

from support.wire import eventually

QUICK = ("--set", "log.retention.check.interval.ms=100", "--set", "offsets.topic.num.partitions=3", "--set", "shards=2",
         "--set", "log.segment.delete.delay.ms=0", "--set", "durability=page-cache")


def fill(node, topic, *settings, partitions=1, replicas=1):
    """100 records in each partition, in batches of ten that are a segment each."""
    flags = [word for setting in ("internal.segment.bytes=200", *settings) for word in ("-c", setting)]
    node.mq("topic", "create", topic, "-p", str(partitions), "-r", str(replicas), *flags)
    for partition in range(partitions):
        node.mq("produce", topic, "-p", str(partition), "-X", "batch.num.messages=10", "-X", "linger.ms=200",
                input="".join(f"{i}\n" for i in range(100)))


def starts(node, topic):
    return [json.loads(line)["start"] for line in node.mq("topic", "offsets", topic, "-J").stdout.splitlines()]


def wait_for_starts(node, topic, expected):
    assert eventually(lambda: starts(node, topic) == expected, 60, 0.1), (starts(node, topic), node.log())


def plugin_state(node, name):
    return json.loads(node.mq("plugin", "info", name, "-J", "--cluster").stdout)


def wait_for_more_calls(node, name):
    before = plugin_state(node, name)["calls"]
    assert eventually(lambda: plugin_state(node, name)["calls"] > before + 20, 60, 0.1)
