"""Debian's Prometheus scrapes a cluster, and runs the alert rules and the dashboard of etc/monitoring."""
import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
import urllib.parse
import urllib.request

from support.api import api_cluster
from support.manual import guide
from support.node import ROOT, free_port
from support.traffic import send
from support.wire import eventually

RULES = ROOT / "etc/monitoring/alerts.yml"
DASHBOARD = json.loads((ROOT / "etc/monitoring/grafana.json").read_text())
SEARCH_PATH = f"{os.environ['PATH']}:{ROOT}/build-tools/prometheus/usr/bin"  # where ./dev test all unpacks it


def program(name):
    path = shutil.which(name, path=SEARCH_PATH)
    assert path, f"{name} is missing; ./dev test all unpacks it"
    return path


def promtool(*arguments, **options):
    result = subprocess.run([program("promtool"), *arguments], capture_output=True, text=True, check=False, **options)
    assert result.returncode == 0, result.stdout + result.stderr


class Prometheus:
    def __init__(self, address):
        self.address = address

    def get(self, path, **query):
        with urllib.request.urlopen(f"http://{self.address}/api/v1/{path}?{urllib.parse.urlencode(query)}", timeout=60) as answer:
            return json.load(answer)["data"]

    def values(self, expression):
        return [float(row["value"][1]) for row in self.get("query", query=expression)["result"] if row["value"][1] != "NaN"]

    def expect(self, expression):
        assert eventually(lambda: self.values(expression), 60, 0.2), expression

    def is_up(self):
        with contextlib.suppress(OSError):
            return bool(self.values("up"))
        return False


@contextlib.contextmanager
def scraping(cluster):
    base, address = cluster[1].base, f"127.0.0.1:{free_port()}"
    targets = [node.http for node in cluster.nodes.values()]
    (base / "prometheus.yml").write_text(json.dumps({
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [str(RULES)],
        "scrape_configs": [{"job_name": "mq", "static_configs": [{"targets": targets}]}]}))
    with (base / "prometheus.log").open("w") as log, subprocess.Popen(
            [program("prometheus"), f"--config.file={base}/prometheus.yml", f"--storage.tsdb.path={base}/tsdb", f"--web.listen-address={address}",
             "--scrape.discovery-reload-interval=100ms"], stdout=log, stderr=log) as process:
        try:
            prometheus = Prometheus(address)
            assert eventually(prometheus.is_up, 90, 0.2), (base / "prometheus.log").read_text()
            yield prometheus
        finally:
            process.kill()


def dashboard_queries():
    for panel in DASHBOARD["panels"]:
        for target in panel.get("targets", []):
            yield target["expr"].replace("$job", "mq").replace("$instance", ".*").replace("$__rate_interval", "5m")


def test_each_alert_fires_for_its_trouble_and_not_for_a_healthy_cluster():
    promtool("check", "rules", RULES)
    promtool("test", "rules", ROOT / "test/cluster/alert_cases.yml")
    page, cases = guide("monitoring"), (ROOT / "test/cluster/alert_cases.yml").read_text()
    alerts = re.findall(r"alert: (\w+)", RULES.read_text())
    assert alerts and all(alert in page and alert in cases for alert in alerts)


def test_prometheus_scrapes_a_cluster():
    settings = ("--set", "shards=2", "--set", "offsets.topic.num.partitions=1", "--set", "group.initial.rebalance.delay.ms=0")
    with api_cluster(*settings) as cluster, scraping(cluster) as prometheus:
        cluster.create("t", partitions=3)
        cluster.wait_in_sync("t")
        prometheus.expect("sum(up) == 3")
        assert eventually(lambda: send(cluster.leader("t", 0), "t"), 30)
        cluster.mq("consume", "t", "-e", "-g", "readers")
        assert eventually(lambda: send(cluster.leader("t", 0), "t"), 30)
        for expression in dashboard_queries():
            def has_values(expression=expression):
                if prometheus.values(expression):
                    return True
                send(cluster.leader("t", 0), "t")  # a rate needs traffic between two scrapes
                return False
            assert eventually(has_values, 60, 0.3), expression
        prometheus.expect('mq_group_lag_records{group="readers", topic="t"} > 0')

        # Every batch with acks=all passes the three stages, and one with acks=1 the first two.
        assert eventually(lambda: send(cluster.leader("t", 0), "t", batches=7, acks=1), 30)
        prometheus.expect("sum(mq_produce_queue_seconds_count) == sum(mq_produce_sync_seconds_count)")
        prometheus.expect("sum(mq_produce_sync_seconds_count) - sum(mq_produce_replication_seconds_count) == 7")

        # Prometheus accepts a rule about a metric that does not exist. This cluster has no TLS, no link and no forecast.
        known = {*prometheus.get("label/__name__/values"), "mq_tls_certificate_expiry_seconds", "mq_link_lag_seconds", "mq_resource_left_seconds"}
        named = set(re.findall(r"\b(?:mq|process)_\w+\b(?!\*)", RULES.read_text() + guide("monitoring")))
        assert not [name for name in named if name not in known and f"{name}_count" not in known]
        rules = prometheus.get("rules")["groups"][0]["rules"]
        assert not any(rule["health"] == "err" or rule["state"] == "firing" and rule["labels"]["severity"] == "critical" for rule in rules), rules
        for command in {rule["annotations"]["next"] for rule in rules}:
            result = cluster.mq(*shlex.split(command)[1:], check=False)
            assert result.returncode != 2, (command, result.stderr)  # a usage error

        def controller():
            return next((node for node in cluster.nodes.values() if prometheus.values(f'mq_controller_active{{instance="{node.http}"}} == 1')), None)
        victim = eventually(controller, 60)
        survivor = next(node for node in cluster.nodes.values() if node is not victim)
        counters = [f'mq_cluster_{name}_total{{instance="{survivor.http}"}}' for name in ("controller_elections", "leader_elections", "isr_shrinks", "isr_expands")]
        before = [eventually(lambda counter=counter: prometheus.values(counter), 60)[0] for counter in counters]
        victim.kill()
        prometheus.expect('ALERTS{alertname="MqNodeDown"}')
        prometheus.expect('ALERTS{alertname="MqUnderReplicated"}')
        victim.start()
        for counter, earlier, least in zip(counters, before, (1, 1, 3, 3), strict=True):
            prometheus.expect(f"{counter} >= {earlier + least}")
