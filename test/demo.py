#!/usr/bin/env python3
"""`./dev run`: starts a node, and produces and consumes real data. With --nodes 3 it starts a cluster and kills one node under load.
With --tiered it also moves a topic into a directory store and reads it from there.
On a terminal the nodes run until Ctrl-C. With --once, or without a terminal, they stop after the demo."""
import argparse
import hashlib
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
MQ = ROOT / "build" / "mq"
DATA = ROOT / "mq-data"
STORE = ROOT / "mq-store"


def say(text=""):
    print(text, flush=True)


def is_free(port):
    with socket.socket() as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            s.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False


def pick_port(wanted):
    port = wanted
    while not (is_free(port) and is_free(port + 1)):
        port += 2
        if port > wanted + 200:
            sys.exit(f"dev: no free port near {wanted}")
    if port != wanted:
        say(f"port {wanted} is in use; using port {port}")
    return port


def run(command, **options):
    say(f"$ {command}")
    return subprocess.run(command, shell=True, cwd=ROOT, executable="/bin/bash", **options)


def digest(data):
    return hashlib.sha256(data).hexdigest()[:16]


class Nodes:
    """1: a node alone, in mq-data/; more: a cluster, in mq-cluster/n1, n2, ..."""
    scheme = "http"

    def __init__(self, count, settings):
        self.settings = settings
        self.ports = [pick_port(9092)]
        while len(self.ports) < count:
            self.ports.append(pick_port(self.ports[-1] + 10))
        self.http_ports = [pick_port(9644)]
        while len(self.http_ports) < count:
            self.http_ports.append(pick_port(self.http_ports[-1] + 10))
        self.data = DATA if count == 1 else ROOT / "mq-cluster"
        self.running = {}
        for number in range(1, count + 1):
            self.start(number)

    @property
    def brokers(self):
        return ",".join(f"127.0.0.1:{port}" for port in self.ports)

    def flags(self, number):
        return [f"--http-listen=127.0.0.1:{self.http_ports[number - 1]}", "--set=http.api.enable=true", *self.settings]

    def start(self, number):
        port = self.ports[number - 1]
        command = [MQ, "serve", "--listen", f"127.0.0.1:{port}", "--peer-listen", f"127.0.0.1:{port + 1}", *self.flags(number)]
        if len(self.ports) == 1:
            command += ["--data-dir", DATA]
        else:
            controllers = ",".join(f"{n}@127.0.0.1:{other + 1}" for n, other in enumerate(self.ports, 1))
            command += ["--data-dir", self.data / f"n{number}", "--node-id", str(number), "--controllers", controllers]
            (self.data / f"n{number}").mkdir(parents=True, exist_ok=True)
        with open(self.log_path(number), "ab") as log:
            self.running[number] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=log, start_new_session=True)

    def log_path(self, number):
        return ROOT / "mq-data.log" if len(self.ports) == 1 else self.data / f"n{number}.log"

    def ready(self):
        deadline = time.monotonic() + 30
        for number, node in self.running.items():
            while is_free(self.ports[number - 1]):
                if node.poll() is not None:
                    last = "\n".join(self.log_path(number).read_text(errors="replace").splitlines()[-5:])
                    sys.exit(f"dev: node {number} did not start (exit {node.returncode}). {self.log_path(number)} ends with:\n{last}")
                if time.monotonic() > deadline:
                    sys.exit(f"dev: node {number} is not listening after 30 s")
                time.sleep(0.02)

    def wait(self):
        for node in self.running.values():
            node.wait()

    def stop(self):
        for node in self.running.values():
            if node.poll() is None:
                node.send_signal(signal.SIGTERM)
        for node in self.running.values():
            node.wait(30)
        return max(abs(node.returncode) for node in self.running.values())


def main():
    parser = argparse.ArgumentParser(prog="./dev run", description="Starts a node or a cluster, and produces and consumes some data.")
    parser.add_argument("--once", action="store_true", help="stop the nodes after the demo")
    parser.add_argument("--nodes", type=int, default=1, choices=[1, 3, 5], help="the number of nodes (default 1)")
    parser.add_argument("--tiered", action="store_true", help="turn on tiered storage, with mq-store/ as the store")
    parser.add_argument("--secure", action="store_true", help="start a new cluster in mq-secure/ with TLS, logins and ACLs")
    options = parser.parse_args()
    once = options.once or not sys.stdout.isatty()
    os.environ["PATH"] = f"{ROOT / 'build'}:{os.environ['PATH']}"
    # Records that an earlier run has tiered need the store too.
    has_store = options.tiered or STORE.exists()
    from secure_demo import SecureNodes, show_security  # it imports this file
    nodes = (SecureNodes if options.secure else Nodes)(options.nodes, [f"--set=remote.log.storage.url={STORE.as_uri()}"] if has_store else [])
    os.environ["MQ_BROKERS"] = nodes.brokers
    place = f"{nodes.data.name}/"
    code = 1
    try:
        nodes.ready()
        if options.secure:
            show_security(nodes)
        else:
            show(nodes.brokers)
        if options.nodes > 1:
            show_failover(nodes)
        if options.tiered:
            show_tiering(nodes)
        url = f"{nodes.scheme}://127.0.0.1:{nodes.http_ports[0]}"
        left_out = (ROOT / "build/left-out.txt").read_text()
        say("\n" + (left_out if '"console"' in left_out else f"The console is at {url}/console/."))
        say(f"The JSON API is at {url} (build/mq help api). Node 1 logs to {nodes.log_path(1).relative_to(ROOT)}.")
        if once:
            say(f"\nStopping. The data stays in {place}.")
        else:
            say(f"\nmq is running at {nodes.brokers}. Ctrl-C stops it. The data stays in {place}.")
            try:
                nodes.wait()
            except KeyboardInterrupt:
                pass
    finally:
        code = nodes.stop()
    return code


