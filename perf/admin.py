#!/usr/bin/env python3
"""How long admin commands take on a local broker, from the start of the process to its end, beside kcat -L.

    perf/admin.py [--rounds 50]                   MQ_BIN or build/mq

The broker has 20 topics of 4 partitions and a group. The commands take turns, so that noise meets all alike.
"""
import argparse
import os
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "test", "cluster"))
from node import MQ, Node  # noqa: E402

LINES = ["kcat -L", "mq topic list", "mq topic describe t0", "mq topic offsets t0", "mq topic create new", "mq topic delete new --yes",
         "mq config list -t t0", "mq group list", "mq group describe g", "mq cluster info", "mq cluster health", "mq cluster api-versions"]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=50)
    rounds = parser.parse_args().rounds
    times = {line: [] for line in LINES}
    with Node() as node:
        node.mq("topic", "create", "-p", "4", *(f"t{i}" for i in range(20)))
        node.mq("group", "seek", "g", "t0=start")
        for line in LINES * rounds:
            program, *words = line.split()
            begin = time.perf_counter()
            subprocess.run([MQ if program == "mq" else program, *words, "-b", node.address], stdout=subprocess.DEVNULL, check=True)
            times[line].append((time.perf_counter() - begin) * 1000)
    print("| command | median ms | worst ms |\n|---|---|---|")
    for line, taken in times.items():
        print(f"| `{line}` | {statistics.median(taken):.1f} | {max(taken):.1f} |")


if __name__ == "__main__":
    main()
