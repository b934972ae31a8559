"""Brokers to measure beside each other: one node of mq or Kafka, started by kafka/brokers.py."""
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "kafka"))
import brokers  # noqa: E402


def add_options(parser, targets="mq,kafka"):
    parser.add_argument("--targets", default=targets)
    parser.add_argument("--mq", default="build/mq")
    parser.add_argument("--dir", default=None, help="where the brokers keep their data")


def cpu_seconds(pids):
    total = 0
    for pid in pids:
        with open(f"/proc/{pid}/stat") as f:
            fields = f.read().rsplit(")", 1)[1].split()
        total += int(fields[11]) + int(fields[12])
    return total / os.sysconf("SC_CLK_TCK")


class Target:
    """One node, its data in a directory of its own. `options` are those of add_options()."""

    def __init__(self, name, options, durability="page-cache"):
        self.name, self.options, self.durability = name, options, durability
        self.cluster = None

    def up(self):
        if self.name == "mq":
            settings = {"binary": os.path.abspath(self.options.mq), "durability": self.durability, "compression.type": "producer"}
        else:
            settings = {"log.flush.interval.messages": "1"} if self.durability == "fsync" else {}
        self.cluster = brokers.KINDS[self.name](settings, 1, self.options.dir)
        self.cluster.start()
        self.address, self.port, self.pids = self.cluster.brokers, self.cluster.ports[1], self.cluster.pids

    def down(self):
        if self.cluster:
            self.cluster.close()

    def mq(self, *arguments, **options):
        return subprocess.run([os.path.abspath(self.options.mq), *arguments, "-b", self.address], check=True, capture_output=True, text=True, **options)

    def __enter__(self):
        try:
            self.up()
        except BaseException:
            self.down()
            raise
        return self

    def __exit__(self, *_):
        self.down()
