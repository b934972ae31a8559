#!/usr/bin/env python3
"""Writes messages.jsonl.xz: Kafka's own classes encode each version of each message of src/wire/schema."""
import argparse
import json
import lzma
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from support.bench.brokers import BenchError, artifact_jars
from support.node import ROOT

KAFKA_RELEASES = ["4.4.0", "3.9.1"]  # the first one that has a version encodes it
OWN_NUMBERS_FROM = 23000  # the API keys and record types that only mq has
HERE = pathlib.Path(__file__).resolve().parent
VECTORS = HERE / "messages.jsonl.xz"
MessageVersion = tuple[str, int]


def wanted_versions() -> Iterator[MessageVersion]:
    for path in (ROOT / "src/wire/schema").glob("*.json"):
        schema = json.loads(path.read_text())
        if schema.get("apiKey", schema.get("recordType", 0)) < OWN_NUMBERS_FROM:
            ends = schema["versions"].split("-")
            yield from ((schema["name"], version) for version in range(int(ends[0]), int(ends[-1]) + 1))


def version_of(line: str) -> MessageVersion:
    vector = json.loads(line)
    return vector["api"] + {"request": "Request", "response": "Response"}.get(vector["kind"], ""), vector["version"]


def listed(versions: set[MessageVersion]) -> str:
    return "\n".join(f"{name} {version}" for name, version in sorted(versions))


def encode(release: str, versions: set[MessageVersion]) -> list[str]:
    with tempfile.TemporaryDirectory() as classes:
        class_path = f"{classes}:{artifact_jars('kafka_2.13', release)}/*"
        subprocess.run(["javac", "-proc:none", "-cp", class_path, "-d", classes, *HERE.glob("*.java")], check=True)
        return subprocess.check_output(["java", "-cp", class_path, "Vectors"], input=listed(versions), text=True).splitlines(keepends=True)


def generate() -> list[str]:
    lines: list[str] = []
    missing = set(wanted_versions())
    for release in KAFKA_RELEASES:
        print(f"Encoding with the classes of Kafka {release}", file=sys.stderr)
        lines += encode(release, missing)
        missing -= set(map(version_of, lines))
    if missing:
        sys.exit(f"Kafka {' and '.join(KAFKA_RELEASES)} lack these versions. Add a release to KAFKA_RELEASES in {__file__}.\n{listed(missing)}")
    return sorted(lines, key=version_of)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the vectors differ")
    check = parser.parse_args().check
    if not (shutil.which("javac") and shutil.which("mvn")):
        sys.exit("The generator needs a JDK and Maven: apt-get install default-jdk-headless maven")
    lines = generate()
    stored = lzma.decompress(VECTORS.read_bytes()).decode().splitlines(keepends=True)
    changed = set(map(version_of, set(lines) ^ set(stored)))
    if not changed:
        print(f"The {len(lines)} vectors are up to date.")
    elif check:
        sys.exit(f"The vectors of these versions differ:\n{listed(changed)}")
    else:
        VECTORS.write_bytes(lzma.compress("".join(lines).encode(), preset=9 | lzma.PRESET_EXTREME))
        print(f"The vectors of these versions have changed:\n{listed(changed)}")


if __name__ == "__main__":
    try:
        main()
    except (BenchError, subprocess.CalledProcessError) as error:
        sys.exit(str(error))
