#include "planner/topic_limits.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>

#include <fmt/ranges.h>

#include "base/escape.h"
#include "base/text_file.h"
#include "base/units.h"
#include "config/names.h"
#include "config/topic_settings.h"
#include "config/unit_values.h"
#include "elections/safety_settings.h"
#include "planner/keeping.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

constexpr int64_t kEndlessRetention = INT64_MAX;
constexpr size_t kLimitChoicesMax = 16;
constexpr std::string_view kRangeDots = "..";

bool isRetentionKey(std::string_view key) {
  if (key.starts_with("local.")) key.remove_prefix(std::string_view("local.").size());
  return key == "retention.ms" || key == "retention.bytes";
}

bool takesRange(const LimitRule& rule) {
  return rule.row == nullptr || rule.row->field->type == config::Type::int32 ||
         rule.row->field->type == config::Type::int64;
}

std::optional<int64_t> wholeNumberIn(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

// --- rules as text

// As a topic stores it.
std::string plainBound(const LimitRule& rule, int64_t number) {
  return fmt::to_string(number == kEndlessRetention && isRetentionKey(rule.key) ? -1 : number);
}

std::string boundWithUnit(const LimitRule& rule, int64_t number) {
  std::string plain = plainBound(rule, number);
  const std::string_view unit = config::unitOfSetting(rule.key);
  if (unit.empty() || number <= 0) return plain;
  const std::string text = unit == "bytes" ? formatByteSize(number) : formatMilliseconds(number);
  return config::withoutUnit(rule.key, text) == plain ? text : plain;
}

Failure malformedRule(const LimitRule& rule, std::string_view text, std::string_view predicate) {
  return failure(Error::invalidConfig, "{}: {} {}", rule.key, quoteShort(text), predicate);
}

Result<int64_t> parseCountBound(const LimitRule& rule, std::string_view text) {
  const bool isTotal = rule.key == kLimitTotal;
  const int64_t least = isTotal ? 0 : 1, most = rule.key == kLimitReplicas ? INT16_MAX : INT32_MAX;
  const std::optional<int64_t> number = wholeNumberIn(text);
  if (number && *number >= least && *number <= most) return *number;
  return malformedRule(rule, text,
                       fmt::format("is not a whole number from {} to {}{}", least, most,
                                   isTotal ? "" : "; a range is written as LOW..HIGH"));
}

Result<int64_t> parseLimitBound(const LimitRule& rule, std::string_view text) {
  if (rule.row == nullptr) return parseCountBound(rule, text);
  if (rule.key.ends_with(".ms") && text.ends_with('M'))
    return malformedRule(rule, text, "could be minutes or months; write m for minutes, or d for days");
  if (const auto converted = config::parseWithUnit(rule.key, text); converted && !*converted)
    return malformedRule(rule, text, converted->failure().message + "; a range is written as LOW..HIGH");
  const auto plain = rule.row->field->normalise(*rule.row, config::withoutUnit(rule.key, text));
  const std::optional<int64_t> number = plain ? wholeNumberIn(*plain) : std::nullopt;
  if (!number)
    return malformedRule(
        rule, text, fmt::format("is not {}; a range is written as LOW..HIGH", rule.row->field->allowed(*rule.row)));
  if (*number >= 0 || !isRetentionKey(rule.key)) return *number;
  if (*number == -1) return kEndlessRetention;
  return malformedRule(rule, text, "is no bound, because it stands for another setting");
}

Result<LimitRule> withRange(LimitRule rule, std::string_view text) {
  const size_t dots = text.find(kRangeDots);
  if (dots == std::string_view::npos || rule.key == kLimitTotal) {
    const Result<int64_t> only = parseLimitBound(rule, text);
    if (!only) return only.failure();
    rule.high = *only;
    if (rule.key != kLimitTotal) rule.low = *only;
    return rule;
  }
  if (text.contains("...") || text.rfind(kRangeDots) != dots)
    return malformedRule(rule, text, "is not a range; write LOW..HIGH, LOW.. or ..HIGH");
  for (const auto& [end, bound] :
       {std::pair(text.substr(0, dots), &rule.low), std::pair(text.substr(dots + kRangeDots.size()), &rule.high)}) {
    if (trimBlanks(end).empty()) continue;
    const Result<int64_t> number = parseLimitBound(rule, trimBlanks(end));
    if (!number) return number.failure();
    *bound = *number;
  }
  if (rule.low <= rule.high) return rule;
  return malformedRule(rule, text,
                       rule.low == kEndlessRetention ? "allows nothing, because -1 is above every other value"
                                                     : "allows nothing, because it begins above its end");
}

Result<LimitRule> withChoices(LimitRule rule, std::string_view text) {
  if (text == kRangeDots) return rule;
  for (size_t begin = 0, end = 0; begin <= text.size(); begin = end + 1) {
    end = std::min(text.find('|', begin), text.size());
    const std::string_view word = trimBlanks(text.substr(begin, end - begin));
    const auto choice = word == kRangeDots ? std::nullopt : rule.row->field->normalise(*rule.row, word);
    if (!choice)
      return malformedRule(
          rule, word,
          fmt::format("is not a value of this setting ({}); join several with |", rule.row->field->allowed(*rule.row)));
    if (std::ranges::count(rule.choices, *choice) == 0) rule.choices.push_back(*choice);
    if (rule.choices.size() > kLimitChoicesMax)
      return malformedRule(rule, text, fmt::format("has more than {} values", kLimitChoicesMax));
  }
  return rule;
}

// --- the rules of a topic

struct AppliedRule : LimitRule {
  std::string prefix;
};

// Calls visit(prefix, rules) for each limit, shorter prefixes before their extensions.
void forEachLimit(const metadata::Image& image, const auto& visit) {
  const auto& all = image.allConfigs();
  for (auto at = all.lowerBound(metadata::ConfigResource{metadata::ResourceType::limit, ""});
       at != all.end() && at->first.type == metadata::ResourceType::limit; ++at)
    visit(at->first.name, *at->second);
}

bool isWithoutLimits(const metadata::Image& image, std::string_view name) {
  const metadata::TopicRef topic = image.topic(name);
  const metadata::LinkedTopicRef linked = topic ? image.links().topic(topic->id) : nullptr;
  return metadata::isInternal(name) || (linked && linked->isCopy());
}

// In the order of the table of settings, where cleanup.policy precedes the retention that depends on it. A rule that
// only a later release can read is left out.
std::vector<AppliedRule> rulesOfTopic(const metadata::Image* image, std::string_view topic) {
  std::vector<AppliedRule> rules;
  if (image == nullptr || !hasLimits(*image) || isWithoutLimits(*image, topic)) return rules;
  metadata::ConfigResource limit{metadata::ResourceType::limit, ""};
  for (size_t length = 0; length <= topic.size(); ++length) {
    limit.name = topic.substr(0, length);
    const metadata::ConfigsRef* entries = image->allConfigs().find(limit);
    if (entries == nullptr) continue;
    for (const auto& [key, text] : **entries) {
      Result<LimitRule> rule = parseLimitRule(key, text);
      if (!rule) continue;
      if (key != kLimitTotal) std::erase_if(rules, [&](const AppliedRule& other) { return other.key == rule->key; });
      rules.push_back({std::move(*rule), limit.name});
    }
  }
  std::vector<AppliedRule> ordered;
  const auto take = [&](std::string_view key) {
    std::ranges::copy_if(rules, std::back_inserter(ordered), [&](const AppliedRule& rule) { return rule.key == key; });
  };
  std::ranges::for_each(kLimitCounts, take);
  for (const config::Section& section : config::topicTable())
    for (const config::Setting& row : section.rows) take(row.name);
  return ordered;
}

// Kafka Streams chooses the retention of these topics, and loses state with a shorter one. The topics of a foreign-key
// join are in upper case unless the application names it. Ordinary topics are called changelog too. Those of Streams
// compact, except for joins of two streams, and all have their own timestamp type.
bool isOfStreams(const TopicShape& shape, const config::TopicSettings& settings) {
  const std::string_view topic = shape.name;
  if (topic.ends_with("-changelog"))
    return settings.cleanup.compacts || shape.configs.contains("message.timestamp.type");
  return topic.ends_with("-repartition") ||
         ((topic.contains("-subscription-") || topic.contains("-SUBSCRIPTION-")) && topic.ends_with("-topic"));
}

// What a rule judges. `number` is set if it takes a range.
struct LimitedValue {
  int64_t number = 0;
  std::string word = {};
};

int64_t retentionUnder(std::string_view key, const config::TopicSettings& settings) {
  const bool isTime = key.ends_with(".ms");
  const int64_t total = isTime ? settings.retentionMs : settings.retentionBytes;
  const int64_t local = isTime ? settings.localRetentionMs : settings.localRetentionBytes;
  const int64_t kept = key.starts_with("local.") && local != -2 ? local : total;
  return kept < 0 || !settings.cleanup.deletes ? kEndlessRetention : kept;
}

// Nullopt: the rule is a total, or the topic is exempt from it.
std::optional<LimitedValue> valueUnder(const LimitRule& rule, const TopicShape& topic,
                                       const config::TopicSettings& defaults) {
  if (rule.key == kLimitTotal) return std::nullopt;
  if (rule.row == nullptr) return LimitedValue{rule.key == kLimitPartitions ? topic.partitions : topic.replicas};
  const config::TopicSettings settings = config::resolveTopic(defaults, topic.configs);
  if (isRetentionKey(rule.key)) {
    if (isOfStreams(topic, settings) || (settings.cleanup.compacts && !settings.cleanup.deletes)) return std::nullopt;
    return LimitedValue{retentionUnder(rule.key, settings)};
  }
  if (rule.key == "min.insync.replicas" && settings.minInSyncReplicas == 0)
    return LimitedValue{static_cast<int64_t>(config::inSyncNeeded(settings, static_cast<size_t>(topic.replicas)))};
  std::string word = rule.row->field->print(&settings);
  return LimitedValue{wholeNumberIn(word).value_or(0), std::move(word)};
}

bool isAllowedBy(const LimitRule& rule, const LimitedValue& value) {
  if (takesRange(rule)) return value.number >= rule.low && value.number <= rule.high;
  return rule.choices.empty() || std::ranges::count(rule.choices, value.word) > 0;
}

// `is` is not allowed.
bool staysOrApproaches(const LimitRule& rule, const LimitedValue& was, const LimitedValue& is) {
  if (!takesRange(rule)) return is.word == was.word;
  return is.number > rule.high ? is.number <= was.number : is.number >= was.number;
}

// Nullopt: the topic needs none.
std::optional<std::string> nearestBound(const LimitRule& rule, const TopicShape& topic,
                                        const config::TopicSettings& defaults) {
  const std::optional<LimitedValue> value = valueUnder(rule, topic, defaults);
  if (rule.row == nullptr || !value || isAllowedBy(rule, *value)) return std::nullopt;
  return takesRange(rule) ? plainBound(rule, std::clamp(value->number, rule.low, rule.high)) : rule.choices.front();
}

std::string describeViolation(const AppliedRule& rule, const TopicShape& topic, const LimitedValue& value) {
  const std::string lead = fmt::format("the limit {} allows", limitName(rule.prefix));
  if (rule.row == nullptr) {
    const std::string_view things = std::string_view(rule.key).substr(0, rule.key.size() - (rule.high == 1 ? 1 : 0));
    return fmt::format("{} {} {}, not {}", lead, rule.toString(), things, value.number);
  }
  std::string_view origin = topic.configs.contains(rule.key) ? "" : ", which is the default";
  if (const auto policy = topic.configs.find("cleanup.policy");
      isRetentionKey(rule.key) && policy != topic.configs.end() && trimBlanks(policy->second).empty())
    origin = ", which an empty cleanup.policy means";
  return fmt::format("{} {}={}, not {}{}", lead, rule.key, config::quoted(rule.toString()),
                     takesRange(rule) ? boundWithUnit(rule, value.number) : config::quoted(value.word), origin);
}

std::string describeTotal(std::string_view prefix, int64_t most, int64_t total) {
  return fmt::format("the limit {} allows a total of {} partitions, not {}", limitName(prefix), most, total);
}

}  // namespace

