#include "monitor/history/sampler.h"

#include <algorithm>
#include <cmath>

#include "admin/context.h"
#include "runtime/pace.h"

namespace mq::monitor {
namespace {

using FractionalSeconds = std::chrono::duration<double>;

constexpr Duration kSampleFreshFor = 500ms;
constexpr Duration kRefreshTimeout = 1s;
constexpr Duration kProducePeriod = 10s;
constexpr size_t kProducePeriods = 3;
constexpr FractionalSeconds kAppendMemory = std::chrono::hours(1);
constexpr FractionalSeconds kRecentAppendMemory = 30s;
constexpr Duration kAgeEvery = 1min;
constexpr double kAppendedBytesMin = 50;  // less than a batch

struct ShardSample {
  std::vector<replica::Partitions::Active> active;
  std::vector<uint64_t> appendedTotals = {};  // of their logs, as stored
  metrics::Histogram produce = {}, fetch = {};
  uint64_t memoryPauses = 0;
  metrics::Values<metrics::WaitMetrics> waits = {};
};

ShardSample sampleShard(replica::Partitions& partitions, const metrics::Registry& registry) {
  ShardSample sample{.active = partitions.takeActivity(), .memoryPauses = registry.shard.requestMemoryPauses.value};
  sample.waits = registry.waits();
  for (const replica::Partitions::Active& active : sample.active) {
    storage::Log* log = partitions.find(active.id)->tieredLog();
    sample.appendedTotals.push_back(log != nullptr ? log->metrics().appendedBytes.value : 0);
  }
  if (const metrics::ApiMetrics* produce = registry.api("Produce")) sample.produce = produce->latency;
  if (const metrics::ApiMetrics* fetch = registry.api("Fetch")) sample.fetch = fetch->latency;
  return sample;
}

void addLatencies(Latencies& into, const metrics::Histogram& before, const metrics::Histogram& after) {
  for (uint32_t bucket = 0; bucket < metrics::Histogram::kBuckets; ++bucket) {
    if (after.count(bucket) <= before.count(bucket)) continue;
    auto at = std::ranges::lower_bound(into, bucket, {}, &Latencies::value_type::first);
    if (at == into.end() || at->first != bucket) at = into.emplace(at, bucket, 0);
    at->second += static_cast<uint32_t>(after.count(bucket) - before.count(bucket));
  }
}

}  // namespace

Sampler::Sampler(admin::Context& context, std::vector<metrics::Registry*> registries,
                 std::function<DiskSpace()> diskSpace)
    : context_(context),
      registries_(std::move(registries)),
      diskSpace_(std::move(diskSpace)),
      startedAt_(context.shard().now()),
      collectedAt_(startedAt_),
      agedAt_(startedAt_),
      tasks_(context.shard().log(), "api-failed") {
  advance(context.shard().wallNow(), startedAt_);
  tasks_.add(run());
}

kj::Promise<void> Sampler::refresh() {
  Shard& shard = context_.shard();
  if (collectedAt_ > startedAt_ && shard.now() - collectedAt_ < kSampleFreshFor) return kj::READY_NOW;
  wake_.notify();
  return waiting_.wait().exclusiveJoin(shard.after(kRefreshTimeout));
}

Co<void> Sampler::run() {
  Shard& shard = context_.shard();
  while (true) {
    const int64_t leftMs = std::min(samples_.back().startMs + kSampleMs - shard.wallNow().value(), kSampleMs);
    co_await wake_.wait().exclusiveJoin(shard.after(std::max<int64_t>(leftMs, 1) * 1ms));
    co_await collect();
    waiting_.notify();
  }
}

// What it finds has happened since the last collection, so it counts for the periods that were current then.
Co<void> Sampler::collect() {
  Shard& shard = context_.shard();
  const Instant now = shard.now();
  const WallMs wall = shard.wallNow();
  std::vector<kj::Promise<ShardSample>> pending;
  pending.reserve(registries_.size());
  for (uint32_t i = 0; i < registries_.size(); ++i) {
    pending.push_back(shard.call(i, [&partitions = context_.partitionsOf(i), &registry = *registries_[i]] {
      return sampleShard(partitions, registry);
    }));
  }
  Totals totals;
  Pace pace(shard);
  for (kj::Promise<ShardSample>& sampling : pending) {
    const ShardSample part = co_await sampling;
    totals.produce += part.produce;
    totals.fetch += part.fetch;
    totals.memoryPauses += part.memoryPauses;
    for (const auto& [reason, wait] : part.waits) totals.waits[reason.value] += Duration(wait.time.value);
    for (size_t i = 0; i < part.active.size(); ++i) {
      count(part.active[i].id, part.active[i].activity, part.appendedTotals[i]);
      if (pace.isDue()) co_await pace.pause();
    }
  }
  Sample& sample = samples_.back();
  sample.covered += now - std::exchange(collectedAt_, now);
  addLatencies(sample.produce, totals_.produce, totals.produce);
  addLatencies(sample.fetch, totals_.fetch, totals.fetch);
  periods_.front().memoryPauses += totals.memoryPauses - totals_.memoryPauses;
  for (const auto& [reason, time] : totals.waits) periods_.front().waits[reason] += time - totals_.waits[reason];
  totals_ = totals;
  advance(wall, now);
}

void Sampler::count(const TopicIdPartition& id, const replica::Activity& activity, uint64_t appendedTotal) {
  const Traffic traffic{activity.bytesIn, activity.recordsIn, activity.bytesOut};
  if (traffic.bytes() > 0) {
    samples_.back().traffic += traffic;
    fineHeat_.add(id, traffic);
    coarseHeat_.add(id, traffic);
  }
  if (activity.queue.batches + activity.sync.batches > 0) periods_.front().partitions[id] += activity;
  if (activity.bytesIn + activity.bytesCopied == 0) return;
  // A leader may compress what it gets, so only its log knows the stored size. A follower's log also counts catching
  // up.
  Appended& appended = appended_[id];
  const std::optional<uint64_t> before = std::exchange(appended.total, appendedTotal);
  uint64_t stored = activity.bytesCopied;
  if (activity.bytesIn > 0)
    stored = before && *before <= appendedTotal ? appendedTotal - *before : std::min(appendedTotal, activity.bytesIn);
  const Instant now = context_.shard().now();
  appended.bytes = appended.bytesAt(now, false) + static_cast<double>(stored);
  appended.recentBytes = appended.bytesAt(now, true) + static_cast<double>(stored);
  appended.at = now;
}

double Sampler::Appended::bytesAt(Instant now, bool isRecent) const {
  return (isRecent ? recentBytes : bytes) * std::exp((at - now) / (isRecent ? kRecentAppendMemory : kAppendMemory));
}

void Sampler::advance(WallMs wall, Instant now) {
  const int64_t startMs = wall.value() / kSampleMs * kSampleMs;
  while (!samples_.empty() && samples_.back().startMs > startMs) samples_.pop_back();  // the clock has jumped back
  if (samples_.empty() || samples_.back().startMs < startMs) samples_.push_back({.startMs = startMs});
  while (samples_.front().startMs <= startMs - kSampledMs) samples_.pop_front();
  samples_.back().freeBytes = diskSpace_().available;
  fineHeat_.moveTo(wall);
  coarseHeat_.moveTo(wall);

  if (periods_.empty() || now - periods_.front().start >= kProducePeriod) periods_.push_front({.start = now});
  if (periods_.size() > kProducePeriods) periods_.pop_back();

  if (now - agedAt_ < kAgeEvery) return;
  agedAt_ = now;
  std::erase_if(appended_, [&](const auto& row) {
    return row.second.bytesAt(now, false) < kAppendedBytesMin || context_.image().partition(row.first) == nullptr;
  });
}

AppendRates Sampler::appendRates(bool isRecent) const {
  // A burst in the first seconds must not pass for a steady rate.
  const FractionalSeconds observed = std::max<Duration>(uptime(), isRecent ? 1s : kAgeEvery);
  const FractionalSeconds memory = isRecent ? kRecentAppendMemory : kAppendMemory;
  const double weightedSeconds = memory.count() * (1 - std::exp(-observed / memory));
  AppendRates rates;
  for (const auto& [id, appended] : appended_)
    if (const double bytes = appended.bytesAt(std::max(collectedAt_, appended.at), isRecent);
        bytes >= kAppendedBytesMin)
      rates.emplace_back(id, bytes / weightedSeconds);
  return rates;
}

}  // namespace mq::monitor
