"""What mq has taken over stays its own, access is compared, and a link says whether an older source will work."""
import shutil
import time

from support.link_cutover import AUTHORIZER, FENCEABLE, SMALL, Interceptor, link, refused, rows, write
from support.links import WITHIN, create_link, linked_topic, target_node, wait_copied, wait_topic
from support.node import Node
from support.proxy import with_versions
from support.transactional import committed_offset
from support.wire import eventually

FETCH, METADATA, OFFSET_FETCH, LIST_GROUPS, API_VERSIONS, DESCRIBE_ACLS = 1, 3, 9, 16, 18, 29


def wait_for_a_round(source, target):
    for _ in range(2):
        topic = f"round{time.monotonic_ns()}"
        source.mq("topic", "create", topic, "-p", "1")
        wait_topic(target, topic, state="following")


def test_nothing_that_was_removed_after_the_promotion_comes_back():
    with Node(*FENCEABLE) as source, target_node(source, *FENCEABLE) as target:
        source.mq("topic", "create", "t", "-p", "1")
        source.mq("acl", "add", "--allow", "ann", "--op", "read", "--group", "g")
        source.mq("quota", "set", "--user", "ann", "producer_byte_rate=1000")
        link(source, target, "t")
        file = target.base / "t.toml"
        file.write_text('[[topic]]\nname = "t"\nconfig = { "retention.ms" = "1h" }\n')
        for words in (["config", "set", "-t", "t", "retention.ms=1h"], ["apply", file], ["topic", "delete", "t"]):
            assert "the link old will" in target.mq(*words, "--dry-run", check=False).stderr, words

        rows(target, "link", "promote", "--all")
        assert "link" not in target.mq("config", "set", "-t", "t", "retention.ms=1h").stderr
        target.mq("topic", "delete", "t", "--yes")
        target.mq("acl", "remove", "--principal", "ann", "--yes")
        target.mq("quota", "set", "--user", "ann", "producer_byte_rate=2000")
        target.stop()
        target.start(WITHIN)
        wait_for_a_round(source, target)
        assert not linked_topic(target, "t") and not rows(target, "acl", "list") and "2000" in target.mq("quota", "list").stdout
        target.mq("topic", "create", "t")
        assert eventually(lambda: write(target) == 0, WITHIN)
        assert "only the source has the ACL Allow User:ann Read on Group:g" in target.mq("link", "status").stderr


def test_a_promotion_locks_no_client_out_and_copies_the_last_change_of_access():
    with Node(*FENCEABLE) as source, target_node(source, *SMALL, AUTHORIZER, "--set=super.users=User:ANONYMOUS") as target:
        source.mq("topic", "create", "t", "-p", "1")
        assert "allow.everyone.if.no.acl.found=true" in create_link(target)["access_differences"][0]
        wait_copied(source, target, "t")
        for flags in ("--dry-run", ""):
            refused(target, f"promote t {flags}", 1, "both clusters would refuse its clients")
        target.mq("config", "set", "--broker", "1", "link.sync.interval.ms=1h")
        source.mq("acl", "add", "--allow", "User:*", "--op", "read", "--op", "write", "--op", "describe-configs", "-t", "t")
        refused(target, "promote t", 0, "Access differs")
        assert len(rows(target, "acl", "list")) == 3


def test_an_older_source_is_copied_or_refused_by_name():
    with Node(*SMALL, start=False) as source, Interceptor(source) as proxy, target_node(proxy, *SMALL) as target:
        def serve(ranges):
            proxy.change = lambda api, response: with_versions(response, ranges) if api == API_VERSIONS else response
        source.mq("topic", "create", "t", "-p", "1")
        source.mq("produce", "t", input="a\nb\n")
        source.mq("group", "seek", "g", "t=1")
        for ranges, saying in [({METADATA: (0, 5)}, "version 7 or later of Metadata"), ({DESCRIBE_ACLS: (0, 0)}, "--no-acls")]:
            serve(ranges)
            refused(target, "create old --topics .* --dry-run", 1, saying)

        serve({FETCH: (4, 11), METADATA: (0, 7), LIST_GROUPS: (0, 3), OFFSET_FETCH: (1, 6), DESCRIBE_ACLS: (0, 0)})
        assert "needs --unfenced" in target.mq("link", "create", "old", "--topics", ".*", "--no-acls").stdout
        wait_topic(target, "t", lag_records=0)
        assert target.mq("consume", "t", "-g", "g", "-n", "1").stdout == "b\n"
        assert committed_offset(target, "g", "t") == 2
        refused(target, "promote t", 1, "--unfenced")

        source.stop()
        shutil.copytree(source.data, source.base / "backup")
        source.start(WITHIN).mq("produce", "t", input="lost\n")
        wait_copied(source, target, "t")
        source.stop()
        source.data = source.base / "backup"
        source.start(WITHIN)
        assert "[2, 3)" in wait_topic(target, "t", state="stopped", reason="diverged")["problem"]
        source.mq("produce", "t", input="c\nd\n")
        target.mq("link", "rewind", "t", "--yes")
        wait_copied(source, target, "t")
        assert target.mq("consume", "t", "-e").stdout.split() == ["a", "b", "c", "d"]
