// AbortedFilter: which batches of one fetched range a read_committed reader leaves out. The rule is that of Kafka's
// Java consumer: a producer's transactional batches are aborted from the first offset of a listed transaction up to its
// next abort marker. A commit marker, or a marker that compaction has emptied, ends nothing.
#pragma once
#include <map>
#include <set>

#include "base/error.h"
#include "record/batch.h"

namespace mq::record {

class AbortedFilter {
 public:
  // In any order, before the first batch.
  void add(ProducerId producer, Offset first) { ahead_.emplace(first, producer); }

  // Must see every batch, in order. A control batch must be whole, and is never aborted; of any other, the header is
  // enough. Fails if a marker that it needs cannot be read.
  Result<bool> isAborted(BatchView batch);

 private:
  std::multimap<Offset, ProducerId> ahead_;
  std::set<ProducerId> aborting_;
};

}  // namespace mq::record
