"""Record decoders: the plugin schema-decoder in the commands and the API, and the host's rules for any decoder."""
import concurrent.futures
import datetime
import decimal
import json

from support.api import api_cluster, api_node
from support.certificates import Authority
from support.node import MQ, Node
from support.plugins import changed, compiled, directory, loading, run
from support.records import varint
from support.schemas import (CUSTOMER, ID, ORDER, PROTOS, SHOWN, Serializers, avro_record, bytes_of, consume, decoder_settings, framed,
                             logical, registry, store, values_of)
from support.wire import eventually


def errors_of(records):
    return [record["decoded"]["value"]["error"] for record in records]


def read(node, topic, **query):
    """All records of a topic, decoded by the API."""
    records = []
    for _ in range(100):
        page = node.api.get(f"/topics/{topic}/records", decode="true", **query)
        records += page["records"]
        if page["at_end"]:
            return records
        query["cursor"] = page["cursor"]
    raise AssertionError(page)


def folder_with(files):
    folder = directory()
    for name, content in files.items():
        (folder / name).write_text(content if isinstance(content, str) else json.dumps(content))
    return folder


def test_three_formats_decode_exactly_with_one_request_for_each_schema():
    with registry() as server, api_node(*decoder_settings(f"registry.url={server.url}")) as node:
        writers = Serializers(server.url)
        values, key = [writers.avro(), writers.protobuf(), writers.json()] * 200, writers.any_avro({"type": "string"}, "k")
        store(node, "t", values, key)
        assert values_of(consume(node, "t", f"registry.url={server.url}")) == list(SHOWN.values()) * 200
        assert list(server.requests.values()) == [1] * 5, server.requests

        server.requests.clear()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for records in pool.map(lambda _: read(node, "t", limit=1000), range(3)):
                assert values_of(records) == list(SHOWN.values()) * 200 and {record["key"] for record in records} == {'"k"'}
        assert list(server.requests.values()) == [1] * 6, server.requests
        assert records[0]["decoded"]["value"] == {"decoder": "schema", "schema_id": values[0][4], "error": None}
        assert [bytes_of(record["value"]) for record in node.api.get("/topics/t/records", limit=3)["records"]] == values[:3]

        config = folder_with({"mq.toml": f'[plugins.schema-decoder]\n"registry.url" = "{server.url}"\n'}) / "mq.toml"
        for wanted, count in (ID, "400\n"), (ID - 1, "0\n"):
            options = "--decode", "k=schema,v=schema", f"--config={config}", "--key", '"k"', "--jq-lite", f".id={wanted}"
            assert node.mq("consume", "t", "--count", *options, check=False).stdout == count

        files = folder_with({f"{values[0][4]}.avsc": ORDER, "shop.Customer.avsc": CUSTOMER, f"{values[2][4]}.json": {},
                             f"{values[1][4]}.proto": PROTOS["order.proto"], "customer.proto": PROTOS["customer.proto"]})
        assert values_of(consume(node, "t", f"schema.dir={files}")) == list(SHOWN.values()) * 200
        (files / "customer.proto").write_text(("// a comment\n" + PROTOS["customer.proto"]).replace("\n", "\r"), encoding="utf-8-sig")
        assert values_of(consume(node, "t", f"schema.dir={files}")) == list(SHOWN.values()) * 200
        (files / "customer.proto").write_text(PROTOS["customer.proto"], encoding="utf-16")
        refused = node.mq("consume", "t", "-n", "2", "-o", "start", "--decode", "schema", f"--set=schema.dir={files}", check=False, text=False)
        assert b"save it as UTF-8" in refused.stderr, refused
        (files / "sample").write_bytes(values[0])
        run(MQ, "plugin", "check", "schema-decoder", f"--set=schema.dir={files}", "--sample", files / "sample")
        run(MQ, "plugin", "check", "schema-decoder", "--sample", files / "sample", code=1)
    assert not [name for name in ("avro", "protobuf") if name in run("ldd", MQ).stdout]


