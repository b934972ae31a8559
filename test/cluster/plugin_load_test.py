"""Finding and loading plugins: what cannot be loaded safely stops the start with one line."""
import json
import os
import shutil
import struct
import unittest

from support.node import MQ, Node
from support.plugins import FAULTY, SHIPPED, changed, compiled, directory, loading, run

NOTE = struct.pack("=III4s", 3, 4, 1, b"mq")


def holding(content, name="bad.so"):
    path = directory() / name
    path.write_bytes(content)
    return path


def refusal(*arguments, fault="", code=1):
    """The one line with which a node refuses to start. It has not touched its data directory."""
    with Node(*arguments, start=False) as node:
        said = run(*node.command(), code=code, environment={"FAULT": fault}).stderr
        assert said.count("\n") == 1 and not node.data.exists(), said
        return said


def loaded(node):
    return [json.loads(line)["name"] for line in node.mq("plugin", "list", "-J").stdout.splitlines()]


def test_files_that_are_no_plugins_of_this_abi_are_refused_before_their_code_runs():
    good = compiled(FAULTY).read_bytes()
    assert good.count(NOTE) == 1
    cases = [
        (b"", "empty"),
        (b"INPUT(libc.so.6)\n", "not an ELF"),
        (good[:40], "truncated"),
        (good[:5000], "truncated"),
        (good[:18] + struct.pack("=H", 21) + good[20:], "another processor architecture"),
        (good[:16] + struct.pack("=H", 1) + good[18:], "not a shared object"),
        (good.replace(NOTE, NOTE.replace(b"mq", b"xx")), "no ABI note"),
        (good.replace(NOTE + struct.pack("=I", 1), NOTE + struct.pack("=I", 0)), "ABI 0, but this mq needs ABI 1"),
        (good.replace(NOTE + struct.pack("=I", 1), NOTE + struct.pack("=I", 2)), "ABI 2, but this mq needs ABI 1"),
    ]
    for content, reason in cases:
        path = holding(content)
        said = refusal(*loading(path), fault="constructor-aborts")
        assert str(path) in said and reason in said, said
    for make, reason in (os.mkfifo, "not a regular file"), (os.mkdir, "not a regular file"), (lambda p: p.symlink_to("gone"), "No such file"):
        path = directory() / "bad.so"
        make(path)
        assert reason in refusal(*loading(path))


def test_missing_symbols():
    no_entry = compiled("#define mq_plugin_entry other_name\n" + FAULTY)
    assert "the symbol mq_plugin_entry is missing" in refusal(*loading(no_entry))
    undefined = compiled(FAULTY + "void not_there(void); void never_called(void) { not_there(); }")
    assert "undefined symbol: not_there" in refusal(*loading(undefined))


def test_plugins_that_fail_crash_or_hang_while_they_load():
    cases = {
        "short-struct": "its mq_plugin has size",
        "short-policy": "its mq_retention_policy has size 0",
        "no-function": "mq_retention_policy.decide is required",
        "no-name": "mq_plugin.name is required",
        "bad-name": "'Two Words'",
        "constructor-aborts": "plugin.so: loading crashed with SIGABRT",
        "open-crashes": "plugin faulty: open crashed with SIGSEGV",
        "open-fails": "the licence\\nhas expired",
    }
    for fault, reason in cases.items():
        said = refusal(*loading(compiled(FAULTY)), fault=fault)
        assert reason in said, said
    for fault in "constructor-hangs", "open-hangs":
        said = refusal(*loading(compiled(FAULTY)), "--set", "plugin.call.timeout.ms=500", fault=fault)
        assert "plugin.so" in said and "hung" in said, said
    throwing = compiled('#include <mq/plugin.h>\nstatic int number = (throw 1, 0);\nstatic mq_plugin plugin;\nMQ_PLUGIN(plugin);', "c++")
    assert "plugin.so" in refusal(*loading(throwing))


def test_a_plugin_of_a_later_release_loads_gets_its_settings_and_is_closed():
    config = holding(b'[plugins.faulty]\ngreeting = ["hello", 7, true]\n', "mq.toml")
    with Node("--config", str(config), *loading(compiled(FAULTY)), environment={"FAULT": "long-struct"}) as node:
        assert loaded(node) == ["faulty"] and '"plugins":["faulty"]' in node.log()
        assert "plugin faulty: hello,7,true" in node.log()
        assert "hello" not in node.mq("config", "export", "--all", "--broker", "1").stdout
        assert node.stop() == 0 and "faulty is closed" in node.log()


def test_a_close_that_hangs_does_not_hold_the_stop():
    with Node(*loading(compiled(FAULTY)), environment={"FAULT": "close-hangs"}) as node:
        assert node.stop() == 0


