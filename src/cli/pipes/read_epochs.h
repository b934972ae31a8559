// ReadEpochs: the leader epochs of what a consumer has read from one partition, by which it finds a truncation
// (KIP-320). Pure.
#pragma once
#include <algorithm>
#include <cstdint>
#include <vector>

namespace mq::cli {

class ReadEpochs {
 public:
  void add(int32_t epoch, int64_t first, int64_t end) {
    constexpr size_t kEpochsMax = 1000;
    if (epoch < 0) return;
    if (isAssumed()) spans_.pop_back();
    if (spans_.size() >= kEpochsMax) spans_.erase(spans_.begin());
    if (spans_.empty() || spans_.back().epoch != epoch) spans_.push_back({epoch, first, end});
    spans_.back().end = end;
  }
  // No record was read, but the leader of that epoch had this position in its log.
  void assume(int32_t epoch, int64_t position) { add(epoch, position, position); }
  bool isAssumed() const { return !spans_.empty() && spans_.back().first == spans_.back().end; }
  void clear() { spans_.clear(); }

  // Of the record before that offset. -1: not known.
  int32_t before(int64_t offset) const {
    for (auto span = spans_.rbegin(); span != spans_.rend(); ++span)
      if (offset == span->end || (span->first < offset && offset < span->end)) return span->epoch;
    return -1;
  }

  // In the leader's log, `epoch` ends at `end`. Forgets what is not in that log, and returns where to read on.
  int64_t diverge(int32_t epoch, int64_t end) {
    for (; !spans_.empty() && (spans_.back().epoch > epoch || spans_.back().first >= end); spans_.pop_back())
      end = std::min(end, spans_.back().first);
    if (!spans_.empty()) end = spans_.back().end = std::min(end, spans_.back().end);
    return end;
  }

 private:
  struct Span {
    int32_t epoch;
    int64_t first, end;
  };
  std::vector<Span> spans_;
};

}  // namespace mq::cli
