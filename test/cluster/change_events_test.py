"""Every administrative change is an event and an audit line. The tests go through the broker's own tables of requests and routes.

A new request or route fails the last test until a test here stages it, or one of the tables below says why none does.
"""
import contextlib
import json
import os
import re
import signal
import struct
import time

from support.api import quoted, with_api
from support.api_users import api_of, cluster_with_users
from support.disks import disk_node
from support.group_members import PATIENT, ClassicMember, Outsider, append
from support.links import LINK, linked_topic, target_node, wait_topic
from support.logins import flags
from support.node import Node
from support.quorum import Quorum
from support.records import Client, batch
from support.shell import Shell
from support.tier_topics import Store, tiered_topic
from support.tiered import send
from support.traffic import place
from support.transactional import Producer, text
from support.wire import eventually, read_metadata

READS = """ListOffsets Metadata OffsetFetch FindCoordinator DescribeGroups ListGroups ApiVersions OffsetForLeaderEpoch DescribeAcls DescribeConfigs
    DescribeLogDirs ListPartitionReassignments DescribeClientQuotas DescribeUserScramCredentials DescribeQuorum DescribeCluster DescribeProducers
    DescribeTransactions ListTransactions ConsumerGroupDescribe ListConfigResources DescribeTopicPartitions ShareGroupDescribe StreamsGroupDescribe
    DescribeShareGroupOffsets links.verify""".split()
WORK_OF_CLIENTS = """Produce Fetch JoinGroup Heartbeat SyncGroup SaslHandshake SaslAuthenticate AddPartitionsToTxn AddOffsetsToTxn EndTxn TxnOffsetCommit
    ConsumerGroupHeartbeat GetTelemetrySubscriptions PushTelemetry ShareGroupHeartbeat ShareFetch ShareAcknowledge StreamsGroupHeartbeat
    StreamsGroupTopologyDescriptionUpdate records.produce records.produce-batch""".split()
# These need a fault, another cluster or a long wait. Each makes its changes through the same function as the one that is staged.
STAGED_AS = {"links.rewind": "links.pause", "links.return": "links.promote", "links.follow": "links.promote", "tiers.claim": "tiers.gc",
             "UnregisterController": "RemoveRaftVoter"}
staged = set()


def routes_of(api):
    return {row["operationId"]: (method.upper(), path) for path, rows in api.get("/openapi.json")["paths"].items() for method, row in rows.items()}


class Stage:
    """Makes a change at one node, and returns its event as another node shows it."""

    def __init__(self, node, reader=None):
        self.node, self.reader, self.routes = node, (reader or node).api, routes_of(node.api)
        self.sh = Shell(node.address)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.sh.__exit__()

    def event_of(self, name, kind, change):
        def listed():
            return [event for event in self.reader.get("/events", kind=kind, limit=1000)["items"] if event["changes"]]
        def key(event):
            return event["entry"] or event["time_ms"]
        def audit_lines():
            return self.node.log_path.read_text().count("audit-change")
        known, audited = set(map(key, listed())), audit_lines()
        change()
        new = eventually(lambda: [event for event in listed() if key(event) not in known], 30)
        assert new, f"{name} made no event {kind}"
        assert new[0]["principal"] and (new[0]["undo"] or new[0]["undo_note"]), new[0]
        assert eventually(lambda: audit_lines() > audited, 30), f"{name} has no audit line"
        staged.add(name)
        return new[0]

    def request(self, name, kind, line):
        def run():
            assert re.search(rf"\b{name}", self.sh.run(f"{line} -v")[1]), f"{line} sends no {name}"
        return self.event_of(name, kind, run)

    def route(self, name, kind, /, *operands, **fields):
        method, path = self.routes[name]
        path = re.sub(r"\{\w+\}", "{}", path).format(*(quoted(str(operand)) for operand in operands))
        body, query = (None, fields) if method == "DELETE" else (fields, {})
        return self.event_of(name, kind, lambda: self.node.api.expect(method, path, body, None, query))

    def undo(self, event):
        self.sh(event["undo"])

    @contextlib.contextmanager
    def restoring(self, shows):
        """The events that the block adds to the list are taken back, and the command `shows` then prints what it did before."""
        def state():
            return self.sh(f"{shows} || true")
        before, events = state(), []
        yield events
        assert eventually(lambda: state() != before, 30), before
        for event in reversed(events):
            self.undo(event)
        assert eventually(lambda: state() == before, 30), (before, state(), events)


