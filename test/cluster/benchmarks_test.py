"""A benchmark fails if its load is not what it names. The tests that need Go or Java are part of `./dev test long`."""
import json
import subprocess
import sys
import time

import pytest

from support.bench import stored, topics
from support.bench.brokers import BenchError, Target
from support.node import ROOT
from support.records import Client, batch, produce, produced


def cluster_of(target: str):
    return Target.parse(target).cluster(1, None)


def fill(cluster, is_gzip: bool, settings: dict[str, str] | None = None) -> str:
    topic = topics.create(cluster, 1, settings)
    topics.wait_until_served(cluster, topic)
    with Client(cluster.ports[1]) as client:
        for _ in range(3):
            client.send(produce(topic, 0, batch([b"x" * 1000] * 4, int(time.time() * 1000), compress=is_gzip), -1, 1))
            assert produced(client.receive())[1] == 0
    return topic


def test_the_stored_codec_must_follow_from_the_load_and_the_topic():
    with cluster_of("mq") as cluster:
        cluster.start()
        as_sent, as_zstd = {"compression.type": "producer"}, {"compression.type": "zstd"}
        by_mq, gzip, plain = fill(cluster, False), fill(cluster, True), fill(cluster, False, as_sent)
        assert stored.check_codec(cluster, by_mq, "none") < 100
        assert stored.check_codec(cluster, gzip, "gzip") < 100
        assert stored.check_codec(cluster, fill(cluster, True, as_zstd), "gzip", as_zstd) < 100
        assert stored.check_codec(cluster, plain, "none", as_sent) == (61 + 4 * 1009) / 4
        for topic, sent, settings, message in [
                (by_mq, "lz4", None, "have the codec mq's lz4"),  # the producer did not compress, but mq did
                (gzip, "zstd", None, "have the codec gzip"),
                (gzip, "gzip", as_zstd, "have the codec gzip"),
                (plain, "none", None, "have the codec none"),
                (plain, "lz4", as_sent, "have the codec none"),
                (gzip, "gzp", None, "unknown codec")]:
            with pytest.raises(BenchError, match=message):
                stored.check_codec(cluster, topic, sent, settings)


def expect_refused(target: str, message: str) -> None:
    with pytest.raises(BenchError, match=message), cluster_of(target) as cluster:
        cluster.start()


def test_a_target_refuses_a_setting_without_effect():
    expect_refused("mq:tls=yes", "tls must be")
    expect_refused("mq:compresion.type=lz4", "compresion.type")
    expect_refused("mq:compression.type=lz5", "lz5")
    expect_refused("mq:num.io.threads=4", "ignores num.io.threads$")


def kafka_refuses_an_unknown_setting():
    expect_refused("kafka:compression.type=lz4:durability=page-cache", "ignores durability$")


def go_clients_refuse_what_they_would_ignore():
    for change, message in [({"codec": "lz5"}, "unknown codec"), ({"codex": "lz4"}, "codex"), ({"acks": 0}, "acks is 0"),
                            ({"acks": 1, "transaction": 5}, "a transaction needs"), ({"command": ["cat"], "rate": 5}, "only franz-go")]:
        load = json.dumps({"codec": "none", "acks": -1, "keys": 1} | change)
        done = subprocess.run(["go", "run", "-buildvcs=false", ".", load], cwd=ROOT / "perf/clients", capture_output=True, text=True)
        assert done.returncode == 1 and message in done.stderr, done.stderr


def java_tools_refuse_an_unknown_property():
    program = "import java_tools; java_tools.command('ProducerPerformance', '', '--command-property', 'linger.ms=1', 'compresion.type=lz4')"
    done = subprocess.run([sys.executable, "-c", program], cwd=ROOT / "perf/kafka", capture_output=True, text=True)
    assert done.stderr.endswith("Java's producer has no property compresion.type\n"), done.stderr
