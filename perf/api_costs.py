#!/usr/bin/env python3
"""What the JSON API costs in a large cluster: response times, the effect on producers, and an idle node.

    perf/api_costs.py [--topics 1000] [--partitions 10] [--groups 1000] [--nodes 1]        MQ_BIN or build/mq

Times every GET route that needs only a topic, partition, group or broker, lists with their largest page too, and the console's
screens in Chromium. Then measures the produce p99 in alternating rounds, without and with a polling console, a scraper
and a search, and prints the ratio.
"""
import argparse
import concurrent.futures
import json
import os
import statistics
import sys
import threading
import time
from collections.abc import Iterator

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "test", "cluster"))
from api import Api, api_node, with_api  # noqa: E402
from fleet import cpu_seconds  # noqa: E402
from node import Node  # noqa: E402
from quorum import Quorum  # noqa: E402
from wire import eventually  # noqa: E402

SUBJECTS = {"topic": "t0", "partition": "0", "group": "g0", "broker": "1"}
NOT_TIMED = ("/search", "/verify", "/objects", "/plan", "/openapi.json")  # they scan data or plan, or need a tiered topic
# The overview of the console, and its two largest lists as well.
CONSOLE = ("/cluster", "/health", "/brokers", "/cluster/samples", "/cluster/disk-forecast", "/topics", "/groups")
CONSOLE_EVERY, SCRAPE_EVERY = 3.0, 5.0
TIME_SCREEN = """async (hash) => {
    const frame = () => new Promise(requestAnimationFrame), began = performance.now();
    location.hash = hash;
    await new Promise((resolve) => addEventListener("hashchange", resolve, {once: true}));
    do await frame(); while ((!document.querySelector("main h1") || document.querySelector(".loading")) && performance.now() < began + 30000);
    await frame();
    return performance.now() - began;
}"""


def measure_idle(seconds: float) -> None:
    with api_node() as node:
        node.api.get("/cluster")
        time.sleep(2)  # the work of the start is not idle work
        before = cpu_seconds(node)
        time.sleep(seconds)
        share = (cpu_seconds(node) - before) / seconds
        print(f"an idle node with the API on: {node.rss_kb() / 1000:.1f} MB, {share:.2%} of a core over {seconds:.0f} s\n")


def commit_offsets(node: Node, number: int, topics: int) -> None:
    node.mq("group", "seek", f"g{number}", f"t{number % topics}=start")


def populate(cluster: Quorum, options: argparse.Namespace) -> None:
    node = cluster[1]
    for first in range(0, options.topics, 100):
        names = [f"t{number}" for number in range(first, min(first + 100, options.topics))]
        node.mq("topic", "create", *names, "-p", str(options.partitions), "-r", "1", timeout=300)
    node.mq("topic", "create", "load", "haystack", "-p", "6", "-r", str(min(options.nodes, 3)))
    assert eventually(lambda: all(row["records"] is not None for row in node.api.items("/topics", limit=1000)), 300, 1)
    node.mq("bench", "produce", "t0", "-n", "1000")
    node.mq("bench", "produce", "haystack", "-n", str(options.search_records), timeout=600)
    commit_offsets(node, 0, options.topics)  # creates the offsets topic
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda number: commit_offsets(node, number, options.topics), range(1, options.groups)))


def timed_targets(api: Api) -> Iterator[str]:
    for path, methods in api.get("/openapi.json")["paths"].items():
        if "get" not in methods or path.endswith(NOT_TIMED):
            continue
        parameters = {parameter["name"]: parameter for parameter in methods["get"].get("parameters", [])}
        if any(parameter.get("required") and (name not in SUBJECTS or parameter["in"] != "path") for name, parameter in parameters.items()):
            continue
        target = path.format(**SUBJECTS)
        yield target
        if "after" in parameters:
            yield f"{target}?limit={parameters['limit']['schema']['maximum']}"
    yield "/metrics"


