"""Kerberos logins of Java, kcat, mq's commands and links, with a real KDC."""
import signal
import subprocess
import time

from support.certificates import Authority
from support.kerberos import BROKER, PARTNER, REALM, Kdc, Ticket, jaas
from support.links import JAVA, KafkaNode, create_link, kafka_jars, target_node
from support.logins import Client, flags
from support.node import MQ, Node, free_port
from support.tls import expect_log
from support.wire import eventually

LOGIN = "-X security.protocol=sasl_plaintext -X sasl.mechanism=GSSAPI"


def broker(kdc, settings=None):
    """Kerberos is at `secure_port`, and node.mq() needs no login."""
    node = Node(start=False)
    node.secure_port = free_port()
    node.arguments = ["--listen", f"SASL_PLAINTEXT=127.0.0.1:{node.secure_port}", "--advertise", f"SASL_PLAINTEXT=localhost:{node.secure_port}",
                      *flags({"sasl.enabled.mechanisms": "GSSAPI", "sasl.kerberos.keytab": kdc.broker_keytab, **(settings or {})})]
    kdc.sh.environment["MQ_BROKERS"] = f"localhost:{node.secure_port}"
    return node.start()


def write_properties(path, properties):
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
    return path


def link_table(port, keytab):
    return {"bootstrap.servers": f"localhost:{port}", "security.protocol": "sasl_plaintext", "sasl.mechanism": "GSSAPI", "sasl.kerberos.keytab": keytab}


def expect_records(node, text):
    assert eventually(lambda: node.mq("consume", "t", "-e", check=False).stdout == text, 90, 0.3), node.log()


