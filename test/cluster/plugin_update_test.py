"""A plugin's file is overwritten, truncated and deleted under a running node."""
import errno
import json
import os
import shutil
import signal
import subprocess
import unittest

from support.node import Node
from support.plugins import SDK, compiled, directory, loading, run
from support.wire import eventually
from syscall_filter import ALLOW, ERRNO, KILL, FilteredNode, calls_of_the_unit

OFTEN = "--set=log.retention.check.interval.ms=100"
POLICY = """
#include <mq/plugin.h>
static mq_status decide(void* state, mq_call* call, const mq_partition* partition, mq_retention* retention) {
  if (partition->end_offset > 5) retention->delete_before = partition->end_offset - (KEPT);
  return MQ_OK;
}
static const mq_retention_policy policy = {.size = sizeof policy, .name = "last", .decide = decide};
static const mq_plugin plugin = {.size = sizeof plugin, .name = "last", .version = "1", .retention_policy = &policy};
MQ_PLUGIN(plugin);
"""
FINDS_LIBRARIES = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>
int one(void);
static int knows_its_file(void) { Dl_info self; return dladdr(knows_its_file, &self) && strstr(self.dli_fname, "/last.so"); }
static int found;
__attribute__((constructor)) static void find(void) { found += !!dlopen("$ORIGIN/lib/libthree.so", RTLD_NOW) + knows_its_file(); }
#define KEPT one() + !!dlopen("libtwo.so", RTLD_NOW) + found
"""
WITHOUT_PLACE_FOR_CODE = """mount -t tmpfs -o noexec none "$0" && mount --rbind /tmp /tmp && mount -o remount,bind,ro /tmp && exec "$@" """


def keeping(records):
    return compiled(f"#define KEPT {records}\n{POLICY}")


def check_keeps(node, records):
    node.mq("topic", "create", "t", "-c", "retention.policy=last", "--if-not-exists")
    node.mq("produce", "t", input="x\n" * 10)
    assert eventually(lambda: node.mq("consume", "t", "-e", check=False).stdout == "x\n" * records, 30, 0.1), node.log()


def test_a_node_keeps_the_plugin_that_it_has_loaded():
    file = shutil.copy(keeping(1), directory() / "last.so")
    with Node(*loading(file), OFTEN) as node:
        assert node.mq("plugin", "list").stderr == ""
        for change, state in (lambda: file.write_bytes(b""), "changed"), (file.unlink, "deleted"), (lambda: shutil.copy(keeping(2), file), "changed"):
            change()
            check_keeps(node, 1)
            note = node.mq("plugin", "list").stderr
            assert str(file) in note and state in note and "restart" in note, note
            assert json.loads(node.mq("plugin", "info", "last", "--cluster", "-J").stdout)["file_state"] == state
        assert node.stop() == 0
        check_keeps(node.start(), 2)
        assert node.mq("plugin", "list").stderr == ""


def test_a_mount_that_hangs_holds_up_neither_the_command_nor_the_stop():
    files, mount = directory(), directory()
    shutil.copy(keeping(1), files / "last.so")
    with subprocess.Popen(["bindfs", "-f", "--no-allow-other", "-o", "attr_timeout=0,entry_timeout=0", files, mount]) as server:
        try:
            if not eventually(lambda: os.path.ismount(mount) or server.poll() is not None, 30) or server.poll() is not None:
                raise unittest.SkipTest("this machine refuses to mount bindfs")
            with Node(*loading(mount / "last.so"), OFTEN) as node:
                server.send_signal(signal.SIGSTOP)
                os.waitpid(server.pid, os.WUNTRACED)
                for _ in range(2):
                    assert json.loads(node.mq("plugin", "info", "last", "--cluster", "-J").stdout)["file_state"] == "unknown"
                check_keeps(node, 1)
                assert node.stop() == 0
        finally:
            server.send_signal(signal.SIGCONT)
            server.terminate()


def test_a_plugin_finds_its_libraries_by_origin():
    for search in "--enable-new-dtags,-rpath,$ORIGIN/lib", "--disable-new-dtags,-rpath,$ORIGIN/none:${ORIGIN}/lib":
        home = directory()
        (home / "lib").mkdir()
        for name in "one", "two", "three":
            shutil.copy(compiled("int one(void) { return 1; }"), home / f"lib/lib{name}.so")
        (home / "last.c").write_text(FINDS_LIBRARIES + POLICY)
        run("gcc", "-shared", "-fPIC", "-I", SDK / "include", "last.c", "-Llib", "-lone", f"-Wl,{search}", "-o", "last.so", cwd=home)
        with Node(*loading(home / "last.so"), OFTEN) as node:
            (home / "last.so").write_bytes(b"")
            check_keeps(node, 4)


def test_under_the_units_filter_with_noexec_data_and_a_read_only_tmp():
    file = shutil.copy(keeping(1), directory() / "last.so")
    with FilteredNode(KILL, dict.fromkeys(calls_of_the_unit(), ALLOW), *loading(file), OFTEN) as node:
        node.data.mkdir()
        command = ["unshare", "-rm", "sh", "-c", WITHOUT_PLACE_FOR_CODE, node.data, *node.command()]
        node.command = lambda: command
        node.start()
        file.write_bytes(b"")
        check_keeps(node, 1)


def test_where_a_copy_is_refused_the_file_is_loaded_with_a_warning():
    with FilteredNode(ALLOW, {"memfd_create": ERRNO + errno.EPERM}, *loading(keeping(1)), OFTEN) as node:
        assert "only with install or mv" in node.start().log(), node.log()
        check_keeps(node, 1)
