"""`mq explain` blames only what a broker has seen, tells one cause once, and gives no advice that does harm."""
import base64
import itertools
import os
import struct
import time
import uuid

from support import records, storms
from support.api import api_node
from support.api_users import cluster_with_users, connect, login_of
from support.explanations import concerns, screen, wait_for
from support.group_members import LONG_MS, PATIENT, ClassicMember, ConsumerMember, Outsider, append
from support.logins import Client, flags, password_flags
from support.node import Node
from support.quorum import Quorum
from support.shell import Shell
from support.traffic import place, send
from support.transactional import Producer
from support.wire import eventually, frame


def test_only_the_quota_that_throttles_is_blamed():
    with api_node(*flags(PATIENT)) as node, Shell(node.address) as sh:
        sh("mq topic create t && mq quota set --client-id reader consumer_byte_rate=1000")
        sh("mq quota set --default-client-id consumer_byte_rate=100M")
        append(node, "t", 0, 20_000, int(time.time() * 1000) - 3_600_000)
        with Client(node.port, "reader") as reader:
            assert reader.fetch("t", 0)[0] > 0
        assert "--client-id reader" in wait_for(node, "client reader", "throttled")["undo"]
        with ClassicMember(node, "g", "t").join() as member:
            offsets = itertools.count(1)
            slow = wait_for(node, "group g", "consumer-slow", meanwhile=lambda: member.commit({0: next(offsets)}))
        assert "change" not in slow and "found no cause" in slow["evidence"][-1], slow


def test_a_shared_transactional_id_and_misspelt_topics_are_named():
    with api_node(*flags(PATIENT)) as node, Shell(node.address) as sh:
        sh("mq topic create orders && mq topic create order && mq group seek g orders=0")
        append(node, "orders", 0, 100, int(time.time() * 1000) - 3_600_000)
        first, second = Producer(node, "pay"), Producer(node, "pay")
        for producer in first, second:
            producer.init()
            producer.add("orders", [0])
            assert producer.write("orders", 0, [b"x"]) == 0
        second.end(True)
        with ClassicMember(node, "g", "order").join():
            def fail():
                first.write("orders", 0, [b"x"])
                send(node, "odrers")
            fenced = wait_for(node, "", "request-refused", "TransactionalId:pay", "mq txn describe pay", meanwhile=fail)
            assert "change" not in fenced, fenced
            sh(fenced["next"])
            wait_for(node, "", "request-refused", "Topic:odrers", "mq topic list", meanwhile=fail)
            wait_for(node, "group g", "partitions-unassigned", "subscribe to other topics: order.")


def test_a_transaction_that_timed_out_is_named_as_the_cause_of_its_fencing():
    with api_node(*flags(PATIENT), "--set=transaction.abort.timed.out.transaction.cleanup.interval.ms=100") as node:
        node.mq("topic", "create", "t")
        producer = Producer(node, "pay", timeout_ms=1000).init()
        assert producer.add("t", [0]) == 0
        fenced = wait_for(node, "", "request-refused", "TransactionalId:pay", meanwhile=lambda: producer.write("t", 0, [b"x"]))
        assert "transaction.timeout.ms of 1000" in fenced["change"], fenced


def test_a_group_that_comes_back_after_its_offsets_expired_is_told_so():
    with api_node(*flags(PATIENT), "--set=offsets.retention.check.interval.ms=100") as node:
        node.mq("topic", "create", "t")
        append(node, "t", 0, 100, int(time.time() * 1000))
        with Outsider(node, "g", "t") as client:
            client.commit({0: 7}, retention_ms=1)
        assert eventually(lambda: "offsets-expired" in node.mq("cluster", "events").stdout, 60)
        with ClassicMember(node, "g", "t").join() as member:
            member.commit({0: 100})
            assert "t:0 from 7" in wait_for(node, "group g", "offsets-expired")["change"]


