"""Workers of `mq consume --share` run a mixed workload while they and the brokers restart and partitions move.

The jobs write a journal, which is compared with a model afterwards. The seed chooses the jobs and the faults, but not
their exact timing. MQ_SEED=N repeats one.
"""
import collections
import concurrent.futures
import dataclasses
import itertools
import json
import math
import os
import random
import signal
import time

from support.quorum import Quorum
from support.shell import Shell
from support.wire import eventually

TOPICS = {"one": 1, "three": 3, "seven": 7}
SLOTS = [1, 3, 4, 4]  # of each worker
LIMIT, SUSPECT_FROM, BACKOFF = 5, 4, 0.2  # attempts, and seconds after the first
IDLE_MAX = 2.0
SETTLING = 3.0  # for a worker to join, or to find a new leader
WEIGHTS = {"short": 72, "long": 10, "flaky": 10, "failing": 2, "rejected": 3, "hanging": 1, "poison": 2}
GOOD = {"short", "long", "flaky"}
JOB = """read -r name kind seconds
note() { echo "$1 $name $WORKER $$ $MQ_DELIVERY_COUNT $(date +%s.%N) $2" >> journal; }
note start -
case $kind in
  flaky) test $MQ_DELIVERY_COUNT -gt 1 || (exit 75) ;;
  failing) (exit 75) ;;
  rejected) false ;;
  hanging) timeout --foreground -s KILL 1.5 sleep 600 ;;
  poison) sleep $seconds; kill -9 0 ;;
  *) sleep $seconds ;;
esac
code=$?; note end $code; exit $code
"""


@dataclasses.dataclass
class Worker:
    slots: int
    process: object
    began: float
    stopping: float = math.inf  # it fetches nothing from then on
    ended: float = math.inf


@dataclasses.dataclass
class Run:
    job: str
    worker: int
    attempt: int
    began: float
    ended: float
    code: int | None = None  # None: it died with its worker


def overlaps(began, ended, spans):
    return any(first < ended and began < last for first, last in spans)


