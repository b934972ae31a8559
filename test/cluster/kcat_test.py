"""mq under the name kcat beside the real one, on the same broker: the same exit code, stdout and records."""
import json
import os
import re
import shlex
import subprocess

from support.node import MQ, Node, free_port
from support.wire import eventually


def complaints(ran):
    """Without the random instance id, which librdkafka 2.5 and later logs for a broker that offers telemetry."""
    return re.sub(rb"%6\|[\d.]+\|GETSUBSCRIPTIONS\|.*\n", b"", ran.stderr)


class Pair(Node):
    """{} in a command line is "real" for the one and "ours" for the other."""

    def __init__(self):
        super().__init__("--set", "group.initial.rebalance.delay.ms=0", "--set", "auto.create.topics.enable=false")
        for name in ("kcat", "kafkacat"):
            (self.base / name).symlink_to(MQ)
        (self.base / ".config").mkdir()
        (self.base / ".config/kcat.conf").write_text(f"# a comment\nbootstrap.servers={self.address}\n fetch.wait.max.ms=5\n")
        self.wrong = []

    def run(self, who, line, input=b""):
        return subprocess.run(["kcat" if who == "real" else self.base / "kcat", *shlex.split(line.replace("{}", who))], input=input,
                              capture_output=True, timeout=60, cwd=self.base, env=dict(os.environ, HOME=str(self.base)))

    def same(self, line, input=b"", code=0, seen=lambda who, ran: ran.stdout):
        real, ours = [(ran.returncode, seen(who, ran)) for who in ("real", "ours") for ran in [self.run(who, line, input)]]
        if real != ours or real[0] != code:
            self.wrong.append(f"{line}\n  real {real!r:.1500}\n  ours {ours!r:.1500}")
        return real[1]

    def fill(self):
        self.mq("topic", "create", "t", "-p", "2", "-c", "retention.ms=-1")
        records = [{"key": "key1", "value": "12345678", "headers": [["a", "1"], ["a", None], ["b", ""]]}, {"value": None},
                   {"key": "", "value": ""}, {"key": "é€", "value": "".join(map(chr, range(128)))}, {"value": "x"}]
        self.mq("produce", "t", "-p", "0", "-J", input="\n".join(json.dumps(dict(r, ts=1000 * (i + 1))) for i, r in enumerate(records)))

    def __exit__(self, *_):
        self.close()
        assert not self.wrong, "\n".join(self.wrong)


def test_consuming():
    with Pair() as pair:
        pair.fill()
        for flags in ("", "-Z", "-K:", "-ZK '\\t' -D '\\x7c\\n'", "-D ''", "-O", "-OK:", "-u -c2", "-c0", "-J", "-JZ -D ';'", "-J -K:", "-o 3", "-o-2",
                      "-o end", "-o beginning", "-o 99", "-p 1", "-o s@2500", "-o s@2000 -o e@4000", "-o s@9000",
                      r"-f '%t %p %o %T %K %k %S %R %s{hex} %h %%\r\n'", r"-Z -f '%k %s %h\x41\n'", r"-f '\q\\n%o'", "-K: -f %o",
                      "-c1 -s '>hH i$'", "-c1 -K: -s 'key=<I' -s value=cbBs", "-c1 -s value=q", "-c1 -s '<Q'", "-c2 -Z -s i", "-c1 -J -s i"):
            pair.same(f"-C -t t -e {flags}")
        pair.same("-Ce -t t -p 0", seen=lambda who, ran: complaints(ran))
        pair.same("-Cqe -t t", seen=lambda who, ran: complaints(ran))
        for flags in ("-s i", "-s 'b$'", "-s z", "-f %z", "-f %", "-p 7", "-t nowhere", "word", "-X no=such", "-F missing", "-s avro"):
            pair.same(f"-C -t t -e {flags}", code=1)