def test_a_group_that_is_emptied_by_a_denial_is_one_finding():
    with cluster_with_users(1, "app") as cluster, Shell(cluster[1].address) as sh:
        node = cluster[1]
        sh("mq topic create t && mq acl add --allow-principal app --consumer -t t -g g")
        append(node, "t", 0, 100, int(time.time() * 1000) - 3_600_000)
        with ClassicMember(node, "g", "t") as member, connect(node, "app", "raw") as login:
            member.socket, login.socket = login.socket, member.socket
            member.join(session_ms=6000).commit({0: 5})
            sh("mq acl remove --principal app -g g --yes")
            append(node, "t", 0, 100, int(time.time() * 1000) - 3_600_000)
            wait_for(node, "group g", "consumer-absent", "symptom_of", meanwhile=member.heartbeat)
            assert [one["cause"] for one in concerns(node, "group g") if not one.get("symptom_of")] == ["access-denied"], concerns(node)


def test_a_damaged_batch_is_not_blamed_on_its_consumer():
    with api_node(*flags(PATIENT)) as node, Shell(node.address) as sh:
        sh("mq topic create t -c compression.type=producer -c segment.bytes=1048576")
        for _ in range(3):
            send(node, "t", batches=1, value=b"v" * 600_000)
        assert node.stop() == 0
        log = min((node.data / "t-0").glob("*.log"))
        log.write_bytes(log.read_bytes().replace(b"vv", b"vw", 1))
        with records.Client(node.start().port) as reader:
            damage = wait_for(node, "", "request-refused", "stored copy", meanwhile=lambda: reader.fetch("t", 0, 0))
        assert damage["next"].startswith("mq topic verify t") and "offset 0" in "".join(sh.run(damage["next"], 10)), damage


def test_a_group_without_lag_is_told_that_nothing_arrives():
    with api_node(*flags(PATIENT)) as node:
        node.mq("topic", "create", "t")
        with ClassicMember(node, "g", "t").join() as member:
            member.commit({0: 0})
            assert eventually(lambda: "0.0 records/s were produced" in screen(node, "group g"), 90, 0.5), screen(node, "group g")


def test_a_deleted_topic_is_one_finding():
    with api_node(*flags(PATIENT)) as node, Client(node.port, "raw") as reader:
        node.mq("topic", "create", "orders")
        topic_id = base64.urlsafe_b64decode(node.api.get("/topics/orders")["id"] + "==")
        partition = struct.pack(">iiqiqi", 0, -1, 0, -1, -1, 1000) + b"\0"
        fetch = struct.pack(">iiiibii", -1, 0, 1, 1000, 0, 0, -1) + b"\2" + topic_id + b"\2" + partition + b"\0\1\1\0"
        with ClassicMember(node, "g", "orders").join(()) as member:
            node.mq("topic", "delete", "orders", "--yes")

            def fail():
                reader.send(frame(1, 13, fetch, flexible=True))
                member.send(storms.commit("g", "orders"))
                assert reader.receive() and member.receive()
            assert "was deleted" in wait_for(node, "", "request-refused", "Requests of", "Topic:orders", meanwhile=fail)["change"]
            wait_for(node, "", "nothing-assigned", "symptom_of", meanwhile=fail)
            assert len([one for one in concerns(node) if not one.get("symptom_of")]) == 1, concerns(node)


def test_the_skip_of_one_group_explains_nothing_about_another():
    with api_node(*flags(PATIENT)) as node:
        node.mq("topic", "create", "t")
        append(node, "t", 0, 100, int(time.time() * 1000))
        with ClassicMember(node, "etl", "t").join() as skips, ClassicMember(node, "billing", "t").join() as other:
            skips.commit({0: 5})
            node.mq("topic", "trim", "t", "--before", "20", "--yes")
            assert eventually(lambda: b'{group="etl",topic="t"} 80\n' in node.api.request("GET", "/metrics").body, 60)
            skips.commit({0: 100})
            other.commit({0: 5000})
            wait_for(node, "", "records-skipped", "jumped from")
            assert not wait_for(node, "", "offset-out-of-range", "billing").get("symptom_of")


