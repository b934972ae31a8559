#include "telemetry/otlp.h"

#include <cmath>
#include <set>

#include <fmt/ranges.h>
#include <protozero/pbf_reader.hpp>

#include "base/escape.h"
#include "record/compression.h"
#include "telemetry/subscriptions.h"

namespace mq::telemetry {
namespace {

using Message = protozero::pbf_reader;
using enum protozero::pbf_wire_type;
using protozero::tag_and_type;

// The fields of opentelemetry/proto/metrics/v1/metrics.proto and common.proto, named by message and field.
constexpr uint32_t kDataResources = tag_and_type(1, length_delimited);
constexpr uint32_t kResourceScopes = tag_and_type(2, length_delimited);
constexpr uint32_t kScopeMetrics = tag_and_type(2, length_delimited);
constexpr uint32_t kMetricName = tag_and_type(1, length_delimited);
constexpr uint32_t kMetricGauge = tag_and_type(5, length_delimited);
constexpr uint32_t kMetricSum = tag_and_type(7, length_delimited);
constexpr uint32_t kGaugeOrSumPoints = tag_and_type(1, length_delimited);
constexpr uint32_t kSumTemporality = tag_and_type(2, varint);
constexpr uint32_t kSumIsMonotonic = tag_and_type(3, varint);
constexpr uint32_t kPointDouble = tag_and_type(4, fixed64);
constexpr uint32_t kPointInteger = tag_and_type(6, fixed64);
constexpr uint32_t kPointAttributes = tag_and_type(7, length_delimited);
constexpr uint32_t kAttributeKey = tag_and_type(1, length_delimited);
constexpr uint32_t kAttributeValue = tag_and_type(2, length_delimited);
constexpr uint32_t kValueString = tag_and_type(1, length_delimited);
constexpr uint32_t kValueBool = tag_and_type(2, varint);
constexpr uint32_t kValueInteger = tag_and_type(3, varint);
constexpr uint32_t kValueDouble = tag_and_type(4, fixed64);
constexpr uint64_t kDeltaTemporality = 1;

// Calls read(reader) with a reader that stands at each occurrence of the field.
template <class Read>
void forEachField(Message message, uint32_t field, Read read) {
  for (; message.next(); message.skip())
    if (message.tag_and_type() == field) read(message);
}

// An overlong text is cut, but stays over the limit.
std::string textAt(Message field) {
  const protozero::data_view text = field.get_view();
  return escapeText({text.data(), std::min(text.size(), kSeriesTextBytesMax + 1)});
}

std::string attributeOf(Message attribute) {
  std::string key, value;
  forEachField(attribute, kAttributeKey, [&](Message field) { key = textAt(field); });
  forEachField(attribute, kAttributeValue, [&](Message outer) {
    const Message any = outer.get_message();
    forEachField(any, kValueString, [&](Message field) { value = textAt(field); });
    forEachField(any, kValueBool, [&](Message field) { value = field.get_uint64() != 0 ? "true" : "false"; });
    forEachField(any, kValueInteger, [&](Message field) { value = fmt::to_string(field.get_int64()); });
    forEachField(any, kValueDouble, [&](Message field) { value = fmt::to_string(field.get_double()); });
  });
  return key + '=' + value;
}

void addPoint(Message point, const std::string& metric, Reading reading, Readings& into) {
  reading.value = NAN;
  forEachField(point, kPointDouble, [&](Message field) { reading.value = field.get_double(); });
  forEachField(point, kPointInteger, [&](Message field) { reading.value = static_cast<double>(field.get_sfixed64()); });
  // The Java client sends NaN for an average without samples.
  if (!std::isfinite(reading.value) || (reading.isCounter && reading.value < 0)) return;
  std::set<std::string> attributes;
  forEachField(point, kPointAttributes, [&](Message field) {
    if (attributes.size() <= kSeriesTextBytesMax) attributes.insert(attributeOf(field.get_message()));
  });
  into.add({fmt::to_string(fmt::join(attributes, ",")), metric}, reading);
}

void addMetric(Message metric, const Terms& terms, Readings& into) {
  std::string name;
  forEachField(metric, kMetricName, [&](Message field) { name = textAt(field); });
  if (name.empty() || !terms.includes(name)) return;
  const auto addPoints = [&](Message data, Reading kind) {
    forEachField(data, kGaugeOrSumPoints, [&](Message field) { addPoint(field.get_message(), name, kind, into); });
  };
  forEachField(metric, kMetricGauge, [&](Message field) { addPoints(field.get_message(), {}); });
  forEachField(metric, kMetricSum, [&](Message outer) {
    const Message sum = outer.get_message();
    Reading kind;
    forEachField(sum, kSumTemporality, [&](Message field) { kind.isDelta = field.get_uint64() == kDeltaTemporality; });
    forEachField(sum, kSumIsMonotonic, [&](Message field) { kind.isCounter = field.get_uint64() != 0; });
    addPoints(sum, kind);
  });
}

Result<Readings> decodeMetricsData(Bytes bytes, const Terms& terms) {
  Readings readings;
  try {
    forEachField(Message(reinterpret_cast<const char*>(bytes.data()), bytes.size()), kDataResources,
                 [&](Message resource) {
                   forEachField(resource.get_message(), kResourceScopes, [&](Message scope) {
                     forEachField(scope.get_message(), kScopeMetrics,
                                  [&](Message metric) { addMetric(metric.get_message(), terms, readings); });
                   });
                 });
  } catch (const protozero::exception& error) {
    return failure(Error::invalidRecord, "the metrics are not an OTLP message: {}", error.what());
  }
  return readings;
}

}  // namespace

void Readings::add(SeriesName name, Reading reading) {
  if (std::max(name.metric.size(), name.attributes.size()) > kSeriesTextBytesMax) {
    ++omitted;
    return;
  }
  Reading& held = series[std::move(name)];
  const bool continues = reading.isDelta && held.isDelta && reading.isCounter == held.isCounter;
  if (continues && std::isfinite(held.value + reading.value)) reading.value += held.value;
  held = reading;
  if (series.size() > kSeriesPerClientMax) {
    series.erase(std::prev(series.end()));
    ++omitted;
  }
}

Result<Readings> decodePush(int8_t codec, Bytes payload, size_t bytesMax, const Terms& terms) {
  if (codec < 0 || codec > static_cast<int8_t>(record::Codec::zstd)) return Error::unsupportedCompressionType;
  if (codec == 0 || payload.empty()) return decodeMetricsData(payload, terms);
  record::Scratch plain;
  const auto done = record::Decompressor().decompress(static_cast<record::Codec>(codec), payload, bytesMax, plain);
  if (done) return decodeMetricsData(plain.bytes(), terms);
  // Kafka answers INVALID_RECORD to both, after which a Java client never pushes again (KAFKA-21076).
  return Failure(done.errorCode() == Error::messageTooLarge ? Error::telemetryTooLarge : Error::invalidRecord,
                 done.failure().message);
}

}  // namespace mq::telemetry
