#!/usr/bin/env python3
"""Runs the loads that train an mq built with -Dprofile=generate (MQ_BIN), and writes their profile. ./dev package calls it.

The clients are Java's and mq's own. The benchmarks send other records, mostly with franz-go, so they do not measure the training."""
import argparse
import os
import pathlib
import random
import shlex
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from kafka import java_tools
from support.bench import stored, topics
from support.bench.brokers import BenchError, Cluster, Mq, kafka_jars
from support.node import MQ
from support.records import Client, batch, produce, produced, sealed
from support.wire import read_metadata

SETTINGS = {"tls": "clients", "shards": "2", "group.initial.rebalance.delay.ms": "0", "log.cleaner.backoff.ms": "500",
            "log.retention.check.interval.ms": "500"}
SEGMENTS = {"segment.bytes": "1048576"}
RECORDS = 40_000
CODECS = ("lz4", "zstd", "snappy")
# For each load: the partitions and settings of its topic $T, and commands that run side by side.
LOADS: dict[str, tuple[int, dict[str, str], list[str]]] = {
    "single records": (24, {}, ["mq produce $T lines -K: -c 3000 --linger 0 -X batch.num.messages=1"] * 4 + ["mq consume $T -g $T -n 12000"]),
    "one by one": (1, {}, ["mq bench e2e $T --rate 1000 -n 1500 -X linger.ms=0", "mq produce $T lines -c 1500 --rate 1k --acks 1 --linger 0"]),
    "Java": (96, {}, ["java_produce --num-records 60000 --command-property batch.size=1024 linger.ms=1", "java_consume --num-records 60000"]),
    # On a busy machine, Java's producer can send the EndTxn of a much shorter transaction before its records, and then fails.
    "Java's transactions": (24, {}, ["java_produce --num-records 40000 --transaction-duration-ms 100 --command-property batch.size=1024",
                                     "mq consume $T -n 40000"]),
    "transactions": (24, {}, [f"mq produce $T lines -K: -c 3000 --linger 0 --txn $T-{n} --txn-every 30" for n in range(4)]),
    "commits": (6, {}, ["mq produce $T lines -K: -c 1000", "mq consume $T -g $T -n 1000 --exec cat"]),
    "fan-out": (12, {}, ["mq bench fanout $T --rate 200 -n 400 -X linger.ms=0"]),
    "codecs": (6, {}, [f"mq produce $T lines -K: -H a=b -z {codec}" for codec in ("none", "gzip", "snappy", "lz4", "zstd")]
               + [f"mq consume $T -J -n {5 * RECORDS}", f"mq consume $T -n {5 * RECORDS} -X client.software.name=other"]),
    "codecs at full speed": (48, {}, [f"mq produce $T lines lines -K: -z {codec} --linger 5 -X batch.size=16384" for codec in CODECS]
                             + [f"mq consume $T -g $T -n {6 * RECORDS}"]),
    "Java's codecs": (48, {}, [f"java_produce --num-records 20000 --command-property compression.type={codec}" for codec in CODECS]
                      + ["mq consume $T -n 60000"]),
    "large records": (3, {}, ["mq produce $T lines --chunk 800k && mq consume $T -e --raw"]),
    "TLS": (6, {}, ["mq produce $T lines -K: $TLS -X batch.size=4096", f"mq consume $T $TLS -n {RECORDS}"]),
    "metadata": (300, {}, ["for n in {1..50}; do mq topic describe $T $TLS; done"]),
    "retention": (2, SEGMENTS | {"retention.bytes": "1048576"}, ["mq produce $T lines -K: --rate 20k"]),
    "compaction": (2, SEGMENTS | {"cleanup.policy": "compact"}, ["mq produce $T lines -K: --repeat 2 --rate 30k"]),
    "records to recover": (24, {}, ["mq produce $T lines -K: -X batch.size=2048"]),
}
FUNCTIONS = """
mq() { timeout 600 "$MQ_BIN" "$@"; }
tool() { timeout 600 java -XX:TieredStopAtLevel=1 "org.apache.kafka.tools.$1" --bootstrap-server "$MQ_BROKERS" --topic "$T" "${@:2}"; }
java_produce() { tool ProducerPerformance --payload-file lines --throughput -1 "$@"; }
java_consume() { tool ConsumerPerformance --timeout 60000 "$@"; }
"""


