#include "../../unit/telemetry/otlp_sample.h"
#include "actors.h"
#include "wire/get_telemetry_subscriptions_request.h"
#include "wire/get_telemetry_subscriptions_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/push_telemetry_request.h"
#include "wire/push_telemetry_response.h"

namespace mq::sim {
namespace {

kj::Promise<bool> subscribeToMetrics(BoundaryClient& client) {
  constexpr int8_t kClientMetricsResource = 16;
  Prng& random = client.random();
  wire::IncrementalAlterConfigsRequest request;
  auto& altered = request.resources.emplace_back();
  altered.resourceType = kClientMetricsResource;
  altered.resourceName = random.chance(1, 4) ? longestString('s') : "subscription";
  altered.configs = {{.name = "metrics", .value = random.chance(1, 4) ? longestString('m') : "*"},
                     {.name = "interval.ms", .value = "100"},
                     {.name = "match", .value = "client_id=.*"}};
  return client.send(std::move(request));
}

}  // namespace

Co<void> runTelemetryClient(BoundaryClient& client, Names&) {
  Prng& random = client.random();
  for (;;) {
    co_await subscribeToMetrics(client);
    wire::GetTelemetrySubscriptionsResponse terms;
    co_await client.call(wire::GetTelemetrySubscriptionsRequest(), terms);
    for (uint64_t pushes = random.between(1, 20); pushes > 0; --pushes) {
      co_await client.pause(400ms);
      std::string metrics = telemetry::otlpSample(random.chance(1, 8) ? longestString('m') : "metric", 1e308,
                                                  static_cast<telemetry::SampleKind>(random.below(3)));
      if (random.chance(1, 8)) metrics.resize(random.below(metrics.size()));
      wire::PushTelemetryRequest push{.clientInstanceId = terms.clientInstanceId,
                                      .subscriptionId = terms.subscriptionId,
                                      .terminating = pushes == 1,
                                      .metrics = wire::Blob::copyOf(metrics)};
      co_await client.send(std::move(push));
    }
  }
}

}  // namespace mq::sim
