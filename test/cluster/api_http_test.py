"""The HTTP front end of the API: when it is on, bad input, limits, streams, and the pages of other sites."""
import contextlib
import gzip
import json
import re
import shlex
import socket

from support.api import Api, api_node, server_sent_events
from support.node import Node, free_port
from support.raw_http import JSON, head, problem, read_response
from support.shell import Shell
from support.wire import eventually


def connect(node):
    host, port = node.http.split(":")
    return socket.create_connection((host, int(port)), timeout=60)


def raw(node, data):
    with connect(node) as connection:
        connection.sendall(data)
        return read_response(connection)


def test_without_the_setting_the_port_has_only_the_probes():
    address = f"127.0.0.1:{free_port()}"
    with Node("--http-listen", address) as node:
        node.http = address
        api = Api(node)
        for path in "/", "/topics", "/session", "/openapi.json", "/console/":
            response = api.request("GET", path)
            assert response.status == 404 and response.body.startswith(b"not found; try /livez, /readyz?verbose, /metrics\n"), path
            assert b"broker role with --set http.api.enable=true" in response.body, path
        assert api.request("POST", "/topics", {"name": "t"}).status == 404
        assert '"console":null' in node.log()


def test_a_start_that_would_open_the_api_to_others_is_refused():
    check = "mq serve --check-config --set http.api.enable=true --http-listen"
    sasl = "--set listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT"
    with Shell() as sh:
        for address in "0.0.0.0:9644", "[::]:9644", "127.example.org:9644":
            sh.refuses(f"{check} '{address}'", 2, "no listener needs a login")
            sh.refuses(f"{check} '{address}' {sasl}", 2, "unencrypted")
        for address in "127.0.0.2:9644", "[::1]:9644", "localhost:9644":
            sh(f"{check} '{address}'")
        sh(f"{check} 0.0.0.0:9644 --set http.api.allow.insecure=true")
        sh.refuses(f"{check} localhost:9644 --set http.api.allowed.hosts=mq.example:443", 2, "no host name")
        sh.refuses(f"{check} localhost:9644 --set http.api.allowed.origins=mq.example", 2, "no origin")


def test_dev_mode_turns_the_api_on_unless_that_would_break_a_start():
    def settings(flags):
        values = dict(re.findall(r"^(http\S+) +(\S*) +\S+$", sh(f"mq serve --dev --print-config {flags}"), re.M))
        return values["http.listen"], values["http.api.enable"]

    with Shell() as sh:
        assert settings("") == ("127.0.0.1:9644", "true")
        assert settings("--http-listen localhost:8080") == ("localhost:8080", "true")
        assert settings("--listen 127.0.0.1:9644") == ("127.0.0.1:0", "true")
        assert settings("--http-listen 0.0.0.0:9644") == ("0.0.0.0:9644", "false")
        assert settings("--set http.api.enable=false") == settings("--set http.listen=") == ("", "false")

        # In a network of its own, port 9644 is free for one of the two.
        script = """ip link set lo up; trap 'kill $(jobs -p); wait' EXIT
                    for port in 9092 9192; do mq serve --dev --listen 127.0.0.1:$port 2> $port.log & done
                    for port in 9092 9192; do
                      for try in $(seq 600); do grep -qs '"event":"ready"' $port.log && break; sleep 0.1; done
                      console=$(jq -r '.console // empty' $port.log)
                      echo $console $(curl -sS ${console%console/}session | jq -r .listener.address)
                    done"""
        served = dict(line.split() for line in sh(f"unshare --map-root-user --net bash -c {shlex.quote(script)}").splitlines())
        assert "http://127.0.0.1:9644/console/" in served and sorted(served.values()) == [":9092", ":9192"], served


