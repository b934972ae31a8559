#!/usr/bin/env python3
"""Runs Apache Kafka's own integration tests against the mq of MQ_BIN (default: build/mq). See README.md."""
import argparse
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from fnmatch import fnmatchcase

import jvms
from results import Results, expected_failures, lines

HERE = pathlib.Path(__file__).resolve().parent
BUILD = HERE.parents[1] / "build"
OTHER_HOSTS = ".*(BadIP|BadIp|Unresolvable|AdvertisedHost).*"  # these methods look up or connect to other hosts, and never run
CLASS_LISTS = ["classes.tsv", "security_classes.tsv"]
PASSES_MIN = 1400  # of both lists of classes
SKIPPED = 77


def select(globs: list[str]) -> Iterator[jvms.TestClass]:
    unused = set(globs)
    rows = [[file, *line.split("\t")] for file in CLASS_LISTS for line in lines(HERE / file)]
    for source, release, name, *left_out in rows:
        label = f"{release.rpartition('.')[0]}/{name.rpartition('.')[2]}"
        methods = []
        for glob in globs:
            of_release, _, rest = glob.rpartition("/")
            of_class, _, of_method = rest.partition(".")
            if fnmatchcase(label, f"{of_release or '*'}/{of_class}"):
                methods.append(re.escape(of_method.partition("#")[0] or "*").replace(r"\*", ".*"))
                unused.discard(glob)
        if methods:
            yield jvms.TestClass(source, release, name, label, "|".join(methods), "|".join([OTHER_HOSTS, *left_out]))
    if unused:
        sys.exit(f"no class of {' or '.join(CLASS_LISTS)} matches {', '.join(sorted(unused))}")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("globs", nargs="*", metavar="GLOB", help="[RELEASE/]CLASS[.METHOD], such as '4.4/*RequestTest' (default: all)")
    parser.add_argument("--short", action="store_true", help="run the selection of short.txt")
    parser.add_argument("--jobs", type=int, default=3, help="JVMs at a time (default: 3)")
    parser.add_argument("--logs", type=pathlib.Path, default=BUILD / "kafka-logs", help="folder for stack traces and the nodes' logs")
    parser.add_argument("--all-differences", action="store_true", help="let a test go on after a failed assertEquals")
    parser.add_argument("--kafka", action="store_true", help="start Kafka's brokers in place of mq; leaves out the tests of 3.9")
    parser.add_argument("--auto-compression", action="store_true", help="give the nodes mq's default compression.type=auto")
    parser.add_argument("--disk", type=pathlib.Path, metavar="DIR", help="keep the nodes' data below this folder (default: on a tmpfs)")
    options = parser.parse_args()
    if options.disk and not options.disk.is_dir():
        parser.error(f"--disk: {options.disk} is not a folder")
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    return options


def main() -> int:
    options = parse_options()
    binary = pathlib.Path(os.environ.get("MQ_BIN", BUILD / "mq")).resolve()
    if not binary.is_file():
        sys.exit(f"{binary} does not exist; run ./dev build, or set MQ_BIN")
    globs = options.globs + (lines(HERE / "short.txt") if options.short else [])
    classes = [each for each in select(globs or ["*"]) if not (options.kafka and each.release.startswith("3."))]
    expected = expected_failures(HERE / "expected_failures.txt")
    if options.auto_compression:
        expected |= expected_failures(HERE / "auto_compression_failures.txt")
    results = Results({} if options.kafka else expected)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    prefix = jvms.ISOLATED + ([] if options.disk else jvms.ON_TMPFS)
    with tempfile.TemporaryDirectory(prefix="mq-kafka-tests-", dir=options.disk and options.disk.resolve(), ignore_cleanup_errors=True) as scratch:
        if subprocess.run([*prefix, "true"], cwd=scratch).returncode:
            print("skipped all: these tests need the right to create user namespaces")
            return SKIPPED
        certificates = f"{scratch}/certificates"
        subprocess.run([binary, "security", "init", "127.0.0.1", "-d", certificates], check=True, capture_output=True, env={"HOME": scratch})
        properties = {"binary": binary, "certificates": certificates, "kafka": options.kafka, "allDifferences": options.all_differences,
                      "compression": "auto" if options.auto_compression else "producer"}
        jvms.Pool(classes, jvms.Setup(prefix, properties, scratch, options.logs.resolve()), results).run(options.jobs)
    if not globs:
        results.require([*results.expected, *(f"{each.label}.*" for each in classes)])
        results.require_passes(0 if options.kafka else PASSES_MIN)
    results.require(globs)
    results.require_applicable(globs if options.short else [])
    for source in CLASS_LISTS:
        results.print_part(source, {each.label for each in classes if each.source == source})
    return results.finish()


if __name__ == "__main__":
    sys.exit(main())
