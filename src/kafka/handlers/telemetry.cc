#include "kafka/handlers/telemetry.h"

#include "kafka/server.h"
#include "record/batch.h"
#include "telemetry/reports.h"

namespace mq::kafka {
namespace {

telemetry::Terms telemetryTermsOf(Request& request, const Uuid& instance) {
  const Session& session = request.session;
  return request.server.clientMetrics().subscriptions.termsOf(
      request.server.image(), {session.clientId, instance.toString(), session.softwareName, session.softwareVersion,
                               session.principal.host, std::to_string(session.peer.port)});
}

Co<Error> storePush(Request& request, wire::PushTelemetryRequest asked) {
  Shard& shard = request.server.shard();
  Session& session = request.session;
  if (asked.clientInstanceId.isZero()) co_return Error::invalidRequest;
  const telemetry::Terms terms = telemetryTermsOf(request, asked.clientInstanceId);
  if (const Error refused = session.pacing.admitPush(terms, asked.terminating, shard.now()); refused != Error::none)
    co_return refused;
  if (asked.subscriptionId != terms.id) co_return Error::unknownSubscriptionId;
  const auto bytesMax = static_cast<size_t>(request.server.settings().telemetryBytesMax);
  const Bytes payload = asked.metrics.view();
  if (payload.size() > bytesMax) co_return Error::telemetryTooLarge;
  if (terms.prefixes.empty()) co_return Error::none;

  request.decodedBytes += payload.size();
  auto decode = [codec = asked.compressionType, copy = Buffer(payload.begin(), payload.end()), bytesMax, terms] {
    return telemetry::decodePush(codec, copy, bytesMax, terms);
  };
  Result<telemetry::Readings> readings = co_await shard.run(Pool::compute, std::move(decode));
  if (!readings) co_return readings.errorCode();
  request.server.clientMetrics().reports.add(
      {.principal = session.principal.name,
       .instance = asked.clientInstanceId,
       .clientId = session.principal.clientId,
       .host = session.principal.host,
       .software = session.softwareName.empty()
                       ? ""
                       : fmt::format("{:.100} {:.100}", session.softwareName, session.softwareVersion),
       .pushed = shard.wallNow(),
       .intervalMs = terms.intervalMs,
       .isFinal = asked.terminating,
       .readings = std::move(*readings)});
  co_return Error::none;
}

}  // namespace

wire::GetTelemetrySubscriptionsResponse getTelemetrySubscriptions(Request& request,
                                                                  wire::GetTelemetrySubscriptionsRequest asked) {
  Shard& shard = request.server.shard();
  const Uuid instance = asked.clientInstanceId.isZero() ? shard.random().uuid() : asked.clientInstanceId;
  telemetry::Terms terms = telemetryTermsOf(request, instance);
  wire::GetTelemetrySubscriptionsResponse response;
  response.errorCode = request.session.pacing.admitGet(terms, shard.now());
  if (response.errorCode != Error::none) return response;
  response.clientInstanceId = instance;
  response.subscriptionId = terms.id;
  for (const auto codec : {record::Codec::zstd, record::Codec::lz4, record::Codec::gzip, record::Codec::snappy})
    response.acceptedCompressionTypes.push_back(static_cast<int8_t>(codec));
  response.pushIntervalMs = terms.intervalMs;
  response.telemetryMaxBytes = request.server.settings().telemetryBytesMax;
  response.deltaTemporality = true;
  response.requestedMetrics = std::move(terms.prefixes);
  return response;
}

Co<wire::PushTelemetryResponse> pushTelemetry(Request& request, wire::PushTelemetryRequest asked) {
  wire::PushTelemetryResponse response;
  response.errorCode = co_await storePush(request, std::move(asked));
  if (response.errorCode == Error::unknownSubscriptionId || response.errorCode == Error::unsupportedCompressionType)
    request.session.pacing.expectGet();
  co_return response;
}

}  // namespace mq::kafka
