"""A change that carries its preview acts on what was shown, or is refused: over the API, and in the commands that ask."""
import concurrent.futures
import shutil

import pytest

from support.api import api_cluster, api_node, with_api
from support.api_users import api_of, cluster_with_users, login_of
from support.group_members import ClassicMember
from support.links import LINK, create_link, target_node, wait_topic
from support.node import Node
from support.previews import agree, append, commit, committed, create, create_again, starts
from support.proxy import Proxy, Session
from support.records import Client
from support.shell import Shell, Terminal
from support.tier_topics import Store, assert_has, create as create_tiered, fill, tiered_topic, wait_local_base, wait_reported
from support.transactional import Producer
from support.wire import eventually


@pytest.fixture
def node():
    with api_node() as node:
        yield node


def assert_refused(api, method, path, body=None, **query):
    assert api.expect(method, path, body, 409, query)["error"] == "OPERATION_NOT_ATTEMPTED"


def pinned(trim):
    return {"before_offsets": [{"partition": row["partition"], "offset": row["new_start"]} for row in trim["partitions"]]}


def test_a_topic_that_was_created_again_is_spared(node):
    api, old = node.api, create(node.api, "again")
    new = create_again(api, "again")
    append(api, "again", 3)
    assert_refused(api, "DELETE", "/topics/again", topic_id=old)
    assert_refused(api, "POST", "/topics/again/trim", {"keep_records": 0, "topic_id": old})
    assert_refused(api, "POST", "/topics/again/partitions", {"partitions": 2, "topic_id": old})
    assert_refused(api, "PATCH", "/topics/again/settings", {"settings": {"retention.ms": "1"}, "topic_id": old})
    preview = api.delete("/topics/again", dry_run=True)
    assert (preview["partitions"], preview["records"]) == (1, 3)
    append(api, "again", 1)
    assert_refused(api, "DELETE", "/topics/again", topic_id=new, seen=preview["seen"])
    seen = api.delete("/topics/again", dry_run=True)["seen"]
    api.post("/topics/again/trim", {"keep_records": 1})  # as retention would
    api.delete("/topics/again", topic_id=new, seen=seen)
    api.get("/topics/again", status=404)


def test_a_trim_takes_an_offset_for_each_partition(node):
    api = node.api
    create(api, "each", 3)
    for partition in range(3):
        append(api, "each", 10, partition)
    trim = lambda offsets, **fields: {"before_offsets": [{"partition": p, "offset": o} for p, o in offsets], **fields}
    for body, status in (trim([(0, 2), (2, 11)]), 400), (trim([(0, 2), (0, 3)]), 400), (trim([(3, 0)]), 404), (trim([(0, 2)], keep_records=0), 400):
        api.post("/topics/each/trim", body, status=status)
    assert starts(api, "each") == [0, 0, 0]
    assert api.post("/topics/each/trim", trim([(0, 2), (2, 7)]))["records"] == 9 and starts(api, "each") == [2, 0, 7]


