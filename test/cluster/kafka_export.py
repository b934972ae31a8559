"""mq apply and mq export against a real Apache Kafka, which Maven fetches. Part of `./dev test long`."""
import csv

from support.acls import AUTHORIZER, PASSWORD, Guarded
from support.bench.brokers import Kafka
from support.declarations import DRIFT, PRUNE_ALL, SHOP, apply, topic
from support.node import Node


def test_an_export_of_kafka_leaves_no_drift_in_mq():
    settings = {"authorizer.class.name": AUTHORIZER[1].split("=")[1], "super.users": "User:ANONYMOUS", "log.retention.hours": "100"}
    with Kafka(settings, 1, None) as cluster, Node(start=False, environment={"MQ_PASSWORD": PASSWORD}) as kafka, Guarded() as node:
        cluster.start()
        kafka.port = cluster.ports[1]  # only for its commands
        apply(kafka, SHOP, "--dry-run", DRIFT)
        assert "stdin:3: topic t" in apply(kafka, topic("t", "config.retension.ms = 1") + SHOP, code=1).stderr
        assert len(apply(kafka, SHOP).stdout.splitlines()) == 9
        apply(kafka, SHOP, f"--dry-run {PRUNE_ALL}")
        # A topic on which each of Kafka's settings is set.
        rows = list(csv.reader(kafka.mq("config", "list", "-t", "shop.orders", "--format", "csv", "--no-headers").stdout.splitlines()))
        assert len(rows) > 30, rows
        apply(kafka, topic("everything", "[topic.config]", *(f"'{row[0]}' = '{row[1]}'" for row in rows)))

        exported = kafka.mq("export")
        print(exported.stderr)
        for omission in ("the password of user 'billing'", "retention.ms=360000000", "leader.replication.throttled.replicas of topic"):
            assert f"not exported: {omission}" in exported.stderr
        apply(kafka, exported.stdout, f"--dry-run {PRUNE_ALL}")
        apply(node, exported.stdout)
        apply(node, exported.stdout, "--dry-run")
        assert apply(node, SHOP).stdout == "created user billing (SCRAM-SHA-256, SCRAM-SHA-512)\n"

        scopes = ("topics=*", "settings=*", "users=billing", "acls=billing", "acls=CN=*", "quotas=billing", "quotas=10.*")
        apply(kafka, topic("shop.orders", "partitions = 4", "config.retention.ms = '1h'"), " --prune ".join(["--yes", *scopes]))
        assert kafka.mq("export").stdout.split("\n\n")[1:-1] == [
            '[[topic]]\nname = "shop.orders"\npartitions = 4\nreplicas = 1\n[topic.config]\n"retention.ms" = "3600000"']
