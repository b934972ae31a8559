"""A gateway forgets the connections of the commands, and sends no reset."""
import contextlib
import json
import os
import pathlib
import re
import struct
import subprocess
import time

import pytest
from support.health import frozen
from support.logins import ADMIN, SaslNode, password_flags
from support.node import Node
from support.proxy import Proxy, Session
from support.quorum import Quorum
from support.shell import Shell
from support.traffic import place
from support.wire import Raw, eventually

PRODUCE, SHARE_FETCH, SHARE_ACKNOWLEDGE = 0, 78, 79
SMALL = ["--set=offsets.topic.num.partitions=1", "--set=transaction.state.log.num.partitions=1", "--set=group.initial.rebalance.delay.ms=0"]


class Forgotten(Session):
    """The node still gets the first request after the drop, which is the case that could repeat a record."""

    def setup(self):
        super().setup()
        self.drops = self.server.drops

    def answer(self, api, version, request):
        if self.drops != self.server.drops and api == SHARE_ACKNOWLEDGE:  # except this one, whose loss repeats a job
            self.rfile.read()
            time.sleep(60)  # the node does not learn of the close
            return None
        response = super().answer(api, version, request)
        if api == PRODUCE:
            time.sleep(self.server.delay)
        if self.drops == self.server.drops:
            return response
        self.rfile.read()
        return None


class Deaf(Forgotten):
    """After the drop, the node gets nothing, and the client does not even see a close."""

    def handle(self):
        with contextlib.suppress(OSError), Raw(self.server.node.port, 60) as node:
            while (length := self.rfile.read(4)) and self.drops == self.server.drops:
                request = self.rfile.read(int.from_bytes(length))
                node.send(length + request)
                api = int.from_bytes(request[:2])
                self.server.share_fetches += api == SHARE_FETCH
                if api != PRODUCE or b"no-acks" not in request:
                    response = node.receive()
                    self.wfile.write(struct.pack(">i", len(response)) + response)
        if self.drops != self.server.drops:
            self.server.lost_requests += bool(length)
            time.sleep(60)


class ForgottenAfterOneResponse(Session):
    """The first connection with two Produce requests gets one response, and then none."""

    def answer(self, api, version, request):
        response = super().answer(api, version, request)
        if api != PRODUCE or self.server.drops > 0:
            return response
        self.rfile.read(int.from_bytes(self.rfile.read(4)))
        self.server.drops += 1
        time.sleep(0.1)
        self.wfile.write(struct.pack(">i", len(response)) + response)
        self.rfile.read()
        return None


class ForgottenAtTheFirstRecord(Session):
    """The node does not get the first Produce request."""

    def answer(self, api, version, request):
        if api != PRODUCE or self.server.drops > 0:
            return super().answer(api, version, request)
        self.server.drops += 1
        self.rfile.read()
        return None


@contextlib.contextmanager
def behind_a_gateway(session=Forgotten):
    with Node(*SMALL, start=False) as node, Proxy(node, session) as gateway, Shell(gateway.address) as sh:
        gateway.drops = gateway.delay = gateway.lost_requests = gateway.share_fetches = 0
        node.start().mq("topic", "create", "t", "-p", "1")
        yield gateway, sh


def test_produce_goes_on_and_repeats_nothing():
    for flags in "--request-timeout 2s", "--timeout 15s", "--request-timeout 30s --timeout 15s", "--request-timeout 2s --txn a --txn-every 1":
        with behind_a_gateway() as (gateway, sh):
            producer = sh.start(f"mq produce t {flags}", stdin=subprocess.PIPE)
            print("one", file=producer.stdin, flush=True)
            assert sh("mq consume t -n 1") == "one\n"
            gateway.drops += 1
            said = producer.communicate("two\n", timeout=60)
            assert producer.returncode == 0 and sh("mq consume t -e") == "one\ntwo\n", (flags, said)


def produce_through_a_drop_between_responses(environment=""):
    with behind_a_gateway(ForgottenAfterOneResponse) as (gateway, sh):
        sh(f"seq 2 | {environment} mq produce t -X batch.num.messages=1")
        assert gateway.drops == 1 and sh("mq consume t -e") == "1\n2\n"


def test_produce_repeats_a_request_that_left_before_the_last_response():
    produce_through_a_drop_between_responses()


