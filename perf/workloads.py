#!/usr/bin/env python3
"""Measures mq and a warm Apache Kafka under the loads of applications, with franz-go as the usual client. It prints Markdown.

  ./dev bench workloads --readme                                     the table of README.md
  ./dev bench workloads --targets mq,old=mq:binary=PATH --only keys  two builds of mq
  ./dev bench workloads --targets mq,one=mq:shards=1 --cloud         a setting, on modelled volumes
  ./dev bench workloads --targets mq,limit --only requests           beside a broker that only syncs
  ./dev bench workloads --targets mq:shards=16 --only wide --threads which thread would limit a large machine

Each figure is the median of the rounds. A ratio is to the last target of its load, and is the median of the rounds' ratios.
  records_s               acknowledged records a second
  cpu_us                  CPU time of all nodes for one record
  p50_ms, p99_ms, max_ms  from when a record was due until it was consumed; only for paced loads
  stored_per_byte         bytes in the segments of one replica for each byte of the records' values
  rss_mb                  memory of all nodes at the end of a run
  jit_share               the part of the CPU time that the JVM's compilers take
With --threads, for mq:
  busiest_us              CPU time of the busiest thread for one record; the progress lines name it
  to_median               that, to the time of the median shard
  ceiling                 records a second at which that thread would never be idle; an estimate"""
import argparse
import contextlib
import dataclasses
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

from cloud import STOP_SIGNALS, stop
from kafka import java_tools
from loads import LOADS, README_ROWS, Load
from support.bench import stored, topics
from support.bench.brokers import BenchError, Target
from support.bench.formatting import number, ratio
from support.bench.load import WARM_JIT_SHARE, Figures, Usage, usage
from support.bench.threads import busiest_thread, thread_times
from support.bench.volumes import CloudVolume, Model, prepare_process
from support.node import ROOT

CLIENTS = ROOT / "build/perf/clients"
COLUMNS = ("records_s", "cpu_us", "p50_ms", "p99_ms", "max_ms", "stored_per_byte", "rss_mb", "jit_share")
THREAD_COLUMNS = ("busiest_us", "to_median", "ceiling")
README_TARGETS = "mq,page-cache=mq:durability=page-cache,kafka"
# Retention and compaction must come round within a short run.
SETTINGS = {"log.retention.check.interval.ms": "2000", "log.cleaner.backoff.ms": "2000", "tls": "clients"}
LIMIT_SETTINGS = {"sync": "true"}
LEAD_IN_SECONDS = 1
JAVA_LEAD_IN_SECONDS = 5  # a new JVM compiles the producer first
WARM_UP_STEP_SECONDS = 3
WARM_UP_STEPS_PER_TOPIC = 8  # limits the size of the topic
WARM_UP_SECONDS_MIN = 15  # are kept for each later load

Rounds = dict[str, list[Figures]]  # by the target's label


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def is_warm(steps: list[Figures]) -> bool:
    """Whether the last two steps gained at most 3 % on the two before them. A paced load can only gain in CPU time."""
    def mean(name: str, some: list[Figures]) -> float:
        return statistics.mean(step[name] for step in some)

    old, new = steps[-4:-2], steps[-2:]
    return (len(steps) >= 4 and mean("jit_share", new) <= WARM_JIT_SHARE
            and mean("records_s", new) <= 1.03 * mean("records_s", old) and mean("cpu_us", new) >= 0.97 * mean("cpu_us", old))


def serves(target: Target, load: Load, nodes: int) -> bool:
    return target.kind != "limit" or (nodes == 1 and not (load.groups or load.transaction or load.tls))


def producer_command(load: Load, brokers: str, topic: str) -> list[str]:
    """A program that produces the lines of its stdin, which have a key, a tab and a value. Empty for franz-go."""
    shared = [f"batch.size={load.batch}", f"linger.ms={load.linger}", f"acks={load.acks}"]
    match load.client:
        case "franz-go":
            return []
        case "java":  # the console producer ignores the property compression.type, and its own timeout is 1.5 s
            properties = [*shared, f"buffer.memory={load.window * load.size}", "request.timeout.ms=30000"]
            return java_tools.command("ConsoleProducer", brokers, "--topic", topic, "--reader-property", "parse.key=true",
                                      "--compression-codec", load.codec, *(f"--command-property={each}" for each in properties))
        case "rdkafka":  # idempotent like the others, so that it too has five requests in flight and fills its batches meanwhile
            properties = [*shared, "enable.idempotence=true", f"queue.buffering.max.messages={load.window}"]
            return ["kcat", "-P", "-b", brokers, "-t", topic, "-K", "\t", "-z", load.codec, *(f"-X{each}" for each in properties)]
    raise BenchError(f"unknown client '{load.client}'")


