"""Every command that a message suggests is provoked and pasted into a terminal. The last test fails for one that was not.

There is no MQ_BROKERS, so a suggestion that forgets the address fails.
"""
import json
import re
import shutil
import socket
import struct

from support.disks import disk_node
from support.hints import all_hints, hints, named_commands, sources, texts
from support.journal import crash_with_records_only_in_the_journal
from support.links import create_link, target_cluster, wait_topic
from support.login_proxy import PASSWORD, PLAIN, guarded
from support.manual import REFERENCE
from support.node import Node, free_port
from support.proxy import Proxy, Session, patched, with_versions
from support.quorum import Quorum
from support.records import Client
from support.shell import Shell, Terminal
from support.tier_topics import Store, conditions, configure, fill, tiered_topic, wait_reported
from support.tiered import wait_tiered
from support.transactional import Producer, forget_transactions
from support.wire import eventually, read_metadata

QUICK = ("--set", "offsets.topic.num.partitions=1", "--set", "transaction.state.log.num.partitions=1")
pasted = []  # messages


def command_in(message):
    found = re.search(r"(?:: |^try +)((?:seq 10 \| )?mq [a-z].*)$|['`(](mq [^'`)]*)['`)]", message.strip())
    assert found, message
    pasted.append(message)
    return found[1] or found[2]


class Reader(Shell):
    """Does what it is told."""

    def paste(self, message):
        terminal = Terminal(self, command_in(message))
        assert terminal.agree() == 0, (message, terminal.text)

    def follow(self, line, code):
        self.paste(self.run(line, code)[1])


def advice(node, check, *flags):
    def given():
        findings = map(json.loads, node.mq("doctor", "-J", *flags, check=False).stdout.splitlines())
        return next((finding["todo"] for finding in findings if finding["check"] == check), None)
    todo = eventually(given, 60, 0.2)
    assert todo, check
    return todo


def test_a_new_broker_is_suggested_only_where_nothing_listens():
    with socket.create_server(("127.0.0.1", 0)) as silent, Shell() as sh:
        command = f"mq topic list --request-timeout 200 -b 127.0.0.1:{silent.getsockname()[1]}"
        sh.refuses(command, 1, "at this address? Use -b HOST:PORT for another broker")
        silent.close()
        sh.refuses(command, 1, "or start one with 'mq serve'")


def test_a_setting_that_alter_configs_has_kept():
    with Node() as node, Reader(node.address) as sh, Client(node.port) as client:
        node.mq("topic", "create", "t", "-c", "durability=page-cache")
        client.call("AlterConfigs", 1, resources=[dict(resourceType=2, resourceName="t", configs=[])])
        sh.environment["MQ_BROKERS"] = node.address  # a line of the log has no address
        sh.paste(eventually(lambda: re.search('AlterConfigs did not name[^"\n]*', node.log()), 60)[0])
        assert "page-cache" not in sh("mq config get -t t durability")


def test_wrong_words():
    with Reader() as sh:
        sh("mq profile add p -b a")
        for words in ("verison", "help ofsets", "help zzzzzz", "--zzz", "topic zzzzzz", "topic list --zzzzzz", "topic list -b", "topic trim t",
                      "topic list -X no.such=1", "topic list -X sasl.username=u", "topic list -X security.protocol=tls",
                      "serve --check-config --set listener.name.x.ssl.client.auth=required",
                      "serve --set zzzzzz=1", "serve --set broker.drained=true"):
            sh.follow(f"mq {words}", 2)
        sh.follow("MQ_CFG_ZZZZZZ=1 mq serve", 2)
        sh.follow("mq serve --check-config --listen SASL_PLAINTEXT=127.0.0.1:9092 --set sasl.enabled.mechanisms=GSSAPI", 2)
        sh.follow(r"printf 'zookeeper.connect=zk\nbroker.id=2\n' >zk.properties; mq serve --check-config --config zk.properties", 2)
        sh.follow("mq kcat -Y", 1)
        sh.follow("mq topic list --profile no", 5)
        sh.follow("mq profile add p -b a", 6)
        sh.paste(sh("mq topic list -X list"))
        sh.follow("touch .mq.toml; mq topic list", 2)


