// Charges the work of a route to the client quotas of its principal.
#pragma once
#include <string_view>

#include "api/route.h"
#include "security/quota_rules.h"

namespace mq::api {

// Quotas and `mq explain client` know every HTTP client by this id.
inline constexpr std::string_view kApiClientId = "mq-api";

// Charges bytes that this broker has appended to the topic (QuotaKind::produce) or read from it (QuotaKind::fetch).
// Returns how long the client must wait, and records that for `mq explain`. With 0 bytes it returns the present debt.
Duration chargeQuota(Call& call, security::QuotaKind kind, uint64_t bytes, std::string_view topic);

}  // namespace mq::api
