"""Raw requests about log directories."""
import io
import struct

from support.records import Client, string


class Response(io.BytesIO):
    def take(self, form):
        values = struct.unpack(">" + form, self.read(struct.calcsize(">" + form)))
        return values if len(values) > 1 else values[0]

    def text(self):
        return self.read(max(self.take("h"), 0)).decode()

    def items(self):
        return range(self.take("i"))


def ask(node, api, version, body):
    """Returns the response after its throttle time."""
    with Client(node.port, timeout=60) as client:
        return Response(client.ask(api, version, body)[4:])


def describe_log_dirs(node):
    """{path: its error, or {replica: (size, lag, is a future)}}"""
    response, found = ask(node, 35, 1, struct.pack(">i", -1)), {}
    for _ in response.items():
        error, path, replicas = response.take("h"), response.text(), {}
        for _ in response.items():
            topic = response.text()
            replicas |= {f"{topic}-{response.take('i')}": response.take("qq?") for _ in response.items()}
        assert path not in found and not (error and replicas)
        found[path] = error or replicas
    return found


def alter_log_dir(node, path, topic, partition=0):
    body = struct.pack(">i", 1) + string(path) + struct.pack(">i", 1) + string(topic) + struct.pack(">ii", 1, partition)
    return int.from_bytes(ask(node, 34, 1, body).read()[-2:], "big")


def leader_and_offline(node, topic):
    """Of a topic with one partition, from Metadata."""
    response = ask(node, 3, 5, struct.pack(">i", 1) + string(topic) + b"\0")
    for _ in response.items():
        _ = response.take("i"), response.text(), response.take("i"), response.text()
    _ = response.text(), response.take("iih"), response.text(), response.take("?ihi")
    leader = response.take("i")
    _, _, offline = [[response.take("i") for _ in response.items()] for _ in range(3)]
    return leader, offline
