"""Gives settings to a node as flags, as Kafka's variables and by request."""
import functools
import pathlib
import re
import struct

from support.node import MQ
from support.records import string

TOPIC, BROKER, GROUP = 2, 4, 32


def configuration(sh, flags="", variables=""):
    """({key: (value, source)}, notices)"""
    table, notices = sh.run(f"env {variables} mq serve --print-config {flags}")
    return {key: (" ".join(value), source) for key, *value, source in map(str.split, table.splitlines())}, notices


def variable(key):
    return "KAFKA_" + key.upper().replace(".", "_")


def alter(client, kind, name, settings, validate_only=False):
    """IncrementalAlterConfigs. Returns the error message, which is empty on success."""
    body = struct.pack(">ib", 1, kind) + string(name) + struct.pack(">i", len(settings))
    body += b"".join(string(key) + b"\0" + string(str(value)) for key, value in settings.items())
    answer = client.ask(44, 0, body + bytes([validate_only]))
    error, length = struct.unpack_from(">hh", answer, 8)
    return f"error {error}: {answer[12:12 + max(length, 0)].decode()}" if error else ""


def flags(settings):
    return [f"--set={name}={value}" for name, value in settings.items()]


@functools.cache
def is_sanitized():
    return re.search(rb"__[at]san_init", pathlib.Path(MQ).read_bytes()) is not None
