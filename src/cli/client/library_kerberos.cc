#include "cli/client/library_kerberos.h"

#include <cstdlib>

#include "base/escape.h"
#include "cli/client/kafka_client.h"
#include "cli/client/security_errors.h"
#include "security/client/client_kerberos.h"

namespace mq::cli {
namespace {

// Only the first client of a command changes a variable, so librdkafka has no threads yet.
void exportOnce(const char* name, const std::string& value) {
  const char* present = std::getenv(name);
  if (!value.empty() && (present == nullptr || value != present)) ::setenv(name, value.c_str(), 1);
}

// Of a collection of ticket caches, librdkafka would use the primary one, whoever its principal is.
void requirePrimaryCache(const KerberosOptions& options, const std::string& principal) {
  const auto primary = KerberosContext::forClient({.ticketCache = options.ticketCache}, "");
  if (!primary || primary->clientPrincipal() != principal)
    refuseSecurityProperty(fmt::format(
        "this command uses only the primary ticket cache (select that of {} with kswitch -p)", quoteShort(principal)));
}

}  // namespace

// librdkafka logs in through Cyrus SASL, which takes only the default credentials of the process.
void configureLibraryKerberos(const Security& security, rd_kafka_conf_t* conf) {
  if (!security.logsIn() || !security.takes(config::SaslCredential::kerberosTicket)) return;
  KerberosOptions options = security::kerberosOptionsOf(security.kerberos);
  if (!options.keytab.empty() || !security.kerberos.contains(kKinitProperty)) {
    setProperty(conf, "sasl.kerberos.min.time.before.relogin", "0");
    if (!options.keytab.empty()) options.ticketCache = "MEMORY:librdkafka";
    // The first ticket selects the principal. Kerberos gets the later ones from the keytab by itself.
    const auto context = KerberosContext::forClient(options, "");
    if (!context) failSecurity(exitDenied, "the login failed: {}", context.failure().message);
    if (options.keytab.empty()) requirePrimaryCache(options, context->clientPrincipal());
    exportOnce("KRB5_CLIENT_KTNAME", options.keytab);
  }
  exportOnce("KRB5CCNAME", options.ticketCache);
}

}  // namespace mq::cli
