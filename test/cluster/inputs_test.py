"""Files and flags as people have them: each gives the result of its clean twin, or a message that names the cause."""
import contextlib
import json
import pathlib
import socket
import subprocess

from support.login_proxy import PASSWORD, guarded
from support.node import Node
from support.shell import Shell, Terminal
from support.wire import eventually

QUICK = ("--set", "group.initial.rebalance.delay.ms=0", "--set", "offsets.topic.num.partitions=1")
BOM = "\ufeff"


def saved_forms(text):
    """The same text as editors save it."""
    windows = text.replace("\n", "\r\n")
    return [text.encode(), (BOM + windows).encode(), windows.encode("utf-16"), (BOM + text).encode("utf-16-be"),
            ("\n" + text.replace("\n", " \t\n\n")).encode()]


class Topics(Node):
    """Each input goes into a topic of its own."""
    count = 0

    def produce(self, data, *flags, code=0):
        """The records that arrived, and stderr."""
        self.count += 1
        topic = f"t{self.count}"
        self.mq("topic", "create", topic, "-c", "retention.ms=-1")
        ran = self.mq("produce", topic, *flags, input=data.encode() if isinstance(data, str) else data, text=False, check=False)
        assert ran.returncode == code, ran
        return [json.loads(line) for line in self.mq("consume", topic, "-e", "-J").stdout.splitlines()], ran.stderr.decode()


def pairs(records):
    return [(record["key"], record["value"]) for record in records]


def test_keyed_text():
    with Topics() as node, Shell(node.address) as sh:
        windows = f"{BOM}k:1\r\nk:2\r\n"
        records, said = node.produce(windows, "-K:")
        assert pairs(records) == [("k", "1\r"), ("k", "2\r")] and said.count("CRLF") == 1 and r"-D '\r\n'" in said, said
        for flags in ("-K:", "-D", r"\r\n"), ("-f", r"%k:%v\r\n"):
            records, said = node.produce(windows + windows, *flags)
            assert pairs(records) == [("k", "1"), ("k", "2")] * 2 and said.count("\n") == 1, said
        assert pairs(node.produce(f"{BOM}k 1\n\n\t\nk 2", "-f", r"%k %v\n")[0]) == [("k", "1"), ("k", "2")]
        assert pairs(node.produce(f"{BOM}k=1;", "-f", "%k=%v;")[0]) == [("k", "1")]
        assert r"-D '\r'" in node.produce("k:1\rk:2\r", "-K:")[1]
        assert "line 2: the key 'k '" in node.produce("k:1\nk :2\n", "-K:")[1]
        records, said = node.produce("k:1\nbare\nk:3\nagain\n", "-K:", "-q")
        assert [key for key, _ in pairs(records)] == ["k", None, "k", None] and "2 lines" in said and "first: line 2" in said, said

        for encoding in "utf-16-le", "utf-16-be", "utf-32-le":
            for flags in ["-K:"], ["-J"], ["-f", r"%k:%v\n"]:
                records, said = node.produce(f"{BOM}key:1\r\n".encode(encoding), *flags, code=1)
                assert not records and f"iconv -f {encoding[:6].upper()}" in said, said
        (sh.home / "good").write_text("k:1\n")
        (sh.home / "wide").write_text("k:1\n", encoding="utf-16")
        sh.refuses("mq produce new good wide -K: --create", 1, "wide is UTF-16")
        sh("mq topic count new", 5)


def test_plain_lines_keep_every_byte_and_get_one_warning():
    with Topics() as node:
        for data, cause in (f"{BOM}a\r\nb\r\n".encode(), "BOM"), (b"a\r\nb\r\n", "CRLF"), (f"{BOM}ab\r\nc\r\n".encode("utf-16-be"), "UTF-16"):
            said = node.produce(data, "-q")[1]
            assert said.count("\n") == 1 and cause in said, said
            assert node.mq("consume", f"t{node.count}", "-e", text=False).stdout == data
        assert node.produce(b"a\n\xfe\x01\r\n", "-q")[1] == ""


