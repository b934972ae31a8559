"""What a change would delete or reorder is said by every front end, and a group has the same partitions in all of them."""
import json
import re
import time

from support.api import api_cluster, api_node
from support.group_members import PATIENT, ClassicMember, Outsider, append
from support.node import Node
from support.records import Client
from support.shell import Shell, Terminal
from support.transactional import text
from support.wire import eventually

# The topic's settings, the change (None unsets), and what it must say. The brokers keep records for 48 hours.
CHANGES = [
    ({}, {"retention.ms": "7"}, "older than 7 ms instead of 2 d"),
    ({}, {"retention.ms": "3d"}, None),
    ({}, {"retention.ms": "-1"}, None),
    ({}, {"retention.bytes": "1GiB"}, "larger than 1.1 GB"),
    ({"retention.ms": "30d"}, {"retention.ms": None}, "older than 2 d 0 h instead of 30 d"),
    ({"retention.ms": "1h"}, {"retention.ms": None}, None),
    ({}, {"retention.ms": None}, None),
    ({}, {"cleanup.policy": "compact"}, "all records of a key but the newest"),
    ({"cleanup.policy": "compact"}, {"cleanup.policy": None}, "older than 2 d"),
    ({"cleanup.policy": "compact"}, {"retention.ms": "1"}, None),
    ({"cleanup.policy": "compact"}, {"cleanup.policy": "delete", "retention.ms": "-1"}, None),
    ({"cleanup.policy": "compact"}, {"delete.retention.ms": "1s"}, "tombstones"),
    ({}, {"delete.retention.ms": "1s"}, None),
    ({}, {"unclean.leader.election.enable": "true"}, "lose acknowledged records"),
    ({}, {"segment.ms": "1s"}, None),
]


def warnings(sh, line, code=0):
    return re.findall("^mq: warning: (.*)", sh.run(line, code)[1], re.M)


def test_all_front_ends_name_the_same_effects():
    with api_node("--set", "log.retention.hours=48") as node, Shell(node.address) as sh:
        for number, (settings, change, words) in enumerate(CHANGES):
            topic = f"t{number}"
            node.api.post("/topics", {"name": topic, "settings": settings})
            told = node.api.patch(f"/topics/{topic}/settings", {"settings": change, "dry_run": True}).get("warnings", [])
            assert [words in one for one in told] == ([True] if words else []), (settings, change, told)
            flags = " ".join(f"-d {key}" if value is None else f"-c {key}={value}" for key, value in change.items())
            assert warnings(sh, f"mq topic alter {topic} {flags} --dry-run") == told
            declared = ", ".join(f"{key} = '{value}'" for key, value in (settings | change).items() if value)
            (sh.home / "f.toml").write_text(f"[[topic]]\nname = '{topic}'\nconfig = {{{declared}}}\n")
            assert warnings(sh, f"mq apply f.toml --prune settings={topic} --dry-run || true") == told
            assert warnings(sh, f"mq config set -t {topic} {flags.replace('-c ', '')}") == told

        sh("mq topic create t -p 1")
        assert "older than 1 h" in warnings(sh, "echo retention.ms=1h | mq config import -t t -")[0]
        [told] = node.api.post("/topics/t/partitions", {"partitions": 2, "dry_run": True})["warnings"]
        assert "lose their order" in told
        for line in ("mq topic alter t -p 2 --dry-run", "mq topic partitions add t 1 --dry-run",
                     """echo 'topic = [{name = "t", partitions = 2}]' | mq apply -"""):
            assert warnings(sh, line) == [told], line


def test_the_defaults_of_brokers_are_guarded():
    with api_cluster() as cluster, Shell(cluster[1].address) as sh:
        def told(flags, path, key, value):
            of_api = cluster[1].api.patch(path, {"settings": {key: value}, "dry_run": True}).get("warnings", [])
            of_command = warnings(sh, f"mq config set {flags} {f'{key}={value}' if value else f'-d {key}'}")
            assert of_api == of_command, (of_api, of_command)
            cluster[1].api.patch(path, {"settings": {key: value}})  # returns when all brokers have it
            return "".join(of_api)
        everywhere, on_two = ("--all-brokers", "/cluster/settings"), ("--broker 2", "/brokers/2/settings")
        assert told(*everywhere, "log.retention.ms", "30d") == ""
        assert "10 d 0 h instead of 30 d" in told(*on_two, "log.retention.ms", "10d")
        assert told(*on_two, "log.retention.ms", None) == ""
        assert "7 d 0 h instead of 30 d" in told(*everywhere, "log.retention.ms", None)
        assert "tombstones" in told(*everywhere, "log.cleaner.delete.retention.ms", "1s")
        assert "before their retention ends" in told(*everywhere, "retention.disk.trim", "true")
        assert told(*everywhere, "log.cleanup.paused", "true") == "" and "pause" in told(*everywhere, "log.cleanup.paused", None)
        sh("mq topic create orders")
        assert "config get -t orders retention.ms" in sh.refuses("mq config get orders retention.ms", 2)