def test_clients_produce_and_consume_under_acls_with_kafkas_settings():
    with Kdc() as kdc, Node(start=False) as node:
        sh, authority = kdc.sh, Authority(kdc.sh.home)
        ports = {"SASL_PLAINTEXT": node.port, "SASL_SSL": free_port()}
        listeners = ",".join(f"{name}://127.0.0.1:{port}" for name, port in ports.items())
        (sh.home / "jaas.conf").write_text(f"KafkaServer {{ {jaas('absent', BROKER)} }};\nsasl_ssl.KafkaServer {{ {jaas(kdc.broker_keytab, BROKER)} }};")
        file = write_properties(sh.home / "server.properties", {
            "listeners": listeners, "advertised.listeners": listeners.replace("127.0.0.1", "localhost"), "log.dirs": node.data,
            "sasl.enabled.mechanisms": "GSSAPI", "sasl.mechanism.inter.broker.protocol": "GSSAPI", "sasl.kerberos.service.name": "kafka",
            "listener.name.sasl_plaintext.gssapi.sasl.jaas.config": jaas(kdc.broker_keytab, BROKER),
            "sasl.kerberos.principal.to.local.rules": "RULE:[2:$1-$2](Shop-.*)s/-.*//L,DEFAULT",
            "ssl.keystore.location": authority.issue(hosts="DNS:localhost"), "authorizer.class.name": "AclAuthorizer", "super.users": "User:admin",
            "group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1})
        node.environment |= {"KRB5_CONFIG": "absent",
                             "KAFKA_OPTS": f"-Djava.security.auth.login.config={sh.home}/jaas.conf -Djava.security.krb5.conf={kdc.config}"}
        node.command = lambda: [MQ, "serve", "--kafka-env", "--config", file]
        node.start()
        admin = f"-b localhost:{node.port} {LOGIN} -X sasl.kerberos.keytab={kdc.add('admin')}"
        sh(f"mq topic create hidden {' '.join(ports)} -p 1 {admin}")
        sh(f"mq acl add --allow-principal shop --producer --consumer --prefix --topic SASL --group g {admin}")
        keytab = kdc.add("Shop/till")
        java = f"{' '.join(JAVA)} -Djava.security.krb5.conf={kdc.config} -cp '{kafka_jars()}/*' org.apache.kafka.tools"
        for name, port in ports.items():
            address, has_tls = f"localhost:{port}", name == "SASL_SSL"
            write_properties(sh.home / "p", {
                "bootstrap.servers": address, "security.protocol": name, "sasl.kerberos.service.name": "kafka", "sasl.jaas.config": jaas(keytab, "Shop/till"),
                **({"ssl.truststore.type": "PEM", "ssl.truststore.location": authority.path} if has_tls else {})})
            cached = f"-b {address} -X security.protocol={name} -X sasl.mechanism=GSSAPI" + has_tls * f" -X ssl.ca.location={authority.path}"
            kcat = f"kcat {cached} -X sasl.kerberos.min.time.before.relogin=0"
            sh(f"echo 1 | {java}.ConsoleProducer --bootstrap-server {address} --topic {name} --command-config p")
            sh(f"echo 2 | mq produce {name} --command-config p")
            sh.refuses(f"mq topic list {cached}", 4, "run kinit")
            sh(f"kinit -k -t {keytab} Shop/till && echo 3 | {kcat} -P -t {name} && echo 4 | mq produce {name} {cached}")
            for reader in (f"{java}.consumer.ConsoleConsumer --bootstrap-server {address} --command-config p --group g1 --from-beginning --max-messages 4 --topic",
                           f"{kcat} -C -e -t", f"mq consume -e {cached}", "mq consume -e -g g2 --command-config p", "mq kcat -F p -C -e -t"):
                assert sh(f"{reader} {name}") == "1\n2\n3\n4\n", reader
            sh(f"echo x | {kcat} -P -t hidden", 1)
            sh(f"mv tickets other && echo 5 | mq produce {name} {cached} -X sasl.kerberos.ticket.cache=other")
            sh.refuses("mq consume hidden -e --command-config p", 4, "TOPIC_AUTHORIZATION_FAILED")
        assert not (node.data / "admin.password").exists()


def test_who_is_admitted_and_what_the_log_says_of_the_others():
    with Kdc() as kdc, broker(kdc, {"sasl.kerberos.principal.to.local.rules": f"RULE:[1:$1@$0](bob@{PARTNER})s/@.*//,DEFAULT"}) as node:
        def expect_refusal(ticket, cause, **options):
            assert not ticket.is_admitted(node.secure_port, **options)
            expect_log(node, cause)

        kdc.become("ann")
        for version in None, 0, 1:
            for is_mutual in False, True:
                assert Ticket(is_mutual=is_mutual).is_admitted(node.secure_port, version=version), node.log()
        expect_refusal(Ticket(), "security layer", layer=4)
        ticket = Ticket()
        assert ticket.is_admitted(node.secure_port)
        expect_refusal(ticket, "replay")
        kdc.add("web/localhost")
        kdc.sh(f"kadmin.local ktadd -k {kdc.broker_keytab} web/localhost")
        expect_refusal(Ticket("web/localhost"), "web/localhost")
        kdc.become(f"bob@{PARTNER}")
        assert Ticket().is_admitted(node.secure_port)
        kdc.become(f"ann@{PARTNER}")
        expect_refusal(Ticket(), f"'ann@{PARTNER}' no user name")
        for token in b"", b"\0ann\0secret", ticket.token[:200]:
            with Client(node.secure_port) as client:
                assert client.handshake("GSSAPI") == 0 and client.step(token)[0] == 58 and not client.is_served()


def test_the_authorization_id_gains_no_right():
    with Kdc() as kdc, broker(kdc, {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin;User:kafka"}) as node:
        def may_see_acls(client):
            return client.call("DescribeAcls", 1, resourceTypeFilter=1, patternTypeFilter=1, operation=1, permissionType=1).errorCode == 0
        for user in "admin", "ann":
            kdc.become(user)
            for name in "", "admin", f"admin@{REALM}", "kafka/localhost", BROKER:
                assert Ticket().is_admitted(node.secure_port, act_as=name)
                assert Ticket().is_admitted(node.secure_port, act_as=name, check=may_see_acls) == (user == "admin")


def test_a_key_of_the_own_principal_counts_under_any_version():
    with Kdc() as kdc:
        kdc.add("kafka/other")
        kdc.sh(f"kadmin.local cpw -pw secret {BROKER} && kadmin.local ktadd -k shared kafka/other")
        kdc.sh(f"printf '%s\\n' 'addent -password -p {BROKER} -k 1 -e aes256-cts' secret 'wkt shared' | ktutil")
        with broker(kdc, {"sasl.kerberos.keytab": kdc.sh.home / "shared", "sasl.kerberos.principal": BROKER}) as node:
            kdc.become("ann")
            assert Ticket().is_admitted(node.secure_port)
            assert not Ticket("kafka/other").is_admitted(node.secure_port)


def test_librdkafka_takes_the_cached_ticket_beside_settings_without_effect():
    with Kdc() as kdc, broker(kdc) as node:
        node.mq("topic", "create", "t")
        kcat = f"mq kcat -L -b $MQ_BROKERS {LOGIN} -X sasl.kerberos.keytab=none"
        kdc.sh.refuses(kcat, 1, "cannot read the keytab none")
        kdc.become("ann")
        for line in (kcat, f"mq produce t {LOGIN} -X sasl.kerberos.keytab=/dev/null <<< x",
                     f"KAFKA_OPTS=-Djava.security.auth.login.config=f mq produce t {LOGIN} <<< x"):
            assert f"cached ticket of 'ann@{REALM}'" in kdc.sh.run(line)[1]
        kdc.sh(f"{kcat} -X sasl.kerberos.kinit.cmd=true")


def test_a_replay_is_refused_after_a_crash_and_without_a_usable_file():
    with Kdc() as kdc, broker(kdc) as node:
        kdc.become("ann")
        ticket = Ticket()
        assert ticket.is_admitted(node.secure_port)
        node.process.kill()
        node.process.wait()
        assert not ticket.is_admitted(node.start().secure_port)
        for target in "/dev/full", ".":
            kdc.sh(f"ln -sfn {target} {node.data}/.kerberos-replays")
            ticket = Ticket()
            assert ticket.is_admitted(node.secure_port) and not ticket.is_admitted(node.secure_port), node.log()
        assert eventually(lambda: "replay-cache-failed" in node.log())


def test_commands_give_up_on_a_silent_kdc():
    with Kdc() as kdc, broker(kdc) as node:
        kdc.become("ann")
        kdc.process.send_signal(signal.SIGSTOP)
        for login in LOGIN, f"{LOGIN} -X sasl.kerberos.keytab=ann.keytab":
            for command in "topic list --request-timeout 3s", "kcat -L -m 3":
                kdc.sh.refuses(f"mq {command} -b localhost:{node.secure_port} {login}", 1 if "kcat" in command else 4, "no Kerberos ticket within 3000 ms")


def test_a_named_login_is_not_replaced_by_the_cached_ticket():
    with Kdc() as kdc, broker(kdc, {"sasl.kerberos.principal.to.local.rules": "RULE:[1:$1](ann)"}) as node:
        sh = kdc.sh
        node.mq("topic", "create", "t", "-p", "1")
        kdc.become("admin")
        kinit = f"{LOGIN} -X 'sasl.kerberos.kinit.cmd=kinit -k -t {kdc.add('ann')} ann'"
        sh.refuses(f"mq topic list {kinit}", 2, "does not run sasl.kerberos.kinit.cmd")
        sh(f"echo x | mq produce t {kinit} && mq topic list {kinit} -X sasl.kerberos.principal=ann")
        for options, code in ("useKeyTab=true", 2), ('useKeyTab=false keyTab="ann.keytab"', 2), ("useTicketCache=true", 0):
            write_properties(sh.home / "p", {"security.protocol": "SASL_PLAINTEXT", "sasl.jaas.config": f"Krb5LoginModule required {options};"})
            assert ("needs keyTab" in sh.run("mq topic list --command-config p", code)[1]) == bool(code)
        sh.refuses(f"echo '[libdefaults' > broken && KRB5_CONFIG=broken mq topic list {LOGIN}", 4, "cannot load broken")


def test_an_expired_ticket_is_refused_and_keytabs_give_new_ones():
    lifetime, skew = 10, 4
    with Kdc(skew) as kdc, broker(kdc, {"sasl.kerberos.principal.to.local.rules": "RULE:[1:$1](brief|ann)"}) as source:
        keytab, both = kdc.add("brief", lifetime), kdc.add("first")
        kdc.sh(f"kadmin.local ktadd -norandkey -k {both} brief")
        source.mq("topic", "create", "t", "-p", "1")
        with target_node(source, table=link_table(source.secure_port, keytab)) as target:
            create_link(target)
            producer = kdc.sh.start(f"mq produce t {LOGIN} -X sasl.kerberos.keytab={both} -X sasl.kerberos.principal=brief", stdin=subprocess.PIPE)
            print(1, file=producer.stdin, flush=True)
            expect_records(target, "1\n")
            kdc.become("ann", seconds=lifetime)
            ticket = Ticket()
            time.sleep(lifetime + skew + 2)
            assert not ticket.is_admitted(source.secure_port)
            expect_log(source, "Ticket expired")
            kdc.sh.refuses(f"mq topic list {LOGIN}", 4, "expired")
            source.stop()
            source.start()
            said = producer.communicate("2\n", timeout=90)
            assert producer.returncode == 0, said
            expect_records(target, "1\n2\n")


def test_a_new_key_needs_no_restart_and_a_silent_kdc_stops_no_node():
    with Kdc() as kdc, broker(kdc) as source, target_node(source, "--set=shards=1", table=link_table(source.secure_port, kdc.add("link"))) as target:
        source.mq("produce", "t", "--create", input="1\n")
        create_link(target)
        expect_records(target, "1\n")
        kdc.replace_broker_key()
        kdc.become("ann")
        ticket = Ticket()
        kdc.process.send_signal(signal.SIGSTOP)
        assert ticket.is_admitted(source.secure_port)
        source.stop()
        source.start()
        expect_log(source, "audit-login-failed")  # the link's ticket is for the old key
        for _ in range(10):
            target.mq("topic", "list")
            time.sleep(0.2)
        kdc.process.send_signal(signal.SIGCONT)
        source.mq("produce", "t", input="2\n")
        expect_records(target, "1\n2\n")


def test_a_command_never_logs_in_as_another_principal_of_its_caches():
    with Kdc() as kdc, broker(kdc):
        kdc.sh.environment["KRB5CCNAME"] = f"DIR:{kdc.sh.home}/caches"
        kdc.become("ann")
        kdc.become("admin")
        produce = f"mq produce t --create -q {LOGIN} -X sasl.kerberos.principal=ann <<< x"
        kdc.sh.refuses(produce, 2, "kswitch")
        kdc.sh.refuses(f"KAFKA_OPTS=-Djava.security.auth.login.config=ann mq topic list {LOGIN}", 2, "KAFKA_OPTS")
        kdc.sh(f"kswitch -p ann && {produce}")


def test_kerberos_is_off_unless_it_is_named_and_usable():
    with Kdc() as kdc:
        on, entry = {"sasl.enabled.mechanisms": "GSSAPI"}, "listener.name.sasl_plaintext.gssapi.sasl.jaas.config"
        good = {entry: jaas(kdc.broker_keytab, BROKER)}
        for settings, code, saying in [
            (on, 2, "no keytab"),
            ({"sasl.enabled.mechanisms": "GSSAPI,PLAIN"}, 0, "Only its other mechanisms"),
            ({"sasl.enabled.mechanisms": "GSSAPI,PLAIN", entry: jaas("absent", BROKER)}, 0, "Only its other mechanisms"),
            (good, 0, "configured, but off"),
            (on | {entry: jaas("absent", BROKER)}, 2, "cannot read the keytab absent"),
            (on | {entry: jaas(kdc.config, BROKER)}, 2, "cannot use the keytab"),
            (on | {entry: jaas(kdc.broker_keytab, "kafka/other")}, 2, "kafka/other"),
            (on | good | {"sasl.kerberos.principal.to.local.rules": "RULE:x"}, 2, "not 'RULE:x'"),
            (on | good | {"http.listen": "127.0.0.1:9644", "http.api.enable": "true"}, 2, "take no Kerberos login"),
            (good | {"listeners": "PLAINTEXT://127.0.0.1:9092"}, 0, ""),
            ({"listeners": "PLAINTEXT://127.0.0.1:9092", "sasl.kerberos.keytab": "absent", "sasl.kerberos.principal": "x"}, 0, "configured, but off"),
            ({"listeners": "PLAINTEXT://127.0.0.1:9092", "sasl.kerberos.service.name": "kafka"}, 0, ""),
        ]:
            write_properties(kdc.sh.home / "server.properties", {"listeners": "SASL_PLAINTEXT://127.0.0.1:9092", **settings})
            said = kdc.sh.run("mq serve --config server.properties --check-config", code)[1]
            assert saying in said, said
        write_properties(kdc.sh.home / "server.properties", {"listeners": "SASL_PLAINTEXT://127.0.0.1:9092", "sasl.kerberos.keytab": kdc.broker_keytab, **on})
        for realm, code in (REALM, 0), (PARTNER, 2):
            for file in kdc.config, "/dev/null":
                kdc.sh(f"KRB5_CONFIG={file} KAFKA_OPTS=-Djava.security.krb5.realm={realm} mq serve --kafka-env --config server.properties --check-config", code)


def a_link_copies_from_kafka():
    with Kdc() as kdc, KafkaNode(start=False, java=[*JAVA, f"-Djava.security.krb5.conf={kdc.config}"]) as kafka:
        port = free_port()
        kafka.properties |= {"listeners": f"{kafka.properties['listeners']},SASL_PLAINTEXT://localhost:{port}", "sasl.kerberos.service.name": "kafka",
                             "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
                             "listener.name.sasl_plaintext.gssapi.sasl.jaas.config": jaas(kdc.broker_keytab, BROKER)}
        kafka.start()
        keytab = kdc.add("link")
        kdc.sh(f"seq 3 | mq produce t --create -b localhost:{port} {LOGIN} -X sasl.kerberos.keytab={keytab}")
        with target_node(kafka, table=link_table(port, keytab)) as target:
            create_link(target)
            expect_records(target, "1\n2\n3\n")
