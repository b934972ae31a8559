// What the subscriptions to client metrics ask of a client.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "config/subscription_settings.h"
#include "metadata/image.h"

namespace mq::telemetry {

// The union of the subscriptions that match one client.
struct Terms {
  std::vector<std::string> prefixes;  // sorted, and none begins with another; {"*"}: all metrics
  int32_t intervalMs = config::kDefaultPushIntervalMs;
  int32_t id = 0;  // a hash of both and of the instance id, so every broker computes the same

  bool includes(std::string_view metric) const;
};

// Keeps the compiled patterns of each subscription until its settings change.
class Subscriptions {
 public:
  Terms termsOf(const metadata::Image& image, const config::ClientIdentity& client);

 private:
  struct Compiled;
  std::map<std::string, std::shared_ptr<const Compiled>> compiled_;
};

}  // namespace mq::telemetry
