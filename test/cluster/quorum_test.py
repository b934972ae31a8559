"""A cluster of real processes: it begins, replicates, and goes on when a node dies, is wiped, is added or restarted."""
import concurrent.futures
import errno
import json
import shutil
import signal
import socket
import subprocess
import time

from support.node import MQ, Node
from support.quorum import Quorum
from support.replication import Load, check, quorum_rows, read_all
from support.wire import eventually, read_metadata


def test_goes_on_when_a_leader_is_killed():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=6)
        load = Load(cluster, "t")
        for number in (1, 2, 3):
            time.sleep(1)
            cluster[number].kill()
            assert eventually(lambda: all(row["leader"] not in (-1, number) for row in cluster.describe("t").values()), 10), cluster.logs()
            time.sleep(0.5)
            cluster.start()
            cluster.wait_in_sync("t")
        check(cluster, "t", load.end())


def test_a_rolling_restart_loses_nothing():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=6)
        load = Load(cluster, "t")
        for number in (1, 2, 3):
            time.sleep(0.5)
            assert cluster[number].stop() == 0
            cluster.start()
            cluster.wait_in_sync("t")
        check(cluster, "t", load.end())


def test_all_killed_at_once_come_back():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=6)
        load = Load(cluster, "t")
        time.sleep(1)
        for node in cluster.nodes.values():
            node.process.send_signal(signal.SIGKILL)
        for node in cluster.nodes.values():
            node.process.wait(10)
        cluster.start()
        cluster.wait_in_sync("t")
        time.sleep(0.5)
        check(cluster, "t", load.end())


def test_a_wiped_node_gets_everything_again():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        load = Load(cluster, "t")
        time.sleep(1)
        cluster[2].kill()
        shutil.rmtree(cluster[2].data)
        time.sleep(0.5)
        cluster.start()
        cluster.wait_in_sync("t")
        count = load.end()
        # What it has now is enough: the others go, one of them the other voter that is left, and come back.
        cluster[1].kill()
        cluster.start()
        check(cluster, "t", count)
        assert "voter-lost" in "".join(node.log_path.read_text() for node in cluster.nodes.values())


