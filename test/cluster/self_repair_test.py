"""The controller repairs and balances by itself: a dead broker, a new one, a full one, and what an operator sees of it."""
import json
import os
import struct
import time

import pytest

from support import openmetrics
from support.api import with_api
from support.backups import cold_backup, is_reported, kept, produce, restore
from support.balancing import holders, notes, set_all, status
from support.compacted import COMPACTED, put
from support.disks import disk_cluster
from support.quorum import Quorum
from support.records import Client
from support.tiered import TIERED, DirectoryStore, settings
from support.traffic import place, send
from support.wire import eventually

WITHIN = 90
QUICK = settings(balance_repair_after_ms=3000, broker_session_timeout_ms=3000, shards=1, offsets_topic_num_partitions=1)
SEGMENTS = dict(segment_bytes=1 << 20, compression_type="producer")


def fill(cluster, topic, megabytes, partition=0):
    assert send(cluster.leader(topic, partition), topic, partition, batches=2 * megabytes, value=os.urandom(500_000)) >= megabytes * 10**6


def slow_repair(cluster, dead):
    """The topic t is on the first three brokers, and its repair has begun."""
    set_all(cluster, "balance.bytes.per.second=1000")
    place(cluster.any(), "t", sorted(cluster.serving)[:3], **SEGMENTS)
    fill(cluster, "t", 6)
    cluster[dead].kill()
    assert eventually(lambda: "1 moving" in notes(cluster), WITHIN), notes(cluster)


def test_a_dead_broker_is_replaced_through_a_failover_and_returns():
    with Quorum(3, *QUICK, "--set=balance.mode=repair", brokers=4) as cluster:
        slow_repair(cluster, 6)
        assert "t-0 (6.0 MB) moves from broker 6 to broker 7" in cluster.mq("cluster", "balance", "--status").stdout
        assert "repair: from broker 6 to broker 7" in cluster.events("reassignment-began")
        active = next(number for number in cluster.voters if f"node {number} is the active controller" in cluster[number].log())
        cluster[active].kill()
        assert eventually(lambda: cluster.mq("config", "set", "--all-brokers", "balance.bytes.per.second=50M", check=False).returncode == 0, WITHIN)
        assert eventually(lambda: holders(cluster, "t") == {4, 5, 7}, WITHIN), notes(cluster)
        assert "holds no replicas" in notes(cluster)
        assert "throttled" not in cluster.mq("config", "list", "--all-brokers", check=False).stdout
        cluster.start()
        assert eventually(lambda: not (cluster[6].data / "t-0").exists(), WITHIN)
        cluster.mq("cluster", "health", "--wait", str(WITHIN))
        assert len(cluster.mq("consume", "t", "-e", "-f", r"%o\n").stdout.split()) == 12


def test_a_move_changes_the_replication_factor_for_no_command(tmp_path):
    with Quorum(1, *QUICK, brokers=4, prepare=with_api) as cluster:
        slow_repair(cluster, 4)
        assert json.loads(cluster.mq("topic", "list", "-J").stdout)["replicas"] == 3
        assert cluster[2].api.get("/topics/t")["replication_factor"] == 3
        exported = tmp_path / "exported.toml"
        exported.write_text(cluster.mq("export").stdout)
        assert "replicas = 3" in exported.read_text()
        cluster.mq("apply", str(exported), "--dry-run")
        cluster.mq("topic", "clone", "t", "copy")
        assert len(cluster.describe("copy")[0]["replicas"]) == 3
        cluster.mq("topic", "diff", "t", "copy", "--no-records")
        assert holders(cluster, "t") == {2, 3, 4, 5}


