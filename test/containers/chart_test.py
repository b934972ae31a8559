"""What the chart renders and refuses, without a cluster."""
import yaml
from images import refused, sh

RENDER = "helm template mq etc/helm --set image=mq"


def rendered(flags):
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(sh(f"{RENDER} {flags}")) if item}


def arguments(objects, name):
    return objects["StatefulSet", name]["spec"]["template"]["spec"]["containers"][0]["args"]


def test_two_renderings_are_equal():
    line = f"{RENDER} --set brokers.replicas=12,outside.type=NodePort"
    assert sh(line) == sh(line)
    sh("helm lint --strict etc/helm --set image=mq")


def test_wrong_values_are_refused_by_name():
    for value, name in {"broker.replicas=1": "broker", "controllers.storage.sise=1Gi": "sise", "controllers.replicas=2": "replicas",
                        "image=": "image is not set", "config.node.id=7": "config.node.id", "outside.type=LoadBalancer": "outside.host",
                        "controllers.broker=false": "brokers.replicas", "upgrade.roll=other": "upgrade.roll",
                        "security.peer.secret=a,security.server.secret=a": "must differ",
                        "security.peer.issuerRef.name=a,security.server.issuerRef.name=a": "must differ"}.items():
        refused(f"{RENDER} --set {value}", name)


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
