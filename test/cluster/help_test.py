"""The overview that `mq --help` prints."""
import re

from support.node import ROOT
from support.shell import Shell


def test_the_overview_begins_with_the_main_job_and_has_each_command_once():
    with Shell() as sh:
        text = sh("mq --help")
    names = re.findall(r"^  ([a-z]+)", text.partition("\ncommands:\n")[2].partition("\n\n")[0], re.M)
    pages = {re.split("[-.]", page.name)[1] for page in (ROOT / "man/reference").glob("mq-*.1.md")}
    assert names[:3] == ["serve", "produce", "consume"] and sorted(names) == sorted(pages), names
    assert "examples:\n  mq serve" in text