def values_of(event):
    return {value["name"]: (value["from"], value["to"]) for change in event["changes"] for value in change["values"]}


def now_ms():
    return int(time.time() * 1000)


def test_topics_settings_and_access():
    with cluster_with_users(1) as cluster, Stage(cluster[1]) as stage:
        node = cluster[1]
        created = stage.request("CreateTopics", "topic-created", "mq topic create t -p 2 -c retention.ms=45d")
        assert (created["principal"], created["address"]) == ("User:ANONYMOUS", "127.0.0.1")
        assert stage.route("topics.create", "topic-created", name="u")["principal"] == "User:admin"
        assert values_of(stage.request("CreatePartitions", "partitions-added", "mq topic alter t -p 3")) == {"partitions": ("2", "3")}
        assert stage.route("topics.add-partitions", "partitions-added", "u", partitions=2)["undo"] is None
        for name, deletes in ("min.compaction.lag.ms", True), ("local.retention.ms", False):
            event = stage.route("settings.change-topic", "config-changed", "u", settings={name: "5000"})
            assert bool(event["undo_note"]) == deletes, event
        for name, value in ("retention.disk.trim", "false"), ("log.cleaner.min.compaction.lag.ms", "5000"):
            assert stage.route("settings.change-broker", "config-changed", 1, settings={name: value})["undo_note"], name

        with stage.restoring("mq config list -t t") as events:
            events.append(stage.request("IncrementalAlterConfigs", "config-changed", "mq config set -t t retention.ms=50d segment.ms=1h"))
            assert values_of(events[0]) == {"retention.ms": ("3888000000", "4320000000"), "segment.ms": (None, "3600000")}
            events.append(stage.route("settings.change-topic", "config-changed", "t", settings={"cleanup.policy": "compact,delete"}))
            with Client(node.port) as client:
                body = struct.pack(">ib", 1, 2) + text("t") + struct.pack(">i", 1) + text("max.message.bytes") + text("5000") + b"\0"
                events.append(stage.event_of("AlterConfigs", "config-changed", lambda: client.ask(33, 0, body)))
        with stage.restoring("mq config list --broker 1 && mq config list --group=\"-it's\"") as events:
            events.append(stage.route("settings.change-broker", "config-changed", 1, settings={"log.retention.ms": "1000000"}))
            events.append(stage.route("settings.change-cluster", "config-changed", settings={"message.max.bytes": "9000"}))
            events.append(stage.route("settings.change-group", "config-changed", "-it's", settings={"share.auto.offset.reset": "earliest"}))
        stage.route("telemetry.subscribe", "config-changed", "s", settings={"interval.ms": "1000"})
        stage.undo(stage.route("telemetry.unsubscribe", "config-changed", "s"))

        node.mq("acl", "add", "--allow-principal", "app", "--consumer", "--topic", "t", "--group", "g")
        with stage.restoring("mq acl list") as events:
            events.append(stage.request("CreateAcls", "acl-changed", "mq acl add --deny-principal '*' --deny-host 10.0.0.0/8 --prefix -t 'p' --operation Write"))
            events.append(stage.route("acls.add", "acl-changed", principal="User:it's", cluster=True, operations=["Alter"]))
            events.append(stage.request("DeleteAcls", "acl-changed", "mq acl remove --principal app -t t --yes"))
            events.append(stage.route("acls.remove", "acl-changed", principal="User:app"))
            events.append(stage.route("acls.change", "acl-changed", remove=node.api.items("/acls", principal="it's")))
        node.mq("quota", "set", "--user", "app", "producer_byte_rate=1000000000")
        with stage.restoring("mq quota list") as events:
            events.append(stage.request("AlterClientQuotas", "quota-changed", "mq quota set --user app producer_byte_rate=5 request_percentage=0.5"))
            events.append(stage.route("quotas.set", "quota-changed", default_user=True, client_id="a b", values={"consumer_byte_rate": 7}))
            events.append(stage.route("quotas.delete", "quota-changed", user="app"))
        stage.request("AlterUserScramCredentials", "user-changed", "echo hunter-one | mq user add bob")
        stage.sh(stage.route("users.add", "user-changed", user="eve", password="hunter-two")["undo"] + " --yes")
        assert set(values_of(stage.route("users.password", "user-changed", "bob", password="hunter-three")).values()) == {("(secret)", "(secret)")}
        assert stage.route("users.delete", "user-changed", "bob")["undo"] is None
        with stage.restoring("mq cluster features --format csv | cut -d, -f1-4") as events:
            events.append(stage.request("UpdateFeatures", "feature-changed", "mq cluster finalize streams.version=0 --downgrade --yes"))
            events.append(stage.route("cluster.finalize", "feature-changed", levels={"transaction.version": 1}, downgrade="safe"))
            for event in events:
                event["undo"] += " --yes"
        with stage.restoring("mq explain silence") as events:
            events.append(stage.request("Explain", "silence-changed", "mq explain silence hot-key topic t --for 1h"))
            events.append(stage.route("explain.silence", "silence-changed", cause="single-replica", for_ms=60_000))

        append(node, "t", 0, 10, now_ms())
        trimmed = stage.request("DeleteRecords", "records-deleted", "mq topic trim t:0 --before 3 --yes")
        assert values_of(trimmed) == {"t:0": ("0", "3")}
        stage.undo(trimmed)
        node.mq("topic", "trim", "t:0", "--before", "3", "--yes")
        assert values_of(stage.route("topics.trim", "records-deleted", "t", partitions=[0], before_offset=5)) == {"t:0": ("3", "5")}
        assert values_of(stage.route("deleted.restore", "records-restored", "t", since_ms=0)) == {"t:0": ("5", "0")}
        assert values_of(stage.request("DeleteTopics", "topic-deleted", "mq topic delete t --yes"))["retention.ms"] == ("3888000000", None)
        stage.route("topics.delete", "topic-deleted", "u")
        stage.route("deleted.restore", "topic-restored", "t")
        stage.route("deleted.erase", "kept-erased", "u")
        assert "was deleted" in node.mq("explain", "topic", "u", check=False).stderr
        assert node.stop() == 0 and "hunter" not in (node.data / "events.jsonl").read_text()


