// LogOffsets: the offsets of one log that the data directory stores every few seconds, and what it was last sent.
#pragma once
#include <optional>

#include "storage/log.h"
#include "storage/recovery.h"

namespace mq::storage {

class LogOffsets {
 public:
  LogOffsets(LogParts& log, const RecoveredLog& recovered);

  // As in Log.
  Offset highWatermark() const { return highWatermark_; }
  void setHighWatermark(Offset highWatermark);
  void setCompactedEverywhere(Offset offset);
  Offset compactedEverywhere() const { return compactedEverywhere_; }
  void keepMarkers(bool keeps) { keepsMarkers_ = keeps; }
  bool keepsMarkers() const { return keepsMarkers_; }
  Offset lastStable(Offset highWatermark) const;
  bool limitsExpiry() const { return limitsExpiry_; }  // to offsets below compactedEverywhere()

  // Both count the answer as sent. nullopt: nothing may be stored, or for takeMoved(), nothing has changed.
  std::optional<StoredOffsets> take();
  Offset sentMark() const { return sent_.mark; }
  std::optional<StoredOffsets> takeMoved();
  std::optional<StoredOffsets> current() const;
  void noteSent(const StoredOffsets& offsets) { sent_ = offsets; }

  // Between these two the recovery point stays at or below `mark`, and the stored high watermark does not move.
  void beginTruncation(Offset mark) { cutTo_ = mark; }
  void endTruncation() { cutTo_.reset(); }
  void keepHighWatermark() { sent_.highWatermark = std::max(sent_.highWatermark, highWatermark_); }
  void truncateTo(Offset end);
  void restartAt(Offset offset);
  bool areStoredTooHigh() const;

 private:
  std::optional<Offset> durableMark() const;

  LogParts& log_;
  Offset highWatermark_;
  Offset compactedEverywhere_;
  bool limitsExpiry_ = false;
  bool keepsMarkers_ = false;
  StoredOffsets sent_;
  std::optional<Offset> cutTo_;
};

}  // namespace mq::storage
