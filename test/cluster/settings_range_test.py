"""Every setting works at its minimum, at its maximum, and at -1 and 0 where it accepts them.

The names, types and ranges come from the binary, so a new setting is covered without a change here. A value whose
documented effect is to refuse clients or to delete data needs an entry in LIMITING or TOPIC_EFFECTS.
"""
import contextlib
import functools
import re
import resource
import struct
import sys
import time

from support.endings import FAILED_STOP
from support.group_members import ShareAdmin, StreamsMember
from support.node import Node
from support.quorum import Quorum
from support.records import Client, keyed, keyed_records, produce, produced, string
from support.sanitizers import is_sanitized
from support.settings import BROKER, GROUP, TOPIC, alter, flags
from support.transactional import Producer, committed_offset
from support.wire import eventually

INT_MAX, LONG_MAX = 2**31 - 1, 2**63 - 1
TYPE_RANGES = {3: (-2**31, INT_MAX), 4: (-2**15, 2**15 - 1), 5: (-2**63, LONG_MAX),
               6: (-sys.float_info.max, sys.float_info.max)}  # by the type in DescribeConfigs
BOOLEAN = 1
RETRIABLE = (3, 5, 6, 7, 14, 15, 16)
PATIENCE = 60  # seconds; only a failing test waits that long


# --- the settings and their ranges

def describe(client, kind, name):
    """{setting: (value, type)}, from DescribeConfigs v3."""
    data, at = client.ask(32, 3, struct.pack(">ib", 1, kind) + string(name) + struct.pack(">ibb", -1, 0, 0)), 0

    def take(form):
        nonlocal at
        at += struct.calcsize(">" + form)
        return struct.unpack(">" + form, data[at - struct.calcsize(">" + form):at])[-1]

    def text():
        return take(f"{max(take('h'), 0)}s").decode()

    error, message, _, _ = take("iih"), text(), take("b"), text()
    assert error == 0, (error, message)
    rows = [(text(), text(), take("bbbib"), text()) for _ in range(take("i"))]
    return {setting: (value, type_) for setting, value, type_, _ in rows}


def boundaries(described, complaints):
    """{setting: values}. Numbers ascend. `complaints(settings)` returns what mq says against those values."""
    allowed = dict(re.findall(r"configuration (\S+): .*\(allowed: (.*)\)", complaints(dict.fromkeys(described, "?"))))
    values, candidates = {}, {}
    for name, (_, type_) in described.items():
        if type_ in TYPE_RANGES:
            stated = [int(number) for number in re.findall(r"(?:from|to|least|most) (-?\d+)", allowed[name])]
            candidates[name] = sorted({*TYPE_RANGES[type_], -1, 0, *stated})
            values[name] = []
        elif type_ == BOOLEAN:
            values[name] = ["false", "true"]
        elif allowed.get(name, "").startswith("one of "):
            values[name] = allowed[name].removeprefix("one of ").split(", ")
    for column in range(max(map(len, candidates.values()))):
        tried = {name: numbers[column] for name, numbers in candidates.items() if column < len(numbers)}
        refused = re.findall(r"Invalid value \S+ for configuration (\S+):", complaints(tried))
        for name in tried.keys() - refused:
            values[name].append(tried[name])
    assert all(len(found) >= 2 for found in values.values()), values
    return values


@functools.cache
def ranges(kind):
    with Node() as node, Client(node.port, PATIENCE) as client:
        assert client.create_topic("t", 1) == 0
        if kind == BROKER:
            own = node.mq("serve", "--print-config").stdout.split()  # DescribeConfigs also has Kafka's other names for them
            described = {name: row for name, row in describe(client, BROKER, "1").items() if name in own}
            assert len(described) > 100, described
            return boundaries(described, lambda tried: node.mq("serve", "--print-config", *flags(tried), check=False).stderr)
        return boundaries(describe(client, kind, "t"),
                          lambda tried: "\n".join(alter(client, kind, "t", {name: tried[name]}, True) for name in tried))


# --- a node and its clients