def check_routing(api):
    created = api.request("POST", "/topics", {"name": "t"})
    assert (created.status, created.headers["Location"]) == (201, "topics/t")
    assert problem(api.request("POST", "/topics", {"name": "t"}), 409, error="TOPIC_ALREADY_EXISTS")["code"] == 36
    problem(api.request("GET", "/topics/absent"), 404, error="UNKNOWN_TOPIC_OR_PARTITION")
    for path in "/nothing", "/topics/", "//topics", "/topics/t/nothing", "/console/nothing":
        problem(api.request("GET", path), 404, "no route")
    for path, allowed in ("/topics", "GET, HEAD, POST"), ("/openapi.json", "GET, HEAD"), ("/console/", "GET, HEAD"):
        refused = api.request("PUT", path)
        assert problem(refused, 405) and refused.headers["Allow"] == allowed
    short = api.request("HEAD", "/session")
    assert (short.status, short.body, int(short.headers["Content-Length"])) == (200, b"", len(api.request("GET", "/session").body))

    assert api.get("/topics/%74")["name"] == api.get("/topics/-", topic="t")["name"] == "t"
    for path, group in ("a%2Fb+c%20%C3%A4", "a/b+c ä"), ("-?group=..", ".."), ("-", "-"):
        problem(api.request("GET", f"/groups/{path}"), 404, f"'{group}'")
    for path in "/groups/%ff", "/groups/%2", "/topics?contains=%zz":
        problem(api.request("GET", path), 400, "percent-encoded")


def check_arguments(api):
    for query, saying in [("limit=x", "'limit' must be an integer"), ("limit=0", "from 1 to 1000"), ("limit=" + "9" * 30, "'limit'"),
                          ("limit=", "'limit'"), ("limit=1&limit=2", "twice"), ("limt=1", "'limt' is not known")]:
        problem(api.request("GET", f"/topics?{query}"), 400, saying)
    for body, saying in [(b"{", "at byte 2 (line 1, column 2): unexpected end"), (b"[]", "JSON object"), (b'{"name": "\xff"}', "not valid"), (b'{"name": "a"} x', "not valid"),
                         (b"[" * 1_000_000, "32 levels"), (b"[" + b"0," * 300_000 + b"0]", "200000 values"), (b'{"name": 1e999}', "not valid"),
                         ({}, "'name' is required"), ({"name": 7}, "'name' must be a string"), ({"name": "a", "x": 1}, "'x' is not known")]:
        problem(api.request("POST", "/topics", body), 400, saying)
    told = problem(api.request("POST", "/topics/a/trim", {"before_offsets": [{"partition": 0}]}), 400, "'before_offsets[0].offset'")
    assert (told["field"], told["reason"], told["see"]) == ("offset", "is required", "GET /openapi.json")
    assert len(problem(api.request("POST", "/topics", {"ä" * 10_000: 1}), 400)["field"]) <= 256
    for kind in "text/plain", "application/x-www-form-urlencoded", "application/jsonx":
        problem(api.request("POST", "/topics", {"name": "a"}, {"Content-Type": kind}), 415, kind)
    assert api.request("POST", "/topics", {"name": "a"}, {"Content-Type": "Application/JSON; charset=utf-8"}, dry_run=True).status == 200


def check_that_a_wrong_dry_run_changes_nothing(api):
    for query in "dryrun=true", "dry_run=", "dry_run=yes", "dry_run=null", "dry_run=true&dry_run=false", "topic=other":
        problem(api.request("DELETE", f"/topics/t?{query}"), 400)
        problem(api.request("POST", f"/topics?{query}", {"name": "a"}), 400)
    problem(api.request("DELETE", "/topics/t", {"dry_run": True}), 400, "takes no body")
    problem(api.request("POST", "/topics", {"name": "a", "dry_run": False}, dry_run=True), 400, "twice")
    problem(api.request("POST", "/topics", b'{"name": "a", "dry_run": true, "dry_run": false}'), 400, "twice")
    problem(api.request("POST", "/topics", b'{"name": "a"}\0, "dry_run": true}'), 400, "NUL")
    assert api.delete("/topics/t?dry_run")["dry_run"] and api.post("/topics", {"name": "a", "dry_run": True}, status=200)["dry_run"]
    assert [topic["name"] for topic in api.items("/topics")] == ["t"]


def check_framing(node):
    post = "POST /topics?dry_run=true"
    chunked = head(node, post, JSON, "Transfer-Encoding: chunked")
    assert raw(node, chunked + b'5\r\n{"nam\r\n7\r\ne":"a"}\r\n0\r\n\r\n')[0] == 200
    for request in [chunked + b"zz\r\n{}\r\n", head(node, post, JSON, "Content-Length: x"), head(node, post, "Transfer-Encoding: gzip"),
                    head(node, "BREW /topics"), head(node, "GET /topics", "no colon"), head(node, "GET /topics?contains=" + "x" * 4_000_000)]:
        status, body = raw(node, request)
        assert status == json.loads(body)["status"] == 400, request[:200]
    with connect(node) as connection:
        connection.sendall(head(node, post, JSON, "Content-Length: 12", "Expect: 100-continue"))
        assert connection.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
        connection.sendall(b'{"name":"a"}')
        assert read_response(connection)[0] == 200
        for _ in range(2):  # the connection stays usable, also after a refused body
            connection.sendall(head(node, "POST /nothing", JSON, "Content-Length: 2") + b"{}")
            assert read_response(connection)[0] == 404


