"""The chart on a real node: the commands of mq-kubernetes(7) as they stand there, and faults. The tests share one release."""
import contextlib
import ctypes
import functools
import json
import os
import pathlib
import signal
import ssl
import subprocess
import threading
import time

import kubernetes_node
from images import attempt, refused, sh, until
from kubernetes_node import HOST
from support.manual import code_blocks, guide
from support.node import ROOT
from support.wire import eventually

# A request of 0 CPUs fits any machine. The outside clients of these tests know the node by the name of the bootstrap Service.
NAME = "mq.default.svc.cluster.local"
SMALL = {"resources": {"requests": {"cpu": 0, "memory": "64Mi"}}}
VALUES = {"image": "localhost/mq", "onePodPerHost": False, "controllers": SMALL, "brokers": SMALL,
          "outside": {"type": "NodePort", "host": NAME}, "upgrade": {"minReadySeconds": 10}}
OUTSIDE = f"--profile secure -b {NAME}:31092"
UPGRADE = "helm upgrade mq etc/helm --reset-then-reuse-values"
ROLLED = "kubectl rollout status statefulset/mq --timeout=10m"


def follow(section):
    lines = "".join(code_blocks(guide("kubernetes", section), "sh")).splitlines()
    assert lines, section
    for line in lines:
        sh(line)


def mq(words):
    return sh(f"mq {words} {OUTSIDE}")


def pods():
    listed = json.loads(sh("kubectl get pods -l app.kubernetes.io/component=node -o json"))
    return {pod["metadata"]["name"]: pod for pod in listed["items"]}


def ready():
    return {name for name, pod in pods().items() if "deletionTimestamp" not in pod["metadata"]
            and any(row["type"] == "Ready" and row["status"] == "True" for row in pod["status"].get("conditions", ()))}


def containers():
    """An id for each pod that changes when its process does."""
    return {name: pod["status"].get("containerStatuses", [{}])[0].get("containerID") for name, pod in pods().items()}


def wait_ready(*absent):
    voters = {"mq-0", "mq-1", "mq-2"}
    assert eventually(lambda: ready() & voters == voters - set(absent), 240, 3), ready()


def eviction(pod):
    body = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
    return f"echo '{body}' | kubectl create --raw /api/v1/namespaces/default/pods/{pod}/eviction -f -"


def process_of(node):
    return int(sh(f"pgrep -f '^mq serve .*--node-id={node} '"))


@contextlib.contextmanager
def logs_on_failure():
    try:
        yield
    except BaseException:
        print(attempt("""kubectl get pods -o wide; kubectl events --types Warning | tail -12
                         kubectl logs --prefix --ignore-errors --tail 8 -l app.kubernetes.io/name=mq""").stdout)
        raise


@functools.cache
def install():
    assert not os.path.exists("values.yaml"), "the installation has failed"
    pathlib.Path("values.yaml").write_text(json.dumps(VALUES))
    sh(f"printf '127.0.0.1 localhost\n{HOST} {NAME}\n' > hosts; mount --bind hosts /etc/hosts")
    kubernetes_node.start()
    follow("Installing")


@contextlib.contextmanager
def under_load(topic, stays_writable=True):
    """Produces numbers from outside. Afterwards the topic must have each acknowledged one once, at its offset."""
    with logs_on_failure():
        install()
        wait_ready()
        until(f"mq topic list {OUTSIDE}")  # kube-proxy opens the node port a moment after the pods are ready
        mq(f"topic create {topic} -p 3 -r 3")
        line = f"""exec mq produce {topic} {OUTSIDE} --timeout 10m -o '%p %o %v\\n' -v -X debug=msg \
                   -X sticky.partitioning.linger.ms=0 > acknowledged 2> producer.log"""
        producer = subprocess.Popen(["bash", "-c", line], stdin=subprocess.PIPE, bufsize=0)
        done, sent = threading.Event(), []

        def feed():
            while not done.wait(0.5):
                numbers = range(len(sent), len(sent) + 10)
                producer.stdin.write(b"".join(b"%d\n" % number for number in numbers))
                sent.extend(numbers)
            producer.stdin.close()
        threading.Thread(target=feed).start()
        try:
            until(f"mq consume {topic} -n 1 {OUTSIDE}")
            yield
            wait_ready()
        finally:
            done.set()
            attempt("kubectl uncordon node1")  # or one failure would fail all later tests
        assert producer.wait(600) == 0, sh("tail producer.log")
        acknowledged = sorted(sh("cat acknowledged").splitlines())
        assert len(acknowledged) == len(sent) and sorted(mq(f"consume {topic} -e -f '%p %o %v\\n'").splitlines()) == acknowledged
        log = sh("cat producer.log")
        assert "delivered" in log and not (stays_writable and "in-sync replicas" in log), sh("grep -m 5 in-sync producer.log")
        until(f"mq cluster health {OUTSIDE} && mq topic verify {topic} {OUTSIDE}")
        mq(f"topic delete {topic} --yes")
        print(f"        {len(sent)} records acknowledged, and each read once")


