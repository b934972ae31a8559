"""The S3 store's credential chain, against issuers that each test starts on loopback."""
import concurrent.futures
import contextlib
import json
import pathlib
import re
import tempfile
import time
import urllib.parse

from support.s3 import ISOLATED, Response, Server, error
from support.store_host import REFUSED, TRY_AGAIN, Store, StoreError, fails
from support.wire import eventually


class Cloud(contextlib.ExitStack):
    """STS, a container's agent and the instance metadata service at one address, and a store that checks their tokens."""

    def __init__(self):
        super().__init__()
        self.lifetime = 3600
        self.is_down = False
        self.expiries = {}  # by key id
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.issuer = self.enter_context(Server(self.issue))
        self.s3 = self.enter_context(Server(self.store))
        self.base = ISOLATED | {"AWS_ENDPOINT_URL": self.s3.endpoint, "AWS_ENDPOINT_URL_STS": self.issuer.endpoint,
                                "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.issuer.endpoint}
        self.sources = {
            "environment": {"AWS_ACCESS_KEY_ID": "environment", "AWS_SECRET_ACCESS_KEY": "secret"},
            "web": {"AWS_WEB_IDENTITY_TOKEN_FILE": self.file("web", "web+token\n"), "AWS_ROLE_ARN": "arn:aws:iam::1:role/mq"},
            "file": {"AWS_SHARED_CREDENTIALS_FILE": self.file("credentials", profile("default", "file"))},
            "container": {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{self.issuer.endpoint}/container",
                          "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": self.file("container", "container token\n")},
            "instance": {"AWS_EC2_METADATA_DISABLED": "false"},
        }

    def file(self, name, text):
        (self.folder / name).write_text(text)
        return str(self.folder / name)

    def open(self, *sources, environment=None, **settings):
        variables = {name: value for source in sources for name, value in self.sources[source].items()}
        return self.enter_context(Store("s3://bucket", self.base | variables | (environment or {}), **settings))

    def credentials(self, source):
        key = f"{source}-{len(self.expiries) + 1}"
        self.expiries[key] = int(time.time() + self.lifetime)
        return {"AccessKeyId": key, "SecretAccessKey": "secret", "Token": f"token of {key}",
                "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.expiries[key]))}

    def issue(self, request):
        if self.is_down:
            return Response(503)
        if request.method == "POST":
            form = dict(urllib.parse.parse_qsl(request.body.decode()))
            if (form["Action"], form["RoleArn"], form["WebIdentityToken"]) != ("AssumeRoleWithWebIdentity", "arn:aws:iam::1:role/mq", "web+token"):
                return Response(400, b"<ErrorResponse>" + error(400, "InvalidIdentityToken").body + b"</ErrorResponse>")
            text = "".join(f"<{name}>{value}</{name}>" for name, value in self.credentials("web").items()).replace("Token>", "SessionToken>")
            for name in ("Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse"):
                text = f"<{name}>{text}</{name}>"
            return Response(body=text.encode())
        if request.path == "/container" and request.headers.get("authorization") == "container token":
            return Response(body=json.dumps(self.credentials("container")).encode())
        if (request.method, request.path) == ("PUT", "/latest/api/token") and "x-aws-ec2-metadata-token-ttl-seconds" in request.headers:
            return Response(body=b"session")
        if request.headers.get("x-aws-ec2-metadata-token") != "session":
            return Response(401)
        role = request.path.removeprefix("/latest/meta-data/iam/security-credentials/")
        return Response(body=json.dumps(self.credentials("instance")).encode() if role == "broker" else b"broker\n")

    def store(self, request):
        key = key_of(request)
        if key in self.expiries and request.headers.get("x-amz-security-token") != f"token of {key}":
            return error(400, "InvalidToken")
        return error(400, "ExpiredToken") if self.expiries.get(key, float("inf")) <= time.time() else Response(204)

    def key_used_by(self, store):
        store.remove("k")
        return key_of(self.s3.requests[-1])


def key_of(request):
    return re.search("Credential=(.*?)/", request.headers["authorization"])[1]


def profile(name, key):
    return f"# a comment\r\n[{name}]\r\naws_access_key_id = {key} ; another\r\ns3 =\n  aws_access_key_id = nested\naws_secret_access_key=secret\n"


def test_the_first_configured_source_is_used():
    with Cloud() as cloud:
        names = list(cloud.sources)
        assert cloud.key_used_by(cloud.open(*names, access_key_id="settings", secret_access_key="secret")) == "settings"
        for index, name in enumerate(names):
            assert cloud.key_used_by(cloud.open(*names[index:])).startswith(name), name
        requests = len(cloud.issuer.requests)
        with fails(REFUSED, "found no credentials", "AWS_ACCESS_KEY_ID"):
            cloud.open().remove("k")
        assert len(cloud.issuer.requests) == requests, "AWS_EC2_METADATA_DISABLED was ignored"


def test_a_failing_source_is_reported_and_no_other_identity_is_used():
    with Cloud() as cloud:
        cloud.file("web", "forged")
        with fails(REFUSED, "STS", "InvalidIdentityToken"):
            cloud.open("web", "file", "instance").remove("k")
        (cloud.folder / "container").unlink()
        with fails(REFUSED, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"):
            cloud.open("container", "instance").remove("k")
        cloud.file("credentials", "[default]\nrole_arn = other\n")
        with fails(REFUSED, "role_arn", "does not support"):
            cloud.open("file", "instance").remove("k")
        assert cloud.s3.requests == []


def test_a_named_profile_gives_the_key_and_the_region():
    with Cloud() as cloud:
        cloud.file("credentials", profile("default", "file") + profile("other", "other"))
        config = cloud.file("config", "[default]\nregion = us-west-2\n[profile other]\nregion = eu-north-1\n")
        assert cloud.key_used_by(cloud.open("file", environment={"AWS_PROFILE": "other", "AWS_CONFIG_FILE": config})) == "other"
        assert "/eu-north-1/s3/" in cloud.s3.requests[-1].headers["authorization"]


def test_a_credentials_file_from_another_editor_does_not_yield_to_the_next_source():
    with Cloud() as cloud:
        text = "[default]\nAWS_ACCESS_KEY_ID = file\nAWS_SECRET_ACCESS_KEY = secret\n"
        for content in text.encode("utf-8-sig"), text.replace("\n", "\r").encode():
            (cloud.folder / "credentials").write_bytes(content)
            assert cloud.key_used_by(cloud.open("file", "instance")) == "file", content
        (cloud.folder / "credentials").write_bytes(text.encode("utf-16"))
        with fails(REFUSED, "save it as UTF-8"):
            cloud.open("file", "instance").remove("k")


def test_rejected_credentials_are_replaced_within_the_call():
    with Cloud() as cloud:
        store = cloud.open("container")
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(store.remove, "abcdefgh"))
        assert len(cloud.issuer.requests) == 1
        cloud.expiries["container-1"] = 0
        assert cloud.key_used_by(store) == "container-2"

        store = cloud.open("file")
        assert cloud.key_used_by(store) == "file"
        cloud.file("credentials", profile("default", "rotated"))
        cloud.expiries["file"] = 0
        assert cloud.key_used_by(store) == "rotated"


def test_expired_credentials_of_an_instance_serve_until_the_store_rejects_them():
    with Cloud() as cloud:
        cloud.lifetime = -60
        cloud.s3.responder = lambda _: Response(204)
        store = cloud.open("instance")
        assert [cloud.key_used_by(store) for _ in range(3)] == ["instance-1"] * 3

        cloud.lifetime = 2
        store = cloud.open("instance")
        assert cloud.key_used_by(store) == "instance-2"
        cloud.is_down = True
        assert eventually(lambda: time.time() > cloud.expiries["instance-2"], 30)
        assert eventually(lambda: cloud.key_used_by(store) == "instance-2" and store.warnings, 30)
        cloud.s3.responder = cloud.store
        with fails(TRY_AGAIN, "instance metadata service", "HTTP 503"):
            store.remove("k")


def test_short_tokens_outlast_a_failing_issuer():
    with Cloud() as cloud:
        cloud.lifetime = 5
        store = cloud.open("instance")
        assert cloud.key_used_by(store) == "instance-1"
        cloud.is_down = True
        with fails(TRY_AGAIN, "instance metadata service", "HTTP 503"):
            eventually(lambda: store.remove("k"), 30)
        assert "cannot refresh" in store.warnings[0], "no refresh was tried before the expiry"
        assert len(cloud.issuer.requests) < 12, "every call asked the failing issuer"
        cloud.is_down = False

        def has_recovered():
            with contextlib.suppress(StoreError):
                return cloud.key_used_by(store) == "instance-2"

        assert eventually(has_recovered, 30)
