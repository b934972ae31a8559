"""A clean Debian, made from this machine's apt sources and booted with its own systemd and a network of loopback alone. Needs root."""
import io
import os
import pathlib
import platform
import signal
import subprocess
import tarfile

from support.wire import eventually

RELEASES = ["bookworm", "trixie"]
OWN_RELEASE = platform.freedesktop_os_release().get("VERSION_CODENAME")
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LANG": "C.UTF-8"}


def run(*words, code=0, timeout=600, **options):
    """stdout and stderr in one, of a command that must end with that code (None: any)."""
    result = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=timeout, **options)
    assert code in (None, result.returncode), f"{words}: exit {result.returncode}\n{result.stdout[-3000:]}"
    return result.stdout


def mmdebstrap(release, root, *options):
    mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian", f"Codename: {OWN_RELEASE}").split()[0]
    proxies = [f"--aptopt={line}" for line in run("apt-config", "dump").splitlines() if "::proxy" in line.lower()]
    run("unshare", "--mount", "mmdebstrap", "--dpkgopt=force-unsafe-io", *proxies, *options, release, root, f"deb {mirror} {release} main")


def chroot(root, *words, **options):
    """Runs a command in the root. Its mounts and its processes end with it."""
    # The root is moved to /, because Linux refuses user namespaces in a plain chroot.
    enter = '''mount --rbind "$0" "$0" && cd "$0" && mkdir -p proc dev sys && mount --rbind /dev dev && mount --rbind /sys sys &&
               mount -t proc none proc && mount --move . / && chroot . "$@"'''
    return run("unshare", "--mount", "--pid", "--kill-child", "sh", "-c", enter, root, *words, env=ENVIRONMENT, **options)


# What sets debian:12-slim apart from a plain bootstrap, for a package: no lists of apt, no documentation now or later, no service started.
SLIM = ["/usr/share/doc/*", "/usr/share/info/*", "/usr/share/locale/*", "/usr/share/man/*"]
SLIM_FILES = {"etc/dpkg/dpkg.cfg.d/slim": "".join(f"path-exclude {path}\n" for path in SLIM), "usr/sbin/policy-rc.d": "#!/bin/sh\nexit 101\n"}


def bootstrap(root, base_archive, deb):
    """The archive stands for debian:12-slim, with apt and nothing more; the root gets systemd too, and the .deb's dependencies downloaded."""
    apt = 'chroot "$1" apt-get install -y'
    excluded = " ".join(f'--exclude=".{path}"' for path in [*SLIM, "/dev/*", "/var/lib/apt/lists/*", "/var/cache/apt/*", *("/" + name for name in SLIM_FILES)])
    hooks = [f'tar -C "$1" --one-file-system {excluded} -cf {base_archive} .',
             'echo 127.0.0.1 localhost > "$1/etc/hosts"',  # as Debian's installer does
             f"{apt} --no-install-recommends systemd dbus", f"upload {deb} /{deb.name}", f"{apt} --install-recommends --download-only /{deb.name}"]
    mmdebstrap(OWN_RELEASE, root, "--variant=apt", "--skip=cleanup/apt", *(f"--customize-hook={hook}" for hook in hooks))
    with tarfile.open(base_archive, "a") as archive:
        for name, text in SLIM_FILES.items():
            entry = tarfile.TarInfo(f"./{name}")
            entry.size, entry.mode = len(text), 0o755
            archive.addfile(entry, io.BytesIO(text.encode()))


def own_cgroups():
    """Ours, in the hierarchies that systemd manages."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    mounts = [("", ""), ("/unified", ""), ("/systemd", "name=systemd")]
    groups = [pathlib.Path(f"/sys/fs/cgroup{mount}{paths[name]}") for mount, name in mounts if name in paths]
    return [group for group in groups if (group / "cgroup.procs").exists()]


class Machine:
    def __init__(self, root):
        self.root = root
        self.console = root.with_name("console")
        self.cgroups = [group / root.parent.name for group in own_cgroups()]

    def enter_cgroups(self):
        """So that its systemd sees no process but its own."""
        for group in self.cgroups:
            group.mkdir()
            (group / "cgroup.procs").write_text("0")

    def __enter__(self):
        with open(self.console, "w") as console:
            # With a /run of its own, nothing is left on the host and nothing is asked of the host's systemd.
            self.process = subprocess.Popen(["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /run && exec "$@"', "sh",
                                             "systemd-nspawn", "--boot", "--directory", self.root, "--private-network", "--register=no",
                                             "--keep-unit", "--link-journal=no", "--resolv-conf=off"],
                                            stdin=subprocess.DEVNULL, stdout=console, stderr=console, preexec_fn=self.enter_cgroups)
        if not eventually(lambda: self.process.poll() is not None or self.is_up(), 120, 0.2) or self.process.poll() is not None:
            self.__exit__()
            raise AssertionError(f"it does not boot:\n{self.console.read_text()[-3000:]}")
        return self

    def is_up(self):
        self.init = run("pgrep", "--parent", str(self.process.pid), "--exact", "systemd", code=None).strip()
        return self.init and self("systemctl is-system-running", None).strip() in ("running", "degraded")

    def __call__(self, line, code=0):
        return run("nsenter", "--all", "--target", self.init, "bash", "-eo", "pipefail", "-c", line, code=code, env=ENVIRONMENT)

    def __exit__(self, *_):
        self.process.terminate()
        try:
            self.process.wait(60)
        except subprocess.TimeoutExpired:
            os.kill(int(self.init), signal.SIGKILL)
            self.process.wait(60)
        for group in self.cgroups:
            run("find", group, "-type", "d", "-delete", code=None)
