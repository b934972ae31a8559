"""The commands that the sources name, and those among them that a message suggests."""
import re

from support.node import ROOT

# What follows "mq" where it is a word of a sentence.
PROSE = {"knows", "do", "does", "data", "can", "speaks", "remember", "that", "always", "and", "brokers", "cannot", "computes", "handshake",
         "has", "it", "limits", "needs", "node", "nodes", "reserves", "supports", "did", "reads", "or", "checkout", "uses"}
LITERAL = r'"((?:[^"\\\n]|\\.)*)"'

HELP_FILES = {"help_topics.cc", "help_text.cc", "manual.cc", "reference.cc"}
# Texts that have "mq" and suggest nothing: the unit, a synopsis, a version, a reason, a setting's help, the making of suggestions.
NO_HINT = r"mq \{\} with|.*support mq tier|.*mq tier (restore needs|recall sets)|.*check fails|.*not an mq|.*this mq|.*that mq did|"
NO_HINT += r"journalctl|.*usage: mq|(\{\}, )?mq \{\}(\n| as kcat| \{\}$|$)|mq (profile use|group kick)$|.*for one broker .*\(mq"
NO_HINT += r"|# For mq apply"
NO_HINT += r"|.*and the active controller runs below it"  # released/upgrade_test.py runs this one
NO_HINT += r"|The mq version of|.*or filter with mq consume$"


def sources():
    return {path: path.read_text() for path in sorted((ROOT / "src").rglob("*")) if path.suffix in (".cc", ".h")}


def texts(source):
    """Each string of C++ with the code before it. What is given to suggest() begins with "mq "."""
    source = re.sub(r'(?<!::)(?<!string )\bsuggest\((?:\s*(?:fmt::format\(\s*)?(")|)', lambda call: '("mq ' if call[1] else '("mq {words}"+', source)
    end = 0
    for token in re.finditer(rf'''R"(\w*)\((?s:.*?)\)\1"|//.*|'(?:[^'\\]|\\.)'|(?:{LITERAL}\s*)+''', source):
        if token[0].startswith('"'):
            yield source[end:token.start()], "".join(re.findall(LITERAL, token[0])).replace("\\n", "\n").replace('\\"', '"')
            end = token.end()


def named_commands(source):
    """The words behind each "mq"."""
    for _, text in texts(source):
        text = re.sub(r" '(?!mq )[^']*'", " TEXT", text)
        for line in re.findall(r"(?<![\w/.-])mq (?=([a-z].*?)(?:[|;&()`*'\n]|[.,:](?:\s|$)| mq |$))", text):
            if line.split()[0] not in PROSE:
                yield line.replace("{}", " {}")


def hints(source):
    """For each suggestion outside of help, a pattern that its message matches."""
    source = re.sub(r"(?ms)^(Command|std::vector<Command>) \w+\(\) \{$.*?^\}$", "", source)
    lead = ""
    for code, text in texts(source):
        if ";" in code:
            lead = ""
        if set(re.findall(r"(?<![\w/.-])mq ([a-z{-]+)", text)) - PROSE and not re.search(r"(help|Help) =\s*$", code) and not re.match(NO_HINT, text):
            whole = lead + "{}" + text if text.startswith("mq ") else text
            yield ".*".join(re.escape(piece.strip("\n")) for piece in re.split(r"\{[^}]*\}|%-?\d*s", whole) if piece)
        if len(text) > 5 and not code.endswith("#include "):  # not what joins a list
            lead = text


def is_in_findings(path):
    """The tests of `mq explain` stage its findings and run their commands. change_events_test.py does that for events."""
    if path.name == "changes.cc" and path.parent.name in ("planner", "admin"):
        return True
    if path.name == "diagnosis.cc":  # `mq doctor` prints these commands with the address
        return False
    return "api/explain/" in str(path) or "src/monitor/" in str(path) or path.match("api/routes/explain.cc")


def all_hints():
    return [(path.name, hint) for path, source in sources().items() if path.name not in HELP_FILES and not is_in_findings(path)
            for hint in hints(source)]