def test_one_setting_stops_the_moves_and_the_status_becomes_a_preview():
    with Quorum(1, *QUICK, brokers=4) as cluster:
        slow_repair(cluster, 4)
        assert "is moving replicas" in cluster.mq("cluster", "finalize", "cluster.version=5", "--downgrade", check=False).stderr
        set_all(cluster, "balance.mode=off")
        assert eventually(lambda: holders(cluster, "t") == {2, 3, 4}, WITHIN)
        assert [(move["topic"], move["to"], move["running"]) for move in status(cluster)["moves"]] == [("t", 5, False)]
        assert holders(cluster, "t") == {2, 3, 4}

        cluster.mq("cluster", "finalize", "cluster.version=5", "--downgrade")
        assert eventually(lambda: "with cluster.version 6 and" in notes(cluster), WITHIN)
        cluster[4].start()
        assert "balance.mode is repair" in cluster.mq("cluster", "finalize", "cluster.version=6").stderr


def test_off_in_one_file_stops_the_moves_and_a_delay_for_one_broker_is_refused():
    with Quorum(1, *QUICK, brokers=4) as cluster:
        slow_repair(cluster, 4)
        own = cluster.add(6, "--set=balance.mode=off")
        assert eventually(lambda: holders(cluster, "t") == {2, 3, 4}, WITHIN), notes(cluster)
        assert "settings of node 6" in notes(cluster) and cluster[2].mq("config", "get", "-t", "t", "balance.mode").stdout == "off\n"
        cluster.mq("config", "set", "--broker", "6", "balance.mode=repair")
        assert eventually(lambda: "1 moving" in notes(cluster), WITHIN), notes(cluster)
        assert "overrules off in the file of node 6" in notes(cluster)

        assert "balance.repair.after.ms takes effect only on controllers" in own.log_path.read_text()
        for setting in "balance.repair.after.ms=1h", "log.restore.window.ms=0":
            assert "Set it for all brokers" in cluster.mq("config", "set", "--broker", "2", setting, "--yes", check=False).stderr
        cluster.mq("config", "unset", "--broker", "2", "balance.repair.after.ms")


def test_a_rack_that_a_repair_has_given_up_returns_and_a_layout_by_hand_stays():
    def in_rack(number, node):
        node.arguments.append(f"--set=broker.rack={'-xaabbc'[number]}")

    with DirectoryStore() as store, Quorum(1, *QUICK, *store.arguments, "--set=balance.mode=repair", brokers=5, prepare=in_rack) as cluster:
        place(cluster[2], "tiered", [2, 4, 6], remote_storage_enable="true")
        place(cluster[2], "moved", [2, 4, 6])
        place(cluster[2], "fixed", [2, 3, 4])
        assert cluster[6].stop() == 0
        assert eventually(lambda: 6 not in holders(cluster, "tiered") | holders(cluster, "moved"), WITHIN), notes(cluster)
        by_hand = {2, 4, 8 - min(holders(cluster, "moved") - {2, 4})}
        cluster.mq("reassign", "move", "moved:0", "--to", ",".join(map(str, by_hand)), "--wait", "60")
        cluster[6].start()
        assert eventually(lambda: holders(cluster, "tiered") == {2, 4, 6}, WITHIN), notes(cluster)
        assert (holders(cluster, "moved"), holders(cluster, "fixed")) == (by_hand, {2, 3, 4})


def damage_batch(segment, offset, position):
    data, at = bytearray(segment.read_bytes()), 0
    while struct.unpack_from(">q", data, at)[0] < offset:
        at += 12 + struct.unpack_from(">i", data, at + 8)[0]
    data[at + position] ^= 1
    segment.write_bytes(data)


@pytest.mark.parametrize("source", ["whole", "a backup", "a trimmed backup", "a backup, and a wrong length at 10", "a backup, and a wrong length at 15",
                                    "a backup, and a wrong record at 15"])
