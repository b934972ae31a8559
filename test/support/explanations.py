"""Asks `mq explain` about a staged incident."""
import json
import shlex
from collections.abc import Callable
from typing import Any

from support.node import Node
from support.wire import eventually

Finding = dict[str, Any]


def concerns(node: Node, subject: str = "") -> list[Finding]:
    answer = json.loads(node.mq("explain", *subject.split(), "-J", check=False).stdout or '{"findings": []}')
    return [one for one in answer["findings"] if one["severity"] != "info"]


def wait_for(node: Node, subject: str, cause: str, *words: str, meanwhile: Callable[[], object] = lambda: None) -> Finding:
    """The concern with this cause and these words."""
    def found() -> Finding | None:
        meanwhile()
        return next((one for one in concerns(node, subject) if one["cause"] == cause and all(w in json.dumps(one) for w in words)), None)
    finding: Finding = eventually(found, 90, 0.5)
    assert finding, (subject, cause, words, concerns(node, subject))
    return finding


def screen(node: Node, subject: str = "") -> str:
    """The default output, which must fit on a screen."""
    text: str = node.mq("explain", *subject.split(), check=False).stdout
    assert 0 < len(text.splitlines()) <= 40, text
    return text


def explain(node: Node, subject: str) -> list[dict]:
    return json.loads(node.mq("explain", *subject.split(), "-J", check=False).stdout or '{"findings": []}')["findings"]


def expect(node: Node, subject: str, cause: str, *words: str, meanwhile=lambda: None) -> dict:
    """Waits for a problem or warning with these words, and runs its next command."""
    def found():
        meanwhile()
        return next((one for one in explain(node, subject)
                     if one["cause"] == cause and one["severity"] != "info" and all(word in json.dumps(one) for word in words)), None)
    finding = eventually(found, 90, 0.2)
    assert finding, (subject, cause, words, explain(node, subject))
    result = node.mq(*shlex.split(finding["next"])[1:], check=False)
    assert result.returncode in (0, 10), (finding, result)
    return finding