def test_guesses_from_other_tools():
    with Node(*QUICK) as node, Reader(node.address) as sh:
        sh("mq topic create orders && mq group seek billing orders=0")
        for typed, meant in {"status": "mq cluster health", "health": "mq cluster health", "cluster status": "mq cluster health",
                             "lag": "mq group lag", "topic consume orders": "'mq consume'", "topic config orders": "mq config list -t TOPIC",
                             "explain billing": "mq explain group billing", "explain grop billing": "'mq explain group'",
                             "consume orders --max-messages 1": "use -n", "group reset billing --to-earliest": "use --to start",
                             "group reset billing --shift-by 1": "use --to stored+N", "group seek billing --shift-by=1": "TOPIC=stored+N",
                             "topic purge orders": "'mq topic empty'", "topic size": "--sort bytes", "consume orders --since 1h": "-o @-1h",
                             "consume orders --print-key": "use -K", "consume orders --property print.key=true": "use -K",
                             "produce orders --key-separator :": "use -K", "topic describe --topic orders": "TOPIC without a flag",
                             "topic alter orders --replication-factor 3": "mq reassign plan TOPIC --replicas N",
                             "config set orders retention.ms=1d": "mq config set -t orders 'retention.ms=1d'",
                             "topic list --consumer.config f": "--command-config"}.items():
            sh.refuses(f"mq {typed}", 2, meant)
        sh.follow("mq lag", 2)
        sh.follow("mq config get orders", 5)
        sh.follow("mq config get orders retention.ms", 5)
        sh.follow("mq topic describe --under-replicated-partitions", 2)
        sh("mq leader elect --preferred --all")
        assert "partition orders:0" in sh.start("mq explain partition orders-0").communicate(timeout=60)[0]
        explanation = command_in(sh.refuses("mq explain orders", 2))
        assert "orders" in sh.start(explanation).communicate(timeout=60)[0]
        assert sh("mq group lag") == sh("mq group lag --all")


def test_the_first_steps():
    with Reader() as sh:
        start = command_in(sh.refuses("mq topic list -b 127.0.0.1:1", 1))
        # Where its port is free.
        apart = Terminal(sh, f"unshare --map-root-user --net sh -c 'ip link set lo up && exec {start}'")
        assert apart.shows("ready in"), apart.text
        serving = Terminal(sh, f"mq serve --data-dir other --listen 127.0.0.1:{free_port()}")
        assert serving.shows("ready in"), serving.text
        sh.paste(re.search("^try .*", serving.text, re.M)[0])


def test_the_steps_after_securing_a_cluster():
    with Reader() as sh:
        start, check = sh.run(f"mq security init 127.0.0.1:{free_port()}:{free_port()}")[1].splitlines()
        serving = Terminal(sh, command_in(start))
        assert serving.shows("ready in"), serving.text
        sh.paste(check)


def test_what_is_not_there():
    with Node(*QUICK) as node, Reader() as sh:
        at = f"-b {node.address}"
        sh(f"mq topic create t {at} && mq group seek 'my group' t=0 {at}")
        for code, lines in {
            2: ["txn abort --producer 1", "cluster finalize a=b", "group restore g"],
            5: ["produce new1", "consume new2", "consume -r no", "topic offsets new3", "topic describe no", "topic delete no", "topic empty no",
                "topic trim t --before 9", "group describe no", "group restore g --event 5", "group kick 'my group' no", "txn describe no", "txn abort no",
                "broker describe 9", "broker drain 9", "broker decommission 9", "cluster join 9", "reassign plan --to 9",
                "reassign move t --to 1,9", "reassign move t:9 --to 1", "config get -t t no", "config get --broker 1 no"],
            6: ["group clone 'my group' 'my group'"],
        }.items():
            for line in lines:
                sh.paste(sh.refuses(f"mq {line} {at}", code))


def test_a_file_that_is_not_a_plan():
    with Reader() as sh:
        sh.follow("""echo '{"topics":[]}' | mq reassign apply""", 2)


def test_declarations():
    user = "{apiVersion: kafka.strimzi.io/v1, kind: KafkaUser, metadata: {name: u}, spec: {authentication: {type: tls}}}"
    acl = 'acl = [{principal = "u", group = "g", operations = "Read"}]'
    with Node() as node, Reader() as sh:
        at = f"-b {node.address}"
        sh(f"mq topic create t {at}")
        sh.follow(f"mq export --topics no {at}", 3)
        for text, flags, code in [("a: b", "", 2), (user, "", 0), (user.replace("tls", "scram-sha-512"), "", 0), (acl, "", 1), (acl, "--prune topics=t", 2),
                                  ('topic = [{name = "t", replicas = 2}]', "", 1)]:
            for line in sh.run(f"echo '{text}' | mq apply - {flags} {at}", code)[1].splitlines():
                if "see: " in line:
                    sh.paste(line)


