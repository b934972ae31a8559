#!/usr/bin/env python3
"""`mq consume --decode schema` beside confluent-kafka's deserializers, in records per CPU second.

mq's figure includes its start, fetching and printing JSON. Python's covers only the calls of the deserializer.
"""
import argparse
import pathlib
import struct
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "test/cluster"))
from node import MQ, Node
from schemas import Serializers, protobuf_order, registry


def measure_mq(node: Node, url: str, topic: str, count: int) -> tuple[float, int]:
    """Records per CPU second, and the peak memory in MiB."""
    command = ["time", "-f", "%U %S %M", MQ, "consume", topic, "-b", node.address, f"-n{count}", "--decode=schema", f"--set=registry.url={url}"]
    user, system, peak = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, check=True).stderr.split()
    return count / (float(user) + float(system)), int(peak) // 1024


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=1_000_000, help="for mq; Python decodes a twentieth")
    count = parser.parse_args().records
    with registry() as server, Node() as node:
        writers = Serializers(server.url)
        options = {"conf": writers.options, "schema_registry_client": writers.client}
        formats = {
            "avro": (writers.avro(), writers.module("avro").AvroDeserializer(**options)),
            "protobuf": (writers.protobuf(), writers.module("protobuf").ProtobufDeserializer(protobuf_order(), **options)),
            "json": (writers.json(), writers.module("json_schema").JSONDeserializer(None, **options)),
        }
        for topic, (value, deserialize) in formats.items():
            node.mq("produce", topic, "--create", "--len", input=(struct.pack(">i", len(value)) + value) * count, text=False, timeout=600)
            context = writers.context(topic)
            deserialize(value, context)
            began = time.process_time()
            for _ in range(count // 20):
                deserialize(value, context)
            python = count // 20 / (time.process_time() - began)
            (_, early), (rate, peak) = (measure_mq(node, server.url, topic, part) for part in (count // 10, count))
            print(f"{topic}: mq {rate:,.0f}/s, Python {python:,.0f}/s, ratio {rate / python:.1f}; {early} MiB after a tenth, {peak} MiB in all")


if __name__ == "__main__":
    main()
