"""Each workflow gets the same situations through the commands and the API, and both must decide alike."""
import json
import re
import shutil

from support.api import api_node, with_api
from support.api_users import api_of, cluster_with_users, login_of
from support.group_members import PATIENT, ClassicMember
from support.logins import flags
from support.node import Node
from support.proxy import Proxy, Session
from support.quorum import Quorum
from support.tier_topics import Store, tiered_topic
from support.tiered import wait_tiered
from support.transactional import forget_transactions, visible
from support.wire import eventually
from support.workflows import SMALL, begin, rows, run


def compare(node, line, path, body, agree):
    """Dry runs of both. They are repeated, because a command can ask a broker that has not yet seen the situation."""
    seen = []

    def attempt():
        seen[:] = node.mq(*line.split(), "--dry-run", check=False), node.api.request("POST", path, body, dry_run=True)
        return agree(*seen)
    assert eventually(attempt, 30, 0.2), (seen[0], seen[1].body)


def both_refuse(node, line, path, body, code, status, words):
    compare(node, line, path, body, lambda command, response: (command.returncode, response.status) == (code, status)
            and words in command.stderr and words in response.json["detail"])


def both_plan(node, line, path, body, readers, expected):
    compare(node, line, path, body, lambda command, response: (command.returncode, response.status) == (0, 200)
            and readers[0](command) == readers[1](response.json) == expected)


def number_before(words):
    return lambda command: int(re.search(rf"(\d+) {words}", command.stdout + command.stderr)[1])


COPIED = number_before("replicas? to copy"), lambda result: result["summary"]["copied"]
ELECTED = number_before("partition"), lambda result: len(result["elected"])
STARTS = (lambda command: [row["newStart"] for row in rows(command)]), lambda result: [row["new_start"] for row in result["partitions"]]
OFFSETS = (lambda command: [row["to"] for row in rows(command)]), lambda result: [row["to"] for row in result["offsets"]]


def transfer(topic, to):
    return f"leader transfer {topic} --to {to}", "/leaders/transfer", {"partitions": [{"topic": topic}], "to": to}


def move(topic, partition, to):
    return (f"reassign move {topic}:{partition} --to {to}", "/reassignments",
            {"partitions": [{"topic": topic, "partition": partition, "replicas": [to]}]})


def decommission(broker):
    return f"broker decommission {broker}", f"/brokers/{broker}/decommission", {}


def abort(producer, topic):
    return f"txn abort --producer {producer.id} {topic}:0", f"/topics/{topic}/partitions/0/producers/{producer.id}/abort", {}


def check_moves(node):
    balance = "cluster balance", "/reassignments/balance", {}
    both_plan(node, *balance, COPIED, 1)
    both_plan(node, *transfer("pair", 2), ELECTED, 1)
    both_plan(node, *transfer("pair", 1), ELECTED, 0)
    both_refuse(node, *transfer("lone", 2), 6, 400, "not on broker 2")
    both_plan(node, *move("lone", 0, 2), COPIED, 1)
    both_refuse(node, *move("lone", 5, 2), 5, 404, "lone-5 does not exist")
    both_refuse(node, *decommission(9), 5, 404, "broker 9 does not exist")
    both_refuse(node, *decommission(1), 6, 400, "last voter")
    both_refuse(node, *decommission(2), 6, 400, "needs 2 replicas")
    run(node, "broker drain 2")
    both_refuse(node, *transfer("pair", 2), 6, 400, "broker 2 is drained")
    both_plan(node, *balance, COPIED, 0)
    assert "may lead again" in run(node, "broker resume 2").stderr


def check_a_slow_move(node):
    run(node, "config set -t lone compression.type=uncompressed")
    for _ in range(8):
        run(node, "produce lone", input="x" * 700_000)
    run(node, "reassign move lone --to 2 --throttle 1K")
    both_refuse(node, *transfer("lone", 1), 6, 409, "being reassigned")

    def progress():
        return [(row["copied"], row["size"], row["percent"] is not None) for row in rows(run(node, "reassign status -J"))]
    assert eventually(lambda: progress() == [(row["copied_bytes"], row["bytes"], True) for row in node.api.items("/reassignments")] != [], 60)
    cancelled = (lambda command: command.stderr.count("-0")), lambda result: result["cancelled"]
    both_plan(node, "reassign cancel lone pair", "/reassignments/cancel", {"partitions": [{"topic": "lone"}, {"topic": "pair"}]}, cancelled, 1)
    run(node, "reassign cancel lone pair")
    run(node, "reassign move lone --to 1 --throttle off")


