"""`mq serve --dev` as the Kafka of tests, and the fixtures of mq-testing(7). Those that download are in the suite `long`."""
import contextlib
import os
import pathlib
import re
import signal
import subprocess

from support.node import MQ, ROOT, Node, free_port
from support.pypi import environment_with
from support.session import page_steps, run_session
from support.settings import configuration
from support.shell import Shell, Terminal
from support.testing_page import code_under
from support.wire import eventually

SERVE = "mq serve --dev --listen 127.0.0.1:0 --print-address"


@contextlib.contextmanager
def clean_shell():
    """Afterwards no data directory may be left. ./use ADDRESS copies a record through that node to the file `read`."""
    with Shell() as sh:
        sh.environment.update(TMPDIR=str(sh.home), MQ_CFG_HTTP_LISTEN="")
        (sh.home / "use").write_text('#!/bin/sh -e\necho hello | kcat -b "$1" -P -t t\nmq consume t -g g -n 1 -b "$1" > read\n')
        (sh.home / "use").chmod(0o755)
        yield sh
        assert eventually(lambda: not list(sh.home.glob("mq-dev-*")), 60)


def test_the_commands_of_the_page():
    run_session(page_steps("testing"))


def test_explicit_settings_win():
    with clean_shell() as sh:
        assert configuration(sh, "--dev")[0]["group.initial.rebalance.delay.ms"] == ("0", "--dev")
        sh("printf 'group.initial.rebalance.delay.ms = 7\ngroup.share.min.heartbeat.interval.ms = 4000' > mq.toml")
        settings, _ = configuration(sh, "--dev --config mq.toml", "MQ_CFG_AUTO_CREATE_TOPICS_ENABLE=false")
        keys = "group.initial.rebalance.delay.ms", "group.share.heartbeat.interval.ms", "auto.create.topics.enable"
        assert [settings[key][0] for key in keys] == ["7", "5000", "false"]


def test_only_a_flag_changes_the_directory():
    with clean_shell() as sh:
        sh("""echo 'data.dir = "real"' > mq.toml; MQ_CFG_DATA_DIR=real mq serve --dev --config mq.toml -- test ! -e real""")
        sh("mq serve --dev --data-dir kept -- mq topic create t && mq serve --dev --data-dir kept -- mq topic describe t")


def test_the_directories_of_a_node_are_kept_together():
    with clean_shell() as sh:
        for first, second in [("log.dirs=a",) * 2, ("log.dirs=b,c", "log.dirs=c,b"), ("metadata.log.dir=d",) * 2]:
            sh(f"echo one | mq serve --dev --set {first} -- mq produce t --create")
            assert sh(f"mq serve --dev --set {second} -- mq consume t -e") == "one\n"
        assert sh("MQ_CFG_METADATA_LOG_DIR=b mq serve --dev -- mq topic list --no-headers") == ""


def test_old_records_stay_and_declared_topics_get_one_replica():
    with clean_shell() as sh:
        assert sh("""mq serve --dev --set log.retention.check.interval.ms=50 --set apply.topics=t:1:3 -- sh -ec '
                     echo "{\\"value\\": \\"old\\", \\"timestamp\\": 1000}" | mq produce t -J; sleep 0.5; mq consume t -e'""") == "old\n"


def test_everything_that_the_command_started_ends_with_it():
    worker = """setsid sh -c 'trap "mq cluster id > read; exit" TERM; touch started; while :; do sleep 0.1; done'"""
    with clean_shell() as sh:
        for rest, code in ("; true", 128 + signal.SIGTERM), ("& until [ -e started ]; do sleep 0.1; done; exit 3", 3):
            sh("rm -f read started")
            (sh.home / "tests").write_text(worker + rest)
            process = sh.start("exec mq serve --dev -- sh tests")
            assert eventually((sh.home / "started").exists, 60)
            if code != 3:
                process.terminate()
            process.communicate(timeout=60)  # until the last process has closed its stdout
            assert process.returncode == code and len(sh("cat read").strip()) == 22


