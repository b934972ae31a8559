"""What a plugin's author does: the guide's example, `mq plugin new`, `info` and `check`, another language, and plugins/."""
import functools
import json
import pathlib
import shlex
import shutil

from support.manual import code_blocks, guide
from support.node import MQ, ROOT, Node
from support.plugins import FAULTY, SDK, SHIPPED, changed, compiled, directory, loading, run
from support.wire import eventually

OFTEN = ("--set", "log.retention.check.interval.ms=100")


@functools.cache
def installed():
    """The environment of a machine on which only the interface is installed, by its own install rules."""
    scratch = directory()
    run("meson", "setup", scratch / "build", SDK, "--prefix", scratch / "prefix")
    run("meson", "install", "-C", scratch / "build")
    return {"PKG_CONFIG_PATH": str(scratch / "prefix/lib/pkgconfig")}


def first_record(node, topic):
    return node.mq("consume", topic, "-e", "-n", "1", check=False).stdout.strip()


def failed_rules(path, *flags, fault=""):
    result = run(MQ, "plugin", "check", "-J", path, *flags, code=1, environment={"FAULT": fault})
    rules = map(json.loads, result.stdout.splitlines())
    return "\n".join(f"{rule['rule']}: {rule['detail']}" for rule in rules if rule["result"] == "failed") + result.stderr


def test_the_guide():
    source, build, use = code_blocks(guide("plugin"))
    assert source.splitlines()[0] in run(MQ, "help", "plugin").stdout
    home = directory()
    (home / "newest.c").write_text(source)
    *steps, serve = build.splitlines()

    def shell(lines, **environment):
        return run("bash", "-ec", "\n".join([f'mq() {{ {shlex.quote(MQ)} "$@"; }}', *lines]), cwd=home, environment=installed() | environment)

    assert "failed" not in shell(steps).stdout
    with Node(*shlex.split(serve.replace("$PWD", str(home)))[3:], *OFTEN) as node:
        assert "retention-policy:newest" in shell(use.splitlines(), MQ_BROKERS=node.address).stdout
        assert eventually(lambda: first_record(node, "events") == "901", 30), node.log()


def test_a_new_policy_builds_with_meson_and_works():
    home = directory()
    run(MQ, "plugin", "new", "keep-last", cwd=home)
    shutil.rmtree(home / "keep-last/include")  # the installed header must do
    run("meson", "setup", "build", "--werror", cwd=home / "keep-last", environment=installed())
    run("meson", "compile", "-C", "build", cwd=home / "keep-last")
    built = home / "keep-last/build/keep-last.so"
    run(MQ, "plugin", "check", built)
    info = json.loads(run(MQ, "plugin", "info", "-J", built).stdout)
    assert (info["abi"], info["provides"], info["settings"][0]["name"]) == (1, ["retention-policy:keep-last"], "records"), info
    with Node(*loading(built), "--set", "plugins.keep-last.records=3", *OFTEN) as node:
        assert str(built) in node.mq("plugin", "info", "keep-last").stdout
        node.mq("topic", "create", "t", "-c", "retention.policy=keep-last")
        node.mq("produce", "t", input="".join(f"{i}\n" for i in range(10)))
        assert eventually(lambda: first_record(node, "t") == "7", 30), node.log()

    assert "exists already" in run(MQ, "plugin", "new", "keep-last", cwd=home, code=6).stderr
    for words in ["Bad Name"], [".."], ["x", "--kind", "other"]:
        run(MQ, "plugin", "new", *words, cwd=home, code=2)
    assert [path.name for path in home.iterdir()] == ["keep-last"]


def test_a_plugin_in_rust():
    built = directory() / "rusty.so"
    run("rustc", "--edition", "2024", "--crate-type", "cdylib", "-C", "panic=abort", ROOT / "test/plugin/plugin.rs", "-o", built)
    run(MQ, "plugin", "check", built)
    assert "name a group" in failed_rules(built, "--argument", "")
    with Node(*loading(built), *OFTEN, "--set", "offsets.topic.num.partitions=1") as node:
        node.mq("topic", "create", "t", "-c", "retention.policy=rusty:readers", "-c", "internal.segment.bytes=150")
        for first in 0, 5, 10:  # a segment each
            node.mq("produce", "t", "-X", "linger.ms=200", input="".join(f"{i}\n" for i in range(first, first + 5)))
        node.mq("group", "seek", "readers", "t=12")
        assert eventually(lambda: first_record(node, "t") == "10", 30), node.log()


