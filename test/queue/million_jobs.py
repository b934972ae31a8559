#!/usr/bin/env python3
"""Java, librdkafka and franz-go workers of one share group finish the jobs of three partitions on three nodes, while
leaders, coordinators and workers are killed. It needs javac, mvn and go.

A job is a number and takes a millisecond. A worker rejects the jobs that end in 000, and releases those that end in 001
at their first delivery. Its argument is the brokers. It prints "MILLISECONDS got JOB..." before it acknowledges, and
"MILLISECONDS confirmed JOB..." when the broker has confirmed the accepts.
"""
import argparse
import collections
import json
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time

from support.bench.brokers import kafka_jars
from support.pypi import environment_with
from support.quorum import Quorum
from support.schemas import REQUIREMENTS
from support.wire import eventually

HERE = pathlib.Path(__file__).resolve().parent

OFFSETS = "__consumer_offsets"


def build_clients(folder):
    jars = ":".join(str(jar) for name in ("kafka-clients", "slf4j-api", "lz4-java") for jar in kafka_jars().glob(f"{name}-*.jar"))
    subprocess.run(["javac", "-cp", jars, "-d", folder, HERE / "QueueWorker.java"], check=True, timeout=120)
    subprocess.run(["go", "build", "-o", folder / "franz", "./queue"], cwd=HERE.parent / "eos/franz", check=True, timeout=600)
    return {"java": ["java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{folder}:{jars}", "QueueWorker"],
            "librdkafka": [environment_with("confluent", REQUIREMENTS) / "bin/python", HERE / "queue_worker.py"],
            "franz": [folder / "franz"]}


class Workers:
    def __init__(self, folder, clients, brokers):
        self.folder, self.clients, self.brokers = folder, list(clients.items()), brokers
        self.running, self.started = {}, 0

    def start(self, slot):
        """Kills the slot's present worker."""
        if slot in self.running:
            self.kill(slot)
        client, command = self.clients[slot % len(self.clients)]
        self.started += 1
        name = self.folder / f"{client}-{self.started}"
        with open(f"{name}.out", "w") as out, open(f"{name}.err", "w") as err:
            self.running[slot] = subprocess.Popen([*command, self.brokers], stdin=subprocess.DEVNULL, stdout=out, stderr=err), name

    def kill(self, slot):
        process, _ = self.running.pop(slot)
        process.kill()
        process.wait()

    def assert_alive(self):
        for process, name in self.running.values():
            assert process.poll() is None, f"{name.name} has ended:\n{name.with_suffix('.err').read_text()[-2000:]}"

    def reports(self):
        """(time, word, client, jobs), the earliest first. A kill can cut a worker's last line."""
        rows = []
        for path in self.folder.glob("*.out"):
            for line in path.read_text().split("\n")[:-1]:
                at, word, *jobs = line.split()
                rows.append((int(at), word, path.name.partition("-")[0], list(map(int, jobs))))
        return sorted(rows, key=lambda row: (row[0], row[1] != "got"))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for slot in list(self.running):
            self.kill(slot)


def describe(cluster):
    result = cluster.mq("group", "describe", "workers", "--json", check=False)
    return json.loads(result.stdout) if result.returncode == 0 else {}


def run(cluster, workers, options):
    def reach(count):
        def is_reached():
            workers.assert_alive()
            return sum(row["committed"] or 0 for row in describe(cluster).get("partitions", [])) >= count
        assert eventually(is_reached, 300, 0.3), f"the starts stay below {count}: {describe(cluster).get('partitions')}\n{cluster.logs()}"

    def members():
        workers.assert_alive()
        return [member["clientId"] for member in describe(cluster).get("members", [])]

    for slot in range(options.workers):
        workers.start(slot)
    assert eventually(lambda: len(members()) >= options.workers, 300, 1), f"only {members()} have joined\n{cluster.logs()}"
    began = time.monotonic()
    # Each round has jobs of its own, so that every kill hits busy workers on a machine of any speed.
    for number in range(options.kills):
        jobs = range(options.jobs * number // options.kills, options.jobs * (number + 1) // options.kills)
        for topic in "jobs", "dlq.jobs", OFFSETS:
            cluster.wait_in_sync(topic, 120)
        for partition in range(3):
            cluster.mq("produce", "jobs", "-p", str(partition), "-X", "batch.num.messages=100", input="".join(f"{job}\n" for job in jobs[partition::3]))
        reach(jobs[len(jobs) // 10])
        role, victim = ("the coordinator", cluster.leader(OFFSETS)) if number % 2 else ("a leader", cluster.leader("jobs", random.randrange(3)))
        victim.kill()
        print(f"{time.monotonic() - began:.0f} s: killed {role}", flush=True)
        reach(jobs[len(jobs) // 2])
        for slot in random.sample(range(options.workers), 3):
            workers.start(slot)
        victim.start(120)
    reach(options.jobs)
    print(f"{time.monotonic() - began:.0f} s: all jobs are finished")


def check(reports, letters, count):
    delivered, confirmed, returned = set(), set(), []
    totals = collections.Counter()
    for _, word, client, jobs in reports:
        totals[client, word] += len(jobs)
        if word == "got":
            returned += [(client, job) for job in confirmed.intersection(jobs)]
        (delivered if word == "got" else confirmed).update(jobs)
    for client in "java", "librdkafka", "franz":
        print(f"{client}: {totals[client, 'got']} deliveries, {totals[client, 'confirmed']} confirmed accepts")
        assert totals[client, "confirmed"] > 0
    print(f"{len(letters)} dead letters of {len(set(letters))} jobs")
    for what, wrong in {"were never delivered": set(range(count)) - delivered,
                        "were delivered after a confirmed accept": returned,
                        "were rejected and have no dead letter": set(range(0, count, 1000)) - set(letters),
                        "have a dead letter and were not rejected": [job for job in letters if job % 1000]}.items():
        assert not wrong, f"{len(wrong)} jobs {what}, such as {sorted(wrong)[:10]}"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--jobs", type=int, default=1_000_000)
    parser.add_argument("--workers", type=int, default=50)
    parser.add_argument("--kills", type=int, default=8, help="of nodes; three workers are killed after each")
    options = parser.parse_args()
    if missing := [tool for tool in ("javac", "mvn", "go") if not shutil.which(tool)]:
        print("skipped: install", ", ".join(missing))
        return 77
    folder = pathlib.Path(tempfile.mkdtemp(prefix="mq-jobs-"))
    print(f"after a failure, the workers' output stays in {folder}", flush=True)
    clients = build_clients(folder)
    with Quorum(3, "--set", "offsets.topic.num.partitions=1") as cluster, Workers(folder, clients, cluster.brokers) as workers:
        cluster.create("jobs", partitions=3)
        cluster.create("dlq.jobs", errors_deadletterqueue_group_enable="true")
        cluster.mq("config", "set", "--group", "workers", "share.auto.offset.reset=earliest", "share.delivery.count.limit=10",
                   "errors.deadletterqueue.topic.name=dlq.jobs", "errors.deadletterqueue.copy.record.enable=true")
        run(cluster, workers, options)
        check(workers.reports(), list(map(int, cluster.mq("consume", "dlq.jobs", "-e").stdout.split())), options.jobs)
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
