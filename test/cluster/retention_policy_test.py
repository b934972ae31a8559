"""retention.policy on real nodes: the shipped policy, policies that fail or hang, and both with tiered storage."""
import shutil
import struct
import time

from support import openmetrics
from support.health import by_name, get, health, with_http
from support.node import Node
from support.plugins import FAULTY, SDK, SHIPPED, changed, compiled, directory, loading
from support.quorum import Quorum
from support.records import Client, string
from support.retention import QUICK, fill, plugin_state, starts, wait_for_more_calls, wait_for_starts
from support.transactional import Producer
from support.wire import eventually


def commit(node, group, topic, offset, partition=0):
    node.mq("group", "seek", group, f"{topic}:{partition}={offset}")


def items(node, condition):
    return "\n".join(by_name(health(node)["conditions"]).get(condition, []))


def test_consumed_deletes_what_every_group_has_committed():
    with Node(*QUICK, "--set", "plugins.retention-consumed.groups=audit") as node:
        fill(node, "t", "retention.policy=consumed:billing, audit", partitions=2)
        fill(node, "default", "retention.policy=retention-consumed")
        commit(node, "billing", "t", 70)
        commit(node, "other", "t", 90)
        wait_for_more_calls(node, "retention-consumed")
        assert starts(node, "t") == [0, 0]

        commit(node, "audit", "t", 35)
        commit(node, "audit", "default", 100)
        wait_for_starts(node, "t", [35, 0])
        wait_for_starts(node, "default", [100])
        assert eventually(lambda: len(list((node.data / "t-0").glob("*.log"))) == 7)
        assert node.mq("consume", "t", "-p", "0", "-e").stdout.split() == [str(i) for i in range(35, 100)]

        node.mq("topic", "delete", "default", "--yes")  # the offsets of the old topic say nothing about the new one
        fill(node, "default", "retention.policy=consumed")
        wait_for_more_calls(node, "retention-consumed")
        assert starts(node, "default") == [0] and health(node)["healthy"]


def test_keep_unconsumed_overrides_retention_ms_also_across_a_restart():
    with Node(*QUICK, "--set", "plugins.retention-consumed.keep.unconsumed=true") as node:
        fill(node, "t", "retention.policy=consumed:g", "retention.ms=1")
        commit(node, "g", "t", 25)
        wait_for_starts(node, "t", [25])
        node.kill()
        node.start()
        wait_for_starts(node, "t", [25])  # the kill may have come before the new start was stored
        wait_for_more_calls(node, "retention-consumed")
        assert starts(node, "t") == [25]
        node.mq("config", "unset", "--topic", "t", "retention.policy")
        wait_for_starts(node, "t", [100])


def test_the_host_bounds_what_a_policy_deletes():
    with Node(*QUICK, *loading(compiled(FAULTY)), "--set", "transaction.state.log.num.partitions=1") as node:
        fill(node, "kept", "retention.policy=faulty:keeps-40", "retention.ms=1")
        fill(node, "aged", "retention.policy=faulty:no-opinion", "retention.ms=1")
        fill(node, "open")
        producer = Producer(node, "p")
        producer.init()
        assert producer.add("open", [0]) == 0 and producer.write("open", 0, [b"a", b"b"]) == 0
        node.mq("config", "set", "--topic", "open", "retention.policy=faulty")
        for topic, start in ("kept", 40), ("aged", 100), ("open", 100):
            wait_for_starts(node, topic, [start])
        wait_for_more_calls(node, "faulty")
        assert starts(node, "kept") + starts(node, "open") == [40, 100]


def test_a_policy_that_fails_or_hangs_deletes_nothing_and_is_named():
    with with_http(1, Node(*QUICK, *loading(compiled(FAULTY)), "--set", "plugin.call.timeout.ms=500", start=False)).start() as node:
        faults = {"fails": "the database is gone", "bad-status": "not an mq_status", "bad-offset": "below -1", "hangs": "hung"}
        for fault in faults:
            fill(node, fault, f"retention.policy=faulty:{fault}", "retention.ms=1")
            # The log has only the first failure of an interval, so the other faults begin after this line.
            assert eventually(lambda: "plugin faulty: decide of fails-0 failed: the database is gone" in node.log_path.read_text(), 60, 0.05)
        assert eventually(lambda: all(reason in items(node, "retention-policy-failed") for reason in faults.values()), 60, 0.2), node.log()
        assert "faulty" in items(node, "plugin-hung") and "faulty" in items(node, "plugin-failing")
        assert plugin_state(node, "faulty")["state"] == "hung"
        families = openmetrics.parse(get(node, "/metrics"))
        for name in "mq_plugin_call_failures", "mq_plugin_calls_hung":
            (_, labels, value), = families[name]["samples"]
            assert labels == {"plugin": "faulty"} and value > 0
        for fault in faults:
            assert len(node.mq("consume", fault, "-e").stdout.split()) == 100

        for fault in "hangs", "bad-status", "bad-offset":
            node.mq("topic", "delete", fault, "--yes")
        assert node.stop() == 0 and '"text":"clean"' in node.log()

        node.arguments = [*QUICK]  # without the plugin
        node.start()
        assert eventually(lambda: "no plugin of this node has that policy" in items(node, "retention-policy-failed"), 60, 0.2)
        time.sleep(0.3)
        assert starts(node, "fails") == [0]
        node.mq("config", "unset", "--topic", "fails", "retention.policy")
        wait_for_starts(node, "fails", [100])
        assert eventually(lambda: health(node)["healthy"], 30, 0.2)


