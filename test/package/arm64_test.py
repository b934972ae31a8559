"""The packages of the cross build, and the demo out of their tarball, under qemu with pages of QEMU_PAGESIZE bytes."""
import atexit
import functools
import os
import pathlib
import re
import shutil
import sys
import tempfile
import zipfile

from machine import run
from packages import VERSION, Packages, check_hardening, check_symbol_versions
from support.node import ROOT


@functools.cache
def made():
    """A directory with the unpacked tarball in mq/, and with only glibc in system/; the Packages."""
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="mq-arm64-"))
    atexit.register(shutil.rmtree, scratch)
    packages = Packages(scratch / "packages", "arm64", ROOT / "build-tools/arm64")
    (scratch / "mq").mkdir()
    run("tar", "xf", packages.tarball, "-C", scratch / "mq", "--strip-components=1")
    run(ROOT / "etc/scripts/sysroot", "arm64", scratch / "system", "libc6")
    return scratch, packages


def qemu():
    return ["qemu-aarch64", "-L", str(made()[0] / "system")]


def test_qemu_has_pages_of_that_size():
    """Later versions of qemu than Debian 12's may ignore the variable."""
    said = run(*qemu(), "-E", "LD_SHOW_AUXV=1", made()[0] / "mq/bin/mq", "version")
    assert re.findall(r"AT_PAGESZ: +(\d+)", said) == [os.environ.get("QEMU_PAGESIZE", "4096")] and f"mq {VERSION} " in said, said


def test_the_packages():
    scratch, packages = made()
    check_symbol_versions(scratch / "mq", packages)
    check_hardening(scratch / "mq")
    assert packages.tarball.name.endswith("-aarch64.tar.gz") and packages.wheel.name.endswith("_aarch64.whl")
    assert run("dpkg-deb", "--field", packages.deb, "Architecture") == "arm64\n"
    assert "librdkafka1 (>= " in run("dpkg-deb", "--field", packages.deb, "Depends")
    with zipfile.ZipFile(packages.wheel) as wheel:
        assert wheel.read(f"mq_bin/{VERSION}/bin/mq") == (scratch / "mq/bin/mq").read_bytes()


def test_the_demo():
    """In a copy of the checkout, whose build/mq starts qemu, and in a network of its own. The tiered demo uses a plugin."""
    for options in [], ["--nodes", "3", "--tiered"]:
        checkout = pathlib.Path(tempfile.mkdtemp(dir=made()[0]))
        shutil.copytree(ROOT / "src", checkout / "src")
        for name in "test", "build":
            (checkout / name).mkdir()
        for name in "demo.py", "secure_demo.py":
            shutil.copy(ROOT / "test" / name, checkout / "test")
        (checkout / "build/left-out.txt").touch()
        (checkout / "build/mq").write_text(f'#!/bin/sh\nexec {" ".join(qemu())} {made()[0]}/mq/bin/mq "$@"\n')
        (checkout / "build/mq").chmod(0o755)
        said = run("unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                   sys.executable, checkout / "test/demo.py", "--once", *options)
        assert "The console is at" in said, said
