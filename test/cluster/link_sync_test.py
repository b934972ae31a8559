"""A link logs in to its source, and copies topics, settings, ACLs and quotas."""
import os
import time

from support.certificates import Authority, replace
from support.links import LINK, WITHIN, create_link, linked_topic, target_node, wait_copied, wait_topic
from support.logins import ADMIN, Issuer, SaslNode, flags, password_flags, property_flags
from support.node import Node
from support.wire import eventually

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS;User:admin"}


def setting(node, topic, key):
    return node.mq("config", "get", "-t", topic, key).stdout.strip()


def wait_output(node, words, text):
    assert eventually(lambda: text in node.mq(*words.split(), check=False).stdout, WITHIN, 0.3), (node.mq(*words.split(), check=False), node.log())


def wait_failing(target, reason):
    def is_reported():
        row = linked_topic(target, "t")
        return row["lag_records"] is None and reason in (row["problem"] or "")
    assert eventually(is_reported, WITHIN, 0.2), linked_topic(target, "t")


def test_topics_settings_acls_and_quotas_are_copied_but_no_deletion_of_a_topic():
    with Node(*flags({**AUTHORIZER, "log.retention.hours": 720, "message.max.bytes": 500_000})) as source, \
            target_node(source, *flags({**AUTHORIZER, "message.max.bytes": 1000})) as target:
        source.mq("topic", "create", "t", "-c", "min.insync.replicas=1", "-c", "segment.ms=1h", "-c", "unclean.leader.election.enable=true")
        source.mq("produce", "t", input=os.urandom(5000).hex())
        source.mq("topic", "create", "own", "excluded")
        target.mq("topic", "create", "own")
        for topic in "t", "own", "excluded":
            source.mq("acl", "add", "--allow", "ann", "--op", "read", "-t", topic)
        source.mq("acl", "add", "--deny", "User:*", "--op", "write", "-t", "t")
        source.mq("quota", "set", "--user", "ann", "producer_byte_rate=4321")
        source.mq("user", "add", "ann", input="ann-secret\n")

        plan = create_link(target, excluded_topics=["ex.*"], dry_run=True)
        assert [row["topic"] for row in plan["topics"]] == ["t"] and plan["acls"] == ["Allow User:ann Read on Topic:t"], plan
        assert {row["name"] for row in plan["not_copied"]} == {
            "own", "min.insync.replicas", "unclean.leader.election.enable", "Deny User:* Write on Topic:t"}, plan
        assert plan["topics"][0]["bytes"] > 0, plan
        assert plan["missing_users"] == ["ann"] and not plan["missing_rights"] and not target.api.items("/links")

        create_link(target, excluded_topics=["ex.*"])
        wait_copied(source, target, "t")
        assert "ann" in target.mq("acl", "list").stdout and "4321" in target.mq("quota", "list").stdout
        assert [setting(target, "t", key) for key in ("retention.ms", "segment.ms", "max.message.bytes")] == ["2592000000", "3600000", "500000"]
        assert setting(target, "own", "retention.ms") == "604800000"

        source.mq("acl", "remove", "--principal", "ann", "--yes")
        source.mq("topic", "partitions", "add", "t", "3")
        source.mq("config", "set", "-t", "t", "retention.ms=-1")
        source.mq("quota", "set", "--user", "ann", "producer_byte_rate=5432")
        wait_output(target, "config get -t t retention.ms", "-1")
        wait_output(target, "quota list", "5432")
        wait_copied(source, target, "t")
        source.mq("topic", "delete", "t", "--yes")
        source.mq("topic", "create", "later")
        wait_topic(target, "later", state="following")
        assert linked_topic(target, "t") and not linked_topic(target, "excluded") and "ann" not in target.mq("acl", "list").stdout


def test_a_copy_that_the_patterns_no_longer_match_still_gets_partitions_and_settings():
    with Node() as source, target_node(source) as target:
        source.mq("topic", "create", "first", "second")
        for topic in "first", "second":
            create_link(target, topics=[topic])
            wait_topic(target, topic, state="following")
        source.mq("config", "set", "-t", "first", "retention.ms=-1")
        source.mq("topic", "partitions", "add", "first", "3")
        wait_topic(target, "first", partitions=4, lag_records=0)
        wait_output(target, "config get -t first retention.ms", "-1")


def test_no_topic_is_copied_without_its_acls():
    with Node(*flags(AUTHORIZER)) as source, target_node(source) as target:
        create_link(target)
        source.mq("acl", "add", "--allow", "ann", "--op", "read", "-t", "t")
        source.mq("topic", "create", "t")
        assert eventually(lambda: "no authorizer" in str(target.api.get(f"/links/{LINK}")["problems"]), WITHIN, 0.2)
        refused = target.mq("link", "create", LINK, "--topics", ".*", check=False)
        assert refused.returncode != 0 and "--no-acls" in refused.stderr and not linked_topic(target, "t"), refused
        target.mq("link", "create", LINK, "--topics", ".*", "--no-acls")
        wait_topic(target, "t", state="following")


