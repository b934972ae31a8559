"""A node with users and an authorizer."""
import json
import shlex

from support.node import Node, free_port
from support.wire import eventually

AUTHORIZER = ("--set", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
QUICK = ("--set", "offsets.topic.num.partitions=1", "--set", "group.initial.rebalance.delay.ms=0", "--set", "durability=page-cache")
PASSWORD = "pw-of-every-test-user"


class Guarded(Node):
    """A node with ACLs. Commands run as the super user unless `user` names another."""

    def __init__(self, *arguments):
        super().__init__(*AUTHORIZER, *QUICK, *arguments, start=False)
        self.sasl_port = free_port()
        admin = self.base / "admin"
        admin.write_text(f"admin:{PASSWORD}\n")
        admin.chmod(0o600)
        self.environment["MQ_PASSWORD"] = PASSWORD
        self.arguments += ["--listen", f"SASL_PLAINTEXT=127.0.0.1:{self.sasl_port}",
                           "--set", "super.users=User:CN=ops,O=a b; User:admin", "--set", f"bootstrap.admin.file={admin}"]
        self.start()
        assert eventually(lambda: self.run("topic list", check=False).returncode == 0, 30), self.log()

    def run(self, line, user="admin", **options):
        login = ["-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=SCRAM-SHA-256", "-X", f"sasl.username={user}"]
        return self.mq(*shlex.split(line), "-b", f"127.0.0.1:{self.sasl_port}", *login, **options)

    def add_users(self, *users):
        for user in users:
            self.run(f"user add {shlex.quote(user)}", input=PASSWORD + "\n")

    def denied(self, line, user, **options):
        result = self.run(line, user, check=False, **options)
        assert result.returncode == 4, (line, user, result.returncode, result.stderr)
        return result.stderr

    def audit(self, event):
        lines = (json.loads(line) for line in self.log_path.read_text().splitlines() if line.startswith("{"))
        return [line for line in lines if line["event"] == f"audit-{event}"]
