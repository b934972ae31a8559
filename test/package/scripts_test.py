"""The version, the commit, and the number of compilers: what the scripts of etc/ tell the build."""
import os
import pathlib
import re
import shutil
import tempfile

from machine import run
from packages import VERSION
from support.node import MQ, ROOT

GIB = 1 << 30


def test_the_chart_and_the_executable_have_the_version_of_meson_build():
    chart = ROOT / "etc/helm/Chart.yaml"
    wanted, count = re.subn(r"^(version|appVersion): .*", rf"\1: {VERSION}", chart.read_text(), flags=re.M)
    if os.environ.get("MQ_UPDATE_GOLDEN"):
        chart.write_text(wanted)
    assert count == 2 and chart.read_text() == wanted, "Chart.yaml has another version; run ./dev test --update"
    assert re.fullmatch(rf"mq {re.escape(VERSION)} \(commit ([0-9a-f]{{12}}(-dirty)?|unknown)\)\n", run(MQ, "version"))


def test_the_commit_of_a_clone_of_an_archive_and_of_a_copy():
    with tempfile.TemporaryDirectory() as scratch:
        def shell(script):
            return run("bash", "-ec", script, cwd=scratch, env={"PATH": os.environ["PATH"], "HOME": scratch}).strip()

        os.makedirs(f"{scratch}/etc/scripts")
        for name in "etc/scripts/commit", ".gitattributes":
            shutil.copy(ROOT / name, f"{scratch}/{name}")
        # In an archive of mq, git has filled in the placeholder.
        shell(r"""sed -i "s/^archived=.*/archived='\$Format"':%H$'"'/" etc/scripts/commit""")
        assert shell("etc/scripts/commit") == "unknown"
        shell("git init -q -b main; git add .; git -c user.name=test -c user.email=test@localhost commit -qm first")
        commit = shell("git rev-parse HEAD")[:12]
        assert shell("touch untracked; etc/scripts/commit") == commit
        assert shell("mkdir archive; git archive HEAD | tar x -C archive; archive/etc/scripts/commit") == commit
        assert shell("mkdir copy; cp -r etc copy; copy/etc/scripts/commit") == "unknown"
        assert shell("echo >>.gitattributes; etc/scripts/commit") == f"{commit}-dirty"


def jobs(files, builds=1, code=0, **environment):
    """On 16 cores with 64 GiB free, unless the files say otherwise."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in ({"proc/meminfo": f"MemAvailable: {64 << 20} kB", "proc/self/cgroup": "0::/a/b"} | files).items():
            path = pathlib.Path(root, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"{text}\n")
        environment |= {"PATH": os.environ["PATH"], "OMP_NUM_THREADS": "16"}  # which nproc obeys
        return run(ROOT / "etc/scripts/jobs", str(builds), root, code=code, env=environment).strip()


def test_no_more_compilers_start_than_the_memory_holds():
    assert jobs({"sys/fs/cgroup/a/b/memory.max": "max"}) == "16"
    assert jobs({"proc/meminfo": f"MemAvailable: {12 << 20} kB"}) == "4"
    assert jobs({"proc/meminfo": f"MemAvailable: {12 << 20} kB"}, builds=2) == "2"
    assert jobs({"proc/meminfo": "MemAvailable: 1000 kB"}) == "1"
    assert jobs({"sys/fs/cgroup/a/b/memory.max": 12 * GIB, "sys/fs/cgroup/a/memory.high": 9 * GIB}) == "3"
    assert jobs({"sys/fs/cgroup/memory.max": 6 * GIB, "proc/self/cgroup": "0::/"}) == "2"
    first_version = {"proc/self/cgroup": "5:cpu:/other\n4:memory:/docker/a\n0::/", "sys/fs/cgroup/memory/other/memory.limit_in_bytes": GIB}
    assert jobs(first_version | {"sys/fs/cgroup/memory/memory.limit_in_bytes": 9223372036854771712}) == "16"
    assert jobs(first_version | {"sys/fs/cgroup/memory/memory.limit_in_bytes": 7 * GIB}) == "2"
    assert jobs({}, MQ_JOBS="40") == "40"
    assert "MQ_JOBS is '0'" in jobs({}, code=1, MQ_JOBS="0")


def test_an_edited_file_gets_a_unit_of_its_own():
    with tempfile.TemporaryDirectory() as scratch:
        build = pathlib.Path(scratch).resolve()
        for name in "abcd":
            (build / f"{name}.cc").write_text(f"int {name}() {{ return 0; }}\n")

        def units(edited):
            (build / "edited.txt").write_text("".join(f"{build / name}.cc\n" for name in edited))
            run("python3", ROOT / "etc/scripts/unity.py", "a.cc", "b.cc", "c.cc", "d.cc", "--out", "0", "1", "2", cwd=build)
            return ["".join(re.findall(r"(\w)\.cc", (build / unit).read_text())) for unit in "012"]

        assert units("") == ["abcd", "", ""]
        assert units("bx") == ["acd", "b", ""]  # x is gone, or belongs to another target
        assert units("bda") == ["bc", "d", "a"]
