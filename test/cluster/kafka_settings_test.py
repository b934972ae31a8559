"""Kafka's broker settings: in a file, as the variables of its container images, and under their names in DescribeConfigs."""
import re
import socket
from pathlib import Path

from support.node import Node
from support.settings import configuration, variable
from support.shell import Shell

LINES = (Path(__file__).parent.parent / "golden/kafka/broker-defaults.properties").read_text().splitlines()[1:]
DEFAULTS = dict(line.split("=", 1) for line in LINES if not line.startswith("#"))


def test_every_key_at_its_default_is_applied_or_named():
    # These defaults say "none", which is also mq's default.
    unset = {"broker.id", "controller.quorum.voters", "controller.quorum.bootstrap.servers", "listener.security.protocol.map"}
    with Shell() as sh:
        Path(sh.home, "server.properties").write_text("".join(f"{key}={value}\n" for key, value in DEFAULTS.items()))
        variables = " ".join(f"{variable(key)}={value}" for key, value in DEFAULTS.items())
        for settings, notices in configuration(sh, "--config server.properties"), configuration(sh, "--kafka-env", variables):
            known = {source for _, source in settings.values()} | set(re.findall(r"[\w.]+", notices))
            assert {key for line, key in enumerate(DEFAULTS, 1) if not known & {key, variable(key), f"server.properties:{line}"}} == unset
            assert "did you mean" not in notices, notices
        for key in "delegation.token.secret.key", "create.topic.policy.class.name", "max.connections.per.ip.overrides":
            sh.refuses(f"{variable(key)}=x mq serve --kafka-env --check-config", 2, variable(key))


def test_variables_are_named_without_the_flag_and_used_with_it():
    variables = ("KAFKA_CFG_LOG_RETENTION_HOURS=2 KAFKA_NUM_PARTITIONS=5 MQ_CFG_NUM_PARTITIONS=6 KAFKA_HEAP_OPTS=-Dpassword=hidden "
                 "KAFKA_LISTENERS=PLAINTEXT://localhost:19092,QUORUM://localhost:19093")
    with Shell() as sh:
        settings, notices = configuration(sh, "", variables)
        assert re.findall(r"KAFKA_\w+", notices) == ["KAFKA_CFG_LOG_RETENTION_HOURS", "KAFKA_LISTENERS", "KAFKA_NUM_PARTITIONS"], notices
        assert "--kafka-env" in notices and settings["log.retention.ms"][1] == "default"

        Path(sh.home, "server.properties").write_text("controller.listener.names=QUORUM\nlog.retention.hours=1\n")
        Path(sh.home, "mq.toml").write_text("log.retention.ms = 1000\n")
        for file, more in ("server.properties", ""), ("mq.toml", "KAFKA_CONTROLLER_LISTENER_NAMES=QUORUM"):
            settings, notices = configuration(sh, f"--kafka-env --config {file}", f"{variables} {more}")
            assert [settings[key][0] for key in ("log.retention.ms", "num.partitions", "peer.listen")] == ["7200000", "6", "localhost:19093"]
            assert "KAFKA_HEAP_OPTS" in notices and "hidden" not in notices, notices
        sh.refuses("MQ_CFG_LOG_DIR=/data mq serve --check-config", 2, "MQ_CFG_DATA_DIR")


def test_the_images_own_variables_for_tls():
    variables = "KAFKA_LISTENERS=SSL://localhost:9092 KAFKA_SSL_KEYSTORE_FILENAME=k.p12 KAFKA_SSL_TRUSTSTORE_FILENAME=t.p12 KAFKA_NUM_PARTITIONS="
    with Shell() as sh:
        for name, key in ("KAFKA_TLS_CLIENT_AUTH", "ssl.client.auth"), ("KAFKA_TLS_SSL_CLIENT_AUTH", "listener.name.ssl.ssl.client.auth"):
            settings, _ = configuration(sh, "--kafka-env", f"{variables} {name}=required")
            assert settings[key] == ("required", name) and settings["ssl.keystore.location"][0] == "/etc/kafka/secrets/k.p12"
        sh.refuses(f"{variables} KAFKA_SSL_KEY_CREDENTIALS=file mq serve --kafka-env --check-config", 2, "_PASSWORD")


def test_a_broker_leaves_the_controllers_port_alone():
    with Shell() as sh:
        for host, peer in ("127.0.0.1", "localhost:10092"), ("controller.example", "localhost:9093"):
            variables = f"KAFKA_PROCESS_ROLES=broker KAFKA_NODE_ID=2 KAFKA_CONTROLLER_QUORUM_VOTERS=1@{host}:9093 KAFKA_LISTENERS=PLAINTEXT://localhost:9092"
            assert configuration(sh, "--kafka-env", variables)[0]["peer.listen"][0] == peer


