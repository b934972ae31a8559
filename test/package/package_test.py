"""The .deb, the tarball, the wheel and the image, each from installing to removing."""
import atexit
import functools
import json
import os
import pathlib
import platform
import re
import shutil
import sys
import tempfile
import unittest

from image import LIMITS, build_image
from machine import OWN_RELEASE, RELEASES, Machine, bootstrap, chroot, mmdebstrap, run
from packages import VERSION, Packages, check_hardening, check_symbol_versions
from support.node import ROOT, free_port
from support.wire import eventually

# The broker calls the plugin to check the topic's policy, and again when it stops.
RUNS_CHANGED_PLUGIN = """mq plugin list 2>&1 | grep 'retention-consumed.so has changed'
                         mq topic create policy -c retention.policy=consumed:g; mq topic delete policy --yes"""


@functools.cache
def made():
    """A directory with root/, base.tar and packages/; the Packages."""
    if os.geteuid() != 0:
        raise unittest.SkipTest("booting a clean Debian needs root")
    if OWN_RELEASE not in RELEASES:
        raise unittest.SkipTest("the packages are built on Debian 12 or 13")
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="mq-package-"))
    atexit.register(scratch.rmdir)
    run("mount", "-t", "tmpfs", "-o", "mode=755", "none", scratch)  # on a disk, deleting so many files takes longer than the tests
    atexit.register(run, "umount", "--lazy", scratch)
    packages = Packages(scratch / "packages")
    bootstrap(scratch / "root", scratch / "base.tar", packages.deb)
    return scratch, packages


def unit(machine, name):
    return machine(f"systemctl show mq --value -p {name}").strip()


def install_as_the_manual_says(machine):
    transcript = (ROOT / "man/mq-install.7.md").read_text().split("```console\n")[1].split("```")[0]
    steps = re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", transcript, re.M)
    assert len(steps) == 3
    for line, shown in steps:
        said = machine(line.replace("sudo apt", "apt -y").replace("amd64", "*") if line.startswith("sudo") else f"runuser -u nobody -- sh -c '{line}'")
        assert all(part.strip() in said for part in re.split(r"\n|\.\.\.", shown)), (line, said)
    machine("cd /usr/share; ls man/man1/mq-topic-trim.1.gz man/man5/mq.toml.5.gz man/man7/mq-service.7.gz mq/alerts.yml mq/grafana.json "
            "bash-completion/completions/mq zsh/vendor-completions/_mq fish/vendor_completions.d/mq.fish")


def check_service(machine):
    process = f"/proc/{unit(machine, 'MainPID')}"
    assert machine(f"stat -c %U {process} /var/lib/mq/greetings-0").split() == ["mq", "mq"]
    assert "Seccomp:\t2" in machine(f"cat {process}/status")
    assert "127.0.0.1:9092" in unit(machine, "StatusText") and unit(machine, "UnitFileState") == "enabled"
    print(machine("systemd-analyze security --threshold=19 mq").splitlines()[-1])
    machine("systemctl restart mq; mq topic describe greetings; journalctl --sync")
    entry = json.loads(machine("journalctl MQ_EVENT=stopped -o json"))
    assert (entry["PRIORITY"], entry["MESSAGE"]) == ("6", "stopped: clean")
    assert "ready in" in machine("mq debug bundle -o - | tar xzO mq-bundle/log.txt")


def serves_api(machine):
    request = r"GET /session HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
    return "200 OK" in machine(f"(exec 3<>/dev/tcp/127.0.0.1/9644 && printf '{request}' >&3 && cat <&3) || true")


def upgrade_keeps_the_api_off(machine):
    """Released packages had mq.toml as a conffile. dpkg would replace that file, because nobody has edited it."""
    machine("""dpkg-deb -R /mq_*.deb /old; sed -i 's/^Version: .*/&~1/' /old/DEBIAN/control; mkdir -p /old/etc/mq
               grep -v '^http' /old/usr/share/mq/mq.toml > /old/etc/mq/mq.toml; echo /etc/mq/mq.toml > /old/DEBIAN/conffiles
               dpkg-deb -Znone -b /old /old.deb; systemctl reset-failed; dpkg -i /old.deb; dpkg -i /mq_*.deb
               cmp /old/etc/mq/mq.toml /etc/mq/mq.toml""")
    assert unit(machine, "ActiveState") == "active" and not serves_api(machine)
    machine("dpkg --purge mq; test ! -e /etc/mq")


