// Which partition takes most of a topic's records, and which key causes that.
#include <algorithm>

#include "api/explain/rules.h"
#include "api/records/topic_reader.h"
#include "base/escape.h"
#include "base/wording.h"

namespace mq::api {
namespace {

constexpr int64_t kHotRecordsMin = 1000;  // fewer recent records are no load, however they are spread
constexpr double kHotFactor = 3;          // times the mean of the other partitions
constexpr double kHotKeyShareMin = 0.3;   // of the partition's records
constexpr int64_t kStickyBurstRecordsMax = 100'000;
constexpr size_t kHotPartitionsMax = 3;

struct HotPartition {
  int32_t partition = 0;
  int64_t records = 0;
  double meanOfOthers = 0;
};

// The hottest first.
std::vector<HotPartition> hotPartitions(const std::vector<Lane>& lanes, std::optional<int32_t> only) {
  double total = 0, known = 0;
  for (const Lane& lane : lanes) {
    total += static_cast<double>(lane.unread());
    known += lane.failure ? 0 : 1;
  }
  std::vector<HotPartition> hot;
  for (const Lane& lane : lanes) {
    if (known < 2 || lane.unread() < kHotRecordsMin || lane.partition != only.value_or(lane.partition)) continue;
    const auto records = static_cast<double>(lane.unread());
    const double mean = (total - records) / (known - 1);
    if (records >= kHotFactor * mean) hot.push_back({lane.partition, lane.unread(), mean});
  }
  std::ranges::stable_sort(hot, std::greater(), &HotPartition::records);
  hot.resize(std::min(hot.size(), kHotPartitionsMax));
  return hot;
}

std::string keyWords(const Json& key) {
  if (key.is_string()) return quoteShort(key.get_ref<const std::string&>());
  return quoteShort(key.at("base64").get_ref<const std::string&>()) + " (in base64)";
}

Finding hotFinding(const std::string& topic, const HotPartition& hot, const Result<Json>& sample) {
  const std::string name = fmt::format("{}:{}", topic, hot.partition);
  Finding finding{
      .cause = "hot-partition",
      .severity = Severity::warning,
      .summary = fmt::format("The partition {} gets far more records than the others.", name),
      .evidence = {fmt::format("{} got {} in the last {} minutes. The other partitions got {:.0f} on average.", name,
                               counted(hot.records, "record"), kRecentTime / 1min, hot.meanOfOthers)},
      .next = fmt::format("mq topic offsets {}", shellWord(topic))};
  if (!sample) {
    finding.evidence.push_back("Its keys were not read: " + messageOf(sample.failure()));
    return finding;
  }
  const auto sampled = sample->at("sampled_records").get<uint64_t>();
  const Json& keys = sample->at("items");
  for (const Json& key : keys)
    finding.evidence.push_back(fmt::format("The key {} has {} of its newest {}.", keyWords(key.at("key")),
                                           key.at("records").get<int64_t>(), counted(sampled, "record")));
  const auto keyless = sample->at("keyless_records").get<uint64_t>();
  if (keyless > 0)
    finding.evidence.push_back(fmt::format("{} of its newest {} have no key.", keyless, counted(sampled, "record")));
  const double share = keys.empty() ? 0 : keys.front().at("share").get<double>();
  if (share < kHotKeyShareMin) {
    finding.evidence.emplace_back("No single key explains it. A producer may choose this partition itself.");
    if (2 * keyless > sampled && hot.records < kStickyBurstRecordsMax) {
      finding.severity = Severity::info;
      finding.evidence.emplace_back("Producers send a burst without keys to one partition. That evens out over time.");
    }
    return finding;
  }
  finding.cause = "hot-key";
  finding.summary = fmt::format("The key {} makes the partition {} hot: it has {:.0f}% of its records.",
                                keyWords(keys.front().at("key")), name, 100 * share);
  finding.next = fmt::format("mq topic keys {} -o -10000", shellWord(topic));
  return finding;
}

}  // namespace

Co<void> explainHotKeys(Call& call, TopicScope scope, Explanation& into) {
  const metadata::TopicRef topic = call.context.image().topic(scope.topic);
  if (topic == nullptr || topic->partitionCount() < 2) co_return;
  TopicReader reader = readerOfRecent(call, topic, std::nullopt);
  reader.patience = 0s;
  co_await reader.locate();
  reader.addUnavailableLeaders(into.unavailableBrokers);
  const bool mayRead = call.context.allows(call.principal, security::onTopic(admin::Operation::read, scope.topic));
  for (const HotPartition& hot : hotPartitions(reader.lanes(), scope.partition)) {
    Json arguments;
    arguments["topic"] = scope.topic;
    arguments["partition"] = hot.partition;
    arguments["limit"] = 3;
    Result<Json> sample = Failure(Error::topicAuthorizationFailed, "That needs Read on the topic.");
    if (mayRead) sample = co_await call.ask("records.keys", std::move(arguments));
    into.findings.push_back(hotFinding(scope.topic, hot, sample));
  }
}

}  // namespace mq::api
