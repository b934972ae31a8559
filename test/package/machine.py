"""A clean Debian 12, made from this machine's apt sources and booted with its own systemd and a network of loopback alone. Needs root."""
import os
import pathlib
import signal
import subprocess

from wire import eventually

ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LANG": "C.UTF-8"}


def run(*words, code=0, **options):
    """stdout and stderr in one, of a command that must end with that code (None: any)."""
    result = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, **options)
    assert code in (None, result.returncode), f"{words}: exit {result.returncode}\n{result.stdout[-3000:]}"
    return result.stdout


def bootstrap(root, base_archive, deb):
    """The archive gets apt and nothing more; the root systemd too, and the dependencies of the .deb downloaded but not installed."""
    mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian", "Codename: bookworm").split()[0]
    proxies = [f"--aptopt={line}" for line in run("apt-config", "dump").splitlines() if "::proxy" in line.lower()]
    apt = 'chroot "$1" apt-get install -y'
    hooks = [f'tar -C "$1" --one-file-system --exclude="*.deb" --exclude="./dev/*" -cf {base_archive} .',
             'echo 127.0.0.1 localhost > "$1/etc/hosts"',  # as Debian's installer does
             f"{apt} --no-install-recommends systemd dbus", f"upload {deb} /{deb.name}", f"{apt} --install-recommends --download-only /{deb.name}"]
    run("unshare", "--mount", "mmdebstrap", "--variant=apt", "--skip=cleanup/apt", "--dpkgopt=force-unsafe-io", *proxies,
        *(f"--customize-hook={hook}" for hook in hooks), "bookworm", root, f"deb {mirror} bookworm main")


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
