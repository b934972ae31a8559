"""mq says what it knows about voters, crashes and keys, and takes records and partitions as it prints them."""
import json
import socket

from support.api import api_node
from support.certificates import Authority
from support.explanations import concerns, expect
from support.node import Node, free_port
from support.quorum import Quorum
from support.shell import Shell
from support.wire import Raw, eventually


def test_the_steps_that_remove_a_voter_end_with_three():
    with Quorum(3) as cluster, Shell(cluster[1].address) as sh:
        def warnings():
            return [row["name"] for row in json.loads(sh("mq cluster health --wait 60 -J"))["conditions"] if row["level"] == "warning"]
        cluster.add(4)
        steps = sh.run("mq broker decommission 3 --yes")[1]
        assert steps.index("mq cluster join 4") < steps.index("mq cluster leave 3")
        assert "two voters remain" in sh.run("mq cluster leave 3 --yes")[1]
        assert eventually(lambda: warnings().count("voters-even") == 1, 60)
        sh("mq cluster join 4")
        assert eventually(lambda: "voters-even" not in warnings(), 60)


def test_explain_counts_crashes_but_not_restarts():
    with Quorum(1, brokers=2) as cluster:
        for end in [Node.stop] * 3 + [Node.kill] * 3:
            assert "broker-crash-loop" not in [finding["cause"] for finding in concerns(cluster[2])]
            end(cluster[3])
            cluster[3].start()
        for subject in "", "broker 3":
            expect(cluster[2], subject, "broker-crash-loop", "Broker 3 restarted 3 times")


def test_explain_names_each_partition_with_the_key():
    with Node() as node, Shell(node.address) as sh:
        sh("mq topic create t -p 6 && for p in 5 0 3; do printf 'k=1\\nk=2\\nother=3\\n' | mq produce t -K = -p $p; done")
        said = sh("mq explain topic t --key k")
        assert [number for number in range(6) if f"also in t:{number}, last at offset 1" in said] == [0, 5] and "t:3" in said


def test_a_partition_in_place_of_a_topic_gets_advice():
    with Node() as node, Shell(node.address) as sh:
        sh("mq topic create orders -p 4")
        for command in "consume orders-3", "produce orders-3", "group seek g orders-3=start --yes", "leader elect orders-3", "explain topic orders:3":
            sh.refuses(f"mq {command}", 5, "partition 3 of orders")
        sh.refuses("mq consume orders:3", 1, "-p 3")
        sh.refuses("mq consume orders-2027", 5, "mq topic create")


def test_a_share_group_has_no_lag_before_its_first_fetch():
    with Node() as node, Raw(node.port, 60) as raw:
        node.mq("produce", "jobs", "--create", input="old\n" * 10)
        assert eventually(lambda: raw.call("FindCoordinator", 3, key="g").errorCode == 0, 60)
        assert eventually(lambda: raw.call("ShareGroupHeartbeat", 1, groupId="g", memberId="m", subscribedTopicNames=["jobs"]).errorCode == 0, 60)
        assert json.loads(node.mq("group", "lag", "g", "-J").stdout)["lag"] is None


def test_the_api_stores_what_produce_stores():
    records = ['{"ts":1, "key": [2, 1], "value": {"z": 1.50, "a": 123456789012345678901234567890}}', '{"ts":2,"value":"v","headers":{"b":"1","a":null}}',
               '{"topic":"x","partition":0,"offset":7,"tstype":"create","ts":3,"broker":1,"headers":["h","1"],"key":null,"payload":{"k":"é"}}',
               '{"value":{"base64":"/w=="},"headers":[{"key":"h","value":"1"}],"timestamp":"2020-01-02T03:04:05Z"}',
               '{"ts":4,"value":null,"headers":null}']
    with api_node() as node:
        node.mq("topic", "create", "piped", "single", "batch", "-p", "1", "-c", "retention.ms=-1")
        node.mq("produce", "piped", "-J", input="\n".join(records))
        for record in records:
            node.api.post("/topics/single/records", record.encode())
        node.api.post("/topics/batch/records/batch", f'\ufeff {{"records": [{" , ".join(records)}]}}'.encode())
        for wrong in {"value": {}, "kye": "k"}, {"value": {}, "payload": "p"}, {"value": {}, "timestamp": "soon"}, {"value": {}, "key": 1}:
            node.api.post("/topics/single/records", wrong, status=400)
            node.api.post("/topics/batch/records/batch", {"records": [wrong]}, status=400)
        piped, single, batch = (node.mq("consume", topic, "-eJ", "--fields=ts,key,value,headers").stdout for topic in ("piped", "single", "batch"))
        assert piped.count("\n") == len(records) and single == piped and batch == piped

        shown = node.api.get("/topics/piped/records", field=".k", cut_bytes=10, last=10)["records"]
        assert len(shown) == len(records) and shown[2]["matches"] == [{"before": ".k: ", "text": '"é"', "after": ""}]


def test_a_single_node_advertises_what_its_certificate_names():
    with Shell() as sh:
        authority = Authority(sh.home)
        for name, host in ("DNS:localhost", "localhost"), ("IP:127.0.0.1,IP:::1", socket.getaddrinfo("localhost", 0)[0][4][0]):
            port = free_port()
            with Node("--listen", f"SSL=localhost:{port}", f"--set=ssl.keystore.location={authority.issue(hosts=name)}"):
                address = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
                sh(f"echo x | mq produce t --create -b {address} -X security.protocol=ssl -X ssl.ca.location={authority.path}")
