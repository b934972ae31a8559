"""Flips one bit of a known record on a disk."""
import pathlib

from support.cold_reads import damage_on_disk
from support.records import Client
from support.wire import eventually

WITHIN = 60
GOOD, BAD = b"amount=100", b"amount=900"


def holding(directory, text):
    return [path for path in pathlib.Path(directory).glob("*.log") if text in path.read_bytes()]


def damage(directory):
    [path] = eventually(lambda: holding(directory, GOOD), WITHIN)
    damage_on_disk(path, path.read_bytes().index(GOOD), BAD)


def fetched(node, topic, offset=0):
    with Client(node.port, WITHIN) as client:
        return client.fetch(topic, 0, offset)[2]