def test_a_refused_produce_with_acks_0_is_one_finding():
    with api_node(*flags(PATIENT)) as node:
        node.mq("topic", "create", "t", "-c", "max.message.bytes=1000")
        for _ in range(6):
            with records.Client(node.port, 60) as client:
                client.send(records.produce("t", 0, records.batch([os.urandom(5000)], int(time.time() * 1000)), 0, 1))
                assert client.closed(60)
        wait_for(node, "", "request-refused", "MESSAGE_TOO_LARGE")
        assert [one["cause"] for one in concerns(node)].count("request-refused") == 1


def test_a_slow_poll_is_no_reason_to_skip_a_record():
    with api_node(*flags(PATIENT)) as node:
        node.mq("topic", "create", "t")
        append(node, "t", 0, 100, int(time.time() * 1000))
        with ClassicMember(node, "slow", "t") as slow, ClassicMember(node, "dying", "t") as dying:
            def live():
                slow.join().commit({0: 7}).leave("consumer poll timeout has expired.")
                dying.join().commit({0: 7}).leave()
            wait_for(node, "group dying", "consumer-crash-loop", meanwhile=live)
        found = concerns(node, "group slow")
        assert [one["cause"] for one in found if "symptom_of" not in one] == ["poll-interval-exceeded"] and "seek" not in str(found), found


def test_a_leftover_throttle_is_named_and_its_command_ends_it():
    with Quorum(1, "--set", "shards=1") as cluster, Shell(cluster[1].address) as sh:
        one, two = cluster[1], cluster.add(2)
        for side in "leader", "follower":
            place(one, side, [1, 2])
            sh(f"mq config set --all-brokers {side}.replication.throttled.rate=1000")
            sh(f"mq config set -t {side} '{side}.replication.throttled.replicas=*'")
            two.stop()
            for _ in range(20):
                assert eventually(lambda: send(one, side, value=os.urandom(500_000), acks=1), 60)
            two.start()
            for subject in "", "broker 2", f"topic {side}":
                finding = wait_for(one, subject, "follower-throttled", f"{side}.replication.throttled.rate of 1.0 kB/s")
            sh(finding["next"])
            cluster.wait_in_sync(side, replicas=2)


def test_a_stopped_broker_is_one_finding():
    with Quorum(3, *flags({**PATIENT, "shards": 1})) as cluster:
        one = cluster[1]
        place(one, "strict", [1, 2, 3])
        place(one, "plain", [3, 1, 2])
        one.mq("group", "seek", "g", "strict=0")
        for topic in "strict", "__consumer_offsets":
            one.mq("config", "set", "-t", topic, "min.insync.replicas=3")
        cluster[3].stop()
        wait_for(one, "", "request-refused", "NOT_ENOUGH_REPLICAS", meanwhile=lambda: send(one, "strict"))
        for cause in "request-refused", "voters-away", "partitions-under-min-isr", "partitions-under-replicated", "evidence-missing":
            assert wait_for(one, "", cause).get("symptom_of") == "broker-fenced", concerns(one)
        shown = screen(one)
        assert "PROBLEM  Broker 3 was shut down.\n" in shown and "min.insync.replicas from unset to 3" in shown, shown
        of_symptom = "strict-0: 2 of 3 replicas are in sync"
        assert of_symptom not in shown and of_symptom in one.mq("explain", "--all", check=False).stdout
        assert wait_for(one, "", "min-isr-is-all")["next"] == "mq explain topic strict"
        wait_for(one, "group g", "follower-stopped", "__consumer_offsets")
        place(one, "lone", [1])
        assert "reassign" not in str(wait_for(one, "", "single-replica", "once 3 brokers are running"))
        cluster[2].kill()
        wait_for(one, "", "broker-unreachable", '"symptom_of": "quorum-lost"')


