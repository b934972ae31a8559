"""Each condition is provoked on real nodes, and must show in `mq cluster health`, `mq doctor`, the metrics and /readyz?verbose."""
import json
import shutil
import struct
import time

from support import records
from support.health import assert_reported, by_name, doctor, frozen, health, metric, with_http
from support.node import Node
from support.proxy import Proxy, Session, with_versions
from support.quorum import Quorum
from support.traffic import place
from support.wire import eventually

PATIENT = ("--set", "broker.session.timeout.ms=120000", "--set", "replica.lag.time.max.ms=120000")
ONE_OFFSETS_PARTITION = ("--set", "offsets.topic.num.partitions=1")


def assert_recovers(node):
    assert health(node, "--wait", "1m")["healthy"], node.mq("cluster", "health", check=False)
    assert eventually(lambda: metric(node, "mq_health_problems") == 0, 30)


def test_no_quorum():
    # The voters are dedicated controllers, so the brokers and partitions themselves look fine throughout.
    with Quorum(3, brokers=1, prepare=with_http) as cluster:
        broker = cluster[4]
        cluster.create("t", replicas=1)
        assert_recovers(broker)
        rows = map(json.loads, broker.mq("cluster", "quorum", "-J").stdout.splitlines())
        active = next(row["node"] for row in rows if row["role"] == "leader")
        others = [cluster[number] for number in cluster.voters - {active}]
        with frozen(*others):  # no connection closes, and the check starts at once
            assert "no-quorum" in by_name(health(broker)["conditions"])
        assert_recovers(broker)
        for node in others:
            node.kill()
        assert "no-quorum" in by_name(health(broker)["conditions"])
        assert_reported(broker, "no-quorum", "mq_cluster_quorum_lost", check="quorum-lost")
        assert "mq cluster recover" in doctor(broker)[1]["quorum-lost"]["todo"]
        assert metric(cluster[active], "mq_cluster_quorum_lost") == 1
        cluster.start()
        assert_recovers(broker)


def test_writes_refused_on_another_broker():
    with Quorum(1, prepare=with_http) as cluster:
        full = cluster.add(2, "--set", f"disk.free.min.bytes={1 << 60}", "--set", "disk.free.min.percent=99")
        assert assert_reported(full, "writes-refused", "mq_log_directory_full") == [f"log directory {full.data} (node 2)"]
        assert "writes-refused" in by_name(health(cluster[1])["conditions"])
        assert metric(cluster[1], "mq_health_problems") == 0
        assert [json.loads(row)["state"] for row in cluster[1].mq("broker", "disks", "-J").stdout.splitlines()] == ["online", "full"]


def test_partitions_that_reject_writes_come_first():
    with Quorum(1) as cluster:
        second = cluster.add(2)
        for topic, needed in ("loose", 1), ("strict", 2):
            place(cluster[1], topic, [1, 2], min_insync_replicas=needed)
            cluster.wait_in_sync(topic, replicas=2)
        second.stop()
        assert eventually(lambda: health(cluster[1])["underReplicatedPartitions"] == ["strict-0", "loose-0"], 30), health(cluster[1])
        assert health(cluster[1])["underMinIsrPartitions"] == ["strict-0"]
        assert ("1 partition is below min.insync.replicas, so writes with acks=all fail\n  strict-0: replicas 1,2, in sync 1\n"
                "1 partition is under-replicated\n  loose-0") in cluster[1].mq("cluster", "health", check=False).stdout


def test_a_coordinator_that_cannot_load():
    with with_http(1, Node(*ONE_OFFSETS_PARTITION, start=False)) as node:
        node.start().mq("topic", "create", "t")
        for group in "a", "b":
            node.mq("group", "seek", group, "t=0")
        node.stop()
        segment = next(node.data.glob("__consumer_offsets-0/*.log"))
        data = bytearray(segment.read_bytes())
        data[70] ^= 1
        segment.write_bytes(data)
        node.start()
        items = assert_reported(node, "coordinator-not-loaded", "mq_coordinator_partitions_not_loaded")
        assert items[0].startswith("__consumer_offsets-0: "), items