def test_a_cluster_reads_offsets_from_any_coordinator_and_followers_follow():
    with Quorum(3, *QUICK, "--set", "plugins.retention-consumed.keep.unconsumed=true") as cluster:
        node = cluster[1]
        assert eventually(lambda: len(node.mq("plugin", "list").stdout.split("retention-policy:consumed")) == 4, 30)
        fill(node, "t", "retention.policy=consumed:g", "retention.ms=1", partitions=3, replicas=3)
        assert len({row["leader"] for row in cluster.describe("t").values()}) == 3  # so two of them are not the coordinator
        for partition in range(3):
            commit(node, "g", "t", 20 + partition, partition)
        wait_for_starts(node, "t", [20, 21, 22])

        def first_segments():
            return {min(int(path.stem) for path in (each.data / f"t-{p}").glob("*.log")) for each in cluster.nodes.values() for p in range(3)}

        assert eventually(lambda: first_segments() == {20}, 30), first_segments()
        cluster[2].kill()
        assert eventually(lambda: all(row["leader"] in (1, 3) for row in cluster.describe("t").values()), 60)
        assert starts(node, "t") == [20, 21, 22]
        for partition in range(3):
            commit(node, "g", "t", 60, partition)
        wait_for_starts(node, "t", [60, 60, 60])


def test_a_policy_needs_its_plugin():
    with Node() as node:
        node.mq("topic", "create", "t", "-c", "retention.policy=consumed:g")
        setters = ("topic", "create", "u", "-c"), ("config", "set", "--topic", "t")
        for words in setters:
            assert "the policy 'consumd' (it has: consumed)" in node.mq(*words, "retention.policy=consumd:g", check=False).stderr


def tiered(url):
    return "--set", f"remote.log.storage.url={url}", "--set", "remote.log.manager.task.interval.ms=100"


def local_segments(node, topic):
    return len(list((node.data / f"{topic}-0").glob("*.log")))


def test_a_policy_bounds_the_tier_and_not_the_local_copies():
    with Node(*QUICK, *tiered(f"file://{directory()}"), "--set", "plugins.retention-consumed.keep.unconsumed=true") as node:
        fill(node, "t", "retention.policy=consumed:g", "remote.storage.enable=true", "retention.ms=1", "local.retention.ms=1")
        assert eventually(lambda: local_segments(node, "t") <= 1, 60), node.log()
        wait_for_more_calls(node, "retention-consumed")
        assert starts(node, "t") == [0]
        commit(node, "g", "t", 45)
        wait_for_starts(node, "t", [45])
        assert node.mq("consume", "t", "-e").stdout.split() == [str(i) for i in range(45, 100)]


def test_a_store_that_hangs_costs_no_data_and_does_not_hold_the_stop():
    objects = directory()
    store = compiled(changed((SDK / "examples/store.c").read_text(), "  char buffer[65536];", '  while (getenv("HANG")) pause();\n  char buffer[65536];'))
    arguments = (*QUICK, *loading(store), *tiered(f"my-plugin://{objects}"), "--set", "remote.log.request.timeout.ms=1000")
    with Node(*arguments, environment={"HANG": "1"}) as node:
        fill(node, "t", "remote.storage.enable=true", "local.retention.ms=1")
        assert eventually(lambda: "my-plugin" in items(node, "plugin-hung"), 60, 0.2), node.log()
        assert local_segments(node, "t") >= 10 and len(node.mq("consume", "t", "-e").stdout.split()) == 100
        assert node.stop() == 0 and '"text":"clean"' in node.log()

        del node.environment["HANG"]
        node.start()
        assert eventually(lambda: local_segments(node, "t") <= 1, 60), node.log()
        assert node.mq("consume", "t", "-e").stdout.split() == [str(i) for i in range(100)]


