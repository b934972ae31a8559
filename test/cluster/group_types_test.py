"""The coordinators of share groups and streams groups: ACLs, feature levels, other nodes, retention and restore."""
import contextlib
import struct

from support.api import Api, api_node
from support.group_members import LONG_MS, PATIENT, Outsider, ShareAdmin, StreamsMember, until_ready
from support.node import Node
from support.quorum import Quorum
from support.retention import QUICK, fill, wait_for_starts
from support.settings import GROUP, alter, flags
from support.tier_restores import lost_cluster, restore
from support.tiered import DirectoryStore
from support.transactional import text
from support.wire import eventually

SETTINGS = flags(PATIENT | {"group.streams.initial.rebalance.delay.ms": 0} |
                 {f"group.{kind}.{bound}session.timeout.ms": LONG_MS for kind in ("share", "streams") for bound in ("", "max.")})
ACLS = flags({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
              "allow.everyone.if.no.acl.found": "true", "shards": 1})
TOPIC_DENIED, UNSUPPORTED = 29, 35


def reset(node, group, start):
    with ShareAdmin(node, group, "t") as admin:
        assert until_ready(lambda: admin.reset(start)) == 0


def progress(node, group):
    with ShareAdmin(node, group, "t") as admin:
        return admin.progress()


def finalize(node, *words):
    return node.mq("cluster", "finalize", *words, check=False)


@contextlib.contextmanager
def denied(node, operation, topic):
    rule = ("--deny-principal", "User:ANONYMOUS", "--topic", topic, "--operation", operation)
    node.mq("acl", "add", *rule)
    yield
    node.mq("acl", "remove", *rule, "--yes")


def test_a_streams_group_shows_like_a_consumer_group():
    with api_node(*SETTINGS) as node, StreamsMember(node, "app", "t") as member, Outsider(node, "app", "t") as outsider:
        fill(node, "t", partitions=2)
        outsider.commit({0: 40, 1: 100})
        assert eventually(lambda: member.join("store")[0] == 0 and "Stable" in node.mq("group", "list").stdout, 60)
        assert len(node.mq("topic", "offsets", "store", "-J").stdout.splitlines()) == 2
        assert '"lag":60' in (lag := node.mq("group", "lag", "app", "-J").stdout) and '"member":"member"' in lag, lag
        group = Api(node).get("/groups/app")
        assert (group["type"], group["members"][0]["assigned"]) == ("streams", [{"topic": "t", "partitions": [0, 1]}]), group
        assert "member member joined" in node.mq("group", "history", "app").stdout
        assert node.mq("group", "seek", "app", "t=0", check=False).returncode == 6
        assert eventually(lambda: "A streams group exists" in finalize(node, "streams.version=0", "--downgrade").stderr, 60)
        node.mq("group", "kick", "app", "member", "--yes")
        node.mq("group", "delete", "app", "--yes")
        assert eventually(lambda: finalize(node, "streams.version=0", "--downgrade").returncode == 0, 60)
        assert eventually(lambda: member.join("store")[0] == UNSUPPORTED, 60)
        assert node.mq("group", "describe", "absent", check=False).returncode == 5


def test_explain_says_why_a_streams_group_is_not_ready():
    def explained():
        return node.mq("explain", "group", "app", check=False).stdout

    with Node(*SETTINGS, *ACLS) as node, StreamsMember(node, "app", "absent") as member:
        assert until_ready(lambda: member.join("store")[0]) == 0
        assert eventually(lambda: "Source topics absent are missing." in explained(), 60), explained()
        with denied(node, "describe", "absent"):
            assert "nothing-assigned" in (shown := explained()) and "absent" not in shown, shown
        node.mq("topic", "create", "absent")
        assert eventually(lambda: member.join("store")[0] == 0 and "became ready" in node.mq("group", "history", "app").stdout, 60)


def test_a_member_with_an_older_topology_needs_describe_on_the_topics_of_the_group():
    with Node(*SETTINGS, *ACLS) as node, StreamsMember(node, "app", "secret") as new, StreamsMember(node, "app", "t") as old:
        assert until_ready(lambda: new.join("store", topology_epoch=1)[0]) == 0
        assert "secret" in old.join("store")[1]
        with denied(node, "describe", "secret"):
            error, response = old.join("store")
            assert error == TOPIC_DENIED and "secret" not in response, response


