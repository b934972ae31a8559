"""Every kind of file in a data directory is damaged in turn. The node then leads, compacts and applies retention.

No acknowledged record is lost, and no aborted or deleted one returns. The node repairs itself. Only a
node that runs alone may refuse to start, and then it names the file.
CI gives each kind of file one kind of damage; `every_damage` tries all, in the suite long.
"""
import itertools
import pathlib
import re
import shutil
import time

from support.quorum import Quorum
from support.records import Client, keyed, sealed
from support.traffic import place
from support.transactional import Producer
from support.wire import eventually

# N stands for a number. A new kind of file fails the test until it is listed here.
REPAIRED = [
    "P/N.txnindex", "P/N.timeindex", "P/compacted", "P/N.index", "P/leader-epoch-checkpoint", "P/N.snapshot", "P/checksums", "offsets",
    "log-start-offset-checkpoint", "cleaner-offset-checkpoint", "high-watermark-checkpoint", "compacted-everywhere-checkpoint",
    "P/partition.metadata", "recovery-point-offset-checkpoint", "clean-shutdown", ".lock", "reserve", "metadata-position",
    "broker-incarnation", "events.jsonl", "metadata/committed", "last-run", ".probe", "disk-returns",
    "partitions", "mq-directory", "mq-directory.copy", "disks", "unreported-trim-checkpoint",
]
REMOVABLE = ["partitions.journal"]  # by mq-recovery(7), if the start refuses it
MAY_REFUSE = ["metadata/state"]
RECORDS = ["P/N.log", "journal/N", "journal/head", "metadata/N.log", "metadata/N-N.snapshot"]  # only other replicas can make up for these
OF_LARGE_NODES = ["partitions.journal", "disks", "last-run", ".probe", "disk-returns", "metadata/N-N.snapshot"]  # with a second disk and 256 partitions
SETTINGS = ["shards=1", "log.cleaner.backoff.ms=100", "log.retention.check.interval.ms=100", "log.flush.offset.checkpoint.interval.ms=100",
            "disk.reserve.bytes=100000", "log.journal.bytes=262144", "transaction.state.log.num.partitions=1", "compression.type=producer",
            "log.segment.delete.delay.ms=0", "log.index.interval.bytes=1", "controller.quorum.election.timeout.ms=300"]
DAY_MS = 86_400_000
PADDING = b"." * 300  # five records fill a segment


def kind_of(node, path):
    return re.sub(r"\d+", "N", re.sub(r"^[^/]+-\d+/", "P/", "/".join(path.relative_to(node.base).parts[1:])))


def directories_of(node):
    return [node.data, *node.base.glob("disk")]


def files_of(node):
    return sorted(path for directory in directories_of(node) for path in directory.rglob("*") if path.is_file())


