#include "telemetry/subscriptions.h"

#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include "base/crc32c.h"

namespace mq::telemetry {
namespace {

std::vector<std::string> shortestPrefixes(const std::set<std::string>& prefixes) {
  if (prefixes.contains("*")) return {"*"};
  std::vector<std::string> shortest;
  for (const std::string& prefix : prefixes)
    if (shortest.empty() || !prefix.starts_with(shortest.back())) shortest.push_back(prefix);
  return shortest;
}

}  // namespace

bool Terms::includes(std::string_view metric) const {
  if (prefixes.size() == 1 && prefixes.front() == "*") return true;
  const auto after = std::upper_bound(prefixes.begin(), prefixes.end(), metric);
  return after != prefixes.begin() && metric.starts_with(*std::prev(after));
}

struct Subscriptions::Compiled {
  metadata::ConfigsRef source;
  Result<config::Subscription> subscription;  // one that this version cannot read matches no client
};

Terms Subscriptions::termsOf(const metadata::Image& image, const config::ClientIdentity& client) {
  const metadata::ConfigResource first{metadata::ResourceType::clientMetrics, ""};
  auto earlier = std::exchange(compiled_, {});
  std::set<std::string> prefixes;
  std::optional<int32_t> intervalMs;
  const auto& all = image.allConfigs();
  for (auto entry = all.lowerBound(first); entry != all.end() && entry->first.type == first.type; ++entry) {
    const auto& [resource, source] = *entry;
    auto& compiled = compiled_[resource.name] = earlier[resource.name];
    if (compiled == nullptr || compiled->source != source)
      compiled = std::make_shared<const Compiled>(Compiled{source, config::parseSubscription(*source)});
    if (!compiled->subscription || !compiled->subscription->matches(client)) continue;
    const config::SubscriptionSettings& settings = compiled->subscription->settings;
    prefixes.insert(settings.metrics.items.begin(), settings.metrics.items.end());
    intervalMs = std::min(intervalMs.value_or(INT32_MAX), settings.intervalMs);
  }
  Terms terms{shortestPrefixes(prefixes), intervalMs.value_or(config::kDefaultPushIntervalMs)};
  const std::string hashed =
      fmt::format("{},{},{}", client.instanceId, terms.intervalMs, fmt::join(terms.prefixes, ","));
  terms.id = static_cast<int32_t>(crc32c(asBytes(hashed)));
  return terms;
}

}  // namespace mq::telemetry
