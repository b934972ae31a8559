#!/usr/bin/env python3
"""Runs the same scenarios against mq and Apache Kafka in alternating rounds, and prints the ratios.

  ./dev bench kafka                                  mq's defaults against Kafka's defaults (about an hour)
  ./dev bench kafka --only 'n1/wide'                 some scenarios; --list names them
  ./dev bench kafka --targets mq:durability=page-cache:compression.type=producer,kafka      neither syncs nor compresses
  ./dev bench kafka --targets new=mq,old=mq:binary=PATH                                     two builds of mq
  ./dev bench kafka --targets mq:tls=true,kafka:tls=true --only '/(produce|consume)-1k'     both with TLS
  ./dev bench kafka --targets mq,limit,kafka --only first/java-max                          with a broker that stores nothing
  ./dev bench kafka --targets kafka,again=kafka                                             the noise of the method

perf/kafka/README.md explains the method and the figures."""
import argparse
import contextlib
import json
import pathlib
import re
import signal
import sys
import time

import report
from scenarios import SCENARIOS, Run, Scenario, Sizes, warm_up
from support.bench.brokers import BenchError, Target, kafka_jars
from support.bench.formatting import number
from support.bench.load import WARM_JIT_SHARE


class Comparison:
    def __init__(self, targets: list[Target], sizes: Sizes, directory: str | None, warm_up_seconds: float) -> None:
        self.targets, self.sizes, self.directory, self.warm_up_seconds = targets, sizes, directory, warm_up_seconds
        self.results: report.Results = {}
        self.failures = 0
        self.began = time.monotonic()

    def say(self, text: str) -> None:
        print(f"[{time.monotonic() - self.began:5.0f} s] {text}", file=sys.stderr, flush=True)

    def order(self, round_number: int, scenario: Scenario) -> list[Target]:
        targets = [target for target in self.targets if target.kind != "limit" or scenario.has_limit]
        return targets[::-1] if round_number % 2 else targets

    def measure(self, scenario: Scenario, target: Target, run: Run) -> None:
        try:
            figures = scenario.measure(run)
            self.say(f"{scenario.name} {target.label}: " + " ".join(f"{name}={number(figures[name])}" for name in scenario.shown))
        except (BenchError, OSError) as error:
            figures = {}
            self.failures += 1
            self.say(f"{scenario.name} {target.label} FAILED: {error}")
        self.results.setdefault(scenario.name, {}).setdefault(target.label, []).append(figures)

    def warm_up_jvm(self, scenarios: list[Scenario], run: Run) -> None:
        """Repeats the scenarios until the compilers have little to do in each of them."""
        deadline = time.monotonic() + self.warm_up_seconds
        cold = scenarios
        while cold and time.monotonic() < deadline:
            shares = []
            for scenario in cold:
                try:
                    shares.append((scenario, scenario.measure(run)["server_jit_share"]))
                except (BenchError, OSError) as error:  # the rounds count the failure, and the other scenarios still run
                    self.say(f"{scenario.name} failed in the warm-up: {error}")
            self.say("warming up; the compilers' share: " + ", ".join(f"{scenario.name} {share:.2f}" for scenario, share in shares))
            cold = [scenario for scenario, share in shares if share > WARM_JIT_SHARE]
        if cold:
            self.say("Kafka is not fully warm, so the ratios favour mq; raise --warm-up-seconds")

    def on_warm_clusters(self, scenarios: list[Scenario], rounds: int) -> None:
        """All targets run the whole time, so that each stays warm. One is under load at a time."""
        with contextlib.ExitStack() as stack:
            runs = {}
            for target in self.targets:
                if target.kind == "limit" and not any(scenario.has_limit for scenario in scenarios):
                    continue
                self.say(f"starting and warming up {target.label}")
                run = runs[target.label] = Run(stack.enter_context(target.cluster(scenarios[0].nodes, self.directory)), self.sizes)
                run.cluster.start()
                if target.kind != "limit":
                    warm_up(run)
                if target.kind == "kafka":
                    self.warm_up_jvm(scenarios, run)
            for round_number in range(rounds):
                for scenario in scenarios:
                    for target in self.order(round_number, scenario):
                        self.measure(scenario, target, runs[target.label])

    def run(self, scenarios: list[Scenario], rounds: int) -> None:
        for nodes in (1, 3):
            if group := [scenario for scenario in scenarios if scenario.nodes == nodes and not scenario.starts_cluster]:
                self.on_warm_clusters(group, rounds)
        for round_number in range(rounds):
            for scenario in (scenario for scenario in scenarios if scenario.starts_cluster):
                for target in self.order(round_number, scenario):
                    with target.cluster(scenario.nodes, self.directory) as cluster:
                        self.measure(scenario, target, Run(cluster, self.sizes))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench kafka", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--targets", default="mq,kafka", help="[LABEL=]mq|kafka|limit[:SETTING=VALUE...],...; ratios are to the last one")
    parser.add_argument("--only", default="", metavar="REGEX", help="run the scenarios whose name matches")
    parser.add_argument("--list", action="store_true", help="print the names of the scenarios")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=5, help="duration of a produce run (default 5)")
    parser.add_argument("--latency-seconds", type=float, default=8, help="duration of a latency run (default 8)")
    parser.add_argument("--warm-up-seconds", type=float, default=300, help="no warm-up pass of Kafka begins after this (default 300)")
    parser.add_argument("--max-mb", type=int, default=1500, help="a produce run ends early at this size (default 1500)")
    parser.add_argument("--fill-mb", type=int, default=1000, help="size of the topic that is consumed (default 1000)")
    parser.add_argument("--dir", help="an existing directory on the disk to measure, with 35 GB free (default: the temporary directory)")
    parser.add_argument("--out", type=pathlib.Path, metavar="FILE", help="also write the figures of every round as JSON")
    given = parser.parse_args()
    if min(given.rounds, given.seconds, given.latency_seconds, given.max_mb, given.fill_mb) <= 0:
        parser.error("rounds, durations and sizes must be positive")
    return given


def main() -> int:
    given = parse_arguments()
    scenarios = [scenario for scenario in SCENARIOS if re.search(given.only, scenario.name)]
    if not scenarios:
        raise BenchError(f"no scenario matches '{given.only}'; --list names them")
    if given.list:
        print(*(scenario.name for scenario in scenarios), sep="\n")
        return 0
    targets = [Target.parse(text) for text in given.targets.split(",")]
    labels = [target.label for target in targets]
    if len(set(labels)) < len(labels):
        raise BenchError("two targets have the same label; write LABEL=mq or LABEL=kafka")
    sizes = Sizes(given.seconds, given.latency_seconds, given.max_mb, given.fill_mb)
    comparison = Comparison(targets, sizes, given.dir, given.warm_up_seconds)
    if any(target.kind == "kafka" for target in targets):
        comparison.say(f"Kafka's jars are in {kafka_jars()}")  # fetched here, outside any measurement
    comparison.run(scenarios, given.rounds)
    print(report.table(comparison.results, scenarios, labels))
    if given.out:
        given.out.write_text(json.dumps(comparison.results, indent=1))
    return 1 if comparison.failures else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # unwinds, which stops the brokers
    try:
        sys.exit(main())
    except (BenchError, OSError, re.error) as problem:
        sys.exit(f"bench: {problem}")
