#!/usr/bin/env python3
"""Runs the searches of searches.txt, and prints the steps of each unexpected counterexample. README.md describes the model."""
import argparse
import concurrent.futures
import dataclasses
import fnmatch
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent


@dataclasses.dataclass
class Search:
    name: str
    suite: str
    expected: str
    words: str


@dataclasses.dataclass
class Result:
    verdict: str  # "holds", "unfinished", or the name of the broken promise
    detail: str
    steps: str = ""


def searches() -> list[Search]:
    lines = (line.partition("#")[0].strip() for line in (HERE / "searches.txt").read_text().splitlines())
    return [Search(*line.split(maxsplit=3)) for line in lines if line]


def run(verifier: Path, words: str, seconds: float) -> Result:
    with tempfile.TemporaryDirectory() as directory:  # Spin writes its trail there
        def verify(*flags: str, **variables: str) -> subprocess.CompletedProcess[str]:
            return subprocess.run([verifier, "-n", *flags], cwd=directory, env=dict(os.environ, MODEL_SEARCH=words, **variables), text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=seconds, check=False)

        began = time.monotonic()
        try:
            ran = verify("-w24")
        except subprocess.TimeoutExpired:
            return Result("unfinished", f"stopped after {seconds:g} s")
        states = re.search(r"(\S+) states, stored", ran.stdout)
        digest = re.search(r"^digest: (\w+)", ran.stdout, re.M)
        size = f"{float(states[1]) if states else 0:,.0f} states, digest {digest[1] if digest else 'unknown'}, {time.monotonic() - began:.0f} s"
        if broken := re.search(r"^broken promise: (.*)", ran.stdout, re.M):
            replay = verify("-r", "search.pml.trail", MODEL_PRINT="1").stdout
            return Result(broken[1] if broken[0] in replay else "unfinished", size, "".join(re.findall(r"^>(.*\n)", replay, re.M)))
        if ran.returncode != 0 or "errors: 0" not in ran.stdout or re.search("not completed|too small|MEMLIM|out of memory", ran.stdout):
            return Result("unfinished", size, ran.stdout[-1500:])
        return Result("holds", size)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="NAME", help="these searches, with * as a wildcard; by default those of CI")
    parser.add_argument("--long", action="store_true", help="all searches")
    parser.add_argument("--words", action="append", help="a search of your own, such as 'crash writes=2 downs=2'; repeatable")
    parser.add_argument("--seconds", type=float, default=1800, help="a search that takes longer fails as unfinished")
    parser.add_argument("--jobs", type=int, default=min(4, len(os.sched_getaffinity(0))), help="searches that run side by side")
    parser.add_argument("--verifier", type=Path, default=HERE.parents[1] / "build/test/model/mq_model")
    options = parser.parse_args()
    if options.words:
        chosen = [Search(words, "", "holds", words) for words in options.words]
    elif options.patterns:
        chosen = [each for each in searches() if any(fnmatch.fnmatch(each.name, pattern) for pattern in options.patterns)]
    else:
        chosen = [each for each in searches() if options.long or each.suite == "ci"]
    if not chosen:
        parser.error(f"no search of {HERE / 'searches.txt'} has such a name")
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        for search, result in zip(chosen, pool.map(lambda each: run(options.verifier.resolve(), each.words, options.seconds), chosen)):
            is_right = result.verdict == search.expected and result.verdict != "unfinished"
            failed += not is_right
            verdict = result.verdict if result.verdict in ("holds", "unfinished") else f"breaks {result.verdict}"
            print(f"{'ok' if is_right else 'FAILED':8}{search.name}: {verdict} ({result.detail})")
            print(result.steps if not is_right or len(chosen) == 1 else "", end="", flush=True)
    print(f"{len(chosen) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
