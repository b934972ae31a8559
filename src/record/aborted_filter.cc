#include "record/aborted_filter.h"

#include "record/records.h"

namespace mq::record {

Result<bool> AbortedFilter::isAborted(BatchView batch) {
  for (; !ahead_.empty() && ahead_.begin()->first <= batch.lastOffset(); ahead_.erase(ahead_.begin()))
    aborting_.insert(ahead_.begin()->second);
  if (!aborting_.contains(batch.producerId())) return false;
  if (!batch.isControl()) return batch.isTransactional();
  if (batch.recordCount() == 0) return false;
  Workspace workspace;
  const Result<ControlRecord> marker = readControlRecord(batch, workspace);
  if (!marker) return marker.failure();
  if (marker->type == ControlType::abort) aborting_.erase(batch.producerId());
  return false;
}

}  // namespace mq::record
