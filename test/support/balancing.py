"""Steers the moves that the controller makes by itself, and reads their state."""
import json


def status(cluster):
    return json.loads(cluster.mq("cluster", "balance", "--status", "-J").stdout)


def notes(cluster):
    return "\n".join(note["text"] for note in status(cluster)["notes"])


def holders(cluster, topic):
    return {broker for row in cluster.describe(topic).values() for broker in row["replicas"]}


def set_all(cluster, *words):
    cluster.mq("config", "set", "--all-brokers", *words)
