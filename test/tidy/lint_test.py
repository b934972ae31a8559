"""Each linter accepts a clean new file, finds a fault planted in it, and ignores the same fault in an old file."""
import contextlib
import json
import pathlib
import shutil
import tempfile

import lint


class Project:
    """A tree with the project's lint settings and one build target, src/part, whose unity file includes a.cc."""

    def __init__(self, root):
        self.root = root
        for name in (".clang-tidy", "ruff.toml"):
            shutil.copy(lint.ROOT / name, root)
        self.write("test/tidy/old_files.txt", "")
        self.write(lint.CONSOLE / "tsconfig.json", (lint.ROOT / lint.CONSOLE / "tsconfig.json").read_text())
        unity = "src/part/libpart.a.p/part-unity0.cc"
        self.write(f"build/{unity}", f"#include<{root}/src/part/a.cc>\n")
        entry = {"directory": str(root / "build"), "file": unity, "output": f"{unity}.o",
                 "command": f"g++ -I../src -DFROM_TARGET=1 -std=c++23 -o {unity}.o -c {unity}"}
        self.write("build/compile_commands.json", json.dumps([entry]))

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def problems(self):
        lint.lint_cpp.includes.cache_clear()
        lint.lint_cpp.direct_dependencies.cache_clear()
        return "\n".join(lint.lint(self.root, self.root / "build", self.root / "build-tools"))


@contextlib.contextmanager
def project():
    with tempfile.TemporaryDirectory() as directory:
        yield Project(pathlib.Path(directory).resolve())


def expect_found(name, clean, faulty, finding):
    with project() as tree:
        tree.write(name, clean)
        assert not tree.problems(), tree.problems()
        tree.write(name, faulty)
        for _ in range(2):  # a finding is never cached as clean
            assert finding in tree.problems()
        tree.write("test/tidy/old_files.txt", name + "\n")
        assert not tree.problems(), tree.problems()


def test_clang_tidy_finds_a_use_after_move():
    code = "#include <utility>\nstruct S { S(); S(S&&) noexcept; int n; };\nint f(S a) { S b = std::move(a); return %s.n + FROM_TARGET; }\n"
    expect_found("src/part/a.cc", code % "b", code % "a", "bugprone-use-after-move")


def test_the_analyzer_finds_a_null_dereference_in_cpp_and_c():
    code = "int f(int* p) { if (%s) return *p; return 0; }\n"
    for name in ("src/part/a.cc", "test/b.c"):
        expect_found(name, code % "p", code % "!p", "clang-analyzer-core.NullDereference")


def test_clang_tidy_finds_a_fault_in_a_header_that_nothing_includes():
    code = "#pragma once\ninline double half(int n) { return 1.0 * (n / %s); }\n"
    expect_found("src/part/b.h", code % "2.0", code % "2", "bugprone-integer-division")


def test_clang_tidy_finds_a_capture_in_a_coroutine():
    code = """#include <coroutine>
struct Task { struct promise_type { Task get_return_object(); std::suspend_never initial_suspend();
  std::suspend_never final_suspend() noexcept; void return_value(int); void unhandled_exception(); }; };
Task f(int n) { return %s; }
"""
    expect_found("src/part/a.cc", code % "[](int m) -> Task { co_return m; }(n)", code % "[n]() -> Task { co_return n; }()",
                 "avoid-capturing-lambda-coroutines")


def test_a_changed_header_invalidates_the_cached_result():
    with project() as tree:
        tree.write("test/tidy/old_files.txt", "src/part/old.h\n")
        tree.write("src/part/a.cc", '#include "part/old.h"\nint f(int n) { return n / divisor(); }\n')
        tree.write("src/part/old.h", "inline int divisor() { return 1; }\n")
        assert not tree.problems(), tree.problems()
        tree.write("src/part/old.h", "inline int divisor() { return 0; }\n")
        assert "DivideZero" in tree.problems()


def test_files_that_do_not_compile_together_are_checked_apart():
    with project() as tree:
        tree.write("src/part/a.cc", "int twice() { return 0; }\n")
        tree.write("src/part/b.cc", "int twice() { int* p = nullptr; return *p; }\n")
        problems = tree.problems()
        assert "NullDereference" in problems and "redefinition" not in problems, problems


def test_folders_share_a_batch_unless_their_names_clash():
    with project() as tree:
        texts = {"src/a/a.cc": '#include "a.h"\nstatic int one;\n', "src/a/a.h": "", "src/b/b.cc": "static int two;\n",
                 "src/b/clash.cc": "static int one;\n", "src/b/unused.h": "", "src/b/c.c": "int three;\n"}
        for name, text in texts.items():
            tree.write(name, text)
        batches = lint.lint_cpp.batches_of({tree.root / name: () for name in texts}, tree.root)
        assert sorted([path.name for path in batch] for batch in batches) == [["a.cc", "b.cc", "a.h"], ["c.c"], ["clash.cc"], ["unused.h"]]


def test_programs_share_a_batch():
    with project() as tree:
        tree.write("test/a.cc", "int main() { return 0; }\n")
        tree.write("test/b.cc", "int main() { int* p = nullptr; return *p; }\n")
        flags = {tree.root / "test/a.cc": (), tree.root / "test/b.cc": ()}
        [batch] = lint.lint_cpp.batches_of(flags, tree.root)
        findings, errors = lint.lint_cpp.run_batch(batch, flags, tree.root)
        assert not errors and list(findings) == [tree.root / "test/b.cc"], (findings, errors)


def test_ruff_finds_an_undefined_name():
    expect_found("test/a.py", "print(1)\n", "print(missing)\n", "F821")


def test_mypy_finds_a_wrong_type_and_a_missing_annotation():
    clean = "def f(n: int) -> int:\n    return n\n"
    expect_found("perf/a.py", clean, clean + 'f("1")\n', "arg-type")
    expect_found("perf/a.py", clean, "def f(n):\n    return n\n", "no-untyped-def")


def test_shellcheck_finds_an_unquoted_variable_in_a_script_without_suffix():
    expect_found("etc/tool", '#!/bin/sh\nls "$1"\n', "#!/bin/sh\nls $1\n", "SC2086")


def test_eslint_finds_an_undefined_name():
    expect_found("src/a.js", "console.log(1);\n", "console.log(missing);\n", "no-undef")


def test_tsc_finds_a_wrong_field_of_the_api():
    code = '/** @param {Api.Item<"GET /links">} link */\nexport const f = (link) => link.%s;\n'
    with project() as tree:
        for name in ("lib/routes.d.ts", "lib/route_parts.d.ts"):
            tree.write(lint.CONSOLE / name, (lint.ROOT / lint.CONSOLE / name).read_text())
        tree.write(lint.CONSOLE / "a.js", code % "problem")
        assert "'problem' does not exist on type 'Link'" in tree.problems()


def test_tsc_finds_a_wrong_argument_for_a_library_of_the_console():
    code = 'import { createScanner } from "jsonc-parser";\ncreateScanner(%s);\n'
    expect_found(str(lint.CONSOLE / "a.js"), code % '"1"', code % "1", "TS2345")
