"""Real applications beside maintenance. The functions without `test_` are in the suite `long`."""
import maintenance as m
from applications import ALL, EXACTLY_ONCE
from support.node import free_port
from support.quorum import Quorum
from support.releases import LAST, built
from support.secure_cluster import SecureCluster

MOVES = [m.drain, m.election, m.restart]


def test_streams_and_librdkafka_run_through_a_drain_an_election_and_a_rolling_restart():
    with Quorum(3, leaders_return=True) as cluster:
        m.maintain(cluster, ["streams-classic", "librdkafka-txn", "librdkafka"], MOVES)


def all_operations():
    with Quorum(3, leaders_return=True) as cluster:
        m.maintain(cluster, ALL, [m.new_controller, *MOVES, m.extra_broker, m.kill, m.freeze, m.outage, m.settings])


def groups_of_three():
    for names in list(EXACTLY_ONCE), [name for name in ALL if name not in EXACTLY_ONCE] + ["franz-txn"]:
        with Quorum(3, leaders_return=True) as cluster:
            m.maintain(cluster, names, MOVES, members=3)


def tls_logins_and_acls():
    with SecureCluster([(free_port(), free_port()) for _ in range(3)]) as cluster:
        for node in cluster.nodes.values():
            node.arguments = ["--set", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"]
        cluster.start()
        cluster.add_user("probe", "--op write -t in", "--op read -t '*' -g probe")
        for name in ALL:
            cluster.add_user(name, "--op read -t in", f"--op all --prefix -t {name} -g {name} --transactional-id {name}")
        m.maintain(cluster, ALL, [m.certificates, *MOVES])


def dedicated_controllers_and_two_disks():
    def with_disks(number, node):
        if number > 3:
            for disk in "ab":
                (node.base / disk).mkdir()
            node.arguments += ["--set", f"log.dirs={node.base}/a,{node.base}/b"]

    with Quorum(3, brokers=3, leaders_return=True, prepare=with_disks) as cluster:
        m.maintain(cluster, ALL, [m.drained_disk, *MOVES])


def upgrade_from_the_last_release():
    old = str(built(LAST))

    def way_back(cluster):
        yield from m.restart(cluster, old)

    with Quorum(3, leaders_return=True, prepare=lambda _, node: setattr(node, "binary", old)) as cluster:
        steps = [m.restart, m.raised_level, m.drain, m.lowered_level, way_back]
        m.maintain(cluster, ALL, steps, tolerates=lambda step: m.tolerance(m.restart if step is way_back else step))
