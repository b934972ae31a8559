// LogLocation: whether one log has a disk yet, and what a move to another disk holds back.
#pragma once
#include <vector>

#include "runtime/coro.h"
#include "storage/log.h"

namespace mq::storage {

class LogLocation {
 public:
  enum class Stage : uint8_t {
    settled,
    unplaced,  // it has no files, and needs a disk before it makes one
    placing,
    copying,   // from here on it is not compacted, scrubbed or repaired, and takes no recalled segment
    draining,  // from here on appends, truncations and retention wait
    frozen,    // no file changes, and no offset is stored but the high watermark
  };

  explicit LogLocation(LogParts& log) : log_(log) {}

  Stage stage() const { return stage_; }
  bool isPlaced() const { return stage_ != Stage::unplaced && stage_ != Stage::placing; }
  bool isMoving() const { return stage_ >= Stage::copying; }
  bool isPaused() const { return stage_ >= Stage::draining; }
  bool isFrozen() const { return stage_ == Stage::frozen; }
  void enter(Stage stage);  // also lets go on what has waited

  // After false, the appender's pump() is called when it is worth asking again.
  bool admitsWrites();
  Co<std::optional<Failure>> whenWritable();
  kj::Promise<void> whenResumed();  // after a placement or a pause

 private:
  LogParts& log_;
  Stage stage_ = Stage::settled;
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> waiters_;
};

}  // namespace mq::storage