def measure_routes(api: Api, rounds: int) -> None:
    print("| GET | status | kB | median ms | worst ms |\n|---|---|---|---|---|")
    for target in timed_targets(api):
        times = []
        for _ in range(rounds):
            begin = time.perf_counter()
            response = api.request("GET", target)
            times.append((time.perf_counter() - begin) * 1000)
        print(f"| `{target}` | {response.status} | {len(response.body) / 1000:.0f} | {statistics.median(times):.1f} | {max(times):.1f} |", flush=True)


def measure_screens(node: Node, rounds: int) -> None:
    """From a click on a link until the screen has loaded and is drawn, by the browser's clock."""
    from browser import chromium, open_console  # installs Playwright

    with chromium() as browser, open_console(browser, node) as console:
        console.go("overview")
        console.follow("#/brokers/1")
        screens = console.page.locator(".side nav a").evaluate_all("(links) => links.map((link) => link.hash)")
        screens += ["#/topics/t0", "#/topics/t0/messages", "#/groups/g0", "#/brokers/1"]
        times = [[console.page.evaluate(TIME_SCREEN, screen) for screen in screens] for _ in range(rounds)]
    print("\n| screen | median ms | worst ms |\n|---|---|---|")
    for screen, each in zip(screens, zip(*times, strict=True), strict=True):
        print(f"| `{screen}` | {statistics.median(each):.0f} | {max(each):.0f} |", flush=True)


def poll(api: Api, paths: tuple[str, ...], pause: float, done: threading.Event) -> None:
    while not done.is_set():
        for path in paths:
            response = api.request("GET", path)
            assert response.status == 200, (path, response.body)
        done.wait(pause)


def produce_p99(node: Node, options: argparse.Namespace) -> float:
    result = node.mq("bench", "produce", "load", "--rate", str(options.rate), "--seconds", str(options.seconds), "-X", "linger.ms=0", "-J",
                     timeout=options.seconds + 60)
    return json.loads(result.stdout)["p99_us"] / 1000


def watched_produce_p99(node: Node, options: argparse.Namespace) -> float:
    done = threading.Event()
    watchers = [(CONSOLE, CONSOLE_EVERY), (("/metrics",), SCRAPE_EVERY), (("/topics/haystack/search?key=absent",), 0.0)]
    with concurrent.futures.ThreadPoolExecutor(len(watchers)) as pool:
        running = [pool.submit(poll, Api(node), paths, pause, done) for paths, pause in watchers]
        try:
            p99 = produce_p99(node, options)
        finally:
            done.set()
        for watcher in running:
            watcher.result()
    return p99


def measure_producers(node: Node, options: argparse.Namespace) -> None:
    alone, watched = [], []
    for _ in range(options.rounds):
        alone.append(produce_p99(node, options))
        watched.append(watched_produce_p99(node, options))
    print(f"\nproduce p99 in ms at {options.rate} records/s, by round")
    print("  alone:                                  ", *(f"{p99:.2f}" for p99 in alone))
    print("  with a console, a scraper and a search: ", *(f"{p99:.2f}" for p99 in watched))
    print(f"  ratio of the medians: {statistics.median(watched) / statistics.median(alone):.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--topics", type=int, default=1000)
    parser.add_argument("--partitions", type=int, default=10, help="of each topic")
    parser.add_argument("--groups", type=int, default=1000)
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=10, help="of each produce run")
    parser.add_argument("--rate", type=int, default=1000, help="records of 1 kB a second")
    parser.add_argument("--search-records", type=int, default=200_000, help="the size of the searched topic")
    parser.add_argument("--idle-seconds", type=float, default=30)
    options = parser.parse_args()
    measure_idle(options.idle_seconds)
    with Quorum(options.nodes, prepare=with_api) as cluster:
        populate(cluster, options)
        print(f"{options.nodes} nodes, {options.topics} topics, {options.topics * options.partitions} partitions, {options.groups} groups")
        measure_routes(cluster[1].api, options.rounds)
        measure_screens(cluster[1], options.rounds)
        measure_producers(cluster[1], options)


if __name__ == "__main__":
    main()
