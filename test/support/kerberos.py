"""MIT's KDC on loopback with two realms, and a client that logs in step by step. No name is looked up in DNS."""
import ctypes
import os
import socket

from support.logins import Client
from support.node import ROOT, free_port
from support.shell import Shell
from support.wire import eventually

REALM, PARTNER = "MQ.TEST", "PARTNER.TEST"
BROKER = f"kafka/localhost@{REALM}"
UNPACKED = ROOT / "build-tools/kdc/usr"  # by ./dev test all


class Kdc:
    """REALM trusts the users of PARTNER. The shell, this process and its children use this KDC."""

    def __init__(self, skew=300):
        self.sh, self.port = Shell(), free_port()
        home, address = self.sh.home, f"127.0.0.1:{self.port}"
        self.config = home / "krb5.conf"
        self.config.write_text(
            f"[libdefaults]\ndefault_realm = {REALM}\nclockskew = {skew}\nudp_preference_limit = 1\nqualify_shortname = \"\"\n"
            + "".join(f"{name} = false\n" for name in ("dns_lookup_kdc", "dns_lookup_realm", "dns_uri_lookup", "dns_canonicalize_hostname", "rdns"))
            + f"[domain_realm]\nlocalhost = {REALM}\n[realms]\n" + "".join(f"{realm} = {{\nkdc = {address}\n}}\n" for realm in (REALM, PARTNER)))
        (home / "kdc.conf").write_text(
            f"[kdcdefaults]\nkdc_listen = {address}\nkdc_tcp_listen = {address}\n[logging]\ndefault = FILE:{home}/kdc.log\n[dbmodules]\n"
            + "".join(f"db_module_dir = {path}\n" for path in UNPACKED.glob("lib/*/krb5/plugins/kdb")) + "[realms]\n"
            + "".join(f"{realm} = {{\ndatabase_name = {home}/{realm}\nkey_stash_file = {home}/{realm}.stash\n}}\n" for realm in (REALM, PARTNER)))
        self.variables = {"KRB5_CONFIG": str(self.config), "KRB5CCNAME": f"FILE:{home}/tickets", "KRB5_KDC_PROFILE": f"{home}/kdc.conf"}
        os.environ.update(self.variables)
        self.sh.environment.update(self.variables, PATH=f"{self.sh.environment['PATH']}:{UNPACKED}/sbin")
        for realm in REALM, PARTNER:
            self.sh(f"kdb5_util -r {realm} create -s -P master && kadmin.local -r {realm} addprinc -pw trust krbtgt/{REALM}@{PARTNER}")
        self.broker_keytab = self.add(BROKER)
        self.process = self.sh.start(f"exec krb5kdc -n -r {REALM} -r {PARTNER}")
        assert eventually(self.listens, 30), (home / "kdc.log").read_text()

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def add(self, principal, seconds=3600):
        """Returns its keytab."""
        keytab = self.sh.home / f"{principal.replace('/', '_')}.keytab"
        admin = f"kadmin.local -r {principal.partition('@')[2] or REALM}"
        self.sh(f"{admin} addprinc -randkey -maxlife {seconds}s {principal} && {admin} ktadd -k {keytab} {principal}")
        return keytab

    def become(self, principal, **options):
        self.sh(f"kinit -k -t {self.add(principal, **options)} {principal}")

    def replace_broker_key(self):
        self.sh(f"kadmin.local ktadd -k next {BROKER} && mv next {self.broker_keytab}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in self.variables:
            del os.environ[name]
        self.sh.__exit__()


def jaas(keytab, principal):
    return f'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="{keytab}" principal="{principal}";'


class Buffer(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), ("data", ctypes.c_char_p)]

    def bytes(self):
        return ctypes.string_at(ctypes.c_void_p.from_buffer(self, Buffer.data.offset), self.size)


def gss(name, *arguments):
    """Passes bytes as a buffer."""
    passed = [ctypes.byref(Buffer(len(each), each)) if isinstance(each, bytes) else each for each in arguments]
    status = getattr(ctypes.CDLL("libgssapi_krb5.so.2"), f"gss_{name}")(ctypes.byref(ctypes.c_uint32()), *passed)
    assert status >> 16 == 0, (name, status)


class Ticket:
    """One login with the default ticket cache. Its first token is made at once."""

    def __init__(self, service=BROKER, is_mutual=False):
        self.target, self.context, self.is_mutual = ctypes.c_void_p(), ctypes.c_void_p(), is_mutual
        gss("import_name", service.encode(), None, ctypes.byref(self.target))
        self.token, self.choice = self.step(b""), b""

    def step(self, token):
        output = Buffer()
        gss("init_sec_context", None, ctypes.byref(self.context), self.target, None, 2 if self.is_mutual else 0, 0, None, token, None,
            ctypes.byref(output), None, None)
        return output.bytes()

    def is_admitted(self, port, act_as="", version=1, layer=1, check=Client.is_served):
        """`version` is that of SaslHandshake; None leaves that request out."""
        with Client(port) as client:
            client.is_bare = not version
            assert version is None or client.handshake("GSSAPI", version) == 0
            code, reply = client.step(self.token)
            if code == 0 and self.is_mutual:
                code, reply = client.step(self.step(reply))
            if code == 0:
                if not self.choice:  # a second login repeats the bytes of the first
                    choice = Buffer()
                    gss("wrap", self.context, 0, 0, bytes([layer, 0, 0, 0]) + act_as.encode(), None, ctypes.byref(choice))
                    self.choice = choice.bytes()
                if not version:  # the next response must be that of the next request
                    client.send(len(self.choice).to_bytes(4) + self.choice)
                    return bool(client.call("ApiVersions", 0))
                client.step(self.choice)
            return check(client)
