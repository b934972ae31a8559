"""Stages the incidents of brokers and replication, and checks what `mq explain` says about them and about healthy twins."""
import os
import pathlib
import random
import shlex
import shutil
import signal
import subprocess

from support.api import with_api
from support.node import Node
from support.quorum import Quorum
from support.records import Client, batch, produce
from support.traffic import place, send
from support.wire import eventually

POWERLOSS = pathlib.Path(os.environ["MQ_POWERLOSS"])
OURS = ("broker-", "produce-", "follower-", "leader-", "partition-offline", "under-min-isr")


def with_slow_disk(number, node):
    with_api(number, node)
    node.data.mkdir()
    node.arguments += ["--set", "io.uring.enable=false"]  # its writes would pass the preloaded library
    node.prefix = ["env", f"POWERLOSS_DIR={node.data}", f"POWERLOSS_STATE={node.base}/power", f"LD_PRELOAD={POWERLOSS}/powerloss.so"]
    return node


def delay_syncs(node, seconds):
    subprocess.run([POWERLOSS / "powerloss", "set", node.base / "power", f"sync_delay_us={int(seconds * 1e6)}"], check=True)


def text_of(finding):
    return "\n".join([finding["summary"], *finding["evidence"]])


def expect(node, subject, cause, *words, meanwhile=lambda: None):
    """Waits until the subject has a finding with this cause and these words, and runs its next command."""
    findings = []

    def found():
        findings[:] = node.api.get(f"/explain/{subject}")["findings"]
        match = next((each for each in findings if each["cause"] == cause and all(word in text_of(each) for word in words)), None)
        if match is None:
            meanwhile()
        return match
    finding = eventually(found, 60, 0.2)
    assert finding and finding["evidence"], (subject, cause, words, findings)
    program, *arguments = shlex.split(finding["next"])
    result = node.mq(*arguments, check=False)
    assert program == "mq" and result.returncode in (0, 10), (finding["next"], result)  # 10: it has found a problem
    return findings


def expect_healthy(node, subject, meanwhile=lambda: None):
    """A loaded machine is slow at times, and saying so is right. So this waits for a moment without a complaint."""
    causes = {}

    def is_healthy():
        meanwhile()
        causes.clear()
        causes.update(node.api.causes(subject))
        return "produce-time" in causes and all(each["severity"] == "info" for cause, each in causes.items() if cause.startswith(OURS))
    assert eventually(is_healthy, 90, 0.2), (subject, causes)
    return causes


def test_a_slow_and_a_stuck_disk():
    with with_slow_disk(1, Node(start=False)).start() as node:
        node.mq("topic", "create", "synced", "twin")
        node.mq("topic", "create", "cached", "-c", "durability=page-cache")
        expect_healthy(node, "topic/twin", lambda: send(node, "twin"))
        expect_healthy(node, "broker/1", lambda: send(node, "twin"))

        delay_syncs(node, 0.2)
        expect(node, "topic/synced", "produce-slow-disk", "broker 1", "synced:0", meanwhile=lambda: send(node, "synced"))
        expect_healthy(node, "topic/cached", lambda: send(node, "cached", batches=100))
        # The many fast batches of the other topic do not hide the slow ones.
        expect(node, "broker/1", "produce-slow-disk", "synced:0", meanwhile=lambda: send(node, "synced"))

        delay_syncs(node, 600)
        with Client(node.port) as client:
            client.send(produce("synced", 0, batch([b"x"], 0), -1, 1))
            expect(node, "partition/synced/0", "produce-stalled", "its own disk")
        node.kill()


def test_a_long_queue_and_too_little_memory():
    with with_api(1, Node("--set", "queued.max.request.bytes=1048576", "--set", "shards=1", "--set", "durability=page-cache", start=False)).start() as node:
        node.mq("topic", "create", "twin")
        node.mq("topic", "create", "packed", "-c", "compression.type=gzip", "-c", "compression.gzip.level=9")
        expect_healthy(node, "topic/twin", lambda: send(node, "twin"))
        value = bytes(random.Random(1).choices(b"ab", k=150_000))  # gzip needs well over 100 ms for this, also on a fast machine
        expect(node, "topic/packed", "produce-slow-queue", "packed:0", meanwhile=lambda: send(node, "packed", value=value))
        expect(node, "broker/1", "produce-slow-memory", "queued.max.request.bytes", meanwhile=lambda: send(node, "packed", value=value))