def check_a_stopped_broker(node, other):
    run(node, "group seek g far=0")
    run(node, "produce pair --txn first", input="1\n")
    for topic, to in ("__consumer_offsets", 1), ("__transaction_state", 2), ("far", 2):
        run(node, f"reassign move {topic} --to {to} --wait 60")
    run(node, "leader transfer pair --to 2")
    producer = begin(other, "pair")
    both_refuse(node, *abort(producer, "pair"), 6, 409, "still tracks")
    other.stop()
    both_refuse(node, *abort(producer, "pair"), 6, 503, "may still commit")
    hanging = node.mq("txn", "hanging", "pair", "--older-than", "0", check=False)
    assert (hanging.returncode, hanging.stdout, node.api.items("/hanging-transactions")) == (1, "", []), hanging
    both_refuse(node, *move("lone", 0, 2), 5, 400, "broker 2 is not online")
    both_refuse(node, *decommission(1), 6, 400, "only broker online")
    both_refuse(node, "topic empty far --request-timeout 500", "/topics/far/trim", {"keep_records": 0}, 1, 503, "far")
    both_refuse(node, "group reset g --to end --request-timeout 500", "/groups/g/reset", {"to": "latest"}, 1, 503, "far")
    run(node, "topic delete pair --yes")
    both_plan(node, *decommission(2), COPIED, 2)


def test_replicas_and_leaders():
    with Quorum(1, *SMALL, prepare=with_api) as cluster:
        node = cluster[1]
        run(node, "topic create pair lone far -p 1")
        other = cluster.add(2)
        run(node, "reassign move pair --to 1,2 --wait 60")
        check_moves(node)
        check_a_slow_move(node)
        check_a_stopped_broker(node, other)


def test_offsets_and_traffic():
    with api_node(*flags(PATIENT)) as node:
        run(node, "topic create t -p 2 -c retention.ms=-1")
        run(node, "topic create table -c cleanup.policy=compact")
        run(node, "produce t -p 0 -J", input="".join(json.dumps({"ts": 1000 * i, "value": "v"}) + "\n" for i in range(1, 11)))
        run(node, "topic trim t:0 --before 2 --yes")
        for point, body, starts in ("-3", {"keep_records": 3}, [7, 0]), ("0", {"before_offset": 0}, [2, 0]), ("s@4500", {"before_ms": 4500}, [4, 0]):
            both_plan(node, f"topic trim t -J --before={point}", "/topics/t/trim", body, STARTS, starts)
        both_refuse(node, "topic trim t --before 5", "/topics/t/trim", {"before_offset": 5}, 5, 400, "t-1 ends at offset 0")
        assert "warning" in run(node, "topic empty table").stderr  # there is nothing to delete
        run(node, "produce table -K :", input="k:v\n")
        both_refuse(node, "topic empty table", "/topics/table/trim", {"keep_records": 0}, 1, 409, "cleanup.policy")

        run(node, "group seek g t=end")
        both_refuse(node, "topic empty __consumer_offsets", "/topics/__consumer_offsets/trim", {"keep_records": 0}, 1, 400, "internal topic")
        for point, body, offsets in [("start", {"to": "earliest"}, [2, 0]), ("99", {"to": "offset", "offset": 99}, [10, 0]),
                                     ("s@4500", {"to": "time", "time_ms": 4500}, [4, 0])]:
            both_plan(node, f"group reset g -J --to {point}", "/groups/g/reset", body, OFFSETS, offsets)
        member = ClassicMember(node, "g", "t").join((0, 1))
        both_refuse(node, "group reset g --to end", "/groups/g/reset", {"to": "latest"}, 6, 409, member.id)

        def busiest():
            run(node, "produce t -p 1", input="x" * 100_000)
            served = [f"{row['topic']}-{row['partition']}" for row in node.api.get("/leaders/hot", top=1)["partitions"]]
            return [row["partition"] for row in rows(run(node, "leader hot -n 1 -J"))] == served == ["t-1"]
        assert eventually(busiest, 60, 0.2)


