#include "kafka/connection_rates.h"

#include "kafka/server.h"

namespace mq::kafka {

namespace {

constexpr Duration kConnectionHeldAtMost = 1s;

}  // namespace

Duration ConnectionRates::accepted() {
  const int32_t limit = server_.settings().security.connectionRateMax;
  if (limit == INT32_MAX || server_.quotas() == nullptr) return Duration(0);
  const double rate = std::max(limit, 1);
  if (!broker_ || broker_->rate() != rate) broker_.emplace(rate, server_.quotas()->window());
  const Duration pause = broker_->charge(1, server_.shard().now());
  if (pause > 0s) server_.metrics().quotaConnections.add();
  return pause;
}

ConnectionRates::Admission ConnectionRates::admit(const std::string& host) {
  const metadata::Quotas& quotas = *server_.image().security().quotas;
  if (quotas.empty() || server_.quotas() == nullptr) return {};
  const Instant now = server_.shard().now();
  const auto meter = server_.quotas()->meterOfAddress(quotas, host, now);
  if (!meter) return {};
  const Duration debt = meter->debt(now, 1);
  if (debt > 0s) {
    server_.metrics().quotaConnections.add();
    const auto quota = security::quotaOfAddress(quotas, host);
    server_.audit().throttled(
        {.name = "", .host = host}, keyOf(security::QuotaKind::connections),
        {.reason = quota ? quota->toString() : "", .longestDelay = std::min(debt, kConnectionHeldAtMost)});
  }
  if (debt <= kConnectionHeldAtMost) return {.hold = meter->charge(1, now)};
  server_.shard().log().warning("connection-refused", "{}: it exceeds its connection_creation_rate of {} per second",
                                host, meter->rate());
  return {.hold = kConnectionHeldAtMost, .isRefused = true};
}

}  // namespace mq::kafka
