"""Nodes that return with an older copy of their disk, nodes whose settings differ, and a quorum that is rebuilt."""
import re
import shutil
import signal
import struct
import time

from support.backups import QUICK, assert_has, cold_backup, kill_all, produce, restore
from support.endings import FAILED_STOP
from support.health import freeze, frozen
from support.manual import guide
from support.quorum import Quorum
from support.session import PACKAGED_CLUSTER, Cue, has_records, on_packaged_node, run_session, steps_in
from support.wire import eventually


def snapshot(node):
    """A copy of the directory at one moment, while the node runs."""
    with frozen(node):
        return shutil.copytree(node.data, node.base / "backup")


def test_a_restarted_replica_is_shown_in_sync_only_when_it_can_lead():
    """Without a quorum nobody fences the two nodes. They stay in the stored ISR until the leader's next heartbeat."""
    with Quorum(3, "--set", "broker.heartbeat.interval.ms=2500", "--set", "auto.leader.rebalance.enable=false") as cluster:
        cluster.create("t", partitions=3)
        produce(cluster, 0, 30)
        for number in (1, 3):
            cluster[number].process.send_signal(signal.SIGSTOP)
        for number in (1, 3):
            cluster[number].kill()
        cluster[3].start()
        cluster[1].start()
        cluster.wait_in_sync("t")
        cluster.mq("leader", "balance")
        assert eventually(lambda: {row["leader"] for row in cluster.describe("t").values()} == {1, 2, 3}), cluster.logs()
        assert_has(cluster, 30)


def test_a_cold_backup_that_stopped_last_erases_nothing():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        produce(cluster, 0, 30)
        backup = cold_backup(cluster, 3)
        cluster.wait_in_sync("t")
        produce(cluster, 30, 300)
        for node in cluster.nodes.values():
            node.stop()
        restore(cluster[3], backup)
        cluster.start().wait_in_sync("t")
        assert_has(cluster, 300)


def test_a_snapshot_does_not_lead_alone_and_loses_the_comparison():
    with Quorum(1, *QUICK, brokers=2) as cluster:
        cluster.create("t", partitions=2, replicas=2)
        produce(cluster, 0, 30)
        backup = snapshot(cluster[3])
        produce(cluster, 30, 300)
        kill_all(cluster)
        restore(cluster[3], backup)
        cluster[1].start()
        cluster[3].start()
        assert eventually(lambda: all(row["leader"] < 0 for row in cluster.describe("t").values()), 20), cluster.describe("t")
        cluster.start().wait_in_sync("t", replicas=2)
        assert_has(cluster, 300)


def test_two_of_three_lead_after_all_were_killed():
    with Quorum(3, *QUICK) as cluster:
        cluster.create("t", partitions=3)
        produce(cluster, 0, 300)
        kill_all(cluster)
        for node in [cluster[1].spawn(), cluster[2].spawn()]:
            node.ready()
        assert eventually(lambda: all(row["leader"] in (1, 2) for row in cluster.describe("t").values()), 30), cluster.logs()
        produce(cluster, 300, 330)
        assert_has(cluster, 330)


def test_page_cache_partitions_get_a_leader_after_all_were_killed():
    with Quorum(3, "--set", "durability=page-cache") as cluster:
        cluster.create("t", partitions=3)
        produce(cluster, 0, 300)
        kill_all(cluster)
        cluster.start().wait_in_sync("t")
        assert_has(cluster, 300)


def test_a_node_that_is_restored_beside_running_ones_catches_up():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        backup = snapshot(cluster[3])
        cluster.create("later")
        produce(cluster, 0, 300)
        cluster[3].kill()
        restore(cluster[3], backup)
        cluster.start().wait_in_sync("t")
        cluster.wait_equal("t")
        assert cluster.describe("later", cluster[3])


def remembered_index(node, voter):
    """How much of the metadata log the voter has acknowledged, according to the node's file (commit_memory_file.h)."""
    rows = struct.iter_unpack(">i16sq", (node.data / "metadata/committed").read_bytes()[24:])
    return next((index for number, _, index in rows if number == voter), 0)