class Workload:
    def __init__(self, cluster, sh, seed):
        self.cluster, self.sh, self.seed = cluster, sh, seed
        self.kinds, self.produced = {}, {}  # by job; the time is that of the acknowledgement
        self.workers, self.current = [], {}
        self.failovers, self.stalls = [], []
        self.is_over = False

    def runs(self):
        runs = {}
        for line in (self.sh.home / "journal").read_text().split("\n")[:-1]:
            word, job, worker, pid, attempt, at, code = line.split()
            if word == "start":
                runs[job, worker, pid] = Run(job, int(worker), int(attempt), float(at), self.workers[int(worker)].ended)
            else:
                runs[job, worker, pid].ended, runs[job, worker, pid].code = float(at), int(code)
        return sorted(runs.values(), key=lambda run: run.began)

    def supervise(self):
        """Replaces the workers that have ended or are stopping, and notes when this machine stands still."""
        before = time.time()
        while not self.is_over:
            for worker in self.workers:
                if worker.ended == math.inf and worker.process.poll() is not None:
                    assert worker.process.returncode in (-9, -15, 143) or worker.stopping < math.inf or overlaps(
                        worker.began, time.time(), self.failovers), self.sh("tail -n 5 said")
                    worker.ended = time.time()
            for place, slots in enumerate(SLOTS):
                if place not in self.current or min(self.current[place].stopping, self.current[place].ended) < math.inf:
                    line = f"WORKER={len(self.workers)} exec mq consume {' '.join(TOPICS)} --share g --jobs {slots} --exec '. ./job'"
                    self.workers.append(Worker(slots, self.sh.start(line + " >> said 2>&1"), time.time()))
                    self.current[place] = self.workers[-1]
            time.sleep(0.05)
            if (now := time.time()) - before > 0.7:
                self.stalls.append((before, now))
            before = now

    def produce(self, until):
        chance = random.Random(f"{self.seed} jobs")
        kinds = itertools.chain(WEIGHTS, iter(lambda: chance.choices(list(WEIGHTS), WEIGHTS.values())[0], None))
        while time.time() < until:
            topic = chance.choice(list(TOPICS))
            jobs = {f"job{len(self.kinds) + n}": next(kinds) for n in range(chance.randint(1, 4))}
            self.kinds |= jobs
            text = "".join(f"{job} {kind} {chance.uniform(*(3, 6) if kind == 'long' else (0, 0.4)):.2f}\n" for job, kind in jobs.items())
            sent = self.cluster[1].mq("produce", topic, "-p", str(chance.randrange(TOPICS[topic])), "-b", self.cluster.brokers,
                                      input=text, check=False)
            if sent.returncode == 0:
                self.produced |= dict.fromkeys(jobs, time.time())
            time.sleep(chance.uniform(0.1, 0.7))

    def disturb(self, until):
        chance = random.Random(f"{self.seed} faults")
        faults = [self.stop_worker, self.kill_worker, self.move_follower, self.move_leader, self.restart_broker]
        while time.time() < until:
            for fault in chance.sample(faults, len(faults)):
                time.sleep(chance.uniform(2, 4))
                fault(chance)

    def stop_worker(self, chance):
        worker = self.current[chance.randrange(len(SLOTS))]
        worker.stopping = time.time()
        worker.process.terminate()

    def kill_worker(self, chance):
        worker = self.current[chance.randrange(len(SLOTS))]
        # A kill of a worker that runs a suspect looks like the suspect's fault.
        is_spared = any(self.workers[run.worker] is worker and run.code is None and run.attempt >= SUSPECT_FROM for run in self.runs())
        if not is_spared and worker.process.poll() is None:
            os.killpg(worker.process.pid, signal.SIGKILL)

    def move_follower(self, chance):
        topic = chance.choice(list(TOPICS))
        plan = [{"topic": topic, "partition": index, "replicas": [row["leader"], 6 - sum(row["replicas"])]}
                for index, row in self.cluster.describe(topic).items()]
        self.cluster.mq("reassign", "apply", "--wait", "60", input=json.dumps({"version": 1, "partitions": plan}))
        self.cluster.wait_in_sync(topic, 60, replicas=2)

    def move_leader(self, chance):
        topic = chance.choice(list(TOPICS))
        index, row = chance.choice(sorted(self.cluster.describe(topic).items()))
        self.fail_over(lambda: self.cluster.mq("leader", "transfer", f"{topic}:{index}", "--to", str(sum(row["replicas"]) - row["leader"])))

    def restart_broker(self, chance):
        node, is_clean = self.cluster[chance.randint(1, 3)], chance.random() < 0.7

        def restart():
            node.stop() if is_clean else node.kill()
            node.start()
        self.fail_over(restart)

    def fail_over(self, cause):
        self.failovers.append([time.time(), math.inf])
        cause()
        self.cluster.wait_in_sync("__consumer_offsets", 60)
        for topic in TOPICS:
            self.cluster.wait_in_sync(topic, 60, replicas=2)
        self.failovers[-1][1] = time.time() + SETTLING

    def is_drained(self):
        rows = self.cluster.mq("group", "lag", "g", "-J", check=False).stdout.splitlines()
        return [json.loads(row)["lag"] for row in rows] == [0] * sum(TOPICS.values())

    def run(self, seconds):
        until = time.time() + seconds
        with concurrent.futures.ThreadPoolExecutor() as threads:
            supervisor = threads.submit(self.supervise)
            try:
                for thread in [threads.submit(self.produce, until), threads.submit(self.disturb, until)]:
                    thread.result()
                is_drained = eventually(lambda: supervisor.done() or self.is_drained(), 180, 0.5)
            finally:
                self.is_over = True
            supervisor.result()
        assert is_drained, self.sh("mq share locks g")
        for worker in self.workers:
            worker.stopping = min(worker.stopping, time.time())
            worker.process.terminate()
        for worker in self.workers:
            worker.process.wait(60)
            worker.ended = min(worker.ended, time.time())


def check_outcomes(load, runs, letters):
    for job in load.produced:
        own = [run for run in runs if run.job == job]
        if load.kinds[job] in GOOD:
            assert any(run.code == 0 for run in own) and job not in letters, f"a good job was not done: {own}"
        else:
            assert job in letters, f"a bad job has no dead letter: {own}"
        for first, second in itertools.pairwise(own):
            has_excuse = overlaps(first.began - SETTLING, second.began, load.failovers) or load.workers[first.worker].ended < second.began + 1
            assert first.code != 0 or has_excuse, f"a job was repeated although its leader and its worker stayed: {own}"


