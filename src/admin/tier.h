// The operations behind `mq tier`. tier/actions.h lists them.
#pragma once
#include "admin/context.h"
#include "wire/tier_request.h"
#include "wire/tier_response.h"

namespace mq::admin {

// `status` and `list` need Describe on the cluster. The others download or change data, and need Alter.
Co<Result<wire::TierResponse>> performTierAction(Context& context, const Principal& principal,
                                                 wire::TierRequest request);

}  // namespace mq::admin
