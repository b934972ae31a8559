// FetchWait: when a fetch is answered. Pure.
//
// min_bytes and max_wait_ms are about records that do not exist yet. Some clients take a response without records below
// the high watermark for a gap, and skip an offset. So a response that would have no records waits for those that are
// not ready, and then gives their partitions kNotReadyError. Records that are ready never wait for others.
#pragma once
#include <algorithm>
#include <optional>
#include <string_view>

#include "replica/partition.h"

namespace mq::kafka {

// The one error that every client retries in every version of Fetch, without telling its application (README.md).
inline constexpr Error kNotReadyError = Error::notLeaderOrFollower;

// mq's commands and links never skip an offset. They ask the leaders in turn, so they wait for a download only as long
// as they have asked, and get no error for it.
inline bool maySkipOffsets(std::string_view softwareName) { return softwareName != "mq"; }

class FetchWait {
 public:
  // A partition that could not begin its load gets no news.
  static constexpr Duration kLookAgainAfter = 200ms;
  static constexpr Duration kDiskWaitMax = 25s;  // a slow read is no error, but most clients give up after 30 s

  struct Found {
    uint64_t bytes = 0;       // that count against min_bytes
    bool isPending = false;   // a partition has records that are not ready
    bool isUrgent = false;    // the client has to act, or is leaving
    bool awaitsDisk = false;  // and its client would get an error for that
  };

  FetchWait(uint64_t bytesMin, Instant deadline) : bytesMin_(bytesMin), deadline_(deadline) {}

  // How long to wait for news before the next look. Zero or less: answer now.
  Duration after(const Found& found, Instant now) {
    if (found.bytes > 0 || !found.isPending) return found.isUrgent || found.bytes >= bytesMin_ ? 0s : deadline_ - now;
    const Instant since = pendingSince_.emplace(pendingSince_.value_or(now));
    const Instant end = found.isUrgent
                            ? since + kLookAgainAfter
                            : std::max(deadline_, since + (found.awaitsDisk ? kDiskWaitMax : replica::kReadyWithin));
    return std::min(end - now, kLookAgainAfter);
  }
  uint64_t bytesMissing(const Found& found) const {
    return found.bytes == 0 && found.isPending ? 1 : bytesMin_ - found.bytes;
  }
  bool isStalled(Instant now) const { return pendingSince_ && now - *pendingSince_ >= replica::kReadyWithin; }

 private:
  uint64_t bytesMin_;
  Instant deadline_;
  std::optional<Instant> pendingSince_;
};

}  // namespace mq::kafka
