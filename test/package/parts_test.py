"""Meson says at set-up which optional parts it leaves out, and which libraries are too old."""
import os
import pathlib
import tempfile

from machine import run
from support.node import ROOT, free_port


def test_missing_parts_are_left_out_unless_they_are_required():
    with tempfile.TemporaryDirectory() as scratch:
        build = pathlib.Path(scratch) / "build"
        offline = os.environ | {"npm_config_registry": f"http://127.0.0.1:{free_port()}", "npm_config_cache": f"{scratch}/npm"}

        def setup(*options, code):
            return run("meson", "setup", build, ROOT, *options, code=code, env=offline)

        said = setup("-Dauto_features=disabled", code=0)
        assert said.count("left out: the option is disabled") == 6, said
        targets = run("ninja", "-C", build, "-t", "targets", "all")
        assert "no_console" in targets and "tiered-storage.so" not in targets and "retention-consumed.so" not in targets
        run("ninja", "-C", build, "-n")

        said = setup("--reconfigure", "-Dauto_features=auto", code=0)
        assert said.count("left out") == 1 and "left out: npm cannot get its packages" in said, said
        assert "a package needs every part" in run(ROOT / "etc/scripts/package", build, scratch, code=1)
        assert "The tests need every part" in setup("--reconfigure", "-Dtests=true", "-Dconsole=disabled", code=1)


def test_old_libraries_are_named_at_once():
    with tempfile.TemporaryDirectory() as scratch:
        for name, version in {"kj": "0.8.0", "libuv": "1.43.0"}.items():  # as on Ubuntu 22.04
            pathlib.Path(scratch, f"{name}.pc").write_text(f"Name: {name}\nDescription: old\nVersion: {version}\n")
        said = run("meson", "setup", f"{scratch}/build", ROOT, f"--pkg-config-path={scratch}", code=1)
        assert "too old: kj is 0.8.0, and mq needs 0.9; libuv is 1.43.0, and mq needs 1.44." in said, said


def test_an_older_compiler_is_refused():
    with tempfile.TemporaryDirectory() as scratch:
        old = pathlib.Path(scratch, "g++")
        old.write_text("#!/bin/sh\necho 14.2.0\n")
        old.chmod(0o755)
        said = run(ROOT / "dev", "build", code=1, env=os.environ | {"PATH": f"{scratch}:{os.environ['PATH']}"})
        assert "GCC 16" in said and "gxx" in said and "gcc:16" in said and "g++ is 14.2.0" in said, said
