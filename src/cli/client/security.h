// What the properties of a command say about logging in and TLS (`mq help security`). Nothing of it is ever ignored: a
// command uses it, or ends with 2 before it has sent a byte.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "cli/client/token_source.h"
#include "cli/command.h"
#include "config/sasl_mechanisms.h"

namespace mq::cli {

inline constexpr const char* kPasswordVariable = "MQ_PASSWORD";
inline constexpr const char* kKinitProperty = "sasl.kerberos.kinit.cmd";
using security::kVerifyProperty;

struct Security {
  std::string protocol = "plaintext";  // in lower case
  std::string mechanism;               // a Kerberos property makes GSSAPI the default
  std::string user;
  std::optional<std::string> password;
  std::map<std::string, std::string, std::less<>> tls = {};  // the ssl.* properties and kVerifyProperty
  TokenSource token = {};
  security::PropertyMap kerberos = {};  // the sasl.kerberos.* properties

  void take(std::string_view key, std::string_view value);  // any property; others change nothing
  bool logsIn() const { return protocol.starts_with("sasl_"); }
  bool usesTls() const { return protocol.ends_with("ssl"); }
  bool takes(config::SaslCredential credential) const { return config::mechanismTakes(mechanism, credential); }
  bool usesPassword() const { return takes(config::SaslCredential::password); }
  std::string whyNoLogin() const;   // what keeps the thin client from logging in; empty: nothing
  bool ignoresJaasFile() const;     // KAFKA_OPTS names one, and the login takes whatever ticket is cached
  std::string whyNoKeytab() const;  // empty: the login names no keytab, or one with keys
  bool needsLibrary() const;        // the thin client cannot honor some property
  bool operator==(const Security&) const = default;
};

bool isSecurityProperty(std::string_view text);          // a key, or KEY=VALUE
bool isThinClientProperty(std::string_view assignment);  // KEY=VALUE that works without librdkafka

bool isOwnSecurityProperty(std::string_view key);  // of TLS or Kerberos; mq applies it, because librdkafka lacks it

// Of arguments that applyDestination() has seen.
Security securityOf(const Arguments& arguments);
// Refuses what the protocol would not use, and adds a missing password: from the environment, or asked on the terminal.
void settleSecurity(Arguments& arguments, bool mayAsk);
// " --profile NAME" or " -X ...": with these another command logs in as the same user. Never the password.
std::string loginFlags(const Arguments& arguments);

}  // namespace mq::cli