def test_both_set_and_delete_offsets_alike():
    """Each front end really changes a group of its own."""
    with api_node(*flags(PATIENT | {"offset.metadata.max.bytes": 8})) as node:
        def stored(group):
            return [tuple(row[key] for key in ("topic", "partition", "offset", "leader_epoch", "metadata"))
                    for row in node.api.items(f"/groups/{group}/offsets")]

        def change(by_command, by_api, code=0, status=200, words=""):
            before = stored("cli")
            for dry_run in True, False:
                command, response = by_command(*["--dry-run"] * dry_run), by_api(dry_run)
                assert (command.returncode, response.status) == (code, status), (command, response.body)
                assert words in command.stderr and words in response.body.decode(), (command, response.body)
                assert stored("cli") == stored("api") and (stored("cli") == before) == (dry_run or code != 0)
            return stored("cli")

        def commit(offsets, *outcome):
            def named(epoch):
                return [dict(zip(("topic", "partition", "offset", epoch, "metadata"), row, strict=True)) for row in offsets]
            lines = "".join(json.dumps(row) + "\n" for row in named("leaderEpoch"))
            return change(lambda *more: node.mq("group", "import", "--group", "cli", *more, input=lines, check=False),
                          lambda dry: node.api.request("PATCH", "/groups/api/offsets", {"offsets": named("leader_epoch")}, dry_run=dry), *outcome)

        def delete(selection, *outcome):
            fields = dict(zip(("topic", "partition"), selection.split(":"), strict=False))
            return change(lambda *more: node.mq("group", "delete-offsets", "cli", selection, "--yes", *more, check=False),
                          lambda dry: node.api.request("DELETE", "/groups/api/offsets", dry_run=dry, **fields), *outcome)
        run(node, "topic create t u -p 2")
        run(node, "produce t -p 0", input="1\n2\n")
        for group in "cli", "api":
            run(node, f"group seek {group} u=0")
        kept, of_u = ("t", 0, 1, 0, "note"), stored("cli")
        commit([kept, ("t", 2, 0, 0, "")], 5, 404, "has no partition 2")
        commit([kept, ("t", 1, 0, 0, "x" * 9)], 1, 400, "offset.metadata.max.bytes")
        assert commit([kept, ("t", 1, 99, 7, "")], 0, 200, "out of range") == [kept, ("t", 1, 99, None, ""), *of_u]
        assert delete("t:1") == [kept, *of_u]
        delete("t:1", 3, 404, "no committed offsets for t:1")
        with ClassicMember(node, "cli", "t").join(), ClassicMember(node, "api", "t").join():
            commit([("u", 0, 5, 0, "")], 6, 409, "while it has members")
            delete("t", 1, 409, "GROUP_SUBSCRIBED_TO_TOPIC")
            assert delete("u") == [kept]


def test_a_share_group():
    with api_node(*SMALL) as node:
        def lag_is(expected):
            return eventually(lambda: [row["lag"] for row in rows(run(node, "group lag jobs -J"))] == [expected]
                              and node.api.get("/groups/jobs")["lag"] == expected, 30)
        run(node, "topic create t -p 1")
        run(node, "produce t", input="1\n2\n3\n")
        run(node, "consume t --share jobs -n 3")
        shown = rows(run(node, "group list -J")) + rows(run(node, "group describe jobs -J")) + node.api.items("/groups")
        assert [row["type"] for row in shown] == ["share"] * 3 and lag_is(0), shown
        both_plan(node, "group reset jobs -J --to 1", "/groups/jobs/reset", {"to": "offset", "offset": 1}, OFFSETS, [1])
        run(node, "group reset jobs --to 1 --yes")
        assert lag_is(2)
        node.api.post("/groups/jobs/reset", {"to": "shift", "shift": 1})
        assert lag_is(1) and run(node, "consume t --share jobs -n 1").stdout == "3\n"
        assert "not exported" in run(node, "group export --all").stderr
        assert "with 1 offset" in run(node, "group delete jobs --dry-run").stdout
        assert [(row["offset"], row["leader_epoch"]) for row in node.api.items("/groups/jobs/offsets")] == [(3, None)]
        node.api.delete("/groups/jobs/offsets", topic="t", partition=0, status=400)
        node.api.delete("/groups/jobs/offsets", topic="t")
        assert node.api.items("/groups/jobs/offsets") == []
        run(node, "group delete jobs --yes")
        node.api.get("/groups/jobs", status=404)


