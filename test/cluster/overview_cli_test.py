"""The commands that show all groups or clients, the live log level, and what `mq consume` says about records that it leaves out."""
import json

from support.api_users import cluster_with_users, connect, login_of
from support.node import Node
from support.proxy import Proxy, Session
from support.workflows import SMALL, begin, rows, run


def test_the_lag_of_all_groups_and_the_log_level():
    with Node(*SMALL) as node:
        assert "(1 partition, 1 replica)" in run(node, "topic create t -p 1").stdout
        run(node, "produce t", input="1\n2\n3\n")
        run(node, "group seek behind t=1")
        run(node, "group seek done t=end")
        assert [(row["group"], row["lag"]) for row in rows(run(node, "group lag --all -J"))] == [("behind", 2), ("done", 0)]
        assert run(node, "broker log-level 1 warning").stdout == run(node, "broker log-level 1").stdout == "warning\n"
        for line, code in ("group lag", 0), ("group lag done --all", 2), ("broker log-level 1 loud", 2), ("broker log-level 9", 5):
            assert node.mq(*line.split(), check=False).returncode == code, line


def test_a_user_without_rights_lists_only_its_own_clients():
    with cluster_with_users(1, "a", "b") as cluster, connect(cluster[1], "a", "of-a"), connect(cluster[1], "b", "of-b"):
        def listed(*login):
            return {row["client_id"] for row in rows(cluster[1].mq("client", "list", "-J", *login))} - {"mq"}
        assert (listed(), listed(*login_of(cluster[1], "a"))) == ({"of-a", "of-b"}, {"of-a"})


class WithoutFetch(Session):
    is_broken = False

    def answer(self, api, version, request):
        return None if api == 1 and self.is_broken else super().answer(api, version, request)


def test_consume_says_why_it_stops_short():
    with Node(*SMALL, start=False) as node, Proxy(node, WithoutFetch) as proxy:
        run(node.start(), "produce orders --create -p 0 -J", input=json.dumps({"value": {"b": 1, "a": [2]}}, indent=2))
        whole = run(node, "consume orders -e --idle-timeout 60s")
        assert (whole.stdout, whole.stderr) == ('{"b":1,"a":[2]}\n', ""), whole
        assert "did you mean 'orders'" in node.mq("consume", "ordres", check=False).stderr
        assert "ends at offset 1, which is before 2" in run(node, "consume orders -p 0 -o 2 -e").stderr
        assert run(node, "consume orders -p 0 -o 1 -e").stderr == ""
        begin(node, "orders")
        for more, warns in ("", True), ("-g g --protocol consumer", True), ("-q", False), ("--read-uncommitted", False), ("-o :1", False):
            assert ("open transaction hides orders-0 from offset 1" in run(node, f"consume orders -e {more}").stderr) == warns, more
        WithoutFetch.is_broken = True
        for more, warns in ("-e", True), ("-o :1", True), ("", False):
            assert ("may be incomplete" in run(node, f"consume orders --idle-timeout 200 {more} -b {proxy.address}").stderr) == warns, more