def test_a_high_watermark_that_stands_still():
    with Quorum(1, *PATIENT, prepare=with_http) as cluster:
        leader, follower = cluster[1], cluster.add(2)
        cluster.create("t", replicas=2)
        cluster.wait_in_sync("t", replicas=2)
        cluster.mq("leader", "transfer", "t", "--to", "1")
        cluster.mq("produce", "t", input="first\n")
        with frozen(follower), records.Client(leader.port, 60) as client:
            request = records.produce("t", 0, records.batch([b"waits"], int(time.time() * 1000)), -1, 1)
            client.send(request.replace(struct.pack(">i", 10_000), struct.pack(">i", 300_000), 1))  # its timeout
            items = assert_reported(leader, "high-watermark-stalled", "mq_partitions_high_watermark_stalled")
            assert len(items) == 1 and items[0].startswith("t-0"), items
        assert_recovers(leader)


def test_committed_records_that_were_truncated():
    with Quorum(1, brokers=2, prepare=with_http) as cluster:
        cluster.create("t", replicas=2)
        cluster.wait_in_sync("t", replicas=2)
        leader, stale = (cluster[number] for number in cluster.describe("t")[0]["replicas"])
        stale.stop()
        leader.mq("produce", "t", input="committed\n")
        leader.stop()
        stale.start()
        assert eventually(lambda: health(stale)["offlinePartitions"] == ["t-0"], 30), health(stale)
        stale.mq("leader", "elect", "t", "--unclean", "--yes")
        leader.start()
        cluster.wait_in_sync("t", replicas=2)
        items = assert_reported(leader, "committed-records-set-aside", "mq_partitions_committed_records_set_aside")
        assert items[0].startswith("t-0: ") and str(leader.data) in items[0], items
        shutil.rmtree(leader.data / "quarantine")
        assert_recovers(leader)


def test_settings_that_disagree_are_a_warning():
    def prepare(number, node):
        with_http(number, node)
        if number == 1:  # the dedicated controller
            node.arguments += ["--set", "min.insync.replicas=2", "--set", "durability=page-cache",
                               "--set", "unclean.leader.election.enable=true"]
    with Quorum(1, brokers=1, prepare=prepare) as cluster:
        assert eventually(lambda: metric(cluster[2], "mq_cluster_disagreeing_settings") == 3, 30), cluster.logs()
        code, findings = doctor(cluster[2])
        items = findings["settings-disagree"]["items"]
        assert code == 0 and len(items) == 3 and all("node 1" in item for item in items), findings
        assert health(cluster[2])["healthy"] and metric(cluster[2], "mq_health_warnings") == 3


def test_users_topics_come_first_and_json_lists_everything():
    with Quorum(1) as cluster:
        second = cluster.add(2)
        cluster.create("zebra", replicas=2)
        cluster.mq("group", "seek", "g", "zebra=0")
        second.stop()
        assert eventually(lambda: health(cluster[1])["brokersAway"] == [2], 30)  # it is fenced later than it leaves the ISR
        assert eventually(lambda: health(cluster[1])["offline"] + health(cluster[1])["lacking"] > 20, 30)
        verdict = health(cluster[1])
        assert verdict["underReplicatedPartitions"][0] == "zebra-0", verdict
        assert len(verdict["underReplicatedPartitions"]) == verdict["lacking"] and len(verdict["offlinePartitions"]) == verdict["offline"]
        for command in ("cluster", "health"), ("doctor",), ("broker", "describe", "2"):
            assert "zebra-0" in cluster[1].mq(*command, check=False).stdout, command


class WithoutQuorumApis(Session):
    """Like a Kafka broker under ZooKeeper: neither DescribeQuorum nor DescribeCluster is served."""

    def answer(self, api, version, request):
        assert api not in (55, 60)
        answer = super().answer(api, version, request)
        return with_versions(answer, {55: (9, 9), 60: (9, 9)}) if api == 18 else answer


def test_a_broker_without_these_apis_is_judged_by_its_metadata():
    with Node(start=False) as node, Proxy(node, WithoutQuorumApis) as proxy:
        node.start().mq("topic", "create", "t")
        assert health(node, "-b", proxy.address)["healthy"]


def test_without_conditions_the_setting_tells_which_partitions_reject_writes():
    with Quorum(1, start=False) as cluster, Proxy(cluster[1], WithoutQuorumApis) as proxy:
        second = cluster.start().add(2)
        for topic, needed in ("loose", 1), ("strict", 2):
            place(cluster[1], topic, [1, 2], min_insync_replicas=needed)
            cluster.wait_in_sync(topic, replicas=2)
        second.stop()
        assert eventually(lambda: health(cluster[1], "-b", proxy.address)["underMinIsrPartitions"] == ["strict-0"], 30)