def test_a_group_gets_the_previewed_offsets_and_its_former_ones(node):
    api = node.api
    create(api, "jobs", 2)
    append(api, "jobs", 10)
    commit(api, "g", "jobs", 4, metadata="a b")
    reset = {"to": "latest", "topic": "jobs"}
    stale = api.post("/groups/g/reset", {**reset, "dry_run": True})["seen"]
    stale_deletion = api.delete("/groups/g", dry_run=True)["seen"]
    commit(api, "g", "jobs", 5, metadata="a b")
    assert_refused(api, "POST", "/groups/g/reset", {**reset, "seen": stale})
    assert_refused(api, "DELETE", "/groups/g", seen=stale_deletion)

    preview = api.post("/groups/g/reset", {**reset, "dry_run": True})
    append(api, "jobs", 5)
    moves = [{name: move[name] for name in ("topic", "partition", "to")} for move in preview["offsets"]]
    api.post("/groups/g/reset", {**reset, "seen": preview["seen"], "previewed": moves})
    assert committed(api, "g") == [10, 0]

    last_change = lambda: {"event_ms": api.get("/events", subject="group:g", limit=1)["items"][0]["time_ms"]}
    restore = last_change()
    assert [move["to"] for move in api.post("/groups/g/restore", {**restore, "dry_run": True})["offsets"]] == [5, None]
    assert committed(api, "g") == [10, 0]
    api.post("/groups/g/restore", restore)
    assert [(row["offset"], row["metadata"]) for row in api.items("/groups/g/offsets")] == [(5, "a b")]
    api.post("/groups/g/restore", {"event_ms": 1}, status=404)
    create_again(api, "jobs")
    result = api.post("/groups/g/restore", restore)
    assert result["offsets"] == [] and "was deleted after the event" in result["warnings"][0]
    assert node.mq("group", "restore", "g", "--event", str(restore["event_ms"]), check=False).returncode == 3
    node.mq("topic", "delete", "jobs", "--yes")
    first, second = (row["id"] for row in api.items("/deleted", contains="jobs"))
    for topic_id, offsets in (second, []), (first, [5, None]):
        api.post("/deleted/jobs/restore", {"id": topic_id})
        assert [move["to"] for move in api.post("/groups/g/restore", {**restore, "dry_run": True})["offsets"]] == offsets
        node.mq("topic", "delete", "jobs", "--yes")


def test_a_restore_is_only_previewed_while_the_group_runs(node):
    create(node.api, "t")
    commit(node.api, "g", "t", 1)
    node.mq("group", "reset", "g", "--to", "start", "--yes")
    words = ["group", "restore", "g", "--event", str(node.api.get("/events", subject="group:g", limit=1)["items"][0]["time_ms"])]
    with ClassicMember(node, "g", "t") as member:
        member.join()
        assert node.mq(*words, "--dry-run", "--format", "csv", "--no-headers").stdout == "t,0,0,1\n"
        assert node.mq(*words, check=False).returncode == 6 and committed(node.api, "g") == [0]


def reset_to_end(node, group):
    """Returns the command that takes it back."""
    node.api.post(f"/groups/{group}/reset", {"to": "latest", "topic": "t"})
    return f"group restore {group} --event {node.api.get('/events', subject=f'group:{group}', limit=1)['items'][0]['time_ms']}"


def test_a_restore_whose_response_is_lost_has_an_unknown_outcome():
    lost = []

    class LosesOne(Session):
        def answer(self, api, version, request):
            response = super().answer(api, version, request)
            return response if lost or b'"seen"' not in request else lost.append(response)

    node = with_api(1, Node(start=False))
    with Proxy(node, LosesOne) as proxy, node.start(), Shell(proxy.address) as sh:
        create(node.api, "t")
        append(node.api, "t", 10)
        commit(node.api, "g", "t", 5)
        terminal = Terminal(sh, "mq " + reset_to_end(node, "g"))
        assert terminal.shows(r"\[y/N\] "), terminal.text
        terminal.type("y\n")
        assert terminal.end() == 1 and committed(node.api, "g") == [5]
        assert "the outcome is unknown" in terminal.text and "othing was changed" not in terminal.text


def test_a_broker_that_lacks_the_routes():
    class LacksRoutes(Session):
        def answer(self, api, version, request):
            for route in b"groups.restore", b"users.delete", b"acls.change":
                request = request.replace(route, route.upper())
            return super().answer(api, version, request)

    node = with_api(1, Node(start=False))
    with Proxy(node, LacksRoutes) as proxy, node.start(), Shell(proxy.address) as sh:
        node.api.post("/users", {"user": "u", "password": "a long password"})
        for line, code, text in ("user delete u --yes", 0, ""), ("group restore g --event 1", 1, "too old"), ("group restore '' --event 1", 2, "GROUP"):
            terminal = Terminal(sh, "mq " + line)
            assert terminal.end() == code and text in terminal.text and "unknown whether" not in terminal.text, terminal.text


def test_a_user_without_delete_restores_the_other_offsets():
    with cluster_with_users(1, "app") as cluster:
        node, api = cluster[1], cluster[1].api
        create(api, "t", 2)
        append(api, "t", 10)
        commit(api, "g", "t", 5)
        api.post("/acls", {"principal": "app", "topics": ["t"], "groups": ["g"], "operations": ["Read"]})
        words = [*reset_to_end(node, "g").split(), *login_of(node, "app")]
        assert "you lack Delete" in node.mq(*words, "--dry-run").stderr and committed(api, "g") == [10, 0]
        assert node.mq(*words, check=False).returncode == 4 and committed(api, "g") == [5, 0]


