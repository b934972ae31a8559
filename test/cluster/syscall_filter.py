"""Runs a node under a seccomp filter: that of the systemd unit, or one that answers a call in the kernel's place."""
import ctypes
import functools
import os
import re
import shutil
import subprocess
import sys
import unittest

from support.node import ROOT, Node

KILL, ALLOW, ERRNO = 0x80000000, 0x7FFF0000, 0x50000  # libseccomp's actions; with ERRNO + 0, a call succeeds and does nothing


@functools.cache
def calls_in(name: str) -> set[str]:
    if not name.startswith("@"):
        return {name}
    listed = subprocess.check_output(["systemd-analyze", "syscall-filter", name], text=True)
    return {call for member in re.findall(r"^ +([@\w-]+)$", listed, re.M) for call in calls_in(member)}


def calls_of_the_unit() -> set[str]:
    if not shutil.which("systemd-analyze"):
        raise unittest.SkipTest("it needs systemd-analyze, which lists the sets of system calls")
    allowed: set[str] = set()
    for denies, names in re.findall(r"^SystemCallFilter=(~?)(.*)", (ROOT / "etc/mq.service.in").read_text(), re.M):
        calls = {call for name in names.split() for call in calls_in(name)}
        allowed = allowed - calls if denies else allowed | calls
    return allowed


class FilteredNode(Node):
    """Not started."""

    def __init__(self, default: int, actions: dict[str, int], *arguments: str) -> None:
        self.filter = [str(default), ",".join(f"{call}={action}" for call, action in actions.items())]
        super().__init__(*arguments, start=False)

    def command(self) -> list[str]:
        return [sys.executable, __file__, *self.filter, *super().command()]


def main(default: str, actions: str, *command: str) -> None:
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(seccomp.seccomp_init(ctypes.c_uint32(int(default))))
    for call, action in (pair.split("=") for pair in actions.split(",")):
        if (number := seccomp.seccomp_syscall_resolve_name(call.encode())) >= 0:  # others belong to other architectures
            assert seccomp.seccomp_rule_add(rules, ctypes.c_uint32(int(action)), number, 0) == 0, call
    assert seccomp.seccomp_load(rules) == 0
    os.execv(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
