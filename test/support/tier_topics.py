"""A store whose files a test can inspect, and a topic that is tiered to it."""
import json
import shutil
import time

from support.records import Client, batch, keyed_records, produce, produced
from support.tiered import new_store_base, stored_files, wait_tiered
from support.wire import eventually

TIERED = dict(remote_storage_enable="true", internal_segment_bytes=4096, local_retention_bytes=1, file_delete_delay_ms=0,
              compression_type="producer")
WITHIN = 40


def wait_reported(node, words):
    assert eventually(lambda: words in json.dumps(conditions(node).get("tier-failing")), WITHIN, 0.1), (conditions(node), node.log())


def tiered_topic(node, store):
    """Returns the end of its tiered records."""
    create(node)
    fill(node, 0, 100)
    end = wait_tiered(node, "t")[0]["tieredEnd"]
    assert eventually(store.is_tidy, WITHIN), store.objects()
    return end


class Store:
    def __init__(self):
        self.base = new_store_base()
        self.path = self.base / "store"
        self.path.mkdir()
        settings = {"remote.log.storage.url": f"file://{self.path}", "remote.log.manager.task.interval.ms": 50,
                    "remote.log.manager.task.retry.backoff.ms": 50, "remote.log.manager.task.retry.backoff.max.ms": 200,
                    "remote.log.object.bytes": 3000, "remote.log.chunk.bytes": 1000, "internal.remote.log.page.objects": 4,
                    "broker.session.timeout.ms": 3000, "replica.fetch.backoff.ms": 100, "shards": 2,
                    "transaction.state.log.num.partitions": 1}
        self.arguments = [item for name, value in settings.items() for item in ("--set", f"{name}={value}")]

    def objects(self, pattern="*"):
        """Those of topics, without the copies of the cluster's metadata, the brokers' defaults and the marks."""
        return sorted(path for path in stored_files(self.path, pattern)
                      if path.relative_to(self.path).parts[1] not in ("cluster", "defaults", "store"))

    def bases(self):
        return sorted(int(path.stem) for path in self.objects("*.log"))

    def records(self):
        """Of one partition, in order. An object that a sweep has missed shows as a repeated offset."""
        while True:
            try:
                return [record for path in sorted(self.objects("*.log"), key=lambda path: path.name)
                        for _, records in keyed_records(path.read_bytes()) for record in records]
            except FileNotFoundError:  # compaction or a sweep has removed it
                pass

    def is_tidy(self):
        """One partition has one manifest and one snapshot, and objects that do not overlap."""
        offsets = [offset for offset, _, _ in self.records()]
        return len(self.manifests()) == len(self.objects("*.snapshot")) == 1 and offsets == sorted(set(offsets))

    def manifests(self):
        return [path for path in self.objects() if path.parent.name == "manifest"]

    def plant(self, ahead, epochs_ahead=0):
        """Adds an object of an upload that is so far ahead of the only manifest."""
        manifest, = self.manifests()
        sequence, epoch, random = manifest.name.split("-")
        attempt = f"{int(sequence) + ahead:0{len(sequence)}}-{int(epoch) + epochs_ahead:0{len(epoch)}}-{'0' * len(random)}"
        path = manifest.parents[1] / "data" / attempt / self.objects("*.log")[0].name
        path.parent.mkdir()
        path.write_bytes(b"")
        return path

    def __enter__(self):
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.base, ignore_errors=True)


def value(offset):
    return b"%06d" % offset + b"." * 90


def send(node, data, topic="t"):
    """Repeats what a client would repeat. Returns the base offset."""
    def attempt():
        with Client(node.port, timeout=30) as client:
            client.send(produce(topic, 0, data, -1, 1))
            _, error, base = produced(client.receive())
        assert error in (0, 3, 6, 19), error
        return None if error else [base]
    bases = eventually(attempt, WITHIN)
    assert bases, node.log()
    return bases[0]


def fill(node, first, end, topic="t"):
    for offset in range(first, end, 5):
        assert send(node, batch([value(n) for n in range(offset, offset + 5)], int(time.time() * 1000)), topic) == offset


def read(node, topic="t"):
    """[(offset, key, value)] from the log start to the high watermark."""
    found = []
    with Client(node.port, timeout=30) as client:
        assert eventually(lambda: client.offset(topic, 0, -1)[0] == 0, WITHIN), node.log()
        at, end = client.offset(topic, 0, -2)[1], client.offset(topic, 0, -1)[1]
        deadline = time.monotonic() + WITHIN
        while at < end:
            error, _, data = client.fetch(topic, 0, at)
            assert error == 0 and time.monotonic() < deadline, (at, end, error, node.log())
            for last, records in keyed_records(data):
                found += [record for record in records if record[0] >= at]
                at = last + 1
            if not data:
                time.sleep(0.005)
    return found


def assert_has(node, first, end, topic="t"):
    assert read(node, topic) == [(offset, None, value(offset)) for offset in range(first, end)], node.log()


def local_base(node, topic="t"):
    """Of the oldest segment on the node's disk."""
    return min((int(path.stem) for path in (node.data / f"{topic}-0").glob("*.log")), default=-1)


def wait_local_base(node, least):
    assert eventually(lambda: local_base(node) >= least, WITHIN), (local_base(node), node.log())


def create(node, topic="t", **settings):
    with Client(node.port, timeout=30) as client:
        assert client.create_topic(topic, 1, **{**TIERED, **settings}) == 0, node.log()


def configure(node, *settings, check=True):
    return node.mq("config", "set", "-t", "t", *settings, check=check)


def conditions(node):
    report = json.loads(node.mq("cluster", "health", "-J", check=False).stdout)
    return {condition["name"]: condition for condition in report["conditions"]}
