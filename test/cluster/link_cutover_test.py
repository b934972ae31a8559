"""`mq link`: verify, promote and return, with another mq as the source. kafka_migration.py has Kafka as the source."""
import concurrent.futures
import contextlib
import itertools
import re
import shutil
import signal
import subprocess
import time

from support.api import api_node
from support.link_cutover import (AUTHORIZER, DENIED, FENCEABLE, NOT_ENOUGH_REPLICAS, SMALL, Interceptor, content, link, refused, rows,
                                  send, transaction, write)
from support.links import WITHIN, link_settings, linked_topic, target_cluster, target_node, wait_copied, wait_topic
from support.manual import code_blocks, guide
from support.node import MQ, Node
from support.proxy import patched
from support.quorum import Quorum
from support.records import Client, batch, crc32c, keyed
from support.session import Cue, has_records, page_steps, run_session
from support.tiered import DirectoryStore, create, fill, metric, wait_tiered
from support.transactional import Producer, committed_offset, visible
from support.wire import eventually, read_metadata

PRODUCE, LIST_OFFSETS, DESCRIBE_ACLS, CREATE_ACLS, DELETE_ACLS, EXPLAIN = 0, 2, 29, 30, 31, 23001


def waits(cluster, line, saying):
    def is_named():
        result = cluster.mq("link", *line.split(), "--timeout", "1", check=False)
        assert result.returncode == 3, result
        return saying in result.stderr
    assert eventually(is_named, WITHIN), saying


