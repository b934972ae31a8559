"""Encodes and decodes the messages of src/wire/schema/. Tests mostly use it through a client of support/wire.py:

    response = client.call("DeleteRecords", 0, topics=[dict(name="t", partitions=[dict(partitionIndex=0, offset=5)])])
    assert response.topics[0].partitions[0].errorCode == 0

A field that is left out has its default, and a field that the version lacks is an error. A uuid is 16 bytes, and null is None.
The field `_tags` holds the unknown tagged fields, as {tag: bytes}.
"""
import collections
import functools
import io
import json
import pathlib
import re
import struct

SCHEMAS = pathlib.Path(__file__).resolve().parents[2] / "src/wire/schema"
SCALARS = {kind: struct.Struct(">" + form) for kind, form in dict(
    bool="?", int8="b", int16="h", error="h", uint16="H", int32="i", uint32="I", int64="q", float64="d", uuid="16s").items()}
EMPTY = {"string": "", "bytes": b"", "records": b"", "uuid": bytes(16)}
Field = collections.namedtuple("Field", "name kind tag is_nullable is_compact spec")


class Fields(dict):
    """A decoded structure. Its fields are also attributes, except `items` and `values`."""

    def __getattr__(self, name):
        if name not in self:
            raise AttributeError(f"{name} is not among {list(self)}")
        return self[name]


class Source(io.BytesIO):
    def take(self, count):
        data = self.read(count)
        if len(data) != count:
            raise ValueError("the message is cut short")
        return data

    def scalar(self, kind):
        return SCALARS[kind].unpack(self.take(SCALARS[kind].size))[0]

    def varint(self):
        byte = self.take(1)[0]
        return byte if byte < 0x80 else byte & 0x7F | self.varint() << 7


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def covers(versions, version):
    if versions in (True, "none"):
        return versions is True
    ends = versions.replace("+", "-32767").split("-")
    return int(ends[0]) <= version <= int(ends[-1])


def length_kind(kind):
    return "int16" if kind == "string" else "int32"


class Message:
    """One version of one schema."""

    def __init__(self, name, version):
        schema = json.loads((SCHEMAS / (re.sub(r"(?<=.)(?=[A-Z])", "_", name).lower() + ".json")).read_text())
        if not covers(schema["versions"], version):
            raise ValueError(f"{name} has the versions {schema['versions']}, not {version}")
        self.name, self.key, self.is_flexible = name, schema.get("apiKey"), covers(schema["flexible"], version)
        self.structs = {
            kind: [Field(spec["name"], spec["type"], spec.get("tag"), covers(spec.get("nullable", "none"), version),
                         self.is_flexible and not spec.get("rigid"), spec) for spec in specs if covers(spec.get("versions", True), version)]
            for kind, specs in {name: schema["fields"], **schema.get("structs", {})}.items()}

    def default(self, field):
        if "default" in field.spec:
            return field.spec["default"]
        if field.kind in self.structs:
            return Fields({each.name: self.default(each) for each in self.structs[field.kind]})
        return [] if field.kind.startswith("[]") else EMPTY.get(field.kind, 0)

    def write_struct(self, kind, values):
        values, parts = dict(values), []
        tags = dict(values.pop("_tags", {})) if self.is_flexible else {}
        for field in self.structs[kind]:
            value = values.pop(field.name) if field.name in values else self.default(field)
            if value is None and not field.is_nullable:
                raise ValueError(f"{kind}.{field.name} cannot be null in this version")
            if field.tag is None:
                parts.append(self.write(field, field.kind, value))
            elif value != self.default(field):
                tags[field.tag] = self.write(field, field.kind, value)
        if values:
            raise ValueError(f"{kind} lacks {list(values)} in this version; it has {[field.name for field in self.structs[kind]]}")
        if self.is_flexible:
            parts += [varint(len(tags)), *(varint(tag) + varint(len(data)) + data for tag, data in sorted(tags.items()))]
        return b"".join(parts)

    def write(self, field, kind, value):
        """`kind` is the type of the field, or that of its elements."""
        if kind in SCALARS:
            return SCALARS[kind].pack(value)
        if kind in self.structs:
            if value is None:
                return b"\xff" if field.tag is None else b"\0"
            return (b"\1" if field.is_nullable and kind == field.kind else b"") + self.write_struct(kind, value)
        if value is None:
            length, data = -1, b""
        elif kind.startswith("[]"):
            length, data = len(value), b"".join(self.write(field, kind[2:], each) for each in value)
        else:
            data = value.encode(errors="surrogateescape") if kind == "string" else value
            length = len(data)
        return (varint(length + 1) if field.is_compact else SCALARS[length_kind(kind)].pack(length)) + data

    def read_struct(self, kind, source):
        values = Fields({field.name: self.read(field, field.kind, source) for field in self.structs[kind] if field.tag is None})
        if self.is_flexible:
            tags = {source.varint(): source.take(source.varint()) for _ in range(source.varint())}
            for field in self.structs[kind]:
                if field.tag is not None:
                    values[field.name] = self.read(field, field.kind, Source(tags.pop(field.tag))) if field.tag in tags else self.default(field)
            if tags:
                values["_tags"] = tags
        return values

    def read(self, field, kind, source):
        if kind in SCALARS:
            return source.scalar(kind)
        if kind in self.structs:
            is_null = field.is_nullable and kind == field.kind and source.scalar("int8") <= 0
            return None if is_null else self.read_struct(kind, source)
        length = source.varint() - 1 if field.is_compact else source.scalar(length_kind(kind))
        if length < 0:
            return None
        if kind.startswith("[]"):
            return [self.read(field, kind[2:], source) for _ in range(length)]
        return source.take(length).decode(errors="surrogateescape") if kind == "string" else source.take(length)


message = functools.cache(Message)


def encode(name, version, /, **fields):
    return message(name, version).write_struct(name, fields)


def decode(name, version, data):
    source = Source(data)
    fields = message(name, version).read_struct(name, source)
    if rest := source.read():
        raise ValueError(f"{len(rest)} bytes follow {name} v{version}")
    return fields


def encode_request(api, version, client_id="raw", /, **fields):
    """The whole frame, with its length and header."""
    body = message(api + "Request", version)
    data = encode("RequestHeader", 2 if body.is_flexible else 1, requestApiKey=body.key, requestApiVersion=version, correlationId=1,
                  clientId=client_id) + encode(body.name, version, **fields)
    return len(data).to_bytes(4) + data


def decode_response(api, version, data):
    """`data` is a frame without its length."""
    has_tags = message(api + "Response", version).is_flexible and api != "ApiVersions"
    source = Source(data)
    message("ResponseHeader", int(has_tags)).read_struct("ResponseHeader", source)
    return decode(api + "Response", version, source.read())
