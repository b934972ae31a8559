// The users that Kafka's settings give with their passwords: in JAAS settings, in a JAAS file, or in Bitnami's
// variables.
#pragma once
#include "config/broker_settings.h"
#include "security/login/given_users.h"

namespace mq::cli {

// A malformed JAAS setting is a usage error, and so is a file of users on a node without logins. Other faults are
// notices. No message has a password.
security::GivenUsers usersOfKafkaSettings(const config::StartInput& input, const std::string& jaasFile,
                                          const config::BrokerSettings& settings, std::vector<std::string>& notices);

}  // namespace mq::cli
