#!/usr/bin/env python3
"""Joins the C++ files of one build target into a few translation units: unity.py SOURCE... --out UNIT...

Most of a file's compile time goes to headers and templates that its neighbours need too, so a joined unit compiles
several times faster than its parts. Meson's own unity build joins files blindly, which makes every file-local name
visible to the following files. This script joins two files only if neither can see a difference: no file mentions a
local name of an earlier one. Units that are not needed stay empty, and an unchanged unit is not rewritten.

The files that edited.txt in the build directory lists get those spare units, so that an edit compiles only them.
"""
import argparse
import dataclasses
import functools
import os
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INCLUDE_DIRECTORIES = [ROOT / "src", ROOT / "test" / "sim"]
UNIT_LINES_MAX = 14000  # larger units save little more, and an edit recompiles its whole unit
EDITED = Path("edited.txt")
NOT_CODE = re.compile(
    r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:[^"\\\n]|\\.)*"|(?<![\w])'(?:[^'\\\n]|\\.)+'|^#(?:[^\n\\]|\\.)*""", re.S | re.M
)
TOKEN = re.compile(r"[A-Za-z_]\w*|\d[\w']*|::|->|[=!<>]=|\S")
NOT_NAMES = {"const", "noexcept", "final", "void", "operator", "decltype", "requires", "static_assert", "alignas", "namespace",
             "try", "catch"}


@dataclasses.dataclass
class Source:
    path: Path
    lines: int
    includes: list[Path]  # the project's headers that it names
    declared: set[str]  # at namespace scope
    local: set[str]  # those of `declared` that other files must not see
    mentioned: set[str]  # without a qualifier
    directives: set[str]  # `using namespace` at namespace scope
    usings: dict[str, str]  # aliases and using-declarations, by name; two files may repeat the same one
    stands_alone: bool  # its macros would reach other files


def skip_brackets(tokens: list[str], at: int) -> int:
    """Returns the index after the bracket that closes the one at `at`."""
    opening, depth = tokens[at], 0
    closing = {"(": ")", "[": "]", "{": "}", "<": ">"}[opening]
    for index in range(at, len(tokens)):
        depth += (tokens[index] == opening) - (tokens[index] == closing)
        if depth == 0:
            return index + 1
    return len(tokens)


def declared_names(tokens: list[str]) -> list[tuple[str, bool]]:
    """Returns each name that is declared at namespace scope, and whether it is local to the file."""
    names: list[tuple[str, bool]] = []
    unnamed: list[bool] = []  # one entry for each open namespace
    at, is_static, in_initializer = 0, False, False
    while at < len(tokens) - 1:
        token, following = tokens[at], tokens[at + 1]
        before = tokens[at - 1] if at else ";"
        is_plain = not in_initializer and before not in ("::", "->", "operator", "namespace", ":", "public")
        if token == "namespace" and before != "using" and tokens[at + 2] != "=":
            unnamed.append(following == "{")
            at = tokens.index("{", at)
        elif token in ("(", "[", "{") or (token == "<" and is_plain and following != "<" and before != "<"):
            at = skip_brackets(tokens, at) - 1
            is_static = is_static and token != "{"
        elif token == "}":
            del unnamed[-1:]
        elif token in ("=", ",", ";"):
            in_initializer = token == "="
            is_static = is_static and token != ";"
        elif token in ("static", "constexpr", "const", "using") and before in (";", "{", "}"):
            is_static = True
        elif is_plain and token.isidentifier() and not token.isupper() and token not in NOT_NAMES:
            if following in ("(", "=", "{", ";", "[", ",", ":"):
                names.append((token, is_static or any(unnamed)))
        at += 1
    return names