def check_rare_forms(node):
    def responses(request, half_close=False):
        with connect(node) as connection, connection.makefile("rb") as reader:
            connection.sendall(request)
            if half_close:
                connection.shutdown(socket.SHUT_WR)
            return reader.read().decode()

    chunked = head(node, "POST /topics?dry_run=true", JSON, "Transfer-Encoding: chunked")
    for request, status in [(chunked + b'c\r\n{"name":"a"}\r\n0\r\nDigest: x\r\n\r\n', "200"), (chunked + b"2;x=y\r\n{}\r\n0\r\n\r\n", "400"),
                            (head(node, "GET /topics", "Transfer-Encoding: chunked") + b"0\r\n\r\n", "200"),
                            (head(node, "DELETE /topics/t", "Transfer-Encoding: chunked") + b"2\r\n{}\r\n0\r\n\r\n", "400"),
                            (head(node, f"GET http://{node.http}/topics/%74", "Connection: close"), "200"),
                            (head(node, "GET http://other.example/topics", "Connection: close"), "403")]:
        assert re.findall(r"HTTP/1.1 (\d+)", responses(request + head(node, "GET /livez"))) == [status], request
    assert responses(head(node, "GET /topics"), half_close=True).startswith("HTTP/1.1 200")
    old = responses(head(node, "GET /topics/t/search", "Accept: text/event-stream").replace(b"HTTP/1.1", b"HTTP/1.0"))
    assert "chunked" not in old and "\r\n\r\n: open\n\nevent: end\n" in old and old.endswith("}\n\n"), old


def test_routes_arguments_and_bad_input():
    with api_node() as node:
        check_routing(node.api)
        check_arguments(node.api)
        check_that_a_wrong_dry_run_changes_nothing(node.api)
        check_framing(node)
        check_rare_forms(node)
        assert "http-failed" not in node.log()


def test_a_slow_body_gets_408():
    with api_node("--set", "http.api.request.read.timeout.ms=200") as node:
        for request in (head(node, "POST /topics", JSON, "Content-Length: 100") + b'{"name"',
                        head(node, "POST /topics", JSON, "Transfer-Encoding: chunked") + b"1\r\n{\r\n"):
            status, body = raw(node, request)
            assert status == 408 and "http.api.request.read.timeout.ms" in body, body
        assert node.api.get("/topics")["total"] == 0


def test_bodies_have_a_limit_each_and_together():
    limit = 100_000
    with api_node("--set", f"http.api.request.max.bytes={limit}", "--set", "http.api.request.read.timeout.ms=600000") as node:
        def create(size):
            return node.api.request("POST", "/topics", b'{"name": "a"}'.ljust(size), dry_run=True)

        assert create(limit).status == 200
        for size in limit + 1, 4_000_000:
            assert "http.api.request.max.bytes" in problem(create(size), 413, str(limit))["hint"]
        assert raw(node, head(node, "POST /topics", JSON, f"Content-Length: {1 << 40}", "Expect: 100-continue"))[0] == 413
        assert raw(node, head(node, "POST /topics", JSON, "Transfer-Encoding: chunked") + b"ffffffff\r\n" + b" " * (limit + 1))[0] == 413

        with contextlib.ExitStack() as stack:
            # Bodies of this size are never refused, so the 13 of them stay, and use up the budget.
            for _ in range(13):
                stack.enter_context(connect(node)).sendall(head(node, "POST /topics", JSON, f"Content-Length: {limit}") + b" " * 30_000)
            assert eventually(lambda: create(limit).status == 429, 60)
            assert create(limit).headers["Retry-After"] and create(100).status == 200
        assert eventually(lambda: create(limit).status == 200, 60)


