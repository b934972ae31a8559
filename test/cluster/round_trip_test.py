"""A million random records through -J, and their values through --len, by digest."""
import base64
import hashlib
import json
import os
import random
import struct
import subprocess

from support.node import MQ, Node

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
RECORDS = 1_000_000


def draw(rng):
    """Bytes or None, and the JSON of it."""
    kind = rng.getrandbits(4)
    if kind == 0:
        return None, "null"
    data = b"" if kind == 1 else rng.randbytes(rng.getrandbits(5) if rng.getrandbits(16) else rng.getrandbits(21))
    if kind < 6:
        data = data.decode("latin-1").encode()
    try:
        return data, json.encoder.encode_basestring(data.decode()).replace("\x7f", "\\u007f")
    except UnicodeDecodeError:
        return data, '{"base64":"%s"}' % base64.b64encode(data).decode()


def test_a_million_records_lose_nothing():
    rng = random.Random(6)
    whole, values = hashlib.sha256(), hashlib.sha256()
    headers = ['"headers":[%s],' % ",".join(f'["{rng.choice(("a", "é", ""))}",{draw(rng)[1]}]' for _ in range(1 + n % 5)) if n % 3 == 0 else "" for n in range(1024)]
    with Node() as node:
        def shell(line):
            return subprocess.run(["bash", "-o", "pipefail", "-c", line], env=dict(os.environ, MQ_BROKERS=node.address),
                                  stdout=subprocess.PIPE, text=True, check=True, timeout=300).stdout.split()

        node.mq("topic", "create", "first", "json", "len", "-c", "compression.type=producer", "-c", "retention.ms=-1", "-c", "max.message.bytes=8000000")
        for codec in CODECS:
            lines = []
            for _ in range(RECORDS // len(CODECS)):
                value, text = draw(rng)
                lines.append(f'{{"ts":{1 + rng.getrandbits(40)},{headers[rng.getrandbits(10)]}"key":{draw(rng)[1]},"value":{text}}}\n')
                values.update(b"\xff" * 4 if value is None else struct.pack(">I", len(value)) + value)
            data = "".join(lines).encode()
            whole.update(data)
            node.mq("produce", "first", "-J", "-z", codec, input=data, text=False, timeout=300)
        assert set(shell(f"{MQ} consume first -e -f '%a{{compression}}\\n' | uniq")) == set(CODECS)
        shell(f"{MQ} consume first -e -J | {MQ} produce json -q -J -z lz4")
        shell(f"{MQ} consume json -e --len | {MQ} produce len -q --len")
        assert shell(f"{MQ} consume json -e -J --fields ts,headers,key,value | sha256sum")[0] == whole.hexdigest()
        assert shell(f"{MQ} consume len -e --len | sha256sum")[0] == values.hexdigest()
        # A reader that shares no code with ours: a mistake made in both directions would cancel out.
        assert shell(f"kcat -b {node.address} -C -t len -eq -X queued.min.messages=2000000 -f %R%s | sha256sum")[0] == values.hexdigest()
