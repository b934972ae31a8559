"""Commands show what they know while a leader cannot tell an offset."""
import json

from support.quorum import Quorum
from support.wire import eventually


def test_a_new_leader_without_its_end_offset():
    with Quorum(1, brokers=3) as cluster:
        cluster.create("t", min_insync_replicas=3)
        cluster.wait_in_sync("t")
        for value in "first", "second":
            cluster.mq("produce", "t", input=value)
        leader, heir, last = (cluster[number] for number in cluster.describe("t")[0]["replicas"])
        last.stop()
        assert eventually(lambda: len(cluster.describe("t", leader)[0]["isr"]) == 2, 60)
        leader.mq("produce", "t", "--acks", "1", input="uncommitted")
        assert eventually(lambda: b"uncommitted" in max(heir.data.glob("t-0/*.log")).read_bytes(), 60)
        leader.stop()
        assert eventually(lambda: cluster.leader("t") is heir, 60)
        for command, code in ("describe", 0), ("offsets", 1):
            shown = heir.mq("topic", command, "t", "-J", "--request-timeout", "3s", check=False)
            assert shown.returncode == code and "OFFSET_NOT_AVAILABLE" in shown.stderr, shown
            assert json.loads(shown.stdout).items() >= {"start": 0, "end": None, "records": None}.items(), shown
        for flags in [], ["-o", "0"], ["-o", "0:1"]:
            assert heir.mq("consume", "t", "-n", "1", *flags).stdout == "first\n"


def test_a_dead_leader_that_no_controller_replaces():
    with Quorum(1, "--set=offsets.topic.num.partitions=1", brokers=2) as cluster:
        cluster.create("t", partitions=2, replicas=1)
        cluster.mq("group", "seek", "g", "t=0")
        alive = cluster.leader("__consumer_offsets")
        for node in cluster.nodes.values():
            if node is not alive:
                node.kill()
        for command in "topic describe t", "topic offsets t --at end", "group lag g":
            shown = alive.mq(*command.split(), "--request-timeout", "3s", "-J", check=False)
            assert '"end":0' in shown.stdout and '"end":null' in shown.stdout, shown
