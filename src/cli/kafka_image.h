// The part of Kafka's settings that depends on the machine: its name and addresses, and the files and mounts that
// Kafka's container images use. config/ translates the rest.
#pragma once
#include "config/kafka_settings.h"

namespace mq::cli {

// Adds the host name, and replaces each variable that names a password file by one with the password. Takes the JAAS
// file out of KAFKA_OPTS, and returns its path; empty: there is none. A krb5.conf there becomes KRB5_CONFIG.
std::string completeKafkaInput(config::StartInput& input);
// The value of java.security.krb5.realm among Java's options, if the node reads Kafka's variables.
std::string javaRealmOf(const config::StartInput& input);

// The lines of a server.properties and the variables that the node reads, by key.
using KafkaKeys = std::map<std::string, config::KafkaVariable>;
KafkaKeys kafkaKeysInUse(const config::StartInput& input);

// The names that Kafka may advertise for this machine, the canonical one first. It asks DNS.
std::vector<std::string> namesOfThisHost();

// Settings that replace a derived peer address which is not this machine's, such as that of the Docker host.
std::vector<config::Given> ownPeerAddress(const config::BrokerConfig& config, std::vector<std::string>& notices);

// In the image, names each file and mount for Kafka that the node does not use. A file that asks for security is a
// usage error.
void nameUnusedKafkaPaths(const config::BrokerConfig& config, const std::string& configFile,
                          const std::string& jaasFile, std::vector<std::string>& notices);

}  // namespace mq::cli
