#include "kafka/session.h"

#include <algorithm>
#include <string_view>

#include "security/incident_log.h"

namespace mq::kafka {

// Clients whose stock installation decodes lz4. Others, and those without a name (kafkajs, kafka-python and kafka-go
// among them, of which only the last one could), get plain bytes.
Lz4Support Session::lz4Support(const config::BrokerSettings& settings) const {
  static constexpr std::string_view kNames[] = {"librdkafka", "confluent-kafka-", "kgo", "sarama",
                                                "platformatic-kafka"};
  auto isNamed = [&](const std::string& name) {
    return name == "*" || softwareName.starts_with(name) || clientId.starts_with(name);
  };
  if (std::ranges::any_of(settings.plainClients.items, isNamed)) return Lz4Support::no;
  if (isOwnClient() || std::ranges::any_of(settings.lz4Clients.items, isNamed) ||
      std::ranges::any_of(kNames, [&](std::string_view name) { return softwareName.starts_with(name); }))
    return Lz4Support::yes;
  return softwareName.starts_with("apache-kafka-java") ? Lz4Support::usually : Lz4Support::no;
}

bool Session::isAdminTool() const { return clientId == "mq" || clientId.starts_with("adminclient-"); }

void SessionActivity::setGroup(std::string_view id) { group = id.substr(0, security::kIncidentNameBytesMax); }

void SessionActivity::setTransactionalId(std::string_view id) {
  transactionalId = id.substr(0, security::kIncidentNameBytesMax);
}

void SessionActivity::addFetched(const TopicId& topic) {
  constexpr size_t kTopicsMax = 256;  // one topic is enough to show that a consumer fetches
  if (fetchedTopics.insert(topic).second && fetchedTopics.size() > kTopicsMax) fetchedTopics = {topic};
}

std::string plainHost(const std::string& host) {
  static constexpr std::string_view kMapped = "::ffff:";
  bool mapped = host.starts_with(kMapped) && host.find('.') != std::string::npos;
  return mapped ? host.substr(kMapped.size()) : host;
}

}  // namespace mq::kafka