def check_neighbours(load, runs):
    running, latest, suspects = collections.defaultdict(list), {}, []
    for run in runs:
        before = latest.get((run.job, run.attempt - 1))
        latest[run.job, run.attempt] = run
        if run.attempt >= SUSPECT_FROM and before and before.code is None:  # a release makes no suspect
            suspects.append(run)
        others = running[run.worker] = [other for other in running[run.worker] if other.ended > run.began]
        assert all(other.job != run.job for other in others), f"a worker ran a record beside itself: {run}, {others}"
        assert not others or all(one not in suspects for one in [run, *others]), f"a suspect did not run alone: {run}, {others}"
        assert len(others) < load.workers[run.worker].slots, (run, others)
        others.append(run)


def waits_of(load, runs):
    """(since, run) for each run of a job that could have begun earlier."""
    due = dict(load.produced)
    for run in runs:
        since = due.get(run.job, math.inf)
        if run.job in due and since > load.produced[run.job]:
            since += BACKOFF * 2 ** max(run.attempt - 2, 0)
        if since < run.began:
            yield since, run
        if run.job in due:
            due[run.job] = max(due[run.job], run.ended)


def check_idle_slots(load, runs):
    """A suspect needs a worker without jobs. A worker that runs one, or pauses to be able to, has no free slot."""
    waits = list(waits_of(load, runs))
    suspects = [(since, run.began) for since, run in waits if run.attempt >= SUSPECT_FROM]
    excused = load.failovers + load.stalls
    for since, waiting in waits:
        if waiting.began - since <= IDLE_MAX:
            continue
        for number, worker in enumerate(load.workers):
            own = [run for run in runs if run.worker == number and run.began < waiting.began and run.ended > since]
            at = idle_since = max(since, worker.began + SETTLING)
            while (at := at + 0.05) < min(waiting.began, worker.stopping, worker.ended):
                busy = [run for run in own if run.began <= at and run.ended > at - 0.05]
                is_reserved = any(run.attempt >= SUSPECT_FROM for run in busy) or (busy and overlaps(at - 0.05, at, suspects))
                if len(busy) >= worker.slots or is_reserved or overlaps(at - 0.05, at, excused):
                    idle_since = at
                assert at - idle_since <= IDLE_MAX, f"worker {number} had a free slot from {idle_since} on, beside {waiting}"


def check_seed(seed, seconds):
    print(f"seed {seed}", flush=True)
    settings = ("--set", "offsets.topic.num.partitions=1", "--set", "auto.leader.rebalance.enable=false", "--set", "shards=2")
    with Quorum(3, *settings) as cluster, Shell(cluster.brokers) as sh:
        for topic, partitions in TOPICS.items():
            cluster.create(topic, partitions, replicas=2, min_insync_replicas=1)
            cluster.wait_in_sync(topic, replicas=2)
        cluster.create("dlq.g", errors_deadletterqueue_group_enable="true")
        (sh.home / "job").write_text(JOB)
        sh(f"""set -e; touch journal
               mq config set --group g share.retry.backoff.ms={BACKOFF * 1000:.0f} share.delivery.count.limit={LIMIT} \
                 errors.deadletterqueue.topic.name=dlq.g errors.deadletterqueue.copy.record.enable=true
               mq consume {' '.join(TOPICS)} --share g -e""")
        load = Workload(cluster, sh, seed)
        load.run(seconds)
        runs = load.runs()
        print(f"{len(load.produced)} jobs, {len(runs)} runs, {len(load.workers)} workers, {len(load.failovers)} failovers")
        assert {load.kinds[job] for job in load.produced} == set(WEIGHTS)
        check_outcomes(load, runs, {line.split()[0] for line in sh("mq consume dlq.g -e").splitlines()})
        check_neighbours(load, runs)
        check_idle_slots(load, runs)


def test_a_mixed_workload_follows_the_model():
    check_seed(int(os.environ.get("MQ_SEED", "1")), 30)


def long_mixed_workloads():
    for _ in range(5):
        check_seed(int(os.environ.get("MQ_SEED", random.randrange(1 << 30))), 180)