def test_a_hanging_transaction_and_a_damaged_log():
    with api_node("--set", "transaction.state.log.num.partitions=1") as node:
        run(node, "topic create t damaged -p 1")
        run(node, "produce damaged --txn done", input="1\n")
        both_refuse(node, "txn abort done", "/transactions/done/abort", {}, 6, 409, "no open transaction")
        producer = begin(node, "t")
        forget_transactions(node)
        both_plan(node, *abort(producer, "t"), (number_before("to t-0"), lambda result: result["producer"]["producer"]), producer.id)
        node.stop()
        next(node.data.glob("damaged-0/*.log")).unlink()
        node.start()
        both_refuse(node, "topic trim damaged --before=-1", "/topics/damaged/trim", {"keep_records": 1}, 1, 503, "is damaged")
        both_plan(node, "topic trim damaged --before 2 -J", "/topics/damaged/trim", {"before_offset": 2}, STARTS, [2])
        node.api.post("/topics/damaged/trim", {"keep_records": 0})
        run(node, "produce damaged", input="2\n")


def test_both_aborts_fence_the_producer():
    with api_node("--set", "transaction.state.log.num.partitions=1") as node:
        run(node, "topic create t -p 1")
        for abort_it in (lambda: node.mq("txn", "abort", "x", "--yes"), lambda: node.api.post("/transactions/x/abort")):
            producer = begin(node, "t")
            abort_it()
            after = node.api.get("/transactions/x")
            assert after["state"] == "Empty" and after["epoch"] == producer.epoch + 2, after


def test_recall_and_claim():
    with Store() as store, api_node(*store.arguments) as node:
        tiered_topic(node, store)
        complete = (lambda command: "not tiered" in command.stdout), lambda result: result["complete"]
        both_plan(node, "tier recall t", "/tiers/t/recall", {}, complete, False)
        run(node, "tier recall t")
        both_plan(node, "tier recall t", "/tiers/t/recall", {}, complete, True)

        run(node, "config set -t t remote.storage.enable=true")
        wait_tiered(node, "t")
        node.stop()
        shutil.rmtree(next(store.path.iterdir()))
        node.start()
        disputed = (lambda command: "would claim" in command.stdout), lambda result: bool(result["notes"])
        both_plan(node, "tier claim", "/tiers/claim", {}, disputed, True)
        assert node.api.post("/tiers/claim")["notes"]
        both_plan(node, "tier claim", "/tiers/claim", {}, disputed, False)


def test_what_acls_hide_is_not_taken_for_absent():
    with cluster_with_users(1, "ops") as cluster:
        node = cluster[1]

        def refuses(line, code, reason):
            refused = node.mq(*line.split(), "--yes", *login_of(node, "ops"), check=False)
            assert refused.returncode == code and reason in refused.stderr, refused
        run(node, "topic create t -p 1")
        line, path, _ = abort(begin(node, "t"), "t")
        run(node, "acl add --allow ops --op alter --cluster")
        refuses("broker decommission 1", 4, "may not describe")
        run(node, "acl add --allow ops --op read -t t -t __transaction_state")
        api_of(node, "ops").post(path, status=409)
        refuses(line, 6, "may still commit")
        run(node, "acl add --allow ops --op describe --transactional-id *")
        run(node, "acl add --deny ops --op describe --transactional-id x")
        refuses(line, 6, "may still commit")


class Dying(Session):
    """Serves the first request of each kind in `doomed`, and hangs up in place of the response."""
    doomed = set()
    meanwhile = []  # what happens before the command notices

    def answer(self, api, version, request):
        response = super().answer(api, version, request)
        is_trial = api == 19 and request[-2] == 1  # CreateTopics with validateOnly
        if api not in self.doomed or is_trial:
            return response
        self.doomed.remove(api)
        while self.meanwhile:
            self.meanwhile.pop(0)()
        return None


