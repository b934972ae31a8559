// The Kerberos settings of a broker's listeners, as they follow from Kafka's JAAS entries.
#pragma once
#include "cli/kafka_image.h"

namespace mq::cli {

// The settings that give each GSSAPI listener its keytab and principal. Kerberos that cannot work is a usage error. But
// a listener with other mechanisms goes on with those if it has no keytab, or if the node has data to serve.
std::vector<config::Given> resolveKerberos(const config::BrokerSettings& settings, const KafkaKeys& keys,
                                           const std::string& jaasFile, std::vector<std::string>& notices);

// Java's option decides whose users get short names, and so their ACLs. A usage error if mq would take another realm.
void requireJavaRealm(const config::BrokerSettings& settings, const std::string& realm);

}  // namespace mq::cli
