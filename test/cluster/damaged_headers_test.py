"""No checksum covers the base offset, the length or the magic byte of a batch. Damage there stops only the readers of that batch."""
import os
import struct

import pytest

from support.health import by_name, health
from support.node import Node
from support.records import Client, keyed, keyed_records
from support.tiered import create, send, settings
from support.wire import eventually

WITHIN = 60
SETTINGS = settings(shards=1, log_scrub_bytes_per_second=0, log_cleaner_backoff_ms=100)
SMALL = dict(internal_segment_bytes=2000, compression_type="producer", min_cleanable_dirty_ratio=0, retention_ms=-1)
AT = 1_700_000_000_000
LENGTH = 8
MAGIC = 16
MAX_TIMESTAMP = 35


def write(node, keys):
    """Five records fill a segment."""
    for key in keys:
        send(node, "t", keyed([(b"%03d" % key, b"v" * 300)], AT))


def write_with_rising_times(node, count):
    for key in range(count):
        send(node, "t", keyed([(b"%03d" % key, b"v" * 300)], AT + key))


def consume(node, *arguments):
    """The exit code, and the offset and key of each record."""
    done = node.mq("consume", "t", "-e", "-f", "%o %k\n", *arguments, check=False)
    return done.returncode, [tuple(map(int, line.split())) for line in done.stdout.splitlines()]


def offsets(node, *arguments):
    code, records = consume(node, *arguments)
    assert code == 0, node.log()
    return [offset for offset, _ in records]


def first_segment(node):
    return min((node.data / "t-0").glob("*.log"))


def overwrite(path, at, value):
    """The file keeps its time."""
    before, data = path.stat(), bytearray(path.read_bytes())
    data[at:at + len(value)] = value
    path.write_bytes(data)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def change_header(node, number, field, value):
    """Of a batch in the first segment. The node restarts."""
    assert node.stop() == 0
    path = first_segment(node)
    data, at = path.read_bytes(), 0
    for _ in range(number):
        at += 12 + struct.unpack_from(">i", data, at + 8)[0]
    overwrite(path, at + field, value)
    node.start()


def change_base(node, number, base):
    change_header(node, number, 0, base.to_bytes(8, "big"))


def damage(node):
    return by_name(health(node)["conditions"]).get("records-damaged", [])


def meet_damage(node, offset):
    with Client(node.port, WITHIN) as client:
        client.fetch("t", 0, offset)
    assert eventually(lambda: damage(node), WITHIN)


def stops_after(node, records):
    code, read = consume(node)
    assert code != 0 and read == [(key, key) for key in range(records)], read
    assert eventually(lambda: damage(node), WITHIN)


def trim(node, before):
    node.mq("topic", "trim", "t", "--before", str(before), "--yes")


def compact(node, without):
    node.mq("config", "set", "-t", "t", "cleanup.policy=compact,delete", "--yes")
    assert eventually(lambda: without not in offsets(node), WITHIN, 0.2), node.log()


@pytest.mark.parametrize("base", [2 + 2**32, 20, 3, 0])
def test_a_trim_ends_a_wrong_base_offset(base):
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        write(node, [*range(6), 5, *range(7, 20)])
        change_base(node, 2, base)
        stops_after(node, 2)
        assert offsets(node, "-o", "3") == list(range(3, 20))
        trim(node, 3)
        assert offsets(node) == list(range(3, 20)) and not damage(node)
        assert node.stop() == 0
        first_segment(node).touch()
        assert offsets(node.start()) == list(range(3, 20)) and not damage(node)
        assert offsets(node, "-o", f"@{AT}", "-n", "1") == [3]
        compact(node, without=5)  # which changes nothing in the damaged segment
        assert node.stop() == 0
        assert consume(node.start(), "-n", "3") == (0, [(3, 3), (4, 4), (6, 5)]) and not damage(node)


@pytest.mark.parametrize(("field", "value"), [(7, b"\x08"), (7, b"\x02"), (7, b"\x0b"), (MAGIC, b"\7")])
def test_no_record_of_a_large_batch_gets_a_wrong_offset(field, value):
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        for first in range(0, 80, 10):
            send(node, "t", keyed([(b"%d" % key, b"v" * 30) for key in range(first, first + 10)], AT))
        change_header(node, 1, field, value)
        stops_after(node, 10)
        assert offsets(node, "-o", "40") == list(range(40, 80))


@pytest.mark.parametrize(("number", "base"), [(2, 3), (2, 18), (4, 18), (4, 1)])
def test_a_wrong_base_offset_among_gaps_hides_no_other_record(number, base):
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        write(node, [*range(6), 5, *range(7, 30)])
        compact(node, without=5)
        change_base(node, number, base)
        meet_damage(node, number)
        stops_after(node, number)
        later = [offset for offset in range(number + 1, 30) if offset != 5]
        assert node.stop() == 0
        first_segment(node).touch()
        stops_after(node.start(), number)
        for start in number + 1, 15, 19:
            assert offsets(node, "-o", str(start)) == [offset for offset in later if offset >= start]


def test_a_fetch_ends_before_a_known_batch_that_claims_earlier_offsets():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        write(node, range(20))
        change_base(node, 3, 0)
        meet_damage(node, 3)
        with Client(node.port, WITHIN) as client:
            for start in 1, 0, 1, 2:
                error, _, batches = client.fetch("t", 0, start)
                assert error == 0 and [int(row[1]) for _, rows in keyed_records(batches) for row in rows] == list(range(start, 3))


