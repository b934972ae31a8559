"""Tools that were written for Kafka copy and change the settings of topics, and harm neither mq's own nor the coordinators' topics."""
from support.api import api_node
from support.api_data import SMALL, WITHIN
from support.node import Node
from support.records import Client
from support.transactional import Producer
from support.wire import eventually

TOPIC, INVALID_CONFIG, SET, DELETE, APPEND = 2, 40, 0, 1, 2
OF_TOPIC, STATIC, DEFAULT = 1, 4, 5
OWN = {"durability": "fsync", "retention.policy": "consumed:g", "compression.type": "auto"}


def described(client, topic):
    [result] = client.call("DescribeConfigs", 1, resources=[dict(resourceType=TOPIC, resourceName=topic, configurationKeys=None)]).results
    return {entry.name: entry for entry in result.configs}


def replace(client, topic, values):
    configs = [dict(name=name, value=value) for name, value in values.items()]
    return client.call("AlterConfigs", 1, resources=[dict(resourceType=TOPIC, resourceName=topic, configs=configs)]).responses[0].errorCode


def alter(client, topic, name, operation, value=None):
    resource = dict(resourceType=TOPIC, resourceName=topic, configs=[dict(name=name, configOperation=operation, value=value)])
    return client.call("IncrementalAlterConfigs", 0, resources=[resource]).responses[0].errorCode


def overrides(node, topic):
    """As mq's own commands see them."""
    with Client(node.port, WITHIN) as client:
        client.call("ApiVersions", 3, clientSoftwareName="mq", clientSoftwareVersion="1")
        return {name: entry.value for name, entry in described(client, topic).items() if entry.configSource == OF_TOPIC}


def create(node, topic, values):
    node.mq("topic", "create", topic, *(f"--config={name}={value}" for name, value in values.items()))


def test_mirror_maker_is_offered_none_of_mqs_own_settings():
    with Node() as node, Client(node.port, WITHIN) as client:
        create(node, "plain", {"retention.ms": -1})
        create(node, "own", OWN | {"retention.ms": -1, "remote.log.recall": "false"})
        for of_brokers in [], ["durability=page-cache", "compression.type=auto"]:
            if of_brokers:
                node.mq("config", "set", "--all-brokers", *of_brokers)
            for topic in "plain", "own":
                entries = described(client, topic)
                copied = {name: entry for name, entry in entries.items() if not entry.readOnly and entry.configSource != STATIC}
                assert entries.keys() - copied.keys() == {*OWN, "remote.log.recall", "balance.mode"}
                assert [name for name, entry in copied.items() if entry.configSource != DEFAULT] == ["retention.ms"]
                assert not entries["compression.type"].readOnly
        assert {name: entries[name].value for name in OWN} == OWN
        assert alter(client, "own", "compression.type", SET, "zstd") == 0
        assert described(client, "own")["compression.type"].configSource == OF_TOPIC


def test_a_change_of_ordinary_settings_keeps_mqs_own():
    with Node("--set=compression.type=producer") as node, Client(node.port, WITHIN) as client:
        create(node, "t", OWN | {"segment.ms": 60000})
        assert replace(client, "t", {"retention.ms": "5000"}) == 0
        assert overrides(node, "t") == OWN | {"retention.ms": "5000"}
        assert eventually(lambda: all(f"topic t keeps {name}={value}" in node.log_path.read_text() for name, value in OWN.items()), WITHIN)
        for name, entry in described(client, "t").items():  # a console removes the overrides that its form lacks
            if entry.configSource == OF_TOPIC:
                assert alter(client, "t", name, DELETE) == 0
        assert overrides(node, "t") == OWN
        assert replace(client, "t", {"compression.type": "zstd", "durability": "page-cache"}) == 0
        assert alter(client, "t", "retention.policy", DELETE) == 0
        assert replace(client, "t", {}) == 0
        assert overrides(node, "t") == {"durability": "page-cache"}


def test_a_tool_that_writes_the_entries_back_pins_nothing_for_good():
    with Node() as node, Client(node.port, WITHIN) as client:
        create(node, "t", {})
        shown = {name: entry.value for name, entry in described(client, "t").items() if entry.configSource != DEFAULT and not entry.readOnly}
        assert shown == {"compression.type": "auto"}
        assert replace(client, "t", shown) == replace(client, "t", {}) == 0
        assert overrides(node, "t") == {} and "setting-kept" not in node.log_path.read_text()


def test_the_coordinators_topics_stay_compacted_and_their_deletion_says_what_is_lost():
    with api_node(*SMALL) as node, Client(node.port, WITHIN) as client:
        assert client.create_topic("__consumer_offsets", 1, cleanup_policy="delete") == INVALID_CONFIG
        assert client.create_topic("__consumer_offsets", 1) == 0
        Producer(node, "billing").init()
        for topic, loss in ("__consumer_offsets", "committed offsets"), ("__transaction_state", "open transaction"):
            assert replace(client, topic, {"min.insync.replicas": "1"}) == 0
            assert replace(client, topic, {"cleanup.policy": "delete"}) == INVALID_CONFIG
            for change in (SET, "delete"), (SET, ""), (APPEND, "delete"), (DELETE, None):
                assert alter(client, topic, "cleanup.policy", *change) == INVALID_CONFIG
            assert overrides(node, topic) == {"cleanup.policy": "compact", "min.insync.replicas": "1"}
            assert loss in node.api.delete(f"/topics/{topic}", dry_run=True)["warnings"][0]
            for flag in "--dry-run", "--yes":
                assert loss in node.mq("topic", "delete", topic, flag).stderr
