// StoreGate: what this broker may do in the store. Its StoreGuard decides, and the StoreClient of every shard obeys.
#pragma once
#include <cstdint>
#include <mutex>
#include <string>

namespace mq::tier {

enum class Permit : uint8_t { pending, granted, refused };

struct StoreAccess {
  Permit write = Permit::pending;
  Permit remove = Permit::pending;
  std::string problem = {};  // set if anything is refused
};

class StoreGate {
 public:
  StoreAccess access() const {
    const std::scoped_lock lock(mutex_);
    return access_;
  }
  void set(StoreAccess access) {
    const std::scoped_lock lock(mutex_);
    access_ = std::move(access);
  }

 private:
  mutable std::mutex mutex_;
  StoreAccess access_;
};

}  // namespace mq::tier
