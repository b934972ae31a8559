"""A load on a cluster, and checks of what its nodes have replicated."""
import contextlib
import json
import re
import subprocess
import threading
import time

from support import records
from support.node import MQ, free_port
from support.quorum import Quorum


def check_replication(cluster):
    cluster.create("t", partitions=2, replicas=2, min_insync_replicas=2)
    cluster.wait_in_sync("t", replicas=2)
    for partition in "01":
        cluster.mq("produce", "t", "-p", partition, input="copied\n")


def move_a_broker(binary):
    """The cluster runs `binary`. One broker returns at another address, with the binary under test."""
    with Quorum(1, brokers=2, prepare=lambda _, node: setattr(node, "binary", binary)) as cluster:
        cluster.create("earlier", replicas=2)
        cluster.wait_in_sync("earlier", replicas=2)
        cluster[2].stop()
        cluster[2].binary, cluster[2].peer_port = MQ, free_port()
        cluster[2].start()
        check_replication(cluster)


class Load:
    """Numbered lines by one `mq produce`, acks=all; what was not acknowledged at the end is an error."""

    def __init__(self, cluster, topic, per_second=200, flags=()):
        self.cluster, self.topic, self.sent, self.stopping = cluster, topic, 0, False
        self.process = subprocess.Popen([MQ, "produce", topic, "-b", cluster.brokers, "-X", "acks=all", "-X", "enable.idempotence=true",
                                         "-X", "linger.ms=5", *flags], stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.thread = threading.Thread(target=self.run, args=(per_second,), daemon=True)
        self.thread.start()

    def run(self, per_second):
        try:
            while not self.stopping:
                self.process.stdin.write(f"{self.sent:08d}\n")
                self.process.stdin.flush()
                self.sent += 1
                time.sleep(1 / per_second)
        except BrokenPipeError:
            pass

    def end(self, within=60):
        self.stopping = True
        self.thread.join(10)
        with contextlib.suppress(BrokenPipeError):  # it has ended, and says why
            self.process.stdin.close()
        error = self.process.stderr.read()
        code = self.process.wait(within)
        assert code == 0, f"produce ended with {code}:\n{error}\n{self.cluster.logs()}"
        return self.sent


def read_all(cluster, topic):
    return cluster.mq("consume", topic, "-e", timeout=60).stdout.split()


def check(cluster, topic, count):
    lines = sorted(read_all(cluster, topic))
    wanted = [f"{n:08d}" for n in range(count)]
    if lines != wanted:
        lost = sorted(set(wanted) - set(lines))
        time.sleep(2)
        again = read_all(cluster, topic)
        raise AssertionError(f"{len(lines)} lines of {count}, {len(lost)} lost ({lost[:3]}..{lost[-3:]}), {len(lines) - len(set(lines))} doubled; "
                             f"2 s later {len(set(wanted) - set(again))} lost\n{cluster.logs()}")


def quorum_rows(cluster):
    """The leader, and node -> role, as the brokers tell it."""
    lines = cluster.mq("cluster", "quorum").stdout.splitlines()
    rows = [line.split() for line in lines[2:]]
    return int(re.match(r"leader (-?\d+)", lines[0]).group(1)), {int(row[0]): row[1] for row in rows}


def watched(number, node):
    node.http = f"127.0.0.1:{free_port()}"
    node.arguments += ["--http-listen", node.http, "--set", f"broker.rack=rack{number}", "--set", f"shards={1 + number % 3}"]


def send(node, topic, value, acks=-1, partition=0, timeout=10):
    """One record to one broker, without a retry: the error code."""
    with records.Client(node.port, timeout, node.host) as client:
        client.send(records.produce(topic, partition, records.batch([value], int(time.time() * 1000)), acks, 1))
        return records.produced(client.receive())[1]


def busiest(cluster):
    return [json.loads(line) for line in cluster.mq("leader", "hot", "-J").stdout.splitlines()]