std::string LimitRule::toString() const {
  if (!takesRange(*this)) return choices.empty() ? std::string(kRangeDots) : fmt::to_string(fmt::join(choices, "|"));
  if (low == high || key == kLimitTotal) return boundWithUnit(*this, high);
  return fmt::format("{}..{}", low == INT64_MIN ? "" : boundWithUnit(*this, low),
                     high == INT64_MAX ? "" : boundWithUnit(*this, high));
}

Result<LimitRule> parseLimitRule(const std::string& key, std::string_view text) {
  LimitRule rule{.key = key, .row = config::find(config::topicTable(), key)};
  if (rule.row == nullptr && std::ranges::count(kLimitCounts, std::string_view(key)) == 0) {
    const std::string near = config::nearest(key, config::topicNames());
    return failure(Error::invalidConfig, "{} is not a topic setting{}", quoteShort(key),
                   near.empty() ? "" : fmt::format("; did you mean {}?", near));
  }
  if (rule.row != nullptr && (rule.row->transient || rule.row->hidden))
    return failure(Error::invalidConfig, "{} cannot be limited, because tools set it while they run", key);
  text = trimBlanks(text);
  return takesRange(rule) ? withRange(std::move(rule), text) : withChoices(std::move(rule), text);
}

Result<void> checkLimitPrefix(std::string_view prefix) {
  if (prefix.empty() || prefix == "." || prefix == ".." || checkTopicName(prefix)) return {};
  return failure(Error::invalidRequest, "no topic name begins with the prefix {}{}", quoteShort(prefix),
                 prefix.contains('*') ? "; write it without *" : "");
}

