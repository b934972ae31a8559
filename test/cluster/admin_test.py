"""The commands of administration, their manners, and what they do with bad input."""
import csv
import json
import os
import re
import signal
import socket
import tarfile

from support.node import ROOT, Node, free_port
from support.quorum import Quorum
from support.shell import Shell, Terminal
from support.wire import eventually


def rows(text):
    return [json.loads(line) for line in text.splitlines()]


def test_trim_and_empty_delete_what_was_agreed_on_every_leader():
    with Quorum(3) as cluster, Shell(cluster.brokers) as sh:
        def starts():
            return [row["start"] for row in rows(sh("mq topic offsets t -J"))]
        cluster.create("t", partitions=3)
        cluster.wait_in_sync("t")
        sh("for p in 0 1 2; do seq 10 | mq produce t -p $p; done")
        assert rows(sh("mq topic trim t:1 --before 4 --dry-run -J")) == [{"partition": 1, "oldStart": 0, "newStart": 4}]
        sh.refuses("mq topic empty t", 2, "--yes")
        sh.refuses("mq topic trim t --before 11 --yes", 5, "ends at offset 10")
        sh.refuses("mq topic trim t:7 --before 1 --yes", 5, "partition 7")
        sh.refuses("mq topic trim t --before 1:2 --yes", 2, "one offset")
        for keys, code in ("n\n", 1), ("\x03", -signal.SIGINT):
            asked = Terminal(sh, "mq topic empty t")
            assert asked.shows("y/N")
            asked.type(keys)
            assert asked.end() == code
        assert starts() == [0, 0, 0]
        sh("mq topic trim t:0,2 --before -3 --yes")
        assert starts() == [7, 0, 7]
        asked = Terminal(sh, "mq topic empty t")
        assert asked.shows("16 records")
        sh("echo meanwhile | mq produce t -p 1")
        assert asked.agree() == 0
        assert sh("mq consume t -e") == "meanwhile\n"
        sh("mq topic alter t -c cleanup.policy=compact")
        assert eventually(lambda: all("compact" in node.mq("config", "export", "-t", "t").stdout for node in cluster.nodes.values()))
        sh.refuses("mq topic empty t:1 --yes", 1, "POLICY_VIOLATION")


def test_the_leader_of_the_quorum_can_leave_it():
    with Quorum(3) as cluster, Shell(cluster.brokers) as sh:
        def nodes(role):
            return [row["node"] for row in rows(sh("mq cluster quorum -J")) if row["role"] == role]
        leader, = nodes("leader")
        sh(f"mq cluster leave {leader} --yes")
        assert nodes("observer") == [leader]


def test_tables_in_each_form():
    with Node() as node, Shell(node.address) as sh:
        sh("""mq topic create t -p 2 && mq group seek $'a,"b\\e[2J' t=0""")
        assert "\x1b" not in sh("mq group list")
        assert list(csv.reader(sh("mq group list --format csv").splitlines()))[1][0] == 'a,"b\\x1b[2J'
        assert sh("mq topic list --format yaml") == '- name: "t"\n  partitions: 2\n  replicas: 1\n  bytes: 0\n'
        assert sh("mq topic list --no-headers").split() == ["t", "2", "1", "0"]
        assert [row["leader"] for row in rows(sh("mq topic describe t --format json"))] == [1, 1]
        assert rows(sh("mq cluster info -J"))[0]["cluster"] == sh("mq cluster id").strip()
        assert {row["name"]: row["key"] for row in rows(sh("mq cluster api-versions -J"))}["Metadata"] == 3
        assert "Metadata v" in sh.run("mq topic list -v")[1]


def test_health_waits_for_a_cluster_that_is_not_up_yet():
    with Node(start=False) as node, Shell(node.address) as sh:
        sh.refuses("mq cluster health", 1, node.address)
        assert rows(sh("mq cluster health -e --timeout 100ms -J", 10)) == [{"healthy": False, "reachable": False}]
        watching = Terminal(sh, "mq cluster health -w -e")
        assert watching.shows("cannot connect")
        node.start()
        assert watching.end() == 0 and "healthy:" in watching.text


