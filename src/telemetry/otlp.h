// Decodes the payload of a push: OpenTelemetry's message MetricsData.
#pragma once
#include <map>
#include <string>

#include "base/bytes.h"
#include "base/error.h"

namespace mq::telemetry {

struct Terms;

inline constexpr size_t kSeriesPerClientMax = 1000;
inline constexpr size_t kSeriesTextBytesMax = 512;  // of a name, and of the attributes

// Both texts are UTF-8 without control characters.
struct SeriesName {
  std::string attributes;  // "partition=0,topic=orders", sorted. The client's overall values have none and come first.
  std::string metric;
  friend auto operator<=>(const SeriesName&, const SeriesName&) = default;
};

struct Reading {
  double value = 0;        // finite
  bool isCounter = false;  // a sum that only grows
  bool isDelta = false;    // the client sends the change since its previous push
};

struct Readings {
  std::map<SeriesName, Reading> series;
  size_t omitted = 0;  // because of the two limits above

  void add(SeriesName name, Reading reading);  // a delta adds to the present value, and anything else replaces it
};

// Returns the gauges and sums that the terms ask for. `codec` is Kafka's number. Fails with
// UNSUPPORTED_COMPRESSION_TYPE, with TELEMETRY_TOO_LARGE if it decompresses to over `bytesMax`, or with INVALID_RECORD.
Result<Readings> decodePush(int8_t codec, Bytes payload, size_t bytesMax, const Terms& terms);

}  // namespace mq::telemetry
