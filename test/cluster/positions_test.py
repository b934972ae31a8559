"""Where commands start, what they commit and how groups are moved: no record is left out without a word."""
import json

from support.api import api_cluster, api_node
from support.consumers import end, lines, member
from support.logins import flags
from support.node import Node
from support.shell import Shell, Terminal
from support.transactional import Producer, settled
from support.wire import eventually

QUICK = flags({"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1})
PROTOCOLS = "classic", "consumer"


def exported(node, group, field="offset"):
    return [json.loads(line).get(field) for line in node.mq("group", "export", group, check=False).stdout.splitlines()]


def test_the_chosen_start_is_committed_in_every_partition():
    with Node(*QUICK) as node:
        node.mq("topic", "create", "t", "-p", "2")
        for partition in "01":
            node.mq("produce", "t", "-p", partition, input=lines(0, 10))
        for protocol in PROTOCOLS:
            for number, (words, expected) in enumerate({"-o end -e": [10, 10], "-o 4:4": [4, 4], "-o end -e --exec true": [10, 10],
                                                        "-o 11 -e": [], "-o 8:4": [], "-o end -e --no-commit": []}.items()):
                node.mq("consume", "t", "-g", f"{protocol}{number}", "--protocol", protocol, *words.split())
                assert exported(node, f"{protocol}{number}") == expected, (protocol, words)
            node.mq("consume", "t", "-g", f"{protocol}-one", "--protocol", protocol, "-o", "-3", "-n", "1")
            assert sorted(exported(node, f"{protocol}-one")) == [7, 8]
            with member(node, "t", "-g", protocol, "--protocol", protocol, "-o", "end") as reader:
                try:
                    assert eventually(lambda group=protocol: exported(node, group) == [10, 10], 60)
                finally:
                    reader.kill()


def test_a_run_that_fails_says_that_its_start_has_moved_the_group():
    with Node(*QUICK) as node, Shell(node.address) as sh:
        sh("seq 10 | mq produce t --create")
        for protocol in PROTOCOLS:
            consume = f"mq consume t -g {protocol} --protocol {protocol} -e"
            for failing in "--exec ./misspelt", "> /dev/full", "--decode int32be":
                sh(consume)
                said = sh.run(f"{consume} -o 3 {failing}", 1)[1]
                assert "--offset has moved the group" in said and "not committed" not in said and exported(node, protocol) == [3], said
            for words in "", "-o start --no-commit":
                assert "moved" not in sh.run(f"{consume} {words} > /dev/full", 1)[1] and exported(node, protocol) == [3]


def test_a_start_that_no_assignment_has_reached_is_reported():
    with Node("--set", "group.initial.rebalance.delay.ms=200000") as node:
        node.mq("topic", "create", "t")
        assert "may not be committed" in node.mq("consume", "t", "-g", "g", "-o", "end", "--idle-timeout", "200ms").stderr


def test_markers_and_aborted_records_are_committed_but_not_a_record_that_fails():
    with Node(*QUICK) as node:
        node.mq("topic", "create", "t")
        producer = Producer(node, "x")
        producer.init()
        for values, commits in ([b"a"], True), ([b"no"] * 3, False), ([b"b"], True), ([b"no"] * 3, False):
            assert producer.add("t", [0]) == 0 and producer.write("t", 0, values) == 0 and producer.end(commits) == 0
        assert eventually(lambda: settled(node, [("t", 0)]), 60)
        for protocol in PROTOCOLS:
            def consume(group, *words, protocol=protocol):
                result = node.mq("consume", "t", "-g", f"{protocol}-{group}", "--protocol", protocol, *words, check=False)
                return result.returncode, result.stdout, exported(node, f"{protocol}-{group}")
            assert consume("all", "-e") == (0, "a\nb\n", [12])
            assert consume("exec", "-e", "--exec", "cat", "--batch", "10") == (0, "a\nb\n", [12])
            assert consume("stuck", "-e", "--exec", "grep a") == (1, "a\n", [6])
            node.mq("group", "seek", f"{protocol}-stuck", "t=stored+1")
            assert consume("stuck", "-e", "--exec", "grep a") == (0, "", [12])
            with member(node, "t", "-g", protocol, "--protocol", protocol) as reader:
                try:
                    assert reader.stdout.read(4) == "a\nb\n"
                    assert eventually(lambda group=protocol: exported(node, group) == [12], 60)
                finally:
                    reader.kill()


def test_an_added_partition_is_read():
    with Node(*QUICK) as node:
        node.mq("produce", "t", "--create", input="first\n")
        ways = "", "--tail 1 --follow", "--order time", "-X fetch.min.bytes=1", "-g classic", "-g consumer --protocol consumer", "-p 0"
        readers = [member(node, "t", "-u", "-n", "2", "--timeout", "60s", *way.split()) for way in ways]
        try:
            assert [reader.stdout.readline() for reader in readers] == ["first\n"] * len(ways)
            node.mq("topic", "alter", "t", "-p", "2")
            node.mq("produce", "t", "-p", "1", input="added\n")
            assert [reader.stdout.readline() for reader in readers[:-1]] == ["added\n"] * (len(ways) - 1)
            node.mq("produce", "t", "-p", "0", input="last\n")
            assert readers[-1].stdout.readline() == "last\n"
        finally:
            for reader in readers:
                end(reader)


def test_deleted_offsets_are_named():
    with api_node(*QUICK) as node:
        node.mq("produce", "t", "--create", input=lines(0, 10))
        node.mq("group", "import", input="".join(f"{protocol},t,0,2\n" for protocol in PROTOCOLS))
        cursor = node.api.get("/topics/t/records", limit=1)["cursor"]
        node.mq("topic", "trim", "t", "--before", "6", "--yes")
        for words, named in {"consume t -e -o 2": "2 to 5", "consume t -o 2:4": "2 to 3", "consume t -o :4": "0 to 3",
                             "consume t -e -o 2 -X fetch.min.bytes=1": "2 to 5", "consume t -o 2:8 -g g": "2 to 5",
                             "topic count t -o 0": "0 to 5", "topic clone t u -o 2": "2 to 5"}.items():
            assert node.mq(*words.split()).stderr.count(f"offsets {named} were deleted") == 1, words
        for start in "start", "6", "-100", "+0", ":8":
            assert node.mq("consume", "t", "-e", "-o", start).stderr == "", start
        for query, deleted in ({"offset": 2}, 4), ({"cursor": cursor}, 5), ({}, 0), ({"last": 9}, 0):
            assert node.api.get("/topics/t/records", **query)["deleted_offsets"] == deleted, query
        assert node.api.get("/topics/t/search", grep="7", offset=2)["deleted_offsets"] == 4

        # No record follows the gap.
        node.mq("topic", "empty", "t", "--yes")
        for protocol in PROTOCOLS:
            assert "offsets 2 to 9 were deleted" in node.mq("consume", "t", "-e", "-g", protocol, "--protocol", protocol).stderr
            assert exported(node, protocol) == [10]


def test_imported_offsets_are_compared_with_the_log():
    with api_cluster(*QUICK) as cluster:
        node = cluster[1]
        node.mq("topic", "create", "t", "-r", "3")
        for leader, first in ("2", 0), ("3", 5):
            assert eventually(lambda to=leader: node.mq("leader", "transfer", "t", "--to", to, check=False).returncode == 0, 60)
            node.mq("produce", "t", input=lines(first, first + 5))
        node.mq("topic", "trim", "t", "--before", "2", "--yes")
        first, *_, last = (json.loads(line)["leaderEpoch"] for line in node.mq("consume", "t", "-e", "-J").stdout.splitlines())
        assert first < last
        for offset, epoch, kept in (5, first, first), (8, last, last), (8, first, None), (8, last + 7, None), (11, last, None), (1, None, None):
            row, warns = {"topic": "t", "partition": 0, "offset": offset}, offset in (1, 11)
            for dry_run in True, False:
                said = node.mq("group", "import", "-g", "cli", *["--dry-run"] * dry_run, input=json.dumps(row | {"leaderEpoch": epoch})).stderr
                answer = node.api.patch("/groups/api/offsets", {"offsets": [row | {"leader_epoch": epoch}], "dry_run": dry_run})
                assert [f"t-0: offset {offset} is out of range" in text for text in (said, str(answer))] == [warns] * 2, (said, answer)
            for group in "cli", "api":
                assert (exported(node, group), exported(node, group, "leaderEpoch")) == ([offset], [kept]), (group, offset, epoch)
        node.mq("group", "import", input="ahead,t,0,99\n")
        assert "before the group's offset 99" in node.mq("consume", "t", "-e", "-g", "ahead").stderr
        assert "out of range" in node.api.post("/groups/api/reset", {"to": "offset", "offset": 99})["warnings"][0]


def test_a_group_moves_from_its_offset_and_a_move_asks_only_on_a_terminal():
    with Node(*QUICK) as node, Shell(node.address) as sh:
        sh("seq 10 | mq produce t --create && mq group seek g t=5")
        for words, offset in {"seek g t:0=stored+1": 6, "reset g --to stored-2 --yes": 4, "seek g t=stored+99": 10, "seek g t=+1": 1}.items():
            sh(f"mq group {words}")
            assert exported(node, "g") == [offset], words
        sh.refuses("mq group seek new t=stored+1", 3, "no offset to shift")
        for point in "stored1", "stored+", "stored+-1":
            sh.refuses(f"mq group seek g t={point}", 2, "stored+N")

        for words, offset in {"t=1": 1, "t=8": 8, "t=0 --dry-run": 8, "t=7 --yes": 7}.items():
            assert Terminal(sh, f"mq group seek g {words}").end() == 0 and exported(node, "g") == [offset]
        assert Terminal(sh, "mq group seek g t=end --dry-run").shows("will skip 3 offsets")
        for answer, code, offset in ("\n", 1, 7), ("y\n", 0, 1):
            terminal = Terminal(sh, "mq group seek g t:0=+1")
            assert terminal.shows(r"(?s)7 +1 +-6.*stored\+N.*read 6 offsets again.*\[y/N\] "), terminal.text
            terminal.type(answer)
            assert terminal.end() == code and exported(node, "g") == [offset]
