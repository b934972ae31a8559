"""Links a program with one changed source file, without compiling that file's whole unit (etc/scripts/unity.py) each time.

The linker takes the first definition of each function. So the changed file comes first, and then a copy of its unit in
which the compiler has inlined no function that another file could replace.
"""
import json
import pathlib
import re
import shlex
import subprocess

REPLACEABLE = ["-fvisibility=default", "-fPIC", "-fsemantic-interposition"]


class Relinker:
    def __init__(self, build: pathlib.Path, scratch: pathlib.Path) -> None:
        self.build, self.scratch = build, scratch
        self.commands = {(build / entry["file"]).resolve(): entry["command"] for entry in json.loads((build / "compile_commands.json").read_text())}
        self.copies: dict[pathlib.Path, str] = {}
        self.sources: dict[pathlib.Path, pathlib.Path] = {}  # each with its unit
        self.objects: list[str] = []

    def run(self, command: list[str]) -> str:
        return subprocess.run(command, cwd=self.build, check=True, stdout=subprocess.PIPE, text=True).stdout

    def compile(self, source: pathlib.Path, unit: pathlib.Path, name: str, flags: list[str]) -> str:
        command = self.commands[unit].partition(" -MD ")[0]
        if flags:  # a precompiled header serves only the flags that it was made with
            command = re.sub(r" -include \S*precompiled\.h", "", command)
        output = str(self.scratch / f"{name}.o")
        self.run([*shlex.split(command), *flags, "-w", "-MD", "-MF", output + ".d", "-o", output, "-c", str(source)])
        return output

    def unit_of(self, source: pathlib.Path) -> pathlib.Path:
        if source in self.commands:
            return source
        units = (unit for unit in self.commands if unit.name.startswith("unit") and unit.exists())
        return next(unit for unit in units if source in ((unit.parent / name).resolve() for name in re.findall(r'"(.*\.cc)"', unit.read_text())))

    def prepare(self, file: pathlib.Path) -> None:
        """Before the file changes. A header stands for the files of its folder that include it."""
        sources = [each for each in file.parent.glob("*.cc") if each == file or f'/{file.name}"' in each.read_text()]
        self.sources = {source: self.unit_of(source) for source in sources}
        self.objects = []
        for unit in set(self.sources.values()) - set(self.copies):
            self.copies[unit] = self.compile(unit, unit, f"copy{len(self.copies)}", REPLACEABLE)

    def link(self, targets: list[str]) -> None:
        if not self.objects:
            self.objects = [self.compile(source, unit, source.stem, []) for source, unit in self.sources.items()]
            self.objects += sorted({self.copies[unit] for unit in self.sources.values()})
        for target in targets:
            words = shlex.split(self.run(["ninja", "-t", "commands", "-s", target]))
            at = words.index("-o")
            changed = [*words[:at], "-Wl,--allow-multiple-definition,--strip-debug", *self.objects, *words[at:]]
            # A program that never uses the unit lacks the libraries that the unit needs. It stays as it is: with unresolved
            # symbols it would crash at its start, which would look like a finding.
            if subprocess.run(changed, cwd=self.build, stderr=subprocess.DEVNULL, check=False).returncode != 0:
                self.run(words)
