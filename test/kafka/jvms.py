"""Builds the adapter, and runs test classes in JVMs that have only a loopback network."""
import collections
import fcntl
import hashlib
import multiprocessing.pool
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
from typing import NamedTuple

from results import Results

HERE = pathlib.Path(__file__).resolve().parent
CACHE = HERE.parents[1] / "build-tools/kafka-tests"
PROFILES = {"4.4.0": ["-Pkafka4,fixtures"], "4.0.2": ["-Pkafka4"], "3.9.2": []}
FLAGS = ["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
# Each JVM has its own loopback, because some tests expect fixed ports to be closed. Its nodes end with it.
ISOLATED = ["setpriv", "--pdeathsig", "KILL", "unshare", "-rnpf", "--mount-proc", "--kill-child",
            "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
ON_TMPFS = ["sh", "-c", 'mount -t tmpfs -o size=3g none "$PWD" && cd "$PWD" && exec "$@"', "sh"]


class TestClass(NamedTuple):
    source: str  # the file that lists it
    release: str
    name: str
    label: str  # as in 4.4/FetchRequestTest
    methods: str  # a regular expression, like the next
    left_out: str


class Setup(NamedTuple):
    prefix: list[str]  # the command that starts a JVM
    properties: dict[str, object]  # for the adapter
    scratch: str
    logs: pathlib.Path


def cached(release: str, inputs: list[pathlib.Path]) -> pathlib.Path:
    return CACHE / f"{release}-{hashlib.sha256(b''.join(path.read_bytes() for path in inputs)).hexdigest()[:12]}"


def class_path(release: str) -> str:
    pom = HERE / "pom.xml"
    sources = sorted([*HERE.glob("adapter/common/*.java"), *HERE.glob(f"adapter/kafka{release[0]}/*.java")])
    jars, built = cached(release, [pom]), cached(release, [pom, *sources])
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not jars.exists() or not all(map(os.path.exists, jars.read_text().split(":"))):
            print(f"getting the tests of Kafka {release} from Maven", file=sys.stderr)
            subprocess.run(["mvn", "-B", "-q", "-f", pom, *PROFILES[release], f"-Dkafka={release}", "dependency:build-classpath",
                            f"-Dmdep.outputFile={jars}"], check=True, stdout=sys.stderr, env={"MAVEN_OPTS": " ".join(FLAGS), **os.environ})
        path = f"{built}:{jars.read_text()}"
        if not (built / "done").exists():
            shutil.rmtree(built, ignore_errors=True)
            subprocess.run(["javac", *(f"-J{flag}" for flag in FLAGS), "-proc:none", "-nowarn", "-cp", path, "-d", built, *sources], check=True)
            if release.startswith("4."):
                subprocess.run(["java", *FLAGS, "-cp", path, f"-Dout={built}", "mq.Patch"], check=True)
            (built / "done").touch()
    return path


class Pool:
    """A JVM runs classes of one release, until one of them leaves threads behind."""

    def __init__(self, classes: list[TestClass], setup: Setup, results: Results) -> None:
        self.queue, self.lock = collections.deque(classes), threading.Lock()
        self.paths = {release: class_path(release) for release in {each.release for each in classes}}
        self.properties = [f"-Dmq.{name}={value}" for name, value in setup.properties.items()]
        self.setup, self.results = setup, results

    def run(self, jobs: int) -> None:
        with multiprocessing.pool.ThreadPool(jobs) as threads:  # unlike an executor, it does not delay the exit after Ctrl-C
            threads.map(lambda _: self.work(), range(jobs))

    def take(self, release: str | None = None) -> TestClass | None:
        with self.lock:
            return self.queue.popleft() if self.queue and release in (None, self.queue[0].release) else None

    def work(self) -> None:
        while tests := self.take():
            with self.start(tests.release) as jvm:
                while tests and self.run_class(jvm, tests):
                    tests = self.take(tests.release)

    def start(self, release: str) -> subprocess.Popen[str]:
        path, logs, directory = self.paths[release], self.setup.logs / release, tempfile.mkdtemp(dir=self.setup.scratch)
        logs.mkdir(parents=True, exist_ok=True)
        agent = next(jar for jar in path.split(":") if "byte-buddy-agent" in jar)  # for Mockito
        command = ["java", *FLAGS, "-Xms256m", f"-javaagent:{agent}", "-cp", path, f"-Djava.io.tmpdir={directory}", *self.properties]
        return subprocess.Popen([*self.setup.prefix, *command, "mq.Runner", logs], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                text=True, cwd=directory)

    def run_class(self, jvm: subprocess.Popen[str], tests: TestClass) -> bool:
        """Returns whether the JVM can run another class."""
        print(tests.name, tests.methods, tests.left_out, sep="\t", file=jvm.stdin, flush=True)
        for line in jvm.stdout or ():
            match line.removesuffix("\n").split("\t"):
                case [outcome, test, seconds, detail]:
                    self.results.add(outcome, f"{tests.label}.{test}", seconds, detail)
                case ["next" | "end" as word]:
                    return word == "next"
        self.results.add("broken", f"{tests.label}.(class)", detail="the JVM ended before the class did")
        return False
