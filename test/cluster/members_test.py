"""Nodes that come, move and go: how they find each other when `--controllers` does not tell."""
import shutil
import time

from support.node import Node, free_port
from support.quorum import Quorum
from support.replication import Load, check, quorum_rows
from support.wire import eventually, read_metadata


def restart_all(cluster):
    for node in cluster.nodes.values():
        node.kill()
    cluster.start()


def test_all_controllers_are_replaced_by_ones_that_nobody_has_listed():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        load = Load(cluster, "t")
        for number in (4, 5, 6):
            cluster.add(number)
            cluster.mq("cluster", "join", str(number))
        for number in (1, 2, 3):
            cluster.mq("cluster", "leave", str(number), "--yes")
        restart_all(cluster)
        assert quorum_rows(cluster)[0] in (4, 5, 6)
        cluster.add(7)
        cluster.wait_in_sync("t")
        check(cluster, "t", load.end())


def test_a_leader_that_nobody_has_listed_or_registered_tells_where_it_is():
    with Quorum(1) as cluster:
        late = cluster.nodes[2] = Node("--node-id", "2", "--roles=controller", start=False)
        late.arguments += ["--controllers", f"{cluster.controllers},2@{late.host}:{late.peer_port}"]
        late.start()
        cluster.mq("cluster", "join", "2")
        cluster.mq("cluster", "leave", "1", "--yes")
        cluster[1].kill()
        cluster[1].start()
        cluster.create("t", replicas=1)


def test_a_broker_comes_back_at_another_address():
    with Quorum(3) as cluster:
        moving = cluster.add(4)
        cluster.create("t", partitions=4, replicas=4)
        load = Load(cluster, "t")
        for end in (moving.stop, moving.kill):
            end()
            moving.port, moving.peer_port = free_port(), free_port()
            moving.start()
            cluster.wait_in_sync("t", replicas=4)
            # After a kill it may lead only once its log is verified. The others have to find it, too.
            assert eventually(lambda: cluster.mq("leader", "balance", check=False).returncode == 0)
            assert eventually(lambda: 4 in {row["leader"] for row in cluster.describe("t").values()})
        check(cluster, "t", load.end())


def test_what_was_moved_away_from_a_broker_that_was_down_goes_at_its_start():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=2)
        cluster.mq("produce", "t", input="1\n2\n3\n4\n")
        cluster.mq("produce", "t", "-p", "0", input="5\n")
        cluster[3].kill()
        cluster.mq("reassign", "move", "t", "--to", "1,2", "--wait", "30")
        assert list(cluster[3].data.glob("t-*"))
        cluster.start()
        assert eventually(lambda: not list(cluster[3].data.glob("t-*")))
        assert not (cluster[3].data / "quarantine").exists()


def test_a_decommissioned_broker_is_forgotten_and_may_join_again():
    with Quorum(3, "--set", "broker.session.timeout.ms=1500") as cluster:
        going = cluster.add(4)
        assert eventually(lambda: 4 in read_metadata(cluster[1].port)[0], 20)
        going.kill()
        assert eventually(lambda: 4 not in read_metadata(cluster[1].port)[0], 20)
        cluster[1].mq("broker", "decommission", "4", "--yes")
        assert eventually(lambda: 4 not in quorum_rows(cluster)[1], 20), cluster.logs()
        going.start()
        assert quorum_rows(cluster)[1][4] == "observer"
        cluster.create("t", replicas=4)


def test_a_copy_of_a_node_does_not_disturb_it_and_an_old_one_catches_up_without_a_loss():
    with Quorum(3) as cluster:
        original = cluster.add(4)
        cluster.create("t", partitions=4, replicas=4)
        load = Load(cluster, "t")
        original.stop()
        copy = shutil.copytree(original.data, original.base / "copy")
        original.start()
        cluster.wait_in_sync("t", replicas=4)
        fenced = cluster.events("fenced")
        with Node(*original.arguments, directory=copy, start=False) as twin:
            twin.spawn()
            assert eventually(lambda: "must not run at the same time" in twin.log(), 20), twin.log()
            time.sleep(1)
            assert twin.running() and cluster.events("fenced") == fenced, cluster.logs()
            original.stop()
            twin.ready()
            assert "older copy" in twin.log(), twin.log()
            cluster.nodes[4] = twin  # wait_in_sync() asks every replica
            cluster.wait_in_sync("t", replicas=4)
            cluster.nodes[4] = original
        original.start()
        cluster.wait_in_sync("t", replicas=4)
        check(cluster, "t", load.end())


def test_a_broker_does_not_wait_long_for_controllers_that_were_stopped_before_it():
    with Quorum(1, "--set", "shutdown.timeout.ms=600000", brokers=1) as cluster:
        cluster.create("t", replicas=1)
        assert cluster[1].stop() == 0
        assert cluster[2].stop(wait=60) == 0
        assert '"text":"clean"' in cluster[2].log(), cluster.logs()
