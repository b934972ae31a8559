"""Before a real node, for answers that no mq gives. The node advertises the proxy, so all requests of a client that starts there pass it."""
import contextlib
import socketserver
import struct
import threading

from support.node import free_port
from support.wire import Raw


class Session(socketserver.StreamRequestHandler):
    """One connection; every request must have an answer."""

    def answer(self, api, version, request):
        """Both with their headers and without their length. None hangs up."""
        self.node.send(struct.pack(">i", len(request)) + request)
        return self.node.receive()

    def handle(self):
        with contextlib.suppress(OSError), Raw(self.server.node.port, 60) as self.node:
            while length := self.rfile.read(4):
                request = self.rfile.read(int.from_bytes(length))
                answer = self.answer(*struct.unpack_from(">hh", request), request)
                if answer is None:
                    return
                self.wfile.write(struct.pack(">i", len(answer)) + answer)


class Proxy(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, node, session):
        """The node is not started yet."""
        super().__init__(("127.0.0.1", free_port()), session)
        self.node = node
        self.address = "%s:%d" % self.server_address
        node.arguments += ["--advertise", self.address]
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


def patched(data, at, form, value):
    data = bytearray(data)
    struct.pack_into(form, data, at, value)
    return bytes(data)


def with_versions(answer, ranges):
    """An answer to ApiVersions v3 in which these keys have these (first, last)."""
    end = 7 + 7 * (answer[6] - 1)
    rows = {key: (first, last) for key, first, last in struct.iter_unpack(">hhhx", answer[7:end])} | ranges
    return answer[:6] + bytes([len(rows) + 1]) + b"".join(struct.pack(">hhhx", key, *rows[key]) for key in sorted(rows)) + answer[end:]
