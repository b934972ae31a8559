"""mq tier restore: a new cluster gets topics, settings, ACLs and group offsets from the directory store alone."""
import json
import shutil
import time

from support.node import Node
from support.quorum import Quorum
from support.records import Client, batch
from support.tier_restores import lost_cluster, restore
from support.tiered import LOCAL, TIERED, WITHIN, DirectoryStore, Reader, create, erase, expected, fill, rows, send, settings, wait_tiered
from support.transactional import Producer, visible
from support.wire import eventually

AUTHORIZER = settings(authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer", super_users="User:ANONYMOUS")


def topics(node):
    return [name for name in node.mq("topic", "list", "--no-headers").stdout.split("\n") if name and not name.startswith("__")]


def committed(node, group):
    lines = map(json.loads, node.mq("group", "export", group).stdout.splitlines())
    return {(line["topic"], line["partition"]): line["offset"] for line in lines}


def test_a_cluster_comes_back_twice_and_adopts_its_objects():
    with DirectoryStore() as store:
        with lost_cluster(store) as old:
            end = old.tiered_end
            create(old, "plain", 3, **LOCAL, max_message_bytes=12345)
            fill(old, "plain", 0, 10)
            create(old, "deleted", **TIERED)
            old.mq("topic", "delete", "deleted", "--yes")
            old.mq("config", "set", "log.retention.ms=123456789")
            old.mq("group", "seek", "behind", "t=40", "plain:0=10")
            old.mq("group", "seek", "ahead", "t=300")
            with Reader(old) as reader:
                assert reader.delete_records("t", 0, 7) == (0, 7)
                old_producer, old_epoch = reader.producer_id()[0], reader.position("t", -1)[3]

        with Quorum(3, *store.arguments) as cluster:
            node = cluster.any()
            before = store.files("*.log")
            assert "nothing was changed" in restore(node, "--cluster", "--dry-run") and not topics(node)
            told = restore(node, "--cluster", "--adopt")
            assert "are lost" in told and "plain: the topic was not tiered" in told and "lowered 2 committed offsets" in told, told
            assert len(topics(node)) == 2 and len(cluster.describe("plain")) == 3
            assert "12345" in node.mq("config", "get", "-t", "plain", "max.message.bytes").stdout
            assert "123456789" in node.mq("config", "get", "--broker", "1", "log.retention.ms").stdout
            assert committed(node, "behind") == {("t", 0): 40, ("plain", 0): 0} and committed(node, "ahead") == {("t", 0): end}
            leader = cluster.leader("t")
            with Reader(leader) as reader:
                assert reader.position("t", -2)[2] == 7 and reader.position("t", -1)[2] == end
                assert reader.values("t", 7, end) == expected(7, end)
                assert reader.position("t", -1)[3] > old_epoch and reader.epoch_end("t", old_epoch) == (0, old_epoch, end)
                assert reader.producer_id()[0] > old_producer

            node.mq("group", "seek", "behind", "t=50")
            assert "exists already" in restore(node, "--cluster", "--adopt") and committed(node, "behind")["t", 0] == 50
            assert "same objects" in restore(node, "t", "--as", "second", code=6)
            fill(leader, "t", end, 600)
            end = wait_tiered(leader, "t")[0]["tieredEnd"]
            assert set(before) < set(store.files("*.log"))
            leader.mq("tier", "gc", "--yes")  # removes the old cluster's copies, so that it is no source any more

        with Node(*store.arguments) as node, Reader(node) as reader:
            restore(node, "--cluster", "--adopt")
            assert reader.values("t", 7, end) == expected(7, end) and committed(node, "behind")["t", 0] == 50
            node.mq("topic", "delete", "t", "--yes")
            erase(node, "t")
            assert eventually(lambda: not store.files("*.log") and not store.files("*.meta"), WITHIN), store.files()


def test_a_restore_without_adoption_changes_no_old_object():
    with DirectoryStore() as store:
        with lost_cluster(store) as old:
            end = old.tiered_end
            old.mq("group", "seek", "g", "t=40")
        before = {path: path.read_bytes() for path in store.files()}
        with Node(*store.arguments) as node, Reader(node) as reader:
            create(node, "t", **TIERED)
            assert "--as NAME" in restore(node, "t", code=6)
            assert "absent" in restore(node, "absent", code=5)
            for words in ([], ["t", "--cluster"], ["--cluster", "--as", "x"], ["t", "--from", "x"]):
                restore(node, *words, code=2)
            restore(node, "t", "--as", "copy", "--group-offsets")
            assert reader.values("copy", 0, end) == expected(0, end) and committed(node, "g") == {("copy", 0): 40}
            fill(node, "copy", end, 500)
            assert reader.delete_records("copy", 0, 100) == (0, 100)
            wait_tiered(node, "copy")
            node.mq("tier", "gc", "--yes")
            node.mq("topic", "delete", "copy", "--yes")
            erase(node, "copy")
            assert eventually(lambda: store.files("*.log") == [path for path in before if path.suffix == ".log"], WITHIN)
        assert all(path.read_bytes() == data for path, data in before.items())
        with Node(*store.arguments) as node:
            assert "choose one with --from" in restore(node, "t", code=2)


def test_missing_objects_stop_a_restore_unless_they_are_skipped():
    with DirectoryStore() as store:
        with lost_cluster(store) as old:
            end = old.tiered_end
        lost, after = store.files("*.log")[2:4]
        lost.unlink()
        for copies in ("cluster", "offsets"):
            shutil.rmtree(next(store.path.iterdir()) / copies, ignore_errors=True)
        with Node(*store.arguments) as node, Reader(node) as reader:
            assert "restore its topics one by one" in restore(node, "--cluster", code=1)
            assert lost.name in restore(node, "t", code=1) and not topics(node)
            told = restore(node, "t", "--skip-missing")
            assert f"offsets {int(lost.stem)} to {int(after.stem) - 1} are lost" in told and "no copy of the topic's settings" in told
            assert reader.values("t", 0, end) == expected(0, int(lost.stem)) | expected(int(after.stem), end)
            node.mq("tier", "verify")


def test_records_that_no_manifest_lists_are_never_left_out_silently():
    """The store is staged as a file-by-file copy may have it: its parts are from different times."""
    with DirectoryStore(object_bytes=100_000) as store:
        def keep(name):
            kept[name] = shutil.copytree(store.path, store.base / name)

        def stage(metadata, manifests, data):
            [cluster] = kept["empty"].iterdir()
            for pattern, names in ("cluster", metadata), ("*/0/manifest", manifests), ("*/0/data", data):
                for folder in list((store.path / cluster.name).glob(pattern)):
                    shutil.rmtree(folder)
                for name in names.split():
                    for folder in kept[name].glob(f"*/{pattern}"):
                        shutil.copytree(folder, store.path / folder.relative_to(kept[name]), dirs_exist_ok=True)

        kept = {}
        with Node(*store.arguments) as old:
            create(old, "idle", **LOCAL)
            assert old.stop() == 0
            keep("unnamed")
            create(old.start(), "t", **TIERED)
            assert old.stop() == 0
            keep("empty")
            send(old.start(), "t", batch([b"x" * 5000], 1))
            for number in 1, 2, 3:
                send(old if number == 1 else old.start(), "t", batch([b"x" * 5000], 1))  # seals the segment before it
                assert eventually(lambda: rows(old, "tier", "status", "t")[0]["tieredEnd"] == number, WITHIN) and old.stop() == 0
                keep(f"upload{number}")

        with Node(*store.arguments) as node:
            for metadata, manifests, data, words in [
                    ("empty", "", "upload1", "partition 0: no usable manifest lists 1 object with records from offset 0"),
                    ("upload1", "upload1", "upload1 upload3", "lists 2 objects with records from offset 1"),
                    ("upload2", "upload1", "upload1", "partition 0: offsets 1 to 1 were tiered"),
                    ("upload1", "upload1 upload3", "upload1", "is missing or has the wrong size"),
                    ("unnamed", "", "upload3", "is left out, because it has no readable manifest"),
                    ("upload1", "upload1", "upload1 upload2", "lists 1 object with records from offset 1")]:
                stage(metadata, manifests, data)
                assert words in restore(node, "--cluster", "--dry-run", code=1), words
                assert words.removeprefix("partition 0: ") in restore(node, "--cluster", "--dry-run", "--skip-missing"), words
            assert "1 object with records from offset 1" in rows(node, "tier", "restore", "t", "--dry-run", "--skip-missing")[0]["leftOut"]
            assert "an upload was interrupted" in restore(node, "t", code=1) and not topics(node)
            restore(node, "t", "--adopt", "--skip-missing", "--dry-run")
            restore(node, "t", "--as", "copy", "--skip-missing")
            assert "--adopt would delete" in restore(node, "t", "--as", "copy", "--adopt", code=1)
            restore(node, "t", "--as", "copy", "--adopt", "--skip-missing", "--dry-run")
            stage(metadata="empty", manifests="", data="upload3")
            create(node, "t", **LOCAL)
            assert "--as NAME" in restore(node, "t", code=6)
            assert "--skip-missing" in restore(node, "t", "--as", "other", code=1) and len(topics(node)) == 2


def test_cut_transactions_end_as_they_did_and_old_producer_ids_are_free():
    with DirectoryStore() as store:
        with Node(*store.arguments) as old, Client(old.port) as client:
            create(old, "t", **TIERED)
            idempotent = client.producer_id()
            send(old, "t", batch([b"old"], 1, *idempotent, 0))
            producers = {name: Producer(old, name).init() for name in ("kept", "aborted")}
            for name, producer in producers.items():
                assert producer.add("t", [0]) == 0 and producer.write("t", 0, [name.encode()]) == 0
            send(old, "t", batch([b"x" * 7950], 1))  # begins the last segment, which gets the markers and is lost
            assert producers["kept"].end(True) == 0 and producers["aborted"].end(False) == 0
            assert wait_tiered(old, "t")[0]["tieredEnd"] == 3
        with Node(*store.arguments) as node, Reader(node) as reader:
            assert reader.producer_id() == idempotent  # handed out before the restore
            assert "may lack its last records" in restore(node, "t")
            send(node, "t", batch([b"new"], 1, *idempotent, 0))
            assert len(reader.values("t", 0, 3)) == 3  # fills the cache: visible() does not wait
            assert visible(node, "t", 0) == [b"old", b"kept", b"new"]


def test_a_secured_cluster_comes_back_with_its_acls_and_never_open():
    with DirectoryStore() as store:
        with lost_cluster(store, *AUTHORIZER) as old:
            old.mq("acl", "add", "--allow-principal", "bob", "--operation", "read", "--topic", "t")
            old.mq("acl", "add", "--allow-principal", "eve", "--operation", "read", "--group", "g")
            old.mq("user", "add", "carol-the-user", input="correct horse\n")
            old.mq("quota", "set", "--user", "bob", "producer_byte_rate=4321")
            acls, quotas = old.mq("acl", "list").stdout, old.mq("quota", "list").stdout
        assert not any(b"carol-the-user" in path.read_bytes() for path in store.files())

        for arguments, remedy in (([], "authorizer.class.name"), (AUTHORIZER + settings(allow_everyone_if_no_acl_found="true"), "=false")):
            with Node(*store.arguments, *arguments) as node:
                assert remedy in restore(node, "--cluster", code=1) and remedy in restore(node, "t", code=1) and not topics(node)
        with Node(*store.arguments, *AUTHORIZER) as node:
            assert "create the SCRAM users again" in restore(node, "--cluster")
            assert (node.mq("acl", "list").stdout, node.mq("quota", "list").stdout) == (acls, quotas) and "4321" in quotas
            restore(node, "t", "--as", "renamed")
            assert "bob" in node.mq("acl", "list", "--topic", "renamed").stdout
        with Node(*store.arguments, *AUTHORIZER[:2]) as node:
            restore(node, "--cluster", code=4)
            assert node.mq("tier", "status", check=False).returncode == 4


def setting(node, name, *owner):
    return node.mq("config", "get", *owner, name).stdout.strip()


def test_the_defaults_of_neither_cluster_delete_records_of_the_other():
    inheriting = {name: value for name, value in TIERED.items() if name != "retention_ms"}
    with DirectoryStore() as store:
        with lost_cluster(store, *settings(log_retention_ms=-1)) as old:
            create(old, "archive", **inheriting)
            fill(old, "archive", 0, 300)
            end = wait_tiered(old, "archive")[0]["tieredEnd"]
            old.mq("config", "set", "log.retention.bytes=999999", "message.max.bytes=77777")
        with Node(*store.arguments) as node, Reader(node) as reader:
            create(node, "mine")
            node.mq("config", "set", "message.max.bytes=88888")
            told = restore(node, "--cluster", "--adopt")
            assert "the existing topic mine" in told and "has set its own value" in told, told
            names = "retention.ms", "retention.bytes", "max.message.bytes"
            assert [setting(node, name, "-t", "archive") for name in names] == ["-1", "999999", "77777"], told
            assert [setting(node, name, "-t", "mine") for name in names] == ["604800000", "-1", "88888"]
            assert reader.values("archive", 0, end) == expected(0, end)


def test_a_restored_topic_follows_the_balance_mode_of_its_new_cluster():
    with DirectoryStore() as store:
        with lost_cluster(store, *settings(balance_mode="off")):
            pass
        with Node(*store.arguments) as node:
            restore(node, "t")
            assert setting(node, "balance.mode", "-t", "t") == "on"


def test_a_dry_run_names_the_records_that_have_expired_since_the_loss():
    with DirectoryStore() as store:
        with lost_cluster(store) as old:
            end = old.tiered_end
            old.mq("config", "set", "-t", "t", f"retention.ms={int(time.time() * 1000) + 15_000}")  # the records are from 1970
        with Node(*store.arguments) as node, Reader(node) as reader:
            assert eventually(lambda: f"offsets 0 to {end - 1} have expired" in restore(node, "t", "--dry-run"), WITHIN, 1)
            assert rows(node, "tier", "restore", "t", "--dry-run")[0]["start"] == end
            restore(node, "t", "--as", "expired")
            assert "changes no existing topic" in restore(node, "t", "--as", "expired", "--keep-all", "--adopt", code=6)
            restore(node, "t", "--keep-all")
            assert setting(node, "retention.ms", "-t", "t") == "-1" and reader.values("t", 0, end) == expected(0, end)


def test_a_restore_is_finished_and_adopted_later():
    with DirectoryStore() as store:
        with lost_cluster(store) as old:
            end = old.tiered_end
            create(old, "wide", 2, **TIERED, local_retention_ms=1)
            fill(old, "wide", 0, 10, partition=1)
            assert eventually(lambda: rows(old, "tier", "status", "wide")[1]["tieredEnd"] == 10, WITHIN)
            create(old, "last")
            old.mq("group", "seek", "g", "t=300", "wide:1=4")
        with Node(*store.arguments) as node, Reader(node) as reader:
            restore(node, "t")
            assert reader.delete_records("t", 0, end) == (0, end)
            fill(node, "t", end, 500)
            wait_tiered(node, "t")
            create(node, "wide")
            restore(node, "wide", "--as", "renamed")
            fill(node, "renamed", 0, 10)
            wait_tiered(node, "renamed")
            assert "same objects" in restore(node, "wide", "--as", "again", "--adopt", code=6)

            assert "restored as renamed" in restore(node, "--cluster", "--adopt") and len(topics(node)) == 4
            assert committed(node, "g") == {("t", 0): end, ("renamed", 1): 4}
            node.mq("topic", "delete", "t", "renamed", "wide", "--yes")
            erase(node, "t", "renamed", "wide")
            assert eventually(lambda: not store.files("*.log"), WITHIN), (store.files(), node.log())
            assert eventually(lambda: node.mq("tier", "restore", "--cluster", "--yes", check=False).returncode == 0, WITHIN, 0.5)
            assert len(topics(node)) == 1


def test_a_skipped_last_object_neither_stops_consumers_nor_revives_aborted_records():
    with DirectoryStore() as store:
        with Node(*store.arguments) as old:
            create(old, "t", **TIERED, local_retention_ms=1)
            send(old, "t", batch([b"kept"], 1))
            producer = Producer(old, "p").init()
            assert producer.add("t", [0]) == 0 and producer.write("t", 0, [b"aborted" * 1000]) == 0 and producer.end(False) == 0
            assert eventually(lambda: rows(old, "tier", "status", "t")[0]["end"] == 3, WITHIN)
            send(old, "t", batch([b"lost"], 1))
            assert eventually(lambda: wait_tiered(old, "t")[0]["tieredEnd"] == 4, WITHIN)
        for path in store.files("*.log")[2:]:
            path.unlink()
        with Node(*store.arguments) as node:
            restore(node, "t", "--skip-missing")
            for command in ("verify", "t"), ("recall", "t"):
                node.mq("tier", *command)
                assert node.mq("consume", "t", "-e", "-X", "isolation.level=read_committed").stdout == "kept\n"


def test_a_later_adoption_reaches_every_leader():
    with DirectoryStore() as store:
        with Node(*store.arguments) as old:
            create(old, "t", 3, **TIERED, local_retention_ms=1)
            for partition in range(3):
                fill(old, "t", 0, 5, partition)
            wait_tiered(old, "t")
        with Quorum(3, *store.arguments) as cluster:
            restore(cluster[1], "t")
            assert len({row["leader"] for row in cluster.describe("t").values()}) > 1
            restore(cluster[1], "t", "--adopt")
            cluster.mq("topic", "delete", "t", "--yes")
            erase(cluster, "t")
            assert eventually(lambda: not store.files("*.log"), WITHIN), cluster.logs()


def test_a_default_on_which_the_old_brokers_differed_deletes_nothing():
    with DirectoryStore() as store:
        with Quorum(3, *store.arguments, prepare=lambda number, node: node.arguments.extend(settings(log_retention_hours=number))) as old:
            old.mq("topic", "create", "t", "-p", "1", "-c", "remote.storage.enable=true", "-c", "local.retention.ms=1")
            old.mq("produce", "t", input="x\n")
            wait_tiered(old.leader("t"), "t")
            assert eventually(lambda: len({path.parent for path in store.files("defaults/*/*")}) == 3, WITHIN)
            assert old[1].stop() == 0
        with Node(*store.arguments) as node:
            assert "defaults differed" in restore(node, "t") and setting(node, "retention.ms", "-t", "t") == "-1"


def test_a_later_adoption_is_refused_after_the_old_cluster_has_compacted():
    with DirectoryStore() as store, Node(*store.arguments) as old, Node(*store.arguments) as node:
        create(old, "t", **TIERED, local_retention_ms=1)
        old.mq("produce", "t", "-K", ":", input="k:1\nk:2\n")
        assert eventually(lambda: wait_tiered(old, "t")[0]["tieredEnd"] == 2, WITHIN)
        restore(node, "t")
        old.mq("config", "set", "-t", "t", "cleanup.policy=compact")
        assert eventually(lambda: "tier-compacted" in old.log(), WITHIN)
        assert "has compacted them" in restore(node, "t", "--adopt", code=1)
