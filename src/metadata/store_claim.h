// StoreClaim: which store holds the cluster's tiered records, and the cluster's latest claim on it. tier/store_guard.h
// explains both. They are kept as configs of an internal resource, which nodes of every release preserve.
#pragma once
#include <vector>

#include "metadata/image.h"
#include "metadata/record.h"

namespace mq::metadata {

struct StoreClaim {
  Uuid store;              // zero: none is recorded
  int64_t generation = 0;  // grows with each claim
  Uuid token;              // random, so that two copies of a cluster never make the same claim
  friend bool operator==(const StoreClaim&, const StoreClaim&) = default;
};

StoreClaim storeClaimOf(const Image& image);
std::vector<Record> recordsOf(const StoreClaim& claim);

}  // namespace mq::metadata
