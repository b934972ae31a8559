"""Nodes that know each other by name form a cluster and replicate, however bad the name server's answers are."""
import contextlib
import socket
import subprocess

from support.quorum import Quorum

# Every name under .invalid takes longer than a connection's deadline, and yields 127.0.0.2 before 127.0.0.1.
RESOLVER = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints, struct addrinfo** list) {
  __typeof__(&getaddrinfo) next = dlsym(RTLD_NEXT, "getaddrinfo");
  if (host == NULL || strstr(host, ".invalid") == NULL) return next(host, port, hints, list);
  sleep(4);
  const struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
  const int error = next("127.0.0.2", port, &numeric, list);
  return error != 0 ? error : next("127.0.0.1", port, &numeric, &(*list)->ai_next);
}
"""


def test_slow_look_ups_and_a_silent_first_address_only_delay_a_cluster():
    with Quorum(3, start=False) as cluster, contextlib.ExitStack() as silent:
        library = cluster[1].base / "resolver.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library, "-ldl"], input=RESOLVER, text=True, check=True)
        names = ",".join(f"{number}@node{number}.invalid:{node.peer_port}" for number, node in cluster.nodes.items())
        for node in cluster.nodes.values():
            silent.enter_context(socket.create_server(("127.0.0.2", node.peer_port)))  # never accepts
            node.arguments[-1] = names
            node.prefix = ["env", f"LD_PRELOAD={library}", "ASAN_OPTIONS=verify_asan_link_order=0"]
        cluster.start(90)
        cluster.create("t")
        cluster.mq("produce", "t", input="one\n")
        cluster.wait_in_sync("t")