class Bench:
    """One target, running until the stack closes."""

    def __init__(self, target: Target, nodes: int, given: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.target = dataclasses.replace(target, settings=(LIMIT_SETTINGS if target.kind == "limit" else SETTINGS) | target.settings)
        self.volumes = [CloudVolume(Model.from_options(given), stack) for _ in range(nodes if given.cloud else 0)]
        self.cluster = stack.enter_context(self.target.cluster(nodes, None))
        self.cluster.data |= {node: volume.path / "data" for node, volume in enumerate(self.volumes, 1)}
        self.cluster.start()
        self.reads_threads = given.threads and target.kind == "mq"

    @contextlib.contextmanager
    def topic(self, load: Load) -> Iterator[str]:
        with contextlib.ExitStack() as stack:
            for volume in self.volumes:
                stack.callback(volume.trim)
            topic = topics.create(self.cluster, load.partitions, load.settings)
            stack.callback(topics.delete, self.cluster, topic)
            os.sync()
            yield topic

    @contextlib.contextmanager
    def running(self, load: Load, topic: str) -> Iterator[Callable[[float], Figures]]:
        """Runs the load. The function measures it for so many seconds."""
        ports = self.cluster.tls_ports if load.tls else self.cluster.ports
        argument = {name: value for name, value in vars(load).items() if name not in ("nodes", "settings", "client", "tls")} | {
            "brokers": [f"127.0.0.1:{port}" for port in ports.values()], "topic": topic, "rate": load.rate * load.nodes / len(ports),
            "truststore": str(self.cluster.truststore) if load.tls else "", "command": producer_command(load, self.cluster.brokers, topic)}
        with contextlib.ExitStack() as stack:
            clients = stack.enter_context(subprocess.Popen([CLIENTS, json.dumps(argument)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
            stack.callback(clients.kill)
            self.sample(clients)  # returns once the load runs
            time.sleep(JAVA_LEAD_IN_SECONDS if load.client == "java" else LEAD_IN_SECONDS)
            yield lambda seconds: self.measure(clients, load, seconds)
            clients.communicate()
            if clients.returncode != 0:
                raise BenchError(f"the clients of {self.target.label} ended with {clients.returncode}")

    def run(self, load: Load, seconds: float) -> Figures:
        with self.topic(load) as topic:
            with self.running(load, topic) as measure:
                figures = measure(seconds)
            if not figures["records_s"]:
                raise BenchError(f"{self.target.label} acknowledged no record in {seconds} s")
            return figures | {"stored_per_byte": stored.check_codec(self.cluster, topic, load.codec, load.settings) / load.size}

    def sample(self, clients: subprocess.Popen[bytes]) -> tuple[Usage, Figures]:
        assert clients.stdin and clients.stdout
        used = usage(self.cluster)
        used.time = time.monotonic()  # reading the threads of a busy JVM takes a while
        with contextlib.suppress(BrokenPipeError):
            clients.stdin.write(b"\n")
        if not (line := clients.stdout.readline()):
            raise BenchError(f"the clients of {self.target.label} ended with {clients.wait()}")
        return used, json.loads(line)

    def measure(self, clients: subprocess.Popen[bytes], load: Load, seconds: float) -> Figures:
        before, _ = self.sample(clients)
        threads = thread_times(self.cluster) if self.reads_threads else {}
        time.sleep(seconds)
        after, latencies = self.sample(clients)
        records, cpu_seconds = latencies.pop("records"), after.cpu_seconds - before.cpu_seconds
        busiest: Figures = {}
        if threads and records:
            busiest, names = busiest_thread(threads, thread_times(self.cluster), records)
            say(f"busiest threads, in µs for a record: {names}")
        return (latencies if load.rate else {}) | busiest | {
            "records_s": records / (after.time - before.time), "cpu_us": cpu_seconds * 1e6 / max(records, 1), "rss_mb": after.rss_mb,
            "jit_share": max(0, after.compiler_seconds - before.compiler_seconds) / cpu_seconds if cpu_seconds else 0}

    def warm_up(self, name: str, deadline: float) -> bool:
        """Returns False if the time ran out."""
        steps: list[Figures] = []
        while not is_warm(steps) and time.monotonic() < deadline:
            with self.topic(LOADS[name]) as topic, self.running(LOADS[name], topic) as measure:
                for _ in range(WARM_UP_STEPS_PER_TOPIC):
                    steps.append(measure(WARM_UP_STEP_SECONDS))
                    self.log(f"{name}, warming up", steps[-1])
                    if is_warm(steps) or time.monotonic() >= deadline:
                        break
        return is_warm(steps)

    def log(self, what: str, figures: Figures) -> None:
        say(f"{what} {self.target.label}: " + " ".join(f"{name}={number(figures[name])}" for name in COLUMNS if name in figures))


def take_turns(benches: list[Bench], name: str, given: argparse.Namespace) -> Rounds:
    benches = [bench for bench in benches if serves(bench.target, LOADS[name], len(bench.cluster.ports))]
    rounds: Rounds = {bench.target.label: [] for bench in benches}
    for round_number in range(given.rounds):
        for bench in benches[::-1] if round_number % 2 else benches:
            figures = bench.run(LOADS[name], given.seconds)
            bench.log(name, figures)
            rounds[bench.target.label].append(figures)
    return rounds


def median(runs: list[Figures], column: str) -> str:
    """With three significant digits."""
    if not runs or not all(column in run for run in runs):
        return ""
    value = float(f"{statistics.median(run[column] for run in runs):.3g}")
    return f"{value:,.0f}" if value >= 1000 else number(value)


def full_table(results: dict[str, Rounds], columns: tuple[str, ...]) -> Iterator[list[str]]:
    yield ["load", "target", *columns]
    for name, rounds in results.items():
        *others, base = rounds
        for label in rounds:
            yield [name, label, *(median(rounds[label], column) for column in columns)]
        for label in others:
            yield [name, f"{label}/{base}", *(median(rounds[label], column) and ratio(rounds[label], rounds[base], column) for column in columns)]


def readme_table(results: dict[str, Rounds], labels: list[str]) -> Iterator[list[str]]:
    titles = ["Kafka" if label == "kafka" else label for label in labels]
    yield ["Load", "Figure", *titles, f"CPU time: {titles[0]} to {titles[-1]}"]
    for name, rounds in results.items():
        column, title = ("p99_ms", "p99 in ms") if LOADS[name].rate else ("records_s", "records/s")
        runs = [rounds.get(label, []) for label in labels]
        yield [README_ROWS[name], title, *(median(each, column) for each in runs), ratio(runs[0], runs[-1], "cpu_us") if all(runs) else ""]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench workloads", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--targets", default="mq,kafka", help="[LABEL=]mq|kafka|limit[:SETTING=VALUE...],... (default mq,kafka)")
    parser.add_argument("--only", default="", metavar="REGEX", help="run the loads whose name matches")
    parser.add_argument("--readme", action="store_true", help="print the table of README.md; implies --seconds 3, and adds a target without syncs")
    parser.add_argument("--threads", action="store_true", help="also measure the busiest thread of mq")
    parser.add_argument("--list", action="store_true", help="print the loads; perf/loads.py explains their fields")
    parser.add_argument("--rounds", type=int, default=3, help="runs of each load on each target (default 3)")
    parser.add_argument("--seconds", type=float, default=8, help="measured time of a run (default 8)")
    parser.add_argument("--warm-up-seconds", type=float, default=1800, help="limit of Kafka's warm-up, for each size of cluster (default 1800)")
    parser.add_argument("--nodes", type=int, default=1, help="for loads that have fewer; their paced rates fall in proportion (default 1)")
    parser.add_argument("--cloud", action="store_true", help="give each node a model of a cloud volume (needs root, FUSE and loop devices)")
    Model.add_options(parser, mb_s=125)
    if parser.parse_args().readme:
        parser.set_defaults(seconds=3, targets=README_TARGETS)
    given = parser.parse_args()
    if min(given.rounds, given.seconds, given.nodes) <= 0 or given.warm_up_seconds < 0:
        parser.error("--rounds, --seconds and --nodes must be positive, and --warm-up-seconds must not be negative")
    if not given.cloud and Model.from_options(given) != Model.from_options(parser.parse_args([])):
        parser.error("--mb-s, --iops, --latency-us and --fs need --cloud")
    return given


def measure_all(benches: list[Bench], names: list[str], given: argparse.Namespace) -> tuple[dict[str, Rounds], list[str]]:
    """The rounds of the loads that did not fail, and the loads for which Kafka was not warm."""
    results, cold = {}, []
    warm_up_left = {bench: given.warm_up_seconds for bench in benches if bench.target.kind == "kafka"}
    for index, name in enumerate(names):
        try:
            for bench, left in warm_up_left.items():
                began, later = time.monotonic(), len(names) - index - 1
                if not bench.warm_up(name, began + max(left - later * WARM_UP_SECONDS_MIN, left / (later + 1))):
                    cold.append(name)
                warm_up_left[bench] -= time.monotonic() - began
            results[name] = take_turns(benches, name, given)
        except (BenchError, OSError) as error:
            say(f"{name} FAILED: {error}")
    return results, cold


def main() -> int:
    given = parse_arguments()
    names = [name for name in LOADS if re.search(given.only, name) and (name in README_ROWS or not given.readme)]
    if not names:
        raise BenchError(f"no load matches '{given.only}'; --list names them")
    if given.list:
        print(f"{'(defaults)':21}{Load().differences(None)}", *(f"{name:21}{LOADS[name].differences(Load())}" for name in names), sep="\n")
        return 0
    targets = [Target.parse(text) for text in given.targets.split(",")]
    labels = [target.label for target in targets]
    if len(set(labels)) < len(labels):
        raise BenchError("two targets have the same label; write LABEL=mq or LABEL=kafka")
    if any("tls" in target.settings for target in targets):
        raise BenchError("these loads choose TLS themselves; remove tls from --targets")
    nodes_of = {name: max(LOADS[name].nodes, given.nodes) for name in names}
    for target in targets:
        if not any(serves(target, LOADS[name], nodes_of[name]) for name in names):
            raise BenchError(f"{target.label} serves none of these loads: it is one node, without consumers, transactions or TLS")
    names = [name for name in names if any(serves(target, LOADS[name], nodes_of[name]) for target in targets)]
    if given.cloud:
        prepare_process(given.fs)
    if subprocess.run(["go", "build", "-buildvcs=false", "-o", CLIENTS], cwd=ROOT / "perf/clients").returncode != 0:
        raise BenchError("cannot build perf/clients; its go.mod names the version of Go that it needs")
    results: dict[str, Rounds] = {}
    cold: list[str] = []
    for nodes in sorted({nodes_of[name] for name in names}):
        its_names = [name for name in names if nodes_of[name] == nodes]
        its_targets = [target for target in targets if any(serves(target, LOADS[name], nodes) for name in its_names)]
        try:
            with contextlib.ExitStack() as stack:
                its_results, its_cold = measure_all([Bench(target, nodes, given, stack) for target in its_targets], its_names, given)
                results |= its_results
                cold += its_cold
        except (BenchError, OSError) as error:
            say(f"{', '.join(its_names)} FAILED: {error}")
    header, *rows = readme_table(results, labels) if given.readme else full_table(results, COLUMNS + THREAD_COLUMNS * given.threads)
    for row in [header, ["---"] * len(header), *rows]:
        print("|", " | ".join(row), "|")
    if cold:
        print(f"\nKafka's warm-up reached --warm-up-seconds in these loads, so they may favour mq: {', '.join(cold)}.")
    return 0 if len(results) == len(names) else 1


if __name__ == "__main__":
    for stop_signal in STOP_SIGNALS:
        signal.signal(stop_signal, stop)
    try:
        sys.exit(main())
    except (BenchError, OSError, re.error) as problem:
        sys.exit(f"bench: {problem}")
