"""A node whose segment store answers reads only when the test lets it."""
import contextlib
import threading

from support import tiered
from support.api import with_api
from support.node import Node
from support.s3 import Bucket
from support.wire import eventually

RECORDS = 300


@contextlib.contextmanager
def node_with_held_store(topic, *arguments):
    """Partition 0 of the topic begins in the store, and partition 1 is empty. Downloads wait for node.store_answers."""
    with Bucket() as bucket:
        flags = tiered.settings(remote_log_storage_url=bucket.url, remote_log_manager_task_interval_ms=50)
        with with_api(1, Node(*flags, *arguments, environment=bucket.environment, start=False)).start() as node:
            tiered.create(node, topic, 2, **tiered.TIERED)
            tiered.fill(node, topic, 0, RECORDS)
            assert eventually(lambda: tiered.rows(node, "tier", "status", topic)[0]["localStart"] > 0, tiered.WITHIN), node.log()
            node.store_answers = threading.Event()

            def hold(request):
                if request.method == "GET" and request.path.endswith(".log"):
                    node.store_answers.wait(tiered.WITHIN)

            bucket.fault = hold
            try:
                yield node
            finally:
                node.store_answers.set()