def test_a_returning_broker_deletes_its_replaced_copy_only_if_the_leader_has_those_records(source):
    with Quorum(1, *QUICK, "--set=balance.mode=repair", brokers=3) as cluster:
        place(cluster[2], "t", [2, 3])
        shared = 15 if source.endswith("15") else 10
        produce(cluster, 0, shared)
        set_all(cluster, "balance.mode=off")
        backup = cold_backup(cluster, 2)
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        if shared < 15:
            produce(cluster, 10, 15)
        produce(cluster, 15, 20)
        assert cluster[3].stop() == 0
        if "wrong" in source:
            damage_batch(max(cluster[3].data.glob("t-0/*.log")), shared, 9 if "length" in source else 65)
        if source != "whole":
            assert eventually(lambda: cluster.describe("t", cluster[2])[0]["isr"] == [2], WITHIN)
            cluster[2].stop()
            restore(cluster[2], backup)
            cluster[2].start().mq("leader", "elect", "t", "--unclean", "--yes", check=False)
        produce(cluster, 20, 50)
        if source == "a trimmed backup":
            set_all(cluster, "log.restore.window.ms=0", "--yes")
            cluster.mq("topic", "trim", "t", "--before", "25", "--yes")
        set_all(cluster, "balance.mode=repair")
        assert eventually(lambda: holders(cluster, "t") == {2, 4}, WITHIN), notes(cluster)
        returned = cluster[3].start()
        if source == "whole":
            assert eventually(lambda: "the partition's leader has all its records" in returned.log_path.read_text(), WITHIN), returned.log()
            cluster.mq("cluster", "health", "--wait", str(WITHIN))
            assert kept(returned, "unassigned") == []
        else:
            time.sleep(4)  # for two comparisons
            assert is_reported(cluster) and len(kept(returned, "unassigned")) == 1


def test_a_replaced_copy_gives_no_trimmed_record_back():
    with Quorum(1, *QUICK, *settings(balance_mode="off", log_restore_window_ms=0), brokers=3) as cluster:
        place(cluster[2], "t", [2, 3])
        produce(cluster, 0, 10)
        backup = cold_backup(cluster, 2)
        cluster.wait_in_sync("t", WITHIN, replicas=2)
        produce(cluster, 10, 20)
        cluster.mq("topic", "trim", "t", "--before", "15", "--yes")
        assert cluster[3].stop() == 0
        assert eventually(lambda: cluster.describe("t", cluster[2])[0]["isr"] == [2], WITHIN)
        cluster[2].stop()
        restore(cluster[2], backup)
        cluster[2].start().mq("leader", "elect", "t", "--unclean", "--yes", check=False)
        set_all(cluster, "balance.mode=repair")
        assert eventually(lambda: holders(cluster, "t") == {2, 4}, WITHIN), notes(cluster)
        returned = cluster[3].start()
        [path] = eventually(lambda: kept(returned, "unassigned"), WITHIN)
        before = len(cluster.mq("consume", "t", "-e").stdout.split())
        cluster.mq("quarantine", "restore", path)
        assert len(cluster.mq("consume", "t", "-e").stdout.split()) == before + 5


def test_no_replaced_copy_keeps_health_red():
    """One has a torn end, one has expired under another leader, one loses its topic, one is half deleted, and one sees a restart."""
    topics = ["back", "expired", "gone", "half", "torn"]
    with Quorum(1, *QUICK, *settings(balance_mode="repair", log_retention_check_interval_ms=300, log_restore_window_ms=0), brokers=3) as cluster:
        for topic in topics:
            place(cluster[2], topic, [2, 3], min_insync_replicas=1, compression_type="producer")
            fill(cluster, topic, 30 if topic == "back" else 1)
        cluster[3].stop()
        assert eventually(lambda: all(holders(cluster, topic) == {2, 4} for topic in topics), WITHIN), notes(cluster)
        with max(cluster[3].data.glob("torn-0/*.log")).open("ab") as segment:
            segment.write(bytes(4096))
        cluster.mq("topic", "alter", "expired", "-c", "retention.ms=1000", "--yes")
        assert eventually(lambda: not cluster.mq("consume", "expired", "-e", "-f", "%o").stdout, WITHIN)
        cluster.mq("leader", "transfer", "expired:0", "--to", "4")

        set_all(cluster, "balance.bytes.per.second=1M")
        returned = cluster[3].start()
        assert eventually((returned.data / "quarantine/replaced").exists, WITHIN)
        cluster.mq("reassign", "move", "back:0", "--to", "2,3", "--wait", str(WITHIN))
        cluster.mq("topic", "delete", "gone", "--yes")
        returned.stop()
        for segment in returned.data.glob("quarantine/half-0/*.log"):
            segment.unlink()
        set_all(cluster, "balance.bytes.per.second=50M")
        returned.start()
        assert eventually(lambda: not list(returned.data.glob("quarantine/*/*.log")), WITHIN), returned.log()
        cluster.mq("cluster", "health", "--wait", str(WITHIN))