def test_settings_go_out_and_in():
    with Node() as node, Shell(node.address) as sh:
        sh("mq topic create a -c retention.ms=5000 -c cleanup.policy=compact,delete && mq topic create b && mq config export -t a > a")
        sh("mq config import -t b a --dry-run")
        sh.refuses("(cat a; echo nonsense) | mq config import -t b -", 2, ":3:")
        sh.refuses("(cat a; echo no.such=1) | mq config import -t b -", 1, "no.such")
        assert [row["key"] for row in rows(sh("mq config diff -t b a -J", 6))] == ["cleanup.policy", "retention.ms"]
        sh("mq config import -t b a && mq config diff -t b a && mq config unset -t b cleanup.policy")
        assert sh("mq config export -t b") == "retention.ms=5000\n"
        sh(f"mq config lint {ROOT}/etc/mq.toml")
        sh.refuses("echo 'num.partitons = 1' | mq config lint -", 2, "num.partitions")
        sh.refuses("seq -s. 400000 | sed s/$/=1/ | mq config lint -", 2, "dots")
        assert re.search(r"num.partitions +7 .*MQ_CFG_NUM", sh("MQ_CFG_NUM_PARTITIONS=7 mq serve --print-config"))


def test_a_dead_member_is_kicked_and_a_group_cloned():
    with Node("--set", "group.initial.rebalance.delay.ms=0") as node, Shell(node.address) as sh:
        sh("seq 5 | mq produce t --create && mq group seek g t=2 && mq group clone g copy --dry-run && mq group clone g copy")
        assert [row["offset"] for row in rows(sh("mq group export copy"))] == [2]
        member = Terminal(sh, "mq consume t -g g -X group.instance.id=first -X session.timeout.ms=200000")
        assert member.shows("4\n5\n")
        member.process.kill()
        sh("mq group kick g first --dry-run")
        assert "first" in sh("mq group members g")
        sh("mq group kick g first --yes")
        assert node.log_path.read_text().count("action=LeaveGroup") == 1
        assert "first" not in sh("mq group members g")


def test_which_cluster_is_meant():
    with Node() as node, Shell() as sh:
        def goes(before="", flags=""):
            return re.search("brokers=(.*):", sh(f"{before} mq topic list -X dump {flags}"))[1]
        assert goes() == "localhost"
        sh("mq profile add a -b a -X sasl.password=hunter2 && mq profile add b -b b && mq profile use a && mq profile use b")
        assert (goes(), goes("mq profile use - &&")) == ("b", "a")
        sh("""mkdir -p project/deep project/other/.git && echo 'brokers = "p:1"' > project/.mq.toml""")
        assert (goes("cd project/deep;"), goes("cd project/other;")) == ("p", "a")
        assert goes("cd project; MQ_PROFILE=b") == "b"
        assert goes("MQ_PROFILE=b MQ_BROKERS=e:1") == "e"
        assert goes("MQ_BROKERS=e:1", "--profile b") == "b"
        assert "sasl.password=(secret)" in sh("mq profile show a") and "sasl" not in sh("mq topic list -b other -X dump")
        assert (sh.home / ".config/mq/profiles.toml").stat().st_mode & 0o077 == 0
        sh.refuses("cd project; echo 'properties.x = 1' >> .mq.toml; mq topic list", 2, ".mq.toml:")
        sh.refuses("cd project; seq -s. 400000 | sed s/$/=1/ > .mq.toml; mq topic list", 2, "dots")
        sh.refuses(r"mq profile add c -b c -X client.id=$'\xff'", 2)
        assert goes("mq profile remove a --yes &&") == "localhost"
        sh(f"EDITOR='sed -i s/b:9092/{node.address}/' mq profile edit && mq profile check b")
        assert sh("export MQ_PROFILE=b; echo x | mq produce t --create && mq consume t -e") == "x\n"
        sh.refuses("echo '[' > .config/mq/profiles.toml; mq profile list", 2, "profiles.toml:1")


