#include "monitor/history/disk_forecast.h"

#include <algorithm>
#include <cmath>
#include <map>

#include "admin/context.h"
#include "base/saturating.h"
#include "monitor/history/sampler.h"
#include "tier/plans.h"

namespace mq::monitor {
namespace {

constexpr size_t kGrowingTopicsMax = 5;
constexpr size_t kReplicasPerTurn = 2000;

using AppendRates = std::vector<std::pair<TopicIdPartition, double>>;

// Retention deletes whole segments, so a log may exceed its limit by one.
double largestLogSize(const config::TopicSettings& settings, double bytesPerSecond) {
  const bool isTiered = settings.remoteStorage && !settings.remoteCopyDisabled && !settings.remoteRecall;
  if (!settings.cleanup.deletes && !isTiered) return HUGE_VAL;
  const auto bytesIn = [&](int64_t ms) { return ms < 0 ? HUGE_VAL : bytesPerSecond * static_cast<double>(ms) / 1000; };
  const int64_t bytesLimit = isTiered ? tier::localRetentionBytes(settings) : settings.retentionBytes;
  const double retained = std::min(bytesIn(isTiered ? tier::localRetentionMs(settings) : settings.retentionMs),
                                   bytesLimit < 0 ? HUGE_VAL : static_cast<double>(bytesLimit));
  return retained + std::min<double>(settings.segmentBytes, bytesIn(settings.segmentMs));
}

std::vector<TopicGrowth> growthOfReplicas(replica::Partitions& partitions, const AppendRates& rates) {
  std::vector<TopicGrowth> growths;
  for (const auto& [id, rate] : rates) {
    const replica::Partition* partition = partitions.find(id);
    if (partition == nullptr) continue;
    const double left = largestLogSize(partition->settings(), rate) - static_cast<double>(partition->sizeBytes());
    if (left > 0) growths.push_back({partition->name().topic, rate, left, partition->settings().cleanup.compacts});
  }
  return growths;
}

// The growth slows down whenever a replica reaches its limit.
std::optional<int64_t> millisecondsToFill(double room, std::vector<std::pair<double, double>> endsAndRates) {
  std::ranges::sort(endsAndRates);
  double rate = 0;
  for (const auto& [end, own] : endsAndRates) rate += own;
  for (const auto& [end, own] : endsAndRates) {
    const std::chrono::duration<double> fullIn(room / std::max(rate, own));
    if (fullIn > kForever) break;
    if (fullIn.count() <= end) return static_cast<int64_t>(fullIn / 1ms);
    room = std::max(room - own * end, 0.0);
    rate -= own;
  }
  return std::nullopt;
}

std::vector<TopicGrowth> fastestTopics(std::map<std::string, TopicGrowth> byName) {
  std::vector<TopicGrowth> topics;
  topics.reserve(byName.size());
  for (auto& [name, growth] : byName) topics.push_back(std::move(growth));
  std::ranges::stable_sort(topics, std::greater(), &TopicGrowth::bytesPerSecond);
  topics.resize(std::min(topics.size(), kGrowingTopicsMax));
  return topics;
}

}  // namespace

Co<DiskForecast> forecastDisk(admin::Context& context, Sampler& sampler) {
  co_await sampler.refresh();
  std::multimap<uint32_t, AppendRates> turns;  // by shard
  for (const auto& row : sampler.appendRates()) {
    const uint32_t shard = context.shardOf(row.first);
    auto turn = turns.find(shard) == turns.end() ? turns.end() : std::prev(turns.upper_bound(shard));
    if (turn == turns.end() || turn->second.size() == kReplicasPerTurn) turn = turns.emplace(shard, AppendRates());
    turn->second.push_back(row);
  }

  DiskForecast forecast;
  std::map<std::string, TopicGrowth> topics;
  std::vector<std::pair<double, double>> endsAndRates;
  for (auto& turn : turns) {
    auto look = [&partitions = context.partitionsOf(turn.first), rates = std::move(turn.second)] {
      return growthOfReplicas(partitions, rates);
    };
    const std::vector<TopicGrowth> replicas = co_await context.shard().call(turn.first, std::move(look));
    for (const TopicGrowth& replica : replicas) {
      TopicGrowth& topic = topics.try_emplace(replica.topic, replica.topic, 0, 0, replica.isCompacted).first->second;
      topic.bytesPerSecond += replica.bytesPerSecond;
      topic.bytesLeft += replica.bytesLeft;
      forecast.bytesPerSecond += replica.bytesPerSecond;
      forecast.bytesLeft += replica.bytesLeft;
      endsAndRates.emplace_back(replica.bytesLeft / replica.bytesPerSecond, replica.bytesPerSecond);
    }
  }
  forecast.topics = fastestTopics(std::move(topics));

  const DiskSpace space = sampler.diskSpace();
  forecast.totalBytes = space.total;
  forecast.freeBytes = space.available;
  forecast.floorBytes = std::min(static_cast<uint64_t>(context.settings().diskFloorBytes),
                                 space.total / 100 * static_cast<uint64_t>(context.settings().diskFloorPercent));
  if (space.available < forecast.floorBytes)
    forecast.fullInMs = 0;
  else
    forecast.fullInMs = millisecondsToFill(static_cast<double>(space.available - forecast.floorBytes), endsAndRates);
  co_return std::move(forecast);
}

}  // namespace mq::monitor
