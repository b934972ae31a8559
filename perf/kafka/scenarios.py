"""What the benchmark measures. The names start with first/ or n1/ (one node), n3/ (three nodes) or life/ (a new cluster each time)."""
import concurrent.futures
import contextlib
import dataclasses
import functools
import subprocess
import threading
import time
from collections.abc import Callable

import java_tools
from support.bench import load, stored, topics
from support.bench.brokers import BenchError, Cluster, Kafka
from support.bench.load import Figures

THROUGHPUT = ["mb_s", "server_cpu_s_per_gb", "client_cpu_s_per_gb", "server_rss_peak_mb", "server_write_per_byte", "server_jit_share"]
LATENCY = ["ack_p50_us", "ack_p99_us", "ack_p999_us", "e2e_p50_us", "e2e_p99_us", "e2e_p999_us", "server_cpu_cores", "late_sends",
           "server_jit_share"]
SERVER = ["server_cpu_s_per_gb", "server_rss_peak_mb", "server_jit_share"]
FAILOVER_FAULTS = ["failed", "unrecovered_partitions", "acked_lost", "duplicates"]
FSYNC = {"flush.messages": "1"}  # both brokers then sync before they acknowledge


@dataclasses.dataclass(frozen=True)
class Sizes:
    seconds: float
    latency_seconds: float
    max_mb: int
    fill_mb: int


@dataclasses.dataclass
class Run:
    cluster: Cluster
    sizes: Sizes
    filled_topic: str = ""  # what the consume scenarios read


@dataclasses.dataclass(frozen=True)
class Scenario:
    name: str
    shown: list[str]
    measure: Callable[[Run], Figures]
    has_limit: bool = False  # it also runs against the broker that stores nothing

    @property
    def nodes(self) -> int:
        return 3 if self.name.startswith("n3/") or self.name.endswith("-rf3") else 1

    @property
    def starts_cluster(self) -> bool:
        return self.name.startswith("life/")


def warm_up(run: Run) -> None:
    """Fills the topic for the consume scenarios, and gives a JVM some of each kind of work."""
    run.filled_topic = topics.create(run.cluster)
    time.sleep(1)
    load.run(run.cluster, run.filled_topic, f"rawproduce --max-mb {run.sizes.fill_mb} --seconds 60")
    stored.check_codec(run.cluster, run.filled_topic, "none")
    with topics.temporary(run.cluster) as topic:
        load.run(run.cluster, topic, f"produce --seconds 3 --max-mb {min(400, run.sizes.fill_mb)}")
        load.run(run.cluster, topic, "consume --seconds 60")
        load.run(run.cluster, topic, "latency --rate 2000 --seconds 3 --warmup 1")


def produce(name: str, arguments: str, partitions: int = 6, settings: dict[str, str] | None = None, codec: str = "none") -> Scenario:
    sent = stored.MQ_LZ4 if codec == "lz4" and arguments.startswith("raw") else codec  # mq's library builds the raw batches

    def measure(run: Run) -> Figures:
        with topics.temporary(run.cluster, partitions, settings) as topic:
            figures = load.measure(run.cluster, topic, f"{arguments} --compression {codec} --seconds {run.sizes.seconds} --max-mb {run.sizes.max_mb}")
            stored.check_codec(run.cluster, topic, sent, settings)
            return figures

    return Scenario(name, THROUGHPUT, measure)


def consume(name: str, arguments: str) -> Scenario:
    return Scenario(name, THROUGHPUT, lambda run: load.measure(run.cluster, run.filled_topic, f"{arguments} --seconds 60"))


def latency(name: str, arguments: str, partitions: int = 6, settings: dict[str, str] | None = None) -> Scenario:
    def measure(run: Run) -> Figures:
        with topics.temporary(run.cluster, partitions, settings) as topic:
            return load.measure(run.cluster, topic, f"latency {arguments} --seconds {run.sizes.latency_seconds}")

    return Scenario(name, LATENCY, measure)


def java_produce(name: str, partitions: int, records: int, rate: int, is_random: bool = False,
                 settings: dict[str, str] | None = None) -> Scenario:
    def measure(run: Run) -> Figures:
        with topics.temporary(run.cluster, partitions, settings) as topic:
            figures = load.measure_work(run.cluster, lambda: java_tools.produce(run.cluster, topic, records, rate, is_random))
            if not is_random:
                stored.check_codec(run.cluster, topic, "none", settings)
            return figures

    return Scenario(name, (["mb_s"] if rate < 0 else ["ack_mean_ms", "ack_p99_ms"]) + SERVER, measure,
                    has_limit=rate < 0 and not settings and not name.startswith("n3/"))


def java_consume(name: str, tool: Callable[[Cluster, str, int], Figures], records_per_mb: int = 950) -> Scenario:
    def measure(run: Run) -> Figures:
        return load.measure_work(run.cluster, lambda: tool(run.cluster, run.filled_topic, run.sizes.fill_mb * records_per_mb))

    return Scenario(name, ["mb_s", *SERVER], measure)