def test_a_bundle_has_the_state_and_no_secret():
    with Node("--http-listen", f"127.0.0.1:{free_port()}") as node, Shell(node.address) as sh:
        def bundle(name, code):
            sh(f"MQ_TOKEN=hunter2 mq debug bundle --config secrets --log secrets -o {name}", code)
            with tarfile.open(sh.home / name) as archive:
                files = {os.path.basename(item.name): archive.extractfile(item).read() for item in archive if item.isfile()}
            assert not [name for name, content in files.items() if b"hunter2" in content]
            assert b"node.id = 1" in files["mq.toml"] and b"node.id = 1" in files["log.txt"]
            return files
        sh("echo hunter2 | mq produce orders --create && mq group seek \"'; touch hacked; '\" orders=0")
        key = b"-----%s PRIVATE KEY-----\n"
        (sh.home / "secrets").write_bytes(b'ssl.key.password = "\xff hunter2"\nsecret = """\nhunter2\n"""\n{"Token":"hunter2"}\n'
                                          b's3://me:hunter2@host/\nurl = "https://hunter2@host/keys"\nazure://logs/mq?sv=1&sig=hunter2\n'
                                          + key % b"BEGIN" + b"hunter2\n" + key % b"END" + b"node.id = 1\n")
        files = bundle("up.tgz", 0)
        assert b"orders" in files["topics.txt"] and b"orders" in files["groups.txt"] and b"# EOF" in files["broker-1-metrics.txt"]
        assert not re.findall(rb"exit [^0].* -b .*", files["index.txt"]), files["index.txt"]
        assert not (sh.home / "hacked").exists()
        sh.refuses("mq debug bundle -o up.tgz", 6, "exists")
        node.stop()
        assert b"cannot connect" in bundle("down.tgz", 10)["cluster.txt"]
        sh.refuses("mq debug bundle -o - > /dev/full", 1, "No space")


def test_grep_and_stat_look_into_compressed_files_of_a_stopped_node():
    with Node() as node, Shell(node.address) as sh:
        sh("seq -f card=%g 5000 | mq produce t --create -z zstd")
        node.stop()
        assert re.fullmatch(r"t-0 4110 \S+  card=4111\n", sh(f"mq log grep card=4111 {node.data}/t-0/*.log"))
        assert [row["value"] for row in rows(sh(f"mq log grep -J '=[78]$' {node.data}"))] == ["card=7", "card=8"]
        assert sh(f"mq log grep absent {node.data}", 3) == ""
        sh.refuses(f"mq log grep '(' {node.data}", 2, "missing )")
        stat, = rows(sh(f"mq log stat -J {node.data}/t-0"))
        log, = node.data.glob("t-0/*.log")
        assert [stat[key] for key in ("records", "start", "end", "size")] == [5000, 0, 5000, log.stat().st_size] and "zstd" in stat["codecs"]
        log.write_bytes(log.read_bytes()[:-4] + b"????")
        assert rows(sh(f"mq log stat -J {log}", 10))[0]["batches"] == stat["batches"] - 1


def test_a_probe_leaves_nothing():
    with Shell() as sh:
        measured = rows(sh("mkdir d && mq disk probe d --round-ms 10 -J"))
        assert [row["files"] for row in measured] == [1, 2, 4, 8, 16, 1]
        assert all(row["p50Ms"] <= row["p99Ms"] <= row["maxMs"] for row in measured)
        sh.refuses("trap '' XFSZ; ulimit -f 1; mq disk probe d", 1, "cannot write in d")
        sh.refuses("rmdir d && mq disk probe d", 5, "No such")


