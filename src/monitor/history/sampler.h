// Sampler: the last hour of this broker's traffic, latency and disk space, in bounded memory. Used on shard 0 only.
//
// It collects from all shards every five seconds, and when a query asks for it. The work grows with the number of
// active partitions only.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "metrics/registry.h"
#include "monitor/history/heat.h"
#include "replica/activity.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "storage/waiters.h"

namespace mq::admin {
class Context;
}

namespace mq::monitor {

inline constexpr int64_t kSampleMs = 5'000;
inline constexpr int64_t kSampledMs = 3'600'000;

// The counts of the buckets of a metrics::Histogram that are not zero, by bucket.
using Latencies = std::vector<std::pair<uint32_t, uint32_t>>;

using AppendRates = std::vector<std::pair<TopicIdPartition, double>>;

struct Sample {
  int64_t startMs = 0;  // a multiple of kSampleMs
  Duration covered{0};  // less than kSampleMs for the first and the current sample
  Traffic traffic = {};
  Latencies produce = {}, fetch = {};
  uint64_t freeBytes = 0;
};

// What `mq explain` knows of ten seconds.
struct ProducePeriod {
  Instant start;
  std::map<TopicIdPartition, replica::Activity> partitions = {};  // that clients produced to
  uint64_t memoryPauses = 0;
  std::map<std::string, Duration> waits = {};  // of requests, by reason
};

class Sampler {
 public:
  Sampler(admin::Context& context, std::vector<metrics::Registry*> registries, std::function<DiskSpace()> diskSpace);
  KJ_DISALLOW_COPY(Sampler);

  // Resolves when the figures are less than a second old, or after a second if a shard does not respond.
  kj::Promise<void> refresh();

  const std::deque<Sample>& samples() const { return samples_; }  // oldest first
  // The one with the finest columns that covers the window.
  const Heat& heat(int64_t windowMs) const { return windowMs <= Heat::kColumns * kSampleMs ? fineHeat_ : coarseHeat_; }
  const std::deque<ProducePeriod>& periods() const { return periods_; }  // the last three, newest first
  // The bytes per second that each replica has stored. Older bytes count less: by a factor of e for each hour.
  AppendRates appendRates(bool isRecent = false) const;  // `isRecent`: for each 30 s
  DiskSpace diskSpace() const { return diskSpace_(); }
  Duration uptime() const { return collectedAt_ - startedAt_; }

 private:
  struct Totals {  // since the start
    metrics::Histogram produce, fetch;
    uint64_t memoryPauses = 0;
    std::map<std::string, Duration> waits;
  };

  struct Appended {
    double bytes = 0, recentBytes = 0;  // as stored, weighted by age as of `at`
    Instant at = {};
    std::optional<uint64_t> total = std::nullopt;  // the log's counter at the last collection

    double bytesAt(Instant now, bool isRecent) const;
  };

  Co<void> run();
  Co<void> collect();
  void advance(WallMs wall, Instant now);
  void count(const TopicIdPartition& id, const replica::Activity& activity, uint64_t appendedTotal);

  admin::Context& context_;
  const std::vector<metrics::Registry*> registries_;
  const std::function<DiskSpace()> diskSpace_;
  const Instant startedAt_;
  Instant collectedAt_;
  Totals totals_;

  std::deque<Sample> samples_;
  Heat fineHeat_{kSampleMs};
  Heat coarseHeat_{kSampledMs / Heat::kColumns};
  std::deque<ProducePeriod> periods_;
  std::map<TopicIdPartition, Appended> appended_;
  Instant agedAt_;

  storage::Waiters wake_, waiting_;
  Tasks tasks_;
};

}  // namespace mq::monitor
