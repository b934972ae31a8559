"""The command lines of README.md and of the operators' pages work as written, in their order.

Each session runs in one shell, in a network namespace of its own, where the ports that the pages name are free.
"""
import os
import re
import shlex
import shutil
import signal
import subprocess

from node import ROOT, Node
from shell import Shell
from wire import eventually

# A line that starts the only node occupies its terminal; the reader goes on in another one once it is up.
FOREGROUND_NODE = re.compile(r"mq serve [^&]*$")
ON_FAILURE = """trap 'echo "failed with $?: $BASH_COMMAND" >&2' ERR"""


def readme_lines(section):
    text = (ROOT / "README.md").read_text().split(f"\n## {section}\n")[1].split("\n## ")[0]
    return re.findall(r"^    (.*)", text, re.M)


def page_lines(name):
    blocks = re.findall(r"^```\n(.*?)^```$", (ROOT / f"man/mq-{name}.7.scd").read_text(), re.M | re.S)
    return "".join(blocks).splitlines()


def as_script(line):
    command, _, expected = line.partition("#=>")
    if expected:
        return f'printed=$({command}); test "$printed" = {shlex.quote(expected.strip())}'
    if FOREGROUND_NODE.match(line):
        return f"{line.partition('#')[0]} &\nmq cluster health --wait 60"
    return line


def run_session(lines):
    assert len(lines) >= 5, lines
    script = "\n".join(["set -e", ON_FAILURE, "ip link set lo up", *map(as_script, lines)])
    with Shell() as sh, (sh.home / "output").open("w+") as output:
        shutil.copy(ROOT / "README.md", sh.home)
        session = sh.start(f"exec unshare --map-root-user --net bash -o pipefail -c {shlex.quote(script)}", stdout=output, stderr=output)
        try:
            # The shell is not reaped yet, so its process group still exists when the nodes in it are killed.
            ended = eventually(lambda: os.waitid(os.P_PID, session.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT), 180)
        finally:
            os.killpg(session.pid, signal.SIGKILL)
        code = session.wait()
        output.seek(0)
        assert ended and code == 0, "".join(line for line in output if not line.startswith("{"))[-4000:]


def test_readme_one_node():
    run_session(readme_lines("One node"))


def test_readme_three_nodes():
    run_session(readme_lines("Three nodes"))


def test_running_a_cluster():
    run_session(page_lines("cluster"))


def test_the_api():
    run_session(page_lines("api"))


def test_upgrading():
    with Node() as node, Shell(node.address) as sh:
        lines = page_lines("upgrading")
        for line in [lines[-1], *lines]:  # a new cluster is at the highest level, so go back first
            sh(line)


def test_every_link_of_the_readme_leads_to_a_file():
    links = re.findall(r"\]\((.*?)\)", (ROOT / "README.md").read_text())
    missing = [link for link in links if not (ROOT / link).exists()]
    assert links and not missing, missing


def test_every_page_is_valid():
    for page in (ROOT / "man").glob("*.scd"):
        made = subprocess.run(["scdoc"], input=page.read_text(), capture_output=True, text=True, timeout=30)
        assert made.returncode == 0, f"{page.name}: {made.stderr}"
