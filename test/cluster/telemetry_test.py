"""Client telemetry, from a subscription to the places that show the metrics."""
from support import openmetrics
from support.api_users import api_of, cluster_with_users, connect
from support.reporter import Reporter, metric
from support.wire import eventually

INVALID_RECORD, THROTTLING_QUOTA_EXCEEDED, UNKNOWN_SUBSCRIPTION_ID = 87, 89, 117


def scraped(node):
    page = node.api.request("GET", "/metrics", headers={"Accept": "application/openmetrics-text"}).body.decode()
    return {(name, labels["client_id"], labels["metric"]): value for family in openmetrics.parse(page).values()
            for name, labels, value in family["samples"] if name.startswith("mq_client_reported")}


def subscribe(cluster):
    def set_subscription(name, *settings):
        return cluster.mq("config", "set", "--client-metrics", name, *settings, check=False)

    assert set_subscription("all", "metrics=app.sent,net.", "interval.ms=1h").returncode == 0
    assert set_subscription("web", "metrics=app.", "interval.ms=30m", "match=client_id=web-.,client_source_address=127.*").returncode == 0
    assert set_subscription("partial", "metrics=*", "interval.ms=100", "match=client_id=web,client_source_port=.*").returncode == 0
    assert "client_software_name" in set_subscription("bad", "match=user=ann").stderr
    assert eventually(lambda: "partial" in cluster.mq("config", "subscriptions").stdout, 60)


def test_pushed_metrics_reach_explain_the_api_and_prometheus():
    with cluster_with_users(2, "app", "other") as cluster, \
            connect(cluster[1], "app", "web-1") as first, connect(cluster[2], "app", "web-1") as second:
        reporter = Reporter(first)
        assert reporter.subscribe() == (300_000, [])
        assert reporter.push(metric("app.sent", 1)) == 0 and cluster[1].api.get("/telemetry/clients/web-1")["instances"] == []
        subscribe(cluster)
        for node in cluster.nodes.values():
            assert eventually(lambda node=node: node.api.get("/telemetry/subscriptions")["total"] == 3, 60)
        assert eventually(lambda: reporter.push(b"") == UNKNOWN_SUBSCRIPTION_ID, 60)
        for reporter.client in (second, first):
            assert eventually(lambda: reporter.subscribe() == (1_800_000, ["app.", "net."]), 60)
        assert reporter.push(b"\x0a\x7f") == INVALID_RECORD

        reporter.client = second  # another broker knows the subscription id too
        sent = metric("app.sent", 5, is_counter=True)
        assert reporter.push(sent + metric("app.latency", 12) + metric("unasked", 1)) == 0
        assert reporter.push(sent) == THROTTLING_QUOTA_EXCEEDED
        assert scraped(cluster[2]) == {("mq_client_reported_total", "web-1", "app.sent"): 5,
                                       ("mq_client_reported_value", "web-1", "app.latency"): 12}
        assert eventually(lambda: "app.latency: 12" in cluster[1].mq("explain", "client", "web-1", check=False).stdout, 60)

        assert reporter.push(sent, is_last=True) == 0 and scraped(cluster[2]) == {}
        [instance] = api_of(cluster[2], "app").get("/telemetry/clients/app")["instances"]
        assert (instance["state"], [value["value"] for value in instance["metrics"]]) == ("closed", [10])
        assert api_of(cluster[2], "other").get("/telemetry/clients/web-1")["instances"] == []

        cluster.mq("config", "unset", "--client-metrics", "web", "metrics", "interval.ms", "match")
        assert eventually(lambda: reporter.subscribe() == (3_600_000, ["app.sent", "net."]), 60)
