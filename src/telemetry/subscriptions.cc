#include "telemetry/subscriptions.h"

#include <re2/re2.h>

#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/ranges.h>

#include "base/crc32c.h"
#include "base/escape.h"
#include "base/text_file.h"
#include "config/names.h"

namespace mq::telemetry {
struct TextList {
  std::vector<std::string> items;
};
}  // namespace mq::telemetry

template <>
struct mq::config::Codec<mq::telemetry::TextList> {
  static constexpr Type type = Type::list;
  static Complaint parse(const Setting&, std::string_view text, telemetry::TextList& into) {
    return splitList(text, into.items);
  }
  static std::string print(const telemetry::TextList& value) { return joinList(value.items); }
  static std::string allowed(const Setting&) { return "a list, separated by commas"; }
};

namespace mq::telemetry {
namespace {

constexpr int kSelectorInstructionsMax = 1000;  // patterns run on an event loop, against texts that clients choose

struct SubscriptionSettings {
  TextList metrics, match;
  int32_t intervalMs = kDefaultIntervalMs;
};

constexpr config::Setting kSubscriptionRows[] = {
    {.name = "metrics",
     .field = &config::kField<&SubscriptionSettings::metrics>,
     .change = config::Change::live,
     .doc = "Prefixes of the names of the metrics that clients push, or * for all metrics."},
    {.name = "interval.ms",
     .field = &config::kField<&SubscriptionSettings::intervalMs>,
     .min = 100,
     .max = 3'600'000,
     .change = config::Change::live,
     .doc = "Time between two pushes of a client."},
    {.name = "match",
     .field = &config::kField<&SubscriptionSettings::match>,
     .change = config::Change::live,
     .doc = "Items of the form SELECTOR=RE2. The subscription applies to a client if each expression matches the whole "
            "value of its selector. Without items it applies to all clients."},
};

using IdentityField = std::string ClientIdentity::*;
constexpr std::pair<std::string_view, IdentityField> kSelectors[] = {
    {"client_id", &ClientIdentity::clientId},
    {"client_instance_id", &ClientIdentity::instanceId},
    {"client_software_name", &ClientIdentity::softwareName},
    {"client_software_version", &ClientIdentity::softwareVersion},
    {"client_source_address", &ClientIdentity::address},
    {"client_source_port", &ClientIdentity::port},
};

struct Selector {
  IdentityField field;
  std::shared_ptr<const RE2> pattern;
};

struct Subscription {
  SubscriptionSettings settings;
  std::vector<Selector> selectors;

