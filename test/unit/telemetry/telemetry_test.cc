#include <doctest/doctest.h>

#include <cmath>

#include "otlp_sample.h"
#include "record/compression.h"
#include "telemetry/pacing.h"
#include "telemetry/reports.h"

namespace mq::telemetry {
namespace {

const Terms kAll{.prefixes = {"*"}, .intervalMs = 1000};

Report reportOf(uint64_t instance, const std::string& payload, const std::string& principal = "User:app") {
  Result<Readings> readings = decodePush(0, asBytes(payload), SIZE_MAX, kAll);
  REQUIRE(readings);
  return {.principal = principal,
          .instance = Uuid::fromHalves(1, instance),
          .pushed = WallMs(0),
          .intervalMs = 1000,
          .readings = *readings};
}

TEST_CASE("A push is decoded in every codec, within the limit of its decompressed size") {
  const std::string plain =
      otlpSample("a.rate", 1.5, SampleKind::gauge, "t") + otlpSample("a.idle", NAN) + otlpSample("b.rate", 2);
  for (int8_t codec = 1; codec <= 4; ++codec) {
    Buffer packed;
    record::Compressor().compress(static_cast<record::Codec>(codec), std::nullopt, asBytes(plain), packed);
    const auto readings = decodePush(codec, packed, plain.size(), {.prefixes = {"a.", "c."}});
    REQUIRE(readings);
    CHECK(readings->series.size() == 1);
    CHECK(readings->series.at({"topic=t", "a.rate"}).value == 1.5);
    CHECK(decodePush(codec, packed, plain.size() - 1, kAll).errorCode() == Error::telemetryTooLarge);
  }
  CHECK(decodePush(5, {}, 1, kAll).errorCode() == Error::unsupportedCompressionType);
  CHECK(decodePush(1, asBytes(plain), 1000, kAll).errorCode() == Error::invalidRecord);
  CHECK(decodePush(0, asBytes(plain).first(9), 1000, kAll).errorCode() == Error::invalidRecord);
}

TEST_CASE("Deltas add up, other values are replaced, and another user cannot change a report") {
  const std::string sums =
      otlpSample("delta", 2, SampleKind::deltaSum) + otlpSample("total", 5, SampleKind::cumulativeSum);
  Budget memory(SIZE_MAX);
  Reports reports(memory);
  reports.add(reportOf(1, sums + otlpSample("gauge", 1)));
  reports.add(reportOf(1, ""));
  reports.add(reportOf(1, sums));
  reports.add(reportOf(1, sums, "User:other"));
  const auto series = reports.list(WallMs(0)).front()->readings.series;
  CHECK(series.size() == 2);
  CHECK(series.at({"", "delta"}).value == 4);
  CHECK(series.at({"", "total"}).value == 5);
}

TEST_CASE("The values of a client, the reports of a shard and the series of a scrape are bounded") {
  std::string payload = otlpSample(std::string(kSeriesTextBytesMax + 1, 'n'), 1);
  for (size_t i = 0; i < kSeriesPerClientMax; ++i)
    payload += otlpSample("lag", 1, SampleKind::gauge, std::to_string(i));
  Report report = reportOf(0, payload + otlpSample("overall", 1));
  CHECK(report.readings.omitted == 2);
  CHECK(report.readings.series.contains({"", "overall"}));

  Budget memory(3'000'000);
  Reports reports(memory);
  for (uint64_t instance = 0; instance < 30; ++instance) {
    report.instance = Uuid::fromHalves(1, instance);
    reports.add(report);
  }
  const std::vector<ReportRef> kept = reports.list(WallMs(0));
  CHECK(kept.size() < 20);
  CHECK(kept.back()->instance == report.instance);
  metrics::Snapshot fresh, late;
  addClientSeries(kept, WallMs(60'000), fresh);
  CHECK(fresh.clients.size() == kScrapedSeriesMax);
  CHECK(fresh.omittedClientSeries == kept.size() * kSeriesPerClientMax - kScrapedSeriesMax);
  addClientSeries(kept, WallMs(60'001), late);
  CHECK(late.clients.empty());
  CHECK(reports.list(WallMs(900'001)).empty());
}

TEST_CASE("A node keeps the reports of 1,000 clients with 100 series each") {
  std::string payload;
  for (int i = 0; i < 100; ++i)
    payload += otlpSample(fmt::format("org.apache.kafka.producer.request.latency.{}", i), 1);
  Budget memory(kReportBytesPerNodeMax);
  Reports reports(memory);
  for (uint64_t instance = 0; instance < 1000; ++instance) reports.add(reportOf(instance, payload));
  CHECK(reports.list(WallMs(0)).size() == 1000);
}

TEST_CASE("A connection gets one push in each interval, and one more when its client closes") {
  const Instant start;
  Pacing pacing;
  CHECK(pacing.admitGet(kAll, start) == Error::none);
  CHECK(pacing.admitGet(kAll, start) == Error::throttlingQuotaExceeded);
  pacing.expectGet();
  CHECK(pacing.admitGet(kAll, start) == Error::none);
  CHECK(pacing.admitPush(kAll, false, start) == Error::none);
  CHECK(pacing.admitPush(kAll, false, start + 899ms) == Error::throttlingQuotaExceeded);
  CHECK(pacing.admitPush(kAll, false, start + 900ms) == Error::none);
  CHECK(pacing.admitPush(kAll, true, start + 900ms) == Error::none);
  CHECK(pacing.admitPush(kAll, true, start + 5s) == Error::invalidRequest);
}

TEST_CASE("An invalid subscription gets Kafka's error") {
  CHECK(config::checkSubscription(
      {{"interval.ms", "100"}, {"metrics", "*"}, {"match", "client_id = a=b, client_source_port=\\d+"}}));
  CHECK(config::checkSubscription({{"interval.ms", "99"}}).errorCode() == Error::invalidRequest);
  CHECK(config::checkSubscription({{"metric", "*"}}).errorCode() == Error::invalidRequest);
  for (const char* match : {"client_id", "user=ann", "client_id=[", "client_id=.{999}"})
    CHECK(config::checkSubscription({{"match", match}}).errorCode() == Error::invalidConfig);
}

}  // namespace
}  // namespace mq::telemetry
