"""Settings and records for compacted topics."""
import time

from support.records import keyed, produce, produced

COMPACTED = dict(cleanup_policy="compact", compression_type="producer", min_cleanable_dirty_ratio="0.0", file_delete_delay_ms=100)
QUICK = ("--set", "log.cleaner.backoff.ms=50")


def put(client, topic, pairs):
    """error, base offset"""
    client.send(produce(topic, 0, keyed(pairs, int(time.time() * 1000)), -1, 1))
    answer = client.receive()
    if answer is None:
        raise ConnectionError("closed")
    return produced(answer)[1:]
