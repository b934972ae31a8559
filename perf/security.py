#!/usr/bin/env python3
"""What ACLs and logins cost, as ratios within one run. `./dev bench tools` builds what it needs.

    security.py acls      server CPU per produce request: no authorizer, an authorizer with one ACL, and with 10,000
    security.py storm     the p99 of an established producer, alone and beside a storm of 1,000 logins

The storm uses PLAIN, where the broker computes the password's hash. With SCRAM the client does that.
"""
import argparse
import contextlib
import json
import pathlib
import resource
import statistics
import struct
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "test/cluster"))
from logins import ADMIN, SaslNode, password_flags, string
from node import MQ
from records import batch, produce, produced
from scaling import cpu_ms
from wire import frame

LOADGEN = pathlib.Path(MQ).parent / "perf/kafka/loadgen/loadgen"
AUTHORIZER = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin"}
REQUESTS, IN_FLIGHT = 20_000, 5
LOGINS = 1000


def acl_lines(count: int) -> str:
    """One ACL lets `app` write to the topic `orders`. The others have nearby names, and half of them are prefixes."""
    rule = {"permission": "allow", "operation": "write", "resourceType": "topic"}
    others = [{"principal": f"User:u{number % 100}", "resourceName": f"orders-{number}", "patternType": ("literal", "prefixed")[number % 2]}
              for number in range(1, count)]
    return "".join(json.dumps(rule | acl) + "\n" for acl in [{"principal": "User:app", "resourceName": "orders"}, *others])


def request_cost_us(node: SaslNode) -> float:
    request = produce("orders", 0, batch([b"x" * 100], int(time.time() * 1000)), 1, 1)
    with node.client("app", "app-secret") as client:
        before = cpu_ms(node)
        for _ in range(REQUESTS // IN_FLIGHT):
            client.send(request * IN_FLIGHT)
            assert not any([produced(client.receive())[1] for _ in range(IN_FLIGHT)]), node.log()
        return (cpu_ms(node) - before) * 1000 / REQUESTS


def acls(options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        nodes = {}
        for name, count in {"no authorizer": 0, "1 ACL": 1, "10,000 ACLs": 10_000}.items():
            settings = {"durability": "page-cache", "shards": 1, **(AUTHORIZER if count else {})}
            node = nodes[name] = stack.enter_context(SaslNode(settings))
            node.add_user("app")
            node.mq("topic", "create", "orders", "-p", "1")
            if count:
                node.mq("acl", "import", input=acl_lines(count))
        rounds = [{name: request_cost_us(node) for name, node in nodes.items()} for _ in range(3 * options.rounds)]
    for name in nodes:
        ratios = [costs[name] / costs["no authorizer"] for costs in rounds]
        print(f"{name}: {statistics.median(costs[name] for costs in rounds):.1f} us of CPU per request; "
              f"{statistics.median(ratios):.2f}x ({min(ratios):.2f} to {max(ratios):.2f} by round; target: at most 1.05x)")


def log_in_at_once(node: SaslNode, connections: contextlib.ExitStack) -> None:
    secret = b"\0app\0app-secret"
    requests = frame(17, 1, string("PLAIN")) + frame(36, 1, struct.pack(">i", len(secret)) + secret)
    began, clients = time.monotonic(), []
    for _ in range(LOGINS):
        clients.append(connections.enter_context(node.client()))
        clients[-1].send(requests)
    for client in clients:
        assert [client.receive()[4:6] for _ in range(2)] == [b"\0\0"] * 2, node.log()
    print(f"{LOGINS} logins took {time.monotonic() - began:.1f} s", file=sys.stderr)


def produce_p99_ms(node: SaslNode, seconds: int, has_storm: bool) -> float:
    command = [str(LOADGEN), "latency", "--rate", "1000", "--warmup", "1", "--seconds", str(seconds), "--brokers", node.address,
               "--topic", "t", *password_flags(*ADMIN)]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as producer, contextlib.ExitStack() as connections:
        time.sleep(2)
        if has_storm:
            log_in_at_once(node, connections)
        printed = producer.communicate(timeout=seconds + 60)[0]
    return json.loads(printed)["ack_p99_us"] / 1000


def storm(options: argparse.Namespace) -> None:
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with SaslNode() as node:
        node.add_user("app")
        node.mq("topic", "create", "t", "-p", "6")
        rounds = [[produce_p99_ms(node, options.seconds, has_storm) for has_storm in (False, True)] for _ in range(options.rounds)]
    print("p99 in ms, alone and beside the storm:", "; ".join(f"{alone:.1f}, {beside:.1f}" for alone, beside in rounds))
    print(f"median ratio: {statistics.median(beside / alone for alone, beside in rounds):.2f}x (target: at most 2x)")


def main() -> None:
    scenarios = {"acls": acls, "storm": storm}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scenario", nargs="?", choices=scenarios, help="default: both")
    parser.add_argument("--seconds", type=int, default=5, help="of each produce run")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    for name in [options.scenario] if options.scenario else scenarios:
        scenarios[name](options)


if __name__ == "__main__":
    main()