def check_plugins(machine, prefix):
    """The service has loaded the shipped plugins, the S3 store finds libcurl, and the interface is installed."""
    assert [json.loads(line)["name"] for line in machine("mq plugin list -J").splitlines()] == ["retention-consumed", "schema-decoder", "tiered-storage"]
    assert f"{prefix}/lib/mq/plugins/tiered-storage.so" in machine("mq plugin list --local; mq plugin check tiered-storage")
    assert "libcurl.so.4" in machine("/sbin/ldconfig -p")
    flags = run("pkg-config", "--cflags", f"{machine.root}{prefix}/lib/pkgconfig/mq-plugin.pc")
    assert (pathlib.Path(flags.strip().removeprefix("-I")) / "mq/plugin.h").exists()


def check_truncated_plugin(machine):
    plugin = "/usr/lib/mq/plugins/retention-consumed.so"
    machine(f"cp {plugin} /saved.so; : > {plugin}; {RUNS_CHANGED_PLUGIN}; systemctl stop mq")
    assert (unit(machine, "Result"), unit(machine, "NRestarts")) == ("success", "0")
    machine(f"cp /saved.so {plugin}; systemctl reset-failed; systemctl start mq")


def check_watchdog(machine):
    machine(r"mkdir /run/systemd/system/mq.service.d; printf '[Service]\nWatchdogSec=4\nLimitCORE=0\n' > $_/short.conf;"
            "systemctl daemon-reload; systemctl restart mq")
    feeds = set()
    assert eventually(lambda: feeds.add(unit(machine, "WatchdogTimestampMonotonic")) or len(feeds) > 2, 60, 0.3)
    assert unit(machine, "NRestarts") == "0"
    machine("systemctl kill -s STOP mq")
    assert eventually(lambda: unit(machine, "NRestarts") != "0" and unit(machine, "ActiveState") == "active", 120, 0.3)
    machine("rm -r /run/systemd/system/mq.service.d; systemctl daemon-reload; systemctl reset-failed mq")


def upgrade_remove_purge(machine):
    kept = "mq config get num.partitions; mq consume greetings -e"
    machine("""echo 'num.partitions = 7' >> /etc/mq/mq.toml
               dpkg-deb -R /mq_*.deb /next; sed -i 's/^Version: .*/&.1/' /next/DEBIAN/control; dpkg-deb -Znone -b /next /next.deb
               dpkg -i /next.deb""")
    assert machine(kept) == "7\nhello\n"
    assert "/var/lib/mq" in machine("dpkg --remove mq")
    assert unit(machine, "ActiveState") == "inactive"
    machine("test ! -e /usr/bin/mq; dpkg -i /next.deb")
    assert machine(kept) == "7\nhello\n"
    machine("echo 'no.such = 1' >> /etc/mq/mq.toml; systemctl restart mq", 1)
    assert unit(machine, "ActiveState") == "failed" and "no.such" in machine("journalctl --sync; journalctl -t mq")
    machine("dpkg --purge mq")
    assert machine("find /etc /usr /var/lib -name mq -o -name 'mq[.-]*'") == ""


def test_the_deb_and_then_the_tarball():
    scratch, packages = made()
    tarball = packages.tarball
    with Machine(scratch / "root") as machine:
        install_as_the_manual_says(machine)
        check_service(machine)
        assert serves_api(machine)
        check_plugins(machine, "/usr")
        check_truncated_plugin(machine)
        check_watchdog(machine)
        upgrade_remove_purge(machine)
        upgrade_keeps_the_api_off(machine)
        shutil.copy(tarball, machine.root)
        machine(f"""userdel mq; systemctl reset-failed; tar xf {tarball.name} -C /usr/local --strip-components=1
                    apt-get satisfy -y "$(cat /usr/local/share/doc/mq/libraries)"
                    install -Dm644 -t /etc/mq /usr/local/share/mq/mq.toml; systemd-sysusers; systemctl enable --now mq
                    echo anew | mq produce greetings --create""")
        assert machine("mq consume greetings -e") == "anew\n"
        check_plugins(machine, "/usr/local")


