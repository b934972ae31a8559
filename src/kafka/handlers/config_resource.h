// Shared by the handlers of configuration: which resource a request names, and what is said of each in the end.
#pragma once
#include <charconv>
#include <optional>
#include <string_view>

#include "base/escape.h"
#include "kafka/server.h"

namespace mq::kafka {

// Nullopt for a type that is not part of Kafka's protocol.
inline std::optional<metadata::ResourceType> resourceType(int8_t number) {
  using metadata::ResourceType;
  for (ResourceType type : {ResourceType::topic, ResourceType::broker, ResourceType::brokerLogger,
                            ResourceType::clientMetrics, ResourceType::group}) {
    if (static_cast<int8_t>(type) == number) return type;
  }
  return std::nullopt;
}

// The longest string that Kafka's clients can read. Older data directories may hold longer names and values.
inline constexpr size_t kConfigTextBytesMax = 32767;

// A broker resource: this node, or empty for the default of all brokers. Others are asked for at their own node.
inline Result<void> checkBrokerName(const Server& server, std::string_view name) {
  if (name.empty() || name == std::to_string(server.node().value())) return {};
  return failure(Error::invalidRequest,
                 "broker {} was requested, but this is broker {}; send the request to that broker", quoteShort(name),
                 server.node());
}

// BROKER_LOGGER: mq has one logger. As in Kafka, its level belongs to one process and lasts until that restarts.
inline constexpr std::string_view kRootLogger = "root";
// Log4j's names. Of two for one level, the first is shown.
inline constexpr std::pair<std::string_view, LogLevel> kLoggerLevels[] = {
    {"DEBUG", LogLevel::debug},  {"TRACE", LogLevel::debug}, {"INFO", LogLevel::info},
    {"WARN", LogLevel::warning}, {"ERROR", LogLevel::error}, {"FATAL", LogLevel::error}};

inline Result<void> checkLoggerResource(const Server& server, std::string_view name) {
  if (name.empty()) return failure(Error::invalidRequest, "a broker logger resource needs a broker ID as its name");
  return checkBrokerName(server, name);
}

// The answer to either form of AlterConfigs.
template <class WireResponse>
WireResponse toldPerResource(const controller::AlterConfigsResponse& altered) {
  WireResponse response;
  for (const auto& resource : altered.resources) {
    auto& into = response.responses.emplace_back();
    into.resourceType = static_cast<int8_t>(resource.resource.type);
    into.resourceName = resource.resource.name;
    into.errorCode = resource.result.errorCode();
    into.errorMessage.reset();
    if (!resource.result) into.errorMessage = resource.result.failure().message;
  }
  return response;
}

}  // namespace mq::kafka
