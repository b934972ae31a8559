#!/usr/bin/env python3
"""Adds up what `meson test` wrote in the build directories or JSON logs named. The last line is `N passed, N failed, N skipped`.

A program that reports its own counts (doctest, cluster/run.py, unittest) adds those; any other counts as one test.
The wall and CPU time of each suite and of the slowest tests come first. `./dev` runs each test under time(1) for that.
Exits with 1 if a test failed, or if a directory has no results at all.
"""
import collections
import json
import pathlib
import re
import sys

SUMMARIES = [
    r"^\[doctest\] test cases: *\d+ \| *(\d+) passed \| *(\d+) failed \| *(\d+) skipped",
    r"^(\d+) passed, (\d+) failed, (\d+) skipped$",
]


def reported(output):
    """(passed, failed, skipped) by the program's own summary, or None."""
    for pattern in SUMMARIES:
        if found := re.findall(pattern, output, flags=re.M):
            return tuple(map(int, found[-1]))
    if found := re.search(r"^Ran (\d+) tests? in .*\n\n(?:OK|FAILED)(.*)$", output, flags=re.M):
        counts = {name: int(count) for name, count in re.findall(r"(\w+)=(\d+)", found[2])}
        failed, skipped = counts.get("failures", 0) + counts.get("errors", 0), counts.get("skipped", 0)
        return max(0, int(found[1]) - failed - skipped), failed, skipped
    return None


def count(verdict, output):
    passed, failed, skipped = reported(output) or (int(verdict == "OK"), 0, 0)
    if verdict == "EXPECTEDFAIL":
        return 1, 0, 0
    if verdict == "SKIP":
        return 0, 0, max(skipped, 1)
    # A program can also fail after its summary, as when a sanitizer finds a leak at exit.
    return passed, failed if verdict == "OK" else max(failed, 1), skipped


def print_times(title, times):
    print(f"{'wall s':>8}{'CPU s':>8}  {title}")
    for name, (wall, cpu) in sorted(times.items(), key=lambda item: -item[1][0])[:20]:
        print(f"{wall:8.0f}{cpu:8.0f}  {name}")
    print()


def main(directories):
    totals, skips, failures = [0, 0, 0], [], []
    tests, suites = {}, collections.defaultdict(lambda: (0, 0))
    for directory in directories:
        log = pathlib.Path(directory if directory.endswith(".json") else f"{directory}/meson-logs/testlog-time.json")
        results = [json.loads(line) for line in log.read_text().splitlines()] if log.exists() else []
        if not results:
            totals[1] += 1
            failures.append(f"FAILED {directory}: no test ran")
        for result in results:
            name, output = f"{directory}: {result['name']}", f"{result.get('stdout') or ''}\n{result.get('stderr') or ''}"
            _, failed, skipped = counts = count(result["result"], output)
            totals = [total + more for total, more in zip(totals, counts)]
            cpu = sum(float(user) + float(system) for user, system in re.findall(r"cpu-seconds:([\d.]+)\+([\d.]+)$", output.rstrip()))
            tests[name] = result.get("duration", 0), cpu
            suite = f"{directory}: {re.split('[ +]', result['name'].removeprefix('mq:'))[0]}"
            suites[suite] = tuple(map(sum, zip(suites[suite], tests[name])))
            if skipped:
                skips += [f"skipped {name}: {why}" for why in re.findall(r"^skipped (.*)", output, flags=re.M) or [f"{skipped} of its tests"]]
            if failed:
                failures += [f"FAILED {name}: {what}" for what in re.findall(r"^FAILED  (.*)", output, flags=re.M) or [result["result"]]]
    print_times("suite (sums: the tests run side by side)", suites)
    print_times("slowest tests", tests)
    print(*skips, *failures, "{} passed, {} failed, {} skipped".format(*totals), sep="\n")
    return 1 if totals[1] else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
