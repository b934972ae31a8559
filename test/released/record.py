#!/usr/bin/env python3
"""record.py NAME: stores the interface and data of MQ_BIN (default: build/mq) as the release NAME."""
import json
import pathlib
import random
import sys
import tarfile
import tempfile
import time

import release

HERE = pathlib.Path(__file__).resolve().parent


def fill(node, replicas):
    chance = random.Random(1)

    def produce(arguments, count, keys, invalid=""):
        records = [{"key": f"k{chance.randrange(keys)}", "headers": [["n", str(n)]], "value": "x" * chance.randrange(200) if n % 97 else None}
                   for n in range(count)]
        node.mq("produce", "-J", *arguments.split(), input="".join(json.dumps(record) + "\n" for record in records) + invalid, check=not invalid)

    for topic in ("plain -p 3", "zstd -p 2 -c compression.type=zstd -c durability=" + ("page-cache" if replicas == 1 else "fsync"),
                  "compacted -c cleanup.policy=compact -c segment.ms=300 -c min.cleanable.dirty.ratio=0.01", "trimmed", "txn -p 2", "deleted"):
        release.output(node, f"topic create {topic} -r {replicas} -c retention.ms=-1")
    for topic in ("plain", "zstd", "trimmed", "deleted"):
        produce(topic, 1500, 500)
    for _ in range(4):
        produce("compacted", 300, 20)
        time.sleep(0.8)  # the segment rolls and is compacted
    release.output(node, "topic delete deleted --yes")
    release.output(node, "topic empty trimmed --yes")
    produce("trimmed", 50, 5)
    produce("txn --txn good", 200, 50)
    produce("txn --txn aborted", 200, 50, invalid="not JSON\n")
    produce("txn --txn good", 200, 50)
    release.output(node, "consume plain -g readers -n 700")
    release.output(node, "consume trimmed --share workers -n 20")


def main(folder):
    folder.mkdir()
    for count in (1, 3):
        with tempfile.TemporaryDirectory() as name:
            directory = pathlib.Path(name)
            with release.running(directory, count) as node:
                fill(node, count)
                (directory / "contents.json").write_text(json.dumps(release.contents(node)))
                if count == 1:
                    (folder / "interface.txt").write_text("".join(f"{line}\n" for line in sorted(release.interface(node))))
            with tarfile.open(folder / f"nodes-{count}.tar.xz", "w:xz") as archive:
                for path in sorted(directory.iterdir()):
                    # The reserve of disk space is 16 MiB of random bytes, and a node makes it again.
                    archive.add(path, path.name, filter=lambda entry: None if entry.name.endswith("/reserve") else entry)


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    main(HERE / sys.argv[1])
