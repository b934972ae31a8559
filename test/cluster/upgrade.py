#!/usr/bin/env python3
"""A cluster of an older mq becomes one of this one, node by node under load; then it is asked for every record.

    upgrade.py OLD [--rounds 1] [--kill]        OLD: the executable of the commit before (git worktree add, meson setup, ninja)

Half of the time a node of each kind leads the quorum and some partitions, so both schemas of the peers' messages meet in
both directions; with --kill the nodes are killed, not stopped. Topics are created and leaders moved at each step, by a
command of each kind. Needs two executables, so it is no part of a test run: run it when src/peer/*.capnp or a record of
src/metadata/schema/ changes.
"""
import argparse
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from node import MQ  # noqa: E402
from quorum import Quorum  # noqa: E402
from quorum_test import Load, check  # noqa: E402


def upgrade(old, kill, order):
    with Quorum(3, start=False) as cluster:
        for node in cluster.nodes.values():
            node.binary = old
        cluster.start()
        cluster.create("t", partitions=6)
        load = Load(cluster, "t")
        time.sleep(1)
        for step, number in enumerate(order):
            if kill:
                cluster[number].kill()
            else:
                assert cluster[number].stop() == 0, cluster[number].log()
            cluster[number].binary = MQ
            cluster.start()
            cluster.wait_in_sync("t")
            for name, by in ((f"new-{step}", MQ), (f"old-{step}", old)):
                cluster.any().binary_of_commands = by
                cluster.create(name, partitions=3)
                cluster.mq("produce", name, input="1\n2\n3\n")
            for name in (f"{kind}-{earlier}" for kind in ("new", "old") for earlier in range(step)):
                cluster.wait_in_sync(name)
            cluster.mq("leader", "balance")
            time.sleep(1)
            cluster.wait_in_sync("t")
        for node in cluster.nodes.values():
            node.binary_of_commands = MQ
        check(cluster, "t", load.end())
        for step in range(len(order)):
            for name in (f"new-{step}", f"old-{step}"):
                assert sorted(cluster.mq("consume", name, "-e").stdout.split()) == ["1", "2", "3"], name


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--kill", action="store_true")
    options = parser.parse_args()
    for number in range(options.rounds):
        order = [1 + (number + step) % 3 for step in range(3)]
        upgrade(str(pathlib.Path(options.old).resolve()), options.kill, order)
        print(f"round {number + 1}: nodes {order} upgraded, nothing lost", flush=True)


if __name__ == "__main__":
    main()
