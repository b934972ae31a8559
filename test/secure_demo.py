"""`./dev run --secure`: secures a cluster with `mq security init`, and shows what a user may and may not do."""
import os
import shlex
import shutil
import subprocess
import sys

from demo import MQ, ROOT, Nodes, run, say

FILES = ROOT / "mq-secure"


class SecureNodes(Nodes):
    """Each run makes a new cluster in mq-secure/. Its profile is kept there too, so the user's own profiles stay as they are."""
    scheme = "https"

    def log_path(self, number):
        return FILES / f"node-{number}.log"

    def start(self, number):
        if not self.running:
            self.data = FILES
            shutil.rmtree(FILES, ignore_errors=True)
            os.environ["XDG_CONFIG_HOME"] = str(FILES / "config")
            run(f"mq security init -d {FILES.name} {self.brokers.replace(',', ' ')}", check=True)
        command = [MQ, "serve", "--config", FILES / f"node-{number}/mq.toml", "--set=http.tls=true", *self.flags(number)]
        with open(self.log_path(number), "ab") as log:
            self.running[number] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=log, start_new_session=True)


def refused(command):
    if run(command).returncode == 0:
        sys.exit("dev: that command should have been refused")


def show_security(nodes):
    say("\nThe first admin creates a topic and a user who may only write to it:")
    del os.environ["MQ_BROKERS"]
    os.environ["MQ_PROFILE"] = "secure"
    run("mq cluster health --wait 60", check=True)
    run("mq topic create orders -p 3", check=True)
    run(f"(umask 077; od -An -N16 -tx8 /dev/urandom | tr -d ' ' > {FILES.name}/shop.password)", check=True)
    run(f"mq user add shop < {FILES.name}/shop.password", check=True)
    run("mq acl add --allow-principal shop --producer --topic orders", check=True)
    run(f"mq profile add shop -b {nodes.brokers} -X security.protocol=sasl_ssl -X ssl.ca.location={shlex.quote(str(FILES / 'ca.pem'))} "
        "-X sasl.mechanism=SCRAM-SHA-256 -X sasl.username=shop", check=True)
    as_shop = f"MQ_PASSWORD=$(cat {FILES.name}/shop.password) mq"
    run(f"seq 1000 | {as_shop} produce orders --profile shop", check=True)
    run("mq topic count orders", check=True)

    say("\nEverything else is refused, with the reason:")
    refused(f"{as_shop} consume orders -e --profile shop")
    refused("mq acl check --as shop --op read --topic orders")
    refused("MQ_PASSWORD=guess mq topic list --profile shop")
    refused(f"mq topic list -b 127.0.0.1:{nodes.ports[0]}")
    run(f"grep -h audit- {FILES.name}/node-*.log | tail -4")

    say("\nThe certificates are renewed without a restart:")
    run(f"mq security renew -d {FILES.name}", check=True)
    run("mq doctor")
    say(f"""
What to try next:
  build/mq topic list --command-config {FILES.name}/admin.properties
  kcat -F {FILES.name}/admin.conf -L
  curl --cacert {FILES.name}/ca.pem -u "$(cat {FILES.name}/node-1/first-admin)" https://127.0.0.1:{nodes.http_ports[0]}/topics
  build/mq help security""")