def test_when_the_disk_is_full():
    with with_api(1, Node(start=False)) as node:
        node.data.mkdir()
        node.prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount -t tmpfs -o size=64m none "$0" && exec "$@"', node.data]
        disk = f"/proc/{node.start().process.pid}/root{node.data}"

        def forecast():
            return node.api.get("/cluster/disk-forecast")["items"][0]
        node.mq("topic", "create", "bounded", "-c", "retention.bytes=2000000", "-c", "segment.bytes=1048576")
        node.mq("topic", "create", "endless", "-c", "retention.ms=-1")
        send(node, "bounded", value=os.urandom(100_000))
        expect(node, "broker/1", "disk-space", "does not fill up", "bounded", "Retention ends that")
        assert forecast()["days_left"] is None and 2_000_000 < forecast()["growth_left_bytes"] < 2_100_000, forecast()

        send(node, "endless", batches=50, value=bytes(100_000))  # the broker compresses these to almost nothing
        send(node, "endless", batches=20, value=os.urandom(100_000))
        assert eventually(lambda: forecast()["topics"][0]["topic"] == "endless", 30)
        assert forecast()["topics"][0]["bytes_per_second"] < 2.5 * forecast()["topics"][1]["bytes_per_second"], forecast()
        expect(node, "broker/1", "disk-filling", "endless", "Retention does not limit it")
        now = forecast()
        room = now["free_bytes"] - now["floor_bytes"]
        assert now["topics"][0]["topic"] == "endless" and now["growth_left_bytes"] is None, now
        assert room / now["growth_bytes_per_second"] < now["days_left"] * 86400 < room / now["topics"][0]["bytes_per_second"], now

        subprocess.run(["fallocate", "-l", str(shutil.disk_usage(disk).free - (1 << 20)), f"{disk}/filling"], check=True)
        expect(node, "broker/1", "disk-full", "refuses writes")
        assert forecast()["days_left"] == 0


def test_why_the_isr_shrank_and_who_leads():
    settings = ("--set", "replica.lag.time.max.ms=3000", "--set", "auto.leader.rebalance.enable=false", "--set", "shards=2")
    with Quorum(1, *settings, start=False, prepare=lambda number, node: (with_slow_disk if number == 3 else with_api)(number, node)) as cluster:
        one, two, three = cluster[1], cluster.add(2, start=False), cluster.add(3, start=False)
        cluster.start()
        place(one, "t", [1, 2, 3], [3, 1, 2])
        place(one, "twin", [1, 2])
        place(one, "pair", [2, 3], min_insync_replicas=1)
        cluster.wait_in_sync("t")
        assert eventually(lambda: two.api.request("GET", "/topics/pair").status == 200, 60), cluster.logs()
        assert "leader-preferred" in expect_healthy(two, "topic/twin", lambda: send(one, "twin"))
        expect(one, "broker/3", "broker-online")

        delay_syncs(three, 0.3)
        expect(two, "partition/t/0", "produce-slow-follower", "follower 3", "t:0", meanwhile=lambda: send(one, "t"))
        expect(two, "broker/3", "produce-slow-follower", "follower 3", meanwhile=lambda: send(one, "t"))
        expect_healthy(one, "topic/twin", lambda: send(one, "twin"))

        delay_syncs(three, 600)
        assert eventually(lambda: send(two, "pair", acks=1), 30)
        expect(one, "partition/t/0", "follower-slow", "Broker 3", "replica.lag.time.max.ms", "left to sync", meanwhile=lambda: send(one, "t", acks=1))
        expect(one, "topic/pair", "follower-slow", "Broker 3")
        expect(two, "broker/3", "broker-out-of-sync")

        three.kill()
        expect(two, "broker/3", "broker-dead", "its process has ended", "start an empty broker with its id")
        expect(two, "topic/t", "follower-dead", "Broker 3", "t:0, t:1")
        expect(two, "partition/t/1", "leader-failover", "the process of broker 3 ended")
        four = cluster.add(4)
        expect(two, "broker/3", "broker-dead", "mq broker decommission 3")
        one.mq("broker", "decommission", "3", "--dry-run")
        assert four.stop() == 0

        assert two.stop() == 0
        expect(one, "broker/2", "broker-stopped")
        expect(one, "partition/t/0", "follower-stopped", "Broker 2")
        expect(one, "partition/t/0", "under-min-isr", "asks for 2")
        expect(one, "broker/1", "broker-condition", "partitions-under-min-isr")
        expect(one, "topic/pair", "partition-offline", "start broker 2")

        three.prefix = []
        three.start()
        assert eventually(lambda: one.mq("leader", "elect", "pair:0", "--unclean", "--yes", check=False).returncode == 0, 30), cluster.logs()
        expect(one, "topic/pair", "leader-unclean", "Broker 3")

        one.mq("config", "set", "-t", "twin", "follower.replication.throttled.replicas=*", "min.insync.replicas=1")
        one.mq("config", "set", "--all-brokers", "follower.replication.throttled.rate=1")
        assert eventually(lambda: send(one, "twin", value=os.urandom(500_000)), 30)
        two.start()
        expect(one, "topic/twin", "follower-restarted", "Broker 2", "was shut down", "left to fetch")
        one.mq("config", "unset", "--all-brokers", "follower.replication.throttled.rate")
        cluster.wait_in_sync("t", 60)
        expect(three, "partition/t/0", "isr-shrank-earlier", "broker 2 was shut down", "broker 3 stayed behind")

        one.mq("broker", "drain", "1")
        expect(one, "partition/t/0", "leader-moved", "broker 1 is drained")
        one.mq("broker", "resume", "1")

        two.process.send_signal(signal.SIGSTOP)
        expect(one, "broker/2", "broker-unresponsive", "no heartbeat")
        expect(one, "topic/t", "follower-unresponsive", "Broker 2")
        two.kill()

        # A new topic does not inherit the history of its name.
        one.mq("topic", "delete", "t", "--yes")
        place(one, "t", [1, 3])
        assert "isr-shrank-earlier" not in expect_healthy(one, "topic/t", lambda: send(one, "t"))
