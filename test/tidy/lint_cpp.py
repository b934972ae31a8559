"""clang-tidy on C and C++ files, with the compiler flags of a configured build directory.

Most of clang-tidy's time goes into the headers that every file includes. So many files are checked as one
translation unit, and a file is checked again only when it, a project header that it includes, or its flags change.
The analyzer checks a function that the same unit calls only with the arguments of those calls, so a file alone can have more findings.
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

from support.scripts import import_file

unity = import_file(pathlib.Path(__file__).resolve().parents[2] / "etc/scripts/unity.py")

TOOL = "clang-tidy-22"  # older ones also run every check on the system's headers
FAST_ALLOCATOR = {"LD_PRELOAD": "libmimalloc.so", "MIMALLOC_LARGE_OS_PAGES": "1"}  # saves a fifth of the time; it may be missing
LEFT_TO_THE_BUILD = ["-w", "-DFMT_CONSTEVAL="]  # warnings, and the check of format strings
ENTRY_POINTS = {"main", "fuzzOne", "fuzzSeeds"}  # several files of a batch may define them
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.M)
DIAGNOSTIC = re.compile(r"^(?:(\S+?):\d+:\d+: )?(warning|error): ", re.M)


@functools.cache
def gcc_library():
    """The flag that gives clang the standard library of g++."""
    runtime = subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True).strip()
    return f"--gcc-install-dir={pathlib.Path(runtime).resolve().parent}"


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
        self.private = pathlib.PurePath(entry["output"]).parent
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
                name = next(words)
                header = self.source_of.get(f"{name}.gch") or self.source_of.get(f"{self.private}/{name}.gch")
                flags.append(f"--include={(self.directory / header).resolve() if header else name}")
            elif word.startswith("-I"):
                # Batches join the flags of several targets, so a folder's link.h must not hide the system's <link.h>.
                folder = (self.directory / word[2:]).resolve()
                if folder.suffix != ".p":
                    flags.append(f"-I{folder}" if folder.name == "include" or word.startswith("-I/usr/") else f"-iquote{folder}")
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
    return tuple(pathlib.Path(found[1]) for flag in flags if (found := re.fullmatch(r"(?:-iquote|-I(?!/usr/))(.*)", flag)))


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


def lines_of(paths):
    return sum(unity.read(path).lines for path in paths if path.suffix != ".h")


def area_of(path, flags, root):
    """Files of one area may share a batch. Plugins, and their tests, reuse names of src/, and no_PART.cc those of its part."""
    is_of_plugin = any(header.is_relative_to(root / "plugins") for header in dependencies(path, flags))
    return path.relative_to(root).parts[0], is_of_plugin, path.name.startswith("no_")


def batches_of(flags, root):
    """Divides the files of `flags` (file -> its flags) into translation units, the largest first."""
    areas = {}
    for path in (path for path in flags if path.suffix != ".h"):
        areas.setdefault(area_of(path, flags[path], root) if path.suffix == ".cc" else path, []).append(path)
    batches = [[source.path for source in unit] for paths in areas.values() for unit in unity.join(paths, unity.UNIT_LINES_MAX)]
    # A header joins its own source file, or another file that includes it anyway. The others share a batch.
    batch_of = {header: batch for batch in reversed(batches) if batch[0].suffix != ".c"
                for path in batch for header in dependencies(path, flags[path])}
    batch_of |= {path.with_suffix(".h"): batch for batch in batches for path in batch if path.suffix != ".c"}
    others = []
    for header in (path for path in flags if path.suffix == ".h"):
        batch_of.get(header, others).append(header)
    return sorted(filter(None, [*batches, others]), key=lines_of, reverse=True)


def text_of(paths):
    lines = []
    for number, path in enumerate(paths):
        renamed = unity.read(path).declared & ENTRY_POINTS if number > 0 else ()
        lines += [*(f"#define {name} {name}{number}" for name in renamed), f'#include "{path}"', *(f"#undef {name}" for name in renamed)]
    return "".join(f"{line}\n" for line in lines)


def run_batch(paths, flags, root):
    """The findings in these files by file, and the compiler's errors."""
    flags = list(dict.fromkeys(flag for path in paths for flag in flags[path]))
    is_c = paths[0].suffix == ".c"
    if is_c:
        flags = [flag for flag in flags if not flag.startswith("-std=c++")]
    elif not any(flag.startswith("-std=c++") for flag in flags):
        flags = [*(flag for flag in flags if not flag.startswith("-std=")), "-std=c++23"]
    with tempfile.TemporaryDirectory() as directory:
        # The analyzer looks into included source files only if the name of the main file has "UnifiedSource" in it.
        unit = pathlib.Path(directory) / ("UnifiedSource.c" if is_c else "UnifiedSource.cc")
        unit.write_text(text_of(paths))
        names = "|".join(re.escape(path.name) for path in paths)
        result = subprocess.run([TOOL, "--quiet", f"--config-file={root / '.clang-tidy'}", f"--header-filter=({names})$", unit,
                                 "--", *LEFT_TO_THE_BUILD, gcc_library(), *flags],
                                capture_output=True, text=True, env=os.environ | FAST_ALLOCATOR)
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
    """file -> its problems. If files do not compile together after all, those that the errors name are checked apart."""
    findings, errors = run_batch(paths, flags, root)
    if not errors:
        return {path: findings.get(path, []) for path in paths}
    if len(paths) == 1:
        return {paths[0]: errors}
    apart = [path for path in paths if any(f"{path}:" in error for error in errors)]
    if len(apart) in (0, len(paths)):
        apart = paths[:len(paths) // 2]
    return check_batch(apart, flags, root) | check_batch([path for path in paths if path not in apart], flags, root)


def check(paths, root, build, cache, jobs):
    database = build / "compile_commands.json"
    if not database.exists():
        return [f"{database} is missing: run ./dev check, which configures the build"]
    entries = json.loads(database.read_text())
    source_of = {entry["output"]: entry["file"] for entry in entries}
    targets = [Target(entry, source_of) for entry in entries if not entry["output"].endswith(".gch")]
    version = subprocess.run([TOOL, "--version"], capture_output=True, text=True, check=True).stdout
    unchecked, keys = {}, {}
    for path in paths:
        flags = flags_of(path, root, targets)
        keys[path] = cache.key([version, *flags], [root / ".clang-tidy", pathlib.Path(__file__), *dependencies(path, flags)])
        if not cache.is_clean(keys[path]):
            unchecked[path] = flags
    problems = []
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        running = [pool.submit(check_batch, batch, unchecked, root) for batch in batches_of(unchecked, root)]
        for done, future in enumerate(concurrent.futures.as_completed(running), 1):
            for path, found in future.result().items():
                problems += found
                if not found:
                    cache.mark_clean(keys[path])
            print(f"clang-tidy: {done} of {len(running)} batches", flush=True)
    return problems
