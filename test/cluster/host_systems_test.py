"""mq under the systemd unit's filter of system calls, without mincore, and with the CA certificates where RHEL has them."""
import errno
import signal

from support.api import with_api
from support.certificates import Authority
from support.cold_reads import TOPIC_BYTES, read_cold
from support.node import Node, free_port
from support.shell import Shell
from syscall_filter import ALLOW, ERRNO, KILL, FilteredNode, calls_of_the_unit


def test_the_unit_allows_every_call_of_a_node():
    with FilteredNode(KILL, dict.fromkeys(calls_of_the_unit(), ALLOW), "--set=shards=2") as node, Shell(node.address) as sh:
        authority, secure = Authority(sh.home), f"127.0.0.1:{free_port()}"
        node.arguments += [f"--listen=SSL={secure}", f"--set=ssl.keystore.location={authority.issue()}"]
        try:
            read_cold(with_api(1, node))
            tls = f"-b {secure} -X security.protocol=ssl -X ssl.ca.location={authority.path}"
            assert sh(f"seq 3 | mq produce t --create --txn a {tls} && mq consume t -e -g g {tls}") == "1\n2\n3\n"
            assert node.api.request("GET", "/topics/t/search", grep="2").status == 200
            sh(f"mq consume cold -e -f x {tls} && mq topic delete cold --yes && mq cluster health")
            assert node.stop() == 0
        finally:
            assert node.process.poll() != -signal.SIGSYS, "the unit denies a call; strace -f names it"


def test_cold_reads_where_mincore_fails_or_reports_no_page():
    for answer in errno.EPERM, 0:
        for more in {}, {"preadv2": ERRNO + errno.EOPNOTSUPP}:
            with FilteredNode(ALLOW, {"mincore": ERRNO + answer, **more}, "--set=shards=1", "--set=log.scrub.bytes.per.second=0") as node:
                process, shard = read_cold(node)
                assert shard["read_bytes"] < TOPIC_BYTES / 4, (answer, more, shard)
                assert process["rchar"] < 3.5 * TOPIC_BYTES, (answer, more, process)  # one load, one check, and one sendfile


def test_the_ca_certificates_of_rhel():
    with Node(start=False) as node, Shell(node.address) as sh:
        authority, http = Authority(sh.home), f"127.0.0.1:{free_port()}"
        node.arguments = ["--set=listener.security.protocol.map=PLAINTEXT:SSL", f"--set=ssl.keystore.location={authority.issue()}",
                          f"--http-listen={http}", "--set=http.tls=true"]
        node.start()
        sh(f"mkdir -p etc/pki/tls/certs; cp {authority.path} etc/pki/tls/certs/ca-bundle.crt")
        rhel = """unshare -rm sh -c 'mount --bind etc /etc && exec "$@"' sh"""
        for line in "topic create t -X security.protocol=ssl", f"kcat -L -b {node.address} -X security.protocol=ssl", f"ready https://{http}":
            sh(f"{rhel} mq {line}")
        sh(f"! {rhel} mq topic list -X security.protocol=ssl -X ssl.ca.location={Authority(sh.home, 'other').path}")
