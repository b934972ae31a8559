"""Settings and checks for topics that are tiered to S3."""
import hashlib

from support import records

EARLIEST, LATEST, EARLIEST_LOCAL = -2, -1, -4
QUICK = {"remote.log.manager.task.interval.ms": 100, "remote.log.manager.task.retry.backoff.ms": 50,
         "remote.log.manager.task.retry.backoff.max.ms": 500, "remote.log.sweep.interval.ms": 2000,
         "remote.log.metadata.backup.interval.ms": 300, "log.retention.check.interval.ms": 200, "offsets.topic.num.partitions": 1,
         "group.initial.rebalance.delay.ms": 0}
# Every record leaves the local disk soon, the last ones too.
TIERED = ["-c", "remote.storage.enable=true", "-c", "local.retention.ms=1000", "-c", "internal.segment.bytes=100000"]


def flags(bucket, **settings):
    values = QUICK | {"remote.log.storage.url": bucket.url} | {name.replace("_", "."): value for name, value in settings.items()}
    return [f"--set={name}={value}" for name, value in values.items()]


def offset(node, topic, which, partition=0):
    """By ListOffsets v9, which knows the offsets of tiered storage. None after an error."""
    wanted = dict(name=topic, partitions=[dict(partitionIndex=partition, timestamp=which)])
    with records.Client(node.port) as client:
        [row] = client.call("ListOffsets", 9, replicaId=-1, topics=[wanted]).topics[0].partitions
    return None if row.errorCode else row.offset


def is_only_remote(node, topic, partition=0):
    end = offset(node, topic, LATEST, partition)
    return bool(end) and offset(node, topic, EARLIEST_LOCAL, partition) == end


def digest(rows):
    """Of lines with a partition, an offset and a value."""
    return len(rows), hashlib.sha256("\n".join(sorted(rows)).encode()).hexdigest()


def has_stored(bucket, word):
    keys = tuple(bucket.keys())
    return any(word in request.body and request.path.endswith(keys) for request in bucket.requests)
