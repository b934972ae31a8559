// TimestampCache: the timestamps of records that a page has read but left for a later page.
//
// The later page then knows which partitions it need not read yet. An entry decides only when a partition is read, so
// an outdated one can change the order between partitions, but cannot lose or repeat a record.
#pragma once
#include <map>
#include <optional>

#include "base/types.h"

namespace mq::api {

class TimestampCache {
 public:
  struct Key {
    size_t view = 0;  // a hash of what selects the next record: the direction, the isolation and the filters
    int32_t partition = 0;
    int64_t position = 0;
    TopicId topic;
    auto operator<=>(const Key&) const = default;
  };

  // Of the next record from that position on.
  std::optional<int64_t> find(const Key& key, Instant now) const {
    const auto found = timestamps_.find(key);
    return found == timestamps_.end() || now >= expiresAt_ ? std::nullopt : std::optional(found->second);
  }

  void store(const Key& key, int64_t timestamp, Instant now) {
    if (now >= expiresAt_ || timestamps_.size() >= kEntriesMax) {
      timestamps_.clear();
      expiresAt_ = now + kLifetime;
    }
    timestamps_[key] = timestamp;
  }

 private:
  static constexpr size_t kEntriesMax = 40'000;  // about 3 MiB
  static constexpr Duration kLifetime = 1min;    // compaction may remove a record

  std::map<Key, int64_t> timestamps_;
  Instant expiresAt_ = Instant::min();
};

}  // namespace mq::api
