"""Brokers in racks and dedicated controllers: what plans, placement and `mq doctor` do for the loss of a rack."""
import json
import os
import pty
import subprocess

from support.api import with_api
from support.api_users import peer_tls
from support.manual import guide
from support.node import MQ
from support.quorum import Quorum
from support.session import Cue, Step, brokers_run, run_session, steps_in
from support.shell import Shell
from support.traffic import place
from support.wire import eventually


def findings(cluster):
    return {row["check"]: row for row in map(json.loads, cluster.mq("doctor", "-J", check=False).stdout.splitlines())}


def with_settings(by_node):
    def prepare(number, node):
        with_api(number, node).arguments += [f"--set={setting}" for setting in by_node.get(number, [])]
    return prepare


def test_the_guide_grows_and_shrinks_a_cluster_under_load():
    load = """
        for round in $(seq 2000); do
          test -e enough && break
          if seq -f "$round-%g" 12 | mq produce payments --timeout 20s; then seq -f "$round-%g" 12 >> acknowledged; fi
          sleep 0.3
        done >load.log 2>&1 &
        LOAD=$!
        seq 12 | mq produce payments; mq consume payments -g audit -e >/dev/null"""
    spans_three_racks = """mq topic describe payments -J | jq -se --argjson rack '{"4":0,"7":0,"5":1,"8":1,"6":2,"9":2,"10":2}' \
        'map(.replicas / "," | map($rack[.]) | unique | length) | length == 12 and all(. == 3)'"""
    works = """seq 12 | mq produce payments --timeout 60s; mq consume payments -g audit -e >/dev/null
        until test $(mq broker list | grep -c 127) = 4; do sleep 0.3; done
        mq topic create refunds -p 12 -r 3; seq 12 | mq produce refunds --timeout 60s
        """ + spans_three_racks.replace("payments", "refunds")
    nothing_is_lost = """touch enough; wait $LOAD; test -s acknowledged
        test -z "$(comm -23 <(sort acknowledged) <(mq consume payments -e | sort))"
        mq consume payments -g audit -e >/dev/null"""
    run_session(steps_in(guide("cluster", "Across three zones")),
                Cue("mq topic create", before=brokers_run(4, 5, 6), after=load),
                Cue("mq cluster join", settles=True),
                Cue("mq cluster join", settles=True),
                Cue("mq cluster balance", before=brokers_run(7, 8, 9), after=spans_three_racks),
                Cue("mq broker decommission", before=brokers_run(10) + "until mq broker describe 9 | grep 'state *down'; do sleep 0.3; done",
                    after=spans_three_racks),
                Cue("stop 1 4 7", before="mq cluster health --wait 60", rewrite=lambda line: "kill -9 ${PID[1]} ${PID[4]} ${PID[7]}",
                    after=works),
                Cue("for id in 7 8 10", after=spans_three_racks),
                Cue("for id in 7 8 10", before="until test $(mq broker list | grep -c 127) = 3; do sleep 0.3; done"),
                Cue("mq doctor", before=nothing_is_lost, settles=True))


def test_a_rack_is_kept_while_its_broker_is_down_and_missed_while_it_is_drained():
    racks = {2: "a", 3: "a", 4: "b", 5: "c"}
    settings = with_settings({number: [f"broker.rack={rack}"] for number, rack in racks.items()})
    with Quorum(1, brokers=4, prepare=settings) as cluster, Shell(cluster[2].address) as sh:
        def spans(topic):
            return {"".join(sorted(racks[node] for node in row["replicas"])) for row in cluster.describe(topic).values()}
        cluster[5].stop()
        assert eventually(lambda: "down" in sh("mq broker describe 5"), 60)
        sh("mq topic create kept -p 4 -r 3 && mq topic create strict -p 2 -r 3 -c min.insync.replicas=3")
        sh("mq topic alter kept -p 6 && mq topic alter strict -p 4 && seq 9 | mq produce kept && seq 9 | mq produce strict")
        sh("mq cluster balance --yes --wait 60")
        assert (spans("kept"), spans("strict")) == ({"abc"}, {"aab"})
        cluster[5].start()
        sh("mq topic delete strict --yes && mq cluster health --wait 60")
        assert "rack-stops-partitions" not in findings(cluster)

        assert "leave rack c" in cluster[2].api.post("/brokers/5/decommission", {"dry_run": True})["summary"]["warnings"][0]
        assert "6 partitions will span fewer racks" in sh.run("mq broker decommission 5 --yes")[1]
        assert "drained or cordoned brokers (5)" in sh.run("mq broker decommission 4 --yes", 6)[1]
        assert "no replicas need to move" in sh.run("mq reassign plan")[1] and spans("kept") == {"aab"}
        assert cluster[2].api.get("/reassignments/plan")["partitions"] == []
        gap = findings(cluster)["rack-stops-partitions"]
        assert gap["items"] == ["kept: without rack a, 6 of 6 partitions would reject acks=all"]
        sh("mq config set --broker 5 'cordoned.log.dirs=*'")
        assert "cordoned.log.dirs" in findings(cluster)["rack-stops-partitions"]["todo"]
        sh("mq config unset --broker 5 cordoned.log.dirs")
        sh(gap["todo"][gap["todo"].index("mq "):] + " --yes --wait 60")
        assert spans("kept") == {"abc"}


