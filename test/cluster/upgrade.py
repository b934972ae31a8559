#!/usr/bin/env python3
"""A cluster of an older mq becomes one of this one, node by node under load; then it is asked for every record.

    upgrade.py OLD [--rounds 1] [--kill] [--secure]    OLD: the executable of the commit before (git worktree add, meson setup, ninja)

Half of the time a node of each kind leads the quorum and some partitions, so both schemas of the peers' messages meet in
both directions; with --kill the nodes are killed, not stopped. Topics are created and leaders moved at each step, by a
command of each kind. Needs two executables, so it is no part of a test run: run it when src/peer/*.capnp or a record of
src/metadata/schema/ changes.

With --secure, OLD secures the cluster, and every user must have the same rights at every node after each step.
"""
import argparse
import pathlib
import time

from support.certificates import Authority
from support.node import MQ, free_port
from support.quorum import Quorum
from support.replication import Load, check
from support.secure_cluster import SecureCluster
from support.wire import eventually


def upgrade(old, kill, order):
    with Quorum(3, start=False) as cluster:
        for node in cluster.nodes.values():
            node.binary = old
        cluster.start()
        cluster.create("t", partitions=6)
        load = Load(cluster, "t")
        time.sleep(1)
        for step, number in enumerate(order):
            if kill:
                cluster[number].kill()
            else:
                assert cluster[number].stop() == 0, cluster[number].log()
            cluster[number].binary = MQ
            cluster.start()
            cluster.wait_in_sync("t")
            for name, by in ((f"new-{step}", MQ), (f"old-{step}", old)):
                cluster.any().binary_of_commands = by
                cluster.create(name, partitions=3)
                cluster.mq("produce", name, input="1\n2\n3\n")
            for name in (f"{kind}-{earlier}" for kind in ("new", "old") for earlier in range(step)):
                cluster.wait_in_sync(name)
            cluster.mq("leader", "balance")
            time.sleep(1)
            cluster.wait_in_sync("t")
        for node in cluster.nodes.values():
            node.binary_of_commands = MQ
        check(cluster, "t", load.end())
        for step in range(len(order)):
            for name in (f"new-{step}", f"old-{step}"):
                assert sorted(cluster.mq("consume", name, "-e").stdout.split()) == ["1", "2", "3"], name


def secure_users(cluster, clients):
    """Gives users their rights. Returns (name, login flags, port attribute, the topics that it sees) for each."""
    sh = cluster.sh
    sh("for name in t open closed; do mq topic create $name -p 3 -r 3; done")
    sh("mq acl add --allow-principal '*' --operation Describe --topic open")
    cluster.add_user("writer", "--producer --topic t")
    users = [("writer", cluster.login_flags("writer"), "port", ["open", "t"])]
    for subject, acl, sees in [
        ("/CN=mapped", "--allow-principal mapped --topic closed", ["closed", "open"]),
        ("/street=Elm/CN=a", "--allow-principal CN=a,street=Elm --topic closed", ["closed", "open"]),
        ("/emailAddress=b@example.org/CN=b", "--deny-principal CN=b,emailAddress=b@example.org --topic open", []),
        ("/serialNumber=1/CN=root", None, ["closed", "open", "t"]),
        ("/serialNumber=2/CN=root", None, ["open"]),
    ]:
        if acl:
            sh(f"mq acl add --operation Describe {acl}")
        pem = clients.issue(subject)
        flags = f"-X security.protocol=ssl -X ssl.ca.location={cluster.authority} -X ssl.certificate.location={pem} -X ssl.key.location={pem}"
        users.append((subject, flags, "certificate_port", sees))
    return users


def upgrade_secured(old, kill, order):
    with SecureCluster([(free_port(), free_port()) for _ in range(3)], old) as cluster:
        sh = cluster.sh
        clients = Authority(sh.home)
        for node in cluster.nodes.values():
            node.certificate_port = free_port()
            node.arguments += ["--listen", f"SECURE={node.address}", "--listen", f"CERTS=127.0.0.1:{node.certificate_port}",
                               "--set", "listener.security.protocol.map=SECURE:SASL_SSL,CERTS:SSL", "--set", "ssl.client.auth=required",
                               "--set", "super.users=User:admin;User:CN=root,serialNumber=1"]
        cluster.start()
        for number in cluster.nodes:
            sh(f"mq config set --broker {number} listener.name.certs.ssl.truststore.location={clients.path}")
        users = secure_users(cluster, clients)

        def wrong_rights():
            return [(number, name, seen) for number, node in cluster.nodes.items() for name, flags, port, sees in users
                    if (seen := sh(f"mq topic list --no-headers {flags} -b 127.0.0.1:{getattr(node, port)} | awk '{{print $1}}' || echo failed").split()) != sees]

        assert eventually(lambda: not wrong_rights(), 60), wrong_rights()
        acls = sh("mq acl export")
        load = Load(cluster, "t", flags=cluster.login_flags("writer").split())
        for number in order:
            node = cluster.nodes[number]
            if kill:
                node.kill()
            else:
                assert node.stop() == 0, node.log()
            node.binary = MQ
            cluster.start()
            assert not (wrong := wrong_rights()), wrong
        sent = load.end()
        assert sorted(sh("mq consume t -e").split()) == [f"{n:08d}" for n in range(sent)] and sh("mq acl export") == acls


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--kill", action="store_true")
    parser.add_argument("--secure", action="store_true")
    options = parser.parse_args()
    for number in range(options.rounds):
        order = [1 + (number + step) % 3 for step in range(3)]
        (upgrade_secured if options.secure else upgrade)(str(pathlib.Path(options.old).resolve()), options.kill, order)
        print(f"round {number + 1}: nodes {order} upgraded, nothing lost", flush=True)


if __name__ == "__main__":
    main()