def test_groups_and_transactions():
    with with_api(1, Node(*flags(PATIENT), start=False)).start() as node, Stage(node) as stage:
        node.mq("topic", "create", "t", "-p", "3")
        for partition in range(3):
            append(node, "t", partition, 10, now_ms())
        stage.route("groups.set-offsets", "offsets-changed", "g", offsets=[{"topic": "t", "partition": 0, "offset": 7, "metadata": "a b", "leader_epoch": 0},
                                                                           {"topic": "t", "partition": 1, "offset": 8}])
        for change in (lambda: stage.request("OffsetCommit", "offsets-changed", "mq group reset g -t t --to start --yes"),
                       lambda: stage.route("groups.reset", "offsets-changed", "g", to="latest"),
                       lambda: stage.request("OffsetDelete", "offsets-changed", "mq group delete-offsets g t:0 --yes"),
                       lambda: stage.route("groups.delete-offsets", "offsets-changed", "g", topic="t"),
                       lambda: stage.request("DeleteGroups", "group-deleted", "mq group delete g --yes"),
                       lambda: stage.route("groups.delete", "group-deleted", "g")):
            with stage.restoring("mq group export g") as events:
                events.append(change())
        exported = stage.sh("mq group export g")
        reset = stage.route("groups.reset", "offsets-changed", "g", to="latest", topic="t")
        stage.route("groups.restore", "offsets-changed", "g", event_ms=reset["time_ms"])
        assert stage.sh("mq group export g") == exported

        # A consumer that assigns its own partitions makes no event, unless it goes back.
        with Outsider(node, "own", "t") as client:
            client.commit({0: 1}).commit({0: 5})
            assert values_of(stage.event_of("OffsetCommit", "offsets-changed", lambda: client.commit({0: 2}))) == {"t:0": ("5", "2")}
            assert len(node.api.items("/events", subject="group:own")) == node.log_path.read_text().count("resource=Group:own") == 1
        with ClassicMember(node, "g", "t").join() as member:
            stage.request("LeaveGroup", "member-removed", f"mq group kick g {member.id} --yes")
        with ClassicMember(node, "g", "t").join() as member:
            stage.route("groups.remove-member", "member-removed", "g", member.id)
        with Outsider(node, "g", "t") as tool:
            stage.event_of("OffsetCommit", "offsets-changed", lambda: tool.commit({0: 10}))
            start = dict(topicName="t", partitions=[dict(partitionIndex=0, startOffset=4)])
            stage.event_of("AlterShareGroupOffsets", "offsets-changed", lambda: tool.call("AlterShareGroupOffsets", 0, groupId="s", topics=[start]))
        for name, line in (("AlterShareGroupOffsets", "mq group seek s t:0=9"), ("DeleteShareGroupOffsets", "mq group delete-offsets s t --yes")):
            with stage.restoring("mq group lag s --format csv | cut -d, -f1-4") as events:
                events.append(stage.request(name, "offsets-changed", line))

        def begin():
            producer = Producer(node, "x")
            producer.init()
            assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"x"]) == 0
            return producer.id
        begin()
        stage.request("InitProducerId", "transaction-ended", "mq txn abort x --yes")
        begin()
        stage.route("transactions.abort", "transaction-ended", "x")
        stage.route("transactions.abort-producer", "transaction-ended", "t", 0, begin(), force=True)
        stage.request("WriteTxnMarkers", "transaction-ended", f"mq txn abort t:0 --producer {begin()} --force --yes")