std::string limitName(std::string_view prefix) { return fmt::format("\"{}\"", escapeText(writtenPrefix(prefix))); }

Result<metadata::Configs> alterLimit(metadata::Configs rules, std::span<const config::Alteration> changes) {
  std::set<std::string_view> seen;
  for (const config::Alteration& change : changes) {
    if (!seen.insert(change.name).second)
      return failure(Error::invalidRequest, "{} is altered twice in one request", quoteShort(change.name));
    if (change.op == config::AlterOp::remove) {
      rules.erase(change.name);
      continue;
    }
    if (change.op != config::AlterOp::set || !change.value)
      return failure(Error::invalidRequest, "{} of a limit can only be set to a value, or deleted",
                     quoteShort(change.name));
    const Result<LimitRule> rule = parseLimitRule(change.name, *change.value);
    if (!rule) return rule.failure();
    rules[change.name] = rule->toString();
  }
  return rules;
}

bool hasLimits(const metadata::Image& image) {
  const auto first = image.allConfigs().lowerBound(metadata::ConfigResource{metadata::ResourceType::limit, ""});
  return first != image.allConfigs().end() && first->first.type == metadata::ResourceType::limit;
}

TopicShape shapeOf(const metadata::Image& image, const metadata::Topic& topic) {
  const size_t replicas = topic.partitions.empty() ? 1 : topic.partitions.front()->replicationFactor();
  return {topic.name, topic.partitionCount(), static_cast<int32_t>(replicas), *image.topicConfigs(topic.name)};
}