def test_avro_values_at_their_boundaries():
    cases = [
        ("long", -2**63, -2**63), ("float", 0.1, 0.1), ("double", float("-inf"), "-Infinity"), ("boolean", True, True),
        ("bytes", b"\xff\0", "/wA="), (["null", "int"], 5, 5), (["null", "int", CUSTOMER], None, None),
        (["int", CUSTOMER], {"name": "", "city": "Ys"}, {"shop.Customer": {"name": "", "city": "Ys"}}),
        (logical("bytes", "decimal", precision=9, scale=5), decimal.Decimal("-0.00128"), "-0.00128"),
        (logical("fixed", "decimal", precision=4, size=3) | {"name": "F"}, decimal.Decimal(0), "0"),
        (logical("int", "date"), datetime.date.min, "0001-01-01"), (logical("int", "date"), 2**31 - 1, 2**31 - 1),
        (logical("int", "time-millis"), 86_399_999, "23:59:59.999"), (logical("long", "time-micros"), -1, -1),
        (logical("long", "timestamp-millis"), -2**63, -2**63), (logical("long", "unheard-of"), 1, 1),
        (logical("long", "local-timestamp-nanos"), ID, "2262-04-11T23:47:16.854775807"),
    ]
    with registry() as server, Node() as node:
        writers = Serializers(server.url)
        store(node, "t", [writers.any_avro(avro_record("R", v=kind), {"v": value}) for kind, value, _ in cases] + [writers.any_avro({"type": "bytes"}, b"a")])
        shown = values_of(consume(node, "t", f"registry.url={server.url}"))
        assert shown == [{"v": expected} for _, _, expected in cases] + ["YQ=="], shown


def test_protobuf_types_with_a_form_of_their_own():
    imports = "google/protobuf/duration", "google/protobuf/struct", "google/protobuf/wrappers", "confluent/type/decimal", "confluent/meta"
    files = folder_with({"1.proto": 'syntax = "proto3";' + "".join(f'import "{name}.proto";' for name in imports) + """message M {
        confluent.type.Decimal d = 1 [(confluent.field_meta) = {doc: "price"}]; google.protobuf.Duration u = 2;
        google.protobuf.Value v = 3; google.protobuf.BoolValue b = 4; }"""})
    with Node() as node:
        store(node, "t", [framed(1, bytes.fromhex("00 0a050a01ff1802 120408021001 1a0632040a020800 2200 4801"))])
        shown = values_of(consume(node, "t", f"schema.dir={files}"))
        assert shown == [{"d": "-0.01", "u": "2.000000001s", "v": [None], "b": False, "@unknown": "SAE="}], shown


def test_a_protobuf_map_keeps_the_last_value_of_a_key():
    files = folder_with({"1.proto": 'syntax = "proto3"; message M { map<string, int32> s = 1; map<int32, int32> n = 2; }'})
    with Node() as node:
        store(node, "t", [framed(1, bytes.fromhex("00 0a050a01611001 0a050a01621002 0a050a01611003 120408001004 12021005"))])
        [record] = consume(node, "t", f"schema.dir={files}")
        assert record["value"] == '{"s":{"a":3,"b":2},"n":{"0":5}}', record