def test_replicas_and_nodes_and_a_failover():
    with Quorum(3, *flags(PATIENT), "--set", "auto.leader.rebalance.enable=false", prepare=with_api) as cluster, Stage(cluster[1], cluster[2]) as stage:
        def replicas():
            return [row["replicas"] for row in cluster[1].api.items("/topics/t/partitions")]

        def settle():
            assert eventually(lambda: not cluster[1].api.items("/reassignments"), 60)
        # Two of the nodes are not the controller.
        for node in cluster.nodes.values():
            with Stage(node, cluster[2]) as there:
                there.route("topics.create", "topic-created", name=f"at-{node.port}")
        cluster.create("t", partitions=2, replicas=2)
        before, first = replicas(), {"topic": "t", "partition": 0}
        other, = {1, 2, 3} - set(before[0])
        moved = stage.request("AlterPartitionReassignments", "reassignment-began", f"mq reassign move t:0 --to {other}")
        settle()
        stage.undo(moved)
        assert eventually(lambda: replicas() == before, 60), (before, replicas())
        stage.route("reassignments.start", "reassignment-ended", partitions=[{**first, "replicas": before[0][::-1]}])
        stage.route("leaders.transfer", "leader-moved", partitions=[first], to=next(n for n in before[0] if n != cluster.leader_id("t")))
        for elect in (lambda: stage.request("ElectLeaders", "leader-moved", "mq leader elect t:0"), lambda: stage.route("leaders.elect", "leader-moved", partitions=[first])):
            cluster[1].api.post("/reassignments", {"partitions": [{**first, "replicas": replicas()[0][::-1]}]})
            elect()
        stage.route("brokers.drain", "config-changed", 3)
        stage.route("brokers.resume", "config-changed", 3)
        stage.undo(stage.request("RemoveRaftVoter", "quorum-changed", "mq cluster leave 3 --yes"))
        stage.route("cluster.remove-voter", "quorum-changed", 3)
        stage.request("AddRaftVoter", "quorum-changed", "mq cluster join 3")
        cluster.mq("cluster", "leave", "3", "--yes")
        stage.route("cluster.add-voter", "quorum-changed", node=3)
        for number, remove in ((4, lambda: stage.route("brokers.unregister", "broker-removed", 4)),
                               (5, lambda: stage.request("UnregisterBroker", "broker-removed", "mq broker decommission 5 --yes"))):
            added = cluster.add(number)
            if number == 4:
                with Client(cluster[1].port) as tool:
                    assert eventually(lambda: 4 in read_metadata(cluster[1].port)[0], 30)
                    added.process.send_signal(signal.SIGSTOP)  # so the move cannot end
                    move = dict(name="t", partitions=[dict(partitionIndex=0, replicas=[1, 4])])
                    tool.call("AlterPartitionReassignments", 0, timeoutMs=30_000, topics=[move])
                cancel = stage.route("reassignments.cancel", "reassignment-ended", all=True)
                assert cancel["details"]["reason"] == "cancelled" and "was cancelled" in cancel["summary"], cancel
                added.process.send_signal(signal.SIGCONT)
            assert added.stop() == 0
            assert eventually(lambda: all(number not in read_metadata(cluster[voter].port)[0] for voter in (1, 2, 3)), 60)
            remove()

        # Only the coordinator sees a reset, and it dies.
        append(cluster.leader(f"at-{cluster[1].port}"), f"at-{cluster[1].port}", 0, 10, now_ms())
        cluster.mq("group", "seek", "g", f"at-{cluster[1].port}=7")
        reset = stage.request("OffsetCommit", "offsets-changed", "mq group reset g --to start --yes")
        coordinator = cluster[cluster[1].api.get("/groups/g")["coordinator"]]
        survivor = next(node for node in (cluster[1], cluster[2]) if node is not coordinator)
        assert eventually(lambda: str(reset["time_ms"]) in (survivor.data / "events.jsonl").read_text(), 30)
        coordinator.kill()
        assert eventually(lambda: survivor.mq(*reset["undo"].split()[1:], check=False).returncode == 0, 60, 0.5)
        assert json.loads(survivor.mq("group", "export", "g").stdout)["offset"] == 7


