// ProducerMemory: counts the producers of one log against the node's ClientMemory, by the application of each.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "runtime/client_memory.h"
#include "storage/append_time.h"
#include "storage/producer_state.h"

namespace mq::storage {

// A copy of older records and a recovery do not know when a batch was appended, so its producer counts from a later
// time. If the batch's own timestamp is old, the producer gets this client. It is kept as long, but causes no refusal.
inline constexpr uint32_t kProbablyGone = UINT32_MAX;
inline uint32_t clientOfEarlierBatch(WallMs timestamp, WallMs countedFrom) {
  return countedFrom - appendTimeOf(timestamp, countedFrom) >= ProducerState::kRecentMs ? kProbablyGone : 0;
}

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
    mayHaveSilent_ |= client == kProbablyGone;
  }

  void recount(const ProducerState& state, WallMs now) {
    std::map<uint32_t, uint64_t> counted;
    bool foundSilent = false;
    for (const auto& [id, producer] : state.producers()) {
      const bool isSilent = producer.isSilent(now, ProducerState::kRecentMs);
      foundSilent |= isSilent;
      counted[isSilent ? kProbablyGone : producer.client] += kProducerBytes;
    }
    std::erase_if(byClient_, [&](const auto& row) { return !counted.contains(row.first); });
    for (const auto& [client, bytes] : counted) {
      if (!byClient_.contains(client)) add(client);
      byClient_.at(client).resize(bytes);
    }
    mayHaveSilent_ = foundSilent;
  }

  // The last recount() found some, or producers of old records have come since.
  bool hasSilent() const { return mayHaveSilent_; }
  bool isExceeded() const { return node_->isExceeded(); }

 private:
  static constexpr uint64_t kProducerBytes = 240;

  ClientMemory::Holder holderOf(uint32_t client) const {
    if (client == kProbablyGone) return {ClientMemory::Table::silentProducers, ""};
    return {ClientMemory::Table::producerIds, topic_, client};
  }

  const std::shared_ptr<ClientMemory> node_;
  const std::string topic_;
  std::map<uint32_t, ClientMemory::Holding> byClient_;
  bool mayHaveSilent_ = false;
};

}  // namespace mq::storage
