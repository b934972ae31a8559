"""Kafka's kafka-log-dirs and kafka-reassign-partitions, which Maven fetches, against several disks. Part of `./dev test long`."""
import json
import subprocess

from support.disk_failures import SMALL, fail_leader_disk, read
from support.disks import disk_cluster
from support.links import JAVA, kafka_jars
from support.log_dirs import describe_log_dirs
from support.tiered import WITHIN, fill
from support.wire import eventually


def tool(cluster, name, *arguments):
    result = subprocess.run([*JAVA, "-cp", f"{kafka_jars()}/*", f"org.apache.kafka.tools.{name}", "--bootstrap-server", cluster.brokers,
                             *arguments], capture_output=True, text=True, timeout=300)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def log_dirs(cluster, number):
    shown = json.loads(tool(cluster, "LogDirsCommand", "--describe", "--broker-list", str(number)).splitlines()[-1])
    return {row["logDir"]: row["error"] or [one["isFuture"] for one in row["partitions"]] for row in shown["brokers"][0]["logDirs"]}


def reassign(cluster, number, disk, *arguments):
    plan = cluster[1].base / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [number], "log_dirs": [disk.path]}]}))
    return tool(cluster, "reassign.ReassignPartitionsCommand", "--reassignment-json-file", plan, *arguments)


def move(cluster, number, disk):
    def has_arrived():
        replica = describe_log_dirs(cluster[number])[disk.path].get("t-0")
        return replica and not replica[2] and cluster.describe("t")[0]["replicas"] == [number]
    reassign(cluster, number, disk, "--execute")
    assert eventually(has_arrived, WITHIN), cluster.logs()
    assert "completed successfully" in reassign(cluster, number, disk, "--verify")
    assert cluster[number].disks.holding("t-0") is disk


def test_kafkas_tools_move_a_replica_between_disks_and_brokers():
    with disk_cluster(2, *SMALL, nodes=2) as cluster:
        cluster.create("t", replicas=1, compression_type="producer", retention_ms=-1)
        number = cluster.leader_id("t")
        fill(cluster[number], "t", 0, 40, size=100_000)
        source = cluster[number].disks.holding("t-0")
        target = cluster[number].disks[1 - source.index]
        reassign(cluster, number, target, "--execute", "--replica-alter-log-dirs-throttle", "1000")
        assert log_dirs(cluster, number) == {source.path: [False], target.path: [True]}
        assert "still in progress" in reassign(cluster, number, target, "--verify")
        reassign(cluster, number, target, "--cancel")
        assert describe_log_dirs(cluster[number])[target.path] == {}
        move(cluster, number, target)

        other = 3 - number
        move(cluster, other, cluster[other].disks[1])
        assert len(read(cluster, "t")) == 40
        failed = fail_leader_disk(cluster[other], "t")
        assert "KafkaStorageException" in log_dirs(cluster, other)[failed.path]