def test_mistakes_in_json_lines_are_named():
    with Topics() as node:
        for data, cause in [('{"value":"ä",}\n', "column 14: unexpected '}'"), ('{"value":"1"}\r{"value":"2"}\r', "end with CR"),
                            ('{"offset":1,"timestamp":1,"message":"m"}\n', "the field 'message'")]:
            records, said = node.produce(data, "-J", "-Z", code=1)
            assert not records and cause in said, said
        assert "lower case" in node.produce('{"Key":"k","value":"v"}\n', "-J")[1]


def test_json_of_other_tools():
    own = {"key": "k", "value": "v", "ts": 1700000000000, "headers": [["a", "1"], ["b", "2"]]}
    kcat = {"tstype": "create", "ts": 1700000000000, "broker": 1, "headers": ["a", "1", "b", "2"], "key": "k", "payload": "v"}
    rpk = {"key": "k", "value": "v", "headers": [{"key": "a", "value": "1"}, {"key": "b", "value": "2"}], "timestamp": 1700000000000, "offset": 0}
    text = "".join(json.dumps(record, indent=indent) + "\n" for record in (own, kcat, rpk) for indent in (None, 2))
    with Topics() as node:
        for form in text, BOM + text.replace("\n", "\r\n"), text.replace("\n", " \n\n"):
            records, said = node.produce(form, "-J", "-q")
            assert [{name: record[name] for name in own} for record in records] == [own] * 6 and not said, (records, said)
        assert pairs(node.produce('{"key":"k","payload":null}', "-J")[0]) == [("k", None)]
        tombstone = '{"key":"k","timestamp":1700000000000,"offset":3}'
        assert "-Z" in node.produce(tombstone, "-J", code=1)[1]
        assert pairs(node.produce(tombstone, "-J", "-Z")[0]) == [("k", None)]
        assert pairs(node.produce('{\n{"value":"after"}\n', "-J", code=1)[0]) == [(None, "after")]
        assert "--timestamp now" in node.produce('{"value":"","timestamp":"noon"}', "-J", code=1)[1]

        records, said = node.produce('{"value":"v","ts":1700000000}\n' * 2, "-J")
        assert records[0]["ts"] == 1700000000 and said.count("milliseconds") == 1 and "retention keeps it" in said, said
        said = node.mq("produce", "expiring", "--create", "-f", r"%d %v\n", input="1700000000 v\n").stderr
        assert "retention.ms is 7d" in said and "delete" in said and "past the retention" not in said, said


def test_records_that_are_past_retention_cause_one_warning():
    old = '{"value":"v","key":"k","ts":1700000000000}\n' * 2
    with Node() as node:
        said = node.mq("produce", "new", "-J", "--create", "-q", input=old).stderr
        assert said.count("\n") == 1 and "line 1: the record is dated 2023-11-14, which is past the retention of topic 'new'" in said, said
        assert node.mq("produce", "new", "-J", "-q", "--timestamp", "now", input=old).stderr == ""
        for number, setting in enumerate(["retention.ms=-1", "cleanup.policy=compact", "message.timestamp.type=LogAppendTime"]):
            node.mq("topic", "create", f"t{number}", "-c", setting)
            assert "retention" not in node.mq("produce", f"t{number}", "-J", input=old).stderr, setting


