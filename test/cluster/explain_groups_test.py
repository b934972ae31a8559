"""Incidents of groups and transactions, their causes in `mq explain`, and healthy twins without any.

A verdict on lag needs about ten seconds of evidence, so all incidents run side by side on one node.
"""
import contextlib
import json
import pathlib
import shlex
import subprocess
import sys
import threading
import time

from support.api import api_node, quoted
from support.group_members import PATIENT, ClassicMember, ConsumerMember, Outsider, append
from support.logins import flags
from support.transactional import Producer, fetch, forget_transactions, settled
from support.wire import eventually

WITHIN = 120
PROTOCOLS = {"classic": ClassicMember, "consumer": ConsumerMember}


class Stage(contextlib.ExitStack):
    def __init__(self, node):
        super().__init__()
        self.node, self.stopped, self.failures = node, threading.Event(), []

    def topic(self, name, records=0, partitions=1):
        self.node.api.post("/topics", {"name": name, "partitions": partitions})
        if records:
            self.produce(name, records)
        return name

    def produce(self, topic, records):
        append(self.node, topic, 0, records, int(time.time() * 1000))

    def member(self, kind, group, topic):
        return self.enter_context(kind(self.node, group, topic))

    def repeat(self, step, every=0.25):
        def loop():
            try:
                while not self.stopped.wait(every):
                    step()
            except Exception as error:
                self.failures.append(error)
        thread = threading.Thread(target=loop)
        thread.start()
        self.callback(thread.join)
        self.callback(self.stopped.set)

    def run(self, *command):
        self.callback(self.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)).kill)


def findings(node, subject):
    response = node.api.request("GET", f"/explain/{subject}")
    return {finding["cause"]: finding for finding in response.json["findings"]} if response.status == 200 else {}


def expect(node, subject, cause, *words, severity="problem"):
    """Waits for the finding with these words in its text."""
    def found():
        finding = findings(node, subject).get(cause)
        matches = finding and finding["severity"] == severity and all(word in json.dumps(finding) for word in words)
        return finding if matches else None
    finding = eventually(found, WITHIN, 0.25)
    assert finding, (subject, cause, words, json.dumps(findings(node, subject), indent=1))
    return finding


def expect_healthy(node, subject, cause=None):
    def healthy():
        found = findings(node, subject)
        return found and (cause is None or cause in found) and all(one["severity"] == "info" for one in found.values())
    assert eventually(healthy, WITHIN, 0.25), (subject, json.dumps(findings(node, subject), indent=1))


def follow(node, finding, code=0):
    """Runs the suggested command."""
    program, *words = shlex.split(finding["next"])
    confirms = ["--yes"] if words[1] in ("kick", "abort") else []
    result = node.mq(*words[:2], *confirms, *words[2:], check=False)
    assert program == "mq" and result.returncode == code, (finding["next"], result)
    return result.stdout


def stage_reader(stage, kind, name, share):
    """Commits that share of what is produced."""
    member = stage.member(kind, name, stage.topic(name))
    if kind is not Outsider:
        member.join()
    produced = 0

    def step():
        nonlocal produced
        stage.produce(name, 20)
        member.commit({0: int(produced * share)})
        produced += 20
    stage.repeat(step)


def stage_hung(stage, kind, name, committed):
    member = stage.member(kind, name, stage.topic(name)).join()
    stage.produce(name, 50)
    if committed is not None:
        member.commit({0: committed})
    stage.repeat(member.heartbeat)
    return member


def stage_stuck(stage, kind, name):
    """A second member joins. The first sends heartbeats, but does not take part."""
    first, second = (stage.member(kind, name, name) for _ in range(2))
    stage.topic(name, partitions=2)
    first.join()
    second.begin_join() if kind is ClassicMember else second.join()
    stage.repeat(first.heartbeat)
    if kind is ConsumerMember:
        stage.repeat(second.heartbeat)
    return first


