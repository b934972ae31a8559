"""Runs Kafka's own benchmark programs, with the Java clients at their defaults."""
import functools
import json
import pathlib
import random
import re
import string
import subprocess
import uuid

from support.bench.brokers import BenchError, Cluster, kafka_jars
from support.bench.load import Figures
from support.records import Client, string as kafka_string

RECORD_BYTES = 1024


def java(class_name: str) -> list[str]:
    return ["java", "-Xmx512m", "--enable-native-access=ALL-UNNAMED", "-cp", f"{kafka_jars()}/*", f"org.apache.kafka.{class_name}"]


@functools.cache
def known_properties(is_producer: bool) -> set[str]:
    """The configuration class of a client prints its reference as HTML."""
    config = "clients.producer.ProducerConfig" if is_producer else "clients.consumer.ConsumerConfig"
    return set(re.findall(r'id="\w+configs_([^"]+)"', subprocess.check_output(java(config), text=True)))


def check_properties(arguments: str, is_producer: bool) -> None:
    """Fails if a NAME=VALUE after --command-property is unknown to the client, which would only log it."""
    names = re.findall(r"([\w.]+)=", arguments.partition("--command-property")[2].replace("--command-property", ""))
    if unknown := [name for name in names if name not in known_properties(is_producer)]:
        raise BenchError(f"Java's {'producer' if is_producer else 'consumer'} has no property {', '.join(unknown)}")


def command(tool: str, brokers: str, *arguments: str) -> list[str]:
    check_properties(" ".join(arguments), "Producer" in tool)
    return [*java(f"tools.{tool}"), "--bootstrap-server", brokers, *arguments]


def last_line(cluster: Cluster, tool: str, arguments: str, *more: str) -> str:
    if cluster.tls_ports:
        raise BenchError("Java's tools run without TLS here; choose librdkafka's scenarios with --only")
    try:
        done = subprocess.run(command(tool, cluster.brokers, *arguments.split(), *more), capture_output=True, text=True, timeout=600)
    except subprocess.TimeoutExpired as error:
        raise BenchError(f"{tool} did not end within 10 minutes") from error
    lost_records = tool == "ProducerPerformance" and "Exception" in done.stderr  # it still ends with 0
    if done.returncode != 0 or not done.stdout.strip() or "Exiting before consuming" in done.stdout or lost_records:
        raise BenchError(f"{tool} failed: {(done.stdout + done.stderr)[-400:]}")
    return done.stdout.strip().splitlines()[-1]


def payload_file(cluster: Cluster) -> pathlib.Path:
    """JSON with numbers and words. The tool's own records are random letters, which lz4 cannot compress."""
    path = cluster.directory / "payloads"
    if not path.exists():
        chance = random.Random(0)
        vocabulary = ["".join(chance.sample(string.ascii_lowercase, chance.randint(3, 9))) for _ in range(2000)]
        with path.open("w") as file:
            for _ in range(4000):
                items = [{"sku": chance.randrange(10**14), "title": " ".join(chance.sample(vocabulary, 6)), "paid": True} for _ in range(20)]
                print(json.dumps(items)[:RECORD_BYTES], file=file)
    return path


def produce(cluster: Cluster, topic: str, records: int, rate: int, is_random: bool = False, codec: str = "none") -> Figures:
    """The first third of the records warms the client up. A rate of -1 is no limit."""
    payload = ["--record-size", str(RECORD_BYTES)] if is_random else ["--payload-file", str(payload_file(cluster))]
    line = last_line(cluster, "ProducerPerformance", f"--topic {topic} --num-records {records} --warmup-records {records // 3} --throughput {rate}",
                     *payload, "--command-property", f"compression.type={codec}")
    found = re.search(r"([\d.]+) records/sec.* ([\d.]+) ms avg.* (\d+) ms 99th", line)
    if not found:
        raise BenchError(f"ProducerPerformance printed no result: {line}")
    per_second, mean, p99 = map(float, found.groups())
    return {"bytes": records * RECORD_BYTES, "mb_s": per_second * RECORD_BYTES / 1e6, "ack_mean_ms": mean, "ack_p99_ms": p99}


def consume(cluster: Cluster, topic: str, records: int) -> Figures:
    columns = last_line(cluster, "ConsumerPerformance", f"--topic {topic} --num-records {records} --timeout 60000").split(",")
    return {"bytes": float(columns[4]) * RECORD_BYTES, "mb_s": float(columns[-1]) * RECORD_BYTES / 1e6}  # without the join


def share_consume(cluster: Cluster, topic: str, records: int, arguments: str) -> Figures:
    group = uuid.uuid4().hex
    one = (1).to_bytes(4, "big")
    with Client(cluster.ports[1]) as client:  # IncrementalAlterConfigs of a group
        setting = kafka_string("share.auto.offset.reset") + b"\0" + kafka_string("earliest")
        client.ask(44, 0, one + b"\x20" + kafka_string(group) + one + setting + b"\0")
    line = last_line(cluster, "ShareConsumerPerformance", f"--topic {topic} --group {group} --num-records {records} --timeout 60000 {arguments}")
    mebibytes, per_second = map(float, line.split(",")[2:4])
    return {"bytes": mebibytes * 2**20, "mb_s": per_second * 2**20 / 1e6}