TopicLimits limitsAt(const Now& now, const config::BrokerConfig& started) {
  if (now.isExemptFromLimits || !hasLimits(now.image)) return {};
  return {now.image,
          elections::enforcedTopicDefaults(retentionDefaultsOfBrokers(now.image, started).front(), now.image)};
}

Result<void> TopicLimits::check(const TopicShape* before, const TopicShape& after) {
  const int64_t added = after.partitions - (before != nullptr ? before->partitions : 0);
  for (const AppliedRule& rule : rulesOfTopic(image_, after.name)) {
    if (rule.key == kLimitTotal && added > 0 && totalOf(rule.prefix) + added > rule.high)
      return Failure(Error::policyViolation, describeTotal(rule.prefix, rule.high, totalOf(rule.prefix) + added));
    const std::optional<LimitedValue> is = valueUnder(rule, after, defaults_);
    if (!is || isAllowedBy(rule, *is)) continue;
    const std::optional<LimitedValue> was = before != nullptr ? valueUnder(rule, *before, defaults_) : std::nullopt;
    if (!was || !staysOrApproaches(rule, *was, *is))
      return Failure(Error::policyViolation, describeViolation(rule, after, *is));
  }
  return {};
}

Result<void> TopicLimits::checkReplicas(const metadata::Topic& topic, size_t before, size_t after) {
  if (image_ == nullptr || before == after) return {};
  TopicShape was = shapeOf(*image_, topic), is = was;
  was.replicas = static_cast<int32_t>(before);
  is.replicas = static_cast<int32_t>(after);
  return check(&was, is);
}

