#include "broker/rollback_guard.h"

#include <utility>

#include "storage/text_lines.h"

namespace mq::broker {

RollbackGuard::RollbackGuard(Shard& shard, const controller::Controller& controller, NodeId self,
                             std::string dataDirectory, const Uuid& directoryId)
    : shard_(shard),
      controller_(controller),
      self_(self),
      directory_(std::move(dataDirectory)),
      tasks_(shard.log(), "metadata-position-failed") {
  const auto seen = quorum::readMetadataPosition(shard.files(), shard.log(), directory_);
  if (!seen) return;
  const quorum::MetadataPosition present = quorum::metadataPositionOf(*controller.image(), self);
  const quorum::Lineage lineage = quorum::lineageOf(present, *seen, controller.termAt(seen->index));
  if (lineage == quorum::Lineage::rolledBack) {
    storage::refuseDirectory(
        "the cluster's metadata was rolled back: it lacks entry {} of term {}, under which the partitions in {} were "
        "written. No partition was changed. Stop all nodes and rebuild the quorum; see: mq help recovery",
        seen->index, seen->term, directory_);
  }
  // The decisions since the broker registered another directory were not about these files. The next registration
  // hides that, so the position goes until they are settled.
  const metadata::Broker* registered = controller.image()->broker(self);
  const bool wasReplaced = registered != nullptr && registered->directories != std::vector{directoryId};
  if (wasReplaced) quorum::removeMetadataPosition(shard.files(), directory_);
  isContinued_ = lineage == quorum::Lineage::continued && !wasReplaced;
}

Co<void> RollbackGuard::follow() {
  if (isFollowing_) co_return;
  if (!isContinued_) co_await store(true);
  isFollowing_ = true;
  metadataChanged();
}

void RollbackGuard::metadataChanged() {
  hasChanged_ = true;
  if (isFollowing_ && !std::exchange(isStoring_, true)) tasks_.add(storeChanges());
}

Co<void> RollbackGuard::close() {
  if (!std::exchange(isFollowing_, false)) co_return;
  tasks_.cancelAll();
  if (isStoring_) co_await store(false);
}

Co<void> RollbackGuard::storeChanges() {
  constexpr Duration kPause = 100ms;  // a burst of changes shares one sync
  while (std::exchange(hasChanged_, false)) {
    co_await store(false);
    co_await shard_.after(kPause);
  }
  isStoring_ = false;
}

// After a failure the file keeps an older position, which only detects fewer rollbacks.
Co<void> RollbackGuard::store(bool mayBeNew) {
  auto write = [&files = shard_.files(), directory = directory_, mayBeNew,
                position = quorum::metadataPositionOf(*controller_.image(), self_)] {
    quorum::writeMetadataPosition(files, directory, position, mayBeNew);
  };
  try {
    co_await shard_.run(Pool::sync, std::move(write));
  } catch (const kj::Exception& reason) {
    shard_.log().warning("metadata-position-failed", "{}", describe(reason));
  }
}

}  // namespace mq::broker
