#include "api/quota_charge.h"

#include "admin/context.h"
#include "security/client_quotas.h"

namespace mq::api {

Duration chargeQuota(Call& call, security::QuotaKind kind, uint64_t bytes, std::string_view topic) {
  admin::Context& context = call.context;
  const std::shared_ptr<const metadata::Quotas>& stored = context.image().security().quotas;
  const auto quota = security::quotaOfClient(*stored, kind, call.principal.user(), kApiClientId);
  if (!quota || context.quotas() == nullptr) return Duration(0);

  const Instant now = context.shard().now();
  const bool isProduce = kind == security::QuotaKind::produce;
  security::ClientQuotas meters;
  meters.update(*context.quotas(), stored, call.principal.user(), kApiClientId, now);
  if (!isProduce) meters.chargeFetch(bytes, now);
  const Duration delay = isProduce ? meters.chargeProduce(bytes, now) : meters.fetchDelay(now);
  if (delay == Duration(0)) return delay;

  security::IncidentTally occurrence{.reason = quota->toString(), .longestDelay = delay};
  if (isProduce) occurrence.topics.emplace(topic);
  context.audit().throttled(call.principal, keyOf(kind), std::move(occurrence));
  return delay;
}

}  // namespace mq::api