def test_protobuf_is_read_as_registries_serve_it():
    entry = "message {} {{ option map_entry = true; string key = 1; int32 value = 2; }}".format
    served = {  # a message's body: the record's indexes and fields, and its JSON
        f"repeated .M.SEntry s = 1; {entry('SEntry')}": ("00 0a050a01611001", {"s": {"a": 1}}),
        f"repeated Pair s = 1; {entry('Pair')}": ("00 0a050a01611001", {"s": {"a": 1}}),
        "repeated P s = 1; message P { option map_entry = false; string key = 1; int32 value = 2; }":
            ("00 0a050a01611001", {"s": [{"key": "a", "value": 1}]}),
        "repeated P s = 1; message P { option map_entry = true; P key = 1; int32 value = 2; }": ("00 0a021001", {"s": [{"value": 1}]}),
        'reserved 2, "b"; reserved 1; option (x) = [1, 2]; /* /* */ int32 a = 1 [(r).p = "^\\d+$;]", (l) = {in: [1]}];': ("00 0807", {"a": 7}),
        "int32 user_name = 1; int32 username = 2; int32 N = 3; message N {}": ("00 1007", {"user_name": 0, "username": 7, "N": 0}),
        "enum A { NONE = 0; extend = 1; } enum B { NONE = 0; B_NONE = 1; } A a = 1; B b = 2;": ("00 0801 1001", {"a": "extend", "b": "B_NONE"}),
        "map<string, int32> m = 1; message A { int32 a = 1; } message B { int32 b = 1; }": ("040000 0807", {"a": 7}),
        "map<string, int32> m = 1; message B { int32 b = 1; }": ("040002 0807", {"b": 7}),
        f"repeated MEntry m = 1; {entry('MEntry')} message A {{ int32 a = 1; }} message B {{ int32 b = 1; }}": ("040002 0807", {"a": 7}),
        "google.type.Interval i = 1; google.type.DayOfWeek d = 2; confluent.type.Variant v = 3; confluent.type.Decimal n = 4;":
            ("00 0a020a00 1007 1a03120161 22030a0105",
             {"i": {"start_time": "1970-01-01T00:00:00Z"}, "d": "SUNDAY", "v": {"metadata": "", "value": "YQ=="}, "n": "5"}),
    }
    google = ("calendar_period color date datetime dayofweek decimal expr fraction interval latlng localized_text money month phone_number "
              "postal_address quaternion timeofday").split()
    imports = [f"google/type/{name}" for name in google] + ["confluent/meta", "confluent/type/variant", "confluent/types/decimal"]
    head = 'syntax = "proto3";' + "".join(f'import "{name}.proto";' for name in imports) + "service S { rpc R (M) returns (M) {} }"
    files = folder_with({f"{number}.proto": f"{head} message M {{ {body} }}" for number, body in enumerate(served, 1)})
    with Node() as node:
        store(node, "t", [framed(number, bytes.fromhex(data)) for number, (data, _) in enumerate(served.values(), 1)])
        assert values_of(consume(node, "t", f"schema.dir={files}")) == [shown for _, shown in served.values()]
        for number, body in (1, "reserved 2\n int32 a = 1 }"), (2, "int32 a = 1;\n\n int32 = 2;"), (3, "Absent a_b = 1;"):
            (files / f"{number}.proto").write_text(f"{head} message M {{ {body} }}")
        errors = errors_of(consume(node, "t", f"schema.dir={files}", code=1))
        assert "not valid Protobuf" in errors[0] and "line 3:" in errors[1] and "M.a_b: " in errors[2], errors


def test_avro_with_comments_long_lists_big_decimals_and_durations():
    files = folder_with({"1.avsc": '/* a licence */ {"type": "record", "name": "L", // a list\n"fields": [{"name": "next", "type": ["null", "L"]}]}',
                         "2.avsc": avro_record("R", n=logical("bytes", "big-decimal"), d=logical("fixed", "duration", size=12) | {"name": "D"})})
    with Node() as node:
        store(node, "t", [framed(1, b"\2" * 98 + b"\0"), framed(2, bytes.fromhex("08 04cfc7 04 01000000 02000000 bb0b0000"))])
        linked, numbers = consume(node, "t", f"schema.dir={files}")
        assert linked["value"] == '{"next":' * 99 + "null" + "}" * 99
        assert json.loads(numbers["value"]) == {"n": "-123.45", "d": "P1M2DT3.003S"}


def test_an_id_and_its_references_are_read_in_the_context_of_the_subject():
    def document(subject, schema, *references):
        return {"subject": subject, "schema": json.dumps(schema), "references": [{"name": name, "subject": name, "version": 1} for name in references]}

    with registry() as server, api_node(*decoder_settings(f"registry.url={server.url}")) as node:
        server.documents = {
            "/schemas/ids/1": document("other", avro_record("R", default="int")),
            "/schemas/ids/1?subject=eu-key": document(":.keys:eu-key", avro_record("R", key="int")),
            "/schemas/ids/1?subject=eu-value": document(":.eu:eu-value", avro_record("R", value="Part"), "Part"),
            "/subjects/Part/versions/1": document("Part", avro_record("Part", wrong="int")),
            "/subjects/%3A.eu%3APart/versions/1": document(":.eu:Part", avro_record("Part", part="Leaf"), "Leaf"),
            "/subjects/%3A.eu%3ALeaf/versions/1": document(":.eu:Leaf", avro_record("Leaf", leaf="int")),
            "/contexts/.eu/schemas/ids/1": document(":.eu:other", avro_record("R", named="int")),
            "/contexts/.eu/schemas/ids/1?subject=plain-value": None}
        for topic in "plain", "eu":
            store(node, topic, [framed(1, b"\2")], framed(1, b"\2"))
        expected = [('{"default":1}',) * 2, ('{"key":1}', '{"value":{"part":{"leaf":1}}}')]
        printed = node.mq("consume", "plain", "eu", "-e", "-J", "--decode", "k=schema,v=schema", f"--set=registry.url={server.url}").stdout
        for records in read(node, "plain") + read(node, "eu"), map(json.loads, printed.splitlines()):
            assert sorted((record["key"], record["value"]) for record in records) == expected
        assert values_of(consume(node, "plain", f"registry.url={server.url}/contexts/.eu")) == [{"named": 1}]


