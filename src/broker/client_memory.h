// ClientMemory: the division of client.state.max.bytes among the tables that clients can grow.
#pragma once
#include <memory>

#include "config/broker_settings.h"
#include "runtime/table_share.h"

namespace mq::broker {

struct ClientMemory {
  // `processBytes`: what the system allows; 0: unknown.
  static ClientMemory of(const config::BrokerSettings& settings, uint64_t processBytes) {
    if (settings.clientStateBytes > 0) return {static_cast<uint64_t>(settings.clientStateBytes)};
    return {processBytes > 0 ? processBytes / 2 : uint64_t{INT64_MAX}};
  }

  uint64_t bytes;
  std::shared_ptr<TableShare> groups = std::make_shared<TableShare>(bytes / 2);
  std::shared_ptr<TableShare> producers = std::make_shared<TableShare>(bytes / 4);
  std::shared_ptr<TableShare> transactions = std::make_shared<TableShare>(bytes / 8);
  uint64_t fetchListBytes = bytes / 8;
  uint64_t connectionsMax = std::max<uint64_t>(bytes / 16_KiB, 100);
};

}  // namespace mq::broker
