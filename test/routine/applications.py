"""Installs and runs the applications, and checks what they have copied."""
import collections
import functools
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

from support.client_programs import BUILT, go_program, java_program, python_program
from support.wire import eventually

HERE = pathlib.Path(__file__).resolve().parent


def java():
    return java_program(HERE / "Copy.java")


def python():
    return python_program(HERE / "copy_records.py")


def go():
    return go_program(HERE / "go/main.go")


@functools.cache
def javascript():
    subprocess.run(["npm", "install", "--silent", "--prefix", BUILT, "kafkajs@2.2.4"], check=True, timeout=300)
    return ["env", f"NODE_PATH={BUILT}/node_modules", "node", HERE / "copy.mjs"]


EXACTLY_ONCE = {"streams-classic": java, "streams-new": java, "java-txn": java, "librdkafka-txn": python, "franz-txn": go}
ACKS_ONE = {"librdkafka": python, "aiokafka": python, "sarama": go}
ALL = EXACTLY_ONCE | ACKS_ONE | {"java": java, "java-share": java, "kafkajs": javascript}


class Applications:
    def __init__(self, brokers, names, members, authority=None):
        self.names, self.scratch, self.processes = names, tempfile.TemporaryDirectory(prefix="mq-routine-"), {}
        self.environment = os.environ | {"BROKERS": brokers} | ({"CA": str(authority)} if authority else {})
        self.commands = {"probe": [*python(), *(f"{name}-out" for name in names)]} | {name: ALL[name]() for name in names}
        self.seen = {topic: [] for topic in ("in", *(f"{name}-out" for name in names))}  # (value, when)
        self.checked = 0  # of the input
        threading.Thread(target=self.read, args=(self.start("probe", 0).stdout,), daemon=True).start()
        for name in names:
            for member in range(members):
                self.start(name, member)

    def log(self, name, member):
        return pathlib.Path(self.scratch.name, f"{name}-{member}.log")

    def start(self, name, member):
        with self.log(name, member).open("a") as log:
            self.processes[name, member] = subprocess.Popen(
                self.commands[name], cwd=self.scratch.name, env=self.environment | {"NAME": name, "MEMBER": f"{name}-{member}"},
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE if name == "probe" else log, stderr=log, text=True)
        return self.processes[name, member]

    def read(self, lines):
        for line in lines:
            topic, value = line.rstrip().split(" ", 1)
            self.seen[topic].append((value, time.time()))

    def lagging(self, wanted, may_exit, may_lose):
        for (name, member), process in self.processes.items():
            if process.poll() is not None:
                assert name != "probe" and may_exit(process.returncode), f"{name} ended:\n{self.log(name, member).read_text()[-4000:]}"
                print(f"{name} ended with {process.returncode}, and starts again", file=sys.stderr)
                self.start(name, member)
        missing = {name: set(wanted[-3:] if name in may_lose else wanted) - dict(self.seen[f"{name}-out"]).keys() for name in self.names}
        return {name: (len(values), min(values)) for name, values in missing.items() if values}

    def catch_up(self, may_exit=lambda code: False, may_lose=()):
        """Waits until all have copied the input so far, and a little more. Returns the longest delay of each."""
        end = len(self.seen["in"]) + 12
        assert eventually(lambda: len(self.seen["in"]) >= end, 120), self.log("probe", 0).read_text()[-4000:]
        wanted, self.checked = [value for value, _ in self.seen["in"][self.checked:end]], end
        if not eventually(lambda: not self.lagging(wanted, may_exit, may_lose), 180, 0.2):
            behind = self.lagging(wanted, may_exit, may_lose)
            raise AssertionError(f"records are missing: {behind}\n" + "".join(self.log(name, 0).read_text()[-3000:] for name in behind))
        delays = {}
        for name in self.names:
            output = self.seen[f"{name}-out"][:]
            repeated = [value for value, count in collections.Counter(value for value, _ in output).items() if count > 1]
            assert name not in EXACTLY_ONCE or not repeated, (name, repeated)
            first = dict(reversed(output))
            delays[name] = max(first[value] - float(value.split()[2]) for value in wanted if value in first)
        return delays

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes.values():
            process.kill()
            process.wait()
        self.scratch.cleanup()
