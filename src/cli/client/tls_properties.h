// A command's ssl.* properties. They are read here once, for the thin client and for librdkafka.
#pragma once
#include <librdkafka/rdkafka.h>

#include <functional>
#include <memory>
#include <string>

#include "cli/client/security.h"

namespace mq {
class TlsSession;
}

namespace mq::cli {

// Java's properties that mq applies itself, because librdkafka lacks them.
inline bool isOwnTlsProperty(std::string_view key) {
  return key == "ssl.truststore.password" || key == "ssl.enabled.protocols";
}

// A property of `security` that only librdkafka can honor, such as ssl.engine.location; empty: there is none.
std::string libraryOnlyTlsProperty(const Security& security);

// Ends the command with a usage error if a property or one of its files cannot be used.
std::unique_ptr<TlsSession> makeTlsSession(const Security& security, const std::string& host);
// Replaces the keys, authorities and cipher suites in `conf` with those of the thin client. Fails as above.
void configureLibraryTls(const Security& security, rd_kafka_conf_t* conf);
// librdkafka reads its files only once. A client that `create` makes gets the present certificates and authorities of
// configureLibraryTls() for each connection.
void followTlsFiles(const std::function<void()>& create);

}  // namespace mq::cli
