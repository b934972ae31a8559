"""--jq-lite and the API's `field`: a comparison selects what jq selects, and any other expression is refused."""
import itertools
import json
import subprocess

from support.api import with_api
from support.node import Node

CONSTANTS = [None, False, True, -1, 7, 7.5, 10, "", "7", "paid", "a==b and .c", "é"]
VALUES = [*({"a": {"b": value}} for value in [*CONSTANTS, 7.0, [1, 2], {"x": 1, "y": 2}]), {}, {"a": None}, {"a": 3}, {"a b": [5], "c=d": 1}, [4], 8]
LINES = "".join(json.dumps(value) + "\n" for value in VALUES)


def test_a_comparison_selects_what_jq_selects():
    filters = [f".a.b{sign}{json.dumps(value)}" for sign, value in itertools.product(["==", " != ", "<", "<= ", " >", ">="], CONSTANTS)]
    filters += ['.a.b == {"y": 2, "x": 1}', ".a.b != [1, 2]", '."a b"[0] == 5', '.["c=d"] == 1', ".[0] == 4", ". > 7"]
    with Node() as node:
        node.mq("produce", "t", "--create", input=LINES + "no JSON\n")
        for text in filters:
            wanted = subprocess.check_output(["jq", "-c", f"select({text})?"], input=LINES, text=True)
            found = node.mq("consume", "t", "-e", "--jq-lite", text, check=False)
            assert found.returncode == (0 if wanted else 3), found
            assert [*map(json.loads, found.stdout.splitlines())] == [*map(json.loads, wanted.splitlines())], (text, found, wanted)


def test_one_equals_sign_compares_text():
    with Node() as node:
        node.mq("produce", "t", "--create", input=LINES + '{"x/y": "<b>tea and milk, a=b"}\n')
        for text in "a.b=paid", '.a.b="paid"', ".a.b = paid", ".a.b=7.50", ".a.b=", ".a b.0=5", "[0]=4", ".=8", ".x/y=<b>tea and milk, a=b":
            assert node.mq("consume", "t", "-e", "--jq-lite", text).stdout.count("\n") == 1, text


def test_text_that_resembles_an_operator_matches_with_a_warning():
    fields = {"h": "~bob", "d": "~/notes/", "r": "<5", "s": ">1", "ok?": "true", "A+": "x", "$": "1", "i": '"5', "l": "Java and .NET", "w": "a or b=2"}
    line = json.dumps(fields | {"q": "'a'", "p": "paid"}) + "\n"
    warned = [f".{name}={value}" for name, value in fields.items()]
    with with_api(1, Node(start=False)).start() as node:
        node.mq("produce", "t", "--create", input=LINES + line)
        for text in *warned, ".q='a'", ".p='paid'", '.h="~bob"', '."ok?"=true', '.l == "Java and .NET"', '.l="Java and .NET"':
            found = node.mq("consume", "t", "-e", "--jq-lite", text)
            assert found.stdout == line and found.stderr.count("warning: --jq-lite") == (text in warned), (text, found)
            for route in "records", "search":
                page = node.api.get(f"/topics/t/{route}", field=text)
                assert len(page["records"]) == 1 and ("warnings" in page) == (text in warned), (text, page)
        for text in "$.p=paid", ".p=.q", ".n%2=0", ".n + .m = 8", ".p=paid AND .q=a":
            found = node.mq("consume", "t", "-e", "--jq-lite", text, check=False)
            assert found.returncode == 2 or "warning: --jq-lite" in found.stderr, (text, found)
        for text, doubtful in {"type==paid": True, "type!=open": True, "type = paid": True, "type=paid": False, "type=": False, "type": False}.items():
            assert ("warning: --header" in node.mq("consume", "t", "-e", "--header", text, check=False).stderr) == doubtful, text
            assert ("warnings" in node.api.get("/topics/t/search", header=text)) == doubtful, text


def test_other_expressions_are_refused_before_a_group_commits():
    with with_api(1, Node(start=False)).start() as node:
        node.mq("produce", "t", "--create", input=LINES)
        for text in (".a", "=1", ".a==paid", ".a==.b", ".a===1", ".a<>1", ".a=='x'", ".a!~x", ".a>[1]", "length>1", ".a|length>1",
                     ".a|.b=1", ".a[]==1", ".a[].b=1", ".a[-1]=1", ".a[1:2]=1", ".a?==1", "..a=1", ".a+1==2", "select(.a==1)", "select(.a=1)",
                     ".a==1 and .b==2", ".a=x or .a=y", '.a="x" && .b=2', ".a=1,.b=2", ".a=1 | not"):
            refused = node.mq("consume", "t", "-e", "-g", "g", "--jq-lite", text, check=False)
            assert refused.returncode == 2 and "--jq-lite" in refused.stderr, (text, refused)
            assert node.api.request("GET", "/topics/t/records", field=text).status == 400, text
        assert node.mq("consume", "t", "-e", "-g", "g").stdout == LINES