@functools.cache
def read(path: Path) -> Source:
    text = path.read_text()
    code = NOT_CODE.sub(" ", text)
    tokens = TOKEN.findall(code)
    includes = []
    for name in re.findall(r'^#include "(.+?)"', text, re.M):
        candidates = [directory / name for directory in [path.parent, *INCLUDE_DIRECTORIES]]
        includes += [candidate.resolve() for candidate in candidates if candidate.exists() and candidate.suffix == ".h"][:1]
    usings = {found[1] or found[2]: found[0] for found in re.finditer(r"^using (?:(\w+) =[^;]*|[\w:]+::(\w+));", code, re.M)}
    names = declared_names(tokens)
    return Source(
        path=path,
        lines=text.count("\n"),
        includes=includes,
        declared={name for name, _ in names},
        local={name for name, is_local in names if is_local} | usings.keys(),
        mentioned={token for before, token in zip(tokens, tokens[1:]) if before not in (".", "->", "::")} | usings.keys(),
        directives=set(re.findall(r"^using namespace ([\w:]+);", code, re.M)),
        usings=usings,
        stands_alone=re.search(r"^#(define|if|pragma)", text, re.M) is not None,
    )


@functools.cache
def headers_of(path: Path) -> frozenset[Path]:
    found: set[Path] = set()
    waiting = list(read(path).includes)
    while waiting:
        header = waiting.pop()
        if header not in found:
            found.add(header)
            waiting += read(header).includes
    return frozenset(found)


def disturbs(earlier: Source, later: Source) -> bool:
    """Whether a file may mean something else, or fail to compile, if `later` follows `earlier` in one unit."""
    repeated = {name for name, text in earlier.usings.items() if later.usings.get(name) == text}
    if earlier.stands_alone or later.stands_alone or not earlier.directives <= later.directives:
        return True
    if ((earlier.local & later.mentioned) | (earlier.declared & later.local)) - repeated:
        return True
    return any(read(header).declared & other.local for one, other in ((earlier, later), (later, earlier))
               for header in headers_of(one.path) - headers_of(other.path))


def place_in(unit: list[Source], source: Source) -> int | None:
    """The last position at which the file can join the unit."""
    place = next((index for index, member in enumerate(unit) if disturbs(member, source)), len(unit))
    return None if any(disturbs(source, member) for member in unit[place:]) else place


def join(paths: list[Path], lines_max: int) -> list[list[Source]]:
    units: list[list[Source]] = []
    for source in map(read, sorted(paths)):
        for unit in units:
            if source.lines + sum(member.lines for member in unit) <= lines_max and (place := place_in(unit, source)) is not None:
                unit.insert(place, source)
                break
        else:
            units.append([source])
    return units


def with_edited_apart(units: list[list[Source]], edited: list[Path], count: int) -> list[list[Source]]:
    """Moves the edited files into spare units; the last ones, if there are too few. No other file changes its unit."""
    joined = {source.path: source for unit in units if len(unit) > 1 for source in unit}
    own = [joined[path] for path in edited if path in joined]
    apart = own[max(0, len(units) + len(own) - count):]
    return [[source for source in unit if source not in apart] for unit in units] + [[source] for source in apart]


def text_of(unit: list[Source], output: Path) -> str:
    """Includes the headers first, so that no header sees a local name."""
    paths = dict.fromkeys([header for source in unit if not source.stands_alone for header in source.includes])
    paths.update(dict.fromkeys(source.path for source in unit))
    return "".join(f'#include "{os.path.relpath(path, output.parent)}"\n' for path in paths)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sources", nargs="+", type=Path)
    parser.add_argument("--out", nargs="+", type=Path, required=True)
    arguments = parser.parse_args()
    units = join([path.resolve() for path in arguments.sources], UNIT_LINES_MAX)
    if len(units) > len(arguments.out):
        sys.exit(f"the target of {arguments.sources[0]} needs {len(units)} units and has {len(arguments.out)}: "
                 "use joined_many for it in meson.build, or split it")
    if EDITED.exists():
        units = with_edited_apart(units, [Path(line) for line in EDITED.read_text().splitlines()], len(arguments.out))
    for unit, output in zip(units + [[]] * len(arguments.out), arguments.out):
        text = text_of(unit, output.resolve())
        if not output.exists() or output.read_text() != text:
            output.write_text(text)


if __name__ == "__main__":
    main()
