"""Schemathesis sends requests that it generates from /openapi.json. No response may be a 5xx or differ from the document.

The node and the tool run in a network namespace of their own, so no generated value can lead to another machine.
"""
import json
import os
import random
import subprocess
import sys

from support.api import api_node
from support.pypi import environment_with

SCHEMATHESIS = ["schemathesis==4.32.5", "hypothesis==6.187.2", "jsonschema_rs==0.60.3"]  # the last that it takes
CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance"
SETTINGS = ["--set", "max.partitions=200", "--set", "offsets.topic.num.partitions=2", "--set", "transaction.state.log.num.partitions=2",
            "--set", "authorizer.class.name=StandardAuthorizer", "--set", "super.users=User:ANONYMOUS", "--set", "group.initial.rebalance.delay.ms=0"]

# Generated names hardly ever exist. These do, and dry runs keep them.
EXISTING = """
[parameters]
"path.topic" = "orders"
"path.partition" = 0
"path.group" = "billing"
"path.transaction" = "nightly"
"path.broker" = 1
"path.user" = "ann"
"query.dry_run" = "true"
"""


def fill(node):
    node.mq("produce", "orders", "--create", "--txn", "nightly", input="a\nb\n")
    node.mq("consume", "orders", "-g", "billing", "-n", "1")
    node.mq("user", "add", "ann", input="ann-secret\n")


def without_large_limits(value):
    """Generating values at such limits takes three times as long as all the rest."""
    if isinstance(value, dict):
        return {name: without_large_limits(item) for name, item in value.items()
                if not (name in ("maxLength", "maxItems", "maxProperties") and item > 300)}
    return [without_large_limits(item) for item in value] if isinstance(value, list) else value


def generate(python, length, config, *flags):
    with api_node(*SETTINGS) as node:
        fill(node)
        (node.base / "schemathesis.toml").write_text(config)
        document = node.api.get("/openapi.json")
        (node.base / "openapi.json").write_text(json.dumps(document if length == "long" else without_large_limits(document)))
        done = subprocess.run([python, "-m", "schemathesis.cli", "run", "openapi.json", f"--url=http://{node.http}", f"--checks={CHECKS}",
                               "--no-shrink", "--generation-database=none", "--suppress-health-check=all", "--warnings=off",
                               "--request-timeout=60", *flags],
                              cwd=node.base, capture_output=True, text=True, timeout=3000, env={"PATH": os.environ["PATH"]})
        report = "\n".join(line[:500] for line in (done.stdout + done.stderr).splitlines())
        assert done.returncode == 0 and node.running(), f"{flags}\n{report}"
        print(report[report.rindex("Test cases:"):])


def generate_in_namespace(*arguments):
    python = environment_with("schemathesis", SCHEMATHESIS) / "bin/python"
    subprocess.run(["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                    sys.executable, __file__, python, *arguments], check=True)


def test_generated_requests_for_what_exists():
    generate_in_namespace("short", EXISTING, "--phases=fuzzing", "--max-examples=4", "--seed=1")


def many_generated_requests():
    """For `./dev test long`."""
    for config in EXISTING, "":
        generate_in_namespace("long", config, "--phases=coverage,fuzzing", "--max-examples=20", f"--seed={random.randrange(1 << 32)}")


if __name__ == "__main__":
    generate(*sys.argv[1:])