def java_consume_new(run: Run) -> Figures:
    """The first read of what the Java producer has just written."""
    records = run.sizes.fill_mb * 600
    with topics.temporary(run.cluster, 16) as topic:
        java_tools.produce(run.cluster, topic, records, -1)
        return load.measure_work(run.cluster, lambda: java_tools.consume(run.cluster, topic, records))


def lagging_groups(run: Run) -> Figures:
    """Three groups start to read when all is written."""
    with topics.temporary(run.cluster) as topic:
        load.run(run.cluster, topic, f"{WIDE} --max-mb {run.sizes.fill_mb} --seconds 60")
        return load.measure(run.cluster, topic, "consume --group --consumers 3 --seconds 60")


def pipeline(run: Run) -> Figures:
    """Three of Java's groups follow Java's producer. The figures begin when the groups have joined."""
    records = 400_000
    with topics.temporary(run.cluster, 30) as topic, concurrent.futures.ThreadPoolExecutor() as pool:
        readers = [pool.submit(java_tools.consume, run.cluster, topic, records) for _ in range(3)]
        time.sleep(6)

        def work() -> Figures:
            figures = java_tools.produce(run.cluster, topic, records, 20_000)
            for reader in readers:
                reader.result()
            return figures

        return load.measure_work(run.cluster, work)


def sustained(run: Run) -> Figures:
    """It lasts long enough for the disk to limit a broker that does not sync."""
    with topics.temporary(run.cluster) as topic:
        return load.measure(run.cluster, topic, f"rawproduce --connections 2 --seconds {8 * run.sizes.seconds} --max-mb {20 * run.sizes.max_mb}")


def fan_out(run: Run) -> Figures:
    """Three readers follow one writer: two of kcat, and the one of loadgen."""
    with topics.temporary(run.cluster) as topic, contextlib.ExitStack() as stack:
        command = ["kcat", "-Cq", "-b", *run.cluster.load_flags[1:], "-t", topic, "-f", ""]
        readers = [stack.enter_context(subprocess.Popen(command)) for _ in range(2)]
        for reader in readers:
            stack.callback(reader.kill)
        figures = load.measure(run.cluster, topic, f"latency --rate 50000 --linger-ms 5 --warmup 0 --seconds {run.sizes.latency_seconds}")
        if any(reader.poll() is not None for reader in readers):
            raise BenchError("kcat ended before the load")
    return figures


def restart_seconds(cluster: Cluster, topic: str) -> float:
    cluster.stop()
    began = time.monotonic()
    cluster.start()
    topics.wait_for_leaders(cluster, topic)
    topics.wait_for_first_ack(cluster, topic)
    return time.monotonic() - began


def start(run: Run) -> Figures:
    began = time.monotonic()
    run.cluster.start()
    topic = topics.create(run.cluster, 1)
    topics.wait_for_first_ack(run.cluster, topic)
    figures = {"first_start_s": time.monotonic() - began, "restart_s": restart_seconds(run.cluster, topic)}
    time.sleep(2)
    before = load.usage(run.cluster)
    time.sleep(4)
    after = load.usage(run.cluster)
    return figures | {"idle_rss_mb": after.rss_mb, "idle_cpu_cores": (after.cpu_seconds - before.cpu_seconds) / (after.time - before.time)}


def many_partitions(count: int) -> Scenario:
    def measure(run: Run) -> Figures:
        run.cluster.start()
        before = load.usage(run.cluster)
        topic = topics.create(run.cluster, count)
        created = time.monotonic()
        time.sleep(1)
        return {"all_leaders_s": created - before.time, "added_rss_mb": load.usage(run.cluster).rss_mb - before.rss_mb,
                "restart_s": restart_seconds(run.cluster, topic)}

    return Scenario(f"life/partitions-{count}", ["all_leaders_s", "added_rss_mb", "restart_s"], measure)


def active_partitions(run: Run) -> Figures:
    """A first load gives every partition its files."""
    run.cluster.start()
    topic = topics.create(run.cluster, 5000)  # Kafka refuses 10,000 in one request
    topics.grow(run.cluster, topic, 10_000)
    if isinstance(run.cluster, Kafka):
        time.sleep(60)  # it names a leader before that has opened its logs
    load.run(run.cluster, topic, f"{WIDE} --seconds 120 --max-mb 400")
    return load.measure(run.cluster, topic, f"{WIDE} --seconds {4 * run.sizes.seconds} --max-mb {run.sizes.max_mb}")


def kill_under_load(run: Run) -> Figures:
    """Small batches at full speed keep mq's journal full."""
    run.cluster.start()
    topic = topics.create(run.cluster, 100)
    killer = threading.Timer(run.sizes.seconds, run.cluster.processes[0].kill)
    killer.start()
    with contextlib.suppress(BenchError):  # the load ends with its broker
        load.run(run.cluster, topic, f"{WIDE} --seconds {run.sizes.seconds + 10} --max-mb 10000")
    killer.join()
    return {"restart_s": restart_seconds(run.cluster, topic)}


