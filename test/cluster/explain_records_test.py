"""The explanations of hot keys, of retention, and of where a record is. Each command that a finding suggests is run."""
import shlex
import time

from support.api import Api, api_cluster, api_node, with_api
from support.api_data import SMALL, STEADY, WITHIN, create, post_all
from support.logins import ADMIN, SaslNode
from support.tiered import DirectoryStore, fill, settings, wait_tiered
from support.transactional import Producer
from support.wire import eventually

HOT = {"hot-key", "hot-partition"}
DAY_MS = 86400000


def expect(node, subject, cause, api=None, **query):
    """Waits for the finding, and runs its command. What that printed is the finding's `output`."""
    api = api or node.api
    finding = eventually(lambda: api.causes(subject, **query).get(cause), WITHIN)
    assert finding, (cause, api.causes(subject, **query))
    program, *arguments = shlex.split(finding["next"])
    assert program == "mq" and finding["evidence"], finding
    return {**finding, "output": node.mq(*arguments).stdout, "text": " ".join([finding["summary"], *finding["evidence"]])}


def retention_causes(node, subject):
    return {cause for cause in node.api.causes(subject) if cause.startswith("retention-")}


def check_hot_keys(cluster):
    node = cluster[1]
    users = [{"key": f"user-{n}", "value": "v"} for n in range(3000)]
    whale = [{"key": "whale's <b>", "value": "v"}]
    topics = {"skewed": users[:1000] + whale * 2000, "even": users * 2, "tiny": whale * 200,
              "cooled": [{**whale[0], "ts": int(time.time() * 1000) - DAY_MS}] * 2000,
              "pinned": [{**user, "partition": 2} for user in users], "burst": [{"value": "v"}] * 2000}
    placed = {name: post_all(node.api, create(node.api, name, 4, 3), records) for name, records in topics.items()}
    hot = placed["skewed"][-1]["partition"]
    for subject in ("topic/skewed", f"partition/skewed/{hot}"):
        finding = expect(node, subject, "hot-key")
        assert "whale's <b>" in finding["summary"] and f"skewed:{hot}" in finding["summary"], finding
        assert "whale's <b>" in finding["output"].splitlines()[1]
    assert "pinned:2" in expect(node, "topic/pinned", "hot-partition")["summary"]
    assert expect(node, "topic/burst", "hot-partition")["severity"] == "info"
    for subject in ("topic/even", "topic/tiny", "topic/cooled", f"partition/skewed/{(hot + 1) % 4}"):
        assert not HOT & node.api.causes(subject).keys(), subject


def check_keys_and_offsets(cluster):
    path = create(cluster[1].api, "orders", 3, 3)
    key = "re:it's [a]*"
    placed = post_all(cluster[1].api, path, [{"key": key, "value": "old"}, {"key": key, "value": "new"},
                                              *({"key": f"other-{n}", "value": "v"} for n in range(500))])[1]
    leader = cluster.leader_id("orders", placed["partition"])
    node = cluster.any(but=[leader])
    finding = expect(node, "topic/orders", "record-found", key=key)
    assert f"offset 1 of orders:{placed['partition']}" in finding["summary"] and '"new"' in finding["output"], finding
    file = f"orders-{placed['partition']}/{0:020}.log"
    assert f"broker {leader}" in finding["text"] and file in finding["text"] and (cluster[leader].data / file).exists()
    assert '"old"' in expect(node, f"partition/orders/{placed['partition']}", "record-found", offset=0)["output"]
    expect(node, "partition/orders/0", "record-not-written", offset=2**63 - 1)

    missing = expect(node, "topic/orders", "key-not-found", key="re:other*")
    assert "502 records" in missing["text"] and "other-" in missing["output"], missing
    usual = node.api.post(path, {"key": "stray", "value": None}, dry_run=True)["partition"]
    node.api.post(path, {"key": "stray", "value": None, "partition": (usual + 1) % 3})
    stray = expect(node, "topic/orders", "record-found", key="stray")
    assert f"orders:{(usual + 1) % 3}" in stray["summary"] and "tombstone" in stray["text"], stray


def check_with_a_stopped_broker(cluster):
    node = cluster[1]
    path = create(node.api, "picky", 1, 3, min_insync_replicas=3)
    create(node.api, "single", 3, 1)
    stopped = next(number for number in (2, 3) if number != cluster.leader_id("picky"))
    lost = next(index for index, row in cluster.describe("single").items() if row["leader"] == stopped)
    assert cluster[stopped].stop() == 0
    assert eventually(lambda: cluster.leader_id("single", lost) < 0, WITHIN), cluster.logs()
    node.api.post(path, {"value": "v", "acks": 1})
    expect(node, "topic/picky", "record-not-replicated", offset=0)
    expect(node, f"partition/single/{lost}", "record-unknown", offset=0)


def test_three_nodes():
    with api_cluster(*SMALL, *STEADY) as cluster:
        check_hot_keys(cluster)
        check_keys_and_offsets(cluster)
        check_with_a_stopped_broker(cluster)


def segments(node, topic):
    return node.api.get(f"/topics/{topic}/partitions/0/segments")


def add_segments(node, topic, count, **fields):
    """Each has ten records and 711 bytes."""
    for _ in range(count):
        post_all(node.api, f"/topics/{topic}/records", [{"value": "x" * 58, **fields}] * 10)


def create_segmented(node, topic, **configs):
    create(node.api, topic, internal_segment_bytes=1000, compression_type="producer", **configs)