def test_an_operator_can_accept_the_loss_of_a_batch_that_lies_behind_the_end_of_its_segment():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        write(node, [0, 1, 2, 5, 6, *range(5, 20)])
        compact(node, without=4)
        change_base(node, 2, 4)
        meet_damage(node, 2)
        assert node.stop() == 0
        node.mq("log", "verify", "--accept-loss", str(node.data / "t-0"))
        assert offsets(node.start()) == [0, 1, *range(5, 20)] and not damage(node)


def test_neither_batch_is_served_if_either_may_have_the_wrong_base_offset():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL | dict(internal_segment_bytes=2400))
        write(node, [0, 2, 2, 4, 4, 5, *range(6, 20)])
        compact(node, without=3)
        assert offsets(node)[:4] == [0, 2, 4, 5]
        change_base(node, 2, 2)  # or the batch before it has moved up from offset 1
        stops_after(node, 1)
        assert consume(node, "-o", "2")[0] != 0 and offsets(node, "-o", "5") == list(range(5, 20))


def test_compaction_goes_on_after_a_trim_into_a_gap():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        write(node, [0, 1, 2, 3, 5, *range(5, 16)])
        compact(node, without=4)
        change_header(node, 3, MAGIC, b"\7")
        meet_damage(node, 3)
        trim(node, 4)
        write(node, [100, *range(100, 112)])
        compact(node, without=16)


def test_a_compacted_segment_is_not_taken_for_the_damaged_one_of_its_size():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        write(node, [*range(10), 8, 9, *range(12, 20)])
        change_base(node, 2, 20)
        stops_after(node, 2)
        trim(node, 3)
        node.mq("config", "set", "-t", "t", "internal.segment.bytes=3800", "--yes")
        assert node.stop() == 0
        checksums = node.data / "t-0/checksums"
        noted, size = checksums.read_bytes(), first_segment(node).stat().st_size
        compact(node.start(), without=8)
        node.kill()
        assert first_segment(node).stat().st_size == size
        checksums.write_bytes(noted)  # as if the node had crashed before it stored them
        assert offsets(node.start(), "-o", "5", "-n", "4") == [5, 6, 7, 10]


@pytest.mark.parametrize(("number", "base"), [(1, 0), (2, 1), (4, 3)])
def test_a_wrong_base_offset_is_not_taken_for_a_wrong_index_entry(number, base):
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL, index_interval_bytes=1)
        write(node, [*range(6), 5, *range(7, 20)])
        compact(node, without=5)
        change_base(node, number, base)
        meet_damage(node, number)
        assert node.stop() == 0
        first_segment(node).touch()
        stops_after(node.start(), number)
        assert offsets(node, "-o", "6") == list(range(6, 20))


def test_a_wrong_length_under_the_first_index_entry_costs_only_its_batch():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL, index_interval_bytes=1)
        write(node, range(20))
        change_header(node, 1, LENGTH + 1, b"\x10")
        meet_damage(node, 1)
        assert node.stop() == 0
        node.mq("log", "verify", "--accept-loss", str(node.data / "t-0"))
        assert offsets(node.start()) == [0, *range(2, 20)]


@pytest.mark.parametrize("base", [18, 2 + 2**32])
def test_a_search_by_time_does_not_believe_known_damage(base):
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL)
        write_with_rising_times(node, 25)
        change_base(node, 2, base)
        meet_damage(node, 2)
        with Client(node.port, WITHIN) as client:
            answers = [client.offset("t", 0, AT + key) for key in range(6)]
            assert [None if error else offset for error, offset in answers] == [0, 1, None, None, None, 5]
            trim(node, 3)
            assert client.offset("t", 0, AT + 4) == (0, 4)


def test_a_search_by_time_reports_a_base_offset_behind_the_segment():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL, index_interval_bytes=1)
        write_with_rising_times(node, 17)
        change_base(node, 1, 1 + 2**32)
        with Client(node.port, WITHIN) as client:
            assert client.offset("t", 0, AT + 1)[0] != 0
        assert eventually(lambda: damage(node), WITHIN)


def test_the_scrubber_reads_a_segment_whose_time_index_was_rebuilt():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL, index_interval_bytes=1)
        write_with_rising_times(node, 17)
        change_header(node, 1, MAX_TIMESTAMP, (AT - 5).to_bytes(8, "big"))
        assert node.stop() == 0
        first_segment(node).touch()
        with Client(node.start().port, WITHIN) as client:
            client.offset("t", 0, AT + 1)
        assert eventually(lambda: damage(node), WITHIN)


def test_a_fetch_rebuilds_an_index_whose_entry_lies_behind_the_end_of_the_segment():
    with Node(*SETTINGS) as node:
        create(node, "t", **SMALL, index_interval_bytes=1)
        write(node, range(17))
        assert node.stop() == 0
        index = first_segment(node).with_suffix(".index")
        good = index.read_bytes()
        overwrite(index, 8 + 4, b"\x40")
        node.start()
        assert eventually(lambda: offsets(node, "-o", "2", "-n", "1") == [2] and index.read_bytes() == good, WITHIN)