def test_three_commands_give_a_secured_cluster():
    with under_load("first"):
        follow("Clients")
        assert sh("kubectl exec mq-0 -- mq consume orders --count") == "100"
        assert mq("broker list").count("east") == 3
        refused(f"mq topic list {OUTSIDE} -X sasl.password=wrong", "SASL_AUTHENTICATION_FAILED")
        address = sh("kubectl get service mq -o jsonpath={.spec.clusterIP}")
        curl = f"curl -s -o /dev/null -w %{{http_code}} --cacert mq-security/ca.pem --resolve {NAME}:9644:{address} https://{NAME}:9644"
        assert [sh(curl + rest) for rest in ("/console/", "/metrics", "/metrics -u $(cat mq-security/node-1/first-admin)")] == ["200", "401", "200"]
        sh(f"kubectl exec mq-0 -- mq ready {NAME}:9644 --in-sync --ca-file /etc/mq-security/server-ca.crt")
        refused(f"{UPGRADE} --set controllers.replicas=5", "cannot change from 3 to 5")


def test_a_roll_and_evictions_wait_for_a_node_that_catches_up():
    with under_load("rolled"):
        mq("config set -t rolled 'follower.replication.throttled.replicas=*'")
        mq("config set --all-brokers follower.replication.throttled.rate=1")
        # Neither a topic with one replica nor a move that cannot end may hold the roll up.
        mq("topic create single -p 3 -r 1")
        sh(f"head -c 9M /dev/urandom | mq produce single -p 0 --chunk 500K {OUTSIDE}")
        mq("reassign move single --to 0,1,2")
        before = containers()
        sh(f"kubectl cordon node1; {UPGRADE} --set config.num.partitions=2")
        until("kubectl get pod mq-2 | grep Pending")  # a pod that is still stopping would copy the backlog
        mq("topic create backlog -r 3 -c 'follower.replication.throttled.replicas=*'")
        sh(f"head -c 9M /dev/urandom | mq produce backlog --chunk 500K {OUTSIDE}; kubectl uncordon node1")
        until("kubectl logs mq-2 | grep '\"event\":\"ready\"'")
        refused(eviction("mq-0"), "disruption budget")
        assert not eventually(lambda: ready() != {"mq-0", "mq-1"}, 20, 4)  # longer than minReadySeconds
        assert containers()["mq-1"] == before["mq-1"]
        mq("config unset -t rolled follower.replication.throttled.replicas")
        mq("config unset -t backlog follower.replication.throttled.replicas")
        sh(ROLLED)
        assert not set(before.values()) & set(containers().values())
        assert "single" in mq("reassign status")
        mq("config unset --all-brokers follower.replication.throttled.rate")
        mq("topic delete single backlog --yes")


def test_one_pod_may_be_evicted_and_the_others_stay_ready():
    with under_load("evicted"):
        sh("kubectl cordon node1")
        until(eviction("mq-0"))
        refused(eviction("mq-1"), "disruption budget")
        wait_ready("mq-0")
        refused(f"{UPGRADE} --set config.num.partitions=9", "not ready: mq-0")
        assert not eventually(lambda: ready() != {"mq-1", "mq-2"}, 12, 4)
        sh("kubectl uncordon node1")


def test_a_voter_with_a_new_volume_votes_before_the_next_pod_stops():
    with under_load("replaced"):
        volume = "kubectl get pvc data-mq-1 -o jsonpath={.spec.volumeName}"
        before = sh(volume)
        follow("A lost volume")
        assert sh(volume) != before and "observer" not in mq("cluster quorum")
        follow("Upgrading")


def test_a_setting_that_stops_the_start_costs_one_pod():
    with under_load("misspelt"):
        sh(f"{UPGRADE} --set config.num.partitons=3")
        until("kubectl logs mq-2 | grep num.partitons")
        wait_ready("mq-2")
        sh(f"{UPGRADE} --set config.num.partitons=null; kubectl delete pod mq-2 --ignore-not-found; {ROLLED}")


def test_brokers_come_and_go_and_their_set_rolls_second():
    with under_load("scaled"):
        follow("Adding brokers")
        refused(f"{UPGRADE} --set brokers.replicas=0", "mq-check-empty")
        assert "decommission it first" in sh("kubectl logs job/mq-check-empty")
        before = containers()["mq-broker-100"]
        sh(f"{UPGRADE} --set config.num.partitions=4; {ROLLED}")
        assert containers()["mq-broker-100"] == before
        sh(f"{UPGRADE}; kubectl rollout status statefulset/mq-broker --timeout=5m")
        assert containers()["mq-broker-100"] != before
        follow("Removing brokers")
        follow("Adding brokers")  # on the volume that was kept
        refused(f"mq broker check-empty 100 {OUTSIDE}", "holds")
        follow("Removing brokers")


