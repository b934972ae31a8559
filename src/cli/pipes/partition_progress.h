// PartitionProgress: which offset a group member may commit for one partition.
//
// That is its position, once every record that it has handed out is delivered. The position also moves without records:
// to the start that --offset chooses, and over markers, aborted records and the gaps of compaction.
#pragma once
#include <cstdint>
#include <optional>

namespace mq::cli {

class PartitionProgress {
 public:
  PartitionProgress() = default;
  // A start beyond the end of the log or of the range is not committed.
  explicit PartitionProgress(int64_t start, int64_t logEnd = INT64_MAX, std::optional<int64_t> rangeEnd = std::nullopt)
      : position_(start), committable_(start <= logEnd && start <= rangeEnd.value_or(INT64_MAX) ? start : -1) {}

  int64_t position() const { return position_; }        // the next offset to read; -1: not known yet
  int64_t committable() const { return committable_; }  // -1: none

  // The reader is at this offset, and has passed no record since the last handOut().
  void reach(int64_t offset) {
    if (offset == position_) return;
    position_ = offset;
    if (!isWaiting_) committable_ = offset;
  }
  void handOut(int64_t offset) {
    reach(offset);
    afterPrevious_ = afterLast_;
    position_ = afterLast_ = offset + 1;
    isWaiting_ = true;
  }
  // The records before `next` were handed out during an earlier assignment.
  void await(int64_t next) {
    position_ = afterLast_ = next;
    isWaiting_ = true;
  }
  // The records before `next`, which is the offset after one of them, are delivered.
  void deliver(int64_t next) {
    isWaiting_ = next != afterLast_;
    committable_ = isWaiting_ ? next : position_;
    // If the last record stops the command, the committed offset names it and not a gap before it.
    if (isWaiting_ && next == afterPrevious_) committable_ = afterLast_ - 1;
  }

 private:
  int64_t position_ = -1, committable_ = -1;
  int64_t afterLast_ = -1, afterPrevious_ = -1;  // the offsets after the last two records that were handed out
  bool isWaiting_ = false;                       // for the delivery of the last record
};

}  // namespace mq::cli
