"""Builds plugins for tests, outside the source tree and against a copy of the header."""
import atexit
import functools
import os
import pathlib
import shutil
import subprocess
import tempfile

from support.node import MQ, ROOT

SDK = ROOT / "subprojects/mq-plugin"
SHIPPED = pathlib.Path(MQ).parent / "plugins"
FAULTY = (ROOT / "test/plugin/faulty.c").read_text()


def directory(in_memory=False):
    """A new directory that lasts until the test process ends."""
    path = pathlib.Path(tempfile.mkdtemp(prefix="mq-plugins-", dir="/dev/shm" if in_memory and os.access("/dev/shm", os.W_OK) else None))
    atexit.register(shutil.rmtree, path, ignore_errors=True)
    return path


def run(*words, code=0, environment=None, **options):
    result = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300,
                            env=os.environ | (environment or {}), **options)
    assert result.returncode == code, f"{words}: exit {result.returncode}\n{result.stdout[-2000:]}\n{result.stderr[-2000:]}"
    return result


@functools.cache
def compiled(source, language="c"):
    """The path of a .so, alone in its directory."""
    path = directory() / "plugin.so"
    text = directory() / "source"
    text.write_text(source)
    run("gcc" if language == "c" else "g++", "-w", "-shared", "-fPIC", "-I", SDK / "include", "-x", language, text, "-o", path)
    return path


def changed(source, old, new):
    assert old in source, old
    return source.replace(old, new)


def loading(path):
    """The arguments of a node that loads the plugins beside this file."""
    return "--set", f"plugin.dir={path.parent}"