def test_commands_repeat_a_request_whose_broker_dies():
    with Node(*SMALL, start=False) as node, Proxy(node, Dying) as proxy:
        run(node.start(), "topic create t -p 1")
        producer = begin(node, "t")
        forget_transactions(node)
        for line, keys in [(abort(producer, "t")[0] + " --yes", {27, 61, 65, 66}), ("leader transfer t --to 1", {32, 43, 46}),
                           ("leader hot", {35}), ("group seek g t=end", {2, 8, 9}), ("topic empty t --yes", {2, 21, 32}),
                           ("reassign move t --to 1 --throttle 1M", {44, 46}), ("quota set --user u producer_byte_rate=1M", {49}),
                           ("user add u --generate", {51})]:
            Dying.doomed = keys
            node.mq(*line.split(), "-b", proxy.address)
            assert not keys, (line, keys)
        assert not rows(run(node, "txn producers --open -J"))


def lose_response(node, proxy, line, key, *meanwhile, code=0):
    Dying.doomed, Dying.meanwhile = {key}, list(meanwhile)
    result = node.mq(*line.split(), "-b", proxy.address, "--request-timeout", "60s", check=False)
    assert not Dying.doomed and result.returncode == code, result
    return result.stdout


def test_a_repeated_removal_reports_its_success():
    with Node(*SMALL, *flags(PATIENT), start=False) as node, Proxy(node, Dying) as proxy:
        run(node.start(), "topic create t -p 1")
        for group in "gh":
            run(node, f"group seek {group} t=end")
        member = ClassicMember(node, "g", "t").join()
        assert "removed" in lose_response(node, proxy, f"group kick g {member.id} --yes", 13)
        assert lose_response(node, proxy, "group delete g --yes", 42) == "deleted g\n"
        assert lose_response(node, proxy, "group delete-offsets h t --yes", 47) == "deleted t 0 0\n"


def test_a_repeated_topic_change_reports_what_happened():
    with Node(*SMALL, start=False) as node, Proxy(node, Dying) as proxy:
        def others(*lines):
            return lambda: [run(node, line) for line in lines]
        node.start()
        assert lose_response(node, proxy, "topic create t -p 2 -c retention.ms=1d", 19) == "created t (2 partitions, 1 replica)\n"
        assert lose_response(node, proxy, "topic create t u -p 2", 19, code=6) == "created u (2 partitions, 1 replica)\n"
        assert not lose_response(node, proxy, "topic create v -p 2", 19, others("topic delete v --yes", "topic create v -p 5"), code=6)
        assert lose_response(node, proxy, "topic partitions add t 1", 37) == "set t partitions=3\n"
        assert not lose_response(node, proxy, "topic alter t -p 3", 37, code=1)
        assert lose_response(node, proxy, "topic delete u v --yes", 20, others("topic create u -p 4")) == "deleted u\ndeleted v\n"
        assert [(row["name"], row["partitions"]) for row in rows(run(node, "topic list -J"))] == [("t", 3), ("u", 4)]


def test_a_topic_changes_while_metadata_names_a_dead_controller():
    with Quorum(3, *SMALL) as cluster:
        run(cluster[2], "topic create old -p 1 -r 3")
        cluster[1].kill()
        for line in "topic create t -p 1 -r 1", "topic alter t -p 2", "topic delete t --yes":
            cluster[2].mq(*line.split(), "--request-timeout", "30s")


def test_a_repeated_abort_spares_the_next_transaction():
    with Node(*SMALL, start=False) as node, Proxy(node, Dying) as proxy:
        run(node.start(), "topic create t -p 1")
        first, later = begin(node, "t"), []
        lose_response(node, proxy, "txn abort x --yes", 22)
        assert first.end(True) != 0
        begin(node, "t")
        lose_response(node, proxy, "txn abort x --yes", 22, lambda: later.append(begin(node, "t")), code=6)
        assert later[0].end(True) == 0
        assert eventually(lambda: visible(node, "t", 0) == [b"open"], 30)
