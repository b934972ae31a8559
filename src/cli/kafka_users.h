// The users that Kafka's settings give with their passwords: in JAAS settings, in a JAAS file, or in Bitnami's
// variables.
#pragma once
#include "cli/apply/declaration_files.h"
#include "config/broker_settings.h"

namespace mq::cli {

// What cannot be read is a usage error, whose message has no password.
std::vector<GivenUser> usersOfKafkaSettings(const config::StartInput& input, const std::string& jaasFile,
                                            const config::BrokerSettings& settings, std::vector<std::string>& notices);

}  // namespace mq::cli