def test_groups_and_stored_offsets():
    with Pair() as pair:
        pair.fill()
        for mode in ("-G a{} t", "-G b{} '^t$' -X partition.assignment.strategy=cooperative-sticky", "-C -t t -p 0 -o stored -X group.id=c{}"):
            line = f"{mode} -X topic.auto.offset.reset=earliest -f %o"
            assert pair.same(f"{line} -c 2") + pair.same(f"{line} -e") == b"01234"
        pair.same("-G a{} -o beginning -e -J t")


def test_producing():
    with Pair() as pair:
        for name, content in (("one", "a\nb\n"), ("two", "c"), ("empty", ""), ("large", "x" * 2000)):
            (pair.base / name).write_text(content)
        cases = [(flags, 0) for flags in (
            "-p0", "-Pp0 -Z", "-Pp1 -K:", "-Pp0 -ZK:", "-Pp0 -K: -k fixed", "-Pp0 -ZK: -k fixed", "-P -k foobar", "-Pp0 -D ';;' -K '\\x3a'", "-Pp0 -c2",
            "-Pp0 -T", "-Pp0 -TK:", "-Pp0 -H a=1=2 -H b -H c= -z lz4", "-Pp0 -k k one empty two", "-Pp0 -l one", "-Pp0 one missing", "-Pp0 empty",
            "-Pp0 -X transactional.id={} -m 30")]
        cases += [(flags, 1) for flags in ("-P -p9", "-P missing", "-P -l one two", "-P -D ''", "-P -z no", "-P -X message.max.bytes=1000 large")]
        pair.mq("topic", "create", "-p", "4", *(f"{who}{i}" for who in ("real", "ours") for i in range(len(cases))))
        for i, (flags, code) in enumerate(cases):
            def seen(who, ran):
                return ran.stdout, pair.mq("consume", f"{who}{i}", "-e", "--read-uncommitted", "-f", "%p %K %k %S %s %h|", "--dialect", "kcat").stdout
            pair.same(f"-t {{}}{i} {flags}", b"k:v\n\nplain;;\n:v\nk:\n:\na:b:c\r\nlast", code, seen)
            if "transactional" in flags:
                assert eventually(lambda: pair.mq("topic", "count", f"ours{i}").stdout == "7\n")


def test_listing_and_asking():
    def steady(who, ran):  # the library may or may not know yet which broker the first one is
        return re.sub(rb"-?\d+(: |,\"name\":\")([\d.:]+)/\w+", rb"\1\2", ran.stdout)

    with Pair() as pair:
        pair.fill()
        pair.mq("topic", "create", "u")
        for line in ("-L", "-L -t t", "-L -t nowhere", "-Q -t t:0:2500", "-Q -t u:0:-1 -t t:1:5 -t t:0:-2", "-X list"):
            pair.same(line, seen=steady)
            pair.same(line + " -J", seen=steady)
        pair.same("-X dump -X acks=1", seen=lambda who, ran: re.sub(rb".*( = 0x|termination).*\n", b"", ran.stdout))  # but for what is of the process
        closed = f"-F - -b 127.0.0.1:{free_port()} -m 0.2"
        for line in ("-Q", "-Q -t t", "-C", "-G g", "-y", "-t", "-F - -L", f"{closed} -L", f"{closed} -C -t t", f"{closed} -P -t t"):
            pair.same(line, b"a\n", code=1)
        for line in ("-V", "-h"):
            pair.same(line, seen=lambda who, ran: b"1.7.1" in ran.stdout)


def test_the_faults_of_kcat_are_left_out():
    with Pair() as pair:
        pair.mq("produce", "t", "--create", input=b"\xff\n" * 200_000, text=False)
        assert b"\xff" in pair.run("real", "-C -t t -c1 -J").stdout
        assert json.loads(pair.run("ours", "-C -t t -c1 -J").stdout)["payload"] == {"base64": "/w=="}
        for program in (f"{MQ} kcat", pair.base / "kafkacat"):
            ran = subprocess.run(["bash", "-o", "pipefail", "-c", f"{program} -F - -b {pair.address} -C -t t | head -1"], capture_output=True, timeout=60)
            assert (ran.returncode, ran.stdout, complaints(ran)) == (141, b"\xff\n", b""), ran
