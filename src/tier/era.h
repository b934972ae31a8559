// Era: a period in which the metadata has not gone back in time. After a rollback no broker writes or deletes until the
// operator has run `mq cluster recover` or `mq tier claim`, and each of them begins an era. Every attempt has its era
// in its keys. So the metadata knows the outcome of this era's attempts, and may have lost the commit of any other.
#pragma once
#include "metadata/store_claim.h"
#include "raft/types.h"
#include "tier/keys.h"

namespace mq::tier {

// `mq tier claim` raises the claim's generation to the next multiple.
inline constexpr int64_t kClaimsPerEra = int64_t{1} << 32;

struct Era {
  uint64_t recovery = 0;  // 20 bits
  uint64_t takeOver = 0;  // 12 bits

  static Era of(const metadata::Image& image) {
    return {static_cast<uint64_t>(raft::generationOf(image.epoch())) & 0xfffffU,
            static_cast<uint64_t>(metadata::storeClaimOf(image).generation / kClaimsPerEra) & 0xfffU};
  }
  // Earlier releases have random bits there, so their attempts belong to other eras.
  static Era of(const Attempt& attempt) { return {attempt.random >> 44U, (attempt.random >> 32U) & 0xfffU}; }
  uint64_t stamp(uint64_t random) const { return recovery << 44U | takeOver << 32U | random >> 32U; }

  bool isFirst() const { return *this == Era(); }
  bool isRecoveredSince(const Attempt& attempt) const { return recovery != 0 && recovery != of(attempt).recovery; }
  bool isClaimedSince(const Attempt& attempt) const { return takeOver != 0 && takeOver != of(attempt).takeOver; }
  bool mayHaveLost(const Attempt& attempt) const { return !isFirst() && *this != of(attempt); }
  friend bool operator==(const Era&, const Era&) = default;
};

}  // namespace mq::tier
