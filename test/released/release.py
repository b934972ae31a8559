"""What a release promises: its interface, and what a client can read from its data directories."""
import contextlib
import json
import re
import urllib.request

from support.node import free_port
from support.quorum import Quorum
from support.wire import eventually, read_metadata

TOPICS = ["plain", "zstd", "compacted", "trimmed", "txn"]
JSON_COMMANDS = ["topic list", "topic describe plain", "topic offsets plain", "group list", "group describe readers",
                 "group lag readers", "group export readers", "broker list", "cluster info", "cluster health",
                 "cluster quorum", "cluster features", "config list -t plain", "txn list", "consume plain -n 1"]
# The committed offsets must not expire, however old the release is.
SETTINGS = ["offsets.retention.minutes=52560000", "group.initial.rebalance.delay.ms=0", "log.cleaner.backoff.ms=200",
            "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3"]


def cluster_in(directory, count, **options):
    """A cluster on the data directories n1, n2, ... of `directory`."""
    def prepare(number, node):
        node.data = directory / f"n{number}"
        node.http = f"127.0.0.1:{free_port()}"
        node.arguments += ["--http-listen", node.http]

    return Quorum(count, *(f"--set={setting}" for setting in SETTINGS), prepare=prepare, **options)


@contextlib.contextmanager
def running(directory, count):
    """Node 1 of cluster_in(), once that is healthy. The nodes are killed at the end."""
    with cluster_in(directory, count) as cluster:
        assert eventually(lambda: len(read_metadata(cluster[1].port)[0]) == count, 60), cluster.logs()
        cluster.mq("cluster", "health", "--wait", "60", timeout=90)
        yield cluster[1]
        for node in cluster.nodes.values():
            node.kill()


def output(node, command):
    return node.mq(*command.split()).stdout


def rows(node, command):
    return [json.loads(line) for line in output(node, command if "export" in command else f"{command} -J").splitlines()]


def contents(node):
    found = {"groups": sorted([row["topic"], row["partition"], row["offset"]] for row in rows(node, "group export readers"))}
    for topic in TOPICS:
        records = [[row.get(field) for field in ("partition", "offset", "ts", "key", "value", "headers")]
                   for row in rows(node, f"consume {topic} -e")]
        if topic == "compacted":  # the cleaner may run again, so only the latest value of each key counts
            records = [record for record in {record[3]: record for record in records}.values() if record[4] is not None]
        found[topic] = sorted(records, key=lambda record: record[:2])
        found[f"{topic} settings"] = sorted(output(node, f"config get -t {topic} {name}")
                                            for name in ("retention.ms", "cleanup.policy", "durability"))
    return found


def commands_and_flags(node, path=()):
    text = node.mq(*path, "--help").stdout

    def section(title):
        return text.partition(f"\n{title}:\n")[2].partition("\n\n")[0]

    for flags in re.findall(r"^ {2,6}((?:--?[\w-]+(?:, )?)+)", section("options"), re.M):
        yield from (f"flag {' '.join(path)} {flag}" for flag in flags.split(", "))
    for name in re.findall(r"^  ([a-z][\w-]*)", section("commands"), re.M):
        yield " ".join(["command", *path, name])
        if name not in ("kcat", "help"):
            yield from commands_and_flags(node, (*path, name))


def interface(node):
    """One line for each thing that a script or a client can depend on."""
    found = set(commands_and_flags(node))
    found.update(f"setting {line.split()[0]}" for line in output(node, "serve --print-config").splitlines()[1:] if line[:1].isalpha())
    for api in rows(node, "cluster api-versions"):
        found.update(f"api {api['name']} v{version}" for version in range(api["min"], api["max"] + 1))
    for command in JSON_COMMANDS:
        for row in rows(node, command):
            found.update(f"json {command}: {field} {type(value).__name__}" for field, value in row.items() if value is not None)
    for route in ("/livez", "/readyz", "/metrics"):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{node.http}{route}", timeout=30) as response:
            found.add(f"route {route}")
            found.update(f"metric {name.removesuffix('_total')}" for name in re.findall(r"^# TYPE (\S+)", response.read().decode(), re.M))
    return found
