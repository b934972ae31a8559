// Which of Kafka's keys ask for security, and whether the final settings of a node give it.
#pragma once
#include "config/kafka_settings.h"

namespace mq::config {

inline constexpr std::string_view kPeerTlsAdvice =
    "set peer.tls=require, peer.ssl.keystore.location and peer.ssl.truststore.location (mq help security init)";

// Whether the key, in any spelling, configures encryption, authentication, authorization or an access policy.
bool asksForSecurity(std::string_view key, std::string_view value);
// Whether an entry of listener.security.protocol.map secures a listener that its name alone would not.
bool securesAnotherName(std::string_view name, std::string_view protocol);
// None if the key asks for nothing, or for something that no setting of mq gives.
std::optional<SecurityDemand::Needs> needsOfKey(std::string_view key, std::string_view value);

std::vector<Problem> unmetDemands(std::span<const SecurityDemand> demands, const BrokerSettings& settings);
// Whether clients have a secure listener, and the peer port would be a way around it.
bool lacksPeerCertificates(const BrokerSettings& settings);

// Of keys that the node does not read: the names of those that would secure a broker further than the settings do. A
// key that clients have too is not among them.
std::vector<std::string> unenforcedSecurity(std::span<const KafkaVariable> unread, const BrokerSettings& settings);

}  // namespace mq::config