def test_transactions_and_files():
    with Node(*QUICK) as node, Reader() as sh:
        def begin():
            producer = Producer(node, "my id")
            producer.init()
            assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"x"]) == 0
            return producer.id
        node.mq("topic", "create", "t")
        sh.follow(f"mq txn abort --producer {begin()} t:0 -b {node.address}", 6)
        begin()
        forget_transactions(node)
        sh.follow(f"mq txn hanging --older-than 0 -b {node.address}", 10)
        node.stop()
        sh.follow(" ".join(node.command()) + f" --roles=controller --controllers 1@127.0.0.1:{node.peer_port}", 1)
        log = next(node.data.glob("t-0/*.log"))
        log.write_bytes(log.read_bytes()[:-1] + b"?")
        sh.paste(json.loads(sh(f"mq log verify -J {log}", 10).splitlines()[0])["remedy"])


def test_a_disk_that_fills():
    with Node(start=False) as node, Reader() as sh:
        node.data.mkdir()
        node.prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount -t tmpfs -o size=64m none "$0" && exec "$@"', node.data]
        disk = f"/proc/{node.start().process.pid}/root{node.data}"
        sh(f"fallocate -l {shutil.disk_usage(disk).free - (5 << 20)} {disk}/filling")
        sh.paste(advice(node, "disk-full"))
        sh(f"fallocate -l {shutil.disk_usage(disk).free - (1 << 20)} {disk}/more")
        sh.paste(advice(node, "writes-refused"))


def test_one_of_several_disks_fills():
    with disk_node(2, size="64m", faults=False) as node, Reader() as sh:
        disk = node.disks[0].files
        sh(f"fallocate -l {shutil.disk_usage(disk).free - (5 << 20)} {disk}/.filling")
        sh.paste(advice(node, "disk-full"))
        sh.follow(f"mq disk balance 1 -b {node.address}", 0)
        node.mq("topic", "create", "t")
        plan = json.dumps({"partitions": [{"topic": "t", "partition": 0, "replicas": [1], "log_dirs": ["/absent"]}]})
        sh.follow(f"echo '{plan}' | mq reassign apply -b {node.address}", 5)


def test_a_login_goes_along_and_its_password_does_not():
    with guarded() as address, Reader() as sh:
        login = f"-b {address} {PLAIN} -X sasl.username=admin -X sasl.password="
        sh.follow(f"mq topic list -b {address}", 4)
        sh.follow(f"mq topic list {login}wrong", 4)
        sh.follow(f"mq profile add p {login}{PASSWORD} && MQ_PROFILE=p mq produce new1", 5)
        terminal = Terminal(sh, command_in(sh.refuses(f"mq produce new2 {login}{PASSWORD}", 5)))
        assert terminal.shows("password of admin")
        terminal.type(PASSWORD + "\n")
        assert terminal.end() == 0 and PASSWORD not in "".join(pasted)


