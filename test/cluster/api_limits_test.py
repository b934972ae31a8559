"""What one client of the HTTP port can take from the others, and what it can see without a login."""
import contextlib
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

from support.api import Api, TlsApi, api_node, with_api
from support.certificates import Authority
from support.logins import ADMIN, SaslNode, flags
from support.quorum import Quorum
from support.raw_http import JSON, head, problem, read_response
from support.records import string
from support.sanitizers import is_sanitized
from support.shell import Shell
from support.wire import Raw, eventually, frame

STREAM = "Accept: text/event-stream"


@contextlib.contextmanager
def guarded(settings=None):
    """(node, admin, app). The user app may read and write the topic t."""
    acls = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:admin", "durability": "page-cache"}
    with with_api(1, SaslNode({**acls, **(settings or {})}, start=False)).start() as node:
        admin, app = Api(node, *ADMIN), Api(node, *node.add_user("app"))
        admin.post("/topics", {"name": "t"})
        admin.post("/acls", {"principal": "app", "topics": ["t"], "operations": ["Read", "Write"]})
        yield node, admin, app


def silent(stack, node):
    connection = stack.enter_context(socket.socket())
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.settimeout(60)
    connection.connect(("127.0.0.1", int(node.http.split(":")[1])))
    return connection


def unread(stack, api, line, *headers):
    connection = silent(stack, api.node)
    connection.sendall(head(api.node, line, f"Authorization: {api.headers['Authorization']}", *headers))
    return connection


def test_silent_connections_and_unread_tails_leave_room_and_memory():
    with guarded() as (node, admin, app), contextlib.ExitStack() as stack:
        node.mq("produce", "t", input=("x" * 900_000 + "\n") * 12)
        app.get("/topics/t")
        before = node.rss_kb()
        for _ in range(64):
            assert unread(stack, app, "GET /topics/t/records?offset=0", STREAM).recv(12) == b"HTTP/1.1 200"
        for _ in range(900):
            silent(stack, node)
        assert [node.api.request("GET", path).status for path in ("/livez", "/readyz", "/metrics", "/console/")] == [200] * 4
        with admin.events("/topics/t/records", offset=11) as events:
            assert next(data["offset"] for event, data in events if event == "record") == 11
        assert len(app.get("/topics/t/records", limit=1)["records"]) == 1, "a stalled tail gives way"
        assert is_sanitized() or node.rss_kb(peak=True) - before < 128 << 10


def test_probes_are_answered_when_descriptors_are_short():
    with with_api(1, SaslNode(start=False)) as node, contextlib.ExitStack() as stack:
        node.prefix = ["prlimit", "--nofile=256:256"]
        node.arguments = [*node.arguments, "--set=shards=2"]  # each has descriptors of its own
        node.start()
        for _ in range(300):
            silent(stack, node)
        assert node.api.request("GET", "/livez").status == 200 and node.descriptors() < 200


def test_late_bodies_take_only_their_users_share():
    with guarded({"http.api.request.read.timeout.ms": 600_000}) as (_, admin, app), contextlib.ExitStack() as stack:
        for _ in range(128):
            assert b" 100 " in unread(stack, app, "POST /topics/t/records", JSON, "Content-Length: 9", "Expect: 100-continue").recv(100)
        problem(app.request("GET", "/topics"), 429, "'User:app' has 128 requests in progress")
        admin.delete("/users/app")


def test_a_denial_does_not_wait_for_the_body():
    with guarded() as (_, admin, app), contextlib.ExitStack() as stack:
        for line in "POST /acls", "POST /topics", "POST /topics/other/records", "PATCH /topics/t/settings", "POST /groups/g/reset":
            assert read_response(unread(stack, app, line, JSON, "Content-Length: 1000000"))[0] == 403, line
        admin.post("/acls", {"principal": "app", "topics": ["app-"], "prefix": True, "operations": ["Create"]})
        app.post("/topics", b'{"name": "app-1"}'.ljust(100_000))