def test_values_that_have_changed_since_their_preview_are_kept():
    with cluster_with_users(1, "blind") as cluster:
        api = cluster[1].api
        create(api, "t")
        subscription = "/telemetry/subscriptions/s"
        for method, path, name, body_of in [
                ("PATCH", "/quotas", "producer_byte_rate", lambda value: {"user": "u", "values": {"producer_byte_rate": value}}),
                ("PATCH", "/topics/t/settings", "retention.ms", lambda value: {"settings": {"retention.ms": str(value)}}),
                ("PATCH", "/cluster/settings", "message.max.bytes", lambda value: {"settings": {"message.max.bytes": str(value)}}),
                ("PUT", subscription, "interval.ms", lambda value: {"settings": {"interval.ms": str(value)}})]:
            change = lambda value, **fields: api.expect(method, path, body_of(value) | fields, 200, {})
            change(100_000)
            stale = change(300_000, dry_run=True)["seen"]
            change(200_000)
            assert_refused(api, method, path, body_of(300_000) | {"seen": stale})
            preview = change(300_000, dry_run=True)
            assert int(preview["before"][name]) == 200_000, path
            change(300_000, seen=preview["seen"])
        assert_refused(api, "DELETE", subscription, seen=stale)
        assert_refused(api, "DELETE", "/quotas", user="u", seen=stale)

        api.post("/acls", {"principal": "blind", "topics": ["t"], "operations": ["AlterConfigs"]})
        api.post("/acls", {"principal": "blind", "topics": ["t"], "operations": ["DescribeConfigs"], "permission": "Deny"})
        blind, unset = api_of(cluster[1], "blind"), {"settings": {"retention.ms": None}}
        assert not {"before", "seen"} & blind.patch("/topics/t/settings", unset | {"dry_run": True}).keys()
        blind.patch("/topics/t/settings", unset | {"seen": stale}, status=403)

        cluster[1].mq("acl", "add", "--allow-principal", "blind", "--cluster", "--operation", "AlterConfigs")
        cluster[1].mq("acl", "add", "--deny-principal", "blind", "--cluster", "--operation", "DescribeConfigs")
        change = {"user": "u", "values": {"producer_byte_rate": None, "consumer_byte_rate": 7}, "dry_run": True}
        values = lambda result: [row["value"] for row in result["quotas"]]
        assert (values(api.patch("/quotas", change)), values(blind.patch("/quotas", change))) == ([7, 300_000], [7])
        assert values(blind.delete("/quotas", user="u", dry_run=True)) == values(blind.delete("/quotas", user="u")) == []


def test_commands_warn_before_they_lock_their_user_out():
    with cluster_with_users(1, "keeper", "app") as cluster:
        node = cluster[1]
        node.mq("acl", "add", "--allow-principal", "keeper", "--cluster", "--operation", "Alter")
        node.mq("acl", "add", "--allow-principal", "app", "--cluster", "--operation", "Describe")

        def question(line):
            result = node.mq(*line.split(), *login_of(node, "keeper"), check=False)
            assert result.returncode == 2 and "pass --yes" in result.stderr, result
            return result.stderr

        assert "warning" not in question("user delete app") + question("acl remove --principal app")
        assert "warning" not in question("user delete keeper --mechanism SCRAM-SHA-256")
        assert "your login ends" in question("user delete keeper")
        assert "locks everybody out" in question("user delete keeper admin")
        assert "you lose your own right" in question("acl remove --principal keeper")


def test_a_link_that_has_got_a_topic_is_neither_promoted_nor_deleted():
    with Node() as source, target_node(source) as target:
        def add(topic):
            source.mq("topic", "create", topic)
            create_link(target)
            wait_topic(target, topic, state="following")

        add("a")
        assert agree(target, "mq link promote --all --force", lambda: add("b")) == 6
        assert agree(target, f"mq link delete {LINK}", lambda: add("c")) == 6
        assert target.api.delete(f"/links/{LINK}", dry_run=True)["unpromoted_topics"] == 3
        assert agree(target, "mq link promote --all --force") == 0
        assert agree(target, f"mq link delete {LINK}") == 0