def test_a_command_runs_as_it_would_in_the_shell():
    with clean_shell() as sh:
        assert sh("mq serve --dev -- printf '[%s]' --help -- '' 'a b' --listen=x -x ++ '[a,b]'") == "[--help][--][][a b][--listen=x][-x][++][[a,b]]"
        state = "sh -c 'cat; ulimit -n; ls /proc/self/fd; grep -E \"^Sig(Ign|Blk)\" /proc/self/status'"
        assert sh(f"ulimit -Sn 500; echo in | mq serve --dev -- {state}") == sh(f"ulimit -Sn 500; echo in | {state}")
        sh("mq serve --dev -- sh -c 'kill -9 $$'", 137)
        assert "no-such-program" in sh.run("mq serve --dev -- no-such-program", 127)[1]
        sh.refuses("mq serve -- touch ran", 2, "--dev")
        sh.refuses("mq serve --dev mq.toml", 2, "--config")
        sh.refuses("mq serve --dev --", 2, "COMMAND")
        sh.refuses("mq serve --dev --set num.partitions=0 -- touch ran", 2, "num.partitions")
        sh("mq serve --dev -- sh -c 'mq serve --dev --listen $MQ_BROKERS -- touch ran'", 1)
        assert not (sh.home / "ran").exists()


def test_an_interrupted_command_can_still_use_the_node():
    line = """exec mq serve --dev -- sh -c 'trap "./use $MQ_BROKERS && exit 7" TERM INT; echo waiting; for i in $(seq 600); do sleep 0.1; done'"""
    with clean_shell() as sh:
        process = sh.start(line)
        process.stdout.readline()
        process.terminate()
        assert process.wait(60) == 7
        terminal = Terminal(sh, line)
        assert terminal.shows("waiting")
        terminal.type("\x03")
        assert terminal.end() == 7


def test_nothing_outlives_sigkill():
    command = "-- sh -c 'echo running; sleep 120; true'"
    for line, kill in [(f"exec {SERVE}", os.killpg), (f"{SERVE} --exit-with-parent & wait", os.kill),
                       (f"exec mq serve --dev {command}", os.kill), (f"mq serve --dev --exit-with-parent {command} & wait", os.kill)]:
        with clean_shell() as sh:
            process = sh.start(line)
            assert process.stdout.readline() and list(sh.home.glob("mq-dev-*"))
            kill(process.pid, signal.SIGKILL)
            process.communicate(timeout=60)  # until the last process has closed its stdout


def test_the_node_stops_if_nobody_is_left_to_read_its_address():
    with clean_shell() as sh:
        sh(f"exec 3> >(true); wait $!; {SERVE} --exit-with-parent >&3")


def test_the_health_file_is_fresh_while_the_node_serves():
    with clean_shell() as sh:
        process, file = sh.start(f"MQ_HEALTH_FILE=healthy exec {SERVE}"), sh.home / "healthy"
        assert eventually(file.exists, 60)
        os.utime(file, (0, 0))
        assert eventually(lambda: file.stat().st_mtime > 0, 60)
        process.terminate()
        assert process.wait(60) == 0 and not file.exists()
        assert "MQ_HEALTH_FILE" in sh.run("MQ_HEALTH_FILE=no/such mq serve --dev -- true")[1]


def test_the_image_applies_kafkas_variables_only_to_data_that_began_with_them():
    kafka = "KAFKA_NODE_ID=1 KAFKA_NUM_PARTITIONS=5"
    with clean_shell() as sh:
        for directory, variables, partitions in ("old", "", 1), ("old", kafka, 1), ("new", kafka, 5), ("new", kafka, 5):
            address = f"127.0.0.1:{free_port()}"
            node = sh.start(f"{variables} MQ_CFG_DATA_DIR={directory} MQ_CFG_LISTENERS={address} exec {ROOT}/etc/image/entrypoint")
            sh(f"mq cluster health --wait 60 -b {address}")
            assert int(sh(f"mq config get num.partitions -b {address}")) == partitions
            node.terminate()
            assert node.wait(60) == 0


def test_the_images_kafka_topics_waits_for_the_broker():
    address = f"127.0.0.1:{free_port()}"
    topics = f"./kafka-topics.sh --bootstrap-server {address}"
    with clean_shell() as sh:
        (sh.home / "kafka-topics.sh").symlink_to(ROOT / "etc/image/kafka-tool")
        setup = sh.start(f"{topics} --create --if-not-exists --topic orders --partitions 2 --replication-factor 1 --config retention.ms=-1")
        node = sh.start(f"sleep 1; exec mq serve --dev --listen {address}")
        assert setup.wait(90) == 0
        assert sh(f"{topics} --list --exclude-internal") == "orders\n"
        assert "retention.ms" in sh(f"{topics} --describe") and "retention.ms" in sh(f"{topics} --describe --topic orders")
        assert "does not support" in sh.run(f"{topics} --list --partitions 1", 2)[1]
        node.terminate()
        assert node.wait(60) == 0


