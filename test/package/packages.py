"""What etc/scripts/package makes, and the checks that hold for every architecture."""
import os
import re
import shutil

from machine import OWN_RELEASE, run
from support.node import MQ, ROOT

VERSION = run(ROOT / "etc/scripts/version").strip()


class Packages:
    """Makes the packages of the build in a new folder, or copies the finished ones that MQ_PACKAGES names."""

    def __init__(self, folder, *cross):
        if finished := os.environ.get("MQ_PACKAGES"):
            shutil.copytree(ROOT / finished, folder)
        else:
            run(ROOT / "etc/scripts/package", os.path.dirname(MQ), folder, *cross)
        [self.deb], [self.tarball], [self.wheel] = (folder.glob(f"mq?{VERSION}?*.{kind}") for kind in ("deb", "tar.gz", "whl"))
        checked = run("sha256sum", "--check", "SHA256SUMS", cwd=folder, env={"PATH": "/usr/bin:/bin"})
        assert checked.splitlines() == [f"{file.name}: OK" for file in (self.deb, self.tarball, self.wheel)], checked


def check_symbol_versions(tree, packages):
    """The wheel's name says which glibc the unpacked tarball needs. Built on Debian 12, it needs no more than RHEL 9 has."""
    files = [tree / "bin/mq", *tree.glob("lib/mq/*/*")]
    needed = set(re.findall(r"Name: (\S+) +Flags", run("readelf", "--version-info", "--wide", *files)))

    def newest(prefix):
        return max(tuple(map(int, name.removeprefix(prefix).split("."))) for name in needed if name.startswith(prefix))

    assert "GLIBC_ABI_DT_RELR" not in needed
    assert "-manylinux_{}_{}_".format(*newest("GLIBC_")) in packages.wheel.name, packages.wheel
    if OWN_RELEASE == "bookworm":
        for prefix, most in {"GLIBC_": (2, 34), "GLIBCXX_": (3, 4, 29), "CXXABI_": (1, 3, 13), "GCC_": (7, 0, 0)}.items():
            assert newest(prefix) <= most, (prefix, newest(prefix))