def test_a_script_on_a_terminal_is_only_warned():
    with Node() as node, Shell(node.address) as sh:
        sh("mq topic create t -p 1; seq 3 | mq produce t; mq group seek g t=end; mq group export g > offsets; mq group seek g t=0")
        (sh.home / "t.toml").write_text('[[topic]]\nname = "t"\npartitions = 4\n')
        lines = ["group seek g t=1", "group import offsets", "config set -t t retention.ms=1d", "topic alter t -p 2", "topic partitions add t 1", "apply t.toml"]
        for line in [*lines, "config set -t t retention.ms=2h --yes"]:
            terminal = Terminal(sh, f"exec mq {line}")
            assert not terminal.shows(r"\[y/N\]") and terminal.end() == 0 and terminal.text.count("warning: ") == 1, terminal.text
        for line, code in {"retention.ms=7 --dry-run": 0, "retention.ms=7 no.such=1": 1}.items():
            assert Terminal(sh, f"mq config set -t t {line}").end() == code
        assert "partitions  4" in sh("mq topic describe t") and sh("mq config get -t t retention.ms") == "7200000\n"


def test_a_variable_that_overrides_a_profile_is_reported():
    with Shell("a:1") as sh:
        sh("mq profile add same -b a:1 && mq profile add other -b b:1")
        for before, flags, is_reported in [("", "", False), ("MQ_PROFILE=other", "", True), ("MQ_PROFILE=absent", "", True),
                                           ("MQ_PROFILE=same", "", False), ("MQ_PROFILE=other", "-b c:1", False),
                                           ("", "--profile other", False), ("mq profile use other &&", "", True)]:
            told = warnings(sh, f"{before} mq topic list -X dump {flags}")
            assert ["MQ_BROKERS=a:1 overrides" in one for one in told] == [True] * is_reported, (before, flags, told)


def test_an_added_partition_belongs_to_the_groups_that_subscribe():
    with api_node(*(word for item in PATIENT.items() for word in ("--set", "{}={}".format(*item)))) as node, Shell(node.address) as sh:
        def partitions(line):
            return [json.loads(row)["partition"] for row in sh(f"mq group {line} -J").splitlines()]
        sh("mq topic create t -p 1 && mq topic create other")
        append(node, "t", 0, 5, int(time.time() * 1000))
        with ClassicMember(node, "subscribes", "t") as member, Outsider(node, "assigns", "t") as outsider:
            member.join().commit({0: 5})
            outsider.commit({0: 5})
            node.api.post("/topics/t/partitions", {"partitions": 2})
            append(node, "t", 1, 7, int(time.time() * 1000))
            for group, numbers, lag in ("subscribes", [0, 1], 7), ("assigns", [0], 0):
                assert partitions(f"lag {group}") == [row["partition"] for row in node.api.items(f"/groups/{group}/lag")] == numbers
                assert node.api.get(f"/groups/{group}")["lag"] == lag
            member.leave()
        for group, numbers in ("subscribes", [0, 1]), ("assigns", [0]):
            planned = node.api.post(f"/groups/{group}/reset", {"to": "earliest", "dry_run": True})["offsets"]
            assert partitions(f"reset {group} --to start --dry-run") == [row["partition"] for row in planned] == numbers
        assert warnings(sh, "mq group seek subscribes t=end --dry-run") == ["group 'subscribes' will skip 7 offsets"]
        for offset, count in (4, 1), (5, 0):
            assert len(warnings(sh, f"echo t,0,{offset} | mq group import -g assigns")) == count
        planned = node.api.post("/groups/subscribes/reset", {"to": "shift", "shift": -1, "dry_run": True})["offsets"]
        assert partitions("reset subscribes --to stored-1 --dry-run") == [row["partition"] for row in planned] == [0]
        assert [len(sh(f"mq group list --topic {topic} --no-headers").splitlines()) for topic in ("t", "other")] == [2, 0]


def test_a_missing_topic_is_explained_by_its_clients():
    with Node() as node, Shell(node.address) as sh, Client(node.port) as client:
        assert "Metadata" not in sh.refuses("mq explain topic absent", 5)
        client.ask(3, 1, (1).to_bytes(4) + text("absent"))
        assert eventually(lambda: re.search("Metadata of .* auto.create.topics.enable is false", sh.refuses("mq explain topic absent", 5)), 60)
