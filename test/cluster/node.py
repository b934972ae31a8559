"""A real mq process for tests: its own data directory and ports, on loopback, stopped by pid.

    with Node() as node:
        node.mq("topic", "create", "t")
        node.kill()        # SIGKILL
        node.start()       # the same directory and ports

Every wait has a deadline. What the node printed is in node.log_path.
"""
import contextlib
import itertools
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from support.endings import judge, keep_log

ROOT = pathlib.Path(__file__).resolve().parents[2]
MQ = os.environ.get("MQ_BIN") or str(ROOT / "build" / "mq")
MQ_OF_NODES = os.environ.get("MQ_NODE_BIN") or MQ
os.environ.setdefault("MQ_POWERLOSS", str(ROOT / "build" / "test" / "powerloss"))  # for tests that are started by hand
os.environ.setdefault("MQ_EOS_WORKER", str(ROOT / "build" / "test" / "eos" / "eos_worker"))


_ports = itertools.count(random.randrange(20000))
_claims = {}  # block of 100 ports -> the socket that claims it for this process


def _claim(block):
    """Tests run side by side, and the port of a stopped node looks free. So a process uses only blocks that it has claimed.
    A claim is a socket in the abstract namespace, which the kernel releases when the process ends."""
    if block not in _claims:
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0mq-test-ports-{block}")
        except OSError:
            claim.close()
            return False
        _claims[block] = claim
    return True


def free_port():
    """Below those that the kernel gives to connections: one of these could take it while its node is down."""
    while True:
        port = 12000 + next(_ports) % 20000
        if not _claim(port // 100):
            continue
        with socket.socket() as s, contextlib.suppress(OSError):
            s.bind(("127.0.0.1", port))
            return port


def close_all(nodes):
    """The nodes stop side by side, and each is judged."""
    with contextlib.ExitStack() as closing:
        for node in nodes:
            closing.callback(node.close)
            node.terminate()


class Node:
    unclosed = []
    expected = frozenset()  # the faults of support/endings.py that the test causes on purpose
    stop_seconds = 120  # mq itself gives up after shutdown.timeout.ms, so only a stuck process takes this long

    def __init__(self, *arguments, directory=None, environment=None, start=True, keep=False):
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="mq-test-"))
        self.data = pathlib.Path(directory) if directory else self.base / "data"
        self.host = "127.0.0.1"
        self.peer_host = None  # where it listens for peers, if not at host
        self.prefix = []  # of its command line
        self.port = free_port()
        self.peer_port = free_port()
        self.arguments = list(arguments)
        self.environment = dict(os.environ, **(environment or {}))
        self.log_path = self.base / "log"
        self.process = None
        self.terminated = self.judged = None  # the last process that got SIGTERM, and the last that was judged
        self.began = 0
        Node.unclosed.append(self)
        self.keep = keep
        self.binary, self.binary_of_commands = MQ_OF_NODES, MQ
        if start:
            self.start()

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    def command(self):
        shards = os.environ.get("MQ_TEST_SHARDS")
        has_own = not shards or any("shards=" in str(word) for word in self.arguments)
        return [*self.prefix, self.binary, "serve", "--data-dir", str(self.data), "--listen", self.address,
                "--peer-listen", f"{self.peer_host or self.host}:{self.peer_port}", *self.arguments,
                *([] if has_own else ["--set", f"shards={shards}"])]

    def start(self, wait=30.0):
        return self.spawn().ready(wait)

    def spawn(self):
        """Starts the process; ready() waits for it."""
        self.judge()
        with open(self.log_path, "ab") as log:
            self.began = log.tell()
            self.process = subprocess.Popen(self.command(), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env=self.environment, start_new_session=True)
        return self

    def ready(self, wait=30.0):
        deadline = time.monotonic() + wait
        while time.monotonic() < deadline:
            if self.process.poll() is not None:
                raise RuntimeError(f"mq ended with {self.process.returncode}:\n{self.log()}")
            if self.is_ready():
                return self
            time.sleep(0.01)
        raise RuntimeError(f"mq is not up after {wait} s:\n{self.log()}")

    def is_ready(self):
        return b'"event":"ready"' in self.log_path.read_bytes()[self.began:]

    def running(self):
        return self.process is not None and self.process.poll() is None

    def terminate(self):
        """Sends SIGTERM only once, because a second one would skip the orderly stop. A paused node resumes."""
        if self.running() and self.terminated is not self.process:
            self.terminated = self.process
            self.process.send_signal(signal.SIGCONT)
            self.process.terminate()

    def stop(self, wait=30.0):
        """SIGTERM; returns the exit code."""
        self.terminate()
        return self.process.wait(wait)

    def kill(self):
        self.process.kill()
        self.process.wait(10)

    def log(self):
        return self.log_path.read_text(errors="replace")[-8000:] if self.log_path.exists() else ""

    def mq(self, *arguments, input=None, check=True, timeout=60, text=True):
        """Runs a command of the binary against this node; returns the CompletedProcess."""
        environment = dict(self.environment, MQ_BROKERS=self.address)
        result = subprocess.run([self.binary_of_commands, *arguments], input=input, capture_output=True, text=text, timeout=timeout, env=environment)
        judge(f"mq {' '.join(map(str, arguments))}", result.returncode, result.stderr)
        if check and result.returncode != 0:
            raise AssertionError(f"mq {' '.join(arguments)}: exit {result.returncode}\n{result.stderr}\n--- node:\n{self.log()}")
        return result

    def rss_kb(self, peak=False):
        for line in open(f"/proc/{self.process.pid}/status"):
            if line.startswith("VmHWM" if peak else "VmRSS"):
                return int(line.split()[1])

    def cpu_share(self, seconds):
        """The share of a core that the node uses in the next `seconds`."""
        def used():
            fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
            return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

        before, began = used(), time.monotonic()
        time.sleep(seconds)
        return (used() - before) / (time.monotonic() - began)

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def judge(self, has_hung=False):
        if self.judged is not self.process:
            self.judged = self.process
            output = self.log_path.read_bytes()[self.began:] if self.log_path.exists() else b""
            judge(f"the node at {self.address}", self.process.poll(), output, self.expected, has_hung)

    def close(self):
        if self not in Node.unclosed:
            return
        Node.unclosed.remove(self)
        try:
            self.terminate()
            if self.running():
                with contextlib.suppress(subprocess.TimeoutExpired):
                    self.process.wait(self.stop_seconds)
            self.judge(has_hung=self.running())
        finally:
            if self.running():
                self.kill()
            if self.log_path.exists():
                keep_log(self.log_path, f"{self.address}-{self.base.name}.log")
            if not self.keep:
                shutil.rmtree(self.base, ignore_errors=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
