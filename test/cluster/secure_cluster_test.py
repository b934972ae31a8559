"""Clusters that `mq security init` secures: a new one, and a plaintext one that migrates under load.

    secure_cluster_test.py OLD      the migration, beginning with the executable OLD of an earlier release
"""
import collections
import json
import pathlib
import re
import stat
import sys

from support.hosts import brokers_replicate, hosts_restart, hosts_start
from support.manual import code_blocks, guide
from support.node import MQ, free_port
from support.quorum import Quorum
from support.replication import Load
from support.secure_cluster import SecureCluster, Writer
from support.session import Cue, Step, brokers_run, has_records, page_steps, run_session, steps_in
from support.shell import Shell
from support.wire import eventually

# The shell lines of one kind of client: produce(user, topic) reads stdin, and consume(user, topic, count) prints, in the user's group.
Client = collections.namedtuple("Client", "name produce consume")


def kcat_and_librdkafka(cluster):
    def kcat(user):
        return f"kcat {cluster.login_flags(user)}"

    def mq(user):  # its producer and its classic group member are librdkafka's
        return cluster.login_flags(user, "SCRAM-SHA-512")

    return [Client("kcat", lambda user, topic: f"{kcat(user)} -P -E -t {topic} -X enable.idempotence=true",
                   lambda user, topic, count: f"timeout 60 {kcat(user)} -G {user} -o beginning -c {count} {topic}"),
            Client("librdkafka", lambda user, topic: f"mq produce {topic} {mq(user)}",
                   lambda user, topic, count: f"mq consume {topic} -g {user} -n {count} {mq(user)}")]


def serve_through_a_kill_and_a_renewal(make_clients):
    """Each client has a user that may write its topic and another that may read it."""
    with SecureCluster([(free_port(), free_port()) for _ in range(3)]) as cluster:
        cluster.start()
        sh, clients = cluster.sh, make_clients(cluster)
        for client in clients:
            name = client.name
            sh(f"mq topic create {name} -p 1 -r 3")
            cluster.add_user(f"{name}-writer", f"--producer --topic {name}")
            cluster.add_user(f"{name}-reader", f"--consumer --topic {name} --group {name}-reader")
        writers = [Writer(sh, client.produce(f"{client.name}-writer", client.name)) for client in clients]

        def all_write():
            def counts():
                return [int(sh(f"mq topic count {client.name} || echo 0")) for client in clients]
            before = [len(writer.sent) for writer in writers]
            for writer in writers:
                writer.write(200)
            assert eventually(lambda: all(now > then for now, then in zip(counts(), before)), 90, 0.3), counts()

        all_write()
        cluster.leader(clients[0].name).kill()
        all_write()
        cluster.start()
        cluster.renew()
        all_write()
        cluster.leader(clients[-1].name).kill()  # so clients and peers connect with the new certificates
        all_write()
        cluster.start()

        for client, writer, other in zip(clients, writers, clients[1:] + clients[:1]):
            name, sent = client.name, writer.end()
            assert sh(client.consume(f"{name}-reader", name, len(sent))).split() == sent, name
            for line in ["echo x | " + client.produce(f"{name}-reader", name), "echo x | " + client.produce(f"{name}-writer", other.name),
                         client.consume(f"{name}-writer", name, 1), client.consume(f"{name}-reader", other.name, 1)]:
                out, errors = sh.run(f"{line} || true")
                assert not out and re.search("(?i)authoriz|lacks the permission", errors), (line, out, errors)
        for client, writer in zip(clients, writers):
            assert int(sh(f"mq topic count {client.name}")) == len(writer.sent)


def test_doctor_finds_a_broker_without_the_security_of_its_cluster():
    with SecureCluster([(free_port(), free_port()) for _ in range(3)]) as cluster:
        lax = cluster.nodes[3]
        lax.config.write_text(re.sub(r"(?m)^(listener\.|sasl|ssl|authorizer|super|bootstrap).*", "", lax.config.read_text()).replace("SECURE=", "OLD="))
        for node in [node.spawn() for node in cluster.nodes.values()]:
            node.ready(60)
        assert eventually(lambda: "broker 3 has no listener SECURE" in cluster.sh("mq doctor || true"), 30, 0.2)
        cluster.sh("mq acl add --allow-principal ann --producer --topic t")
        assert eventually(lambda: "this broker ignores them" in cluster.sh(f"env -u MQ_PROFILE mq doctor -b 127.0.0.1:{lax.port} || true"), 30, 0.2)


def test_users_do_what_their_acls_say_through_a_kill_and_a_renewal():
    serve_through_a_kill_and_a_renewal(kcat_and_librdkafka)


