"""Commands keep the quorum, and a real node that cannot work gives its work up. `mq_sim --availability` has the variations."""
import fcntl
import shutil

from support.api import with_api
from support.disk_troubles import with_gated_syncs
from support.endings import FAILED_STOP
from support.health import assert_reported, by_name, health, with_http
from support.node import Node
from support.quorum import Quorum
from support.replication import Load, check, quorum_rows, read_all
from support.wire import eventually


def test_a_producer_goes_on_while_the_disk_of_the_active_controller_hangs():
    with Quorum(3, "--set", "node.stall.timeout.ms=4000", "--set", "shutdown.timeout.ms=3000", prepare=with_gated_syncs) as cluster:
        for node in cluster.nodes.values():
            node.expected = {FAILED_STOP}  # on a busy machine, the timeout is also too short for a healthy node
        cluster.create("t", partitions=3)
        cluster.wait_in_sync("t")
        load = Load(cluster, "t")
        assert eventually(lambda: read_all(cluster, "t"), 60)
        hung = quorum_rows(cluster)[0]
        other = cluster.any(but=[hung])
        with open(cluster[hung].base / "gate", "w") as gate:
            fcntl.flock(gate, fcntl.LOCK_EX)
            assert eventually(lambda: all(hung not in row["isr"] for row in cluster.describe("t", other).values()), 60), cluster.logs()
            count = load.end()
            assert f"node {hung}: its disk does not complete writes" in by_name(health(other)["conditions"])["node-stalled"]
            other.mq("topic", "create", "u", "-r", "2", "-b", f"{cluster[hung].address},{other.address}")
            assert f"node {hung} is" in other.mq("cluster", "leave", str(hung % 3 + 1), "--dry-run", check=False).stderr
            assert cluster[hung].stop(60) == 1
        cluster.start()
        cluster.wait_in_sync("t")
        check(cluster, "t", count)


def test_no_command_removes_a_voter_that_the_quorum_needs():
    with Quorum(3, prepare=with_api) as cluster:
        node = cluster[1]
        cluster[3].kill()
        assert eventually(lambda: "node 3" in node.mq("cluster", "leave", "2", "--dry-run", check=False).stderr, 60, 0.3)
        for command in (("cluster", "leave"), ("broker", "decommission")):
            refused = node.mq(*command, "2", "--yes", check=False)
            assert refused.returncode != 0 and "node 3 is down" in refused.stderr, refused
        assert "node 3" in node.api.delete("/cluster/quorum/voters/2", status=409, dry_run=True)["detail"]
        assert "node 3" in node.api.post("/brokers/2/decommission", status=409)["detail"]
        assert "node 3" in by_name(health(node)["conditions"])["voter-unavailable"][0]
        node.mq("cluster", "leave", "3", "--yes")
        assert "node 3 is down" in node.mq("cluster", "join", "3", check=False).stderr
        assert "already a voter" in node.mq("cluster", "join", "2").stderr
        assert health(node, "--wait", "60")["healthy"]


def test_a_lost_vote_of_an_unlisted_node_is_reported_until_the_node_leaves():
    with Quorum(3, prepare=with_http) as cluster:
        unlisted = cluster.add(4)
        cluster.mq("cluster", "join", "4")
        unlisted.stop()
        shutil.rmtree(unlisted.data)
        unlisted.start()
        assert_reported(cluster[1], "voter-unavailable", "mq_health_problems")
        cluster.mq("cluster", "leave", "4", "--yes")
        assert health(cluster[1], "--wait", "60")["healthy"] and quorum_rows(cluster)[1][4] == "observer"


def test_an_empty_node_with_the_id_of_a_broker_does_not_displace_it_by_connecting_first():
    with Quorum(1, brokers=1) as cluster, Node(*cluster[2].arguments, start=False) as double:
        cluster.create("t", replicas=1)
        cluster.mq("produce", "t", input="1\n")
        double.spawn()
        assert eventually(lambda: "is in use" in double.log(), 60), double.log()
        for _ in range(5):
            cluster[1].kill()
            cluster[1].start()
            assert health(cluster[2], "--wait", "60")["healthy"], cluster.logs()
        assert read_all(cluster, "t") == ["1"] and not double.is_ready()
        shutil.rmtree(cluster[1].data / "metadata")  # a voter cannot go on without it
        assert cluster[1].process.wait(60) == 1


def test_a_log_whose_directory_disappears_takes_no_more_records():
    with Node() as node:
        for topic in ("gone", "swapped", "kept"):
            node.mq("topic", "create", topic, "-p", "1")
            node.mq("produce", topic, input="1\n")
        node.stop()  # so that no sync of a new directory is pending
        node.start()
        node.mq("produce", "gone", input="2\n")
        shutil.rmtree(node.data / "gone-0")
        assert "disappeared" in eventually(lambda: by_name(health(node)["conditions"]).get("replicas-offline"), 60, 0.3)[0]
        assert node.mq("produce", "gone", "-X", "message.timeout.ms=1000", input="3\n", check=False).returncode != 0
        segment = next(node.data.glob("swapped-0/*.log"))
        node.mq("produce", "swapped", input="2\n")
        shutil.copy(segment, node.base / "copy").replace(segment)
        assert eventually(lambda: node.mq("produce", "swapped", "-X", "message.timeout.ms=1000", input="3\n", check=False).returncode, 60)
        node.mq("produce", "kept", input="2\n")
        assert node.stop() == 0 and (node.data / "clean-shutdown").exists(), node.log()