def flip(path):
    """In a text, the last number or id changes and stays valid. In a transaction index, the producer does."""
    data = bytearray(path.read_bytes())
    word = re.search(rb"([2-9])\d*\s*$|([B-Yb-y])\S+\s*$", data) if data.isascii() else None
    if word:
        data[word.start()] ^= 1
    elif data:
        data[9 if path.suffix == ".txnindex" else len(data.rstrip(b"\0")) // 2] ^= 1
    path.write_bytes(data)


def shorten(path):
    """An index loses a whole entry, so that the rest looks sound."""
    data = path.read_bytes()
    path.write_bytes(data[:-{".index": 8, ".timeindex": 12, ".txnindex": 34}.get(path.suffix, len(data) // 3 + 1)])


def empty(path):
    path.write_bytes(b"")


DAMAGES = [flip, shorten, pathlib.Path.unlink, empty]


class Site:
    """Node 1 gets the damage. It is the preferred replica of `log`, which is trimmed, and of `table`, which is partly compacted."""

    def __init__(self, cluster):
        self.cluster, self.node = cluster, cluster[1]
        self.replicas = sorted(cluster.nodes)

    def write(self, topic, key, value=b"v", age_ms=0, producer=None):
        at = int(time.time() * 1000) - age_ms
        batch = keyed([(key, value + PADDING)], at)
        if producer:
            batch = sealed(batch[61:], 1, 0x10, at, at, producer.id, producer.epoch, 0)
        request = {"transactionalId": producer and producer.name, "acks": -1, "timeoutMs": 60_000,
                   "topicData": [{"name": topic, "partitionData": [{"index": 0, "records": batch}]}]}
        with Client(self.node.port, 60) as client:
            assert eventually(lambda: client.call("Produce", 7, **request).responses[0].partitionResponses[0].errorCode == 0, 60)

    def read(self, topic):
        ran = self.cluster.mq("consume", topic, "-e", "-f", "%k=%s\\n", check=False)
        return [line.rstrip(".") for line in ran.stdout.split()]

    def lead(self):
        def leads():
            with Client(self.node.port, 60) as client:
                client.call("ElectLeaders", 2, topicPartitions=None)
                return all(client.offset(topic, 0, -1)[0] == 0 for topic in ("log", "table", "__transaction_state"))

        assert eventually(leads, 60)

    def compact(self):
        """Until the cleaner has dropped a value that was written just now."""
        self.write("table", b"filler", b"stale")
        self.node.mq("config", "set", "--topic", "table", "min.compaction.lag.ms=0")
        for _ in range(11):
            self.write("table", b"filler")
        assert eventually(lambda: "filler=stale" not in self.read("table"), 60)

    def fill(self):
        place(self.node, "__transaction_state", self.replicas, cleanup_policy="compact")
        place(self.node, "log", self.replicas, internal_segment_bytes=2000, retention_ms=DAY_MS)
        place(self.node, "table", self.replicas, internal_segment_bytes=2000, cleanup_policy="compact", min_cleanable_dirty_ratio=0)
        self.node.mq("config", "set", "--topic", "log", "retention.ms=-1")
        for number in range(45):  # only its third record keeps a segment from retention
            self.write("log", b"%d" % number, age_ms=0 if number % 5 == 2 else 2 * DAY_MS)
            if number == 32:  # a second leader epoch
                self.write("table", b"early")
                self.node.kill()
                self.cluster.start()
                self.lead()
        self.node.mq("config", "set", "--topic", "log", f"retention.ms={DAY_MS}", "--yes")
        self.node.mq("topic", "trim", "log:0", "--before", "22", "--yes")
        self.compact()
        self.node.mq("config", "set", "--topic", "table", f"min.compaction.lag.ms={DAY_MS}")
        for value in b"committed", b"aborted":
            producer = Producer(self.node, "writer").init()
            assert producer.add("table", [0]) == 0
            self.write("table", b"balance", value, producer=producer)
            assert producer.end(value == b"committed") == 0
        Producer(self.node, "writer").init()  # waits for the marker
        for _ in range(11):
            self.write("table", b"filler")
        for topic in "log", "table":
            self.cluster.wait_in_sync(topic, 60, len(self.replicas))
        time.sleep(0.5)  # so that the recovery points cover the sealed segments

    def check_records(self):
        def found():
            return self.read("log"), [line for line in self.read("table") if not line.startswith("filler")]

        wanted = [f"{number}=v" for number in range(22, 45)], ["early=v", "balance=committed"]
        assert eventually(lambda: found() == wanted, 60) or found() == wanted

    def starts(self):
        self.node.spawn()
        assert eventually(lambda: self.node.is_ready() or not self.node.running(), 60, 0.02)
        return self.node.running()

    def try_damage(self, kind, damage):
        for node in self.cluster.nodes.values():
            for directory in directories_of(node):
                shutil.rmtree(directory)
                shutil.copytree(directory.with_suffix(".saved"), directory)
        paths = [path for path in files_of(self.node) if kind_of(self.node, path) == kind]
        if kind == "P/N.log":
            paths = [next(path for path in paths if path.parent.name == name) for name in ("log-0", "table-0")]
        for path in paths:
            damage(path)
        others = [self.cluster[number].spawn() for number in self.replicas[1:]]
        if not self.starts():
            assert kind not in REPAIRED and not others
            assert any(str(each / kind.partition("/")[0]) in self.node.log().splitlines()[-1] for each in directories_of(self.node))
            if kind in REMOVABLE:
                paths[0].unlink()
                assert self.starts()
        for node in others:
            node.ready(60)
        if self.node.running():
            self.lead()
            self.check_records()
            self.compact()
        if self.node.running() or others:
            self.check_records()
        for node in self.cluster.nodes.values():
            node.kill()


def damage_each_kind(nodes, ending, damages_of, is_large=False):
    def add_disk(number, node):
        if is_large and number == 1:
            node.arguments.append(f"--set=log.dirs={node.base / 'disk'}")
            node.arguments.append("--set=metadata.log.max.record.bytes.between.snapshots=4096")

    with Quorum(nodes, *(f"--set={each}" for each in SETTINGS), prepare=add_disk) as cluster:
        if is_large:
            with Client(cluster[1].port, 60) as client:
                assignments = [{"partitionIndex": index, "brokerIds": [1]} for index in range(256)]
                client.call("CreateTopics", 4, topics=[{"name": "wide", "numPartitions": -1, "replicationFactor": -1, "assignments": assignments}])
            cluster.mq("produce", "wide", "-K", "=", input="".join(f"{key}=v\n" for key in range(5000)))
            (cluster[1].data / "disk-returns").write_text(f"3 {time.time_ns() // 10**6}")  # as after a disk that hung and came back
        site = Site(cluster)
        site.fill()
        for node in cluster.nodes.values():
            getattr(node, ending)()
        for node in cluster.nodes.values():
            for directory in directories_of(node):
                shutil.copytree(directory, directory.with_suffix(".saved"))
        kinds = REPAIRED + REMOVABLE + MAY_REFUSE + RECORDS
        found = {kind_of(site.node, path) for path in files_of(site.node) if path.suffix not in (".tmp", ".deleted")}
        assert found - set(kinds) == set()
        assert not is_large or found >= set(OF_LARGE_NODES)
        for number, kind in enumerate(OF_LARGE_NODES if is_large else kinds):
            for damage in damages_of(number) if kind in found and (nodes > 1 or kind not in RECORDS) else []:
                print(f"{damage.__name__} {kind} after a {ending}, on one of {nodes}", flush=True)
                site.try_damage(kind, damage)


def test_on_one_of_three_nodes_after_a_kill():
    damage_each_kind(3, "kill", lambda number: [DAMAGES[number % 4]])


def test_on_a_sole_replica_after_a_stop():
    damage_each_kind(1, "stop", lambda number: [DAMAGES[number % 4]])


def test_on_a_large_node_after_a_kill():
    damage_each_kind(3, "kill", lambda number: [DAMAGES[number % 4]], is_large=True)


def every_damage():
    damage_each_kind(3, "kill", lambda _: DAMAGES, is_large=True)
    for nodes, ending in itertools.product((1, 3), ("stop", "kill")):
        damage_each_kind(nodes, ending, lambda _: DAMAGES)