def test_plans_keep_racks_with_fewer_replicas_and_beside_a_second_decommission():
    racks = {2: "a", 3: "a", 4: "b", 5: "c", 6: "c"}
    settings = with_settings({number: [f"broker.rack={rack}"] for number, rack in racks.items()})
    with Quorum(1, brokers=5, prepare=settings) as cluster:
        place(cluster[2], "crowded", [2, 3, 4])
        [planned] = json.loads(cluster.mq("reassign", "plan", "crowded", "--away", "4", "--replicas", "2").stdout)["partitions"]
        assert sorted(racks[node] for node in planned["replicas"]) == ["a", "c"]

        place(cluster[2], "spread", [2, 4, 5])
        cluster.mq("produce", "spread", input="record\n")
        terminal, side = pty.openpty()
        command = [MQ, "broker", "decommission", "5", "-b", cluster[2].address]
        with subprocess.Popen(command, stdin=side, stderr=side) as asking, open(terminal, "r+b", buffering=0) as person:
            os.close(side)
            said = b""
            while b"?" not in said:
                said += person.read(1000)
            cluster.mq("broker", "drain", "6")
            person.write(b"y\n")
            assert asking.wait(60) == 6
        assert cluster.describe("spread")[0]["replicas"] == [2, 4, 5]


def test_doctor_does_not_take_a_silent_controller_for_a_third_rack():
    racks = {1: "a", 2: "a", 3: "b", 4: "a", 5: "b"}
    with Quorum(3, brokers=2, prepare=with_settings({number: [f"broker.rack={rack}"] for number, rack in racks.items()})) as cluster:
        cluster[3].stop()
        assert eventually(lambda: any("3" in str(row) and row["level"] != "ok" for row in findings(cluster).values()), 60)
        assert "rack-stops-quorum" not in findings(cluster)


def test_doctor_sees_dedicated_controllers():
    own = {1: ["peer.tls=call", "broker.rack=a"], 2: ["disk.free.min.bytes=1000T", "disk.free.min.percent=99", "broker.rack=a"], 3: ["broker.rack=b"],
           4: ["broker.rack=c", "broker.session.timeout.ms=60000"]}
    with peer_tls() as peers, Quorum(3, *peers, brokers=1, prepare=with_settings(own)) as cluster:
        assert eventually(lambda: {"peer-port-open", "disk-full", "rack-stops-quorum"} <= findings(cluster).keys(), 60), findings(cluster)
        found = findings(cluster)
        assert [item.endswith("(node 1)") for item in found["peer-port-open"]["items"]] == [True]
        assert found["disk-full"]["what"].startswith("controller 2:") and "cluster join 4" in found["rack-stops-quorum"]["todo"]
        assert "versions-mixed" not in found and "still accept plaintext" in cluster.mq("explain", "--all", check=False).stdout
        assert "broker.session.timeout.ms takes effect only on controllers" in cluster[4].log()
        refused = cluster.mq("config", "set", "--broker", "4", "leader.hot.bytes.per.second=1000", check=False)
        assert refused.returncode == 1 and "the controller's value applies" in refused.stderr
        cluster.mq("cluster", "health", "--wait", "60")


def test_doctor_names_a_controller_that_would_found_a_second_cluster():
    with Quorum(1, brokers=2) as cluster:
        assert "controllers-incomplete" not in findings(cluster)
        assert eventually(lambda: cluster.mq("cluster", "join", "2", check=False).returncode == 0, 60)
        assert eventually(lambda: "controllers-incomplete" in findings(cluster), 60)
        assert findings(cluster)["controllers-incomplete"]["items"] == ["node 1 lists none of the other voters"]


def test_doctor_compares_the_defaults_that_delete_records():
    own = {1: ["log.retention.hours=1", "log.cleanup.paused=true", "log.segment.bytes=2M"], 2: ["log.retention.minutes=120"]}
    with Quorum(2, prepare=with_settings(own)) as cluster:
        found = findings(cluster)["cleanup-defaults-differ"]
        assert found["level"] == "warning" and sorted(item.split()[0] for item in found["items"]) == [
            "log.cleanup.paused", "log.cleanup.paused", "log.retention.ms", "log.retention.ms"]
        assert "defaults that delete records" in cluster.mq("explain", "--all", check=False).stdout
        cluster.mq("config", "set", "--all-brokers", "log.retention.ms=7200000", "log.cleanup.paused=false")
        assert eventually(lambda: "cleanup-defaults-differ" not in findings(cluster), 60)


def test_security_init_describes_a_dedicated_controller():
    run_session([Step("mq security init --controller localhost localhost && mq security add-node localhost && mq profile use secure"),
                 Step("! grep -e listeners -e admin mq-security/node-1/mq.toml"),
                 Step("grep bootstrap.servers mq-security/admin.conf", "bootstrap.servers=localhost:9192"),
                 Step("for n in 1 2 3; do mq serve --config mq-security/node-$n/mq.toml >log$n 2>&1 & done"),
                 Step(brokers_run(2, 3) + "mq topic create t -r 2"),
                 Step("mq security renew >/dev/null; mq doctor -J | jq -r .check", "voter-alone")])