def test_no_advice_works_against_a_drain_a_restart_or_a_decommission():
    with Quorum(3, "--set", "shards=1") as cluster:
        one = cluster[1]
        place(one, "t", [3, 1], [1, 3], [3, 2])

        def assert_none_of(cause, *words):
            finding = wait_for(one, "", cause)
            shown = one.mq("explain", "--all", check=False).stdout
            assert finding["next"] == "mq explain broker 3" and not [word for word in words if word in shown], shown
        one.mq("broker", "drain", "3", "--wait", "60")
        assert_none_of("broker-drained", "leader balance")
        cluster[3].stop()
        assert_none_of("broker-fenced", "leader balance", "cluster leave")
        cluster[3].start()
        one.mq("broker", "decommission", "3", "--yes")
        one.mq("cluster", "leave", "3", "--yes")
        assert_none_of("broker-drained", "broker resume", "cluster join")
        cluster[3].stop()
        assert_none_of("broker-fenced", "broker resume", "start the broker")
        assert "start the broker" not in one.mq("doctor", check=False).stdout


def test_no_advice_works_against_a_decommission_that_still_copies():
    with Quorum(3, "--set", "shards=1") as cluster:
        one = cluster[1]
        place(one, "t", [1, 3])
        one.mq("config", "set", "-t", "t", "min.insync.replicas=1")
        for _ in range(20):
            assert eventually(lambda: send(one, "t", value=os.urandom(500_000)), 60)
        one.mq("config", "set", "--all-brokers", "follower.replication.throttled.rate=1000")
        one.mq("cluster", "leave", "3", "--yes")
        assert wait_for(one, "", "voters-even")["next"] == "mq cluster quorum"
        one.mq("broker", "decommission", "3", "--yes", "--wait", "1", check=False)

        def assert_it_may_go_on(cause):
            wait_for(one, "", cause)
            said = one.mq("explain", "--all", check=False).stdout + one.mq("doctor", check=False).stdout
            assert not [words for words in ("broker resume", "start the broker", "read their logs") if words in said], said
        assert_it_may_go_on("reassignment-slow")
        assert wait_for(one, "", "partitions-under-replicated")["symptom_of"] == "reassignment-slow"
        cluster[3].stop()
        assert_it_may_go_on("broker-fenced")


def test_a_topic_that_gets_more_replicas_is_not_said_to_refuse_writes_and_gets_no_second_plan():
    with Quorum(3, "--set", "shards=1") as cluster, Shell(cluster[1].address) as sh:
        one = cluster[1]
        place(one, "t", [1], [1])
        for _ in range(20):
            assert eventually(lambda: send(one, "t", value=os.urandom(500_000)), 60)
        sh("mq config set --all-brokers follower.replication.throttled.rate=1000")
        plan = '{"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [1, 2, 3]}]}'
        one.mq("reassign", "apply", input=plan)
        wait_for(one, "", "reassignment-slow")
        assert send(one, "t") and not {"single-replica", "partitions-under-min-isr"} & {each["cause"] for each in concerns(one)}


def test_many_findings_fit_on_a_screen():
    with api_node(*flags(PATIENT)) as node:
        node.mq("topic", "create", "t")
        append(node, "t", 0, 100, 0)
        with Outsider(node, "shipping", "t") as outsider:
            def abandon(offset, groups):
                for outsider.group in groups:
                    outsider.commit({0: offset})
            abandon(90, ["shipping"])
            abandon(0, [f"cache-{uuid.uuid4()}" for _ in range(149)] + ["cache-dadfdcce-cefb-4207-9880-ca86b71e6708"])
            assert eventually(lambda: "Likewise 149 more: group cache-*." in screen(node), 60), screen(node)
            assert "Group 'shipping'" in screen(node)
            abandon(0, ["x" * length for length in range(1, 50)])
        assert "more findings" in screen(node) and node.mq("explain", "--all", check=False).stdout.count("consumer-absent") == 60


