"""A real S3 service on loopback, behind a proxy that injects faults.

    with Bucket() as bucket:
        Node("--set", f"remote.log.storage.url={bucket.url}", environment=bucket.environment)
        bucket.fault = lambda request: SLOW_DOWN if request.method == "PUT" else None

The service is moto with signature checks, installed from PyPI into the build directory at first use. With MQ_WEED set to
the `weed` program of SeaweedFS, the same tests run against that instead.
"""
import atexit
import base64
import contextlib
import dataclasses
import email.utils
import functools
import hashlib
import hmac
import http.client
import http.server
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
import xml.etree.ElementTree

from support.node import free_port
from support.pypi import environment_with
from support.wire import eventually

MOTO = ["moto[s3]==5.2.8", "flask==3.1.3", "flask-cors==6.1.0"]
REGION = "us-east-1"

# No test may use the credentials, files or proxies of the person who runs it, or reach AWS or a metadata service.
for variable in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[variable]
ISOLATED = {"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
            "no_proxy": "127.0.0.1"}


def moto_program():
    return [environment_with("moto", MOTO) / "bin/python", "-m", "moto.server"]


def exchange(port, method, target, headers, body=b""):
    """status, headers, body"""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as connection:
        connection.request(method, target, body or None, headers)
        response = connection.getresponse()
        return response.status, response.getheaders(), response.read()


class Service:
    """The server process, and a client of it that shares no code with the plugin."""

    def __init__(self):
        self.port = free_port()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="mq-s3-"))
        self.key_id, self.secret = "test", "testsecret"
        weed = os.environ.get("MQ_WEED")
        command = self.weed_command(weed) if weed else [*moto_program(), "-H", "127.0.0.1", "-p", str(self.port)]
        environment = os.environ | ISOLATED | {"AWS_ACCESS_KEY_ID": self.key_id, "AWS_SECRET_ACCESS_KEY": self.secret,
                                               "INITIAL_NO_AUTH_ACTION_COUNT": "3"}
        with open(self.folder / "log", "wb") as log:
            self.process = subprocess.Popen(command, cwd=self.folder, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        atexit.register(self.close)
        assert eventually(self.is_listening, 120, 0.1), (self.folder / "log").read_text()[-3000:]
        if not weed:
            self.create_user()

    def weed_command(self, program):
        ports = {name: free_port() for part in ("master", "volume", "filer") for name in (f"{part}.port", f"{part}.port.grpc")}
        ports |= {"s3.port": self.port, "s3.port.grpc": free_port(), "s3.port.iceberg": 0}
        return [program, "server", f"-dir={self.folder}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-s3",
                "-master.volumeSizeLimitMB=256", "-volume.max=400", "-volume.preStopSeconds=0",
                *(f"-{name}={port}" for name, port in ports.items())]

    def is_listening(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def create_user(self):
        """moto checks signatures from its fourth request on."""
        policy = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]})
        for action in ({"Action": "CreateUser"}, {"Action": "PutUserPolicy", "PolicyName": "all", "PolicyDocument": policy},
                       {"Action": "CreateAccessKey"}):
            form = urllib.parse.urlencode(action | {"UserName": "mq", "Version": "2010-05-08"}).encode()
            answer = self.send("POST", "/", body=form, service="iam").decode()
        self.key_id, self.secret = (re.search(f"<{name}>(.*?)<", answer)[1] for name in ("AccessKeyId", "SecretAccessKey"))

    def signed_headers(self, method, target, body=b"", service="s3"):
        path, _, query = target.partition("?")
        date = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": hashlib.sha256(body).hexdigest(), "x-amz-date": date}
        names, scope = ";".join(headers), f"{date[:8]}/{REGION}/{service}/aws4_request"
        canonical = "\n".join([method, path, query, *(f"{name}:{value}" for name, value in headers.items()), "", names,
                               headers["x-amz-content-sha256"]])
        key = f"AWS4{self.secret}".encode()
        for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{date}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"]:
            key = hmac.digest(key, part.encode(), "sha256")
        return headers | {"authorization": f"AWS4-HMAC-SHA256 Credential={self.key_id}/{scope}, SignedHeaders={names}, Signature={key.hex()}",
                          "content-type": "application/octet-stream" if service == "s3" else "application/x-www-form-urlencoded"}

    def send(self, method, path, query=None, body=b"", service="s3"):
        target = urllib.parse.quote(path)
        if query:
            target += "?" + urllib.parse.urlencode(sorted(query.items()), quote_via=urllib.parse.quote)
        status, _, answer = exchange(self.port, method, target, self.signed_headers(method, target, body, service), body)
        assert status < 300, f"{method} {target}: {status} {answer[:500]}"
        return answer

    def close(self):
        self.process.kill()
        self.process.wait(10)
        shutil.rmtree(self.folder, ignore_errors=True)


shared_service = functools.cache(Service)  # one for all tests of a file: moto takes seconds to start


