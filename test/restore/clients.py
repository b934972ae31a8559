"""Runs the libraries' programs, tells their producers and consumers what to do, and enters the answers into the ledger."""
import itertools
import os
import pathlib
import queue
import subprocess
import tempfile
import threading
import time

from ledger import Transaction, Write
from support.client_programs import go_program, java_program, python_program

HERE = pathlib.Path(__file__).resolve().parent
WITHIN = 90
BOTH = (0, 1)  # the partitions
LIBRARIES = {
    "java": lambda: java_program(HERE / "Actors.java"),
    "librdkafka": lambda: [*python_program(HERE / "actors.py"), "librdkafka"],
    "aiokafka": lambda: [*python_program(HERE / "actors.py"), "aiokafka"],
    "franz": lambda: go_program(HERE / "actors.go"),
}


class Stopped(Exception):
    """The client has a fatal error, or does not go on."""


class Program:
    def __init__(self, library, brokers, topic):
        self.actors, self.lock, self.log = {}, threading.Lock(), tempfile.TemporaryFile("a+", errors="replace")
        self.scratch = tempfile.TemporaryDirectory(prefix="mq-restore-")
        self.process = subprocess.Popen(LIBRARIES[library](), cwd=self.scratch.name, env=os.environ | {"BROKERS": brokers, "TOPIC": topic},
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.log, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            name, _, rest = line.partition(" ")
            if name in self.actors:
                self.actors[name].hear(*rest.split())
            else:
                self.log.write(line)
        for actor in list(self.actors.values()):
            actor.answers.put(None)

    def tell(self, line):
        with self.lock:
            os.write(self.process.stdin.fileno(), f"{line}\n".encode())

    def close(self):
        """Returns what it has logged."""
        self.process.kill()
        self.process.wait()
        self.reader.join(WITHIN)
        with self.log, self.scratch:
            self.log.seek(0)
            return self.log.read()


class Actor:
    def __init__(self, program, name, ledger):
        self.program, self.name, self.ledger = program, name, ledger
        self.answers, self.history, self.fault = queue.Queue(), [], None
        program.actors[name] = self

    def note(self, text):
        self.history.append(f"[{self.ledger.phases[-1].title}] {text}")

    def hear(self, kind, *words):
        self.note(" ".join([kind, *words]))
        if kind == "read":
            self.ledger.reads[self.name].append((self.ledger.now, int(words[0]), words[1]))
        elif kind == "done":
            self.answers.put(words)
        elif kind == "fatal":
            self.fault = f"a fatal error during {self.ledger.phases[-1].title}: {' '.join(words)}"
            self.answers.put(None)

    def ask(self, *words):
        self.note("> " + " ".join(words))
        self.program.tell(" ".join([self.name, *words]))
        try:
            answer = self.answers.get(timeout=WITHIN)
        except queue.Empty:
            raise Stopped(f"no answer to {' '.join(words)}") from None
        if answer is None:
            raise Stopped("its program has ended")
        return answer

    def attempt(self, step):
        """A client that has stopped fails the test at its end. Until then the others go on, so that one run shows every fault."""
        try:
            if not self.fault:
                step(self)
        except Stopped as error:
            self.fault = self.fault or f"{error} during {self.ledger.phases[-1].title}"

    def insist(self, action):
        deadline = time.monotonic() + WITHIN
        while not action():
            if time.monotonic() > deadline:
                raise Stopped("every attempt fails")
            time.sleep(0.1)


class Consumer(Actor):
    """It is the only member of the group of its name."""

    def __init__(self, program, name, ledger, protocol):
        super().__init__(program, name, ledger)
        self.protocol = protocol


class Producer(Actor):
    def __init__(self, program, name, ledger, habit):
        super().__init__(program, name, ledger)
        self.habit, self.numbers, self.transaction = habit, itertools.count(), None

    def write(self, partitions):
        writes = {f"{partition}/{self.name}/{next(self.numbers)}": Write(self.ledger.now) for partition in partitions}
        self.ledger.writes.update(writes)
        if self.transaction:
            self.transaction.values += writes
        offsets = self.ask("write", *writes)
        for write, offset in zip(writes.values(), offsets, strict=True):
            write.last_phase, write.offset = self.ledger.now, None if offset == "failed" else int(offset)
        return "failed" not in offsets

    def begin(self, partitions):
        """Whether a transaction is open now."""
        self.transaction = Transaction(self.ledger.now)
        self.ledger.transactions.append(self.transaction)
        self.ask("begin")
        return self.write(partitions) or self.end(commits=False)

    def end(self, partitions=(), commits=True):
        """Whether it has committed."""
        transaction = self.transaction
        transaction.is_committed = commits and (not partitions or self.write(partitions)) and "failed" not in self.ask("commit")
        if not transaction.is_committed:
            self.ask("abort")
        transaction.last_phase, self.transaction = self.ledger.now, None
        return transaction.is_committed

    def round(self):
        return self.begin(BOTH) and self.end() if self.habit.is_transactional else self.write(BOTH)
