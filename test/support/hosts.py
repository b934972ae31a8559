"""Steps that imitate the hosts of mq-cluster(7). Host N is 10.0.0.N on the loopback of a session's own network."""
import re
import shlex

from support.session import Step, brokers_run, has_records


def write_settings(settings, node):
    """The command that writes a host's file. `settings` is the mq.toml of the first host."""
    own = re.sub(r'(node\.id = |["=]10\.0\.0\.|"127\.0\.0\.)\d', rf"\g<1>{node}", settings)
    own = own.replace("/var/lib/mq", f"n{node}").replace("/etc/mq", f"etc{node}")
    return f"echo {shlex.quote(own)} > {node}.toml"


def start(node):
    return f"mq serve --config {node}.toml & PID[{node}]=$!"


def hosts_start(settings, *ids):
    for node in ids:
        yield Step(f"ip address add 10.0.0.{node} dev lo; {write_settings(settings, node)}")
        yield Step(start(node))


def hosts_restart(settings, *ids):
    for node in ids:
        yield Step(f"{write_settings(settings, node)}; kill ${{PID[{node}]}}; wait ${{PID[{node}]}}")
        yield Step(start(node))
        yield Step("mq cluster health --wait 60")


def brokers_replicate(*ids):
    yield Step(f"export MQ_BROKERS=10.0.0.{ids[0]}:9092\n" + brokers_run(*ids))
    yield Step("mq broker list --no-headers | wc -l", str(len(ids)))
    yield Step(f"mq topic create orders -p 3 -r {len(ids)}; seq 100 | mq produce orders; mq cluster health --wait 60")
    yield Step(has_records("orders", 100))
