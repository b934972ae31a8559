// The properties of a Kafka client, by librdkafka's names. The commands and the links share their meaning.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace mq::security {

using PropertyMap = std::map<std::string, std::string, std::less<>>;
// Reads a file that a property names. Its exception passes through to the caller.
using ReadFile = std::function<std::string(const std::string& path)>;

inline constexpr std::string_view kVerifyProperty = "enable.ssl.certificate.verification";
inline constexpr const char* kKeytabProperty = "sasl.kerberos.keytab";
inline constexpr const char* kKerberosPrincipalProperty = "sasl.kerberos.principal";
inline constexpr const char* kKerberosServiceProperty = "sasl.kerberos.service.name";
inline constexpr const char* kTicketCacheProperty = "sasl.kerberos.ticket.cache";  // librdkafka lacks it
inline constexpr std::string_view kClientProtocols[] = {"plaintext", "ssl", "sasl_plaintext", "sasl_ssl"};

inline std::string propertyValue(const PropertyMap& properties, std::string_view key) {  // empty: not set
  const auto found = properties.find(key);
  return found == properties.end() ? "" : found->second;
}

}  // namespace mq::security
