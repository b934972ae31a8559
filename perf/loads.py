"""The loads of workloads.py."""
import dataclasses
from typing import Literal


@dataclasses.dataclass(frozen=True)
class Load:
    nodes: int = 1  # at least; each has a replica of every partition
    partitions: int = 48
    settings: dict[str, str] | None = None  # of the topic
    client: Literal["franz-go", "java", "rdkafka"] = "franz-go"  # of the producers; the consumers are always franz-go's
    producers: int = 4
    rate: float = 0  # records a second, of all producers together; 0: no limit
    size: int = 1024  # bytes of a value
    keys: int = 0  # different keys; 0: null keys
    window: int = 10_000  # records that a producer sends ahead of their acknowledgements
    batch: int = 16_384  # batch.size
    linger: int = 5  # linger.ms
    codec: str = "none"
    acks: int = -1
    transaction: int = 0  # its records; 0: no transactions
    reconnects: bool = False  # each record comes from a new client
    groups: int = 1
    members: int = 4  # of a group
    commits: bool = False  # a synchronous commit follows each poll
    sessions: bool = True  # fetch sessions
    software: str = "kgo"  # in ApiVersions; mq decompresses its lz4 for software that it does not know
    tls: bool = False
    listings: int = 0  # times a second that one more client lists all topics

    def differences(self, other: object) -> str:
        return " ".join(f"{name}={value}" for name, value in vars(self).items() if value != getattr(other, name, None))


MANY = 1_000_000
PLAIN_MAX = Load(keys=MANY, window=2000)
COMPRESSED_MAX = {
    "lz4-max": dataclasses.replace(PLAIN_MAX, codec="lz4"),
    "zstd-max": dataclasses.replace(PLAIN_MAX, codec="zstd", batch=65_536),
    "snappy-max": dataclasses.replace(PLAIN_MAX, codec="snappy", size=100),
}
LOADS = {
    "keys-max": Load(partitions=288, producers=16, size=300, keys=MANY, window=500, linger=1),  # first, as it warms Kafka fastest
    "keys": Load(partitions=288, rate=15_000, size=300, keys=MANY),
    "crowd": Load(producers=200, rate=4000, size=300, keys=MANY, members=24),
    "wide": Load(partitions=3000, rate=3000, size=300, keys=MANY),
    "no-sessions": Load(partitions=288, rate=2000, size=300, keys=MANY, sessions=False),
    "fan-out": Load(partitions=12, rate=200, keys=MANY, groups=50, members=1),
    "commits": Load(rate=1000, keys=MANY, groups=4, members=6, commits=True),
    "one-by-one": Load(partitions=1, producers=1, window=1, linger=0, groups=0),
    "one-by-one-acks-1": Load(partitions=1, producers=1, window=1, linger=0, acks=1, groups=0),
    "requests": Load(producers=64, keys=MANY, window=1, linger=0, groups=0),
    "one-partition": Load(partitions=1, producers=1, members=1),
    "one-partition-acks-1": Load(partitions=1, producers=1, acks=1, members=1),
    "one-partition-256k": Load(partitions=1, producers=1, batch=262_144, members=1),
    "transaction": Load(partitions=12, producers=1, keys=MANY, transaction=10, members=1),
    "transactions": Load(producers=16, keys=MANY, transaction=50),
    "transactions-wide": Load(nodes=3, partitions=300, producers=4, keys=MANY, size=300, transaction=1000),
    "zstd": Load(rate=20_000, batch=131_072, codec="zstd"),
    "gzip": Load(rate=20_000, batch=131_072, codec="gzip"),
    "plain-max": PLAIN_MAX,
    **COMPRESSED_MAX,
    # Each JVM would compile the producer anew, on the brokers' cores, so one has the window of four.
    **{f"java-{name}": dataclasses.replace(load, client="java", producers=1, window=8000) for name, load in COMPRESSED_MAX.items()},
    **{f"rdkafka-{name}": dataclasses.replace(load, client="rdkafka") for name, load in COMPRESSED_MAX.items()},
    "plain-readers": Load(rate=40_000, batch=131_072, groups=3, software="other"),
    "large": Load(partitions=12, rate=90, size=900_000, window=16, batch=1_000_000),
    "tls": Load(producers=50, rate=10_000, groups=3, tls=True),
    "tls-max": Load(window=2000, batch=131_072, codec="snappy", groups=3, tls=True),
    "retention": Load(settings={"segment.bytes": "2097152", "retention.bytes": "4194304"}, rate=60_000, codec="snappy"),
    "compaction": Load(partitions=6, settings={"segment.bytes": "4194304", "cleanup.policy": "compact"}, rate=60_000, size=300, keys=200_000),
    "reconnects": Load(producers=16, rate=60, linger=0, reconnects=True, tls=True),
    "listings": Load(partitions=3000, rate=300, keys=MANY, listings=100),
    "reference-max": Load(nodes=3, keys=MANY, window=2000, groups=3, members=2),
    "reference-wide": Load(nodes=3, partitions=192, keys=MANY, window=20_000, batch=131_072, linger=50, groups=3, members=2),
    "reference": Load(nodes=3, rate=5000, keys=MANY, window=2000, groups=3, members=2),
}
README_ROWS = {
    "keys-max": "16 producers, keyed records of 300 bytes, 288 partitions",
    "keys": "4 producers of such records, paced",
    "one-by-one": "1 producer that waits for each record",
    "requests": "64 producers that wait for each record",
    "one-partition": "1 producer, 1 partition",
    "lz4-max": "4 producers that compress with lz4, keyed records of 1 KiB",
    "transactions": "16 producers, transactions of 50 records",
    "reference-max": "3 nodes, 3 replicas, keyed records of 1 KiB, 3 groups",
    "reference": "the same, paced",
}
