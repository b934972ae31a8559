// Who a node is to the other nodes, and whether two of them may talk.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/types.h"

namespace mq {
class TlsPort;
}

namespace mq::peer {

// How this node's connections are protected (peer.tls).
struct Transport {
  std::shared_ptr<TlsPort> tls = nullptr;  // null: plaintext only
  bool callsWithTls = false;
  bool requiresTls = false;
};

// The host from which another node has connected last, and when it first did so from there.
struct Origin {
  std::string host;
  Instant since;
};
using Origins = std::map<NodeId, Origin>;

struct Identity {
  std::optional<Uuid> cluster;  // nullopt: not of a cluster yet
  NodeId node{kNoNode};
  Uuid directory;    // of its data: another one under the same node id is another replica
  Uuid incarnation;  // drawn at each start
  std::string version;
  Address address = {};                                  // where its peers find it; no host: it has not said
  Transport transport = {};                              // only of this node itself; a greeting does not carry it
  std::shared_ptr<const Origins> greetedFrom = nullptr;  // likewise; for dial()
};

// What a connection carries. Apart, so that what keeps a leader in office never queues behind data.
enum class Channel : uint8_t {
  control = 0,      // small things that others wait for: votes, heartbeats, questions
  bulk = 1,         // entries and snapshots of raft
  replication = 2,  // records, between a shard of a follower and a shard of its leader
  inquiry = 3,      // of a node that looks for its cluster: does not get into the way of its control connection
};

inline constexpr int32_t kNoShard = -1;

struct Greeting {  // what a caller says first; in an answer only identity and shards mean something
  Identity identity;
  NodeId wanted{kNoNode};
  Channel channel = Channel::control;
  int32_t shard = 0;  // replication: of the answering node; beyond its count it wraps. kNoShard: the answer is all
                      // that is wanted
  int32_t callerShard = 0;  // replication: the caller's own
  uint32_t shards = 1;      // of the node that speaks
};

// Why `self` takes no connection that begins like this, as a sentence for the caller's log; nullopt: it does.
std::optional<std::string> refusalOf(const Identity& self, const Greeting& greeting);
// Why `self` does not stay with whom it has reached when it looked for `wanted`.
std::optional<std::string> mismatch(const Identity& self, NodeId wanted, const Identity& reached);

}  // namespace mq::peer