def try_the_tarball(root):
    """In a root that has only the runtimes of C and C++, and busybox."""
    for name in "anywhere", "tmp":
        (root / name).mkdir(exist_ok=True)
    run("tar", "xf", made()[1].tarball, "-C", root / "anywhere", "--strip-components=1")
    # Nothing listens at the store's port. The plugin must get as far as libcurl's attempt to connect.
    said = chroot(root, "/bin/busybox", "sh", "-ec", f"""
        export PATH=/anywhere/bin MQ_BROKERS=127.0.0.1:{free_port()}
        export AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b AWS_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true
        export AWS_ENDPOINT_URL=http://127.0.0.1:{free_port()}
        mq serve --data-dir /data --listen $MQ_BROKERS --peer-listen 127.0.0.1:{free_port()} 2>/log &
        mq cluster health --wait 60
        echo bare | mq produce t --create; mq consume t -e; mq plugin list
        ! mq plugin check tiered-storage --url s3://bucket/prefix""")
    assert all(part in said for part in ("\nbare\n", "retention-consumed", "schema-decoder", "onnect to")), said


@functools.cache
def bare_debian(release):
    root = made()[0] / f"bare-{release}"
    mmdebstrap(release, root, "--variant=extract", "--include=libc6,busybox")
    assert not list(root.rglob("libstdc++.so*"))
    for name in "bin", "lib", "lib64":
        if not (root / name).exists():
            (root / name).symlink_to(f"usr/{name}")
    return root


def test_the_tarball_needs_only_glibc():
    for release in RELEASES[RELEASES.index(OWN_RELEASE):]:
        try_the_tarball(bare_debian(release))
    tree = bare_debian(OWN_RELEASE) / "anywhere"
    licences = tree / "share/doc/mq/licences"
    named = {line.split(":")[0] for line in (licences / "SOURCES").read_text().splitlines()}
    assert named == set(os.listdir(tree / "lib/mq/libraries")) and (licences / "libzstd1").stat().st_size > 0
    check_symbol_versions(tree, made()[1])
    check_hardening(tree)


def test_the_tarball_runs_on_glibc_2_34():
    """As on RHEL 9."""
    if OWN_RELEASE != "bookworm" or platform.machine() != "x86_64" or not shutil.which("micromamba"):
        raise unittest.SkipTest("it needs Debian 12 on x86-64, and micromamba, which gets that glibc from conda-forge")
    conda, root = made()[0] / "conda", made()[0] / "old"
    run("micromamba", "create", "-qy", "-p", conda, "--override-channels", "-c", "conda-forge", "--no-deps", "sysroot_linux-64=2.34")
    shutil.copytree(conda / "x86_64-conda-linux-gnu/sysroot/lib64", root / "lib64")
    (root / "bin").mkdir()
    shutil.copy(bare_debian(OWN_RELEASE) / "bin/busybox", root / "bin")
    assert "version 2.34" in chroot(root, "/lib64/libc.so.6")
    try_the_tarball(root)


def test_the_wheel():
    scratch, packages = made()
    venv = scratch / "venv"
    run(sys.executable, "-m", "venv", venv)
    run(venv / "bin/pip", "install", "--no-index", packages.wheel)
    run(venv / "bin/pip", "install", "--no-index", "--target", scratch / "a target", packages.wheel)
    for root in venv, scratch / "a target":
        said = run("mq", "serve", "--dev", "--", "sh", "-ec", "echo wheel | mq produce t --create; mq consume t -e; mq plugin list; mq version",
                   cwd=scratch, env={"PATH": f"{root}/bin:/usr/bin:/bin"})
        assert all(part in said for part in ("\nwheel\n", "retention-consumed", "schema-decoder", "tiered-storage", f"mq {VERSION} ")), said
        tree = next(root.rglob("mq_bin")) / VERSION
        assert f"librdkafka.so.1 => {tree}/" in run("ldd", tree / "bin/mq")
        assert "Apache Avro" in next(tree.glob("share/doc/mq/licences/libavro*.NOTICE")).read_text()
    (scratch / "linked").symlink_to(venv / "bin/mq")  # as pipx does
    assert f"mq {VERSION} " in run(scratch / "linked", "version")
    run(venv / "bin/pip", "uninstall", "--yes", "mq")
    assert not [path for path in venv.rglob("*") if path.is_file() and "mq" in path.relative_to(venv).parts]