def test_produce_needs_no_tcp_info(tmp_path):
    source = """
        #include <errno.h>
        #include <netinet/in.h>
        #include <netinet/tcp.h>
        #include <sys/syscall.h>
        #include <unistd.h>
        int getsockopt(int socket, int level, int option, void* value, socklen_t* size) {
          if (level == IPPROTO_TCP && option == TCP_INFO) return errno = ENOPROTOOPT, -1;
          return syscall(SYS_getsockopt, socket, level, option, value, size);
        }"""
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", tmp_path / "sandbox.so"], input=source, text=True, check=True)
    produce_through_a_drop_between_responses(f"LD_PRELOAD={tmp_path}/sandbox.so")


def test_produce_does_not_count_the_time_that_its_reader_blocks_it():
    with behind_a_gateway(ForgottenAtTheFirstRecord) as (gateway, sh):
        sh("for n in $(seq 150); do printf '%01000d\\n' $n; done >input")
        sh("while read -r line; do echo $line; sleep 0.01; done <input | mq produce t --tee | (sleep 35; cmp - input)")
        assert gateway.drops == 1
        sh("mq consume t -e | cmp - input")


@pytest.mark.parametrize("flags", ["", "--on-error skip", "--timeout 30s"])
def test_a_record_without_retries_is_reported_with_its_own_wait(flags):
    with behind_a_gateway(ForgottenAtTheFirstRecord) as (_, sh):
        said = sh.run(f"echo one | mq produce t --acks 1 -X retries=0 -X socket.timeout.ms=3000 {flags}", 1)[1]
        assert (waited := re.search(r"timed out after (\d+) ms", said)) and 2000 <= int(waited[1]) < 30_000, said


def test_of_the_records_that_time_out_the_summary_names_the_earliest():
    with behind_a_gateway(ForgottenAtTheFirstRecord) as (_, sh):
        said = sh.run("for n in $(seq 20); do echo $n; sleep 0.2; done | mq produce t --acks 1", 1)[1]
        assert "first error: line 1: t-0: timed out" in said and "may have been written" in said, said


def test_the_summary_names_a_timeout_that_precedes_a_malformed_line():
    with behind_a_gateway(ForgottenAtTheFirstRecord) as (_, sh):
        sh("""printf '{"value": "%s"}\\n' $(seq 10) >input; echo broken >>input""")
        said = sh.run("mq produce t -J --acks 1 --timeout 3s <input", 1)[1]
        assert "first error: line 1: " in said and "timed out after 3000 ms" in said, said


@pytest.mark.parametrize("second, cause", [('"topic": "nope"', "topic 'nope' does not exist"),
                                           ('"topic": "t", "partition": 999', "topic 't' has no partition 999")])
def test_an_earlier_timeout_does_not_hide_the_cause_of_the_exit_code(second, cause):
    with behind_a_gateway(ForgottenAtTheFirstRecord) as (_, sh):
        (sh.home / "input").write_text(f'{{"topic": "t", "partition": 0, "value": "a"}}\n{{{second}, "value": "b"}}\n')
        said = sh.run("mq produce -J --keep-partition --acks 1 --timeout 3s --on-error skip <input", 5)[1]
        assert "first error: line 1: " in said and f"line 2: {cause}" in said, said


def test_a_busy_partition_does_not_hide_a_frozen_leader():
    with Quorum(1, brokers=2) as cluster, Shell(cluster[3].address) as sh:
        place(cluster[3], "t", [2], [3])
        stuck, busy = (json.dumps({"partition": partition, "value": "x" * 5000}) for partition in range(2))
        with frozen(cluster[2]):
            said = sh.run(f"(echo '{stuck}'; while echo '{busy}'; do sleep 0.1; done; true) | mq produce t -J --keep-partition", 1)[1]
        assert "t-0: timed out after 30000 ms" in said


def test_beside_a_frozen_leader_produce_keeps_its_idle_connections():
    """A new one would need a password that may have changed."""
    with Quorum(1, brokers=3) as cluster, Shell(cluster[3].address) as sh:
        place(cluster[3], "t", [2], [3], [4])
        producer = sh.start("mq produce t -J --keep-partition -v -X debug=broker 2>log", stdin=subprocess.PIPE)
        for partition in range(3):
            print(json.dumps({"partition": partition, "value": "one"}), file=producer.stdin, flush=True)
        sh("mq consume t -n 3")
        with frozen(cluster[2]):
            producer.communicate(json.dumps({"partition": 0, "value": "two"}), timeout=120)
        said = (sh.home / "log").read_text()
        assert producer.returncode == 1 and "t-0: timed out after 30000 ms" in said
        assert set(re.findall(r"(127[\d.:]+)/\w+: Disconnected", said)) == {cluster[2].address}