def test_an_unused_member_id_a_cleaner_that_is_off_and_a_busy_client_are_named():
    with api_node(*flags({**PATIENT, "log.cleaner.enable": "false"})) as node:
        node.mq("topic", "create", "t", "-p", "100", "-c", "cleanup.policy=compact")
        with ClassicMember(node, "g", "t").join() as member, Client(node.port, "vanished") as lost:
            lost.call("JoinGroup", 4, groupId="g", sessionTimeoutMs=LONG_MS, rebalanceTimeoutMs=LONG_MS, protocolType="consumer", protocols=[dict(name="range")])
            member.begin_join()
            wait_for(node, "group g", "rebalance-stuck", "vanished-")
        wait_for(node, "topic t", "compaction-stopped", "log.cleaner.enable")
        with Client(node.port, "restless") as busy:
            def is_named():
                for _ in range(1000):
                    busy.call("Metadata", 3, topics=None)
                return any("ms per second" in line and "restless" in line for line in node.mq("explain", "broker", "1", "--all", check=False).stdout.splitlines())
            assert eventually(is_named, 90, 0)


def test_a_broker_without_a_plugin_is_named():
    with Quorum(1, "--set", "shards=1") as cluster:
        cluster[1].mq("topic", "create", "t", "-c", "retention.policy=consumed:g")
        (empty := cluster[1].data.parent / "no-plugins").mkdir()
        cluster.add(2, "--set", f"plugin.dir={empty}")
        wait_for(cluster[1], "", "plugin-missing", "Broker 2", "consumed")


def test_no_command_is_offered_that_lifts_a_fence():
    with cluster_with_users(1, "app") as cluster:
        node = cluster[1]
        node.mq("topic", "create", "t")
        node.mq("acl", "add", "--allow-principal", "app", "--producer", "-t", "t")
        node.mq("acl", "add", "--deny-principal", "User:*", "--operation", "Write", "-t", "t")
        assert node.mq("produce", "t", "-X", "enable.idempotence=false", *login_of(node, "app"), input="x\n", check=False).returncode != 0
        for words in "explain topic t", "acl check --as app --op Write -t t", "cluster events --changes":
            said = node.mq(*words.split(), check=False).stdout
            assert "fence of a promotion" in said and "remove --deny" not in said, said


def test_a_topic_shows_the_refused_writes_of_a_fenced_producer():
    with Node("--set=transaction.state.log.num.partitions=1") as node:
        node.mq("topic", "create", "ledger")

        def write_after_the_abort():
            producer = Producer(node, "sink").init()
            assert producer.add("ledger", [0]) == producer.write("ledger", 0, [b"a"]) == 0
            Producer(node, "sink").init()
            assert producer.write("ledger", 0, [b"b"]) != 0

        wait_for(node, "topic ledger", "request-refused", "TransactionalId:sink", meanwhile=write_after_the_abort)


def test_a_group_shows_idle_members_and_different_subscriptions():
    with Node("--set=offsets.topic.num.partitions=1") as node, Shell(node.address) as sh:
        sh("mq topic create a -p 1 && mq topic create b -p 1")
        for topic in "a", "a", "b":
            sh.start(f"mq consume {topic} -g g")
        facts = "1 of 3 members has no partitions", "and 1 more subscribe to a.", "subscribes to b."
        assert eventually(lambda: all(fact in " ".join(node.mq("explain", "group", "g", check=False).stdout.split()) for fact in facts), 60, 0.5), screen(node, "group g")
        with ConsumerMember(node, "h", "a") as named, ConsumerMember(node, "h", "") as matching:
            named.join()
            join = dict(rebalanceTimeoutMs=LONG_MS, subscribedTopicNames=[], subscribedTopicRegex="b.*", topicPartitions=[])
            assert matching.call("ConsumerGroupHeartbeat", 1, groupId="h", memberId="m", **join).errorCode == 0
            assert eventually(lambda: "subscribes to b." in " ".join(node.mq("explain", "group", "h", check=False).stdout.split()), 60, 0.5)


def test_a_group_shows_the_failed_logins_of_its_consumer():
    with cluster_with_users(1) as cluster, Shell(cluster[1].address) as sh:
        sh("echo a | mq produce t --create && mq consume t -e -g g -X client.id=app")
        sh(f"mq consume t -g g -X client.id=app -b 127.0.0.1:{cluster[1].sasl_port} {' '.join(password_flags('admin', 'stale'))}", 4)
        wait_for(cluster[1], "group g", "login-failed")
