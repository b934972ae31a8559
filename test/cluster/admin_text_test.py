"""Text in and out of the admin commands: files as other tools and editors save them, and ids that contain control characters."""
import csv
import io
import json
import re

from support.node import ROOT, Node
from support.transactional import Producer

QUICK = ("--set", "offsets.topic.num.partitions=1", "--set", "transaction.state.log.num.partitions=1")
NASTY = "a\x1b[2J\nb\x9b\u202e"


def saved_as(text):
    """The same text, as different editors write it."""
    spaced = "\n" + "".join(f"  {line} \t\n\n" for line in text.splitlines())
    windows = text.replace("\n", "\r\n")
    return [text.encode(), text.rstrip("\n").encode(), spaced.encode(), windows.encode("utf-8-sig"), windows.encode("utf-16"),
            ("\ufeff" + text).encode("utf-16-be"), text.replace("\n", "\r").encode()]


def piped(node, data, *words):
    result = node.mq(*words, input=data, text=False, check=False)
    return result.returncode, result.stdout.decode(), result.stderr.decode()


def test_settings_are_read_as_java_properties():
    with Node() as node:
        node.mq("topic", "create", "t", "--replicas", "1", "-c", "segment.bytes=64MiB")
        assert node.mq("topic", "ls", "--no-headers").stdout.split() == ["t", "1", "1", "0"]
        text = "# comment\n! another\nretention.ms = 1\ncleanup.policy : compact,\\\n   delete\nretention.ms = 2h\n"
        for data in saved_as(text.replace("\\\n   ", "")) + [text.encode(), "# Gr\xfc\xdfe\n".encode("latin-1") + text.encode()]:
            node.mq("config", "unset", "-t", "t", "retention.ms", "cleanup.policy")
            assert piped(node, data, "config", "import", "-t", "t", "-")[0] == 0, data
            exported = node.mq("config", "export", "-t", "t").stdout
            assert exported == "cleanup.policy=compact,delete\nretention.ms=7200000\nsegment.bytes=67108864\n", (data, exported)
            assert piped(node, data, "config", "diff", "-t", "t", "-")[0] == 0, data


def test_offsets_are_read_from_json_and_csv():
    with Node(*QUICK) as node:
        node.mq("topic", "create", "t", "-p", "2")
        forms = ["G,t,0,17\nG,t,1,4\n", '"G","t",0,17\n"G","t","1","4"\n', "sep=;\nG;t;0;17;\n;;;\nG;t;1;4;\n",
                 "Offset\tTopic\tPartition\tGroup\n17\tt\t0\tG\n4\tt\t1\tG\n",
                 '{"group":"G","topic":"t","partition":0,"offset":17}\n{"group":"G","topic":"t","partition":1,"offset":4}\n']
        files = [data for form in forms for data in saved_as(form)]
        for number, data in enumerate(files):
            code, out, err = piped(node, data, "group", "import", "--dry-run")
            assert (code, out) == (0, "would import G 2 offsets\n"), (data, out, err)
            assert piped(node, data, "group", "import", "-g", f"g{number}")[0] == 0
        node.mq("group", "import", "-g", "bare", input="t,0,17\nt,1,4\n")
        rows = [json.loads(line) for line in node.mq("group", "export", "--all").stdout.splitlines()]
        assert len(rows) == 2 * len(files) + 2 and {(r["topic"], r["partition"], r["offset"]) for r in rows} == {("t", 0, 17), ("t", 1, 4)}

        for text, why in {"t,0,17\n": "line 1: .*--group", "x,t,0,17\nt,1,4\n": "line 2: expected 4 columns", "x,t,0,1.7E+3\n": "invalid offset",
                          'x,t,0,"1,700"\n': "invalid offset", 'x,t,0,1\n"x,t,0,1\n': "line 2: a quote", "x" * 40000 + ",t,0,1\n": "longer than",
                          "x" * (3 << 20): "line"}.items():
            code, out, err = piped(node, text.encode(), "group", "import")
            assert code == 1 and out == "" and re.search(why, err) and len(err) < 400, (text[:40], err[:400])
        assert "x" not in node.mq("group", "list").stdout.split()


