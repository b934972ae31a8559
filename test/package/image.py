"""Builds the image of etc/Containerfile. As a program, `image.py ARCHIVE` saves one with the built mq."""
import functools
import pathlib
import sys
import tempfile

from machine import bootstrap, run
from packages import Packages
from support.node import ROOT

LIMITS = ["--ulimit=nofile=1024:1024", "--ulimit=nproc=1024:1024"]  # podman's own are more than some machines may grant


def build_image(scratch):
    """Builds `mq` from base.tar and packages/ in the directory. Returns a function that runs podman with its storage there."""
    # crun refuses a machine with both versions of cgroups, even when it is to use none: it is shown one.
    private = ["unshare", "--mount", "sh", "-c", 'umount /sys/fs/cgroup/unified 2>/dev/null; exec "$@"', "sh"]
    podman = functools.partial(run, *private, "podman", "--root", scratch / "images", "--runroot", scratch / "run", "--tmpdir", scratch / "tmp",
                               "--storage-driver=vfs", "--cgroup-manager=cgroupfs", "--events-backend=none", "--log-level=error")
    podman("import", scratch / "base.tar", "localhost/base")
    podman("build", "--format=docker", "--isolation=chroot", "--layers=false", *LIMITS, "--build-arg=BASE=localhost/base", "-t", "mq",
           "-f", ROOT / "etc/Containerfile", scratch / "packages")
    return podman


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="mq-image-") as name:
        directory = pathlib.Path(name)
        directory.chmod(0o755)
        bootstrap(directory / "root", directory / "base.tar", Packages(directory / "packages").deb)
        build_image(directory)("save", "-o", sys.argv[1], "mq")
