"""What an operator sees of several disks and does with them: mq disk, the API, health, metrics, the console and mq-disks(7)."""
import contextlib
import json
import os
import shutil
import tempfile
import threading
import urllib.request

from support import openmetrics
from support.browser import chromium, expect, open_console
from support.disks import SYNCS, WRITES, disk_cluster, disk_node, fault_library
from support.records import Client, batch, produce, produced
from support.session import PACKAGED_CLUSTER, Cue, page_steps, run_session
from support.traffic import place, send
from support.wire import eventually

SMALL = ("--set", "disk.reserve.bytes=0", "--set", "log.journal.bytes=262144", "--set", "shards=2")
VALUE = os.urandom(250_000).hex().encode()


def fill(node, partitions, batches=1):
    node.mq("topic", "create", "t", "-p", str(partitions))
    for partition in range(partitions):
        assert send(node, "t", partition, batches, VALUE) > batches * len(VALUE), node.log()


def exits(node, code, line, **options):
    result = node.mq(*line.split(), check=False, timeout=180, **options)
    assert result.returncode == code, f"{line}: exit {result.returncode}\n{result.stdout}{result.stderr}\n{node.log()}"
    return result.stdout + result.stderr


def rows(node, line):
    return [json.loads(row) for row in node.mq(*line.split(), "-J").stdout.splitlines()]


def counts(node):
    return [row["replicas"] for row in rows(node, "disk list 1")]


def gauges(node, name):
    """One value for each disk."""
    with urllib.request.urlopen(f"http://{node.http}/metrics", timeout=60) as page:
        samples = openmetrics.parse(page.read().decode())[f"mq_log_directory_{name}"]["samples"]
    by_path = {labels["directory"]: value for _, labels, value in samples}
    return [by_path[disk.path] for disk in node.disks]


def health(node):
    return node.mq("cluster", "health", "-J", check=False).stdout


def wait_for_measured_space(node):
    """The free space is measured once a second. A replica has 2 MB, and the other files of a disk have less."""
    assert eventually(lambda: all(0 <= row["total"] - row["free"] - row["size"] < 1_900_000 for row in rows(node, "disk list")), 60, 0.3)


def test_drain_resume_and_balance():
    with disk_node(3, *SMALL, size="16m") as node:
        fill(node, 6, batches=4)
        path = node.disks[0].path
        assert counts(node) == [2, 2, 2] and all(4e6 < used < 4.1e6 for used in gauges(node, "used_bytes"))
        assert node.api.get("/brokers/1")["disk"]["total"] == 3 * 16 * 2**20
        assert len(rows(node, "leader hot")) == 6
        assert path in exits(node, 5, "disk drain 1 /absent")
        exits(node, 5, f"disk drain 9 {path}")
        assert "is online" in exits(node, 1, f"disk forget 1 {path} --yes")

        plan = rows(node, f"disk drain 1 {path}/ --dry-run --throttle 1k")
        assert sorted(move["to"] for move in plan) == [disk.path for disk in node.disks[1:]], plan
        assert gauges(node, "cordoned") == [0, 0, 0] and not rows(node, "disk replicas 1 --moving")

        exits(node, 3, f"disk drain 1 {path} --throttle 1k --wait 1")
        assert gauges(node, "cordoned") == [1, 0, 0] and gauges(node, "leaving_bytes")[0] > 0
        assert len(rows(node, "disk replicas 1 --moving")) == 2 and not rows(node, f"disk drain 1 {path}")
        assert "canceled 2 moves" in exits(node, 0, "disk cancel 1")
        exits(node, 3, "disk cancel 1")
        assert counts(node) == [2, 2, 2]

        assert "has no replicas" in exits(node, 0, f"disk drain 1 {path} --throttle off --wait 120")
        assert counts(node) == [0, 3, 3] and eventually(lambda: not node.disks[0].replicas(), 60)
        wait_for_measured_space(node)
        assert not rows(node, "disk balance 1")
        exits(node, 0, f"disk resume 1 {path}")
        exits(node, 0, "disk balance 1 --wait 120")
        assert counts(node) == [2, 2, 2]
        assert node.mq("consume", "t", "-e", text=False).stdout == (VALUE + b"\n") * 24


