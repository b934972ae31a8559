"""Records from confluent-kafka's serializers, and a small registry that follows Confluent's REST API."""
import base64
import collections
import contextlib
import datetime
import decimal
import functools
import http.server
import json
import ssl
import struct
import threading
import urllib.parse

from support.node import free_port
from support.plugins import directory, run
from support.pypi import environment_with, import_from
from support.scripts import import_file

REQUIREMENTS = ["confluent-kafka[avro,json,protobuf]==2.17.0", "fastavro==1.17.0", "protobuf==7.37.1"]


def avro_record(name, /, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


def logical(kind, name, **more):
    return {"type": kind, "logicalType": name, **more}


CUSTOMER = avro_record("shop.Customer", name="string", city=["null", "string"])
ORDER = avro_record("shop.Order", id="long", customer="shop.Customer", total=logical("bytes", "decimal", precision=30, scale=4),
                    at=logical("long", "timestamp-micros"), weight="double", tags={"type": "array", "items": "string"},
                    counts={"type": "map", "values": "int"}, state={"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]},
                    code=["null", "long", "string"])
PROTOS = {
    "customer.proto": 'syntax = "proto3"; package shop; message Customer { string name = 1; optional string city = 2; }',
    "order.proto": """syntax = "proto3"; package shop; import "customer.proto"; import "google/protobuf/timestamp.proto";
        message First { int32 unused = 1; }
        message Outer { message Order {
          enum State { NEW = 0; PAID = 1; }
          int64 id = 1; Customer customer = 2; google.protobuf.Timestamp at = 3; double weight = 4; repeated string tags = 5;
          map<string, int32> counts = 6; State state = 7; oneof code { uint64 number = 8; string text = 9; } int32 line_count = 10;
        } }""",
}
ID = 2**63 - 1
COMMON = {"weight": 0.1, "tags": ['é"\n', ""], "counts": {"a": -1}, "state": "PAID"}
AT = "1969-12-31T23:59:59.000001Z"
TOTAL = "-12345678901234567890123456.0010"
SHOWN = {
    "avro": {"id": ID, "customer": {"name": "Ann", "city": None}, "total": TOTAL, "at": AT, "code": {"string": "7"}, **COMMON},
    "protobuf": {"id": str(ID), "customer": {"name": "Ann"}, "at": AT, "number": str(2**64 - 1), "line_count": 0, **COMMON},
    "json": {"id": 2**53 + 1, "customer": {"name": "Ann"}, **COMMON},
}


@functools.cache
def library(name):
    return import_from(environment_with("confluent", REQUIREMENTS), name)


@functools.cache
def protobuf_order():
    folder = directory()
    for name, text in PROTOS.items():
        (folder / name).write_text(text)
    run("protoc", "--python_out=.", *PROTOS, cwd=folder)
    library("google.protobuf")  # order_pb2 imports it and customer_pb2
    import_file(folder / "customer_pb2.py")
    return import_file(folder / "order_pb2.py").Outer.Order


class Serializers:
    """avro(), protobuf() and json() return a record's bytes. With the default name, SHOWN has what mq must show."""

    def __init__(self, url, **settings):
        self.api = library("confluent_kafka.schema_registry")
        self.client = self.api.SchemaRegistryClient({"url": url, **settings})
        self.context = lambda topic: library("confluent_kafka.serialization").SerializationContext(topic, "value")
        self.options = {"subject.name.strategy": self.api.topic_subject_name_strategy}

    def module(self, kind):
        return library(f"confluent_kafka.schema_registry.{kind}")

    def any_avro(self, schema, value, references=()):
        schema = self.api.Schema(json.dumps(schema), "AVRO", list(references))
        return self.module("avro").AvroSerializer(self.client, schema, conf=self.options)(value, self.context("avro"))

    def avro(self, name="Ann"):
        self.client.register_schema("shop-customer", self.api.Schema(json.dumps(CUSTOMER), "AVRO"))
        order = {"id": ID, "customer": {"name": name, "city": None}, "total": decimal.Decimal(TOTAL), "code": "7",
                 "at": datetime.datetime.fromisoformat(AT), **COMMON}
        return self.any_avro(ORDER, order, [self.api.SchemaReference("shop.Customer", "shop-customer", 1)])

    def protobuf(self):
        order = protobuf_order()(id=ID, customer={"name": "Ann"}, at={"seconds": -1, "nanos": 1000}, number=2**64 - 1, **COMMON)
        return self.module("protobuf").ProtobufSerializer(type(order), self.client, self.options)(order, self.context("protobuf"))

    def json(self):
        schema = '{"$schema": "http://json-schema.org/draft-07/schema#", "title": "Order", "type": "object"}'
        serializer = self.module("json_schema").JSONSerializer(schema, self.client, conf=self.options)
        return serializer(SHOWN["json"], self.context("json"))


class RegistryHandler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, status, body):
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        with contextlib.suppress(OSError):  # the client may have given up
            self.send_response(status)
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

    def do_POST(self):
        """Registers a schema under a subject, or looks it up."""
        server, subject = self.server, self.path.partition("?")[0].split("/")[2]
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        number = server.ids.setdefault(body["schema"], len(server.ids) + 1)
        versions = server.versions[subject]
        body |= {"id": number, "subject": urllib.parse.unquote(subject), "version": versions.setdefault(number, len(versions) + 1)}
        if body.get("schemaType") == "AVRO":
            del body["schemaType"]
        server.documents[f"/schemas/ids/{number}"] = server.documents[f"/subjects/{subject}/versions/{body['version']}"] = body
        self.answer(200, body)

    def do_GET(self):
        server, path = self.server, self.path.partition("?")[0]
        if self.headers["User-Agent"] == "mq":
            server.requests[path] += 1
        server.responsive.wait()
        if server.login and self.headers["Authorization"] != f"Basic {base64.b64encode(server.login.encode()).decode()}":
            self.answer(401, {"error_code": 401, "message": "Unauthorized"})
        elif server.instead:
            self.answer(*server.instead)
        elif document := server.documents.get(self.path, server.documents.get(path)):
            self.answer(200, document)
        else:
            self.answer(404, {"error_code": 40403, "message": "Schema not found"})


@contextlib.contextmanager
def registry(certificate=None, login=None):
    """`requests` counts those of mq by path. The server hangs while `responsive` is clear, and `instead` is a status and a body
    for all requests. A key of `documents` is a path, with or without its query."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), RegistryHandler) as server:
        server.url = f"http{'s' if certificate else ''}://127.0.0.1:{server.server_port}"
        server.login, server.ids, server.documents, server.versions = login, {}, {}, collections.defaultdict(dict)
        server.requests, server.responsive = collections.Counter(), threading.Event()
        server.responsive.set()
        server.instead = None
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.responsive.set()
            server.shutdown()


def framed(schema_id, payload):
    return struct.pack(">bi", 0, schema_id) + payload


def bytes_of(shown):
    return shown.encode() if isinstance(shown, str) else base64.b64decode(shown["base64"])


def store(node, topic, values, key=None):
    def field(data):
        return None if data is None else {"base64": base64.b64encode(data).decode()}

    lines = "".join(json.dumps({"key": field(key), "value": field(value)}) + "\n" for value in values)
    node.mq("produce", topic, "--create", "-p", "0", "-J", input=lines)


def consume(node, topic, *settings, code=0):
    """The records that `mq consume --decode schema -J` prints."""
    result = node.mq("consume", topic, "-e", "-J", "--decode", "schema", *(f"--set={setting}" for setting in settings), check=False)
    assert result.returncode == code, (result.returncode, result.stderr)
    return [json.loads(line) for line in result.stdout.splitlines()]


def values_of(records):
    return [json.loads(record["value"]) for record in records]


def decoder_settings(*settings):
    return [f"--set=plugins.schema-decoder.{setting}" for setting in settings]
