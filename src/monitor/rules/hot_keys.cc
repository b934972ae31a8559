// Which partition takes most of a topic's records, and which key causes that.
#include <algorithm>

#include "base/wording.h"
#include "monitor/rules/topics.h"

namespace mq::monitor {
namespace {

constexpr int64_t kHotRecordsMin = 1000;  // fewer recent records are no load, however they are spread
constexpr double kHotFactor = 3;          // times the mean of the other partitions
constexpr double kHotKeyShareMin = 0.3;   // of the partition's records
constexpr int64_t kStickyBurstRecordsMax = 100'000;
constexpr size_t kHotPartitionsMax = 3;

}  // namespace

std::vector<HotPartition> hotPartitions(const std::map<int32_t, int64_t>& recent, std::optional<int32_t> only) {
  int64_t total = 0;
  for (const auto& [partition, records] : recent) total += records;
  std::vector<HotPartition> hot;
  for (const auto& [partition, records] : recent) {
    if (recent.size() < 2 || records < kHotRecordsMin || partition != only.value_or(partition)) continue;
    const double mean = static_cast<double>(total - records) / static_cast<double>(recent.size() - 1);
    if (static_cast<double>(records) >= kHotFactor * mean) hot.push_back({partition, records, mean});
  }
  std::ranges::stable_sort(hot, std::greater(), &HotPartition::records);
  hot.resize(std::min(hot.size(), kHotPartitionsMax));
  return hot;
}

Finding hotFinding(const std::string& topic, const HotPartition& hot, Duration within,
                   const Result<KeySample>& sample) {
  const std::string name = fmt::format("{}:{}", topic, hot.partition);
  Finding finding{
      .cause = "hot-partition",
      .severity = Severity::warning,
      .summary = fmt::format("The partition {} gets far more records than the others.", name),
      .evidence = {fmt::format("{} got {} in the last {} minutes. The other partitions got {:.0f} on average.", name,
                               counted(hot.records, "record"), within / 1min, hot.meanOfOthers)},
      .next = fmt::format("mq topic offsets {}", shellWord(topic))};
  if (!sample) {
    finding.evidence.push_back("Its keys were not read: " + sample.failure().message);
    return finding;
  }
  const auto& [sampled, keyless, keys] = *sample;
  for (const KeySample::Key& key : keys)
    finding.evidence.push_back(
        fmt::format("The key {} has {} of its newest {}.", key.quoted, key.records, counted(sampled, "record")));
  if (keyless > 0)
    finding.evidence.push_back(fmt::format("{} of its newest {} have no key.", keyless, counted(sampled, "record")));
  const double share = keys.empty() ? 0 : keys.front().share;
  if (share < kHotKeyShareMin) {
    finding.evidence.emplace_back("No single key explains it.");
    if (2 * keyless > sampled && hot.records < kStickyBurstRecordsMax) finding.severity = Severity::info;
    return finding;
  }
  finding.cause = "hot-key";
  finding.summary = fmt::format("The key {} makes the partition {} hot: it has {:.0f}% of its records.",
                                keys.front().quoted, name, 100 * share);
  finding.next = fmt::format("mq topic keys {} -o -10000", shellWord(topic));
  return finding;
}

}  // namespace mq::monitor
