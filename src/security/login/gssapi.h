// The server's side of the SASL mechanism GSSAPI (RFC 4752). After the tokens of Kerberos, each side sends one wrapped
// message with its security layers. Kafka uses none.
#pragma once
#include "config/security_settings.h"
#include "runtime/kerberos.h"
#include "security/identity.h"

namespace mq::security {

// A bit mask of layers, and the largest message that a layer may send.
inline constexpr std::string_view kNoSecurityLayer{"\x01\0\0\0", 4};
inline bool allowsNoSecurityLayer(std::string_view message) {
  return message.size() >= kNoSecurityLayer.size() && (message[0] & kNoSecurityLayer[0]) != 0;
}

// Whether the library, the keytab and the rules of a listener can be used.
Result<void> checkGssapi(const config::SaslSettings& settings);

class GssapiServer {
 public:
  explicit GssapiServer(config::SaslSettings settings) : settings_(std::move(settings)) {}

  SaslStep step(std::string_view message);  // it reads files, but never asks the KDC
  std::string principal() const { return context_ ? context_->clientPrincipal() : ""; }  // empty: not proved yet
  std::string replayFileError() const { return context_ ? context_->replayFileError() : ""; }

 private:
  Result<std::string> challenge(KerberosContext& context, std::string_view message);
  Result<std::string> userOf(KerberosContext& context, std::string_view lastMessage) const;

  const config::SaslSettings settings_;
  std::optional<KerberosContext> context_;
  bool hasOfferedLayers_ = false;
};

}  // namespace mq::security