def write_lines(path: pathlib.Path) -> None:
    chance = random.Random(0)
    words = [chance.randbytes(chance.randint(1, 5)).hex() for _ in range(300)]
    path.write_text("".join(f"{chance.randrange(5000)}:{' '.join(chance.choices(words, k=chance.randint(5, 120)))}\n" for _ in range(RECORDS)))


def run(cluster: Cluster, name: str) -> str:
    """Returns the load's topic."""
    print(f"training a cluster of {len(cluster.ports)}: {name}", file=sys.stderr, flush=True)
    partitions, settings, commands = LOADS[name]
    topic = topics.create(cluster, partitions, settings)
    variables = {"T": topic, "MQ_BIN": str(MQ), "MQ_BROKERS": cluster.brokers, "TLS": shlex.join(cluster.load_flags),
                 "CLASSPATH": f"{kafka_jars()}/*", "HOME": str(cluster.directory)}

    def shell(command: str) -> None:
        java_tools.check_properties(command, command.startswith("java_produce"))
        done = subprocess.run(["bash", "-ec", FUNCTIONS + command], cwd=cluster.directory, env=os.environ | variables,
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        if done.returncode != 0:
            raise BenchError(f"'{command}' ended with {done.returncode}: {done.stderr[-1000:]}")

    with ThreadPoolExecutor(len(commands)) as pool:
        list(pool.map(shell, commands))
    return topic


def send_checksummed_lz4(cluster: Cluster) -> None:
    """franz-go ends each lz4 frame with a checksum of its content, unlike Java and librdkafka. The program lz4 does so too."""
    topic, now = topics.create(cluster, 1), int(time.time() * 1000)
    values = (cluster.directory / "lines").read_bytes().splitlines()[:40]
    frame = subprocess.check_output(["lz4", "-B4", "-qc"], input=batch(values, now)[stored.HEADER_BYTES:])
    request = produce(topic, 0, sealed(frame, len(values), stored.CODECS.index("lz4"), now, now), -1, 1)
    with Client(cluster.ports[read_metadata(cluster.ports[1])[2][topic][0]["leader"]], 600) as client:
        topics.wait_until_served(cluster, topic)
        for _ in range(100):
            client.send(request * 20)
            if any(produced(client.receive())[1] for _ in range(20)):
                raise BenchError("the leader refused an lz4 frame with a checksum")
    subprocess.run([MQ, "consume", topic, "-e", "-b", cluster.brokers], stdout=subprocess.DEVNULL, check=True)


def train(nodes: int) -> None:
    with Mq(SETTINGS, nodes, None) as cluster:
        write_lines(cluster.directory / "lines")
        # The crash comes first, because a killed process writes no counts.
        cluster.start()
        topic = run(cluster, "records to recover")
        for process in cluster.processes:
            process.kill()
        cluster.stop()
        cluster.start()
        topics.wait_for_leaders(cluster, topic)
        for name in LOADS:
            run(cluster, name)
        send_checksummed_lz4(cluster)
        processes = cluster.processes
        cluster.stop()
        if any(process.returncode != 0 for process in processes):
            raise BenchError("a node did not stop cleanly, so its counts are missing")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("profile", help="the file to write")
    profile = parser.parse_args().profile
    with tempfile.TemporaryDirectory() as counts:
        os.environ["LLVM_PROFILE_FILE"] = f"{counts}/%m.profraw"
        for nodes in 1, 3:
            train(nodes)
        if not os.listdir(counts):
            raise BenchError(f"{MQ} wrote no counts; build it with -Dprofile=generate")
        subprocess.run(["llvm-profdata-22", "merge", "-o", profile, counts], check=True)


if __name__ == "__main__":
    try:
        main()
    except (BenchError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"train: {error}")