def test_the_pages_of_other_sites_are_refused():
    with api_node("--set", "http.api.allowed.hosts=MQ.example", "--set", "http.api.allowed.origins=https://proxy.example") as node:
        def status(path="/topics", **headers):
            return node.api.request("GET", path, headers=headers).status

        port = node.http.split(":")[1]
        for host in f"localhost:{port}", "LOCALHOST", f"[::1]:{port}", "[::1]", "mq.example", "mq.example:443":
            assert status(Host=host) == status(Host=host, Origin=f"http://{host}") == 200, host
        for host in f"other.example:{port}", "localhost.other.example", "127.0.0.1.other.example", "localhost:1@other.example", "":
            assert [status(path, Host=host) for path in ("/topics", "/session", "/console/", "/openapi.json")] == [403] * 4, host
            assert [status(path, Host=host, Origin="null") for path in ("/livez", "/readyz", "/metrics")] == [200] * 3, host
        assert status(Origin="https://proxy.example") == 200
        for origin in "http://other.example", "null", "http://127.0.0.1:1", "http://proxy.example", f"http://{node.http}.other.example":
            refused = node.api.request("POST", "/topics", {"name": "t"}, {"Origin": origin})
            assert problem(refused, 403, "Origin") and "Access-Control-Allow-Origin" not in refused.headers
        assert node.api.get("/topics")["total"] == 0


def test_the_files_of_the_console():
    with api_node() as node:
        for path in "/", "/console":
            moved = node.api.request("GET", path)
            assert (moved.status, moved.headers["Location"]) == (302, "console/")
        page = node.api.request("GET", "/console/")
        policy = page.headers["Content-Security-Policy"]
        assert "script-src 'self';" in policy and "unsafe" not in policy and page.headers["X-Content-Type-Options"] == "nosniff"
        script = "/console/" + re.search(r'<script[^>]* src="(?:\./)?([^"]+)"', page.body.decode())[1]
        plain, packed = node.api.request("GET", script), node.api.request("GET", script, headers={"Accept-Encoding": "br, gzip"})
        assert packed.headers["Content-Encoding"] == "gzip" and gzip.decompress(packed.body) == plain.body
        assert node.api.request("GET", script, headers={"Accept-Encoding": "gzip;q=0"}).body == plain.body
        assert node.api.request("GET", script, headers={"If-None-Match": plain.headers["ETag"]}).status == 304
        assert node.api.request("GET", script, headers={"If-None-Match": page.headers["ETag"]}).status == 200


@contextlib.contextmanager
def tail(api, **headers):
    with contextlib.closing(api.connect()) as connection:
        with contextlib.closing(api.send(connection, "GET", "/topics/t/records", None, {"Accept": "text/event-stream", **headers}, {})) as response:
            yield response


def next_record(response):
    return next(data["value"] for event, data in server_sent_events(response) if event == "record")


def test_streams_resume_have_a_bound_and_end_with_their_client_or_broker():
    with api_node() as node:
        api = node.api
        problem(api.request("GET", "/topics/t/records", headers={"Accept": "text/event-stream"}), 404)
        api.post("/topics", {"name": "t"})
        with tail(api) as first:
            assert first.headers["Content-Type"] == "text/event-stream"
            last_id = next(line for line in first if line.startswith(b"id: "))[4:].strip().decode()
        api.post("/topics/t/records", {"value": "missed"})
        with tail(api, **{"Last-Event-ID": last_id}) as resumed:
            assert next_record(resumed) == "missed"
        with api.events("/topics/t/search", grep="missed") as events:
            event, result = list(events)[-1]
            assert (event, result["hits"]) == ("end", 1)

        for _ in range(2):  # the second round needs the places of the first, whose streams were quiet when they closed
            with contextlib.ExitStack() as stack:
                for _ in range(64):
                    assert eventually(lambda stack=stack: stack.enter_context(tail(api)).status == 200, 10, 0.2)
                problem(api.request("GET", "/topics/t/records", headers={"Accept": "text/event-stream"}), 429, "64 open streams")
                assert api.request("GET", "/metrics").status == 200 and api.get("/topics/t")["name"] == "t"

        with contextlib.ExitStack() as stack:
            last = eventually(lambda: (response := stack.enter_context(tail(api))).status == 200 and response, 10, 0.2)
            assert node.stop() == 0
            event, told = list(server_sent_events(last))[-1]
            assert (event, told["error"]) == ("error", "BROKER_NOT_AVAILABLE")


def a_quiet_stream_outlives_the_limit_of_a_connection():
    """Takes 75 s, so only `./dev test long` runs it."""
    with api_node() as node:
        node.api.post("/topics", {"name": "t"})
        with tail(node.api) as stream:
            for _ in range(5):
                assert next(line for line in stream if line == b": keep-alive\n")
            node.api.post("/topics/t/records", {"value": "late"})
            assert next_record(stream) == "late"