def check_retention_by_time(node):
    """The forecast is compared with what happens when the limit is lowered by the time that it names."""
    create_segmented(node, "aging", retention_ms=10 * DAY_MS)
    now = int(time.time() * 1000)
    for age in (3, 3, 1):
        add_segments(node, "aging", 1, ts=now - age * DAY_MS)
    finding = expect(node, "topic/aging", "retention-time")
    assert "offsets 0 to 19 of aging:0" in finding["summary"] and "retention.ms is 10 d" in finding["summary"], finding
    assert retention_causes(node, "topic/aging") == {"retention-time"}
    before = segments(node, "aging")
    assert (before["retention"]["state"], before["retention"]["at_ms"]) == ("scheduled", now + 7 * DAY_MS + 1), before
    assert [segment["deleted_next"] for segment in before["items"]] == ["records", "records", None]
    node.api.patch("/topics/aging/settings", {"settings": {"retention.ms": str(3 * DAY_MS)}})
    assert eventually(lambda: segments(node, "aging")["start_offset"] == before["retention"]["end_offset"], WITHIN)
    expect(node, "topic/aging", "record-deleted", offset=19)
    expect(node, "topic/aging", "record-found", offset=20)


def check_retention_by_size(node):
    create_segmented(node, "bounded", retention_ms=-1, retention_bytes=2000)
    add_segments(node, "bounded", 3)
    assert "offsets 0 to 9 of bounded:0" in expect(node, "topic/bounded", "retention-size")["summary"]
    before = segments(node, "bounded")
    assert before["retention"]["bytes_until"] == 2000 - sum(segment["bytes"] for segment in before["items"][1:]) > 0, before
    add_segments(node, "bounded", 1)
    assert eventually(lambda: segments(node, "bounded")["start_offset"] == 10, WITHIN)


def check_what_retention_keeps(node):
    create_segmented(node, "forever", retention_ms=-1)
    assert "no records" in expect(node, "topic/forever", "retention-none")["summary"]
    add_segments(node, "forever", 2)
    assert "unlimited" in expect(node, "topic/forever", "retention-none")["summary"]

    create_segmented(node, "unread", retention_ms=1, retention_policy="consumed:billing")
    add_segments(node, "unread", 2, ts=1000)
    assert "consumed:billing" in expect(node, "topic/unread", "retention-policy")["summary"]
    assert segments(node, "unread")["retention"]["held_by"] == "policy"

    create_segmented(node, "latest", cleanup_policy="compact", min_cleanable_dirty_ratio=0.001)
    add_segments(node, "latest", 3, key="k")
    expect(node, "topic/latest", "record-compacted", offset=3)
    expect(node, "topic/latest", "retention-compaction")
    assert retention_causes(node, "topic/latest") == {"retention-compaction"}


def check_tiered_retention(node, store):
    create(node.api, "tiered", remote_storage_enable="true", internal_segment_bytes=4096, local_retention_bytes=1,
           local_retention_ms=-1, retention_ms=-1, retention_bytes=10**6, compression_type="producer")
    fill(node, "tiered", 0, 100)
    wait_tiered(node, "tiered")
    assert "offsets 0 to" in expect(node, "topic/tiered", "retention-size")["summary"]
    assert "local.retention.bytes" in expect(node, "topic/tiered", "retention-local")["summary"]
    assert "retention-awaits-upload" not in retention_causes(node, "topic/tiered")
    remote = expect(node, "topic/tiered", "record-found", offset=0)
    assert "Tiered storage has it" in remote["text"] and ".log" not in remote["text"], remote

    store.path.rename(store.base / "away")
    store.path.touch()
    fill(node, "tiered", 100, 200)
    assert "once they are in tiered storage" in expect(node, "topic/tiered", "retention-awaits-upload")["summary"]


def check_transactions(node):
    create(node.api, "paid")
    producer = Producer(node, "payer").init()
    for text, commits in ((b"kept", True), (b"undone", False), (b"pending", None)):
        assert producer.add("paid", [0]) == producer.write("paid", 0, [text]) == 0
        assert commits is None or producer.end(commits) == 0
    producer.lost()
    for offset, cause, printed in ((0, "record-found", "kept"), (1, "record-marker", "commit"), (2, "record-aborted", "undone"),
                                   (3, "record-marker", "abort"), (4, "record-not-stable", "pending")):
        assert printed in expect(node, "topic/paid", cause, offset=offset)["output"], cause


def test_retention_and_the_fate_of_records():
    quick = settings(log_retention_check_interval_ms=50, log_cleaner_backoff_ms=50, durability="page-cache")
    quick += ["--set", "plugins.retention-consumed.keep.unconsumed=true"]
    with DirectoryStore() as store, api_node(*store.arguments, *quick) as node:
        check_retention_by_time(node)
        check_retention_by_size(node)
        check_what_retention_keeps(node)
        check_transactions(node)
        check_tiered_retention(node, store)


def test_describe_shows_no_key_and_no_setting():
    secured = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin"}
    with with_api(1, SaslNode(secured, start=False)).start() as node:
        admin, eve = Api(node, *ADMIN), Api(node, *node.add_user("eve"))
        post_all(admin, create(admin, "t", 2), [{"key": "secret", "value": "v", "partition": 0}] * 1000)
        node.mq("acl", "add", "--allow", "eve", "--op", "describe", "-t", "t")
        assert eventually(lambda: eve.request("GET", "/explain/topic/t").status == 200, WITHIN)
        expect(node, "topic/t", "hot-partition", eve)
        shown = str(eve.causes("topic/t"))
        assert "secret" not in shown and "retention" not in shown, shown
        expect(node, "partition/t/0", "record-located", eve, offset=0)
        expect(node, "topic/t", "record-unknown", eve, key="secret")
