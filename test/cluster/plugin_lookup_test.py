"""The requests of the shipped plugins leave time for a slow name server."""
from support.node import Node
from support.plugins import compiled
from support.s3 import Server, error
from support.schemas import consume, framed, registry, store, values_of

# N.invalid is the loopback address, after N seconds.
SLOW_RESOLVER = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints, struct addrinfo** list) {
  if (host != NULL && strstr(host, ".invalid") != NULL) {
    sleep(atoi(host));
    host = "127.0.0.1";
  }
  return ((__typeof__(&getaddrinfo))dlsym(RTLD_NEXT, "getaddrinfo"))(host, port, hints, list);
}
"""


def slow_node(**environment):
    return Node(environment={"LD_PRELOAD": str(compiled(SLOW_RESOLVER)), "no_proxy": "*", **environment})


def test_a_schema_arrives_behind_one_dead_name_server():
    with registry() as server, slow_node() as node:
        server.documents["/schemas/ids/1"] = {"schema": '"int"'}
        store(node, "t", [framed(1, b"\2")])
        assert values_of(consume(node, "t", f"registry.url=http://5.invalid:{server.server_port}")) == [1]


def test_a_store_is_reached_behind_two_dead_name_servers():
    login = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_EC2_METADATA_DISABLED": "true"}
    with Server(lambda _: error(403, "AccessDenied")) as server, slow_node(**login) as node:
        result = node.mq("plugin", "check", "tiered-storage", "--url=s3://bucket", "--timeout=30s",
                         f"--set=endpoint=http://11.invalid:{server.server_port}", check=False, timeout=120)
        assert server.requests and "timed out" not in result.stdout + result.stderr, result
