#!/usr/bin/env python3
"""Runs the tests of a file with pytest: run.py FILE [NAME...]. Each prints ok, skipped (and why) or FAILED; exit 1 if any failed, 77 if it skipped all."""
import collections
import os
import sys

try:
    import pytest
except ImportError:
    sys.exit("The tests need pytest: pip install -r test/requirements.txt")


class Lines:
    """A plugin that prints the lines which tally.py reads, in place of pytest's dots."""

    def __init__(self):
        self.outcomes = {}

    def pytest_report_teststatus(self, report):
        return report.outcome, "", report.outcome

    def pytest_runtest_logreport(self, report):
        if report.passed and report.when != "call":
            return
        self.outcomes[report.nodeid] = report.outcome
        if report.skipped:
            print(f"skipped {report.head_line}: {report.longrepr[2].removeprefix('Skipped: ')}", flush=True)
        else:
            print(f"{'ok' if report.passed else 'FAILED':8}{report.head_line} ({report.duration:.1f} s)", flush=True)


def main():
    file, *names = sys.argv[1:] or sys.exit(__doc__)
    os.environ["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    lines = Lines()
    code = pytest.main(["-qq", "-rN", *([f"{file}::{name}" for name in names] or [file])], [lines])
    counts = collections.Counter(lines.outcomes.values())
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return 1 if code else 0 if counts["passed"] else 77


if __name__ == "__main__":
    sys.exit(main())
