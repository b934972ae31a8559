"""Bytes by user and topic: the metrics by principal, and the audit-usage lines."""
import collections
import json
import subprocess
import urllib.request

from support import openmetrics
from support.acls import AUTHORIZER
from support.api import api_node
from support.api_users import api_of, cluster_with_users, login_of
from support.traffic import send
from support.wire import eventually

ODD = 'b" x=1 \\ ü'


def metrics_of(node):
    with urllib.request.urlopen(f"http://{node.http}/metrics", timeout=30) as page:
        return openmetrics.parse(page.read().decode())


def shown(nodes, direction):
    """The bytes of the metrics, by principal."""
    sums = collections.Counter()
    for node in nodes:
        for _, labels, value in metrics_of(node).get(f"mq_principal_{direction}_bytes", {"samples": []})["samples"]:
            sums[json.loads(f'"{labels["principal"]}"')] += int(value)
    return +sums


def usage_lines(nodes):
    return [json.loads(line) for node in nodes for line in node.log_path.read_text().splitlines() if '"event":"audit-usage"' in line]


def logged(nodes, field):
    """The bytes of the lines, by principal and resource."""
    sums = collections.Counter()
    for line in usage_lines(nodes):
        sums[line["principal"], line["resource"]] += int(line[field])
    return +sums


def stored(nodes, topic):
    """The bytes of the topic's longest log."""
    return max(int(value) for node in nodes for _, labels, value in metrics_of(node)["mq_log_append_bytes"]["samples"] if labels["topic"] == topic)


def test_every_way_to_write_and_read_counts_and_replication_does_not():
    writers = {"by-kcat": "ann", "by-mq": ODD, "by-api": "web", "by-nobody": "ANONYMOUS"}
    with cluster_with_users(3, "ann", ODD, "web", "reader", "worker", "eve") as cluster:
        nodes, first = list(cluster.nodes.values()), cluster[1]
        for topic in writers:
            cluster.mq("topic", "create", topic, "-p", "1", "-r", "3", "-c", "compression.type=uncompressed")
            cluster.wait_in_sync(topic)
        for user in ("ann", ODD, "web", "reader", "worker"):
            cluster.mq("acl", "add", "--allow-principal", user, "--topic", "*", "--group", "*", "--producer", "--consumer")
        for node in nodes:
            assert eventually(lambda node=node: "worker" in node.mq("acl", "list").stdout)

        web = api_of(first, "web")
        for _ in range(3):
            subprocess.run(["kcat", "-P", "-t", "by-kcat", *login_of(first, "ann")], input=b"k" * 1000, check=True, timeout=30)
            first.mq("produce", "by-mq", "-X", "compression.type=none", *login_of(first, ODD), input="m" * 2000)
            web.post("/topics/by-api/records", {"value": "a" * 3000})
        web.post("/topics/by-api/records", {"value": "never written", "dry_run": True})
        assert send(cluster.leader("by-nobody", 0), "by-nobody")
        assert first.mq("produce", "by-mq", *login_of(first, "eve"), input="denied", check=False).returncode == 4
        sizes = {topic: stored(nodes, topic) for topic in writers}

        for topic in ("by-kcat", "by-api"):
            subprocess.run(["kcat", "-C", "-e", "-t", topic, *login_of(first, "reader")], capture_output=True, check=True, timeout=30)
        assert first.mq("consume", "by-mq", "-e", "--share", "jobs", *login_of(first, "worker")).stdout.count("\n") == 3
        assert len(web.get("/topics/by-kcat/records")["records"]) == 3
        written = {(f"User:{user}", f"Topic:{topic}"): sizes[topic] for topic, user in writers.items()}
        read = {(f"User:{user}", f"Topic:{topic}"): sizes[topic]
                for user, topic in (("reader", "by-kcat"), ("reader", "by-api"), ("worker", "by-mq"), ("web", "by-kcat"))}

        assert shown(nodes, "produce") == {principal: size for (principal, _), size in written.items()}
        assert shown(nodes, "fetch") == {"User:reader": sizes["by-kcat"] + sizes["by-api"], "User:worker": sizes["by-mq"], "User:web": sizes["by-kcat"]}
        assert eventually(lambda: set(logged(nodes, "bytes_in")) == set(written) and set(logged(nodes, "bytes_out")) == set(read))
        assert logged(nodes, "bytes_in")["User:web", "Topic:by-api"] == sizes["by-api"] // 3  # the rest waits for an hour

        cluster.mq("topic", "delete", "by-api", "--yes")  # its last line still has its name
        for node in nodes:
            assert node.stop() == 0
        assert logged(nodes, "bytes_in") == written
        assert logged(nodes, "bytes_out") == read


def has_lines_of_anonymous(*arguments):
    with api_node(*arguments) as node:
        node.mq("topic", "create", "t", "-p", "1")
        size = send(node, "t")
        assert shown([node], "produce") == {"User:ANONYMOUS": size}
        assert node.stop() == 0
        return bool(usage_lines([node]))


def test_the_metrics_remain_where_the_log_is_quiet():
    guarded = (*AUTHORIZER, "--set", "super.users=User:ANONYMOUS")
    assert has_lines_of_anonymous(*guarded)
    assert not has_lines_of_anonymous(*guarded, "--set", "logging.level=warning")
    assert not has_lines_of_anonymous()
