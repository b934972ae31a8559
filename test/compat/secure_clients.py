#!/usr/bin/env python3
"""Java, franz-go, librdkafka and kcat use a cluster of `mq security init` as different users, while leaders die and certificates change.

    secure_clients.py DIR      DIR has the jars of Kafka's tools; java and go in PATH
"""
import pathlib
import subprocess
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS / "cluster"))
from secure_cluster_test import Client, kcat_and_librdkafka, serve_through_a_kill_and_a_renewal  # noqa: E402


def java(cluster, jars):
    logging = cluster.sh.home / "log4j2.properties"  # by default, errors go to stdout with the records
    logging.write_text("appender.e.type=Console\nappender.e.name=E\nappender.e.target=SYSTEM_ERR\nrootLogger=ERROR,E\n")

    def tool(name, user, topic):
        settings = cluster.sh.home / f"{user}.properties"
        admins = (cluster.files / "admin.properties").read_text()
        settings.write_text(admins.partition("username=")[0] + f'username="{user}" password="{user}-secret";\n')
        return (f"java -XX:TieredStopAtLevel=1 -Dlog4j2.configurationFile={logging} -cp '{jars}/*' org.apache.kafka.tools.{name} "
                f"--bootstrap-server {cluster.brokers} --command-config {settings} --topic {topic}")

    return Client("java", lambda user, topic: tool("ConsoleProducer", user, topic) + " --message-send-max-retries 1000 --timeout 5 >&2",
                  lambda user, topic, count: tool("consumer.ConsoleConsumer", user, topic) + f" --group {user} --from-beginning --max-messages {count}")


def franz_go(cluster):
    program = cluster.sh.home / "secure"
    subprocess.run(["go", "build", "-o", program, "./secure"], cwd=TESTS / "eos/franz", check=True, timeout=600)

    def line(user, topic, count=""):
        return f"MQ_PASSWORD={user}-secret {program} {cluster.brokers} {cluster.authority} {user} {topic} {count}"

    return Client("franz", line, line)


def main(jars):
    serve_through_a_kill_and_a_renewal(lambda cluster: [java(cluster, jars), franz_go(cluster), *kcat_and_librdkafka(cluster)])
    print("ok")


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve()) if len(sys.argv) == 2 else __doc__)
