#include "api/quota_charge.h"

#include "admin/context.h"
#include "security/quota/client_quotas.h"

namespace mq::api {
namespace {

security::ClientQuotas metersOf(admin::Context& context, const security::Principal& principal) {
  security::ClientQuotas meters;
  if (context.quotas() != nullptr)
    meters.update(*context.quotas(), context.image().security().quotas,
                  security::quotaUserOf(*context.image().security().quotas, principal), kApiClientId,
                  context.shard().now());
  return meters;
}

void recordDelay(admin::Context& context, const security::Principal& principal, security::QuotaKind kind,
                 Duration delay, std::string_view topic = {}) {
  const auto quota =
      security::quotaOfClient(*context.image().security().quotas, kind,
                              security::quotaUserOf(*context.image().security().quotas, principal), kApiClientId);
  security::IncidentTally occurrence{.reason = quota ? quota->toString() : "", .longestDelay = delay};
  if (kind == security::QuotaKind::produce) occurrence.topics.emplace(topic);
  security::Principal charged = principal;
  charged.clientId = kApiClientId;
  context.audit().throttled(charged, keyOf(kind), std::move(occurrence));
}

}  // namespace

Duration chargeQuota(Call& call, security::QuotaKind kind, uint64_t bytes, std::string_view topic) {
  const Instant now = call.context.shard().now();
  const bool isProduce = kind == security::QuotaKind::produce;
  security::ClientQuotas meters = metersOf(call.context, call.principal);
  if (!isProduce) meters.chargeFetch(bytes, now);
  const Duration delay = isProduce ? meters.chargeProduce(bytes, now) : meters.fetchDelay(now);
  if (delay > 0s) recordDelay(call.context, call.principal, kind, delay, topic);
  return delay;
}

RequestTime::RequestTime(admin::Context& context, const security::Principal& principal)
    : context_(context), shard_(context.shard()), principal_(principal) {}

void RequestTime::charge(Duration time) const { metersOf(context_, principal_).chargeRequestTime(time, shard_.now()); }

kj::Promise<void> RequestTime::pause() const {
  const Duration delay = metersOf(context_, principal_).requestDelay(shard_.now());
  if (delay == 0s) return kj::READY_NOW;
  recordDelay(context_, principal_, security::QuotaKind::requestTime, delay);
  return shard_.after(delay);
}

}  // namespace mq::api
