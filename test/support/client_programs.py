"""Builds a test's own program against the real client libraries, beside the mq binary. Each function returns its command."""
import functools
import pathlib
import subprocess

from support.bench.brokers import artifact_jars
from support.node import MQ, ROOT
from support.pypi import environment_with

BUILT = pathlib.Path(MQ).resolve().parent / "routine-applications"
GO_MODULE = ROOT / "test/routine/go"  # it pins the libraries


@functools.cache
def java_program(source):
    classes = f"{BUILT}:{artifact_jars('kafka-streams')}/*"
    subprocess.run(["javac", "-proc:none", "-cp", classes, "-d", BUILT, source], check=True, timeout=300)
    return ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=.", "-Dlog4j2.level=WARN", "-cp", classes,
            source.stem]


@functools.cache
def python_program(source):
    return [environment_with("routine", ["confluent-kafka==2.17.0", "aiokafka==0.15.0"]) / "bin/python", source]


@functools.cache
def go_program(source):
    program = BUILT / f"go-{source.stem}"
    subprocess.run(["go", "build", "-o", program, source], cwd=GO_MODULE, check=True, timeout=900)
    return [program]