def test_the_image():
    podman = build_image(made()[0])
    plugin = made()[0] / "plugin.so"
    read_only = ["--read-only", "-v", f"{plugin}:/usr/lib/mq/plugins/retention-consumed.so:ro"]
    for expected, options in ("x\n", []), ("x\nx\n", read_only):  # the second container finds the volume of the first
        try:
            podman("run", "-d", "--name=node", "--network=none", "--cgroups=disabled", "--log-driver=k8s-file", *LIMITS, "-v", "data:/var/lib/mq", *options, "mq")
            podman("exec", "node", "sh", "-c", "test ! -e /usr/share/man/man1/mq.1.gz && mq cluster health -e && echo x | mq produce t --create")
            assert podman("exec", "node", "sh", "-c", "cat /proc/1/comm; stat -c %u /proc/1; mq consume t -e") == "mq\n9092\n" + expected
            assert podman("exec", "node", "mq", "version").startswith(f"mq {VERSION} ")
            assert "tiered-storage" in podman("exec", "node", "mq", "plugin", "list")
            if options:
                plugin.write_bytes(b"")
                podman("exec", "node", "sh", "-ec", RUNS_CHANGED_PLUGIN)
            else:
                podman("cp", "node:/usr/lib/mq/plugins/retention-consumed.so", plugin)
            podman("stop", "--time=60", "node")
            assert podman("wait", "node") == "0\n"
            assert [json.loads(line) for line in podman("logs", "node").splitlines()][-1]["text"] == "clean"
        finally:
            podman("rm", "--force", "node", code=None)
    check_in_place_of_kafka(podman)


def check_in_place_of_kafka(podman):
    """test/containers/compose_test.py does more, with networks."""
    start = ["run", "--network=none", "--cgroups=disabled", "--log-driver=k8s-file", *LIMITS, "-e", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://127.0.0.1:29092"]
    assert re.search(r"^data.dir .* --dev$(?s:.*)^listeners +0.0.0.0:9092 ", podman(*start, "--rm", "mq", "serve", "--dev", "--print-config"), re.M)
    shown = ["--rm", "mq", "/etc/kafka/docker/run", "--print-config"]
    both = ["-v", "data:/var/lib/mq", "-v", "kafka:/var/lib/kafka/data"]
    assert re.search(r"^data.dir +/var/lib/mq ", podman(*start, "--tmpfs", "/scratch", "-e", "KAFKA_LOG_DIRS=/scratch/logs", *shown), re.M)
    assert "/var/lib/kafka/data is not used" in podman(*start, *both, *shown)
    for command in [], ["sh", "-c", "exec /etc/kafka/docker/run"]:
        try:
            podman(*start, "-d", "--name=node", "-v", "kafka:/var/lib/kafka/data", "mq", *command)
            assert eventually(lambda: "Transitioning from RECOVERY to RUNNING" in podman("logs", "node"), 120, 0.5), podman("logs", "node")
            assert eventually(lambda: podman("healthcheck", "run", "node", code=None) == "", 120, 0.5)
            said = podman("exec", "node", "sh", "-ec", """nc -z 127.0.0.1 29092 2>/dev/null
                          /opt/kafka/bin/kafka-topics.sh --bootstrap-server 127.0.0.1:29092 --create --if-not-exists --topic t
                          test -d /var/lib/kafka/data/metadata; mq config get auto.create.topics.enable -b 127.0.0.1:29092""")
            assert "true" in said.splitlines(), said
        finally:
            podman("rm", "--force", "node", code=None)
    assert re.search(r"^data.dir +/var/lib/kafka/data ", podman(*start, *both, *shown), re.M)