def test_the_vote_of_a_restored_voter_does_not_count():
    with Quorum(3) as cluster:
        backup = snapshot(cluster[2])
        cluster.create("seen")
        committed = int(re.search(r"(\d+) entries committed", cluster.mq("cluster", "quorum").stdout).group(1))
        assert eventually(lambda: remembered_index(cluster[3], 2) >= committed, 20), cluster.logs()  # heartbeats tell it
        cluster[3].kill()
        assert eventually(lambda: 3 not in cluster.describe("seen")[0]["isr"], 20)
        cluster.create("t")
        produce(cluster, 0, 30)
        cluster[1].kill()
        cluster[2].kill()
        restore(cluster[2], backup)
        cluster[2].spawn()
        cluster[3].spawn()
        assert eventually(lambda: "metadata-rolled-back" in cluster[3].log(), 20), cluster.logs()
        assert not cluster[3].is_ready()
        cluster[1].start()
        cluster[2].ready()
        cluster[3].ready()
        cluster.wait_in_sync("t")
        assert_has(cluster, 30)


def test_a_replica_that_was_elected_after_its_death_is_compared():
    with Quorum(1, brokers=2) as cluster:
        cluster.create("t", partitions=2, replicas=2)
        backup = snapshot(cluster[3])
        produce(cluster, 0, 300)
        freeze(cluster[3])
        time.sleep(0.2)  # its last heartbeat arrives
        cluster[2].kill()
        assert eventually(lambda: "broker 2" in cluster[1].log(), 20)
        cluster[3].kill()
        restore(cluster[3], backup)
        cluster[3].start()
        cluster.start().wait_in_sync("t", replicas=2)
        assert_has(cluster, 300)


def test_three_restored_voters_elect_a_controller():
    with Quorum(3) as cluster:
        backups = {}
        for number in (1, 2, 3):
            cluster.create(f"t{number}")
            backups[number] = cold_backup(cluster, number)
        kill_all(cluster)
        for number, backup in backups.items():
            restore(cluster[number], backup)
        cluster.start().wait_in_sync("t3")


def test_the_safest_minimum_of_all_nodes_is_enforced():
    def prepare(number, node):
        node.arguments += ["--set", "min.insync.replicas=1"] if number > 1 else []

    with Quorum(1, brokers=3, prepare=prepare) as cluster:
        cluster.create("t")
        assert "min.insync.replicas" in cluster.mq("doctor", check=False).stdout
        cluster[3].stop()
        cluster[4].stop()
        assert eventually(lambda: cluster.describe("t")[0]["isr"] == [2], 20)
        refused = cluster.mq("produce", "t", "-X", "message.timeout.ms=1500", input="1\n", check=False)
        assert refused.returncode == 1, refused
        cluster[1].stop()
        cluster[1].arguments += ["--set", "min.insync.replicas=1"]
        cluster[1].start()
        produce(cluster, 0, 1)


def test_topics_get_three_replicas_while_a_broker_is_down():
    with Quorum(3) as cluster:
        cluster[3].stop()
        cluster.mq("produce", "t", "--create", input="0\n")
        cluster.mq("topic", "partitions", "add", "t", "2")
        assert all(sorted(row["replicas"]) == [1, 2, 3] and 3 not in row["isr"] for row in cluster.describe("t").values())
        cluster.start().wait_in_sync("t")


def test_former_voters_join_a_rebuilt_quorum_instead_of_forming_their_own():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        produce(cluster, 0, 300)
        assert cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes", check=False).returncode == 6
        kill_all(cluster)
        cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes")
        cluster[1].start()
        cluster[1].mq("topic", "create", "rebuilt", "-r", "1")
        former = [cluster[2].spawn(), cluster[3].spawn()]
        for node in former:
            node.expected = {FAILED_STOP}  # if the two have elected one of them first
            assert eventually(lambda node=node: list(node.data.glob("quarantine/metadata.*")), 20), cluster.logs()

        def knows(node):
            if not node.running():  # it was serving when it heard of the new quorum
                node.spawn()
            return node.is_ready() and "rebuilt" in node.mq("topic", "list", check=False).stdout

        assert all(eventually(lambda node=node: knows(node), 30) for node in former), cluster.logs()
        cluster.wait_in_sync("t")
        assert_has(cluster, 300)