def test_a_failed_move_is_reported_until_it_is_canceled():
    with disk_node(2, *SMALL) as node:
        fill(node, 1)
        source = node.disks.holding("t-0")
        node.disks[1 - source.index].fail(WRITES)
        assert "t-0 is still on" in exits(node, 1, f"disk drain 1 {source.path} --wait 120")
        assert "disk-move-failed" in health(node) and send(node, "t")
        exits(node, 0, "disk cancel 1")
        assert "disk-move-failed" not in health(node)


def test_a_reassignment_plan_chooses_the_disk():
    def plan(path):
        return json.dumps({"partitions": [{"topic": "t", "partition": index, "replicas": [1], "log_dirs": [path]} for index in range(2)]})

    with disk_node(2, *SMALL) as node:
        fill(node, 2)
        exits(node, 5, "reassign apply --dry-run", input=plan("/absent"))
        exits(node, 0, "reassign apply --dry-run --wait 120", input=plan(node.disks[1].path))
        assert counts(node) == [1, 1]
        exits(node, 0, "reassign apply --wait 120", input=plan(node.disks[1].path))
        assert counts(node) == [0, 2]

        node.mq("config", "set", "--broker", "1", f"cordoned.log.dirs={node.disks[0].path}/,{node.disks[1].path}")
        assert "is cordoned" in exits(node, 6, "reassign apply --dry-run", input=plan(node.disks[0].path))
        exits(node, 0, "reassign apply", input=plan(node.disks[1].path))
        exits(node, 0, f"disk resume 1 {node.disks[0].path}")
        assert gauges(node, "cordoned") == [0, 1]


def test_the_disk_of_the_metadata_is_named_and_watched():
    with disk_node(2, *SMALL, size="16m", start=False) as node:
        home, other = node.disks
        node.data = home.path
        fill(node.start(), 2)
        assert "must stay" not in exits(node, 0, f"disk drain 1 {other.path} --dry-run")
        assert "must stay" in exits(node, 0, f"disk drain 1 {home.path} --wait 120")
        node.stop()
        node.disks.configure(other)
        node.start().disks.run("fallocate", "-l", str(shutil.disk_usage(home.files).free - 700_000), f"{home.path}/.ballast")
        assert eventually(lambda: home.path in node.api.causes("broker/1").get("disk-full", {}).get("summary", ""), 60, 0.3)


def test_a_full_disk_starts_a_move_that_frees_it():
    with disk_node(2, *SMALL, "--set", "disk.free.min.percent=20", size="32m") as node:
        fill(node, 4, batches=4)
        full, other = node.disks
        on_full, on_other = ([int(name[2:]) for name in disk.replicas()] for disk in node.disks)
        node.mq("config", "set", "--broker", "1", "replica.alter.log.dirs.io.max.bytes.per.second=1", f"cordoned.log.dirs={other.path}")
        (full.files / ".ballast").write_bytes(bytes(23_300_000))
        node.disks.wait(full, full=True)
        assert eventually(lambda: not send(node, "t", on_full[0], 1), 60) and send(node, "t", on_other[0], 1)
        assert gauges(node, "full") == [1, 0]
        assert full.path in health(node) and other.path not in health(node)
        exits(node, 0, f"disk resume 1 {other.path}")
        assert "has room" in exits(node, 1, f"disk drain 1 {other.path}") and gauges(node, "cordoned") == [0, 0]

        assert eventually(lambda: rows(node, "disk replicas 1 --moving"), 60, 0.3)
        assert full.path in eventually(lambda: node.api.causes("broker/1").get("disk-full"), 60, 0.3)["summary"]
        assert node.api.get("/cluster/disk-forecast")["items"][0]["path"] == full.path
        node.mq("config", "unset", "--broker", "1", "replica.alter.log.dirs.io.max.bytes.per.second")
        node.disks.wait(full, full=False)
        exits(node, 0, "cluster health --wait 60")
        assert all(send(node, "t", partition, 1) for partition in range(4))