def test_without_idempotence_a_slow_broker_gets_a_record_once():
    with behind_a_gateway() as (gateway, sh):
        gateway.delay = 4
        assert sh("(echo one; sleep 3; echo two) | mq produce t --acks 1 --request-timeout 2s && mq consume t -e") == "one\ntwo\n"


def test_without_idempotence_a_record_after_a_pause_takes_a_new_connection():
    with behind_a_gateway(Deaf) as (gateway, sh):
        modes = "--acks 1", "--no-idempotent", "--acks 0 -X client.id=no-acks"
        producers = [sh.start(f"mq produce t --request-timeout 4s {flags}", stdin=subprocess.PIPE) for flags in modes]
        for producer in producers:
            print("one", file=producer.stdin, flush=True)
        producers.append(sh.start("mq produce t --request-timeout 20s --acks 1", stdin=subprocess.PIPE))  # it has sent nothing yet
        sh("mq consume t -n 3")
        time.sleep(2)
        gateway.drops += 1
        time.sleep(2)
        for producer in producers:
            said = producer.communicate("two\n", timeout=60)
            assert producer.returncode == 0, (producer.args, said)
        assert eventually(lambda: sh("mq consume t -e") == "one\n" * 3 + "two\n" * 4, 20)


def test_a_producer_keeps_its_login_across_a_pause():
    for kind, login in (Node, ""), (SaslNode, " ".join(password_flags(*ADMIN))):
        with kind() as node, Shell(node.address) as sh:
            node.mq("topic", "create", "t")
            said = sh.run(f"(echo one; sleep 6; echo two) | mq produce t --acks 1 {login} -v -X debug=broker", 0)[1]
            assert ("Disconnected" in said) == (kind is Node), said


def test_an_idle_worker_waits_for_only_one_of_its_dropped_connections():
    with behind_a_gateway(Deaf) as (gateway, sh):
        sh("echo one | mq produce t")
        worker = sh.start("mq consume t --share s -n 2 --request-timeout 3s")
        assert worker.stdout.readline() == "one\n"
        fetches = gateway.share_fetches
        assert eventually(lambda: gateway.share_fetches > fetches + 3, 30)
        gateway.drops += 1
        assert eventually(lambda: gateway.lost_requests, 30)
        sh("echo two | mq produce t")
        assert worker.communicate(timeout=90)[0] == "two\n" and gateway.lost_requests == 1, gateway.lost_requests


def test_consumers_go_on_and_keep_their_partitions():
    with behind_a_gateway() as (gateway, sh):
        sh("echo one | mq produce t")
        consumers = [sh.start(f"mq consume t -n 2 --request-timeout 3s {flags}") for flags in ("", "-g a --protocol classic", "-g b --protocol consumer")]
        assert [consumer.stdout.readline() for consumer in consumers] == ["one\n"] * 3
        gateway.drops += 1
        sh("echo two | mq produce t")
        for consumer in consumers:
            out, err = consumer.communicate(timeout=90)
            assert (consumer.returncode, out) == (0, "two\n") and "lost" not in err, (consumer.args, out, err)
        assert sh("mq consume t -e -g a && mq consume t -e -g b") == ""


def test_a_worker_acknowledges_the_job_that_it_was_running():
    with behind_a_gateway() as (gateway, sh):
        sh("echo one | mq produce t")
        worker = sh.start("mq consume t --share s -n 1 --request-timeout 3s --exec 'touch runs; until [ -e go ]; do sleep 0.1; done'")
        assert eventually((sh.home / "runs").exists, 60)
        gateway.drops += 1
        (sh.home / "go").touch()
        said = worker.communicate(timeout=90)
        assert worker.returncode == 0 and sh("mq consume t --share s -e") == "", said


def test_both_ends_of_each_connection_have_keepalive():
    established, keepalive = "01", "02"
    with Node(*SMALL) as node, Shell(node.address) as sh:
        sh("mq topic create t")
        consumer = sh.start("mq consume t")
        print("one", file=sh.start("mq produce t", stdin=subprocess.PIPE).stdin, flush=True)
        assert consumer.stdout.readline() == "one\n"

        def all_have_it():
            rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()]
            timers = [row[5].split(":") for row in rows if f":{node.port:04X}" in (row[1][-5:], row[2][-5:]) and row[3] == established]
            return len(timers) >= 4 and all(kind == keepalive and int(ticks, 16) <= 120 * os.sysconf("SC_CLK_TCK") for kind, ticks in timers)

        assert eventually(all_have_it, 20)
