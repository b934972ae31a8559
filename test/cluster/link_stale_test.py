"""A link copies exactly although a source broker has old metadata, or the source's settings reach the link late."""
import contextlib
import time

import pytest

from support.link_copies import SMALL, contents, now_ms, wait_equal
from support.link_cutover import refused
from support.links import WITHIN, create_link, linked_topic, target_node, wait_copied, wait_topic
from support.node import Node
from support.quorum import Quorum
from support.records import keyed
from support.relay import Relay
from support.tiered import create, fill, send
from support.traffic import place
from support.wire import eventually, read_metadata


@contextlib.contextmanager
def brokers_with_lines():
    """Node 1 is the controller. With its long lag time, node 2 goes on serving after the lines between them fail."""
    common = (*SMALL, "--set=replica.lag.time.max.ms=600000", "--set=auto.leader.rebalance.enable=false")
    with (Node("--node-id=1", *common, start=False) as one, Node("--node-id=2", "--roles=broker", *common, start=False) as two,
          Relay(one.peer_port) as to_one, Relay(two.peer_port) as to_two):
        for node, line in (one, to_one), (two, to_two):
            node.arguments += [f"--controllers=1@{to_one.address}", f"--set=peer.advertise={line.address}"]
            node.start(WITHIN)
        yield one, two, (to_one, to_two)
        for node in (two, one):
            node.kill()


def leader_by(node, topic):
    return read_metadata(node.port, [topic], host=node.host)[2][topic][0]["leader"]


def test_a_broker_that_is_cut_off_decides_nothing():
    with brokers_with_lines() as (healthy, stale, lines), target_node(stale, *SMALL) as target:
        for topic in ("promoted", "t"):
            place(healthy, topic, [2, 1])
            fill(stale, topic, 0, 10)
        create_link(target)
        for topic in ("promoted", "t"):
            wait_equal(stale, target, topic)

        for line in lines:
            line.is_silent = True
        assert eventually(lambda: leader_by(healthy, "t") == leader_by(healthy, "promoted") == 1, WITHIN)
        assert leader_by(stale, "t") == 2
        healthy.mq("topic", "create", "late", "-p", "1", "-r", "1")
        for topic, first in ("promoted", 10), ("t", 10), ("late", 0):
            fill(healthy, topic, first, 30)
        target.mq("link", "promote", "promoted", "--unfenced", "--yes", "--timeout", f"{WITHIN}s", timeout=2 * WITHIN)
        assert contents(target, "promoted") == contents(healthy, "promoted")
        for topic in ("t", "late"):
            assert wait_equal(healthy, target, topic) == (0, 30)

        # After its restart, the link can reach only a broker that is behind the copy and lacks a topic.
        target.kill()
        healthy.kill()
        target.start(WITHIN)
        for topic in ("t", "late"):
            assert eventually(lambda topic=topic: "did not respond" in (linked_topic(target, topic).get("problem") or ""), WITHIN)
        refused(target, "promote t --unfenced --yes --timeout 2s", 3, "did not respond")
        for topic in ("t", "late"):
            wait_topic(target, topic, state="following", lag_records=None)


class SlowRelay(Relay):
    """Each new connection waits for `delay` seconds, as with a slow login."""
    delay = 0

    def finish_request(self, request, client_address):
        time.sleep(self.delay)
        super().finish_request(request, client_address)


def test_silent_addresses_stop_no_promotion_and_a_slow_broker_is_heard_again():
    with Quorum(1, *SMALL) as source, SlowRelay(0) as line, Relay(source[1].port) as spare:
        source.add(2)
        line.behind = "127.0.0.1", source.add(3, "--advertise", line.address).port
        for topic in ("promoted", "t"):
            place(source[1], topic, [1])
            fill(source[1], topic, 0, 10)
        with target_node(source, *SMALL, table={"bootstrap.servers": f"{source[1].address},{spare.address}"}) as target:
            create_link(target)
            wait_copied(source[1], target, "promoted", "t")
            line.is_silent = spare.is_silent = True
            source[1].mq("topic", "delete", "t", "--yes")
            place(source[1], "t", [1])
            target.mq("link", "promote", "promoted", "--unfenced", "--yes", "--timeout", f"{WITHIN}s", timeout=2 * WITHIN)
            assert contents(target, "promoted") == contents(source[1], "promoted")
            assert eventually(lambda: "did not respond" in (linked_topic(target, "t").get("problem") or ""), WITHIN)

            line.delay, line.is_silent = 2, False
            line.cut()
            wait_topic(target, "t", state="stopped", reason="topic-recreated")


