// ProducerMemory: counts the producers of one log against the node's ClientMemory, by the application of each.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "runtime/client_memory.h"
#include "storage/producer_state.h"

namespace mq::storage {

class ProducerMemory {
 public:
  ProducerMemory(std::shared_ptr<ClientMemory> node, std::string topic)
      : node_(std::move(node)), topic_(std::move(topic)) {}

  // Every producer retries after NOT_ENOUGH_REPLICAS, and keeps its records meanwhile.
  Result<void> admit(uint32_t client) const {
    return node_->admit(node_->heldBy(holderOf(client)) + kProducerBytes, Error::notEnoughReplicas);
  }

  void add(uint32_t client) {
    ClientMemory::Holding& holding = byClient_[client];
    if (!holding) holding = node_->hold(holderOf(client));
    holding.resize(holding.bytes() + kProducerBytes);
  }

  void recount(const ProducerState& state, WallMs now) {
    std::map<uint32_t, uint64_t> active;
    uint64_t silent = 0;
    for (const auto& [id, producer] : state.producers())
      (producer.isSilent(now, ProducerState::kRecentMs) ? silent : active[producer.client]) += kProducerBytes;
    std::erase_if(byClient_, [&](const auto& row) { return !active.contains(row.first); });
    for (const auto& [client, bytes] : active) {
      if (!byClient_.contains(client)) add(client);
      byClient_.at(client).resize(bytes);
    }
    if (silent > 0 && !silent_) silent_ = node_->hold({ClientMemory::Table::silentProducers, ""});
    silent_.resize(silent);
  }

  bool hasSilent() const { return silent_.bytes() > 0; }  // at the last recount()

 private:
  static constexpr uint64_t kProducerBytes = 240;

  ClientMemory::Holder holderOf(uint32_t client) const { return {ClientMemory::Table::producerIds, topic_, client}; }

  const std::shared_ptr<ClientMemory> node_;
  const std::string topic_;
  std::map<uint32_t, ClientMemory::Holding> byClient_;
  ClientMemory::Holding silent_;
};

}  // namespace mq::storage