def put_each(node, topic, pairs):
    def attempt(pair):
        with Client(node.port, timeout=WITHIN) as client:
            return put(client, topic, [pair])[0] == 0
    for pair in pairs:
        assert eventually(lambda pair=pair: attempt(pair), WITHIN), node.log()


def test_a_replaced_copy_stays_if_the_leader_has_copied_a_compacted_log_without_its_records():
    with Quorum(1, *QUICK, *settings(balance_mode="repair", log_cleaner_backoff_ms=100), brokers=3) as cluster:
        set_all(cluster, "balance.mode=off")
        place(cluster[2], "t", [3, 2], min_insync_replicas=1, internal_segment_bytes=2000, **COMPACTED)
        put_each(cluster[3], "t", [(b"shared", b"shared")])
        cluster[2].stop()
        put_each(cluster[3], "t", [(b"sole", b"only on broker 3")])
        cluster[3].stop()
        cluster[2].start().mq("leader", "elect", "t", "--unclean", "--yes", check=False)
        put_each(cluster[2], "t", [(b"hot", os.urandom(300)) for _ in range(40)])
        assert eventually(lambda: "1" not in cluster[2].mq("consume", "t", "-e", "-f", r"%o\n").stdout.split(), WITHIN)
        set_all(cluster, "balance.mode=repair")
        assert eventually(lambda: holders(cluster, "t") == {2, 4}, WITHIN), notes(cluster)
        cluster.mq("leader", "transfer", "t:0", "--to", "4")
        returned = cluster[3].start()
        time.sleep(4)  # for two comparisons
        assert is_reported(cluster) and len(kept(returned, "unassigned")) == 1


@pytest.mark.parametrize("has_hole", [False, True])
def test_a_replaced_copy_is_compared_batch_by_batch(has_hole):
    with Quorum(1, *QUICK, "--set=balance.mode=repair", brokers=3) as cluster:
        set_all(cluster, "balance.mode=off")
        place(cluster[2], "t", [2, 3], min_insync_replicas=1, segment_bytes=3 << 20, compression_type="producer")
        fill(cluster, "t", 7)
        cluster[3].stop()
        if has_hole:
            cluster[2].stop()
            with sorted(cluster[2].data.glob("t-0/*.log"))[1].open("r+b") as segment:
                segment.seek(2_000_000)
                segment.write(b"damage")
            cluster[2].mq("log", "verify", "--accept-loss", str(cluster[2].data / "t-0"), check=False)
            cluster[2].start()
        set_all(cluster, "balance.mode=repair")
        assert eventually(lambda: holders(cluster, "t") == {2, 4}, WITHIN), notes(cluster)
        returned = cluster[3].start()
        if has_hole:
            time.sleep(4)  # for two comparisons
            assert is_reported(cluster) and len(kept(returned, "unassigned")) == 1
        else:
            assert eventually(lambda: "the partition's leader has all its records" in returned.log_path.read_text(), WITHIN), returned.log()


def test_a_replaced_copy_is_deleted_if_only_the_tiered_store_has_its_records():
    with DirectoryStore() as store, Quorum(1, *store.arguments, *QUICK, "--set=balance.mode=repair", brokers=3) as cluster:
        place(cluster[2], "t", [2, 3], min_insync_replicas=1, **TIERED)
        put_each(cluster[2], "t", [(b"k", os.urandom(1000)) for _ in range(10)])
        cluster[3].stop()
        assert eventually(lambda: holders(cluster, "t") == {2, 4}, WITHIN), notes(cluster)
        cluster.mq("leader", "transfer", "t:0", "--to", "4")
        put_each(cluster[4], "t", [(b"k", os.urandom(1000)) for _ in range(80)])
        assert eventually(lambda: min(int(file.stem) for file in cluster[4].data.glob("t-0/*.log")) > 10, WITHIN)
        returned = cluster[3].start()
        assert eventually(lambda: "the partition's leader has all its records" in returned.log_path.read_text(), WITHIN), returned.log()


