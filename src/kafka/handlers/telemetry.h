// The handlers of client telemetry (KIP-714).
#pragma once
#include "kafka/request.h"
#include "wire/get_telemetry_subscriptions_request.h"
#include "wire/get_telemetry_subscriptions_response.h"
#include "wire/push_telemetry_request.h"
#include "wire/push_telemetry_response.h"

namespace mq::kafka {

wire::GetTelemetrySubscriptionsResponse getTelemetrySubscriptions(Request& request,
                                                                  wire::GetTelemetrySubscriptionsRequest asked);
Co<wire::PushTelemetryResponse> pushTelemetry(Request& request, wire::PushTelemetryRequest asked);

}  // namespace mq::kafka
