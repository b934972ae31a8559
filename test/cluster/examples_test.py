"""Every example of the help and the manual, typed into a terminal; those of one page in their order, against a new broker.

They run in a network of their own with nothing but loopback, where port 9092 is free and 0.0.0.0 exposes nothing. An example
that needs more than prepare() makes gets it there or in BEFORE; one that does not end by itself is named in ENDLESS.
"""
import concurrent.futures
import contextlib
import json
import pathlib
import re
import shutil
import signal
import subprocess
import sys

from support.links import create_link, target_node, wait_copied
from support.manual import code_blocks
from support.node import ROOT, Node
from support.quorum import Quorum
from support.shell import Shell, Terminal
from support.tier_topics import Store
from support.transactional import Producer
from support.wire import eventually

SETTINGS = ("--set", "group.initial.rebalance.delay.ms=0", "--set", "offsets.topic.num.partitions=1", "--set", "durability=page-cache")
ACLS = ("--set", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "--set", "super.users=User:ANONYMOUS")
NEEDS_CLUSTER = r"mq-(broker|reassign|leader|cluster-(join|leave))"
ENDLESS = {r"^mq serve": "ready in", r"--exec ./charge$": "charged"}  # what they show before Ctrl-C
BEFORE = {"mq-acl-remove": "mq acl add --allow app --producer -t orders && mq acl add --allow app --op read -g app",
          "mq-acl-import": "mq acl add --allow app --producer -t orders && mq acl export > acls.jsonl",
          "mq-acl-check": "mq acl add --allow app --producer -t orders && mq acl add --allow billing --consumer -t orders -g billing",
          "mq-apply": "mq export > cluster.toml",
          "mq-cluster-join": "mq cluster leave 2 --yes",
          "mq-reassign-apply": "mq reassign plan orders --away 3 > plan.json",
          "mq-log-dump": "echo hello | mq produce hello --create",
          "mq-consume": "tar c dir | mq produce blobs -p 0 --chunk 512K",
          "mq-group-import": "mq group export billing > offsets.jsonl && mq consume orders -e -J > batch.jsonl"}


def examples(page):
    return [block.splitlines()[1] for block in code_blocks(page.read_text().partition("\n## Examples\n")[2])]


def prepare(sh, node, replicas):
    sh.environment["MQ_BROKERS"] = node.address
    sh(f"""set -e
        mq topic create orders payments blobs orders-copy -p 4 -r {replicas}
        seq 1500 | sed 's/.*/cust-&={{"id":&}}/' | mq produce orders -K = -H trace=abc
        mq group seek billing orders=start
        mq profile add staging -b {node.address}
        ln -s {node.data} mq-data
        mkdir dir; seq 10 | tee dir/file > batch.txt
        printf '#!/bin/sh\necho charged; sleep 0.1\n' > charge; chmod +x charge""")


def open_transaction(node):
    producer = Producer(node, "billing-1")
    producer.init()
    assert producer.add("orders", [3]) == 0 and producer.write("orders", 3, [b"open"]) == 0
    return producer.id


def upload_orders(sh, store):
    sh("mq config set -t orders remote.storage.enable=true segment.ms=100")
    assert eventually(lambda: len(store.objects("*.snapshot")) == 4 and list(store.path.glob("*/cluster/*")), 30)
    # An upload counts only when the controller has committed it.
    assert eventually(lambda: all(json.loads(row)["tieredEnd"] > 0 for row in sh("mq tier status orders -J").splitlines()), 30)


def run_page(page):
    name = page.name.split(".")[0]
    with contextlib.ExitStack() as stack:
        if re.match(NEEDS_CLUSTER, name):
            cluster = stack.enter_context(Quorum(3, *SETTINGS))
            node, replicas = cluster[1], 3
            cluster.add(4)
            for each in cluster.nodes.values():
                stack.callback(each.kill)  # sooner than handing over
        elif name.startswith("mq-link"):
            node, replicas = stack.enter_context(Node(*SETTINGS, *ACLS)), 1
        elif name.startswith("mq-tier"):
            store = stack.enter_context(Store())
            node, replicas = stack.enter_context(Node(*SETTINGS, *store.arguments)), 1
        else:
            node, replicas = stack.enter_context(Node(*SETTINGS, *(ACLS if name.startswith("mq-acl") else ()))), 1
        stack.push(lambda failure, *_: failure and print(f"{name}: the node (exit {node.process.poll()}):\n{node.log()}"))
        sh = stack.enter_context(Shell())
        if name != "mq-serve":
            prepare(sh, node, replicas)
        if name == "mq-reassign-cancel":  # a move that cannot end
            sh("mq reassign move orders --to 1,2,3 --wait 60")
            cluster[4].process.send_signal(signal.SIGSTOP)
            sh("mq reassign move orders --to 1,2,4")
        if name.startswith("mq-tier"):
            upload_orders(sh, store)
        if name == "mq-tier-restore":
            node.stop()
        if name.startswith("mq-link"):
            target = stack.enter_context(target_node(node, *SETTINGS, *ACLS))
            create_link(target)
            wait_copied(node, target, "orders", "payments", "blobs", "orders-copy")
            sh.environment["MQ_BROKERS"] = target.address
        if name == "mq-log-replay":
            node.kill()
        sh(BEFORE.get(name, ":"))
        for line in examples(page):
            line = line.replace("-b broker.example.org:9092", f"-b {node.address}")
            if name.startswith("mq-txn"):  # --force: this one does not hang, its coordinator knows it
                line = line.replace("--producer 1042", f"--force --producer {open_transaction(node)}")
            if name == "mq-tier-restore":  # its examples are alternatives, so each gets a new cluster and a copy of the store
                copy = stack.enter_context(Store())
                shutil.copytree(store.path, copy.path, dirs_exist_ok=True)
                sh.environment["MQ_BROKERS"] = stack.enter_context(Node(*SETTINGS, *copy.arguments)).address
            terminal = Terminal(sh, line)
            sign = next((sign for pattern, sign in ENDLESS.items() if re.search(pattern, line)), None)
            if sign:
                assert terminal.shows(sign), f"{line}\n{terminal.text}"
                terminal.type("\x03")
            code = terminal.agree()
            has_findings = name.startswith("mq-explain") and code == 10
            assert code == 0 or has_findings or (sign and code == 130), f"{line}: exit {code}\n{terminal.text[-600:]}"


def run_apart(page):
    return subprocess.run(["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                           sys.executable, __file__, page]).returncode


def test_every_example_works():
    pages = [page for page in sorted((ROOT / "man").rglob("mq*.md")) if examples(page)]
    assert len(pages) > 30, "the examples are not found"
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        failed = [page.name for page, code in zip(pages, pool.map(run_apart, pages)) if code]
    print(f"{sum(len(examples(page)) for page in pages)} examples of {len(pages)} pages")
    assert not failed, failed


if __name__ == "__main__":
    run_page(pathlib.Path(sys.argv[1]))