def test_client_properties():
    with guarded() as address, Shell() as sh:
        file = sh.home / "client.properties"
        java = (f"# written for Java\nbootstrap.servers = SASL_PLAINTEXT://{address}, {address}\nsecurity.protocol: SASL_PLAINTEXT\n"
                "sasl.mechanism=PLAIN\nrequest.timeout.ms=20000\nclient.dns.lookup=use_all_dns_ips\n"
                f"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required password='{PASSWORD}' username=\"admin\";\n")
        file.write_text(java.replace(" required ", " required \\\n    "))
        sh(f"seq 3 | mq produce t --create --command-config {file}")
        for words in "consume t -e", "consume t -e -g g", "topic tail t", "kcat -C -t t -e":
            assert sh(f"mq {words} --command-config {file}") == "1\n2\n3\n"
        assert sh.refuses(f"mq consume new --command-config {file}", 5).endswith(f"--command-config {file}\n")
        for form in saved_forms(java):
            file.write_bytes(form)
            assert sh.run(f"mq --command-config {file} topic count t") == ("3\n", "")
            assert '"t"' in sh(f"mq kcat -L -F {file}")

        # The command line wins, and the ids of an application are never taken over.
        file.write_text(java + "acks=1\ncompression.type=gzip\ngroup.id=app\ntransactional.id=app\nmax.poll.records=5\n")
        said = sh.run(f"echo x | mq produce t --acks 0 --command-config {file}")[1]
        assert "sent 1" in said and "not used by this command: max.poll.records, group.id, transactional.id" in said, said
        sh(f"mq consume t -e -g mine --command-config {file}")
        groups = sh(f"mq group list --command-config {file}")
        assert "mine" in groups and "app" not in groups, groups
        sh(f"mq topic list --command-config {file} -X sasl.password=wrong", 4)

        # A saved password is only for the user that is saved with it.
        file.write_text(java)
        sh(f"mq profile add p --command-config {file}")
        for saved in f"--command-config {file}", "--profile p":
            sh(f"MQ_PASSWORD=wrong mq topic list {saved} -X sasl.username=admin")
            sh.refuses(f"mq topic list {saved} -X sasl.username=dave", 2, "MQ_PASSWORD")
            assert "sasl.password" not in sh(f"mq topic list {saved} -X sasl.username=dave -X dump")


def test_every_key_of_kafkas_clients_is_applied_or_named():
    rows = [line.split() for line in pathlib.Path(__file__).with_name("kafka_client_defaults.txt").read_text().splitlines() if line[0] != "#"]
    # These set a flag, or a property of another name.
    translated = {"acks", "buffer.memory", "client.dns.lookup", "compression.type", "delivery.timeout.ms", "enable.auto.commit",
                  "enable.idempotence", "fetch.max.wait.ms", "isolation.level", "linger.ms", "max.request.size", "receive.buffer.bytes",
                  "request.timeout.ms", "send.buffer.bytes", "ssl.keystore.type", "ssl.truststore.type"}
    with Node(*QUICK) as node, Shell(node.address) as sh:
        for kind, command in ("A", "mq topic create t"), ("P", "echo x | mq produce t"), ("C", "mq consume t -e -g g"):
            lines = [line for kinds, line in rows if kind in kinds]
            (sh.home / kind).write_text("\n".join(lines))
            out, said = sh.run(f"{command} --command-config {kind}")
            named = said.splitlines()[0].partition("not used by this command: ")[2].split(", ")
            applied = sh(f"{command.removeprefix('echo x | ')} --command-config {kind} -X dump").splitlines()
            keys, applied_keys = ({line.partition("=")[0] for line in each} for each in (lines, applied))
            assert not keys - applied_keys - set(named) - translated, keys - applied_keys - set(named) - translated
            sh(f"mq kcat -L -b {node.address} -F {kind} && mq profile add {kind} -b {node.address} --command-config {kind}")
        assert out == "x\n"
        for line in "retries=0", "max.in.flight.requests.per.connection=9", "partition.assignment.strategy=org.apache.kafka.clients.consumer.StickyAssignor":
            (sh.home / "other").write_text(line)
            sh("echo y | mq produce t --command-config other")
        assert sh("mq consume t -e -g g --command-config other") == "y\n" * 3


