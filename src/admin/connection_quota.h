// The connection_creation_rate of an address (KIP-612). Connections to the Kafka port and to the API count together.
#pragma once
#include <algorithm>
#include <string>

#include "admin/context.h"
#include "security/quota/quota_ledger.h"

namespace mq::admin {

struct ConnectionAdmission {
  Duration hold{0};        // before the connection is served or closed
  bool isRefused = false;  // it is closed, and does not count
};

inline ConnectionAdmission admitConnection(Context& context, const std::string& host) {
  constexpr Duration kHoldMax = 1s;
  const metadata::Quotas& quotas = *context.image().security().quotas;
  if (quotas.empty() || context.quotas() == nullptr) return {};
  const Instant now = context.shard().now();
  const auto meter = context.quotas()->meterOfAddress(quotas, host, now);
  if (!meter) return {};
  const Duration debt = meter->debt(now, 1);
  if (debt > 0s) {
    const auto quota = security::quotaOfAddress(quotas, host);
    context.audit().throttled({.name = "", .host = host}, keyOf(security::QuotaKind::connections),
                              {.reason = quota ? quota->toString() : "", .longestDelay = std::min(debt, kHoldMax)});
  }
  if (debt <= kHoldMax) return {.hold = meter->charge(1, now)};
  context.shard().log().warning("connection-refused", "{}: it exceeds its connection_creation_rate of {} per second",
                                host, meter->rate());
  return {.hold = kHoldMax, .isRefused = true};
}

}  // namespace mq::admin
