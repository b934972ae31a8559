"""Nodes, each in a network namespace of its own, between which packets vanish: both ways, or one. Clients reach all."""
import json
import subprocess
import sys

from support.many_shards import serves_consumers
from support.quorum import Quorum
from support.replication import Load, check, quorum_rows, send
from support.wire import eventually

QUICK = ["--set", "broker.session.timeout.ms=1500", "--set", "replica.lag.time.max.ms=2000"]


def ip(*commands):
    for command in commands:
        subprocess.run(["ip", *command.split()], check=True)


def plug_in(n, node):
    node.host, node.prefix = f"10.9.0.{n}", ["ip", "netns", "exec", f"n{n}"]
    # As in a container: only the list of controllers tells where it is.
    node.peer_host = node.host if "--roles=broker" in node.arguments else "0.0.0.0"
    ip(f"netns add n{n}", f"link add v{n} type veth peer name eth0 netns n{n}", f"link set v{n} master switch up",
       f"-n n{n} address add {node.host}/24 dev eth0", f"-n n{n} link set eth0 up", f"-n n{n} link set lo up")


def is_acknowledged(node, acks=-1):
    try:
        return send(node, "probe", b"x", acks=acks, timeout=1) == 0
    except TimeoutError:
        return False


def sees_all_in_sync(cluster, node):
    try:
        return len(cluster.describe("probe", node)[0]["isr"]) == 3
    except TypeError:  # no response: a node that is cut off closes the connection
        return False


def cut(*ways):
    """To a network card that is not there: unlike a missing route, that tells the sender nothing."""
    ip(*(f"-n n{a} neighbour replace 10.9.0.{b} lladdr 02:00:00:00:00:99 dev eth0" for a, b in ways))


def lose_the_controller():
    with Quorum(1, *QUICK, brokers=3, prepare=plug_in) as cluster:
        def lead(partition, *replicas):
            plan = {"version": 1, "partitions": [{"topic": "t", "partition": partition, "replicas": replicas}]}
            cluster[2].mq("reassign", "apply", input=json.dumps(plan))
            cluster[2].mq("leader", "balance", check=False)
            assert eventually(lambda: cluster.describe("t", cluster[2])[partition]["leader"] == replicas[0], 60)

        cluster.create("t", partitions=2)
        cluster.wait_in_sync("t")
        lead(0, 2, 3, 4)
        lead(1, 2, 3, 4)
        follower = cluster[4]
        assert eventually(lambda: serves_consumers(follower, 0) and serves_consumers(follower, 1), 60)
        cut((4, 1), (1, 4))
        assert eventually(lambda: 4 not in cluster.describe("t", cluster[2])[0]["isr"], 60)
        lead(0, 3, 2, 4)
        assert eventually(lambda: not serves_consumers(follower, 0), 60, 0.5), cluster.logs()
        assert serves_consumers(follower, 1), cluster.logs()


def lose_all_nodes():
    with Quorum(3, *QUICK, prepare=plug_in) as cluster:
        cluster.create("t", partitions=6)
        cluster.create("probe")
        load = Load(cluster, "t")
        for ways in ("from to", "from", "to"):
            victim = quorum_rows(cluster)[0] if ways == "from" else cluster.leader_id("probe")
            others = [n for n in cluster.nodes if n != victim]
            cuts = [(victim, n) if way == "from" else (n, victim) for way in ways.split() for n in others]
            followed = next((index for index, row in cluster.describe("t").items() if row["leader"] != victim), 0)
            assert eventually(lambda: serves_consumers(cluster[victim], followed), 60)
            cut(*cuts)
            assert not is_acknowledged(cluster[victim]), ways
            assert eventually(lambda: any(is_acknowledged(cluster[n]) for n in others), 30), cluster.logs()
            if ways == "from to":  # it ends up refusing even what needs no follower
                assert eventually(lambda: not is_acknowledged(cluster[victim], acks=1), 60, 0.5), cluster.logs()
                assert eventually(lambda: not serves_consumers(cluster[victim], followed), 60, 0.5), cluster.logs()
            ip(*(f"-n n{a} neighbour delete 10.9.0.{b} dev eth0" for a, b in cuts))
            assert eventually(lambda: all(sees_all_in_sync(cluster, node) for node in cluster.nodes.values()), 40), cluster.logs()
            cluster.wait_in_sync("t")
            assert eventually(lambda: serves_consumers(cluster[victim], followed), 60)
        check(cluster, "t", load.end())
        for topic in ("t", "probe"):
            cluster.wait_equal(topic)


def lose_the_other_brokers():
    with Quorum(1, *QUICK, brokers=3, prepare=plug_in) as cluster:
        for topic, partitions in ("probe", 1), ("t", 3):
            cluster.create(topic, partitions)
            cluster.wait_in_sync(topic)
        load, victim = Load(cluster, "t"), cluster.leader_id("probe")
        others = cluster.serving - {victim}
        cluster.mq("topic", "create", "pair", "-p", "1", "-r", "2", "-c", "min.insync.replicas=2")
        cluster.mq("reassign", "move", "pair:0", "--to", f"{victim},{min(others)}", "--wait", "60")
        cluster.mq("leader", "transfer", "pair:0", "--to", str(victim))
        cluster.wait_in_sync("pair", replicas=2)
        assert eventually(lambda: is_acknowledged(cluster[victim]), 60)
        cuts = [way for other in others for way in ((victim, other), (other, victim))]
        cut(*cuts)
        assert eventually(lambda: any(is_acknowledged(cluster[other]) for other in others), 60, 0.2), cluster.logs()
        assert cluster.describe("pair", cluster[min(others)])[0]["leader"] == victim  # its successor would be alone too
        ip(*(f"-n n{a} neighbour delete 10.9.0.{b} dev eth0" for a, b in cuts))
        cluster.mq("cluster", "health", "--wait", "60")
        check(cluster, "t", load.end())
        cluster.wait_equal("t")


def run_in_a_network(story):
    subprocess.run(["unshare", "--map-root-user", "--net", "--mount", "sh", "-c", 'mount -t tmpfs run /run && exec "$@"', "sh", sys.executable, __file__,
                    story.__name__], check=True)


def test_a_node_that_is_cut_off_acknowledges_nothing_and_the_others_go_on():
    run_in_a_network(lose_all_nodes)


def test_a_follower_without_the_controller_serves_consumers_until_its_leader_is_replaced():
    run_in_a_network(lose_the_controller)


def test_a_leader_that_reaches_only_the_controller_is_replaced():
    run_in_a_network(lose_the_other_brokers)


if __name__ == "__main__":
    ip("link set lo up", "link add switch address 02:00:00:00:00:01 type bridge", "address add 10.9.0.254/24 dev switch", "link set switch up")
    globals()[sys.argv[1]]()
