"""Compares the outcomes of tests with the list of expected failures."""
import collections
import pathlib
import sys
import threading
from fnmatch import fnmatchcase

BY_CHANCE = "By chance:"  # begins the reason of tests that pass in some runs


def lines(path: pathlib.Path) -> list[str]:
    return [line for line in path.read_text().splitlines() if line.strip() and not line.startswith("#")]


def expected_failures(path: pathlib.Path) -> dict[str, str]:
    """The reason for each glob. In the file, a reason is followed by indented lines of a class and its methods."""
    reasons, reason = {}, ""
    for line in lines(path):
        if not line[0].isspace():
            reason = line
            continue
        label, *methods = line.split()
        if not reason or not methods:
            sys.exit(f"{path}: {label} needs a reason above it, and at least one method")
        reasons.update({f"{label}.{method}": reason for method in methods})
    return reasons


def matches(test: str, glob: str) -> bool:
    """A test is RELEASE/CLASS.METHOD[#RUN]. The glob may leave out all but the class."""
    return any(fnmatchcase(test, ("" if "/" in glob else "*/") + glob + rest) for rest in ("", "#*", ".*"))


class Results:
    def __init__(self, expected: dict[str, str]) -> None:
        self.expected = expected
        self.tests: list[tuple[str, str]] = []  # with their outcomes
        self.lock = threading.Lock()

    def add(self, outcome: str, test: str, seconds: str = "0", detail: str = "") -> None:
        """The outcome is passed, failed, n/a, or broken: a crash or a hang, which the list never excuses."""
        reason = next((reason for glob, reason in self.expected.items() if matches(test, glob)), None)
        if reason and outcome == "failed":
            outcome, detail = "known", reason
        elif reason and outcome == "passed" and reason.startswith(BY_CHANCE):
            detail = "if it passes in every run, remove it from expected_failures.txt"
        elif reason and outcome == "passed":
            outcome, detail = "FAILED", "it passes; remove it from expected_failures.txt"
        elif outcome not in ("passed", "n/a"):
            outcome = "FAILED"
        with self.lock:
            self.tests.append((test, outcome))
            print(f"{outcome:8}{test} ({seconds} s) {detail}".rstrip(), flush=True)

    def require(self, globs: list[str]) -> None:
        for glob in globs:
            if not any(matches(test, glob) for test, _ in self.tests):
                self.add("broken", glob, detail="no such test has run")

    def require_applicable(self, globs: list[str]) -> None:
        """A fault of the adapter can make tests n/a, which would otherwise fail nothing."""
        for glob in globs:
            if {outcome for test, outcome in self.tests if matches(test, glob)} == {"n/a"}:
                self.add("broken", glob, detail="it must apply to mq")

    def require_passes(self, least: int) -> None:
        if sum(outcome == "passed" for _, outcome in self.tests) < least:
            self.add("broken", "the whole run", detail=f"fewer than {least} tests have passed")

    def print_part(self, title: str, labels: set[str]) -> None:
        counts = collections.Counter(outcome for test, outcome in self.tests if test.rpartition(".")[0] in labels)
        if counts:
            print(f"{title}: {counts['passed']} of {counts.total()} passed ({counts['known']} known, {counts['n/a']} n/a)")

    def finish(self) -> int:
        """Prints the totals, and returns the exit code."""
        counts = collections.Counter(outcome for _, outcome in self.tests)
        passed, failed, known, not_applicable = (counts[outcome] for outcome in ("passed", "FAILED", "known", "n/a"))
        print(f"skipped {known} expected failures, and {not_applicable} tests that do not apply")
        print(f"{passed} passed, {failed} failed, {known + not_applicable} skipped")
        return 1 if failed else 0
