"""Real clients run through an accident and its restore. The functions without `test_` are in the suite `long`."""
import datetime
import subprocess

import pytest

from clients import LIBRARIES, WITHIN
from ledger import NAMESAKE, ORIGINAL
from scene import HABITS, OTHER_NAME, Scene
from support.declarations import topic
from support.links import JAVA, kafka_jars
from support.quorum import Quorum
from support.tiered import rows, settings
from support.wire import eventually

WITHOUT_GO = ["java", "librdkafka", "aiokafka"]
QUICK = settings(group_initial_rebalance_delay_ms=0, group_consumer_heartbeat_interval_ms=500, group_consumer_min_heartbeat_interval_ms=500,
                 offsets_topic_num_partitions=3, transaction_state_log_num_partitions=3, shards=2)


def now():
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")


def delete_and_create(scene):
    with scene.accident():
        scene.cluster.mq("topic", "delete", scene.topic, "--yes")
        scene.cluster.create(scene.topic, partitions=2)


def replace(scene, title, holder):
    with scene.restore(title, holder):
        scene.cluster.mq("topic", "restore", scene.topic, "--replace", "--yes")


def replace_and_take_back(libraries, habits):
    with Quorum(3, *QUICK) as cluster, Scene(cluster, "orders", libraries, habits) as scene:
        delete_and_create(scene)
        replace(scene, "the swap", ORIGINAL)
        replace(scene, "the swap back", NAMESAKE)


def two_commands(libraries, habits):
    with Quorum(3, *QUICK) as cluster, Scene(cluster, "orders", libraries, habits) as scene:
        delete_and_create(scene)
        [kept] = rows(cluster, "topic", "list", "--deleted")
        with scene.restore("the second deletion and the restore", ORIGINAL, is_accident=True):
            cluster.mq("topic", "delete", "orders", "--yes")
            cluster.mq("topic", "restore", "orders", f"--id={kept['id']}", "--yes")


def automatic_creation(libraries, habits):
    with Quorum(3, *QUICK, *settings(auto_create_topics_enable="true", num_partitions=2)) as cluster, \
            Scene(cluster, "orders", libraries, habits) as scene:
        with scene.accident():
            cluster.mq("topic", "delete", "orders", "--yes")
        replace(scene, "the swap", ORIGINAL)


def prune(libraries, habits):
    with Quorum(3, *QUICK) as cluster, Scene(cluster, "orders", libraries, habits) as scene:
        cluster.create("payments")
        cluster.mq("produce", "payments", input="paid\n")
        with scene.restore("the pruning and the restore", ORIGINAL, is_accident=True):
            since = now()
            cluster.mq("apply", "-", "--prune", "topics=*", "--yes", input=topic("declared"))
            assert eventually(lambda: not any(map(scene.id_at, cluster.nodes.values())), WITHIN)
            scene.end_transactions(lambda habit: not habit.commits)
            cluster.mq("topic", "restore", "--all", "--since", since, "--yes")
        assert cluster.mq("consume", "payments", "-e").stdout == "paid\n"


def streams_reset(libraries, habits):
    """The tool deletes both changelogs of the application, and one is created again."""
    with Quorum(3, *QUICK) as cluster, Scene(cluster, "shop-totals-changelog", libraries, habits) as scene:
        cluster.create("shop-stock-changelog")
        cluster.mq("produce", "shop-stock-changelog", input="stocked\n")
        since = now()
        with scene.accident():
            subprocess.run([*JAVA, "-cp", f"{kafka_jars()}/*", "org.apache.kafka.tools.StreamsResetter", "--application-id", "shop",
                            "--bootstrap-server", cluster.brokers], check=True, timeout=300)
            cluster.create(scene.topic, partitions=2)
        with scene.restore("the swap", ORIGINAL):
            cluster.mq("topic", "restore", "--all", "--since", since, "--replace", "--yes")
        assert cluster.mq("consume", "shop-stock-changelog", "-e").stdout == "stocked\n"


def another_name(libraries, habits):
    with Quorum(3, *QUICK) as cluster:
        with Scene(cluster, "orders", libraries, habits) as scene:
            delete_and_create(scene)
            scene.restore_under_the_other_name()
        cluster.mq("produce", OTHER_NAME, input="by name\n")
        assert "by name" in cluster.mq("consume", OTHER_NAME, "-e").stdout.splitlines()


def test_a_topic_that_was_created_again_is_swapped_and_swapped_back():
    replace_and_take_back(WITHOUT_GO, HABITS)


def test_no_write_reaches_a_topic_that_was_restored_under_another_name():
    another_name(["java"], ["idempotent", "idle"])


@pytest.mark.parametrize("library", LIBRARIES)
@pytest.mark.parametrize("story", [replace_and_take_back, two_commands, automatic_creation, prune,
                                   streams_reset, another_name])
def every_accident(story, library):
    story([library], HABITS)
