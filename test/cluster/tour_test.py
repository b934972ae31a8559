"""The transcripts of tour/, each on a new node.

    $ a command line      bash with pipefail, in a home of its own
    its stdout            exactly, but for a last newline
    ! words               its stderr has them; a bare ! says that it is empty
    ? 3                   its exit code, if not 0
"""
import pathlib

from support.node import Node
from support.shell import Shell


def play(name):
    text = (pathlib.Path(__file__).parent / "tour" / f"{name}.txt").read_text()
    steps = [step.splitlines() for step in text.split("\n$ ")[1:]]
    wrong = []
    with Node("--set", "group.initial.rebalance.delay.ms=0") as node, Shell(node.address) as shell:
        for command, *rest in steps:
            out = "\n".join(line for line in rest if line and line[0] not in "#!?")
            code = next((int(line[1:]) for line in rest if line.startswith("?")), 0)
            said = [line[2:] for line in rest if line.startswith("!")]
            ran = shell.start(command)
            stdout, stderr = ran.communicate(timeout=90)
            is_said = all(words in stderr if words else not stderr for words in said)
            is_short = code != 2 or stderr.count("\n") == 1
            if (ran.returncode, stdout.removesuffix("\n")) != (code, out) or not is_said or not is_short:
                wrong.append(f"$ {command}\nwanted {rest}\ngot {ran.returncode} {stdout[:500]!r} {stderr[:500]!r}")
    assert steps and not wrong, "\n".join(wrong)


def test_pipelines():
    play("pipelines")


def test_consume():
    play("consume")


def test_produce():
    play("produce")


def test_topics():
    play("topics")


def test_bench():
    play("bench")
