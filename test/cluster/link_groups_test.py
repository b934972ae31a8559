"""Groups move through a link without reading a record twice, and producer ids of the two clusters never meet."""
import concurrent.futures
import contextlib
import struct
import subprocess
import time

from support.group_members import PATIENT, ClassicMember, ConsumerMember, Outsider, StreamsMember, append, until_ready
from support.links import LINK, WITHIN, any_node, create_link, target_cluster, target_node, wait_copied, wait_topic
from support.logins import flags
from support.node import MQ, Node
from support.records import Client, batch, produce, produced
from support.transactional import Producer, committed_offset
from support.wire import eventually

LOAD_IN_PROGRESS = 14


def now_ms():
    return int(time.time() * 1000)


@contextlib.contextmanager
def clusters(make_target=target_node):
    """The source's topic t has ten records."""
    with Node(*flags(PATIENT)) as source, make_target(source, *flags(PATIENT)) as target:
        source.mq("topic", "create", "t")
        append(source, "t", 0, 10, now_ms())
        yield source, target


def wait_offset(node, group, offset):
    assert eventually(lambda: committed_offset(node, group, "t") == offset, WITHIN, 0.1), (committed_offset(node, group, "t"), node.log())


def wait_held(target, group, reason):
    def rows():
        return [row for row in any_node(target).api.items(f"/links/{LINK}/groups") if row["group"] == group]
    assert eventually(lambda: any(reason in (row["waits_for"] or "") for row in rows()), WITHIN, 0.2), rows()


def join_error(node, group):
    with ClassicMember(node, group, "t") as member:
        member.begin_join()
        return struct.unpack_from(">h", member.receive(), 8)[0]


def wait_for_a_whole_round(source, target):
    for offset in 1, 2, 3:
        Outsider(source, "witness", "t").commit({0: offset})
        wait_offset(target, "witness", offset)


def test_a_member_of_each_protocol_waits_until_its_group_is_empty_at_the_source():
    def join_streams(node):
        member = StreamsMember(node, "streams", "t")
        assert until_ready(lambda: member.join("changelog")[0]) == 0

    with concurrent.futures.ThreadPoolExecutor(3) as pool, clusters() as (source, target):
        members = [kind(source, group, "t").join().commit({0: 3})
                   for kind, group in ((ClassicMember, "classic"), (ConsumerMember, "consumer"), (ClassicMember, "streams"))]
        create_link(target)
        for member in members:
            wait_offset(target, member.group, 3)
        target.mq("config", "set", "--broker", "1", "link.offsets.interval.ms=1h")  # only the move copies the last commit
        joins = [pool.submit(ClassicMember(target, "classic", "t").join), pool.submit(ConsumerMember(target, "consumer", "t").join),
                 pool.submit(join_streams, target)]
        for member, join in zip(members, joins, strict=True):
            wait_held(target, member.group, "still has members")
            member.commit({0: 7})
            assert not join.done()
            member.leave()
            join.result(WITHIN)
            assert committed_offset(target, member.group, "t") == 7


def test_a_group_waits_for_its_records_and_for_an_open_transaction():
    with concurrent.futures.ThreadPoolExecutor() as pool, clusters() as (source, target):
        create_link(target)
        wait_copied(source, target, "t")
        target.mq("link", "pause", "t")
        append(source, "t", 0, 10, now_ms())
        Outsider(source, "g", "t").commit({0: 15})
        wait_offset(target, "g", 10)
        join = pool.submit(ClassicMember(target, "g", "t").join)
        wait_held(target, "g", "up to offset 15, but the copy ends at 10")
        producer = Producer(source, "app", 600_000).init()
        assert producer.commit("g", "t", 18) == 0
        wait_held(target, "g", "open transaction")
        target.mq("link", "resume", "t")
        wait_copied(source, target, "t")
        assert not join.done() and producer.end(True) == 0
        join.result(WITHIN)
        assert committed_offset(target, "g", "t") == 18


def test_a_group_waits_for_a_topic_of_a_later_stage_and_takes_no_offset_of_a_recreated_one():
    with clusters() as (source, target):
        source.mq("topic", "create", "later")
        append(source, "later", 0, 10, now_ms())
        for group, topic in ("g", "t"), ("g", "later"), ("stays", "later"):
            Outsider(source, group, topic).commit({0: 4})
        create_link(target, topics=["t"])
        wait_offset(target, "g", 4)
        assert join_error(target, "g") == LOAD_IN_PROGRESS
        wait_held(target, "g", "later-0")
        create_link(target)
        ClassicMember(target, "g", "t").join()
        assert committed_offset(target, "g", "later") == 4

        assert eventually(lambda: committed_offset(target, "stays", "later") == 4, WITHIN)
        target.mq("link", "pause", "later")
        source.mq("topic", "delete", "later", "--yes")
        source.mq("topic", "create", "later")
        Outsider(source, "stays", "later").commit({0: 0})
        wait_for_a_whole_round(source, target)
        assert committed_offset(target, "stays", "later") == 4


