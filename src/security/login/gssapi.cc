#include "security/login/gssapi.h"

#include "security/login/kerberos_rules.h"

namespace mq::security {
namespace {

Result<KerberosContext> serverContextOf(const config::SaslSettings& settings) {
  if (settings.kerberosKeytab.empty())
    return failure(
        Error::invalidConfig,
        "it has no keytab; set sasl.kerberos.keytab, or keyTab in a JAAS entry (a JAAS file needs --kafka-env)");
  return KerberosContext::forServer({settings.kerberosKeytab, settings.kerberosPrincipal, settings.kerberosService});
}

SaslStep refusedTicket(Refusal refusal) { return {.verdict = std::unexpected(std::move(refusal))}; }

// A system call has failed, as without descriptors or memory.
bool isSystemError(const Failure& cause) { return cause.error == Error::kafkaStorageError; }

}  // namespace

Result<void> checkGssapi(const config::SaslSettings& settings) {
  if (const auto context = serverContextOf(settings); !context) return context.failure();
  if (const auto rules = KerberosRules::parse(settings.kerberosRules.items); !rules) return rules.failure();
  return {};
}

SaslStep GssapiServer::step(std::string_view message) {
  if (!context_) {
    Result<KerberosContext> made = serverContextOf(settings_);
    // The keytab may be in the middle of its replacement, so the client should retry.
    if (!made) return refusedTicket({"the broker cannot use its keytab", made.failure().message, /*isUnchecked=*/true});
    context_ = std::move(*made);
  }
  if (hasOfferedLayers_) {
    Result<std::string> user = userOf(*context_, message);
    if (!user) return refusedTicket({user.failure().message, "", isSystemError(user.failure())});
    return {.verdict = Identity{std::move(*user)}};
  }
  Result<std::string> reply = challenge(*context_, message);
  if (!reply)
    return refusedTicket({"the Kerberos ticket was rejected; the broker's log has the cause", reply.failure().message,
                          isSystemError(reply.failure())});
  return {.reply = std::move(*reply)};
}

Result<std::string> GssapiServer::challenge(KerberosContext& context, std::string_view message) {
  if (!context.isEstablished()) {
    Result<std::string> token = context.step(message);
    if (token && !context.isEstablished())
      return failure(Error::saslAuthenticationFailed, "the token has no Kerberos ticket");
    // Only a client that wants mutual authentication gets a token. It answers with an empty message.
    if (!token || !token->empty()) return token;
  }
  hasOfferedLayers_ = true;
  return context.wrap(kNoSecurityLayer);
}

Result<std::string> GssapiServer::userOf(KerberosContext& context, std::string_view lastMessage) const {
  const Result<std::string> choice = context.unwrap(lastMessage);
  if (!choice) return choice.failure();
  if (!allowsNoSecurityLayer(*choice))
    return failure(Error::saslAuthenticationFailed, "the client wants a SASL security layer; use SASL_SSL instead");
  if (context.clientPrincipal().starts_with("WELLKNOWN/ANONYMOUS@"))
    return failure(Error::saslAuthenticationFailed, "the ticket is anonymous");
  const Result<KerberosRules> rules = KerberosRules::parse(settings_.kerberosRules.items);
  if (!rules) return rules.failure();
  const std::string realm = context.defaultRealm();
  if (realm.empty()) return failure(Error::kafkaStorageError, "MIT Kerberos cannot read its configuration");
  // The authorization id that follows the choice is ignored, as in Kafka. Some clients put the broker's name there.
  return rules->userOf(context.clientPrincipal(), realm);
}

}  // namespace mq::security
