#include "cli/zookeeper_settings.h"

#include <re2/re2.h>

#include "base/escape.h"
#include "cli/command.h"
#include "cli/flag_values.h"
#include "cli/log_directories.h"

namespace mq::cli {
namespace {

// These three return the sign of other brokers, or an empty text.
std::string signInReplicas(const KafkaKeys& keys) {
  const auto offsets = keys.find("offsets.topic.replication.factor");
  // A single broker works with any factor for a feature that nobody uses.
  const bool mayHaveLeftovers = offsets != keys.end() && offsets->second.value == "1";
  for (const auto& [key, setting] : keys) {
    const bool isForAllTopics = key == "default.replication.factor" || key == "min.insync.replicas";
    const bool isForFeature = key.ends_with(".replication.factor") || key.ends_with(".min.isr");
    if ((isForAllTopics || (isForFeature && !mayHaveLeftovers)) && integerOf(setting.value) > 1)
      return fmt::format("{}={}", escapeText(key), setting.value);
  }
  return "";
}

// Brokers are numbered as 1 2 3, 11 12 13, 101 102 103 or 10 20 30. A single one may have an id such as 42 or 999.
std::string signInId(int32_t id) {
  return RE2::FullMatch(std::to_string(id), R"((\d*0|[12])?[2-6]|[23]0+)") ? fmt::format("the broker id {}", id) : "";
}

// kafka2 with only zookeeper2 is the single broker of a second cluster.
std::string signInHosts(const std::vector<config::Endpoint>& advertised, const std::string& zookeeper) {
  static const RE2 numbered(R"((?i)^[a-z_-]*(?:kafka|broker|node)[_-]?0*([2-6]|\b[bc])(?:\.|$))");
  for (const config::Endpoint& endpoint : advertised) {
    std::string number;
    if (RE2::PartialMatch(endpoint.address.host, numbered, &number) &&
        !RE2::FullMatch(zookeeper, R"([^\d:]*0*)" + number + "[^,]*"))
      return "the host name " + quoteShort(endpoint.address.host);
  }
  return "";
}

}  // namespace

void refuseSplitCluster(const config::BrokerConfig& config, const KafkaKeys& keys) {
  const auto found = keys.find("zookeeper.connect");
  if (found == keys.end() || found->second.value.empty() || config.isSet("controllers") ||
      hasMetadata(config.settings().dataDir))
    return;
  std::string sign = signInReplicas(keys);
  if (sign.empty()) sign = signInId(config.settings().nodeId);
  if (sign.empty()) sign = signInHosts(config.settings().advertised, found->second.value);
  if (const auto host = keys.find("advertised.host.name"); sign.empty() && host != keys.end()) {
    config::Endpoint endpoint;
    endpoint.address.host = host->second.value;
    sign = signInHosts({endpoint}, found->second.value);
  }
  if (sign.empty()) return;
  const std::string& where = found->second.name;
  const bool isVariable = !where.contains(':');
  fail(exitUsage,
       "{}: {} suggests several brokers, and mq does not use ZooKeeper. Each would become a separate cluster with "
       "a part of the records. Give every broker its own {}, an empty data directory, and this line with the ids "
       "and hosts of all and a free port: {}=1@HOST1:9093,2@HOST2:9093,3@HOST3:9093. If this is the only broker, "
       "remove {}. See: mq help image",
       escapeText(where), sign, isVariable ? "KAFKA_BROKER_ID" : "broker.id",
       isVariable ? "KAFKA_CONTROLLER_QUORUM_VOTERS" : "controller.quorum.voters",
       isVariable ? escapeText(where) : found->first);
}

}  // namespace mq::cli
