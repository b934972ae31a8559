"""The schema decoder against a real registry: Apicurio, from Maven Central. It needs Java, so it is in the suite `long`."""
import contextlib
import pathlib
import subprocess

from support.node import MQ, Node, free_port
from support.plugins import directory, run
from support.schemas import SHOWN, Serializers, consume, framed, store, values_of
from support.wire import eventually

VERSION = "2.3.1.Final"


@contextlib.contextmanager
def apicurio():
    """The URL of its API that is compatible with Confluent's."""
    downloads, home, port = pathlib.Path(MQ).resolve().parent / "apicurio", directory(), free_port()
    archive, log = downloads / f"apicurio-registry-app-{VERSION}-all.tar.gz", home / "log"
    if not archive.exists():
        run("mvn", "-q", "-B", "dependency:copy", f"-Dartifact=io.apicurio:apicurio-registry-app:{VERSION}:tar.gz:all",
            f"-DoutputDirectory={downloads}", cwd=home)
    run("tar", "xf", archive, cwd=home)
    command = ["java", "-XX:TieredStopAtLevel=1", "-Dquarkus.http.host=127.0.0.1", f"-Dquarkus.http.port={port}", "-jar",
               f"apicurio-registry-app-{VERSION}-runner.jar"]
    with log.open("w") as output, subprocess.Popen(command, cwd=home, stdout=output, stderr=output) as server:
        try:
            assert eventually(lambda: "Listening on" in log.read_text(), 300, 0.5), log.read_text()
            yield f"http://127.0.0.1:{port}/apis/ccompat/v6"
        finally:
            server.kill()


def test_schemas_and_references_come_from_apicurio():
    with apicurio() as url, Node() as node:
        writers = Serializers(url, timeout=120)
        store(node, "t", [writers.avro(), writers.protobuf(), writers.json(), framed(999, b"")])
        *records, unknown = consume(node, "t", f"registry.url={url}", code=1)
        assert [record["decoded"]["value"]["error"] for record in records] == [None] * 3, records
        assert values_of(records) == list(SHOWN.values()), records
        assert "does not have /schemas/ids/999" in unknown["decoded"]["value"]["error"], unknown
        # The registry's 404 for a wrong path says nothing about the record.
        skipping = node.mq("consume", "t", "-e", "--on-error", "skip", "--decode", "schema", f"--set=registry.url={url}/wrong", check=False)
        assert "cannot be decoded now" in skipping.stderr, skipping
