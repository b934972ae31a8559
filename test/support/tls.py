"""A node with a TLS listener, and its certificates."""
import json
import re
import socket
import ssl
import urllib.request

from support.certificates import Authority
from support.node import Node, free_port
from support.shell import Shell
from support.wire import Raw, eventually


def as_flags(settings):
    return [word for name, value in settings.items() for word in ("--set", f"{name}={value}")]


class Site:
    """A node with one SSL listener, its authority and a shell."""

    def __init__(self):
        self.sh = Shell()
        self.authority = Authority(self.sh.home)
        self.keystore = self.authority.issue()
        self.node = Node(start=False)
        self.http_port = free_port()
        self.flags = f"-b {self.node.address} -X security.protocol=ssl -X ssl.ca.location={self.authority.path}"

    def start(self, settings=None):
        self.node.arguments = as_flags({
            "listener.security.protocol.map": "PLAINTEXT:SSL", "ssl.keystore.location": self.keystore, "shards": 2,
            "ssl.reload.interval.ms": 100, "http.listen": f"127.0.0.1:{self.http_port}", "http.tls": "true", **(settings or {})})
        self.node.start()

    def context(self):
        return ssl.create_default_context(cafile=self.authority.path)

    def connect(self, context=None):
        raw = Raw(self.node.port)
        raw.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        raw.socket = (context or self.context()).wrap_socket(raw.socket, server_hostname="127.0.0.1")
        return raw

    def served_name(self):
        with self.connect() as raw:
            return raw.socket.getpeercert()["subject"][0][0][1]

    def metric(self, name, listener="PLAINTEXT"):
        page = urllib.request.urlopen(f"https://127.0.0.1:{self.http_port}/metrics", context=self.context(), timeout=10).read().decode()
        return float(re.search(rf'^{name}{{listener="{listener}"}} (\S+)', page, re.M).group(1))

    def findings(self):
        printed = self.sh(f"mq doctor -J {self.flags} || test $? = 10")
        return {row["check"]: row for row in map(json.loads, printed.splitlines())}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.node.close()
        self.sh.__exit__()


def expect_log(node, text):
    assert eventually(lambda: text in node.log_path.read_text(), 30), f"no {text!r} in:\n{node.log()}"


def certificate_flags(path):
    return f"-X ssl.certificate.location={path} -X ssl.key.location={path}"
