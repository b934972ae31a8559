"""Nodes with SASL listeners, a raw client that logs in by every mechanism, and an issuer of tokens."""
import base64
import hashlib
import hmac
import http.server
import json
import os
import subprocess
import tempfile
import threading
import time

from support import records
from support.node import Node, free_port
from support.wire import Raw, metadata_request

ADMIN = ("admin", "admin-secret")
MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")
UNSUPPORTED_SASL_MECHANISM, ILLEGAL_SASL_STATE, SASL_AUTHENTICATION_FAILED = 33, 34, 58


def flags(settings):
    return [word for key, value in settings.items() for word in ("--set", f"{key}={value}")]


class SaslNode(Node):
    """One SASL_PLAINTEXT listener. mq() runs as the first admin."""

    def __init__(self, settings=None, start=True, admin=ADMIN):
        super().__init__(start=False)
        self.admin_file = self.base / "admin"
        if admin:
            self.admin_file.write_text(":".join(admin) + "\n")
        self.settings = {"listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT", "bootstrap.admin.file": self.admin_file,
                         "sasl.enabled.mechanisms": ",".join(MECHANISMS), "connection.failed.authentication.delay.ms": 0,
                         **(settings or {})}
        if start:
            self.start()

    def command(self):
        words = super().command()
        words[words.index("--listen") + 1] = f"CLIENT={self.address}"
        return words + flags(self.settings)

    def mq(self, *arguments, login=None, **options):
        return super().mq(*arguments, *(login or password_flags(*ADMIN)), **options)

    def add_user(self, name, *arguments):
        self.mq("user", "add", name, *arguments, input=f"{name}-secret\n")
        return name, f"{name}-secret"

    def client(self, *account, **options):
        """Logged in, if an account is given."""
        client = Client(self.port, **options)
        assert not account or client.scram(*account) == 0, self.log()
        return client

    def lines_with(self, text):
        return sum(text in line for line in self.whole_log().splitlines())

    def whole_log(self):
        return self.log_path.read_text(errors="replace")


def property_flags(properties):
    return [word for key, value in properties.items() for word in ("-X", f"{key}={value}")]


def password_flags(user, password, mechanism="SCRAM-SHA-256"):
    return property_flags({"security.protocol": "sasl_plaintext", "sasl.mechanism": mechanism, "sasl.username": user,
                           "sasl.password": password})


class Client(Raw):
    """The logins return the error code, or None if the broker closes the connection."""

    def __init__(self, port, client_id="raw", timeout=30):
        super().__init__(port, timeout)
        self.client_id = client_id
        self.is_bare = False
        self.message = self.lifetime_ms = self.challenge = None

    def receive(self):
        try:
            return super().receive()
        except ConnectionResetError:
            return None

    def receive_response(self, api, version):
        try:
            return super().receive_response(api, version)
        except ConnectionError:
            return None

    def is_served(self):
        try:
            self.send(metadata_request([]))
        except OSError:
            return False
        return self.receive() is not None

    def handshake(self, mechanism, version=1):
        self.is_bare = version == 0
        return self.call("SaslHandshake", version, mechanism=mechanism).errorCode

    def step(self, data):
        """(error code, the broker's SASL message)"""
        if self.is_bare:
            self.send(len(data).to_bytes(4) + data)
            answer = self.receive()
            return (None, b"") if answer is None else (0, answer)
        response = self.call("SaslAuthenticate", 1, authBytes=data)
        if response is None:
            return None, b""
        self.message, self.lifetime_ms = response.errorMessage or "", response.sessionLifetimeMs
        return response.errorCode, response.authBytes

    def plain(self, user, password, act_as="", version=1):
        return self.handshake("PLAIN", version) or self.step(f"{act_as}\0{user}\0{password}".encode())[0]

    def scram(self, user, password, mechanism="SCRAM-SHA-256", act_as="", version=1, nonce=lambda mine, whole: whole):
        if code := self.handshake(mechanism, version):
            return code
        digest, mine = "sha" + mechanism[-3:], os.urandom(12).hex()
        header = f"n,a={act_as}," if act_as else "n,,"
        first = f"n={user.replace('=', '=3D').replace(',', '=2C')},r={mine}"
        code, challenge = self.step((header + first).encode())
        if code != 0:
            return code
        self.challenge = dict(part.split("=", 1) for part in challenge.decode().split(","))
        salted = hashlib.pbkdf2_hmac(digest, password.encode(), base64.b64decode(self.challenge["s"]), int(self.challenge["i"]))
        last = f"c={base64.b64encode(header.encode()).decode()},r={nonce(mine, self.challenge['r'])}"
        signed = f"{first},{challenge.decode()},{last}".encode()
        key = hmac.digest(salted, b"Client Key", digest)
        signature = hmac.digest(hashlib.new(digest, key).digest(), signed, digest)
        code, verdict = self.step(last.encode() + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))))
        assert code != 0 or verdict == b"v=" + base64.b64encode(hmac.digest(hmac.digest(salted, b"Server Key", digest), signed, digest))
        return code

    def bearer(self, token, act_as=""):
        if code := self.handshake("OAUTHBEARER"):
            return code
        code, error = self.step(f"n,{'a=' + act_as if act_as else ''},\1auth=Bearer {token}\1\1".encode())
        if code != 0 or not error:
            return code
        assert json.loads(error)["status"] == "invalid_token"
        return self.step(b"\1")[0]

    def produce(self, topic, size):
        """The throttle time in ms."""
        data = records.batch([os.urandom(size)], int(time.time() * 1000))
        response = self.call("Produce", 3, acks=1, timeoutMs=30000, topicData=[dict(name=topic, partitionData=[dict(index=0, records=data)])])
        assert response.responses[0].partitionResponses[0].errorCode == 0
        return response.throttleTimeMs

    def fetch(self, topic, offset, session=(0, -1)):
        """(throttle time in ms, the values, the session id)"""
        wanted = dict(topic=topic, partitions=[dict(partition=0, fetchOffset=offset, partitionMaxBytes=1 << 24)])
        response = self.call("Fetch", 7, minBytes=1, maxBytes=1 << 24, sessionId=session[0], sessionEpoch=session[1], topics=[wanted])
        assert response.errorCode == 0
        data = b"".join(each.partitions[0].records or b"" for each in response.responses)
        return response.throttleTimeMs, [value for _, values in records.batches(data) for value in values], response.sessionId