void TopicLimits::addPartitions(std::string_view topic, int32_t added) {
  for (const AppliedRule& rule : rulesOfTopic(image_, topic))
    if (rule.key == kLimitTotal) totalOf(rule.prefix) += added;
}

int32_t TopicLimits::nearestCount(std::string_view topic, std::string_view key, int32_t count) const {
  for (const AppliedRule& rule : rulesOfTopic(image_, topic))
    if (rule.key == key) return static_cast<int32_t>(std::clamp<int64_t>(count, rule.low, rule.high));
  return count;
}

void TopicLimits::storeBounds(TopicShape& topic) const {
  for (const AppliedRule& rule : rulesOfTopic(image_, topic.name))
    if (const auto bound = nearestBound(rule, topic, defaults_)) topic.configs.try_emplace(rule.key, *bound);
}

config::Overrides TopicLimits::storedBounds(const TopicShape& topic) const {
  config::Overrides bounds;
  for (const AppliedRule& rule : rulesOfTopic(image_, topic.name)) {
    TopicShape without = topic;
    const auto stored = without.configs.extract(rule.key);
    if (stored && nearestBound(rule, without, defaults_)) bounds[rule.key] = stored.mapped();
  }
  return bounds;
}

std::vector<std::string> TopicLimits::violationsOf(const TopicShape& topic) const {
  std::vector<std::string> violations;
  for (const AppliedRule& rule : rulesOfTopic(image_, topic.name))
    if (const auto value = valueUnder(rule, topic, defaults_); value && !isAllowedBy(rule, *value))
      violations.push_back(describeViolation(rule, topic, *value));
  return violations;
}

std::vector<std::string> TopicLimits::exceededTotals() {
  std::vector<std::string> violations;
  if (image_ == nullptr) return violations;
  forEachLimit(*image_, [&](const std::string& prefix, const metadata::Configs& entries) {
    const auto entry = entries.find(kLimitTotal);
    if (entry == entries.end()) return;
    if (const auto rule = parseLimitRule(entry->first, entry->second); rule && totalOf(prefix) > rule->high)
      violations.push_back(describeTotal(prefix, rule->high, totalOf(prefix)));
  });
  return violations;
}

int64_t& TopicLimits::totalOf(const std::string& prefix) {
  const auto [total, isNew] = totals_.try_emplace(prefix, 0);
  if (!isNew) return total->second;
  const auto& topics = image_->topics();
  for (auto at = topics.lowerBound(prefix); at != topics.end() && at->first.starts_with(prefix); ++at)
    if (!metadata::isInternal(at->first)) total->second += at->second->partitionCount();
  return total->second;
}

}  // namespace mq::planner