def test_properties_that_cannot_be_honoured_are_refused():
    with Shell() as sh:
        file = sh.home / "p"
        for line, named in {"ssl.engine.factory.class=a.B": "ssl.engine", "ssl.provider=BCFIPS": "ssl.provider", "secruity.protocol=SSL": "secruity",
                            "bootstrap.controllers=a:1": "controllers", "partitioner.class=a.B": "Java classes", "value.serializer=a.AvroSerializer": "bytes",
                            "sasl.jaas.config=a.IAMLoginModule required;": "PlainLoginModule", "hunter2": "KEY=VALUE",
                            'sasl.jaas.config=a.PlainLoginModule required password="hunter2"': "username"}.items():
            file.write_text(f"client.id=a\n{line}\n")
            said = sh.refuses(f"mq {'produce t' if named in ('Java classes', 'bytes') else 'topic list'} --command-config p", 2, named)
            assert "p:2: " in said and "hunter2" not in said, said
        # A class stops only the commands whose records it would change.
        for line, refusing in {"value.serializer=a.B": ["produce t"], "key.deserializer=a.B": ["consume t"], "auto.register.schemas=false": [],
                               "interceptor.classes=a.B": ["produce t", "consume t"]}.items():
            file.write_text(line)
            for words in "produce t", "consume t", "consume t --decode schema", "topic list":
                assert line.partition("=")[0] in sh.run(f"mq {words} --command-config p -X dump", 2 if words in refusing else 0)[1]
        file.write_text("security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=ca\nssl.endpoint.identification.algorithm=\n")
        dump = sh("mq produce t --command-config p -X dump")
        assert "ssl.ca.location=ca\n" in dump and "ssl.endpoint.identification.algorithm=none\n" in dump, dump
        sh.refuses("mq topic list --command-config p", 2, "cannot read ca")

        sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -keyout key -out certificate")
        key, certificate = [(sh.home / name).read_text().strip().replace("\n", " \\\n  ") for name in ("key", "certificate")]
        file.write_text(f"security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.key={key}\nssl.keystore.certificate.chain={certificate}\n"
                        f"ssl.truststore.certificates={certificate}\n")
        sh.refuses("mq produce t -b 127.0.0.1:1 --command-config p", 1, "Connection refused")  # so OpenSSL has parsed all three


def test_profiles_and_header_files():
    with Node() as node, Shell() as sh:
        (sh.home / ".config/mq").mkdir(parents=True)
        node.mq("topic", "create", "t")
        files = {".config/mq/profiles.toml": f'[p]\nbrokers = " {node.address} "\n', ".mq.toml": 'profile = "p"\n', "headers": '{"h": "ä"}\n'}
        for forms in zip(*map(saved_forms, files.values())):
            for name, form in zip(files, forms):
                (sh.home / name).write_bytes(form)
            assert sh("echo v | mq produce t -H @headers -q && mq topic tail t -n 1 -f %h") == "h=ä"
        (sh.home / ".config/mq/current-profile").write_text(f"{BOM}p \r\n")
        assert sh("rm .mq.toml && mq topic count t") == "5\n"
        sh.refuses(r"""printf '{"a": "1",\n "b" "2"}' >headers && mq produce t -H @headers""", 2, "line 2, column 8")
        assert sh("""echo '{"payload": {"n": 1.50}}' | mq produce t -J -q && mq topic tail t -n 1""") == '{"n":1.50}\n'


def test_units_and_the_spellings_of_kafka():
    with Node(*QUICK) as node, Shell() as sh:
        at = f"-b {node.address}"
        sh(f"seq 3 | mq {at} produce t --create --timeout 7d --linger 0.01s --request-timeout 1.5M --rate-bytes 1.5mb/s")
        assert sh(f"mq topic {at} count t && mq --bootstrap-server={node.address} -v topic count t") == "3\n3\n"
        for flags in "-o earliest", "--from-beginning", "-o earliest:latest", "-o @-1.5h", "-g g --from-beginning":
            assert sh(f"mq consume t -e {flags} {at}") == "1\n2\n3\n"
        for words in "consume t -e -o latest", "consume t -e -g g --from-beginning", "kcat -C -t t -e -o latest -m 9000ms":
            assert sh(f"mq {words} {at}") == ""
        assert "read 3," in sh.run(f"head -c 3072 /dev/zero | mq produce t --chunk 1kb {at}")[1]
        assert json.loads(sh(f"mq bench produce t -n 2 --size 0.5KiB --seconds 1m -J {at}"))["records"] == 2
        sh.refuses(f"mq consume t -o latest --timeout 2 {at}", 3, "2 ms")
        sh.refuses(f"mq consume t --timeout 5x {at}", 2, "unknown unit")
        sh.refuses(f"mq consume t -o @-30 {at}", 2, "invalid offset")
        sh.refuses(f"mq produce t --linger 1000000 {at}", 2, "1000s")


