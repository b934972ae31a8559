"""A node builds the modules that its roles select, and names them at the start."""
import json

from support.node import Node
from support.quorum import Quorum


def modules_of(node):
    return [json.loads(line) for line in node.log().splitlines() if '"event":"ready"' in line][-1]["modules"]


def test_a_single_node_has_both_roles():
    with Node() as node:
        assert [name for name in modules_of(node) if name in ("controller", "metadata", "http")] == ["controller"]
        assert {"storage", "replication", "coordinator", "kafka"} <= set(modules_of(node))


def test_dedicated_controllers_and_brokers():
    with Quorum(3, brokers=2) as cluster:
        for number in (1, 2, 3):
            assert "controller" in modules_of(cluster[number])
            assert not {"storage", "replication", "coordinator", "tiered-storage", "kafka"} & set(modules_of(cluster[number]))
        for number in (4, 5):
            assert "metadata" in modules_of(cluster[number]) and "controller" not in modules_of(cluster[number])
        cluster.create("t", replicas=2)
        cluster.mq("produce", "t", input="a\n")
        for number in (1, 2, 3):
            assert cluster[number].stop() == 0
            cluster.start()
            assert '"clean":true' in [line for line in cluster[number].log().splitlines() if '"event":"ready"' in line][-1]
        assert cluster.mq("consume", "t", "-g", "readers", "-o", "beginning", "-e").stdout == "a\n"
        assert not any("controller-leads" in cluster[number].log() for number in (4, 5))
