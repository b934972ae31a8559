// Kafka's TLS and SASL keys that mq can leave out without any loss of protection, for brokers and commands alike.
#pragma once
#include <string>
#include <string_view>

namespace mq::config {

// Whether the key only tunes Java's implementation, or names a class for what mq has built in. It has no prefix.
bool isJavaSecurityDetail(std::string_view key, std::string_view value);

// A value of ssl.enabled.protocols without the versions before TLS 1.2.
std::string withoutOldTlsVersions(std::string_view list);

}  // namespace mq::config