def test_only_the_registrys_own_answer_lets_a_record_be_skipped():
    with registry() as server, Node("--set", "group.initial.rebalance.delay.ms=0") as node:
        server.documents["/schemas/ids/1"] = {"schema": '"int"'}
        store(node, "t", [framed(1, b"\2"), framed(2, b"\2")])
        command = "consume", "t", "-e", "-g", "g", "--on-error", "skip", "--decode", "schema", f"--set=registry.url={server.url}"
        for server.instead in ((404, b"404 page not found"), (404, {"error_code": 404}), (404, {"error_code": "40403"}), (404, [40403]),
                               (500, {"error_code": 40403}), (200, b"<html>Log in</html>"), (200, b"[" * 1000), (200, {})):
            result = node.mq(*command, check=False)
            assert result.returncode == 1 and "cannot be decoded now" in result.stderr, (server.instead, result)
        server.instead = None
        assert node.mq(*command[:-1], check=False).returncode == 2
        result = node.mq(*command, check=False)
        assert result.stdout == "1\n" and "1 record was skipped" in result.stderr, result


def test_a_schema_that_does_not_compile_stops_a_group_and_is_no_failure_of_a_broker():
    def protobuf(text):
        return {"schemaType": "PROTOBUF", "schema": text}
    unusable = [protobuf('edition = "2023"; message M { int32 a = 1; }'),
                protobuf('syntax = "proto3"; import "google/rpc/status.proto"; message M { google.rpc.Status s = 2; }'),
                {"schema": '{"type":"record","name":"R","fields":[{"name":"a","type":"double","default":NaN}]}'},
                {"schemaType": "XML", "schema": "<a/>"}, {"schema": '"int"' + " " * (2 << 20)}]
    quick = "--set", "offsets.topic.num.partitions=1", "--set", "group.share.assignment.interval.ms=0"
    with registry() as server, api_node(*quick, *decoder_settings(f"registry.url={server.url}")) as node:
        def attempt(topic, *words):
            return node.mq("consume", topic, "-e", "--decode", "schema", f"--set=registry.url={server.url}", *words, check=False)
        skipping = "-g", "g", "--protocol", "consumer", "--on-error", "skip"
        for number, document in enumerate(unusable, 1):
            server.documents[f"/schemas/ids/{number}"] = document
            store(node, f"t{number}", [framed(number, b"\0\x08\x01")])
            result = attempt(f"t{number}", *skipping)
            assert result.returncode == 1 and f"cannot use schema {number}; put" in result.stderr, result
            assert errors_of(read(node, f"t{number}"))[0]
        assert node.api.items("/plugins", contains="schema")[0]["state"] == "ok"

        assert "cannot use schema 1" in attempt("t1", "--share", "s").stderr
        assert node.mq("consume", "t1", "-e", "--share", "s", "--exec", "echo $MQ_DELIVERY_COUNT").stdout == "1\n"
        files = folder_with({"1.proto": 'syntax = "proto3"; message M { int32 a = 1; }'})
        assert attempt("t1", *skipping, f"--set=schema.dir={files}").stdout == '{"a":1}\n'
        assert "1 record was skipped" in attempt("t2", *skipping, "--set=unusable.schema=refuse").stderr


