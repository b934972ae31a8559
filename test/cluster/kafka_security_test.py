"""Security settings in Kafka's forms: from any source they are enforced or stop the start, and the usual files start."""
import itertools
import json
import random
import re
import shlex
import socket
from pathlib import Path

from support.certificates import Authority
from support.endings import judge
from support.node import ROOT, free_port
from support.settings import variable
from support.shell import Shell
from support.wire import eventually

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
ENTRYPOINT = ROOT / "etc/image/entrypoint"
# Each closes the listener in Kafka, or is refused by Kafka. {} is the listener's address.
ASKS = [{"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
        {"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT"},
        {"listener.security.protocol.map": "plaintxt:sasl_plaintext", "listeners": "PLAINTEXT://{}"},
        {"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT"},
        {"listener.security.protocol.map": "IN:SASL_PLAINTEXT", "listeners": "IN://{}"},
        {"listeners": "SASL_PLAINTEXT://{}", "sasl.enabled.mechanisms": "PLAIN"},
        {"sasl.enabled.mechanisms": "PLAIN"},
        {"ssl.client.auth": "required"},
        {"super.users": "User:admin"},
        {"security.inter.broker.protocol": "SASL_PLAINTEXT"},
        {"listener.name.plaintext.plain.sasl.jaas.config": f'{PLAIN} user_ann="hunter2";'},
        {"create.topic.policy.class.name": "com.example.Policy"}]


def assignments(variables):
    return " ".join(shlex.quote(f"{name}={value}") for name, value in variables.items())


def answers(address):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", int(address.split(":")[1]))) == 0


class Served:
    """A line that starts a node, with its data and default listener set as the image sets them."""

    def __init__(self, sh, line, address, data="data"):
        self.sh, self.address, self.path = sh, address, sh.home / "log"
        self.process = sh.start(f"export MQ_CFG_DATA_DIR={data} MQ_DEFAULT_LISTENERS={address} MQ_CFG_SHARDS=1 MQ_CFG_DURABILITY=page-cache "
                                f"MQ_CFG_DISK_RESERVE_BYTES=0; exec {line} 2> log")

    def __enter__(self):
        assert eventually(lambda: self.process.poll() is not None or (answers(self.address) and '"ready"' in self.log()), 60, 0.02), self.log()
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.communicate(timeout=60)
        judge(self.process.args[-1], self.process.returncode, self.log())

    def log(self):
        return self.path.read_text() if self.path.exists() else ""

    def creates(self, user=None, password=None):
        login = f"-X security.protocol=sasl_plaintext -X sasl.mechanism=PLAIN -X sasl.username={user} -X sasl.password={shlex.quote(password)}" if user else ""
        run = self.sh.start(f"mq topic create t --if-not-exists --request-timeout 20s -b {self.address} {login}")
        run.communicate(timeout=90)
        return run.returncode == 0


def lines_with_every_source(sh, ask, spell):
    """Lines that start a node with the settings. The flags and MQ_CFG_ variables take mq's own form of a listener."""
    own = {key: value.replace("://", "=") for key, value in ask.items()}
    (sh.home / "server.properties").write_text("".join(f"{spell(key)}={value}\n" for key, value in ask.items()))
    (sh.home / "mq.toml").write_text("".join(f"'{spell(key)}' = '{value}'\n" for key, value in own.items()))
    kafka = assignments({variable(spell(key)): value for key, value in ask.items()})
    return ["mq serve " + " ".join(f"--set {shlex.quote(f'{spell(key)}={value}')}" for key, value in own.items()),
            "env " + assignments({variable(spell(key)).replace("KAFKA_", "MQ_CFG_"): value for key, value in own.items()}) + " mq serve",
            "mq serve --config mq.toml", "mq serve --config server.properties",
            f"env {' '.join(f'{variable(key)}=' for key in ask)} mq serve --kafka-env --config server.properties",
            "env MQ_KAFKA_FILES=server.properties mq serve", f"env {kafka} mq serve", f"env {kafka} mq serve --kafka-env",
            f"env {kafka.replace('KAFKA_', 'KAFKA_CFG_')} {ENTRYPOINT}", f"env {kafka} {ENTRYPOINT} serve"]


def test_a_security_setting_from_any_source_closes_the_node_or_stops_it():
    chance, started, numbers = random.Random(61), 0, itertools.count()

    def misspelt(key):
        typo = key[:-2] + key[-1] if key.count(".") < 4 and key != "listeners" and "policy" not in key and "inter" not in key else key
        return chance.choice([key.upper(), key.replace(".", "_"), typo]) if key != "listeners" else key

    with Shell() as sh:
        address = f"127.0.0.1:{free_port()}"
        with Served(sh, "mq serve", address) as node:
            assert node.creates()
        for ask, spell in itertools.product(ASKS, (str, misspelt)):
            for line in lines_with_every_source(sh, {key: value.format(address) for key, value in ask.items()}, spell):
                # The image treats data that began without Kafka's variables differently.
                with Served(sh, line, address, chance.choice(["data", f"new{next(numbers)}"])) as node:
                    assert node.process.poll() in (None, 2) and "hunter2" not in node.log(), (line, node.log())
                    started += node.process.poll() is None
                    assert node.process.poll() == 2 or not node.creates(), (line, ask, node.log())
    assert started > 10


def test_a_clients_variables_do_not_stop_the_start():
    with Shell() as sh:
        sh(f"""KAFKA_SECURITY_PROTOCOL=SASL_SSL KAFKA_SASL_MECHANISM=PLAIN KAFKA_SSL_KEYSTORE_LOCATION=a.p12 \
               KAFKA_SASL_JAAS_CONFIG='{PLAIN} username="user_a" password="b user_c=d";' mq serve --check-config""")


def one_node(address, **more):
    """The variables of the usual Compose file for one node with logins."""
    return {"KAFKA_NODE_ID": 1, "KAFKA_PROCESS_ROLES": "broker,controller", "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9093",
            "KAFKA_LISTENERS": f"IN://{address},CONTROLLER://localhost:9093", "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "IN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT", "KAFKA_SASL_ENABLED_MECHANISMS": "PLAIN", **more}


def test_a_sole_voter_takes_its_users_from_jaas_and_opens_no_peer_port():
    address, setting = f"127.0.0.1:{free_port()}", "KAFKA_LISTENER_NAME_IN_PLAIN_SASL_JAAS_CONFIG"
    with Shell() as sh:
        def start(**more):
            return Served(sh, f"env {assignments(one_node(address, **more))} {ENTRYPOINT}", address)

        peer = f"127.0.0.1:{free_port()}"
        with start(KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="IN:PLAINTEXT", KAFKA_SASL_ENABLED_MECHANISMS="", KAFKA_CONTROLLER_QUORUM_VOTERS=f"1@{peer}",
                   KAFKA_LISTENERS=f"IN://{address},CONTROLLER://{peer}") as node:
            assert node.creates() and answers(peer)
        with start(**{setting: f'{PLAIN} username="admin" password="x" \\ user_admin="one; two" user_ann="hunter2";'},
                   KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="IN:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT", KAFKA_SECURITY_INTER_BROKER_PROTOCOL="SASL_PLAINTEXT",
                   KAFKA_LISTENER_NAME_CONTROLLER_SASL_ENABLED_MECHANISMS="PLAIN",
                   KAFKA_LISTENER_NAME_CONTROLLER_PLAIN_SASL_JAAS_CONFIG=f'{PLAIN} user_quorum="q";') as node:
            assert '"peers":null' in node.log() and '"topics":1' in node.log() and "hunter2" not in node.log(), node.log()
            assert node.creates("admin", "one; two") and node.creates("ann", "hunter2")
            assert not node.creates() and not node.creates("admin", "x") and not node.creates("quorum", "q")
        (sh.home / "jaas.conf").write_text(f'// users\r\nKafkaServer {{\r\n {PLAIN} /* one */\r\n user_admin="new";\r\n}};\r\nClient {{ a.B required; }};'
                                           f'controller.KafkaServer {{ {PLAIN} user_quorum="q"; }}; in.KafkaServer {{ {PLAIN} user_di="d"; }};')
        with start(KAFKA_OPTS="-Djava.security.auth.login.config=jaas.conf", KAFKA_LISTENER_NAME_GONE_PLAIN_SASL_JAAS_CONFIG=f'{PLAIN} user_gone="g";') as node:
            assert not node.creates("admin", "new") and not node.creates("admin", "one; two") and not node.creates("ann", "hunter2")
            assert node.creates("di", "d") and not node.creates("quorum", "q") and not node.creates("gone", "g")
            assert all(unused in node.log() for unused in ("'KafkaServer'", "controller.KafkaServer", "NAME_GONE")), node.log()
        (sh.home / "faulty.conf").write_text(f'in.KafkaServer {{ {PLAIN} user_di="d" }};')
        (sh.home / "loop").symlink_to("loop")  # whether it has the file cannot be told, as in a directory without access
        for hides in ({"KAFKA_OPTS": "-Djava.security.auth.login.config=faulty.conf"}, {"KAFKA_OPTS": "-Djava.security.auth.login.config=loop/jaas.conf"},
                      {setting: "org.apache.kafka.common.security.scram.ScramLoginModule required;"},
                      {"KAFKA_CLIENT_USERS": "bo,cy", "KAFKA_CLIENT_PASSWORDS": "b"}):
            with start(KAFKA_SASL_JAAS_CONFIG=f'{PLAIN} user_broker="b";', **hides) as node:
                assert '"ready"' in node.log() and not node.creates("broker", "b"), node.log()
        with start(**{setting: PLAIN + ' user_shop="${env:PW}" user_bo="${a}:${b:-${c}}" user_ann="a${b}c";'}) as node:
            assert not node.creates("shop", "${env:PW}") and not node.creates("bo", "${a}:${b:-${c}}") and node.creates("ann", "a${b}c"), node.log()
            assert node.log().count("does not expand") == 3, node.log()
        with start(KAFKA_CLIENT_USERS="bo,cy", KAFKA_CLIENT_PASSWORDS="b,c", KAFKA_SASL_ENABLED_MECHANISMS="") as node:
            assert node.creates("cy", "c"), node.log()
        for more, saying, code in [({setting: f'{PLAIN} user_a="hunter2'}, setting, 2), ({setting: f'{PLAIN} user_a="";'}, "empty password", 2),
                                   ({"KAFKA_CLIENT_USERS": "a"}, "KAFKA_CLIENT_PASSWORDS", 0),
                                   ({"KAFKA_OPTS": "-Djava.security.auth.login.config=absent"}, "does not exist", 0),
                                   ({"KAFKA_OPTS": "-Djava.security.auth.login.config=log"}, "expected KafkaServer", 0),
                                   ({setting: f'{PLAIN} user_di="hunter2";', "KAFKA_OPTS": "-Djava.security.auth.login.config=jaas.conf"}, "in.KafkaServer", 0)]:
            said = sh.run(f"env {assignments(one_node(address, **more))} mq serve --kafka-env --check-config", code)[1]
            assert saying in said and "hunter2" not in said, said


def test_jaas_users_are_for_plain_on_their_listener_and_leave_stored_users_alone():
    inner, outer, http = (f"127.0.0.1:{free_port()}" for _ in range(3))
    with Shell() as sh:
        def start(**more):
            variables = one_node(inner, KAFKA_LISTENERS=f"IN://{inner},OUT://{outer},CONTROLLER://localhost:9093", **more,
                                 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                                 KAFKA_SASL_ENABLED_MECHANISMS="PLAIN,SCRAM-SHA-256", MQ_CFG_HTTP_LISTEN=http, MQ_CFG_HTTP_API_ENABLE="true")
            return Served(sh, f"env {assignments(variables)} {ENTRYPOINT}", inner)

        def ways_in(user, password):
            login = f"mq topic list -X security.protocol=sasl_plaintext -X sasl.username={user} -X sasl.password={password} -X sasl.mechanism"
            ways = {"inner": f"{login}=PLAIN -b {inner}", "outer": f"{login}=PLAIN -b {outer}", "scram": f"{login}=SCRAM-SHA-256 -b {inner}",
                    "http": f"curl -fsu {user}:{password} http://{http}/topics"}
            return " ".join(name for name, line in ways.items() if sh.start(line).wait(60) == 0)

        def scram_mechanisms(user, password):
            return json.loads(sh(f"curl -fsu {user}:{password} http://{http}/session")).get("scram_mechanisms")

        sh("""echo stored > password; printf '[[user]]\\nname = "ann"\\npassword_file = "password"' > users.toml""")
        (sh.home / "jaas.conf").write_text(f'KafkaServer {{ {PLAIN} user_ann="a" user_di="d" user_bo="out"; }};')
        jaas = {"KAFKA_OPTS": "-Djava.security.auth.login.config=jaas.conf",
                "KAFKA_LISTENER_NAME_IN_PLAIN_SASL_JAAS_CONFIG": f'{PLAIN} user_ann="a" user_di="d" user_bo="in" user_ANONYMOUS="x";'}
        for declared in {"MQ_CFG_APPLY_FILES": "users.toml"}, {}:
            with start(**jaas, **declared) as node:
                assert (ways_in("ann", "a"), ways_in("ann", "stored")) == ("inner outer http", "scram"), node.log()
                assert (ways_in("bo", "in"), ways_in("bo", "out"), ways_in("ANONYMOUS", "x")) == ("inner", "outer", "")
                assert scram_mechanisms("di", "d") is None
        with start(KAFKA_CLIENT_USERS="cy", KAFKA_CLIENT_PASSWORDS="c"):
            assert ways_in("cy", "c") == ways_in("ann", "stored") == "inner outer scram http"
            assert scram_mechanisms("cy", "c") == ["SCRAM-SHA-256", "SCRAM-SHA-512"]
            assert ways_in("bo", "in") == ways_in("cy", "wrong") == ""
        with start(KAFKA_CLIENT_USERS="cy,ann", KAFKA_CLIENT_PASSWORDS="c,old", KAFKA_LISTENER_NAME_IN_SASL_ENABLED_MECHANISMS="SCRAM-SHA-256"):
            assert ways_in("cy", "c") == "outer scram http"
            assert (ways_in("ann", "old"), ways_in("ann", "stored")) == ("outer", "scram http")


def test_following_the_advice_for_a_cluster_starts_it():
    with Shell() as sh:
        peers = Authority(sh.home)
        files = {"KAFKA_PEER_TLS": "require", "KAFKA_PEER_SSL_KEYSTORE_LOCATION": peers.issue(), "KAFKA_PEER_SSL_TRUSTSTORE_LOCATION": peers.path}
        for protocol in "PLAINTEXT", "SASL_PLAINTEXT":
            cluster = one_node("127.0.0.1:9092", KAFKA_CONTROLLER_QUORUM_VOTERS="1@127.0.0.1:9093,2@127.0.0.1:9193",
                               KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=f"IN:SASL_PLAINTEXT,CONTROLLER:{protocol}")
            said = sh.run(f"env {assignments(cluster)} mq serve --kafka-env --check-config", 2)[1]
            assert all(name in said for name in files), said
            sh(f"env {assignments(cluster | files)} mq serve --kafka-env --check-config")


def test_the_image_reads_or_names_what_is_mounted_for_kafka():
    address = f"127.0.0.1:{free_port()}"
    with Shell() as sh:
        (sh.home / "shared/config").mkdir(parents=True)
        Path(sh.home, "shared/config/log4j.properties").touch()
        file = sh.home / "shared/config/server.properties"
        line = f"unshare -rm sh -c 'mount --bind . /mnt && exec {ENTRYPOINT}'"
        with Served(sh, "mq serve", address, "old"):
            pass
        file.write_text("num.partitions=7\r\n")
        for data, partitions in ("new", "7"), ("new", "7"), ("old", "1"):
            with Served(sh, line, address, data) as node:
                assert sh(f"mq config get num.partitions -b {address}").strip() == partitions
                assert ("server.properties is not read" in node.log()) == (data == "old") and "log4j.properties" in node.log(), node.log()
        file.write_text("authorizer.class.name=StandardAuthorizer\n")
        with Served(sh, line, address, "old") as node:
            assert node.process.poll() == 2 and "server.properties:1" in node.log()


def test_a_volume_for_all_of_tmp_does_not_get_the_data():
    with Shell() as sh:
        mounts = "mount --rbind /tmp /tmp && mount -t tmpfs none /var/lib"
        shown = sh(f"MQ_CFG_DATA_DIR=/var/lib/mq unshare -rm sh -c '{mounts} && exec {ENTRYPOINT.with_name('run-as-kafka')} --print-config'")
        assert re.search(r"^data.dir +/var/lib/mq ", shown, re.M), shown
