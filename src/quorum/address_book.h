// AddressBook: where the other nodes listen for their peers. Best first:
//
//   listed   in this node's setting `controllers`; never changes
//   said     by the node itself, whenever it connects
//   heard    from its registration as a broker, or from a third node; may be old, so the latest counts
//
// The metadata alone would not do: it is applied only once a quorum has met, for which voters have to find each other,
// and it has the former address of a broker that has moved until that one is heard. Pure.
#pragma once
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/address.h"
#include "config/broker_settings.h"
#include "metadata/image.h"

namespace mq::quorum {

class AddressBook {
 public:
  AddressBook(NodeId self, const std::vector<config::Voter>& listed);

  void said(NodeId node, const Address& address) { note(node, address, Source::said); }
  void heard(NodeId node, const Address& address) { note(node, address, Source::heard); }
  // Two nodes of which neither votes connect only on demand. A broker's registration then replaces what it has said.
  void setVoters(const std::set<NodeId>& voters);
  // As said(), but a known address stays until one of the two nodes votes. Without a lasting connection to the
  // original, this node cannot tell it from a copy.
  void greeted(NodeId node, const Address& address);
  // Takes the addresses of the brokers that `delta` names, and forgets the nodes that have left the quorum.
  void follow(const metadata::Image& before, const metadata::Image& after, const metadata::Delta& delta);

  const std::map<NodeId, Address>& all() const { return addresses_; }
  bool takeChanged() { return std::exchange(isChanged_, false); }

 private:
  enum class Source : uint8_t { heard, said, listed };
  void note(NodeId node, const Address& address, Source source);
  bool staysConnected(NodeId node) const;

  const NodeId self_;
  std::map<NodeId, Address> addresses_;
  std::map<NodeId, Source> sources_;    // of these
  std::set<NodeId> voters_;             // empty: not known
  std::map<NodeId, Address> deferred_;  // by greeted()
  bool isChanged_ = false;
};

}  // namespace mq::quorum
