// Chooses lz4's acceleration for compression.type=auto, separately for each topic.
//
// Structured records often compress three times as fast at a high acceleration and hardly grow, while prose grows by
// half. So a topic begins with the highest acceleration now and then, and steps down while that costs too much space.
// To learn the cost, a batch is compressed a second time without acceleration, unless its ratio resembles that of
// a batch which has passed. A few such batches are compared too. While CPU time is scarce, a topic of uniform batches
// may take more space.
#pragma once
#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>

namespace mq::record {

// Whether records that compress to `bytes` are stored compressed.
bool isWorthStoring(size_t plainBytes, size_t bytes);

class Lz4Speeds {
 public:
  // After several batches in a row that did not shrink, only a few are tried until one does.
  bool isWorthTrying(uint64_t source);
  void noteResult(uint64_t source, bool hasShrunk);
  // The acceleration for the next batch of `source`; 1 is lz4's default.
  int choose(uint64_t source, bool isCpuScarce);
  // Called after compressing at an acceleration above 1. After false, the caller compresses the batch again at 1, keeps
  // that result, and calls compare().
  bool isTypical(uint64_t source, size_t plainBytes, size_t quickBytes);
  void compare(uint64_t source, size_t plainBytes, size_t quickBytes, size_t standardBytes);

 private:
  struct Step {
    size_t index = 0;              // of the acceleration
    std::bitset<256> passed = {};  // the classes of ratios that have passed at it, and their neighbours
    size_t first = 0;              // the class that passed first
    uint32_t misses = 0;           // batches that grew too much
  };
  struct Choice {
    uint64_t source = 0;
    Step step = {};
    uint32_t batches = 0;   // since `source` took this slot
    uint32_t unshrunk = 0;  // batches in a row that stayed as they were
    bool isCpuScarce = false;
  };
  Choice& slotOf(uint64_t source) { return choices_[source % choices_.size()]; }

  std::array<Choice, 251> choices_;  // sources that share a slot displace each other, and then stay at 1
};

}  // namespace mq::record
