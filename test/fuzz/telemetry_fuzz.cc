// A push of client metrics, after one byte for its codec: it is refused, or its values keep to the limits.
#include <cmath>

#include "../unit/telemetry/otlp_sample.h"
#include "base/check.h"
#include "base/escape.h"
#include "fuzz.h"
#include "record/compression.h"
#include "telemetry/reports.h"

namespace mq::fuzz {

using namespace telemetry;

void fuzzOne(Bytes input) {
  if (input.empty()) return;
  const auto readings = decodePush(static_cast<int8_t>(input[0]), input.subspan(1), 1 << 16, {.prefixes = {"*"}});
  if (!readings) return;
  Budget memory(1 << 20);
  Reports reports(memory);
  for (int push = 0; push < 2; ++push) reports.add({.pushed = WallMs(0), .readings = *readings});
  const ReportRef report = reports.list(WallMs(0)).at(0);
  MQ_CHECK(report->readings.series.size() <= kSeriesPerClientMax);
  for (const auto& [name, reading] : report->readings.series) {
    MQ_CHECK(std::isfinite(reading.value) && (!reading.isCounter || reading.value >= 0));
    for (const std::string& text : {name.metric, name.attributes})
      MQ_CHECK(text.size() <= kSeriesTextBytesMax && validUtf8Length(text) == text.size());
  }
}

std::vector<Buffer> fuzzSeeds() {
  const std::string plain = otlpSample("latency", 0.5, SampleKind::gauge, "orders") +
                            otlpSample("sent", 1.7e308, SampleKind::deltaSum) +
                            otlpSample("sent", 3, SampleKind::cumulativeSum, "\xff\n");
  std::vector<Buffer> seeds;
  for (uint8_t codec = 0; codec <= 4; ++codec) {
    Buffer& seed = seeds.emplace_back(Buffer{codec});
    if (codec == 0)
      seed.insert(seed.end(), plain.begin(), plain.end());
    else
      record::Compressor().compress(static_cast<record::Codec>(codec), std::nullopt, asBytes(plain), seed);
  }
  return seeds;
}

}  // namespace mq::fuzz
