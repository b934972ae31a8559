#include "cli/zookeeper_settings.h"

#include <re2/re2.h>

#include "base/escape.h"
#include "cli/command.h"
#include "cli/flag_values.h"
#include "cli/log_directories.h"

namespace mq::cli {
namespace {

std::string kafkaValue(const KafkaKeys& keys, const char* key) { return keys.contains(key) ? keys.at(key).value : ""; }

// Kafka's default of 3 does not work with a single broker.
bool hasOneOffsetsReplica(const KafkaKeys& keys) { return kafkaValue(keys, "offsets.topic.replication.factor") == "1"; }

// The second broker of a cluster needs a name or a port that differs from the usual one.
bool hasAddressOfSingleBroker(const KafkaKeys& keys) {
  const std::string zookeeper = kafkaValue(keys, "zookeeper.connect"), loopback = R"((localhost|127\.0\.0\.1))";
  if (zookeeper.contains(',')) return false;
  std::string addresses;
  for (const char* key : {"advertised.listeners", "advertised.host.name", "listeners", "port"})
    if (addresses.empty()) addresses = kafkaValue(keys, key);
  if (RE2::PartialMatch(addresses, loopback + R"(:\d?9093)")) return false;
  if (RE2::PartialMatch(addresses, "(?i)(^|//)(kafka|broker|kafka[_-]?(broker|server))(:[12]?9092|$)")) return true;
  if (RE2::FullMatch(addresses, R"(\w+://)" + loopback + ":9092")) return true;
  return RE2::PartialMatch(zookeeper, "^" + loopback) && RE2::FullMatch(addresses, R"((\w+://(0\.0\.0\.0)?:)?9092|)");
}

// These three return the sign of other brokers, or an empty text.
std::string signInReplicas(const KafkaKeys& keys) {
  // A single broker works with any factor for a feature that nobody uses.
  const bool mayHaveLeftovers = hasOneOffsetsReplica(keys);
  for (const auto& [key, setting] : keys) {
    const bool isForAllTopics = key == "default.replication.factor" || key == "min.insync.replicas";
    const bool isForFeature = key.ends_with(".replication.factor") || key.ends_with(".min.isr");
    if ((isForAllTopics || (isForFeature && !mayHaveLeftovers)) && integerOf(setting.value) > 1)
      return fmt::format("{}={}", escapeText(key), setting.value);
  }
  return "";
}

// Brokers are numbered as 1 2 3, 11 12 13, 101 102 103 or 10 20 30. A single one may have an id such as 42 or 999.
// The id must count, because the files of many clusters differ from a single broker's in nothing else.
std::string signInId(int32_t id, const KafkaKeys& keys) {
  // Clusters without replication are small.
  if (hasAddressOfSingleBroker(keys) || (hasOneOffsetsReplica(keys) && id % 10 > 4)) return "";
  return RE2::FullMatch(std::to_string(id), R"((\d*0|[12])?[2-6]|[23]0+)") ? fmt::format("the broker id {}", id) : "";
}

// kafka2 with only zookeeper2 is the single broker of a second cluster.
std::string signInHost(const std::string& host, const std::string& zookeeper) {
  static const RE2 numbered(R"((?i)^[a-z_-]*(?:kafka|broker|node)[_-]?0*([2-6]|\b[bc])(?:\.|$))");
  std::string number;
  if (!RE2::PartialMatch(host, numbered, &number) || RE2::FullMatch(zookeeper, R"([^\d:]*0*)" + number + "[^,]*"))
    return "";
  return "the host name " + quoteShort(host);
}

}  // namespace

void refuseSplitCluster(const config::BrokerConfig& config, const KafkaKeys& keys) {
  const auto found = keys.find("zookeeper.connect");
  if (found == keys.end() || found->second.value.empty() || config.isSet("controllers") ||
      hasMetadata(config.settings().dataDir))
    return;
  std::string sign = signInReplicas(keys);
  if (sign.empty()) sign = signInId(config.settings().nodeId, keys);
  if (sign.empty()) sign = signInHost(kafkaValue(keys, "advertised.host.name"), found->second.value);
  for (const config::Endpoint& endpoint : config.settings().advertised)
    if (sign.empty()) sign = signInHost(endpoint.address.host, found->second.value);
  if (sign.empty()) return;
  const std::string& where = found->second.name;
  const bool isVariable = !where.contains(':');
  fail(exitUsage,
       "{}: {} suggests several brokers, and mq does not use ZooKeeper. Each would become a separate cluster with "
       "a part of the records. Give every broker its own {}, a new data directory, and this line with the ids "
       "and hosts of all and a free port: {}=1@HOST1:9093,2@HOST2:9093,3@HOST3:9093. If this is the only broker, "
       "remove {}. See: mq help image",
       escapeText(where), sign, isVariable ? "KAFKA_BROKER_ID" : "broker.id",
       isVariable ? "KAFKA_CONTROLLER_QUORUM_VOTERS" : "controller.quorum.voters",
       isVariable ? escapeText(where) : found->first);
}

}  // namespace mq::cli