def test_a_login_over_tls_lacks_rights_loses_them_and_recovers():
    with SaslNode({**AUTHORIZER, "listener.security.protocol.map": "CLIENT:SASL_SSL", "connections.max.reauth.ms": 4000}, start=False) as source:
        authority, trusted = Authority(source.base), source.base / "trusted.pem"
        source.settings.update({"ssl.keystore.type": "PEM", "ssl.keystore.location": authority.issue()})
        source.start()

        def admin(words, **options):
            tls = property_flags({"security.protocol": "sasl_ssl", "ssl.ca.location": authority.path})
            source.mq(*words.split(), login=password_flags(*ADMIN) + tls, **options)

        admin("user add link", input="link-secret\n")
        admin("topic create t")
        admin("acl add --allow link --op describe -t t")
        replace(trusted, Authority(source.base, "stranger").path)
        table = {"security.protocol": "SASL_SSL", "ssl.ca.location": trusted, "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "link"}
        with target_node(source, table=table, environment={"MQ_CFG_LINK_OLD_SASL_PASSWORD": "link-secret"}) as target:
            assert "TLS handshake failed" in target.mq("link", "create", LINK, "--topics", "t", check=False).stderr
            replace(trusted, authority.path)
            plan = create_link(target, dry_run=True)
            assert {right.split(":")[0] for right in plan["missing_rights"]} == {
                "Read on Topic", "DescribeConfigs on Topic", "Describe on Cluster", "Alter on Cluster", "DescribeConfigs on Cluster"}, plan
            assert plan["refusals"] and not plan["topics"]

            admin("acl add --allow link --op read --op describe-configs -t t")
            create_link(target, acls=False)
            wait_topic(target, "t", lag_records=0)
            admin("acl add --deny link --op read -t t")
            wait_failing(target, "")
            wait_output(target, "cluster health", "link-failing")
            admin("produce t", input="a\n")
            admin("acl remove --deny link --op read -t t --yes")
            wait_output(target, "consume t -e", "a\n")

            admin("user passwd link", input="changed\n")
            wait_failing(target, "login failed")
            admin("user passwd link", input="link-secret\n")
            wait_topic(target, "t", lag_records=0, problem=None)

            shown = target.mq("serve", *target.arguments, "--print-config").stdout + target.mq("config", "list", "--broker", "1").stdout
            target.stop()
            assert "link.sync.interval.ms" in shown and "link-secret" not in shown
            assert not [path for path in target.base.rglob("*") if path.is_file() and b"link-secret" in path.read_bytes()]


def test_a_token_expires_and_its_file_is_renewed():
    with Issuer() as issuer, SaslNode({**issuer.settings(), "connections.max.reauth.ms": 3000}) as source:
        source.mq("topic", "create", "t")
        token = source.base / "token"
        token.write_text(issuer.token())
        table = {"security.protocol": "sasl_plaintext", "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.file": token}
        with target_node(source, table=table) as target:
            create_link(target)
            wait_topic(target, "t", lag_records=0)
            token.write_text(issuer.token(exp=time.time() - 600))
            wait_failing(target, "login failed")
            source.mq("produce", "t", input="a\n")
            token.write_text(issuer.token() + "\r\n", encoding="utf-16")
            wait_copied(source, target, "t")


def test_a_wrong_table_stops_the_start_and_shows_no_secret():
    start = '[link.old]\nbootstrap.servers = ["127.0.0.1:1"]\n'
    with Node(start=False) as node:
        def check(name, text):
            (node.base / name).write_text(text)
            return node.mq("serve", "--config", str(node.base / name), "--check-config", check=False)

        for text, message in [
            ("[link.old]\n", "needs bootstrap.servers"),
            (start.replace("old", "Old"), "lower-case"),
            (start.replace("servers", "server"), "use bootstrap.servers"),
            (start.replace("127", "ssl://ann:hunter2@127"), "HOST:PORT"),
            (start + 'sasl.password = "hunter2"', "no effect with security.protocol=plaintext"),
            (start + "sasl.password = hunter2", "mq.toml:3"),
            (start + 'sasl.jaas.config = "hunter2"', "use sasl.username"),
            (start + 'security.protocol = "sasl_ssl"\nsasl.mechanism = "AWS_MSK_IAM"', "must be PLAIN"),
            (start + 'security.protocol = "sasl_ssl"\nsasl.mechanism = "GSSAPI"', "needs sasl.kerberos.keytab"),
            (start + 'security.protocol = "sasl_ssl"\nsasl.mechanism = "GSSAPI"\nsasl.kerberos.keytab = "absent"', "cannot read the keytab"),
            (start + f'security.protocol = "ssl"\nssl.ca.location = "{node.base}/missing.pem"', "missing.pem"),
        ]:
            result = check("mq.toml", text)
            assert result.returncode == 2 and message in result.stderr and "hunter2" not in result.stderr, (text, result)
        assert check("mq.toml", start).returncode == 0
        assert "[link.old]: bootstrap.servers is missing" in check("server.properties", "link.old.client.id=a\n").stderr
