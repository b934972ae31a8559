"""An operator's change, followed by its symptom: `mq explain` names the change, and its command ends the incident."""
import os
import time

from support.api import api_node
from support.api_users import cluster_with_users, login_of
from support.group_members import PATIENT, ClassicMember, append
from support.logins import flags
from support.records import Client, batch, produce, produced
from support.shell import Shell
from support.wire import eventually


def concern(node, subject, cause, meanwhile=lambda: None):
    def found():
        meanwhile()
        findings = node.api.get(f"/explain{subject}")["findings"]
        return next((one for one in findings if one["cause"] == cause and one["severity"] != "info"), None)
    finding = eventually(found, 90, 0.5)
    assert finding, node.api.get(f"/explain{subject}")
    return finding


def test_a_denial_and_a_refusal_name_the_change_that_led_to_them():
    with cluster_with_users(1, "app") as cluster, Shell(cluster[1].address) as sh:
        node = cluster[1]
        sh("mq topic create t other && mq acl add --allow-principal app --producer -t t")

        def send(*more):
            return node.mq("produce", "t", *more, "-z", "none", "-X", "client.id=shop", *login_of(node, "app"), input="x" * 5000 + "\n", check=False).returncode
        for change, unrelated, cause, words in (
                ("acl remove --principal app --operation Write --yes", "acl add --deny-principal bob --operation Write -t t", "access-denied", "ACL removed"),
                ("config set -t t max.message.bytes=1000", "config set -t other max.message.bytes=900", "request-refused", "from unset to 1000")):
            sh(f"mq {change} && mq {unrelated}")
            # An idempotent producer is denied on the cluster before it names the topic.
            assert send() != 0 and words in concern(node, "/client/shop", cause).get("change", "")
            assert send("-X", "enable.idempotence=false") != 0
            for subject in ("", "/topic/t", "/client/shop"):
                finding = concern(node, subject, cause)
                assert words in finding.get("change", "") and "User:ANONYMOUS" in finding["change"], finding
            text = sh("mq explain topic t", 10)
            assert text.index(cause) < text.index(words) < text.index("recent changes") and "topic other" not in text, text
            assert "undo" not in text[text.index("recent changes"):], text
            sh(finding["undo"])
            assert send() == 0
        # The limit is gone again, so nothing is left to take back.
        assert "1000" not in concern(node, "/topic/t", "request-refused").get("undo", "")


def test_a_replay_is_not_called_a_lack_of_members_and_a_new_topic_is_named():
    with api_node(*flags(PATIENT)) as node, Shell(node.address) as sh:
        sh("mq topic create t -p 2")
        for partition in (0, 1):
            append(node, "t", partition, 20_000, int(time.time() * 1000) - 3_600_000)
        sh("mq group seek g t=end && mq group reset g --to start --yes")
        assert "restore" in concern(node, "", "consumer-absent")["undo"]
        with ClassicMember(node, "g", "t").join((0, 1)) as member:
            offsets = iter(range(1, 20_000))
            finding = concern(node, "", "offsets-rewound", lambda: member.commit(dict.fromkeys((0, 1), next(offsets))))
            assert "t:0 from 20000 to 0" in finding["change"], finding
            assert "then skips those records" in finding["evidence"][0], finding
            slow = node.api.causes("group/g")["consumer-slow"]
            assert slow["symptom_of"] == "offsets-rewound" and "more members" not in str(slow), slow
            assert "20000" in sh(finding["next"])
            sh.refuses(finding["undo"], 6)
            member.leave()
        sh(finding["undo"])
        assert not [finding for finding in node.api.causes("group/g").values() if "change" in finding]

        with ClassicMember(node, "g", "t").join() as member:
            sh("mq topic delete t --yes && mq topic create t")
            finding = concern(node, "/group/g", "offset-out-of-range", lambda: member.commit({0: 20_000}))
            assert "topic t was deleted" in finding["change"] and finding["undo"].startswith("mq topic restore --id"), finding


def test_only_a_change_that_applies_is_blamed():
    with api_node(*flags(PATIENT)) as node, Shell(node.address) as sh:
        def refusal(topic, size):
            with Client(node.port) as client:
                client.send(produce(topic, 0, batch([os.urandom(size)], int(time.time() * 1000)), -1, 1))
                assert produced(client.receive())[1] == 10  # MESSAGE_TOO_LARGE
            return concern(node, f"/topic/{topic}", "request-refused")
        sh("mq topic create raised && mq config set -t raised max.message.bytes=1200000")
        assert "change" not in refusal("raised", 1_500_000)

        sh("mq topic create again && mq config set -t again max.message.bytes=800000 && mq topic delete again --yes")
        sh("mq topic create again -c max.message.bytes=1000 && mq config set --all-brokers message.max.bytes=900000")
        assert "change" not in refusal("again", 5000)
        assert not [event for event in node.api.get("/explain/topic/again")["changes"] if "800000" in event["summary"] and "config set" in (event["undo"] or "")]

        sh("mq topic create mixed -c retention.ms=1h && mq config set -t mixed max.message.bytes=1000 retention.ms=2h")
        sh("mq config set -t mixed retention.ms=90d")
        finding = refusal("mixed", 5000)
        assert "from unset to 1000" in finding["change"] and "undo" not in finding, finding


def test_a_denial_follows_only_an_acl_of_its_operation():
    with cluster_with_users(1, "app") as cluster, Shell(cluster[1].address) as sh:
        node = cluster[1]
        sh("mq topic create t && mq acl add --allow-principal app --operation Describe --operation Delete -t t")
        sh("mq acl remove --principal app --operation Delete --yes")
        assert node.mq("produce", "t", "-X", "enable.idempotence=false", *login_of(node, "app"), input="x\n", check=False).returncode != 0
        assert "change" not in concern(node, "/topic/t", "access-denied")


def test_lost_records_follow_a_retention_that_was_taken_back():
    with api_node(*flags({**PATIENT, "log.retention.check.interval.ms": 200, "log.restore.window.ms": 0})) as node, Shell(node.address) as sh:
        sh("mq topic create t -c retention.ms=30d")
        append(node, "t", 0, 100, int(time.time() * 1000) - 7_200_000)
        sh("mq group seek g t=10 && mq config set -t t retention.ms=1h")
        sh(concern(node, "/group/g", "offset-out-of-range")["undo"])
        finding = eventually(lambda: "undo" not in (found := concern(node, "/group/g", "offset-out-of-range")) and found, 30)
        assert finding and "retention.ms" in finding["change"], finding
        assert "clock" not in str(node.api.causes("topic/t")["records-deleted"])

        node.api.patch("/groups/far/offsets", {"offsets": [{"topic": "t", "partition": 0, "offset": 5000}]})
        sh("mq config set -t t retention.ms=20d")
        assert "to 5000" in concern(node, "/group/far", "offset-out-of-range")["change"]

        sh("mq group delete-offsets g t --yes")
        assert eventually(lambda: "were deleted" in node.mq("explain", "group", "g", check=False).stderr, 30)
        sh(node.api.get("/events", kind="offsets-changed", limit=1)["items"][0]["undo"])
        assert '"offset":10' in sh("mq group export g")