def migrate(old):
    with Quorum(3, start=False) as plain, SecureCluster([(free_port(), node.peer_port) for node in plain.nodes.values()]) as secure:
        sh = secure.sh
        for node in plain.nodes.values():
            node.binary = old
        plain.start()
        plain.create("t", partitions=6)
        load = Load(plain, "t")

        def restart_each(successor, health_flags):
            for number in plain.nodes:
                running = plain[number] if plain[number].running() else secure.nodes[number]
                assert running.stop() == 0, running.log()
                successor(number).start(60)
                sh(f"mq cluster health --wait 60 {health_flags}")

        def upgraded(number):
            plain[number].binary = MQ
            return plain[number]

        def step(peer_tls=None):
            def configured(number):
                node = secure.nodes[number]
                node.arguments = ["--data-dir", str(plain[number].data)]
                if peer_tls:
                    node.arguments += ["--listen", plain[number].address, "--listen", f"SECURE={node.address}",
                                       "--set", "super.users=User:admin;User:ANONYMOUS", "--set", f"peer.tls={peer_tls}"]
                return node
            restart_each(configured, f"-b {plain.brokers}" if peer_tls else "")
            return {row["check"] for row in map(json.loads, sh("mq doctor -J").splitlines())} & {"peer-port-open", "security-incomplete"}

        if old != MQ:
            restart_each(upgraded, f"-b {plain.brokers}")
        assert step("accept") == step("call") == {"peer-port-open", "security-incomplete"}

        sh("mq topic create moved -p 6 -r 3")
        secure.add_user("app", "--producer --topic moved")
        moved = Load(secure, "moved", flags=secure.login_flags("app").split())
        sh("mq consume moved -n 1")  # the restarts must meet a producer that has started
        counts = {"t": load.end()}
        assert step() == set()
        counts["moved"] = moved.end()
        for topic, count in counts.items():
            assert count > 100 and sorted(sh(f"mq consume {topic} -e").split()) == [f"{n:08d}" for n in range(count)], topic
        sh.refuses(f"mq topic list -b {plain.brokers}", 1, "cannot connect")
        return counts


def test_a_plaintext_cluster_becomes_secure_under_load():
    migrate(MQ)


def test_the_guide_secures_three_running_hosts():
    plaintext, = code_blocks(guide("cluster", "On three hosts"), "toml")
    section = guide("security", "Securing a running cluster")
    init, *use_profile = steps_in(section)
    lines, restarts = {}, []
    for changes in code_blocks(section, "toml"):
        lines |= {line.split()[0]: line for line in changes.splitlines() if " = " in line}
        restarts.append(hosts_restart("\n".join(lines.values()), 1, 2, 3))
    first, second, third = restarts
    run_session([*hosts_start(plaintext, 1, 2, 3), *brokers_replicate(1, 2, 3), *steps_in(guide("cluster", "On three hosts")),
                 init, Step("for n in 1 2 3; do cp -a move/node-$n etc$n; done"), *first, *second, *use_profile, *third,
                 Step(has_records("orders", 100)), Step("mq topic list -b 10.0.0.1:9092")],
                Cue("mq topic list", code=1))


def test_the_commands_of_the_guide():
    def rows(count, listing):
        return f'test "$(mq {listing} --no-headers | wc -l)" = {count}'
    run_session(page_steps("security"),
                Cue("mq serve", after="NODE1=$!"),
                Cue("mq topic create", before=brokers_run(1, 2, 3), after="seq 100 | mq produce orders; " + has_records("orders", 100)),
                Cue("mq user delete", before=rows(2, "user list carol")),
                Cue("mq acl check", code=4, before=rows(6, "acl list --topic orders") + "; mq acl check --as shop --producer --topic orders"),
                Cue("mq quota delete", before=rows(2, "quota check --user dora --client-id backfill")),
                Cue("mq doctor", before="mq cluster health --wait 60"),
                Cue("mq serve", before="kill $NODE1; wait $NODE1"),
                Cue("mq profile check", settles=True))


def test_init_keeps_secrets_private_and_replaces_nothing():
    with Shell() as sh:
        printed = "".join(sh.run("mq security init a.example.org 7@[fd00::1]:9000 10.0.0.3,d.example.org --install-dir /etc/mq"))
        files = sh.home / "mq-security"
        assert (files / "node-1/first-admin").read_text().strip().partition(":")[2] not in printed
        assert all(stat.S_IMODE(path.stat().st_mode) & 0o77 == 0 for path in [files, *files.rglob("*")])
        sh("mq security add-node e.example.org --install-dir /etc/mq && mq security add-client ann")
        settings = sh("mq serve --config mq-security/node-10/mq.toml --print-config")
        for wanted in "1@a.example.org:9093,7@[fd00::1]:9001,8@10.0.0.3:9093", "/etc/mq/peer.pem", "SECURE=e.example.org:9092":
            assert wanted in settings, settings
        sh("cd mq-security; openssl verify -x509_strict -CAfile ca.pem -purpose sslserver -verify_ip fd00::1 node-7/server.pem")
        for misuse in "ca.pem -purpose sslclient node-1/server.pem", "ca.pem node-1/peer.pem", "node-1/peer-ca.pem clients/ann.pem":
            sh(f"cd mq-security; openssl verify -CAfile {misuse}", 2)

        def contents():
            return {path: path.read_bytes() for path in sh.home.rglob("*") if path.is_file() and not path.is_symlink()}
        before = contents()
        for words, code in [("init b", 6), ("init b -d other --save-profile secure", 6), ("add-client ann", 6), ("add-client ../x", 2),
                            ("init 0.0.0.0 -d other", 2), ("init 'a\"b' -d other", 2), ("init a:1 a:2 -d other", 2), ("init a:65535 -d other", 2),
                            ("add-node 7@f", 2), ("renew -d other", 5), ("renew --days 0", 2)]:
            sh.refuses(f"mq security {words}", code)
        sh("mq security renew --dry-run && mq security init b -d other --dry-run")
        assert contents() == before
        assert "secure-2" in sh("mq security init b -d other")


if __name__ == "__main__":
    print("nothing lost of", migrate(str(pathlib.Path(sys.argv[1]).resolve())))