def test_bad_records_and_schemas_are_shown_as_bytes_with_the_reason():
    wide = "".join(f"optional int64 f{number} = {number};" for number in range(2, 2000))
    chain = "".join(f"message M{number} {{ optional M{number + 1} m = 1; }}" for number in range(3000))
    files = folder_with({
        "1.avsc": '"string"', "2.avsc": avro_record("L", next=["null", "L"]), "3.avsc": {"type": "array", "items": "null"},
        "4.avsc": {"type": "array", "items": avro_record("R", **{"n" * 100_000: "null"})}, "5.json": {},
        "6.proto": f"message M {{ repeated M m = 1; {wide} }}", "7.proto": "message M {" * 50_000, "8.avsc": "[" * 100_000,
        "9.proto": 'import "9.proto";', "10.avsc": '"Missing"', "11.proto": chain, "12.avsc": {"type": "record"}})
    (files / "13.proto").write_text(f'import "../{files.name}/6.proto"; message N {{ optional M m = 1; }}')
    cases = [
        (1, varint(2**62), "ends inside"), (1, varint(-1), "negative"), (1, b"\xff" * 11, "64 bits"), (1, b"\2\xff", "UTF-8"),
        (1, b"\0\0", "only 1 of 2"), (2, b"\2" * 100_000, "deeper"), (2, b"\4", "index 2"), (3, varint(2**62), "longer than"),
        (4, varint(1000) + b"\0", "longer than"), (5, b"[" * 100_000, "deeper"), (5, b"1\0x", "not valid JSON"),
        (6, b"\0" + b"\x0a\0" * 100_000, "memory"), (6, b"\0" + b"\x0b" * 100_000, "deeper"), (6, b"\2\2", "no message with index 1"),
        (6, b"\0\x0a\5", "not a valid M"), (7, b"\0", "deeper"), (8, b"", "deeper"), (9, b"\0", "imports itself"), (10, b"", "Missing"),
        (11, b"\0", "message types"), (12, b"", "'name'"), (13, b"\0", "missing imports"), (99, b"", "no file 99.avsc"),
    ]
    with api_node(*decoder_settings(f"schema.dir={files}")) as node:
        store(node, "t", [framed(number, payload) for number, payload, _ in cases] + [framed(1, b"\4ok"), b"text", None])
        for *records, good, text, tombstone in read(node, "t"), consume(node, "t", f"schema.dir={files}", code=1):
            assert (good["value"], text["value"], tombstone["value"]) == ('"ok"', "text", None)
            for record, (number, payload, reason) in zip(records, cases, strict=True):
                note = record["decoded"]["value"]
                assert note["schema_id"] == number and reason in note["error"], (reason, note)
                assert bytes_of(record["value"]) == framed(number, payload)
        assert node.api.get("/topics/t/search", decode="true", grep="^.ok", timeout_ms=20_000)["undecoded_records"] == len(cases)
        assert node.api.items("/plugins", contains="schema")[0]["state"] == "ok"

        skip = ["--on-error", "skip"]
        for options, printed in (([*skip, "--set=unusable.schema=refuse"], '"ok"\n\n'), (skip, ""), (["--on-error", "stop"], ""),
                                 (["-g", "g"], "")):
            result = node.mq("consume", "t", "-e", "--decode", "schema", f"--set=schema.dir={files}", *options, check=False)
            assert (result.returncode, result.stdout) == (1, printed) and "schema id 1" in result.stderr, result


def test_a_registry_with_tls_and_a_password():
    authority = Authority(directory())
    with registry(authority.issue(), "ann:s3cret") as server, Node("--set", "group.initial.rebalance.delay.ms=0") as node:
        server.documents["/schemas/ids/1"] = {"schema": '"int"'}
        store(node, "t", [framed(1, b"\2")])
        url, ca, login = f"registry.url={server.url}", f"ca.file={authority.path}", ["registry.user=ann", "registry.password=s3cret"]
        assert values_of(consume(node, "t", url, ca, *login)) == [1]
        for settings, advice in ([url, *login], "ca.file in [plugins.schema-decoder]"), ([url, ca], "registry.password"), ([], "registry.url"):
            assert advice in errors_of(consume(node, "t", *settings, code=1))[0]
        command = "consume", "t", "-e", "-g", "g", "--on-error", "skip", "--decode", "schema", f"--set={url}", f"--set={ca}"
        assert "cannot be decoded now" in node.mq(*command, check=False).stderr
        assert node.mq(*command, *(f"--set={setting}" for setting in login)).stdout == "1\n"
        for setting in url.replace("//", "//ann:s3cret@"), "registry.ulr=x", "retry.ms=-1", "unusable.schema=x", "schema.dir=absent", login[1]:
            result = node.mq("consume", "t", "-e", "--decode", "schema", "--set", setting, check=False)
            assert result.returncode == 2 and setting.partition("=")[0] in result.stderr and "s3cret" not in result.stderr, result


