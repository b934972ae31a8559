// Subscriptions to client metrics: the settings resources of type 16, and what they ask of a client.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "config/setting.h"
#include "metadata/image.h"

namespace mq::telemetry {

inline constexpr int32_t kDefaultIntervalMs = 300'000;

config::Table subscriptionTable();
// As in Kafka, an invalid `match` is INVALID_CONFIG, and any other mistake INVALID_REQUEST.
Result<void> checkSubscription(const config::Overrides& settings);
Result<config::Overrides> alterSubscription(const config::Overrides& present,
                                            std::span<const config::Alteration> changes);
std::vector<config::Entry> describeSubscription(const config::Overrides& settings);

// The values that the selectors of `match` test.
struct ClientIdentity {
  std::string clientId, instanceId, softwareName, softwareVersion, address, port;
};

// The union of the subscriptions that match one client.
struct Terms {
  std::vector<std::string> prefixes;  // sorted, and none begins with another; {"*"}: all metrics
  int32_t intervalMs = kDefaultIntervalMs;
  int32_t id = 0;  // a hash of both and of the instance id, so every broker computes the same

  bool includes(std::string_view metric) const;
};

// Keeps the compiled patterns of each subscription until its settings change.
class Subscriptions {
 public:
  Terms termsOf(const metadata::Image& image, const ClientIdentity& client);

 private:
  struct Compiled;
  std::map<std::string, std::shared_ptr<const Compiled>> compiled_;
};

}  // namespace mq::telemetry