def sync_every(target, ms):
    target.mq("config", "set", "--broker", "1", f"link.sync.interval.ms={ms}")


def is_exact(target):
    held = contents(target, "t")
    return isinstance(held, tuple) and b"kept" in held[2] and b"deleted" not in held[2]


def compact_a_tombstone_away(source, **changes):
    """Its batch keeps another record, so there is no gap between batches."""
    send(source, "t", keyed([(b"deleted", None), (b"beside", b"x")], now_ms()))
    source.mq("topic", "alter", "t", "--yes", *(f"--config={key.replace('_', '.')}={value}" for key, value in changes.items()))
    def is_gone():
        send(source, "t", keyed([(b"%d" % now_ms(), b"x" * 600)], now_ms()))
        return b"deleted" not in contents(source, "t")[2]
    assert eventually(is_gone, WITHIN, 0.2)


@pytest.mark.parametrize(("policy", "arrives"), [("delete", "in the pause"), ("delete", "after a restart"), ("compact", "later")])
def test_a_copy_misses_no_tombstone_when_the_settings_change_in_a_pause(policy, arrives):
    with Node(*SMALL) as source, target_node(source, *SMALL) as target:
        create(source, "t", internal_segment_bytes=1024, min_cleanable_dirty_ratio=0.01, cleanup_policy=policy)
        send(source, "t", keyed([(b"deleted", b"old"), (b"kept", b"value")], now_ms()))
        create_link(target)
        wait_equal(source, target, "t")
        wait_topic(target, "t", lag_records=0)
        target.mq("link", "pause", "t")
        if arrives != "in the pause":
            sync_every(target, 3_600_000)
        compact_a_tombstone_away(source, cleanup_policy="compact", delete_retention_ms=200)
        if arrives == "in the pause":
            assert eventually(lambda: "compact" in target.mq("config", "get", "-t", "t", "cleanup.policy").stdout, WITHIN)

        target.mq("link", "resume", "t")
        if arrives == "after a restart":
            assert eventually(lambda: "lacks records" in (linked_topic(target, "t").get("problem") or ""), WITHIN)
            target.stop()
            target.start(WITHIN)
        else:
            wait_copied(source, target, "t")
        sync_every(target, 200)
        assert eventually(lambda: is_exact(target), WITHIN), target.log()


@contextlib.contextmanager
def compacted_during_a_pause():
    """The link has not seen the new policy."""
    with Node(*SMALL) as source, target_node(source, *SMALL) as target:
        create(source, "t", internal_segment_bytes=1024, min_cleanable_dirty_ratio=0.01)
        send(source, "t", keyed([(b"deleted", b"old"), (b"kept", b"value")], now_ms()))
        create_link(target)
        wait_equal(source, target, "t")
        wait_topic(target, "t", lag_records=0)
        target.mq("link", "pause", "t")
        sync_every(target, 3_600_000)
        compact_a_tombstone_away(source, cleanup_policy="compact", delete_retention_ms=200)
        yield source, target


def test_a_topic_that_was_compacted_only_during_a_pause_stops():
    with compacted_during_a_pause() as (source, target):
        source.mq("topic", "alter", "t", "--yes", "-c", "cleanup.policy=delete", "-c", "delete.retention.ms=86400000")
        sync_every(target, 200)
        target.mq("link", "resume", "t")
        wait_topic(target, "t", state="stopped", reason="missing-offsets")
        target.mq("link", "copy-anew", "t", "--yes")
        wait_copied(source, target, "t")
        assert b"deleted" not in contents(target, "t")[2]


def test_a_copy_waits_for_the_policy_of_a_source_that_has_begun_to_compact():
    with compacted_during_a_pause() as (_, target):
        target.mq("link", "resume", "t")
        assert not eventually(lambda: linked_topic(target, "t")["state"] == "stopped", 13)  # other faults stop after 10 s
        sync_every(target, 200)
        assert eventually(lambda: is_exact(target), WITHIN), target.log()
