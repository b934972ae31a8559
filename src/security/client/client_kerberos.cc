#include "security/client/client_kerberos.h"

#include "security/login/gssapi.h"

namespace mq::security {
namespace {

Result<std::string> chooseSecurityLayer(KerberosContext& context, std::string_view message) {
  const Result<std::string> offer = context.unwrap(message);
  if (!offer) return offer.failure();
  if (!allowsNoSecurityLayer(*offer))
    return failure(Error::saslAuthenticationFailed, "the broker requires a SASL security layer");
  return context.wrap(kNoSecurityLayer);
}

}  // namespace

KerberosOptions kerberosOptionsOf(const PropertyMap& properties) {
  KerberosOptions options{.keytab = propertyValue(properties, kKeytabProperty),
                          .principal = propertyValue(properties, kKerberosPrincipalProperty),
                          .service = propertyValue(properties, kKerberosServiceProperty)};
  if (options.keytab.empty()) options.ticketCache = propertyValue(properties, kTicketCacheProperty);
  return options;
}

Result<SaslClient> gssapiClient(const ClientCredentials& credentials) {
  Result<KerberosContext> made =
      KerberosContext::forClient(kerberosOptionsOf(credentials.kerberos), credentials.brokerHost);
  if (!made) return made.failure();
  Result<std::string> first = made->step("");
  if (!first) return first.failure();
  auto next = [context = *made, isDone = false](std::string_view message) mutable -> Result<SaslClient::Answer> {
    if (isDone) return SaslClient::Answer();
    isDone = context.isEstablished();
    Result<std::string> answer = isDone ? chooseSecurityLayer(context, message) : context.step(message);
    if (!answer) return answer.failure();
    return SaslClient::Answer(std::move(*answer));
  };
  return SaslClient{std::move(*first), std::move(next), [context = *made] { context.discardTickets(); }};
}

}  // namespace mq::security
