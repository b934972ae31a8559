"""A client of the JSON API, and nodes that serve it."""
import base64
import contextlib
import dataclasses
import http.client
import json
import ssl
import urllib.parse

from support.node import Node, free_port
from support.quorum import Quorum


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def json(self):
        return json.loads(self.body)


def quoted(name):
    """A name as one segment of a path."""
    return urllib.parse.quote(name, safe="")


class Api:
    """get(), post() and the others assert the status and return the JSON. Their keyword arguments are the query."""

    def __init__(self, node, user=None, password=None):
        self.node = node
        self.headers = {}
        if user is not None:
            self.headers["Authorization"] = "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()

    def connect(self):
        return http.client.HTTPConnection(self.node.http, timeout=60)

    def send(self, connection, method, path, body, headers, query):
        query = {name: json.dumps(value) if isinstance(value, bool) else value for name, value in query.items()}
        target = path + ("?" + urllib.parse.urlencode(query, doseq=True, quote_via=urllib.parse.quote) if query else "")
        content = {} if body is None else {"Content-Type": "application/json"}
        encoded = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        connection.request(method, target, encoded, {**self.headers, **content, **(headers or {})})
        return connection.getresponse()

    def request(self, method, path, body=None, headers=None, **query):
        with contextlib.closing(self.connect()) as connection:
            response = self.send(connection, method, path, body, headers, query)
            return Response(response.status, response.headers, response.read())

    def expect(self, method, path, body, status, query):
        response = self.request(method, path, body, **query)
        assert response.status == status or (status is None and response.status < 300), (method, path, response.status, response.body)
        return response.json

    def get(self, path, /, status=None, **query):
        return self.expect("GET", path, None, status, query)

    def post(self, path, body=None, /, status=None, **query):
        return self.expect("POST", path, body, status, query)

    def put(self, path, body=None, /, status=None, **query):
        return self.expect("PUT", path, body, status, query)

    def patch(self, path, body=None, /, status=None, **query):
        return self.expect("PATCH", path, body, status, query)

    def delete(self, path, /, status=None, **query):
        return self.expect("DELETE", path, None, status, query)

    def items(self, path, /, **query):
        """All pages of a list."""
        page = self.get(path, **query)
        items = page["items"]
        while page["next"] is not None:
            page = self.get(path, **query, after=page["next"])
            items += page["items"]
        return items

    @contextlib.contextmanager
    def events(self, path, /, **query):
        """An iterator of (event, data) for a stream of server-sent events."""
        with contextlib.closing(self.connect()) as connection:
            response = self.send(connection, "GET", path, None, {"Accept": "text/event-stream"}, query)
            assert response.status == 200, (path, response.status, response.read())
            with contextlib.closing(response):
                yield server_sent_events(response)

    def causes(self, subject, /, **query):
        """The findings of /explain/SUBJECT, by cause."""
        return {finding["cause"]: finding for finding in self.get(f"/explain/{subject}", **query)["findings"]}


def server_sent_events(response):
    fields = {}
    for line in iter(response.readline, b""):
        name, _, value = line.decode().rstrip("\n").partition(": ")
        if name:
            fields[name] = value
        elif "data" in fields:
            yield fields["event"], json.loads(fields["data"])
            fields = {}


def with_api(_, node):
    """For Quorum(prepare=...). Afterwards node.api is a client without a login."""
    node.http = f"127.0.0.1:{free_port()}"
    node.arguments += ["--http-listen", node.http, "--set", "http.api.enable=true"]
    node.api = Api(node)
    return node


@contextlib.contextmanager
def api_node(*arguments, **options):
    with with_api(1, Node(*arguments, start=False, **options)) as node:
        yield node.start()


@contextlib.contextmanager
def api_cluster(*arguments, **options):
    with Quorum(3, *arguments, prepare=with_api, **options) as cluster:
        yield cluster


class TlsApi(Api):
    def __init__(self, node, authority, certificate=None, user=None, password=None):
        super().__init__(node, user, password)
        self.context = ssl.create_default_context(cafile=authority)
        if certificate:
            self.context.load_cert_chain(certificate)

    def connect(self):
        return http.client.HTTPSConnection(self.node.http, timeout=60, context=self.context)
