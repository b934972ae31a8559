// Limits on the topics whose names begin with a prefix: their partitions, replicas and settings. Pure.
//
// A limit is a config resource that is named by its prefix. Each of its entries is a rule:
//
//   partitions=1..48   replicas=3   total_partitions=500   retention.ms=1h..30d   compression.type=lz4|zstd
//
// For each key, the rule of the longest prefix applies to a topic. Every total_partitions that matches applies.
// Internal topics and the copies of a link have no limits. mq-teams(7) is the guide.
#pragma once
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/broker_settings.h"
#include "metadata/image.h"

namespace mq::planner {

struct Now;  // planner.h

// The keys that are not topic settings.
inline constexpr char kLimitPartitions[] = "partitions", kLimitReplicas[] = "replicas",
                      kLimitTotal[] = "total_partitions";
inline constexpr std::string_view kLimitCounts[] = {kLimitPartitions, kLimitReplicas, kLimitTotal};

// DescribeConfigs shows a setting that a limit has given a topic as a synonym of this name, and with a broker's source.
// So tools that declare topics see no drift.
inline constexpr char kLimitSynonym[] = "limit";
// It has a copy of those settings. One counts while the topic's value is the same.
inline metadata::ConfigResource boundsOf(const TopicId& topic) {
  return {metadata::ResourceType::bounds, topic.toString()};
}

struct LimitRule {
  std::string key;
  const config::Setting* row = nullptr;       // null: a count
  int64_t low = INT64_MIN, high = INT64_MAX;  // of a whole number. An endless retention is INT64_MAX
  std::vector<std::string> choices = {};      // of any other setting; empty: every value

  std::string toString() const;  // the spelling that is stored
};
Result<LimitRule> parseLimitRule(const std::string& key, std::string_view text);
Result<void> checkLimitPrefix(std::string_view prefix);  // the empty one matches every topic
// Files and messages write the empty prefix as *, so that a forgotten value does not limit every topic.
inline std::string_view writtenPrefix(std::string_view prefix) { return prefix.empty() ? "*" : prefix; }
std::string limitName(std::string_view prefix);  // for messages: in double quotes

// The rules after the changes of an AlterConfigs or IncrementalAlterConfigs request.
Result<metadata::Configs> alterLimit(metadata::Configs rules, std::span<const config::Alteration> changes);

bool hasLimits(const metadata::Image& image);

// What limits look at.
struct TopicShape {
  std::string name;
  int32_t partitions = 0, replicas = 0;
  config::Overrides configs = {};
};
TopicShape shapeOf(const metadata::Image& image, const metadata::Topic& topic);

// The limits of an image, for one request.
class TopicLimits {
 public:
  TopicLimits() = default;  // none
  TopicLimits(const metadata::Image& image, config::TopicSettings defaults)
      : image_(&image), defaults_(std::move(defaults)) {}

  // Every creation and change of a topic passes this. `before` is null for a creation. A value outside its range may
  // stay or move toward it, so that an older topic can still be changed. The error is Error::policyViolation.
  Result<void> check(const TopicShape* before, const TopicShape& after);
  // The same for a reassignment of one partition.
  Result<void> checkReplicas(const metadata::Topic& topic, size_t before, size_t after);
  // Counts the partitions of an accepted item toward the totals of the request's later items.
  void addPartitions(std::string_view topic, int32_t added);

  // For a new topic: the allowed number of partitions or replicas that is nearest to a default.
  int32_t nearestCount(std::string_view topic, std::string_view key, int32_t count) const;
  // For a new topic: stores the nearest bound of each omitted setting whose default is not allowed.
  void storeBounds(TopicShape& topic) const;
  // The topic's settings whose default is not allowed. Removing one leaves it in place.
  config::Overrides storedBounds(const TopicShape& topic) const;

  // Sentences about what is outside its limit now.
  std::vector<std::string> violationsOf(const TopicShape& topic) const;
  std::vector<std::string> exceededTotals();

 private:
  int64_t& totalOf(const std::string& prefix);

  const metadata::Image* image_ = nullptr;
  config::TopicSettings defaults_;
  std::map<std::string, int64_t, std::less<>> totals_;  // by prefix, of those that were needed
};

// For a decision. It has the brokers' defaults, which `started`, the file of a dedicated controller, may lack.
TopicLimits limitsAt(const Now& now, const config::BrokerConfig& started);

}  // namespace mq::planner