def test_quotas_of_request_time_and_connections():
    with guarded() as (node, admin, app):
        node.mq("quota", "set", "--user", "app", "request_percentage=0.0001")
        assert eventually(lambda: app.get("/topics") and "request_percentage" in str(admin.causes("client/app")), 60)
        node.mq("quota", "set", "--default-ip", "connection_creation_rate=1")
        with contextlib.ExitStack() as stack:
            def statuses():
                burst = [unread(stack, admin, "GET /session") for _ in range(30)]
                return {read_response(connection)[0] for connection in burst}
            assert eventually(lambda: 429 in statuses(), 60)
        assert node.api.request("GET", "/livez").status == 200


def test_metrics_behind_a_login():
    with guarded({"http.metrics.login.required": "true"}) as (node, admin, app):
        node.stop()
        node.settings["http.api.enable"] = "false"
        node.start()
        for path in "/metrics", "/metrics?detail=partition", "/readyz?x&verbose=1", f"http://{node.http}/metrics":
            assert [api.request("GET", path).status for api in (node.api, Api(node, "admin", "wrong"), app, admin)] == [401, 401, 403, 200], path
        assert node.api.request("GET", "/livez").status == node.api.request("GET", "/readyz").status == 200
        assert "mq_build_info" in node.mq("debug", "metrics").stdout


def test_the_metrics_of_a_controller_need_a_certificate():
    with Shell() as sh:
        sh.refuses("mq serve --check-config --http-listen localhost:9644 --set http.metrics.login.required=true", 2, "no way to log in")
        authority = Authority(sh.home)
        settings = {"roles": "controller", "http.metrics.login.required": "true", "http.tls": "true", "http.ssl.client.auth": "requested",
                    "http.ssl.keystore.location": authority.issue(), "http.ssl.truststore.location": authority.path}
        with Quorum(1, *flags(settings), prepare=with_api) as cluster:
            stranger, scraper = TlsApi(cluster[1], authority.path), TlsApi(cluster[1], authority.path, authority.issue("/CN=prometheus"))
            assert [api.request("GET", path).status for api in (stranger, scraper) for path in ("/livez", "/metrics")] == [200, 403, 200, 200]


def test_odd_group_ids_break_neither_paging_nor_metrics():
    with api_node("--set", "offsets.topic.num.partitions=1") as node, Raw(node.port) as client:
        node.mq("topic", "create", "t")
        node.mq("group", "seek", "z", "t=0")
        for group in b"g\xe4", b"g\xf6", "g\ue000".encode(), b"long" * 5000:
            member = struct.pack(">h", len(group)) + group + struct.pack(">ihq", -1, 0, -1)
            client.send(frame(8, 2, member + struct.pack(">i", 1) + string("t") + struct.pack(">iiqh", 1, 0, 0, 0)))
            assert client.receive().endswith(b"\0\0")
        assert [item["group"][:4] for item in node.api.items("/groups", limit=1)] == ["g\ue000", "g\ufffde4", "g\ufffdf6", "long", "z"]
        page = eventually(lambda: "dropped_series 1" in (text := node.api.request("GET", "/metrics").body.decode()) and text, 60)
        assert "g\ufffde4" in page and "g\ufffdf6" in page and "longlong" not in page


def test_requests_that_measure_all_groups_take_turns():
    with api_node(*flags({"shards": 1, "durability": "page-cache", "offsets.topic.num.partitions": 1})) as node:
        node.mq("topic", "create", "t", "-p", "200", "--request-timeout", "60s")
        node.mq("group", "import", input="".join(f"g{group},t,{index},0\n" for group in range(100) for index in range(200)), timeout=120)
        before = node.rss_kb()
        with ThreadPoolExecutor(50) as pool:
            for path in "/explain", "/groups", "/topics?sort=lag":
                assert set(pool.map(lambda one: Api(node).request("GET", one).status, [path] * 50)) == {200}
                assert node.rss_kb(peak=True) - before < 128 << 10, (path, node.rss_kb(peak=True))
        assert eventually(lambda: node.api.get("/groups")["total"] == 100, 60)
