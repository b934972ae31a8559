"""Brokers that tier to S3: a whole cluster lost and restored, and stores that are slow, full, away or misconfigured."""
import concurrent.futures
import dataclasses
import hashlib
import json
import shutil
import subprocess
import threading
import time

from support import records
from support.health import by_name, health, metric, with_http
from support.node import MQ, Node
from support.quorum import Quorum
from support.s3 import CUT, SLOW_DOWN, Bucket, Response, error
from support.tier_s3 import EARLIEST, EARLIEST_LOCAL, LATEST, TIERED, digest, flags, has_stored, is_only_remote, offset
from support.tiered import STORAGE_ERROR, erase, erase_partly, rows, send
from support.wire import eventually


def node_on(bucket, environment=None, **settings):
    return with_http(1, Node(*flags(bucket, **settings), environment=bucket.environment | (environment or {}), start=False)).start()


def lines(count, name="line"):
    return "".join(f"{name} {number} {hashlib.sha512(str(number).encode()).hexdigest()}\n" for number in range(count))


def fill(node, topic, text, wait=True):
    node.mq("topic", "create", topic, "-p", "1", *TIERED)
    node.mq("produce", topic, "-X", "batch.size=20000", input=text)
    assert not wait or eventually(lambda: is_only_remote(node, topic), 60), node.log()


def problem(node, condition, *words):
    """Waits until `mq cluster health` reports the condition with these words."""
    def text():
        return " ".join(map(str, by_name(health(node)["conditions"]).get(condition, [])))

    assert eventually(lambda: all(word in text() for word in words), 60, 0.2), f"{words} are not in '{text()}'\n{node.log()}"


def assert_no_orphans(node):
    """`mq tier gc` would delete nothing, and `mq tier verify` misses nothing."""
    assert eventually(lambda: node.mq("tier", "gc", "--dry-run", "-J").stdout == "", 60, 0.3), node.mq("tier", "gc", "--dry-run").stdout
    node.mq("tier", "verify")


def most_reads_at_once(bucket, node, word, *command):
    """Of the objects with the word in their keys. The store holds them back until it has four such requests."""
    lock, enough, reads = threading.Lock(), threading.Event(), {"open": 0, "most": 0}

    def hold(request):
        if request.method != "GET" or word not in request.path:
            return None
        with lock:
            reads["open"] += 1
            reads["most"] = max(reads.values())
        if reads["most"] < 4:
            enough.wait(9)
        enough.set()
        response = bucket.forward(request)
        with lock:
            reads["open"] -= 1
        return response

    bucket.fault = hold
    node.mq(*command)
    bucket.fault = None
    return reads["most"]


def test_verify_and_list_read_several_partitions_and_objects_at_once():
    rare_patrols = {"remote_log_manager_task_interval_ms": 1000, "shards": 1}  # a leader reads a manifest every 5 s
    with Bucket() as bucket, node_on(bucket, remote_log_object_bytes=1024, **rare_patrols) as node:
        node.mq("topic", "create", "wide", "-p", "12", *TIERED)
        node.mq("produce", "wide", "-K", " ", input="".join(f"{key} v\n" for key in range(200)))
        fill(node, "long", lines(10_000))
        assert eventually(lambda: all(is_only_remote(node, "wide", partition) for partition in range(12)), 60)
        listings = (most_reads_at_once(bucket, node, "manifest", "tier", "list", "wide") for _ in range(3))
        most = [next((count for count in listings if count <= 9), 12),  # the patrols of several leaders can meet one listing
                most_reads_at_once(bucket, node, ".log", "tier", "verify", "wide"),
                most_reads_at_once(bucket, node, ".meta", "tier", "verify", "long"),
                most_reads_at_once(bucket, node, ".log", "tier", "verify")]
        assert all(4 <= count <= 9 for count in most), most  # the budget of eight, and a leader's patrol

        listed = rows(node, "tier", "list")
        partitions = [("long", 0), *(("wide", partition) for partition in range(12))]
        sizes = [[row["bytes"] for row in listed if (row["topic"], row["partition"]) == name] for name in partitions]
        assert [(row["topic"], row["partition"], row["objects"], row["bytes"]) for row in rows(node, "tier", "verify")] == [
            (*name, len(each), sum(each)) for name, each in zip(partitions, sizes, strict=True)]


