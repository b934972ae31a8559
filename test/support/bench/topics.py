"""Topics for a scenario, through plain requests that mq and Kafka both serve."""
import contextlib
import itertools
import time
from collections.abc import Iterator

from support.bench.brokers import BenchError, Cluster, Kafka
from support.records import Client, batch, produce, produced
from support.wire import read_metadata

_numbers = itertools.count()


def create(cluster: Cluster, partitions: int = 6, settings: dict[str, str] | None = None) -> str:
    """A new topic with a replica on every node. Returns its name once all replicas are in sync."""
    name, replicas = f"bench-{next(_numbers)}", len(cluster.ports)
    configs = {"min.insync.replicas": str(min(2, replicas)), **(settings or {})}
    topic = dict(name=name, numPartitions=partitions, replicationFactor=replicas,
                 configs=[dict(name=key, value=value) for key, value in configs.items()])
    with Client(cluster.ports[1], 130) as client:
        error = client.call("CreateTopics", 2, topics=[topic], timeoutMs=120_000).topics[0].errorCode
    if error:
        raise BenchError(f"creating a topic of {partitions} partitions failed with error code {error}")
    wait_for_leaders(cluster, name)
    return name


def grow(cluster: Cluster, name: str, partitions: int) -> None:
    with Client(cluster.ports[1], 130) as client:
        topic = dict(name=name, count=partitions, assignments=None)
        error = client.call("CreatePartitions", 0, topics=[topic], timeoutMs=120_000).results[0].errorCode
    if error:
        raise BenchError(f"growing a topic to {partitions} partitions failed with error code {error}")
    cluster.wait(f"the new partitions of {name}", lambda: len(read_metadata(cluster.ports[1])[2][name]) == partitions)
    wait_for_leaders(cluster, name)


def wait_for_leaders(cluster: Cluster, name: str) -> None:
    def is_ready(port: int) -> bool:
        rows = read_metadata(port)[2].get(name)  # asking for all topics never creates one
        return bool(rows) and all(row["leader"] >= 0 and len(row["isr"]) == len(cluster.ports) for row in rows.values())

    cluster.wait(f"the leaders of {name}", lambda: all(is_ready(port) for port in cluster.ports.values()))


def wait_until_served(cluster: Cluster, name: str) -> None:
    def is_served(partition: int, leader: int) -> bool:
        with Client(cluster.ports.get(leader, cluster.ports[1])) as client:
            return client.offset(name, partition, -1)[0] == 0

    wait_for_leaders(cluster, name)
    cluster.wait(f"the logs of {name}", lambda: all(is_served(at, row["leader"]) for at, row in read_metadata(cluster.ports[1])[2][name].items()))


def wait_for_first_ack(cluster: Cluster, name: str) -> None:
    """Produces one record to a cluster of one node."""
    def is_acknowledged() -> bool:
        with Client(cluster.ports[1]) as client:
            client.send(produce(name, 0, batch([b"x"], int(time.time() * 1000)), -1, 1))
            return produced(client.receive())[1] == 0

    cluster.wait(f"an acknowledgement from {name}", is_acknowledged)


def delete(cluster: Cluster, name: str) -> None:
    with Client(cluster.ports[1], 60) as client:
        client.delete_topic(name)
    time.sleep(1.2)  # until the files are deleted


@contextlib.contextmanager
def temporary(cluster: Cluster, partitions: int = 6, settings: dict[str, str] | None = None) -> Iterator[str]:
    name = create(cluster, partitions, settings)
    opens_late = isinstance(cluster, Kafka) and partitions > 6  # Kafka names a leader before that has opened its logs
    time.sleep(3 + partitions / 100 if opens_late else 0.3)
    try:
        yield name
    finally:
        delete(cluster, name)
