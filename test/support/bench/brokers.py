"""Starts and stops the clusters under test, mq or Apache Kafka, on loopback."""
import abc
import dataclasses
import functools
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable

from support.certificates import Authority
from support.node import MQ, ROOT, free_port
from support.wire import Raw, read_metadata

LOADGEN = ROOT / "build/perf/kafka/loadgen/loadgen"
# Both brokers get these: groups start at once, and a deleted topic frees its disk space soon.
FOR_THE_BENCHMARK = {"group.initial.rebalance.delay.ms": "0", "log.segment.delete.delay.ms": "1000"}


class BenchError(Exception):
    """A broker or a load did not do what the scenario needs."""


@dataclasses.dataclass(frozen=True)
class Target:
    """What to measure: a kind of broker and the settings in which it differs from its defaults."""
    label: str
    kind: str
    settings: dict[str, str]

    @staticmethod
    def parse(text: str) -> "Target":
        """[LABEL=]KIND[:SETTING=VALUE...]"""
        head, *pairs = text.split(":")
        label, _, kind = head.rpartition("=")
        if kind not in KINDS or not all("=" in pair for pair in pairs):
            raise BenchError(f"invalid target '{text}': expected [LABEL=] and mq, kafka or limit, then :SETTING=VALUE for each setting")
        return Target(label or kind, kind, {name: value for name, _, value in (pair.partition("=") for pair in pairs)})

    def cluster(self, nodes: int, parent: str | None) -> "Cluster":
        return KINDS[self.kind](self.settings, nodes, parent)


