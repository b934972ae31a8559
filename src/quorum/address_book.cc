#include "quorum/address_book.h"

#include <algorithm>

namespace mq::quorum {
namespace {

bool isMember(const metadata::Image& image, NodeId node) {
  return std::ranges::count(image.voters(), node, &metadata::Voter::id) > 0 ||
         std::ranges::count(image.observers(), node, &metadata::Voter::id) > 0;
}

}  // namespace

AddressBook::AddressBook(NodeId self, const std::vector<config::Voter>& listed) : self_(self) {
  for (const config::Voter& voter : listed) note(NodeId(voter.id), voter.address, Source::listed);
}

void AddressBook::note(NodeId node, const Address& address, Source source) {
  if (node == self_ || address.host.empty()) return;
  Source& best = sources_.try_emplace(node, source).first->second;
  if (source < best) return;
  best = source;
  isChanged_ |= std::exchange(addresses_[node], address) != address;
}

bool AddressBook::staysConnected(NodeId node) const {
  return voters_.empty() || voters_.contains(self_) || voters_.contains(node);
}

void AddressBook::greeted(NodeId node, const Address& address) {
  deferred_.erase(node);
  if (staysConnected(node) || !addresses_.contains(node)) return said(node, address);
  deferred_[node] = address;
}

void AddressBook::setVoters(const std::set<NodeId>& voters) {
  if (voters_ == voters) return;
  voters_ = voters;
  isChanged_ = true;
  const auto greetings = std::exchange(deferred_, {});
  for (const auto& [node, address] : greetings) greeted(node, address);
}

void AddressBook::follow(const metadata::Image& before, const metadata::Image& after, const metadata::Delta& delta) {
  for (NodeId node : delta.brokers) {
    if (auto known = sources_.find(node);
        !staysConnected(node) && known != sources_.end() && known->second == Source::said)
      known->second = Source::heard;
    if (const metadata::Broker* broker = after.broker(node)) heard(node, broker->peer);
  }
  if (before.observers() == after.observers() && before.voters() == after.voters()) return;
  std::erase_if(sources_, [&](const auto& entry) {
    const auto [node, source] = entry;
    if (source == Source::listed || !isMember(before, node) || isMember(after, node)) return false;
    addresses_.erase(node);
    deferred_.erase(node);
    isChanged_ = true;
    return true;
  });
}

}  // namespace mq::quorum