def test_a_restore_and_a_claim_look_at_the_store_again():
    with Store() as store, Node(*store.arguments) as old, Node(*store.arguments) as new:
        tiered_topic(old, store)
        old.stop()
        assert agree(new, "mq tier restore t", lambda: new.mq("tier", "restore", "t", "--yes")) == 6
        assert agree(new, "mq tier restore t --as u") == 0
        new.stop()
        for folder in store.path.iterdir():
            shutil.rmtree(folder)
        fill(old.start(), 100, 200)
        wait_reported(old, "is not this cluster's store")
        assert agree(old, "mq tier claim", lambda: old.mq("tier", "claim", "--yes")) == 6


def test_a_deleted_share_group_comes_back_as_one(node):
    api = node.api
    create(api, "queue")
    append(api, "queue", 5)
    with Client(node.port) as tool:
        commit(api, "first", "queue", 0)  # waits for the coordinator
        start = dict(topicName="queue", partitions=[dict(partitionIndex=0, startOffset=2)])
        assert eventually(lambda: tool.call("AlterShareGroupOffsets", 0, groupId="workers", topics=[start])["errorCode"] == 0, 60)
    api.delete("/groups/workers")
    [deletion] = api.items("/events", subject="group:workers", kind="group-deleted")
    api.post("/groups/workers/restore", {"event_ms": deletion["time_ms"]})
    assert api.get("/groups/workers")["type"] == "share" and committed(api, "workers") == [2]


def test_the_newest_reset_is_listed_and_what_it_skipped_was_not_consumed(node):
    api = node.api
    create(api, "skipped")
    append(api, "skipped", 100)
    commit(api, "skipper", "skipped", 50)
    for _ in range(6):
        api.post("/groups/skipper/reset", {"to": "shift", "shift": -1})
    assert eventually(lambda: api.get("/groups/skipper")["consume_rate"] == 0, 60, 0.2)
    api.post("/groups/skipper/reset", {"to": "latest"})
    assert "from 44 to 100" in api.get("/explain/group/skipper")["changes"][0]["summary"]
    assert not api.get("/groups/skipper")["consume_rate"]


def test_a_later_transaction_is_not_aborted(node):
    api = node.api
    create(api, "paid")
    producer = Producer(node, "payer").init()
    begin = lambda: (producer.add("paid", [0]), producer.write("paid", 0, [b"x"]))
    shown = lambda: {name: api.get("/transactions/payer")[name] for name in ("producer", "epoch", "started_ms")}
    assert begin() == (0, 0)
    first = shown()
    assert producer.end(True) == 0 and begin() == (0, 0)
    assert_refused(api, "POST", "/transactions/payer/abort", first)
    assert_refused(api, "POST", f"/topics/paid/partitions/0/producers/{producer.id}/abort", {"open_from": 0, "force": True})
    api.post("/transactions/payer/abort", shown())
    assert producer.end(True) != 0


def test_a_silence_needs_a_cause_that_exists(node):
    refusal = node.mq("explain", "silence", "consumer-absnet", "group", "g", "--for", "1h", check=False)
    assert refusal.returncode != 0 and "mq-causes(7)" in refusal.stderr
    node.api.post("/explain/silences", {"cause": "certificate-expiring", "for_ms": 1000, "dry_run": True})  # a condition
    assert node.api.get("/explain/silences")["items"] == []