def test_the_calls_of_setup_containers():
    with Node("--set", "authorizer.class.name=StandardAuthorizer", "--set", "super.users=User:ANONYMOUS") as node, Shell(node.address) as sh:
        for tool in "topics", "configs", "acls", "console-producer", "console-consumer", "consumer-groups", "metadata-quorum":
            (sh.home / f"bin/kafka-{tool}").symlink_to(ROOT / "etc/image/kafka-tool")
        sh(f"for t in a.1 a.2 b; do kafka-topics --bootstrap-server PLAINTEXT://{node.address} --create --topic $t; done")
        assert sh("kafka-topics --list --topic 'a.*'") == "a.1\na.2\n" and "a.2" in sh("kafka-topics --describe --topic 'a.*'")
        sh("kafka-topics --delete --topic 'a.*' && kafka-topics --delete --if-exists --topic a && kafka-topics --alter --topic b --partitions 2")
        sh("kafka-topics --describe --topic a", 5)
        sh("kafka-configs --alter --entity-type topics --entity-name b --add-config 'cleanup.policy=[compact,delete],retention.ms=5,segment.ms=9000'")
        sh("kafka-configs --alter --topic b --delete-config retention.ms,cleanup.policy")
        sh("for m in 256 512; do kafka-configs --alter --entity-type users --entity-name ann --add-config SCRAM-SHA-$m=[password=a=b]; done")
        sh("kafka-acls --add --allow-principal User:ann --operation Read --topic b")
        assert "segment.ms" in sh("kafka-configs --describe --topic b") and "User:ann" in sh("kafka-acls --list")
        exported = sh("mq export")
        assert all(word in exported for word in ("partitions = 2", "SCRAM-SHA-256", "SCRAM-SHA-512")) and "a.1" not in exported and "retention" not in exported
        assert sh("echo hi | kafka-console-producer --topic c && kafka-console-consumer --topic c --from-beginning --max-messages 1") == "hi\n"
        sh("kafka-consumer-groups --list && kafka-metadata-quorum describe --status")
        sh("kafka-configs --alter --entity-type users --entity-name ann --entity-type clients --entity-name c --add-config a=1", 2)
        entrypoint = ROOT / "etc/image/entrypoint"
        assert sh(f"{entrypoint} echo one; {entrypoint} kafka-topics --list --topic b; {entrypoint} link list --no-headers") == "one\nb\n"
        assert re.search(r"user \d+ cannot write to /proc/mq: .*; \w", sh.run(f"MQ_CFG_DATA_DIR=/proc/mq {entrypoint}", 1)[1])


def run_fixture(file, source, line):
    with clean_shell() as sh:
        (sh.home / file).write_text(source)
        process = sh.start(line)
        printed = process.communicate(timeout=600)  # Go may first compile its standard library
        assert process.returncode == 0 and sh("cat read") == "hello\n", printed


def test_the_fixture_for_node():
    run_fixture("a.test.mjs", code_under("Node") + """
        import { execFileSync } from "node:child_process";
        import test from "node:test";
        test("use", async (t) => execFileSync("./use", [await startKafka(t)]));""", "node --test a.test.mjs")


def the_fixture_for_pytest():
    run_fixture("test_a.py", code_under("pytest") + "def test_use(kafka): subprocess.check_call(['./use', kafka])",
                f"{environment_with('pytest', ['pytest==9.2.0'])}/bin/pytest")


def the_fixture_for_go():
    run_fixture("a_test.go", 'package a\nimport ("fmt"; "os"; "os/exec"; "testing")\n' + code_under("Go") + """
        func TestUse(t *testing.T) { if err := exec.Command("./use", startKafka(t)).Run(); err != nil { t.Fatal(err) } }""",
                f"GOCACHE={pathlib.Path(MQ).resolve().parent}/go-cache go test -vet=off -count=1 a_test.go")


def the_fixture_for_junit():
    folder = pathlib.Path(MQ).resolve().parent / "junit"
    subprocess.run(["mvn", "-q", "-B", "dependency:copy", "-Dartifact=org.junit.platform:junit-platform-console-standalone:1.11.4",
                    f"-DoutputDirectory={folder}"], check=True, timeout=600)
    run_fixture("UseTest.java", code_under("JUnit") + """
        class UseTest extends WithKafka {
            @Test void use() throws Exception { Assertions.assertEquals(0, new ProcessBuilder("./use", kafka).start().waitFor()); }
        }""", f"javac -cp {folder}/*.jar UseTest.java && java -jar {folder}/*.jar execute -cp . -c UseTest")