# --- a cluster is lost


def read_with_librdkafka(brokers, _count=None):
    command = ["kcat", "-C", "-b", brokers, "-t", "orders", "-e", "-q", "-X", "check.crcs=true", "-f", r"%p %o %s\n"]
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=180).stdout.splitlines()


def read_with_java(brokers, count):
    from support.bench.brokers import kafka_jars
    command = ["java", "-Xmx256m", "-cp", f"{kafka_jars()}/*", "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", brokers,
               "--topic", "orders", "--from-beginning", "--max-messages", str(count), "--isolation-level", "read_committed",
               "--formatter-property", "print.partition=true", "--formatter-property", "print.offset=true"]
    printed = subprocess.run(command, capture_output=True, text=True, check=True, timeout=300).stdout
    return [row.removeprefix("Partition:").replace("\tOffset:", " ").replace("\t", " ") for row in printed.splitlines()]


def produce_through_faults(cluster, bucket, text):
    """A fifth of the store's requests fail throughout. Two leaders are killed, the second while the store is down."""
    producer = subprocess.Popen([MQ, "produce", "orders", "-b", cluster.brokers, "-X", "enable.idempotence=true", "-X", "batch.size=20000",
                                 "-X", "sticky.partitioning.linger.ms=0"], stdin=subprocess.PIPE, text=True)
    rows = text.splitlines(keepends=True)
    parts = iter(range(0, len(rows), len(rows) // 4))

    def send_a_quarter():
        first = next(parts)
        for at in range(first, first + len(rows) // 4, 100):
            producer.stdin.write("".join(rows[at:at + 100]))
            producer.stdin.flush()
            time.sleep(0.02)

    try:
        for partition, fault in enumerate([bucket.flaky(0.2), lambda _: SLOW_DOWN]):
            bucket.fault = bucket.flaky(0.2, seed=partition)
            uploads = len(bucket.requests)
            send_a_quarter()
            assert eventually(lambda: any(request.path.endswith(".log") for request in bucket.requests[uploads:]), 60), cluster.logs()
            bucket.fault = fault
            cluster.leader("orders", partition).kill()
            send_a_quarter()
            cluster.start().wait_in_sync("orders", 60)
        bucket.fault = bucket.flaky(0.2)
        producer.stdin.close()
        assert producer.wait(120) == 0
    finally:
        producer.kill()


def lose_and_restore(readers):
    def prepare(_, node):
        node.environment |= bucket.environment

    text = lines(20_000)
    with Bucket() as bucket, Quorum(3, *flags(bucket, broker_session_timeout_ms=3000), prepare=prepare) as cluster:
        cluster.mq("topic", "create", "orders", "-p", "3", "-r", "3", "-c", "max.message.bytes=500000", *TIERED)
        produce_through_faults(cluster, bucket, text)
        for partition in range(3):
            assert eventually(lambda: is_only_remote(cluster.leader("orders", partition), "orders", partition), 90), cluster.logs()
        before = read_with_librdkafka(cluster.brokers)
        assert sorted(row.split(" ", 2)[2] for row in before) == sorted(text.splitlines())
        bucket.fault = None
        assert_no_orphans(cluster.any())
        cluster.mq("group", "seek", "billing", "orders=1000")
        assert eventually(lambda: has_stored(bucket, b"billing"), 60, 0.2), cluster.logs()

        for node in cluster.nodes.values():
            node.kill()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
        cluster.start()
        cluster.mq("tier", "restore", "--cluster", "--yes", timeout=180)
        cluster.wait_in_sync("orders", 60)
        for read in readers:
            assert digest(read(cluster.brokers, len(before))) == digest(before), read.__name__
        assert "500000" in cluster.mq("config", "get", "--topic", "orders", "max.message.bytes").stdout
        assert [json.loads(row)["offset"] for row in cluster.mq("group", "export", "billing").stdout.splitlines()] == [1000] * 3
        cluster.mq("produce", "orders", "-p", "0", input="after the restore\n")
        count = sum(row.startswith("0 ") for row in before)
        assert set(read_with_librdkafka(cluster.brokers)) - set(before) == {f"0 {count} after the restore"}


def test_an_erased_cluster_is_restored_from_the_bucket():
    lose_and_restore([read_with_librdkafka])


def java_reads_a_restored_cluster():
    """In the long suite, because Maven fetches the client."""
    lose_and_restore([read_with_librdkafka, read_with_java])


# --- bad stores


def assert_kept_locally(node, topic, text):
    assert offset(node, topic, EARLIEST_LOCAL) == 0
    assert node.mq("consume", topic, "-e").stdout == text


def assert_recovers(node, topic, text):
    assert eventually(lambda: is_only_remote(node, topic), 60), node.log()
    assert node.mq("consume", topic, "-e").stdout == text
    assert eventually(lambda: not any(name.startswith("tier") for name in by_name(health(node)["conditions"])), 60, 0.2), health(node)
    assert_no_orphans(node)


def test_wrong_credentials_and_a_missing_bucket_are_named_and_cost_no_record():
    text = lines(2000)
    with Bucket(create=False) as bucket, node_on(bucket, {"AWS_SECRET_ACCESS_KEY": "wrongsecret"}) as node:
        fill(node, "t", text, wait=False)
        problem(node, "tier-failing", bucket.url, "SignatureDoesNotMatch", "check the credentials")
        assert_kept_locally(node, "t", text)
        assert "wrongsecret" not in node.log_path.read_text()
        node.stop()
        node.environment |= bucket.environment
        node.start()
        problem(node, "tier-failing", bucket.url, "NoSuchBucket", "create the bucket")
        assert_kept_locally(node, "t", text)
        bucket.create()
        assert_recovers(node, "t", text)


def test_uploads_resume_after_the_store_was_full_away_or_hanging():
    text = lines(2000)
    with Bucket() as bucket, node_on(bucket, remote_log_request_timeout_ms=1000) as node:
        assert eventually(lambda: any("/cluster/" in key for key in bucket.keys()), 60)  # so the store has its identity
        bucket.fault = lambda request: error(507, "XMinioStorageFull") if request.method == "PUT" else None
        fill(node, "t", text, wait=False)
        problem(node, "tier-failing", bucket.url, ".log", "the store is full")
        assert metric(node, "mq_tier_upload_lag_bytes") > 0
        bucket.fault = lambda _: bucket.delay(600) or CUT
        problem(node, "tier-failing", bucket.url, "timed out")
        assert node.stop() == 0  # while requests hang
        bucket.fault = lambda _: CUT
        node.arguments.remove("--set=remote.log.request.timeout.ms=1000")  # moto may need longer on a busy machine
        node.start()
        assert_kept_locally(node, "t", text)
        bucket.fault = None
        assert_recovers(node, "t", text)


def test_failed_uploads_leave_no_copies_and_a_full_store_can_be_emptied():
    def records_stored():
        return [key for key in bucket.keys() if key.endswith(".log")]

    def refuse(part):
        bucket.fault = lambda request: error(403, "QuotaExceeded") if request.method == "PUT" and part in request.path else None

    with Bucket() as bucket, node_on(bucket) as node:
        fill(node, "t", "first\n")
        refuse(".snapshot")
        node.mq("produce", "t", input="second\n")
        assert eventually(lambda: metric(node, "mq_tier_upload_errors") >= 6 and len(records_stored()) <= 2, 60, 0.2), records_stored()
        refuse("/")
        node.mq("topic", "delete", "t", "--yes")
        assert "the tiered store" in erase_partly(node, "t")  # the deletion ends with a write
        assert eventually(lambda: not records_stored(), 60, 0.2), node.log()


def test_readers_wait_for_a_store_that_is_away_and_share_the_downloads_of_a_slow_one():
    text = lines(2000)
    with Bucket() as bucket, node_on(bucket, remote_log_chunk_bytes=30_000) as node:
        fill(node, "t", text)
        node.mq("produce", "local", "--create", input="here\n")
        node.kill()
        bucket.fault = lambda _: error(403, "AccessDenied")
        node.start()
        assert offset(node, "t", EARLIEST) == 0
        assert node.mq("consume", "local", "-e").stdout == "here\n"
        with records.Client(node.port) as client:
            responses = set()
            assert eventually(lambda: responses.add(client.fetch("t", 0, 0)[::2]) or (STORAGE_ERROR, b"") in responses, 60)
            assert responses <= {(0, b""), (STORAGE_ERROR, b"")}, responses
        problem(node, "tier-unreadable", bucket.url, "AccessDenied")

        bucket.requests.clear()
        bucket.fault = lambda request: bucket.delay(0.5) if request.path.endswith(".log") else None
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            read = pool.map(lambda _: node.mq("consume", "t", "-e", "-X", "fetch.wait.max.ms=50", timeout=120).stdout, range(4))
            assert list(read) == [text] * 4
        chunks = [(request.path, request.headers["range"]) for request in bucket.requests if request.path.endswith(".log")]
        assert len(chunks) == len(set(chunks)) > 5, chunks


def test_a_listing_may_take_longer_than_the_timeout_while_its_pages_arrive():
    def slow_empty_pages(request):
        page = int(request.query.get("continuation-token", 0))
        if not request.query.get("prefix", "").endswith("/0/") or "/offsets/" in request.query["prefix"]:
            return None
        if page == 15:
            target = request.target.replace("continuation-token=15&", "")
            return bucket.forward(dataclasses.replace(request, target=target, headers=bucket.service.signed_headers("GET", target)))
        bucket.delay(0.2)
        more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{page + 1}</NextContinuationToken>"
        return Response(body=f"<ListBucketResult>{more}</ListBucketResult>".encode())

    with Bucket() as bucket, node_on(bucket, remote_log_request_timeout_ms=2000) as node:
        bucket.fault = slow_empty_pages
        fill(node, "t", lines(10))


def hold(bucket, matches):
    """Leaves the matching requests without a response. Returns the list of their paths."""
    held = []
    bucket.fault = lambda request: (held.append(request.path) or bucket.delay(600) or CUT) if matches(request) else None
    return held


def test_hung_uploads_delay_neither_other_partitions_nor_the_copy_of_the_metadata():
    def hang(topic):
        before = len(held)
        node.mq("topic", "create", topic, "-p", "1", "-c", "internal.segment.bytes=30000", "-c", "compression.type=uncompressed")
        node.mq("produce", topic, "-X", "batch.size=20000", input=lines(2000, "hanging"))
        node.mq("config", "set", "-t", topic, "remote.storage.enable=true")
        assert eventually(lambda: len(held) > before, 60), node.log()

    with Bucket() as bucket, node_on(bucket) as node:
        held = hold(bucket, lambda request: b"hanging" in request.body)
        hang("first")
        fill(node, "other", "a record\n")
        hang("second")
        node.mq("topic", "create", "newest")
        assert eventually(lambda: has_stored(bucket, b"newest"), 60, 0.2), node.log()
        assert metric(node, "mq_tier_request_errors") == 0, "the others have waited for a timeout"


def test_a_partition_uploads_while_it_waits_for_the_compaction_of_another():
    with Bucket() as bucket, Node(*flags(bucket, shards=1), environment=bucket.environment) as node:
        for topic in ("slow", "waiting"):
            node.mq("topic", "create", topic, "-p", "1", "-c", "cleanup.policy=compact", *TIERED)
        held = hold(bucket, lambda request: request.method == "GET" and request.path.endswith(".snapshot"))
        send(node, "slow", records.keyed([(b"k", b"v")], int(time.time() * 1000)))
        assert eventually(lambda: held, 60), node.log()
        for _ in range(2):
            send(node, "waiting", records.keyed([(b"k", b"v")], int(time.time() * 1000)))
            assert eventually(lambda: is_only_remote(node, "waiting"), 60), node.log()
        assert len(held) == 1, held


def test_a_locked_bucket_still_gets_the_group_offsets():
    with Bucket() as bucket, node_on(bucket) as node:
        bucket.fault = lambda request: error(403, "ObjectLocked") if request.method == "DELETE" else None
        for topic in ("first", "second", "third"):
            node.mq("topic", "create", topic, "-p", "1")
            assert eventually(lambda: has_stored(bucket, topic.encode()), 60, 0.2), node.log()
        problem(node, "tier-failing", "Object Lock")
        node.mq("group", "seek", "billing", "first=0")
        assert eventually(lambda: has_stored(bucket, b"billing"), 60, 0.2), node.log()
        bucket.fault = None
        assert eventually(lambda: sum("/cluster/" in key for key in bucket.keys()) == 2, 60, 0.2), bucket.keys()


def test_later_copies_of_the_group_offsets_need_no_listing():
    def copies():
        return {key for key in bucket.keys() if "/offsets/" in key}

    with Bucket() as bucket, node_on(bucket) as node:
        node.mq("produce", "t", "--create", input=lines(10))
        for position in range(1, 9):
            before = copies()
            node.mq("group", "seek", "billing", f"t={position}")
            assert eventually(lambda: (now := copies()) - before and len(now) <= 2, 60, 0.1), bucket.keys()
        # The first copy needs one, and so does a copy that overtakes the deletion of an old one.
        assert sum("/offsets/" in request.query.get("prefix", "") for request in bucket.requests) <= 4


def test_a_dry_run_reads_a_store_that_is_read_only():
    with Bucket() as bucket:
        with node_on(bucket) as node:
            fill(node, "t", lines(10))
            node.mq("config", "set", "log.retention.ms=123456789")
            assert node.stop() == 0
        bucket.fault = lambda request: error(403, "AccessDenied") if request.method in ("PUT", "DELETE") else None
        with node_on(bucket) as node:
            tried = node.mq("tier", "restore", "--cluster", "--dry-run", "-J")
            assert json.loads(tried.stdout)["end"] == 10 and "the restore would fail" in tried.stderr, tried
            refused = node.mq("tier", "restore", "--cluster", "--yes", check=False)
            assert refused.returncode == 1 and "AccessDenied" in refused.stderr and "nothing was restored" in refused.stderr, refused
            assert "123456789" not in node.mq("config", "get", "--broker", "1", "log.retention.ms").stdout


def test_a_restore_keeps_a_trim_that_has_overtaken_an_upload():
    with Bucket() as bucket:
        refused = {"GET", "DELETE"}  # a manifest that cannot be read back is not committed
        bucket.fault = lambda request: error(403, "AccessDenied") if request.method in refused and "/manifest/" in request.path else None
        with node_on(bucket) as node:
            node.mq("topic", "create", "t", "-p", "1", *TIERED)
            send(node, "t", records.keyed([(b"k", b"v")] * 10, int(time.time() * 1000)))
            assert eventually(lambda: any("/manifest/" in key for key in bucket.keys()), 60, 0.2), node.log()
            refused.add("PUT")
            node.mq("topic", "trim", "t", "--before", "5", "--yes")
            node.mq("topic", "create", "newest")
            assert eventually(lambda: has_stored(bucket, b"newest"), 60, 0.2), node.log()
        bucket.fault = None
        with node_on(bucket) as node:
            node.mq("tier", "restore", "t", "--yes")
            assert eventually(lambda: offset(node, "t", LATEST) == 10, 60), node.log()
            assert offset(node, "t", EARLIEST) == 5


def test_two_clusters_on_one_prefix_leave_each_other_alone():
    first_text, second_text = lines(2000, "first"), lines(2000, "second")
    with Bucket() as bucket, node_on(bucket) as first, node_on(bucket) as second:
        bucket.put("notes.txt", b"not from mq")
        fill(first, "t", first_text)
        fill(second, "t", second_text)
        assert first.mq("consume", "t", "-e").stdout == first_text
        with node_on(bucket) as third:
            refusal = third.mq("tier", "restore", "--cluster", "--yes", check=False)
            assert refusal.returncode == 2 and bucket.url in refusal.stderr and "--from" in refusal.stderr, refusal
        first.mq("topic", "delete", "t", "--yes")
        erase(first, "t")
        assert eventually(lambda: len({key.split("/")[0] for key in bucket.keys() if "/data/" in key}) == 1, 60, 0.2), bucket.keys()
        first.mq("tier", "gc", "--yes")
        assert second.mq("consume", "t", "-e").stdout == second_text
        second.mq("tier", "verify")
        assert "notes.txt" in bucket.keys()
