#!/usr/bin/env python3
"""Measures three nodes and their clients over lines with a delay and a cap. It needs root and /dev/net/tun.

Each node has a host of its own, and its default settings. A fourth host runs distant clients and nodes. The probes of this
script have no distance to any node. A target is kafka, mq, or the path of another mq.
"""
import argparse
import base64
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import random
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from support.bench.brokers import kafka_jars
from support.bench.distant_hosts import Hosts, address_of
from support.certificates import Authority
from support.links import JAVA, SERVER_JAVA, KafkaNode
from support.node import MQ, Node
from support.records import batch
from support.transactional import transactional
from support.wire import Raw, eventually, read_metadata

NODES, FAR = (1, 2, 3), 4
PORT, PEER_PORT, TLS_PORT = 9092, 9093, 9094
VOTERS = ",".join(f"{node}@{address_of(node)}:{PEER_PORT}" for node in NODES)
ON_EACH_LEADER = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
Figures = dict[str, float]


def connect(node: int) -> Raw:
    return Raw(PORT, 120, address_of(node))


def call(node: int, api: str, version: int, **fields: Any) -> Any:
    with connect(node) as raw:
        return raw.call(api, version, **fields)


def append(raw: Raw, topic: str, partition: int, records: bytes, **fields: Any) -> None:
    data = [{"name": topic, "partitionData": [{"index": partition, "records": records}]}]

    def is_taken() -> bool:
        return not raw.call("Produce", 12, acks=-1, timeoutMs=60_000, topicData=data, **fields).responses[0].partitionResponses[0].errorCode
    assert eventually(is_taken, 60, 0.01), (topic, partition)


def noise(size: int) -> bytes:
    """No codec shrinks it, and it is one line."""
    return os.urandom(size).replace(b"\n", b".")


def now_ms() -> int:
    return int(time.time() * 1000)


