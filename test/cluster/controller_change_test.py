"""When the active controller is replaced and when it is not, and what becomes of the requests under way."""
import concurrent.futures
import struct
import time

from support.health import frozen
from support.quorum import Quorum
from support.records import Client, string
from support.replication import quorum_rows
from support.wire import eventually

PATIENT = ("--set", "controller.quorum.fetch.timeout.ms=120000")
TOPIC_ALREADY_EXISTS = 36


def create(broker, *names):
    """The error codes of one CreateTopics request. Unlike a real client, it never tries again."""
    topics = b"".join(string(name) + struct.pack(">ihii", 1, 1, 0, 0) for name in names)
    with Client(broker.port, 90) as client:
        response = client.ask(19, 2, struct.pack(">i", len(names)) + topics + struct.pack(">i?", 60000, False))
    return [struct.unpack_from(">h", response.partition(string(name))[2])[0] for name in names]


def is_in_metadata_log(node, text):
    return any(text.encode() in path.read_bytes() for path in (node.data / "metadata").glob("*.log"))


def test_the_response_of_a_killed_controller_is_recovered_from_the_log():
    with Quorum(3, *PATIENT, brokers=1) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        assert create(cluster[4], "earlier") == [0]
        active, _ = quorum_rows(cluster)
        with frozen(*(cluster[number] for number in cluster.voters - {active})):
            errors = pool.submit(create, cluster[4], "earlier", "undecided")
            assert eventually(lambda: is_in_metadata_log(cluster[active], "undecided"), 30)
            cluster[active].kill()
        assert errors.result() == [TOPIC_ALREADY_EXISTS, 0]
        assert eventually(lambda: "undecided" in cluster[4].mq("topic", "list").stdout, 60)
        assert len(cluster.describe("undecided", cluster[4])) == 1


def test_a_request_to_a_frozen_controller_goes_to_its_successor_and_happens_once():
    with Quorum(3, brokers=1) as cluster:
        active, _ = quorum_rows(cluster)
        with frozen(cluster[active]):
            assert create(cluster[4], "carried") == [0]
            cluster.mq("topic", "delete", "carried", "--yes")
        assert create(cluster[4], "afterwards") == [0]
        assert eventually(lambda: is_in_metadata_log(cluster[active], "afterwards"), 30)
        assert "carried" not in cluster.mq("topic", "list").stdout


def test_a_paused_controller_keeps_its_office():
    with Quorum(3, *PATIENT, brokers=1) as cluster:
        def elections():
            return sum(node.log_path.read_text().count("controller-leads") for node in cluster.nodes.values())

        active, _ = quorum_rows(cluster)
        before = elections()
        with frozen(cluster[active]):
            time.sleep(1.5)  # several election timeouts
        assert create(cluster[4], "afterwards") == [0]
        assert elections() == before


def test_a_starved_controller_fences_a_silent_broker_only_afterwards():
    with Quorum(1, brokers=1) as cluster:
        def starve_controller(seconds):
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                with frozen(cluster[1]):
                    time.sleep(0.4)
                time.sleep(0.02)

        def is_fenced():
            return "broker-fenced" in cluster[1].log_path.read_text()

        with frozen(cluster[2]):
            starve_controller(6.5)  # longer than broker.session.timeout.ms
            assert not is_fenced()
            assert eventually(is_fenced, 60)


def test_repeated_pauses_of_the_controller_do_not_keep_a_silent_broker_alive():
    with Quorum(1, "--set", "broker.session.timeout.ms=2000", brokers=1) as cluster, frozen(cluster[2]):
        def is_fenced_after_a_pause():
            with frozen(cluster[1]):
                time.sleep(0.7)
            return "broker-fenced" in cluster[1].log_path.read_text()

        assert eventually(is_fenced_after_a_pause, 90, 1)