def test_each_request_checks_its_topics():
    with Node(*SETTINGS, *ACLS) as node, ShareAdmin(node, "g", "t") as admin, StreamsMember(node, "app", "t") as member:
        fill(node, "t")
        node.mq("acl", "add", "--allow-principal", "User:ANONYMOUS", "--topic", "*", "--operation", "all")
        reset(node, "g", 5)
        with denied(node, "read", "t"):
            assert (admin.reset(9), admin.forget()) == (TOPIC_DENIED, TOPIC_DENIED)
        assert admin.progress() == [(5, 95)] and admin.join() == 0
        with denied(node, "write", "dlq.t"):
            assert alter(admin, GROUP, "g", {"errors.deadletterqueue.topic.name": " dlq.t"}).startswith(f"error {TOPIC_DENIED}")
        assert alter(admin, GROUP, "g", {"errors.deadletterqueue.topic.name": "dlq.t"}) == ""
        node.mq("acl", "add", "--allow-principal", "User:ANONYMOUS", "--cluster", "--operation", "alter")  # so no Create on the cluster
        with denied(node, "create", "store"):
            assert eventually(lambda: "Creating store failed with TOPIC_AUTHORIZATION_FAILED" in member.join("store")[1], 60)
        with denied(node, "describe", "t"):
            assert (admin.join(), admin.describe(), member.join("store")[0]) == (TOPIC_DENIED,) * 3 and admin.progress() == []
            assert "TOPIC_AUTHORIZATION_FAILED" in node.mq("group", "describe", "app", check=False).stderr


def test_starts_lag_and_feature_levels_across_nodes():
    with Quorum(3, *SETTINGS, *QUICK) as cluster:
        def at_coordinator(ask):
            with ShareAdmin(cluster.any(), "g", "t") as finder:
                error, number = struct.unpack_from(">hi", finder.ask(10, 0, text("g")))
            if error or not cluster[number].running():
                return None
            with ShareAdmin(cluster[number], "g", "t") as admin:
                return ask(admin) and cluster[number]

        fill(cluster.any(), "t", "retention.policy=consumed:g", partitions=3, replicas=3)
        assert eventually(lambda: at_coordinator(lambda admin: admin.reset(30, 0) == admin.reset(70, 1) == 0), 60)
        wait_for_starts(cluster.any(), "t", [30, 70, 0])
        for node in cluster.nodes.values():
            assert eventually(lambda node=node: "A share group exists" in finalize(node, "share.version=0", "--downgrade").stderr, 60)
        assert eventually(lambda: finalize(cluster.any(), "share.version=1", "--downgrade").returncode == 0, 60)

        def has_starts(admin):
            return admin.progress() == [(30, 70), (70, 30), (-1, -1)]

        cluster.wait_in_sync("__consumer_offsets", 60)
        eventually(lambda: at_coordinator(has_starts), 60).kill()
        assert eventually(lambda: at_coordinator(has_starts), 60)
        assert eventually(lambda: "must confirm that it supports share.version 2" in finalize(cluster.any(), "share.version=2").stderr, 60)


def test_a_restore_brings_back_the_starts():
    with DirectoryStore() as store:
        with lost_cluster(store, *SETTINGS) as old:
            reset(old, "behind", 40)
            reset(old, "ahead", 1000)
        end = old.tiered_end
        with Node(*store.arguments, *SETTINGS) as node:
            assert "restored 2 start offsets of 2 share groups" in restore(node, "--cluster")
            assert (progress(node, "behind"), progress(node, "ahead")) == ([(40, end - 40)], [(end, 0)])
            reset(node, "behind", 50)
            told = restore(node, "--cluster")
            assert "'behind' keeps the later offsets" in told and "t:0=40" in told and "'ahead'" not in told, told
            assert progress(node, "behind") == [(50, end - 50)]


def test_a_refused_setting_does_not_cost_a_restored_group_the_others():
    lock, letters = "share.record.lock.duration.ms=300000", "errors.deadletterqueue.topic.name"
    with DirectoryStore() as store:
        with lost_cluster(store, "--set", "group.share.max.record.lock.duration.ms=300000") as old:
            old.mq("config", "set", "--group", "g", lock, f"{letters}=dlq.t")
            reset(old, "g", 40)
        with Node(*store.arguments) as node:
            assert "only --cluster restores the settings" in restore(node, "t", "--group-offsets")
            assert f"{lock} of group g is not restored" in restore(node, "--cluster", "--dry-run")
            assert "dlq.t" not in node.mq("config", "get", "--group", "g", letters).stdout
            restore(node, "--cluster")
            assert "dlq.t" in node.mq("config", "get", "--group", "g", letters).stdout


def test_a_partition_that_is_added_while_the_group_is_empty_starts_at_zero():
    """Otherwise its records are missing from the lag, and a restored group skips them."""
    with DirectoryStore() as store:
        with lost_cluster(store, *SETTINGS) as old:
            reset(old, "g", 300)
            old.mq("topic", "alter", "t", "-p", "2")
            old.mq("produce", "t", "-p", "1", input="job\n")
            assert eventually(lambda: progress(old, "g") == [(300, 0), (0, 1)], 30), progress(old, "g")
        with Node(*store.arguments, *SETTINGS) as node:
            assert "restored 2 start offsets of 1 share group" in restore(node, "--cluster")
            assert progress(node, "g")[1][0] == 0