def seconds_of(action: Callable[[], object]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


def stored_mb(node: int, topic: str) -> float:
    disks = call(node, "DescribeLogDirs", 2, topics=None).results
    return float(sum(one.partitionSize for disk in disks for each in disk.topics if each.name == topic for one in each.partitions)) / 1e6


class Cluster(contextlib.ExitStack):
    def __init__(self, hosts: Hosts, target: str, options: argparse.Namespace) -> None:
        super().__init__()
        self.hosts, self.target, self.ms = hosts, target, options.ms
        self.binary = MQ if target in ("mq", "kafka") else target
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.authority = Authority(self.folder) if options.tls else None
        self.bootstrap = f"{address_of(1)}:{TLS_PORT if options.tls else PORT}"
        self.security = {"security.protocol": "ssl", "ssl.ca.location": self.authority.path} if self.authority else {}
        self.names = (f"t{number}" for number in itertools.count())

    def place(self, node: Node, host: int) -> Node:
        node.host, node.port, node.peer_port = address_of(host), PORT, PEER_PORT
        node.prefix, node.binary = self.hosts.prefix(host), self.binary
        return self.enter_context(node)

    def node(self, host: int) -> Node:
        address, roles = address_of(host), "broker,controller" if host in NODES else "broker"
        keystore = self.authority and self.authority.issue(f"/CN=node-{host}", f"IP:{address}")
        if self.target != "kafka":
            secure = ["--listen", f"SSL={address}:{TLS_PORT}", f"--set=ssl.keystore.location={keystore}", "--set=peer.tls=require",
                      f"--set=peer.ssl.truststore.location={self.authority.path}"] if self.authority else []
            return self.place(Node(f"--node-id={host}", f"--roles={roles}", f"--controllers={VOTERS}", *secure, start=False), host)
        listeners = f"PLAINTEXT://{address}:{PORT}" + f",CONTROLLER://{address}:{PEER_PORT}" * (host in NODES)
        properties = {"node.id": host, "process.roles": roles, "controller.quorum.voters": VOTERS, "listeners": listeners,
                      "transaction.state.log.replication.factor": 3, "min.insync.replicas": 2}
        return self.place(KafkaNode(properties, start=False, java=[*self.hosts.prefix(host), *SERVER_JAVA]), host)

    def start(self) -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda node: node.start(), [self.node(host) for host in NODES]))
        assert eventually(lambda: len(read_metadata(PORT, [], host=address_of(1))[0]) == len(NODES), 60)

    def topic(self, replicas: list[list[int]], megabytes: int = 0) -> str:
        name = next(self.names)
        assignments = [{"partitionIndex": index, "brokerIds": ids} for index, ids in enumerate(replicas)]
        call(1, "CreateTopics", 5, timeoutMs=60_000, topics=[{"name": name, "numPartitions": -1, "replicationFactor": -1, "assignments": assignments}])
        tenth = batch([noise(990) for _ in range(100)], now_ms())
        for index, ids in enumerate(replicas):
            with connect(ids[0]) as raw:
                for _ in range(10 * megabytes // len(replicas)):
                    append(raw, name, index, tenth)
        return name

    def spread(self, mbit: float = 0) -> None:
        for host in NODES:
            self.hosts.set_line(host, self.ms / 2, mbit)

    def run_far(self, name: str, megabytes: float, command: list[str], source: str = os.devnull) -> Figures:
        """The rate of a command that fails is 0."""
        report = self.folder / "time"
        with pathlib.Path(source).open("rb") as stdin:
            code = subprocess.call([*self.hosts.prefix(FAR), "time", "-qo", report, "-f", "[%e,%M]", "timeout", "-k5", "180", *command],
                                   stdin=stdin, stdout=subprocess.DEVNULL)
        seconds, kib = json.loads(report.read_text())
        return {f"{name} MB/s": 0 if code else megabytes / seconds, f"{name} MiB": kib / 1024}

    @contextlib.contextmanager
    def producers(self, replicas: list[list[int]], size: int = 10, pauses: bool = True) -> Iterator[list[float]]:
        """Each partition gets one record at a time, with acks=all. Yields the growing list of their delays in ms."""
        topic, records, ended = self.topic(replicas), batch([noise(size)], now_ms()), threading.Event()
        delays: list[float] = []

        def produce(index: int) -> None:
            with connect(replicas[index][0]) as raw:
                append(raw, topic, index, records)
                while not ended.wait(pauses * random.uniform(1, 3) * self.ms / 1000):
                    delays.append(1000 * seconds_of(lambda: append(raw, topic, index, records)))
        with concurrent.futures.ThreadPoolExecutor(len(replicas)) as pool:
            results = pool.map(produce, range(len(replicas)))
            try:
                time.sleep(3)
                delays.clear()
                yield delays
            finally:
                ended.set()
            list(results)


def steady(cluster: Cluster) -> Figures:
    """12 producers write single records to one leader, whose followers are distant"""
    cluster.spread()
    with cluster.producers([list(NODES)] * 12) as delays:
        time.sleep(15)
    return {"p50 ms": statistics.median(delays), "p99 ms": statistics.quantiles(delays, n=100)[98]}


def transactions(cluster: Cluster) -> Figures:
    """one transaction follows another, each with a record for three distant leaders"""
    topic, name = cluster.topic(ON_EACH_LEADER), next(cluster.names)
    links = {node: cluster.enter_context(connect(node)) for node in NODES}
    coordinator = links[eventually(lambda: max(call(1, "FindCoordinator", 3, key=name, keyType=1).nodeId, 0), 60)]

    def ask(api: str, **fields: Any) -> Any:
        return eventually(lambda: None if (reply := coordinator.call(api, 5, transactionalId=name, **fields)).errorCode else reply, 60, 0.002)
    producer = ask("InitProducerId", transactionTimeoutMs=60_000)

    def commit_one() -> None:
        nonlocal producer
        records = transactional([b"x"], producer.producerId, producer.producerEpoch, 0)
        list(pool.map(lambda node: append(links[node], topic, node - 1, records, transactionalId=name), NODES))
        producer = ask("EndTxn", producerId=producer.producerId, producerEpoch=producer.producerEpoch, committed=True)
    cluster.spread()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return {"p50 ms": 1000 * statistics.median(seconds_of(commit_one) for _ in range(21))}


def replication(cluster: Cluster) -> Figures:
    """20 producers write records of 1 MB to one leader, whose line has 400 Mbit/s for two followers"""
    cluster.spread(400)
    with cluster.producers([list(NODES)] * 20, 1_000_000, pauses=False) as delays:
        time.sleep(15)
        return {"MB/s": len(delays) / 15}


def catch_up(cluster: Cluster) -> Figures:
    """node 3 copies 8 partitions over 50 Mbit/s, while producers write to others that are in sync"""
    topic = cluster.topic([[1], [2]] * 4, 120)
    moves = [{"partitionIndex": index, "replicas": [1 + index % 2, 3]} for index in range(8)]
    cluster.hosts.set_line(3, cluster.ms, 50)
    with cluster.producers(ON_EACH_LEADER * 2) as delays:
        call(1, "AlterPartitionReassignments", 0, topics=[{"name": topic, "partitions": moves}])
        seconds = seconds_of(lambda: eventually(lambda: stored_mb(3, topic) >= 119, 45, 0.2))
        copied = stored_mb(3, topic)
    return {"MB/s": copied / seconds, "longest wait ms": max(delays)}


def pipes(cluster: Cluster, megabytes: int = 240, partitions: int = 12, mbit: int = 1000) -> Figures:
    """mq consume, mq produce and kcat move 240 MB of 12 partitions over 1 Gbit/s"""
    replicas = [[1 + index % 3] for index in range(partitions)]
    full, empty, file = cluster.topic(replicas, megabytes), cluster.topic(replicas), cluster.folder / "lines"
    file.write_bytes(b"".join(noise(999) + b"\n" for _ in range(1000 * megabytes)))
    flags = ["-b", cluster.bootstrap, *(f"-X{key}={value}" for key, value in cluster.security.items())]
    cluster.hosts.set_line(FAR, cluster.ms, mbit)
    figures: Figures = {}
    for name, command in [("consume", [cluster.binary, "consume", full, "-eq"]), ("kcat -C", ["kcat", "-Ceq", "-t", full]),
                          ("produce", [cluster.binary, "produce", empty, "-q"]), ("kcat -P", ["kcat", "-P", "-t", empty])]:
        figures |= cluster.run_far(name, megabytes, command + flags, str(file))
    return figures


def pipes_slow(cluster: Cluster) -> Figures:
    """the same with 5 MB of one partition over 1 Mbit/s"""
    return pipes(cluster, 5, 1, 1)


def java_slow(cluster: Cluster) -> Figures:
    """Java's console consumer and producer move 5 MB of one partition over 1 Mbit/s, without TLS"""
    full, empty, file = cluster.topic([[1]], 5), cluster.topic([[1]]), cluster.folder / "lines"
    file.write_bytes(b"".join(base64.b64encode(noise(747)) + b"\n" for _ in range(5000)))

    def tool(name: str, topic: str) -> list[str]:
        return [*JAVA, "-cp", f"{kafka_jars()}/*", f"org.apache.kafka.tools.{name}", f"--bootstrap-server={address_of(1)}:{PORT}", f"--topic={topic}"]
    cluster.hosts.set_line(FAR, cluster.ms, 1)
    figures = cluster.run_far("consume", 5, [*tool("consumer.ConsoleConsumer", full), "--from-beginning", "--max-messages=5000"])
    figures |= cluster.run_far("produce", 5, tool("ConsoleProducer", empty), str(file))
    ends = call(1, "ListOffsets", 5, replicaId=-1, topics=[{"name": empty, "partitions": [{"timestamp": -1}]}])
    return figures | {"of 5000 stored": ends.topics[0].partitions[0].offset}


def link_slow(cluster: Cluster) -> Figures:
    """an mq with 8 shards copies 96 MB of 48 partitions over 10 Mbit/s"""
    topic = cluster.topic([[1], [2], [3]] * 16, 96)
    table = [f"--set=link.far.{key}={value}" for key, value in {"bootstrap.servers": cluster.bootstrap, **cluster.security}.items()]
    with cluster.place(Node("--set=shards=8", *table, start=False), FAR).start() as copy:
        cluster.hosts.set_line(FAR, cluster.ms, 10)
        copy.mq("link", "create", "far", "--topics", topic)
        seconds = seconds_of(lambda: eventually(lambda: stored_mb(FAR, topic) >= 95.9, 120, 0.2))
        return {"MB/s": stored_mb(FAR, topic) / seconds, "MB/s on the line": cluster.hosts.set_line(FAR) / 1e6 / seconds}


def join(cluster: Cluster) -> Figures:
    """a new broker gets 25 MB of metadata over 100 Mbit/s"""
    limit = [{"key": "consumer_byte_rate", "value": 1e9}]
    for _ in range(200):
        call(1, "AlterClientQuotas", 1, entries=[{"entity": [{"entityType": "client-id", "entityName": noise(100).hex()}], "ops": limit} for _ in range(500)])
    time.sleep(10)  # for a snapshot
    cluster.hosts.set_line(FAR, cluster.ms, 100)
    with cluster.node(FAR) as node:
        return {"seconds": seconds_of(lambda: node.start(180)), "MB sent": cluster.hosts.set_line(FAR) / 1e6}


def main() -> None:
    functions: list[Callable[[Cluster], Figures]] = [steady, transactions, replication, catch_up, pipes, pipes_slow, java_slow, link_slow, join]
    scenarios = {function.__name__.replace("_", "-"): function for function in functions}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog="\n".join(f"{name:13} {function.__doc__}" for name, function in scenarios.items()))
    parser.add_argument("--targets", nargs="+", default=["mq", "kafka"])
    parser.add_argument("--only", nargs="+", choices=scenarios, default=scenarios, metavar="SCENARIO")
    parser.add_argument("--ms", type=float, default=80, help="the round trip (default: 80)")
    parser.add_argument("--tls", action="store_true", help="between the nodes of mq, and for its distant clients")
    options = parser.parse_args()
    if options.tls and "kafka" in options.targets:
        parser.error("--tls is only for mq; pass --targets mq")
    kafka_jars()  # the hosts cannot download them
    hosts = Hosts(FAR + 1)
    for target in options.targets:
        with Cluster(hosts, target, options) as cluster:
            cluster.start()
            for name in options.only:
                figures = scenarios[name](cluster)
                print(f"{name:13} {target:6}", "; ".join(f"{key} {value:.4g}" for key, value in figures.items()), flush=True)
                for host in *NODES, FAR:
                    hosts.set_line(host)


if __name__ == "__main__":
    main()