def test_the_last_copy_is_lost_only_on_request():
    with disk_node(2, *SMALL) as node:
        fill(node, 2)
        disk = node.disks.holding("t-0")
        disk.fail(SYNCS)
        assert not send(node, "t", 0, 1) and send(node, "t", 1, 1)
        node.disks.wait(disk, state="failed", replicas=1, free=None)
        assert "disk-failed" in health(node) and disk.path in exits(node, 10, "explain broker 1")
        assert gauges(node, "offline") == [each is disk for each in node.disks]
        assert node.api.request("GET", "/readyz").status == 200
        assert "--unclean" not in exits(node, 10, "doctor")
        assert "not online" in exits(node, 1, f"disk drain 1 {disk.path}")

        assert node.mq("disk", "forget", "1", disk.path, "--dry-run").stdout == "t-0\n"
        assert "t-0" in exits(node, 6, f"disk forget 1 {disk.path} --yes")
        assert "t-0" in exits(node, 2, f"disk forget 1 {disk.path} --accept-loss")
        for accepted in {}, {"lose": ["t-1"]}:
            assert "t-0" in node.api.post("/brokers/1/disks/forget", {"path": disk.path, **accepted}, status=409)["detail"]
        assert node.disks.row(disk)["state"] == "failed"

        exits(node, 0, f"disk forget 1 {disk.path} --accept-loss --yes")
        assert "disk-forgotten" in health(node)
        assert eventually(lambda: send(node, "t", 0, 1, b"anew"), 60, 0.2), node.log()
        assert node.mq("consume", "t", "-p", "0", "-e").stdout == "anew\n"


def test_a_copy_that_an_unclean_election_passed_over_is_the_last():
    with disk_cluster(2, *SMALL) as cluster:
        node = cluster[1]
        place(node, "t", [1, 2], min_insync_replicas=1, unclean_leader_election_enable="true")
        cluster[2].stop()
        assert eventually(lambda: cluster.describe("t")[0]["isr"] == [1] and send(node, "t"), 60, 0.2)
        disk = node.disks.holding("t-0")
        disk.fail()
        assert not send(node, "t")
        cluster[2].start()
        assert eventually(lambda: cluster.leader_id("t") == 2, 60, 0.2), cluster.logs()
        assert "t-0" in exits(node, 6, f"disk forget 1 {disk.path} --yes")


class Load(threading.Thread):
    """Writes numbered records with acks=all to each partition of t in turn, and notes where each was acknowledged."""

    def __init__(self, cluster, partitions):
        super().__init__()
        self.cluster, self.acknowledged, self.stopping = cluster, [[] for _ in range(partitions)], threading.Event()

    def run(self):
        for number in range(30_000):
            if self.stopping.wait(0.02):
                return
            partition, value = number % len(self.acknowledged), f"{number:0100}"
            with contextlib.suppress(OSError), Client((self.cluster.leader("t", partition) or self.cluster[1]).port, timeout=60) as client:
                client.send(produce("t", partition, batch([value.encode()], 1), -1, number))
                _, error, offset = produced(client.receive())
                if error == 0:
                    self.acknowledged[partition].append(f"{partition} {offset} {value}")

    def wait_for_progress(self):
        before = [len(records) for records in self.acknowledged]
        assert eventually(lambda: all(len(now) > then + 1 for now, then in zip(self.acknowledged, before)), 120), self.cluster.logs()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.join()


def test_one_disk_is_replaced_and_another_drained_under_load():
    with disk_cluster(3, *SMALL) as cluster:
        first, second = cluster[1], cluster[2]
        place(first, "t", *[[1, 2, 3], [2, 3, 1], [3, 1, 2]] * 2, retention_ms=-1)
        cluster.wait_in_sync("t")
        with Load(cluster, 6) as load:
            load.wait_for_progress()
            broken, drained = first.disks.holding("t-0"), second.disks.holding("t-1")
            broken.fail()
            first.disks.wait(broken, state="failed")
            load.wait_for_progress()
            assert broken.path in exits(second, 10, "cluster health")
            assert eventually(lambda: "follower-cannot-write" in second.api.causes("topic/t"), 60, 0.3)

            exits(second, 0, f"disk forget 1 {broken.path} --yes")
            broken.unmount()
            broken.repair()
            broken.mount()
            exits(first, 0, f"disk drain 2 {drained.path} --wait 120")
            first.disks.wait(broken, state="online")
            load.wait_for_progress()
        exits(first, 0, "cluster health --wait 120")
        cluster.wait_in_sync("t")
        cluster.wait_equal("t")
        assert "disk-" not in health(first) and gauges(first, "offline") == [0, 0, 0] and not drained.replicas()
        stored = set(cluster.mq("consume", "t", "-e", "-f", r"%p %o %s\n").stdout.splitlines())
        assert all(record in stored for records in load.acknowledged for record in records)
        assert all(node.running() for node in cluster.nodes.values())

        place(first, "new", [1], [1], [1])
        assert all(send(first, "new", partition) for partition in range(3))
        assert any(name.startswith("new-") for name in broken.replicas())


