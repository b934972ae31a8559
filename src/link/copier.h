// Copier: copies records from the sources into the linked partitions that one shard leads. One per shard.
#pragma once
#include <memory>
#include <vector>

#include "admin/context.h"
#include "link/status.h"

namespace mq::link {

class Copier {
 public:
  // Of the partitions that this shard leads, in every state but `detached`. It does no I/O.
  std::vector<PartitionStatus> status() const;
  uint64_t copiedBytes() const;  // since the start
};

// Copier::status() of all shards of this broker.
Co<std::vector<PartitionStatus>> statusOfBroker(admin::Context& context);

}  // namespace mq::link
