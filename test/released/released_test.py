"""This build opens the data of every release and keeps its interface."""
import contextlib
import json
import pathlib
import re
import shutil
import tempfile

import release
from support.releases import RELEASES

assert RELEASES
RETIRED = re.compile(r"(command|flag) disk retry\b")
WITHOUT_SHARE_GROUPS = ("d99c0ba", "4f2b760")


@contextlib.contextmanager
def opened(folder, count):
    """Node 1 on a copy of the release's data, after checking that all of it is there and that it takes writes."""
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        shutil.unpack_archive(folder / f"nodes-{count}.tar.xz", directory)
        expected = json.loads((directory / "contents.json").read_text())
        with release.running(directory, count) as node:
            found = release.contents(node)
            different = [part for part in expected if found[part] != expected[part]]
            assert not different, f"{folder.name}: these differ: {different}"
            levels = {row["feature"]: row["level"] for row in map(json.loads, release.output(node, "cluster features -J").splitlines())}
            assert levels["cluster.version"] == 5, f"{folder.name}: {levels}"
            if folder.name not in WITHOUT_SHARE_GROUPS:
                assert len(release.output(node, "consume trimmed --share workers -e").splitlines()) == 30, "20 of 50 jobs were done"
            node.mq("produce", "plain", input="new\n")
            node.mq("produce", "txn", "--txn", "good", input="new\n")
            yield node


def test_one_node_opens_its_data():
    for folder in RELEASES:
        with opened(folder, 1) as node:
            node.mq("topic", "verify", "trimmed")


def test_the_interface_of_the_last_release_is_kept():
    [folder] = [folder for folder in RELEASES if (folder / "interface.txt").exists()]
    with opened(folder, 1) as node:
        missing = {line for line in (folder / "interface.txt").read_text().splitlines() if not RETIRED.match(line)} - release.interface(node)
        assert not missing, f"{folder.name} had:\n" + "\n".join(sorted(missing))


def test_three_nodes_open_their_data():
    for folder in RELEASES:
        with opened(folder, 3) as node:
            node.mq("topic", "verify", "trimmed")
