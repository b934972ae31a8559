#!/usr/bin/env python3
"""Checks that every .cc file compiles without the other files of its unit, as `./dev build FILE.cc` compiles it.

A file that lacks an include still compiles in its unit if a neighbour has that include (etc/scripts/unity.py).
"""
import argparse
import concurrent.futures
import json
import pathlib
import re
import shlex
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]


def checking_command(entry):
    """The compiler's command for this entry of compile_commands.json, changed to read stdin and to write no file."""
    words = iter(shlex.split(entry["command"]))
    command = []
    for word in words:
        if word in ("-o", "-c", "-MQ", "-MF"):
            next(words)
        elif word != "-MD" and not word.endswith("/cached-compile"):
            command.append(word)
    return [*command, "-fsyntax-only", "-fdiagnostics-color=never", "-x", "c++", "-"]


def joined_files(build):
    """file -> the command that checks it, for the files that share a unit."""
    entries = json.loads((build / "compile_commands.json").read_text())
    entries = [entry for entry in entries if re.search(r"unit\d*\.cc$", entry["file"])]
    # A default build leaves out some targets, and their units with them.
    subprocess.run(["ninja", "-C", build, *(entry["file"] for entry in entries)], check=True, stdout=sys.stderr)
    found = {}
    for entry in entries:
        unit = build / entry["file"]
        names = re.findall(r'^#include "(.+\.cc)"', unit.read_text(), re.M)
        if len(names) > 1:
            found |= dict.fromkeys(((unit.parent / name).resolve() for name in names), checking_command(entry))
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("paths", nargs="*", type=lambda text: pathlib.Path(text).resolve(), default=[ROOT], metavar="PATH",
                        help="check only the files at or below these paths")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build", help="a build directory after ./dev build")
    given = parser.parse_args()
    commands = {path: command for path, command in joined_files(given.build).items() if any(map(path.is_relative_to, given.paths))}
    if not commands:
        parser.error(f"{given.build} joins no file at or below {' '.join(map(str, given.paths))}")

    def check(path):
        return subprocess.run(commands[path], input=f'#include "{path}"\n', cwd=given.build, capture_output=True, text=True)

    failed = 0
    with concurrent.futures.ThreadPoolExecutor(int(subprocess.check_output([ROOT / "etc/scripts/jobs"]))) as pool:
        for done, (path, result) in enumerate(zip(commands, pool.map(check, commands)), 1):
            if result.returncode != 0:
                failed += 1
                print(f"{path} does not compile alone:\n{result.stderr}", flush=True)
            if done % 100 == 0:
                print(f"checked {done} of {len(commands)} files", file=sys.stderr, flush=True)
    print(f"{len(commands) - failed} of {len(commands)} files compile alone")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