def test_a_deletion_of_records_that_times_out_is_an_event():
    with Quorum(1, "--set", "broker.session.timeout.ms=60000", brokers=2, prepare=with_api) as cluster, Stage(cluster[2]) as stage:
        place(cluster[2], "t", [2, 3])
        cluster.wait_in_sync("t", replicas=2)
        append(cluster[2], "t", 0, 10, now_ms())

        def delete():
            with Client(cluster[2].port) as tool:
                response = tool.ask(21, 0, struct.pack(">ih1siiqi", 1, 1, b"t", 1, 0, 3, 100))
            assert response.endswith(struct.pack(">h", 7)), response  # REQUEST_TIMED_OUT
        cluster[3].process.send_signal(signal.SIGSTOP)
        try:
            event = stage.event_of("DeleteRecords", "records-deleted", delete)
        finally:
            cluster[3].process.send_signal(signal.SIGCONT)
        assert values_of(event) == {"t:0": ("0", "3")}


def test_a_balance_and_a_decommission():
    with Quorum(1, brokers=2, prepare=with_api) as cluster, Stage(cluster[2]) as stage:
        place(cluster[2], "t", *[[2]] * 4)
        assert eventually(lambda: len(read_metadata(cluster[2].port)[0]) == 2, 30)
        stage.route("reassignments.balance", "reassignment-began")
        assert eventually(lambda: not cluster[2].api.items("/reassignments"), 60)
        stage.route("brokers.decommission", "config-changed", 3)


def test_disks():
    with disk_node(2) as node, Stage(node) as stage:
        node.mq("topic", "create", "t")
        append(node, "t", 0, 1, now_ms())

        def settle_on(disk):
            assert eventually(lambda: [one.replicas() for one in node.disks if one.replicas()] == [["t-0"]] and disk.replicas(), 60)
        home = node.disks.holding("t-0")
        other = node.disks[1 - home.index]
        plan = json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [1], "log_dirs": [other.path]}]})
        moved = stage.request("AlterReplicaLogDirs", "replica-moved", f"echo '{plan}' | mq reassign apply")
        settle_on(other)
        stage.undo(moved)
        settle_on(home)
        stage.route("disks.drain", "replica-moved", 1, path=home.path)
        settle_on(other)
        node.mq("topic", "create", "large", "-p", "2")
        for partition in 0, 1:
            for _ in range(20):
                send(node, "large", batch([os.urandom(500_000)], now_ms()), partition)
        stage.route("disks.resume", "config-changed", 1, path=home.path)
        node.mq("config", "set", "--broker", "1", "replica.alter.log.dirs.io.max.bytes.per.second=1")
        assert eventually(lambda: node.disks.row(other)["free"] < node.disks.row(home)["free"] - 19_000_000, 30, 0.2)
        stage.route("disks.balance", "replica-moved", 1)
        stage.route("disks.cancel", "replica-moved", 1)
        assert node.stop() == 0
        home.unmount()
        node.start()
        stage.route("disks.forget", "disk-changed", 1, path=home.path)


