"""What one client or partition may cost a node that many share: transactions, patterns, the cleaner and the pools of tiering."""
import pathlib
import threading

from support.compacted import COMPACTED, put
from support.node import Node
from support.quorum import Quorum
from support.records import Client
from support.tiered import TIERED, DirectoryStore, create, fill, settings, wait_tiered
from support.traffic import place
from support.transactional import Producer, settled, transactional, visible
from support.wire import eventually

WITHIN = 60
COSTLY = "(?:.*.?){1000}" * 3
SMALL = settings(shards=4, offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1)


def write_all(node, producer, partitions, version):
    """The errors of one request."""
    data = [dict(index=index, records=transactional([b"value"], producer.id, producer.epoch, 0)) for index in partitions]
    with Client(node.port, WITHIN) as client:
        response = client.call("Produce", version, transactionalId=producer.name, acks=-1, timeoutMs=30_000, topicData=[dict(name="t", partitionData=data)])
    return [row.errorCode for row in response.responses[0].partitionResponses]


def test_a_request_adds_its_partitions_to_a_transaction_in_one_record():
    with Quorum(3, *SMALL) as cluster:
        place(cluster[1], "__transaction_state", [1], cleanup_policy="compact", compression_type="producer")
        place(cluster[1], "t", *([1 + index % 2] for index in range(200)))
        cluster.wait_in_sync("t", WITHIN, 1)
        producer = Producer(cluster[1], "wide").init()
        for number in 1, 2:
            assert eventually(lambda number=number: not any(write_all(cluster[number], producer, range(number - 1, 200, 2), 12)), WITHIN)
        assert producer.end(True) == 0
        for number in 1, 2:
            assert eventually(lambda number=number: settled(cluster[number], [("t", index) for index in range(number - 1, 200, 2)]), WITHIN)
        assert len(cluster.mq("consume", "t", "-e").stdout.split()) == 200
        with Client(cluster[1].port, WITHIN) as client:
            assert client.offset("__transaction_state", 0, -1)[1] < 20


def test_only_the_partition_that_was_not_added_is_refused():
    with Quorum(3, *SMALL) as cluster:
        place(cluster[1], "__transaction_state", [1], cleanup_policy="compact")
        place(cluster[1], "t", *[[2]] * 6)
        cluster.wait_in_sync("t", WITHIN, 1)
        producer = Producer(cluster[1], "partial").init()
        assert producer.add("t", range(5)) == 0
        assert eventually(lambda: [bool(error) for error in write_all(cluster[2], producer, range(6), 9)] == [False] * 5 + [True], WITHIN)
        assert producer.end(True) == 0
        assert eventually(lambda: visible(cluster[2], "t", 4), WITHIN)


def cpu_time(node, name):
    """Of the threads whose name starts so."""
    threads = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
    return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads if (thread / "comm").read_text().startswith(name))


class Member:
    def __init__(self, node, expression):
        self.node, self.expression, self.epoch, self.topics = node, expression, 0, []

    def beat(self):
        """The number of its topics; None after an error."""
        with Client(self.node.port, WITHIN) as client:
            client.call("FindCoordinator", 1, key="group")
            response = client.call("ConsumerGroupHeartbeat", 1, groupId="group", memberId="member", memberEpoch=self.epoch, rebalanceTimeoutMs=60_000,
                                   subscribedTopicNames=[], subscribedTopicRegex=self.expression,
                                   topicPartitions=[dict(topicId=topic.topicId, partitions=topic.partitions) for topic in self.topics])
        if response.errorCode:
            return None
        self.epoch = response.memberEpoch
        self.topics = response.assignment.topicPartitions if response.assignment else self.topics
        return len(self.topics)


def test_a_costly_pattern_is_matched_off_the_shard_and_keeps_its_assignment_over_a_restart():
    with Node(*SMALL) as node:
        node.mq("topic", "create", *(f"{'settlement.' * 12}{number}" for number in range(100)), "-p", "1")
        member = Member(node, COSTLY + "7")
        assert eventually(lambda: member.beat() == 10, WITHIN)
        assert cpu_time(node, "mq-search") > 0
        node.mq("topic", "create", *(f"{'payment.' * 20}{number}" for number in range(20)), "-p", "1")
        assert eventually(lambda: member.beat() == 12, WITHIN)
        epoch = member.epoch
        assert node.stop() == 0
        node.start()
        assert eventually(member.beat, WITHIN) == 12
        node.mq("topic", "create", "last7", "-p", "1")
        seen = set()
        assert eventually(lambda: seen.add(member.beat()) or 13 in seen, WITHIN)
        assert seen <= {12, 13} and member.epoch == epoch + 1


def test_a_pattern_that_is_slow_to_parse_is_compiled_off_the_shard():
    with Node(*SMALL) as node:
        node.mq("topic", "create", "orders", "-p", "1")
        assert eventually(lambda: Member(node, "none").beat() == 0, WITHIN)
        slow = "(?i)" + "|".join([r"\pL"] * 100)
        assert cpu_time(node, "mq-search") == 0
        assert Member(node, slow + "(").beat() is None
        assert cpu_time(node, "mq-search") > 0
        member = Member(node, slow + "|ORDERS")
        assert eventually(lambda: member.beat() == 1, WITHIN, 0.5)


def test_a_pattern_may_list_2000_names():
    with Node(*SMALL) as node:
        node.mq("topic", "create", "orders-7", "orders-1999", "orders-2000", "-p", "1")
        member = Member(node, "|".join(f"orders-{number}" for number in range(2000)))
        assert eventually(lambda: member.beat() == 2, WITHIN)


def test_shards_get_the_cleaner_in_turn():
    stop = threading.Event()

    def load(node):
        with Client(node.port, WITHIN) as client:
            for number in range(20_000):
                if stop.wait(0.01):
                    break
                put(client, "busy", [(b"%d" % (number % 5), bytes(2000))])

    with Node(*settings(shards=4, log_cleaner_backoff_ms=50, log_cleaner_io_max_bytes_per_second=100_000)) as node, Client(node.port, WITHIN) as client:
        create(node, "busy", internal_segment_bytes=10_000, **COMPACTED)
        writer = threading.Thread(target=load, args=(node,))
        writer.start()
        try:
            assert eventually(lambda: "busy-0: compacted" in node.log_path.read_text(), WITHIN)
            quiet = [f"quiet{number}" for number in range(8)]
            for topic in quiet:
                create(node, topic, internal_segment_bytes=1024, **COMPACTED)
                for _ in range(3):
                    put(client, topic, [(b"key", bytes(600))])
            assert eventually(lambda: all(f"{topic}-0: compacted" in node.log_path.read_text() for topic in quiet), WITHIN), node.log()
        finally:
            stop.set()
            writer.join()


def test_kafkas_setting_limits_the_upload_threads():
    with DirectoryStore() as store, Node(*store.arguments, *settings(remote_log_manager_copier_thread_pool_size=1)) as node:
        create(node, "t", 4, **TIERED)
        for partition in range(4):
            fill(node, "t", 0, 200, partition)
        wait_tiered(node, "t")
        names = [(thread / "comm").read_text().strip() for thread in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()]
        assert names.count("mq-upload") == 1, names
