// Settings in Kafka's forms: server.properties, and the variables of its container images.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/broker_settings.h"

namespace mq::config {

// The caller of BrokerConfig::load() puts the machine's name into this variable.
inline constexpr std::string_view kHostNameVariable = "HOSTNAME";

// A KAFKA_* or KAFKA_CFG_* variable, as the line of server.properties that Kafka's container images make of it. For a
// line of such a file, the name is PATH:LINE.
struct KafkaVariable {
  std::string name, key, value;
};

// A security key that is no setting of mq. The node starts only if its final settings give the same protection.
struct SecurityDemand {
  enum class Needs : uint8_t { nothing, login, secureListener, securePeers };
  Needs needs;
  std::string key;
  Problem subject;  // its text begins the refusal
};

// What a configuration file contains.
struct FileSettings {
  std::vector<Given> given;
  std::vector<Given> defaults;  // Kafka's, which must not override what another source says
  std::vector<Problem> problems;
  std::vector<std::string> ignored;  // keys without meaning in mq, ready to print
  std::vector<std::string> notices;
  std::vector<Endpoint> advertisedByVariable;  // the client listeners in KAFKA_ADVERTISED_LISTENERS
  std::vector<SecurityDemand> demands;
  std::vector<Given> protocolsByName;  // a map that matters only if another source names a listener after a protocol
  bool isSoleVoter = false;            // Kafka needs a list of voters even for one node
};

std::vector<KafkaVariable> kafkaVariables(const StartInput& input);  // the later one of two for a key wins
// The names of those that name a setting, ready to print.
std::vector<std::string> variablesOfSettings(std::span<const KafkaVariable> variables);
// The message with each setting spelt as the variable that sets it.
std::string withVariableNames(std::string_view message, const StartInput& input);

// Kafka's server.properties, translated into mq's settings. Nullopt if the file is not meant to be one. The variables
// replace its lines.
std::optional<FileSettings> readServerProperties(const StartInput& input, std::span<const KafkaVariable> variables);
FileSettings readKafkaVariables(const StartInput& input, std::span<const KafkaVariable> variables);  // without a file
Result<std::vector<KafkaVariable>> linesOfProperties(const std::string& path, std::string_view bytes);
bool isKnownKafkaKey(std::string_view key);  // mq applies, translates or refuses it

}  // namespace mq::config
