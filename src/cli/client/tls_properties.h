// TLS for the thin client, configured by librdkafka's ssl.* properties.
#pragma once
#include <memory>
#include <string>

#include "cli/client/security.h"

namespace mq {
class TlsSession;
}

namespace mq::cli {

// A property of `security` that only librdkafka can honor, such as ssl.engine.location; empty: there is none.
std::string libraryOnlyTlsProperty(const Security& security);

// Ends the command with a usage error if a property or one of its files cannot be used.
std::unique_ptr<TlsSession> makeTlsSession(const Security& security, const std::string& host);

}  // namespace mq::cli
