"""The codec of the Python tests agrees with Kafka's own classes."""
import json
import lzma
import pathlib

import pytest

from support.codec import decode, decode_response, encode, encode_request, message


def from_json(structs, kind, value):
    if value is None:
        return None
    if kind == "tags":
        return {tag: bytes.fromhex(data) for tag, data in value}
    if kind.startswith("[]"):
        return [from_json(structs, kind[2:], each) for each in value]
    if kind in structs:
        kinds = {"_tags": "tags"} | {field.name: field.kind for field in structs[kind]}
        return {name: from_json(structs, kinds[name], each) for name, each in value.items()}
    return bytes.fromhex(value.replace("-", "")) if kind in ("bytes", "records", "uuid") else value


def without_extensions(structs, kind, value):
    """Kafka lacks the tagged fields from 10000, which are mq's own."""
    if isinstance(value, list):
        return [without_extensions(structs, kind[2:], each) for each in value]
    if kind not in structs or value is None:
        return value
    kinds = {"_tags": "tags"} | {field.name: field.kind for field in structs[kind] if (field.tag or 0) < 10000}
    return {name: without_extensions(structs, kinds[name], each) for name, each in value.items() if name in kinds}


def test_every_golden_vector():
    lines = lzma.decompress(pathlib.Path(__file__).with_name("messages.jsonl.xz").read_bytes()).splitlines()
    assert len(lines) > 5000
    for vector in map(json.loads, lines):
        api, kind, version = vector["api"], vector["kind"], vector["version"]
        name = api + (kind.title() if kind in ("request", "response") else "")
        structs, case = message(name, version).structs, (name, version, vector["case"])
        fields, data = from_json(structs, name, vector["fields"]), bytes.fromhex(vector["hex"])[vector.get("prefix", 0):]
        decoded = decode(name, version, data)
        assert without_extensions(structs, name, decoded) == fields, case
        assert encode(name, version, **fields) == data, case
        if kind == "request":
            header = decode("RequestHeader", vector["header"], encode_request(api, version, **decoded)[4:].removesuffix(data))
            assert (header.requestApiKey, header.requestApiVersion) == (vector["key"], version), case
        elif kind == "response":
            assert decode_response(api, version, encode("ResponseHeader", vector["header"]) + data) == decoded, case


def test_a_field_that_is_left_out_has_its_default():
    assert decode("MetadataRequest", 4, encode("MetadataRequest", 4)) == {"topics": [], "allowAutoTopicCreation": True}


def test_mistakes_are_refused():
    for words, mistake in {"lacks": lambda: encode("MetadataRequest", 3, allowAutoTopicCreation=False),
                           "cannot be null": lambda: encode("MetadataRequest", 0, topics=None),
                           "not 99": lambda: encode("MetadataRequest", 99),
                           "cut short": lambda: decode("MetadataRequest", 0, bytes(3)),
                           "bytes follow": lambda: decode("MetadataRequest", 0, bytes(6))}.items():
        with pytest.raises(ValueError, match=words):
            mistake()