@dataclasses.dataclass
class Request:
    method: str
    target: str
    headers: dict  # the names are in lower case
    body: bytes

    @property
    def path(self):
        return urllib.parse.unquote(self.target.partition("?")[0])

    @property
    def query(self):
        return dict(urllib.parse.parse_qsl(self.target.partition("?")[2], keep_blank_values=True))


@dataclasses.dataclass
class Response:
    status: int = 200
    body: bytes = b""
    headers: dict = dataclasses.field(default_factory=dict)  # the names are in lower case
    sent_bytes: int | None = None  # of the body, before the connection is cut


def error(status, code, message="injected by the test", **headers):
    return Response(status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode(), headers)


SLOW_DOWN = error(503, "SlowDown")
CUT = Response(0)  # closes the connection without a response


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        length = int(self.headers.get("content-length", 0))
        request = Request(self.command, self.path, {name.lower(): value for name, value in self.headers.items()}, self.rfile.read(length))
        response = self.server.respond(request) if len(request.body) == length else CUT
        self.close_connection = response is CUT or response.sent_bytes is not None
        if response is CUT:
            return
        self.send_response_only(response.status)
        is_chunked = "transfer-encoding" in response.headers
        own_length = {} if is_chunked or self.command == "HEAD" else {"content-length": len(response.body)}
        for name, value in ({"date": self.date_time_string()} | response.headers | own_length).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(response.body[:response.sent_bytes])

    do_GET = do_PUT = do_POST = do_HEAD = do_DELETE = serve


class Server(http.server.ThreadingHTTPServer):
    """Serves `respond(request)` on loopback. `requests` has all that arrived, without large bodies."""

    request_queue_size = 128

    def __init__(self, respond, tls=None):
        super().__init__(("127.0.0.1", free_port()), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.endpoint = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.requests = []
        self.responder = respond
        self.closing = threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def respond(self, request):
        self.requests.append(dataclasses.replace(request, body=request.body[:4096]))
        return self.responder(request)

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), OSError):  # clients that give up are part of the tests
            super().handle_error(request, client_address)

    def __exit__(self, *_):
        self.closing.set()
        self.shutdown()
        self.server_close()


class Bucket(Server):
    """A new bucket, and the proxy that clients reach it through.

    `fault(request)` returns a Response, or None for the store's own. It may call forward() and delay().
    """

    numbers = itertools.count(1)

    def __init__(self, create=True, tls=None):
        self.service = shared_service()
        self.name = f"bucket-{next(self.numbers)}"
        self.url = f"s3://{self.name}/tier"
        self.fault = None
        if create:
            self.create()
        super().__init__(lambda request: (self.fault or self.forward)(request) or self.forward(request), tls)
        self.environment = ISOLATED | {"AWS_ENDPOINT_URL": self.endpoint, "AWS_REGION": REGION,
                                       "AWS_ACCESS_KEY_ID": self.service.key_id, "AWS_SECRET_ACCESS_KEY": self.service.secret}

    def forward(self, request):
        digest = request.headers.get("content-md5")
        if digest is not None and base64.b64decode(digest) != hashlib.md5(request.body).digest():
            return error(400, "BadDigest")  # as S3 does, but moto does not
        headers = {name: value for name, value in request.headers.items() if name != "expect"}
        status, received, body = exchange(self.service.port, request.method, request.target, headers, request.body)
        return Response(status, body, {name.lower(): value for name, value in received if name.lower() not in ("connection", "transfer-encoding")})

    def delay(self, seconds):
        self.closing.wait(seconds)

    def flaky(self, share, seed=1):
        """A fault for that share of the requests: 503, 500, a delay, or a connection that is cut before or after the store acts."""
        chance = random.Random(seed)

        def cut_late(request):
            response = self.forward(request)
            return dataclasses.replace(response, sent_bytes=len(response.body) // 2) if response.body else CUT

        faults = [lambda _: SLOW_DOWN, lambda _: error(500, "InternalError"), lambda _: CUT, cut_late, lambda _: self.delay(0.3)]
        return lambda request: chance.choice(faults)(request) if chance.random() < share else None

    # These bypass the proxy. Keys are relative to the URL.

    def create(self):
        self.service.send("PUT", f"/{self.name}")

    def keys(self):
        """key -> size"""
        found, query = {}, {"list-type": "2"}
        while True:
            page = xml.etree.ElementTree.fromstring(self.service.send("GET", f"/{self.name}", query))
            found |= {row.findtext("{*}Key").removeprefix("tier/"): int(row.findtext("{*}Size")) for row in page.findall("{*}Contents")}
            if page.findtext("{*}IsTruncated") == "false":
                return {key: size for key, size in found.items() if not key.endswith("/")}
            query["continuation-token"] = page.findtext("{*}NextContinuationToken")

    def get(self, key):
        return self.service.send("GET", f"/{self.name}/tier/{key}")

    def put(self, key, data):
        self.service.send("PUT", f"/{self.name}/tier/{key}", body=data)

    def delete(self, key):
        self.service.send("DELETE", f"/{self.name}/tier/{key}")


def http_date(seconds_from_now):
    return email.utils.formatdate(time.time() + seconds_from_now, usegmt=True)
