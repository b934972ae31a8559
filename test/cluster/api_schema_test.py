"""Schemathesis sends requests that it generates from /openapi.json. No response may be a 5xx or differ from the document.

The node and the tool run in a network namespace of their own, so no generated value can lead to another machine.
"""
import os
import random
import subprocess
import sys

from api import api_node
from pypi import environment_with

SCHEMATHESIS = ["schemathesis==4.32.5", "hypothesis==6.178.0", "jsonschema_rs==0.60.3"]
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


def generate(python, config, *flags):
    with api_node(*SETTINGS) as node:
        fill(node)
        (node.base / "schemathesis.toml").write_text(config)
        done = subprocess.run([python, "-m", "schemathesis.cli", "run", f"http://{node.http}/openapi.json", "--checks", CHECKS, "--no-shrink",
                               "--generation-database=none", "--suppress-health-check=all", "--warnings=off", "--request-timeout=60", *flags],
                              cwd=node.base, capture_output=True, text=True, timeout=3000, env={"PATH": os.environ["PATH"]})
        assert done.returncode == 0 and node.running(), f"{flags}\n{done.stdout[-20000:]}{done.stderr[-2000:]}\n{node.log()[-2000:]}"
        print(done.stdout[done.stdout.rindex("Test cases:"):])


def generate_in_namespace(config, *flags):
    python = environment_with("schemathesis", SCHEMATHESIS) / "bin/python"
    subprocess.run(["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                    sys.executable, __file__, python, config, *flags], check=True)


def test_generated_requests_for_what_exists():
    generate_in_namespace(EXISTING, "--phases=fuzzing", "--max-examples=4", "--seed=1")


def many_generated_requests():
    """For `./dev test long`."""
    for config in EXISTING, "":
        generate_in_namespace(config, "--phases=coverage,fuzzing", "--max-examples=50", f"--seed={random.randrange(1 << 32)}")


if __name__ == "__main__":
    generate(*sys.argv[1:])
