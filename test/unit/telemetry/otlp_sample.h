// Writes OTLP messages as a client does. Concatenated messages are one message.
#pragma once
#include <string>

#include <protozero/pbf_writer.hpp>

namespace mq::telemetry {

enum class SampleKind : uint8_t { gauge, deltaSum, cumulativeSum };

inline std::string otlpSample(const std::string& name, double value, SampleKind kind = SampleKind::gauge,
                              const std::string& topic = "") {
  const auto nested = [](uint32_t field, const std::string& content) {
    std::string message;
    protozero::pbf_writer(message).add_bytes(field, content);
    return message;
  };
  std::string point = topic.empty() ? "" : nested(7, nested(1, "topic") + nested(2, nested(1, topic)));
  protozero::pbf_writer(point).add_double(4, value);
  std::string data = nested(1, point);
  if (kind != SampleKind::gauge) {
    protozero::pbf_writer(data).add_enum(2, kind == SampleKind::deltaSum ? 1 : 2);
    protozero::pbf_writer(data).add_bool(3, true);
  }
  return nested(1, nested(2, nested(2, nested(kind == SampleKind::gauge ? 5 : 7, data) + nested(1, name))));
}

}  // namespace mq::telemetry
