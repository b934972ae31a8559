// Inbox: which shards have news for a share session, and whether its fetch waits. The connection's shard and those of
// the partitions share it, so a fetch visits only the shards with news, and its wait needs no message to the others.
#pragma once
#include <algorithm>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <kj/async.h>

#include "runtime/shard.h"

namespace mq::share {

class Inbox : public std::enable_shared_from_this<Inbox> {
 public:
  Inbox(uint32_t home, Instant now) : home_(home), lastLook_(now) {}

  // --- on the connection's shard

  std::vector<uint32_t> beginLook(Instant now) {  // returns the shards that are due
    const std::lock_guard lock(mutex_);
    lastLook_ = now;
    return due_;
  }
  struct Wait {
    kj::Promise<void> woken;
    std::vector<uint32_t> dueShards;  // they have not seen the wait begin
  };
  // endWait() must follow.
  Wait beginWait(Instant since) {
    auto pair = kj::newPromiseAndFulfiller<void>();
    waiter_ = kj::mv(pair.fulfiller);
    const std::lock_guard lock(mutex_);
    waitingSince_ = since;
    return {kj::mv(pair.promise), due_};
  }
  std::optional<uint32_t> endWait() {  // returns the shard that has woken the fetch
    waiter_ = nullptr;
    const std::lock_guard lock(mutex_);
    waitingSince_.reset();
    return std::exchange(wokenBy_, std::nullopt);
  }

  // --- on any shard

  void setDue(uint32_t shard, bool isDue) {
    const std::lock_guard lock(mutex_);
    const auto at = std::ranges::lower_bound(due_, shard);
    const bool wasDue = at != due_.end() && *at == shard;
    if (isDue && !wasDue) due_.insert(at, shard);
    if (!isDue && wasDue) due_.erase(at);
  }
  // False: no fetch waits.
  bool wake(Shard& from) {
    {
      const std::lock_guard lock(mutex_);
      if (!std::exchange(waitingSince_, std::nullopt)) return false;
      wokenBy_ = from.index();
    }
    from.post(home_, [self = shared_from_this()] {
      if (self->waiter_.get() != nullptr) self->waiter_->fulfill();
    });
    return true;
  }
  std::optional<Instant> waitingSince() const {
    const std::lock_guard lock(mutex_);
    return waitingSince_;
  }
  Instant lastLook() const {
    const std::lock_guard lock(mutex_);
    return lastLook_;
  }

 private:
  const uint32_t home_;
  kj::Own<kj::PromiseFulfiller<void>> waiter_;  // only for the connection's shard

  mutable std::mutex mutex_;  // for all below
  std::vector<uint32_t> due_;
  std::optional<Instant> waitingSince_;
  std::optional<uint32_t> wokenBy_;
  Instant lastLook_;
};

}  // namespace mq::share
