#include "monitor/resources/disk_forecast.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <ranges>

#include "admin/context.h"
#include "base/saturating.h"
#include "monitor/history/sampler.h"
#include "tier/plans.h"

namespace mq::monitor {
namespace {

constexpr size_t kGrowingTopicsMax = 5;
constexpr size_t kReplicasPerTurn = 2000;
// An hour of samples predicts a week. Fewer predict less, because they may hold little more than a burst.
constexpr int64_t kForecastPerObserved = int64_t{7} * 24;
constexpr int64_t kYearMs = 365LL * 86'400'000;
constexpr Duration kRecentWindowMax = 2min;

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
    replica::Partition* partition = partitions.find(id);
    if (partition == nullptr) continue;
    const double left = largestLogSize(partition->settings(), rate) - static_cast<double>(partition->sizeBytes());
    if (left > 0) growths.push_back({partition->name().topic, rate, left});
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

Co<DiskForecast> forecastAtRates(admin::Context& context, const DiskScope& scope, AppendRates appendRates,
                                 double otherRate) {
  const DiskSpace space = scope.space;
  std::multimap<uint32_t, AppendRates> turns;  // by shard
  for (const auto& row : appendRates) {
    if (scope.replicas && !scope.replicas->contains(row.first)) continue;
    const uint32_t shard = context.shardOf(row.first);
    auto turn = turns.find(shard) == turns.end() ? turns.end() : std::prev(turns.upper_bound(shard));
    if (turn == turns.end() || turn->second.size() == kReplicasPerTurn) turn = turns.emplace(shard, AppendRates());
    turn->second.push_back(row);
  }

  DiskForecast forecast{
      .bytesPerSecond = otherRate, .bytesLeft = otherRate > 0 ? HUGE_VAL : 0, .otherBytesPerSecond = otherRate};
  std::map<std::string, TopicGrowth> topics;
  std::vector<std::pair<double, double>> endsAndRates;
  if (otherRate > 0) endsAndRates.emplace_back(HUGE_VAL, otherRate);
  for (auto& turn : turns) {
    auto look = [&partitions = context.partitionsOf(turn.first), rates = std::move(turn.second)] {
      return growthOfReplicas(partitions, rates);
    };
    const std::vector<TopicGrowth> replicas = co_await context.shard().call(turn.first, std::move(look));
    for (const TopicGrowth& replica : replicas) {
      TopicGrowth& topic = topics.try_emplace(replica.topic, replica.topic).first->second;
      topic.bytesPerSecond += replica.bytesPerSecond;
      topic.bytesLeft += replica.bytesLeft;
      forecast.bytesPerSecond += replica.bytesPerSecond;
      forecast.bytesLeft += replica.bytesLeft;
      endsAndRates.emplace_back(replica.bytesLeft / replica.bytesPerSecond, replica.bytesPerSecond);
    }
  }
  forecast.topics.resize(std::min(topics.size(), kGrowingTopicsMax));
  std::ranges::partial_sort_copy(topics | std::views::values, forecast.topics, std::greater(),
                                 &TopicGrowth::bytesPerSecond, &TopicGrowth::bytesPerSecond);

  forecast.path = scope.path;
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

std::string bytesOfRate(double bytes) { return humanBytes(static_cast<uint64_t>(std::min(bytes, 1e18))); }

std::string growthLine(const TopicGrowth& growth) {
  std::string limit = "Retention does not limit it";
  if (!std::isinf(growth.bytesLeft))
    limit = fmt::format("Retention ends that after another {}", bytesOfRate(growth.bytesLeft));
  return fmt::format("The topic {} grows by {} per hour. {}.", growth.topic, bytesOfRate(growth.bytesPerSecond * 3600),
                     limit);
}

std::vector<std::string> diskEvidence(const DiskForecast& forecast) {
  std::vector<std::string> evidence = {fmt::format("{} of {} are free. The broker refuses writes below {}.",
                                                   humanBytes(forecast.freeBytes), humanBytes(forecast.totalBytes),
                                                   humanBytes(forecast.floorBytes))};
  if (forecast.otherBytesPerSecond > 0)
    evidence.push_back(fmt::format("Files that are no logs of this broker grow by {} per hour.",
                                   bytesOfRate(forecast.otherBytesPerSecond * 3600)));
  for (const TopicGrowth& growth : forecast.topics) evidence.push_back(growthLine(growth));
  if (forecast.bytesPerSecond > 0)
    evidence.push_back(fmt::format("The rates are those of the last {}.",
                                   spanText(std::chrono::ceil<std::chrono::seconds>(forecast.observed))));
  return evidence;
}

}  // namespace

// Growth that is steady now overrides the mean of the last hour, if it fills the disk sooner.
Co<DiskForecast> forecastDisk(admin::Context& context, Sampler& sampler, const DiskScope& scope, const Trend& used,
                              const Trend& otherFiles) {
  DiskForecast best = co_await forecastAtRates(context, scope, sampler.appendRates(), 0);
  best.observed = std::min<Duration>(sampler.uptime(), 1h);
  best.isSure =
      best.fullInMs && *best.fullInMs <= kForecastPerObserved * (std::max<Duration>(best.observed, 1min) / 1ms);
  if (best.fullInMs == 0) co_return std::move(best);

  const auto room = static_cast<double>(best.freeBytes - best.floorBytes);
  const double share = 1 - room / std::max(static_cast<double>(best.totalBytes - best.floorBytes), 1.0);
  const std::vector<Growth> growths = used.steadyGrowths();
  for (const Growth& growth : growths) {
    const int64_t horizonMs = std::max(growth.horizonMs(share), best.isSure ? best.fullInMs.value_or(0) : 0);
    if (1000 * room / growth.perSecond > static_cast<double>(horizonMs)) continue;
    const double otherRate =
        std::min(otherFiles.steadyGrowth(growth.window).value_or(Growth()).perSecond, growth.perSecond);
    AppendRates rates = sampler.appendRates(growth.window <= kRecentWindowMax);
    DiskForecast steady = co_await forecastAtRates(context, scope, std::move(rates), otherRate);
    if (!steady.fullInMs || *steady.fullInMs > horizonMs) continue;
    steady.observed = growth.observed;
    steady.growth = growth;
    steady.isSure = true;
    co_return std::move(steady);
  }
  if (best.isSure && !growths.empty()) best.growth = growths.front();
  co_return std::move(best);
}

ResourceUse diskUse(const DiskForecast& forecast, const std::map<std::string, uint64_t>& bytesByTopic) {
  ResourceUse use{.resource = Resource::disk,
                  .used = forecast.totalBytes - std::min(forecast.totalBytes, forecast.freeBytes),
                  .limit = forecast.totalBytes - forecast.floorBytes,
                  .notes = diskEvidence(forecast),
                  .growth = forecast.growth,
                  .fullInMs = forecast.isSure ? forecast.fullInMs : std::nullopt,
                  .path = forecast.path};
  const auto holderOf = [](const std::string& topic, uint64_t bytes) {
    return Holder{fmt::format("topic '{}'", topic), bytes, Subject{Subject::Kind::topic, topic}};
  };
  Holder others{"data outside its logs", use.used};
  for (const auto& [topic, bytes] : bytesByTopic) {
    others.amount -= std::min(others.amount, bytes);
    if (use.holders.size() == HolderTally::kShown && bytes <= use.holders.back().amount) continue;
    use.holders.push_back(holderOf(topic, bytes));
    keepLargest(use.holders);
  }
  use.holders.push_back(others);
  keepLargest(use.holders);
  if (use.fullInMs.value_or(0) == 0) return use;

  // A disk that fills is the doing of what grows fastest, which need not be the largest.
  Holder fastest = others;
  if (!forecast.topics.empty() && forecast.topics.front().bytesPerSecond > forecast.otherBytesPerSecond) {
    const std::string& topic = forecast.topics.front().topic;
    fastest = holderOf(topic, bytesByTopic.contains(topic) ? bytesByTopic.at(topic) : 0);
  }
  std::erase_if(use.holders, [&](const Holder& holder) { return holder.subject == fastest.subject; });
  use.holders.insert(use.holders.begin(), std::move(fastest));
  use.isFirstHolderFastest = true;
  return use;
}

Finding diskSpaceFinding(NodeId broker, const DiskForecast& forecast) {
  const int64_t leftMs = forecast.fullInMs.value_or(kYearMs);
  const std::string disk = forecast.path.empty() ? "disk" : "disk " + forecast.path;
  return {.cause = "disk-space",
          .summary = leftMs < kYearMs
                         ? fmt::format("The {} of broker {} is full in about {}.", disk, broker, spanText(leftMs))
                         : fmt::format(
                               "The {} of broker {} does not fill up within a year at the present rates and retention.",
                               disk, broker),
          .evidence = diskEvidence(forecast),
          .next = fmt::format("mq broker disks {}", broker)};
}

}  // namespace mq::monitor
