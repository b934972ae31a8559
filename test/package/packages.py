"""What etc/scripts/package makes, and the checks that hold for every architecture."""
import json
import os
import pathlib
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
    assert OWN_RELEASE != "bookworm" or newest("GLIBC_") <= (2, 34)


def check_hardened_file(path, *more_signs):
    """It has a stack protector and full RELRO, and its stack is not executable."""
    shown = run("readelf", "--wide", "--segments", "--dynamic", "--dyn-syms", path)
    missing = [sign for sign in ("__stack_chk_fail", "GNU_RELRO", "BIND_NOW", "GNU_STACK .* RW  ", *more_signs) if not re.search(sign, shown)]
    assert not missing, f"{path} lacks {missing}"


def check_hardening(tree):
    """Fortified calls and stack probes appear only where code needs them, and Debian's static libraries bring some of their own.
    So the commands of the build are checked too."""
    plugins = list(tree.glob("lib/mq/plugins/*.so"))
    assert plugins
    for plugin in plugins:
        check_hardened_file(plugin)
    check_hardened_file(tree / "bin/mq", r"FLAGS_1.* PIE", r"__\w+_chk@")
    commands = json.loads(pathlib.Path(MQ).with_name("compile_commands.json").read_text())
    shipped = [each for each in commands if each["output"].startswith(("mq.p/", "src/", "plugins/"))]
    assert shipped
    for flag in "-fstack-protector-strong", "-fstack-clash-protection", "-D_FORTIFY_SOURCE=2":
        lacking = [each["output"] for each in shipped if flag not in each["command"]]
        assert not lacking, f"compiled without {flag}: {lacking}"
