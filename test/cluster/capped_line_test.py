"""Single transfers that outlast a timeout, over real TCP with a capped rate. Each test has a network namespace of its own."""
import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import subprocess
import sys

import pytest

from support.api import with_api
from support.health import frozen
from support.node import Node
from support.quorum import Quorum
from support.shell import Shell
from support.traffic import place

LOOPBACK = "ip link set lo up mtu 1500 gso_max_segs 1"
QUEUE = "tc qdisc add dev lo root handle 1: htb"


def shell(command):
    subprocess.run(command, shell=True, check=True)


def random_text(size):
    return base64.b64encode(os.urandom(size * 3 // 4)).decode()


@contextlib.contextmanager
def capped(port, rate):
    shell(QUEUE)
    for number, side in enumerate(("sport", "dport"), 1):
        shell(f"tc class add dev lo parent 1: classid 1:{number} htb rate {rate} && tc qdisc add dev lo parent 1:{number} pfifo limit 10 && "
              f"tc filter add dev lo parent 1: protocol ip u32 match ip {side} {port} 0xffff flowid 1:{number}")
    try:
        yield
    finally:
        shell("tc qdisc del dev lo root")


def the_api_waits_for_a_distant_leader():
    """The record needs 25 s each time. So the last response also outlasts the minute that a connection has."""
    with Quorum(1, brokers=2, prepare=with_api) as cluster, concurrent.futures.ThreadPoolExecutor(3) as pool:
        near, api, value = cluster[2], cluster[2].api, random_text(800_000)
        api.connect = lambda: http.client.HTTPConnection(near.http, timeout=240)
        for topic in "read", "written":
            place(near, topic, [3])
        near.mq("produce", "read", input=value)
        with capped(cluster[3].peer_port, "256kbit"), api.events("/topics/read/records", offset=0) as events:
            pages = [pool.submit(api.get, f"/topics/read/{route}", offset=0) for route in ("records", "search")]
            posted = pool.submit(api.post, "/topics/written/records", {"value": value})
            assert next(data for event, data in events if event == "record")["value"] == value
            for page in pages:
                assert [record["value"] for record in page.result()["records"]] == [value]
            assert posted.result()["offset"] == 0
        assert near.mq("consume", "written", "-e").stdout == value + "\n"


def the_last_records_arrive_in_several_slow_scans():
    with Quorum(1, brokers=2, prepare=with_api) as cluster:
        place(cluster[2], "t", [3])
        cluster[2].mq("produce", "t", input="\n".join(random_text(100_000) for _ in range(60)))
        with capped(cluster[3].peer_port, "3mbit"):
            page = cluster[2].api.get("/topics/t/records", last=50)
        assert [record["offset"] for record in page["records"]] == list(range(10, 60))


def a_producer_sends_a_slow_request_once():
    """It needs 37 s."""
    with Node("--set", "request.read.timeout.ms=200000") as node:
        node.mq("topic", "create", "t")
        value = random_text(900_000)
        with capped(node.port, "200kbit"):
            node.mq("produce", "t", input=value, timeout=200)
        assert node.mq("consume", "t", "-e").stdout == value + "\n"


def a_producer_gives_up_a_request_that_the_broker_keeps_cutting_off():
    with Node("--set", "request.read.timeout.ms=4000") as node:
        node.mq("topic", "create", "t")
        with capped(node.port, "200kbit"):
            result = node.mq("produce", "t", input=random_text(900_000), timeout=200, check=False)
        assert result.returncode == 1 and "request.read.timeout.ms" in result.stderr, result.stderr


def a_producer_gives_up_slow_requests_that_the_broker_refuses():
    with Quorum(1, brokers=2) as cluster:
        place(cluster[2], "t", [2, 3], min_insync_replicas=2)
        cluster[3].stop()
        with capped(cluster[2].port, "200kbit"):
            result = cluster[2].mq("produce", "t", input=random_text(150_000), timeout=200, check=False)
        assert result.returncode == 1 and "min.insync.replicas" in result.stderr and "timed out after 30000 ms" in result.stderr


def a_producer_reports_a_frozen_leader_after_its_backlog_for_a_slow_one():
    """The slow leader needs 40 s for its records."""
    with Quorum(1, brokers=2) as cluster:
        place(cluster[2], "t", [3], [2])
        records = [{"partition": 0, "value": "stuck"}, *({"partition": 1, "value": random_text(80_000)} for _ in range(12))]
        with frozen(cluster[3]), capped(cluster[2].port, "200kbit"):
            result = cluster[2].mq("produce", "t", "-J", "--keep-partition", input="\n".join(map(json.dumps, records)), timeout=300, check=False)
        assert result.returncode == 1 and "t-0: timed out after 30000 ms" in result.stderr
        assert len(cluster[2].mq("consume", "t", "-p", "1", "-e").stdout.split()) == 12


def a_producer_outlasts_a_line_that_slows_down_under_100_partitions():
    """The fast start widens its window, so the slow line has a backlog of a minute."""
    with Node() as node, Shell(node.address) as sh:
        node.mq("topic", "create", "t", "-p", "100")
        lines = [f"{key}:{random_text(1000)}\n" for key in range(28_000)]
        producer = sh.start("mq produce t -K :", stdin=subprocess.PIPE)
        producer.stdin.writelines(lines[:8000])
        with concurrent.futures.ThreadPoolExecutor(1) as pool, capped(node.port, "1mbit"):
            ended = pool.submit(producer.communicate, "".join(lines[8000:]), 200)
            concurrent.futures.wait([ended], 40)
        assert producer.returncode == 0, ended.result()
        assert sorted(sh("mq consume t -e -K :").splitlines(True)) == sorted(lines)


@pytest.mark.parametrize("case", [the_api_waits_for_a_distant_leader, the_last_records_arrive_in_several_slow_scans,
                                  a_producer_sends_a_slow_request_once, a_producer_gives_up_a_request_that_the_broker_keeps_cutting_off,
                                  a_producer_gives_up_slow_requests_that_the_broker_refuses,
                                  a_producer_reports_a_frozen_leader_after_its_backlog_for_a_slow_one,
                                  a_producer_outlasts_a_line_that_slows_down_under_100_partitions])
def test_on_a_capped_line(case):
    probe = f"{LOOPBACK} && {QUEUE} && tc filter add dev lo parent 1: u32 match u32 0 0"
    if subprocess.run(["unshare", "-rn", "sh", "-c", probe], capture_output=True).returncode != 0:
        pytest.skip("needs a network namespace and traffic control")
    subprocess.run(["unshare", "-rn", sys.executable, __file__, case.__name__], check=True, timeout=500)


if __name__ == "__main__":
    shell(LOOPBACK)
    globals()[sys.argv[1]]()
