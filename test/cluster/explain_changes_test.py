"""An operator's change, followed by its symptom: `mq explain` names the change, and its command ends the incident."""
import time

from api import api_node
from api_users import cluster_with_users, login_of
from group_members import PATIENT, ClassicMember, append
from logins import flags
from shell import Shell
from wire import eventually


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

        def produce(*more):
            return node.mq("produce", "t", *more, "-z", "none", "-X", "client.id=shop", *login_of(node, "app"), input="x" * 5000 + "\n", check=False).returncode
        for change, unrelated, cause, words in (
                ("acl remove --principal app --operation Write --yes", "acl add --deny-principal bob --operation Write -t t", "access-denied", "ACL removed"),
                ("config set -t t max.message.bytes=1000", "config set -t other max.message.bytes=900", "request-refused", "from unset to 1000")):
            sh(f"mq {change} && mq {unrelated}")
            # An idempotent producer is denied on the cluster before it names the topic.
            assert produce() != 0 and words in concern(node, "/client/shop", cause).get("change", "")
            assert produce("-X", "enable.idempotence=false") != 0
            for subject in ("", "/topic/t", "/client/shop"):
                finding = concern(node, subject, cause)
                assert words in finding.get("change", "") and "User:ANONYMOUS" in finding["change"], finding
            text = sh("mq explain topic t", 10)
            assert text.index("recent changes") < text.index(words) < text.index(cause) and "topic other" not in text, text
            sh(finding["undo"])
            assert produce() == 0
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
            assert "topic t was deleted" in finding["change"] and "undo" not in finding, finding
