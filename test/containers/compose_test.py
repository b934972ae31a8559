"""The image under podman: in etc/compose.yaml, with a mounted configuration, and in place of Kafka's image."""
import contextlib
import functools
import os
import pathlib
import subprocess

import yaml

from images import attempt, refused, sh, until
from support.node import ROOT
from support.testing_page import code_under

CLUSTER_ID = "bXEtdGVzdC1jbHVzdGVyMQ"
COMPOSE = "podman-compose -p mq -f etc/compose.yaml"


@functools.cache
def load_image():
    attempt("umount /sys/fs/cgroup/unified")  # crun refuses to see both versions of cgroups, even if it uses neither
    pathlib.Path("containers.conf").write_text(f"""
        [containers]
        default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
        log_driver = "k8s-file"
        cgroups = "disabled"
        pids_limit = 0
        [network]
        network_backend = "netavark"
        network_config_dir = "{os.getcwd()}/networks"
        [engine]
        cgroup_manager = "cgroupfs"
        events_logger = "file"
        lock_type = "file"
        runtime = "crun"
        helper_binaries_dir = ["{ROOT}/build-tools/containers/debian/usr/lib/podman"]
        """)
    os.environ["CONTAINERS_CONF"] = os.path.abspath("containers.conf")
    sh("podman load -i mq.tar")


def up():
    started = attempt(f"{COMPOSE} up -d")
    assert len(sh("podman ps -q").split()) == 3, started.stderr
    for number in 1, 2, 3:
        until(f"podman healthcheck run mq_mq{number}_1", 60)


def test_the_host_and_other_containers_reach_three_nodes_that_keep_their_data():
    load_image()
    up()
    sh("mq topic describe greetings")
    sh("mq topic create t -p 3 -r 3; for p in 0 1 2; do seq 10 | mq produce t -p $p; done")
    assert sh("podman run --rm --network mq mq consume t --count -b mq1:9092") == "30"
    sh("curl -fsS --fail-early http://localhost:9644/console/ http://localhost:9644/topics/t")
    assert "0.0.0.0" not in sh("podman port --all")
    sh("podman stop -t 45 mq_mq1_1; echo more | podman exec -i mq_mq2_1 mq produce t")
    sh(f"{COMPOSE} down")
    up()
    assert sh("mq consume t --count") == "31"
    sh(f"{COMPOSE} down")


def test_the_image_takes_a_mounted_file_of_security_init():
    load_image()
    sh("""mq security init localhost:9500 --install-dir /etc/mq; chown -R 9092 mq-security/node-1
          podman run -d --network host -v ./mq-security/node-1:/etc/mq:ro mq""")
    until("mq broker list --profile secure | grep localhost:9500", 60)


@contextlib.contextmanager
def running(services):
    """Until the block ends, the services run and have passed their health checks. Their volumes stay."""
    load_image()
    services = {name: {**service, "container_name": name} for name, service in services.items()}
    volumes = {volume.split(":")[0]: {} for service in services.values() for volume in service.get("volumes", [])}
    pathlib.Path("compose.yaml").write_text(yaml.dump({"services": services, "volumes": volumes}))
    try:
        sh("podman-compose -p kafka up -d")
        for name in services:
            until(f"podman healthcheck run {name} || (podman logs {name}; false)", 60)
        yield
    finally:
        sh("podman-compose -p kafka down")


