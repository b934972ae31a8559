"""What the chart renders and refuses, and what a real API server admits. No pod runs."""
import base64
import functools
import json
import pathlib
import tomllib

import yaml

import kubernetes_node
from images import refused, sh, until
from support.manual import code_blocks, guide
from support.node import Node

RENDER = "helm template mq etc/helm --set image=mq"


def objects_of(text):
    items = [item for item in yaml.safe_load_all(text) if item]
    objects = {(item["kind"], item["metadata"]["name"]): item for item in items}
    assert len(objects) == len(items), "two objects have one name"
    return objects


def rendered(flags, values=None):
    return objects_of(sh(f"{RENDER} {flags} -f -", json.dumps(values or {})))


def example(section):
    """The values that this section of the manual shows."""
    return yaml.safe_load(code_blocks(guide("kubernetes", section), "yaml")[0])


def pod_of(objects, name="mq"):
    return objects["StatefulSet", name]["spec"]["template"]


def selects(holder, pod):
    return holder["podSelector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()


def arguments(objects, name):
    return pod_of(objects, name)["spec"]["containers"][0]["args"]


def test_two_renderings_are_equal():
    line = f"{RENDER} --set brokers.replicas=12,outside.type=NodePort"
    assert sh(line) == sh(line)
    sh("helm lint --strict etc/helm --set image=mq")


def test_each_disk_has_a_claim_and_a_mount():
    objects = rendered("", example("Several volumes"))
    claims = objects["StatefulSet", "mq-broker"]["spec"]["volumeClaimTemplates"]
    assert [(claim["metadata"]["name"], claim["spec"]["resources"]["requests"]["storage"], claim["spec"]["storageClassName"])
            for claim in claims] == [("data", "20Gi", "ssd"), ("disk-0", "4Ti", "ssd"), ("disk-1", "8Ti", "hdd")]
    mounts = {mount["name"]: mount["mountPath"] for mount in pod_of(objects, "mq-broker")["spec"]["containers"][0]["volumeMounts"]}
    assert f"--set=log.dirs={mounts['disk-0']},{mounts['disk-1']}" in arguments(objects, "mq-broker")
    assert "log.dirs" not in " ".join(arguments(objects, "mq"))


def test_wrong_values_are_refused_by_name():
    acl = "declare.acls[0].principal=a,declare.acls[0].operations[0]=Read"
    for value, name in {"broker.replicas=1": "broker", "controllers.storage.sise=1Gi": "sise", "controllers.replicas=2": "replicas",
                        "image=": "image is not set", "config.node.id=7": "config.node.id", "outside.type=LoadBalancer": "outside.host",
                        "controllers.broker=false": "brokers.replicas", "upgrade.roll=other": "upgrade.roll",
                        "podUser=0": "podUser", "network.from=all": "from", "fullnameOverride=A.b": "fullnameOverride",
                        "declare.users[0].name=a,declare.users[0].password=b": "passwordSecret",
                        "declare.topics[0].name=a,declare.topics[0].replicas=4": "a has 4 replicas",
                        "declare.topics[0].name=a,config.apply.files=b": "not both",
                        f"{acl},declare.acls[0].topic=a,security.enabled=false": "declare.acls needs",
                        f"{acl},declare.acls[0].topik=a": "topik", acl: "topic", "declare.quotas[0].clientId=a": "clientId",
                        "networkPolicy=false,network.egress[0].ports[0].port=443": "need networkPolicy",
                        "security.peer.secret=a,security.server.secret=a": "must differ",
                        "security.peer.issuerRef.name=a,security.server.issuerRef.name=a": "must differ"}.items():
        refused(f"{RENDER} --set {value}", name)


def test_no_secret_is_in_a_config_map():
    assert ("Secret", "mq-settings") not in rendered("")
    for setting in ("config.link.old.sasl.password=hunter2", "config.link.old.ssl.key.pem=hunter2", "config.plugins.own.apiKey=hunter2",
                    "tieredStorage.url=s3://a,tieredStorage.settings.secret.access.key=hunter2",
                    "config.plugins.schema-decoder.registry.url=https://ann:hunter2@registry",
                    "'config.plugins.schema-decoder.registry.url=https://registry/?sig=hunter2'"):
        objects = rendered(f"--set {setting}")
        settings = tomllib.loads(base64.b64decode(objects["Secret", "mq-settings"]["data"]["mq.toml"]).decode())
        assert "hunter2" in str(settings) and "controllers" in settings and "hunter2" not in str(objects), setting
        assert {"secret": {"name": "mq-settings", "optional": True}} in pod_of(objects)["spec"]["volumes"][0]["projected"]["sources"]


def test_a_node_takes_the_settings_without_security():
    objects = rendered("--set security.enabled=false,outside.type=NodePort --set-json config.log.retention.bytes=50000000000")
    sh("cat > plain.toml", objects["ConfigMap", "mq"]["data"]["mq.toml"])
    words = " ".join(arguments(objects, "mq")).replace("(", "{").replace(")", "}").replace("/etc/mq/mq.toml", "plain.toml")
    printed = sh(f"NODE_ID=2 POD_NAME=mq-2 CPUS=1 ZONE= HOST_IP=127.0.0.1; mq {words} --print-config")
    assert "50000000000" in printed and "OUTSIDE=127.0.0.1:31002" in printed


def test_hooks_run_where_the_controllers_may_run():
    pod = rendered("--set 'controllers.nodeSelector.pool=mq,controllers.tolerations[0].key=mq'")["Pod", "mq-test"]["spec"]
    assert (pod["nodeSelector"], pod["tolerations"], pod["restartPolicy"]) == ({"pool": "mq"}, [{"key": "mq"}], "Never")


def test_only_one_set_rolls():
    for flags, wanted in ("", "mq"), (",upgrade.roll=mq-broker-b", "mq-broker-b"):
        objects = rendered("--set 'brokers.zones={a,b}' --set brokers.replicas=2" + flags)
        assert [name for (kind, name), item in objects.items()
                if kind == "StatefulSet" and not item["spec"]["updateStrategy"]["rollingUpdate"]["partition"]] == [wanted]


def test_objects_for_load_balancers_and_operators():
    objects = rendered("""--set outside.type=LoadBalancer,security.server.issuerRef.name=a,monitoring.podMonitor=true \
        --set-json 'outside.host="mq-{id}.example.org"' --set-file monitoring.rules=etc/monitoring/alerts.yml""")
    assert "--advertise=OUTSIDE=mq-$(NODE_ID).example.org:9094" in arguments(objects, "mq")
    assert {"mq-2.example.org", "mq-bootstrap.example.org"} < set(objects["Certificate", "mq-server"]["spec"]["dnsNames"])
    assert objects["PodMonitor", "mq"]["spec"]["podMetricsEndpoints"][0]["tlsConfig"]["ca"]["secret"]["name"] == "mq-server-tls"
    assert objects["PrometheusRule", "mq"]["spec"] == yaml.safe_load(sh("cat etc/monitoring/alerts.yml"))


def test_a_number_that_helm_would_round_needs_quotes():
    largest = 2**63 - 1
    refused(f"{RENDER} -f -", "log.retention.ms: Helm rounds", f"config: {{log.retention.ms: {largest}}}")
    refused(f"{RENDER} -f -", "flush.ms: Helm rounds", json.dumps({"declare": {"topics": [{"name": "a", "config": {"flush.ms": largest}}]}}))
    objects = rendered("--set security.enabled=false", {"config": {"log.retention.ms": str(largest)}})
    sh("grep retention > large.toml", objects["ConfigMap", "mq"]["data"]["mq.toml"])
    assert str(largest) in sh("mq serve --config large.toml --print-config | grep log.retention.ms")


def test_a_roll_pauses_on_every_version():
    for version, delay in {"1.28.0": 30, "v1.33.5-eks-1": 30, "v1.34.0-gke.1": None, "1.35.0": None}.items():
        objects = rendered(f"--kube-version {version}")
        assert objects["StatefulSet", "mq"]["spec"]["minReadySeconds"] == 30
        assert pod_of(objects)["spec"]["containers"][0]["readinessProbe"].get("initialDelaySeconds") == delay, version


def test_scaling_restarts_no_pod():
    for version in "1.30.0", "1.34.0":
        one, two = (rendered(f"--kube-version {version} --set brokers.replicas={count}") for count in (1, 2))
        for name in "mq", "mq-broker":
            assert pod_of(one, name) == pod_of(two, name), (version, name)


def test_openshift_assigns_the_ids():
    openshift = "--api-versions security.openshift.io/v1"
    for flags, user, wanted in ("", "auto", 9092), (openshift, "auto", None), ("", "assigned", None), (openshift, 1000650000, 1000650000):
        objects = rendered(flags, {"podUser": user})
        for pod in pod_of(objects), objects["Pod", "mq-test"]:
            context = pod["spec"]["securityContext"]
            assert [context.get(key) for key in ("runAsUser", "runAsGroup", "fsGroup")] == [wanted] * 3 and context["runAsNonRoot"]


def test_policies_allow_the_own_pods_and_what_is_listed():
    objects = rendered("")
    assert "from" not in objects["NetworkPolicy", "mq"]["spec"]["ingress"][0] and ("NetworkPolicy", "mq-egress") not in objects
    for network in example("Restricted namespaces")["network"], {"from": [], "egress": []}:
        objects = rendered("", {"network": network})
        node, hook = pod_of(objects), objects["Pod", "mq-test"]
        (own, *others), (peers,) = (rule["from"] for rule in objects["NetworkPolicy", "mq"]["spec"]["ingress"])
        assert others == network["from"] and selects(own, node) and selects(own, hook) and selects(peers, node) and not selects(peers, hook)
        policy = objects["NetworkPolicy", "mq-egress"]["spec"]
        nodes, names, *others = policy["egress"]
        assert others == network["egress"] and selects(policy, node) and selects(policy, hook) and selects(nodes["to"][0], node)
        assert {"port": 53, "protocol": "UDP"} in names["ports"]


def test_a_parent_chart_names_it_and_turns_it_off():
    parent = {"apiVersion": "v2", "name": "parent", "version": "1.0.0",
              "dependencies": [{"name": "mq", "version": "*", "condition": "mq.enabled"}]}
    sh("mkdir -p parent/charts; cp -r etc/helm parent/charts/mq; cat > parent/Chart.yaml", json.dumps(parent))
    values = {"enabled": True, "image": "mq", "fullnameOverride": "mq", "brokers": {"replicas": 1}, "outside": {"type": "NodePort"},
              "monitoring": {"podMonitor": True, "rules": "groups: []"}, "security": {"server": {"issuerRef": {"name": "a"}}},
              "network": {"egress": []}}
    assert objects_of(sh("helm template shop parent -f -", json.dumps({"mq": values}))) == rendered("", values)
    assert not sh("helm template shop parent --set mq.enabled=false")


def test_declarations_change_only_the_pods_of_brokers():
    flags = "--set controllers.broker=false,brokers.replicas=3"
    before, after = rendered(flags), rendered(flags, example("Declared topics and users"))
    assert [key for key in after if after[key] != before[key]] == [("StatefulSet", "mq-broker")]
    pod = pod_of(after, "mq-broker")
    [folder] = [mount["mountPath"] for mount in pod["spec"]["containers"][0]["volumeMounts"] if mount["name"] == "declared"]
    [(file, password)] = [volume["projected"]["sources"] for volume in pod["spec"]["volumes"] if volume["name"] == "declared"]
    assert f"--set=apply.files={folder}/{file['downwardAPI']['items'][0]['path']}" in arguments(after, "mq-broker")
    assert password["secret"] == {"name": "billing", "items": [{"key": "password", "path": "password-0"}]}
    users = tomllib.loads(pod["metadata"]["annotations"]["mq/declared"])["user"]
    assert users == [{"name": "billing", "password_file": f"{folder}/password-0"}]


def test_a_node_creates_what_the_manual_declares():
    values = example("Declared topics and users")
    values["declare"]["topics"].append({"name": "nested", "config": {"retention": {"bytes": 50_000_000_000}}})
    file = pathlib.Path("cluster.toml").absolute()
    file.write_text(pod_of(rendered("", values))["metadata"]["annotations"]["mq/declared"].replace("/etc/mq-declared", str(file.parent)))
    sh("printf a-password > password-0; chmod 440 password-0")
    settings = f"apply.files={file}", "authorizer.class.name=StandardAuthorizer", "super.users=User:ANONYMOUS"
    with Node(*(f"--set={setting}" for setting in settings)) as node:
        for command, text in {"topic list": "invoices", "config get -t nested retention.bytes": "50000000000", "user list": "billing",
                              "acl list": "invoices", "quota list": "billing"}.items():
            until(f"mq {command} -b 127.0.0.1:{node.port} | grep {text}", 60)


@functools.cache
def start_api_server_once():
    sh(f"ip address add {kubernetes_node.HOST}/32 dev lo")
    kubernetes_node.start_api_server()


def test_an_upgrade_keeps_the_name():
    start_api_server_once()
    chart = "etc/helm -n names --set image=mq"
    sh(f"helm install shop {chart} --create-namespace --set fullnameOverride=log; helm install other {chart}")
    for flags in "", ",fullnameOverride=new", ",upgrade.newCluster=log":
        refused(f"helm upgrade shop {chart}{flags}", "set fullnameOverride=log;")
    refused(f"helm upgrade other {chart},fullnameOverride=new", "set fullnameOverride=other;")
    sh(f"helm upgrade shop {chart},fullnameOverride=log")
    sh(f"helm upgrade shop {chart},fullnameOverride=new,upgrade.newCluster=new && kubectl get -n names statefulset new")


def test_an_upgrade_keeps_the_user():
    start_api_server_once()
    upgrade = "helm upgrade --install mq etc/helm -n users --create-namespace --set image=mq"
    for user, wanted in (1000650000, 1000650000), ("assigned", None):
        sh(f"{upgrade},podUser={user}")
        objects = objects_of(json.loads(sh(f"{upgrade},podUser=auto,brokers.replicas=1 -o json"))["manifest"])
        for name in "mq", "mq-broker":
            assert pod_of(objects, name)["spec"]["securityContext"].get("runAsUser") == wanted
        sh("helm uninstall mq -n users")


def test_a_restricted_namespace_with_a_quota_admits_every_pod():
    start_api_server_once()
    kubernetes_node.start_controllers("statefulset,job,serviceaccount,resourcequota")
    until("kubectl get serviceaccount default")
    sh("""kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
          kubectl create quota all --hard=requests.cpu=9,requests.memory=9Gi,limits.cpu=9,limits.memory=9Gi""")
    until("kubectl get quota all -o jsonpath={.status.used} | grep cpu")
    limited = {"resources": {"limits": {"cpu": 1, "memory": "1Gi"}}}
    values = {"image": "mq", "fullnameOverride": "log", "podUser": "assigned", "controllers": limited, "brokers": {**limited, "replicas": 1},
              **example("Declared topics and users"), **example("Restricted namespaces")}
    sh("helm install shop etc/helm -f -", json.dumps(values))
    until("kubectl get pod log-0 log-1 log-2 log-broker-100")
    upgrade = json.loads(sh("helm upgrade shop etc/helm --reuse-values --set brokers.replicas=0 --dry-run=server -o json"))
    sh("kubectl create -f -", "\n---\n".join(hook["manifest"] for hook in upgrade["hooks"]))
    until("kubectl get pod log-test && kubectl get pods -l app.kubernetes.io/name=mq,app.kubernetes.io/instance=log | grep log-check-empty")