def stage_poll_loops(stage):
    # librdkafka leaves without a reason.
    stage.run(sys.executable, pathlib.Path(__file__).with_name("rare_poller.py"), stage.node.address, "poll-librdkafka", stage.topic("big", 100))

    java = stage.member(ClassicMember, "poll-java", "big")
    for _ in range(2):
        java.join(poll_ms=300_000).leave("consumer poll timeout has expired.")

    silent = stage.member(ConsumerMember, "poll-consumer", "big").join(poll_ms=1000)
    stage.repeat(lambda: (silent.leave(), silent.join(poll_ms=1000)), every=1.5)


def stage_rebalances(stage):
    topic = stage.topic("quiet")
    for name, kind in PROTOCOLS.items():
        visitor = stage.member(kind, f"churn-{name}", topic)
        for _ in range(3):
            visitor.join().leave()
        stage.member(kind, f"restarted-{name}", topic).join().leave()
        stage.member(kind, f"restarted-{name}", topic).join()
    restless = stage.member(ClassicMember, "restless", topic)
    for _ in range(8):
        restless.join()
    stage.member(ClassicMember, "crashed", topic).join(session_ms=200)


def stage_transactions(stage):
    producers = {}
    for name in ("open", "ended"):
        producer = producers[name] = Producer(stage.node, f"{name} tx", 600_000).init()
        stage.callback(producer.lost)
        assert producer.add(stage.topic(name, 3), [0]) == 0 and producer.write(name, 0, [b"a", b"b"]) == 0
    assert producers["ended"].end(True) == 0
    stage.member(ClassicMember, "blocked", "open").join().commit({0: 3})
    stage.member(ClassicMember, "unblocked", "ended").join().commit({0: 5})
    producers["open"].lost()


def stage_patient_clients(stage):
    """A producer in one long transaction, and a consumer that fetches and has not committed again."""
    producer = Producer(stage.node, "sink", 600_000).init()
    stage.callback(producer.lost)
    assert producer.add(stage.topic("patient", 30), [0]) == 0
    member = stage.member(ClassicMember, "patient", "patient").join().commit({0: 5})
    stage.repeat(lambda: (producer.write("patient", 0, [b"a"]), member.heartbeat(), fetch(member, "patient", 0, 29)))


def check_at_once(stage):
    node, odd = stage.node, "-it's gone"
    stage.member(Outsider, odd, stage.topic("left", 30)).commit({0: 10})
    assert "20" in follow(node, expect(node, f"group/{quoted(odd)}", "consumer-absent", "20 records"))
    stage.member(Outsider, "finished", "left").commit({0: 30})
    expect_healthy(node, "group/finished", "group-keeps-up")
    stage.member(Outsider, "ahead", "left").commit({0: 31})
    follow(node, expect(node, "group/ahead", "offset-out-of-range", "ends at 30", severity="warning"))

    # It commits nothing for its whole interval because it has no work. The records come after it has left.
    idle = stage.member(ConsumerMember, "idle", stage.topic("idle")).join(poll_ms=100).commit({0: 0})
    time.sleep(0.2)
    idle.leave()
    stage.produce("idle", 1)
    expect(node, "group/idle", "consumer-absent", "stopped cleanly", severity="warning")
    assert "poll-interval-exceeded" not in findings(node, "group/idle")

    expect(node, "group/poll-java", "poll-interval-exceeded", "2 times", "poll timeout has expired")
    follow(node, expect(node, "group/restless", "rebalances-frequent", "rejoined as the leader", severity="warning"))
    follow(node, expect(node, "group/crashed", "session-timed-out", "200 ms", severity="warning"))
    for name in PROTOCOLS:
        assert "left" in follow(node, expect(node, f"group/churn-{name}", "members-come-and-go", "3 times", severity="warning"))
        expect_healthy(node, f"group/restarted-{name}", "last-rebalance")


