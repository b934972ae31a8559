// What keeps the replicas that catch up with their leaders from filling a disk. disks/incoming.cc plans ahead.
#pragma once
#include <atomic>
#include <cstdint>

namespace mq::storage {

enum class CopyState : uint8_t {
  none,
  running,
  paused,  // its disk has no room for the rest of the leader's log
};

// Copies write faster than the free space is measured. So from one measurement to the next they get a quarter of the
// room above the floor. All shards share it.
class CopyRoom {
 public:
  void measured(uint64_t room) {
    room_.store(room, std::memory_order_relaxed);
    taken_.store(0, std::memory_order_relaxed);
  }

  // The write that passes the quarter may be as large as the room.
  bool take(uint64_t bytes) {
    const uint64_t room = room_.load(std::memory_order_relaxed);
    uint64_t taken = taken_.load(std::memory_order_relaxed);
    while (taken <= room / 4 && bytes <= room - taken)
      if (taken_.compare_exchange_weak(taken, taken + bytes, std::memory_order_relaxed)) return true;
    return false;
  }

 private:
  std::atomic<uint64_t> room_ = UINT64_MAX, taken_ = 0;
};

}  // namespace mq::storage
