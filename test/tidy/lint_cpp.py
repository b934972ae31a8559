"""clang-tidy on C and C++ files, with the compiler flags of a configured build directory.

Most of clang-tidy's time goes into the headers that every file includes. So the files of one build target are checked
as one translation unit, and a file is checked again only when it, a project header that it includes, or its flags change.
"""
import concurrent.futures
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess
import tempfile

TOOL = "clang-tidy-19"
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.M)
DIAGNOSTIC = re.compile(r"^(?:(\S+?):\d+:\d+: )?(warning|error): ", re.M)


@functools.cache
def includes(path):
    return INCLUDE.findall(path.read_text(errors="replace"))


class Target:
    """One entry of compile_commands.json: a source file, or a unity file that includes several."""

    def __init__(self, entry, source_of):
        self.directory = pathlib.Path(entry["directory"])
        source = (self.directory / entry["file"]).resolve()
        self.sources = {source}
        if source.is_file():
            self.sources |= {(source.parent / name).resolve() for name in includes(source) if name.endswith((".cc", ".c"))}
        self.folder = pathlib.PurePath(entry["output"]).parent.parent.parts  # FOLDER/NAME.p/FILE.o
        self.command = entry["command"]
        self.source_of = source_of  # output -> source, for every entry

    @functools.cached_property
    def flags(self):
        """What decides how the code parses. A precompiled header is included as text, since it may not be built yet."""
        words = iter(shlex.split(self.command))
        flags = []
        for word in words:
            if word == "-isystem":
                flags.append(word + next(words))
            elif word == "-include":
                flags += [word, next(words)]
            elif word == "-include-pch":
                flags += ["-include", str((self.directory / self.source_of[next(words)]).resolve())]
            elif word.startswith("-I"):
                if not word.endswith(".p"):
                    flags.append(f"-I{(self.directory / word[2:]).resolve()}")
            elif word.startswith(("-D", "-U", "-std=", "-isystem", "-pthread", "-m")):
                flags.append(word)
        return tuple(flags)


def flags_of(path, root, targets):
    """The flags of the target that builds the file; for a header, of the target that builds its .cc or the nearest folder."""
    for wanted in (path, path.with_suffix(".cc"), path.with_suffix(".c")):
        for target in targets:
            if wanted in target.sources:
                return target.flags
    folder = path.relative_to(root).parent.parts
    return max(targets, key=lambda target: (len(os.path.commonprefix([target.folder, folder])), -len(target.folder))).flags


def search_path(flags):
    return tuple(pathlib.Path(flag[2:]) for flag in flags if flag.startswith("-I") and not flag.startswith("-I/usr/"))


@functools.cache
def direct_dependencies(path, folders):
    candidates = ([folder / name for folder in (path.parent, *folders)] for name in includes(path))
    found = (next((candidate for candidate in row if candidate.is_file()), None) for row in candidates)
    return [header.resolve() for header in found if header]


def dependencies(path, flags):
    """The file and every header of the project that it includes, directly or not."""
    folders = search_path(flags)
    found, pending = set(), [path]
    while pending:
        if (current := pending.pop()) not in found:
            found.add(current)
            pending += direct_dependencies(current, folders)
    return sorted(found)


def run_batch(paths, flags, root):
    """The findings in these files by file, and the compiler's errors."""
    is_c = paths[0].suffix == ".c"
    if is_c:
        flags = [flag for flag in flags if not flag.startswith("-std=c++")]
    elif not any(flag.startswith("-std=c++") for flag in flags):
        flags = [*(flag for flag in flags if not flag.startswith("-std=")), "-std=c++23"]
    with tempfile.TemporaryDirectory() as directory:
        # The analyzer looks into included source files only if the name of the main file has "UnifiedSource" in it.
        unit = pathlib.Path(directory) / ("UnifiedSource.c" if is_c else "UnifiedSource.cc")
        unit.write_text("".join(f'#include "{path}"\n' for path in paths))
        names = "|".join(re.escape(path.name) for path in paths)
        result = subprocess.run([TOOL, "--quiet", f"--config-file={root / '.clang-tidy'}", f"--header-filter=({names})$", unit,
                                 "--", "-w", *flags], capture_output=True, text=True)
    findings, errors = {}, []
    starts = list(DIAGNOSTIC.finditer(result.stdout))
    for start, following in zip(starts, [*starts[1:], None]):
        text = result.stdout[start.start():following and following.start()].rstrip()
        if start[2] == "error":
            errors.append(text)
        elif start[1] and (path := pathlib.Path(start[1]).resolve()) in paths:
            findings.setdefault(path, []).append(text)
    if result.returncode != 0 and not errors:
        errors.append(f"{TOOL} ended with {result.returncode} on {' '.join(map(str, paths))}:\n{result.stderr[-2000:]}")
    return findings, errors


def check_batch(paths, flags, root):
    """file -> its problems. Files that do not compile together, such as two with a main(), are checked in halves."""
    findings, errors = run_batch(paths, flags, root)
    if not errors:
        return {path: findings.get(path, []) for path in paths}
    if len(paths) == 1:
        return {paths[0]: errors}
    half = len(paths) // 2
    return check_batch(paths[:half], flags, root) | check_batch(paths[half:], flags, root)


def check(paths, root, build, cache, jobs):
    database = build / "compile_commands.json"
    if not database.exists():
        return [f"{database} is missing: run ./dev check, which configures the build"]
    entries = json.loads(database.read_text())
    source_of = {entry["output"]: entry["file"] for entry in entries}
    targets = [Target(entry, source_of) for entry in entries if not entry["output"].endswith(".pch")]
    version = subprocess.run([TOOL, "--version"], capture_output=True, text=True, check=True).stdout
    batches, keys = {}, {}
    for path in paths:
        flags = flags_of(path, root, targets)
        keys[path] = cache.key([version, *flags], [root / ".clang-tidy", pathlib.Path(__file__), *dependencies(path, flags)])
        if not cache.is_clean(keys[path]):
            batches.setdefault((flags, path.suffix == ".c"), []).append(path)
    problems = []
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        running = [pool.submit(check_batch, batch, flags, root) for (flags, _), batch in batches.items()]
        for done, future in enumerate(concurrent.futures.as_completed(running), 1):
            for path, found in future.result().items():
                problems += found
                if not found:
                    cache.mark_clean(keys[path])
            print(f"clang-tidy: {done} of {len(running)} batches", flush=True)
    return problems