def test_plans_and_the_files_that_are_mistaken_for_them():
    with Node() as node:
        node.mq("topic", "create", "t")
        plan = '{"version":1,\n"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}\n'
        for data in saved_as(plan):
            code, _, err = piped(node, data, "reassign", "apply")
            assert code == 0 and "1 partition is already" in err, (data, err)
        generated = f"Current partition replica assignment\n{plan}\nProposed partition reassignment configuration\n{plan}"
        for text, why in {generated: "--generate", '{"version":1,"topics":[{"topic":"t"}]}': "mq reassign plan", plan + "}": "line 3"}.items():
            code, _, err = piped(node, text.encode(), "reassign", "apply")
            assert code == 2 and why in err, err


def test_ids_cannot_control_the_terminal():
    with Node(*QUICK) as node:
        node.mq("topic", "create", "t")
        node.mq("produce", "t", "-J", input=json.dumps({"key": NASTY, "value": NASTY}) + "\n")
        node.mq("group", "seek", NASTY, "t=0")
        producer = Producer(node, NASTY).init()
        assert producer.add("t", [0]) == 0
        exported = node.mq("group", "export", NASTY).stdout
        for words in (["txn", "list"], ["txn", "list", "--format", "csv"], ["txn", "describe", NASTY], ["txn", "abort", NASTY, "--dry-run"],
                      ["txn", "abort", NASTY], ["group", "list"], ["group", "describe", NASTY], ["group", "history", NASTY],
                      ["group", "clone", NASTY, NASTY], ["group", "kick", NASTY, NASTY], ["group", "delete", NASTY, "--dry-run"],
                      ["group", "delete", NASTY, "--yes"], ["group", "import"], ["log", "dump", "-r", str(node.data / "t-0")]):
            result = node.mq(*words, input=exported, check=False)
            shown = result.stdout + result.stderr
            assert "a\\x1b[2J\\nb" in shown and not re.search("[\x1b\x9b\u202e]|\nb", shown), (words, shown)
        assert node.mq("group", "export", NASTY).stdout == exported


def test_csv_cells_are_not_formulas_and_numbers_stay():
    with Node(*QUICK) as node:
        node.mq("topic", "create", "t")
        names = ["=1+1", "+A1", "-A1", "@SUM(A1)", " =1", "-1+2"]
        node.mq("group", "import", input="".join(json.dumps({"group": n, "topic": "t", "partition": 0, "offset": 0}) + "\n" for n in names))
        rows = csv.DictReader(io.StringIO(node.mq("group", "list", "--format", "csv").stdout))
        assert {row["GROUP"] for row in rows} == {"'" + name for name in names}
        assert "\nretention.bytes,-1," in node.mq("config", "list", "-t", "t", "--format", "csv").stdout


def test_overlong_names_are_refused_and_quoted_short():
    with Node(*QUICK) as node:
        for words in ("topic", "create"), ("topic", "describe"), ("topic", "delete"), ("topic", "verify"), ("config", "list", "-t"):
            result = node.mq(*words, "x" * 5000, check=False)
            assert result.returncode != 0 and "249" in result.stderr and len(result.stderr) < 300, (words, result.stderr[:400])
        for words in ("group", "describe"), ("txn", "describe"):
            result = node.mq(*words, "x" * 5000, check=False)
            assert result.returncode == 5 and len(result.stderr) < 400, (words, result.stderr[:500])


def test_every_page_of_section_7_is_served_by_help():
    with Node(start=False) as node:
        overview = node.mq("help").stdout
        for page in (ROOT / "man").rglob("mq-*.7.md"):
            name, source = page.name[3:-5], re.sub(r"\]\(\S+\)|```\w+", " ", page.read_text())
            shown = node.mq("help", name).stdout
            assert re.search(rf"\b{name}\b", overview), name
            if shown.startswith(f"{name} - "):  # generated from a help topic
                continue
            assert not re.search(r"```|\*\*|\.md\b|\|---\|", shown), name
            assert set(re.findall("[a-z]{4,}", source.lower())) <= set(re.findall("[a-z]{4,}", shown.lower())), name