def test_the_console_drains_a_disk_and_names_a_last_copy():
    with disk_node(3, *SMALL) as node, chromium() as browser, open_console(browser, node) as console:
        fill(node, 3)
        drained, broken = node.disks.holding("t-0"), node.disks.holding("t-1")
        broken.fail()
        assert not send(node, "t", 1, 1)
        node.disks.wait(broken, state="failed")
        console.go("brokers", "1", "disks")
        row = console.card("Disks").locator("tbody tr").filter(has_text=drained.path)
        row.get_by_role("button", name="Drain").click()
        expect(console.dialog).to_contain_text("t-0")
        console.confirm("Drain")
        expect(row).to_contain_text("cordoned")
        node.disks.wait(drained, replicas=0)
        console.open_dialog("Forget")
        expect(console.dialog).to_contain_text("last known copy of t-1")


# The reader is on node 1. set_fault writes the Fault of /mnt/mq/1 (disk_faults.c).
MACHINE = """
mount -t tmpfs disks /mnt; mkdir -p /mnt/mq/{0,1,2}
mount() { command mount -t tmpfs -o size=16M "$@"; }
chown() { :; }
editor() { DIRS=$DIRS,/mnt/mq/2; }
restart() { stop 1; start 1; mq cluster health --wait 60; }
mount /dev/sda1 /mnt/mq/0; mount /dev/sdb1 /mnt/mq/1
NODE=1 DIRS=/mnt/mq/0,/mnt/mq/1
head -c 1536 /dev/zero >faults
set_fault() { printf $1 | dd of=faults bs=1 seek=24 conv=notrunc; }
export MQ_CFG_DISK_RESERVE_BYTES=0 MQ_CFG_LOG_JOURNAL_BYTES=262144 DISK_PREFIX=/mnt/mq/ DISK_FAULTS=faults
"""


def test_the_guide():
    def until(condition):
        holds = f"mq disk list 1 -J | jq -es '{condition}'"
        return f"for _ in {{1..100}}; do {holds} >/dev/null 2>&1 && break; sleep 0.5; done; mq disk list 1; {holds}"

    measured = until("all(.state == \"online\" and (.total - .free - .size | . >= 0 and . < 1900000))")
    with tempfile.NamedTemporaryFile(suffix=".so") as library:
        library.write(fault_library())
        library.flush()
        with_disks = f"env $([ $1 != 1 ] || echo MQ_CFG_LOG_DIRS=$DIRS LD_PRELOAD={library.name}) mq serve"
        cluster = MACHINE + PACKAGED_CLUSTER.replace("mq serve", with_disks) + """
            mq topic create orders -p 6 -r 3
            write() { for p in 0 1 2 3 4 5; do head -c $1 /dev/urandom | tee -a sent$p | mq produce orders -p $p --chunk 500K; done; }
            write 2000000"""
        run_session(page_steps("disks"),
                    Cue("mq disk list", before=cluster, varies=True),
                    Cue("mq disk balance", after=until("map(.replicas) == [2, 2, 2]")),
                    Cue("mq disk forget", before="set_fault '\\7'; write 10\n" + until('.[1].state == "failed"')),
                    Cue("umount", settles=True, after="set_fault '\\0'"),
                    Cue("mq disk balance", before=measured, after=until("map(.replicas) == [2, 2, 2]")),
                    Cue("mq disk drain", after="DIRS=/mnt/mq/1,/mnt/mq/2; restart; mq disk resume 1 /mnt/mq/0; mq topic verify orders\n"
                        "for p in 0 1 2 3 4 5; do mq consume orders -p $p -e --raw | cmp - sent$p; done"))
