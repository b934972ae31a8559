// SequenceGaps: batches of idempotent producers that did not go on where their producer stood, and were sent back once.
//
// After a change of leader a batch may have overtaken one that is still on its way to the former leader: librdkafka
// does not always wait for that answer. Judged at once, it is taken if nothing is known of its producer, and the client
// counts the earlier one as written; or it is OUT_OF_ORDER_SEQUENCE_NUMBER, and the client sends again, in a new epoch,
// what the former leader may have passed on. A loss, or a duplicate. After a retriable error a client waits for all its
// answers and begins with its earliest batch: so one that comes a second time has none before it.
//
// Pure; in the leader's memory only.
#pragma once
#include <compare>
#include <set>

#include "storage/producer_state.h"

namespace mq::storage {

class SequenceGaps {
 public:
  static constexpr size_t kKeptMax = 4096;  // some never come again

  // True: it was not seen before, and is to be sent back.
  bool note(const ProducerBatch& batch) {
    const Key key{batch.producer, batch.epoch, batch.firstSequence};
    if (seen_.contains(key)) return false;
    if (seen_.size() == kKeptMax) seen_.erase(seen_.begin());  // of the oldest producer
    seen_.insert(key);
    return true;
  }

  // That producer is in order.
  void forget(ProducerId producer) {
    auto at = seen_.lower_bound({producer, INT16_MIN, INT32_MIN});
    while (at != seen_.end() && at->producer == producer) at = seen_.erase(at);
  }

  size_t size() const { return seen_.size(); }

 private:
  struct Key {
    ProducerId producer;
    int16_t epoch;
    int32_t sequence;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  std::set<Key> seen_;
};

}  // namespace mq::storage
