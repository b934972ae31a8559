"""Builds each release from the git history, and upgrades a cluster of it node by node under load."""
import subprocess
import sys
import unittest

from support.disks import Disks
from support.journal import SEGMENT, defer_records, need_a_disk
from support.links import JAVA, kafka_jars
from support.node import MQ, ROOT, Node, free_port
from support.quorum import Quorum
from support.releases import RELEASES, built
from support.replication import move_a_broker
from support.wire import eventually


def test_a_cluster_of_each_release_upgrades():
    if subprocess.run(["pkg-config", "--atleast-version=1", "kj"]).returncode == 0:
        raise unittest.SkipTest("d99c0ba and 4f2b760 build only with the Cap'n Proto of Debian 12")
    for folder in RELEASES:
        old = built(folder.name)
        move_a_broker(str(old))
        for flags in [], ["--kill"]:
            subprocess.run([sys.executable, ROOT / "test/cluster/upgrade.py", old, *flags], check=True, timeout=1800)


def go_back_node_by_node(old):
    with Quorum(3) as cluster:
        cluster.mq("topic", "create", "t")
        for count, node in enumerate(cluster.nodes.values(), 1):
            cluster.mq("produce", "t", input="a\n")
            assert node.stop() == 0
            node.binary = old
            cluster.start().wait_in_sync("t")
            assert cluster.mq("consume", "t", "-e").stdout == "a\n" * count


def go_back(old):
    go_back_node_by_node(old)
    with Node() as single:
        single.mq("topic", "create", "t")

        def assert_old_release_reads():
            assert single.stop() == 0
            single.binary = old
            assert single.start().mq("consume", "t", "-e").stdout == "a\n"
            assert single.stop() == 0
            single.binary = MQ

        single.mq("produce", "t", input="a\n")
        assert_old_release_reads()
        with Disks(single, 1, faults=False) as disks:
            disks.configure(single.data, *disks)
            single.start().mq("disk", "drain", "1", str(single.data), "--wait", "60")
            single.mq("config", "unset", "--broker", "1", "cordoned.log.dirs")
            assert single.stop() == 0
            refused = subprocess.run([old, "serve", "--data-dir", single.data, "--listen", single.address], capture_output=True, text=True, timeout=60)
            assert refused.returncode != 0 and "format" in refused.stderr, refused.stderr
            single.start().mq("disk", "drain", "1", disks[0].path, "--wait", "60")
            disks.configure()
            assert_old_release_reads()


def test_nodes_of_this_build_with_one_directory_go_back():
    go_back(str(built("b70eb6c")))


def test_a_cluster_goes_back_to_the_releases_with_its_levels():
    for release in "f2527b9", "1ffe871b", "d0acfa5f", "5c3e25e5":
        go_back_node_by_node(str(built(release)))


def test_a_change_of_expiry_warns_of_the_broker_that_ignores_it():
    with Quorum(1, brokers=2) as cluster:
        assert cluster[3].stop() == 0
        cluster[3].binary = str(built("1ffe871b"))
        cluster.start()

        def warns():
            said = cluster[2].mq("config", "set", "--all-brokers", "offsets.retention.minutes=20160", check=False).stderr
            return "broker 3 ignores" in said and "broker 2" not in said

        assert eventually(warns, 60, 0.5)


def test_kafka_and_the_last_release_read_deferred_records_after_a_clean_stop():
    need_a_disk()
    port = free_port()
    with Node("--http-listen", f"127.0.0.1:{port}") as node:
        values = defer_records(node, port)
        assert node.stop() == 0
        command = [*JAVA, "-cp", f"{kafka_jars()}/*", "org.apache.kafka.tools.DumpLogSegments", "--files", node.data / "t-0" / SEGMENT]
        dump = subprocess.run(command, capture_output=True, text=True, check=True, timeout=120).stdout
        assert dump.count("isvalid: true") == len(values) and "invalid bytes" not in dump, dump[-1000:]
        node.binary = str(built("b70eb6c"))
        assert node.start().mq("consume", "t", "-e", text=False).stdout.split() == values
