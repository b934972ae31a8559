// LostMarkers: finds the transaction markers that were among the damaged batches of a log. Without them, a transaction
// would stay open, or take the outcome of its producer's next one. Pure.
#pragma once
#include <map>
#include <optional>
#include <vector>

#include "record/batch.h"
#include "storage/producer_state.h"
#include "storage/transaction_index.h"

namespace mq::storage {

class LostMarkers {
 public:
  struct Marker {
    ProducerId producer;
    int16_t epoch = 0;
    bool commits = false;
  };

  // The whole log, in order. Only the headers are read.
  void addBatch(const record::BatchView& batch);
  void addDamage(OffsetRange offsets);

  bool wasAnyOpen() const { return !interrupted_.empty(); }  // at a damage
  // By offset. `aborted` has all transaction indexes, and `latest` is the state at a snapshot after the last damage.
  // nullopt: the outcomes cannot be told.
  std::optional<std::map<Offset, Marker>> find(const std::vector<AbortedTransaction>& aborted,
                                               const ProducerState* latest) const;

 private:
  struct Interrupted {
    ProducerId producer;
    Offset first;  // of the transaction
    OffsetRange damage;
    std::optional<Offset> nextMarker = {};
  };

  std::map<ProducerId, Offset> open_;                                          // the first offset of each transaction
  std::vector<std::pair<OffsetRange, std::map<ProducerId, int16_t>>> damage_;  // with the epochs before it
  std::map<ProducerId, int16_t> epochs_;
  std::vector<Interrupted> interrupted_;
};

}  // namespace mq::storage