def under_quota(node):
    """Files of 16 MiB, 8,192 descriptors and 4 GiB of memory. A sanitizer's shadow memory does not fit the last."""
    memory = [] if is_sanitized() else [f"--data={4 << 30}"]
    files = min(8192, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    node.prefix = ["prlimit", f"--fsize={16 << 20}", f"--nofile={files}", *memory]


def assert_idle(node):
    """A busy loop takes a whole CPU. A loaded machine can only lower the share, and one quiet interval is enough."""
    def is_quiet():
        assert node.running(), f"the node exited with {node.process.returncode}"
        return node.cpu_share(0.2) < (0.9 if is_sanitized() else 0.5)

    assert eventually(is_quiet, PATIENCE / 2), "the node spins while it is idle"
    assert node.running(), f"the node exited with {node.process.returncode}"


@contextlib.contextmanager
def running(settings):
    """A node that must be alive and idle at the end."""
    with Node(*flags({"logging.format": "json", "shards": 2, "offsets.topic.num.partitions": 1,
                      "transaction.state.log.num.partitions": 1, "group.initial.rebalance.delay.ms": 0} | settings),
              start=False) as node:
        under_quota(node)
        if settings.get("shutdown.timeout.ms", 30_000) < 30_000:
            node.expected = {FAILED_STOP}
        try:
            yield node.start(PATIENCE)
            assert_idle(node)
        except Exception as error:
            raise AssertionError(f"{error!r} with {' '.join(flags(settings))}\n{node.log()[-1500:]}") from error


def settled(attempt):
    """Repeats `attempt` while it returns a retriable error code, and returns the last code."""
    codes = []
    eventually(lambda: codes.append(attempt()) or codes[-1] not in RETRIABLE, PATIENCE, every=0.02)
    return codes[-1]


def append(client, topic, key, age_ms=0):
    def attempt():
        client.send(produce(topic, 0, keyed([(key, key)], int(time.time() * 1000) - age_ms), -1, 1))
        return produced(client.receive())[1]

    return settled(attempt)


def consumed(node, topic):
    return node.mq("consume", topic, "-e", "--isolation", "committed").stdout.split()


def find_coordinator(client, group):
    return struct.unpack_from(">h", client.ask(10, 0, string(group)))[0]


def commit(client, group, offset):
    body = string(group) + struct.pack(">i", -1) + string("") + struct.pack(">qi", -1, 1) + string("t")
    body += struct.pack(">iiq", 1, 0, offset) + string("")
    return settled(lambda: find_coordinator(client, group) or struct.unpack(">h", client.ask(8, 2, body)[-2:])[0])


def join_classic(client, session_ms):
    body = string("classic") + struct.pack(">ii", session_ms, 100) + string("") + string("other")
    body += struct.pack(">i", 1) + string("p") + struct.pack(">i", 0)
    return settled(lambda: find_coordinator(client, "classic") or struct.unpack_from(">h", client.ask(11, 1, body))[0])


def consumer_heartbeat(client, group, epoch):
    """ConsumerGroupHeartbeat v1; epoch 0 joins. Returns the error, the member's epoch and the heartbeat interval."""
    def compact(text):
        return bytes([len(text) + 1]) + text.encode()

    body = b"\0" + compact(group) + compact("member") + struct.pack(">ibbi", epoch, 0, 0, 60000)
    answer = client.ask(68, 1, body + b"\2" + compact("t") + b"\0\0\1\0")
    error, = struct.unpack_from(">h", answer, 5)
    return (error, None, None) if error else (0, *struct.unpack_from(">ii", answer, 9 + max(answer[8] - 1, 0)))


def join_consumer(client, group):
    responses = []

    def attempt():
        responses.append(consumer_heartbeat(client, group, 0))
        return responses[-1][0]

    assert settled(lambda: find_coordinator(client, group) or attempt()) == 0
    return responses[-1][1:]


def serves(node):
    """Records, offsets, members and a transaction work. They outlast an idle period, and the data outlasts a restart."""
    def assert_kept():
        assert consumed(node, "t") == ["a", "b"]
        assert eventually(lambda: committed_offset(node, "simple", "t") is not None, PATIENCE)
        assert committed_offset(node, "simple", "t") == 2, "the committed offset is lost"
        assert eventually(lambda: consumed(node, "txn") == ["x", "y"], PATIENCE)

    with Client(node.port, PATIENCE) as client:
        assert (client.create_topic("t", 1), client.create_topic("txn", 1)) == (0, 0)
        assert (append(client, "t", b"a"), append(client, "t", b"b")) == (0, 0)
        assert commit(client, "simple", 2) == 0
        assert join_classic(client, 30000) == 0
        join_consumer(client, "modern")
        producer = Producer(node, "p")
        producer.raw = client
        assert (producer.init().add("txn", [0]), producer.write("txn", 0, [b"x"])) == (0, 0)
        assert_idle(node)
        assert (producer.write("txn", 0, [b"y"]), producer.end(True)) == (0, 0)
    assert_kept()
    assert node.stop(PATIENCE) == 0, "the stop is not clean"
    node.start(PATIENCE)
    assert_kept()


# --- topic settings

def is_refused(code, age_ms=0):
    def check(node, client, topic):
        assert append(client, topic, b"a", age_ms) == code

    return check


def is_deleted(node, client, topic):
    assert append(client, topic, b"a", 10) == 0
    time.sleep(0.01)
    assert append(client, topic, b"b") == 0
    assert eventually(lambda: client.offset(topic, 0, -2)[1] > 0, PATIENCE), "retention deletes nothing"


TOPIC_EFFECTS = {
    ("max.message.bytes", 0): is_refused(10),
    ("message.timestamp.before.max.ms", 0): is_refused(32, age_ms=60000),
    ("message.timestamp.after.max.ms", 0): is_refused(32, age_ms=-60000),
    ("retention.ms", 0): is_deleted,
    ("retention.bytes", 0): is_deleted,
}


def test_topic_settings():
    cases = [(name, value) for name, values in ranges(TOPIC).items() for value in values]
    assert TOPIC_EFFECTS.keys() <= set(cases)
    with running({"log.retention.check.interval.ms": 50, "log.cleaner.backoff.ms": 50}) as node, \
            Client(node.port, PATIENCE) as client:
        kept = []
        for number, (name, value) in enumerate(cases):
            # Short segments and both policies, so that retention and compaction act on the value.
            settings = {"cleanup.policy": "compact,delete", "segment.ms": 1}
            if codec := re.fullmatch(r"compression\.(\w+)\.level", name):
                settings["compression.type"] = codec[1]
            topic = f"{number}-{name}"
            error = client.create_topic(topic, 1, **settings | {name: value})
            assert error == (40 if (name, value) == ("remote.storage.enable", "true") else 0), (name, value, error)
            if (name, value) in TOPIC_EFFECTS:
                TOPIC_EFFECTS[name, value](node, client, topic)
            elif error == 0:
                assert append(client, topic, b"a") == 0, (name, value)
                kept.append((topic, value))
        for topic, value in kept:
            assert append(client, topic, b"b") == 0, (topic, value)
        assert_idle(node)
        for topic, value in kept:
            if "compression" in topic:
                assert consumed(node, topic) == ["a", "b"], (topic, value)
                continue
            for offset, key in enumerate((b"a", b"b")):
                records = [record for _, batch in keyed_records(client.fetch(topic, 0, offset)[2]) for record in batch]
                assert (offset, key, key) in records, (topic, value, records)


# --- broker settings

def refuses_connections(node):
    with Client(node.port) as client:
        assert client.closed(PATIENCE)


def survives(node):
    """For a value that makes requests time out or be refused: whatever the response is, the node goes on."""
    with contextlib.suppress(ConnectionError), Client(node.port, PATIENCE) as client:
        client.create_topic("t", 1)
        for _ in range(10):
            find_coordinator(client, "g")
            consumer_heartbeat(client, "g", 0)
            client.ask(10, 1, string("p") + b"\1")
            client.ask(22, 1, string("p") + struct.pack(">i", 1))
            client.send(produce("t", 0, keyed([(b"a", b"a")], int(time.time() * 1000)), -1, 1))
            client.receive()
            time.sleep(0.01)


def refuses_default_topic(node):
    assert node.mq("topic", "create", "t", check=False).returncode != 0


def refuses_session(node):
    with Client(node.port, PATIENCE) as client:
        assert join_classic(client, 30000) == 26


def keeps_records_after_exit(node):
    node.mq("produce", "t", "--create", input="a\n")
    node.stop(PATIENCE)
    assert consumed(node.start(PATIENCE), "t") == ["a"]


def as_topic_default(name, value):
    def check(node):
        with Client(node.port, PATIENCE) as client:
            assert client.create_topic("t", 1, segment_ms=1) == 0
            TOPIC_EFFECTS[name, value](node, client, "t")

    return check


# These values prevent serves(), or are too slow for it. Each gets a node of its own.
LIMITING = {
    ("max.connections", 0): refuses_connections,
    ("max.connections.per.ip", 0): refuses_connections,
    ("connections.max.idle.ms", 0): refuses_connections,
    ("shutdown.timeout.ms", 0): keeps_records_after_exit,
    ("shards", 256): keeps_records_after_exit,
    ("num.partitions", INT_MAX): refuses_default_topic,
    ("default.replication.factor", 32767): refuses_default_topic,
    ("group.min.session.timeout.ms", INT_MAX): refuses_session,
    ("group.max.session.timeout.ms", 1): refuses_session,
    ("message.max.bytes", 0): as_topic_default("max.message.bytes", 0),
    ("log.message.timestamp.before.max.ms", 0): as_topic_default("message.timestamp.before.max.ms", 0),
    ("log.message.timestamp.after.max.ms", 0): as_topic_default("message.timestamp.after.max.ms", 0),
    ("log.retention.ms", 0): as_topic_default("retention.ms", 0),
    ("log.retention.bytes", 0): as_topic_default("retention.bytes", 0),
    ("max.partitions", 1): survives,
    ("disk.free.min.percent", 99): survives,
    ("request.read.timeout.ms", 100): survives,
    ("offsets.retention.minutes", 1): survives,
    ("offsets.commit.timeout.ms", 1): survives,
    ("offsets.topic.num.partitions", 10000): survives,
    ("offsets.topic.replication.factor", 32767): survives,
    ("producer.id.expiration.ms", 1): survives,
    ("transaction.max.timeout.ms", 1): survives,
    ("transactional.id.expiration.ms", 1): survives,
    ("transaction.state.log.num.partitions", 10000): survives,
    ("transaction.state.log.replication.factor", 32767): survives,
}
# The harness reads the "ready" event in JSON, and broker.drained cannot be set at a start. The rest need certificates, and
# tls_test.py and secure_cluster_test.py try their values.
NOT_TRIED = ("logging.format", "broker.drained", "peer.tls", "http.tls", "ssl.client.auth")


def is_sweep(name):
    return re.search(r"(check|cleanup|checkpoint)\.interval|backoff", name) is not None


def consistent(settings):
    """Moves the values that another setting bounds, by as little as possible."""
    result = dict(settings)
    if "broker.heartbeat.interval.ms" in result:
        result["broker.heartbeat.interval.ms"] = min(result["broker.heartbeat.interval.ms"], result["broker.session.timeout.ms"] // 2)
    for prefix in ("group.consumer.", "group.share.", "group.streams."):
        if f"{prefix}session.timeout.ms" in result:
            session = max(result[f"{prefix}session.timeout.ms"], 2)
            for name in ("", "min.", "max."):
                result[f"{prefix}{name}session.timeout.ms"] = session
                result[f"{prefix}{name}heartbeat.interval.ms"] = session - 1
    return result


def shared_values():
    """{setting: values} that can run together."""
    values = {name: [value for value in values if (name, value) not in LIMITING]
              for name, values in ranges(BROKER).items() if name not in NOT_TRIED}
    return {name: found for name, found in values.items() if found}


def columns(values):
    """Assignments that together contain every value: first all the lowest, last all the highest."""
    count = max(map(len, values.values()))
    for column in range(count):
        yield consistent({name: found[min(column, len(found) - 1)] for name, found in values.items()})


def test_broker_settings_together():
    for settings in columns(shared_values()):
        with running(settings) as node:
            serves(node)


def test_the_longest_times_do_not_overflow_in_frequent_sweeps():
    settings = {name: values[0 if is_sweep(name) else -1] for name, values in shared_values().items()
                if not isinstance(values[0], str)}
    with running(consistent(settings)) as node:
        serves(node)


def test_broker_settings_that_limit_clients():
    sweeps = {name: 50 for name in ranges(BROKER) if is_sweep(name)}
    for (name, value), check in LIMITING.items():
        assert value in ranges(BROKER)[name], f"{value} is not a boundary of {name}"
        # The budget refuses the largest internal topics, which would take minutes to create.
        with running(sweeps | {"max.partitions": 100, name: value}) as node:
            check(node)


def test_replication_settings():
    values = {name: found for name, found in shared_values().items() if re.match(r"(replica|leader|follower)\.", name)}
    assignments = list(columns(values))
    for settings in (assignments[0], assignments[-1]):
        # At its maximum a follower never retries, and its first fetch may reach the leader before the topic does.
        settings["replica.fetch.backoff.ms"] = min(settings["replica.fetch.backoff.ms"], 100)
        with Quorum(2, *flags(settings | {"shards": 1}), prepare=lambda _, node: under_quota(node)) as cluster:
            cluster.create("t", replicas=2)
            cluster.mq("produce", "t", input="a\nb\n")
            cluster.wait_in_sync("t", replicas=2)
            for node in cluster.nodes.values():
                assert_idle(node)
            assert cluster.mq("consume", "t", "-e").stdout.split()[:2] == ["a", "b"], settings


# --- group settings

def test_group_settings():
    widest = {f"group.consumer.{bound}.{name}": value for bound, value in (("min", 1), ("max", INT_MAX))
              for name in ("session.timeout.ms", "heartbeat.interval.ms")}
    with running(widest) as node, Client(node.port, PATIENCE) as client:
        assert client.create_topic("t", 1) == 0
        for name, values in ranges(GROUP).items():
            for value in values if name.startswith("consumer.") else ():
                settings = {"consumer.session.timeout.ms": INT_MAX, "consumer.heartbeat.interval.ms": 1, name: value}
                session = settings["consumer.session.timeout.ms"] = max(settings["consumer.session.timeout.ms"], 2)
                interval = min(settings["consumer.heartbeat.interval.ms"], session - 1)
                group = f"{name}={value}"
                assert alter(client, GROUP, group, settings | {"consumer.heartbeat.interval.ms": interval}) == ""
                epoch, told = join_consumer(client, group)
                assert 0 < told <= interval, (group, told)  # shorter during a rebalance
                assert_idle(node)
                if session == INT_MAX:
                    assert consumer_heartbeat(client, group, epoch)[0] == 0, f"{group}: the member expired"


def test_settings_of_share_and_streams_groups():
    widest = {name: values[0 if ".min." in name else -1] for name, values in ranges(BROKER).items()
              if re.match(r"group\.(share|streams)\.(min|max)\.", name)}
    values = {name: found for name, found in ranges(GROUP).items() if not name.startswith("consumer.")}
    with running(widest) as node:
        node.mq("topic", "create", "t")
        for number, settings in enumerate(columns(values)):
            for kind in ("share", "streams"):
                session = max(settings[f"{kind}.session.timeout.ms"], 2)
                settings.update({f"{kind}.session.timeout.ms": session, f"{kind}.heartbeat.interval.ms": session - 1})
            with ShareAdmin(node, f"share{number}", "t") as share, StreamsMember(node, f"streams{number}", "t") as streams:
                assert alter(share, GROUP, share.group, settings) == alter(share, GROUP, streams.group, settings) == ""
                assert settled(share.join) == 0 and streams.join("store")[0] == 0
            assert_idle(node)
