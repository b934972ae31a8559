"""A node whose metrics a test reads, and the catalog of metrics."""
import re
import urllib.error
import urllib.request

from support import openmetrics
from support.node import ROOT, Node, free_port


class Watched(Node):
    def __init__(self, *arguments, **options):
        self.http = f"127.0.0.1:{free_port()}"
        super().__init__("--http-listen", self.http, *arguments, **options)

    def get(self, path, timeout=10):
        """Status, content type, text."""
        try:
            with urllib.request.urlopen(f"http://{self.http}{path}", timeout=timeout) as answer:
                return answer.status, answer.headers["Content-Type"], answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.headers["Content-Type"], error.read().decode()

    def metrics(self, detail=""):
        status, kind, text = self.get("/metrics" + detail)
        assert status == 200 and kind.startswith("application/openmetrics-text"), (status, kind)
        return openmetrics.parse(text)

    def total(self, name):
        return openmetrics.total(self.metrics(), name)


def produce(node, topic, lines, *arguments):
    node.mq("produce", topic, *arguments, input="".join(f"{line}\n" for line in lines))


def catalog():
    text = (ROOT / "src/metrics/catalog.def").read_text()
    return {name: kind for kind, name in re.findall(r'^MQ_\w+_METRIC\((\w+),\s*\w+,\s*"(\w+)"', text, flags=re.M)}