def show_failover(nodes):
    topic = f"failover-{int(time.time())}"
    say("\nProducing to a topic with three replicas while one node is killed:")
    run(f"mq topic create {topic} -p 6 -r 3", check=True)
    count = 3000
    say(f"$ mq produce {topic} -X acks=all        # {count} lines, 500 a second")
    producer = subprocess.Popen([MQ, "produce", topic, "-X", "acks=all", "-X", "enable.idempotence=true"], stdin=subprocess.PIPE, text=True)
    for line in range(count):
        producer.stdin.write(f"{line}\n")
        producer.stdin.flush()
        if line == count // 3:
            say("$ kill -9 (node 2)")
            nodes.running[2].kill()
            nodes.running[2].wait()
        if line == 2 * count // 3:
            say("$ (node 2 starts again)")
            nodes.start(2)
        time.sleep(0.002)
    producer.stdin.close()
    if producer.wait(60) != 0:
        sys.exit("dev: some records were not acknowledged")
    nodes.ready()
    back = subprocess.run([MQ, "consume", topic, "-e"], check=True, capture_output=True, text=True).stdout.split()
    lost, doubled = count - len(set(back)), len(back) - len(set(back))
    say(f"$ mq consume {topic} -e | sort -n | uniq | wc -l      {len(set(back))} of {count}: {lost} lost, {doubled} duplicated")
    if lost or doubled:
        sys.exit("dev: the consumed data differs from the produced data")


def show_tiering(nodes):
    topic = f"tiered-{int(time.time())}"
    data = b"".join(path.read_bytes() for path in sorted((ROOT / "src").rglob("*.cc")))
    say(f"\nMoving {len(data)} bytes into tiered storage. The local disks keep a record for one second:")
    run(f"mq topic create {topic} -p 1 -c remote.storage.enable=true -c local.retention.ms=1000 -c segment.bytes=1048576", check=True)
    run(f"mq produce {topic} -p 0 --chunk 64K", input=data, check=True)
    deadline = time.monotonic() + 60
    while any(nodes.data.glob(f"**/{topic}-0/{0:020}.log")):
        if time.monotonic() > deadline:
            sys.exit("dev: the first segment is still on a local disk after 60 s; see mq tier status")
        time.sleep(0.2)
    run(f"mq tier status {topic}", check=True)
    run(f"mq tier list {topic}", check=True)
    back = subprocess.run([MQ, "consume", topic, "-p", "0", "-e", "--raw"], check=True, capture_output=True).stdout
    say(f"$ mq consume {topic} -p 0 -e --raw | sha256sum      sent {digest(data)}, got {digest(back)} from {STORE.name}/")
    if back != data:
        sys.exit("dev: the consumed data differs from the produced data")


def show(broker):
    topic = f"demo-{int(time.time())}"
    say()
    run(f"mq topic create {topic} -p 1", check=True)
    run(f"mq topic create {topic}-lines -p 3", check=True)

    # Text: every line of the project's own sources.
    lines = b"".join(sorted((line + b"\n") for path in sorted((ROOT / "src").rglob("*.cc")) for line in path.read_bytes().splitlines()))
    with tempfile.TemporaryDirectory() as directory:
        text = pathlib.Path(directory) / "lines.txt"
        text.write_bytes(lines)
        say(f"\nProducing and consuming {len(lines.splitlines())} lines of source code:")
        run(f"mq produce {topic}-lines < {text}", check=True)
        back = subprocess.run([MQ, "consume", f"{topic}-lines", "-e"], check=True, capture_output=True).stdout
        back = b"".join(sorted(back.splitlines(keepends=True)))
        say(f"$ mq consume {topic}-lines -e | sort | sha256sum     sent {digest(lines)}, got {digest(back)}")

        # Bytes: a tar of the source tree.
        archive = pathlib.Path(directory) / "src.tar"
        with tarfile.open(archive, "w") as tar:
            tar.add(ROOT / "src", "src")
        data = archive.read_bytes()
        say(f"\nProducing and consuming a tar archive of {len(data)} bytes, in chunks:")
        run(f"mq produce {topic} -p 0 --chunk 512K < {archive}", check=True)
        raw = subprocess.run([MQ, "consume", topic, "-p", "0", "-e", "--raw"], check=True, capture_output=True).stdout
        say(f"$ mq consume {topic} -p 0 -e --raw | sha256sum      sent {digest(data)}, got {digest(raw)}")
        if lines != back or data != raw:
            sys.exit("dev: the consumed data differs from the produced data")

    say()
    run(f"mq topic describe {topic}-lines", check=True)
    say(f"""
What to try next (MQ_BROKERS={broker}):
  seq 10 | build/mq produce hello --create -b {broker}
  build/mq consume hello -b {broker} -e -J
  kcat -b {broker} -L
  build/mq topic list -b {broker}
  build/mq help""")


if __name__ == "__main__":
    sys.exit(main())
