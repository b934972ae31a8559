#include "config/java_security_keys.h"

#include <algorithm>

#include "config/text.h"

namespace mq::config {
namespace {

constexpr std::string_view kJavaTuningPrefixes[] = {
    "sasl.kerberos.min.time.before.relogin",
    "sasl.kerberos.ticket.renew.",
    "sasl.login.connect.timeout.ms",
    "sasl.login.read.timeout.ms",
    "sasl.login.refresh.",
    "sasl.login.retry.",
    "sasl.oauthbearer.assertion.algorithm",
    "sasl.oauthbearer.assertion.claim.",
    "sasl.oauthbearer.header.urlencode",
    "sasl.oauthbearer.jwks.endpoint.retry.",
    "sasl.oauthbearer.scope.claim.name",
    "ssl.allow.dn.changes",
    "ssl.allow.san.changes",
    "ssl.keymanager.algorithm",
    "ssl.protocol",
    "ssl.secure.random.implementation",
};

// A key, and a class of org.apache.kafka that it may name.
constexpr std::pair<std::string_view, std::string_view> kBuiltInClasses[] = {
    {"principal.builder.class", ".DefaultKafkaPrincipalBuilder"},
    {"sasl.login.callback.handler.class", ".OAuthBearerLoginCallbackHandler"},
    {"sasl.oauthbearer.jwt.retriever.class", ".ClientCredentialsJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", ".DefaultJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", ".FileJwtRetriever"},
    {"sasl.oauthbearer.jwt.validator.class", ".BrokerJwtValidator"},
    {"sasl.oauthbearer.jwt.validator.class", ".ClientJwtValidator"},
    {"sasl.oauthbearer.jwt.validator.class", ".DefaultJwtValidator"},
    {"sasl.server.callback.handler.class", ".OAuthBearerValidatorCallbackHandler"},
    {"ssl.engine.factory.class", ".DefaultSslEngineFactory"},
};

}  // namespace

bool isJavaSecurityDetail(std::string_view key, std::string_view value) {
  if (key == "ssl.trustmanager.algorithm") return value == "PKIX" || value == "SunX509";
  if (key == "ssl.provider") return value == "SunJSSE";
  auto isBuiltIn = [&](const auto& row) {
    return key == row.first && value.starts_with("org.apache.kafka.") && value.ends_with(row.second);
  };
  return std::ranges::any_of(kBuiltInClasses, isBuiltIn) ||
         std::ranges::any_of(kJavaTuningPrefixes, [&](std::string_view prefix) { return key.starts_with(prefix); });
}

std::string withoutOldTlsVersions(std::string_view list) {
  std::vector<std::string> versions = listItems(list);
  std::erase_if(versions, [](const std::string& each) {
    return each == "TLSv1" || each == "TLSv1.1" || each.starts_with("SSLv");
  });
  return joinList(versions);
}

}  // namespace mq::config