def test_overlong_input_is_refused_at_once():
    with Node() as node, Shell(node.address) as sh:
        sh("mq topic create t")
        long = "x" * 70_000
        for words, code in ((f"produce {long}", 2), (f"consume t -g {long}", 2), (f"produce t --txn {long}", 2), (long, 2), (f"consume t --{long}", 2),
                            (f"consume t -o {long}", 2), (f"consume t --timeout {long}", 2), (f"topic list -X client.id={long}", 2),
                            (f"produce {long[:9000]} --create", 1), ("topic list --command-config /dev/zero", 2)):
            assert len(sh.refuses(f"mq {words}", code)) < 500
        assert "line 1: the record is too large" in sh.run("mq produce t /dev/zero", 1)[1]
        # The line never ends, and its pipe stays open.
        for flags in "--on-error stop", "":
            writer = sh.start(f"mq produce t {flags}", stdin=subprocess.PIPE)
            with contextlib.suppress(BrokenPipeError):
                writer.stdin.write("x" * 1_100_000)
                writer.stdin.flush()
            assert "too large" in writer.stderr.readline()


def test_keys_and_headers_cannot_steer_a_terminal():
    with Node() as node, Shell(node.address) as sh:
        node.mq("produce", "t", "--create", "-J", input=json.dumps({"key": "a\n\x1b[2J", "value": "\x9b", "headers": [["h", "b\n"]]}))
        for words in "consume t -e", "kcat -b $MQ_BROKERS -Cqe -t t":
            terminal = Terminal(sh, f"mq {words} -f '%k %h %s'")
            assert terminal.end() == 0 and terminal.text == r"a\n\x1b[2J h=b\n \xc2\x9b", terminal.text
            assert sh(f"mq {words} -f %k") == "a\n\x1b[2J"


def test_a_full_disk_is_named():
    with Node(start=False) as node:
        node.data.mkdir()
        node.prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount -t tmpfs -o size=48m none "$0" && exec "$@"', node.data]
        node.start().mq("topic", "create", "t")

        def said():
            return node.mq("produce", "t", "/dev/urandom", "--chunk", "512k", "-c", "100", "--timeout", "2s", check=False).stderr
        assert eventually(lambda: "disk is full" in said(), 30), said()


RESOLVER = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints, struct addrinfo** found) {
  __typeof__(getaddrinfo)* real = dlsym(RTLD_NEXT, "getaddrinfo");
  if (!host || strcmp(host, "two.invalid") != 0) return real(host, port, hints, found);
  const struct addrinfo numeric = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
  sleep(atoi(getenv("LOOKUP_SECONDS")));
  return real("127.0.0.1", getenv("FIRST_PORT"), &numeric, found) ?: real("127.0.0.1", port, &numeric, &(*found)->ai_next);
}
"""


def test_a_slow_resolver_and_a_dead_first_address():
    with Node() as node, Shell() as sh, socket.create_server(("127.0.0.1", 0)) as silent, socket.create_server(("127.0.0.1", 0), backlog=0) as deaf:
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", sh.home / "resolver.so"], input=RESOLVER, text=True, check=True)
        with socket.create_connection(deaf.getsockname()):  # fills the backlog, so that further attempts get no reply
            for first, seconds, words in (deaf, 3, "topic create t"), (silent, 0, "topic describe t"), (deaf, 0, "produce t --timeout 25s <<< x"):
                sh(f"LD_PRELOAD=./resolver.so LOOKUP_SECONDS={seconds} FIRST_PORT={first.getsockname()[1]} "
                   f"mq -b two.invalid:{node.port} --request-timeout 2s {words}")
