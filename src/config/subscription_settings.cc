#include "config/subscription_settings.h"

#include <re2/re2.h>

#include <algorithm>
#include <ranges>

#include <fmt/ranges.h>

#include "base/escape.h"
#include "base/text_file.h"
#include "config/names.h"

template <>
struct mq::config::Codec<mq::config::TextList> {
  static constexpr Type type = Type::list;
  static Complaint parse(const Setting&, std::string_view text, TextList& into) { return splitList(text, into.items); }
  static std::string print(const TextList& value) { return joinList(value.items); }
  static std::string allowed(const Setting&) { return "a list, separated by commas"; }
};

namespace mq::config {
namespace {

constexpr int kSelectorInstructionsMax = 1000;  // patterns run on an event loop, against texts that clients choose

constexpr Setting kSubscriptionRows[] = {
    {.name = "metrics",
     .field = &kField<&SubscriptionSettings::metrics>,
     .change = Change::live,
     .doc = "Prefixes of the names of the metrics that clients push, or * for all metrics."},
    {.name = "interval.ms",
     .field = &kField<&SubscriptionSettings::intervalMs>,
     .min = 100,
     .max = 3'600'000,
     .change = Change::live,
     .doc = "Time between two pushes of a client."},
    {.name = "match",
     .field = &kField<&SubscriptionSettings::match>,
     .change = Change::live,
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

const Setting* findSubscriptionRow(std::string_view name) { return find(subscriptionTable(), name); }

Failure unknownSubscriptionSetting(std::string_view name) {
  return failure(Error::invalidRequest, "a subscription has no setting {}; use metrics, interval.ms or match",
                 quoteShort(name));
}

Result<Subscription::Selector> parseSelector(std::string_view item) {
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
  return Subscription::Selector{known->second, std::move(pattern)};
}

}  // namespace

bool Subscription::matches(const ClientIdentity& client) const {
  return std::ranges::all_of(selectors,
                             [&](const Selector& one) { return RE2::FullMatch(client.*one.field, *one.pattern); });
}

Result<Subscription> parseSubscription(const Overrides& settings) {
  Subscription subscription;
  for (const auto& [name, value] : settings) {
    const Setting* row = findSubscriptionRow(name);
    if (row == nullptr) return unknownSubscriptionSetting(name);
    if (const Result<void> assigned = assign(*row, value, &subscription.settings); !assigned) {
      // Kafka has one code for a value of the wrong type, and another for all other mistakes.
      const bool isWrongType =
          name == "interval.ms" && trimBlanks(value).find_first_not_of("-0123456789") != std::string_view::npos;
      return Failure(isWrongType ? Error::invalidConfig : Error::invalidRequest, assigned.failure().message);
    }
  }
  int instructions = 0;
  for (const std::string& item : subscription.settings.match.items) {
    Result<Subscription::Selector> selector = parseSelector(item);
    if (!selector) return selector.failure();
    instructions += selector->pattern->ProgramSize();
    if (instructions > kSelectorInstructionsMax)
      return failure(Error::invalidConfig, "match: the expressions have over {} instructions; simplify them",
                     kSelectorInstructionsMax);
    subscription.selectors.push_back(std::move(*selector));
  }
  return subscription;
}

Table subscriptionTable() {
  static constexpr Section kSections[] = {{"Client metrics", kSubscriptionRows}};
  return kSections;
}

Result<void> checkSubscription(const Overrides& settings) {
  if (const Result<Subscription> parsed = parseSubscription(settings); !parsed) return parsed.failure();
  return {};
}

Result<Overrides> alterSubscription(const Overrides& present, std::span<const Alteration> changes) {
  const auto emptyList = [](const Setting&) { return std::string(); };
  auto altered = alter(present, changes, findSubscriptionRow, unknownSubscriptionSetting, emptyList);
  if (!altered) return altered;
  if (const Result<void> checked = checkSubscription(*altered); !checked) return checked.failure();
  return altered;
}

std::vector<Entry> describeSubscription(const Overrides& settings) {
  const SubscriptionSettings defaults;
  std::vector<Entry> entries;
  for (const Setting& row : kSubscriptionRows) {
    Entry entry{
        .name = std::string(row.name), .value = row.field->print(&defaults), .type = row.field->type, .doc = row.doc};
    if (const auto set = settings.find(row.name); set != settings.end()) {
      entry.value = set->second;
      entry.source = Source::dynamicClientMetrics;
      entry.synonyms.push_back({entry.name, entry.value, entry.source, {}});
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

}  // namespace mq::config