def test_acls():
    authorizer = ("--set", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
    with Node() as plain, Node(*authorizer, "--set", "allow.everyone.if.no.acl.found=true") as node, Reader() as sh:
        at = f"-b {node.address}"
        sh.paste(sh.refuses(f"mq acl list -b {plain.address}", 1).split(" (")[0])
        sh.follow(f"mq acl remove -t t {at}", 3)
        sh(f"mq acl add --deny ANONYMOUS --op create -t t {at} && mq acl add --allow other --op read -t t {at}")
        sh(f"mq acl add --allow ANONYMOUS --op alter,describeconfigs --cluster {at}")
        refusal = sh.refuses(f"mq topic create t {at}", 4)
        pasted.append(refusal)
        # The broker does not know how its administrator reaches it.
        check = re.search(r"mq acl check .* --topic t", refusal)[0]
        for command in re.findall(r"^ +(mq acl .*)", sh(f"{check} {at}", 4), re.M):
            sh.paste(f"to allow it: {command}")
        sh(f"mq acl add --allow other --op read -g '*' {at}")
        sh.paste(sh(f"mq acl check --as app --op read -g '*' {at}", 4).splitlines()[-1])
        sh(f"mq topic create t {at}")


def test_a_cluster_that_grows_and_loses_a_broker():
    with Quorum(1, *QUICK) as cluster, Reader() as sh:
        first = cluster[1]
        at = f"-b {first.address}"
        sh(f"mq topic create single {at} && mq group seek g single=0 {at}")
        second = cluster.add(2)
        sh.follow(f"mq debug metrics {at}", 2)
        cluster.create("strict", replicas=2, min_insync_replicas=2)
        for check in "voter-alone", "internal-replicas", "single-replica", "min-isr-is-all":
            sh.paste(advice(first, check))
        sh(f"mq topic create many -p 11 -r 1 {at} && mq reassign move many --to 1 --wait 60 {at} && mq cluster health -e {at}")
        sh.follow(f"mq broker drain 1 --wait 0 {at}", 3)
        sh.paste(advice(first, "broker-drained"))

        sh(f"mq topic alter strict -c min.insync.replicas=2 {at} && mq leader transfer single --to 2 {at}")
        second.stop()
        todos = [advice(first, check) for check in ("partitions-under-min-isr", "partitions-under-replicated")]
        advice(first, "broker-fenced")
        with Client(first.port) as client:  # UnregisterBroker, as other tools send it without a look at the replicas
            sh.paste(client.ask(64, 0, struct.pack(">xix", 2)).decode("latin-1"))
        second.start()
        for todo in todos:
            sh.paste(todo)
        assert eventually(lambda: "by itself" in advice(first, "leaders-not-preferred"), 60)
        sh(f"mq leader balance {at}")

        sh(f"for p in $(seq 0 10); do for _ in 1 2 3; do head -c 700K /dev/urandom; done | mq produce many -p $p --chunk 700K {at}; done")
        sh.follow(f"mq reassign move many --to 2 --throttle 1K {at}", 0)
        sh.follow(f"mq reassign move many --to 2 --wait 0 {at}", 3)


def test_a_broker_without_replicas():
    with Quorum(1) as cluster, Reader() as sh:
        sh(f"mq topic create t -p 4 -b {cluster[1].address}")
        cluster.add(2)
        sh.paste(advice(cluster[1], "broker-empty"))


def test_the_last_good_replica_is_lost():
    with Quorum(1, *QUICK) as cluster, Reader() as sh:
        first, stale, last = cluster[1], cluster.add(2), cluster.add(3)
        at = f"-b {first.address}"
        sh(f"mq topic create t -r 1 {at} && mq reassign move t --to 3,2 --wait 60 {at}")
        stale.stop()
        sh(f"echo x | mq produce t {at}")
        last.stop()
        next(last.data.glob("t-0/*.log")).unlink()
        last.start()
        assert eventually(lambda: "accept the loss" in last.log(), 60), last.log()
        sh.paste(re.search(".*accept the loss.*", last.log())[0])
        last.stop()
        shutil.rmtree(last.data)
        cluster.start()
        sh.paste(eventually(lambda: re.search(".*accepts the loss.*", cluster.events("leader-lost")), 60)[0])
        sh.paste(advice(first, "partitions-offline"))


def test_a_voter_goes():
    with Quorum(3, *QUICK) as cluster, Reader() as sh:
        said = sh.run(f"mq broker decommission 3 --yes -b {cluster[1].address}")[1].splitlines(keepends=True)
        cluster[3].stop()
        sh.paste(advice(cluster[1], "voters-away"))
        assert eventually(lambda: "cluster join" not in advice(cluster[1], "voters-even"), 60)
        sh.paste(advice(cluster[1], "voters-even"))
        cluster[3].start()
        cluster.mq("broker", "resume", "3")  # a drained broker is not proposed
        assert eventually(lambda: "cluster join 3" in advice(cluster[1], "voters-even"), 60)
        assert eventually(lambda: cluster.mq("cluster", "join", "3", "--dry-run", check=False).returncode == 0, 60)
        sh.paste(advice(cluster[1], "voters-even"))
        sh.paste(said[-4])
        sh.paste(said[-3])
        cluster[3].stop()
        sh.paste(said[-2] + said[-1])


class OlderAndAhead(Session):
    """A second release, and a voter that answers and stays far behind, cannot be had here."""

    def answer(self, api, version, request):
        answer = super().answer(api, version, request)
        if api == 55:  # DescribeQuorum v2: the high watermark
            return patched(answer, answer.index(b"__cluster_metadata") + 34, ">q", 1_000_000)
        return with_versions(answer, {0: (3, 9)}) if api == 18 else answer


def test_nodes_that_differ():
    with Quorum(2, start=False) as cluster, Proxy(cluster[1], OlderAndAhead) as proxy, Reader() as sh:
        cluster.start()
        for check in "versions-mixed", "voter-behind":
            sh.paste(advice(cluster[1], check, "-b", proxy.address))


class NotFinalized(Session):
    """ApiVersions without the finalized level of cluster.version, as after an upgrade."""

    def answer(self, api, version, request):
        answer = super().answer(api, version, request)
        return b"cluster.ignored".join(answer.rsplit(b"cluster.version", 1)) if api == 18 else answer


def test_an_upgrade_that_is_not_finalized():
    with Node(start=False) as node, Proxy(node, NotFinalized), Reader() as sh:
        sh.paste(advice(node.start(), "upgrade-not-finalized"))


def test_a_link_that_is_paused_has_no_leader_or_misses_late_writes():
    with Node(*QUICK) as source, target_cluster(source, *QUICK, "--set=default.replication.factor=1") as target, Reader() as sh:
        def suggested(words, saying):
            def line():
                printed = sh.start(f"mq {words} -b {target.any().address} 2>&1").communicate(timeout=60)[0]
                return next(iter(re.findall(saying, printed, re.M)), None)
            found = eventually(line, 60, 0.3)
            assert found, saying
            return found
        source.mq("topic", "create", "t", "-p", "1")
        create_link(target)
        wait_topic(target, "t", lag_records=0)
        leader = target.leader_id("t")
        target[leader].kill()
        message = suggested("link status", r"no leader in this cluster has reported.*$")
        target[leader].start()
        target.mq("cluster", "health", "--wait", "60")
        sh.paste(message)
        target.mq("link", "pause", "t")
        message = suggested("explain", r"next +mq link status.*$")
        target.mq("link", "resume", "t")
        wait_topic(target, "t", lag_records=0, problem=None)
        sh.paste(message.replace("next", "try"))

        target.mq("link", "promote", "t", "--unfenced")
        source.mq("produce", "t", input="late\n")
        pasted.append(suggested("link status", r"only the source has.*$"))
        sh(pasted[-1].split("with: ")[1].replace("SOURCE", source.address).replace("TARGET", target.any().address))
        assert target.mq("consume", "t", "-e").stdout == "late\n"


class WithoutExplain(Session):
    def answer(self, api, version, request):
        answer = super().answer(api, version, request)
        return with_versions(answer, {23001: (1, 1)}) if api == 18 else answer


def test_a_broker_without_explanations():
    with Node(start=False) as node, Proxy(node, WithoutExplain) as proxy, Reader() as sh:
        node.start()
        sh.follow(f"mq explain broker 1 -b {proxy.address}", 1)


def test_a_quorum_that_is_lost():
    with Quorum(2) as cluster, Reader() as sh:
        cluster[2].kill()
        sh.paste(advice(cluster[1], "quorum-lost"))


def test_jaas_settings_of_a_listener_that_is_gone():
    with Node(start=False) as node, Reader(node.address) as sh:
        (sh.home / "server.properties").write_text("".join(
            f'listener.name.{name}.plain.sasl.jaas.config=a.PlainLoginModule required user_u="p";\n' for name in ("in", "gone")))
        node.arguments += ["--config", str(sh.home / "server.properties"), f"--listen=IN=127.0.0.1:{free_port()}",
                           "--set=listener.security.protocol.map=IN:SASL_PLAINTEXT", "--set=sasl.enabled.mechanisms=PLAIN"]
        logged = [json.loads(line).get("text", "") for line in node.start().log_path.read_text().splitlines()]
        sh.paste(next(text for text in logged if "its users cannot log in" in text))


def test_users_quotas_and_plugins():
    with Node() as node, Reader() as sh:
        at = f"-b {node.address}"
        sh.follow(f"mq quota set producer_byte_rate=1M {at}", 2)
        sh.follow(f"mq quota delete --user u {at}", 5)
        sh.follow(f"mq user delete u --yes {at}", 5)
        sh(f"echo secret-one | mq user add u --password-stdin {at}")
        sh.follow(f"echo secret-two | mq user add u --password-stdin {at}", 6)
        sh.follow("mq plugin info absent", 5)
        sh.follow("mq tier restore", 2)
        sh.follow("mq serve --check-config --http-listen 0.0.0.0:9644 --set http.api.enable=true", 2)
        build = sh.run("mq plugin new sample", 0)[1].splitlines()[-1]
        pasted.append(build)  # plugin_test.py builds such a plugin against the installed header
        refusal = sh.run(f"mq serve --dev --listen 127.0.0.1:{free_port()} --set sasl.enabled.mechanisms=PLAIN "
                             "--set listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT --set sasl.authenticator.plugin=absent", 1)[1]
        sh(f"{command_in(refusal)} --local")


def test_a_journal_after_a_crash():
    with Node() as node, Reader() as sh:
        crash_with_records_only_in_the_journal(node)
        copy = shutil.copytree(node.data, node.base / "copy")
        sh.paste(next(line for line in sh.run(f"mq log verify {copy}")[1].splitlines() if "mq log replay" in line))
        (node.data / "journal" / "0").unlink()
        sh.follow(f"mq log replay {node.data}", 1)


def test_tiered_storage():
    with Store() as store, Node(*store.arguments) as node, Reader() as sh:
        at = f"-b {node.address}"

        def paste_at_broker(message):  # the broker does not know how its administrator reaches it
            pasted.append(message)
            sh.run(f"{re.search(r'mq tier [a-z ]+[a-z]', message)[0]} --dry-run {at}", 0)

        sh(f"mq topic create t -c internal.segment.bytes=4096 -c local.retention.bytes=1 -c compression.type=producer {at}")
        sh.follow(f"mq tier status t {at}", 5)
        for _ in range(4):
            sh(f"seq 250 | mq produce t {at}")
        wait_tiered(node, "t")
        paste_at_broker(sh.refuses(f"mq config set -t t remote.storage.enable=false {at}", 1))
        missing, damaged = store.objects("*.meta")[:2]
        kept = {path: path.read_bytes() for path in (missing, damaged)}
        missing.unlink()
        damaged.write_bytes(b"x" * len(kept[damaged]))
        sh(f"timeout 1 mq consume t -p 0 -o {int(damaged.stem)} -n 1 {at}", 124)  # this failure must not delay the recall
        pasted.append("".join(sh.run(f"mq tier verify {at}", 10)))
        for path, content in kept.items():
            path.write_bytes(content)
        rate = "remote.log.manager.fetch.max.bytes.per.second"
        sh(f"mq config set --broker 1 {rate}=1 {at}")  # or the recall could end before the command looks
        unfinished = sh.run(f"mq tier recall t --wait 0 {at}", 3)[1]
        sh(f"mq config set --broker 1 {rate}=1000000000 {at}")
        sh.paste(unfinished)


def test_a_dead_voter_is_decommissioned():
    with Quorum(3, *QUICK) as cluster, Reader() as sh:
        cluster.create("t")
        cluster.mq("topic", "delete", "t", "--yes")
        cluster[3].stop()
        assert eventually(lambda: 3 not in read_metadata(cluster[1].port)[0], 60)
        cluster.add(4)
        said = sh.run(f"mq broker decommission 3 --yes -b {cluster[1].address}")[1]
        for step in "is still a voter", "another node a voter":
            sh.paste(re.search(f".*{step}.*", said)[0])


def test_a_repaired_broker_is_decommissioned():
    with Quorum(1, *QUICK, "--set=balance.repair.after.ms=1000", brokers=2) as cluster, Reader() as sh:
        cluster[3].kill()
        at = f"-b {cluster[2].address}"
        said = eventually(lambda: re.search(".*gone for good.*", sh.run(f"mq cluster balance --status {at}")[0]), 60)
        sh.paste(f"{said[0]} {at}")


def test_a_repair_that_is_blocked():
    with Quorum(1, *QUICK, "--set=balance.repair.after.ms=1000", brokers=2) as cluster, Reader() as sh:
        cluster[2].mq("topic", "create", "t", "-r", "2")
        cluster[3].kill()
        sh.paste(advice(cluster[2], "balance-blocked"))


def claim_as_health_says(node, words):
    """A dry run, so that the other side still has the condition. tier_safety_test.py follows the advice to its end."""
    wait_reported(node, words)
    pasted.append(json.dumps(conditions(node)))
    node.mq(*re.search(r"run: mq ([a-z ]+)", pasted[-1])[1].split(), "--dry-run")


def test_a_store_that_a_copy_has_used_and_one_that_is_lost():
    with Store() as store, Node(*store.arguments) as node, Node(*store.arguments, start=False) as copy:
        tiered_topic(node, store)
        node.stop()
        shutil.copytree(node.data, copy.data)
        fill(copy.start(), 100, 200)
        wait_tiered(copy, "t")
        claim_as_health_says(node.start(), "If no other cluster needs")
        copy.stop()
        node.stop()
        shutil.rmtree(next(store.path.iterdir()))
        claim_as_health_says(node.start(), "If the old store is lost")


def test_an_adoption_beside_the_old_cluster():
    with Store() as store, Node(*store.arguments) as old, Node(*store.arguments) as new:
        tiered_topic(old, store)
        old.stop()
        pasted.append(new.mq("tier", "restore", "t", "--adopt", "--keep-all", "--yes").stderr)
        configure(new, "retention.ms=86400000")
        claim_as_health_says(old.start(), "has adopted objects")
        claim_as_health_says(new, "has run after")
        new.mq("topic", "empty", "t", "--yes")
        new.mq(*command_in(new.mq("topic", "erase-deleted", "t", "--yes", check=False).stderr).split()[1:], check=False)


def test_deleted_topics_and_records():
    with Node() as node, Reader(node.address) as sh:
        def erase_as_the_downgrade_says():
            pasted.append(sh.run(f"mq cluster finalize cluster.version=5 --downgrade --yes -b {node.address}", 1)[1])
            node.mq(*re.search(r"Run mq ([^,]+),", pasted[-1])[1].split(), "--yes")

        node.mq("produce", "t", "--create", input="a\nb\n")
        sh.follow("mq topic restore t", 2)
        sh.follow(f"mq topic restore none -b {node.address}", 5)
        pasted.append(node.mq("topic", "alter", "t", "-c", "retention.ms=1d").stderr)
        node.mq("topic", "empty", "t", "--yes")
        sh.paste(node.mq("topic", "restore", "t", "--since", "-1h").stderr)
        node.mq("topic", "empty", "t", "--yes")
        erase_as_the_downgrade_says()
        node.mq("topic", "delete", "t", "--yes")
        pasted.append(node.mq("cluster", "events", "--kind", "topic-deleted", "-J").stdout)
        node.mq(*re.search(r"while 'mq ([^']+)'", pasted[-1])[1].split())
        erase_as_the_downgrade_says()


def test_what_an_erasure_a_replacement_and_a_last_copy_suggest():
    with disk_node(2, faults=False) as node, Reader(node.address) as sh:
        sh.environment["MQ_BROKERS"] = node.address  # a broker's message has no address
        sh.follow("mq topic restore", 2)
        node.mq("produce", "t", "--create", input="a\nb\n")
        node.mq("topic", "trim", "t", "--before", "1", "--yes")
        sh.follow("mq topic erase-deleted t --yes", 6)
        node.mq("topic", "erase-deleted", "t", "--yes")

        node.mq("produce", "t", input="c\n")
        disk = node.disks.holding("t-0").path
        node.mq("topic", "delete", "t", "--yes")
        assert eventually(lambda: any(node.disks.row(each)["kept"] for each in node.disks), 60)
        restore = command_in(sh.run(f"mq disk drain 1 {disk}", 6)[1])
        node.mq("topic", "create", "t")
        sh(command_in(sh.run(f"{restore} t --replace")[1]) + " --as newer")


def test_an_adoption_of_objects_that_a_deleted_topic_still_has():
    with Store() as store, Node(*store.arguments) as old, Node(*store.arguments) as new:
        tiered_topic(old, store)
        old.stop()
        adopt = ("tier", "restore", "t", "--adopt", "--keep-all", "--yes")
        new.mq(*adopt)
        new.mq("topic", "delete", "t", "--yes")
        pasted.append(new.mq(*adopt, check=False).stderr)
        new.mq(*re.search(r"until: mq ([^)]+)", pasted[-1])[1].split(), "--yes")


def test_a_compacted_topic_without_a_lost_object_is_not_trimmed():
    http = f"127.0.0.1:{free_port()}"
    with Store() as store, Node(*store.arguments, "--http-listen", http, "--set", "http.api.enable=true") as node, Reader() as sh:
        tiered_topic(node, store)
        configure(node, "cleanup.policy=compact", "min.compaction.lag.ms=9000000000000")
        pasted.append(sh(f"""curl -s --noproxy '*' --json '{{"keep_records": 90}}' {http}/topics/t/trim"""))
        node.mq(*re.search(r"see mq ([a-z ]+)", pasted[-1])[1].split())


def test_pointers_to_the_help_in_messages_about_damaged_nodes():
    """Most take a damaged disk or store to provoke. A pointer to the help needs no address, so the source's text is pasted."""
    files = {"catalog.cc", "log_print.cc", "quarantine.cc", "raft_log.cc", "recovery.cc", "rollback_guard.cc", "offsets.cc",
             "diagnosis.cc", "conditions.cc", "leaderless.cc", "planner.cc", "controller.cc", "raft_driver.cc", "follower.cc", "rollback.cc", "log_truncate.cc",
             "settings.cc", "tier.cc", "first_admin.cc", "client_token.cc", "planner_tier.cc", "planner_link.cc", "policy_retention.cc", "loader.cc",
             "plugin_set.h", "cluster_copy.cc", "garbage.cc", "ownership.cc", "restore.cc", "tiered_partition.cc", "upload.cc",
             "lost_commit.cc", "store_guard.cc", "disk_admin.cc", "disks.cc",
             "group_types.cc", "concerns.cc", "plan_directories.cc", "module_apply.cc", "access_guards.cc", "kafka_security.h",
             "undo.cc", "features.cc", "classic_member.cc", "accept_loss.cc", "partitions.cc", "identity.cc",
             "identity_file.cc", "erasure.cc", "log_directory_journal.cc", "server_properties.cc"}
    with Reader() as sh:
        for path, source in sources().items():
            for _, text in texts(source) if path.name in files else ():
                if pointer := re.search(r"(mq help [a-z ]+)\)?$", text):
                    sh(f"{pointer[1]} >/dev/null")
                    pasted.append(text)


def test_every_command_that_the_sources_name_exists_with_its_flags():
    """Also those of the help. The manual stands for the tables: another test keeps it current."""
    pages = {page.name.split(".")[0]: page.read_text() for page in REFERENCE.glob("mq-*.1.md")}
    with Shell() as sh:
        def exists(line):
            words = line.split()
            if words[0] == "help":
                return sh.start(f"mq {re.match('[a-z -]*', line)[0]} >/dev/null").wait(60) == 0
            name = f"mq-{words[0]}"
            for word in words[1:]:
                if not word[0].islower() or "## Commands" not in pages.get(name, ""):
                    break
                name += f"-{word}"
            flags = set(re.findall(r" (--[a-z-]+|-[A-Za-z])", line)) - {"--help"}
            return name in pages and all(re.search(f"`{flag}[` ]", pages[name]) for flag in flags)
        planted = '"mq topic lost", "mq topic " "list --lost", "see: mq help lost", suggest("lost"), "mq topic list -J"'
        assert [exists(line) for line in named_commands(planted)] == [False] * 4 + [True]
        named = {line: path.name for path, source in sources().items() for line in named_commands(source)}
        wrong = {line: where for line, where in named.items() if not exists(line)}
        assert len(named) > 150 and not wrong, (len(named), wrong)


def test_no_suggestion_was_left_out():
    planted = 'f("a {}; see: {}", x, c.suggest("topic list")); g("or try: " + suggest(x)); h("c (mq help)"); {.help = "as mq consume"}'
    assert [hint.replace("\\", "") for hint in hints(planted)] == ["a .*; see: .*mq topic list", "or try: .*mq ", "c (mq help)"]
    found = all_hints()
    patterns = [pattern for _, pattern in found]
    alike = [hint for hint in found if patterns.count(hint[1]) > 1]
    assert not alike, f"one could pass for the other; let one function say it: {alike}"
    missing = [hint for hint in found if not any(re.search(hint[1], message, re.S) for message in pasted)]
    print(f"{len(found)} suggestions in the sources, {len(pasted)} pasted")
    assert len(found) > 60 and not missing, "\n".join(f"never pasted: {name}: {pattern}" for name, pattern in missing)
