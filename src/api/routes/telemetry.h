// The metrics that clients have pushed to this broker.
#pragma once
#include "api/route.h"
#include "telemetry/reports.h"

namespace mq::api {

// From all shards, so an instance that has reconnected may have several. Checks no access.
Co<std::vector<telemetry::ReportRef>> gatherReports(Service& service);

}  // namespace mq::api
