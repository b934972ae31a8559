// Heat: the traffic of a broker's busiest partitions, in columns of equal time. Idle partitions take no memory.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "base/types.h"

namespace mq::monitor {

struct Traffic {
  uint64_t bytesIn = 0, recordsIn = 0, bytesOut = 0;

  uint64_t bytes() const { return bytesIn + bytesOut; }
  Traffic& operator+=(const Traffic& other) {
    bytesIn += other.bytesIn;
    recordsIn += other.recordsIn;
    bytesOut += other.bytesOut;
    return *this;
  }
};

class Heat {
 public:
  static constexpr int64_t kColumns = 60;
  static constexpr size_t kCellsMax = 500;  // of a column that has ended

  using Cell = std::pair<TopicIdPartition, Traffic>;
  struct Column {
    int64_t startMs = 0;
    std::vector<Cell> cells;  // by partition
  };

  explicit Heat(int64_t stepMs) : stepMs_(stepMs) {}

  int64_t stepMs() const { return stepMs_; }
  void moveTo(WallMs time);  // add() counts for the column of this time
  void add(const TopicIdPartition& id, const Traffic& traffic) { open_[id] += traffic; }

  const std::deque<Column>& ended() const { return ended_; }  // oldest first; without empty ones
  Column current() const;

 private:
  const int64_t stepMs_;
  std::deque<Column> ended_;
  int64_t openStartMs_ = 0;
  std::map<TopicIdPartition, Traffic> open_;
};

}  // namespace mq::monitor