def test_tiers():
    with Store() as store, with_api(1, Node(*store.arguments, start=False)).start() as node, Stage(node) as stage:
        tiered_topic(node, store)
        uploaded = store.objects("*.log")[0]
        garbage = uploaded.parent.with_name(uploaded.parent.name[:-16] + "0" * 16) / uploaded.name
        garbage.parent.mkdir()
        garbage.write_text("x")
        stage.request("Tier", "tier-changed", "mq tier gc --yes")
        stage.route("tiers.gc", "tier-changed")
        stage.route("tiers.recall", "config-changed", "t")


def test_links():
    with Node() as source, target_node(source) as target, Stage(target) as stage:
        source.mq("topic", "create", "t")
        stage.route("links.create", "link-changed", link=LINK, topics=["t"], groups=["g"])
        wait_topic(target, "t", state="following")
        assert target.api.items("/events", topic="t", kind="topic-created")[0]["principal"] == f"Link:{LINK}"
        assert stage.route("links.create", "link-changed", link=LINK, topics=["t"], groups=["g", "h"])["undo"] is None
        stage.undo(stage.route("links.pause", "link-changed", LINK, topics=["t"]))
        target.mq("link", "pause", "t")
        stage.route("links.copy-anew", "link-changed", LINK, topics=["t"])
        target.mq("link", "pause", "t")
        stage.route("links.resume", "link-changed", LINK, topics=["t"])
        stage.route("links.release", "link-changed", LINK, groups=["g"])

        def promote():
            """The route reports its progress, and is called until the topic has moved."""
            target.api.request("POST", "/cutover/promote", {"topics": ["t"], "force": True, "unfenced": True})
            return linked_topic(target, "t")["promoted_at_ms"]
        stage.event_of("links.promote", "link-changed", lambda: eventually(promote, 60, 0.2))
        stage.route("links.delete", "link-changed", LINK, force=True)


def test_the_undo_of_a_pause_or_resume_names_only_the_topics_that_changed():
    with Node() as source, target_node(source) as target:
        source.mq("topic", "create", "a", "b")
        target.api.post("/links", {"link": LINK, "topics": ["a|b"]})
        for topic in "ab":
            wait_topic(target, topic, state="following")
        for words in "pause a", "pause a b", "pause b", "resume b", "resume a b":
            target.mq("link", *words.split())
        undos = sorted(event["undo"] for event in target.api.items("/events", kind="link-changed"))
        assert undos == [f"mq link {words}" for words in (f"delete {LINK}", "pause a", "pause b", "resume a", "resume b")], undos


def test_a_reset_of_1000_partitions_is_taken_back_after_a_restart_and_a_flood():
    with with_api(1, Node(*flags(PATIENT), start=False)).start() as node, Shell(node.address) as sh:
        node.mq("topic", "create", "t", "-p", "1000")
        node.mq("group", "import", input="".join(f"g,t,{partition},{partition + 1}\n" for partition in range(1000)))
        before = node.mq("group", "export", "g").stdout
        node.mq("group", "reset", "g", "--to", "start", "--yes")
        with Outsider(node, "noisy", "t") as client:
            for offset in range(2100, 0, -1):
                client.commit({0: offset})
        assert node.stop() == 0 and (node.data / "events.jsonl").stat().st_size < 4 << 20
        sh(re.findall("undo: (.*)", node.start().mq("cluster", "events", "-g", "g").stdout)[-1])
        assert node.mq("group", "export", "g").stdout == before
        sh.refuses("mq group restore g --event 5", 5, "no broker has an event")


