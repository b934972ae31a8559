"""What a node offers to the supervisor of a container: readiness, default addresses, and a return at a new address."""
import shutil
import subprocess

from support.node import Node, free_port
from support.quorum import Quorum
from support.shell import Shell
from support.wire import eventually

# moved.invalid has an address where nothing listens, and other names of that domain are unknown.
STALE_RESOLVER = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>

int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints, struct addrinfo** list) {
  if (host != NULL && strcmp(host, "moved.invalid") == 0) host = "127.0.0.9";
  if (host != NULL && strstr(host, ".invalid") != NULL) return EAI_NONAME;
  return ((__typeof__(&getaddrinfo))dlsym(RTLD_NEXT, "getaddrinfo"))(host, port, hints, list);
}
"""


def with_http(_, node):
    node.http = f"127.0.0.1:{free_port()}"
    node.arguments += ["--http-listen", node.http]
    return node


def wait_in_sync(*nodes):
    for node in nodes:
        node.mq("ready", node.http, "--in-sync", "--wait", "50")


def wait_unready(node, reason):
    def says_so():
        result = node.mq("ready", node.http, "--in-sync", check=False)
        return result.returncode == 10 and reason in result.stderr
    assert eventually(says_so, 60, 0.3), node.mq("ready", node.http, "--in-sync", check=False)


def test_a_node_is_in_sync_when_it_has_its_replicas_its_vote_and_a_quorum():
    with Quorum(3, prepare=with_http) as cluster:
        cluster.create("t", follower_replication_throttled_replicas="*")
        cluster.mq("config", "set", "--all-brokers", "follower.replication.throttled.rate=1")
        cluster.wait_in_sync("t")
        cluster[3].stop()
        assert cluster[3].mq("ready", cluster[3].http, check=False).returncode == 1
        wait_in_sync(cluster[1], cluster[2])
        assert [cluster.mq("broker", "check-empty", *ids, check=False).returncode for ids in (["9"], ["9", "3"])] == [0, 6]
        with Shell(cluster.brokers) as sh:
            sh("head -c 20M /dev/urandom | mq produce t --chunk 500K")
        shutil.rmtree(cluster[3].data)
        cluster[3].start()
        wait_unready(cluster[3], "not in the ISR of 1 partition, such as t-0")
        cluster[3].mq("ready", cluster[3].http, "--wait", "50")
        cluster.mq("config", "unset", "--all-brokers", "follower.replication.throttled.rate")
        wait_in_sync(cluster[3])
        assert 3 in cluster.describe("t", cluster[3])[0]["isr"]

        # A voter that is not listed as a controller regains its vote only by command.
        fourth = cluster.add(4)
        assert eventually(lambda: cluster.mq("cluster", "join", "4", check=False).returncode == 0, 60, 0.3)
        fourth.stop()
        shutil.rmtree(fourth.data)
        wait_unready(fourth.start(), "has not regained its vote")
        for number in 2, 3, 4:
            cluster[number].kill()
        wait_unready(cluster[1], "voters")


def test_a_single_node_is_in_sync_and_is_asked_without_a_proxy():
    with with_http(1, Node(start=False, environment={"http_proxy": f"http://127.0.0.1:{free_port()}", "no_proxy": ""})) as node:
        wait_in_sync(node.spawn())


def stale_resolver(cluster):
    library = cluster[1].base / "stale.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library, "-ldl"], input=STALE_RESOLVER, text=True, check=True)
    return ["env", f"LD_PRELOAD={library}", "ASAN_OPTIONS=verify_asan_link_order=0"]


def replicate_with_one_unknown_name(unknown):
    with Quorum(1, brokers=1, start=False) as cluster:
        cluster[1].prefix = stale_resolver(cluster)
        for number in 2, 3:
            node = cluster.nodes.get(number) or cluster.add(number, start=False)
            node.prefix = cluster[1].prefix
            if number == unknown:
                node.arguments += ["--set", f"peer.advertise=new.invalid:{node.peer_port}"]
            cluster.start(60)
        cluster.create("t", partitions=2, replicas=2, min_insync_replicas=2)
        cluster.wait_in_sync("t", replicas=2)
        for partition in "01":
            cluster.mq("produce", "t", "-p", partition, input="replicated\n")


def test_brokers_replicate_from_a_new_one_whose_name_is_unknown():
    replicate_with_one_unknown_name(3)


def test_a_new_broker_replicates_from_a_running_one_whose_name_is_unknown():
    replicate_with_one_unknown_name(2)


def test_nodes_join_although_their_names_are_stale_or_unknown():
    with Quorum(1, start=False) as cluster:
        prefix = stale_resolver(cluster)
        for number, name in (2, "moved.invalid"), (3, "new.invalid"):
            node = cluster.add(number, start=False)
            node.arguments += ["--set", f"peer.advertise={name}:{node.peer_port}"]
        for node in cluster.nodes.values():
            node.prefix = prefix
        cluster.start(60)
        assert "moved.invalid" in cluster[1].log_path.read_text()


def test_a_file_overrides_the_addresses_of_the_image_and_variables_override_the_file():
    with Shell() as sh:
        sh.environment.update(MQ_DEFAULT_CONFIG="mq.toml", MQ_DEFAULT_LISTENERS="0.0.0.0:9092", MQ_DEFAULT_ADVERTISED_LISTENERS="localhost:9092")

        def addresses(before):
            rows = dict(line.split()[:2] for line in sh(f"{before} mq serve --print-config").splitlines())
            return rows["listeners"], rows["advertised.listeners"]
        assert addresses("") == ("0.0.0.0:9092", "localhost:9092")
        assert addresses("""echo 'advertised.listeners = "file:1"' > mq.toml;""") == ("0.0.0.0:9092", "file:1")
        assert addresses("MQ_CFG_ADVERTISED_LISTENERS=variable:1") == ("0.0.0.0:9092", "variable:1")
        assert addresses("""echo 'listeners = "A=0.0.0.0:1"' > mq.toml;""") == ("A=0.0.0.0:1", "default")
        sh("mq security init a.example b.example")
        assert addresses("cp mq-security/node-2/mq.toml .;") == ("SECURE=0.0.0.0:9092", "SECURE=b.example:9092")
        sh.refuses("mq serve --check-config --set peer.advertise=0.0.0.0:1", 2, "peer.advertise")
        sh.refuses("ln -sf nowhere mq.toml; mq serve --check-config", 2, "mq.toml")


def test_further_names_survive_a_renewal_and_a_file_holds_the_login():
    port = free_port()
    with Shell(f"localhost:{port}") as sh:
        sh.refuses("mq security init localhost --alt-name 'a.*.example'", 2, "--alt-name")
        sh(f"mq security init localhost:{port}:{free_port()} --alt-name '*.pods.example' && mq security renew")
        assert "DNS:*.pods.example" in sh("openssl x509 -in mq-security/node-1/peer.pem -noout -ext subjectAltName")
        sh.start("exec mq serve --config mq-security/node-1/mq.toml 2> log")
        command = "mq user list -X security.protocol=sasl_ssl -X sasl.mechanism=PLAIN -X ssl.ca.location=mq-security/ca.pem"
        sh(f"until MQ_LOGIN_FILE=mq-security/node-1/first-admin {command}; do sleep 0.2; done")
        assert "hunter2" not in sh.refuses(f"echo hunter2 > login; MQ_LOGIN_FILE=login {command}", 2, "USER:PASSWORD")
