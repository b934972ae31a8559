"""The executables of releases, built from the git history."""
import subprocess
import unittest

from support.node import ROOT

RELEASES = sorted(path.parent for path in ROOT.glob("test/released/*/nodes-1.tar.xz"))
LAST = "1b8083c8"  # 0.10.0, which works in one cluster with this build
TOO_OLD = "7a39b7be"  # 0.9.0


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