def test_a_reset_is_copied_to_a_slow_broker_beside_many_expiries():
    one_log = {"offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 1, "offsets.retention.check.interval.ms": 100}
    with Quorum(1, *flags(one_log), "--set=broker.session.timeout.ms=60000", brokers=2) as cluster:
        cluster.create("t", replicas=1)
        cluster.mq("group", "seek", "g", "t:0=0")
        coordinator = cluster.leader("__consumer_offsets")
        slow = next(node for node in (cluster[2], cluster[3]) if node is not coordinator)
        with Outsider(coordinator, "g", "t") as client, Outsider(coordinator, "", "t") as job:
            client.commit({0: 7})
            slow.process.send_signal(signal.SIGSTOP)
            for number in range(100):
                job.group = f"job-{number}"
                job.commit({0: 1}, retention_ms=1)
            assert eventually(lambda: (coordinator.data / "events.jsonl").read_text().count("offsets-expired") >= 100, 60)
            client.commit({0: 3})
            assert eventually(lambda: "from 7 to 3" in (coordinator.data / "events.jsonl").read_text(), 60)
        slow.process.send_signal(signal.SIGCONT)
        assert eventually(lambda: "from 7 to 3" in (slow.data / "events.jsonl").read_text(), 30)


def test_a_restore_has_many_topics_and_leaves_out_those_that_were_deleted():
    with with_api(1, Node(*flags(PATIENT), start=False)).start() as node, Stage(node) as stage:
        topics = [f"{number:03}".ljust(249, "x") for number in range(600)]
        node.mq("topic", "create", *topics)
        node.mq("group", "import", input="".join(f"g,{topic},0,7\n" for topic in topics))
        first = stage.request("OffsetCommit", "offsets-changed", "mq group reset g --to start --yes")
        node.mq("group", "import", input="".join(f"g,{topic},0,1\n" for topic in topics))
        node.mq("topic", "delete", *topics[:2], "--yes")
        node.mq("topic", "create", topics[0])
        assert stage.sh.run(first["undo"])[1].count("was deleted after the event") == 2
        rows = map(json.loads, node.mq("group", "export", "g").stdout.splitlines())
        assert {row["topic"]: row["offset"] for row in rows} == dict.fromkeys(topics[2:], 7)


def test_a_change_is_shown_to_those_who_may_describe_its_subject():
    with cluster_with_users(1, "app") as cluster:
        node, app = cluster[1], api_of(cluster[1], "app")
        node.mq("topic", "create", "open", "secret", "-c", "retention.ms=123456789")
        node.mq("group", "seek", "mine", "open=0", "secret=0")
        node.mq("group", "seek", "private", "open=0")
        node.mq("quota", "set", "--user", "payroll", "producer_byte_rate=1M")

        def allow(operation, *resource):
            node.mq("acl", "add", "--allow-principal", "app", "--operation", operation, *resource)

        def seen(*paths, **query):
            return set(re.findall("open|secret(?!\\))|mine|private|payroll|123456789", json.dumps([app.get(path, **query) for path in paths])))
        allow("Describe", "--topic", "open", "--group", "mine")
        assert seen("/events", topic="open") == seen("/events", subject="group:mine") == seen("/explain") == {"open", "mine"}
        app.get("/events", topic="secret", status=403)
        allow("Describe", "--cluster")
        assert seen("/events", "/explain/group/mine") == {"open", "mine"}
        node.mq("config", "set", "-t", "open", "retention.ms=223456789")
        assert seen("/events", kind="config-changed") == {"open"}
        assert [event["undo"] for event in node.api.items("/events", topic="open", subject="group:mine")] == [None]
        allow("DescribeConfigs", "--topic", "open", "--cluster")
        assert seen("/events") == {"open", "mine", "payroll", "123456789"}


def test_no_request_or_route_was_left_out():
    with with_api(1, Node(start=False)).start() as node:
        requests = {json.loads(line)["name"] for line in node.mq("cluster", "api-versions", "-J").stdout.splitlines()}
        everything = requests | {name for name, (method, _) in routes_of(node.api).items() if method != "GET"}
    excused = {*READS, *WORK_OF_CLIENTS, *(name for name, other in STAGED_AS.items() if other in staged)}
    assert everything - excused == staged, f"without an event: {sorted(everything - excused - staged)}"
    assert excused <= everything, excused - everything
