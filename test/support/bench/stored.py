"""Checks the codec of a topic's batches in the segment files, which mq and Kafka write in the same format."""
import contextlib
import dataclasses
import os
import pathlib
import struct
from collections.abc import Iterator

from support.bench.brokers import BenchError, Cluster, Limit, Mq

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")  # by their number in a batch's attributes
MQ_LZ4 = "mq's lz4"  # Its frames state their content size. Those of Java, librdkafka and franz-go do not.
# The base offset, length, attributes and record count of a batch; then the flags of its frame, if the codec is lz4.
HEAD = struct.Struct(">qi9xh34xi4xB")
HEADER_BYTES, LENGTH_END = 61, 12
CODEC_MASK, IS_CONTROL, HAS_CONTENT_SIZE = 0x07, 0x20, 0x08
AUTO_BYTES_MIN = 1024  # compression.type=auto does not compress fewer bytes of records
EXPECTED_SHARE_MIN = 0.95  # of the stored bytes; a client, or mq, leaves a batch plain if it does not shrink


@dataclasses.dataclass(frozen=True)
class Batch:
    codec: str
    size: int
    records: int  # 0 for a transaction's marker


def read_segment(path: pathlib.Path) -> Iterator[Batch]:
    """Leaves out the batch at offset 0, with which a benchmark may have created the partition's files."""
    with contextlib.suppress(FileNotFoundError), path.open("rb") as file:  # retention may delete it
        position = 0
        while len(head := os.pread(file.fileno(), HEAD.size, position)) == HEAD.size:
            offset, length, attributes, records, frame_flags = HEAD.unpack(head)
            codec = CODECS[attributes & CODEC_MASK]
            if length <= 0:  # space that the broker has reserved
                return
            if offset > 0:
                yield Batch(MQ_LZ4 if codec == "lz4" and frame_flags & HAS_CONTENT_SIZE else codec, LENGTH_END + length,
                            0 if attributes & IS_CONTROL else records)
            position += LENGTH_END + length


def is_expected(batch: Batch, sent: str, compression_type: str) -> bool:
    match compression_type:
        case "auto" if sent == "none":
            return batch.codec == MQ_LZ4 or (batch.codec == "none" and batch.size - HEADER_BYTES < AUTO_BYTES_MIN)
        case "auto" | "producer":
            return batch.codec == sent
        case "uncompressed":
            return batch.codec == "none"
        case "lz4":
            return batch.codec in ("lz4", MQ_LZ4)
    return batch.codec == compression_type


def check_codec(cluster: Cluster, topic: str, sent: str, topic_settings: dict[str, str] | None = None) -> float:
    """Fails unless node 1 stores what compression.type makes of compressible batches with the codec `sent`.

    Returns the stored bytes for each record, or 0 if the broker stores nothing."""
    if sent not in (*CODECS, MQ_LZ4):
        raise BenchError(f"unknown codec '{sent}'")
    if isinstance(cluster, Limit):
        return 0
    default = "auto" if isinstance(cluster, Mq) else "producer"
    compression_type = (cluster.settings | (topic_settings or {})).get("compression.type", default)
    batches: list[Batch] = []

    def read_batches() -> bool:
        batches[:] = (batch for path in cluster.data[1].glob(f"{topic}-*/*.log") for batch in read_segment(path))
        return any(batch.records for batch in batches)

    cluster.wait(f"records in the segments of {topic}", read_batches)  # mq may write a segment's tail a second late
    with_records = [batch for batch in batches if batch.records]
    wrong = [batch for batch in with_records if not is_expected(batch, sent, compression_type)]
    share = sum(batch.size for batch in wrong) / sum(batch.size for batch in with_records)
    if 1 - share < EXPECTED_SHARE_MIN:
        raise BenchError(f"the load names the codec {sent}, and compression.type is {compression_type}, but {share:.0%} of the "
                         f"stored bytes have the codec {' or '.join(sorted({batch.codec for batch in wrong}))}")
    return sum(batch.size for batch in batches) / sum(batch.records for batch in batches)