def kafka_service(number, roles, voters, **more):
    """Node `number` as files for apache/kafka describe it. The host reaches a broker at port NUMBER9092."""
    listeners = {"broker": "PLAINTEXT://:9092,HOST://:9094", "controller": "CONTROLLER://:9093"}
    variables = {"CLUSTER_ID": CLUSTER_ID, "KAFKA_NODE_ID": number, "KAFKA_PROCESS_ROLES": roles,
                 "KAFKA_CONTROLLER_QUORUM_VOTERS": ",".join(f"{voter}@kafka{voter}:9093" for voter in voters),
                 "KAFKA_LISTENERS": ",".join(listeners[role] for role in roles.split(",")),
                 "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT",
                 "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER", "KAFKA_INTER_BROKER_LISTENER_NAME": "PLAINTEXT",
                 "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0, "KAFKA_LOG_DIRS": "/var/lib/kafka/data"}
    if "broker" in roles:
        variables["KAFKA_ADVERTISED_LISTENERS"] = f"PLAINTEXT://kafka{number}:9092,HOST://localhost:{number}9092"
    return {"image": "mq", "environment": variables, "ports": [f"127.0.0.1:{number}9092:9094"], **more}


def records_after_one_more(port):
    return int(sh(f"echo x | kcat -b localhost:{port} -P -t first-use; mq consume first-use --count -b localhost:{port}"))


def test_kafkas_file_for_three_nodes_keeps_its_data_and_its_health_checks():
    checks = {1: "kafka-topics.sh --list", 2: "kafka-broker-api-versions.sh", 3: "kafka-cluster.sh cluster-id"}
    services = {f"kafka{n}": kafka_service(n, "broker,controller", checks, volumes=[f"data{n}:/var/lib/kafka/data"],
                                           healthcheck={"test": f"/opt/kafka/bin/{check} --bootstrap-server localhost:9092"})
                for n, check in checks.items()}
    for count in 1, 2:
        with running(services):
            assert records_after_one_more(19092) == count and sh("mq cluster id -b localhost:29092") == CLUSTER_ID


def test_kafkas_file_with_a_separate_controller_and_a_setup_container():
    with running({f"kafka{n}": kafka_service(n, "broker" if n > 1 else "controller", [1]) for n in (1, 2, 3)}):
        topics = "podman run --rm --network kafka_default mq /opt/kafka/bin/kafka-topics.sh --bootstrap-server=kafka2:9092"
        sh(f"{topics} --create --if-not-exists --topic first-use --partitions 2 --replication-factor 2 --config retention.ms=-1")
        assert sh(f"{topics} --list") == "first-use" and "retention.ms" in sh(f"{topics} --describe --topic first-use")
        refused(f"{topics} --describe --unavailable-partitions", "does not support")
        assert records_after_one_more(29092) == 1


def test_the_compose_file_of_the_manual():
    with running(yaml.safe_load(code_under("Compose"))["services"]):
        assert records_after_one_more(9092) == 1
        assert sh("podman run --rm --network kafka_default mq config get -t prices cleanup.policy -b kafka:19092") == "compact"


def test_the_file_with_logins_keeps_its_data_at_kafkas_default_path():
    service = yaml.safe_load(code_under("Compose with logins"))["services"]["kafka"] | {"volumes": ["logs:/tmp/kafka-logs"]}
    login = "-b localhost:9092 -X security.protocol=sasl_plaintext -X sasl.mechanism=PLAIN -X sasl.username=shop -X sasl.password=shop-secret"
    for count in "12":
        with running({"kafka": service}):
            assert sh(f"echo x | kcat {login} -P -t t; mq consume t --count {login}") == count
            assert attempt("mq topic list -b localhost:9092").returncode != 0


def test_other_commands_and_users():
    load_image()
    assert sh("podman run --rm mq sh -c 'set -o pipefail; command -v kafka-topics kafka-configs.sh | wc -l'") == "2"
    assert sh("podman run --rm mq id -u") == "9092"
    refused("podman run --rm --user 1000 -e KAFKA_NODE_ID=1 mq", "user 1000 cannot write to /var/lib/mq")
    sh("mkdir secrets; echo hunter2 > secrets/password")
    refused("podman run --rm -v ./secrets:/etc/kafka/secrets:ro -e KAFKA_LISTENERS=SSL://:9092 -e KAFKA_SSL_KEYSTORE_FILENAME=absent.p12 "
            "-e KAFKA_SSL_KEYSTORE_CREDENTIALS=password mq", "absent.p12")


def test_the_service_in_ci_is_healthy_until_it_hangs():
    service = yaml.safe_load(code_under("A service in CI"))["services"]["kafka"]
    with running({"kafka": {"image": "mq", "ports": service["ports"], "environment": service["env"]}}):
        assert records_after_one_more(9092) == 1
        sh("podman kill --signal STOP kafka")
        until("podman healthcheck run kafka || exit 0; exit 1", 60)
        sh("podman kill --signal CONT kafka")
        until("podman healthcheck run kafka", 60)


def test_testcontainers_for_java():
    load_image()
    source = (ROOT / "test/containers/java/RoundTrip.java").read_text()
    pathlib.Path("RoundTrip.java").write_text(source.replace("// The lines of mq-testing(7) go here.", code_under("Testcontainers")))
    socket = os.path.abspath("podman.sock")
    with subprocess.Popen(["podman", "system", "service", "--time=0", f"unix://{socket}"]) as service:
        try:
            until(f"test -S {socket}")
            # Ryuk and the checks at the start need images from a registry.
            assert sh(f"DOCKER_HOST=unix://{socket} TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_CHECKS_DISABLE=true "
                      "java -XX:TieredStopAtLevel=1 -Duser.home=. -cp 'jars/*' RoundTrip.java") == "hello"
        finally:
            service.terminate()
