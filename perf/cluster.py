#!/usr/bin/env python3
"""What a cluster of three on this machine does in bad moments, at default settings.

    cluster.py failover     3,000 partitions: idle cost; kill -9 of a broker that leads 1,000; kill -9 of all
    cluster.py gaps         6 partitions: the longest wait for an acknowledgement in a rolling restart; loss of the controller
    cluster.py catchup      an empty replica is filled beside 1,000 records a second
    cluster.py replay       a consumer reads from the disk beside 1,000 records a second
    cluster.py soak         full load with disk stalls and pauses: is anybody fenced?

Times are of a client that asks again after 10 ms; a library adds its own back-off. Rounds are printed one by one.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import signal
import struct
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "test/cluster"))
import records  # noqa: E402
from quorum import Quorum  # noqa: E402
from quorum_test import quorum_rows  # noqa: E402
from wire import eventually  # noqa: E402

POOL = concurrent.futures.ThreadPoolExecutor(8)


def produce(node, partitions):
    """One record to each, acks=all: those that were acknowledged."""
    batch = records.batch([b"x" * 100], int(time.time() * 1000))
    body = struct.pack(">hhii", -1, -1, 30000, 1) + records.string("t") + struct.pack(">i", len(partitions))
    body += b"".join(struct.pack(">ii", partition, len(batch)) + batch for partition in partitions)
    with contextlib.suppress(OSError), records.Client(node.port, 40) as client:
        return {index for index, error, *_ in struct.iter_unpack(">ihqqq", client.ask(0, 7, body)[11:-4]) if error == 0}
    return set()


def acknowledged(cluster, partitions, since=None):
    """Seconds until each has acknowledged a record."""
    since, left = since or time.monotonic(), set(partitions)
    while True:
        assert time.monotonic() - since < 120, cluster.logs()
        by_leader = collections.defaultdict(list)
        with contextlib.suppress(OSError, TypeError):
            for partition, row in cluster.describe("t", random.choice(list(cluster.nodes.values()))).items():
                if partition in left and row["leader"] >= 0:
                    by_leader[cluster[row["leader"]]].append(partition)
        left -= set().union(*POOL.map(produce, by_leader, by_leader.values()))
        if not left:
            return time.monotonic() - since
        time.sleep(0.01)


def restore(cluster):
    cluster.start(120).wait_in_sync("t", 120)
    eventually(lambda: cluster.mq("leader", "balance", check=False).returncode == 0)
    time.sleep(1)


def restart_all(cluster, partitions):
    for node in cluster.nodes.values():
        node.kill()
    began = time.monotonic()
    for node in cluster.nodes.values():
        node.spawn()
    print(f"all killed: {len(partitions)} partitions have acknowledged {acknowledged(cluster, partitions, began):.2f} s after the start")
    restore(cluster)


def cpu_seconds(node):
    return sum(map(int, pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")


def failover(_):
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3000)
        acknowledged(cluster, range(3000))
        time.sleep(5)
        before = {node: cpu_seconds(node) for node in cluster.nodes.values()}
        time.sleep(20)
        print("idle:", "; ".join(f"{(cpu_seconds(node) - cpu) * 5:.1f} % of a core, {node.rss_kb() / 1000:.0f} MB" for node, cpu in before.items()))
        for kind in ("led", "not led", "not led, a sample"):
            for is_controller in (False, True):
                controller = quorum_rows(cluster)[0]
                victim = controller if is_controller else controller % 3 + 1
                chosen = [index for index, row in cluster.describe("t").items() if (row["leader"] == victim) == (kind == "led")]
                chosen = random.sample(chosen, 20) if "sample" in kind else chosen
                usual, began = acknowledged(cluster, chosen), time.monotonic()
                cluster[victim].kill()
                print(f"{'controller' if is_controller else 'broker'} killed, {len(chosen)} partitions {kind}: "
                      f"{acknowledged(cluster, chosen, began):.2f} s (without a fault {usual:.2f} s)")
                restore(cluster)
        restart_all(cluster, range(3000))


def gaps(_):
    with Quorum(3) as cluster:
        cluster.create("t", partitions=6)
        for _ in range(3):
            rolling, longest = POOL.submit(lambda: [(node.stop(), restore(cluster)) for node in cluster.nodes.values()]), 0
            while not rolling.done():
                longest = max(longest, acknowledged(cluster, range(6)))
            rolling.result()
            print(f"rolling restart: longest wait {longest:.3f} s")
            controller, began = quorum_rows(cluster)[0], time.monotonic()
            cluster[controller].kill()
            print(f"controller killed: a new one has moved its partitions after {acknowledged(cluster, range(6), began):.2f} s")
            restore(cluster)
            restart_all(cluster, range(6))


def loadgen(options, cluster, words):
    done = subprocess.run([options.loadgen, *words.split(), "--brokers", cluster.brokers], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)


def ack_p99(options, cluster):
    """Milliseconds, at 1,000 records a second."""
    return loadgen(options, cluster, "latency --topic t --rate 1000 --linger-ms 0 --warmup 1 --seconds 5")["ack_p99_us"] / 1000


def catchup(options):
    with Quorum(3) as cluster:
        cluster.create("t", partitions=6)
        cluster.create("big", partitions=6, replicas=2, compression_type="producer")
        move = lambda to, *more: cluster.mq("reassign", "move", "big", "--to", to, "--throttle", options.throttle, *more, timeout=610)
        move("1,2", "--wait", "600")
        loadgen(options, cluster, "rawproduce --topic big --max-mb 3000 --seconds 120")
        copied = lambda: sum(path.stat().st_size for path in cluster[3].data.glob("big-*/*.log"))
        latency = lambda: ack_p99(options, cluster)

        def speed(meanwhile):
            before, began, outcome = copied(), time.monotonic(), meanwhile()
            return (copied() - before) / 1e6 / (time.monotonic() - began), outcome

        for percent in options.percent:
            cluster.mq("config", "set", "--broker", "3", f"replica.catchup.disk.percent={percent}")
            os.sync()
            time.sleep(3)
            usual = latency()
            move("1,2,3")
            (shared, beside), (alone, _) = speed(latency), speed(lambda: move("1,2,3", "--wait", "600"))
            print(f"{percent} %: {shared:.0f} MB/s beside the producer, whose p99 is {beside:.1f} ms, {beside / usual:.2f} of {usual:.1f} ms; "
                  f"the rest alone at {alone:.0f} MB/s", flush=True)
            move("1,2", "--wait", "600")


def replay(options):
    with Quorum(3) as cluster:
        cluster.create("t", partitions=6, durability="page-cache")  # waits for the loops alone, not for the disk
        cluster.create("big", partitions=6, replicas=1, compression_type="producer")
        loadgen(options, cluster, "rawproduce --topic big --max-mb 6000 --seconds 120")
        for _ in range(5):
            for segment in (path for node in cluster.nodes.values() for path in node.data.glob("big-*/*")):
                with segment.open() as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            usual = ack_p99(options, cluster)
            reading = POOL.submit(loadgen, options, cluster, "rawconsume --topic big --max-mb 6000 --seconds 120")
            print(f"p99 {ack_p99(options, cluster):.1f} ms (usually {usual:.1f}) beside {reading.result()['mb_s']:.0f} MB/s", flush=True)


def soak(options):
    def stallable(_, node):
        node.data.mkdir()
        node.prefix = ["env", f"POWERLOSS_DIR={node.data}", f"POWERLOSS_STATE={node.base}/power", f"LD_PRELOAD={options.power}/powerloss.so"]

    with Quorum(3, "--set", "log.retention.check.interval.ms=1000", prepare=stallable) as cluster:
        cluster.create("t", partitions=6, retention_bytes=64 << 20, segment_bytes=64 << 20, file_delete_delay_ms=0)
        load = POOL.submit(loadgen, options, cluster, f"rawproduce --topic t --seconds {options.seconds} --max-mb 100000000")
        faults = 0
        while not load.done():
            time.sleep(random.uniform(0, 4))
            node, faults = random.choice(list(cluster.nodes.values())), faults + 1
            for deleted in (node.base / "power/saved").iterdir():  # kept for a power cut that does not come
                deleted.unlink(missing_ok=True)
            for is_on in (True, False):
                if faults % 2:
                    node.process.send_signal(signal.SIGSTOP if is_on else signal.SIGCONT)
                else:
                    subprocess.run([f"{options.power}/powerloss", "set", node.base / "power", f"sync_delay_us={is_on * 1_000_000}"], check=True)
                time.sleep(is_on * random.uniform(1, 2.4))
        fenced = sum(node.log_path.read_text().count('"broker-fenced"') for node in cluster.nodes.values())
        print(f"{faults} stalls and pauses, {fenced} brokers fenced\n{cluster.events('fenced')}{cluster.events('isr-shrunk')}", flush=True)
        print(load.result())


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["failover", "gaps", "catchup", "replay", "soak"])
    parser.add_argument("--loadgen", default="build/perf/kafka/loadgen/loadgen", help="built by ./dev bench tools")
    parser.add_argument("--power", default=os.environ["MQ_POWERLOSS"], help="built by ./dev bench tools")
    parser.add_argument("--seconds", type=int, default=3600)
    parser.add_argument("--percent", nargs="+", default=[50] * 5, help="replica.catchup.disk.percent of each round")
    parser.add_argument("--throttle", default="off")
    arguments = parser.parse_args()
    globals()[arguments.what](arguments)
