// WriteCache: the writes of a disk that no flush has covered, and what a power cut leaves of them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <random>
#include <ranges>
#include <span>
#include <vector>

// The disk's contents always show the newest writes. The cache keeps the bytes that they replaced.
class WriteCache {
 public:
  explicit WriteCache(std::span<char> contents) : contents_(contents) {}

  void beforeWrite(std::span<char> target) {
    while (!target.empty()) {
      const auto offset = static_cast<size_t>(target.data() - contents_.data());
      const std::span<char> block = target.first(std::min(target.size(), kBlockBytes - offset % kBlockBytes));
      changes_.push_back({block, {block.begin(), block.end()}, hasPower_});
      target = target.subspan(block.size());
    }
  }

  void flush() {
    if (hasPower_) changes_.clear();
  }

  void cutPower() { hasPower_ = false; }

  // Undoes all writes since the cut. Each block that was in the cache at the cut survives with this probability.
  // Returns the bytes of those that did not.
  size_t restorePower(double survival, unsigned seed) {
    for (Change& change : std::views::reverse(changes_)) std::ranges::swap_ranges(change.block, change.other);
    std::mt19937 random(seed);
    std::bernoulli_distribution survives(survival);
    size_t dropped = 0;
    for (const Change& change : changes_) {
      if (!change.hadPower) break;
      if (survives(random)) {
        std::ranges::copy(change.other, change.block.begin());
      } else {
        dropped += change.block.size();
      }
    }
    changes_.clear();
    hasPower_ = true;
    return dropped;
  }

 private:
  static constexpr size_t kBlockBytes = 4096;  // a write tears only between these

  struct Change {
    std::span<char> block;
    std::vector<char> other;  // the old bytes; once the change is undone, the new ones
    bool hadPower;
  };

  const std::span<char> contents_;
  std::vector<Change> changes_;
  bool hasPower_ = true;
};
