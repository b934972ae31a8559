"""A proxy that demands a SASL login and refuses requests, as a secured Kafka does."""
import contextlib
import re

from support.codec import encode
from support.node import Node
from support.proxy import Proxy, Session, patched, with_versions

PASSWORD = "hunter2"
PLAIN = "-X security.protocol=sasl_plaintext -X sasl.mechanism=PLAIN"
PRODUCE, FETCH, METADATA, FIND_COORDINATOR, HANDSHAKE, VERSIONS, CONFIGS, AUTHENTICATE = 0, 1, 3, 10, 17, 18, 32, 36
CLUSTER_ERROR_AT = {35: 9, 43: 9, 46: 9, 55: 5}  # DescribeLogDirs, ElectLeaders, ListPartitionReassignments, DescribeQuorum


class Guarded(Session):
    user = None

    def answer(self, api, version, request):
        head = request[4:8]
        if api == VERSIONS:  # those that name topics, and have their errors at known places
            return with_versions(super().answer(api, version, request),
                                 {PRODUCE: (0, 12), FETCH: (4, 12), FIND_COORDINATOR: (0, 2), HANDSHAKE: (0, 1), AUTHENTICATE: (0, 0)})
        if api == HANDSHAKE:
            return head + encode("SaslHandshakeResponse", version, errorCode=0 if request.endswith(b"PLAIN") else 33, mechanisms=["PLAIN"])
        if api == AUTHENTICATE:
            user, password = request.split(b"\0")[-2:]
            if password.decode() != PASSWORD:
                return head + encode("SaslAuthenticateResponse", version, errorCode=58,
                                     errorMessage="Authentication failed: Invalid username or password")
            self.user = user
            return head + encode("SaslAuthenticateResponse", version)
        if self.user == b"guest":
            return self.deny(api, version, request)
        return self.user and super().answer(api, version, request)

    def deny(self, api, version, request):
        """The node is asked for a topic that it lacks, and its UNKNOWN_TOPIC_OR_PARTITION becomes the refusal."""
        name = b"hidden" if api == METADATA else b"sealed" if api in (PRODUCE, FETCH, CONFIGS) else b"absent"
        answer = super().answer(api, version, request.replace(name, b"absent"))
        if api in CLUSTER_ERROR_AT:
            return patched(answer, CLUSTER_ERROR_AT[api], ">h", 31)
        if api == CONFIGS:
            return patched(answer, 10, ">h", 29)
        if api == FIND_COORDINATOR:
            return answer[:4] + encode("FindCoordinatorResponse", version, errorCode=53 if request[-1] else 30, errorMessage=None, nodeId=-1, port=-1)
        unknown = rb"()\x00\x03(?=.{1,2}absent)" if api == METADATA else rb"(absent.{5,8}?)\x00\x03"
        return re.sub(unknown, b"\\1\x00\x1d", answer, flags=re.S).replace(b"absent", name)


@contextlib.contextmanager
def guarded():
    """The address of a cluster that requires a login."""
    with Node("--set", "group.initial.rebalance.delay.ms=0", start=False) as node, Proxy(node, Guarded) as proxy:
        node.start()
        yield proxy.address