def test_wrong_settings_and_conflicts():
    faulty = loading(compiled(FAULTY))
    assert "unknown setting 'greting'; the plugin has these: greeting" in refusal(*faulty, "--set", "plugins.faulty.greting=x")
    assert "[plugins.absent] configures a plugin that is not in" in refusal(*faulty, "--config", str(holding(b"[plugins.absent]", "mq.toml")))
    assert "plugin.dir" in refusal("--set", "plugins.dir=/x", code=2)
    assert "plugins.faulty.greeting" in refusal("--config", str(holding(b"plugins.faulty.greeting = [[1]]", "mq.toml")), code=2)
    assert "No such file" in refusal("--set", "plugin.dir=/does/not/exist")
    assert "working directory" in refusal("--set", "plugin.dir=plugins")

    first = holding(compiled(FAULTY).read_bytes(), "a.so")
    shutil.copy(first, first.with_name("b.so"))
    assert "b.so both have the name faulty" in refusal(*loading(first))
    shutil.copy(compiled(changed(FAULTY, '  .name = "faulty",\n', '.name = "other",\n')), first.with_name("b.so"))
    assert "both have the retention policy faulty" in refusal(*loading(first))


def test_what_others_may_write_is_refused():
    top = directory()
    path = top / "inner/plugins/faulty.so"
    path.parent.mkdir(parents=True)
    shutil.copy(compiled(FAULTY), path)
    for target, mode in (path, 0o757), (path.parent, 0o777), (path.parent, 0o1777), (top / "inner", 0o777):
        target.chmod(mode)
        said = refusal(*loading(path), fault="constructor-aborts")
        assert f"{target}: it is writable by all users" in said, said
        target.chmod(0o755)
    link = directory() / "link.so"
    link.symlink_to(path)
    assert "faulty" in run(MQ, "plugin", "list", "--dir", link.parent).stdout
    path.chmod(0o666)
    assert f"{path}: it is writable by all users" in refusal(*loading(link))


def test_owners_and_groups():
    if os.geteuid() != 0:
        raise unittest.SkipTest("giving files away needs root")
    path = holding(compiled(FAULTY).read_bytes())
    for target in path, path.parent:
        os.chown(target, 0, 0)
        target.chmod(0o775)  # a umask of 002, with a private group
    assert "faulty" in run(MQ, "plugin", "list", "--dir", path.parent).stdout
    os.chown(path.parent, 0, 4242)
    assert "writable by the members of group 4242" in refusal(*loading(path))
    os.chown(path.parent, 4242, 0)
    assert "belongs to user 4242" in refusal(*loading(path))


def test_the_default_directory_follows_the_executable_and_not_the_working_directory():
    prefix, elsewhere = directory(), directory()
    for folder in prefix / "bin", prefix / "lib/mq/plugins", elsewhere / "plugins":
        folder.mkdir(parents=True)
    shutil.copy(MQ, prefix / "bin/mq")
    (elsewhere / "mq").symlink_to(prefix / "bin/mq")
    for folder in elsewhere, elsewhere / "plugins":
        (folder / "trap.so").write_text("no plugin")

    def listed():
        return [json.loads(line)["name"] for line in run("./mq", "plugin", "list", "--local", "-J", cwd=elsewhere).stdout.splitlines()]

    assert listed() == []
    shutil.copy(SHIPPED / "retention-consumed.so", prefix / "lib/mq/plugins")
    assert listed() == ["retention-consumed"]
    (prefix / "bin/plugins").mkdir()
    shutil.copy(compiled(FAULTY), prefix / "bin/plugins")
    (prefix / "bin/plugins/notes.txt").write_text("ignored")
    assert listed() == ["faulty"]


def test_plugins_that_are_not_loaded_are_named_with_the_remedy():
    home = directory()
    (home / "plugins").mkdir(0o755)
    shutil.copy(compiled(FAULTY), home / "plugins/mine.so")
    for words in ("serve", "--check-config"), ("plugin", "list", "--local"):
        said = run(os.path.abspath(MQ), *words, cwd=home).stderr
        assert "not loaded from ./plugins: mine.so" in said and "--set plugin.dir=./plugins" in said, said
    for flags, is_loaded in ((), False), (("--set", "plugin.dir=./plugins"), True):
        node = Node(*flags, start=False)
        node.prefix, node.binary = ["env", "-C", home], os.path.abspath(MQ)
        with node.start():
            assert ("faulty" in loaded(node)) == is_loaded
            assert ("mine.so. A node" in node.log(), "tiered-storage.so. A node" in node.log()) == (not is_loaded, is_loaded), node.log()