def openssl(*words, data=b""):
    return subprocess.run(["openssl", *words], input=data, capture_output=True, check=True, timeout=60).stdout


def encoded(data):
    """Bytes, or else JSON, in base64url."""
    return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).rstrip(b"=").decode()


class Issuer:
    """Signs tokens. Its HTTP server has the key set at /jwks and gives tokens to the client app:app-secret at /token.

    The tokens last `lifetime` seconds. Another `status` than 200 replaces them."""

    def __init__(self, start=True):
        self.keys, self.fetches, self.server, self.port = {}, 0, None, free_port()
        self.status, self.lifetime, self.last_expiry = 200, 600, 0
        self.url = f"http://127.0.0.1:{self.port}"
        self.directory = tempfile.TemporaryDirectory(prefix="mq-keys-")
        self.add_key("rsa", "RS256")
        self.add_key("ec", "ES256")
        if start:
            self.start()

    def add_key(self, name, algorithm):
        kind = ("EC", "ec_paramgen_curve:P-256") if algorithm == "ES256" else ("RSA", "rsa_keygen_bits:2048")
        path = f"{self.directory.name}/{name}"
        openssl("genpkey", "-algorithm", kind[0], "-pkeyopt", kind[1], "-out", path)
        der = openssl("pkey", "-in", path, "-pubout", "-outform", "DER")
        public = ({"crv": "P-256", "x": encoded(der[-64:-32]), "y": encoded(der[-32:])} if algorithm == "ES256" else
                  {"n": encoded(der[-261:-5]), "e": encoded(der[-3:])})
        self.keys[name] = {"kty": kind[0], "kid": name, "use": "sig", **public}

    def jwks(self):
        return json.dumps({"keys": list(self.keys.values())})

    def claims(self, **changed):
        claims = {"iss": "https://issuer.example", "aud": ["mq", "other"], "sub": "alice", "exp": time.time() + 600, **changed}
        return {name: value for name, value in claims.items() if value is not None}

    def token(self, key="rsa", headers=None, **changed):
        header = {"alg": "ES256" if self.keys[key]["kty"] == "EC" else "RS256", "kid": key, **(headers or {})}
        signed = f"{encoded(header)}.{encoded(self.claims(**changed))}"
        padding = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"] if header["alg"][0] == "P" else []
        signature = openssl("dgst", "-sha" + header["alg"][2:], "-sign", f"{self.directory.name}/{key}", *padding, data=signed.encode())
        if header["alg"] == "ES256":  # from a DER sequence of two integers
            end = 4 + signature[3]
            signature = b"".join(number[-32:].rjust(32, b"\0") for number in (signature[4:end], signature[end + 2:]))
        return f"{signed}.{encoded(signature)}"

    def have_tokens_expired(self):
        return time.time() > self.last_expiry + 1

    def settings(self, **more):
        values = {"jwks.endpoint.url": self.url + "/jwks", "expected.issuer": "https://issuer.example", "expected.audience": "mq", **more}
        return {"sasl.enabled.mechanisms": "SCRAM-SHA-256,OAUTHBEARER", **{f"sasl.oauthbearer.{key}": value for key, value in values.items()}}

    def start(self):
        issuer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def answer(self, status, text):
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.send_header("Location", "/jwks")
                self.end_headers()
                self.wfile.write(text.encode())

            def do_GET(self):
                if self.path == "/moved":
                    return self.answer(302 if self.headers["User-Agent"] else 403, "")
                issuer.fetches += 1
                return self.answer(200, issuer.jwks())

            def do_POST(self):
                form = self.rfile.read(int(self.headers["Content-Length"]))
                known = self.headers["Authorization"] == "Basic " + base64.b64encode(b"app:app-secret").decode()
                if not known or b"grant_type=client_credentials" not in form:
                    return self.answer(401, "{}")
                if issuer.status != 200:
                    return self.answer(issuer.status, "{}")
                issuer.last_expiry = time.time() + issuer.lifetime
                return self.answer(200, json.dumps({"access_token": issuer.token(sub="app", exp=issuer.last_expiry)}))

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.server:
            self.server.shutdown()
            self.server.server_close()
        self.directory.cleanup()
