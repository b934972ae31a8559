"""What an operator does to a cluster, and what happens to it. The applications catch up wherever an operation yields."""
import json
import os
import signal
import tempfile
import time

from applications import ACKS_ONE, Applications
from support.node import MQ
from support.wire import eventually


def rows(cluster, *command):
    return [json.loads(line) for line in cluster.mq(*command, "-J").stdout.splitlines()]


def await_health(cluster):
    cluster.mq("cluster", "health", "--wait", "80", timeout=90)


def active_controller(cluster):
    return next(row["node"] for row in rows(cluster, "cluster", "quorum") if row["role"] == "leader")


def settings(cluster):
    cluster.mq("config", "set", "--all-brokers", "message.max.bytes=3000000")
    cluster.mq("config", "set", "-t", "in", "segment.bytes=2000000")
    cluster.mq("topic", "alter", "librdkafka-txn-out", "-p", "5", "--yes")
    yield


def drain(cluster):
    for broker in sorted(cluster.serving):
        cluster.mq("broker", "drain", str(broker), "--wait", "50")
        yield
        cluster.mq("broker", "resume", str(broker))


def election(cluster):
    plan = []
    for topic in json.loads(cluster.mq("kcat", "-L", "-J").stdout)["topics"]:
        for row in topic["partitions"]:
            followers = [replica["id"] for replica in row["replicas"] if replica["id"] != row["leader"]]
            plan.append({"topic": topic["topic"], "partition": row["partition"], "replicas": [*followers, row["leader"]]})
    assert {"__consumer_offsets", "__transaction_state"} <= {row["topic"] for row in plan}
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        print(json.dumps({"version": 1, "partitions": plan}), file=file, flush=True)
        cluster.mq("reassign", "apply", file.name)
    cluster.mq("leader", "balance")
    yield


def restart(cluster, binary=MQ):
    """Also an upgrade, if the nodes run a release."""
    for node in cluster.nodes.values():
        assert node.stop() == 0
        node.binary = binary
        node.start(60)
        await_health(cluster)
        yield


def raised_level(cluster):
    """It leaves a deleted topic, which the brokers keep."""
    cluster.mq("cluster", "finalize", "cluster.version=6")
    yield
    cluster.mq("topic", "create", "deleted")
    cluster.mq("produce", "deleted", input="a\n")
    cluster.mq("topic", "delete", "deleted", "--yes")
    assert eventually(lambda: rows(cluster, "topic", "list", "--deleted"), 60)
    yield


def lowered_level(cluster):
    """The steps of mq-upgrading(7)."""
    cluster.mq("config", "set", "--all-brokers", "balance.mode=off")
    for row in rows(cluster, "topic", "list", "--deleted"):
        erased = cluster.mq("topic", "erase-deleted", row["topic"], "--yes", check=False)
        assert erased.returncode in (0, 6), erased
    cluster.mq("cluster", "finalize", "cluster.version=5", "--downgrade", "--yes")
    yield


def new_controller(cluster):
    former = str(active_controller(cluster))
    cluster.mq("cluster", "leave", former, "--yes")
    yield
    assert eventually(lambda: cluster.mq("cluster", "join", former, check=False).returncode == 0, 60, 0.5)


def extra_broker(cluster):
    extra = cluster.add(9)
    await_health(cluster)
    cluster.mq("cluster", "balance", "--yes", "--wait", "120", timeout=150)
    yield
    cluster.mq("broker", "decommission", "9", "--yes", timeout=150)
    cluster.serving.remove(9)
    del cluster.nodes[9]
    extra.close()
    cluster.mq("broker", "decommission", "9", "--yes")
    yield


def certificates(cluster):
    cluster.renew()
    yield


def drained_disk(cluster):
    for broker in sorted(cluster.serving):
        cluster.mq("disk", "drain", str(broker), str(cluster[broker].base / "a"), "--wait", "120", timeout=150)
        yield


def kill(cluster):
    for node in cluster.nodes.values():
        node.kill()
        yield
        node.start(60)
        await_health(cluster)


def freeze(cluster):
    process = cluster[active_controller(cluster)].process
    process.send_signal(signal.SIGSTOP)
    time.sleep(12)
    process.send_signal(signal.SIGCONT)
    await_health(cluster)
    yield


def outage(cluster):
    for node in cluster.nodes.values():
        node.process.terminate()
    assert all(node.process.wait(60) == 0 for node in cluster.nodes.values())
    cluster.start(60)
    await_health(cluster)
    yield


def tolerance(operation):
    if operation in (kill, freeze, outage):
        return {"may_exit": lambda code: True, "may_lose": () if operation is outage else ACKS_ONE}
    # librdkafka may wait for ever for a group coordinator that has stopped (confluentinc/librdkafka#5511).
    return {"may_exit": lambda code: code == os.EX_TEMPFAIL and operation in (restart, extra_broker)}


def maintain(cluster, names, operations, members=1, tolerates=tolerance):
    """Runs the operations beside the applications, and prints each application's longest delay in seconds."""
    await_health(cluster)
    cluster.mq("topic", "create", "in", *(f"{name}-out" for name in names), "-p", "3", "-r", "3")
    cluster.mq("config", "set", "-g", "java-share", "share.auto.offset.reset=earliest")
    with Applications(cluster.brokers, names, members, getattr(cluster, "authority", None)) as applications:
        def all_have_joined():
            applications.catch_up(may_exit=lambda code: members > 1)  # a rebalance may abort a transaction
            return all(len(rows(cluster, "group", "members", name)) == members for name in names)

        assert eventually(all_have_joined, 300) and all_have_joined()
        for operation in operations:
            steps = [applications.catch_up(**tolerates(operation)) for _ in operation(cluster)]
            print(f"{operation.__name__}:", ", ".join(f"{name} {max(step[name] for step in steps):.1f}" for name in names), flush=True)
