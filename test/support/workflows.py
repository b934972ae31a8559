"""Runs admin commands with a login, and opens transactions for them to find."""
import json

from support.logins import flags
from support.transactional import Producer
from support.wire import eventually

SMALL = flags({"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1, "transaction.state.log.replication.factor": 1,
               "offsets.topic.replication.factor": 1, "shards": 1, "durability": "page-cache", "broker.session.timeout.ms": 60000})


def rows(result):
    return [json.loads(line) for line in result.stdout.splitlines()]


def run(node, line, **options):
    """Repeats a step of the setup until every broker that it asks has seen the step before."""
    results = []
    assert eventually(lambda: results.append(node.mq(*line.split(), check=False, **options)) or results[-1].returncode == 0, 60), results[-1]
    return results[-1]


def begin(node, topic):
    producer = Producer(node, "x", timeout_ms=600_000).init()
    assert producer.add(topic, [0]) == 0 and producer.write(topic, 0, [b"open"]) == 0
    return producer