def kill_leader(cluster: Cluster, arguments: str) -> Figures:
    return load.run(cluster, topics.create(cluster), f"failover --rate 2000 --pids {','.join(map(str, cluster.pids))} {arguments}")


def failover(run: Run) -> Figures:
    run.cluster.start()
    load.run(run.cluster, topics.create(run.cluster), "latency --rate 2000 --seconds 2 --warmup 1")
    return kill_leader(run.cluster, "--seconds 20 --kill-after 4")


WIDE = "rawproduce --batch-size 16384 --connections 8"
ONE_AT_A_TIME = "--threads 16 --command-property share.acquire.mode=record_limit --command-property max.poll.records=1"
SCENARIOS = [
    java_produce("first/java-max", partitions=16, records=900_000, rate=-1),
    java_produce("first/java-random", partitions=16, records=900_000, rate=-1, is_random=True),
    java_produce("first/java-equal", partitions=16, records=300_000, rate=-1, settings=FSYNC | {"compression.type": "lz4"}),
    java_produce("first/java-paced", partitions=100, records=120_000, rate=10_000),
    Scenario("first/java-consume", ["mb_s", *SERVER], java_consume_new),
    Scenario("first/lagging-groups", THROUGHPUT, lagging_groups),
    Scenario("first/pipeline", ["ack_mean_ms", "ack_p99_ms", *SERVER], pipeline),
    Scenario("first/sustained", THROUGHPUT, sustained),
    Scenario("first/fan-out", SERVER, fan_out),
    produce("n1/rawproduce-1k", "rawproduce --connections 2"),
    produce("n1/rawproduce-1k-16kbatch", "rawproduce --connections 2 --batch-size 16384"),
    produce("n1/rawproduce-100b", "rawproduce --connections 2 --size 100 --batch-size 65536"),
    produce("n1/rawproduce-1k-lz4", "rawproduce --connections 2", codec="lz4"),
    produce("n1/rawproduce-1k-fsync", "rawproduce --connections 2", settings=FSYNC),
    produce("n1/wide-100p", WIDE, partitions=100),
    produce("n1/wide-1000p", WIDE, partitions=1000),
    produce("n1/produce-1k-acks-all", "produce"),
    produce("n1/produce-1k-acks-1", "produce --acks 1"),
    produce("n1/produce-100b-acks-all", "produce --size 100"),
    produce("n1/produce-1k-lz4", "produce", codec="lz4"),
    produce("n1/produce-1k-zstd", "produce", codec="zstd"),
    consume("n1/consume-1k-assign", "consume"),
    consume("n1/consume-1k-group", "consume --group"),
    consume("n1/consume-1k-3groups", "consume --group --consumers 3"),
    consume("n1/rawconsume-1k", "rawconsume"),
    consume("n1/rawconsume-1k-x3", "rawconsume --consumers 3"),
    consume("n1/rawconsume-1k-lz4", "rawconsume --software librdkafka"),
    java_consume("n1/java-consume", java_tools.consume),
    java_consume("n1/share-batches", functools.partial(java_tools.share_consume, arguments="--threads 4")),
    java_consume("n1/share-single", functools.partial(java_tools.share_consume, arguments=ONE_AT_A_TIME), records_per_mb=20),
    latency("n1/latency-1k-per-s", "--rate 1000"),
    latency("n1/latency-10k-per-s", "--rate 10000 --linger-ms 1"),
    latency("n1/latency-1k-per-s-fsync", "--rate 1000", settings=FSYNC),
    latency("n1/wide-latency-100p", "--rate 5000 --linger-ms 1", partitions=100),
    java_produce("n3/java-max", partitions=16, records=400_000, rate=-1),
    java_produce("n3/java-paced", partitions=12, records=120_000, rate=10_000),
    produce("n3/produce-1k-rf3", "produce"),
    produce("n3/rawproduce-1k-rf3", "rawproduce"),
    produce("n3/wide-100p-rf3", WIDE, partitions=100),
    consume("n3/consume-1k-assign", "consume"),
    consume("n3/rawconsume-1k", "rawconsume"),
    latency("n3/latency-1k-per-s-rf3", "--rate 1000"),
    latency("n3/latency-10k-per-s-rf3", "--rate 10000 --linger-ms 1"),
    Scenario("life/start", ["first_start_s", "restart_s", "idle_rss_mb", "idle_cpu_cores"], start),
    Scenario("life/kill-under-load", ["restart_s"], kill_under_load),
    many_partitions(1000),
    many_partitions(5000),
    Scenario("life/wide-10000p", THROUGHPUT, active_partitions),
    Scenario("life/failover-rf3", ["recovery_ms", "max_gap_ms", "max_gap_other_ms", *FAILOVER_FAULTS], failover),
]
