// Tier: the part of tiered storage that a partition calls to change it. tier/ implements it, once for each shard.
#pragma once
#include <optional>
#include <vector>

#include <kj/async.h>

#include "base/bytes.h"
#include "base/error.h"
#include "storage/leader_epochs.h"

namespace mq::replica {

class Partition;

// The state of a partition at the end of its tiered records. A log can continue from there without those records.
struct TierSeed {
  Offset end;
  Buffer producers;  // a snapshot of storage::ProducerState; empty: none
  std::vector<storage::EpochStart> epochs;
  std::vector<ProducerId> aborted;  // of the transactions that are open at `end`; the others were committed
};

inline constexpr Offset kNothingLost{INT64_MAX};

class Tier {
 public:
  virtual ~Tier() noexcept(false) {}

  // The role, settings or head of a partition have changed, or it has stopped, or it needs a
  // TierSeed. The tier must not call back within this call.
  virtual void changed(Partition& partition) = 0;
  // Commits a new start in the partition's head. It needs the controller but not the store.
  // Without cleanup.policy=delete it asks the store, because it may only give up records that end with a lost object.
  virtual kj::Promise<Result<void>> moveStart(Partition& partition, Offset start) = 0;
  // Whether the records below `start` end with an object that the store has lost. False also if the store cannot tell.
  virtual kj::Promise<bool> hasLostRecords(Partition& partition, Offset start) = 0;
  // Where the topic's present retention would move the stored start of a leader.
  virtual Offset retainedStart(const Partition& partition) const = 0;
  // Where the records begin that only the store has, and whose upload a rollback of the metadata has lost. Consumers
  // must not skip them. nullopt: the leader has yet to look.
  virtual std::optional<Offset> lostStart(const Partition& partition) const = 0;
};

}  // namespace mq::replica
