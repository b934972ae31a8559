// RollbackGuard: keeps a broker from serving its partitions under metadata that is older than they are. It checks and
// updates the file `metadata-position` (quorum/metadata_position.h). On shard 0.
#pragma once
#include <optional>
#include <string>

#include "controller/controller.h"
#include "quorum/metadata_position.h"
#include "runtime/tasks.h"

namespace mq::broker {

class RollbackGuard {
 public:
  // The controller has caught up with its quorum. Blocks, and throws one line if the metadata was rolled back.
  RollbackGuard(Shard& shard, const controller::Controller& controller, NodeId self, std::string dataDirectory,
                const Uuid& directoryId);

  // Whether the metadata has every entry that this directory has seen. Only then is a missing assignment a decision
  // that is newer than the data.
  bool isContinued() const { return isContinued_; }
  // From now on the file follows the metadata. No partition of an earlier generation may be left unassigned.
  Co<void> follow();
  void metadataChanged();
  Co<void> close();

 private:
  Co<void> storeChanges();
  Co<void> store(bool mayBeNew);

  Shard& shard_;
  const controller::Controller& controller_;
  const NodeId self_;
  const std::string directory_;
  bool isContinued_ = false;
  bool isFollowing_ = false;
  bool hasChanged_ = false;
  bool isStoring_ = false;
  Tasks tasks_;
};

}  // namespace mq::broker