def test_renewed_certificates_need_no_restart():
    with under_load("renewed"):
        before = containers()
        follow("Certificates")
        for pod in pods().values():
            for port, file in (9092, "server.pem"), (9093, "peer.pem"):
                address, wanted = (pod["status"]["podIP"], port), sh(f"openssl x509 -in mq-security/node-1/{file}")
                assert eventually(lambda at=address, pem=wanted: ssl.get_server_certificate(at).strip() == pem, 180, 3), address
        assert containers() == before


def test_a_slow_start_is_left_alone_and_all_pods_return_with_other_addresses():
    with under_load("restarted", stays_writable=False):
        sh("kubectl cordon node1; kubectl delete pod mq-1 mq-2")
        before = containers()["mq-0"]
        os.kill(process_of(0), signal.SIGKILL)
        assert eventually(lambda: containers()["mq-0"] != before, 120, 3)
        waiting = process_of(0)
        time.sleep(75)  # the liveness probe gives up after 60 s
        assert process_of(0) == waiting
        # The next pod gets the address of mq-0.
        prefix, _, last = pods()["mq-0"]["status"]["podIP"].rpartition(".")
        sh("kubectl delete pod mq-0")
        pathlib.Path("/var/lib/cni/networks/pods/last_reserved_ip.0").write_text(f"{prefix}.{int(last) - 1}")
        sh("kubectl uncordon node1")


def test_a_pod_with_one_hung_event_loop_is_restarted():
    ptrace_seize, ptrace_interrupt, all_children = 0x4206, 0x4207, 0x40000000
    with under_load("hung"):
        before, process = containers()["mq-1"], process_of(1)
        names = pathlib.Path(f"/proc/{process}/task").glob("*/comm")
        thread = next((int(name.parent.name) for name in names if name.read_text() == "mq-shard-1\n"), process)
        for request in ptrace_seize, ptrace_interrupt:
            assert ctypes.CDLL(None).ptrace(request, thread, None, None) == 0

        def has_ended():
            found, status = os.waitpid(thread, os.WNOHANG | all_children)
            return found and not os.WIFSTOPPED(status)
        assert eventually(has_ended, 240, 1)
        assert eventually(lambda: containers()["mq-1"] != before, 120, 3)


def test_a_second_release_with_a_dedicated_controller_tls_secrets_a_store_and_a_plugin():
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "store"},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    values = {**VALUES, "outside": {}, "controllers": {**SMALL, "replicas": 1, "broker": False},
              "brokers": {**SMALL, "replicas": 1, "zones": ["east"]}, "tieredStorage": {"url": "file:///store/logs"},
              "security": {"server": {"secret": "server"}, "peer": {"secret": "peer"}},
              "volumes": [{"name": "store", "persistentVolumeClaim": {"claimName": "store"}}],
              "volumeMounts": [{"name": "store", "mountPath": "/store"}],
              "plugins": [{"file": "own.so", "volume": {"configMap": {"name": "plugin"}}}]}
    with logs_on_failure():
        install()
        sh("kubectl create --validate=false -f -", json.dumps(claim))
        sh(f"""cc -shared -fPIC -I {ROOT}/subprojects/mq-plugin/include {ROOT}/subprojects/mq-plugin/examples/policy.c -o own.so
               kubectl create configmap plugin --from-file own.so
               mq security init -d two two.default.svc.cluster.local --alt-name '*.two-nodes.default.svc.cluster.local'
               kubectl create secret generic two-security --from-literal first-admin=admin:a:password""")
        for kind, authority in ("server", "ca.pem"), ("peer", "peer-ca.pem"):
            sh(f"""cd two/node-1; openssl pkey -in {kind}.pem -out tls.key; openssl x509 -in {kind}.pem -out tls.crt
                   kubectl create secret generic {kind} --from-file tls.key,tls.crt,ca.crt={authority}""")
        sh("helm install two etc/helm -f - --wait", json.dumps(values))
        inside = "kubectl exec -i two-0 -- mq"
        sh("helm test two")
        assert len(sh(f"{inside} plugin list --no-headers").splitlines()) == 2 and "east" in sh(f"{inside} broker describe 100")
        sh(f"{inside} topic create t -c remote.storage.enable=true -c segment.ms=100; seq 5 | {inside} produce t")
        until(f"{inside} tier status t -J | grep '\"tieredEnd\":5'")
        sh("helm uninstall two --wait; kubectl get pvc data-two-0")