def test_a_hung_registry_delays_only_the_records_that_need_it():
    with registry() as server, api_node(*decoder_settings(f"registry.url={server.url}", "retry.ms=0")) as node:
        server.documents = {f"/schemas/ids/{number}": {"schema": '"int"'} for number in range(1, 50)}
        store(node, "known", [framed(1, b"\2")])
        store(node, "new", [framed(2, b"\4")])
        store(node, "many", [framed(number, b"\4") for number in range(3, 50)])
        assert values_of(read(node, "known")) == [1]
        server.responsive.clear()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            command = pool.submit(consume, node, "many", f"registry.url={server.url}", "retry.ms=600000", code=1)

            def overtakes():
                before = server.requests["/schemas/ids/2"]
                waiting = pool.submit(node.api.get, "/topics/new/search", decode="true", grep="")
                assert eventually(lambda: server.requests["/schemas/ids/2"] > before, 60)
                hits = [node.api.get("/topics/known/search", decode="true", grep="1")["hits"] for _ in range(3)]
                is_first = not waiting.done()
                assert hits == [1] * 3 and server.url in errors_of(waiting.result()["records"])[0]
                return is_first

            assert eventually(overtakes, 60)
            assert all(server.url in error for error in errors_of(command.result()))
        assert len(server.requests) == 3, server.requests
        assert node.api.items("/plugins", contains="schema")[0]["state"] == "failing"
        server.responsive.set()
        assert values_of(read(node, "new")) == [2]


def test_every_broker_finds_and_follows_decoded_records():
    with registry() as server, api_cluster(*decoder_settings(f"registry.url={server.url}")) as cluster:
        writers = Serializers(server.url)
        store(cluster[1], "t", [writers.avro(name) for name in ("Ann", "Bob", "Cy")])
        for node in cluster.nodes.values():
            def offsets(node=node):
                found = node.api.request("GET", "/topics/t/search", decode="true", field=".customer.name=Bob")
                return found.status == 200 and [record["offset"] for record in found.json["records"]]
            assert eventually(lambda: offsets() == [1], 60)
        with cluster[2].api.events("/topics/t/records", decode="true", offset=3) as events:
            store(cluster[1], "t", [writers.json()])
            assert next(json.loads(data["value"]) for name, data in events if name == "record") == SHOWN["json"]


LENGTHS = r"""
#include <mq/plugin.h>
#include <stdio.h>
#include <unistd.h>
static mq_status decode(void* state, mq_call* call, const mq_encoded* in, mq_decoded* out) {
  static char filler[1 << 20];
  char text[300];
  if (in->length == 3) while (out->write(out, filler, sizeof filler) == MQ_OK) {}
  if (in->length == 7) return out->needs_wait = 1, MQ_TRY_AGAIN;
  return out->write(out, text, snprintf(text, sizeof text, "[\"%s\",%d,%zu]", in->topic, in->is_key, in->length));
}
static const mq_record_decoder decoder = {.size = sizeof decoder, .name = "lengths", .decode = decode};
static const mq_plugin plugin = {.size = sizeof plugin, .name = "mine", .version = "1", .record_decoder = &decoder};
MQ_PLUGIN(plugin);
"""


def test_a_decoder_of_another_author():
    plugin = compiled(LENGTHS)
    run(MQ, "plugin", "check", plugin)
    for old, new, finding in ("%zu]", "%zu", "not one line of JSON"), ("char text[300];", "char text[300]; pause();", "hung"):
        assert finding in run(MQ, "plugin", "check", compiled(changed(LENGTHS, old, new)), "--timeout", "2s", code=1).stdout
    with api_node(*loading(plugin)) as node:
        store(node, "t", [b"ab", b"big", b"waiting"], b"k")
        good, *bad = read(node, "t")
        assert (good["key"], good["value"]) == ('["t",1,1]', '["t",0,2]')
        assert "longer than" in errors_of(bad)[0] and "failed temporarily" in errors_of(bad)[1], bad
        assert node.mq("consume", "t", "-n1", "--decode", "lengths", f"--plugin-dir={plugin.parent}").stdout == '["t",0,2]\n'