class Cluster(abc.ABC):
    """Nodes 1 to `nodes`, each a broker and a controller. Leaving the `with` block stops them and deletes their data.

    With the pseudo-setting tls=true, the load and the replication use TLS. Topics are still set up through a plaintext listener.
    With tls=clients, the replication does not use it."""

    def __init__(self, settings: dict[str, str], nodes: int, parent: str | None) -> None:
        self.settings = dict(settings)
        self.tls = self.settings.pop("tls", "false")
        if self.tls not in ("true", "clients", "false"):
            raise BenchError(f"tls must be true, clients or false, not '{self.tls}'")
        self.ports = {node: free_port() for node in range(1, nodes + 1)}
        self.peer_ports = {node: free_port() for node in self.ports}
        self.brokers = ",".join(f"127.0.0.1:{port}" for port in self.ports.values())
        self.controllers = ",".join(f"{node}@127.0.0.1:{port}" for node, port in self.peer_ports.items())
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="mq-bench-", dir=parent))
        self.data = {node: self.directory / f"data{node}" for node in self.ports}
        self.processes: list[subprocess.Popen[bytes]] = []
        self.tls_ports = {node: free_port() for node in self.ports} if self.tls != "false" else {}
        self.load_flags = ["--brokers", self.brokers]
        if self.tls_ports:
            authority = Authority(self.directory)
            self.truststore, self.keystore = authority.path, authority.issue()
            self.load_flags = ["--brokers", ",".join(f"127.0.0.1:{port}" for port in self.tls_ports.values()),
                               "-X", "security.protocol=ssl", "-X", f"ssl.ca.location={self.truststore}"]

    @abc.abstractmethod
    def prepare(self, node: int) -> list[str]:
        """Writes what the node needs on disk, and returns its command line."""

    @abc.abstractmethod
    def ignored_settings(self) -> list[str]:
        """Those of `settings` that the running nodes have accepted, but do not use."""

    @property
    def pids(self) -> list[int]:
        return [process.pid for process in self.processes]

    def launch(self, node: int) -> None:
        with (self.directory / f"{node}.log").open("ab") as log:
            self.processes.append(subprocess.Popen(self.prepare(node), stdin=subprocess.DEVNULL, stdout=log, stderr=log))

    def start(self) -> None:
        """Returns once every node lists all brokers. Fails if a setting has no effect."""
        for node in self.ports:
            self.launch(node)
        self.wait("the brokers to start", lambda: all(len(read_metadata(port, [])[0]) == len(self.ports) for port in self.ports.values()))
        if self.settings and (ignored := self.ignored_settings()):
            raise BenchError(f"the broker ignores {', '.join(ignored)}")

    def wait(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + 180
        while time.monotonic() < deadline and all(process.poll() is None for process in self.processes):
            try:
                if condition():
                    return
            except (OSError, TypeError):  # refused, or closed before the response
                pass
            time.sleep(0.01)
        logs = "".join(f"--- {log.name}\n{log.read_text(errors='replace')[-1000:]}" for log in sorted(self.directory.glob("*.log")))
        raise BenchError(f"a node ended or the time ran out while waiting for {what}\n{logs}")

    def stop(self) -> None:
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            try:
                process.wait(20)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        self.processes = []

    def close(self) -> None:
        self.stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Mq(Cluster):
    """The pseudo-setting `binary` names another build."""

    def prepare(self, node: int) -> list[str]:
        settings = [f"--set={name}={value}" for name, value in (FOR_THE_BENCHMARK | self.settings).items() if name != "binary"]
        if self.tls_ports:
            settings += ["--listen", f"SSL=127.0.0.1:{self.tls_ports[node]}", f"--set=peer.tls={'require' if self.tls == 'true' else 'accept'}",
                         f"--set=ssl.keystore.location={self.keystore}", f"--set=peer.ssl.truststore.location={self.truststore}"]
        return [self.settings.get("binary", MQ), "serve", "--node-id", str(node), "--data-dir", str(self.data[node]),
                "--listen", f"127.0.0.1:{self.ports[node]}", "--peer-listen", f"127.0.0.1:{self.peer_ports[node]}",
                "--controllers", self.controllers, *settings]

    def ignored_settings(self) -> list[str]:
        """mq refuses to start with an unknown setting. It accepts some of Kafka's with a warning."""
        warnings = re.findall("have no effect in mq.*", (self.directory / "1.log").read_text(errors="replace"))
        return [name for name in re.findall(r"[\w.]+", " ".join(warnings)) if name in self.settings]


class Limit(Cluster):
    """One node that keeps nothing, and serves only producers. With sync=true, it writes and syncs each request before it responds."""

    def prepare(self, node: int) -> list[str]:
        sync = ["--sync-file", str(self.data[node])] if self.settings.get("sync") == "true" else []
        return [str(LOADGEN), "discard", "--brokers", self.brokers, "--topic", "any", *sync]

    def ignored_settings(self) -> list[str]:
        return [f"{name}={value}" for name, value in self.settings.items() if name != "sync" or value not in ("true", "false")]


def fetch_jars(pom: str, jars: pathlib.Path) -> pathlib.Path:
    """Fills the directory with the dependencies of the POM, unless it has them."""
    if not (jars / "pom.xml").exists() or (jars / "pom.xml").read_text() != pom:
        shutil.rmtree(jars, ignore_errors=True)
        jars.mkdir(parents=True)
        wanted = jars / "wanted.xml"
        wanted.write_text(pom)
        fetched = subprocess.run(["mvn", "-q", "-B", "-f", wanted, "dependency:copy-dependencies", f"-DoutputDirectory={jars}"],
                                 capture_output=True, text=True)
        if fetched.returncode != 0:
            raise BenchError(f"Maven could not fetch Kafka:\n{fetched.stdout[-2000:]}{fetched.stderr[-2000:]}")
        wanted.rename(jars / "pom.xml")
    return jars


@functools.cache
def kafka_jars() -> pathlib.Path:
    return fetch_jars((ROOT / "perf/kafka/pom.xml").read_text(), ROOT / "build-tools/kafka")


def artifact_jars(artifact: str, version: str = "${kafka.version}") -> pathlib.Path:
    """Like kafka_jars(), with another of Kafka's artifacts in place of the broker, or of another release."""
    pom = (ROOT / "perf/kafka/pom.xml").read_text().replace("kafka_2.13", artifact).replace("${kafka.version}", version)
    return fetch_jars(pom, ROOT / "build/jars" / artifact / version.strip("${}"))


class Kafka(Cluster):
    """In KRaft mode, with the JVM options of Kafka's start script and the values of its config/server.properties."""

    JVM = ["-Xms1g", "-Xmx1g", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
           "-XX:+ExplicitGCInvokesConcurrent", "-Djava.awt.headless=true", "-Dlog4j2.level=WARN"]
    CLUSTER_ID = "bXEtYmVuY2gtY2x1c3Rlcg"

    def prepare(self, node: int) -> list[str]:
        data, file = self.data[node], self.directory / f"{node}.properties"
        replicas = min(3, len(self.ports))
        properties: dict[str, object] = {
            "process.roles": "broker,controller", "node.id": node, "controller.quorum.voters": self.controllers, "log.dirs": data,
            "listeners": f"PLAINTEXT://127.0.0.1:{self.ports[node]},CONTROLLER://127.0.0.1:{self.peer_ports[node]}",
            "controller.listener.names": "CONTROLLER", "auto.create.topics.enable": "false",
            "num.recovery.threads.per.data.dir": 2, "default.replication.factor": replicas, "min.insync.replicas": min(2, replicas),
            "offsets.topic.replication.factor": replicas,
            "share.coordinator.state.topic.replication.factor": replicas, "share.coordinator.state.topic.min.isr": min(2, replicas),
            "transaction.state.log.replication.factor": replicas, "transaction.state.log.min.isr": min(2, replicas),
            **FOR_THE_BENCHMARK, **self.settings}
        if self.tls_ports:
            properties |= {"listeners": f"{properties['listeners']},SSL://127.0.0.1:{self.tls_ports[node]}",
                           "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL",
                           "inter.broker.listener.name": "SSL" if self.tls == "true" else "PLAINTEXT",
                           "ssl.keystore.type": "PEM", "ssl.keystore.location": self.keystore,
                           "ssl.truststore.type": "PEM", "ssl.truststore.location": self.truststore}
        file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        classes = ["-cp", f"{kafka_jars()}/*"]
        if not data.exists():
            formatted = subprocess.run(["java", *classes, "kafka.tools.StorageTool", "format", "-t", self.CLUSTER_ID, "-c", file],
                                       capture_output=True, text=True)
            if formatted.returncode != 0:
                raise BenchError(f"Kafka could not format {data}:\n{formatted.stdout}{formatted.stderr}")
        return ["java", *self.JVM, *classes, "kafka.Kafka", str(file)]

    def ignored_settings(self) -> list[str]:
        """Kafka starts with any setting, and describes an unknown one without a type."""
        broker = dict(resourceType=4, resourceName="1", configurationKeys=list(self.settings))
        with Raw(self.ports[1], 60) as client:
            configs = client.call("DescribeConfigs", 3, resources=[broker]).results[0].configs
        return sorted(self.settings.keys() - {config.name for config in configs if config.configType})


KINDS: dict[str, Callable[[dict[str, str], int, str | None], Cluster]] = {"mq": Mq, "kafka": Kafka, "limit": Limit}
