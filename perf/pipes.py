#!/usr/bin/env python3
"""mq produce and mq consume beside kcat on one node: medians of seconds, CPU seconds and peak memory. Needs kcat and GNU time."""
import argparse
import random
import statistics
import subprocess

from support.node import MQ, Node


def measure(node, command, source, lines_out):
    """Between two pipes."""
    report = node.base / "time"
    line = f"cat {source} | /usr/bin/time -o {report} -f '%e %U %S %M' {command} -q -b {node.address} | wc -l"
    assert int(subprocess.check_output(["bash", "-o", "pipefail", "-c", line], timeout=600)) == lines_out, line
    seconds, user, system, kilobytes = map(float, report.read_text().split())
    return seconds, user + system, kilobytes / 1024


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--size", type=int, default=100, help="bytes of a value")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", default="", help="the work that begins so: produce")
    options = parser.parse_args()
    with Node() as node:
        plain, json = node.base / "plain", node.base / "json"
        with plain.open("w") as a, json.open("w") as b:
            for i in range(options.records):
                value = random.randbytes(options.size // 2).hex()
                a.write(f"{value}\n")
                b.write(f'{{"key":"k{i}","value":"{value}"}}\n')
        node.mq("topic", "create", "full", "-c", "compression.type=producer")
        node.mq("produce", "full", str(plain))
        # With its defaults kcat sleeps for a second whenever its queue is full, and half a second at the end.
        tuned = "-X queued.min.messages=10000000 -X queued.max.messages.kbytes=2000000 -X fetch.wait.max.ms=5"
        rows = [("produce lines", "mq", f"{MQ} produce new", plain), ("produce lines", "kcat", "kcat -P -t new", plain),
                ("produce lines", "kcat, idempotent", "kcat -P -t new -X enable.idempotence=true", plain),
                ("produce lines", "mq, small queue", f"{MQ} produce new -X queue.buffering.max.messages=8000 -X batch.num.messages=4000", plain),
                ("produce JSON", "mq", f"{MQ} produce new -J", json), ("produce JSON", "kcat, unparsed", "kcat -P -t new", json)]
        for work, flag in (("consume lines", ""), ("consume JSON", "-J")):
            rows += [(work, "mq", f"{MQ} consume full -e {flag}", None), (work, "kcat", f"kcat -C -t full -e {flag}", None),
                     (work, "kcat, tuned", f"kcat -C -t full -e {flag} {tuned}", None)]
        rows = [row for row in rows if row[0].startswith(options.only)]
        if not rows:
            parser.error(f"no work begins with '{options.only}'")
        results = {}
        for _ in range(options.rounds):
            for work, tool, command, source in rows:
                node.mq("topic", "create", "new", "-c", "compression.type=producer")
                results.setdefault((work, tool), []).append(measure(node, command, source or "/dev/null", 0 if source else options.records))
                assert int(node.mq("topic", "count", "new").stdout) == (options.records if source else 0)
                node.mq("topic", "delete", "new", "--yes")
    print("| work | tool | seconds | CPU seconds | peak MiB |\n|---|---|---|---|---|")
    for names, runs in results.items():
        print("| {} | {} | {:.2f} | {:.2f} | {:.0f} |".format(*names, *map(statistics.median, zip(*runs))))


if __name__ == "__main__":
    main()