def test_a_new_broker_gets_its_share_and_a_leader_is_chosen():
    with Quorum(1) as cluster, Shell(cluster.brokers) as sh:
        def held():
            return [row["replicas"] for row in rows(sh("mq broker disks -J"))]
        sh("mq topic create t -p 2 && mq topic partitions add t 9 --dry-run && mq topic partitions add t 2 && seq 99 | mq produce t")
        sh.refuses("mq topic alter t -p 9 -c no.such=1", 1, "no.such")
        sh.refuses("mq topic partitions add t 0", 2)
        sh.refuses("mq reassign move --to 1", 2, "partitions to move")
        cluster.add(2)
        cluster.add(3)
        sh("mq broker drain 3 && mq cluster balance --dry-run")
        sh("mq cluster balance", 2)
        assert held() == [4, 0, 0]
        sh("mq cluster balance --yes --wait 60")
        assert eventually(lambda: held() == [2, 2, 0], 60) and sh("mq topic count t") == "99\n"
        sh("mq reassign move t --to 1,2 --wait 60")
        sh.refuses("mq leader transfer t --to 3", 6, "not on broker 3")
        sh.refuses("mq leader transfer t:9 --to 2", 5, "t-9")
        for line, leads in ("leader transfer t t:0 --to 2", [0, 4, 0]), ("cluster balance --yes --wait 60", [2, 2, 0]):
            sh(f"mq {line}")
            assert eventually(lambda: [row["leads"] for row in rows(sh("mq broker list -J"))] == leads, 60)


def test_the_log_on_a_terminal_obeys_no_color():
    with Shell() as sh:
        for setting in "", "1":
            terminal = Terminal(sh, f"NO_COLOR={setting} mq serve --dev --listen 127.0.0.1:{free_port()}")
            assert terminal.shows("ready in"), terminal.text
            terminal.type("\x03")
            terminal.end()
            assert ("\x1b[" in terminal.text) == (not setting), terminal.text


ASKING = ["topic list", "topic describe t", "group list", "config list", "cluster info", "cluster health", "cluster api-versions", "txn list"]


def test_brokers_that_are_away_silent_or_something_else():
    with socket.create_server(("127.0.0.1", 0)) as server, Shell(f"127.0.0.1:{server.getsockname()[1]}") as sh:
        server.settimeout(60)
        for answer, saying in (b"HTTP/1.1 400 Bad Request\r\n\r\n", "Kafka's protocol"), (b"\0\0\0\x20\0\0", "closed"):
            process = sh.start("mq topic list")
            with server.accept()[0] as connection:
                connection.recv(1000)
                connection.sendall(answer)
            out, err = process.communicate(timeout=60)
            assert (process.returncode, out, err.count("\n")) == (1, "", 1) and saying in err, err
        for number in signal.SIGINT, signal.SIGTERM:
            waiting = Terminal(sh, "mq topic list --request-timeout 600000")
            with server.accept()[0]:
                waiting.process.send_signal(number)
                assert (waiting.end(), waiting.text) == (-number, "")
        for words in ASKING:
            sh.refuses(f"mq {words} --request-timeout 50", 1, "no response within 50 ms")
            sh.refuses(f"mq {words} -b 127.0.0.1:1", 1, "127.0.0.1:1")


def test_output_that_cannot_be_written_and_wrong_words():
    with Node() as node, Shell(node.address) as sh:
        sh("mq topic create t")
        read, write = os.pipe()
        os.close(read)
        for words in [*ASKING, "help", "consume --help", "completion bash", "version"]:
            sh.refuses(f"mq {words} > /dev/full", 1, "No space")
            sh.refuses(f"mq {words} >&-", 1, "stdout")
            process = sh.start(f"mq {words}", stdout=write)
            assert (process.communicate(timeout=60)[1], process.returncode) == ("", 141), words
        os.close(write)
        sh.refuses("mq topic create u --partitons 3", 2, "--partitions?")
        sh.refuses("mq topic list --format xml", 2, "csv")
        sh.refuses(r"mq topic $'\xff\n\e'", 2, r"\xff\n\x1b")


def test_help_fits_the_terminal():
    with Shell() as sh:
        for words in "", "consume", "topic", "offsets":
            narrow = Terminal(sh, f"mq help {words}", columns=20)
            assert narrow.end() == 0
            assert not [line for line in narrow.text.split("examples:")[0].splitlines() if len(line) > 20 and len(line.split()) > 1]
        for words in "consume", "produce", "serve":
            assert sh(f"mq {words} -h").count("\n") <= 24 < sh(f"mq {words} --help").count("\n")
