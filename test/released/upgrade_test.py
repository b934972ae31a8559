"""Builds each release from the git history, and upgrades a cluster of it node by node under load."""
import subprocess
import sys
import unittest

from node import ROOT
from peer_addresses_test import move_a_broker
from released_test import RELEASES


def built(release):
    folder = ROOT / "build-releases" / release
    if not (folder / "dev").exists():
        archive = subprocess.run(["git", "-C", ROOT, "archive", release], capture_output=True)
        if archive.returncode != 0:
            raise unittest.SkipTest(f"this clone lacks the commit {release}; run git fetch --unshallow")
        folder.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "x", "-C", folder], input=archive.stdout, check=True)
    subprocess.run([folder / "dev", "build"], check=True, timeout=7200)
    return folder / "build/mq"


def test_a_cluster_of_each_release_upgrades():
    if subprocess.run(["pkg-config", "--atleast-version=1", "kj"]).returncode == 0:
        raise unittest.SkipTest("d99c0ba and 4f2b760 build only with the Cap'n Proto of Debian 12")
    for folder in RELEASES:
        old = built(folder.name)
        move_a_broker(str(old))
        for flags in [], ["--kill"]:
            subprocess.run([sys.executable, ROOT / "test/cluster/upgrade.py", old, *flags], check=True, timeout=1800)
