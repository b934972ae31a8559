// TableShare: the part of the node's memory for one table that clients can grow, such as that of groups.
//
// The table counts what it holds against budget(), also if that exceeds the limit: stored entries are always loaded.
// It calls admits() before it adds an entry for a client. The last quarter is for clients that have asked for little
// lately, so an application with a leak is refused long before the others. Any thread may call it.
#pragma once
#include <array>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.h"
#include "runtime/budget.h"

namespace mq {

class TableShare {
 public:
  explicit TableShare(uint64_t bytes = INT64_MAX) : budget_(bytes) {}

  Budget& budget() { return budget_; }
  bool isTight() const { return budget_.room() <= budget_.limit() / 4; }

  // What continues an existing entry, such as a group's next member, also gets a little of a full table.
  enum class Entry : uint8_t { isNew, continues };
  // Hashes of whoever asks. Random names have no common pattern (base/name_pattern.h), so the first entries of each
  // application also count for a family of applications.
  struct Holder {
    uint32_t application;
    std::optional<uint32_t> family = {};
    static Holder named(std::string_view name);  // its family has the names of the same length
  };
  bool admits(Holder holder, uint64_t bytes, Instant now, Entry entry = Entry::isNew);
  void charge(Holder holder, uint64_t bytes) { admits(holder, bytes, Instant()); }  // for what it has taken already
  std::string whyRefused(std::string_view entries) const;

 private:
  Budget budget_;
  std::mutex mutex_;                    // for all below
  std::array<uint64_t, 1021> asked_{};  // bytes by application, granted or not
  std::array<uint64_t, 251> askedByFamily_{};
  uint64_t askedMost_ = 0;  // by one application or family
  Instant halvedAt_;
};

}  // namespace mq
