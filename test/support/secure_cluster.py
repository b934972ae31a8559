"""Three nodes that run with the files of `mq security init`, and long-running clients that log in to them."""
import json
import os
import subprocess

from support.node import MQ, Node, close_all
from support.shell import Shell
from support.wire import eventually

FAST = ["--set", "group.initial.rebalance.delay.ms=0", "--set", "offsets.topic.num.partitions=3", "--set", "ssl.reload.interval.ms=200"]


class ConfiguredNode(Node):
    def __init__(self, config, port, peer_port):
        super().__init__(start=False)
        self.config, self.port, self.peer_port = config, port, peer_port

    def command(self):
        return [self.binary, "serve", "--config", str(self.config), *FAST, *self.arguments]


class SecureCluster:
    """`sh` runs commands as the first admin."""

    def __init__(self, ports, binary=MQ):
        """ports: the client port and the peer port of each node. binary: of the nodes and the commands."""
        self.sh = Shell()
        (self.sh.home / "bin/mq").unlink()
        (self.sh.home / "bin/mq").symlink_to(os.path.abspath(binary))
        self.files = self.sh.home / "mq-security"
        self.authority = self.files / "ca.pem"
        self.brokers = ",".join(f"127.0.0.1:{port}" for port, _ in ports)
        self.sh("mq security init " + " ".join(f"127.0.0.1:{port}:{peer_port}" for port, peer_port in ports))
        self.sh.environment["MQ_PROFILE"] = "secure"
        self.nodes = {n: ConfiguredNode(self.files / f"node-{n}/mq.toml", *pair) for n, pair in enumerate(ports, 1)}
        for node in self.nodes.values():
            node.binary = binary
        self.serving = set(self.nodes)

    def mq(self, *arguments, timeout=60):
        login = ["-F", self.files / "admin.conf"] if arguments[0] == "kcat" else []
        result = subprocess.run(["mq", *arguments, *login], env=self.sh.environment, capture_output=True, text=True, timeout=timeout)
        assert result.returncode == 0, (arguments, result.stdout, result.stderr)
        return result

    def start(self):
        for node in [node.spawn() for node in self.nodes.values() if not node.running()]:
            node.ready(60)
        self.sh("mq cluster health --wait 60")

    def add_user(self, name, *rights):
        """Its password is NAME-secret. Each of `rights` is the flags of one `mq acl add`."""
        self.sh(f"echo {name}-secret | mq user add {name}")
        for flags in rights:
            self.sh(f"mq acl add --allow-principal {name} {flags}")
        # Each broker applies the user and its ACLs by itself, and clients do not repeat what a broker has refused.
        exports = [f"mq acl export --profile secure -b {node.address}" for node in self.nodes.values()]
        assert eventually(lambda: len(set(map(self.sh, exports))) == 1, 30)

    def login_flags(self, name, mechanism="SCRAM-SHA-256"):
        """For kcat and mq."""
        return (f"-b {self.brokers} -X security.protocol=sasl_ssl -X ssl.ca.location={self.authority} -X sasl.mechanism={mechanism} "
                f"-X sasl.username={name} -X sasl.password={name}-secret")

    def leader(self, topic):
        return self.nodes[json.loads(self.sh(f"mq kcat -F {self.files}/admin.conf -L -J -t {topic}"))["topics"][0]["partitions"][0]["leader"]]

    def serial_numbers(self):
        """Of the certificates that the client ports and the peer ports present."""
        def presented(port):
            return self.sh(f"(openssl s_client -connect 127.0.0.1:{port} || true) | openssl x509 -noout -serial")
        return {presented(port) for node in self.nodes.values() for port in (node.port, node.peer_port)}

    def renew(self):
        old = self.serial_numbers()
        self.sh("mq security renew")
        assert len(old) == 2 * len(self.nodes) and eventually(lambda: not old & self.serial_numbers(), 30, 0.2)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes.values():
            if node.running():
                node.kill()
        with self.sh:
            close_all(self.nodes.values())


class Writer:
    """A command that produces the lines of its stdin to one topic, and lives until end()."""

    def __init__(self, sh, line):
        self.process = sh.start(line, stdin=subprocess.PIPE)
        self.sent = []

    def write(self, count):
        # Long lines, because kcat reads its input in blocks.
        lines = [f"{len(self.sent) + i:08d}{'.' * 100}" for i in range(count)]
        self.sent += lines
        self.process.stdin.write("".join(line + "\n" for line in lines))
        self.process.stdin.flush()

    def end(self):
        _, errors = self.process.communicate(timeout=120)
        assert self.process.returncode == 0, f"{self.process.args[-1]}: exit {self.process.returncode}\n{errors[-2000:]}"
        return self.sent
