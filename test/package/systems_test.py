"""A user with sudo clones the last commit on a fresh Debian, and builds it in each way that mq-install(7) names. It takes hours."""
import contextlib
import os
import pathlib
import shutil
import tempfile
import unittest

from machine import RELEASES, chroot, mmdebstrap, run
from support.node import ROOT, free_port

HOST_AUTHORITIES = "/etc/host-authorities.crt"  # npm and pip may have to trust this machine's proxy


@contextlib.contextmanager
def fresh(release):
    """A function that runs a script as that user, in the clone."""
    if os.geteuid() != 0 or not shutil.which("micromamba"):
        raise unittest.SkipTest("making a fresh Debian needs root, and its compiler comes from micromamba")
    with tempfile.TemporaryDirectory(prefix="mq-system-", dir="/var/tmp") as scratch:
        root = pathlib.Path(scratch) / "root"
        mmdebstrap(release, root, "--variant=minbase", "--include=sudo,git,ca-certificates,passwd")
        shutil.copy("/etc/hosts", root / "etc")
        shutil.copy("/etc/ssl/certs/ca-certificates.crt", f"{root}{HOST_AUTHORITIES}")
        for folder, names in {"opt/gcc": ["gxx=16"], "opt/tools": ["python=3.15", "pip", "nodejs=26"]}.items():
            run("micromamba", "create", "-qy", "-p", root / folder, "--relocate-prefix", f"/{folder}", "--always-copy",
                "--override-channels", "-c", "conda-forge", *names, timeout=1800)
        run("git", "clone", "--bare", "--no-hardlinks", ROOT, root / "mq.git")
        chroot(root, "sh", "-ec", """useradd -m user; chown -R user /mq.git; echo 'user ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/user
                                     runuser -u user git clone file:///mq.git /home/user/mq""")
        yield lambda script: chroot(root, "runuser", "-u", "user", "--", "env", f"NODE_EXTRA_CA_CERTS={HOST_AUTHORITIES}",
                                    f"PIP_CERT={HOST_AUTHORITIES}", "PATH=/opt/gcc/bin:/opt/tools/bin:/usr/bin:/bin",
                                    "bash", "-ec", f"cd ~/mq; {script}", timeout=3 * 3600)


def test_the_two_commands():
    for release in RELEASES:
        with fresh(release) as user:
            said = user(f"npm_config_registry=http://127.0.0.1:{free_port()} ./dev run --once")
            assert "npm cannot get its packages" in said and "The console is at" not in said, said
            said = user("./dev run --once")
            assert "The console is at" in said and '"event"' not in said, said
            user("./dev test")


def test_meson_installs_on_debian_13():
    with fresh("trixie") as user:
        said = user(f"""./dev dependencies
                        CC='gcc --sysroot=/' CXX='g++ --sysroot=/' meson setup build --prefix ~/prefix >/dev/null
                        meson install -C build >/dev/null; rm -r build
                        cd ~/prefix; export MQ_BROKERS=127.0.0.1:{free_port()}
                        bin/mq serve --listen $MQ_BROKERS --peer-listen 127.0.0.1:{free_port()} 2>log &
                        bin/mq cluster health --wait 60
                        bin/mq produce t --create -p 0 --chunk 512K <bin/mq; bin/mq consume t -p 0 -e --raw | cmp - bin/mq
                        bin/mq plugin list""")
        assert "tiered-storage" in said and "retention-consumed" in said, said
