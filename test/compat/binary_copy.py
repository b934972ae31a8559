#!/usr/bin/env python3
"""1,000 binary records of up to 2 MiB through `mq consume | mq produce`, written and compared by franz-go, which `go` fetches."""
import pathlib
import subprocess

from support.node import MQ, Node

TESTS = pathlib.Path(__file__).resolve().parents[1]


def main():
    with Node() as node:
        def franz(*words):
            return subprocess.run([node.base / "records", node.address, *words], capture_output=True, text=True, timeout=120)

        subprocess.run(["go", "build", "-o", node.base / "records", "./records"], cwd=TESTS / "eos/franz", check=True, timeout=600)
        node.mq("topic", "create", "first", "json", "len", "-c", "retention.ms=-1", "-c", "max.message.bytes=4000000")
        franz("first", "write").check_returncode()
        for framing, check in ("json", "check"), ("len", "check-values"):
            flags = f"--{framing} -b {node.address}"
            subprocess.run(["bash", "-o", "pipefail", "-c", f"{MQ} consume first -e {flags} | {MQ} produce {framing} {flags}"], check=True, timeout=120)
            checked = franz(framing, check)
            assert checked.returncode == 0, checked.stderr
            print(f"ok      --{framing}")
        assert "differs" in franz("len", "check").stderr  # the comparison can fail: --len has no keys


if __name__ == "__main__":
    main()