def test_the_link_writes_a_group_that_has_moved_only_after_a_rollback():
    with clusters() as (source, target):
        moved = "joined", "committed", "released"
        for group in *moved, "Unmatched":
            Outsider(source, group, "t").commit({0: 4})
        running = ClassicMember(source, "released", "t").join()
        create_link(target, groups=["[a-z]+"])
        for group in moved:
            wait_offset(target, group, 4)
        ClassicMember(target, "joined", "t").join().commit({0: 9}).leave()
        Outsider(target, "committed", "t").commit({0: 9})
        assert join_error(target, "released") == LOAD_IN_PROGRESS
        target.mq("link", "release", "released")
        ClassicMember(target, "released", "t").join().commit({0: 9}).leave()
        assert eventually(lambda: "'released' has moved here" in target.mq("cluster", "health", check=False).stdout, WITHIN, 0.3)
        running.leave()
        target.stop()
        target.start()
        wait_for_a_whole_round(source, target)
        for group in moved:
            wait_offset(target, group, 9)
        wait_offset(target, "Unmatched", -1)

        member = ClassicMember(target, "joined", "t").join()
        for group in moved:
            Outsider(source, group, "t").commit({0: 5})
        wait_for_a_whole_round(source, target)
        member.leave()
        wait_for_a_whole_round(source, target)
        assert [committed_offset(target, group, "t") for group in moved] == [9, 5, 9]

        member = ClassicMember(source, "joined", "t").join().commit({0: 6})
        wait_offset(target, "joined", 6)
        assert join_error(target, "joined") == LOAD_IN_PROGRESS
        member.commit({0: 7}).leave()
        ClassicMember(target, "joined", "t").join()
        assert committed_offset(target, "joined", "t") == 7


def test_a_group_waits_while_this_cluster_has_its_own_topic_of_that_name():
    with clusters() as (source, target):
        target.mq("topic", "create", "t")
        Outsider(source, "g", "t").commit({0: 4})
        create_link(target)
        assert eventually(lambda: join_error(target, "g") == LOAD_IN_PROGRESS, WITHIN)
        wait_held(target, "g", "its own topic")
        target.mq("topic", "delete", "t", "--yes")
        ClassicMember(target, "g", "t").join()
        assert committed_offset(target, "g", "t") == 4


def test_a_consumer_rolls_over_to_three_nodes_while_its_coordinator_dies():
    with clusters(target_cluster) as (source, target):
        member = ClassicMember(source, "g", "t").join().commit({0: 2})
        create_link(target)
        wait_copied(source, target, "t")
        coordinator = eventually(lambda: [node for node in target.nodes.values() if committed_offset(node, "g", "t") == 2], WITHIN)[0]
        for topic in "t", "__consumer_offsets":
            target.wait_in_sync(topic, WITHIN)
        with subprocess.Popen([MQ, "consume", "t", "-g", "g", "-e", "-f", r"%o\n", "-b", target.brokers], stdout=subprocess.PIPE, text=True) as consumer:
            try:
                wait_held(target, "g", "still has members")
                coordinator.kill()
                member.commit({0: 6}).leave()
                assert consumer.communicate(timeout=WITHIN)[0].split() == ["6", "7", "8", "9"]
            finally:
                consumer.kill()


def test_a_lost_source_holds_groups_back_until_a_forced_promotion():
    with clusters() as (source, target):
        create_link(target)
        wait_copied(source, target, "t")
        target.mq("link", "pause", "t")
        append(source, "t", 0, 10, now_ms())
        ClassicMember(source, "g", "t").join().commit({0: 15})
        wait_offset(target, "g", 10)
        source.kill()
        assert join_error(target, "g") == LOAD_IN_PROGRESS
        wait_held(target, "g", source.address)
        target.mq("link", "promote", "t", "--force", "--yes")
        target.mq("produce", "t", input="new\n")
        assert target.mq("consume", "t", "-g", "g", "-e").stdout == "new\n"
        ClassicMember(target, "unseen", "t").join()


def test_both_clusters_have_issued_producer_id_0():
    def write(client, producer, value):
        client.send(produce("t", 0, batch([value], now_ms(), *producer, 0), -1, 1))
        return produced(client.receive())[1]

    with clusters() as (source, target), Client(source.port, timeout=WITHIN) as there, Client(target.port, timeout=WITHIN) as here:
        assert there.producer_id() == here.producer_id() == (0, 0)
        before = Producer(target, "app").init()
        assert write(there, (0, 0), b"source") == 0
        create_link(target)
        wait_copied(source, target, "t")
        target.mq("link", "promote", "t", "--unfenced", "--yes")
        wait_topic(target, "t", state="promoted")
        assert until_ready(lambda: write(here, (0, 0), b"refused")) != 0
        fresh, restarted = here.producer_id(), Producer(target, "app").init()
        assert before.id < 1 << 40 <= min(fresh[0], restarted.id) and max(fresh[0], restarted.id) < 1 << 53
        assert write(here, fresh, b"idempotent") == 0
        assert before.add("t", [0]) != 0
        assert restarted.add("t", [0]) == restarted.write("t", 0, [b"transactional"]) == restarted.end(True) == 0
        assert eventually(lambda: target.mq("consume", "t", "-e").stdout.split()[10:] == ["source", "idempotent", "transactional"], WITHIN)


def test_an_absent_source_does_not_hold_back_a_group_of_this_cluster():
    with clusters() as (source, target):
        target.mq("topic", "create", "own")
        Outsider(target, "native", "own").commit({0: 0})
        create_link(target)
        source.kill()
        ClassicMember(target, "native", "own").join()
        assert join_error(target, "unknown") == LOAD_IN_PROGRESS


def test_new_groups_start_after_the_promotion_when_the_address_leads_to_another_cluster():
    with clusters() as (source, target):
        create_link(target)
        wait_copied(source, target, "t")
        target.mq("link", "promote", "t", "--unfenced", "--yes")
        source.stop()
        source.data = source.base / "other"
        source.start(WITHIN)
        ClassicMember(target, "new", "t").join()
