// Subscriptions to client metrics: the settings resources of type 16.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "config/setting.h"

namespace re2 {
class RE2;
}

namespace mq::config {

inline constexpr int32_t kDefaultPushIntervalMs = 300'000;

Table subscriptionTable();
// As in Kafka, an invalid `match` is INVALID_CONFIG, and any other mistake INVALID_REQUEST.
Result<void> checkSubscription(const Overrides& settings);
Result<Overrides> alterSubscription(const Overrides& present, std::span<const Alteration> changes);
std::vector<Entry> describeSubscription(const Overrides& settings);

// The values that the selectors of `match` test.
struct ClientIdentity {
  std::string clientId, instanceId, softwareName, softwareVersion, address, port;
};

struct TextList {
  std::vector<std::string> items;
};

struct SubscriptionSettings {
  TextList metrics, match;
  int32_t intervalMs = kDefaultPushIntervalMs;
};

struct Subscription {
  struct Selector {
    std::string ClientIdentity::* field;
    std::shared_ptr<const re2::RE2> pattern;
  };
  SubscriptionSettings settings;
  std::vector<Selector> selectors;

  bool matches(const ClientIdentity& client) const;
};
Result<Subscription> parseSubscription(const Overrides& settings);

}  // namespace mq::config