def test_a_policy_sees_the_objects_of_a_tiered_topic_and_checks_its_argument():
    plugins = directory()
    for path in compiled(FAULTY), SHIPPED / "tiered-storage.so":
        shutil.copy(path, plugins)
    with Node(*QUICK, *tiered(f"file://{directory()}"), "--set", f"plugin.dir={plugins}") as node:
        fill(node, "t", "remote.storage.enable=true", "local.retention.ms=1")
        assert eventually(lambda: local_segments(node, "t") <= 1, 60), node.log()
        for words in ("topic", "create", "u", "-c"), ("config", "set", "--topic", "t"):
            assert "there is no such fault" in node.mq(*words, "retention.policy=faulty:invalid", check=False).stderr
        assert health(node)["healthy"]
        node.mq("config", "set", "--topic", "t", "retention.policy=faulty:keeps-segment-of-35")
        wait_for_starts(node, "t", [30])


def test_partitions_whose_policy_hangs_or_fails_delay_no_other():
    with Node(*QUICK, *loading(compiled(FAULTY)), "--set", "plugin.call.timeout.ms=3600000") as node:
        fill(node, "t", "retention.policy=faulty:only-last-works", partitions=8)
        wait_for_starts(node, "t", [0] * 7 + [100])
        assert node.stop() == 0


def test_an_offset_releases_no_records_that_an_unclean_leader_wrote_in_its_place():
    check_unclean_election("g")


def test_a_share_start_releases_no_records_that_an_unclean_leader_wrote_in_its_place():
    check_unclean_election("workers")


def check_unclean_election(group):
    """The coordinator is on another broker than the leader."""
    def commit_with_epoch(offset, epoch):
        request = string("g") + struct.pack(">ihi", -1, 0, 1) + string("t") + struct.pack(">iiqih", 1, 0, offset, epoch, -1)
        with Client(cluster[2].port) as client:
            assert eventually(lambda: client.ask(8, 6, request).endswith(b"\0\0"), 60)

    def last_epoch():
        return struct.unpack_from(">i", max((cluster.leader("t").data / "t-0").glob("*.log")).read_bytes(), 12)[0]

    def write(count):
        cluster.mq("produce", "t", "-X", "batch.num.messages=10", input="x\n" * count)

    with Quorum(1, *QUICK, brokers=1) as cluster:
        cluster.create("t", replicas=1, internal_segment_bytes=200)
        commit(cluster, "g", "t", 0)
        for number in 3, 4:
            cluster.add(number)
        for topic, brokers in ("__consumer_offsets", "2"), ("t", "3,4"):
            assert eventually(lambda: cluster.mq("reassign", "move", topic, "--to", brokers, "--wait", "60", check=False).returncode == 0, 30)
        write(20)
        leader = cluster.leader("t")
        follower = cluster[4] if leader is cluster[3] else cluster[3]
        follower.stop()
        write(30)
        commit_with_epoch(50, last_epoch())
        cluster.mq("consume", "t", "--share", "workers", "-e")
        leader.stop()
        follower.start()
        cluster.mq("config", "set", "--topic", "t", "unclean.leader.election.enable=true")
        assert eventually(lambda: cluster.leader("t") is follower, 60)
        write(40)
        cluster.mq("config", "set", "--topic", "t", f"retention.policy=consumed:{group}")
        assert eventually(lambda: starts(cluster, "t") != [0], 60, 0.1)
        assert starts(cluster, "t") == [20], starts(cluster, "t")
        cluster.mq("consume", "t", "--share", "workers", "-n", "35")
        commit_with_epoch(55, last_epoch())
        wait_for_starts(cluster, "t", [55])


def test_an_offset_beyond_the_end_releases_nothing_even_after_the_log_has_passed_it():
    with Node(*QUICK) as node, Client(node.port) as client:
        fill(node, "t", "retention.policy=consumed:g")
        commit(node, "g", "t", 0)
        partition = struct.pack(">iiqh", 1, 0, 120, -1)  # mq group seek would refuse it
        assert client.ask(8, 2, string("g") + struct.pack(">ihqi", -1, 0, -1, 1) + string("t") + partition).endswith(b"\0\0")
        wait_for_more_calls(node, "retention-consumed")
        node.mq("produce", "t", "-X", "batch.num.messages=10", input="x\n" * 50)
        wait_for_more_calls(node, "retention-consumed")
        assert starts(node, "t") == [0]
        commit(node, "g", "t", 60)
        wait_for_starts(node, "t", [60])
