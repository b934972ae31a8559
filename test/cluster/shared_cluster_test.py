"""One team's names and rights, as another team or an administrator meets them. Raw requests come from ANONYMOUS."""
import concurrent.futures
import json
import subprocess
import time

from support.acls import Guarded
from support.records import Client
from support.share_groups import Worker
from support.wire import eventually

WITHIN = 60
TOPIC_DENIED, GROUP_DENIED = 29, 30


def explanation(node, user="admin"):
    return node.run("explain client ANONYMOUS -J", user, check=False).stdout


def test_a_suggested_command_names_the_group_and_has_no_control_character():
    name = "it's\x1b[201~\x15touch ran\n\u202e\u009b"
    with Guarded() as node, Client(node.port, WITHIN) as client:
        def commands():
            assert client.call("FindCoordinator", 2, key=name).errorCode == GROUP_DENIED
            return [row["next"] for row in json.loads(explanation(node))["findings"] if "acl add" in row["next"]]
        [command] = eventually(commands, WITHIN, 0.2)
        assert command.isprintable(), command
        words = subprocess.run(["bash", "-c", f"mq() {{ printf '%s\\0' \"$@\"; }}; {command}"], capture_output=True, check=True, cwd=node.base).stdout
        assert name.encode() in words.split(b"\0"), command


def test_an_explanation_names_no_hidden_topic_that_the_client_did_not_name():
    with Guarded() as node, Client(node.port, WITHIN) as client:
        node.run("topic create takeover -p 1")
        node.run("acl add --allow-principal User:ANONYMOUS --operation Describe --topic takeover")
        [topic] = client.call("Metadata", 12, topics=[dict(name="takeover")]).topics
        node.run("acl remove --allow-principal User:ANONYMOUS --operation Describe --topic takeover --yes")
        response = client.call("Fetch", 13, topics=[dict(topicId=topic.topicId, partitions=[dict(partition=0)])])
        assert response.responses[0].partitions[0].errorCode == TOPIC_DENIED
        assert client.call("Metadata", 12, topics=[dict(name="guessed")]).topics[0].errorCode == TOPIC_DENIED

        def own():
            return node.mq("explain", "client", "ANONYMOUS", "-J", check=False).stdout
        assert eventually(lambda: "guessed" in own(), WITHIN, 0.2) and "takeover" not in own()
        assert "Topic:takeover" in [line["resource"] for line in node.audit("denied")]


def test_a_waiting_share_fetch_ends_with_its_rights():
    rights = "--allow-principal User:ANONYMOUS --operation All --topic jobs --group workers"
    with Guarded() as node, concurrent.futures.ThreadPoolExecutor() as pool:
        node.run("topic create jobs -p 1")
        node.run(f"acl add {rights}")
        node.run("produce jobs", input="before\n")
        with Worker(node) as worker:
            assert worker.records()
            waiting = pool.submit(worker.call, "ShareFetch", 2, groupId="workers", memberId=worker.member, shareSessionEpoch=worker.epoch,
                                  maxWaitMs=30_000, minBytes=1, maxBytes=1 << 20, maxRecords=10)
            time.sleep(1)
            node.run(f"acl remove {rights} --yes")
            node.run("produce jobs", input="afterwards\n")
            assert not [row for topic in waiting.result().responses for row in topic.partitions if row.acquiredRecords]