def test_an_operator_can_cancel_a_move_and_a_topic_can_opt_out():
    with Quorum(1, *QUICK, "--set=balance.mode=repair", brokers=4) as cluster:
        place(cluster.any(), "fixed", [2, 3, 4], balance_mode="off")
        slow_repair(cluster, 4)
        set_all(cluster, "balance.repair.after.ms=2m")
        cluster.mq("reassign", "cancel", "t")
        set_all(cluster, "balance.repair.after.ms=3s")
        assert eventually(lambda: "an operator has cancelled" in notes(cluster), WITHIN), notes(cluster)
        assert "the topic has balance.mode=off" in notes(cluster)
        assert holders(cluster, "t") == holders(cluster, "fixed") == {2, 3, 4}
        assert eventually(lambda: 5 in holders(cluster, "t"), WITHIN), notes(cluster)  # after a round of 20 s


def test_a_new_broker_is_filled_while_health_and_scripts_go_on():
    with Quorum(1, *QUICK, brokers=2, prepare=with_api) as cluster:
        set_all(cluster, "balance.bytes.per.second=1000")
        place(cluster.any(), "t", *[[2, 3]] * 30, **SEGMENTS)
        for partition in range(30):
            fill(cluster, "t", 2, partition)
        cluster.add(4)
        assert eventually(lambda: cluster[2].api.get("/reassignments")["total"] > 1, WITHIN), notes(cluster)
        moving = cluster[2].api.get("/reassignments")["items"][-1]
        assert moving["goal"] == "spread" and moving["adding"] == [4]
        health = cluster.mq("cluster", "health", "--wait", "20", check=False)
        assert health.returncode == 0, health.stdout
        cluster.mq("leader", "transfer", f"t:{moving['partition']}", "--to", "3")
        assert cluster.describe("t")[moving["partition"]]["leader"] == 3

        cluster.add(5)
        assert "is not drained" in cluster.mq("broker", "check-empty", "5", check=False).stderr or 5 in holders(cluster, "t")
        set_all(cluster, "balance.bytes.per.second=50M")
        assert eventually(lambda: cluster[2].api.get("/reassignments")["total"] == 0 and 4 in holders(cluster, "t"), WITHIN)
        cluster.wait_equal("t")


def test_a_sole_replica_on_a_dead_broker_makes_no_outage_of_the_next_death():
    with Quorum(1, *QUICK, "--set=balance.mode=repair", brokers=5) as cluster:
        place(cluster.any(), "sole", [6])
        place(cluster.any(), "t", [2, 3, 4])
        cluster[6].kill()
        cluster[4].kill()
        assert eventually(lambda: holders(cluster, "t") == {2, 3, 5}, WITHIN), notes(cluster)


def test_a_tiered_topic_is_repaired_but_not_spread():
    with DirectoryStore() as store, Quorum(1, *store.arguments, *QUICK, brokers=2) as cluster:
        place(cluster.any(), "tiered", *[[2, 3]] * 12, remote_storage_enable="true")
        place(cluster.any(), "plain", *[[2, 3]] * 4)
        cluster.add(4)
        assert eventually(lambda: 4 in holders(cluster, "plain") and not status(cluster)["moves"], WITHIN), notes(cluster)
        assert holders(cluster, "tiered") == {2, 3}
        cluster[3].kill()
        assert eventually(lambda: holders(cluster, "tiered") == {2, 4}, WITHIN), notes(cluster)