def test_addresses_follow_kafkas_defaults():
    broker = ("KAFKA_PROCESS_ROLES=broker KAFKA_NODE_ID=2 KAFKA_CONTROLLER_QUORUM_VOTERS=1@controller.example:9093 KAFKA_LISTENERS=A://:9092,PLAINTEXT://:9094 "
              "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:PLAINTEXT,PLAINTEXT:PLAINTEXT KAFKA_ADVERTISED_LISTENERS=A://localhost:9092,PLAINTEXT://")
    host = socket.gethostname()
    with Shell() as sh:
        for advertised in ":9094", "localhost:9094", "203.0.113.77:9094":  # the last is no address of this machine
            settings, _ = configuration(sh, "--kafka-env", broker + advertised)
            assert f"{host}:9093" in (settings["peer.listen"][0], settings["peer.advertise"][0]), advertised
        sole = "KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9093 KAFKA_LISTENERS=PLAINTEXT://:9092 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://:19092"
        assert configuration(sh, "--kafka-env", sole)[0]["advertised.listeners"][0] == f"{host}:19092"
        Path(sh.home, "mq.toml").write_text('advertised.listeners = ["public.example:9092"]')
        guessed = "KAFKA_PROCESS_ROLES=broker KAFKA_NODE_ID=2 KAFKA_CONTROLLER_QUORUM_VOTERS=1@controller.example:9093 KAFKA_LISTENERS=PLAINTEXT://:9092"
        for flags, advertised in ("", f"{host}:9092"), ("--config mq.toml", "public.example:9092"):
            assert configuration(sh, f"--kafka-env {flags}", guessed)[0]["advertised.listeners"][0] == advertised


def test_tools_find_settings_under_kafkas_names():
    with Node("--set", "log.retention.minutes=90") as node:
        assert node.mq("config", "get", "log.retention.minutes", "log.roll.hours", "log.dirs", "broker.id").stdout.split() == ["90", "168", str(node.data), "1"]
        node.mq("config", "set", "log.retention.ms=3600000")
        assert node.mq("config", "export").stdout == "log.retention.ms=3600000\n"


def test_listeners_follow_the_advertised_ones_unless_something_sets_them():
    variables = "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=OUT:PLAINTEXT KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092,OUT://localhost:"
    with Shell() as sh:
        Path(sh.home, "mq.toml").write_text('listeners = ["localhost:1", "OUT=localhost:2"]')
        for more, expected in {"": "127.0.0.1:29092,OUT=127.0.0.1:9094", "MQ_DEFAULT_LISTENERS=0.0.0.0:9092": "0.0.0.0:29092,OUT=0.0.0.0:9094",
                               "MQ_DEFAULT_CONFIG=mq.toml": "localhost:1,OUT=localhost:2", "MQ_CFG_ADVERTISED_LISTENERS=a:1": "127.0.0.1:9092"}.items():
            assert configuration(sh, "--kafka-env", f"{variables}9094 {more}")[0]["listeners"][0] == expected
        assert "KAFKA_LISTENERS" in sh.run(f"{variables}29092 mq serve --kafka-env --check-config", 2)[1]


def test_a_placeholder_is_no_host():
    with Shell() as sh:
        for host in "${HOST}", "<your-ip>", "%HOST%", "$(hostname)":
            for flag in "--advertise ", "--controllers 1@":
                sh.refuses(f"mq serve --check-config {flag}'{host}:9093'", 2, host)
        for host in "shop_kafka_1", "[fe80::1%eth0]":
            sh(f"mq serve --check-config --advertise '{host}:9092'")


def test_only_a_new_cluster_takes_the_given_id():
    first, second = "bXEtdGVzdC1jbHVzdGVyMQ", "bXEtdGVzdC1jbHVzdGVyMg"
    with Shell() as sh:
        for given in first, first, second, "any-text":
            out, err = sh.run(f"CLUSTER_ID={given} mq serve --dev --kafka-env --data-dir data --set http.listen= -- mq cluster id")
            assert out.strip() == first and ("is ignored" in err) == (given != first), (out, err)
        sh.refuses("mq serve --check-config --set cluster.id=any-text", 2, "cluster.id")


def test_the_spare_bits_of_a_cluster_id_are_ignored():
    with Shell() as sh:
        assert configuration(sh, "--kafka-env", "CLUSTER_ID=bXEtdGVzdC1jbHVzdGVyMk")[0]["cluster.id"][0] == "bXEtdGVzdC1jbHVzdGVyMg"


def test_addresses_that_may_not_work_get_a_warning():
    image, advertised = "MQ_DEFAULT_LISTENERS=0.0.0.0:9092", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka"
    with Shell() as sh:
        for variables, advice in {f"{advertised}:29092": "KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092",
                                  f"{advertised}:9092 KAFKA_LISTENERS=PLAINTEXT://localhost:9092": "0.0.0.0 in KAFKA_LISTENERS",
                                  "KAFKA_ADVERTISED_HOST_NAME=kafka": "KAFKA_ADVERTISED_LISTENERS"}.items():
            assert advice in configuration(sh, "--kafka-env", f"{image} {variables}")[1]
        assert "LISTENERS" not in configuration(sh, "--kafka-env", f"{image} {advertised}:9092")[1]
