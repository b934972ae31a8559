"""Types the commands of a manual page into one shell, and compares their output with what the page shows.

In a code block that is marked "console", each command begins with "$ ", and its whole output follows; "..." stands for any
text. In a block that is marked "sh", each line is a command.
What only a test needs (staging a failure, waiting, counting records) is not on the page, but in a Cue.

The shell has its own network and mount namespaces, so the ports that the pages name are free.
"""
import dataclasses
import os
import re
import select
import signal
import subprocess
import time
from collections.abc import Callable

from support.endings import judge
from support.manual import code_blocks, guide
from support.node import ROOT
from support.shell import Shell

# A line that starts the only node occupies its terminal; the reader goes on in another one once it is up.
FOREGROUND_NODE = re.compile(r"mq serve (?!.* -- )[^&]*$")
SESSION_SECONDS = 180
SETTLE_SECONDS = 60


@dataclasses.dataclass
class Step:
    command: str
    shown: str | None = None  # None: the page does not show the output


@dataclasses.dataclass
class Cue:
    """Applies to the first command that begins with `start` and follows the command of the previous cue."""
    start: str
    before: str = ""
    after: str = ""
    code: int = 0
    settles: bool = False  # the command is repeated until it gives the output and the exit code
    varies: bool = False  # numbers and sizes may differ from those on the page
    rewrite: Callable[[str], str] = str


def steps_of(lines):
    if not lines[0].startswith("$ "):
        return [Step(line) for line in lines]
    steps = []
    for line in lines:
        if line.startswith("$ "):
            steps.append(Step(line[2:], ""))
        else:
            steps[-1].shown += line + "\n"
    return steps


def steps_in(text):
    return [step for block in code_blocks(text, "sh|console") for step in steps_of(block.splitlines())]


def page_steps(name):
    return steps_in(guide(name))


def readme_steps(section):
    text = (ROOT / "README.md").read_text()
    return steps_in(text.split(f"\n## {section}\n")[1].split("\n## ")[0])


def is_shown(printed, shown, varies=False):
    """The widths of columns do not count."""
    def plain(text):
        text = "\n".join(" ".join(line.split()) for line in text.splitlines() if line.strip())
        return re.sub(r"\d+(\.\d+)?( [kMG]?B\b)?", "0", text) if varies else text
    pattern = ".*".join(re.escape(part.strip("\n")) for part in plain(shown).split("..."))
    return re.fullmatch(pattern, plain(printed), re.S) is not None


class Session:
    def __init__(self, sh):
        self.outputs = sh.home / ".outputs"  # a file for each line, since a node keeps writing to that of its own line
        self.outputs.mkdir()
        self.process = sh.start(f"exec unshare --map-root-user --net --mount bash -o pipefail 2>{self.outputs}/shell", stdin=subprocess.PIPE)
        self.lines = []
        self.deadline = time.monotonic() + SESSION_SECONDS

    def type(self, line):
        """The exit code, and stdout with stderr. Of several commands in the line, the first that fails gives the code."""
        output = self.outputs / str(len(self.lines))
        self.lines.append(line)
        self.process.stdin.write(f"failed=; trap 'failed=${{failed:-$?}}' ERR; {{ {line}\n}} </dev/null >{output} 2>&1; "
                                 "echo ${failed:-$?}\n")
        self.process.stdin.flush()
        is_done = select.select([self.process.stdout], [], [], max(0, self.deadline - time.monotonic()))[0]
        code = self.process.stdout.readline() if is_done else ""
        assert code, f"{line}: did not end\n{self.history()}"
        return int(code), output.read_text(errors="replace")

    def history(self):
        ends = [(self.outputs / str(n)).read_text(errors="replace")[-600:] for n in range(len(self.lines))]
        return "".join(f"$ {line}\n{end}" for line, end in zip(self.lines, ends))[-4000:]

    def stage(self, lines):
        if lines:
            code, printed = self.type(lines)
            assert code == 0, f"{self.history()}\n{lines}: exit {code}\n{printed[-2000:]}"

    def follow(self, step, cue):
        self.stage(cue.before)
        line = cue.rewrite(step.command)
        if FOREGROUND_NODE.match(line):
            line = f"{line.partition('#')[0]} &\nmq cluster health --wait 60"
        limit = time.monotonic() + (SETTLE_SECONDS if cue.settles else 0)
        while True:
            code, printed = self.type(line)
            if code == cue.code and (step.shown is None or is_shown(printed, step.shown, cue.varies)):
                break
            assert time.monotonic() < limit, (f"{self.history()}\n{line}: exit {code}, expected {cue.code}; it printed\n"
                                              f"{printed[-2000:]}\nand the page shows\n{step.shown}")
            time.sleep(0.3)
        self.stage(cue.after)


def run_session(steps, *cues, rewrite=str):
    """`rewrite` adapts every command to the test's machine."""
    assert len(steps) >= 3, steps
    cues = list(cues)
    with Shell() as sh:
        session = Session(sh)
        try:
            session.stage("ip link set lo up")
            for step in steps:
                cue = cues.pop(0) if cues and step.command.startswith(cues[0].start) else Cue("")
                session.follow(Step(rewrite(step.command), step.shown), cue)
        finally:
            # The shell is not reaped yet, so its process group still exists when the nodes in it are killed.
            os.killpg(session.process.pid, signal.SIGKILL)
            session.process.communicate()
            for output in session.outputs.iterdir():
                judge("a process of the session", None, output.read_bytes())
    assert not cues, f"the page has no command for {cues[0]}"


def has_records(topic, count, flags=""):
    return f'test "$(mq consume {topic} -e {flags} | wc -l)" = {count}'


def brokers_run(*ids, flags=""):
    return "".join(f"until mq broker describe {node} {flags}; do sleep 0.3; done\n" for node in ids)


# For pages that speak of a packaged cluster: nodes 1 to 3 with the data directories n1 to n3. The reader is on node $NODE.
PACKAGED_CLUSTER = """
C=1@127.0.0.1:9093,2@127.0.0.1:9193,3@127.0.0.1:9293
start() {
  mq serve --node-id $1 --data-dir n$1 --listen 127.0.0.1:9$(($1 - 1))92 --peer-listen 127.0.0.1:9$(($1 - 1))93 \\
    --controllers $C >>log$1 2>&1 &
  PID[$1]=$!
}
stop() { kill ${PID[$1]} && wait ${PID[$1]}; }
crash() { kill -9 ${PID[$1]}; wait ${PID[$1]} || true; }
systemctl() { $1 $NODE; }
start 1; start 2; start 3
""" + brokers_run(1, 2, 3)


def on_packaged_node(command):
    return command.replace("sudo -u mq ", "").replace("/var/lib/mq", "n$NODE").replace("/backup/mq", "backup$NODE")
