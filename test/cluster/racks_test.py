"""Where replicas are: spread over racks, moved by plans, and away from brokers that go."""
import json
import signal

from support.quorum import Quorum
from support.wire import eventually

RACKS = {1: "a", 2: "b", 3: "c", 4: "a"}


def in_racks(count=3, *arguments):
    cluster = Quorum(count, *arguments, start=False)
    for number, node in cluster.nodes.items():
        node.arguments += ["--set", f"broker.rack={RACKS[number]}"]
    return cluster.start()


def replicas(cluster, *topics):
    return [row["replicas"] for topic in topics for row in cluster.describe(topic).values()]


def counts(lists):
    flat = [node for row in lists for node in row]
    return {node: flat.count(node) for node in set(flat)}


def test_a_new_broker_gets_its_share_by_a_plan_and_gives_it_back_when_it_goes():
    with in_racks() as cluster:
        cluster.create("t", partitions=8)
        cluster.mq("produce", "t", input="".join(f"{n}\n" for n in range(500)))
        cluster.add(4, "--set", "broker.rack=a")
        plan = cluster.mq("reassign", "plan")
        rows = json.loads(plan.stdout)["partitions"]
        assert counts(row["replicas"] for row in rows).get(4) == 4, plan.stderr  # shares rack a with broker 1
        before = replicas(cluster, "t")
        dry = cluster.mq("reassign", "apply", "--dry-run", input=plan.stdout)
        assert "would start" in dry.stderr and replicas(cluster, "t") == before
        cluster.mq("reassign", "apply", "--wait", "60", input=plan.stdout)
        assert counts(replicas(cluster, "t")) == {1: 4, 2: 8, 3: 8, 4: 4}
        for row in replicas(cluster, "t"):
            assert {RACKS[node] for node in row} == {"a", "b", "c"}, row
        assert "8 partitions are already assigned as planned" in cluster.mq("reassign", "apply", input=json.dumps(
            {"version": 1, "partitions": [{"topic": "t", "partition": n, "replicas": row} for n, row in enumerate(replicas(cluster, "t"))]})).stderr
        assert "no replicas need to move" in cluster.mq("reassign", "plan").stderr

        # What cannot be is refused before anything begins.
        def refused(code, text, *arguments, **options):
            result = cluster.mq(*arguments, check=False, **options)
            assert (result.returncode, text in result.stderr) == (code, True), (result.returncode, result.stderr)
        refused(2, "not a reassignment plan", "reassign", "apply", input="{}")
        for row, text in (({"topic": "u", "partition": 0, "replicas": [1]}, "partition u-0 does not exist"), ({"topic": "t", "partition": 0, "replicas": [9]}, "broker 9")):
            refused(5, text, "reassign", "apply", input=json.dumps({"version": 1, "partitions": [row]}))
        refused(5, "broker 9 does not exist", "broker", "describe", "9")
        refused(5, "broker 9 does not exist", "broker", "decommission", "9", "--yes")
        refused(2, "--yes", "broker", "decommission", "4")

        assert "rack        a" in cluster.mq("broker", "describe", "4").stdout
        assert "would move all replicas off" in cluster.mq("broker", "decommission", "4", "--dry-run").stderr
        assert counts(replicas(cluster, "t"))[4] == 4
        # It may end at any time; run again it goes on.
        first = cluster.mq("broker", "decommission", "4", "--yes", "--wait", "0", check=False)
        assert first.returncode in (0, 3), first.stderr
        second = cluster.mq("broker", "decommission", "4", "--yes", "--wait", "60")
        assert "stop its process" in second.stderr and "cluster leave" not in second.stderr, second.stderr
        assert 4 not in counts(replicas(cluster, "t"))
        assert "online, drained" in cluster.mq("broker", "describe", "4").stdout
        cluster.create("u", partitions=4)  # nothing new for it
        assert 4 not in counts(replicas(cluster, "u"))
        assert cluster[4].stop() == 0
        assert eventually(lambda: "broker 4" in cluster.events("fenced"))  # the controller notices a moment later
        assert "was removed from the cluster" in cluster.mq("broker", "decommission", "4", "--yes").stderr
        refused(5, "broker 4 does not exist", "broker", "describe", "4")
        refused(6, "available brokers is 2", "broker", "decommission", "3", "--yes")
        assert len(cluster.mq("consume", "t", "-e").stdout.split()) == 500
        # The number may be used again, and is not drained then.
        cluster[4].start()
        assert eventually(lambda: "online\n" in cluster.mq("broker", "describe", "4", check=False).stdout)


def test_a_move_that_cannot_end_is_shown_replaced_and_cancelled():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=2)
        cluster.mq("produce", "t", input="x\ny\n")
        cluster.wait_in_sync("t")
        before = replicas(cluster, "t")
        node = cluster.add(4)
        node.process.send_signal(signal.SIGSTOP)
        def moving():
            return {line.split()[0] for line in cluster.mq("reassign", "status").stdout.splitlines()[1:]}
        try:
            late = cluster.mq("reassign", "move", "t", "--to", "1,2,4", "--wait", "1", check=False)
            assert late.returncode == 3 and "is waiting for its new replicas on 4" in late.stderr, late.stderr
            assert moving() == {"t-0", "t-1"}
            # Also after the active controller has died.
            quorum = cluster.mq("cluster", "quorum").stdout
            active = int(quorum.split()[1].rstrip(","))
            cluster[active].kill()
            cluster.start()
            assert eventually(lambda: moving() == {"t-0", "t-1"}, 20)
            # Another target takes its place, and ends.
            cluster.mq("reassign", "move", "t:0", "--to", "1,2", "--wait", "30")
            assert sorted(cluster.describe("t")[0]["replicas"]) == [1, 2]
            assert moving() == {"t-1"}
            cluster.mq("reassign", "cancel", "t:1")
            assert moving() == set() and sorted(cluster.describe("t")[1]["replicas"]) == sorted(before[1])
            nothing = cluster.mq("reassign", "cancel", "t:1", check=False)
            assert nothing.returncode != 0 and "NO_REASSIGNMENT_IN_PROGRESS" in nothing.stderr, nothing.stderr
            # To a broker that is known to be dead nothing begins.
            assert eventually(lambda: cluster.mq("reassign", "move", "t", "--to", "1,2,4", "--dry-run", check=False).returncode == 5, 20)
        finally:
            node.process.send_signal(signal.SIGCONT)
