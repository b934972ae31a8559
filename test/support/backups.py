"""Stops nodes, copies and restores their directories, and checks what they kept."""
import re
import shutil

from support.wire import eventually

SMALL_SEGMENTS = ("-c", "internal.segment.bytes=2000", "-c", "compression.type=uncompressed")
QUICK = ("--set", "broker.session.timeout.ms=2000")


def stop_all(cluster):
    for number in sorted(cluster.nodes, reverse=True):
        if cluster[number].running():
            cluster[number].stop()


def kept(node, kind):
    return re.findall(rf"^(\S+)\s+{kind}\s", node.mq("quarantine", "list", str(node.data)).stdout, re.M)


def is_reported(cluster):
    return "committed-records-set-aside" in cluster.mq("cluster", "health", "-J", check=False).stdout


def get_back(cluster, node, kind, count):
    assert eventually(lambda: is_reported(cluster), 60), cluster.logs()
    [path] = kept(node, kind)
    assert f"would append {count} records" in cluster.mq("quarantine", "restore", path, "--dry-run").stdout
    node.mq("quarantine", "delete", path, "--dry-run")
    cluster.mq("quarantine", "restore", path)
    node.mq("quarantine", "delete", path, "--yes")
    assert eventually(lambda: not is_reported(cluster), 60), cluster.logs()


def produce(cluster, first, last, topic="t"):
    cluster.mq("produce", topic, input="".join(f"{n}\n" for n in range(first, last)))


def assert_has(cluster, count, topic="t"):
    assert sorted(map(int, cluster.mq("consume", topic, "-e").stdout.split())) == list(range(count)), cluster.logs()


def cold_backup(cluster, number):
    cluster[number].stop()
    backup = shutil.copytree(cluster[number].data, cluster[number].base / "backup")
    cluster.start()
    return backup


def restore(node, backup):
    shutil.rmtree(node.data)
    shutil.copytree(backup, node.data)


def kill_all(cluster):
    for node in cluster.nodes.values():
        node.process.kill()
    for node in cluster.nodes.values():
        node.process.wait(10)
