"""JKS stores, as keytool writes them."""
from support.certificates import Authority, pkcs12, replace
from support.links import create_link, target_node, wait_topic
from support.logins import flags
from support.node import free_port
from support.quorum import Quorum
from support.shell import Shell
from support.tls import Site
from support.wire import eventually

PASSWORD = "gehe1m-ü"
KEYTOOL = "keytool -J-XX:TieredStopAtLevel=1 -noprompt"


def add_key(sh, name, pem, alias="own", password=PASSWORD):
    sh(f"{KEYTOOL} -importkeystore -srckeystore {pkcs12(pem)} -srcstorepass hunter2 -srcalias 1 -destalias {alias} "
       f"-destkeystore {name} -deststoretype JKS -deststorepass {PASSWORD} -destkeypass {password}")
    return sh.home / name


def trust(sh, name, authority, kind="JKS"):
    sh(f"{KEYTOOL} -importcert -file {authority.path} -alias {authority.path.stem} -keystore {name} -storetype {kind} -storepass {PASSWORD}")
    return sh.home / name


def add_dsa_key(sh, name):
    sh(f"{KEYTOOL} -genkeypair -keyalg DSA -dname CN=old -keystore {name} -storetype JKS -storepass {PASSWORD} -keypass {PASSWORD}")


def test_listeners_commands_links_and_renewals():
    with Site() as site:
        sh, root, foreign = site.sh, site.authority, Authority(site.sh.home, "foreign")
        issuing = Authority(sh.home, "issuing", root)
        site.keystore = add_key(sh, "server", issuing.issue(), password="of-the-key")
        add_key(sh, "server", foreign.issue(), "a", "of-another")
        add_key(sh, "server", root.pair, "b", "of-the-key")
        trust(sh, "server", root)
        add_dsa_key(sh, "client")
        add_key(sh, "trust", foreign.issue())
        client = {"security.protocol": "ssl", "ssl.ca.location": trust(sh, "trust", root),
                  "ssl.keystore.location": add_key(sh, "client", issuing.issue("/CN=app")), "ssl.keystore.password": PASSWORD}
        site.start({"ssl.keystore.password": PASSWORD, "ssl.key.password": "of-the-key", "ssl.client.auth": "requested",
                    "ssl.truststore.location": sh.home / "trust", "ssl.truststore.password": PASSWORD,
                    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer", "super.users": "User:CN=app"})
        assert site.served_name() == "broker" and "will fail" not in site.node.log()
        (sh.home / "p").write_text(f"bootstrap.servers={site.node.address}\n" + "".join(f"{key}={value}\n" for key, value in client.items()))
        assert sh("echo x | mq produce t --create --command-config p && mq kcat -C -t t -e -F p") == "x\n"
        sh.refuses(f"mq consume t -e {site.flags}", 4, "AUTHORIZATION_FAILED")
        with target_node(site.node, table=client) as target:
            create_link(target, acls=False)
            wait_topic(target, "t")
        replace(site.keystore, add_key(sh, "next", issuing.issue("/CN=second"), password="of-the-key"))
        assert eventually(lambda: site.served_name() == "second", 30)


def test_each_side_takes_its_own_unexpired_key_of_one_store():
    with Site() as site:
        sh, root = site.sh, site.authority
        add_key(sh, "both", root.issue(extension="extendedKeyUsage=serverAuth"), "server")
        add_key(sh, "both", root.issue("/CN=app", days=200, extension="extendedKeyUsage=clientAuth"), "client")
        add_key(sh, "both", root.issue("/CN=expired", days=-1), "expired")  # if valid, this key for both uses would be the broker's
        site.keystore = trust(sh, "both", root)
        site.start({"ssl.keystore.password": PASSWORD, "ssl.client.auth": "required", "ssl.truststore.location": root.path})
        login = (f"-b {site.node.address} -X security.protocol=ssl -X ssl.keystore.location=both -X ssl.keystore.password={PASSWORD} "
                 f"-X ssl.ca.location=both -X ssl.truststore.password={PASSWORD}")
        sh(f"mq topic create t {login}")
        assert sh(f"echo x | mq produce t {login} -X ssl.providers=default && mq kcat -C -t t -e {login} -X ssl.providers=default") == "x\n"


def test_the_certificate_that_is_valid_now_is_served_whatever_its_alias():
    with Site() as site:
        store = f"-keystore renewed -storetype JKS -storepass {PASSWORD} -keypass {PASSWORD}"
        site.sh(f"{KEYTOOL} -genkeypair {store} -keyalg EC -alias c -dname CN=now")
        for alias, start in ("a", "-200d"), ("b", "+10d"):  # the same key
            site.sh(f"{KEYTOOL} -keyclone {store} -alias c -dest {alias} -new {PASSWORD}")
            site.sh(f"{KEYTOOL} -selfcert {store} -alias {alias} -dname CN=other -startdate {start}")
        site.keystore = site.sh.home / "renewed"
        site.start({"ssl.keystore.password": PASSWORD})
        assert site.sh(f"openssl s_client -connect {site.node.address} </dev/null 2>&1 | openssl x509 -noout -subject").split("=")[-1].strip() == "now"


def test_peers():
    with Shell() as sh:
        peers = Authority(sh.home)
        add_key(sh, "peer", peers.issue())
        store = trust(sh, "peer", peers)
        with Quorum(2, *flags({"peer.tls": "require", "peer.ssl.keystore.location": store, "peer.ssl.keystore.password": PASSWORD,
                               "peer.ssl.truststore.location": store})) as cluster:
            cluster[1].mq("cluster", "health", "--wait", "50")


def test_an_unusable_store_is_named_with_its_cause():
    with Shell() as sh:
        root = Authority(sh.home)
        (sh.home / "cut").write_bytes(add_key(sh, "good", root.issue(), password="of-the-key").read_bytes()[:-30])
        serve = "mq serve --check-config --set listener.security.protocol.map=PLAINTEXT:SSL"
        for path, password, cause in [("good", "other", "ssl.keystore.password is wrong"), ("good", PASSWORD, "neither ssl.key.password"),
                                      ("cut", PASSWORD, "incomplete"), (trust(sh, "trust", root), PASSWORD, "no private key"),
                                      (trust(sh, "jceks", root, "JCEKS"), PASSWORD, "is a JCEKS store")]:
            for command, flag in (serve, "--set"), (f"mq topic list -b 127.0.0.1:{free_port()} -X security.protocol=ssl", "-X"):
                sh.refuses(f"{command} {flag} ssl.keystore.location={path} {flag} ssl.keystore.password={password}", 2, cause)
        add_dsa_key(sh, "dsa")
        assert "will fail: the DSA key" in sh.run(f"{serve} --set ssl.keystore.location=dsa --set ssl.keystore.password={PASSWORD}")[1]