@pytest.mark.parametrize("second", ["from", "to"])
def test_a_move_does_not_hold_up_the_repair_after_two_deaths(second):
    with Quorum(1, *QUICK, "--set=balance.mode=off", brokers=2) as cluster:
        place(cluster.any(), "t", *[[2, 3]] * 5, min_insync_replicas=2, **SEGMENTS)
        for partition in range(5):
            fill(cluster, "t", 3, partition)
        cluster.add(4)
        set_all(cluster, "balance.bytes.per.second=1000", "balance.mode=on")
        move = eventually(lambda: status(cluster)["moves"], WITHIN)[-1]

        def state():
            return cluster.describe("t")[move["partition"]]
        set_all(cluster, "balance.repair.after.ms=10m")
        staying = 5 - move["from"]
        cluster[staying].kill()
        assert eventually(lambda: staying not in state()["isr"], WITHIN)
        set_all(cluster, "balance.bytes.per.second=50M")
        assert eventually(lambda: 4 in state()["isr"], WITHIN)
        cluster.add(5)
        cluster.add(6)
        cluster[move[second]].kill()
        assert eventually(lambda: len(state()["isr"]) == 1, WITHIN)
        set_all(cluster, "balance.repair.after.ms=3s")
        assert eventually(lambda: len(state()["replicas"]) == len(state()["isr"]) == 2, WITHIN), notes(cluster)
        read = cluster.mq("consume", "t", "-p", str(move["partition"]), "-e", "-f", r"%o\n")
        assert read.stdout.split() == [str(offset) for offset in range(6)]


def test_a_blocked_repair_names_its_remedy_on_every_node():
    with Quorum(1, *QUICK, brokers=3, prepare=with_api) as cluster:
        cluster.create("t")
        cluster[4].kill()
        assert eventually(lambda: "no other broker can take a replica; add or resume one" in notes(cluster), WITHIN), notes(cluster)
        assert eventually(lambda: "balance-blocked" in cluster.mq("doctor", "-J", check=False).stdout, WITHIN)
        page = openmetrics.parse(cluster[1].api.request("GET", "/metrics").body.decode())
        assert openmetrics.total(page, "mq_cluster_balance_blocked") == 1
        cluster.add(5)
        assert eventually(lambda: holders(cluster, "t") == {2, 3, 5}, WITHIN)
        assert eventually(lambda: "balance-blocked" not in cluster.mq("doctor", "-J", check=False).stdout, WITHIN)


def test_a_topic_that_has_filled_its_brokers_is_not_carried_to_the_others():
    small = settings(disk_reserve_bytes=0, disk_free_min_bytes=1 << 20, balance_repair_after_ms=2000)
    with disk_cluster(1, *QUICK, *small, nodes=1, brokers=4, size="32m") as cluster:
        place(cluster.any(), "runaway", *[[2, 3]] * 3, **SEGMENTS)

        def is_refused():
            value = os.urandom(200_000)
            return not all(send(cluster.leader("runaway", p), "runaway", p, batches=1, value=value, acks=1) for p in range(3))
        assert eventually(is_refused, WITHIN)
        # A balancer that takes the refusals for rest moves the topic after two of its hours, which are 4 s each.
        assert not eventually(lambda: holders(cluster, "runaway") != {2, 3}, 12), notes(cluster)
        assert "grow too fast" in notes(cluster)


def test_a_full_broker_is_relieved_and_no_plan_fills_it():
    small = settings(disk_reserve_bytes=0, disk_free_min_bytes=1 << 20, balance_mode="off")
    with disk_cluster(1, *QUICK, *small, nodes=1, brokers=3, size="256m") as cluster:
        cluster[2].disks[0].resize("32m")
        place(cluster.any(), "t", *[[3, 2]] * 4, **SEGMENTS)
        for partition in range(4):
            fill(cluster, "t", 7, partition)
        place(cluster.any(), "u", *[[3, 4]] * 12)
        assert eventually(lambda: "no broker has room" in cluster.mq("broker", "decommission", "4", "--dry-run", check=False).stderr, WITHIN)
        plan = json.loads(cluster.mq("reassign", "plan").stdout)["partitions"]
        assert any(row["topic"] == "t" and 2 not in row["replicas"] for row in plan), plan
        set_all(cluster, "balance.mode=on")
        assert eventually(lambda: "disk: from broker 2 to broker 4" in cluster.events("reassignment-began"), WITHIN), notes(cluster)
        assert eventually(lambda: not status(cluster)["moves"], WITHIN)
        cluster.wait_equal("t")