def test_a_rebuilt_quorum_does_not_trust_its_outdated_isr():
    with Quorum(1, brokers=2) as cluster:
        cluster.mq("topic", "create", "t", "-p", "2", "-r", "2", "-c", "min.insync.replicas=1")
        cluster.wait_in_sync("t", replicas=2)
        produce(cluster, 0, 100)
        backup = snapshot(cluster[1])
        assert cluster[2].stop() == 0
        produce(cluster, 100, 300)
        assert cluster[3].stop() == 0
        cluster[1].kill()
        restore(cluster[1], backup)  # its ISR still has broker 2, which stopped cleanly and lacks 200 records
        cluster[1].mq("cluster", "recover", str(cluster[1].data), "--yes")
        cluster[1].start()
        cluster[2].start()
        assert not eventually(lambda: any(row["leader"] == 2 for row in cluster.describe("t").values()), 2), cluster.logs()
        cluster.start()
        cluster.wait_in_sync("t", replicas=2)
        assert_has(cluster, 300)


def test_a_restored_sole_voter_does_not_use_a_term_twice():
    with Quorum(1, brokers=1) as cluster:
        cluster[1].stop()
        backup = shutil.copytree(cluster[1].data, cluster[1].base / "backup")
        cluster[1].start()
        cluster.mq("topic", "create", "lost", "-r", "1")
        cluster[2].stop()

        def terms():
            return re.findall(r"active controller in term (\d+)", cluster[1].log_path.read_text())

        cluster[1].stop()
        restore(cluster[1], backup)
        cluster[1].start()
        assert eventually(lambda: len(terms()) == 3, 30), terms()
        assert len(set(terms())) == 3, terms()


def test_the_commands_of_the_recovery_page():
    run_session(steps_in(guide("recovery").replace(guide("recovery", "Rehearsing"), "")),
                Cue("systemctl stop", before=PACKAGED_CLUSTER + "mq topic create orders -p 3 -r 3; seq 100 | mq produce orders; NODE=3"),
                Cue("systemctl stop", before="mq cluster health --wait 60; seq 101 200 | mq produce orders"),
                Cue("mq cluster health", after=has_records("orders", 200)),
                Cue("systemctl stop", before="stop 2; stop 3; rm -r n2 n3; NODE=1"),
                Cue("mq cluster join 2", before="start 2; start 3; mq cluster health --wait 60 || true"),
                Cue("mq cluster health", after=has_records("orders", 200)),
                rewrite=on_packaged_node)


def test_the_rehearsal_of_the_recovery_page():
    """The backups are taken one node at a time, and start at other addresses."""
    back_up = """
        mq topic create orders -p 1 -r 3; seq 100 | mq produce orders; mq consume orders -g billing -n 40
        for n in 3 2 1; do stop $n; cp -a n$n backup$n; start $n; mq cluster health --wait 60; done
        seq 101 200 | mq produce orders
        for n in 1 2 3; do crash $n; rm -r n$n; mv backup$n n$n; done
        eval "$(declare -f start | sed s/127.0.0.1/127.0.0.2/g)"; C=${C//127.0.0.1/127.0.0.2}
        export MQ_BROKERS=127.0.0.2:9092; NODE=1"""
    run_session(steps_in(guide("recovery", "Rehearsing")),
                Cue("sudo -u mq mq cluster recover", before=PACKAGED_CLUSTER + back_up),
                Cue("mq cluster health", before="start 2; start 3", settles=True),
                Cue("mq group lag", settles=True),
                rewrite=on_packaged_node)
