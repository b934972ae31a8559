"""A TCP relay before one listener, which can fail as a firewall or a proxy does."""
import contextlib
import select
import socket
import socketserver
import threading

from support.node import free_port


class Relayed(socketserver.BaseRequestHandler):
    def handle(self):
        relay, client = self.server, self.request
        cuts, is_dropped = relay.cuts, False
        with contextlib.suppress(OSError), socket.create_connection(relay.behind, 60) as broker:
            while cuts == relay.cuts:
                for source in select.select([client, broker], [], [], 0.1)[0]:
                    data = source.recv(1 << 16)
                    is_dropped |= relay.is_silent
                    if not data:
                        return
                    if source is client and relay.closing_api is not None and data[4:6] == relay.closing_api.to_bytes(2):
                        relay.closed_at_api += 1
                        return
                    if not is_dropped:
                        (broker if source is client else client).sendall(data)


class Relay(socketserver.ThreadingTCPServer):
    """While `is_silent`, no byte passes. A plaintext request whose API key is `closing_api` closes its connection."""
    daemon_threads = True
    request_queue_size = 100

    def __init__(self, port):
        super().__init__(("127.0.0.1", free_port()), Relayed)
        self.behind = "127.0.0.1", port
        self.address = "%s:%d" % self.server_address
        self.cuts = self.closed_at_api = 0
        self.is_silent, self.closing_api = False, None
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def cut(self):
        """Closes all connections."""
        self.cuts += 1

    def __exit__(self, *_):
        self.cut()
        self.shutdown()
        self.server_close()