def check_lag(node, hung):
    for name in PROTOCOLS:
        finding = expect(node, f"group/hung-{name}", "consumer-hung", hung[name].id, "lags by 45 records", "last heartbeat came")
        assert "consumer-slow" not in findings(node, f"group/hung-{name}")
        assert "kick" not in finding["next"] and hung[name].id in follow(node, finding)  # its max.poll.interval.ms has not passed
        node.mq("group", "kick", "--yes", "--", f"hung-{name}", hung[name].id)
        expect(node, f"group/hung-{name}", "consumer-absent", "mq group kick")
        follow(node, expect(node, f"group/slow-{name}", "consumer-slow", "records/s were produced", "never catches up"))
        expect_healthy(node, f"group/fast-{name}", "group-keeps-up")
    expect(node, "group/catching-up", "consumer-slow", "catches up in", "backlog:1", severity="warning")
    expect_healthy(node, "group/by-hand", "group-keeps-up")
    follow(node, expect(node, "group/never", "no-commits", "never:0", severity="warning"))


def check_stable_offset(node):
    blocked = expect(node, "group/blocked", "blocked-by-transaction", "open:0")
    assert "consumer-hung" not in findings(node, "group/blocked")
    expect_healthy(node, "group/unblocked", "group-keeps-up")
    finding = expect(node, "topic/open", "transaction-open", "'open tx'", "open:0 is 3", "2 records", "times out in", severity="warning")
    assert "open tx" in follow(node, blocked, code=10)
    assert not [cause for cause in findings(node, "topic/ended") if cause.startswith("transaction")]
    expect_healthy(node, "group/patient")
    expect(node, "topic/patient", "transaction-open", "last wrote", severity="info")
    assert "Ongoing" in follow(node, finding)
    node.mq("txn", "abort", "open tx", "--yes")
    assert eventually(lambda: "transaction-open" not in findings(node, "partition/open/0"), WITHIN)


def check_after_restart(node):
    lost = Producer(node, "lost", 600_000).init()
    assert lost.add("ended", [0]) == 0 and lost.write("ended", 0, [b"c"]) == 0
    lost.lost()
    forget_transactions(node)
    expect(node, "group/poll-java", "poll-interval-exceeded", "2 times")
    expect(node, "group/churn-consumer", "members-come-and-go", severity="warning")
    follow(node, expect(node, "partition/ended/0", "transaction-hanging", f"producer {lost.id}", "never times out"))
    assert eventually(lambda: settled(node, [("ended", 0)]), WITHIN)


def test_incidents_and_their_twins():
    with api_node(*flags(PATIENT)) as node:
        with Stage(node) as stage:
            stage_patient_clients(stage)
            hung = {name: stage_hung(stage, kind, f"hung-{name}", 5) for name, kind in PROTOCOLS.items()}
            # The first answer is honest, unless the machine is so slow that the evidence is there already.
            assert findings(node, "group/hung-consumer").keys() & {"too-little-evidence", "consumer-hung"}
            stuck = {name: stage_stuck(stage, kind, f"stuck-{name}") for name, kind in PROTOCOLS.items()}
            for name, kind in PROTOCOLS.items():
                stage_reader(stage, kind, f"slow-{name}", 0.1)
                stage_reader(stage, kind, f"fast-{name}", 1)
            stage_reader(stage, Outsider, "by-hand", 1)
            # It works through one partition at a time, so the other stands still although the member does not hang.
            backlog = stage.member(ClassicMember, "catching-up", stage.topic("backlog", 5000, partitions=2)).join((0, 1)).commit({1: 0})
            append(node, "backlog", 1, 10, int(time.time() * 1000))
            offsets = iter(range(5000))
            stage.repeat(lambda: backlog.commit({0: next(offsets)}))
            stage_hung(stage, ClassicMember, "never", None)
            stage_transactions(stage)
            stage_rebalances(stage)
            stage_poll_loops(stage)

            check_at_once(stage)
            for name in PROTOCOLS:
                follow(node, expect(node, f"group/stuck-{name}", "rebalance-stuck", f"stuck on member '{stuck[name].id}'", "last heartbeat came"))
                assert stuck[name].id not in [member["id"] for member in node.api.get(f"/groups/stuck-{name}")["members"]]
            for name in ("librdkafka", "consumer"):
                follow(node, expect(node, f"group/poll-{name}", "poll-interval-exceeded", "max.poll.interval.ms of 1.0 s"))
            check_lag(node, hung)
            check_stable_offset(node)
            assert not stage.failures, stage.failures
        check_after_restart(node)