  bool matches(const ClientIdentity& client) const {
    return std::ranges::all_of(selectors,
                               [&](const Selector& one) { return RE2::FullMatch(client.*one.field, *one.pattern); });
  }
};

const config::Setting* findSubscriptionRow(std::string_view name) { return config::find(subscriptionTable(), name); }

Failure unknownSubscriptionSetting(std::string_view name) {
  return failure(Error::invalidRequest, "a subscription has no setting {}; use metrics, interval.ms or match",
                 quoteShort(name));
}

Result<Selector> parseSelector(std::string_view item) {
  const size_t equals = item.find('=');
  const std::string_view name = trimBlanks(item.substr(0, equals));
  const auto* known = std::ranges::find_if(kSelectors, [&](const auto& row) { return row.first == name; });
  if (equals == item.npos || known == std::end(kSelectors))
    return failure(Error::invalidConfig, "match: {} is not SELECTOR=RE2; the selectors are {}", quoteShort(item),
                   fmt::join(std::views::keys(kSelectors), ", "));
  auto pattern = std::make_shared<const RE2>(std::string(trimBlanks(item.substr(equals + 1))), RE2::Quiet);
  if (!pattern->ok())
    return failure(Error::invalidConfig, "match: the expression of {} is invalid: {}", name,
                   quoteShort(pattern->error()));
  return Selector{known->second, std::move(pattern)};
}

Result<Subscription> parseSubscription(const config::Overrides& settings) {
  Subscription subscription;
  for (const auto& [name, value] : settings) {
    const config::Setting* row = findSubscriptionRow(name);
    if (row == nullptr) return unknownSubscriptionSetting(name);
    if (const Result<void> assigned = config::assign(*row, value, &subscription.settings); !assigned) {
      // Kafka has one code for a value of the wrong type, and another for all other mistakes.
      const bool isWrongType =
          name == "interval.ms" && trimBlanks(value).find_first_not_of("-0123456789") != std::string_view::npos;
      return Failure(isWrongType ? Error::invalidConfig : Error::invalidRequest, assigned.failure().message);
    }
  }
  int instructions = 0;
  for (const std::string& item : subscription.settings.match.items) {
    Result<Selector> selector = parseSelector(item);
    if (!selector) return selector.failure();
    instructions += selector->pattern->ProgramSize();
    if (instructions > kSelectorInstructionsMax)
      return failure(Error::invalidConfig, "match: the expressions have over {} instructions; simplify them",
                     kSelectorInstructionsMax);
    subscription.selectors.push_back(std::move(*selector));
  }
  return subscription;
}

std::vector<std::string> shortestPrefixes(const std::set<std::string>& prefixes) {
  if (prefixes.contains("*")) return {"*"};
  std::vector<std::string> shortest;
  for (const std::string& prefix : prefixes)
    if (shortest.empty() || !prefix.starts_with(shortest.back())) shortest.push_back(prefix);
  return shortest;
}

}  // namespace

config::Table subscriptionTable() {
  static constexpr config::Section kSections[] = {{"Client metrics", kSubscriptionRows}};
  return kSections;
}

Result<void> checkSubscription(const config::Overrides& settings) {
  if (const Result<Subscription> parsed = parseSubscription(settings); !parsed) return parsed.failure();
  return {};
}

Result<config::Overrides> alterSubscription(const config::Overrides& present,
                                            std::span<const config::Alteration> changes) {
  const auto emptyList = [](const config::Setting&) { return std::string(); };
  auto altered = config::alter(present, changes, findSubscriptionRow, unknownSubscriptionSetting, emptyList);
  if (!altered) return altered;
  if (const Result<void> checked = checkSubscription(*altered); !checked) return checked.failure();
  return altered;
}

std::vector<config::Entry> describeSubscription(const config::Overrides& settings) {
  const SubscriptionSettings defaults;
  std::vector<config::Entry> entries;
  for (const config::Setting& row : kSubscriptionRows) {
    config::Entry entry{
        .name = std::string(row.name), .value = row.field->print(&defaults), .type = row.field->type, .doc = row.doc};
    if (const auto set = settings.find(row.name); set != settings.end()) {
      entry.value = set->second;
      entry.source = config::Source::dynamicClientMetrics;
      entry.synonyms.push_back({entry.name, entry.value, entry.source, {}});
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

bool Terms::includes(std::string_view metric) const {
  if (prefixes.size() == 1 && prefixes.front() == "*") return true;
  const auto after = std::upper_bound(prefixes.begin(), prefixes.end(), metric);
  return after != prefixes.begin() && metric.starts_with(*std::prev(after));
}

struct Subscriptions::Compiled {
  metadata::ConfigsRef source;
  Result<Subscription> subscription;  // one that this version cannot read matches no client
};

Terms Subscriptions::termsOf(const metadata::Image& image, const ClientIdentity& client) {
  const metadata::ConfigResource first{metadata::ResourceType::clientMetrics, ""};
  auto earlier = std::exchange(compiled_, {});
  std::set<std::string> prefixes;
  std::optional<int32_t> intervalMs;
  const auto& all = image.allConfigs();
  for (auto entry = all.lowerBound(first); entry != all.end() && entry->first.type == first.type; ++entry) {
    const auto& [resource, source] = *entry;
    auto& compiled = compiled_[resource.name] = earlier[resource.name];
    if (compiled == nullptr || compiled->source != source)
      compiled = std::make_shared<const Compiled>(Compiled{source, parseSubscription(*source)});
    if (!compiled->subscription || !compiled->subscription->matches(client)) continue;
    const SubscriptionSettings& settings = compiled->subscription->settings;
    prefixes.insert(settings.metrics.items.begin(), settings.metrics.items.end());
    intervalMs = std::min(intervalMs.value_or(INT32_MAX), settings.intervalMs);
  }
  Terms terms{shortestPrefixes(prefixes), intervalMs.value_or(kDefaultIntervalMs)};
  const std::string hashed =
      fmt::format("{},{},{}", client.instanceId, terms.intervalMs, fmt::join(terms.prefixes, ","));
  terms.id = static_cast<int32_t>(crc32c(asBytes(hashed)));
  return terms;
}

}  // namespace mq::telemetry
