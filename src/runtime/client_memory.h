// ClientMemory: the node's memory for what it remembers of clients (client.state.max.bytes), and who holds it.
//
// Groups, transactional ids and producer ids share one budget. Each entry counts through a Holding, also above the
// limit, because stored entries always load. A table calls admit() before it grows for a client. Any thread may call.
#pragma once
#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/types.h"
#include "runtime/budget.h"

namespace mq {

// The rule for refusals. Pure.
struct MemoryLevel {
  uint64_t used = 0;
  uint64_t limit = 0;  // client.state.max.bytes
  uint64_t node = 0;   // what the system allows the process

  uint64_t fullAt() const { return limit / 4 * 3; }
  // Everyone may grow until the budget is full. After that, only small holders may, while the node has memory.
  bool admits(uint64_t held) const {
    const uint64_t usable = node / 5 * 4;
    return used < fullAt() || (used < usable && held <= std::min(limit, usable - used) / 8);
  }
};

class ClientMemory {
  struct Tally {
    ClientMemory& owner;
    std::atomic<uint64_t> bytes = 0;
    size_t holdings = 0;
  };

 public:
  // Silent producers can be forgotten, so they are never the reason for a refusal or a warning.
  enum class Table : uint8_t { groups, transactionalIds, producerIds, silentProducers };
  // One application, as far as names tell.
  struct Holder {
    Holder(Table table, std::string_view name, uint32_t client = 0);
    Table table;
    std::string pattern;  // of the group, the transactional id or the topic (base/name_pattern.h)
    uint32_t client;      // of producer ids: a hash of the user and client id; 0: unknown
    size_t nameBytes;
    friend bool operator<(const Holder& a, const Holder& b) {
      return std::tie(a.pattern, a.client) < std::tie(b.pattern, b.client);
    }
  };

  // A part of one holder's bytes. It must not outlive the ClientMemory.
  class Holding {
   public:
    Holding() = default;
    Holding(Holding&& other) noexcept
        : row_(std::exchange(other.row_, nullptr)), bytes_(std::exchange(other.bytes_, 0)) {}
    Holding& operator=(Holding other) noexcept {
      std::swap(row_, other.row_);
      std::swap(bytes_, other.bytes_);
      return *this;
    }
    ~Holding();

    explicit operator bool() const { return row_ != nullptr; }
    uint64_t bytes() const { return bytes_; }
    uint64_t holderBytes() const { return row_ != nullptr ? row_->second.bytes.load() : 0; }
    void resize(uint64_t bytes);  // never refused

   private:
    friend class ClientMemory;
    std::pair<const Holder, Tally>* row_ = nullptr;
    uint64_t bytes_ = 0;
  };

  // `nodeBytes`: what the system allows the process; 0: unknown.
  explicit ClientMemory(int64_t setting = -1, uint64_t nodeBytes = 0);
  void configure(int64_t setting);

  Holding hold(Holder holder);
  uint64_t heldBy(Holder holder) const;
  // `held` includes the growth. A refusal has the error `retriable`.
  Result<void> admit(uint64_t held, Error retriable) const;

  MemoryLevel level() const;
  bool isFilling() const { return level().used > limit_ / 2; }  // health warns
  bool needsForgetting() const { return usedWithSilent() > limit_ / 2; }
  bool isExceeded() const { return usedWithSilent() > limit_; }
  bool hasManySilent() const { return bytesOf(Table::silentProducers) > limit_ / 16; }
  Table largestTable() const;
  std::vector<std::pair<std::string, size_t>> holdingsByPattern(Table table) const;
  std::string describeUse() const;  // names the largest holder

  Budget& fetchLists() { return fetchLists_; }
  // Never less than at the start, or an operator could not connect to take a change back.
  uint64_t connectionsMax() const { return std::max<uint64_t>(std::max(limit_.load(), firstLimit_) / 16_KiB, 100); }

 private:
  static constexpr size_t kTables = 4;
  uint64_t bytesOf(Table table) const { return bytes_[std::to_underlying(table)]; }
  uint64_t usedWithSilent() const { return level().used + bytesOf(Table::silentProducers); }
  Holder countedAs(Holder holder) const;

  const uint64_t nodeBytes_;
  std::atomic<uint64_t> limit_ = 0;
  uint64_t firstLimit_ = 0;
  Budget fetchLists_{0};
  std::array<std::atomic<uint64_t>, kTables> bytes_{};
  mutable std::mutex mutex_;  // for the maps, and Tally::holdings
  std::array<std::map<Holder, Tally>, kTables> holders_;
};

}  // namespace mq
