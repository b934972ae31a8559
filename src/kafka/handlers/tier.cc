// Tier: mq's own request, which the `mq tier` commands send.
#include "admin/tier.h"

#include "kafka/handlers/handlers.h"
#include "kafka/server.h"

namespace mq::kafka {

Co<wire::TierResponse> tierAction(Request& request, wire::TierRequest asked) {
  auto done = co_await admin::performTierAction(request.server, request.session.principal, std::move(asked));
  if (done) co_return std::move(*done);
  co_return wire::TierResponse{.errorCode = done.errorCode(), .errorMessage = done.failure().message};
}

}  // namespace mq::kafka