def test_check_passes_the_shipped_plugins_and_the_new_store():
    for name in "retention-consumed", "tiered-storage":
        lines = run(MQ, "plugin", "check", name).stdout.splitlines()
        assert len(lines) > 4 and all(line.startswith("ok ") for line in lines), lines
    home, objects = directory(), directory()
    run(MQ, "plugin", "new", "mine", "--kind", "store", cwd=home)
    built = compiled((home / "mine/mine.c").read_text())
    unchecked = run(MQ, "plugin", "check", built)
    assert "skipped" in unchecked.stdout and "is not checked" in unchecked.stderr
    assert run(MQ, "plugin", "check", built, "--url", f"mine://{objects}").stdout.count("ok ") > 10
    assert not list(objects.iterdir())
    run(MQ, "plugin", "check", "absent", code=5)
    run(MQ, "plugin", "info", "./absent.so", code=5)


def test_check_finds_broken_stores():
    store = (SDK / "examples/store.c").read_text()
    mutants = [
        ("pread(file, buffer, length, (off_t)offset)", "pread(file, buffer, length > 65536 ? 65536 : length, (off_t)offset)", "bytes instead of"),
        ("(off_t)offset)", "(off_t)(offset == 1 ? 0 : offset))", "wrong bytes"),
        ("errno == ENOENT ? MQ_NOT_FOUND", "errno == ENOENT ? MQ_REFUSED", "does not return MQ_NOT_FOUND"),
        ("if (status != MQ_OK) unlink(temporary);", "if (status != MQ_OK) rename(temporary, path);", "a failed put stores nothing"),
        ("rename(temporary, path) != 0", "link(temporary, path) != 0", "a repeated put succeeds"),
        ("strncmp(key, prefix, strlen(prefix)) != 0", "0", "outside the prefix"),
        ("read_object(context, offset, buffer, length)", "read_object(context, offset, buffer, sizeof buffer)", "the plugin read 65536 bytes"),
        ("unlink(path) == 0", "1", "remove deletes"),
        ('"%s/%s", directory, key', '"%s/%.180s", directory, key', "a key may have 200 bytes"),
        ("return found(", 'return strstr(key, "many/10") ? MQ_OK : found(', "reports 1000 keys"),
    ]
    for old, new, finding in mutants:
        said = failed_rules(compiled(changed(store, old, new)), "--url", f"my-plugin://{directory(in_memory=True)}")
        assert finding in said, (new, said)


def test_check_survives_what_the_plugin_does():
    faulty = compiled(FAULTY)
    assert "decide crashed with SIGSEGV" in failed_rules(faulty, "--argument", "crashes")
    assert "77, which is not an mq_status" in failed_rules(faulty, "--argument", "bad-status")
    assert "exit code 0" in failed_rules(faulty, fault="open-exits")
    assert "hung" in failed_rules(faulty, "--timeout", "500ms", fault="open-hangs")
    assert "an empty password is not accepted" in failed_rules(faulty, fault="accepts-empty-password")


def test_list_local_reports_a_bad_file_and_lists_the_others():
    folder = directory()
    shutil.copy(SHIPPED / "retention-consumed.so", folder / "renamed.so")
    (folder / "bad.so").write_text("text")
    result = run(MQ, "plugin", "list", "--local", "--dir", folder, code=1)
    assert "retention-policy:consumed" in result.stdout and "bad.so" in result.stderr
    assert "keep.unconsumed" in run(MQ, "plugin", "info", "retention-consumed", "--dir", folder).stdout


def test_folders_and_files_dropped_into_plugins_are_gathered():
    """The real plugins/meson.build and the script of ./dev build, in a project without mq's own sources."""
    tree = directory()
    (tree / "plugins").mkdir()
    shutil.copy(ROOT / "plugins/meson.build", tree / "plugins")
    shutil.copytree(SDK, tree / "subprojects/mq-plugin")
    (tree / "meson.build").write_text("project('mq', 'c')\nsubproject('mq-plugin')\nsubdir('plugins')\n")
    run("meson", "setup", "build", cwd=tree)

    def gathered():
        run(ROOT / "etc/scripts/gather-plugins", "build", cwd=tree)
        listed = run(MQ, "plugin", "list", "-J", "--dir", tree / "build/plugins").stdout
        return [pathlib.Path(json.loads(line)["path"]).name for line in listed.splitlines()]

    for name in "own-project", "fragment":
        run(MQ, "plugin", "new", f"plugins/{name}", cwd=tree)
    (tree / "plugins/fragment/meson.build").write_text("shared_module('fragment', 'fragment.c', dependencies: dependency('mq-plugin'))")
    shutil.copy(compiled(FAULTY), tree / "plugins/prebuilt.so")
    assert gathered() == ["libfragment.so", "own-project.so", "prebuilt.so"]
    (tree / "plugins/prebuilt.so").chmod(0o777)
    assert "writable by all users" in run(ROOT / "etc/scripts/gather-plugins", "build", cwd=tree, code=1).stderr
    (tree / "plugins/prebuilt.so").unlink()
    shutil.rmtree(tree / "plugins/fragment")
    assert gathered() == ["own-project.so"]
