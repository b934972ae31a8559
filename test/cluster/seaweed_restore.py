"""A cluster that tiers to a real SeaweedFS is lost and restored twice in a row. Part of the long suite.

MQ_WEED names the program `weed`. Without it, micromamba installs SeaweedFS from conda-forge beside the mq binary.
"""
import os
import pathlib
import shutil
import subprocess
import time
import unittest

from support.node import MQ
from support.quorum import Quorum
from support.records import batch, keyed
from support.s3 import Bucket
from support.tier_s3 import TIERED, digest, flags, has_stored, is_only_remote
from support.tiered import send
from support.transactional import Producer
from support.wire import eventually

TOPICS = {"aged": [], "table": ["-c", "cleanup.policy=compact", "-c", "min.cleanable.dirty.ratio=0"], "ledger": []}
KEYS = 50


def installed_weed():
    prefix = pathlib.Path(MQ).resolve().parent / "seaweedfs"
    if not (prefix / "bin/weed").exists():
        if not shutil.which("micromamba"):
            raise unittest.SkipTest("install micromamba, or set MQ_WEED")
        subprocess.run(["micromamba", "create", "-y", "-q", "-p", prefix, "-c", "conda-forge", "seaweedfs=4.18"], check=True, timeout=900)
    return str(prefix / "bin/weed")


class RoutedProducer(Producer):
    """Sends records to the leader of the topic ledger, and all else to the coordinator."""

    def __init__(self, cluster):
        super().__init__(cluster.any(), "accountant")
        self.cluster = cluster

    def call(self, api, version, body):
        self.lost()
        if api != 10:  # FindCoordinator creates the coordinator's topic
            self.node = self.cluster.leader("ledger" if api == 0 else "__transaction_state")
        return super().call(api, version, body)


def read(cluster, topic):
    command = ["kcat", "-C", "-b", cluster.brokers, "-t", topic, "-e", "-q", "-X", "check.crcs=true", "-f", r"%o %T %k %s\n"]
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=180).stdout.splitlines()


def write(cluster, generation):
    """Returns when only the store has the records, and has compacted them."""
    month_ago = int(time.time() - 30 * 86400) * 1000
    producer = RoutedProducer(cluster).init()
    for step in range(10):
        values = [f"{generation}-{step}-{os.urandom(200).hex()}".encode() for _ in range(KEYS)]
        send(cluster.leader("aged"), "aged", batch(values, month_ago + step))
        send(cluster.leader("table"), "table", keyed([(b"%d" % key, value) for key, value in enumerate(values)], month_ago + step))
        assert producer.add("ledger", [0]) == 0 and producer.write("ledger", 0, values) == 0 and producer.end(step % 2 == 1) == 0
    for topic, count in ("aged", 10 * KEYS * generation), ("table", KEYS), ("ledger", 5 * KEYS * generation):
        assert eventually(lambda: len(read(cluster, topic)) == count and is_only_remote(cluster.leader(topic), topic), 180, 1), cluster.logs()


def test_a_cluster_is_lost_and_restored_twice():
    os.environ["MQ_WEED"] = os.environ.get("MQ_WEED") or installed_weed()
    source, digests = None, None
    with Bucket() as bucket:
        for generation in 1, 2, 3:
            defaults = {"log_retention_ms": -1} if generation == 1 else {}  # the later clusters keep records for 7 days
            arguments = flags(bucket, transaction_state_log_num_partitions=1, **defaults)
            with Quorum(3, *arguments, prepare=lambda _, node: node.environment.update(bucket.environment)) as cluster:
                if source:
                    # The kill may have interrupted an upload. The digests show that no record is missing.
                    cluster.mq("tier", "restore", "--cluster", f"--from={source}", "--adopt", "--skip-missing", "--yes", timeout=180)
                    assert {topic: digest(read(cluster, topic)) for topic in TOPICS} == digests
                else:
                    for topic, extra in TOPICS.items():
                        cluster.mq("topic", "create", topic, "-p", "1", "-r", "3", *TIERED, *extra)
                write(cluster, generation)
                cluster.mq("tier", "verify", timeout=180)
                digests = {topic: digest(read(cluster, topic)) for topic in TOPICS}
                source = cluster.mq("cluster", "id").stdout.strip()
                assert eventually(lambda: has_stored(bucket, b"min.cleanable.dirty.ratio"), 60), cluster.logs()
                for node in cluster.nodes.values():
                    node.kill()
            bucket.requests.clear()