def test_commands_refuse_what_has_changed_during_their_question(node):
    api = node.api
    create(api, "asked")
    append(api, "asked", 10)
    commit(api, "h", "asked", 5)
    assert agree(node, "mq group reset h --to 3", lambda: append(api, "asked", 1)) == 0 and committed(api, "h") == [3]
    reset = api.get("/events", subject="group:h", limit=1)["items"][0]
    lines = ["reset h --to start", "seek h asked=0", "delete h", "delete-offsets h asked", f"restore h --event {reset['time_ms']}"]
    for offset, line in enumerate(lines, 4):
        assert agree(node, f"mq group {line}", lambda: commit(api, "h", "asked", offset)) == 6 and committed(api, "h") == [offset], line
    assert agree(node, "mq topic empty asked", lambda: (create_again(api, "asked"), append(api, "asked", 20))) == 6
    assert agree(node, "mq topic empty asked", lambda: append(api, "asked", 5)) == 0 and starts(api, "asked") == [20]


def test_a_trim_of_a_tiered_topic():
    with Store() as store, with_api(1, Node(*store.arguments, start=False)).start() as node:
        create_tiered(node)
        fill(node, 0, 100)
        wait_local_base(node, 50)
        preview = node.api.post("/topics/t/trim", {"keep_records": 70, "dry_run": True})
        fill(node, 100, 120)
        assert node.api.post("/topics/t/trim", pinned(preview))["records"] == 30
        assert_has(node, 30, 120)


def trim_while_leaders_move(cluster):
    """A trim that a new leader interrupts fails with 503, and can be sent again."""
    api = cluster[1].api
    create(api, "t", 3, replication_factor=3)
    for partition in range(3):
        append(api, "t", 10, partition)
    for broker in (1, 2, 3):
        preview = api.post("/topics/t/trim", {"keep_records": 5, "dry_run": True})
        for partition in range(3):
            append(api, "t", 10, partition)

        def trim():
            status = api.request("POST", "/topics/t/trim", pinned(preview)).status
            assert status in (200, 503, 504), status
            return status == 200

        with concurrent.futures.ThreadPoolExecutor() as pool:
            moving = pool.submit(cluster[2].api.post, "/leaders/transfer", {"partitions": [{"topic": "t"}], "to": broker})
            assert eventually(trim, 60)
            moving.result()
        assert eventually(lambda: starts(api, "t") == [10 * broker - 5] * 3, 60), starts(api, "t")


def change_replicas_during_previews(cluster):
    api = cluster[1].api
    create(api, "m", replication_factor=1)
    move = lambda replicas: {"partitions": [{"topic": "m", "partition": 0, "replicas": replicas}]}
    [home] = api.get("/topics/m/partitions/0")["replicas"]
    other, third = sorted({1, 2, 3} - {home})
    preview = api.post("/reassignments", {**move([other]), "dry_run": True})
    assert preview["summary"]["shrunk"] == 0 and "warnings" not in preview["summary"]
    api.post("/reassignments", move([home, third]))
    assert eventually(lambda: api.items("/reassignments") == [], 60)
    assert_refused(api, "POST", "/reassignments", {**move([other]), "seen": preview["seen"]})
    assert "fewer replicas" in api.post("/reassignments", {**move([other]), "dry_run": True})["summary"]["warnings"][0]
    assert "fewer replicas" in cluster.mq("reassign", "move", "m", "--to", str(other), "--dry-run").stderr

    create(api, "skewed", 6, replication_factor=1)
    gather = lambda broker: cluster.mq("reassign", "move", "skewed", "--to", str(broker), "--wait", "60")
    gather(1)
    assert agree(cluster[1], "mq cluster balance", lambda: gather(2)) == 6
    assert agree(cluster[1], "mq cluster balance") == 0


def restore_without_a_broker(cluster):
    api = cluster[1].api
    commit(api, "g", "t", 28)
    api.post("/groups/g/reset", {"to": "latest"})
    reset = api.get("/events", subject="group:g", limit=1)["items"][0]["time_ms"]
    silent = 3 if api.get("/groups/g")["coordinator"] != 3 else 2
    cluster[silent].stop()
    result = cluster[1].mq("group", "restore", "g", "--event", str(reset))
    assert f"broker {silent} did not answer, so it is unknown" in result.stderr and committed(api, "g") == [28]
    assert "It is unknown" in api.post("/groups/g/restore", {"event_ms": 1}, status=503)["detail"]


def test_three_brokers():
    with api_cluster() as cluster:
        trim_while_leaders_move(cluster)
        change_replicas_during_previews(cluster)
        restore_without_a_broker(cluster)