def test_consume_waits_for_a_leader():
    with Quorum(1, brokers=2) as cluster:
        cluster.create("t", replicas=1)
        cluster.mq("produce", "t", input="a\n")
        leader = cluster.leader("t")
        leader.kill()
        assert eventually(lambda: cluster.leader_id("t") < 0)
        for limit in ("300ms", "5s"):  # the limit also applies to each response, which a busy machine may delay
            gave_up = cluster.mq("consume", "t", "-e", "--request-timeout", limit, check=False)
            if "within 300 ms" not in gave_up.stderr:
                break
        assert gave_up.returncode == 1 and "t-0 has no leader" in gave_up.stderr, gave_up.stderr
        command = [MQ, "consume", "t", "-e", "-v", "-b", cluster.any().address, "--request-timeout", "60s"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as reader:
            lookups = (line for line in reader.stderr if "Metadata" in line)
            assert all(next(lookups, None) for _ in range(5))  # it keeps asking
            cluster.start()
            assert reader.communicate(timeout=60)[0] == "a\n" and reader.returncode == 0


def test_commands_wait_for_a_failover():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        cluster.mq("produce", "t", input="a\nb\nc\n")
        groups = [f"g{number}" for number in range(6)]  # with coordinators on every node
        for group in groups:
            cluster.mq("group", "seek", group, "t=0")
        # Without a quorum nobody fences the dead nodes, so the metadata keeps naming them.
        cluster[2].kill()
        cluster[3].kill()
        commands = [["group", "list"], ["txn", "list"], ["topic", "offsets", "t"], ["consume", "t", "-e"]]
        commands += [["group", "describe", group] for group in groups]
        with concurrent.futures.ThreadPoolExecutor(len(commands)) as pool:
            running = pool.map(lambda words: cluster.mq(*words, "--request-timeout", "60s", timeout=120).stdout, commands)
            time.sleep(0.5)
            cluster.start()
            outputs = list(running)
        assert sorted(outputs[3].split()) == ["a", "b", "c"], outputs


def test_a_fourth_node_joins():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        cluster.add(4)
        assert eventually(lambda: set(read_metadata(cluster[1].port)[0]) == {1, 2, 3, 4}), cluster.logs()
        cluster.create("u", partitions=8)
        assert any(4 in row["replicas"] for row in cluster.describe("u").values())
        load = Load(cluster, "u")
        time.sleep(1)
        check(cluster, "u", load.end())
        cluster[4].stop()
        cluster[4].start()
        cluster.wait_in_sync("u")
        check(cluster, "u", load.sent)


def test_two_of_three_gone_and_back():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        load = Load(cluster, "t")
        time.sleep(1)
        cluster[1].kill()
        cluster[3].kill()
        time.sleep(2)
        cluster.start()
        cluster.wait_in_sync("t")
        check(cluster, "t", load.end())


def test_a_node_that_waits_for_its_cluster_says_so_and_can_be_stopped():
    with Quorum(3, start=False) as cluster:
        node = cluster[1].spawn()
        assert eventually(lambda: "waits for its cluster: node 2 cannot be reached" in node.log(), 15), node.log()
        assert not node.is_ready()
        assert node.stop(10) == 0
        cluster.start()


def test_leaders_move_and_replicas_too():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        cluster.add(4)
        load = Load(cluster, "t")
        time.sleep(0.5)
        cluster.mq("reassign", "move", "t", "--to", "4,1,2")
        assert eventually(lambda: all(sorted(row["replicas"]) == [1, 2, 4] for row in cluster.describe("t").values()), 20), cluster.logs()
        cluster.wait_in_sync("t")
        cluster.mq("leader", "balance")
        assert {row["leader"] for row in cluster.describe("t").values()} == {1, 2, 4}
        check(cluster, "t", load.end())
        # Node 3 has nothing of it any more.
        assert eventually(lambda: not list(cluster[3].data.glob("t-*")), 10), list(cluster[3].data.iterdir())
        assert "healthy" in cluster.mq("cluster", "health").stdout
        cluster[4].kill()
        assert eventually(lambda: cluster.mq("cluster", "health", check=False).returncode == 10, 10)


def test_a_drained_broker_leads_nothing_but_what_nobody_else_can():
    with Quorum(3, "--set", "auto.leader.rebalance.enable=false") as cluster:
        cluster.create("t", partitions=6)
        cluster.create("alone", partitions=3, replicas=1)
        load = Load(cluster, "t")

        def led(topic):
            return sorted(row["leader"] for row in cluster.describe(topic).values())

        cluster.mq("broker", "drain", "2", "--wait", "0", check=False)
        assert eventually(lambda: 2 not in led("t"), 20), cluster.logs()
        done = cluster.mq("broker", "drain", "2", "--wait", "1", check=False)
        assert done.returncode == 3 and "still leads 1 partition" in done.stderr, done  # of "alone"
        assert set(led("t")) == {1, 3} and led("alone") == [1, 2, 3]
        assert all(len(row["isr"]) == 3 for row in cluster.describe("t").values()), "it stays in sync"
        cluster.create("new", partitions=6)
        assert set(led("new")) == {1, 3}
        # All drained is as if nobody were.
        for number in (1, 3):
            cluster.mq("broker", "drain", str(number), "--wait", "0", check=False)
        assert -1 not in led("t") + led("new")
        for number in (1, 3):
            cluster.mq("broker", "resume", str(number))
        cluster[1].kill()
        cluster[3].kill()
        cluster[3].start()
        cluster[1].start()
        cluster.wait_in_sync("t")
        assert eventually(lambda: set(led("t")) <= {1, 3}), led("t")
        cluster.wait_in_sync("new")
        cluster.mq("broker", "resume", "2")
        cluster.mq("leader", "balance")
        assert eventually(lambda: led("t") == [1, 1, 2, 2, 3, 3]), led("t")
        check(cluster, "t", load.end())
        assert cluster.mq("broker", "drain", "x", check=False).returncode == 2
        assert cluster.mq("broker", "drain", "7", check=False).returncode == 5


def test_a_broker_whose_disk_fails_ends_and_others_lead():
    with Quorum(3) as cluster:
        cluster.create("t", partitions=3)
        load = Load(cluster, "t")
        time.sleep(1)
        for topic in ("first", "second"):
            cluster.create(topic)
            leader = cluster.leader(topic)
            obstacle = leader.data / f"{topic}-0"  # where the partition's directory should come
            obstacle.touch()
            cluster.mq("produce", topic, input="1\n")  # by another leader then
            assert eventually(lambda: not leader.running(), within=30), leader.log()
            assert leader.process.returncode == 1 and "node-failed" in leader.log() and str(obstacle) in leader.log(), leader.log()
            obstacle.unlink()
            leader.start()
            for name in ("t", topic):
                cluster.wait_in_sync(name)
            assert read_all(cluster, topic) == ["1"]
        check(cluster, "t", load.end())


def test_a_second_node_of_one_id_and_one_of_another_cluster_are_refused():
    with Quorum(3) as cluster, Quorum(1) as other:
        cluster.create("t", partitions=6)
        load = Load(cluster, "t")
        before = cluster.describe("t")
        with Node("--node-id", "2", "--controllers", cluster.controllers, start=False) as double:
            double.spawn()
            assert eventually(lambda: "node id 2 is in use" in double.log(), within=20), double.log()
            assert double.running() and '"ready"' not in double.log(), double.log()
            assert double.stop() == 0
            # With an id, and so a directory, of its own it is a fourth node.
            shutil.rmtree(double.data)
            double.arguments[double.arguments.index("2")] = "4"
            double.arguments.append("--roles=broker")
            double.start()
            assert eventually(lambda: len(read_metadata(cluster[1].port)[0]) == 4)
            double.stop()
        stranger = other[1]
        stranger.stop()
        stranger.arguments[stranger.arguments.index(other.controllers)] = cluster.controllers
        stranger.spawn()
        assert eventually(lambda: "cluster" in stranger.log().lower() and "refused" in stranger.log(), within=20), stranger.log()
        time.sleep(2)
        after = cluster.describe("t")
        assert {p: row["leader"] for p, row in before.items()} == {p: row["leader"] for p, row in after.items()}
        refusals = sum(node.log().count("peer-refused") for node in cluster.nodes.values())
        assert refusals < 20, refusals  # it asks several times in a second, and is not written down each time
        check(cluster, "t", load.end())


def test_votes_come_and_go():
    with Quorum(3) as cluster:
        cluster.add(4)
        def role(node):
            rows = [line.split() for line in cluster.mq("cluster", "quorum").stdout.splitlines()[2:]]
            return {int(row[0]): row[1] for row in rows}.get(node)
        assert eventually(lambda: role(4) == "observer"), cluster.mq("cluster", "quorum").stdout
        cluster.mq("cluster", "join", "4")
        assert role(4) in ("voter", "leader")
        cluster.mq("cluster", "leave", "4", "--yes")
        assert eventually(lambda: role(4) in (None, "observer"))
        leader = quorum_rows(cluster)[0]
        cluster.mq("cluster", "leave", str(leader), "--yes")
        assert role(leader) == "observer"
        assert cluster.mq("cluster", "join", "9", check=False).returncode == 5


def test_controllers_of_their_own():
    with Quorum(3, brokers=3) as cluster:
        for number in (1, 2, 3):
            ready = next(json.loads(line) for line in cluster[number].log().splitlines() if '"event":"ready"' in line)
            assert ready["roles"] == ["controller"] and ready["listening"] == [], ready
            with socket.socket() as client:
                assert client.connect_ex(("127.0.0.1", cluster[number].port)) == errno.ECONNREFUSED
        cluster.create("t", partitions=6)
        cluster.create("v", partitions=6)
        assert set(read_metadata(cluster[4].port)[0]) == {4, 5, 6}
        assert {node for row in cluster.describe("t").values() for node in row["replicas"]} == {4, 5, 6}
        leader, roles = quorum_rows(cluster)
        assert leader in (1, 2, 3) and set(roles) == {1, 2, 3, 4, 5, 6}, roles
        assert {number for number, role in roles.items() if role == "observer"} == {4, 5, 6}, roles

        load = Load(cluster, "t")
        assert eventually(lambda: read_all(cluster, "t"), 30), cluster.logs()  # the producer has got its id from the controllers
        cluster[leader].kill()
        assert eventually(lambda: quorum_rows(cluster)[0] not in (-1, leader), 20), cluster.logs()
        cluster[leader].start()
        # Another term does not mean other leaders of partitions.
        assert {row["leader"] for row in cluster.describe("t").values()} == {4, 5, 6}

        # Without any controller the brokers go on with what they have.
        for number in (1, 2, 3):
            cluster[number].kill()
        before = len(read_all(cluster, "t"))
        for _ in range(2):
            # Not an idempotent one: its id is the controllers' to give.
            cluster.mq("produce", "v", "-X", "acks=all", "-X", "enable.idempotence=false", input="x\n" * 100)
            time.sleep(2)  # longer than a session
        assert len(read_all(cluster, "v")) == 200
        assert len(read_all(cluster, "t")) > before + 100
        cluster.start()
        assert eventually(lambda: quorum_rows(cluster)[0] in (1, 2, 3), 20), cluster.logs()
        cluster.create("u", partitions=3)
        cluster[5].kill()
        assert eventually(lambda: all(row["leader"] in (4, 6) for row in cluster.describe("t").values()), 10), cluster.logs()
        cluster.start()
        cluster.wait_in_sync("t")
        for number in (1, 2, 3):
            assert cluster[number].stop() == 0
            cluster.start()
        check(cluster, "t", load.end())


def test_a_broker_that_holds_partitions_does_not_become_a_controller_only():
    with Quorum(3, brokers=1) as cluster:
        cluster.create("t", replicas=1)
        cluster.mq("produce", "t", input="x\n")
        assert cluster[4].stop() == 0
        broker = cluster[4].arguments
        cluster[4].arguments = ["--node-id", "4", "--roles=controller", "--controllers", cluster.controllers + ",4@127.0.0.1:1"]
        assert cluster[4].spawn().process.wait(20) == 1
        assert "holds 1 partition," in cluster[4].log(), cluster[4].log()
        cluster[4].arguments = broker
        cluster[4].start()
        assert '"clean":true' in [line for line in cluster[4].log().splitlines() if '"event":"ready"' in line][-1]
        assert read_all(cluster, "t") == ["x"]


def test_without_a_quorum_a_command_hears_why_before_its_own_time_is_over():
    with Quorum(3) as cluster:
        cluster[2].kill()
        cluster[3].kill()
        assert eventually(lambda: "no controller has answered" in cluster[1].mq("topic", "create", "t", "--request-timeout", "3000", check=False).stderr)


def test_a_broker_applies_its_topic_defaults_and_names_the_settings_of_controllers():
    with Quorum(1, "--set=num.partitions=2", brokers=1) as cluster:
        file = cluster[2].base / "topics.toml"
        file.write_text('[[topic]]\nname = "declared"\n')
        own = cluster.add(3, "--set=num.partitions=6", "--set=default.replication.factor=1", f"--set=apply.files={file}",
                          "--set=auto.leader.rebalance.enable=false", "--set=auto.create.topics.enable=true")
        read_metadata(own.port, ["on-first-use"])
        assert [len(row["replicas"]) for row in cluster.describe("on-first-use", own).values()] == [1] * 6
        assert "(2 partitions, 2 replicas)" in own.mq("topic", "create", "through-2").stdout  # clients ask the first broker
        assert "num.partitions applies only to requests that reach this broker" in own.log_path.read_text()
        cluster[2].stop()
        assert eventually(lambda: "(6 partitions" in own.mq("topic", "create", "t", "--dry-run", check=False).stdout, 60)
        assert "(6 partitions, 1 replica)" in own.mq("topic", "create", "t").stdout
        assert len(cluster.describe("declared", own)) == 6
        assert "auto.leader.rebalance.enable takes effect only on controllers" in own.log_path.read_text()