@contextlib.contextmanager
def running(node, *words):
    with subprocess.Popen([MQ, *words, "-b", node.address], stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def write_until_fenced(source, is_transactional):
    """The acknowledged values."""
    producer = Producer(source, "load").init() if is_transactional else None
    with Client(source.port) as client:
        producer_id, epoch = client.producer_id()
    values = []
    for number in range(20_000):
        value = b"%d" % number
        if producer:
            error = producer.add("t", [0]) or producer.write("t", 0, [value])
            commits = not error and number % 3 != 0
            assert producer.end(commits) == 0 or error
        else:
            error, commits = write(source, value, "u", producer=producer_id, epoch=epoch, sequence=number), True
        if error:
            assert error == DENIED, error
            return values
        values += [value] * commits
        time.sleep(0.02)
    raise AssertionError("the source was never fenced")


def test_a_promotion_under_load_survives_a_kill_at_each_step():
    with (concurrent.futures.ThreadPoolExecutor() as pool, Node(*FENCEABLE, start=False) as source, Interceptor(source) as proxy,
          target_cluster(proxy, *FENCEABLE) as target):
        source.mq("topic", "create", "t", "u", "-p", "1")
        link(source, target, "t", "u")
        loads = {topic: pool.submit(write_until_fenced, source, topic == "t") for topic in "tu"}
        assert eventually(lambda: all(row["end"] > 10 for row in rows(target, "link", "verify")), WITHIN)
        for api in (CREATE_ACLS, LIST_OFFSETS):  # the fence, and the drain
            target.wait_in_sync("t", WITHIN)
            leader, hold = target.leader("t"), proxy.hold(api)
            with running(leader, "link", "promote", "t", "u"):
                assert hold["reached"].wait(WITHIN)
                assert write(leader) != 0
                leader.kill()
            hold["released"].set()
            leader.start(WITHIN)
        target.wait_in_sync("t", WITHIN)
        leader, check = target.leader("t"), proxy.hold(DESCRIBE_ACLS, containing=b"User:*")
        with running(leader, "link", "promote", "--all") as command:  # it goes on through another broker
            assert check["reached"].wait(WITHIN)  # only the command looks for the fence, but the copy sends ListOffsets too
            hold = proxy.hold(LIST_OFFSETS)
            check["released"].set()
            assert hold["reached"].wait(WITHIN)
            leader.kill()
            hold["released"].set()
            assert command.wait(2 * WITHIN) == 0
        assert [row["state"] for row in rows(target, "link", "promote", "t", "u")] == ["promoted"] * 2
        for topic, load in loads.items():
            assert content(target, topic) == content(source, topic) and write(source, topic=topic) == DENIED
            target.mq("produce", topic, input="new\n")
            assert target.mq("consume", topic, "-e", text=False).stdout.split() == [*load.result(), b"new"]
        assert not rows(target, "acl", "list"), "the fence was copied"


def test_promote_names_an_open_transaction_and_health_names_a_late_write():
    with Node(*SMALL, AUTHORIZER, "--set=super.users=User:ANONYMOUS") as source, target_node(source) as target:
        source.mq("topic", "create", "t", "-p", "1")
        producer = Producer(source, "hangs", 600_000).init()
        transaction(producer, [b"a"])
        link(source, target, "t")
        for flags in ("--dry-run", ""):
            waits(target, f"promote t {flags}", f"Producer {producer.id} has an open transaction in t-0 from offset 0")
        assert "CreateAcls" not in source.log_path.read_text()

        assert producer.end(True) == 0
        refused(target, "promote t", 0, "The fence of t is unproven")
        assert len(rows(source, "acl", "list")) == 1, "a closed source must get no Allow"
        assert write(source, b"late") == 0
        assert eventually(lambda: re.search(r"t.0.*\b2\b", target.mq("cluster", "health", check=False).stdout), WITHIN, 0.5)
        refused(target, "return t --as-producer", 1, "did not send, between the offsets 2 and 2")
        assert write(target, b"b") == 0 and visible(target, "t", 0) == [b"a", b"b"]


@contextlib.contextmanager
def fenced_by_command(proxy, target, producer):
    """A promotion of t that waits behind its fence, for a transaction that began after its checks."""
    hold = proxy.hold(CREATE_ACLS)
    with running(target, "link", "promote", "t") as command:
        assert hold["reached"].wait(WITHIN)
        transaction(producer, [b"open"])
        proxy.holds.pop(CREATE_ACLS)["released"].set()
        assert hold["answered"].wait(WITHIN)
        yield command


def test_a_promotion_that_gives_up_lifts_its_own_fence():
    with Node(*FENCEABLE, start=False) as source, Interceptor(source) as proxy, target_node(proxy) as target:
        source.mq("topic", "create", "t", "-p", "1")
        link(source, target, "t")
        producer = Producer(source, "hangs", 600_000).init()
        with fenced_by_command(proxy, target, producer) as command:
            command.send_signal(signal.SIGINT)
            assert command.wait(WITHIN) == 130
        assert not rows(source, "acl", "list") and producer.end(False) == 0

        for undo in (lambda: waits(target, "promote t", "The promotion was undone"),
                     lambda: (target.mq("link", "pause", "t"), refused(target, "promote t", 1, "(paused). The promotion was undone"))):
            with fenced_by_command(proxy, target, producer):
                refused(target, "delete old --yes", 1, "has not finished")
            undo()
            assert write(source) == 0 and not linked_topic(target, "t")["fenced"] and producer.end(False) == 0

        target.mq("link", "resume", "t")
        assert "unproven" not in target.mq("link", "promote", "t").stderr
        source.mq("acl", "remove", "--deny", "User:*", "--op", "write", "-t", "t", "--yes")
        assert eventually(lambda: "next: mq link promote t" in target.mq("link", "status", check=False).stderr, WITHIN, 0.3)
        refused(target, "promote t", 0, "fenced again")
        assert write(source) == DENIED


def test_a_restored_fence_opens_no_topic_that_has_got_acls():
    with Node(*FENCEABLE) as source, target_node(source) as target:
        source.mq("topic", "create", "t", "-p", "1")
        link(source, target, "t")
        rows(target, "link", "promote", "t")
        source.mq("acl", "add", "--allow", "ANONYMOUS", "--op", "all", "-t", "t")
        source.mq("acl", "remove", "--principal", "User:*", "--yes")
        refused(target, "promote t", 0, "fenced again")
        assert write(source) == DENIED and len(rows(source, "acl", "list")) == 2


def test_a_fence_that_an_undo_removes_after_the_switch_is_restored():
    with Node(*FENCEABLE, start=False) as source, Interceptor(source) as proxy, target_node(proxy) as target:
        source.mq("topic", "create", "t", "-p", "1")
        link(source, target, "t")
        producer, hold = Producer(source, "hangs", 600_000).init(), proxy.hold(DELETE_ACLS)
        with fenced_by_command(proxy, target, producer) as command:
            command.send_signal(signal.SIGINT)
            assert hold["reached"].wait(WITHIN) and producer.end(False) == 0
            rows(target, "link", "promote", "t")
            hold["released"].set()
            assert command.wait(WITHIN) == 130
        assert write(source) == DENIED and write(target) == 0


def test_an_undo_says_that_a_fence_may_arrive_late():
    with Node(*FENCEABLE, start=False) as source, Interceptor(source) as proxy, target_node(proxy) as target:
        source.mq("topic", "create", "t", "-p", "1")
        link(source, target, "t")
        hold = proxy.hold(CREATE_ACLS)
        with running(target, "link", "promote", "t"):
            assert hold["reached"].wait(WITHIN)
        warnings = target.api.post("/cutover/promote", {"topics": ["t"], "give_up": True})["warnings"]
        assert "may still create it" in warnings[-1], warnings
        hold["released"].set()
        assert eventually(lambda: "both clusters refuse writes to t" in target.mq("link", "status").stderr, WITHIN, 0.3)


def test_a_broker_without_its_controller_lifts_no_fence():
    with Node(*FENCEABLE, start=False) as source, Interceptor(source) as proxy, Quorum(1, *SMALL, *link_settings(proxy), brokers=1) as target:
        source.mq("topic", "create", "t", "-p", "1")
        link(source, target, "t")
        with fenced_by_command(proxy, target[2], Producer(source, "hangs", 600_000).init()):
            deletion = target.mq("topic", "delete", "t", "--yes", check=False)
        assert deletion.returncode != 0 and "would stay fenced" in deletion.stderr, deletion
        target[1].kill()  # so broker 2 cannot know whether the topic was promoted
        with running(target[2], "link", "return", "t") as command:
            assert not eventually(lambda: not rows(source, "acl", "list"), 3)
            target[1].start(WITHIN)
            assert command.wait(2 * WITHIN) == 0 and not rows(source, "acl", "list")


def test_a_return_steps_over_stray_writes_and_is_undone_if_it_gives_up():
    with Node(*FENCEABLE, start=False) as source, Interceptor(source) as proxy, target_node(proxy, *SMALL) as target:
        source.mq("topic", "create", "t", "-p", "1", "-c", "max.message.bytes=1000", "-c", "compression.type=producer")
        link(source, target, "t")
        rows(target, "link", "promote", "t")
        target.mq("config", "set", "-t", "t", "max.message.bytes=5000")
        values = [b"a" * 600, b"b" * 600, b"c" * 2000]
        assert all(write(target, value) == 0 for value in values)
        target.mq("group", "seek", "g", "t=2")

        def write_after(api, response):
            if api in (DELETE_ACLS, PRODUCE):
                assert eventually(lambda: write(source, b"stray") == 0, WITHIN)
            return response
        proxy.change = write_after
        refused(target, "return t --as-producer", 1, "The return was undone")
        assert write(source) == DENIED and write(target, b"d") == 0

        source.mq("config", "set", "-t", "t", "max.message.bytes=5000")
        refused(target, "return t --as-producer", 1, "--force")
        refused(target, "return t --as-producer --force", 0, "Other producers have written")
        held = visible(source, "t", 0)
        assert [value for value in held if value != b"stray"] == [*values, b"d"]
        assert committed_offset(source, "g", "t") == held.index(values[1]) + 1


def test_verify_finds_a_difference_and_promote_refuses_it():
    with Node(*SMALL, start=False) as source, Interceptor(source) as proxy, target_node(proxy) as target:
        source.mq("topic", "create", "t", "-p", "1", "-c", "compression.type=producer")
        right, wrong = (batch([value], int(time.time()) * 1000) for value in (b"right", b"wrong"))
        assert write(source) == 0 and send(source, right) == 0
        link(source, target, "t")
        assert rows(target, "link", "verify")[0]["end"] == 2
        proxy.change = lambda api, response: response and response.replace(right[16:], wrong[16:])
        assert rows(target, "link", "verify")[0]["difference"] is None, "it continues where it ended"
        assert "offset 1" in rows(target, "link", "verify", "--full", code=10)[0]["difference"]
        refused(target, "promote t", 1, "--unfenced")
        refused(target, "promote t --unfenced", 1, "differs")
        proxy.change = lambda api, response: response

        for line, code, saying in [("promote", 2, "--all"), ("promote t --all", 2, "--all"), ("verify none", 5, "does not exist"),
                                   ("verify --link none", 5, "does not exist"), ("status none", 5, "none"), ("create old", 2, "--topics"),
                                   ("copy-anew t", 2, "all partitions"), ("rewind none", 5, "none")]:
            refused(target, line, code, saying)
        assert eventually(lambda: target.mq("completion", "words", "--", "link", "status", "").stdout == "old\n", WITHIN)
        assert target.mq("link", "pause", "t").stdout == "paused t\n"
        refused(target, "promote t --unfenced", 1, "stopped (paused)")
        assert target.mq("link", "resume", "t").stdout == "resumed t\n"
        assert target.mq("link", "copy-anew", "t", "--yes").stdout == "copying anew t\nt: removes all records of all partitions\n"
        assert "The source still runs 1 topic" in target.mq("link", "delete", "old", "--dry-run").stdout
        assert target.mq("link", "release", "g").stdout == "released g\n"
        assert rows(target, "link", "promote", "t", "--unfenced")[0]["end"] == 2
        assert "1 promoted" in target.mq("link", "list").stdout
        assert rows(target, "link", "status", "--partitions")[0]["promoted_end"] == 2
        target.mq("link", "delete", "old", "--yes")
        assert not rows(target, "link", "list") and content(target) == content(source)


def test_verify_compares_the_last_values_of_a_compacted_topic():
    with (Node(*SMALL, "--set=log.cleaner.backoff.ms=100", start=False) as source, Interceptor(source) as proxy,
          target_node(proxy, "--set=log.cleaner.enable=false") as target):
        source.mq("topic", "create", "t", "-p", "1", "-c", "cleanup.policy=compact", "-c", "compression.type=producer")
        source.mq("produce", "t", "-K", "=", input="a=1\nb=1\na=2\nb=2\n")
        last = keyed([(b"c", b"1")], int(time.time() * 1000))
        assert send(source, last) == 0
        link(source, target, "t")
        source.mq("config", "set", "-t", "t", "segment.ms=100", "max.compaction.lag.ms=100")
        assert eventually(lambda: len(content(source)) == 3, WITHIN, 0.3) and len(content(target)) == 5
        assert rows(target, "link", "verify")[0]["end"] == 5
        emptied = patched(last, 57, ">i", 0)  # the source has lost the only value of a key
        emptied = patched(emptied, 17, ">I", crc32c(emptied[21:]))
        proxy.change = lambda api, response: response and response.replace(last[16:], emptied[16:])
        assert "key at offset 4" in rows(target, "link", "verify", "--full", code=10)[0]["difference"]


def test_verify_reads_the_source_once_if_the_keys_exceed_its_memory():
    keys = 600_000
    with (api_node(*SMALL, "--set=log.cleaner.backoff.ms=100") as source,
          target_node(source, "--set=log.cleaner.enable=false") as target):
        source.mq("topic", "create", "t", "-p", "1", "-c", "cleanup.policy=compact", "-c", "min.compaction.lag.ms=3600000")
        source.mq("produce", "t", "-K", "=", input="".join(f"{key % keys}=v\n" for key in range(2 * keys)))
        link(source, target, "t")
        source.mq("config", "set", "-t", "t", "min.compaction.lag.ms=0", "segment.ms=100", "max.compaction.lag.ms=100")
        assert eventually(lambda: source.mq("consume", "t", "-n", "1", "-f", "%o").stdout == str(keys), WITHIN, 0.3)
        size = sum(path.stat().st_size for path in source.data.glob("t-0/*.log"))
        before = metric(source, "mq_network_sent_bytes_total")
        assert rows(target, "link", "verify", "--full")[0]["end"] == 2 * keys
        assert metric(source, "mq_network_sent_bytes_total") - before < 1.5 * size
        assert not list(target.data.glob("link-verify*"))

        disk = shutil.disk_usage(target.data)
        target.stop()
        target.arguments += [f"--set=disk.free.min.bytes={disk.free * 2 // 3}", "--set=disk.free.min.percent=99"]
        target.start()
        refused(target, "verify --full", 1, "has no room")


def test_a_rewind_says_beforehand_that_it_takes_a_whole_compacted_partition():
    with Quorum(1, *SMALL, brokers=2) as source, target_node(source) as target:
        source.create("t", replicas=2, min_insync_replicas=1, unclean_leader_election_enable="true", cleanup_policy="compact")
        source.mq("produce", "t", "-K", "=", input="a=1\n")
        source.wait_in_sync("t", WITHIN, replicas=2)
        source[3].stop()
        assert eventually(lambda: 3 not in read_metadata(source[2].port, [])[0], WITHIN)
        source.mq("produce", "t", "-K", "=", input="b=1\n")
        link(source, target, "t")
        source[2].kill()
        source[3].start(WITHIN).mq("produce", "t", "-K", "=", input="c=1\n")
        wait_topic(target, "t", reason="diverged")
        refused(target, "rewind t", 2, "t-0: sets aside the offsets [start, 2)")


def test_a_return_after_transactions_is_interrupted_twice():
    with Node(*FENCEABLE, start=False) as source, Interceptor(source) as proxy, target_node(proxy, *SMALL) as target:
        source.mq("topic", "create", "t", "-p", "1", "-c", "max.message.bytes=1000", "-c", "compression.type=producer")
        assert write(source, b"old") == 0
        link(source, target, "t")
        fenced = Producer(source, "fenced", 600_000).init()
        assert fenced.add("t", [0]) == 0
        rows(target, "link", "promote", "t")
        assert fenced.write("t", 0, [b"x"]) == DENIED and fenced.end(False) == 0  # leaves a marker beyond the promoted end
        producer, numbers = Producer(target, "new").init(), itertools.count()
        for turn in range(30):
            transaction(producer, [b"%0100d" % next(numbers) for _ in range(3)], commits=turn % 3 != 1)
        offsets = {"before": 0, "inside": 10, "aborted": 6, "marker": 52, "end": 121}
        assert eventually(lambda: len(visible(target, "t", 0)) == 61, WITHIN)
        for group, offset in offsets.items():
            target.mq("group", "seek", group, f"t={offset}")
        refused(target, "return t", 1, "--as-producer")
        with running(target, "consume", "t", "-g", "end") as member:
            assert eventually(lambda: rows(target, "group", "members", "end"), WITHIN)
            waits(target, "return t --as-producer", "has members")
            member.terminate()
            member.wait(WITHIN)

        delayed = []
        for sent in (10, 30):
            with running(target, "link", "return", "t", "--as-producer"):
                hold = proxy.hold(PRODUCE)
                while hold["reached"].wait(WITHIN) and len(visible(source, "t", 0)) < sent:
                    passed, hold = hold, proxy.hold(PRODUCE)
                    passed["released"].set()
                assert sent <= len(visible(source, "t", 0)) < 61 and write(target) == NOT_ENOUGH_REPLICAS
                target.kill()
            delayed.append(proxy.holds.pop(PRODUCE))
            target.start(WITHIN)
        assert rows(target, "link", "return", "t", "--cancel")[0]["state"] == "promoted"
        assert write(source) == DENIED and write(target, b"last") == 0
        row, = rows(target, "link", "return", "t", "--as-producer")
        assert (row["state"], row["end"], row["source_end"]) == ("returned", 122, 63), row
        for hold in delayed:  # the batches of the killed broker arrive only now
            hold["released"].set()
            assert hold["answered"].wait(WITHIN)

        def read(node, offset):
            return [(row["value"], row["ts"]) for row in rows(node, "consume", "t", "-e", "-o", str(offset))]
        for group, offset in offsets.items():
            assert read(source, committed_offset(source, group, "t")) == read(target, offset), group
        assert not rows(source, "acl", "list") and write(source) == 0 and write(target) == NOT_ENOUGH_REPLICAS


def test_a_standby_takes_over_by_force_and_returns_twice():
    with Node(*FENCEABLE, start=False) as source, target_node(source, *SMALL) as target:
        source.arguments += link_settings(target, "standby")
        source.start().mq("topic", "create", "t", "-p", "1")
        assert write(source, b"a") == 0
        producer = Producer(source, "open", 600_000).init()
        transaction(producer, [b"open"])
        source.mq("group", "seek", "idle", "t=1")
        link(source, target, "t")
        assert eventually(lambda: committed_offset(target, "idle", "t") == 1, WITHIN)
        target.mq("link", "pause", "t")
        assert producer.end(True) == 0 and write(source, b"lost") == 0
        source.mq("group", "seek", "idle", "t=end")
        source.stop()
        refused(target, "promote t --force", 2, "1 open transaction")
        assert linked_topic(target, "t")["state"] == "stopped"
        row, = rows(target, "link", "promote", "t", "--force", "--yes")
        assert (row["end"], row["aborted"]) == (2, [{"producer": producer.id, "first": 1}]), row
        assert eventually(lambda: write(target, b"b") == 0) and eventually(lambda: visible(target, "t", 0) == [b"a", b"b"], WITHIN)
        source.start()

        for turn in range(2):
            transaction(Producer(target, "new").init(), [b"standby"], commits=True)
            target.mq("group", "seek", "g", f"t={3 + turn}")
            assert rows(target, "link", "return", "--all")[0]["state"] == "following"
            assert content(source) == content(target) and committed_offset(source, "g", "t") == 3 + turn
            assert committed_offset(source, "idle", "t") == 2, "it would skip the records of the standby"
            assert rows(source, "quarantine", "list", str(source.data)) and not rows(source, "link", "list")
            source.mq("produce", "t", input="primary\n")
            source.mq("group", "seek", "g", "t=6")
            assert write(target) == NOT_ENOUGH_REPLICAS
            assert eventually(lambda: committed_offset(target, "g", "t") == 6, WITHIN)
            wait_topic(target, "t", state="following", lag_records=0)
            rows(target, "link", "verify", "--full")
            rows(target, "link", "promote", "t")
        assert visible(target, "t", 0) == [b"a", b"b", *[b"standby", b"primary"] * 2]


@contextlib.contextmanager
def standby_pair(*arguments):
    with Node(*FENCEABLE, *arguments, start=False) as source, Interceptor(source) as proxy, target_node(proxy, *SMALL) as target:
        source.stop()
        source.arguments += link_settings(target, "standby")
        yield source.start(WITHIN), proxy, target


def interrupt_return(target, proxy, api, *flags):
    """Kills the broker when it sends that request. The source gets it all the same."""
    hold = proxy.hold(api)
    with running(target, "link", "return", "t", *flags):
        assert hold["reached"].wait(WITHIN)
        target.kill()
    hold["released"].set()
    assert hold["answered"].wait(WITHIN)
    target.start(WITHIN)


def test_a_repeated_return_sets_late_writes_aside_only_by_force_and_names_them():
    with standby_pair() as (source, proxy, target):
        source.mq("topic", "create", "t", "-p", "1")
        assert write(source, b"a") == 0
        link(source, target, "t")
        rows(target, "link", "promote", "t")
        interrupt_return(target, proxy, DELETE_ACLS, "--as-producer")
        assert eventually(lambda: write(source, b"late") == 0, WITHIN)
        refused(target, "return t", 1, "between the offsets 1 and 1")
        assert write(source) == DENIED and linked_topic(target, "t")["state"] == "promoted"
        assert visible(source, "t", 0) == [b"a", b"late"]
        refused(target, "return t --force", 0, "sets aside its offsets 1 to 1 of t-0")


def test_a_write_just_after_the_check_of_a_return_is_not_set_aside():
    with standby_pair() as (source, proxy, target):
        source.mq("topic", "create", "t", "-p", "1")
        assert write(source, b"a") == 0
        link(source, target, "t")
        rows(target, "link", "promote", "t", "--unfenced")
        apis, errors = [], []

        def write_after_the_second_check(api, response):
            apis.append(api)
            if api == LIST_OFFSETS and apis.count(EXPLAIN) >= 2 and not errors:
                errors.append(write(source, b"late"))
            return response
        proxy.change = write_after_the_second_check
        refused(target, "return t", 1, "between the offsets 1 and 1")
        assert errors[0] == 0 and b"late" in visible(source, "t", 0)


def test_a_return_to_mq_can_be_cancelled_and_begun_again():
    with standby_pair() as (source, proxy, target):
        source.mq("topic", "create", "t", "-p", "1")
        link(source, target, "t")
        rows(target, "link", "promote", "t")
        target.mq("produce", "t", input="a\n")
        interrupt_return(target, proxy, DELETE_ACLS)
        assert rows(target, "link", "return", "t", "--cancel")[0]["state"] == "promoted"
        target.mq("produce", "t", input="b\n")
        assert rows(target, "link", "return", "t")[0]["state"] == "following"
        assert visible(source, "t", 0) == [b"a", b"b"]


def test_a_return_that_the_source_would_refuse_does_not_begin():
    with DirectoryStore() as store, standby_pair(*store.arguments) as (source, _, target):
        create(source, "t", internal_segment_bytes=4096, remote_storage_enable="true", local_retention_bytes=1, retention_ms=-1)
        fill(source, "t", 0, 5)
        link(source, target, "t")
        rows(target, "link", "promote", "t", "--force", "--yes")
        fill(source, "t", 5, 200)
        wait_tiered(source, "t")
        refused(target, "return t", 1, "tiered storage")
        assert linked_topic(target, "t")["state"] == "promoted"


def test_a_dry_run_of_a_return_names_the_rights_that_are_missing_or_unchecked():
    with Node(*FENCEABLE) as source, target_node(source) as target:
        source.mq("topic", "create", "fenced", "closed", "open")
        source.mq("acl", "add", "--allow", "ANONYMOUS", "--op", "Read", "--op", "DescribeConfigs", "-t", "closed")
        target.mq("link", "create", "old", "--topics", ".*", "--no-acls")
        wait_copied(source, target, "fenced", "closed", "open")
        target.mq("link", "promote", "fenced")
        target.mq("link", "promote", "closed", "open", "--unfenced")
        refused(target, "return open --as-producer --dry-run", 0, "the checks passed")
        target.mq("group", "seek", "g", "open=0")
        for topic, saying in {"fenced": "needs Write on fenced", "closed": "lacks Write on closed", "open": "needs Read on 1 group"}.items():
            said = target.mq("link", "return", topic, "--as-producer", "--dry-run").stderr
            assert saying in said and "passed" not in said, said


def test_topics_return_one_by_one_with_new_partitions():
    with Node(*FENCEABLE, start=False) as source, Interceptor(source) as proxy, target_node(proxy, *SMALL) as target:
        source.mq("topic", "create", "t", "u", "stays", "-p", "1")
        assert write(source, topic="stays") == 0
        source.mq("group", "seek", "g", "t=0", "u=0", "stays=0")
        link(source, target, "t", "u", "stays")
        rows(target, "link", "promote", "t", "u")
        target.mq("topic", "alter", "t", "--partitions", "2")
        target.mq("produce", "t", "-p", "1", input="added\n")
        target.mq("produce", "u", input="a\nb\n")
        target.mq("group", "seek", "g", "t=end", "u=end", "stays=end")

        def group_state():
            return rows(target, "link", "status", "--groups")[0]["state"]
        refused(target, "return t --as-producer", 1, "2 partitions here and 1 at the source")
        source.mq("topic", "alter", "t", "--partitions", "2")
        rows(target, "link", "return", "t", "--as-producer")
        assert visible(source, "t", 1) == [b"added"] and group_state() == "moved"

        # The log changes between two attempts, as it can with a new leader.
        hold = proxy.hold(PRODUCE)
        with running(target, "link", "return", "u", "--as-producer"):
            assert hold["reached"].wait(WITHIN)
            target.kill()
        hold["released"].set()
        assert hold["answered"].wait(WITHIN)
        rows(target.start(WITHIN), "link", "return", "u", "--cancel")
        with Client(target.port) as client:
            assert client.delete_records("u", 0, 1) == (0, 1)
        refused(target, "return u --as-producer", 1, "partly returned")
        refused(target, "return u --as-producer --force", 0, "The offsets 0 to 0 of u-0 were deleted here")
        assert visible(source, "u", 0) == [b"a", b"b", b"b"]
        assert [committed_offset(source, "g", topic) for topic in ("u", "stays")] == [3, 1]
        target.mq("topic", "delete", "u", "--yes")
        assert eventually(lambda: committed_offset(target, "g", "u") == 3, WITHIN), "a second migration copies the group again"


def test_promote_needs_rights_and_a_small_lag_and_force_counts_the_loss():
    with Node(*FENCEABLE) as source, target_node(source, *FENCEABLE) as target:
        def deny_alter(node):
            node.mq("acl", "add", "--allow", "ANONYMOUS", "--op", "all", "--cluster")
            node.mq("acl", "add", "--deny", "ANONYMOUS", "--op", "alter", "--cluster")
        source.mq("topic", "create", "t", "idle", "-p", "1", "-c", "compression.type=producer")
        deny_alter(source)
        target.mq("link", "create", "old", "--topics", "idle", "--no-acls")
        wait_copied(source, target, "idle")
        refused(target, "promote idle", 1, "needs Alter on the source")
        assert not linked_topic(target, "idle")["fenced"]
        rows(target, "link", "promote", "idle", "--unfenced")

        old = batch([b"x" * 20_000], int(time.time() - 3600) * 1000)
        assert all(send(source, old) == 0 for _ in range(300))
        target.mq("link", "create", "old", "--topics", ".*", "--no-acls", "--rate", "10k")
        assert eventually(lambda: (linked_topic(target, "t").get("lag_ms") or 0) > 10_000, WITHIN)
        refused(target, "promote t --unfenced", 1, "behind the source")
        source.kill()
        row, = rows(target, "link", "promote", "t", "--force", "--yes")
        assert 0 < row["lost"] == 300 - len(content(target)), row
        deny_alter(target)
        for verb in ("verify", "promote", "return"):
            refused(target, f"{verb} t", 4, "Alter")


def test_the_guide():
    table = code_blocks(guide("migration"), "toml")[0]
    old = "-b 127.0.0.1:9192"
    clusters = f"""
        echo '{table.replace("kafka.example.org:9092", "127.0.0.1:9192")}' >mq.toml
        mq serve --data-dir old --listen 127.0.0.1:9192 --peer-listen 127.0.0.1:9193 {" ".join(FENCEABLE)} >old.log 2>&1 &
        mq serve --config mq.toml {" ".join(SMALL)} >new.log 2>&1 &
        mq cluster health --wait 60; mq cluster health --wait 60 {old}
        mq topic create orders -p 2 {old}
        seq 600 | mq produce orders -p 0 {old}; mq group seek billing orders=end {old}; seq 601 1000 | mq produce orders -p 1 {old}"""

    def without_progress(line):  # a slow machine prints it
        return f"{line} 2>&1 | grep -Ev '^mq: [a-z]+: '"
    run_session(page_steps("migration"),
                Cue("mq link create", before=clusters),
                Cue("mq link status", settles=True),
                Cue("mq link verify", settles=True),
                Cue("mq link status", settles=True),
                Cue("mq link promote", rewrite=without_progress),
                Cue("mq link return", rewrite=lambda line: without_progress(line + " --as-producer"),
                    after=has_records("orders", 1010, old)))
