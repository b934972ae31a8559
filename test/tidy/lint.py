#!/usr/bin/env python3
"""Runs the linters on the new files of the project: those that old_files.txt does not list.

    lint.py                  all new files
    lint.py PATH...          the new files at or below these paths

clang-tidy checks C and C++, ruff Python, shellcheck shell scripts and ESLint JavaScript.
mypy checks the Python outside test/, and that of test/support/bench/.
TypeScript's tsc checks the JSDoc types of the console.
ESLint and TypeScript are installed into build-tools/, which also holds the cache of clean results.
"""
import argparse
import contextlib
import fcntl
import functools
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import lint_cpp

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOLS = ROOT / "build-tools"
CONSOLE = pathlib.Path("src/http/console")
ESLINT = ["eslint@10.17.0", "@eslint/js@10.0.1", "globals@17.16.0"]
ESLINT_CONFIG = """import js from "@eslint/js";
import globals from "globals";
export default [js.configs.recommended, {languageOptions: {globals: {...globals.browser, ...globals.node}}}];
"""
LANGUAGES = {".c": "c++", ".cc": "c++", ".cpp": "c++", ".h": "c++", ".hpp": "c++", ".py": "python", ".sh": "shell", ".bash": "shell",
             ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript"}
INTERPRETERS = {rb"python3?": "python", rb"(ba|da)?sh": "shell", rb"node": "javascript"}
GENERATED = re.compile(r"build(-[^/]*)?|mq-data|mq-cluster|\.git|(.*/)?(__pycache__|node_modules|\.cache)")


class Cache:
    """Remembers which inputs were clean, as empty files named by the hash of the inputs."""

    def __init__(self, directory):
        self.directory = directory
        self.digest = functools.cache(lambda path: hashlib.sha256(path.read_bytes()).hexdigest())
        directory.mkdir(parents=True, exist_ok=True)

    def key(self, words, paths):
        return hashlib.sha256("\0".join([*words, *(f"{path} {self.digest(path)}" for path in paths)]).encode()).hexdigest()

    def is_clean(self, key):
        return (self.directory / key).exists()

    def mark_clean(self, key):
        (self.directory / key).touch()


def language(path):
    if path.suffix in LANGUAGES:
        return LANGUAGES[path.suffix]
    with path.open("rb") as file:
        first = file.readline(200)
    return next((name for pattern, name in INTERPRETERS.items() if re.match(rb"#!.*\b" + pattern + rb"\b", first)), None)


def new_files(root):
    """language -> the new files in it."""
    old = set((root / "test/tidy/old_files.txt").read_text().splitlines())
    found = {name: [] for name in LANGUAGES.values()}
    for directory, folders, names in os.walk(root):
        here = pathlib.Path(directory)
        folders[:] = sorted(name for name in folders if not GENERATED.fullmatch(str((here / name).relative_to(root))))
        for path in (here / name for name in sorted(names)):
            if str(path.relative_to(root)) not in old and path.is_file() and not path.is_symlink() and (kind := language(path)):
                found[kind].append(path)
    return found


def run(command, root, **environment):
    """The output of a linter that failed, as a list of one problem."""
    result = subprocess.run(command, cwd=root, env=os.environ | environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return [result.stdout.rstrip() or f"{command[0]} ended with {result.returncode}"] if result.returncode != 0 else []


def installed(name, versions, install):
    """The folder of a tool. install(folder) fills it when the pinned versions change."""
    folder = TOOLS / name
    stamp = folder / "versions"
    TOOLS.mkdir(exist_ok=True)
    with (TOOLS / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # the linters and their self-test run side by side
        if not stamp.exists() or stamp.read_text() != versions:
            print(f"installing {name} into {folder}", flush=True)
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(parents=True)
            install(folder)
            stamp.write_text(versions)
    return folder


def eslint_folder():
    def install(folder):
        subprocess.run(["npm", "install", "--silent", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix", folder, *ESLINT], check=True)
        (folder / "config.mjs").write_text(ESLINT_CONFIG)

    return installed("eslint", " ".join([*ESLINT, ESLINT_CONFIG]), install)


def console_packages():
    """TypeScript and the libraries of the console, in the versions of its lock file."""
    def install(folder):
        for name in ("package.json", "package-lock.json"):
            shutil.copy(ROOT / CONSOLE / name, folder)
        subprocess.run(["npm", "ci", "--include=dev", "--silent", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=folder, check=True)

    return installed("typescript", (ROOT / CONSOLE / "package-lock.json").read_text(), install) / "node_modules"


def ruff(paths, root, state):
    return run([sys.executable, "-m", "ruff", "check", "--quiet", "--output-format=concise", "--cache-dir", state / "ruff-cache",
                "--config", root / "ruff.toml", *paths], root)


def mypy(paths, root, state):
    """One run for each folder, since scripts of different folders may share a name. They may call the untyped test helpers."""
    problems = []
    for folder in sorted({path.parent for path in paths}):
        problems += run([sys.executable, "-m", "mypy", "--python-version=3.15", "--strict",
                         "--allow-untyped-calls", "--no-warn-return-any", "--follow-imports=silent",
                         "--scripts-are-modules", "--no-error-summary", "--cache-dir", state / "mypy-cache" / folder.relative_to(root),
                         *(path for path in paths if path.parent == folder)], root)
    return problems


def shellcheck(paths, root, _):
    return run(["shellcheck", "--severity=info", "--external-sources", "--format=gcc", *paths], root)


def eslint(paths, root, state):
    folder = eslint_folder()
    return run([folder / "node_modules/.bin/eslint", "--config", folder / "config.mjs", "--max-warnings=0", "--cache",
                "--cache-strategy=content", "--cache-location", state / "eslint-cache", *paths], root)


def tsc(_, root, __):
    """It checks a copy of the whole console, because it finds libraries only in a node_modules above the source."""
    packages = console_packages()
    with tempfile.TemporaryDirectory() as directory:
        copy = pathlib.Path(directory)
        shutil.copytree(root / CONSOLE, copy / CONSOLE)
        (copy / "node_modules").symlink_to(packages)
        return run([packages / ".bin/tsc", "--project", CONSOLE, "--pretty", "false"], copy)


def lint(root, build, state, below=(), jobs=1):
    """The problems of the new files at or below these paths (default: all)."""
    files = {kind: [path for path in paths if not below or any(path.is_relative_to(top) for top in below)]
             for kind, paths in new_files(root).items()}
    typed = [path for path in files["python"] if not path.is_relative_to(root / "test") or path.parent == root / "test/support/bench"]
    console = [path for path in files["javascript"] if path.is_relative_to(root / CONSOLE)]
    problems = []
    for linter, paths in ((ruff, files["python"]), (mypy, typed), (shellcheck, files["shell"]), (eslint, files["javascript"]),
                          (tsc, console)):
        if paths:
            problems += linter(paths, root, state)
    if files["c++"]:
        problems += lint_cpp.check(files["c++"], root, build, Cache(state / "clean"), jobs)
    print(f"linted {sum(map(len, files.values()))} new files", flush=True)
    return problems


def keep_low_priority():
    """Meson gives each test a new session, and Linux may divide the CPU among sessions before it looks at nice values."""
    if os.nice(0) > 0 and os.getsid(0) in (os.getpid(), os.getppid()):  # the parent may be time(1)
        with contextlib.suppress(OSError):
            pathlib.Path("/proc/self/autogroup").write_text(str(os.nice(0)))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("paths", nargs="*", type=lambda text: pathlib.Path(text).resolve(), metavar="PATH")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build", help="a configured build directory")
    # clang-tidy takes the memory of two compilers.
    parser.add_argument("--jobs", "-j", type=int, default=subprocess.check_output([ROOT / "etc/scripts/jobs", "2"], text=True))
    given = parser.parse_args()
    for path in given.paths:
        if not path.exists():
            parser.error(f"{path} does not exist")
    keep_low_priority()
    problems = lint(ROOT, given.build.resolve(), TOOLS, given.paths, given.jobs)
    for problem in problems:
        print(problem.replace(f"{ROOT}/", ""))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
