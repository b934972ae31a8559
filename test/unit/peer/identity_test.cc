#include "peer/identity.h"

#include <doctest/doctest.h>

#include "base/random.h"

using namespace mq;
using namespace mq::peer;

namespace {

Uuid id(uint64_t n) { return Uuid::fromHalves(n, n); }
Identity node(int32_t number, std::optional<Uuid> cluster = id(1)) {
  return {.cluster = cluster,
          .node = NodeId(number),
          .directory = id(100 + static_cast<uint64_t>(number)),
          .incarnation = id(200 + static_cast<uint64_t>(number)),
          .version = "1"};
}
std::string why(const Identity& self, const Identity& caller, int32_t wanted = -1) {
  return refusalOf(self, {.identity = caller, .wanted = NodeId(wanted)}).value_or("");
}

}  // namespace

TEST_CASE("identity: who is refused, and the reason that a person reads") {
  CHECK(why(node(1), node(2)) == "");
  CHECK(why(node(1), node(2), 1) == "");
  CHECK(why(node(1), node(2), 3) == "this is node 1, not node 3: check the settings controllers and peer.listen");
  CHECK(why(node(1), node(2, id(9))).starts_with("node 1 belongs to cluster "));
  CHECK(why(node(1), node(-1)) == "node id -1 is invalid");
  CHECK(why(node(1), node(1)) == "node 1 connected to itself");
  Identity twin = node(1);
  twin.incarnation = id(7);
  CHECK(why(node(1), twin).starts_with("node id 1 is taken by the node that was called"));
}

TEST_CASE("identity: a node that is of no cluster yet talks to everybody") {
  CHECK(why(node(1, std::nullopt), node(2)) == "");
  CHECK(why(node(1), node(2, std::nullopt)) == "");
  CHECK(why(node(1, std::nullopt), node(2, std::nullopt)) == "");
}

TEST_CASE("identity: a release before 0.10.0 is refused in both directions") {
  Identity peer = node(2);
  for (const char* version : {"0.1.0", "0.8.0", "0.9.12"}) {
    peer.version = version;
    CHECK(why(node(1), peer).contains("Upgrade all nodes to 0.10.0 first"));
    CHECK(mismatch(node(1), NodeId(2), peer) == why(node(1), peer));
  }
  for (const char* version : {"0.10.0", "0.11.0", "1.0.0"}) {
    peer.version = version;
    CHECK(why(node(1), peer) == "");
    CHECK_FALSE(mismatch(node(1), NodeId(2), peer));
  }
}

TEST_CASE("identity: whom the caller does not stay with") {
  CHECK_FALSE(mismatch(node(1), NodeId(2), node(2)));
  CHECK_FALSE(mismatch(node(1), kNoNode, node(5)));
  CHECK(mismatch(node(1), NodeId(2), node(3)).value().starts_with("the address belongs to node 3, not node 2"));
  CHECK(mismatch(node(1), NodeId(2), node(2, id(9))).value().find("belongs to cluster") != std::string::npos);
}
