"""Reads the Markdown pages of man/."""
import re

from support.node import ROOT

REFERENCE = ROOT / "man/reference"


def guide(name, section=None):
    """The text of mq-NAME(7), or that under one of its headings, up to the next heading of any level."""
    text = (ROOT / f"man/mq-{name}.7.md").read_text()
    if section is None:
        return text
    found = re.search(rf"^##+ {re.escape(section)}\n(.*?)(?=^##+ |\Z)", text, re.M | re.S)
    assert found, f"mq-{name}(7) has no section {section}"
    return found[1]


def code_blocks(text, language=r"\w+"):
    """`language` is a pattern for the word after the opening fence."""
    return re.findall(rf"^```(?:{language})\n(.*?)^```$", text, re.M | re.S)
